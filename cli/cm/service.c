/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * service.c - run or halt one service; see service.h. No daemon takes part, so it works in a start by hand too.
 */
#include "cli/cm/service.h"

#include <errno.h>
#include <stdlib.h>

#include "cli/cluster/admin_wait.h"
#include "cli/cm/commands.h"
#include "failover/client/keeper_io.h"
#include "host/clock.h"

enum { LOOK_MS = 20 };

static struct {
	const char *service;
	char package[CLUSTER_WORD_BYTES];
	unsigned item, count;
	int is_up;
} found;

static void package_search(const char *name)
{
	struct keeper_report report;
	json_t *resources;

	if (keeper_read(name, &report, &resources))
		return;
	for (unsigned i = 0; report.state != COPY_HALTED && i < json_array_size(resources); i++) {
		const json_t *it = json_array_get(resources, i);

		if (!member_is(it, "kind", "service") || !member_is(it, "name", found.service))
			continue;
		snprintf(found.package, sizeof found.package, "%s", name);
		found.item = i + 1;
		found.is_up = member_is(it, "status", "up");
		found.count++;
	}
	json_decref(resources);
}

/* 0: it is so. 1: not yet. A serial of 0 asks only whether the keeper would listen. */
static int wish_look(struct admin *admin, const struct keeper_wish *wish)
{
	struct keeper_report report;
	json_t *resources = NULL;
	json_int_t done;

	keeper_read(found.package, &report, &resources);
	done = member_number(json_array_get(resources, found.item - 1), "wish");
	json_decref(resources);
	if (wish->serial && done >= wish->serial)
		return 0;
	if (report.state == COPY_HALTED || report.state == COPY_DETACHED ||
	    (wish->is_to_run && report.state >= COPY_FAILING))
		return ADMIN_FAIL(admin, RC_STATE, "see holdfast package log",
				  "package %s is %s%s%s", found.package,
				  copy_state_word(report.state), *report.text ? ": " : "",
				  report.text);
	return 1;
}

int service_wish(struct admin *admin, const char *service, struct keeper_wish *wish)
{
	const char *own = getenv("SG_PACKAGE_NAME"), *file;
	struct admin_wait wait = admin_wait_begin(admin);
	struct keeper_wish former;
	int rc;

	found.service = service;
	if (own)
		package_search(own);
	if (!found.count)
		keepers_each(package_search);
	if (found.count != 1)
		return ADMIN_FAIL(admin, RC_CONFIG,
				  found.count ? "name one in SG_PACKAGE_NAME"
					      : "run it as root, where its package runs",
				  "%s package on this node has service_name %s",
				  found.count ? "more than one" : "no", service);
	if (wish->is_to_run && found.is_up)
		return ADMIN_FAIL(admin, RC_STATE, "cmhaltserv stops it", "service %s runs already",
				  service);
	if (wish_look(admin, wish) < 0)
		return admin->err.rc;
	if (cm_given.is_preview) {
		admin_say(admin, "preview", "Service %s of package %s would %s.", service,
			  found.package, wish->is_to_run ? "run" : "halt");
		return 0;
	}
	file = keeper_numbered("wish", found.item);
	keeper_record_read(found.package, file, keeper_wish_fields, &former);
	wish->serial = former.serial + 1;
	if (!*wish->command)
		memcpy(wish->command, former.command, sizeof wish->command);
	admin_pending_set(admin, "the keeper goes on with the request; see holdfast package log");
	if (keeper_record_put(found.package, file, fields_pack(keeper_wish_fields, wish)))
		return ADMIN_FAIL(admin, RC_INTERNAL, "make room in /run", "service %s: %s",
				  service, strerror(errno));
	keeper_ring(found.package);
	while ((rc = wish_look(admin, wish)) > 0) {
		if (admin_wait_check(admin, &wait, "", "service %s to %s", service,
				     wish->is_to_run ? "start" : "stop"))
			return admin->err.rc;
		clock_sleep_until(mono_add_ms(clock_now(), LOOK_MS));
	}
	if (rc == 0 && (cm_given.is_verbose || admin->cli->json))
		admin_say(admin, "done", "Service %s of package %s %s.", service, found.package,
			  wish->is_to_run ? "runs" : "has halted");
	return rc;
}
