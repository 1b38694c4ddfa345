/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * disk_rebind.c - `holdfast disk rebind`: accept that a cluster's disk has moved to another device.
 *
 * A superblock names the device that it was made on, so that a byte copy is not taken for the disk: two
 * nodes on two copies would both win every lock (S12). Where the copy has replaced the disk, this command says
 * so. It cannot know whether the other one is still in use; the human does.
 *
 * One disk may have several identifiers: a file on one node is a LUN on another. Given several
 * URLs, the command keeps all their identifiers. It checks that a write through the first URL is
 * visible through the others.
 */
#include <stdlib.h>
#include <string.h>

#include "cli/common/ask.h"
#include "cli/common/output.h"
#include "cli/disk/cmd_disk.h"
#include "cli/disk/disk_alive.h"
#include "diskhb/area.h"
#include "host/machine.h"

static_assert((int)DEVICE_NAMES == (int)DISKS_MAX, "a name for each path that a session can have");
static_assert((int)DEVICE_NAME_BYTES == (int)DISK_ID_BYTES, "one length");

struct rebind {
	struct cli *cli;
	struct disk_session session;
	struct super_record super; /* as it is to be */
	uint8_t before[SUPER_BYTES], after[SUPER_BYTES];
};

static const char *name_of(const struct rebind *rebind, size_t d)
{
	return disk_name(rebind->session.disks[d].disk);
}

/* ---- what is there ---- */

static int paths_open(struct rebind *rebind, struct err *err)
{
	struct disk_session *session = &rebind->session;
	const struct cli *cli = rebind->cli;
	int rc = session_open(session, cli, 0, 0, err);

	session->takes_copies = 1;
	for (size_t d = 0; rc == 0 && d < session->count; d++) {
		rc = session_area(session, d, cli->args[d], 0, err);
		if (rc == 0 && disk_facts(session->disks[d].disk)->is_read_only)
			rc = err_set(err, RC_CONFIG, "make it writable", "%s: is read-only",
				     name_of(rebind, d));
		if (rc == 0 && memcmp(session->disks[d].area.block, session->disks[0].area.block,
				      RECORD_BYTES) != 0)
			rc = err_set(err, RC_CONFIG, "name the paths of one disk",
				     "%s and %s are two disks", name_of(rebind, 0),
				     name_of(rebind, d));
	}
	return rc;
}

static void super_make(struct rebind *rebind)
{
	const struct disk_session *session = &rebind->session;
	struct super_record *super = &rebind->super;
	int is_nameless = 0;

	*super = session->disks[0].area.super;
	memset(super->devices, 0, sizeof super->devices);
	for (size_t d = 0; d < session->count; d++) {
		const char *device = disk_facts(session->disks[d].disk)->lasting;

		snprintf(super->devices[d], sizeof super->devices[d], "%s", device);
		is_nameless |= !device[0];
	}
	/* A path on which it has no name could be refused by nothing else. */
	if (is_nameless)
		memset(super->devices, 0, sizeof super->devices);
}

static int is_needed(const struct rebind *rebind)
{
	return memcmp(rebind->super.devices, rebind->session.disks[0].area.super.devices,
		      sizeof rebind->super.devices) != 0;
}

/* ---- asking ---- */

/* 0: go on. */
static int confirm(struct rebind *rebind)
{
	const struct super_record *super = &rebind->session.disks[0].area.super;
	char prompt[640], line[CLUSTER_NAME_BYTES + 2];

	if (rebind->cli->yes)
		return 0;
	if (!ask_is_possible())
		return cli_usage(
			rebind->cli,
			"this is for a disk that was replaced, and there is no terminal to ask "
			"on; give --yes if it was");
	snprintf(prompt, sizeof prompt,
		 "%s bears what was prepared on device %s.\n"
		 "If any node still uses that one, two nodes will hold the same locks.\n"
		 "Type the name of the cluster, %s, to go on: ",
		 name_of(rebind, 0), super->devices[0][0] ? super->devices[0] : "(not known)",
		 super->cluster_name);
	if (ask_line(prompt, line, sizeof line) && strcmp(line, super->cluster_name) == 0)
		return 0;
	cli_warn(rebind->cli, "not confirmed; nothing was done");
	return CLI_EXIT_NOT;
}

/* ---- writing ---- */

static int super_write(struct rebind *rebind, uint8_t *block, struct err *err)
{
	struct session_disk *disk = &rebind->session.disks[0];
	int rc = session_io(disk, DISK_WRITE, 0, block, SUPER_BYTES, err);

	return rc ? rc : session_io(disk, DISK_FLUSH, 0, NULL, 0, err);
}

/* Through each path, or it is as it was. */
static int rebind_write(struct rebind *rebind, struct err *err)
{
	struct disk_session *session = &rebind->session;
	uint8_t found[SUPER_BYTES];
	int rc = session_io(&session->disks[0], DISK_READ, 0, rebind->before, SUPER_BYTES, err);

	if (rc)
		return rc;
	/* Another disk from now on than the one that it was copied from. */
	machine_random(rebind->super.disk_uuid, sizeof rebind->super.disk_uuid);
	rebind->super.head.seal = &session->disks[0].area.seal;
	super_out(rebind->after, &rebind->super);
	rc = super_write(rebind, rebind->after, err);
	for (size_t d = 0; rc == 0 && d < session->count; d++) {
		rc = session_io(&session->disks[d], DISK_READ, 0, found, SUPER_BYTES, err);
		if (rc == 0 && memcmp(found, rebind->after, SUPER_BYTES) != 0)
			rc = err_set(
				err, RC_STATE, "name the paths of one disk",
				"%s does not show what was written by %s: they are two disks, or "
				"copies",
				name_of(rebind, d), name_of(rebind, 0));
	}
	if (rc) {
		struct err again;

		/* Why it failed is told, not this. */
		(void)super_write(rebind, rebind->before, &again);
	}
	return rc;
}

static void result_print(const struct rebind *rebind, struct output *out, int is_done)
{
	const struct super_record *super = &rebind->super;
	json_t *object = json_object();

	output_line(out, super->devices[0][0] ? STYLE_GOOD : STYLE_BAD,
		    "%s: disk %u of %u of cluster \"%s\" %s device %s", name_of(rebind, 0),
		    super->disk_index, super->disks_count, super->cluster_name,
		    is_done ? "now belongs on" : "belongs here already, on",
		    super->devices[0][0] ? super->devices[0]
					 : "any: this one has no name, a copy is not told from it");
	object_put_text(out, object, "kind", "disk");
	object_put_text(out, object, "disk", name_of(rebind, 0));
	object_put_text(out, object, "cluster", super->cluster_name);
	object_put_integer(out, object, "index", super->disk_index);
	object_put_text(out, object, "prepared_on",
			super->devices[0][0] ? super->devices[0] : NULL);
	output_object(out, object);
}

int disk_rebind_command(struct cli *cli)
{
	struct rebind rebind = { .cli = cli };
	const struct hb_area *area = &rebind.session.disks[0].area;
	struct output out;
	struct err err = { 0 };
	int rc, status = 0, is_done = 0;

	if (cli->args_count < 1 || cli->args_count > DEVICE_NAMES)
		return cli_usage(cli, "give one disk, by one to three of its paths");
	rc = paths_open(&rebind, &err);
	if (rc == 0)
		super_make(&rebind);
	if (rc == 0 && is_needed(&rebind)) {
		rc = disk_alive_check(&rebind.session.disks[0], &area->super, &area->layout, &err);
		status = rc ? 0 : confirm(&rebind);
		if (rc == 0 && status == 0)
			rc = rebind_write(&rebind, &err);
		is_done = 1;
	}
	if (rc == 0 && status == 0) {
		output_init(&out, cli);
		result_print(&rebind, &out, is_done);
		status = output_finish(&out, cli, CLI_EXIT_OK);
	}
	session_close(&rebind.session);
	return rc ? cli_fail(cli, &err) : status;
}
