/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd_heir_io.h - start the next lockd beside a disk that hangs in the kernel (S8). Caller: lockd.c.
 *
 * exec would wait for the thread that waits for that disk. So the next lockd runs as a child, and this process stands for it: it
 * passes signals on, and ends with it. It keeps the lock of its slot while that thread waits, for its write may still land (S7).
 * So the child can serve other lock disks at once, and these only afterwards.
 */
#ifndef HOLDFAST_LOCKD_HEIR_IO_H
#define HOLDFAST_LOCKD_HEIR_IO_H

#include "lockd/daemon/lockd.h"

/* All of `lockd` is closed but its state. `has_restart_request`: SIGUSR1 has come already.
 * Returns the exit status. */
int lockd_heir_run(struct lockd *lockd, const char *program, char **words,
		   bool has_restart_request);

#endif
