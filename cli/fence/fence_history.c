/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_history.c - `holdfast fence history`.
 *
 * Tests that switched nothing are frequent and prove little, so they are listed separately.
 * Records are shown oldest first. With --last only so many are kept while reading, in a ring.
 */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/hostlist.h"
#include "cli/common/date.h"
#include "cli/common/options.h"
#include "cli/fence/fence.h"
#include "fence-agents/fencer/fence_history.h"

/* A record as it will be shown. */
struct past_row {
	char *cells[10];
	enum output_style result_style;
	json_t *object;
};

enum { PAST_COLUMNS = sizeof((struct past_row *)NULL)->cells / sizeof(char *) };

struct past {
	struct output out;
	const struct hostlist *names; /* NULL: all */
	struct past_row *rows;	      /* a ring of `last`, or all */
	size_t rows_room, count, last;
	int64_t since_s; /* seconds since 1970 */
	int tests;	 /* show those that switched nothing, and nothing else */
	size_t apart;	 /* records left out because of that */
};

static void past_row_clear(struct past_row *row)
{
	for (size_t i = 0; i < PAST_COLUMNS; i++)
		free(row->cells[i]);
	json_decref(row->object);
	memset(row, 0, sizeof *row);
}

static json_t *past_object(struct output *out, const struct fence_history_record *record)
{
	json_t *object = json_object();
	char date[32];

	date_iso(record->time_s, date, sizeof date);
	object_put_text(out, object, "time", date);
	object_put_text(out, object, "kind",
			record->kind == FENCE_HISTORY_TARGET ? "target" : "device");
	object_put_text(out, object, "operation", record->operation);
	object_put_text(out, object, "target", record->target);
	object_put_text(out, object, "device", record->device);
	object_put_text(out, object, "plugs", record->plugs);
	object_put_text(out, object, "identity", record->identity);
	object_put_integer(out, object, "level", record->level);
	object_put_text(out, object, "result", record->result);
	object_put_text(out, object, "state", record->state);
	object_put_text(out, object, "proof", record->proof);
	object_put_boolean(out, object, "off_proven", record->off_proven);
	object_put_boolean(out, object, "on_proven", record->on_proven);
	object_put_boolean(out, object, "was_off", record->was_off);
	object_put_integer(out, object, "elapsed_ms", record->elapsed_ms);
	object_put_text(out, object, "message", record->message);
	object_put_text(out, object, "operator", record->operator_name);
	return object;
}

/* The row for one more record: behind the last, or over the oldest that --last drops. */
static struct past_row *past_row_next(struct past *past)
{
	struct past_row *row;

	if (past->last > 0 && past->count >= past->last) {
		row = &past->rows[past->count++ % past->last];
		past_row_clear(row);
		return row;
	}
	if (past->count == past->rows_room) {
		size_t room = past->rows_room ? past->rows_room * 2 : 64;
		struct past_row *rows = reallocarray(past->rows, room, sizeof *rows);

		if (!rows)
			return NULL;
		past->rows = rows;
		past->rows_room = room;
	}
	row = &past->rows[past->count++];
	memset(row, 0, sizeof *row);
	return row;
}

static void past_cells(struct past_row *row, const struct fence_history_record *record)
{
	char date[32], elapsed[32], level[24] = "", device[FENCE_LABEL_MAX], result[48];
	const int is_ok = strcmp(record->result, "ok") == 0;
	const char *proof = record->was_off && record->on_proven      ? "was off, on proven"
			    : record->off_proven && record->on_proven ? "off and on proven"
			    : record->off_proven		      ? "off proven"
			    : record->on_proven			      ? "on proven"
								      : record->state;
	const char *const cells[PAST_COLUMNS] = {
		date,  record->operation, record->target,	 level,		 device, result,
		proof, elapsed,		  record->operator_name, record->message
	};

	date_time(record->time_s, date, sizeof date);
	fence_elapsed(record->elapsed_ms, elapsed, sizeof elapsed);
	snprintf(result, sizeof result, "%s%s", is_ok ? "" : "FAILED ", record->result);
	if (record->level > 0)
		snprintf(level, sizeof level, "level %u", record->level);
	snprintf(device, sizeof device, "%s%s%s", record->device[0] ? record->device : "-",
		 record->plugs[0] ? ":" : "", record->plugs);
	for (size_t i = 0; i < PAST_COLUMNS; i++)
		row->cells[i] = strdup(cells[i]);
	row->result_style = is_ok ? STYLE_GOOD : STYLE_BAD;
}

static int past_keep(void *arg, const struct fence_history_record *record)
{
	struct past *past = arg;
	struct past_row *row;

	if (record->time_s < past->since_s ||
	    (past->names && !hostlist_has(past->names, record->target)))
		return 0;
	if ((strcmp(record->operation, fencer_op_word(FENCER_TEST)) == 0) != past->tests) {
		past->apart += record->kind == FENCE_HISTORY_TARGET;
		return 0;
	}
	row = past_row_next(past);
	if (!row) {
		past->out.lost = 1;
		return 1;
	}
	/* One of the two is enough, and the other would cost memory for every record. */
	if (past->out.ops == &output_json_ops)
		row->object = past_object(&past->out, record);
	else
		past_cells(row, record);
	return 0;
}

static void past_show(struct past *past)
{
	static const char *const headings[] = {
		"TIME",	  "OPERATION", "TARGET", "LEVEL", "DEVICE",
		"RESULT", "POWER",     "TOOK",	 "BY",	  "MESSAGE"
	};
	size_t shown = past->last > 0 && past->count > past->last ? past->last : past->count;

	if (shown == 0)
		output_line(&past->out, STYLE_PLAIN, "no record");
	output_begin(&past->out, shown ? headings : NULL, PAST_COLUMNS);
	for (size_t i = past->count - shown; i < past->count; i++) {
		struct past_row *row = &past->rows[past->last > 0 ? i % past->last : i];
		struct output_cell cells[PAST_COLUMNS];

		for (size_t j = 0; j < PAST_COLUMNS; j++)
			cells[j] = (struct output_cell){ row->cells[j] ? row->cells[j] : "",
							 STYLE_PLAIN };
		cells[5].style = row->result_style;
		output_row(&past->out, cells, PAST_COLUMNS);
		if (row->object)
			output_object(&past->out, json_incref(row->object));
		past_row_clear(row);
	}
	output_end(&past->out);
	if (past->apart > 0 && !past->tests)
		output_line(&past->out, STYLE_FAINT,
			    "%zu test%s that switched nothing: see --tests", past->apart,
			    past->apart == 1 ? "" : "s");
	free(past->rows);
}

static struct {
	const char *since;
	unsigned last; /* 0: all */
	int tests;
} given;

const struct option_row fence_history_options[] = {
	{ .rows = options_config },
	{ "last", 'l', "N", "only the last N records", .number = &given.last, .least = 1,
	  .most = 1000000 },
	{ "since", 0, "WHEN",
	  "only records from then on: 12h, 7d, 2026-05-02, \"2026-05-02 10:30\", 10:30:15",
	  .text = &given.since },
	{ "tests", 0, NULL, "show the tests that switched nothing, instead of real operations",
	  .flag = &given.tests },
	{ .rows = options_output },
	{ 0 },
};

static int past_read(struct past *past, const struct cli *cli)
{
	struct fence_conf *conf;
	struct err err = { 0 };
	size_t skipped = 0;
	int rc;

	if (fence_conf_load(cli->conf_path, &conf, &err))
		return cli_fail_conf(cli, &err);
	rc = fence_history_read(conf->history_path, past_keep, past, &skipped, &err);
	if (skipped > 0)
		cli_warn(cli, "%s: %zu damaged lines were left out", conf->history_path, skipped);
	fence_conf_free(conf);
	return rc ? cli_fail(cli, &err) : CLI_EXIT_OK;
}

int fence_history_run(struct cli *cli)
{
	struct past past = { .last = given.last, .tests = given.tests };
	struct hostlist names;
	void *memory = NULL;
	struct err err;
	int status = CLI_EXIT_OK;

	if (date_since(given.since, &past.since_s, &err))
		return cli_usage(cli, "%s", err.text);
	output_init(&past.out, cli);
	if (cli->args_count > 0) {
		status = fence_names_expand(cli, &names, &memory);
		past.names = &names;
	}
	if (status == CLI_EXIT_OK)
		status = past_read(&past, cli);
	/* What could be read before an error is still worth showing. */
	if (status != CLI_EXIT_USAGE)
		past_show(&past);
	free(memory);
	return output_finish(&past.out, cli, status);
}
