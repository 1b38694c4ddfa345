/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: base cluster/addresses/address_core.c
 *
 * test_address_core.c - the lifetimes of an address, against the slowest kernel that was measured.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/timing_cluster.h"
#include "cluster/addresses/address_core.h"

static mono_t at(int64_t ms)
{
	return mono_add_ms((mono_t){ 0 }, 1000000 + ms);
}

/* Leases come `age_ms` old, and end after twenty heartbeats. clusterd may die after any step. */
static void leases_play(uint32_t member_ms, int64_t age_ms)
{
	const int64_t beat_ms = timing_beat_ms(member_ms), life_ms = timing_address_ms(member_ms);
	struct address_core core = { 0 };
	int64_t since = -age_ms, expires = 0, stepped = 0;
	int removals = 0;

	for (int64_t now = 0; now < since + life_ms + 1000; now++) {
		struct address_out out;
		int64_t late_ms;

		if (now % beat_ms == 0 && now <= 20 * beat_ms)
			since = now - age_ms;
		else if (now < stepped + ADDRESS_STEP_MS)
			continue;
		stepped = now;
		out = address_core_step(&core, at(now), at(since + life_ms));
		removals += out.removes;
		if (!out.lifetime_s)
			continue;
		assert_true(now <= expires);
		expires = now + 1000LL * out.lifetime_s;
		late_ms = out.lifetime_s == 1 ? 330 : 1080 + 125LL * out.lifetime_s;
		assert_true(expires + late_ms <= since + timing_address_bound_ms(member_ms));
	}
	assert_true(expires >= since + life_ms - 300);
	assert_int_equal(removals, 1);
}

static void it_never_lapses_and_never_outlives_its_proof(void **)
{
	for (uint32_t ms = TIMING_MEMBER_MIN_MS; ms <= TIMING_MEMBER_MAX_MS; ms += ms / 8) {
		leases_play(ms, 0);
		leases_play(ms, 50 + (timing_address_needs_replies(ms) ? 0 : timing_beat_ms(ms)));
	}
}

/* When the lifetime has begun is only known roughly, so the next step does not wait for a gain. */
static void a_late_renewal_is_made_again_at_once(void **)
{
	for (int is_late = 0; is_late < 2; is_late++) {
		struct address_core core = { 0 };

		address_core_step(&core, at(0), at(3000));
		address_core_answered(&core, TIMING_ADDRESS_CALL_MS + is_late);
		assert_int_equal(address_core_step(&core, at(100), at(3100)).lifetime_s > 0,
				 is_late);
	}
}

static void a_frozen_node_keeps_it_until_its_policy_changes(void **)
{
	struct address_core core = { 0 };

	assert_int_equal(address_core_step(&core, at(0), MONO_NEVER).lifetime_s, ADDRESS_FOR_EVER);
	assert_int_equal(address_core_step(&core, at(900), MONO_NEVER).lifetime_s, 0);
	assert_int_equal(address_core_step(&core, at(9000), MONO_NEVER).lifetime_s,
			 ADDRESS_FOR_EVER);
	assert_int_equal(address_core_step(&core, at(9100), at(10200)).lifetime_s, 1);
	address_core_step(&core, at(9200), MONO_NEVER);
	assert_true(address_core_step(&core, at(9300), at(9900)).removes);
}

static int announcements(struct address_core *core, int64_t from_ms, int64_t left_ms)
{
	int count = 0;

	for (int64_t now = from_ms; now < from_ms + 9000; now += ADDRESS_STEP_MS)
		count += address_core_step(core, at(now), at(now + left_ms)).announces;
	return count;
}

static void it_is_announced_when_it_comes_and_only_while_it_is_here(void **)
{
	struct address_core core = { 0 };

	assert_int_equal(announcements(&core, 0, 500), 0);
	assert_int_equal(announcements(&core, 9000, 3000), 6);
	assert_int_equal(announcements(&core, 18000, 3000), 0);
	address_core_announce(&core);
	assert_int_equal(announcements(&core, 27000, 3000), 6);
	assert_int_equal(announcements(&core, 50000, 3000), 6); /* after a lapse */
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_never_lapses_and_never_outlives_its_proof),
		cmocka_unit_test(a_late_renewal_is_made_again_at_once),
		cmocka_unit_test(a_frozen_node_keeps_it_until_its_policy_changes),
		cmocka_unit_test(it_is_announced_when_it_comes_and_only_while_it_is_here),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
