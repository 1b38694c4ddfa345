/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * group.c - the control group of a command; see group.h and cgroups(7).
 *
 *	NAME		in the hierarchy "holdfast": the note, and the path of the group of version 2
 *	NAME/all	the processes; taken away when there are none, which the kernel refuses before
 *
 * NAME is "lock." and 16 digits; that of a group inside another one is OUTER/all/NAME.
 */
#include "host/group.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/magic.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/param.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "host/clock.h"
#include "host/file.h"
#include "host/machine.h"

#define NAME_HEAD "lock."
#define NAME_LENGTH (sizeof NAME_HEAD - 1 + 16)
#define INNER "/all/"
#define NOTE "user.holdfast.lock"
#define NOTE_PATH "user.holdfast.v2"

enum {
	PATH_BYTES = 1024,
	CGROUP_BYTES = 8192, /* /proc/PID/cgroup */
	AT_ONCE = 64,	     /* descriptors of processes */
	DEPTH_MAX = 256,
	MOUNT_MS = 5000,
	MOUNT_AGAIN_MS = 10,
};

/* The roots: our own, and that of version 2, -1 where there is none. */
static int hierarchy = -1, unified = -1;

/* ---- the hierarchies ---- */

static int hierarchy_open(void)
{
	int context = fsopen("cgroup", FSOPEN_CLOEXEC);
	int fd = -1;

	if (context < 0)
		return -errno;
	if (fsconfig(context, FSCONFIG_SET_FLAG, "none", NULL, 0) == 0 &&
	    fsconfig(context, FSCONFIG_SET_STRING, "name", "holdfast", 0) == 0 &&
	    fsconfig(context, FSCONFIG_CMD_CREATE, NULL, NULL, 0) == 0)
		fd = fsmount(context, FSMOUNT_CLOEXEC, 0);
	fd = fd < 0 ? -errno : fd;
	close(context);
	return fd;
}

/* Where it is mounted already: to mount it anew would change its options for all. */
static int unified_open(void)
{
	static const char *const folders[] = { "/sys/fs/cgroup", "/sys/fs/cgroup/unified" };
	struct statfs found;

	for (size_t i = 0; i < sizeof folders / sizeof folders[0]; i++)
		if (statfs(folders[i], &found) == 0 && found.f_type == CGROUP2_SUPER_MAGIC)
			return open(folders[i], O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return -1;
}

int group_begin(struct err *err)
{
	const mono_t until = mono_add_ms(clock_now(), MOUNT_MS);

	/* EBUSY: the hierarchy ends at this moment, for nobody had it open any more. */
	while ((hierarchy = hierarchy_open()) == -EBUSY && !mono_reached(clock_now(), until))
		clock_sleep_until(mono_add_ms(clock_now(), MOUNT_AGAIN_MS));
	if (hierarchy == -EPERM)
		return err_set(err, RC_PRIVILEGE, "run it as root, and not in a container",
			       "control groups: no right to make a hierarchy of them");
	/* cgroup1_parse_param() of the kernel answers so to the option "name". */
	if (hierarchy == -ENOENT)
		return err_set(
			err, RC_UNSUPPORTED,
			"take \"named\" out of that option on the kernel's command line, and "
			"reboot; cgroup_no_v1=all may stay",
			"control groups: the boot option cgroup_no_v1=named forbids the "
			"hierarchy that Holdfast needs");
	if (hierarchy < 0)
		return err_set(err, RC_UNSUPPORTED,
			       "it needs Linux 5.2 with named hierarchies (see cgroups(7))",
			       "control groups: no hierarchy without controllers can be made: %s",
			       strerror(-hierarchy));
	unified = unified_open();
	return 0;
}

/* ---- files ---- */

static int file_write(int root, const char *group, const char *name, const char *text)
{
	char path[PATH_BYTES + 32];
	int fd, rc = 0;

	snprintf(path, sizeof path, "%s/%s", group, name);
	fd = openat(root, path, O_WRONLY | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	if (write(fd, text, strlen(text)) < 0)
		rc = -errno;
	close(fd);
	return rc;
}

/* The group of a process (0: this one) in the hierarchy whose line in /proc has `key`; NULL: there is none. */
static char *own_find(pid_t pid, const char *key, char text[CGROUP_BYTES])
{
	char path[32] = "/proc/self/cgroup", *own;
	ssize_t got = -1;
	int fd;

	if (pid)
		snprintf(path, sizeof path, "/proc/%d/cgroup", (int)pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	text[0] = '\n';
	if (fd >= 0) {
		got = read(fd, text + 1, CGROUP_BYTES - 2);
		close(fd);
	}
	text[got > 0 ? got + 1 : 1] = '\0';
	own = strstr(text, key);
	if (!own)
		return NULL;
	own += strlen(key);
	own[strcspn(own, "\n")] = '\0';
	return own;
}

int group_is_known(void)
{
	char text[CGROUP_BYTES];

	errno = 0;
	return own_find(0, ":name=holdfast:/", text) != NULL || (errno && errno != ENOENT);
}

int group_is_inside(pid_t pid)
{
	char text[CGROUP_BYTES];
	const char *own = own_find(pid, ":name=holdfast:/", text);

	return own && *own;
}

static int note_set(const char *name, const char *key, const char *text)
{
	int fd = openat(hierarchy, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int rc;

	if (fd < 0)
		return -errno;
	rc = fsetxattr(fd, key, text, strlen(text), 0) == 0 ? 0 : -errno;
	close(fd);
	return rc;
}

static int note_get(const char *name, const char *key, char *text, size_t size)
{
	int fd = openat(hierarchy, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	ssize_t got;

	text[0] = '\0';
	if (fd < 0)
		return -errno;
	got = fgetxattr(fd, key, text, size - 1);
	got = got < 0 ? -errno : got;
	close(fd);
	text[got > 0 ? got : 0] = '\0';
	return got < 0 ? (int)got : 0;
}

void group_note_remove(const char *name)
{
	const int fd = openat(hierarchy, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd >= 0) {
		fremovexattr(fd, NOTE);
		close(fd);
	}
}

int group_note_set(const char *name, const char *text)
{
	return note_set(name, NOTE, text);
}

int group_note_get(const char *name, char *text, size_t size)
{
	return note_get(name, NOTE, text, size);
}

/* ---- making one ---- */

int group_name_ok(const char *name)
{
	const size_t head = sizeof NAME_HEAD - 1;

	for (;;) {
		if (strncmp(name, NAME_HEAD, head) != 0 ||
		    strspn(name + head, "0123456789abcdef") != 16)
			return 0;
		name += head + 16;
		if (!*name)
			return 1;
		if (strncmp(name, INNER, strlen(INNER)) != 0)
			return 0;
		name += strlen(INNER);
	}
}

/* Inside the one that this process is in, so that limits and accounts stay as they are. */
static void unified_make(const char *name)
{
	char text[CGROUP_BYTES], path[PATH_BYTES];
	const char *own = own_find(0, "\n0::/", text);

	if (unified >= 0 && own &&
	    snprintf(path, sizeof path, "./%s/%s", own, name + strlen(name) - NAME_LENGTH) <
		    (int)sizeof path &&
	    (mkdirat(unified, path, 0755) == 0 || errno == EEXIST) &&
	    note_set(name, NOTE_PATH, path))
		unlinkat(unified, path, AT_REMOVEDIR);
}

int group_name_new(char name[GROUP_NAME_BYTES], struct err *err)
{
	char text[CGROUP_BYTES];
	const char *own = own_find(0, ":name=holdfast:/", text);
	uint64_t id;

	machine_random(&id, sizeof id);
	if (snprintf(name, GROUP_NAME_BYTES, "%s%s" NAME_HEAD "%016" PRIx64, own ? own : "",
		     own && *own ? "/" : "", id) >= GROUP_NAME_BYTES)
		return err_set(err, RC_UNSUPPORTED, NULL,
			       "too many of \"lock run\" inside each other: the path of their "
			       "control groups may have %d bytes",
			       GROUP_NAME_BYTES - 1);
	return 0;
}

int group_make(char name[GROUP_NAME_BYTES], struct err *err)
{
	return group_name_new(name, err) ?: group_ensure(name, err);
}

void group_derive(const char *base, unsigned number, int is_inside, char name[GROUP_NAME_BYTES])
{
	const size_t length = strlen(base);
	/* In version 2 all stand side by side, so the digits must differ. */
	const uint64_t id = strtoull(base + length - 16, NULL, 16) + 2ULL * number + !is_inside;

	snprintf(name, GROUP_NAME_BYTES, "%.*s%s" NAME_HEAD "%016" PRIx64,
		 (int)(is_inside ? length : length - NAME_LENGTH), base, is_inside ? INNER : "",
		 id);
}

int group_ensure(const char *name, struct err *err)
{
	char inner[GROUP_NAME_BYTES + 8];

	snprintf(inner, sizeof inner, "%s/all", name);
	if ((mkdirat(hierarchy, name, 0700) && errno != EEXIST) ||
	    (mkdirat(hierarchy, inner, 0700) && errno != EEXIST)) {
		err_set(err, RC_INTERNAL, "see cgroup.max.descendants in cgroups(7)",
			"%s: cannot make this control group: %s", name, strerror(errno));
		unlinkat(hierarchy, name, AT_REMOVEDIR);
		return err->rc;
	}
	if (note_get(name, NOTE_PATH, inner, sizeof inner) == -ENODATA)
		unified_make(name);
	return 0;
}

int group_enter(const char *name, pid_t pid)
{
	char text[16], path[PATH_BYTES];
	int rc;

	snprintf(text, sizeof text, "%d", (int)pid);
	/* Version 2 comes second: a closed group must leave nobody there, or its removal fails. */
	rc = file_write(hierarchy, name, "all/cgroup.procs", text);
	if (rc == 0 && note_get(name, NOTE_PATH, path, sizeof path) == 0)
		file_write(unified, path, "cgroup.procs", text);
	return rc;
}

void group_leave(const char *name)
{
	char path[PATH_BYTES];

	if (note_get(name, NOTE_PATH, path, sizeof path) == 0)
		file_write(unified, path, "../cgroup.procs", "0");
	file_write(hierarchy, name, "../cgroup.procs", "0");
}

int group_hold(const char *name)
{
	int fd = openat(hierarchy, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0 || flock(fd, LOCK_EX | LOCK_NB) == 0)
		return fd < 0 ? -errno : fd;
	close(fd);
	return -EWOULDBLOCK;
}

/* ---- what is in it ---- */

struct members {
	pid_t *pids; /* in ascending order */
	size_t count, room;
	bool is_unread; /* the group may have more */
};

static int by_number(const void *a, const void *b)
{
	const pid_t *one = a, *other = b;

	return (*one > *other) - (*one < *other);
}

/* A container may make groups of its own inside NAME/all. Visit those in this folder, the innermost first.
 * At depth 0 those with our names are left out. Returns 0 if not all could be seen. */
static int foreign_each(int parent, const char *path, unsigned depth,
			void (*visit)(int parent, const char *path, void *context), void *context)
{
	const int fd = openat(parent, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *folder = fd < 0 ? NULL : fdopendir(fd);
	int is_whole = 1;

	if (fd < 0)
		return errno == ENOENT;
	if (!folder) {
		close(fd);
		return 0;
	}
	for (const struct dirent *entry; (entry = readdir(folder));) {
		if (entry->d_type != DT_DIR || strcmp(entry->d_name, ".") == 0 ||
		    strcmp(entry->d_name, "..") == 0 || (!depth && group_name_ok(entry->d_name)))
			continue;
		is_whole &= depth < DEPTH_MAX &&
			    foreign_each(fd, entry->d_name, depth + 1, visit, context);
		visit(fd, entry->d_name, context);
	}
	closedir(folder);
	return is_whole;
}

/* Append the processes of one cgroup directory to the struct members in `context`. */
static void members_add(int parent, const char *directory, void *context)
{
	struct members *members = context;
	char path[GROUP_NAME_BYTES + 32], line[32];

	snprintf(path, sizeof path, "%s/cgroup.procs", directory);
	const int fd = openat(parent, path, O_RDONLY | O_CLOEXEC);
	FILE *file = fd < 0 ? nullptr : fdopen(fd, "r");

	if (!file) {
		members->is_unread |= errno != ENOENT && errno != ENODEV;
		return;
	}
	while (fgets(line, sizeof line, file)) {
		if (members->count == members->room) {
			members->room = members->room ? 2 * members->room : 64;
			members->pids = reallocarray(members->pids, members->room, sizeof(pid_t));
			if (!members->pids)
				abort();
		}
		members->pids[members->count++] = (pid_t)strtol(line, nullptr, 10);
	}
	fclose(file);
}

/* A process that is exiting is not listed any more. The caller frees `pids`. */
static struct members members_read(const char *name)
{
	struct members members = {};
	char path[GROUP_NAME_BYTES + 8];

	snprintf(path, sizeof path, "%s/all", name);
	members_add(hierarchy, path, &members);
	if (!foreign_each(hierarchy, path, 0, members_add, &members))
		members.is_unread = true;
	if (members.count)
		qsort(members.pids, members.count, sizeof(pid_t), by_number);
	return members;
}

static int is_among(const struct members *members, pid_t pid)
{
	return members->count &&
	       bsearch(&pid, members->pids, members->count, sizeof pid, by_number) != NULL;
}

/* su and runuser of util-linux kill their child 2 s after SIGTERM. Left alone, they end with it. */
static int would_kill_child(pid_t pid)
{
	char path[64], text[32];

	snprintf(path, sizeof path, "/proc/%d/comm", (int)pid);
	if (file_read(path, text, sizeof text) <= 0 ||
	    (strcmp(text, "su\n") != 0 && strcmp(text, "runuser\n") != 0))
		return 0;
	snprintf(path, sizeof path, "/proc/%d/task/%d/children", (int)pid, (int)pid);
	return file_read(path, text, sizeof text) > 0;
}

/* A pid may be reused at any moment. So open each process first, and signal it only if the group still lists its pid. */
static void batch_signal(const char *name, const pid_t *pids, size_t count, int signal)
{
	int fds[AT_ONCE];

	for (size_t i = 0; i < count; i++)
		fds[i] = pidfd_open(pids[i], 0);
	const struct members now = members_read(name);

	for (size_t i = 0; i < count; i++) {
		if (fds[i] < 0)
			continue;
		if (is_among(&now, pids[i]) && !(signal == SIGTERM && would_kill_child(pids[i])))
			pidfd_send_signal(fds[i], signal, nullptr, 0);
		close(fds[i]);
	}
	free(now.pids);
}

/* Returns whether the group had a process, or could not be read. */
static bool members_signal(const char *name, int signal)
{
	const struct members all = members_read(name);

	for (size_t i = 0; i < all.count; i += AT_ONCE)
		batch_signal(name, all.pids + i, MIN(all.count - i, AT_ONCE), signal);
	free(all.pids);
	return all.count || all.is_unread;
}

int group_looks_empty(const char *name)
{
	const struct members all = members_read(name);

	free(all.pids);
	return all.count == 0 && !all.is_unread;
}

uint64_t group_id_of_path(const char *path)
{
	struct stat status;

	if (unified < 0 || path[0] != '/' || fstatat(unified, path + 1, &status, 0) != 0)
		return 0;
	return status.st_ino;
}

uint64_t group_id_of_process(pid_t pid)
{
	char text[CGROUP_BYTES];
	const char *path = own_find(pid, "\n0::", text);

	return path ? group_id_of_path(path) : 0;
}

int group_id_is_vacant(uint64_t id)
{
	enum { FILEID_KERNFS = 0xfe };
	union {
		struct file_handle head;
		char room[sizeof(struct file_handle) + sizeof id];
	} handle = { .head = { .handle_bytes = sizeof id, .handle_type = FILEID_KERNFS } };
	char events[128] = "";
	int group, fd;

	if (unified < 0)
		return 1;
	memcpy(handle.head.f_handle, &id, sizeof id);
	group = open_by_handle_at(unified, &handle.head, O_PATH | O_CLOEXEC);
	if (group < 0)
		return errno == ESTALE;
	/* The root has no such file. */
	fd = openat(group, "cgroup.events", O_RDONLY | O_CLOEXEC);
	close(group);
	if (fd < 0)
		return 0;
	(void)!read(fd, events, sizeof events - 1);
	close(fd);
	return strstr(events, "populated 0\n") != NULL;
}

void group_signal(const char *name, int signal)
{
	members_signal(name, signal);
}

void group_members_each(const char *name, void (*found)(pid_t pid, void *context), void *context)
{
	const struct members all = members_read(name);

	for (size_t i = 0; i < all.count; i++)
		found(all.pids[i], context);
	free(all.pids);
}

void group_release(const char *name, pid_t pid)
{
	char text[CGROUP_BYTES], number[16];

	snprintf(number, sizeof number, "%d", (int)pid);
	/* systemd may have given it a scope. */
	if (strstr(own_find(pid, "\n0::/", text) ?: "", name + strlen(name) - NAME_LENGTH))
		file_write(unified, ".", "cgroup.procs", number);
	file_write(hierarchy, ".", "cgroup.procs", number);
}

/* Kill the group's own processes, and not those of the groups inside it. */
static enum group_left one_kill(const char *name)
{
	char path[PATH_BYTES];

	if (note_get(name, NOTE_PATH, path, sizeof path) == 0)
		file_write(unified, path, "cgroup.kill", "1");
	/* cgroup.kill misses a process that su or systemd has moved in version 2. */
	return members_signal(name, SIGKILL) ? GROUP_RUNNING : GROUP_EXITING;
}

static int inner_each(const char *folder, void (*found)(const char *name, void *context),
		      void *context);

static void inner_kill(const char *name, void *context)
{
	enum group_left *all = context, left = one_kill(name);
	char note[2];

	if (left < GROUP_INNER && group_note_get(name, note, sizeof note) != -ENODATA)
		left = GROUP_INNER;
	if (left > *all)
		*all = left;
}

enum group_left group_kill(const char *name)
{
	enum group_left left = one_kill(name);

	group_each_inside(name, inner_kill, &left);
	return left;
}

/* It was made for a lock that was never got. */
static void unused_remove(const char *name, void *)
{
	char note[2];

	if (group_note_get(name, note, sizeof note) == -ENODATA)
		group_remove(name);
}

/* The kernel refuses while it has a process or a group. */
static void empty_remove(int parent, const char *path, void *)
{
	unlinkat(parent, path, AT_REMOVEDIR);
}

int group_close(const char *name)
{
	char path[GROUP_NAME_BYTES + 8];

	snprintf(path, sizeof path, "%s/all", name);
	if (unlinkat(hierarchy, path, AT_REMOVEDIR) == 0 || errno == ENOENT)
		return 1;
	inner_each(path, unused_remove, NULL);
	if (group_looks_empty(name))
		foreign_each(hierarchy, path, 0, empty_remove, NULL);
	return unlinkat(hierarchy, path, AT_REMOVEDIR) == 0;
}

void group_remove(const char *name)
{
	char path[PATH_BYTES];

	group_close(name);
	/* With all empty groups in it, whatever their names. */
	if (note_get(name, NOTE_PATH, path, sizeof path) == 0) {
		foreign_each(unified, path, 1, empty_remove, NULL);
		empty_remove(unified, path, NULL);
	}
	if (unlinkat(hierarchy, name, AT_REMOVEDIR) == 0)
		return;
	/* A process that does not end keeps the group, but the lock is over. */
	group_note_remove(name);
}

static int inner_each(const char *folder, void (*found)(const char *name, void *context),
		      void *context)
{
	int fd = openat(hierarchy, folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *open = fd < 0 ? NULL : fdopendir(fd);
	const struct dirent *entry;
	int rc = 0;

	if (!open)
		return errno == ENOENT ? 0 : -errno;
	while ((errno = 0, entry = readdir(open))) {
		char name[GROUP_NAME_BYTES], inner[GROUP_NAME_BYTES + 8];
		const int is_outer = strcmp(folder, ".") == 0;

		if (!group_name_ok(entry->d_name) ||
		    snprintf(name, sizeof name, "%s%s%s", is_outer ? "" : folder,
			     is_outer ? "" : "/", entry->d_name) >= (int)sizeof name)
			continue;
		found(name, context);
		snprintf(inner, sizeof inner, "%s/all", name);
		rc = inner_each(inner, found, context);
		if (rc)
			break;
	}
	rc = rc ? rc : -errno;
	closedir(open);
	return rc;
}

int group_each_inside(const char *name, void (*found)(const char *name, void *context),
		      void *context)
{
	char path[GROUP_NAME_BYTES + 8];

	snprintf(path, sizeof path, "%s/all", name);
	return inner_each(path, found, context);
}

int group_each(void (*found)(const char *name, void *context), void *context)
{
	return inner_each(".", found, context);
}
