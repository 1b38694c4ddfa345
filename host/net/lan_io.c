/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * lan_io.c - packet sockets; see lan_io.h.
 */
#include "host/net/lan_io.h"

#include <errno.h>
#include <linux/filter.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/in.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "host/clock.h"
#include "host/file.h"

enum { BURST_BYTES = 1 << 20 };

struct lan lan_look(const char *name)
{
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct ifreq it = { 0 };
	struct lan lan = { 0 };

	if (fd < 0)
		return lan;
	snprintf(it.ifr_name, sizeof it.ifr_name, "%s", name);
	if (ioctl(fd, SIOCGIFINDEX, &it) == 0)
		lan.device = (unsigned)it.ifr_ifindex;
	if (lan.device && ioctl(fd, SIOCGIFFLAGS, &it) == 0) {
		lan.has_link = (it.ifr_flags & IFF_RUNNING) != 0;
		lan.has_neighbours = !(it.ifr_flags & IFF_NOARP) &&
				     ioctl(fd, SIOCGIFHWADDR, &it) == 0 &&
				     it.ifr_hwaddr.sa_family == ARPHRD_ETHER;
		memcpy(lan.mac, it.ifr_hwaddr.sa_data, IP_MAC_BYTES);
	}
	close(fd);
	return lan;
}

static struct sockaddr_ll link_address(const struct lan *lan, const struct ip *ip)
{
	return (struct sockaddr_ll){ .sll_family = AF_PACKET,
				     .sll_protocol = htons(ip->size == IP_V4 ? ETH_P_ARP
									     : ETH_P_IPV6),
				     .sll_ifindex = (int)lan->device,
				     .sll_halen = IP_MAC_BYTES };
}

static int frame_send(int fd, const struct lan *lan, const struct ip *ip,
		      const struct ip_packet *packet)
{
	struct sockaddr_ll to = link_address(lan, ip);

	memcpy(to.sll_addr, packet->to, IP_MAC_BYTES);
	return sendto(fd, packet->data, packet->bytes, 0, (void *)&to, sizeof to) < 0 ? -errno : 0;
}

/* A socket that only sends, and stays open. */
static int sender(int *fd, int family, int type, int protocol)
{
	if (*fd < 0 && (*fd = socket(family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol)) >= 0)
		setsockopt(*fd, SOL_SOCKET, SO_SNDBUFFORCE, &(int){ BURST_BYTES }, sizeof(int));
	return *fd;
}

/* The kernel's own advertisements go by the same setting. */
static bool forwards_v6(const struct lan *lan)
{
	char name[IFNAMSIZ], path[64], value[8];

	if (!if_indextoname(lan->device, name))
		return false;
	snprintf(path, sizeof path, "/proc/sys/net/ipv6/conf/%s/forwarding", name);
	return file_read(path, value, sizeof value) > 0 && value[0] != '0';
}

void lan_announce(const struct lan *lan, const struct ip *ip)
{
	static int fd = -1;
	struct ip_packet packet;

	ip_announcement_out(&packet, ip, lan->mac, ip->size == IP_V6 && forwards_v6(lan));
	if (lan->has_neighbours && sender(&fd, AF_PACKET, SOCK_DGRAM, 0) >= 0)
		frame_send(fd, lan, ip, &packet);
}

int lan_probe_open(const struct lan *lan, const struct ip *ip)
{
	/* Other traffic must not crowd the answer out. The last two bytes of the address keep most of it away. */
	const unsigned last = ip->size - 2u;
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_H | BPF_ABS, (unsigned)ip_claim_offset(ip) + last),
		BPF_JUMP(BPF_JMP | BPF_JEQ, 256u * ip->bytes[last] + ip->bytes[last + 1], 0, 1),
		BPF_STMT(BPF_RET, IP_PACKET_BYTES),
		BPF_STMT(BPF_RET, 0),
	};
	const struct sock_fprog filter = { sizeof code / sizeof *code, code };
	const struct sockaddr_ll here = link_address(lan, ip);
	int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), rc;

	if (fd < 0)
		return -errno;
	if (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) == 0 &&
	    bind(fd, (const void *)&here, sizeof here) == 0)
		return fd;
	rc = -errno;
	close(fd);
	return rc;
}

int lan_probe(int fd, const struct lan *lan, const struct ip *ip, int listen_ms,
	      uint8_t owner[IP_MAC_BYTES])
{
	struct pollfd wait = { .fd = fd, .events = POLLIN };
	struct ip_packet packet;
	mono_t until;
	int rc;

	if (!lan->has_neighbours)
		return 0;
	ip_probe_out(&packet, ip, lan->mac);
	rc = frame_send(fd, lan, ip, &packet);
	if (rc)
		return rc;
	until = mono_add_ms(clock_now(), listen_ms);
	do {
		struct sockaddr_ll from = { 0 };
		socklen_t size = sizeof from;
		ssize_t got;

		poll(&wait, 1, (int)mono_left_ms(clock_now(), until));
		got = recvfrom(fd, packet.data, sizeof packet.data, 0, (void *)&from, &size);
		if (got > 0 && ip_is_claimed(packet.data, (size_t)got, ip)) {
			memcpy(owner, from.sll_addr, IP_MAC_BYTES);
			rc = 1;
		}
	} while (mono_before(clock_now(), until));
	return rc;
}

void lan_tickle(const struct ip_connection *connection)
{
	static int fd4 = -1, fd6 = -1;
	struct sockaddr_in to4 = { .sin_family = AF_INET };
	struct sockaddr_in6 to6 = { .sin6_family = AF_INET6 };
	struct ip_packet packet;

	ip_tickle_out(&packet, connection);
	memcpy(&to4.sin_addr, connection->remote.bytes, IP_V4);
	memcpy(&to6.sin6_addr, connection->remote.bytes, IP_V6);
	if (connection->remote.size == IP_V4 && sender(&fd4, AF_INET, SOCK_RAW, IPPROTO_RAW) >= 0)
		sendto(fd4, packet.data, packet.bytes, 0, (void *)&to4, sizeof to4);
	if (connection->remote.size == IP_V6 && sender(&fd6, AF_INET6, SOCK_RAW, IPPROTO_RAW) >= 0)
		sendto(fd6, packet.data, packet.bytes, 0, (void *)&to6, sizeof to6);
}
