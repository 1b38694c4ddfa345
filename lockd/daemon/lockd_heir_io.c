/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd_heir_io.c - the next lockd as a child; see lockd_heir_io.h.
 */
#include "lockd/daemon/lockd_heir_io.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "host/clock.h"
#include "host/daemon.h"
#include "lockd/daemon/lockd_state_io.h"
#include "watchdog/client/notify_io.h"

enum { LOOK_MS = 1000, EXIT_FAULT = 1 };

static volatile sig_atomic_t stop_is_wanted, restart_is_wanted;

static void signalled(int number)
{
	stop_is_wanted |= number == SIGTERM || number == SIGINT;
	restart_is_wanted |= number == SIGUSR1;
}

/* Returns 0 if there is none. It dies with this process, which systemd takes for lockd. */
static pid_t heir_start(const char *program, char **words)
{
	const pid_t parent = getpid(), pid = fork();

	if (pid < 0)
		daemon_log(DAEMON_FAULT, "fork: %s; it is tried again", strerror(errno));
	if (pid)
		return pid < 0 ? 0 : pid;
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent)
		execv(program, words);
	_exit(EXIT_FAULT);
}

/* This process cannot end while it hangs, and so no restart could follow. */
static void signals_pass(pid_t heir, int hangs)
{
	if (restart_is_wanted && hangs) {
		notify_send("EXTEND_TIMEOUT_USEC=90000000");
	} else if (restart_is_wanted && !stop_is_wanted) {
		restart_is_wanted = 0;
		kill(heir, SIGUSR1);
	}
	if (stop_is_wanted)
		kill(heir, SIGTERM);
}

int lockd_heir_run(struct lockd *lockd, const char *program, char **words, bool has_restart_request)
{
	static const int numbers[] = { SIGTERM, SIGINT, SIGUSR1, SIGCHLD };
	pid_t heir = 0;
	int status;

	restart_is_wanted = has_restart_request;
	for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
		signal(numbers[i], signalled);
	daemon_log(DAEMON_WARN, "a disk hangs in the kernel, so the next lockd runs as a child");
	while (heir || !stop_is_wanted) {
		const int hangs = disk_any_waits();

		/* systemd listens to the main process only. */
		notify_alive(clock_now());
		if (!hangs)
			lockd_state_close(lockd);
		if (heir)
			signals_pass(heir, hangs);
		else
			heir = heir_start(program, words);
		clock_sleep_until(mono_add_ms(clock_now(), LOOK_MS));
		if (!heir || waitpid(heir, &status, WNOHANG) != heir)
			continue;
		if (status == 0 || stop_is_wanted || !hangs)
			return WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_FAULT;
		/* Nobody else can start another. */
		heir = 0;
		clock_sleep_until(mono_add_ms(clock_now(), LOOK_MS));
	}
	return 0;
}
