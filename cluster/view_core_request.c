/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * view_core_request.c - what an operator asks for; see view_core.h.
 *
 * Two views are decreed instead of decided: the first one, and one that is forced without a quorum.
 * Two nodes never both decree. Each says that it is about to, and then needs an answer from every
 * other node that does not say the same. Only nodes that the operator has declared off are left out.
 */
#include "base/rc.h"
#include "base/timing_cluster.h"
#include "cluster/view_core_parts.h"

static int request_check(const struct view_core *core, const struct view_request *request)
{
	const struct view_config *config = &core->config;
	struct view changed = core->view;

	if (core->request.kind != VIEW_NO_REQUEST)
		return RC_BUSY;
	if (core->reports[config->self].state >= NODE_LEAVING)
		return RC_STATE;
	if (nodes_have(request->declared_off, config->self))
		return RC_CONFIG;
	switch (request->kind) {
	case VIEW_CREATE:
		if (!view_settings_ok(&config->settings) || !config->settings.votes[config->self])
			return RC_CONFIG;
		return core->view.epoch ? RC_STATE : 0;
	case VIEW_OVERRIDE:
		if (core->view.epoch > VIEW_EPOCH_MAX - VIEW_JUMP_EPOCHS_MAX)
			return RC_STATE;
		return !core->view.epoch || core->is_quorate ? RC_STATE : 0;
	case VIEW_CONFIGURE:
		if (!view_core_is_coordinator(core))
			return RC_STATE;
		changed.settings = request->settings;
		if (request->declared_off || !view_settings_ok(&changed.settings))
			return RC_CONFIG;
		return view_votes(&changed, changed.replicas) ? 0 : RC_CONFIG;
	case VIEW_NO_REQUEST:
		break;
	}
	return RC_CONFIG;
}

int view_core_request(struct view_core *core, mono_t now, const struct view_request *request)
{
	const struct view_config *config = &core->config;
	uint32_t wait_ms = request->kind == VIEW_CREATE
				   ? config->auto_start_ms
				   : 2 * timing_view_claim_ms(config->member_ms);
	int rc = request_check(core, request);

	if (rc)
		return rc;
	core->request = *request;
	core->request_epoch = core->view.epoch;
	/* A message of this very moment may have gone out before the request. */
	core->requested_at = mono_add_ms(now, 1);
	core->request_until = wait_ms ? mono_add_ms(now, wait_ms) : MONO_NEVER;
	return 0;
}

const struct view_settings *view_core_wanted(const struct view_core *core)
{
	if (!core->view.epoch)
		return &core->config.settings;
	return core->request.kind == VIEW_CONFIGURE ? &core->request.settings : NULL;
}

static void request_end(struct view_core *core, enum view_outcome outcome, nodes_t nodes,
			struct view_out *out)
{
	struct view_action *action = view_core_act(out, VIEW_OUTCOME);

	action->outcome = outcome;
	action->nodes = nodes;
	core->request = (struct view_request){ 0 };
	core->reports[core->config.self].declared_off = 0;
}

/* The nodes whose answers a decree still waits for. */
static nodes_t decree_awaits(const struct view_core *core, const struct view_facts *facts)
{
	nodes_t others = (core->config.nodes | core->view.members) &
			 ~(core->request.declared_off | node_bit(core->config.self));
	nodes_t awaited = view_core_unconfirmed(core, others, core->requested_at);

	FOR_EACH_NODE (n, others)
		if (core->reports[n].is_proposing || core->reports[n].epoch != core->view.epoch)
			awaited |= node_bit(n);
	/* S2: a node that still saves a decision no longer claims, but will go on in that view. */
	FOR_EACH_NODE (n, others)
		if (core->reports[n].store.is_deciding)
			awaited |= node_bit(n);
	return awaited | (others & ~facts->heard);
}

/* Those of the present nodes whose log may go on: the best, for any file may be a backup. Among
 * equals, replicas come first, and of them those with votes. */
static nodes_t entitled(const struct view_core *core, nodes_t present)
{
	nodes_t best = view_core_best_logs(core, present);
	nodes_t replicas = view_core_named_stores(core, best), voting = 0;

	FOR_EACH_NODE (n, replicas)
		if (core->view.settings.votes[n])
			voting |= node_bit(n);
	return voting ?: replicas ?: best;
}

/* Ends the request if it would lose the best log, or could split the present nodes. */
static int is_refused(struct view_core *core, const struct view_facts *facts, struct view_out *out)
{
	const struct view *view = &core->view;
	nodes_t self = node_bit(core->config.self), absent = core->request.declared_off;
	nodes_t replicas = view_core_named_stores(core, facts->heard | self);
	nodes_t best = entitled(core, facts->heard | self);

	/* A quorum copies the best log before it claims. */
	if (view_is_quorum(view, replicas, facts->arbiters_working))
		return 0;
	/* A node that has lost its file has nothing to keep. */
	if (view->epoch && best & self && !replicas && !facts->log.saved.epoch && absent)
		best = core->request.declared_off;
	if (!(best & self))
		request_end(core, VIEW_ELSEWHERE, best, out);
	/* S2: the others may miss a decree, and an arbiter may return to them. */
	else if (view_is_quorum(view, replicas & ~self, view_arbiters(&view->settings)))
		request_end(core, VIEW_OUTVOTED, replicas & ~self, out);
	return core->request.kind == VIEW_NO_REQUEST;
}

static void decree_step(struct view_core *core, const struct view_facts *facts,
			struct view_out *out)
{
	const struct view *view = &core->view;
	nodes_t self = node_bit(core->config.self), members = self;
	nodes_t replicas = view_core_named_stores(core, facts->heard | self);

	/* Of two that create at once, the higher number gives way. */
	FOR_EACH_NODE (n, facts->heard & (self - 1))
		if (!view->epoch && core->reports[n].is_proposing) {
			request_end(core, VIEW_ELSEWHERE, node_bit(n), out);
			return;
		}
	/* The operator's word counts once this node has listened for the absent, and their writes have landed. */
	if (!view_core_reached(core, facts->now, core->patient_until))
		return;
	if (core->request.declared_off &&
	    !view_core_reached(core, facts->now, mono_add_ms(core->requested_at, facts->drain_ms)))
		return;
	/* The word makes stores trusted, and that cannot be taken back. So the logs are compared first. */
	if (decree_awaits(core, facts) || is_refused(core, facts, out))
		return;
	core->reports[core->config.self].declared_off = core->request.declared_off;
	if (!facts->store.is_trusted || facts->store.is_slow || core->is_claiming)
		return;
	if (!view->epoch && facts->wanted_working < view_arbiters(&core->config.settings))
		return;
	if (view_is_quorum(view, replicas, facts->arbiters_working))
		return; /* the word has ended the wait for all, and a claim does the rest */
	FOR_EACH_NODE (n, facts->heard)
		if (view->epoch && core->reports[n].state < NODE_LEAVING)
			members |= node_bit(n);
	core->declared_off = core->request.declared_off;
	view_plan_decree(core, facts, members, &core->proposal);
	core->has_decreed = 1;
	view_core_act(out, VIEW_DECREE);
}

void view_request_step(struct view_core *core, const struct view_facts *facts, struct view_out *out)
{
	const struct view_request *request = &core->request;
	const struct view *view = &core->view;

	if (core->has_decreed)
		return; /* it is being saved */
	if (request->kind == VIEW_CONFIGURE) {
		if (view_settings_same(&view->settings, &request->settings))
			request_end(core, VIEW_DONE, 0, out);
		else if (!view_core_is_coordinator(core))
			request_end(core, VIEW_OVERTAKEN, 0, out);
		else if (view_core_reached(core, facts->now, core->request_until))
			request_end(core, VIEW_TIMED_OUT, 0, out);
	} else if (view->epoch != core->request_epoch) {
		int is_ours = request->kind == VIEW_CREATE
				      ? view_core_is_coordinator(core)
				      : view->declared_off == request->declared_off;

		request_end(core, is_ours ? VIEW_DONE : VIEW_OVERTAKEN, 0, out);
	} else if (request->declared_off & facts->heard) {
		request_end(core, VIEW_NOT_OFF, request->declared_off & facts->heard, out);
	} else if (view_core_reached(core, facts->now,
				     mono_add_ms(core->request_until,
						 request->declared_off ? facts->drain_ms : 0))) {
		request_end(core, VIEW_TIMED_OUT,
			    decree_awaits(core, facts)
				    ?: view_core_better_logs(core, core->config.self),
			    out);
	} else {
		decree_step(core, facts, out);
	}
}
