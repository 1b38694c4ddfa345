/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_log.c - `holdfast package log`: the end of its log, from each node, merged by time.
 */
#include <fnmatch.h>

#include "cli/package/cmd_package.h"
#include "host/clock.h"

enum { LOOK_EVERY_MS = 500 };

static int shows_all, follows;

const struct option_row package_log_options[] = {
	{ "node", 'n', "NODE", "only the logs of these nodes", CHANGE_NODES(CLUSTER_NODES_MAX) },
	{ "all", 'a', NULL, "show the whole log", .flag = &shows_all },
	{ "follow", 'f', NULL, "keep printing as the log grows", .flag = &follows },
	{ .rows = options_output },
	{ 0 },
};

/* As the keeper begins its lines. These texts sort as their times do. */
#define TWO "[0-9][0-9]"
#define TIME_PATTERN TWO TWO "-" TWO "-" TWO " " TWO ":" TWO ":" TWO "." TWO "[0-9] *"

static struct reader {
	json_int_t offset; /* where the log has been read to; -1: nothing has been read */
	char line[4096];   /* the line that has begun there */
	size_t used;
	json_t *lines; /* whole ones, of which the first `shown` are done with */
	size_t shown;
	char time[sizeof "2026-12-25 21:00:00.000"]; /* of the latest line that has one */
} readers[VIEW_SLOTS];

static void line_keep(struct admin *admin, unsigned node, struct reader *reader)
{
	json_t *object = json_pack("{s:s, s:s}", "kind", "log", "node", admin->names[node]);

	reader->line[reader->used] = '\0';
	reader->used = 0;
	object_put_text(&admin->out, object, "text", reader->line);
	reader->lines = reader->lines ?: json_array();
	json_array_append_new(reader->lines, object);
}

/* The one whose next line is the oldest; NULL: all are shown. A line without a time stays with the one before it. */
static struct reader *reader_next(void)
{
	struct reader *oldest = NULL;

	for (struct reader *it = readers; it < readers + VIEW_SLOTS; it++) {
		const json_t *line = json_array_get(it->lines, it->shown);

		if (!line)
			continue;
		if (fnmatch(TIME_PATTERN, member_text(line, "text"), 0) == 0)
			memcpy(it->time, member_text(line, "text"), sizeof it->time - 1);
		if (!oldest || strcmp(it->time, oldest->time) < 0)
			oldest = it;
	}
	return oldest;
}

/* The lines of one node keep their order, whatever their times. */
static void lines_show(struct output *out)
{
	for (struct reader *it; (it = reader_next());) {
		json_t *line = json_array_get(it->lines, it->shown++);

		output_line(out, STYLE_PLAIN, "%s: %s", member_text(line, "node"),
			    member_text(line, "text"));
		output_object(out, json_incref(line));
	}
	for (struct reader *it = readers; it < readers + VIEW_SLOTS; it++) {
		json_array_clear(it->lines);
		it->shown = 0;
	}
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
				line_keep(admin, node, reader);
		}
		reader->offset = member_number(answer, "offset");
		json_decref(answer);
	} while (from >= 0 && reader->offset > from);
	if (reader->used && !follows)
		line_keep(admin, node, reader);
	return 0;
}

static int logs_show(struct admin *admin)
{
	nodes_t nodes, silent = 0;

	admin_choose(admin, change_given.nodes, change_given.nodes_count, admin->nodes, &nodes);
	FOR_EACH_NODE (n, nodes) {
		readers[n].offset = shows_all ? 0 : -1;
		if (node_read(admin, n, &readers[n]) == 0)
			continue;
		silent |= node_bit(n);
		if (silent == nodes || !rc_is_curable(admin->err.rc)) {
			lines_show(&admin->out);
			return admin->err.rc;
		}
		cli_warn(admin->cli, "no log from %s: %s", admin->names[n], admin->err.text);
	}
	lines_show(&admin->out);
	while (follows && fflush(stdout) == 0) {
		clock_sleep_until(mono_add_ms(clock_now(), LOOK_EVERY_MS));
		if (admin_look(admin))
			continue;
		FOR_EACH_NODE (n, nodes & admin_heard(admin))
			node_read(admin, n, &readers[n]);
		lines_show(&admin->out);
	}
	return 0;
}

int package_log_run(struct cli *cli)
{
	return change_run(cli, logs_show);
}
