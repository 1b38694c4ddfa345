/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * disk_upgrade.c - `holdfast disk upgrade`: convert lock disks of format 1 in place.
 *
 * Nothing is written until every disk is known to be unused and convertible. Then, for each disk:
 *  1. Mark the old superblock. Old programs refuse the disk from now on; new ones did before.
 *  2. Convert all records, and write the area of the views.
 *  3. Write the new superblock.
 * Each step is flushed and read back. After an interruption the same command finishes the work.
 */
#include <stdio.h>
#include <string.h>

#include "cli/common/output.h"
#include "cli/disk/cmd_disk.h"
#include "cli/disk/disk_alive.h"
#include "cli/disk/format1.h"
#include "diskhb/area.h"
#include "diskhb/key_io.h"
#include "quorum/paxos_wire.h"

/* The largest area of the views, with 64 nodes and sectors of 4096 bytes. */
constexpr uint32_t CHUNK_BYTES = NODES_MAX * 4096;

static uint8_t chunk[CHUNK_BYTES];

static int write_and_verify(struct session_disk *disk, uint64_t offset, uint32_t size,
			    struct err *err)
{
	static uint8_t found[CHUNK_BYTES];
	int rc = session_io(disk, DISK_WRITE, offset, chunk, size, err);

	if (rc == 0)
		rc = session_io(disk, DISK_FLUSH, 0, nullptr, 0, err);
	if (rc == 0)
		rc = session_io(disk, DISK_READ, offset, found, size, err);
	if (rc == 0 && memcmp(found, chunk, size) != 0)
		return err_set(err, RC_STATE,
			       "stop whatever else writes to the disk, and run this command again",
			       "%s: does not read back what was written", disk_name(disk->disk));
	return rc;
}

/* Without `write` it only finds out whether all records can be converted. */
static int records_convert(struct session_disk *disk, bool write, struct err *err)
{
	const struct hb_area *area = &disk->area;
	int rc = 0;

	for (uint64_t at = SLOTS_AT; rc == 0 && at < area->layout.doctor_at; at += CHUNK_BYTES) {
		const uint64_t left = area->layout.doctor_at - at;
		const uint32_t size = left < CHUNK_BYTES ? (uint32_t)left : CHUNK_BYTES;

		rc = session_io(disk, DISK_READ, at, chunk, size, err);
		if (rc == 0)
			rc = format1_range_convert(chunk, at, size, &area->super, &area->layout,
						   disk_name(disk->disk), err);
		if (rc == 0 && write)
			rc = write_and_verify(disk, at, size, err);
	}
	return rc;
}

/* Like `disk init`, seal the disk with this node's key and bind it to its device. */
static void super_complete(struct session_disk *disk, const struct cluster_key *key)
{
	struct super_record *super = &disk->area.super;

	record_seal_set(&disk->area.seal, key, super->head.cluster, super->disk_index);
	super->head.seal = &disk->area.seal;
	cluster_key_print(key, super->key_print);
	snprintf(super->devices[0], sizeof super->devices[0], "%s",
		 disk_facts(disk->disk)->lasting);
}

static int disk_check(struct session_disk *disk, const struct cluster_key *key, struct err *err)
{
	int rc;

	/* All disks of a cluster must end with the same key. */
	if (!disk->is_format_1)
		return area_key_take(&disk->area, disk_name(disk->disk), key, err);
	if (disk_facts(disk->disk)->is_read_only)
		return err_set(err, RC_CONFIG, "make it writable", "%s: is read-only",
			       disk_name(disk->disk));
	rc = disk_alive_check(disk, &disk->area.super, &disk->area.layout, err);
	super_complete(disk, key);
	return rc ? rc : records_convert(disk, false, err);
}

static int disk_convert(struct session_disk *disk, struct err *err)
{
	const struct hb_area *area = &disk->area;
	int rc = session_io(disk, DISK_READ, 0, chunk, SUPER_BYTES, err);

	if (rc)
		return rc;
	format1_super_mark(chunk);
	rc = write_and_verify(disk, 0, SUPER_BYTES, err);
	/* A lockd of format 1 could reserve the lock disk, and a crashed one has left it so. */
	if (rc == RC_PRIVILEGE)
		snprintf(err->next, sizeof err->next, "%s",
			 "remove the reservation of the old lockd: holdfast pr clear --register "
			 "--key 0x1 --for-real URL");
	if (rc == 0)
		rc = records_convert(disk, true, err);
	if (rc)
		return rc;
	paxos_blank_out(chunk, area->layout.views_at, area->layout.sequence_bytes, &area->super,
			&area->layout);
	rc = write_and_verify(disk, area->layout.views_at, area->layout.sequence_bytes, err);
	if (rc)
		return rc;
	memset(chunk, 0, SUPER_BYTES);
	super_out(chunk, &area->super);
	return write_and_verify(disk, 0, SUPER_BYTES, err);
}

static int disks_upgrade(struct disk_session *session, const struct cli *cli, struct err *err)
{
	struct cluster_key key = {};
	int rc = session_open(session, cli, 0, 0, err);

	session->takes_format_1 = true;
	if (rc == 0)
		rc = session_areas(session, cli, 0, 1, err);
	if (rc == 0)
		rc = cluster_key_read(nullptr, &key, err);
	for (size_t d = 0; rc == 0 && d < session->count; d++)
		rc = disk_check(&session->disks[d], &key, err);
	cluster_key_wipe(&key);
	for (size_t d = 0; rc == 0 && d < session->count; d++)
		if (session->disks[d].is_format_1)
			rc = disk_convert(&session->disks[d], err);
	return rc;
}

static void disk_print(const struct session_disk *disk, struct output *out)
{
	const struct super_record *super = &disk->area.super;
	char fingerprint[CLUSTER_KEY_PRINT_TEXT_BYTES];
	json_t *object = json_object();

	cluster_key_print_text(super->key_print, fingerprint);
	output_line(out, STYLE_GOOD, "%s: disk %u of %u of cluster \"%s\" %s format %d",
		    disk_name(disk->disk), super->disk_index, super->disks_count,
		    super->cluster_name, disk->is_format_1 ? "is upgraded to" : "already has",
		    RECORD_VERSION);
	if (disk->is_format_1 && area_has_key(&disk->area))
		output_line(out, STYLE_FAINT,
			    "sealed with the key of %s, fingerprint %s: every node needs that file",
			    cluster_key_path(), fingerprint);
	object_put_text(out, object, "kind", "disk");
	object_put_text(out, object, "disk", disk_name(disk->disk));
	object_put_text(out, object, "cluster", super->cluster_name);
	object_put_integer(out, object, "index", super->disk_index);
	object_put_integer(out, object, "disks", super->disks_count);
	object_put_integer(out, object, "format", RECORD_VERSION);
	object_put_boolean(out, object, "upgraded", disk->is_format_1);
	object_put_text(out, object, "key", area_has_key(&disk->area) ? fingerprint : nullptr);
	output_object(out, object);
}

int disk_upgrade_command(struct cli *cli)
{
	struct disk_session session;
	struct output out;
	struct err err = {};
	int status;

	if (cli->args_count < 1 || cli->args_count > DISKS_MAX)
		return cli_usage(cli, "give one to three disks");
	if (disks_upgrade(&session, cli, &err) != 0) {
		status = cli_fail(cli, &err);
	} else {
		output_init(&out, cli);
		for (size_t d = 0; d < session.count; d++)
			disk_print(&session.disks[d], &out);
		status = output_finish(&out, cli, CLI_EXIT_OK);
	}
	session_close(&session);
	return status;
}
