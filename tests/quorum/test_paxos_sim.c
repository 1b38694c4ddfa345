/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_paxos_sim.c - many claims by many nodes on bad disks: Disk Paxos under the oracles of
 * tests/sim/paxos_world.h, from seeds; what a claim costs; and that all works once the disks do.
 *
 * LINK: sim quorum diskhb disk host base
 */
#include <assert.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/rc.h"
#include "tests/sim/paxos_world.h"

enum { SEEDS = 400, CHAOS_STEPS = 150, IO_TIMEOUT_MS = 200, RETRY_MS = 20 };

static struct paxos_world world;

/* What the seeds have met, to see that they meet everything. */
static struct {
	unsigned granted, lost, decided, nothing, passed, collisions, disks, damaged, lies, crashes,
		recovered_grants;
} met;

static const struct paxos_config config = {
	.io_timeout_ms = IO_TIMEOUT_MS, .retry_ms = RETRY_MS, .owns_next = 1, .seed = 1
};

/* ---- how a seed likes its disks: per mille of the requests ---- */

static struct {
	unsigned errors, slow, stuck, lost, misdirected, stale;
	unsigned reach; /* how far a request may be slow, ms */
} mood;

static void mood_set(void)
{
	memset(&mood, 0, sizeof mood);
	mood.reach = chance(500) ? 3 : 30;
	if (chance(500))
		mood.errors = (unsigned)between(0, 150);
	if (chance(500))
		mood.slow = (unsigned)between(0, 100);
	if (chance(300))
		mood.stuck = (unsigned)between(0, 30);
	if (chance(300))
		mood.lost = (unsigned)between(0, 100);
	if (chance(200))
		mood.misdirected = (unsigned)between(0, 30);
	if (chance(300))
		mood.stale = (unsigned)between(0, 100);
	world.disks_lie = mood.stale || mood.misdirected || mood.lost;
}

/* It lands, and ends, after at most so long. */
static void takes(struct mock_fate *what, int64_t lands_ms, int64_t ends_ms)
{
	what->lands_ns = between(0, lands_ms) * MONO_NS_PER_MS;
	what->ends_ns = what->lands_ns + between(0, ends_ms) * MONO_NS_PER_MS;
}

static void fate(struct paxos_world *w, struct claimer *claimer, unsigned, int is_write,
		 struct mock_fate *what)
{
	int is_first = !claimer->core.recovered; /* see what paxos_core.h assumes */

	takes(what, mood.reach, mood.reach);
	if (chance(mood.errors)) {
		what->rc = chance(500) ? RC_UNREACHABLE : RC_BUSY;
		if (chance(500))
			what->lands_ns = SIM_NEVER;
	}
	if (chance(mood.slow))
		takes(what, 3 * IO_TIMEOUT_MS, 2 * IO_TIMEOUT_MS);
	if (chance(mood.stuck))
		takes(what, 20 * IO_TIMEOUT_MS, 10);
	if (is_write && chance(mood.lost))
		what->fault.torn_sectors = 0;
	if (!is_first && chance(mood.misdirected))
		what->fault.misdirected_bytes = w->layout.sector_bytes * between(-4, 4);
	if (!is_first && !is_write && chance(mood.stale))
		what->fault.stale_ms = between(1, 2000);
}

static void fate_good(struct paxos_world *, struct claimer *, unsigned, int, struct mock_fate *what)
{
	takes(what, 3, 3);
}

/* ---- what the nodes do ---- */

static void count(const struct claimer *c)
{
	switch (c->last.outcome) {
	case PAXOS_GRANTED:
		met.granted++;
		met.recovered_grants += c->incarnation > 1;
		break;
	case PAXOS_LOST:
		met.lost++;
		break;
	case PAXOS_DECIDED:
		met.decided++;
		break;
	case PAXOS_NOTHING:
		met.nothing++;
		break;
	case PAXOS_UNKNOWN:
	case PAXOS_NOT_MADE:
		met.passed += c->last.why == PAXOS_WHY_PASSED;
		met.collisions += c->last.why == PAXOS_WHY_COLLISIONS;
		met.disks += c->last.why == PAXOS_WHY_DISKS;
		met.damaged += c->last.why == PAXOS_WHY_DAMAGED;
		met.lies += c->last.why == PAXOS_WHY_LIES;
		break;
	}
}

/* One node does something, if it may. */
static void act(uint16_t n)
{
	struct claimer *c = &world.claimers[n - 1];
	uint64_t next = world.highest_answered + 1;

	if (!c->is_up) {
		claimer_start(&world, n);
	} else if (chance(30)) {
		met.crashes++;
		claimer_crash(&world, n, chance(500));
	} else if (c->is_claim || c->is_look) {
		if (chance(20))
			claimer_cancel(&world, n);
	} else if (chance(200)) {
		claimer_look(&world, n, between(1, 20) * 50);
	} else if (chance(100)) {
		claimer_prepare(&world, n, next + (chance(100) ? 1 : 0));
	} else {
		if (chance(150) && next > 2)
			next -= 1 + (uint64_t)between(0, 1);
		else if (chance(80))
			next += 1;
		claimer_claim(&world, n, next, NULL, between(1, 30) * 50);
	}
}

/* After the bad time every node is asked to claim, one after the other, on good disks. What was damaged
 * in the place of a node that still lives is mended by it. */
static void heal(void)
{
	world.fate = fate_good;
	for (unsigned i = 0; i < world.claimers_count; i++) {
		struct claimer *c = &world.claimers[i];

		if (!c->is_up)
			claimer_start(&world, c->node);
		if (c->is_claim || c->is_look)
			claimer_cancel(&world, c->node);
	}
	if (!paxos_world_settle(&world, 30 * INT64_C(20) * IO_TIMEOUT_MS))
		sim_fail(&world.sim, "it does not come to rest");
	for (unsigned i = 0; i < world.claimers_count && !world.sim.violation[0]; i++) {
		uint16_t n = world.claimers[i].node;
		uint64_t epoch = world.highest_answered + 20;

		claimer_claim(&world, n, epoch, NULL, 5000);
		paxos_world_settle(&world, 20000);
		if (world.sim.violation[0] || world.disks_lie)
			continue; /* the block of a node may be lost for good */
		if (world.claimers[n - 1].last.outcome != PAXOS_GRANTED)
			sim_fail(&world.sim, "n%u alone on good disks is not granted epoch %llu", n,
				 (unsigned long long)epoch);
	}
}

static void seed_play(uint64_t seed)
{
	static const unsigned disks[] = { 1, 1, 3, 3, 3, 2 };
	struct paxos_config mine = config;

	mine.seed = seed * 77 + 1;
	mine.owns_next = chance(700);
	paxos_world_init(&world, disks[dice(6)], (unsigned)between(2, 4), chance(250) ? 4096 : 512,
			 &mine);
	world.trace_requests = sim_runs(SEEDS) == 1;
	world.fate = fate;
	mood_set();
	for (unsigned i = 0; i < world.claimers_count; i++)
		world.claimers[i].machine.zero_ns = between(0, 1000000) * MONO_NS_PER_MS;
	for (unsigned i = 0; i < CHAOS_STEPS && !world.sim.violation[0]; i++) {
		uint64_t answers[CLAIMERS_MAX] = { 0 };
		unsigned hot = (unsigned)between(1, 3);

		for (unsigned c = 0; c < world.claimers_count; c++)
			answers[c] = world.claimers[c].answers;
		while (hot-- > 0)
			act((uint16_t)between(1, world.claimers_count));
		paxos_world_run(&world, sim_ms(&world.sim) + between(0, chance(700) ? 20 : 300));
		for (unsigned c = 0; c < world.claimers_count; c++)
			if (world.claimers[c].answers != answers[c])
				count(&world.claimers[c]);
		if (world.highest_answered + 100 > EPOCHS_MAX)
			break;
	}
	if (!world.sim.violation[0])
		heal();
	paxos_world_free(&world);
}

static void no_seed_decides_twice(void **)
{
	sim_play(&world.sim, SEEDS, seed_play);
}

static void the_seeds_met_everything(void **)
{
	print_message("granted %u (after a crash %u), lost %u, decided %u, nothing %u; unknown: "
		      "passed %u, "
		      "collisions %u, disks %u, damaged %u, lies %u; crashes %u\n",
		      met.granted, met.recovered_grants, met.lost, met.decided, met.nothing,
		      met.passed, met.collisions, met.disks, met.damaged, met.lies, met.crashes);
	if (sim_runs(SEEDS) < SEEDS)
		skip();
	assert_true(met.granted && met.recovered_grants && met.lost && met.decided && met.nothing &&
		    met.passed && met.collisions && met.disks && met.damaged && met.lies &&
		    met.crashes);
}

/* ---- what it costs ---- */

static void expect_cost(uint16_t n, uint64_t epoch, unsigned writes, unsigned reads)
{
	const struct claimer *c = &world.claimers[n - 1];

	claimer_claim(&world, n, epoch, NULL, 1000);
	assert_true(paxos_world_settle(&world, 10000));
	assert_string_equal(world.sim.violation, "");
	assert_int_equal(c->last.outcome, PAXOS_GRANTED);
	if (c->last_writes != writes * world.disks || c->last_reads != reads * world.disks)
		fail_msg("n%u, epoch %llu on %u disks: %u writes and %u reads, not %u and %u on "
			 "each",
			 n, (unsigned long long)epoch, world.disks, c->last_writes, c->last_reads,
			 writes, reads);
}

/* One write and one read on each disk for a claim whose ballot is owned, for any number of nodes; two
 * of each without; the first claim of an incarnation reads its own block first. */
static void a_free_claim_costs_one_write_and_one_read(void **)
{
	for (unsigned disks = 1; disks <= 3; disks++) {
		paxos_world_init(&world, disks, 3, 512, &config);
		claimer_start(&world, 1);
		claimer_start(&world, 2);
		expect_cost(1, 1, 2, 3);
		for (uint64_t epoch = 2; epoch < 10; epoch++)
			expect_cost(1, epoch, 1, 1);
		/* One that was not foreseen, and one that was told of. */
		expect_cost(1, 15, 2, 2);
		claimer_prepare(&world, 1, 20);
		assert_true(paxos_world_settle(&world, 10000));
		expect_cost(1, 20, 1, 1);
		/* Another node takes over, and back; each knows the other's ballot by then. */
		expect_cost(2, 25, 2, 3);
		expect_cost(2, 26, 1, 1);
		expect_cost(1, 30, 2, 2);
		paxos_world_free(&world);
	}
}

static void known_decisions_cost_nothing(void **)
{
	paxos_world_init(&world, 3, 2, 512, &config);
	claimer_start(&world, 1);
	claimer_claim(&world, 1, 5, "first", 1000);
	assert_true(paxos_world_settle(&world, 10000));
	claimer_claim(&world, 1, 5, "second", 1000);
	assert_int_equal(world.claimers[0].answers, 2);
	assert_int_equal(world.claimers[0].last.outcome, PAXOS_LOST);
	assert_int_equal(world.claimers[0].last.value.node, 1);
	claimer_claim(&world, 1, 5, "first", 1000);
	assert_int_equal(world.claimers[0].last.outcome, PAXOS_GRANTED);
	assert_int_equal(world.claimers[0].last_reads + world.claimers[0].last_writes, 0);
	assert_string_equal(world.sim.violation, "");
	paxos_world_free(&world);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_free_claim_costs_one_write_and_one_read),
		cmocka_unit_test(known_decisions_cost_nothing),
		cmocka_unit_test(no_seed_decides_twice),
		cmocka_unit_test(the_seeds_met_everything),
	};

	return cmocka_run_group_tests_name("paxos_sim", tests, NULL, NULL);
}
