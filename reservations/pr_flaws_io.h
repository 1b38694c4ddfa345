/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_flaws_io.h - targets whose reservations promise less than SPC-4, and what makes up for it (S1, S5).
 *
 * Callers: the guard of lockd, fence_lun, `holdfast pr` and `holdfast disk doctor`.
 *
 *	target	an ejected node can still			remedy
 *	istgt	write						none: pr_disk_is_unfit()
 *	tgtd	discard blocks of a thin unit			another proof: pr_disk_is_leaky()
 *	tgtd	zero blocks by WRITE SAME			pr_disk_prepare()
 *	tgtd	have a write land that was begun before		pr_await_options()
 */
#ifndef HOLDFAST_PR_FLAWS_IO_H
#define HOLDFAST_PR_FLAWS_IO_H

#include "base/err.h"
#include "host/disk.h"

/* Such a disk counts as one without reservations. */
int pr_disk_is_unfit(const struct disk_facts *facts);

/* Such a disk is reserved like any other, but an ejection from it is no proof. */
int pr_disk_is_leaky(const struct disk_facts *facts);

/* For each path, before it gets a key. Returns 0, or as device_write_same_stop(). */
int pr_disk_prepare(const char *url, const struct disk_facts *facts, struct err *err);

/* For a disk with facts.can_await: an opening with these options ends when all earlier commands have ended. It is a further
 * opening, with a `nexus` of its own, so that the paths and their registrations stay as they are. */
struct disk_options pr_await_options(uint8_t nexus, int64_t timeout_ms);

/* S12: has that opening, with these facts, awaited the unit `id`? Returns 0 or RC_STATE. */
int pr_await_check(const char *name, const struct disk_facts *facts, const char *id,
		   struct err *err);

#endif
