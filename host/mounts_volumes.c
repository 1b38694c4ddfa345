/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mounts_volumes.c - ends the containers that have one of the mounts as a volume. Caller: mounts.c.
 *
 * S11: without its volume a container would write into its own layer, and believe that it has stored that. So all its processes
 * count as users, and it loses no mount before they have been killed.
 *
 * A container is a mount namespace with another root than the machine. A volume stands on that root, or on a folder that takes
 * writes. The copy of a mount of the machine, on the same folder, is none: "-v /:/host" shows that.
 */
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "host/clock.h"
#include "host/mounts_parts.h"
#include "host/process.h"

enum { JUDGE_MS = 2000 }; /* for all; a user can make many mounts that hang */

/* The exit status of the child that judges. Any other says that it is no volume. */
enum { IS_VOLUME = 100 };

static int inode_find(const char *path, struct statx *found)
{
	return statx(AT_FDCWD, path, AT_STATX_DONT_SYNC, STATX_INO | STATX_MNT_ID, found) == 0 &&
	       found->stx_mask & STATX_MNT_ID;
}

static int inodes_equal(const struct statx *a, const struct statx *b)
{
	return a->stx_ino == b->stx_ino && a->stx_dev_major == b->stx_dev_major &&
	       a->stx_dev_minor == b->stx_dev_minor;
}

static const char *name_of(const struct mount *mount)
{
	return strrchr(mount->point, '/') + 1;
}

/* The folder that has its mount point. That becomes the current one. */
static int above_find(const struct mount *mount, int self, struct statx *above)
{
	const int fd = mounts_open(mount, self);

	if (fd >= 0)
		close(fd);
	return fd >= 0 && inode_find(".", above);
}

/* Would a write succeed in the folder that a mount covers? That has this name in the current folder. */
static int is_writable_below(const char *name)
{
	/* A clone has none of the mounts below. */
	const int bare = open_tree(AT_FDCWD, ".", OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);

	return bare >= 0 && faccessat(bare, name, W_OK, AT_SYMLINK_NOFOLLOW) == 0;
}

/* As the caller sees it, before its child enters another namespace. */
struct machine {
	int root;
	struct statx inode; /* of that */
	char space[TEXT_BYTES];
};

static int machine_find(struct machine *machine)
{
	*machine = (struct machine){ .root = open("/", O_PATH | O_CLOEXEC) };
	return inode_find("/", &machine->inode) &&
	       readlink("/proc/self/ns/mnt", machine->space, sizeof machine->space - 1) > 0;
}

/* Has the machine itself one of the mounts on that folder? */
static int is_machines_too(const struct mounts *mounts, const struct machine *machine,
			   const char *name, const struct statx *above, int self)
{
	struct statx found;

	if (fchdir(machine->root) || chroot("."))
		return 0;
	for (const struct mount *it = mounts->all; it < mounts->all + mounts->count; it++)
		if (strcmp(it->space.name, machine->space) == 0 && strcmp(name_of(it), name) == 0 &&
		    above_find(it, self, &found) && inodes_equal(&found, above))
			return 1;
	return 0;
}

/* In a child. A mount inside another of ours goes by that one. */
static int is_volume(const struct mounts *mounts, const struct mount *mount)
{
	struct machine machine;
	struct statx root, above;
	const int knows_machine = machine_find(&machine);
	const int self = mounts_space_enter(mount->space.pid);

	if (!knows_machine || !inode_find("/", &root) || inodes_equal(&root, &machine.inode) ||
	    !above_find(mount, self, &above) || mounts_get(mounts, (long)above.stx_mnt_id))
		return 0;
	return (above.stx_mnt_id == root.stx_mnt_id || is_writable_below(name_of(mount))) &&
	       !is_machines_too(mounts, &machine, name_of(mount), &above, self);
}

/* -1: not known. */
static int judge(const struct mounts *mounts, const struct mount *mount, mono_t until)
{
	const int left_ms = (int)mono_left_ms(clock_now(), until);
	const pid_t child = left_ms ? fork() : -1;

	if (child == 0)
		_exit(is_volume(mounts, mount) ? IS_VOLUME : 0);
	return child < 0 ? -1 : process_child_wait(child, left_ms);
}

void mounts_containers_end(struct mounts *mounts, int signal)
{
	const mono_t until = mono_add_ms(clock_now(), JUDGE_MS);
	char is_done[MOUNTS_MAX] = { 0 };

	for (size_t i = 0; i < mounts->count; i++) {
		const struct mount *mount = &mounts->all[i];
		const int verdict = is_done[i] || mount->parent || mount->space.pid == 1
					    ? 0
					    : judge(mounts, mount, until);

		if (verdict == IS_VOLUME && signal)
			mounts_space_signal(mount, "as a volume of its container", signal, 0);
		if (verdict != IS_VOLUME && verdict >= 0)
			continue;
		/* A killed process may hang in the kernel, but it writes no more. */
		for (size_t k = 0; k < mounts->count; k++)
			if (mounts->all[k].space.pid == mount->space.pid) {
				is_done[k] = 1;
				mounts->all[k].is_kept = signal != SIGKILL;
			}
	}
}
