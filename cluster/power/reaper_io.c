/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * reaper_io.c - ends what a fence agent has left; see reaper_io.h.
 */
#include "cluster/power/reaper_io.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cluster/power/holdfast_power.h"
#include "host/child.h"
#include "host/clock.h"
#include "host/file.h"

enum { LOOK_MS = 50, LIST_BYTES = 8192, UNKNOWN = POWER_EXIT_UNPROVEN | POWER_EXIT_MAY_YET_CUT };

/* The children of those that are killed come to us. No number is used again before we have reaped it. */
void reaper_clear(void)
{
	for (pid_t ended; (ended = waitpid(-1, NULL, WNOHANG)) >= 0;) {
		char list[LIST_BYTES], *at = list;

		file_read("/proc/thread-self/children", list, sizeof list);
		/* A number without its blank was cut off. */
		for (long pid; (pid = strtol(at, &at, 10)) > 0 && *at == ' ';)
			kill((pid_t)pid, SIGKILL);
		if (!ended)
			clock_sleep_until(mono_add_ms(clock_now(), 1));
	}
}

/* The child ends its agents by the expiry, and then needs a moment to say why. */
static int child_await(pid_t child, const sigset_t *signals, mono_t expires)
{
	const struct timespec look = { .tv_nsec = (long)LOOK_MS * MONO_NS_PER_MS };
	int status;

	while (mono_before(clock_now(), mono_add_ms(expires, CHILD_GRACE_MS / 2))) {
		if (sigtimedwait(signals, NULL, &look) == SIGTERM)
			kill(child, SIGTERM);
		if (waitpid(child, &status, WNOHANG) == child)
			return WIFEXITED(status) ? WEXITSTATUS(status) : UNKNOWN;
	}
	return UNKNOWN;
}

int reaper_begin(mono_t expires)
{
	const pid_t reaper = getpid();
	sigset_t signals, before;
	pid_t child;

	sigemptyset(&signals);
	sigaddset(&signals, SIGTERM);
	sigaddset(&signals, SIGCHLD);
	sigprocmask(SIG_BLOCK, &signals, &before);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	child = fork();
	if (child < 0)
		return -1;
	if (child) {
		const int status = child_await(child, &signals, expires);

		reaper_clear();
		_exit(status);
	}
	/* Whoever kills the reaper by its process group spares this one. So does pkill, but pidof finds both. */
	setpgid(0, 0);
	prctl(PR_SET_NAME, "holdfast-fencer");
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	prctl(PR_SET_PDEATHSIG, SIGTERM);
	if (getppid() != reaper)
		_exit(1);
	sigprocmask(SIG_SETMASK, &before, NULL);
	return 0;
}
