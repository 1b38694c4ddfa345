/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * timing.h - how soon a machine is reset that no longer proves that it may go on (rules S4, S6).
 *
 * Callers: watchdogd's core, and whoever relies on another machine's silence. Moments are of
 * CLOCK_BOOTTIME, lengths are milliseconds. Each number below rests on the proof here: change both
 * together.
 *
 * ---- Symbols ----
 *
 * L  lease: how long a client of watchdogd may stay silent (its deadline)
 * W  the device's timeout, as read back from its driver (WDIOC_GETTIMEOUT), never as asked for;
 *    twice that for a device that may reset only at the second expiry (watch_profile.h)
 * g  grain: by how much the driver's seconds may be wrong, timing_grain_ms(W)
 * s  the moment that a client's last renewal counts from. It is the *submission* of the work that
 *    proves progress (S7), so the work itself may have taken any time.
 *
 *	s                          s+L                         s+L+W      s+L+W+g
 *	|---- lease, petted -------|---- never petted again ---|-- grain -|
 *	  p0  p1  p2 ...  pn       ^ watchdogd resets here     ^ the device resets here
 *	                  |<-------------- W -------->|          at the latest
 *
 * ---- Claim: the machine is reset by s + L + W + g, whether watchdogd lives or not ----
 *
 *  1. watchdogd looks at the clock before every pet, and pets only if t < s + L.
 *  2. It looks again after every pet. If the process stood still in between and the pet landed
 *     after s + L, it resets the machine at once.
 *  3. So the last pet pn came before s + L.
 *  4. A device counts down W from its last pet, or from its opening if it was never petted. So it
 *     fires before s + L + W, give or take the grain.
 *  5. Nothing else restarts the countdown:
 *     - The kernel pings a device that is closed without the magic character. A helper process
 *       keeps the devices open, so that they are not closed when watchdogd is killed.
 *     - A new watchdogd does not start while clients of a dead one count (watch_socket_io.h).
 *     - A restart hands over the open devices and every s (watch_restart_io.h).
 *  6. Several devices: each fires W after its own last pet. The longest W is the bound as long as
 *     one of them fires, whichever that is (watch_core.h).
 *
 * What the claim does not cover:
 *  - Two stalls in a row. The first begins between the clock and the pet of step 1 and ends, after
 *    s + L, exactly with the pet. The second begins before the look of step 2. No program above
 *    the driver can close this gap.
 *  - Root kills the helper process with kill -9, and then watchdogd. The machine gets another W.
 *    `holdfast watchdog status` tells when the helper is gone (watch_log_io.h).
 *  - A driver that hangs in its pet. It stops watchdogd and the pets of all other devices. This
 *    resets a healthy machine, in time; it never keeps a sick one alive.
 *
 * ---- The grain ----
 *
 *  - Timeouts cross the driver's interface in whole seconds. GETTIMEOUT rounds down from the timer's
 *    own ticks (0.6 s in the iTCO, powers of two elsewhere), so the true timeout is up to one second
 *    longer. This is the largest part of g.
 *  - The reset line needs milliseconds to stop the processors. So does watchdogd from its wake-up
 *    to the write into the kernel's reset trigger.
 *  - A driver that asks for a least distance between pets delays a pet by that much: milliseconds.
 *  - A slow timer is late in proportion to W. The i6300esb is late by 0.7 to 1.7 %, by its driver's
 *    arithmetic.
 * One second covers all of this up to a W of 25 s. Beyond, g is 4 % of W, which covers 1.7 % and a
 * full second from W = 44 s on. No driver below that is known to have both a coarse tick and a slow timer.
 *
 * Some drivers do not keep the timeout that they report: ib700 rounds odd ones up.
 * Only a trial shows it: `holdfast watchdog test --for-real`.
 *
 * ---- A machine that was paused ----
 *
 * All of this is in the machine's own time, plus the pauses that watchdogd finds (standstill_core.h).
 *  - Without an outside clock every pause goes unseen.
 *  - With one that agreed with the wall clock, a single pause of 3.5 s or more is always found. Shorter
 *    ones may go unseen, less than 8.5 s in 60 s of CLOCK_BOOTTIME. What is found is less than 1.5 s wrong.
 *  - One pet may follow a pause, before the look that finds it.
 *  - clusterd and lockd get a grace period after that look, in which to show that their leases still
 *    stand (watch_core.h).
 */
#ifndef HOLDFAST_TIMING_H
#define HOLDFAST_TIMING_H

#include <stdint.h>

/* g is a second, or one part in TIMING_GRAIN_PARTS of W if that is more. */
#define TIMING_GRAIN_MIN_MS 1000
#define TIMING_GRAIN_PARTS 25

/* Pets for each countdown: three in a row may be missed before the device fires on its own. */
#define TIMING_PETS_PER_COUNTDOWN 4

/* Shortest time between two pets; below it they only cost wake-ups. A driver's least timeout is
 * one second, so that this leaves more than the four pets above. */
#define TIMING_PET_MIN_MS 100

/* While clients count, a clock outside of this machine is looked at as often as this, so that a
 * machine that was paused for long enough to be found finds out that soon after its resumption. */
#define TIMING_LOOK_MS 1000

/* A keeper waits this long for a disk or for lockd, and then gives up its node. A dead disk must not cost that.
 * So in a cluster lockd answers a release sooner, and leaves a quarter for its other steps. */
#define TIMING_DEVICE_MS 60000
#define TIMING_RELEASE_MS (TIMING_DEVICE_MS / 4 * 3)

/* g, of a device with that timeout. */
uint32_t timing_grain_ms(uint32_t device_ms);

/* L + W + g: from the moment that a renewal counts from to the reset, at most. Saturates. */
uint32_t timing_reset_bound_ms(uint32_t lease_ms, uint32_t device_ms);

/* How often a device is petted. The countdown ends at the pretimeout, where the device has one:
 * a machine that panics there was not petted in time either. pretimeout_ms < device_ms, or 0. */
uint32_t timing_pet_interval_ms(uint32_t device_ms, uint32_t pretimeout_ms);

#endif
