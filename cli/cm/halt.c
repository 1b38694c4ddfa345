/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * halt.c - takes nodes out of the cluster in order; see halt.h.
 */
#include "cli/cm/halt.h"

#include "cli/cluster/admin_wait.h"
#include "cli/package/change.h"
#include "host/clock.h"

enum { FIRST_WAIT_MS = 1000, LOOK_EVERY_MS = 200, RESTART_MS = 10000 };

static int is_forced;
static int is_warned; /* with -f, that members lose their quorum */
int halt_detaches;

const struct option_row halt_options[] = {
	{ "force", 'f', NULL,
	  "also stop running packages, except those detached or started by hand",
	  .flag = &is_forced },
	{ "detach", 'd', NULL, "leave the packages running, without the cluster",
	  .flag = &halt_detaches },
	{ .rows = cm_change_options },
	{ 0 },
};

/* The first lock that is held there, and is no package's; NULL: none. */
static const char *command_lock(const json_t *status, const json_t *survey)
{
	const json_t *lock;
	size_t i;

	json_array_foreach (json_object_get(status, "locks"), i, lock) {
		if (!member_named(survey, "packages", json_string_value(lock) ?: ""))
			return json_string_value(lock) ?: "";
	}
	return NULL;
}

/* Does this dependant of the lease stand for packages alone? */
static int is_for_packages(const char *name, const json_t *status, const json_t *survey)
{
	if (strcmp(name, "lockd") != 0)
		return member_is_true(survey, "quorate") &&
		       (strcmp(name, "packaged") == 0 || strcmp(name, "addresses") == 0);
	return member_count(status, "locks") > 0 && !command_lock(status, survey);
}

static int dependants_check(struct admin *admin, const json_t *status, const json_t *survey)
{
	const char *node = member_text(status, "name");
	json_t *it;
	size_t i;

	json_array_foreach (json_object_get(survey, "packages"), i, it) {
		if (!is_forced && !halt_detaches && !member_is(status, "state", "halted") &&
		    member_has(it, "on", node) && !package_has_copy(it, node, "detached"))
			return ADMIN_FAIL(admin, RC_STATE, "halt or move it first, or say -f",
					  "%s still runs package %s", node,
					  member_text(it, "name"));
	}
	json_array_foreach (json_object_get(json_object_get(status, "lease"), "dependants"), i,
			    it) {
		const char *name = json_string_value(it) ?: "";
		const int is_lockd = strcmp(name, "lockd") == 0;

		if (strcmp(name, "packaged") == 0 && member_has(survey, "absent", node))
			admin_say(admin, "warning",
				  "warning: the halt waits until packaged runs on %s; there: "
				  "systemctl start packaged",
				  node);
		if (is_for_packages(name, status, survey))
			continue;
		if (!is_forced)
			return ADMIN_FAIL(
				admin, RC_STATE,
				halt_detaches ? "stop that first: only packages can be detached"
					      : "stop that first, or say -f",
				"%s still runs %s%s", node, is_lockd ? "a command under lock " : "",
				is_lockd ? command_lock(status, survey) ?: "(unknown)" : name);
		if (cm_given.is_preview || cm_given.is_verbose)
			admin_say(admin, "stop", "%s %s on %s.",
				  cm_given.is_preview ? "Would stop" : "Stopping", name, node);
	}
	return 0;
}

static int spared_check(struct admin *admin, const json_t *status)
{
	const char *node = member_text(status, "name");
	char next[160];

	if (!member_is_true(status, "spared") || !member_is_true(status, "quorate"))
		return 0;
	snprintf(next, sizeof next, "if its earlier boot has ended: holdfast cluster confirm %s",
		 node);
	return ADMIN_FAIL(admin, RC_STATE, next,
			  "%s runs a package by hand, and would be fenced once it has left", node);
}

/* The nodes whose votes count now, by the status of one of them. */
static nodes_t voters_of(const json_t *status)
{
	nodes_t voters = 0;
	json_t *it;
	size_t i;

	json_array_foreach (json_object_get(status, "nodes"), i, it) {
		const json_int_t node = member_number(it, "node");

		if (node >= 1 && node <= VIEW_NODES_MAX && member_is_true(it, "replica") &&
		    member_number(it, "votes") && !member_is_true(it, "slow"))
			voters |= node_bit((unsigned)node);
	}
	return member_is_true(status, "quorate") ? voters : 0;
}

/* The last votes do not leave the view. So members that stay without them lose their quorum. */
static int votes_check(struct admin *admin, const json_t *status, nodes_t nodes, nodes_t *stranded)
{
	const nodes_t voters = voters_of(status);

	/* Its last halt has failed for their sake, and it has no quorum to count votes by. */
	if (*stranded ||
	    (!(is_forced && member_is_true(status, "held_back")) && (!voters || voters & ~nodes)))
		return 0;
	FOR_EACH_NODE (n, admin->nodes & ~nodes)
		if (member_has(status, "members", admin->names[n]))
			*stranded |= node_bit(n);
	if (*stranded && !is_forced)
		return ADMIN_FAIL(admin, RC_STATE,
				  halt_detaches ? "see holdfast status, or halt all"
						: "see holdfast status, halt all, or say -f",
				  "%s would lose quorum: no vote that counts would stay",
				  ADMIN_NAMES(admin, *stranded));
	if (*stranded)
		admin_say(admin, "warning",
			  "warning: no vote that counts stays, so %s may lose quorum: what runs "
			  "there then stops, or NO_QUORUM_POLICY resets the machine",
			  ADMIN_NAMES(admin, *stranded));
	return 0;
}

/* The addresses of packages are detached by now. Those that still rest on the lease are of cmmodnet. */
static void addresses_warn(struct admin *admin, unsigned node)
{
	json_t *status = admin_status(admin, node);

	if (member_has(json_object_get(status, "lease"), "dependants", "addresses"))
		admin_say(admin, "warning",
			  "warning: %s loses the addresses that cmmodnet has added; "
			  "only an ip_address stays",
			  admin->names[node]);
	json_decref(status);
}

/* All, or none. */
static int nodes_detach(struct admin *admin, nodes_t nodes)
{
	FOR_EACH_NODE (n, nodes) {
		json_t *answer = NULL, *name;
		size_t i;

		if (admin_ask(admin, n, "package-detach",
			      json_pack("{s:b}", "preview", cm_given.is_preview), &answer)) {
			const struct err why = admin->err;
			nodes_t done;

			admin_ask_all(admin, cm_given.is_preview ? 0 : nodes, "package-attach",
				      &done);
			if (why.rc == RC_TIMEOUT && !cm_given.is_preview)
				return ADMIN_FAIL(
					admin, why.rc,
					"see holdfast package list and holdfast package log",
					"no node is halted: %s has not detached in time: %s",
					admin->names[n], why.text);
			return ADMIN_FAIL(admin, why.rc, why.next, "no node is halted: %s",
					  why.text);
		}
		json_array_foreach (json_object_get(answer, "detached"), i, name) {
			admin_say(admin, cm_given.is_preview ? "preview" : "detached",
				  "Package %s %s on %s, unwatched and without failover.",
				  json_string_value(name) ?: "",
				  cm_given.is_preview ? "would stay" : "stays", admin->names[n]);
		}
		json_decref(answer);
		if (!cm_given.is_preview)
			addresses_warn(admin, n);
	}
	return 0;
}

int halt_ask(struct admin *admin, nodes_t nodes, nodes_t *halted)
{
	const char *op = is_warned ? "halt-anyway" : "halt";
	int rc = admin_ask_all(admin, nodes, op, halted);
	struct admin_wait wait = admin_wait_begin(admin);

	wait.deadline = mono_add_ms(wait.began, RESTART_MS);
	/* A clusterd drops its connections when it takes a new configuration. And one may have waited for another of these. */
	while ((rc == RC_UNREACHABLE || (rc == RC_STATE && *halted)) &&
	       mono_before(clock_now(), wait.deadline)) {
		nodes_t more;

		/* The answer to the last try counts, not that the time is up. */
		(void)admin_wait_check(admin, &wait, admin->err.text, "%s to halt",
				       ADMIN_NAMES(admin, nodes & ~*halted));
		clock_sleep_until(mono_add_ms(clock_now(), LOOK_EVERY_MS));
		rc = admin_ask_all(admin, nodes & ~*halted, op, &more);
		*halted |= more;
	}
	return rc;
}

/* 1 while a package stops on one of the nodes. */
static int is_stopping(struct admin *admin, const json_t *survey, nodes_t nodes)
{
	int is_busy = 0;
	json_t *it;
	size_t i;

	json_array_foreach (json_object_get(survey, "packages"), i, it) {
		FOR_EACH_NODE (n, nodes) {
			if (package_has_copy(it, admin->names[n], "blocked"))
				return ADMIN_FAIL(
					admin, RC_STATE,
					"the node halts once it has; see holdfast package log",
					"package %s does not stop on %s", member_text(it, "name"),
					admin->names[n]);
			is_busy |= member_has(it, "on", admin->names[n]) &&
				   !package_has_copy(it, admin->names[n], "detached") &&
				   !member_has(survey, "absent", admin->names[n]);
		}
	}
	return is_busy && member_is_true(survey, "quorate");
}

/* Begin the halt, and follow the packages. Their own timeouts are the limit, unless --timeout gives one. */
static int packages_stop(struct admin *admin, nodes_t nodes, json_t **survey, nodes_t *halted)
{
	const uint32_t given_ms = admin->cli->timeout_ms;
	struct admin_wait wait = admin_wait_begin(admin);
	int rc;

	if (!given_ms)
		wait.deadline = MONO_NEVER;
	admin->cli->timeout_ms = FIRST_WAIT_MS;
	rc = halt_ask(admin, nodes, halted);
	admin->cli->timeout_ms = given_ms;
	if (rc != RC_TIMEOUT)
		return rc;
	for (;; clock_sleep_until(mono_add_ms(clock_now(), LOOK_EVERY_MS))) {
		json_t *now = packages_survey(admin->status, NULL, &admin->err);

		change_tell(admin, NULL, *survey, now);
		json_decref(*survey);
		*survey = now;
		rc = is_stopping(admin, now, nodes);
		if (rc <= 0)
			return rc;
		if (admin_wait_check(admin, &wait, "", "the packages on %s to stop",
				     ADMIN_NAMES(admin, nodes & ~*halted)))
			return admin->err.rc;
	}
}

/* The packaged of a halted node knows the log as it was when the node left. */
static int stops_judge(struct admin *admin, unsigned node, const json_t *before)
{
	struct err ignored;
	json_t *now = packages_pages("packages", json_pack("{s:s}", "on", admin->names[node]),
				     "packages", &ignored);
	json_t *it;
	size_t i;
	int rc = 0;

	json_array_foreach (json_object_get(before, "packages"), i, it) {
		const char *name = member_text(it, "name");

		if (member_has(it, "on", admin->names[node]) &&
		    change_has_halted_badly(member_named(now, "packages", name), it))
			rc = ADMIN_FAIL(admin, RC_STATE,
					"see holdfast package log, and clear away what it has left",
					"package %s did not stop in order", name);
	}
	json_decref(now);
	return rc;
}

static void unnoticed_warn(struct admin *admin, unsigned node)
{
	const struct err why = admin->err;
	json_t *status = admin_status(admin, node);

	if (member_is_true(status, "left_alone"))
		admin_say(admin, "warning",
			  "warning: the others did not confirm that %s has left; they may lose "
			  "their quorum, or fence it; see holdfast status there",
			  admin->names[node]);
	json_decref(status);
	admin->err = why;
}

/* What is detached or runs by hand is not the cluster's to stop. The keepers' files tell, also without packaged. */
static void survivors_warn(struct admin *admin, unsigned node)
{
	const struct err why = admin->err;
	json_t *answer = NULL, *name;
	size_t i;

	if (admin_ask(admin, node, "packages-by-hand", NULL, &answer))
		admin_say(admin, "warning",
			  "warning: %s does not tell whether a package runs on there: %s",
			  admin->names[node], admin->err.text);
	json_array_extend(json_object_get(answer, "detached"), json_object_get(answer, "names"));
	json_array_foreach (json_object_get(answer, "detached"), i, name) {
		admin_say(admin, "warning",
			  "warning: package %s %s on %s, detached or by hand; to stop it there: "
			  "holdfast package give-back --stop %s",
			  json_string_value(name) ?: "",
			  cm_given.is_preview ? "would stay" : "stays", admin->names[node],
			  json_string_value(name) ?: "");
	}
	json_decref(answer);
	admin->err = why;
}

static int nodes_halt(struct admin *admin, nodes_t nodes, int is_all, json_t **survey)
{
	const nodes_t others = admin_listed(admin, "members") & ~nodes;
	json_t *moving = packages_on(admin, is_forced ? *survey : NULL, nodes);
	json_t *before = json_incref(*survey);
	nodes_t early = 0, halted = 0;
	const nodes_t unproven = admin_listed(admin, "lost") & admin_listed(admin, "members") &
				 nodes;
	int rc;

	if (unproven)
		admin_say(admin, "waiting",
			  "  the end of what ran on %s before the reboot is not proven yet; the "
			  "halt may wait for that",
			  ADMIN_NAMES(admin, unproven));
	rc = json_array_size(moving) ? packages_stop(admin, nodes, survey, &early) : 0;
	rc = rc ?: halt_ask(admin, nodes & ~early, &halted);
	FOR_EACH_NODE (n, early | halted) {
		admin_say(admin, "halted", "Node %s is halted.", admin->names[n]);
		unnoticed_warn(admin, n);
	}
	/* The halt has worked, whatever becomes of the packages elsewhere. */
	if (rc == 0 && !is_all && !others && json_array_size(moving))
		admin_say(admin, "warning",
			  "warning: no member is left to take the packages; cmruncl starts them "
			  "again");
	if (rc == 0 && !is_all && others && member_is_true(admin->status, "quorate") &&
	    change_await(admin, moving, *survey, GOAL_NO_FAULT)) {
		cli_fail(admin->cli, &admin->err);
		cli_warn(admin->cli, "the halt itself has worked, but not every package is known "
				     "to run again; see cmviewcl");
	}
	FOR_EACH_NODE (n, json_array_size(moving) ? nodes : 0)
		rc = rc ?: stops_judge(admin, n, before);
	json_decref(before);
	json_decref(moving);
	return rc;
}

/* The last votes wait for nobody. So members without a vote stop first, or they would lose their lease while they do. */
static int voteless_first_halt(struct admin *admin, nodes_t nodes, nodes_t first, int is_all,
			       json_t **survey)
{
	struct err why;
	int rc;

	if (!first || halt_detaches)
		return nodes_halt(admin, nodes, is_all, survey);
	rc = nodes_halt(admin, first, 0, survey);
	why = admin->err;
	if (rc == RC_TIMEOUT || admin_look(admin))
		return admin->err.rc;
	if (*survey) {
		json_decref(*survey);
		*survey = packages_survey(admin->status, NULL, &admin->err);
	}
	if (nodes_halt(admin, nodes & ~first, is_all, survey))
		return admin->err.rc;
	admin->err = why;
	return rc;
}

static void outages_warn(struct admin *admin, const json_t *survey, nodes_t nodes)
{
	struct err ignored;
	json_t *plan = packages_plan(survey, "halt", admin_array(admin, nodes), &ignored), *it;
	size_t i;

	json_array_foreach (json_object_get(plan, "stranded"), i, it) {
		const char *name = json_string_value(it) ?: "";
		const char *why = member_text(json_object_get(plan, "reasons"), name);

		admin_say(admin, "warning", "warning: package %s will run nowhere%s%s", name,
			  why[0] ? ": " : "", why);
	}
	steps_links_warn(admin, plan);
	json_decref(plan);
}

/* A node that has just started can take no lock yet. Its packages would be down for that long. */
static void successors_await(struct admin *admin, nodes_t nodes)
{
	struct err ignored;
	json_auto_t *survey = packages_survey(admin->status, NULL, &ignored);
	json_auto_t *plan = packages_plan(survey, "halt", admin_array(admin, nodes), &ignored);
	nodes_t successors = 0;
	const json_t *step;
	size_t i;

	json_array_foreach (json_object_get(plan, "steps"), i, step) {
		const json_t *package = member_named(survey, "packages",
						     member_text(step, "package"));

		FOR_EACH_NODE (n, admin_listed(admin, "members"))
			if (member_is(step, "action", "start") &&
			    member_is(step, "node", admin->names[n]) &&
			    member_is_true(package, "locked"))
				successors |= node_bit(n);
	}
	FOR_EACH_NODE (n, successors)
		json_decref(admin_status_with_disk(admin, n));
}

int halt_foresee(struct admin *admin, nodes_t nodes)
{
	nodes_t stranded = 0;

	is_forced = 1;
	FOR_EACH_NODE (n, nodes) {
		json_auto_t *status = admin_status(admin, n);

		if (!status || spared_check(admin, status) ||
		    votes_check(admin, status, nodes, &stranded))
			return admin->err.rc;
	}
	return 0;
}

int halt_nodes(struct admin *admin, nodes_t nodes, int is_all)
{
	const int has_packages = member_is_true(admin->status, "packages") ||
				 (nodes & ~node_bit(admin->self) &&
				  packages_may_exist(admin->status));
	nodes_t running = 0, stranded = 0, first = 0;
	json_t *survey;
	int rc = 0;

	if (is_forced && halt_detaches)
		return ADMIN_FAIL(admin, RC_CONFIG, NULL, "say -f or -d");
	if (has_packages && is_forced && !is_all)
		successors_await(admin, nodes);
	survey = has_packages ? packages_survey(admin->status, NULL, &admin->err) : NULL;
	FOR_EACH_NODE (n, nodes) {
		json_t *status = rc ? NULL : admin_status(admin, n);

		rc = status ? spared_check(admin, status) ?: dependants_check(admin, status, survey)
			    : admin->err.rc;
		if (rc == 0 && !is_all)
			rc = votes_check(admin, status, nodes, &stranded);
		if (voters_of(status) && !(voters_of(status) & ~nodes))
			first |= node_bit(n) & ~voters_of(status);
		is_warned = is_forced && stranded;
		running |= member_is(status, "state", "halted") ? 0 : node_bit(n);
		json_decref(status);
	}
	if (rc == 0 && cm_given.is_preview)
		rc = admin_preview_all(admin, nodes, "halt");
	if (rc == 0 && halt_detaches && member_count(survey, "packages"))
		rc = nodes_detach(admin, running);
	if (rc == 0 && cm_given.is_preview) {
		admin_say(admin, "preview", "Would halt %s, and leave %s %s.",
			  ADMIN_NAMES(admin, nodes),
			  ADMIN_NAMES(admin, admin_listed(admin, "members") & ~nodes),
			  stranded ? "without quorum" : "in the cluster");
		if (!halt_detaches)
			packages_foretell(admin, "halt", nodes);
	} else if (rc == 0) {
		if (is_forced && !is_all && member_is_true(survey, "quorate"))
			outages_warn(admin, survey, nodes);
		if (is_forced && nodes_have(nodes, admin->self))
			change_folder_warn(admin, survey, NULL);
		rc = voteless_first_halt(admin, nodes, first, is_all, &survey);
	}
	FOR_EACH_NODE (n, rc == 0 && has_packages && !halt_detaches ? nodes : 0)
		survivors_warn(admin, n);
	json_decref(survey);
	return rc;
}
