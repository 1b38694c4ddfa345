/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: sim failover failover/keeper/keeper_core.c failover/keeper/keeper_core_run.c failover/keeper/keeper_core_halt.c failover/keeper/keeper_core_time.c
 * LINK: tests/failover/keeper_core/story.c
 *
 * test_keeper_core.c - what a keeper decides, as stories.
 */
#include "tests/failover/keeper_core/story.h"

static void a_wish_waits_for_proof(void **state)
{
	(void)state;
	begin(SERVICE, 0, 0);
	THEN(LOCK(LOCK_HELD), "");
	THEN(wish(1, 1), "");
	THEN(tell(COPY_RUNNING, PROVEN_ALL), "start1");
}

/* S11: at the end of a lease all stop at once, so its dependant may still write after the release. */
static void a_base_on_a_disk_that_cannot_reserve_waits_for_the_lost_node(void **state)
{
	(void)state;
	for (int is_empty = 0; is_empty < 2; is_empty++) {
		begin(is_empty ? "" : SERVICE, 1, 0);
		order.is_base = core.run.is_unreserved = 1;
		tell(COPY_RUNNING, 0);
		THEN(LOCK(LOCK_HELD), "");
		THEN(tell(COPY_RUNNING, PROVEN_ALL), is_empty ? "[running]" : "start1");
	}
}

static void a_database_starts_ahead_of_its_address(void **state)
{
	(void)state;
	begin(DISK ADDRESS SERVICE, 1, 0);
	THEN(LOCK(LOCK_HELD), "start1");
	THEN(DONE(1), "defer2");
	THEN(DONE(2), "start3");
	THEN(tell(COPY_RUNNING, PROVEN_ADDRESSES), "start2");
	THEN(DONE(3), "");
	THEN(DONE(2), "[running]");
	begin(ADDRESS SERVICE AGENT, 1, 0);
	THEN(LOCK(LOCK_HELD), "");
	begin("ip_wait no\n" ADDRESS SERVICE AGENT, 1, 0);
	THEN(LOCK(LOCK_HELD), "defer1");
	/* Where it could not bind the address, it waits. */
	begin(ADDRESS SERVICE, 1, 0);
	THEN(LOCK(LOCK_HELD), "defer1");
	THEN(FAILS(1), "");
	THEN(tell(COPY_RUNNING, PROVEN_ADDRESSES), "start1");
	THEN(DONE(1), "start2");
}

static void what_is_ahead_of_its_address_neither_times_out_nor_fails(void **state)
{
	(void)state;
	for (int has_started = 0; has_started < 2; has_started++) {
		begin(ADDRESS SERVICE, 1, 0);
		THEN(LOCK(LOCK_HELD), "defer1");
		THEN(DONE(1), "start2");
		THEN(after(3600000), "");
		if (has_started)
			DONE(2);
		THEN(has_started ? DIES(2) : FAILS(2), "stop2");
		THEN(DONE(2), "");
		THEN(tell(COPY_RUNNING, PROVEN_ADDRESSES), "start1");
		THEN(DONE(1), "start2");
		THEN(DONE(2), "[running]");
		THEN(DIES(2), "[failing]");
	}
}

static void only_the_first_service_goes_ahead(void **state)
{
	(void)state;
	begin(ADDRESS SERVICE "service_name m\nservice_cmd /m\n", 1, 0);
	THEN(LOCK(LOCK_HELD), "defer1");
	THEN(DONE(1), "start2");
	THEN(DONE(2), "");
	THEN(tell(COPY_RUNNING, PROVEN_ADDRESSES), "start1");
	THEN(DONE(1), "start3");
}

static void the_start_of_a_guest_finishes_or_leaves_something(void **state)
{
	(void)state;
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

static void each_stop_has_its_drain_until_the_lease_ends(void **state)
{
	(void)state;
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

static void nothing_drains_while_lockd_ends_the_lock(void **state)
{
	(void)state;
	running(AGENT, 0);
	THEN(tell(COPY_HALTED, PROVEN_ALL), "stop1 [halting]");
	core.is_doomed = 1;
	THEN(ends(1, OUTCOME_LINGERS), "kill1");
}

static void the_drain_of_a_script_without_a_timeout_ends_too(void **state)
{
	(void)state;
	running("external_script /x\n", 0);
	THEN(tell(COPY_HALTED, PROVEN_ALL), "stop1 [halting]");
	THEN(ends(1, OUTCOME_LINGERS), "drain1");
	THEN(after(89000), "");
	THEN(after(1000), "cancel1");
	THEN(FAILS(1), "clear1");
	assert_false(core.run.halt_failure);
}

static void a_base_restarts_an_agent_after_its_dependants(void **state)
{
	(void)state;
	running(AGENT "agent_restart 9\n" SERVICE "service_name t\nservice_cmd /t\n", 0);
	order.is_base = 1;
	tell(COPY_RUNNING, PROVEN_ALL);
	THEN(after(60000), "check1");
	THEN(FAILS(1), "");
	THEN(DIES(2), "");
	order.cycle = core.run.cycles;
	THEN(tell(COPY_RUNNING, PROVEN_ALL), "stop3");
	THEN(DONE(3), "stop2");
	THEN(DONE(2), "stop1");
	THEN(DONE(1), "start1");
	THEN(DONE(1), "start2");
	THEN(DONE(2), "start3");
	assert_true(core.run.is_cycling);
	DONE(3);
	assert_false(core.run.is_cycling);
}

static void maintenance_does_not_end_a_restart_that_fails(void **state)
{
	(void)state;
	running(AGENT "agent_restart 9\n", 0);
	THEN(after(60000), "check1");
	THEN(FAILS(1), "stop1");
	THEN(DONE(1), "start1");
	maintain(1);
	FAILS(1);
	assert_true(core.run.is_cycling);
}

static void a_start_that_fails_in_maintenance_stays_spared(void **state)
{
	(void)state;
	begin(AGENT, 0, PROVEN_ALL);
	maintain(1);
	THEN(LOCK(LOCK_HELD), "start1");
	FAILS(1);
	maintain(0);
	assert_true(core.run.failure && core.run.is_spared);
}

static void so_does_one_that_has_run_nothing(void **state)
{
	(void)state;
	for (int is_unprepared = 0; is_unprepared < 2; is_unprepared++) {
		begin(SCRIPT, 0, PROVEN_ALL);
		THEN(LOCK(LOCK_HELD), "start1");
		step((struct keep_event){ .kind = KEEP_DONE,
					  .item = 1,
					  .outcome = OUTCOME_REFUSED,
					  .is_unprepared = is_unprepared });
		assert_int_equal(core.run.failure, FAILURE_START_HERE);
		assert_int_equal(core.run.is_spared, is_unprepared);
	}
}

static void a_halt_gets_no_more_time_back_than_it_had(void **state)
{
	(void)state;
	running("halt_script_timeout 5\n" DISK SERVICE, 0);
	THEN(tell(COPY_HALTED, PROVEN_ALL), "stop2 [halting]");
	THEN(after(4000), "");
	THEN(step((struct keep_event){ .kind = KEEP_DONE, .item = 2, .unseen_ms = 60000 }),
	     "stop1");
	assert_int_equal(mono_left_ms(now, core.run.halt_until), 5000);
}

static void an_order_to_a_keeper_that_was_away_makes_no_start_late(void **state)
{
	(void)state;
	begin("run_script_timeout 3\n" SCRIPT SERVICE, 1, PROVEN_ALL);
	THEN(LOCK(LOCK_HELD), "start1");
	now = mono_add_ms(now, 9000);
	THEN(tell(COPY_RUNNING, PROVEN_ALL), "");
	THEN(step((struct keep_event){ .kind = KEEP_DONE, .item = 1, .unseen_ms = 8000 }),
	     "start2");
	THEN(after(1999), "");
	THEN(after(1), "cancel2 [halting]");
}

static const char *stall(int64_t ms)
{
	now = mono_add_ms(now, ms);
	return step((struct keep_event){ .stalled_ms = ms });
}

static void five_minutes_of_stalls_are_no_timeout_while_the_lease_lasts(void **state)
{
	(void)state;
	begin("run_script_timeout 5\n" SERVICE "service_start_timeout 5\n", 1, PROVEN_ALL);
	THEN(LOCK(LOCK_HELD), "start1");
	for (int i = 0; i < 5; i++)
		THEN(stall(60000), "");
	assert_non_null(strstr(stall(60000), "cancel1"));
	running("halt_script_timeout 5\n" DISK, 1);
	THEN(tell(COPY_HALTED, PROVEN_ALL), "stop1 [halting]");
	THEN(stall(300000), "");
	THEN(DONE(1), "clear0");
	THEN(DONE(0), "release");
	THEN(stall(90000), "");
	assert_int_equal(core.run.halt_failure, FAILURE_NONE);
	running(DISK, 1);
	order.stop_by = mono_add_ms(now, 8000);
	THEN(tell(COPY_HALTED, PROVEN_ALL), "stop1 [halting]");
	THEN(stall(4000), "cancel1 kill-all");
	THEN(FAILS(1), "kill1");
	THEN(stall(2000), "cancel1");
}

/* S5: a script on disks that cannot reserve could write beside the next holder. */
static void nothing_prolongs_a_script_after_its_lock_is_lost(void **state)
{
	(void)state;
	running(SCRIPT, 0);
	core.is_doomed = 1;
	THEN(tell(COPY_HALTED, PROVEN_ALL), "kill1 [halting]");
	LOCK(LOCK_LOST);
	THEN(stall(10000), "cancel1");
}

static void no_address_puts_off_the_end_of_the_lease(void **state)
{
	(void)state;
	running(ADDRESS, 0);
	order.stop_by = mono_add_ms(now, 8000);
	THEN(tell(COPY_HALTED, PROVEN_ALL), "stop1 [halting]");
	THEN(after(4000), "cancel1 kill-all");
	THEN(FAILS(1), "kill1");
	THEN(step((struct keep_event){ .kind = KEEP_DONE, .item = 1, .has_added = 1 }), "clear0");
	THEN(after(10000), "cancel0");
}

static void after_maintenance_the_mounts_are_checked_first(void **state)
{
	(void)state;
	for (int is_well = 0; is_well < 2; is_well++) {
		running(DISK SERVICE, 1);
		order.is_maintained = 1;
		tell(COPY_RUNNING, PROVEN_ALL);
		DIES(2);
		order.is_maintained = 0;
		THEN(tell(COPY_RUNNING, PROVEN_ALL), "check1 check2");
		THEN(FAILS(2), "stop2");
		THEN(DONE(2), "");
		THEN(DONE(1), "check1");
		THEN(is_well ? DONE(1) : FAILS(1), is_well ? "start2" : "[failing]");
	}
}

static void the_first_check_after_maintenance_is_excused(void **state)
{
	(void)state;
	for (int is_stopped = 0; is_stopped < 2; is_stopped++)
		for (int is_agent = 0; is_agent < 2; is_agent++) {
			running(is_agent ? AGENT : ADDRESS, 0);
			maintain(1);
			THEN(maintain(0), "check1");
			if (is_stopped) {
				THEN(FAILS(1), "stop1");
				THEN(DONE(1), "start1");
			}
			THEN(DONE(1), "");
			THEN(after(60000), "check1");
			THEN(FAILS(1), "[failing]");
		}
	/* A promoted copy must fail, but its node has done nothing wrong. */
	running("package_type promotable\n" AGENT "agent_fail_fast_enabled yes\n", 0);
	tell(COPY_PROMOTED, PROVEN_ALL);
	DONE(1);
	maintain(1);
	THEN(maintain(0), "check1");
	THEN(FAILS(1), "[failing]");
	assert_false(core.run.fails_fast);
}

static void a_daemon_outside_its_group_starts_again_inside(void **state)
{
	(void)state;
	has_processes = 1;
	running(AGENT, 0);
	maintain(1);
	has_processes = 0;
	THEN(after(60000), "check1");
	THEN(DONE(1), "stray");
	THEN(maintain(0), "check1");
	THEN(DONE(1), "stop1");
	THEN(DONE(1), "start1");
	assert_int_equal(core.run.restarts, 0);
	/* What has ended before maintenance was no daemon. */
	has_processes = 1;
	THEN(DONE(1), "");
	has_processes = 0;
	maintain(1);
	THEN(maintain(0), "check1");
	THEN(DONE(1), "");
}

static void what_is_started_by_hand_after_a_refused_restart_gets_its_stop(void **state)
{
	(void)state;
	running(AGENT "agent_restart unlimited\n", 0);
	THEN(after(60000), "check1");
	THEN(FAILS(1), "stop1");
	THEN(DONE(1), "start1");
	maintain(1);
	THEN(ends(1, OUTCOME_REFUSED), "");
	THEN(tell(COPY_HALTED, 0), "stop1 [halting]");
}

static void so_does_what_waits_for_the_restart_of_another(void **state)
{
	(void)state;
	running(AGENT "agent_restart unlimited\nagent_name b\nagent_type ocf:p:b\n", 0);
	THEN(after(60000), "check1 check2");
	THEN(DONE(2), "");
	THEN(FAILS(1), "stop2");
	THEN(DONE(2), "stop1");
	THEN(DONE(1), "start1");
	maintain(1);
	THEN(FAILS(1), "");
	THEN(tell(COPY_HALTED, 0), "stop2 [halting]");
	THEN(DONE(2), "stop1");
}

static void an_agent_that_has_lost_its_mount_in_maintenance_does_not_block(void **state)
{
	(void)state;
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

static void an_agent_blocks_only_until_it_is_known_to_be_baseless(void **state)
{
	(void)state;
	running(AGENT, 0);
	tell(COPY_HALTED, 0);
	while (core.items[1].call)
		FAILS(1);
	THEN(DONE(0), "[blocked]");
	order.is_baseless = 1;
	THEN(tell(COPY_HALTED, 0), "kill1 [halting]");
	THEN(FAILS(1), "clear1");
	DONE(1);
	assert_true(core.run.has_leftovers);
}

static void what_an_attach_finds_does_not_fail_fast(void **state)
{
	(void)state;
	for (int is_agent = 0; is_agent < 2; is_agent++) {
		running(is_agent ? AGENT "agent_fail_fast_enabled yes\n" : ADDRESS, 0);
		order.is_by_hand = 1;
		tell(COPY_RUNNING, PROVEN_ALL);
		order.is_by_hand = 0;
		THEN(tell(COPY_RUNNING, PROVEN_ALL), "lock [detached]");
		THEN(LOCK(LOCK_HELD), "attach1");
		THEN(FAILS(1), "[failing]");
		assert_false(core.run.fails_fast);
		assert_int_equal(core.run.failure, FAILURE_SERVICE);
	}
}

static void some_wait_for_the_address(void **state)
{
	static const char *const texts[] = { (ADDRESS SCRIPT SERVICE),
					     ("ip_wait yes\n" ADDRESS SERVICE),
					     ("takeover_proof all\n" SERVICE) };

	(void)state;
	for (size_t i = 0; i < 3; i++) {
		begin(texts[i], 1, PROVEN_DATA | PROVEN_PROCESSES);
		THEN(LOCK(LOCK_HELD), "");
		THEN(tell(COPY_RUNNING, PROVEN_ALL), "start1");
	}
}

static void an_address_that_is_held_up_is_no_timeout(void **state)
{
	(void)state;
	begin("run_script_timeout 10\nhalt_script_timeout 10\nexternal_pre_script /p\n" ADDRESS
		      SCRIPT,
	      1, PROVEN_ALL);
	THEN(LOCK(LOCK_HELD), "start1");
	THEN(DONE(1), "start2");
	THEN(after(120000), "");
	THEN(DONE(2), "start3");
	THEN(after(9999), "");
	THEN(DONE(3), "[running]");
	THEN(tell(COPY_HALTED, PROVEN_ALL), "stop3 [halting]");
	THEN(after(4000), "");
	THEN(DONE(3), "stop2");
	THEN(after(120000), "");
	THEN(DONE(2), "stop1");
	THEN(after(5999), "");
	assert_int_equal(core.run.halt_failure, FAILURE_NONE);
	after(1);
	assert_int_equal(core.run.halt_failure, FAILURE_HALT_TIMEOUT);
}

static const char *after_with_added(int64_t ms)
{
	now = mono_add_ms(now, ms);
	return step((struct keep_event){ .has_added = 1 });
}

static void nor_is_an_address_of_cmmodnet(void **state)
{
	(void)state;
	for (int stays = 0; stays < 2; stays++) {
		int looks = 0;

		running("halt_script_timeout 15\n" SCRIPT, 0);
		THEN(tell(COPY_HALTED, PROVEN_ALL), "stop1 [halting]");
		THEN(step((struct keep_event){ .kind = KEEP_DONE, .item = 1, .has_added = 1 }),
		     "clear0");
		while (looks < (stays ? 1000 : 6) && !*after_with_added(10000))
			looks++;
		assert_true(stays ? looks > 60 && looks < 1000 : looks == 6);
		if (stays)
			continue;
		THEN(after(10000), "");
		assert_int_equal(core.run.halt_failure, FAILURE_NONE);
		assert_non_null(strstr(after(10000), "cancel0"));
	}
}

/* Neither failure has a reset in the matrix. */
static void an_address_never_fails_fast(void **state)
{
	(void)state;
	begin(ADDRESS, 0, PROVEN_ALL);
	THEN(LOCK(LOCK_HELD), "start1");
	FAILS(1);
	assert_int_equal(core.run.failure, FAILURE_ADDRESS);
	running(ADDRESS, 0);
	THEN(after(10000), "check1");
	THEN(FAILS(1), "[failing]");
	assert_true(core.run.failure == FAILURE_SERVICE && !core.run.fails_fast);
}

static void waiting_for_proof_is_not_timed(void **state)
{
	(void)state;
	begin("run_script_timeout 10\n" SCRIPT, 0, 0);
	THEN(after(60000), "");
	THEN(LOCK(LOCK_HELD), "");
	THEN(after(60000), "");
	THEN(tell(COPY_RUNNING, PROVEN_ALL), "start1");
	THEN(after(9999), "");
	THEN(after(1), "cancel1 [halting]");
	THEN(ends(1, OUTCOME_VANISHED), "clear1");
	assert_int_equal(core.run.failure, FAILURE_START_TIMEOUT);
}

static void restarts(void)
{
	THEN(DIES(1), "stop1");
	THEN(DONE(1), "start1");
	THEN(DONE(1), "");
}

static void restarts_count_in_a_window(void **state)
{
	(void)state;
	running(SERVICE "service_restart 1\nservice_restart_window 60\n", 0);
	restarts();
	after(60000);
	restarts();
	after(1000);
	order.resets++;
	tell(COPY_RUNNING, PROVEN_ALL);
	restarts();
	after(59999);
	THEN(DIES(1), "[failing]");
}

static void a_lost_lock_kills_at_once(void **state)
{
	(void)state;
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
static void a_halt_that_cannot_fork_kills_after_a_minute(void **state)
{
	(void)state;
	running("external_script /x\n", 0);
	THEN(unforked(600000), "");
	THEN(tell(COPY_HALTED, PROVEN_ALL), "stop1 [halting]");
	THEN(unforked(59000), "");
	THEN(unforked(60000), "cancel1 kill-all");
	assert_int_equal(core.run.halt_failure, FAILURE_HALT_TIMEOUT);
}

static void a_script_keeps_its_time_after_a_lost_lock_only_if_its_disks_are_guarded(void **state)
{
	(void)state;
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

static void the_ladder_of_a_stop(void **state)
{
	(void)state;
	THEN(ladder(DISK, 1), "revoke");
	THEN(LOCK(LOCK_PENDING), "");
	THEN(after(60000), "[blocked]");
	THEN(after(3000), "kill1");
	THEN(FAILS(1), "revoke");
	THEN(LOCK(LOCK_NONE), "[halted]");
	assert_true(core.run.is_revoked && core.run.is_left);
	THEN(ladder(ADDRESS, 1), "[blocked]");
	THEN(ladder("takeover_proof all\n" AGENT, 1), "[blocked]");
	THEN(ladder(DISK, 0), "[blocked]");
	THEN(after(3000), "kill1");
	THEN(DONE(1), "release");
	THEN(LOCK(LOCK_NONE), "[halted]");
	/* The unmount has freed a service that was stuck. */
	running(DISK "fs_name /dev/y\nfs_directory /y\n" SERVICE, 1);
	tell(COPY_HALTED, PROVEN_ALL);
	while (core.items[3].call)
		FAILS(3);
	THEN(DONE(2), "stop1");
	THEN(DONE(1), "kill3");
	DONE(3);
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

static void a_diskless_package_hurries(void **state)
{
	(void)state;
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

static void an_agent_that_has_never_worked_blocks_only_by_its_processes(void **state)
{
	(void)state;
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
		THEN(DONE(0), is_empty ? "release" : is_guarded ? "revoke" : "[blocked]");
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

static void a_release_that_hangs_is_revoked_only_if_an_ejection_proves_all(void **state)
{
	(void)state;
	for (int waits_for_all = 0; waits_for_all < 2; waits_for_all++) {
		begin(waits_for_all ? "takeover_proof all\n" DISK : DISK, 1, PROVEN_ALL);
		THEN(LOCK(LOCK_HELD), "start1");
		THEN(FAILS(1), "stop1 [halting]");
		THEN(DONE(1), "clear0");
		THEN(DONE(0), "release");
		THEN(LOCK(LOCK_PENDING), "");
		THEN(after(3600000), waits_for_all ? "[blocked]" : "revoke");
	}
}

static void an_unmount_has_time_for_as_long_as_its_disk_writes(void **state)
{
	(void)state;
	running(DISK, 1);
	THEN(tell(COPY_HALTED, 0), "stop1 [halting]");
	for (int i = 0; i < 5; i++) {
		THEN(after(50000), "");
		THEN(step((struct keep_event){ .kind = KEEP_TIME, .has_written[1] = 1 }), "");
	}
	THEN(after(60000), "cancel1");
	/* Not beyond the lease. */
	running(DISK, 0);
	order.stop_by = mono_add_ms(now, 600000);
	THEN(tell(COPY_HALTED, 0), "stop1 [halting]");
	THEN(after(50000), "");
	THEN(step((struct keep_event){ .kind = KEEP_TIME, .has_written[1] = 1 }), "");
	THEN(after(10000), "cancel1");
}

static void so_has_a_release_for_ten_minutes(void **state)
{
	(void)state;
	running(DISK, 1);
	THEN(tell(COPY_HALTED, 0), "stop1 [halting]");
	THEN(DONE(1), "clear0");
	THEN(DONE(0), "release");
	THEN(LOCK(LOCK_PENDING), "");
	for (int i = 0; i < 11; i++) {
		THEN(after(50000), "");
		THEN(step((struct keep_event){ .kind = KEEP_TIME, .has_written[0] = 1 }), "");
	}
	THEN(after(50000), "revoke");
}

static void a_stuck_unmount_is_tried_again_when_its_group_has_stopped(void **state)
{
	(void)state;
	running("vg v\n" DISK, 1);
	THEN(tell(COPY_HALTED, 0), "stop2 [halting]");
	for (int i = 0; i < 3; i++)
		ends(2, OUTCOME_FAILED);
	THEN(ends(2, OUTCOME_FAILED), "stop1");
	THEN(DONE(1), "kill2");
	THEN(DONE(2), "clear0");
	THEN(DONE(0), "release");
}

static void haste_is_no_failure(void **state)
{
	(void)state;
	running(SCRIPT SERVICE, 0);
	order.stop_by = mono_add_ms(now, 4000);
	THEN(tell(COPY_HALTED, 0), "stop2 [halting]");
	THEN(after(2000), "cancel2 kill-all");
	THEN(ends(2, OUTCOME_VANISHED), "kill2");
	THEN(DONE(2), "kill1");
	THEN(DONE(1), "clear0");
	assert_int_equal(core.run.halt_failure, FAILURE_NONE);
}

static void a_script_that_has_not_cleared_up_may_have_left_something(void **state)
{
	(void)state;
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

static void a_check_without_the_daemons_is_excused_for_a_while(void **state)
{
	(void)state;
	running(AGENT "agent_monitor_interval 100\n", 0);
	THEN(after(100000), "check1");
	THEN(ends(1, OUTCOME_UNREACHED), "");
	THEN(after(100000), "check1");
	THEN(DONE(1), "");
	for (int i = 0; i < 2; i++) {
		THEN(after(100000), "check1");
		THEN(ends(1, OUTCOME_UNREACHED), "");
	}
	THEN(after(KEEP_EXCUSE_MS - 100000), "check1");
	THEN(ends(1, OUTCOME_UNREACHED), "[failing]");
}

static void a_stall_uses_up_no_excuse(void **state)
{
	(void)state;
	running(AGENT "agent_monitor_interval 100\n", 0);
	THEN(after(100000), "check1");
	THEN(ends(1, OUTCOME_UNREACHED), "");
	assert_true(keep_is_timed(&core));
	THEN(stall(KEEP_EXCUSE_MS), "check1");
	THEN(ends(1, OUTCOME_UNREACHED), "");
	THEN(after(KEEP_EXCUSE_MS), "check1");
	THEN(ends(1, OUTCOME_UNREACHED), "[failing]");
}

static void what_is_given_back_is_unleased_until_it_is_attached(void **state)
{
	(void)state;
	running(ADDRESS, 1);
	assert_false(keep_is_unleased(&core));
	order.is_by_hand = 1;
	tell(COPY_RUNNING, PROVEN_ALL);
	assert_true(keep_is_unleased(&core));
	order.is_by_hand = 0;
	THEN(tell(COPY_RUNNING, PROVEN_ALL), "lock [detached]");
	THEN(LOCK(LOCK_HELD), "attach1");
	assert_true(keep_is_unleased(&core));
	THEN(DONE(1), "[running]");
	assert_false(keep_is_unleased(&core));
}

static void an_address_is_detached_until_its_attach_succeeds(void **state)
{
	(void)state;
	running(ADDRESS, 1);
	order.is_maintained = 1;
	THEN(tell(COPY_DETACHED, PROVEN_ALL), "detach1");
	THEN(DONE(1), "unlock");
	THEN(LOCK(LOCK_NONE), "[detached]");
	THEN(tell(COPY_RUNNING, PROVEN_ALL), "lock");
	THEN(LOCK(LOCK_HELD), "attach1");
	THEN(FAILS(1), "");
	assert_true(keep_is_unleased(&core));
	THEN(after(10000), "attach1");
	THEN(FAILS(1), "");
	order.is_maintained = 0;
	THEN(tell(COPY_RUNNING, PROVEN_ALL), "attach1");
	THEN(DONE(1), "[running]");
	assert_false(keep_is_unleased(&core));
}

static const char *ends_in_lapse(enum keep_outcome outcome)
{
	return step((struct keep_event){
		.kind = KEEP_DONE, .item = 1, .outcome = outcome, .lapses[1] = LAPSE_IN_CALL });
}

static void a_lapse_excuses_ten_failures_and_no_leftovers(void **state)
{
	(void)state;
	running(AGENT, 1);
	for (int i = 0; i <= 10; i++) {
		assert_int_equal(core.items[1].state, ITEM_UP);
		THEN(after(i ? 1000 : 60000), "check1");
		ends_in_lapse(OUTCOME_FAILED);
	}
	assert_int_not_equal(core.items[1].state, ITEM_UP);
	begin(AGENT, 1, PROVEN_ALL);
	THEN(LOCK(LOCK_HELD), "start1");
	ends_in_lapse(OUTCOME_NOT_UNDONE);
	assert_true(core.run.has_leftovers);
}

static void the_wait_for_an_address_is_not_the_time_of_a_call(void **state)
{
	(void)state;
	begin(SERVICE "service_start_timeout 5\n", 1, PROVEN_ALL);
	THEN(LOCK(LOCK_HELD), "start1");
	now = mono_add_ms(now, 9000);
	THEN(step((struct keep_event){ .lapses[1] = LAPSE_AWAITED }), "");
	THEN(after(4999), "");
	THEN(after(1), "cancel1");
}

static void a_detach_that_failed_is_undone_too(void **state)
{
	(void)state;
	running(ADDRESS, 1);
	THEN(tell(COPY_DETACHED, PROVEN_ALL), "detach1");
	assert_true(keep_is_unleased(&core));
	THEN(FAILS(1), "");
	assert_true(keep_is_unleased(&core));
	THEN(after(3000), "detach1");
	THEN(FAILS(1), "");
	THEN(tell(COPY_RUNNING, PROVEN_ALL), "attach1");
	THEN(DONE(1), "");
	assert_false(keep_is_unleased(&core));
	/* And one whose process has vanished after it was called off. */
	running(ADDRESS, 1);
	THEN(tell(COPY_DETACHED, PROVEN_ALL), "detach1");
	tell(COPY_RUNNING, PROVEN_ALL);
	THEN(ends(1, OUTCOME_VANISHED), "attach1");
}

static void a_check_is_no_attach(void **state)
{
	(void)state;
	running(ADDRESS, 1);
	order.is_by_hand = 1;
	tell(COPY_RUNNING, PROVEN_ALL);
	THEN(after(10000), "check1");
	order.is_by_hand = 0;
	THEN(tell(COPY_RUNNING, PROVEN_ALL), "lock [detached]");
	THEN(DONE(1), "");
	THEN(LOCK(LOCK_HELD), "attach1");
}

static void a_promotion_waits_for_its_proof(void **state)
{
	(void)state;
	running("package_type promotable\n" AGENT, 0);
	THEN(tell(COPY_PROMOTED, 0), "[promoting]");
	THEN(tell(COPY_PROMOTED, PROVEN_ALL), "promote1");
}

static void promoted(void)
{
	running("package_type promotable\n" AGENT "agent_restart 3\n", 0);
	tell(COPY_PROMOTED, PROVEN_ALL);
	THEN(DONE(1), "[promoted]");
}

static void a_role_outlasts_a_detach_or_the_copy_fails(void **state)
{
	(void)state;
	for (int has_changed = 0; has_changed < 2; has_changed++) {
		promoted();
		THEN(tell(COPY_DETACHED, PROVEN_ALL), "detach1");
		THEN(DONE(1), "unlock");
		THEN(LOCK(LOCK_NONE), "[detached]");
		THEN(tell(COPY_PROMOTED, PROVEN_ALL), "lock");
		THEN(LOCK(LOCK_HELD), "attach1");
		if (has_changed)
			THEN(FAILS(1), "[failing]");
		else
			THEN(DONE(1), "[promoted]");
	}
}

static void what_is_cut_short_is_killed_before_its_stop(void **state)
{
	static const char *const texts[] = { DISK, SCRIPT, (AGENT "agent_disks_only yes\n"),
					     SERVICE };

	(void)state;
	for (int is_hurried = 0; is_hurried < 2; is_hurried++) {
		begin(AGENT, 1, PROVEN_ALL);
		THEN(LOCK(LOCK_HELD), "start1");
		order.stop_by = is_hurried ? mono_add_ms(now, 5000) : MONO_NEVER;
		THEN(tell(COPY_HALTED, 0), is_hurried ? "cancel1 [halting]" : "[halting]");
		order.stop_by = mono_add_ms(now, 5000);
		THEN(tell(COPY_HALTED, 0), is_hurried ? "" : "cancel1");
	}
	for (size_t i = 0; i < 4; i++) {
		begin(texts[i], 1, PROVEN_ALL);
		THEN(LOCK(LOCK_HELD), "start1");
		THEN(tell(COPY_HALTED, 0), "cancel1 [halting]");
		THEN(ends(1, OUTCOME_VANISHED), "stop1");
		assert_int_equal(core.items[1].is_midway, i < 3);
	}
	for (int is_late = 0; is_late < 2; is_late++) {
		promoted();
		THEN(tell(COPY_RUNNING, PROVEN_ALL), "demote1 [demoting]");
		if (is_late)
			THEN(after(3600000), "cancel1");
		THEN(FAILS(1), "[failing]");
		assert_int_equal(core.items[1].is_midway, is_late);
	}
	/* A check changes nothing. */
	running(AGENT, 0);
	THEN(after(60000), "check1");
	THEN(tell(COPY_HALTED, 0), "cancel1 [halting]");
	THEN(ends(1, OUTCOME_VANISHED), "stop1");
	assert_false(core.items[1].is_midway);
}

static void a_restart_waits_for_fresh_checks(void **state)
{
	(void)state;
	running(DISK SCRIPT AGENT SERVICE "service_restart 3\n", 1);
	THEN(DIES(4), "stop4");
	THEN(DONE(4), "check1 check3");
	THEN(ends(1, OUTCOME_VANISHED), "check1");
	THEN(ends(3, OUTCOME_UNREACHED), "");
	THEN(DONE(1), "");
	THEN(after(60000), "check1 check3");
	THEN(DONE(3), "");
	THEN(DONE(1), "start4");
	/* What cmhaltserv has halted is not waited for. */
	running(DISK SERVICE "service_name t\nservice_cmd /t\n", 1);
	THEN(wish(2, 0), "stop2");
	THEN(DONE(2), "check1");
	THEN(DONE(1), "");
	THEN(wish(3, 0), "stop3");
	THEN(DONE(3), "check1");
	THEN(DONE(1), "");
	THEN(wish(3, 1), "check1");
	THEN(DONE(1), "start3");
	/* Nor is an address that waits for its proof. */
	begin(ADDRESS SERVICE "service_restart 1\n", 1, 0);
	THEN(LOCK(LOCK_HELD), "defer1");
	THEN(DONE(1), "start2");
	THEN(DONE(2), "");
	THEN(wish(2, 0), "stop2");
	THEN(DONE(2), "");
	THEN(wish(2, 1), "start2");
	/* But a file system is, which a script's cmrunserv may be ahead of. */
	begin("external_pre_script /e\n" DISK SERVICE, 1, PROVEN_ALL);
	THEN(LOCK(LOCK_HELD), "start1");
	THEN(step((struct keep_event){ .kind = KEEP_WISH, .item = 3, .is_to_run = 1, .wish = 7 }),
	     "");
	/* The script gets its answer, or each would wait for the other. */
	assert_int_equal(core.items[3].wish_done, 7);
	/* So it is with an agent. */
	begin(SCRIPT AGENT SERVICE, 1, PROVEN_ALL);
	THEN(LOCK(LOCK_HELD), "start1");
	THEN(step((struct keep_event){ .kind = KEEP_WISH, .item = 3, .is_to_run = 1, .wish = 7 }),
	     "");
	assert_int_equal(core.items[3].wish_done, 7);
	THEN(DONE(1), "start2");
	THEN(DONE(2), "start3");
	/* What is detached already is checked too. */
	running(DISK SERVICE "service_restart 1\n", 1);
	THEN(DIES(2), "stop2");
	THEN(tell(COPY_DETACHED, PROVEN_ALL), "detach1");
	THEN(DONE(1), "");
	THEN(DONE(2), "check1");
	THEN(DONE(1), "start2");
}

static void what_follows_an_agent_restarts_with_it(void **state)
{
	(void)state;
	running(AGENT "agent_restart 1\n" SERVICE "service_name t\nservice_cmd /t\n", 0);
	THEN(after(60000), "check1");
	THEN(FAILS(1), "stop3");
	THEN(DONE(3), "stop2");
	THEN(DONE(2), "stop1");
	THEN(DONE(1), "start1");
	THEN(DONE(1), "start2");
	THEN(DONE(2), "start3");
	assert_int_equal(core.run.restarts, 1);
	/* Both were ended by hand. */
	running(AGENT SERVICE, 0);
	maintain(1);
	DIES(2);
	THEN(after(60000), "check1");
	THEN(FAILS(1), "");
	THEN(wish(2, 1), "stop2");
	THEN(DONE(2), "check1");
	THEN(FAILS(1), "");
	THEN(maintain(0), "check1");
	THEN(FAILS(1), "stop1");
	THEN(DONE(1), "start1");
	THEN(DONE(1), "start2");
}

static void no_promotion_on_an_order_from_before_maintenance(void **state)
{
	(void)state;
	/* The admin has demoted it, and a check has seen that or not. */
	for (int is_seen = 0; is_seen < 2; is_seen++) {
		promoted();
		maintain(1);
		if (is_seen) {
			THEN(after(60000), "check1");
			THEN(FAILS(1), "");
		}
		THEN(maintain(0), "check1");
		THEN(FAILS(1), "[failing]");
	}
	/* Its promotion had to wait for a check when maintenance began. */
	running("package_type promotable\n" AGENT "agent_fail_fast_enabled yes\n", 0);
	THEN(after(60000), "check1");
	THEN(tell(COPY_PROMOTED, PROVEN_ALL), "[promoting]");
	maintain(1);
	THEN(DONE(1), "");
	THEN(maintain(0), "[failing]");
	assert_false(core.run.fails_fast);
}

/* Its agent may withdraw its score when it starts again. */
static void a_promoted_copy_does_not_restart_in_place(void **state)
{
	(void)state;
	promoted();
	THEN(after(60000), "check1");
	THEN(FAILS(1), "[failing]");
	/* Nor is a copy promoted by the score that it had before a restart. */
	running("package_type promotable\n" AGENT "agent_restart 3\n", 0);
	THEN(after(60000), "check1");
	THEN(FAILS(1), "stop1");
	THEN(DONE(1), "start1");
	assert_true(keep_is_role_unsure(&core));
	THEN(DONE(1), "");
	assert_false(keep_is_role_unsure(&core));
	/* One that cannot restart must not hold up the others. */
	THEN(after(60000), "check1");
	THEN(FAILS(1), "stop1");
	THEN(DONE(1), "start1");
	THEN(FAILS(1), "[failing]");
}

static void a_role_is_unsure_until_a_check_after_maintenance(void **state)
{
	(void)state;
	for (int has_changed = 0; has_changed < 2; has_changed++) {
		running("package_type promotable\n" AGENT "agent_restart 3\n", 0);
		assert_false(keep_is_role_unsure(&core));
		maintain(1);
		THEN(after(60000), "check1");
		THEN(DONE(1), "");
		THEN(after(60000), "check1");
		THEN(maintain(0), "");
		THEN(DONE(1), "check1");
		if (has_changed) {
			THEN(FAILS(1), "stop1");
			THEN(DONE(1), "start1");
		}
		assert_true(keep_is_role_unsure(&core));
		THEN(DONE(1), "");
		assert_false(keep_is_role_unsure(&core));
	}
}

static void no_role_changes_while_an_earlier_agent_restarts(void **state)
{
	(void)state;
	running("package_type promotable\nagent_name m\nagent_type lsb:m\nagent_restart 1\n" AGENT
			SERVICE,
		0);
	THEN(after(60000), "check1 check2");
	THEN(FAILS(1), "stop3");
	/* This check has seen the role, so only the restart is in the way. */
	THEN(DONE(2), "");
	THEN(tell(COPY_PROMOTED, PROVEN_ALL), "[promoting]");
}

static void a_start_that_has_vanished_is_stopped(void **state)
{
	(void)state;
	for (int is_agent = 0; is_agent < 2; is_agent++) {
		begin(is_agent ? AGENT : SCRIPT, 0, PROVEN_ALL);
		THEN(LOCK(LOCK_HELD), "start1");
		THEN(ends(1, OUTCOME_NOT_BEGUN), "start1");
		THEN(ends(1, OUTCOME_VANISHED), "stop1 [halting]");
		assert_int_equal(core.run.failure, FAILURE_START_HERE);
	}
	running("package_type promotable\n" AGENT, 0);
	tell(COPY_PROMOTED, PROVEN_ALL);
	THEN(ends(1, OUTCOME_VANISHED), "[failing]");
	begin(SERVICE, 0, PROVEN_ALL);
	THEN(LOCK(LOCK_HELD), "start1");
	THEN(ends(1, OUTCOME_VANISHED), "start1");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_wish_waits_for_proof),
		cmocka_unit_test(an_order_to_a_keeper_that_was_away_makes_no_start_late),
		cmocka_unit_test(a_base_on_a_disk_that_cannot_reserve_waits_for_the_lost_node),
		cmocka_unit_test(a_database_starts_ahead_of_its_address),
		cmocka_unit_test(what_is_ahead_of_its_address_neither_times_out_nor_fails),
		cmocka_unit_test(only_the_first_service_goes_ahead),
		cmocka_unit_test(the_start_of_a_guest_finishes_or_leaves_something),
		cmocka_unit_test(each_stop_has_its_drain_until_the_lease_ends),
		cmocka_unit_test(nothing_drains_while_lockd_ends_the_lock),
		cmocka_unit_test(the_drain_of_a_script_without_a_timeout_ends_too),
		cmocka_unit_test(a_base_restarts_an_agent_after_its_dependants),
		cmocka_unit_test(maintenance_does_not_end_a_restart_that_fails),
		cmocka_unit_test(a_start_that_fails_in_maintenance_stays_spared),
		cmocka_unit_test(so_does_one_that_has_run_nothing),
		cmocka_unit_test(a_halt_gets_no_more_time_back_than_it_had),
		cmocka_unit_test(five_minutes_of_stalls_are_no_timeout_while_the_lease_lasts),
		cmocka_unit_test(nothing_prolongs_a_script_after_its_lock_is_lost),
		cmocka_unit_test(no_address_puts_off_the_end_of_the_lease),
		cmocka_unit_test(after_maintenance_the_mounts_are_checked_first),
		cmocka_unit_test(the_first_check_after_maintenance_is_excused),
		cmocka_unit_test(a_daemon_outside_its_group_starts_again_inside),
		cmocka_unit_test(what_is_started_by_hand_after_a_refused_restart_gets_its_stop),
		cmocka_unit_test(so_does_what_waits_for_the_restart_of_another),
		cmocka_unit_test(an_agent_that_has_lost_its_mount_in_maintenance_does_not_block),
		cmocka_unit_test(an_agent_blocks_only_until_it_is_known_to_be_baseless),
		cmocka_unit_test(what_an_attach_finds_does_not_fail_fast),
		cmocka_unit_test(some_wait_for_the_address),
		cmocka_unit_test(an_address_that_is_held_up_is_no_timeout),
		cmocka_unit_test(nor_is_an_address_of_cmmodnet),
		cmocka_unit_test(an_address_never_fails_fast),
		cmocka_unit_test(waiting_for_proof_is_not_timed),
		cmocka_unit_test(restarts_count_in_a_window),
		cmocka_unit_test(a_lost_lock_kills_at_once),
		cmocka_unit_test(a_halt_that_cannot_fork_kills_after_a_minute),
		cmocka_unit_test(
			a_script_keeps_its_time_after_a_lost_lock_only_if_its_disks_are_guarded),
		cmocka_unit_test(the_ladder_of_a_stop),
		cmocka_unit_test(a_diskless_package_hurries),
		cmocka_unit_test(an_agent_that_has_never_worked_blocks_only_by_its_processes),
		cmocka_unit_test(a_release_that_hangs_is_revoked_only_if_an_ejection_proves_all),
		cmocka_unit_test(an_unmount_has_time_for_as_long_as_its_disk_writes),
		cmocka_unit_test(so_has_a_release_for_ten_minutes),
		cmocka_unit_test(a_stuck_unmount_is_tried_again_when_its_group_has_stopped),
		cmocka_unit_test(haste_is_no_failure),
		cmocka_unit_test(a_script_that_has_not_cleared_up_may_have_left_something),
		cmocka_unit_test(a_check_without_the_daemons_is_excused_for_a_while),
		cmocka_unit_test(a_stall_uses_up_no_excuse),
		cmocka_unit_test(what_is_given_back_is_unleased_until_it_is_attached),
		cmocka_unit_test(an_address_is_detached_until_its_attach_succeeds),
		cmocka_unit_test(a_lapse_excuses_ten_failures_and_no_leftovers),
		cmocka_unit_test(the_wait_for_an_address_is_not_the_time_of_a_call),
		cmocka_unit_test(a_detach_that_failed_is_undone_too),
		cmocka_unit_test(a_check_is_no_attach),
		cmocka_unit_test(a_promotion_waits_for_its_proof),
		cmocka_unit_test(a_role_outlasts_a_detach_or_the_copy_fails),
		cmocka_unit_test(what_is_cut_short_is_killed_before_its_stop),
		cmocka_unit_test(a_restart_waits_for_fresh_checks),
		cmocka_unit_test(what_follows_an_agent_restarts_with_it),
		cmocka_unit_test(no_promotion_on_an_order_from_before_maintenance),
		cmocka_unit_test(a_promoted_copy_does_not_restart_in_place),
		cmocka_unit_test(a_role_is_unsure_until_a_check_after_maintenance),
		cmocka_unit_test(no_role_changes_while_an_earlier_agent_restarts),
		cmocka_unit_test(a_start_that_has_vanished_is_stopped),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
