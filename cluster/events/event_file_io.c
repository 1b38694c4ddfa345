/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * event_file_io.c - keep events in a file of bounded size; see events.h.
 */
#include <stdlib.h>

#include "cluster/events/events.h"
#include "host/journal.h"
#include "host/json.h"

enum {
	FILE_BYTES_MAX = 512 * 1024, /* and as much in the older file */
	BATCH_BYTES = 32 * 1024,
	READS_MAX = 8,
	WRITES_MAX = 2 * READS_MAX,
	/* Before a restart. On a slow disk events could put it off for ever. */
	LAST_BATCHES_MAX = 3,
	/* An event often begins a decision, whose fsync is to come first. */
	DELAY_MS = 50,
};

struct batch {
	struct errand errand;
	struct err err;
	size_t lines, bytes;
	char text[BATCH_BYTES];
};

static struct {
	const struct clusterd *daemon;
	char path[PATH_MAX];
	struct errands errands;
	uv_timer_t timer;
	struct batch *batch; /* being filled */
	unsigned last_batches;
	size_t dropped;
	struct err why; /* of the last write */
	json_t *counts; /* of this process's events, by kind */
} file;

static void batch_write(struct errand *errand)
{
	struct batch *batch = (struct batch *)errand;

	journal_append(file.path, batch->text, batch->bytes, FILE_BYTES_MAX, &batch->err);
}

static void batch_written(struct errand *errand)
{
	struct batch *batch = (struct batch *)errand;

	if (batch->err.rc && !file.why.rc)
		daemon_log(DAEMON_WARN, "events are not kept: %s; %s", batch->err.text,
			   batch->err.next);
	if (batch->err.rc)
		file.dropped += batch->lines;
	file.why = batch->err;
	free(batch);
}

static void batch_submit(void)
{
	if (!file.batch || errands_open(&file.errands) >= WRITES_MAX)
		return;
	errand_add(&file.errands, &file.batch->errand);
	file.batch = NULL;
	uv_timer_stop(&file.timer);
}

/* While the disk is slow, the batch grows. */
static void delay_end(uv_timer_t *)
{
	if (errands_open(&file.errands) == 0)
		batch_submit();
}

void event_file_add(const json_t *line)
{
	const size_t bytes = json_dumpb(line, NULL, 0, JSON_COMPACT);
	struct batch *batch;

	if (file.batch && file.batch->bytes + bytes >= BATCH_BYTES)
		batch_submit();
	if (!file.daemon->is_restarting)
		file.last_batches = 0;
	if (!file.batch && bytes <= EVENT_LINE_MAX && file.last_batches < LAST_BATCHES_MAX) {
		file.last_batches++;
		file.batch = calloc(1, sizeof *file.batch);
		uv_timer_start(&file.timer, delay_end, DELAY_MS, DELAY_MS);
	}
	batch = file.batch;
	if (!batch || batch->bytes + bytes >= BATCH_BYTES) {
		file.dropped++;
		return;
	}
	batch->errand = (struct errand){ batch_write, batch_written };
	batch->bytes += json_dumpb(line, batch->text + batch->bytes, bytes, JSON_COMPACT);
	batch->text[batch->bytes++] = '\n';
	batch->lines++;
}

int event_file_then(struct errand *errand, struct err *err)
{
	/* Readers must not put off a restart for ever. */
	if (file.daemon->is_restarting)
		return err_set(err, RC_BUSY, "try again", "clusterd is about to restart");
	if (errands_open(&file.errands) >= READS_MAX)
		return err_set(err, RC_BUSY, "try again, or look at its disk",
			       "%s: too many requests wait for it: at most %d", file.path,
			       READS_MAX);
	batch_submit();
	errand_add(&file.errands, errand);
	return 0;
}

static int file_begin(struct clusterd *daemon, struct err *err)
{
	cluster_file_path(file.path, EVENT_FILE);
	file.daemon = daemon;
	file.counts = json_object();
	uv_timer_init(&daemon->loop, &file.timer);
	return errands_begin(&file.errands, &daemon->loop, err);
}

static void file_event(struct clusterd *, const json_t *event)
{
	const char *kind = member_text(event, "event");

	json_object_set_new(file.counts, kind, json_integer(member_number(file.counts, kind) + 1));
	event_file_add(event);
	/* The machine may be about to end. */
	if (member_is(event, "weight", "fault"))
		batch_submit();
}

void events_status_add(json_t *status, json_t *members)
{
	json_object_update_new(json_object_get(status, "events"), members);
}

static void file_status(struct clusterd *, json_t *status)
{
	json_object_set_new(status, "clock", event_stamp(json_object()));
	json_object_set_new(status, "events",
			    json_pack("{s:o, s:I, s:o?}", "counts", json_copy(file.counts),
				      "file_dropped", (json_int_t)file.dropped, "file_why",
				      file.why.rc ? json_string(file.why.text) : NULL));
}

/* A batch that is being filled counts, so that a restart has nothing left to flush. */
static int file_is_writing(void)
{
	return file.batch || errands_open(&file.errands);
}

static void file_end(struct clusterd *, mono_t deadline)
{
	if (file.dropped)
		daemon_log(DAEMON_WARN, "%s lacks %zu events", file.path, file.dropped);
	batch_submit();
	errands_await(&file.errands, deadline);
}

const struct clusterd_part event_file_part = {
	.begin = file_begin,
	.event = file_event,
	.status = file_status,
	.is_writing = file_is_writing,
	.end = file_end,
};
