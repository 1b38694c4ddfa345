/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_world_parts.h - what the files of the world of named locks ask of each other. Tests use lock_world.h.
 */
#ifndef HOLDFAST_TESTS_LOCK_WORLD_PARTS_H
#define HOLDFAST_TESTS_LOCK_WORLD_PARTS_H

#include "tests/sim/lock_world.h"

enum { KILL_TAKES_MS = 20 };

/* ---- lock_world.c ---- */

/* Its lockd runs and does not stand still. */
int lw_is_awake(const struct lw_world *world, const struct lw_node *node);

/* Give a node the core of a lockd that has just started. */
void lw_core_make(struct lw_world *world, struct lw_node *node);

/* Fill in time, lease and peers, step the core, and carry out its actions. */
void lw_step(struct lw_world *world, struct lw_node *node, struct lock_event *event);

/* Does anything rest on its lease? */
int lw_rests(const struct lw_world *world, const struct lw_node *node);

/* Hand the commands of a former lockd to the core. */
void lw_adopt(struct lw_world *world, struct lw_node *node);

/* ---- lock_world_views.c ---- */

/* The turn of a node's clusterd in each millisecond. */
void lw_views_run(struct lw_world *world, struct lw_node *node);

/* For the oracles: an action of a core; a write under that term of "db" was accepted. */
/* packaged, or the keepers, stop all packages of the node. */
void lw_packages_end(struct lw_world *world, const struct lw_node *node);
void lw_package_check(struct lw_world *world, const struct lw_node *node,
		      const struct lock_action *action);
void lw_views_check(struct lw_world *world, const struct lw_node *node,
		    const struct lock_action *action);
void lw_views_write(struct lw_world *world, uint64_t term);

/* ---- lock_world_slots.c ---- */

/* Send off a read or a claim. */
void lw_request(struct lw_world *world, const struct lw_node *node,
		const struct lock_action *action);

/* What a node has sent off takes effect within the drain time. */
void lw_requests_drain(struct lw_world *world, unsigned node);

/* ---- lock_world_processes.c ---- */

/* Start the command of a lock that was granted. */
void lw_process_start(struct lw_world *world, const struct lw_node *node, struct lw_ask *ask,
		      const struct lock_action *action);

/* It ends by then, unless it is stuck. -1 is no process. */
void lw_process_ends(struct lw_world *world, int process, int64_t at_ms);

/* Does the command of this request run; does any on this machine? */
int lw_process_runs(const struct lw_world *world, const struct lw_ask *ask);
int lw_runs_here(const struct lw_world *world, const struct lw_node *node);

/* End those whose time has come. */
void lw_processes_run(struct lw_world *world);

/* ---- lock_world_guard.c ---- */

/* The guard of a lockd that has just started; and its turn in each millisecond. */
void lw_guard_make(struct lw_world *world, struct lw_node *node);
void lw_guard_run(struct lw_world *world, struct lw_node *node);

/* What its lock_core is told of the data disks. */
const struct lock_guard_facts *lw_guard_look(const struct lw_world *world, struct lw_node *node);

/* It serves this job from now on. */
void lw_guard_serve(struct lw_node *node, uint32_t job, uint32_t slot, uint64_t term);
void lw_guard_take(struct lw_world *world, struct lw_node *node, const struct lock_action *action);
void lw_guard_release(struct lw_world *world, struct lw_node *node);

/* For the oracle: a command has started; all machines write their dirty pages. */
void lw_guard_started(struct lw_world *world, const struct lw_node *node, uint64_t term);
void lw_guard_writes(struct lw_world *world);

/* ---- lock_world_faults.c ---- */

/* The machine is off, and all that ran on it is gone. */
void lw_machine_end(struct lw_world *world, struct lw_node *node);

#endif
