/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * operator_io.c - what an operator asks of a node: run, halt, create, override, confirm, pause.
 *
 * The ops are those of docs/internals/clusterd-protocol.md, "Starting and halting". Each leaves an event that says who asked.
 */
#include "base/timing_cluster.h"
#include "cluster/daemon/memory_io.h"
#include "cluster/daemon/node_io.h"
#include "host/clock.h"
#include "host/json.h"
#include "host/machine.h"

enum {
	ARBITER_PATIENCE_MS = 60000, /* lockd may have only just begun */
	HALT_PATIENCE_MS = 900000,   /* a database may take minutes to stop */
};

/* One of each at a time. */
static struct rpc_call *halting;
static mono_t halting_until;

static struct {
	struct rpc_call *call;
	struct view_request request; /* that has yet to be made */
	mono_t until;
} decree;

static struct {
	struct rpc_call *call;
	uint32_t key;
	char value[1 + CLUSTER_WORD_BYTES];
	int is_put;
} pausing;

static void command_tell(struct clusterd *daemon, const struct rpc_call *call, const char *verb,
			 nodes_t nodes)
{
	const char *by = clusterd_asker(call);
	struct clusterd_list list;

	clusterd_event(daemon, "command", DAEMON_INFO,
		       json_pack("{s:s, s:s, s:o}", "op", call->op, "by", by, "nodes",
				 clusterd_names(daemon, nodes)),
		       "%s %s %s", by, verb, clusterd_list(daemon, nodes, &list));
}

static int busy(const struct rpc_call *call, struct err *err)
{
	return err_set(err, RC_BUSY, "try again", "%s: another request is under way", call->op);
}

/* Returns its number, or 0 with *err. */
static unsigned node_named(const struct clusterd *daemon, const json_t *name, struct err *err)
{
	unsigned node = json_is_string(name)
				? cluster_conf_node(daemon->conf, json_string_value(name))
				: 0;

	if (!node)
		err_set(err, RC_CONFIG, "cmviewcl lists them",
			"request: names no node of cluster %s", daemon->conf->name);
	return node;
}

/* ---- run and halt ---- */

static int idle_check(const struct clusterd *daemon, struct err *err)
{
	if (!daemon->memory->is_idle)
		return 0;
	return err_set(err, RC_STATE, "if that was interrupted: cmhaltcl, and then cmruncl",
		       "%s was started only for cmapplyconf or cmruncl -n",
		       clusterd_name(daemon, daemon->self));
}

static void run_run(struct clusterd *daemon, struct rpc_call *call)
{
	const uint8_t is_idle = strcmp(call->op, "run-idle") == 0;
	struct err err = { 0 };

	if (halting || daemon->is_ending || (is_idle && !daemon->memory->is_halted)) {
		busy(call, &err);
	} else if (!daemon->memory->is_halted) {
		idle_check(daemon, &err);
	} else if (!member_is_true(call->request, "preview")) {
		daemon->memory->is_idle = is_idle;
		command_tell(daemon, call,
			     is_idle ? "starts, only to read the log and not to run packages,"
				     : "starts",
			     node_bit(daemon->self));
		daemon->memory->is_halted = 0;
		node_settle(daemon);
	}
	clusterd_call_end(&call, NULL, &err);
}

static void halt_run(struct clusterd *daemon, struct rpc_call *call)
{
	int64_t wait_ms = HALT_PATIENCE_MS;
	struct err err;

	if ((halting && busy(call, &err)) ||
	    rpc_call_number(call, "wait_ms", 0, 0, UINT32_MAX, &wait_ms, &err)) {
		rpc_call_fail(call, &err);
		return;
	}
	if (member_is_true(call->request, "preview")) {
		rpc_call_ok(call, nullptr);
		return;
	}
	if (!daemon->memory->is_halted)
		command_tell(daemon, call, "halts", node_bit(daemon->self));
	node_halt(daemon, strcmp(call->op, "halt-anyway") == 0);
	halting_until = mono_add_ms(clock_now(), wait_ms);
	clusterd_call_keep(&halting, call);
}

/* Only the wait ends. The node must not leave while something may run (S4). */
static void halt_look(const struct clusterd *daemon, mono_t now)
{
	const char *awaited = "the other nodes";
	struct err err;

	if (!halting || daemon->state == CLUSTERD_HALTED || mono_before(now, halting_until))
		return;
	for (size_t i = 0; i < LEASE_DEPENDANTS_MAX; i++)
		if (daemon->memory->lease.names[i][0])
			awaited = daemon->memory->lease.names[i];
	err_set(&err, RC_TIMEOUT, "the halt goes on; see holdfast status", "%s still waits for %s",
		clusterd_name(daemon, daemon->self), awaited);
	clusterd_call_end(&halting, NULL, &err);
}

/* ---- create and override ---- */

static int decree_refused(const struct clusterd *daemon, int rc, struct err *err)
{
	const char *name = clusterd_name(daemon, daemon->self);

	if (rc == RC_BUSY)
		return busy(decree.call, err);
	if (rc == RC_CONFIG)
		return err_set(err, rc, "ask a node that is to go on",
			       "%s: is declared off, has no vote, or sees one arbiter twice", name);
	if (decree.request.kind == VIEW_CREATE)
		return err_set(err, rc, "see holdfast status",
			       "%s: the cluster has been formed before", name);
	if (daemon->lease.is_held)
		return err_set(err, rc, "for a lost node there is holdfast cluster confirm",
			       "%s: has quorum, and needs no override", name);
	if (daemon->view->epoch > VIEW_EPOCH_MAX - VIEW_JUMP_EPOCHS_MAX)
		return err_set(err, rc, "start the absent nodes, or create the cluster anew",
			       "%s: overrides have used up the epochs", name);
	return err_set(err, rc, "see holdfast status", "%s: has no view to go on from", name);
}

/* S2: the operator's word covers only the nodes that this one knows. */
static int word_check(const struct clusterd *daemon, struct err *err)
{
	const struct view_request *request = &decree.request;
	int rc;

	if (daemon->lease.is_held || request->kind == VIEW_NO_REQUEST)
		return 0;
	rc = packet_strangers_check(daemon, err);
	if (rc < 0)
		return rc;
	/* S3: all that its file names are there, but that may be a backup from before nodes were added. */
	if (request->kind == VIEW_CREATE && !request->declared_off)
		return packet_strangers_had_time(daemon) ? 0 : CLUSTERD_NOT_YET;
	return clusterd_view_check(daemon, err) ?: rc;
}

static void decree_try(struct clusterd *daemon, mono_t now)
{
	const struct clusterd_arbiter *silent = NULL;
	struct err err = { 0 };
	int rc;

	if (!decree.call)
		return;
	rc = node_check(daemon, &err) ?: word_check(daemon, &err);
	if (rc == CLUSTERD_NOT_YET)
		return;
	if (rc) {
		clusterd_call_end(&decree.call, NULL, &err);
		return;
	}
	if (decree.request.kind == VIEW_CREATE && !daemon->view->epoch)
		silent = node_settings(daemon, &decree.request.settings);
	if (decree.request.kind == VIEW_NO_REQUEST || (silent && mono_before(now, decree.until)))
		return;
	if (silent)
		err_set(&err, RC_UNREACHABLE, silent->why.next, "arbiter %s does not answer: %s",
			silent->name, silent->why.text);
	else if ((rc = node_request(daemon, &decree.request)))
		decree_refused(daemon, rc, &err);
	decree.request.kind = VIEW_NO_REQUEST;
	if (err.rc)
		clusterd_call_end(&decree.call, NULL, &err);
}

static void decree_run(struct clusterd *daemon, struct rpc_call *call)
{
	struct view_request request = { .kind = strcmp(call->op, "create") == 0 ? VIEW_CREATE
										: VIEW_OVERRIDE };
	struct err err = { 0 };
	const json_t *name;
	size_t i;

	json_array_foreach (json_object_get(call->request, "declared_off"), i, name) {
		request.declared_off |= node_bit(node_named(daemon, name, &err));
	}
	json_array_foreach (json_object_get(call->request, "halted_clean"), i, name) {
		request.halted_clean |= node_bit(node_named(daemon, name, &err));
	}
	if (err.rc || (decree.call && busy(call, &err))) {
		rpc_call_fail(call, &err);
		return;
	}
	if (request.declared_off)
		command_tell(daemon, call,
			     "asks to continue without these fenced or confirmed-off nodes:",
			     request.declared_off);
	else if (request.kind == VIEW_OVERRIDE)
		command_tell(daemon, call, "asks to go on without quorum on",
			     node_bit(daemon->self));
	else
		command_tell(daemon, call, "forms the cluster of", daemon->conf->node_set);
	clusterd_call_keep(&decree.call, call);
	machine_random(&request.drawn, sizeof request.drawn);
	decree.request = request;
	decree.until = mono_add_ms(clock_now(), ARBITER_PATIENCE_MS);
	decree_try(daemon, clock_now());
}

static void news(struct clusterd *daemon, const struct dispatch_news *it)
{
	struct clusterd_list list;
	struct err err = { 0 };
	const char *nodes;
	json_t *answer;

	if (it->kind == DISPATCH_UNSAVED) {
		err_set(&err, RC_STATE,
			"make room, and keep the absent off: it may still take effect",
			"%s: has not saved the request in time",
			clusterd_name(daemon, daemon->self));
		clusterd_call_end(&decree.call, NULL, &err);
	}
	if (it->kind != DISPATCH_MEMBERSHIP || it->membership->kind != VIEW_OUTCOME)
		return;
	answer = json_pack("{s:I}", "epoch", (json_int_t)daemon->view->epoch);
	nodes = clusterd_list(daemon, it->membership->nodes, &list);
	switch (it->membership->outcome) {
	case VIEW_DONE:
		break;
	case VIEW_TIMED_OUT:
		if (daemon->node.views.reports[daemon->self].store.is_slow)
			err_set(&err, RC_TIMEOUT, "df /var/lib/holdfast",
				"this node's own disk is slow or full");
		else
			err_set(&err, RC_TIMEOUT, "see holdfast status", "no answer from %s",
				*nodes ? nodes : "the arbiters");
		break;
	case VIEW_NOT_OFF:
		err_set(&err, RC_STATE, "see holdfast status", "%s: was declared off, and answers",
			nodes);
		break;
	case VIEW_ELSEWHERE:
		err_set(&err, RC_STATE, "ask there", "%s: knows more, or was asked too", nodes);
		json_object_set_new(answer, "better",
				    clusterd_names(daemon, it->membership->nodes));
		break;
	case VIEW_OUTVOTED:
		err_set(&err, RC_STATE, "switch them off too, and override again",
			"%s: has less of the log than this node, but could go on without it",
			nodes);
		break;
	case VIEW_OVERTAKEN:
		err_set(&err, RC_STATE, "see holdfast status", "another view has come first");
		json_object_set_new(answer, "overtaken", json_true());
		break;
	}
	clusterd_call_end(&decree.call, answer, &err);
}

/* ---- confirm and pause ---- */

static void confirm_run(struct clusterd *daemon, struct rpc_call *call)
{
	struct err err = { 0 };
	unsigned node = node_named(daemon, json_object_get(call->request, "node"), &err);

	if (node && daemon->node.has_old_config)
		err_set(&err, RC_STATE, "see holdfast explain",
			"%s: has not taken the new configuration yet, and so proves nothing",
			clusterd_name(daemon, daemon->self));
	else if (node &&
		 node_confirm(daemon, (uint64_t)member_number(call->request, "epoch"), node))
		err_set(&err, RC_STATE, "look again: holdfast status",
			"%s: is not lost in that view, or the view has changed",
			clusterd_name(daemon, node));
	if (!err.rc)
		command_tell(daemon, call, "confirms the stop of", node_bit(node));
	clusterd_call_end(&call, NULL, &err);
}

static void pause_done(void *, int rc)
{
	struct err err = { 0 };

	if (rc)
		log_failed(rc, &err);
	pausing.is_put = 0;
	clusterd_call_end(&pausing.call, NULL, &err);
}

static void pause_run(struct clusterd *daemon, struct rpc_call *call)
{
	struct err err = { 0 };
	unsigned node = node_named(daemon, json_object_get(call->request, "node"), &err);

	if (node && !json_is_boolean(json_object_get(call->request, "paused")))
		err_set(&err, RC_CONFIG, NULL, "request: needs true or false as \"paused\"");
	if (err.rc || idle_check(daemon, &err) ||
	    ((pausing.call || pausing.is_put) && busy(call, &err)) ||
	    (!clusterd_coordinates(daemon) && log_failed(RC_STATE, &err))) {
		rpc_call_fail(call, &err);
		return;
	}
	if (member_is_true(call->request, "preview")) {
		rpc_call_ok(call, nullptr);
		return;
	}
	pausing.key = KEY_PAUSED + node;
	pausing.value[0] = (char)member_is_true(call->request, "paused");
	snprintf(pausing.value + 1, sizeof pausing.value - 1, "%s", clusterd_name(daemon, node));
	if (pausing.value[0] != clusterd_is_paused(daemon, node))
		command_tell(daemon, call, pausing.value[0] ? "pauses" : "resumes", node_bit(node));
	clusterd_call_keep(&pausing.call, call);
	daemon->has_changed = 1;
}

/* ---- the part ---- */

static void changed(struct clusterd *daemon)
{
	struct err err;

	if (halting && node_halt_check(daemon, &err))
		clusterd_call_end(&halting, NULL, &err);
	if (daemon->state == CLUSTERD_HALTED && daemon->memory->is_halted)
		daemon->memory->is_idle = 0;
	if (halting && daemon->state == CLUSTERD_HALTED)
		clusterd_call_end(&halting, json_object(), NULL);
	if (pausing.call && !pausing.is_put) {
		int rc = log_put(daemon, pausing.key, pausing.value, 1 + strlen(pausing.value + 1),
				 pause_done, NULL);

		pausing.is_put = rc == 0;
		if (rc && rc != RC_BUSY)
			pause_done(NULL, rc);
	}
	decree_try(daemon, clock_now());
}

static void tick(struct clusterd *daemon, mono_t now)
{
	halt_look(daemon, now);
	decree_try(daemon, now);
}

static const struct clusterd_op ops[] = {
	{ "run", run_run, ROLE_FULL_ADMIN, 0 },
	{ "run-idle", run_run, ROLE_FULL_ADMIN, 0 },
	{ "halt", halt_run, ROLE_FULL_ADMIN, 0 },
	{ "halt-anyway", halt_run, ROLE_FULL_ADMIN, 0 },
	{ "create", decree_run, ROLE_ROOT, 0 },
	{ "override", decree_run, ROLE_ROOT,
	  0 }, /* it may put an old file in force, with old roles */
	{ "confirm", confirm_run, ROLE_FULL_ADMIN, 1 },
	{ "pause", pause_run, ROLE_PACKAGE_ADMIN, 1 },
	{ 0 },
};

const struct clusterd_part operator_part = {
	.ops = ops, .tick = tick, .news = news, .changed = changed
};
