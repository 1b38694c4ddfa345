/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * watch_restart_io.h - a restart of watchdogd that its clients do not notice.
 *
 * Caller: watchdogd. A deadline may be shorter than a service manager needs to start a program. So
 * some watchdogd must serve all the time:
 *  1. At SIGUSR1 the process forks and ends. Its child, the stand-in, serves on with all that it had,
 *     and listens at SOCKET.next.
 *  2. The successor connects there. The stand-in sends its state (handover_wire.h) and its
 *     descriptors: lock, socket, devices, connections. Then it waits, and reads no renewal.
 *  3. The successor confirms with one byte. The stand-in ends.
 *  4. If that takes too long, the stand-in shuts the connection and serves on. The kernel orders
 *     the byte and the shutdown, so both sides know who serves.
 *
 * S4 holds throughout. No device is opened, set or closed for the last time, so none is pinged. Each
 * deadline keeps its moment. The successor pets by the same core, which looks at the deadlines first.
 */
#ifndef HOLDFAST_WATCH_RESTART_IO_H
#define HOLDFAST_WATCH_RESTART_IO_H

#include "watchdog/handover_wire.h"

/* The order of the descriptors. The connections follow the devices. */
enum {
	RESTART_FD_LOCK,
	RESTART_FD_LISTEN,
	RESTART_FD_DEVICES,
	RESTART_FDS_MAX = RESTART_FD_DEVICES + HANDOVER_DEVICES_MAX + HANDOVER_CONNECTIONS_MAX,
};

struct restart {
	struct handover state;
	int fds[RESTART_FDS_MAX];
};

/* Steps 2 to 4 of the stand-in, on the connection `link`. Returns 1 when the successor serves. The
 * descriptors stay the caller's. */
int restart_give(int link, const struct restart *restart, int wait_ms);

/* Step 2 of the successor. Returns 0, and the descriptors are the caller's; or an errno. EPIPE: the
 * stand-in has nothing to give. */
int restart_receive(int link, struct restart *restart);

/* Step 3. Returns 1 when this process serves. Otherwise the descriptors are closed. */
int restart_confirm(int link, const struct restart *restart);

#endif
