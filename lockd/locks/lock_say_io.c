/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_say_io.c - what the clients of named locks are told; see lock_io.h and
 * docs/internals/lockd-protocol.md.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "host/clock.h"
#include "host/json.h"
#include "lockd/guard/guard_say_io.h"
#include "lockd/locks/lock_io.h"

/* "b (node 2)", or "node 2" where its name is not known. */
static void holder_name(const struct lockd_locks *locks, const struct lock_term *holder, char *text,
			size_t size)
{
	const char *name = lockd_node_name(locks->lockd, holder->node);

	if (name[0])
		snprintf(text, size, "%s (node %u)", name, holder->node);
	else
		snprintf(text, size, "node %u", holder->node);
}

/* The earlier holders that the term was to eject, in words. */
static void owed_put(const struct lockd_locks *locks, json_t *object,
		     const struct lock_term *holder)
{
	json_t *names = json_array();
	char text[128];

	for (unsigned node = 1; node <= locks->lockd->super.nodes_max; node++) {
		if ((node == holder->node && holder->kind == LOCK_HELD) ||
		    !(holder->owed >> (node - 1) & 1))
			continue;
		holder_name(locks, &(struct lock_term){ .node = (uint16_t)node }, text,
			    sizeof text);
		json_array_append_new(names, json_string(text));
	}
	json_object_set_new(object, "earlier", names);
}

static void holder_put(const struct lockd_locks *locks, json_t *object,
		       const struct lock_term *holder, enum lock_fate fate, mono_t at)
{
	const char *name = lockd_node_name(locks->lockd, holder->node);

	json_object_set_new(object, "holder", json_string(name));
	json_object_set_new(object, "holder_node", json_integer(holder->node));
	json_object_set_new(object, "incarnation", json_integer(holder->incarnation));
	json_object_set_new(object, "command", json_string(holder->command));
	json_object_set_new(object, "fate", json_string(lock_fate_word(fate)));
	if (holder->epoch)
		json_object_set_new(object, "epoch", json_integer((json_int_t)holder->epoch));
	if (holder->kind == LOCK_DETACHED)
		json_object_set_new(object, "detached", json_true());
	if (holder->owed)
		owed_put(locks, object, holder);
	if (holder->owed && holder->kind != LOCK_HELD && holder->kind != LOCK_DETACHED)
		json_object_set_new(object, "given_up", json_true());
	if (lock_core_is_replaced(&locks->core, holder, locks->peers))
		json_object_set_new(object, "restarted", json_true());
	if (fate == LOCK_FATE_PENDING && !mono_is_never(at))
		json_object_set_new(object, "in_ms", json_integer(mono_left_ms(clock_now(), at)));
}

static const struct lock_guard_facts *facts_of(const struct lockd_locks *locks,
					       const struct lock_guard *link)
{
	static const struct lock_guard_facts none = { .is_ready = 1 };

	return link ? &locks->guard_facts[link - locks->guards] : &none;
}

/* Does the holder guard other data disks than this node, or do ours lack its key? */
static int guards_differ(const struct lock_guard_facts *ours, const struct lock_term *holder,
			 enum lock_fate fate, enum lock_proof proof)
{
	if (holder->guard && !holder->epoch &&
	    (fate == LOCK_FATE_PENDING || fate == LOCK_FATE_UNPROVABLE))
		return proof != LOCK_PROOF_RESERVATION;
	if (holder->epoch && lock_urls_mislead(ours, holder->known))
		return 1;
	return (holder->guard || ours->digest) && !lock_disks_same(holder->guard, ours->digest);
}

static int ask_guards_differ(const struct lock_ask *ask, const struct lock_action *action)
{
	return guards_differ(facts_of(ask->locks, ask->guard), action->holder, action->fate,
			     action->proof);
}

void lock_put_disks(struct lockd_locks *locks, json_t *object, const struct lock_term *said)
{
	const struct lock_guard_facts *guard = facts_of(locks, lock_guard_find(locks, said->name));
	const uint32_t digest = lock_term_disks(said);

	if (!guard->is_ready || !locks->core.config.is_clustered ||
	    !(guard->disks || said->guard || said->known))
		return;
	json_object_set_new(object, "other_urls", json_boolean(lock_urls_differ(guard, said)));
	json_object_set_new(object, "keyless",
			    json_boolean(lock_key_lacks(guard, digest, said->key_from)));
	json_object_set_new(object, "other_ids", json_boolean(lock_ids_differ(guard, digest)));
}

void lock_put_verdict(struct lockd_locks *locks, json_t *object, uint32_t slot, uint64_t term,
		      const struct lock_term *holder)
{
	const struct lock_guard_facts *guard = facts_of(locks,
							lock_guard_find(locks, holder->name));
	const struct lock_verdict verdict = lock_core_verdict(&locks->core, locks->peers, guard,
							      slot, term, holder);

	holder_put(locks, object, holder, verdict.fate, verdict.at);
	json_object_set_new(object, "guarded", json_boolean(holder->guard));
	json_object_set_new(object, "by_ejection",
			    json_boolean(verdict.proof == LOCK_PROOF_RESERVATION));
	if (!guard->is_ready || guard->is_barred || json_object_get(locks->abandoned, holder->name))
		json_object_set_new(object, "barred", json_true());
	if (guard->is_ready && guards_differ(guard, holder, verdict.fate, verdict.proof))
		json_object_set_new(object, "guards_differ", json_true());
}

/* ---- progress ---- */

static void proof_put(const struct lock_ask *ask, json_t *fields, enum lock_proof proof)
{
	char key[PR_KEY_TEXT_BYTES];

	json_object_set_new(fields, "proof", json_string(lock_proof_word(proof)));
	if (!ask->guard)
		return;
	json_object_set_new(fields, "disks", guard_proofs_json(ask->guard->guard));
	json_object_set_new(fields, "key",
			    json_string(pr_key_text(ask->guard->guard->core.memory.key, key)));
}

static json_t *lease_json(struct lock_lease lease)
{
	return json_pack("{s:I, s:i, s:i}", "until_ns", (json_int_t)lease.until.ns, "term_left_ms",
			 (int)lease.term_left_ms, "kill_left_ms", (int)lease.kill_left_ms);
}

void lock_say_ejecting(struct lock_ask *ask, const struct lock_action *action)
{
	if (ask->call)
		rpc_call_progress(ask->call, action->is_unsettled ? "ejecting" : "reserving",
				  json_object());
}

void lock_say_told(struct lock_ask *ask, const struct lock_action *action)
{
	const struct lockd_locks *locks = ask->locks;
	json_t *fields = json_object();
	struct err err;

	ask->told = action->told;
	if (!ask->call) {
		json_decref(fields);
		return;
	}
	switch (action->told) {
	case LOCK_TOLD_WAITING:
		if (action->holder)
			holder_put(locks, fields, action->holder, action->fate, action->at);
		if (action->holder && ask_guards_differ(ask, action))
			json_object_set_new(fields, "guards_differ", json_true());
		json_object_set_new(fields, "proof", json_string(lock_proof_word(action->proof)));
		rpc_call_progress(ask->call, "waiting", fields);
		break;
	case LOCK_TOLD_LEASE:
		if (lock_view_hindrance(locks))
			json_object_set_new(fields, "text",
					    json_string(lock_view_hindrance(locks)));
		rpc_call_progress(ask->call, "not-ready", fields);
		break;
	case LOCK_TOLD_DISK:
		json_object_set_new(fields, "cause", json_string(rc_word(action->rc)));
		if (action->rc == RC_BUSY && ask->disk.rc == RC_BUSY)
			json_object_set_new(fields, "text", json_string(ask->disk.text));
		rpc_call_progress(ask->call, "disk", fields);
		break;
	case LOCK_TOLD_GUARD:
		guard_absence_explain(ask->guard->guard, ask->guard->missing, &err);
		json_object_set_new(fields, "text", json_string(err.text));
		rpc_call_progress(ask->call, "data-disk", fields);
		break;
	case LOCK_TOLD_DRAIN:
		json_object_set_new(fields, "drain_ms", json_integer(locks->core.config.drain_ms));
		rpc_call_progress(ask->call, "draining", fields);
		break;
	case LOCK_TOLD_GRANTED:
		proof_put(ask, fields, action->proof);
		if (action->was_guarded && !ask->guard)
			json_object_set_new(fields, "guard_missing", json_true());
		if (ask->guard && lock_guard_is_partial(ask->guard))
			json_object_set_new(fields, "unreserved", json_true());
		if (action->epoch)
			json_object_set_new(fields, "epoch",
					    json_integer((json_int_t)action->epoch));
		json_object_set_new(fields, "term", json_integer((json_int_t)action->term));
		json_object_set_new(fields, "node", json_integer(locks->core.config.node));
		json_object_update_new(fields, lease_json(lock_core_lease(&locks->core)));
		rpc_call_progress(ask->call, "granted", fields);
		break;
	}
}

static const char *why_text(const struct lock_ask *ask, enum lock_why why)
{
	static const char *const texts[] = {
		[LOCK_WHY_NONE] = "",
		[LOCK_WHY_LEASE] = "this node's lease on the shared disks is being lost",
		[LOCK_WHY_BROKEN] = "an operator broke the lock",
		[LOCK_WHY_STOP] = "lockd stops",
		[LOCK_WHY_DYING] = "this node is about to be reset",
		[LOCK_WHY_GONE] = "who asked for it is gone",
		[LOCK_WHY_TAKEN] = "another node has taken it over, or the disks lost its term",
		[LOCK_WHY_GUARD] = "its data disks are not this node's",
		[LOCK_WHY_VIEW] = "this node's lease in the cluster has ended",
	};
	const char *hindrance = lock_view_hindrance(ask->locks);

	if (why == LOCK_WHY_DYING && ask->locks->lockd->is_superseded)
		return "another machine, or a copy of this one, goes on as this node";
	/* Other hindrances end no command (S8). */
	if (hindrance && ask->locks->core.view.must_stop &&
	    (why == LOCK_WHY_VIEW || why == LOCK_WHY_LEASE))
		return hindrance;
	return texts[why];
}

void lock_say_end(struct lock_ask *ask, const struct lock_action *action)
{
	if (ask->call)
		rpc_call_progress(ask->call, "end",
				  json_pack("{s:s, s:s, s:b}", "why", lock_why_word(action->why),
					    "text", why_text(ask, action->why), "stale",
					    lock_run_is_stale(ask->run)));
}

void lock_say_left(struct lock_ask *ask, const char *left)
{
	if (ask->call)
		rpc_call_progress(ask->call, "left", json_pack("{s:s}", "text", left));
}

void lock_say_lease(struct lock_ask *ask)
{
	const struct lock_note *note = &ask->note;
	const struct lock_lease noted = { note->until, note->term_left_ms, note->kill_left_ms };

	rpc_call_progress(ask->call, "lease",
			  lease_json(note->epoch ? lock_core_lease(&ask->locks->core) : noted));
}

/* ---- the end ---- */

/* Who is in the way, and for how long. */
static void timeout_text(const struct lock_ask *ask, const struct lock_action *action,
			 struct err *err)
{
	char holder[128];

	if (ask->guard && ask->told == LOCK_TOLD_GUARD) {
		struct err why;

		guard_absence_explain(ask->guard->guard, ask->guard->missing, &why);
		err_set(err, RC_UNREACHABLE, why.next, "lock %s: not got: data disk %s", ask->name,
			why.text);
		return;
	}
	if (ask->told == LOCK_TOLD_LEASE && lock_view_hindrance(ask->locks)) {
		err_set(err, RC_BUSY, "see holdfast status", "lock %s: not got: %s", ask->name,
			lock_view_hindrance(ask->locks));
		return;
	}
	if (!action->holder) {
		err_set(err, RC_BUSY, "see holdfast lock status",
			"lock %s: not got in time: the disks or the lease of this node were not "
			"good "
			"enough (%s)",
			ask->name, ask->disk.rc ? ask->disk.text : "no answer");
		return;
	}
	holder_name(ask->locks, action->holder, holder, sizeof holder);
	if (action->holder->kind == LOCK_DETACHED)
		err_set(err, RC_BUSY, "see holdfast status",
			"lock %s: its package runs detached on %s", ask->name, holder);
	else if (action->holder->epoch && action->fate == LOCK_FATE_PENDING)
		err_set(err, RC_BUSY, "see holdfast status",
			"lock %s: held by %s; the end of a lost node is not proven yet", ask->name,
			holder);
	else if (action->holder->epoch && !ask->locks->lockd->options.cluster)
		err_set(err, RC_BUSY, "start this lockd with --cluster",
			"lock %s: held by %s, whose end only clusterd can prove", ask->name,
			holder);
	else if (action->holder->kind != LOCK_HELD)
		err_set(err, RC_BUSY, "check --guard, or see \"holdfast lock break\"",
			"lock %s: %s gave up its takeover, and this node cannot eject the holder "
			"before",
			ask->name, holder);
	else if (action->fate == LOCK_FATE_PENDING)
		err_set(err, RC_BUSY, "wait longer",
			"lock %s: held by %s, %s in at most %" PRId64 " ms", ask->name, holder,
			action->proof == LOCK_PROOF_RESERVATION
				? "which is silent and can be ejected"
				: "whose lease ends",
			mono_left_ms(clock_now(), action->at));
	else if (action->fate == LOCK_FATE_UNPROVABLE && !ask_guards_differ(ask, action) &&
		 lock_core_is_replaced(&ask->locks->core, action->holder, ask->locks->peers))
		err_set(err, RC_BUSY,
			"make sure that its old command has ended, then use \"holdfast lock "
			"break\"",
			"lock %s: held by %s, which has restarted and had no watchdog", ask->name,
			holder);
	else if (action->fate == LOCK_FATE_UNPROVABLE)
		err_set(err, RC_BUSY, "make sure that it is off, then use \"holdfast lock break\"",
			"lock %s: held by %s, %s", ask->name, holder,
			ask_guards_differ(ask, action)
				? "which this node cannot eject from the data disks (check --guard)"
				: "which is silent and has no watchdog");
	else
		err_set(err, RC_BUSY, "wait longer, or end what runs there", "lock %s: held by %s",
			ask->name, holder);
}

static void refused_text(const struct lock_ask *ask, const struct lock_action *action,
			 struct err *err)
{
	char holder[128];

	holder_name(ask->locks, action->holder, holder, sizeof holder);
	if (ask->call && strcmp(ask->call->op, "eject") == 0)
		err_set(err, RC_CONFIG, "give every node the same --guard",
			"lock %s: its holder %s guards other disks, or ours do not show its key",
			ask->name, holder);
	else if (action->fate == LOCK_FATE_PENDING && action->holder->epoch)
		err_set(err, RC_STATE, "holdfast status tells how its end can be proven",
			"lock %s: not broken: its holder %s is lost, and may still run", ask->name,
			holder);
	else if (action->fate == LOCK_FATE_PENDING)
		err_set(err, RC_STATE, "try again then; \"holdfast lock run\" gets it by itself",
			"lock %s: not broken: its holder %s is silent, and is proven over in "
			"%" PRId64 " ms",
			ask->name, holder, mono_left_ms(clock_now(), action->at));
	else
		err_set(err, RC_STATE,
			"end its command there; or end that node, its lock is free when that is "
			"proven",
			"lock %s: not broken: its holder %s is alive%s%s", ask->name, holder,
			action->holder->command[0] ? " and runs " : "", action->holder->command);
}

static void keyless_text(const struct lock_ask *ask, struct err *err)
{
	char next[sizeof err->next];

	snprintf(next, sizeof next, "if each node has the right disks: holdfast lock break %s",
		 ask->name);
	err_set(err, RC_CONFIG, next,
		"lock %s: not got: a data disk lacks its key here: it is a copy, or its target has "
		"lost the keys",
		ask->name);
}

static void failure_text(const struct lock_ask *ask, const struct lock_action *action,
			 struct err *err)
{
	const int is_lost = action->result == LOCK_DONE_LOST;

	/* An ejection is told whatever ended the command, because it outlasts it. */
	if (ask->guard && (action->why == LOCK_WHY_GUARD ||
			   (is_lost && ask->guard->guard->core.memory.is_ejected))) {
		err_set(err, ask->guard->why.rc, ask->guard->why.next, "lock %s: %s: %s", ask->name,
			is_lost ? "lost" : "not got", ask->guard->why.text);
		return;
	}
	switch (action->result) {
	case LOCK_DONE_TIMEOUT:
		timeout_text(ask, action, err);
		break;
	case LOCK_DONE_FULL:
		err_set(err, RC_CONFIG,
			"use a name that is there, or disks initialised with more --locks",
			"lock %s: each of the %u slots for locks belongs to another name",
			ask->name, ask->locks->core.config.slots);
		break;
	case LOCK_DONE_ABSENT:
		err_set(err, RC_STATE, "see holdfast lock list",
			"lock %s: there is no lock of that name", ask->name);
		break;
	case LOCK_DONE_REFUSED:
		refused_text(ask, action, err);
		break;
	case LOCK_DONE_ELSEWHERE:
		err_set(err, RC_CONFIG,
			"let GUARDED_DISK lead to the same disks on all nodes; if they were "
			"replaced, use \"holdfast lock break\"",
			"lock %s: not got: the names of its data disks lead to other disks here "
			"than for its last holder",
			ask->name);
		break;
	case LOCK_DONE_KEYLESS:
		keyless_text(ask, err);
		break;
	case LOCK_DONE_UNKNOWN:
		err_set(err, RC_UNREACHABLE, "see holdfast lock list",
			"lock %s: the disks do not answer (%s); it may be broken later", ask->name,
			rc_word(action->rc));
		break;
	case LOCK_DONE_LOST:
		err_set(err, RC_STATE, NULL, "lock %s: lost: %s", ask->name,
			why_text(ask, action->why));
		break;
	default:
		err_set(err, action->why == LOCK_WHY_LEASE ? RC_TIMEOUT : RC_STATE, NULL,
			"lock %s: not got: %s", ask->name, why_text(ask, action->why));
		break;
	}
}

/* The fields of a successful answer; NULL: the job has failed. */
static json_t *success(const struct lock_ask *ask, const struct lock_action *action)
{
	json_t *fields;

	if (ask->call && member_is(ask->call->request, "wish", "revoke") && ask->guard &&
	    ask->guard->guard->core.memory.is_ejected)
		return json_pack("{s:s, s:s}", "name", ask->name, "state", "revoked");
	switch (action->result) {
	case LOCK_DONE_RELEASED:
		fields = json_pack("{s:s, s:s}", "name", ask->name, "state",
				   ask->run ? "released" : "ejected");
		if (!ask->run)
			proof_put(ask, fields, LOCK_PROOF_RESERVATION);
		return fields;
	case LOCK_DONE_EXCLUDED:
	case LOCK_DONE_APART:
		fields = json_pack("{s:s, s:s}", "name", ask->name, "state",
				   lock_guard_is_partial(ask->guard) ? "unreserved" : "excluded");
		if (action->result == LOCK_DONE_APART && ask->call &&
		    lock_guard_may_have_key(ask->guard,
					    (unsigned)member_number(ask->call->request, "node")))
			json_object_set_new(fields, "kept", json_true());
		return fields;
	case LOCK_DONE_REFUSED:
		return ask->call && strcmp(ask->call->op, "exclude") == 0
			       ? json_pack("{s:s, s:s}", "name", ask->name, "state", "unreserved")
			       : NULL;
	case LOCK_DONE_FREE:
		return json_pack("{s:s, s:s, s:o*}", "name", ask->name, "state",
				 action->holder ? "held" : "free", "holder_node",
				 action->holder ? json_integer(action->holder->node) : NULL);
	case LOCK_DONE_BROKEN:
	case LOCK_DONE_CONFIRM:
		fields = json_pack("{s:s, s:s, s:I}", "name", ask->name, "state",
				   action->result == LOCK_DONE_BROKEN ? "broken" : "confirm",
				   "term", (json_int_t)action->term);
		json_object_set_new(fields, "proof", json_string(lock_proof_word(action->proof)));
		if (action->result == LOCK_DONE_CONFIRM)
			lock_put_verdict(ask->locks, fields, action->slot, action->term,
					 action->holder);
		else
			holder_put(ask->locks, fields, action->holder, action->fate, action->at);
		return fields;
	default:
		return NULL;
	}
}

static void call_end(struct rpc_call **call, json_t *fields, const struct err *err)
{
	struct rpc_call *ended = *call;

	*call = NULL;
	if (ended && fields)
		rpc_call_ok(ended, json_deep_copy(fields));
	else if (ended)
		rpc_call_fail(ended, err);
}

void lock_say_done(struct lock_ask *ask, const struct lock_action *action)
{
	json_t *fields = success(ask, action);
	struct err err = { .rc = 0 };

	if (!fields)
		failure_text(ask, action, &err);
	call_end(&ask->unlock, fields, &err);
	call_end(&ask->call, fields, &err);
	json_decref(fields);
}
