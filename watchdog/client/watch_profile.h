/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * watch_profile.h - the table of watchdog drivers that differ from the kernel's watchdog API.
 *
 * Callers: watchdogd, watch_sysfs_io.c, `holdfast watchdog`. Pure; the rows are constant.
 */
#ifndef HOLDFAST_WATCH_PROFILE_H
#define HOLDFAST_WATCH_PROFILE_H

#include <stdint.h>

struct watch_profile {
	const char *identity; /* as in WDIOC_GETSUPPORT and sysfs */
	/* The machine is reset when the driver's timeout has run out this many times, or earlier. */
	int expiries;
	int min_s; /* the shortest timeout of the driver, where sysfs does not report it */
	bool hides_magic_close; /* it has magic close, but does not set WDIOF_MAGICCLOSE */
	/* Set if the driver bypasses the kernel's watchdog core. It then has only /dev/watchdog, and
	 * the parameters of this module are all that can be read without opening the device. */
	const char *legacy_module;
};

/* All rows. The last one has no identity, and describes an ordinary driver. */
extern const struct watch_profile watch_profiles[];

/* The row of a driver; never nullptr. */
const struct watch_profile *watch_profile_find(const char *identity);

/* How long after its last pet a device may first reset the machine, or make it panic.
 * timeout_ms is the latest such time, W of base/timing.h. */
uint32_t watch_profile_earliest_ms(const char *identity, uint32_t timeout_ms,
				   uint32_t pretimeout_ms);

#endif
