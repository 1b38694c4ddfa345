/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * stray_io.c - stops the daemon of an agent that was started without the cluster. Caller: agent_io.c.
 *
 * S11: it is outside the control group, and a start would leave it there.
 */
#include <dirent.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "failover/client/permit_io.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/unit.h"
#include "failover/package_names_wire.h"

static int stray_left(const struct resource *agent, struct err *err)
{
	return err_set(err, NOT_UNDONE,
		       "disable its unit, or end the process that is mistaken for it",
		       "%.100s may run already, and does not stop", agent->name);
}

/* One with a permit belongs to another package. */
static int has_stray_unit(const struct resource *agent)
{
	const char *unit = resource_use(agent).unit;

	return unit && !permit_is_given(unit) && unit_is_in_use(unit);
}

/* S1: a monitor that fails has not said "stopped". But early on it may just miss what is still to be mounted.
 * An init script that misses its files even says that it runs. */
static int stop(const struct keeper *keeper, const struct resource *agent, int is_early,
		struct err *err)
{
	const struct resource_use use = resource_use(agent);
	enum agent_sight sight;

	/* After the agent's stop, systemd would bring it back. */
	if (has_stray_unit(agent)) {
		keeper_say("agent %s: unit %s runs already, and is stopped first", agent->name,
			   use.unit);
		if (systemctl("stop", "--no-ask-password", use.unit, NULL, err))
			return stray_left(agent, err);
	}
	if (is_early && !use.is_server)
		return 0;
	if (use.is_server && strcmp(basename(strrchr(agent->agent.type, ':') + 1), "pgsql") == 0 &&
	    postmaster_pid_clear(agent, err))
		return is_early ? 0 : err->rc;
	sight = agent_probe(keeper, agent, 0);
	if (sight == AGENT_ABSENT || (sight == AGENT_AILS && is_early))
		return 0;
	keeper_say("agent %s: it %s, and is stopped first", agent->name,
		   sight == AGENT_RUNS ? "runs already" : "fails its monitor");
	return agent_driver.stop(keeper, agent, err) ? stray_left(agent, err) : 0;
}

int stray_stop(const struct keeper *keeper, const struct resource *agent, struct err *err)
{
	return stop(keeper, agent, 0, err);
}

static int has_files(const char *path)
{
	DIR *folder = path ? opendir(path) : NULL;
	int count = 0;

	while (folder && count <= 2 && readdir(folder))
		count++;
	if (folder)
		closedir(folder);
	return count > 2;
}

/* A monitor would delay each takeover, and no daemon works in an empty folder. */
static int mounts_hide_files(const struct package *package)
{
	for (unsigned r = 0; r < package->resources_count; r++)
		if (has_files(package_mount_point(&package->resources[r])))
			return 1;
	return 0;
}

/* In a child, for the agent's environment. The start of a mount has no limit, so this has time for a look, a stop, and two
 * looks after it. Before its turn the agent gets no stop from a halt. So a file tells that halt if this call is cut short. */
static int stop_early(const struct keeper *keeper, const struct resource *agent, struct err *err)
{
	char path[PATH_MAX];
	int status = 1;
	pid_t pid;

	keeper_say("agent %s: may run already, and is looked at first", agent->name);
	pid = keeper_file_put(keeper->package->name, "stray", agent->name) ? -1 : fork();
	if (pid == 0) {
		alarm((unsigned)((agent->halt_ms + 3ULL * agent->monitor_ms) / 1000 + 1));
		_exit(!program_environment(keeper, err) && stop(keeper, agent, 1, err));
	}
	if (pid < 0 || waitpid(pid, &status, 0) < 0 || status)
		return stray_left(agent, err);
	unlink(keeper_path(path, keeper->package->name, "stray"));
	return 0;
}

/* A mount would hide the pid file of a daemon that works on local files, and its stop would write to the shared ones.
 * Other agents than servers may act beyond this node, and must wait for their proof. */
int strays_stop_early(const struct keeper *keeper, const struct resource *from, struct err *err)
{
	for (; from < resources_end(keeper); from++)
		if (from->kind == RESOURCE_AGENT &&
		    (has_stray_unit(from) ||
		     (resource_use(from).is_server && mounts_hide_files(keeper->package))) &&
		    stop_early(keeper, from, err))
			return err->rc;
	return 0;
}
