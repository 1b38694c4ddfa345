/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * agent_quirks.c - see agent_quirks.h. The table follows the source of fence-agents 4.12.
 */
#include "fence-agents/fencer/agent_quirks.h"

#include <string.h>

static const struct agent_quirks table[] = {
	{ "fence_aws", .calls_suspended_off = true },
	/* Without these options it takes `nodename`, the node to fence, for the Proxmox host. */
	{ "fence_pve", .calls_suspended_off = true, .needs_one_of = { "pve_node_auto", "pve_node" },
	  .option_advice = "add FENCE_OPTION pve_node_auto 1, so that fence_pve finds the guest's "
			   "Proxmox host" },
	{ "fence_vbox", .calls_suspended_off = true },
	/* It switches a guest by UUID too, but lists names only. */
	{ "fence_virsh", .calls_suspended_off = true,
	  .plug_advice = "in FENCE_LEVEL give the guest's name as virsh list shows it, not its "
			 "UUID" },
	{ "fence_vmware_rest", .calls_suspended_off = true },
	{ "fence_vmware_soap", .calls_suspended_off = true },
	{ "fence_vmware_vcloud", .calls_suspended_off = true },
};

const struct agent_quirks *agent_quirks_of(const struct fence_device *device)
{
	static const struct agent_quirks none = {};

	for (size_t i = 0; i < sizeof table / sizeof *table; i++)
		if (strcmp(basename(device->agent), table[i].agent) == 0)
			return &table[i];
	return &none;
}

const char *agent_quirks_missing_option(const struct fence_device *device)
{
	const struct agent_quirks *quirks = agent_quirks_of(device);

	for (size_t i = 0; quirks->option_advice && i < device->options_count; i++)
		if (fence_key_equal(device->options[i].key, quirks->needs_one_of[0]) ||
		    fence_key_equal(device->options[i].key, quirks->needs_one_of[1]))
			return nullptr;
	return quirks->option_advice;
}
