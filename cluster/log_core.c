/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * log_core.c - the replicated log; see log_core.h.
 */
#include "cluster/log_core.h"

#include "base/rc.h"

/* ---- one log ---- */

static void log_empty(struct log *log, uint64_t epoch)
{
	log->position = (struct log_position){ .epoch = epoch };
	log->committed = 0;
	log->bytes = 0;
}

/* Find the first entry of a key. */
static int log_find(const struct log *log, uint32_t key, struct log_entry *entry)
{
	struct bytes_in in = bytes_in(log->entries, log->bytes);

	while (log_entry_in(&in, entry))
		if (entry->key == key)
			return 1;
	return 0;
}

/* Entries up to `index` are committed. Each of them drops the one that it supersedes. */
static void log_commit(struct log *log, uint64_t index)
{
	struct log_entry entry, old;
	struct bytes_in in = bytes_in(log->entries, log->bytes);

	if (index > log->position.length)
		index = log->position.length;
	if (index <= log->committed)
		return;
	while (log_entry_in(&in, &entry) && entry.index <= index) {
		size_t at, bytes;

		if (entry.index <= log->committed || !log_find(log, entry.key, &old) ||
		    old.index == entry.index)
			continue;
		at = (size_t)(old.value - log->entries) - LOG_ENTRY_HEAD_BYTES;
		bytes = LOG_ENTRY_HEAD_BYTES + old.bytes;
		log->bytes -= (uint32_t)bytes;
		memmove(log->entries + at, log->entries + at + bytes, log->bytes - at);
		in.at -= bytes;
		in.end -= bytes;
	}
	log->committed = index;
}

/* ---- views and saves ---- */

void log_core_init(struct log_core *core, unsigned self, uint32_t member_ms)
{
	memset(core, 0, offsetof(struct log_core, log));
	core->self = self;
	core->member_ms = member_ms;
	core->saved = core->log.position;
	log_empty(&core->incoming, 0);
}

void log_core_note(const struct log_core *core, struct log_position *committed)
{
	if (core->saved.epoch == core->log.position.epoch)
		*committed = (struct log_position){ core->saved.epoch, core->log.committed };
}

/* Logs of one epoch differ only in their length. */
void log_core_recall(struct log_core *core, struct log_position committed)
{
	if (committed.epoch == core->log.position.epoch)
		log_commit(&core->log, committed.length);
}

void log_core_view(struct log_core *core, const struct view *view, int is_coordinator)
{
	core->view = *view;
	core->is_coordinator = is_coordinator;
	core->is_frozen = 0;
	core->acknowledged = core->committing = 0;
	core->lagging = core->borrowers = 0;
	core->lender = 0;
	for (unsigned n = 1; n <= VIEW_NODES_MAX; n++)
		core->followers[n] = (struct log_follower){ .lags_at = MONO_NEVER };
	if (is_coordinator) {
		core->log.position.epoch = view->epoch;
		core->inherited = core->log.position.length;
		core->pending.save = 1;
	}
}

void log_core_freeze(struct log_core *core)
{
	core->is_frozen = 1;
}

void log_core_borrow(struct log_core *core, unsigned lender, uint32_t incarnation)
{
	/* Another lender's log may end before what has come so far is whole. So may that of one that has restarted. */
	if (lender && (lender != core->lender || incarnation != core->lender_incarnation))
		log_empty(&core->incoming, 0);
	core->lender = lender;
	core->lender_incarnation = incarnation;
}

void log_core_saving(struct log_core *core)
{
	core->saving = core->log.position;
	core->committing = core->acknowledged;
}

void log_core_saved(struct log_core *core)
{
	if (log_is_before(core->saved, core->saving))
		core->pending.send |= core->is_coordinator ? core->view.members
							   : node_bit(core->view.coordinator);
	core->saved = core->saving;
	if (!core->is_frozen && core->committing > core->log.committed) {
		log_commit(&core->log, core->committing);
		core->pending.send |= core->view.members;
	}
}

struct log_report log_core_own_report(const struct log_core *core)
{
	return (struct log_report){ .saved = core->saved,
				    .received = core->incoming.position,
				    .committed = core->log.committed };
}

/* ---- the coordinator ---- */

/* The last chunk of room is kept for entries that take no more than they free. So a full log can
 * still be changed, and emptied. */
static int has_room(const struct log *log, const struct log_entry *entry)
{
	size_t bytes = log->bytes + LOG_ENTRY_HEAD_BYTES + entry->bytes;
	struct log_entry old;

	return bytes <= LOG_BYTES_MAX - LOG_CHUNK_MAX ||
	       (bytes <= LOG_BYTES_MAX && log_find(log, entry->key, &old) &&
		entry->bytes <= old.bytes);
}

int log_core_append(struct log_core *core, struct log_entry *entry)
{
	struct log *log = &core->log;
	struct bytes_out out = bytes_out(log->entries + log->bytes, LOG_BYTES_MAX - log->bytes);

	if (entry->bytes > LOG_VALUE_MAX)
		return RC_CONFIG;
	if (!core->is_coordinator)
		return RC_STATE;
	if (core->is_frozen)
		return RC_BUSY;
	if (!has_room(log, entry))
		return log->committed < log->position.length ? RC_BUSY : RC_CONFIG;
	entry->index = ++log->position.length;
	log_entry_out(&out, entry);
	log->bytes = (uint32_t)(out.at - log->entries);
	core->pending.save = 1;
	return 0;
}

/* The coordinator sends what it has saved. What another node holds, a coordinator has saved before. */
int log_core_next_chunk(const struct log_core *core, unsigned to, struct log_chunk *chunk)
{
	const struct log *log = &core->log;
	const struct log_position end = core->is_coordinator ? core->saved : log->position;
	const struct log_position received = core->followers[to].received;
	struct bytes_in in = bytes_in(log->entries, log->bytes);
	struct log_entry entry;

	if (core->is_coordinator ? end.epoch != core->view.epoch : !nodes_have(core->borrowers, to))
		return 0;
	if (!log_is_before(received, end))
		return 0;
	*chunk = (struct log_chunk){ .epoch = end.epoch, .entries = log->entries };
	chunk->after = chunk->last = received.epoch == end.epoch ? received.length : 0;
	chunk->whole_at = core->is_coordinator ? core->inherited : end.length;
	if (chunk->whole_at < log->committed)
		chunk->whole_at = log->committed;
	while (log_entry_in(&in, &entry)) {
		if (entry.index <= chunk->after) {
			chunk->entries = in.at;
			continue;
		}
		if (entry.index > end.length || in.at - chunk->entries > LOG_CHUNK_MAX)
			break;
		chunk->bytes = (uint16_t)(in.at - chunk->entries);
		chunk->last = entry.index;
	}
	return 1;
}

static void follower_report(struct log_core *core, unsigned from, const struct report *report)
{
	struct log_follower *follower = &core->followers[from];
	const struct log_report *log = &report->log;

	if (log_is_before(follower->received, log->received)) {
		follower->lags_at = MONO_NEVER;
		if (log_is_before(log->received, core->saved))
			core->pending.send |= node_bit(from);
	}
	follower->received = log->received;
	/* Rule 4: only the incarnation that the view names acknowledges in it. */
	if (report->incarnation == core->view.incarnations[from] &&
	    log->saved.epoch == core->view.epoch && log->saved.length > follower->acknowledged) {
		follower->acknowledged = log->saved.length;
		follower->lags_at = MONO_NEVER;
	}
}

static void coordinate(struct log_core *core, mono_t now)
{
	uint64_t length = core->saved.epoch == core->view.epoch ? core->saved.length : 0;
	uint64_t least = length;

	core->lagging = 0;
	FOR_EACH_NODE (n, core->view.replicas & ~node_bit(core->self)) {
		struct log_follower *follower = &core->followers[n];

		if (follower->acknowledged >= length)
			continue;
		if (follower->acknowledged < least)
			least = follower->acknowledged;
		if (mono_is_never(follower->lags_at))
			follower->lags_at = mono_add_ms(now, core->member_ms);
		if (mono_reached(now, follower->lags_at))
			core->lagging |= node_bit(n);
	}
	if (least > core->acknowledged && least > core->log.committed)
		core->pending.save = 1;
	core->acknowledged = least;
}

/* ---- the others ---- */

static int is_of_coordinator(const struct log_core *core, unsigned from,
			     const struct report *report)
{
	return from == core->view.coordinator && report->epoch == core->view.epoch &&
	       report->incarnation == core->view.incarnations[from];
}

/* Rule 3: the copy replaces the log in one step, and only if it is greater. */
static void incoming_adopt(struct log_core *core)
{
	const struct log *incoming = &core->incoming;
	struct log *log = &core->log;

	if (!log_is_before(log->position, incoming->position))
		return;
	/* A forced view may have gone back in history. */
	if (!view_same_era(log->position.epoch, incoming->position.epoch))
		core->told = 0;
	memcpy(log, incoming, offsetof(struct log, entries) + incoming->bytes);
	core->pending.save = 1;
}

static int takes_chunks(const struct log_core *core, unsigned from, const struct report *report)
{
	/* Rule 1 does not bind a borrower, for it acknowledges nothing (rule 4). */
	if (core->lender)
		return from == core->lender;
	return is_of_coordinator(core, from, report) && !core->is_frozen;
}

void log_core_chunk(struct log_core *core, unsigned from, const struct report *report,
		    const struct log_chunk *chunk)
{
	struct log *incoming = &core->incoming;

	if (!takes_chunks(core, from, report) || !view_descends(&core->view, chunk->epoch))
		return;
	if (incoming->position.epoch != chunk->epoch) {
		if (chunk->after)
			return;
		log_empty(incoming, chunk->epoch);
	}
	if (chunk->after != incoming->position.length)
		return;
	core->pending.send |= node_bit(from);
	log_commit(incoming, report->log.committed);
	if (incoming->bytes + chunk->bytes > LOG_BYTES_MAX) {
		log_empty(incoming, 0); /* it holds what the coordinator has dropped since */
		return;
	}
	memcpy(incoming->entries + incoming->bytes, chunk->entries, chunk->bytes);
	incoming->bytes += chunk->bytes;
	incoming->position.length = chunk->last;
	/* A chunk may be older than the one before it, which lacks what was superseded meanwhile. */
	if (!chunk->after || core->whole_at < chunk->whole_at)
		core->whole_at = chunk->whole_at;
	if (!chunk->after || core->committed_at < report->log.committed)
		core->committed_at = report->log.committed;
	log_commit(incoming, core->committed_at);
	if (chunk->last >= core->whole_at)
		incoming_adopt(core);
}

static void borrower_report(struct log_core *core, unsigned from, const struct report *report)
{
	struct log_follower *follower = &core->followers[from];

	core->borrowers &= ~node_bit(from);
	if (!report_is_of_restarted_replica(report, &core->view, from) ||
	    !log_is_before(report->log.saved, core->saved))
		return;
	core->borrowers |= node_bit(from);
	if (log_is_before(follower->received, report->log.received))
		core->pending.send |= node_bit(from);
	follower->received = report->log.received;
}

/* ---- both ---- */

void log_core_report(struct log_core *core, unsigned from, const struct report *report)
{
	if (core->is_coordinator) {
		follower_report(core, from, report);
		return;
	}
	borrower_report(core, from, report);
	if (is_of_coordinator(core, from, report) && core->log.position.epoch == core->view.epoch)
		log_commit(&core->log, report->log.committed);
}

void log_core_step(struct log_core *core, mono_t now, struct log_out *out)
{
	if (core->is_coordinator)
		coordinate(core, now);
	*out = core->pending;
	core->pending = (struct log_out){ 0 };
	if (core->log.committed > core->told)
		out->committed = core->told = core->log.committed;
}

mono_t log_core_deadline(const struct log_core *core)
{
	mono_t next = MONO_NEVER;

	FOR_EACH_NODE (n, core->view.replicas & ~core->lagging)
		next = mono_min(next, core->followers[n].lags_at);
	return next;
}
