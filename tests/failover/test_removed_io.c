/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: failover/daemon/removed_io.c rpc
 *
 * test_removed_io.c - what the log forgets of a node that the cluster file does not name.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "failover/daemon/packaged.h"

struct packaged packaged;

static const struct cluster_conf conf = { .nodes[1].name = "a" };
static const struct package package;
static struct change change;

int mirror_value_out(struct bytes_out *, unsigned, const json_t *)
{
	return 1;
}

/* Returns whether the copy of node 2 is kept. */
static int is_kept(struct copy copy)
{
	packaged.world = (struct plan_world){ .conf = &conf, .packages = { &package } };
	packaged.world.states[0].copies[2] = copy;
	change.world = packaged.world;
	removed_forget(&change);
	return memcmp(&change.world.states[0].copies[2], &copy, sizeof copy) == 0;
}

static void what_may_still_run_is_never_forgotten(void **)
{
	assert_true(is_kept((struct copy){ .state = COPY_DETACHED }));
	assert_true(is_kept((struct copy){ .has_leftovers = 1 }));
	assert_false(is_kept((struct copy){ .is_disabled = 1 }));
	assert_true(removed_have_remains());
}

static void an_old_file_removes_no_node_and_lets_none_be_added(void **)
{
	is_kept((struct copy){ 0 });
	assert_false(removed_have_remains());
	packaged.has_old_config = 1;
	assert_true(removed_have_remains());
	assert_true(is_kept((struct copy){ .is_disabled = 1 }));
	packaged.has_old_config = 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_may_still_run_is_never_forgotten),
		cmocka_unit_test(an_old_file_removes_no_node_and_lets_none_be_added),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
