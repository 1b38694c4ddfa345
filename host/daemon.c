/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * daemon.c - log, memory and priority of a daemon; see daemon.h.
 */
#include "host/daemon.h"

#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <poll.h>
#include <sched.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/text.h"
#include "host/confine.h"

/* ---- log ---- */

/* A journal that takes nothing costs lines, never time. Threads other than the loop's come here too. */
static void line_write(const char *line, size_t length)
{
	struct pollfd fd = { .fd = STDERR_FILENO, .events = POLLOUT };

	if (send(STDERR_FILENO, line, length, MSG_DONTWAIT | MSG_NOSIGNAL) >= 0 ||
	    errno != ENOTSOCK)
		return;
	/* A pipe that is writable takes a line of this length whole. */
	if (poll(&fd, 1, 0) == 1 && (fd.revents & POLLOUT))
		(void)!write(STDERR_FILENO, line, length);
}

static void line_log(enum daemon_weight weight, const char *text)
{
	char line[1024];
	const char *journal = getenv("JOURNAL_STREAM");
	int length;

	length = journal ? snprintf(line, sizeof line, "<%d>%s\n", (int)weight, text)
			 : snprintf(line, sizeof line, "%s: %s\n", program_invocation_short_name,
				    text);
	if (length >= (int)sizeof line) {
		length = sizeof line - 1;
		line[length - 1] = '\n';
	}
	line_write(line, (size_t)length);
}

/* It may hold what another node has said: no line break and no colour of his comes through. */
void daemon_format(char text[DAEMON_TEXT_BYTES], const char *fmt, va_list ap)
{
	vsnprintf(text, DAEMON_TEXT_BYTES, fmt, ap);
	text_clean(text, DAEMON_TEXT_BYTES, text, strlen(text));
}

void daemon_log(enum daemon_weight weight, const char *fmt, ...)
{
	char text[DAEMON_TEXT_BYTES];
	va_list ap;

	va_start(ap, fmt);
	daemon_format(text, fmt, ap);
	va_end(ap);
	line_log(weight, text);
}

/* ---- hardening ---- */

static int score_write(void)
{
	int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
	int error = fd < 0 ? errno : 0;

	if (fd >= 0 && write(fd, "-1000", 5) != 5)
		error = errno;
	if (fd >= 0)
		close(fd);
	return error;
}

void daemon_harden(int priority)
{
	struct sched_param param = { .sched_priority = priority };
	int error;

	/* What is freed goes back, and one arena is enough for all threads. */
	mallopt(M_ARENA_MAX, 1);
	/* Pages as they are used, not the whole of every library and stack: what runs once an
	 * interval has been used before it matters. */
	if (mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT) != 0)
		daemon_log(
			DAEMON_WARN,
			"mlockall: %s; its memory may be paged out, and be late to come back: run "
			"it as root, or raise LimitMEMLOCK=",
			strerror(errno));
	/* What the kernel allocates for us must not wait for a disk to take dirty pages. */
	prctl(PR_SET_IO_FLUSHER, 1, 0, 0, 0);
	error = score_write();
	if (error)
		daemon_log(DAEMON_WARN,
			   "oom_score_adj: %s; the kernel may kill it for memory: run it with "
			   "CAP_SYS_RESOURCE",
			   strerror(error));
	/* Last: /proc/self is root's alone from here on. */
	confine_secrets();
	/* Threads inherit it: the disks' workers carry the heartbeat. */
	if (priority != 0 && sched_setscheduler(0, SCHED_RR, &param) != 0)
		daemon_log(
			DAEMON_WARN,
			"real-time priority %d: %s; a busy machine may make it late: run it as "
			"root, where cgroups limit real-time outside of them; or give --priority 0",
			priority, strerror(errno));
}
