/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * unmount.c - unmounts a file system in all mount namespaces; see unmount.h.
 */
#include "host/unmount.h"

#include <argz.h>
#include <errno.h>
#include <fcntl.h>
#include <libmount.h>
#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/format.h"
#include "host/btrfs.h"
#include "host/clock.h"
#include "host/daemon.h"
#include "host/mounted.h"
#include "host/process.h"

constexpr int EXIT_WAIT_MS = 20;     /* for a signalled process to close its files */
constexpr uint32_t ENGINE_MS = 1000; /* for an engine to clean up after its container */
constexpr int CHILD_POLL_MS = 100;
constexpr int EXIT_LOCKED = 2;

/* A mount of the target, or any mount on or below one. */
struct mount {
	struct libmnt_fs *fs;
	struct libmnt_fs *parent; /* nullptr: the table does not show it */
	bool is_target;
	bool is_outermost;
};

/* A mount namespace. */
struct space {
	ino_t id;
	pid_t pid; /* a member */
	bool is_machine;
	struct libmnt_table *table;
	struct mount *mounts; /* each comes before those below it */
	size_t count;
};

struct scan {
	const struct free_target *target;
	struct space *spaces; /* the caller's is the first */
	size_t count;
	bool is_incomplete;
	/* All mounts with the target's number are the target's, wherever they are. */
	bool owns_file_system;
};

static void *array_grow(void *array, size_t count, size_t item_bytes)
{
	void *grown = reallocarray(array, count + 1, item_bytes);

	if (!grown)
		abort();
	return grown;
}

/* ---- finding the mounts ---- */

/* `kind`: "mnt" or "user". Returns 0 if the process has ended. */
static ino_t namespace_of(pid_t pid, const char *kind)
{
	struct stat file;
	char path[64];

	snprintf(path, sizeof path, "/proc/%d/ns/%s", (int)pid, kind);
	return stat(path, &file) ? 0 : file.st_ino;
}

/* The mount table of a process in a chroot shows only a part of its namespace. */
static bool is_in_chroot(pid_t pid)
{
	char path[64], root[2];

	snprintf(path, sizeof path, "/proc/%d/root", (int)pid);
	return readlink(path, root, sizeof root) > 1;
}

static void space_add(struct scan *scan, pid_t pid)
{
	struct space space = { .id = namespace_of(pid, "mnt"),
			       .pid = pid,
			       .is_machine = pid == 1 || pid == getpid() };
	char path[64];

	if (!space.id)
		return;
	for (size_t i = 0; i < scan->count; i++)
		if (scan->spaces[i].id == space.id)
			return;
	snprintf(path, sizeof path, "/proc/%d/mountinfo", (int)pid);
	space.table = mounted_table_read(path);
	if (!space.table) {
		scan->is_incomplete |= namespace_of(pid, "mnt") != 0;
		return;
	}
	scan->spaces = array_grow(scan->spaces, scan->count, sizeof space);
	scan->spaces[scan->count++] = space;
}

static void spaces_find(struct scan *scan)
{
	DIR *proc = opendir("/proc");

	space_add(scan, getpid());
	space_add(scan, 1);
	scan->is_incomplete |= !proc || !scan->count;
	if (!proc)
		return;
	for (pid_t pid; (pid = process_next(proc));)
		if (!is_in_chroot(pid))
			space_add(scan, pid);
	rewinddir(proc);
	for (pid_t pid; (pid = process_next(proc));)
		space_add(scan, pid);
	closedir(proc);
}

static bool has_number(const struct free_target *target, struct libmnt_fs *fs)
{
	const struct mounted mounted = mounted_describe(fs);

	return mounted_is_of(&mounted, target->number);
}

static bool is_target(const struct scan *scan, struct libmnt_fs *fs)
{
	const struct free_target *target = scan->target;

	return has_number(target, fs) &&
	       (scan->owns_file_system || (strcmp(mnt_fs_get_target(fs), target->point) == 0 &&
					   mounted_describe(fs).origin == target->origin));
}

/* Without a device, the number identifies the target only while the machine has that file system
 * mounted on the target's point and nowhere else. */
static bool is_only_mount(const struct scan *scan)
{
	bool is_mounted = false;

	for (size_t i = 0; i < scan->count && scan->spaces[i].is_machine; i++)
		MOUNTED_FOR_EACH (fs, scan->spaces[i].table) {
			if (is_target(scan, fs))
				is_mounted = true;
			else if (has_number(scan->target, fs))
				return false;
		}
	return is_mounted;
}

static struct libmnt_fs *parent_of(const struct space *space, struct libmnt_fs *child)
{
	struct libmnt_fs *parent = nullptr;

	MOUNTED_FOR_EACH (fs, space->table)
		if (fs != child && mnt_fs_get_id(fs) == mnt_fs_get_parent_id(child))
			parent = fs;
	return parent;
}

static bool is_listed(const struct space *space, int mount_id)
{
	for (size_t i = 0; i < space->count; i++)
		if (mnt_fs_get_id(space->mounts[i].fs) == mount_id)
			return true;
	return false;
}

static bool lies_in_target(const struct scan *scan, const struct space *space, struct libmnt_fs *fs)
{
	/* The bound is for a table that changed while it was read, and has a cycle. */
	for (int left = mnt_table_get_nents(space->table); left && (fs = parent_of(space, fs));
	     left--)
		if (is_target(scan, fs))
			return true;
	return false;
}

static void mount_add(struct space *space, struct mount mount)
{
	space->mounts = array_grow(space->mounts, space->count, sizeof mount);
	space->mounts[space->count++] = mount;
}

static void mounts_list(const struct scan *scan, struct space *space)
{
	MOUNTED_FOR_EACH (fs, space->table)
		if (is_target(scan, fs) && !lies_in_target(scan, space, fs))
			mount_add(space, (struct mount){ .fs = fs,
							 .parent = parent_of(space, fs),
							 .is_target = true,
							 .is_outermost = true });
	for (size_t i = 0; i < space->count; i++) {
		struct libmnt_fs *parent = space->mounts[i].fs;

		MOUNTED_FOR_EACH (fs, space->table)
			if (mnt_fs_get_parent_id(fs) == mnt_fs_get_id(parent) &&
			    !is_listed(space, mnt_fs_get_id(fs)))
				mount_add(space,
					  (struct mount){ .fs = fs,
							  .parent = parent,
							  .is_target = is_target(scan, fs) });
	}
}

static struct scan scan_make(const struct free_target *target)
{
	struct scan scan = { .target = target };

	spaces_find(&scan);
	scan.owns_file_system = !target->origin || is_only_mount(&scan);
	for (size_t i = 0; i < scan.count; i++)
		mounts_list(&scan, &scan.spaces[i]);
	return scan;
}

static void scan_free(struct scan *scan)
{
	for (size_t i = 0; i < scan->count; i++) {
		mnt_unref_table(scan->spaces[i].table);
		free(scan->spaces[i].mounts);
	}
	free(scan->spaces);
}

/* ---- copy or volume? ---- */

/* The peer group behind "shared:" or "master:"; 0: the mount has none. */
static long peer_group(struct libmnt_fs *fs, const char *tag)
{
	const char *fields = mnt_fs_get_optional_fields(fs);
	const char *found = fields ? strstr(fields, tag) : nullptr;

	return found ? strtol(found + strlen(tag), nullptr, 10) : 0;
}

static const char *without_lone_slash(const char *path)
{
	return strcmp(path, "/") == 0 ? "" : path;
}

/* The directory that a mount covers, as a file system and a path inside it. That is the same in
 * every namespace, whatever path leads there. */
static void place_print(const struct mount *mount, char place[PATH_MAX])
{
	const char *point = mnt_fs_get_target(mount->fs);
	const char *above = without_lone_slash(mnt_fs_get_target(mount->parent));

	snprintf(place, PATH_MAX, "%lu %s%s", (unsigned long)mnt_fs_get_devno(mount->parent),
		 without_lone_slash(mnt_fs_get_root(mount->parent)),
		 point + strnlen(point, strlen(above)));
}

static bool is_at_known_place(const struct unmount_state *state, const struct mount *mount)
{
	char place[PATH_MAX];

	place_print(mount, place);
	for (const char *known = nullptr;
	     (known = argz_next(state->places, state->places_bytes, known));)
		if (strcmp(known, place) == 0)
			return true;
	return false;
}

static void places_remember(struct unmount_state *state, const struct space *space)
{
	char place[PATH_MAX];

	for (const struct mount *mount = space->mounts; mount < space->mounts + space->count;
	     mount++) {
		if (!mount->is_outermost || !mount->parent || is_at_known_place(state, mount))
			continue;
		place_print(mount, place);
		if (argz_add(&state->places, &state->places_bytes, place))
			abort();
	}
}

static bool has_machines_root(const struct scan *scan, const struct space *space)
{
	struct libmnt_fs *own = mnt_table_find_target(scan->spaces[0].table, "/",
						      MNT_ITER_BACKWARD);
	struct libmnt_fs *root = mnt_table_find_target(space->table, "/", MNT_ITER_BACKWARD);

	return own && root && mnt_fs_get_devno(own) == mnt_fs_get_devno(root) &&
	       strcmp(mnt_fs_get_root(own), mnt_fs_get_root(root)) == 0;
}

static bool is_copy(const struct unmount_state *state, const struct scan *scan,
		    const struct space *space, const struct mount *mount)
{
	const char *point = scan->target->point;
	bool follows_machine;

	if (!mount->parent)
		return false;
	follows_machine = peer_group(mount->parent, "master:") ||
			  peer_group(mount->parent, "shared:");
	/* A container that watches the whole machine, as by -v /:/host:rslave. */
	if (!has_machines_root(scan, space))
		return follows_machine && is_at_known_place(state, mount);
	if (is_at_known_place(state, mount) ||
	    (point && strcmp(mnt_fs_get_target(mount->fs), point) == 0))
		return true;
	/* The machine's mount was gone before the first round, and has left a private copy. */
	return !state->places && !follows_machine;
}

/* Returns the mount point of a volume of the namespace, or nullptr. */
static const char *volume_find(const struct unmount_state *state, const struct scan *scan,
			       const struct space *space)
{
	for (size_t i = 0; !space->is_machine && i < space->count; i++)
		if (space->mounts[i].is_outermost &&
		    !is_copy(state, scan, space, &space->mounts[i]))
			return mnt_fs_get_target(space->mounts[i].fs);
	return nullptr;
}

/* ---- signalling the users ---- */

void unmount_holder_note(struct unmount_state *state, const char *kind, const char *name)
{
	char text[sizeof state->holders];

	snprintf(text, sizeof text, "%s%.120s", kind, name);
	if (!strstr(state->holders, text))
		text_join(state->holders, sizeof state->holders, ", ", "%s", text);
}

/* `how` is for the log, and follows the name of what the process uses. */
static void user_signal(struct unmount_state *state, pid_t pid, const char *what, const char *how)
{
	char name[PROCESS_NAME_BYTES];

	unmount_holder_note(state, "", process_name(pid, name));
	if (!state->signal || pid == 1)
		return;
	for (size_t i = 0; i < state->sent_count; i++)
		if (state->sent[i].pid == pid && state->sent[i].signal == state->signal)
			return;
	if (state->sent_count < FILE_USERS_MAX) {
		state->sent[state->sent_count].pid = pid;
		state->sent[state->sent_count++].signal = state->signal;
	}
	daemon_log(DAEMON_WARN, "%s uses %s%s: %s", name, what, how,
		   state->signal == SIGKILL ? "killed" : "SIGTERM");
	kill(pid, state->signal);
}

static void members_signal(struct unmount_state *state, const struct space *space,
			   const char *point, const char *how)
{
	DIR *proc = opendir("/proc");

	for (pid_t pid; (pid = process_next(proc));)
		if (namespace_of(pid, "mnt") == space->id)
			user_signal(state, pid, point, how);
	if (proc)
		closedir(proc);
}

/* By the number, it also finds the files of a mount that `umount -l` has detached. */
static bool is_on_target(const struct file_place *file, const void *context)
{
	const struct scan *scan = context;
	char number[DEVICE_NUMBER_BYTES];

	for (size_t i = 0; i < scan->count; i++)
		if (is_listed(&scan->spaces[i], file->mount_id))
			return true;
	device_number_print(file->file_system, number);
	return !scan->target->origin && strcmp(number, scan->target->number) == 0;
}

static void users_signal(struct unmount_state *state, const struct scan *scan, const char *what)
{
	struct file_users users;

	if (!state->signal)
		return;
	file_users_find(&(struct file_query){ .matches = is_on_target, .context = scan }, &users);
	for (size_t i = 0; i < users.count; i++)
		user_signal(state, users.pids[i], what, "");
	if (users.count)
		clock_sleep_until(mono_add_ms(clock_now(), EXIT_WAIT_MS));
}

/* ---- unmounting, in a child that has entered the namespace ---- */

/* Change to the directory above a mount point, and return the point's name in it. Returns nullptr
 * if that name leads elsewhere: the mount is covered or gone, or a user has redirected the path. */
static const char *mount_reach(struct libmnt_fs *fs)
{
	const char *point = mnt_fs_get_target(fs), *name = strrchr(point, '/') + 1;
	struct file_place found;
	char above[PATH_MAX];

	snprintf(above, sizeof above, "%.*s", (int)(name - point), point);
	if (chdir(above) || !file_place_read(AT_FDCWD, name, AT_SYMLINK_NOFOLLOW, &found))
		return nullptr;
	return found.mount_id == mnt_fs_get_id(fs) ? name : nullptr;
}

/* A frozen file system holds its writers, and would keep its device after the unmount. */
static void file_system_wake(struct libmnt_fs *fs)
{
	const char *name = mount_reach(fs);
	const int root = name ? open(name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC) : -1;

	if (root < 0)
		return;
	if (mounted_thaw(root))
		daemon_log(DAEMON_WARN, "%s: " MOUNTED_THAWED, mnt_fs_get_target(fs));
	btrfs_upkeep_cancel(root, mnt_fs_get_target(fs));
	close(root);
}

static bool has_foreign_peer(const struct space *space, struct libmnt_fs *shared)
{
	const long group = peer_group(shared, "shared:");

	MOUNTED_FOR_EACH (fs, space->table)
		if (group && peer_group(fs, "shared:") == group &&
		    !is_listed(space, mnt_fs_get_id(fs)))
			return true;
	return false;
}

/* After `mount --rbind /dev POINT/dev`, the unmount of POINT/dev/pts would propagate to /dev/pts.
 * So such a parent is made private first. Returns false if that has failed. */
static bool parent_isolate(const struct space *space, const struct mount *child)
{
	const char *name;

	if (child->is_outermost || !has_foreign_peer(space, child->parent) ||
	    mnt_fs_streq_target(child->parent, mnt_fs_get_target(child->fs)))
		return true;
	name = mount_reach(child->parent);
	return name && mount(nullptr, name, nullptr, MS_PRIVATE, nullptr) == 0;
}

/* Returns the child's exit status. */
static int child_unmount(const struct scan *scan, const struct space *space, bool only_wakes)
{
	char path[64];
	int status = 0;

	prctl(PR_SET_PDEATHSIG, SIGKILL);
	snprintf(path, sizeof path, "/proc/%d/ns/mnt", (int)space->pid);
	if (space->pid != getppid() && setns(open(path, O_RDONLY | O_CLOEXEC), CLONE_NEWNS))
		return 1;
	for (size_t i = space->count; i--;) {
		const struct mount *mount = &space->mounts[i];
		const char *name;

		if (mount->is_target && !scan->target->origin)
			file_system_wake(mount->fs);
		if (only_wakes || !parent_isolate(space, mount) || !(name = mount_reach(mount->fs)))
			continue;
		if (umount2(name, UMOUNT_NOFOLLOW) == 0)
			daemon_log(DAEMON_WARN, "%s: unmounted", mnt_fs_get_target(mount->fs));
		else if (errno == EINVAL)
			status = EXIT_LOCKED;
	}
	return status;
}

static void space_unmount(struct unmount_state *state, const struct scan *scan,
			  const struct space *space, bool only_wakes)
{
	const pid_t child = fork();
	struct process process;
	int status = 0;

	if (child == 0)
		_exit(child_unmount(scan, space, only_wakes));
	if (child < 0)
		return;
	free_step_begin(state->options, FREE_STEP_DISK);
	/* An unmount that is busy dropping a large cache does not hang. */
	while (!process_ends_within(child, CHILD_POLL_MS) && process_look(child, &process) == 0)
		if (process.state == 'R')
			free_step_begin(state->options, FREE_STEP_DISK);
	waitpid(child, &status, 0);
	free_step_begin(state->options, FREE_STEP_SEARCH);
	/* A copy that a user namespace has locked goes only with its mount namespace. */
	if (WIFEXITED(status) && WEXITSTATUS(status) == EXIT_LOCKED && !space->is_machine &&
	    namespace_of(space->pid, "user") != namespace_of(getpid(), "user"))
		members_signal(state, space, mnt_fs_get_target(space->mounts[0].fs),
			       " in a locked mount namespace");
}

/* ---- a round ---- */

/* Returns true while the unmounts must wait for containers. An engine such as podman must unmount
 * a named volume itself, or it would give the underlying directory to the next container. */
static bool containers_signal(struct unmount_state *state, const struct scan *scan)
{
	bool has_container = false;

	for (const struct space *space = scan->spaces; space < scan->spaces + scan->count;
	     space++) {
		const char *volume = volume_find(state, scan, space);

		if (!volume)
			continue;
		members_signal(state, space, volume, " as a volume");
		state->engines_done = mono_add_ms(clock_now(),
						  MIN(state->options->grace_ms, ENGINE_MS));
		has_container = true;
	}
	return has_container || mono_before(clock_now(), state->engines_done);
}

bool unmount_round(struct unmount_state *state, const struct free_target *target)
{
	struct scan scan = scan_make(target);
	const struct space *first = nullptr; /* with a mount */
	bool is_mounted;

	for (const struct space *space = scan.spaces; space < scan.spaces + scan.count; space++) {
		if (space->is_machine)
			places_remember(state, space);
		if (space->count && !first)
			first = space;
	}
	if (first) {
		const char *point = mnt_fs_get_target(first->mounts[0].fs);
		const bool must_wait = containers_signal(state, &scan) || scan.is_incomplete;

		users_signal(state, &scan, point);
		unmount_holder_note(state, "the mount on ", point);
		/* The machine's mounts go first, and take most copies along by propagation. */
		for (const struct space *space = first; space < scan.spaces + scan.count; space++)
			if (space->count && space->is_machine == first->is_machine)
				space_unmount(state, &scan, space, must_wait);
	}
	if (scan.is_incomplete)
		unmount_holder_note(state, "a mount table that cannot be read", "");
	is_mounted = first || scan.is_incomplete;
	scan_free(&scan);
	return is_mounted;
}

void unmount_detached_round(struct unmount_state *state, const char *number)
{
	const struct free_target target = { .number = number };
	char what[64];

	snprintf(what, sizeof what, "a detached mount of device %s", number);
	users_signal(state, &(struct scan){ .target = &target }, what);
}
