/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * process.c - what the kernel tells of a process; see process.h.
 */
#include "host/process.h"

#include <dirent.h>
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

/* Who holds this thread after its SIGKILL; 0: nobody. That signal has ended every stop but the one at the exit.
 * The tracer of another stop may be innocent: any process can make its parent its tracer. */
static pid_t holder_of(pid_t thread)
{
	struct process process;
	char path[64], line[256];
	long tracer = 0;
	FILE *file;

	snprintf(path, sizeof path, "/proc/%d/status", (int)thread);
	file = fopen(path, "re");
	if (!file)
		return 0;
	while (fgets(line, sizeof line, file)) {
		if (strncmp(line, "TracerPid:", 10) == 0)
			tracer = strtol(line + 10, NULL, 10);
	}
	fclose(file);
	return tracer > 1 && process_look(thread, &process) == 0 && process.state == 't'
		       ? (pid_t)tracer
		       : 0;
}

pid_t process_tracers_kill(pid_t pid)
{
	enum { CHAIN_MAX = 8 }; /* a tracer may be held too */
	const struct dirent *entry;
	pid_t last = 0;
	char path[64];
	DIR *threads;

	snprintf(path, sizeof path, "/proc/%d/task", (int)pid);
	threads = opendir(path);
	if (!threads)
		return 0;
	while ((entry = readdir(threads))) {
		pid_t held = (pid_t)strtol(entry->d_name, NULL, 10);

		for (int i = 0;
		     i < CHAIN_MAX && (held = holder_of(held)) && kill(held, SIGKILL) == 0; i++)
			last = held;
	}
	closedir(threads);
	return last;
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
