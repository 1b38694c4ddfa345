/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_detached_io.c - the packages that run on this machine without a term; see lock_io.h.
 *
 * A package counts from its detach until the lock is granted again, or the package has stopped.
 * Its control group says so meanwhile, so the next lockd knows it too.
 * lock_core_view.h says what follows from it.
 */
#include <errno.h>
#include <stdlib.h>

#include "host/group.h"
#include "host/json.h"
#include "lockd/locks/lock_io.h"

static void names_renew(struct lockd_locks *locks)
{
	const char *name, **next = calloc(json_object_size(locks->detached) + 1, sizeof *next);
	json_t *group;

	if (!next)
		abort();
	free(locks->detached_names);
	locks->detached_names = next;
	json_object_foreach (locks->detached, name, group) {
		*next++ = name;
	}
}

void lock_detached_add(struct lockd_locks *locks, const char *name, const struct lock_run *run)
{
	if (json_object_set_new(locks->detached, name, json_string(lock_run_package(run))))
		abort();
	names_renew(locks);
}

int lock_detached_note(struct lock_ask *ask, struct err *err)
{
	struct lock_note note = { .is_detached = 1 };

	memcpy(note.name, ask->name, sizeof note.name);
	if (lock_run_note(ask->run, &note, err))
		return err->rc;
	lock_detached_add(ask->locks, ask->name, ask->run);
	return 0;
}

void lock_detached_remove(struct lockd_locks *locks, const char *name)
{
	if (json_object_del(locks->detached, name) == 0)
		names_renew(locks);
}

void lock_detached_end(struct lockd_locks *locks, const char *name)
{
	const char *group = member_text(locks->detached, name);

	if (group[0])
		group_note_remove(group);
	lock_detached_remove(locks, name);
}

void lock_detached_look(struct lockd_locks *locks)
{
	const char *name;
	json_t *group;
	char note[2];
	void *next;

	json_object_foreach_safe (locks->detached, next, name, group) {
		if (group_note_get(json_string_value(group), note, sizeof note) == -ENOENT)
			lock_detached_remove(locks, name);
	}
}
