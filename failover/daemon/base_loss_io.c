/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * base_loss_io.c - notices that a package has lost a base: one that it needs on this node. Caller: turn_io.c.
 *
 * A base that cannot wait for its dependants takes their mounts and addresses away, and ends the users of its mounts.
 * What fails then says nothing of the dependant, nor of this node. No memory of that is needed:
 *  1. The base does not start here again before its dependants have stopped (plan_core_steps.c).
 *  2. A true failure may stop the base too, but only after the log has counted it.
 */
#include "failover/daemon/packaged.h"

/* However indirectly. The files are newer than what machine_io.c knows. */
static int has_lost_a_base(unsigned p, uint8_t is_visited[PACKAGES_MAX])
{
	is_visited[p] = 1;
	FOR_EACH_PACKAGE (base, &packaged.world) {
		const char *name = packaged.world.packages[base]->name;
		struct keeper_report report;

		if (is_visited[base] || !package_runs_with(packaged.world.packages[p], name))
			continue;
		if (keeper_read(name, &report, NULL) || report.state == COPY_HALTED ||
		    report.state == COPY_HALTING || report.state == COPY_BLOCKED ||
		    has_lost_a_base(base, is_visited))
			return 1;
	}
	return 0;
}

void base_loss_fact(unsigned p, struct turn_fact *fact)
{
	const struct package *package = packaged.world.packages[p];
	const int is_stopping = fact->state == COPY_HALTING || fact->state == COPY_BLOCKED;
	struct keeper_order order;
	struct local *local;
	struct err logged;

	fact->is_baseless = fact->has_keeper && !fact->is_by_hand && package->dependencies_count &&
			    (is_stopping || fact->failure || fact->lacks) &&
			    has_lost_a_base(p, (uint8_t[PACKAGES_MAX]){ 0 });
	if (!fact->is_baseless || !is_stopping)
		return;
	local = machine_local(package->name);
	order = local->order;
	order.is_baseless = 1;
	if (!local->order.is_baseless && machine_order(local, &order, &logged))
		return;
	/* Its keeper has one more means when it knows. */
	if (!local->report.is_baseless)
		fact->state = COPY_HALTING;
}
