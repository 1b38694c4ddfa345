/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * holdfast_iscsi.c - the process of one iSCSI session: the only one that parses what a target sends.
 *
 * Caller: disk_iscsi.c starts it for each login; see iscsi_talk.h for what they say to each other. Before it
 * hears of a target it has given up root, real-time priority and most system calls. Whoever takes it over can
 * tell lies about the contents of that one disk, as the target itself could. He can also still open
 * connections, and read what every user can.
 *
 * Signals: all are blocked by the disk. It ends when its socket closes, or with the thread that started it.
 */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "host/confine.h"
#include "host/disk/iscsi/iscsi_session.h"

enum {
	DISK_FD = 0,
	/* Libraries, the data of one command, and what a target can make libiscsi put together. */
	MEMORY_BYTES_MAX = 128 << 20,
	NICE_OF_REAL_TIME = -20,
};

/* No descriptor but that of the disk. */
static void files_drop(void)
{
	close_range(DISK_FD + 1, ~0U, 0);
	/* A library that prints must not print into a socket. */
	if (open("/dev/null", O_WRONLY) != STDOUT_FILENO || dup(STDOUT_FILENO) != STDERR_FILENO)
		exit(1);
}

/* Instead of real-time priority, with which it could take a processor for good, the best of the others. */
static void priority_drop(void)
{
	const struct sched_param plain = { 0 };

	if (sched_getscheduler(0) == SCHED_OTHER)
		return;
	sched_setscheduler(0, SCHED_OTHER, &plain);
	setpriority(PRIO_PROCESS, 0, NICE_OF_REAL_TIME);
}

/* 0, or an errno when it is still root. A kernel without the filter of system calls is no reason to have no disk. */
static int privileges_drop(void)
{
	int error;

	/* It was run by a number. */
	prctl(PR_SET_NAME, "holdfast-iscsi");
	confine_secrets();
	files_drop();
	priority_drop();
	confine_memory(MEMORY_BYTES_MAX);
	error = confine_network();
	/* After the change of user, which clears it. */
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	return geteuid() == 0 ? error : 0;
}

/* 0, or -1 when the disk has closed its end. */
static int read_all(void *data, size_t bytes)
{
	return recv(DISK_FD, data, bytes, MSG_WAITALL) == (ssize_t)bytes ? 0 : -1;
}

/* With its data in one piece, so that the disk is woken once. */
static int answer_send(struct iscsi_answer *answer, void *data)
{
	struct iovec parts[] = { { answer, sizeof *answer }, { data, data ? answer->bytes : 0 } };
	const struct msghdr message = { .msg_iov = parts, .msg_iovlen = 2 };
	size_t bytes = parts[0].iov_len + parts[1].iov_len;

	return sendmsg(DISK_FD, &message, MSG_NOSIGNAL) == (ssize_t)bytes ? 0 : -1;
}

static void serve(struct iscsi_session *session, uint8_t *data)
{
	struct iscsi_answer answer = { 0 };
	struct iscsi_command command;

	while (answer.lost.rc == 0) {
		if (iscsi_session_idle(session, &answer.lost) != 0) {
			answer_send(&answer, NULL);
			return;
		}
		if (read_all(&command, sizeof command) != 0 || command.bytes > DISK_BYTES_MAX ||
		    (command.direction == DISK_TO_DEVICE && read_all(data, command.bytes) != 0))
			return;
		iscsi_session_do(session, &command, data, &answer);
		if (answer_send(&answer, data) != 0)
			return;
	}
}

int main(void)
{
	static struct iscsi_start start;
	struct iscsi_session *session = NULL;
	struct iscsi_answer answer = { 0 };
	static uint8_t data[DISK_BYTES_MAX];
	int type, error;
	socklen_t length = sizeof type;

	if (getsockopt(DISK_FD, SOL_SOCKET, SO_TYPE, &type, &length) != 0) {
		fputs("holdfast-iscsi is started by lockd, holdfast and fence_lun, one for each "
		      "iSCSI disk\n",
		      stderr);
		return 2;
	}
	error = privileges_drop();
	if (read_all(&start, sizeof start) != 0)
		return 1;
	if (error)
		err_set(&answer.lost, RC_INTERNAL, "let the service have CAP_SETUID and CAP_SETGID",
			"the process of the session cannot give up root: %s", strerror(error));
	else
		session = iscsi_session_open(&start, DISK_FD, &answer.lost);
	explicit_bzero(&start, sizeof start);
	if (answer_send(&answer, NULL) == 0 && session)
		serve(session, data);
	if (session)
		iscsi_session_close(session);
	return 0;
}
