/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * agent_address_io.c - asks the kernel about an address that has no lifetime: that of an agent, or of an admin. See keeper.h.
 */
#include <net/if.h>
#include <stdlib.h>
#include <string.h>

#include "failover/keeper/keeper.h"
#include "host/net/netlink_io.h"

/* With RC_BUSY it fills *found. IPaddr2 with lvs_support keeps a stopped address on the loopback interface. */
static int address_find(const char *given, struct netlink_address *found, struct err *err)
{
	char interface[IFNAMSIZ], address[64];
	struct netlink_address *all;
	size_t count;
	struct ip ip;
	int rc;

	snprintf(address, sizeof address, "%.*s", (int)strcspn(given, "/"), given);
	if (ip_read(&ip, address))
		return 0;
	rc = netlink_addresses(&all, &count);
	if (rc)
		rc = err_set(err, RC_INTERNAL, NULL, "address %s: %s", address, strerror(-rc));
	for (size_t i = 0; rc == 0 && i < count; i++)
		if (ip_same(&all[i].ip, &ip) && if_indextoname(all[i].device, interface) &&
		    strcmp(interface, "lo") != 0) {
			*found = all[i];
			rc = err_set(err, RC_BUSY, "remove it there with ip address del",
				     "address %s is up on %s", address, interface);
		}
	free(all);
	return rc;
}

int agent_address_probe(const char *given, struct err *err)
{
	struct netlink_address found;

	return address_find(given, &found, err);
}

int agent_address_end(const char *given, struct err *err)
{
	struct netlink_address found = { 0 };
	const int rc = address_find(given, &found, err);

	if (rc != RC_BUSY)
		return rc;
	keeper_say("%s after the stop of its agent, and is removed", err->text);
	netlink_address_remove(found.device, &found.ip);
	return address_find(given, &found, err);
}
