/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * orphans_io.h - resets the TCP connections that outlive a package's processes. Caller: call_io.c.
 *
 * The kernel keeps the socket of a dead process until the peer has its data, and retransmits for
 * minutes. S5: after a split network, such a write would arrive behind those of the next instance.
 *
 * An orphaned socket names only the control group (version 2) in which it was made, and that group
 * is usually removed by the end of the stop. So the ids of the package's groups are recorded while
 * they exist. Connections from any other group are left alone.
 */
#ifndef HOLDFAST_ORPHANS_IO_H
#define HOLDFAST_ORPHANS_IO_H

#include "failover/keeper/resource.h"

/* Record the groups in which this resource has processes. Call it after a start and before a stop. */
void orphans_record_groups(const struct keeper *keeper, const struct resource *resource);

/* At the end of the package's stop. With `may_wait` the data gets a second to be delivered.
 * A failure is only logged. */
void orphans_reset(const struct keeper *keeper, bool may_wait);

#endif
