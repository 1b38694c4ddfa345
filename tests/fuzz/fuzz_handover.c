/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fuzz_handover.c - any bytes as the state of a watchdogd: what is taken gives the same bytes again.
 * LINK: watch watchdog/handover_wire.c
 */
#include <stdlib.h>
#include <string.h>

#include "watchdog/handover_wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
	uint8_t again[HANDOVER_BYTES_MAX];
	struct handover handover;

	if (handover_in(data, bytes, &handover) == 0 &&
	    (handover_out(&handover, again) != bytes || memcmp(again, data, bytes) != 0))
		abort();
	return 0;
}
