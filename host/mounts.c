/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mounts.c - finds the mounts of a device in all namespaces, and unmounts them; see mounts.h.
 */
#include "host/mounts_parts.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/nsfs.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "host/btrfs.h"
#include "host/clock.h"
#include "host/daemon.h"
#include "host/file.h"
#include "host/fuse.h"
#include "host/mounted.h"
#include "host/process.h"

enum {
	READS_MAX = 4, /* of one mount table */
	UNMOUNT_MS = 2000,
	BARRIER_MAX_MS = 2 * BARRIER_SEARCH_MS,
};

/* ---- /proc ---- */

long mounts_number_read(int folder, const char *path, const char *name)
{
	char text[1024];
	const char *at;
	ssize_t got;
	int fd = openat(folder, path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return -1;
	got = read(fd, text, sizeof text - 1);
	close(fd);
	text[got > 0 ? got : 0] = '\0';
	at = strstr(text, name);
	return at ? strtol(at + strlen(name), NULL, 10) : -1;
}

static long mount_id_read(int folder, const char *fdinfo)
{
	return mounts_number_read(folder, fdinfo, "mnt_id:");
}

long mounts_id_of(int fd, int self)
{
	char fdinfo[32];

	snprintf(fdinfo, sizeof fdinfo, "fdinfo/%d", fd);
	return mount_id_read(self, fdinfo);
}

/* ---- what is mounted ---- */

static int source_is(const char *rest, const char *number)
{
	char device[DEVICE_NUMBER_BYTES];

	return mounted_btrfs_device(rest, device) && btrfs_is_same(device, number);
}

const struct mount *mounts_get(const struct mounts *mounts, long id)
{
	for (size_t i = 0; i < mounts->count; i++)
		if (mounts->all[i].id == id)
			return &mounts->all[i];
	return NULL;
}

static int is_meant(const struct mounts *mounts, char *const words[5], const char *rest)
{
	const struct mounts_only *only = mounts->only;

	if ((mounts->number[0] || !only) && strcmp(words[2], mounts->number) != 0 &&
	    !source_is(rest, mounts->number))
		return 0;
	if (only && only->is_layer)
		return strcmp(words[4], "/") != 0 && mounted_has_layer(rest, only->point);
	return !only || (strcmp(words[4], only->point) == 0 &&
			 mounted_origin_is(mounted_origin(words[2], words[3], rest), only->origin));
}

void mounts_append(struct mounts *mounts, const struct mount *mount)
{
	if (mounts->count == MOUNTS_MAX || mounts_get(mounts, mount->id))
		return;
	mounts->all[mounts->count] = *mount;
	if (!(mounts->all[mounts->count++].point = strdup(mount->point)))
		abort();
}

/* A sandbox hides a folder by a cover, as for InaccessiblePaths=. The unmount of the master takes its copy from under that.
 * The first that is found may be the last that is left, so its cover goes. */
static int is_cover_to_keep(const struct mounts *mounts, const struct mount *parent,
			    const char *point)
{
	return parent != mounts->all && parent->is_slave && !parent->parent &&
	       strcmp(parent->point, point) == 0;
}

static void mount_add(struct mounts *mounts, const struct space *space,
		      const struct mounted_row *row)
{
	const int is_slave = mounted_row_field(row, " master:") != 0;
	const struct mount *parent = NULL;

	if (mounts->count == MOUNTS_MAX)
		return;
	if (!is_meant(mounts, row->words, row->rest)) {
		parent = mounts_get(mounts, strtol(row->words[1], NULL, 10));
		if (!parent || parent->space.pid != space->pid ||
		    is_cover_to_keep(mounts, parent, row->words[4]))
			return;
	}
	mounts_append(mounts, &(struct mount){ .id = strtol(row->words[0], NULL, 10),
					       .space = *space,
					       .point = row->words[4],
					       .parent = parent,
					       .is_slave = is_slave,
					       .group = mounted_row_field(row, " shared:") });
}

/* Returns how many mounts its process sees, of any device. */
static size_t space_read(struct mounts *mounts, const struct space *space)
{
	FILE *file = mounts_table_open(space->pid);
	struct mounted_row row = { 0 };
	size_t count = 0;

	/* Other errors say that the process has ended, or is not ours to see. */
	mounts->unread += !file && (errno == EMFILE || errno == ENFILE || errno == ENOMEM ||
				    errno == EAGAIN);
	/* A mount that was moved can be listed before its parent. */
	for (int i = 0; file && i < READS_MAX; i++) {
		const size_t known = mounts->count;

		for (count = 0; mounted_row_next(file, &row); count++)
			mount_add(mounts, space, &row);
		if (mounts->count == known || fseek(file, 0, SEEK_SET))
			break;
	}
	free(row.line);
	if (file)
		fclose(file);
	return count;
}

static void space_look(const struct space *space, void *context)
{
	struct mounts *mounts = context;

	for (size_t i = 0; i < mounts->spaces_count; i++)
		if (strcmp(mounts->spaces[i].name, space->name) == 0)
			return;
	/* A kernel thread, or a process whose root is detached, may see no mount: then the next process is asked. */
	if (space_read(mounts, space) > 0 && mounts->spaces_count < SPACES_MAX)
		mounts->spaces[mounts->spaces_count++] = *space;
}

/* These come first. A child that enters a namespace sees only what covers its root, and they may see more. */
static void whole_space_look(const struct space *space, void *context)
{
	if (!mounts_is_in_chroot(space->pid))
		space_look(space, context);
}

static void mounts_free(struct mounts *mounts)
{
	for (size_t i = 0; i < mounts->count; i++)
		free(mounts->all[i].point);
	mounts->count = 0;
}

/* As this process sees it. The kernel gives the id of a mount that has gone to the next one. */
static int is_still_there(const struct mounts *mounts, const struct mount *mount, pid_t pid)
{
	static struct mounts now;
	int found;

	if (mount->tied_below)
		return mounts_tied_is_there(mount, pid);
	now.number = mounts->number;
	now.only = mounts->only;
	space_read(&now, &(struct space){ .pid = pid });
	found = mounts_get(&now, mount->id) != NULL;
	mounts_free(&now);
	return found;
}

/* With these arguments the kernel asks no server. */
static int is_on(const struct mounts *mounts, const char *fdinfo)
{
	const char *info = strstr(fdinfo, "info/");
	char path[64], found[DEVICE_NUMBER_BYTES] = "";
	struct statx file;

	snprintf(path, sizeof path, "%.*s%s", (int)(info - fdinfo), fdinfo, info + 4);
	if (statx(AT_FDCWD, path, AT_STATX_DONT_SYNC | AT_NO_AUTOMOUNT, STATX_TYPE, &file))
		return 0;
	if (!mounts->is_node)
		snprintf(found, sizeof found, "%u:%u", file.stx_dev_major, file.stx_dev_minor);
	else if (S_ISBLK(file.stx_mode))
		snprintf(found, sizeof found, "%u:%u", file.stx_rdev_major, file.stx_rdev_minor);
	return strcmp(found, mounts->number) == 0;
}

/* The link of a descriptor has its permissions. Who takes a daemon's name gains nothing but a stop that fails. */
static int only_watches(const struct mounts *mounts, pid_t pid, const char *fdinfo)
{
	char path[64], name[32];
	struct stat link;

	snprintf(path, sizeof path, "/proc/%d/fd%s", (int)pid, strrchr(fdinfo, '/'));
	if (mounts->spares_readers && (lstat(path, &link) || !(link.st_mode & S_IWUSR)))
		return 1;
	snprintf(path, sizeof path, "/proc/%d/comm", (int)pid);
	return file_read(path, name, sizeof name) <= 0 || strcmp(name, "lockd\n") == 0 ||
	       strcmp(name, "multipathd\n") == 0;
}

int mounts_have(const struct mounts *mounts, pid_t pid, const char *fdinfo)
{
	const struct mount *mount = mounts_get(mounts, mount_id_read(AT_FDCWD, fdinfo));

	if (mounts->detached)
		return is_on(mounts, fdinfo) &&
		       !(mounts->spares_daemons && only_watches(mounts, pid, fdinfo));
	return mount && (is_still_there(mounts, mount, mount->space.pid) ||
			 is_still_there(mounts, mount, pid));
}

/* ---- unmounting ---- */

static int becomes_readable(int fd, int ms)
{
	return poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, ms) == 1;
}

/* The path is walked by hand, because RestrictSUIDSGID= of lockd's unit forbids openat2(). */
int mounts_open(const struct mount *mount, int self)
{
	char name[NAME_MAX + 1];
	int fd = open("/", O_PATH | O_CLOEXEC);

	for (const char *rest = mount->point; fd >= 0 && *rest == '/';) {
		const int length = (int)strcspn(++rest, "/"), failed = fchdir(fd);

		close(fd);
		snprintf(name, sizeof name, "%.*s", length, rest);
		fd = failed ? -1 : open(name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
		rest += length;
	}
	if (fd < 0 || mounts_id_of(fd, self) == mount->id)
		return fd;
	close(fd);
	return -1;
}

/* Does its file system end with this search? */
static int is_of_device(const struct mounts *mounts, const struct mount *mount)
{
	return !mount->parent && !mount->tied_below && !mounts->only;
}

/* After "mount --rbind /dev POINT/dev", the machine's /dev/pts would go with POINT/dev/pts, and a barrier would cover /dev.
 * The mount of `only` may be such a bind itself. */
static int has_foreign_peers(const struct mounts *mounts, const struct mount *mount)
{
	return !is_of_device(mounts, mount) && mount->group;
}

/* Note the mounts whose group has a member there that is to stay. One that is tied to ours goes with it.
 * Returns 0 if the table cannot be read. */
static int peers_note(const struct mounts *mounts, pid_t pid, mono_t until,
		      char is_noted[MOUNTS_MAX])
{
	FILE *file = mounts_table_open(pid);
	struct mounted_row row = { 0 };

	if (!file)
		return errno == ENOENT || errno == ESRCH || errno == EINVAL;
	while (mounted_row_next(file, &row)) {
		const long group = mounted_row_field(&row, " shared:");
		const long id = strtol(row.words[0], NULL, 10);

		if (!group || mounts_get(mounts, id))
			continue;
		for (size_t i = 0; i < mounts->count; i++)
			if (mounts->all[i].group == group && !is_noted[i])
				is_noted[i] = mono_reached(clock_now(), until) ||
					      !mounts_are_tied(&mounts->all[i], pid, id);
	}
	free(row.line);
	fclose(file);
	return 1;
}

/* Where all peers end anyway, the unmounts must propagate. Nothing else reaches the copies that a sandbox of systemd keeps
 * under its root. */
static void peers_judge(struct mounts *mounts)
{
	const mono_t until = mono_add_ms(clock_now(), ROUND_MS);
	char is_noted[MOUNTS_MAX] = { 0 };
	int is_needed = 0;

	for (size_t i = 0; i < mounts->count; i++)
		is_needed |= has_foreign_peers(mounts, &mounts->all[i]);
	if (!is_needed || mounts->unread || !peers_note(mounts, getpid(), until, is_noted))
		return;
	for (size_t i = 0; i < mounts->spaces_count; i++)
		if (!peers_note(mounts, mounts->spaces[i].pid, until, is_noted))
			return;
	/* Parents come first. What lies below a foreign peer is tied to ours, and is to stay all the same. */
	for (size_t i = 0; i < mounts->count; i++) {
		const struct mount *parent = mounts->all[i].parent;

		if (!is_noted[i] && !(parent && has_foreign_peers(mounts, parent)))
			mounts->all[i].group = 0;
	}
}

/* Stop propagation from a mount. One that is covered is reached through its parent. 0, or -1. */
static int propagation_stop(const struct mount *from, int self)
{
	char path[32];
	int fd = -1, rc;

	for (; from && fd < 0; from = from->parent)
		fd = mounts_open(from, self);
	if (fd < 0)
		return -1;
	snprintf(path, sizeof path, "fd/%d", fd);
	rc = fchdir(self) ? -1 : mount(NULL, path, NULL, MS_REC | MS_PRIVATE, NULL);
	close(fd);
	return rc;
}

/* Never lazily: nobody could find the users of a detached mount. */
static int unmount_here(const struct mounts *mounts, const struct mount *mount, int self)
{
	const struct mount *parent = mount->parent;
	int fd;

	if (parent && has_foreign_peers(mounts, parent) && propagation_stop(parent, self))
		return ESTALE;
	fd = mounts_open(mount, self);
	if (fd < 0)
		return ESTALE;
	/* Unmounted while frozen it would keep its device, and nobody would have a path to thaw it by. */
	if (is_of_device(mounts, mount))
		mounted_thaw(fd);
	if (is_of_device(mounts, mount))
		btrfs_upkeep_cancel(fd, mount->point);
	/* The descriptor would keep it busy. */
	close(fd);
	return umount2(strrchr(mount->point, '/') + 1, UMOUNT_NOFOLLOW) ? errno : 0;
}

static pid_t late[MOUNTS_MAX];
static size_t late_count;

pid_t mounts_late(void)
{
	while (late_count && waitpid(late[late_count - 1], NULL, WNOHANG) != 0)
		late_count--;
	return late_count ? late[late_count - 1] : 0;
}

/* `child`: what fork() has returned. 0, an errno, or -1 if it is late. ESTALE: the path does not lead to the mount now. */
static int unmount_await(pid_t child)
{
	const int error = child < 0 ? EAGAIN : process_child_wait(child, UNMOUNT_MS);

	if (error < 0 && late_count < MOUNTS_MAX)
		late[late_count++] = child;
	return error;
}

int mounts_unmount(const struct mounts *mounts, const struct mount *mount)
{
	const pid_t child = fork();

	if (child == 0)
		_exit(unmount_here(mounts, mount, mounts_space_enter(mount->space.pid)));
	return unmount_await(child);
}

/* ---- the barrier ---- */

/* The child. It sends a byte to `caller` when the barrier stands, and goes on when that socket is shut. */
static int barrier_hold(const struct mounts *mounts, const struct mount *mount, int connection,
			int caller)
{
	const int self = mounts_space_enter(mount->space.pid);
	char path[32];
	int fd, barrier;

	if (has_foreign_peers(mounts, mount) && propagation_stop(mount, self))
		return EBUSY;
	/* By descriptors alone: a user may own a folder on the path. */
	fd = mounts_open(mount, self);
	if (fd < 0)
		return EBUSY;
	barrier = fuse_silent_make(connection, fchdir(fd) == 0 || errno != ENOTDIR);
	if (fchdir(self) ||
	    move_mount(barrier, "", fd, "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH))
		return EBUSY;
	close(fd);
	/* The caller wakes the sleepers, for the unmount may take long. */
	close(connection);
	send(caller, "", 1, MSG_NOSIGNAL);
	becomes_readable(caller, BARRIER_MAX_MS);
	snprintf(path, sizeof path, "fd/%d", barrier);
	return umount2(path, MNT_DETACH) ? EBUSY : unmount_here(mounts, mount, self);
}

static int has_mount_below(const struct mounts *mounts, const struct mount *mount)
{
	for (size_t i = 0; i < mounts->count; i++)
		if (mounts->all[i].parent == mount && mounts->all[i].error)
			return 1;
	return 0;
}

/* `is_again`: a barrier has been in vain before. */
static int unmount_barred(const struct mounts *mounts, const struct mount *mount,
			  enum mounts_search search, int is_again)
{
	int pair[2], connection, error, stands;
	pid_t child;
	char byte;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair))
		return EBUSY;
	connection = open("/dev/fuse", O_RDWR | O_CLOEXEC);
	child = fork();
	if (child == 0) {
		close(pair[0]);
		_exit(barrier_hold(mounts, mount, connection, pair[1]));
	}
	close(pair[1]);
	stands = becomes_readable(pair[0], UNMOUNT_MS) && read(pair[0], &byte, 1) == 1;
	if (!is_again)
		daemon_log(DAEMON_WARN, "%s: stays busy; new users %s kept out", mount->point,
			   stands ? "are" : "cannot be");
	if (stands)
		mounts_users_drain(mounts, search, child);
	shutdown(pair[0], SHUT_RDWR);
	close(pair[0]);
	error = unmount_await(child);
	if (connection >= 0)
		close(connection);
	return error;
}

/* ---- locked mounts ---- */

/* Does its namespace belong to a user namespace below ours? Only there are mounts locked. EINVAL alone does not
 * prove it: the owner of the folder above can swap the mount point for a plain folder. */
static int may_be_locked(const struct mount *mount)
{
	struct stat theirs, ours;
	char path[64];
	int space, owner, differs;

	snprintf(path, sizeof path, "/proc/%d/ns/mnt", (int)mount->space.pid);
	space = open(path, O_RDONLY | O_CLOEXEC);
	if (space < 0)
		return 0;
	owner = ioctl(space, NS_GET_USERNS);
	close(space);
	if (owner < 0)
		return 0;
	differs = fstat(owner, &theirs) == 0 && stat("/proc/self/ns/user", &ours) == 0 &&
		  theirs.st_ino != ours.st_ino;
	close(owner);
	return differs;
}

/* ---- all of it ---- */

/* Barriers that were in vain are followed by a pause of their length. So slow searches do not multiply the time of a stop. */
static mono_t pause_end;

/* A locked mount goes only when the processes of its namespace end.
 * A tied one goes with the other once both are idle, locked or not. So its sandbox has more time. */
static int needs_space_end(const struct mounts *mounts, const struct mount *mount,
			   const struct mounts_attempt *attempt)
{
	return mount->error == EINVAL && attempt->signal == SIGKILL &&
	       (!mount->tied_below || attempt->search == MOUNTS_HIDDEN) && may_be_locked(mount) &&
	       is_still_there(mounts, mount, mount->space.pid) &&
	       !(attempt->is_spared && attempt->is_spared(mount->space.pid));
}

/* Try each from this index on, once. Returns whether one has stayed. */
static int unmount_each(struct mounts *mounts, size_t from, const struct mounts_attempt *attempt,
			int may_bar)
{
	const mono_t until = mono_add_ms(clock_now(), ROUND_MS);
	const struct mount *locked[MOUNTS_MAX];
	size_t locked_count = 0;
	int has_stayed = 0;

	/* The last is on top of the others. */
	for (size_t i = mounts->count; i-- > from;) {
		struct mount *mount = &mounts->all[i];
		const mono_t begin = clock_now();

		mount->error = mount->is_kept || mono_reached(begin, until)
				       ? ETIMEDOUT
				       : mounts_unmount(mounts, mount);
		if (mount->error == EBUSY && may_bar && !has_mount_below(mounts, mount)) {
			mount->error = unmount_barred(mounts, mount, attempt->search,
						      pause_end.ns != 0);
			if (mount->error)
				pause_end = mono_add_ms(clock_now(),
							mono_left_ms(begin, clock_now()));
		}
		if (mount->error == 0)
			daemon_log(DAEMON_WARN, "%s: unmounted", mount->point);
		else if (needs_space_end(mounts, mount, attempt))
			locked[locked_count++] = mount;
		has_stayed |= mount->error != 0;
	}
	mounts_spaces_signal(locked, locked_count, "locked in its namespace", SIGKILL, 1);
	return has_stayed;
}

static void mounts_find(struct mounts *mounts, const char *number, const struct mounts_only *only)
{
	*mounts = (struct mounts){ .number = number, .only = only };
	mounts_spaces_each(whole_space_look, mounts);
	mounts_spaces_each(space_look, mounts);
	peers_judge(mounts);
}

int mounts_need_isolation(const char *number, const struct mounts_only *only)
{
	static struct mounts mounts;
	int is_needed = 0;

	mounts_find(&mounts, number, only);
	for (size_t i = 0; i < mounts.count; i++)
		is_needed |= mounts.all[i].parent &&
			     has_foreign_peers(&mounts, mounts.all[i].parent);
	is_needed |= mounts.unread > 0;
	mounts_free(&mounts);
	return is_needed;
}

size_t mounts_end(const char *number, const struct mounts_only *only,
		  const struct mounts_attempt *attempt)
{
	static struct mounts mounts;
	const int may_bar = attempt->search >= MOUNTS_COMING &&
			    mono_reached(clock_now(), pause_end);
	size_t found;

	mounts_find(&mounts, number, only);
	mounts_volumes_secure(&mounts, attempt);
	if (unmount_each(&mounts, 0, attempt, may_bar) && attempt->signal) {
		const size_t first_tied = mounts.count;

		mounts_tied_add(&mounts);
		unmount_each(&mounts, first_tied, attempt, may_bar);
		mounts_users_end(&mounts, attempt->signal, attempt->search);
	}
	found = mounts.count + mounts.unread + !mounts.spaces_count;
	mounts_free(&mounts);
	return found;
}

void mounts_detached_end(const char *number, const char *point, int signal,
			 enum mounts_search search)
{
	mounts_users_end(&(struct mounts){ .number = number, .detached = point }, signal, search);
}

void mounts_openers_end(const char *number, const char *node, int signal)
{
	mounts_users_end(&(struct mounts){ .number = number, .detached = node, .is_node = 1 },
			 signal, MOUNTS_OPEN);
}

void mounts_claimers_end(const char *number, const char *node, int signal, int ends_readers)
{
	const struct mounts it = { .number = number,
				   .detached = node,
				   .is_node = 1,
				   .spares_daemons = 1,
				   .spares_readers = !ends_readers };

	mounts_users_end(&it, signal, MOUNTS_OPEN);
}
