/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * packages_io.c - the part of clusterd that stands before packaged: it passes requests in, and events out.
 *
 * Caller: the list of parts. So roles, remote commands and the history exist once. The ops are in docs/packaged-protocol.md.
 */
#include <stdlib.h>

#include "cluster/client/clusterd_client_io.h"
#include "cluster/daemon/clusterd.h"
#include "cluster/remote/remote.h"
#include "host/json.h"

/* Of users, and of root. A connection has room for so many requests only, and root must always get through. */
static struct rpc_link links[2];

static void answered(void *context, const json_t *answer, const struct err *err)
{
	json_t *fields = err ? NULL : json_copy((json_t *)answer);

	json_object_del(fields, "id");
	clusterd_call_end(context, fields, err);
	free(context);
}

static void pass(struct clusterd *daemon, struct rpc_call *call)
{
	struct rpc_link *link = &links[!!role_is_root(call->request)];
	struct rpc_call **kept = calloc(1, sizeof(struct rpc_call *));
	json_t *fields = json_copy((json_t *)call->request);
	struct err err;

	if (!kept)
		abort();
	link->loop = &daemon->loop;
	link->daemon = &packaged_daemon;
	json_object_del(fields, "id");
	json_object_set_new(fields, "by", json_string(clusterd_asker(call)));
	clusterd_call_keep(kept, call);
	if (rpc_link_ask(link, call->op, fields, answered, kept, &err))
		answered(kept, NULL, &err);
}

static void tell_run(struct clusterd *daemon, struct rpc_call *call)
{
	json_t *event;
	size_t i;

	json_array_foreach (json_object_get(call->request, "events"), i, event) {
		const json_int_t weight = member_number(event, "weight");
		json_t *fields = json_object_get(event, "fields");

		clusterd_event(daemon, json_object_get(fields, "op") ? "command" : "package",
			       weight == DAEMON_FAULT || weight == DAEMON_WARN
				       ? (enum daemon_weight)weight
				       : DAEMON_INFO,
			       json_incref(fields), "%s", member_text(event, "text"));
	}
	rpc_call_ok(call, NULL);
}

static const struct clusterd_op ops[] = {
	{ "packages", pass, ROLE_MONITOR, 0 },
	{ "package-here", pass, ROLE_MONITOR, 0 },
	{ "package-why", pass, ROLE_MONITOR, 0 },
	{ "package-plan", pass, ROLE_MONITOR, 0 },
	{ "package-public-config", pass, ROLE_MONITOR, 0 },
	{ "values", pass, ROLE_MONITOR, 0 },
	{ "package-log", pass, ROLE_PACKAGE_ADMIN, 0 },
	{ "package-start", pass, ROLE_PACKAGE_ADMIN, 0 },
	{ "package-stop", pass, ROLE_PACKAGE_ADMIN, 0 },
	{ "package-move", pass, ROLE_PACKAGE_ADMIN, 0 },
	{ "package-set", pass, ROLE_PACKAGE_ADMIN, 0 },
	{ "package-reset", pass, ROLE_PACKAGE_ADMIN, 0 },
	{ "value-set", pass, ROLE_PACKAGE_ADMIN, 0 },
	{ "package-detach", pass, ROLE_FULL_ADMIN, 0 },
	{ "package-attach", pass, ROLE_FULL_ADMIN, 0 },
	{ "package-forget", pass, ROLE_FULL_ADMIN, 0 },
	{ "package-config", pass, ROLE_ROOT, 0 },
	{ "package-apply", pass, ROLE_ROOT, 0 },
	{ "package-delete", pass, ROLE_ROOT, 0 },
	{ "package-validate", pass, ROLE_ROOT, 0 },
	{ "package-adopt", pass, ROLE_ROOT, 0 },
	{ "package-tell", tell_run, ROLE_ROOT, 0 },
	{ 0 },
};

const struct clusterd_part packages_part = { .ops = ops };
