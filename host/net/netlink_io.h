/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * netlink_io.h - the addresses, routes and TCP connections of this machine's kernel.
 *
 * Callers: floating_io.c, and its callers; the keeper. Each call may wait for a driver.
 * All return 0 or a negative errno.
 */
#ifndef HOLDFAST_NETLINK_IO_H
#define HOLDFAST_NETLINK_IO_H

#include "host/net/ip_wire.h"

#define NETLINK_FOR_EVER UINT32_MAX

/* Any machine on a link can cause an address of IPv6 there (RFC 4862). From the most trusted to the least. */
enum netlink_origin {
	NETLINK_STATIC, /* and all of IPv4 */
	NETLINK_MANAGED, /* by a daemon that adds static and advertised ones alike, with noprefixroute */
	NETLINK_ADVERTISED,
};

struct netlink_address {
	struct ip ip;
	unsigned device;
	int is_floating; /* netlink_address_put() has made it */
	enum netlink_origin origin;
	uint32_t added; /* when, in the kernel's 1/100 s; a new lifetime does not change it */
};

struct netlink_route {
	struct ip to, gateway; /* the gateway may be none */
};

/* All addresses. free() *all, also after a failure. */
int netlink_addresses(struct netlink_address **all, size_t *count);

/* The first gives -EINTR while other addresses keep changing. This one waits for a quiet moment, 50 s at most. */
int netlink_addresses_await(struct netlink_address **all, size_t *count);

/* Add an address, or set its lifetime anew. It brings no route, and the kernel prefers other sources. */
int netlink_address_put(unsigned device, const struct ip *ip, uint32_t lifetime_s);

/* One that is not there is no failure. */
int netlink_address_remove(unsigned device, const struct ip *ip);

/* The route goes before others to the same place. Neither call touches those. */
int netlink_route_put(unsigned device, const struct netlink_route *route, const struct ip *source);
int netlink_route_remove(unsigned device, const struct netlink_route *route,
			 const struct ip *source);

/* The length of the prefix of the route that leads there now; -errno if none does. */
int netlink_route_prefix(const struct ip *to);

/* Show each open TCP connection to `judge`, and reset those for which it returns 1.
 * `group` is the id of the control group (version 2) in which its socket was made; 0 before Linux 5.8. */
typedef int netlink_judge(const struct ip_connection *connection, uint64_t group, void *context);
int netlink_connections(netlink_judge *judge, void *context);

/* The same for those that no process has open any more, and whose peer has not acknowledged all their data. */
int netlink_orphans(netlink_judge *judge, void *context);

#endif
