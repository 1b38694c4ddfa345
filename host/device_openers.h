/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * device_openers.h - which processes have a block device open?
 *
 * Callers: lockd and the keeper before a release, and device.c when a cache cannot be emptied.
 * The kernel does not tell, so this searches /proc. A user with very many files makes that slow.
 */
#ifndef HOLDFAST_DEVICE_OPENERS_H
#define HOLDFAST_DEVICE_OPENERS_H

#include <sys/types.h>

constexpr size_t DEVICE_OPENERS_BYTES = 96;

enum device_openers : unsigned char {
	OPENERS_ALL, /* but the caller */
	/* Nor lockd and multipathd, which keep a disk open without using its cache. */
	OPENERS_FOREIGN,
	OPENERS_WRITING, /* those of OPENERS_FOREIGN that can write */
};

/* True if a process has a descriptor or a memory map of the device ("8:16") or of one of its
 * partitions, or if /proc cannot be read. `names` gets the first few: "process 412 (dd)". */
[[nodiscard]] bool device_openers_find(const char *number, enum device_openers which,
				       char names[DEVICE_OPENERS_BYTES]);

/* Send SIGTERM or SIGKILL to those processes, and log it. */
void device_openers_signal(const char *number, enum device_openers which, int signal);

/* True if the calling process has such a descriptor, open for writing. */
[[nodiscard]] bool device_is_written_by_caller(const char *number);

#endif
