/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * write_order.h - can this path to a lock disk keep the writes of one node in order (S7)?
 *
 * Callers: `holdfast disk doctor` with the checks of create, join and apply, which refuse such a
 * path; lockd, which serves on and reports it. Disk Paxos rests on that order.
 */
#ifndef HOLDFAST_WRITE_ORDER_H
#define HOLDFAST_WRITE_ORDER_H

#include "base/err.h"
#include "host/disk.h"

/* Returns 0, or RC_CONFIG with the cause and the ways out. The text does not name the disk. */
[[nodiscard]] int write_order_check(const struct disk_facts *facts, struct err *err);

#endif
