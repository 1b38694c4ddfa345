/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_log.c - `holdfast package log`: the end of its log, from each node.
 */
#include "cli/package/cmd_package.h"
#include "host/clock.h"

enum { LOOK_EVERY_MS = 500 };

static int shows_all, follows;

const struct option_row package_log_options[] = {
	{ "node", 'n', "NODE", "only from these", CHANGE_NODES(CLUSTER_NODES_MAX) },
	{ "all", 'a', NULL, "from its beginning", .flag = &shows_all },
	{ "follow", 'f', NULL, "go on as it grows", .flag = &follows },
	{ .rows = options_output },
	{ 0 },
};

/* Where a log has been read to, and the line that has begun there. */
struct reader {
	json_int_t offset; /* -1: nothing has been read */
	char line[4096];
	size_t used;
};

static void line_show(struct admin *admin, unsigned node, struct reader *reader)
{
	json_t *object = json_pack("{s:s, s:s}", "kind", "log", "node", admin->names[node]);

	reader->line[reader->used] = '\0';
	reader->used = 0;
	output_line(&admin->out, STYLE_PLAIN, "%s: %s", admin->names[node], reader->line);
	object_put_text(&admin->out, object, "text", reader->line);
	output_object(&admin->out, object);
}

static int node_read(struct admin *admin, unsigned node, struct reader *reader)
{
	json_int_t from;

	do {
		json_t *answer = NULL;

		from = reader->offset;
		if (admin_ask(admin, node, "package-log",
			      json_pack("{s:s, s:o*}", "name", admin->cli->args[0], "offset",
					from < 0 ? NULL : json_integer(from)),
			      &answer))
			return admin->err.rc;
		for (const char *c = member_text(answer, "text"); *c; c++) {
			if (*c != '\n')
				reader->line[reader->used++] = *c;
			if (*c == '\n' || reader->used + 1 == sizeof reader->line)
				line_show(admin, node, reader);
		}
		reader->offset = member_number(answer, "offset");
		json_decref(answer);
	} while (from >= 0 && reader->offset > from);
	if (reader->used && !follows)
		line_show(admin, node, reader);
	return 0;
}

static int logs_show(struct admin *admin)
{
	static struct reader readers[VIEW_SLOTS];
	nodes_t nodes, silent = 0;

	admin_choose(admin, change_given.nodes, change_given.nodes_count, admin->nodes, &nodes);
	FOR_EACH_NODE (n, nodes) {
		readers[n].offset = shows_all ? 0 : -1;
		if (node_read(admin, n, &readers[n]) == 0)
			continue;
		silent |= node_bit(n);
		if (silent == nodes || !rc_is_curable(admin->err.rc))
			return admin->err.rc;
		cli_warn(admin->cli, "no log from %s: %s", admin->names[n], admin->err.text);
	}
	while (follows && fflush(stdout) == 0) {
		clock_sleep_until(mono_add_ms(clock_now(), LOOK_EVERY_MS));
		if (admin_look(admin))
			continue;
		FOR_EACH_NODE (n, nodes & admin_heard(admin))
			node_read(admin, n, &readers[n]);
	}
	return 0;
}

int package_log_run(struct cli *cli)
{
	return change_run(cli, logs_show);
}
