/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * guard_multipathd_io.c - tells multipathd the reservation key of one map; see guard_multipathd_io.h.
 */
#include "lockd/guard/guard_multipathd_io.h"

#include <errno.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "host/multipath.h"

#define NO_KEY "none"
#define NEXT_STATUS "see `systemctl status multipathd`"

enum { KEY_BYTES = 32, TEXT_BYTES = MULTIPATH_NAME_BYTES + KEY_BYTES + 32 };

/* The commands of one attempt, in order. */
enum step { STEP_GET_KEY, STEP_SET_KEY, STEP_CHECK_KEY, STEP_SET_STATUS };

struct message {
	size_t bytes;
	char text[TEXT_BYTES];
};

/* One connection. It is never given up for being slow: its command could then overtake a later one. */
struct attempt {
	uv_poll_t poll;
	int fd;
	enum step step;
	char key[KEY_BYTES];
	bool may_change; /* else it only finds out whether multipathd answers */
	struct message answer;
	size_t received_bytes;
};

struct guard_multipathd {
	uv_timer_t timer; /* the next attempt, or the end of the patience with this one */
	const char *socket_name;
	char name[MULTIPATH_NAME_BYTES];
	uint32_t interval_ms;
	char key[KEY_BYTES]; /* the wanted one, as getprkey prints it */
	bool has_wanted_key;
	struct attempt *attempt;
	struct err problem;
};

static void timer_fired(uv_timer_t *timer);

/* Both structs begin with their handle. */
static void handle_free(uv_handle_t *handle)
{
	free(handle);
}

static void attempt_end(struct guard_multipathd *map)
{
	struct attempt *attempt = map->attempt;

	if (attempt && strcmp(attempt->key, map->key) != 0)
		uv_timer_start(&map->timer, timer_fired, 0, 0);
	else if (map->problem.rc || strcmp(map->key, NO_KEY) != 0)
		uv_timer_start(&map->timer, timer_fired, map->interval_ms, 0);
	else
		uv_timer_stop(&map->timer);
	if (!attempt)
		return;
	uv_close((uv_handle_t *)&attempt->poll, handle_free);
	close(attempt->fd);
	map->attempt = NULL;
}

static void problem_set(struct guard_multipathd *map, const char *cause, const char *next)
{
	err_set(&map->problem, RC_UNREACHABLE, next,
		"multipathd %s, so writes may fail on a path of map %s that returns", cause,
		map->name);
}

static void attempt_fail(struct guard_multipathd *map, const char *cause, const char *next)
{
	problem_set(map, cause, next);
	attempt_end(map);
}

static void command_send(struct guard_multipathd *map, enum step step)
{
	static const char *const verbs[][2] = {
		[STEP_GET_KEY] = { "getprkey", "getprkey" },
		[STEP_SET_KEY] = { "unsetprkey", "setprkey" },
		[STEP_CHECK_KEY] = { "getprkey", "getprkey" },
		[STEP_SET_STATUS] = { "unsetprstatus", "setprstatus" },
	};
	struct attempt *attempt = map->attempt;
	const int has_key = strcmp(attempt->key, NO_KEY) != 0;
	const int names_key = has_key && step == STEP_SET_KEY;
	struct message command;
	size_t bytes;

	snprintf(command.text, sizeof command.text, "%s map \"%s\"%s%s", verbs[step][has_key],
		 map->name, names_key ? " key " : "", names_key ? attempt->key : "");
	command.bytes = strlen(command.text) + 1;
	bytes = sizeof command.bytes + command.bytes;
	attempt->step = step;
	attempt->received_bytes = 0;
	/* The socket is empty, so it takes all or is broken. */
	if (send(attempt->fd, &command, bytes, MSG_NOSIGNAL) != (ssize_t)bytes)
		attempt_fail(map, "closed the connection", NEXT_STATUS);
}

/* `answer` is the first line. From 0.9.8 on, a failure has "fail" there and its reason in the
 * second line; before, the reason stood alone. */
static void answer_take(struct guard_multipathd *map, const char *answer, const char *rest)
{
	const enum step step = map->attempt->step;
	const char *reason = strcmp(answer, "fail") == 0 ? rest : answer;

	if (strstr(reason, "timeout")) {
		attempt_fail(map, "is busy", NEXT_STATUS);
	} else if (strstr(reason, "permission")) {
		attempt_fail(map, "obeys root alone", "run lockd as root");
	} else if (step == STEP_SET_KEY) {
		command_send(map, STEP_CHECK_KEY);
	} else if ((step == STEP_SET_STATUS && strcmp(answer, "ok") == 0) ||
		   (!map->attempt->may_change && strcmp(answer, "fail") != 0)) {
		map->problem = (struct err){ 0 };
		attempt_end(map);
	} else if (step == STEP_SET_STATUS || strcmp(answer, "fail") == 0) {
		attempt_fail(map, "does not manage the map", "see `multipathd show maps`");
	} else if (strcmp(answer, map->attempt->key) == 0) {
		command_send(map, STEP_SET_STATUS);
	} else if (step == STEP_GET_KEY) {
		command_send(map, STEP_SET_KEY);
	} else {
		attempt_fail(map, "does not let lockd set the key",
			     "set `reservation_key file` in /etc/multipath.conf, then run "
			     "`multipathd reconfigure`");
	}
}

static void socket_readable(uv_poll_t *poll, int status, int)
{
	struct guard_multipathd *map = poll->data;
	struct attempt *attempt = map->attempt;
	struct message *answer = &attempt->answer;
	const ssize_t got = recv(attempt->fd, (char *)answer + attempt->received_bytes,
				 sizeof *answer - attempt->received_bytes, 0);

	if (status == 0 && got < 0 && errno == EAGAIN)
		return;
	if (status < 0 || got <= 0) {
		attempt_fail(map, "closed the connection", NEXT_STATUS);
		return;
	}
	attempt->received_bytes += (size_t)got;
	if (attempt->received_bytes < sizeof answer->bytes)
		return;
	if (answer->bytes == 0 || answer->bytes > sizeof answer->text) {
		attempt_fail(map, "gave an answer that lockd does not understand",
			     "see that `multipathd help` lists setprkey");
	} else if (attempt->received_bytes >= sizeof answer->bytes + answer->bytes) {
		char *rest = answer->text;

		answer->text[answer->bytes - 1] = '\0';
		strsep(&rest, "\n");
		answer_take(map, answer->text, rest ? rest : "");
	}
}

/* A descriptor, or -1. Any user can take an abstract name while multipathd is not running. */
static int socket_connect(const char *name)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	struct ucred peer;
	socklen_t peer_bytes = sizeof peer;
	size_t bytes;

	if (fd < 0)
		return -1;
	snprintf(address.sun_path + 1, sizeof address.sun_path - 1, "%s", name);
	bytes = offsetof(struct sockaddr_un, sun_path) + 1 + strlen(address.sun_path + 1);
	if (connect(fd, (struct sockaddr *)&address, (socklen_t)bytes) == 0 &&
	    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &peer_bytes) == 0 &&
	    (peer.uid == 0 || peer.uid == geteuid()))
		return fd;
	close(fd);
	return -1;
}

static void attempt_begin(struct guard_multipathd *map)
{
	const int fd = socket_connect(map->socket_name);
	struct attempt *attempt = fd < 0 ? NULL : calloc(1, sizeof *attempt);

	if (!attempt || uv_poll_init(map->timer.loop, &attempt->poll, fd) != 0) {
		if (fd >= 0)
			close(fd);
		free(attempt);
		attempt_fail(map, "cannot be reached", "run `systemctl start multipathd`");
		return;
	}
	attempt->fd = fd;
	attempt->poll.data = map;
	memcpy(attempt->key, map->key, sizeof attempt->key);
	attempt->may_change = map->has_wanted_key;
	map->attempt = attempt;
	uv_poll_start(&attempt->poll, UV_READABLE, socket_readable);
	uv_timer_start(&map->timer, timer_fired, map->interval_ms, 0);
	command_send(map, STEP_GET_KEY);
}

static void timer_fired(uv_timer_t *timer)
{
	struct guard_multipathd *map = timer->data;

	if (map->attempt)
		problem_set(map, "does not answer", NEXT_STATUS);
	else
		attempt_begin(map);
}

struct guard_multipathd *guard_multipathd_open(uv_loop_t *loop, const char *socket_name,
					       uint32_t interval_ms)
{
	struct guard_multipathd *map = calloc(1, sizeof *map);

	if (!map)
		return NULL;
	map->socket_name = socket_name;
	map->interval_ms = interval_ms;
	uv_timer_init(loop, &map->timer);
	map->timer.data = map;
	return map;
}

void guard_multipathd_want(struct guard_multipathd *map, const char *name, uint64_t key,
			   int is_persistent)
{
	char text[KEY_BYTES] = NO_KEY;

	snprintf(map->name, sizeof map->name, "%s", name);
	if (key)
		snprintf(text, sizeof text, "0x%" PRIx64 "%s", key, is_persistent ? ":aptpl" : "");
	map->has_wanted_key |= key != 0;
	if (strcmp(text, map->key) == 0)
		return;
	memcpy(map->key, text, sizeof map->key);
	if (!map->attempt)
		uv_timer_start(&map->timer, timer_fired, 0, 0);
}

const struct err *guard_multipathd_problem(const struct guard_multipathd *map)
{
	return map->problem.rc ? &map->problem : NULL;
}

void guard_multipathd_close(struct guard_multipathd *map)
{
	attempt_end(map);
	uv_close((uv_handle_t *)&map->timer, handle_free);
}
