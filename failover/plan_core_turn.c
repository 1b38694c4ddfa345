/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * plan_core_turn.c - reports become states, and ready steps are claimed; see plan_core_turn.h.
 */
#include "failover/plan_core_turn.h"

#include <string.h>

#include "failover/plan_core_parts.h"

/* ---- the failure matrix ---- */

static const struct consequence {
	int counts;   /* towards the threshold of this node */
	int bars;     /* this node, at once */
	int disables; /* auto_run */
	int resets;   /* the node, with node_fail_fast_enabled */
} matrix[FAILURES] = {
	[FAILURE_SERVICE] = { .counts = 1 },
	[FAILURE_START] = { .disables = 1 },
	[FAILURE_START_HERE] = { .bars = 1, .resets = 1 },
	[FAILURE_START_TIMEOUT] = { .disables = 1, .resets = 1 },
	[FAILURE_HALT] = { .disables = 1 },
	[FAILURE_HALT_TIMEOUT] = { .disables = 1, .resets = 1 },
	[FAILURE_NETWORK] = { .resets = 1 },
	[FAILURE_VALUE] = { .resets = 1 },
	[FAILURE_ADDRESS] = { .bars = 1 }, /* its cause is on the network, or passes */
	[FAILURE_LOCK] = { .bars = 1 },	   /* the lock disk is the same after a reset */
};

static void failure_count(const struct package *package, struct package_state *state,
			  struct copy *copy, uint8_t failure, int has_leftovers)
{
	const struct consequence *it = &matrix[failure];

	if (failure)
		copy->failure = failure;
	/* S11: what may be left here keeps the package from starting elsewhere, in maintenance too. */
	if (state->is_maintained && !(it->disables && has_leftovers))
		return;
	if (it->counts && copy->failures < COPY_BARRED - 1)
		copy->failures++;
	if (it->bars || (it->disables && package->type != PACKAGE_FAILOVER))
		copy->failures = COPY_BARRED;
	else if (it->disables)
		state->is_enabled = 0;
	/* That also ends a move which was under way. */
	for (unsigned n = 1;
	     it->disables && package->type == PACKAGE_FAILOVER && n <= CLUSTER_NODES_MAX; n++)
		state->copies[n].is_asked = 0;
}

/* The end of all other resources is proven. Nobody knows what a script has left behind. */
static int has_script(const struct package *package)
{
	for (unsigned r = 0; r < package->resources_count; r++)
		if (package->resources[r].kind == RESOURCE_SCRIPT ||
		    package->resources[r].kind == RESOURCE_PRE_SCRIPT)
			return 1;
	return 0;
}

/* Of a copy that has ended. Returns whether it may have left something. */
static int leftovers_count(const struct package *package, struct package_state *state,
			   struct copy *copy, const struct turn_fact *fact)
{
	if (!(fact->has_leftovers || (fact->halt_failure && has_script(package))))
		return 0;
	failure_count(package, state, copy, fact->halt_failure, 1);
	copy->has_leftovers = 1;
	return 1;
}

static int is_fatal(const struct package *package, const struct turn_fact *fact)
{
	const uint8_t failure = fact->is_baseless || fact->is_spared ? FAILURE_NONE : fact->failure;
	const uint8_t halt_failure = fact->is_halt_spared ? FAILURE_NONE : fact->halt_failure;

	/* The operator has seen that failure, perhaps long ago. */
	if (fact->is_by_hand)
		return 0;
	return (fact->state == COPY_BLOCKED && !package->blocks) ||
	       (failure == FAILURE_SERVICE && fact->fails_fast) ||
	       (package->node_fails_fast &&
		(matrix[failure].resets || matrix[halt_failure].resets));
}

/* A reset heals neither what cannot start, nor what has cost this node a reset before. Without the bar, which outlasts
 * the reset, such a package would reset its nodes in turn for ever. */
static void reset_count(struct copy *copy, const struct turn_fact *fact)
{
	if (copy->has_reset || fact->failure == FAILURE_START ||
	    fact->failure == FAILURE_START_HERE || fact->failure == FAILURE_START_TIMEOUT)
		copy->failures = COPY_BARRED;
	copy->has_reset = 1;
}

/* ---- reports ---- */

static void copy_follow_node(struct copy *copy, enum plan_node_state node)
{
	/* A node that has halted in order still has what a failed stop has left. So may a lost one: leftovers rest on no
	 * lease, so its watchdog may have been idle. */
	const int keeps_failure = copy->has_leftovers || (node == NODE_DOWN && !copy->state &&
							  (copy->failure == FAILURE_HALT ||
							   copy->failure == FAILURE_HALT_TIMEOUT));

	if (copy->state == COPY_DETACHED)
		return;
	if (node == NODE_DOWN || node == NODE_LOST)
		*copy = (struct copy){ .state = node == NODE_LOST && copy->state ? COPY_LOST
										 : COPY_HALTED,
				       .failure = keeps_failure ? copy->failure : FAILURE_NONE,
				       .failures = copy_is_barred_by_reset(copy) ? COPY_BARRED : 0,
				       .has_reset = copy->has_reset,
				       .has_leftovers = copy->has_leftovers,
				       .is_revoked = copy->is_revoked,
				       .is_disabled = copy->is_disabled,
				       .is_halted = copy->is_halted };
	else if (copy->state == COPY_LOST)
		copy->state = COPY_HALTED;
}

/* The planner would stop an attached copy for those that are unseen. */
static int is_displaced(const struct package *package, const struct package_state *state)
{
	unsigned unseen = 0;

	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++)
		unseen += state->copies[n].is_unseen;
	return unseen >= package->copies;
}

static enum turn_action detached_report(struct copy *copy, const struct turn *turn,
					const struct turn_fact *fact, enum plan_node_state node,
					int must_wait)
{
	/* An operator has declared it ended, so it may run elsewhere by now. */
	if (!fact->is_by_hand && (copy->state == COPY_HALTED || copy->state == COPY_HALTING)) {
		copy->state = COPY_HALTING;
		return TURN_STOP;
	}
	/* S5: the order may never be given. Until it is, the end of this node proves nothing of the copy. */
	copy->state = COPY_DETACHED;
	if (fact->is_by_hand || turn->is_detaching || node == NODE_LEAVING || fact->must_rest ||
	    must_wait)
		return TURN_NOTHING;
	return TURN_ATTACH;
}

/* S5: the order to attach is given, but the end of this node still proves nothing of the copy. The planner leaves a detached
 * copy alone, so its stop is decided here. */
static enum turn_action attaching_report(struct copy *copy, const struct turn_fact *fact,
					 enum plan_node_state node)
{
	const int is_declared_ended = copy->state == COPY_HALTED || copy->state == COPY_HALTING;

	copy->state = is_declared_ended ? COPY_HALTING : COPY_DETACHED;
	if (fact->state == COPY_HALTING || fact->state == COPY_BLOCKED)
		return TURN_NOTHING;
	return is_declared_ended || fact->state == COPY_FAILING || node == NODE_LEAVING
		       ? TURN_STOP
		       : TURN_NOTHING;
}

static enum turn_action own_report(struct plan_world *world, const struct turn *turn, unsigned p)
{
	const struct package *package = world->packages[p];
	const struct turn_fact *fact = &turn->facts[p];
	struct package_state *state = &world->states[p];
	struct copy *copy = &state->copies[turn->self];
	const int is_counted = copy->state >= COPY_FAILING && copy->state <= COPY_BLOCKED &&
			       copy->failure == fact->failure;
	const int is_excused = fact->is_baseless && !fact->has_leftovers;
	/* The log may never have heard of a copy that ran by hand. */
	const int has_ended = !fact->state && (copy->state || fact->is_by_hand);

	copy->lacks = fact->lacks;
	copy->can_promote = fact->can_promote;
	copy->is_role_unsure = fact->is_role_unsure;
	copy->is_cycling = fact->is_cycling;
	copy->is_untold &= fact->state && !fact->is_maintained;
	copy->promotion = fact->promotion;
	copy->is_revoked = fact->is_left && (copy->is_revoked || has_ended);
	if (fact->is_forgiven && !copy_is_barred_by_reset(copy))
		copy->failures = 0;
	/* S12: this machine has rebooted, or it is a clone and the original runs on. Only an operator knows which. */
	copy->is_unseen = copy->state == COPY_DETACHED && !fact->has_keeper;
	if (copy->is_unseen)
		return TURN_NOTHING;
	if (fact->state == COPY_DETACHED || (fact->is_by_hand && fact->state))
		return detached_report(copy, turn, fact, world->nodes[turn->self].state,
				       is_displaced(package, state));
	/* S5: this comes before a reset, which may be late. Time must prove nothing of the copy meanwhile. */
	if (fact->is_unleased && fact->state)
		return attaching_report(copy, fact, world->nodes[turn->self].state);
	if (copy->state && !state->is_maintained && is_fatal(package, fact)) {
		if (copy->state != COPY_BLOCKED)
			reset_count(copy, fact);
		copy->state = COPY_BLOCKED;
		copy->failure = fact->halt_failure ?: fact->failure;
		return TURN_GIVE_UP;
	}
	/* It counts before the copy has stopped, so that the plan shows at once where it goes. */
	if ((has_ended || (copy->state && fact->state == COPY_FAILING)) && !is_counted &&
	    !is_excused)
		failure_count(package, state, copy, fact->failure, fact->has_leftovers);
	/* Without leftovers a failed halt bars nothing, but last writes may be lost. */
	if (has_ended && !leftovers_count(package, state, copy, fact) && !copy->failure &&
	    !is_excused)
		copy->failure = fact->halt_failure;
	if (copy->state && !fact->state && fact->is_revoked && !state->is_maintained)
		reset_count(copy, fact);
	else if (copy->state && !fact->state && fact->has_keeper)
		copy->has_reset = 0;
	/* The wish stands until a keeper is there, for a start may be lost with its answer. */
	if (copy->state && fact->has_keeper && copy->state != COPY_HALTING &&
	    copy->state != COPY_FAILING)
		copy->is_asked = 0;
	copy->state = fact->state;
	if (turn->is_detaching && copy_is_steady(fact->state)) {
		copy->state = COPY_DETACHED;
		return TURN_DETACH;
	}
	return fact->has_keeper && !fact->state ? TURN_FORGET : TURN_NOTHING;
}

/* ---- the order of stops during an attach ----
 *
 * The log says DETACHED until the attach is over, so the planner neither stops such a copy nor waits for it. */

/* Does the copy of `user` on this node rest on that of `base`, and is it the cluster's to stop? */
static int rests_on(const struct plan_world *world, const struct turn *turn, unsigned user,
		    unsigned base)
{
	const struct package *package = world->packages[user];
	const struct turn_fact *fact = &turn->facts[user];

	if (!package || !fact->state || fact->state == COPY_BLOCKED || fact->is_by_hand ||
	    turn->actions[user] == TURN_DETACH ||
	    (fact->state == COPY_DETACHED && turn->actions[user] != TURN_ATTACH) ||
	    (world->states[user].is_maintained && world->nodes[turn->self].state != NODE_LEAVING))
		return 0;
	for (unsigned d = 0; d < package->dependencies_count; d++) {
		const struct package_dependency *it = &package->dependencies[d];

		if (it->condition != NEEDS_DOWN &&
		    strcmp(it->package, world->packages[base]->name) == 0 &&
		    (it->location == ON_SAME_NODE ||
		     world->packages[base]->type == PACKAGE_FAILOVER))
			return 1;
	}
	return 0;
}

/* Stop what rests on `base`, from the top down. Returns whether `base` must wait. `is_planned`: the planner has waited for
 * those that it can stop. `seen` has the packages that were dealt with in this turn. */
static int users_stop(struct plan_world *world, struct turn *turn, unsigned base, int is_planned,
		      uint8_t *seen)
{
	int has_users = 0;

	for (unsigned p = 0; p < PACKAGES_MAX; p++) {
		struct copy *copy = &world->states[p].copies[turn->self];

		if ((is_planned && copy->state != COPY_DETACHED) || !rests_on(world, turn, p, base))
			continue;
		has_users = 1;
		if (seen[p] || turn->actions[p] || turn->facts[p].state == COPY_HALTING)
			continue;
		seen[p] = 1;
		if (users_stop(world, turn, p, 0, seen))
			continue;
		if (copy->state != COPY_DETACHED)
			copy->state = COPY_HALTING;
		turn->actions[p] = TURN_STOP;
		turn->is_step[p] = 1;
		turn->reasons[p] = because(WHY_NEED_STOPS, turn->self, base);
	}
	return has_users;
}

/* ---- a base that cycles ---- */

static int has_dependant_here(const struct plan_world *world, const struct turn *turn,
			      unsigned base)
{
	for (unsigned p = 0; p < PACKAGES_MAX; p++)
		if (world->packages[p] &&
		    (rests_on(world, turn, p, base) || turn->facts[p].state == COPY_BLOCKED) &&
		    package_runs_with(world->packages[p], world->packages[base]->name))
			return 1;
	return 0;
}

/* The planner stops its dependants, and keeps them down. */
static void cycles_claim(const struct plan_world *world, struct turn *turn)
{
	for (unsigned p = 0; p < PACKAGES_MAX; p++)
		if (world->packages[p] && turn->facts[p].wants_cycle && !turn->actions[p] &&
		    !has_dependant_here(world, turn, p))
			turn->actions[p] = TURN_CYCLE;
}

/* ---- steps ---- */

/* Is one of the targets still without a copy? */
static int has_successor(const struct package_state *state, uint16_t targets)
{
	EACH_NODE (n, targets)
		if (state->copies[n].state == COPY_HALTED)
			return 1;
	return 0;
}

static enum turn_action stop_claim(struct plan_world *world, const struct turn_fact *fact,
				   const struct plan_step *step, uint16_t targets)
{
	const struct package *package = world->packages[step->package];
	struct package_state *state = &world->states[step->package];
	struct copy *copy = &state->copies[step->node];
	const int is_leaving = world->nodes[step->node].state == NODE_LEAVING;
	const int has_failed = copy->state == COPY_FAILING;
	/* The write of an earlier turn may have landed, and its answer not. */
	const int is_counted = copy->has_reset && copy->failure == copy->lacks;

	copy->state = COPY_HALTING;
	if (!copy->lacks || has_failed || is_leaving || state->is_halted || copy->is_halted ||
	    state->is_maintained || fact->is_baseless)
		return TURN_STOP;
	/* A network that is down makes it leave only for another node. So this stop has another cause. */
	if (copy->lacks == FAILURE_NETWORK && !has_successor(state, targets))
		return TURN_STOP;
	copy->failure = copy->lacks;
	if (copy->lacks == FAILURE_NETWORK && fact->lacks_only_link)
		return TURN_STOP;
	if (!package->node_fails_fast || !matrix[copy->lacks].resets || fact->is_lack_old ||
	    fact->is_spared)
		return TURN_STOP;
	if (!is_counted)
		reset_count(copy, fact);
	return TURN_GIVE_UP;
}

static enum turn_action step_claim(struct plan_world *world, const struct turn *turn,
				   const struct plan_step *step, uint16_t targets)
{
	const struct turn_fact *fact = &turn->facts[step->package];
	struct package_state *state = &world->states[step->package];
	struct copy *copy = &state->copies[turn->self];

	if (!step->is_ready && !(step->action == PLAN_STOP && fact->is_overdue))
		return TURN_NOTHING;
	switch (step->action) {
	case PLAN_START:
		if (!turn->may_start || turn->is_detaching || fact->must_rest)
			return TURN_NOTHING;
		copy->state = COPY_STARTING;
		copy->failure = FAILURE_NONE;
		state->last_node = (uint8_t)turn->self;
		return TURN_START;
	case PLAN_STOP:
		return stop_claim(world, fact, step, targets);
	case PLAN_PROMOTE:
		if (!turn->may_start)
			return TURN_NOTHING;
		copy->state = COPY_PROMOTING;
		return TURN_PROMOTE;
	case PLAN_DEMOTE:
		copy->state = COPY_DEMOTING;
		return TURN_DEMOTE;
	default:
		return TURN_NOTHING;
	}
}

/* ---- nothing stops to make way for a start that must wait ---- */

/* Note this node's steps that would also be due if the waiting nodes were paused: a bit for each enum plan_action. */
static void dues_find(struct plan_world *world, const struct turn *turn, struct plan *plan,
		      uint8_t dues[PACKAGES_MAX])
{
	uint16_t paused = 0;

	EACH_NODE (n, turn->waiting)
		paused |= world->nodes[n].state == NODE_UP ? node_bit(n) : 0;
	memset(dues, paused ? 1 << PLAN_START | 1 << PLAN_PROMOTE | 1 << PLAN_FENCE : UINT8_MAX,
	       PACKAGES_MAX);
	if (!paused)
		return;
	EACH_NODE (n, paused)
		world->nodes[n].state = NODE_PAUSED;
	plan_make(world, plan);
	EACH_NODE (n, paused)
		world->nodes[n].state = NODE_UP;
	for (size_t i = 0; i < plan->steps_count; i++)
		if (plan->steps[i].node == turn->self)
			dues[plan->steps[i].package] |= 1 << plan->steps[i].action;
}

static void undue_drop(struct plan *plan, unsigned self, const uint8_t dues[PACKAGES_MAX])
{
	size_t kept = 0;

	for (size_t i = 0; i < plan->steps_count; i++) {
		const struct plan_step step = plan->steps[i];

		if (step.node != self || dues[step.package] >> step.action & 1)
			plan->steps[kept++] = step;
	}
	plan->steps_count = kept;
}

/* ---- unrest (plan_core_unrest.c) ---- */

static int has_gone_down(const struct copy *copy, const struct turn_fact *fact)
{
	return !fact->failure && ((copy->state == COPY_HALTING && fact->state == COPY_HALTED) ||
				  (copy->state == COPY_DEMOTING && fact->state == COPY_RUNNING));
}

static int is_at_rest(const struct plan_world *world, const struct plan *plan)
{
	const unsigned passing = 1 << COPY_STARTING | 1 << COPY_PROMOTING | 1 << COPY_DEMOTING |
				 1 << COPY_HALTING;

	for (unsigned p = 0; p < PACKAGES_MAX; p++)
		for (unsigned n = 1; world->packages[p] && n <= CLUSTER_NODES_MAX; n++)
			if (passing >> world->states[p].copies[n].state & 1)
				return 0;
	return !plan->steps_count;
}

static void unrest_count(struct plan_world *world, const struct plan *plan,
			 const uint8_t *went_down)
{
	const int is_over = !plan->is_restless && is_at_rest(world, plan);

	for (unsigned p = 0; p < PACKAGES_MAX; p++) {
		struct package_state *state = &world->states[p];

		if (state->circumstances != plan->circumstances)
			state->unrest = 0;
		state->unrest = is_over ? 0 : state->unrest + went_down[p];
		state->circumstances = state->unrest ? plan->circumstances : 0;
	}
}

/* ---- when every node has failed ---- */

uint32_t plan_retry_pause_ms(unsigned failures_in_row)
{
	constexpr uint32_t FIRST_MS = 5'000;
	constexpr uint32_t LONGEST_MS = PACKAGE_FAILURE_WINDOW_MS / 2;
	uint32_t pause_ms = FIRST_MS;

	for (unsigned i = 1; i < failures_in_row && pause_ms < LONGEST_MS; i++)
		pause_ms *= 2;
	return pause_ms < LONGEST_MS ? pause_ms : LONGEST_MS;
}

/* Forget this node's failures of each package that should run, and for which the plan has no
 * node. Returns whether it has forgotten any. */
static bool stranded_retry(struct plan_world *world, const struct turn *turn,
			   const struct plan *plan)
{
	bool has_forgotten = false;

	for (unsigned p = 0; p < PACKAGES_MAX; p++) {
		struct package_state *state = &world->states[p];
		struct copy *copy = &state->copies[turn->self];

		if (!world->packages[p] || !turn->facts[p].may_retry || plan->targets[p] ||
		    !state->is_enabled || state->is_halted || state->is_maintained ||
		    copy->state != COPY_HALTED || !copy->failures || copy_is_barred_by_reset(copy))
			continue;
		copy->failures = 0;
		has_forgotten = true;
	}
	return has_forgotten;
}

/* ---- the turn ---- */

void plan_join(struct plan_world *world, unsigned node)
{
	for (unsigned p = 0; p < PACKAGES_MAX; p++) {
		struct package_state *state = &world->states[p];
		const uint8_t copy = state->copies[node].state;

		if (state->last_node == node && (copy == COPY_HALTED || copy == COPY_LOST))
			state->last_node = 0;
	}
}

void plan_turn(struct plan_world *world, struct turn *turn, struct plan *plan)
{
	const enum plan_node_state own = world->nodes[turn->self].state;
	uint8_t went_down[PACKAGES_MAX] = { 0 }, seen[PACKAGES_MAX] = { 0 }, dues[PACKAGES_MAX];

	memset(turn->actions, 0, sizeof turn->actions);
	memset(turn->is_step, 0, sizeof turn->is_step);
	for (unsigned p = 0; p < PACKAGES_MAX; p++) {
		if (!world->packages[p])
			continue;
		for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++)
			copy_follow_node(&world->states[p].copies[n], world->nodes[n].state);
		went_down[p] = own != NODE_LEAVING &&
			       has_gone_down(&world->states[p].copies[turn->self], &turn->facts[p]);
		/* S12: a machine that has rebooted cannot vouch for its former self. */
		if (own != NODE_LOST && own != NODE_DOWN) {
			turn->actions[p] = (uint8_t)own_report(world, turn, p);
		} else if (turn->facts[p].is_by_hand && turn->facts[p].state) {
			world->states[p].copies[turn->self].state = COPY_DETACHED;
			world->states[p].copies[turn->self].is_unseen = 0;
		}
	}
	for (unsigned p = 0; p < PACKAGES_MAX; p++)
		if (turn->actions[p] == TURN_STOP &&
		    world->states[p].copies[turn->self].state == COPY_DETACHED &&
		    users_stop(world, turn, p, 0, seen))
			turn->actions[p] = TURN_NOTHING;
	if (turn->is_first)
		plan_join(world, turn->self);
	dues_find(world, turn, plan, dues);
	plan_make(world, plan);
	if (stranded_retry(world, turn, plan)) {
		dues_find(world, turn, plan, dues);
		plan_make(world, plan);
	}
	unrest_count(world, plan, went_down);
	undue_drop(plan, turn->self, dues);
	for (size_t i = 0; i < plan->steps_count; i++) {
		const struct plan_step *step = &plan->steps[i];

		if (step->node != turn->self || turn->actions[step->package])
			continue;
		if (step->action == PLAN_STOP && step->is_ready &&
		    users_stop(world, turn, step->package, 1, seen) &&
		    !turn->facts[step->package].is_overdue)
			continue;
		turn->actions[step->package] = (uint8_t)step_claim(world, turn, step,
								   plan->targets[step->package]);
		turn->is_step[step->package] = 1;
		turn->reasons[step->package] = step->reason;
	}
	cycles_claim(world, turn);
	/* A wish that cannot come true now must not surprise anybody later. Its node may take no turn until then. */
	for (unsigned p = 0; p < PACKAGES_MAX; p++) {
		for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++)
			if (!(plan->targets[p] >> (n - 1) & 1))
				world->states[p].copies[n].is_asked = 0;
		/* Each partner gets a wish of its own. So a move lasts until the last of them has started. */
		if (plan->dragged_to[p])
			world->states[p].copies[plan->dragged_to[p]].is_asked = 1;
	}
}
