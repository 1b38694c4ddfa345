/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * udp_io.c - one UDP socket for each heartbeat subnet; see channels.h.
 *
 * A socket is bound to its address and its device, so that no route can make two channels share a cable.
 * Without NETWORK_INTERFACE it takes packets from any device. Then a second socket is bound to the device through which
 * the peers are heard. The kernel prefers that one, so a flood through another device cannot fill its queue.
 * With IPv6 any router advertisement can add a route. So there the second socket is on the address's own device, and sends.
 * Each tick opens what could not be opened, and follows a device that was made anew.
 */
#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/ip.h>
#include <sodium.h>
#include <stdlib.h>

#include "cluster/channels/channels.h"
#include "cluster/channels/packet_wire.h"

enum {
	READS_IN_A_TURN = 32, /* then timers and other channels have theirs, also in a flood */
	/* Packets for dead peers wait for ARP, and count against the buffer meanwhile. */
	BUFFER_BYTES = 2 << 20,
};

struct receiver {
	uv_poll_t poll;
	int fd;
	unsigned channel;
};

struct subnet {
	struct receiver first, second;
	char home[IFNAMSIZ]; /* the device through which the second one sends; "": it does not */
	nodes_t reached;     /* the last packet to them has left through the second one */
	nodes_t astray;	     /* their last one has come through the first */
	int is_bound, has_second;
	union ip_address nodes[CLUSTER_NODES_MAX + 1];
};

static struct subnet subnets[CLUSTER_HEARTBEATS_MAX];

union ip_address ip_address_of(const char *ip, unsigned port)
{
	union ip_address address = { 0 };

	if (uv_ip4_addr(ip, (int)port, &address.v4) != 0)
		uv_ip6_addr(ip, (int)port, &address.v6);
	return address;
}

int ip_address_same(const union ip_address *a, const union ip_address *b)
{
	if (a->any.sa_family != b->any.sa_family)
		return 0;
	if (a->any.sa_family == AF_INET)
		return a->v4.sin_addr.s_addr == b->v4.sin_addr.s_addr;
	return IN6_ARE_ADDR_EQUAL(&a->v6.sin6_addr, &b->v6.sin6_addr);
}

const union ip_address *udp_address(unsigned node, unsigned channel)
{
	return &subnets[channel].nodes[node];
}

const char *udp_device(const struct clusterd *daemon, unsigned channel)
{
	const struct subnet *subnet = &subnets[channel];
	const nodes_t peers = daemon->conf->node_set & ~node_bit(daemon->self);

	if (subnet->home[0] && !subnet->astray && !(peers & ~subnet->reached))
		return subnet->home;
	return daemon->conf->nodes[daemon->self].heartbeats[channel].interface;
}

static void way_note(const struct subnet *subnet, nodes_t *set, const union ip_address *peer,
		     int is_in)
{
	for (unsigned n = 1; subnet->home[0] && n <= CLUSTER_NODES_MAX; n++)
		if (ip_address_same(peer, &subnet->nodes[n]))
			*set = is_in ? *set | node_bit(n) : *set & ~node_bit(n);
}

int udp_send(unsigned channel, const union ip_address *to, const uint8_t *data, size_t bytes)
{
	struct subnet *subnet = &subnets[channel];
	/* That fails at once if the device has no route to the peer. */
	const int is_home = subnet->home[0] && subnet->has_second &&
			    sendto(subnet->second.fd, data, bytes, 0, &to->any, sizeof *to) >= 0;

	way_note(subnet, &subnet->reached, to, is_home);
	if (is_home)
		return 1;
	return subnet->is_bound &&
	       sendto(subnet->first.fd, data, bytes, 0, &to->any, sizeof *to) >= 0;
}

static void second_bind(struct clusterd *daemon, unsigned channel, int device);

/* The index of the device that a packet has come through; 0: it was not asked for. */
static int device_of(const struct msghdr *message)
{
	const struct cmsghdr *it = CMSG_FIRSTHDR(message);
	int device = 0;

	if (it)
		memcpy(&device,
		       CMSG_DATA(it) + (it->cmsg_level == IPPROTO_IP
						? offsetof(struct in_pktinfo, ipi_ifindex)
						: offsetof(struct in6_pktinfo, ipi6_ifindex)),
		       sizeof device);
	return device;
}

static void readable(uv_poll_t *poll, int status, int)
{
	const struct receiver *it = (struct receiver *)poll;
	struct subnet *subnet = &subnets[it->channel];

	if (status < 0) /* libuv has stopped; the read takes the error away */
		uv_poll_start(poll, UV_READABLE, readable);
	for (int i = 0; i < READS_IN_A_TURN; i++) {
		alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(struct in6_pktinfo))];
		uint8_t data[PACKET_BYTES_MAX + 1];
		union ip_address source = { 0 };
		struct msghdr message = { .msg_name = &source,
					  .msg_namelen = sizeof source,
					  .msg_iov = &(struct iovec){ data, sizeof data },
					  .msg_iovlen = 1,
					  .msg_control = control,
					  .msg_controllen = sizeof control };
		const ssize_t got = recvmsg(it->fd, &message, 0);

		if (got < 0)
			return;
		if (!packet_receive(poll->data, it->channel, &source, data, (size_t)got))
			continue;
		way_note(subnet, &subnet->astray, &source, it == &subnet->first);
		if (device_of(&message))
			second_bind(poll->data, it->channel, device_of(&message));
	}
}

/* All of these only help, so a failure is none. */
static void socket_tune(int fd)
{
	static const struct {
		int level, name, value;
	} options[] = {
		{ SOL_SOCKET, SO_SNDBUFFORCE, BUFFER_BYTES },
		{ SOL_SOCKET, SO_RCVBUFFORCE, BUFFER_BYTES },
		/* Any host can forge a small path MTU, and then crowd out the fragments. */
		{ IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_OMIT },
		{ IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_OMIT },
		{ IPPROTO_IP, IP_TOS, IPTOS_CLASS_CS6 },
		{ IPPROTO_IPV6, IPV6_TCLASS, IPTOS_CLASS_CS6 },
		{ SOL_SOCKET, SO_PRIORITY, 6 },
	};

	for (size_t i = 0; i < sizeof options / sizeof *options; i++)
		setsockopt(fd, options[i].level, options[i].name, &options[i].value, sizeof(int));
}

int option_set(int fd, int level, int name, int value)
{
	return setsockopt(fd, level, name, &value, sizeof value);
}

static int receiver_open(struct clusterd *daemon, struct receiver *it)
{
	it->fd = socket(udp_address(daemon->self, it->channel)->any.sa_family,
			SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (it->fd < 0)
		return -1;
	if (uv_poll_init(&daemon->loop, &it->poll, it->fd) != 0)
		abort();
	socket_tune(it->fd);
	it->poll.data = daemon;
	uv_poll_start(&it->poll, UV_READABLE, readable);
	return 0;
}

/* If this fails, the first socket goes on getting all, and its next packet brings another try. */
static void second_bind(struct clusterd *daemon, unsigned channel, int device)
{
	const union ip_address *address = udp_address(daemon->self, channel);
	struct subnet *it = &subnets[channel];

	if ((it->second.fd < 0 && receiver_open(daemon, &it->second)) ||
	    option_set(it->second.fd, SOL_SOCKET, SO_BINDTOIFINDEX, device) || it->has_second)
		return;
	/* The port is shared only for this moment, and only with the same user. */
	option_set(it->first.fd, SOL_SOCKET, SO_REUSEPORT, 1);
	option_set(it->second.fd, SOL_SOCKET, SO_REUSEPORT, 1);
	it->has_second = bind(it->second.fd, &address->any, sizeof *address) == 0;
	option_set(it->first.fd, SOL_SOCKET, SO_REUSEPORT, 0);
	option_set(it->second.fd, SOL_SOCKET, SO_REUSEPORT, 0);
}

/* Only when it must, for it may wait for a driver. A loopback or dummy device carries nothing. */
static void home_find(struct subnet *subnet, const union ip_address *address)
{
	struct ifaddrs *all = NULL;

	subnet->home[0] = '\0';
	getifaddrs(&all);
	for (const struct ifaddrs *it = all; it; it = it->ifa_next)
		if (it->ifa_addr && ip_address_same(address, (const void *)it->ifa_addr) &&
		    (!(it->ifa_flags & (IFF_LOOPBACK | IFF_NOARP)) ||
		     it->ifa_flags & IFF_POINTOPOINT))
			snprintf(subnet->home, sizeof subnet->home, "%s", it->ifa_name);
	freeifaddrs(all);
}

/* Is the address on another device now, and only there? This file takes no lock that a driver may hold. */
static int home_has_moved(const struct subnet *subnet, const union ip_address *address)
{
	FILE *file = fopen("/proc/net/if_inet6", "re");
	char own[33], ip[33], device[IFNAMSIZ];
	int is_here = 0, is_elsewhere = 0;

	if (!file)
		return 0;
	sodium_bin2hex(own, sizeof own, address->v6.sin6_addr.s6_addr, 16);
	while (fscanf(file, "%32s %*s %*s %*s %*s %15s", ip, device) == 2) {
		is_here |= strcmp(ip, own) == 0 && strcmp(device, subnet->home) == 0;
		is_elsewhere |= strcmp(ip, own) == 0;
	}
	fclose(file);
	return is_elsewhere && !is_here;
}

static void home_follow(struct clusterd *daemon, unsigned channel)
{
	const struct subnet *subnet = &subnets[channel];

	if (subnet->has_second)
		socket_follow(subnet->second.fd, subnet->home);
	else
		second_bind(daemon, channel, (int)if_nametoindex(subnet->home));
}

static int subnet_bind(struct clusterd *daemon, unsigned channel, struct err *err)
{
	const struct cluster_address *own = &daemon->conf->nodes[daemon->self].heartbeats[channel];
	const union ip_address *address = udp_address(daemon->self, channel);
	struct subnet *subnet = &subnets[channel];

	if (subnet->first.fd < 0 && receiver_open(daemon, &subnet->first))
		return err_set(err, RC_UNREACHABLE, "check that the kernel has this version of IP",
			       "has no socket for %s (%s)", own->ip, strerror(errno));
	if (own->interface && socket_follow(subnet->first.fd, own->interface) != 0)
		return err_set(err, RC_UNREACHABLE, "check NETWORK_INTERFACE with \"ip link\"",
			       "cannot use %s (%s)", own->interface, strerror(errno));
	if (!subnet->is_bound && bind(subnet->first.fd, &address->any, sizeof *address) != 0)
		return err_set(
			err, RC_UNREACHABLE,
			"check HEARTBEAT_IP with \"ip address\", and the port with \"ss -ulp\"",
			"cannot listen at %s port %u (%s)", own->ip, daemon->conf->port,
			strerror(errno));
	if (!subnet->is_bound && !own->interface) {
		const int is_v4 = address->any.sa_family == AF_INET;

		if (!is_v4)
			home_find(subnet, address);
		option_set(subnet->first.fd, is_v4 ? IPPROTO_IP : IPPROTO_IPV6,
			   is_v4 ? IP_PKTINFO : IPV6_RECVPKTINFO, !subnet->home[0]);
	}
	if (subnet->home[0] && home_has_moved(subnet, address))
		home_find(subnet, address);
	if (subnet->home[0])
		home_follow(daemon, channel);
	subnet->is_bound = 1;
	return 0;
}

int socket_follow(int fd, const char *interface)
{
	char bound[IFNAMSIZ] = "";
	socklen_t size = sizeof bound;

	if (getsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, bound, &size) == 0 &&
	    strcmp(bound, interface) == 0)
		return 0;
	return setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, interface, (socklen_t)strlen(interface));
}

static void tick(struct clusterd *daemon, mono_t)
{
	for (unsigned c = 0; c < daemon->conf->heartbeats_count; c++) {
		struct err err = { 0 };

		packet_channel_fault(daemon, c, subnet_bind(daemon, c, &err) ? &err : NULL);
	}
}

static int begin(struct clusterd *daemon, struct err *err)
{
	const struct cluster_conf *conf = daemon->conf;

	(void)err;
	for (unsigned c = 0; c < conf->heartbeats_count; c++) {
		struct subnet *subnet = &subnets[c];
		struct err told_by_tick = { 0 };

		for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++)
			if (conf->nodes[n].name)
				subnet->nodes[n] = ip_address_of(conf->nodes[n].heartbeats[c].ip,
								 conf->port);
		subnet->first = subnet->second = (struct receiver){ .fd = -1, .channel = c };
		subnet_bind(daemon, c, &told_by_tick);
	}
	return 0;
}

const struct clusterd_part udp_part = { .begin = begin, .tick = tick };
