/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_why.c - `holdfast package why`: why here, and why not there.
 */
#include "cli/package/cmd_package.h"

static int why(struct admin *admin)
{
	static const char *const headings[] = { "NODE", "CHOSEN", "WHY" };
	const char *name = admin->cli->args[0];
	json_t *survey = packages_named(admin, &name, 1), *answer = NULL, *it;
	size_t i;

	if (survey)
		answer = packages_pages("package-why",
					json_pack("{s:s, s:O*}", "name", name, "on",
						  json_object_get(survey, "asked")),
					"nodes", &admin->err);
	json_decref(survey);
	if (!answer)
		return admin->err.rc;
	output_begin(&admin->out, headings, 3);
	json_array_foreach (json_object_get(answer, "nodes"), i, it) {
		const int is_chosen = member_is_true(it, "chosen");
		const struct output_cell cells[] = {
			{ member_text(it, "name"), STYLE_PLAIN },
			{ is_chosen ? "yes" : "no", is_chosen ? STYLE_GOOD : STYLE_PLAIN },
			{ member_text(it, "why"), STYLE_PLAIN },
		};

		output_row(&admin->out, cells, 3);
		object_put_text(&admin->out, it, "kind", "why");
		output_object(&admin->out, json_incref(it));
	}
	output_end(&admin->out);
	json_decref(answer);
	return 0;
}

int package_why_run(struct cli *cli)
{
	return change_run(cli, why);
}
