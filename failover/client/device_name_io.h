/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * device_name_io.h - which block device of this node does a name in a package's file lead to?
 *
 * Callers: packaged and break-glass, which look for one disk under two names (S12).
 */
#ifndef HOLDFAST_DEVICE_NAME_IO_H
#define HOLDFAST_DEVICE_NAME_IO_H

#include "host/device.h"

/* Returns whether that is a block device that is here now. `name` may be NULL, or a tag such as UUID=.
 * Only links below /dev are followed, so no disk is read and nothing waits. */
int device_name_number(const char *name, char number[DEVICE_NUMBER_BYTES]);

#endif
