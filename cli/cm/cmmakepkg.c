/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmmakepkg.c - write a template for the file of a package.
 */
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "cli/package/files.h"
#include "failover/package_names_wire.h"

static const char *name, *modules[32], *former;
static unsigned modules_count, level = 1;
static int lists, is_legacy, is_script;

static const char script[] =
	"#!/bin/bash\n"
	"# A legacy control script. cmapplyconf -P reads the arrays, and Holdfast runs the two "
	"functions.\n\n"
	"#VG[0]=\"\"\n"
	"#LV[0]=\"\"; FS[0]=\"\"; FS_TYPE[0]=\"\"; FS_MOUNT_OPT[0]=\"\"\n"
	"#IP[0]=\"\"; SUBNET[0]=\"\"\n"
	"#SERVICE_NAME[0]=\"\"; SERVICE_CMD[0]=\"\"; SERVICE_RESTART[0]=\"-r 2\"\n\n"
	"function customer_defined_run_cmds\n{\n\t:\n}\n\n"
	"function customer_defined_halt_cmds\n{\n\t:\n}\n\n"
	"# Without arrays the script is run as a whole.\n"
	"case $1 in\nstart) customer_defined_run_cmds ;;\nstop) customer_defined_halt_cmds "
	";;\nesac\n";

static const struct option_row options[] = {
	{ "name", 'n', "PACKAGE", "its name", .text = &name },
	{ "module", 'm', "MODULE", "only the settings of these modules, such as sg/service",
	  .list = modules, .count = &modules_count, .most = 32 },
	{ "list", 'l', NULL, "the modules", .flag = &lists },
	{ "input", 'i', "FILE", "begin with the settings of this file", .text = &former },
	{ "upgrade", 'u', "FILE", "the same; a legacy package becomes a modular one",
	  .text = &former },
	{ "legacy", 'p', NULL, "a legacy file", .flag = &is_legacy },
	{ "script", 's', NULL, "a legacy control script", .flag = &is_script },
	{ "verbose", 'v', "LEVEL", "0: without explanations", .number = &level, .most = 2 },
	{ 0 },
};

static int is_named(const char *given, const char *module)
{
	return strcmp(given + (strncmp(given, "sg/", 3) ? 0 : 3), module) == 0;
}

static int is_given(const char *module)
{
	for (unsigned i = 0; i < modules_count; i++)
		if (is_named(modules[i], module))
			return 1;
	return 0;
}

static int is_wanted(const char *module)
{
	if (is_given(module) || (!former && strcmp(module, "basic") == 0))
		return 1;
	if (is_legacy)
		return strstr("failover legacy monitor_subnet service", module) != NULL;
	return strcmp(module, "legacy") != 0 && (is_given("all") || (!modules_count && !former));
}

static void row_write(FILE *out, const struct package_row *row)
{
	const char *value = row->usual;
	char values[160];

	if (row == package_rows)
		value = name ?: "";
	else if (row->form == FORM_NODE)
		value = "*";
	else if (strcmp(row->name, "package_type") == 0 && is_given("multi_node"))
		value = "multi_node";
	package_row_values(row, values, sizeof values);
	if (level)
		fprintf(out, "\n# %s%s%s\n", row->help, values[0] ? ": " : "", values);
	if (!value || row->part != PART_WHOLE || former)
		fputc('#', out);
	for (const char *c = row->name; *c; c++)
		fputc(is_legacy ? toupper((unsigned char)*c) : *c, out);
	fprintf(out, "%*s%s\n", value && *value ? 34 - (int)strlen(row->name) : 0, "", value ?: "");
}

static const struct package_row *module_find(const char *module)
{
	for (const struct package_row *row = package_rows; row->name; row++)
		if (row->module && is_named(module, row->module))
			return row;
	return NULL;
}

/* Serviceguard has these. Here their settings are in every file, or in the cluster file. */
static int is_empty_module(const char *given)
{
	return is_named(given, "priority") || is_named(given, "acp") || is_named(given, "pr_cntl");
}

static void template_write(FILE *out)
{
	char text[PACKAGE_TEXT_MAX] = "";

	if (is_script) {
		fputs(script, out);
		return;
	}
	if (former)
		package_write(files.packages[0], 1, text);
	fprintf(out, "%s\n%s",
		lists ? "sg/all"
		      : "# A package; see holdfast-package.conf(5). Apply it with cmapplyconf -P.",
		text);
	for (const struct package_row *row = package_rows; row->name; row++) {
		if (row->module && lists && module_find(row->module) == row)
			fprintf(out, "sg/%s\n", row->module);
		else if (row->module && !lists && is_wanted(row->module))
			row_write(out, row);
	}
}

static int make(struct admin *admin)
{
	const char *path = admin->cli->args_count ? admin->cli->args[0] : NULL;
	FILE *out;
	int fd;

	for (unsigned i = 0; i < modules_count; i++)
		if (!is_named(modules[i], "all") && !is_empty_module(modules[i]) &&
		    !module_find(modules[i]))
			return ADMIN_FAIL(admin, RC_CONFIG, "cmmakepkg -l lists them",
					  "there is no module %s", modules[i]);
	files = (struct files){ .paths = { former },
				.paths_count = former != NULL,
				.is_quiet = !path };
	if (files_read(admin))
		return admin->err.rc;
	fd = path ? admin_create(admin, path, 0, is_script ? 0700 : 0600) : STDOUT_FILENO;
	if (fd < 0)
		return admin->err.rc;
	out = path ? fdopen(fd, "w") : stdout;
	if (out)
		template_write(out);
	if (!out || (path && (ferror(out) | fclose(out))))
		return ADMIN_FAIL(admin, RC_CONFIG, "name another file", "%s: %s", path,
				  strerror(errno));
	return 0;
}

static int run(struct cli *cli)
{
	if (cli->args_count > 1)
		return cli_usage(cli, "name one file");
	if (lists + is_script + (former != NULL) + (is_legacy || name) > 1)
		return cli_usage(cli,
				 "-l, -s and -i go neither with each other, nor with -n or -p");
	if (name && !cluster_conf_is_name(name))
		return cli_usage(cli, "a name has up to 39 letters, digits and . _ -");
	return admin_run(cli, make);
}

const struct command cmmakepkg = {
	.name = "cmmakepkg",
	.args = "[FILE]",
	.summary = "write a template for the file of a package",
	.options = options,
	.run = run,
	CM_EXITS,
};
