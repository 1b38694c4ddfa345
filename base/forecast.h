/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * forecast.h - what a failure would do to a cluster: who goes on, by which rule, and how soon.
 *
 * Callers: cmcheckconf, `holdfast quorum explain`, `holdfast status`. It decides nothing. It tells what
 * cluster/view_core.c and cluster/takeover_core.c will do. Sets of nodes have node n at bit n - 1.
 *
 * ---- The chain, from the last sign of life; M, H and L are those of timing_cluster.h ----
 *
 *  1. detect  M of silence on all channels.
 *  2. decide  The better side claims at once, and the other half after H, unless a lock disk shows that the
 *             better one has stopped. A claim has a budget of M.
 *  3. prove   By reservation: the time of the disks, and the drain if they cannot abort.
 *             By power: the time of the device, and the drain.
 *             By watchdog: L + STOP_TIMEOUT + W + g and the drain, stretched by the drift.
 *             By lifetime: A + K. Where one node is left with half of the votes, that runs beside steps 1 and 2.
 *  4. start   The proof is written to the log of every member. That has a budget of M too.
 *
 * The least holds for stores that take no time, the most for stores that use up their budgets. The time of
 * a disk or a fence device comes on top of both; FENCE_TIMEOUT ends each attempt. It is the chain of one
 * clean failure. A link that fails one way adds timing_dispute_ms(), and a second failure begins anew.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_FORECAST_H
#define HOLDFAST_FORECAST_H

#include "base/cluster_conf.h"

struct forecast_failure {
	uint16_t members;     /* whose votes count before it */
	uint16_t side;	      /* those of them that still hear each other */
	unsigned arbiters;    /* how many the side reaches */
	unsigned coordinator; /* 0: it may be any member */
	uint32_t watchdog_ms; /* the largest W of the members; 0: a second to WATCHDOG_TIMEOUT */
};

enum forecast_rule {
	FORECAST_MAJORITY,
	FORECAST_ARBITER, /* half of the votes; if the other half lives, one of the two goes on */
	FORECAST_TIE,	  /* half of the votes, without most arbiters */
	FORECAST_MINORITY,
};

enum forecast_method {
	FORECAST_RESERVATION,
	FORECAST_POWER,
	FORECAST_WATCHDOG,
	FORECAST_LIFETIME,
	FORECAST_METHODS
};

struct forecast_span {
	int64_t least_ms, most_ms;
};

struct forecast_proof {
	const char *method; /* "reservation", "power", "watchdog", "lifetime" */
	const char *proves; /* "data", "all", "all but guarded data", "addresses" */
	int is_possible;    /* the side goes on, and has this means against all that it has lost */
	struct forecast_span prove, total;
};

struct forecast {
	enum forecast_rule rule;
	const char *why; /* the rule in a few words */
	int goes_on;
	struct forecast_span detect, decide, start;
	struct forecast_proof proofs[FORECAST_METHODS];
	/* From its last renewal until a node without quorum has stopped or is reset, at most; 0: nobody counts on it. */
	int64_t reset_ms;
};

void forecast_make(struct forecast *forecast, const struct cluster_conf *conf,
		   const struct forecast_failure *failure);

#endif
