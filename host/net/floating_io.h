/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * floating_io.h - a floating address: one that moves between machines, with its routes and its standby interface.
 *
 * Callers: cluster/addresses, which renews such addresses; failover/client/address_io.c, which asks for that.
 *
 * The two share files beside the socket of clusterd, which `home` names:
 *	HOME.addresses/IP	clusterd renews this address
 *	HOME.addresses/+IP	a client asks for that; it means nothing without his request
 *	HOME.disabled/NAME	this interface counts as failed
 */
#ifndef HOLDFAST_FLOATING_IO_H
#define HOLDFAST_FLOATING_IO_H

#include <net/if.h>

#include "base/err.h"
#include "host/net/lan_io.h"
#include "host/net/netlink_io.h"

enum { FLOATING_ROUTES_MAX = 16 };

enum floating_side { FLOATING_PRIMARY, FLOATING_STANDBY, FLOATING_SIDES };

/* Its file has these bytes. An upgrade reads them, so members are only ever added at the end. */
struct floating {
	struct ip ip;				   /* with the prefix of its subnet */
	char interfaces[FLOATING_SIDES][IFNAMSIZ]; /* "": none */
	uint8_t routes_count;
	struct netlink_route routes[FLOATING_ROUTES_MAX];
};

/* ---- the kernel; these may wait ---- */

/* The stationary address in whose subnet `ip` lies; NULL: none. The most trusted origin wins; then the
 * longest prefix; and unless they are static, the oldest. */
const struct netlink_address *floating_subnet(const struct netlink_address *all, size_t count,
					      const struct ip *ip);

/* An interface that is disabled has no link. */
struct lan floating_look(const char *home, const char *interface);

/* The first interface that has a link. If there is none: the primary, without lan->has_link. */
enum floating_side floating_choose(const char *home, const struct floating *it, struct lan *lan);

/* As the kernel gets it: alone, as /32 or /128.
 * IPv4: the first address of a subnet decides about the route to it, and takes the others with it when it goes. After an
 * ifdown and ifup the floating one would be the first.
 * IPv6: dnsmasq would advertise the whole prefix with the lifetime of this address. */
struct ip floating_address(const struct floating *it);

/* Add the address and its routes, or renew them. */
int floating_put(const struct floating *it, enum floating_side side, unsigned device,
		 uint32_t lifetime_s, struct err *err);

int floating_remove(const struct floating *it, enum floating_side side, struct err *err);

/* ---- the files ---- */

/* S5: a client may be killed while he waits for a lease. So his file counts only once clusterd has accepted it. */
int floating_ask(const char *home, const struct floating *it, struct err *err);
int floating_accept(const char *home, const struct ip *ip, struct err *err);

/* RC_STATE: there is none. RC_INTERNAL: it cannot be read. Both leave *it as it was. */
int floating_load(const char *home, const struct ip *ip, struct floating *it);

void floating_forget(const char *home, const struct ip *ip);
void floating_list(const char *home, void (*found)(const struct ip *ip));

int floating_disable(const char *home, const char *interface, int is_disabled, struct err *err);
int floating_is_disabled(const char *home, const char *interface);

#endif
