/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * stream_listen.c - the listener's side of the greetings; see stream.h.
 *
 * Until a connection has proven the key it is a guest. Guests can hardly lock out the rightful:
 *  1. A new connection is always taken. If there are too many guests, another one goes.
 *  2. The kernel hands a connection over when its first bytes are there, except in a flood (SYN cookies).
 *     So half of the room is kept for those whose hello is still to come.
 *  3. If they take more, the oldest of them goes. A stranger cannot make a good hello.
 *  4. He can replay one. So otherwise a guest of the address that has the most goes. If he has more addresses than there is
 *     room, that hits a node with several greetings under way.
 * A guest costs one struct for some seconds. A bad hello costs one hash.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "host/stream/stream_parts.h"

enum {
	GUESTS_MAX = 128,
	SWEEP_MS = 1000,
	SWEEPS_MAX = 10, /* then a guest goes */
	/* After so many connections the listener rests, so that a flood takes a part of the time only. */
	BATCH = 16,
	REST_MS = 5,
	BACKLOG = 1024,
};

struct stream_listener {
	uv_poll_t poll;
	uv_timer_t sweep, rest;
	int fd;
	unsigned open_handles, accepted;
	const struct stream_service *service;
	void *context;
	struct stream_connection *guests; /* the newest first */
};

static int welcome_send(struct stream_connection *guest, const struct stream_greeting *hello,
			const uint8_t *key)
{
	const struct stream_listener *listener = guest->owner;
	struct stream_greeting welcome = { .kind = STREAM_WELCOME };

	memcpy(guest->hello, guest->greeting, sizeof guest->hello);
	guest->has_hello = 1;
	crypto_kx_keypair(welcome.public_key, guest->secret_key);
	if (stream_connection_agree(guest, key, hello->public_key, welcome.public_key))
		return -1;
	crypto_secretstream_xchacha20poly1305_init_push(&guest->sending, welcome.nonce,
							guest->keys.listener);
	return stream_connection_greet(guest, listener->service, &welcome, guest->keys.greetings);
}

/* The refusal is the same for an unknown label and for a wrong key. */
static int hello_take(struct stream_connection *guest)
{
	static const uint8_t no_key[STREAM_KEY_BYTES];
	const struct stream_listener *listener = guest->owner;
	const struct stream_service *service = listener->service;
	struct stream_greeting hello, refusal = { .kind = STREAM_REFUSAL };
	uint8_t key[STREAM_KEY_BYTES];
	int rc = -1;

	if (stream_greeting_decode(guest->greeting, &hello))
		return -1;
	if (hello.kind == STREAM_HELLO && hello.purpose == service->purpose &&
	    hello.version == service->version &&
	    service->key(listener->context, hello.label, key) == 0 &&
	    stream_greeting_is_sealed(guest->greeting, key))
		rc = welcome_send(guest, &hello, key);
	else
		stream_connection_greet(guest, service, &refusal, no_key);
	sodium_memzero(key, sizeof key);
	return rc;
}

/* Is the hello's key still that of its label? It may have been withdrawn since. */
static int key_holds(const struct stream_connection *guest, const char *label)
{
	const struct stream_listener *listener = guest->owner;
	uint8_t key[STREAM_KEY_BYTES];
	int holds = listener->service->key(listener->context, label, key) == 0 &&
		    stream_greeting_is_sealed(guest->hello, key);

	sodium_memzero(key, sizeof key);
	return holds;
}

static int proof_take(struct stream_connection *guest)
{
	struct stream_listener *listener = guest->owner;
	struct stream_greeting proof, hello;

	if (!stream_greeting_is_sealed(guest->greeting, guest->keys.greetings) ||
	    stream_greeting_decode(guest->greeting, &proof) || proof.kind != STREAM_PROOF ||
	    stream_greeting_decode(guest->hello, &hello) || !key_holds(guest, hello.label))
		return -1;
	crypto_secretstream_xchacha20poly1305_init_pull(&guest->receiving, proof.nonce,
							guest->keys.caller);
	stream_connection_unlink(&listener->guests, guest);
	stream_open(stream_new(guest->poll.loop, listener->service, hello.label, hello.timeout_ms,
			       listener->context),
		    guest);
	return 0;
}

static void guest_readable(uv_poll_t *poll, int status, int)
{
	struct stream_connection *guest = poll->data;
	struct stream_listener *listener = guest->owner;
	int rc = status ? -1
			: stream_connection_read(guest, guest->greeting, &guest->greeting_bytes,
						 STREAM_GREETING_BYTES);

	if (rc > 0)
		rc = guest->has_hello ? proof_take(guest) : hello_take(guest);
	if (rc < 0)
		stream_connection_drop(&listener->guests, guest);
}

static struct stream_connection *oldest_of_commonest(struct stream_connection *guests)
{
	struct stream_connection *chosen = guests;
	unsigned most = 0;

	for (struct stream_connection *guest = guests; guest; guest = guest->next) {
		unsigned newer = 0;

		for (const struct stream_connection *other = guests; other != guest;
		     other = other->next)
			newer += strcmp(other->peer, guest->peer) == 0;
		if (newer >= most) {
			most = newer;
			chosen = guest;
		}
	}
	return chosen;
}

static void guests_limit(struct stream_listener *listener)
{
	struct stream_connection *silent = NULL;
	unsigned count = 0, silent_count = 0;

	for (struct stream_connection *guest = listener->guests; guest; guest = guest->next) {
		count++;
		silent_count += !guest->has_hello;
		if (!guest->has_hello)
			silent = guest;
	}
	if (count > GUESTS_MAX)
		stream_connection_drop(&listener->guests,
				       silent_count > GUESTS_MAX / 2
					       ? silent
					       : oldest_of_commonest(listener->guests));
}

static void sweep(uv_timer_t *timer)
{
	struct stream_listener *listener = timer->data;

	for (struct stream_connection *guest = listener->guests, *next; guest; guest = next) {
		next = guest->next;
		if (++guest->sweeps > SWEEPS_MAX)
			stream_connection_drop(&listener->guests, guest);
	}
	if (!listener->guests)
		uv_timer_stop(timer);
}

static void acceptable(uv_poll_t *poll, int status, int events);

static void rested(uv_timer_t *timer)
{
	struct stream_listener *listener = timer->data;

	uv_poll_start(&listener->poll, UV_READABLE, acceptable);
}

static void acceptable(uv_poll_t *poll, int status, int events)
{
	struct stream_listener *listener = poll->data;
	struct sockaddr_storage peer = { 0 };
	socklen_t size = sizeof peer;
	int fd = accept4(listener->fd, (struct sockaddr *)&peer, &size,
			 SOCK_CLOEXEC | SOCK_NONBLOCK);
	struct stream_connection *guest;

	/* An error, such as a lack of descriptors, would come again at once. */
	if (status || fd < 0 || ++listener->accepted % BATCH == 0) {
		uv_poll_stop(poll);
		uv_timer_start(&listener->rest, rested, REST_MS, 0);
	}
	if (fd < 0)
		return;
	guest = stream_connection_new(poll->loop, fd, (struct sockaddr *)&peer, listener);
	guest->next = listener->guests;
	listener->guests = guest;
	if (!uv_is_active((uv_handle_t *)&listener->sweep))
		uv_timer_start(&listener->sweep, sweep, SWEEP_MS, SWEEP_MS);
	uv_poll_start(&guest->poll, UV_READABLE, guest_readable);
	guest_readable(&guest->poll, 0, events);
	guests_limit(listener);
}

/* The socket, or a negative errno. */
static int socket_listen(const char *text, unsigned *port)
{
	union {
		struct sockaddr any;
		struct sockaddr_in four;
		struct sockaddr_in6 six;
	} address;
	socklen_t size = sizeof address;
	int fd;

	if (uv_ip6_addr(text, (int)*port, &address.six) &&
	    uv_ip4_addr(text, (int)*port, &address.four))
		return -EINVAL;
	fd = socket(address.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0)
		return -errno;
	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){ 1 }, sizeof(int));
	setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &(int){ 1 }, sizeof(int));
	setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){ 0 }, sizeof(int));
	setsockopt(fd, IPPROTO_TCP, TCP_DEFER_ACCEPT, &(int){ 3 }, sizeof(int));
	if (bind(fd, &address.any, size) || listen(fd, BACKLOG) ||
	    getsockname(fd, &address.any, &size)) {
		int error = errno;

		close(fd);
		return -error;
	}
	*port = ntohs(address.any.sa_family == AF_INET ? address.four.sin_port
						       : address.six.sin6_port);
	return fd;
}

int stream_listen(struct stream_listener **opened, uv_loop_t *loop,
		  const struct stream_service *service, const char *address, unsigned *port,
		  void *context, struct err *err)
{
	int fd = socket_listen(address ? address : "::", port);
	struct stream_listener *listener;

	if (fd == -EAFNOSUPPORT && !address)
		fd = socket_listen("0.0.0.0", port);
	if (fd < 0)
		return err_set(err, fd == -EADDRINUSE ? RC_BUSY : RC_CONFIG,
			       fd == -EADDRINUSE ? "`ss -ltnp` shows who has it"
						 : "check the address and the port",
			       "%s port %u: cannot listen: %s", address ? address : "TCP", *port,
			       strerror(-fd));
	listener = calloc(1, sizeof *listener);
	if (!listener || uv_poll_init(loop, &listener->poll, fd))
		abort();
	uv_timer_init(loop, &listener->sweep);
	uv_timer_init(loop, &listener->rest);
	listener->poll.data = listener->sweep.data = listener->rest.data = listener;
	listener->open_handles = 3;
	listener->fd = fd;
	listener->service = service;
	listener->context = context;
	uv_poll_start(&listener->poll, UV_READABLE, acceptable);
	*opened = listener;
	return 0;
}

int stream_listener_fd(const struct stream_listener *listener)
{
	return listener->fd;
}

static void handle_closed(uv_handle_t *handle)
{
	struct stream_listener *listener = handle->data;

	if (--listener->open_handles == 0)
		free(listener);
}

void stream_listener_close(struct stream_listener *listener)
{
	while (listener->guests)
		stream_connection_drop(&listener->guests, listener->guests);
	uv_close((uv_handle_t *)&listener->poll, handle_closed);
	uv_close((uv_handle_t *)&listener->sweep, handle_closed);
	uv_close((uv_handle_t *)&listener->rest, handle_closed);
	close(listener->fd);
}
