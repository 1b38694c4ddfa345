/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * device_free.c - frees a block device and all that is stacked on it; see device_free.h.
 */
#include "host/device_free.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <libgen.h>
#include <limits.h>
#include <linux/dm-ioctl.h>
#include <linux/loop.h>
#include <linux/major.h>
#include <linux/raid/md_u.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "host/clock.h"
#include "host/daemon.h"
#include "host/file.h"
#include "host/loop_device.h"
#include "host/mapping.h"
#include "host/unmount.h"

constexpr int ROUND_MS = 100;
constexpr unsigned KILL_ROUNDS_MIN = 3; /* however slow the rounds are */
constexpr unsigned DEPTH_MAX = 8;
constexpr size_t SYSFS_PATH_BYTES = 512;

/* How far one target has come. */
struct progress {
	struct device_flow flow;
	mono_t claimers_kill_at; /* 0: they have had no SIGTERM yet */
	unsigned kill_rounds;
};

/* One round over the stack of devices on a target. */
struct round {
	struct unmount_state *state;
	const struct free_target *target;
	int claimers_signal; /* 0: none */
	bool has_found_mount, has_found_claim;
	unsigned depth;
};

/* ---- the devices on top of a device ---- */

static bool sysfs_read(const char *directory, const char *name, char *text, size_t size)
{
	char path[SYSFS_PATH_BYTES + 16];
	ssize_t got;

	snprintf(path, sizeof path, "%s/%s", directory, name);
	got = file_read_await(path, text, size);
	text[strcspn(text, "\n")] = '\0';
	return got > 0;
}

static void sysfs_find(const char *directory, const char *pattern, glob_t *found)
{
	char path[SYSFS_PATH_BYTES + 32];

	snprintf(path, sizeof path, "%s/%s", directory, pattern);
	*found = (glob_t){};
	files_find_await(path, found);
}

static bool array_stop(const char *number)
{
	char node[DEVICE_NODE_BYTES];
	const int fd = device_node(number, node) ? -1
						 : open(node, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	const bool is_stopped = fd >= 0 && ioctl(fd, STOP_ARRAY, nullptr) == 0;

	if (fd >= 0)
		close(fd);
	return is_stopped;
}

static void holder_remove(const struct round *round, const char *directory, const char *number)
{
	char name[DM_NAME_LEN];

	free_step_begin(round->state->options, FREE_STEP_DISK);
	if (sysfs_read(directory, "dm/name", name, sizeof name)) {
		if (mapping_remove(name))
			daemon_log(DAEMON_WARN, "volume %s: removed", name);
		else
			unmount_holder_note(round->state, "volume ", name);
	} else if (sysfs_read(directory, "md/level", name, sizeof name) && array_stop(number)) {
		daemon_log(DAEMON_WARN, "array %s: stopped", strrchr(directory, '/') + 1);
	} else {
		unmount_holder_note(round->state, "device ", strrchr(directory, '/') + 1);
	}
	free_step_begin(round->state->options, FREE_STEP_SEARCH);
}

static void stack_free(struct round *round, const char *directory);

/* Of the mappings at DIRECTORY/PATTERN, find the first whose name matches `wanted`. */
static bool mapping_find(const char *directory, const char *pattern, const char *wanted,
			 char name[DM_NAME_LEN], char number[DEVICE_NUMBER_BYTES])
{
	bool is_found = false;
	glob_t all;

	sysfs_find(directory, pattern, &all);
	for (size_t i = 0; i < all.gl_pathc && !is_found; i++)
		is_found = sysfs_read(all.gl_pathv[i], "dm/name", name, DM_NAME_LEN) &&
			   fnmatch(wanted, name, 0) == 0 &&
			   sysfs_read(all.gl_pathv[i], "dev", number, DEVICE_NUMBER_BYTES);
	globfree(&all);
	return is_found;
}

/* A snapshot of LVM stands on ORIGIN-real and on its own NAME-cow. Once removed, it would miss the
 * writes to its origin, so the origin goes first. During a merge the origin itself stands on both.
 * Returns false if the device is a snapshot whose origin is still there. */
static bool snapshot_origin_remove(struct round *round, const char *directory, const char *number)
{
	char real[DM_NAME_LEN], name[DM_NAME_LEN], found[DEVICE_NUMBER_BYTES], origin[64];

	if (!mapping_find(directory, "slaves/*", "*-cow", name, found) ||
	    !mapping_find(directory, "slaves/*", "*-real", real, found))
		return true;
	*strrchr(real, '-') = '\0';
	if (!mapping_find(directory, "slaves/*/holders/*", real, name, found) ||
	    strcmp(found, number) == 0)
		return true;
	snprintf(origin, sizeof origin, "/sys/dev/block/%s", found);
	stack_free(round, origin);
	holder_remove(round, origin, found);
	return access(origin, F_OK) != 0;
}

static void partitions_free(struct round *round, const char *directory)
{
	glob_t all;

	sysfs_find(directory, "*/partition", &all);
	for (size_t i = 0; i < all.gl_pathc; i++)
		stack_free(round, dirname(all.gl_pathv[i]));
	globfree(&all);
}

/* The partitions that kpartx has made stay, like those of the kernel. */
static void holders_free(struct round *round, const char *directory)
{
	char number[DEVICE_NUMBER_BYTES];
	glob_t all;

	sysfs_find(directory, "holders/*", &all);
	for (size_t i = 0; i < all.gl_pathc; i++) {
		const char *holder = all.gl_pathv[i];

		if (!sysfs_read(holder, "dev", number, sizeof number))
			continue;
		stack_free(round, holder);
		if (!device_is_mapped_partition(number) &&
		    snapshot_origin_remove(round, holder, number))
			holder_remove(round, holder, number);
	}
	globfree(&all);
}

/* The kernel detaches a loop device when its last user has closed it. */
static void loop_free(const char *name, int fd, void *context)
{
	struct round *round = context;
	char path[64];

	snprintf(path, sizeof path, "/sys/block/%s", name);
	stack_free(round, path);
	if (fd >= 0) {
		free_step_begin(round->state->options, FREE_STEP_DISK);
		ioctl(fd, LOOP_CLR_FD, 0);
		close(fd);
		free_step_begin(round->state->options, FREE_STEP_SEARCH);
	}
	snprintf(path, sizeof path, "/sys/block/%s/loop", name);
	if (access(path, F_OK) != 0)
		daemon_log(DAEMON_WARN, "loop device %s: detached", name);
	else
		unmount_holder_note(round->state, "loop device ", name);
}

/* ---- one device ---- */

/* True if something other than a device on top of it has claimed the device. */
static bool is_claimed(const struct free_options *options, const char *number)
{
	char node[DEVICE_NODE_BYTES];
	struct err ignored;
	bool is_busy;

	if (device_is_below_another(number) || device_node(number, node))
		return false;
	free_step_begin(options, FREE_STEP_DISK);
	is_busy = device_is_free(node, &ignored) == RC_BUSY;
	free_step_begin(options, FREE_STEP_SEARCH);
	return is_busy;
}

/* Unmount a device. If it is claimed without a mount, the holder is a detached mount or a process
 * such as fsck. /proc does not show O_EXCL, so then every process with the device open counts. */
static void users_free(struct round *round, const char *number)
{
	const struct free_target device = { .number = number, .point = round->target->point };
	char names[DEVICE_OPENERS_BYTES];

	if (unmount_round(round->state, &device)) {
		round->has_found_mount = true;
		return;
	}
	if (!round->state->signal || !is_claimed(round->state->options, number))
		return;
	unmount_detached_round(round->state, number);
	if (!device_openers_find(number, OPENERS_FOREIGN, names))
		return;
	round->has_found_claim = true;
	unmount_holder_note(round->state, "", names);
	if (round->claimers_signal)
		device_openers_signal(number, OPENERS_FOREIGN, round->claimers_signal);
}

/* Free what is stacked on the device of this directory in sysfs, from the top down. */
static void stack_free(struct round *round, const char *directory)
{
	char number[DEVICE_NUMBER_BYTES];

	if (round->depth == DEPTH_MAX)
		return;
	round->depth++;
	partitions_free(round, directory);
	holders_free(round, directory);
	if (sysfs_read(directory, "dev", number, sizeof number)) {
		device_loops_each(number, loop_free, round);
		users_free(round, number);
	} else if (round->depth == 1) {
		/* A disk that has vanished can still be mounted. */
		users_free(round, round->target->number);
	}
	round->depth--;
}

/* The proof. A loop device claims nothing, so it is looked for separately (S11).
 * Returns 0, RC_UNREACHABLE for a device that is missing or dead, or RC_BUSY. */
static int target_probe(const struct free_target *target, const struct free_options *options)
{
	char own_node[DEVICE_NODE_BYTES];
	const char *node = target->node ? target->node : own_node;
	struct err ignored;
	int rc;

	if (!target->node && device_node(target->number, own_node))
		return device_is_gone(target->number, 0) ? RC_UNREACHABLE : RC_BUSY;
	free_step_begin(options, FREE_STEP_DISK);
	rc = device_is_free(node, &ignored);
	free_step_begin(options, FREE_STEP_SEARCH);
	if ((rc && rc != RC_UNREACHABLE) || device_has_no_loop(node, target->number, &ignored))
		return RC_BUSY;
	return rc;
}

/* A claimer may be writing back its cache, so it gets signals only once the device is quiet. */
static int claimers_signal(const struct free_target *target, const struct progress *progress,
			   bool is_quiet)
{
	if (target->spares_claimers || !is_quiet)
		return 0;
	if (!progress->claimers_kill_at.ns)
		return SIGTERM;
	return mono_reached(clock_now(), progress->claimers_kill_at) ? SIGKILL : 0;
}

/* Returns true if the target is free. */
static bool target_round(struct unmount_state *state, const struct free_target *target,
			 struct progress *progress)
{
	struct round round = { .state = state, .target = target };
	char directory[64];
	bool is_quiet;
	int rc;

	if (target->origin) {
		progress->kill_rounds += state->signal == SIGKILL;
		return !unmount_round(state, target);
	}
	if (target_probe(target, state->options) == 0)
		return true;
	is_quiet = !device_still_writes(&progress->flow, target->number);
	round.claimers_signal = claimers_signal(target, progress, is_quiet);
	snprintf(directory, sizeof directory, "/sys/dev/block/%s", target->number);
	stack_free(&round, directory);
	if (round.has_found_claim && round.claimers_signal == SIGTERM)
		progress->claimers_kill_at = mono_add_ms(clock_now(), state->options->grace_ms);
	/* Only rounds that have tried everything count towards giving up. */
	if (state->signal == SIGKILL && is_quiet &&
	    (!round.has_found_claim || target->spares_claimers || round.claimers_signal == SIGKILL))
		progress->kill_rounds++;
	rc = target_probe(target, state->options);
	return rc == 0 || (rc == RC_UNREACHABLE && !round.has_found_mount);
}

static void busy_report(struct free_target *target, const char *holders)
{
	const char *name = target->point ? target->point : target->node;

	err_set(&target->err, RC_BUSY,
		holders[0] ? "end what uses it, or reset this machine"
			   : "look for an NFS export, overlay, swap file or mount namespace "
			     "without processes, or reset this machine",
		"%.100s: is still in use by %s", name ? name : target->number,
		holders[0] ? holders : "the kernel");
}

int device_free(struct free_target *targets, size_t count, const struct free_options *options)
{
	const mono_t give_up_at = mono_add_ms(clock_now(), options->limit_ms);
	struct progress *progress = calloc(count + 1, sizeof *progress);
	struct unmount_state state = { .options = options };
	mono_t kill_at = MONO_NEVER;
	bool is_busy, has_hope;

	if (!progress)
		abort();
	for (size_t i = 0; i < count; i++)
		targets[i].err.rc = RC_BUSY;
	/* The first round only unmounts. */
	for (;;) {
		is_busy = false;
		has_hope = mono_before(clock_now(), give_up_at);
		for (size_t i = 0; i < count; i++) {
			state.holders[0] = '\0';
			if (!targets[i].err.rc || target_round(&state, &targets[i], &progress[i])) {
				targets[i].err = (struct err){};
				continue;
			}
			busy_report(&targets[i], state.holders);
			is_busy = true;
			has_hope |= progress[i].kill_rounds < KILL_ROUNDS_MIN;
		}
		if (!is_busy || !has_hope)
			break;
		if (!state.signal) {
			state.signal = SIGTERM;
			kill_at = mono_add_ms(clock_now(), options->grace_ms);
			continue;
		}
		clock_sleep_until(mono_add_ms(clock_now(), ROUND_MS));
		if (mono_reached(clock_now(), kill_at))
			state.signal = SIGKILL;
	}
	free(state.places);
	free(progress);
	return is_busy ? RC_BUSY : 0;
}

/* ---- the flush ---- */

/* Returns 0 if the device is free, and is written or dead. */
static int device_write_out(const char *node, const char *number,
			    const struct free_options *options, struct err *err)
{
	enum device_death death = DEVICE_IN_DOUBT;
	char names[DEVICE_OPENERS_BYTES];

	if (device_has_no_loop(node, number, err))
		return err->rc;
	free_step_begin(options, FREE_STEP_DISK);
	/* If a process still has the device open, the kernel has not written its cache yet. */
	err->rc = device_is_free(node, err) ? err->rc : device_flush(node, err);
	if (err->rc == RC_UNREACHABLE) {
		free_step_begin(options, FREE_STEP_UNWRITTEN);
		death = device_write_off(node);
	}
	free_step_begin(options, FREE_STEP_SEARCH);
	if (death == DEVICE_IN_DOUBT ||
	    (death == DEVICE_OFFLINE && device_openers_find(number, OPENERS_ALL, names)))
		return err->rc;
	daemon_log(DAEMON_WARN, "%s: is dead, and counts as free; its last writes may be lost",
		   node);
	return err->rc = 0;
}

/* S5: what a process writes after the flush would reach the disk under the next holder. So the
 * flush counts only if there was no writer before it. */
int device_free_flush(const char *node, const char *number, const struct free_options *options,
		      char writers[DEVICE_OPENERS_BYTES], struct err *err)
{
	char names[DEVICE_OPENERS_BYTES];
	const bool has_writers = device_openers_find(number, OPENERS_WRITING, names);

	if (device_write_out(node, number, options, err) || !has_writers)
		return err->rc;
	memcpy(writers, names, sizeof names);
	return err_set(err, RC_STATE, "end that process", "%s: is open for writing in %s", node,
		       names);
}
