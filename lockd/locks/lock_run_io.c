/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_run_io.c - what runs under a lock; see lock_run_io.h.
 */
#include "lockd/locks/lock_run_io.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/watch.h"
#include "host/clock.h"
#include "host/device.h"
#include "host/device_openers.h"
#include "host/group.h"
#include "host/json.h"
#include "host/process.h"
#include "lockd/daemon/lockd_heartbeat_io.h"
#include "lockd/daemon/lockd_state_io.h"
#include "lockd/locks/lock_device_io.h"
#include "lockd/locks/lock_io.h"
#include "lockd/locks/lock_note_io.h"

enum {
	NOTE_DEVICES_BYTES = 3072, /* of a note; the rest is bounded by itself */
	AGAIN_MS = 50,
	TELL_MS = 5000, /* between two reports of leftovers */
	GIVE_UP_LEASES = 6,
	DEVICES_MAX = 16,
	ENDING_MS = 5000, /* how long a killed lockd may take to end */
};

/* A process whose pid may have been reused since. */
struct known {
	pid_t pid;
	uint64_t start;
};

/* `lockd --free` at work; it may outlive the run. */
struct freeing {
	uv_process_t process;
	struct lock_run *run; /* NULL: gone */
	int steps;	      /* our end of its LOCK_DEVICE_STEPS_FD */
	int is_on_disk;	      /* its latest step */
	uint64_t writes;      /* that the devices had completed at the last look */
	mono_t give_up_at;
	bool names_writers; /* LOCK_DEVICE_WRITERS has come */
	char writers[DEVICE_OPENERS_BYTES];
};

struct lock_run {
	struct lockd *lockd;
	char name[LOCK_NAME_MAX + 1];
	char group[GROUP_NAME_BYTES]; /* empty: none */
	int held;		      /* group_hold(); -1: not */
	char *note_path;	      /* without a group; NULL: nothing is noted yet */
	struct known client, leader;
	json_t *devices; /* "8:16@7:/dev/sdb" ...; NULL: none, or they are free */
	struct freeing *freeing;
	lock_run_over *over;
	void *context;
	uv_work_t work;
	struct boot_timer again;
	int has_timer, is_working, is_freed, is_over;
	int is_left;	  /* by the last look */
	int has_inner;	  /* no process is left, but a lock that the command took */
	int is_stopped;	  /* a package's keeper has said so */
	int is_awaited;	  /* that word, as the last look began */
	int is_stale;	  /* another node may have written to its devices */
	int is_in_doubt;  /* whether it is stale; its devices wait */
	int is_unwritten; /* a flush of a device has failed */
	char writers[DEVICE_OPENERS_BYTES]; /* that the last `lockd --free` has named */
	mono_t tell_at, give_up_at;
	mono_t free_at;	  /* the next `lockd --free` begins no earlier */
	int64_t pause_ms; /* between the last two */
};

/* ---- processes ---- */

static int known_lives(const struct known *known)
{
	struct process process;

	return process_look(known->pid, &process) == 0 && process.start == known->start;
}

const char *lock_run_package(const struct lock_run *run)
{
	return run && !run->client.pid ? run->group : NULL;
}

int lock_run_is_alone(const struct lock_run *run)
{
	char note[2];

	if (lock_run_package(run))
		return group_note_get(run->group, note, sizeof note) == -ENOENT;
	return !known_lives(&run->client);
}

int lock_run_is_of(const struct lock_run *run, pid_t leader, pid_t client)
{
	return run->leader.pid == leader && run->client.pid == client && known_lives(&run->client);
}

/* ---- the note ---- */

int lock_run_note(struct lock_run *run, const struct lock_note *note, struct err *err)
{
	json_t *object;
	char *text;
	int rc;

	if (run->is_over)
		return 0;
	object = json_pack(
		"{s:I, s:i, s:s, s:s, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "cluster",
		(json_int_t)run->lockd->super.head.cluster, "node", (int)run->lockd->options.node,
		"name", note->name, "by", note->by, "slot", (json_int_t)note->slot, "term",
		(json_int_t)note->term, "incarnation", (json_int_t)note->incarnation, "until_ns",
		(json_int_t)note->until.ns, "client", (json_int_t)run->client.pid, "client_start",
		(json_int_t)run->client.start, "leader", (json_int_t)run->leader.pid,
		"leader_start", (json_int_t)run->leader.start);
	if (object)
		json_object_update_new(object,
				       json_pack("{s:I, s:I}", "term_left_ms",
						 (json_int_t)note->term_left_ms, "kill_left_ms",
						 (json_int_t)note->kill_left_ms));
	if (object && note->epoch)
		json_object_set_new(object, "epoch", json_integer((json_int_t)note->epoch));
	if (object && (note->guard || note->known))
		json_object_update_new(object, json_pack("{s:I, s:I, s:i}", "guard",
							 (json_int_t)note->guard, "known",
							 (json_int_t)note->known, "key_from",
							 (int)note->key_from));
	if (object && note->is_detached)
		json_object_set_new(object, "detached", json_true());
	if (object && run->devices)
		json_object_set(object, "devices", run->devices);
	text = object ? json_dumps(object, JSON_COMPACT) : NULL;
	json_decref(object);
	if (!text)
		abort();
	/* What is longer would not be read again. */
	if (strlen(text) >= GROUP_NOTE_BYTES)
		rc = -E2BIG;
	else if (run->group[0])
		rc = group_note_set(run->group, text);
	else
		rc = lock_note_write(run->lockd, &run->note_path, text);
	free(text);
	return rc ? err_set(err, RC_INTERNAL, NULL, "%s: cannot note its lock on it: %s",
			    run->group[0] ? run->group : run->lockd->options.run_dir, strerror(-rc))
		  : 0;
}

/* 1: it is of this cluster and node; 0: of another; -1: it is none. */
static int note_read(const char *text, struct lock_run *run, struct lock_note *note)
{
	json_t *object = json_loads(text, 0, NULL);
	const char *name = json_string_value(json_object_get(object, "name"));
	const char *by = json_string_value(json_object_get(object, "by"));
	int64_t slot = member_number(object, "slot"), term = member_number(object, "term");
	const int is_detached = member_is_true(object, "detached");
	int is_ours = member_number(object, "node") == run->lockd->options.node &&
		      (uint64_t)member_number(object, "cluster") == run->lockd->super.head.cluster;

	if (!name || !lock_name_ok(name) || !by || (term < 1 && !is_detached) || slot < 0 ||
	    (is_ours && slot >= run->lockd->super.locks_max)) {
		const int has_owner = member_number(object, "cluster") &&
				      member_number(object, "node");

		json_decref(object);
		return has_owner && !is_ours ? 0 : -1;
	}
	*note = (struct lock_note){ .slot = (uint32_t)slot,
				    .term = (uint64_t)term,
				    .epoch = (uint64_t)member_number(object, "epoch"),
				    .incarnation = (uint32_t)member_number(object, "incarnation"),
				    .until = { member_number(object, "until_ns") } };
	note->is_detached = is_detached;
	note->guard = (uint32_t)member_number(object, "guard");
	note->known = (uint32_t)member_number(object, "known");
	note->key_from = (uint16_t)member_number(object, "key_from");
	note->term_left_ms = (uint32_t)member_number(object, "term_left_ms");
	note->kill_left_ms = (uint32_t)member_number(object, "kill_left_ms");
	snprintf(note->name, sizeof note->name, "%s", name);
	snprintf(note->by, sizeof note->by, "%s", by);
	snprintf(run->name, sizeof run->name, "%s", name);
	run->client = (struct known){ (pid_t)member_number(object, "client"),
				      (uint64_t)member_number(object, "client_start") };
	run->leader = (struct known){ (pid_t)member_number(object, "leader"),
				      (uint64_t)member_number(object, "leader_start") };
	run->devices = json_incref(json_object_get(object, "devices"));
	json_decref(object);
	return is_ours;
}

/* ---- looking, on another thread ---- */

static void look_run(uv_work_t *work)
{
	struct lock_run *run = work->data;

	if (!run->group[0]) {
		run->is_left = known_lives(&run->leader);
		if (run->is_left)
			kill(-run->leader.pid, SIGKILL);
		return;
	}
	run->is_left = !group_close(run->group);
	run->has_inner = run->is_left && group_kill(run->group) == GROUP_INNER;
	/* The group carries the note, so it stays until the lock is released. */
	if (!run->is_left && !run->devices && !run->is_awaited)
		group_remove(run->group);
}

static void look_begin(struct lock_run *run);

static void run_closed(struct boot_timer *timer)
{
	free(timer->data);
}

static void run_drop(struct lock_run *run)
{
	if (run->is_working)
		return;
	if (run->freeing) {
		run->freeing->run = NULL;
		shutdown(run->freeing->steps, SHUT_RDWR);
	}
	run->freeing = NULL;
	json_decref(run->devices);
	run->devices = NULL;
	free(run->note_path);
	run->note_path = NULL;
	if (run->held >= 0)
		close(run->held);
	run->held = -1;
	if (run->has_timer)
		boot_timer_close(&run->again, run_closed);
	else
		free(run);
}

static mono_t give_up_time(const struct lock_run *run, mono_t now)
{
	return mono_add_ms(now, GIVE_UP_LEASES * (int64_t)run->lockd->options.lease_ms);
}

/* It is not over yet. */
static void left_tell(struct lock_run *run, mono_t now)
{
	char text[GROUP_NAME_BYTES + 96];

	if (!mono_reached(now, run->tell_at))
		return;
	run->tell_at = mono_add_ms(now, TELL_MS);
	if (run->has_inner)
		snprintf(text, sizeof text, "a lock that its command took is not free yet");
	else if (run->is_left)
		snprintf(text, sizeof text, "a process of its command does not end (%s%s)",
			 run->group[0] ? "control group " : "it has no control group", run->group);
	else if (run->is_in_doubt)
		snprintf(text, sizeof text, "its devices wait until the lock has been read");
	else if (run->writers[0])
		snprintf(text, sizeof text, "a device is open for writing in %s", run->writers);
	else if (run->is_unwritten)
		snprintf(text, sizeof text, "a device has failed, and it or another is not free");
	else
		snprintf(text, sizeof text, "its devices are still in use");
	daemon_log(DAEMON_WARN, "lock %s: not free yet: %s", run->name, text);
	run->over(run->context, text);
	/* Devices in use are no reason: any user may be able to do that. A raw writer is one, for it
	 * needs a right to the disk. */
	if ((run->is_left || run->writers[0]) && mono_reached(now, run->give_up_at))
		lockd_give_up(run->lockd, text);
	else if (run->freeing && mono_reached(now, run->freeing->give_up_at))
		lockd_give_up(run->lockd, "an unmount or a flush of a lock's device hangs");
}

/* ---- devices, in another process ---- */

static void freeing_closed(uv_handle_t *process)
{
	struct freeing *freeing = process->data;

	close(freeing->steps);
	free(freeing);
}

/* Returns whether there were any. */
static int steps_read(struct freeing *freeing)
{
	char steps[1024];
	const ssize_t got = recv(freeing->steps, steps, sizeof steps, MSG_DONTWAIT);

	for (ssize_t i = 0; i < got; i++) {
		const size_t used = strlen(freeing->writers);

		if (!freeing->names_writers) {
			freeing->is_on_disk = steps[i] != LOCK_DEVICE_SEARCH;
			freeing->run->is_unwritten |= steps[i] == LOCK_DEVICE_UNWRITTEN;
			freeing->names_writers = steps[i] == LOCK_DEVICE_WRITERS;
		} else if (used < sizeof freeing->writers - 1) {
			freeing->writers[used] = steps[i];
		}
	}
	return got > 0;
}

/* Its time runs only while it stays in one step on the disk, and no write completes. */
static void freeing_watch(struct freeing *freeing, mono_t now)
{
	const json_t *devices = freeing->run->devices;
	const int has_moved = steps_read(freeing);
	char number[DEVICE_NUMBER_BYTES];
	uint64_t writes = 0;

	for (size_t i = 0; freeing->is_on_disk && i < json_array_size(devices); i++) {
		const char *device = json_string_value(json_array_get(devices, i));

		lock_device_parse(device ? device : "", number);
		writes += device_writes(number);
	}
	if (has_moved || !freeing->is_on_disk || writes != freeing->writes)
		freeing->give_up_at = give_up_time(freeing->run, now);
	freeing->writes = writes;
}

static void freeing_exited(uv_process_t *process, int64_t status, int signal)
{
	struct freeing *freeing = process->data;
	struct lock_run *run = freeing->run;

	uv_close((uv_handle_t *)process, freeing_closed);
	if (!run)
		return;
	while (steps_read(freeing))
		;
	/* The time for writers begins when they are first seen, for an unmount may have been long. */
	if (freeing->writers[0] && !run->writers[0])
		run->give_up_at = give_up_time(run, clock_now());
	memcpy(run->writers, freeing->writers, sizeof run->writers);
	run->freeing = NULL;
	if (status == 0 && signal == 0) {
		json_decref(run->devices);
		run->devices = NULL;
	}
	boot_timer_set(&run->again, mono_add_ms(clock_now(), run->devices ? AGAIN_MS : 0));
}

/* What is left of the lease, as --lease takes it. Without a lease there is no hurry. */
static uint32_t lease_left_ms(struct lockd *lockd)
{
	const mono_t until = lockd->options.cluster ? lockd_locks_of(lockd)->core.view.stop_by
						    : lockd_lease_until(lockd);
	const int64_t left_ms = mono_left_ms(clock_now(), until);

	if (left_ms <= 0 || left_ms > lockd->options.lease_ms)
		return lockd->options.lease_ms;
	return left_ms > WATCH_DEADLINE_MIN_MS ? (uint32_t)left_ms : WATCH_DEADLINE_MIN_MS;
}

static void freeing_begin(struct lock_run *run)
{
	char lease[32], *args[DEVICES_MAX + 4] = { "lockd", "--free", lease };
	uv_stdio_container_t stdio[4] = { { .flags = UV_IGNORE },
					  { .flags = UV_IGNORE },
					  { .flags = UV_INHERIT_FD, .data.fd = 2 },
					  { .flags = UV_INHERIT_FD } };
	const uv_process_options_t options = { .file = "/proc/self/exe",
					       .args = args,
					       .exit_cb = freeing_exited,
					       .stdio = stdio,
					       .stdio_count = 4 };
	struct freeing *freeing;
	int pair[2], rc;

	run->pause_ms = run->pause_ms < TELL_MS / 2 ? 2 * run->pause_ms + AGAIN_MS : TELL_MS;
	run->free_at = mono_add_ms(clock_now(), run->pause_ms);
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair))
		return;
	freeing = calloc(1, sizeof *freeing);
	if (!freeing)
		abort();
	for (size_t i = 0; i < json_array_size(run->devices) && i < DEVICES_MAX; i++)
		args[i + 3] = (char *)json_string_value(json_array_get(run->devices, i));
	snprintf(lease, sizeof lease, "--lease=%u", lease_left_ms(run->lockd));
	freeing->run = run;
	freeing->steps = pair[0];
	stdio[LOCK_DEVICE_STEPS_FD].data.fd = pair[1];
	freeing->process.data = freeing;
	run->freeing = freeing;
	rc = uv_spawn(&run->lockd->loop, &freeing->process, &options);
	close(pair[1]);
	if (rc == 0) {
		uv_unref((uv_handle_t *)&freeing->process);
		return;
	}
	uv_close((uv_handle_t *)&freeing->process, freeing_closed);
	run->freeing = NULL;
}

bool lock_run_is_stale(const struct lock_run *run)
{
	return run->is_stale || run->lockd->is_superseded;
}

/* S12: an unmount or a flush would write old pages over those of the machine that goes on. Only a reset keeps the
 * kernel from doing the same. */
static void devices_abandon(struct lock_run *run)
{
	daemon_log(DAEMON_FAULT,
		   "lock %s: its devices are left as they are, for their caches are stale; "
		   "reset this machine, and do not shut it down",
		   run->name);
	lockd_give_up(run->lockd, "it has stale caches of a lock's devices");
	json_decref(run->devices);
	run->devices = NULL;
}

/* ---- one look after the other ---- */

static void look_done(uv_work_t *work, int status)
{
	struct lock_run *run = work->data;
	mono_t now = clock_now();

	run->is_working = 0;
	if (run->is_freed) {
		run_drop(run);
		return;
	}
	if (run->is_over)
		return;
	if (status == 0 && !run->is_left && !run->devices && !run->is_awaited) {
		if (run->note_path)
			unlink(run->note_path);
		run->is_over = 1;
		run->over(run->context, NULL);
		return;
	}
	if (run->devices && !run->is_left && !run->freeing && lock_run_is_stale(run))
		devices_abandon(run);
	else if (!run->is_left && !run->freeing && !run->is_in_doubt && !lock_run_package(run) &&
		 mono_reached(now, run->free_at))
		freeing_begin(run);
	if (run->freeing)
		freeing_watch(run->freeing, now);
	/* The keeper has its own deadlines, and tells of them. */
	if (run->is_awaited && !run->is_left)
		run->tell_at = mono_add_ms(now, TELL_MS);
	if (run->has_inner)
		run->give_up_at = give_up_time(run, now);
	boot_timer_set(&run->again, mono_add_ms(now, AGAIN_MS));
	left_tell(run, now);
}

static void look_begin(struct lock_run *run)
{
	run->work.data = run;
	run->is_working = 1;
	run->is_awaited = lock_run_package(run) && !run->is_stopped && !lock_run_is_alone(run);
	if (lock_run_package(run) && !run->is_awaited && !lock_run_is_stale(run)) {
		json_decref(run->devices);
		run->devices = nullptr;
	}
	if (uv_queue_work(&run->lockd->loop, &run->work, look_run, look_done))
		abort();
}

static void again_fired(struct boot_timer *timer)
{
	struct lock_run *run = timer->data;

	if (!run->is_working && !run->is_freed)
		look_begin(run);
}

/* ---- from outside ---- */

/* lockd will kill this process in the end, so it must belong to the client. */
static int processes_know(struct lock_run *run, pid_t leader, pid_t client, struct err *err)
{
	struct process process = { 0 };

	run->client.pid = client;
	run->leader.pid = leader;
	if (process_look(client, &process) == 0) {
		run->client.start = process.start;
		if (process_look(leader, &process) == 0 && process.parent == client) {
			run->leader.start = process.start;
			return 0;
		}
	}
	return err_set(err, RC_CONFIG, "start it first",
		       "request: process %d is no child of process %d", (int)leader, (int)client);
}

static int group_know(struct lock_run *run, struct err *err)
{
	int rc = -ENOENT;

	if (!run->group[0])
		return 0;
	if (group_name_ok(run->group))
		rc = run->held = group_hold(run->group);
	if (rc >= 0)
		return 0;
	return err_set(err, RC_CONFIG, "see docs/internals/lockd-protocol.md",
		       rc == -EWOULDBLOCK ? "request: \"group\" is another lock's"
					  : "request: \"group\" is no control group of a lock");
}

static int devices_fit(const json_t *devices, struct err *err)
{
	if (json_dumpb(devices, NULL, 0, JSON_COMPACT) <= NOTE_DEVICES_BYTES)
		return 0;
	return err_set(err, RC_CONFIG, "name them by shorter paths",
		       "request: the paths of \"devices\" are too long: more than %d bytes",
		       NOTE_DEVICES_BYTES);
}

static int devices_know(struct lock_run *run, const json_t *devices, struct err *err)
{
	size_t count = json_array_size(devices);

	if (!devices)
		return 0;
	if (count == 0 || count > DEVICES_MAX)
		return err_set(err, RC_CONFIG, NULL, "request: \"devices\" are not 1 to %d paths",
			       DEVICES_MAX);
	run->devices = json_array();
	for (size_t i = 0; i < count; i++) {
		const char *path = json_string_value(json_array_get(devices, i));

		if (!path || path[0] != '/')
			return err_set(err, RC_CONFIG, NULL,
				       "request: \"devices\" are no absolute paths");
		if (json_array_append_new(run->devices, lock_device_json(path, err)))
			return err->rc;
	}
	return devices_fit(run->devices, err);
}

static struct lock_run *run_make(struct lockd *lockd, const char *name, const char *group,
				 lock_run_over *over, void *context)
{
	struct lock_run *run = calloc(1, sizeof *run);

	if (!run)
		abort();
	run->lockd = lockd;
	run->held = -1;
	run->over = over;
	run->context = context;
	snprintf(run->name, sizeof run->name, "%s", name);
	snprintf(run->group, sizeof run->group, "%s", group ? group : "");
	return run;
}

int lock_run_open(struct lockd *lockd, const struct lock_run_setup *setup, lock_run_over *over,
		  void *context, struct lock_run **opened, struct err *err)
{
	struct lock_run *run = run_make(lockd, setup->name, setup->group, over, context);
	int rc = group_know(run, err);

	if (rc == 0 && setup->leader)
		rc = processes_know(run, setup->leader, setup->client, err);
	if (rc == 0)
		rc = devices_know(run, setup->devices, err);
	if (rc == 0 && boot_timer_init(&run->again, &lockd->loop, again_fired, run))
		rc = err_set(err, RC_INTERNAL, "check the limit of open files", "no timer");
	if (rc) {
		run_drop(run);
		return rc;
	}
	run->has_timer = 1;
	*opened = run;
	return 0;
}

const json_t *lock_run_devices(const struct lock_run *run)
{
	return run->devices;
}

int lock_run_is_unwritten(const struct lock_run *run)
{
	return run && run->is_unwritten;
}

void lock_run_devices_renew(struct lock_run *run)
{
	for (size_t i = 0; i < json_array_size(run->devices); i++) {
		const char *before = json_string_value(json_array_get(run->devices, i));
		struct err ignored;
		json_t *device = lock_device_json(strchr(before, '/'), &ignored);

		/* Without its device the command does not begin. */
		if (device)
			json_array_set_new(run->devices, i, device);
	}
}

void lock_run_end(struct lock_run *run)
{
	const mono_t now = clock_now();

	if (run->is_over) {
		run->over(run->context, NULL);
		return;
	}
	if (run->is_working || !mono_is_never(run->again.armed))
		return; /* at it */
	run->tell_at = mono_add_ms(now, TELL_MS);
	run->give_up_at = give_up_time(run, now);
	look_begin(run);
}

void lock_run_stopped_set(struct lock_run *run)
{
	run->is_stopped = 1;
}

void lock_run_stale_set(struct lock_run *run)
{
	run->is_stale = 1;
}

void lock_run_doubt_set(struct lock_run *run, int is_in_doubt)
{
	run->is_in_doubt = is_in_doubt;
}

void lock_run_disown(struct lock_run *run)
{
	run->is_over = 1;
}

void lock_run_free(struct lock_run *run)
{
	if (!run)
		return;
	run->is_freed = 1;
	run_drop(run);
}

/* ---- what a former lockd has left ---- */

struct search {
	struct lockd *lockd;
	lock_run_found *found;
	lock_run_over *over;
	void *context;
	struct err *err;
	int rc;
};

/* A lockd that was killed a moment ago is waited for. */
static int group_hold_wait(const char *group)
{
	const mono_t until = mono_add_ms(clock_now(), ENDING_MS);
	int held;

	while ((held = group_hold(group)) == -EWOULDBLOCK && !mono_reached(clock_now(), until))
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	return held;
}

/* 0: it is held, and its timer is there. Else search->rc says why not, unless a keeper has just removed the group. */
static int run_take(struct search *search, struct lock_run *run)
{
	const struct lockd *lockd = search->lockd;

	run->held = group_hold_wait(run->group);
	if (run->held == -ENOENT)
		return RC_STATE;
	if (run->held == -EWOULDBLOCK)
		search->rc = err_set(search->err, RC_BUSY,
				     "stop it first, or give this one another --node",
				     "node %u of cluster \"%s\": another lockd of this machine "
				     "serves it, and holds locks",
				     lockd->options.node, lockd->super.cluster_name);
	else if (run->held < 0 ||
		 boot_timer_init(&run->again, &search->lockd->loop, again_fired, run))
		search->rc = err_set(search->err, RC_INTERNAL, "check the limit of open files",
				     "control group %s: cannot be taken over", run->group);
	else
		run->has_timer = 1;
	return search->rc;
}

/* S11: a lockd on other lock disks has left it. clusterd would take our word that nothing rests on its lease. */
static int orphan_end(struct lock_run *run, struct err *err)
{
	const mono_t until = mono_add_ms(clock_now(), ENDING_MS);

	run->held = group_hold_wait(run->group);
	if (run->held == -EWOULDBLOCK || run->held == -ENOENT)
		return 0;
	daemon_log(DAEMON_WARN, "lock %s: its command is being killed (it is of other lock disks)",
		   run->name);
	/* A lock that was taken inside it has its own turn. */
	while (!group_close(run->group) && group_kill(run->group) != GROUP_INNER) {
		if (mono_reached(clock_now(), until))
			return err_set(err, RC_STATE, "reset this machine",
				       "lock %s: its command does not end", run->name);
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	}
	/* S12: without the lock's disks nobody can tell whether a flush would do harm. */
	if (run->devices)
		return err_set(
			err, RC_STATE,
			"start lockd with the former lock disks, or reset this machine",
			"lock %s: was held on other lock disks, and its devices are not freed",
			run->name);
	group_remove(run->group);
	return 0;
}

static void group_found(const char *name, void *context)
{
	struct search *search = context;
	char text[GROUP_NOTE_BYTES];
	struct lock_note note = { 0 };
	struct lock_run *run;
	int rc, is_ours = -1;

	rc = search->rc ? -ENODATA : group_note_get(name, text, sizeof text);
	/* Its lock is not got yet, or released. */
	if (rc == -ENODATA || rc == -ENOENT)
		return;
	run = run_make(search->lockd, "", name, search->over, NULL);
	if (rc == 0)
		is_ours = note_read(text, run, &note);
	if (is_ours < 0)
		search->rc = err_set(
			search->err, RC_STATE, "reboot this machine, or see holdfast-lock(8)",
			"control group %s: its note cannot be read, so what runs in it "
			"may hold a lock of this node",
			name);
	if (is_ours == 0 && note.epoch && search->lockd->options.cluster)
		search->rc = orphan_end(run, search->err);
	if (is_ours == 1 && run_take(search, run) == 0)
		run->context = search->found(run, &note, search->context);
	if (!run->context)
		run_drop(run);
}

static void file_found(const char *path, const char *text, void *context)
{
	struct search *search = context;
	struct lock_run *run = run_make(search->lockd, "", NULL, search->over, NULL);
	struct lock_note note;

	run->note_path = strdup(path);
	run->has_timer = run->note_path && note_read(text, run, &note) == 1 &&
			 boot_timer_init(&run->again, &search->lockd->loop, again_fired, run) == 0;
	if (run->has_timer) {
		run->context = search->found(run, &note, search->context);
		return;
	}
	search->rc = err_set(search->err, RC_STATE, "end that command, and remove the file",
			     "%s: the command that it notes cannot be taken over", path);
	run_drop(run);
}

int lock_runs_find(struct lockd *lockd, lock_run_found *found, lock_run_over *over, void *context,
		   struct err *err)
{
	struct search search = { lockd, found, over, context, err, 0 };

	if (lock_notes_each(lockd, file_found, &search, err) || search.rc)
		return err->rc;
	/* Without the hierarchy of control groups, or without a former lockd, there is no group to find. */
	if (group_begin(err)) {
		if (group_is_known() && lockd_state_last(lockd)->incarnation)
			return err_set(
				err, err->rc, "run it as root, with the rights of its unit",
				"control groups: commands of former locks may still run, and "
				"cannot be seen");
		daemon_log(DAEMON_WARN, "%s; locks are for \"lock run --no-cgroup\" alone",
			   err->text);
		return 0;
	}
	if (group_each(group_found, &search) && search.rc == 0)
		return err_set(err, RC_INTERNAL, "check the limit of open files",
			       "control groups: what former locks have left cannot be seen");
	return search.rc;
}
