/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_keeper_time.c - which time a keeper counts against the timeouts of its package, as stories.
 *
 * LINK: sim failover
 * LINK: failover/keeper/keeper_core.c failover/keeper/keeper_core_call.c
 * LINK: failover/keeper/keeper_core_start.c failover/keeper/keeper_core_run.c
 * LINK: failover/keeper/keeper_core_halt.c failover/keeper/keeper_core_time.c
 * LINK: failover/keeper/keeper_core_status.c failover/keeper/keeper_traits_wire.c
 * LINK: tests/failover/keeper_core/story.c
 */
#include "tests/failover/keeper_core/story.h"

static void what_is_ahead_of_its_address_neither_times_out_nor_fails(void **)
{
	for (int has_started = 0; has_started < 2; has_started++) {
		begin("ip_wait auto\n" ADDRESS SERVICE, 1, 0);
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

/* S5: a script on disks that cannot reserve could write beside the next holder. */
static void nothing_prolongs_a_script_after_its_lock_is_lost(void **)
{
	running(SCRIPT, 0);
	core.run.is_forced = true;
	THEN(tell(COPY_HALTED, PROVEN_ALL), "kill1 [halting]");
	LOCK(LOCK_LOST);
	THEN(after(10000), "cancel1");
}

static void no_address_puts_off_the_end_of_the_lease(void **)
{
	running(ADDRESS, 0);
	order.stop_by = mono_add_ms(now, 8000);
	THEN(tell(COPY_HALTED, PROVEN_ALL), "stop1 [halting]");
	THEN(after(4000), "cancel1 kill-all");
	THEN(FAILS(1), "kill1");
	THEN(step((struct keep_event){ .kind = KEEP_DONE, .item = 1, .has_added = 1 }), "clear0");
	THEN(after(10000), "cancel0");
}

static void an_address_that_is_held_up_is_no_timeout(void **)
{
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

static void nor_is_an_address_of_cmmodnet(void **)
{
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

static void waiting_for_proof_is_not_timed(void **)
{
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

static void an_unmount_has_time_for_as_long_as_its_disk_writes(void **)
{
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

static void so_has_a_release_for_ten_minutes(void **)
{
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

static void a_check_without_the_daemons_is_excused_for_a_while(void **)
{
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

static const char *ends_in_lapse(enum keep_outcome outcome)
{
	return step((struct keep_event){
		.kind = KEEP_DONE, .item = 1, .outcome = outcome, .lapses[1] = LAPSE_IN_CALL });
}

static void a_lapse_excuses_ten_failures_and_no_leftovers(void **)
{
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

static void the_wait_for_an_address_is_not_the_time_of_a_call(void **)
{
	begin(SERVICE "service_start_timeout 5\n", 1, PROVEN_ALL);
	THEN(LOCK(LOCK_HELD), "start1");
	now = mono_add_ms(now, 9000);
	THEN(step((struct keep_event){ .lapses[1] = LAPSE_AWAITED }), "");
	THEN(after(4999), "");
	THEN(after(1), "cancel1");
}

static void a_disk_without_a_reservation_waits_for_late_writes(void **)
{
	static const struct {
		const char *lines;
		int is_guarded, is_unreserved, waits, is_undrained;
	} rows[] = {
		{ DISK, 0, 0, 1, 0 },
		{ "vg v\n", 0, 0, 1, 0 },
		{ "agent_name f\nagent_type ocf:heartbeat:Filesystem\nagent_parameter device "
		  "/dev/x\n",
		  0, 0, 1, 0 },
		{ "fs_name host:/x\nfs_directory /x\n", 0, 0, 1, 0 },
		{ "agent_name f\nagent_type ocf:heartbeat:Filesystem\nagent_parameter device "
		  "host:/x\n"
		  "agent_parameter directory /x\n",
		  0, 0, 1, 0 },
		{ "fs_name tmpfs\nfs_directory /x\nfs_type tmpfs\n", 0, 0, 0, 0 },
		{ AGENT, 0, 0, 1, 0 },
		{ AGENT "agent_disks_only yes\n", 0, 0, 1, 0 },
		{ "agent_name i\nagent_type ocf:heartbeat:IPaddr2\nagent_parameter ip 192.0.2.1\n",
		  0, 0, 0, 0 },
		{ SERVICE, 1, 1, 1, 0 },
		{ "takeover_proof all\n" SERVICE, 1, 0, 1, 0 },
		{ DISK, 0, 0, 1, 1 },
		{ DISK, 1, 0, 0, 1 },
		{ SERVICE, 0, 0, 0, 0 },
	};

	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		const struct keep_event won = { .kind = KEEP_LOCK,
						.lock = LOCK_HELD,
						.is_unreserved = rows[i].is_unreserved,
						.is_undrained = rows[i].is_undrained };

		begin(rows[i].lines, rows[i].is_guarded, PROVEN_ALL);
		package.run_ms = 1000;
		core.io_drain_ms = 5000;
		THEN(after(2000), "");
		THEN(step(won), rows[i].waits ? "" : "start1");
		if (!rows[i].waits)
			continue;
		THEN(after(rows[i].is_unreserved || rows[i].is_undrained ? 4999 : 2999), "");
		THEN(step(won), "");
		THEN(tell(COPY_RUNNING, PROVEN_ALL), "");
		THEN(after(1), "start1");
		THEN(after(999), "");
	}
}

static void a_promotion_waits_for_late_writes(void **)
{
	running("package_type promotable\n" AGENT, 0);
	core.io_drain_ms = 5000;
	THEN(after(1000), "");
	THEN(tell(COPY_PROMOTED, PROVEN_ALL), "[promoting]");
	THEN(after(4999), "");
	THEN(tell(COPY_PROMOTED, PROVEN_ALL), "");
	THEN(after(1), "promote1");
}

static void cmrunserv_skips_no_wait_for_late_writes(void **)
{
	begin("takeover_proof all\n" SCRIPT SERVICE, 0, PROVEN_ALL);
	core.io_drain_ms = 5000;
	THEN(LOCK(LOCK_HELD), "");
	THEN(step((struct keep_event){ .kind = KEEP_WISH, .item = 2, .is_to_run = 1, .wish = 7 }),
	     "");
	THEN(after(4999), "");
	THEN(after(1), "start1");
	THEN(DONE(1), "start2");
	THEN(DONE(2), "[running]");
	assert_int_equal(core.items[2].wish_done, 7);
}

static void cmrunserv_skips_no_proof(void **)
{
	begin(SCRIPT SERVICE, 1, 0);
	core.needs[1] = 0;
	core.needs[2] = PROVEN_PROCESSES;
	THEN(LOCK(LOCK_HELD), "start1");
	THEN(step((struct keep_event){ .kind = KEEP_WISH, .item = 2, .is_to_run = 1, .wish = 7 }),
	     "");
	THEN(DONE(1), "");
	THEN(tell(COPY_RUNNING, PROVEN_ALL), "start2");
}

static void cmrunserv_of_a_script_waits_for_the_volumes(void **)
{
	begin("external_pre_script /e\nvg v\n" SERVICE, 1, PROVEN_ALL);
	THEN(LOCK(LOCK_HELD), "start1");
	THEN(step((struct keep_event){ .kind = KEEP_WISH, .item = 3, .is_to_run = 1, .wish = 7 }),
	     "");
	assert_int_equal(core.items[3].wish_done, 7);
	THEN(DONE(1), "start2");
	THEN(DONE(2), "start3");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(cmrunserv_skips_no_proof),
		cmocka_unit_test(a_promotion_waits_for_late_writes),
		cmocka_unit_test(cmrunserv_skips_no_wait_for_late_writes),
		cmocka_unit_test(cmrunserv_of_a_script_waits_for_the_volumes),
		cmocka_unit_test(a_disk_without_a_reservation_waits_for_late_writes),
		cmocka_unit_test(what_is_ahead_of_its_address_neither_times_out_nor_fails),
		cmocka_unit_test(nothing_prolongs_a_script_after_its_lock_is_lost),
		cmocka_unit_test(no_address_puts_off_the_end_of_the_lease),
		cmocka_unit_test(an_address_that_is_held_up_is_no_timeout),
		cmocka_unit_test(nor_is_an_address_of_cmmodnet),
		cmocka_unit_test(waiting_for_proof_is_not_timed),
		cmocka_unit_test(an_unmount_has_time_for_as_long_as_its_disk_writes),
		cmocka_unit_test(so_has_a_release_for_ten_minutes),
		cmocka_unit_test(a_check_without_the_daemons_is_excused_for_a_while),
		cmocka_unit_test(a_lapse_excuses_ten_failures_and_no_leftovers),
		cmocka_unit_test(the_wait_for_an_address_is_not_the_time_of_a_call),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
