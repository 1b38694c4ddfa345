/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * reaper_io.h - nothing that a request to cut power has started outlives it. It would cut a node that has returned.
 *
 * Caller: holdfast_power.c. clusterd's unit allows neither control groups nor namespaces. So two processes adopt all
 * orphans (PR_SET_CHILD_SUBREAPER): the reaper, and its child, which does the work. Whichever ends last kills them.
 */
#ifndef HOLDFAST_REAPER_IO_H
#define HOLDFAST_REAPER_IO_H

#include "base/mono.h"

/* Fork. Only the child returns, with 0; or nobody was forked, with -1 and errno. The child gets SIGTERM when the reaper does,
 * or dies. The reaper ends with the child's exit status; with both bits of holdfast_power.h if a signal has ended that, or
 * `expires` has come. */
int reaper_begin(mono_t expires);

/* Kill all descendants, and wait until they are gone. The child calls this last. */
void reaper_clear(void);

#endif
