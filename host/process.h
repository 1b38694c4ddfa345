/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * process.h - what the kernel tells of a process, or of one of its threads.
 *
 * Callers: lockd, which must recognise a process although pids are reused; group.c, and all that
 * do in a child what may hang in the kernel.
 *
 * Only /proc/PID/stat is read: no process can make that wait.
 */
#ifndef HOLDFAST_PROCESS_H
#define HOLDFAST_PROCESS_H

#include <stdint.h>
#include <sys/types.h>

struct process {
	pid_t parent;
	uint64_t start; /* in clock ticks since the boot: with the number it names the process */
	char state;	/* as in proc_pid_stat(5) */
};

/* 0; -1 when there is none, or it has ended and waits for its parent. */
int process_look(pid_t pid, struct process *process);

/* Does it end within that time? */
int process_ends_within(pid_t child, int ms);

/* Wait for a child for so long; then it is killed. Returns its exit status, -1: none. */
int process_child_wait(pid_t child, int ms);

#endif
