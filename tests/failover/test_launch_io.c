/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_launch_io.c - when the programs of a start may run, with the test in the place of clusterd's lease.
 *
 * LINK: keeperclient failover/keeper/launch_io.c
 */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <unistd.h>

#include <cmocka.h>

#include "failover/keeper/keeper.h"
#include "host/cluster_memory.h"

static int looks_without_lease, forks_to_fail;

pid_t fork(void)
{
	if (!forks_to_fail)
		return _Fork();
	forks_to_fail--;
	looks_without_lease = 1;
	errno = EAGAIN;
	return -1;
}

int clusterd_lease_read(struct clusterd_lease_times *lease)
{
	*lease = (struct clusterd_lease_times){ .until = MONO_NEVER, .stop_by.ns = 1 };
	if (looks_without_lease) {
		looks_without_lease--;
		lease->until.ns = 1;
	}
	return 1;
}

int log_open(int mode)
{
	return open("/dev/null", mode | O_CLOEXEC);
}

/* S6: the lease may end between fsck and mount, or between the probe of an agent and its start. */
static void each_program_waits_for_the_lease(void **)
{
	static const char *const argv[] = { "true", NULL };
	struct err err;

	launch_under_lease();
	assert_int_equal(keeper_run(argv, NULL, 0, &err), 0);
	looks_without_lease = 3;
	assert_int_equal(keeper_run(argv, NULL, 0, &err), 0);
	assert_int_equal(looks_without_lease, 0);
}

static void a_fork_that_fails_is_repeated_under_the_lease(void **)
{
	static const char *const argv[] = { "true", NULL };
	struct err err;

	launch_under_lease();
	forks_to_fail = 2;
	assert_int_equal(keeper_run(argv, NULL, 0, &err), 0);
	assert_int_equal(forks_to_fail + looks_without_lease, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_program_waits_for_the_lease),
		cmocka_unit_test(a_fork_that_fails_is_repeated_under_the_lease),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
