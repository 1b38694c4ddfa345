/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * rpc_interrupt.c - a timer whose signal only wakes; see rpc_interrupt.h.
 */
#include "host/rpc/rpc_interrupt.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { INTERVAL_NS = 1000000 };

static timer_t timer;
static int has_timer;

static void woken(int number)
{
	(void)number;
}

int rpc_interrupt_init(struct err *err)
{
	const struct sigaction action = { .sa_handler = woken, .sa_flags = SA_RESTART };
	struct sigevent event = { .sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGURG };

	if (has_timer)
		return 0;
	event._sigev_un._tid = gettid();
	if (sigaction(SIGURG, &action, NULL) || timer_create(CLOCK_MONOTONIC, &event, &timer))
		return err_set(err, RC_INTERNAL,
			       "raise LimitSIGPENDING=", "a timer for the users' socket: %s",
			       strerror(errno));
	has_timer = 1;
	return 0;
}

void rpc_interrupt_set(int is_on)
{
	const struct timespec interval = { .tv_nsec = is_on ? INTERVAL_NS : 0 };

	if (has_timer)
		timer_settime(timer, 0, &(struct itimerspec){ interval, interval }, NULL);
}
