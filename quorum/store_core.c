/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * store_core.c - a member's store; see store_core.h.
 */
#include "quorum/store_core.h"

#include "base/timing_cluster.h"

void store_core_init(struct store_core *core, mono_t now, unsigned self,
		     const struct store_image *image, uint32_t member_ms, uint32_t auto_start_ms)
{
	assert(image->version.identity);
	*core = (struct store_core){
		.self = self,
		.member_ms = member_ms,
		.image = *image,
		.is_trusted = image->view.epoch == 0, /* it has promised nothing */
		.listens_until = mono_add_ms(now, timing_listen_ms(member_ms)),
		.waits_until = auto_start_ms ? mono_add_ms(now, auto_start_ms) : MONO_NEVER,
		.saved = image->version,
		.save_at = now,
		.slow_at = MONO_NEVER,
	};
	for (unsigned n = 1; n <= VIEW_NODES_MAX; n++)
		if (image->blocks[n].bal)
			core->proposers |= node_bit(n);
}

void store_core_view(struct store_core *core, const struct view *view)
{
	if (view->epoch <= core->image.view.epoch)
		return;
	core->image.view = *view;
	memset(core->image.blocks, 0, sizeof core->image.blocks);
	core->former_proposers = core->proposers;
	core->proposers = 0;
	core->asking = 0;
	core->is_dirty = core->blocks_dirty = 1;
}

/* Rules 5 and 7: is this very store one of view `epoch`? */
static int is_named(const struct store_core *core, uint64_t epoch)
{
	const struct store_image *image = &core->image;

	return image->view.epoch == epoch &&
	       view_names_store(&image->view, core->self, image->version.identity);
}

/* ---- trust ---- */

/* The epoch comes first: a store that joined again from a backup counts its saves a second time. */
static int is_ahead(const struct store_version *a, const struct store_version *b)
{
	return a->epoch != b->epoch ? a->epoch > b->epoch : a->generation > b->generation;
}

void store_core_resume(struct store_core *core, const struct store_version *trusted)
{
	if (trusted->identity != core->saved.identity)
		return;
	if (is_ahead(trusted, &core->saved))
		core->is_rolled_back = 1;
	else
		core->is_trusted = 1;
}

void store_core_heard(struct store_core *core, unsigned from, const struct store_version *its,
		      const struct store_version *ours)
{
	struct store_version *witnessed = &core->image.witnessed[from];

	/* The store that the view names may come back from a backup, so its witness is kept. */
	if (its->identity == witnessed->identity
		    ? is_ahead(its, witnessed)
		    : !view_names_store(&core->image.view, from, witnessed->identity))
		*witnessed = *its;
	if (!ours)
		return;
	if (ours->identity == core->saved.identity && is_ahead(ours, &core->saved))
		core->is_rolled_back = 1;
	else
		core->vouched |= node_bit(from);
}

void store_core_compare(struct store_core *core, uint64_t epoch, uint64_t sequence)
{
	if (is_named(core, epoch) && sequence > core->image.blocks[core->self].sequence)
		core->is_rolled_back = 1;
}

void store_core_outrun(struct store_core *core, uint64_t epoch)
{
	if (!core->is_trusted && is_named(core, core->image.view.epoch) &&
	    epoch > core->saved.epoch)
		core->is_rolled_back = 1;
}

static void trust_check(struct store_core *core, mono_t now, const struct store_facts *facts)
{
	int is_backed = (core->vouched || facts->arbiters_vouch) && !facts->hears_other_era;

	core->awaited = facts->witnesses & ~core->vouched;
	if (mono_reached(now, core->waits_until)) {
		core->waits_until = MONO_NEVER;
		core->has_waited = 1;
	}
	if (mono_reached(now, core->listens_until))
		core->listens_until = MONO_NEVER;
	if (mono_is_never(core->listens_until) && !facts->is_outrun &&
	    (!core->awaited ||
	     (core->has_waited && is_backed && !(core->awaited & facts->alive)))) {
		core->is_trusted = 1;
		core->awaited = 0;
	}
}

/* ---- requests ---- */

static int blocks_are_saved(const struct store_core *core)
{
	return !core->blocks_dirty && !core->blocks_saving;
}

void store_core_request(struct store_core *core, unsigned from, uint64_t epoch,
			const struct store_request *request)
{
	struct store_block *block = &core->image.blocks[from];

	if (!core->is_trusted || !is_named(core, epoch))
		return;
	/* Rule 6: a request that was delayed erases nothing. */
	if (request->block.sequence > block->sequence) {
		*block = request->block;
		if (block->bal)
			core->proposers |= node_bit(from);
		core->is_dirty = core->blocks_dirty = 1;
	}
	core->tokens[from] = request->token;
	core->asking |= node_bit(from);
	core->reading &= ~node_bit(from);
	if (!store_is_write(request))
		core->reading |= node_bit(from);
}

int store_core_answer(struct store_core *core, unsigned to, struct store_answer *answer)
{
	if (!nodes_have(core->asking, to) || !blocks_are_saved(core))
		return 0;
	core->asking &= ~node_bit(to);
	*answer = (struct store_answer){ .token = core->tokens[to] };
	if (nodes_have(core->reading, to))
		store_answer_fill(answer, core->image.blocks, to);
	return 1;
}

const struct store_block *store_core_own_block(const struct store_core *core, uint64_t epoch)
{
	if (!core->is_trusted || !is_named(core, epoch) || !blocks_are_saved(core))
		return NULL;
	return &core->image.blocks[core->self];
}

/* ---- saves ---- */

void store_core_stopped(struct store_core *core, uint32_t incarnation, uint32_t named)
{
	if (core->image.view.incarnations[core->self] != named)
		return; /* the view may still ask about an earlier one */
	core->image.stopped = store_stop_covers(incarnation, named) ? incarnation : named;
	core->is_dirty = 1;
}

void store_core_touch(struct store_core *core)
{
	core->is_dirty = 1;
}

void store_core_saved(struct store_core *core, mono_t now, int rc)
{
	assert(core->is_saving);
	core->is_saving = 0;
	if (rc == 0) {
		core->saved = core->image.version;
		core->blocks_saving = 0;
		core->is_slow = mono_reached(now, core->slow_at);
		core->slow_at = MONO_NEVER;
	}
	/* A slow disk is tried until one save is quick. */
	if (rc || core->is_slow) {
		core->is_dirty = 1;
		core->save_at = mono_add_ms(now, timing_beat_ms(core->member_ms));
	}
}

static void save_begin(struct store_core *core, mono_t now)
{
	core->image.version.generation++;
	core->image.version.epoch = core->image.view.epoch;
	core->blocks_saving |= core->blocks_dirty;
	core->is_dirty = core->blocks_dirty = 0;
	core->is_saving = 1;
	if (mono_is_never(core->slow_at))
		core->slow_at = mono_add_ms(now, core->member_ms);
}

void store_core_step(struct store_core *core, mono_t now, const struct store_facts *facts,
		     struct store_out *out)
{
	*out = (struct store_out){ 0 };
	if (!core->is_trusted)
		trust_check(core, now, facts);
	if (!core->is_trusted)
		return;
	if (mono_reached(now, core->slow_at))
		core->is_slow = 1;
	out->save = core->is_dirty && !core->is_saving && mono_reached(now, core->save_at);
	if (out->save)
		save_begin(core, now);
	if (blocks_are_saved(core))
		out->answers = core->asking;
}

mono_t store_core_deadline(const struct store_core *core)
{
	mono_t next = core->is_slow ? MONO_NEVER : core->slow_at;

	if (!core->is_trusted)
		return mono_is_never(core->listens_until) ? core->waits_until : core->listens_until;
	return core->is_dirty && !core->is_saving ? mono_min(next, core->save_at) : next;
}

/* A decision that is still being saved is known to nobody. So leases go by the blocks that led to it. */
static nodes_t proposers_for(const struct store_core *core, uint64_t epoch)
{
	if (core->image.view.epoch <= epoch)
		return core->proposers;
	return core->image.view.epoch == epoch + 1 ? core->former_proposers : UINT16_MAX;
}

struct store_report store_core_report(const struct store_core *core, uint64_t epoch)
{
	return (struct store_report){
		.version = core->saved,
		.stopped = core->image.stopped,
		.is_trusted = (uint8_t)core->is_trusted,
		.is_slow = (uint8_t)core->is_slow,
		.is_deciding = core->image.view.epoch > epoch,
		.proposers = proposers_for(core, epoch),
	};
}
