/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * by_hand_disks.c - the identity of guarded disks before a start by hand; see by_hand_disks.h.
 */
#include "cli/package/by_hand_disks.h"

#include <string.h>

#include "cli/common/ask.h"
#include "cli/lock/named.h"
#include "host/clock.h"
#include "host/json.h"

/* lockd may not have read the newest key yet. */
enum { PATIENCE_MS = 4000, AGAIN_MS = 200 };

#define TRUST_NEXT "if each node has the right disks, add --trust-disks"

/* S1: `lock` is NULL, or lacks these members, where lockd cannot compare. `cause` then says why. */
static int lock_judge(const char *name, const json_t *lock, const char *cause, struct err *err)
{
	if (member_is_true(lock, "keyless"))
		return err_set(err, RC_STATE, TRUST_NEXT,
			       "package %s: a guarded disk lacks its key here: it is a copy, or "
			       "its target has lost the keys",
			       name);
	if (member_is_true(lock, "other_ids"))
		return err_set(
			err, RC_STATE, TRUST_NEXT,
			"package %s: a guarded disk is another one here than for its last holder",
			name);
	/* The lock believes new names, for a cluster has agreed on them. This node's may be the old ones. */
	if (member_is_true(lock, "other_urls"))
		return err_set(err, RC_STATE, TRUST_NEXT,
			       "package %s: its last holder had other GUARDED_DISK lines: this "
			       "node's cluster file may be old",
			       name);
	if (!json_object_get(lock, "keyless"))
		return err_set(err, RC_BUSY, "try again",
			       "lockd cannot tell whether the disks of %s are those of its last "
			       "holder (%.200s)",
			       name, cause);
	return 0;
}

static int lockd_ask(const char *name, struct err *err)
{
	json_t *locks = json_array(), *lock, *found = NULL;
	struct err why = { 0 };
	long long unread = 0;
	const int is_whole = named_read(PATIENCE_MS, locks, &unread, &why) == 0 && !unread;
	const char *cause = why.rc   ? why.text
			    : unread ? "the lock disk does not answer"
				     : "a guarded disk is away, or is not yet given back";
	size_t i;
	int rc;

	json_array_foreach (locks, i, lock) {
		if (member_is(lock, "name", name))
			found = lock;
	}
	rc = is_whole && !found ? 0 : lock_judge(name, found, cause, err);
	json_decref(locks);
	return rc;
}

int by_hand_disks_check(const char *name, struct err *err)
{
	const mono_t until = mono_add_ms(clock_now(), PATIENCE_MS);
	int rc;

	while ((rc = lockd_ask(name, err)) && mono_before(clock_now(), until))
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	return rc;
}

int by_hand_unguarded_check(const char *name, struct err *err)
{
	struct err why;

	if (lockd_ask(name, &why) != RC_STATE)
		return 0;
	*err = why;
	return RC_STATE;
}

int by_hand_disks_vouch(const char *name, struct err *err)
{
	char line[128];

	if (ask_or_read("Type \"same disks\" if no guarded disk here is a copy, or was retired "
			"meanwhile: ",
			line, sizeof line) &&
	    strcmp(line, "same disks") == 0)
		return 0;
	return err_set(err, RC_CANCELLED,
		       "try again when holdfast lock list answers; or check the disks, and give "
		       "\"same disks\" as the answer",
		       "package %s: its guarded disks may be copies, or retired", name);
}
