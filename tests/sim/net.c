/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * net.c - a network between simulated nodes; see net.h.
 */
#include "tests/sim/net.h"

#include <assert.h>
#include <string.h>

struct datagram {
	struct sim_event event;
	struct net *net;
	unsigned from, to;
	size_t bytes;
	uint8_t data[];
};

void net_begin(struct net *net, struct sim *sim, const struct net_link *link,
	       void (*deliver)(struct net *, unsigned, unsigned, const void *, size_t))
{
	*net = (struct net){ .sim = sim, .deliver = deliver };
	for (unsigned from = 0; from < NET_NODES_MAX; from++)
		for (unsigned to = 0; to < NET_NODES_MAX; to++)
			net->links[from][to] = *link;
}

static void arrive(struct sim *, struct sim_event *event)
{
	struct datagram *it = (struct datagram *)event;

	if (!it->net->links[it->from][it->to].is_cut)
		it->net->deliver(it->net, it->to, it->from, it->data, it->bytes);
}

void net_send(struct net *net, unsigned from, unsigned to, const void *data, size_t bytes)
{
	const struct net_link *link = &net->links[from][to];
	int copies = 1 - chance(link->lost) + chance(link->doubled);

	assert(bytes <= NET_BYTES_MAX);
	while (copies-- > 0) {
		int64_t at_ns = net->sim->now_ns + between(link->least_ns, link->most_ns);
		struct datagram *it = sim_at(net->sim, at_ns, arrive, sizeof *it + bytes);

		it->net = net;
		it->from = from;
		it->to = to;
		it->bytes = bytes;
		memcpy(it->data, data, bytes);
	}
}

void net_part(struct net *net, uint32_t side)
{
	for (unsigned from = 0; from < NET_NODES_MAX; from++)
		for (unsigned to = 0; to < NET_NODES_MAX; to++)
			net->links[from][to].is_cut = (side >> from & 1) != (side >> to & 1);
}
