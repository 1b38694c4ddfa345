/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * watch_restart_io.c - state and descriptors on their way to a successor; see watch_restart_io.h.
 */
#include "watchdog/watch_restart_io.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { RECEIVE_MS = 10000 };

union rights {
	struct cmsghdr head;
	char room[CMSG_SPACE(RESTART_FDS_MAX * sizeof(int))];
};

static size_t fds_count(const struct restart *restart)
{
	return (size_t)RESTART_FD_DEVICES + restart->state.devices_count +
	       restart->state.connections_count;
}

static int is_readable(int link, int wait_ms)
{
	struct pollfd item = { .fd = link, .events = POLLIN };

	return poll(&item, 1, wait_ms) == 1;
}

int restart_give(int link, const struct restart *restart, int wait_ms)
{
	const size_t fds_bytes = fds_count(restart) * sizeof(int);
	uint8_t bytes[HANDOVER_BYTES_MAX];
	union rights rights = { .room = { 0 } };
	struct iovec data = { bytes, handover_out(&restart->state, bytes) };
	const struct msghdr message = { .msg_iov = &data,
					.msg_iovlen = 1,
					.msg_control = rights.room,
					.msg_controllen = CMSG_SPACE(fds_bytes) };

	rights.head.cmsg_len = CMSG_LEN(fds_bytes);
	rights.head.cmsg_level = SOL_SOCKET;
	rights.head.cmsg_type = SCM_RIGHTS;
	memcpy(CMSG_DATA(&rights.head), restart->fds, fds_bytes);
	if (sendmsg(link, &message, MSG_DONTWAIT | MSG_NOSIGNAL) < 0)
		return 0;
	(void)is_readable(link, wait_ms);
	shutdown(link, SHUT_RD);
	return recv(link, bytes, 1, MSG_DONTWAIT) == 1;
}

int restart_receive(int link, struct restart *restart)
{
	uint8_t bytes[HANDOVER_BYTES_MAX];
	union rights rights = { .room = { 0 } };
	struct iovec data = { bytes, sizeof bytes };
	struct msghdr message = { .msg_iov = &data,
				  .msg_iovlen = 1,
				  .msg_control = rights.room,
				  .msg_controllen = sizeof rights.room };
	ssize_t got;

	if (!is_readable(link, RECEIVE_MS))
		return ETIMEDOUT;
	got = recvmsg(link, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
	if (got <= 0)
		return got == 0 || errno == ECONNRESET ? EPIPE : errno;
	if (handover_in(bytes, (size_t)got, &restart->state) ||
	    rights.head.cmsg_type != SCM_RIGHTS ||
	    rights.head.cmsg_len != CMSG_LEN(fds_count(restart) * sizeof(int)))
		return EPROTO;
	memcpy(restart->fds, CMSG_DATA(&rights.head), fds_count(restart) * sizeof(int));
	return 0;
}

int restart_confirm(int link, const struct restart *restart)
{
	if (send(link, "", 1, MSG_DONTWAIT | MSG_NOSIGNAL) == 1)
		return 1;
	for (size_t i = 0; i < fds_count(restart); i++)
		close(restart->fds[i]);
	return 0;
}
