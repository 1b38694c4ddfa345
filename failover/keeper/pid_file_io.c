/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pid_file_io.c - pid files on the shared disk. Caller: agent_io.c.
 *
 * After a takeover their number may be that of any process here. An agent would take that one for its daemon, and
 * stop it. So agents have to keep them on the node. PostgreSQL cannot, and its file is checked instead.
 */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/path.h"
#include "failover/keeper/keeper.h"
#include "failover/package_names_wire.h"

#define PID_FILE "postmaster.pid"

/* The folder may be missing until the disk is mounted. The start asks again. */
static int leads_into(const char *file, const char *point)
{
	char copy[PATH_MAX], folder[PATH_MAX], mount[PATH_MAX];

	snprintf(copy, sizeof copy, "%s", file);
	return point && realpath(dirname(copy), folder) && realpath(point, mount) &&
	       (strcmp(folder, mount) == 0 || path_is_below(folder, mount));
}

int pid_files_validate(const struct keeper *keeper, const struct resource *resource,
		       struct err *err)
{
	for (const struct resource *it = keeper->package->resources; it < resource; it++) {
		for (unsigned i = 0; i < resource->settings_count; i++) {
			const struct package_setting *setting = &resource->settings[i];

			if (package_setting_is_pid_file(setting) &&
			    leads_into(setting->value, package_mount_point(it)))
				return err_set(err, RC_CONFIG, "put it on the node, as in /run",
					       "its %s leads into %s, so after a takeover it would "
					       "name another process",
					       setting->name, package_mount_point(it));
		}
	}
	return 0;
}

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

/* A server changes into its data folder before it writes the file, and stays there. Returns 0, or -1 with errno.
 * The file of a process that is gone stays: by it the next server finds backends that are left. */
static int stranger_forget(const char *data, int folder, long pid)
{
	struct stat wanted, its;
	char path[48];

	snprintf(path, sizeof path, "/proc/%ld/cwd", pid);
	if (fstat(folder, &wanted) || stat(path, &its))
		return errno == ENOENT || errno == ESRCH ? 0 : -1;
	if (its.st_dev == wanted.st_dev && its.st_ino == wanted.st_ino)
		return 0;
	keeper_say("%s/" PID_FILE ": is removed, for process %ld is not its server", data, pid);
	return unlinkat(folder, PID_FILE, 0);
}

int postmaster_pid_clear(const struct resource *resource, struct err *err)
{
	const char *data = package_agent_setting(resource, "pgsql", "pgdata")
				   ?: "/var/lib/pgsql/data";
	const int folder = open(data, O_PATH | O_DIRECTORY | O_CLOEXEC);
	const long pid = pid_read(folder);
	int rc = 0;

	if (pid > 0 && stranger_forget(data, folder, pid))
		rc = err_set(err, RC_UNSUPPORTED, "remove it if no server runs",
			     "%.150s/" PID_FILE ": may name another process than its server: %s",
			     data, strerror(errno));
	if (folder >= 0)
		close(folder);
	return rc;
}
