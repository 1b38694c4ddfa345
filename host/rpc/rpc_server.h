/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * rpc_server.h - the local socket of a daemon: clients, their requests, events.
 *
 * Callers: lockd, clusterd. The lines are those of docs/internals/lockd-protocol.md, "Lines".
 *
 * A client costs a bounded amount of memory and delays nobody, whatever it sends and however slowly
 * it reads. Everything happens on the thread of the loop.
 */
#ifndef HOLDFAST_RPC_SERVER_H
#define HOLDFAST_RPC_SERVER_H

#include <jansson.h>
#include <uv.h>

#include "base/err.h"

struct rpc_server;

/* An open request. The server frees it with the final answer, or when the client disconnects. A
 * part that answers later sets `gone` to hear of a disconnect. After that it must neither use nor
 * answer the call. */
struct rpc_call {
	void *owner;	       /* of the service */
	const json_t *request; /* the object, until the final answer */
	json_int_t id;
	const char *op;
	pid_t pid; /* of the client, as the kernel says */
	uid_t uid;
	void *data; /* the part's */
	void (*gone)(struct rpc_call *call);
	struct rpc_peer *peer; /* the server's own */
	struct rpc_call *next; /* the server's own */
};

/* The final answer: {"v":1,"id":N,"ok":true} with the members of `fields`, whose reference is
 * taken; NULL for none. */
void rpc_call_ok(struct rpc_call *call, json_t *fields);

/* The final answer: {"v":1,"id":N,"ok":false,"cause":"state","error":"object: cause; next step"}. */
void rpc_call_fail(struct rpc_call *call, const struct err *err);
/* The same with the members of `fields` (taken). */
void rpc_call_fail_with(struct rpc_call *call, const struct err *err, json_t *fields);

/* Before the final answer: {"v":1,"id":N,"progress":WORD} with the members of `fields` (taken). */
void rpc_call_progress(struct rpc_call *call, const char *word, json_t *fields);

/* From now on this client is served in turns with the unprivileged users, and like them. It carries their requests. */
void rpc_call_pace(struct rpc_call *call);

/* Members of the request. 0, or RC_CONFIG with *err filled; a missing member leaves *value as it
 * is when `required` is 0. Text points into the request. */
int rpc_call_text(const struct rpc_call *call, const char *member, int required, const char **value,
		  struct err *err);
int rpc_call_number(const struct rpc_call *call, const char *member, int required, int64_t least,
		    int64_t most, int64_t *value, struct err *err);

/* What a daemon offers. The texts must outlive the server. */
struct rpc_service {
	const char *name; /* of the daemon */
	const char *path;
	int serves_all; /* 0: root and the daemon's own user alone; 1: run() judges the user */
	unsigned lasting_clients;  /* the limit of clients is raised by so many */
	const char *const *topics; /* of events, at most 32; ends with NULL */
	void *owner;
	void (*woke)(
		void *owner); /* or NULL. Before requests are read: the process may have stood still */
	/* With serves_all. When there is no room, a user displaces a client of a lower rank. */
	unsigned (*rank)(void *owner, uid_t uid);
	void (*run)(struct rpc_call *call); /* answers once, now or later */
};

/* Listen. RC_BUSY: another program does so at this path. Close *opened also after a failure. */
int rpc_server_open(struct rpc_server **opened, uv_loop_t *loop, const struct rpc_service *service,
		    struct err *err);

/* Drop all clients and the socket, and set *opened to NULL. The loop has to turn. */
void rpc_server_close(struct rpc_server **opened);

unsigned rpc_server_clients(const struct rpc_server *server);

/* Is this root, or the daemon's own user? */
int rpc_is_privileged(uid_t uid);

/* Run a request that has come another way, as one of the daemon's own user. `relay` borrows each object
 * that a client would be sent, perhaps at once; *peer is set before. rpc_relay_end() is that client's
 * disconnect. It must follow, and `relay` may call it. */
typedef void rpc_relay(void *context, const json_t *object);
void rpc_relay_begin(struct rpc_peer **peer, struct rpc_server *server, const char *line,
		     size_t length, rpc_relay *relay, void *context);
void rpc_relay_end(struct rpc_peer *peer);

/* Why unprivileged users are not served, though they should be; its rc is 0 otherwise. */
const struct err *rpc_server_users_why(const struct rpc_server *server);

/* Serve unprivileged users no more. Their socket is removed. */
void rpc_server_users_close(struct rpc_server *server);

/* The op "subscribe". */
void rpc_subscribe(struct rpc_call *call);

/* Tell all who subscribed: {"v":1,"event":TOPIC} with the members of `fields` (taken). The server may
 * be NULL. */
void rpc_event(struct rpc_server *server, unsigned topic, json_t *fields);

#endif
