/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * disk_alive.c - does a cluster run on this disk? See disk_alive.h.
 */
#include "cli/disk/disk_alive.h"

#include <stdlib.h>
#include <string.h>

#include "cli/disk/format1.h"
#include "diskhb/slot_wire.h"
#include "host/clock.h"

enum {
	LOOK_EVERY_MS = 50,
	FORGED_PATIENCE_MS = 3000, /* for the next heartbeat of a node whose key is not known */
};

/* The newest heartbeat of each node that has not left: 1 when there is any. */
static int beats_read(struct session_disk *disk, const struct super_record *super,
		      const struct disk_layout *layout, uint64_t beats[NODES_MAX], int64_t *wait_ms,
		      uint16_t *changed, struct err *err)
{
	uint32_t bytes = (uint32_t)layout->claims_at;
	uint8_t *area = malloc(bytes);
	int rc, any = 0;

	if (!area)
		return err_set(err, RC_INTERNAL, NULL, "no memory");
	rc = session_io(disk, DISK_READ, 0, area, bytes, err);
	if (rc == 0 && disk->is_format_1)
		rc = format1_range_convert(area + SLOTS_AT, SLOTS_AT, bytes - SLOTS_AT, super,
					   layout, disk_name(disk->disk), err);
	for (uint16_t n = 1; rc == 0 && n <= layout->nodes_max; n++) {
		const struct record_want want = { .node = n, .cluster = super->head.cluster };
		struct heartbeat_record beat;
		int64_t patience_ms;
		enum record_verdict verdict = heartbeat_in(area + disk_layout_slot_at(n), &want,
							   &beat);

		/* Whoever overwrites a disk need not have its key: then only the header can be believed. */
		if ((verdict != RECORD_OK && verdict != RECORD_FORGED) || beat.state == SLOT_LEFT)
			continue;
		any = 1;
		if (beats[n - 1] && beats[n - 1] != beat.head.sequence)
			*changed = n;
		beats[n - 1] = beat.head.sequence;
		patience_ms = verdict == RECORD_FORGED
				      ? FORGED_PATIENCE_MS
				      : 2 * (int64_t)beat.interval_ms + beat.io_timeout_ms;
		if (patience_ms > *wait_ms)
			*wait_ms = patience_ms;
	}
	free(area);
	return rc ? rc : any;
}

int disk_alive_check(struct session_disk *disk, const struct super_record *super,
		     const struct disk_layout *layout, struct err *err)
{
	uint64_t beats[NODES_MAX] = { 0 };
	int64_t wait_ms = 0;
	uint16_t changed = 0;
	mono_t until;
	int any = beats_read(disk, super, layout, beats, &wait_ms, &changed, err);

	if (any <= 0)
		return any;
	if (wait_ms > SESSION_TIMEOUT_MS)
		wait_ms = SESSION_TIMEOUT_MS;
	until = mono_add_ms(clock_now(), wait_ms);
	while (changed == 0 && !mono_reached(clock_now(), until)) {
		clock_sleep_until(mono_add_ms(clock_now(), LOOK_EVERY_MS));
		any = beats_read(disk, super, layout, beats, &wait_ms, &changed, err);
		if (any < 0)
			return any;
	}
	if (changed == 0)
		return 0;
	return err_set(err, RC_CONFIG, "stop Holdfast on all nodes first",
		       "%s: node %u of cluster \"%s\" is writing heartbeats to it",
		       disk_name(disk->disk), changed, super->cluster_name);
}

int disk_stopped_check(struct session_disk *disk, const struct super_record *super,
		       const struct cluster_key *key, struct err *err)
{
	static const uint8_t no_key[CLUSTER_KEY_PRINT_BYTES];
	struct record_seal seal = { 0 };

	if (memcmp(super->key_print, no_key, sizeof no_key) != 0)
		record_seal_set(&seal, key, super->head.cluster, super->disk_index);
	for (uint16_t n = 1; n <= super->nodes_max; n++) {
		const struct record_want want = { .node = n,
						  .cluster = super->head.cluster,
						  .seal = &seal };
		uint8_t slot[SLOT_BYTES];
		struct heartbeat_record beat;
		int rc = session_io(disk, DISK_READ, disk_layout_slot_at(n), slot, sizeof slot,
				    err);

		if (rc)
			return rc;
		if (heartbeat_in(slot, &want, &beat) != RECORD_EMPTY && beat.state != SLOT_LEFT &&
		    !(beat.flags & SLOT_FLAG_LINK_TEST))
			return err_set(err, RC_CONFIG,
				       "start and stop lockd there; or say --yes if you know that "
				       "nothing does",
				       "%s: node %u of cluster \"%s\" is not known to have "
				       "stopped, and commands may still run under its locks",
				       disk_name(disk->disk), n, super->cluster_name);
	}
	return 0;
}
