/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd_heartbeat_io.h - the heartbeat inside lockd: its start, its notes, its lease, its end.
 *
 * Callers: lockd.c and the other files of lockd.
 *
 * The notes of a step are queued. After the step they go in order to the daemon, and then to every
 * part. After a lost lease the heartbeat restarts as a new incarnation, once no lock depends on the
 * old one and no reset is due. Under clusterd no command depends on it.
 */
#ifndef HOLDFAST_LOCKD_HEARTBEAT_IO_H
#define HOLDFAST_LOCKD_HEARTBEAT_IO_H

#include "lockd/daemon/lockd.h"

/* Begin; the disks are open, the watchdog's timeout is known. */
int lockd_heartbeat_begin(struct lockd *lockd, struct err *err);

/* An answer of a disk: the heartbeat's, or a part's. */
void lockd_answered(struct lockd *lockd, unsigned d, const struct disk_answer *answer);

/* A path came or went: tell clients and parts. */
void lockd_path(struct lockd *lockd, unsigned d, enum lockd_path what);

/* SEND, WITHDRAW, PUBLISH. Not from a hook `noted` of the same note; RC_STATE without a heartbeat. */
int lockd_heartbeat_event(struct lockd *lockd, struct hb_event *event);

/* Has the lease ended unseen, because this process stood still? Before anything else is done. */
void lockd_lease_look(struct lockd *lockd);

/* Something that must end does not: reset this machine (S4). Without a watchdog nothing follows. */
void lockd_give_up(struct lockd *lockd, const char *why);

/* Say goodbye, and leave the slot to another machine for as long as a lease. Only while lockd is active, and nothing rests. */
void lockd_slot_yield(struct lockd *lockd);

/* Stop in order: whatever is held is given back first. */
void lockd_stop(struct lockd *lockd, const char *why);

/* "active", "watching", "joining" ... */
const char *lockd_stage_word(const struct lockd *lockd);

void lockd_heartbeat_close(struct lockd *lockd);

#endif
