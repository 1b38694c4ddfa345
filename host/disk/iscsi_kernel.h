/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * iscsi_kernel.h - the session of the kernel's iSCSI initiator that is behind a SCSI device, as sysfs tells it.
 *
 * Callers: disk_file.c and disk_iscsi.c, which log in beside that session to await the writes that tgtd still has.
 */
#ifndef HOLDFAST_ISCSI_KERNEL_H
#define HOLDFAST_ISCSI_KERNEL_H

#include <sys/stat.h>

#include "host/disk/iscsi_url.h"

/* Has this SCSI block device or /dev/sgN such a session, even one that cannot be read now (S1)? A hypervisor's disk has none. */
int iscsi_kernel_has_session(const struct stat *node);

/* fd: such a device. Returns whether its session could be read.
 * `initiator` is "" where the kernel does not tell it. *url has the session's secrets: see iscsi_url_wipe(). */
int iscsi_kernel_find(int fd, struct iscsi_lun *url, char initiator[ISCSI_NAME_BYTES]);

#endif
