/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * disk_identity.h - which logical unit a path leads to, and whether two paths lead to one.
 *
 * Callers: host/disk, device.c; whoever opens several disks.
 *
 * A cluster that counts one LUN twice has a false majority. A cluster that takes two LUNs for one
 * writes records where nobody reads them. Device names settle neither question.
 *
 * An identity is a text with one of these prefixes:
 *  - "naa.", "eui.": hexadecimal digits, as in the sysfs attribute wwid
 *  - "name.": a SCSI name string
 *  - "t10.": a vendor's designation
 *  - "serial.": vendor, product and serial number
 *  - "file.": device and inode
 * A block device without SCSI has the identity that sysfs gives it.
 *
 * Pure: no I/O, no clock, no allocation. Input of the decoders is hostile.
 */
#ifndef HOLDFAST_DISK_IDENTITY_H
#define HOLDFAST_DISK_IDENTITY_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "host/disk.h"

/* The best designator of the logical unit in VPD page 0x83 (SPC-4, 7.8.6): NAA, then EUI-64, T10
 * vendor ID, SCSI name string. 0, or RC_UNSUPPORTED when there is none. */
int disk_identity_of_page_83(const uint8_t *page, size_t bytes, char id[DISK_ID_BYTES]);

/* Of the unit serial number of VPD page 0x80, together with vendor and product. */
int disk_identity_of_page_80(const uint8_t *page, size_t bytes, const struct disk_facts *facts,
			     char id[DISK_ID_BYTES]);

/* kind.text, made printable without blanks; what does not fit is replaced by a hash of the whole.
 * RC_UNSUPPORTED when the text is empty. */
int disk_identity_of_text(const char *kind, const char *text, size_t bytes, char id[DISK_ID_BYTES]);

/* The form of an identity that is the same on every node and in every boot, whether the unit is
 * reached by multipath, as a partition or by SG_IO. Empty for device numbers, which last one boot.
 * Also empty for a file, which disk_file.c knows by its inode. */
void disk_identity_lasting(const char *id, char lasting[DISK_ID_BYTES]);

/* Are two of these of one device? A file's generation counts where both know it: a network file system, and
 * a loop device, tell the inode alone. */
int disk_identity_is_same(const char *a, const char *b);

enum disk_relation {
	DISKS_DISTINCT,
	DISKS_SAME_UNIT,  /* two paths to one logical unit */
	DISKS_CONTRADICT, /* one name for two units, or one identity for two units */
};

/* What is known of a disk: just opened, or remembered from before. */
struct disk_known {
	const char *name;
	const struct disk_facts *facts;
};

enum disk_relation disk_relation(const struct disk_known *a, const struct disk_known *b);

/* May these be counted as so many disks? 0, or RC_CONFIG with the first pair that may not. */
int disk_identities_check(const struct disk_known *known, size_t count, struct err *err);

#endif
