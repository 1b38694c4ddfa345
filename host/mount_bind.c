/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mount_bind.c - see mount_bind.h.
 */
#include "host/mount_bind.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

/* 1, 0, or -ENOSYS if the kernel does not tell. */
static int is_mount(const char *point)
{
	struct statx st;

	if (statx(AT_FDCWD, point, AT_NO_AUTOMOUNT | AT_STATX_DONT_SYNC, 0, &st))
		return 0;
	if (!(st.stx_attributes_mask & STATX_ATTR_MOUNT_ROOT))
		return -ENOSYS;
	return (st.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

static void bind_forget(struct mount_bind *bind)
{
	if (bind->space >= 0)
		close(bind->space);
	if (bind->root >= 0)
		close(bind->root);
	bind->space = bind->root = -1;
}

int mount_bind_begin(struct mount_bind *bind, const char *point, bool is_slave)
{
	int rc = point ? is_mount(point) : 1;

	*bind = (struct mount_bind){
		.point = point, .is_slave = is_slave, .space = -1, .root = -1
	};
	if (rc)
		return rc < 0 ? rc : 0;
	bind->space = open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC);
	bind->root = open("/", O_PATH | O_CLOEXEC);
	if (bind->space < 0 || bind->root < 0 || unshare(CLONE_NEWNS)) {
		rc = -errno;
		bind_forget(bind);
	} else if (mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL)) {
		rc = -errno;
		mount_bind_end(bind, false);
	}
	return rc;
}

int mount_bind_end(struct mount_bind *bind, bool keeps)
{
	int tree = -1, rc = 0;

	if (bind->space < 0)
		return 0;
	if (keeps && is_mount(bind->point)) {
		if (bind->is_slave || !mount(NULL, bind->point, NULL, MS_REC | MS_PRIVATE, NULL))
			tree = open_tree(AT_FDCWD, bind->point,
					 OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE);
		rc = tree < 0 ? -errno : 0;
	}
	/* S1: what it does from here on would not reach the machine. */
	if (setns(bind->space, CLONE_NEWNS) || fchdir(bind->root) || chroot("."))
		abort();
	if (tree >= 0 && move_mount(tree, "", AT_FDCWD, bind->point,
				    MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_SYMLINKS))
		rc = -errno;
	if (tree >= 0)
		close(tree);
	bind_forget(bind);
	return rc;
}
