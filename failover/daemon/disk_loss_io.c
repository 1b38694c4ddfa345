/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * disk_loss_io.c - when a package leaves a node that has lost its guarded disks. Caller: turn_io.c.
 *
 *  1. This node misses a disk for disk_timeout, and another node has it all that time. Then the copy lacks it, and the
 *     planner moves it if it can. So an array that is away for all nodes moves nothing, whoever gets it back first.
 *  2. A stop without the disk may hang. After disk_timeout more the copy is diskless: its keeper hurries through the
 *     means that it has (keeper_core_halt.c).
 */
#include "failover/daemon/packaged.h"

static int is_missed(const struct package *package)
{
	return package->disk_ms != UINT32_MAX && json_object_get(packaged.unreached, package->name);
}

static int is_reached_elsewhere(unsigned p)
{
	FOR_EACH_NAMED_NODE (n)
		if (n != packaged.self && packaged.world.nodes[n].state == NODE_UP &&
		    !packaged.world.states[p].copies[n].lacks &&
		    package_may_run_on(packaged.world.packages[p], node_name(n)))
			return 1;
	return 0;
}

/* Has it been true for so long, without a break? */
static int has_lasted(mono_t *since, int is_true, uint32_t ms)
{
	if (!is_true)
		since->ns = 0;
	else if (!since->ns)
		*since = clock_now();
	return is_true && turn_is_due(mono_add_ms(*since, ms));
}

int disk_loss_is_in_doubt(unsigned p)
{
	const struct package *package = packaged.world.packages[p];
	struct err ignored;

	return (json_object_get(packaged.missed, "*") ||
		json_object_get(packaged.missed, package->name)) &&
	       package_has_lock(package, packaged.world.conf) &&
	       machine_lock_check(package, &ignored) == 0;
}

void disk_loss_fact(unsigned p, struct turn_fact *fact)
{
	const struct package *package = packaged.world.packages[p];
	struct local *local = machine_local(package->name);
	const int is_lost = has_lasted(&local->missed_since,
				       fact->state && is_missed(package) && is_reached_elsewhere(p),
				       package->disk_ms);
	struct keeper_order order = local->order;
	struct err logged;

	/* A new clusterd has forgotten for how long. */
	if (is_lost || (!fact->state && disk_loss_is_in_doubt(p) &&
			packaged.world.states[p].copies[packaged.self].lacks == FAILURE_DISK))
		fact->lacks = FAILURE_DISK;
	order.is_diskless = has_lasted(&local->halting_since,
				       is_lost && fact->state == COPY_HALTING, package->disk_ms);
	if (fact->state && order.is_diskless != local->order.is_diskless)
		machine_order(local, &order, &logged);
}
