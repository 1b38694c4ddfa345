/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * device_openers.c - searches /proc for the users of a block device; see device_openers.h.
 */
#include "host/device_openers.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "host/device.h"
#include "host/file.h"
#include "host/process.h"

constexpr int MAPS_MS = 5000;

struct search {
	const char *number;
	enum device_openers which;
	char names[DEVICE_OPENERS_BYTES];
};

/* A link in fd/ or map_files/ has the access mode as its permissions, and none for O_PATH.
 * With these flags statx asks no file server. */
static bool link_matches(const struct search *search, int directory, const char *link)
{
	const mode_t access = search->which == OPENERS_WRITING ? S_IWUSR : S_IRWXU;
	struct statx file;
	struct stat mode;

	return statx(directory, link, AT_STATX_DONT_SYNC | AT_NO_AUTOMOUNT, STATX_TYPE, &file) ==
		       0 &&
	       S_ISBLK(file.stx_mode) &&
	       device_is_part_of(makedev(file.stx_rdev_major, file.stx_rdev_minor),
				 search->number) &&
	       fstatat(directory, link, &mode, AT_SYMLINK_NOFOLLOW) == 0 && mode.st_mode & access;
}

/* S1: a process that we lack the resources to examine may have the device open. */
static bool lacks_resources(void)
{
	return errno == EMFILE || errno == ENFILE || errno == ENOMEM;
}

static bool has_descriptor(const struct search *search, pid_t pid)
{
	bool is_found = false;
	char path[64];
	DIR *links;

	snprintf(path, sizeof path, "/proc/%d/fd", (int)pid);
	links = opendir(path);
	if (!links)
		return lacks_resources();
	for (const struct dirent *entry; !is_found && (entry = readdir(links));)
		is_found = link_matches(search, dirfd(links), entry->d_name);
	closedir(links);
	return is_found;
}

/* A line of maps is "FROM-TO rw-s OFFSET DEVICE INODE PATH". Only a shared map writes to the
 * device. Most lines are private maps of libraries, and are skipped without a system call. */
static bool has_map(const struct search *search, pid_t pid)
{
	char path[96], *line = nullptr;
	bool is_found = false;
	size_t room = 0;
	FILE *maps;

	snprintf(path, sizeof path, "/proc/%d/maps", (int)pid);
	maps = fopen(path, "re");
	if (!maps)
		return lacks_resources();
	while (!is_found && getline(&line, &room, maps) > 0) {
		char *rest;
		const unsigned long from = strtoul(line, &rest, 16);
		const unsigned long to = strtoul(rest + 1, &rest, 16);

		if (rest[4] != 's' && (search->which == OPENERS_WRITING || !strstr(rest, " /dev/")))
			continue;
		snprintf(path, sizeof path, "/proc/%d/map_files/%lx-%lx", (int)pid, from, to);
		is_found = link_matches(search, AT_FDCWD, path);
	}
	free(line);
	fclose(maps);
	return is_found;
}

static void opener_add(struct search *search, pid_t pid)
{
	const size_t used = strlen(search->names);
	char path[64], command[17] = "", name[48];

	snprintf(path, sizeof path, "/proc/%d/comm", (int)pid);
	file_read(path, command, sizeof command);
	command[strcspn(command, "\n")] = '\0';
	if (search->which != OPENERS_ALL &&
	    (strcmp(command, "lockd") == 0 || strcmp(command, "multipathd") == 0))
		return;
	/* A process chooses its own name, and this goes into logs and JSON. */
	for (char *at = command; *at; at++)
		if (*at < ' ' || *at > '~')
			*at = '?';
	snprintf(name, sizeof name, "process %d (%s)", (int)pid, command);
	if (!strstr(search->names, name) && used + strlen(name) + 2 < sizeof search->names)
		snprintf(search->names + used, sizeof search->names - used, "%s%s",
			 used ? ", " : "", name);
}

static void processes_search(struct search *search, pid_t caller,
			     bool (*uses)(const struct search *search, pid_t pid))
{
	DIR *all = opendir("/proc");

	if (!all) {
		snprintf(search->names, sizeof search->names, "an unknown process (/proc: %s)",
			 strerror(errno));
		return;
	}
	for (const struct dirent *entry; (entry = readdir(all));) {
		const pid_t pid = (pid_t)strtol(entry->d_name, nullptr, 10);

		if (pid > 0 && pid != caller && pid != getpid() && uses(search, pid))
			opener_add(search, pid);
	}
	closedir(all);
}

/* Reading the maps of a process waits for its page faults, which a dead NFS server can hold up
 * for ever. So a child with a time limit reads them, if there can be one. */
static void maps_search(struct search *search)
{
	struct search *shared = mmap(nullptr, sizeof *shared, PROT_READ | PROT_WRITE,
				     MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	const pid_t caller = getpid();
	pid_t child = -1;

	if (shared != MAP_FAILED) {
		*shared = *search;
		child = fork();
	}
	if (child == 0) {
		closefrom(STDIN_FILENO);
		processes_search(shared, caller, has_map);
		_exit(0);
	}
	if (child > 0) {
		process_child_wait(child, MAPS_MS);
		*search = *shared;
	} else {
		processes_search(search, caller, has_map);
	}
	if (shared != MAP_FAILED)
		munmap(shared, sizeof *shared);
}

bool device_openers_find(const char *number, enum device_openers which,
			 char names[DEVICE_OPENERS_BYTES])
{
	struct search search = { .number = number, .which = which };

	processes_search(&search, getpid(), has_descriptor);
	maps_search(&search);
	memcpy(names, search.names, sizeof search.names);
	return names[0] != '\0';
}

bool device_is_written_by_caller(const char *number)
{
	return has_descriptor(&(struct search){ .number = number, .which = OPENERS_WRITING },
			      getpid());
}
