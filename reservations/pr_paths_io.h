/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_paths_io.h - keeps the paths to one disk open, and knows which of them answer.
 *
 * Caller: pr_io.c. The disk is named by a URL of host/disk.h. A dm-multipath device stands for its paths, which
 * may come and go. Each path is probed every second with READ KEYS.
 *
 * A path is down from the first request that fails, and up from the next probe that is answered. An iSCSI path
 * logs in anew before that. A path does one request after the other, so no earlier command can act once the path is
 * up again (S7).
 *
 * Ownership: pr_paths_open() allocates, pr_paths_close() frees. The hooks are called from the loop, never out of a
 * call.
 */
#ifndef HOLDFAST_PR_PATHS_IO_H
#define HOLDFAST_PR_PATHS_IO_H

#include <uv.h>

#include "host/disk.h"
#include "host/multipath.h"
#include "reservations/pr_wire.h"

/* Which disk, and how to reach it. */
struct pr_address {
	uv_loop_t *loop;
	const char *url; /* outlives the paths */
	uint8_t nexus;	 /* host/nexus.h */
	uint32_t io_timeout_ms;
	uint32_t probe_ms; /* how often each path reads the keys; 0: once a second */
};

enum { PR_FACTS_KEYS_MAX = 64 };

/* What is known of the disk. */
struct pr_facts {
	char name[256];			/* the URL, fit to be shown */
	char map[MULTIPATH_NAME_BYTES]; /* of dm-multipath; empty: it is no such device */
	char id[DISK_ID_BYTES];		/* disk_facts.id; empty: no path was open yet */
	int is_session;			/* an iSCSI session of our own, which carries no data */
	int reserves;			/* 1, 0, or -1 until the first answer; then it stays */
	int is_leaky;			/* pr_disk_is_leaky() */
	int stays_renamed; /* pr_paths_is_renamed() held when the paths were last chosen */
	unsigned paths, paths_up;
	const char *
		awaits_by; /* the URL of a path with disk_facts.can_await, if possible one that is up; NULL: none */
	uint64_t keys[PR_FACTS_KEYS_MAX]; /* the first registrations that the last probe read */
	unsigned keys_count;
	mono_t keys_at;	    /* when that probe began */
	struct err problem; /* of a path that is down; rc 0: none is known */
};

/* `path` is 0..PR_PATHS_MAX-1. */
struct pr_paths_hooks {
	void (*changed)(void *context, unsigned path, int is_up);
	/* A probe was told this unit attention, or another user of the path may have been. */
	void (*attention)(void *context, unsigned path, enum pr_attention attention);
	/* The DISK_DONE of a request of the caller's. */
	void (*answered)(void *context, const struct disk_answer *answer);
};

struct pr_paths;

/* Returns at once; every path is down at first. 0, or RC_INTERNAL. */
int pr_paths_open(const struct pr_address *address, const struct pr_paths_hooks *hooks,
		  void *context, struct pr_paths **paths, struct err *err);

/* The token is not 0. Returns 0, or an error: then no answer comes, and the path is down. */
int pr_paths_submit(struct pr_paths *paths, unsigned path, const struct disk_request *request);

/* S12: does the URL lead to another device by now than the one that is open? Others would use that one. A multipath device is
 * followed within a second. Any other is opened anew only when it has failed. */
int pr_paths_is_renamed(const struct pr_paths *paths);

/* Valid until the loop turns. */
const struct pr_facts *pr_paths_facts(struct pr_paths *paths);

void pr_paths_close(struct pr_paths *paths);

#endif
