/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_core_setup.c - what the shells of the core need beside its step: a start, words, and the way between
 * events and the wire; see pr_core.h.
 */
#include <assert.h>
#include <string.h>

#include "reservations/pr_core.h"

static const char *const outcome_words[PR_OUTCOMES] = {
#define X(sym, word) [PR_##sym] = (word),
	PR_OUTCOME_LIST(X)
#undef X
};

static const char *const cause_texts[PR_CAUSES] = {
#define X(sym, word, meaning) [PR_CAUSE_##sym] = (meaning),
	PR_CAUSE_LIST(X)
#undef X
};

const char *pr_outcome_word(enum pr_outcome outcome)
{
	return (unsigned)outcome < PR_OUTCOMES ? outcome_words[outcome] : "unknown";
}

const char *pr_cause_text(enum pr_cause cause)
{
	return (unsigned)cause < PR_CAUSES ? cause_texts[cause] : "unknown";
}

void pr_core_init(struct pr_core *core, uint64_t key, int64_t io_timeout_ms)
{
	assert(key != 0 && io_timeout_ms > 0);
	memset(core, 0, sizeof *core);
	core->key = key;
	core->io_timeout_ms = io_timeout_ms;
	core->has_abort = -1;
	core->command.again_at = MONO_NEVER;
}

void pr_core_resume(struct pr_core *core, uint64_t key, int64_t io_timeout_ms)
{
	pr_core_init(core, key, io_timeout_ms);
	core->is_joined = core->was_ever_in = 1;
}

void pr_core_rekey(struct pr_core *core, uint64_t key, int is_registered)
{
	assert(key != 0 && (core->job.kind == PR_JOB_NONE || core->job.is_own));
	core->key = key;
	core->is_joined = core->was_ever_in = is_registered;
	core->wants_verify = 0;
	core->recounted = 0;
	/* A look of the core's own is given up; its answer is about the old key. */
	core->job = (struct pr_job){ .kind = PR_JOB_NONE };
	core->command.token = 0;
	core->command.again_at = MONO_NEVER;
	for (unsigned i = 0; i < PR_PATHS_MAX; i++)
		core->paths[i].registration = is_registered && core->paths[i].is_up ? PR_PATH_UNSURE
										    : PR_PATH_OUT;
}

struct pr_out pr_action_out(const struct pr_action *send)
{
	return (struct pr_out){ .command = send->command,
				.type = send->type,
				.key = send->key,
				.service_key = send->service_key,
				.aptpl = send->aptpl };
}

void pr_event_read(struct pr_event *event, enum pr_command command, const uint8_t *data,
		   size_t bytes, struct pr_keys *keys)
{
	struct pr_reservation reservation;
	struct err ignored;

	if (event->reply.meaning != PR_MEANS_GOOD || pr_command_is_out(command))
		return;
	if (command == PR_READ_KEYS && pr_keys_in(data, bytes, keys, &ignored) == 0) {
		event->generation = keys->generation;
		event->keys = keys->key;
		event->keys_count = keys->count;
		event->keys_cut = keys->total > keys->count;
	} else if (command == PR_READ_RESERVATION &&
		   pr_reservation_in(data, bytes, &reservation, &ignored) == 0) {
		event->generation = reservation.generation;
		event->is_held = reservation.is_held;
		event->holder = reservation.key;
		event->held_type = reservation.type;
	} else {
		event->reply.meaning = PR_MEANS_FAILED;
	}
}
