/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * survey_packages.c - the packages, and whether those run that should; see survey.h.
 */
#include "cli/package/packages.h"
#include "cli/status/survey.h"
#include "failover/package_wire.h"

constexpr size_t TEXT_BYTES = 1024;

static void instance_look(struct survey *survey, const json_t *package, const json_t *instance)
{
	const char *node = member_text(instance, "name");
	char next[TEXT_BYTES];

	if (member_is(instance, "state", "blocked")) {
		survey_find(survey, SURVEY_DEGRADED, "it cannot start elsewhere",
			    "free what it holds, or reboot that node; holdfast package log NAMES",
			    "it could not be stopped on %s", node);
	} else if (member_is_true(instance, "leftovers")) {
		snprintf(next, sizeof next, "clean up on %s, then: cmmodpkg -e -n %s NAMES", node,
			 node);
		survey_find(
			survey, SURVEY_DEGRADED,
			"it counts as still running there, which may block starts and promotions",
			next, "it did not stop cleanly on %s", node);
	} else if (member_is_true(instance, "revoked")) {
		snprintf(next, sizeof next, "reboot %s; if it stays off: cmmodpkg -e -n %s NAMES",
			 node, node);
		survey_find(survey, SURVEY_DEGRADED,
			    "it may still run there, and packages that conflict with it wait", next,
			    "it did not stop on %s, and has given up its disks", node);
	} else if (member_is_true(instance, "unseen")) {
		snprintf(next, sizeof next,
			 "if that machine has rebooted or is off: holdfast package forget NAMES %s",
			 node);
		survey_find(survey, SURVEY_DEGRADED, "it cannot start on any node", next,
			    "an earlier boot of %s ran it without the cluster", node);
	} else if (member_is(package, "by_hand", node)) {
		survey_find(survey, SURVEY_DEGRADED, "it does not fail over",
			    "with quorum: holdfast package give-back NAMES",
			    "it runs by hand on %s", node);
	} else if (member_is(instance, "state", "detached")) {
		survey_find(survey, SURVEY_DEGRADED, "it does not fail over",
			    "on that node: holdfast package attach, or give-back; if it is off, "
			    "see holdfast package forget",
			    "it runs on %s without the cluster", node);
	} else if (member_count(package, "on") && !member_is_true(instance, "switching") &&
		   member_number(instance, "failures")) {
		const char *failure = package_failure_words(instance);

		survey_find(survey, SURVEY_DEGRADED,
			    "it does not return there within its failure_window",
			    "fix the cause, then: holdfast package start NAMES",
			    "it has failed on %s (%s)", node,
			    *failure ? failure : "see holdfast explain");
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
	else if (member_is(script, "effect", "differs"))
		survey_find(survey, SURVEY_DEGRADED, "it gets only the resources that were applied",
			    member_text(script, "cure"), "its control script differs on %s: %s",
			    node, member_text(script, "found"));
	else if (script)
		survey_find(survey, SURVEY_DEGRADED, "it gets only the resources that were applied",
			    member_text(script, "cure"),
			    "its control script could not be checked on %s: %s", node,
			    member_text(script, "found"));
}

bool survey_may_miss_packages(const struct survey *survey)
{
	return !member_is_true(survey->packages, "quorate") &&
	       json_object_size(survey->reports) < member_count(survey->cluster, "nodes");
}

/* True if the admin has halted the package, each of its instances, or the whole cluster. */
static bool is_stopped_by_admin(const struct survey *survey, const json_t *package)
{
	bool has_active_node = false, all_are_halted = member_count(package, "nodes") > 0;
	const char *name;
	json_t *it;
	size_t i;

	json_object_foreach (survey->reports, name, it) {
		has_active_node |= member_is(it, "state", "member") ||
				   member_is(it, "state", "joining");
	}
	json_array_foreach (json_object_get(package, "nodes"), i, it) {
		all_are_halted &= member_is_true(it, "halted");
	}
	return member_is_true(package, "halted") || all_are_halted || !has_active_node;
}

/* A start that is under way or planned is an ordinary one, unless it waits for one of these. */
static bool start_is_held_up(const struct survey *survey, const json_t *package)
{
	bool is_held_up = member_text(package, "awaits")[0] ||
			  package_has_copy(package, nullptr, "lost") ||
			  package_flagged_node(package, "leftovers") ||
			  package_flagged_node(package, "revoked");
	const json_t *instance;
	size_t i;

	json_array_foreach (json_object_get(package, "nodes"), i, instance) {
		is_held_up |= member_is(instance, "state", "starting") &&
			      member_text(instance, "lacks")[0];
	}
	return is_held_up ||
	       (member_is(package, "state", "start_wait") &&
		(member_text(survey->packages, "held_up")[0] ||
		 member_count(survey->packages, "absent") || json_object_size(survey->unfit)));
}

/* True if the package should run, and has no instance that does. */
static bool is_down(const struct survey *survey, const json_t *package)
{
	if (member_is(package, "status", "up") || package_has_copy(package, nullptr, "running") ||
	    package_has_copy(package, nullptr, "promoted") ||
	    member_is(package, "state", "detached") || is_stopped_by_admin(survey, package) ||
	    survey_may_miss_packages(survey))
		return false;
	if (member_is(package, "state", "halted"))
		return member_is_true(package, "auto_run");
	if (member_is(package, "state", "start_wait") || member_is(package, "state", "starting"))
		return start_is_held_up(survey, package);
	return !member_is(package, "state", "halting");
}

static bool has_failed(const json_t *package)
{
	return member_is(package, "state", "failed") || member_is(package, "state", "failing");
}

#define IS_DOWN "its service is down"
#define AFTER_FAILURE                                                                              \
	"fix what holdfast package log NAMES shows, then: holdfast package start NAMES"

static void down_explain(struct survey *survey, const json_t *package)
{
	if (member_is_true(package, "maintenance"))
		survey_find(survey, SURVEY_DOWN, IS_DOWN ", and nothing starts it",
			    "holdfast package maintain --off NAMES",
			    "it is in maintenance, and is not running");
	else if (has_failed(package))
		survey_find(survey, SURVEY_DOWN, IS_DOWN, AFTER_FAILURE, "it has failed");
	else if (package_has_copy(package, nullptr, "lost"))
		survey_find(survey, SURVEY_DOWN, IS_DOWN, "holdfast package why NAMES",
			    "its node was lost, and it has not been taken over yet");
	else
		survey_find(survey, SURVEY_DOWN, IS_DOWN, "holdfast package why NAMES",
			    "it should run, but does not");
}

/* It runs, but none of its instances is promoted or about to be. */
static bool lacks_promotion(const json_t *package)
{
	return member_is(package, "type", "promotable") && member_is(package, "state", "running") &&
	       (member_is_true(package, "settled") || package_has_copy(package, nullptr, "lost")) &&
	       !package_has_copy(package, nullptr, "detached");
}

static void state_look(struct survey *survey, const json_t *package)
{
	if (is_down(survey, package))
		down_explain(survey, package);
	else if (member_is_true(package, "maintenance"))
		survey_find(survey, member_count(package, "on") ? SURVEY_DEGRADED : SURVEY_ADVICE,
			    "nothing restarts or moves it", "holdfast package maintain --off NAMES",
			    "it is in maintenance");
	else if (has_failed(package))
		survey_find(survey, SURVEY_DEGRADED, "it may fail again", AFTER_FAILURE,
			    "it has failed");
	else if (lacks_promotion(package))
		survey_find(survey, SURVEY_DOWN, "whatever needs the promoted instance is down",
			    "holdfast package why NAMES; its agent must give one instance a "
			    "promotion score",
			    "no instance is promoted");
	else if (member_is(package, "status", "up") && !member_is_true(package, "auto_run"))
		survey_find(survey, SURVEY_DEGRADED, "it does not fail over", "cmmodpkg -e NAMES",
			    "its auto_run is disabled");
}

static void package_look(struct survey *survey, const json_t *it)
{
	const bool runs = member_count(it, "on") > 0;
	char on[ADMIN_NAMES_BYTES];
	const json_t *instance;
	size_t i;

	if (runs && !member_is_true(survey->packages, "quorate") &&
	    !member_is(it, "state", "detached")) {
		survey_part(survey, "package", member_text(it, "name"), "unknown",
			    "was on %s when this node last had quorum", package_where(it, on));
		return;
	}
	if (member_is(it, "state", "halted") && survey_may_miss_packages(survey)) {
		survey_part(survey, "package", member_text(it, "name"), "unknown",
			    "does not run here; the nodes that do not answer may run it");
		return;
	}
	survey_part(survey, "package", member_text(it, "name"), member_text(it, "state"), "%s%s",
		    runs ? "on " : "", runs ? package_where(it, on) : member_text(it, "why"));
	json_array_foreach (json_object_get(it, "nodes"), i, instance) {
		instance_look(survey, it, instance);
		script_look(survey, json_object_get(instance, "script"),
			    member_text(instance, "name"));
	}
	state_look(survey, it);
}

static void standby_link_tell(struct survey *survey, json_t *package, const char *node)
{
	member_add(package, "unlinked", node);
	if (member_count(package, "on"))
		survey_find(survey, SURVEY_DEGRADED, "a failover to that node would fail",
			    "repair the link", "the network of its address has no link on %s",
			    node);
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
				    "it is not monitored, and cannot be moved", next,
				    "its keeper on %s keeps exiting, or its files cannot be read",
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
				    "its detached instance on %s uses resources that its "
				    "configuration does not list",
				    node);
		if (group[0])
			survey_find(survey, SURVEY_DEGRADED,
				    "while a disk is missing, it cannot start again on any node",
				    "see lvs -a there; lvchange --refresh if the disk is back, "
				    "else lvconvert --repair and vgreduce --removemissing",
				    "a mirror in its volume group %s is broken on %s", group, node);
		if (stray[0])
			survey_find(
				survey, SURVEY_UNPROTECTED, "two nodes may write its data",
				"stop or unmount it there now, and keep it from starting at boot",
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
	survey_find(survey, survey->packages ? SURVEY_DEGRADED : SURVEY_UNPROTECTED,
		    "no package starts or stops there", "on NAMES: systemctl start packaged",
		    "packaged does not answer");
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
			 "stop the resource there by hand, then remove "
			 "/var/lib/holdfast/packages/%s",
			 member_text(it, "record"));
		survey_part(survey, "agent", member_text(it, "agent"), runs ? "stray" : "unknown",
			    "of package %s, on %s", member_text(it, "package"), node);
		survey_find(survey, runs ? SURVEY_DEGRADED : SURVEY_ADVICE,
			    "the resource may be active on two nodes", next,
			    "its resource %s survived a crash of %s", runs ? "has" : "may have",
			    node);
	}
}

static void daemons_look(struct survey *survey, json_t *heres)
{
	const char *node;
	json_t *here;

	json_object_foreach (heres, node, here) {
		outlasted_look(survey, node, here);
		if (member_text(here, "full")[0] || member_text(here, "unwritten")[0])
			object_put_boolean(survey->out, survey->unfit, node, true);
		if (member_text(here, "full")[0]) {
			survey_part(survey, "packaged", node, "full", "%s",
				    member_text(here, "full"));
			survey_find(survey, SURVEY_DEGRADED,
				    "a failover to that node would fail or wait",
				    "on NAMES: see df and df -i, and free some space",
				    "it has no room for a package");
		}
		if (member_is_true(here, "unreadable")) {
			survey_part(survey, "packaged", node, "outdated", "of another version");
			survey_find(survey, SURVEY_DEGRADED,
				    "that package cannot fail over to this node",
				    "on NAMES: install the same version of Holdfast as on the "
				    "other nodes; holdfast explain shows the setting",
				    "it cannot read a package in the log");
		}
		if (!member_text(here, "unwritten")[0])
			continue;
		survey_part(survey, "packaged", node, "stuck", "%s",
			    member_text(here, "unwritten"));
		survey_find(
			survey, SURVEY_DEGRADED,
			"no package moves from or to there, and what is shown may be out of date",
			survey_mtu_next(survey,
					"let NAMES reach the other nodes by TCP, or halt it; if "
					"/var/lib/holdfast is full on a node, free some space"),
			"it cannot write to the log");
	}
}

void survey_packages(struct survey *survey, json_t *packages)
{
	json_auto_t *chosen = json_pack("{s:O*}", "packages", packages), *heres = nullptr;
	json_t *it;
	size_t i;

	if (!member_is_true(survey->cluster, "packages"))
		return;
	packages_scripts_add(survey->cluster, chosen);
	json_array_foreach (survey->packages ? json_object_get(survey->packages, "absent")
					     : json_object_get(survey->cluster, "members"),
			    i, it) {
		absence_tell(survey, json_string_value(it) ?: "",
			     survey->packages ? "" : survey->packages_err.text);
	}
	if (member_text(survey->packages, "held_up")[0]) {
		survey_part(survey, "packaged", "", "held up", "starts no package");
		survey_find(survey, SURVEY_UNPROTECTED, "no package starts or fails over",
			    "see holdfast package list", "all starts are held up: %s",
			    member_text(survey->packages, "held_up"));
	}
	if (survey->packages)
		heres = packages_heres(survey->cluster);
	daemons_look(survey, heres);
	json_array_foreach (packages, i, it) {
		package_look(survey, it);
		resources_look(survey, it, heres);
	}
}

bool survey_start_would_fail(const struct survey *survey, const json_t *package, const char *node)
{
	return script_fails_start(
		       json_object_get(member_named(package, "nodes", node), "script")) ||
	       member_has(package, "unlinked", node) || member_is_true(survey->unfit, node);
}

int survey_package_read(const struct survey *survey, const char *name, struct package *package,
			struct err *err)
{
	json_auto_t *answer = packages_pages("package-public-config",
					     json_pack("{s:s, s:O*}", "name", name, "on",
						       json_object_get(survey->packages, "asked")),
					     "", err);
	const char *text = member_text(answer, "text");

	return answer ? package_read(package, name, text, strlen(text), err) : err->rc;
}
