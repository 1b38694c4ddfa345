/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: failover/keeper/needs_io.c
 *
 * test_needs_io.c - a search for disks that hangs, under a clock of the test.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "failover/keeper/storage.h"
#include "host/clock.h"

/* The first search takes all the time that there is. */
mono_t clock_now(void)
{
	static mono_t now;

	return now = mono_add_ms(now, 60000);
}

unsigned storage_guards(const struct keeper *)
{
	return 1;
}

void keeper_say(const char *, ...)
{
}

static int affirms(const struct keeper *keeper, const struct resource *resource)
{
	return keeper && resource;
}

static int hangs(const struct keeper *keeper, const struct resource *resource)
{
	sleep(60);
	return affirms(keeper, resource);
}

/* S1, S5: else a takeover would not wait for the end of the processes. */
static void disks_that_hang_are_not_guarded(void **)
{
	const struct keeper keeper = { .order.stop_by = MONO_NEVER };
	static const struct resource group = { .kind = RESOURCE_VOLUMES };
	int kills = 0;

	assert_true(storage_is_guarded_in_time(&keeper, &group, "vg", affirms));
	assert_false(storage_is_guarded_in_time(&keeper, &group, "vg", hangs));
	assert_false(storage_is_guarded_in_time(&keeper, &group, "vg", affirms));
	for (int status; wait(&status) > 0;)
		kills += WIFSIGNALED(status);
	assert_int_equal(kills, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(disks_that_hang_are_not_guarded) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
