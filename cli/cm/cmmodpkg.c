/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmmodpkg.c - change the switching of packages, their maintenance mode or their restarts.
 */
#include "base/format.h"
#include "cli/package/change.h"
#include "cli/package/probe.h"

static int enables, disables, resets;
static const char *maintenance, *service;

static const struct option_row options[] = {
	{ "enable", 'e', NULL, "let the package start and fail over", .flag = &enables },
	{ "disable", 'd', NULL,
	  "do not let it start or fail over; a running instance keeps running", .flag = &disables },
	{ "node", 'n', "NODE", "for these nodes alone", CHANGE_NODES(CLUSTER_NODES_MAX) },
	{ "maintenance", 'm', "MODE", "on: nothing restarts or moves it; or off",
	  .text = &maintenance, .words = "on|off" },
	{ "reset", 'R', NULL, "count its restarts from 0", .flag = &resets },
	{ "service", 's', "SERVICE", "with -R: only the restarts of this service",
	  .text = &service },
	{ .rows = cm_change_options },
	{ 0 },
};

static int reset_one(struct admin *admin, const char *name)
{
	json_t *survey = packages_named(admin, &name, 1), *nodes = change_nodes();
	int rc = survey ? 0 : admin->err.rc;

	nodes = nodes ?: json_incref(json_object_get(member_named(survey, "packages", name), "on"));
	if (rc == 0 && !json_array_size(nodes))
		rc = ADMIN_FAIL(admin, RC_STATE, "restarts count from 0 at each start",
				"package %s is not running", name);
	for (size_t i = 0; rc == 0 && i < json_array_size(nodes); i++) {
		const char *node = json_string_value(json_array_get(nodes, i));

		rc = admin_ask(admin, 0, "package-reset",
			       json_pack("{s:s, s:s*, s:s, s:b}", "name", name, "service", service,
					 "on", node, "preview", cm_given.is_preview),
			       NULL);
		if (rc == 0)
			admin_say(admin, cm_given.is_preview ? "preview" : "done",
				  "The restarts of %s on %s %scount from 0.", service ?: name, node,
				  cm_given.is_preview ? "would " : "");
	}
	json_decref(nodes);
	json_decref(survey);
	return rc;
}

/* AUTO_RUN leaves the switching of nodes as it is. This only informs, so its failure refuses nothing. */
static void barred_tell(struct admin *admin, const char *name)
{
	struct err ignored;
	json_t *survey = packages_survey(admin->status, name, &ignored), *copy;
	char names[ADMIN_NAMES_BYTES] = "", flags[2 * ADMIN_NAMES_BYTES] = "";
	size_t i;

	json_array_foreach (json_object_get(member_named(survey, "packages", name), "nodes"), i,
			    copy) {
		if (!json_is_false(json_object_get(copy, "switching")) ||
		    member_is_true(copy, "unlisted"))
			continue;
		text_join(names, sizeof names, ", ", "%s", member_text(copy, "name"));
		text_append(flags, sizeof flags, " -n %s", member_text(copy, "name"));
	}
	if (names[0])
		admin_say(admin, "next",
			  "It still may not start on %s. To allow that: cmmodpkg -e%s %s", names,
			  flags, name);
	json_decref(survey);
}

static int modify_one(struct admin *admin, const char *name)
{
	nodes_t nodes;

	if (maintenance)
		return change_maintenance(admin, name, strcmp(maintenance, "on") == 0);
	if (admin_choose(admin, change_given.nodes, change_given.nodes_count, 0, &nodes) ||
	    (enables && probe_applied(admin, name)) ||
	    change_one(admin, name, "package-set",
		       json_pack("{s:b, s:o*}", "enabled", enables, "nodes", change_nodes()),
		       GOAL_SETTLED))
		return admin->err.rc;
	if (!cm_given.is_preview)
		admin_say(admin, "done", "%s switching of package %s%s%s.",
			  enables ? "Enabled" : "Disabled", name, nodes ? " to " : "",
			  nodes ? ADMIN_NAMES(admin, nodes) : "");
	if (enables && !nodes && !cm_given.is_preview)
		barred_tell(admin, name);
	return 0;
}

static int modify(struct admin *admin)
{
	return change_each(admin, resets ? reset_one : modify_one);
}

static int run(struct cli *cli)
{
	if (enables + disables + resets + (maintenance != NULL) != 1)
		return cli_usage(cli, "say one of -e, -d, -m and -R");
	if (service && !resets)
		return cli_usage(cli, "-s is for -R");
	return change_run(cli, modify);
}

const struct command cmmodpkg = {
	.name = "cmmodpkg",
	.args = "PACKAGE...",
	.summary = "change the switching of packages, their maintenance mode or their restarts",
	.options = options,
	.run = run,
	CM_EXITS,
};
