/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * service.h - ask the keeper on this machine to run or halt one service. Callers: cmrunserv, cmhaltserv.
 */
#ifndef HOLDFAST_CLI_CM_SERVICE_H
#define HOLDFAST_CLI_CM_SERVICE_H

#include "cli/cluster/admin.h"
#include "failover/client/folder_io.h"

/* Waits until it is so. The serial of the wish is filled in. */
int service_wish(struct admin *admin, const char *service, struct keeper_wish *wish);

#endif
