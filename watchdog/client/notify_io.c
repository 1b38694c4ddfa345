/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * notify_io.c - one datagram to systemd; see notify_io.h.
 */
#include "watchdog/client/notify_io.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

void notify_send(const char *state)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	const char *path = getenv("NOTIFY_SOCKET");
	size_t length = path ? strlen(path) : 0;
	int fd;

	if (length == 0 || length >= sizeof address.sun_path)
		return;
	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return;
	memcpy(address.sun_path, path, length);
	if (path[0] == '@')
		address.sun_path[0] = '\0';
	(void)!sendto(fd, state, strlen(state), MSG_NOSIGNAL | MSG_DONTWAIT,
		      (struct sockaddr *)&address,
		      (socklen_t)(offsetof(struct sockaddr_un, sun_path) + length));
	close(fd);
}

void notify_alive(mono_t now)
{
	static mono_t last;
	const char *usec = getenv("WATCHDOG_USEC");
	int64_t every_ms = usec ? strtoll(usec, NULL, 10) / 1000 / 3 : 0;

	if (every_ms <= 0 || mono_before(now, mono_add_ms(last, every_ms)))
		return;
	last = now;
	notify_send("WATCHDOG=1");
}
