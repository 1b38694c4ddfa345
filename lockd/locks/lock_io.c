/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_io.c - the part of lockd that holds named locks.
 *
 * Callers: the list of parts. It runs lock_core: actions become requests to the slots of the lock
 * area, signals to a lock's command and lines to clients; answers become events.
 *
 * A lock rests on the lease (lockd_rest_begin) from before its term is claimed until no process of its
 * command is left. What runs under the locks of a former lockd of this boot is taken over
 * (lock_old_io.c).
 */
#include "lockd/locks/lock_io.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "base/crc32c.h"
#include "base/text.h"
#include "host/clock.h"
#include "host/group.h"
#include "host/json.h"
#include "lockd/daemon/lockd_cluster_io.h"
#include "lockd/daemon/lockd_heartbeat_io.h"
#include "lockd/daemon/lockd_off_io.h"
#include "lockd/daemon/lockd_parts.h"

enum {
	POLL_MS = 250,
	POLL_TOGETHER = 8, /* with more jobs than this, each reads its slot less often */
	LEASE_PART = 10,   /* clients hear of a renewal once it adds 1/10 of the lease */
};

struct lockd_locks *lockd_locks_of(struct lockd *lockd)
{
	return *lockd_data(lockd, &lockd_lock_part);
}

/* ---- facts ---- */

static enum lock_peer_state state_of(enum hb_peer_state state)
{
	switch (state) {
	case HB_PEER_NEVER:
		return LOCK_PEER_NEVER;
	case HB_PEER_ALIVE:
		return LOCK_PEER_ALIVE;
	case HB_PEER_SUSPECT:
		return LOCK_PEER_SUSPECT;
	case HB_PEER_DEAD:
		return LOCK_PEER_DEAD;
	case HB_PEER_LEFT:
		return LOCK_PEER_LEFT;
	}
	return LOCK_PEER_NEVER;
}

/* Without our own heartbeat the last facts stay, so no live peer comes to count as over. */
void lock_peers_look(struct lockd_locks *locks)
{
	const struct lockd *lockd = locks->lockd;

	if (!lockd->heartbeat || !lockd->is_active)
		return;
	for (uint16_t node = 1; node <= lockd->super.nodes_max; node++) {
		const struct hb_peer *peer = hb_core_peer(hb_io_core(lockd->heartbeat), node);
		const struct off_memory off = lockd_off_memory(locks->lockd, node);
		struct lock_peer *fact = &locks->peers[node - 1];

		locks->boots[node - 1] = crc32c(peer->last.boot, sizeof peer->last.boot);
		*fact = (struct lock_peer){ .state = state_of(peer->state),
					    .incarnation = peer->last.head.incarnation,
					    .first = peer->last.first,
					    .lease_ms = peer->last.lease_ms,
					    .watchdog_ms = peer->last.watchdog_ms,
					    .grain_ms = peer->last.grain_ms,
					    .interval_ms = peer->last.interval_ms,
					    .io_timeout_ms = peer->last.io_timeout_ms,
					    .changed_at = peer->changed_at,
					    .was_alive = peer->was_alive,
					    .undead = peer->undead,
					    .is_off = off.confirmed.last != 0,
					    .off_first = off.ended.first,
					    .off_last = off.ended.last };
	}
}

/* The heartbeat that we have found in our slot before we claimed it. */
static struct lock_peer former_of(const struct heartbeat_record *found)
{
	if (found->head.verdict != RECORD_OK)
		return (struct lock_peer){ .state = LOCK_PEER_NEVER };
	return (struct lock_peer){ .state = found->state == SLOT_LEFT ? LOCK_PEER_LEFT
								      : LOCK_PEER_SUSPECT,
				   .incarnation = found->head.incarnation,
				   .first = found->first,
				   .lease_ms = found->lease_ms,
				   .watchdog_ms = found->watchdog_ms,
				   .grain_ms = found->grain_ms };
}

/* ---- asks ---- */

struct lock_ask *lock_ask_find(struct lockd_locks *locks, uint32_t id)
{
	struct lock_ask *ask = locks->asks;

	while (ask && ask->id != id)
		ask = ask->next;
	return ask;
}

struct lock_ask *lock_ask_make(struct lockd_locks *locks, const char *name)
{
	struct lock_ask *ask = calloc(1, sizeof *ask);

	if (!ask)
		abort();
	ask->locks = locks;
	ask->id = ++locks->next_id;
	snprintf(ask->name, sizeof ask->name, "%s", name);
	ask->guard = lock_guard_find(locks, name);
	ask->next = locks->asks;
	locks->asks = ask;
	return ask;
}

void lock_ask_free(struct lockd_locks *locks, struct lock_ask *ask)
{
	struct lock_ask **link = &locks->asks;

	while (*link != ask)
		link = &(*link)->next;
	*link = ask->next;
	if (ask->is_resting)
		lockd_rest_end(locks->lockd);
	lock_run_free(ask->run);
	free(ask);
}

/* Stop resting on the lease for jobs that no longer need it, and free the finished asks. */
static void asks_settle(struct lockd_locks *locks)
{
	struct lock_ask *ask = locks->asks, *next;

	for (; ask; ask = next) {
		next = ask->next;
		if (ask->is_old)
			continue;
		if (ask->is_resting && !lock_core_job_rests(&locks->core, ask->id)) {
			lockd_rest_end(locks->lockd);
			ask->is_resting = 0;
		}
		if (lock_core_stage(&locks->core, ask->id) == LOCK_STAGE_NONE && !ask->call &&
		    !ask->unlock)
			lock_ask_free(locks, ask);
	}
}

/* ---- actions ---- */

static void read_done(uint64_t token, const struct lock_slot_answer *answer, void *context)
{
	struct lock_event event = { .kind = LOCK_EVENT_READ,
				    .token = token,
				    .rc = answer->rc,
				    .term = answer->term,
				    .over = answer->over,
				    .told = answer->told };

	lock_step(context, &event);
}

static void claim_done(uint64_t token, const struct lock_slot_answer *answer, void *context)
{
	struct lock_event event = { .kind = LOCK_EVENT_CLAIMED,
				    .token = token,
				    .rc = answer->rc,
				    .outcome = answer->outcome,
				    .told = answer->told };

	if (answer->err)
		daemon_log(DAEMON_WARN, "a lock's claim: %s", answer->err->text);
	lock_step(context, &event);
}

static void claim_do(struct lockd_locks *locks, const struct lock_action *action)
{
	struct lock_ask *ask = lock_ask_find(locks, action->job);
	struct err err;

	if ((action->value->kind == LOCK_HELD || action->value->kind == LOCK_BROKEN) &&
	    action->value->proof != LOCK_PROOF_RELEASE)
		lockd_heartbeat_event(locks->lockd,
				      &(struct hb_event){ .kind = HB_EVENT_TAKEOVER });
	if (action->value->kind == LOCK_HELD && !ask->is_resting) {
		int rc = lockd_cluster_guards_check(ask->name, &err) ?: lockd_cluster_super_keep(locks->lockd, &err)
				 ?: lockd_rest_begin(locks->lockd, &err);

		if (rc) {
			ask->disk = err;
			lock_step_later(locks, &(struct lock_event){ .kind = LOCK_EVENT_CLAIMED,
								     .outcome = PAXOS_NOT_MADE,
								     .token = action->token,
								     .rc = rc });
			return;
		}
		ask->is_resting = 1;
	}
	lock_slot_claim(locks->slots, action->slot, action->term, action->value, action->token,
			claim_done, locks);
}

static void event_lock(struct lock_ask *ask, const char *state, const char *why)
{
	lockd_event(ask->locks->lockd, LOCKD_TOPIC_LOCK,
		    json_pack("{s:s, s:s, s:s}", "name", ask->name, "state", state, "why", why));
}

/* The margins belong to the lease: the next lockd may have another --lease. */
static void lease_note(struct lock_ask *ask)
{
	const struct lock_lease lease = lock_core_lease(&ask->locks->core);

	ask->told_until = ask->note.until = lease.until;
	ask->note.term_left_ms = lease.term_left_ms;
	ask->note.kill_left_ms = lease.kill_left_ms;
}

/* Note the lock on the control group first, because the command starts as soon as the client hears of it. */
static int granted(struct lock_ask *ask, const struct lock_action *action)
{
	const char *by = ask->call ? member_text(ask->call->request, "by") : "";
	struct err err;

	ask->is_held = 1;
	ask->note = (struct lock_note){ .slot = action->slot,
					.term = action->term,
					.guard = action->value->guard,
					.known = action->value->known,
					.key_from = action->value->key_from,
					.incarnation = ask->locks->core.incarnation,
					.epoch = action->epoch };
	lease_note(ask);
	snprintf(ask->note.name, sizeof ask->note.name, "%s", ask->name);
	text_clean(ask->note.by, sizeof ask->note.by, by, strlen(by));
	event_lock(ask, "held", "none");
	if (action->epoch)
		lockd_say(ask->locks->lockd, DAEMON_INFO, "lock %s: taken by %s@%s", ask->name,
			  ask->note.by, ask->locks->lockd->config.name);
	lock_run_devices_renew(ask->run);
	if (lock_run_note(ask->run, &ask->note, &err) == 0) {
		if (lock_run_package(ask->run))
			lock_detached_remove(ask->locks, ask->name);
		lock_guard_attach(ask->guard);
		return 0;
	}
	daemon_log(DAEMON_FAULT, "lock %s: %s", ask->name, err.text);
	ask->is_gone = 1;
	return -1;
}

static const char *why_text(const struct lockd_locks *locks, enum lock_why why)
{
	if (why != LOCK_WHY_VIEW)
		return lock_why_word(why);
	return locks->core.view.must_stop ? locks->cluster.closed : "this node has lost its lease";
}

static void action_do(struct lockd_locks *locks, const struct lock_action *action)
{
	struct lock_ask *ask = lock_ask_find(locks, action->job);

	/* Job 0 has no client: the core releases a leftover term. */
	assert(ask || action->job == 0);
	switch (action->kind) {
	case LOCK_ACTION_READ:
		lock_slot_read(locks->slots, action->slot, action->token, read_done, locks);
		break;
	case LOCK_ACTION_CLAIM:
		claim_do(locks, action);
		break;
	case LOCK_ACTION_END:
		lockd_say(locks->lockd, DAEMON_WARN, "lock %s: its command is asked to end (%s)",
			  ask->name, why_text(locks, action->why));
		lock_say_end(ask, action);
		break;
	case LOCK_ACTION_KILL:
		if (!action->is_ended)
			lockd_say(locks->lockd, DAEMON_WARN,
				  "lock %s: its command is being killed (%s)", ask->name,
				  why_text(locks, action->why));
		/* No reservation keeps our old pages from the next holder's data. */
		if (!lock_guard_protects(ask->guard) &&
		    (action->why == LOCK_WHY_TAKEN || action->why == LOCK_WHY_BROKEN))
			lock_run_stale_set(ask->run);
		/* Before the kill, so that the keeper does not take it for a failed service. */
		if (!action->is_ended && lock_run_package(ask->run))
			lock_say_end(ask, action);
		lock_run_end(ask->run);
		break;
	case LOCK_ACTION_GUARD:
		lock_say_ejecting(ask, action);
		lock_guard_take(ask, action);
		break;
	case LOCK_ACTION_UNGUARD:
		lock_guard_release(ask->guard, action->is_fenced);
		/* After a revocation something may be left. The guard has noted the ejection by now. */
		if (action->is_fenced && lock_run_package(ask->run)) {
			lock_run_disown(ask->run);
			group_note_remove(lock_run_package(ask->run));
		}
		break;
	case LOCK_ACTION_TELL:
		if (action->told == LOCK_TOLD_GRANTED && granted(ask, action))
			break;
		lock_say_told(ask, action);
		break;
	case LOCK_ACTION_DONE:
		if (ask->is_held)
			event_lock(ask, "over", lock_why_word(action->why));
		ask->is_over = 1;
		lock_say_done(ask, action);
		/* Its client may ask again with the same control group, while this job still releases. */
		if (action->result == LOCK_DONE_DROPPED)
			ask->is_held = 0;
		if (!ask->is_held) {
			lock_run_free(ask->run);
			ask->run = NULL;
		}
		break;
	}
}

static void timer_set(struct lockd_locks *locks)
{
	boot_timer_set(&locks->timer, lock_core_deadline(&locks->core));
}

/* The heartbeat shares the disks. So the total rate of reads stays bounded, however many jobs wait. */
static uint32_t poll_ms(const struct lockd_locks *locks)
{
	uint32_t waiting = 0;

	for (const struct lock_ask *ask = locks->asks; ask; ask = ask->next)
		waiting += !ask->is_held && !ask->is_over;
	return POLL_MS * (waiting < POLL_TOGETHER ? 1 : waiting / POLL_TOGETHER);
}

/* The same bound for the reads of held locks. */
static uint32_t look_ms(const struct lockd_locks *locks)
{
	uint32_t held = 0;

	for (const struct lock_ask *ask = locks->asks; ask; ask = ask->next)
		held += ask->is_held;
	return MAX(locks->lockd->config.interval_ms * (held / POLL_TOGETHER + 1),
		   locks->lockd->options.cluster ? LOCKD_CALM_MS : 0);
}

static void step_once(struct lockd_locks *locks, struct lock_event *event)
{
	locks->core.config.poll_ms = poll_ms(locks);
	locks->core.config.look_ms = look_ms(locks);
	locks->core.config.drain_ms = MAX(locks->core.config.drain_ms,
					  locks->lockd->options.drain_ms);
	event->now = clock_now();
	event->lease_until = lockd_lease_until(locks->lockd);
	event->peers = locks->peers;
	event->guards = locks->guard_facts;
	event->is_cleaning = event->told &&
			     lock_guard_is_cleaning(lock_guard_find(locks, event->told->name));
	event->detached = locks->detached_names;
	event->wall_s = (uint64_t)time(NULL);
	event->watchdog_ms = locks->lockd->config.watchdog_ms;
	event->grain_ms = locks->lockd->config.grain_ms;
	lock_peers_look(locks);
	if (locks->asks)
		lock_guards_look(locks);
	lock_core_step(&locks->core, event, &locks->out);
	for (size_t i = 0; i < locks->out.count; i++)
		action_do(locks, &locks->out.actions[i]);
}

static struct lock_event later_pop(struct lockd_locks *locks)
{
	struct lock_later *later = locks->later;
	const struct lock_event event = later->event;

	locks->later = later->next;
	free(later);
	return event;
}

/* Deliver one event that was queued during a step. Returns 0 if there is none. */
static int step_pending(struct lockd_locks *locks)
{
	struct lock_event event = { .kind = LOCK_EVENT_TICK };

	if (locks->later) {
		event = later_pop(locks);
		step_once(locks, &event);
		return 1;
	}
	for (struct lock_ask *ask = locks->asks; ask; ask = ask->next) {
		if (!ask->is_empty && !ask->is_gone)
			continue;
		event.kind = ask->is_empty ? LOCK_EVENT_EMPTY : LOCK_EVENT_GONE;
		event.job = ask->id;
		if (ask->is_empty)
			ask->is_empty = 0;
		else
			ask->is_gone = 0;
		step_once(locks, &event);
		return 1;
	}
	if (locks->is_drop_due || locks->is_tick_due) {
		event.kind = locks->is_drop_due ? LOCK_EVENT_DROP : LOCK_EVENT_TICK;
		locks->is_drop_due = locks->is_tick_due = 0;
		step_once(locks, &event);
		return 1;
	}
	return 0;
}

/* An action may cause new events, such as a dropped client or a lost lease. They are queued, and delivered here
 * after the step. */
void lock_step(struct lockd_locks *locks, struct lock_event *event)
{
	if (!locks->is_core_there)
		return;
	assert(!locks->is_stepping);
	locks->is_stepping = 1;
	step_once(locks, event);
	while (step_pending(locks))
		;
	locks->is_stepping = 0;
	asks_settle(locks);
	timer_set(locks);
	lock_view_report(locks);
}

void lock_step_later(struct lockd_locks *locks, const struct lock_event *event)
{
	struct lock_later **link = &locks->later;

	while (*link)
		link = &(*link)->next;
	*link = calloc(1, sizeof **link);
	if (!*link)
		abort();
	(*link)->event = *event;
	boot_timer_set(&locks->timer, clock_now());
}

static void tick(struct lockd_locks *locks)
{
	struct lock_event event = { .kind = LOCK_EVENT_TICK };

	lock_step(locks, &event);
}

static void timer_fired(struct boot_timer *timer)
{
	struct lockd_locks *locks = timer->data;

	/* The step reads the lease anew, for it may just have ended (S6). */
	tick(locks);
}

void lock_ask_left(void *context, const char *left)
{
	struct lock_ask *ask = context;

	snprintf(ask->left, sizeof ask->left, "%s", left ? left : "");
	if (left) {
		const int is_ejected = ask->guard && ask->guard->guard->core.memory.is_ejected;
		struct lockd *lockd = ask->locks->lockd;

		lock_say_left(ask, left);
		/* Its caches can never be written, and clusterd would wait for that before the reboot (S10). */
		if (is_ejected && lockd->options.cluster)
			lockd_give_up(lockd, "it was ejected, and cannot free its data disks");
		return;
	}
	if (ask->is_old) {
		/* It is released when this node is active; until then nothing rests on it. */
		if (ask->is_resting)
			lockd_rest_end(ask->locks->lockd);
		ask->is_resting = 0;
		return;
	}
	if (ask->call && lock_run_is_unwritten(ask->run))
		rpc_call_progress(ask->call, "unwritten",
				  json_pack("{s:s}", "text",
					    "a device could not be flushed, and writes that nobody "
					    "has synced may be lost; see the log of lockd"));
	if (ask->call && lock_run_package(ask->run))
		rpc_call_progress(ask->call, "freed", json_object());
	ask->is_empty = 1;
	if (!ask->locks->is_stepping)
		tick(ask->locks);
}

/* ---- hooks ---- */

static int part_begin(struct lockd *lockd, struct err *err)
{
	struct lockd_locks *locks = calloc(1, sizeof *locks);

	if (!locks)
		abort();
	locks->lockd = lockd;
	if (boot_timer_init(&locks->timer, &lockd->loop, timer_fired, locks)) {
		free(locks);
		return err_set(err, RC_INTERNAL, "check the limit of open files", "no timer");
	}
	locks->detached = json_object();
	locks->slots = lock_slots_open(lockd);
	*lockd_data(lockd, &lockd_lock_part) = locks;
	return lock_guards_open(locks, err) ? err->rc : lock_old_find(locks, err);
}

void lock_begin_core(struct lockd_locks *locks)
{
	const struct lockd *lockd = locks->lockd;
	const struct hb_config *heartbeat = &lockd->config;
	struct lock_config config = {
		.node = heartbeat->node,
		.nodes_max = lockd->super.nodes_max,
		.is_clustered = lockd->options.cluster,
		.lease_ms = heartbeat->lease_ms,
		.watchdog_ms = heartbeat->watchdog_ms,
		.grain_ms = heartbeat->grain_ms,
		.drain_ms = heartbeat->drain_ms,
		.drift_ppm = heartbeat->drift_ppm,
		.member_timeout_ms = heartbeat->member_timeout_ms,
		.steady_ms = MIN(MAX(heartbeat->member_timeout_ms / 2, 3 * heartbeat->interval_ms),
				 heartbeat->lease_ms),
		.slots = lockd->super.locks_max,
		.term_left_ms = heartbeat->lease_ms / LOCK_TERM_PART,
		.kill_left_ms = heartbeat->lease_ms / LOCK_KILL_PART,
		.poll_ms = POLL_MS,
	};

	if (locks->is_core_there)
		return;
	lock_core_init(&locks->core, &config, clock_now());
	locks->is_core_there = 1;
}

static void part_noted(struct lockd *lockd, const struct hb_note *note)
{
	struct lockd_locks *locks = lockd_locks_of(lockd);
	struct lock_event event = { .kind = LOCK_EVENT_JOINED };
	struct lock_peer former;

	if (note->kind != HB_NOTE_ACTIVE) {
		if (note->kind != HB_NOTE_LEASE_LOST && note->kind != HB_NOTE_SLOT_TAKEN &&
		    note->kind != HB_NOTE_COPY && note->kind != HB_NOTE_PEER)
			return;
		if (locks->is_stepping)
			locks->is_tick_due = 1;
		else
			tick(locks);
		return;
	}
	lock_begin_core(locks);
	/* Requests of the former incarnation get no answer from the slots. */
	lock_lists_fail(locks);
	lock_slots_join(locks->slots, (uint32_t)note->value, lockd->config.nonce);
	event.incarnation = (uint32_t)note->value;
	if (lockd->heartbeat) {
		event.first = hb_io_core(lockd->heartbeat)->slot.beat.first;
		former = former_of(&hb_io_core(lockd->heartbeat)->holder);
		event.former = &former;
	}
	lock_step(locks, &event);
	if (lockd->options.cluster) {
		lock_guards_join(locks);
		return;
	}
	lock_old_join(locks);
	lock_guards_sweep(locks);
}

/* The lease of a view is short, and a new configuration may shorten it further. So each change is told. */
static int is_worth_telling(const struct lock_ask *ask, mono_t until)
{
	const struct lockd_options *options = &ask->locks->lockd->options;

	if (options->cluster)
		return ask->note.epoch && until.ns != ask->told_until.ns;
	return !ask->note.epoch &&
	       mono_diff_ms(ask->told_until, until) >= (int64_t)options->lease_ms / LEASE_PART;
}

void lock_leases_tell(struct lockd_locks *locks, mono_t now)
{
	const mono_t until = lock_core_lease(&locks->core).until;
	struct lock_ask *next;
	struct err err;

	for (struct lock_ask *ask = locks->asks; ask; ask = next) {
		next = ask->next;
		/* Also without a client: the next lockd goes by the noted lease. */
		if (!ask->is_held || !(ask->is_resting || (ask->call && !ask->is_over)) ||
		    !mono_before(now, until) || !is_worth_telling(ask, until))
			continue;
		lease_note(ask);
		if (!ask->note.epoch && lock_run_note(ask->run, &ask->note, &err))
			daemon_log(DAEMON_WARN, "lock %s: %s", ask->name, err.text);
		if (!ask->call || ask->is_over || lock_run_package(ask->run))
			continue;
		/* A client that does not read may be dropped here. */
		locks->is_stepping = 1;
		lock_say_lease(ask);
		locks->is_stepping = 0;
	}
	tick(locks);
}

static void part_lease(struct lockd *lockd, mono_t now, mono_t until)
{
	struct lockd_locks *locks = lockd_locks_of(lockd);

	(void)until; /* each step reads it */
	lock_old_look(locks, now);
	lock_guards_report(locks);
	lock_detached_look(locks);
	lock_view_slot_look(locks, now);
	if (!locks->is_core_there)
		return;
	tick(locks);
	lock_leases_tell(locks, now);
	lock_view_publish(locks);
	lock_standbys_look(locks, now);
}

static void part_dying(struct lockd *lockd)
{
	struct lockd_locks *locks = lockd_locks_of(lockd);
	struct lock_event event = { .kind = LOCK_EVENT_DROP };

	lock_old_end(locks);
	if (locks->is_stepping)
		locks->is_drop_due = 1;
	else
		lock_step(locks, &event);
}

static int part_stop(struct lockd *lockd)
{
	struct lockd_locks *locks = lockd_locks_of(lockd);
	struct lock_event event = { .kind = LOCK_EVENT_STOP };

	lock_keepers_tell_stop(locks);
	lock_old_end(locks);
	if (!locks->is_core_there)
		return lock_view_is_attached(locks);
	lock_step(locks, &event);
	return lock_core_is_busy(&locks->core) || lock_view_is_attached(locks);
}

static void part_status(struct lockd *lockd, json_t *status)
{
	struct lockd_locks *locks = lockd_locks_of(lockd);
	json_t *names = json_array(), *stuck = json_object();
	int held = 0, waiting = 0;

	for (const struct lock_ask *ask = locks->asks; ask; ask = ask->next) {
		if (ask->is_held && !ask->is_over)
			json_array_append_new(names, json_string(ask->name));
		if (ask->is_held)
			held++;
		else
			waiting++;
		if (ask->left[0])
			json_object_set_new(stuck, ask->name, json_string(ask->left));
	}
	json_object_set_new(status, "locks",
			    json_pack("{s:i, s:i}", "held", held, "asked", waiting));
	json_object_set_new(status, "held_here", names);
	json_object_set_new(status, "stuck", stuck);
	json_object_set_new(status, "guards", lock_guards_json(locks));
	if (lockd->options.cluster)
		json_object_set_new(status, "view", lock_view_json(locks));
}

static void part_answered(struct lockd *lockd, unsigned d, const struct disk_answer *answer)
{
	lock_slots_answered(lockd_locks_of(lockd)->slots, d, answer);
}

static void part_path(struct lockd *lockd, unsigned d, enum lockd_path what)
{
	struct lockd_locks *locks = lockd_locks_of(lockd);

	if (locks)
		lock_slots_path(locks->slots, d, (int)what);
}

static void timer_closed(struct boot_timer *timer)
{
	free(timer->data);
}

static void part_end(struct lockd *lockd)
{
	struct lockd_locks *locks = lockd_locks_of(lockd);

	if (!locks)
		return;
	while (locks->asks) {
		struct lock_ask *ask = locks->asks;

		locks->asks = ask->next;
		/* What is left of its command is for the lockd that follows. */
		lock_run_free(ask->run);
		free(ask);
	}
	lock_lists_end(locks);
	while (locks->later)
		later_pop(locks);
	json_decref(locks->detached);
	free(locks->detached_names);
	lock_guards_close(locks);
	lock_slots_close(locks->slots);
	*lockd_data(lockd, &lockd_lock_part) = NULL;
	boot_timer_close(&locks->timer, timer_closed);
}

const struct lockd_part lockd_lock_part = {
	.name = "locks",
	.token_bit = LOCKD_TOKEN_LOCKS,
	.ops = lock_ops,
	.begin = part_begin,
	.answered = part_answered,
	.path = part_path,
	.noted = part_noted,
	.lease = part_lease,
	.dying = part_dying,
	.stop = part_stop,
	.status = part_status,
	.end = part_end,
};
