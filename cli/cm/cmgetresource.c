/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmgetresource.c - print the status or the value of a generic resource.
 */
#include "cli/package/change.h"

static const char *name, *node;

static const struct option_row options[] = {
	{ "resource", 'r', "NAME", "its generic_resource_name", .text = &name },
	{ "node", 'n', "NODE", "on this node; default: the local node", .text = &node },
	{ .rows = options_output },
	{ 0 },
};

static int get(struct admin *admin)
{
	const char *value;
	json_t *answer;
	nodes_t nodes;

	if (admin_look(admin) || admin_choose(admin, &node, node != NULL, 0, &nodes))
		return admin->err.rc;
	node = node ?: admin->names[admin->self];
	answer = packages_pages("values", json_pack("{s:s, s:s}", "name", name, "node", node),
				"values", &admin->err);
	if (!answer)
		return admin->err.rc;
	value = member_count(answer, "values")
			? member_text(member_named(answer, "values", name), "value")
			: "unknown";
	output_line(&admin->out, STYLE_PLAIN, "%s", value);
	output_object(&admin->out, json_pack("{s:s, s:s, s:s, s:s}", "kind", "value", "name", name,
					     "node", node, "value", value));
	json_decref(answer);
	return 0;
}

static int run(struct cli *cli)
{
	return name ? admin_run(cli, get) : cli_usage(cli, "which resource? -r NAME");
}

const struct command cmgetresource = {
	.name = "cmgetresource",
	.args = "",
	.summary = "print the status or the value of a generic resource",
	.options = options,
	.run = run,
	CM_EXITS,
};
