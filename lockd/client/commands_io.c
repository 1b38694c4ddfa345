/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * commands_io.c - reads the notes of lock_run_note() on control groups; see commands_io.h.
 */
#include "lockd/client/commands_io.h"

#include "host/group.h"
#include "host/json.h"

struct search {
	const char *lock;
	int runs;
};

static void group_found(const char *group, void *context)
{
	struct search *search = context;
	char text[GROUP_NOTE_BYTES];
	json_t *note = group_note_get(group, text, sizeof text) ? NULL : json_loads(text, 0, NULL);

	search->runs |= member_is(note, "name", search->lock) && !group_looks_empty(group);
	json_decref(note);
}

int lockd_command_runs(const char *lock)
{
	struct search search = { .lock = lock };
	struct err ignored;

	if (group_begin(&ignored))
		return group_is_known();
	return group_each(group_found, &search) || search.runs;
}
