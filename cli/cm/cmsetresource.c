/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmsetresource.c - set the status or the value of a generic resource on this node.
 */
#include <stdlib.h>

#include "cli/package/change.h"

static const char *name, *status;

static const struct option_row options[] = {
	{ "resource", 'r', "NAME", "its generic_resource_name", .text = &name },
	{ "status", 's', "STATUS", "up, down or unknown", .text = &status,
	  .words = "up|down|unknown" },
	{ .rows = cm_change_options },
	{ 0 },
};

/* Monitors call this, also from within the package. So it never waits for what follows. */
static int set(struct admin *admin)
{
	const char *value = status ?: admin->cli->args[0];
	json_t *answer = NULL;

	if (admin_ask(admin, 0, "value-set",
		      json_pack("{s:s, s:s, s:b}", "name", name, "value", value, "preview",
				cm_given.is_preview),
		      &answer))
		return admin->err.rc;
	if (member_is_true(answer, "unused"))
		admin_say(admin, "warning", "warning: no package has the generic resource %s",
			  name);
	if (cm_given.is_preview)
		steps_tell(admin, answer);
	else if (cm_given.is_verbose || admin->cli->json)
		admin_say(admin, "done", "Resource %s is %s.", name, value);
	json_decref(answer);
	return 0;
}

static int run(struct cli *cli)
{
	const char *value = cli->args_count ? cli->args[0] : "0";

	if (!name || cli->args_count + (status != NULL) != 1)
		return cli_usage(cli, "say -r NAME, and either -s STATUS or a value");
	if (!value[0] || value[strspn(value, "0123456789")] || strtoll(value, NULL, 10) > INT32_MAX)
		return cli_usage(cli, "a value is a whole number from 0 to %d", INT32_MAX);
	return admin_run(cli, set);
}

const struct command cmsetresource = {
	.name = "cmsetresource",
	.args = "[VALUE]",
	.summary = "set the status or the value of a generic resource on this node",
	.options = options,
	.run = run,
	CM_EXITS,
};
