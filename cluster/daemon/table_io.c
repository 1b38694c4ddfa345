/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * table_io.c - the part of clusterd that lets packaged read and write its keys of the log.
 *
 * Caller: the list of parts. The version of the table is the index of its newest entry. A write names the version and the
 * view from which it was worked out, and is refused if either has changed. failover/plan_core_turn.h rests on that.
 */
#include <stdlib.h>

#include "cluster/client/table_page.h"
#include "cluster/daemon/clusterd.h"
#include "cluster/daemon/memory_io.h"
#include "host/clock.h"

enum { ABSENT_MS = 5000 }; /* without a reader; then the others plan without this node */

static_assert((int)TABLE_VALUE_MAX == (int)LOG_VALUE_MAX,
	      "an entry of the table is one of the log");

static struct {
	struct rpc_call *call;
	mono_t seen_at;
	int is_reported; /* the write that says so is under way */
} reader;

static uint8_t page[TABLE_PAGE_BYTES];

static int is_ours(const struct log_entry *entry)
{
	return entry->key >= KEY_TABLE && entry->key < KEY_TABLE + TABLE_KEYS;
}

static uint64_t version_until(const struct log *log, uint64_t index)
{
	struct bytes_in in = bytes_in(log->entries, log->bytes);
	struct log_entry entry;
	uint64_t version = 0;

	while (log_entry_in(&in, &entry) && entry.index <= index)
		if (is_ours(&entry))
			version = entry.index;
	return version;
}

/* ---- reading ---- */

/* A node that keeps an old cluster file starts nothing, so the plan must not wait for it. */
static int takes_nothing_new(const struct clusterd *daemon, unsigned node)
{
	return clusterd_is_paused(daemon, node) ||
	       (node == daemon->self ? daemon->node.keeps_old_config
				     : daemon->node.views.reports[node].keeps_old_config);
}

/* S5: packaged takes proofs and flags from a table that has quorum, so that must never go back in time. It would after a restart
 * on a full disk, which keeps the lease and reads an old file; and under a new coordinator that has not committed all yet.
 * A later log that is all committed counts even so: an override may have cut the history short. */
static int table_has_quorum(const struct clusterd *daemon, uint64_t version)
{
	const struct log *log = &daemon->node.log.log;
	struct memory_shown *shown = &daemon->memory->shown;

	if (!daemon->lease.since || !mono_before(clock_now(), daemon->lease.until) ||
	    daemon->view->epoch < shown->epoch || log->position.epoch < shown->log_epoch)
		return 0;
	if (version < shown->version &&
	    (log->position.epoch == shown->log_epoch || log->committed < log->position.length))
		return 0;
	/* A kill must not pair the new log with a version that it never reaches. */
	shown->version = version;
	atomic_signal_fence(memory_order_seq_cst);
	shown->log_epoch = log->position.epoch;
	shown->epoch = daemon->view->epoch;
	return 1;
}

static json_t *facts_make(const struct clusterd *daemon)
{
	const struct log *log = &daemon->node.log.log;
	const struct view *view = daemon->view;
	const uint64_t version = version_until(log, log->committed);
	json_t *nodes = json_array();

	FOR_EACH_NODE (n, view->members | view->lost)
		json_array_append_new(
			nodes,
			json_pack("{s:i, s:I, s:b, s:i, s:b}", "node", (int)n, "incarnation",
				  (json_int_t)(nodes_have(view->members, n) ? view->incarnations[n]
									    : 0),
				  "lost", nodes_have(view->lost, n), "proven",
				  (int)proof_of(daemon, n).resources, "paused",
				  takes_nothing_new(daemon, n)));
	return json_pack("{s:i, s:I, s:I, s:I, s:I, s:b, s:s?, s:o, s:b, s:b, s:b, s:O*, s:o*}",
			 "self", (int)daemon->self, "epoch", (json_int_t)view->epoch, "log",
			 (json_int_t)log->position.epoch, "version", (json_int_t)version, "since",
			 (json_int_t)daemon->lease.since, "quorate",
			 table_has_quorum(daemon, version), "stop", daemon->lease.stop, "nodes",
			 nodes, "newcomers", clusterd_newcomers(daemon), "idle",
			 daemon->memory->is_idle, "old_config", daemon->node.has_old_config,
			 "unreached", clusterd_unreached(), "missed", clusterd_missed(daemon));
}

static void reader_answer(struct clusterd *daemon)
{
	const struct log *log = &daemon->node.log.log;
	struct bytes_in in = bytes_in(log->entries, log->bytes);
	struct bytes_out out = bytes_out(page, sizeof page);
	json_t *facts, *known;
	struct log_entry entry;
	json_int_t after, last;

	if (!reader.call)
		return;
	facts = facts_make(daemon);
	known = json_object_get(reader.call->request, "facts");
	after = member_number(reader.call->request, "after");
	if (json_equal(facts, known) && after == member_number(facts, "version")) {
		json_decref(facts);
		return;
	}
	/* Another coordinator's log may have gone back in history. */
	if (member_number(known, "log") != member_number(facts, "log") ||
	    after > member_number(facts, "version"))
		after = 0;
	for (last = after; log_entry_in(&in, &entry) && entry.index <= log->committed;) {
		if (!is_ours(&entry) || (json_int_t)entry.index <= after)
			continue;
		if (!table_entry_out(&out, entry.key - KEY_TABLE, entry.value, entry.bytes))
			break;
		last = (json_int_t)entry.index;
	}
	reader.seen_at = clock_now();
	clusterd_call_end(&reader.call,
			  json_pack("{s:o, s:I, s:I, s:o}", "facts", facts, "after", after, "last",
				    last, "entries", table_page_out(page, &out)),
			  NULL);
}

static void get_run(struct clusterd *daemon, struct rpc_call *call)
{
	struct err err;

	if (reader.call) {
		err_set(&err, RC_BUSY, "one packaged is enough", "process %d reads the table",
			reader.call->pid);
		rpc_call_fail(call, &err);
		return;
	}
	clusterd_call_keep(&reader.call, call);
	reader_answer(daemon);
}

/* Then no view is decided without one of those. A dead node must not count: a full disk may keep it in the view for long. */
static int majority_is_steady(const struct clusterd *daemon)
{
	nodes_t steady = node_bit(daemon->self);

	FOR_EACH_NODE (n, daemon->view->replicas)
		if (daemon->node.channels[n].best == CHANNEL_UP)
			steady |= node_bit(n);
	return view_is_quorum(daemon->view, steady, 0);
}

/* S1: in one view nothing is committed before each replica has it. So a replica without a later entry shows that the reader has
 * missed nothing. But a lease outlasts its view: a node that misses heartbeats may have been dropped. */
static void check_run(struct clusterd *daemon, struct rpc_call *call)
{
	const uint64_t version = clusterd_table_version(daemon);
	struct err err;

	if (nodes_have(daemon->view->replicas, daemon->self) && majority_is_steady(daemon) &&
	    (uint64_t)member_number(call->request, "epoch") == daemon->view->epoch &&
	    (uint64_t)member_number(call->request, "version") == version &&
	    table_has_quorum(daemon, version)) {
		rpc_call_ok(call, json_pack("{s:I}", "version", (json_int_t)version));
		return;
	}
	err_set(&err, RC_BUSY, "try again", "the table or the view may have changed");
	rpc_call_fail(call, &err);
}

/* ---- writing ---- */

struct writing {
	struct rpc_call *call;
	uint64_t version;
};

static void written(void *context, int rc)
{
	struct writing *it = context;
	struct err err = { 0 };

	if (rc)
		log_failed(rc, &err);
	clusterd_call_end(&it->call, json_pack("{s:I}", "version", (json_int_t)it->version), &err);
	free(it);
}

/* A writer on the coordinator is faster than any other, and could win for ever. So a node that has lost several times in a
 * row has the next write for itself. That lasts only a moment, for it may not try again. */
static int write_admit(const struct clusterd *daemon, const json_t *request, int is_current)
{
	enum { LOSSES_MAX = 4, RESERVED_MS = 300 };
	static unsigned losses[VIEW_SLOTS], reserved_for;
	static mono_t reserved_until;
	const unsigned node = cluster_conf_node(
		daemon->conf, member_text(json_object_get(request, "as"), "host"));

	if (mono_reached(clock_now(), reserved_until))
		reserved_for = 0;
	if (is_current && (!reserved_for || reserved_for == node)) {
		reserved_for = losses[node] = 0;
		return 1;
	}
	if (reserved_for != node && ++losses[node] >= LOSSES_MAX && !reserved_for) {
		losses[node] = 0;
		reserved_for = node;
		reserved_until = mono_add_ms(clock_now(), RESERVED_MS);
	}
	return 0;
}

static int put_check(const struct clusterd *daemon, const json_t *request, struct bytes_in in,
		     struct err *err)
{
	const int is_current = (uint64_t)member_number(request, "version") ==
			       version_until(&daemon->node.log.log, UINT64_MAX);
	struct table_entry entry;
	size_t count = 0;

	while (table_entry_in(&in, &entry))
		count++;
	if (!count || bytes_left(&in))
		return err_set(err, RC_CONFIG, NULL, "request: \"entries\" makes no sense");
	if (!clusterd_coordinates(daemon))
		return log_failed(RC_STATE, err);
	if ((uint64_t)member_number(request, "epoch") != daemon->view->epoch ||
	    !write_admit(daemon, request, is_current))
		return err_set(err, RC_BUSY, "try again", "the table or the view has changed");
	return 0;
}

static void put_run(struct clusterd *daemon, struct rpc_call *call)
{
	struct bytes_in in = table_page_in(call->request, page);
	struct table_entry entry;
	struct writing *it;
	struct err err;

	if (put_check(daemon, call->request, in, &err)) {
		rpc_call_fail(call, &err);
		return;
	}
	it = calloc(1, sizeof *it);
	if (!it)
		abort();
	clusterd_call_keep(&it->call, call);
	do {
		int rc;

		table_entry_in(&in, &entry);
		it->version = daemon->node.log.log.position.length + 1;
		rc = log_put(daemon, KEY_TABLE + entry.key, entry.value, entry.bytes,
			     bytes_left(&in) ? NULL : written, it);
		if (rc) {
			written(it, rc);
			return;
		}
	} while (bytes_left(&in));
}

/* ---- a node without packaged ---- */

static void absence_written(void *daemon, const json_t *, const struct err *err)
{
	reader.is_reported = 0;
	if (!err)
		clusterd_alarm(daemon, "packaged",
			       &(struct err){ RC_STATE,
					      "packaged does not answer, so this node starts and "
					      "stops no package",
					      "systemctl restart packaged" });
}

static void tick(struct clusterd *daemon, mono_t now)
{
	const struct log *log = &daemon->node.log.log;
	const uint32_t incarnation = daemon->view->incarnations[daemon->self];
	struct bytes_out out = bytes_out(page, sizeof page);
	struct log_entry entry = { 0 };
	uint64_t version;
	struct err err;

	if (reader.call || !reader.seen_at.ns)
		reader.seen_at = now;
	if (mono_diff_ms(reader.seen_at, now) < ABSENT_MS || reader.is_reported ||
	    !daemon->lease.is_held)
		return;
	version = version_until(log, log->committed);
	log_get(daemon, KEY_TABLE + daemon->self, &entry);
	if (!version || table_mode_in(entry.value, entry.bytes, incarnation) == TABLE_ABSENT)
		return;
	table_mode_out(&out, daemon->self, incarnation, TABLE_ABSENT);
	reader.is_reported = clusterd_ask(daemon, "table-put",
					  json_pack("{s:I, s:I, s:o}", "epoch",
						    (json_int_t)daemon->view->epoch, "version",
						    (json_int_t)version, "entries",
						    table_page_out(page, &out)),
					  absence_written, daemon, &err) == 0;
}

uint64_t clusterd_table_version(const struct clusterd *daemon)
{
	return version_until(&daemon->node.log.log, UINT64_MAX);
}

static void status(struct clusterd *daemon, json_t *answer)
{
	json_object_set_new(answer, "packages", json_boolean(clusterd_table_version(daemon) != 0));
}

static const struct clusterd_op ops[] = {
	{ "table-get", get_run, ROLE_ROOT, 0 },
	{ "table-check", check_run, ROLE_ROOT, 0 },
	{ "table-put", put_run, ROLE_ROOT, 1 },
	{ 0 },
};

const struct clusterd_part table_part = {
	.ops = ops, .tick = tick, .changed = reader_answer, .status = status
};
