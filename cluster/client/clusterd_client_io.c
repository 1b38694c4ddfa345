/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * clusterd_client_io.c - where clusterd listens; see clusterd_client_io.h.
 */
#include "cluster/client/clusterd_client_io.h"

const struct rpc_daemon clusterd_daemon = {
	.name = "clusterd",
	.socket = "/run/holdfast/clusterd.sock",
	.variable = "HOLDFAST_CLUSTERD_SOCKET",
	.start = "start it: systemctl start clusterd",
	.look = "see journalctl -u clusterd",
};
