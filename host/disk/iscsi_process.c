/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * iscsi_process.c - see iscsi_process.h.
 */
#include "host/disk/iscsi_process.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "host/program.h"

#define PROGRAM "holdfast-iscsi"

/* The process gets no arguments, no environment, and only the socket. It inherits this thread's
 * blocked signals, so a signal to the whole group ends no session. It shares our memory until exec,
 * so a large locked parent costs nothing. */
static int program_run(int program_fd, int socket_fd, pid_t *pid)
{
	char name[] = PROGRAM, path[32];
	char *arguments[] = { name, NULL }, *environment[] = { NULL };
	posix_spawn_file_actions_t files;
	int error = posix_spawn_file_actions_init(&files);

	if (error)
		return error;
	snprintf(path, sizeof path, "/proc/self/fd/%d", program_fd);
	error = posix_spawn_file_actions_adddup2(&files, socket_fd, 0);
	if (!error)
		error = posix_spawn(pid, path, &files, NULL, arguments, environment);
	posix_spawn_file_actions_destroy(&files);
	return error;
}

int iscsi_process_start(struct iscsi_process *process, const char *name, struct err *err)
{
	char path[PATH_MAX];
	int ends[2], error;

	if (process->program_fd < 0 && program_find(PROGRAM, path, err) == 0)
		process->program_fd = open(path, O_PATH | O_CLOEXEC);
	if (process->program_fd < 0)
		return err_set(err, RC_INTERNAL, "install Holdfast again, with all its programs",
			       "%s: " PROGRAM ", which talks to iSCSI targets, is not found", name);
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
		return err_set(err, RC_INTERNAL, NULL, "%s: no sockets: %s", name, strerror(errno));
	error = program_run(process->program_fd, ends[1], &process->pid);
	close(ends[1]);
	if (error) {
		close(ends[0]);
		return err_set(err, RC_INTERNAL, NULL, "%s: " PROGRAM " does not start: %s", name,
			       strerror(error));
	}
	process->fd = ends[0];
	return 0;
}

void iscsi_process_kill(struct iscsi_process *process)
{
	if (process->fd < 0)
		return;
	close(process->fd);
	process->fd = -1;
	kill(process->pid, SIGKILL);
	while (waitpid(process->pid, NULL, 0) < 0 && errno == EINTR)
		;
}

void iscsi_process_end(struct iscsi_process *process)
{
	iscsi_process_kill(process);
	if (process->program_fd >= 0)
		close(process->program_fd);
	process->program_fd = -1;
}
