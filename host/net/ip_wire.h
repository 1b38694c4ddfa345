/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * ip_wire.h - IP addresses as text, and the packets with which one of them moves to another machine.
 *
 * Callers: the files of host/net, and their callers.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_IP_WIRE_H
#define HOLDFAST_IP_WIRE_H

#include <stddef.h>
#include <stdint.h>

enum { IP_V4 = 4, IP_V6 = 16, IP_MAC_BYTES = 6, IP_PACKET_BYTES = 72, IP_TEXT_BYTES = 52 };

struct ip {
	uint8_t size;	/* IP_V4 or IP_V6; 0: no address */
	uint8_t prefix; /* all bits, where the text has none */
	uint8_t bytes[IP_V6];
};

struct ip_connection {
	struct ip local, remote;
	uint16_t local_port, remote_port;
};

/* "10.1.2.3" or "10.1.2.0/24". Returns 0, or RC_CONFIG. */
int ip_read(struct ip *ip, const char *text);

/* Without the prefix. Returns `text`. */
const char *ip_write(const struct ip *ip, char text[IP_TEXT_BYTES]);
#define IP_TEXT(ip) ip_write(ip, (char[IP_TEXT_BYTES]){ 0 })

/* Prefixes do not count. */
int ip_same(const struct ip *a, const struct ip *b);

/* With zeros behind the prefix. */
struct ip ip_subnet(struct ip ip);

int ip_contains(const struct ip *subnet, const struct ip *ip);

struct ip_packet {
	uint8_t to[IP_MAC_BYTES];
	uint8_t data[IP_PACKET_BYTES]; /* behind the Ethernet header */
	size_t bytes;
};

/* "Who has it?", which changes no cache: RFC 5227 2.1.1, RFC 4862 5.4.2. */
void ip_probe_out(struct ip_packet *packet, const struct ip *ip, const uint8_t *mac);

/* "It is here": RFC 5227 2.3, RFC 4861 7.2.6. Unless `is_router`, hosts of IPv6 drop their default route through it (7.2.5). */
void ip_announcement_out(struct ip_packet *packet, const struct ip *ip, const uint8_t *mac,
			 bool is_router);

/* Does the sender of this hostile packet say that it has the address? */
int ip_is_claimed(const uint8_t *data, size_t bytes, const struct ip *ip);

/* Where such a packet has the address. */
size_t ip_claim_offset(const struct ip *ip);

/* A tickle ACK: a TCP segment outside the window, with its IP header. The client answers with the right numbers
 * (RFC 9293 3.10.7.4), and a kernel that does not know the connection then resets it. */
void ip_tickle_out(struct ip_packet *packet, const struct ip_connection *connection);

#endif
