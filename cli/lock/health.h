/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * health.h - what follows from lockd's answer to "status" (docs/internals/lockd-protocol.md).
 *
 * Callers: `holdfast lock status` and `holdfast status`, which must agree.
 */
#ifndef HOLDFAST_CLI_HEALTH_H
#define HOLDFAST_CLI_HEALTH_H

#include <jansson.h>

/* How many of the lock disks work. */
size_t health_disks_good(const json_t *status);

/* Do more than half of them? If not, nothing is known about other nodes. */
int health_has_majority(const json_t *status);

/* lockd's word for a peer; "unknown" without a majority; "off" when that is confirmed; "not seen
 * alive" for a record that has not changed since lockd found it. Lives as long as `peer`. */
const char *health_peer_word(const json_t *status, const json_t *peer);

/* "2 of 2 paths, reserves" for a disk of a guard. */
void health_guard_disk_text(const json_t *disk, char *text, size_t size);

#endif
