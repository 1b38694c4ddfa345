/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mounts_seal.c - puts a seal beneath a mount: an empty file system that takes no writes. Caller: mounts_volumes.c.
 *
 * An unmount uncovers a folder. Whoever goes on writing there believes that he has stored that (S11). A mount that is made after
 * the unmount would come too late, so the seal goes beneath first. Debian 12's kernel has no MOVE_MOUNT_BENEATH.
 * But a mount that arrives by propagation is put beneath one that is there (Linux 4.11):
 *
 *	1. A child makes the parent mount shared, and clones it without its mounts. So the clone is a peer.
 *	2. In a namespace of its own it mounts the seal on that folder of the clone.
 *	3. It leaves that namespace, whose end unmounts nothing elsewhere. Then the parent is as it was.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "host/mount_point.h"
#include "host/mounts_parts.h"
#include "host/process.h"

enum { SEAL_MS = 2000 };

/* The child ends soon, so these functions close nothing. */

static int folder_clone(void)
{
	return open_tree(AT_FDCWD, ".", OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
}

static int attach(int tree, int folder, const char *name)
{
	return move_mount(tree, "", folder, name, MOVE_MOUNT_F_EMPTY_PATH);
}

/* Older kernels clone only what is attached, and mount only on that. So this needs a namespace of its own. */
static int seal_make(int is_folder)
{
	const int root = mount_point_seal_make(!is_folder);

	if (root < 0 || attach(root, AT_FDCWD, "/"))
		return -1;
	return open_tree(root, is_folder ? "." : "file", OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
}

/* Step 2. 0, or an errno. */
static int seal_propagate(int peer, const char *name, int is_folder)
{
	int seal;

	if (peer < 0 || unshare(CLONE_NEWNS) || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) ||
	    (seal = seal_make(is_folder)) < 0 || attach(peer, AT_FDCWD, "/") ||
	    attach(seal, peer, name))
		return errno;
	return 0;
}

/* Of the mount that has this folder. The kernel takes that only at the root of a mount. 0, or -1. */
static int propagation_set(int folder, unsigned long type)
{
	int rc = fchdir(folder);

	for (int depth = 0; rc == 0 && mount(NULL, ".", NULL, type, NULL); depth++)
		rc = errno == EINVAL && depth < PATH_MAX ? chdir("..") : -1;
	return rc ?: fchdir(folder);
}

static int seal_here(const struct mount *it, const struct footing *footing)
{
	const char *name = strrchr(it->point, '/') + 1;
	const int self = mounts_space_enter(it->space.pid);
	const int space = openat(self, "ns/mnt", O_RDONLY | O_CLOEXEC);
	struct statx found;
	int folder, clone, error;

	if (mounts_open(it, self) < 0)
		return ESTALE;
	if (space < 0 || (folder = open(".", O_PATH | O_CLOEXEC)) < 0)
		return errno;
	/* No path leads to a parent that it covers. */
	if (mounts_id_of(folder, self) != footing->parent)
		return footing->is_stacked ? EINVAL : ESTALE;
	if ((clone = folder_clone()) < 0 ||
	    statx(clone, name, AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT, STATX_TYPE, &found))
		return errno;
	if (found.stx_attributes & STATX_ATTR_IMMUTABLE)
		return EALREADY;
	if (!footing->is_shared && propagation_set(folder, MS_SHARED))
		return errno;
	error = seal_propagate(folder_clone(), name, S_ISDIR(found.stx_mode));
	if (!footing->is_shared && setns(space, CLONE_NEWNS) == 0)
		propagation_set(folder, footing->is_reached ? MS_SLAVE : MS_PRIVATE);
	return error;
}

int mounts_seal(const struct mount *mount, const struct footing *footing)
{
	const pid_t child = fork();
	int error;

	if (child == 0)
		_exit(seal_here(mount, footing));
	error = child < 0 ? errno : process_child_wait(child, SEAL_MS);
	return error < 0 ? ETIMEDOUT : error;
}
