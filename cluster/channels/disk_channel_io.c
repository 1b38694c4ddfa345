/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * disk_channel_io.c - the part of clusterd that shows whether a peer still writes its slot on the lock disks.
 *
 * Caller: the list of parts. The channel carries no message. It tells a node that is cut off from one that is dead.
 * A dead one gets no head start in the claim for the next view, and AUTO_START_TIMEOUT gives up no living one.
 * It also shows a node that has a lease in a rival view.
 */
#include "cluster/channels/disk_channel_io.h"

#include "cluster/channels/channels.h"
#include "cluster/daemon/clusterd.h"
#include "cluster/daemon/memory_io.h"
#include "host/clock.h"
#include "host/json.h"
#include "lockd/client/lockd_client_io.h"

struct disk_peer {
	mono_t changed_at; /* lockd's last sight of a change; 0: none */
	mono_t heard_at;   /* the last look at which another channel was not down; 0: none */
	mono_t rival_since;
	int is_up, is_cut_off, is_rival_told;
};

static struct {
	struct rpc_link link;
	int is_asking;
	mono_t began_at;
	nodes_t unheard; /* members with all other channels down */
	struct disk_peer peers[VIEW_SLOTS];
} channel;

static json_t *fields_of(const struct clusterd *daemon, unsigned node)
{
	return json_pack("{s:s, s:s, s:s, s:b}", "node", clusterd_name(daemon, node), "channel",
			 "disk", "state", channel.peers[node].is_up ? "up" : "down", "cut_off",
			 channel.peers[node].is_cut_off);
}

static void peer_look(struct clusterd *daemon, unsigned node, mono_t now)
{
	struct disk_peer *peer = &channel.peers[node];
	const struct disk_peer was = *peer;
	const int64_t silent_ms = mono_diff_ms(peer->changed_at, now);
	const char *name = clusterd_name(daemon, node);
	const int is_missed = daemon->state != CLUSTERD_HALTED &&
			      nodes_have(daemon->view->members | daemon->view->lost, node);
	json_t *fields;

	if (!is_missed)
		peer->heard_at.ns = 0;
	else if (daemon->node.channels[node].best != CHANNEL_DOWN)
		peer->heard_at = now;
	/* Its write, our lockd's read and our question each take up to a heartbeat interval. */
	peer->is_up = peer->changed_at.ns && silent_ms < 2 * (int64_t)daemon->conf->member_ms;
	peer->is_cut_off = peer->is_up && peer->heard_at.ns &&
			   mono_before(peer->heard_at, peer->changed_at);
	if (peer->is_cut_off && !was.is_cut_off) {
		clusterd_event(
			daemon, "channel", DAEMON_WARN, fields_of(daemon, node),
			"%s is alive, cut off: it does not answer, but writes to the lock disk",
			name);
	} else if (peer->is_up && !was.is_up) {
		clusterd_event(daemon, "channel", DAEMON_INFO, fields_of(daemon, node),
			       "%s is seen on the lock disk", name);
	} else if (!peer->is_up && was.is_up) {
		fields = fields_of(daemon, node);
		json_object_set_new(fields, "silent_ms", json_integer(silent_ms));
		clusterd_event(daemon, "channel", DAEMON_WARN, fields,
			       "%s is no longer seen on the lock disk", name);
	}
}

static void peers_look(struct clusterd *daemon, mono_t now)
{
	nodes_t seen = 0;

	FOR_EACH_NODE (n, daemon->conf->node_set & ~node_bit(daemon->self)) {
		peer_look(daemon, n, now);
		seen |= channel.peers[n].is_up ? node_bit(n) : 0;
	}
	daemon->node.on_disk = seen;
}

/* clusterd restarts for each new configuration, and then has never heard a peer that died just
 * before. lockd notices a write up to M / 2 late, so only a later one shows that the peer lives. */
nodes_t disk_channel_writers(const struct clusterd *daemon)
{
	const mono_t start = mono_add_ms(channel.began_at, daemon->conf->member_ms / 2);
	nodes_t writers = 0;

	FOR_EACH_NODE (n, daemon->node.on_disk & ~daemon->node.stalled) {
		const struct disk_peer *peer = &channel.peers[n];

		if (mono_before(peer->heard_at.ns ? peer->heard_at : start, peer->changed_at))
			writers |= node_bit(n);
	}
	return writers;
}

static int is_rival(const struct clusterd *daemon, unsigned node, const json_t *told)
{
	const nodes_t members = (nodes_t)member_number(told, "members");

	return members && !nodes_have(members, daemon->self) && daemon->lease.since &&
	       !nodes_have(daemon->view->members, node) &&
	       member_number(told, "unchanged_ms") < daemon->conf->member_ms;
}

/* A view from before we were added looks the same, until its lease ends. So one with a lower epoch must last. */
static void rival_note(struct clusterd *daemon, unsigned node, uint64_t epoch, mono_t now)
{
	struct disk_peer *peer = &channel.peers[node];
	struct err err;
	int has_lasted;

	if (!nodes_have(daemon->rivals, node)) {
		peer->rival_since = now;
		peer->is_rival_told = 0;
	}
	has_lasted = mono_diff_ms(peer->rival_since, now) >= 3 * (int64_t)daemon->conf->member_ms;
	if (has_lasted || epoch >= daemon->view->epoch)
		daemon->memory->rivals |= node_bit(node) & daemon->view->lost;
	node_rival(daemon, node, nodes_have(daemon->memory->rivals, node));
	if (peer->is_rival_told || !has_lasted || !daemon->lease.is_held)
		return;
	peer->is_rival_told = 1;
	err_set(&err, RC_STATE,
		"switch one side off, confirm that, and find out whether the lock disk was put "
		"back",
		"%s runs in a cluster without this node, so a timeout cannot prove that it has "
		"stopped, and no lock is taken",
		clusterd_name(daemon, node));
	clusterd_alarm(daemon, "diverged", &err);
}

/* A rival stays certain for as long as it is lost, also for the next clusterd and the next coordinator. */
static void rivals_recall(struct clusterd *daemon)
{
	const struct takeover_core *takeover = &daemon->node.takeover;

	if (daemon->lease.is_held && daemon->view->epoch >= daemon->memory->told_epoch)
		daemon->memory->rivals &= daemon->view->lost;
	FOR_EACH_NODE (n, daemon->memory->rivals & takeover->lost)
		if (!takeover->cases[n].is_rival)
			node_rival(daemon, n, 1);
}

static void peers_told(void *context, const json_t *answer, const struct err *)
{
	const json_t *peers = json_object_get(answer, "peers");
	const mono_t now = clock_now();
	struct clusterd *daemon = context;
	nodes_t stalled = 0, rivals = 0;

	channel.is_asking = 0;
	for (size_t i = 0; i < json_array_size(peers); i++) {
		const json_t *peer = json_array_get(peers, i);
		const json_int_t node = member_number(peer, "node");
		const json_int_t unchanged_ms = member_number(peer, "unchanged_ms");

		if (node < 1 || node > VIEW_NODES_MAX || !member_is_true(peer, "was_alive"))
			continue;
		channel.peers[node].changed_at = mono_add_ms(now, -unchanged_ms);
		if (is_rival(daemon, (unsigned)node, peer)) {
			rival_note(daemon, (unsigned)node, (uint64_t)member_number(peer, "epoch"),
				   now);
			rivals |= node_bit((unsigned)node);
		}
		/* Its write and our lockd's read each take up to M / 4. */
		if (unchanged_ms > daemon->conf->member_ms / 2)
			stalled |= node_bit((unsigned)node);
	}
	daemon->has_changed |= rivals != daemon->rivals;
	daemon->rivals = rivals;
	/* A direct cable loses its carrier when the peer dies. So that counts only where the disk can tell who lives. */
	node_stalled(daemon, stalled, json_array_size(peers) && interfaces_are_unplugged(daemon));
	peers_look(daemon, now);
}

/* While all peers answer and were seen within M, no answer of lockd would change anything. */
static int is_in_doubt(const struct clusterd *daemon, mono_t now)
{
	FOR_EACH_NODE (n, daemon->conf->node_set & ~node_bit(daemon->self))
		if (daemon->node.channels[n].best != CHANNEL_UP ||
		    mono_diff_ms(channel.peers[n].changed_at, now) >= daemon->conf->member_ms)
			return 1;
	return 0;
}

static void tick(struct clusterd *daemon, mono_t now)
{
	struct err err;

	if (!daemon->conf->disks_count)
		return;
	if (channel.is_asking || !is_in_doubt(daemon, now) ||
	    rpc_link_ask(&channel.link, "peers", json_pack("{s:b}", "brief", 1), peers_told, daemon,
			 &err))
		peers_look(daemon, now);
	else
		channel.is_asking = 1;
}

/* The moment at which a peer is missed is the one at which the answer matters. */
static void changed(struct clusterd *daemon)
{
	const nodes_t before = channel.unheard;

	rivals_recall(daemon);
	channel.unheard = 0;
	FOR_EACH_NODE (n, daemon->view->members & ~node_bit(daemon->self))
		if (daemon->node.channels[n].best == CHANNEL_DOWN)
			channel.unheard |= node_bit(n);
	if (channel.unheard & ~before)
		tick(daemon, clock_now());
}

static void status_add(struct clusterd *daemon, json_t *status)
{
	const json_t *nodes = json_object_get(status, "nodes");

	for (size_t i = 0; daemon->conf->disks_count && i < json_array_size(nodes); i++) {
		json_t *node = json_array_get(nodes, i);
		const unsigned n = (unsigned)member_number(node, "node");
		const struct disk_peer *peer = &channel.peers[n];

		if (n == daemon->self)
			continue;
		json_array_append_new(json_object_get(node, "channels"),
				      json_pack("{s:s, s:s}", "name", "disk", "state",
						peer->is_up ? "up" : "down"));
		json_object_set_new(node, "cut_off", json_boolean(peer->is_cut_off));
		if (nodes_have(daemon->memory->rivals, n) ||
		    (nodes_have(daemon->rivals, n) && peer->is_rival_told))
			json_object_set_new(node, "rival", json_true());
	}
}

static int begin(struct clusterd *daemon, struct err *)
{
	channel.began_at = clock_now();
	channel.link = (struct rpc_link){ .loop = &daemon->loop, .daemon = &lockd_daemon };
	return 0;
}

const struct clusterd_part disk_channel_part = {
	.begin = begin,
	.tick = tick,
	.changed = changed,
	.status = status_add,
};
