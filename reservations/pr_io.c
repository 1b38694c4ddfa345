/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_io.c - reservations/pr_core on a disk; see pr_io.h.
 */
#include "reservations/pr_io.h"

#include <assert.h>
#include <stdlib.h>

#include "host/boot_timer.h"
#include "host/clock.h"
#include "reservations/pr_sense_wire.h"

/* Until the first job tells ours. Nothing is sent with it. */
#define KEY_NONE_YET UINT64_MAX

struct pr_io {
	struct pr_paths *paths;
	struct pr_core core;
	struct boot_timer timer;
	pr_io_done *done;
	void *context;
	struct pr_io_job job;
	int is_job_due; /* it begins when the loop turns */
	int lacks_aptpl;
	uint64_t unsent; /* token of a command that no path took; 0: none */
};

static void timer_set(struct pr_io *io)
{
	boot_timer_set(&io->timer,
		       io->is_job_due || io->unsent ? clock_now() : pr_core_deadline(&io->core));
}

static int cannot_reserve(const struct pr_io *io)
{
	return pr_io_facts(io)->reserves == 0;
}

/* ---- what the core wants ---- */

static void command_send(struct pr_io *io, const struct pr_action *send)
{
	struct disk_request request = { .token = send->token,
					.op = DISK_SCSI,
					.deadline = mono_min(send->deadline, io->core.job.deadline),
					.cdb_bytes = PR_CDB_BYTES };
	uint8_t list[PR_LIST_BYTES_MAX];
	struct err err;

	if (pr_command_is_out(send->command)) {
		const struct pr_out out = pr_action_out(send);

		request.bytes = pr_out_encode(&out, request.cdb, list, &err);
		assert(request.bytes > 0);
		request.data = list;
		request.direction = DISK_TO_DEVICE;
	} else {
		request.bytes = pr_in_encode(send->command, request.cdb);
		request.direction = DISK_FROM_DEVICE;
	}
	/* The job may have begun before that was known. The error of a command would take the disk's path down. */
	if (cannot_reserve(io) || pr_paths_submit(io->paths, send->path, &request))
		io->unsent = send->token;
}

static void job_finish(struct pr_io *io, const struct pr_result *result)
{
	if (result->outcome == PR_UNSUPPORTED && !io->lacks_aptpl && !cannot_reserve(io))
		io->lacks_aptpl = io->is_job_due = 1; /* once more, without it */
	else
		io->done(result, &io->core, io->context);
}

/* A path recovers by itself, and the result of a job says all that the notes do. */
static void step(struct pr_io *io, struct pr_event *event)
{
	struct pr_actions actions;

	event->now = clock_now();
	pr_core_step(&io->core, event, &actions);
	for (size_t i = 0; i < actions.count; i++) {
		if (actions.list[i].kind == PR_ACTION_SEND)
			command_send(io, &actions.list[i]);
		else if (actions.list[i].kind == PR_ACTION_FINISH)
			job_finish(io, &actions.list[i].result);
	}
	timer_set(io);
}

static void job_begin(struct pr_io *io)
{
	static const struct pr_result unsupported = { .outcome = PR_UNSUPPORTED,
						      .cause = PR_CAUSE_ANSWER,
						      .meaning = PR_MEANS_INVALID_COMMAND };
	static const struct pr_result too_many = { .outcome = PR_REFUSED,
						   .cause = PR_CAUSE_TOO_MANY_PATHS,
						   .meaning = PR_MEANS_NOT_SENT };
	const struct pr_io_job *job = &io->job;

	io->is_job_due = 0;
	if (cannot_reserve(io)) {
		io->done(&unsupported, &io->core, io->context);
		return;
	}
	/* dm-multipath fails a write that meets a reservation conflict, and tries no other path.
	 * A holder whose map has grown keeps what it has. */
	if (job->kind == PR_JOB_JOIN && !job->is_registered &&
	    pr_io_facts(io)->paths > PR_PATHS_MAX) {
		io->done(&too_many, &io->core, io->context);
		return;
	}
	if (job->key != io->core.key)
		pr_core_rekey(&io->core, job->key, job->is_registered);
	step(io, &(struct pr_event){ .kind = PR_EVENT_JOB,
				     .job = job->kind,
				     .deadline = job->deadline,
				     .admission = io->core.admission + 1,
				     .is_rejoin = job->is_registered,
				     .aptpl = !io->lacks_aptpl,
				     .type = job->type,
				     .victim = job->victim });
}

static void timer_fired(struct boot_timer *timer)
{
	struct pr_io *io = timer->data;
	const uint64_t unsent = io->unsent;
	const enum pr_meaning meaning = cannot_reserve(io) ? PR_MEANS_INVALID_COMMAND
							   : PR_MEANS_NOT_SENT;

	io->unsent = 0;
	if (unsent)
		step(io, &(struct pr_event){ .kind = PR_EVENT_ANSWER,
					     .token = unsent,
					     .reply.meaning = meaning });
	else if (io->is_job_due)
		job_begin(io);
	else
		step(io, &(struct pr_event){ .kind = PR_EVENT_TIME });
}

/* ---- what the paths tell ---- */

static void path_changed(void *context, unsigned path, int is_up)
{
	step(context, &(struct pr_event){ .kind = is_up ? PR_EVENT_PATH_UP : PR_EVENT_PATH_DOWN,
					  .path = path });
}

static void path_attention(void *context, unsigned path, enum pr_attention attention)
{
	step(context, &(struct pr_event){
			      .kind = PR_EVENT_ATTENTION, .path = path, .attention = attention });
}

static void path_answered(void *context, const struct disk_answer *answer)
{
	struct pr_io *io = context;
	struct pr_event event = { .kind = PR_EVENT_ANSWER, .token = answer->token };
	struct pr_keys keys;

	if (answer->rc == 0)
		pr_reply_in(answer->status, answer->sense, answer->sense_bytes, &event.reply);
	else if (mono_is_never(answer->submitted_at))
		event.reply.meaning = PR_MEANS_NOT_SENT;
	else
		event.reply.meaning = PR_MEANS_NO_ANSWER;
	/* What an older command has read is of no use. */
	if (event.token == io->core.command.token)
		pr_event_read(&event, io->core.command.send.command, answer->data, answer->bytes,
			      &keys);
	step(io, &event);
}

/* ---- from outside ---- */

int pr_io_open(const struct pr_address *address, pr_io_done *done, void *context, struct pr_io **io,
	       struct err *err)
{
	static const struct pr_paths_hooks hooks = { path_changed, path_attention, path_answered };
	struct pr_io *made = calloc(1, sizeof *made);

	if (!made || boot_timer_init(&made->timer, address->loop, timer_fired, made)) {
		free(made);
		return err_set(err, RC_INTERNAL, "check the limit of open files", "no timer");
	}
	made->done = done;
	made->context = context;
	pr_core_init(&made->core, KEY_NONE_YET, address->io_timeout_ms);
	if (pr_paths_open(address, &hooks, made, &made->paths, err)) {
		pr_io_close(made);
		return err->rc;
	}
	*io = made;
	return 0;
}

void pr_io_job(struct pr_io *io, const struct pr_io_job *job)
{
	assert(!io->is_job_due);
	io->job = *job;
	io->is_job_due = 1;
	timer_set(io);
}

const struct pr_facts *pr_io_facts(const struct pr_io *io)
{
	return pr_paths_facts(io->paths);
}

int pr_io_is_renamed(const struct pr_io *io)
{
	return pr_paths_is_renamed(io->paths);
}

static void timer_closed(struct boot_timer *timer)
{
	free(timer->data);
}

void pr_io_close(struct pr_io *io)
{
	if (!io)
		return;
	pr_paths_close(io->paths);
	boot_timer_close(&io->timer, timer_closed);
}
