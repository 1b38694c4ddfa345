/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * by_hand_disks.h - are this node's guarded disks those of the package's last holder (S12)?
 *
 * Caller: `holdfast package break-glass`. lockd knows that for as long as it reads a lock disk.
 */
#ifndef HOLDFAST_CLI_PACKAGE_BY_HAND_DISKS_H
#define HOLDFAST_CLI_PACKAGE_BY_HAND_DISKS_H

#include "base/err.h"

/* 0: they are, or the lock has had no holder. RC_STATE: they are not. RC_BUSY: lockd cannot tell.
 * Either failure takes some seconds. */
int by_hand_disks_check(const char *name, struct err *err);

/* For a package without guarded disks here. RC_STATE: lockd tells that its last holder had some. Else 0. */
int by_hand_unguarded_check(const char *name, struct err *err);

/* Ask for the operator's word instead. 0, or RC_CANCELLED. */
int by_hand_disks_vouch(const char *name, struct err *err);

#endif
