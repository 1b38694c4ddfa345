/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mount_point.c - see mount_point.h.
 */
#include "host/mount_point.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

/* After sys/mount.h, with which it would clash. */
#include <linux/fs.h>

#include "host/trust.h"

enum { FOLDER_FLAGS = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC };

/* Returns whether it was immutable before, or -errno. */
static int immutable_set(int folder, int is_immutable)
{
	int before, after;

	if (ioctl(folder, FS_IOC_GETFLAGS, &before))
		return -errno;
	after = is_immutable ? before | FS_IMMUTABLE_FL : before & ~FS_IMMUTABLE_FL;
	if (after != before && ioctl(folder, FS_IOC_SETFLAGS, &after))
		return -errno;
	return (before & FS_IMMUTABLE_FL) != 0;
}

int mount_point_close(int folder)
{
	const int fd = openat(folder, ".", FOLDER_FLAGS);
	const int rc = fd < 0 ? -errno : immutable_set(fd, 1);

	if (fd >= 0)
		close(fd);
	return rc < 0 ? rc : 0;
}

/* With . and .., and at most 3. */
static int entries_count(DIR *folder)
{
	int entries = 0;

	while (entries <= 2 && readdir(folder))
		entries++;
	return entries;
}

int mount_point_is_empty(int folder)
{
	const int fd = openat(folder, ".", FOLDER_FLAGS);
	DIR *entries = fd < 0 ? NULL : fdopendir(fd);
	const int is_empty = !entries || entries_count(entries) <= 2;

	if (entries)
		closedir(entries);
	else if (fd >= 0)
		close(fd);
	return is_empty;
}

/* The owner of the folder above can swap ours for another. None with contents may change its owner. */
static int is_fresh(DIR *folder)
{
	struct stat st;

	if (fstat(dirfd(folder), &st) || st.st_uid != geteuid() || st.st_mode & (S_IRWXG | S_IRWXO))
		return 0;
	return entries_count(folder) == 2;
}

/* 0, or -1 with errno. */
static int attributes_copy(int from, int to)
{
	static char names[XATTR_LIST_MAX], value[XATTR_SIZE_MAX];
	const ssize_t length = flistxattr(from, names, sizeof names);
	struct stat st;

	if ((length < 0 && errno != ENOTSUP) || fstat(from, &st))
		return -1;
	/* It may have inherited these. */
	fremovexattr(to, "system.posix_acl_access");
	fremovexattr(to, "system.posix_acl_default");
	for (const char *name = names; name - names < length; name += strlen(name) + 1) {
		const ssize_t size = fgetxattr(from, name, value, sizeof value);

		if (size < 0 || fsetxattr(to, name, value, (size_t)size, 0))
			return -1;
	}
	return fchown(to, st.st_uid, st.st_gid) || fchmod(to, st.st_mode & 07777) ? -1 : fsync(to);
}

/* 0, or -1 with errno. It goes on after an error. */
static int entries_move(int from, int to)
{
	const int fd = openat(from, ".", FOLDER_FLAGS);
	DIR *folder = fd < 0 ? NULL : fdopendir(fd);
	const struct dirent *it;
	int error = folder ? 0 : errno;

	while (folder && (it = readdir(folder)))
		if (strcmp(it->d_name, ".") != 0 && strcmp(it->d_name, "..") != 0 &&
		    renameat2(from, it->d_name, to, it->d_name, RENAME_NOREPLACE))
			error = errno;
	if (folder)
		closedir(folder);
	else if (fd >= 0)
		close(fd);
	errno = error;
	return error ? -1 : 0;
}

/* Put the new folder `path` in the place of `name`. */
static int folder_replace(int parent, const char *name, const char *path, int moves_contents)
{
	const int old = openat(parent, name, FOLDER_FLAGS);
	const int fd = old < 0 ? -1 : open(path, FOLDER_FLAGS);
	DIR *fresh = fd < 0 ? NULL : fdopendir(fd);
	const int was_immutable = fresh && immutable_set(old, 0) == 1;
	int rc = 0;

	if (fresh && !is_fresh(fresh))
		rc = -ESTALE;
	else if (!fresh || attributes_copy(old, fd) || (moves_contents && entries_move(old, fd)) ||
		 renameat(AT_FDCWD, path, parent, name))
		rc = -errno;
	if (rc && rc != -ESTALE && fresh && moves_contents)
		entries_move(fd, old);
	if (was_immutable)
		immutable_set(rc ? old : fd, 1);
	if (fresh)
		closedir(fresh);
	else if (fd >= 0)
		close(fd);
	if (old >= 0)
		close(old);
	return rc;
}

int mount_point_replace(const char *point, int moves_contents)
{
	const char *name;
	char path[PATH_MAX];
	struct err ignored;
	int rc, parent = trust_parent_open(point, 0, NULL, &name, &ignored);

	if (parent < 0)
		return -errno;
	snprintf(path, sizeof path, "/proc/self/fd/%d/.holdfast-XXXXXX", parent);
	rc = mkdtemp(path) ? folder_replace(parent, name, path, moves_contents) : -errno;
	if (rc)
		rmdir(path);
	close(parent);
	return rc;
}

/* ---- bind mounts ---- */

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

int mount_bind_begin(struct mount_bind *bind, const char *point, int is_slave)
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
		mount_bind_end(bind, 0);
	}
	return rc;
}

int mount_bind_end(struct mount_bind *bind, int keeps)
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
