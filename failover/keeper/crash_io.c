/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * crash_io.c - what an agent has done may outlast a crash of its machine, as a link in /etc/cron.d does (S5).
 * Callers: agent_io.c, call_io.c and keeper.c. daemon/crash_io.c asks for step 3.
 *
 *  1. Before such an agent starts, it gets a record in the state folder: OBJECT.SETTINGS.BOOT.started.
 *     The first two are checksums: of what it acts on, and of its type and parameters. The content is its number and the package's text.
 *  2. A halt that has stopped it removes that record, under a lock. It waits only briefly for the disk, and step 1 for that lock.
 *  3. So the record of an earlier boot stands for a stop that was never made. The agent is asked, and perhaps stopped.
 *     That record stays until the agent is seen to have ended.
 *  4. No such stop hits a new start. Step 3 locks its record, and yields at any moment to one of this boot with the same
 *     object or settings. Step 1 writes first, and then waits for those locks.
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
#include <sys/wait.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "failover/keeper/keeper.h"
#include "failover/package_names_wire.h"
#include "host/clock.h"
#include "host/cluster_file.h"
#include "host/file.h"
#include "host/machine.h"
#include "host/process.h"

enum { HEAD_BYTES = 16, LOOK_MS = 20, DROP_MS = 3000 };

/* A link there is also that of the next owner. -1: nobody can tell. */
static int is_on_shared_mount(const char *link)
{
	static const uint32_t types[] = { NFS_SUPER_MAGIC,  CIFS_SUPER_MAGIC, SMB2_SUPER_MAGIC,
					  CEPH_SUPER_MAGIC, FUSE_SUPER_MAGIC, GFS2_MAGIC,
					  OCFS2_SUPER_MAGIC };
	struct statfs mount;

	if (statfs(strndupa(link, (size_t)(basename(link) - link)), &mount))
		return errno == ENOENT ? 0 : -1;
	for (size_t i = 0; i < sizeof types / sizeof *types; i++)
		if ((uint32_t)mount.f_type == types[i])
			return 1;
	return 0;
}

/* What an agent acts on that is known to act only on this machine; NULL: it is another. */
static const char *known_object(const struct resource *agent)
{
	return package_agent_setting(agent, "symlink", "link")
		       ?: package_agent_setting(agent, "Xinetd", "service");
}

/* The stop of any other agent might hit the next owner. */
static int is_to_stop(const struct resource *agent)
{
	return agent->agent.after_crash == AFTER_CRASH_STOP || known_object(agent);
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

/* ---- stops that last ---- */

/* Without a running xinetd its agent stops nothing, and says "not running". The service would come back with xinetd. */
static int xinetd_disable(const char *service, struct err *err)
{
	static const char script[] =
		"file=/etc/xinetd.d/$0 line='^(\\s*disable\\s*=\\s*)'\n"
		"[ -e \"$file\" ] || exit 0\n"
		"if grep -qE \"${line}no\" \"$file\"; then edit=\"s/${line}no/\\1yes/\"\n"
		"elif grep -qE \"$line\" \"$file\"; then exit 0\n"
		"else edit='s/^\\s*}/\\tdisable = yes\\n&/'; fi\n"
		"sed -i -E \"$edit\" \"$file\" || exit\n"
		"grep -qE \"${line}yes\" \"$file\" || { echo \"$file: add disable = yes\"; exit 1; "
		"}\n"
		"pkill -HUP -x -U root xinetd || [ $? = 1 ]\n";
	const struct launch launch = { .name = "disabling the service of xinetd",
				       .argv = (const char *const[]){ "/bin/sh", "-c", script,
								      service, NULL },
				       .is_quoted = 1 };

	return launch_run(&launch, err);
}

/* Else a power cut could undo the stop, and not the removal of its record. Returns 0, or -1 with errno. */
static int stop_flush(const struct resource *agent)
{
	const char *path = package_agent_setting(agent, "symlink", "link");
	const char *service = package_agent_setting(agent, "Xinetd", "service");
	char file[PATH_MAX];
	int rc = 0;

	if (service) {
		int fd;

		snprintf(file, sizeof file, "/etc/xinetd.d/%s", service);
		path = file;
		fd = open(path, O_RDONLY | O_CLOEXEC);
		rc = fd < 0 ? -1 : fsync(fd);
		if (fd >= 0)
			close(fd);
	}
	return path && (rc || folder_sync_of(path)) && errno != ENOENT ? -1 : 0;
}

int crash_stop_finish(const struct resource *agent, struct err *err)
{
	const char *service = package_agent_setting(agent, "Xinetd", "service");

	if (service && xinetd_disable(service, err))
		return STOP_UNCONFIRMED;
	/* The agent has stopped, so this is not worth a reset. */
	if (stop_flush(agent))
		keeper_say("agent %s: a crash may undo its stop: %s", agent->name, strerror(errno));
	return 0;
}

/* ---- records ---- */

static uint32_t sum_add(uint32_t sum, const char *text)
{
	const uint32_t both[] = { sum, crc32c(text, strlen(text)) };

	return crc32c(both, sizeof both);
}

enum { SAME_OBJECT = 1, SAME_SETTINGS = 2, SAME_BOTH = 3 };

/* A pattern for glob(3), unless both parts and the boot are given. */
static const char *record_path(char path[PATH_MAX], const struct package *package,
			       const struct resource *agent, unsigned same, const char *boot)
{
	const uint32_t type = sum_add(0, agent->agent.type);
	char name[KEEPER_RECORD_BYTES], object[9] = "*", settings[9] = "*";
	uint32_t sum = type;

	/* Their order does not count. */
	for (unsigned i = 0; i < agent->settings_count; i++)
		sum += sum_add(sum_add(0, agent->settings[i].name), agent->settings[i].value ?: "");
	if (same & SAME_SETTINGS)
		snprintf(settings, sizeof settings, "%08x", sum);
	if (same & SAME_OBJECT)
		snprintf(object, sizeof object, "%08x",
			 known_object(agent) ? sum_add(0, known_object(agent))
					     : sum_add(sum_add(type, package->name), agent->name));
	snprintf(name, sizeof name, "%s.%s.%s", object, settings, boot);
	return cluster_file_package_path(path, name, KEEPER_STARTED);
}

/* `act` may be NULL. Returns whether there are any, or -1 if the search or an act has failed. */
static int records_each(const char *pattern, int (*act)(const char *path))
{
	glob_t all = { 0 };
	int rc = glob(pattern, GLOB_ERR, NULL, &all);

	for (size_t i = 0; act && i < all.gl_pathc; i++)
		if (act(all.gl_pathv[i]))
			rc = GLOB_ABORTED;
	globfree(&all);
	return rc == GLOB_NOMATCH ? 0 : rc ? -1 : 1;
}

static int lock_await(const char *path)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	int rc;

	if (fd < 0)
		return errno == ENOENT ? 0 : -1;
	rc = flock(fd, LOCK_EX);
	close(fd);
	return rc;
}

int crash_record(const struct keeper *keeper, const struct resource *agent, struct err *err)
{
	static char text[HEAD_BYTES + PACKAGE_TEXT_MAX];
	char path[PATH_MAX], folder[PATH_MAX], boot[MACHINE_BOOT_TEXT_BYTES];

	if (!is_to_ask(keeper->package, agent))
		return 0;
	if (machine_boot_text(boot, err))
		return err->rc;
	package_write(keeper->package, 1,
		      text + snprintf(text, HEAD_BYTES, "%u\n", item_of(keeper, agent)));
	lock_await(record_path(path, keeper->package, agent, SAME_BOTH, boot));
	if (access(path, F_OK) && (folder_make(cluster_file_path(folder, "packages"), 0700) ||
				   file_replace(path, text, strlen(text)))) {
		err_set(err, RC_INTERNAL, "make room there", "%.200s: %s", folder, strerror(errno));
		if (is_to_stop(agent))
			return err->rc;
		keeper_say("%s; so %s is not asked after a crash", err->text, agent->name);
		return 0;
	}
	for (unsigned same = SAME_OBJECT; same <= SAME_SETTINGS; same++)
		if (records_each(record_path(path, keeper->package, agent, same, "*"), lock_await) <
			    0 &&
		    is_to_stop(agent))
			return err_set(err, RC_INTERNAL, "check that disk",
				       "%.200s: cannot be locked", path);
	return 0;
}

/* The lock lasts until this process ends. Step 3 may have that of an earlier boot. */
static int record_drop(const char *path)
{
	flock(open(path, O_RDONLY | O_CLOEXEC), LOCK_EX | LOCK_NB);
	return unlink(path);
}

static void records_drop(const struct keeper_core *core)
{
	char path[PATH_MAX], boot[MACHINE_BOOT_TEXT_BYTES];
	struct err ignored;

	for (unsigned i = 1; i <= core->count && !core->run.has_leftovers; i++) {
		const struct resource *it = &core->package->resources[i - 1];

		if (!is_to_ask(core->package, it) || core->items[i].is_touched ||
		    machine_boot_text(boot, &ignored))
			continue;
		/* Only an agent that has worked here has also ended what an earlier boot had begun. */
		records_each(record_path(path, core->package, it, SAME_BOTH,
					 core->items[i].has_started ? "*" : boot),
			     record_drop);
	}
}

/* A record that stays costs one more question after a crash. A halt that hangs would cost the node. */
void crash_records_drop(const struct keeper_core *core)
{
	int has_any = 0;
	pid_t pid;

	for (unsigned r = 0; r < core->count; r++)
		has_any |= is_to_ask(core->package, &core->package->resources[r]);
	pid = has_any ? fork() : -1;
	if (pid == 0) {
		records_drop(core);
		_exit(0);
	}
	if (pid > 0)
		process_child_wait(pid, DROP_MS);
}

/* ---- after a crash ---- */

int crash_record_open(const char *path)
{
	char head[HEAD_BYTES];

	if (!freopen(path, "re", stdin))
		return errno == ENOENT ? 0 : -1;
	if (flock(fileno(stdin), LOCK_EX) || !fgets(head, sizeof head, stdin))
		return -1;
	return (int)strtol(head, NULL, 10) ?: -1;
}

static enum crash_finding agent_clear(const struct keeper *keeper, const struct resource *agent)
{
	const char *link = package_agent_setting(agent, "symlink", "link");
	const int is_shared = link ? is_on_shared_mount(link) : 0;
	enum agent_sight sight, before;
	struct err ignored;

	if (is_shared < 0 || program_environment(keeper, &ignored))
		return CRASH_UNKNOWN;
	if (is_shared)
		return CRASH_CLEAR;
	sight = before = agent_after_crash(keeper, agent, 0);
	if (sight != AGENT_ABSENT && is_to_stop(agent))
		sight = agent_after_crash(keeper, agent, 1);
	if (sight != AGENT_ABSENT)
		return before == AGENT_RUNS ? CRASH_RUNS : CRASH_UNKNOWN;
	if (crash_stop_finish(agent, &ignored) || stop_flush(agent))
		return CRASH_UNKNOWN;
	return before == AGENT_ABSENT ? CRASH_CLEAR : CRASH_STOPPED;
}

/* CRASH_CLEAR: this boot has not started it. One with the same settings may be this agent under another name. */
static enum crash_finding restart_look(const struct package *package, const struct resource *agent)
{
	char pattern[PATH_MAX], boot[MACHINE_BOOT_TEXT_BYTES];
	struct keeper_report report;
	struct err ignored;
	int found;

	if (machine_boot_text(boot, &ignored))
		return CRASH_UNKNOWN;
	found = records_each(record_path(pattern, package, agent, SAME_OBJECT, boot), NULL);
	if (found)
		return found < 0 ? CRASH_UNKNOWN : CRASH_RESTARTED;
	/* A changed package may run the same thing without a record. */
	if (is_to_stop(agent) && keeper_read(package->name, &report, NULL) == 0 && report.state)
		return CRASH_UNKNOWN;
	return records_each(record_path(pattern, package, agent, SAME_SETTINGS, boot), NULL)
		       ? CRASH_UNKNOWN
		       : CRASH_CLEAR;
}

/* An agent may hang without its disks, and a start must not wait for that. The caller kills what is left of it. */
static enum crash_finding agent_clear_or_yield(const struct keeper *keeper,
					       const struct resource *agent)
{
	enum crash_finding restart = restart_look(keeper->package, agent);
	const pid_t pid = restart ? -1 : fork();
	int status = SIGKILL;

	if (pid == 0)
		_exit((int)agent_clear(keeper, agent));
	while (pid > 0 && waitpid(pid, &status, WNOHANG) == 0) {
		restart = restart ?: restart_look(keeper->package, agent);
		if (restart)
			kill(pid, SIGKILL);
		clock_sleep_until(mono_add_ms(clock_now(), LOOK_MS));
	}
	return restart ?: WIFEXITED(status) ? WEXITSTATUS(status) : CRASH_UNKNOWN;
}

enum crash_finding crash_clear(const struct keeper *keeper, unsigned item, const char *path)
{
	const struct package *package = keeper->package;
	enum crash_finding finding;

	if (item > package->resources_count || package->resources[item - 1].kind != RESOURCE_AGENT)
		return CRASH_UNKNOWN;
	finding = agent_clear_or_yield(keeper, &package->resources[item - 1]);
	printf("%s\n%s\n", package->name, package->resources[item - 1].name);
	if (finding == CRASH_CLEAR || finding == CRASH_STOPPED)
		unlink(path);
	return finding;
}
