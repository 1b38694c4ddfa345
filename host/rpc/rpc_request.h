/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * rpc_request.h - parse a client's line into a request, and read its members.
 *
 * Callers: rpc_server.c, the ops of the daemons, tests. Input is hostile: every line gives a
 * request or an error. No clock, no I/O; memory is jansson's.
 */
#ifndef HOLDFAST_RPC_REQUEST_H
#define HOLDFAST_RPC_REQUEST_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

#define RPC_SEE "see the daemon's protocol in docs/internals/"
/* Behind the path of a socket: the one for unprivileged users, if the daemon serves them. */
#define RPC_USERS_SUFFIX ".users"

enum {
	RPC_VERSION = 1,
	RPC_LINE_MAX = 65536, /* bytes of a line, newline included */
	RPC_OP_MAX = 32,
};

struct rpc_request {
	json_t *object; /* the caller's reference; NULL after a failure */
	int has_id;
	json_int_t id;	/* kept after a failure when it could be read */
	const char *op; /* points into object */
};

/* Parse a line without its newline. 0; RC_PROTOCOL: no request; RC_UNSUPPORTED: of a newer
 * version. */
int rpc_request_read(const char *line, size_t length, struct rpc_request *request, struct err *err);

/* Members: 0, or RC_CONFIG. A missing member leaves *value as it is when `required` is 0. */
int rpc_member_text(const json_t *object, const char *member, int required, const char **value,
		    struct err *err);
int rpc_member_number(const json_t *object, const char *member, int required, int64_t least,
		      int64_t most, int64_t *value, struct err *err);

#endif
