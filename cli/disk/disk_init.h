/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * disk_init.h - `holdfast disk init` for the commands that make a cluster.
 *
 * Caller: cli/cluster/setup.c.
 */
#ifndef HOLDFAST_CLI_DISK_INIT_H
#define HOLDFAST_CLI_DISK_INIT_H

#include <stddef.h>

#include "base/err.h"

struct disk_wish {
	const char *const *urls;
	size_t count;
	const char *cluster;
	const char *force;  /* as --force; may be NULL */
	int is_vouched;	    /* as --yes */
	int may_have_views; /* the cluster exists, so views on the disks may be its own */
	int is_preview;	    /* write nothing */
};

/* 0: they have this cluster's name and key, and stay as they are. 1: they were prepared, or would be.
 * RC_CONFIG: they hold something else. */
int disks_prepare(const struct disk_wish *wish, struct err *err);

#endif
