/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * standstill_core.h - finds out that this machine was paused without its own clock noticing (S6).
 *
 * Caller: watchdogd, when it runs in a virtual machine.
 *
 * The problem. A hypervisor that pauses a virtual machine, to migrate it or to take a snapshot, usually
 * stops its CLOCK_BOOTTIME too. On resumption every lease looks as fresh as before, while the other
 * nodes have long taken over.
 *
 * The idea. The emulated RTC follows the host's clock and goes on. So the time that the RTC gains on
 * CLOCK_BOOTTIME is the time that the machine stood still.
 *
 * ---- Rounding ----
 *
 *  1. The RTC has whole seconds, so a reading understates its lead by up to 1 s.
 *  2. A reading takes up to STANDSTILL_READING_MAX_MS, so it may overstate the lead by that much.
 *  3. So two readings of the same lead differ by 1.5 s at most. The threshold is 2 s.
 *
 * Each lead is compared with the smallest one of the last STANDSTILL_WINDOW_S. So short pauses add
 * up until they are seen. After a standstill is told, the comparison starts anew.
 *
 * ---- A clock that is slewed ----
 *
 * A time daemon may slow CLOCK_BOOTTIME by a tenth, to correct a wall clock that is ahead. The RTC then gains too.
 * CLOCK_MONOTONIC_RAW is never slewed, and stands still in a pause. So what it has gained is taken off the lead.
 * What it loses is not added: then the daemon may be right, and the raw clock wrong.
 *
 * ---- A pause, or somebody has set the RTC? ----
 *
 * Two facts tell them apart:
 *  - hwclock and time daemons copy the wall clock (CLOCK_REALTIME) into the RTC. After that the two
 *    agree. A pause takes them apart, for CLOCK_REALTIME stands still too.
 *  - If the wall clock is corrected after a pause and before we looked, it steps against
 *    CLOCK_BOOTTIME. Setting the RTC never does that. watchdogd is woken when the wall clock is set, and
 *    takes a reading; so it sees the two steps of "set the wall clock, then copy it into the RTC" in order.
 *
 * "Agree" means: the RTC is within 1 s of the wall clock, or of a multiple of 15 min from it (the local
 * time of some zone). A reading of such an RTC is between 1.5 s less and 0 s more.
 *
 *	gain	agreed	wall clock	agrees now
 *	<= 2 s	any	any		any		nothing
 *	more	any	stepped		any		a standstill
 *	more	any	did not		no		a standstill
 *	2 to 5	any	did not		yes		the RTC was set: nothing; but a standstill when
 *							this was so in the last STANDSTILL_WINDOW_S
 *	more	no	did not		yes		the RTC was set: nothing
 *	more	yes	did not		yes, with UTC	the RTC was set: nothing
 *	more	yes	did not		other zone	a standstill
 *
 * ---- Taken for a pause, although it is none ----
 *
 *  - An RTC is moved forward by a whole zone, to a local time that is not UTC (the last row). A pause
 *    of 15, 30 or 60 min looks exactly the same. So does a host whose own clock is set forward.
 *  - RTC and wall clock are set forward together, the RTC first (the second row). A hypervisor's agent
 *    that corrects the wall clock right after a pause leaves the same trace. The processor's counter
 *    does not help: it stands still in a migration. watchdogd(8) says in which order to set the clocks.
 * Nothing in a guest tells these from a pause. clusterd and lockd outlive them by renewing their leases
 * (watch_core.h).
 *
 * ---- Which pauses are found ----
 *
 * Let p be the length of a pause, and q the RTC less the wall clock before it.
 *  - Always found: p of 3.5 s or more, when q is within 1 s of 0 or of a zone. For other q, p must also
 *    be at least 2.5 s - q.
 *  - Never found alone: p below 0.5 s. In between it depends on the fractions of seconds.
 *  - Pauses within STANDSTILL_WINDOW_S of CLOCK_BOOTTIME count together. So less than 3.5 s in a window
 *    go unseen. Once in a window, 5 s more may be taken for a setting of the RTC: 8.5 s in all.
 *  - The length that is told is less than 1.5 s wrong. The sum of many pauses counts as if all had come
 *    after the last renewals, so a client with a deadline below 4 s may be found late by it.
 *  - Not found: a pause that happens to bring an RTC that was off into agreement (p within 2.5 s of -q,
 *    or of a zone less q).
 *  - Not found: a pause as long as an RTC on the local time of a western zone is behind UTC.
 *  - Not found: any pause where the RTC stops with the machine (QEMU's "-rtc clock=vm").
 *
 * A reading out of line with those before it is believed only when the next one says the same. So is
 * the very first one.
 */
#ifndef HOLDFAST_STANDSTILL_CORE_H
#define HOLDFAST_STANDSTILL_CORE_H

#include <stddef.h>
#include <stdint.h>

#include "base/mono.h"

#define STANDSTILL_AHEAD_MAX_MS 2000  /* a gain of more is a standstill */
#define STANDSTILL_READING_MAX_MS 500 /* a reading that took longer is none */
#define STANDSTILL_AGREE_LOW_MS (-2000 - STANDSTILL_READING_MAX_MS)
#define STANDSTILL_AGREE_HIGH_MS 1000 /* a reading of an RTC that was set is between these */
#define STANDSTILL_STEP_MS 1000	      /* more is a step of the wall clock; a leap second is none */
#define STANDSTILL_NUDGE_MAX_MS 5000  /* pauses may add up to it: not excused again and again */
#define STANDSTILL_ZONE_S 900	      /* zones differ by multiples of this */
#define STANDSTILL_WINDOW_S 60

enum {
	STANDSTILL_BUCKET_S = 4,
	STANDSTILL_BUCKETS = STANDSTILL_WINDOW_S / STANDSTILL_BUCKET_S + 1,
	STANDSTILL_AGAIN = -1,
};

struct standstill_reading {
	mono_t boot;	     /* CLOCK_BOOTTIME, after the RTC was read */
	int64_t outside_s;   /* the RTC, whole seconds since 1970 */
	int64_t realtime_ns; /* CLOCK_REALTIME, after the RTC was read */
	int64_t raw_ns;	     /* CLOCK_MONOTONIC_RAW less CLOCK_MONOTONIC */
};

struct standstill_core {
	int seen; /* there is a last reading */
	/* Of the last reading that was believed, what is ahead of CLOCK_BOOTTIME by how much. */
	int64_t lead_ns, wall_ns;
	/* The smallest leads of the window, by CLOCK_BOOTTIME / STANDSTILL_BUCKET_S. */
	struct {
		int used;
		int64_t number, least_ns;
	} buckets[STANDSTILL_BUCKETS];
	struct standstill_reading last; /* believed or not; zeros: none */
	int64_t slowed_ns;		/* all that slewing has taken from CLOCK_BOOTTIME */
	int doubted;			/* the last reading was out of line */
	int64_t doubt_ns;
	int nudged; /* a setting by a few seconds was seen, at nudged_at */
	mono_t nudged_at;
};

/* Take a reading. Returns the nanoseconds that the machine stood still and that were not told yet,
 * 0 when it did not, STANDSTILL_AGAIN when the reading must be taken once more to be believed. A
 * core of zeros is a fresh one. */
int64_t standstill_core_step(struct standstill_core *core,
			     const struct standstill_reading *reading);

#endif
