/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_device_io.c - free a block device; see lock_device_io.h.
 */
#include "lockd/locks/lock_device_io.h"

#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <glob.h>
#include <inttypes.h>
#include <linux/dm-ioctl.h>
#include <linux/loop.h>
#include <linux/major.h>
#include <linux/raid/md_u.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "host/clock.h"
#include "host/device.h"
#include "host/device_openers.h"
#include "host/file.h"
#include "host/fuse.h"
#include "host/loop_device.h"
#include "host/mapping.h"
#include "host/mounts.h"
#include "host/process.h"
#include "lockd/daemon/lockd.h"

enum { GRACE_MAX_MS = 2000, FREE_MS = 10000, AGAIN_MS = 100, DEPTH_MAX = 8 };

/* Whom a try ends. Each includes those before it. */
enum reach {
	REACH_USERS,	/* of mounts */
	REACH_COMING,	/* MOUNTS_COMING */
	REACH_CLAIMERS, /* of a device without a mount, such as an fsck */
};

static void step_tell(char step)
{
	send(LOCK_DEVICE_STEPS_FD, &step, 1, MSG_NOSIGNAL);
}

/* ---- what stands on it ---- */

/* A line of a file of sysfs, without its end. */
static int line_read(const char *folder, const char *name, char *text, size_t size)
{
	char path[512];
	ssize_t got;

	snprintf(path, sizeof path, "%s/%s", folder, name);
	got = file_read_await(path, text, size);
	text[strcspn(text, "\n")] = '\0';
	return got > 0 ? 0 : -1;
}

static int array_stop(const char *name)
{
	char path[300];
	int fd, rc = -1;

	snprintf(path, sizeof path, "/dev/%s", name);
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd >= 0)
		rc = ioctl(fd, STOP_ARRAY, NULL);
	if (fd >= 0)
		close(fd);
	return rc;
}

/* `folder` is a holder's in sysfs, `name` the kernel's for it. */
static void holder_end(const char *folder, const char *name)
{
	char volume[DM_NAME_LEN], level[64];

	step_tell(LOCK_DEVICE_DISK);
	if (line_read(folder, "dm/name", volume, sizeof volume) == 0 && mapping_remove(volume))
		daemon_log(DAEMON_WARN, "volume %s: removed", volume);
	else if (line_read(folder, "md/level", level, sizeof level) == 0 && array_stop(name) == 0)
		daemon_log(DAEMON_WARN, "array %s: stopped", name);
	step_tell(LOCK_DEVICE_SEARCH);
}

static void device_try(const char *folder, int signal, enum reach reach, unsigned depth);

/* Of the mappings at FOLDER/BELOW, the first whose name matches. Returns whether there is one. */
static int mapping_find(const char *folder, const char *below, const char *pattern,
			char name[DM_NAME_LEN], char number[DEVICE_NUMBER_BYTES])
{
	char path[600];
	glob_t all = { 0 };
	int is_found = 0;

	snprintf(path, sizeof path, "%s/%s", folder, below);
	files_find_await(path, &all);
	for (size_t i = 0; i < all.gl_pathc && !is_found; i++)
		is_found = line_read(all.gl_pathv[i], "dm/name", name, DM_NAME_LEN) == 0 &&
			   fnmatch(pattern, name, 0) == 0 &&
			   line_read(all.gl_pathv[i], "dev", number, DEVICE_NUMBER_BYTES) == 0;
	globfree(&all);
	return is_found;
}

/* A snapshot of LVM stands on ORIGIN-real and on its own NAME-cow. Once removed, it would miss the writes to its origin.
 * So the origin ends first. Returns whether it is still there. During a merge the origin itself stands on both. */
static int origin_stays(const char *folder, const char *own, int signal, enum reach reach,
			unsigned depth)
{
	char real[DM_NAME_LEN], name[DM_NAME_LEN], number[DEVICE_NUMBER_BYTES], origin[64];

	if (!mapping_find(folder, "slaves/*", "*-cow", name, number) ||
	    !mapping_find(folder, "slaves/*", "*-real", real, number))
		return 0;
	*strrchr(real, '-') = '\0';
	if (!mapping_find(folder, "slaves/*/holders/*", real, name, number) ||
	    strcmp(number, own) == 0)
		return 0;
	snprintf(origin, sizeof origin, "/sys/dev/block/%s", number);
	device_try(origin, signal, reach, depth);
	holder_end(origin, name);
	return access(origin, F_OK) == 0;
}

/* Each entry of `folder` that has the file `mark`. */
static void inner_try(const char *folder, const char *mark, int signal, enum reach reach,
		      unsigned depth)
{
	DIR *open = depth < DEPTH_MAX ? opendir(folder) : NULL;
	const struct dirent *entry;

	while (open && (entry = readdir(open))) {
		char path[512], number[32];

		snprintf(path, sizeof path, "%s/%s", folder, entry->d_name);
		if (entry->d_name[0] == '.' || line_read(path, mark, number, sizeof number))
			continue;
		device_try(path, signal, reach, depth + 1);
		if (!device_is_mapped_partition(number) &&
		    !origin_stays(path, number, signal, reach, depth + 1))
			holder_end(path, entry->d_name);
	}
	if (open)
		closedir(open);
}

struct attempt {
	int signal;
	enum reach reach;
	unsigned depth;
};

/* The kernel detaches it when its last user has closed it. */
static void loop_try(const char *name, int fd, void *context)
{
	const struct attempt *attempt = context;
	char folder[64];

	snprintf(folder, sizeof folder, "/sys/block/%s", name);
	device_try(folder, attempt->signal, attempt->reach, attempt->depth);
	if (fd < 0)
		return;
	step_tell(LOCK_DEVICE_DISK);
	ioctl(fd, LOOP_CLR_FD, 0);
	close(fd);
	step_tell(LOCK_DEVICE_SEARCH);
	snprintf(folder, sizeof folder, "/sys/block/%s/loop", name);
	if (access(folder, F_OK) != 0)
		daemon_log(DAEMON_WARN, "loop device %s: detached", name);
}

/* By something other than a device above it. Without a node it may be. */
static int is_claimed(const char *number)
{
	char node[DEVICE_NODE_BYTES];
	struct err ignored;
	int is_busy;

	if (device_is_below_another(number))
		return 0;
	step_tell(LOCK_DEVICE_DISK);
	is_busy = device_node(number, node) || device_is_free(node, &ignored) == RC_BUSY;
	step_tell(LOCK_DEVICE_SEARCH);
	return is_busy;
}

static void device_try(const char *folder, int signal, enum reach reach, unsigned depth)
{
	struct attempt attempt = { signal, reach, depth + 1 };
	const enum mounts_search search = reach && signal == SIGKILL ? MOUNTS_COMING : MOUNTS_OPEN;
	char holders[300], number[32], name[48];

	/* Not by "dev": an NVMe controller has one too, and leads to its other disks. */
	inner_try(folder, "partition", signal, reach, depth);
	snprintf(holders, sizeof holders, "%.280s/holders", folder);
	inner_try(holders, "dev", signal, reach, depth);
	if (line_read(folder, "dev", number, sizeof number))
		return;
	if (depth < DEPTH_MAX)
		device_loops_each(number, loop_try, &attempt);
	if (mounts_end(number, NULL,
		       &(struct mounts_attempt){ .signal = signal, .search = search }) ||
	    !signal || !is_claimed(number))
		return;
	snprintf(name, sizeof name, "device %s", number);
	mounts_detached_end(number, name, signal, search);
	if (reach == REACH_CLAIMERS)
		mounts_claimers_end(number, name, signal, signal == SIGKILL);
}

/* ---- all of it ---- */

/* An unmount that survives SIGKILL may wait for the disk. Then this process waits too, and lockd sees it hang.
 * But the unmount may also wait for a user's own file system, and a user must not be able to make us hang. */
static void unmounts_wait(void)
{
	pid_t late, before = 0;

	while ((late = mounts_late())) {
		struct process process;

		/* One that computes does not hang. */
		if (late != before || (process_look(late, &process) == 0 && process.state == 'R'))
			step_tell(LOCK_DEVICE_DISK);
		if (late == before)
			fuse_abort_waiting();
		before = late;
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	}
	step_tell(LOCK_DEVICE_SEARCH);
}

/* 0: it is free, and written or dead. */
static int device_write_out(const char *path, const char *number, struct err *err)
{
	enum device_death death = DEVICE_IN_DOUBT;
	char names[DEVICE_OPENERS_BYTES];

	if (device_has_no_loop(path, number, err))
		return err->rc;
	step_tell(LOCK_DEVICE_DISK);
	/* If a process still has the device open, the kernel has not written its cache yet. */
	err->rc = device_is_free(path, err) ? err->rc : device_flush(path, err);
	if (err->rc == RC_UNREACHABLE) {
		step_tell(LOCK_DEVICE_UNWRITTEN);
		death = device_write_off(path);
	}
	step_tell(LOCK_DEVICE_SEARCH);
	if (death == DEVICE_IN_DOUBT ||
	    (death == DEVICE_OFFLINE && device_openers_find(number, OPENERS_ALL, names)))
		return err->rc;
	daemon_log(DAEMON_WARN, "%s: is dead, and counts as free; its last writes may be lost",
		   path);
	return err->rc = 0;
}

/* Of the last device that was refused for its writers; empty: none was. */
static char writers[DEVICE_OPENERS_BYTES];

/* S5: what a process writes after the flush would reach the disk under the next holder. So the
 * flush counts only if there was no writer before it. RC_STATE: there was one. */
static int device_finish(const char *path, const char *number, struct err *err)
{
	char names[DEVICE_OPENERS_BYTES];
	bool has_writers;

	/* The search is not repeated at each try to unmount. */
	step_tell(LOCK_DEVICE_DISK);
	if (device_is_free(path, err) == RC_BUSY) {
		step_tell(LOCK_DEVICE_SEARCH);
		return RC_BUSY;
	}
	step_tell(LOCK_DEVICE_SEARCH);
	has_writers = device_openers_find(number, OPENERS_WRITING, names);
	if (device_write_out(path, number, err) || !has_writers)
		return err->rc;
	memcpy(writers, names, sizeof writers);
	return err_set(err, RC_STATE, "end that process", "%s: is open for writing in %s", path,
		       names);
}

/* Like device_finish(), also when the path is gone. RC_BUSY only for a device that is known to be the lock's. */
static int device_check(const char *path, const char *number, uint64_t sequence, struct err *err)
{
	char found[DEVICE_NUMBER_BYTES], node[DEVICE_NODE_BYTES];

	if (device_number(path, found, err) == 0 && strcmp(number, found) == 0)
		return device_finish(path, number, err);
	if (device_node(number, node) == 0 && (device_finish(node, number, err) != RC_BUSY ||
					       (sequence && sequence == device_sequence(number))))
		return err->rc;
	return err_set(err, RC_STATE, "see lsblk, and free that device or restore the path",
		       "%s: no longer leads to device %s, which may be another disk now", path,
		       number);
}

/* One of the devices to free. Their list ends with one without a path. */
struct target {
	const char *path;
	char number[DEVICE_NUMBER_BYTES], folder[64];
	uint64_t sequence;
	struct device_flow flow;
	struct err err; /* RC_BUSY: it is still to be freed */
};

static void target_read(struct target *it, const char *device)
{
	it->sequence = lock_device_parse(device, it->number);
	it->path = strchr(device, '/') ?: device;
	if (it->path[0] != '/')
		err_set(&it->err, RC_CONFIG, NULL, "%s: is no absolute path", device);
	else if (access("/sys/dev/block", F_OK) != 0)
		err_set(&it->err, RC_UNREACHABLE, "mount sysfs", "%s: its users cannot be seen",
			it->path);
	else if (it->number[0] || device_number(it->path, it->number, &it->err) == 0)
		it->err.rc = RC_BUSY;
	snprintf(it->folder, sizeof it->folder, "/sys/dev/block/%s", it->number);
}

/* Returns whether one is still busy. */
static int targets_check(struct target *all)
{
	int is_busy = 0;

	for (struct target *it = all; it->path; it++) {
		if (it->err.rc != RC_BUSY)
			continue;
		/* A device that has vanished takes no writes. */
		if (access(it->folder, F_OK) != 0)
			it->err.rc = 0;
		else if (device_check(it->path, it->number, it->sequence, &it->err) == RC_BUSY)
			err_set(&it->err, RC_BUSY, "end what uses it, or reset this machine",
				"%s: is still in use", it->path);
		is_busy |= it->err.rc == RC_BUSY;
	}
	return is_busy;
}

static int targets_still_write(struct target *all)
{
	int still_writes = 0;

	for (struct target *it = all; it->path; it++)
		still_writes |= it->err.rc == RC_BUSY && device_still_writes(&it->flow, it->number);
	return still_writes;
}

static void targets_try(const struct target *all, int signal, enum reach reach)
{
	for (const struct target *it = all; it->path; it++)
		if (it->err.rc == RC_BUSY)
			device_try(it->folder, signal, reach, 0);
}

static void claimers_try(struct target *all, uint32_t grace_ms)
{
	targets_try(all, SIGTERM, REACH_CLAIMERS);
	mounts_searches_await();
	clock_sleep_until(mono_add_ms(clock_now(), grace_ms / 2));
	targets_try(all, SIGKILL, REACH_CLAIMERS);
	mounts_searches_await();
	clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	unmounts_wait();
	targets_check(all);
}

/* Each step is taken on all devices together, so that their times do not add up. */
static void targets_free(struct target *all, uint32_t grace_ms)
{
	const mono_t begin = clock_now(), kill_at = mono_add_ms(begin, grace_ms);
	int signal = 0, was_asked = 0, deep = 0, awaited = 0;

	do {
		const mono_t now = clock_now();

		/* However slow the steps are, the last one is taken. A slow search may be of an earlier step, so
		 * another may follow it, and then the unmount. */
		if (!targets_still_write(all) && deep &&
		    mono_reached(now, mono_add_ms(begin, FREE_MS)) &&
		    (awaited++ == 2 || !mounts_searches_await())) {
			unmounts_wait();
			if (targets_check(all))
				claimers_try(all, grace_ms);
			return;
		}
		deep = signal == SIGKILL && mono_reached(now, mono_add_ms(kill_at, grace_ms));
		targets_try(all, signal, deep ? REACH_COMING : REACH_USERS);
		clock_sleep_until(mono_add_ms(now, AGAIN_MS));
		signal = !was_asked ? SIGTERM : mono_reached(now, kill_at) ? SIGKILL : 0;
		was_asked = 1;
	} while (targets_check(all));
}

/* The path leads to another device than at the grant. The command may have used that one too (S11). But it
 * may as well be somebody else's disk, so its users are waited for, and not ended. */
static void successor_check(const char *path, const char *number, struct err *err)
{
	char found[DEVICE_NUMBER_BYTES];
	struct err ignored;

	if (device_number(path, found, &ignored) == 0 && strcmp(found, number) != 0 &&
	    device_finish(path, found, err) == RC_BUSY)
		err_set(err, RC_STATE,
			"see lsblk; if it is the lock's disk, run lockd --free on it",
			"%s: is in use, and is another device than %s now", path, number);
}

json_t *lock_device_json(const char *path, struct err *err)
{
	char number[DEVICE_NUMBER_BYTES];
	json_t *device;

	if (device_number(path, number, err))
		return NULL;
	device = json_sprintf("%s@%" PRIu64 ":%s", number, device_sequence(number), path);
	if (!device)
		abort();
	return device;
}

uint64_t lock_device_parse(const char *device, char number[DEVICE_NUMBER_BYTES])
{
	const int length = (int)strcspn(device, "@/"), has_sequence = device[length] == '@';

	snprintf(number, DEVICE_NUMBER_BYTES, "%.*s", has_sequence || !length ? length : length - 1,
		 device);
	return has_sequence ? strtoull(device + length + 1, NULL, 10) : 0;
}

int lock_devices_free(char *const *devices, uint32_t lease_ms)
{
	const uint32_t grace_ms = lease_ms / 4 < GRACE_MAX_MS ? lease_ms / 4 : GRACE_MAX_MS;
	const struct sched_param plain = { 0 };
	struct target *all;
	size_t count = 0;
	int status = 0;

	/* The next lockd may give the device to another command. */
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	/* lockd's own priority is for the heartbeat. */
	sched_setscheduler(0, SCHED_OTHER, &plain);
	while (devices[count])
		count++;
	all = calloc(count + 1, sizeof *all);
	if (!all)
		abort();
	for (size_t i = 0; i < count; i++)
		target_read(&all[i], devices[i]);
	if (targets_check(all))
		targets_free(all, grace_ms);
	for (struct target *it = all; it->path; it++) {
		struct err *err = &it->err;

		if (err->rc == 0)
			successor_check(it->path, it->number, err);
		if (err->rc == 0)
			continue;
		daemon_log(DAEMON_FAULT, "%s%s%s", err->text, err->next[0] ? "; " : "", err->next);
		status = 1;
	}
	if (writers[0]) {
		step_tell(LOCK_DEVICE_WRITERS);
		send(LOCK_DEVICE_STEPS_FD, writers, strlen(writers), MSG_NOSIGNAL);
	}
	free(all);
	return status;
}
