/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * postmaster_io.c - the pid file that PostgreSQL leaves on the shared disk. Caller: agent_io.c.
 *
 * After a takeover its number may be that of any process here. The agent pgsql would take that one for its server, and
 * stop it. Other agents can keep their pid files in /run, and have to (package_rules_wire.c).
 */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "failover/keeper/keeper.h"
#include "failover/package_names_wire.h"

#define PID_FILE "postmaster.pid"

/* 0: there is none. The folder is a user's, so the file may be a link or a FIFO. */
static long pid_read(int folder)
{
	const int fd = openat(folder, PID_FILE,
			      O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY);
	char text[16] = "";
	const ssize_t got = fd < 0 ? 0 : read(fd, text, sizeof text - 1);

	if (fd >= 0)
		close(fd);
	return got > 0 ? strtol(text, NULL, 10) : 0;
}

/* A server changes into its data folder before it writes the file, and stays there. Returns 0 if that cannot be told. */
static int works_elsewhere(long pid, int folder)
{
	struct stat data, its;
	char path[48];

	snprintf(path, sizeof path, "/proc/%ld/cwd", pid);
	return fstat(folder, &data) == 0 && stat(path, &its) == 0 &&
	       (its.st_dev != data.st_dev || its.st_ino != data.st_ino);
}

void postmaster_pid_clear(const struct resource *resource)
{
	const char *data = package_agent_setting(resource, "pgsql", "pgdata")
				   ?: "/var/lib/pgsql/data";
	const int folder = open(data, O_PATH | O_DIRECTORY | O_CLOEXEC);
	const long pid = pid_read(folder);

	if (pid > 0 && works_elsewhere(pid, folder) && unlinkat(folder, PID_FILE, 0) == 0)
		keeper_say("%s/" PID_FILE ": removed, for process %ld is not its server", data,
			   pid);
	if (folder >= 0)
		close(folder);
}
