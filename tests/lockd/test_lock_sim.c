/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_lock_sim.c - named locks of four nodes under random faults: lockd killed, paused, restarted,
 * machines reset, replaced, cloned and stopped with their clocks, disks lost, claims lost and decided late, commands that heed nothing,
 * commands that cannot be killed.
 *
 * The oracles are the world's (tests/sim/lock_world.h). In the end all faults cease, and whoever waits
 * gets its lock.
 *
 * LINK: sim lockd base
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "tests/sim/lock_world.h"

enum { RUNS = 60, GUARDED_RUNS = 45, RESTART_RUNS = 10, VIEW_RUNS = 20 };
enum { STORM_MS = 12000, CALM_MS = 9000 };

static struct lw_world world;
/* What happened in all runs: a simulation in which nothing happens proves nothing. */
static unsigned grants, breaks, lost, resets, ejections, exclusions;
static int is_guarded; /* all nodes want the lock with the data disks */

static unsigned any_node(void)
{
	return 1 + dice(LW_NODES);
}

static const char *any_name(void)
{
	static const char *const names[] = { "a", "b", "c", "disk/1", "disk/2" };

	return is_guarded ? "db" : names[dice(sizeof names / sizeof names[0])];
}

static void any_ask(unsigned node)
{
	lw_ask(&world, node, any_name(), dice(3) ? -1 : (int64_t)dice(800), 1 + dice(600),
	       dice(4) == 0, dice(40) == 0);
}

static void any_event(void)
{
	unsigned node = any_node();

	switch (dice(40)) {
	case 0:
		lw_kill(&world, node);
		break;
	case 1:
	case 2:
	case 3:
		lw_restart(&world, node);
		break;
	case 4:
	case 5:
		lw_boot(&world, node);
		break;
	case 6:
		lw_reset(&world, node);
		break;
	case 7:
		lw_pause(&world, node, dice(2500));
		break;
	case 8:
	case 9:
		lw_disk(&world, node, 0);
		break;
	case 10:
	case 11:
	case 12:
	case 13:
		lw_disk(&world, node, 1);
		break;
	case 14:
	case 15:
		lw_vanish(&world, node, any_name());
		break;
	case 16:
		lw_break(&world, node, any_name(), 0);
		break;
	case 17:
		if (dice(3) == 0)
			lw_stop(&world, node);
		break;
	case 18:
		if (dice(2))
			lw_replace(&world, node);
		else
			lw_clone(&world, node);
		break;
	case 19:
		lw_freeze(&world, node, dice(4000));
		break;
	default:
		any_ask(node);
	}
}

static void storm(void)
{
	while (sim_ms(&world.sim) < STORM_MS && !world.sim.violation[0]) {
		lw_run(&world, sim_ms(&world.sim) + 1 + dice(60));
		any_event();
	}
}

/* All that was broken is well again; every command ends, and what was asked for is got. */
static void calm(void)
{
	world.faults = (struct lw_faults){ .latency_ms = 5 };
	for (unsigned i = 1; i <= LW_NODES; i++) {
		lw_disk(&world, i, 1);
		world.nodes[i - 1].hardware.paused_until_ns =
			world.nodes[i - 1].hardware.frozen_until_ns;
		for (size_t a = 0; a < LW_ASKS; a++)
			world.nodes[i - 1].asks[a].stuck = 0;
	}
	for (size_t i = 0; i < LW_PROCESSES; i++) {
		world.processes[i].stuck = 0;
		if (world.processes[i].ends_ms > sim_ms(&world.sim) + 1000)
			world.processes[i].ends_ms = sim_ms(&world.sim) + 1000;
	}
	for (int64_t until = sim_ms(&world.sim) + CALM_MS;
	     sim_ms(&world.sim) < until && !world.sim.violation[0];) {
		for (unsigned i = 1; i <= LW_NODES; i++) {
			lw_boot(&world, i);
			lw_restart(&world, i);
		}
		lw_run(&world, sim_ms(&world.sim) + 100);
	}
}

static void settled(void)
{
	for (unsigned i = 0; i < LW_NODES; i++) {
		for (size_t a = 0; a < LW_ASKS; a++)
			if (world.nodes[i].asks[a].in_use)
				sim_violated(&world.sim, "node %u still waits for %s", i + 1,
					     world.nodes[i].asks[a].name);
		if (lock_core_is_busy(&world.nodes[i].core))
			sim_violated(&world.sim, "node %u is still busy", i + 1);
	}
}

static const struct lw_faults moods[] = {
	{ .latency_ms = 5 },
	{ .latency_ms = 20, .claim_lost = 100, .claim_late = 500, .unshown = 200 },
	{ .latency_ms = 80,
	  .claim_lost = 300,
	  .claim_late = 800,
	  .unshown = 500,
	  .read_fails = 200 },
};

static void run_one(uint64_t seed)
{
	lw_init(&world, LW_NODES, seed);
	world.faults = moods[seed % 3];
	world.nodes[2].has_watchdog = world.nodes[3].has_watchdog = seed % 4 != 0;
	for (unsigned i = 1; i <= LW_NODES; i++)
		lw_boot(&world, i);
	lw_run(&world, 300);
	storm();
	/* A node without a watchdog may hold a lock for ever: nobody may conclude from its silence. */
	if (seed % 4 != 0)
		calm();
	if (seed % 4 != 0 && !world.sim.violation[0])
		settled();
	grants += world.grants;
	breaks += world.breaks;
	lost += world.lost;
	resets += world.resets;
}

static void random_faults(void **)
{
	sim_play(&world.sim, RUNS, run_one);
	print_message("%u granted, %u lost, %u broken, %u resets\n", grants, lost, breaks, resets);
	if (sim_runs(RUNS) < RUNS)
		return;
	assert_true(grants > 1000);
	assert_true(lost > 40);
	assert_true(breaks > 0);
	assert_true(resets > 20);
}

/* Fewer requests, and more machines that stand still: between any two steps of a guard. */
static void guarded_event(void)
{
	const unsigned node = any_node(), what = dice(16);
	struct lw_node *it = &world.nodes[node - 1];

	if (it->guard.stage == GUARD_TAKING && what < 3)
		lw_freeze(&world, node, dice(3000));
	else if (it->guard.memory.is_ejected && what < 2)
		lw_reset(&world, node);
	else if (what < 5)
		lw_boot(&world, node);
	else if (what < 7)
		it->data_is_gone = chance(100);
	else if (what < 12)
		any_event();
	else if (!lock_core_is_busy(&it->core))
		any_ask(node);
}

/* The one state that needs a human: a winner gave up, and a data disk shows no key of those whom it had to eject. */
static int operator_breaks(void)
{
	const struct lw_slot *slot = &world.slots[lock_name_slot("db", LW_SLOTS)];
	const struct lock_term *said = &slot->terms[slot->last - 1];
	const uint64_t *registered = world.nodes[0].registered;

	if (said->kind != LOCK_RELEASED || !said->owed ||
	    (registered[0] & said->owed && registered[1] & said->owed))
		return 0;
	for (unsigned i = 1; i <= LW_NODES; i++)
		lw_reset(&world, i);
	calm();
	lw_break(&world, 1, "db", slot->last);
	breaks++;
	return 1;
}

static int node_1_gets_it(void)
{
	const unsigned before = world.grants;

	lw_ask(&world, 1, "db", -1, 1, 0, 0);
	for (int i = 0; i < 100 && (i == 0 || lock_core_is_busy(&world.nodes[0].core)); i++)
		lw_run(&world, sim_ms(&world.sim) + 200);
	return world.grants != before;
}

static void guarded_one(uint64_t seed)
{
	lw_init(&world, LW_NODES, seed);
	world.faults = moods[seed % 3];
	world.faults.latency_ms /= 2;
	world.data[0].aborts = chance(700);
	world.data[1].aborts = chance(700);
	while (sim_ms(&world.sim) < STORM_MS && !world.sim.violation[0]) {
		lw_run(&world, sim_ms(&world.sim) + 1 + dice(30));
		guarded_event();
	}
	for (unsigned i = 0; i < LW_NODES; i++)
		world.nodes[i].data_is_gone = 0;
	/* A machine that has rebooted gets the lock without a human. */
	lw_reset(&world, 1);
	calm();
	if (!node_1_gets_it() && !(operator_breaks() && node_1_gets_it()))
		sim_violated(&world.sim, "node 1 does not get the lock");
	grants += world.grants;
	ejections += world.ejections;
}

static void no_old_write_lands(void **)
{
	is_guarded = 1;
	grants = breaks = 0;
	sim_play(&world.sim, GUARDED_RUNS, guarded_one);
	print_message("%u granted, %u ejected, %u broken by hand\n", grants, ejections, breaks);
	assert_true(breaks <= 1 + sim_runs(GUARDED_RUNS) / 200);
	if (sim_runs(GUARDED_RUNS) >= GUARDED_RUNS)
		assert_true(grants > 5 * GUARDED_RUNS && ejections > GUARDED_RUNS / 4);
}

/* Node 1 restarts in order and asks at once. Node 2 has run for long, and misses some of its rounds. */
static void restarts_one(uint64_t seed)
{
	lw_init(&world, 2, seed);
	lw_boot(&world, 1);
	lw_boot(&world, 2);
	lw_run(&world, 2000);
	for (int i = 0; i < 4; i++) {
		lw_stop(&world, 1);
		lw_run(&world, sim_ms(&world.sim) + 2 * BEAT_MS + dice(BEAT_MS));
		lw_restart(&world, 1);
		lw_disk(&world, 2, chance(500));
		lw_run(&world, world.nodes[0].join_ms);
		lw_ask(&world, 1, "db", -1, 400, 0, 0);
		lw_run(&world, sim_ms(&world.sim) + dice(4 * BEAT_MS));
		lw_disk(&world, 2, 1);
		lw_ask(&world, 2, "db", -1, 1, 0, 0);
		lw_run(&world, sim_ms(&world.sim) + 800);
	}
	grants += world.grants;
}

static void restarts_eject_nobody(void **)
{
	grants = 0;
	sim_play(&world.sim, RESTART_RUNS, restarts_one);
	if (sim_runs(RESTART_RUNS) >= RESTART_RUNS)
		assert_true(grants >= 8 * RESTART_RUNS);
}

static void view_event(int is_mixed)
{
	const unsigned node = any_node(), what = dice(16);
	struct lw_node *it = &world.nodes[node - 1];

	if (what < 2)
		it->is_cut = chance(300);
	else if (what < 3)
		it->is_halted = chance(100);
	else if (what < 4)
		it->is_paused = chance(100);
	else if (what < 6)
		lw_boot(&world, node);
	else if (what < 7 && is_guarded && !is_mixed)
		lw_exclude(&world, node);
	else if (what < 8)
		lw_ask(&world, node, any_name(), dice(2000), 1 + dice(3000), chance(500),
		       chance(50));
	else if (is_guarded)
		guarded_event();
	else if (what < 12)
		any_event();
}

/* The very first take may have died before it set its key. Then the disks look like copies, and need a human. */
static int first_take_is_broken(void)
{
	if (world.data_term)
		return 0;
	lw_break(&world, 1, "db", world.slots[lock_name_slot("db", LW_SLOTS)].last);
	calm();
	return 1;
}

/* In one run of five, node 4 has a lockd without --cluster. That one may wait for ever. */
static void view_one(uint64_t seed)
{
	const int is_mixed = seed % 5 == 0;

	is_guarded = seed % 2 != 0;
	lw_init(&world, LW_NODES, seed);
	world.faults = moods[seed % 3];
	world.faults.latency_ms /= 2;
	world.faults.view_late = dice(700);
	world.keeps_keys = !is_mixed;
	for (unsigned i = 0; i < LW_NODES - (unsigned)is_mixed; i++) {
		world.nodes[i].is_clustered = 1;
		world.nodes[i].runs_packages = i % 2 != 0;
		world.nodes[i].has_watchdog = 0;
	}
	while (sim_ms(&world.sim) < STORM_MS && !world.sim.violation[0]) {
		lw_run(&world, sim_ms(&world.sim) + 1 + dice(40));
		view_event(is_mixed);
	}
	grants += world.grants;
	exclusions += world.exclusions;
	if (is_mixed)
		return;
	for (struct lw_node *it = world.nodes; it < world.nodes + LW_NODES; it++)
		it->is_cut = it->is_halted = it->is_paused = it->data_is_gone = 0;
	lw_reset(&world, 1);
	calm();
	calm();
	if (!is_guarded)
		settled();
	else if (!node_1_gets_it() && !(first_take_is_broken() && node_1_gets_it()))
		sim_violated(&world.sim, "node 1 does not get the lock");
}

static void locks_rest_on_views(void **)
{
	grants = 0;
	sim_play(&world.sim, VIEW_RUNS, view_one);
	print_message("%u granted, %u exclusions\n", grants, exclusions);
	if (sim_runs(VIEW_RUNS) >= VIEW_RUNS)
		assert_true(grants > 3 * VIEW_RUNS && exclusions > VIEW_RUNS / 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(random_faults),
					    cmocka_unit_test(no_old_write_lands),
					    cmocka_unit_test(restarts_eject_nobody),
					    cmocka_unit_test(locks_rest_on_views) };

	return cmocka_run_group_tests_name("lock_sim", tests, NULL, NULL);
}
