/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * watch_process_io.h - keep watchdogd's process from being late: signals, memory, priority.
 *
 * Caller: watchdogd, at its start and at a restart. A failure is logged and does not stop the start, because the
 * devices do not depend on any of this.
 */
#ifndef HOLDFAST_WATCH_PROCESS_IO_H
#define HOLDFAST_WATCH_PROCESS_IO_H

/* The signals that ask for a stop or a restart call `on_stop`, inside of epoll_pwait() only. */
void process_signals_set(void (*on_stop)(int number));

/* Lock memory, and keep the OOM killer away. */
void process_harden(void);

/* A priority of SCHED_RR; 0 changes nothing. */
void process_priority_set(int priority);

/* Go on as a child with the same memory lock and priority; the parent ends with status 0. Returns 0 in
 * the child, or an errno in the parent. */
int process_detach(void);

#endif
