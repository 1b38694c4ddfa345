/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * process.c - what the kernel tells of a process; see process.h.
 */
#include "host/process.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <unistd.h>

/* The fields behind the name in "pid (name) state ppid ...", proc_pid_stat(5). */
enum { FIELD_STATE, FIELD_PARENT, FIELD_THREADS = 17, FIELD_START = 19, FIELDS };

static int look_once(pid_t pid, struct process *process)
{
	char path[64], text[1024];
	const char *fields[FIELDS], *at;
	ssize_t got;
	int fd;

	snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return -1;
	got = read(fd, text, sizeof text - 1);
	close(fd);
	text[got > 0 ? got : 0] = '\0';
	/* The name may hold anything, also a parenthesis. */
	at = strrchr(text, ')');
	for (size_t i = 0; i < FIELDS; i++) {
		at = at ? strchr(at, ' ') : NULL;
		if (!at)
			return -1;
		fields[i] = ++at;
	}
	*process = (struct process){ .parent = (pid_t)strtol(fields[FIELD_PARENT], NULL, 10),
				     .start = strtoull(fields[FIELD_START], NULL, 10),
				     .state = *fields[FIELD_STATE] };
	/* One whose first thread has ended while others run looks like a zombie too. */
	return strchr("ZX", process->state) && strtol(fields[FIELD_THREADS], NULL, 10) <= 1 ? -1
											    : 0;
}

/* A process seems gone for a moment while a thread other than its first one calls execve(2). */
int process_look(pid_t pid, struct process *process)
{
	return look_once(pid, process) == 0 ? 0 : look_once(pid, process);
}

int process_ends_within(pid_t child, int ms)
{
	const int fd = pidfd_open(child, 0);
	const int is_over = fd >= 0 &&
			    poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, ms) == 1;

	if (fd >= 0)
		close(fd);
	return is_over;
}

int process_child_wait(pid_t child, int ms)
{
	const int is_over = process_ends_within(child, ms);
	int status = 0;

	if (!is_over)
		kill(child, SIGKILL);
	/* One that hangs in the kernel is left there. */
	if (waitpid(child, &status, is_over ? 0 : WNOHANG) != child || !WIFEXITED(status))
		return -1;
	return WEXITSTATUS(status);
}
