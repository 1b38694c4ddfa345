/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * serial_io.c - the serial line between two nodes: 115200 baud, 8N1, no flow control; see channels.h.
 *
 * A late heartbeat is worth nothing, so a packet is dropped while the line is half an interval behind.
 * Adapters hide their buffers; the backlog is computed from the speed. Each tick opens a line that is closed.
 */
#include <errno.h>
#include <fcntl.h>
#include <termios.h>
#include <unistd.h>

#include "base/timing_cluster.h"
#include "cluster/channels/channels.h"
#include "cluster/channels/frame_wire.h"
#include "host/clock.h"
#include "host/trust.h"

enum { BYTE_NS = 1000000000 / (115200 / 10) };

static struct {
	enum { LINE_CLOSED, LINE_OPEN, LINE_CLOSING } state;
	uv_poll_t poll;
	int fd;
	uint32_t backlog_ms;
	mono_t idle_at; /* when all that was written has left */
	struct frame_reader reader;
} line;

int serial_send(const uint8_t *data, size_t bytes)
{
	uint8_t frame[FRAME_BYTES_MAX];
	mono_t now = clock_now();

	if (line.state != LINE_OPEN || mono_left_ms(now, line.idle_at) > line.backlog_ms)
		return 0;
	bytes = frame_out(frame, data, bytes);
	if (mono_before(line.idle_at, now))
		line.idle_at = now;
	line.idle_at.ns += (int64_t)bytes * BYTE_NS;
	if (write(line.fd, frame, bytes) == (ssize_t)bytes)
		return 1;
	tcflush(line.fd, TCOFLUSH);
	return 0;
}

static void closed(uv_handle_t *)
{
	tcflush(line.fd, TCOFLUSH); /* or close() waits for it */
	close(line.fd);
	line.state = LINE_CLOSED;
}

static void readable(uv_poll_t *poll, int status, int)
{
	struct clusterd *daemon = poll->data;
	uint8_t data[4096];
	ssize_t got = read(line.fd, data, sizeof data);

	if (status < 0 || got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR)) {
		line.state = LINE_CLOSING;
		uv_close((uv_handle_t *)poll, closed);
	}
	for (ssize_t i = 0; i < got; i++) {
		int bytes = frame_in(&line.reader, data[i]);

		if (bytes) /* a damaged frame counts as an empty packet: malformed */
			packet_receive(daemon, daemon->conf->heartbeats_count, NULL,
				       line.reader.data, bytes > 0 ? (size_t)bytes : 0);
	}
}

/* No user's link may lead root to another device: to open a watchdog arms it. And whoever can open a terminal can make
 * every call on it hang, and with it all heartbeats. Returns a descriptor, or -1 with errno: EACCES for the latter. */
static int terminal_open(const char *path)
{
	char name[NAME_MAX + 1];
	struct err why;
	struct stat found;
	const int folder = trust_find(path, name, &found, &why);
	int fd = -1, error = EACCES;

	if (folder < 0) {
		errno = folder == RC_CONFIG ? EPERM : errno;
		return -1;
	}
	if (found.st_uid == geteuid() && !(found.st_mode & (S_IRWXG | S_IRWXO))) {
		fd = openat(folder, name, O_RDWR | O_NOCTTY | O_NONBLOCK | O_CLOEXEC | O_NOFOLLOW);
		error = errno;
	}
	close(folder);
	errno = error;
	return fd;
}

static int line_open(struct clusterd *daemon, const char *path, struct err *err)
{
	struct termios raw = { .c_iflag = IGNBRK,
			       .c_cflag = CS8 | CREAD | CLOCAL,
			       .c_cc[VMIN] = 1 };

	cfsetspeed(&raw, B115200);
	line.fd = terminal_open(path);
	if (line.fd < 0 && errno == EACCES)
		return err_set(err, RC_CONFIG, "give it MODE=\"0600\" by a rule of udev",
			       "cannot use %s: it is not root's alone", path);
	if (line.fd < 0 || tcsetattr(line.fd, TCSANOW, &raw) != 0 ||
	    uv_poll_init(&daemon->loop, &line.poll, line.fd) != 0) {
		err_set(err, RC_UNREACHABLE, "check SERIAL_DEVICE_FILE and the adapter",
			"cannot use %s (%s)", path, strerror(errno));
		if (line.fd >= 0)
			close(line.fd);
		return err->rc;
	}
	tcflush(line.fd, TCIOFLUSH);
	line.state = LINE_OPEN;
	line.poll.data = daemon;
	uv_poll_start(&line.poll, UV_READABLE, readable);
	return 0;
}

static void tick(struct clusterd *daemon, mono_t)
{
	const char *path = daemon->conf->nodes[daemon->self].serial;
	struct err err = { 0 };

	if (path && line.state == LINE_CLOSED)
		packet_channel_fault(daemon, daemon->conf->heartbeats_count,
				     line_open(daemon, path, &err) ? &err : NULL);
}

static int begin(struct clusterd *daemon, struct err *err)
{
	const char *path = daemon->conf->nodes[daemon->self].serial;
	struct err told_by_tick = { 0 };

	(void)err;
	line.backlog_ms = timing_beat_ms(daemon->conf->member_ms) / 2;
	if (path)
		line_open(daemon, path, &told_by_tick);
	return 0;
}

const struct clusterd_part serial_part = { .begin = begin, .tick = tick };
