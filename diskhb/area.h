/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * area.h - checks that a disk belongs to a cluster and may be used, and says why if not.
 *
 * Callers: whoever opens disks: `holdfast disk`, lockd. They read the first SUPER_BYTES and ask.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_AREA_H
#define HOLDFAST_AREA_H

#include "base/err.h"
#include "diskhb/area_wire.h"

/* Fill *area from the first record of the disk `name`, which has `sectors` sectors of `sector_bytes`.
 * 0; or why it is not to be used: RC_CONFIG. Nothing may be written to a disk that is refused. */
int area_read(struct hb_area *area, const uint8_t block[RECORD_BYTES], const char *name,
	      uint32_t sector_bytes, uint64_t sectors, struct err *err);

/* Take the cluster's key for this disk; until then its records count as forged. 0; or RC_CONFIG: the disk was
 * prepared with another key, or with none. */
int area_key_take(struct hb_area *area, const char *name, const struct cluster_key *key,
		  struct err *err);

/* Was it prepared with a key? */
int area_has_key(const struct hb_area *area);

/* Is it the device that the superblock was made on? `device` is what it calls itself
 * (disk_facts.lasting). 0; or RC_CONFIG: it is a byte copy, and other nodes may still use the original. */
int area_device_check(const struct hb_area *area, const char *name, const char *device,
		      struct err *err);

/* Are these all the disks of one cluster, each once, in any order? With `partial` some may be missing.
 * 0 or RC_CONFIG. */
int area_set_check(const struct hb_area *const *areas, const char *const *names, size_t count,
		   int partial, struct err *err);

#endif
