/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * rpc_client.c - requests to a daemon, and what it says; see rpc_client.h.
 */
#include "host/rpc/rpc_client.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "host/clock.h"
#include "host/json.h"
#include "host/rpc/rpc_request.h"

enum {
	/* An answer may tell of every node and lock; a request is at most 64 KiB. */
	ANSWER_MAX = 4 << 20,
	FIRST_BYTES = 4096,
	AGAIN_MS = 10,
};

struct rpc_client {
	int fd;
	const struct rpc_daemon *daemon;
	char who[160]; /* "lockd at PATH" */
	json_int_t next_id;
	char *bytes;
	size_t capacity, length, begin;
};

/* ---- waiting ---- */

/* 0: ready; RC_TIMEOUT. */
static int wait_for(const struct rpc_client *client, short events, mono_t deadline, struct err *err)
{
	for (;;) {
		struct pollfd fd = { .fd = client->fd, .events = events };
		int64_t left_ms = mono_left_ms(clock_now(), deadline);
		int found = poll(&fd, 1, left_ms < INT_MAX ? (int)left_ms : INT_MAX);

		if (found > 0)
			return 0;
		if (found < 0 && errno != EINTR)
			return err_set(err, RC_INTERNAL, NULL, "poll: %s", strerror(errno));
		if (found == 0 && mono_reached(clock_now(), deadline))
			return err_set(err, RC_TIMEOUT, client->daemon->look,
				       "%s: no answer in time", client->who);
	}
}

static int gone(const struct rpc_client *client, struct err *err)
{
	return err_set(err, RC_UNREACHABLE, "look at its log", "%s: has gone away", client->who);
}

/* ---- opening ---- */

static int connect_failed(const struct rpc_client *client, int error, struct err *err)
{
	switch (error) {
	case ENOENT:
	case ECONNREFUSED:
		return err_set(err, RC_UNREACHABLE, client->daemon->start, "%s: does not run",
			       client->who);
	case EACCES:
	case EPERM:
		return err_set(err, RC_PRIVILEGE, "ask as root", "%s: %s", client->who,
			       strerror(error));
	default:
		return err_set(err, RC_UNREACHABLE, NULL, "%s: %s", client->who, strerror(error));
	}
}

/* Whoever owns the socket's folder can listen in the daemon's stead. Only root can give the usual folder away. */
static int server_check(const struct rpc_client *client, const char *path, struct err *err)
{
	struct ucred server;
	socklen_t size = sizeof server;

	if (getsockopt(client->fd, SOL_SOCKET, SO_PEERCRED, &server, &size) != 0)
		return connect_failed(client, errno, err);
	if (server.uid == 0 || server.uid == geteuid() ||
	    (client->daemon->has_own_user && strcmp(path, client->daemon->socket) == 0))
		return 0;
	return err_set(err, RC_PRIVILEGE, "see who owns its folder, or ask as that user",
		       "%s: is served by user %u, and is not believed", client->who,
		       (unsigned)server.uid);
}

/* A UNIX socket connects at once, or fails; with EAGAIN where many others wait to be accepted. */
static int connect_by(struct rpc_client *client, const struct sockaddr_un *address, mono_t deadline,
		      struct err *err)
{
	for (;;) {
		mono_t now = clock_now();

		if (mono_reached(now, deadline))
			return err_set(err, RC_TIMEOUT, "try again",
				       "%s: takes nobody at the moment", client->who);
		if (connect(client->fd, (const struct sockaddr *)address, sizeof *address) == 0)
			return server_check(client, address->sun_path, err);
		if (errno != EAGAIN && errno != EINTR)
			return connect_failed(client, errno, err);
		clock_sleep_until(mono_min(deadline, mono_add_ms(now, AGAIN_MS)));
	}
}

const char *rpc_daemon_socket(const struct rpc_daemon *daemon)
{
	const char *path = getenv(daemon->variable);

	return path && *path ? path : daemon->socket;
}

int rpc_client_open(struct rpc_client **client, const struct rpc_daemon *daemon,
		    const char *socket_path, mono_t deadline, struct err *err)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	struct rpc_client *made = calloc(1, sizeof *made);
	const char *path = socket_path && *socket_path ? socket_path : rpc_daemon_socket(daemon);
	int rc;

	*client = NULL;
	if (!made)
		return err_set(err, RC_INTERNAL, NULL, "no memory");
	made->daemon = daemon;
	snprintf(made->who, sizeof made->who, "%s at %s", daemon->name, path);
	snprintf(address.sun_path, sizeof address.sun_path, "%s", path);
	made->next_id = 1;
	made->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (made->fd < 0)
		rc = err_set(err, RC_INTERNAL, NULL, "socket: %s", strerror(errno));
	else if (strlen(path) >= sizeof address.sun_path)
		rc = err_set(err, RC_CONFIG, NULL, "%s: the path is too long: at most %zu bytes",
			     made->who, sizeof address.sun_path - 1);
	else
		rc = connect_by(made, &address, deadline, err);
	if (rc == RC_PRIVILEGE) {
		struct err again = { 0 };

		snprintf(address.sun_path, sizeof address.sun_path, "%s" RPC_USERS_SUFFIX, path);
		if (connect_by(made, &address, deadline, &again) != RC_UNREACHABLE)
			*err = again;
		rc = err->rc;
	}
	if (rc)
		rpc_client_close(made);
	else
		*client = made;
	return rc;
}

int rpc_client_fd(const struct rpc_client *client)
{
	return client->fd;
}

void rpc_client_close(struct rpc_client *client)
{
	if (!client)
		return;
	if (client->fd >= 0)
		close(client->fd);
	free(client->bytes);
	free(client);
}

/* ---- sending ---- */

static int bytes_send(struct rpc_client *client, const char *bytes, size_t length, mono_t deadline,
		      struct err *err)
{
	while (length > 0) {
		ssize_t sent = send(client->fd, bytes, length, MSG_NOSIGNAL);

		if (sent >= 0) {
			bytes += sent;
			length -= (size_t)sent;
		} else if (errno == EAGAIN) {
			int rc = wait_for(client, POLLOUT, deadline, err);

			if (rc)
				return rc;
		} else if (errno != EINTR) {
			return gone(client, err);
		}
	}
	return 0;
}

static int request_send(struct rpc_client *client, const char *op, json_t *fields, mono_t deadline,
			json_int_t *id, struct err *err)
{
	json_t *request = json_pack("{s:i, s:I, s:s}", "v", RPC_VERSION, "id", client->next_id,
				    "op", op);
	char *text;
	size_t length;
	int rc;

	if (fields)
		json_object_update(request, fields);
	json_decref(fields);
	text = json_dumps(request, JSON_COMPACT);
	json_decref(request);
	if (!text)
		return err_set(err, RC_INTERNAL, NULL, "a request that cannot be written");
	*id = client->next_id++;
	length = strlen(text);
	text[length] = '\n'; /* in place of the NUL */
	rc = bytes_send(client, text, length + 1, deadline, err);
	free(text);
	return rc;
}

int rpc_client_post(struct rpc_client *client, const char *op, json_t *fields, json_int_t *id,
		    struct err *err)
{
	/* A request fits into the socket's buffer; a daemon that reads none of many is not waited for. */
	return request_send(client, op, fields, clock_now(), id, err);
}

/* ---- receiving ---- */

/* Room for more, what was taken being thrown away. */
static int room_make(struct rpc_client *client, struct err *err)
{
	size_t capacity = client->capacity ? client->capacity : FIRST_BYTES;
	char *bytes;

	if (client->begin > 0) {
		memmove(client->bytes, client->bytes + client->begin,
			client->length - client->begin);
		client->length -= client->begin;
		client->begin = 0;
	}
	if (client->length < client->capacity)
		return 0;
	if (client->capacity)
		capacity *= 2;
	if (capacity > ANSWER_MAX)
		return err_set(err, RC_PROTOCOL, NULL, "%s: an answer without an end", client->who);
	bytes = realloc(client->bytes, capacity);
	if (!bytes)
		return err_set(err, RC_INTERNAL, NULL, "no memory");
	client->bytes = bytes;
	client->capacity = capacity;
	return 0;
}

/* A whole line that is there already; 1: none. */
static int line_take(struct rpc_client *client, json_t **object, struct err *err)
{
	char *line = client->bytes + client->begin;
	char *end = client->length > client->begin
			    ? memchr(line, '\n', client->length - client->begin)
			    : NULL;

	if (!end)
		return 1;
	client->begin = (size_t)(end + 1 - client->bytes);
	*object = json_loadb(line, (size_t)(end - line), JSON_REJECT_DUPLICATES, NULL);
	if (json_is_object(*object) && member_number(*object, "v") == RPC_VERSION)
		return 0;
	json_decref(*object);
	*object = NULL;
	return err_set(err, RC_PROTOCOL, "is it of this version?", "%s: said what makes no sense",
		       client->who);
}

int rpc_client_next(struct rpc_client *client, mono_t deadline, json_t **object, struct err *err)
{
	*object = NULL;
	for (;;) {
		int rc = line_take(client, object, err);
		ssize_t got;

		if (rc <= 0)
			return rc;
		rc = room_make(client, err);
		if (rc)
			return rc;
		got = recv(client->fd, client->bytes + client->length,
			   client->capacity - client->length, 0);
		if (got > 0) {
			client->length += (size_t)got;
		} else if (got < 0 && errno == EAGAIN) {
			rc = wait_for(client, POLLIN, deadline, err);
			if (rc)
				return rc;
		} else if (got == 0 || errno != EINTR) {
			return gone(client, err);
		}
	}
}

/* The failure that the daemon told of; its sentence holds the next step already. */
int rpc_answer_judge(const json_t *answer, struct err *err)
{
	const char *cause = json_string_value(json_object_get(answer, "cause"));
	const char *text = json_string_value(json_object_get(answer, "error"));
	int rc = cause ? rc_from_word(cause) : RC_PROTOCOL;

	if (member_is_true(answer, "ok"))
		return 0;
	if (!text)
		return err_set(err, RC_PROTOCOL, NULL, "a request failed without a reason");
	return err_set(err, rc < 0 ? rc : RC_PROTOCOL, NULL, "%s", text);
}

/* A daemon that refuses a connection says why, and may close it before the request is sent. */
static int refusal_read(struct rpc_client *client, struct err *err)
{
	json_t *object = NULL;
	struct err ignored;

	if (rpc_client_next(client, clock_now(), &object, &ignored) == 0 &&
	    json_is_null(json_object_get(object, "id")) &&
	    json_is_false(json_object_get(object, "ok")))
		rpc_answer_judge(object, err);
	json_decref(object);
	return err->rc;
}

int rpc_client_call(struct rpc_client *client, const char *op, json_t *fields, mono_t deadline,
		    rpc_client_progress *progress, void *context, json_t **answer, struct err *err)
{
	json_int_t id;
	json_t *object;
	int rc = request_send(client, op, fields, deadline, &id, err);

	if (answer)
		*answer = NULL;
	if (rc == RC_UNREACHABLE)
		return refusal_read(client, err);
	while (rc == 0) {
		const json_t *its_id;
		const char *word;

		rc = rpc_client_next(client, deadline, &object, err);
		if (rc)
			return rc;
		its_id = json_object_get(object, "id");
		word = json_string_value(json_object_get(object, "progress"));
		/* A complaint about the line itself has no id, and there is but this one. */
		if (json_is_null(its_id) ||
		    (json_is_integer(its_id) && json_integer_value(its_id) == id && !word)) {
			rc = rpc_answer_judge(object, err);
			if (rc == 0 && answer)
				*answer = json_incref(object);
			json_decref(object);
			return rc;
		}
		if (word && progress && json_integer_value(its_id) == id)
			progress(word, object, context);
		json_decref(object);
	}
	return rc;
}

int rpc_client_ask(const struct rpc_daemon *daemon, const char *op, json_t *fields,
		   int64_t timeout_ms, json_t **answer, struct err *err)
{
	mono_t deadline = mono_add_ms(clock_now(), timeout_ms);
	struct rpc_client *client = NULL;
	int rc = rpc_client_open(&client, daemon, NULL, deadline, err);

	if (!client) {
		json_decref(fields);
		return rc;
	}
	rc = rpc_client_call(client, op, fields, deadline, NULL, NULL, answer, err);
	rpc_client_close(client);
	return rc;
}
