/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * rpc_users.c - the daemon's side of the users' socket; see rpc_users.h.
 */
#include "host/rpc/rpc_users.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "host/daemon.h"
#include "host/program.h"
#include "host/rpc/rpc_request.h"

#define PROGRAM "holdfast-users"

#ifndef SO_PASSRIGHTS
#define SO_PASSRIGHTS 83 /* Linux 6.16 */
#endif

enum { BACKLOG = 128, AGAIN_MS = 1000 };

struct rpc_users {
	uv_timer_t again;
	struct sockaddr_un address;
	struct err why; /* none could be started */
	int pair[2];	/* our end, and that of each process in turn */
	uv_poll_t *poll;
	uv_process_t *process; /* NULL: none runs */
	void (*knocked)(void *context);
	void *context;
};

static void handle_free(uv_handle_t *handle)
{
	free(handle);
}

/* Returns the descriptor, or -errno. */
static int listener_make(const struct sockaddr_un *address)
{
	const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	int rc;

	if (fd < 0)
		return -errno;
	/* To close a descriptor that a user has sent can take for ever, as for a pipe whose lock he keeps. */
	setsockopt(fd, SOL_SOCKET, SO_PASSRIGHTS, &(int){ 0 }, sizeof(int));
	unlink(address->sun_path);
	if (bind(fd, (const struct sockaddr *)address, sizeof *address) == 0 &&
	    chmod(address->sun_path, 0600) == 0 && listen(fd, BACKLOG) == 0)
		return fd;
	rc = -errno;
	close(fd);
	return rc;
}

static void again_fired(uv_timer_t *timer);

static void exited(uv_process_t *process, int64_t status, int signal)
{
	struct rpc_users *users = process->data;

	daemon_log(DAEMON_WARN, PROGRAM " has ended (status %d, signal %d), and is started again",
		   (int)status, signal);
	uv_close((uv_handle_t *)process, handle_free);
	users->process = NULL;
	uv_timer_start(&users->again, again_fired, AGAIN_MS, AGAIN_MS);
}

/* Users get in only when we have closed the listener. Returns 0 or -errno. */
static int process_start(struct rpc_users *users, const char *program)
{
	const int listener = listener_make(&users->address);
	char *args[] = { PROGRAM, NULL };
	uv_stdio_container_t stdio[] = {
		[RPC_USERS_DAEMON_FD] = { .flags = UV_INHERIT_FD, .data.fd = users->pair[1] },
		[RPC_USERS_LISTENER_FD] = { .flags = UV_INHERIT_FD, .data.fd = listener },
	};
	const uv_process_options_t options = {
		.file = program, .args = args, .exit_cb = exited, .stdio = stdio, .stdio_count = 2
	};
	uv_process_t *process;
	int rc;

	if (listener < 0)
		return listener;
	process = calloc(1, sizeof *process);
	if (!process)
		abort();
	process->data = users;
	rc = uv_spawn(users->again.loop, process, &options);
	close(listener);
	if (rc) {
		uv_close((uv_handle_t *)process, handle_free);
		return rc;
	}
	users->process = process;
	uv_timer_stop(&users->again);
	return chmod(users->address.sun_path, 0666) ? -errno : 0;
}

static void again_fired(uv_timer_t *timer)
{
	struct rpc_users *users = timer->data;
	char program[PATH_MAX];
	struct err why = { 0 };
	const int rc = program_find(PROGRAM, program, &why) ? 0 : process_start(users, program);

	if (rc)
		err_set(&why, RC_INTERNAL, NULL, "%s: cannot be served: %s",
			users->address.sun_path, strerror(-rc));
	if (why.rc && !users->why.rc)
		daemon_log(DAEMON_FAULT, "%s; only root is served until that is mended", why.text);
	users->why = why;
}

const struct err *rpc_users_why(const struct rpc_users *users)
{
	return &users->why;
}

static void polled(uv_poll_t *poll, int, int)
{
	const struct rpc_users *users = poll->data;

	uv_poll_stop(poll);
	users->knocked(users->context);
}

int rpc_users_take(struct rpc_users *users, struct ucred *who)
{
	alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))];
	struct iovec part = { who, sizeof *who };
	struct msghdr message = { .msg_iov = &part,
				  .msg_iovlen = 1,
				  .msg_control = control,
				  .msg_controllen = sizeof control };
	int fd = -1;

	uv_poll_start(users->poll, UV_READABLE, polled);
	if (recvmsg(users->pair[0], &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC) == sizeof *who &&
	    CMSG_FIRSTHDR(&message))
		memcpy(&fd, CMSG_DATA(CMSG_FIRSTHDR(&message)), sizeof fd);
	return fd;
}

int rpc_users_open(struct rpc_users **opened, uv_loop_t *loop, const char *socket_path,
		   void (*knocked)(void *context), void *context, struct err *err)
{
	struct rpc_users *users = calloc(1, sizeof *users);
	const size_t room = sizeof users->address.sun_path;

	if (!users)
		abort();
	*opened = users;
	users->knocked = knocked;
	users->context = context;
	uv_timer_init(loop, &users->again);
	users->again.data = users;
	if (strlen(socket_path) + sizeof RPC_USERS_SUFFIX > room)
		return err_set(err, RC_CONFIG, "give another --socket",
			       "%s: is too long: at most %zu bytes", socket_path,
			       room - sizeof RPC_USERS_SUFFIX);
	users->address.sun_family = AF_UNIX;
	snprintf(users->address.sun_path, room, "%s" RPC_USERS_SUFFIX, socket_path);
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, users->pair))
		return err_set(err, RC_INTERNAL, "check the limit of open files", "no socket: %s",
			       strerror(errno));
	users->poll = calloc(1, sizeof *users->poll);
	if (!users->poll || uv_poll_init(loop, users->poll, users->pair[0]))
		abort();
	users->poll->data = users;
	uv_poll_start(users->poll, UV_READABLE, polled);
	uv_timer_start(&users->again, again_fired, AGAIN_MS, AGAIN_MS);
	again_fired(&users->again);
	return 0;
}

static void users_free(uv_handle_t *timer)
{
	free(timer->data);
}

void rpc_users_close(struct rpc_users *users)
{
	if (!users)
		return;
	if (users->process)
		uv_close((uv_handle_t *)users->process, handle_free);
	if (users->poll) {
		uv_close((uv_handle_t *)users->poll, handle_free);
		close(users->pair[0]);
		close(users->pair[1]);
		unlink(users->address.sun_path);
	}
	uv_close((uv_handle_t *)&users->again, users_free);
}
