/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * same_disks_io.h - each member confirms over the network that its lockd writes to lock disks of our id (S12).
 *
 * Caller: locks_io.c. Heartbeats on a disk cannot show that, for a stranger can put them back with an old image.
 *
 * A stay is a time in which this node has one watch (locks_io.c) and its lockd one id. A node takes a lock only when
 * each other member has answered a question of this stay with that id. So two members never hold locks under two ids:
 *  1. A node's commands end before its next stay with another id begins.
 *  2. Of two stays that overlap, one has begun last. Its question was answered during the other, with the other's id.
 */
#ifndef HOLDFAST_SAME_DISKS_IO_H
#define HOLDFAST_SAME_DISKS_IO_H

#include "cluster/daemon/clusterd.h"

/* The member of the answer of `status` that carries a node's id; 0: it does not write there now. */
#define SAME_DISKS_FIELD "lock_disks"

/* Our lockd has answered in this watch with this id. What was confirmed in another stay is forgotten. */
void same_disks_stay(struct clusterd *daemon, json_int_t watch, json_int_t id);

/* Ask those of these nodes that have not confirmed. Each is asked once in a heartbeat interval at most.
 * A confirmation goes into memory->confirmed, and so outlasts this process. */
void same_disks_ask(struct clusterd *daemon, nodes_t nodes);

#endif
