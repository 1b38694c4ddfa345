/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lease_core.c - the dependants of a lease; see lease_core.h.
 */
#include "cluster/lease_core.h"

#include <string.h>

#include "base/rc.h"

#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

void lease_core_renew(struct lease_core *core, mono_t until, mono_t stop_by, int is_fatal)
{
	core->is_fatal = (uint8_t)is_fatal;
	core->stop_by = stop_by;
	core->until = until;
}

void lease_core_end(struct lease_core *core, enum lease_stop why)
{
	if (why > core->end)
		core->end = (uint8_t)why;
}

int lease_core_find(const struct lease_core *core, const char *name)
{
	for (int i = 0; i < LEASE_DEPENDANTS_MAX; i++)
		if (strncmp(core->names[i], name, LEASE_NAME_BYTES) == 0)
			return i;
	return RC_STATE;
}

int lease_core_attach(struct lease_core *core, mono_t now, const char *name)
{
	size_t length = strspn(name, NAME_LETTERS);
	int index;

	if (length == 0 || length >= LEASE_NAME_BYTES || name[length])
		return RC_CONFIG;
	index = lease_core_find(core, name);
	if (index >= 0 || !lease_core_judge(core, now).is_held)
		return index;
	index = lease_core_find(core, "");
	if (index < 0)
		return RC_BUSY;
	memcpy(core->names[index], name, length + 1);
	return index;
}

int lease_core_detach(struct lease_core *core, const char *name)
{
	int index = *name ? lease_core_find(core, name) : RC_STATE;

	if (index >= 0)
		memset(core->names[index], 0, LEASE_NAME_BYTES);
	return index;
}

struct lease_verdict lease_core_judge(const struct lease_core *core, mono_t now)
{
	int is_valid = mono_before(now, core->until), is_frozen = mono_is_never(core->stop_by);
	int must_die = core->is_fatal && (core->end == LEASE_EVICTED || !is_valid);
	struct lease_verdict verdict = { .is_held = is_valid && !core->end,
					 .stop = core->end,
					 .deadline = is_valid ? core->until : MONO_NEVER };
	int rests = 0;

	for (int i = 0; i < LEASE_DEPENDANTS_MAX; i++)
		rests |= core->names[i][0] != '\0';
	if (!core->end && !is_valid && !is_frozen)
		verdict.stop = LEASE_NO_QUORUM;
	verdict.needs_watchdog = !is_frozen && (verdict.is_held || rests || must_die);
	verdict.is_over = core->end && !rests && !must_die;
	return verdict;
}
