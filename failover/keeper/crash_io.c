/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * crash_io.c - agent_after_crash: the work of an agent may outlast a crash of its machine, as a
 * link in /etc/cron.d does (S5). See agent.h. daemon/crash_io.c asks for step 3.
 *
 *  1. Before such an agent starts, it gets the record OBJECT.BOOT.started in the state directory.
 *     OBJECT is a checksum of what the agent acts on. The record holds the agent's item and the
 *     text of its package.
 *  2. A clean halt removes the record.
 *  3. So a record of an earlier boot stands for a stop that was never made. The agent is monitored,
 *     and perhaps stopped. The record stays until the monitor says "not running".
 *  4. That stop must not hit a new start. Step 3 locks its record, and does nothing if this boot
 *     has a record of the same object. Step 1 writes its record, and then waits for such locks.
 */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <linux/gfs2_ondisk.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "failover/keeper/agent.h"
#include "host/cluster_file.h"
#include "host/file.h"
#include "host/machine.h"
#include "host/process.h"

constexpr size_t ITEM_LINE_BYTES = 16;
constexpr int DROP_LIMIT_MS = 3000;

/* What the agent acts on, if it is known to act only on this machine; else nullptr. */
static const char *local_object(const struct resource *agent)
{
	return agent_value(agent, AGENT_LOCAL_FILE) ?: agent_value(agent, AGENT_LOCAL_NAME);
}

/* The stop of any other agent might hit the instance on another node. */
static bool is_stopped_after_crash(const struct resource *agent)
{
	return agent->agent.after_crash == AFTER_CRASH_STOP || local_object(agent);
}

static bool needs_record(const struct package *package, const struct resource *resource)
{
	const struct resource_use use = resource_use(resource);

	if (resource->kind != RESOURCE_AGENT || resource->agent.after_crash == AFTER_CRASH_IGNORE)
		return false;
	if (is_stopped_after_crash(resource))
		return true;
	/* Addresses, mounts and volumes end with the kernel. */
	return package->type == PACKAGE_FAILOVER &&
	       resource_reach(resource) == REACH_BEYOND_DISKS && !agent_is_stop_trusted(resource) &&
	       !use.address && !use.source && !use.group;
}

/* With `boot` "*" the path is a pattern for glob(3). */
static const char *record_path(char path[PATH_MAX], const struct package *package,
			       const struct resource *agent, const char *boot)
{
	char object[PATH_MAX], name[KEEPER_RECORD_BYTES];

	if (local_object(agent))
		snprintf(object, sizeof object, "%s", local_object(agent));
	else
		snprintf(object, sizeof object, "%s %s %s", package->name, agent->name,
			 agent->agent.type);
	snprintf(name, sizeof name, "%08x.%s", crc32c(object, strlen(object)), boot);
	return cluster_file_package_path(path, name, KEEPER_STARTED);
}

/* Returns false if the search or an action has failed. */
static bool records_each(const char *pattern, int (*action)(const char *path))
{
	glob_t all = {};
	const int rc = glob(pattern, GLOB_ERR, nullptr, &all);
	bool is_done = rc == 0 || rc == GLOB_NOMATCH;

	for (size_t i = 0; i < all.gl_pathc; i++)
		if (action(all.gl_pathv[i]))
			is_done = false;
	globfree(&all);
	return is_done;
}

static int lock_await(const char *path)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return errno == ENOENT ? 0 : -1;
	const int rc = flock(fd, LOCK_EX);

	close(fd);
	return rc;
}

int crash_record(const struct keeper *keeper, const struct resource *agent, struct err *err)
{
	static char text[ITEM_LINE_BYTES + PACKAGE_TEXT_MAX];
	char path[PATH_MAX], directory[PATH_MAX], boot[MACHINE_BOOT_TEXT_BYTES];

	if (!needs_record(keeper->package, agent))
		return 0;
	if (machine_boot_text(boot, err))
		return err->rc;
	const int length = snprintf(text, ITEM_LINE_BYTES, "%u\n", item_of(keeper, agent));

	package_write(keeper->package, 1, text + length);
	cluster_file_path(directory, "packages");
	lock_await(record_path(path, keeper->package, agent, boot));
	if (access(path, F_OK) &&
	    (folder_make(directory, 0700) || file_replace(path, text, strlen(text))))
		err_set(err, RC_INTERNAL, "make room there", "%.200s: %s", directory,
			strerror(errno));
	else if (!records_each(record_path(path, keeper->package, agent, "*"), lock_await))
		err_set(err, RC_INTERNAL, "check that disk", "%.200s: cannot be locked", path);
	else
		return 0;
	if (is_stopped_after_crash(agent))
		return err->rc;
	keeper_say("%s; so %s is not monitored after a crash", err->text, agent->name);
	return 0;
}

/* The lock lasts until this process ends, so a late removal cannot take a new start's record. */
static int record_drop(const char *path)
{
	flock(open(path, O_RDONLY | O_CLOEXEC), LOCK_EX | LOCK_NB);
	return unlink(path);
}

/* In a child with a deadline. A record that stays costs one monitor after the next boot, but a
 * halt that waits for a hung disk would cost the node. */
void crash_records_drop(const struct keeper_core *core)
{
	const struct package *package = core->package;
	char path[PATH_MAX], boot[MACHINE_BOOT_TEXT_BYTES];
	bool has_records = false;

	for (unsigned i = 0; i < package->resources_count; i++)
		has_records |= needs_record(package, &package->resources[i]);
	if (!has_records || core->run.has_leftovers || machine_boot_text(boot, &(struct err){}))
		return;
	const pid_t pid = fork();

	if (pid > 0)
		process_child_wait(pid, DROP_LIMIT_MS);
	if (pid != 0)
		return;
	for (unsigned i = 0; i < package->resources_count; i++) {
		const struct resource *agent = &package->resources[i];
		const struct keep_item *item = &core->items[i + 1];
		/* Only an agent that has worked here has also undone the work of earlier boots. */
		const char *boots = item->has_started ? "*" : boot;

		if (needs_record(package, agent) && !item->needs_stop)
			records_each(record_path(path, package, agent, boots), record_drop);
	}
	_exit(0);
}

/* ---- after a crash ---- */

int crash_record_open(const char *path)
{
	char line[ITEM_LINE_BYTES];

	if (!freopen(path, "re", stdin))
		return errno == ENOENT ? 0 : -1;
	if (flock(fileno(stdin), LOCK_EX) || !fgets(line, sizeof line, stdin))
		return -1;
	return (int)strtol(line, nullptr, 10) ?: -1;
}

/* A file on such a file system now belongs to the instance on another node. */
static bool is_on_shared_file_system(const char *file)
{
	static const uint32_t types[] = { NFS_SUPER_MAGIC,  CIFS_SUPER_MAGIC, SMB2_SUPER_MAGIC,
					  CEPH_SUPER_MAGIC, FUSE_SUPER_MAGIC, GFS2_MAGIC,
					  OCFS2_SUPER_MAGIC };
	struct statfs mount;

	if (statfs(strndupa(file, (size_t)(basename(file) - file)), &mount))
		return false;
	for (size_t i = 0; i < sizeof types / sizeof *types; i++)
		if ((uint32_t)mount.f_type == types[i])
			return true;
	return false;
}

static enum crash_finding agent_clear(const struct keeper *keeper, const struct resource *resource)
{
	const char *file = agent_value(resource, AGENT_LOCAL_FILE);
	struct agent agent;
	struct err ignored;

	if (file && is_on_shared_file_system(file))
		return CRASH_CLEAR;
	if (program_environment(keeper, &ignored))
		return CRASH_UNKNOWN;
	agent_prepare(&agent, keeper, resource);
	agent.monitor_limit_ms = resource->monitor_ms;
	agent.action_limit_ms = resource->halt_ms;
	/* S1: the agent has worked here, so "not installed" only says that its disk is missing. */
	const enum agent_state before = agent_monitor(&agent, 0, &ignored);

	if (before == STATE_STOPPED || before == STATE_DEAD)
		return CRASH_CLEAR;
	if (is_stopped_after_crash(resource)) {
		const int status = agent_run(&agent, "stop", resource->halt_ms, &ignored);

		if ((status == 0 && agent_is_stop_trusted(resource)) ||
		    agent_monitor(&agent, 0, &ignored) == STATE_STOPPED)
			return CRASH_STOPPED;
	}
	return agent_state_is_running(before) ? CRASH_RUNS : CRASH_UNKNOWN;
}

static enum crash_finding record_judge(const struct keeper *keeper, const struct resource *agent)
{
	char path[PATH_MAX], boot[MACHINE_BOOT_TEXT_BYTES];
	struct keeper_report report;

	if (machine_boot_text(boot, &(struct err){}))
		return CRASH_UNKNOWN;
	if (access(record_path(path, keeper->package, agent, boot), F_OK) == 0)
		return CRASH_RESTARTED;
	/* The package may have changed since, and run the same thing under another record. */
	if (is_stopped_after_crash(agent) &&
	    keeper_read(keeper->package->name, &report, nullptr) == 0 && report.state)
		return CRASH_UNKNOWN;
	return agent_clear(keeper, agent);
}

enum crash_finding crash_clear(const struct keeper *keeper, unsigned item, const char *path)
{
	const struct package *package = keeper->package;

	if (item > package->resources_count || package->resources[item - 1].kind != RESOURCE_AGENT)
		return CRASH_UNKNOWN;
	const enum crash_finding finding = record_judge(keeper, &package->resources[item - 1]);

	printf("%s\n%s\n", package->name, package->resources[item - 1].name);
	if (finding == CRASH_CLEAR || finding == CRASH_STOPPED)
		unlink(path);
	return finding;
}
