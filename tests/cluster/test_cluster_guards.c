/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: cluster
 *
 * test_cluster_guards.c - refusals of the cores that a whole cluster seldom brings about.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/rc.h"
#include "base/timing.h"
#include "base/timing_cluster.h"
#include "cluster/channel_core.h"
#include "cluster/dispatch.h"
#include "cluster/log_core.h"
#include "cluster/takeover_core.h"
#include "cluster/view_core_parts.h"
#include "quorum/store_core.h"

static const mono_t start = { 0 };
static const struct view pair = { .epoch = 5,
				  .settings.votes = { 0, 1, 1 },
				  .members = 3,
				  .replicas = 3,
				  .coordinator = 1,
				  .incarnations = { 0, 11, 12 },
				  .stores = { 0, 21, 22 },
				  .lost = 4 };

static void begin(struct view_core *core)
{
	const struct view_config config = { .self = 1,
					    .nodes = 3,
					    .incarnation = 11,
					    .member_ms = 2000,
					    .settings = pair.settings };

	view_core_init(core, start, &config);
}

/* Does n1 do this when n2 has just sent that report? */
static int does(struct view_core *core, const struct report *report, enum view_action_kind kind)
{
	mono_t now = mono_add_ms(start, 3000);
	const struct view_facts facts = { .now = now,
					  .beat_at = now,
					  .heard = 2,
					  .steady = 2,
					  .store = { .version.identity = 21, .is_trusted = 1 } };
	struct view_out out;

	view_core_report(core, now, 2, report, now);
	view_core_step(core, &facts, &out);
	for (size_t i = 0; i < out.count; i++)
		if (out.actions[i].kind == kind)
			return 1;
	return 0;
}

enum { UNPLUGGED = 1, HALTING = 2, HEIR = 4, DEAF = 8, SEES = 16, GRACE = 32, LEAVES = 64 };

/* When a node claims, if it never hears the other. n1 is the coordinator. */
static int64_t claims_at_ms(unsigned self, nodes_t stalled, int traits)
{
	struct view_config config = {
		.self = self, .nodes = 3, .incarnation = 10 + self, .member_ms = 2000
	};
	struct view_facts facts = { .stalled = stalled,
				    .is_unplugged = traits & UNPLUGGED,
				    .is_halting = traits & HALTING,
				    .on_disk = traits & SEES ? node_bit(3 - self) : 0,
				    .garbled = traits & DEAF ? node_bit(3 - self) : 0,
				    .arbiters_working = 1,
				    .store = { .version.identity = 20 + self, .is_trusted = 1 } };
	struct view view = pair;
	struct view_core core;
	struct view_out out;

	view.settings.arbiters[0] = 31;
	config.stop_ms = traits & GRACE ? 2000 : 1999;
	if (traits & HEIR) {
		config.incarnation++;
		config.follows = 1;
		config.member_since = view.epoch;
	}
	view_core_init(&core, start, &config);
	view_core_view(&core, &view);
	if (traits & SEES) {
		core.is_quorate = 1;
		core.lease_until = mono_add_ms(start, 5000);
	}
	if (traits & LEAVES)
		view_core_leave(&core, start);
	while (!core.is_claiming && mono_diff_ms(start, facts.now) < 20000) {
		facts.now = facts.beat_at = mono_add_ms(facts.now, 100);
		view_core_step(&core, &facts, &out);
	}
	assert_int_equal(core.is_claiming, !(traits & LEAVES));
	return mono_diff_ms(start, facts.now);
}

static void stalled_coordinator_gets_no_head_start(void **)
{
	assert_int_equal(claims_at_ms(2, 0, 0) - claims_at_ms(2, node_bit(1), 0), 500);
	assert_int_equal(claims_at_ms(2, 0, 0), claims_at_ms(2, node_bit(3), 0));
}

static void node_without_cables_claims_last(void **)
{
	assert_int_equal(claims_at_ms(1, 0, UNPLUGGED) - claims_at_ms(2, 0, 0), 1000);
	assert_int_equal(claims_at_ms(2, 0, UNPLUGGED) - claims_at_ms(1, 0, 0), 1000);
	/* The peer has died at the end of a direct cable. */
	assert_int_equal(claims_at_ms(1, node_bit(2), UNPLUGGED), claims_at_ms(1, 0, 0));
}

static void node_that_halts_or_has_restarted_claims_last(void **)
{
	for (unsigned self = 1; self <= 2; self++) {
		const unsigned peer = 3 - self;

		assert_true(claims_at_ms(self, 0, HALTING) > claims_at_ms(peer, 0, 0));
		assert_true(claims_at_ms(self, 0, HEIR) <= claims_at_ms(self, 0, 0));
		assert_true(claims_at_ms(self, 0, HEIR | DEAF) > claims_at_ms(peer, 0, 0));
		assert_true(claims_at_ms(self, 0, HALTING | UNPLUGGED) >
			    claims_at_ms(peer, 0, UNPLUGGED));
		assert_in_range(claims_at_ms(self, 0, HALTING | SEES | GRACE), 5000, 6000);
		assert_in_range(claims_at_ms(self, 0, HALTING | SEES), 3000, 3500);
		assert_int_equal(claims_at_ms(self, node_bit(peer), HALTING | SEES | GRACE), 2000);
		claims_at_ms(self, 0, HALTING | SEES | LEAVES);
		assert_int_equal(claims_at_ms(self, node_bit(peer), HALTING),
				 claims_at_ms(1, 0, 0));
	}
}

static void untrusted_store_renews_no_lease(void **)
{
	struct report report = { .incarnation = 13, .epoch = 5, .store.version.identity = 22 };
	struct view_core core;

	begin(&core);
	view_core_view(&core, &pair);
	assert_false(does(&core, &report, VIEW_LEASE));
	report.store.is_trusted = 1;
	assert_true(does(&core, &report, VIEW_LEASE));
}

/* Such a view is not learned if it is of another history. */
static void peer_with_a_later_view_renews_no_lease(void **)
{
	struct report report = { .incarnation = 12,
				 .epoch = VIEW_ERA_EPOCHS,
				 .store = { .version.identity = 22, .is_trusted = 1 } };
	struct view_core core;

	begin(&core);
	view_core_view(&core, &pair);
	assert_false(does(&core, &report, VIEW_LEASE));
	report.epoch = pair.epoch;
	assert_true(does(&core, &report, VIEW_LEASE));
}

/* Does an heir of n1 renew in the view that names incarnation 11? */
static int heir_renews(struct view_core *core, uint32_t stopped)
{
	const mono_t now = mono_add_ms(start, 1000);
	const struct view_facts facts = {
		.now = now,
		.beat_at = now,
		.store = { .version.identity = 21, .is_trusted = 1, .stopped = stopped }
	};
	struct view_config config;
	struct view view = pair;
	struct view_out out;

	begin(core);
	config = core->config;
	config.incarnation++;
	config.follows = 1;
	config.member_since = pair.epoch;
	config.named_bounds = core->reports[1].bounds;
	view.settings.votes[1] = 2;
	view_core_init(core, start, &config);
	view_core_view(core, &view);
	view_core_step(core, &facts, &out);
	return core->is_quorate;
}

static void heir_of_a_stopped_node_renews_nothing(void **)
{
	struct view_core core;

	assert_true(heir_renews(&core, 0));
	assert_false(heir_renews(&core, 11));
}

/* S5: MEMBER_TIMEOUT was twice as long. */
static void heir_reports_the_former_bound_while_the_kernel_may_need_it(void **)
{
	struct view_facts facts = { .now = mono_add_ms(start, TIMING_MEMBER_DEFAULT_MS),
				    .store = { .version.identity = 21, .is_trusted = 1 } };
	struct view_core core;
	struct view_out out;

	assert_true(heir_renews(&core, 0));
	core.view.bounds.address_ms = 2 * core.bounds.address_ms;
	for (int is_longer = 0; is_longer < 2; is_longer++) {
		facts.addresses_kept_until = mono_add_ms(core.addresses_until, is_longer);
		view_core_step(&core, &facts, &out);
		assert_int_equal(core.reports[1].bounds.address_ms,
				 (1 + is_longer) * core.bounds.address_ms);
	}
}

static void heir_with_longer_terms_stays_within_the_named_bounds(void **)
{
	const struct view_facts facts = { .now = mono_add_ms(start, TIMING_MEMBER_DEFAULT_MS),
					  .beat_at = mono_add_ms(start, TIMING_MEMBER_DEFAULT_MS),
					  .store = { .version.identity = 21, .is_trusted = 1 } };
	struct view_config config;
	struct view_core core;
	struct view_out out;
	struct view view;

	assert_true(heir_renews(&core, 0));
	view = core.view;
	config = core.config;
	config.member_ms = TIMING_MEMBER_DEFAULT_MS;
	config.policy = VIEW_STOP;
	config.stop_ms = 3000;
	config.watchdog_ms = 1000;
	view_core_init(&core, start, &config);
	config.named_bounds = core.reports[1].bounds;
	config.member_ms *= 5;
	config.stop_ms = 60000;
	config.watchdog_ms = 2000;
	view_core_init(&core, start, &config);
	view_core_view(&core, &view);
	view_core_step(&core, &facts, &out);
	assert_int_equal(out.actions[0].kind, VIEW_LEASE);
	assert_int_equal(timing_reset_bound_ms(
				 (uint32_t)mono_diff_ms(facts.now, out.actions[0].stop_by), 2000),
			 config.named_bounds.reset_ms);
	assert_int_equal(mono_diff_ms(facts.now, out.actions[0].until),
			 timing_lease_ms(TIMING_MEMBER_DEFAULT_MS));
	assert_int_equal(mono_diff_ms(facts.now, out.actions[0].addresses_until),
			 timing_address_ms(TIMING_MEMBER_DEFAULT_MS));
}

static void evicted_node_has_no_quorum(void **)
{
	struct view_core core;

	assert_true(heir_renews(&core, 0));
	view_core_view(&core, &(struct view){ .epoch = pair.epoch + 1, .members = 2 });
	assert_false(core.is_quorate);
}

/* What is proven at once by a view that drops n2, long after its last sign of life. */
static unsigned proven_with_view(uint64_t epoch)
{
	const struct view next = {
		.epoch = epoch, .coordinator = 1, .lost = 2, .bounds = { 9000, 3850 }
	};
	const mono_t now = mono_add_ms(start, 60000);
	struct takeover_core core;
	struct takeover_out out;

	takeover_core_init(&core, &(struct takeover_config){ 0 }, 2000);
	takeover_core_view(&core, start, &pair, 1);
	takeover_core_view(&core, now, &next, 1);
	takeover_core_step(&core, now, 1, &out);
	return core.cases[2].proven;
}

static void forced_view_counts_from_no_sign_of_life(void **)
{
	assert_int_equal(proven_with_view(pair.epoch + 1), TAKEOVER_ADDRESSES);
	assert_int_equal(proven_with_view(VIEW_ERA_EPOCHS), 0);
}

static void bounds_tell_the_longest_timeout(void **)
{
	for (uint32_t ms = TIMING_MEMBER_MIN_MS; ms <= TIMING_MEMBER_MAX_MS; ms++)
		assert_in_range(timing_member_most_ms(timing_address_bound_ms(ms)), ms,
				ms < 700 ? 700 : ms);
}

static void no_decree_while_another_proposes(void **)
{
	struct report report = { .incarnation = 12, .is_proposing = 1 };
	const struct view_request create = { .kind = VIEW_CREATE };
	struct view_core core;

	begin(&core);
	assert_int_equal(view_core_request(&core, start, &create), 0);
	assert_false(does(&core, &report, VIEW_DECREE));
	report.is_proposing = 0;
	assert_true(does(&core, &report, VIEW_DECREE));
}

/* The view that n1 forces without n3, which has most votes. n2 is there, in this state. */
static struct view forced_view(uint64_t from, uint16_t drawn, enum node_state state)
{
	const struct report report = { .incarnation = 12, .epoch = from, .state = state };
	const struct view_request override = { .kind = VIEW_OVERRIDE,
					       .declared_off = 4,
					       .drawn = drawn };
	struct view view = pair;
	struct view_core core;

	view.epoch = from;
	view.members = view.replicas = 7;
	view.settings.votes[3] = 3;
	begin(&core);
	view_core_view(&core, &view);
	if (view_core_request(&core, start, &override))
		return (struct view){ 0 };
	assert_true(does(&core, &report, VIEW_DECREE));
	return core.proposal;
}

static uint64_t epoch_beside_arbiter(uint64_t shown)
{
	const struct view_facts facts = { .arbiters_epoch = shown };
	struct view_core core;
	struct view next;

	begin(&core);
	view_core_view(&core, &pair);
	core.request.drawn = UINT16_MAX;
	view_plan_decree(&core, &facts, 1, &next);
	return next.epoch;
}

static void drawn_era_stays_within_its_bounds(void **)
{
	const uint64_t last = VIEW_EPOCH_MAX - VIEW_JUMP_EPOCHS_MAX;

	for (uint64_t from = last - VIEW_NODES_MAX * VIEW_ERA_EPOCHS; from <= last;
	     from += VIEW_ERA_EPOCHS) {
		assert_true(forced_view(from, 0, NODE_MEMBER).epoch > from + 1000000000);
		assert_in_range(forced_view(from, UINT16_MAX, NODE_MEMBER).epoch, from,
				from + VIEW_JUMP_EPOCHS_MAX);
	}
	assert_int_equal(forced_view(last + 1, 0, NODE_MEMBER).epoch, 0);
	for (uint64_t shown = pair.epoch, missed = 0; missed < 20; missed++) {
		const uint64_t next = epoch_beside_arbiter(shown);

		assert_in_range(next, missed < 15 ? shown + 1 : pair.epoch,
				pair.epoch + VIEW_JUMP_EPOCHS_MAX);
		shown = next > shown ? next : shown;
	}
}

static void forced_view_admits_no_node_that_has_stopped(void **)
{
	assert_int_equal(forced_view(pair.epoch, 0, NODE_MEMBER).members, 3);
	assert_int_equal(forced_view(pair.epoch, 0, NODE_LEAVING).members, 1);
	assert_int_equal(forced_view(pair.epoch, 0, NODE_EVICTED).members, 1);
}

/* The arbiter fails during a claim of n1. The claim is cancelled before a view is forced. */
static void no_decree_during_an_own_claim(void **)
{
	const struct view_request override = { .kind = VIEW_OVERRIDE, .declared_off = 2 };
	struct view_facts facts = { .arbiters_working = 1,
				    .store = { .version.identity = 21, .is_trusted = 1 } };
	struct view view = pair;
	struct view_core core;
	struct view_out out;

	view.settings.arbiters[0] = 31;
	begin(&core);
	view_core_view(&core, &view);
	while (!core.is_claiming && mono_diff_ms(start, facts.now) < 20000) {
		facts.now = facts.beat_at = mono_add_ms(facts.now, 100);
		view_core_step(&core, &facts, &out);
	}
	assert_true(core.is_claiming);
	assert_int_equal(view_core_request(&core, facts.now, &override), 0);
	facts.now = mono_add_ms(facts.now, 100);
	facts.arbiters_working = 0;
	view_core_step(&core, &facts, &out);
	assert_false(core.has_decreed || core.is_claiming);
	view_core_step(&core, &facts, &out);
	assert_true(core.has_decreed);
}

/* n1 is asked to go on without n3, which has most votes. */
static void override_begin(struct view_core *core)
{
	const struct view_request override = { .kind = VIEW_OVERRIDE, .declared_off = 4 };
	struct view view = pair;

	view.members = view.replicas = 7;
	view.settings.votes[3] = 3;
	begin(core);
	view_core_view(core, &view);
	assert_int_equal(view_core_request(core, start, &override), 0);
}

static void no_decree_beside_a_node_in_another_view(void **)
{
	struct report report = { .incarnation = 12, .epoch = pair.epoch + 1 };
	struct view_core core;

	override_begin(&core);
	assert_false(does(&core, &report, VIEW_DECREE));
	report.epoch = pair.epoch - 1;
	assert_false(does(&core, &report, VIEW_DECREE));
	report.epoch = pair.epoch;
	assert_true(does(&core, &report, VIEW_DECREE));
}

/* Else a later silence of that node would end its loss without a proof (S5). */
static void word_ends_with_its_request(void **)
{
	const struct report report = { .incarnation = 12, .epoch = pair.epoch };
	struct view_facts facts = { .now = mono_add_ms(start, 3000), .heard = 2 };
	struct view_core core;
	struct view_out out;

	override_begin(&core);
	facts.store.version.identity = 21;
	view_core_report(&core, facts.now, 2, &report, facts.now);
	view_core_step(&core, &facts, &out);
	assert_int_equal(core.reports[1].declared_off, 4);
	facts.heard |= 4;
	view_core_step(&core, &facts, &out);
	assert_int_equal(core.request.kind, VIEW_NO_REQUEST);
	assert_int_equal(core.reports[1].declared_off, 0);
}

static void value_must_succeed_the_view(void **)
{
	struct paxos_value value = { .bytes = VIEW_BYTES };
	struct bytes_out out = bytes_out(value.data, VIEW_BYTES);
	struct view view;

	view_out(&out, &pair);
	assert_int_equal(store_value_view(&value, pair.epoch, &view), 0);
	assert_int_equal(store_value_view(&value, pair.epoch + 1, &view), RC_PROTOCOL);
}

/* n1 has the best log and no vote. n2 has half of the votes, and the arbiter is away. */
static void no_decree_beside_a_half_that_may_go_on(void **)
{
	const struct view_request override = { .kind = VIEW_OVERRIDE, .declared_off = 4 };
	const struct report report = { .incarnation = 12,
				       .epoch = pair.epoch,
				       .store.version.identity = 22 };
	const mono_t now = mono_add_ms(start, 3000);
	const struct view_facts facts = { .now = now,
					  .heard = 2,
					  .log.saved = { pair.epoch, 1 },
					  .store = { .version.identity = 21, .is_trusted = 1 } };
	struct view view = pair;
	struct view_core core;
	struct view_out out;

	view.members = view.replicas = 7;
	view.settings = (struct view_settings){ .votes = { 0, 0, 1, 1 }, .arbiters = { 31 } };
	begin(&core);
	view_core_view(&core, &view);
	assert_int_equal(view_core_request(&core, start, &override), 0);
	view_core_report(&core, now, 2, &report, now);
	view_core_step(&core, &facts, &out);
	assert_false(core.has_decreed);
	assert_int_equal(out.actions[0].outcome, VIEW_OUTVOTED);
}

/* n1 has not heard the word itself, and all else is as the view has it. */
static void replica_that_needs_an_era_gets_one(void **)
{
	const struct report report = { .incarnation = 12,
				       .epoch = pair.epoch,
				       .needs_era = 1,
				       .store = { .version.identity = 22, .is_trusted = 1 } };
	struct view_core core;
	struct view view = pair;

	begin(&core);
	view.bounds = core.reports[1].bounds;
	view_core_view(&core, &view);
	does(&core, &report, VIEW_CLAIM);
	assert_false(view_same_era(core.proposal.epoch, pair.epoch));
	assert_true(view_succeeds(&core.proposal, pair.epoch));
}

/* n2 has restarted, and both halt. It may go before it learns of a view, and then cannot record its halt. */
static void no_claim_names_who_has_halted(void **)
{
	struct report report = { .incarnation = 99,
				 .epoch = pair.epoch,
				 .state = NODE_LEAVING,
				 .store = { .version.identity = 22, .is_trusted = 1 } };
	struct view_core core;

	begin(&core);
	view_core_view(&core, &pair);
	view_core_leave(&core, start);
	does(&core, &report, VIEW_CLAIM);
	assert_false(core.clique);
	/* A ballot that was begun is completed. */
	report.store.proposers = 2;
	does(&core, &report, VIEW_CLAIM);
	assert_true(core.clique);
}

/* Its own store holds a value that may name it. The next start would adopt that. */
static void newcomer_waits_for_its_own_ballot(void **)
{
	const mono_t now = mono_add_ms(start, 3000);
	struct view_facts facts = {
		.now = now,
		.beat_at = now,
		.store = { .version.identity = 21, .is_trusted = 1, .proposers = 1 }
	};
	struct view view = pair;
	struct view_core core;
	struct view_out out;

	view.incarnations[1] = 5;
	begin(&core);
	view_core_view(&core, &view);
	view_core_leave(&core, start);
	view_core_step(&core, &facts, &out);
	assert_false(core.is_unheeded);
	facts.store.proposers = 0;
	view_core_step(&core, &facts, &out);
	assert_true(core.is_unheeded);
}

static void need_for_an_era_outlasts_the_word(void **)
{
	static struct dispatch node = { .self = 1,
					.store = { .is_trusted = 1, .saved.identity = 21 } };
	struct report report = { .incarnation = 12, .epoch = pair.epoch, .declared_off = 4 };
	struct view view = pair;

	begin(&node.views);
	view_core_view(&node.views, &view);
	does(&node.views, &report, VIEW_CLAIM);
	report.declared_off = 0;
	report.epoch = ++view.epoch;
	view_core_view(&node.views, &view);
	does(&node.views, &report, VIEW_CLAIM);
	assert_false(dispatch_trusted(&node).identity);
	view.epoch = VIEW_ERA_EPOCHS;
	view_core_view(&node.views, &view);
	assert_true(dispatch_trusted(&node).identity);
}

/* n1 has the log of the view. Does n2 wait for it, with an empty one and this incarnation? */
static int is_behind(uint32_t incarnation, uint64_t log_epoch)
{
	struct view_core core;

	begin(&core);
	view_core_view(&core, &pair);
	core.reports[1].log.saved = (struct log_position){ log_epoch, 1 };
	core.reports[2] = (struct report){ .incarnation = incarnation,
					   .epoch = pair.epoch,
					   .store.version.identity = 22 };
	return view_core_better_logs(&core, 2) != 0;
}

static void only_a_restarted_replica_waits_and_only_for_our_history(void **)
{
	assert_true(is_behind(99, pair.epoch));
	assert_false(is_behind(12, pair.epoch));
	assert_false(is_behind(99, VIEW_ERA_EPOCHS));
}

static void claim_takes_the_vote_of_a_peer_that_is_behind(void **)
{
	const struct report report = { .incarnation = 99,
				       .epoch = pair.epoch,
				       .store = { .version.identity = 22, .is_trusted = 1 } };
	struct view_core core;

	begin(&core);
	view_core_view(&core, &pair);
	core.config.nodes |= node_bit(3);
	core.reports[3] = (struct report){ .epoch = pair.epoch, .log.saved = { pair.epoch, 1 } };
	does(&core, &report, VIEW_CLAIM);
	assert_int_equal(core.proposal.members, 3);
	assert_int_equal(core.proposal.replicas, 1);
}

/* Rule 1 does not bind a borrower. */
static void named_incarnation_borrows_nothing(void **)
{
	struct view_core core;

	begin(&core);
	view_core_view(&core, &pair);
	core.reports[1].store.version.identity = 21;
	core.reports[2] = (struct report){ .epoch = pair.epoch, .log.saved = { pair.epoch, 1 } };
	assert_int_equal(view_core_lender(&core, 2), 0);
	core.reports[1].incarnation = 99;
	assert_int_equal(view_core_lender(&core, 2), 2);
}

static void declared_off_counts_in_its_view_only(void **)
{
	struct report report = { .incarnation = 12, .epoch = 4, .declared_off = 4 };
	struct view_core core;

	begin(&core);
	view_core_view(&core, &pair);
	does(&core, &report, VIEW_CLAIM);
	assert_int_equal(core.declared_off, 0);
	report.epoch = 5;
	does(&core, &report, VIEW_CLAIM);
	assert_int_equal(core.declared_off, 4);
}

static void node_that_is_heard_is_not_declared_off(void **)
{
	const struct report report = { .incarnation = 12, .epoch = 5, .declared_off = 7 };
	struct view_core core;

	begin(&core);
	view_core_view(&core, &pair);
	does(&core, &report, VIEW_CLAIM);
	assert_int_equal(core.declared_off, 4);
}

static void late_message_brings_no_former_incarnation_back(void **)
{
	struct message_head head = { .incarnation = 13, .serial = 1, .echo_incarnation = 11 };
	struct channel_event event = { .now = mono_add_ms(start, 100), .head = &head };
	struct channel_core core;
	struct channel_out out;

	channel_core_init(&core, 11, 1, 2000);
	channel_core_step(&core, &event, &out);
	head.incarnation = 12;
	channel_core_step(&core, &event, &out);
	assert_int_equal(out.verdict, CHANNEL_IGNORE);
	assert_int_equal(core.incarnation, 13);
}

static void word_on_an_earlier_view_is_refused(void **)
{
	struct takeover_core core;

	takeover_core_init(&core, &(struct takeover_config){ 0 }, 2000);
	takeover_core_view(&core, start, &pair, 1);
	assert_int_equal(takeover_core_operator(&core, start, 4, 3), RC_STATE);
	assert_int_equal(takeover_core_operator(&core, start, 5, 3), 0);
}

/* Whoever has seen the lost node with a lease may be right. */
static void uncertain_rival_restarts_the_times(void **)
{
	const struct view next = {
		.epoch = pair.epoch + 1, .coordinator = 1, .lost = 2, .bounds = { 9000, 3850 }
	};
	struct takeover_core core;
	struct takeover_out out;

	takeover_core_init(&core, &(struct takeover_config){ 0 }, 2000);
	takeover_core_view(&core, start, &pair, 1);
	takeover_core_view(&core, start, &next, 1);
	takeover_core_rival(&core, mono_add_ms(start, 60000), &next, 2, 0);
	takeover_core_step(&core, mono_add_ms(start, 63000), 1, &out);
	assert_int_equal(core.cases[2].proven, 0);
	takeover_core_step(&core, mono_add_ms(start, 70000), 1, &out);
	assert_int_equal(core.cases[2].proven, TAKEOVER_ALL);
}

/* Of two lost nodes, only the first is answered. Time must not prove the data of the other. */
static void unreserved_counts_for_its_request_only(void **)
{
	struct takeover_core core;
	struct takeover_out out;
	struct view view = pair;

	view.lost = node_bit(3) | node_bit(4);
	takeover_core_init(&core, &(struct takeover_config){ .can_reserve = 1 }, 2000);
	takeover_core_view(&core, start, &view, 1);
	takeover_core_step(&core, start, 1, &out);
	takeover_core_unreserved(&core, core.cases[3].devices[TAKEOVER_RESERVATION].token);
	takeover_core_step(&core, mono_add_ms(start, 1000), 1, &out);
	assert_int_equal(core.cases[3].proven, TAKEOVER_ALL);
	assert_int_equal(core.cases[4].proven, TAKEOVER_ADDRESSES | TAKEOVER_PROCESSES);
}

static void chunk_give(struct log_core *core, uint64_t after, uint32_t index, uint64_t whole_at)
{
	uint8_t data[LOG_ENTRY_HEAD_BYTES];
	struct bytes_out out = bytes_out(data, sizeof data);
	const struct log_entry entry = { .index = index,
					 .key = index,
					 .value = (const uint8_t *)"" };

	log_entry_out(&out, &entry);
	log_core_chunk(
		core, 1, &(struct report){ .incarnation = 11, .epoch = pair.epoch },
		&(struct log_chunk){ pair.epoch, after, index, whole_at, sizeof data, data });
}

/* Entry 4 has superseded entry 1. The second chunk was sent before that. */
static void late_chunk_makes_no_copy_whole(void **)
{
	static struct log_core core;

	log_core_init(&core, 2, 2000);
	log_core_view(&core, &pair, 0);
	chunk_give(&core, 0, 2, 4);
	chunk_give(&core, 2, 3, 3);
	assert_int_equal(core.log.position.length, 0);
	chunk_give(&core, 3, 4, 4);
	assert_int_equal(core.log.position.length, 4);
}

static void the_latest_open_off_keeps_a_node_out(void **)
{
	static struct takeover_core core;

	takeover_core_unended(&core, 2, mono_add_ms(start, 1000));
	takeover_core_unended(&core, 2, mono_add_ms(start, 3000));
	takeover_core_unended(&core, 2, mono_add_ms(start, 2000));
	assert_int_equal(mono_diff_ms(start, core.cases[2].quiet_at), 3000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(stalled_coordinator_gets_no_head_start),
		cmocka_unit_test(node_without_cables_claims_last),
		cmocka_unit_test(node_that_halts_or_has_restarted_claims_last),
		cmocka_unit_test(untrusted_store_renews_no_lease),
		cmocka_unit_test(peer_with_a_later_view_renews_no_lease),
		cmocka_unit_test(heir_of_a_stopped_node_renews_nothing),
		cmocka_unit_test(heir_reports_the_former_bound_while_the_kernel_may_need_it),
		cmocka_unit_test(heir_with_longer_terms_stays_within_the_named_bounds),
		cmocka_unit_test(evicted_node_has_no_quorum),
		cmocka_unit_test(forced_view_counts_from_no_sign_of_life),
		cmocka_unit_test(bounds_tell_the_longest_timeout),
		cmocka_unit_test(no_decree_while_another_proposes),
		cmocka_unit_test(drawn_era_stays_within_its_bounds),
		cmocka_unit_test(forced_view_admits_no_node_that_has_stopped),
		cmocka_unit_test(no_decree_during_an_own_claim),
		cmocka_unit_test(no_decree_beside_a_node_in_another_view),
		cmocka_unit_test(word_ends_with_its_request),
		cmocka_unit_test(value_must_succeed_the_view),
		cmocka_unit_test(no_decree_beside_a_half_that_may_go_on),
		cmocka_unit_test(replica_that_needs_an_era_gets_one),
		cmocka_unit_test(no_claim_names_who_has_halted),
		cmocka_unit_test(newcomer_waits_for_its_own_ballot),
		cmocka_unit_test(need_for_an_era_outlasts_the_word),
		cmocka_unit_test(only_a_restarted_replica_waits_and_only_for_our_history),
		cmocka_unit_test(claim_takes_the_vote_of_a_peer_that_is_behind),
		cmocka_unit_test(named_incarnation_borrows_nothing),
		cmocka_unit_test(declared_off_counts_in_its_view_only),
		cmocka_unit_test(node_that_is_heard_is_not_declared_off),
		cmocka_unit_test(late_message_brings_no_former_incarnation_back),
		cmocka_unit_test(word_on_an_earlier_view_is_refused),
		cmocka_unit_test(uncertain_rival_restarts_the_times),
		cmocka_unit_test(unreserved_counts_for_its_request_only),
		cmocka_unit_test(late_chunk_makes_no_copy_whole),
		cmocka_unit_test(the_latest_open_off_keeps_a_node_out),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
