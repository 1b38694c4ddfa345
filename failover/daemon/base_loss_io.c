/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * base_loss_io.c - notices that a package has lost a base: a package that it needs. Caller: turn_io.c.
 *
 * A base that cannot wait for its dependants takes their mounts and addresses away, and ends the users of its mounts.
 * What fails then says nothing of the dependant, nor of this node. The present state of the base tells that:
 *  1. A base that it needs on this node does not start here again before it has stopped (plan_core_steps.c).
 *  2. A true failure may stop the base too, but only after the log has counted it.
 * A base that restarts an agent or a unit is gone for that time. One that has failed or is in maintenance may be:
 * what fails then counts, but must not cost the node.
 */
#include "failover/daemon/packaged.h"

enum verdict { UNKNOWN, HAS_BASES, BASELESS };

static uint8_t verdicts[PACKAGES_MAX][CLUSTER_NODES_MAX + 1];
static int must_be_sure; /* in these verdicts */

/* The files of this node are newer than the log. A copy that has failed keeps its resources until it is told to stop. */
static int is_there(unsigned p, unsigned node, int is_promoted)
{
	enum copy_state state = copy_state_of(p, node);
	struct keeper_report report;

	if (must_be_sure && packaged.world.states[p].is_maintained)
		return 0;
	if (node == packaged.self
		    ? machine_is_cycling(machine_local(packaged.world.packages[p]->name))
		    : packaged.world.states[p].copies[node].is_cycling)
		return 0;
	if (node == packaged.self)
		state = keeper_read(packaged.world.packages[p]->name, &report, NULL) ? COPY_HALTED
										     : report.state;
	/* Neither state tells the role. */
	if (must_be_sure && (state == COPY_FAILING || (is_promoted && state == COPY_DETACHED)))
		return 0;
	return (state >= (is_promoted ? COPY_PROMOTED : COPY_RUNNING) && state <= COPY_FAILING) ||
	       state == COPY_DETACHED;
}

static int is_baseless(unsigned p, unsigned node);

static int is_met(const struct package_dependency *dependency, unsigned node)
{
	struct err ignored;
	const int base = mirror_find(dependency->package, &ignored);

	if (base < 0 || dependency->condition == NEEDS_DOWN)
		return 1;
	FOR_EACH_NAMED_NODE (n)
		if (dependency->location != (n == node ? ON_DIFFERENT_NODE : ON_SAME_NODE) &&
		    is_there((unsigned)base, n, dependency->condition == NEEDS_PROMOTED) &&
		    !is_baseless((unsigned)base, n))
			return 1;
	return 0;
}

/* However indirectly. */
static int is_baseless(unsigned p, unsigned node)
{
	const struct package *package = packaged.world.packages[p];

	if (verdicts[p][node] == UNKNOWN) {
		verdicts[p][node] = HAS_BASES;
		for (unsigned d = 0; d < package->dependencies_count; d++)
			if (!is_met(&package->dependencies[d], node))
				verdicts[p][node] = BASELESS;
	}
	return verdicts[p][node] == BASELESS;
}

static int lacks_base(unsigned p, int or_may_lack)
{
	memset(verdicts, UNKNOWN, sizeof verdicts);
	must_be_sure = or_may_lack;
	return is_baseless(p, packaged.self);
}

void base_loss_fact(unsigned p, struct turn_fact *fact)
{
	const struct package *package = packaged.world.packages[p];
	const int is_stopping = fact->state == COPY_HALTING || fact->state == COPY_BLOCKED;
	struct keeper_order order;
	struct local *local;
	struct err logged;
	int is_gone;

	if (!fact->has_keeper || fact->is_by_hand || !package->dependencies_count ||
	    !(is_stopping || fact->failure || fact->lacks))
		return;
	local = machine_local(package->name);
	is_gone = lacks_base(p, 0);
	fact->is_spared |= !is_gone && lacks_base(p, 1);
	fact->is_baseless = is_gone || (local->order.is_baseless && !fact->is_spared);
	if (fact->lacks && (is_gone || fact->is_spared))
		local->was_sound = 0;
	if (!(fact->is_baseless || fact->is_spared) ||
	    !(is_stopping || fact->state == COPY_FAILING))
		return;
	/* The excuse lasts, for the base may be back before this copy has stopped. */
	order = local->order;
	order.is_baseless = 1;
	if (!local->order.is_baseless && machine_order(local, &order, &logged))
		return;
	/* Its keeper has one more means when it knows. */
	if (is_stopping && !local->report.is_baseless)
		fact->state = COPY_HALTING;
}
