/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: lockd base
 *
 * test_guard_core.c - single steps of the guard, for sights and orders that the simulated world does not bring.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lockd/guard/guard_core.h"

#define OURS UINT64_C(0x700010005)
#define THEIRS UINT64_C(0x700020004)

static const uint64_t keys[] = { OURS, THEIRS };
static const struct guard_sight empty = { .paths_out = 1 };
static const struct guard_sight registered = { .keys = keys, .keys_count = 1, .paths_in = 1 };
static const struct guard_sight ours = {
	.type = GUARD_TYPE, .holder = OURS, .keys = keys, .keys_count = 1, .paths_in = 1
};
static const struct guard_sight theirs = {
	.type = GUARD_TYPE, .holder = THEIRS, .keys = keys, .keys_count = 2, .paths_in = 1
};

static struct guard_core core;
static struct guard_out out;

#define STEP(...) guard_core_step(&core, &(struct guard_event){ __VA_ARGS__ }, &out)

static void begin(struct guard_memory memory)
{
	const struct guard_config config = {
		.disks = 1, .interval_ms = 50, .drain_ms = 100, .patience_ms = 1000
	};

	guard_core_init(&core, &config, &memory);
}

static void taking(int is_unsettled)
{
	begin((struct guard_memory){ 0 });
	STEP(.kind = GUARD_EVENT_TAKE, .key = OURS, .is_unsettled = is_unsettled, .former = 2);
}

/* A holder, with a look at the disk under way. */
static void holding(enum guard_event_kind kind)
{
	begin((struct guard_memory){ .key = OURS, .is_dirty = 1 });
	STEP(.kind = kind, .key = OURS + 2);
}

/* The disk shows this, and the term is ours. Returns the job that follows. */
static enum guard_job shows(const struct guard_sight *sight)
{
	STEP(.kind = GUARD_EVENT_DONE, .sight = sight);
	STEP(.kind = GUARD_EVENT_TERM, .token = core.term_asked, .term = GUARD_TERM_OURS);
	return core.disks[0].job;
}

static void ejected_machine_takes_nothing(void **)
{
	begin((struct guard_memory){ .is_ejected = 1 });
	STEP(.kind = GUARD_EVENT_TAKE, .key = OURS);
	assert_int_equal(out.count, 1);
	assert_int_equal(out.actions[0].kind, GUARD_ACTION_EJECTED);
}

static void release_without_a_key_asks_no_disk(void **)
{
	begin((struct guard_memory){ .is_ejected = 1 });
	STEP(.kind = GUARD_EVENT_TAKE, .key = OURS);
	STEP(.kind = GUARD_EVENT_RELEASE);
	assert_int_equal(out.count, 1);
	assert_int_equal(out.actions[0].kind, GUARD_ACTION_RELEASED);
	assert_false(out.actions[0].is_clean);
}

static void dirty_machine_keeps_its_key(void **)
{
	holding(GUARD_EVENT_TAKE);
	shows(&ours);
	assert_int_equal(core.stage, GUARD_HELD);
}

static void only_path_never_registers_again(void **)
{
	struct guard_sight sight = ours;

	sight.has_one_path = 1;
	sight.paths_in = 0;
	holding(GUARD_EVENT_TICK);
	assert_int_equal(shows(&sight), GUARD_JOB_NONE);
	sight.paths_out = 1;
	holding(GUARD_EVENT_TICK);
	shows(&sight);
	assert_true(core.memory.is_ejected);
}

static void other_type_is_a_loss(void **)
{
	struct guard_sight sight = ours;

	sight.type = PR_TYPE_WRITE_EXCLUSIVE;
	holding(GUARD_EVENT_TICK);
	shows(&sight);
	assert_true(core.memory.is_ejected);
}

static void mere_registrant_is_drained(void **)
{
	struct guard_sight sight = ours;

	taking(0);
	sight.keys_count = 2;
	assert_int_equal(shows(&sight), GUARD_JOB_EJECT);
	sight.keys_count = 1;
	sight.has_aborted = 1;
	shows(&sight);
	assert_int_equal(core.stage, GUARD_TAKING);
	assert_int_equal(core.disks[0].proof, GUARD_PROOF_DRAINED);
}

static void released_key_is_aborted_or_drained(void **)
{
	for (int has_aborted = 0; has_aborted < 2; has_aborted++) {
		struct guard_sight sight = ours;

		taking(0);
		assert_int_equal(shows(&theirs), GUARD_JOB_EJECT);
		sight.has_aborted = has_aborted;
		shows(&sight);
		assert_int_equal(core.stage, has_aborted ? GUARD_HELD : GUARD_TAKING);
	}
	/* S1: the ejection may have worked, though it was not read back. */
	taking(0);
	assert_int_equal(shows(&theirs), GUARD_JOB_EJECT);
	shows(NULL);
	assert_int_equal(core.disks[0].proof, GUARD_PROOF_DRAINED);
}

static void disk_stays_reserved_after_a_takeover(void **)
{
	taking(1);
	assert_int_equal(shows(&registered), GUARD_JOB_RESERVE);
	assert_false(core.memory.found_open);
	/* Another node reserves it first. */
	taking(0);
	assert_int_equal(shows(&registered), GUARD_JOB_RESERVE);
	assert_true(core.memory.found_open);
	assert_int_equal(shows(&theirs), GUARD_JOB_EJECT);
	assert_false(core.memory.found_open);
}

/* Whoever has ejected us from one disk has yet to take the others. Until then they must stay reserved. */
static void ejected_machine_opens_no_disk(void **)
{
	begin((struct guard_memory){ .key = OURS, .is_dirty = 1, .found_open = 1 });
	STEP(.kind = GUARD_EVENT_TICK);
	shows(&theirs);
	assert_true(core.memory.is_ejected);
	assert_false(core.memory.found_open);
}

static void old_answer_about_the_term_is_ignored(void **)
{
	taking(0);
	assert_int_equal(shows(&empty), GUARD_JOB_REGISTER);
	STEP(.kind = GUARD_EVENT_DONE, .sight = &registered);
	STEP(.kind = GUARD_EVENT_TERM, .token = core.term_asked - 1, .term = GUARD_TERM_NEWER);
	assert_int_equal(out.count, 0);
}

static void take_awaits_the_writes_after_its_last_change(void **)
{
	struct guard_sight sight = ours, late = ours;

	sight.can_await = late.can_await = 1;
	late.keys_count = 2;
	taking(0);
	assert_int_equal(shows(&sight), GUARD_JOB_AWAIT);
	STEP(.kind = GUARD_EVENT_DONE);
	STEP(.kind = GUARD_EVENT_TICK, .now = guard_core_deadline(&core));
	assert_int_equal(shows(&sight), GUARD_JOB_AWAIT);
	STEP(.kind = GUARD_EVENT_DONE, .is_awaited = 1);
	assert_int_equal(shows(&late), GUARD_JOB_EJECT);
	assert_int_equal(shows(&sight), GUARD_JOB_AWAIT);
	STEP(.kind = GUARD_EVENT_DONE, .is_awaited = 1);
	shows(&sight);
	assert_int_equal(core.stage, GUARD_TAKING); /* the drain counts all the same */
}

/* Eject a key from a disk that shows this. Returns when the take is done, in ms from its start. */
static int64_t take_lasts_ms(struct guard_sight sight, bool has_drain)
{
	mono_t now = {};

	taking(1);
	core.config.has_drain = has_drain;
	assert_int_equal(shows(&theirs), GUARD_JOB_EJECT);
	for (int steps = 0; core.stage == GUARD_TAKING; steps++) {
		assert_in_range(steps, 0, 10000);
		if (core.disks[0].job == GUARD_JOB_NONE) {
			now = guard_core_deadline(&core);
			STEP(.kind = GUARD_EVENT_TICK, .now = now);
			continue;
		}
		if (core.disks[0].job == GUARD_JOB_AWAIT)
			STEP(.kind = GUARD_EVENT_DONE, .now = now, .is_awaited = 1);
		else
			STEP(.kind = GUARD_EVENT_DONE, .now = now, .sight = &sight);
		STEP(.kind = GUARD_EVENT_TERM, .now = now, .token = core.term_asked,
		     .term = GUARD_TERM_OURS);
	}
	assert_int_equal(core.stage, GUARD_HELD);
	return mono_diff_ms((mono_t){}, now);
}

static void without_abort_or_reset_the_drain_is_the_command_timeout(void **)
{
	struct guard_sight sight = ours;

	sight.timeout_ms = 30000;
	assert_int_equal(take_lasts_ms(sight, false), 100);
	sight.cannot_abort = true;
	assert_int_equal(take_lasts_ms(sight, false), 30000); /* longer than patience_ms */
	assert_int_equal(take_lasts_ms(sight, true), 100);
	sight.can_await = 1;
	assert_int_equal(take_lasts_ms(sight, false), 100);
	sight.can_await = 0;
	sight.timeout_ms = 10;
	assert_int_equal(take_lasts_ms(sight, false), 100);
}

/* What was awaited for an earlier term says nothing of the holders since. */
static void each_take_awaits_anew(void **)
{
	struct guard_sight sight = ours;

	sight.can_await = 1;
	begin((struct guard_memory){ 0 });
	for (int term = 0; term < 2; term++) {
		STEP(.kind = GUARD_EVENT_TAKE, .key = OURS);
		assert_int_equal(shows(&sight), GUARD_JOB_AWAIT);
		STEP(.kind = GUARD_EVENT_DONE, .is_awaited = 1);
		shows(&sight);
		assert_int_equal(core.stage, GUARD_HELD);
		STEP(.kind = GUARD_EVENT_RELEASE);
		shows(&sight);
	}
	holding(GUARD_EVENT_TAKE);
	shows(&sight);
	assert_int_equal(core.stage, GUARD_HELD);
}

/* S7: as when a guard is added, or after `pr clear`. */
static void under_clusterd_a_disk_without_a_key_drains(void **)
{
	for (int is_clustered = 0; is_clustered < 2; is_clustered++) {
		taking(0);
		core.config.keeps_reserved = is_clustered;
		assert_int_equal(shows(&empty), GUARD_JOB_REGISTER);
		assert_int_equal(shows(&registered), GUARD_JOB_RESERVE);
		shows(&ours);
		assert_int_equal(core.stage, is_clustered ? GUARD_TAKING : GUARD_HELD);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(under_clusterd_a_disk_without_a_key_drains),
		cmocka_unit_test(ejected_machine_takes_nothing),
		cmocka_unit_test(release_without_a_key_asks_no_disk),
		cmocka_unit_test(dirty_machine_keeps_its_key),
		cmocka_unit_test(only_path_never_registers_again),
		cmocka_unit_test(other_type_is_a_loss),
		cmocka_unit_test(mere_registrant_is_drained),
		cmocka_unit_test(released_key_is_aborted_or_drained),
		cmocka_unit_test(disk_stays_reserved_after_a_takeover),
		cmocka_unit_test(ejected_machine_opens_no_disk),
		cmocka_unit_test(old_answer_about_the_term_is_ignored),
		cmocka_unit_test(take_awaits_the_writes_after_its_last_change),
		cmocka_unit_test(each_take_awaits_anew),
		cmocka_unit_test(without_abort_or_reset_the_drain_is_the_command_timeout),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
