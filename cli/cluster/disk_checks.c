/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * disk_checks.c - turns the doctor's findings into refusals and warnings; see disk_checks.h.
 */
#include "cli/cluster/disk_checks.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/common/members.h"
#include "cli/disk/doctor_check.h"
#include "host/disk/iscsi_url.h"

/* Returns nullptr after a warning if that node cannot be asked. Its own status then reports a lock
 * disk that is unsafe. */
static json_t *findings_fetch(struct admin *admin, unsigned node, const char *url,
			      enum disk_use use)
{
	json_auto_t *answer = nullptr;

	if (node == admin->self)
		return doctor_check(url, use);
	if (admin_ask(admin, node, "disk-check",
		      json_pack("{s:s, s:s}", "disk", url, "use",
				use == DISK_USE_LOCK ? "lock" : "data"),
		      &answer) == 0)
		return json_incref(json_object_get(answer, "findings"));
	admin_say(admin, "warning",
		  "warning: %s was not checked on %s: %s; run there: holdfast disk doctor %s", url,
		  admin->names[node], admin->err.text, url);
	return nullptr;
}

static int disk_check(struct admin *admin, unsigned node, const char *url, enum disk_use use)
{
	json_auto_t *findings = nullptr;
	const json_t *finding;
	struct iscsi_lun lun;
	size_t i;

	/* This refuses a password in the URL, before it can reach a message or a command line. */
	if (iscsi_url_is(url) && iscsi_url_parse(url, "CLUSTER_LOCK_LUN", &lun, &admin->err))
		return admin->err.rc;
	findings = findings_fetch(admin, node, url, use);
	json_array_foreach (findings, i, finding) {
		const char *text = member_text(finding, "text"),
			   *next = member_text(finding, "next");
		const bool is_unfit = member_is(finding, "level", "unfit");
		const bool is_missing = member_is(finding, "check", "open");
		char line[sizeof admin->err.text];

		/* Errors of host/disk.h name the disk themselves. */
		if (strncmp(text, url, strlen(url)) == 0)
			snprintf(line, sizeof line, "%s", text);
		else
			snprintf(line, sizeof line, "%s: %s", url, text);
		/* A disk that another node lacks splits nothing, and may be attached later. */
		if (use == DISK_USE_LOCK && is_missing && node == admin->self)
			return ADMIN_FAIL(admin, rc_from_word(member_text(finding, "error")), next,
					  "%s", line);
		if (use == DISK_USE_LOCK && is_unfit && !is_missing)
			return ADMIN_FAIL(admin, RC_CONFIG, next, "on %s, lock disk %s",
					  admin->names[node], line);
		if (is_unfit || member_is(finding, "level", "doubt"))
			admin_say(admin, "warning", "warning: on %s, %s%s%s", admin->names[node],
				  line, next[0] ? "; " : "", next);
	}
	return 0;
}

/* The callers report a path that this machine lacks. lockd can await the writes to any tgtd that it
 * reaches by iscsi://, so such a disk is not worth a login. */
void disk_checks_advise(struct admin *admin, unsigned node, const char *url)
{
	if (!iscsi_url_is(url) && (node != admin->self || access(url, F_OK) == 0))
		disk_check(admin, node, url, DISK_USE_DATA);
}

static bool has_lock_disk(const struct cluster_conf *conf, unsigned node, const char *url)
{
	for (unsigned d = 0; conf && conf->nodes[node].name && d < conf->disks_count; d++)
		if (strcmp(conf->nodes[node].disks[d], url) == 0)
			return true;
	return false;
}

static bool has_data_disk(const struct cluster_conf *conf, const char *url)
{
	for (unsigned g = 0; conf && g < conf->guards_count; g++)
		if (strcmp(conf->guards[g].url, url) == 0)
			return true;
	return false;
}

int disk_checks_run(struct admin *admin, unsigned node, const struct cluster_conf *next,
		    const struct cluster_conf *now)
{
	for (unsigned d = 0; d < next->disks_count; d++) {
		const char *url = next->nodes[node].disks[d];

		if (!has_lock_disk(now, node, url) && disk_check(admin, node, url, DISK_USE_LOCK))
			return admin->err.rc;
	}
	for (unsigned g = 0; g < next->guards_count; g++)
		if (!has_data_disk(now, next->guards[g].url))
			disk_checks_advise(admin, node, next->guards[g].url);
	return 0;
}
