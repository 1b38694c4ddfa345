/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_keeper_frozen.c - a keeper's core on a node without quorum, under NO_QUORUM_POLICY freeze.
 *
 * LINK: sim failover
 * LINK: failover/keeper/keeper_core.c failover/keeper/keeper_core_call.c
 * LINK: failover/keeper/keeper_core_start.c failover/keeper/keeper_core_run.c
 * LINK: failover/keeper/keeper_core_halt.c failover/keeper/keeper_core_time.c
 * LINK: failover/keeper/keeper_core_status.c failover/keeper/keeper_traits_wire.c
 * LINK: tests/failover/keeper_core/story.c
 */
#include "tests/failover/keeper_core/story.h"

static int thaw(void **)
{
	return is_frozen = 0;
}

static void a_start_waits_beyond_all_timeouts(void **)
{
	begin("run_script_timeout 5\n" SCRIPT SERVICE, 0, PROVEN_ALL);
	THEN(LOCK(LOCK_HELD), "start1");
	is_frozen = 1;
	THEN(DONE(1), "");
	THEN(after(86400000), "");
	assert_false(mono_is_never(keep_deadline(&core)));
	is_frozen = 0;
	THEN(after(100), "start2");
	THEN(DONE(2), "[running]");
}

static void a_script_that_has_waited_gets_no_stop(void **)
{
	begin(SCRIPT, 0, PROVEN_ALL);
	is_frozen = 1;
	THEN(LOCK(LOCK_HELD), "");
	THEN(tell(COPY_HALTED, 0), "clear0 [halting]");
}

static void an_address_without_a_lease_has_not_failed(void **)
{
	begin(ADDRESS, 0, PROVEN_ALL);
	THEN(LOCK(LOCK_HELD), "start1");
	is_frozen = 1;
	THEN(FAILS(1), "stop1");
	THEN(DONE(1), "");
	is_frozen = 0;
	THEN(after(100), "start1");
}

static void a_promotion_waits(void **)
{
	running("package_type promotable\n" AGENT, 0);
	is_frozen = 1;
	THEN(tell(COPY_PROMOTED, PROVEN_ALL), "[promoting]");
	is_frozen = 0;
	THEN(after(100), "promote1");
}

static void a_restart_does_not(void **)
{
	running(SERVICE "service_restart 1\n", 0);
	is_frozen = 1;
	THEN(DIES(1), "stop1");
	THEN(DONE(1), "start1");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_start_waits_beyond_all_timeouts, thaw),
		cmocka_unit_test_setup(a_script_that_has_waited_gets_no_stop, thaw),
		cmocka_unit_test_setup(an_address_without_a_lease_has_not_failed, thaw),
		cmocka_unit_test_setup(a_promotion_waits, thaw),
		cmocka_unit_test_setup(a_restart_does_not, thaw),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
