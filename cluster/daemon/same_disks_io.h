/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * same_disks_io.h - each member confirms over the channels that its lockd writes to lock disks of our id (S12).
 *
 * Callers: locks_io.c; packet_io.c brings what the peers say. Heartbeats on a disk cannot show that, for a stranger can
 * put them back with an old image.
 *
 * A stay is a time in which this node has one watch (locks_io.c) and its lockd one id. A node takes a lock only when
 * each other member has answered a question of this stay with that id. So two members never hold locks under two ids:
 *  1. A node's commands end before its next stay with another id begins.
 *  2. Of two stays that overlap, one has begun last. Its question was answered during the other, with the other's id.
 *
 * A twin of the lock disk has that id too, and the identifier of the device. Each side of a split would win on its own.
 * Its sign is a member that keeps answering that it writes, while our lockd works and does not see it. From then on this
 * node does not use the disks as arbiters, until it sees that member there or the view drops it. Silence changes nothing.
 */
#ifndef HOLDFAST_SAME_DISKS_IO_H
#define HOLDFAST_SAME_DISKS_IO_H

#include "cluster/daemon/clusterd.h"

/* Our lockd has answered in this watch with this id. What was confirmed in another stay is forgotten. */
void same_disks_stay(struct clusterd *daemon, int64_t watch, int64_t id);

/* Does it write to those disks? Only then does this node confirm them. */
void same_disks_written(int are_written);

/* Ask those of these nodes that have not confirmed. Each is asked once in a heartbeat interval at most.
 * A confirmation goes into memory->confirmed, and so outlasts this process. */
void same_disks_ask(struct clusterd *daemon, nodes_t nodes);

/* The boot of `from` that is a member has sent this. An id of 0 makes it a question. */
void same_disks_heard(struct clusterd *daemon, unsigned from, uint64_t token, uint64_t id);

/* Look for a twin, once in a heartbeat interval. memory->unseen_writers has the members that show one. */
void same_disks_look(struct clusterd *daemon);

#endif
