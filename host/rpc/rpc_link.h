/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * rpc_link.h - talk to a daemon from inside a loop: many requests at once, and no waiting.
 *
 * Callers: clusterd. The link connects when it has something to ask, and so again after the daemon has restarted.
 * Ownership: the caller's struct, which lives as long as the process. Objects in callbacks are borrowed.
 */
#ifndef HOLDFAST_RPC_LINK_H
#define HOLDFAST_RPC_LINK_H

#include <uv.h>

#include "host/rpc/rpc_client.h"

/* The end of a request, once, and from the loop. err is NULL after success. answer is NULL if the connection
 * has ended; then the request may have been carried out. */
typedef void rpc_done(void *context, const json_t *answer, const struct err *err);

struct rpc_link {
	/* The caller fills in these, and zeros the rest. */
	uv_loop_t *loop;
	const struct rpc_daemon *daemon;
	const char *socket;				     /* NULL: the usual one */
	void (*heard)(void *context, const json_t *object);  /* events and progress; may be NULL */
	void (*ended)(void *context, const struct err *err); /* a connection; may be NULL */
	void *context;
	/* The link's own. */
	struct rpc_client *client;
	uv_poll_t *poll;
	struct rpc_question *questions;
};

/* Send a request with the members of `fields` (taken; may be NULL). Returns 0, and `done` follows if it is not
 * NULL. Nothing follows an error. There is no deadline. */
int rpc_link_ask(struct rpc_link *link, const char *op, json_t *fields, rpc_done *done,
		 void *context, struct err *err);

#endif
