/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * udp_io.c - one UDP socket for each heartbeat subnet; see channels.h.
 *
 * A socket is bound to its address and its device, so that no route can make two channels share a cable.
 * Each tick opens what could not be opened, and follows a device that was made anew.
 */
#include <errno.h>
#include <net/if.h>
#include <netinet/ip.h>
#include <stdlib.h>

#include "cluster/channels/channels.h"
#include "cluster/channels/packet_wire.h"

enum {
	READS_IN_A_TURN = 32, /* then timers and other channels have theirs, also in a flood */
	/* Packets for dead peers wait for ARP, and count against the buffer meanwhile. */
	BUFFER_BYTES = 2 << 20,
};

struct subnet {
	uv_poll_t poll;
	int fd, is_bound;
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

int udp_send(unsigned channel, const union ip_address *to, const uint8_t *data, size_t bytes)
{
	const struct subnet *subnet = &subnets[channel];

	return subnet->is_bound && sendto(subnet->fd, data, bytes, 0, &to->any, sizeof *to) >= 0;
}

static void readable(uv_poll_t *poll, int status, int events)
{
	const struct subnet *subnet = (struct subnet *)poll;

	(void)events;
	if (status < 0) /* libuv has stopped; the read takes the error away */
		uv_poll_start(poll, UV_READABLE, readable);
	for (int i = 0; i < READS_IN_A_TURN; i++) {
		uint8_t data[PACKET_BYTES_MAX + 1];
		union ip_address source = { 0 };
		socklen_t size = sizeof source;
		ssize_t got = recvfrom(subnet->fd, data, sizeof data, 0, &source.any, &size);

		if (got < 0)
			return;
		packet_receive(poll->data, (unsigned)(subnet - subnets), &source, data,
			       (size_t)got);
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
		{ IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DONT },
		{ IPPROTO_IP, IP_TOS, IPTOS_CLASS_CS6 },
		{ IPPROTO_IPV6, IPV6_TCLASS, IPTOS_CLASS_CS6 },
		{ SOL_SOCKET, SO_PRIORITY, 6 },
	};

	for (size_t i = 0; i < sizeof options / sizeof *options; i++)
		setsockopt(fd, options[i].level, options[i].name, &options[i].value, sizeof(int));
}

static int subnet_open(struct clusterd *daemon, struct subnet *subnet)
{
	subnet->fd = socket(subnet->nodes[daemon->self].any.sa_family,
			    SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (subnet->fd < 0)
		return -1;
	if (uv_poll_init(&daemon->loop, &subnet->poll, subnet->fd) != 0)
		abort();
	socket_tune(subnet->fd);
	subnet->poll.data = daemon;
	uv_poll_start(&subnet->poll, UV_READABLE, readable);
	return 0;
}

static int subnet_bind(struct clusterd *daemon, unsigned channel, struct err *err)
{
	const struct cluster_address *own = &daemon->conf->nodes[daemon->self].heartbeats[channel];
	const union ip_address *address = udp_address(daemon->self, channel);
	struct subnet *subnet = &subnets[channel];

	if (subnet->fd < 0 && subnet_open(daemon, subnet))
		return err_set(err, RC_UNREACHABLE, "check that the kernel has this version of IP",
			       "has no socket for %s (%s)", own->ip, strerror(errno));
	if (own->interface && socket_follow(subnet->fd, own->interface) != 0)
		return err_set(err, RC_UNREACHABLE, "check NETWORK_INTERFACE with \"ip link\"",
			       "cannot use %s (%s)", own->interface, strerror(errno));
	if (!subnet->is_bound && bind(subnet->fd, &address->any, sizeof *address) != 0)
		return err_set(
			err, RC_UNREACHABLE,
			"check HEARTBEAT_IP with \"ip address\", and the port with \"ss -ulp\"",
			"cannot listen at %s port %u (%s)", own->ip, daemon->conf->port,
			strerror(errno));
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

static void tick(struct clusterd *daemon, mono_t now)
{
	(void)now;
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
		subnet->fd = -1;
		subnet_bind(daemon, c, &told_by_tick);
	}
	return 0;
}

const struct clusterd_part udp_part = { .begin = begin, .tick = tick };
