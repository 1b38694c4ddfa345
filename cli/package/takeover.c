/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * takeover.c - refuses a package that no other node could ever take over; see takeover.h.
 */
#include "cli/package/takeover.h"

#include "cli/disk/doctor_check.h"
#include "cluster/client/clusterd_client_io.h"
#include "host/machine.h"

constexpr int ANSWER_MS = 5000;

const char *takeover_time_doubt(const struct cluster_conf *conf, json_t *reports,
				char text[TAKEOVER_DOUBT_BYTES])
{
	const char *node;
	json_t *report;

	if (cluster_conf_against_time(conf)) {
		snprintf(text, TAKEOVER_DOUBT_BYTES, "the cluster has %s",
			 cluster_conf_against_time(conf));
		return text;
	}
	if (conf->watchdog_proves == TIME_PROOF_YES)
		return nullptr;
	json_object_foreach (reports, node, report) {
		const char *doubt = member_text(json_object_get(report, "watchdog"), "doubt");

		if (doubt[0]) {
			snprintf(text, TAKEOVER_DOUBT_BYTES, "%s %s", node, doubt);
			return text;
		}
	}
	return nullptr;
}

/* What the nodes say of themselves. Before there is a cluster, only this machine can tell. */
static json_t *reports_gather(const struct admin *admin)
{
	static json_t *reports; /* for all packages of this command */

	if (!reports && admin->status)
		reports = clusterd_ask_all(admin->status, "status", ANSWER_MS);
	if (!reports)
		reports = json_pack("{s:{s:{s:s*}}}", "this node", "watchdog", "doubt",
				    machine_time_doubt(false));
	return reports;
}

/* A node without a fence device from which the package could fail over; nullptr: none. */
static const char *unfenced_node(const struct cluster_conf *conf, const struct package *package)
{
	const char *unfenced = nullptr;
	unsigned allowed = 0;

	FOR_EACH_NODE (n, conf->node_set) {
		if (!package_may_run_on(package, conf->nodes[n].name))
			continue;
		allowed++;
		if (!unfenced && !conf->nodes[n].has_power)
			unfenced = conf->nodes[n].name;
	}
	return allowed > 1 ? unfenced : nullptr;
}

/* The first guarded disk of the package that takes no reservations; nullptr: none. */
static const char *unreserving_disk(const struct cluster_conf *conf, const struct package *package)
{
	for (unsigned g = 0; g < conf->guards_count; g++)
		if (strcmp(conf->guards[g].lock, package->name) == 0 &&
		    doctor_cannot_reserve(conf->guards[g].url))
			return conf->guards[g].url;
	return nullptr;
}

int takeover_check(struct admin *admin, const struct cluster_conf *conf,
		   const struct package *package, bool gets_guards)
{
	const char *node = unfenced_node(conf, package), *disk;
	char doubt[TAKEOVER_DOUBT_BYTES];

	if (package->type == PACKAGE_MULTI_NODE || !node ||
	    !takeover_time_doubt(conf, reports_gather(admin), doubt))
		return 0;
	if (package_awaits_end(package, gets_guards || package_guards(package, conf)))
		return ADMIN_FAIL(admin, RC_CONFIG, TAKEOVER_WAYS_OUT,
				  "package %s: could never be taken over from %s: that node has no "
				  "fence device, and a timeout proves no node's end, because %s",
				  package->name, node, doubt);
	disk = unreserving_disk(conf, package);
	if (disk)
		return ADMIN_FAIL(admin, RC_CONFIG, TAKEOVER_WAYS_OUT,
				  "package %s: could never be taken over from %s: %s takes no "
				  "reservations, that node has no fence device, and a timeout "
				  "proves no node's end, because %s",
				  package->name, node, disk, doubt);
	return 0;
}
