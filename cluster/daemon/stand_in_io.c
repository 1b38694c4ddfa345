/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * stand_in_io.c - starts the stand-in, and relieves it; see stand_in_io.h.
 */
#include "cluster/daemon/stand_in_io.h"

#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/pidfd.h>
#include <unistd.h>

#include "host/daemon.h"
#include "host/process.h"

enum {
	END_MS =
		60000, /* a stand-in stays while its disk stalls; this is less than systemd gives a start */
	THREADS_MS = 200, /* after the main thread has ended */
	LOOK_MS = 200,
};

static struct memory_process process_name(pid_t pid)
{
	struct process process = { 0 };

	process_look(pid, &process);
	return (struct memory_process){ .pid = pid, .start = process.start };
}

/* posix_spawn() keeps the priority and the blocked signals. */
void stand_in_start(struct memory *memory, const char *program, char *const argv[])
{
	pid_t pid;
	int error;

	if (!getenv("NOTIFY_SOCKET"))
		return;
	unsetenv("NOTIFY_SOCKET");
	memory->restart.ending = process_name(getpid());
	error = posix_spawn(&pid, program, NULL, NULL, argv, environ);
	if (error) {
		daemon_log(DAEMON_FAULT, "%s: %s; nobody stands in until the next clusterd",
			   program, strerror(error));
		return;
	}
	memory->restart.stand_in = process_name(pid);
	daemon_log(DAEMON_INFO, "process %d stands in until the next clusterd takes over", pid);
}

int stand_in_is_forsaken(const struct memory *memory, pid_t sender)
{
	const struct memory_process self = process_name(getpid()), *it = &memory->restart.stand_in;
	struct process ignored;

	return it->pid == self.pid && it->start == self.start && process_look(sender, &ignored);
}

/* Returns whether it has ended. A halt takes as long as it takes. */
static int end_ask(struct pollfd *end)
{
	pidfd_send_signal(end->fd, SIGUSR1, NULL, 0);
	for (int waited_ms = 0; poll(end, 1, LOOK_MS) != 1;) {
		sigset_t pending;

		sigpending(&pending);
		if (sigismember(&pending, SIGTERM))
			pidfd_send_signal(end->fd, SIGTERM, NULL, 0);
		else if ((waited_ms += LOOK_MS) >= END_MS)
			return 0;
	}
	return 1;
}

/* The lock on the memory may be free before the ports are. A pidfd tells when the last thread has gone. */
static int end_await(struct memory_process who, struct err *err)
{
	struct pollfd end = { .fd = who.pid == getpid() ? -1 : pidfd_open(who.pid, 0),
			      .events = POLLIN };
	struct process process;
	int has_ended = 1;

	if (end.fd < 0)
		return 0;
	if (process_look(who.pid, &process))
		poll(&end, 1, THREADS_MS);
	else if (process.start == who.start)
		has_ended = end_ask(&end);
	close(end.fd);
	if (has_ended)
		return 0;
	return err_set(err, RC_BUSY,
		       "see its alarm in journalctl -u clusterd, and whether a disk hangs",
		       "process %d: the former clusterd does not hand over", who.pid);
}

/* Who stands in is known only when the one who started it has ended. */
int stand_in_relieve(const char *socket, struct err *err)
{
	return end_await(memory_restart(socket).ending, err)
		       ?: end_await(memory_restart(socket).stand_in, err);
}
