/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * detach_io.c - a live detach of this node's packages: the request, and its answer once none rests on the lease.
 *
 * Callers: the ops "package-detach" and "package-attach", machine_io.c and turn_io.c. The turns detach the packages one by one.
 * A file beside the socket keeps the wish for the next packaged of this membership.
 */
#include <errno.h>
#include <unistd.h>

#include "failover/daemon/packaged.h"
#include "host/file.h"

enum { DETACH_MS = 60000 };

static struct {
	char path[PATH_MAX];
	json_int_t since; /* the membership in which it was asked for; 0: none */
	struct rpc_call *call, *undoing;
	mono_t deadline;
} detaching;

int detach_is_wanted(void)
{
	return packaged.is_idle || (detaching.since && detaching.since == packaged.since);
}

static void detaching_cancel(void)
{
	unlink(detaching.path);
	detaching.since = 0;
	packaged.has_changed = 1;
}

static void detaching_gone(struct rpc_call *)
{
	detaching.call = NULL;
}

static int unsteady_refuse(const struct local *local, struct err *err)
{
	char next[sizeof err->next];

	snprintf(next, sizeof next, "%s; see holdfast package show %s",
		 machine_state_of(local) == COPY_BLOCKED ? "free what it holds, or reboot this node"
							 : "try again when that is over",
		 local->name);
	return err_set(err, RC_STATE, next, "package %s: cannot be detached while it is %s",
		       local->name, copy_state_word(machine_state_of(local)));
}

static int detaching_check(struct err *err)
{
	if (!packaged.world.is_quorate || detaching.call)
		return err_set(err, RC_STATE, "see holdfast status", "node %s: %s",
			       node_name(packaged.self),
			       detaching.call ? "is detaching already" : "has no quorum");
	for (const struct local *local = machine_locals(); local; local = local->next)
		if (machine_rests_on_lease(local) && !copy_is_steady(machine_state_of(local)) &&
		    machine_state_of(local) != COPY_DETACHED)
			return unsteady_refuse(local, err);
	for (const struct local *local = machine_locals(); local; local = local->next)
		if (local->unread_since.ns)
			return err_set(err, RC_STATE, "if that lasts, reboot this node",
				       "package %s: its files cannot be read", local->name);
	FOR_EACH_PACKAGE (p, &packaged.world)
		if (machine_rests_on_lease(machine_local(packaged.world.packages[p]->name)) &&
		    machine_lock_check(packaged.world.packages[p], err))
			return err->rc;
	return 0;
}

static json_t *detached_list(void)
{
	return json_pack("{s:o}", "detached", machine_names());
}

static void deed_tell(const struct rpc_call *call, const char *verb)
{
	const char *by = member_text(call->request, "by");

	packaged_tell(DAEMON_INFO, json_pack("{s:s, s:s}", "op", call->op, "by", by),
		      "%s %s the packages of %s", by, verb, node_name(packaged.self));
}

void detach_run(struct rpc_call *call)
{
	struct err err;
	char text[24];

	snprintf(text, sizeof text, "%" JSON_INTEGER_FORMAT, packaged.since);
	if (detaching_check(&err)) {
		rpc_call_fail(call, &err);
	} else if (member_is_true(call->request, "preview")) {
		rpc_call_ok(call, detached_list());
	} else if (file_replace(detaching.path, text, strlen(text))) {
		err_set(&err, RC_INTERNAL, NULL, "%s: %s", detaching.path, strerror(errno));
		rpc_call_fail(call, &err);
	} else {
		deed_tell(call, "detaches");
		detaching.since = packaged.since;
		detaching.deadline = mono_add_ms(clock_now(), DETACH_MS);
		detaching.call = call;
		call->gone = detaching_gone;
		packaged.has_changed = 1;
	}
}

static void undoing_gone(struct rpc_call *)
{
	detaching.undoing = NULL;
}

void detach_undo_run(struct rpc_call *call)
{
	struct err err;

	if (!member_is_true(call->request, "preview")) {
		if (detaching.since)
			deed_tell(call, "attaches");
		detaching_cancel();
		err_set(&err, RC_CANCELLED, NULL, "node %s: was attached again",
			node_name(packaged.self));
		if (detaching.call)
			rpc_call_fail(detaching.call, &err);
		detaching.call = NULL;
	}
	/* The caller looks next whether a copy is detached. So the log must show each that will be. */
	if (!member_is_true(call->request, "preview") && !detaching.undoing &&
	    turn_is_detaching()) {
		detaching.undoing = call;
		call->gone = undoing_gone;
		return;
	}
	rpc_call_ok(call, NULL);
}

void detach_settle(const struct local *resting)
{
	struct err err;

	if (detaching.undoing && !turn_is_detaching()) {
		rpc_call_ok(detaching.undoing, NULL);
		detaching.undoing = NULL;
	}
	/* The next cluster on this machine counts its memberships from 1 again. */
	if (detaching.since && !detaching.call && packaged.is_current &&
	    detaching.since != packaged.since)
		detaching_cancel();
	if (!detaching.call || (resting && !machine_is_ending() && !is_due(detaching.deadline)))
		return;
	if (machine_is_ending()) {
		detaching_cancel();
		err_set(&err, RC_STATE, "see holdfast status",
			"node %s: has lost its lease, so what is not detached yet stops",
			node_name(packaged.self));
		rpc_call_fail(detaching.call, &err);
	} else if (resting) {
		detaching_cancel();
		err_set(&err, RC_TIMEOUT, "all stay attached; see holdfast package log",
			"package %s: was not detached in time", resting->name);
		rpc_call_fail(detaching.call, &err);
	} else {
		rpc_call_ok(detaching.call, detached_list());
	}
	detaching.call = NULL;
}

/* S5: a log from a backup may have an older file. The proofs for an attached copy would go by that. */
void detach_fact(unsigned p, struct turn_fact *fact)
{
	const struct package *package = packaged.world.packages[p];
	struct local *local = machine_local(package->name);
	const enum copy_state logged = packaged.world.states[p].copies[packaged.self].state;
	const int is_due_back = fact->state == COPY_DETACHED && !fact->is_by_hand &&
				!detach_is_wanted() && logged != COPY_HALTED &&
				logged != COPY_HALTING;
	const char *misfit = is_due_back ? apply_misfit(package) : NULL;
	char why[DAEMON_TEXT_BYTES];

	if (misfit && !local->is_misfit) {
		snprintf(why, sizeof why,
			 "it uses %.100s, unlike the cluster's file; there: holdfast package "
			 "give-back --stop %s",
			 misfit, local->name);
		machine_tell(local, DAEMON_FAULT, "stays detached", why);
	}
	local->is_misfit = misfit != NULL;
	fact->must_rest |= local->is_misfit;
}

void detach_begin(void)
{
	char text[24];

	snprintf(detaching.path, sizeof detaching.path, "%s.detached", packaged.socket);
	if (file_read(detaching.path, text, sizeof text) > 0)
		detaching.since = strtoll(text, NULL, 10);
}
