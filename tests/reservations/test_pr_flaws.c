/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_pr_flaws.c - which facts of a target take away from its reservations.
 *
 * LINK: reservations base host
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "reservations/pr_flaws_io.h"

static void only_a_thin_unit_of_tgtd_leaks(void **)
{
	assert_true(pr_disk_is_leaky(&(struct disk_facts){ .is_tgtd = 1, .is_thin = 1 }));
	assert_false(pr_disk_is_leaky(&(struct disk_facts){ .is_tgtd = 1 }));
	assert_false(pr_disk_is_leaky(&(struct disk_facts){ .is_thin = 1 }));
}

static void a_wait_counts_only_on_the_same_unit(void **)
{
	struct disk_facts facts = { .id = "naa.1", .can_await = 1 };
	struct err err;

	assert_int_equal(pr_await_check("disk", &facts, "naa.1", &err), 0);
	assert_int_equal(pr_await_check("disk", &facts, "naa.2", &err), RC_STATE);
	facts.can_await = 0;
	assert_int_equal(pr_await_check("disk", &facts, "naa.1", &err), RC_STATE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_thin_unit_of_tgtd_leaks),
		cmocka_unit_test(a_wait_counts_only_on_the_same_unit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
