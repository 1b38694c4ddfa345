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
 * A node without any carrier waits up to 3H in step 3. That leaves it M - 2H, and its addresses may lapse meanwhile.
 * No safety rests on this. A decision that takes longer costs the lease, and the node stops.
 *
 * ---- Claim: the floating addresses of a node are gone at s + A + K ----
 *
 * s  the moment that its last lease counts from
 * A  M + 3H, and at least a little more than the kernel's shortest lifetime, which is a second
 * K  how late the kernel drops an address with that lifetime
 *
 *  1. clusterd gives an address no lifetime that ends after s + A. If it still runs then, it removes the address.
 *  2. Else the kernel does. It puts its timer off by up to 250 ms, to a whole second, and the timer is up to
 *     80 ms coarse. With 20 ms for the system call, that is K. tests/bench/lifetime.sh measures it.
 *  3. Longer lifetimes have timers that are an eighth coarse. They may also end at different moments, and the kernel
 *     rests a second after each look. So they are cut short by both.
 *
 * Step 2 has a premise: no other address of that machine changes during the last second. That would make the kernel
 * look, and rest. So the next owner also asks the LAN, and waits while the old one answers (docs/internals/takeover.md).
 * A system call that takes longer is made good by the next step, so clusterd must outlive it by a tenth of a second.
 *
 * The survivor of two keeps its addresses until t - H + A, by the first claim. That is H after its claim has begun.
 * After a slower decision they are away until the next lease. Their connections outlast that.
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
	TIMING_BEATS_PER_LEASE = 10, /* at least */
	TIMING_ADDRESS_MIN_MS = 1075,
	TIMING_ADDRESS_LATE_MS = 350,  /* K */
	TIMING_ADDRESS_CALL_MS = 20,   /* of step 2 */
	TIMING_ADDRESS_REST_MS = 1100, /* of step 3, with its timer */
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

/* A */
static inline uint32_t timing_address_ms(uint32_t member_ms)
{
	uint32_t ms = member_ms + 3 * timing_beat_ms(member_ms);

	return ms > TIMING_ADDRESS_MIN_MS ? ms : TIMING_ADDRESS_MIN_MS;
}

/* A + K */
static inline uint32_t timing_address_bound_ms(uint32_t member_ms)
{
	return timing_address_ms(member_ms) + TIMING_ADDRESS_LATE_MS;
}

/* A node that has published this A + K has no longer M. */
static inline uint32_t timing_member_most_ms(uint32_t address_bound_ms)
{
	uint32_t ms;

	if (address_bound_ms < TIMING_ADDRESS_LATE_MS)
		return 0;
	ms = address_bound_ms - TIMING_ADDRESS_LATE_MS;
	return ms < 7000 ? ms / 7 * 4 + ms % 7 : ms - 3000;
}

/* The lifetime for an address, so long before s + A; 0: none fits. */
static inline uint32_t timing_address_lifetime_s(int64_t left_ms)
{
	int64_t seconds = (left_ms + TIMING_ADDRESS_LATE_MS - TIMING_ADDRESS_REST_MS) / 1125;

	return seconds > 1 ? (uint32_t)seconds : left_ms >= 1000;
}

/* A lease may be H old when it comes. Where that leaves too little, heartbeats ask for an answer at once. */
static inline int timing_address_needs_replies(uint32_t member_ms)
{
	return timing_address_ms(member_ms) < TIMING_ADDRESS_MIN_MS + 2 * timing_beat_ms(member_ms);
}

/* While a view changes, a question without an answer is repeated as often as this. */
static inline uint32_t timing_resend_ms(uint32_t member_ms)
{
	return timing_beat_ms(member_ms) / 8;
}

/* An arbiter is written as often as this, to see that it still takes writes. */
static inline int64_t timing_rewrite_ms(uint32_t member_ms)
{
	return 10 * (int64_t)member_ms;
}

enum {
	TIMING_DISK_IO_MIN_MS = 2000,
	TIMING_DISK_LEASE_TIMEOUTS = 5, /* the lease of lockd on its disks lasts so many of these */
};

/* The I/O timeout of lockd. No takeover waits for it, so a fast cluster does not shorten it. */
static inline uint32_t timing_disk_io_ms(uint32_t member_ms)
{
	return member_ms > TIMING_DISK_IO_MIN_MS ? member_ms : TIMING_DISK_IO_MIN_MS;
}

/* A member that says for so long that it writes to the lock disk, and is not seen there, has a twin of it.
 * One that has only lost the disk says so before: its last write takes one timeout, its lease ends, and two are to spare. */
static inline int64_t timing_twin_ms(uint32_t member_ms)
{
	return (1 + TIMING_DISK_LEASE_TIMEOUTS + 2) * (int64_t)timing_disk_io_ms(member_ms);
}

/* A node that starts, or wakes late, listens so long before it concludes anything from silence. */
static inline uint32_t timing_listen_ms(uint32_t member_ms)
{
	return 2 * timing_beat_ms(member_ms);
}

/* An outage of the whole network that silences one node for M silences each for longer than this: a heartbeat
 * may be H old when it begins, and the next may be H away when it ends. */
static inline uint32_t timing_gap_ms(uint32_t member_ms)
{
	return member_ms - 2 * timing_beat_ms(member_ms);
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
