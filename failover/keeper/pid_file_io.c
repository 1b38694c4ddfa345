/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pid_file_io.c - pid files that name the wrong process. Callers: agent_io.c, call_io.c, stray_io.c.
 *
 * An agent would take that process for its daemon, and stop it. After a takeover a file on the shared disk may name any
 * process here. So agents have to keep theirs on the node. PostgreSQL cannot, and its file is checked instead.
 * And two servers may have one file, by settings that only their agents can read.
 */
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/path.h"
#include "failover/client/permit_io.h"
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

/* The folder may be a user's, so the file may be a link or a FIFO. */
static int pid_file_open(int folder, const char *name)
{
	return openat(folder, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY);
}

/* 0: there is none. */
static long pid_read(int fd)
{
	char text[16] = "";

	return fd >= 0 && read(fd, text, sizeof text - 1) > 0 ? strtol(text, NULL, 10) : 0;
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
	const int fd = pid_file_open(folder, PID_FILE);
	const long pid = pid_read(fd);
	int rc = 0;

	if (pid > 0 && stranger_forget(data, folder, pid))
		rc = err_set(err, RC_UNSUPPORTED, "remove it if no server runs",
			     "%.150s/" PID_FILE ": may name another process than its server: %s",
			     data, strerror(errno));
	if (fd >= 0)
		close(fd);
	if (folder >= 0)
		close(folder);
	return rc;
}

/* ---- the pid files of others ---- */

/* nftw(3) passes no context. */
static struct {
	char group[GROUP_NAME_BYTES]; /* the agent's own */
	int head_bytes;		      /* of a path, for /run */
	int is_apart;		      /* this process has its own mount namespace */
} hiding;

static int is_of_another(pid_t pid)
{
	char service[UNIT_NAME_BYTES];

	return group_is_owned(pid, hiding.group) ||
	       (group_service_of(pid, service, sizeof service) && permit_is_given(service));
}

/* Only the first makes a mount namespace. */
static void one_hide(const char *path)
{
	char link[32];
	int fd;

	if (!hiding.is_apart)
		hiding.is_apart = unshare(CLONE_NEWNS) == 0 &&
				  mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) == 0;
	fd = hiding.is_apart ? open(path, O_PATH | O_NOFOLLOW | O_CLOEXEC) : -1;
	snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
	if (fd < 0 ? errno != ENOENT : mount("/dev/null", link, NULL, MS_BIND, NULL))
		keeper_say("%s: is another resource's, and cannot be hidden from the agent: %s",
			   path, strerror(errno));
	if (fd >= 0)
		close(fd);
}

static int one_look(const char *path, const struct stat *st, int kind, struct FTW *at)
{
	enum { DEPTH_MAX = 4, NUMBER_BYTES = 16 };
	char real[PATH_MAX];
	long pid;
	int fd;

	if (kind == FTW_D && at->level == DEPTH_MAX)
		return FTW_SKIP_SUBTREE;
	if (kind != FTW_F || !S_ISREG(st->st_mode) ||
	    (st->st_size > NUMBER_BYTES && !strstr(path + at->base, "pid")))
		return FTW_CONTINUE;
	fd = pid_file_open(AT_FDCWD, path);
	pid = pid_read(fd);
	if (fd >= 0)
		close(fd);
	snprintf(real, sizeof real, "/run%s", path + hiding.head_bytes);
	if (pid > 0 && pid <= INT_MAX && is_of_another((pid_t)pid))
		one_hide(real);
	return FTW_CONTINUE;
}

int pid_files_hide(const struct keeper *keeper, const struct resource *agent)
{
	/* A clone has none of the mounts below, which may hang. */
	const int run = open_tree(AT_FDCWD, "/run", OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
	char head[32];

	if (run < 0)
		return 0;
	group_derive(keeper->group, item_of(keeper, agent), 1, hiding.group);
	hiding.head_bytes = snprintf(head, sizeof head, "/proc/self/fd/%d/.", run);
	nftw(head, one_look, 8, FTW_PHYS | FTW_ACTIONRETVAL);
	close(run);
	return hiding.is_apart;
}

/* Other agents may rightly read the pid file of another package, as Xinetd does. */
static int has_pid_file(const struct resource *agent)
{
	for (unsigned i = 0; i < agent->settings_count; i++)
		if (package_setting_is_pid_file(&agent->settings[i]))
			return 1;
	return resource_use(agent).is_server;
}

static int is_absent(const struct keeper *keeper, const struct resource *agent)
{
	return agent_probe(keeper, agent, agent->monitor_ms) == AGENT_ABSENT;
}

int pid_file_is_anothers(const struct keeper *keeper, const struct resource *agent)
{
	const pid_t pid = has_pid_file(agent) ? fork() : -1;
	int status;

	if (pid == 0)
		_exit(!pid_files_hide(keeper, agent) || !is_absent(keeper, agent));
	/* What it has seen before may just have ended. */
	return pid > 0 && waitpid(pid, &status, 0) == pid && status == 0 &&
	       !is_absent(keeper, agent);
}
