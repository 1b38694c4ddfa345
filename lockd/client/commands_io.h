/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * commands_io.h - what runs under a lock on this machine, found without lockd.
 *
 * Callers: `holdfast package break-glass`, and the keeper of a package.
 */
#ifndef HOLDFAST_LOCKD_COMMANDS_IO_H
#define HOLDFAST_LOCKD_COMMANDS_IO_H

/* Is a process left in a control group that lockd has noted for this lock? For root. It misses `lock run --no-cgroup`. */
int lockd_command_runs(const char *lock);

/* While no lockd is there, remove the groups of commands inside `group` that have ended, so that it can close. The next lockd
 * releases their locks. S11: one with devices stays, for only lockd frees those. */
void lockd_commands_tidy(const char *group);

#endif
