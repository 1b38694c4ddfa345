/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * area.c - judging a superblock; see area.h.
 */
#include "diskhb/area.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "host/disk_identity.h"

static int super_refuse(enum record_verdict verdict, const struct super_record *super,
			const char *name, struct err *err)
{
	switch (verdict) {
	case RECORD_EMPTY:
	case RECORD_FOREIGN:
		return err_set(err, RC_CONFIG, "check the name; holdfast disk init prepares a disk",
			       "%s: not a disk of Holdfast", name);
	case RECORD_NEWER:
		return err_set(err, RC_CONFIG, "use the holdfast of the node that prepared it",
			       "%s: of format version %u%s, this program knows version %d", name,
			       super->head.version,
			       super->head.version <= RECORD_VERSION ? " with unknown features"
								     : "",
			       RECORD_VERSION);
	case RECORD_OLDER:
		return err_set(
			err, RC_CONFIG,
			super->head.version == 1
				? "stop lockd on all nodes, then convert the disk with holdfast "
				  "disk upgrade"
				: "stop Holdfast on all nodes; holdfast disk init --force "
				  "prepares it anew",
			"%s: of format version %u, this program knows version %d", name,
			super->head.version, RECORD_VERSION);
	default:
		return err_set(err, RC_CONFIG,
			       "find out who wrote to it; holdfast disk init --force begins anew",
			       "%s: the superblock is %s", name, record_verdict_text(verdict));
	}
}

int area_read(struct hb_area *area, const uint8_t block[RECORD_BYTES], const char *name,
	      uint32_t sector_bytes, uint64_t sectors, struct err *err)
{
	enum record_verdict verdict;

	memset(area, 0, sizeof *area);
	memcpy(area->block, block, RECORD_BYTES);
	verdict = super_in(block, &area->super, &area->layout);
	if (verdict != RECORD_OK)
		return super_refuse(verdict, &area->super, name, err);
	if (sector_bytes != area->layout.sector_bytes)
		return err_set(err, RC_CONFIG, "reach it by the path that it was prepared by",
			       "%s: prepared for sectors of %u bytes, but opened with %u", name,
			       area->layout.sector_bytes, sector_bytes);
	if (sectors < area->layout.end / sector_bytes)
		return err_set(err, RC_CONFIG, "find out who cut it; restore its size",
			       "%s: has %" PRIu64 " bytes, its records take %" PRIu64, name,
			       sectors * sector_bytes, area->layout.end);
	return 0;
}

int area_has_key(const struct hb_area *area)
{
	static const uint8_t none[CLUSTER_KEY_PRINT_BYTES];

	return memcmp(area->super.key_print, none, sizeof none) != 0;
}

int area_key_take(struct hb_area *area, const char *name, const struct cluster_key *key,
		  struct err *err)
{
	const struct super_record *super = &area->super;
	uint8_t print[CLUSTER_KEY_PRINT_BYTES];
	char theirs[CLUSTER_KEY_PRINT_TEXT_BYTES], ours[CLUSTER_KEY_PRINT_TEXT_BYTES];

	cluster_key_print(key, print);
	cluster_key_print_text(print, ours);
	cluster_key_print_text(super->key_print, theirs);
	if (!area_has_key(area) && key->is_set)
		return err_set(err, RC_CONFIG,
			       "holdfast disk init --force prepares it anew, with the key; if it "
			       "had one, find out who has replaced its superblock",
			       "%s: was prepared without a key, but this node has one (%s)", name,
			       ours);
	if (area_has_key(area) && !key->is_set)
		return err_set(err, RC_CONFIG,
			       "copy the key file of another node to this one; see holdfast-key(8)",
			       "%s: was prepared with a key (%s), and this node has none", name,
			       theirs);
	if (memcmp(print, super->key_print, sizeof print) != 0)
		return err_set(err, RC_CONFIG,
			       "copy the key file of another node to this one; see holdfast-key(8)",
			       "%s: was prepared with the key %s, but this node has the key %s",
			       name, theirs, ours);
	record_seal_set(&area->seal, key, super->head.cluster, super->disk_index);
	if (record_is_sealed(area->block, &area->seal))
		return 0;
	return super_refuse(RECORD_FORGED, super, name, err);
}

int area_device_check(const struct hb_area *area, const char *name, const char *device,
		      struct err *err)
{
	const struct super_record *super = &area->super;
	char next[sizeof err->next];
	int is_bound = 0;

	for (size_t i = 0; i < DEVICE_NAMES; i++) {
		if (!super->devices[i][0])
			continue;
		is_bound = 1;
		if (device[0] && disk_identity_is_same(super->devices[i], device))
			return 0;
	}
	if (!is_bound)
		return 0;
	snprintf(next, sizeof next,
		 "take the copy away; or if it has replaced that disk: holdfast disk rebind %s",
		 strlen(name) < sizeof next / 2 ? name : "");
	return err_set(
		err, RC_CONFIG, next,
		"%s: is a copy of a disk of cluster \"%s\": prepared on device %s, found on %s",
		name, super->cluster_name, super->devices[0],
		device[0] ? device : "one that has no name");
}

static int pair_check(const struct hb_area *a, const struct hb_area *b, const char *name_a,
		      const char *name_b, struct err *err)
{
	const struct super_record *x = &a->super, *y = &b->super;

	if (x->head.cluster != y->head.cluster)
		return err_set(err, RC_CONFIG, "name the disks of one cluster",
			       "%s is of cluster \"%s\" (%016" PRIx64 "), %s of \"%s\" (%016" PRIx64
			       ")",
			       name_a, x->cluster_name, x->head.cluster, name_b, y->cluster_name,
			       y->head.cluster);
	if (x->disk_index == y->disk_index)
		return err_set(err, RC_CONFIG, "name each disk once",
			       "%s and %s are both disk %u of cluster \"%s\"", name_a, name_b,
			       x->disk_index, x->cluster_name);
	if (x->nodes_max != y->nodes_max || x->disks_count != y->disks_count ||
	    x->claim_window_ms != y->claim_window_ms || x->locks_max != y->locks_max)
		return err_set(err, RC_CONFIG, "holdfast disk init --force prepares them together",
			       "%s and %s were prepared differently (%u and %u nodes, %u and %u "
			       "disks, %u and %u locks)",
			       name_a, name_b, x->nodes_max, y->nodes_max, x->disks_count,
			       y->disks_count, x->locks_max, y->locks_max);
	return 0;
}

int area_set_check(const struct hb_area *const *areas, const char *const *names, size_t count,
		   int partial, struct err *err)
{
	for (size_t i = 0; i < count; i++)
		for (size_t j = 0; j < i; j++) {
			int rc = pair_check(areas[j], areas[i], names[j], names[i], err);

			if (rc)
				return rc;
		}
	if (!partial && count != areas[0]->super.disks_count)
		return err_set(err, RC_CONFIG, "name all of them",
			       "cluster \"%s\" has %u disks, %zu given",
			       areas[0]->super.cluster_name, areas[0]->super.disks_count, count);
	return 0;
}
