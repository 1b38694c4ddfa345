/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: base lockd/guard/guard_multipathd_io.c pkg:libuv
 *
 * test_guard_multipathd.c - what lockd says to multipathd, whose part the test plays. The lab has the real one.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <cmocka.h>

#include "lockd/guard/guard_multipathd_io.h"

enum { TURNS_MAX = 20000, SOON_MS = 5, NEVER_MS = 3600000 };

static uv_loop_t loop;
static struct sockaddr_un address;
static struct guard_multipathd *map;
static int listener, peer;

static void begin(uint32_t interval_ms)
{
	socklen_t bytes = sizeof address;

	address = (struct sockaddr_un){ .sun_family = AF_UNIX };
	listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	peer = -1;
	/* The kernel chooses an abstract name. */
	assert_int_equal(bind(listener, (struct sockaddr *)&address, sizeof address.sun_family), 0);
	assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &bytes), 0);
	assert_int_equal(uv_loop_init(&loop), 0);
	map = guard_multipathd_open(&loop, address.sun_path + 1, interval_ms);
	assert_non_null(map);
}

static int end(void **)
{
	guard_multipathd_close(map);
	uv_run(&loop, UV_RUN_DEFAULT);
	close(peer);
	close(listener);
	return uv_loop_close(&loop);
}

static void readable_wait(int fd)
{
	for (int n = 0; poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, 1) != 1; n++) {
		assert_true(n < TURNS_MAX);
		uv_run(&loop, UV_RUN_NOWAIT);
	}
}

static void problem_wait(const char *part)
{
	for (int n = 0; n < TURNS_MAX; n++) {
		const struct err *problem = guard_multipathd_problem(map);

		if (problem && (strstr(problem->text, part) || strstr(problem->next, part)))
			return;
		poll(NULL, 0, 1);
		uv_run(&loop, UV_RUN_NOWAIT);
	}
	fail_msg("no problem with \"%s\"", part);
}

static void connection_take(void)
{
	if (peer >= 0)
		close(peer);
	assert_int_equal(listen(listener, 1), 0);
	readable_wait(listener);
	peer = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
}

static void trickle(const void *data, size_t bytes)
{
	for (size_t i = 0; i < bytes; i++) {
		assert_int_equal(send(peer, (const char *)data + i, 1, MSG_NOSIGNAL), 1);
		uv_run(&loop, UV_RUN_NOWAIT);
	}
}

static void talk(const char *command, const char *answer)
{
	char text[128] = "";
	size_t bytes = 0;

	readable_wait(peer);
	assert_int_equal(read(peer, &bytes, sizeof bytes), sizeof bytes);
	assert_int_equal(read(peer, text, sizeof text - 1), bytes);
	assert_string_equal(text, command);
	bytes = strlen(answer) + 1;
	trickle(&bytes, sizeof bytes);
	trickle(answer, bytes);
}

static void key_is_taken_back_while_it_is_told(void **)
{
	begin(NEVER_MS);
	guard_multipathd_want(map, "data", 0xab, 1);
	connection_take();
	talk("getprkey map \"data\"", "0xab\n");
	guard_multipathd_want(map, "data", 0, 1);
	talk("setprkey map \"data\" key 0xab:aptpl", "ok\n");
	talk("getprkey map \"data\"", "0xab:aptpl\n");
	talk("setprstatus map \"data\"", "ok\n");
	connection_take();
	talk("getprkey map \"data\"", "0xab:aptpl\n");
	talk("unsetprkey map \"data\"", "ok\n");
	talk("getprkey map \"data\"", "none\n");
	talk("unsetprstatus map \"data\"", "ok\n");
	assert_null(guard_multipathd_problem(map));
	assert_false(uv_loop_alive(&loop));
}

static void each_problem_is_told_and_passes(void **)
{
	begin(SOON_MS);
	guard_multipathd_want(map, "data", 0xab, 0);
	problem_wait("systemctl start multipathd");
	connection_take();
	problem_wait("does not answer");
	talk("getprkey map \"data\"", "fail\n");
	problem_wait("does not manage the map");
	connection_take();
	talk("getprkey map \"data\"", "none\n");
	talk("setprkey map \"data\" key 0xab", "ok\n");
	talk("getprkey map \"data\"", "none\n");
	problem_wait("reservation_key file");
	connection_take();
	trickle(&(size_t){ SIZE_MAX }, sizeof(size_t));
	problem_wait("does not understand");
	connection_take();
	shutdown(peer, SHUT_RDWR);
	problem_wait("closed the connection");
	connection_take();
	talk("getprkey map \"data\"", "0xab\n");
	talk("setprstatus map \"data\"", "ok\n");
	assert_null(guard_multipathd_problem(map));
	/* It keeps asking, for multipathd may have been restarted. */
	connection_take();
}

/* default_reply() in multipathd/uxlsnr.c, before 0.9.8 and since. */
static void the_reason_of_a_failure_is_read(void **)
{
	static const char *const answers[][2] = {
		{ "timeout\n", "is busy" },
		{ "fail\npermission deny: need to be root\n", "root alone" },
		{ "fail\ntimeout\n", "is busy" },
		{ "fail\ndevice not found\n", "does not manage the map" },
		{ "permission deny: need to be root", "root alone" },
	};

	begin(SOON_MS);
	guard_multipathd_want(map, "data", 0xab, 0);
	for (size_t i = 0; i < sizeof answers / sizeof answers[0]; i++) {
		connection_take();
		talk("getprkey map \"data\"", answers[i][0]);
		problem_wait(answers[i][1]);
	}
}

/* Once its key is unset, multipathd 0.13 unregisters each path that returns (mpath_pr_event_handle()). */
static void the_key_of_a_former_lockd_is_not_taken_back_unread(void **)
{
	char byte;

	begin(NEVER_MS);
	guard_multipathd_want(map, "data", 0, 1);
	connection_take();
	talk("getprkey map \"data\"", "0xab:aptpl\n");
	readable_wait(peer);
	assert_int_equal(read(peer, &byte, 1), 0);
	assert_null(guard_multipathd_problem(map));
	guard_multipathd_want(map, "data", 0xac, 1);
	connection_take();
	talk("getprkey map \"data\"", "0xab:aptpl\n");
	talk("setprkey map \"data\" key 0xac:aptpl", "ok\n");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(key_is_taken_back_while_it_is_told, end),
		cmocka_unit_test_teardown(each_problem_is_told_and_passes, end),
		cmocka_unit_test_teardown(the_reason_of_a_failure_is_read, end),
		cmocka_unit_test_teardown(the_key_of_a_former_lockd_is_not_taken_back_unread, end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
