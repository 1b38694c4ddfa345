/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * disk_alive.h - does a cluster run on this disk?
 *
 * Callers: disk_init.c and disk_rebind.c, which write the superblock. They refuse a disk that a
 * running cluster uses, even with --force or --yes.
 */
#ifndef HOLDFAST_CLI_DISK_ALIVE_H
#define HOLDFAST_CLI_DISK_ALIVE_H

#include "cli/disk/disk_session.h"

/* 0: no heartbeat changes; RC_CONFIG: one does. Waits for as long as that may take. */
int disk_alive_check(struct session_disk *disk, const struct super_record *super,
		     const struct disk_layout *layout, struct err *err);

/* 0: every node that has used the disk said goodbye, so nothing runs under a lock of that cluster (S11). RC_CONFIG:
 * one did not, or its heartbeat cannot be read with `key`. Silence proves less: commands outlive a killed lockd. */
int disk_stopped_check(struct session_disk *disk, const struct super_record *super,
		       const struct cluster_key *key, struct err *err);

#endif
