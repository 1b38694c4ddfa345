/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * node_io.h - runs the dispatcher on this machine, one incarnation after the other.
 *
 * Callers: the files of this folder. Other parts have what they need in clusterd.h.
 *
 *	halted --> joining --> member --> stopping --> leaving --> halted	an operator, or SIGTERM
 *	              ^                      |
 *	              `----------------------'					evicted
 */
#ifndef HOLDFAST_NODE_IO_H
#define HOLDFAST_NODE_IO_H

#include "cluster/daemon/clusterd.h"

/* Take the next step of the picture, if one is due. It is called after every event, and from no hook. */
void node_settle(struct clusterd *daemon);

/* Does an incarnation run? If not, daemon->node is stale, and the error says why. */
int node_check(const struct clusterd *daemon, struct err *err);

/* Call `run` now, or else when the save that is under way has ended, and before the next begins. A later call
 * replaces one that waits. */
void node_between_saves(void (*run)(void));

/* As the calls of dispatch.h; RC_STATE while no incarnation runs. */
int node_append(struct clusterd *daemon, struct log_entry *entry);
int node_request(struct clusterd *daemon, const struct view_request *request);
int node_confirm(struct clusterd *daemon, uint64_t epoch, unsigned lost);

/* What the configuration asks of a view. Returns NULL, or an arbiter whose identity is not known yet. */
const struct clusterd_arbiter *node_settings(const struct clusterd *daemon,
					     struct view_settings *settings);

/* Stop all, and leave. Unless `leaves_anyway`, that fails if other members would lose their quorum: the node joins again. */
void node_halt(struct clusterd *daemon, int leaves_anyway);

/* RC_STATE: the last halt has failed so, and the node is no member again yet. */
int node_halt_check(const struct clusterd *daemon, struct err *err);

/* Did the last incarnation give up waiting for the others to take note of its halt? */
int node_left_alone(void);

/* Has this node ever known a view? Its epoch is 0 until an incarnation has begun. */
int node_has_formed(const struct clusterd *daemon);

/* Has the last save of the member's file failed? */
int node_cannot_save(void);

#endif
