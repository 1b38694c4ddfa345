/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd_state_io.h - what lockd keeps on its own machine: the lock of its slot, the last
 * incarnation, and what it wrote last on the disks.
 *
 * Callers: lockd.c, lockd_disks_io.c, lockd_heartbeat_io.c, lock_view_io.c.
 *
 * The lock proves that no other process of this boot serves this slot of this cluster. It is a
 * flock() on a file in the run directory, so that it ends with the process, however that ends. The
 * last incarnation is kept for the next boot. The disks know it too, unless older records were put back.
 * The last write is noted in shared memory for the next lockd. With it, that lockd tells its
 * predecessor's record from one that a copy of this machine wrote (hb_core.h).
 *
 * The marks of decisions (witness_core.h) are in shared memory too, so that a kill loses none. A copy in the state
 * directory follows within an interval, and outlives the boot.
 */
#ifndef HOLDFAST_LOCKD_STATE_IO_H
#define HOLDFAST_LOCKD_STATE_IO_H

#include "lockd/daemon/lockd.h"

/* Take the lock. RC_BUSY: another lockd serves this slot. RC_CONFIG: another user could change
 * these files, or a disk is an image from before a `disk init` that this node has seen. */
int lockd_state_open(struct lockd *lockd, struct err *err);

/* That last check alone, for a disk with this superblock: 0, or RC_CONFIG. */
int lockd_state_image_check(const struct lockd *lockd, const struct disk *disk,
			    const struct super_record *super, struct err *err);

/* Under clusterd: all members have confirmed the open disks. Only now do earlier initialisations count as old.
 * The first call may wait a second for each file that it writes; later ones do nothing. */
void lockd_state_confirm(const struct lockd *lockd);

/* The id of the cluster whose disks this node has met last; 0: none. It needs only the options. */
uint64_t lockd_state_cluster(const struct lockd *lockd);

/* The incarnation that was kept last; 0: none. */
uint32_t lockd_state_incarnation(const struct lockd *lockd);

/* Keep it; never waits for the file system. */
void lockd_state_keep(struct lockd *lockd, uint32_t incarnation);

/* Of the process before this one, until the first heartbeat is written; never NULL. */
struct hb_former *lockd_state_last(const struct lockd *lockd);
struct hb_handover *lockd_state_handover(const struct lockd *lockd);

/* When that memory began. What this boot wrote earlier is not known. */
mono_t lockd_state_since(const struct lockd *lockd);

/* Not 0: no heartbeat of this boot promises any more that the end of its lease resets the machine. It
 * outlasts the process, also in a full run directory. */
int lockd_state_survives(const struct lockd *lockd);
void lockd_state_survives_set(const struct lockd *lockd);
int lockd_state_survives_clear(const struct lockd *lockd, struct err *err);

/* This boot has accepted a pill that ends the machine. The note outlasts the process. */
void lockd_state_dying_note(const struct lockd *lockd);
int lockd_state_is_dying(const struct lockd *lockd);

/* Once an interval: keep the marks if they have changed; never waits for the file system. */
void lockd_state_look(struct lockd *lockd);

/* Before a restart: leave the marks to the next lockd. Returns 1 while a file is still being written. */
int lockd_state_drain(struct lockd *lockd);

/* While disk_any_waits() it only writes the files, and keeps the slot; call it again then. */
void lockd_state_close(struct lockd *lockd);

#endif
