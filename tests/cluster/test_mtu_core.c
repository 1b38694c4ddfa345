/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: base cluster/channels/mtu_core.c
 *
 * test_mtu_core.c - the search for the path MTU.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/channels/mtu_core.h"

/* One search on a path that passes `limit` bytes, and loses the first `lost` probes. Returns the probes sent. */
static unsigned search(struct mtu_core *core, unsigned full, unsigned limit, unsigned lost)
{
	unsigned probes[MTU_PROBES_MAX], count, sent = 0;

	while ((count = mtu_core_round(core, core->due_at, full, probes)) > 0) {
		assert_in_range(count, 1, MTU_PROBES_MAX);
		assert_in_range(core->rounds, 1, 20);
		for (unsigned i = 0; i < count; i++)
			if (++sent > lost && probes[i] <= limit)
				mtu_core_answer(core, probes[i]);
	}
	return sent;
}

static void every_mtu_is_found_and_its_repair_too(void **)
{
	struct mtu_core core = {};

	for (unsigned limit = MTU_SMALLEST; limit < 9000; limit++) {
		search(&core, 9000, limit, 0);
		assert_int_equal(core.mtu, limit);
	}
	assert_int_equal(search(&core, 9000, 9000, 0), 1);
	assert_int_equal(core.mtu, 0);
}

static void outage_and_firewall_are_no_mtu(void **)
{
	struct mtu_core core = {};

	for (unsigned lost = 1; lost < 100; lost++) {
		search(&core, 1500, 1500, lost);
		assert_int_equal(core.mtu, 0);
	}
	search(&core, 65536, 0, 0);
	assert_int_equal(core.mtu, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_mtu_is_found_and_its_repair_too),
		cmocka_unit_test(outage_and_firewall_are_no_mtu),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
