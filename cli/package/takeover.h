/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * takeover.h - refuses a package that no other node could ever take over (S5).
 *
 * Callers: files.c, before a package is applied; `holdfast status` gives the same advice for one
 * that is stored already.
 */
#ifndef HOLDFAST_CLI_PACKAGE_TAKEOVER_H
#define HOLDFAST_CLI_PACKAGE_TAKEOVER_H

#include "cli/cluster/admin.h"
#include "failover/package_wire.h"

#define TAKEOVER_WAYS_OUT                                                                          \
	"give each node a fence device; or, if the service can harm nothing but guarded disks "    \
	"(--disk), say --disks-only; or, if no node is ever paused, set WATCHDOG_PROOF yes"

enum { TAKEOVER_DOUBT_BYTES = 128 };

/* Why time proves the end of no node of this cluster, as in "a is a virtual machine"; nullptr if
 * it is a proof. `reports` has, by name of node, clusterd's answers to "status". */
const char *takeover_time_doubt(const struct cluster_conf *conf, json_t *reports,
				char text[TAKEOVER_DOUBT_BYTES]);

/* Returns 0, or RC_CONFIG with admin->err. `gets_guards`: guarded disks are about to be added. */
int takeover_check(struct admin *admin, const struct cluster_conf *conf,
		   const struct package *package, bool gets_guards);

#endif
