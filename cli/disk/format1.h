/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * format1.h - converts the records of a lock disk of format 1 to the current format.
 *
 * Callers: `holdfast disk upgrade`, and the checks that it shares with other disk commands.
 *
 * Format 1 has the same layout, without the area of the views at the end. Its records have no keyed
 * hash, so their bodies are 16 bytes longer. Each record is converted where it lies and tells its
 * own version. A half-converted disk can therefore be converted again.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_CLI_FORMAT1_H
#define HOLDFAST_CLI_FORMAT1_H

#include "base/err.h"
#include "diskhb/super_wire.h"

/* If `block` is a superblock of format 1, replace it by one of the current format, without a key
 * and bound to no device, and return true. */
bool format1_super_convert(uint8_t block[RECORD_BYTES]);

/* Set an incompatible feature in a superblock of format 1, so that old programs refuse the disk. */
void format1_super_mark(uint8_t block[RECORD_BYTES]);

/* Convert `size` bytes that were read at `offset`; both are multiples of SLOT_BYTES. The range lies
 * between the superblock and the doctor's area. Records are sealed with super->head.seal, also
 * those that were converted before. Damaged records stay as they are.
 * Returns 0, or RC_CONFIG if a record has no equivalent; `name` is the disk's, for the message. */
[[nodiscard]] int format1_range_convert(uint8_t *bytes, uint64_t offset, size_t size,
					const struct super_record *super,
					const struct disk_layout *layout, const char *name,
					struct err *err);

#endif
