/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: base cluster/addresses/address_core.c cluster/addresses/held_io.c
 *
 * test_held_io.c - the renewal of an address by a thread that stands still. The test is its clock and its kernel.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "cluster/addresses/addresses.h"
#include "host/clock.h"

static mono_t now = { 1 };
static int standstill_ms, is_in_kernel, announcements, removal_rc;
static uint32_t given_s;

mono_t clock_now(void)
{
	return now;
}

struct lan floating_look(const char *, const char *)
{
	return (struct lan){ .device = 1, .has_link = 1 };
}

enum floating_side floating_choose(const char *home, const struct floating *it, struct lan *lan)
{
	*lan = floating_look(home, it->interfaces[0]);
	return FLOATING_PRIMARY;
}

int floating_put(const struct floating *, enum floating_side, unsigned, uint32_t lifetime_s,
		 struct err *)
{
	given_s = lifetime_s;
	now = mono_add_ms(now, standstill_ms);
	is_in_kernel = 1;
	return 0;
}

int floating_remove(const struct floating *, enum floating_side side, struct err *err)
{
	if (removal_rc && side == FLOATING_PRIMARY)
		return err->rc = removal_rc;
	is_in_kernel &= side != FLOATING_PRIMARY;
	return 0;
}

void lan_announce(const struct lan *, const struct ip *)
{
	announcements++;
}

int netlink_addresses(struct netlink_address **addresses, size_t *count)
{
	*addresses = NULL;
	*count = 0;
	return 0;
}

/* S6 */
static void a_renewal_after_the_lease_is_taken_back(void **)
{
	for (int is_late = 0; is_late < 2; is_late++) {
		struct held held = { 0 };
		struct round round = { .until = mono_add_ms(now, 3000), .held = &held, .count = 1 };

		standstill_ms = is_late ? 3000 : 0;
		announcements = 0;
		round_run(&round);
		assert_int_equal(is_in_kernel, !is_late);
		assert_int_equal(announcements, !is_late);
	}
}

/* S5: the first lifetime arrives when only a shorter one fits, or none. */
static void a_late_renewal_is_made_good(void **)
{
	for (int fits = 0; fits < 2; fits++) {
		struct held held = { 0 };
		struct round round = { .until = mono_add_ms(now, 6500), .held = &held, .count = 1 };

		standstill_ms = fits ? 3500 : 6000;
		round_run(&round);
		assert_int_equal(given_s, 5);
		assert_false(held.core.is_doubted);
		standstill_ms = 0;
		round_run(&round);
		assert_int_equal(is_in_kernel ? given_s : 0, fits ? 2 : 0);
	}
}

static void a_late_renewal_stays_under_a_newer_lease(void **)
{
	struct held held = { 0 };
	struct round round = { .until = mono_add_ms(now, 1075), .held = &held, .count = 1 };

	standstill_ms = 400;
	round_run(&round);
	round.until = mono_add_ms(now, 990);
	round_run(&round);
	assert_true(is_in_kernel);
}

/* S1 */
static void an_address_that_stays_is_not_dropped(void **)
{
	struct held held = { 0 };
	struct round round = { .drops_all = 1, .held = &held, .count = 1 };

	removal_rc = RC_INTERNAL;
	round_run(&round);
	assert_false(held.is_dropped);
	removal_rc = 0;
	round_run(&round);
	assert_true(held.is_dropped);
}

/* S5 */
static void a_removal_that_fails_at_the_end_of_the_lease_is_made_again(void **)
{
	struct held held = { 0 };
	struct round round = { .until = now, .held = &held, .count = 1 };

	is_in_kernel = 1;
	removal_rc = RC_INTERNAL;
	round_run(&round);
	removal_rc = 0;
	round_run(&round);
	assert_false(is_in_kernel);
}

static void an_address_behind_one_that_goes_has_its_own_interface(void **)
{
	struct held held[2] = { { .must_go = 1 } };
	struct round round = { .until = mono_add_ms(now, 3000), .held = held, .count = 2 };

	round_run(&round);
	assert_int_equal(held[1].lan.device, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_renewal_after_the_lease_is_taken_back),
		cmocka_unit_test(a_late_renewal_is_made_good),
		cmocka_unit_test(a_late_renewal_stays_under_a_newer_lease),
		cmocka_unit_test(an_address_that_stays_is_not_dropped),
		cmocka_unit_test(a_removal_that_fails_at_the_end_of_the_lease_is_made_again),
		cmocka_unit_test(an_address_behind_one_that_goes_has_its_own_interface),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
