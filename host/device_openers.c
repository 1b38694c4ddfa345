/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * device_openers.c - finds the processes that have a block device open; see device_openers.h.
 */
#include "host/device_openers.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "host/daemon.h"
#include "host/device.h"
#include "host/file.h"
#include "host/file_users.h"

static bool is_node_of(const struct file_place *file, const void *number)
{
	return file->block_device && device_is_part_of(file->block_device, number);
}

static bool is_disk_daemon(pid_t pid)
{
	char path[64], command[32] = "";

	snprintf(path, sizeof path, "/proc/%d/comm", (int)pid);
	file_read(path, command, sizeof command);
	return strcmp(command, "lockd\n") == 0 || strcmp(command, "multipathd\n") == 0;
}

static void openers_list(const char *number, enum device_openers which, struct file_users *users)
{
	const struct file_query query = { is_node_of, number,
					  which == OPENERS_WRITING ? S_IWUSR : S_IRWXU };
	size_t kept = 0;

	file_users_find(&query, users);
	for (size_t i = 0; i < users->count; i++)
		if (which == OPENERS_ALL || !is_disk_daemon(users->pids[i]))
			users->pids[kept++] = users->pids[i];
	users->count = kept;
}

bool device_openers_find(const char *number, enum device_openers which,
			 char names[DEVICE_OPENERS_BYTES])
{
	struct file_users users;

	openers_list(number, which, &users);
	snprintf(names, DEVICE_OPENERS_BYTES, "%s",
		 users.is_incomplete ? "an unknown process (/proc cannot be read)" : "");
	for (size_t i = 0; i < users.count; i++) {
		const size_t used = strlen(names);
		char name[PROCESS_NAME_BYTES];

		if (used + strlen(process_name(users.pids[i], name)) + 2 < DEVICE_OPENERS_BYTES)
			snprintf(names + used, DEVICE_OPENERS_BYTES - used, "%s%s",
				 used ? ", " : "", name);
	}
	return names[0] != '\0';
}

void device_openers_signal(const char *number, enum device_openers which, int signal)
{
	struct file_users users;
	char name[PROCESS_NAME_BYTES];

	openers_list(number, which, &users);
	for (size_t i = 0; i < users.count; i++) {
		if (users.pids[i] == 1)
			continue;
		daemon_log(DAEMON_WARN, "%s uses device %s: %s", process_name(users.pids[i], name),
			   number, signal == SIGKILL ? "killed" : "SIGTERM");
		kill(users.pids[i], signal);
	}
}

bool device_is_written_by_caller(const char *number)
{
	return file_is_open_in_caller(&(struct file_query){ is_node_of, number, S_IWUSR });
}
