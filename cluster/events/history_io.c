/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * history_io.c - the ops `history` and `fences`: what this node's files remember; see events.h.
 */
#include <stdlib.h>

#include "cluster/events/events.h"
#include "cluster/remote/remote.h"
#include "fence-agents/fencer/fence_conf.h"
#include "fence-agents/fencer/fence_history.h"
#include "host/journal.h"
#include "host/json.h"

/* With one more line, and all events of the log, it is less than RPC_LINE_MAX. */
enum { PAGE_BYTES = 32 * 1024, FENCES_BYTES = 56 * 1024 };

enum { USERS_READINGS_MAX = 4 }; /* the rest of the queue is root's */

struct reading {
	struct errand errand;
	struct rpc_call *call; /* the loop's; NULL when it has gone */
	int is_users;
	const char *conf_path;
	int64_t skip, at, end; /* bytes; the page is the lines that end shortly before `end` */
	json_t *answer;
	struct err err;
};

static unsigned users_readings;

static void reading_gone(struct rpc_call *call)
{
	((struct reading *)call->data)->call = NULL;
}

static void reading_done(struct errand *errand)
{
	struct reading *reading = (struct reading *)errand;

	users_readings -= reading->is_users;
	if (reading->call && reading->err.rc)
		rpc_call_fail(reading->call, &reading->err);
	else if (reading->call)
		rpc_call_ok(reading->call, json_incref(reading->answer));
	json_decref(reading->answer);
	free(reading);
}

static void reading_begin(struct rpc_call *call, const struct reading *wanted)
{
	struct reading *reading = malloc(sizeof *reading);
	struct err err;

	if (!reading) {
		json_decref(wanted->answer);
		err_set(&err, RC_INTERNAL, NULL, "out of memory");
		rpc_call_fail(call, &err);
		return;
	}
	*reading = *wanted;
	reading->errand.done = reading_done;
	reading->call = call;
	call->data = reading;
	call->gone = reading_gone;
	reading->is_users = !role_is_root(call->request);
	users_readings += reading->is_users;
	if (users_readings > USERS_READINGS_MAX)
		err_set(&reading->err, RC_BUSY, "try again",
			"%s: too many users wait for it: at most %d", call->op, USERS_READINGS_MAX);
	if (reading->err.rc || event_file_then(&reading->errand, &reading->err) != 0)
		reading_done(&reading->errand);
}

static int page_line(void *arg, const char *line, size_t bytes)
{
	struct reading *reading = arg;
	json_t *event;

	reading->at += (int64_t)bytes + 1;
	if (!line || reading->at > reading->end || reading->at <= reading->end - PAGE_BYTES)
		return 0;
	event = json_loadb(line, bytes, 0, NULL);
	if (event_is_whole(event))
		json_array_append(json_object_get(reading->answer, "events"), event);
	json_decref(event);
	return 0;
}

/* Pages count from the end. Lines that are added between two pages cause doubles, and no gap. */
static void page_read(struct errand *errand)
{
	struct reading *reading = (struct reading *)errand;
	char path[PATH_MAX];

	cluster_file_path(path, EVENT_FILE);
	/* The first pass only measures. */
	if (journal_read(path, EVENT_LINE_MAX, page_line, reading, &reading->err) != 0)
		return;
	reading->end = reading->at - reading->skip;
	reading->at = 0;
	journal_read(path, EVENT_LINE_MAX, page_line, reading, &reading->err);
	if (reading->end > PAGE_BYTES)
		json_object_set_new(reading->answer, "skip",
				    json_integer(reading->skip + PAGE_BYTES));
}

static void history_run(struct clusterd *daemon, struct rpc_call *call)
{
	struct reading reading = { .errand.work = page_read };

	if (rpc_call_number(call, "skip", 0, 0, INT32_MAX, &reading.skip, &reading.err) != 0) {
		rpc_call_fail(call, &reading.err);
		return;
	}
	reading.answer = json_pack("{s:[], s:o*}", "events", "logged",
				   reading.skip ? NULL : event_log_read(daemon, 0));
	reading_begin(call, &reading);
}

static void fences_read(struct errand *errand)
{
	struct reading *reading = (struct reading *)errand;
	struct fence_conf *conf;

	if (fence_conf_load(reading->conf_path, &conf, &reading->err) != 0)
		return;
	fence_history_digest(conf->history_path, FENCES_BYTES,
			     json_object_get(reading->answer, "records"), &reading->err);
	fence_conf_free(conf);
}

static void fences_run(struct clusterd *daemon, struct rpc_call *call)
{
	reading_begin(call, &(struct reading){ .errand.work = fences_read,
					       .conf_path = daemon->file.path,
					       .answer = json_pack("{s:[]}", "records") });
}

static const struct clusterd_op ops[] = {
	{ "history", history_run, ROLE_MONITOR, 0 },
	{ "fences", fences_run, ROLE_MONITOR, 0 },
	{ 0 },
};

const struct clusterd_part history_part = { .ops = ops };
