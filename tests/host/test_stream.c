/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: stream
 *
 * test_stream.c - a caller and a listener that echoes, in one loop; and strangers with plain sockets.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "host/stream/stream_parts.h"

enum { STRANGERS = 300 };

#define UNTIL(condition)                                                                           \
	while (!(condition))                                                                       \
	turn()

static const uint8_t right[STREAM_KEY_BYTES] = { 1 }, wrong[STREAM_KEY_BYTES] = { 2 };
static uint8_t text[STREAM_MESSAGE_MAX];
static uv_loop_t loop;
static struct stream_listener *listener;
static struct stream_target target;
static struct side {
	unsigned opened, messages;
	int rc;
} caller, called;

static void turn(void)
{
	poll(&(struct pollfd){ uv_backend_fd(&loop), POLLIN, 0 }, 1, 1);
	uv_run(&loop, UV_RUN_NOWAIT);
}

static void opened(struct stream *stream)
{
	((struct side *)stream_context(stream))->opened++;
}

static void message(struct stream *stream, const uint8_t *data, size_t bytes)
{
	struct side *side = stream_context(stream);

	assert_memory_equal(data, text, bytes);
	side->messages++;
	if (side == &called)
		stream_send(stream, data, bytes);
}

static void ended(struct stream *stream, const struct err *err)
{
	((struct side *)stream_context(stream))->rc = err->rc;
}

static int key_find(void *, const char *label, uint8_t key[STREAM_KEY_BYTES])
{
	memcpy(key, right, sizeof right);
	return strcmp(label, "known") == 0 ? 0 : -1;
}

static const struct stream_service echo = { STREAM_COMMANDS, 1,	    sizeof text, opened,
					    message,	     ended, key_find };

static int begin(void **)
{
	struct err err;

	alarm(200);
	memset(text, 'x', sizeof text);
	caller = called = (struct side){ 0 };
	target = (struct stream_target){
		.hosts = { "127.0.0.1" }, .label = "known", .key = right, .timeout_ms = 100000
	};
	uv_loop_init(&loop);
	return stream_listen(&listener, &loop, &echo, "127.0.0.1", &target.port, &called, &err);
}

static int end(void **)
{
	stream_listener_close(listener);
	uv_run(&loop, UV_RUN_DEFAULT);
	return uv_loop_close(&loop);
}

static struct stream *call(const struct stream_service *service)
{
	struct stream *stream = stream_connect(&loop, service, &target, &caller);

	caller = (struct side){ 0 };
	UNTIL(caller.opened || caller.rc);
	return stream;
}

static int stranger(const void *data, size_t bytes)
{
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	struct sockaddr_in address;

	uv_ip4_addr("127.0.0.1", (int)target.port, &address);
	assert_int_equal(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
	assert_int_equal(write(fd, data, bytes), bytes);
	return fd;
}

static void one_good_address_is_enough(void **)
{
	struct stream *stream;

	target.hosts[0] = "127.0.0.2";
	target.hosts[3] = "localhost";
	stream = call(&echo);
	assert_string_equal(stream_peer(stream), "127.0.0.1");
	stream_send(stream, text, 1);
	stream_send(stream, text, sizeof text);
	UNTIL(caller.messages == 2);
	stream_close(stream);
}

static void a_shunned_address_is_the_last_choice(void **)
{
	struct stream_listener *second;
	struct stream *stream;
	struct err err;

	assert_int_equal(
		stream_listen(&second, &loop, &echo, "127.0.0.2", &target.port, &called, &err), 0);
	target.hosts[1] = "127.0.0.2";
	for (int i = 0; i < 2; i++) {
		target.shunned = target.hosts[i];
		stream = call(&echo);
		assert_string_equal(stream_peer(stream), target.hosts[!i]);
		stream_close(stream);
	}
	target.hosts[0] = NULL;
	target.timeout_ms = 16000;
	stream = call(&echo);
	assert_true(caller.opened);
	stream_close(stream);
	stream_listener_close(second);
}

static void what_was_sent_before_the_close_arrives(void **)
{
	struct stream *stream = call(&echo);

	for (int i = 0; i < 4; i++)
		stream_send(stream, text, sizeof text);
	stream_close(stream);
	UNTIL(called.rc);
	assert_int_equal(called.messages, 4);
	assert_int_equal(caller.messages, 0);
}

static void each_refusal_has_its_cause(void **)
{
	struct stream_service other = echo;

	other.version++;
	call(&other);
	assert_int_equal(caller.rc, RC_UNSUPPORTED);
	other.purpose = STREAM_ARBITER;
	call(&other);
	assert_int_equal(caller.rc, RC_PROTOCOL);
	target.label = "unknown";
	call(&echo);
	assert_int_equal(caller.rc, RC_AUTH);
	target.label = "known";
	target.key = wrong;
	call(&echo);
	assert_int_equal(caller.rc, RC_AUTH);
	target.hosts[0] = "127.0.0.2";
	call(&echo);
	assert_int_equal(caller.rc, RC_UNREACHABLE);
	assert_int_equal(called.opened, 0);
}

static void a_listener_must_prove_the_key(void **)
{
	struct stream *stream = stream_connect(&loop, &echo, &target, &caller);

	UNTIL(stream->connections->has_hello);
	stream->key[0]++;
	UNTIL(caller.rc || caller.opened);
	assert_int_equal(caller.rc, RC_AUTH);
}

static void a_replay_opens_nothing(void **)
{
	struct stream *stream = call(&echo);
	int fd = stranger(stream->connections->hello, STREAM_GREETING_BYTES);
	uint8_t answer[STREAM_GREETING_BYTES];

	assert_int_equal(write(fd, stream->connections->greeting, sizeof answer), sizeof answer);
	while (called.opened < 2 && recv(fd, answer, sizeof answer, MSG_DONTWAIT) != 0)
		turn();
	close(fd);
	stream_close(stream);
	assert_in_range(called.opened, 0, 1);
}

static void forged_and_long_frames_end_the_stream(void **)
{
	static const uint8_t frames[2][22] = { { 1 }, { 0, 0, 0, 1 } };

	for (int i = 0; i < 2; i++) {
		const struct stream *stream = call(&echo);

		called.rc = 0;
		assert_int_equal(write(stream->connections->fd, frames[i], 22), 22);
		UNTIL(called.rc && caller.rc);
		assert_int_equal(called.rc, RC_PROTOCOL);
		assert_int_equal(called.messages, 0);
	}
}

static void silence_ends_the_stream(void **)
{
	struct stream *stream;

	target.timeout_ms = 300;
	do
		stream = call(&echo);
	while (caller.rc);
	uv_timer_stop(&stream->timer);
	UNTIL(called.rc && caller.rc);
	assert_int_equal(called.rc, RC_TIMEOUT);
}

static void strangers_lock_nobody_out(void **)
{
	struct stream *first = call(&echo), *second;
	int fds[STRANGERS], kept = 0;
	char answer[STREAM_GREETING_BYTES];

	for (int i = 0; i < STRANGERS; i++)
		fds[i] = stranger(first->connections->hello, i % 2 ? 1 : STREAM_GREETING_BYTES);
	second = call(&echo);
	stream_send(first, text, 1);
	stream_send(second, text, 1);
	UNTIL(caller.messages == 2);
	for (int i = 0; i < STRANGERS; i++) {
		(void)recv(fds[i], answer, sizeof answer, MSG_DONTWAIT);
		kept += recv(fds[i], answer, 1, MSG_DONTWAIT) != 0;
		close(fds[i]);
	}
	assert_in_range(kept, 0, STRANGERS - 100);
	stream_close(first);
	stream_close(second);
}

static void a_late_hello_is_taken_beside_replayed_ones(void **)
{
	struct stream *first = call(&echo);
	const uint8_t *hello = first->connections->hello;
	uint8_t answer[STREAM_GREETING_BYTES];
	int fds[STRANGERS + 1], late = -1;
	ssize_t got;

	for (int i = 0; i <= STRANGERS; i++) {
		if (i == STRANGERS)
			late = stranger(hello, 1);
		fds[i] = stranger(hello, STREAM_GREETING_BYTES);
		UNTIL(recv(fds[i], answer, 1, MSG_DONTWAIT | MSG_PEEK) >= 0);
	}
	send(late, hello + 1, STREAM_GREETING_BYTES - 1, MSG_NOSIGNAL);
	UNTIL((got = recv(late, answer, 1, MSG_DONTWAIT | MSG_PEEK)) >= 0 || errno != EAGAIN);
	for (int i = 0; i <= STRANGERS; i++)
		close(fds[i]);
	close(late);
	stream_close(first);
	assert_int_equal(got, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(one_good_address_is_enough),
		TEST(a_shunned_address_is_the_last_choice),
		TEST(what_was_sent_before_the_close_arrives),
		TEST(each_refusal_has_its_cause),
		TEST(a_listener_must_prove_the_key),
		TEST(a_replay_opens_nothing),
		TEST(forged_and_long_frames_end_the_stream),
		TEST(silence_ends_the_stream),
		TEST(strangers_lock_nobody_out),
		TEST(a_late_hello_is_taken_beside_replayed_ones),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
