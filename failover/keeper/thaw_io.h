/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * thaw_io.h - undoes fsfreeze(8) and `dmsetup suspend` on the file systems of a package that stops.
 *
 * Caller: call_io.c. No signal ends a process that writes to a frozen file system, and a stop that
 * fails costs the node (S11). The file systems of other packages are never thawed.
 */
#ifndef HOLDFAST_THAW_IO_H
#define HOLDFAST_THAW_IO_H

#include "failover/keeper/keeper.h"

/* Thaw the device that the package has mounted for this resource, if any. It takes half a second
 * at most, or 3 s if the device is suspended. */
void thaw_resource(const struct keeper *keeper, const struct resource *resource);

/* Thaw all such devices, again and again from that moment until the caller ends. It returns at
 * once. */
void thaw_package_from(const struct keeper *keeper, mono_t from);

#endif
