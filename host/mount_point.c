/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mount_point.c - see mount_point.h.
 */
#include "host/mount_point.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

/* After sys/mount.h, with which it would clash. */
#include <linux/fs.h>

#include "host/mounted.h"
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

int mount_point_seal_make(int has_file)
{
	const int context = fsopen("tmpfs", FSOPEN_CLOEXEC);
	int root = -1;

	if (context < 0)
		return -1;
	if (fsconfig(context, FSCONFIG_SET_STRING, "source", MOUNTED_SEAL, 0) == 0 &&
	    fsconfig(context, FSCONFIG_SET_STRING, "mode", "0", 0) == 0 &&
	    fsconfig(context, FSCONFIG_CMD_CREATE, NULL, NULL, 0) == 0)
		root = fsmount(context, FSMOUNT_CLOEXEC, 0);
	if (root >= 0 && ((has_file && mknodat(root, "file", S_IFREG, 0)) ||
			  fsconfig(context, FSCONFIG_SET_FLAG, "ro", NULL, 0) ||
			  fsconfig(context, FSCONFIG_CMD_RECONFIGURE, NULL, NULL, 0))) {
		close(root);
		root = -1;
	}
	close(context);
	return root;
}

/* The child of mount_point_replace() ends soon, so these functions close nothing. */

/* Returns the seal, or -1. */
static int seal_put(int folder)
{
	const int seal = mount_point_seal_make(0);

	return seal < 0 || move_mount(seal, "", folder, "",
				      MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH)
		       ? -1
		       : seal;
}

static void seal_take(int seal)
{
	char path[32];

	snprintf(path, sizeof path, "/proc/self/fd/%d", seal);
	umount2(path, MNT_DETACH);
}

struct replacement {
	int parent, old, fresh;
	const char *name, *fresh_name; /* in the parent */
	int moves_contents;
};

/* 0, or an errno. */
static int folders_swap(const struct replacement *it)
{
	const int was_immutable = immutable_set(it->old, 0) == 1;
	int error = 0;

	if ((it->moves_contents && entries_move(it->old, it->fresh)) ||
	    renameat(it->parent, it->fresh_name, it->parent, it->name))
		error = errno;
	if (error && it->moves_contents)
		entries_move(it->fresh, it->old);
	if (was_immutable)
		immutable_set(error ? it->old : it->fresh, 1);
	return error;
}

/* No immutable folder can be renamed, so seals cover both meanwhile (S11). Nor can a mount point of the caller's namespace,
 * so the swap is made in one that lacks the seals. It detaches that of the old folder. */
static int folders_swap_sealed(const struct replacement *it)
{
	const int home = open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC);
	int away, old_seal, fresh_seal, error;

	if (home < 0 || unshare(CLONE_NEWNS) || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) ||
	    (away = open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC)) < 0 ||
	    setns(home, CLONE_NEWNS))
		return folders_swap(it);
	/* Without a seal it goes on: the hidden copy would cost the node. */
	old_seal = seal_put(it->old);
	fresh_seal = seal_put(it->fresh);
	error = setns(away, CLONE_NEWNS) ? errno : folders_swap(it);
	if (setns(home, CLONE_NEWNS))
		return errno;
	if (error && old_seal >= 0)
		seal_take(old_seal);
	if (fresh_seal >= 0)
		seal_take(fresh_seal);
	return error;
}

/* Put the new folder `path` in the place of `name`. 0, or an errno. */
static int folder_replace(int parent, const char *name, const char *path, int moves_contents)
{
	const struct replacement it = { .parent = parent,
					.old = openat(parent, name, FOLDER_FLAGS),
					.fresh = open(path, FOLDER_FLAGS),
					.name = name,
					.fresh_name = strrchr(path, '/') + 1,
					.moves_contents = moves_contents };
	DIR *fresh = it.old < 0 || it.fresh < 0 ? NULL : fdopendir(it.fresh);
	int flags = 0;

	if (fresh && !is_fresh(fresh))
		return ESTALE;
	if (!fresh || attributes_copy(it.old, it.fresh))
		return errno;
	ioctl(it.old, FS_IOC_GETFLAGS, &flags);
	return flags & FS_IMMUTABLE_FL ? folders_swap_sealed(&it) : folders_swap(&it);
}

/* In a child, which may change its namespace. */
static int folder_replace_apart(int parent, const char *name, const char *path, int moves_contents)
{
	const pid_t child = fork();
	int status;

	if (child == 0)
		_exit(folder_replace(parent, name, path, moves_contents));
	if (child < 0 || waitpid(child, &status, 0) < 0)
		return -errno;
	return WIFEXITED(status) ? -WEXITSTATUS(status) : -EINTR;
}

static int close_at(int parent, const char *name)
{
	const int folder = openat(parent, name, FOLDER_FLAGS);

	if (folder < 0)
		return -1;
	immutable_set(folder, 1);
	return close(folder);
}

/* S11: the seal goes last. A copy of the parent's mount leads below it; only an unbindable one has none. */
void mount_point_mend(const char *point)
{
	int parent, is_closed;

	if (!mounted_has_seal(point))
		return;
	parent = open_tree(AT_FDCWD, dirname(strdupa(point)), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
	is_closed = parent >= 0 && close_at(parent, strrchr(point, '/') + 1) == 0;
	if (parent >= 0)
		close(parent);
	if (umount2(point, MNT_DETACH | UMOUNT_NOFOLLOW) == 0 && !is_closed)
		close_at(AT_FDCWD, point);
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
	rc = mkdtemp(path) ? folder_replace_apart(parent, name, path, moves_contents) : -errno;
	if (rc == -EINTR)
		mount_point_mend(point);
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
