/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * rpc_interrupt.h - ends the waits that a client can cause in the kernel.
 *
 * Caller: rpc_server.c, around each read and close of an unprivileged user's socket. A user can send
 * descriptors along, and these calls release them. A socket with SO_LINGER then waits for as long as
 * its sender likes, in spite of O_NONBLOCK. Only a signal ends that wait.
 */
#ifndef HOLDFAST_RPC_INTERRUPT_H
#define HOLDFAST_RPC_INTERRUPT_H

#include "base/err.h"

/* Takes SIGURG for the calling thread, for good. Returns 0 or an rc. */
int rpc_interrupt_init(struct err *err);

/* While it is on, that thread gets a signal each millisecond. Does nothing before the init. */
void rpc_interrupt_set(int is_on);

#endif
