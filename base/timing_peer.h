/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * timing_peer.h - how long another node must be silent on the shared disks before it counts as dead
 * (rules S5, S6, S7).
 *
 * Callers: diskhb/hb_core.c, and whoever prints or checks the chain of timeouts. Lengths are
 * milliseconds. Each formula below rests on a proof here: change both together.
 *
 * ---- Symbols ----
 *
 * The other node publishes the first four itself.
 * L    its lease
 * W    the timeout of its watchdog
 * g    the grain: by how much W may be wrong (timing.h)
 * io   its limit for one disk request
 * D    drain: how long a write of a dead machine may still take to land
 * rho  by how much one machine's clock may run faster than another's (parts per million). Every wait
 *      below is stretched by (1 + rho); the proofs leave that out.
 * q    majority of the n disks: 1 of 1, 2 of 2, 2 of 3. Any two majorities share a disk.
 *
 * ---- rho ----
 *
 * A time daemon corrects the wall clock by slewing, and that changes the rate of CLOCK_BOOTTIME and of
 * the kernel's timers alike. chronyd slews by up to 1/12 unless told otherwise. A slew may begin after
 * the last heartbeat, so no measurement bounds it. In the worst case the lost node's clock runs at
 * 11/12 while ours runs at 13/12. With 1000 ppm between the oscillators, 1 + rho = 13/11 * 1.001.
 * That also covers lengths of real time, such as W and D.
 *
 * CLOCK_MONOTONIC_RAW is no way out: timers cannot use it, and neither do the lifetimes of addresses.
 *
 * ---- What the other node keeps to (diskhb/hb_core.h) ----
 *
 *  K1 A round on one disk is a read of all slots and then a write of the node's own slot. The
 *     submission of the read, s, is the round's stamp. The round is credited only if the write ended
 *     well by s + 2 io, and only after a later read of that disk has shown what it wrote.
 *  K2 Let t be the newest moment such that q disks have credited rounds with stamps at or after t.
 *     The lease ends at t + L. From there on this incarnation renews nothing, ever.
 *  K3 Petting stops with the lease, so the node is reset by t + L + W + g (timing.h).
 *
 * ---- silent: the node no longer owns its slot ----
 *
 * Claim. Let o be our first sight of the last change of its record. Let r be the submission of reads
 * of q disks that show no newer record. If r >= o + L + 2 io, its lease ended before r.
 *
 * Proof, by contradiction:
 *  1. Suppose that its lease is valid at r. By K2, q disks have credited rounds with stamps after
 *     r - L. We read one of these disks, so take the round on that one.
 *  2. If our read saw what the round wrote, then we saw its write after it was submitted: its stamp is
 *     at most o. So r < o + L, a contradiction.
 *  3. So our read missed the write of that round. Of all rounds whose writes our reads missed, take
 *     the earliest; let s be its stamp.
 *  4. Its write ended after r, and by s + 2 io (K1). So r <= s + 2 io.
 *  5. The node started that round under a lease. As in step 1, that lease rests on a round on a disk
 *     that we read, with a stamp s' > s - L. Our reads did not miss it, since s is the earliest
 *     that they missed. So s' <= o, as in step 2.
 *  6. Together: r <= s + 2 io < s' + L + 2 io <= o + L + 2 io, a contradiction.
 *
 * The first lease of an incarnation is no exception: it begins at most L after the stamp of its first
 * heartbeat, or never (hb_core.h, JOIN).
 *
 * ---- gone: the node is reset, and its last write has landed ----
 *
 * Claim. This holds from o + L + W + g + D on, if there are reads r as above.
 *  1. By `silent`, we have seen every round that counted. So the last stamp t is at most o.
 *  2. The node is reset by t + L + W + g (K3).
 *  3. Its last write lands at most D later.
 *
 * ---- ended: another incarnation has the node's slot ----
 *
 * Claim. The machine of the former incarnation is reset, and its last write has landed, W + g + D
 * after our first sight of the later one, f. This needs a former lease that was over by f.
 *  1. Petting stopped with the lease (K3). The reset follows within W + g, the last write within D.
 *  2. The later incarnation does not prove that the lease was over. It waits for the owner that it
 *     finds (`silent`), but the slot may have been erased.
 *  3. So we must have seen the goodbye or the whole silence ourselves. Otherwise `gone` must hold too.
 *  4. If we have not seen the silence begin, f stands for o. The former incarnation reads before it
 *     writes, and ends when it finds the later one. So its last stamp is at most f.
 * What the two incarnations say of themselves does not matter: a copy of a machine has its ids.
 *
 * ---- pill: the node has read its reset pill, or is reset ----
 *
 * Claim. This holds L + W + g after p, the moment at which the pill was read back on q disks.
 *  1. A lease that rests on t > p needs reads of q disks that were submitted after p.
 *  2. One of these disks holds the pill. So the node has seen it, and renews nothing any more
 *     (hb_core.h).
 *  3. Otherwise t <= p, and the node is reset by p + L + W + g (K3).
 *  4. A later incarnation ignores the pill, and may take over the watchdog before that. But it has written
 *     to q disks by then. So the claim needs reads of q disks after that time which do not show one.
 *
 * Two kinds of nodes do not keep to K3:
 *  - One that publishes W = 0. Nothing of the above but `silent` is applied to it.
 *  - One whose lease may end without a reset (SLOT_FLAG_SURVIVES). `pill` is not applied to it. `gone`
 *    says only that its lease is over, with all that rested on it.
 *
 * ---- claim: two machines want one slot (proof in diskhb/hb_core.h) ----
 *
 * window  how soon after the submission of the deciding read the write of a claim must have ended;
 *         a later one does not count. All nodes take it from the superblock.
 * wait    from the end of the writes to the read that decides: one window
 * expiry  after this long a claim cannot become a heartbeat: 6 windows. They cover the write, the
 *         wait, three more requests, and a margin.
 * watch   how long the unfinished claim of another must be seen unchanged: as long as `expiry`
 *
 * Pure: no clock is read here.
 */
#ifndef HOLDFAST_TIMING_PEER_H
#define HOLDFAST_TIMING_PEER_H

#include <stdint.h>

enum {
	TIMING_SLEW_PPM = 83334, /* of one clock against real time */
	TIMING_DRIFT_PPM_DEFAULT = 183000,
	TIMING_DRIFT_PPM_MAX =
		250000, /* the kernel lets a clock be slewed by a tenth, either way */
	TIMING_CLAIM_EXPIRY_WINDOWS = 6,
};

/* A length of time on our clock that is at least length_ms on any other. */
static inline int64_t timing_stretch_ms(int64_t length_ms, uint32_t drift_ppm)
{
	return (length_ms * (1000000 + (int64_t)drift_ppm) + 999999) / 1000000;
}

static inline int64_t timing_peer_silent_ms(uint32_t lease_ms, uint32_t io_timeout_ms,
					    uint32_t drift_ppm)
{
	return timing_stretch_ms((int64_t)lease_ms + 2 * (int64_t)io_timeout_ms, drift_ppm);
}

static inline int64_t timing_peer_gone_ms(uint32_t lease_ms, uint32_t watchdog_ms,
					  uint32_t grain_ms, uint32_t drain_ms, uint32_t drift_ppm)
{
	return timing_stretch_ms((int64_t)lease_ms + watchdog_ms + grain_ms + drain_ms, drift_ppm);
}

static inline int64_t timing_peer_ended_ms(uint32_t watchdog_ms, uint32_t grain_ms,
					   uint32_t drain_ms, uint32_t drift_ppm)
{
	return timing_stretch_ms((int64_t)watchdog_ms + grain_ms + drain_ms, drift_ppm);
}

static inline int64_t timing_pill_ms(uint32_t lease_ms, uint32_t watchdog_ms, uint32_t grain_ms,
				     uint32_t drift_ppm)
{
	return timing_stretch_ms((int64_t)lease_ms + watchdog_ms + grain_ms, drift_ppm);
}

static inline int64_t timing_claim_wait_ms(uint32_t window_ms, uint32_t drift_ppm)
{
	return timing_stretch_ms(window_ms, drift_ppm);
}

static inline int64_t timing_claim_expiry_ms(uint32_t window_ms)
{
	return (int64_t)window_ms * TIMING_CLAIM_EXPIRY_WINDOWS;
}

static inline int64_t timing_claim_watch_ms(uint32_t window_ms, uint32_t drift_ppm)
{
	return timing_stretch_ms(timing_claim_expiry_ms(window_ms), drift_ppm);
}

#endif
