/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * agent_address_io.c - asks the kernel about an address that has no lifetime: that of an agent, or of an admin. See agent.h.
 */
#include <net/if.h>
#include <stdlib.h>
#include <string.h>

#include "failover/keeper/agent.h"
#include "failover/package_names_wire.h"
#include "host/net/netlink_io.h"

/* The interface that the agent is told, without a label. 0: any, also if it has been renamed since. */
static unsigned device_of(const struct resource *resource)
{
	const char *nic = agent_value(resource, AGENT_INTERFACE);

	return nic ? if_nametoindex(strndupa(nic, strcspn(nic, ":"))) : 0;
}

/* On another link the same bytes are another address (RFC 4291, 2.5.6). */
static int is_link_local(const struct ip *ip)
{
	return ip->size == IP_V6 && ip->bytes[0] == 0xfe && (ip->bytes[1] & 0xc0) == 0x80;
}

/* IPaddr2 with lvs_support keeps a stopped address on the loopback interface. */
static int address_find(const char *given, unsigned device, int removes, struct err *err)
{
	char interface[IFNAMSIZ], address[PACKAGE_ADDRESS_BYTES];
	struct netlink_address *all;
	size_t count;
	struct ip ip;
	int rc;

	if (ip_read(&ip, package_address_cut(given, address)) || (!device && is_link_local(&ip)))
		return 0;
	rc = netlink_addresses_await(&all, &count);
	if (rc)
		rc = err_set(err, RC_INTERNAL, NULL, "address %s: %s", address, strerror(-rc));
	for (const struct netlink_address *it = all; count--; it++) {
		if (!ip_same(&it->ip, &ip) || (device && it->device != device) ||
		    !if_indextoname(it->device, interface) || strcmp(interface, "lo") == 0)
			continue;
		rc = err_set(err, RC_BUSY, "remove it there with ip address del",
			     "address %s is up on %s", address, interface);
		if (removes && netlink_address_remove(it->device, &it->ip) == 0)
			keeper_say("%s after the stop of its agent, and is removed", err->text);
	}
	free(all);
	return rc;
}

int agent_address_probe(const char *given, struct err *err)
{
	return address_find(given, 0, 0, err);
}

/* An agent may find its interface by the routes. While the link is down, both its stop and its
 * monitor then take the address for gone. */
int agent_address_end(const struct resource *resource, struct err *err)
{
	const char *address = resource_use(resource).address ?: "";
	const unsigned device = device_of(resource);

	return address_find(address, device, 1, err) ? address_find(address, device, 0, err) : 0;
}
