/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd_client_io.c - where lockd listens; see lockd_client_io.h.
 */
#include "lockd/client/lockd_client_io.h"

const struct rpc_daemon lockd_daemon = {
	.name = "lockd",
	.socket = "/run/holdfast/lockd.sock",
	.variable = "HOLDFAST_LOCKD_SOCKET",
	.start = "start lockd on this node",
	.look = "see holdfast lock status",
};
