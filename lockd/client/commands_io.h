/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * commands_io.h - what runs under a lock on this machine, found without lockd. Caller: `holdfast package break-glass`.
 */
#ifndef HOLDFAST_LOCKD_COMMANDS_IO_H
#define HOLDFAST_LOCKD_COMMANDS_IO_H

/* Is a process left in a control group that lockd has noted for this lock? For root. It misses `lock run --no-cgroup`. */
int lockd_command_runs(const char *lock);

#endif
