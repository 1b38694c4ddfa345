/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: keeperclient failover/keeper/address_driver.c failover/keeper/route_io.c
 *
 * address_try.c - one call of the address driver, for addresses.bats: address_try CALL IP [STANDBY [TO GATEWAY]...]
 * "by-hand" is a start without a cluster. An empty word stands for none.
 */
#include <stdio.h>
#include <string.h>

#include "failover/keeper/resource.h"

void keeper_say(const char *, ...)
{
}

int main(int argc, char **argv)
{
	const struct {
		const char *name;
		resource_call *call;
	} calls[] = { { "start", address_driver.start }, { "by-hand", address_driver.start },
		      { "check", address_driver.check }, { "stop", address_driver.stop },
		      { "defer", address_defer },	 { "detach", address_detach },
		      { "attach", address_driver.start } };
	struct package_setting routes[PACKAGE_LIST_MAX];
	struct resource resource = { .kind = RESOURCE_ADDRESS, .settings = routes };
	struct err err = { .text = "no such call" };
	static const struct cluster_conf no_arbiters;
	struct keeper keeper = { .conf = &no_arbiters };

	if (argc < 3 || argc > PACKAGE_LIST_MAX)
		return 2;
	keeper.order.is_by_hand = strcmp(argv[1], "by-hand") == 0;
	resource.name = argv[2];
	resource.ip.standby = argc > 3 && *argv[3] ? argv[3] : NULL;
	for (int i = 5; i < argc; i += 2)
		routes[resource.settings_count++] = (struct package_setting){ argv[i - 1],
									      *argv[i] ? argv[i]
										       : NULL };
	for (size_t i = 0; i < sizeof calls / sizeof *calls; i++)
		if (strcmp(calls[i].name, argv[1]) == 0 &&
		    calls[i].call(&keeper, &resource, &err) == 0)
			return 0;
	fprintf(stderr, "%s; %s\n", err.text, err.next);
	return 1;
}
