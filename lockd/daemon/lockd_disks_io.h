/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd_disks_io.h - the disks of lockd: open them, check them, and route their answers.
 *
 * Callers: lockd.c, lockd_show.c.
 *
 * Nothing is written until all open disks are known to be distinct disks of one cluster. A missing
 * disk is retried, and tolerated while a majority is there. A wrong disk prevents the start; one
 * that appears later is ignored.
 */
#ifndef HOLDFAST_LOCKD_DISKS_IO_H
#define HOLDFAST_LOCKD_DISKS_IO_H

#include "lockd/daemon/lockd.h"

/* Open all; fill lockd->super, layout, disks. A majority is waited for, at most about twice the timeout of opening.
 * The others get an interval more, and join later. With `are_optional` all are such others.
 * 0; RC_CONFIG: a disk is not to be used; else too few could be opened. */
int lockd_disks_open(struct lockd *lockd, int are_optional, struct err *err);

/* After that has failed: are enough of them open now? */
int lockd_disks_suffice(const struct lockd *lockd);

/* The disk behind options.disks[i]; NULL while it is missing. */
const struct lockd_disk *lockd_disk_given(const struct lockd *lockd, unsigned i);

/* Called as often as the lease is looked at: missing disks are tried again, and sessions that hang
 * are begun anew. */
void lockd_disks_look(struct lockd *lockd, mono_t now);

/* Are most of them "good" in the status? The lease outlasts that. */
int lockd_disks_work(const struct lockd *lockd);

/* Does a request that has timed out keep this process from ending? */
int lockd_disks_hang(const struct lockd *lockd);

/* "disks" of the status: an array. */
json_t *lockd_disks_json(const struct lockd *lockd);

/* Close all; the loop has to turn until it is empty. */
void lockd_disks_close(struct lockd *lockd);

#endif
