/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: sim failover
 * LINK: failover/keeper/keeper_core.c failover/keeper/keeper_core_call.c
 * LINK: failover/keeper/keeper_core_start.c failover/keeper/keeper_core_run.c
 * LINK: failover/keeper/keeper_core_halt.c failover/keeper/keeper_core_time.c
 * LINK: failover/keeper/keeper_core_status.c failover/keeper/keeper_traits_wire.c
 * LINK: tests/failover/keeper_core/story.c
 *
 * test_keeper_sim.c - a keeper's core through random events, under its safety rules.
 */
#include "tests/failover/keeper_core/story.h"
#include "tests/sim/sim.h"

static struct sim sim;
static int is_there[KEEP_ITEMS], is_held, is_revoked;
static enum keep_act asked;

static void actions_judge(void)
{
	for (unsigned a = 0; a < out.count; a++) {
		const unsigned i = out.actions[a].item;

		if (out.actions[a].act >= ACT_LOCK) {
			asked = out.actions[a].act;
			is_held = 0;
		}
		if (out.actions[a].act != ACT_CALL || core.items[i].call != CALL_START)
			continue;
		if (!is_held || core.needs[i] & ~order.proven)
			sim_violated(&sim, "item %u starts without its proof", i);
		if (is_there[i])
			sim_violated(&sim, "item %u starts twice without a stop", i);
		is_there[i] = 1;
	}
	for (unsigned i = 1; i <= core.count; i++)
		if (is_there[i] && (keep_state(&core) == COPY_HALTED || asked == ACT_RELEASE) &&
		    (!is_revoked || core.needs[i]))
			sim_violated(&sim, "item %u is left", i);
}

/* Let one thing that is under way come to its end. */
static const char *world_go(int is_kind)
{
	const unsigned i = (unsigned)between(0, core.count);
	const enum keep_call call = core.items[i].call;

	if (call && !is_kind)
		return ends(i, between(0, 3) ? OUTCOME_FAILED : OUTCOME_VANISHED);
	if (call == CALL_STOP && !core.items[i].must_drain && !between(0, 3))
		return ends(i, between(0, 1) ? OUTCOME_LINGERS : OUTCOME_ENDING);
	if (call) {
		is_there[i] &= call < CALL_STOP || call > CALL_CLEAR;
		return DONE(i);
	}
	if (core.lock != LOCK_PENDING)
		return after(200);
	is_held = asked == ACT_LOCK;
	is_revoked |= asked == ACT_REVOKE;
	return LOCK(is_held ? LOCK_HELD : LOCK_NONE);
}

static const char *fault_play(void)
{
	static const enum copy_state wishes[] = { COPY_RUNNING, COPY_RUNNING, COPY_RUNNING,
						  COPY_DETACHED, COPY_HALTED };

	switch (between(0, 60)) {
	case 0:
		is_held = 0;
		return keeper_restart();
	case 1:
		return DIES(core.count);
	case 2:
		return after(between(0, 70000));
	case 3:
		if (asked != ACT_LOCK || between(0, 3))
			break;
		is_held = 0;
		return LOCK(LOCK_LOST);
	case 4:
	case 5:
		order.is_maintained = !between(0, 4);
		return tell(wishes[between(0, 4)], order.proven | (unsigned)between(0, 7));
	default:
		break;
	}
	return world_go(between(0, core.run.phase == COPY_HALTING ? 1 : 12) != 0);
}

static void play(uint64_t seed)
{
	sim_begin(&sim);
	begin(seed & 2 ? DISK ADDRESS AGENT "agent_restart 3\n" SERVICE "service_restart 5\n"
		       : ADDRESS SCRIPT SERVICE,
	      (int)(seed & 1), (unsigned)between(0, 7));
	memset(is_there, 0, sizeof is_there);
	is_held = is_revoked = 0;
	asked = ACT_LOCK;
	for (unsigned n = 0; keep_state(&core) != COPY_HALTED && n < 2000; n++) {
		const char *told;

		out.count = 0;
		told = n < 300	  ? fault_play()
		       : n == 300 ? tell(COPY_HALTED, order.proven)
				  : world_go(1);
		sim_say(&sim, "%s", told);
		actions_judge();
	}
	if (keep_state(&core) != COPY_HALTED)
		sim_violated(&sim, "it never halts");
	sim_end(&sim);
}

static void nothing_starts_early_and_nothing_is_left(void **)
{
	sim_play(&sim, 2000, play);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(nothing_starts_early_and_nothing_is_left),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
