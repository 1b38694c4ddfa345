/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * event_log_io.c - bring each node's events to all others, through the log; see events.h.
 *
 *  1. A node collects its events until the cluster is calm, and sends them to the coordinator (op `record`).
 *  2. The coordinator puts them into a ring of keys, and answers when they are committed.
 *  3. Each node copies the events of the others from the ring into its file, which lasts much longer.
 *
 * Marks in the file tell the next process how far 1 and 3 have come. In doubt an event is sent or copied again;
 * readers drop doubles.
 */
#include <assert.h>

#include "cluster/events/events.h"
#include "host/clock.h"
#include "host/journal.h"
#include "host/json.h"

enum {
	RING_KEYS = 24,
	PUT_ENTRIES_MAX = 6,
	SEND_MAX = 24,
	UNSENT_MAX = 256,
	CALM_MS = 1000,	       /* without an event; at least MEMBER_TIMEOUT */
	UNREST_MAX_MS = 15000, /* then events are sent although more keep coming */
	ECHO_MS = 600000,      /* so long an event waits that a write to the log may have caused */
};

/* An entry stays until the one that supersedes it is committed. */
static_assert((RING_KEYS + PUT_ENTRIES_MAX) * LOG_CHUNK_MAX <= 24 * 1024, "budget of KEY_EVENTS");

/* What the file says at the start. */
struct recall {
	struct errand errand;
	struct clusterd *daemon;
	json_t *unsent;
	uint64_t copied;
};

static struct {
	int is_recalled, is_putting;
	size_t due; /* so many were unsent when the request under way was made; 0: there is none */
	json_t *unsent;
	size_t dropped;
	uint64_t copied; /* index of the newest entry that is in the file */
	mono_t send_at;
	mono_t calm_at, unrest_ends_at;
	struct rpc_call *call; /* whose entries are being put; NULL if it has gone */
	json_int_t put_us;     /* the stamp of the last event in them */
} relay;

/* ---- the ring ---- */

/* The slot of the newest entry. Its index is 0 if there is none. One pass, for each packet leads here. */
static unsigned ring_newest(const struct clusterd *daemon, uint64_t *index)
{
	const struct log *log = &daemon->node.log.log;
	struct bytes_in in = bytes_in(log->entries, log->bytes);
	struct log_entry entry;
	unsigned newest = 0;

	*index = 0;
	while (log_entry_in(&in, &entry) && entry.index <= log->committed)
		if (entry.key >= KEY_EVENTS && entry.key < KEY_EVENTS + RING_KEYS) {
			*index = entry.index;
			newest = entry.key - KEY_EVENTS;
		}
	return newest;
}

json_t *event_log_read(const struct clusterd *daemon, uint64_t after)
{
	json_t *events = json_array();
	struct log_entry entry;
	uint64_t index;
	const unsigned newest = ring_newest(daemon, &index);

	for (unsigned i = 1; i <= RING_KEYS; i++)
		if (log_get(daemon, KEY_EVENTS + (newest + i) % RING_KEYS, &entry) &&
		    entry.index > after)
			events_unpack(events, entry.value, entry.bytes);
	return events;
}

static void mark_add(const char *name, json_int_t value)
{
	json_t *mark = json_pack("{s:I}", name, value);

	event_file_add(mark);
	json_decref(mark);
}

static void ring_copy(struct clusterd *daemon)
{
	json_t *events, *event;
	uint64_t index;
	size_t i;

	ring_newest(daemon, &index);
	if (!relay.is_recalled || index == 0 || index == relay.copied)
		return;
	/* After an override the log may be a shorter one. */
	events = event_log_read(daemon, index > relay.copied ? relay.copied : 0);
	json_array_foreach (events, i, event) {
		if (!member_is(event, "from", clusterd_name(daemon, daemon->self)))
			event_file_add(event);
	}
	json_decref(events);
	relay.copied = index;
	mark_add("copied", (json_int_t)index);
}

/* A decision or a proof must not find the disks busy with events. */
static int is_calm(const struct clusterd *daemon, mono_t now)
{
	return mono_reached(now, relay.unrest_ends_at) ||
	       (mono_reached(now, relay.calm_at) && !daemon->view->lost);
}

/* ---- the coordinator ---- */

static void record_defer(struct rpc_call *call, int rc)
{
	struct err err;

	err_set(&err, rc, "send them again later", "events: the log does not take them now");
	rpc_call_fail(call, &err);
}

static void record_done(void *, int rc)
{
	struct rpc_call *call = relay.call;

	relay.is_putting = 0;
	relay.call = NULL;
	if (call && rc)
		record_defer(call, rc);
	else if (call)
		rpc_call_ok(call, json_pack("{s:I}", "sent", relay.put_us));
}

static void record_run(struct clusterd *daemon, struct rpc_call *call)
{
	const json_t *events = json_object_get(call->request, "events");
	uint64_t index;
	const unsigned newest = ring_newest(daemon, &index);
	size_t next = 0;
	int rc = 0, is_last = 0;

	if (relay.is_putting || !is_calm(daemon, clock_now())) {
		record_defer(call, RC_BUSY);
		return;
	}
	relay.is_putting = 1;
	clusterd_call_keep(&relay.call, call);
	for (unsigned i = 1; rc == 0 && !is_last; i++) {
		char entry[LOG_VALUE_MAX];
		const size_t bytes = events_pack(events, &next, entry, sizeof entry);

		is_last = i == PUT_ENTRIES_MAX || next == json_array_size(events);
		relay.put_us = member_number(json_array_get(events, next - 1), "boot_us");
		rc = log_put(daemon, KEY_EVENTS + (newest + i) % RING_KEYS, entry, bytes,
			     is_last ? record_done : NULL, NULL);
	}
	if (rc)
		record_done(NULL, rc);
}

/* ---- each node ---- */

/* Takes the event. Returns 1 if an older one had to go. The first and the last of a long story tell the most. */
static unsigned unsent_add(json_t *unsent, json_t *event)
{
	json_array_append_new(unsent, event);
	return json_array_size(unsent) > UNSENT_MAX &&
	       json_array_remove(unsent, UNSENT_MAX / 2) == 0;
}

/* Forget all up to the event that `sent` of the object names. */
static void unsent_trim(json_t *unsent, const json_t *object)
{
	size_t count = json_array_size(unsent);

	while (count > 0 && member_number(json_array_get(unsent, count - 1), "boot_us") !=
				    member_number(object, "sent"))
		count--;
	for (; count > 0; count--)
		json_array_remove(unsent, 0);
}

static void send_done(void *, const json_t *answer, const struct err *err)
{
	const size_t due = relay.due, before = json_array_size(relay.unsent);

	relay.due = 0;
	if (!err) {
		unsent_trim(relay.unsent, answer);
		mark_add("sent", member_number(answer, "sent"));
	}
	if (before - json_array_size(relay.unsent) < due)
		relay.send_at = mono_add_ms(clock_now(), CALM_MS);
}

static void relay_tick(struct clusterd *daemon, mono_t now)
{
	json_t *events;
	struct err err;

	if (!relay.is_recalled || relay.due || json_array_size(relay.unsent) == 0 ||
	    !daemon->lease.is_held || !mono_reached(now, relay.send_at) || !is_calm(daemon, now))
		return;
	events = json_array();
	for (size_t i = 0; i < SEND_MAX && i < json_array_size(relay.unsent); i++)
		json_array_append(events, json_array_get(relay.unsent, i));
	if (clusterd_ask(daemon, "record", json_pack("{s:o}", "events", events), send_done, NULL,
			 &err) != 0)
		return;
	relay.due = json_array_size(relay.unsent);
	relay.send_at = MONO_NEVER;
}

/* A write to the log can cost a slow member its vote. To write that down at once would do so again, for ever. */
static int may_be_echo(const json_t *event)
{
	return member_is(event, "event", "alarm") ||
	       (member_is(event, "event", "view") &&
		json_array_size(json_object_get(event, "joined")) == 0 &&
		json_array_size(json_object_get(event, "left")) == 0 &&
		json_array_size(json_object_get(event, "lost")) == 0);
}

static void relay_event(struct clusterd *daemon, const json_t *event)
{
	const uint32_t member_ms = daemon->conf->member_ms;
	const mono_t now = clock_now();

	relay.dropped += unsent_add(relay.unsent, json_deep_copy(event));
	relay.send_at = mono_min(relay.send_at,
				 mono_add_ms(now, may_be_echo(event) ? ECHO_MS : CALM_MS));
	/* Fencing that fails for ever must not hold events back for ever. */
	if (mono_reached(now, relay.calm_at) && !member_is(event, "event", "fence"))
		relay.unrest_ends_at = mono_add_ms(now, UNREST_MAX_MS);
	relay.calm_at = mono_add_ms(now, member_ms > CALM_MS ? member_ms : CALM_MS);
}

/* ---- what the process before has left ---- */

static int recall_line(void *arg, const char *line, size_t bytes)
{
	struct recall *recall = arg;
	json_t *object = line ? json_loadb(line, bytes, 0, NULL) : NULL;

	if (event_is_whole(object)) {
		if (member_is(object, "from", clusterd_name(recall->daemon, recall->daemon->self)))
			unsent_add(recall->unsent, json_incref(object));
	} else if (json_object_get(object, "sent")) {
		unsent_trim(recall->unsent, object);
	} else if (json_object_get(object, "copied")) {
		recall->copied = (uint64_t)member_number(object, "copied");
	}
	json_decref(object);
	return 0;
}

static void recall_work(struct errand *errand)
{
	char path[PATH_MAX];
	struct err err;

	if (journal_read(cluster_file_path(path, EVENT_FILE), EVENT_LINE_MAX, recall_line, errand,
			 &err) != 0)
		daemon_log(DAEMON_WARN, "earlier events: %s; %s", err.text, err.next);
}

static void recall_done(struct errand *errand)
{
	struct recall *recall = (struct recall *)errand;
	json_t *event;
	size_t i;

	json_array_foreach (relay.unsent, i, event) {
		relay.dropped += unsent_add(recall->unsent, json_incref(event));
	}
	json_decref(relay.unsent);
	relay.unsent = recall->unsent;
	relay.copied = recall->copied;
	relay.is_recalled = 1;
	ring_copy(recall->daemon);
}

static int relay_begin(struct clusterd *daemon, struct err *err)
{
	static struct recall recall = { .errand = { recall_work, recall_done } };

	recall.daemon = daemon;
	recall.unsent = json_array();
	relay.unsent = json_array();
	return event_file_then(&recall.errand, err);
}

static void relay_status(struct clusterd *, json_t *status)
{
	events_status_add(status, json_pack("{s:I, s:I}", "unsent",
					    (json_int_t)json_array_size(relay.unsent),
					    "log_dropped", (json_int_t)relay.dropped));
}

static const struct clusterd_op ops[] = {
	{ "record", record_run, ROLE_ROOT, 1 },
	{ 0 },
};

const struct clusterd_part event_log_part = {
	.ops = ops,
	.begin = relay_begin,
	.tick = relay_tick,
	.changed = ring_copy,
	.event = relay_event,
	.status = relay_status,
};
