/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_keeper_core.c - what a keeper decides about a package that is to run, as stories.
 *
 * LINK: sim failover
 * LINK: failover/keeper/keeper_core.c failover/keeper/keeper_core_call.c
 * LINK: failover/keeper/keeper_core_start.c failover/keeper/keeper_core_run.c
 * LINK: failover/keeper/keeper_core_halt.c failover/keeper/keeper_core_time.c
 * LINK: failover/keeper/keeper_core_status.c failover/keeper/keeper_traits_wire.c
 * LINK: tests/failover/keeper_core/story.c
 */
#include "tests/failover/keeper_core/story.h"

static void detached(void)
{
	THEN(tell(COPY_DETACHED, PROVEN_ALL), "detach1");
	THEN(DONE(1), "unlock");
	THEN(LOCK(LOCK_NONE), "[detached]");
}

static void a_wish_waits_for_proof(void **)
{
	begin(SERVICE, 0, 0);
	THEN(LOCK(LOCK_HELD), "");
	THEN(wish(1, 1), "");
	THEN(tell(COPY_RUNNING, PROVEN_ALL), "start1");
}

/* S11: a lost node may have released the lock, and still write. A package without resources may have dependants. */
static void on_a_disk_that_cannot_reserve_all_waits_for_the_lost_node(void **)
{
	static const char *const rows[] = { "", SERVICE, DISK, SCRIPT, AGENT, "systemd_unit u\n" };

	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		begin(rows[i], 1, 0);
		core.run.is_unreserved = 1;
		core.needs[1] = 0;
		tell(COPY_RUNNING, 0);
		THEN(LOCK(LOCK_HELD), "");
		THEN(tell(COPY_RUNNING, PROVEN_ALL), i ? "start1" : "[running]");
	}
}

static void a_database_starts_ahead_of_its_address(void **)
{
	begin("ip_wait auto\n" DISK ADDRESS SERVICE, 1, 0);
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
	begin("ip_wait auto\n" ADDRESS SERVICE, 1, 0);
	THEN(LOCK(LOCK_HELD), "defer1");
	THEN(FAILS(1), "");
	THEN(tell(COPY_RUNNING, PROVEN_ADDRESSES), "start1");
	THEN(DONE(1), "start2");
}

static void by_default_a_service_waits_for_its_address_and_restarts_three_times(void **)
{
	begin(USUAL_RESTARTS ADDRESS SERVICE, 1, 0);
	THEN(LOCK(LOCK_HELD), "");
	THEN(tell(COPY_RUNNING, PROVEN_ALL), "start1");
	THEN(DONE(1), "start2");
	assert_int_equal(core.items[2].restarts_max, 3);
}

static void only_the_first_service_goes_ahead(void **)
{
	begin("ip_wait auto\n" ADDRESS SERVICE "service_name m\nservice_cmd /m\n", 1, 0);
	THEN(LOCK(LOCK_HELD), "defer1");
	THEN(DONE(1), "start2");
	THEN(DONE(2), "");
	THEN(tell(COPY_RUNNING, PROVEN_ADDRESSES), "start1");
	THEN(DONE(1), "start3");
}

static void a_base_restarts_an_agent_after_its_dependants(void **)
{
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

static void maintenance_does_not_end_a_restart_that_fails(void **)
{
	running(AGENT "agent_restart 9\n", 0);
	THEN(after(60000), "check1");
	THEN(FAILS(1), "stop1");
	THEN(DONE(1), "start1");
	maintain(1);
	FAILS(1);
	assert_true(core.run.is_cycling);
}

static void a_start_that_fails_in_maintenance_stays_spared(void **)
{
	begin(AGENT, 0, PROVEN_ALL);
	maintain(1);
	THEN(LOCK(LOCK_HELD), "start1");
	FAILS(1);
	maintain(0);
	assert_true(core.run.failure && core.run.is_spared);
}

static void so_does_one_that_has_run_nothing(void **)
{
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

static void after_maintenance_the_mounts_are_checked_first(void **)
{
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

static void the_first_check_after_maintenance_is_excused(void **)
{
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

static void a_daemon_outside_its_group_starts_again_inside(void **)
{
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

static void what_is_started_by_hand_after_a_refused_restart_gets_its_stop(void **)
{
	running(AGENT "agent_restart unlimited\n", 0);
	THEN(after(60000), "check1");
	THEN(FAILS(1), "stop1");
	THEN(DONE(1), "start1");
	maintain(1);
	THEN(ends(1, OUTCOME_REFUSED), "");
	THEN(tell(COPY_HALTED, 0), "stop1 [halting]");
}

static void so_does_what_waits_for_the_restart_of_another(void **)
{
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

static void what_an_attach_finds_does_not_fail_fast(void **)
{
	for (int is_agent = 0; is_agent < 2; is_agent++) {
		running(is_agent ? AGENT "agent_fail_fast_enabled yes\n" : ADDRESS, 0);
		detached();
		THEN(tell(COPY_RUNNING, PROVEN_ALL), "lock");
		THEN(LOCK(LOCK_HELD), "attach1");
		THEN(FAILS(1), "[failing]");
		assert_false(core.run.fails_fast);
		assert_int_equal(core.run.failure, FAILURE_SERVICE);
	}
}

static void some_wait_for_the_address(void **)
{
	static const char *const texts[] = { (ADDRESS SCRIPT SERVICE),
					     ("ip_wait yes\n" ADDRESS SERVICE),
					     ("takeover_proof all\n" SERVICE) };

	for (size_t i = 0; i < 3; i++) {
		begin(texts[i], 1, PROVEN_DATA | PROVEN_PROCESSES);
		THEN(LOCK(LOCK_HELD), "");
		THEN(tell(COPY_RUNNING, PROVEN_ALL), "start1");
	}
}

/* Neither failure has a reset in the matrix. */
static void an_address_never_fails_fast(void **)
{
	begin(ADDRESS, 0, PROVEN_ALL);
	THEN(LOCK(LOCK_HELD), "start1");
	FAILS(1);
	assert_int_equal(core.run.failure, FAILURE_ADDRESS);
	running(ADDRESS, 0);
	THEN(after(10000), "check1");
	THEN(FAILS(1), "[failing]");
	assert_true(core.run.failure == FAILURE_SERVICE && !core.run.fails_fast);
}

static void restarts(void)
{
	THEN(DIES(1), "stop1");
	THEN(DONE(1), "start1");
	THEN(DONE(1), "");
}

static void restarts_count_in_a_window(void **)
{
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

static void what_was_started_by_hand_is_unleased(void **)
{
	running(ADDRESS, 1);
	assert_false(keep_is_unleased(&core));
	order.is_by_hand = 1;
	tell(COPY_RUNNING, PROVEN_ALL);
	assert_true(keep_is_unleased(&core));
}

static void an_address_is_detached_until_its_attach_succeeds(void **)
{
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

static void a_detach_that_failed_is_undone_too(void **)
{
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

static void a_promotion_waits_for_its_proof(void **)
{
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

static void a_role_outlasts_a_detach_or_the_copy_fails(void **)
{
	for (int has_changed = 0; has_changed < 2; has_changed++) {
		promoted();
		detached();
		THEN(tell(COPY_PROMOTED, PROVEN_ALL), "lock");
		THEN(LOCK(LOCK_HELD), "attach1");
		if (has_changed)
			THEN(FAILS(1), "[failing]");
		else
			THEN(DONE(1), "[promoted]");
	}
}

static void what_is_cut_short_is_killed_before_its_stop(void **)
{
	static const char *const texts[] = { DISK, SCRIPT, (AGENT "agent_disks_only yes\n"),
					     SERVICE };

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
		assert_int_equal(core.items[1].must_kill_first, i < 3);
	}
	for (int is_late = 0; is_late < 2; is_late++) {
		promoted();
		THEN(tell(COPY_RUNNING, PROVEN_ALL), "demote1 [demoting]");
		if (is_late)
			THEN(after(3600000), "cancel1");
		THEN(FAILS(1), "[failing]");
		assert_int_equal(core.items[1].must_kill_first, is_late);
	}
	running("package_type promotable\n" AGENT, 0);
	THEN(tell(COPY_PROMOTED, PROVEN_ALL), "promote1 [promoting]");
	THEN(ends(1, OUTCOME_VANISHED), "[failing]");
	assert_true(core.items[1].must_kill_first);
	/* A check changes nothing. */
	running(AGENT, 0);
	THEN(after(60000), "check1");
	THEN(tell(COPY_HALTED, 0), "cancel1 [halting]");
	THEN(ends(1, OUTCOME_VANISHED), "stop1");
	assert_false(core.items[1].must_kill_first);
}

static void a_restart_waits_for_fresh_checks(void **)
{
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
	begin("ip_wait auto\n" ADDRESS SERVICE "service_restart 1\n", 1, 0);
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

static void what_follows_an_agent_restarts_with_it(void **)
{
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

static void no_promotion_on_an_order_from_before_maintenance(void **)
{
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
static void a_promoted_copy_does_not_restart_in_place(void **)
{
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

static void a_role_is_unsure_until_a_check_after_maintenance(void **)
{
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

static void no_role_changes_while_an_earlier_agent_restarts(void **)
{
	running("package_type promotable\nagent_name m\nagent_type lsb:m\nagent_restart 1\n" AGENT
			SERVICE,
		0);
	THEN(after(60000), "check1 check2");
	THEN(FAILS(1), "stop3");
	/* This check has seen the role, so only the restart is in the way. */
	THEN(DONE(2), "");
	THEN(tell(COPY_PROMOTED, PROVEN_ALL), "[promoting]");
}

static void a_restarted_keeper_checks_everything_and_stops_nothing(void **)
{
	running(DISK AGENT SERVICE, 1);
	/* Checks that end with their keepers add up to no failure. */
	for (int i = 0; i < 5; i++) {
		THEN(keeper_restart(), "lock");
		THEN(LOCK(LOCK_HELD), "check1 check2 check3");
	}
	assert_int_equal(keep_state(&core), COPY_RUNNING);
}

static void a_restarted_keeper_counts_a_start_or_a_promotion_as_failed(void **)
{
	static const char *const rows[] = { DISK,   ADDRESS, SCRIPT, AGENT, "systemd_unit u\n",
					    SERVICE };

	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		begin(rows[i], 0, PROVEN_ALL);
		THEN(LOCK(LOCK_HELD), "start1");
		THEN(keeper_restart(), "lock [halting]");
		THEN(LOCK(LOCK_HELD), "stop1");
		assert_int_equal(core.run.failure, i == 1 ? FAILURE_ADDRESS : FAILURE_START_HERE);
		assert_int_equal(core.items[1].must_kill_first, i < 4);
	}
	running("package_type promotable\n" AGENT, 0);
	THEN(tell(COPY_PROMOTED, PROVEN_ALL), "promote1 [promoting]");
	THEN(keeper_restart(), "lock [failing]");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_wish_waits_for_proof),
		cmocka_unit_test(a_restarted_keeper_checks_everything_and_stops_nothing),
		cmocka_unit_test(a_restarted_keeper_counts_a_start_or_a_promotion_as_failed),
		cmocka_unit_test(on_a_disk_that_cannot_reserve_all_waits_for_the_lost_node),
		cmocka_unit_test(a_database_starts_ahead_of_its_address),
		cmocka_unit_test(
			by_default_a_service_waits_for_its_address_and_restarts_three_times),
		cmocka_unit_test(only_the_first_service_goes_ahead),
		cmocka_unit_test(a_base_restarts_an_agent_after_its_dependants),
		cmocka_unit_test(maintenance_does_not_end_a_restart_that_fails),
		cmocka_unit_test(a_start_that_fails_in_maintenance_stays_spared),
		cmocka_unit_test(so_does_one_that_has_run_nothing),
		cmocka_unit_test(after_maintenance_the_mounts_are_checked_first),
		cmocka_unit_test(the_first_check_after_maintenance_is_excused),
		cmocka_unit_test(a_daemon_outside_its_group_starts_again_inside),
		cmocka_unit_test(what_is_started_by_hand_after_a_refused_restart_gets_its_stop),
		cmocka_unit_test(so_does_what_waits_for_the_restart_of_another),
		cmocka_unit_test(what_an_attach_finds_does_not_fail_fast),
		cmocka_unit_test(some_wait_for_the_address),
		cmocka_unit_test(an_address_never_fails_fast),
		cmocka_unit_test(restarts_count_in_a_window),
		cmocka_unit_test(what_was_started_by_hand_is_unleased),
		cmocka_unit_test(an_address_is_detached_until_its_attach_succeeds),
		cmocka_unit_test(a_detach_that_failed_is_undone_too),
		cmocka_unit_test(a_promotion_waits_for_its_proof),
		cmocka_unit_test(a_role_outlasts_a_detach_or_the_copy_fails),
		cmocka_unit_test(what_is_cut_short_is_killed_before_its_stop),
		cmocka_unit_test(a_restart_waits_for_fresh_checks),
		cmocka_unit_test(what_follows_an_agent_restarts_with_it),
		cmocka_unit_test(no_promotion_on_an_order_from_before_maintenance),
		cmocka_unit_test(a_promoted_copy_does_not_restart_in_place),
		cmocka_unit_test(a_role_is_unsure_until_a_check_after_maintenance),
		cmocka_unit_test(no_role_changes_while_an_earlier_agent_restarts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
