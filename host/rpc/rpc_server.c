/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * rpc_server.c - the socket of a daemon; see rpc_server.h.
 *
 * Unprivileged users have a socket of their own (rpc_users.h), so that root never waits behind them. They are
 * served in turns: one new connection and one request, and then a rest that is longer than the work was.
 */
#include "host/rpc/rpc_server.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/text.h"
#include "host/clock.h"
#include "host/daemon.h"
#include "host/file.h"
#include "host/rpc/rpc_request.h"
#include "host/rpc/rpc_users.h"

enum {
	CLIENTS_MAX = 64,
	USER_CLIENTS_MAX = 4,	 /* of one unprivileged user; all of them get half of the room */
	CALLS_MAX = 32,		 /* of one client without a final answer */
	UNSENT_MAX = 256 * 1024, /* bytes that a client has not read */
	BAD_LINES_MAX = 8,	 /* of one client; then it is no client */
	LINE_FIRST_BYTES = 1024,
	BACKLOG = 128,
	USER_LINE_MAX = 2048,
	REST_MS = 5,
	REST_MOST_MS = 500,
	REST_FACTOR = 10,
};

struct rpc_peer {
	uv_pipe_t pipe;
	struct rpc_server *server;
	struct rpc_peer *next, **link;
	pid_t pid;
	uid_t uid;
	char *line;
	size_t capacity, length;
	unsigned bad_lines, calls_count;
	unsigned topics; /* bit n: topic n of the service */
	struct rpc_call *calls;
	uint64_t ticket;  /* of a user who waits for his turn; else 0 */
	rpc_relay *relay; /* in place of the pipe */
	void *context;
	int is_paced; /* it is served in turns */
	int is_closing;
	int is_last;   /* what is being sent now is the last of it */
	int is_doomed; /* to be closed when nobody works with it */
};

struct rpc_server {
	uv_pipe_t pipe;
	struct rpc_users *users; /* NULL: they are not served */
	struct err users_why;	 /* though they should be */
	uv_timer_t turn;
	uint64_t tickets;
	int user_knocks;
	uv_idle_t sweep; /* of the doomed */
	int open_handles;
	struct rpc_service service;
	struct rpc_peer *peers;
	unsigned count;
};

/* ---- the end of a client ---- */

static void peer_closed(uv_handle_t *handle)
{
	struct rpc_peer *peer = handle->data;

	free(peer->line);
	free(peer);
}

static void call_free(struct rpc_call *call)
{
	struct rpc_call **link = &call->peer->calls;

	while (*link != call)
		link = &(*link)->next;
	*link = call->next;
	call->peer->calls_count--;
	json_decref((json_t *)call->request);
	free(call);
}

static void peer_close(struct rpc_peer *peer)
{
	if (peer->is_closing)
		return;
	peer->is_closing = 1;
	*peer->link = peer->next;
	if (peer->next)
		peer->next->link = peer->link;
	peer->server->count -= !peer->relay;
	while (peer->calls) {
		struct rpc_call *call = peer->calls;

		if (call->gone)
			call->gone(call);
		peer->calls = call->next;
		json_decref((json_t *)call->request);
		free(call);
	}
	uv_close((uv_handle_t *)&peer->pipe, peer_closed);
}

static void sweep(uv_idle_t *idle)
{
	struct rpc_server *server = idle->data;
	struct rpc_peer *peer = server->peers;

	uv_idle_stop(idle);
	while (peer) {
		struct rpc_peer *doomed = peer;

		peer = peer->next;
		if (doomed->is_doomed)
			peer_close(doomed);
	}
}

/* A client can fail while a part works on one of its calls: it goes when the loop turns. */
static void peer_doom(struct rpc_peer *peer)
{
	peer->is_doomed = 1;
	uv_read_stop((uv_stream_t *)&peer->pipe);
	uv_idle_start(&peer->server->sweep, sweep);
}

/* ---- sending ---- */

struct letter {
	uv_write_t write;
	struct rpc_peer *peer;
	char *text;
};

static void letter_sent(uv_write_t *write, int status)
{
	struct letter *letter = write->data;
	struct rpc_peer *peer = letter->peer;

	free(letter->text);
	free(letter);
	if (status ||
	    (peer->is_last && uv_stream_get_write_queue_size((uv_stream_t *)&peer->pipe) == 0))
		peer_close(peer);
}

/* The object is taken. */
static void send_object(struct rpc_peer *peer, json_t *object)
{
	json_t *whole = json_pack("{s:i}", "v", RPC_VERSION);
	struct letter *letter;
	uv_buf_t buffer;
	char *text;
	size_t length;

	json_object_update(whole, object);
	json_decref(object);
	if (peer->is_closing || peer->is_doomed) {
		json_decref(whole);
		return;
	}
	if (peer->relay) {
		peer->relay(peer->context, whole);
		json_decref(whole);
		return;
	}
	text = json_dumps(whole, JSON_COMPACT | JSON_PRESERVE_ORDER);
	json_decref(whole);
	letter = calloc(1, sizeof *letter);
	if (!text || !letter)
		abort();
	length = strlen(text);
	text[length] = '\n'; /* in place of the NUL */
	if (uv_stream_get_write_queue_size((uv_stream_t *)&peer->pipe) + length > UNSENT_MAX) {
		daemon_log(DAEMON_WARN, "a client (process %d) does not read; dropped", peer->pid);
		free(text);
		free(letter);
		peer_doom(peer);
		return;
	}
	letter->peer = peer;
	letter->text = text;
	letter->write.data = letter;
	buffer = uv_buf_init(text, (unsigned)length + 1);
	if (uv_write(&letter->write, (uv_stream_t *)&peer->pipe, &buffer, 1, letter_sent)) {
		free(text);
		free(letter);
		peer_doom(peer);
	}
}

static json_t *failure(int has_id, json_int_t id, const struct err *err)
{
	char text[sizeof err->text + sizeof err->next + 4];

	snprintf(text, sizeof text, "%s%s%s", err->text, err->next[0] ? "; " : "", err->next);
	text_clean(text, sizeof text, text, strlen(text));
	return json_pack("{s:o, s:b, s:s, s:s}", "id", has_id ? json_integer(id) : json_null(),
			 "ok", 0, "cause", rc_word(err->rc), "error", text);
}

void rpc_call_ok(struct rpc_call *call, json_t *fields)
{
	struct rpc_peer *peer = call->peer;
	json_t *object = json_pack("{s:I, s:b}", "id", call->id, "ok", 1);

	if (fields)
		json_object_update(object, fields);
	json_decref(fields);
	call_free(call);
	send_object(peer, object);
}

void rpc_call_fail_with(struct rpc_call *call, const struct err *err, json_t *fields)
{
	struct rpc_peer *peer = call->peer;
	json_t *object = failure(1, call->id, err);

	if (fields)
		json_object_update_new(object, fields);
	call_free(call);
	send_object(peer, object);
}

void rpc_call_fail(struct rpc_call *call, const struct err *err)
{
	rpc_call_fail_with(call, err, NULL);
}

void rpc_call_progress(struct rpc_call *call, const char *word, json_t *fields)
{
	json_t *object = json_pack("{s:I, s:s}", "id", call->id, "progress", word);

	if (fields)
		json_object_update(object, fields);
	json_decref(fields);
	send_object(call->peer, object);
}

void rpc_event(struct rpc_server *server, unsigned topic, json_t *fields)
{
	struct rpc_peer *peer = server ? server->peers : NULL;

	for (; peer; peer = peer->next) {
		json_t *object;

		if (!(peer->topics & 1U << topic))
			continue;
		object = json_pack("{s:s}", "event", server->service.topics[topic]);
		json_object_update(object, fields);
		send_object(peer, object);
	}
	json_decref(fields);
}

void rpc_subscribe(struct rpc_call *call)
{
	const json_t *events = json_object_get(call->request, "events");
	const char *const *topics = call->peer->server->service.topics;
	unsigned wanted = 0;
	struct err err;

	if (!json_is_array(events)) {
		err_set(&err, RC_CONFIG, "give an array of topics, [] for none",
			"request: \"events\" is no array");
		rpc_call_fail(call, &err);
		return;
	}
	for (size_t i = 0; i < json_array_size(events); i++) {
		const char *word = json_string_value(json_array_get(events, i));
		unsigned topic = 0;

		while (topics[topic] && (!word || strcmp(word, topics[topic]) != 0))
			topic++;
		if (!topics[topic]) {
			err_set(&err, RC_CONFIG, RPC_SEE,
				"request: \"events\" holds an unknown topic");
			rpc_call_fail(call, &err);
			return;
		}
		wanted |= 1U << topic;
	}
	call->peer->topics = wanted;
	rpc_call_ok(call, NULL);
}

/* ---- requests ---- */

/* What is wrong with a line; enough of it ends the connection. */
static void line_refuse(struct rpc_peer *peer, const struct rpc_request *request,
			const struct err *err, int is_last)
{
	if (++peer->bad_lines >= BAD_LINES_MAX || is_last) {
		peer->is_last = 1;
		uv_read_stop((uv_stream_t *)&peer->pipe);
	}
	send_object(peer, failure(request->has_id, request->id, err));
}

/* Is a call still to be answered? Its memory is looked for, not into. */
static int call_is_open(const struct rpc_peer *peer, const struct rpc_call *call)
{
	for (const struct rpc_call *open = peer->calls; open; open = open->next)
		if (open == call)
			return 1;
	return 0;
}

static void call_run(struct rpc_peer *peer, const struct rpc_request *request)
{
	struct rpc_call *call = calloc(1, sizeof *call);

	if (!call)
		abort();
	*call = (struct rpc_call){ .owner = peer->server->service.owner,
				   .request = request->object,
				   .id = request->id,
				   .op = request->op,
				   .pid = peer->pid,
				   .uid = peer->uid,
				   .peer = peer,
				   .next = peer->calls };
	peer->calls = call;
	peer->calls_count++;
	peer->server->service.run(call);
	/* Who answers later must hear of a client that goes. */
	assert(!call_is_open(peer, call) || call->gone);
}

static void request_take(struct rpc_peer *peer, const char *line, size_t length)
{
	struct rpc_request request;
	struct err err;

	if (rpc_request_read(line, length, &request, &err)) {
		line_refuse(peer, &request, &err, 0);
	} else if (peer->calls_count >= CALLS_MAX) {
		err_set(&err, RC_BUSY, "wait for an answer", "request: %d are not answered yet",
			CALLS_MAX);
		send_object(peer, failure(1, request.id, &err));
		json_decref(request.object);
	} else {
		call_run(peer, &request);
	}
}

void rpc_call_pace(struct rpc_call *call)
{
	call->peer->is_paced = 1;
}

/* All whole lines that have come; of a paced client, the first. */
static void lines_take(struct rpc_peer *peer)
{
	struct rpc_request none = { 0 };
	size_t begin = 0, most = rpc_is_privileged(peer->uid) ? RPC_LINE_MAX : USER_LINE_MAX;
	struct err err;

	/* This process may have stood still: the lease first, then what somebody wants of it (S6). */
	if (peer->server->service.woke)
		peer->server->service.woke(peer->server->service.owner);
	while (!peer->is_doomed && !peer->is_last && !(peer->is_paced && begin)) {
		char *end = memchr(peer->line + begin, '\n', peer->length - begin);
		size_t length;

		if (!end)
			break;
		length = (size_t)(end - (peer->line + begin));
		request_take(peer, peer->line + begin, length);
		begin += length + 1;
	}
	memmove(peer->line, peer->line + begin, peer->length - begin);
	peer->length -= begin;
	if (peer->length < most || peer->is_doomed || peer->is_last)
		return;
	err_set(&err, RC_PROTOCOL, NULL, "request: is longer than %zu bytes", most - 1);
	line_refuse(peer, &none, &err, 1);
}

/* ---- receiving ---- */

static void turn_come(uv_timer_t *timer);

static void turn_ask(struct rpc_server *server)
{
	if (!uv_is_active((uv_handle_t *)&server->turn))
		uv_timer_start(&server->turn, turn_come, 1, 0);
}

static void line_room(uv_handle_t *handle, size_t, uv_buf_t *buffer)
{
	struct rpc_peer *peer = handle->data;

	if (peer->length == peer->capacity) {
		size_t capacity = peer->capacity ? 2 * peer->capacity : LINE_FIRST_BYTES;
		char *line = realloc(peer->line, capacity);

		if (!line)
			abort();
		peer->line = line;
		peer->capacity = capacity;
	}
	*buffer = uv_buf_init(peer->line + peer->length, (unsigned)(peer->capacity - peer->length));
}

static void bytes_came(uv_stream_t *stream, ssize_t count, const uv_buf_t *)
{
	struct rpc_peer *peer = stream->data;

	if (count < 0) {
		peer_close(peer);
		return;
	}
	peer->length += (size_t)count;
	if (!peer->is_paced)
		lines_take(peer);
	if (!peer->is_paced || peer->is_doomed || peer->is_last)
		return;
	uv_read_stop(stream);
	peer->ticket = ++peer->server->tickets;
	turn_ask(peer->server);
}

int rpc_is_privileged(uid_t uid)
{
	return uid == 0 || uid == geteuid();
}

/* Drop the newest client of the lowest rank, if that is below the newcomer's. Returns whether one goes. */
static int user_displace(const struct rpc_server *server, unsigned rank)
{
	struct rpc_peer *lowest = NULL;

	for (struct rpc_peer *peer = server->peers; peer && rank; peer = peer->next) {
		unsigned its;

		if (rpc_is_privileged(peer->uid) || peer->is_doomed)
			continue;
		its = server->service.rank(server->service.owner, peer->uid);
		if (its < rank) {
			rank = its;
			lowest = peer;
		}
	}
	if (lowest)
		peer_doom(lowest);
	return lowest != NULL;
}

static unsigned clients_max(const struct rpc_server *server)
{
	return CLIENTS_MAX + server->service.lasting_clients;
}

static int room_find(const struct rpc_peer *newcomer)
{
	const struct rpc_server *server = newcomer->server;
	unsigned same = 0, rank;

	if (rpc_is_privileged(newcomer->uid))
		return server->count <= clients_max(server);
	for (const struct rpc_peer *peer = server->peers; peer; peer = peer->next)
		same += peer->uid == newcomer->uid;
	if (same > USER_CLIENTS_MAX)
		return 0;
	/* Asked also while there is room, so that the service knows its users before it is full. */
	rank = server->service.rank(server->service.owner, newcomer->uid);
	return server->count <= CLIENTS_MAX / 2 || user_displace(server, rank);
}

static struct rpc_peer *peer_new(struct rpc_server *server)
{
	struct rpc_peer *peer = calloc(1, sizeof *peer);

	if (!peer)
		abort();
	peer->server = server;
	uv_pipe_init(server->pipe.loop, &peer->pipe, 0);
	peer->pipe.data = peer;
	peer->next = server->peers;
	peer->link = &server->peers;
	if (peer->next)
		peer->next->link = &peer->next;
	server->peers = peer;
	return peer;
}

static void peer_admit(struct rpc_peer *peer, const struct ucred *who)
{
	const struct rpc_server *server = peer->server;
	struct rpc_request none = { 0 };
	struct err err;

	peer->pid = who->pid;
	peer->uid = who->uid;
	peer->is_paced = !rpc_is_privileged(peer->uid);
	if (!rpc_is_privileged(peer->uid) && !server->service.serves_all) {
		err_set(&err, RC_PRIVILEGE, "ask as root", "%s: serves root and its own user alone",
			server->service.name);
		line_refuse(peer, &none, &err, 1);
	} else if (!room_find(peer)) {
		err_set(&err, RC_BUSY, "try again", "%s: has %u clients", server->service.name,
			server->count < clients_max(server) ? server->count - 1
							    : clients_max(server));
		line_refuse(peer, &none, &err, 1);
	} else if (uv_read_start((uv_stream_t *)&peer->pipe, line_room, bytes_came)) {
		peer_close(peer);
	}
}

static void connected(uv_stream_t *stream, int status)
{
	struct rpc_server *server = stream->data;
	struct rpc_peer *peer;
	struct ucred who;
	socklen_t size = sizeof who;
	uv_os_fd_t fd;

	if (status)
		return;
	peer = peer_new(server);
	server->count++;
	if (uv_accept(stream, (uv_stream_t *)&peer->pipe) ||
	    uv_fileno((uv_handle_t *)&peer->pipe, &fd) ||
	    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &size))
		peer_close(peer);
	else
		peer_admit(peer, &who);
}

static void user_knocked(void *context)
{
	struct rpc_server *server = context;

	server->user_knocks = 1;
	turn_ask(server);
}

static void user_take(struct rpc_server *server)
{
	struct ucred who = { 0 };
	const int fd = rpc_users_take(server->users, &who);
	struct rpc_peer *peer;

	if (fd < 0)
		return;
	peer = peer_new(server);
	server->count++;
	/* The word of an unprivileged child makes nobody root. */
	if (!rpc_is_privileged(who.uid) && uv_pipe_open(&peer->pipe, fd) == 0) {
		peer_admit(peer, &who);
		return;
	}
	close(fd);
	peer_close(peer);
}

static void turn_come(uv_timer_t *timer)
{
	struct rpc_server *server = timer->data;
	struct rpc_peer *first = NULL;
	mono_t began = clock_now();
	int64_t rest_ms;

	for (struct rpc_peer *peer = server->peers; peer; peer = peer->next)
		if (peer->ticket && (!first || peer->ticket < first->ticket))
			first = peer;
	if (!first && !server->user_knocks)
		return;
	if (server->user_knocks)
		user_take(server);
	server->user_knocks = 0;
	if (first) {
		first->ticket = 0;
		lines_take(first);
	}
	if (first && !first->is_doomed && !first->is_last) {
		if (memchr(first->line, '\n', first->length))
			first->ticket = ++server->tickets;
		else if (uv_read_start((uv_stream_t *)&first->pipe, line_room, bytes_came))
			peer_doom(first);
	}
	rest_ms = REST_MS + REST_FACTOR * mono_diff_ms(began, clock_now());
	uv_update_time(timer->loop);
	uv_timer_start(timer, turn_come, rest_ms < REST_MOST_MS ? rest_ms : REST_MOST_MS, 0);
}

/* ---- requests that have come another way ---- */

void rpc_relay_begin(struct rpc_peer **peer, struct rpc_server *server, const char *line,
		     size_t length, rpc_relay *relay, void *context)
{
	*peer = peer_new(server);
	(*peer)->uid = geteuid();
	(*peer)->relay = relay;
	(*peer)->context = context;
	if (server->service.woke)
		server->service.woke(server->service.owner);
	request_take(*peer, line, length);
}

void rpc_relay_end(struct rpc_peer *peer)
{
	peer_doom(peer);
}

/* ---- members of a request ---- */

int rpc_call_text(const struct rpc_call *call, const char *member, int required, const char **value,
		  struct err *err)
{
	return rpc_member_text(call->request, member, required, value, err);
}

int rpc_call_number(const struct rpc_call *call, const char *member, int required, int64_t least,
		    int64_t most, int64_t *value, struct err *err)
{
	return rpc_member_number(call->request, member, required, least, most, value, err);
}

/* ---- start and end ---- */

/* A path that nobody listens at is what a former daemon left. */
static int path_clear(const char *path, struct err *err)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), rc = 0;
	struct stat found;

	snprintf(address.sun_path, sizeof address.sun_path, "%s", path);
	if (lstat(path, &found) == 0 && !S_ISSOCK(found.st_mode))
		rc = err_set(err, RC_CONFIG, "give another --socket", "%s: is there, and no socket",
			     path);
	else if (fd >= 0 && connect(fd, (struct sockaddr *)&address, sizeof address) == 0)
		rc = err_set(err, RC_BUSY, "give this one another --socket",
			     "%s: another program listens there", path);
	else
		unlink(path);
	if (fd >= 0)
		close(fd);
	return rc;
}

/* RC_CONFIG keeps systemd from starting the daemon again, and a shortage may pass. */
static int listen_failed(const char *path, int error, struct err *err)
{
	if (error == ENOSPC || error == EDQUOT || error == ENOMEM || error == ENOBUFS ||
	    error == EMFILE || error == ENFILE)
		return err_set(err, RC_INTERNAL, "see df -i, free, and the limits of open files",
			       "%s: %s", path, strerror(error));
	return err_set(err, RC_CONFIG, "give another --socket", "%s: %s", path,
		       uv_strerror(-error));
}

static int pipe_listen(uv_pipe_t *pipe, const char *path, struct err *err)
{
	int rc = path_clear(path, err);
	mode_t mask;

	if (rc)
		return rc;
	mask = umask(0177);
	rc = uv_pipe_bind(pipe, path);
	umask(mask);
	if (rc == 0)
		rc = uv_listen((uv_stream_t *)pipe, BACKLOG, connected);
	return rc ? listen_failed(path, -rc, err) : 0;
}

int rpc_server_open(struct rpc_server **opened, uv_loop_t *loop, const struct rpc_service *service,
		    struct err *err)
{
	struct rpc_server *server = calloc(1, sizeof *server);
	struct err why;

	if (!server)
		abort();
	assert(!service->serves_all || service->rank);
	server->service = *service;
	uv_pipe_init(loop, &server->pipe, 0);
	uv_idle_init(loop, &server->sweep);
	uv_timer_init(loop, &server->turn);
	server->pipe.data = server->sweep.data = server->turn.data = server;
	server->open_handles = 3;
	*opened = server;
	if (folder_make_for(service->path, FOLDER_UNLISTED) && errno == ENOSPC)
		return listen_failed(service->path, ENOSPC, err);
	if (pipe_listen(&server->pipe, service->path, err))
		return err->rc;
	/* What the daemon is there for does not depend on these users. */
	if (service->serves_all &&
	    rpc_users_open(&server->users, loop, service->path, user_knocked, server, &why)) {
		daemon_log(DAEMON_FAULT, "%s; only root is served until %s is restarted", why.text,
			   service->name);
		server->users_why = why;
		rpc_server_users_close(server);
	}
	return 0;
}

unsigned rpc_server_clients(const struct rpc_server *server)
{
	return server->count;
}

static void server_closed(uv_handle_t *handle)
{
	struct rpc_server *server = handle->data;

	if (--server->open_handles == 0)
		free(server);
}

const struct err *rpc_server_users_why(const struct rpc_server *server)
{
	return server->users ? rpc_users_why(server->users) : &server->users_why;
}

void rpc_server_users_close(struct rpc_server *server)
{
	rpc_users_close(server->users);
	server->users = NULL;
	server->user_knocks = 0;
}

void rpc_server_close(struct rpc_server **opened)
{
	struct rpc_server *server = *opened;

	if (!server)
		return;
	while (server->peers)
		peer_close(server->peers);
	*opened = NULL;
	/* libuv takes the path away too. */
	rpc_server_users_close(server);
	uv_close((uv_handle_t *)&server->turn, server_closed);
	uv_close((uv_handle_t *)&server->pipe, server_closed);
	uv_close((uv_handle_t *)&server->sweep, server_closed);
}
