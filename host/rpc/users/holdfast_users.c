/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * holdfast_users.c - holds the connections of unprivileged users for a daemon; see host/rpc/rpc_users.h.
 *
 * Caller: host/rpc/rpc_users.c. It copies bytes and looks at none. The limits for users are the daemon's,
 * but for their share of the connections and of the queue that lead to it.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "host/confine.h"
#include "host/rpc/rpc_users.h"

enum {
	ENDS = 2 * 48, /* for more users than the daemon serves, so that it can refuse them */
	INTERRUPT_US = 1000,
	CROWD_MAX = 128,
	CROWD_SHARE = 4,
	PAIRS_SHARE = 12, /* of one user; the daemon refuses him in words before that */
};

/* ends[i] is a user's and ends[i + 1] the daemon's, for each even i. */
static struct end {
	int fd;	   /* 0: free */
	uid_t uid; /* at a user's end */
	size_t sent, length;
	char bytes[4096]; /* read here, and on their way to the other end */
} ends[ENDS];

static int daemon_tell(struct ucred *who, int fd)
{
	alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof fd)] = { 0 };
	struct iovec part = { who, sizeof *who };
	const struct msghdr message = { .msg_iov = &part,
					.msg_iovlen = 1,
					.msg_control = control,
					.msg_controllen = sizeof control };
	struct cmsghdr *head = message.msg_control;

	head->cmsg_level = SOL_SOCKET;
	head->cmsg_type = SCM_RIGHTS;
	head->cmsg_len = CMSG_LEN(sizeof fd);
	memcpy(CMSG_DATA(head), &fd, sizeof fd);
	return sendmsg(RPC_USERS_DAEMON_FD, &message, MSG_DONTWAIT | MSG_NOSIGNAL) < 0 ? -1 : 0;
}

/* While the queue to the daemon is long, each user may add only a few. Else one could fill it for all. */
static int share_take(uid_t uid)
{
	static uid_t crowd[CROWD_MAX];
	static size_t count;
	struct pollfd queue = { .fd = RPC_USERS_DAEMON_FD, .events = POLLOUT };
	size_t own = 0;

	if (poll(&queue, 1, 0) == 1)
		count = 0;
	for (size_t i = 0; i < count; i++)
		own += crowd[i] == uid;
	if (own == CROWD_SHARE || count == CROWD_MAX)
		return 0;
	crowd[count++] = uid;
	return 1;
}

static int has_pair_left(uid_t uid)
{
	unsigned own = 0;

	for (size_t i = 0; i < ENDS; i += 2)
		own += ends[i].fd && ends[i].uid == uid;
	return own < PAIRS_SHARE;
}

static void pair_close(struct end *pair)
{
	close(pair[0].fd);
	close(pair[1].fd);
	memset(pair, 0, 2 * sizeof *pair);
}

static void user_accept(struct end *pair)
{
	const int user = accept4(RPC_USERS_LISTENER_FD, NULL, NULL, SOCK_NONBLOCK);
	struct ucred who;
	socklen_t size = sizeof who;
	int fds[2];

	if (user < 0)
		return;
	if (getsockopt(user, SOL_SOCKET, SO_PEERCRED, &who, &size) || !has_pair_left(who.uid) ||
	    !share_take(who.uid) || socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds)) {
		close(user);
		return;
	}
	pair[0].fd = user;
	pair[0].uid = who.uid;
	pair[1].fd = fds[0];
	if (daemon_tell(&who, fds[1]))
		pair_close(pair);
	close(fds[1]);
}

/* Returns 1 if bytes have moved, 0 if none can now, and -1 at the end. */
static int bytes_move(struct end *from, const struct end *to)
{
	ssize_t count;

	if (!from->length) {
		count = read(from->fd, from->bytes, sizeof from->bytes);
		if (count <= 0)
			return count < 0 && errno == EAGAIN ? 0 : -1;
		from->length = (size_t)count;
	}
	count = send(to->fd, from->bytes + from->sent, from->length - from->sent, MSG_NOSIGNAL);
	if (count < 0)
		return errno == EAGAIN ? 0 : -1;
	from->sent += (size_t)count;
	if (from->sent == from->length)
		from->sent = from->length = 0;
	return 1;
}

/* The daemon's last words go out before the end, as far as the user takes them. */
static void pair_serve(struct end *pair, int events)
{
	const int asked = bytes_move(&pair[0], &pair[1]);
	int answered;

	do {
		answered = bytes_move(&pair[1], &pair[0]);
	} while (answered > 0);
	if (asked < 0 || answered < 0 || (events & (POLLHUP | POLLERR)))
		pair_close(pair);
}

/* Returns 0 when the daemon has gone. */
static int turn(void)
{
	struct pollfd fds[ENDS + 2];
	struct end *room = NULL;

	for (size_t i = 0; i < ENDS; i++) {
		fds[i] = (struct pollfd){ .fd = ends[i].fd ?: -1,
					  .events = (short)((ends[i].length ? 0 : POLLIN) |
							    (ends[i ^ 1].length ? POLLOUT : 0)) };
		if (!room && !ends[i].fd)
			room = &ends[i];
	}
	fds[ENDS] = (struct pollfd){ .fd = room ? RPC_USERS_LISTENER_FD : -1, .events = POLLIN };
	fds[ENDS + 1] = (struct pollfd){ .fd = RPC_USERS_DAEMON_FD };
	ualarm(0, 0);
	if (poll(fds, ENDS + 2, -1) < 0)
		return errno == EINTR;
	/* A socket with SO_LINGER would keep the other users waiting. Only a signal ends that. */
	ualarm(INTERRUPT_US, INTERRUPT_US);
	for (size_t i = 0; i < ENDS; i += 2)
		if (fds[i].revents || fds[i + 1].revents)
			pair_serve(&ends[i], fds[i].revents | fds[i + 1].revents);
	if (room && fds[ENDS].revents)
		user_accept(room);
	return !fds[ENDS + 1].revents;
}

static void woken(int)
{
}

int main(void)
{
	int listens = 0;
	socklen_t size = sizeof listens;

	if (getsockopt(RPC_USERS_LISTENER_FD, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size) ||
	    !listens) {
		fputs("holdfast-users is for clusterd alone\n", stderr);
		return 2;
	}
	fcntl(RPC_USERS_LISTENER_FD, F_SETFL, O_NONBLOCK);
	signal(SIGALRM, woken);
	if (confine_network() && geteuid() == 0) {
		fputs("holdfast-users: cannot give up root; clusterd needs CAP_SETUID and "
		      "CAP_SETGID\n",
		      stderr);
		return 1;
	}
	while (turn())
		;
	return 0;
}
