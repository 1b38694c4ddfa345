/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * arbiterd_socket.h - where arbiterd takes the commands of its admin.
 *
 * Callers: arbiterd, `holdfast arbiter`. docs/internals/format-arbiter.md has the ops.
 */
#ifndef HOLDFAST_ARBITERD_SOCKET_H
#define HOLDFAST_ARBITERD_SOCKET_H

#include "host/rpc/rpc_client.h"

static const struct rpc_daemon arbiterd_daemon = {
	.name = "arbiterd",
	.socket = "/run/holdfast-arbiter/arbiterd.sock",
	.variable = "HOLDFAST_ARBITERD_SOCKET",
	.start = "on the quorum server: systemctl enable --now arbiterd",
	.look = "look at its log: journalctl -u arbiterd",
	.has_own_user = 1,
};

#endif
