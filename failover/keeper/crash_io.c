/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * crash_io.c - what an agent has done may outlast a crash of its machine, as a link in /etc/cron.d does (S5).
 * Callers: agent_io.c, call_io.c and keeper.c. daemon/crash_io.c asks for step 3.
 *
 *  1. Before such an agent starts, the package's text and this boot are recorded in the state folder.
 *  2. A halt that has stopped all of them removes that record.
 *  3. So the record of an earlier boot stands for a stop that was never made. Its agents are asked, and some are stopped.
 *
 * Steps 1 and 3 lock the record, so that no such stop hits a new start.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/gfs2_ondisk.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include "failover/keeper/keeper.h"
#include "failover/package_names_wire.h"
#include "host/cluster_file.h"
#include "host/file.h"
#include "host/machine.h"

enum { HEAD_BYTES = MACHINE_BOOT_TEXT_BYTES + 16 };

/* A link there is also that of the next owner. */
static int is_on_shared_mount(const char *link)
{
	static const uint32_t types[] = { NFS_SUPER_MAGIC,  CIFS_SUPER_MAGIC, SMB2_SUPER_MAGIC,
					  CEPH_SUPER_MAGIC, FUSE_SUPER_MAGIC, GFS2_MAGIC,
					  OCFS2_SUPER_MAGIC };
	struct statfs mount;

	if (statfs(strndupa(link, (size_t)(basename(link) - link)), &mount))
		return 0;
	for (size_t i = 0; i < sizeof types / sizeof *types; i++)
		if ((uint32_t)mount.f_type == types[i])
			return 1;
	return 0;
}

/* The stop of any other agent might hit the next owner. */
static int is_to_stop(const struct resource *agent)
{
	return agent->agent.after_crash == AFTER_CRASH_STOP ||
	       package_agent_setting(agent, "symlink", "link") ||
	       package_agent_setting(agent, "Xinetd", "service");
}

/* Addresses, mounts and volumes end with the kernel. */
static int is_to_ask(const struct package *package, const struct resource *it)
{
	const struct resource_use use = resource_use(it);

	if (it->kind != RESOURCE_AGENT || it->agent.after_crash == AFTER_CRASH_IGNORE)
		return 0;
	return is_to_stop(it) ||
	       (package->type == PACKAGE_FAILOVER && resource_reach(it) == REACH_BEYOND_DISKS &&
		!agent_is_stop_trusted(it) && !use.address && !use.source && !use.group);
}

/* The first line of a record of this boot. */
static int head_make(char head[HEAD_BYTES], struct err *err)
{
	char boot[MACHINE_BOOT_TEXT_BYTES];

	if (machine_boot_text(boot, err))
		return err->rc;
	snprintf(head, HEAD_BYTES, "# boot %s\n", boot);
	return 0;
}

/* 1 or 0; -1: there is no record, or that cannot be told. */
static int is_of_this_boot(const char *path)
{
	char head[HEAD_BYTES], found[HEAD_BYTES];
	struct err ignored;

	if (head_make(head, &ignored) || file_read(path, found, sizeof found) < 0)
		return -1;
	return strncmp(found, head, strlen(head)) == 0;
}

static int record_lock(const char *path)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd >= 0)
		flock(fd, LOCK_EX);
	return fd;
}

int crash_record(const struct keeper *keeper, const struct resource *agent, struct err *err)
{
	static char text[HEAD_BYTES + PACKAGE_TEXT_MAX], former[sizeof text];
	char path[PATH_MAX], folder[PATH_MAX];
	int lock, rc = 0;

	if (!is_to_ask(keeper->package, agent))
		return 0;
	if (head_make(text, err))
		return err->rc;
	package_write(keeper->package, 1, text + strlen(text));
	lock = record_lock(cluster_file_package_path(path, keeper->package->name, KEEPER_STARTED));
	if ((file_read(path, former, sizeof former) < 0 || strcmp(former, text) != 0) &&
	    (folder_make(cluster_file_path(folder, "packages"), 0700) ||
	     file_replace(path, text, strlen(text))))
		rc = err_set(err, RC_INTERNAL, "make room there", "%.200s: %s", path,
			     strerror(errno));
	if (lock >= 0)
		close(lock);
	if (rc == 0 || is_to_stop(agent))
		return rc;
	keeper_say("%s; so %s is not asked after a crash", err->text, agent->name);
	return 0;
}

void crash_record_drop(const struct keeper_core *core)
{
	char path[PATH_MAX];
	int has_record = 0, is_left = core->run.has_leftovers;

	for (unsigned i = 1; i <= core->count; i++)
		if (is_to_ask(core->package, &core->package->resources[i - 1])) {
			has_record = 1;
			is_left |= core->items[i].is_touched;
		}
	if (has_record && !is_left &&
	    is_of_this_boot(cluster_file_package_path(path, core->package->name, KEEPER_STARTED)) ==
		    1)
		unlink(path);
}

int crash_record_open(const char *name)
{
	char path[PATH_MAX], head[HEAD_BYTES];
	int is_current;

	if (record_lock(cluster_file_package_path(path, name, KEEPER_STARTED)) < 0)
		return errno == ENOENT ? 0 : -1;
	is_current = is_of_this_boot(path);
	if (is_current)
		return is_current > 0 ? 0 : -1;
	return freopen(path, "r", stdin) && fgets(head, sizeof head, stdin) ? 1 : -1;
}

/* Returns an exit status. */
static int agent_clear(const struct keeper *keeper, const struct resource *agent)
{
	const char *link = package_agent_setting(agent, "symlink", "link");
	enum agent_sight sight, before;
	struct err ignored;

	if (link && is_on_shared_mount(link))
		return CRASH_CLEAR;
	if (program_environment(keeper, &ignored))
		return CRASH_UNKNOWN;
	sight = before = agent_after_crash(keeper, agent, 0);
	if (sight != AGENT_ABSENT && is_to_stop(agent))
		sight = agent_after_crash(keeper, agent, 1);
	if (sight == AGENT_ABSENT)
		return before == AGENT_ABSENT ? CRASH_CLEAR : CRASH_STOPPED;
	return before == AGENT_RUNS ? CRASH_RUNS : CRASH_UNKNOWN;
}

/* In a child, so that no agent gets the parameters of another. */
static int agent_clear_apart(const struct keeper *keeper, const struct resource *agent)
{
	const pid_t pid = fork();
	int status = SIGKILL;

	if (pid == 0)
		_exit(agent_clear(keeper, agent));
	if (pid > 0)
		waitpid(pid, &status, 0);
	return WIFEXITED(status) ? WEXITSTATUS(status) : CRASH_UNKNOWN;
}

enum crash_finding crash_clear(const struct keeper *keeper)
{
	const struct package *package = keeper->package;
	int worst = CRASH_CLEAR;
	const char *name = "";
	char path[PATH_MAX];

	for (unsigned r = package->resources_count; r--;) {
		const struct resource *it = &package->resources[r];
		const int found = is_to_ask(package, it) ? agent_clear_apart(keeper, it)
							 : CRASH_CLEAR;

		if (found > worst) {
			worst = found;
			name = it->name;
		}
	}
	puts(name);
	if (worst <= CRASH_STOPPED)
		unlink(cluster_file_package_path(path, package->name, KEEPER_STARTED));
	return worst;
}
