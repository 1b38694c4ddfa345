/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_plan.c - `holdfast package plan`: what the cluster is about to do, or would do.
 */
#include "cli/cm/halt.h"
#include "cli/package/cmd_package.h"

enum { LOSE, HALT, JOIN, PAUSE, VERBS };

static const char *names[VERBS][CLUSTER_NODES_MAX];
static unsigned counts[VERBS];

#define NODES(verb) .list = names[verb], .count = &counts[verb], .most = CLUSTER_NODES_MAX

const struct option_row package_plan_options[] = {
	{ "lose", 0, "NODE", "if this node died", NODES(LOSE) },
	{ "halt", 0, "NODE", "if it were halted", NODES(HALT) },
	{ "join", 0, "NODE", "if it came back", NODES(JOIN) },
	{ "pause", 0, "NODE", "if it were paused", NODES(PAUSE) },
	{ .rows = options_output },
	{ 0 },
};

/* The planner takes the quorum of the rest for granted. */
static void quorum_warn(struct admin *admin)
{
	const json_t *it;
	size_t i;

	json_array_foreach (json_object_get(admin->status, "arbiters"), i, it) {
		if (member_is(it, "state", "down"))
			admin_say(admin, "warning",
				  "warning: %s is down, so the rest may lose quorum and start "
				  "nothing; see holdfast status",
				  member_text(it, "name"));
	}
}

static int plan(struct admin *admin)
{
	nodes_t nodes[VERBS];
	json_t *fields, *answer;

	if (admin_look(admin))
		return admin->err.rc;
	for (unsigned v = 0; v < VERBS; v++)
		if (admin_choose(admin, names[v], counts[v], 0, &nodes[v]))
			return admin->err.rc;
	if (halt_foresee(admin, nodes[HALT]))
		return admin->err.rc;
	answer = packages_survey(admin->status, NULL, &admin->err);
	if (answer && nodes[PAUSE] && !nodes[JOIN] && !member_is_true(answer, "quorate")) {
		json_decref(answer);
		return ADMIN_FAIL(admin, RC_STATE, "see holdfast status",
				  "%s cannot be paused: no node with quorum answers",
				  ADMIN_NAMES(admin, nodes[PAUSE]));
	}
	fields = json_pack("{s:O*}", "on", json_object_get(answer, "asked"));
	json_decref(answer);
	for (unsigned v = 0; v < VERBS; v++)
		json_object_set_new(fields, package_plan_options[v].name,
				    admin_array(admin, nodes[v]));
	answer = packages_pages("package-plan", fields, "steps", &admin->err);
	if (!answer)
		return admin->err.rc;
	if (nodes[LOSE])
		quorum_warn(admin);
	steps_tell(admin, answer);
	json_decref(answer);
	return 0;
}

int package_plan_run(struct cli *cli)
{
	return admin_run(cli, plan);
}
