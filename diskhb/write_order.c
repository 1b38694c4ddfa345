/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * write_order.c - paths that can reorder the writes to a lock disk; see write_order.h.
 */
#include "diskhb/write_order.h"

/* tgtd completes a write after its session has broken. Only a reset of the unit waits for that. */
int write_order_check(const struct disk_facts *facts, struct err *err)
{
	if (!facts->is_tgtd || facts->can_await)
		return 0;
	return err_set(err, RC_CONFIG,
		       "name a whole unit as iscsi://HOST/TARGET/LUN, or use another target such "
		       "as LIO, or a quorum server",
		       "tgtd behind %s can let an old write undo a newer one, which on a lock disk "
		       "can split the cluster",
		       facts->has_scsi ? "a hypervisor"
				       : "multipath, a partition or another mapped device");
}
