/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * admin_request.c - the one path on which commands send requests to clusterd; see admin.h.
 *
 * A preview takes the same path as the real request. A request cannot be withdrawn once it is sent,
 * so a change is refused beforehand if the log cannot take it, and is recorded as pending until it
 * is refused.
 */
#include "cli/cluster/admin_wait.h"
#include "cli/common/members.h"
#include "cluster/client/clusterd_client_io.h"
#include "host/clock.h"

constexpr int REASON_MS = 10000; /* beyond its "wait_ms", for a node to report what it waits for */

/* The ops that change something. */
static const struct change {
	const char *op;
	const char *words; /* they complete "the request to " */
	const char
		*object; /* the member that follows the words; nullptr: the nodes asked; "": none */
	bool needs_log;
} changes[] = {
	{ "package-start", "start package ", "name", true },
	{ "package-stop", "stop package ", "name", true },
	{ "package-move", "move package ", "name", true },
	{ "package-set", "change the settings of package ", "name", true },
	{ "package-delete", "remove package ", "name", true },
	{ "package-adopt", "take over package ", "name", true },
	{ "package-forget", "forget the detached instance of ", "name", true },
	{ "package-forget-node", "forget what was started by hand on ", "node", true },
	{ "package-apply", "apply the package configuration", "", true },
	{ "package-reset", "reset the restart count of package ", "name", false },
	{ "package-detach", "detach the packages of ", nullptr, false },
	{ "package-attach", "attach the packages of ", nullptr, false },
	{ "value-set", "set ", "name", true },
	{ "apply", "apply the cluster configuration", "", true },
	{ "pause", "pause or resume ", "node", true },
	{ "run", "start ", nullptr, false },
	{ "run-idle", "start, without packages until the next cmhaltcl, ", nullptr, false },
	{ "halt", "halt ", nullptr, false },
	{ "halt-anyway", "halt ", nullptr, false },
	{ "create", "form the cluster", "", false },
	{ "override", "go on without quorum", "", false },
	{ "confirm", "confirm the end of ", "node", false },
	{ "delete", "delete the configuration on ", nullptr, false },
};

/* One op, asked of several nodes at once on one connection, for a user has only a few. */
struct exchange {
	const char *op;
	const json_t *fields;
	const char *what; /* completes "waiting for "; nullptr: made from the op */
	int64_t limit_ms; /* 0: --timeout */
	int64_t grace_ms; /* the nodes have the limit too, and get this long to answer after it */
	uint32_t open;	  /* bit n: node n has not answered yet; bit 0: this node */
	json_int_t ids[VIEW_SLOTS];
	struct err errs[VIEW_SLOTS];
	json_t *answer; /* the last one, also a refusal; the caller's */
};

#define FOR_EACH_SLOT(n, slots)                                                                    \
	for (unsigned n = 0; n < VIEW_SLOTS; n++)                                                  \
		if ((slots) >> n & 1)

static const struct change *change_find(const char *op)
{
	for (size_t i = 0; i < sizeof changes / sizeof *changes; i++)
		if (strcmp(changes[i].op, op) == 0)
			return &changes[i];
	return nullptr;
}

/* The output of a command that only shows something is left as it is, however slow the answer. */
static bool has_preview_option(const struct command *command)
{
	const struct option_row *row;

	for (size_t i = 0; (row = option_at(command->options, i)); i++)
		if (row->name && strcmp(row->name, "preview") == 0)
			return true;
	return false;
}

static const char *open_names(const struct admin *admin, const struct exchange *it,
			      char text[ADMIN_NAMES_BYTES])
{
	if (!(it->open & 1))
		return admin_names(admin, (nodes_t)(it->open >> 1), text);
	return member_text(it->fields, "on")[0] ? member_text(it->fields, "on") : "this node";
}

static void answer_take(struct exchange *it, json_t *object)
{
	const json_t *id = json_object_get(object, "id");

	/* A line without "ok" is progress. An answer without an id refuses the connection. */
	FOR_EACH_SLOT(n, json_object_get(object, "ok") ? it->open : 0)
	{
		if (json_is_integer(id) && json_integer_value(id) != it->ids[n])
			continue;
		rpc_answer_judge(object, &it->errs[n]);
		it->open &= ~(1U << n);
		json_decref(it->answer);
		it->answer = json_incref(object);
	}
}

static int requests_post(const struct admin *admin, struct rpc_client *client, struct exchange *it,
			 struct err *err)
{
	FOR_EACH_SLOT(n, it->open)
	{
		json_t *fields = json_copy((json_t *)it->fields) ?: json_object();

		if (n && n != admin->self)
			json_object_set_new(fields, "on", json_string(admin->names[n]));
		if (rpc_client_post(client, it->op, fields, &it->ids[n], err))
			return err->rc;
	}
	return 0;
}

/* `request` is "the request to ...", or "" for a query or a preview. */
static int answers_await(struct admin *admin, struct rpc_client *client, struct exchange *it,
			 struct admin_wait *wait, const char *request, struct err *err)
{
	const bool reports = it->what || request[0] || has_preview_option(admin->cli->command);
	const mono_t last = mono_add_ms(wait->deadline, it->grace_ms);

	while (it->open) {
		const bool is_last = !reports || !mono_before(wait->report_at, wait->deadline);
		char names[ADMIN_NAMES_BYTES];
		json_auto_t *object = nullptr;
		const int rc = rpc_client_next(client, is_last ? last : wait->report_at, &object,
					       err);

		if (rc == 0) {
			answer_take(it, object);
			continue;
		}
		if (rc != RC_TIMEOUT || !reports)
			return rc;
		if (it->what ? admin_wait_check(admin, wait, "", "%s", it->what)
		    : request[0]
			    ? admin_wait_check(admin, wait, "", "an answer to %s", request)
			    : admin_wait_check(admin, wait, "", "%s to answer the query \"%s\"",
					       open_names(admin, it, names), it->op)) {
			*err = admin->err;
			return err->rc;
		}
	}
	return 0;
}

/* Only a node that cannot save the log itself has a reason to ask the others. */
static int log_check(const struct admin *admin, struct err *err)
{
	char why[sizeof err->text];

	if (!member_text(admin->status, "unsaved")[0] || !admin_log_is_blocked(why, sizeof why))
		return 0;
	return err_set(err, RC_STATE, "fix that, and try again",
		       "nothing was changed, because no node can save the change (%s)", why);
}

static void pending_set(const struct admin *admin, const char *request, const char *fate)
{
	char text[sizeof admin->err.next];

	snprintf(text, sizeof text, "%.110s %s; see holdfast status", request, fate);
	admin_pending_set(admin, text);
}

/* After the answers to a change. `former` is what was pending before it. */
static void pending_update(const struct admin *admin, const struct exchange *it, uint32_t asked,
			   const char *request, const char *former)
{
	bool is_accepted = false;

	FOR_EACH_SLOT(n, asked)
	{
		if (it->open >> n & 1 || it->errs[n].rc == RC_TIMEOUT)
			return;
		is_accepted |= it->errs[n].rc == 0;
	}
	if (is_accepted)
		pending_set(admin, request, "was accepted, and the cluster goes on with it");
	else
		admin_pending_set(admin, former);
}

/* Fills it->errs for each node that was asked. admin->err stays as it is. */
static void exchange_run(struct admin *admin, struct exchange *it)
{
	const struct change *change = change_find(it->op);
	const struct err kept = admin->err;
	const uint32_t asked = it->open;
	char request[200] = "", former[sizeof kept.next], names[ADMIN_NAMES_BYTES];
	struct admin_wait wait = admin_wait_begin(admin);
	struct rpc_client *client = nullptr;
	struct err err = {};

	if (!asked)
		return;
	if (it->limit_ms)
		wait.deadline = mono_add_ms(wait.began, it->limit_ms);
	if (!(change && change->needs_log && log_check(admin, &err)))
		rpc_client_open(&client, &clusterd_daemon, nullptr,
				mono_add_ms(wait.deadline, it->grace_ms), &err);
	if (client && change && !member_is_true(it->fields, "preview")) {
		snprintf(request, sizeof request, "the request to %s%.100s", change->words,
			 change->object ? member_text(it->fields, change->object)
					: open_names(admin, it, names));
		snprintf(former, sizeof former, "%s", admin_pending());
		pending_set(admin, request, "was sent, and may still take effect");
		wait.needs_log = change->needs_log;
	}
	/* A daemon may refuse the connection with a reason, and close it before we have sent. */
	if (client && (!requests_post(admin, client, it, &err) || err.rc == RC_UNREACHABLE))
		answers_await(admin, client, it, &wait, request, &err);
	rpc_client_close(client);
	if (request[0]) {
		snprintf(err.next, sizeof err.next, "%s", admin_pending());
		pending_update(admin, it, asked, request, former);
	}
	FOR_EACH_SLOT(n, it->open)
	it->errs[n] = err;
	admin->err = kept;
}

/* Takes the fields. *answer gets a refusal only `with_refusal`. */
static int one_ask(struct admin *admin, unsigned node, struct exchange *it, bool with_refusal,
		   json_t **answer, struct err *err)
{
	it->open = 1U << node;
	exchange_run(admin, it);
	json_decref((json_t *)it->fields);
	if (it->errs[node].rc)
		*err = it->errs[node];
	if (answer)
		*answer = with_refusal || !it->errs[node].rc ? json_incref(it->answer) : nullptr;
	json_decref(it->answer);
	return it->errs[node].rc;
}

int admin_ask(struct admin *admin, unsigned node, const char *op, json_t *fields, json_t **answer)
{
	struct exchange it = { .op = op, .fields = fields };

	return one_ask(admin, node, &it, false, answer, &admin->err);
}

int admin_try(struct admin *admin, unsigned node, const char *op, json_t *fields, json_t **answer)
{
	struct exchange it = { .op = op, .fields = fields };

	return one_ask(admin, node, &it, true, answer, &admin->err);
}

int admin_ask_aloud(struct admin *admin, unsigned node, const char *op, json_t *fields,
		    const char *what)
{
	struct exchange it = { .op = op, .fields = fields, .what = what };

	return one_ask(admin, node, &it, false, nullptr, &admin->err);
}

int admin_query(const char *op, json_t *fields, int64_t timeout_ms, json_t **answer,
		struct err *err)
{
	struct exchange it = { .op = op, .fields = fields, .limit_ms = timeout_ms };

	return admin_running
		       ? one_ask(admin_running, 0, &it, false, answer, err)
		       : rpc_client_ask(&clusterd_daemon, op, fields, timeout_ms, answer, err);
}

static void each_ask(struct admin *admin, nodes_t nodes, bool is_preview, struct exchange *it)
{
	json_auto_t *fields = json_pack(
		"{s:I, s:o*}", "wait_ms",
		(json_int_t)mono_left_ms(clock_now(), admin_deadline(admin)), "preview",
		is_preview ? json_true() : nullptr);

	it->fields = fields;
	it->grace_ms = REASON_MS;
	it->open = (uint32_t)nodes << 1;
	exchange_run(admin, it);
	json_decref(it->answer);
	it->fields = it->answer = nullptr;
}

static int all_ask(struct admin *admin, nodes_t nodes, const char *op, bool is_preview,
		   nodes_t *done)
{
	struct exchange it = { .op = op };
	int rc = 0;

	each_ask(admin, nodes, is_preview, &it);
	*done = 0;
	FOR_EACH_NODE (n, nodes) {
		if (it.errs[n].rc == 0)
			*done |= node_bit(n);
		else
			rc = ADMIN_FAIL(admin, it.errs[n].rc, it.errs[n].next, "%s %s: %s", op,
					admin->names[n], it.errs[n].text);
	}
	return rc;
}

int admin_ask_all(struct admin *admin, nodes_t nodes, const char *op, nodes_t *done)
{
	return all_ask(admin, nodes, op, false, done);
}

int admin_preview_all(struct admin *admin, nodes_t nodes, const char *op)
{
	nodes_t done;

	return all_ask(admin, nodes, op, true, &done);
}

/* ---- the status of nodes ---- */

static void refusal_note(struct admin *admin, unsigned node, int rc)
{
	if (node && (rc == RC_AUTH || rc == RC_UNSUPPORTED || rc == RC_PROTOCOL))
		admin->refusing |= node_bit(node);
}

json_t *admin_status(struct admin *admin, unsigned node)
{
	struct exchange it = { .op = "status", .limit_ms = 30000 };
	json_t *status;

	refusal_note(admin, node, one_ask(admin, node, &it, false, &status, &admin->err));
	return status;
}

nodes_t admin_silent(struct admin *admin, nodes_t nodes)
{
	struct exchange it = { .op = "status" };
	nodes_t silent = 0;

	each_ask(admin, nodes, false, &it);
	FOR_EACH_NODE (n, nodes) {
		silent |= admin_is_silence(it.errs[n].rc) ? node_bit(n) : 0;
		refusal_note(admin, n, it.errs[n].rc);
	}
	return silent;
}
