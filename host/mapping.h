/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mapping.h - devices of the device mapper. Callers: the keeper, in a stop; lockd, when it frees a disk; packaged, for status.
 *
 * `number` is "MAJOR:MINOR".
 */
#ifndef HOLDFAST_MAPPING_H
#define HOLDFAST_MAPPING_H

#include <stdint.h>

/* It does not wait. 0 for any other device. */
int mapping_is_suspended(const char *number);

/* Returns whether it was resumed. One with a new table is not: its change may be half made. This may wait for the disk. */
int mapping_resume(const char *number);

/* Is it a RAID volume of LVM with a part that has failed? It does not wait. */
int mapping_has_dead_part(const char *number);

/* The sector of its disk at which a partition of kpartx begins. 0: unknown. */
uint64_t mapping_start(const char *number);

/* By a process, a mount or another device. Also yes if the kernel does not tell. */
int mapping_may_be_open(const char *name);

/* Returns whether it was removed. One that is in use is not. */
int mapping_remove(const char *name);

#endif
