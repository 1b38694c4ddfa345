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

/* Before its turn the agent gets no stop from a halt. So a file tells that halt if this call is cut short. */
static int sighting_note(const struct keeper *keeper, const struct resource *agent, struct err *err)
{
	if (keeper_file_put(keeper->package->name, STRAY_AGENT, agent->name) == 0)
		return 0;
	return err_set(err, NOT_UNDONE, "stop it, and make room in /run",
		       "%.100s runs already, and that cannot be noted", agent->name);
}

static void sighting_forget(const struct keeper *keeper)
{
	char path[PATH_MAX];

	unlink(keeper_path(path, keeper->package->name, STRAY_AGENT));
}

static int pid_file_refuse(struct err *err)
{
	return err_set(err, RC_UNSUPPORTED,
		       "give each server a pid file of its own, or remove a stale one",
		       "its pid file names a process of another package or resource");
}

/* S1: a monitor that fails has not said "stopped". But early on it may just miss what is still to be mounted.
 * An init script that misses its files even says that it runs. */
static int stop(const struct keeper *keeper, const struct resource *agent, int is_early,
		struct err *err)
{
	const struct resource_use use = resource_use(agent);
	const int rc = unit_stray_probe(use.unit, err);
	enum agent_sight sight;

	/* After the agent's stop, systemd would bring it back. */
	if (rc == RC_BUSY) {
		if (is_early && sighting_note(keeper, agent, err))
			return err->rc;
		if (unit_stray_stop(use.unit, err))
			return stray_left(agent, err);
	} else if (rc) {
		return rc;
	}
	if (is_early && !use.is_server)
		return 0;
	/* A bare mount point is immutable, so a file that names a stranger stays there. */
	if (use.is_server && strcmp(basename(strrchr(agent->agent.type, ':') + 1), "pgsql") == 0 &&
	    postmaster_pid_clear(agent, err))
		return is_early ? 0 : err->rc;
	sight = agent_probe(keeper, agent, is_early ? agent->monitor_ms : 0);
	if (sight == AGENT_ABSENT || (sight == AGENT_AILS && is_early))
		return 0;
	if (use.unit && permit_is_given(use.unit) && unit_is_seen_active(use.unit))
		return err_set(err, RC_UNSUPPORTED, "give the agent a configuration of its own",
			       "a package runs this server as the unit %.100s", use.unit);
	if (sight != AGENT_SILENT && pid_file_is_anothers(keeper, agent))
		return is_early ? 0 : pid_file_refuse(err);
	if (is_early && sighting_note(keeper, agent, err))
		return err->rc;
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

/* In a child, for the agent's environment. The start of a mount has no limit, so this has time for a stop, and for two
 * looks before and after it. */
static int stop_early(const struct keeper *keeper, const struct resource *agent, struct err *err)
{
	enum { CLEAR, UNKNOWN, LEFT };
	const int was_unmarked = keeper_lacks(keeper->package->name, STRAY_AGENT);
	int status = SIGKILL;
	pid_t pid;

	keeper_say("agent %s: may run already, and is looked at first", agent->name);
	pid = fork();
	if (pid == 0) {
		alarm((unsigned)((agent->halt_ms + 4ULL * agent->monitor_ms) / 1000 + 1));
		if (!program_environment(keeper, err) && !stop(keeper, agent, 1, err))
			_exit(CLEAR);
		keeper_say("agent %s: %s", agent->name, err->text);
		_exit(err->rc == NOT_UNDONE ? LEFT : UNKNOWN);
	}
	if (pid > 0 && waitpid(pid, &status, 0) == pid && status == 0) {
		/* The mark of an earlier call may be for a later agent. */
		if (was_unmarked)
			sighting_forget(keeper);
		return 0;
	}
	if (WEXITSTATUS(status) == LEFT || !keeper_lacks(keeper->package->name, STRAY_AGENT))
		return stray_left(agent, err);
	return err_set(err, RC_STATE, SEE_LOG, "cannot tell whether %.100s runs already",
		       agent->name);
}

/* A mount would hide the pid file of a daemon that works on local files, and its stop would write to the shared ones.
 * Other agents than servers may act beyond this node, and must wait for their proof. */
int strays_stop_early(const struct keeper *keeper, const struct resource *from, struct err *err)
{
	for (; from < resources_end(keeper); from++) {
		int rc = from->kind == RESOURCE_AGENT
				 ? unit_stray_probe(resource_use(from).unit, err)
				 : 0;

		if (rc == RC_BUSY ||
		    (!rc && resource_use(from).is_server && mounts_hide_files(keeper->package)))
			rc = stop_early(keeper, from, err);
		if (rc)
			return rc;
	}
	sighting_forget(keeper);
	return 0;
}
