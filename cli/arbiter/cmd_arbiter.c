/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_arbiter.c - `holdfast arbiter`: the table of its subcommands, and how they ask arbiterd.
 */
#include "cli/arbiter/cmd_arbiter.h"

#include "cli/common/options.h"
#include "cli/common/output.h"
#include "host/json.h"
#include "quorum/server/arbiterd_socket.h"

enum { PATIENCE_MS = 60000 };

const struct command arbiter_commands[] = {
	{ .name = "key",
	  .args = "[CLUSTER]",
	  .summary = "on a node: print the secret line by which a quorum server knows this cluster",
	  .details = "holdfast arbiter key | ssh SERVER holdfast arbiter add",
	  .exits = "0 printed, 2 there is no cluster key, or wrong use",
	  .run = arbiter_key_run },
	{ .name = "add",
	  .args = "",
	  .summary = "on the server: serve the cluster whose line is on standard input",
	  .options = options_output,
	  .exits = "0 the cluster is served, 1 it is not, 2 wrong use",
	  .run = arbiter_add_run },
	{ .name = "list",
	  .args = "",
	  .summary = "on the server: its clusters, and who is connected",
	  .options = options_output,
	  .exits = "0 all are up, 1 one is not or arbiterd does not answer, 2 wrong use",
	  .run = arbiter_list_run },
	{ .name = "remove",
	  .args = "CLUSTER",
	  .summary = "on the server: forget a cluster",
	  .options = arbiter_remove_options,
	  .exits = "0 removed, 1 not removed, 2 wrong use",
	  .run = arbiter_remove_run },
	{ .name = NULL },
};

int arbiterd_ask(const char *op, json_t *fields, json_t **answer, struct err *err)
{
	return rpc_client_ask(&arbiterd_daemon, op, fields, PATIENCE_MS, answer, err);
}

int arbiterd_change(struct cli *cli, const char *op, const char *cluster, json_t *fields,
		    const char *done)
{
	struct output out;
	json_t *answer;
	struct err err;
	int changed;

	json_object_set_new(fields, "cluster", json_string(cluster));
	if (arbiterd_ask(op, fields, &answer, &err))
		return cli_fail(cli, &err);
	changed = member_is_true(answer, "changed");
	json_decref(answer);
	output_init(&out, cli);
	output_line(&out, STYLE_GOOD, "cluster %s: %s%s", cluster, done, changed ? "" : " already");
	output_object(&out, json_pack("{s:s, s:s, s:b}", "kind", done, "cluster", cluster,
				      "changed", changed));
	return output_finish(&out, cli, CLI_EXIT_OK);
}
