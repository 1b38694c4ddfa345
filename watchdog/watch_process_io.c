/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * watch_process_io.c - signals, memory and priority of watchdogd; see watch_process_io.h.
 */
#include "watchdog/watch_process_io.h"

#include <errno.h>
#include <malloc.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "watchdog/watch_log_io.h"
#include "watchdog/watch_socket_io.h"

enum { STACK_BYTES = 32 * 1024 }; /* more than the loop ever needs */

void process_signals_set(void (*on_stop)(int number))
{
	struct sigaction action = { .sa_handler = on_stop };
	sigset_t stops;

	sigemptyset(&stops);
	sigaddset(&stops, SIGTERM);
	sigaddset(&stops, SIGINT);
	sigaddset(&stops, SIGQUIT);
	sigaddset(&stops, SIGUSR1);
	sigprocmask(SIG_BLOCK, &stops, NULL); /* but in epoll_pwait() */
	sigaction(SIGTERM, &action, NULL);
	sigaction(SIGINT, &action, NULL);
	sigaction(SIGQUIT, &action, NULL);
	sigaction(SIGUSR1, &action, NULL);
	/* Keys at a terminal must not stop it: the machine would be reset. */
	signal(SIGTSTP, SIG_IGN);
	signal(SIGTTIN, SIG_IGN);
	signal(SIGTTOU, SIG_IGN);
	signal(SIGHUP, SIG_IGN);
	signal(SIGPIPE, SIG_IGN);
}

void process_harden(void)
{
	volatile char stack[STACK_BYTES];
	int error;

	for (size_t i = 0; i < sizeof stack; i += 1024)
		stack[i] = 0;
	malloc_trim(0); /* what libc took to start itself need not be locked */
	if (mlockall(MCL_CURRENT | MCL_FUTURE) != 0)
		log_line("mlockall: %s; its memory may be paged out, and be late to come back: run "
			 "as root, or raise LimitMEMLOCK=",
			 strerror(errno));
	/* What the kernel allocates for us must not wait for a disk to take dirty pages. Without the
	 * right (CAP_SYS_RESOURCE) it is one of the things that mlockall() above complains of. */
	prctl(PR_SET_IO_FLUSHER, 1, 0, 0, 0);
	error = small_file_write("/proc/self/oom_score_adj", 0, "-1000");
	if (error)
		log_line("oom_score_adj: %s; the kernel may kill it for memory: run it with "
			 "CAP_SYS_RESOURCE",
			 strerror(error));
}

void process_priority_set(int priority)
{
	struct sched_param param = { .sched_priority = priority };

	if (priority == 0 || sched_setscheduler(0, SCHED_RR | SCHED_RESET_ON_FORK, &param) == 0)
		return;
	log_line("real-time priority %d: %s; a busy machine may make it late: run as root, where "
		 "cgroups limit real-time outside of them; or give --priority 0",
		 priority, strerror(errno));
}

int process_detach(void)
{
	struct sched_param param = { 0 };
	pid_t child;

	sched_getparam(0, &param);
	child = fork();
	if (child < 0)
		return errno;
	if (child == 0) {
		process_harden();
		return 0;
	}
	/* From here: on a busy machine the child would not get as far as asking for it. */
	if (param.sched_priority)
		sched_setscheduler(child, SCHED_RR | SCHED_RESET_ON_FORK, &param);
	_exit(0);
}
