/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * volumes_active_io.h - the logical volumes that are active on this machine. Caller: volumes_io.c.
 *
 * The source is sysfs, for LVM would read every disk and could hang (S8). Nothing here waits.
 */
#ifndef HOLDFAST_VOLUMES_ACTIVE_IO_H
#define HOLDFAST_VOLUMES_ACTIVE_IO_H

#include <stddef.h>

#include "host/device.h"

constexpr size_t MAPPING_TEXT_BYTES = 264;

struct volume {
	char name[MAPPING_TEXT_BYTES]; /* as the device mapper has it */
	char number[MAPPING_TEXT_BYTES];
	char node[DEVICE_NODE_BYTES];
};

struct volumes {
	struct volume *all;
	size_t count;
	bool is_incomplete; /* S1: a mapping could not be read, and may be one of them */
};

/* True if the device mapper's name is that of the volume, or with nullptr of any in the group. */
bool volume_name_matches(const char *mapped, const char *group, const char *volume);

/* The active volumes of the group with that name, and of the group with that UUID unless it is "".
 * S11: the admin may have renamed the group, or made a new one that the next node will activate.
 * The list includes the inner parts of mirrors, snapshots and pools. The caller frees `all`. */
struct volumes volumes_list(const char *group, const char *uuid);

#endif
