/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * dispatch.c - one node of a cluster; see dispatch.h.
 */
#include "cluster/dispatch.h"

#include "base/rc.h"
#include "base/timing_cluster.h"
#include "base/timing_peer.h"
#include "cluster/dispatch_paxos.h"

#define TELL(node, ...) (node)->ops->tell((node)->context, &(struct dispatch_news){ __VA_ARGS__ })

static uint32_t beat_ms(const struct dispatch *node)
{
	return view_core_beat_ms(&node->views);
}

/* S5: the next start need not prove the end of an incarnation that has halted. A view may name it only after that. */
static void stop_record(struct dispatch *node)
{
	const struct report *own = &node->views.reports[node->self];
	const uint32_t named = node->views.view.incarnations[node->self];

	if (report_answers_for(own, named))
		store_core_stopped(&node->store, own->incarnation, named);
}

/* A decided view is accepted from anyone. A quorum is needed to claim, not to learn. */
static void view_learn(struct dispatch *node, const struct view *view)
{
	int is_coordinator;

	if (view->epoch <= node->views.view.epoch)
		return;
	/* A decree that is being saved cannot be taken back. */
	if (node->views.has_decreed && view != &node->store.image.view)
		return;
	view_core_view(&node->views, view);
	is_coordinator = view_core_is_coordinator(&node->views);
	store_core_view(&node->store, view);
	if (node->views.reports[node->self].state == NODE_LEAVING)
		stop_record(node);
	log_core_view(&node->log, view, is_coordinator);
	takeover_core_view(&node->takeover, node->now, view, is_coordinator);
	arbiter_core_view(&node->arbiters, node->now, view);
	node->paxos.is_running = 0;
	if (is_coordinator)
		dispatch_paxos_prepare(node);
	TELL(node, .kind = DISPATCH_VIEW, .view = view);
}

static void diverged_tell(struct dispatch *node, unsigned peer)
{
	if (nodes_have(node->diverged, peer))
		return;
	node->diverged |= node_bit(peer);
	TELL(node, .kind = DISPATCH_DIVERGED, .peer = peer);
}

/* After an override two histories may exist, and their epochs do not tell which one counts. A node that
 * has a part in one never changes to the other. */
static void view_offered(struct dispatch *node, unsigned from, const struct view *view)
{
	const struct view *own = &node->views.view;
	int has_part = report_answers_for(&node->views.reports[node->self],
					  own->incarnations[node->self]) ||
		       view_names_store(own, node->self, node->store.image.version.identity);

	if (view->epoch <= own->epoch || !has_part || view_descends(view, own->epoch))
		view_learn(node, view);
	else
		diverged_tell(node, from);
}

static int is_of_other_era(const struct dispatch *node, const struct report *report)
{
	return report->epoch && !view_same_era(report->epoch, node->views.view.epoch);
}

/* ---- one step of each core ---- */

static enum channel_verdict channel_step(struct dispatch *node, unsigned peer, unsigned channel,
					 const struct message_head *head)
{
	const struct channel_event event = { .now = node->now, .head = head, .channel = channel };
	struct channel_core *core = &node->channels[peer];
	struct channel_out out;

	channel_core_step(core, &event, &out);
	if (out.reply)
		node->send |= node_bit(peer);
	for (unsigned c = 0; out.changed >> c; c++)
		if (out.changed >> c & 1)
			TELL(node, .kind = DISPATCH_CHANNEL,
			     .channel = { peer, c, core->channels[c].state });
	node->is_unsettled |= out.changed || out.reply || out.verdict != CHANNEL_IGNORE;
	return out.verdict;
}

static void log_step(struct dispatch *node)
{
	struct log_out out;

	log_core_step(&node->log, node->now, &out);
	node->send |= out.send;
	if (out.save)
		store_core_touch(&node->store);
	if (out.committed)
		TELL(node, .kind = DISPATCH_COMMITTED, .log = &node->log.log);
}

static void store_facts_gather(const struct dispatch *node, struct store_facts *facts)
{
	facts->witnesses = view_core_witnesses(&node->views);
	facts->alive = node->on_disk | node->garbled;
	facts->is_outrun = node->is_outrun && !node->views.declared_off &&
			   node->views.request.kind != VIEW_OVERRIDE;
	facts->arbiters_vouch = arbiter_core_vouches(&node->arbiters, &node->views.view);
	facts->hears_other_era = mono_before(node->now, node->foreign_until);
	FOR_EACH_NODE (n, node->peers)
		if (node->channels[n].best != CHANNEL_DOWN)
			facts->hears_other_era |= is_of_other_era(node, &node->views.reports[n]);
}

static void store_step(struct dispatch *node)
{
	struct store_facts facts = { 0 };
	struct store_answer answer;
	struct store_out out;

	if (!node->store.is_trusted)
		store_facts_gather(node, &facts);
	store_core_step(&node->store, node->now, &facts, &out);
	node->send |= out.answers;
	if (out.save) {
		log_core_saving(&node->log);
		node->ops->save(
			node->context, node->file,
			member_out(node->file, node->self, &node->store.image, &node->log.log));
	}
	if (store_core_answer(&node->store, node->self, &answer))
		dispatch_paxos_answer(node, &answer);
	if (node->awaited != node->store.awaited) {
		node->awaited = node->store.awaited;
		TELL(node, .kind = DISPATCH_WAITING, .awaited = node->awaited);
	}
}

static void view_facts_gather(const struct dispatch *node, struct view_facts *facts)
{
	const struct view *view = &node->views.view;
	const struct arbiter_core *arbiters = &node->arbiters;

	*facts = (struct view_facts){
		.now = node->now,
		.beat_at = node->beat_at,
		.woke_late = node->woke_late,
		.stalled = node->stalled,
		.on_disk = node->on_disk,
		.garbled = node->garbled,
		.is_unplugged = node->is_unplugged,
		.is_halting = node->is_halting,
		.keeps_old_config = node->keeps_old_config,
		.runs_by_hand = node->runs_by_hand,
		.addresses_kept_until = node->addresses_kept_until,
		.removed = node->removed,
		.lagging = node->log.lagging,
		.ended = node->takeover.ended,
		.has_power = node->takeover.config.has_power,
		.drain_ms = timing_stretch_ms(node->takeover.config.drain_ms,
					      node->takeover.config.drift_ppm),
		.is_saving = node->store.is_saving,
		.arbiters_working = arbiter_core_working(arbiters, &view->settings),
		.wanted_working = arbiter_core_working(arbiters, view_core_wanted(&node->views)),
		.arbiters_epoch = arbiter_core_highest(arbiters),
		.store = store_core_report(&node->store, view->epoch),
		.log = log_core_own_report(&node->log),
	};
	FOR_EACH_NODE (n, node->peers) {
		if (node->channels[n].best != CHANNEL_DOWN)
			facts->heard |= node_bit(n);
		if (node->channels[n].best == CHANNEL_UP)
			facts->steady |= node_bit(n);
		if (node->store.saved.generation < node->heard_in[n])
			facts->untried |= node_bit(n);
	}
}

static void view_step(struct dispatch *node)
{
	nodes_t declared_off = node->views.declared_off;
	struct view_facts facts;
	struct view_out out;
	unsigned lender;

	view_facts_gather(node, &facts);
	view_core_step(&node->views, &facts, &out);
	node->is_unsettled |= node->views.declared_off != declared_off;
	lender = view_core_lender(&node->views, facts.heard);
	log_core_borrow(&node->log, lender, node->views.reports[lender].incarnation);
	for (size_t i = 0; i < out.count; i++) {
		const struct view_action *action = &out.actions[i];

		switch (action->kind) {
		case VIEW_CLAIM:
			log_core_freeze(&node->log); /* rule 1 */
			dispatch_paxos_claim(node, &node->views.proposal);
			break;
		case VIEW_CANCEL:
			dispatch_paxos_cancel(node);
			break;
		case VIEW_DECREE:
			node->paxos.is_running = 0;
			store_core_view(&node->store, &node->views.proposal);
			node->is_unsettled = 1;
			break;
		case VIEW_ASK:
			node->ask |= action->nodes;
			break;
		default:
			TELL(node, .kind = DISPATCH_MEMBERSHIP, .membership = action);
		}
	}
}

static void takeover_step(struct dispatch *node)
{
	nodes_t ended = node->takeover.ended;
	struct takeover_out out;

	takeover_core_step(&node->takeover, node->now,
			   node->views.is_quorate && !node->has_old_config, &out);
	for (size_t i = 0; i < out.count; i++) {
		if (out.actions[i].kind == TAKEOVER_ASK)
			node->ops->fence(node->context, &out.actions[i]);
		else
			TELL(node, .kind = DISPATCH_PROVEN, .proof = &out.actions[i]);
	}
	node->is_unsettled |= node->takeover.ended != ended;
}

static int members_answer(const struct dispatch *node)
{
	FOR_EACH_NODE (n, node->views.view.members & ~node_bit(node->self))
		if (node->channels[n].best != CHANNEL_UP)
			return 0;
	return 1;
}

static void arbiter_step(struct dispatch *node)
{
	const struct view *view = &node->views.view;
	const struct arbiter_facts facts = {
		.now = node->now,
		.view = view,
		.wanted = view_core_wanted(&node->views),
		.own = store_core_own_block(&node->store, view->epoch),
		.is_recorded = node->views.is_recorded,
		.is_calm = members_answer(node),
	};
	struct arbiter_out out;

	arbiter_core_step(&node->arbiters, &facts, &out);
	for (size_t i = 0; i < out.count; i++) {
		const struct arbiter_action *action = &out.actions[i];
		struct paxos_block block;

		if (action->kind == ARBITER_WRITE) {
			store_block_expand(action->block, view, &block);
			node->ops->arbiter(node->context, action->identity, &block);
		} else if (action->kind == ARBITER_READ) {
			node->ops->arbiter(node->context, action->identity, NULL);
		} else {
			TELL(node, .kind = DISPATCH_ARBITER, .arbiter = action);
		}
	}
}

/* ---- messages ---- */

static void message_send(struct dispatch *node, unsigned to, struct message *message)
{
	uint8_t data[MESSAGE_BYTES_MAX];

	message->head.serial = ++node->serial;
	node->ops->send(node->context, to, data, peer_message_out(data, message));
}

/* Our report, and all that the peer still lacks. */
static void peer_send(struct dispatch *node, unsigned to)
{
	const struct store_request *request = dispatch_paxos_request(node, to);
	const struct view_core *views = &node->views;
	struct message message;

	message.head = (struct message_head){ .incarnation = views->config.incarnation,
					      .beat = node->beat,
					      .stamp = node->now,
					      .wants_reply = (uint8_t)nodes_have(node->ask, to) };
	channel_core_echo(&node->channels[to], &message.head);
	message.report = views->reports[node->self];
	message.witnessed = node->store.image.witnessed[to];
	message.parts = 0;
	if (node->channels[to].best == CHANNEL_DOWN) {
		message_send(node, to, &message);
		return;
	}
	if (views->reports[to].epoch < views->view.epoch) {
		message.parts |= MESSAGE_VIEW;
		message.view = views->view;
	}
	if (request) {
		message.parts |= MESSAGE_REQUEST;
		message.request = *request;
	}
	if (store_core_answer(&node->store, to, &message.answer))
		message.parts |= MESSAGE_ANSWER;
	if (log_core_next_chunk(&node->log, to, &message.chunk)) {
		/* A heartbeat does not rely on a chunk: a path may lose large packets alone. */
		if (message.parts & ~MESSAGE_VIEW || node->beat_at.ns == node->now.ns)
			message_send(node, to, &message);
		message.parts = (message.parts & MESSAGE_VIEW) | MESSAGE_CHUNK;
	}
	message_send(node, to, &message);
}

/* Is there a change that should not wait for the next heartbeat? A node that leaves waits to hear that the view is saved. */
static int is_news(const struct report *a, const struct report *b)
{
	return a->epoch != b->epoch || a->state != b->state || a->suspects != b->suspects ||
	       a->declared_off != b->declared_off || a->store.is_trusted != b->store.is_trusted ||
	       a->store.is_slow != b->store.is_slow ||
	       a->store.version.epoch != b->store.version.epoch;
}

static void peers_send(struct dispatch *node)
{
	const struct report *report = &node->views.reports[node->self];

	if (is_news(report, &node->sent)) {
		node->sent = *report;
		node->send = node->peers;
	}
	FOR_EACH_NODE (n, (node->send | node->ask) & node->peers)
		peer_send(node, n);
	node->send = node->ask = 0;
}

/* An idle store does not notice that its disk is full. A claim would then wait in it, and admit the newcomer when that has
 * long gone. So each newcomer costs one save first. */
static void newcomer_notice(struct dispatch *node, unsigned from, const struct report *report)
{
	const struct view *view = &node->views.view;

	if (report->incarnation == node->views.reports[from].incarnation ||
	    nodes_have(view->members, from) || !nodes_have(view->replicas, node->self))
		return;
	node->heard_in[from] = node->store.image.version.generation + 1;
	store_core_touch(&node->store);
}

static void message_take(struct dispatch *node, unsigned from, const struct message *message,
			 int is_newest)
{
	const struct report *report = &message->report;

	if (message->parts & MESSAGE_VIEW)
		view_offered(node, from, &message->view);
	if (!is_of_other_era(node, report))
		node->diverged &= ~node_bit(from);
	if (is_newest) {
		int vouches = message->head.knows_receiver && !is_of_other_era(node, report) &&
			      report->epoch <= node->views.view.epoch;

		store_core_heard(&node->store, from, &report->store.version,
				 vouches ? &message->witnessed : NULL);
		newcomer_notice(node, from, report);
		view_core_report(&node->views, node->now, from, report, message->head.echo);
		log_core_report(&node->log, from, report);
	}
	/* Rule 3: what was sent in an earlier view is void. */
	if (report->epoch != node->views.view.epoch)
		return;
	if (message->parts & MESSAGE_REQUEST)
		store_core_request(&node->store, from, report->epoch, &message->request);
	if (message->parts & MESSAGE_ANSWER)
		dispatch_paxos_answer(node, &message->answer);
	if (message->parts & MESSAGE_CHUNK)
		log_core_chunk(&node->log, from, report, &message->chunk);
}

/* ---- before and after each event ---- */

/* Returns 0 if this incarnation has ended. */
static int event_begin(struct dispatch *node, mono_t now)
{
	const uint32_t member_ms = node->views.config.member_ms;

	node->now = now;
	node->woke_late = mono_reached(now, mono_add_ms(node->deadline, beat_ms(node)));
	if (mono_before(now, node->deadline))
		return !node->has_ended;
	node->is_unsettled = 1;
	FOR_EACH_NODE (n, node->peers)
		channel_step(node, n, 0, NULL);
	if (mono_reached(now, mono_add_ms(node->beat_at, beat_ms(node)))) {
		node->beat++;
		node->beat_at = now;
		if (beat_ms(node) < timing_beat_ms(member_ms) ||
		    (node->has_addresses && timing_address_needs_replies(member_ms)))
			node->ask = node->peers;
		node->send = node->peers;
		/* While MEMBER_TIMEOUT is being changed, a peer may beat too seldom for ours. */
		FOR_EACH_NODE (n, node->peers)
			if (node->channels[n].best == CHANNEL_DEGRADED)
				node->ask |= node_bit(n);
	}
	dispatch_paxos_tick(node);
	return 1;
}

static mono_t deadline_of_all(const struct dispatch *node)
{
	mono_t next = mono_add_ms(node->beat_at, beat_ms(node));

	FOR_EACH_NODE (n, node->peers)
		next = mono_min(next, channel_core_deadline(&node->channels[n]));
	next = mono_min(next, log_core_deadline(&node->log));
	next = mono_min(next, store_core_deadline(&node->store));
	next = mono_min(next, view_core_deadline(&node->views));
	next = mono_min(next, takeover_core_deadline(&node->takeover));
	next = mono_min(next, arbiter_core_deadline(&node->arbiters));
	return mono_min(next, dispatch_paxos_deadline(node));
}

static void event_end(struct dispatch *node)
{
	/* An operator's word grows stale. It must not take effect when a full disk has room again. */
	if (node->store.is_rolled_back || (node->views.has_decreed && node->store.is_slow)) {
		node->has_ended = 1;
		node->deadline = MONO_NEVER;
		TELL(node,
		     .kind = node->store.is_rolled_back ? DISPATCH_ROLLED_BACK : DISPATCH_UNSAVED);
		return;
	}
	do {
		node->is_unsettled = 0;
		log_step(node);
		store_step(node);
		view_step(node);
		takeover_step(node);
		arbiter_step(node);
	} while (node->is_unsettled);
	peers_send(node);
	node->deadline = deadline_of_all(node);
}

/* ---- events ---- */

int dispatch_start(struct dispatch *node, mono_t now, const struct dispatch_config *config,
		   const struct dispatch_ops *ops, void *context, const uint8_t *file, size_t bytes)
{
	const struct view_config *own = &config->view;
	struct store_image image;
	int rc = member_in(file, bytes, own->self, &image, &node->log.log);

	if (rc && rc != RC_PROTOCOL)
		return rc;
	if (rc) {
		image = (struct store_image){ .version.identity = config->new_store };
		memset(&node->log.log, 0, offsetof(struct log, entries));
	}
	memset(node, 0, offsetof(struct dispatch, log));
	node->ops = ops;
	node->context = context;
	node->self = own->self;
	node->send = node->peers = own->nodes & ~node_bit(own->self);
	node->now = node->beat_at = node->foreign_until = now;
	FOR_EACH_NODE (n, node->peers)
		channel_core_init(&node->channels[n], own->incarnation, config->channels,
				  own->member_ms);
	view_core_init(&node->views, now, own);
	store_core_init(&node->store, now, own->self, &image, own->member_ms, own->auto_start_ms);
	store_core_resume(&node->store, &config->trusted);
	arbiter_core_init(&node->arbiters, own->self, own->member_ms);
	takeover_core_init(&node->takeover, &config->takeover, own->member_ms);
	log_core_init(&node->log, own->self, own->member_ms);
	log_core_recall(&node->log, config->committed);
	if (rc && bytes)
		TELL(node, .kind = DISPATCH_TORN);
	view_learn(node, &image.view);
	event_end(node);
	return 0;
}

/* The next daemon would know neither of an operator's word nor of a better log. */
struct store_version dispatch_trusted(const struct dispatch *node)
{
	if (node->store.is_trusted && !node->views.reports[node->self].needs_era &&
	    !view_core_better_logs(&node->views, node->self))
		return node->store.saved;
	return (struct store_version){ 0 };
}

mono_t dispatch_deadline(const struct dispatch *node)
{
	return node->deadline;
}

void dispatch_tick(struct dispatch *node, mono_t now)
{
	if (event_begin(node, now))
		event_end(node);
}

/* S12: a peer has heard this incarnation at a moment that is yet to come. So the machine was set back. */
static void rollback_notice(struct dispatch *node, const struct message_head *head)
{
	if (head->echo_incarnation == node->views.config.incarnation &&
	    mono_before(node->now, head->echo))
		node->is_unsettled = node->store.is_rolled_back = 1;
}

int dispatch_receive(struct dispatch *node, mono_t now, unsigned from, unsigned channel,
		     const uint8_t *data, size_t bytes)
{
	enum channel_verdict verdict = CHANNEL_IGNORE;
	struct message message;
	int rc = peer_message_in(data, bytes, &message);

	if (from > VIEW_NODES_MAX || !nodes_have(node->peers, from))
		return RC_CONFIG;
	if (rc || !event_begin(node, now))
		return rc;
	/* S12: its epochs say nothing about ours. So it counts as silent, and is answered nothing. */
	if (view_is_foreign(&node->views.view, message.report.epoch, message.report.creation)) {
		node->foreign_until = mono_add_ms(now, node->views.config.member_ms);
		diverged_tell(node, from);
	} else {
		takeover_core_heard(&node->takeover, now, from);
		rollback_notice(node, &message.head);
		verdict = channel_step(node, from, channel, &message.head);
	}
	if (verdict != CHANNEL_IGNORE)
		message_take(node, from, &message, verdict == CHANNEL_NEWEST);
	/* The copy from a second channel changes nothing, and only puts deadlines off. */
	if (node->is_unsettled)
		event_end(node);
	else
		node->deadline = deadline_of_all(node);
	return 0;
}

void dispatch_saved(struct dispatch *node, mono_t now, int rc)
{
	if (!event_begin(node, now))
		return;
	store_core_saved(&node->store, now, rc);
	if (rc == 0)
		log_core_saved(&node->log);
	if (node->store.saved.epoch == node->store.image.view.epoch)
		view_learn(node, &node->store.image.view);
	event_end(node);
}

void dispatch_arbiter_done(struct dispatch *node, mono_t now, uint64_t identity, int rc,
			   const struct paxos_block *blocks)
{
	struct arbiter_news news;

	if (!event_begin(node, now))
		return;
	arbiter_core_done(&node->arbiters, now, &node->views.view, identity, rc, blocks, &news);
	store_core_outrun(&node->store, news.own_epoch);
	dispatch_paxos_answer(node, &news.answer);
	view_learn(node, &news.view);
	event_end(node);
}

void dispatch_fence_done(struct dispatch *node, mono_t now, uint64_t token, enum power_proof proof)
{
	if (!event_begin(node, now))
		return;
	takeover_core_answer(&node->takeover, now, token, proof);
	event_end(node);
}

void dispatch_fence_unreserved(struct dispatch *node, mono_t now, uint64_t token)
{
	if (!event_begin(node, now))
		return;
	takeover_core_unreserved(&node->takeover, token);
	event_end(node);
}

int dispatch_append(struct dispatch *node, mono_t now, struct log_entry *entry)
{
	int rc = RC_STATE;

	if (!event_begin(node, now))
		return rc;
	if (node->views.is_quorate && mono_before(now, node->views.lease_until))
		rc = log_core_append(&node->log, entry);
	event_end(node);
	return rc;
}

void dispatch_stalled(struct dispatch *node, mono_t now, nodes_t stalled)
{
	node->stalled = stalled;
	dispatch_tick(node, now);
}

void dispatch_rival(struct dispatch *node, mono_t now, unsigned rival, int is_certain)
{
	takeover_core_rival(&node->takeover, now, &node->views.view, rival, is_certain);
	dispatch_tick(node, now);
}

void dispatch_first_settings(struct dispatch *node, const struct view_settings *settings)
{
	if (node->views.request.kind == VIEW_NO_REQUEST)
		node->views.config.settings = *settings;
}

int dispatch_request(struct dispatch *node, mono_t now, const struct view_request *request)
{
	int rc;

	if (!event_begin(node, now))
		return RC_STATE;
	rc = view_core_request(&node->views, now, request);
	event_end(node);
	return rc;
}

int dispatch_confirm(struct dispatch *node, mono_t now, uint64_t epoch, unsigned lost)
{
	int rc;

	if (!event_begin(node, now))
		return RC_STATE;
	rc = takeover_core_operator(&node->takeover, now, epoch, lost);
	event_end(node);
	return rc;
}

void dispatch_leave(struct dispatch *node, mono_t now)
{
	if (!event_begin(node, now))
		return;
	view_core_leave(&node->views, now);
	stop_record(node);
	event_end(node);
}
