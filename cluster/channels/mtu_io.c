/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * mtu_io.c - the part that finds heartbeat subnets which drop large packets; see mtu_core.h.
 *
 * Heartbeats are small, so they pass where the log and remote commands do not. The probes are ICMP echoes that may not
 * be fragmented. Anybody can forge an echo, so the result is only reported: no view depends on it.
 */
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <unistd.h>

#include "cluster/channels/channels.h"
#include "cluster/channels/echo_wire.h"
#include "cluster/channels/mtu_core.h"
#include "host/machine.h"

constexpr unsigned READS_MAX = CLUSTER_NODES_MAX * MTU_PROBES_MAX; /* in one tick */
constexpr int BUFFER_BYTES = 2 << 20;

static struct subnet {
	int fd; /* -1: it is not probed */
	bool is_v6;
	uint64_t token;
	struct mtu_core peers[CLUSTER_NODES_MAX + 1];
} subnets[CLUSTER_HEARTBEATS_MAX];

/* The MTU of the kernel's route to that address; 0 if there is none. */
static unsigned route_mtu(const union ip_address *to, const char *device)
{
	const bool is_v6 = to->any.sa_family == AF_INET6;
	const int fd = socket(to->any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	socklen_t size = sizeof(int);
	int mtu = 0;

	if (fd < 0)
		return 0;
	if ((!device || socket_follow(fd, device) == 0) && connect(fd, &to->any, sizeof *to) == 0)
		getsockopt(fd, is_v6 ? IPPROTO_IPV6 : IPPROTO_IP, is_v6 ? IPV6_MTU : IP_MTU, &mtu,
			   &size);
	close(fd);
	return (unsigned)mtu;
}

static void answers_read(const struct clusterd *daemon, unsigned channel)
{
	struct subnet *subnet = &subnets[channel];

	for (unsigned i = 0; i < READS_MAX; i++) {
		uint8_t data[MTU_LARGEST];
		union ip_address source = {};
		socklen_t size = sizeof source;
		const ssize_t got = recvfrom(subnet->fd, data, sizeof data, 0, &source.any, &size);

		if (got < 0)
			return;
		if (!echo_is_reply(data, (size_t)got, subnet->is_v6, subnet->token))
			continue;
		/* A raw socket of IPv4 gives the IP header too. */
		FOR_EACH_NODE (n, daemon->conf->node_set)
			if (ip_address_same(&source, udp_address(n, channel)))
				mtu_core_answer(&subnet->peers[n],
						(unsigned)got + (subnet->is_v6
									 ? sizeof(struct ip6_hdr)
									 : 0));
	}
}

static void peer_probe(struct clusterd *daemon, unsigned channel, unsigned node, mono_t now)
{
	struct subnet *subnet = &subnets[channel];
	struct mtu_core *core = &subnet->peers[node];
	const size_t header = subnet->is_v6 ? sizeof(struct ip6_hdr) : sizeof(struct ip);
	const char *device = udp_device(daemon, channel);
	const char *name = clusterd_channel_name(daemon, channel);
	const unsigned before = core->mtu;
	union ip_address to = *udp_address(node, channel);
	unsigned probes[MTU_PROBES_MAX], count;
	uint8_t echo[MTU_LARGEST] = {};
	const unsigned full = route_mtu(&to, device);

	if (full < MTU_SMALLEST)
		return;
	count = mtu_core_round(core, now, full, probes);
	if (core->mtu && !before)
		clusterd_event(
			daemon, "alarm", DAEMON_WARN,
			json_pack("{s:s, s:s}", "what", "small mtu", "channel", name),
			"%s drops packets of more than %u bytes to or from %s; check the MTU", name,
			core->mtu, clusterd_name(daemon, node));
	socket_follow(subnet->fd, device ?: "");
	to.v4.sin_port = 0; /* a raw socket of IPv6 would take it for the protocol */
	echo_out(echo, subnet->is_v6, subnet->token);
	for (unsigned i = 0; i < count; i++)
		sendto(subnet->fd, echo, probes[i] - header, 0, &to.any, sizeof to);
}

static void tick(struct clusterd *daemon, mono_t now)
{
	for (unsigned c = 0; c < daemon->conf->heartbeats_count; c++) {
		if (subnets[c].fd < 0)
			continue;
		answers_read(daemon, c);
		FOR_EACH_NODE (n, daemon->conf->node_set & ~node_bit(daemon->self)) {
			if (daemon->state == CLUSTERD_HALTED ||
			    daemon->node.channels[n].channels[c].state != CHANNEL_UP)
				subnets[c].peers[n] = (struct mtu_core){};
			else if (mono_reached(now, subnets[c].peers[n].due_at))
				peer_probe(daemon, c, n, now);
		}
	}
}

/* Without CAP_NET_RAW nothing is probed. */
static int begin(struct clusterd *daemon, struct err *)
{
	for (unsigned c = 0; c < daemon->conf->heartbeats_count; c++) {
		struct subnet *it = &subnets[c];

		it->is_v6 = udp_address(daemon->self, c)->any.sa_family == AF_INET6;
		machine_random(&it->token, sizeof it->token);
		it->fd = echo_socket_open(it->is_v6, it->token);
		if (it->fd < 0)
			continue;
		option_set(it->fd, SOL_SOCKET, SO_RCVBUFFORCE, BUFFER_BYTES);
		option_set(it->fd, SOL_SOCKET, SO_SNDBUFFORCE, BUFFER_BYTES);
		if (it->is_v6)
			option_set(it->fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_PROBE);
		else
			option_set(it->fd, IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_PROBE);
	}
	return 0;
}

static void status_add(struct clusterd *daemon, json_t *status)
{
	json_t *faults = json_array();

	for (unsigned c = 0; c < daemon->conf->heartbeats_count; c++)
		FOR_EACH_NODE (n, daemon->conf->node_set) {
			const struct mtu_core *it = &subnets[c].peers[n];

			if (it->mtu)
				json_array_append_new(
					faults, json_pack("{s:s, s:s, s:i, s:i}", "channel",
							  clusterd_channel_name(daemon, c), "node",
							  clusterd_name(daemon, n), "mtu",
							  (int)it->mtu, "expected", (int)it->full));
		}
	json_object_set_new(status, "mtu_faults", faults);
}

const struct clusterd_part mtu_part = { .begin = begin, .tick = tick, .status = status_add };
