/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * stream.h - messages over TCP between two who share a key: secret, whole, in order, and never replayed.
 *
 * Callers: remote commands of clusterd, arbiterd and its clients, invitations. docs/internals/format-stream.md has the bytes.
 * The key must be random: whoever listens in can test guesses of it.
 *
 * All happens on the thread of a loop. Handlers are called from the loop, never from inside a function below.
 * Ownership: a stream lives until stream_close(), or until its `ended` returns. The loop must turn to free it.
 */
#ifndef HOLDFAST_STREAM_H
#define HOLDFAST_STREAM_H

#include <uv.h>

#include "base/err.h"
#include "host/stream/stream_wire.h"

enum {
	STREAM_HOSTS_MAX = 16,
	STREAM_MESSAGE_MAX = 256 * 1024,
};

struct stream;
struct stream_listener;

/* What is spoken over a stream. It must outlive its streams. */
struct stream_service {
	enum stream_purpose purpose;
	unsigned version; /* of its messages; both sides must have the same */
	/* The longest message, either way. A peer that leaves four of these unread is dropped. */
	size_t message_max;
	/* The other side has proven that it has the key. May be NULL. */
	void (*opened)(struct stream *stream);
	/* The data is borrowed, and wiped afterwards. A NUL follows it. */
	void (*message)(struct stream *stream, const uint8_t *data, size_t bytes);
	/* RC_UNREACHABLE: no connection, or the other side has closed it. RC_TIMEOUT: it is silent. RC_AUTH: it
	 * has another key, or none for the label. RC_UNSUPPORTED: another version. RC_PROTOCOL. */
	void (*ended)(struct stream *stream, const struct err *err);
	/* Of a listener: fill in the key for a label and return 0, or return -1. A stranger chose the label. */
	int (*key)(void *context, const char *label, uint8_t key[STREAM_KEY_BYTES]);
};

/* Whom to call. Nothing of it is needed after stream_connect(). */
struct stream_target {
	/* Names or addresses of one peer; NULL ones are skipped. All are tried at once. The first that
	 * proves the key is taken. */
	const char *hosts[STREAM_HOSTS_MAX];
	const char *devices[STREAM_HOSTS_MAX]; /* for each address: the only way to it; NULL: any */
	const char *shunned; /* as stream_peer() gave it: all others get a head start; or NULL */
	unsigned port;
	const char *label; /* shorter than STREAM_LABEL_BYTES; it travels in the clear */
	const uint8_t *key;
	/* For opening. Later, either side ends the stream if the other's loop has not turned for so long. */
	uint32_t timeout_ms;
};

/* `opened` follows, or `ended`. */
struct stream *stream_connect(uv_loop_t *loop, const struct stream_service *service,
			      const struct stream_target *target, void *context);

/* Send 1 to message_max bytes over an open stream. They are copied. A failure shows as `ended`. */
void stream_send(struct stream *stream, const void *data, size_t bytes);

/* No handler is called after this. What was sent still goes out, within the timeout. Harmless in `ended`. */
void stream_close(struct stream *stream);

/* The same, but what has not gone out yet is lost, and nothing lingers. */
void stream_abort(struct stream *stream);

/* At first that of stream_connect() or of stream_listen(). */
void *stream_context(const struct stream *stream);
void stream_context_set(struct stream *stream, void *context);

const char *stream_label(const struct stream *stream);

/* The address of the other side, in numbers, once the stream is open. */
const char *stream_peer(const struct stream *stream);

/* Listen at an address in numbers; NULL: at all, of IPv4 and IPv6. It need not be up yet. *port 0 takes a free
 * port and tells it. The service hears of a stream only by `opened`. RC_BUSY: the port is taken. RC_CONFIG. */
int stream_listen(struct stream_listener **opened, uv_loop_t *loop,
		  const struct stream_service *service, const char *address, unsigned *port,
		  void *context, struct err *err);

/* Its socket, to be bound to a device. */
int stream_listener_fd(const struct stream_listener *listener);

/* Open streams go on. */
void stream_listener_close(struct stream_listener *listener);

#endif
