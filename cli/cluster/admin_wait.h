/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * admin_wait.h - how a command waits, and what it says when it is given up.
 *
 * Callers: admin_request.c, and every loop of a command that polls for a state. A wait that lasts
 * prints what it is for, why it lasts, and the time that is left. A command that times out or is
 * interrupted says which request the cluster may still carry out.
 */
#ifndef HOLDFAST_CLI_ADMIN_WAIT_H
#define HOLDFAST_CLI_ADMIN_WAIT_H

#include "cli/cluster/admin.h"

struct admin_wait {
	mono_t began, deadline; /* the caller may change the deadline, also to MONO_NEVER */
	mono_t report_at, remind_at;
	bool needs_log; /* the reason then includes the members that hold up the cluster's log */
	char reported[1024];
};

/* A wait that begins now and is limited by --timeout. */
struct admin_wait admin_wait_begin(const struct admin *admin);

/* True if admin_wait_check() would print or fail now. It spares a costly query for the reason. */
bool admin_wait_is_due(const struct admin_wait *wait);

/* Call it each time the awaited state is found missing. The format completes "waiting for ", and
 * `why` may be "". Returns 0 to wait on, or RC_TIMEOUT with admin->err. */
[[nodiscard]] int admin_wait_check(struct admin *admin, struct admin_wait *wait, const char *why,
				   const char *format, ...) __attribute__((format(printf, 4, 5)));

/* admin_await(), which also returns 0 once the node is silent and no member any more. */
int admin_await_unless_gone(struct admin *admin, unsigned node, const char *what,
			    int (*test)(const json_t *status, const void *context),
			    const void *context);

/* Record what may still happen if the command ends now; "": nothing. The text is printed on SIGINT,
 * SIGTERM and SIGHUP, and is the next step of a wait that times out. */
void admin_pending_set(const struct admin *admin, const char *text);
const char *admin_pending();

/* Ask the members why the cluster's log would take no change; `why` is "" if none has a reason.
 * Returns true if no member can save the log, so that waiting is of no use. */
bool admin_log_is_blocked(char *why, size_t size);

/* A query to clusterd, for code without a struct admin; otherwise as rpc_client_ask(). In a command
 * that changes something, a slow answer is reported like any other wait. */
int admin_query(const char *op, json_t *fields, int64_t timeout_ms, json_t **answer,
		struct err *err);

/* The command that admin_run() is running, or nullptr. */
extern struct admin *admin_running;

#endif
