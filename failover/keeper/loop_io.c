/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * loop_io.c - feeds the keeper's core with what happens, and does what it says. Caller: keeper.c.
 *
 * A turn takes all news, forks the children for new calls, writes the memory, and only then lets them begin. So a
 * keeper may be killed at any point: the next one knows of every call that has begun.
 *
 * It uses poll(2) and not libuv, for it forks without exec.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/param.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cluster/client/clusterd_client_io.h"
#include "failover/client/added_io.h"
#include "failover/client/awake_io.h"
#include "failover/client/trace_io.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/storage.h"
#include "host/clock.h"
#include "host/device.h"

enum { FD_BELL, FD_CHILDREN, FD_HOLD, FD_ITEMS, ENDS_MAX = 256, AGAIN_MS = 100 };

static struct keeper *keeper;
static struct memory memory;
static struct keeper_core *const core = &memory.core;

/* Each item has two pidfds: of the child that makes its call, and of its main process. */
static struct pollfd fds[FD_ITEMS + 2 * KEEP_ITEMS];
#define CALLER(item) fds[FD_ITEMS + 2 * (item)]
#define MAIN(item) fds[FD_ITEMS + 2 * (item) + 1]

/* The last children that have ended. A service may do so before its pid is known. */
static struct {
	pid_t pid;
	int status;
} ends[ENDS_MAX];
static unsigned ends_count;

/* Of each call; 0: not known. Kept apart, for the orphans of a service can push it out of `ends`. A check that succeeds leaves
 * nothing else, nor does any call while the folder is full. */
static int exit_statuses[KEEP_ITEMS];

/* For each call that had ended before this keeper began: when its child began. */
static mono_t orphaned_since[KEEP_ITEMS];

/* For each call: since when its fork has failed; 0: it has not. */
static mono_t unforked_since[KEEP_ITEMS];

static int has_news;   /* that are not written down yet */
static int is_held_up; /* a call waits for an address, or for its fork */
static mono_t read_at; /* the next try, if the order could not be read */

/* ---- children ---- */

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
			if (memory.callers[i].pid == pid && WIFEXITED(status))
				exit_statuses[i] = WEXITSTATUS(status);
	}
}

/* -1: it was no child of this keeper. */
static int end_status(pid_t pid)
{
	children_reap();
	for (unsigned i = 1; i <= ENDS_MAX && i <= ends_count; i++)
		if (ends[(ends_count - i) % ENDS_MAX].pid == pid)
			return ends[(ends_count - i) % ENDS_MAX].status;
	return -1;
}

static void fd_close(struct pollfd *fd)
{
	if (fd->fd >= 0)
		close(fd->fd);
	*fd = (struct pollfd){ .fd = -1, .events = POLLIN };
}

static void caller_forget(unsigned item)
{
	fd_close(&CALLER(item));
	memory.callers[item] = (struct known){ 0 };
	exit_statuses[item] = 0;
	unforked_since[item].ns = 0;
	orphaned_since[item].ns = 0;
}

/* With its process group, which is its own for as long as it lives. */
static void caller_kill(unsigned item)
{
	if (CALLER(item).fd < 0 || pidfd_send_signal(CALLER(item).fd, 0, NULL, 0))
		return;
	kill(-memory.callers[item].pid, SIGKILL);
	pidfd_send_signal(CALLER(item).fd, SIGKILL, NULL, 0);
}

/* ---- actions ---- */

static void item_say(unsigned item, const char *what, const char *text)
{
	char name[KEEP_TEXT_BYTES];

	keeper_say("%s: %s%s%s", keep_name(core, item, name),
		   keep_call_word(core->items[item].call), what, text);
}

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

/* Returns the event that follows. */
static struct keep_event lock_act(enum keep_act act)
{
	static char text[KEEP_TEXT_BYTES];
	struct err err = { 0 };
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

/* S5: any step of a halt may take the disks away. A call that is under way still changes what is left, unless it hangs. */
static void needs_update(const struct keep_event *event)
{
	for (unsigned i = 1; i <= core->count && core->run.phase == COPY_HALTING; i++) {
		const struct resource *resource = &keeper->package->resources[i - 1];
		const struct keep_item *it = &core->items[i];
		const int is_still = !it->call || it->is_cancelled ||
				     (event->kind == KEEP_DONE && event->item == i);

		if (it->is_touched && is_still && driver_of(resource)->needs_now)
			core->needs[i] |= driver_of(resource)->needs_now(keeper, resource);
	}
}

/* S5: to take the disks away ends no address that the clearing of the package has missed. */
static void added_look(struct keep_event *event)
{
	event->has_added = added_may_be_left(keeper->package->name);
	if ((event->kind == KEEP_DONE && !event->item) || core->items[0].rung == RUNG_STUCK)
		core->needs[0] = program_needs(keeper, NULL) |
				 (event->has_added ? PROVEN_ADDRESSES : 0);
}

static void processes_look(struct keep_event *event)
{
	char group[GROUP_NAME_BYTES];

	for (unsigned i = 1; i <= core->count; i++) {
		if (keeper->package->resources[i - 1].kind != RESOURCE_AGENT ||
		    (event->kind != KEEP_ORDER && (event->kind != KEEP_DONE || event->item != i)))
			continue;
		group_derive(keeper->group, i, 1, group);
		event->has_processes[i] = !group_looks_empty(group);
	}
}

static void lapses_look(struct keep_event *event)
{
	for (unsigned i = 1; i <= core->count; i++) {
		const int has_ended = event->kind == KEEP_DONE && event->item == i;

		event->lapses[i] = (unsigned char)lapse_look(keeper, core, i);
		if (has_ended && event->lapses[i] == LAPSE_IN_CALL)
			item_say(i, ": a floating address was missing meanwhile", "");
	}
}

/* The sectors written to what is being stopped; item 0 stands for the guarded disks. 0: there is no such stop. */
static uint64_t stop_writes(unsigned item)
{
	const struct resource *resource;

	if (!item)
		return core->asked == ACT_RELEASE ? storage_writes(keeper) : 0;
	if (core->items[item].call != CALL_STOP && core->items[item].call != CALL_KILL)
		return 0;
	resource = &keeper->package->resources[item - 1];
	if (resource->kind == RESOURCE_VOLUMES)
		return volumes_writes(keeper, resource);
	if (resource->kind == RESOURCE_FILE_SYSTEM)
		return file_system_writes(keeper, resource);
	return 0;
}

/* Is that 1 MiB more? Less may be a heartbeat, as of ext4's mmp. */
static int has_written(unsigned item)
{
	enum { LEAST_SECTORS = 2048 };
	static uint64_t seen[KEEP_ITEMS];
	const uint64_t sectors = stop_writes(item);

	if (!sectors || sectors - seen[item] < LEAST_SECTORS)
		return 0;
	seen[item] = sectors;
	return 1;
}

static int is_frozen(void)
{
	struct clusterd_lease_times lease;

	return !keeper->order.is_by_hand && clusterd_lease_read(&lease) &&
	       mono_is_never(lease.stop_by) && mono_reached(clock_now(), lease.until);
}

static int64_t unforked_ms(void)
{
	int64_t most = 0;

	for (unsigned i = 0; i <= core->count; i++)
		if (unforked_since[i].ns)
			most = MAX(most, mono_diff_ms(unforked_since[i], clock_now()));
	return most;
}

static void step(struct keep_event event)
{
	struct keep_out out;
	int has_event = 1;

	has_news = 1;
	event.unforked_ms = unforked_ms();
	needs_update(&event);
	added_look(&event);
	processes_look(&event);
	lapses_look(&event);
	for (unsigned i = 0; i <= core->count; i++) {
		event.has_written[i] = (unsigned char)has_written(i);
		event.is_unprepared |= (core->items[i].call == CALL_START ||
					core->items[i].call == CALL_PROMOTE) &&
				       call_is_unprepared(i);
	}
	while (has_event) {
		has_event = 0;
		event.stalled_ms = awake_stall_take();
		event.now = clock_now();
		event.is_frozen = is_frozen();
		keep_step(core, &event, &out);
		for (unsigned i = 0; i < out.count; i++) {
			const unsigned item = out.actions[i].item;

			switch (out.actions[i].act) {
			case ACT_CALL: /* calls_begin() forks its child */
				caller_forget(item);
				lapse_forget(item);
				break;
			case ACT_CANCEL:
				caller_kill(item);
				item_say(item,
					 core->items[item].is_late ? " has timed out"
								   : " is cut short",
					 "");
				break;
			case ACT_KILL_ALL:
				calls_kill_all(keeper, core);
				keeper_say("kills all its processes");
				break;
			case ACT_TELL_STRAY:
				keeper_say("agent %s: it runs outside its control group, and is "
					   "restarted unless in maintenance",
					   keeper->package->resources[item - 1].name);
				break;
			default:
				event = lock_act(out.actions[i].act);
				has_event = 1;
			}
		}
	}
}

/* A process has ended. If lockd has killed it, the core must know that first. */
static void step_after_end(struct keep_event event)
{
	if (hold_has_news())
		step(lock_event());
	step(event);
}

static void fork_failed(unsigned item)
{
	is_held_up = 1;
	if (unforked_since[item].ns)
		return;
	item_say(item, " must wait: fork: ", strerror(errno));
	unforked_since[item] = clock_now();
}

/* Returns 0 if all have begun or wait for an address, and memory and report are written. */
static int calls_begin(void)
{
	char bytes[KEEP_ITEMS];
	int gate[2], failed = 0, stops_script = 0, is_known;

	is_held_up = 0;
	if (pipe2(gate, O_CLOEXEC))
		return -1;
	for (unsigned i = 0; i <= core->count; i++) {
		const struct keep_item *it = &core->items[i];
		pid_t pid;

		if (!it->call || it->is_cancelled || memory.callers[i].pid)
			continue;
		if (lapse_holds_up(keeper, core, i)) {
			is_held_up = 1;
			continue;
		}
		if (i)
			has_written(i); /* from here on */
		pid = call_fork(keeper, core, i, gate[0]);
		failed |= pid < 0;
		if (pid < 0) {
			fork_failed(i);
			continue;
		}
		stops_script |= (it->call == CALL_STOP || it->call == CALL_KILL) &&
				driver_of(&keeper->package->resources[i - 1]) == &script_driver;
		unforked_since[i].ns = 0;
		memory.callers[i] = known_of(pid);
		CALLER(i).fd = pidfd_open(pid, 0);
		if (CALLER(i).fd < 0)
			kill(pid, SIGKILL);
		if (i && it->call != CALL_CHECK)
			item_say(i, "", "");
	}
	is_known = memory_save(&memory) == 0;
	if (!is_known && stops_script)
		memory_outdate(&memory);
	/* Before they begin too: cmrunserv looks its service up in the report. */
	failed |= report_save(core) != 0;
	memset(bytes, is_known, sizeof bytes);
	(void)!write(gate[1], bytes, sizeof bytes);
	close(gate[0]);
	close(gate[1]);
	return failed || !is_known;
}

/* ---- news ---- */

static int bell_has_rung(void)
{
	char bytes[256];
	const ssize_t count = read(fds[FD_BELL].fd, bytes, sizeof bytes);

	for (ssize_t i = 0; i < count; i++)
		if (bytes[i] != BELL_PING)
			return 1;
	return 0;
}

static void bell_answer(void)
{
	const char *name = keeper->package->name;
	const struct keeper_order *order = &keeper->order;
	struct keeper_order fresh;
	struct keeper_wish wish;

	read_at = MONO_NEVER;
	if (keeper_order_read(name, &fresh) == 0)
		keeper->order = fresh;
	else
		read_at = mono_add_ms(clock_now(), AGAIN_MS);
	if (order->drain_ms > core->io_drain_ms)
		core->io_drain_ms = order->drain_ms;
	step((struct keep_event){
		.kind = KEEP_ORDER,
		.order = { order->wanted, order->proven, order->resets, order->stop_by,
			   order->is_maintained, order->is_by_hand, order->reset_service,
			   order->is_diskless, order->is_baseless, order->detaches, order->is_base,
			   order->is_needed, order->cycle } });
	for (unsigned i = 1; i <= core->count; i++)
		if (keeper->package->resources[i - 1].kind == RESOURCE_SERVICE &&
		    keeper_record_read(name, keeper_numbered("wish", i), keeper_wish_fields,
				       &wish) == 0 &&
		    wish.serial != core->items[i].wish)
			step((struct keep_event){ .kind = KEEP_WISH,
						  .item = i,
						  .wish = wish.serial,
						  .is_to_run = wish.is_to_run,
						  .restarts = wish.restarts });
}

/* S1: the file may be of an earlier call, whose process had the same number. */
static int result_read(const char *file, unsigned item, struct call_result *result)
{
	const struct known *caller = &memory.callers[item];

	keeper_record_read(keeper->package->name, keeper_numbered(file, item), call_result_fields,
			   result);
	return caller->pid && result->pid == caller->pid &&
	       (!result->start || result->start == caller->start);
}

/* A call that was killed with its keeper is made again. So none of its time counts against the halt. */
static struct call_result result_find(unsigned item)
{
	const int told = exit_statuses[item] - CALL_EXIT;
	struct call_result result;

	if (!result_read("result", item, &result) && !result_read("not-begun", item, &result)) {
		result = (struct call_result){ .outcome = OUTCOME_VANISHED,
					       .text = "its process has left no result" };
		if (told >= OUTCOME_DONE && told < OUTCOMES)
			result = (struct call_result){ .outcome = (enum keep_outcome)told,
						       .text = "the reason could not be written" };
	}
	if (!result.ended_at.ns)
		result.ended_at = orphaned_since[item];
	return result;
}

static void call_look(unsigned item)
{
	const struct keep_item *it = &core->items[item];
	const pid_t pid = memory.callers[item].pid;
	struct call_result result;

	if (!it->call) {
		caller_forget(item);
		return;
	}
	if (pid ? CALLER(item).fd >= 0 && !CALLER(item).revents : !it->is_cancelled)
		return;
	children_reap();
	result = result_find(item);
	if (result.outcome != OUTCOME_DONE && result.outcome != OUTCOME_LINGERS &&
	    result.outcome != OUTCOME_ENDING && !it->is_cancelled && !it->is_ill) {
		if (result.outcome != OUTCOME_UNREACHED)
			item_say(item, " has failed: ", result.text);
		else if (!it->excused_until.ns)
			item_say(item, " cannot tell yet: ", result.text);
	}
	caller_forget(item);
	step_after_end((struct keep_event){
		.kind = KEEP_DONE,
		.item = item,
		.outcome = result.outcome,
		.unseen_ms = result.ended_at.ns ? mono_diff_ms(result.ended_at, clock_now()) : 0,
		.text = result.text });
}

static void service_look(unsigned item)
{
	const struct keep_item *it = &core->items[item];
	char text[KEEP_TEXT_BYTES];
	struct known process;
	int status;

	if (it->state != ITEM_UP || it->is_ill || it->call) {
		fd_close(&MAIN(item));
		return;
	}
	if (MAIN(item).fd >= 0 && !MAIN(item).revents)
		return;
	fd_close(&MAIN(item));
	MAIN(item).fd = service_open(keeper, item, &process);
	if (MAIN(item).fd >= 0 || MAIN(item).fd == CHECK_UNREACHED)
		return;
	status = end_status(process.pid);
	snprintf(text, sizeof text, "it has ended%s%s", status == -1 ? "" : " with ",
		 status == -1 ? "" : service_end_words(status));
	item_say(item, text, "");
	step_after_end((struct keep_event){ .kind = KEEP_DIED, .item = item, .text = text });
}

/* What has ended comes before the deadlines: a keeper that was away must not take it for late. */
static void news_take(void)
{
	if (fds[FD_CHILDREN].revents)
		children_reap();
	if (fds[FD_HOLD].revents || hold_has_news())
		step(lock_event());
	if ((fds[FD_BELL].revents && bell_has_rung()) || mono_reached(clock_now(), read_at))
		bell_answer();
	for (unsigned i = 0; i <= core->count; i++) {
		call_look(i);
		if (i && keeper->package->resources[i - 1].kind == RESOURCE_SERVICE)
			service_look(i);
	}
	if (is_held_up || mono_reached(clock_now(), keep_deadline(core)))
		step((struct keep_event){ .kind = KEEP_TIME });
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
	sigprocmask(SIG_SETMASK, &signals, NULL);
	/* Services become children of the keeper, which so learns how they end. */
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	fds[FD_CHILDREN].fd = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
	fds[FD_BELL].fd = open(keeper_path(path, keeper->package->name, "bell"),
			       O_RDWR | O_NONBLOCK | O_CLOEXEC);
	if (fds[FD_CHILDREN].fd < 0 || fds[FD_BELL].fd < 0)
		return err_set(err, RC_INTERNAL, NULL, "%s: %s", path, strerror(errno));
	return 0;
}

static void callers_find(void)
{
	const int64_t tick_ns = 1000 * (int64_t)MONO_NS_PER_MS / sysconf(_SC_CLK_TCK);

	for (unsigned i = 0; i <= core->count; i++) {
		CALLER(i).fd = known_open(&memory.callers[i]);
		if (CALLER(i).fd < 0)
			orphaned_since[i].ns = (int64_t)memory.callers[i].start * tick_ns;
	}
}

static int memory_begin(struct err *err)
{
	int is_known;

	keep_init(core, keeper->package);
	keeper->group = memory.group;
	core->is_guarded = storage_guards(keeper) != 0;
	core->io_drain_ms = keeper->conf->drain_ms;
	core->drift_ppm = keeper->conf->drift_ppm;
	core->needs[0] = program_needs(keeper, NULL);
	for (unsigned i = 1; i <= core->count; i++) {
		const struct resource *resource = &keeper->package->resources[i - 1];

		core->needs[i] = driver_of(resource)->needs(keeper, resource);
	}
	is_known = memory_load(&memory, err);
	if (is_known < 0)
		return is_known;
	keeper->is_successor = is_known;
	if (is_known) {
		keeper_say("a new keeper takes up what is here");
		callers_find();
	} else if (group_name_new(memory.group, err)) {
		return err->rc;
	} else if (memory_save(&memory)) {
		return err_set(err, RC_INTERNAL, "make room there", "%s: %s", keeper->folder,
			       strerror(errno));
	}
	for (unsigned i = 1; i <= core->count; i++)
		if (core->items[i].is_touched)
			return 0;
	/* Without the group the start fails, in the usual way. */
	if (core->run.phase == COPY_STARTING && group_ensure(memory.group, err))
		keeper_say("%s", err->text);
	return 0;
}

static void news_write(void)
{
	static int was_stuck;
	char note[2];

	if (core->run.phase == COPY_HALTED)
		trace_remove(memory.group);
	/* With a note, the group is lockd's to remove. */
	if (core->run.phase == COPY_HALTED &&
	    group_note_get(memory.group, note, sizeof note) == -ENODATA)
		group_remove(memory.group);
	progress_say();
	has_news = calls_begin() != 0;
	if (has_news && !was_stuck)
		keeper_say("cannot report or act, and tries again; is %s full, or the table of "
			   "processes?",
			   keeper->folder);
	was_stuck = has_news;
	has_news |= is_held_up;
}

/* Then it would take resources for gone, and nothing would keep a second keeper out. */
static int files_are_removed(void)
{
	struct stat alive;

	return fstat(KEEPER_ALIVE_FD, &alive) == 0 && alive.st_nlink == 0;
}

/* While a timeout may run, it waits in ticks, and stands still whenever its programs do. */
static void news_await(mono_t wake)
{
	const int64_t ms = mono_left_ms(clock_now(), wake);
	const int is_timed = keep_is_timed(core);
	int has_call = 0;

	for (unsigned i = 0; i <= core->count; i++)
		has_call |= core->items[i].call != CALL_NONE;
	if (poll(fds, FD_ITEMS + 2 * (core->count + 1),
		 (int)(is_timed ? MIN(ms, AWAKE_TICK_MS) : ms)) == 0 &&
	    has_call)
		log_await();
	if (is_timed)
		awake_now();
	else
		awake_stall_take();
}

int keeper_loop(struct keeper *own, struct err *err)
{
	mono_t trim_at = { 0 }, wake;

	keeper = own;
	if (fds_open(err) || group_begin(err) || memory_begin(err) ||
	    trace_leave(keeper->package->name, memory.group, err))
		return err->rc;
	bell_answer();
	for (;;) {
		if (files_are_removed()) {
			keeper_say("%s: was removed; reboot this node", keeper->folder);
			return 0;
		}
		news_take();
		if (has_news)
			news_write();
		if (!has_news &&
		    (core->run.phase == COPY_HALTED || core->run.phase == COPY_DETACHED))
			return 0;
		if (mono_reached(clock_now(), trim_at))
			trim_at = log_trim();
		wake = mono_min(mono_min(keep_deadline(core), read_at),
				has_news ? mono_add_ms(clock_now(), AGAIN_MS) : trim_at);
		fds[FD_HOLD].fd = hold_descriptor();
		news_await(wake);
	}
}
