/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * change.c - one change of packages, from the request to its outcome; see change.h.
 */
#include "cli/package/change.h"

#include <stdlib.h>

#include "cli/package/change_wait.h"
#include "host/clock.h"

enum {
	LOOK_FIRST_MS = 20,
	LOG_LINES = 10,
	LOGS_MOST = 2, /* a wrong setting fails alike on all nodes */
};

struct change_given change_given;

static int (*work_given)(struct admin *admin);

const struct option_row change_options[] = {
	{ "preview", 0, NULL, "show what would happen, and change nothing",
	  .flag = &cm_given.is_preview },
	{ "timeout", 't', "SECONDS", "the limit of each wait; default: 900",
	  .seconds = &cli_given.timeout_ms, .least = 1, .most = TIMEOUT_MAX_MS },
	{ .rows = options_output },
	{ 0 },
};

json_t *change_nodes(void)
{
	json_t *nodes = change_given.nodes_count ? json_array() : NULL;

	for (unsigned i = 0; i < change_given.nodes_count; i++)
		json_array_append_new(nodes, json_string(change_given.nodes[i]));
	return nodes;
}

static int work_begin(struct admin *admin)
{
	nodes_t nodes;

	if (admin_look(admin) ||
	    admin_choose(admin, change_given.nodes, change_given.nodes_count, 0, &nodes))
		return admin->err.rc;
	return work_given(admin);
}

int change_run(struct cli *cli, int (*work)(struct admin *admin))
{
	if (!cli->args_count)
		return cli_usage(cli, "which package?");
	if (cli->args_count > 1 && !strstr(cli->command->args, "..."))
		return cli_usage(cli, "unexpected argument \"%s\"", cli->args[1]);
	work_given = work;
	return admin_run(cli, work_begin);
}

/* ---- the outcome ---- */

/* S1: a lost copy may still run, and so may what a halted one has left. NULL stands for any node. */
static int may_run(const json_t *package, const char *node)
{
	json_t *copy;
	size_t i;

	json_array_foreach (json_object_get(package, "nodes"), i, copy) {
		if ((!node || member_is(copy, "name", node)) &&
		    (member_is(copy, "state", "lost") || member_is_true(copy, "leftovers") ||
		     member_is_true(copy, "revoked")))
			return 1;
	}
	return node ? member_has(package, "on", node) : member_count(package, "on") > 0;
}

/* A new package may wait for another one, or for a value. But a subnet that no node has is most likely mistyped. */
static int lacks_network_everywhere(const json_t *package)
{
	int lacks = 0;
	json_t *copy;
	size_t i;

	json_array_foreach (json_object_get(package, "nodes"), i, copy) {
		if (member_is(copy, "lacks", "network"))
			lacks = 1;
		else if (member_is_true(copy, "up"))
			return 0;
	}
	return lacks && member_is_true(package, "auto_run") && !member_count(package, "on");
}

static int is_reached(const json_t *package, const json_t *former, enum change_goal goal)
{
	if (goal == GOAL_SETTLED)
		return 1;
	if (package_has_copy(package, NULL, "blocked"))
		return 0;
	if (goal == GOAL_NO_FAULT)
		return !member_is(package, "state", "failed") &&
		       !member_is(package, "state", "lost") &&
		       (former || !change_given.lingers || !lacks_network_everywhere(package));
	for (unsigned i = 0; i < change_given.nodes_count; i++)
		if (goal == GOAL_DOWN ? may_run(package, change_given.nodes[i])
				      : !package_is_up(package, change_given.nodes[i]))
			return 0;
	if (change_given.nodes_count)
		return 1;
	if (goal == GOAL_DOWN)
		return !may_run(package, NULL);
	return package_is_up(package, NULL) &&
	       (goal == GOAL_UP ||
		!json_equal(json_object_get(package, "on"), json_object_get(former, "on")));
}

int change_has_halted_badly(const json_t *package, const json_t *former)
{
	json_t *copy;
	size_t i;

	json_array_foreach (json_object_get(package, "nodes"), i, copy) {
		const json_t *was = member_named(former, "nodes", member_text(copy, "name"));

		if (strstr(member_text(copy, "failure"), "halt") &&
		    !member_is(was, "failure", member_text(copy, "failure")))
			return 1;
	}
	return 0;
}

/* Where the last halt begins in a log, or else its end. The lines of a halt would push out those with the cause. */
static const char *halt_find(const char *text, const char *name)
{
	const char *end = text + strlen(text), *halt = end;
	char halting[128], starting[128];

	snprintf(halting, sizeof halting, " package %s is halting", name);
	snprintf(starting, sizeof starting, " package %s is starting", name);
	for (const char *line = text; line < end;) {
		const size_t length = strcspn(line, "\n");

		if (memmem(line, length, starting, strlen(starting)))
			halt = end;
		else if (halt == end && line > text &&
			 memmem(line, length, halting, strlen(halting)))
			halt = line;
		line += length + (line[length] == '\n');
	}
	return halt;
}

/* Where the last copy begins in a log. One that was refused its lock has never said "starting". */
static const char *copy_find(const char *text, const char *name)
{
	char halted[128];

	snprintf(halted, sizeof halted, " package %s is halted", name);
	for (const char *at; (at = strstr(text, halted)) && (at = strchr(at, '\n')) && at[1];)
		text = at + 1;
	return text;
}

static void log_tell(struct admin *admin, const char *name, const char *node)
{
	struct err err = { 0 };
	json_t *answer = packages_pages(
		"package-log", json_pack("{s:s, s:s}", "name", name, "on", node), "", &err);
	const char *text = copy_find(member_text(answer, "text"), name);
	const char *end = halt_find(text, name), *line = end;

	for (int count = 0; line > text; line--)
		if (line[-1] == '\n' && count++ == LOG_LINES)
			break;
	if (!answer)
		admin_say(
			admin, "next",
			"Its log on %s could not be read (%s). Run there: holdfast package log -n "
			"%s %s",
			node, err.text, node, name);
	else if (line < end)
		admin_say(admin, "note", "From the log of %s on %s:", name, node);
	while (line < end) {
		const size_t length = strcspn(line, "\n");

		admin_say(admin, "note", "  %.*s", (int)length, line);
		line += length + (line[length] == '\n');
	}
	json_decref(answer);
}

static int is_given(const char *node)
{
	for (unsigned i = 0; i < change_given.nodes_count; i++)
		if (strcmp(change_given.nodes[i], node) == 0)
			return 1;
	return !change_given.nodes_count;
}

/* Of the nodes on which it was to start, and has failed. */
static void logs_tell(struct admin *admin, const json_t *package)
{
	unsigned count = 0;
	json_t *copy;
	size_t i;

	json_array_foreach (json_object_get(package, "nodes"), i, copy) {
		const char *node = member_text(copy, "name");

		if (member_text(copy, "failure")[0] && !package_is_up(package, node) &&
		    is_given(node) && count++ < LOGS_MOST)
			log_tell(admin, member_text(package, "name"), node);
	}
}

/* A copy that has just started counts as running for as long as it has restarts left. */
static void restarts_tell(struct admin *admin, const char *name, const char *node)
{
	struct err ignored;
	json_t *here = package_here(name, node, &ignored), *it;
	size_t i;

	json_array_foreach (json_object_get(here, "resources"), i, it) {
		if (!member_number(it, "restarts"))
			continue;
		log_tell(admin, name, node);
		admin_say(admin, "warning",
			  "warning: %s may not last on %s: %s %s has been restarted already", name,
			  node, member_text(it, "kind"), member_text(it, "name"));
		break;
	}
	json_decref(here);
}

/* In maintenance a copy counts as running, whatever has ended in it. */
static void ended_tell(struct admin *admin, const char *name, const char *node)
{
	struct err ignored;
	json_t *here = package_here(name, node, &ignored), *it;
	size_t i;

	json_array_foreach (json_object_get(here, "resources"), i, it) {
		if (member_is(it, "status", "down"))
			admin_say(admin, "warning",
				  "warning: %s %s is down on %s; end the maintenance of %s to "
				  "restart it",
				  member_text(it, "kind"), member_text(it, "name"), node, name);
	}
	json_decref(here);
}

/* Such a stop has not failed, but a database must recover from it. */
static void kill_tell(struct admin *admin, const char *name, const char *node)
{
	struct err ignored;
	json_auto_t *here = package_here(name, node, &ignored);

	if (member_text(here, "killed")[0])
		admin_say(
			admin, "warning",
			"warning: service %s outlasted SIGTERM on %s, and was killed; if it needs "
			"longer, raise service_halt_timeout of %s",
			member_text(here, "killed"), node, name);
}

/* It may run, and yet have failed on its way there. */
static void failures_tell(struct admin *admin, const json_t *package, const json_t *former)
{
	json_t *copy;
	size_t i;

	json_array_foreach (json_object_get(package, "nodes"), i, copy) {
		const char *name = member_text(package, "name"), *node = member_text(copy, "name");

		if (member_number(copy, "failures") >
		    member_number(member_named(former, "nodes", node), "failures"))
			admin_say(admin, "warning",
				  "warning: %s has failed on %s; see holdfast package log %s", name,
				  node, name);
		if (member_is_true(copy, "switching") && !package_is_up(package, node) &&
		    json_is_false(
			    json_object_get(member_named(former, "nodes", node), "switching")))
			admin_say(admin, "note", "%s may run on %s again.", name, node);
		if (package_is_up(former, node) && member_is(copy, "state", "halted") &&
		    member_is_true(copy, "up"))
			kill_tell(admin, name, node);
		if (change_given.lingers && package_is_up(package, node) &&
		    !package_is_up(former, node))
			restarts_tell(admin, name, node);
		if (member_is_true(package, "maintenance") && package_is_up(package, node))
			ended_tell(admin, name, node);
	}
}

static void next_find(const json_t *package, char *next, size_t size)
{
	const char *name = member_text(package, "name");
	json_t *copy;
	size_t i;

	snprintf(next, size,
		 lacks_network_everywhere(package)
			 ? "check the links, and each ip_address and monitored_subnet "
			   "in holdfast package show --file %s"
			 : "see holdfast package log %s",
		 name);
	json_array_foreach (json_object_get(package, "nodes"), i, copy) {
		if (member_is(copy, "state", "lost"))
			snprintf(
				next, size,
				"it may still run on %s, until the end of that node is proven: see "
				"holdfast status",
				member_text(copy, "name"));
		if (member_is_true(copy, "revoked"))
			snprintf(next, size,
				 "it may still run on %s: see holdfast status, and holdfast "
				 "package log %s",
				 member_text(copy, "name"), name);
		if (member_is_true(copy, "leftovers"))
			snprintf(next, size,
				 "see holdfast package log %s; clear away what it has left, then "
				 "allow it there again: cmmodpkg -e -n %s %s",
				 name, member_text(copy, "name"), name);
	}
}

static bool is_success(const json_t *package, const json_t *former, enum change_goal goal)
{
	return is_reached(package, former, goal) &&
	       !((goal == GOAL_DOWN || goal == GOAL_NO_FAULT) &&
		 change_has_halted_badly(package, former));
}

/* Print the warnings and log lines that come before the verdict. This asks other nodes. */
static void outcome_explain(struct admin *admin, const json_t *package, const json_t *former,
			    enum change_goal goal)
{
	const char *name = member_text(package, "name");

	if (!is_success(package, former, goal)) {
		if (goal != GOAL_DOWN)
			logs_tell(admin, package);
		return;
	}
	if (change_has_halted_badly(package, former))
		admin_say(admin, "warning",
			  "warning: a stop of %s has failed, and its last writes may be lost; see "
			  "holdfast package log %s",
			  name, name);
	failures_tell(admin, package, former);
}

static int outcome_judge(struct admin *admin, const json_t *package, const json_t *former,
			 enum change_goal goal)
{
	const char *name = member_text(package, "name");
	const bool is_good = is_success(package, former, goal);
	char on[ADMIN_NAMES_BYTES], why[300] = "", next[sizeof admin->err.next], text[1200];
	json_t *object = json_deep_copy(package);

	package_where(package, on);
	if (!is_good || (goal == GOAL_NO_FAULT && !on[0]))
		package_reason(package, !is_good, why, sizeof why);
	snprintf(text, sizeof text, "%s %s %s%s%s%s%s%s", name,
		 member_is(package, "state", "failed") ? "has" : "is",
		 member_is(package, "state", "start_wait") ? "waiting"
							   : member_text(package, "state"),
		 on[0] ? " on " : "", on, why[0] ? " (" : "", why, why[0] ? ")" : "");
	object_put_text(&admin->out, object, "kind", "package");
	object_put_boolean(&admin->out, object, "ok", is_good);
	output_object(&admin->out, object);
	next_find(package, next, sizeof next);
	if (!is_good && !why[0] && package_is_up(package, NULL))
		return ADMIN_FAIL(admin, RC_STATE, "see holdfast status, and holdfast package why",
				  "not done: package %s", text);
	if (!is_good)
		return ADMIN_FAIL(admin, RC_STATE, next, "package %s", text);
	output_line(&admin->out, STYLE_PLAIN, "Package %s.", text);
	return 0;
}

/* The goal is that of the first `count`. The others have only been drawn into the change. */
static int outcomes_await(struct admin *admin, const json_t *names, size_t count,
			  const json_t *before, enum change_goal goal)
{
	json_auto_t *first = change_settle(admin, names, before, change_given.lingers);
	struct err last = { 0 };
	json_t *now;

	for (size_t i = 0; first && i < json_array_size(names); i++) {
		const char *name = json_string_value(json_array_get(names, i));

		outcome_explain(admin, member_named(first, "packages", name),
				member_named(before, "packages", name),
				i < count ? goal : GOAL_NO_FAULT);
	}
	/* Those queries may have taken seconds, and the verdict is about the state at the end. */
	now = first ? change_settle(admin, names, first, false) : nullptr;
	if (!now)
		return admin->err.rc;
	/* The last line is about a package that the admin has named. */
	for (size_t n = 0; n < json_array_size(names); n++) {
		const size_t i = (n + count) % json_array_size(names);
		const char *name = json_string_value(json_array_get(names, i));
		const json_t *package = member_named(now, "packages", name);

		if (!package && i >= count)
			continue;
		if (!package)
			ADMIN_FAIL(admin, RC_STATE, NULL, "package %s has been removed meanwhile",
				   name);
		else if (outcome_judge(admin, package, member_named(before, "packages", name),
				       i < count ? goal : GOAL_NO_FAULT) == 0)
			continue;
		if (last.rc)
			cli_fail(admin->cli, &last);
		last = admin->err;
	}
	json_decref(now);
	admin->err = last;
	return last.rc;
}

int change_await(struct admin *admin, const json_t *names, const json_t *before,
		 enum change_goal goal)
{
	return json_array_size(names)
		       ? outcomes_await(admin, names, json_array_size(names), before, goal)
		       : 0;
}

/* ---- requests ---- */

int change_was_refused;

/* The package whose turn it is in change_each(), as it was when the command began; NULL: none. */
static const json_t *as_typed;

static void cleared_tell(struct admin *admin, const char *name, const json_t *answer)
{
	char nodes[ADMIN_NAMES_BYTES];

	if (member_count(answer, "cleared"))
		admin_say(admin, "warning",
			  "warning: package %s may have left something on %s. This command is your "
			  "word that it is cleared away.",
			  name, member_list(answer, "cleared", nodes, sizeof nodes));
}

static int change_ask(struct admin *admin, const char *name, const char *op, json_t *fields,
		      json_t **answer)
{
	fields = fields ?: json_object();
	object_put_text(&admin->out, fields, "name", name);
	object_put_boolean(&admin->out, fields, "preview", cm_given.is_preview);
	/* S11: a start, as a removal, is the admin's word that nothing is left. He cannot have meant what a stop has left since. */
	if (as_typed)
		json_object_set_new(fields, "left_stamp",
				    json_integer(member_number(as_typed, "left_stamp")));
	if (admin_ask(admin, 0, op, fields, answer) == 0) {
		cleared_tell(admin, name, *answer);
		return 0;
	}
	change_was_refused = admin->err.rc == RC_STATE || admin->err.rc == RC_CONFIG;
	return admin->err.rc;
}

/* The package, then those with a step in the answer that were at rest before; `with_stops`: or that stop. */
static json_t *names_involved(const char *name, json_t *answer, const json_t *before,
			      int with_stops)
{
	json_t *names = json_pack("[s]", name), *step;
	size_t i;

	json_array_foreach (json_object_get(answer, "steps"), i, step) {
		const char *other = member_text(step, "package");

		if (strcmp(other, name) != 0 &&
		    ((with_stops && member_is(step, "action", "stop")) ||
		     member_is_true(member_named(before, "packages", other), "settled")))
			member_add(answer, "others", other);
	}
	json_array_extend(names, json_object_get(answer, "others"));
	return names;
}

int change_one(struct admin *admin, const char *name, const char *op, json_t *fields,
	       enum change_goal goal)
{
	json_t *before = packages_survey(admin->status, NULL, &admin->err), *answer = NULL, *names;
	const int with_stops = member_is_true(fields, "with_dependants");
	int rc;

	fields = fields ?: json_object();
	if (!json_object_get(fields, "on"))
		json_object_set(fields, "on", json_object_get(before, "asked"));
	if (goal == GOAL_DOWN || goal == GOAL_ELSEWHERE)
		change_folder_warn(admin, before, name);
	rc = change_ask(admin, name, op, fields, &answer);
	if (rc && goal == GOAL_DOWN &&
	    member_text(member_named(before, "packages", name), "by_hand")[0])
		snprintf(admin->err.next, sizeof admin->err.next,
			 "where it runs by hand: holdfast package give-back --stop %s", name);
	names = names_involved(name, answer, before, with_stops);
	if (rc == 0 && cm_given.is_preview)
		steps_tell(admin, answer);
	/* The steps may be waiting for the very script that asks. */
	else if (rc == 0 && (goal != GOAL_SETTLED ||
			     (member_count(answer, "steps") && !getenv("SG_PACKAGE_NAME"))))
		rc = outcomes_await(admin, names, 1, before, goal);
	json_decref(names);
	json_decref(answer);
	json_decref(before);
	return rc;
}

int change_each(struct admin *admin, int (*one)(struct admin *admin, const char *name))
{
	const struct cli *cli = admin->cli;
	json_t *survey = packages_named(admin, (const char *const *)cli->args, cli->args_count);
	json_t *left = json_object_get(survey, "packages");
	int rc = survey ? 0 : admin->err.rc;

	for (size_t refusals = 0; rc == 0 && json_array_size(left); json_array_remove(left, 0)) {
		change_was_refused = 0;
		as_typed = json_array_get(left, 0);
		rc = one(admin, member_text(as_typed, "name"));
		as_typed = NULL;
		refusals = rc ? refusals + 1 : 0;
		if (rc && change_was_refused && refusals < json_array_size(left) &&
		    json_array_append(left, json_array_get(left, 0)) == 0)
			rc = 0;
	}
	json_decref(survey);
	return rc;
}

/* Nobody is to confirm what will be refused. packaged has the last word. */
static int halted_check(struct admin *admin, const char *name)
{
	json_t *survey = packages_named(admin, &name, 1);
	int rc = survey ? 0 : admin->err.rc;

	if (survey && member_count(member_named(survey, "packages", name), "on"))
		rc = ADMIN_FAIL(admin, RC_STATE, "stop it first", "package %s: is not halted",
				name);
	json_decref(survey);
	return rc;
}

int change_delete(struct admin *admin, const char *name)
{
	json_t *answer = NULL;
	char question[96];
	int rc;

	snprintf(question, sizeof question, "Delete the configuration of package %s?", name);
	if (!cm_given.is_preview && !admin->cli->yes && halted_check(admin, name))
		return admin->err.rc;
	if (!cm_given.is_preview && admin_consent(admin, question))
		return admin->err.rc;
	rc = change_ask(admin, name, "package-delete", NULL, &answer);
	json_decref(answer);
	if (rc)
		return rc;
	admin_say(admin, cm_given.is_preview ? "preview" : "done",
		  "%s package %s. Its data stays, and so does any GUARDED_DISK until you remove "
		  "that with cmgetconf and cmapplyconf.",
		  cm_given.is_preview ? "Would delete" : "Deleted", name);
	return 0;
}

/* Until each keeper has confirmed the maintenance. */
static int keepers_await(struct admin *admin, const char *name)
{
	struct admin_wait wait = admin_wait_begin(admin);

	for (;; clock_sleep_until(mono_add_ms(clock_now(), LOOK_FIRST_MS))) {
		json_auto_t *survey = change_survey(admin, &wait);
		const char *node = package_flagged_node(member_named(survey, "packages", name),
							"untold");

		if (!node)
			return survey ? 0 : admin->err.rc;
		if (member_has(survey, "absent", node) ||
		    admin_wait_check(admin, &wait, "",
				     "the keeper of %s on %s to confirm the maintenance", name,
				     node))
			return ADMIN_FAIL(admin, RC_STATE,
					  "see that packaged runs there, and ask again",
					  "package %s: its keeper on %s has not heard of the "
					  "maintenance, and may restart it",
					  name, node);
	}
}

int change_maintenance(struct admin *admin, const char *name, int is_on)
{
	if (change_one(admin, name, "package-set", json_pack("{s:b}", "maintenance", is_on),
		       GOAL_SETTLED) ||
	    (is_on && !cm_given.is_preview && keepers_await(admin, name)))
		return admin->err.rc;
	if (!cm_given.is_preview)
		admin_say(admin, "done", "Package %s is %s.", name,
			  is_on ? "in maintenance: nothing restarts or moves it unasked. Stop what "
				  "you start by hand before you end that"
				: "out of maintenance. What has ended starts again; see holdfast "
				  "package list");
	return 0;
}
