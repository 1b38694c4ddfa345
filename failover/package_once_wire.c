/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_once_wire.c - what keeps the resources of a package from running on two nodes at once
 * (S5), as far as its file tells; see package_wire.h.
 */
#include <string.h>

#include "failover/known_agents_wire.h"
#include "failover/package_names_wire.h"

/* For a program that leaves nothing in the kernel of its node. */
static bool program_awaits_end(const struct package *package, const struct resource *program,
			       bool is_guarded)
{
	const struct resource_use use = resource_use(program);

	if (!is_guarded)
		return !package->is_disks_only || use.group || use.source;
	return !package->is_disks_only && package->takeover_proof != TAKEOVER_PROOF_EACH &&
	       !(program->kind == RESOURCE_AGENT && program->agent.is_disks_only);
}

bool resource_awaits_end(const struct package *package, const struct resource *resource,
			 bool is_guarded)
{
	switch (resource_reach(resource)) {
	case REACH_ADDRESS:
		return false;
	case REACH_OF_DEVICE:
		return !is_guarded;
	case REACH_DISKS:
		return program_awaits_end(package, resource, is_guarded);
	default:
		return true;
	}
}

bool package_awaits_end(const struct package *package, bool is_guarded)
{
	/* Only one instance may be promoted, and the planner waits for a lost one. */
	if (package->waits_for_all || package->type == PACKAGE_PROMOTABLE)
		return true;
	for (unsigned r = 0; r < package->resources_count; r++)
		if (resource_awaits_end(package, &package->resources[r], is_guarded))
			return true;
	return !package->resources_count && !is_guarded && !package->is_disks_only;
}

/* What the agent does that only one node may do; nullptr: nothing that is known. */
static const char *exclusive_action(const struct resource *agent)
{
	const struct resource_use use = resource_use(agent);
	const char *mode = agent_value(agent, AGENT_ACTIVATION);

	if (use.address)
		return "adds an address";
	/* lvmlockd coordinates the nodes of a shared activation. */
	if (use.group && strcmp(mode ?: "", "shared") != 0)
		return "activates a volume";
	return package_mount_is_exclusive(agent) ? "mounts a disk, and not as gfs2 or ocfs2"
						 : nullptr;
}

int package_instances_check(const struct package *package, struct err *err)
{
	if (package->type == PACKAGE_FAILOVER)
		return 0;
	for (unsigned r = 0; r < package->resources_count; r++) {
		const struct resource *it = &package->resources[r];
		const char *action = it->kind == RESOURCE_AGENT ? exclusive_action(it) : nullptr;

		if (action)
			return err_set(err, RC_CONFIG,
				       "put that agent into a failover package that depends on "
				       "this one",
				       "package %s: runs on many nodes, but its agent %s %s",
				       package->name, it->name, action);
	}
	return 0;
}
