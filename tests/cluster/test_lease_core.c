/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: base cluster/lease_core.c
 *
 * test_lease_core.c - the truth table of a lease, and who may attach to it.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/rc.h"
#include "cluster/lease_core.h"

static const mono_t early = { 1 }, until = { 2 }, stop_by = { 3 };

enum policy { STOP, FREEZE, SUICIDE };

static void each_case_has_its_verdict(void **)
{
	/* clang-format off */
	static const struct {
		enum policy policy;
		int has_dependant, has_expired;
		enum lease_stop end;
		int is_held;
		enum lease_stop stop;
		int needs_watchdog, is_over;
	} rows[] = {
		{ STOP,    0, 0, LEASE_GO_ON,    1, LEASE_GO_ON,     1, 0 },
		{ STOP,    0, 1, LEASE_GO_ON,    0, LEASE_NO_QUORUM, 0, 0 },
		{ STOP,    1, 1, LEASE_GO_ON,    0, LEASE_NO_QUORUM, 1, 0 },
		{ STOP,    1, 0, LEASE_HALT,     0, LEASE_HALT,      1, 0 },
		{ STOP,    0, 0, LEASE_HALT,     0, LEASE_HALT,      0, 1 },
		{ STOP,    1, 0, LEASE_EVICTED,  0, LEASE_EVICTED,   1, 0 },
		{ STOP,    0, 0, LEASE_EVICTED,  0, LEASE_EVICTED,   0, 1 },
		{ FREEZE,  1, 1, LEASE_GO_ON,    0, LEASE_GO_ON,     0, 0 },
		{ FREEZE,  1, 1, LEASE_EVICTED,  0, LEASE_EVICTED,   0, 0 },
		{ SUICIDE, 0, 1, LEASE_GO_ON,    0, LEASE_NO_QUORUM, 1, 0 },
		{ SUICIDE, 0, 0, LEASE_EVICTED,  0, LEASE_EVICTED,   1, 0 },
		{ SUICIDE, 0, 0, LEASE_HALT,     0, LEASE_HALT,      0, 1 },
	};
	/* clang-format on */

	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		struct lease_core core = { 0 };
		struct lease_verdict verdict;

		lease_core_renew(&core, until, rows[i].policy == FREEZE ? MONO_NEVER : stop_by,
				 rows[i].policy == SUICIDE);
		if (rows[i].has_dependant)
			assert_int_equal(lease_core_attach(&core, early, "db"), 0);
		lease_core_end(&core, rows[i].end);
		verdict = lease_core_judge(&core, rows[i].has_expired ? until : early);
		if (verdict.is_held != rows[i].is_held || verdict.stop != rows[i].stop ||
		    verdict.needs_watchdog != rows[i].needs_watchdog ||
		    verdict.is_over != rows[i].is_over)
			fail_msg("row %zu", i + 1);
	}
}

static void nobody_attaches_without_a_lease(void **)
{
	struct lease_core core = { 0 };

	assert_int_equal(lease_core_attach(&core, early, "db"), RC_STATE);
	lease_core_renew(&core, until, stop_by, 0);
	assert_int_equal(lease_core_attach(&core, until, "db"), RC_STATE);
	assert_int_equal(lease_core_attach(&core, early, "db"), 0);
	/* Who is attached comes back, to hear that it must stop. */
	assert_int_equal(lease_core_attach(&core, until, "db"), 0);
	lease_core_end(&core, LEASE_EVICTED);
	lease_core_end(&core, LEASE_HALT);
	assert_int_equal(lease_core_attach(&core, early, "web"), RC_STATE);
	assert_int_equal(lease_core_judge(&core, early).stop, LEASE_EVICTED);
	assert_int_equal(lease_core_detach(&core, "db"), 0);
	assert_true(lease_core_judge(&core, early).is_over);
}

static void names_are_bounded(void **)
{
	struct lease_core core = { 0 };

	lease_core_renew(&core, until, stop_by, 0);
	assert_int_equal(lease_core_attach(&core, early, ""), RC_CONFIG);
	assert_int_equal(lease_core_attach(&core, early, "a b"), RC_CONFIG);
	assert_int_equal(lease_core_attach(&core, early, "12345678901234567890123456789012"),
			 RC_CONFIG);
	assert_int_equal(lease_core_detach(&core, ""), RC_STATE);
	for (int i = 0; i < LEASE_DEPENDANTS_MAX; i++)
		assert_int_equal(lease_core_attach(&core, early, (char[]){ (char)('a' + i), 0 }),
				 i);
	assert_int_equal(lease_core_attach(&core, early, "z"), RC_BUSY);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_case_has_its_verdict),
		cmocka_unit_test(nobody_attaches_without_a_lease),
		cmocka_unit_test(names_are_bounded),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
