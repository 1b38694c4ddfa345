/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd_server_io.h - the socket of lockd: clients, their requests, events (docs/internals/lockd-protocol.md).
 *
 * Callers: lockd.c; parts answer by the calls of lockd.h.
 *
 * Only root and lockd's own user are served.
 */
#ifndef HOLDFAST_LOCKD_SERVER_IO_H
#define HOLDFAST_LOCKD_SERVER_IO_H

#include "lockd/daemon/lockd.h"

/* Listen. RC_BUSY: another program does so at this path. */
int lockd_server_open(struct lockd *lockd, struct err *err);

#endif
