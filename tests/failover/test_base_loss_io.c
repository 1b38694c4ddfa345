/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_base_loss_io.c - what a base on another node means for the failure of its dependant.
 *
 * LINK: failover/daemon/base_loss_io.c keeperclient
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "failover/daemon/packaged.h"

enum { BASE, APP };
enum { HERE = 1, THERE };

struct packaged packaged;
static struct local own;

struct local *machine_local(const char *)
{
	return &own;
}

int machine_is_cycling(const struct local *)
{
	return 0;
}

int machine_order(struct local *local, const struct keeper_order *order, struct err *)
{
	local->order = *order;
	return 0;
}

enum copy_state copy_state_of(unsigned p, unsigned n)
{
	return packaged.world.states[p].copies[n].state;
}

int mirror_find(const char *, struct err *)
{
	return BASE;
}

static void each_state_of_the_base_has_its_verdict(void **state)
{
	static const struct cluster_conf conf = {
		.node_set = 3, .nodes = { [HERE].name = "a", [THERE].name = "b" }
	};
	static struct package base = { .name = "base" },
			      app = { .name = "app", .dependencies_count = 1 };
	static const struct {
		uint8_t condition, state, is_cycling, is_maintained, is_baseless, is_spared;
	} rows[] = {
		{ NEEDS_UP, COPY_RUNNING, 0, 0, 0, 0 },
		{ NEEDS_UP, COPY_HALTING, 0, 0, 1, 0 },
		{ NEEDS_UP, COPY_RUNNING, 1, 0, 1, 0 },
		{ NEEDS_UP, COPY_RUNNING, 0, 1, 0, 1 },
		{ NEEDS_UP, COPY_FAILING, 0, 0, 0, 1 },
		{ NEEDS_UP, COPY_DETACHED, 0, 0, 0, 0 },
		{ NEEDS_PROMOTED, COPY_PROMOTED, 0, 0, 0, 0 },
		{ NEEDS_PROMOTED, COPY_RUNNING, 0, 0, 1, 0 },
		{ NEEDS_PROMOTED, COPY_FAILING, 0, 0, 0, 1 },
		{ NEEDS_PROMOTED, COPY_DETACHED, 0, 0, 0, 1 },
	};

	(void)state;
	packaged.self = HERE;
	packaged.world.conf = &conf;
	packaged.world.packages[BASE] = &base;
	packaged.world.packages[APP] = &app;
	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		struct turn_fact fact = { .has_keeper = 1,
					  .state = COPY_RUNNING,
					  .lacks = FAILURE_VALUE };

		own.was_sound = 1;
		app.dependencies[0].condition = rows[i].condition;
		app.dependencies[0].location = ON_DIFFERENT_NODE;
		packaged.world.states[BASE].is_maintained = rows[i].is_maintained;
		packaged.world.states[BASE].copies[THERE] = (struct copy){
			.state = rows[i].state, .is_cycling = rows[i].is_cycling
		};
		base_loss_fact(APP, &fact);
		assert_int_equal(fact.is_baseless, rows[i].is_baseless);
		assert_int_equal(fact.is_spared, rows[i].is_spared);
		assert_int_equal(own.was_sound, !fact.is_baseless && !fact.is_spared);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(
		each_state_of_the_base_has_its_verdict) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
