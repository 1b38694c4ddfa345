/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: sim failover
 *
 * test_plan_sim.c - packages on several nodes, through stale mirrors, lost writes, kills and failures.
 *
 * A run has a storm, then calm in which all must come to rest, then moves by the admin that must come true.
 * tests/sim/package_world.c has the oracles.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "tests/sim/package_world.h"

enum { RUNS = 400, STORM_TICKS = 400, CALM_ROUNDS = 600 };

static struct package_world world, *const w = &world;
static struct sim *const sim = &world.sim;
static struct plan_world seen;
static struct plan plan;
static int is_stormy;
static uint16_t started[WORLD_PACKAGES];
static unsigned met[TURN_GIVE_UP + 1], moves, unrests, clearings, promoted_attaches, revocations;

static const char *const verbs[] = { "",       "start",	 "stop",  "promote", "demote",
				     "detach", "attach", "cycle", "forget",  "give up for" };

/* ---- machines ---- */

static void node_become(unsigned n, enum plan_node_state state, unsigned proven)
{
	static const char *const words[] = { "down",   "up",	  "paused", "detaching",
					     "absent", "leaving", "lost" };

	sim_say(sim, "n%u is %s", n, words[state]);
	if (w->log.nodes[n].state == NODE_DOWN)
		w->log.untold |= 1U << n;
	if (state == NODE_DOWN || state == NODE_LOST)
		w->log.untold &= ~(1U << n);
	w->log.nodes[n] = (struct plan_node){ .state = state, .proven = proven };
	w->log.version++;
}

/* A node holds its lease only until it has forgotten a failed stop. After that its watchdog may be idle. */
static void machine_end(unsigned n)
{
	WORLD_EACH_PACKAGE (p, w)
		if (w->machines[n].keepers[p].has_leftovers)
			w->left[n][p] = LEFT_NOTHING;
	w->machines[n] = (struct package_machine){ 0 };
}

static void machine_die(unsigned n)
{
	machine_end(n);
	node_become(n, NODE_LOST, 0);
}

static int keepers_are_idle(unsigned n)
{
	WORLD_EACH_PACKAGE (p, w)
		if (w->machines[n].keepers[p].has_leftovers ||
		    (w->machines[n].keepers[p].is_left && w->machines[n].keepers[p].has_keeper) ||
		    (w->machines[n].keepers[p].state &&
		     w->machines[n].keepers[p].state != COPY_DETACHED))
			return 0;
	return w->machines[n].stage == WRITE_NONE;
}

/* The next stage on its way back into the cluster. */
static void node_recover(unsigned n)
{
	const struct plan_node *node = &w->log.nodes[n];

	if (node->state == NODE_LOST && !node->proven) {
		node_become(n, NODE_LOST, PROVEN_DATA | PROVEN_ADDRESSES);
	} else if (node->state == NODE_LOST && node->proven != PROVEN_ALL) {
		machine_end(n);
		node_become(n, NODE_LOST, PROVEN_ALL);
	} else if (node->state == NODE_LOST ||
		   (node->state == NODE_LEAVING && keepers_are_idle(n))) {
		w->machines[n].is_on = w->machines[n].is_detaching = 0;
		node_become(n, NODE_DOWN, 0);
	} else if (node->state != NODE_UP && node->state != NODE_LEAVING) {
		w->machines[n].is_on = 1;
		node_become(n, NODE_UP, 0);
	}
}

/* Returns whether it had work. */
static int keeper_go(unsigned p, unsigned n)
{
	static const uint8_t next[COPY_STATES] = { [COPY_STARTING] = COPY_RUNNING,
						   [COPY_PROMOTING] = COPY_PROMOTED,
						   [COPY_DEMOTING] = COPY_RUNNING };
	struct turn_fact *keeper = &w->machines[n].keepers[p];
	uint8_t before = keeper->state;

	keeper->wants_cycle &= before == COPY_RUNNING;
	if (keeper->is_cycling && !keeper->wants_cycle) {
		keeper->is_cycling = before == COPY_RUNNING && chance(700);
		return 1;
	}
	if (!next[before] && before != COPY_HALTING && before != COPY_BLOCKED)
		return 0;
	if (chance(is_stormy && before == COPY_BLOCKED ? 950 : 400))
		return 1;
	keeper->state = next[before];
	if (is_stormy && before == COPY_STARTING && chance(50)) {
		keeper->state = COPY_HALTING;
		keeper->failure = (uint8_t)between(FAILURE_START, FAILURE_START_TIMEOUT);
	} else if (is_stormy && before == COPY_HALTING && chance(80)) {
		keeper->state = COPY_BLOCKED;
		keeper->halt_failure = FAILURE_HALT;
	} else if (is_stormy && before == COPY_HALTING && chance(80)) {
		sim_say(sim, "    p%u leaves something on n%u", p, n);
		keeper->halt_failure = FAILURE_HALT;
		keeper->has_leftovers = 1;
		w->left[n][p] = w->machines[n].is_promoted[p] ? LEFT_PROMOTED : LEFT_COPY;
	} else if (is_stormy && before == COPY_HALTING && p == 0 && w->conf.guards_count &&
		   chance(300)) {
		sim_say(sim, "    p%u gives up its disks on n%u", p, n);
		keeper->halt_failure = FAILURE_HALT;
		keeper->is_left = 1;
		revocations++;
	}
	if (keeper->state <= COPY_RUNNING)
		w->machines[n].is_promoted[p] = 0;
	sim_say(sim, "    p%u on n%u is %s", p, n, copy_state_word(keeper->state));
	return 1;
}

static void keeper_obey(unsigned p, unsigned n, enum turn_action action)
{
	static const struct {
		uint8_t first, last, after;
	} orders[] = {
		[TURN_START] = { COPY_HALTED, COPY_HALTED, COPY_STARTING },
		[TURN_STOP] = { COPY_STARTING, COPY_FAILING, COPY_HALTING },
		[TURN_PROMOTE] = { COPY_RUNNING, COPY_RUNNING, COPY_PROMOTING },
		[TURN_DEMOTE] = { COPY_PROMOTED, COPY_PROMOTED, COPY_DEMOTING },
		[TURN_DETACH] = { COPY_RUNNING, COPY_PROMOTED, COPY_DETACHED },
		[TURN_ATTACH] = { COPY_DETACHED, COPY_DETACHED, COPY_RUNNING },
	};
	struct turn_fact *keeper = &w->machines[n].keepers[p];

	met[action]++;
	if (action == TURN_GIVE_UP) {
		machine_die(n);
	} else if (action == TURN_CYCLE) {
		keeper->wants_cycle = 0;
	} else if (action == TURN_FORGET) {
		keeper->has_keeper = keeper->failure = keeper->halt_failure = 0;
		keeper->has_leftovers = 0;
	} else if (keeper->is_left && action == TURN_START) {
		sim_violated(sim, "p%u starts beside its revoked copy on n%u", p, n);
	} else if (keeper->state == COPY_DETACHED && action == TURN_STOP) {
		sim_violated(sim, "the log has forgotten the detached p%u on n%u", p, n);
	} else if (keeper->state >= orders[action].first && keeper->state <= orders[action].last) {
		keeper->has_keeper = 1;
		keeper->state = orders[action].after;
		w->machines[n].is_promoted[p] |= action == TURN_PROMOTE;
		started[p] |= (action == TURN_START) << (n - 1);
		if (action == TURN_ATTACH && w->machines[n].is_promoted[p]) {
			keeper->state = COPY_PROMOTED;
			promoted_attaches++;
		}
	}
}

/* ---- packaged ---- */

static void see(const struct package_log *log)
{
	seen.conf = &w->conf;
	seen.is_quorate = 1;
	memcpy(seen.nodes, log->nodes, sizeof log->nodes);
	memcpy(seen.states, log->states, sizeof log->states);
	for (unsigned p = 0; p < WORLD_PACKAGES; p++)
		seen.packages[p] = p < w->count ? &w->packages[p] : NULL;
}

/* What does not come back the same from the log would be written for ever. */
static void state_send(const struct package_state *state)
{
	uint8_t bytes[256];
	struct bytes_out out = bytes_out(bytes, sizeof bytes);
	struct bytes_in in = bytes_in(bytes, sizeof bytes);
	struct package_state back;

	state_out(&out, state);
	if (!state_in(&in, &back) || memcmp(&back, state, sizeof back) != 0)
		sim_violated(sim, "the log changes a state");
}

static void turn_take(unsigned n)
{
	static struct turn turn;
	struct package_machine *m = &w->machines[n];
	char text[PLAN_TEXT_BYTES];

	if (!is_stormy || chance(800))
		m->mirror = w->log;
	see(&m->mirror);
	turn.self = n;
	turn.may_start = !(m->mirror.untold & ~(1U << n));
	turn.waiting = (uint16_t)((m->mirror.untold & ~(1U << n)) >> 1);
	turn.is_first = m->mirror.untold >> n & 1;
	turn.is_detaching = m->is_detaching;
	memcpy(turn.facts, m->keepers, sizeof m->keepers);
	plan_turn(&seen, &turn, &plan);
	WORLD_EACH_PACKAGE (p, w)
		state_send(&seen.states[p]);
	m->write = m->mirror;
	m->write.untold &= ~(1U << n);
	memcpy(m->write.states, seen.states, sizeof m->write.states);
	memcpy(m->actions, turn.actions, sizeof m->actions);
	if (m->write.untold != m->mirror.untold ||
	    memcmp(m->write.states, m->mirror.states, sizeof m->write.states) != 0)
		m->stage = WRITE_SENT;
	WORLD_EACH_PACKAGE (p, w) {
		if (turn.actions[p])
			m->stage = WRITE_SENT;
		if (!turn.actions[p] || !turn.is_step[p])
			continue;
		sim_say(sim, "n%u would %s p%u: %s", n, verbs[turn.actions[p]], p,
			plan_say(&seen, p, turn.reasons[p], text));
		if (!text[0] || strstr(text, "removed"))
			sim_violated(sim, "a step has no reason");
	}
}

static void write_arrive(unsigned n)
{
	struct package_machine *m = &w->machines[n];

	m->stage = WRITE_NONE;
	if (m->write.version != w->log.version || w->log.nodes[n].state == NODE_LOST)
		return;
	w->log = m->write;
	w->log.version++;
	m->stage = WRITE_COMMITTED;
	WORLD_EACH_PACKAGE (p, w)
		package_world_judge_action(w, p, n, m->actions[p]);
}

/* One stage of its turn, and time for its keepers. Returns whether there was work. */
static int machine_go(unsigned n)
{
	struct package_machine *m = &w->machines[n];
	int is_busy = m->stage != WRITE_NONE;

	sim_go(sim, sim->now_ns + MONO_NS_PER_MS);
	/* A write or its answer is lost, or packaged is killed. */
	if (!m->is_on || w->log.nodes[n].state == NODE_ABSENT || (is_stormy && chance(80))) {
		m->stage = WRITE_NONE;
	} else if (m->stage == WRITE_COMMITTED) {
		m->stage = WRITE_NONE;
		WORLD_EACH_PACKAGE (p, w)
			if (m->actions[p])
				keeper_obey(p, n, m->actions[p]);
		package_world_judge(w);
	} else if (m->stage == WRITE_SENT) {
		write_arrive(n);
	} else {
		turn_take(n);
	}
	WORLD_EACH_PACKAGE (p, w)
		is_busy |= keeper_go(p, n);
	return is_busy || m->stage != WRITE_NONE;
}

/* ---- the weather ---- */

static void ask(unsigned p, unsigned n)
{
	sim_say(sim, "the admin asks for p%u on n%u", p, n);
	WORLD_EACH_NODE (m, w)
		w->log.states[p].copies[m].is_asked = m == n;
	w->log.version++;
}

/* The admin knows only what the log tells. Returns whether there was work. */
static int leftovers_clear(unsigned p, unsigned n)
{
	if (!w->log.states[p].copies[n].has_leftovers)
		return 0;
	sim_say(sim, "the admin clears away what p%u has left on n%u", p, n);
	w->left[n][p] = LEFT_NOTHING;
	w->log.states[p].copies[n].has_leftovers = 0;
	w->log.version++;
	clearings++;
	return 1;
}

static void flags_change(unsigned p, unsigned n)
{
	struct package_state *state = &w->log.states[p];

	state->is_enabled = chance(700);
	state->is_halted = chance(150);
	state->is_maintained = chance(150);
	state->copies[n].is_disabled = chance(200);
	state->copies[n].failures = 0;
	leftovers_clear(p, n);
	w->log.version++;
	sim_say(sim, "p%u: enabled %d, halted %d, maintained %d, disabled on n%u %d", p,
		state->is_enabled, state->is_halted, state->is_maintained, n,
		state->copies[n].is_disabled);
}

static void trouble(unsigned p, unsigned n)
{
	struct turn_fact *keeper = &w->machines[n].keepers[p];
	unsigned kind = dice(12);

	if (kind < 3 && w->log.nodes[n].state != NODE_DOWN && w->log.nodes[n].state != NODE_LOST) {
		w->machines[n].is_detaching = chance(200);
		node_become(n, kind ? between(NODE_PAUSED, NODE_LOST) : NODE_LOST, 0);
	} else if (kind == 3 && keeper->state == COPY_RUNNING && chance(500)) {
		sim_say(sim, "p%u is to restart an agent on n%u", p, n);
		keeper->wants_cycle = keeper->is_cycling = 1;
	} else if (kind < 6 && keeper->state >= COPY_RUNNING && keeper->state <= COPY_DEMOTING) {
		sim_say(sim, "p%u fails on n%u", p, n);
		keeper->state = COPY_FAILING;
		keeper->failure = FAILURE_SERVICE;
	} else if (kind == 6) {
		keeper->lacks = keeper->lacks ? 0
					      : (uint8_t)between(FAILURE_NETWORK, FAILURE_VALUE);
		sim_say(sim, "p%u lacks on n%u: %s", p, n, failure_word(keeper->lacks));
	} else if (kind == 7 || kind == 8) {
		flags_change(p, n);
	} else if (kind == 9) {
		ask(p, n);
	} else {
		WORLD_EACH_PACKAGE (q, w) {
			w->machines[n].keepers[q].can_promote = chance(900);
			w->machines[n].keepers[q].promotion = (int32_t)dice(100);
		}
	}
}

/* The operator knows that the machine has rebooted. Returns whether there was work. */
static int unseen_forget(unsigned n)
{
	int is_busy = 0;

	WORLD_EACH_PACKAGE (p, w) {
		struct copy *copy = &w->log.states[p].copies[n];

		if (!copy->is_unseen)
			continue;
		sim_say(sim, "the operator vouches for the end of p%u on n%u", p, n);
		copy->state = COPY_HALTED;
		copy->is_unseen = 0;
		w->log.version++;
		is_busy = 1;
	}
	return is_busy;
}

static void calm(void)
{
	sim_say(sim, "calm");
	for (int round = 0; round < CALM_ROUNDS && !sim->violation[0]; round++) {
		unsigned first = dice(w->nodes);
		int is_busy = 0;

		WORLD_EACH_NODE (i, w) {
			unsigned n = 1 + (first + i) % w->nodes;

			w->machines[n].is_detaching = 0;
			if (w->machines[n].keepers[0].is_left && chance(100))
				machine_die(n);
			is_busy |= w->machines[n].keepers[0].is_left;
			is_busy |= w->log.nodes[n].state != NODE_UP;
			node_recover(n);
			is_busy |= unseen_forget(n);
			WORLD_EACH_PACKAGE (p, w)
				is_busy |= leftovers_clear(p, n);
			is_busy |= machine_go(n);
			if (w->machines[n].stage)
				machine_go(n);
		}
		if (is_busy)
			continue;
		if (plan.steps_count)
			sim_violated(sim, "a step of p%u waits for ever", plan.steps[0].package);
		unrests += (unsigned)plan.is_restless;
		package_world_judge_rest(w);
		return;
	}
	sim_violated(sim, "the packages do not come to rest");
}

/* What the preview promises for the package, and for what needs it on its node, must happen. */
static void move(unsigned p, unsigned n)
{
	unsigned promised = 0, resets = met[TURN_GIVE_UP];

	if (plan.is_restless || w->packages[p].copies > 1 || w->machines[n].keepers[p].state)
		return;
	ask(p, n);
	see(&w->log);
	plan_make(&seen, &plan);
	if (!(plan.targets[p] >> (n - 1) & 1) && plan.steps_count)
		sim_violated(sim, "a request in vain disturbs p%u", plan.steps[0].package);
	WORLD_EACH_PACKAGE (q, w) {
		const struct package *it = &w->packages[q];
		int follows = it->copies == 1 && it->dependencies_count == 1 &&
			      it->dependencies[0].package == w->packages[p].name &&
			      it->dependencies[0].condition == NEEDS_UP &&
			      it->dependencies[0].location == ON_SAME_NODE;

		if ((q == p || follows) && plan.targets[q] >> (n - 1) & 1 &&
		    !w->machines[n].keepers[q].state)
			promised |= 1U << q;
	}
	moves += promised != 0;
	memset(started, 0, sizeof started);
	calm();
	WORLD_EACH_PACKAGE (q, w)
		if (promised >> q & 1 && !(started[q] >> (n - 1) & 1) &&
		    resets == met[TURN_GIVE_UP])
			sim_violated(sim, "p%u has never started on n%u", q, n);
}

static void play(uint64_t)
{
	package_world_begin(w);
	w->log.version = 1;
	is_stormy = 1;
	for (int tick = 0; tick < STORM_TICKS && !sim->violation[0]; tick++) {
		unsigned n = 1 + dice(w->nodes);

		if (chance(50))
			trouble(dice(w->count), n);
		if (chance(120))
			node_recover(n);
		machine_go(n);
	}
	is_stormy = 0;
	calm();
	WORLD_EACH_NODE (n, w)
		if (!sim->violation[0])
			move(dice(w->count), n);
	sim_end(sim);
}

static void no_seed_breaks_a_rule(void **)
{
	sim_play(sim, RUNS, play);
	if (sim_runs(RUNS) < RUNS)
		return;
	for (unsigned action = TURN_START; action <= TURN_GIVE_UP; action++)
		assert_true(met[action] >= 20);
	assert_true(moves >= 100);
	assert_true(clearings >= 20);
	assert_true(revocations >= 10);
	assert_true(promoted_attaches >= 3);
	/* Packages come to rest by their own choice, but for rare tangles. */
	assert_true(unrests <= sim_runs(RUNS) / 2000);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(no_seed_breaks_a_rule) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
