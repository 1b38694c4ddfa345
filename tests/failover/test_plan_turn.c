/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: failover
 *
 * test_plan_turn.c - one node's turn: the failure matrix, and what a lost write must not change.
 *
 * Each test begins with one package that runs on a, of the nodes a and b. It is always a's turn.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "failover/plan_core_turn.h"

enum { A = 1, B = 2 }; /* as numbers, and as sets */

static const struct cluster_conf conf = { .node_set = A | B,
					  .nodes = { [A].name = "a", [B].name = "b" } };
static struct package package;
static struct plan_world world;
static struct turn turn;
static struct plan plan;
static struct package_state *const flags = &world.states[0];
static struct copy *const copy = &world.states[0].copies[A];
static struct turn_fact *const fact = &turn.facts[0];

static int begin(void **)
{
	package = (struct package){ .name = "db",
				    .copies = 1,
				    .threshold = 1,
				    .nodes = { { "*", 0 } },
				    .nodes_count = 1,
				    .resources = { { .kind = RESOURCE_SCRIPT } },
				    .resources_count = 1 };
	world = (struct plan_world){ .conf = &conf, .is_quorate = 1, .packages = { &package } };
	world.nodes[A].state = world.nodes[B].state = NODE_UP;
	*flags = (struct package_state){ .is_enabled = 1, .last_node = A };
	turn = (struct turn){ .self = A, .may_start = 1 };
	copy->state = COPY_RUNNING;
	fact->has_keeper = 1;
	return 0;
}

static enum turn_action report(enum copy_state state)
{
	fact->state = (uint8_t)state;
	plan_turn(&world, &turn, &plan);
	return turn.actions[0];
}

static void a_rough_stop_is_told_and_bars_nothing(void **)
{
	package.resources[0].kind = RESOURCE_FILE_SYSTEM;
	fact->halt_failure = FAILURE_HALT;
	report(COPY_HALTED);
	assert_int_equal(copy->failure, FAILURE_HALT);
	assert_true(flags->is_enabled && !copy->failures && !copy->has_leftovers);
}

static void a_pre_script_whose_stop_fails_may_have_left_something(void **)
{
	package.resources[0].kind = RESOURCE_PRE_SCRIPT;
	fact->halt_failure = FAILURE_HALT;
	report(COPY_HALTED);
	assert_true(copy->has_leftovers && !flags->is_enabled);
}

static void a_base_does_not_cycle_under_a_blocked_dependant(void **)
{
	static struct package app;

	app = package;
	app.name = "app";
	app.blocks = 1;
	app.dependencies[app.dependencies_count++] = (struct package_dependency){
		.package = "db", .condition = NEEDS_UP, .location = ON_SAME_NODE
	};
	world.packages[1] = &app;
	turn.facts[1] = (struct turn_fact){ .has_keeper = 1, .state = COPY_BLOCKED };
	fact->is_cycling = fact->wants_cycle = 1;
	assert_int_equal(report(COPY_RUNNING), TURN_NOTHING);
	assert_true(copy->is_cycling);
	turn.facts[1].state = COPY_HALTED;
	assert_int_equal(report(COPY_RUNNING), TURN_CYCLE);
}

static void a_node_tries_again_only_when_no_other_is_left(void **)
{
	*copy = (struct copy){ .failure = FAILURE_SERVICE, .failures = 1 };
	*fact = (struct turn_fact){ .may_retry = true };
	assert_int_equal(report(COPY_HALTED), TURN_NOTHING);
	assert_int_equal(plan.targets[0], B);

	flags->copies[B].failures = 1;
	fact->may_retry = false;
	assert_int_equal(report(COPY_HALTED), TURN_NOTHING);

	fact->may_retry = true;
	copy->has_reset = 1;
	copy->failures = COPY_BARRED;
	assert_int_equal(report(COPY_HALTED), TURN_NOTHING);

	copy->has_reset = 0;
	assert_int_equal(report(COPY_HALTED), TURN_START);
}

static void the_pauses_between_tries_grow_to_five_minutes(void **)
{
	assert_int_equal(plan_retry_pause_ms(1), 5'000);
	assert_int_equal(plan_retry_pause_ms(3), 20'000);
	assert_int_equal(plan_retry_pause_ms(1'000'000), 300'000);
}

static void the_lost_link_of_an_address_never_fails_fast(void **)
{
	package.node_fails_fast = 1;
	fact->lacks = FAILURE_NETWORK;
	fact->lacks_only_link = true;
	assert_int_equal(report(COPY_RUNNING), TURN_STOP);
}

static void the_failure_matrix_holds(void **state)
{
	static const struct {
		uint8_t failure, halt_failure, is_barred, target, resets;
	} rows[] = {
		{ FAILURE_SERVICE, 0, 1, B, 0 },    { FAILURE_START, 0, 0, 0, 0 },
		{ FAILURE_START_HERE, 0, 1, B, 1 }, { FAILURE_START_TIMEOUT, 0, 0, 0, 1 },
		{ 0, FAILURE_HALT, 0, 0, 0 },	    { 0, FAILURE_HALT_TIMEOUT, 0, 0, 1 },
		{ FAILURE_ADDRESS, 0, 1, B, 0 },    { FAILURE_LOCK, 0, 1, B, 0 },
	};

	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
		for (int is_fast = 0; is_fast < 2; is_fast++) {
			begin(state);
			package.node_fails_fast = is_fast;
			fact->failure = rows[i].failure;
			fact->halt_failure = rows[i].halt_failure;
			if (is_fast && rows[i].resets) {
				assert_int_equal(report(COPY_HALTED), TURN_GIVE_UP);
				assert_true(flags->is_enabled);
				continue;
			}
			assert_int_equal(report(COPY_HALTED), TURN_FORGET);
			assert_int_equal(copy->failures > 0, rows[i].is_barred);
			assert_int_equal(plan.targets[0], rows[i].target);
		}
}

static void what_an_agent_may_have_left_keeps_the_package_down(void **)
{
	package.resources[0].kind = RESOURCE_AGENT;
	copy->state = COPY_HALTING;
	fact->halt_failure = FAILURE_HALT;
	fact->has_leftovers = 1;
	assert_int_equal(report(COPY_HALTED), TURN_FORGET);
	assert_int_equal(copy->failure, FAILURE_HALT);
	assert_int_equal(plan.targets[0], 0);
}

static void nothing_stops_for_a_start_that_must_wait(void **)
{
	package.fails_back = 1;
	package.nodes[1] = package.nodes[0];
	package.nodes[0].name = "b";
	package.nodes_count = 2;
	turn.waiting = B;
	assert_int_equal(report(COPY_RUNNING), TURN_NOTHING);
	assert_int_equal(plan.steps_count, 1);
	turn.waiting = A;
	assert_int_equal(report(COPY_RUNNING), TURN_STOP);
}

static void a_stop_with_its_own_cause_waits_for_no_start(void **)
{
	turn.waiting = B;
	world.nodes[A].state = NODE_LEAVING;
	assert_int_equal(report(COPY_RUNNING), TURN_STOP);
	assert_int_equal(world.nodes[B].state, NODE_UP);
}

static void stop_fails(void)
{
	copy->state = COPY_HALTING;
	fact->halt_failure = FAILURE_HALT;
	fact->has_leftovers = 1;
	assert_int_equal(report(COPY_HALTED), TURN_FORGET);
	*fact = (struct turn_fact){ 0 };
}

static void leftovers_count_as_a_copy_whatever_becomes_of_the_node(void **)
{
	static const enum plan_node_state fates[] = { NODE_UP, NODE_DOWN, NODE_LOST, NODE_UP };

	package.type = PACKAGE_MULTI_NODE;
	stop_fails();
	fact->is_forgiven = 1;
	for (size_t i = 0; i < sizeof fates / sizeof *fates; i++) {
		world.nodes[A] = (struct plan_node){ .state = fates[i], .proven = PROVEN_ALL };
		report(COPY_HALTED);
		assert_int_equal(plan.steps_count, 0);
		assert_int_equal(copy->failure, FAILURE_HALT);
	}
	package.copies = 2;
	report(COPY_HALTED);
	assert_int_equal(plan.targets[0], B);
}

static void leftovers_hold_a_rival_back(void **)
{
	static const struct package rival = { .name = "y",
					      .copies = 1,
					      .nodes = { { "b", 0 } },
					      .nodes_count = 1,
					      .dependencies = { { .package = "db",
								  .condition = NEEDS_DOWN,
								  .location = ON_ALL_NODES } },
					      .dependencies_count = 1 };
	char text[PLAN_TEXT_BYTES];

	world.packages[1] = &rival;
	world.states[1].is_enabled = 1;
	stop_fails();
	assert_int_equal(plan.steps_count, 0);
	assert_string_equal(
		plan_say(&world, 1, plan.why[1][B], text),
		"db may have left something on a after an unclean stop (processes, mounts, "
		"addresses); clean up, then: cmmodpkg -e -n a db");
	copy->has_leftovers = 0;
	copy->is_revoked = fact->is_left = 1;
	report(COPY_HALTED);
	assert_non_null(
		strstr(plan_say(&world, 1, plan.steps[0].waits, text), "may still run on a"));
	fact->is_left = 0;
	report(COPY_HALTED);
	assert_int_equal(plan.targets[1], B);
}

static void no_promotion_until_all_members_have_told(void **)
{
	package.type = PACKAGE_PROMOTABLE;
	fact->can_promote = 1;
	turn.may_start = 0;
	assert_int_equal(report(COPY_RUNNING), TURN_NOTHING);
	turn.may_start = 1;
	assert_int_equal(report(COPY_RUNNING), TURN_PROMOTE);
}

static void leftovers_hold_a_promotion_back(void **)
{
	package.type = PACKAGE_PROMOTABLE;
	package.copies = 2;
	flags->copies[B] = (struct copy){ .state = COPY_RUNNING, .can_promote = 1 };
	stop_fails();
	assert_int_equal(plan.steps_count, 0);
	copy->has_leftovers = 0;
	report(COPY_HALTED);
	assert_true(plan.steps[0].action == PLAN_PROMOTE && plan.steps[0].is_ready);
}

static void a_role_that_is_unsure_holds_a_promotion_back(void **)
{
	uint8_t bytes[256];
	struct bytes_out out = bytes_out(bytes, sizeof bytes);
	struct bytes_in in = bytes_in(bytes, sizeof bytes);

	package.type = PACKAGE_PROMOTABLE;
	package.copies = 2;
	flags->copies[B] = (struct copy){ .state = COPY_RUNNING, .can_promote = 1 };
	fact->is_role_unsure = 1;
	report(COPY_RUNNING);
	state_out(&out, flags);
	assert_true(state_in(&in, flags) && copy->is_role_unsure);
	assert_true(plan.steps[0].action == PLAN_PROMOTE && !plan.steps[0].is_ready);
	fact->is_role_unsure = 0;
	report(COPY_RUNNING);
	assert_true(plan.steps[0].action == PLAN_PROMOTE && plan.steps[0].is_ready);
}

/* Its packaged was away during all of the maintenance. */
static void so_does_a_keeper_that_has_not_heard_of_maintenance(void **)
{
	uint8_t bytes[256];
	struct bytes_out out = bytes_out(bytes, sizeof bytes);
	struct bytes_in in = bytes_in(bytes, sizeof bytes);

	package.type = PACKAGE_PROMOTABLE;
	package.copies = 2;
	flags->copies[B] = (struct copy){ .state = COPY_RUNNING, .can_promote = 1 };
	copy->is_untold = 1;
	state_out(&out, flags);
	assert_true(state_in(&in, flags));
	report(COPY_RUNNING);
	assert_true(plan.steps[0].action == PLAN_PROMOTE && !plan.steps[0].is_ready);
	fact->is_maintained = 1;
	report(COPY_RUNNING);
	assert_true(plan.steps[0].action == PLAN_PROMOTE && plan.steps[0].is_ready);
}

/* The log knows it as detached, or not at all. */
static void a_failed_stop_by_hand_counts_and_resets_nothing(void **state)
{
	for (int is_known = 0; is_known < 2; is_known++) {
		begin(state);
		package.node_fails_fast = 1;
		copy->state = is_known ? COPY_DETACHED : COPY_HALTED;
		fact->is_by_hand = fact->has_leftovers = 1;
		fact->halt_failure = FAILURE_HALT_TIMEOUT;
		assert_int_equal(report(COPY_HALTED), TURN_FORGET);
		assert_true(copy->has_leftovers && !flags->is_enabled);
		assert_int_equal(plan.steps_count, 0);
	}
}

static void an_old_failure_hides_no_failed_stop_by_hand(void **state)
{
	for (int had_failed = 0; had_failed < 2; had_failed++) {
		begin(state);
		*copy = (struct copy){ .failure = had_failed ? FAILURE_HALT : FAILURE_NONE };
		flags->copies[B].state = COPY_RUNNING;
		fact->is_by_hand = fact->has_leftovers = 1;
		fact->halt_failure = FAILURE_HALT;
		assert_int_equal(report(COPY_HALTED), TURN_FORGET);
		assert_true(copy->has_leftovers);
	}
}

static void a_failed_halt_ends_a_move_in_maintenance_too(void **state)
{
	for (int is_maintained = 0; is_maintained < 2; is_maintained++) {
		begin(state);
		flags->is_maintained = is_maintained != 0;
		flags->copies[B].is_asked = 1;
		copy->state = COPY_HALTING;
		fact->halt_failure = FAILURE_HALT;
		assert_int_equal(report(COPY_HALTED), TURN_FORGET);
		assert_false(flags->is_enabled || flags->copies[B].is_asked);
		assert_int_equal(plan.targets[0], 0);
	}
}

static void in_maintenance_a_failed_start_counts_only_with_leftovers(void **state)
{
	for (int has_leftovers = 0; has_leftovers < 2; has_leftovers++) {
		begin(state);
		flags->is_maintained = 1;
		fact->failure = FAILURE_START_TIMEOUT;
		fact->has_leftovers = has_leftovers != 0;
		report(COPY_HALTED);
		assert_int_equal(flags->is_enabled, !has_leftovers);
	}
}

static void a_failure_counts_at_once_and_once(void **)
{
	static const enum copy_state reports[] = { COPY_FAILING, COPY_FAILING, COPY_HALTING,
						   COPY_HALTED, COPY_HALTED };

	fact->failure = FAILURE_SERVICE;
	for (size_t i = 0; i < sizeof reports / sizeof *reports; i++) {
		report(reports[i]);
		assert_int_equal(copy->failures, 1);
		assert_int_equal(plan.targets[0], B);
	}
	fact->is_forgiven = 1;
	report(COPY_HALTED);
	assert_int_equal(copy->failures, 0);
}

static void a_blocked_stop_costs_the_node_unless_told_otherwise(void **)
{
	assert_int_equal(report(COPY_BLOCKED), TURN_GIVE_UP);
	world.states[0].is_maintained = 1;
	assert_int_equal(report(COPY_BLOCKED), TURN_NOTHING);
	world.states[0].is_maintained = 0;
	package.blocks = 1;
	assert_int_equal(report(COPY_BLOCKED), TURN_NOTHING);
	assert_int_equal(plan.steps_count, 0);
}

/* Returns whether a may run it again. */
static int reset_and_return(uint8_t failure)
{
	copy->state = COPY_HALTING;
	*fact = (struct turn_fact){ .has_keeper = 1, .failure = failure };
	assert_int_equal(report(COPY_BLOCKED), TURN_GIVE_UP);
	assert_int_equal(report(COPY_BLOCKED), TURN_GIVE_UP);
	*fact = (struct turn_fact){ 0 };
	world.nodes[B].state = NODE_DOWN;
	world.nodes[A].state = NODE_LOST;
	report(COPY_HALTED);
	world.nodes[A].state = NODE_DOWN;
	report(COPY_HALTED);
	world.nodes[A].state = NODE_UP;
	return report(COPY_HALTED) == TURN_START;
}

static void a_package_does_not_reset_its_nodes_for_ever(void **state)
{
	assert_false(reset_and_return(FAILURE_START_HERE));
	fact->is_forgiven = 1;
	assert_int_equal(report(COPY_HALTED), TURN_NOTHING);
	begin(state);
	assert_true(reset_and_return(FAILURE_SERVICE));
	fact->has_keeper = 1;
	assert_int_equal(report(COPY_HALTED), TURN_FORGET);
	assert_true(reset_and_return(FAILURE_SERVICE));
	assert_false(reset_and_return(FAILURE_SERVICE));
}

static void nor_does_one_that_loses_its_disks_in_each_stop(void **)
{
	for (int round = 0; round < 2; round++) {
		assert_false(copy_is_barred_by_reset(copy));
		copy->state = COPY_HALTING;
		*fact = (struct turn_fact){ .has_keeper = 1,
					    .is_revoked = 1,
					    .halt_failure = FAILURE_HALT };
		assert_int_equal(report(COPY_HALTED), TURN_FORGET);
		assert_int_equal(report(COPY_HALTED), TURN_FORGET);
	}
	assert_true(copy_is_barred_by_reset(copy));
}

static void nor_does_one_that_fails_fast(void **)
{
	copy->has_reset = 1;
	fact->failure = FAILURE_SERVICE;
	fact->fails_fast = 1;
	assert_int_equal(report(COPY_FAILING), TURN_GIVE_UP);
	assert_int_equal(copy->failures, COPY_BARRED);
}

static void a_lost_network_resets_only_if_another_node_has_it(void **)
{
	package.node_fails_fast = 1;
	fact->lacks = flags->copies[B].lacks = FAILURE_NETWORK;
	assert_int_equal(report(COPY_RUNNING), TURN_NOTHING);
	copy->failures = 1;
	assert_int_equal(report(COPY_RUNNING), TURN_STOP);
	copy->failures = flags->copies[B].lacks = 0;
	fact->is_lack_old = 1;
	assert_int_equal(report(COPY_RUNNING), TURN_STOP);
	fact->is_lack_old = 0;
	assert_int_equal(report(COPY_RUNNING), TURN_GIVE_UP);
	assert_int_equal(report(COPY_RUNNING), TURN_GIVE_UP);
	assert_false(copy_is_barred_by_reset(copy));
	/* The reset after the next start bars the node. */
	copy->failure = FAILURE_NONE;
	assert_int_equal(report(COPY_RUNNING), TURN_GIVE_UP);
	assert_true(copy_is_barred_by_reset(copy));
}

static void nor_if_that_has_a_copy_already(void **)
{
	package.type = PACKAGE_MULTI_NODE;
	package.copies = CLUSTER_NODES_MAX;
	package.node_fails_fast = 1;
	fact->lacks = FAILURE_NETWORK;
	flags->copies[B].state = COPY_RUNNING;
	assert_int_equal(report(COPY_RUNNING), TURN_NOTHING);
	copy->failures = 1;
	assert_int_equal(report(COPY_RUNNING), TURN_STOP);
}

static void a_request_outlasts_a_lost_start(void **)
{
	*flags = (struct package_state){ .copies[A].is_asked = 1 };
	fact->has_keeper = turn.may_start = 0;
	assert_int_equal(report(COPY_HALTED), TURN_NOTHING);
	turn.may_start = 1;
	assert_int_equal(report(COPY_HALTED), TURN_START);
	assert_int_equal(report(COPY_HALTED), TURN_START);
	fact->has_keeper = 1;
	report(COPY_STARTING);
	assert_false(copy->is_asked);
}

static void a_wish_for_a_node_that_takes_no_turn_does_not_wait_for_it(void **)
{
	flags->copies[B].is_asked = 1;
	world.nodes[B].state = NODE_ABSENT;
	assert_int_equal(report(COPY_RUNNING), TURN_NOTHING);
	world.nodes[B].state = NODE_UP;
	assert_int_equal(report(COPY_RUNNING), TURN_NOTHING);
}

static void a_rebooted_machine_does_not_vouch(void **)
{
	world.nodes[A].state = NODE_LOST;
	fact->has_keeper = 0;
	report(COPY_HALTED);
	assert_int_equal(copy->state, COPY_LOST);
}

static void a_detached_copy_is_attached_unless_declared_ended(void **)
{
	turn.is_detaching = 1;
	assert_int_equal(report(COPY_RUNNING), TURN_DETACH);
	turn.is_detaching = 0;
	assert_int_equal(report(COPY_DETACHED), TURN_ATTACH);
	assert_int_equal(copy->state, COPY_DETACHED);
	copy->state = COPY_HALTED;
	assert_int_equal(report(COPY_DETACHED), TURN_STOP);
	/* That order may be lost. */
	assert_int_equal(report(COPY_DETACHED), TURN_STOP);
}

static void a_promoted_copy_is_detached_and_no_other_is_promoted(void **)
{
	package.type = PACKAGE_PROMOTABLE;
	package.copies = 2;
	copy->state = COPY_PROMOTED;
	flags->copies[B].state = COPY_RUNNING;
	turn.is_detaching = 1;
	fact->can_promote = 1;
	assert_int_equal(report(COPY_PROMOTED), TURN_DETACH);
	assert_int_equal(copy->state, COPY_DETACHED);
	turn.self = B;
	turn.is_detaching = 0;
	for (int node = NODE_DOWN; node <= NODE_LOST; node++) {
		world.nodes[A] = (struct plan_node){ .state = node, .proven = PROVEN_ALL };
		assert_int_equal(report(COPY_RUNNING), TURN_NOTHING);
	}
	copy->state = COPY_HALTED;
	assert_int_equal(report(COPY_RUNNING), TURN_PROMOTE);
}

static void a_copy_stays_detached_until_all_of_it_is_attached(void **)
{
	copy->state = COPY_DETACHED;
	fact->is_unleased = 1;
	assert_int_equal(report(COPY_STARTING), TURN_NOTHING);
	assert_int_equal(copy->state, COPY_DETACHED);
	world.nodes[A].state = NODE_LEAVING;
	assert_int_equal(report(COPY_STARTING), TURN_STOP);
	world.nodes[A].state = NODE_UP;
	fact->failure = FAILURE_SERVICE;
	assert_int_equal(report(COPY_FAILING), TURN_STOP);
	assert_int_equal(report(COPY_HALTING), TURN_NOTHING);
	assert_int_equal(copy->state, COPY_DETACHED);
	assert_int_equal(report(COPY_HALTED), TURN_FORGET);
	assert_int_equal(copy->failures, 1);
	assert_int_equal(plan.targets[0], B);
}

static void no_failure_hides_that_a_copy_is_detached(void **)
{
	copy->state = COPY_DETACHED;
	fact->is_unleased = fact->fails_fast = 1;
	fact->failure = FAILURE_SERVICE;
	assert_int_equal(report(COPY_FAILING), TURN_STOP);
	assert_int_equal(copy->state, COPY_DETACHED);
	assert_int_equal(report(COPY_BLOCKED), TURN_NOTHING);
	assert_int_equal(copy->state, COPY_DETACHED);
}

/* Package 1 or 2, which needs the one before it. */
static void user_add(unsigned p)
{
	static struct package users[2];

	users[p - 1] = package;
	users[p - 1].name = p == 1 ? "app" : "top";
	users[p - 1].dependencies[0] = (struct package_dependency){
		.package = world.packages[p - 1]->name,
		.condition = NEEDS_UP,
		.location = ON_SAME_NODE
	};
	users[p - 1].dependencies_count = 1;
	world.packages[p] = &users[p - 1];
	world.states[p] = *flags;
}

static void an_attach_spares_dependants_that_are_the_admins(void **state)
{
	enum { BY_HAND, MAINTAINED, ABOUT_TO_ATTACH };

	for (int how = BY_HAND; how <= ABOUT_TO_ATTACH; how++) {
		begin(state);
		user_add(1);
		world.states[1].is_maintained = how == MAINTAINED;
		turn.facts[1] = (struct turn_fact){ .has_keeper = 1,
						    .is_by_hand = how == BY_HAND,
						    .state = how == ABOUT_TO_ATTACH
								     ? COPY_DETACHED
								     : COPY_RUNNING };
		fact->is_unleased = 1;
		assert_int_equal(report(COPY_FAILING),
				 how == ABOUT_TO_ATTACH ? TURN_NOTHING : TURN_STOP);
		assert_int_not_equal(turn.actions[1], TURN_STOP);
	}
}

/* top needs app, and app needs db. Each of them may still attach. */
static void a_chain_stops_from_the_top_during_an_attach(void **state)
{
	for (unsigned attaching = 0; attaching < 16; attaching++) {
		const int is_leaving = attaching >= 8;

		begin(state);
		for (unsigned p = 0; p < 3; p++) {
			const uint8_t is_unleased = attaching >> p & 1;

			if (p)
				user_add(p);
			turn.facts[p] = (struct turn_fact){ .has_keeper = 1,
							    .is_unleased = is_unleased,
							    .state = is_unleased ? COPY_STARTING
										 : COPY_RUNNING };
		}
		if (is_leaving)
			world.nodes[A].state = NODE_LEAVING;
		else
			fact->state = COPY_FAILING, fact->failure = FAILURE_SERVICE;
		for (unsigned next = 3; next--;) {
			for (int is_told = 0; is_told < 2; is_told++) {
				plan_turn(&world, &turn, &plan);
				for (unsigned p = 0; p < 3; p++)
					assert_int_equal(turn.actions[p], p == next && !is_told
										  ? TURN_STOP
										  : TURN_NOTHING);
				assert_int_equal(world.states[next].copies[A].state,
						 attaching >> next & 1 ? COPY_DETACHED
								       : COPY_HALTING);
				turn.facts[next].state = COPY_HALTING;
			}
			turn.facts[next] = (struct turn_fact){ 0 };
			world.states[next].copies[A].state = COPY_HALTED;
		}
	}
}

static void an_attaching_copy_that_was_declared_ended_stops(void **)
{
	copy->state = COPY_HALTED;
	fact->is_unleased = 1;
	/* Its first order may be lost. */
	for (int turn_count = 0; turn_count < 2; turn_count++) {
		assert_int_equal(report(COPY_STARTING), TURN_STOP);
		assert_int_equal(copy->state, COPY_HALTING);
	}
}

static void a_failure_without_its_base_neither_counts_nor_resets(void **state)
{
	for (int failure = FAILURE_SERVICE; failure <= FAILURE_START_TIMEOUT; failure++) {
		begin(state);
		package.node_fails_fast = fact->fails_fast = fact->is_baseless = 1;
		fact->failure = (uint8_t)failure;
		assert_int_equal(report(COPY_HALTED), TURN_FORGET);
		assert_true(flags->is_enabled && !copy->failures);
	}
	copy->state = COPY_HALTING;
	assert_int_equal(report(COPY_BLOCKED), TURN_GIVE_UP);
}

static void a_lack_without_its_base_resets_no_node(void **)
{
	package.node_fails_fast = fact->is_baseless = 1;
	fact->lacks = FAILURE_VALUE;
	assert_int_equal(report(COPY_RUNNING), TURN_STOP);
}

static void nothing_starts_on_a_copy_that_is_unseen_or_by_hand(void **)
{
	static struct package dependant;

	dependant = package;
	dependant.name = "app";
	dependant.dependencies[dependant.dependencies_count++] = (struct package_dependency){
		.package = "db", .condition = NEEDS_UP, .location = ON_SAME_NODE
	};
	world.packages[1] = &dependant;
	world.states[1].is_enabled = 1;
	copy->state = COPY_DETACHED;
	fact->has_keeper = 0;
	report(COPY_HALTED);
	assert_int_equal(turn.actions[1], TURN_NOTHING);
	fact->has_keeper = fact->is_by_hand = 1;
	report(COPY_STARTING);
	assert_int_equal(turn.actions[1], TURN_NOTHING);
	fact->is_by_hand = 0;
	report(COPY_RUNNING);
	assert_int_equal(turn.actions[1], TURN_START);
}

static void copy_stays_detached_beside_an_unseen_one(void **)
{
	struct copy *other = &world.states[0].copies[turn.self % 2 + 1];

	copy->state = other->state = COPY_DETACHED;
	other->is_unseen = 1;
	assert_int_equal(report(COPY_DETACHED), TURN_NOTHING);
	*other = (struct copy){ 0 };
	assert_int_equal(report(COPY_DETACHED), TURN_ATTACH);
}

/* An address has its own proof, so its package does not wait for that of the node. */
static void leftovers_count_on_a_lost_copy_too(void **)
{
	package.resources[0].kind = RESOURCE_ADDRESS;
	copy->state = COPY_HALTED;
	fact->has_keeper = 0;
	world.nodes[B].state = NODE_LOST;
	flags->copies[B] = (struct copy){ .state = COPY_LOST, .has_leftovers = 1 };
	assert_int_equal(report(COPY_HALTED), TURN_NOTHING);
	flags->copies[B].has_leftovers = 0;
	assert_int_equal(report(COPY_HALTED), TURN_START);
}

static void the_loss_of_a_base_excuses_no_leftovers(void **)
{
	fact->is_baseless = fact->has_leftovers = 1;
	fact->failure = FAILURE_START_TIMEOUT;
	report(COPY_HALTED);
	assert_false(flags->is_enabled);
}

static void another_boot_does_not_vouch_for_a_detached_copy(void **)
{
	copy->state = COPY_DETACHED;
	fact->has_keeper = 0;
	assert_int_equal(report(COPY_HALTED), TURN_NOTHING);
	assert_true(copy->state == COPY_DETACHED && copy->is_unseen);
	assert_int_equal(plan.steps_count, 0);
	fact->has_keeper = 1;
	assert_int_equal(report(COPY_HALTED), TURN_FORGET);
	assert_true(copy->state == COPY_HALTED && !copy->is_unseen);
}

static void the_last_node_needs_its_proof_too(void **)
{
	world.nodes[CLUSTER_NODES_MAX] = (struct plan_node){ .state = NODE_LOST,
							     .proven = PROVEN_DATA };
	world.states[0].copies[CLUSTER_NODES_MAX].state = COPY_RUNNING;
	assert_int_equal(plan_proven(&world, 0), PROVEN_DATA);
	world.nodes[CLUSTER_NODES_MAX] = (struct plan_node){ 0 };
	world.states[0].copies[CLUSTER_NODES_MAX].state = COPY_HALTED;
}

static void a_lost_copy_that_turns_out_to_be_detached_is_not_proven(void **)
{
	world.nodes[A] = (struct plan_node){ .state = NODE_LOST, .proven = PROVEN_DATA };
	copy->state = COPY_DETACHED;
	assert_int_equal(plan_proven(&world, 0), 0);
	package.type = PACKAGE_MULTI_NODE;
	assert_int_equal(plan_proven(&world, 0), PROVEN_ALL);
}

static void a_lost_node_proves_nothing_of_a_copy_by_hand(void **)
{
	const struct plan_node other = world.nodes[B];

	world.nodes[A] = (struct plan_node){ .state = NODE_LOST, .proven = PROVEN_DATA };
	assert_int_equal(plan_proven(&world, 0), PROVEN_DATA);
	/* Each lost node that had it must be proven. */
	world.nodes[B] = (struct plan_node){ .state = NODE_LOST, .proven = PROVEN_ALL };
	world.states[0].copies[B].state = COPY_RUNNING;
	assert_int_equal(plan_proven(&world, 0), PROVEN_DATA);
	world.nodes[B] = other;
	world.states[0].copies[B].state = COPY_HALTED;
	fact->is_by_hand = copy->is_unseen = 1;
	report(COPY_RUNNING);
	assert_true(copy->state == COPY_DETACHED && !copy->is_unseen);
	world.nodes[A].state = NODE_DOWN;
	turn = (struct turn){ .self = B, .may_start = 1 };
	assert_int_equal(report(COPY_HALTED), TURN_NOTHING);
}

static void a_node_that_joins_is_not_remembered(void **)
{
	package.stickiness = 100;
	package.nodes[0] = (struct package_node){ "b", 0 };
	package.nodes[package.nodes_count++] = (struct package_node){ "a", 0 };
	turn.is_first = 1;
	report(COPY_RUNNING);
	assert_int_equal(flags->last_node, A);
	/* It has halted, and all its writes of that were lost. */
	fact->has_keeper = 0;
	assert_int_equal(report(COPY_HALTED), TURN_NOTHING);
	assert_int_equal(plan.targets[0], B);
}

/* It prefers b, and is found on a again and again. */
static void unrest_ends_until_something_changes(void **)
{
	package.nodes[package.nodes_count++] = (struct package_node){ "b", 10 };
	for (int lost = 0; lost < 20; lost++)
		assert_int_equal(report(COPY_RUNNING), TURN_STOP);
	for (int stops = 0; stops < 6; stops++) {
		assert_int_equal(report(COPY_RUNNING), TURN_STOP);
		report(COPY_HALTED);
	}
	assert_int_equal(report(COPY_RUNNING), TURN_NOTHING);
	assert_int_equal(report(COPY_RUNNING), TURN_NOTHING);
	flags->copies[B].is_asked = 1;
	assert_int_equal(report(COPY_RUNNING), TURN_STOP);
	assert_int_equal(flags->unrest, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_base_does_not_cycle_under_a_blocked_dependant, begin),
		cmocka_unit_test_setup(a_rough_stop_is_told_and_bars_nothing, begin),
		cmocka_unit_test_setup(a_pre_script_whose_stop_fails_may_have_left_something,
				       begin),
		cmocka_unit_test_setup(the_failure_matrix_holds, begin),
		cmocka_unit_test_setup(a_node_tries_again_only_when_no_other_is_left, begin),
		cmocka_unit_test_setup(the_pauses_between_tries_grow_to_five_minutes, begin),
		cmocka_unit_test_setup(the_lost_link_of_an_address_never_fails_fast, begin),
		cmocka_unit_test_setup(what_an_agent_may_have_left_keeps_the_package_down, begin),
		cmocka_unit_test_setup(leftovers_count_as_a_copy_whatever_becomes_of_the_node,
				       begin),
		cmocka_unit_test_setup(leftovers_hold_a_rival_back, begin),
		cmocka_unit_test_setup(no_promotion_until_all_members_have_told, begin),
		cmocka_unit_test_setup(leftovers_hold_a_promotion_back, begin),
		cmocka_unit_test_setup(a_role_that_is_unsure_holds_a_promotion_back, begin),
		cmocka_unit_test_setup(so_does_a_keeper_that_has_not_heard_of_maintenance, begin),
		cmocka_unit_test_setup(a_failed_stop_by_hand_counts_and_resets_nothing, begin),
		cmocka_unit_test_setup(a_failed_halt_ends_a_move_in_maintenance_too, begin),
		cmocka_unit_test_setup(in_maintenance_a_failed_start_counts_only_with_leftovers,
				       begin),
		cmocka_unit_test_setup(a_failure_counts_at_once_and_once, begin),
		cmocka_unit_test_setup(a_blocked_stop_costs_the_node_unless_told_otherwise, begin),
		cmocka_unit_test_setup(a_package_does_not_reset_its_nodes_for_ever, begin),
		cmocka_unit_test_setup(nor_does_one_that_loses_its_disks_in_each_stop, begin),
		cmocka_unit_test_setup(nor_does_one_that_fails_fast, begin),
		cmocka_unit_test_setup(a_lost_network_resets_only_if_another_node_has_it, begin),
		cmocka_unit_test_setup(nor_if_that_has_a_copy_already, begin),
		cmocka_unit_test_setup(a_request_outlasts_a_lost_start, begin),
		cmocka_unit_test_setup(a_wish_for_a_node_that_takes_no_turn_does_not_wait_for_it,
				       begin),
		cmocka_unit_test_setup(a_rebooted_machine_does_not_vouch, begin),
		cmocka_unit_test_setup(a_detached_copy_is_attached_unless_declared_ended, begin),
		cmocka_unit_test_setup(a_promoted_copy_is_detached_and_no_other_is_promoted, begin),
		cmocka_unit_test_setup(a_copy_stays_detached_until_all_of_it_is_attached, begin),
		cmocka_unit_test_setup(no_failure_hides_that_a_copy_is_detached, begin),
		cmocka_unit_test_setup(an_attach_spares_dependants_that_are_the_admins, begin),
		cmocka_unit_test_setup(a_chain_stops_from_the_top_during_an_attach, begin),
		cmocka_unit_test_setup(an_attaching_copy_that_was_declared_ended_stops, begin),
		cmocka_unit_test_setup(a_failure_without_its_base_neither_counts_nor_resets, begin),
		cmocka_unit_test_setup(a_lack_without_its_base_resets_no_node, begin),
		cmocka_unit_test_setup(nothing_starts_on_a_copy_that_is_unseen_or_by_hand, begin),
		cmocka_unit_test_setup(copy_stays_detached_beside_an_unseen_one, begin),
		cmocka_unit_test_setup(leftovers_count_on_a_lost_copy_too, begin),
		cmocka_unit_test_setup(the_loss_of_a_base_excuses_no_leftovers, begin),
		cmocka_unit_test_setup(another_boot_does_not_vouch_for_a_detached_copy, begin),
		cmocka_unit_test_setup(a_lost_copy_that_turns_out_to_be_detached_is_not_proven,
				       begin),
		cmocka_unit_test_setup(a_lost_node_proves_nothing_of_a_copy_by_hand, begin),
		cmocka_unit_test_setup(the_last_node_needs_its_proof_too, begin),
		cmocka_unit_test_setup(nothing_stops_for_a_start_that_must_wait, begin),
		cmocka_unit_test_setup(a_stop_with_its_own_cause_waits_for_no_start, begin),
		cmocka_unit_test_setup(a_node_that_joins_is_not_remembered, begin),
		cmocka_unit_test_setup(unrest_ends_until_something_changes, begin),
		cmocka_unit_test(an_old_failure_hides_no_failed_stop_by_hand),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
