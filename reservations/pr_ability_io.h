/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_ability_io.h - finds out which reservation commands a disk has, and changes nothing on it.
 *
 * Caller: `holdfast disk doctor`. It opens the URL by itself and waits for each answer. It sends:
 *  - READ KEYS, READ RESERVATION, REPORT CAPABILITIES and READ FULL STATUS;
 *  - PREEMPT and PREEMPT AND ABORT under a random key. A disk that knows them answers RESERVATION CONFLICT,
 *    because that key is not the one of the nexus (SPC-4 r17, 5.7.11.4).
 */
#ifndef HOLDFAST_PR_ABILITY_IO_H
#define HOLDFAST_PR_ABILITY_IO_H

#include "reservations/pr_client_io.h"

struct pr_ability {
	int can_eject;	 /* it lacks nothing that an ejection needs */
	char lacks[256]; /* commands and types that it lacks, joined by ", "; empty: none */
	int has_capabilities;
	struct pr_capabilities capabilities;
	uint32_t keys_count;
	int is_held;
};

/* nexus: host/nexus.h; timeout_ms: of the opening, and of one command. Returns 0 when the disk was asked, whatever it
 * can do. Else it could not be opened, takes no SCSI commands, or does not answer. */
int pr_ability_probe(const char *url, uint8_t nexus, int64_t timeout_ms, struct pr_ability *ability,
		     struct err *err);

#endif
