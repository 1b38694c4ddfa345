/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * view_core_plan.c - the view that should follow, as a function of the reports; see view_core.h.
 */
#include "base/timing_cluster.h"
#include "cluster/view_core_parts.h"

/* ---- the best clique ---- */

struct graph {
	const struct view *view;
	const struct report *reports;
	nodes_t known;		   /* whose reports are fresh */
	nodes_t voting;		   /* whose votes are of use, as far as we know */
	nodes_t apart[VIEW_SLOTS]; /* one of the two suspects the other */
};

static void graph_make(const struct view_core *core, nodes_t known, struct graph *graph)
{
	*graph = (struct graph){ .view = &core->view, .reports = core->reports, .known = known };
	FOR_EACH_NODE (a, known)
		FOR_EACH_NODE (b, core->reports[a].suspects & (known | core->view.members) &
					  ~node_bit(a)) {
			graph->apart[a] |= node_bit(b);
			graph->apart[b] |= node_bit(a);
		}
}

static unsigned shaky_links(const struct graph *graph, nodes_t nodes)
{
	unsigned count = 0;

	FOR_EACH_NODE (n, nodes & graph->known)
		count += nodes_count(graph->reports[n].shaky & nodes);
	return count;
}

/* More votes; then more nodes; then better links; then the coordinator; then the lowest number. */
static int is_better(const struct graph *graph, nodes_t a, nodes_t b)
{
	unsigned votes_a = view_votes(graph->view, a & graph->voting);
	unsigned votes_b = view_votes(graph->view, b & graph->voting);

	if (votes_a != votes_b)
		return votes_a > votes_b;
	if (nodes_count(a) != nodes_count(b))
		return nodes_count(a) > nodes_count(b);
	/* Of a side that shares no node with ours we do not know the links. */
	if (a & b && shaky_links(graph, a) != shaky_links(graph, b))
		return shaky_links(graph, a) < shaky_links(graph, b);
	if (nodes_have(a ^ b, graph->view->coordinator))
		return nodes_have(a, graph->view->coordinator);
	return nodes_have(a, nodes_after(a ^ b, 0));
}

/* A node that is apart from others either goes, or they do. For 16 nodes that makes at most 1597
 * cliques (a Fibonacci number), and one where all hear each other. */
static nodes_t clique_best(const struct graph *graph, nodes_t nodes)
{
	FOR_EACH_NODE (n, nodes) {
		nodes_t with, without;

		if (!(graph->apart[n] & nodes))
			continue;
		with = clique_best(graph, nodes & ~graph->apart[n]);
		without = clique_best(graph, nodes & ~node_bit(n));
		return is_better(graph, with, without) ? with : without;
	}
	return nodes;
}

/* ---- who is what ---- */

struct census {
	nodes_t known;	   /* this node, and those that it hears */
	nodes_t informed;  /* they know the present view */
	nodes_t fit;	   /* their stores are trusted and quick */
	nodes_t departing; /* they leave, or were evicted */
	nodes_t pending;   /* their stores hold a value for the next view */
	nodes_t current;   /* rule 2: they have saved all that is committed */
};

static void census_take(const struct view_core *core, const struct view_facts *facts,
			struct census *census)
{
	struct log_position committed = { core->view.epoch, facts->log.committed };

	*census = (struct census){ .known = facts->heard | node_bit(core->config.self) };
	FOR_EACH_NODE (n, census->known) {
		const struct report *report = &core->reports[n];
		nodes_t bit = node_bit(n);

		if (report->epoch == core->view.epoch)
			census->informed |= bit;
		if (report->store.is_trusted && !report->store.is_slow)
			census->fit |= bit;
		if (report->state >= NODE_LEAVING)
			census->departing |= bit;
		if (report->store.proposers)
			census->pending |= bit;
		if (!log_is_before(report->log.saved, committed))
			census->current |= bit;
	}
}

/* Members that have restarted, where only their power can prove the end of what ran before. They are
 * dropped, and so fenced. If no other vote would stay, one of them waits for the others to return.
 * One that runs a package by hand waits for the operator, who is at work there. */
static nodes_t to_be_fenced(const struct view_core *core, const struct view_facts *facts,
			    nodes_t staying)
{
	const struct view *view = &core->view;
	nodes_t nodes = view->lost & view->members & facts->has_power & ~facts->ended;

	if (view->bounds.reset_ms != VIEW_UNBOUNDED)
		return 0;
	FOR_EACH_NODE (n, view->members)
		if (core->reports[n].runs_by_hand)
			nodes &= (nodes_t)~node_bit(n);
	if (view_votes(view, staying & ~nodes))
		return nodes;
	FOR_EACH_NODE (n, staying)
		if (view->settings.votes[n])
			return nodes & ~node_bit(n);
	return 0;
}

/* With a newcomer for which time proves nothing, a member that waits for that proof would be fenced. */
static int spoils_a_proof(const struct view_core *core, unsigned newcomer)
{
	const struct view *view = &core->view;

	return view->lost & view->members && view->bounds.reset_ms != VIEW_UNBOUNDED &&
	       core->reports[newcomer].bounds.reset_ms == VIEW_UNBOUNDED;
}

/* The coordinator makes replicas of newcomers, and of members that have caught up. */
static void admit(const struct view_core *core, const struct view_facts *facts,
		  const struct census *census, const struct graph *graph, struct view *next)
{
	const struct view *view = &core->view;
	nodes_t ready = census->informed & census->fit & census->current & facts->steady &
			~(census->departing | facts->lagging | next->replicas);
	nodes_t before = next->replicas;
	unsigned arbiters = view_arbiters(&view->settings);

	/* Who knows a view in which it is not lost has outlived all that was done to fence it. */
	FOR_EACH_NODE (n, ready & ~(view->members | view->lost | facts->removed | facts->untried))
		if (!(graph->apart[n] & next->members) && !spoils_a_proof(core, n))
			next->members |= node_bit(n);
	next->replicas |= ready & next->members;
	/* While the arbiter is away, a second half of the votes would only be one more way to fail. */
	if (arbiters && 2 * facts->arbiters_working < arbiters && !(before & census->departing) &&
	    2 * view_votes(next, before) == view_votes(next, next->replicas))
		next->replicas = before;
}

/* ---- the next view ---- */

static void bounds_widen(struct view_bounds *bounds, const struct view_bounds *other)
{
	if (other->reset_ms > bounds->reset_ms)
		bounds->reset_ms = other->reset_ms;
	if (other->address_ms > bounds->address_ms)
		bounds->address_ms = other->address_ms;
}

/* Complete a view that has its members and replicas. `lost` are the earlier losses that remain. */
static void view_complete(const struct view_core *core, nodes_t lost, struct view *next)
{
	const struct view *view = &core->view;
	int keeps_bounds = 0;

	next->coordinator = (uint8_t)core->config.self;
	FOR_EACH_NODE (n, next->members) {
		next->incarnations[n] = core->reports[n].incarnation;
		bounds_widen(&next->bounds, &core->reports[n].bounds);
	}
	FOR_EACH_NODE (n, next->replicas)
		next->stores[n] = core->reports[n].store.version.identity;
	/* S5: an incarnation that goes is lost, unless it has itself said that it has stopped all. */
	FOR_EACH_NODE (n, view->members) {
		const struct report *report = &core->reports[n];
		int is_same = report_answers_for(report, view->incarnations[n]);
		int stays = is_same && nodes_have(next->members, n);
		int has_stopped = store_stop_covers(report->store.stopped, view->incarnations[n]) ||
				  (is_same && report->state == NODE_LEAVING);

		if (!stays && !has_stopped)
			lost |= node_bit(n);
		/* An heir may have other bounds. They hold from its first lease. */
		keeps_bounds |= stays && report->follows && !report->is_quorate;
	}
	next->declared_off = core->declared_off;
	next->lost = lost & ~next->declared_off;
	if (next->lost || keeps_bounds)
		bounds_widen(&next->bounds, &view->bounds);
}

static int view_differs(const struct view *a, const struct view *b)
{
	return a->lost != b->lost || !view_settings_same(&a->settings, &b->settings) ||
	       memcmp(&a->bounds, &b->bounds, sizeof a->bounds) != 0 ||
	       memcmp(a->incarnations, b->incarnations, sizeof a->incarnations) != 0 ||
	       memcmp(a->stores, b->stores, sizeof a->stores) != 0;
}

/* New arbiters must have answered. If they all stay, their failure hinders no change (S8). */
static void settings_choose(const struct view_core *core, const struct view_facts *facts,
			    struct view *next)
{
	const struct view_settings *wanted = view_core_wanted(core);

	if (!wanted ||
	    (facts->wanted_working < view_arbiters(wanted) &&
	     memcmp(wanted->arbiters, core->view.settings.arbiters, sizeof wanted->arbiters) != 0))
		return;
	next->settings = *wanted;
	if (view_votes(next, next->replicas) == 0)
		next->settings = core->view.settings;
}

/* The coordinator tries first, then its deputy: the replica with the lowest number. Then the next. */
static unsigned turn_among(const struct view_core *core, nodes_t heirs)
{
	nodes_t self = node_bit(core->config.self), first = node_bit(core->view.coordinator);

	return self == first ? 0 : nodes_count(heirs & (first | (self - 1)));
}

/* A coordinator with an old configuration proves nothing. So a replica that has the new one takes its place. */
static int relieves_coordinator(const struct view_core *core)
{
	return core->reports[core->view.coordinator].keeps_old_config &&
	       !core->reports[core->config.self].keeps_old_config;
}

/* No head start is enough if only one direction has failed. So a node that halts lets a peer go on that shows life on the lock
 * disk. That peer may halt too, or lack its clusterd. So services that still stop claim when the lease is over, in their grace. */
static int defers_to_the_living(const struct view_core *core, const struct view_facts *facts,
				const struct view_plan *plan)
{
	const struct view_config *config = &core->config;
	const int has_grace = config->policy == VIEW_FREEZE ||
			      (config->policy == VIEW_STOP &&
			       config->stop_ms >= 4 * timing_beat_ms(config->member_ms));

	return facts->is_halting && !core->has_claimed &&
	       plan->clique == node_bit(core->config.self) &&
	       !view_is_quorum(&core->view, plan->clique, 0) &&
	       core->view.replicas & facts->on_disk & ~facts->stalled &&
	       (has_grace || core->reports[core->config.self].state == NODE_LEAVING);
}

/* A node that is alone lets the other side go first if that is more likely to serve: this one has no cables, or it halts, or it
 * has restarted and cannot read a peer, as with a wrong key. That side may notice a heartbeat later, gets one to decide, and waits for
 * one more if it is the worse side. That is only worth it for a side that can win. */
static unsigned turns_yielded(const struct view_core *core, const struct view_facts *facts,
			      const struct view_plan *plan)
{
	const int is_deaf = core->config.member_since &&
			    core->reports[core->config.self].state == NODE_JOINING &&
			    facts->garbled & core->view.members;

	if (facts->heard || defers_to_the_living(core, facts, plan) ||
	    view_is_quorum(&core->view, plan->clique, 0) ||
	    !(facts->is_unplugged || facts->is_halting || is_deaf))
		return plan->is_worse != 0;
	/* At the other end of a direct cable the peer yields too. */
	if (facts->is_unplugged && facts->is_halting)
		return 4;
	return plan->is_worse ? 2 : 3;
}

/* This node's first era above all that the absent can have decided after that epoch. No other node would choose it. */
static uint64_t era_after(const struct view_core *core, uint64_t epoch)
{
	enum { ERAS_SKIPPED = 1024 };
	const uint64_t era = epoch / VIEW_ERA_EPOCHS + ERAS_SKIPPED;

	return era +
	       (core->config.self + VIEW_NODES_MAX - 1 - era % VIEW_NODES_MAX) % VIEW_NODES_MAX + 1;
}

/* S2: two histories must not share an era. No file can tell which eras were used: it may be new, or restored. So the era
 * is drawn. It lies above what the arbiters show, for they and the locks on them serve no lower epoch. One that was read
 * allows a smaller draw. That leaves room for the override of a node that misses this one and the next. */
static uint64_t era_draw(const struct view_core *core, const struct view_facts *facts,
			 uint16_t drawn)
{
	enum { FEW_DRAWS = 4096 };
	const uint64_t shown = facts->arbiters_epoch > core->view.epoch ? facts->arbiters_epoch
									: core->view.epoch;
	const uint64_t above = era_after(core, shown) +
			       (uint64_t)(drawn % FEW_DRAWS) * VIEW_NODES_MAX;

	if (facts->arbiters_epoch &&
	    above * VIEW_ERA_EPOCHS <= core->view.epoch + VIEW_JUMP_EPOCHS_MAX)
		return above * VIEW_ERA_EPOCHS;
	return (era_after(core, core->view.epoch) + (uint64_t)drawn * VIEW_NODES_MAX) *
	       VIEW_ERA_EPOCHS;
}

/* The node that claims may not be the one that was asked. Its incarnation is as random as a request. */
static uint64_t claim_epoch(const struct view_core *core, const struct view_facts *facts,
			    const struct census *census)
{
	FOR_EACH_NODE (n, view_core_named_stores(core, census->informed))
		if (core->reports[n].needs_era &&
		    core->view.epoch <= VIEW_EPOCH_MAX - VIEW_JUMP_EPOCHS_MAX)
			return era_draw(core, facts, (uint16_t)core->config.incarnation);
	return core->view.epoch + 1;
}

/* An incarnation that halts before any view has named it may go at any moment. The next start would count it as lost. */
static int names_a_leaver(const struct view_core *core, nodes_t departing)
{
	FOR_EACH_NODE (n, departing)
		if (!report_answers_for(&core->reports[n], core->view.incarnations[n]))
			return 1;
	return 0;
}

void view_plan_make(const struct view_core *core, const struct view_facts *facts,
		    struct view_plan *plan)
{
	const struct view *view = &core->view;
	struct view *next = &plan->next;
	unsigned self = core->config.self;
	struct census census;
	struct graph graph;
	nodes_t serving, heirs;

	census_take(core, facts, &census);
	graph_make(core, census.known, &graph);
	serving = view_core_named_stores(core, census.fit);
	graph.voting = serving | ~census.known;
	plan->clique = clique_best(&graph, view->members & ~graph.apart[self]);
	plan->is_due = 0;
	serving &= plan->clique;
	if (defers_to_the_living(core, facts, plan) &&
	    (core->is_quorate || core->reports[self].state == NODE_LEAVING))
		return;

	/* Over a shaky link nobody can tell whose fault it is that a replica lags. */
	heirs = serving & ~(facts->lagging & ~core->reports[self].shaky);
	/* S12: a file that may be a backup catches up first. */
	FOR_EACH_NODE (n, serving)
		if (view_core_better_logs(core, n))
			heirs &= ~node_bit(n);
	census.departing |= to_be_fenced(core, facts, heirs & ~census.departing);
	/* The last votes do not leave: nobody could decide anything after them. */
	if (view_votes(view, heirs & ~census.departing))
		heirs &= ~census.departing;
	/* Rule 8: the store gives the right to claim. A side that cannot win does not try, for the
	 * others would have to adopt its value if they saw it. */
	if (!nodes_have(heirs, self) || plan->clique & ~census.informed ||
	    !view_is_quorum(view, serving, facts->arbiters_working) ||
	    view_votes(view, heirs) == 0 || view->epoch == VIEW_EPOCH_MAX)
		return;

	*next = (struct view){ .epoch = claim_epoch(core, facts, &census),
			       .forced_from = view->forced_from,
			       .creation = view->creation,
			       .settings = view->settings,
			       .members = (plan->clique & ~census.departing) | heirs,
			       .replicas = heirs };
	/* An era may be drawn, or be used up and lead into the next. */
	if (!view_same_era(next->epoch, view->epoch))
		next->forced_from = view->epoch;
	if (view_core_is_coordinator(core)) {
		admit(core, facts, &census, &graph, next);
		settings_choose(core, facts, next);
	}
	view_complete(core, view->lost & ~facts->ended, next);

	/* A ballot that was begun stops log and leases. It is completed, if only with the same view. */
	plan->is_due = (census.pending & serving) != 0;
	if (!names_a_leaver(core, next->members & census.departing))
		plan->is_due |= core->has_claimed || view_differs(view, next) ||
				relieves_coordinator(core) || next->epoch != view->epoch + 1;
	/* Nodes that we do not hear may be the better side. It gets the first try. */
	plan->is_worse = clique_best(&graph, view->members) != plan->clique;
	plan->turn = turn_among(core, heirs);
	/* Not if the lock disk shows none of them. If that is wrong, both claim, and one wins (S2). */
	if (view->members & ~plan->clique & (facts->heard | ~facts->stalled))
		plan->turn += turns_yielded(core, facts, plan);
	plan->is_disputed = 0;
	FOR_EACH_NODE (n, plan->clique)
		if (view->members & ~(plan->clique | core->reports[n].suspects))
			plan->is_disputed = 1;
}

void view_plan_decree(const struct view_core *core, const struct view_facts *facts, nodes_t members,
		      struct view *next)
{
	const struct view *view = &core->view;
	unsigned self = core->config.self;
	nodes_t lost = view->lost;

	/* The absent of a create may know a former cluster, so it draws too. */
	*next = (struct view){ .epoch = view->epoch || core->declared_off
						? era_draw(core, facts, core->request.drawn)
						: 1,
			       .forced_from = view->epoch,
			       .creation = view->epoch ? view->creation
						       : (uint16_t)core->config.incarnation,
			       .settings = view->epoch ? view->settings : core->config.settings,
			       .members = members,
			       .replicas = node_bit(self) };
	if (next->settings.votes[self] == 0)
		next->settings.votes[self] = 1;
	/* A node that has restarted may have been a member of views that only the absent know. */
	FOR_EACH_NODE (n, members & ~core->request.halted_clean)
		if (view->epoch && !report_answers_for(&core->reports[n], view->incarnations[n]))
			lost |= node_bit(n);
	view_complete(core, lost, next);
}
