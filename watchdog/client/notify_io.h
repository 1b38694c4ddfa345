/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * notify_io.h - sd_notify(3) without libsystemd.
 *
 * Callers: the daemons.
 */
#ifndef HOLDFAST_NOTIFY_IO_H
#define HOLDFAST_NOTIFY_IO_H

#include "base/mono.h"

/* "READY=1", "WATCHDOG=1" and the like. Never blocks; does nothing where systemd did not ask for it. */
void notify_send(const char *state);

/* "WATCHDOG=1", as often as the unit's WatchdogSec= needs it. */
void notify_alive(mono_t now);

#endif
