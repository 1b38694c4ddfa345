/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * rpc_link.c - requests to a daemon from inside a loop; see rpc_link.h.
 */
#include "host/rpc/rpc_link.h"

#include <stdlib.h>
#include <sys/socket.h>

#include "host/clock.h"
#include "host/json.h"

enum { CONNECT_MS = 5 }; /* spent only if the daemon accepts nobody */

struct rpc_question {
	json_int_t id;
	rpc_done *done;
	void *context;
	struct rpc_question *next;
};

static void poll_closed(uv_handle_t *poll)
{
	free(poll);
}

static void connection_end(struct rpc_link *link, const struct err *err)
{
	struct rpc_question *open = link->questions;

	uv_close((uv_handle_t *)link->poll, poll_closed);
	rpc_client_close(link->client);
	link->client = NULL;
	link->questions = NULL;
	if (link->ended)
		link->ended(link->context, err);
	while (open) {
		struct rpc_question question = *open;

		free(open);
		open = question.next;
		question.done(question.context, NULL, err);
	}
}

static void object_take(struct rpc_link *link, const json_t *object)
{
	struct rpc_question **at = &link->questions, question;
	struct err err;

	if (!json_object_get(object, "ok")) {
		if (link->heard)
			link->heard(link->context, object);
		return;
	}
	while (*at && (*at)->id != member_number(object, "id"))
		at = &(*at)->next;
	if (!*at)
		return;
	question = **at;
	free(*at);
	*at = question.next;
	question.done(question.context, object, rpc_answer_judge(object, &err) ? &err : NULL);
}

static void readable(uv_poll_t *poll, int status, int)
{
	struct rpc_link *link = poll->data;
	json_t *object;
	struct err err;
	int rc;

	while ((rc = rpc_client_next(link->client, (mono_t){ 0 }, &object, &err)) == 0) {
		object_take(link, object);
		json_decref(object);
	}
	if (rc != RC_TIMEOUT || status)
		connection_end(link, &err);
}

static int connection_begin(struct rpc_link *link, struct err *err)
{
	int rc = rpc_client_open(&link->client, link->daemon, link->socket,
				 mono_add_ms(clock_now(), CONNECT_MS), err);

	if (rc)
		return rc;
	link->poll = malloc(sizeof *link->poll);
	if (!link->poll || uv_poll_init(link->loop, link->poll, rpc_client_fd(link->client)))
		abort();
	link->poll->data = link;
	uv_poll_start(link->poll, UV_READABLE, readable);
	return 0;
}

int rpc_link_ask(struct rpc_link *link, const char *op, json_t *fields, rpc_done *done,
		 void *context, struct err *err)
{
	struct rpc_question *question;
	json_int_t id;
	int rc = link->client ? 0 : connection_begin(link, err);

	if (rc) {
		json_decref(fields);
		return rc;
	}
	rc = rpc_client_post(link->client, op, fields, &id, err);
	/* Half a line may have gone out. The loop will find the connection ended. */
	if (rc)
		shutdown(rpc_client_fd(link->client), SHUT_RDWR);
	if (rc || !done)
		return rc;
	question = malloc(sizeof *question);
	if (!question)
		abort();
	*question = (struct rpc_question){ id, done, context, link->questions };
	link->questions = question;
	return 0;
}
