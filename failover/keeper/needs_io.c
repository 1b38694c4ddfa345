/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * needs_io.c - asks whether a resource lies on the guarded disks, with a timeout; see storage.h.
 *
 * Callers: the `needs` of the drivers. Those run in the keeper itself, which must stay free to stop
 * its package while a disk or a file server hangs. So a child process asks. One timeout covers all
 * resources together, or packaged would take the keeper for hung. Without an answer the resource
 * counts as not guarded, which is the safe side.
 */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "failover/keeper/storage.h"
#include "host/clock.h"

enum { NEEDS_MS = 10000 };

/* The child may hang in the kernel. So it closes the keeper's descriptors, by which packaged sees
 * the keeper end. */
static pid_t child_ask(const struct keeper *keeper, const struct resource *resource,
		       storage_question *is_guarded, int answer)
{
	const pid_t pid = fork();
	char byte;

	/* Parent and child both set the group, because the kill may come before the child runs. */
	if (pid > 0)
		setpgid(pid, pid);
	if (pid)
		return pid;
	setpgid(0, 0);
	prctl(PR_SET_NAME, "holdfast-call");
	close_range(STDERR_FILENO + 1, (unsigned)answer - 1, 0);
	closefrom(answer + 1);
	byte = (char)(is_guarded(keeper, resource) != 0);
	_exit(write(answer, &byte, 1) != 1);
}

int storage_is_guarded_in_time(const struct keeper *keeper, const struct resource *resource,
			       const char *name, storage_question *is_guarded)
{
	static bool has_hung;
	static int left_ms = NEEDS_MS;
	const mono_t until = mono_add_ms(clock_now(), left_ms);
	struct pollfd answer = { .events = POLLIN };
	char byte = 0;
	int ends[2];
	pid_t pid;

	if (!storage_guards(keeper))
		return 0;
	if (resource->kind != RESOURCE_VOLUMES && strncmp(name, "/dev/", 5) == 0)
		return is_guarded(keeper, resource);
	if (has_hung || !mono_is_never(keeper->order.stop_by) || pipe2(ends, O_CLOEXEC))
		return 0;
	pid = child_ask(keeper, resource, is_guarded, ends[1]);
	close(ends[1]);
	answer.fd = ends[0];
	has_hung = pid > 0 && poll(&answer, 1, left_ms) != 1;
	left_ms = (int)mono_left_ms(clock_now(), until);
	if (has_hung) {
		kill(-pid, SIGKILL);
		keeper_say("%.200s: the search for its disks hangs; they count as not guarded",
			   name);
	}
	if (pid < 0)
		keeper_say("%.200s: no process can search for its disks; they count as not guarded",
			   name);
	if (has_hung || read(ends[0], &byte, 1) != 1)
		byte = 0;
	close(ends[0]);
	return byte;
}
