/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * arbiter_list.c - `holdfast arbiter list`: the clusters of the quorum server.
 */
#include "cli/arbiter/cmd_arbiter.h"
#include "cli/common/output.h"
#include "host/json.h"

enum { COLUMNS = 4 };

/* Returns whether it is up. */
static int cluster_print(struct output *out, json_t *cluster)
{
	const json_t *clients = json_object_get(cluster, "clients");
	int is_up = member_is(cluster, "state", "up");
	char epoch[24], from[2048] = "-";
	const struct output_cell cells[COLUMNS] = {
		{ member_text(cluster, "cluster"), STYLE_PLAIN },
		{ member_text(cluster, "state"), is_up ? STYLE_GOOD : STYLE_BAD },
		{ epoch, STYLE_PLAIN },
		{ from, STYLE_PLAIN },
	};

	snprintf(epoch, sizeof epoch, "%lld", member_number(cluster, "epoch"));
	for (size_t i = 0, at = 0; i < json_array_size(clients); i++, at = strlen(from))
		snprintf(from + at, sizeof from - at, "%s%s", i ? " " : "",
			 json_string_value(json_array_get(clients, i)) ?: "?");
	output_row(out, cells, COLUMNS);
	if (member_text(cluster, "why")[0])
		output_line(out, STYLE_WARN, "  %s; see DAMAGE in arbiterd(8)",
			    member_text(cluster, "why"));
	object_put_text(out, cluster, "kind", "cluster");
	output_object(out, json_incref(cluster));
	return is_up;
}

/* Page after page. */
static int clusters_fetch(json_t *all, struct err *err)
{
	size_t count;

	do {
		json_t *answer;

		count = json_array_size(all);
		if (arbiterd_ask("list",
				 json_pack("{s:s}", "after",
					   member_text(json_array_get(all, count - 1), "cluster")),
				 &answer, err))
			return err->rc;
		json_array_extend(all, json_object_get(answer, "clusters"));
		json_decref(answer);
	} while (json_array_size(all) > count);
	return 0;
}

int arbiter_list_run(struct cli *cli)
{
	static const char *const headings[COLUMNS] = { "CLUSTER", "STATE", "VIEW", "CONNECTED" };
	struct output out;
	struct err err;
	int all_up = 1;
	json_t *all;

	if (cli->args_count)
		return cli_usage(cli, "unexpected argument \"%s\"", cli->args[0]);
	all = json_array();
	if (clusters_fetch(all, &err)) {
		json_decref(all);
		return cli_fail(cli, &err);
	}
	output_init(&out, cli);
	output_begin(&out, headings, COLUMNS);
	for (size_t i = 0; i < json_array_size(all); i++)
		all_up &= cluster_print(&out, json_array_get(all, i));
	output_end(&out);
	json_decref(all);
	return output_finish(&out, cli, all_up ? CLI_EXIT_OK : CLI_EXIT_NOT);
}
