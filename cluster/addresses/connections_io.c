/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * connections_io.c - the part that keeps the clients of a dead node from hanging; see addresses.h.
 *
 * A client that waits for an answer sends nothing, so nothing tells it that its server has died. Therefore each node
 * tells its peers who is connected to its floating addresses. The next owner sends these clients tickle ACKs.
 * No safety rests on this, and a tickle ACK harms no connection that is alive.
 */
#include <stdlib.h>

#include "cluster/addresses/addresses.h"
#include "cluster/daemon/clusterd.h"
#include "cluster/events/errand_io.h"
#include "host/clock.h"
#include "host/json.h"

enum {
	CONNECTIONS_MAX = 500, /* of a node: they fit into one request */
	LOOK_MS = 1000,
	TICKLES = 6,
};

static struct {
	struct clusterd *daemon;
	struct errands errands;
	struct errand errand;
	mono_t look_at;
	/* The thread's, while it looks. */
	struct ip *addresses;
	size_t count;
	json_t *found;
	/* What the peers are told. */
	json_t *own;
} part;

static struct peer {
	int is_told, is_asked;
	struct client {
		struct ip_connection connection;
		unsigned tickles;
	} *clients;
	size_t count;
} peers[VIEW_SLOTS];

/* ---- our clients ---- */

static int connection_note(const struct ip_connection *it, uint64_t, void *)
{
	for (size_t i = 0; i < part.count && json_array_size(part.found) < CONNECTIONS_MAX; i++)
		if (ip_same(&it->local, &part.addresses[i]))
			json_array_append_new(
				part.found, json_pack("[sisi]", IP_TEXT(&it->local), it->local_port,
						      IP_TEXT(&it->remote), it->remote_port));
	return 0;
}

static void look_work(struct errand *)
{
	part.found = json_array();
	netlink_connections(connection_note, NULL);
}

static void told(void *context, const json_t *, const struct err *err)
{
	struct peer *peer = context;

	peer->is_asked = 0;
	peer->is_told &= !err;
}

static void peers_outdate(void)
{
	for (size_t n = 0; n < VIEW_SLOTS; n++)
		peers[n].is_told = 0;
}

static void look_done(struct errand *)
{
	struct clusterd *daemon = part.daemon;
	struct err err;

	if (!json_equal(part.found, part.own))
		peers_outdate();
	json_decref(part.own);
	part.own = part.found;
	FOR_EACH_NODE (n, daemon->view->members & ~node_bit(daemon->self)) {
		if (peers[n].is_told || peers[n].is_asked)
			continue;
		peers[n].is_told = peers[n].is_asked = !clusterd_ask(
			daemon, "connections",
			json_pack("{s:s, s:s, s:O}", "on", clusterd_name(daemon, n), "node",
				  clusterd_name(daemon, daemon->self), "connections", part.own),
			told, &peers[n], &err);
	}
}

static void look_begin(const struct round *round)
{
	struct err err;

	part.look_at = mono_add_ms(clock_now(), LOOK_MS);
	/* A node that never has an address is spared the thread. */
	if (!part.errand.work && errands_begin(&part.errands, &part.daemon->loop, &err)) {
		clusterd_alarm(part.daemon, "address", &err);
		part.look_at = MONO_NEVER;
		return;
	}
	part.errand = (struct errand){ look_work, look_done };
	free(part.addresses);
	part.addresses = calloc(round->count, sizeof *part.addresses);
	for (part.count = 0; part.addresses && part.count < round->count; part.count++)
		part.addresses[part.count] = round->held[part.count].address.ip;
	errand_add(&part.errands, &part.errand);
}

/* ---- those of peers ---- */

static void clients_tickle(const struct ip *ip)
{
	for (size_t n = 0; n < VIEW_SLOTS; n++) {
		for (size_t i = 0; i < peers[n].count; i++) {
			struct client *it = &peers[n].clients[i];

			if (ip_same(&it->connection.local, ip) && it->tickles++ < TICKLES)
				lan_tickle(&it->connection);
		}
	}
}

static int connection_read(json_t *row, struct ip_connection *it)
{
	const char *local, *remote;
	int local_port, remote_port;

	if (json_unpack(row, "[sisi]", &local, &local_port, &remote, &remote_port) ||
	    ip_read(&it->local, local) || ip_read(&it->remote, remote) ||
	    it->local.size != it->remote.size)
		return RC_CONFIG;
	it->local_port = (uint16_t)local_port;
	it->remote_port = (uint16_t)remote_port;
	return 0;
}

static void connections_run(struct clusterd *daemon, struct rpc_call *call)
{
	const json_t *rows = json_object_get(call->request, "connections");
	struct peer *peer =
		&peers[cluster_conf_node(daemon->conf, member_text(call->request, "node"))];

	if (rows) {
		free(peer->clients);
		peer->clients = calloc(json_array_size(rows) + 1, sizeof *peer->clients);
		peer->count = 0;
	}
	for (size_t i = 0; peer->clients && i < json_array_size(rows); i++)
		if (connection_read(json_array_get(rows, i),
				    &peer->clients[peer->count].connection) == 0)
			peer->count++;
	rpc_call_ok(call, json_pack("{s:i}", "known", (int)peer->count));
}

/* ---- the part ---- */

void connections_follow(const struct round *round)
{
	for (size_t i = 0; i < round->count; i++)
		if (round->held[i].is_announced)
			clients_tickle(&round->held[i].address.ip);
	if (round->count && !errands_open(&part.errands) && mono_reached(clock_now(), part.look_at))
		look_begin(round);
}

/* A peer that has restarted knows nothing. */
static void news_take(struct clusterd *, const struct dispatch_news *news)
{
	if (news->kind == DISPATCH_VIEW)
		peers_outdate();
}

static int begin(struct clusterd *daemon, struct err *)
{
	part.daemon = daemon;
	return 0;
}

static const struct clusterd_op ops[] = {
	{ "connections", connections_run, ROLE_ROOT, 0 },
	{ 0 },
};

const struct clusterd_part connections_part = { .ops = ops, .begin = begin, .news = news_take };
