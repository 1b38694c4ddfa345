/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * drop_in_io.c - has systemd demand a permit for the units of all packages that may run here; see client/permit_io.h.
 *
 * Caller: the loop. The files are in memory, so only the reload takes time.
 */
#include "failover/client/permit_io.h"
#include "failover/daemon/packaged.h"

enum { RELOAD_MS = 30000, RETRY_MS = 60000 };

static struct {
	int is_outdated, is_reloading;
	int is_complete; /* the last look was at the log of a quorate view */
	mono_t again_at; /* after a failure; else 0 */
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

/* A unit that was enabled after its package was applied has started at the boot. */
static void strays_tell(json_t *packages)
{
	const char *id;
	json_t *value;

	json_object_foreach (packages, id, value) {
		const char *package = json_string_value(value);

		if (machine_has_halted(package) && unit_is_seen_active(id) && !permit_is_given(id))
			packaged_tell(DAEMON_FAULT, json_pack("{s:s}", "package", package),
				      "unit %s runs on %s outside package %s; run systemctl "
				      "disable --now there",
				      id, node_name(packaged.self), package);
	}
}

void drop_ins_outdate(void)
{
	drop_ins.is_outdated = 1;
}

void drop_ins_settle(void)
{
	/* A halted clusterd may show an empty log. */
	const int is_complete = packaged.is_current && packaged.world.is_quorate;
	const int is_retried = drop_ins.again_at.ns && is_due(drop_ins.again_at);
	json_t *packages;
	struct err err;

	if (drop_ins.is_reloading ||
	    !(drop_ins.is_outdated || is_retried || is_complete > drop_ins.is_complete))
		return;
	drop_ins.is_outdated = 0;
	drop_ins.is_complete = is_complete;
	drop_ins.again_at.ns = 0;
	packages = units_list();
	if (permits_demand(packages, is_complete, &err))
		retry(err.text);
	if (is_complete)
		strays_tell(packages);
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
