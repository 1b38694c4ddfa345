/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_view_io.c - the op `view`: clusterd tells of view and lease, and hears what rests on them; see lock_io.h.
 *
 * lockd is a dependant of the lease only while it holds a lock or waits for one. Why no command outlasts that (H3 of
 * lock_core_view.h):
 *  1. clusterd attaches lockd before it says `attached`, and has one request under way at a time.
 *  2. It detaches only when a request without `attached` is answered without `resting`.
 *  3. At that answer nothing runs, for a lockd knows all commands of this boot by their control groups.
 *  4. Nothing starts until a later request says `attached`. A late one of a former clusterd is refused.
 */
#include "host/clock.h"
#include "host/json.h"
#include "lockd/daemon/lockd_disks_io.h"
#include "lockd/daemon/lockd_heartbeat_io.h"
#include "lockd/daemon/lockd_state_io.h"
#include "lockd/locks/lock_io.h"

/* ---- what clusterd hears ---- */

static int is_wanted(const struct lockd_locks *locks)
{
	for (const struct lock_ask *ask = locks->asks; ask; ask = ask->next)
		if (ask->run && !ask->is_over)
			return !locks->lockd->is_stopping;
	return 0;
}

/* A halt also waits until data disks and locks are given back. That is never worth a reset. */
static int is_resting(const struct lockd_locks *locks)
{
	const int has_time = mono_before(clock_now(), locks->core.view.until);

	for (const struct lock_ask *ask = locks->asks; ask; ask = ask->next) {
		const enum lock_stage stage = lock_core_stage(&locks->core, ask->id);

		if (ask->is_resting && ask->run)
			return 1;
		if (has_time && (stage == LOCK_STAGE_UNGUARD || stage == LOCK_STAGE_RELEASING))
			return 1;
	}
	/* The release of what a former lockd has held has no ask. */
	for (unsigned g = 0; has_time && g < locks->guards_count; g++)
		if (lock_guard_is_cleaning(&locks->guards[g]))
			return 1;
	return 0;
}

/* It changes with `held`, for no job has the number of an earlier one. */
static uint64_t held_sum(const struct lockd_locks *locks)
{
	uint64_t sum = 0;

	for (const struct lock_ask *ask = locks->asks; ask; ask = ask->next)
		sum += ask->is_resting && ask->run ? ask->id : 0;
	return sum;
}

/* The keys are the locks whose disks this node does not reach; "*": all. */
static json_t *unreached_make(const struct lockd_locks *locks)
{
	json_t *names = json_object();

	if (!lockd_disks_work(locks->lockd))
		json_object_set_new(names, "*", json_string("cut off"));
	else if (mono_reached(clock_now(), lockd_lease_until(locks->lockd)))
		json_object_set_new(names, "*", json_string("no lease"));
	for (unsigned g = 0; g < locks->guards_count; g++) {
		const struct guard *guard = locks->guards[g].guard;

		if (lock_standby_is_misled(locks, g))
			json_object_set_new(names, guard->lock, json_string("other disks"));
		for (unsigned d = 0; d < guard->units_count; d++)
			if (!pr_io_facts(guard->units[d].io)->paths_up || guard->file.fd < 0 ||
			    (!locks->guards[g].job &&
			     pr_io_facts(guard->units[d].io)->stays_renamed))
				json_object_set_new(names, guard->lock, json_true());
	}
	return names;
}

/* For each lock with a disk that has no path: when that disk last answered, in ns. */
static json_t *answered_make(const struct lockd_locks *locks)
{
	json_t *times = json_object();

	for (unsigned g = 0; g < locks->guards_count; g++) {
		const struct guard *guard = locks->guards[g].guard;

		for (unsigned d = 0; d < guard->units_count; d++) {
			const struct pr_facts *facts = pr_io_facts(guard->units[d].io);
			const json_int_t other_ns = member_number(times, guard->lock);

			if (!facts->paths_up && (!other_ns || facts->keys_at.ns < other_ns))
				json_object_set_new(times, guard->lock,
						    json_integer(facts->keys_at.ns));
		}
	}
	return times;
}

/* S12: a record that does not change may be one that its node has left on a former lock disk. A goodbye most likely is. */
static int is_found(const struct lock_peer *peer)
{
	return peer->state != LOCK_PEER_NEVER && peer->state != LOCK_PEER_LEFT;
}

/* S12: a node that has written here before may have gone to other disks since. */
static int is_seen(const struct lockd_locks *locks, const struct lock_peer *peer)
{
	return peer->was_alive && mono_reached(peer->changed_at, locks->cluster.watch_at);
}

static json_t *report_make(const struct lockd_locks *locks)
{
	json_t *held = json_array(), *boots = json_array();
	uint64_t seen = UINT64_C(1) << (locks->lockd->options.node - 1), found = 0;

	for (const struct lock_ask *ask = locks->asks; ask; ask = ask->next)
		if (ask->is_resting && ask->run)
			json_array_append_new(held, json_string(ask->name));
	for (unsigned i = 0; i < NODES_MAX; i++) {
		seen |= (uint64_t)is_seen(locks, &locks->peers[i]) << i;
		found |= (uint64_t)is_found(&locks->peers[i]) << i;
	}
	for (unsigned i = 0; i < NODES_MAX && seen >> i; i++)
		json_array_append_new(boots, json_integer(locks->boots[i]));
	return json_pack("{s:I, s:o, s:b, s:b, s:b, s:o, s:I, s:I, s:o, s:o, s:b, s:o}", "cluster",
			 (json_int_t)locks->lockd->super.head.cluster, "boots", boots, "wanted",
			 is_wanted(locks), "resting", is_resting(locks), "ejected",
			 lock_guards_ejected(locks), "held", held, "seen", (json_int_t)seen,
			 "found", (json_int_t)found, "unreached", unreached_make(locks), "awaited",
			 lock_awaited_json(locks), "hangs", lockd_disks_hang(locks->lockd),
			 "answered_ns", answered_make(locks));
}

void lock_view_report(struct lockd_locks *locks)
{
	struct lock_cluster *cluster = &locks->cluster;

	if (!cluster->told_at.ns || cluster->has_called ||
	    (cluster->was_wanted == is_wanted(locks) && cluster->was_resting == is_resting(locks) &&
	     cluster->held_sum == held_sum(locks)))
		return;
	cluster->has_called = 1;
	lockd_event(locks->lockd, LOCKD_TOPIC_VIEW, json_object());
}

/* S2 fails on a disk whose blocks are put back. The heartbeats then show two views to each other (takeover_core.h). */
void lock_view_publish(struct lockd_locks *locks)
{
	const struct lock_view *view = &locks->core.view;
	const int has_lease = view->since && mono_before(clock_now(), view->until);
	struct hb_event event = { .kind = HB_EVENT_PUBLISH,
				  .epoch = has_lease ? view->epoch : 0,
				  .members = has_lease ? view->members : 0 };
	const struct heartbeat_record *beat;

	if (!locks->lockd->heartbeat)
		return;
	beat = &hb_io_core(locks->lockd->heartbeat)->slot.beat;
	if (beat->epoch != event.epoch || beat->members != event.members)
		lockd_heartbeat_event(locks->lockd, &event);
}

/* Does a living peer have a lease in a view with this node? */
static int is_node_a_member(const struct lockd *lockd, mono_t now)
{
	const struct hb_core *core = hb_io_core(lockd->heartbeat);

	for (uint16_t node = 1; node <= core->config.nodes_max; node++) {
		const struct hb_peer *peer = hb_core_peer(core, node);

		if (node != lockd->options.node && peer->was_alive &&
		    mono_diff_ms(peer->changed_at, now) < lockd->options.io_timeout_ms &&
		    peer->last.members >> (lockd->options.node - 1) & 1)
			return 1;
	}
	return 0;
}

/* The peers drop a former boot of this machine within MEMBER_TIMEOUT and a claim, if they can save. Ours is 2.5 times theirs. */
void lock_view_slot_look(struct lockd_locks *locks, mono_t now)
{
	struct lockd *lockd = locks->lockd;
	const int is_joining = locks->cluster.is_joining &&
			       mono_diff_ms(locks->cluster.told_at, now) <
				       lockd->options.member_timeout_ms;
	mono_t *since = &locks->cluster.second_since;

	if (!lockd->options.cluster || !lockd->is_active || lockd->resting ||
	    locks->core.view.since || is_joining || !is_node_a_member(lockd, now)) {
		since->ns = 0;
	} else if (!since->ns) {
		*since = now;
	} else if (mono_diff_ms(*since, now) >= lockd->options.member_timeout_ms) {
		since->ns = 0;
		lockd_say(lockd, DAEMON_FAULT,
			  "another machine seems to be the member %s, so this one gives up the "
			  "slot; switch one of them off",
			  lockd->config.name);
		lockd_slot_yield(lockd);
	}
}

int lock_view_is_attached(const struct lockd_locks *locks)
{
	const struct lock_cluster *cluster = &locks->cluster;

	if (!cluster->told_at.ns)
		return mono_before(clock_now(), cluster->awaited_until);
	/* clusterd attaches a lockd that wants it before it says so. */
	return (locks->core.view.is_attached || cluster->was_resting || cluster->was_wanted) &&
	       mono_before(clock_now(),
			   mono_add_ms(cluster->told_at, locks->lockd->options.member_timeout_ms));
}

/* ---- what clusterd says ---- */

static void proofs_read(const json_t *proofs, struct lock_view *view)
{
	for (size_t i = 0; i < json_array_size(proofs); i++) {
		const json_t *proof = json_array_get(proofs, i);
		const json_int_t node = member_number(proof, "node");

		if (node < 1 || node > NODES_MAX)
			continue;
		view->proven_in[node - 1] = (uint64_t)member_number(proof, "epoch");
		view->proofs[node - 1] = LOCK_PROOF_VIEW;
		for (unsigned means = 0; means < LOCK_PROOFS; means++)
			if (member_is(proof, "means", lock_proof_word(means)))
				view->proofs[node - 1] = (uint8_t)means;
	}
}

static int view_read(const struct rpc_call *call, struct lock_view *view, struct err *err)
{
	struct lockd *lockd = lockd_of(call);
	const json_t *request = call->request;
	int64_t at, epoch, members, lost, stop_ms;

	if (!lockd->options.cluster || member_number(request, "node") != lockd->options.node)
		return err_set(err, RC_CONFIG, "stop it, and start it with --cluster",
			       "lockd: does not serve this node of the cluster");
	if (rpc_call_number(call, "at_ns", 1, 1, clock_now().ns, &at, err) ||
	    rpc_call_number(call, "epoch", 1, 0, INT64_MAX, &epoch, err) ||
	    rpc_call_number(call, "members", 1, 0, INT64_MAX, &members, err) ||
	    rpc_call_number(call, "lost", 1, 0, INT64_MAX, &lost, err) ||
	    rpc_call_number(call, "stop_ms", 1, 0, INT32_MAX, &stop_ms, err) ||
	    rpc_call_number(call, "until_ns", 1, 0, INT64_MAX, &view->until.ns, err) ||
	    rpc_call_number(call, "stop_by_ns", 1, 0, INT64_MAX, &view->stop_by.ns, err))
		return err->rc;
	if (at < lockd_locks_of(lockd)->cluster.told_at.ns)
		return err_set(err, RC_STATE, NULL, "view: a later one has come first");
	view->epoch = (uint64_t)epoch;
	view->since = (uint64_t)member_number(request, "since");
	view->members = (uint64_t)members;
	view->lost = (uint64_t)lost;
	view->stop_ms = (uint32_t)stop_ms;
	view->must_stop = member_is_true(request, "stop");
	view->is_closed = member_text(request, "closed")[0] != '\0';
	view->is_attached = member_is_true(request, "attached");
	proofs_read(json_object_get(request, "proofs"), view);
	return 0;
}

/* After a crash, the proof in the view spares the heartbeat most of its watch (hb_core.h). */
static void admission_tell(struct lockd *lockd, const struct lock_view *view)
{
	const uint64_t self = UINT64_C(1) << (lockd->options.node - 1);

	if (!lockd->is_active && view->since && !(view->lost & self) &&
	    mono_before(clock_now(), view->until))
		lockd_heartbeat_event(lockd, &(struct hb_event){ .kind = HB_EVENT_ADMITTED });
}

/* The core tells a client only once that it must wait, but the reason may change. */
static void closed_take(struct lockd_locks *locks, const char *closed)
{
	const int is_new = strncmp(locks->cluster.closed, closed,
				   sizeof locks->cluster.closed - 1) != 0;

	snprintf(locks->cluster.closed, sizeof locks->cluster.closed, "%s", closed);
	for (struct lock_ask *ask = locks->asks; ask && is_new && closed[0]; ask = ask->next)
		if (ask->told == LOCK_TOLD_LEASE && !ask->is_held && !ask->is_over)
			lock_say_told(ask, &(struct lock_action){ .told = LOCK_TOLD_LEASE });
}

void lock_view_run(struct rpc_call *call)
{
	struct lockd_locks *locks = lockd_locks_of(lockd_of(call));
	struct lock_cluster *cluster = &locks->cluster;
	struct lock_view view = { 0 };
	struct err err;

	if (view_read(call, &view, &err)) {
		rpc_call_fail(call, &err);
		return;
	}
	admission_tell(lockd_of(call), &view);
	if (!view.is_closed)
		lockd_state_confirm(lockd_of(call));
	/* Not the lost alone: a proof by power ends a loss before the disks show any silence. */
	lockd_of(call)->witness.lost = view.since ? ~view.members : 0;
	cluster->told_at.ns = member_number(call->request, "at_ns");
	if (cluster->watch != member_number(call->request, "watch"))
		cluster->watch_at = cluster->told_at;
	cluster->watch = member_number(call->request, "watch");
	cluster->is_joining = member_is_true(call->request, "joins");
	cluster->has_called = 1;
	closed_take(locks, member_text(call->request, "closed"));
	lock_begin_core(locks);
	lock_step(locks, &(struct lock_event){ .kind = LOCK_EVENT_VIEW, .view = &view });
	lock_view_publish(locks);
	lock_old_join(locks);
	lock_guards_sweep(locks);
	lock_guards_look(locks);
	lock_leases_tell(locks, clock_now());
	cluster->has_called = 0;
	cluster->was_wanted = is_wanted(locks);
	cluster->was_resting = is_resting(locks);
	cluster->held_sum = held_sum(locks);
	rpc_call_ok(call, report_make(locks));
}

/* ---- for humans ---- */

const char *lock_view_hindrance(const struct lockd_locks *locks)
{
	if (!locks->lockd->options.cluster)
		return NULL;
	if (locks->cluster.closed[0])
		return locks->cluster.closed;
	if (mono_reached(clock_now(), locks->core.view.until))
		return "clusterd gives this node no lease";
	return NULL;
}

json_t *lock_view_json(const struct lockd_locks *locks)
{
	const struct lock_view *view = &locks->core.view;

	return json_pack("{s:I, s:I, s:b, s:s?}", "epoch", (json_int_t)view->epoch, "left_ms",
			 (json_int_t)mono_left_ms(clock_now(), view->until), "attached",
			 view->is_attached, "closed", lock_view_hindrance(locks));
}
