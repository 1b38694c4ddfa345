/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: sim cluster
 *
 * test_dispatch.c - three dispatchers on a network without faults, for what the simulator does not have:
 * a second create, a node with another configuration, and one that is set back with its memory and its clock.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/rc.h"
#include "cluster/dispatch.h"
#include "cluster/member_wire.h"
#include "tests/sim/sim.h"

enum { NODES = 3, ALL = 7, MEMBER_MS = 2000, STEP_MS = 20, LETTERS_MAX = 256 };

static struct machine {
	struct dispatch node;
	size_t bytes;
	int64_t behind_ms; /* its clock */
	int is_on, is_saving, is_stuck, refuses_leases;
	nodes_t diverged, proven;
	uint8_t file[MEMBER_BYTES_MAX];
} machines[NODES + 1];

static struct letter {
	unsigned from, to;
	size_t bytes;
	uint8_t data[MESSAGE_BYTES_MAX];
} letters[LETTERS_MAX];

static unsigned sent, delivered, starts, channels = 1;
static mono_t now;

static mono_t clock_of(const struct machine *machine)
{
	return mono_add_ms(now, -machine->behind_ms);
}

static void op_send(void *context, unsigned to, const uint8_t *data, size_t bytes)
{
	const struct machine *machine = context;
	struct letter *letter = &letters[sent++ % LETTERS_MAX];

	assert_true(sent - delivered < LETTERS_MAX);
	*letter = (struct letter){ .from = machine->node.self, .to = to, .bytes = bytes };
	memcpy(letter->data, data, bytes);
}

static void op_save(void *context, const uint8_t *data, size_t bytes)
{
	struct machine *machine = context;

	memcpy(machine->file, data, bytes);
	machine->bytes = bytes;
	machine->is_saving = 1;
}

static void op_tell(void *context, const struct dispatch_news *news)
{
	struct machine *machine = context;

	if (news->kind == DISPATCH_DIVERGED)
		machine->diverged |= node_bit(news->peer);
	if (news->kind == DISPATCH_MEMBERSHIP && news->membership->kind == VIEW_LEFT)
		machine->is_on = 0;
	if (news->kind == DISPATCH_MEMBERSHIP && news->membership->kind == VIEW_LEASE &&
	    machine->refuses_leases)
		view_core_lease_refused(&machine->node.views);
	if (news->kind == DISPATCH_PROVEN)
		machine->proven |= node_bit(news->proof->node);
}

static void boot(unsigned self, nodes_t nodes, uint32_t auto_start_ms)
{
	static const struct dispatch_ops ops = { .send = op_send,
						 .save = op_save,
						 .tell = op_tell };
	const uint32_t number = ++starts * 1000;
	const struct dispatch_config config = { .view = { .self = self,
							  .nodes = nodes,
							  .incarnation = number,
							  .member_ms = MEMBER_MS,
							  .auto_start_ms = auto_start_ms,
							  .watchdog_ms = 1000,
							  .settings.votes = { 0, 1, 1, 1 } },
						.channels = channels,
						.new_store = number };
	struct machine *it = &machines[self];

	it->is_on = 1;
	it->is_saving = 0;
	it->behind_ms = 0;
	it->diverged = it->proven = 0;
	assert_int_equal(dispatch_start(&it->node, now, &config, &ops, it, it->file, it->bytes), 0);
}

static void ms_pass(unsigned span_ms)
{
	for (unsigned ms = 0; ms < span_ms; ms += STEP_MS) {
		now = mono_add_ms(now, STEP_MS);
		for (unsigned until = sent; delivered != until; delivered++) {
			const struct letter *it = &letters[delivered % LETTERS_MAX];

			for (unsigned c = 0; c < channels && machines[it->to].is_on; c++)
				dispatch_receive(&machines[it->to].node,
						 clock_of(&machines[it->to]), it->from, c, it->data,
						 it->bytes);
		}
		FOR_EACH_NODE (n, ALL) {
			struct machine *it = &machines[n];

			if (it->is_on && it->is_saving && !it->is_stuck) {
				it->is_saving = 0;
				dispatch_saved(&it->node, clock_of(it), 0);
			}
			if (it->is_on && mono_reached(clock_of(it), dispatch_deadline(&it->node)))
				dispatch_tick(&it->node, clock_of(it));
		}
	}
}

static void seconds_pass(unsigned seconds)
{
	ms_pass(1000 * seconds);
}

static const struct view *view_of(unsigned node)
{
	return &machines[node].node.views.view;
}

/* These lose their files, and form a cluster. The others are off. */
static void create(nodes_t nodes)
{
	const unsigned first = nodes_after(nodes, 0);

	FOR_EACH_NODE (n, ALL)
		machines[n].is_on = 0;
	FOR_EACH_NODE (n, nodes) {
		machines[n].bytes = 0;
		boot(n, nodes, 0);
	}
	assert_int_equal(dispatch_request(&machines[first].node, now,
					  &(struct view_request){ .kind = VIEW_CREATE }),
			 0);
	seconds_pass(10);
	assert_int_equal(view_of(first)->replicas, nodes);
}

static void node_of_a_deleted_cluster_overthrows_nobody(void **)
{
	uint16_t creation;

	create(ALL);
	for (unsigned i = 0; i < 4; i++) {
		boot(3, ALL, 0);
		seconds_pass(20);
	}
	create(3);
	creation = view_of(1)->creation;
	boot(1, ALL, 0);
	seconds_pass(20);
	assert_true(view_of(1)->epoch < view_of(3)->epoch);

	boot(3, ALL, 0);
	seconds_pass(20);
	assert_true(machines[1].node.views.is_quorate && machines[2].node.views.is_quorate);
	assert_int_equal(view_of(1)->members, 3);
	assert_int_equal(view_of(1)->creation, creation);
	assert_false(machines[3].node.views.is_quorate);
	assert_int_equal(machines[1].diverged, node_bit(3));
	assert_int_equal(machines[3].diverged, node_bit(1));
}

/* n2 and n3 are a quorum of their last view, and each other's witnesses. */
static void deleted_cluster_does_not_start_beside_the_new_one(void **)
{
	create(ALL);
	create(1);
	boot(1, ALL, MEMBER_MS);
	boot(2, ALL, 2 * MEMBER_MS);
	boot(3, ALL, 2 * MEMBER_MS);
	seconds_pass(20);
	assert_false(machines[2].node.views.is_quorate);
	machines[1].is_on = 0;
	seconds_pass(20);
	assert_true(machines[2].node.views.is_quorate);
}

static void restored_memory_ends_when_it_hears_a_peer(void **)
{
	static struct machine snapshot;

	create(3);
	snapshot = machines[1];
	seconds_pass(40);
	machines[1] = snapshot;
	machines[1].behind_ms = 40000;
	seconds_pass(1);
	assert_true(machines[1].node.has_ended);
	assert_false(machines[2].node.has_ended);
}

static void old_configuration_proves_nothing(void **)
{
	create(ALL);
	machines[1].node.has_old_config = 1;
	machines[3].is_on = 0;
	seconds_pass(60);
	assert_int_equal(view_of(1)->lost, node_bit(3));
	assert_int_equal(machines[1].proven | machines[2].proven, 0);
	machines[1].node.has_old_config = 0;
	seconds_pass(60);
	assert_int_equal(view_of(1)->lost, 0);
}

static void node_that_is_being_removed_is_not_admitted(void **)
{
	create(ALL);
	dispatch_leave(&machines[2].node, now);
	dispatch_leave(&machines[3].node, now);
	seconds_pass(5);
	assert_int_equal(view_of(1)->members, node_bit(1));
	machines[1].node.has_old_config = 1;
	machines[1].node.removed = node_bit(3);
	boot(2, ALL, 0);
	boot(3, ALL, 0);
	seconds_pass(20);
	assert_int_equal(view_of(1)->members, node_bit(1) | node_bit(2));
}

/* The view that admits it gives it half of the votes. */
static void newcomer_that_leaves_waits_for_the_claim(void **)
{
	create(ALL);
	dispatch_leave(&machines[2].node, now);
	dispatch_leave(&machines[3].node, now);
	seconds_pass(5);
	boot(2, ALL, 0);
	for (unsigned i = 0; i < 1000 && !machines[1].node.views.is_claiming; i++)
		ms_pass(STEP_MS);
	assert_int_equal(machines[1].node.views.proposal.replicas, node_bit(1) | node_bit(2));
	machines[1].is_stuck = 1;
	dispatch_leave(&machines[2].node, now);
	ms_pass(MEMBER_MS / 2);
	machines[1].is_stuck = 0;
	seconds_pass(20);
	assert_false(machines[2].is_on);
	assert_int_equal(view_of(1)->members | view_of(1)->lost, node_bit(1));
	assert_true(machines[1].node.views.is_quorate);
}

/* One after the other, from `first` on. */
static void all_leave(unsigned first, unsigned gap_ms)
{
	for (unsigned i = 0; i < NODES; i++) {
		dispatch_leave(&machines[(first + i) % NODES + 1].node, now);
		ms_pass(gap_ms);
	}
	seconds_pass(10);
	FOR_EACH_NODE (n, ALL)
		assert_false(machines[n].is_on);
}

static void all_start_without_a_loss(void)
{
	FOR_EACH_NODE (n, ALL)
		boot(n, ALL, 0);
	seconds_pass(10);
	assert_int_equal(view_of(1)->members, ALL);
	assert_int_equal(
		view_of(1)->lost | machines[1].proven | machines[2].proven | machines[3].proven, 0);
}

static void halt_at_any_moment_of_a_start_loses_nobody(void **)
{
	for (unsigned round = 0; round < sim_runs(3 * NODES); round++)
		for (unsigned ms = 0; ms < 2 * MEMBER_MS; ms += STEP_MS) {
			create(ALL);
			all_leave(0, 0);
			FOR_EACH_NODE (n, ALL)
				boot(n, ALL, 0);
			ms_pass(ms);
			all_leave(round % NODES, round / NODES * STEP_MS);
			all_start_without_a_loss();
		}
}

/* The daemon restarts with a watchdog that is twice as fast. */
static void heir_start(unsigned self)
{
	struct machine *it = &machines[self];
	struct dispatch_config config = { .view = it->node.views.config, .channels = 1 };

	config.trusted = dispatch_trusted(&it->node);
	config.view.incarnation++;
	config.view.follows = 1;
	config.view.member_since = view_of(self)->epoch;
	config.view.watchdog_ms /= 2;
	assert_int_equal(
		dispatch_start(&it->node, now, &config, it->node.ops, it, it->file, it->bytes), 0);
}

static void halt_at_any_moment_of_a_restart_loses_nobody(void **)
{
	for (unsigned round = 0; round < 2 * NODES; round++)
		for (unsigned ms = 0; ms < MEMBER_MS; ms += STEP_MS) {
			create(ALL);
			heir_start(round % NODES + 1);
			ms_pass(ms);
			all_leave(0, round / NODES * STEP_MS);
			all_start_without_a_loss();
		}
}

static void store_that_cannot_be_saved_admits_nobody(void **)
{
	create(ALL);
	dispatch_leave(&machines[2].node, now);
	dispatch_leave(&machines[3].node, now);
	seconds_pass(20);
	machines[1].is_stuck = 1;
	boot(2, ALL, 0);
	seconds_pass(10);
	machines[2].is_on = 0;
	seconds_pass(5);
	machines[1].is_stuck = 0;
	seconds_pass(20);
	assert_int_equal(view_of(1)->members | view_of(1)->lost, node_bit(1));
	assert_true(machines[1].node.views.is_quorate);
}

/* It may have gone on by an override, and have removed the two. */
static void timeout_gives_up_no_node_that_is_seen_on_disk(void **)
{
	create(ALL);
	machines[1].is_on = 0;
	boot(2, ALL, 5000);
	boot(3, ALL, 5000);
	machines[2].node.on_disk = machines[3].node.on_disk = node_bit(1);
	seconds_pass(30);
	assert_false(machines[2].node.views.is_quorate);
	machines[2].node.on_disk = machines[3].node.on_disk = 0;
	seconds_pass(10);
	assert_true(machines[2].node.views.is_quorate);
}

static void bounds_stay_wide_while_a_watchdog_refuses_the_new_lease(void **)
{
	uint32_t before;

	create(ALL);
	before = view_of(1)->bounds.reset_ms;
	machines[3].refuses_leases = 1;
	FOR_EACH_NODE (n, ALL) {
		heir_start(n);
		seconds_pass(10);
	}
	assert_int_equal(view_of(1)->incarnations[3], machines[3].node.views.config.incarnation);
	assert_int_equal(view_of(1)->bounds.reset_ms, before);
	machines[3].refuses_leases = 0;
	seconds_pass(10);
	assert_true(view_of(1)->bounds.reset_ms < before);
}

static void old_configuration_yields_to_a_new_one_only(void **)
{
	uint64_t epoch;

	create(ALL);
	epoch = view_of(1)->epoch;
	FOR_EACH_NODE (n, ALL)
		machines[n].node.has_old_config = machines[n].node.keeps_old_config = 1;
	seconds_pass(20);
	assert_int_equal(view_of(1)->epoch, epoch);
	machines[3].node.has_old_config = machines[3].node.keeps_old_config = 0;
	seconds_pass(20);
	assert_int_equal(view_of(1)->epoch, epoch + 1);
	assert_int_equal(view_of(1)->coordinator, 3);
	assert_int_equal(view_of(1)->replicas, ALL);

	machines[2].is_on = 0;
	seconds_pass(60);
	assert_int_equal(machines[3].proven, node_bit(2));
	assert_int_equal(view_of(1)->lost, 0);
}

static void used_up_era_leads_into_the_next(void **)
{
	create(ALL);
	FOR_EACH_NODE (n, ALL) {
		struct machine *it = &machines[n];
		struct store_image image = { .version = it->node.store.saved, .view = *view_of(n) };

		image.version.epoch = image.view.epoch = VIEW_ERA_EPOCHS - 1;
		it->bytes = member_out(it->file, n, &image, &it->node.log.log);
		boot(n, ALL, 0);
	}
	seconds_pass(30);
	assert_true(view_of(1)->epoch >= VIEW_ERA_EPOCHS);
	assert_int_equal(view_of(1)->replicas, ALL);
	FOR_EACH_NODE (n, ALL) {
		assert_true(machines[n].node.views.is_quorate);
		assert_int_equal(machines[n].diverged, 0);
	}
}

/* n1 restarts. Is n2 its witness, if n2 is so many views ahead and has not sent them yet? */
static int peer_vouches(unsigned ahead)
{
	struct message message = { .head = { .serial = 1, .knows_receiver = 1 } };
	struct dispatch *node = &machines[1].node;
	uint8_t data[MESSAGE_BYTES_MAX];

	create(3);
	boot(1, 3, 0);
	message.report = machines[2].node.views.reports[2];
	message.report.epoch += ahead;
	message.head.incarnation = message.report.incarnation;
	message.head.echo_incarnation = node->views.config.incarnation;
	message.head.stamp = message.head.echo = now;
	assert_int_equal(dispatch_receive(node, now, 2, 0, data, peer_message_out(data, &message)),
			 0);
	return nodes_have(node->store.vouched, 2);
}

/* Its view may name witnesses that ours does not. */
static void peer_with_a_later_view_is_no_witness(void **)
{
	assert_true(peer_vouches(0));
	assert_false(peer_vouches(1));
}

static int append_at(mono_t at)
{
	return dispatch_append(&machines[1].node, at,
			       &(struct log_entry){ .key = 1, .value = (const uint8_t *)"" });
}

static void append_needs_quorum_and_a_lease(void **)
{
	create(ALL);
	assert_int_equal(append_at(now), 0);
	/* It wakes late, and has not yet noticed the end of its lease. */
	assert_int_equal(append_at(machines[1].node.views.lease_until), RC_STATE);

	create(ALL);
	dispatch_leave(&machines[1].node, now);
	assert_int_equal(append_at(now), RC_STATE);
}

static void calm_node_wakes_only_for_its_heartbeats(void **)
{
	const struct dispatch *node = &machines[1].node;

	channels = 2;
	create(node_bit(1) | node_bit(2));
	/* The peer beats shortly after us. */
	machines[2].behind_ms = 2 * STEP_MS;
	seconds_pass(10);
	while (node->channels[2].channels[1].answered_at.ns != now.ns)
		ms_pass(STEP_MS);
	channels = 1;
	assert_int_equal(mono_diff_ms(node->beat_at, dispatch_deadline(node)), MEMBER_MS / 4);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(node_of_a_deleted_cluster_overthrows_nobody),
		cmocka_unit_test(deleted_cluster_does_not_start_beside_the_new_one),
		cmocka_unit_test(restored_memory_ends_when_it_hears_a_peer),
		cmocka_unit_test(old_configuration_proves_nothing),
		cmocka_unit_test(node_that_is_being_removed_is_not_admitted),
		cmocka_unit_test(newcomer_that_leaves_waits_for_the_claim),
		cmocka_unit_test(halt_at_any_moment_of_a_start_loses_nobody),
		cmocka_unit_test(halt_at_any_moment_of_a_restart_loses_nobody),
		cmocka_unit_test(store_that_cannot_be_saved_admits_nobody),
		cmocka_unit_test(timeout_gives_up_no_node_that_is_seen_on_disk),
		cmocka_unit_test(old_configuration_yields_to_a_new_one_only),
		cmocka_unit_test(bounds_stay_wide_while_a_watchdog_refuses_the_new_lease),
		cmocka_unit_test(used_up_era_leads_into_the_next),
		cmocka_unit_test(peer_with_a_later_view_is_no_witness),
		cmocka_unit_test(append_needs_quorum_and_a_lease),
		cmocka_unit_test(calm_node_wakes_only_for_its_heartbeats),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
