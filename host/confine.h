/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * confine.h - drop privileges, and keep secrets from other processes.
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

/* Keep only what a network client needs: sockets, threads, open files and world-readable files. The
 * process loses root, its capabilities and its groups for good. System calls that fork, run programs, or
 * reach other processes, the kernel or namespaces, fail with EPERM.
 *
 * Returns 0 or an errno. After an error some privileges remain, and the caller can still work. It
 * does nothing under AddressSanitizer, which traces its own process at exit. */
int confine_network(void);

/* For programs that send commands to disks; call it before the first thread starts. The user stays
 * the same, because devices, lockd's socket and the program's files belong to root. Of the
 * capabilities it keeps those for SG_IO and for the processes of iSCSI sessions.
 * The system calls go as above, except those that run a program or send a signal. Returns as above. */
int confine_disks(void);

/* Make io_uring_setup() fail, as on a kernel without it, for this process and its descendants.
 * Writes by io_uring can land after the process has ended, and nobody can wait for them. Returns 0,
 * or an errno; it needs CAP_SYS_ADMIN. */
int confine_late_writes(void);

#endif
