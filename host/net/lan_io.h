/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * lan_io.h - a network interface, and what this machine tells its neighbours about an address.
 *
 * Callers: floating_io.c, and its callers. An interface that is not Ethernet sends nothing, and finds no duplicate.
 */
#ifndef HOLDFAST_LAN_IO_H
#define HOLDFAST_LAN_IO_H

#include "host/net/ip_wire.h"

struct lan {
	unsigned device; /* its index; 0: it does not exist */
	int has_link, has_neighbours;
	uint8_t mac[IP_MAC_BYTES];
};

struct lan lan_look(const char *name);

/* A gratuitous ARP, or an unsolicited neighbour advertisement. It does not wait. */
void lan_announce(const struct lan *lan, const struct ip *ip);

/* A socket for lan_probe(), or a negative errno. To close it takes some 20 ms, so do what is urgent first. */
int lan_probe_open(const struct lan *lan, const struct ip *ip);

/* Ask once who has the address, and listen for the whole time. Returns 1 with the `owner`, 0, or a negative errno. */
int lan_probe(int fd, const struct lan *lan, const struct ip *ip, int listen_ms,
	      uint8_t owner[IP_MAC_BYTES]);

/* Make the client of a connection find out that it is gone. It does not wait. */
void lan_tickle(const struct ip_connection *connection);

#endif
