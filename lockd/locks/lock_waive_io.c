/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_waive_io.c - the ops `waive` and `waived`: a member that cannot write its release says it over the network.
 *
 * Caller: clusterd, which carries question and answer (cluster/daemon/waiver_io.c). lock_core_view.h has the proof.
 */
#include "host/clock.h"
#include "host/json.h"
#include "lockd/locks/lock_io.h"

/* S8: a guard that still gives its disks back may become clean, and then its node needs no reboot.
 * S11: what is left on an ejected node may still write, and only its own release owes the ejection. */
static int guard_is_done(const struct guard_core *guard)
{
	return guard->stage != GUARD_HELD && mono_is_never(guard->answer_by) &&
	       !guard->memory.is_detached && !guard->memory.is_ejected;
}

static int may_waive(struct lockd_locks *locks, const char *name)
{
	const struct lock_guard *link = lock_guard_find(locks, name);

	/* The first view has brought all commands of former lockds into the core. */
	return locks->is_core_there && lock_core_may_waive(&locks->core, name) &&
	       !json_object_get(locks->abandoned, name) &&
	       !json_object_get(locks->detached, name) &&
	       (!link || guard_is_done(&link->guard->core));
}

void lock_waive_run(struct rpc_call *call)
{
	struct lockd_locks *locks = lockd_locks_of(lockd_of(call));
	json_t *waived = json_array(), *name;
	size_t i;

	lock_step(locks, &(struct lock_event){ .kind = LOCK_EVENT_TICK });
	json_array_foreach (json_object_get(call->request, "names"), i, name) {
		if (json_is_string(name) && may_waive(locks, json_string_value(name)))
			json_array_append(waived, name);
	}
	rpc_call_ok(call, json_pack("{s:o, s:I, s:I}", "names", waived, "cluster",
				    (json_int_t)locks->lockd->super.head.cluster, "epoch",
				    (json_int_t)locks->core.view.epoch));
}

void lock_waived_run(struct rpc_call *call)
{
	struct lockd_locks *locks = lockd_locks_of(lockd_of(call));
	int64_t node, epoch, asked_ns;
	const json_t *name;
	struct err err;
	size_t i;

	if (rpc_call_number(call, "node", 1, 1, NODES_MAX, &node, &err) ||
	    rpc_call_number(call, "epoch", 1, 0, INT64_MAX, &epoch, &err) ||
	    rpc_call_number(call, "asked_ns", 1, 0, clock_now().ns, &asked_ns, &err)) {
		rpc_call_fail(call, &err);
		return;
	}
	/* S12: a lockd on other lock disks knows nothing of our terms. */
	if ((uint64_t)member_number(call->request, "cluster") != locks->lockd->super.head.cluster) {
		err_set(&err, RC_STATE, "see holdfast status", "node %d: has other lock disks",
			(int)node);
		rpc_call_fail(call, &err);
		return;
	}
	json_array_foreach (json_object_get(call->request, "names"), i, name) {
		const struct lock_waiver waiver = { (uint16_t)node, (uint64_t)epoch, { asked_ns } };

		lock_step(locks, &(struct lock_event){ .kind = LOCK_EVENT_WAIVED,
						       .name = json_string_value(name) ?: "",
						       .waiver = &waiver });
	}
	rpc_call_ok(call, NULL);
}

json_t *lock_awaited_json(const struct lockd_locks *locks)
{
	json_t *awaited = json_object();

	for (const struct lock_ask *ask = locks->asks; ask; ask = ask->next) {
		const uint16_t node = lock_core_silent_holder(&locks->core, locks->peers, ask->id);

		if (node)
			json_object_set_new(awaited, ask->name, json_integer(node));
	}
	return awaited;
}
