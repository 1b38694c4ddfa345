/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mounts_pause.c - holds processes still for the moment of an unmount, where killing does not help; see mounts_parts.h.
 *
 * - The parent of a user may start the next one before the unmount.
 * - Who sleeps in the open of a FIFO holds its mount, and nothing tells which. A pause takes him out of that call.
 *   Afterwards he begins it anew, so a bystander comes to no harm.
 *
 * A child does it by ptrace(2). Unlike after SIGSTOP, no shell notices, and all go on when that child ends, however it ends.
 */
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <unistd.h>

#include "host/file.h"
#include "host/mounts_parts.h"

enum { SEARCH_MS = 250, PAUSE_S = 1 };

/* Holdfast's daemons run in real time, and a node's lease depends on them. */
static int may_pause(pid_t thread)
{
	const int policy = sched_getscheduler(thread) & ~SCHED_RESET_ON_FORK;

	return policy != SCHED_RR && policy != SCHED_FIFO;
}

static void thread_pause(pid_t thread, void *context)
{
	(void)context;
	if (may_pause(thread) && ptrace(PTRACE_SEIZE, thread, NULL, NULL) == 0)
		ptrace(PTRACE_INTERRUPT, thread, NULL, NULL);
}

/* The name is fifo_open where the compiler has inlined the other function of fs/pipe.c. */
static void waiter_pause(pid_t thread, void *context)
{
	char path[64], function[64];

	snprintf(path, sizeof path, "/proc/%d/wchan", (int)thread);
	if (file_read(path, function, sizeof function) > 0 &&
	    (strstr(function, "wait_for_partner") || strstr(function, "fifo_open")))
		thread_pause(thread, context);
}

static void waiters_pause(pid_t pid, void *context)
{
	mounts_threads_each(pid, waiter_pause, context);
}

static void parent_pause(pid_t pid, void *mounts)
{
	char path[64];
	pid_t parent;

	if (!mounts_used_openly(mounts, pid))
		return;
	snprintf(path, sizeof path, "/proc/%d/status", (int)pid);
	parent = (pid_t)mounts_number_read(AT_FDCWD, path, "\nPPid:");
	if (parent > 1 && parent != getppid())
		mounts_threads_each(parent, thread_pause, NULL);
}

pid_t mounts_pause(struct mounts *mounts)
{
	const pid_t parent = getpid();
	int done[2];
	pid_t child;

	if (pipe2(done, O_CLOEXEC))
		return -1;
	child = fork();
	if (child == 0) {
		sigset_t none;

		/* Its output is closed when it has looked at all. */
		dup2(done[1], STDOUT_FILENO);
		closefrom(STDERR_FILENO);
		sigemptyset(&none);
		sigprocmask(SIG_SETMASK, &none, NULL);
		signal(SIGALRM, SIG_DFL);
		alarm(PAUSE_S);
		if (prctl(PR_SET_PDEATHSIG, SIGKILL) || getppid() != parent)
			_exit(1);
		mounts_processes_each(waiters_pause, NULL);
		mounts_processes_each(parent_pause, mounts);
		close(STDOUT_FILENO);
		for (;;)
			pause();
	}
	close(done[1]);
	poll(&(struct pollfd){ .fd = done[0], .events = POLLIN }, 1, SEARCH_MS);
	close(done[0]);
	return child;
}

void mounts_resume(pid_t child)
{
	if (child > 0 && kill(child, SIGKILL) == 0)
		mounts_child_wait(child, SEARCH_MS);
}
