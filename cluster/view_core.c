/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * view_core.c - suspicion, the lease, and when to claim; see view_core.h.
 */
#include "cluster/view_core.h"

#include "base/timing.h"
#include "base/timing_cluster.h"
#include "cluster/view_core_parts.h"

/* ---- small things ---- */

static int64_t least(int64_t a, int64_t b)
{
	return a < b ? a : b;
}

static struct report *own(struct view_core *core)
{
	return &core->reports[core->config.self];
}

static int is_named(const struct view_core *core)
{
	return core->view.incarnations[core->config.self] == core->config.incarnation;
}

int view_core_is_coordinator(const struct view_core *core)
{
	/* Rule 4: a new incarnation does not know what the former one has sent or proposed. */
	return core->view.coordinator == core->config.self && is_named(core);
}

nodes_t view_core_named_stores(const struct view_core *core, nodes_t nodes)
{
	nodes_t named = 0;

	FOR_EACH_NODE (n, nodes)
		if (view_names_store(&core->view, n, core->reports[n].store.version.identity))
			named |= node_bit(n);
	return named;
}

nodes_t view_core_best_logs(const struct view_core *core, nodes_t nodes)
{
	nodes_t best = nodes;

	FOR_EACH_NODE (a, nodes)
		FOR_EACH_NODE (b, nodes)
			if (log_is_before(core->reports[a].log.saved, core->reports[b].log.saved))
				best &= ~node_bit(a);
	return best;
}

/* Those of `nodes` whose newest report is of this view, with a log of its history. */
static nodes_t with_our_log(const struct view_core *core, nodes_t nodes)
{
	nodes_t ours = 0;

	FOR_EACH_NODE (n, nodes)
		if (core->reports[n].epoch == core->view.epoch &&
		    view_descends(&core->view, core->reports[n].log.saved.epoch))
			ours |= node_bit(n);
	return ours;
}

nodes_t view_core_better_logs(const struct view_core *core, unsigned node)
{
	const nodes_t shown = (core->config.nodes | core->view.members) & ~core->declared_off;
	nodes_t best;

	if (!report_is_of_restarted_replica(&core->reports[node], &core->view, node))
		return 0;
	best = view_core_best_logs(core, with_our_log(core, shown) | node_bit(node));
	return nodes_have(best, node) ? 0 : best;
}

unsigned view_core_lender(const struct view_core *core, nodes_t heard)
{
	const unsigned self = core->config.self, coordinator = core->view.coordinator;
	nodes_t best;

	if (!report_is_of_restarted_replica(&core->reports[self], &core->view, self))
		return 0;
	if (nodes_have(heard, coordinator) &&
	    core->reports[coordinator].incarnation == core->view.incarnations[coordinator])
		return coordinator;
	best = view_core_best_logs(core, with_our_log(core, heard) | node_bit(self));
	return nodes_have(best, self) ? 0 : nodes_after(best, 0);
}

nodes_t view_core_unconfirmed(const struct view_core *core, nodes_t nodes, mono_t since)
{
	nodes_t silent = 0;

	FOR_EACH_NODE (n, nodes & ~node_bit(core->config.self))
		if (!core->reports[n].incarnation || mono_before(core->written_after[n], since))
			silent |= node_bit(n);
	return silent;
}

int view_core_reached(struct view_core *core, mono_t now, mono_t moment)
{
	if (mono_reached(now, moment))
		return 1;
	core->deadline = mono_min(core->deadline, moment);
	return 0;
}

struct view_action *view_core_act(struct view_out *out, enum view_action_kind kind)
{
	assert(out->count < sizeof out->actions / sizeof out->actions[0]);
	out->actions[out->count] = (struct view_action){ .kind = kind };
	return &out->actions[out->count++];
}

/* ---- the lease ---- */

static uint32_t grace_ms(const struct view_config *config)
{
	return config->policy == VIEW_STOP ? config->stop_ms : 0;
}

static struct view_bounds bounds_of(const struct view_config *config)
{
	uint32_t stopped_ms = timing_lease_ms(config->member_ms) + grace_ms(config);
	struct view_bounds bounds = { VIEW_UNBOUNDED, VIEW_UNBOUNDED };

	if (config->policy == VIEW_FREEZE)
		return bounds;
	if (config->watchdog_ms)
		bounds.reset_ms = timing_reset_bound_ms(stopped_ms, config->watchdog_ms);
	bounds.address_ms = timing_address_bound_ms(config->member_ms);
	return bounds;
}

/* How long a lease, its dependants and its addresses last, from the moment that it counts from. */
struct terms {
	int64_t lease_ms, stop_ms, address_ms;
};

/* Until a view names an heir, its peers count on the bounds of the former incarnation. So its terms are cut to those.
 * lease_ms is not above 0 if that cannot be done. */
static struct terms terms_of(const struct view_core *core)
{
	const struct view_config *config = &core->config;
	const struct report *report = &core->reports[config->self];
	const struct view_bounds *bounds = &core->bounds, *named = &config->named_bounds;
	const int64_t lease_ms = timing_lease_ms(config->member_ms);
	struct terms terms = { lease_ms, lease_ms + grace_ms(config),
			       timing_address_ms(config->member_ms) };

	if (!config->member_since || report->state != NODE_JOINING ||
	    memcmp(bounds, named, sizeof *named) == 0)
		return terms;
	if (bounds->reset_ms < named->reset_ms || bounds->address_ms < named->address_ms ||
	    bounds->address_ms == VIEW_UNBOUNDED)
		return (struct terms){ 0 };
	terms.address_ms -= (int64_t)bounds->address_ms - named->address_ms;
	terms.stop_ms -= (int64_t)bounds->reset_ms - named->reset_ms;
	terms.lease_ms = least(lease_ms, timing_lease_ms(timing_member_most_ms(named->address_ms)));
	terms.stop_ms = least(terms.stop_ms, terms.lease_ms + grace_ms(config));
	terms.lease_ms = least(terms.lease_ms, terms.stop_ms);
	return terms;
}

uint32_t view_core_beat_ms(const struct view_core *core)
{
	const int64_t own_ms = timing_beat_ms(core->config.member_ms);
	const int64_t cut_ms = terms_of(core).lease_ms / TIMING_BEATS_PER_LEASE;

	return (uint32_t)(cut_ms < timing_beat_ms(TIMING_MEMBER_MIN_MS) ? own_ms
									: least(own_ms, cut_ms));
}

/* The rule of view_core.h, for the moment `since`. */
static int lease_is_granted(const struct view_core *core, mono_t since)
{
	const struct view *view = &core->view;
	nodes_t named = view_core_named_stores(core, view->replicas), unaware = 0, undecided = 0;

	FOR_EACH_NODE (n, named) {
		const struct report *report = &core->reports[n];

		if (mono_before(core->written_after[n], since) || !report->store.is_trusted ||
		    report->epoch > view->epoch)
			continue;
		unaware |= node_bit(n);
	}
	FOR_EACH_NODE (n, unaware) {
		const struct report *report = &core->reports[n];

		if (report->epoch < view->epoch ||
		    !(report->store.proposers & view->replicas & ~unaware))
			undecided |= node_bit(n);
	}
	return view_is_quorum(view, undecided, 0);
}

/* A full disk anywhere can hold up the view that names an heir. That must not end its services. */
static int heir_may_renew(struct view_core *core, mono_t now)
{
	const struct view_config *config = &core->config;
	const uint32_t named = core->view.incarnations[config->self];
	const struct report *report = own(core);

	return report->state == NODE_JOINING && config->member_since &&
	       core->view.epoch >= config->member_since && report_answers_for(report, named) &&
	       !store_stop_covers(report->store.stopped, named) && terms_of(core).lease_ms > 0 &&
	       view_core_reached(core, now, core->named_by);
}

static void lease_step(struct view_core *core, mono_t now, struct view_out *out)
{
	const struct view_config *config = &core->config;
	const struct terms terms = terms_of(core);
	mono_t before = core->lease_until;
	struct view_action *action;

	/* S6: a lease that has ended is told as ended, even if it can be renewed at once. */
	if (core->is_quorate && view_core_reached(core, now, core->lease_until)) {
		core->is_quorate = 0;
		view_core_act(out, VIEW_NO_QUORUM);
	}
	FOR_EACH_NODE (n, core->view.replicas) {
		mono_t since = core->written_after[n];
		mono_t until = mono_add_ms(since, terms.lease_ms);

		if (mono_before(core->lease_until, until) && lease_is_granted(core, since))
			core->lease_until = until;
	}
	if (!mono_before(before, core->lease_until) ||
	    view_core_reached(core, now, core->lease_until))
		return;
	core->is_quorate = 1;
	core->is_refused = 0;
	action = view_core_act(out, VIEW_LEASE);
	action->since = mono_add_ms(core->lease_until, -terms.lease_ms);
	action->until = core->lease_until;
	action->stop_by = action->addresses_until = MONO_NEVER;
	if (config->policy != VIEW_FREEZE) {
		action->stop_by = mono_add_ms(action->since, terms.stop_ms);
		action->addresses_until = mono_add_ms(action->since, terms.address_ms);
	}
	core->addresses_until = action->addresses_until;
}

/* Step 5 of "A daemon that restarts". */
static struct view_bounds bounds_to_report(const struct view_core *core,
					   const struct view_facts *facts)
{
	struct view_bounds bounds = core->bounds;

	if (mono_before(facts->now, facts->addresses_kept_until) &&
	    mono_before(core->addresses_until, facts->addresses_kept_until) &&
	    bounds.address_ms < core->view.bounds.address_ms)
		bounds.address_ms = core->view.bounds.address_ms;
	return bounds;
}

/* ---- what the reports say ---- */

/* Is this neither the incarnation that the view names, nor one that knows the view? */
static int is_outsider(const struct view_core *core, unsigned node)
{
	const struct report *report = &core->reports[node];

	return report->incarnation != core->view.incarnations[node] &&
	       report->epoch != core->view.epoch;
}

/* A member that has restarted and does not learn the view renews no lease, and no claim that keeps it
 * is made. So its answers count as silence. */
static nodes_t as_good_as_silent(struct view_core *core, const struct view_facts *facts)
{
	nodes_t nodes = 0;

	FOR_EACH_NODE (n, core->view.members & facts->heard)
		if (is_outsider(core, n) &&
		    view_core_reached(core, facts->now, core->counts_until[n]))
			nodes |= node_bit(n);
	return nodes;
}

static void suspects_step(struct view_core *core, const struct view_facts *facts)
{
	nodes_t silent = ~(facts->heard | node_bit(core->config.self));
	mono_t awake = mono_add_ms(facts->now, timing_listen_ms(core->config.member_ms));

	/* The silence of others means nothing to a node that has not listened. */
	if (facts->woke_late && mono_before(core->patient_until, awake))
		core->patient_until = awake;
	/* A newcomer evicts nobody, and must not be admitted before it has heard all. */
	if (view_core_reached(core, facts->now, core->patient_until) ||
	    (core->view.epoch && !nodes_have(core->view.members, core->config.self)))
		own(core)->suspects = silent | as_good_as_silent(core, facts);
	else
		own(core)->suspects &= silent;

	own(core)->shaky = 0;
	FOR_EACH_NODE (n, core->config.nodes & ~node_bit(core->config.self)) {
		if (!nodes_have(facts->steady, n))
			core->shaky_until[n] = mono_add_ms(facts->now,
							   timing_shaky_ms(core->config.member_ms));
		if (mono_before(facts->now, core->shaky_until[n]))
			own(core)->shaky |= node_bit(n);
	}

	core->declared_off = 0;
	FOR_EACH_NODE (n, (nodes_t)~silent)
		if (core->reports[n].epoch == core->view.epoch)
			core->declared_off |= core->reports[n].declared_off & silent;
	if (core->declared_off && core->view.epoch)
		own(core)->needs_era = 1;
}

nodes_t view_core_witnesses(const struct view_core *core)
{
	nodes_t nodes = core->config.nodes | core->view.replicas;

	FOR_EACH_NODE (n, core->view.members)
		if (core->reports[n].is_quorate && core->reports[n].epoch == core->view.epoch)
			nodes = core->view.replicas;
	return nodes & ~(core->declared_off | node_bit(core->config.self));
}

/* Arbiters do not count: a node that has missed the view would not know where to look. */
static int is_recorded(const struct view_core *core)
{
	nodes_t saved = 0;

	FOR_EACH_NODE (n, core->view.replicas)
		if (core->reports[n].store.version.epoch >= core->view.epoch)
			saved |= node_bit(n);
	return view_is_quorum(&core->view, view_core_named_stores(core, saved), 0);
}

/* May a claim still name this node, because it began before its proposer heard that the node leaves? */
static int may_be_admitted(const struct view_core *core, const struct view_facts *facts)
{
	if (core->is_claiming || facts->store.proposers)
		return !mono_is_never(core->unnamed_left_at);
	FOR_EACH_NODE (n, core->view.replicas & facts->heard)
		if (!mono_before(core->unnamed_left_at, core->written_after[n]) ||
		    core->reports[n].is_proposing || core->reports[n].store.proposers)
			return !mono_is_never(core->unnamed_left_at);
	return 0;
}

static int is_unheeded(struct view_core *core, const struct view_facts *facts)
{
	/* An heir listens first: the incarnation that it follows may have been heard. */
	if (mono_is_never(core->unnamed_left_at) ||
	    (core->config.follows && !view_core_reached(core, facts->now, core->patient_until)))
		return 0;
	FOR_EACH_NODE (n, facts->heard)
		if (core->reports[n].is_quorate)
			return 0;
	return !may_be_admitted(core, facts);
}

/* Rule 9: a node that leaves serves its store until the view without it is safe elsewhere. */
static int has_left(const struct view_core *core, const struct view_facts *facts)
{
	if (may_be_admitted(core, facts))
		return 0;
	if (core->view.epoch && !nodes_have(core->view.members, core->config.self))
		return core->is_recorded;
	FOR_EACH_NODE (n, core->view.members)
		if (core->reports[n].state != NODE_LEAVING)
			return 0;
	return !facts->is_saving; /* the whole cluster halts, and will start from this view */
}

static void end_step(struct view_core *core, const struct view_facts *facts, struct view_out *out)
{
	enum node_state state = own(core)->state;

	core->is_unheeded = is_unheeded(core, facts);
	if (core->end_is_told)
		return;
	if (state == NODE_EVICTED || (state == NODE_LEAVING && has_left(core, facts))) {
		core->end_is_told = 1;
		view_core_act(out, state == NODE_EVICTED ? VIEW_EVICTED : VIEW_LEFT);
	}
}

/* ---- the change of view ---- */

static void ask(struct view_core *core, mono_t now, nodes_t nodes, struct view_out *out)
{
	if (!view_core_reached(core, now, core->ask_at))
		return;
	view_core_act(out, VIEW_ASK)->nodes = nodes;
	core->ask_at = mono_add_ms(now, timing_resend_ms(core->config.member_ms));
	core->deadline = mono_min(core->deadline, core->ask_at);
}

static int another_claims(const struct view_core *core, nodes_t clique)
{
	FOR_EACH_NODE (n, clique & ~node_bit(core->config.self))
		if (core->reports[n].is_proposing && !core->reports[n].declared_off)
			return 1;
	return 0;
}

/* One who stays is heard again after a long gap. If the network is back for all, the suspects are heard in a moment.
 * Gaps that follow each other put a claim off only once. And a half needs its claim to keep its lease. */
static mono_t listened_until(struct view_core *core, mono_t now, unsigned turn)
{
	const uint32_t listen_ms = timing_listen_ms(core->config.member_ms);
	const int64_t beat_ms = timing_beat_ms(core->config.member_ms);
	const mono_t lease_end = core->is_quorate ? core->lease_until
						  : core->config.inherited_until;
	mono_t until = core->due_since;

	if (!(own(core)->suspects & core->view.members))
		return until;
	FOR_EACH_NODE (n, core->clique & ~node_bit(core->config.self)) {
		mono_t end = mono_add_ms(mono_min(core->gap_ended_at[n], core->due_since),
					 listen_ms);

		if (mono_before(now, lease_end))
			end = mono_min(end,
				       mono_add_ms(lease_end, -(turn * beat_ms + beat_ms / 2)));
		if (mono_before(until, end))
			until = end;
	}
	return until;
}

static void change_step(struct view_core *core, const struct view_facts *facts,
			struct view_out *out)
{
	int64_t beat_ms = timing_beat_ms(core->config.member_ms);
	struct view_plan plan;
	nodes_t unconfirmed;
	mono_t since;

	view_plan_make(core, facts, &plan);
	if (core->is_claiming && plan.is_due && plan.clique == core->clique) {
		ask(core, facts->now, plan.clique, out); /* repeats what the claim has sent */
		return;
	}
	if (core->is_claiming)
		view_core_act(out, VIEW_CANCEL);
	core->is_claiming = 0;
	if (!plan.is_due) {
		core->clique = 0;
		return;
	}
	if (plan.clique != core->clique) {
		core->clique = plan.clique;
		core->due_since = core->ask_at = facts->now;
	}
	since = listened_until(core, facts->now, plan.turn);
	if (plan.is_disputed)
		since = mono_add_ms(since,
				    timing_dispute_ms(core->config.member_ms, plan.is_worse));
	if (!view_core_reached(core, facts->now, since))
		return;
	/* Nodes notice a death one after the other. Meanwhile a clique with the dead node looks as good
	 * as one with the first witness. So all who stay answer once more before anybody is evicted. */
	unconfirmed = view_core_unconfirmed(core, plan.clique, since);
	if (plan.clique != core->view.members && unconfirmed) {
		ask(core, facts->now, unconfirmed, out);
		return;
	}
	/* Two that claim outbid each other for as long as their stores are slow. */
	if (plan.turn && another_claims(core, plan.clique))
		since = mono_add_ms(since, timing_yield_ms(core->config.member_ms));
	/* Without quorum nothing runs, and nodes that return together may as well find each other.
	 * But the services of an heir run, on a lease that may be shorter than its own heartbeat. */
	plan.turn += !core->is_quorate &&
		     !(core->config.member_since && own(core)->state == NODE_JOINING);
	if (!view_core_reached(core, facts->now, mono_add_ms(since, plan.turn * beat_ms)))
		return;
	core->proposal = plan.next;
	core->is_claiming = core->has_claimed = 1;
	core->ask_at = mono_add_ms(facts->now, timing_resend_ms(core->config.member_ms));
	core->deadline = mono_min(core->deadline, core->ask_at);
	view_core_act(out, VIEW_CLAIM);
}

/* ---- events ---- */

void view_core_init(struct view_core *core, mono_t now, const struct view_config *config)
{
	assert(config->self <= VIEW_NODES_MAX && nodes_have(config->nodes, config->self));
	assert(config->member_ms >= TIMING_MEMBER_MIN_MS &&
	       config->member_ms <= TIMING_MEMBER_MAX_MS);
	assert(config->stop_ms <= RECORD_TIMEOUT_MAX_MS);
	*core = (struct view_core){ .config = *config,
				    .bounds = bounds_of(config),
				    .patient_until = mono_add_ms(now, config->member_ms),
				    .lease_until = now,
				    .unnamed_left_at = MONO_NEVER,
				    .deadline = now };
	*own(core) = (struct report){ .incarnation = config->incarnation,
				      .follows = config->follows,
				      .bounds = core->bounds };
	core->named_by = mono_add_ms(now, view_core_beat_ms(core));
}

void view_core_view(struct view_core *core, const struct view *view)
{
	struct report *report = own(core);

	assert(view->epoch > core->view.epoch);
	if (!view_same_era(view->epoch, core->view.epoch))
		report->needs_era = 0;
	core->view = *view;
	core->clique = core->declared_off = 0;
	core->is_claiming = core->has_claimed = core->has_decreed = core->is_recorded = 0;
	report->epoch = view->epoch;
	report->creation = view->creation;
	report->declared_off = 0;
	if (is_named(core))
		core->unnamed_left_at = MONO_NEVER;
	if (report->state == NODE_JOINING && is_named(core))
		report->state = NODE_MEMBER;
	if (report->state == NODE_MEMBER && !is_named(core))
		report->state = NODE_EVICTED;
	if (report->state == NODE_JOINING && core->config.member_since &&
	    view->epoch > core->config.member_since &&
	    !report_answers_for(report, view->incarnations[core->config.self]))
		report->state = NODE_EVICTED;
	if (report->state == NODE_EVICTED)
		core->is_quorate = 0;
}

void view_core_report(struct view_core *core, mono_t now, unsigned from,
		      const struct report *report, mono_t echo)
{
	const mono_t gap_is_long_at = mono_add_ms(core->reported_at[from],
						  timing_gap_ms(core->config.member_ms));

	assert(from != core->config.self);
	if (mono_before(gap_is_long_at, now))
		core->gap_ended_at[from] = now;
	core->reported_at[from] = now;
	core->reports[from] = *report;
	core->written_after[from] = echo;
	if (!is_outsider(core, from))
		core->counts_until[from] = mono_add_ms(echo, core->config.member_ms);
}

void view_core_claim_failed(struct view_core *core)
{
	core->is_claiming = 0;
	core->clique = 0;
}

void view_core_lease_refused(struct view_core *core)
{
	core->is_refused = 1;
	own(core)->is_quorate = 0;
}

void view_core_leave(struct view_core *core, mono_t now)
{
	if (!report_answers_for(own(core), core->view.incarnations[core->config.self]))
		core->unnamed_left_at = now;
	if (own(core)->state != NODE_EVICTED)
		own(core)->state = NODE_LEAVING;
	core->is_quorate = 0;
}

void view_core_step(struct view_core *core, const struct view_facts *facts, struct view_out *out)
{
	struct report *report = own(core);

	out->count = 0;
	core->deadline = MONO_NEVER;
	report->store = facts->store;
	report->log = facts->log;
	report->runs_by_hand = (uint8_t)facts->runs_by_hand;
	report->keeps_old_config = (uint8_t)facts->keeps_old_config;
	core->written_after[core->config.self] = facts->beat_at;
	if (core->request.kind != VIEW_NO_REQUEST)
		view_request_step(core, facts, out);
	suspects_step(core, facts);
	if (!core->is_recorded)
		core->is_recorded = is_recorded(core);
	if (report->state == NODE_MEMBER || heir_may_renew(core, facts->now))
		lease_step(core, facts->now, out);
	report->bounds = bounds_to_report(core, facts);
	end_step(core, facts, out);
	if (nodes_have(core->view.replicas, core->config.self) && !core->has_decreed)
		change_step(core, facts, out);
	report->is_quorate = core->is_quorate && !core->is_refused;
	report->is_proposing = core->is_claiming || core->request.kind != VIEW_NO_REQUEST;
}

mono_t view_core_deadline(const struct view_core *core)
{
	return core->deadline;
}
