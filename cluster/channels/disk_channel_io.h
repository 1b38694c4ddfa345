/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * disk_channel_io.h - what the lock disk shows of peers that are silent on the network.
 *
 * Caller: the op "status".
 */
#ifndef HOLDFAST_DISK_CHANNEL_IO_H
#define HOLDFAST_DISK_CHANNEL_IO_H

#include "cluster/daemon/clusterd.h"

/* The peers that have written to the lock disk since they were last heard, and still do. */
nodes_t disk_channel_writers(const struct clusterd *daemon);

#endif
