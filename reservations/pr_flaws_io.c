/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_flaws_io.c - targets whose reservations promise too little; see pr_flaws_io.h.
 */
#include "reservations/pr_flaws_io.h"

#include <string.h>

#include "host/device.h"

/* S1: istgt answers a PREEMPT by giving the victim's registration another key. The victim writes on, and looks ejected.
 * Its admin can change its names, but not its list of standards: iSCSI, SPC-3, SBC-2, SAM-2. */
int pr_disk_is_unfit(const struct disk_facts *facts)
{
	static const uint16_t versions[8] = { 0x0960, 0x0300, 0x0320, 0x0040 };

	return memcmp(facts->versions, versions, sizeof versions) == 0;
}

int pr_disk_is_leaky(const struct disk_facts *facts)
{
	return facts->is_tgtd && facts->is_thin;
}

int pr_disk_prepare(const char *url, const struct disk_facts *facts, struct err *err)
{
	return facts->is_tgtd && facts->kind == DISK_SG ? device_write_same_stop(url, err) : 0;
}

struct disk_options pr_await_options(uint8_t nexus, int64_t timeout_ms)
{
	return (struct disk_options){
		.open_timeout_ms = timeout_ms,
		.nexus = nexus,
		.follows_former = 1,
		.commands_only = 1,
	};
}

int pr_await_check(const char *name, const struct disk_facts *facts, const char *id,
		   struct err *err)
{
	if (facts->can_await && strcmp(facts->id, id) == 0)
		return 0;
	return err_set(err, RC_STATE, "see holdfast disk doctor",
		       "%s: has changed while it was taken", name);
}
