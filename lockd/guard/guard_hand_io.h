/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * guard_hand_io.h - `lockd --by-hand`: runs the guard of one lock once, on an operator's word.
 *
 * Caller: lockd.c, for the keeper of a package that is started without a cluster. It needs no lock disk.
 *
 *	take	eject all other keys of the lock, and drain
 *	check	do the disks still have this node's key? If not, this machine counts as ejected (S10).
 *	release	replace the key with one that any holder of the lock may eject
 *
 * The guard's file notes a take. So the next take or release finds an ejection too.
 */
#ifndef HOLDFAST_GUARD_HAND_IO_H
#define HOLDFAST_GUARD_HAND_IO_H

#include "lockd/daemon/lockd.h"

/* Do what options.by_hand says, and wait for it. The process ends afterwards.
 * `disks` ends with NULL, and has LOCKD_GUARDS_MAX at most; none: those of the cluster file. */
int guard_by_hand(struct lockd *lockd, const char *lock, char *const *disks, struct err *err);

#endif
