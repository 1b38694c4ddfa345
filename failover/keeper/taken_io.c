/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * taken_io.c - the mark of a file system, and the end of its mounts; see taken_io.h.
 */
#include "failover/keeper/taken_io.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <libgen.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/path.h"
#include "failover/client/folder_io.h"
#include "failover/keeper/storage.h"
#include "host/clock.h"
#include "host/group.h"
#include "host/loop_device.h"
#include "host/mount_point.h"
#include "host/mounts.h"

enum {
	AGAIN_MS = 100,
	GRACE_ROUNDS = 10,	/* between SIGTERM and SIGKILL */
	KILL_ROUNDS = 30,	/* for each try */
	PLAIN_ROUNDS = 5,	/* the first of them, without a barrier */
	SUSPICIOUS_ROUNDS = 10, /* the last of all */
	DETACHED_ROUNDS = 5,	/* the last of those */
	HURRY_MS = 15000,
};

/* ---- the mark ---- */

#define NO_BTRFS "-"

int taken_parse(struct taken *taken)
{
	char *rest = taken->text, *device;
	int used = 0;

	device = strsep(&rest, "\n");
	taken->number = strsep(&device, " ");
	taken->sequence = device ? strtoull(device, &device, 10) : 0;
	taken->origin = device ? strtoull(device, &device, 10) : 0;
	taken->fuse = device ? strtoul(device, &device, 10) : NO_FUSE;
	if (!device || sscanf(device, "%39s %23s %n", taken->btrfs, taken->shown, &used) != 2)
		taken->btrfs[0] = taken->shown[0] = '\0';
	if (strcmp(taken->btrfs, NO_BTRFS) == 0)
		taken->btrfs[0] = '\0';
	taken->incarnation = used ? strtoull(device + used, NULL, 10) : 0;
	taken->former = NULL;
	/* S11: after btrfs replace the marked device is free, and proves nothing. */
	if (taken->number[0] && btrfs_has_left(taken->btrfs, taken->number, taken->successor)) {
		taken->former = taken->number;
		taken->number = taken->successor;
		taken->sequence = device_sequence(taken->number);
	}
	taken->source = strsep(&rest, "\n");
	taken->point = rest;
	return rest != NULL;
}

int taken_read(const struct keeper *keeper, const struct resource *resource, struct taken *taken)
{
	storage_marked(keeper, resource, taken->text, sizeof taken->text);
	return taken_parse(taken);
}

int taken_btrfs_lasts(const struct taken *taken)
{
	return taken->incarnation && taken->incarnation == btrfs_incarnation(taken->btrfs);
}

static int has_anonymous_number(const struct taken *taken)
{
	return taken->shown[0] && !taken->btrfs[0];
}

int taken_is_remade(const struct taken *taken, const struct mounted *mounted)
{
	return has_anonymous_number(taken) && strcmp(mounted->number, taken->shown) != 0;
}

const char *taken_number_shown(const struct taken *taken)
{
	return taken_btrfs_lasts(taken) ? taken->shown : taken->number;
}

int taken_write(const struct keeper *keeper, const struct resource *resource, const char *number,
		const struct mounted *mounted, const char *source, const char *point,
		struct err *err)
{
	char mark[3 * PATH_MAX], id[BTRFS_ID_BYTES], shown[96] = "";
	int fuse = NO_FUSE;

	if (mounted && mounted->is_fuse)
		fuse = mounted_is_of(mounted, number) ? FUSE_OF_DEVICE : FUSE_ANONYMOUS;
	btrfs_find(mounted && !number[0] ? mounted->btrfs : number, id);
	if (id[0] && mounted && (!number[0] || mounted_is_of(mounted, number)))
		snprintf(shown, sizeof shown, " %s %s %llu", id, mounted->number,
			 (unsigned long long)btrfs_incarnation(id));
	else if (mounted && mounted->is_anonymous)
		snprintf(shown, sizeof shown, " " NO_BTRFS " %s", mounted->number);
	snprintf(mark, sizeof mark, "%s %llu %llu %d%s\n%s\n%s", number,
		 number[0] ? (unsigned long long)device_sequence(number) : 0,
		 mounted ? (unsigned long long)mounted->origin : 0, fuse, shown, source, point);
	return storage_mark(keeper, resource, mark, err);
}

/* The rules across packages compare the paths as they are written, and a link leads past them. */
static int others_check(const struct keeper *keeper, const char *point, int is_inner,
			struct err *err)
{
	char pattern[PATH_MAX], text[PATH_MAX];
	glob_t marks;
	int rc = 0;

	if (glob(keeper_path(pattern, "*", "taken.[0-9]*"), 0, NULL, &marks))
		return 0;
	for (size_t i = 0; rc == 0 && i < marks.gl_pathc; i++) {
		const ssize_t got = readlink(marks.gl_pathv[i], text, sizeof text - 1);
		const char *other = basename(dirname(marks.gl_pathv[i])), *its;

		text[got > 0 ? got : 0] = '\0';
		its = strrchr(text, '\n');
		if (its && *++its == '/' &&
		    (is_inner ? path_is_below(its, point) : path_is_below(point, its)) &&
		    !package_runs_with(keeper->package, other))
			rc = err_set(err, RC_UNSUPPORTED,
				     "let it depend on that package, with same_node",
				     "%.200s: %s %.200s of package %s, whose stop would %s", point,
				     is_inner ? "contains" : "lies in", its, other,
				     is_inner ? "miss its copy" : "end it");
	}
	globfree(&marks);
	return rc;
}

int taken_outer_check(const struct keeper *keeper, const char *point, struct err *err)
{
	return others_check(keeper, point, 0, err);
}

int taken_inner_check(const struct keeper *keeper, const char *point, struct err *err)
{
	return others_check(keeper, point, 1, err);
}

/* S11: the name may be a link that is gone, or leads elsewhere by now. The number stays while a mount has the device. */
int taken_may_be_used(const struct taken *taken)
{
	char number[DEVICE_NUMBER_BYTES], node[DEVICE_NODE_BYTES];
	struct err ignored;

	if (device_number(taken->source, number, &ignored) == 0 &&
	    strcmp(number, taken->number) == 0)
		return device_may_be_used(taken->source, &ignored) != 0;
	if (!taken->number[0] || device_is_gone(taken->number, taken->sequence))
		return 0;
	return device_node(taken->number, node) != 0 || device_may_be_used(node, &ignored);
}

/* S12: whoever mounts may follow a name to another disk than the one that was checked. FUSE and its like show no disk, and
 * a mount that only reads may go through a loop device. */
static int is_other_disk(const struct taken *taken, const struct mounted *mounted)
{
	return taken->number[0] && mounted->is_writable &&
	       (mounted->btrfs[0] || strncmp(mounted->number, "0:", 2) != 0) &&
	       !mounted_is_of(mounted, taken->number);
}

/* S12: the origin does not tell one btrfs from another. */
static int is_other_btrfs(const struct taken *taken, const struct mounted *mounted)
{
	char id[BTRFS_ID_BYTES];

	if (taken_btrfs_lasts(taken))
		return strcmp(mounted->number, taken->shown) != 0;
	/* Without a name it may be the package's, if that is mounted at all. */
	if (!mounted->btrfs[0])
		return taken->btrfs[0] && !btrfs_incarnation(taken->btrfs);
	if (taken->number[0])
		return !mounted_is_of(mounted, taken->number);
	btrfs_find(mounted->btrfs, id);
	return taken->btrfs[0] && strcmp(id, taken->btrfs) != 0;
}

int taken_is(const struct taken *taken, const struct mounted *mounted)
{
	const uint64_t sequence = taken->sequence ? device_sequence(taken->number) : 0;

	if (!taken->origin)
		return !is_other_disk(taken, mounted);
	if (sequence && sequence != taken->sequence)
		return 0;
	return mounted_origin_is(mounted->origin, taken->origin) && !is_other_btrfs(taken, mounted);
}

/* ---- its end ---- */

const struct mounted *taken_find(const struct taken *taken, const struct mounted *stack,
				 size_t count)
{
	while (count--)
		if (taken_is(taken, &stack[count]))
			return &stack[count];
	return NULL;
}

/* S11: without a device nothing tells of the copies in private mount namespaces, so they are looked for. */
static int copies_end(const struct taken *taken, const struct mounts_attempt *attempt)
{
	const struct mounts_only only = { .point = taken->point, .origin = taken->origin };
	const char *number = has_anonymous_number(taken) ? taken->shown : taken_number_shown(taken);

	if (taken->btrfs[0] && !btrfs_incarnation(taken->btrfs))
		return 0;
	return taken->has_copies && only.origin && mounts_end(number, &only, attempt) > 0;
}

/* Who is ended, of those who have the device itself open. */
enum claimers { CLAIMERS_NONE, CLAIMERS_WRITING, CLAIMERS_ALL };

/* UNSEEN: its device is in use, and no mount table tells why. */
enum remains { REMAINS_NONE, REMAINS_MOUNTS, REMAINS_UNSEEN };

/* Try once to end its mounts. Returns what there was to end. */
static enum remains remains_end(const struct taken *taken, const struct mounts_attempt *attempt,
				enum claimers claimers)
{
	struct mounted stack[MOUNTED_MAX];
	const struct mounted *own = taken_find(taken, stack, mounted_at(taken->point, stack));

	if (taken_may_be_used(taken)) {
		const struct mounts_only overlays = { .point = taken->point, .is_layer = 1 };

		if (mounts_end(taken_number_shown(taken), NULL, attempt))
			return REMAINS_MOUNTS;
		if (attempt->signal) {
			mounts_end("", &overlays, attempt);
			mounts_detached_end(taken->number, taken->point, attempt->signal,
					    attempt->search);
			/* An admin's fsck claims the device. A daemon of FUSE still writes its cache. */
			if (taken->fuse == NO_FUSE && claimers && taken_may_be_used(taken))
				mounts_claimers_end(taken->number, taken->source, attempt->signal,
						    claimers == CLAIMERS_ALL);
		}
		return REMAINS_UNSEEN;
	}
	if (own && !taken->is_device_only)
		mounts_end(own->number,
			   &(struct mounts_only){ .point = taken->point, .origin = own->origin },
			   attempt);
	else if (!copies_end(taken, attempt))
		return REMAINS_NONE;
	return REMAINS_MOUNTS;
}

int taken_copies_detach(const struct taken *taken)
{
	struct mounted stack[MOUNTED_MAX];
	int rc;

	if (mounted_at(taken->point, stack))
		return 0;
	if (taken->has_no_folder)
		return 1;
	rc = mount_point_replace(taken->point, !file_system_is_exposed(taken->point));
	if (rc)
		keeper_say(
			"%s: cannot be made anew, to detach it in other mount namespaces: %s; %s",
			taken->point, strerror(-rc),
			rc == -EBUSY ? "see findmnt for a copy on another path, and unmount it"
				     : "keep it empty, and the folder above it writable");
	else
		keeper_say("%s: made anew, to detach it in other mount namespaces", taken->point);
	return 1;
}

static int has_spared;

/* The sandbox of another package has a copy of each mount. It is killed only if that copy cannot be detached. */
static int is_of_package(pid_t pid)
{
	const int is_inside = group_is_inside(pid);

	has_spared |= is_inside;
	return is_inside;
}

/* S11: a loop device claims nothing. lockd ends those on guarded disks. */
static int loop_check(const struct keeper *keeper, const struct taken *taken, struct err *err)
{
	char node[DEVICE_NODE_BYTES];

	if (!taken->number[0] || device_is_gone(taken->number, taken->sequence) ||
	    device_node(taken->number, node) || storage_is_guarded(keeper, node))
		return 0;
	return device_loop_check(node, LOOPS_WRITABLE, err);
}

/* Rounds are slow among many processes, and the call has a deadline. So the last ones come by the clock too. */
static uint64_t round_next(uint64_t round, uint64_t rounds, mono_t *hurry_at, int still_writes,
			   enum remains remains)
{
	const uint64_t suspicious = rounds - SUSPICIOUS_ROUNDS, detached = rounds - DETACHED_ROUNDS;

	if (mounts_late()) {
		*hurry_at = mono_add_ms(clock_now(), HURRY_MS);
		return round;
	}
	if (round <= GRACE_ROUNDS + PLAIN_ROUNDS || round >= detached)
		return round + 1;
	/* Without a mount a daemon may be writing back. With one, the writer may be the hidden user who is to be found. */
	if (still_writes && (remains != REMAINS_MOUNTS || round + 1 == detached))
		return round;
	return round < suspicious && mono_reached(clock_now(), *hurry_at) ? suspicious : round + 1;
}

int taken_end(const struct keeper *keeper, const struct taken *taken, struct err *err)
{
	const uint64_t rounds = GRACE_ROUNDS +
				KILL_ROUNDS * ((uint64_t)keeper->package->umount_retries + 1);
	struct mounts_attempt attempt = { .signal = SIGTERM,
					  .search = MOUNTS_OPEN,
					  .bare = taken->point,
					  .is_spared = is_of_package };
	const int log = log_open(O_WRONLY);
	mono_t hurry_at = mono_add_ms(clock_now(), HURRY_MS);
	enum claimers claimers = CLAIMERS_WRITING;
	struct device_flow flow = { 0 };
	int still_writes = 0;
	enum remains remains;

	/* mounts_end() tells there whom it ends. */
	dup2(log, STDERR_FILENO);
	close(log);
	for (uint64_t round = 0;
	     (remains = remains_end(taken, &attempt, claimers)) || loop_check(keeper, taken, err);
	     round = round_next(round, rounds, &hurry_at, still_writes, remains)) {
		if (round == rounds)
			return err_set(err, RC_BUSY,
				       "see whether its disk answers; look for a mount above it, "
				       "and an NFS export, overlay, loop device or swap file on it",
				       "%.200s: stays in use", taken->point);
		attempt.signal = round < GRACE_ROUNDS ? 0 : SIGKILL;
		still_writes = keeper->may_wait && device_still_writes(&flow, taken->number);
		claimers = round + DETACHED_ROUNDS >= rounds ? CLAIMERS_ALL
			   : still_writes		     ? CLAIMERS_NONE
							     : CLAIMERS_WRITING;
		/* A mount that stays costs the whole node (S10), so in the end a suspicion is enough. */
		if (round + SUSPICIOUS_ROUNDS >= rounds)
			attempt.search = MOUNTS_HIDDEN;
		else if (attempt.signal)
			attempt.search = round < GRACE_ROUNDS + PLAIN_ROUNDS ? MOUNTS_MAPPED
									     : MOUNTS_COMING;
		if (round + SUSPICIOUS_ROUNDS == rounds || round + DETACHED_ROUNDS == rounds)
			mounts_searches_await();
		if (attempt.search == MOUNTS_HIDDEN || (has_spared && taken_copies_detach(taken))) {
			attempt.is_spared = NULL;
			has_spared = 0;
		}
		if (round + DETACHED_ROUNDS == rounds)
			taken_copies_detach(taken);
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	}
	return 0;
}
