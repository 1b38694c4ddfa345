/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * commands_io.c - reads the notes of lock_run_note() on control groups; see commands_io.h.
 */
#include "lockd/client/commands_io.h"

#include <unistd.h>

#include "host/group.h"
#include "host/json.h"

struct search {
	const char *lock;
	int runs;
};

static json_t *note_read(const char *group)
{
	char text[GROUP_NOTE_BYTES];

	return group_note_get(group, text, sizeof text) ? NULL : json_loads(text, 0, NULL);
}

static void group_found(const char *group, void *context)
{
	struct search *search = context;
	json_t *note = note_read(group);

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

/* A lockd holds the group of each command that it knows. */
static void ended_remove(const char *group, void *)
{
	json_t *note = note_read(group);
	const int held = note && !json_object_get(note, "devices") ? group_hold(group) : -1;

	json_decref(note);
	if (held < 0)
		return;
	if (group_close(group))
		group_remove(group);
	close(held);
}

void lockd_commands_tidy(const char *group)
{
	group_each_inside(group, ended_remove, NULL);
}
