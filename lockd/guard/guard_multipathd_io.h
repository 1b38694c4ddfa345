/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * guard_multipathd_io.h - tells multipathd the reservation key of one map, and takes it back.
 *
 * Caller: the guard, for each data disk. multipathd registers a returning path before it lets I/O go down
 * it. lockd alone would do so up to an interval later, and a write in between would meet a reservation conflict.
 * multipathd accepts a key only with `reservation_key file` (multipath.conf(5)). It registers a path only if READ
 * KEYS shows the key, so an ejected key stays out even if nobody takes it back (S10).
 *
 * The caller says what multipathd should have. This module asks what it has, changes that, and asks again. It
 * repeats this every interval while there is a key or a problem, so multipathd may start, stop or hang at any time.
 * No call waits.
 *
 * A key is taken back only after this process has wanted one. Until then lockd has not read the disk, and the key that
 * multipathd has may still hold the reservation. From 0.13 on, multipathd unregisters each path that returns after a
 * key was taken back, and the reservation could end with that path.
 *
 * Protocol (mpath_cmd.h of multipath-tools): a stream socket with an abstract name. A message is its length as a
 * size_t, then text with a closing zero. The commands are those of multipathd(8).
 *
 * Ownership: open allocates. The loop frees, after close.
 */
#ifndef HOLDFAST_GUARD_MULTIPATHD_IO_H
#define HOLDFAST_GUARD_MULTIPATHD_IO_H

#include <stdint.h>
#include <uv.h>

#include "base/err.h"

#define GUARD_MULTIPATHD_SOCKET "/org/kernel/linux/storage/multipathd"

struct guard_multipathd;

/* Nothing happens before the first guard_multipathd_want(). `socket_name` is not copied.
 * An answer that takes longer than the interval is a problem. NULL: no memory. */
struct guard_multipathd *guard_multipathd_open(uv_loop_t *loop, const char *socket_name,
					       uint32_t interval_ms);

/* The key that multipathd should have for the map of that name; 0: none. is_persistent: it registers with APTPL.
 * The same again costs nothing. */
void guard_multipathd_want(struct guard_multipathd *map, const char *name, uint64_t key,
			   int is_persistent);

/* What went wrong at the last attempt, with the next step; NULL: nothing. */
const struct err *guard_multipathd_problem(const struct guard_multipathd *map);

/* multipathd keeps what it has. */
void guard_multipathd_close(struct guard_multipathd *map);

#endif
