/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * disk_loss_io.c - when a package leaves a node that has lost its guarded disks. Caller: turn_io.c.
 *
 *  1. This node misses a disk for disk_timeout, and another node has it all that time. Then the copy lacks it, and the
 *     planner moves it if it can. So an array that is away for all nodes moves nothing, whoever gets it back first.
 *  2. A stop without the disk may hang. The copy is stranded if it is still here after disk_timeout more.
 *     So it is if it has stopped, and cannot give up its lock: no other node takes the lock of a member.
 */
#include "failover/daemon/packaged.h"
#include "host/json.h"

static int is_missed(const struct package *package)
{
	return package->disk_ms != UINT32_MAX && json_object_get(packaged.unreached, package->name);
}

static int keeps_lock(unsigned p)
{
	/* What clusterd tells is some seconds old. */
	FOR_EACH_NAMED_NODE (n)
		if (copy_is_steady(packaged.world.states[p].copies[n].state))
			return 0;
	return json_object_get(packaged.unreached, "*") &&
	       member_is(packaged.unreached, packaged.world.packages[p]->name, "held");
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

void disk_loss_fact(unsigned p, struct turn_fact *fact)
{
	const struct package *package = packaged.world.packages[p];
	struct local *local = machine_local(package->name);
	const int is_lost = has_lasted(&local->missed_since,
				       is_missed(package) && (fact->state || keeps_lock(p)) &&
					       is_reached_elsewhere(p),
				       package->disk_ms);

	if (is_lost)
		fact->lacks = FAILURE_DISK;
	fact->is_stranded = (uint8_t)has_lasted(&local->leaving_since, is_lost && local->is_leaving,
						package->disk_ms);
}

void disk_loss_watch(const struct turn *turn, const struct plan *plan)
{
	FOR_EACH_PACKAGE (p, &packaged.world) {
		struct local *local = machine_local(packaged.world.packages[p]->name);
		/* The log may refuse this turn. The next one must come to the same end. */
		const int is_leaving = local->missed_since.ns &&
				       (turn->actions[p] == TURN_GIVE_UP ||
					plan->targets[p] & ~(1U << (turn->self - 1)));

		packaged.has_changed |= is_leaving != local->is_leaving;
		local->is_leaving = is_leaving;
	}
}
