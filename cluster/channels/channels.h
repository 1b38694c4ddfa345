/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * channels.h - the parts of clusterd that carry messages between nodes, and their keys.
 *
 * Callers: cluster/remote, cluster/addresses, and the files of this folder.
 *
 *	node --> packet_io.c (seals, judges, counts) --> udp_io.c, serial_io.c
 *	              `-- ring_io.c (keys)
 */
#ifndef HOLDFAST_CHANNELS_H
#define HOLDFAST_CHANNELS_H

#include <netinet/in.h>

#include "cluster/client/ring_wire.h"
#include "cluster/daemon/clusterd.h"

/* The keys in force, once the part "ring" has begun. A rotation changes them between two turns of the loop. */
const struct ring *clusterd_ring(void);

enum interface_reach {
	INTERFACE_PASSES, /* a peer or a polling target answers, or it has no target */
	INTERFACE_UNANSWERED,
	INTERFACE_UNTOLD, /* its first polls are under way */
};

enum interface_reach interface_reach(const char *name);

/* ---- within this folder ---- */

union ip_address {
	struct sockaddr_in6 v6;
	struct sockaddr_in v4;
	struct sockaddr any;
};

/* From an address in numbers, which the configuration has checked. */
union ip_address ip_address_of(const char *ip, unsigned port);

/* Ports do not count. */
int ip_address_same(const union ip_address *a, const union ip_address *b);

/* Bind a socket to the device that has this name now. Returns 0, or -1 with errno. */
int socket_follow(int fd, const char *interface);

/* setsockopt() for an int. */
int option_set(int fd, int level, int name, int value);

/* A raw ICMP socket that gets only the echoes with this token. Returns it, or -1 with errno. */
int echo_socket_open(bool is_v6, uint64_t token);

/* The address of a node on a heartbeat subnet. */
const union ip_address *udp_address(unsigned node, unsigned channel);

/* The device that alone carries a heartbeat subnet; NULL: the routes choose. */
const char *udp_device(const struct clusterd *daemon, unsigned channel);

/* These never wait: what cannot go now is dropped. They return 1 if it went. */
int udp_send(unsigned channel, const union ip_address *to, const uint8_t *data, size_t bytes);
int serial_send(const uint8_t *data, size_t bytes);

/* Hostile bytes have come. `source` is NULL on the serial line. Returns whether they were accepted. */
int packet_receive(struct clusterd *daemon, unsigned channel, const union ip_address *source,
		   const uint8_t *data, size_t bytes);

/* A channel cannot be opened, or can again (NULL). It may be repeated; only a change is told. */
void packet_channel_fault(struct clusterd *daemon, unsigned channel, const struct err *why);

/* Has no heartbeat interface a carrier? */
int interfaces_are_unplugged(const struct clusterd *daemon);

#endif
