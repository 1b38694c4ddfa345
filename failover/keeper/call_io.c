/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * call_io.c - one action on one resource, in a child process; see call_io.h.
 * Begin reading at call_spawn(). The actions that stop a resource are in call_stop_io.c.
 *
 * Each resource has a control group inside the package's. Whatever its start leaves running is in
 * there, and is killed after its stop (S11). A forced stop runs in a second group beside the
 * package's, because the package's group may be closed, or its processes may be being killed.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "failover/keeper/agent.h"
#include "failover/keeper/call_parts.h"
#include "failover/keeper/orphans_io.h"
#include "failover/keeper/storage.h"
#include "host/clock.h"
#include "host/confine.h"

/* One for each item, in memory that the keeper shares with its calls. */
static struct call_status *statuses;

/* In the process of a call. */
static struct call_status *own_status;
static mono_t own_until;

const struct resource_driver *driver_of(const struct resource *resource)
{
	static const struct resource_driver *const drivers[RESOURCE_KINDS] = {
		[RESOURCE_PRE_SCRIPT] = &script_driver,
		[RESOURCE_VOLUMES] = &volumes_driver,
		[RESOURCE_FILE_SYSTEM] = &file_system_driver,
		[RESOURCE_ADDRESS] = &address_driver,
		[RESOURCE_SCRIPT] = &script_driver,
		[RESOURCE_AGENT] = &agent_driver,
		[RESOURCE_UNIT] = &unit_driver,
		[RESOURCE_SERVICE] = &service_driver,
	};

	return drivers[resource->kind];
}

int64_t call_left_ms(void)
{
	return mono_left_ms(clock_now(), own_until);
}

void call_try_begins(void)
{
	if (own_status)
		own_status->has_tried = true;
}

/* ---- before the driver runs ---- */

/* A start moves this process itself into the resource's control group, so that the stop waits for
 * a start that hangs in the kernel. Other calls put only their scripts there. */
static int group_choose(const struct call *call, struct err *err)
{
	char group[GROUP_NAME_BYTES];
	int rc;

	group_derive(call->keeper->group, call->item, call->kind != CALL_KILL, group);
	if (call->kind == CALL_START && call->resource->kind != RESOURCE_ADDRESS) {
		if (group_ensure(group, err))
			return err->rc;
		rc = group_enter(group, 0);
		if (rc)
			return err_set(err, RC_INTERNAL, nullptr, "control group %s: %s", group,
				       strerror(-rc));
		return 0;
	}
	if (!call_runs_script(call))
		return 0;
	rc = group_ensure(group, err);
	if (rc && (call->kind == CALL_STOP || call->kind == CALL_DRAIN)) {
		group_derive(call->keeper->group, call->item, false, group);
		rc = group_ensure(group, err);
	}
	launch_inside(group);
	return rc;
}

static bool is_any_item_up(const struct keeper_core *core)
{
	for (unsigned i = 1; i <= core->count; i++)
		if (core->items[i].state == ITEM_UP)
			return true;
	return false;
}

/* Is this the first start of the package's first resource? Addresses start beside the others, and
 * count only if there is nothing else. */
static bool begins_package(const struct call *call)
{
	unsigned first = 1;

	while (first < call->core->count && call->core->traits[first].starts_in_parallel)
		first++;
	return call->item == first && !call->state->has_started;
}

/* The steps that come once, before the first resource starts. */
static int package_prepare(const struct call *call, struct err *err)
{
	const bool is_first = begins_package(call);

	/* A unit that runs already has its files open below the mounts that are to come. */
	if (is_first && agents_units_stop(call->keeper, err))
		return err->rc;
	/* S5: after cmrunserv or cmhaltserv, any service may be the first to open the disks. */
	if ((is_first || call->resource->kind == RESOURCE_SERVICE) &&
	    storage_evict(call->keeper, err))
		return err->rc;
	return is_any_item_up(call->core) ? 0 : storage_refresh(call->keeper, err);
}

/* A keeper does not know the disks of the packages that its package depends on. */
static bool may_use_disks(const struct keeper *keeper)
{
	for (unsigned i = 0; i < keeper->package->resources_count; i++) {
		const struct resource *resource = &keeper->package->resources[i];
		const struct resource_use use = resource_use(resource);

		if (resource->kind == RESOURCE_FILE_SYSTEM || use.source || use.group)
			return true;
	}
	return storage_guards(keeper) || package_has_base(keeper->package);
}

/* A restart of Holdfast's daemons must not make an agent's action fail. So its crm tools wait for
 * the daemons, for half of its time at most. A check reports OUTCOME_UNREACHED instead. */
static void daemons_wait_allow(const struct call *call)
{
	constexpr int64_t MOST_MS = 10'000;
	const struct keeper_core *core = call->core;
	const bool is_change = call->kind == CALL_START || call->kind == CALL_STOP ||
			       call->kind == CALL_PROMOTE || call->kind == CALL_DEMOTE;
	int64_t ms = MIN(call_left_ms(), call->resource->monitor_ms);

	if (!is_change || core->order.is_by_hand || !mono_is_never(core->order.stop_by))
		return;
	if (core->run.phase == COPY_STARTING)
		ms = MIN(ms, core->package->run_ms - core->start_spent_ns / MONO_NS_PER_MS);
	environment_set("HOLDFAST_WAIT_UNTIL", "%lld",
			(long long)mono_add_ms(core->now, MIN(ms / 2, MOST_MS)).ns);
}

int call_prepare(const struct call *call, struct err *err)
{
	if (group_choose(call, err) || (call->kind == CALL_START && package_prepare(call, err)) ||
	    (call->traits->is_program && program_environment(call->keeper, err)))
		return err->rc ? err->rc : RC_INTERNAL;
	if (!call->traits->is_program)
		return 0;
	if (call->kind == CALL_START)
		environment_set("HOLDFAST_LOCK_GRACE_MS", "%u",
				keep_drain_ms(call->core, call->item));
	if (call->resource->kind == RESOURCE_AGENT)
		daemons_wait_allow(call);
	/* S11: writes by io_uring could outlast the control group. */
	if (may_use_disks(call->keeper))
		confine_late_writes();
	return 0;
}

/* ---- the driver ---- */

enum keep_outcome call_unprepared(const struct call *call, int rc)
{
	if (rc == NOT_UNDONE)
		return OUTCOME_NOT_UNDONE;
	return call->traits->is_program ? OUTCOME_REFUSED : OUTCOME_FAILED;
}

enum keep_outcome call_outcome(const struct call *call, int rc)
{
	switch (rc) {
	case 0:
		return OUTCOME_DONE;
	case CHECK_UNREACHED:
		return OUTCOME_UNREACHED;
	case CHANGE_KILLED:
		return OUTCOME_VANISHED;
	case NOT_UNDONE:
		return OUTCOME_NOT_UNDONE;
	case RC_UNSUPPORTED:
		return call->traits->is_program ? OUTCOME_REFUSED : OUTCOME_FAILED;
	case RC_CANCELLED:
		return call->traits->is_program ? OUTCOME_HOPELESS : OUTCOME_FAILED;
	default:
		return OUTCOME_FAILED;
	}
}

/* A driver need not have every action. */
static int driver_run(const struct call *call, resource_call *action, struct err *err)
{
	return action ? action(call->keeper, call->resource, err) : 0;
}

/* A start or a promotion. If it fails before it has tried anything, no node is reset for it. */
static int driver_activate(const struct call *call, resource_call *action, struct err *err)
{
	const enum resource_kind kind = call->resource->kind;
	int rc;

	if (call->kind == CALL_START && call->traits->is_program)
		unit_handover_start();
	/* S6 */
	if (!call->keeper->order.is_by_hand)
		launch_under_lease();
	/* These two drivers wait before a start, and call call_try_begins() themselves. */
	if (call->kind != CALL_START || (kind != RESOURCE_AGENT && kind != RESOURCE_FILE_SYSTEM))
		call_try_begins();
	rc = driver_run(call, action, err);
	/* The fault is the keeper's own, or a unit was refused before systemd was asked. */
	if (rc == RC_INTERNAL || (rc && launch_was_unable()) ||
	    (rc == RC_UNSUPPORTED && kind == RESOURCE_UNIT))
		own_status->has_tried = false;
	return rc;
}

/* Only an address changes when it is detached: starting it again restores its lifetime. */
static int driver_attach(const struct call *call, struct err *err)
{
	const int rc = driver_run(call, call->driver->check, err);

	if (rc)
		return rc == CHECK_UNREACHED ? rc : RC_STATE;
	return call->traits->is_leased ? driver_run(call, call->driver->start, err) : 0;
}

static int driver_call(const struct call *call, struct err *err)
{
	switch (call->kind) {
	case CALL_START:
		return driver_activate(call, call->driver->start, err);
	case CALL_PROMOTE:
		return driver_activate(call, call->driver->promote, err);
	case CALL_DEMOTE:
		return driver_run(call, call->driver->demote, err);
	case CALL_DEFER:
		return driver_run(call, address_defer, err);
	case CALL_DETACH:
		return call->traits->is_leased ? driver_run(call, address_detach, err) : 0;
	case CALL_ATTACH:
		return driver_attach(call, err);
	default:
		return driver_run(call, call->driver->check, err);
	}
}

static enum keep_outcome call_make(const struct call *call, struct err *err)
{
	int rc;

	if (call->item == 0)
		return call_clear_package(call, err);
	if (call->kind == CALL_STOP)
		orphans_record_groups(call->keeper, call->resource);
	if (call->kind == CALL_STOP || call->kind == CALL_KILL || call->kind == CALL_CLEAR)
		return call_stop(call, err);
	if (call->kind == CALL_DRAIN)
		return call_drain(call, err);
	rc = call_prepare(call, err);
	if (rc)
		return call_unprepared(call, rc);
	rc = driver_call(call, err);
	if (call->kind == CALL_START)
		orphans_record_groups(call->keeper, call->resource);
	return call_outcome(call, rc);
}

/* ---- the process ---- */

static enum keep_outcome child_run(const struct keeper *keeper, const struct keeper_core *core,
				   unsigned item, struct err *err)
{
	const struct keep_item *state = &core->items[item];
	const struct resource *resource = item ? &keeper->package->resources[item - 1] : nullptr;
	struct keeper own = *keeper;
	const struct call call = { .keeper = &own,
				   .core = core,
				   .item = item,
				   .kind = state->call,
				   .state = state,
				   .traits = &core->traits[item],
				   .resource = resource,
				   .driver = resource ? driver_of(resource) : nullptr };

	own.may_wait = state->call == CALL_STOP && keep_may_drain(core);
	own.is_forced = state->call == CALL_KILL;
	own.is_promoted = state->is_promoted;
	own_until = state->until;
	if (core->run.phase == COPY_HALTING)
		own_until = mono_min(own_until, mono_min(core->halt_until, core->force_at));
	return group_begin(err) ? OUTCOME_FAILED : call_make(&call, err);
}

/* The child holds none of the keeper's descriptors: lockd and packaged must see the keeper end. */
static pid_t child_fork(void)
{
	const pid_t pid = fork();
	sigset_t blocked;

	if (pid)
		return pid;
	setpgid(0, 0);
	prctl(PR_SET_NAME, "holdfast-call");
	closefrom(KEEPER_ALIVE_FD);
	/* A script may signal its own process group. The child must still report its result. */
	sigemptyset(&blocked);
	sigaddset(&blocked, SIGTERM);
	sigaddset(&blocked, SIGINT);
	sigaddset(&blocked, SIGHUP);
	sigprocmask(SIG_SETMASK, &blocked, nullptr);
	return 0;
}

pid_t call_spawn(const struct keeper *keeper, const struct keeper_core *core, unsigned item,
		 bool is_saved)
{
	const enum keep_call kind = core->items[item].call;
	const pid_t parent = getpid();
	const pid_t pid = child_fork();
	enum keep_outcome outcome = OUTCOME_FAILED;
	struct err err = {};

	if (pid)
		return pid;
	/* A call ends with its keeper, and so do the programs that it runs (launch_io.c). */
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (getppid() != parent)
		_exit(1);
	own_status = &statuses[item];
	/* S11: the next keeper would not know that it has to undo these. */
	if (!is_saved && (kind == CALL_START || kind == CALL_PROMOTE || kind == CALL_DETACH))
		err_set(&err, RC_INTERNAL, "make room there", "%s cannot be written",
			keeper->folder);
	else
		outcome = child_run(keeper, core, item, &err);
	error_words(&err, own_status->text, sizeof own_status->text);
	own_status->outcome = outcome;
	_exit(0);
}

/* ---- in the keeper ---- */

int calls_init(struct err *err)
{
	statuses = mmap(nullptr, KEEP_ITEMS * sizeof *statuses, PROT_READ | PROT_WRITE,
			MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (statuses == MAP_FAILED)
		return err_set(err, RC_INTERNAL, "free some memory", "mmap: %s", strerror(errno));
	return 0;
}

void call_status_reset(unsigned item)
{
	statuses[item] = (struct call_status){ .outcome = OUTCOME_VANISHED,
					       .text = "its process has left no result" };
}

const struct call_status *call_status(unsigned item)
{
	return &statuses[item];
}

void calls_kill_all(const struct keeper *keeper, const struct keeper_core *core)
{
	constexpr unsigned KILL_SECONDS = 10;
	struct err err;

	group_kill(keeper->group);
	for (unsigned i = 1; i <= core->count; i++) {
		const struct resource *resource = &keeper->package->resources[i - 1];

		if (driver_of(resource)->kill && core->items[i].needs_stop &&
		    !core->items[i].skips_stop && child_fork() == 0) {
			alarm(KILL_SECONDS);
			_exit(driver_of(resource)->kill(keeper, resource, &err) != 0);
		}
	}
}
