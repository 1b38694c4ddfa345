/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_old_io.c - commands that run under locks of a former lockd of this boot: they go on when this
 * lockd has a lease in time, and are ended when it has not; see lock_io.h.
 *
 * At first they rest on the lease of the former lockd. Its end is noted on their control groups:
 *
 *	kill_left before the end	commands that still run are killed
 *	at the end			watchdogd resets the node if one is left (S4; lockd_watch_io.h)
 *
 * A live `lock run` watches that lease itself, and comes back with the op "resume". A command without its `lock run`
 * is ended at once. When this lockd gets its first lease, the core adopts all commands, and releases the locks of
 * those that have ended.
 *
 * If that lease was over before this lockd began, another node may have had the lock since. The processes are killed
 * as always. But devices that no reservation protects wait until the lock has been read. If a later term exists, their
 * caches are stale, and they are left as they are (S12).
 *
 * Under clusterd they rest on its lease all the time, and `lock run` asks it while there is no lockd. The core adopts
 * them with the first view, whatever the disks do. A command that rests on the other kind of lease is ended.
 */
#include <string.h>

#include "host/clock.h"
#include "lockd/daemon/lockd_heartbeat_io.h"
#include "lockd/locks/lock_io.h"

static void doubt_set(struct lock_ask *ask, int is_in_doubt)
{
	ask->is_in_doubt = is_in_doubt;
	lock_run_doubt_set(ask->run, is_in_doubt);
}

static void doubt_read(uint64_t token, const struct lock_slot_answer *answer, void *context)
{
	struct lock_ask *ask = lock_ask_find(context, (uint32_t)token);

	if (!ask || !ask->is_in_doubt)
		return;
	ask->reading_in = 0;
	if (answer->rc && answer->over < ask->note.term)
		return;
	if ((answer->rc || answer->term > ask->note.term) && !lock_guard_protects(ask->guard))
		lock_run_stale_set(ask->run);
	doubt_set(ask, 0);
}

/* The core does not read the lock of a command that is being killed. */
static void doubt_look(struct lock_ask *ask)
{
	struct lockd_locks *locks = ask->locks;

	if (lock_guard_protects(ask->guard)) {
		doubt_set(ask, 0);
	} else if (locks->core.incarnation && ask->reading_in != locks->core.incarnation) {
		ask->reading_in = locks->core.incarnation;
		lock_slot_read(locks->slots, ask->note.slot, ask->id, doubt_read, locks);
	}
}

static struct lock_ask *old_make(struct lockd_locks *locks, struct lock_run *run,
				 const struct lock_note *note)
{
	struct lock_ask *ask = lock_ask_make(locks, note->name);
	const struct lockd_options *options = &locks->lockd->options;
	const mono_t deadline = mono_add_ms(clock_now(), options->lease_ms);
	/* watchdogd grants this lockd no more than its own lease. The command must end before that reset. */
	const int is_cut = options->watchdog && !note->epoch && mono_before(deadline, note->until);
	struct err err;

	ask->run = run;
	ask->note = *note;
	if (!note->epoch && lock_run_devices(run) && mono_reached(clock_now(), note->until))
		doubt_set(ask, 1);
	if (is_cut) {
		ask->note.until = deadline;
		ask->note.term_left_ms = locks->lockd->options.lease_ms / LOCK_TERM_PART;
		ask->note.kill_left_ms = locks->lockd->options.lease_ms / LOCK_KILL_PART;
	}
	/* The next lockd inherits that deadline, so note it before watchdogd hears of it. */
	if (is_cut && lock_run_note(run, &ask->note, &err))
		daemon_log(DAEMON_WARN, "lock %s: %s", ask->name, err.text);
	ask->is_old = ask->is_adopted = ask->is_held = ask->is_resting = 1;
	locks->lockd->resting++;
	daemon_log(DAEMON_INFO, "lock %s: taken over from a former lockd", ask->name);
	return ask;
}

static void *old_found(struct lock_run *run, const struct lock_note *note, void *context)
{
	if (!note->is_detached)
		return old_make(context, run, note);
	lock_detached_add(context, note->name, run);
	return NULL;
}

int lock_old_find(struct lockd_locks *locks, struct err *err)
{
	const struct lockd *lockd = locks->lockd;
	const int rc = lock_runs_find(locks->lockd, old_found, lock_ask_left, locks, err);

	/* A waiter was enough to attach it. */
	if (lockd->options.cluster && (lockd->has_predecessor || lockd->resting))
		locks->cluster.awaited_until = mono_add_ms(clock_now(),
							   lockd->options.member_timeout_ms);
	return rc;
}

/* End a command whose `lock run` is gone. The core does that once it knows the command. */
static void alone_look(struct lock_ask *ask)
{
	if (ask->call || !lock_run_is_alone(ask->run))
		return;
	if (ask->is_old) {
		lock_run_end(ask->run);
		return;
	}
	ask->is_adopted = 0;
	ask->is_gone = 1; /* told with the next step */
}

static void old_kill(struct lock_ask *ask, const char *why)
{
	if (!ask->is_killed && ask->is_resting)
		lockd_say(ask->locks->lockd, DAEMON_WARN,
			  "lock %s: its command is being killed (%s)", ask->name, why);
	ask->is_killed = 1;
	lock_run_end(ask->run);
}

void lock_old_look(struct lockd_locks *locks, mono_t now)
{
	struct lockd *lockd = locks->lockd;

	for (struct lock_ask *ask = locks->asks; ask; ask = ask->next) {
		const int is_timed = ask->is_old && !ask->note.epoch;
		const int is_misplaced = ask->is_old && !ask->note.epoch != !lockd->options.cluster;
		const mono_t kill_at = mono_add_ms(ask->note.until,
						   -(int64_t)ask->note.kill_left_ms);

		if (ask->is_in_doubt)
			doubt_look(ask);
		if (is_misplaced)
			old_kill(ask, "it rests on another kind of lease");
		else if (is_timed && mono_reached(now, kill_at))
			old_kill(ask, "the lease of the former lockd ends");
		else if (ask->is_adopted || (ask->is_held && lock_run_package(ask->run)))
			alone_look(ask);
	}
}

static void old_adopt(struct lockd_locks *locks, struct lock_ask *ask)
{
	struct lock_term term = { .kind = LOCK_HELD,
				  .node = locks->core.config.node,
				  .guard = ask->note.guard,
				  .known = ask->note.known,
				  .key_from = ask->note.key_from,
				  .epoch = ask->note.epoch,
				  .incarnation = ask->note.incarnation };
	struct lock_event event = { .kind = LOCK_EVENT_ADOPT,
				    .job = ask->id,
				    .slot = ask->note.slot,
				    .term = ask->note.term,
				    .is_package = lock_run_package(ask->run) != NULL,
				    .told = &term };
	const struct lock_event unlock = { .kind = LOCK_EVENT_UNLOCK, .job = ask->id };

	memcpy(term.name, ask->note.name, sizeof term.name);
	memcpy(term.by, ask->note.by, sizeof term.by);
	lock_guard_adopt(ask);
	event.guard = lock_guard_number(ask);
	event.is_unsettled = json_object_get(locks->abandoned, ask->name) != NULL;
	ask->is_old = 0;
	/* The core releases the lock of a command that has ended, and ends that of an ejected node. */
	ask->is_gone = !ask->is_resting ||
		       json_is_true(json_object_get(locks->abandoned, ask->name));
	if (!ask->unlock) {
		lock_step(locks, &event);
		return;
	}
	ask->is_gone = 0;
	lock_step(locks, &event);
	event = unlock;
	lock_step(locks, &event);
}

void lock_old_join(struct lockd_locks *locks)
{
	struct lock_ask *ask;

	/* From the beginning each time: a step may free others. */
	do {
		for (ask = locks->asks; ask && !ask->is_old; ask = ask->next)
			;
		if (ask)
			old_adopt(locks, ask);
	} while (ask);
}

void lock_old_end(struct lockd_locks *locks)
{
	for (struct lock_ask *ask = locks->asks; ask; ask = ask->next)
		if (ask->is_old)
			lock_run_end(ask->run);
}

void lock_resume_run(struct rpc_call *call)
{
	struct lockd_locks *locks = lockd_locks_of(lockd_of(call));
	struct lock_ask *ask = locks->asks;
	const char *name = "";
	int64_t leader = 0;
	struct err err;

	if (rpc_call_text(call, "name", 1, &name, &err) ||
	    rpc_call_number(call, "pid", 1, 2, INT32_MAX, &leader, &err)) {
		rpc_call_fail(call, &err);
		return;
	}
	while (ask && !(ask->is_adopted && !ask->call && strcmp(ask->name, name) == 0 &&
			lock_run_is_of(ask->run, (pid_t)leader, call->pid)))
		ask = ask->next;
	if (!ask) {
		err_set(&err, RC_STATE, NULL,
			"lock %s: this lockd does not know that this process holds it", name);
		rpc_call_fail(call, &err);
		return;
	}
	lock_ask_attach(ask, call);
	/* From here on it is told of each lease. The note has none of a view. */
	if (!ask->note.epoch || ask->told_until.ns)
		lock_say_lease(ask);
}
