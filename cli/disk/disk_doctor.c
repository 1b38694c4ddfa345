/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * disk_doctor.c - `holdfast disk doctor`: is this a disk that a cluster can rest on? See doctor.h.
 *
 * Each path is opened separately. So a path that fails does not hide the faults of the others.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cli/common/options.h"
#include "cli/disk/cmd_disk.h"
#include "cli/disk/doctor.h"
#include "diskhb/area.h"
#include "diskhb/key_io.h"
#include "host/clock.h"
#include "host/disk/iscsi_url.h"
#include "host/machine.h"

enum { TIMEOUT_DEFAULT_MS = 60000 };

const char *doctor_name(const struct doctor_disk *disk)
{
	if (disk->disk)
		return disk_name(disk->disk->disk);
	return disk->shown[0] ? disk->shown : disk->url;
}

int64_t doctor_request_ms(const struct doctor *doctor)
{
	int64_t left_ms = mono_left_ms(clock_now(), doctor->until);

	return left_ms < 1 ? 1 : left_ms < SESSION_TIMEOUT_MS ? left_ms : SESSION_TIMEOUT_MS;
}

static void disk_turn_to(struct doctor *doctor, struct doctor_disk *disk)
{
	doctor->at_hand = disk;
	report_about(&doctor->report, doctor_name(disk), &disk->level);
}

/* ---- opening ---- */

/* A disk that nobody has prepared yet may be examined too. */
static int is_unprepared(struct session_disk *disk)
{
	uint8_t block[SUPER_BYTES];
	struct super_record super;
	struct disk_layout layout;
	struct err err;
	enum record_verdict verdict;

	if (disk_facts(disk->disk)->sectors * disk_facts(disk->disk)->sector_bytes < sizeof block ||
	    session_io(disk, DISK_READ, 0, block, sizeof block, &err) != 0)
		return 0;
	verdict = super_in(block, &super, &layout);
	return verdict == RECORD_EMPTY || verdict == RECORD_FOREIGN;
}

static void disk_open_tell(struct doctor *doctor, struct doctor_disk *disk, struct err *open_err,
			   struct err *area_err)
{
	const struct super_record *super = &disk->session.disks[0].area.super;
	json_t *members = json_object();

	disk_turn_to(doctor, disk);
	if (!disk->disk) {
		report_err(&doctor->report, "open", REPORT_UNFIT, open_err);
	} else if (disk->has_area) {
		object_put_text(&doctor->report.out, members, "cluster", super->cluster_name);
		object_put_integer(&doctor->report.out, members, "index", super->disk_index);
		object_put_integer(&doctor->report.out, members, "disks", super->disks_count);
		report_find(&doctor->report, "superblock", REPORT_GOOD, members, NULL,
			    "disk %u of %u of cluster \"%s\", for %u nodes", super->disk_index,
			    super->disks_count, super->cluster_name, super->nodes_max);
		return;
	} else if (disk->guarded_for[0]) {
		report_find(&doctor->report, "superblock", REPORT_NOTE, NULL, NULL,
			    "a data disk of lock %s; it must not become a lock disk",
			    disk->guarded_for);
	} else if (is_unprepared(disk->disk)) {
		report_find(&doctor->report, "superblock", REPORT_NOTE, NULL,
			    "if it holds no data, holdfast disk init makes it a lock disk",
			    "not a disk of Holdfast yet");
	} else {
		report_err(&doctor->report, "superblock", REPORT_UNFIT, area_err);
	}
	json_decref(members);
}

/* 0 when path and superblock are there; the reasons otherwise. */
static void disk_begin(struct doctor *doctor, struct doctor_disk *disk, struct err *open_err,
		       struct err *area_err)
{
	report_progress(&doctor->report, "opening %s", doctor_name(disk));
	disk->is_begun = 1;
	doctor->one = *doctor->cli;
	doctor->one.args = (char *const *)&disk->url;
	doctor->one.args_count = 1;
	if (session_open(&disk->session, &doctor->one, 0, 0, open_err) != 0)
		return;
	disk->disk = &disk->session.disks[0];
	disk->session.timeout_ms = doctor_request_ms(doctor);
	disk->has_area = session_area(&disk->session, 0, disk->url, 0, area_err) == 0;
	/* Of a file it may have been opened anew, with other sectors. */
	if (!disk->session.disks[0].disk) {
		*open_err = *area_err;
		disk->disk = NULL;
	}
}

/* ---- all disks together ---- */

/* Is an earlier path one to the same unit? Names say nothing about that. */
static void relations_tell(struct doctor *doctor, struct doctor_disk *disk)
{
	const struct disk_known known = { doctor_name(disk), disk_facts(disk->disk->disk) };

	for (struct doctor_disk *other = doctor->disks; other < disk; other++) {
		struct disk_known before;

		if (!other->disk)
			continue;
		before = (struct disk_known){ doctor_name(other), disk_facts(other->disk->disk) };
		switch (disk_relation(&before, &known)) {
		case DISKS_DISTINCT:
			continue;
		case DISKS_SAME_UNIT:
			disk->is_other_path = 1;
			report_find(&doctor->report, "identity", REPORT_NOTE, NULL,
				    "as disks of a cluster they count as one; name each once",
				    "another path to %s", before.name);
			return;
		case DISKS_CONTRADICT:
			report_find(&doctor->report, "identity", REPORT_UNFIT, NULL,
				    "give each logical unit an identity of its own on the target",
				    "%s is another disk, and both call themselves %s", before.name,
				    known.facts->id);
			return;
		}
	}
}

static void set_tell(struct doctor *doctor)
{
	const struct hb_area *areas[DOCTOR_DISKS_MAX];
	const char *names[DOCTOR_DISKS_MAX];
	size_t count = 0;
	struct err err;

	for (size_t i = 0; i < doctor->count; i++) {
		struct doctor_disk *disk = &doctor->disks[i];

		if (!disk->has_area || disk->is_other_path)
			continue;
		areas[count] = &disk->disk->area;
		names[count++] = doctor_name(disk);
	}
	if (count == 0)
		return;
	if (area_set_check(areas, names, count, 1, &err) != 0)
		report_err(&doctor->report, "cluster", REPORT_UNFIT, &err);
	else if (count < areas[0]->super.disks_count)
		report_find(&doctor->report, "cluster", REPORT_DOUBT, NULL, "name all of them",
			    "cluster \"%s\" has %u disks, %zu could be examined",
			    areas[0]->super.cluster_name, areas[0]->super.disks_count, count);
	else
		report_find(&doctor->report, "cluster", REPORT_GOOD, NULL, NULL,
			    "%s of cluster \"%s\"%s",
			    count == 1	 ? "the disk"
			    : count == 2 ? "both disks"
					 : "all three disks",
			    areas[0]->super.cluster_name,
			    count == 2 ? "; two disks survive the loss of neither" : "");
	if (!area_has_key(areas[0]))
		report_find(&doctor->report, "key", REPORT_NOTE, NULL, CLUSTER_KEY_NONE_NEXT,
			    "cluster \"%s\" " CLUSTER_KEY_NONE, areas[0]->super.cluster_name);
}

/* What all latencies are compared with, before the first of them. */
static void times_tell(struct doctor *doctor)
{
	const struct doctor_times *times = &doctor->times;
	json_t *object = json_object();

	output_line(&doctor->report.out, STYLE_FAINT,
		    "Timeouts (%s): interval %" PRId64 ", request %" PRId64 ", lease %" PRId64
		    ", member %" PRId64 " ms",
		    times->source, times->interval_ms, times->io_timeout_ms, times->lease_ms,
		    times->member_timeout_ms);
	object_put_text(&doctor->report.out, object, "kind", "timeouts");
	object_put_text(&doctor->report.out, object, "source", times->source);
	object_put_integer(&doctor->report.out, object, "interval_ms", times->interval_ms);
	object_put_integer(&doctor->report.out, object, "io_timeout_ms", times->io_timeout_ms);
	object_put_integer(&doctor->report.out, object, "lease_ms", times->lease_ms);
	object_put_integer(&doctor->report.out, object, "member_timeout_ms",
			   times->member_timeout_ms);
	output_object(&doctor->report.out, object);
}

/* ---- the command ---- */

static void disk_examine(struct doctor *doctor, size_t i)
{
	struct doctor_disk *disk = &doctor->disks[i];
	mono_t now = clock_now();
	/* What is left is for this disk and those that follow, and a share for the nodes. */
	int64_t share_ms = mono_left_ms(now, doctor->until) / (int64_t)(doctor->count - i + 1);

	disk_turn_to(doctor, disk);
	disk->session.timeout_ms = doctor_request_ms(doctor);
	relations_tell(doctor, disk);
	doctor_device(doctor, disk_facts(disk->disk->disk));
	doctor_cache(doctor);
	doctor_latency(doctor, mono_add_ms(now, share_ms));
	doctor_pr(doctor);
	if (disk->has_area)
		doctor_others(doctor);
}

static void disks_examine(struct doctor *doctor)
{
	struct err open_errs[DOCTOR_DISKS_MAX] = { 0 }, area_errs[DOCTOR_DISKS_MAX] = { 0 };
	struct err node_err = { 0 };
	uint16_t from_lockd;

	for (size_t i = 0; i < doctor->count; i++)
		disk_begin(doctor, &doctor->disks[i], &open_errs[i], &area_errs[i]);
	doctor_times_find(doctor);
	from_lockd = doctor_lockd_ask(doctor);
	if (doctor_node_find(doctor, from_lockd, &node_err) != 0)
		doctor->node = 0;
	times_tell(doctor);
	for (size_t i = 0; i < doctor->count; i++) {
		output_line(&doctor->report.out, STYLE_HEADING, "%s",
			    doctor_name(&doctor->disks[i]));
		output_begin(&doctor->report.out, NULL, 3);
		disk_open_tell(doctor, &doctor->disks[i], &open_errs[i], &area_errs[i]);
		if (doctor->disks[i].disk)
			disk_examine(doctor, i);
		output_end(&doctor->report.out);
		fflush(stdout);
	}
	doctor->at_hand = NULL;
	report_about(&doctor->report, NULL, NULL);
	output_line(&doctor->report.out, STYLE_HEADING, "The cluster");
	output_begin(&doctor->report.out, NULL, 3);
	set_tell(doctor);
	if (node_err.rc)
		report_err(&doctor->report, "node", REPORT_DOUBT, &node_err);
	doctor_lockd_probe(doctor);
	output_end(&doctor->report.out);
}

static void disks_check_quickly(struct doctor *doctor)
{
	for (size_t i = 0; i < doctor->count; i++) {
		disk_turn_to(doctor, &doctor->disks[i]);
		output_line(&doctor->report.out, STYLE_HEADING, "%s",
			    doctor_name(&doctor->disks[i]));
		output_begin(&doctor->report.out, nullptr, 3);
		doctor_quick(doctor);
		output_end(&doctor->report.out);
	}
}

static unsigned given_node; /* 0: find out */
static const char *given_use;

const struct option_row disk_doctor_options[] = {
	{ "node", 0, "N", "the number of this node", .number = &given_node, .least = 1,
	  .most = NODES_MAX },
	{ "as", 0, "lock|data", "only the quick checks of create and apply, for such a disk",
	  .text = &given_use, .words = "lock|data" },
	{ .rows = options_timeout },
	{ .rows = options_output },
	{ 0 },
};

int disk_doctor_command(struct cli *cli)
{
	struct doctor *doctor;
	int status;

	if (cli->args_count < 1 || cli->args_count > DOCTOR_DISKS_MAX)
		return cli_usage(cli, "give one to %d disks", DOCTOR_DISKS_MAX);
	doctor = calloc(1, sizeof *doctor);
	if (!doctor)
		abort();
	doctor->cli = cli;
	doctor->wanted_node = given_node;
	doctor->use = DISK_USE_ANY;
	if (given_use)
		doctor->use = strcmp(given_use, "lock") == 0 ? DISK_USE_LOCK : DISK_USE_DATA;
	doctor->count = cli->args_count;
	doctor->until = mono_add_ms(clock_now(),
				    cli->timeout_ms ? cli->timeout_ms : TIMEOUT_DEFAULT_MS);
	machine_random(&doctor->nonce, sizeof doctor->nonce);
	for (size_t i = 0; i < doctor->count; i++) {
		struct doctor_disk *disk = &doctor->disks[i];

		disk->url = cli->args[i];
		if (iscsi_url_is(disk->url))
			iscsi_url_show(disk->url, disk->shown, sizeof disk->shown);
	}
	report_begin(&doctor->report, cli);
	if (doctor->use == DISK_USE_ANY)
		disks_examine(doctor);
	else
		disks_check_quickly(doctor);
	output_line(&doctor->report.out, STYLE_HEADING, "Verdict");
	for (size_t i = 0; i < doctor->count; i++)
		report_verdict(&doctor->report, doctor_name(&doctor->disks[i]),
			       doctor->disks[i].level);
	report_verdict(&doctor->report, NULL, doctor->report.level);
	status = output_finish(&doctor->report.out, cli,
			       doctor->report.level == REPORT_UNFIT ? CLI_EXIT_NOT : CLI_EXIT_OK);
	for (size_t i = 0; i < doctor->count; i++)
		if (doctor->disks[i].is_begun)
			session_close(&doctor->disks[i].session);
	free(doctor);
	return status;
}
