/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * loop_io.c - the keeper's main loop: it gives events to the core, and carries out the actions.
 * Caller: keeper.c. Begin reading at keeper_loop().
 *
 * Each pass takes all events, saves the state, and only then forks the processes for new calls.
 * So a keeper may be killed at any point: the next one knows of every call that has begun.
 *
 * It uses poll(2) and not libuv, because it forks without exec.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cluster/client/clusterd_client_io.h"
#include "failover/client/added_io.h"
#include "failover/keeper/call_io.h"
#include "failover/keeper/lapse_io.h"
#include "failover/keeper/memory_io.h"
#include "failover/keeper/storage.h"
#include "host/clock.h"

constexpr int64_t RETRY_MS = 100;

static struct keeper *keeper;
static struct memory memory;
static struct keeper_core *const core = &memory.core;

/* After the first three, each item has a place for the pidfd of its main process. */
enum { FD_BELL, FD_CHILDREN, FD_LOCK, FD_ITEMS };
static struct pollfd fds[FD_ITEMS + KEEP_ITEMS];

/* The process of each item's call. */
static struct {
	pid_t pid; /* 0: not forked yet */
	bool has_ended;
	mono_t unforked_since; /* since when fork() has failed; 0: it has not */
} calls[KEEP_ITEMS];

/* The last children that have ended. A service may end before the keeper knows its pid. */
constexpr unsigned ENDS_MAX = 256;
static struct {
	pid_t pid;
	int status;
} ends[ENDS_MAX];
static unsigned ends_count;

static bool has_changes; /* that are not saved and acted on yet */
static bool is_held_up;	 /* a call waits for an address, or for fork() */
static mono_t reread_at; /* the next try, if the order could not be read */

static const struct resource *resource_of(unsigned item)
{
	return &keeper->package->resources[item - 1];
}

static void item_say(unsigned item, const char *what, const char *text)
{
	char name[KEEP_TEXT_BYTES];

	keeper_say("%s: %s%s%s", keep_name(core, item, name),
		   keep_call_word(core->items[item].call), what, text);
}

/* ---- child processes ---- */

static void children_reap(void)
{
	struct signalfd_siginfo info;
	int status;
	pid_t pid;

	(void)!read(fds[FD_CHILDREN].fd, &info, sizeof info);
	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		ends[ends_count % ENDS_MAX].pid = pid;
		ends[ends_count++ % ENDS_MAX].status = status;
		for (unsigned i = 0; i <= core->count; i++)
			calls[i].has_ended |= calls[i].pid == pid;
	}
}

/* The status of waitpid(2); -1: the process was no child of this keeper. */
static int end_status(pid_t pid)
{
	int status;

	if (pid > 0 && waitpid(pid, &status, WNOHANG) == pid)
		return status;
	for (unsigned i = 1; i <= ENDS_MAX && i <= ends_count; i++)
		if (ends[(ends_count - i) % ENDS_MAX].pid == pid)
			return ends[(ends_count - i) % ENDS_MAX].status;
	return -1;
}

/* The pid of a child, and the id of its process group, stay its own until it is reaped. */
static void call_kill(unsigned item)
{
	if (calls[item].pid && !calls[item].has_ended) {
		kill(-calls[item].pid, SIGKILL);
		kill(calls[item].pid, SIGKILL);
	}
	item_say(item, core->items[item].is_late ? " has timed out" : " is cut short", "");
}

/* ---- facts about the machine, which go with each event ---- */

/* S5: any step of a halt may take the disks away, so the core must know which proof the remaining
 * resources need. A call in flight still changes that, unless it hangs. */
static void needs_update(const struct keep_event *event)
{
	const bool has_ended = event->kind == KEEP_DONE;

	for (unsigned i = 1; i <= core->count && core->run.phase == COPY_HALTING; i++) {
		const struct resource_driver *driver = driver_of(resource_of(i));
		const struct keep_item *it = &core->items[i];
		const bool is_idle = !it->call || it->is_cancelled ||
				     (has_ended && event->item == i);

		if (it->needs_stop && is_idle && driver->needs_now)
			core->needs[i] |= driver->needs_now(keeper, resource_of(i));
	}
	/* Taking the disks away does not remove an address of cmmodnet. */
	if ((has_ended && event->item == 0) || core->items[0].level == LEVEL_STUCK)
		core->needs[0] = program_needs(keeper, nullptr) |
				 (event->has_added ? PROVEN_ADDRESSES : 0);
}

static bool agent_has_processes(unsigned item)
{
	char group[GROUP_NAME_BYTES];

	group_derive(keeper->group, item, true, group);
	return resource_of(item)->kind == RESOURCE_AGENT && !group_looks_empty(group);
}

/* The sectors written to what is being stopped; item 0 stands for the guarded disks.
 * 0: there is no such stop. */
static uint64_t stop_writes(unsigned item)
{
	const enum keep_call call = core->items[item].call;

	if (item == 0)
		return core->asked == ACT_RELEASE ? storage_writes(keeper) : 0;
	if (call != CALL_STOP && call != CALL_KILL)
		return 0;
	if (resource_of(item)->kind == RESOURCE_VOLUMES)
		return volumes_writes(keeper, resource_of(item));
	if (resource_of(item)->kind == RESOURCE_FILE_SYSTEM)
		return file_system_writes(keeper, resource_of(item));
	return 0;
}

/* Has the stop written another 1 MiB? Less may be a heartbeat, as of ext4's mmp. */
static bool has_written(unsigned item)
{
	constexpr uint64_t LEAST_SECTORS = 2048;
	static uint64_t seen[KEEP_ITEMS];
	const uint64_t sectors = stop_writes(item);

	if (!sectors || sectors - seen[item] < LEAST_SECTORS)
		return false;
	seen[item] = sectors;
	return true;
}

static bool is_frozen(void)
{
	struct clusterd_lease_times lease;

	return !keeper->order.is_by_hand && clusterd_lease_read(&lease) &&
	       mono_is_never(lease.stop_by) && mono_reached(clock_now(), lease.until);
}

static void item_facts_add(struct keep_event *event, unsigned item)
{
	const bool has_ended = event->kind == KEEP_DONE && event->item == item;
	const enum keep_call call = core->items[item].call;

	event->has_written[item] = has_written(item);
	if (calls[item].unforked_since.ns)
		event->unforked_ms = MAX(event->unforked_ms,
					 mono_diff_ms(calls[item].unforked_since, clock_now()));
	if (item == 0)
		return;
	if (call == CALL_START || call == CALL_PROMOTE)
		event->is_unprepared |= !call_status(item)->has_tried;
	if (has_ended || event->kind == KEEP_ORDER)
		event->has_processes[item] = agent_has_processes(item);
	event->lapses[item] = lapse_look(keeper, core, item);
	if (has_ended && event->lapses[item] == LAPSE_IN_CALL)
		item_say(item, ": a floating address was missing meanwhile", "");
}

/* ---- a step of the core ---- */

static struct keep_event lock_event(void)
{
	static const enum keep_lock locks[] = { [HOLD_NONE] = LOCK_NONE,
						[HOLD_WAITING] = LOCK_PENDING,
						[HOLD_HELD] = LOCK_HELD,
						[HOLD_LOST] = LOCK_LOST,
						[HOLD_RELEASING] = LOCK_PENDING };
	static struct err why;
	const enum keep_lock lock = locks[hold_look(&why)];

	return (struct keep_event){ .kind = KEEP_LOCK,
				    .lock = lock,
				    .is_recalled = hold_is_recalled(),
				    .is_unreserved = hold_is_unreserved(),
				    .is_undrained = hold_is_undrained(),
				    .is_ejected = hold_is_ejected(),
				    .text = why.text };
}

/* Returns the event that answers the action. */
static struct keep_event lock_act(enum keep_act act)
{
	static char text[KEEP_TEXT_BYTES];
	struct err err = {};
	int rc = 0;

	if (act == ACT_LOCK) {
		rc = hold_begin(keeper, &err);
	} else if (act == ACT_DETACH) {
		rc = hold_detach(keeper, &err);
	} else if (act == ACT_REVOKE) {
		keeper_say("takes the disks away from what is left");
		rc = hold_revoke(keeper, &err);
	} else {
		hold_release(keeper);
	}
	if (rc == 0)
		return lock_event();
	keeper_say("lock: %s", error_words(&err, text, sizeof text));
	return (struct keep_event){ .kind = KEEP_REFUSED, .text = text };
}

/* Returns whether the core must get *answer next. */
static bool action_do(const struct keep_action *action, struct keep_event *answer)
{
	switch (action->act) {
	case ACT_CALL: /* calls_begin() forks the process */
		memset(&calls[action->item], 0, sizeof calls[0]);
		call_status_reset(action->item);
		lapse_forget(action->item);
		return false;
	case ACT_CANCEL:
		call_kill(action->item);
		return false;
	case ACT_KILL_ALL:
		calls_kill_all(keeper, core);
		keeper_say("kills all its processes");
		return false;
	case ACT_TELL_STRAY:
		keeper_say(
			"agent %s: it runs outside its control group, and is restarted unless in "
			"maintenance",
			resource_of(action->item)->name);
		return false;
	default:
		*answer = lock_act(action->act);
		return true;
	}
}

static void step(struct keep_event event)
{
	struct keep_out out;
	bool has_event = true;

	has_changes = true;
	event.has_added = added_may_be_left(keeper->package->name);
	needs_update(&event);
	for (unsigned i = 0; i <= core->count; i++)
		item_facts_add(&event, i);
	while (has_event) {
		event.now = clock_now();
		event.is_frozen = is_frozen();
		keep_step(core, &event, &out);
		has_event = false;
		for (unsigned i = 0; i < out.count; i++)
			has_event |= action_do(&out.actions[i], &event);
	}
}

/* A process has ended. If lockd has killed it, the core must first learn that the lock is lost. */
static void step_after_end(struct keep_event event)
{
	if (hold_has_news())
		step(lock_event());
	step(event);
}

/* ---- events ---- */

/* A ping only asks to be read. */
static bool bell_has_rung(void)
{
	char bytes[256];
	const ssize_t count = read(fds[FD_BELL].fd, bytes, sizeof bytes);

	for (ssize_t i = 0; i < count; i++)
		if (bytes[i] != BELL_PING)
			return true;
	return false;
}

static void order_take(void)
{
	const struct keeper_order *order = &keeper->order;
	struct keeper_order fresh;

	reread_at = MONO_NEVER;
	if (keeper_order_read(keeper->package->name, &fresh) == 0)
		keeper->order = fresh;
	else
		reread_at = mono_add_ms(clock_now(), RETRY_MS);
	core->io_drain_ms = MAX(core->io_drain_ms, order->drain_ms);
	step((struct keep_event){ .kind = KEEP_ORDER,
				  .order = { .wanted = order->wanted,
					     .proven = order->proven,
					     .resets = order->resets,
					     .detaches = order->detaches,
					     .cycle = order->cycle,
					     .stop_by = order->stop_by,
					     .reset_service = order->reset_service,
					     .is_maintained = order->is_maintained,
					     .is_by_hand = order->is_by_hand,
					     .is_diskless = order->is_diskless,
					     .is_baseless = order->is_baseless,
					     .is_base = order->is_base,
					     .is_needed = order->is_needed } });
}

/* The requests of cmrunserv and cmhaltserv. */
static void wishes_take(void)
{
	struct keeper_wish wish;

	for (unsigned i = 1; i <= core->count; i++)
		if (resource_of(i)->kind == RESOURCE_SERVICE &&
		    keeper_record_read(keeper->package->name, keeper_numbered("wish", i),
				       keeper_wish_fields, &wish) == 0 &&
		    wish.serial != core->items[i].wish)
			step((struct keep_event){ .kind = KEEP_WISH,
						  .item = i,
						  .wish = wish.serial,
						  .is_to_run = wish.is_to_run,
						  .restarts = wish.restarts });
}

static void result_say(unsigned item, const struct call_status *result)
{
	const struct keep_item *it = &core->items[item];

	if (result->outcome == OUTCOME_DONE || result->outcome == OUTCOME_LINGERS ||
	    result->outcome == OUTCOME_ENDING || it->is_cancelled || it->is_faulty)
		return;
	if (result->outcome != OUTCOME_UNREACHED)
		item_say(item, " has failed: ", result->text);
	else if (!it->unsure_until.ns)
		item_say(item, " cannot tell yet: ", result->text);
}

/* A call has ended if its process has, or if it was cancelled before its fork. */
static void call_end_take(unsigned item)
{
	const struct keep_item *it = &core->items[item];
	struct call_status result;

	if (!it->call || !(calls[item].pid ? calls[item].has_ended : it->is_cancelled))
		return;
	result = *call_status(item);
	result_say(item, &result);
	calls[item].unforked_since = (mono_t){};
	step_after_end((struct keep_event){
		.kind = KEEP_DONE, .item = item, .outcome = result.outcome, .text = result.text });
}

/* Watch the main process of a service that is up. It may be the child of an earlier keeper. */
static void service_end_take(unsigned item)
{
	const struct keep_item *it = &core->items[item];
	const bool is_watched = it->state == ITEM_UP && !it->is_faulty && !it->call;
	struct pollfd *pidfd = &fds[FD_ITEMS + item];
	char text[KEEP_TEXT_BYTES];
	struct known process;
	int status;

	if (pidfd->fd >= 0 && is_watched && !pidfd->revents)
		return;
	if (pidfd->fd >= 0)
		close(pidfd->fd);
	*pidfd = (struct pollfd){ .fd = -1, .events = POLLIN };
	if (!is_watched)
		return;
	pidfd->fd = service_open(keeper, item, &process);
	if (pidfd->fd >= 0 || pidfd->fd == CHECK_UNREACHED)
		return;
	status = end_status(process.pid);
	snprintf(text, sizeof text, "it has ended%s%s", status == -1 ? "" : " with ",
		 status == -1 ? "" : service_end_words(status));
	item_say(item, text, "");
	step_after_end((struct keep_event){ .kind = KEEP_DIED, .item = item, .text = text });
}

/* Timeouts come last, so that a call which has ended in time is not taken for late. */
static void events_take(void)
{
	children_reap();
	if (fds[FD_LOCK].revents || hold_has_news())
		step(lock_event());
	if ((fds[FD_BELL].revents && bell_has_rung()) || mono_reached(clock_now(), reread_at)) {
		order_take();
		wishes_take();
	}
	for (unsigned i = 0; i <= core->count; i++)
		call_end_take(i);
	for (unsigned i = 1; i <= core->count; i++)
		if (resource_of(i)->kind == RESOURCE_SERVICE)
			service_end_take(i);
	if (is_held_up || mono_reached(clock_now(), keep_deadline(core)))
		step((struct keep_event){ .kind = KEEP_TIME });
}

/* ---- saving, and beginning calls ---- */

static void call_begin(unsigned item, bool is_saved)
{
	pid_t pid;

	if (item)
		has_written(item); /* count from here on */
	pid = call_spawn(keeper, core, item, is_saved);
	if (pid < 0) {
		is_held_up = true;
		if (!calls[item].unforked_since.ns) {
			item_say(item, " must wait: fork: ", strerror(errno));
			calls[item].unforked_since = clock_now();
		}
		return;
	}
	calls[item].pid = pid;
	calls[item].unforked_since = (mono_t){};
}

static void calls_begin(bool is_saved)
{
	is_held_up = false;
	for (unsigned i = 0; i <= core->count; i++) {
		const struct keep_item *it = &core->items[i];

		if (!it->call || it->is_cancelled || calls[i].pid)
			continue;
		if (lapse_holds_up(keeper, core, i)) {
			is_held_up = true;
			continue;
		}
		if (i && it->call != CALL_CHECK && !calls[i].unforked_since.ns)
			item_say(i, "", "");
		call_begin(i, is_saved);
	}
}

static void progress_say(void)
{
	static char said[2 * KEEP_TEXT_BYTES];
	char line[sizeof said], text[KEEP_TEXT_BYTES] = "";

	if (*core->doing || core->run.failure || core->run.halt_failure)
		keep_text(core, text);
	snprintf(line, sizeof line, "%s%s%s", copy_state_word(keep_state(core)), *text ? ": " : "",
		 text);
	if (strcmp(line, said) != 0)
		keeper_say("package %s is %s", keeper->package->name, line);
	memcpy(said, line, sizeof said);
}

static void changes_commit(void)
{
	static bool has_failed;
	bool is_saved, is_reported;
	char note[2];

	/* A control group with a note is lockd's to remove. */
	if (core->run.phase == COPY_HALTED &&
	    group_note_get(memory.group, note, sizeof note) == -ENODATA)
		group_remove(memory.group);
	progress_say();
	is_saved = memory_save(&memory) == 0;
	/* The report precedes the calls too: a script's cmrunserv looks its service up there. */
	is_reported = report_save(core) == 0;
	if (!(is_saved && is_reported) && !has_failed)
		keeper_say("cannot write to %s, and tries again; is it full?", keeper->folder);
	has_failed = !(is_saved && is_reported);
	calls_begin(is_saved);
	has_changes = has_failed || is_held_up;
}

/* ---- the loop ---- */

static int fds_open(struct err *err)
{
	char path[PATH_MAX];
	sigset_t signals;

	for (size_t i = 0; i < sizeof fds / sizeof fds[0]; i++)
		fds[i] = (struct pollfd){ .fd = -1, .events = POLLIN };
	sigemptyset(&signals);
	sigaddset(&signals, SIGCHLD);
	sigaddset(&signals, SIGPIPE);
	sigprocmask(SIG_SETMASK, &signals, nullptr);
	/* Services become children of the keeper, which so learns how they end. */
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	fds[FD_CHILDREN].fd = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
	fds[FD_BELL].fd = open(keeper_path(path, keeper->package->name, "bell"),
			       O_RDWR | O_NONBLOCK | O_CLOEXEC);
	if (fds[FD_CHILDREN].fd < 0 || fds[FD_BELL].fd < 0)
		return err_set(err, RC_INTERNAL, nullptr, "%s: %s", path, strerror(errno));
	return 0;
}

static void core_init(void)
{
	keep_init(core, keeper->package);
	core->is_guarded = storage_guards(keeper) != 0;
	core->io_drain_ms = keeper->conf->drain_ms;
	core->drift_ppm = keeper->conf->drift_ppm;
	core->needs[0] = program_needs(keeper, nullptr);
	for (unsigned i = 1; i <= core->count; i++)
		core->needs[i] = driver_of(resource_of(i))->needs(keeper, resource_of(i));
}

/* Load the state of the previous keeper, or begin with a new control group. */
static int memory_begin(struct err *err)
{
	const int loaded = memory_load(&memory, err);

	if (loaded < 0)
		return loaded;
	keeper->is_successor = loaded;
	if (loaded)
		keeper_say("a new keeper takes up what is here");
	else if (group_name_new(memory.group, err))
		return err->rc;
	else if (memory_save(&memory))
		return err_set(err, RC_INTERNAL, "make room there", "%s: %s", keeper->folder,
			       strerror(errno));
	for (unsigned i = 1; i <= core->count; i++)
		if (core->items[i].needs_stop)
			return 0;
	/* Without the group the first start fails, in the usual way. */
	if (core->run.phase == COPY_STARTING && group_ensure(memory.group, err))
		keeper_say("%s", err->text);
	return 0;
}

/* The keeper would then take its resources for gone, and nothing would keep a second keeper out. */
static bool files_are_removed(void)
{
	struct stat alive;

	return fstat(KEEPER_ALIVE_FD, &alive) == 0 && alive.st_nlink == 0;
}

int keeper_loop(struct keeper *own, struct err *err)
{
	mono_t trim_at = {}, wake;

	keeper = own;
	keeper->group = memory.group;
	if (fds_open(err) || calls_init(err) || group_begin(err))
		return err->rc;
	core_init();
	if (memory_begin(err))
		return err->rc;
	order_take();
	wishes_take();
	while (!files_are_removed()) {
		events_take();
		if (has_changes)
			changes_commit();
		if (!has_changes &&
		    (core->run.phase == COPY_HALTED || core->run.phase == COPY_DETACHED))
			return 0;
		if (mono_reached(clock_now(), trim_at))
			trim_at = log_trim();
		wake = mono_min(mono_min(keep_deadline(core), reread_at),
				has_changes ? mono_add_ms(clock_now(), RETRY_MS) : trim_at);
		fds[FD_LOCK].fd = hold_descriptor();
		poll(fds, FD_ITEMS + core->count + 1, (int)mono_left_ms(clock_now(), wake));
	}
	keeper_say("%s: was removed; reboot this node", keeper->folder);
	return 0;
}
