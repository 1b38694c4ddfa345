/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd_client_io.h - how to reach lockd with host/rpc/rpc_client.h.
 *
 * Callers: `holdfast`, clusterd, fence_pill, fence_lun. The protocol is docs/internals/lockd-protocol.md.
 */
#ifndef HOLDFAST_LOCKD_CLIENT_IO_H
#define HOLDFAST_LOCKD_CLIENT_IO_H

#include "host/rpc/rpc_client.h"

extern const struct rpc_daemon lockd_daemon;

#endif
