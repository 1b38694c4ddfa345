/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * hb_core_claim.c - winning the slot; see hb_core.h for the protocol and its proof.
 */
#include "diskhb/hb_core.h"

#include <string.h>

#include "base/timing_peer.h"
#include "diskhb/hb_core_parts.h"

static int is_damaged(enum record_verdict verdict)
{
	return verdict > RECORD_OK && verdict != RECORD_NEWER;
}

/* Are they of one write? */
static int head_same(const struct record_head *a, const struct record_head *b)
{
	return a->verdict == b->verdict && a->incarnation == b->incarnation &&
	       a->nonce == b->nonce && a->sequence == b->sequence;
}

/* Did the process before this one write it, on this very boot? */
static int is_formers(const struct hb_config *c, const struct heartbeat_record *own)
{
	const struct hb_former *former = &c->former;

	return former->incarnation != 0 && own->head.incarnation == former->incarnation &&
	       own->head.nonce == former->nonce && own->head.sequence <= former->sequence &&
	       memcmp(own->machine, c->machine, MACHINE_ID_BYTES) == 0 &&
	       memcmp(own->boot, c->boot, MACHINE_ID_BYTES) == 0;
}

/* With a key, a stranger can put back what this boot has written, or has written over. */
static int may_be_replayed(const struct hb_config *c, const struct heartbeat_record *own)
{
	return c->is_keyed && (own->head.incarnation < c->former.incarnation || is_formers(c, own));
}

static void holder_found(struct hb_core *core, const struct heartbeat_record *own)
{
	const struct hb_config *c = &core->config;
	int is_ours = own->head.nonce == c->nonce; /* of a join that was void */

	if (!is_ours)
		core->follows = is_formers(c, own);
	core->holder = *own;
	core->holder_changed_at = core->now;
	if (own->state == SLOT_LEFT || is_ours || core->follows)
		core->holder_changed_at = MOMENT_NONE;
}

/* The heartbeat in our slot, which is not ours yet. */
void hb_holder_look(struct hb_core *core, struct hb_disk *disk, const struct hb_view *view)
{
	const struct heartbeat_record *holder = &core->holder;
	const struct heartbeat_record *own = &view->slots[core->config.node - 1].beat;
	int same = head_same(&disk->own, &own->head) && disk->own_print == view->beat_print;

	if (own->head.verdict == RECORD_OK) {
		if (own->head.incarnation > core->highest)
			core->highest = own->head.incarnation;
		if (disk->ever_read && !same && own->state != SLOT_LEFT &&
		    own->head.nonce != core->config.nonce) {
			disk->own_changes++;
			disk->rival_changes += !may_be_replayed(&core->config, own);
		}
		if (holder->head.verdict != RECORD_OK ||
		    own->head.incarnation > holder->head.incarnation ||
		    (own->head.incarnation == holder->head.incarnation &&
		     (own->head.nonce != holder->head.nonce ||
		      own->head.sequence > holder->head.sequence)))
			holder_found(core, own);
	} else if (is_damaged(own->head.verdict) && !(disk->ever_read && same)) {
		/* Its owner's lease is not known. Assume that it is as long as ours. */
		if (core->holder.lease_ms < core->config.lease_ms)
			core->holder.lease_ms = core->config.lease_ms;
		if (core->holder.io_timeout_ms < core->config.io_timeout_ms)
			core->holder.io_timeout_ms = core->config.io_timeout_ms;
		core->holder_changed_at = core->now;
	}
	disk->own = own->head;
	disk->own_print = view->beat_print;
}

static uint64_t spared_by(const struct outbox_record *outbox)
{
	uint64_t spared = 0;

	for (size_t i = 0; i < NODES_MAX; i++)
		if (outbox->pills[i].kind < SLOT_PILL_CRASH)
			spared |= UINT64_C(1) << i;
	return spared;
}

void hb_handover_keep(const struct hb_core *core, const struct hb_action *action,
		      struct hb_handover *handover)
{
	if (action->kind == HB_ACTION_WRITE_SLOT)
		handover->spared = spared_by(&action->slot->outbox);
	if (action->kind == HB_ACTION_WRITE_CLAIM)
		handover->claim_nonce = core->config.nonce;
	else if (action->kind == HB_ACTION_WRITE_SLOT && core->stage == HB_STAGE_JOIN)
		/* Commands may still rest on the former lease. Rivals now go by the length of ours. */
		handover->lease_until = mono_min(handover->lease_until,
						 mono_add_ms(core->now, core->config.lease_ms));
	else if (action->kind == HB_ACTION_WRITE_SLOT)
		handover->lease_until = core->stage == HB_STAGE_ACTIVE ? hb_core_lease_until(core)
								       : (mono_t){ 0 };
}

/* Its process has ended, and it hides no claim of a rival. */
static int claim_is_dead(const struct hb_core *core, const struct record_head *claim)
{
	const struct hb_handover *handover = &core->config.handover;

	return core->follows && claim->nonce == handover->claim_nonce &&
	       mono_before(core->now, handover->lease_until);
}

/* A claim that may still become a heartbeat, for all that this disk shows. */
static int claim_is_open(const struct hb_core *core, const struct hb_disk *disk)
{
	const struct heartbeat_record *holder = &core->holder;

	if (disk->claim.verdict == RECORD_EMPTY)
		return 0;
	if (disk->claim.verdict != RECORD_OK || holder->head.verdict != RECORD_OK)
		return 1;
	if (claim_is_dead(core, &disk->claim))
		return 0;
	return disk->claim.incarnation > holder->head.incarnation ||
	       (disk->claim.incarnation == holder->head.incarnation &&
		disk->claim.nonce != holder->head.nonce);
}

void hb_claim_look(struct hb_core *core, struct hb_disk *disk, const struct hb_view *view)
{
	int same = head_same(&disk->claim, &view->claim.head) &&
		   disk->claim_print == view->claim_print;

	disk->claim = view->claim.head;
	disk->claim_print = view->claim_print;
	if (view->claim.head.verdict == RECORD_OK && view->claim.head.incarnation > core->highest)
		core->highest = view->claim.head.incarnation;
	if (!(same && disk->ever_read))
		core->claims_changed_at = core->now;
}

static void incarnation_raise(uint32_t *highest, uint32_t incarnation)
{
	/* Ignore a number that leaves no larger one. */
	if (*highest < incarnation && incarnation < UINT32_MAX - 1)
		*highest = incarnation;
}

/* The highest incarnation of this node that the acks of its peers name; 0: none. */
uint32_t hb_known_incarnation(const struct hb_core *core, const struct hb_view *view)
{
	uint32_t known = 0;

	/* A record that is not good has zeros. */
	for (unsigned i = 0; i < core->config.nodes_max; i++)
		incarnation_raise(&known,
				  view->slots[i].acks.acks[core->config.node - 1].incarnation);
	return known;
}

/* Where our own records are lost, others still know by which incarnation this node wrote last. */
static void highest_look(struct hb_core *core, const struct hb_view *view)
{
	const uint32_t known = hb_known_incarnation(core, view);

	incarnation_raise(&core->highest, known);
	incarnation_raise(&core->highest, view->own_incarnation);
	for (unsigned i = 0; i < core->config.nodes_max; i++)
		incarnation_raise(&core->highest,
				  view->slots[i].outbox.pills[core->config.node - 1].incarnation);
	if (known > core->config.former.incarnation && known > core->joined &&
	    known > core->foreign) {
		core->foreign = known;
		core->foreign_at = core->now;
	}
	if (core->foreign)
		core->follows = 0;
}

void hb_inherit_look(struct hb_core *core, const struct hb_view *view)
{
	const struct outbox_record *found = &view->slots[core->config.node - 1].outbox;
	const struct record_head *known = &core->inherited.head;

	highest_look(core, view);
	if (found->head.verdict != RECORD_OK || found->head.incarnation < known->incarnation ||
	    (found->head.incarnation == known->incarnation &&
	     found->head.sequence <= known->sequence))
		return;
	core->inherited = *found;
}

/* How long the holder must be silent. */
static int64_t silence_ms(const struct hb_core *core)
{
	const struct heartbeat_record *holder = &core->holder;
	const struct hb_config *c = &core->config;
	int has_ended = core->is_admitted &&
			memcmp(holder->machine, c->machine, MACHINE_ID_BYTES) == 0 &&
			memcmp(holder->boot, c->boot, MACHINE_ID_BYTES) != 0;

	for (unsigned d = 0; d < c->disks; d++)
		has_ended &= core->disks[d].own_changes == 0;
	if (has_ended)
		return timing_stretch_ms(holder->io_timeout_ms, c->drift_ppm);
	return timing_peer_silent_ms(holder->lease_ms, holder->io_timeout_ms, c->drift_ppm);
}

/* Do the disks hide the former process, while its lease still keeps all rivals out? */
static int is_former_hidden(const struct hb_core *core)
{
	return !core->foreign && core->holder.head.incarnation < core->config.former.incarnation &&
	       mono_before(core->now, core->config.handover.lease_until);
}

/* Do peers know an owner of our slot that the disks do not show? */
static int is_owner_hidden(const struct hb_core *core)
{
	return core->foreign > core->holder.head.incarnation;
}

static mono_t later(mono_t a, mono_t b)
{
	return mono_before(a, b) ? b : a;
}

/* From when on reads may decide that the slot is free; a moment in the past when nothing hinders. */
static mono_t slot_free_at(const struct hb_core *core)
{
	const struct hb_config *c = &core->config;
	mono_t free_at = MOMENT_NONE;
	int is_open = 0;

	if (moment_is(core->holder_changed_at))
		free_at = mono_add_ms(core->holder_changed_at, silence_ms(core));
	/* Its lease is not known. Assume that it is as long as ours. */
	if (is_owner_hidden(core))
		free_at = later(free_at,
				mono_add_ms(core->foreign_at,
					    timing_peer_silent_ms(c->lease_ms, c->io_timeout_ms,
								  c->drift_ppm)));
	/* Peers take an incarnation that does not follow as proof that the former lease is over (S5). */
	if (!core->follows && !is_former_hidden(core) &&
	    mono_before(core->now, c->handover.lease_until))
		free_at = later(free_at, c->handover.lease_until);
	for (unsigned d = 0; d < c->disks; d++)
		is_open |= claim_is_open(core, &core->disks[d]);
	if (is_open)
		free_at = later(free_at, mono_add_ms(core->claims_changed_at,
						     timing_claim_watch_ms(c->claim_window_ms,
									   c->drift_ppm)));
	return free_at;
}

void hb_claim_void(struct hb_core *core, struct hb_out *out, int rc)
{
	core->stage = HB_STAGE_WATCH;
	core->next_round = mono_add_ms(core->now, core->config.interval_ms);
	if (!core->told_void)
		hb_note_add(out, HB_NOTE_CLAIM_VOID, 0)->rc = rc;
	core->told_void = 1;
}

static void claim_start(struct hb_core *core, struct hb_out *out)
{
	unsigned open = 0;

	core->stage = HB_STAGE_CLAIM;
	core->claim_at = core->now;
	core->claim.head.sequence++;
	core->slot.beat.head.incarnation = core->highest + 1 > core->config.incarnation
						   ? core->highest + 1
						   : core->config.incarnation;
	core->follows |= is_former_hidden(core);
	core->slot.beat.first = core->follows ? core->config.former.first
					      : core->slot.beat.head.incarnation;
	core->slot.beat.head.sequence = 0;
	core->claim.head.incarnation = core->slot.beat.head.incarnation;
	for (unsigned d = 0; d < core->config.disks; d++) {
		struct hb_disk *disk = &core->disks[d];
		struct hb_action *action;

		disk->claimed = disk->checked = disk->mine = disk->left = 0;
		disk->writing = disk->written = 0;
		disk->pending_at = disk->good_at = MOMENT_NONE;
		if (disk->path != HB_PATH_IDLE || !disk->ever_read || disk->changed)
			continue;
		action = hb_request_add(core, out, HB_ACTION_WRITE_CLAIM, d,
					core->config.io_timeout_ms);
		action->claim = &core->claim;
		open++;
	}
	if (open == 0)
		hb_claim_void(core, out, RC_BUSY);
}

/* After a read in WATCH: is the slot refused, free, or still to be watched? */
void hb_claim_decide(struct hb_core *core, struct hb_out *out)
{
	mono_t free_at = slot_free_at(core);
	mono_t read_at = hb_reads_of_quorum(core);
	struct hb_note *note;

	for (unsigned d = 0; d < core->config.disks; d++) {
		if (core->disks[d].own.verdict == RECORD_NEWER ||
		    core->disks[d].claim.verdict == RECORD_NEWER) {
			hb_core_end(core, out, HB_NOTE_REFUSED, HB_REFUSED_NEWER);
			return;
		}
		if (core->disks[d].rival_changes >= 2) {
			hb_core_end(core, out, HB_NOTE_REFUSED, HB_REFUSED_ALIVE);
			return;
		}
	}
	/* An incarnation that leaves no larger one. */
	if (core->highest >= UINT32_MAX - 1) {
		hb_core_end(core, out, HB_NOTE_REFUSED, HB_REFUSED_NEWER);
		return;
	}
	if (!moment_is(read_at))
		return;
	for (unsigned d = 0; d < core->config.disks; d++)
		if (core->disks[d].path == HB_PATH_READ)
			return;
	if (mono_reached(read_at, free_at)) {
		core->decided_at = read_at;
		/* Reads of different rounds may be too old to decide on. */
		if (mono_diff_ms(read_at, core->now) <= core->config.claim_window_ms)
			claim_start(core, out);
		return;
	}
	if (core->told_watching)
		return;
	core->told_watching = 1;
	note = hb_note_add(out, HB_NOTE_WATCHING, 0);
	note->value = mono_left_ms(core->now, free_at);
	note->text = core->holder.name;
	note->text_bytes = strnlen(core->holder.name, NODE_NAME_BYTES);
}

void hb_claim_written(struct hb_core *core, struct hb_out *out, unsigned d, int rc, mono_t ended_at)
{
	struct hb_disk *disk = &core->disks[d];
	unsigned good = 0, open = 0;

	if (core->stage != HB_STAGE_CLAIM)
		return;
	/* Counted in nanoseconds: the window holds whole. */
	if (rc == 0 &&
	    mono_reached(mono_add_ms(core->decided_at, core->config.claim_window_ms), ended_at))
		disk->claimed = 1;
	for (unsigned i = 0; i < core->config.disks; i++) {
		good += core->disks[i].claimed != 0;
		open += core->disks[i].path == HB_PATH_WRITE;
	}
	if (good >= core->quorum) {
		core->stage = HB_STAGE_WAIT;
		core->wait_until = mono_add_ms(
			core->now,
			timing_claim_wait_ms(core->config.claim_window_ms, core->config.drift_ppm));
	} else if (open == 0) {
		hb_claim_void(core, out, rc ? rc : RC_TIMEOUT);
	}
}

static void join_start(struct hb_core *core, struct hb_out *out)
{
	mono_t first = MONO_NEVER;

	core->stage = HB_STAGE_JOIN;
	core->next_round = core->now;
	/* If it comes to nothing, the next attempt is another incarnation, whatever the disks show. */
	if (core->highest < core->slot.beat.head.incarnation)
		core->highest = core->slot.beat.head.incarnation;
	core->joined = core->slot.beat.head.incarnation;
	hb_peers_forget(core);
	hb_letters_inherit(core);
	for (unsigned d = 0; d < core->config.disks; d++) {
		struct hb_disk *disk = &core->disks[d];

		if (!disk->mine || disk->path != HB_PATH_IDLE)
			continue;
		disk->round_at = disk->read_at;
		first = mono_min(first, disk->read_at);
		hb_slot_write(core, out, d);
	}
	core->join_until = mono_min(
		mono_add_ms(core->claim_at, timing_claim_expiry_ms(core->config.claim_window_ms)),
		mono_add_ms(first, core->config.lease_ms));
}

/* One record that is put back would do that too. So with a key WATCH looks whether a rival lives. */
static void check_fails(struct hb_core *core, struct hb_out *out, enum hb_refusal why)
{
	if (core->config.is_keyed)
		hb_claim_void(core, out, RC_STATE);
	else
		hb_core_end(core, out, HB_NOTE_REFUSED, why);
}

/* After each answer of CHECK. */
void hb_check_decide(struct hb_core *core, struct hb_out *out)
{
	unsigned mine = 0, open = 0, foreign = 0;

	for (unsigned d = 0; d < core->config.disks; d++) {
		mine += core->disks[d].mine != 0;
		open += core->disks[d].path == HB_PATH_READ;
		foreign += core->disks[d].checked && !core->disks[d].mine &&
			   core->disks[d].claim.verdict != RECORD_EMPTY;
	}
	if (mine >= core->quorum &&
	    mono_before(core->now,
			mono_add_ms(core->claim_at,
				    timing_claim_expiry_ms(core->config.claim_window_ms))))
		join_start(core, out);
	else if (open > 0)
		return;
	else if (foreign > 0)
		check_fails(core, out, HB_REFUSED_RACE);
	else
		hb_claim_void(core, out, RC_STATE);
}

void hb_check_start(struct hb_core *core, struct hb_out *out)
{
	core->stage = HB_STAGE_CHECK;
	for (unsigned d = 0; d < core->config.disks; d++)
		if (core->disks[d].path == HB_PATH_IDLE)
			hb_read_start(core, out, d);
	hb_check_decide(core, out);
}

void hb_check_read(struct hb_core *core, struct hb_out *out, unsigned d, const struct hb_view *view)
{
	struct hb_disk *disk = &core->disks[d];
	const struct heartbeat_record *own = &view->slots[core->config.node - 1].beat;
	mono_t before = core->holder_changed_at;
	const uint32_t foreign = core->foreign;

	if (is_damaged(own->head.verdict) &&
	    (!head_same(&disk->own, &own->head) || disk->own_print != view->beat_print))
		return; /* this disk says nothing; the next WATCH looks at it anew */
	hb_holder_look(core, disk, view);
	hb_claim_look(core, disk, view);
	hb_inherit_look(core, view);
	/* Somebody wrote a heartbeat after the read that found the slot free. */
	if (own->head.verdict == RECORD_NEWER || core->holder_changed_at.ns > before.ns) {
		check_fails(core, out, HB_REFUSED_ALIVE);
		return;
	}
	if (core->foreign != foreign && is_owner_hidden(core)) {
		hb_claim_void(core, out, RC_STATE);
		return;
	}
	disk->checked = 1;
	disk->mine = view->claim.head.verdict == RECORD_OK &&
		     view->claim.head.incarnation == core->slot.beat.head.incarnation &&
		     view->claim.head.nonce == core->config.nonce &&
		     view->claim.head.sequence == core->claim.head.sequence;
}
