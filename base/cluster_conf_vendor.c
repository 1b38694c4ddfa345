/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * cluster_conf_vendor.c - names of Serviceguard's cluster file that set nothing in Holdfast.
 *
 * Caller: cluster_conf.c, for each name that its own table lacks. A name is noted as without effect
 * if the cluster works as the admin expects without it. Otherwise it is refused.
 */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/cluster_conf_parts.h"

struct ignored_name {
	const char *name, *why;
	/* For a timeout: the setting that does its job, and the offset of that setting's value. */
	const char *successor;
	size_t successor_at;
};

#define REPLACED_BY(name, member) .successor = (name), offsetof(struct cluster_conf, member)

static const char why_timeout[] = "MEMBER_TIMEOUT sets all times of heartbeats and arbiters";
static const char why_lock[] = "the lock is a disk of its own: CLUSTER_LOCK_LUN";
static const char why_bonding[] = "standby interfaces are left to bonding";
static const char why_sites[] = "the node list of a package says which nodes it prefers";
static const char why_ties[] = "in an even split the arbiter decides; NODE_VOTES favours a side";
static const char why_root[] = "monitor the root disk with a service of a package";
static const char why_vmware[] = "Holdfast moves no virtual disks; to fence a guest, use a "
				 "FENCE_DEVICE";

static const struct ignored_name ignored_names[] = {
	{ "NODE_TIMEOUT", why_timeout, REPLACED_BY("MEMBER_TIMEOUT", member_ms) },
	{ "QS_TIMEOUT_EXTENSION", why_timeout, REPLACED_BY("MEMBER_TIMEOUT", member_ms) },
	{ "CONFIGURED_IO_TIMEOUT_EXTENSION", "IO_DRAIN_TIME says how late a write may land",
	  REPLACED_BY("IO_DRAIN_TIME", drain_ms) },
	{ "HEARTBEAT_INTERVAL", .why = why_timeout },
	{ "QS_POLLING_INTERVAL", .why = why_timeout },
	{ "FAILOVER_OPTIMIZATION", .why = "for a faster failover, use TIMING_PROFILE fast" },
	{ "HOSTNAME_ADDRESS_FAMILY", .why = "both families always work" },
	{ "FIRST_CLUSTER_LOCK_VG", .why = why_lock },
	{ "FIRST_CLUSTER_LOCK_PV", .why = why_lock },
	{ "SECOND_CLUSTER_LOCK_VG", .why = why_lock },
	{ "SECOND_CLUSTER_LOCK_PV", .why = why_lock },
	{ "NETWORK_FAILURE_DETECTION", .why = why_bonding },
	{ "NETWORK_AUTO_FAILBACK", .why = why_bonding },
	{ "VOLUME_GROUP", .why = "data disks are named by GUARDED_DISK" },
	{ "MAX_CONFIGURED_PACKAGES", .why = "there is always room for 300" },
	{ "LOAD_BALANCING", .why = "failover_policy and weights of packages spread them" },
	{ "SITE_NAME", .why = why_sites },
	{ "SITE", .why = why_sites },
	{ "QS_SMART_QUORUM", .why = why_ties },
	{ "QS_ARBITRATION_WAIT", .why = why_ties },
	{ "ROOT_DISK_MONITOR", .why = why_root },
	{ "ROOT_DISK_MONITOR_INTERVAL", .why = why_root },
	{ "ROOT_DISK_MONITOR_EXCLUDE_NODES", .why = why_root },
	{ "VCENTER_SERVER", .why = why_vmware },
	{ "ESX_HOST", .why = why_vmware },
};

constexpr size_t IGNORED_NAMES = sizeof ignored_names / sizeof *ignored_names;
static_assert(IGNORED_NAMES + 2 <= CLUSTER_IGNORED_MAX, "a note for each name, and for two forms");

static const char no_rac[] = "Holdfast does not manage Oracle RAC";
static const char remove_line[] = "remove this line";

static const struct refused_name {
	const char *prefix, *problem, *remedy;
} refused_names[] = {
	{ "GENERIC_RESOURCE_", "Holdfast runs no monitors for the whole cluster",
	  "write generic_resource_name into the package's file, and run the monitor as a "
	  "service of the package" },
	{ "OPS_VOLUME_GROUP", "a volume group is never active on several nodes at once",
	  "name it with vg in one package, and its disks with GUARDED_DISK" },
	{ "DLM_", no_rac, remove_line },
	{ "GMS_", no_rac, remove_line },
	{ "PACKAGE_NAME", "this is a package's file, not a cluster file", "give it with -P" },
};

void cluster_parse_note(struct cluster_parse *p, unsigned line, const char *name, const char *why)
{
	struct cluster_conf *conf = p->conf;

	for (unsigned i = 0; i < conf->ignored_count; i++)
		if (conf->ignored[i].name == name)
			return;
	conf->ignored[conf->ignored_count++] = (struct cluster_ignored){ name, why, line };
}

static const struct ignored_name *ignored_find(const char *name)
{
	for (size_t i = 0; i < IGNORED_NAMES; i++)
		if (strcasecmp(name, ignored_names[i].name) == 0)
			return &ignored_names[i];
	return nullptr;
}

static const struct refused_name *refused_find(const char *name)
{
	for (size_t i = 0; i < sizeof refused_names / sizeof *refused_names; i++)
		if (strncasecmp(name, refused_names[i].prefix, strlen(refused_names[i].prefix)) ==
		    0)
			return &refused_names[i];
	return nullptr;
}

bool cluster_vendor_has(const char *name)
{
	return ignored_find(name) || refused_find(name);
}

int cluster_vendor_read(struct cluster_parse *p)
{
	const char *name = conf_word(&p->reader, 0);
	const struct ignored_name *ignored = ignored_find(name);
	const struct refused_name *refused = refused_find(name);

	if (refused)
		return cluster_parse_fail(p, p->reader.line, refused->remedy, "%.60s: %s", name,
					  refused->problem);
	cluster_parse_note(p, p->reader.line, ignored->name, ignored->why);
	if (ignored->successor) {
		const size_t i = (size_t)(ignored - ignored_names);

		p->vendor_timeouts[i].line = p->reader.line;
		p->vendor_timeouts[i].us = cluster_time_us(conf_word(&p->reader, 1));
	}
	return 0;
}

/* The value is not simply taken over: a stored file must mean the same to all nodes while some of
 * them still run the previous release. */
int cluster_vendor_timeouts_check(struct cluster_parse *p)
{
	for (size_t i = 0; i < IGNORED_NAMES; i++) {
		const struct ignored_name *it = &ignored_names[i];
		const unsigned line = p->vendor_timeouts[i].line;
		const int64_t us = p->vendor_timeouts[i].us;
		const int64_t ms = (us + 999) / 1000;
		const uint32_t *used_ms = (void *)((char *)p->conf + it->successor_at);
		char remedy[96];

		if (!line || cluster_parse_has(p, it->successor))
			continue;
		if (us < 0)
			return cluster_parse_fail(p, line, "write a number of microseconds",
						  "%s: not a time", it->name);
		if (ms <= *used_ms)
			continue;
		snprintf(remedy, sizeof remedy, "add the line \"%s %lld%s\"", it->successor,
			 (long long)(ms % 1000 ? ms : ms / 1000), ms % 1000 ? "ms" : "s");
		return cluster_parse_fail(p, line, remedy,
					  "%s asks for %g s, but Holdfast uses %s, which is only "
					  "%g s by default",
					  it->name, (double)ms / 1e3, it->successor,
					  *used_ms / 1e3);
	}
	return 0;
}
