/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * doctor_pr.c - what a disk can do with reservations; see doctor.h.
 *
 * It only asks, and changes nothing on the unit (reservations/pr_ability_io.h).
 */
#include <unistd.h>

#include <string.h>

#include "cli/disk/doctor.h"
#include "diskhb/write_order.h"
#include "host/multipath.h"
#include "host/nexus.h"
#include "reservations/pr_ability_io.h"
#include "reservations/pr_flaws_io.h"

/* One number more than the session that read the mode pages, which may not be gone yet. */
static uint8_t nexus_of_ability(void)
{
	return (uint8_t)(NEXUS_DOCTOR + (getpid() + 1) % NEXUS_DOCTOR_COUNT);
}

static void ability_tell(struct doctor *doctor, const struct pr_ability *ability)
{
	const struct pr_capabilities *can = &ability->capabilities;
	json_t *members = json_object();
	const char *lacks = ability->lacks[0] ? ability->lacks : "none";
	const int forgets = ability->has_capabilities && !can->persists;
	const int is_read = !strstr(lacks, "READ KEYS") && !strstr(lacks, "READ RESERVATION");
	char state[64] = "its keys cannot be read";

	object_put_boolean(&doctor->report.out, members, "scsi", 1);
	object_put_text(&doctor->report.out, members, "lacks", lacks);
	if (is_read) {
		object_put_integer(&doctor->report.out, members, "keys", ability->keys_count);
		object_put_boolean(&doctor->report.out, members, "held", ability->is_held);
		snprintf(state, sizeof state, "%u keys registered, %s", ability->keys_count,
			 ability->is_held ? "reserved" : "not reserved");
	}
	if (ability->has_capabilities) {
		object_put_boolean(&doctor->report.out, members, "aptpl", can->persists);
		object_put_boolean(&doctor->report.out, members, "all_target_ports",
				   can->all_target_ports);
	}
	report_find(&doctor->report, "reservations", ability->can_eject ? REPORT_GOOD : REPORT_NOTE,
		    members, NULL, "lacks %s%s%s; %s", forgets ? ability->lacks : lacks,
		    forgets && ability->lacks[0] ? ", " : "",
		    forgets ? "APTPL (a power loss of the target forgets all)" : "", state);
}

/* A flaw that costs a data disk its protection or its speed. For a lock disk it does not matter. */
static enum report_level data_flaw_level(const struct doctor *doctor)
{
	return doctor->use == DISK_USE_DATA ? REPORT_DOUBT : REPORT_NOTE;
}

static void late_writes_tell(struct doctor *doctor, const struct disk_facts *facts)
{
	const bool is_lock_disk = doctor->use == DISK_USE_LOCK || doctor->at_hand->has_area;
	struct err err;

	if (write_order_check(facts, &err) == 0)
		return;
	if (doctor->use != DISK_USE_DATA)
		report_err(&doctor->report, "write order",
			   is_lock_disk ? REPORT_UNFIT : REPORT_NOTE, &err);
	if (!is_lock_disk && facts->has_scsi)
		report_find(
			&doctor->report, "late writes", data_flaw_level(doctor), nullptr,
			"log in to tgtd from this machine to avoid that",
			"tgtd cannot abort them, and a hypervisor lets nobody await them, so a "
			"takeover waits for IO_DRAIN_TIME if set, else for the command timeout");
}

void doctor_flaws(struct doctor *doctor, const struct disk_facts *facts)
{
	late_writes_tell(doctor, facts);
	if (pr_disk_is_unfit(facts))
		report_find(&doctor->report, "reservations", data_flaw_level(doctor), nullptr,
			    nullptr, "none that count: istgt keeps no ejected node out");
	if (pr_disk_is_leaky(facts))
		report_find(&doctor->report, "discards", data_flaw_level(doctor), nullptr,
			    "turn thin_provisioning off",
			    "tgtd lets an ejected node discard data, so a takeover needs another "
			    "proof");
}

void doctor_pr(struct doctor *doctor)
{
	struct doctor_disk *disk = doctor->at_hand;
	struct pr_ability ability;
	struct multipath map;
	struct err err;

	doctor_flaws(doctor, disk_facts(disk->disk->disk));
	if (multipath_read(disk->url, &map)) {
		report_find(&doctor->report, "reservations", REPORT_NOTE, NULL,
			    "examine one of its paths; see multipath -ll",
			    "not tried: on a multipath device they belong to the paths");
		return;
	}
	if (!disk_facts(disk->disk->disk)->has_scsi) {
		report_find(&doctor->report, "reservations", REPORT_NOTE, NULL, NULL,
			    "none: it takes no SCSI commands");
		return;
	}
	if (pr_disk_is_unfit(disk_facts(disk->disk->disk)))
		return;
	report_progress(&doctor->report, "%s: reservations", doctor_name(disk));
	if (pr_ability_probe(disk->url, nexus_of_ability(), doctor_request_ms(doctor), &ability,
			     &err) == 0)
		ability_tell(doctor, &ability);
	else
		report_err(&doctor->report, "reservations", REPORT_UNFIT, &err);
}
