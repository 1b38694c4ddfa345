/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * view_wire.c - a view, its weights and its bytes; see view_wire.h.
 */
#include "quorum/view_wire.h"

#include "base/rc.h"

static_assert(VIEW_JUMP_EPOCHS_MAX + VIEW_ERA_EPOCHS < UINT64_C(1) << 40, "it has five bytes");

unsigned view_arbiters(const struct view_settings *settings)
{
	unsigned count = 0;

	while (count < VIEW_ARBITERS_MAX && settings->arbiters[count])
		count++;
	return count;
}

int view_has_arbiter(const struct view_settings *settings, uint64_t identity)
{
	for (unsigned a = 0; settings && identity && a < VIEW_ARBITERS_MAX; a++)
		if (settings->arbiters[a] == identity)
			return 1;
	return 0;
}

unsigned view_votes(const struct view *view, nodes_t nodes)
{
	unsigned votes = 0;

	FOR_EACH_NODE (n, nodes & view->replicas)
		votes += view->settings.votes[n];
	return votes;
}

unsigned view_weight(const struct view *view, nodes_t nodes, unsigned arbiters)
{
	return view_votes(view, nodes) * (view_arbiters(&view->settings) + 1) + arbiters;
}

int view_is_quorum(const struct view *view, nodes_t nodes, unsigned arbiters)
{
	unsigned total = view_weight(view, view->replicas, view_arbiters(&view->settings));

	return 2 * view_weight(view, nodes, arbiters) > total;
}

int view_settings_ok(const struct view_settings *settings)
{
	const uint64_t *id = settings->arbiters;

	if (!id[1] && !id[2])
		return 1;
	return id[0] && id[1] && id[2] && id[0] != id[1] && id[0] != id[2] && id[1] != id[2];
}

int view_settings_same(const struct view_settings *a, const struct view_settings *b)
{
	return a->config_hash == b->config_hash &&
	       memcmp(a->arbiters, b->arbiters, sizeof a->arbiters) == 0 &&
	       memcmp(a->votes + 1, b->votes + 1, VIEW_NODES_MAX) == 0;
}

static int view_ok(const struct view *view)
{
	return view->epoch > view->forced_from && view->epoch <= VIEW_EPOCH_MAX &&
	       view_settings_ok(&view->settings) && !(view->replicas & ~view->members) &&
	       view->coordinator <= VIEW_NODES_MAX &&
	       nodes_have(view->replicas, view->coordinator) &&
	       view_votes(view, view->replicas) > 0;
}

int view_in(struct bytes_in *in, struct view *view)
{
	if (bytes_left(in) < VIEW_BYTES)
		return RC_PROTOCOL;
	*view = (struct view){ .epoch = bytes_get32(in) };
	view->epoch |= (uint64_t)bytes_get16(in) << 32;
	view->forced_from = view->epoch - bytes_get32(in);
	view->forced_from -= (uint64_t)bytes_get8(in) << 32;
	view->settings.config_hash = bytes_get32(in);
	view->settings.config_hash |= (uint64_t)bytes_get16(in) << 32;
	view->creation = bytes_get16(in);
	for (unsigned a = 0; a < VIEW_ARBITERS_MAX; a++)
		view->settings.arbiters[a] = bytes_get64(in);
	view->bounds.reset_ms = bytes_get32(in);
	view->bounds.address_ms = bytes_get32(in);
	view->lost = bytes_get16(in);
	view->declared_off = bytes_get16(in);
	view->coordinator = bytes_get8(in);
	for (unsigned n = 1; n <= VIEW_NODES_MAX; n++) {
		view->incarnations[n] = bytes_get32(in);
		view->stores[n] = bytes_get32(in);
		view->settings.votes[n] = bytes_get8(in);
		if (view->stores[n])
			view->replicas |= node_bit(n);
		if (view->incarnations[n])
			view->members |= node_bit(n);
	}
	return view_ok(view) ? 0 : RC_PROTOCOL;
}

void view_out(struct bytes_out *out, const struct view *view)
{
	assert(view_ok(view));
	bytes_put32(out, (uint32_t)view->epoch);
	bytes_put16(out, (uint16_t)(view->epoch >> 32));
	bytes_put32(out, (uint32_t)(view->epoch - view->forced_from));
	bytes_put8(out, (uint8_t)((view->epoch - view->forced_from) >> 32));
	bytes_put32(out, (uint32_t)view->settings.config_hash);
	bytes_put16(out, (uint16_t)(view->settings.config_hash >> 32));
	bytes_put16(out, view->creation);
	for (unsigned a = 0; a < VIEW_ARBITERS_MAX; a++)
		bytes_put64(out, view->settings.arbiters[a]);
	bytes_put32(out, view->bounds.reset_ms);
	bytes_put32(out, view->bounds.address_ms);
	bytes_put16(out, view->lost);
	bytes_put16(out, view->declared_off);
	bytes_put8(out, view->coordinator);
	for (unsigned n = 1; n <= VIEW_NODES_MAX; n++) {
		bytes_put32(out, view->incarnations[n]);
		bytes_put32(out, view->stores[n]);
		bytes_put8(out, view->settings.votes[n]);
	}
}
