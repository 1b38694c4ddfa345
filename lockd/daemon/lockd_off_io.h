/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd_off_io.h - the part of lockd that keeps proofs that other nodes have lost their power.
 *
 * Callers: the named locks, and `peers`. Clients bring a proof with the op "power-off"; off_core.h
 * decides what it is worth. Proofs are kept in memory, on this node only, until its lease ends.
 */
#ifndef HOLDFAST_LOCKD_OFF_IO_H
#define HOLDFAST_LOCKD_OFF_IO_H

#include "lockd/daemon/lockd.h"
#include "lockd/daemon/off_core.h"

/* The incarnations of the node that are proven off, with the agreement of the disks. */
struct off_memory lockd_off_memory(struct lockd *lockd, uint16_t node);

/* "checking", "confirmed" or "void"; NULL without a proof. Static text. */
const char *lockd_off_word(struct lockd *lockd, uint16_t node);

#endif
