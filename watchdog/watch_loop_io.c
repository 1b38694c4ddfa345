/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * watch_loop_io.c - turns the actions of watch_core.c into system calls; see watch_loop_io.h.
 *
 * Read in this order: loop_run, tick, connection_read, act.
 *
 * One cycle:
 *  1. wait, then read the clock;
 *  2. look at the deadlines, and pet if it is due (tick);
 *  3. only then the log, new connections, and at most one packet of each connection.
 *
 * Nothing from the wait to the pet may block. So this path allocates nothing, in the kernel either
 * (poll(2) of so many descriptors takes memory each time, epoll does not), and touches neither disk
 * nor syslog nor another process. Memory is locked, files are open, and the log goes through
 * watch_log_io.h. Answers to clients are sent without waiting.
 */
#include "watchdog/watch_loop_io.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/timing.h"
#include "watchdog/client/watch_wire.h"
#include "watchdog/client/watchdog.h"
#include "watchdog/watch_answer_io.h"
#include "watchdog/watch_log_io.h"
#include "watchdog/watch_outside_io.h"
#include "watchdog/watch_process_io.h"
#include "watchdog/watch_socket_io.h"

enum {
	CONNECTIONS_MAX = HANDOVER_CONNECTIONS_MAX,
	ACCEPTS_PER_CYCLE = 4,
	SILENCE_MS = 10000, /* after it a connection that did not register is closed */
	ACCEPT_PAUSE_MS = 1000,
};

static_assert(WATCH_DEADLINE_MIN_MS == HOLDFAST_WATCHDOG_DEADLINE_MIN_MS &&
		      WATCH_DEADLINE_MAX_MS == HOLDFAST_WATCHDOG_DEADLINE_MAX_MS,
	      "the public header tells the limits of the core");

struct connection {
	int fd;	     /* -1: free */
	uint64_t id; /* for the core; never used again */
	uint32_t pid, uid;
	mono_t heard; /* its last packet */
};

static struct device *devices;
static struct watch_core core;
static struct connection connections[CONNECTIONS_MAX];
static uint64_t last_connection_id;
static int listen_fd = -1, timer_fd = -1, wait_fd = -1;
static int next_fd = -1; /* of a stand-in: where its successor connects */
static enum loop_end ended;
static mono_t accept_after;
static volatile sig_atomic_t stop_signal, restart_signal;

static void step(struct watch_event event);

/* ---- actions ---- */

static struct connection *connection_find(uint64_t id)
{
	for (size_t i = 0; i < CONNECTIONS_MAX; i++)
		if (connections[i].fd >= 0 && connections[i].id == id)
			return &connections[i];
	return NULL;
}

/* Pet all, each after a look at the clock (base/timing.h, step 1). */
static struct watch_event devices_pet(mono_t until)
{
	struct watch_event event = { .kind = WATCH_EVENT_PETTED };

	for (size_t i = 0; i < core.config.devices_count; i++) {
		device_look(&devices[i]);
		if (!mono_reached(device_clock(), until))
			event.errors[i] = device_pet(&devices[i]);
	}
	event.now = device_clock();
	return event;
}

static void reset_act(const struct watch_action *action)
{
	char why[128];

	/* Before the pet that follows a wait nothing is logged; the reason of a reset goes to the
	 * kernel's log, which resetter_fire() writes. */
	if (action->name[0])
		snprintf(why, sizeof why, "%s is late by %lld ms: reset", action->name,
			 (long long)action->number);
	else
		snprintf(why, sizeof why, "%s",
			 core.state == WATCH_STATE_TESTING ? "test of the reset"
							   : "still alive: reset");
	resetter_fire(action->how, why);
	log_line("%s was ordered", watch_expiry_word(action->how));
}

static void trace_act(const struct watch_action *action, const struct watch_event *event)
{
	static const char *const lines[] = {
		[WATCH_TRACE_REGISTERED] = "registered, deadline %lld ms",
		[WATCH_TRACE_TAKEN_OVER] = "taken over, %lld ms before its deadline",
		[WATCH_TRACE_GOODBYE] = "said goodbye, %lld ms before its deadline",
		[WATCH_TRACE_GONE] = "vanished without goodbye; %lld ms are left",
		[WATCH_TRACE_EXPIRED] = "LATE by %lld ms: no more petting",
		[WATCH_TRACE_LANDED_LATE] = "a pet landed after a deadline, %lld ms on its way",
		[WATCH_TRACE_STILL_ALIVE] = "still alive %lld ms after the last pet: plain reset",
		[WATCH_TRACE_DEVICE_FAILED] = "device %lld no longer counts",
		[WATCH_TRACE_STOP_REFUSED] =
			"relies on watchdogd: it does not stop; send it SIGTERM after the goodbye",
		[WATCH_TRACE_TESTING] =
			"test %lld (0 devices, 1 watchdogd itself): no more petting",
		[WATCH_TRACE_SURVIVED] = "TEST FAILED: no reset %lld ms after the last pet",
		[WATCH_TRACE_STOOD_STILL] = "this machine stood still for %lld ms",
		[WATCH_TRACE_WOKE_LATE] =
			"woke %lld ms late: this machine is overloaded, or was stopped",
		[WATCH_TRACE_UNDONE] = "its registration was taken back: it could not be answered",
		[WATCH_TRACE_STOP_IN_TEST] = "a test runs: it does not stop in the next %lld ms",
	};
	long long number = (long long)action->number;
	char text[128];

	if (action->trace == WATCH_TRACE_DEVICE_FAILED) {
		log_line("%s: pet failed: %s; until watchdogd is started again the promise rests "
			 "on %s devices, timeout %u ms",
			 devices[number].facts.path, strerror(event->errors[number]),
			 watch_proof_word(watch_core_proof(&core)),
			 (unsigned)watch_core_device_ms(&core));
		return;
	}
	snprintf(text, sizeof text, lines[action->trace], number);
	log_line("%s%s%s", action->name, action->name[0] ? ": " : "", text);
}

/* 0, or -1 when it could not be done and the event is to be undone. */
static int act(const struct watch_action *action)
{
	const struct connection *connection = connection_find(action->connection);

	switch (action->kind) {
	case WATCH_ACTION_PET:
		step(devices_pet(action->until));
		return 0;
	case WATCH_ACTION_RESET:
		reset_act(action);
		return 0;
	case WATCH_ACTION_DISARM:
		ended = LOOP_STOPPED;
		return 0;
	case WATCH_ACTION_MARK:
		return marker_set(1);
	case WATCH_ACTION_UNMARK:
		marker_set(0);
		return 0;
	case WATCH_ACTION_TRACE:
		return 0;
	case WATCH_ACTION_TERMS:
	case WATCH_ACTION_BYE:
	case WATCH_ACTION_REFUSE:
		break;
	}
	if (!connection)
		return 0;
	if (action->kind == WATCH_ACTION_TERMS)
		return answer_terms(connection->fd, &core, connection->id);
	if (action->kind == WATCH_ACTION_REFUSE)
		answer_refused(connection->fd, action->refusal);
	else
		answer_bye(connection->fd);
	return 0;
}

/* Carry out all actions, the log lines last: a log line takes memory in the kernel. A PET calls this
 * once more with PETTED, which never leads to another PET: two levels are enough. */
static void step(struct watch_event event)
{
	static struct watch_out outs[2];
	static size_t depth;
	struct watch_out *out = &outs[depth++];
	int failed = 0, unmarked = 0;

	watch_step(&core, &event, out);
	for (size_t i = 0; i < out->count; i++) {
		struct watch_action *action = &out->actions[i];

		if (unmarked && action->kind == WATCH_ACTION_TERMS) {
			action->kind = WATCH_ACTION_REFUSE;
			action->refusal = WATCH_REFUSED_MARK;
		}
		failed |= act(action) != 0;
		unmarked |= failed && action->kind == WATCH_ACTION_MARK;
	}
	for (size_t i = 0; i < out->count; i++)
		if (out->actions[i].kind == WATCH_ACTION_TRACE)
			trace_act(&out->actions[i], &event);
	depth--;
	/* Who has no answer does not know that it is relied upon to renew. */
	if (failed && event.kind == WATCH_EVENT_REGISTER)
		step((struct watch_event){ .kind = WATCH_EVENT_UNDO,
					   .now = device_clock(),
					   .connection = event.connection });
}

/* ---- time ---- */

/* Look at the deadlines and pet; then read the outside clock, which may wait (watch_outside_io.h). A
 * pause that it shows is judged at once. */
static void tick(int clock_was_set)
{
	struct watch_event event = { .kind = WATCH_EVENT_TICK, .now = device_clock() };

	step(event);
	/* Before the look, so that a setting that comes after it wakes us again. */
	if (clock_was_set)
		outside_set_arm();
	if (watch_core_clients_count(&core) == 0)
		return;
	event.stood_ns = outside_look(clock_was_set);
	if (event.stood_ns == 0)
		return;
	event.now = device_clock();
	step(event);
}

/* ---- what is waited for ---- */

/* What epoll tells of. A connection is WAIT_CONNECTIONS plus its index. */
enum { WAIT_TIMER, WAIT_CLOCK_SET, WAIT_LISTEN, WAIT_KEEPER, WAIT_NEXT, WAIT_CONNECTIONS };

/* 0, or -1 with errno. */
static int wait_for(int fd, uint64_t what, uint32_t events)
{
	struct epoll_event event = { .events = events, .data.u64 = what };

	return fd < 0 ? 0 : epoll_ctl(wait_fd, EPOLL_CTL_ADD, fd, &event);
}

/* ---- connections ---- */

static void connection_close(struct connection *connection)
{
	struct watch_event event = { .kind = WATCH_EVENT_GONE,
				     .now = device_clock(),
				     .connection = connection->id };

	/* Closing is not enough while another watchdogd has a copy. */
	epoll_ctl(wait_fd, EPOLL_CTL_DEL, connection->fd, NULL);
	close(connection->fd);
	connection->fd = -1;
	step(event);
}

static int connection_may_be_silent(const struct connection *connection)
{
	return watch_core_terms(&core, connection->id).deadline_ms != 0;
}

/* Has the other side closed it? What it sent before is still there to be read. */
static int connection_is_left(const struct connection *connection)
{
	struct pollfd item = { .fd = connection->fd, .events = POLLRDHUP };

	return poll(&item, 1, 0) == 1 && (item.revents & (POLLRDHUP | POLLHUP | POLLERR));
}

/* Read one packet. Anything but a request ends the connection. For a registered client that is an end
 * without goodbye: its deadline goes on running. */
static void connection_read(struct connection *connection)
{
	uint8_t bytes[WATCH_WIRE_BYTES_MAX];
	ssize_t got = recv(connection->fd, bytes, sizeof bytes, MSG_DONTWAIT | MSG_TRUNC);
	struct watch_event event = { .connection = connection->id,
				     .pid = connection->pid,
				     .uid = connection->uid };
	struct watch_packet packet;

	if (got < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (got <= 0) {
		connection_close(connection);
		return;
	}
	event.now = connection->heard = device_clock();
	if ((size_t)got > sizeof bytes || watch_wire_in(bytes, (size_t)got, &packet) != 0)
		packet.type = WATCH_REFUSED;
	switch (packet.type) {
	case WATCH_REGISTER:
		/* Whoever sent it has given up, and would never renew. */
		if (connection_is_left(connection)) {
			connection_close(connection);
			return;
		}
		event.kind = WATCH_EVENT_REGISTER;
		event.since_ns = packet.reg.since_ns;
		event.name = packet.reg.name;
		event.deadline_ms = packet.reg.deadline_ms;
		if (watch_core_clients_count(&core) == 0)
			outside_begin();
		break;
	case WATCH_RENEW:
		event.kind = WATCH_EVENT_RENEW;
		event.since_ns = packet.since_ns;
		break;
	case WATCH_GOODBYE:
		event.kind = WATCH_EVENT_GOODBYE;
		break;
	case WATCH_TEST:
		event.kind = WATCH_EVENT_TEST;
		event.by = (enum watch_test)packet.by;
		break;
	case WATCH_QUERY:
		answer_status(connection->fd, &core, devices);
		return;
	default:
		answer_refused(connection->fd, WATCH_REFUSED_VERSION);
		connection_close(connection);
		return;
	}
	step(event);
}

/* An entry for a new connection: a free one, or that of the oldest connection that has not registered.
 * There always is one, for at most WATCH_CORE_CLIENTS_MAX can register. */
static struct connection *connection_unused(void)
{
	struct connection *oldest = NULL;

	for (size_t i = 0; i < CONNECTIONS_MAX; i++) {
		if (connections[i].fd < 0)
			return &connections[i];
		if (!connection_may_be_silent(&connections[i]) &&
		    (!oldest || connections[i].id < oldest->id))
			oldest = &connections[i];
	}
	if (oldest) {
		answer_refused(oldest->fd, WATCH_REFUSED_BUSY);
		connection_close(oldest);
	}
	return oldest;
}

static int connection_add(int fd, uint64_t id, mono_t now)
{
	struct connection *entry = connection_unused();
	socklen_t length = sizeof(struct ucred);
	struct ucred peer;

	if (!entry || getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &length) != 0 ||
	    wait_for(fd, WAIT_CONNECTIONS + (uint64_t)(entry - connections), EPOLLIN) != 0)
		return -1;
	*entry = (struct connection){ fd, id, (uint32_t)peer.pid, peer.uid, now };
	if (id > last_connection_id)
		last_connection_id = id;
	return 0;
}

static void connections_accept(mono_t now)
{
	for (int i = 0; i < ACCEPTS_PER_CYCLE; i++) {
		int fd = accept4(listen_fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

		if (fd < 0) {
			/* Out of descriptors, or memory: the socket would wake us all the time. */
			if (errno != EAGAIN && errno != EINTR && errno != ECONNABORTED)
				accept_after = mono_add_ms(now, ACCEPT_PAUSE_MS);
			return;
		}
		if (connection_add(fd, last_connection_id + 1, now) != 0) {
			answer_refused(fd, WATCH_REFUSED_BUSY);
			close(fd);
		}
	}
}

/* ---- a restart (watch_restart_io.h) ---- */

static void stand_in_become(void)
{
	int error;

	next_fd = socket_next_listen();
	if (next_fd < 0)
		return;
	error = wait_for(next_fd, WAIT_NEXT, EPOLLIN | EPOLLET) ? errno : process_detach();
	if (!error) {
		log_line("restart: process %d stands in until the next watchdogd takes over",
			 (int)getpid());
		return;
	}
	log_line("restart: no stand-in: %s; this one goes on, try again", strerror(error));
	close(next_fd);
	next_fd = -1;
}

static void successor_serve(int link)
{
	struct restart restart = { .fds = { socket_lock_fd(), listen_fd } };
	struct handover *state = &restart.state;
	int *fd = &restart.fds[RESTART_FD_DEVICES];
	uint32_t wait_ms = core.interval_ms;

	/* The successor has read the outside clock. With this later look no pause falls between. */
	tick(1);
	if (core.state != WATCH_STATE_PETTING)
		return;
	for (size_t i = 0; i < core.config.devices_count; i++) {
		state->devices[state->devices_count++] = (struct handover_device){
			devices[i].facts, devices[i].number, (uint8_t)devices[i].by_write
		};
		*fd++ = devices[i].fd;
	}
	for (size_t i = 0; i < CONNECTIONS_MAX; i++) {
		if (connections[i].fd < 0)
			continue;
		state->connections[state->connections_count++] = connections[i].id;
		*fd++ = connections[i].fd;
	}
	watch_save(&core, state);
	/* A successor that hangs must make nobody late. */
	for (size_t i = 0; i < state->clients_count; i++)
		if (state->clients[i].facts.left_ms / 2 < wait_ms)
			wait_ms = state->clients[i].facts.left_ms / 2;
	if (restart_give(link, &restart, (int)wait_ms))
		ended = LOOP_REPLACED;
	else
		log_line("restart: the next watchdogd did not take over; the stand-in goes on");
}

/* Without clients there is nothing to hand over: then a restart is a stop and a start. */
static void restart_turn(int is_called)
{
	int is_needed = watch_core_clients_count(&core) > 0, link;

	if (!is_needed && (restart_signal || next_fd >= 0))
		step((struct watch_event){ .kind = WATCH_EVENT_STOP, .now = device_clock() });
	else if (restart_signal && next_fd < 0)
		stand_in_become();
	restart_signal = 0;
	link = is_called && !ended ? accept4(next_fd, NULL, NULL, SOCK_CLOEXEC) : -1;
	if (link >= 0) {
		successor_serve(link);
		close(link);
		/* One in each cycle: this tells of those that still wait. */
		epoll_ctl(wait_fd, EPOLL_CTL_MOD, next_fd,
			  &(struct epoll_event){ EPOLLIN | EPOLLET, { .u64 = WAIT_NEXT } });
	}
}

/* ---- the loop ---- */

/* The core's deadline, or the end of a pause or silence here. */
static mono_t next_wake(mono_t now)
{
	mono_t wake = watch_deadline(&core);

	if (watch_core_clients_count(&core) > 0)
		wake = mono_min(wake, outside_due());
	if (mono_before(now, accept_after))
		wake = mono_min(wake, accept_after);
	for (size_t i = 0; i < CONNECTIONS_MAX; i++)
		if (connections[i].fd >= 0 && !connection_may_be_silent(&connections[i]))
			wake = mono_min(wake, mono_add_ms(connections[i].heard, SILENCE_MS));
	return wake;
}

static void timer_arm(mono_t wake)
{
	struct itimerspec at = { .it_value = { .tv_nsec = 1 } };

	if (mono_is_never(wake))
		at.it_value.tv_nsec = 0;
	else if (wake.ns > 0)
		at.it_value = (struct timespec){ .tv_sec = wake.ns / 1000000000,
						 .tv_nsec = wake.ns % 1000000000 };
	if (timerfd_settime(timer_fd, TFD_TIMER_ABSTIME, &at, NULL) != 0)
		abort();
}

/* One connection after a wait. */
static void connection_turn(struct connection *connection, int ready)
{
	if (connection->fd < 0)
		return;
	if (ready)
		connection_read(connection);
	else if (!connection_may_be_silent(connection) &&
		 mono_reached(device_clock(), mono_add_ms(connection->heard, SILENCE_MS)))
		connection_close(connection);
}

enum loop_end loop_run(void)
{
	static struct epoll_event events[WAIT_CONNECTIONS + CONNECTIONS_MAX];
	uint8_t ready[WAIT_CONNECTIONS + CONNECTIONS_MAX];
	int listening = 1;
	sigset_t none;

	sigemptyset(&none);
	while (!ended) {
		mono_t now = device_clock();
		int accepts = mono_reached(now, accept_after), count;

		if (accepts != listening) {
			struct epoll_event event = { .events = accepts ? EPOLLIN : 0,
						     .data.u64 = WAIT_LISTEN };

			epoll_ctl(wait_fd, EPOLL_CTL_MOD, listen_fd, &event);
			listening = accepts;
		}
		timer_arm(next_wake(now));
		count = epoll_pwait(wait_fd, events, WAIT_CONNECTIONS + CONNECTIONS_MAX, -1, &none);
		memset(ready, 0, sizeof ready);
		for (int i = 0; i < count; i++)
			ready[events[i].data.u64] = 1;
		tick(ready[WAIT_CLOCK_SET]);
		if (stop_signal) {
			stop_signal = 0;
			step((struct watch_event){ .kind = WATCH_EVENT_STOP,
						   .now = device_clock() });
		}
		if (ready[WAIT_KEEPER])
			log_keeper_lost();
		for (size_t i = 0; i < CONNECTIONS_MAX && !ended; i++)
			connection_turn(&connections[i], ready[WAIT_CONNECTIONS + i]);
		if (ready[WAIT_LISTEN] && !ended)
			connections_accept(device_clock());
		if (!ended)
			restart_turn(ready[WAIT_NEXT]);
	}
	return ended;
}

void loop_signal(int number)
{
	if (number == SIGUSR1)
		restart_signal = 1;
	else
		stop_signal = 1;
}

static int loop_resume(const struct restart *former)
{
	const struct handover *state = &former->state;
	const int *fds = &former->fds[RESTART_FD_DEVICES + state->devices_count];

	watch_resume(&core, state);
	for (size_t i = 0; i < state->connections_count; i++)
		if (connection_add(fds[i], state->connections[i], device_clock()) != 0)
			return errno;
	return 0;
}

int loop_open(const struct watch_core_config *config, struct device *armed, int socket_fd,
	      const struct restart *former)
{
	devices = armed;
	listen_fd = socket_fd;
	for (size_t i = 0; i < CONNECTIONS_MAX; i++)
		connections[i].fd = -1;
	watch_init(&core, config, device_clock());
	timer_fd = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
	wait_fd = epoll_create1(EPOLL_CLOEXEC);
	/* The keeper's end is told once (EPOLLET), for nothing could be done about it. */
	if (timer_fd < 0 || wait_fd < 0 || listen(listen_fd, CONNECTIONS_MAX) ||
	    wait_for(timer_fd, WAIT_TIMER, EPOLLIN) || wait_for(listen_fd, WAIT_LISTEN, EPOLLIN) ||
	    wait_for(outside_set_fd(), WAIT_CLOCK_SET, EPOLLIN) ||
	    wait_for(log_keeper_fd(), WAIT_KEEPER, EPOLLET))
		return errno;
	return former ? loop_resume(former) : 0;
}

void loop_close(void)
{
	close(timer_fd);
	close(wait_fd);
}

uint32_t loop_interval_ms(void)
{
	return core.interval_ms;
}
