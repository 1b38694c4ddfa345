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

static int has_active_unit(const struct resource *agent)
{
	return resource_use(agent).unit && unit_is_seen_active(resource_use(agent).unit);
}

/* Before its turn the agent gets no stop from a halt. So a file tells that halt if this call is cut short. */
static int stop_announce(const struct keeper *keeper, const struct resource *agent, int is_early,
			 const char *finding)
{
	keeper_say("agent %s: %s, and is stopped first", agent->name, finding);
	return is_early ? keeper_file_put(keeper->package->name, "stray", agent->name) : 0;
}

/* S1: a monitor that fails has not said "stopped". But early on it may just miss what is still to be mounted. */
static int stop(const struct keeper *keeper, const struct resource *agent, int is_early,
		struct err *err)
{
	const char *type = agent->agent.type;
	enum agent_sight sight;

	/* After the agent's stop, systemd would bring it back. */
	if (has_active_unit(agent) &&
	    (stop_announce(keeper, agent, is_early, "its unit runs already") ||
	     systemctl("stop", "--no-ask-password", resource_use(agent).unit, NULL, err)))
		return stray_left(agent, err);
	if (*type == 'o' && strcmp(basename(strrchr(type, ':') + 1), "pgsql") == 0 &&
	    postmaster_pid_clear(agent, err))
		return is_early ? 0 : err->rc;
	sight = agent_probe(keeper, agent, 0);
	if (sight == AGENT_ABSENT || (sight == AGENT_AILS && is_early))
		return 0;
	if (stop_announce(keeper, agent, is_early,
			  sight == AGENT_RUNS ? "it runs already" : "it fails its monitor") ||
	    agent_driver.stop(keeper, agent, err))
		return stray_left(agent, err);
	return 0;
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

/* A mount would hide the pid file of a daemon that works on local files, and its stop would write to the shared ones.
 * Other agents may act beyond this node, and must wait for their proof. Each gets a child, for its environment. */
int strays_stop_early(const struct keeper *keeper, const struct resource *from, struct err *err)
{
	for (; from < resources_end(keeper); from++) {
		const struct resource_use use = resource_use(from);
		int status = 1;
		pid_t pid;

		if (from->kind != RESOURCE_AGENT || !(use.is_server || use.unit) ||
		    !(has_active_unit(from) || mounts_hide_files(keeper->package)))
			continue;
		pid = fork();
		if (pid == 0)
			_exit(!program_environment(keeper, err) && stop(keeper, from, 1, err));
		if (pid < 0 || waitpid(pid, &status, 0) < 0 || status)
			return stray_left(from, err);
	}
	return 0;
}
