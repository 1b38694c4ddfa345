/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * disk_init.c - `holdfast disk init`: prepare the disks of a cluster.
 *
 * All disks are looked at before the first one is written. The old superblock is cleared first and
 * the new one is written last, each with a flush. So an interrupted init leaves no superblock.
 */
#include "cli/disk/disk_init.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cli/common/options.h"
#include "cli/common/output.h"
#include "cli/disk/cmd_disk.h"
#include "cli/disk/disk_alive.h"
#include "cli/disk/disk_probe.h"
#include "diskhb/area.h"
#include "diskhb/key_io.h"
#include "host/machine.h"
#include "quorum/paxos_wire.h"

enum {
	/* What a foreign signature may reach into, at both ends; cleared when --force was given. */
	SIGNATURE_HEAD_BYTES = 2 << 20,
	SIGNATURE_TAIL_BYTES = 1 << 20,
	CHUNK_BYTES = 1 << 18,
};

static struct {
	const char *name, *force;
	int vouched;
	unsigned nodes, locks, sector;
} given = { .nodes = NODES_DEFAULT, .locks = LOCKS_DEFAULT };

const struct option_row disk_init_options[] = {
	{ "name", 0, "CLUSTER", "name of the cluster", .text = &given.name },
	{ "nodes", 0, "N", "slots for nodes, 2 to 64", .number = &given.nodes, .least = 2,
	  .most = NODES_MAX },
	{ "locks", 0, "N", "room for named locks, 1 to 1024", .number = &given.locks, .least = 1,
	  .most = 1024 },
	{ "force", 0, "NAME",
	  "overwrite the disk if it holds this: \"ext4\", \"gpt\", or a cluster's name",
	  .text = &given.force },
	{ "sector", 0, "BYTES",
	  "sectors of a plain file: 512 (default) or 4096; a device knows its own",
	  .number = &given.sector, .least = 512, .most = 4096 },
	{ "yes", 'y', NULL,
	  "confirm that nothing runs on nodes of the old cluster that did not stop cleanly",
	  .flag = &given.vouched },
	{ .rows = options_timeout },
	{ .rows = options_output },
	{ 0 },
};

struct init {
	struct cli *cli;
	struct disk_session session;
	struct disk_probe probes[DISKS_MAX];
	struct super_record supers[DISKS_MAX];
	struct record_seal seals[DISKS_MAX];
	struct disk_layout layout;
	uint64_t cluster;
	int is_preview;
};

/* ---- may it be overwritten? ---- */

/* Is `name` one of the names of --force, which are separated by commas? */
static int is_forced(const char *force, const char *name)
{
	while (force && *force) {
		size_t length = strcspn(force, ",");

		if (strlen(name) == length && strncmp(force, name, length) == 0)
			return 1;
		force += length + (force[length] == ',');
	}
	return 0;
}

static int disk_check(struct init *init, size_t d, const struct cluster_key *key, struct err *err)
{
	struct session_disk *disk = &init->session.disks[d];
	const struct disk_facts *facts = disk_facts(disk->disk);
	struct disk_probe *probe = &init->probes[d];
	char next[128];
	int rc;

	if (facts->is_read_only)
		return err_set(err, RC_CONFIG, "make it writable", "%s: is read-only",
			       disk_name(disk->disk));
	if (disk_layout_set(&init->layout, facts->sector_bytes, init->supers[d].nodes_max,
			    init->supers[d].locks_max))
		return err_set(err, RC_CONFIG, NULL, "%s: has sectors of %u bytes, not 512 or 4096",
			       disk_name(disk->disk), facts->sector_bytes);
	if (facts->sectors * facts->sector_bytes < init->layout.end)
		return err_set(err, RC_CONFIG, "use a larger disk, or fewer --nodes or --locks",
			       "%s: has %" PRIu64 " bytes, %u nodes and %u locks need %" PRIu64,
			       disk_name(disk->disk), facts->sectors * facts->sector_bytes,
			       init->layout.nodes_max, init->layout.locks_max, init->layout.end);
	rc = disk_probe(disk, init->layout.end, probe, err);
	if (rc)
		return rc;
	if (probe->is_empty)
		return 0;
	snprintf(next, sizeof next, "to overwrite it, say --force %s", probe->name);
	if (!is_forced(given.force, probe->name))
		return err_set(err, RC_CONFIG, next, "%s: holds %s", disk_name(disk->disk),
			       probe->text);
	if (!probe->is_ours)
		return 0;
	rc = disk_alive_check(disk, &probe->super, &probe->layout, err);
	return rc || given.vouched ? rc : disk_stopped_check(disk, &probe->super, key, err);
}

/* ---- writing ---- */

/* Write what a new disk holds there, the superblock aside, and flush. */
static int blank_write(struct init *init, size_t d, uint64_t from, uint64_t to, struct err *err)
{
	static uint8_t blank[CHUNK_BYTES];
	struct session_disk *disk = &init->session.disks[d];
	int rc = 0;

	for (; rc == 0 && from < to; from += CHUNK_BYTES) {
		uint32_t bytes = to - from < CHUNK_BYTES ? (uint32_t)(to - from) : CHUNK_BYTES;

		paxos_blank_out(blank, from, bytes, &init->supers[d], &init->layout);
		rc = session_io(disk, DISK_WRITE, from, blank, bytes, err);
	}
	return rc ? rc : session_io(disk, DISK_FLUSH, 0, NULL, 0, err);
}

static int areas_clear(struct init *init, size_t d, struct err *err)
{
	const struct disk_facts *facts = disk_facts(init->session.disks[d].disk);
	uint64_t size = facts->sectors * facts->sector_bytes, end = init->layout.end;
	int rc, forced = !init->probes[d].is_empty;

	if (forced && end < SIGNATURE_HEAD_BYTES)
		end = size < SIGNATURE_HEAD_BYTES ? size : SIGNATURE_HEAD_BYTES;
	rc = blank_write(init, d, SUPER_BYTES, end, err);
	if (rc == 0 && forced && size > end + SIGNATURE_TAIL_BYTES)
		rc = blank_write(init, d, size - SIGNATURE_TAIL_BYTES, size, err);
	return rc;
}

/* What was written is what is there: read it from the device, up to its end. */
static int disk_verify(struct init *init, size_t d, uint64_t from, struct err *err)
{
	static uint8_t wanted[CHUNK_BYTES], found[CHUNK_BYTES];
	struct session_disk *disk = &init->session.disks[d];
	int rc = 0;

	for (; rc == 0 && from < init->layout.end; from += CHUNK_BYTES) {
		uint64_t left = init->layout.end - from;
		uint32_t bytes = left < CHUNK_BYTES ? (uint32_t)left : CHUNK_BYTES;

		paxos_blank_out(wanted, from, bytes, &init->supers[d], &init->layout);
		if (from == 0)
			super_out(wanted, &init->supers[d]);
		rc = session_io(disk, DISK_READ, from, found, bytes, err);
		if (rc == 0 && memcmp(found, wanted, bytes) != 0)
			rc = err_set(err, RC_STATE, "somebody else writes to it, or it is broken",
				     "%s: reads back other than it was written",
				     disk_name(disk->disk));
	}
	return rc;
}

static int disk_write(struct init *init, size_t d, struct err *err)
{
	struct session_disk *disk = &init->session.disks[d];
	uint8_t super[SUPER_BYTES] = { 0 };
	int rc;

	disk_layout_set(&init->layout, init->supers[d].sector_bytes, init->supers[d].nodes_max,
			init->supers[d].locks_max);
	rc = blank_write(init, d, 0, SUPER_BYTES, err);
	if (rc == 0)
		rc = areas_clear(init, d, err);
	super_out(super, &init->supers[d]);
	if (rc == 0)
		rc = session_io(disk, DISK_WRITE, 0, super, SUPER_BYTES, err);
	if (rc == 0)
		rc = session_io(disk, DISK_FLUSH, 0, NULL, 0, err);
	return rc ? rc : disk_verify(init, d, 0, err);
}

/* ---- the command ---- */

static void supers_fill(struct init *init, const struct cluster_key *key)
{
	char host[NODE_NAME_BYTES] = "";

	machine_name(host, sizeof host);
	do {
		machine_random(&init->cluster, sizeof init->cluster);
	} while (init->cluster == 0);
	for (size_t d = 0; d < init->session.count; d++) {
		struct super_record *super = &init->supers[d];

		super->head.cluster = init->cluster;
		super->head.seal = &init->seals[d];
		record_seal_set(&init->seals[d], key, init->cluster, (uint8_t)(d + 1));
		cluster_key_print(key, super->key_print);
		snprintf(super->cluster_name, sizeof super->cluster_name, "%s", given.name);
		machine_random(super->disk_uuid, sizeof super->disk_uuid);
		super->disk_index = (uint8_t)(d + 1);
		super->disks_count = (uint8_t)init->session.count;
		super->nodes_max = (uint16_t)given.nodes;
		super->locks_max = (uint16_t)given.locks;
		super->sector_bytes = disk_facts(init->session.disks[d].disk)->sector_bytes;
		super->claim_window_ms = CLAIM_WINDOW_DEFAULT_MS;
		super->created_s = (uint64_t)time(NULL);
		memcpy(super->devices[0], disk_facts(init->session.disks[d].disk)->lasting,
		       sizeof super->devices[0]);
		memcpy(super->created_by, host, sizeof super->created_by);
	}
}

static void result_print(struct init *init, struct output *out)
{
	char print[CLUSTER_KEY_PRINT_TEXT_BYTES];

	cluster_key_print_text(init->supers[0].key_print, print);
	for (size_t d = 0; d < init->session.count; d++) {
		const struct super_record *super = &init->supers[d];
		const char *name = disk_name(init->session.disks[d].disk);
		json_t *object = json_object();
		char id[20];

		snprintf(id, sizeof id, "%016" PRIx64, init->cluster);
		output_line(out, STYLE_GOOD,
			    "%s: disk %u of %u of cluster \"%s\" (%s), %u nodes, %u locks, "
			    "sectors of %u bytes",
			    name, super->disk_index, super->disks_count, super->cluster_name, id,
			    super->nodes_max, super->locks_max, super->sector_bytes);
		object_put_text(out, object, "kind", "disk");
		object_put_text(out, object, "disk", name);
		object_put_integer(out, object, "index", super->disk_index);
		object_put_integer(out, object, "disks", super->disks_count);
		object_put_text(out, object, "cluster", super->cluster_name);
		object_put_text(out, object, "cluster_id", id);
		object_put_integer(out, object, "nodes", super->nodes_max);
		object_put_integer(out, object, "locks", super->locks_max);
		object_put_integer(out, object, "sector_bytes", super->sector_bytes);
		object_put_text(out, object, "key", init->seals[d].is_keyed ? print : NULL);
		object_put_text(out, object, "overwritten",
				init->probes[d].is_empty ? NULL : init->probes[d].name);
		output_object(out, object);
	}
	if (init->seals[0].is_keyed)
		output_line(out, STYLE_FAINT,
			    "sealed with the key of %s, fingerprint %s: every node needs that file",
			    cluster_key_path(), print);
	else
		output_line(out, STYLE_BAD,
			    "WARNING: cluster \"%s\" " CLUSTER_KEY_NONE "; " CLUSTER_KEY_NONE_NEXT,
			    given.name);
}

static int init_run(struct init *init, struct err *err)
{
	struct cluster_key key = { 0 };
	int rc = session_open(&init->session, init->cli, 0, given.sector, err);

	if (rc == 0 && (!init->is_preview || access(cluster_key_path(), F_OK) == 0))
		rc = cluster_key_read(NULL, &key, err);
	if (rc)
		return rc;
	supers_fill(init, &key);
	for (size_t d = 0; rc == 0 && d < init->session.count; d++)
		rc = disk_check(init, d, &key, err);
	cluster_key_wipe(&key);
	for (size_t d = 0; rc == 0 && !init->is_preview && d < init->session.count; d++) {
		init->supers[d].head.sequence = init->probes[d].is_ours
							? init->probes[d].super.head.sequence + 1
							: 1;
		rc = disk_write(init, d, err);
		/* From the first write on it is no mere matter of configuration. */
		if (rc == RC_CONFIG)
			rc = err->rc = RC_STATE;
	}
	return rc;
}

int disk_init_command(struct cli *cli)
{
	char name[CLUSTER_NAME_BYTES] = "";
	struct init init = { .cli = cli };
	struct output out;
	struct err err = { 0 };
	int rc;

	if (!given.name)
		return cli_usage(cli, "--name: the cluster needs a name");
	snprintf(name, sizeof name, "%s", given.name);
	if (strlen(given.name) >= sizeof name || !record_name_ok(name, sizeof name))
		return cli_usage(cli,
				 "--name %s: expected up to %d letters, digits, `.`, `-` and `_`",
				 given.name, CLUSTER_NAME_BYTES - 1);
	if (cli->args_count < 1 || cli->args_count > DISKS_MAX)
		return cli_usage(cli, "give one to three disks");
	if (given.sector && given.sector != 512 && given.sector != 4096)
		return cli_usage(cli, "--sector %u: expected 512 or 4096", given.sector);
	rc = init_run(&init, &err);
	if (rc) {
		session_close(&init.session);
		return cli_fail(cli, &err);
	}
	output_init(&out, cli);
	result_print(&init, &out);
	session_close(&init.session);
	return output_finish(&out, cli, CLI_EXIT_OK);
}

/* ---- for a cluster ---- */

/* A former cluster may have had the same name and key. Its views tell it from a run that was interrupted. */
static int are_prepared(struct init *init, const struct disk_wish *wish)
{
	struct err err;
	int is_so = session_open_areas(&init->session, init->cli, 1, 0, &err) == 0;

	for (size_t d = 0; is_so && d < wish->count; d++) {
		const struct hb_area *area = &init->session.disks[d].area;

		init->supers[d] = area->super;
		init->supers[d].head.seal = &area->seal;
		init->layout = area->layout;
		is_so = area_has_key(area) &&
			strcmp(area->super.cluster_name, wish->cluster) == 0 &&
			(wish->may_have_views ||
			 disk_verify(init, d, area->layout.views_at, &err) == 0);
	}
	session_close(&init->session);
	return is_so;
}

int disks_prepare(const struct disk_wish *wish, struct err *err)
{
	struct cli disks = { .args = (char *const *)wish->urls, .args_count = wish->count };
	struct init init = { .cli = &disks };
	int rc;

	if (are_prepared(&init, wish))
		return 0;
	init = (struct init){ .cli = &disks, .is_preview = wish->is_preview };
	given.name = wish->cluster;
	given.force = wish->force;
	given.vouched = wish->is_vouched;
	rc = init_run(&init, err);
	session_close(&init.session);
	return rc ? rc : 1;
}
