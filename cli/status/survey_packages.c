/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * survey_packages.c - the packages, and what the loss of a node would do to them; see survey.h.
 */
#include "cli/package/packages.h"
#include "cli/status/survey.h"
#include "cluster/client/clusterd_client_io.h"

enum { TEXT_BYTES = 1024, NAMED_MAX = 4, HERE_MS = 2000 };

/* The command gets the package's own name: NAMES would become a host list, which it does not take. */
static void tell(struct survey *survey, const json_t *package, const char *cause,
		 const char *effect, const char *command)
{
	char next[TEXT_BYTES];

	snprintf(next, sizeof next, "%s %s", command, member_text(package, "name"));
	survey_find(survey, SURVEY_DEGRADED, effect, next, "%s", cause);
}

static void copy_look(struct survey *survey, const json_t *package, const json_t *copy)
{
	const char *node = member_text(copy, "name");
	char cause[160], command[256];

	if (member_is(copy, "state", "blocked")) {
		snprintf(cause, sizeof cause, "it could not be stopped on %s", node);
		tell(survey, package, cause, "it cannot start elsewhere",
		     "free what it holds, or reboot that node; holdfast package log");
	} else if (member_is_true(copy, "leftovers")) {
		snprintf(cause, sizeof cause, "it may have left something on %s", node);
		snprintf(command, sizeof command, "clear it away, then: cmmodpkg -e -n %s", node);
		tell(survey, package, cause,
		     "that counts as a copy, and may hold up starts and promotions", command);
	} else if (member_is_true(copy, "revoked")) {
		snprintf(cause, sizeof cause, "it did not stop on %s, and has given up its disks",
			 node);
		snprintf(command, sizeof command,
			 "reboot that node; if it stays off: cmmodpkg -e -n %s", node);
		tell(survey, package, cause, "it may still run there, and its rivals wait",
		     command);
	} else if (member_is_true(copy, "unseen")) {
		snprintf(cause, sizeof cause, "an earlier boot of %s ran it without the cluster",
			 node);
		snprintf(command, sizeof command,
			 "if that machine has rebooted or is off: holdfast package forget %s %s",
			 member_text(package, "name"), node);
		survey_find(survey, SURVEY_DEGRADED, "it starts nowhere", command, "%s", cause);
	} else if (member_is(package, "by_hand", node)) {
		snprintf(cause, sizeof cause, "it runs by hand on %s", node);
		tell(survey, package, cause, "it does not fail over",
		     "with quorum: holdfast package give-back");
	} else if (member_is(copy, "state", "detached")) {
		survey_find(survey, SURVEY_DEGRADED, "it does not fail over",
			    "on that node: holdfast package attach, or give-back; if it is off, "
			    "see holdfast package forget",
			    "it runs on %s without the cluster", node);
	} else if (member_count(package, "on") && !member_is_true(copy, "switching") &&
		   member_number(copy, "failures")) {
		const char *failure = package_failure_words(copy);

		snprintf(cause, sizeof cause, "it has failed on %s (%s)", node,
			 *failure ? failure : "see holdfast explain");
		tell(survey, package, cause, "it does not return there within its failure_window",
		     "mend the cause, then: holdfast package start");
	}
}

static void script_look(struct survey *survey, const json_t *script, const char *node)
{
	if (script_fails_start(script))
		survey_find(
			survey, SURVEY_DEGRADED,
			member_is(script, "effect", "broken")
				? "a failover to that node would fail, and so would a halt there"
				: "a failover to that node would fail",
			member_text(script, "cure"), "it cannot start on %s: %s", node,
			member_text(script, "found"));
	else if (script)
		survey_find(survey, SURVEY_DEGRADED, "it gets only the resources that were applied",
			    member_text(script, "cure"), "its control script %s on %s: %s",
			    member_is(script, "effect", "differs") ? "differs" : "is not known",
			    node, member_text(script, "found"));
}

static void package_look(struct survey *survey, const json_t *it)
{
	const int runs = member_count(it, "on") > 0;
	char on[ADMIN_NAMES_BYTES], next[TEXT_BYTES];
	const json_t *copy;
	size_t i;

	if (runs && !member_is_true(survey->packages, "quorate") &&
	    !member_is(it, "state", "detached")) {
		survey_part(survey, "package", member_text(it, "name"), "unknown",
			    "was on %s when this node last had quorum", package_where(it, on));
		return;
	}
	/* S1: the silent nodes may be a cluster, and run it. */
	if (member_is(it, "state", "halted") && !member_is_true(survey->packages, "quorate") &&
	    json_object_size(survey->reports) < member_count(survey->cluster, "nodes")) {
		survey_part(survey, "package", member_text(it, "name"), "unknown",
			    "does not run here; the silent nodes may run it");
		return;
	}
	survey_part(survey, "package", member_text(it, "name"), member_text(it, "state"), "%s%s",
		    runs ? "on " : "", runs ? package_where(it, on) : member_text(it, "why"));
	json_array_foreach (json_object_get(it, "nodes"), i, copy) {
		copy_look(survey, it, copy);
		script_look(survey, json_object_get(copy, "script"), member_text(copy, "name"));
	}
	snprintf(next, sizeof next, "holdfast package maintain --off %s", member_text(it, "name"));
	if (member_is_true(it, "maintenance") && runs)
		tell(survey, it, "it is in maintenance", "nothing restarts or moves it",
		     "holdfast package maintain --off");
	else if (member_is_true(it, "maintenance") && member_is_true(it, "auto_run"))
		tell(survey, it, "it is in maintenance, and runs nowhere",
		     "its service is down, and nothing starts it",
		     "holdfast package maintain --off");
	else if (member_is_true(it, "maintenance"))
		survey_find(survey, SURVEY_ADVICE, "nothing restarts or moves it", next,
			    "it is in maintenance");
	else if (member_is(it, "state", "failed") || member_is(it, "state", "failing"))
		tell(survey, it, "it has failed", "its service is down",
		     "mend what holdfast package log shows, then: holdfast package start");
	else if (!runs && (member_is_true(it, "auto_run") || member_is(it, "state", "lost")) &&
		 member_is_true(survey->packages, "quorate"))
		tell(survey, it, "it runs nowhere", "its service is down", "holdfast package why");
	else if (member_is(it, "type", "promotable") && member_is(it, "state", "running") &&
		 member_is_true(it, "settled") && !package_flagged_node(it, "leftovers") &&
		 !package_has_copy(it, NULL, "detached"))
		tell(survey, it, "no copy is promoted; its agent must give one a score",
		     "what needs the promoted copy is down", "holdfast package log");
	else if (member_is(it, "status", "up") && !member_is_true(it, "auto_run"))
		tell(survey, it, "its auto_run is disabled", "it does not fail over",
		     "cmmodpkg -e");
}

static void standby_link_tell(struct survey *survey, json_t *package, const char *node)
{
	member_add(package, "unlinked", node);
	if (member_count(package, "on"))
		survey_find(survey, SURVEY_DEGRADED, "a failover to that node would fail",
			    "mend the link", "the network of its address has no link on %s", node);
}

/* `heres`: by name of node, its answer to "packages-here". */
static void resources_look(struct survey *survey, json_t *package, json_t *heres)
{
	char next[TEXT_BYTES];
	const char *node;
	json_t *here;

	json_object_foreach (heres, node, here) {
		const char *service = member_text(json_object_get(here, "halted_services"),
						  member_text(package, "name"));
		const char *address = member_text(json_object_get(here, "unlinked"),
						  member_text(package, "name"));
		const char *stray = member_text(json_object_get(here, "strays"),
						member_text(package, "name"));
		const char *group = member_text(json_object_get(here, "unmirrored"),
						member_text(package, "name"));
		const json_int_t restarts = member_number(json_object_get(here, "restarts"),
							  member_text(package, "name"));
		const char *doing = json_string_value(json_object_get(
			json_object_get(here, "restarting"), member_text(package, "name")));

		snprintf(next, sizeof next, "holdfast package log %s",
			 member_text(package, "name"));
		if (member_has(here, "unkept", member_text(package, "name")))
			survey_find(survey, SURVEY_DEGRADED,
				    "it is not watched, and cannot be moved", next,
				    "its keeper on %s keeps ending, or its files cannot be read",
				    node);
		else if (doing)
			survey_find(survey, SURVEY_DEGRADED, "a part of its service is down", next,
				    "it restarts a resource on %s%s%s", node, doing[0] ? ": " : "",
				    doing);
		else if (restarts)
			survey_find(survey, SURVEY_ADVICE, "it may fail again", next,
				    "it had a restart on %s within the last hour (%lld since its "
				    "start)",
				    node, restarts);
		if (member_has(here, "misfits", member_text(package, "name")))
			survey_find(survey, SURVEY_DEGRADED, "it cannot be attached",
				    "there: holdfast package give-back --stop",
				    "its copy on %s uses more than the cluster's file names", node);
		if (group[0])
			survey_find(survey, SURVEY_DEGRADED,
				    "while a disk is missing, it cannot start again on any node",
				    "see lvs -a there; lvchange --refresh if the disk is back, "
				    "else lvconvert --repair and vgreduce --removemissing",
				    "a mirror in its volume group %s is broken on %s", group, node);
		if (stray[0])
			survey_find(survey, SURVEY_DEGRADED, "two nodes may write its data",
				    "end that now, and keep it from coming back at the boot",
				    "its %s on %s too, outside the cluster", stray, node);
		if (address[0] && !member_has(package, "on", node))
			standby_link_tell(survey, package, node);
		else if (address[0])
			survey_find(survey, SURVEY_DEGRADED, "its clients have lost it",
				    "repair the link; unless its file says ip_link_failover no, it "
				    "moves by itself to a node that has the link",
				    "its address %s has no link on %s", address, node);
		if (!service[0])
			continue;
		snprintf(next, sizeof next, "on %s: cmrunserv %s", node, service);
		survey_find(survey, SURVEY_DEGRADED, "nothing restarts that service", next,
			    "its service %s is halted on %s", service, node);
	}
}

static void absence_tell(struct survey *survey, const char *node, const char *why)
{
	survey_part(survey, "packaged", node, "absent", "%s", why);
	survey_find(survey, SURVEY_DEGRADED, "no package starts or stops there",
		    "on NAMES: systemctl start packaged", "packaged does not answer");
}

/* Their packages may have been changed or removed since. */
static void outlasted_look(struct survey *survey, const char *node, const json_t *here)
{
	char next[TEXT_BYTES];
	const json_t *it;
	size_t i;

	json_array_foreach (json_object_get(here, "outlasted"), i, it) {
		const int runs = member_is_true(it, "runs");

		snprintf(next, sizeof next,
			 "undo its start there; if nothing is left, remove "
			 "/var/lib/holdfast/packages/%s",
			 member_text(it, "record"));
		survey_part(survey, "agent", member_text(it, "agent"), runs ? "stray" : "unknown",
			    "of package %s, on %s", member_text(it, "package"), node);
		survey_find(survey, runs ? SURVEY_DEGRADED : SURVEY_ADVICE,
			    "it may act on two nodes", next, "it %s outlasted a crash of %s",
			    runs ? "has" : "may have", node);
	}
}

static void daemons_look(struct survey *survey, json_t *heres)
{
	const char *node;
	json_t *here;

	json_object_foreach (heres, node, here) {
		outlasted_look(survey, node, here);
		if (member_text(here, "full")[0]) {
			survey_part(survey, "packaged", node, "full", "%s",
				    member_text(here, "full"));
			survey_find(survey, SURVEY_DEGRADED,
				    "a failover to that node would fail or wait",
				    "on NAMES: see df and df -i, and make room",
				    "it has no room for a package");
		}
		if (member_text(here, "sealed")[0]) {
			survey_part(survey, "volume", node, "sealed", "%s",
				    member_text(here, "sealed"));
			survey_find(survey, SURVEY_DEGRADED,
				    "a container that uses it there finds no data",
				    "on NAMES: remove the containers that have it; if it stays, "
				    "see \"Containers and sandboxes\" in packages.md",
				    "a stop has sealed a named volume, and its engine has not "
				    "unmounted that");
		}
		if (member_is_true(here, "unreadable")) {
			survey_part(survey, "packaged", node, "outdated", "of another version");
			survey_find(survey, SURVEY_DEGRADED,
				    "that package does not fail over to there",
				    "on NAMES: install the version that has applied it; holdfast "
				    "explain has the line",
				    "it cannot read a package in the log");
		}
		if (!member_text(here, "unwritten")[0])
			continue;
		survey_part(survey, "packaged", node, "stuck", "%s",
			    member_text(here, "unwritten"));
		survey_find(
			survey, SURVEY_DEGRADED,
			"no package moves from or to there, and what is shown may be out of date",
			"let NAMES reach the other nodes by TCP, or halt it; if state folders are "
			"full, make room",
			"it cannot write to the log");
	}
}

void survey_packages(struct survey *survey)
{
	json_t *heres = NULL, *it;
	size_t i;

	if (!member_is_true(survey->cluster, "packages"))
		return;
	packages_update(survey->cluster, survey->packages);
	packages_scripts_add(survey->cluster, survey->packages);
	json_array_foreach (survey->packages ? json_object_get(survey->packages, "absent")
					     : json_object_get(survey->cluster, "members"),
			    i, it) {
		absence_tell(survey, json_string_value(it) ?: "",
			     survey->packages ? "" : survey->packages_err.text);
	}
	if (member_text(survey->packages, "held_up")[0])
		survey_find(survey, SURVEY_DEGRADED, "no package starts or fails over",
			    "see holdfast package list", "%s",
			    member_text(survey->packages, "held_up"));
	if (survey->packages)
		heres = clusterd_ask_all(survey->cluster, "packages-here", HERE_MS);
	daemons_look(survey, heres);
	json_array_foreach (json_object_get(survey->packages, "packages"), i, it) {
		package_look(survey, it);
		resources_look(survey, it, heres);
	}
	json_decref(heres);
}

static void fate_tell(const json_t *fates, const char *key, const char *fate, const char *node,
		      char text[TEXT_BYTES])
{
	char names[TEXT_BYTES];

	if (member_count(fates, key) > NAMED_MAX)
		survey_clause(text, TEXT_BYTES, "; ", "%zu packages would %s%s",
			      member_count(fates, key), fate, node);
	else if (member_count(fates, key))
		survey_clause(text, TEXT_BYTES, "; ", "%s would %s%s",
			      member_list(fates, key, names, sizeof names), fate, node);
}

/* Does its takeover need the fence device or the watchdog of the lost node? */
static bool needs_proof(const struct survey *survey, const json_t *package)
{
	return !member_is(package, "type", "multi_node") &&
	       (member_is_true(package, "needs_end_proof") ||
		(member_is_true(package, "guarded") && !survey->can_eject));
}

const char *survey_package_needing_proof(const struct survey *survey, const char *node)
{
	const json_t *it;
	size_t i;

	json_array_foreach (json_object_get(survey->packages, "packages"), i, it) {
		if (needs_proof(survey, it) && member_has(it, "on", node) &&
		    member_count(it, "nodes") > 1)
			return member_text(it, "name");
	}
	return nullptr;
}

void survey_packages_lose(struct survey *survey, const char *node)
{
	json_t *row = json_array_get(survey->parts, json_array_size(survey->parts) - 1), *plan,
	       *starts, *it;
	const bool lacks_proof = member_is(row, "state", "data only") ||
				 member_is(row, "state", "waits");
	char text[TEXT_BYTES] = "", stranded[TEXT_BYTES] = "";
	const char *target;
	struct err err;
	size_t i;

	if (!member_count(survey->packages, "packages"))
		return;
	plan = packages_plan(survey->packages, "lose", json_pack("[s]", node), &err);
	if (!plan) {
		survey_find(survey, SURVEY_DEGRADED, "it is not known what its packages would do",
			    "holdfast package plan --lose NAMES", "%s", err.text);
		return;
	}
	starts = member_made(row, "starts", json_object);
	json_array_foreach (json_object_get(plan, "steps"), i, it) {
		const char *name = member_text(it, "package"), *to = member_text(it, "node");
		const json_t *package = member_named(survey->packages, "packages", name);
		const json_t *copy = member_named(package, "nodes", to);

		if (!member_is(it, "action", "start") && !member_is(it, "action", "promote"))
			continue;
		if (script_fails_start(json_object_get(copy, "script")) ||
		    member_has(package, "unlinked", to))
			survey_clause(text, sizeof text, "; ", "%s would fail on %s", name, to);
		else if (lacks_proof && needs_proof(survey, package))
			member_add(plan, "waiting", name);
		else
			member_add(starts, to, name);
	}
	json_object_foreach (starts, target, it) {
		fate_tell(starts, target, "go to ", target, text);
	}
	fate_tell(plan, "waiting", "wait for an operator", "", text);
	fate_tell(plan, "stranded", "run nowhere", "", text);
	survey_clause(text, sizeof text, "; ", "%s", member_text(row, "detail"));
	object_put_text(survey->out, row, "detail", text);
	json_object_set(row, "stranded", json_object_get(plan, "stranded"));
	/* A package that has one node, or is not to move, is no surprise. */
	json_array_foreach (json_object_get(survey->packages, "packages"), i, it) {
		if (member_has(plan, "stranded", member_text(it, "name")) &&
		    member_count(it, "nodes") > 1 && member_is_true(it, "auto_run") &&
		    !member_is_true(it, "maintenance"))
			member_add(plan, "surprises", member_text(it, "name"));
	}
	fate_tell(plan, "surprises", "run nowhere", "", stranded);
	if (stranded[0] && member_is(row, "state", "takeover"))
		object_put_text(survey->out, row, "state", "partial");
	if (stranded[0])
		tell(survey,
		     member_named(survey->packages, "packages",
				  json_string_value(
					  json_array_get(json_object_get(plan, "surprises"), 0))),
		     stranded, "no other node could take over", "holdfast package why");
	json_decref(plan);
}
