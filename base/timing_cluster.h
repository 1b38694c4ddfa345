/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * timing_cluster.h - the timeouts of a cluster, all derived from MEMBER_TIMEOUT (rules S4, S5, S8).
 *
 * Callers: the cores of cluster/ and quorum/. Lengths are milliseconds.
 *
 * M  MEMBER_TIMEOUT: so long a peer is silent before it is suspected
 * H  the interval of heartbeats, M / 4 and at most a second
 * L  the lease of a member, 2M + 2H
 *
 * ---- Claim: the survivor of two keeps its lease if a decision takes less than M ----
 *
 *  1. Let the peer's last heartbeat arrive at t. It echoes a heartbeat of ours from t - H or later.
 *  2. So our lease lasts until t - H + L = t + 2M + H.
 *  3. We suspect the peer at t + M. If it was the coordinator, we leave it the first try for H.
 *  4. So the claim begins by t + M + H, and M of the lease is left.
 *
 * A link that fails one way leaves less to the node that still hears; the other has all of it.
 * No safety rests on this. A decision that takes longer costs the lease, and the node stops.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_TIMING_CLUSTER_H
#define HOLDFAST_TIMING_CLUSTER_H

#include <stdint.h>

enum {
	TIMING_MEMBER_MIN_MS = 100,
	TIMING_MEMBER_DEFAULT_MS = 2000,
	TIMING_MEMBER_MAX_MS = 300000,
};

/* H */
static inline uint32_t timing_beat_ms(uint32_t member_ms)
{
	return member_ms < 4000 ? member_ms / 4 : 1000;
}

/* L */
static inline uint32_t timing_lease_ms(uint32_t member_ms)
{
	return 2 * member_ms + 2 * timing_beat_ms(member_ms);
}

/* While a view changes, a question without an answer is repeated as often as this. */
static inline uint32_t timing_resend_ms(uint32_t member_ms)
{
	return timing_beat_ms(member_ms) / 8;
}

/* A node that starts, or wakes late, listens so long before it concludes anything from silence. */
static inline uint32_t timing_listen_ms(uint32_t member_ms)
{
	return 2 * timing_beat_ms(member_ms);
}

/* A suspicion that others do not share stands so long before it evicts. A link that has healed shows
 * within H. The worse side waits longer, until the better one has had time to decide. */
static inline uint32_t timing_dispute_ms(uint32_t member_ms, int is_worse)
{
	return 2 * timing_beat_ms(member_ms) + (is_worse ? member_ms : 0);
}

/* So long it counts against a link that none of its channels was up. */
static inline uint32_t timing_shaky_ms(uint32_t member_ms)
{
	return 2 * member_ms;
}

/* So much longer a node waits for its turn while it hears another node of its side claim. */
static inline uint32_t timing_yield_ms(uint32_t member_ms)
{
	return 2 * member_ms;
}

/* A claim is given up after this, and begun anew if it still can win. */
static inline uint32_t timing_view_claim_ms(uint32_t member_ms)
{
	return 5 * member_ms;
}

/* The longest pause between two attempts to fence a node. The first is H, and they double. */
static inline uint32_t timing_fence_pause_max_ms(uint32_t member_ms)
{
	return 32 * timing_beat_ms(member_ms);
}

#endif
