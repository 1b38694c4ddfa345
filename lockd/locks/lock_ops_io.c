/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_ops_io.c - the requests about named locks: checked here, then handed to the core; see lock_io.h.
 *
 * The op "lock" is answered when the lock is held no more; progress lines come before. Its connection shows that
 * `holdfast lock run` lives: when it ends, lockd kills the command.
 */
#include <string.h>

#include "base/cluster_conf.h"
#include "host/clock.h"
#include "host/device.h"
#include "host/json.h"
#include "lockd/guard/guard_say_io.h"
#include "lockd/locks/lock_device_io.h"
#include "lockd/locks/lock_io.h"

static_assert((int)CLUSTER_HOLDERS_MAX + LOCKD_GUARDS_MAX < (int)LOCK_JOBS_MAX, "room to eject");

static void call_gone(struct rpc_call *call)
{
	struct lock_ask *ask = call->data;

	if (call == ask->unlock) {
		ask->unlock = NULL;
		return;
	}
	ask->call = NULL;
	/* lockd itself has hung up, to restart. */
	if (ask->locks->lockd->is_ended)
		return;
	if (ask->is_held && lock_run_package(ask->run))
		return;
	ask->is_gone = 1;
	if (!ask->locks->is_stepping)
		lock_step(ask->locks, &(struct lock_event){ .kind = LOCK_EVENT_TICK });
}

void lock_ask_attach(struct lock_ask *ask, struct rpc_call *call)
{
	ask->call = call;
	ask->peer = call->peer;
	call->data = ask;
	call->gone = call_gone;
}

static int name_read(const struct rpc_call *call, const char **name, struct err *err)
{
	int rc = rpc_call_text(call, "name", 1, name, err);

	if (rc)
		return rc;
	if (!lock_name_ok(*name))
		return err_set(err, RC_CONFIG, "use 1 to 63 letters, digits and . - _ : / @",
			       "request: \"name\" is no lock's name");
	return 0;
}

static int ask_is_there(const struct lockd_locks *locks, const struct rpc_call *call,
			const char *name)
{
	for (const struct lock_ask *ask = locks->asks; ask; ask = ask->next)
		if (ask->peer == call->peer && ask->call && strcmp(ask->name, name) == 0)
			return 1;
	return 0;
}

/* The commands of a former lockd become jobs only later, and must find room then. */
static int room_check(const struct lockd_locks *locks, const char *name, int is_holder,
		      struct err *err)
{
	unsigned holders = 0, all = 0;

	for (const struct lock_ask *ask = locks->asks; ask; ask = ask->next, all++)
		holders += ask->run != NULL;
	if (is_holder && holders >= CLUSTER_HOLDERS_MAX)
		return err_set(err, RC_BUSY, "end some of them",
			       "lock %s: this node has %d locks or waits for them", name,
			       CLUSTER_HOLDERS_MAX);
	if (all >= LOCK_JOBS_MAX || !lock_core_has_room(&locks->core))
		return err_set(err, RC_BUSY, "try again",
			       "lock %s: too many locks at work: at most %d", name, LOCK_JOBS_MAX);
	return 0;
}

static int lock_begin(struct rpc_call *call, const char **name, int64_t *wait_ms, struct err *err)
{
	struct lockd_locks *locks = lockd_locks_of(lockd_of(call));
	const int is_holder = strcmp(call->op, "lock") == 0 || strcmp(call->op, "keep") == 0;

	if (name_read(call, name, err) ||
	    rpc_call_number(call, "wait_ms", 0, 0, INT32_MAX, wait_ms, err))
		return err->rc;
	if (lockd_of(call)->is_stopping || lockd_of(call)->is_dying)
		return err_set(err, RC_STATE, NULL, "lock %s: lockd is stopping", *name);
	if (strcmp(call->op, "exclude") != 0 && ask_is_there(locks, call, *name))
		return err_set(err, RC_CONFIG, "unlock it first",
			       "lock %s: this connection has asked for it already", *name);
	return room_check(locks, *name, is_holder, err) ?: lock_abandoned_check(locks, *name, err);
}

static int array_has(const json_t *array, const json_t *value)
{
	for (size_t i = 0; i < json_array_size(array); i++)
		if (json_equal(json_array_get(array, i), value))
			return 1;
	return 0;
}

/* S5: the lock passes on by an ejection, and that would leave the former holder writing to any other device. */
static int unguarded_check(const struct lock_run_setup *setup, const json_t *guarded,
			   struct err *err)
{
	char number[DEVICE_NUMBER_BYTES], disks[GUARD_DISKS_MAX][DEVICE_NUMBER_BYTES];
	const unsigned count = (unsigned)json_array_size(guarded);

	for (unsigned d = 0; d < count; d++)
		if (device_number(json_string_value(json_array_get(guarded, d)), disks[d], err))
			return err->rc;
	for (size_t i = 0; i < json_array_size(setup->devices); i++) {
		const char *path = json_string_value(json_array_get(setup->devices, i));

		if (device_number(path ? path : "", number, err))
			return err->rc;
		if (!device_lies_on(number, disks, count))
			return err_set(err, RC_CONFIG,
				       "name it with --guard or GUARDED_DISK too, on every node",
				       "lock %s: %s does not lie on its data disks, so an ejected "
				       "node could still write to it",
				       setup->name, path);
	}
	return 0;
}

/* The key may go only when nothing is left that could write (S11). */
static int guarded_run_check(const struct lock_ask *ask, const struct lock_run_setup *setup,
			     struct err *err)
{
	json_t *devices = guard_devices_json(ask->guard->guard);
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < json_array_size(devices); i++)
		if (!array_has(setup->devices, json_array_get(devices, i)))
			rc = err_set(err, RC_CONFIG, "try again, or name it with --device",
				     "lock %s: its data disk %s is not among the request's devices",
				     ask->name, json_string_value(json_array_get(devices, i)));
	if (rc == 0)
		rc = unguarded_check(setup, devices, err);
	json_decref(devices);
	return rc;
}

static int run_has_device(const struct lock_run *run, const char *device)
{
	char wanted[DEVICE_NUMBER_BYTES], number[DEVICE_NUMBER_BYTES];
	const uint64_t sequence = lock_device_parse(device, wanted);
	const json_t *own;
	size_t i;

	json_array_foreach (lock_run_devices(run), i, own) {
		if (json_is_string(own) &&
		    lock_device_parse(json_string_value(own), number) == sequence &&
		    strcmp(number, wanted) == 0)
			return 1;
	}
	return 0;
}

/* The release of one lock would unmount the device under the command of the other. */
static int devices_check(const struct lock_ask *ask, struct err *err)
{
	const json_t *item;
	size_t i;

	json_array_foreach (lock_run_devices(ask->run), i, item) {
		const char *device = json_string_value(item);

		for (const struct lock_ask *other = ask->locks->asks; other; other = other->next)
			if (other->run && strcmp(other->name, ask->name) != 0 &&
			    run_has_device(other->run, device))
				return err_set(err, RC_CONFIG, "use one lock for one device",
					       "lock %s: %s is a device of lock %s too", ask->name,
					       strchr(device, '/'), other->name);
	}
	return 0;
}

/* Read from the request which process, control group and devices the command has. */
static int run_read(struct rpc_call *call, struct lock_ask *ask, struct err *err)
{
	const int is_package = strcmp(call->op, "keep") == 0;
	struct lock_run_setup setup = { .name = ask->name,
					.client = is_package ? 0 : call->pid,
					.devices = json_object_get(call->request, "devices") };
	int64_t leader = 0;

	if ((!is_package && rpc_call_number(call, "pid", 1, 2, INT32_MAX, &leader, err)) ||
	    rpc_call_text(call, "group", 0, &setup.group, err))
		return err->rc;
	/* The next lockd learns of the devices from the group (S11). */
	if ((ask->guard || setup.devices) && (!setup.group || !setup.group[0]))
		return err_set(err, RC_CONFIG, "leave out --no-cgroup",
			       "lock %s: has disks to free, so its command needs a control group",
			       ask->name);
	if (lockd_of(call)->options.cluster && (!setup.group || !setup.group[0]))
		return err_set(err, RC_CONFIG, "leave out --no-cgroup",
			       "lock %s: in a cluster its command needs a control group",
			       ask->name);
	if (ask->guard && guarded_run_check(ask, &setup, err))
		return err->rc;
	setup.leader = (pid_t)leader;
	return lock_run_open(lockd_of(call), &setup, lock_ask_left, ask, &ask->run, err);
}

void lock_ask_run(struct rpc_call *call)
{
	struct lockd_locks *locks = lockd_locks_of(lockd_of(call));
	struct lock_event event = { .kind = LOCK_EVENT_ACQUIRE, .wait_until = MONO_NEVER };
	const char *name = "";
	int64_t wait_ms = -1;
	struct lock_ask *ask;
	struct err err;

	if (lock_begin(call, &name, &wait_ms, &err)) {
		rpc_call_fail(call, &err);
		return;
	}
	ask = lock_ask_make(locks, name);
	lock_ask_attach(ask, call);
	if (run_read(call, ask, &err) || devices_check(ask, &err) ||
	    (lock_run_package(ask->run) && member_is_true(call->request, "runs") &&
	     lock_detached_note(ask, &err))) {
		ask->call = NULL;
		call->gone = NULL;
		lock_ask_free(locks, ask);
		rpc_call_fail(call, &err);
		return;
	}
	event.job = ask->id;
	event.name = name;
	event.by = member_text(call->request, "by");
	event.command = member_text(call->request, "command");
	event.guard = lock_guard_number(ask);
	event.is_package = lock_run_package(ask->run) != NULL;
	event.has_devices = json_array_size(lock_run_devices(ask->run)) > 0;
	if (wait_ms >= 0)
		event.wait_until = mono_add_ms(clock_now(), wait_ms);
	lock_step(locks, &event);
}

static void unlock_run(struct rpc_call *call)
{
	struct lockd_locks *locks = lockd_locks_of(lockd_of(call));
	struct lock_event event = { .kind = LOCK_EVENT_UNLOCK };
	struct lock_ask *ask = locks->asks;
	const char *name = "";
	struct err err;

	if (name_read(call, &name, &err)) {
		rpc_call_fail(call, &err);
		return;
	}
	while (ask && !(ask->peer == call->peer && ask->call && strcmp(ask->name, name) == 0))
		ask = ask->next;
	if (!ask || !ask->is_held || ask->unlock) {
		err_set(&err, RC_STATE, NULL, "lock %s: is not held by this connection", name);
		rpc_call_fail(call, &err);
		return;
	}
	ask->unlock = call;
	call->data = ask;
	call->gone = call_gone;
	event.job = ask->id;
	event.is_orderly = json_is_true(json_object_get(call->request, "orderly"));
	lock_step(locks, &event);
}

static void break_run(struct rpc_call *call)
{
	struct lockd_locks *locks = lockd_locks_of(lockd_of(call));
	struct lock_event event = { .kind = LOCK_EVENT_BREAK };
	const char *name = "", *confirm = NULL;
	int64_t term = 0;
	struct lock_ask *ask;
	struct err err = { .rc = 0 };

	if (name_read(call, &name, &err) == 0 &&
	    rpc_call_text(call, "confirm", 0, &confirm, &err) == 0 &&
	    rpc_call_number(call, "term", confirm != NULL, 1, INT64_MAX, &term, &err) == 0) {
		if (confirm && strcmp(confirm, name) != 0)
			err_set(&err, RC_CONFIG, "type the name of the lock",
				"lock %s: \"%s\" is not its name", name, confirm);
		else
			room_check(locks, name, 0, &err);
	}
	if (err.rc) {
		rpc_call_fail(call, &err);
		return;
	}
	ask = lock_ask_make(locks, name);
	lock_ask_attach(ask, call);
	event.job = ask->id;
	event.name = name;
	event.by = member_text(call->request, "by");
	event.confirmed = confirm ? (uint64_t)term : 0;
	event.guard = lock_guard_number(ask);
	lock_step(locks, &event);
}

static int eject_check(struct rpc_call *call, struct lock_event *event, struct err *err)
{
	const int is_exclusion = strcmp(call->op, "exclude") == 0;
	const char *name = event->name;
	int64_t epoch = 0;

	if (lockd_call_node(call, "node", &event->victim, err) ||
	    (is_exclusion && rpc_call_number(call, "epoch", 1, 1, INT64_MAX, &epoch, err)))
		return err->rc;
	event->lost_in = (uint64_t)epoch;
	if (is_exclusion && !lockd_of(call)->options.cluster)
		return err_set(err, RC_CONFIG, "stop it, and start it with --cluster",
			       "lockd: knows no views");
	if (!lock_guard_find(lockd_locks_of(lockd_of(call)), name))
		return err_set(err, RC_CONFIG, "see --guard in lockd(8)",
			       "lock %s: has no data disks on this node", name);
	if (!is_exclusion && event->victim == lockd_of(call)->config.node)
		return err_set(err, RC_CONFIG, "ask another node",
			       "lock %s: a node does not eject itself", name);
	return 0;
}

/* A term under which nothing runs: its guard takes the disks, and leaves them reserved. */
static void eject_run(struct rpc_call *call)
{
	struct lockd_locks *locks = lockd_locks_of(lockd_of(call));
	struct lock_event event = { .kind = LOCK_EVENT_ACQUIRE,
				    .name = "",
				    .command = "(ejection)" };
	int64_t wait_ms = 0;
	struct lock_ask *ask;
	struct err err;

	if (lock_begin(call, &event.name, &wait_ms, &err) || eject_check(call, &event, &err)) {
		rpc_call_fail(call, &err);
		return;
	}
	if (event.lost_in && lock_guard_is_partial(lock_guard_find(locks, event.name))) {
		rpc_call_ok(call,
			    json_pack("{s:s, s:s}", "name", event.name, "state", "unreserved"));
		return;
	}
	ask = lock_ask_make(locks, event.name);
	lock_ask_attach(ask, call);
	event.job = ask->id;
	event.by = member_text(call->request, "by");
	event.guard = lock_guard_number(ask);
	event.wait_until = mono_add_ms(clock_now(), wait_ms);
	lock_step(locks, &event);
}

const struct lockd_op lock_ops[] = {
	{ .name = "lock", .run = lock_ask_run, .needs_active = 1 },
	{ .name = "keep", .run = lock_keep_run },
	{ .name = "resume", .run = lock_resume_run },
	{ .name = "unlock", .run = unlock_run },
	{ .name = "locks", .run = lock_list_run, .needs_active = 1 },
	{ .name = "break", .run = break_run, .needs_active = 1 },
	{ .name = "eject", .run = eject_run, .needs_active = 1 },
	{ .name = "exclude", .run = eject_run, .needs_active = 1 },
	{ .name = "view", .run = lock_view_run },
	{ .name = "waive", .run = lock_waive_run },
	{ .name = "waived", .run = lock_waived_run },
	{ .name = NULL },
};
