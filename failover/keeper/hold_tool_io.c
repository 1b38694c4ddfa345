/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * hold_tool_io.c - runs `lockd --by-hand` and `lockd --free`; see hold_tool_io.h.
 */
#include "failover/keeper/hold_tool_io.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "failover/client/folder_io.h"
#include "failover/keeper/storage.h"
#include "host/program.h"

unsigned hold_tool_devices(const struct keeper *keeper, const char *paths[CLUSTER_GUARDS_MAX])
{
	const unsigned count = storage_devices(keeper, paths);
	unsigned present = 0;

	for (unsigned i = 0; i < count; i++)
		if (access(paths[i], F_OK) == 0)
			paths[present++] = paths[i];
	return present;
}

static pid_t tool_fork(const char *const *argv, int folder, int out)
{
	const pid_t keeper = getpid(), pid = fork();

	if (pid)
		return pid;
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == keeper &&
	    dup2(folder, STDIN_FILENO) >= 0 && dup2(out, STDOUT_FILENO) >= 0 &&
	    dup2(out, STDERR_FILENO) >= 0)
		execv(argv[0], (char *const *)argv);
	dprintf(out, "lockd: %s\n", strerror(errno));
	_exit(127);
}

static int tool_spawn(struct hold_tool *tool, const struct keeper *keeper, const char *program,
		      int folder, struct err *err)
{
	const char *name = keeper->package->name;
	const char *argv[CLUSTER_GUARDS_MAX + 6] = { program, "--by-hand", tool->deed, name };
	struct epoll_event readable = { .events = EPOLLIN };
	const struct cluster_conf *conf = keeper->conf;
	int pair[2], error;
	pid_t pid = -1;

	if (strcmp(tool->deed, "free") == 0) {
		argv[1] = "--free";
		argv[2 + hold_tool_devices(keeper, argv + 2)] = NULL;
	} else {
		unsigned words = 4;

		if (keeper->order.trusts_ids)
			argv[words++] = "--trust-disks";
		for (unsigned g = 0; g < conf->guards_count; g++)
			if (strcmp(conf->guards[g].lock, name) == 0)
				argv[words++] = conf->guards[g].url;
	}
	if (pipe2(pair, O_CLOEXEC | O_NONBLOCK))
		return err_set(err, RC_INTERNAL, NULL, "no pipe: %s", strerror(errno));
	if (epoll_ctl(tool->events, EPOLL_CTL_ADD, pair[0], &readable) == 0)
		pid = tool_fork(argv, folder, pair[1]);
	error = errno;
	close(pair[1]);
	if (pid < 0) {
		close(pair[0]);
		return err_set(err, RC_INTERNAL, NULL, "lockd: %s", strerror(error));
	}
	tool->pid = pid;
	tool->output = pair[0];
	return 0;
}

int hold_tool_start(struct hold_tool *tool, const struct keeper *keeper, const char *deed,
		    int events, struct err *err)
{
	char program[PATH_MAX], path[PATH_MAX];
	const int folder = open(keeper_path(path, keeper->package->name, ""), O_RDONLY | O_CLOEXEC);
	int rc = RC_BUSY;

	*tool = (struct hold_tool){ .deed = deed, .events = events };
	if (folder < 0)
		return err_set(err, RC_INTERNAL, NULL, "%s: %s", path, strerror(errno));
	if (flock(folder, LOCK_EX | LOCK_NB) == 0)
		rc = program_find("lockd", program, err)
			     ?: tool_spawn(tool, keeper, program, folder, err);
	close(folder);
	return rc;
}

static void tool_forget(struct hold_tool *tool)
{
	epoll_ctl(tool->events, EPOLL_CTL_DEL, tool->output, NULL);
	close(tool->output);
	waitpid(tool->pid, NULL, WNOHANG);
	tool->pid = 0;
}

/* The keeper may reap any child. So the last line tells the outcome, and not the exit status. */
int hold_tool_read(struct hold_tool *tool)
{
	char text[8192];
	ssize_t got = -1;

	while (tool->pid && (got = read(tool->output, text, sizeof text - 1)) > 0) {
		char *rest = text;

		text[got] = '\0';
		for (const char *line; (line = strsep(&rest, "\n")) && line[0];) {
			if (strcmp(tool->deed, "free") != 0)
				keeper_say("by hand, %s: %s", tool->deed, line);
			else if (strcmp(line, "done") != 0)
				keeper_say("freeing the devices: %s", line);
			snprintf(tool->said, sizeof tool->said, "%.500s", line);
		}
	}
	if (got == 0)
		tool_forget(tool);
	return got == 0;
}

/* A child that has been reaped may have left its number to a stranger. */
void hold_tool_abandon(struct hold_tool *tool)
{
	if (!tool->pid)
		return;
	if (waitpid(tool->pid, NULL, WNOHANG) == 0)
		kill(tool->pid, SIGKILL);
	tool_forget(tool);
}
