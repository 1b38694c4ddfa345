/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * doctor_check.c - the quick checks for a lock disk and for a data disk; see doctor_check.h.
 */
#include "cli/disk/doctor_check.h"

#include <stdlib.h>
#include <unistd.h>

#include "cli/disk/doctor.h"
#include "host/clock.h"
#include "host/nexus.h"
#include "reservations/pr_client_io.h"

static void lock_disk_check(struct doctor *doctor)
{
	struct doctor_disk *disk = doctor->at_hand;
	const struct cli one = { .args = (char *const *)&disk->url,
				 .args_count = 1,
				 .timeout_ms = (uint32_t)doctor_request_ms(doctor) };
	struct disk_session session;
	struct err err;

	if (session_open(&session, &one, 0, 0, &err) == 0) {
		doctor_device(doctor, disk_facts(session.disks[0].disk));
		doctor_flaws(doctor, disk_facts(session.disks[0].disk));
	} else {
		report_err(&doctor->report, "open", REPORT_UNFIT, &err);
	}
	session_close(&session);
}

/* A guard talks to the paths of a multipath device, so one of those is examined. */
static int data_disk_open(const char *url, uint32_t timeout_ms, struct pr_client **client,
			  struct err *err)
{
	const struct pr_client_options options = {
		.disk = { .nexus = (uint8_t)(NEXUS_DOCTOR + getpid() % NEXUS_DOCTOR_COUNT),
			  .open_timeout_ms = timeout_ms,
			  .read_only = 1 },
		.takes_any_path = 1,
	};

	return pr_client_open(url, &options, client, err);
}

bool doctor_cannot_reserve(const char *url)
{
	struct pr_client *client;
	struct err ignored;
	const int rc = data_disk_open(url, SESSION_TIMEOUT_MS, &client, &ignored);

	if (rc == 0)
		pr_client_close(client);
	return rc == RC_UNSUPPORTED;
}

static void data_disk_check(struct doctor *doctor)
{
	struct pr_client *client;
	struct err err;
	const int rc = data_disk_open(doctor->at_hand->url, doctor_request_ms(doctor), &client,
				      &err);

	if (rc == 0) {
		doctor_flaws(doctor, pr_client_facts(client));
		pr_client_close(client);
	} else if (rc == RC_UNSUPPORTED) {
		report_find(&doctor->report, "reservations", REPORT_DOUBT, nullptr,
			    "a guard keeps no writer out there, and a takeover waits for a fence "
			    "device or the watchdog",
			    "%s", err.text);
	} else {
		report_err(&doctor->report, "open", REPORT_UNFIT, &err);
	}
}

void doctor_quick(struct doctor *doctor)
{
	if (doctor->use == DISK_USE_LOCK)
		lock_disk_check(doctor);
	else
		data_disk_check(doctor);
}

json_t *doctor_check(const char *url, enum disk_use use)
{
	struct doctor *doctor = calloc(1, sizeof *doctor);
	json_t *findings = json_array();

	if (!doctor || !findings)
		abort();
	doctor->use = use;
	doctor->until = mono_add_ms(clock_now(), SESSION_TIMEOUT_MS);
	doctor->report.findings = findings;
	doctor->at_hand = &doctor->disks[0];
	doctor->at_hand->url = url;
	doctor_quick(doctor);
	free(doctor);
	return findings;
}
