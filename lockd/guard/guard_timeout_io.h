/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * guard_timeout_io.h - what sysfs says about late writes to a data disk.
 *
 * Caller: guard_io.c, for a disk whose target cannot be reset. No call waits for a device.
 */
#ifndef HOLDFAST_GUARD_TIMEOUT_IO_H
#define HOLDFAST_GUARD_TIMEOUT_IO_H

#include <stdint.h>

/* The default of the kernel's SCSI disk driver. It stands for a disk that has no entry in sysfs. */
constexpr uint32_t GUARD_TIMEOUT_DEFAULT_MS = 30000;

struct guard_timeout {
	uint32_t ms;  /* the command timeout; of a multipath device, the longest of its paths */
	bool is_tgtd; /* it cannot abort, which is known before any ejection has shown it */
};

struct guard_timeout guard_timeout_read(const char *url);

#endif
