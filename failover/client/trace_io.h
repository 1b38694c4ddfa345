/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * trace_io.h - the kernel's record that a package is on this machine (S1, S11).
 *
 * Callers: the keeper, which leaves the trace; packaged and the commands by hand, which look for it.
 *
 * A package without files in /run counts as halted, but root can remove files. So its control group names its folder.
 */
#ifndef HOLDFAST_TRACE_IO_H
#define HOLDFAST_TRACE_IO_H

#include "base/err.h"

/* Before anything of the package starts, and when nothing is left. Both need group_begin(). */
int trace_leave(const char *name, const char *group, struct err *err);
void trace_remove(const char *group);

/* Give each package that has a trace a report and a memory, if it lacks them. Both count as damaged. The memory names
 * the control group, so the package can be killed. After an error, nothing follows from a missing file. */
int traces_restore(struct err *err);

#endif
