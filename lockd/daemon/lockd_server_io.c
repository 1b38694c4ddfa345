/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd_server_io.c - the socket of lockd; see lockd_server_io.h.
 */
#include "lockd/daemon/lockd_server_io.h"

#include <string.h>

#include "host/clock.h"
#include "host/rpc/rpc_request.h"
#include "lockd/daemon/lockd_heartbeat_io.h"
#include "lockd/locks/lock_core.h"

static const char *const topics[LOCKD_TOPICS + 1] = {
	[LOCKD_TOPIC_PEER] = "peer",	   [LOCKD_TOPIC_DISK] = "disk",
	[LOCKD_TOPIC_LEASE] = "lease",	   [LOCKD_TOPIC_LOCK] = "lock",
	[LOCKD_TOPIC_PILL] = "pill",	   [LOCKD_TOPIC_WATCHDOG] = "watchdog",
	[LOCKD_TOPIC_ARBITER] = "arbiter", [LOCKD_TOPIC_VIEW] = "view",
};

void lockd_event(struct lockd *lockd, enum lockd_topic topic, json_t *fields)
{
	rpc_event(lockd->server, topic, fields);
}

static const struct lockd_op *op_find(const char *name)
{
	for (size_t i = 0; lockd_parts[i]; i++)
		for (const struct lockd_op *op = lockd_parts[i]->ops; op && op->name; op++)
			if (strcmp(op->name, name) == 0)
				return op;
	return NULL;
}

static void call_run(struct rpc_call *call)
{
	const struct lockd_op *op = op_find(call->op);
	const struct lockd *lockd = lockd_of(call);
	struct err err;

	if (!op) {
		err_set(&err, RC_UNSUPPORTED, "see docs/internals/lockd-protocol.md",
			"request: this lockd knows no op \"%s\"", call->op);
		rpc_call_fail(call, &err);
	} else if (op->needs_active && !lockd->is_active) {
		const char *stage = lockd_stage_word(lockd);

		err_set(&err, RC_STATE, "see holdfast lock status",
			"node %u: is not active on its disks (%s)", lockd->options.node,
			mono_before(clock_now(), lockd->slot_taken_until)
				? "another machine writes in its slot"
				: stage);
		rpc_call_fail_with(call, &err, json_pack("{s:s}", "stage", stage));
	} else {
		op->run(call);
	}
}

static void woke(void *lockd)
{
	lockd_lease_look(lockd);
}

int lockd_call_node(const struct rpc_call *call, const char *member, uint16_t *node,
		    struct err *err)
{
	const struct lockd *lockd = lockd_of(call);
	const char *name = json_string_value(json_object_get(call->request, member));
	uint16_t match = 0;
	int64_t number = 0;
	int rc;

	if (!name) {
		rc = rpc_member_number(call->request, member, 1, 1, lockd->super.nodes_max, &number,
				       err);
		*node = (uint16_t)number;
		return rc;
	}
	for (uint16_t i = 1; *name && i <= lockd->super.nodes_max; i++) {
		if (strcmp(lockd_node_name(lockd, i), name) != 0)
			continue;
		if (match)
			return err_set(err, RC_CONFIG, "name it by its number",
				       "nodes %u and %u are both called \"%s\"", match, i, name);
		match = i;
	}
	if (!match)
		return err_set(err, RC_CONFIG, "see holdfast lock status",
			       "no node was seen that is called \"%.64s\"", name);
	*node = match;
	return 0;
}

int lockd_server_open(struct lockd *lockd, struct err *err)
{
	const struct rpc_service service = { .name = "lockd",
					     .path = lockd->options.socket,
					     .lasting_clients = LOCK_JOBS_MAX,
					     .topics = topics,
					     .owner = lockd,
					     .woke = woke,
					     .run = call_run };

	return rpc_server_open(&lockd->server, &lockd->loop, &service, err);
}
