/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * drop_in_io.c - has systemd demand a permit for the units of all packages that may run here; see client/permit_io.h.
 *
 * Caller: the loop. A file is written only when the units of the packages change.
 */
#include <errno.h>
#include <unistd.h>

#include "failover/client/permit_io.h"
#include "failover/daemon/packaged.h"
#include "host/cluster_file.h"

enum { RELOAD_MS = 30000, RETRY_MS = 60000 };

static struct {
	int is_outdated, is_reloading;
	int is_complete;  /* the last look was at the log of a quorate view */
	bool was_deleted; /* the cluster, at the last look */
	mono_t again_at;  /* after a failure; else 0 */
} drop_ins;

static void retry(const char *why)
{
	packaged_tell(DAEMON_FAULT, json_object(),
		      "systemd on %s may start units outside their packages: %s",
		      node_name(packaged.self), why);
	drop_ins.again_at = mono_add_ms(clock_now(), RETRY_MS);
}

static void reloaded(void *, const struct child_result *result)
{
	drop_ins.is_reloading = 0;
	packaged.has_changed = 1;
	if (result->exit_status == 0)
		permits_reloaded();
	else
		retry("systemctl daemon-reload has failed; run it by hand to see why");
}

static void reload(void)
{
	const struct child_spec spec = {
		.path = "/bin/sh",
		.args = (const char *const[]){ "-c", "exec systemctl daemon-reload", NULL },
		.deadline = mono_add_ms(clock_now(), RELOAD_MS)
	};
	struct err err;

	drop_ins.is_reloading = child_start(&packaged.children, &spec, reloaded, NULL, &err) !=
				NULL;
	if (!drop_ins.is_reloading)
		retry(err.text);
}

static json_t *units_list(void)
{
	json_t *packages = json_object();
	char id[UNIT_NAME_BYTES];

	FOR_EACH_PACKAGE (p, &packaged.world) {
		const struct package *package = packaged.world.packages[p];

		for (unsigned r = 0; r < package->resources_count; r++)
			if (package->resources[r].kind == RESOURCE_UNIT &&
			    !strchr(package->resources[r].name, '/') &&
			    package_may_run_on(package, node_name(packaged.self)))
				json_object_set_new(packages,
						    unit_id(package->resources[r].name, id),
						    json_string(package->name));
	}
	return packages;
}

static bool cluster_is_deleted(void)
{
	char path[PATH_MAX];

	return access(cluster_file_path(path, CLUSTER_FILE_APPLIED), F_OK) != 0 && errno == ENOENT;
}

void drop_ins_outdate(void)
{
	drop_ins.is_outdated = 1;
}

void drop_ins_settle(void)
{
	/* A halted clusterd may show an empty log. */
	const bool has_log = packaged.is_current && packaged.world.is_quorate;
	const bool is_deleted = !has_log && cluster_is_deleted();
	const int is_complete = has_log || is_deleted;
	const int is_retried = drop_ins.again_at.ns && is_due(drop_ins.again_at);
	json_t *packages;
	struct err err;

	if (drop_ins.is_reloading ||
	    !(drop_ins.is_outdated || is_retried || is_complete > drop_ins.is_complete ||
	      is_deleted != drop_ins.was_deleted))
		return;
	drop_ins.is_outdated = 0;
	drop_ins.is_complete = is_complete;
	drop_ins.was_deleted = is_deleted;
	drop_ins.again_at.ns = 0;
	packages = is_deleted ? json_object() : units_list();
	if (permits_demand(packages, is_complete, &err))
		retry(err.text);
	json_decref(packages);
	if (permits_need_reload())
		reload();
}

int drop_ins_delay(const struct package *package)
{
	for (unsigned r = 0; drop_ins.is_reloading && r < package->resources_count; r++)
		if (package->resources[r].kind == RESOURCE_UNIT)
			return 1;
	return 0;
}
