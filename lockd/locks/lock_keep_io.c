/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_keep_io.c - the op `keep`: the lock of a package; see lock_io.h and docs/internals/lockd-protocol.md.
 *
 * Such a lock belongs to a control group, and outlasts its client. A request tells a state and no change, so it may be
 * repeated after either side was killed. lockd holds, releases, revokes and detaches the lock. It kills the group only if the
 * lock is lost (H4 of lock_core_view.h), and never frees the devices: the keeper has done that when it asks for the release.
 */
#include "host/json.h"
#include "lockd/daemon/lockd_cluster_io.h"
#include "lockd/locks/lock_io.h"

static struct lock_ask *ask_find(struct lockd_locks *locks, const json_t *request)
{
	for (struct lock_ask *ask = locks->asks; ask; ask = ask->next) {
		const char *group = lock_run_package(ask->run);

		if (group && member_is(request, "group", group) &&
		    member_is(request, "name", ask->name))
			return ask;
	}
	return NULL;
}

static void ask_take_over(struct lock_ask *ask, struct rpc_call *call)
{
	struct rpc_call *former = ask->call;
	struct err err;

	lock_ask_attach(ask, call);
	ask->is_stop_told = false;
	if (!former)
		return;
	former->gone = NULL;
	err_set(&err, RC_CANCELLED, NULL, "lock %s: a later request has replaced this one",
		ask->name);
	rpc_call_fail(former, &err);
}

static int loss_tell(const char *name, struct err *err)
{
	return err_set(err, RC_STATE, "see the log of lockd", "lock %.64s: is not held any more",
		       name);
}

/* The group neither holds the lock nor waits for it. */
static int absent_serve(struct lockd_locks *locks, struct rpc_call *call, struct err *err)
{
	const char *name = member_text(call->request, "name");
	struct lock_guard *link = lock_guard_find(locks, name);

	if (member_is(call->request, "wish", "release")) {
		rpc_call_ok(call, json_pack("{s:s}", "state", "absent"));
		return 0;
	}
	/* A killed keeper has missed this answer. */
	if (member_is(call->request, "wish", "revoke") && link &&
	    link->guard->core.memory.is_ejected) {
		rpc_call_ok(call, json_pack("{s:s}", "state", "revoked"));
		return 0;
	}
	if (!member_is(call->request, "wish", "hold"))
		return loss_tell(name, err);
	if (!locks->lockd->is_active || locks->lockd->is_stopping || !locks->is_core_there)
		return err_set(err, RC_BUSY, "see holdfast status",
			       "lock %.64s: this node is not active on its lock disks", name);
	/* The keeper may be ahead of lockd. Its devices would be refused then, and its package would fail. */
	if (lockd_cluster_guards_check(name, err))
		return err->rc;
	if (lockd_cluster_file_is_new() ||
	    member_number(call->request, "guards") > (link ? link->guard->units_count : 0))
		return err_set(err, RC_BUSY, "see the log of lockd",
			       "lock %.64s: lockd has not read the new cluster file yet", name);
	if (!member_is_true(call->request, "runs"))
		lock_detached_end(locks, name);
	lock_ask_run(call);
	return 0;
}

static int revoke_refuse(const char *name, struct err *err)
{
	return err_set(err, RC_UNSUPPORTED, NULL,
		       "lock %.64s: no reservation can keep this node from its disks", name);
}

/* Prepare what ends the term, and choose the event for it. */
static int end_prepare(struct lock_ask *ask, const json_t *request, struct lock_event *event,
		       struct err *err)
{
	struct lockd_locks *locks = ask->locks;
	const enum lock_stage stage = lock_core_stage(&locks->core, ask->id);

	if (member_is(request, "wish", "release") || !ask->is_held) {
		event->kind = ask->is_held ? LOCK_EVENT_UNLOCK : LOCK_EVENT_GONE;
	} else if (member_is(request, "wish", "detach") && stage == LOCK_STAGE_HELD) {
		event->kind = LOCK_EVENT_DETACH;
		/* In this order: a lockd that finds neither mark nor term takes the machine for clean. */
		lock_guard_detach(ask->guard);
		if (lock_detached_note(ask, err)) {
			lock_guard_adopt(ask);
			return err->rc;
		}
		lock_run_disown(ask->run);
		lockd_say(locks->lockd, DAEMON_INFO, "lock %s: its package is detached", ask->name);
	} else if (member_is(request, "wish", "revoke") && ask->is_resting) {
		lock_guards_look(locks);
		if (!ask->guard || !locks->guard_facts[ask->guard - locks->guards].digest)
			return revoke_refuse(ask->name, err);
		event->kind = LOCK_EVENT_REVOKE;
	}
	return 0;
}

/* S1: a keeper that says "hold" has missed the first grant, so a disk that is not known to reserve counts too. */
static int is_unreserved(const struct lock_guard *link, const json_t *request)
{
	return link && (member_is(request, "wish", "hold") ? !lock_guard_protects(link)
							   : lock_guard_is_partial(link));
}

static int keep_serve(struct lockd_locks *locks, struct rpc_call *call, struct err *err)
{
	const json_t *request = call->request;
	const int holds = member_is(request, "wish", "hold") ||
			  member_is(request, "wish", "resume");
	const int keeps = holds || member_is(request, "wish", "detach");
	struct lock_ask *ask = ask_find(locks, request);
	struct lock_guard *link = lock_guard_find(locks, member_text(request, "name"));
	struct lock_event event = { .kind = LOCK_EVENT_TICK };

	if (!locks->lockd->options.cluster)
		return err_set(err, RC_CONFIG, "stop it, and start it with --cluster",
			       "lockd: serves no packages");
	if (!keeps && !member_is(request, "wish", "release") &&
	    !member_is(request, "wish", "revoke"))
		return err_set(err, RC_CONFIG, "see docs/internals/lockd-protocol.md",
			       "request: \"wish\" is not known");
	/* S11: also when the lock is over, for the keeper may know of more than its group. S1: a disk may not have answered yet. */
	if (member_is(request, "wish", "revoke") && !lock_guard_protects(link))
		return revoke_refuse(member_text(request, "name"), err);
	if (member_is(request, "wish", "release")) {
		lock_detached_end(locks, member_text(request, "name"));
		lock_guard_attach(link);
	}
	if (!ask || ask->is_over)
		return absent_serve(locks, call, err);
	if (member_is(request, "wish", "release"))
		lock_run_stopped_set(ask->run);
	if (ask->is_old)
		return err_set(err, RC_BUSY, "see holdfast status",
			       "lock %s: lockd has not heard of clusterd yet", ask->name);
	/* This keeper has missed the line "end". */
	if (keeps && lock_core_stage(&locks->core, ask->id) == LOCK_STAGE_KILL)
		return loss_tell(ask->name, err);
	if (!holds && end_prepare(ask, request, &event, err))
		return err->rc;
	event.job = ask->id;
	ask_take_over(ask, call);
	if (holds && lock_core_stage(&locks->core, ask->id) == LOCK_STAGE_HELD)
		rpc_call_progress(call, "granted",
				  json_pack("{s:I, s:b}", "term", (json_int_t)ask->note.term,
					    "unreserved", is_unreserved(link, request)));
	else if (ask->is_held && !ask->is_resting)
		rpc_call_progress(call, "freed", json_object());
	lock_step(locks, &event);
	return 0;
}

void lock_keepers_tell_stop(struct lockd_locks *locks)
{
	/* A keeper that does not read may be dropped here. The caller's next step handles that. */
	locks->is_stepping = 1;
	for (struct lock_ask *ask = locks->asks; ask; ask = ask->next) {
		if (!ask->call || !lock_run_package(ask->run) || ask->is_stop_told)
			continue;
		ask->is_stop_told = true;
		rpc_call_progress(ask->call, "stop", json_object());
	}
	locks->is_stepping = 0;
}

void lock_keep_run(struct rpc_call *call)
{
	struct err err;

	if (keep_serve(lockd_locks_of(lockd_of(call)), call, &err))
		rpc_call_fail(call, &err);
}
