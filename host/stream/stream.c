/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * stream.c - an open stream: frames, signs of life, and its end; see stream.h.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/bytes.h"
#include "host/stream/stream_parts.h"

enum {
	SEAL_BYTES = crypto_secretstream_xchacha20poly1305_ABYTES,
	/* Silence is counted in ticks, not in time: a process that stood still does not blame its peer. */
	TICKS = 5,
	UNSENT_MESSAGES = 4,
	FRAMES_IN_A_TURN = 4, /* then the loop serves others */
};

static void ready(uv_poll_t *poll, int status, int events);

/* ---- the end ---- */

void stream_release(struct stream *stream)
{
	if (--stream->holders)
		return;
	free(stream->frame);
	free(stream->unsent);
	sodium_memzero(stream, sizeof *stream);
	free(stream);
}

static void timer_closed(uv_handle_t *timer)
{
	stream_release(timer->data);
}

static void connections_drop(struct stream *stream)
{
	while (stream->connections)
		stream_connection_drop(&stream->connections, stream->connections);
}

void stream_abort(struct stream *stream)
{
	if (stream->is_dropped)
		return;
	stream->is_dropped = stream->is_closed = stream->has_failed = 1;
	connections_drop(stream);
	uv_close((uv_handle_t *)&stream->timer, timer_closed);
}

static void failure_tell(uv_timer_t *timer)
{
	struct stream *stream = timer->data;

	if (!stream->is_closed)
		stream->service->ended(stream, &stream->why);
	stream_abort(stream);
}

void stream_fail(struct stream *stream)
{
	stream->has_failed = 1;
	connections_drop(stream);
	/* Not 0: libuv would run a chain of such timers without ever polling. */
	uv_timer_start(&stream->timer, failure_tell, 1, 0);
}

static void fail(struct stream *stream, int rc, const char *what)
{
	err_set(&stream->why, rc, NULL, "%s: %s", stream->peer, what);
	stream_fail(stream);
}

/* ---- sending ---- */

/* A broken connection is left to the reader, who first gets what has come. */
static void flush(struct stream *stream)
{
	struct stream_connection *connection = stream->connections;

	if (stream->unsent_bytes) {
		ssize_t count = send(connection->fd, stream->unsent, stream->unsent_bytes,
				     MSG_NOSIGNAL);

		if (count < 0)
			count = errno == EPIPE || errno == ECONNRESET
					? (ssize_t)stream->unsent_bytes
					: 0;
		stream->unsent_bytes -= (size_t)count;
		memmove(stream->unsent, stream->unsent + count, stream->unsent_bytes);
	}
	if (!stream->unsent_bytes) {
		free(stream->unsent);
		stream->unsent = NULL;
		/* Not close(): with unread input that would reset, and the last message could be lost. */
		if (stream->is_closed)
			shutdown(connection->fd, SHUT_WR);
	}
	uv_poll_start(&connection->poll, UV_READABLE | (stream->unsent ? UV_WRITABLE : 0), ready);
}

static void frame_send(struct stream *stream, const void *data, size_t bytes)
{
	size_t all = stream->unsent_bytes + STREAM_LENGTH_BYTES + SEAL_BYTES + bytes;
	struct bytes_out out;
	uint8_t *unsent;

	if (stream->unsent_bytes > UNSENT_MESSAGES * stream->service->message_max) {
		fail(stream, RC_TIMEOUT, "does not read");
		return;
	}
	unsent = realloc(stream->unsent, all);
	if (!unsent)
		abort();
	out = bytes_out(unsent + stream->unsent_bytes, STREAM_LENGTH_BYTES);
	bytes_put32(&out, (uint32_t)bytes);
	crypto_secretstream_xchacha20poly1305_push(&stream->connections->sending, out.at, NULL,
						   data, bytes, NULL, 0, 0);
	stream->unsent = unsent;
	stream->unsent_bytes = all;
	flush(stream);
}

void stream_send(struct stream *stream, const void *data, size_t bytes)
{
	assert(stream->is_open && !stream->is_closed);
	assert(bytes > 0 && bytes <= stream->service->message_max);
	stream->has_sent = 1;
	if (!stream->has_failed)
		frame_send(stream, data, bytes);
}

void stream_close(struct stream *stream)
{
	stream->is_closed = 1;
	if (stream->is_open && !stream->has_failed)
		flush(stream);
	else
		stream_abort(stream);
}

/* ---- receiving ---- */

static void frame_take(struct stream *stream)
{
	size_t bytes = stream->frame_bytes - SEAL_BYTES;
	uint8_t *data = calloc(1, bytes + 1);

	if (!data)
		abort();
	if (crypto_secretstream_xchacha20poly1305_pull(&stream->connections->receiving, data, NULL,
						       NULL, stream->frame, stream->frame_bytes,
						       NULL, 0)) {
		fail(stream, RC_PROTOCOL, "a message was changed on its way");
	} else if (!stream->is_closed) {
		stream->silent_ticks = 0;
		if (bytes)
			stream->service->message(stream, data, bytes);
	}
	sodium_memzero(data, bytes);
	free(data);
	free(stream->frame);
	stream->frame = NULL;
}

static void length_take(struct stream *stream)
{
	struct bytes_in in = bytes_in(stream->length, sizeof stream->length);
	size_t bytes = bytes_get32(&in);

	if (bytes > stream->service->message_max) {
		char why[64];

		snprintf(why, sizeof why, "a message is too long: at most %zu bytes",
			 (size_t)stream->service->message_max);
		fail(stream, RC_PROTOCOL, why);
		return;
	}
	stream->frame_bytes = bytes + SEAL_BYTES;
	stream->frame = malloc(stream->frame_bytes);
	if (!stream->frame)
		abort();
}

static void ready(uv_poll_t *poll, int status, int events)
{
	const struct stream_connection *connection = poll->data;
	struct stream *stream = connection->owner;

	/* After an error libuv has stopped polling, and this starts it again. */
	if (status || (events & UV_WRITABLE))
		flush(stream);
	for (unsigned i = 0; i < 2 * FRAMES_IN_A_TURN && !stream->has_failed; i++) {
		int got = stream_connection_read(
			connection, stream->frame ? stream->frame : stream->length,
			&stream->received_bytes,
			stream->frame ? stream->frame_bytes : sizeof stream->length);

		if (got == 0)
			return;
		if (got < 0)
			fail(stream, RC_UNREACHABLE, "has closed the connection");
		else if (stream->frame)
			frame_take(stream);
		else
			length_take(stream);
	}
}

static void tick(uv_timer_t *timer)
{
	struct stream *stream = timer->data;

	if (++stream->silent_ticks > TICKS)
		fail(stream, RC_TIMEOUT, "has fallen silent");
	else if (!stream->has_sent && !stream->is_closed)
		frame_send(stream, "", 0);
	stream->has_sent = 0;
}

/* ---- the beginning ---- */

struct stream *stream_new(uv_loop_t *loop, const struct stream_service *service, const char *label,
			  uint32_t timeout_ms, void *context)
{
	struct stream *stream = calloc(1, sizeof *stream);

	assert(strlen(label) < STREAM_LABEL_BYTES && service->message_max <= STREAM_MESSAGE_MAX);
	if (!stream)
		abort();
	uv_timer_init(loop, &stream->timer);
	stream->timer.data = stream;
	stream->holders = 1;
	stream->service = service;
	stream->context = context;
	stream->timeout_ms = MIN(MAX(timeout_ms, STREAM_TIMEOUT_LEAST_MS), STREAM_TIMEOUT_MOST_MS);
	snprintf(stream->label, sizeof stream->label, "%s", label);
	return stream;
}

void stream_open(struct stream *stream, struct stream_connection *connection)
{
	connections_drop(stream);
	stream->connections = connection;
	stream->is_open = 1;
	connection->owner = stream;
	memcpy(stream->peer, connection->peer, sizeof stream->peer);
	sodium_memzero(stream->key, sizeof stream->key);
	sodium_memzero(&connection->keys, sizeof connection->keys);
	uv_poll_start(&connection->poll, UV_READABLE, ready);
	uv_timer_start(&stream->timer, tick, stream->timeout_ms / TICKS,
		       stream->timeout_ms / TICKS);
	if (stream->service->opened)
		stream->service->opened(stream);
}

void *stream_context(const struct stream *stream)
{
	return stream->context;
}

void stream_context_set(struct stream *stream, void *context)
{
	stream->context = context;
}

const char *stream_label(const struct stream *stream)
{
	return stream->label;
}

const char *stream_peer(const struct stream *stream)
{
	return stream->peer;
}
