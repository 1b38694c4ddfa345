/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_confine.c - what a process that talks to a network can no longer do to others of its kind.
 *
 * LINK: host base
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/securebits.h>
#include <linux/sockios.h>
#include <signal.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "host/confine.h"

enum { NOT_CONFINED = 77 };

/* The first argument of each is -1. The kernel answers that with another error than the filter's EPERM. */
static const struct {
	long number, second, third;
} refused[] = {
	{ SYS_fcntl, F_SETOWN, 0 },
	{ SYS_fcntl, F_SETOWN_EX, 0 },
	{ SYS_fcntl, F_SETSIG, 0 },
	{ SYS_fcntl, F_SETLEASE, 0 },
	{ SYS_fcntl, F_SETFL, O_ASYNC },
	{ SYS_ioctl, FIOSETOWN, 0 },
	{ SYS_ioctl, SIOCSPGRP, 0 },
	{ SYS_ioctl, FIOASYNC, 0 },
	{ SYS_ioctl, TIOCSTI, 0 },
	{ SYS_ioctl, TIOCSPGRP, 0 },
	{ SYS_pidfd_send_signal, 0, 0 },
	{ SYS_tkill, 0, 0 },
	{ SYS_rt_sigqueueinfo, 0, 0 },
	{ SYS_rt_tgsigqueueinfo, 0, 0 },
	{ SYS_setpriority, 0, 0 },
	{ SYS_sched_setscheduler, 0, 0 },
	{ SYS_sched_setattr, 0, 0 },
	{ SYS_sched_setparam, 0, 0 },
	{ SYS_sched_setaffinity, 0, 0 },
	{ SYS_ioprio_set, 0, 0 },
	{ SYS_setpgid, 0, 0 },
	{ SYS_execve, 0, 0 },
	{ SYS_execveat, 0, 0 },
	{ SYS_setsid, 0, 0 },
	{ SYS_memfd_create, 0, 0 },
	{ SYS_shmget, 0, 0 },
	{ SYS_semget, 0, 0 },
	{ SYS_msgget, 0, 0 },
	{ SYS_mq_open, 0, 0 },
};

/* In a confined process: 0, or the number of what was not as it should be. */
static int look(pid_t other)
{
	struct rlimit limit;
	struct __user_cap_header_struct head = { .version = _LINUX_CAPABILITY_VERSION_3 };
	struct __user_cap_data_struct left[2] = { 0 };
	char path[64];

	/* The change of user takes no capability now, as under AmbientCapabilities= of a unit. */
	prctl(PR_SET_SECUREBITS, SECBIT_NO_SETUID_FIXUP, 0, 0, 0);
	if (confine_network())
		return 1;
	/* The sanitizers' own work would be refused: there, nothing is. */
	if (syscall(SYS_keyctl, 0, 0, 0) == 0 || errno != EPERM)
		return NOT_CONFINED;
	if (syscall(SYS_capget, &head, left) || left[0].permitted || left[1].permitted)
		return 8;
	if (kill(other, 0) == 0 || errno != EPERM)
		return 2;
	if (syscall(SYS_tgkill, other, other, 0) == 0 || errno != EPERM)
		return 3;
	if (prlimit(other, RLIMIT_NOFILE, NULL, &limit) == 0 || errno != EPERM)
		return 4;
	if (getrlimit(RLIMIT_NOFILE, &limit) || syscall(SYS_tgkill, getpid(), getpid(), 0))
		return 5;
	snprintf(path, sizeof path, "/proc/%d/oom_score_adj", (int)other);
	if (access(path, W_OK) == 0)
		return 6;
	if (syscall(SYS_fcntl, -1L, F_SETFL, O_NONBLOCK) == 0 || errno != EBADF)
		return 7;
	if (fork() >= 0)
		return 9;
	for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++)
		if (syscall(refused[i].number, -1L, refused[i].second, refused[i].third, 0L) == 0 ||
		    errno != EPERM)
			return 10 + (int)i;
	return 0;
}

static void confined_processes_leave_each_other_alone(void **)
{
	int ready[2], status;
	char byte;
	pid_t first, second;

	assert_return_code(pipe(ready), errno);
	first = fork();
	if (first == 0) {
		(void)!write(ready[1], "", confine_network() ? 0 : 1);
		for (;;)
			pause();
	}
	assert_int_equal(read(ready[0], &byte, 1), 1);
	second = fork();
	if (second == 0)
		_exit(look(first));
	assert_int_equal(waitpid(second, &status, 0), second);
	kill(first, SIGKILL);
	waitpid(first, NULL, 0);
	assert_true(WIFEXITED(status));
	if (WEXITSTATUS(status) == NOT_CONFINED)
		skip();
	assert_int_equal(WEXITSTATUS(status), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(confined_processes_leave_each_other_alone),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
