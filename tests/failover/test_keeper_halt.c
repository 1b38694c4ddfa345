/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_keeper_halt.c - what a keeper decides about a package that is to halt, as stories.
 *
 * LINK: sim failover
 * LINK: failover/keeper/keeper_core.c failover/keeper/keeper_core_call.c
 * LINK: failover/keeper/keeper_core_start.c failover/keeper/keeper_core_run.c
 * LINK: failover/keeper/keeper_core_halt.c failover/keeper/keeper_core_time.c
 * LINK: failover/keeper/keeper_core_status.c failover/keeper/keeper_traits_wire.c
 * LINK: tests/failover/keeper_core/story.c
 */
#include "tests/failover/keeper_core/story.h"

static void the_start_of_a_guest_finishes_or_leaves_something(void **)
{
	for (int hangs = 0; hangs < 2; hangs++) {
		begin("halt_script_timeout 1\nagent_name a\nagent_type "
		      "ocf:heartbeat:VirtualDomain\nagent_parameter "
		      "config /x\n",
		      0, PROVEN_ALL);
		THEN(LOCK(LOCK_HELD), "start1");
		order.stop_by = mono_add_ms(now, 3600000);
		THEN(tell(COPY_HALTED, PROVEN_ALL), "[halting]");
		THEN(after(2000), "");
		if (hangs)
			THEN(after(mono_left_ms(now, core.items[1].until)), "cancel1");
		THEN(hangs ? FAILS(1) : DONE(1), "stop1");
		assert_int_equal(core.run.has_leftovers, hangs);
	}
	for (int is_killed = 0; is_killed < 2; is_killed++) {
		begin("agent_name a\nagent_type ocf:heartbeat:docker\nagent_parameter image x\n", 0,
		      PROVEN_ALL);
		THEN(LOCK(LOCK_HELD), "start1");
		THEN(ends(1, is_killed ? OUTCOME_VANISHED : OUTCOME_FAILED), "stop1 [halting]");
		assert_true(core.run.has_leftovers && core.run.halt_failure);
	}
}

static void each_stop_has_its_drain_until_the_lease_ends(void **)
{
	running(AGENT "agent_restart 9\n", 0);
	THEN(after(60000), "check1");
	THEN(FAILS(1), "stop1");
	THEN(ends(1, OUTCOME_LINGERS), "drain1");
	THEN(DONE(1), "stop1");
	THEN(DONE(1), "start1");
	DONE(1);
	THEN(tell(COPY_HALTED, PROVEN_ALL), "stop1 [halting]");
	assert_false(core.items[1].must_drain || core.items[1].has_stopped);
	THEN(ends(1, OUTCOME_LINGERS), "drain1");
	order.stop_by = mono_add_ms(now, 3600000);
	THEN(tell(COPY_HALTED, PROVEN_ALL), "cancel1");
	THEN(FAILS(1), "stop1");
	assert_false(core.run.halt_failure);
}

/* S10: its machine may have dirty pages. */
static void an_ejection_is_remembered(void **)
{
	running(DISK, 1);
	assert_false(core.run.is_left);
	step((struct keep_event){ .kind = KEEP_LOCK, .lock = LOCK_LOST, .is_ejected = 1 });
	LOCK(LOCK_NONE);
	assert_true(core.run.is_left);
}

static void the_drain_of_a_script_without_a_timeout_ends_too(void **)
{
	running("external_script /x\n", 0);
	THEN(tell(COPY_HALTED, PROVEN_ALL), "stop1 [halting]");
	THEN(ends(1, OUTCOME_LINGERS), "drain1");
	THEN(after(89000), "");
	THEN(after(1000), "cancel1");
	THEN(FAILS(1), "clear1");
	assert_false(core.run.halt_failure);
}

static void an_agent_that_has_lost_its_mount_in_maintenance_does_not_block(void **)
{
	running(DISK AGENT, 0);
	maintain(1);
	THEN(maintain(0), "check1 check2");
	THEN(FAILS(2), "stop2");
	THEN(FAILS(1), "[failing]");
	tell(COPY_HALTED, 0);
	while (core.items[2].call != CALL_CLEAR)
		FAILS(2);
	THEN(DONE(2), "stop1");
	assert_true(core.run.has_leftovers);
}

static void an_agent_blocks_only_until_it_is_known_to_be_baseless(void **)
{
	running(AGENT, 0);
	tell(COPY_HALTED, 0);
	while (core.items[1].call)
		FAILS(1);
	THEN(DONE(0), "");
	THEN(after(7000), "kill1 [blocked]");
	FAILS(1);
	order.is_baseless = 1;
	THEN(tell(COPY_HALTED, 0), "kill1 [halting]");
	THEN(FAILS(1), "clear1");
	DONE(1);
	assert_true(core.run.has_leftovers);
}

static void a_lost_lock_kills_at_once(void **)
{
	running(SERVICE "service_restart unlimited\n", 1);
	THEN(LOCK(LOCK_LOST), "kill-all kill1 [halting]");
	THEN(DIES(1), "");
	assert_int_equal(core.run.failure, FAILURE_SERVICE);
}

static const char *unforked(int64_t ms)
{
	return step((struct keep_event){ .kind = KEEP_TIME, .unforked_ms = ms });
}

/* The stop of a script has no deadline of its own. */
static void a_halt_that_cannot_fork_kills_after_a_minute(void **)
{
	running("external_script /x\n", 0);
	THEN(unforked(600000), "");
	THEN(tell(COPY_HALTED, PROVEN_ALL), "stop1 [halting]");
	THEN(unforked(59000), "");
	THEN(unforked(60000), "cancel1 kill-all");
	assert_int_equal(core.run.halt_failure, FAILURE_HALT_TIMEOUT);
}

static void a_script_keeps_its_time_after_a_lost_lock_only_if_its_disks_are_guarded(void **)
{
	for (int row = 0; row < 4; row++) {
		static const int ms[] = { 9000, 9000, 29000, 119000 };

		running("halt_script_timeout 120\nexternal_script /x\n", row != 0);
		core.run.is_unreserved = row == 1;
		if (row == 2)
			core.revoke_at = mono_add_ms(now, 30000);
		THEN(LOCK(LOCK_LOST), "kill-all kill1 [halting]");
		THEN(after(ms[row]), "");
		THEN(after(1000), "cancel1");
	}
}

static const char *ladder(const char *lines, int is_guarded)
{
	running(lines, is_guarded);
	THEN(tell(COPY_HALTED, 0), "stop1 [halting]");
	THEN(FAILS(1), "stop1");
	assert_int_equal(core.run.halt_failure, FAILURE_NONE);
	THEN(FAILS(1), "kill1");
	assert_int_equal(core.run.halt_failure, FAILURE_HALT);
	THEN(FAILS(1), "kill1");
	THEN(FAILS(1), "clear0");
	return DONE(0);
}

static void the_ladder_of_a_stop(void **)
{
	THEN(ladder(DISK, 1), "revoke");
	THEN(LOCK(LOCK_PENDING), "");
	THEN(after(60000), "[blocked]");
	THEN(after(3000), "kill1");
	THEN(FAILS(1), "revoke");
	THEN(LOCK(LOCK_NONE), "[halted]");
	assert_true(core.run.is_revoked && core.run.is_left);
	THEN(ladder(ADDRESS, 1), "");
	THEN(after(7000), "kill1 [blocked]");
	THEN(ladder("takeover_proof all\n" AGENT, 1), "");
	THEN(after(7000), "kill1 [blocked]");
	/* A fault that passes costs no node. */
	THEN(ladder(DISK, 0), "");
	THEN(after(3000), "kill1");
	THEN(FAILS(1), "");
	THEN(after(3000), "kill1");
	assert_int_equal(mono_diff_ms(now, keep_deadline(&core)), 1000);
	THEN(DONE(1), "release");
	THEN(LOCK(LOCK_NONE), "[halted]");
	/* The unmount has freed a service that was stuck. */
	running(DISK "fs_name /dev/y\nfs_directory /y\n" SERVICE, 1);
	tell(COPY_HALTED, PROVEN_ALL);
	while (core.items[3].call)
		FAILS(3);
	THEN(DONE(2), "kill3");
	THEN(DONE(3), "stop1");
	DONE(1);
	THEN(DONE(0), "release");
	/* A release by hand has left the key on the disks. */
	running(DISK, 1);
	tell(COPY_HALTED, PROVEN_ALL);
	DONE(1);
	THEN(DONE(0), "release");
	THEN(LOCK(LOCK_LOST), "[halted]");
	assert_int_equal(core.run.halt_failure, FAILURE_HALT);
	assert_int_equal(core.run.failure, FAILURE_NONE);

	/* No reset would bring a lock that is refused. */
	begin(DISK, 1, PROVEN_ALL);
	LOCK(LOCK_LOST);
	assert_int_equal(core.run.failure, FAILURE_LOCK);
}

static void processes_of_a_program_that_needs_proof_are_never_left_behind(void **)
{
	for (int needs_proof = 0; needs_proof < 2; needs_proof++) {
		running(DISK SERVICE, 1);
		core.needs[2] = needs_proof ? PROVEN_PROCESSES : 0;
		tell(COPY_HALTED, PROVEN_ALL);
		DONE(2);
		DONE(1);
		while (core.items[0].call)
			FAILS(0);
		assert_int_equal(core.asked == ACT_REVOKE, !needs_proof);
		assert_int_equal(core.run.is_blocked, needs_proof);
	}
}

static void a_diskless_package_hurries(void **)
{
	running(DISK SCRIPT, 1);
	order.is_diskless = 1;
	THEN(tell(COPY_HALTED, PROVEN_ALL), "stop2 [halting]");
	THEN(after(5000), "");
	THEN(DONE(2), "stop1");
	THEN(after(1000), "cancel1");
	/* The disk is back. */
	order.is_diskless = 0;
	tell(COPY_HALTED, PROVEN_ALL);
	THEN(after(1000), "kill1");
	THEN(after(5000), "");
	running("takeover_proof all\n" DISK, 1);
	order.is_diskless = 1;
	tell(COPY_HALTED, PROVEN_ALL);
	THEN(after(5000), "");
}

static void an_agent_that_has_never_worked_blocks_only_by_its_processes(void **)
{
	for (int i = 0; i < 4; i++) {
		const int is_guarded = i & 1, is_empty = i & 2;

		begin(AGENT, is_guarded, PROVEN_ALL);
		THEN(LOCK(LOCK_HELD), "start1");
		THEN(FAILS(1), "stop1 [halting]");
		THEN(after(3600000), "cancel1");
		THEN(FAILS(1), "kill1");
		THEN(after(3600000), "cancel1");
		THEN(FAILS(1), "clear1");
		THEN(is_empty ? DONE(1) : FAILS(1), "clear0");
		THEN(DONE(0), is_empty ? "release" : is_guarded ? "revoke" : "");
		assert_int_equal(core.run.is_blocked, !is_empty && !is_guarded);
		assert_int_equal(core.run.has_leftovers, !!is_empty);
		assert_int_equal(core.run.halt_failure, FAILURE_HALT_TIMEOUT);
	}
	/* A mount is never given up. */
	begin(DISK, 0, PROVEN_ALL);
	THEN(LOCK(LOCK_HELD), "start1");
	while (core.items[1].call) {
		assert_int_not_equal(core.items[1].call, CALL_CLEAR);
		FAILS(1);
	}
	assert_false(core.items[1].is_given_up);
}

static void a_release_that_hangs_is_revoked_only_if_an_ejection_proves_all(void **)
{
	for (int i = 0; i < 4; i++) {
		const int waits_for_all = i & 1, is_guarded = i & 2;

		begin(waits_for_all ? "takeover_proof all\n" DISK : DISK, is_guarded, PROVEN_ALL);
		core.needs[0] = 0;
		THEN(LOCK(LOCK_HELD), "start1");
		THEN(FAILS(1), "stop1 [halting]");
		THEN(DONE(1), "clear0");
		THEN(DONE(0), "release");
		THEN(LOCK(LOCK_PENDING), "");
		THEN(after(3600000), is_guarded && !waits_for_all ? "revoke" : "[blocked]");
	}
}

static void a_stuck_unmount_is_tried_again_when_its_group_has_stopped(void **)
{
	running("vg v\n" DISK, 1);
	THEN(tell(COPY_HALTED, 0), "stop2 [halting]");
	for (int i = 0; i < 3; i++)
		ends(2, OUTCOME_FAILED);
	THEN(ends(2, OUTCOME_FAILED), "stop1");
	THEN(DONE(1), "kill2");
	THEN(DONE(2), "clear0");
	THEN(DONE(0), "release");
}

static void a_stuck_agent_is_tried_again_when_its_server_has_stopped(void **)
{
	static const char *const packages[] = { DISK SERVICE AGENT,
						DISK "systemd_unit u.service\n" AGENT };

	for (int p = 0; p < 2; p++) {
		running(packages[p], 1);
		THEN(tell(COPY_HALTED, 0), "stop3 [halting]");
		for (int i = 0; i < 3; i++)
			FAILS(3);
		THEN(FAILS(3), "stop2");
		THEN(DONE(2), "kill3");
		/* Once. */
		THEN(p ? FAILS(3) : DONE(3), "stop1");
		THEN(DONE(1), "clear0");
		THEN(DONE(0), p ? "revoke" : "release");
	}
}

static void haste_is_no_failure(void **)
{
	running(SCRIPT SERVICE, 0);
	order.stop_by = mono_add_ms(now, 4000);
	THEN(tell(COPY_HALTED, 0), "stop2 [halting]");
	THEN(after(2000), "cancel2 kill-all");
	THEN(ends(2, OUTCOME_VANISHED), "kill2");
	THEN(DONE(2), "kill1");
	THEN(DONE(1), "clear0");
	assert_int_equal(core.run.halt_failure, FAILURE_NONE);
}

static void a_script_that_has_not_cleared_up_may_have_left_something(void **)
{
	running(SCRIPT, 0);
	order.stop_by = mono_add_ms(now, 4000);
	THEN(tell(COPY_HALTED, 0), "stop1 [halting]");
	THEN(after(2000), "cancel1 kill-all");
	THEN(ends(1, OUTCOME_VANISHED), "clear1");
	assert_true(core.run.has_leftovers);
	begin("run_script_timeout 10\n" SCRIPT, 0, PROVEN_ALL);
	THEN(LOCK(LOCK_HELD), "start1");
	THEN(after(10000), "cancel1 [halting]");
	assert_true(core.run.has_leftovers);
	begin(SCRIPT, 0, PROVEN_ALL);
	THEN(LOCK(LOCK_HELD), "start1");
	THEN(ends(1, OUTCOME_NOT_UNDONE), "clear1 [halting]");
	assert_true(core.run.has_leftovers);
	assert_int_equal(core.run.halt_failure, FAILURE_HALT);
	/* An init script that cannot be stopped for a restart is not started again. */
	running(AGENT "agent_monitor_interval 100\nagent_restart 1\n", 0);
	THEN(after(100000), "check1");
	THEN(ends(1, OUTCOME_FAILED), "stop1");
	THEN(ends(1, OUTCOME_FAILED), "stop1");
	THEN(ends(1, OUTCOME_FAILED), "kill1");
	ends(1, OUTCOME_NOT_UNDONE);
	assert_int_equal(core.run.phase, COPY_FAILING);
	assert_true(core.run.has_leftovers);
	assert_int_equal(core.run.halt_failure, FAILURE_HALT);
}

static void a_start_whose_process_is_killed_has_failed(void **)
{
	static const char *const rows[] = { DISK, SCRIPT, AGENT, SERVICE };

	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		begin(rows[i], 0, PROVEN_ALL);
		THEN(LOCK(LOCK_HELD), "start1");
		THEN(ends(1, OUTCOME_VANISHED), "stop1 [halting]");
		assert_int_equal(core.run.failure, FAILURE_START_HERE);
	}
}

static void a_restarted_keeper_repeats_a_stop_three_times_with_all_its_time(void **)
{
	running("halt_script_timeout 10\n" SCRIPT, 0);
	THEN(tell(COPY_HALTED, PROVEN_ALL), "stop1 [halting]");
	for (int i = 0; i < 3; i++) {
		THEN(after(9000), "");
		THEN(keeper_restart(), "lock");
		THEN(LOCK(LOCK_PENDING), "stop1");
		assert_int_equal(core.run.halt_failure, FAILURE_NONE);
	}
	/* The stop itself may be what kills the keeper. */
	THEN(keeper_restart(), "lock");
	THEN(LOCK(LOCK_PENDING), "clear1");
	assert_true(core.run.has_leftovers);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_start_of_a_guest_finishes_or_leaves_something),
		cmocka_unit_test(each_stop_has_its_drain_until_the_lease_ends),
		cmocka_unit_test(an_ejection_is_remembered),
		cmocka_unit_test(the_drain_of_a_script_without_a_timeout_ends_too),
		cmocka_unit_test(an_agent_that_has_lost_its_mount_in_maintenance_does_not_block),
		cmocka_unit_test(an_agent_blocks_only_until_it_is_known_to_be_baseless),
		cmocka_unit_test(a_lost_lock_kills_at_once),
		cmocka_unit_test(a_halt_that_cannot_fork_kills_after_a_minute),
		cmocka_unit_test(
			a_script_keeps_its_time_after_a_lost_lock_only_if_its_disks_are_guarded),
		cmocka_unit_test(the_ladder_of_a_stop),
		cmocka_unit_test(processes_of_a_program_that_needs_proof_are_never_left_behind),
		cmocka_unit_test(a_diskless_package_hurries),
		cmocka_unit_test(an_agent_that_has_never_worked_blocks_only_by_its_processes),
		cmocka_unit_test(a_release_that_hangs_is_revoked_only_if_an_ejection_proves_all),
		cmocka_unit_test(a_stuck_unmount_is_tried_again_when_its_group_has_stopped),
		cmocka_unit_test(a_stuck_agent_is_tried_again_when_its_server_has_stopped),
		cmocka_unit_test(haste_is_no_failure),
		cmocka_unit_test(a_script_that_has_not_cleared_up_may_have_left_something),
		cmocka_unit_test(a_start_whose_process_is_killed_has_failed),
		cmocka_unit_test(a_restarted_keeper_repeats_a_stop_three_times_with_all_its_time),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
