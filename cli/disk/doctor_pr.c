/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * doctor_pr.c - what a disk can do with reservations; see doctor.h.
 *
 * It only asks, and changes nothing on the unit (reservations/pr_ability_io.h).
 */
#include <unistd.h>

#include "cli/disk/doctor.h"
#include "host/nexus.h"
#include "reservations/pr_ability_io.h"

/* One number more than the session that read the mode pages, which may not be gone yet. */
static uint8_t nexus_of_ability(void)
{
	return (uint8_t)(NEXUS_DOCTOR + (getpid() + 1) % NEXUS_DOCTOR_COUNT);
}

static void ability_tell(struct doctor *doctor, const struct pr_ability *ability)
{
	const struct pr_capabilities *can = &ability->capabilities;
	json_t *members = json_object();
	char lacks[200];

	pr_ability_lacks(ability, lacks, sizeof lacks);
	object_put_boolean(&doctor->report.out, members, "scsi", ability->has_scsi);
	object_put_text(&doctor->report.out, members, "lacks", lacks);
	object_put_integer(&doctor->report.out, members, "keys", ability->keys_count);
	object_put_boolean(&doctor->report.out, members, "held", ability->is_held);
	if (ability->has_capabilities) {
		object_put_boolean(&doctor->report.out, members, "aptpl", can->persists);
		object_put_boolean(&doctor->report.out, members, "all_target_ports",
				   can->all_target_ports);
	}
	report_find(&doctor->report, "reservations",
		    ability->arbitrates == PR_ABILITY_NO ? REPORT_NOTE : REPORT_GOOD, members, NULL,
		    "lacks %s%s; %u keys registered, %s%s%s", lacks,
		    ability->has_capabilities && !can->persists
			    ? ", APTPL (a power loss of the target forgets all)"
			    : "",
		    ability->keys_count, ability->is_held ? "reserved" : "not reserved",
		    ability->missing[0] ? "; " : "", ability->missing);
}

void doctor_pr(struct doctor *doctor)
{
	const struct pr_ability_options options = { .nexus = nexus_of_ability(),
						    .timeout_ms = doctor_request_ms(doctor) };
	struct doctor_disk *disk = doctor->at_hand;
	struct pr_ability ability;
	struct err err;

	if (!disk_facts(disk->disk->disk)->has_scsi) {
		report_find(&doctor->report, "reservations", REPORT_NOTE, NULL, NULL,
			    "none: it takes no SCSI commands");
		return;
	}
	report_progress(&doctor->report, "%s: reservations", doctor_name(disk));
	if (pr_ability_probe(disk->url, &options, &ability, &err) == 0)
		ability_tell(doctor, &ability);
	else
		report_err(&doctor->report, "reservations", REPORT_UNFIT, &err);
}
