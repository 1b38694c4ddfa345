/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * file_users.c - searches /proc for the users of files; see file_users.h.
 */
#include "host/file_users.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "host/file.h"
#include "host/process.h"

constexpr int MAPS_LIMIT_MS = 5000;

struct search {
	const struct file_query *query;
	pid_t caller;
	struct file_users users;
};

pid_t process_next(DIR *proc)
{
	for (const struct dirent *entry; proc && (entry = readdir(proc));) {
		const pid_t pid = (pid_t)strtol(entry->d_name, nullptr, 10);

		if (pid > 0)
			return pid;
	}
	return 0;
}

const char *process_name(pid_t pid, char name[PROCESS_NAME_BYTES])
{
	char path[64], command[17] = "";

	snprintf(path, sizeof path, "/proc/%d/comm", (int)pid);
	file_read(path, command, sizeof command);
	command[strcspn(command, "\n")] = '\0';
	/* A process chooses its own name, and the name goes into logs and JSON. */
	for (char *at = command; *at; at++)
		if (*at < ' ' || *at > '~')
			*at = '?';
	snprintf(name, PROCESS_NAME_BYTES, "process %d (%s)", (int)pid, command);
	return name;
}

bool file_place_read(int directory, const char *name, int flags, struct file_place *place)
{
	struct file_handle no_room = {};
	struct statx file;

	*place = (struct file_place){};
	/* With an empty mask the kernel answers from its cache, also for another user's FUSE. */
	if (statx(directory, name, flags | AT_STATX_DONT_SYNC | AT_NO_AUTOMOUNT, 0, &file) == 0) {
		place->mount_id = (int)file.stx_mnt_id;
		place->file_system = makedev(file.stx_dev_major, file.stx_dev_minor);
		if (S_ISBLK(file.stx_mode))
			place->block_device = makedev(file.stx_rdev_major, file.stx_rdev_minor);
		return true;
	}
	/* An XFS that has lost its disk refuses statx, but this call still names the mount. */
	return errno == EIO &&
	       name_to_handle_at(directory, name, &no_room, &place->mount_id,
				 flags ? 0 : AT_SYMLINK_FOLLOW) != 0 &&
	       errno == EOVERFLOW;
}

/* The permissions of a link in fd/ or map_files/ are the access mode of the open file. */
static bool link_matches(const struct file_query *query, int directory, const char *link)
{
	struct file_place file;
	struct stat mode;

	if (!file_place_read(directory, link, 0, &file) || !query->matches(&file, query->context))
		return false;
	return !query->access || (fstatat(directory, link, &mode, AT_SYMLINK_NOFOLLOW) == 0 &&
				  mode.st_mode & query->access);
}

/* After a failed open. Any other error means that the process has ended. */
static void failure_note(struct search *search)
{
	search->users.is_incomplete |= errno == EMFILE || errno == ENFILE || errno == ENOMEM;
}

static bool has_link(struct search *search, pid_t pid)
{
	static const char *const fixed_links[] = { "../cwd", "../root", "../exe" };
	bool is_found = false;
	char path[64];
	DIR *links;

	snprintf(path, sizeof path, "/proc/%d/fd", (int)pid);
	links = opendir(path);
	if (!links) {
		failure_note(search);
		return false;
	}
	for (size_t i = 0; !is_found && i < sizeof fixed_links / sizeof *fixed_links; i++)
		is_found = link_matches(search->query, dirfd(links), fixed_links[i]);
	for (const struct dirent *entry; !is_found && (entry = readdir(links));)
		is_found = entry->d_name[0] != '.' &&
			   link_matches(search->query, dirfd(links), entry->d_name);
	closedir(links);
	return is_found;
}

/* A line of maps is "FROM-TO rw-s OFFSET DEVICE INODE PATH". Only a shared map can write. */
static bool has_map(struct search *search, pid_t pid)
{
	char path[96], *line = nullptr;
	bool is_found = false;
	size_t room = 0;
	FILE *maps;

	snprintf(path, sizeof path, "/proc/%d/maps", (int)pid);
	maps = fopen(path, "re");
	if (!maps) {
		failure_note(search);
		return false;
	}
	while (!is_found && getline(&line, &room, maps) > 0) {
		char *rest;
		const unsigned long from = strtoul(line, &rest, 16);
		const unsigned long to = strtoul(rest + 1, &rest, 16);

		if (!strchr(rest, '/') || (search->query->access == S_IWUSR && rest[4] != 's'))
			continue;
		snprintf(path, sizeof path, "/proc/%d/map_files/%lx-%lx", (int)pid, from, to);
		is_found = link_matches(search->query, AT_FDCWD, path);
	}
	free(line);
	fclose(maps);
	return is_found;
}

static bool is_listed(const struct file_users *users, pid_t pid)
{
	for (size_t i = 0; i < users->count; i++)
		if (users->pids[i] == pid)
			return true;
	return false;
}

static void processes_search(struct search *search, bool (*uses)(struct search *, pid_t))
{
	struct file_users *users = &search->users;
	DIR *proc = opendir("/proc");

	if (!proc) {
		users->is_incomplete = true;
		return;
	}
	for (pid_t pid; users->count < FILE_USERS_MAX && (pid = process_next(proc));)
		if (pid != search->caller && pid != getpid() && !is_listed(users, pid) &&
		    uses(search, pid))
			users->pids[users->count++] = pid;
	closedir(proc);
}

/* Reading the maps of a process waits for its page faults, which a dead NFS server can hold up
 * for ever. So a child with a time limit reads them, into shared memory. */
void file_users_find(const struct file_query *query, struct file_users *users)
{
	struct search *search = mmap(nullptr, sizeof *search, PROT_READ | PROT_WRITE,
				     MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	pid_t child;

	if (search == MAP_FAILED) {
		*users = (struct file_users){ .is_incomplete = true };
		return;
	}
	search->query = query;
	search->caller = getpid();
	processes_search(search, has_link);
	child = fork();
	if (child == 0) {
		closefrom(STDIN_FILENO);
		processes_search(search, has_map);
		_exit(0);
	}
	if (child > 0)
		process_child_wait(child, MAPS_LIMIT_MS);
	else
		processes_search(search, has_map);
	*users = search->users;
	munmap(search, sizeof *search);
}

bool file_is_open_in_caller(const struct file_query *query)
{
	return has_link(&(struct search){ .query = query }, getpid());
}
