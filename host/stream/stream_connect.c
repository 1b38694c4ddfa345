/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * stream_connect.c - the caller's side of the greetings, over all addresses at once; see stream.h.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "host/stream/stream_parts.h"

enum {
	ADDRESSES_MAX = 4, /* of one name */
	LOOKUPS_MAX = 32,  /* of the process; they pile up while a name server is silent */
	LOW_PORTS = 256,   /* the last ones that only root may bind */
	LOW_TRIES = 8,
	HEAD_START_PART = 8, /* of the timeout */
};

struct lookup {
	uv_getaddrinfo_t request;
	struct stream *stream;
	char host[256];
};

static unsigned lookups_count;

/* Of several reasons, one that a peer has given says more than silence. */
static void reason_note(struct stream *stream, int rc, const char *host, const char *what)
{
	const char *next = rc == RC_AUTH ? "give both sides the same key"
			   : rc == RC_UNSUPPORTED
				   ? "run the same version of Holdfast on both sides"
				   : "check the address, the network, and that the other side runs";

	if (!stream->why.rc || stream->why.rc == RC_UNREACHABLE)
		err_set(&stream->why, rc, next, "%s port %u: %s", host, stream->port, what);
}

static void attempt_fail(struct stream_connection *connection, int rc, const char *what)
{
	struct stream *stream = connection->owner;

	reason_note(stream, rc, connection->peer, what);
	stream_connection_drop(&stream->connections, connection);
	if (!stream->connections && stream->holders == 1)
		stream_fail(stream);
}

static void proof_send(struct stream_connection *connection, const struct stream_greeting *welcome)
{
	struct stream_greeting proof = { .kind = STREAM_PROOF };
	const struct stream_keys *keys = &connection->keys;
	struct stream *stream = connection->owner;

	crypto_secretstream_xchacha20poly1305_init_pull(&connection->receiving, welcome->nonce,
							keys->listener);
	crypto_secretstream_xchacha20poly1305_init_push(&connection->sending, proof.nonce,
							keys->caller);
	if (stream_connection_greet(connection, stream->service, &proof, keys->greetings)) {
		attempt_fail(connection, RC_UNREACHABLE, strerror(errno));
		return;
	}
	stream_connection_unlink(&stream->connections, connection);
	stream_open(stream, connection);
}

static void welcome_take(struct stream_connection *connection)
{
	const struct stream *stream = connection->owner;
	struct stream_greeting welcome;

	if (stream_greeting_decode(connection->greeting, &welcome) ||
	    (welcome.format == STREAM_FORMAT && welcome.purpose != stream->service->purpose))
		attempt_fail(connection, RC_PROTOCOL, "another service answers there");
	else if (welcome.format != STREAM_FORMAT || welcome.version != stream->service->version)
		attempt_fail(connection, RC_UNSUPPORTED, "speaks another version");
	else if (welcome.kind != STREAM_WELCOME)
		attempt_fail(connection, RC_AUTH, "refuses our key");
	else if (stream_connection_agree(connection, stream->key, welcome.public_key,
					 welcome.public_key) ||
		 !stream_greeting_is_sealed(connection->greeting, connection->keys.greetings))
		attempt_fail(connection, RC_AUTH, "cannot prove that it has the key");
	else
		proof_send(connection, &welcome);
}

static void readable(uv_poll_t *poll, int status, int)
{
	struct stream_connection *connection = poll->data;
	int got = stream_connection_read(connection, connection->greeting,
					 &connection->greeting_bytes, STREAM_GREETING_BYTES);

	if (got > 0)
		welcome_take(connection);
	else if (got < 0 || status)
		attempt_fail(connection, RC_UNREACHABLE, "has closed the connection");
}

/* Also when it has failed: sending then tells why. */
static void connected(uv_poll_t *poll, int, int)
{
	struct stream_connection *connection = poll->data;
	const struct stream *stream = connection->owner;
	struct stream_greeting hello = { .kind = STREAM_HELLO, .timeout_ms = stream->timeout_ms };

	memcpy(hello.label, stream->label, sizeof hello.label);
	crypto_kx_keypair(hello.public_key, connection->secret_key);
	if (stream_connection_greet(connection, stream->service, &hello, stream->key)) {
		attempt_fail(connection, RC_UNREACHABLE, strerror(errno));
		return;
	}
	memcpy(connection->hello, connection->greeting, sizeof connection->hello);
	connection->has_hello = 1;
	uv_poll_start(poll, UV_READABLE, readable);
}

static int low_port_bind(int fd, int family)
{
	static unsigned turn;
	const uint16_t port = htons((uint16_t)(IPPORT_RESERVED - 1 - turn++ % LOW_PORTS));
	const struct sockaddr_in four = { .sin_family = AF_INET, .sin_port = port };
	const struct sockaddr_in6 six = { .sin6_family = AF_INET6, .sin6_port = port };

	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){ 1 }, sizeof(int));
	return family == AF_INET ? bind(fd, (const struct sockaddr *)&four, sizeof four)
				 : bind(fd, (const struct sockaddr *)&six, sizeof six);
}

/* The socket, or a negative errno. */
static int socket_connect(const struct addrinfo *to, const char *device, int takes_low_port)
{
	const int fd = socket(to->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	int error;

	if (fd < 0)
		return -errno;
	if (device)
		setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, device, (socklen_t)strlen(device));
	if (takes_low_port && low_port_bind(fd, to->ai_family))
		errno = EADDRNOTAVAIL;
	else if (connect(fd, to->ai_addr, to->ai_addrlen) == 0 || errno == EINPROGRESS)
		return fd;
	error = errno;
	close(fd);
	return -error;
}

static void attempts_begin(struct stream *stream, const char *host, const char *device,
			   const struct addrinfo *found)
{
	for (unsigned i = 0; found && i < ADDRESSES_MAX; found = found->ai_next, i++) {
		int fd = socket_connect(found, device, 0);
		struct stream_connection *connection;

		if (fd == -ENETUNREACH && device)
			fd = socket_connect(found, NULL, 0);
		/* Any user can take all ephemeral ports. */
		for (unsigned tries = 0; fd == -EADDRNOTAVAIL && tries < LOW_TRIES; tries++)
			fd = socket_connect(found, device, 1);
		if (fd < 0) {
			reason_note(stream, RC_UNREACHABLE, host, strerror(-fd));
			continue;
		}
		connection = stream_connection_new(stream->timer.loop, fd, found->ai_addr, stream);
		connection->next = stream->connections;
		stream->connections = connection;
		if (strcmp(connection->peer, stream->shunned) != 0)
			uv_poll_start(&connection->poll, UV_WRITABLE, connected);
	}
}

static void looked_up(uv_getaddrinfo_t *request, int status, struct addrinfo *found)
{
	struct lookup *lookup = request->data;
	struct stream *stream = lookup->stream;

	if (!stream->is_open && !stream->has_failed) {
		if (status)
			reason_note(stream, RC_UNREACHABLE, lookup->host, uv_strerror(status));
		attempts_begin(stream, lookup->host, NULL, found);
		/* The two are the timer and this look-up. */
		if (!stream->connections && stream->holders == 2)
			stream_fail(stream);
	}
	uv_freeaddrinfo(found);
	free(lookup);
	lookups_count--;
	stream_release(stream);
}

static void host_try(struct stream *stream, const char *host, const char *device)
{
	struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST }, *found;
	struct lookup *lookup;
	char port[12];

	snprintf(port, sizeof port, "%u", stream->port);
	if (getaddrinfo(host, port, &hints, &found) == 0) {
		attempts_begin(stream, host, device, found);
		freeaddrinfo(found);
		return;
	}
	lookup = calloc(1, sizeof *lookup);
	if (!lookup)
		abort();
	lookup->request.data = lookup;
	lookup->stream = stream;
	snprintf(lookup->host, sizeof lookup->host, "%s", host);
	hints.ai_flags = 0;
	if (lookups_count == LOOKUPS_MAX ||
	    uv_getaddrinfo(stream->timer.loop, &lookup->request, looked_up, host, port, &hints)) {
		reason_note(stream, RC_UNREACHABLE, host, "the name cannot be looked up");
		free(lookup);
		return;
	}
	lookups_count++;
	stream->holders++;
}

static void too_late(uv_timer_t *timer)
{
	struct stream *stream = timer->data;
	const struct stream_connection *connection = stream->connections;

	if (connection)
		reason_note(stream, connection->has_hello ? RC_TIMEOUT : RC_UNREACHABLE,
			    connection->peer, "does not answer");
	else
		reason_note(stream, RC_UNREACHABLE, stream->peer,
			    "the name server does not answer");
	stream_fail(stream);
}

static void head_start_over(uv_timer_t *timer)
{
	struct stream *stream = timer->data;

	for (struct stream_connection *it = stream->connections; it; it = it->next)
		if (strcmp(it->peer, stream->shunned) == 0)
			uv_poll_start(&it->poll, UV_WRITABLE, connected);
	stream->shunned[0] = '\0';
	uv_timer_start(timer, too_late, stream->timeout_ms, 0);
}

struct stream *stream_connect(uv_loop_t *loop, const struct stream_service *service,
			      const struct stream_target *target, void *context)
{
	struct stream *stream = stream_new(loop, service, target->label, target->timeout_ms,
					   context);

	memcpy(stream->key, target->key, sizeof stream->key);
	stream->port = target->port;
	err_set(&stream->why, RC_UNREACHABLE, NULL, "there is no address to connect to");
	uv_update_time(loop);
	snprintf(stream->shunned, sizeof stream->shunned, "%s", target->shunned ?: "");
	if (stream->shunned[0])
		uv_timer_start(&stream->timer, head_start_over,
			       stream->timeout_ms / HEAD_START_PART, 0);
	else
		uv_timer_start(&stream->timer, too_late, stream->timeout_ms, 0);
	for (unsigned i = 0; i < STREAM_HOSTS_MAX; i++) {
		if (!target->hosts[i])
			continue;
		snprintf(stream->peer, sizeof stream->peer, "%s", target->hosts[i]);
		host_try(stream, target->hosts[i], target->devices[i]);
	}
	if (!stream->connections && stream->holders == 1)
		stream_fail(stream);
	return stream;
}
