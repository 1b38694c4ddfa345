/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fencer_io.c - the shell of the fencer: children, signals, time and history around fencer_core.
 *
 * Every event goes through run_event(), which steps the core until it has nothing more to say
 * and turns its actions into work. History is written by a thread (fencer_keep), one batch at a
 * time, so that a slow disk delays no deadline.
 */
#include "fence-agents/fencer/fencer_parts.h"

#include <assert.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "base/secret.h"
#include "fence-agents/fencer/agent_reply.h"
#include "fence-agents/fencer/fencer_report.h"
#include "host/clock.h"

enum {
	OUTPUT_BYTES_MAX = 64 << 10, /* kept of an agent's stdout and stderr, each */
	MARGIN_MAX_MS = 500,	     /* an SDK agent ends this much before it would be killed */
	MARGIN_PART = 10,
	TICK_MS = 1000,
};

static void run_event(struct run *run, struct fencer_event event);

/* ---- what an agent is told ---- */

/* Text is put together by hand: stdio would leave copies of secrets in its buffers. */
struct input {
	char *text;
	size_t bytes, capacity;
};

static void input_add(struct input *input, const char *text)
{
	size_t length = strlen(text);

	assert(input->bytes + length <= input->capacity);
	memcpy(input->text + input->bytes, text, length);
	input->bytes += length;
}

/* Readers of these lines strip white space at their ends and one pair of quotes. */
static void input_pair(struct input *input, const char *key, const char *value)
{
	size_t length = strlen(value);
	int quote = length > 0 && (strchr(" \t", value[0]) || strchr(" \t", value[length - 1]) ||
				   (length > 1 && value[0] == '"' && value[length - 1] == '"'));

	input_add(input, key);
	input_add(input, quote ? "=\"" : "=");
	input_add(input, value);
	input_add(input, quote ? "\"\n" : "\n");
}

static size_t input_capacity(const struct fence_device *device, const struct fence_target *target,
			     const struct fence_leg *leg)
{
	size_t capacity = 256 + strlen(target->name) + (leg->plugs ? strlen(leg->plugs) : 0);

	for (size_t i = 0; i < device->options_count; i++)
		capacity += strlen(device->options[i].key) + strlen(device->options[i].value) + 4;
	return capacity;
}

/* That one of the leg's plugs, from 1; all of them for 0. Free it. */
static char *plugs_pick(const struct fence_leg *leg, const struct fence_device *device,
			uint32_t plug)
{
	const char *rest = leg->plugs ?: "", *start = rest;
	size_t length = strlen(start);

	for (; plug && rest; plug--) {
		start = rest;
		length = fence_plug_next(&rest, fence_device_separator(device));
	}
	return strndup(start, length);
}

/* The device's options first: of two equal keys the last one counts, and what is asked for is
 * not up to them. */
static int input_make(const struct run *run, const struct fencer_action *action,
		      struct input *input)
{
	const struct fence_target *target =
		&run->conf->targets[run->request->targets[action->target]];
	const struct fence_leg *leg = &target->legs[action->leg];
	const struct fence_device *device = &run->conf->devices[leg->device];
	int64_t left_ms = mono_left_ms(clock_now(), action->deadline);
	int64_t margin_ms = left_ms / MARGIN_PART < MARGIN_MAX_MS ? left_ms / MARGIN_PART
								  : MARGIN_MAX_MS;
	char seconds[32], *plugs = plugs_pick(leg, device, action->plug);

	left_ms = left_ms > margin_ms ? left_ms - margin_ms : 1;
	snprintf(seconds, sizeof seconds, "%lld.%03d", (long long)(left_ms / 1000),
		 (int)(left_ms % 1000));
	input->bytes = 0;
	input->capacity = input_capacity(device, target, leg);
	input->text = plugs ? malloc(input->capacity) : NULL;
	if (!input->text) {
		free(plugs);
		return RC_INTERNAL;
	}
	for (size_t i = 0; i < device->options_count; i++)
		input_pair(input, device->options[i].key, device->options[i].value);
	input_pair(input, "action", fencer_verb_word(action->verb));
	input_pair(input, "nodename", target->name);
	if (leg->plugs)
		input_pair(input, "plug", plugs);
	free(plugs);
	input_pair(input, "json", "1");
	input_pair(input, "action_timeout", seconds);
	return 0;
}

static void input_wipe(struct input *input)
{
	if (input->text)
		explicit_bzero(input->text, input->capacity);
	free(input->text);
}

/* ---- children ---- */

static void words_set(struct run *run, const struct run_leg *leg, const char *message,
		      const char *next)
{
	struct fencer_words *words = &run->words[leg - run->legs];

	free(words->message);
	free(words->next);
	words->message = strdup(message);
	words->next = strdup(next);
}

static void found_set(struct run *run, const struct run_leg *leg, const struct fencer_found *found)
{
	struct fencer_words *words = &run->words[leg - run->legs];

	if (!words->found)
		words->found = malloc(sizeof *words->found);
	if (words->found)
		*words->found = *found;
	else
		run->no_memory = 1;
}

/* What one run of an agent has shown holds for all devices that it controls. */
static void native_note(struct run *run, size_t device)
{
	if (run->native[device])
		return;
	for (size_t i = 0; i < run->conf->devices_count; i++)
		if (strcmp(run->conf->devices[i].agent, run->conf->devices[device].agent) == 0)
			run->native[i] = 1;
}

/* A copy in which each secret of the device is stars; NULL without memory. One secret may hold another. */
static char *secrets_mask(const struct fence_device *device, const char *said, size_t bytes)
{
	char *text = calloc(1, bytes + 1);

	if (text)
		memcpy(text, said, bytes);
	for (size_t i = 0; text && i < device->options_count; i++) {
		const char *secret = device->options[i].value;

		if (fence_kv_is_secret(device->options[i].key))
			secret_mask(text, said, bytes, secret, strlen(secret));
		else
			secret_mask_from(text, said, bytes, secret);
	}
	return text;
}

/* The masked copy of one output. A line that was cut at the limit may end in the middle of a secret. */
static char *output_mask(const struct fence_device *device, const char *said, size_t *bytes,
			 size_t dropped)
{
	while (dropped && *bytes && said[*bytes - 1] != '\n')
		--*bytes;
	return secrets_mask(device, said, *bytes);
}

/* An agent's output is masked before it is cut or cleaned. That must not change the verdict, so it is judged a second
 * time, for its words alone. Those are masked too: JSON may have escaped a secret. */
static void failure_words_set(struct run *run, const struct run_leg *leg,
			      const struct fence_device *device,
			      const struct agent_question *question,
			      const struct child_result *result, const struct agent_reply *reply)
{
	struct child_result masked = *result;
	char *out = output_mask(device, result->out, &masked.out_bytes, result->out_dropped);
	char *err = output_mask(device, result->err, &masked.err_bytes, result->err_dropped);
	struct agent_reply again = { 0 };
	char *message, *next;

	masked.out = out;
	masked.err = err;
	if (out && err)
		agent_reply_judge(question, &masked, &again);
	/* Stars can spoil JSON. */
	if (!reply->core.native || again.core.rc == reply->core.rc)
		reply = &again;
	message = secrets_mask(device, reply->message, strlen(reply->message));
	next = secrets_mask(device, reply->next, strlen(reply->next));
	words_set(run, leg, message ?: "", next ?: "");
	free(message);
	free(next);
	free(out);
	free(err);
}

static void agent_done(void *arg, const struct child_result *result)
{
	struct run_leg *leg = arg;
	struct run *run = leg->run;
	const struct fence_target *target =
		&run->conf->targets[run->request->targets[leg->position]];
	size_t device = target->legs[leg->leg].device;
	struct agent_question question = {
		.verb = leg->verb,
		.plugs = target->legs[leg->leg].plugs,
		.separator = fence_device_separator(&run->conf->devices[device]),
		.is_native = run->native[device],
	};
	struct agent_reply reply;

	leg->child = NULL;
	agent_reply_judge(&question, result, &reply);
	if (reply.core.native)
		native_note(run, device);
	if (reply.core.native && leg->verb == FENCER_VERB_PROBE)
		found_set(run, leg, &reply.found);
	/* Only our agents tell of a run that has failed what they had found. */
	if (leg->verb == FENCER_VERB_OFF && !reply.core.was_off &&
	    (reply.core.native || reply.core.rc == 0))
		run->words[leg - run->legs].has_cut = 1;
	run->words[leg - run->legs].was_on |= reply.was_on;
	/* Words belong to the failure that counts, which is the first one that was final. */
	if (reply.core.rc != 0 &&
	    fencer_core_leg_result(run->core, leg->position, leg->leg).rc == 0)
		failure_words_set(run, leg, &run->conf->devices[device], &question, result, &reply);
	run_event(run, (struct fencer_event){ .kind = FENCER_EVENT_DONE,
					      .now = clock_now(),
					      .token = leg->token,
					      .reply = reply.core });
}

static void agent_run(struct run *run, const struct fencer_action *action)
{
	struct run_leg *leg = &run->legs[run->first_leg[action->target] + action->leg];
	const struct fence_target *target =
		&run->conf->targets[run->request->targets[action->target]];
	struct err err = { 0 };
	struct input input = { 0 };

	leg->token = action->token;
	leg->verb = action->verb;
	if (input_make(run, action, &input) != 0) {
		err_set(&err, RC_INTERNAL, NULL, "out of memory");
	} else {
		/* The core keeps the deadline: it knows what else waits to run. */
		leg->child = child_start(
			&run->host,
			&(struct child_spec){
				.path = run->agent_paths[target->legs[action->leg].device],
				.input = input.text,
				.input_bytes = input.bytes,
				.output_max = OUTPUT_BYTES_MAX,
				.deadline = MONO_NEVER,
				.is_tied = 1,
			},
			agent_done, leg, &err);
		input_wipe(&input);
	}
	if (!leg->child) {
		words_set(run, leg, err.text, err.next);
		run->unstarted[run->unstarted_count++] = action->token;
	}
}

/* ---- history ---- */

static void run_settle(struct run *run);

/* The first failure is the one to tell. */
static void history_failed(struct run *run, const char *why)
{
	if (!run->report->history_error &&
	    asprintf(&run->report->history_error, "the history was not written: %s", why) < 0)
		run->report->history_error = NULL;
}

static void history_written(struct keeper *keeper, const struct err *err)
{
	struct run *run = keeper->data;

	if (err->rc != 0)
		history_failed(run, err->text);
	run->keeping = 0;
	run->kept_count += run->keeping_count;
	run_settle(run);
}

static void history_late(struct run *run)
{
	if (!run->report->history_error &&
	    asprintf(&run->report->history_error,
		     "the history is not written yet: %s does not take it (locked by another "
		     "program, or a disk that hangs)",
		     run->conf->history_path) < 0)
		run->report->history_error = NULL;
}

/* Reading a state proves nothing about fencing, and a monitor that asks every minute would push
 * out what does. */
static int run_has_history(const struct run *run)
{
	return run->request->op != FENCER_STATUS && !run->request->unrecorded;
}

static void history_start(struct run *run)
{
	struct err err = { 0 };
	char *text = NULL;
	size_t bytes = 0;

	if (run->keeping || run->kept_count == run->decided_count)
		return;
	run->keeping_count = run->decided_count - run->kept_count;
	if (run_has_history(run)) {
		if (fencer_report_lines(run->report, run->conf, run->decided + run->kept_count,
					run->keeping_count, run->operator_name, &text, &bytes,
					&err) == 0 &&
		    keeper_write(&run->keeper, run->conf->history_path, text, bytes, &err) == 0) {
			run->keeping = 1;
			return;
		}
		history_failed(run, err.text);
	}
	run->kept_count = run->decided_count;
}

/* ---- news ---- */

static const char *phase_text(const struct fencer_action *action, char *text, size_t size)
{
	static const char *const words[] = {
		[FENCER_PHASE_OFF] = "off",	    [FENCER_PHASE_CONFIRM] = "verify",
		[FENCER_PHASE_ON] = "on",	    [FENCER_PHASE_RESTORE] = "restore",
		[FENCER_PHASE_STATUS] = "status",   [FENCER_PHASE_TEST] = "test",
		[FENCER_PHASE_DECIDED] = "decided",
	};

	if (action->level == 0)
		return words[action->phase];
	snprintf(text, size, "%s level %u", words[action->phase], action->level);
	return text;
}

static void progress_tell(struct run *run, size_t position, const char *phase, unsigned level)
{
	struct fencer_progress progress = {
		.target = run->request->targets[position],
		.phase = phase,
		.level = level,
		.done = run->done,
		.failed = run->failed,
		.total = run->request->targets_count,
	};

	if (!run->request->progress)
		return;
	for (size_t i = 0; i < run->request->targets_count; i++)
		progress.running += run->seen[i] && !run->report->targets[i].message;
	run->request->progress(run->request->progress_arg, &progress);
}

static void second_passed(uv_timer_t *ticker)
{
	progress_tell(ticker->data, 0, NULL, 0);
}

static void target_decided(struct run *run, size_t position)
{
	size_t first = run->first_leg[position];

	if (fencer_report_fill(run->report, run->request, position, run->core,
			       &run->words[first]) != 0)
		run->no_memory = 1;
	if (run->report->targets[position].rc == 0)
		run->done++;
	else
		run->failed++;
	run->decided[run->decided_count++] = position;
	progress_tell(run, position, run->report->targets[position].rc == 0 ? "done" : "failed", 0);
}

static void action_take(struct run *run, const struct fencer_action *action)
{
	struct run_leg *leg;
	char text[32];

	switch (action->kind) {
	case FENCER_ACTION_RUN:
		agent_run(run, action);
		return;
	case FENCER_ACTION_KILL:
		leg = &run->legs[run->first_leg[action->target] + action->leg];
		if (leg->child && leg->token == action->token)
			child_kill(leg->child, action->hard);
		return;
	case FENCER_ACTION_PHASE:
		run->seen[action->target] = 1;
		progress_tell(run, action->target, phase_text(action, text, sizeof text),
			      action->level);
		return;
	case FENCER_ACTION_DECIDED:
		target_decided(run, action->target);
		return;
	}
}

/* ---- the loop ---- */

static void signals_close(struct run *run)
{
	for (size_t i = 0; i < SIGNALS; i++)
		if (run->signals[i].data)
			uv_close((uv_handle_t *)&run->signals[i], NULL);
}

static void run_close(struct run *run)
{
	run->closing = 1;
	keeper_close(&run->keeper);
	boot_timer_close(&run->timer, NULL);
	uv_close((uv_handle_t *)&run->ticker, NULL);
	signals_close(run);
}

static void run_settle(struct run *run)
{
	if (run->closing)
		return;
	history_start(run);
	if (!fencer_core_finished(run->core)) {
		boot_timer_set(&run->timer, fencer_core_deadline(run->core));
		return;
	}
	if (run->unstarted_count > 0)
		return;
	if (!run->keeping) {
		run_close(run);
	} else if (!run->waits_for_history) {
		run->waits_for_history = 1;
		boot_timer_set(&run->timer, mono_add_ms(clock_now(), FENCER_HISTORY_MS));
	}
}

static void run_step(struct run *run, struct fencer_event event)
{
	do {
		fencer_core_step(run->core, &event, &run->out);
		for (size_t i = 0; i < run->out.count; i++)
			action_take(run, &run->out.actions[i]);
		event = (struct fencer_event){ .kind = FENCER_EVENT_TICK, .now = clock_now() };
	} while (run->out.more);
}

static void run_event(struct run *run, struct fencer_event event)
{
	run_step(run, event);
	while (run->unstarted_count > 0) {
		struct fencer_event failed = { .kind = FENCER_EVENT_DONE,
					       .now = clock_now(),
					       .token = run->unstarted[--run->unstarted_count],
					       .reply.rc = RC_INTERNAL };

		run_step(run, failed);
	}
	run_settle(run);
}

static void run_timer_fired(struct boot_timer *timer)
{
	struct run *run = timer->data;

	if (run->waits_for_history) {
		history_late(run);
		run_close(run);
		return;
	}
	run_event(run, (struct fencer_event){ .kind = FENCER_EVENT_TICK, .now = clock_now() });
}

static void run_signalled(uv_signal_t *handle, int)
{
	struct run *run = handle->data;

	if (run->closing || fencer_core_finished(run->core))
		return; /* everything is decided: nothing to cancel */
	run->report->cancelled = 1;
	run_event(run, (struct fencer_event){ .kind = FENCER_EVENT_CANCEL, .now = clock_now() });
}

/* ---- setting up ---- */

/* A terminal that goes away ends children as well as ^C does; but who runs us under nohup wants us
 * to go on. */
static int signal_is_ignored(int number)
{
	struct sigaction now;

	return sigaction(number, NULL, &now) == 0 && now.sa_handler == SIG_IGN;
}

static int run_signals(struct run *run)
{
	static const int numbers[SIGNALS] = { SIGINT, SIGTERM, SIGQUIT, SIGHUP };

	for (size_t i = 0; i < SIGNALS; i++) {
		uv_signal_init(&run->loop, &run->signals[i]);
		run->signals[i].data = run;
		if (numbers[i] == SIGHUP && signal_is_ignored(SIGHUP))
			continue;
		if (uv_signal_start(&run->signals[i], run_signalled, numbers[i]) != 0)
			return RC_INTERNAL;
	}
	return 0;
}

static int run_loop(struct run *run, mono_t start, struct err *err)
{
	void *memory = calloc(1, fencer_core_bytes(&run->config));
	int rc = memory ? 0 : fencer_out_of_memory(err);

	if (rc == 0)
		rc = child_host_init(&run->host, &run->loop, err);
	if (rc != 0) {
		free(memory);
		return rc;
	}
	if (boot_timer_init(&run->timer, &run->loop, run_timer_fired, run) != 0) {
		rc = err_set(err, RC_INTERNAL, NULL, "cannot make a timer");
	} else if (run_signals(run) != 0) {
		rc = err_set(err, RC_INTERNAL, NULL, "cannot watch for signals");
		boot_timer_close(&run->timer, NULL);
		signals_close(run);
	} else if (keeper_init(&run->keeper, &run->loop, history_written, run) != 0) {
		rc = err_set(err, RC_INTERNAL, NULL, "cannot be called by threads");
		boot_timer_close(&run->timer, NULL);
		signals_close(run);
	} else {
		run->core = fencer_core_init(memory, &run->config, start);
		uv_timer_init(&run->loop, &run->ticker);
		run->ticker.data = run;
		if (run->request->progress)
			uv_timer_start(&run->ticker, second_passed, TICK_MS, TICK_MS);
		run_event(run,
			  (struct fencer_event){ .kind = FENCER_EVENT_TICK, .now = clock_now() });
	}
	uv_run(&run->loop, UV_RUN_DEFAULT);
	child_host_end(&run->host);
	free(memory);
	if (rc == 0 && run->no_memory)
		rc = fencer_out_of_memory(err);
	return rc;
}

int fencer_run(const struct fencer_request *request, struct fencer_report **report, struct err *err)
{
	mono_t start = clock_now();
	struct run *run;
	int rc;

	run = calloc(1, sizeof *run);
	if (!run)
		return fencer_out_of_memory(err);
	run->request = request;
	run->conf = request->conf;
	rc = fencer_run_prepare(run, err);
	if (rc == 0) {
		rc = uv_loop_init(&run->loop);
		if (rc != 0) {
			err_set(err, RC_INTERNAL, NULL, "cannot make an event loop: %s",
				uv_strerror(rc));
			rc = RC_INTERNAL;
		} else {
			rc = run_loop(run, start, err);
			uv_loop_close(&run->loop);
		}
	}
	if (rc == 0) {
		*report = run->report;
		run->report = NULL;
	}
	fencer_run_free(run);
	return rc;
}
