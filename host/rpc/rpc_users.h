/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * rpc_users.h - the socket for unprivileged users, kept in a process of its own.
 *
 * Caller: rpc_server.c. A user can send descriptors along, and whoever reads or closes his connection releases them.
 * That takes as long as he likes: a socket lingers, a huge file in memory is freed. So the daemon never holds such a
 * connection. A thread would not do, because an exec waits for all threads.
 *
 * The program holdfast-users (users/holdfast_users.c) accepts the connections, at ordinary priority. For each it
 * sends the daemon a struct ucred with one end of a new socket pair, and then copies bytes. It ends with the daemon.
 * If it ends before, or does not start, it is tried again each second.
 */
#ifndef HOLDFAST_RPC_USERS_H
#define HOLDFAST_RPC_USERS_H

#include <sys/socket.h>
#include <uv.h>

#include "base/err.h"

enum { RPC_USERS_DAEMON_FD = 0, RPC_USERS_LISTENER_FD = 1 }; /* in holdfast-users */

struct rpc_users;

/* Listen beside the daemon's socket, which the caller must own. After `knocked`, nothing happens until
 * rpc_users_take(). Close *opened also after a failure. */
int rpc_users_open(struct rpc_users **opened, uv_loop_t *loop, const char *socket_path,
		   void (*knocked)(void *context), void *context, struct err *err);

/* The next connection, which is the caller's, and who has made it; -1: there is none. */
int rpc_users_take(struct rpc_users *users, struct ucred *who);

/* Why the program could not be started; its rc is 0 if it could. */
const struct err *rpc_users_why(const struct rpc_users *users);

/* Remove the socket. NULL is allowed. */
void rpc_users_close(struct rpc_users *users);

#endif
