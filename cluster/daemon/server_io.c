/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * server_io.c - the socket of clusterd: finds the op of a request, and tells of events; see clusterd.h.
 */
#include "base/text.h"
#include "cluster/client/clusterd_client_io.h"
#include "cluster/daemon/node_io.h"
#include "cluster/events/events.h"
#include "cluster/remote/remote.h"
#include "host/json.h"

static struct rpc_link to_ourselves;

/* ---- events ---- */

void clusterd_event(struct clusterd *daemon, const char *kind, enum daemon_weight weight,
		    json_t *fields, const char *fmt, ...)
{
	static const char *const weights[] = { [DAEMON_FAULT] = "fault",
					       [DAEMON_WARN] = "warning",
					       [DAEMON_INFO] = "info" };
	char text[DAEMON_TEXT_BYTES];
	unsigned topic = 0;
	json_t *event;
	va_list ap;

	while (event_kinds[topic] && strcmp(event_kinds[topic], kind) != 0)
		topic++;
	assert(event_kinds[topic]);
	va_start(ap, fmt);
	daemon_format(text, fmt, ap);
	va_end(ap);
	event = json_pack("{s:s, s:s, s:I, s:s, s:s}", "event", kind, "from",
			  clusterd_name(daemon, daemon->self), "epoch",
			  (json_int_t)daemon->view->epoch, "weight", weights[weight], "text", text);
	if (fields)
		json_object_update_new(event, fields);
	event_stamp(event);
	if (!event_journal_send(weight, event))
		daemon_log(weight, "%s", text);
	FOR_EACH_PART (part, event)
		part->event(daemon, event);
	rpc_event(daemon->server, topic, event);
}

json_t *clusterd_why(const struct err *err)
{
	char text[sizeof err->text + sizeof err->next + 2];

	if (!err->rc)
		return NULL;
	snprintf(text, sizeof text, "%s%s%s", err->text, err->next[0] ? "; " : "", err->next);
	text_clean(text, sizeof text, text, strlen(text));
	return json_string(text);
}

void clusterd_alarm(struct clusterd *daemon, const char *what, const struct err *err)
{
	json_t *why = clusterd_why(err);

	clusterd_event(daemon, "alarm", DAEMON_FAULT, json_pack("{s:s}", "what", what), "%s",
		       json_string_value(why));
	json_decref(why);
}

/* ---- requests ---- */

static void passed(void *kept, const json_t *answer, const struct err *err)
{
	json_t *fields = json_deep_copy(answer);

	json_object_del(fields, "id");
	clusterd_call_end(kept, fields, err);
	free(kept);
}

void clusterd_call_pass(struct rpc_call *call, struct rpc_link *link, json_t *fields)
{
	struct rpc_call **kept = calloc(1, sizeof(struct rpc_call *));
	struct err err;

	if (!kept)
		abort();
	clusterd_call_keep(kept, call);
	if (rpc_link_ask(link, call->op, fields, passed, kept, &err))
		passed(kept, NULL, &err);
}

int clusterd_ask(struct clusterd *daemon, const char *op, json_t *fields, rpc_done *done,
		 void *context, struct err *err)
{
	to_ourselves.loop = &daemon->loop;
	to_ourselves.daemon = &clusterd_daemon;
	to_ourselves.socket = daemon->socket;
	return rpc_link_ask(&to_ourselves, op, fields, done, context, err);
}

static void kept_call_gone(struct rpc_call *call)
{
	*(struct rpc_call **)call->data = NULL;
}

void clusterd_call_keep(struct rpc_call **slot, struct rpc_call *call)
{
	*slot = call;
	call->data = slot;
	call->gone = kept_call_gone;
}

void clusterd_call_end(struct rpc_call **slot, json_t *fields, const struct err *err)
{
	struct rpc_call *call = *slot;

	*slot = NULL;
	if (!call)
		json_decref(fields);
	else if (err && err->rc)
		rpc_call_fail_with(call, err, fields);
	else
		rpc_call_ok(call, fields);
}

static const struct clusterd_op *op_find(const char *name)
{
	FOR_EACH_PART (part, ops)
		for (const struct clusterd_op *op = part->ops; op->name; op++)
			if (strcmp(op->name, name) == 0)
				return op;
	return NULL;
}

/* The ops take all that is not true for false. A "preview":1 would then be carried out. A null is taken out,
 * but for "preview": a client that has lost its value must not get the real thing. */
static int flags_check(json_t *request, struct err *err)
{
	static const char *const flags[] = {
		"preview",     "paused",   "enable",  "enabled",
		"maintenance", "only_new", "forever", "with_dependants"
	};

	for (size_t i = 0; i < sizeof flags / sizeof *flags; i++) {
		const json_t *flag = json_object_get(request, flags[i]);

		if (json_is_null(flag) && strcmp(flags[i], "preview") != 0)
			json_object_del(request, flags[i]);
		else if (flag && !json_is_boolean(flag))
			return err_set(err, RC_CONFIG, "give true or false",
				       "request: \"%s\" is no boolean", flags[i]);
	}
	return 0;
}

/* Any other op would be carried out. */
static int preview_check(const struct rpc_call *call, struct err *err)
{
	/* The names of the ops that have a preview begin so. */
	static const char *const stems[] = { "apply", "package", "value", "run", "halt", "pause" };

	if (!json_is_true(json_object_get(call->request, "preview")))
		return 0;
	for (size_t i = 0; i < sizeof stems / sizeof *stems; i++)
		if (strncmp(call->op, stems[i], strlen(stems[i])) == 0)
			return 0;
	return err_set(err, RC_UNSUPPORTED, "see docs/internals/clusterd-protocol.md",
		       "request: \"%s\" has no preview", call->op);
}

static void call_run(struct rpc_call *call)
{
	const struct clusterd_op *op = op_find(call->op);
	struct err err;

	if (!op)
		err_set(&err, RC_UNSUPPORTED, "see docs/internals/clusterd-protocol.md",
			"request: this clusterd knows no op \"%s\"", call->op);
	if (!op || flags_check((json_t *)call->request, &err) || preview_check(call, &err))
		rpc_call_fail(call, &err);
	else
		role_admit(call->owner, op, call);
}

/* S6: the lease first, then what somebody wants of it. */
static void woke(void *daemon)
{
	node_settle(daemon);
}

static void subscribe_run(struct clusterd *, struct rpc_call *call)
{
	rpc_subscribe(call);
}

static int begin(struct clusterd *daemon, struct err *err)
{
	const struct rpc_service service = { .name = "clusterd",
					     .path = daemon->socket,
					     .serves_all = daemon->conf->users_count > 0,
					     .topics = event_kinds,
					     .owner = daemon,
					     .woke = woke,
					     .rank = role_rank,
					     .run = call_run };

	return rpc_server_open(&daemon->server, &daemon->loop, &service, err);
}

static void end(struct clusterd *daemon, mono_t)
{
	rpc_server_users_close(daemon->server);
}

static void status_add(struct clusterd *daemon, json_t *status)
{
	const struct err *why = rpc_server_users_why(daemon->server);

	if (why->rc)
		json_object_set_new(status, "users_why", clusterd_why(why));
}

static const struct clusterd_op ops[] = {
	{ "subscribe", subscribe_run, ROLE_MONITOR, 0 },
	{ 0 },
};

const struct clusterd_part server_part = {
	.ops = ops, .begin = begin, .end = end, .status = status_add
};
