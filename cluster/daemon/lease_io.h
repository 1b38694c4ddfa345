/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lease_io.h - the lease of this node: watchdogd behind it, dependants on it. cluster/lease_core.h has the rules.
 *
 * Caller: node_io.c. Parts have lease_attach() and lease_detach() in clusterd.h.
 */
#ifndef HOLDFAST_LEASE_IO_H
#define HOLDFAST_LEASE_IO_H

#include "cluster/daemon/clusterd.h"
#include "cluster/lease_core.h"

/* Before an incarnation begins: W as read back, or 0 if no other node may count on it. RC_STATE: the watchdog is
 * not what the configuration demands (S9) and this node is no member, or a deadline that runs cannot be taken over. */
int lease_prepare(struct clusterd *daemon, uint32_t *watchdog_ms, struct err *err);

/* A VIEW_LEASE. It counts only if the watchdog takes it, unless a halt has stopped all that could rest on it.
 * Returns whether it counts. */
int lease_renew(struct clusterd *daemon, const struct view_action *action, int has_stopped);

/* Bring daemon->lease, the watchdog and the dependants up to date. */
struct lease_verdict lease_look(struct clusterd *daemon);

/* Have the watchdog reset this machine in a moment. Returns 0 if there is none. */
int lease_reset_machine(const struct clusterd *daemon);

/* Could a new incarnation begin, as far as the watchdog goes? It asks watchdogd. */
int lease_watchdog_fits(struct clusterd *daemon);

#endif
