/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * stream_parts.h - what the files of host/stream share.
 *
 * A connection is a socket. It belongs to a caller's stream or to a listener while the greetings pass, and
 * then carries one stream.
 */
#ifndef HOLDFAST_STREAM_PARTS_H
#define HOLDFAST_STREAM_PARTS_H

#include <sodium.h>

#include "host/stream/stream.h"

enum { STREAM_LENGTH_BYTES = 4 };

/* Of one connection. */
struct stream_keys {
	uint8_t greetings[STREAM_KEY_BYTES], caller[STREAM_KEY_BYTES], listener[STREAM_KEY_BYTES];
};

struct stream_connection {
	uv_poll_t poll;
	int fd;
	void *owner;
	struct stream_connection *next;
	char peer[INET6_ADDRSTRLEN];
	int has_hello;	 /* it was sent, or has come and is good */
	unsigned sweeps; /* of its listener since it came */
	uint8_t hello[STREAM_GREETING_BYTES], greeting[STREAM_GREETING_BYTES];
	size_t greeting_bytes;
	uint8_t secret_key[STREAM_KEY_BYTES];
	struct stream_keys keys;
	crypto_secretstream_xchacha20poly1305_state sending, receiving;
};

struct stream {
	uv_timer_t timer;
	const struct stream_service *service;
	void *context;
	char label[STREAM_LABEL_BYTES], peer[INET6_ADDRSTRLEN];
	uint32_t timeout_ms;
	/* Once it is open, one. Before that, all that are being tried. */
	struct stream_connection *connections;
	unsigned holders; /* of its memory: the timer, and each look-up of a name */
	int is_open, is_closed, is_dropped, has_failed;
	char shunned[INET6_ADDRSTRLEN]; /* until the head start is over */
	struct err why;
	uint8_t key[STREAM_KEY_BYTES]; /* until it is open */
	unsigned port;
	unsigned silent_ticks;
	int has_sent; /* since the last tick */
	uint8_t length[STREAM_LENGTH_BYTES], *frame, *unsent;
	size_t frame_bytes, received_bytes, unsent_bytes;
};

/* Takes the socket. */
struct stream_connection *stream_connection_new(uv_loop_t *loop, int fd,
						const struct sockaddr *peer, void *owner);

/* Take it out of its list; drop also closes it. */
void stream_connection_unlink(struct stream_connection **list,
			      struct stream_connection *connection);
void stream_connection_drop(struct stream_connection **list, struct stream_connection *connection);

/* Read on until there are `wanted` bytes. 1: there are, and *have is 0 again; 0: not yet; -1: the end. */
int stream_connection_read(const struct stream_connection *connection, uint8_t *data, size_t *have,
			   size_t wanted);

/* Send a greeting of this service; it is left in connection->greeting. 0, or -1 with errno. */
int stream_connection_greet(struct stream_connection *connection,
			    const struct stream_service *service, struct stream_greeting *greeting,
			    const uint8_t *key);

/* Make its keys from the hello and its secret key. 0, or -1 if the other side's public key is none. */
int stream_connection_agree(struct stream_connection *connection, const uint8_t *key,
			    const uint8_t *theirs, const uint8_t *listeners);

struct stream *stream_new(uv_loop_t *loop, const struct stream_service *service, const char *label,
			  uint32_t timeout_ms, void *context);

/* The greetings have passed over this connection, which is in no list. Calls `opened`. */
void stream_open(struct stream *stream, struct stream_connection *connection);

/* `ended` follows from the loop, with stream->why. */
void stream_fail(struct stream *stream);

/* One holder less. */
void stream_release(struct stream *stream);

#endif
