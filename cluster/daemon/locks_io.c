/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * locks_io.c - the part of clusterd that lets the named locks of lockd rest on the lease (S8).
 *
 * Caller: the list of parts. It tells lockd of view, lease and proofs, and attaches it as a dependant while it holds
 * or wants a lock. lockd/locks/lock_core_view.h and lock_view_io.c prove that this is safe.
 *
 * Locks on different lock disks do not exclude each other, and a command outlives its lock disk. So a node takes a
 * lock only on disks that are arbiters of its view, on which it has seen every member write, and which hold a record
 * of every lost node. Each member also confirms them (same_disks_io.h). A lockd that comes to other disks keeps no command.
 * What it has seen counts only within one watch: while this node stays a member, and the view keeps its arbiters.
 */
#include "base/timing_cluster.h"
#include "cluster/daemon/clusterd.h"
#include "cluster/daemon/memory_io.h"
#include "cluster/daemon/node_io.h"
#include "cluster/daemon/same_disks_io.h"
#include "host/clock.h"
#include "host/json.h"
#include "lockd/client/lockd_client_io.h"

#define DEPENDANT "lockd"

enum { UNREACHED_MS = 5000 }; /* a shorter absence of disks changes no plan */
enum { DISKS_BYTES = 8 * CLUSTER_NODES_MAX };

static struct {
	struct rpc_link link;
	int is_asking;
	mono_t asked_at;
	int is_due;	       /* ask, also if there is nothing new to tell */
	int is_refused;	       /* the alarm is raised */
	json_t *told, *answer; /* the last ones on this connection; NULL: none */
	json_int_t watch;      /* of that answer */
	json_int_t disks;      /* their id, in the last answer of any lockd; 0: none */
	nodes_t matched;       /* in that watch their heartbeat has been of the boot that we hear */
} locks;

static struct {
	json_t *since; /* for each key of lockd's "unreached": when it came, in ns */
	json_t *lasting;
	json_t *reported; /* the locks whose last "disk" event says "down" */
} unreached;

/* ---- what lockd is told ---- */

/* Why commands must end; NULL: they may run. */
static const char *stop_reason(const struct clusterd *daemon)
{
	const char *stop = daemon->lease.stop;

	if (daemon->state == CLUSTERD_HALTED || (stop && strcmp(stop, "halt") == 0))
		return "this node halts";
	if (stop && strcmp(stop, "evicted") == 0)
		return "the cluster goes on without this node";
	if (stop || !daemon->lease.since)
		return "this node has no quorum";
	return NULL;
}

/* In a halt the lease is still renewed. So packages stop first, in their own time and order. */
static int must_stop(const struct clusterd *daemon)
{
	const char *stop = daemon->lease.stop;

	if (stop && strcmp(stop, "halt") == 0 && lease_is_attached(daemon, "packaged"))
		return 0;
	return stop_reason(daemon) != NULL;
}

/* S12: while a disk is not read, another history may come to use it. One that shows such a history counts as failed.
 * That history needs most of the disks, and so do we. */
static int has_disks_of_view(const struct clusterd *daemon)
{
	unsigned count = 0;

	for (unsigned a = 0; a < daemon->conf->arbiters_count; a++)
		for (unsigned v = 0; v < view_arbiters(&daemon->view->settings); v++)
			count += daemon->arbiters[a].conf->kind == CLUSTER_DISK &&
				 !daemon->arbiters[a].is_in_doubt &&
				 daemon->arbiters[a].health == ARBITER_GOOD &&
				 daemon->arbiters[a].identity == daemon->view->settings.arbiters[v];
	return 2 * count > daemon->conf->disks_count;
}

static uint64_t arbiters_sum(const struct view *view)
{
	uint64_t sum = 0;

	for (unsigned a = 0; a < VIEW_ARBITERS_MAX; a++)
		sum += view->settings.arbiters[a];
	return sum;
}

static json_int_t watch_of(const struct clusterd *daemon)
{
	return (json_int_t)((arbiters_sum(daemon->view) + daemon->lease.since) & INT64_MAX);
}

/* A copy that was rebound keeps the id that lockd tells, but is another arbiter. */
static json_int_t disks_id(const struct clusterd *daemon)
{
	return locks.disks ^ (json_int_t)arbiters_sum(daemon->view);
}

/* An entry that is not committed yet is just as true. */
static void disks_recall(const struct clusterd *daemon, json_int_t ids[VIEW_SLOTS])
{
	struct log_entry entry;
	struct bytes_in in;

	memset(ids, 0, VIEW_SLOTS * sizeof *ids);
	if (!log_get_until(daemon, KEY_DISKS, UINT64_MAX, &entry) || entry.bytes < DISKS_BYTES)
		return;
	in = bytes_in(entry.value, entry.bytes);
	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++)
		ids[n] = (json_int_t)bytes_get64(&in);
}

/* The disks have changed under these lost nodes, so whoever writes in their slots is another.
 * The log also knows what happened before this node's boot. */
static nodes_t stranded_nodes(const struct clusterd *daemon)
{
	nodes_t nodes = daemon->memory->unseen & daemon->view->lost;
	json_int_t ids[VIEW_SLOTS];

	if (!daemon->view->lost)
		return nodes;
	disks_recall(daemon, ids);
	FOR_EACH_NODE (n, daemon->view->lost)
		if (ids[n] && ids[n] != disks_id(daemon))
			nodes |= node_bit(n);
	return nodes;
}

/* S12: a copy of a node, or a removed one that had its number, may write in its slot. */
static nodes_t doubtful_nodes(const struct clusterd *daemon)
{
	return member_number(locks.answer, "seen") & ~locks.matched & ~node_bit(daemon->self) &
	       daemon->view->members;
}

static void boots_match(const struct clusterd *daemon)
{
	const json_t *boots = json_object_get(locks.answer, "boots");

	/* What a lockd has seen on other disks says nothing of these. */
	if (locks.disks && locks.disks != member_number(locks.answer, "cluster")) {
		locks.matched = 0;
		daemon->memory->unseen = daemon->conf->node_set;
	}
	locks.disks = member_number(locks.answer, "cluster");
	/* An older lockd tells none. */
	FOR_EACH_NODE (n, (nodes_t)member_number(locks.answer, "seen"))
		if (!boots || json_integer_value(json_array_get(boots, n - 1)) == daemon->boots[n])
			locks.matched |= node_bit(n);
}

static nodes_t seen_nodes(const struct clusterd *daemon)
{
	return locks.watch == watch_of(daemon)
		       ? member_number(locks.answer, "seen") & ~doubtful_nodes(daemon)
		       : 0;
}

static nodes_t unconfirmed_members(const struct clusterd *daemon)
{
	return daemon->view->members & ~node_bit(daemon->self) & ~daemon->memory->confirmed;
}

static nodes_t seen_members(const struct clusterd *daemon)
{
	return seen_nodes(daemon) & daemon->view->members & ~daemon->view->lost &
	       ~unconfirmed_members(daemon);
}

/* If the log does not take it, the next answer of lockd tries again. */
static void disks_log(struct clusterd *daemon)
{
	const nodes_t seen = seen_members(daemon);
	uint8_t value[DISKS_BYTES];
	struct bytes_out out = bytes_out(value, sizeof value);
	json_int_t ids[VIEW_SLOTS];
	int is_new = 0;

	disks_recall(daemon, ids);
	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++) {
		is_new |= nodes_have(seen, n) && ids[n] != disks_id(daemon);
		bytes_put64(&out, (uint64_t)(nodes_have(seen, n) ? disks_id(daemon) : ids[n]));
	}
	if (is_new)
		log_put(daemon, KEY_DISKS, value, sizeof value, NULL, NULL);
}

/* S12: the view may return to a former disk, which has old records of all nodes. */
static void news(struct clusterd *daemon, const struct dispatch_news *it)
{
	struct memory *memory = daemon->memory;

	if (it->kind != DISPATCH_VIEW)
		return;
	if (memory->arbiters && memory->arbiters != arbiters_sum(it->view))
		memory->unseen = daemon->conf->node_set;
	memory->arbiters = arbiters_sum(it->view);
}

/* Why no command may start; NULL: one may. */
static json_t *closed_json(const struct clusterd *daemon)
{
	const struct view *view = daemon->view;
	const nodes_t found = member_number(locks.answer, "found");
	const nodes_t needed = view->members | (view->lost & ~found);
	const nodes_t unseen = (needed & ~seen_nodes(daemon)) | stranded_nodes(daemon);
	struct clusterd_list list;

	if (stop_reason(daemon))
		return json_string(stop_reason(daemon));
	if (nodes_have(view->lost, daemon->self))
		return json_string("the end of this node's former boot is not proven yet");
	if (clusterd_is_paused(daemon, daemon->self))
		return json_string("this node is paused");
	if (daemon->node.has_old_config)
		return json_string("this node has not taken the new configuration yet");
	/* Without a vote it may have missed a pause or a new configuration. */
	if (!nodes_have(view->replicas, daemon->self) && !log_is_current(daemon))
		return json_string("this node lacks a part of the log");
	if (!has_disks_of_view(daemon))
		return json_string("the lock disk does not answer, or is not known yet to be that "
				   "of the cluster, as after a crash");
	if (daemon->rivals & ~view->members)
		return json_sprintf("%.100s runs in a cluster without this node",
				    clusterd_list(daemon, daemon->rivals & ~view->members, &list));
	if (unseen)
		return json_sprintf("the lock disk shows no lockd of %.100s yet",
				    clusterd_list(daemon, unseen, &list));
	if (unconfirmed_members(daemon))
		return json_sprintf("%.100s has not confirmed that it uses this lock disk",
				    clusterd_list(daemon, unconfirmed_members(daemon), &list));
	return NULL;
}

static json_t *proofs_json(const struct clusterd *daemon)
{
	json_t *proofs = json_array();

	FOR_EACH_NODE (n, daemon->conf->node_set) {
		const struct clusterd_proof proof = proof_of(daemon, n);

		if (proof.resources & TAKEOVER_PROCESSES)
			json_array_append_new(
				proofs,
				json_pack("{s:i, s:I, s:s}", "node", (int)n, "epoch",
					  (json_int_t)proof.epoch, "means",
					  proof_means_word(
						  proof.means[__builtin_ctz(TAKEOVER_PROCESSES)])));
	}
	return proofs;
}

/* From the lease itself, for that may still be one of the former configuration. */
static json_int_t stop_ms(const struct clusterd *daemon)
{
	const struct clusterd_lease *lease = &daemon->lease;

	return mono_is_never(lease->stop_by) ? daemon->conf->stop_ms
					     : mono_diff_ms(lease->until, lease->stop_by);
}

/* Does it talk with members that have a lease? Then it is this machine that they take for the node.
 * A full disk may keep them from deciding that. */
static int is_joining_members(const struct clusterd *daemon)
{
	struct err ignored;

	/* While no incarnation runs, the channels stay as the last one has left them. */
	if (daemon->state != CLUSTERD_JOINING || node_check(daemon, &ignored))
		return 0;
	FOR_EACH_NODE (n, daemon->node.peers)
		if (daemon->node.channels[n].best != CHANNEL_DOWN &&
		    daemon->node.views.reports[n].is_quorate)
			return 1;
	return 0;
}

static json_t *view_json(const struct clusterd *daemon, int is_attached)
{
	const struct clusterd_lease *lease = &daemon->lease;
	const struct view *view = daemon->view;
	json_t *fields = json_pack("{s:i, s:I, s:i, s:i, s:o}", "node", (int)daemon->self, "epoch",
				   (json_int_t)view->epoch, "members", view->members, "lost",
				   view->lost, "proofs", proofs_json(daemon));

	json_object_set_new(fields, "since", json_integer((json_int_t)lease->since));
	json_object_set_new(fields, "joins", json_boolean(is_joining_members(daemon)));
	json_object_set_new(fields, "watch", json_integer(watch_of(daemon)));
	json_object_set_new(fields, "until_ns", json_integer(lease->until.ns));
	json_object_set_new(fields, "stop_by_ns", json_integer(lease->stop_by.ns));
	json_object_set_new(fields, "stop_ms", json_integer(stop_ms(daemon)));
	json_object_update_new(fields,
			       json_pack("{s:b, s:b, s:o*}", "stop", must_stop(daemon), "attached",
					 is_attached, "closed", closed_json(daemon)));
	return fields;
}

/* ---- the conversation ---- */

static void answered(void *context, const json_t *answer, const struct err *err)
{
	struct clusterd *daemon = context;

	locks.is_asking = 0;
	if (err && answer && !locks.is_refused)
		clusterd_alarm(daemon, "lockd", err);
	locks.is_refused = err != NULL && answer != NULL;
	if (err)
		return;
	json_decref(locks.answer);
	locks.answer = json_deep_copy(answer);
	if (locks.watch != member_number(locks.told, "watch"))
		locks.matched = 0;
	locks.watch = member_number(locks.told, "watch");
	boots_match(daemon);
	same_disks_stay(daemon, locks.watch, locks.disks);
	same_disks_written(!json_object_get(json_object_get(answer, "unreached"), "*"));
	same_disks_ask(daemon, seen_nodes(daemon) & unconfirmed_members(daemon));
	daemon->memory->unseen &= ~seen_members(daemon);
	if (clusterd_coordinates(daemon) && has_disks_of_view(daemon))
		disks_log(daemon);
	daemon->memory->is_ejected |= member_is_true(answer, "ejected");
	if (!member_is_true(locks.told, "attached") &&
	    json_is_false(json_object_get(answer, "resting")))
		lease_detach(daemon, DEPENDANT);
	daemon->has_changed = 1;
}

/* A restarted clusterd has its lease before it has read its view, and on a full disk it reads an old one.
 * lockd would kill each command of a later view. */
static int view_is_newest(struct clusterd *daemon)
{
	struct memory *memory = daemon->memory;
	const uint64_t since = daemon->lease.since;

	if (daemon->view->epoch < (memory->told_since == since ? memory->told_epoch : since))
		return 0;
	memory->told_epoch = daemon->view->epoch;
	memory->told_since = since;
	return 1;
}

/* Each question wakes lockd and its clients. So lockd hears only every other renewal, while nothing else happens and its
 * lease has M + 2H left. If the next one stays away, tick() tells this one by 3.5 H after the last question. */
static int can_wait(const struct clusterd *daemon, const json_t *fields)
{
	const uint32_t member_ms = daemon->conf->member_ms, beat_ms = timing_beat_ms(member_ms);
	const mono_t now = clock_now(), until = { member_number(locks.told, "until_ns") };
	const char *key;
	json_t *value;

	if (mono_diff_ms(locks.asked_at, now) >= beat_ms * 3 / 2 ||
	    mono_diff_ms(now, until) < member_ms + 2 * beat_ms ||
	    mono_before(daemon->lease.until, until) ||
	    daemon->lease.stop_by.ns < member_number(locks.told, "stop_by_ns") ||
	    json_object_get(locks.told, "closed"))
		return 0;
	json_object_foreach ((json_t *)fields, key, value)
		if (strcmp(key, "until_ns") != 0 && strcmp(key, "stop_by_ns") != 0 &&
		    !json_equal(value, json_object_get(locks.told, key)))
			return 0;
	return 1;
}

static void view_tell(struct clusterd *daemon)
{
	struct err err;
	json_t *fields;

	if (locks.is_asking || !locks.link.client)
		return;
	if (!view_is_newest(daemon) && !must_stop(daemon))
		return;
	fields = view_json(daemon, member_is_true(locks.answer, "wanted") &&
					   daemon->lease.is_held &&
					   lease_attach(daemon, DEPENDANT, &err) == 0);
	if (!locks.is_due && (json_equal(fields, locks.told) || can_wait(daemon, fields))) {
		json_decref(fields);
		return;
	}
	json_decref(locks.told);
	locks.told = json_copy(fields);
	locks.is_due = 0;
	locks.asked_at = clock_now();
	json_object_set_new(fields, "at_ns", json_integer(locks.asked_at.ns));
	locks.is_asking = rpc_link_ask(&locks.link, "view", fields, answered, daemon, &err) == 0;
}

static void heard(void *context, const json_t *)
{
	locks.is_due = 1;
	((struct clusterd *)context)->has_changed = 1;
}

static void link_ended(void *, const struct err *)
{
	json_decref(locks.told);
	json_decref(locks.answer);
	locks.told = locks.answer = NULL;
	same_disks_written(0);
}

/* S1: a lockd that does not answer reaches nothing. */
static json_t *unreached_now(mono_t now)
{
	json_t *names = json_copy(json_object_get(locks.answer, "unreached")) ?: json_object();

	if (!locks.answer || (locks.is_asking && mono_diff_ms(locks.asked_at, now) > UNREACHED_MS))
		json_object_set_new(names, "*", json_true());
	return names;
}

static void unreached_look(struct clusterd *daemon, mono_t now)
{
	json_t *names = unreached_now(now), *since = json_object(), *lasting = json_object(), *how;
	const char *name;

	json_object_foreach (names, name, how) {
		const mono_t from = { daemon->lease.is_held
					      ? member_number(unreached.since, name) ?: now.ns
					      : now.ns };

		json_object_set_new(since, name, json_integer(from.ns));
		if (json_object_get(unreached.lasting, name) ||
		    mono_diff_ms(from, now) >= UNREACHED_MS)
			json_object_set_new(lasting, name, json_true());
	}
	daemon->has_changed |= !json_equal(lasting, unreached.lasting) ||
			       json_object_size(since) != json_object_size(unreached.since);
	json_decref(names);
	json_decref(unreached.since);
	json_decref(unreached.lasting);
	unreached.since = since;
	unreached.lasting = lasting;
}

/* Report that this node has lost the guarded disks of a lock, or has them again. */
static void disk_events_send(struct clusterd *daemon, mono_t now)
{
	const json_t *answered_ns = json_object_get(locks.answer, "answered_ns"), *value;
	const char *node = clusterd_name(daemon, daemon->self), *lock;
	void *next;

	if (!unreached.reported)
		unreached.reported = json_object();
	json_object_foreach (unreached.lasting, lock, value) {
		mono_t since = { member_number(answered_ns, lock) };

		if (!json_object_get(answered_ns, lock) ||
		    json_object_get(unreached.reported, lock))
			continue;
		if (!since.ns) /* the disk has never answered, or has no reservations to read */
			since.ns = member_number(unreached.since, lock);
		json_object_set_new(unreached.reported, lock, json_true());
		clusterd_event(daemon, "disk", DAEMON_WARN,
			       json_pack("{s:s, s:s, s:I}", "lock", lock, "state", "down",
					 "silent_ms", (json_int_t)mono_diff_ms(since, now)),
			       "%s cannot reach a guarded disk of %s", node, lock);
	}
	json_object_foreach_safe (unreached.reported, next, lock, value) {
		if (!locks.answer || json_object_get(answered_ns, lock))
			continue;
		clusterd_event(daemon, "disk", DAEMON_INFO,
			       json_pack("{s:s, s:s}", "lock", lock, "state", "up"),
			       "%s reaches the guarded disks of %s again", node, lock);
		json_object_del(unreached.reported, lock);
	}
}

static void tick(struct clusterd *daemon, mono_t now)
{
	struct err err;

	if (!daemon->conf->disks_count && !lease_is_attached(daemon, DEPENDANT))
		return;
	unreached_look(daemon, now);
	disk_events_send(daemon, now);
	if (json_object_get(unreached.since, "*"))
		same_disks_written(0);
	same_disks_look(daemon);
	if (!locks.link.client)
		rpc_link_ask(&locks.link, "subscribe", json_pack("{s:[s]}", "events", "view"), NULL,
			     NULL, &err);
	/* Under a lease the renewals ask anyway. */
	if (!daemon->lease.is_held || !locks.told ||
	    mono_diff_ms(locks.asked_at, now) >= timing_beat_ms(daemon->conf->member_ms) * 5 / 2)
		heard(daemon, NULL);
}

/* ---- for others ---- */

json_t *clusterd_unreached(void)
{
	return unreached.lasting;
}

json_t *clusterd_missed(const struct clusterd *daemon)
{
	return daemon->conf->disks_count ? unreached_now(clock_now()) : NULL;
}

json_t *clusterd_awaited(void)
{
	return json_object_get(locks.answer, "awaited");
}

/* `holdfast lock run` asks while there is no lockd. */
static void lease_run(struct clusterd *daemon, struct rpc_call *call)
{
	const char *why = must_stop(daemon) ? stop_reason(daemon) : NULL;
	struct err err;

	if (!why && (!lease_is_attached(daemon, DEPENDANT) ||
		     nodes_have(daemon->view->lost, daemon->self) ||
		     member_number(call->request, "epoch") < (json_int_t)daemon->lease.since))
		why = "its lock does not rest on this node's lease";
	if (why) {
		err_set(&err, RC_STATE, NULL, "%s", why);
		rpc_call_fail(call, &err);
		return;
	}
	rpc_call_ok(call, json_pack("{s:I, s:I, s:I}", "until_ns",
				    (json_int_t)daemon->lease.stop_by.ns, "term_left_ms",
				    stop_ms(daemon), "kill_left_ms", stop_ms(daemon) / 2));
}

static void status_add(struct clusterd *daemon, json_t *status)
{
	json_t *held = json_incref(json_object_get(locks.answer, "held"));

	if (!held)
		held = lease_is_attached(daemon, DEPENDANT) ? json_null() : json_array();
	json_object_set_new(status, "locks", held);
	json_object_set(status, "lock_disk_hangs", json_object_get(locks.answer, "hangs"));
	json_object_set(status, "unreached", json_object_get(locks.answer, "unreached"));
}

/* What explains the end of this node goes into its last words on the lock disk. */
static void event_note(struct clusterd *daemon, const json_t *event)
{
	static const char *const kinds[] = { "node", "quorum", "waiting", "alarm" };
	int explains = member_is(event, "event", "channel") && member_is(event, "state", "down");
	struct err err;

	(void)daemon;
	for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
		explains |= member_is(event, "event", kinds[i]);
	if (explains && locks.answer)
		rpc_link_ask(&locks.link, "say",
			     json_pack("{s:s}", "text", member_text(event, "text")), NULL, NULL,
			     &err);
}

static int begin(struct clusterd *daemon, struct err *)
{
	locks.link = (struct rpc_link){ .loop = &daemon->loop,
					.daemon = &lockd_daemon,
					.heard = heard,
					.ended = link_ended,
					.context = daemon };
	tick(daemon, clock_now());
	return 0;
}

static const struct clusterd_op ops[] = {
	{ "lock-lease", lease_run, ROLE_ROOT, 0 },
	{ 0 },
};

const struct clusterd_part locks_part = {
	.ops = ops,
	.begin = begin,
	.news = news,
	.tick = tick,
	.changed = view_tell,
	.event = event_note,
	.status = status_add,
};
