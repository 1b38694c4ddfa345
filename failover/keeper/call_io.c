/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * call_io.c - the child that makes one call of a driver. Caller: loop_io.c.
 *
 * Each resource has a control group inside the package's. Whatever its start leaves running is in there, and is killed
 * after its stop (S11). A stop that follows the killing runs in a second group, beside the package's: lockd may have
 * closed that one, or may still be killing in it.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "failover/client/added_io.h"
#include "failover/keeper/agent.h"
#include "failover/keeper/call_io.h"
#include "failover/keeper/storage.h"
#include "failover/keeper/thaw_io.h"
#include "host/clock.h"
#include "host/confine.h"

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

static int is_program(const struct resource *resource)
{
	return driver_of(resource)->needs == program_needs;
}

static int runs_scripts(const struct resource *resource)
{
	return driver_of(resource) == &script_driver || driver_of(resource) == &agent_driver;
}

/* The keeper ends this at the deadline. */
static void item_clear(const struct keeper *keeper, unsigned item)
{
	char group[GROUP_NAME_BYTES];

	for (int is_inside = 1; is_inside >= 0; is_inside--) {
		group_derive(keeper->group, item, is_inside, group);
		program_await_end(group, 1, MONO_NEVER);
		group_remove(group);
	}
}

/* S5: a killed process may stay, and then only its disks are taken. So all else comes before that wait too. */
static enum keep_outcome package_clear(const struct keeper *keeper, const struct keeper_core *core,
				       struct err *err)
{
	added_remove(keeper->package->name, &(struct err){ 0 });
	for (unsigned i = 1; i <= keeper->package->resources_count; i++)
		item_clear(keeper, i);
	program_await_end(keeper->group, 1, MONO_NEVER);
	orphans_end(keep_may_drain(core));
	crash_records_drop(core);
	return added_remove(keeper->package->name, err) ? OUTCOME_FAILED : OUTCOME_DONE;
}

/* It may use those of a base too, and a keeper knows nothing of what its bases have. */
static int may_use_disks(const struct keeper *keeper)
{
	for (unsigned i = 0; i < keeper->package->resources_count; i++) {
		const struct resource *resource = &keeper->package->resources[i];
		const struct resource_use use = resource_use(resource);

		if (resource->kind == RESOURCE_FILE_SYSTEM || use.source || use.group)
			return 1;
	}
	return storage_guards(keeper) || package_has_base(keeper->package);
}

static int is_first_start(const struct keeper_core *core, unsigned item)
{
	for (unsigned i = 1; i <= core->count; i++)
		if (core->items[i].state == ITEM_UP)
			return 0;
	return core->items[item].call == CALL_START;
}

/* A unit that runs already has its files open below the mounts that are to come. Addresses start beside the rest. */
static int begins_package(const struct keeper_core *core, unsigned item)
{
	unsigned first = 1;

	while (first < core->count && core->package->resources[first - 1].kind == RESOURCE_ADDRESS)
		first++;
	return item == first && core->items[item].call == CALL_START &&
	       !core->items[item].has_started;
}

/* S5: after cmrunserv or cmhaltserv any service may be the first. */
static int may_open_disks(const struct keeper_core *core, unsigned item)
{
	return begins_package(core, item) ||
	       (core->items[item].call == CALL_START &&
		core->package->resources[item - 1].kind == RESOURCE_SERVICE);
}

static int group_choose(const struct keeper *keeper, const struct resource *resource,
			enum keep_call call, struct err *err)
{
	const unsigned item = item_of(keeper, resource);
	char group[GROUP_NAME_BYTES];
	int rc;

	group_derive(keeper->group, item, call != CALL_KILL, group);
	if (call == CALL_START && resource->kind != RESOURCE_ADDRESS) {
		if (group_ensure(group, err))
			return err->rc;
		rc = group_enter(group, 0);
		return rc ? err_set(err, RC_INTERNAL, NULL, "control group %s: %s", group,
				    strerror(-rc))
			  : 0;
	}
	if (!runs_scripts(resource))
		return 0;
	rc = group_ensure(group, err);
	if (rc && (call == CALL_STOP || call == CALL_DRAIN)) {
		group_derive(keeper->group, item, 0, group);
		rc = group_ensure(group, err);
	}
	launch_inside(group);
	return rc;
}

static int optional(resource_call *call, const struct keeper *keeper,
		    const struct resource *resource, struct err *err)
{
	return call ? call(keeper, resource, err) : 0;
}

static int driver_call(const struct keeper *keeper, const struct resource *resource,
		       const struct keep_item *it, struct err *err)
{
	const struct resource_driver *driver = driver_of(resource);
	const bool is_address = resource->kind == RESOURCE_ADDRESS;
	int rc;

	switch (it->call) {
	case CALL_START:
		return driver->start(keeper, resource, err);
	case CALL_CHECK:
		return optional(driver->check, keeper, resource, err);
	case CALL_PROMOTE:
		return optional(driver->promote, keeper, resource, err);
	case CALL_DEMOTE:
		return optional(driver->demote, keeper, resource, err);
	case CALL_STOP:
		return it->has_stopped ? 0 : driver->stop(keeper, resource, err);
	case CALL_KILL:
		/* A resource may have more to undo than its processes. */
		optional(driver->kill, keeper, resource, err);
		return driver->stop(keeper, resource, err);
	case CALL_DEFER:
		return is_address ? address_defer(keeper, resource, err) : 0;
	case CALL_DETACH:
		return is_address ? address_detach(keeper, resource, err) : 0;
	case CALL_ATTACH:
		rc = optional(driver->check, keeper, resource, err);
		if (rc)
			return rc == CHECK_UNREACHED ? rc : RC_STATE;
		return is_address ? driver->start(keeper, resource, err) : 0;
	default:
		return 0;
	}
}

/* When the keeper cuts the call short, at the latest. */
static mono_t call_until(const struct keeper_core *core, const struct keep_item *it)
{
	return core->run.phase == COPY_HALTING
		       ? mono_min(it->until, mono_min(core->halt_until, core->rough_at))
		       : it->until;
}

/* The admin may have started its daemon by hand. Then only the monitor sees that, also where its stop is trusted. */
static int may_have_stray(const struct resource *resource, const struct keep_item *it)
{
	return resource->kind == RESOURCE_AGENT && it->is_unconfirmed && it->has_daemon;
}

/* Many a stop only sends a signal, and its daemon saves its data after that. OUTCOME_DONE: nothing is to be waited for. */
static enum keep_outcome remains_look(const struct keeper *keeper, const struct keeper_core *core,
				      unsigned item, int rc)
{
	const struct resource *resource = &keeper->package->resources[item - 1];
	const struct keep_item *it = &core->items[item];
	char group[GROUP_NAME_BYTES];

	if (!runs_scripts(resource) || (rc && rc != STOP_STILL_SEEN) || it->must_drain)
		return OUTCOME_DONE;
	group_derive(keeper->group, item, 1, group);
	if (!group_looks_empty(group))
		keeper_say("%s: its stop has left processes; let it wait for their end",
			   resource->name);
	else if (rc == 0 && !(may_have_stray(resource, it) && resource->agent.is_stop_trusted))
		return OUTCOME_DONE;
	if (!keep_may_drain(core))
		return OUTCOME_DONE;
	return rc ? OUTCOME_ENDING : OUTCOME_LINGERS;
}

/* A signal may hurry a daemon, or upset the order in which it stops its children. So that comes late.
 * The keeper ends this at the deadline. */
static void remains_drain(const struct keeper *keeper, const struct keeper_core *core,
			  unsigned item, int may_ask_agent)
{
	enum { QUIET_MS = 2000, FAILED_QUIET_MS = 100 };
	const struct resource *resource = &keeper->package->resources[item - 1];
	const struct keep_item *it = &core->items[item];
	const int is_planned = core->run.phase == COPY_HALTING && !core->run.failure;
	const mono_t half = mono_add_ms(clock_now(), mono_left_ms(core->now, it->until) / 2);
	char group[GROUP_NAME_BYTES];

	group_derive(keeper->group, item, 1, group);
	if (may_ask_agent && (!it->has_stopped || may_have_stray(resource, it)))
		agent_end_await(keeper, resource, group_looks_empty(group) ? MONO_NEVER : half);
	if (program_await_end(group, 0,
			      mono_min(half, mono_add_ms(clock_now(),
							 is_planned ? QUIET_MS : FAILED_QUIET_MS))))
		return;
	keeper_say("%s: its processes get SIGTERM, and SIGKILL if this drain is cut short",
		   resource->name);
	group_signal(group, SIGTERM);
	group_signal(group, SIGCONT);
	program_await_end(group, 0, MONO_NEVER);
}

/* A restart of our daemons must not fail an agent's change. So holdfast-crm waits for them, for half of its time at most.
 * A check has its own excuse. */
static void daemons_wait_allow(const struct keeper_core *core, unsigned item)
{
	enum { MOST_MS = 10000 };
	const struct resource *resource = &core->package->resources[item - 1];
	const struct keep_item *it = &core->items[item];
	int64_t ms = MIN(mono_left_ms(core->now, call_until(core, it)), resource->monitor_ms);
	char until[24];

	if (resource->kind != RESOURCE_AGENT || core->order.is_by_hand ||
	    !mono_is_never(core->order.stop_by) || it->call == CALL_CHECK || it->call > CALL_STOP)
		return;
	if (core->run.phase == COPY_STARTING)
		ms = MIN(ms, core->package->run_ms - core->start_spent_ns / MONO_NS_PER_MS);
	snprintf(until, sizeof until, "%lld",
		 (long long)mono_add_ms(core->now, MIN(ms / 2, MOST_MS)).ns);
	setenv("HOLDFAST_WAIT_UNTIL", until, 1);
}

/* A backup may soon thaw them itself. So a program waits for that during half of the time for its stop.
 * The user of one mount may hang on another, so an unmount that lasts thaws all of the package's. */
static void mounts_thaw(const struct keeper *keeper, const struct keeper_core *core, unsigned item)
{
	enum { KILLED_MS = 300, BUSY_MS = 1000 };
	const struct resource *resource = &keeper->package->resources[item - 1];
	const struct keep_item *it = &core->items[item];
	const mono_t until = call_until(core, it);
	const int is_mild = it->call == CALL_STOP || it->call == CALL_DRAIN;

	if (!is_mild && it->call != CALL_KILL && it->call != CALL_CLEAR)
		return;
	thaw_resource(keeper, resource);
	if (is_program(resource))
		thaw_package_from(
			keeper, mono_add_ms(core->now, is_mild ? mono_left_ms(core->now, until) / 2
							       : KILLED_MS));
	else if (resource->kind == RESOURCE_FILE_SYSTEM)
		thaw_package_from(keeper, mono_add_ms(core->now, BUSY_MS));
}

static enum keep_outcome outcome_of(const struct resource *resource, const struct keep_item *it,
				    int rc, struct err *err)
{
	if (rc == CHECK_UNREACHED)
		return OUTCOME_UNREACHED;
	if (rc == CHANGE_KILLED)
		return OUTCOME_VANISHED;
	/* S11: it may have escaped, so it must not start elsewhere. It may be a look-alike, which must not cost the node. */
	if (rc == STOP_STILL_SEEN && it->call == CALL_KILL) {
		err_set(err, RC_STATE,
			"look for a process of that name outside the package before you start it "
			"again",
			"its status says that it runs, though none of its processes is left");
		return OUTCOME_NOT_UNDONE;
	}
	if (rc == NOT_UNDONE || (rc == STOP_UNCONFIRMED && it->call == CALL_KILL))
		return OUTCOME_NOT_UNDONE;
	if (is_program(resource) && (rc == RC_UNSUPPORTED || rc == RC_CANCELLED))
		return rc == RC_CANCELLED ? OUTCOME_HOPELESS : OUTCOME_REFUSED;
	return rc ? OUTCOME_FAILED : OUTCOME_DONE;
}

static int call_prepare(const struct keeper *keeper, const struct keeper_core *core, unsigned item,
			struct err *err)
{
	const struct keep_item *it = &core->items[item];
	const struct resource *resource = &keeper->package->resources[item - 1];

	if (group_choose(keeper, resource, it->call, err) ||
	    (begins_package(core, item) && agents_units_stop(keeper, err)) ||
	    (may_open_disks(core, item) && storage_evict(keeper, err)) ||
	    (is_first_start(core, item) && storage_refresh(keeper, err)) ||
	    (is_program(resource) && program_environment(keeper, err)))
		return err->rc ?: RC_INTERNAL;
	if (is_program(resource) && it->call == CALL_START)
		environment_set("HOLDFAST_LOCK_GRACE_MS", "%u", keep_drain_ms(core, item));
	/* S11: writes by io_uring could outlast the group. */
	if (is_program(resource) && may_use_disks(keeper))
		confine_late_writes();
	return 0;
}

/* One for each item, in memory that the keeper shares with its calls. */
static struct call_status *statuses;

/* In the process of a call. */
static struct call_status *own_status;
static mono_t own_until;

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

int64_t call_left_ms(void)
{
	return mono_left_ms(clock_now(), own_until);
}

void call_try_begins(void)
{
	if (own_status)
		own_status->has_tried = true;
}

/* The fault is the keeper's own, or it has refused a unit before systemd was asked. */
static int was_no_try(const struct resource *resource, int rc)
{
	return rc == RC_INTERNAL || launch_was_unable() ||
	       (resource->kind == RESOURCE_UNIT && rc == RC_UNSUPPORTED);
}

static enum keep_outcome call_make(const struct keeper *keeper, const struct keeper_core *core,
				   unsigned item, struct err *err)
{
	const struct keep_item *it = &core->items[item];
	const struct resource *resource = &keeper->package->resources[item - 1];
	enum keep_outcome remains;
	int rc;

	mounts_thaw(keeper, core, item);
	if (it->call == CALL_KILL || it->call == CALL_CLEAR ||
	    (it->call == CALL_STOP && it->is_midway))
		item_clear(keeper, item);
	if (it->call == CALL_CLEAR)
		return OUTCOME_DONE;
	rc = call_prepare(keeper, core, item, err);
	if (it->call == CALL_DRAIN) {
		remains_drain(keeper, core, item, rc == 0);
		return OUTCOME_DONE;
	}
	if (rc)
		return rc == NOT_UNDONE	      ? OUTCOME_NOT_UNDONE
		       : is_program(resource) ? OUTCOME_REFUSED
					      : OUTCOME_FAILED;
	if (it->call == CALL_START && is_program(resource))
		unit_handover_start();
	daemons_wait_allow(core, item);
	if ((it->call == CALL_START || it->call == CALL_PROMOTE) && !keeper->order.is_by_hand)
		launch_under_lease();
	/* The starts of these two look and wait first, and their drivers tell when they try. */
	if (it->call != CALL_START ||
	    (resource->kind != RESOURCE_AGENT && resource->kind != RESOURCE_FILE_SYSTEM))
		call_try_begins();
	rc = driver_call(keeper, resource, it, err);
	if (rc && was_no_try(resource, rc))
		own_status->has_tried = false;
	if (it->call == CALL_STOP && (remains = remains_look(keeper, core, item, rc)))
		return remains;
	if (rc == 0 && (it->call == CALL_STOP || it->call == CALL_KILL))
		item_clear(keeper, item);
	return outcome_of(resource, it, rc, err);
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
	const struct keep_item *it = &core->items[item];
	const pid_t parent = getpid(), pid = child_fork();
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
	if (!is_saved &&
	    (it->call == CALL_START || it->call == CALL_PROMOTE || it->call == CALL_DETACH)) {
		err_set(&err, RC_INTERNAL, "make room there", "%s cannot be written",
			keeper->folder);
	} else if (group_begin(&err) == 0) {
		struct keeper own = *keeper;

		own_until = call_until(core, it);
		own.may_wait = it->call == CALL_STOP && keep_may_drain(core);
		own.is_forced = it->call == CALL_KILL;
		own.is_promoted = it->is_promoted;
		outcome = item ? call_make(&own, core, item, &err)
			       : package_clear(keeper, core, &err);
	}
	error_words(&err, own_status->text, sizeof own_status->text);
	own_status->outcome = outcome;
	_exit(0);
}

void calls_kill_all(const struct keeper *keeper, const struct keeper_core *core)
{
	struct err err;

	group_kill(keeper->group);
	for (unsigned i = 1; i <= core->count; i++) {
		const struct resource *resource = &keeper->package->resources[i - 1];

		if (driver_of(resource)->kill && core->items[i].is_touched &&
		    !core->items[i].is_refused && child_fork() == 0) {
			alarm(10);
			_exit(driver_of(resource)->kill(keeper, resource, &err) != 0);
		}
	}
}
