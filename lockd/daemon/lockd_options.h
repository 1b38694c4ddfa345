/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd_options.h - the command line of lockd, its defaults, and whether its numbers hold together.
 *
 * Callers: lockd.c, tests. Parsing and algebra are pure: no clock, no I/O, no allocation. An error
 * names the inequality that fails.
 */
#ifndef HOLDFAST_LOCKD_OPTIONS_H
#define HOLDFAST_LOCKD_OPTIONS_H

#include <stdint.h>
#include <stdio.h>

#include "base/err.h"
#include "diskhb/hb_core.h"
#include "lockd/locks/lock_term_wire.h"

#define LOCKD_SOCKET_PATH "/run/holdfast/lockd.sock"
#define LOCKD_RUN_DIR "/run/holdfast"
#define LOCKD_STATE_DIR "/var/lib/holdfast"

enum {
	LOCKD_INTERVAL_MS = 250,
	LOCKD_IO_TIMEOUT_MS = 2000,
	LOCKD_MEMBER_TIMEOUT_MS = 5000,
	LOCKD_LEASE_MS = 10000,
	LOCKD_DRAIN_MS = 2000,
	LOCKD_GUARDS_MAX = 16, /* data disks, of all locks together */
	LOCKD_PRIORITY = 50,   /* below watchdogd's */
};

/* What the end of the lease does to the machine. */
enum lockd_expiry {
	LOCKD_EXPIRY_LOCKS, /* resets it only when something rested on the lease (S8) */
	LOCKD_EXPIRY_NODE,  /* resets it */
};

/* One --guard. */
struct lockd_guard_option {
	char lock[LOCK_NAME_MAX + 1];
	const char *url;
};

struct lockd_options {
	const char *disks[DISKS_MAX];
	unsigned disks_count;
	struct lockd_guard_option guards[LOCKD_GUARDS_MAX];
	unsigned guards_count;
	unsigned node;		  /* 0: not given */
	const char *cluster_name; /* that the disks must bear; NULL: any */
	const char *name;	  /* NULL: the host's */
	const char *socket;
	const char *state_dir;
	const char *run_dir;
	const char *key_file; /* NULL: the default, which may be missing */
	uint32_t interval_ms, io_timeout_ms, member_timeout_ms, lease_ms, drain_ms, drift_ppm;
	bool has_drain;	     /* the admin has set drain_ms, so it holds for every disk */
	unsigned expiry;     /* enum lockd_expiry */
	unsigned watchdog;   /* 0: --watchdog off */
	int trusts_watchdog; /* --watchdog-proof */
	unsigned nexus;
	int trusts_ids;	     /* a data disk needs no key to prove which it is */
	unsigned priority;   /* SCHED_RR; 0: none */
	int cluster;	     /* --cluster: lockd_cluster_io.h completes the options */
	int frees;	     /* --free: serve nothing, the arguments are devices */
	const char *by_hand; /* --by-hand: serve nothing; the argument is a lock */
	int help, version;
};

/* Parse argv[1..]; the devices of --free stand there afterwards. 0, or RC_CONFIG. Strings point into
 * argv. */
int lockd_options_parse(struct lockd_options *options, int argc, char **argv, struct err *err);

/* Do the numbers hold together? claim_window_ms is of the superblock, 0 as long as it is not known.
 * 0, or RC_CONFIG with the inequality. */
int lockd_options_check(const struct lockd_options *options, uint32_t claim_window_ms,
			struct err *err);

void lockd_options_help(FILE *file);

#endif
