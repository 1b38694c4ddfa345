/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmgetpkgenv.c - print the settings of a package as shell variables.
 */
#include <stdlib.h>

#include "cli/cluster/admin.h"
#include "cli/cm/commands.h"
#include "failover/client/keeper_io.h"
#include "failover/environment_wire.h"

static const struct option_row options[] = { { 0 } };

static int work(struct admin *admin)
{
	static struct package package;
	static char variables[ENVIRONMENT_BYTES];
	const char *name = admin->cli->args[0], *own = getenv("SG_PACKAGE_NAME"), *text;
	/* A package's own programs get what it was started with, and need no daemon for that. */
	char *started = own && strcmp(own, name) == 0 ? keeper_text(name) : NULL;
	char log[PATH_MAX];
	json_t *answer = NULL;
	int rc;

	if (!started &&
	    admin_ask(admin, 0, "package-config", json_pack("{ss}", "name", name), &answer))
		return admin->err.rc;
	text = started ? started : member_text(answer, "text");
	rc = package_read(&package, name, text, strlen(text), &admin->err);
	free(started);
	json_decref(answer);
	if (rc)
		return rc;
	keeper_log_path(name, package.log_file, log, sizeof log);
	environment_write(&package, log, variables);
	fputs(variables, stdout);
	return 0;
}

static int run(struct cli *cli)
{
	return cli->args_count == 1 ? admin_run(cli, work) : cli_usage(cli, "name one package");
}

const struct command cmgetpkgenv = {
	.name = "cmgetpkgenv",
	.args = "PACKAGE",
	.summary = "print the settings of a package as shell variables",
	.options = options,
	.run = run,
	CM_EXITS,
};
