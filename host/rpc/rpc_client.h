/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * rpc_client.h - talk to a daemon, one request at a time, each with a deadline.
 *
 * Callers: `holdfast` and agents. The lines are those of docs/internals/lockd-protocol.md, "Lines".
 * Ownership: rpc_client_open() makes the handle, rpc_client_close() frees it; objects that are
 * handed out are new references of the caller, those handed in are taken.
 */
#ifndef HOLDFAST_RPC_CLIENT_H
#define HOLDFAST_RPC_CLIENT_H

#include <jansson.h>
#include <stdint.h>

#include "base/err.h"
#include "base/mono.h"

struct rpc_client;

/* Where a daemon is found, and what to advise when it is not. */
struct rpc_daemon {
	const char *name;
	const char *socket;
	const char *variable;	  /* of the environment, which names another socket */
	const char *start, *look; /* the next step: it does not run; it does not answer */
	int has_own_user; /* any is believed at `socket`; else only root, or the caller's user */
};

/* Its usual socket. */
const char *rpc_daemon_socket(const struct rpc_daemon *daemon);

/* Connect to `socket`; NULL: the usual one. RC_UNREACHABLE:
 * the daemon does not run; RC_PRIVILEGE: not allowed; RC_TIMEOUT. */
int rpc_client_open(struct rpc_client **client, const struct rpc_daemon *daemon, const char *socket,
		    mono_t deadline, struct err *err);

/* What came before the final answer; `object` is borrowed. */
typedef void rpc_client_progress(const char *word, const json_t *object, void *context);

/* Send {"v":1,"id":N,"op":OP} with the members of `fields` (taken; NULL: none) and wait for its
 * final answer. Progress lines go to `progress` (may be NULL). Returns 0 and sets *answer (may be
 * NULL), or returns the daemon's cause and fills *err. If no answer came, it returns RC_TIMEOUT,
 * RC_PROTOCOL or RC_UNREACHABLE. Then the request may still be carried out, and the handle must be
 * closed. */
int rpc_client_call(struct rpc_client *client, const char *op, json_t *fields, mono_t deadline,
		    rpc_client_progress *progress, void *context, json_t **answer, struct err *err);

/* Connect to the usual socket, make one call, and close; all within timeout_ms. */
int rpc_client_ask(const struct rpc_daemon *daemon, const char *op, json_t *fields,
		   int64_t timeout_ms, json_t **answer, struct err *err);

/* The two halves of a call, for callers that do other things meanwhile: send a request and take the
 * next object that comes, whatever it is (compare its "id"). With a deadline in the past it only
 * polls. RC_TIMEOUT: no whole object yet; the handle stays usable. */
int rpc_client_post(struct rpc_client *client, const char *op, json_t *fields, json_int_t *id,
		    struct err *err);
int rpc_client_next(struct rpc_client *client, mono_t deadline, json_t **object, struct err *err);

/* What a final answer says: 0, or its cause with *err. */
int rpc_answer_judge(const json_t *answer, struct err *err);

/* The descriptor, for callers that wait for other things too (an end of it means that the daemon has
 * gone). */
int rpc_client_fd(const struct rpc_client *client);

void rpc_client_close(struct rpc_client *client);

#endif
