/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * ip_wire.c - addresses, ARP, neighbour discovery and tickle ACKs; see ip_wire.h.
 */
#include "host/net/ip_wire.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#include "base/cluster_conf.h"
#include "base/rc.h"

enum {
	ARP_BYTES = 28,
	ARP_SENDER = 14,
	ARP_TARGET = 24,
	V4_HEAD_BYTES = 20,
	V6_HEAD_BYTES = 40,
	HOPS = 255,
	ND_SOLICIT = 135,
	ND_ADVERTISE = 136,
	ND_ROUTER = 0x80,
	ND_OVERRIDE = 0x20,
	ND_TARGET = 8,
	ND_BYTES = 24,
	ND_OPTION_BYTES = 8,
	TCP_BYTES = 20,
	TCP_ACK = 0x10,
};

/* Ethernet, IPv4, their sizes, and "request". */
static const uint8_t arp_head[] = { 0, 1, 8, 0, IP_MAC_BYTES, IP_V4, 0, 1 };

int ip_read(struct ip *ip, const char *text)
{
	char plain[IP_TEXT_BYTES] = "", *end;
	size_t length = strcspn(text, "/");
	unsigned long prefix;

	*ip = (struct ip){ 0 };
	if (length < sizeof plain)
		memcpy(plain, text, length);
	ip->size = (uint8_t)cluster_conf_ip(plain, ip->bytes);
	ip->prefix = (uint8_t)(8 * ip->size);
	if (!ip->size || !text[length])
		return ip->size ? 0 : RC_CONFIG;
	prefix = strtoul(text + length + 1, &end, 10);
	if (*end || end == text + length + 1 || prefix > ip->prefix)
		return RC_CONFIG;
	ip->prefix = (uint8_t)prefix;
	return 0;
}

const char *ip_write(const struct ip *ip, char text[IP_TEXT_BYTES])
{
	inet_ntop(ip->size == IP_V4 ? AF_INET : AF_INET6, ip->bytes, text, IP_TEXT_BYTES);
	return text;
}

int ip_same(const struct ip *a, const struct ip *b)
{
	return a->size == b->size && memcmp(a->bytes, b->bytes, a->size) == 0;
}

struct ip ip_subnet(struct ip ip)
{
	for (unsigned bit = ip.prefix; bit < 8u * ip.size; bit++)
		ip.bytes[bit / 8] &= (uint8_t)~(0x80 >> bit % 8);
	return ip;
}

int ip_contains(const struct ip *subnet, const struct ip *ip)
{
	struct ip a = ip_subnet(*subnet), b = *ip;

	b.prefix = a.prefix;
	b = ip_subnet(b);
	return ip_same(&a, &b);
}

/* ---- packets ---- */

static void put16(uint8_t *at, size_t value)
{
	memcpy(at, &(uint16_t){ htons((uint16_t)value) }, 2);
}

/* Put the IP header before a payload of an even size, and fill in the checksum of that payload. The kernel fills in
 * the one of an IPv4 header. */
static void packet_wrap(struct ip_packet *packet, const struct ip *from, const struct ip *to,
			uint8_t protocol, const uint8_t *payload, size_t bytes)
{
	const int is_v4 = to->size == IP_V4;
	const size_t head = is_v4 ? V4_HEAD_BYTES : V6_HEAD_BYTES;
	const size_t addresses = head - 2 * (size_t)to->size;
	size_t sum = protocol + bytes;
	uint8_t *data = packet->data;

	packet->bytes = head + bytes;
	data[0] = is_v4 ? 0x45 : 0x60;
	put16(data + (is_v4 ? 2 : 4), is_v4 ? packet->bytes : bytes);
	data[is_v4 ? 9 : 6] = protocol;
	data[is_v4 ? 8 : 7] = HOPS;
	memcpy(data + addresses, from->bytes, to->size);
	memcpy(data + addresses + to->size, to->bytes, to->size);
	memcpy(data + head, payload, bytes);
	for (size_t i = addresses; i < packet->bytes; i += 2)
		sum += (size_t)data[i] << 8 | data[i + 1];
	while (sum >> 16)
		sum = (sum & 0xffff) + (sum >> 16);
	put16(data + head + (protocol == IPPROTO_TCP ? 16 : 2), ~sum);
}

static void arp_out(struct ip_packet *packet, const struct ip *sender, const struct ip *target,
		    const uint8_t *mac)
{
	*packet = (struct ip_packet){ .bytes = ARP_BYTES };
	memset(packet->to, 0xff, IP_MAC_BYTES);
	memcpy(packet->data, arp_head, sizeof arp_head);
	memcpy(packet->data + sizeof arp_head, mac, IP_MAC_BYTES);
	memcpy(packet->data + ARP_SENDER, sender->bytes, IP_V4);
	memcpy(packet->data + ARP_TARGET, target->bytes, IP_V4);
}

static void nd_out(struct ip_packet *packet, const struct ip *from, const struct ip *group,
		   const uint8_t *message, size_t bytes)
{
	*packet = (struct ip_packet){ .to = { 0x33, 0x33 } };
	memcpy(packet->to + 2, group->bytes + 12, 4);
	packet_wrap(packet, from, group, IPPROTO_ICMPV6, message, bytes);
}

void ip_probe_out(struct ip_packet *packet, const struct ip *ip, const uint8_t *mac)
{
	static const struct ip nobody;
	struct ip solicited = { .size = IP_V6, .bytes = { 0xff, 2, [11] = 1, 0xff } };
	uint8_t message[ND_BYTES] = { ND_SOLICIT };

	if (ip->size == IP_V4) {
		arp_out(packet, &nobody, ip, mac);
		return;
	}
	memcpy(solicited.bytes + 13, ip->bytes + 13, 3);
	memcpy(message + ND_TARGET, ip->bytes, IP_V6);
	nd_out(packet, &nobody, &solicited, message, sizeof message);
}

void ip_announcement_out(struct ip_packet *packet, const struct ip *ip, const uint8_t *mac,
			 bool is_router)
{
	static const struct ip all_nodes = { .size = IP_V6, .bytes = { 0xff, 2, [15] = 1 } };
	/* The option is the target's link-layer address. */
	uint8_t message[ND_BYTES + ND_OPTION_BYTES] = { ND_ADVERTISE, [4] = ND_OVERRIDE,
							[ND_BYTES] = 2, 1 };

	if (ip->size == IP_V4) {
		arp_out(packet, ip, ip, mac);
		return;
	}
	if (is_router)
		message[4] |= ND_ROUTER;
	memcpy(message + ND_TARGET, ip->bytes, IP_V6);
	memcpy(message + ND_BYTES + 2, mac, IP_MAC_BYTES);
	nd_out(packet, ip, &all_nodes, message, sizeof message);
}

size_t ip_claim_offset(const struct ip *ip)
{
	return ip->size == IP_V4 ? ARP_SENDER : V6_HEAD_BYTES + ND_TARGET;
}

int ip_is_claimed(const uint8_t *data, size_t bytes, const struct ip *ip)
{
	const size_t at = ip_claim_offset(ip);

	if (bytes < at + ip->size || memcmp(data + at, ip->bytes, ip->size) != 0)
		return 0;
	if (ip->size == IP_V4) /* a request or a reply */
		return memcmp(data, arp_head, sizeof arp_head - 1) == 0;
	return data[6] == IPPROTO_ICMPV6 && data[7] == HOPS && data[V6_HEAD_BYTES] == ND_ADVERTISE;
}

void ip_tickle_out(struct ip_packet *packet, const struct ip_connection *connection)
{
	uint8_t segment[TCP_BYTES] = { [12] = TCP_BYTES / 4 << 4, TCP_ACK, 4 /* a window */ };

	*packet = (struct ip_packet){ 0 };
	put16(segment, connection->local_port);
	put16(segment + 2, connection->remote_port);
	packet_wrap(packet, &connection->local, &connection->remote, IPPROTO_TCP, segment,
		    sizeof segment);
}
