/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * takeover_core.c - proofs that lost nodes have ended; see takeover_core.h.
 */
#include "cluster/takeover_core.h"

#include "base/rc.h"
#include "base/timing_cluster.h"
#include "base/timing_peer.h"

void takeover_core_init(struct takeover_core *core, const struct takeover_config *config,
			uint32_t member_ms)
{
	*core = (struct takeover_core){ .config = *config, .member_ms = member_ms };
}

/* What this means would add to the proofs of the case. */
static unsigned would_prove(const struct takeover_core *core, const struct takeover_case *it,
			    enum takeover_means means)
{
	static const unsigned proves[TAKEOVER_MEANS] = {
		[TAKEOVER_RESERVATION] = TAKEOVER_DATA,	  [TAKEOVER_POWER] = TAKEOVER_ALL,
		[TAKEOVER_LIFETIME] = TAKEOVER_ADDRESSES, [TAKEOVER_WATCHDOG] = TAKEOVER_ALL,
		[TAKEOVER_OPERATOR] = TAKEOVER_ALL,
	};
	unsigned resources = proves[means] & ~it->proven;

	/* Time fails for a machine that stands still, and a reservation does not. */
	if (means == TAKEOVER_WATCHDOG && !it->is_unreserved && core->config.can_reserve)
		resources &= ~(unsigned)TAKEOVER_DATA;
	return resources;
}

/* When a bound of another machine, and then a drain, have surely passed. */
static mono_t surely_after(const struct takeover_core *core, mono_t now, uint32_t bound_ms,
			   uint32_t drain_ms)
{
	if (bound_ms == VIEW_UNBOUNDED)
		return MONO_NEVER;
	return mono_add_ms(now,
			   timing_stretch_ms((int64_t)bound_ms + drain_ms, core->config.drift_ppm));
}

/* While MEMBER_TIMEOUT is being changed, an earlier coordinator may have a longer lease than ours. The bounds
 * tell of it, for they do not shrink while a node is lost. */
static uint32_t longest_lease_ms(const struct takeover_core *core, const struct view *view)
{
	if (view->bounds.address_ms == VIEW_UNBOUNDED)
		return timing_lease_ms(core->member_ms);
	return timing_lease_ms(timing_member_most_ms(view->bounds.address_ms));
}

static void case_time(const struct takeover_core *core, struct takeover_case *it,
		      const struct view *view, mono_t leased_by, mono_t now)
{
	it->proves_at[TAKEOVER_LIFETIME] = surely_after(core, leased_by, view->bounds.address_ms,
							0);
	it->proves_at[TAKEOVER_WATCHDOG] = surely_after(core, now, view->bounds.reset_ms,
							core->config.drain_ms);
}

static void case_open(struct takeover_core *core, mono_t now, const struct view *view,
		      unsigned node)
{
	const struct takeover_config *config = &core->config;
	struct takeover_case *it = &core->cases[node];
	int cuts_power = nodes_have(config->has_power & ~view->members, node);
	int was_needed = node != view->coordinator && view->epoch == core->epoch + 1 &&
			 nodes_have(core->needed, view->coordinator);
	mono_t leased_by = was_needed ? core->heard_at[node] : now;

	*it = (struct takeover_case){ .spare = view->incarnations[node] };
	it->is_inherited = nodes_have(core->targets, node);
	it->quiet_at = surely_after(core, now, longest_lease_ms(core, view), config->request_ms);
	for (unsigned means = 0; means < TAKEOVER_MEANS; means++)
		it->proves_at[means] = MONO_NEVER;
	case_time(core, it, view, leased_by, now);
	it->devices[TAKEOVER_RESERVATION].ask_at = config->can_reserve ? now : MONO_NEVER;
	it->devices[TAKEOVER_POWER].ask_at = cuts_power ? now : MONO_NEVER;
}

void takeover_core_view(struct takeover_core *core, mono_t now, const struct view *view,
			int is_coordinator)
{
	/* A coordinator has proposed its view, so it knew the one before: it has missed no loss. */
	nodes_t open = core->lost;

	core->lost = is_coordinator ? view->lost : 0;
	core->ended = 0;
	FOR_EACH_NODE (n, core->lost)
		if (!nodes_have(open, n) || core->cases[n].spare != view->incarnations[n])
			case_open(core, now, view, n);
	core->epoch = view->epoch;
	core->needed = 0;
	for (unsigned n = 1; n <= VIEW_NODES_MAX; n++) {
		core->heard_at[n] = now;
		if (!view_is_quorum(view, view->replicas & ~node_bit(n), 0))
			core->needed |= node_bit(n);
	}
	core->targets = view->lost;
	if (!core->config.can_reserve)
		core->targets &= core->config.has_power & ~view->members;
}

void takeover_core_heard(struct takeover_core *core, mono_t now, unsigned node)
{
	core->heard_at[node] = now;
}

void takeover_core_rival(struct takeover_core *core, mono_t now, const struct view *view,
			 unsigned node, int is_certain)
{
	struct takeover_case *it = &core->cases[node];

	if (!nodes_have(core->lost, node))
		return;
	it->is_rival |= is_certain;
	case_time(core, it, view, now, now);
	if (it->is_rival)
		it->proves_at[TAKEOVER_LIFETIME] = it->proves_at[TAKEOVER_WATCHDOG] = MONO_NEVER;
}

static void device_failed(const struct takeover_core *core, mono_t now,
			  struct takeover_device *device)
{
	uint32_t pause_ms = timing_beat_ms(core->member_ms);
	uint32_t most_ms = timing_fence_pause_max_ms(core->member_ms);

	for (unsigned i = 0; i < device->failures && pause_ms < most_ms; i++)
		pause_ms *= 2;
	device->failures++;
	device->ask_at = mono_add_ms(now, pause_ms);
}

void takeover_core_answer(struct takeover_core *core, mono_t now, uint64_t token,
			  enum power_proof proof)
{
	FOR_EACH_NODE (n, core->lost) {
		struct takeover_case *it = &core->cases[n];

		for (unsigned means = 0; means < TAKEOVER_DEVICES; means++) {
			/* An ejection aborts the writes that are under way. Power does not. */
			uint32_t drain_ms = means == TAKEOVER_POWER ? core->config.drain_ms : 0;

			if (!token || it->devices[means].token != token)
				continue;
			it->devices[means].token = 0;
			if (proof == PROOF_PROVEN)
				it->proves_at[means] = surely_after(core, now, 0, drain_ms);
			else
				device_failed(core, now, &it->devices[means]);
		}
	}
}

void takeover_core_unended(struct takeover_core *core, unsigned node, mono_t expires)
{
	struct takeover_case *it = &core->cases[node];

	if (!it->is_inherited || mono_before(it->quiet_at, expires))
		it->quiet_at = expires;
	it->is_inherited = 1;
}

void takeover_core_unreserved(struct takeover_core *core, uint64_t token)
{
	FOR_EACH_NODE (n, core->lost) {
		struct takeover_case *it = &core->cases[n];

		if (!token || it->devices[TAKEOVER_RESERVATION].token != token)
			continue;
		it->devices[TAKEOVER_RESERVATION].token = 0;
		it->is_unreserved = 1;
	}
}

int takeover_core_operator(struct takeover_core *core, mono_t now, uint64_t epoch, unsigned node)
{
	mono_t drained_at = surely_after(core, now, 0, core->config.drain_ms);

	if (epoch != core->epoch || node > VIEW_NODES_MAX || !nodes_have(core->lost, node))
		return RC_STATE;
	core->cases[node].proves_at[TAKEOVER_OPERATOR] = drained_at;
	return 0;
}

static void case_step(struct takeover_core *core, mono_t now, unsigned node,
		      struct takeover_out *out)
{
	struct takeover_case *it = &core->cases[node];
	int is_asking = 0;

	for (unsigned means = 0; means < TAKEOVER_MEANS; means++) {
		unsigned resources = would_prove(core, it, means);

		if (!resources || mono_before(now, it->proves_at[means]))
			continue;
		it->proven |= resources;
		out->actions[out->count++] = (struct takeover_action){ .kind = TAKEOVER_PROVEN,
								       .node = node,
								       .means = means,
								       .resources = resources };
	}
	for (unsigned means = 0; means < TAKEOVER_DEVICES; means++) {
		struct takeover_device *device = &it->devices[means];

		if (would_prove(core, it, means) && mono_reached(now, device->ask_at)) {
			device->token = ++core->last_token;
			device->ask_at = MONO_NEVER;
			out->actions[out->count++] = (struct takeover_action){
				.kind = TAKEOVER_ASK,
				.node = node,
				.means = means,
				.token = device->token,
				.expires = mono_add_ms(now, core->config.request_ms),
				.spare = it->spare,
				.epoch = core->epoch,
				.failures = device->failures,
			};
		}
		is_asking |= device->token != 0;
	}
	if (mono_reached(now, it->quiet_at))
		it->is_inherited = 0;
	if (it->proven == TAKEOVER_ALL && !is_asking && !it->is_inherited)
		core->ended |= node_bit(node);
}

void takeover_core_step(struct takeover_core *core, mono_t now, int is_quorate,
			struct takeover_out *out)
{
	out->count = 0;
	core->is_quorate = is_quorate;
	if (!is_quorate)
		return;
	FOR_EACH_NODE (n, core->lost)
		case_step(core, now, n, out);
}

mono_t takeover_core_deadline(const struct takeover_core *core)
{
	mono_t next = MONO_NEVER;

	if (!core->is_quorate)
		return next;
	FOR_EACH_NODE (n, core->lost) {
		const struct takeover_case *it = &core->cases[n];

		if (it->is_inherited)
			next = mono_min(next, it->quiet_at);
		for (unsigned means = 0; means < TAKEOVER_MEANS; means++) {
			if (!would_prove(core, it, means))
				continue;
			next = mono_min(next, it->proves_at[means]);
			if (means < TAKEOVER_DEVICES)
				next = mono_min(next, it->devices[means].ask_at);
		}
	}
	return next;
}
