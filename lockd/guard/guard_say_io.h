/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * guard_say_io.h - the state of a guard for clients and logs; docs/internals/lockd-protocol.md has the members.
 *
 * Callers: the files of lockd/locks. JSON values are new references.
 */
#ifndef HOLDFAST_GUARD_SAY_IO_H
#define HOLDFAST_GUARD_SAY_IO_H

#include "lockd/guard/guard_io.h"

/* One element of "guards" in the answer to "status". */
json_t *guard_status_json(const struct guard *guard);

/* The data disks that are block devices of this machine, or may turn out to be: an array of paths. */
json_t *guard_devices_json(const struct guard *guard);

/* Why disk d does not answer. */
void guard_absence_explain(const struct guard *guard, unsigned d, struct err *err);

/* [{"disk":URL,"proof":WORD}...], once the disks are taken. */
json_t *guard_proofs_json(const struct guard *guard);

/* Why an action says FAILED or EJECTED. */
void guard_action_explain(const struct guard *guard, const struct guard_action *action,
			  struct err *err);

/* Why a machine that was ejected does not get the lock. */
void guard_ejection_explain(struct err *err);

/* The same for one disk, of which another guard's file tells. Returns RC_CONFIG. */
int guard_former_explain(const char *disk, int is_ejected, struct err *err);

/* Log the disks and paths that were lost, or have come back, since the last call. tell() gets each line too. */
void guard_paths_log(struct guard *guard, void (*tell)(void *context, const char *text),
		     void *context);

#endif
