/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * watch_profile.c - the table of watchdog drivers; see watch_profile.h.
 */
#include "watchdog/client/watch_profile.h"

#include <string.h>

const struct watch_profile watch_profiles[] = {
	/* QEMU's q35 resets at the second expiry (hw/acpi/ich9_tco.c). Some real boards do too, and
	 * others reset at the first: Linux tried to tell them apart in cb011044e34c, and reverted
	 * that. The driver refuses fewer than 4 ticks of 0.6 s. */
	{ .identity = "iTCO_wdt", .expiries = 2, .min_s = 3 },
	/* drivers/char/ipmi/ipmi_watchdog.c */
	{ .identity = "IPMI",
	  .expiries = 1,
	  .hides_magic_close = true,
	  .legacy_module = "ipmi_watchdog" },
	{ .expiries = 1 },
};

const struct watch_profile *watch_profile_find(const char *identity)
{
	const struct watch_profile *profile = watch_profiles;

	while (profile->identity && strcmp(profile->identity, identity) != 0)
		profile++;
	return profile;
}

uint32_t watch_profile_earliest_ms(const char *identity, uint32_t timeout_ms,
				   uint32_t pretimeout_ms)
{
	return (timeout_ms - pretimeout_ms) / (uint32_t)watch_profile_find(identity)->expiries;
}
