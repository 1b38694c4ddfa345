/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_show.c - `holdfast package show`: its nodes and its resources, or its file.
 */
#include "cli/package/cmd_package.h"

static int shows_file;

const struct option_row package_show_options[] = {
	{ "file", 0, NULL, "print its file, to edit and to add with --replace",
	  .flag = &shows_file },
	{ .rows = options_output },
	{ 0 },
};

static void item_show(struct output *out, const char *kind, const json_t *it)
{
	const json_t *most = json_object_get(it, "restarts_max");
	const char *type = member_text(it, "type");
	char restarts[80] = "";

	if (json_is_null(most))
		snprintf(restarts, sizeof restarts, " (%lld restarts)",
			 member_number(it, "restarts"));
	else if (json_integer_value(most))
		snprintf(restarts, sizeof restarts, " (%lld of %lld restarts)",
			 member_number(it, "restarts"), json_integer_value(most));
	output_line(out, STYLE_PLAIN, "    %-7s %s %s%s%s%s%s", member_text(it, "status"), kind,
		    member_text(it, "name"), type[0] ? " (" : "", type, type[0] ? ")" : "",
		    restarts);
}

static void copy_show(struct admin *admin, const char *name, json_t *copy)
{
	const char *node = member_text(copy, "name");
	const long long failures = member_number(copy, "failures");
	json_t *here = member_is_true(copy, "up") || member_is(admin->status, "name", node)
			       ? package_here(name, node, &admin->err)
			       : NULL,
	       *it;
	struct output *out = &admin->out;
	size_t i;

	output_line(out, STYLE_HEADING, "  on %s: %s%s%s", node, member_text(copy, "state"),
		    member_is_true(copy, "up") ? "" : "; the node is down",
		    member_is_true(copy, "switching") ? "" : "; it may not start here");
	if (member_text(copy, "failure")[0])
		output_line(out, STYLE_WARN, "    last failure: %s", package_failure_words(copy));
	if (failures && member_is_true(copy, "switching"))
		output_line(out, STYLE_WARN, "    %lld %s towards migration_threshold", failures,
			    failures == 1 ? "failure here counts" : "failures here count");
	if (member_text(here, "text")[0])
		output_line(out, STYLE_PLAIN, "    %s", member_text(here, "text"));
	if (member_is_true(here, "outdated"))
		output_line(out, STYLE_WARN, "    it runs as an earlier file said");
	json_array_foreach (json_object_get(here, "resources"), i, it) {
		if (!member_is(here, "state", "halted"))
			item_show(out, member_text(it, "kind"), it);
	}
	json_array_foreach (json_object_get(here, "subnets"), i, it) {
		item_show(out, "subnet", it);
	}
	json_array_foreach (json_object_get(here, "values"), i, it) {
		item_show(out, "value", it);
	}
	json_object_del(here, "v");
	json_object_del(here, "id");
	json_object_del(here, "ok");
	json_object_update_missing(copy, here);
	json_decref(here);
}

static int file_show(struct admin *admin)
{
	json_t *text = package_config(admin, admin->cli->args[0]);

	if (!text)
		return admin->err.rc;
	fputs(json_string_value(text), stdout);
	json_decref(text);
	return 0;
}

static int show(struct admin *admin)
{
	const char *name = admin->cli->args[0];
	json_t *survey = packages_named(admin, &name, 1), *copy;
	json_t *it = json_array_get(json_object_get(survey, "packages"), 0);
	size_t i;

	if (!survey)
		return admin->err.rc;
	packages_update(admin->status, survey);
	packages_doubt(admin->status, survey);
	output_line(&admin->out, STYLE_PLAIN, "%s: %s; %s, auto_run %s%s%s", name,
		    member_text(it, "status"), member_text(it, "type"),
		    member_is_true(it, "auto_run") ? "enabled" : "disabled",
		    member_is_true(it, "guarded") ? ", with guarded disks" : "",
		    member_is_true(it, "maintenance") ? ", in maintenance" : "");
	if (member_text(it, "why")[0])
		output_line(&admin->out, STYLE_WARN, "  %s", member_text(it, "why"));
	json_array_foreach (json_object_get(it, "nodes"), i, copy) {
		copy_show(admin, name, copy);
	}
	object_put_text(&admin->out, it, "kind", "package");
	output_object(&admin->out, json_incref(it));
	json_decref(survey);
	return 0;
}

int package_show_run(struct cli *cli)
{
	if (shows_file && cli->json)
		return cli_usage(cli, "a file may have secrets, and is never JSON");
	return change_run(cli, shows_file ? file_show : show);
}
