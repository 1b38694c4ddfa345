/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mount_point.c - see mount_point.h.
 */
#include "host/mount_point.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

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

/* The owner of the folder above can swap ours for another. None with contents may change its owner. */
static int is_fresh(DIR *folder)
{
	struct stat st;
	int entries = 0;

	if (fstat(dirfd(folder), &st) || st.st_uid != geteuid() || st.st_mode & (S_IRWXG | S_IRWXO))
		return 0;
	while (entries <= 2 && readdir(folder))
		entries++;
	return entries == 2;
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
