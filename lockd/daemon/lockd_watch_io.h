/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd_watch_io.h - lockd as a client of watchdogd: what stands behind the lease.
 *
 * Callers: lockd.c, lockd_heartbeat_io.c. The client library is libholdfast-watchdog.
 *
 * Each renewal counts from a moment, s in base/timing.h. The rules keep K3 of base/timing_peer.h.
 *
 * With --expiry node:
 *  1. Before the first heartbeat, s is now.
 *  2. From then until the lease begins, nothing is renewed: s would be later than the lease's
 *     stamp.
 *  3. With a lease, s is the lease's stamp.
 *  4. If the former lockd said no goodbye, its deadline runs on until there is a lease.
 *
 * With --expiry locks:
 *  1. s is the lease's stamp.
 *  2. If that is old or missing and no lock depends on the lease, s is now. So the loss of all
 *     disks resets nobody (S8).
 *  3. A lock may be taken only if the last s is not later than the lease's stamp.
 *  4. While commands of a former lockd are left, its deadline runs on until there is a lease.
 *  5. The same holds if a former lockd said no goodbye, and may have had --expiry node. Peers go by
 *     what the disks say, not by our options.
 *
 * With --cluster lockd does not register, and publishes no watchdog. Its locks rest on clusterd's
 * registration, and nobody may conclude anything from its silence (S8).
 *
 * Once this boot has accepted a pill that ends the node, nothing is renewed, not even by a later
 * lockd. A second client registers with the shortest deadline and never renews, so watchdogd acts
 * at once.
 */
#ifndef HOLDFAST_LOCKD_WATCH_IO_H
#define HOLDFAST_LOCKD_WATCH_IO_H

#include "lockd/daemon/lockd.h"

/* Register. May wait for watchdogd, so it comes before the heartbeat. With --watchdog off it only
 * fails if the deadline of a former lockd still runs. */
int lockd_watch_open(struct lockd *lockd, struct err *err);

/* W, 0 without a watchdog that others may count on; the kinds of pills that can be acted on. */
uint32_t lockd_watch_device_ms(const struct lockd *lockd);
uint32_t lockd_watch_accepts(const struct lockd *lockd);

/* Renew, if it is right to; once an interval. */
void lockd_watch_look(struct lockd *lockd, mono_t now);

/* May something begin to rest on a lease of this stamp? */
int lockd_watch_may_rest(const struct lockd *lockd, mono_t stamp);

/* Do others rely on this machine's reset until there is a lease, or a goodbye on the disks? */
int lockd_watch_is_owed(const struct lockd *lockd);

/* End this machine now. */
void lockd_watch_die(struct lockd *lockd);

/* "watchdog" of the status. */
json_t *lockd_watch_json(const struct lockd *lockd);

/* The process is about to end for a restart. Say goodbye, or leave the deadline to the next one. */
void lockd_watch_hand_over(struct lockd *lockd);

/* Say goodbye, if nothing relies on this node's reset any more. */
void lockd_watch_close(struct lockd *lockd);

#endif
