/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * hb_core_peer.c - decides by their heartbeats whether other nodes are alive, suspect or dead.
 *
 * A silent node is suspect after member_timeout_ms. It is dead when hb_peer_dead_at() has passed and enough
 * disks were read since (peer_silent()); base/timing_peer.h has the proof. See hb_core.h for the rest.
 */
#include "diskhb/hb_core.h"

#include "base/timing_peer.h"
#include "diskhb/hb_core_parts.h"

static void peer_becomes(struct hb_core *core, struct hb_out *out, uint16_t node,
			 enum hb_peer_state state, int restarted)
{
	struct hb_peer *peer = &core->peers[node - 1];
	struct hb_note *note;

	if (peer->state == state && !restarted)
		return;
	note = hb_note_add(out, HB_NOTE_PEER, 0);
	note->node = node;
	note->was = peer->state;
	if (state == HB_PEER_ALIVE && peer->state == HB_PEER_SUSPECT && !peer->was_alive)
		note->was = HB_PEER_NEVER; /* its first sign of life ends no suspicion */
	note->state = state;
	note->value = peer->last.head.incarnation;
	peer->state = state;
	peer->was_alive |= state == HB_PEER_ALIVE;
	hb_letter_moot(core, out, node);
}

/* May something have relied on the death of this peer? */
static int death_is_final(const struct hb_core *core, const struct hb_peer *peer)
{
	return !core->config.is_keyed || !(peer->last.flags & SLOT_FLAG_SURVIVES) ||
	       !peer->was_alive || peer->is_succeeded || peer->undead || peer->duplicate;
}

/* A newer heartbeat of a peer. `changed`: this disk showed another one before. Only that proves that the
 * peer has written since we began to look. */
static void peer_writes(struct hb_core *core, struct hb_out *out, uint16_t node,
			const struct heartbeat_record *seen, int changed)
{
	struct hb_peer *peer = &core->peers[node - 1];
	int restarted = peer->state != HB_PEER_NEVER &&
			seen->head.incarnation != peer->last.head.incarnation;
	int final = (peer->state == HB_PEER_DEAD && death_is_final(core, peer)) ||
		    peer->state == HB_PEER_LEFT;
	enum hb_peer_state state = changed ? HB_PEER_ALIVE : HB_PEER_SUSPECT;

	peer->last = *seen;
	peer->changed_at = core->now;
	peer->is_succeeded = 0;
	if (restarted)
		peer->undead = peer->duplicate = peer->ordered = 0;
	if (final && !restarted) {
		if (peer->state == HB_PEER_LEFT && seen->state == SLOT_LEFT)
			return; /* the same goodbye, on one disk more */
		/* An old incarnation never counts as alive again. */
		if (!peer->undead)
			hb_note_add(out, HB_NOTE_PEER_UNDEAD, 0)->node = node;
		peer->undead = 1;
		hb_undead_reset(core, out, node);
		return;
	}
	if (seen->state == SLOT_LEFT)
		state = HB_PEER_LEFT;
	else if (!changed && !restarted && peer->state == HB_PEER_ALIVE)
		state = HB_PEER_ALIVE; /* news from a disk that was away */
	peer_becomes(core, out, node, state, restarted);
}

static int is_forged(const struct hb_slot *slot)
{
	return slot->beat.head.verdict == RECORD_FORGED ||
	       slot->outbox.head.verdict == RECORD_FORGED ||
	       slot->acks.head.verdict == RECORD_FORGED ||
	       slot->message.head.verdict == RECORD_FORGED;
}

/* Did this disk show the peer's last process at our read before, and shows zeros or an older record now? */
static int is_set_back(const struct hb_disk *disk, const struct hb_peer *peer, uint16_t node,
		       const struct record_head *seen)
{
	if (disk->verdicts[node - 1] == RECORD_EMPTY ||
	    disk->nonces[node - 1] != peer->last.head.nonce)
		return 0;
	if (seen->verdict != RECORD_OK)
		return seen->verdict == RECORD_EMPTY;
	return seen->nonce == peer->last.head.nonce
		       ? seen->sequence < disk->sequences[node - 1]
		       : seen->incarnation < peer->last.head.incarnation;
}

void hb_peer_look(struct hb_core *core, struct hb_out *out, unsigned d, uint16_t node,
		  const struct hb_slot *theirs, int counts)
{
	const struct heartbeat_record *seen = &theirs->beat;
	struct hb_disk *disk = &core->disks[d];
	struct hb_peer *peer = &core->peers[node - 1];

	if (seen->head.verdict > RECORD_OK && !is_forged(theirs) &&
	    disk->verdicts[node - 1] != seen->head.verdict) {
		struct hb_note *note = hb_note_add(out, HB_NOTE_RECORD_BAD, d);

		note->node = node;
		note->value = seen->head.verdict;
	}
	/* S5: that may hide heartbeats which we have not seen. So the silence begins anew. */
	if ((peer->state == HB_PEER_ALIVE || peer->state == HB_PEER_SUSPECT) &&
	    is_set_back(disk, peer, node, &seen->head))
		peer->changed_at = core->now;
	disk->verdicts[node - 1] = (uint8_t)seen->head.verdict;
	if (counts && seen->head.verdict <= RECORD_OK)
		disk->clear_at[node - 1] = disk->read_at;
	if (seen->head.verdict == RECORD_OK) {
		int known = peer->state != HB_PEER_NEVER;
		int changed = disk->ever_read && (seen->head.nonce != disk->nonces[node - 1] ||
						  seen->head.sequence != disk->sequences[node - 1]);
		int same = known && seen->head.incarnation == peer->last.head.incarnation &&
			   seen->head.nonce == peer->last.head.nonce;

		if (!known || seen->head.incarnation > peer->last.head.incarnation ||
		    (same && seen->head.sequence > peer->last.head.sequence)) {
			peer_writes(core, out, node, seen, disk->ever_read);
		} else if (!same && seen->head.incarnation == peer->last.head.incarnation) {
			if (!peer->duplicate)
				hb_note_add(out, HB_NOTE_PEER_DUPLICATE, d)->node = node;
			peer->duplicate = 1;
			/* Whichever of the two wrote it: somebody lives. */
			if (changed)
				peer_writes(core, out, node, seen, 1);
		}
		disk->nonces[node - 1] = seen->head.nonce;
		disk->sequences[node - 1] = seen->head.sequence;
	}
	if (hb_in_rounds(core)) {
		hb_letter_acked(core, out, node, theirs);
		hb_pill_take(core, out, node, theirs);
	}
}

/* What our next write says of the peers. An ack to an earlier incarnation has no reader any more. */
void hb_peers_tell(struct hb_core *core)
{
	core->slot.beat.seen = 0;
	for (size_t i = 0; i < NODES_MAX; i++) {
		const uint32_t incarnation = core->peers[i].last.head.incarnation;
		struct slot_ack *ack = &core->slot.acks.acks[i];

		if (core->peers[i].state == HB_PEER_ALIVE)
			core->slot.beat.seen |= UINT64_C(1) << i;
		if (ack->incarnation < incarnation)
			*ack = (struct slot_ack){ .incarnation = incarnation };
	}
}

/* Before our first heartbeat no peer could read what we know of it. So keep only what a disk of our claim still
 * shows: the peer may have begun anew below that, or with that very incarnation. A real duplicate shows again. */
void hb_peers_forget(struct hb_core *core)
{
	for (size_t i = 0; i < NODES_MAX; i++) {
		int is_shown = 0;

		for (unsigned d = 0; d < core->config.disks; d++)
			is_shown |= core->disks[d].mine &&
				    core->disks[d].verdicts[i] != RECORD_EMPTY &&
				    core->disks[d].nonces[i] == core->peers[i].last.head.nonce;
		if (!is_shown || core->peers[i].duplicate)
			core->peers[i] = (struct hb_peer){ 0 };
	}
}

/* Report records that were written without the cluster's key. They count as damage. The owner of the slot
 * overwrites them, so they may come and go with every read. */
void hb_forged_look(struct hb_core *core, struct hb_out *out, unsigned d,
		    const struct hb_view *view)
{
	struct hb_disk *disk = &core->disks[d];

	for (uint16_t node = 1; node <= core->config.nodes_max; node++) {
		int in_claim = node == core->config.node &&
			       view->claim.head.verdict == RECORD_FORGED;

		if (!(in_claim || is_forged(&view->slots[node - 1])) ||
		    !mono_reached(core->now, disk->forged_again[node - 1]))
			continue;
		disk->forged_again[node - 1] = mono_add_ms(core->now, HB_FORGED_EVERY_MS);
		hb_note_add(out, HB_NOTE_RECORD_FORGED, d)->node = node;
	}
}

/* From when on the peer counts as dead, reads permitting. */
mono_t hb_peer_dead_at(const struct hb_core *core, const struct hb_peer *peer)
{
	const struct heartbeat_record *last = &peer->last;

	if (core->config.observer || peer->state != HB_PEER_SUSPECT || last->watchdog_ms == 0)
		return MONO_NEVER;
	return mono_add_ms(peer->changed_at,
			   timing_peer_gone_ms(last->lease_ms, last->watchdog_ms, last->grain_ms,
					       core->config.drain_ms, core->config.drift_ppm));
}

mono_t hb_peer_suspect_at(const struct hb_core *core, const struct hb_peer *peer)
{
	if (peer->state != HB_PEER_ALIVE)
		return MONO_NEVER;
	return mono_add_ms(peer->changed_at, core->config.member_timeout_ms);
}

mono_t hb_core_peer_read_at(const struct hb_core *core, uint16_t node)
{
	mono_t moments[DISKS_MAX];

	for (unsigned d = 0; d < DISKS_MAX; d++)
		moments[d] = core->disks[d].clear_at[node - 1];
	return hb_moment_of_quorum(core, moments);
}

/* Were q disks read late enough that no newer record can have been missed? */
static int peer_silent(const struct hb_core *core, uint16_t node)
{
	const struct hb_peer *peer = &core->peers[node - 1];

	return mono_reached(
		hb_core_peer_read_at(core, node),
		mono_add_ms(peer->changed_at,
			    timing_peer_silent_ms(peer->last.lease_ms, peer->last.io_timeout_ms,
						  core->config.drift_ppm)));
}

void hb_peers_age(struct hb_core *core, struct hb_out *out)
{
	for (uint16_t node = 1; node <= core->config.nodes_max; node++) {
		struct hb_peer *peer = &core->peers[node - 1];

		if (mono_reached(core->now, hb_peer_suspect_at(core, peer)))
			peer_becomes(core, out, node, HB_PEER_SUSPECT, 0);
		if (mono_reached(core->now, hb_peer_dead_at(core, peer)) && peer_silent(core, node))
			peer_becomes(core, out, node, HB_PEER_DEAD, 0);
	}
}
