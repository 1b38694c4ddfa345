/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_sim.c - the kit of the simulators: events in their order, clocks that drift and stand still, what a
 * network does, a trace that fills up.
 *
 * LINK: sim base
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "tests/sim/net.h"

enum { SENT = 10000 };

static struct sim sim;

struct word {
	struct sim_event event;
	const char *text;
};

static void word_said(struct sim *at, struct sim_event *event)
{
	sim_say(at, "%s", ((struct word *)event)->text);
}

static void word_at(int64_t ms, const char *text)
{
	struct word *word = sim_at(&sim, ms * MONO_NS_PER_MS, word_said, sizeof *word);

	word->text = text;
}

static void events_happen_in_their_order(void **)
{
	sim_begin(&sim);
	word_at(12300, "b: claims epoch 7");
	word_at(5, "a: starts");
	word_at(12300, "b: granted");
	word_at(20000, "too late");
	assert_int_equal(sim_next(&sim), 5 * MONO_NS_PER_MS);
	sim_go(&sim, 13000 * MONO_NS_PER_MS);
	assert_int_equal(sim_ms(&sim), 13000);
	assert_string_equal(sim.trace,
			    "0.005 a: starts\n12.300 b: claims epoch 7\n12.300 b: granted\n");
	sim_end(&sim);
	assert_int_equal(sim_next(&sim), SIM_NEVER);
}

static void a_full_trace_keeps_what_is_new(void **)
{
	sim_begin(&sim);
	for (int i = 0; i < SIM_TRACE_BYTES / 8; i++)
		sim_say(&sim, "line %d", i);
	assert_memory_equal(sim.trace, "0.000 line ", 11);
	assert_non_null(strstr(sim.trace, "line 32767\n"));
	assert_int_equal(strlen(sim.trace), sim.trace_bytes);
}

static void clocks_drift_and_stand_still(void **)
{
	struct sim_machine machine = { .zero_ns = 7, .ppm = 1000, .reset_at_ns = 3000000000 };

	sim_begin(&sim);
	assert_int_equal(sim_clock(&machine, 1000000000).ns, 1001000007);
	assert_in_range(sim_clock_reaches(&machine, (mono_t){ 1001000007 }), 1000000000,
			1000001000);
	assert_int_equal(sim_clock_reaches(&machine, MONO_NEVER), SIM_NEVER);
	sim_go(&sim, 1000000000);
	sim_freeze(&sim, &machine, 500000000);
	assert_false(sim_is_awake(&sim, &machine));
	sim_go(&sim, 1500000000);
	assert_true(sim_is_awake(&sim, &machine));
	assert_int_equal(sim_clock(&machine, sim.now_ns).ns, 1001000007);
	assert_int_equal(machine.reset_at_ns, 3500000000);
}

/* ---- the network ---- */

static struct net net;
static unsigned got[NET_NODES_MAX], out_of_order, newest;

static void received(struct net *at, unsigned to, unsigned from, const void *data, size_t bytes)
{
	unsigned number;

	assert_ptr_equal(at, &net);
	assert_int_not_equal(from, to);
	assert_int_equal(bytes, sizeof number);
	memcpy(&number, data, bytes);
	out_of_order += number < newest;
	newest = number > newest ? number : newest;
	got[to]++;
}

static void send_from(unsigned from, unsigned count)
{
	memset(got, 0, sizeof got);
	newest = out_of_order = 0;
	for (unsigned i = 0; i < count; i++)
		for (unsigned to = 0; to < 3; to++)
			if (to != from)
				net_send(&net, from, to, &i, sizeof i);
}

static void a_network_loses_doubles_and_reorders(void **)
{
	const struct net_link link = {
		.least_ns = 1000, .most_ns = 9000, .lost = 200, .doubled = 100
	};

	random_seed(1);
	sim_begin(&sim);
	net_begin(&net, &sim, &link, received);
	send_from(0, SENT);
	sim_go(&sim, 999);
	assert_int_equal(got[1], 0);
	sim_go(&sim, 9000);
	assert_in_range(got[1], SENT * 85 / 100, SENT * 95 / 100);
	assert_true(out_of_order > SENT / 2);
	assert_int_equal(sim_next(&sim), SIM_NEVER);
}

static void a_cut_takes_what_is_on_its_way(void **)
{
	const struct net_link link = { .least_ns = 1000, .most_ns = 1000 };

	sim_begin(&sim);
	net_begin(&net, &sim, &link, received);
	send_from(0, 1);
	net_part(&net, 1 << 0 | 1 << 1);
	sim_go(&sim, 1000);
	assert_int_equal(got[1], 1);
	assert_int_equal(got[2], 0);
	/* In one direction only. */
	net_part(&net, 0);
	net.links[0][1].is_cut = 1;
	send_from(0, 1);
	sim_go(&sim, 2000);
	assert_int_equal(got[1], 0);
	assert_int_equal(got[2], 1);
	send_from(1, 1);
	sim_go(&sim, 3000);
	assert_int_equal(got[0], 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(events_happen_in_their_order),
		cmocka_unit_test(a_full_trace_keeps_what_is_new),
		cmocka_unit_test(clocks_drift_and_stand_still),
		cmocka_unit_test(a_network_loses_doubles_and_reorders),
		cmocka_unit_test(a_cut_takes_what_is_on_its_way),
	};

	return cmocka_run_group_tests_name("sim", tests, NULL, NULL);
}
