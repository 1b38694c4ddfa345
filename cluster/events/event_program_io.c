/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * event_program_io.c - run EVENT_PROGRAM for each event, one at a time; see events.h.
 *
 * A thread with a loop of its own checks and starts the program. So it has ordinary priority from its first
 * instruction, and may lie on a file system that hangs.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "cluster/events/events.h"
#include "host/clock.h"
#include "host/json.h"
#include "host/trust.h"

enum { RUN_MS = 30000, OUTPUT_BYTES = 200 };

/* The program must not inherit that the OOM killer spares clusterd. */
#define LAUNCH "{ echo 0 >/proc/self/oom_score_adj; } 2>/dev/null; exec \"$0\" \"$@\""

struct run {
	struct errand errand;
	json_t *event;
	struct err err;
};

static struct {
	const char *path; /* NULL: there is none */
	struct errands errands;
	uv_loop_t loop; /* these two are the thread's */
	struct child_host children;
	size_t dropped, failures;
	struct err why; /* of the last run */
} program;

static void run_ended(void *arg, const struct child_result *result)
{
	struct run *run = arg;

	if (result->timed_out)
		err_set(&run->err, RC_TIMEOUT, NULL, "%s: it was ended after %d s", program.path,
			RUN_MS / 1000);
	else if (result->exit_status != 0)
		err_set(&run->err, RC_STATE, NULL, "%s: %s %d%s%s", program.path,
			result->term_signal ? "signal" : "exit status",
			result->term_signal ? result->term_signal : result->exit_status,
			result->err_bytes ? ": " : "", result->err);
}

/* Every user can read the arguments. The cause in an event about the state of a package or of
 * fencing may quote an agent, which can print a secret that we do not know and so cannot mask.
 * Such a cause is left to stdin. */
static void summary_make(const json_t *event, char summary[DAEMON_TEXT_BYTES])
{
	snprintf(summary, DAEMON_TEXT_BYTES, "%s", member_text(event, "text"));
	char *cause = strstr(summary, ": ");

	if (cause && json_object_get(event, "state") &&
	    (member_is(event, "event", "package") || member_is(event, "event", "fence")))
		*cause = '\0';
}

static void run_work(struct errand *errand)
{
	struct run *run = (struct run *)errand;
	char summary[DAEMON_TEXT_BYTES];
	const char *const args[] = { "-c",
				     LAUNCH,
				     program.path,
				     member_text(run->event, "event"),
				     member_text(run->event, "weight"),
				     summary,
				     NULL };
	char line[EVENT_LINE_MAX + 1];
	const size_t bytes = json_dumpb(run->event, line, EVENT_LINE_MAX, JSON_COMPACT);
	struct child_spec spec = { .path = "/bin/sh",
				   .args = args,
				   .output_max = OUTPUT_BYTES,
				   .deadline = mono_add_ms(clock_now(), RUN_MS) };

	summary_make(run->event, summary);
	if (bytes <= EVENT_LINE_MAX) {
		line[bytes] = '\n';
		spec.input = line;
		spec.input_bytes = bytes + 1;
	}
	if (trust_check(program.path, TRUST_PROGRAM, &run->err) != 0)
		return;
	uv_update_time(&program.loop);
	child_start(&program.children, &spec, run_ended, run, &run->err);
	uv_run(&program.loop, UV_RUN_DEFAULT);
}

static void run_done(struct errand *errand)
{
	struct run *run = (struct run *)errand;
	struct err *err = &run->err;

	text_clean(err->text, sizeof err->text, err->text, strlen(err->text));
	if (err->rc && strcmp(err->text, program.why.text) != 0)
		daemon_log(DAEMON_WARN, "EVENT_PROGRAM %s; %s", err->text,
			   err->next[0] ? err->next : "try it by hand");
	program.failures += err->rc != 0;
	program.why = *err;
	json_decref(run->event);
	free(run);
}

static void program_event(struct clusterd *, const json_t *event)
{
	/* Commands of users must not crowd out the rest. */
	const unsigned room = member_is(event, "event", "command") ? ERRANDS_MAX / 2 : ERRANDS_MAX;
	struct run *run;

	if (!program.path)
		return;
	run = errands_open(&program.errands) < room ? calloc(1, sizeof *run) : NULL;
	if (!run) {
		if (program.dropped++ % ERRANDS_MAX == 0)
			daemon_log(DAEMON_WARN,
				   "EVENT_PROGRAM %s: it misses events; make it faster",
				   program.path);
		return;
	}
	run->errand = (struct errand){ run_work, run_done };
	run->event = json_deep_copy(event);
	errand_add(&program.errands, &run->errand);
}

static int program_begin(struct clusterd *daemon, struct err *err)
{
	int rc;

	program.path = daemon->conf->event_program;
	if (!program.path)
		return 0;
	rc = uv_loop_init(&program.loop);
	if (rc)
		return err_set(err, RC_INTERNAL, NULL, "EVENT_PROGRAM: %s", uv_strerror(rc));
	rc = child_host_init(&program.children, &program.loop, err);
	return rc ? rc : errands_begin(&program.errands, &daemon->loop, err);
}

static void program_status(struct clusterd *, json_t *status)
{
	events_status_add(status, json_pack("{s:I, s:I, s:s?}", "program_dropped",
					    (json_int_t)program.dropped, "program_failures",
					    (json_int_t)program.failures, "program_why",
					    program.why.rc ? program.why.text : NULL));
}

static void program_end(struct clusterd *, mono_t deadline)
{
	errands_await(&program.errands, deadline);
}

const struct clusterd_part event_program_part = {
	.begin = program_begin,
	.event = program_event,
	.status = program_status,
	.end = program_end,
};
