/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pid_file_io.c - pid files on the shared disk. Callers: agent_io.c, stray_io.c.
 *
 * After a takeover their number may be that of any process here. An agent would take that one for its daemon, and
 * stop it. So agents have to keep them on the node. PostgreSQL cannot, and its file is checked instead.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/path.h"
#include "failover/keeper/keeper.h"
#include "failover/package_names_wire.h"

#define PID_FILE "postmaster.pid"

static int pid_file_validate(const struct package *package, const struct package_setting *setting,
			     struct err *err)
{
	char file[PATH_MAX], mount[PATH_MAX];

	for (unsigned r = 0; r < package->resources_count; r++) {
		const char *point = package_mount_point(&package->resources[r]);

		if (!point)
			continue;
		if (keeper_path_resolve(setting->value, file, err) ||
		    keeper_path_resolve(point, mount, err))
			return err->rc;
		if (path_is_below(file, mount))
			return err_set(err, RC_CONFIG, "put it on the node, as in /run",
				       "its %s leads into %s, so after a takeover it would name "
				       "another process",
				       setting->name, point);
	}
	return 0;
}

int pid_files_validate(const struct keeper *keeper, const struct resource *resource,
		       struct err *err)
{
	for (unsigned i = 0; i < resource->settings_count; i++) {
		const struct package_setting *it = &resource->settings[i];

		if (package_setting_is_pid_file(it) && it->value[0] == '/' &&
		    pid_file_validate(keeper->package, it, err))
			return err->rc;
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
