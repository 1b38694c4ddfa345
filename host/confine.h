/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * confine.h - what a process gives up, so that others get nothing out of it.
 *
 * Callers: every program that holds secrets; the agent SDK, for agents that talk to a network.
 */
#ifndef HOLDFAST_CONFINE_H
#define HOLDFAST_CONFINE_H

#include <stddef.h>

/* Core dumps off, and closed to debuggers of the same user. It does not pass to programs that are
 * run, but the limit of core files does: they may raise it again. */
void confine_secrets(void);

/* No more than so many bytes of address space, for good. Where the process may lock memory it does so with all
 * that it uses. */
void confine_memory(size_t bytes);

/* What is left afterwards is what a client of the network needs: sockets, files that are open or that
 * everybody may read, threads. Gone for good: root with all its capabilities and groups, other
 * programs, and the system calls by which a process gets at others, at the kernel or at namespaces; these
 * fail with EPERM, so that whoever tries one fails and goes on.
 *
 * Returns 0, or an errno: what could not be given up is kept, and the caller can work all the same. In a
 * build with AddressSanitizer it does nothing: that traces its own process at the end. */
int confine_network(void);

/* For who commands disks, before it begins a thread. It stays the user that it is, since devices, lockd's socket and
 * its own files are root's. Of the capabilities it keeps those for SG_IO and for the processes of iSCSI sessions.
 * The system calls go as above, except those that run a program or send a signal. Returns as above. */
int confine_disks(void);

/* For this process and all that it starts: io_uring_setup() fails as where the kernel has none. The kernel ends
 * its writes after the process has ended, when nobody can tell any more that they are to come. Returns 0, or an
 * errno; it needs CAP_SYS_ADMIN. */
int confine_late_writes(void);

#endif
