/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * daemon.h - what a daemon needs that must never be late: a log that does not wait, locked memory, priority.
 *
 * Callers: lockd, clusterd, arbiterd.
 */
#ifndef HOLDFAST_DAEMON_H
#define HOLDFAST_DAEMON_H

#include <stdarg.h>

enum { DAEMON_TEXT_BYTES = 960 };

enum daemon_weight { DAEMON_FAULT = 3, DAEMON_WARN = 4, DAEMON_INFO = 6 }; /* as syslog's */

/* One line on stderr. It is lost if nobody takes it. Any thread may call. */
void daemon_log(enum daemon_weight weight, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));

/* The text of such a line: cut to fit, and harmless to show. */
void daemon_format(char text[DAEMON_TEXT_BYTES], const char *fmt, va_list ap)
	__attribute__((format(printf, 2, 0)));

/* Lock the memory, leave the list of the OOM killer, forbid core dumps, and take this SCHED_RR priority
 * (0: none). What fails is logged. */
void daemon_harden(int priority);

#endif
