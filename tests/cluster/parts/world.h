/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * world.h - what the parts of clusterd find around them in test_clusterd_parts.c.
 *
 * They run with the real dispatcher. Clock, disk, lockd, fencer and watchdogd are made up.
 * n1 has most votes, and n2 never answers.
 */
#ifndef HOLDFAST_TESTS_PARTS_WORLD_H
#define HOLDFAST_TESTS_PARTS_WORLD_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <stdlib.h>
#include <cmocka.h>

#include "base/timing_cluster.h"
#include "cluster/daemon/lease_io.h"
#include "cluster/daemon/memory_io.h"
#include "cluster/daemon/node_io.h"
#include "cluster/daemon/proof_io.h"
#include "cluster/member_io.h"
#include "diskhb/key_io.h"
#include "host/boot_timer.h"
#include "host/clock.h"
#include "host/json.h"
#include "host/program.h"
#include "watchdog/client/watch_since_io.h"

#define HEAD "CLUSTER_NAME c\nMEMBER_TIMEOUT 2s\nQS_HOST 10.0.0.9\n"
#define N1 "NODE_NAME n1\nHEARTBEAT_IP 10.0.0.1\n"
#define N2 "NODE_NAME n2\nHEARTBEAT_IP 10.0.0.2\n"

enum { MEMBER_MS = 2000, DRAIN_MS = 3000, STEP_MS = 50, QUESTIONS_MAX = 64 };

extern struct clusterd it;
extern struct cluster_conf conf;
extern struct memory memory;
extern mono_t now;

extern struct parts_world {
	struct store_image image; /* of the file */
	struct member_io *saving;
	int disk_hangs, watchdog_refuses, was_rolled_back;
	uint32_t watchdog_late_ms;
	unsigned goodbyes;
	unsigned unknown_clients;	/* were registered, and an heir would not have known it */
	mono_t watchdog_since;		/* as it was last renewed */
	mono_t watchdog_due;		/* as it was last opened */
	struct lease_core at_goodbye;	/* what an heir would have found, at the last one */
	uint64_t disks_token, disks_id; /* of the last packet about lock disks */
	struct takeover_action ask;	/* the last */
	rpc_done *answer;		/* of lockd */
	json_int_t asked_epoch;		/* in the last question to it */
	rpc_done *view_answer;
	mono_t told_until, told_stop_by; /* to lockd */
	void *questions[QUESTIONS_MAX];
	unsigned questions_count;
	child_done fencer_ends;
	void *fencer;
	int fencer_is_killed, watchdog_is_harmless, arbiter_is_asked, writes;
	char closed[128]; /* why lockd may start no command */
	struct err applied;
	uint64_t table_version;
} world;

extern const struct clusterd_part node_part, lease_part, log_part, proof_part, power_part,
	reservation_part, locks_part, config_part, packages_part;

/* The next step begins an heir, whose file has a view of both nodes. */
int world_begin(void **state);

/* The parts keep their state from test to test, so nothing may stay under way. */
int world_end(void **state);

/* Let the parts work until nothing changes. */
void settle(void);

/* The save of the member's file ends, if one is under way. */
void save_end(void);

/* Saves end meanwhile, unless the disk hangs. */
void time_passes(unsigned ms);

/* To all that it was asked. NULL: the connection ends. */
void lockd_answers(const char *state);

/* The fencer that runs. */
void fencer_exits(int status);

/* Let time pass until a means of fencing is asked. */
void until_asked(void);

/* The resources of n2 whose end is proven. */
unsigned proven(void);

/* Tell lockd the view. Returns why it may start no command, or "". */
const char *why_closed(void);

/* Both nodes, from a text. It returns when n2 is lost. */
void configured(void);

/* Returns the refusal, or "". */
const char *apply(const char *text);

#endif
