/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lun_unit_job.c - a job of pr_core on one unit: its commands one by one over the blocking client.
 */
#include <assert.h>
#include <string.h>

#include "fence-agents/lun/lun_unit_parts.h"
#include "host/clock.h"

enum { NOTHING_COMES = 1 };

static void event_add(struct run *run, const struct pr_event *event)
{
	assert(run->count < EVENTS_MAX);
	run->events[(run->first + run->count++) % EVENTS_MAX] = *event;
}

static void path_event(struct run *run, enum pr_event_kind kind, size_t path)
{
	event_add(run, &(struct pr_event){ .kind = kind, .path = (unsigned)path });
}

/* The answer as the core wants it; its keys stay in the run. */
static void answer_event(struct run *run, const struct pr_action *sent)
{
	struct pr_event event = { .kind = PR_EVENT_ANSWER,
				  .token = sent->token,
				  .reply = run->answer.reply };

	pr_event_read(&event, sent->command, run->answer.data, run->answer.bytes, &run->keys);
	event_add(run, &event);
}

static void command_run(struct run *run, const struct pr_action *action)
{
	struct lun_unit *unit = run->unit;
	struct lun_path *path = unit->paths[action->path];
	int64_t left_ms = mono_left_ms(clock_now(), unit->until);
	struct pr_client_answer *answer = &run->answer;

	*answer = (struct pr_client_answer){ .reply = { .meaning = PR_MEANS_NOT_SENT } };
	if (left_ms > 0) {
		const struct pr_out out = pr_action_out(action);

		pr_client_set_timeout(path->client, left_ms < unit->io_timeout_ms
							    ? left_ms
							    : unit->io_timeout_ms);
		if (pr_command_is_out(action->command)) {
			unit->was_sent = 1;
			if (pr_client_out(path->client, &out, answer, &unit->err) != 0)
				answer->reply.meaning = PR_MEANS_NOT_SENT;
		} else {
			pr_client_in(path->client, action->command, answer);
		}
	}
	if (answer->reply.meaning == PR_MEANS_NO_ANSWER ||
	    answer->reply.meaning == PR_MEANS_NOT_SENT)
		path_silence(path, answer);
	if (action->command == PR_REGISTER && answer->reply.meaning == PR_MEANS_GOOD &&
	    unit->key != 0 && action->key == unit->key && action->service_key == unit->next_key)
		unit->has_succeeded = 1;
	answer_event(run, action);
}

/* A command may act yet. A new session disposes of it; where there are no sessions the path is lost. */
static void path_recover(struct run *run, size_t number)
{
	struct lun_path *path = run->unit->paths[number];
	struct err err;

	if (mono_reached(clock_now(), run->unit->until) ||
	    pr_client_login(path->client, &err) != 0) {
		path_event(run, PR_EVENT_PATH_DOWN, number);
		return;
	}
	path->is_silent = 0;
	path->rc = 0;
	path_event(run, PR_EVENT_PATH_UP, number);
}

/* Carry out the actions of one step. 1: the job has ended. */
static int actions_run(struct run *run, const struct pr_actions *actions, uint64_t job_token,
		       struct pr_result *result)
{
	int is_over = 0;

	for (size_t i = 0; i < actions->count; i++) {
		const struct pr_action *action = &actions->list[i];

		switch (action->kind) {
		case PR_ACTION_SEND:
			command_run(run, action);
			break;
		case PR_ACTION_RECOVER:
			path_recover(run, action->path);
			break;
		case PR_ACTION_FINISH:
			if (action->job_token == job_token) {
				*result = action->result;
				is_over = 1;
			}
			break;
		case PR_ACTION_NOTE:
			break;
		}
	}
	return is_over;
}

/* Nothing is queued: wait for the moment the core asks for. NOTHING_COMES: it waits for a path, and none
 * will come, because all that happens here happens in this thread. */
static int wait_run(struct run *run)
{
	if (run->core.command.token == 0 || mono_is_never(run->core.command.again_at))
		return NOTHING_COMES;
	clock_sleep_until(mono_min(run->core.command.again_at, pr_core_deadline(&run->core)));
	event_add(run, &(struct pr_event){ .kind = PR_EVENT_TIME });
	return 0;
}

void job_run(struct run *run, enum pr_job_kind kind, uint64_t victim, int aptpl,
	     struct pr_result *result)
{
	static const uint64_t token = 1;
	const struct pr_reservation *held = &run->unit->held;
	struct pr_actions actions;

	event_add(run, &(struct pr_event){
			       .kind = PR_EVENT_JOB,
			       .job = kind,
			       .job_token = token,
			       .deadline = run->unit->until,
			       .admission = kind == PR_JOB_JOIN ? run->core.spent_admission + 1 : 0,
			       .aptpl = aptpl,
			       .type = held->is_held && pr_type_is_shared(held->type)
					       ? held->type
					       : PR_TYPE_WRITE_EXCLUSIVE_RO,
			       .victim = victim });
	for (;;) {
		struct pr_event event;

		if (run->count == 0 && wait_run(run) == NOTHING_COMES) {
			*result = (struct pr_result){ .outcome = PR_UNKNOWN,
						      .cause = PR_CAUSE_NO_PATH,
						      .meaning = PR_MEANS_NO_ANSWER };
			return;
		}
		event = run->events[run->first];
		run->first = (run->first + 1) % EVENTS_MAX;
		run->count--;
		event.now = clock_now();
		pr_core_step(&run->core, &event, &actions);
		if (actions_run(run, &actions, token, result))
			return;
	}
}

void run_begin(struct run *run, struct lun_unit *unit, uint64_t key, int is_registered)
{
	run->unit = unit;
	run->first = run->count = 0;
	if (is_registered)
		pr_core_resume(&run->core, key, unit->io_timeout_ms);
	else
		pr_core_init(&run->core, key, unit->io_timeout_ms);
	for (size_t i = 0; i < unit->paths_count; i++)
		if (path_is_usable(unit->paths[i]))
			path_event(run, PR_EVENT_PATH_UP, i);
}

/* Never RC_STATE: of a power command it says "it is so already". */
static int result_rc(const struct pr_result *result)
{
	switch (result->outcome) {
	case PR_DONE:
		return 0;
	case PR_UNSUPPORTED:
		return RC_UNSUPPORTED;
	case PR_UNKNOWN:
		return RC_TIMEOUT;
	case PR_REFUSED:
		return result->cause == PR_CAUSE_NO_PATH ? RC_UNREACHABLE : RC_PRIVILEGE;
	default:
		return RC_PRIVILEGE;
	}
}

/* A job that was not done. */
void job_fail(struct lun_unit *unit, const char *what, const struct pr_result *result)
{
	unit->outcome = LUN_FAILED;
	err_set(&unit->err, result_rc(result),
		result->outcome == PR_UNKNOWN ? "it is unknown whether it acted; look with "
						"\"holdfast pr keys\""
					      : NULL,
		"%.150s: %s: %s, %s (%s)", unit->name, what, pr_outcome_word(result->outcome),
		pr_cause_text(result->cause), pr_meaning_text(result->meaning));
}

void outside_or_lost(struct lun_unit *unit)
{
	lun_unit_read(unit);
	if (unit->outcome == LUN_OK)
		unit->outcome = lun_unit_count(unit, unit->key) > 0 ? LUN_OUTSIDE : LUN_LOST;
}

int eject_run(struct run *run, uint64_t victim, int *is_ours, int *was_aborted,
	      struct pr_result *result)
{
	job_run(run, PR_JOB_PREEMPT, victim, 0, result);
	*is_ours = result->outcome == PR_DONE && result->is_ours;
	*was_aborted = result->outcome == PR_DONE && result->aborted;
	return result->outcome == PR_DONE || (result->outcome == PR_CONFLICT &&
					      result->cause == PR_CAUSE_VICTIM_ABSENT)
		       ? 0
		       : -1;
}

/* ---- checking ---- */

void lun_unit_check(struct lun_unit *unit)
{
	struct run run;
	struct pr_result result;
	uint32_t open = 0;

	run_begin(&run, unit, unit->key, 1);
	for (size_t i = 0; i < unit->paths_count; i++)
		if (path_is_usable(unit->paths[i]))
			open |= UINT32_C(1) << i;
	job_run(&run, PR_JOB_VERIFY, 0, 0, &result);
	unit->outcome = LUN_OK;
	if (result.outcome == PR_EJECTED)
		outside_or_lost(unit);
	else if (result.outcome != PR_DONE)
		job_fail(unit, "asking for our key", &result);
	else if ((result.registered & open) != open)
		unit->outcome = LUN_OUTSIDE;
}
