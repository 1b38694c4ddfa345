/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * watch_loop_io.h - the loop of watchdogd: it pets, serves clients, and hands over at a restart.
 *
 * Caller: watchdogd.c, once the devices are armed and the keeper runs. A process has one loop.
 */
#ifndef HOLDFAST_WATCH_LOOP_IO_H
#define HOLDFAST_WATCH_LOOP_IO_H

#include "watchdog/watch_core.h"
#include "watchdog/watch_device_io.h"
#include "watchdog/watch_restart_io.h"

enum loop_end {
	LOOP_RUNS,
	LOOP_STOPPED,  /* the devices are to be disarmed */
	LOOP_REPLACED, /* devices, socket and files are a successor's */
};

/* Prepare, and listen on the bound socket. It pets nothing and reads nothing. `armed` must stay.
 * `former` is what a stand-in gave, or NULL. Returns 0 or an errno. */
int loop_open(const struct watch_core_config *config, struct device *armed, int socket_fd,
	      const struct restart *former);

/* Undo loop_open(). What was given to it stays open. */
void loop_close(void);

enum loop_end loop_run(void);

/* The handler of the signals that ask for a stop or a restart. */
void loop_signal(int number);

/* Between two pets. */
uint32_t loop_interval_ms(void);

#endif
