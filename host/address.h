/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * address.h - the address of a host, and whether an address is this machine's.
 *
 * Callers: the commands that make a cluster. They may block, so no daemon calls them, but for
 * those about links.
 */
#ifndef HOLDFAST_ADDRESS_H
#define HOLDFAST_ADDRESS_H

enum { ADDRESS_TEXT_BYTES = 64 };

/* An address of the host that is no loopback address; IPv4 if there is one. 0, or -1. */
int address_of_host(const char *host, char ip[ADDRESS_TEXT_BYTES]);

/* The address from which this machine would talk to `peer`. Nothing is sent. 0, or -1. */
int address_towards(const char *peer, char ip[ADDRESS_TEXT_BYTES]);

int address_is_local(const char *ip);

/* Is it on an interface of this machine, and that has no link? It asks only the kernel. */
int address_lacks_link(const char *ip);

/* Has this machine an address in its subnet, and only on interfaces without a link? */
int address_subnet_lacks_link(const char *ip);

/* Does something take a TCP connection there? The time is for each address of the host. */
int address_listens(const char *host, unsigned port, int timeout_ms);

#endif
