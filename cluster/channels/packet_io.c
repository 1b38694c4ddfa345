/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * packet_io.c - seals what the node sends, and judges and counts what the channels bring; see channels.h.
 */
#include "base/crc32c.h"
#include "base/timing_cluster.h"
#include "cluster/channels/channels.h"
#include "cluster/channels/session_core.h"
#include "cluster/daemon/memory_io.h"
#include "cluster/daemon/node_io.h"
#include "cluster/daemon/same_disks_io.h"
#include "host/clock.h"
#include "host/machine.h"

enum { ALARM_PAUSE_MS = 60000 };

static const char *const fate_words[PACKET_FATES] = {
	"accepted",  "malformed", "other_version", "foreign", "old_key",
	"wrong_key", "forged",	  "replayed",	   "stale",   "duplicate",
};

/* The text stands between a node's name and an address. */
static const struct {
	const char *what, *text, *next;
} alarms[PACKET_FATES] = {
	[PACKET_OTHER_VERSION] = { "other version", "speaks another version of the protocol",
				   "install the same version of Holdfast on all nodes" },
	[PACKET_FOREIGN] = { "foreign packets", "sends packets for another cluster or node",
			     "compare the output of cmgetconf on both" },
	[PACKET_OLD_KEY] = { "old key", "sends with a key that was retired",
			     "copy /var/lib/holdfast/" CLUSTER_FILE_KEYS
			     " from here to it, and restart its clusterd" },
	[PACKET_WRONG_KEY] = { "wrong key", "sends with a key that this node does not have",
			       "compare \"holdfast key show\" on both, copy the key files of a "
			       "member to the other node, and restart its daemons" },
	[PACKET_DUPLICATE] = { "duplicate node", "is alive, and a second machine uses its name",
			       "that machine is ignored: cut its power, without a shutdown" },
};

struct peer {
	struct session_core sessions;
	uint64_t counter;
	struct packet last; /* our last message */
	unsigned
		greeted; /* bits: kinds of greetings that went on all channels since the last tick */
	mono_t quiet_until[PACKET_FATES];
	mono_t garbled_until; /* it is silent, but something came from its address */
};

struct traffic {
	json_int_t sent, sent_bytes, unsent, fates[PACKET_FATES];
	struct err fault;
};

static struct {
	uint64_t session;
	uint32_t cluster;
	uint8_t boot[MACHINE_BYTES];
	struct peer peers[CLUSTER_NODES_MAX + 1];
	struct traffic traffic[SESSION_CHANNELS];
	mono_t began_at;
	/* The last authentic packet of a node that the configuration lacks. */
	struct {
		unsigned node;
		mono_t until;
		char from[INET6_ADDRSTRLEN];
	} stranger;
	/* An epoch above ours that such a node has told of. */
	uint64_t later_epoch;
	mono_t alarm_at;
	uint64_t ticks;
} packets;

static int is_peer(const struct clusterd *daemon, unsigned node)
{
	return node != daemon->self && daemon->conf->nodes[node].name;
}

/* Where a node should be; NULL on the serial line. */
static const union ip_address *home_of(const struct clusterd *daemon, unsigned node,
				       unsigned channel)
{
	return channel < daemon->conf->heartbeats_count ? udp_address(node, channel) : NULL;
}

/* An address names the channel. Its number would differ between nodes while a subnet is being removed. */
static struct packet_place place_of(unsigned to, const union ip_address *at,
				    const union ip_address *from)
{
	struct packet_place place = { .cluster = packets.cluster, .to = (uint8_t)to };

	if (!at || !from)
		return place;
	if (at->any.sa_family == AF_INET) {
		place.channel = crc32c(&at->v4.sin_addr, 4);
		memcpy(place.source, &from->v4.sin_addr, 4);
	} else {
		place.channel = crc32c(&at->v6.sin6_addr, 16);
		memcpy(place.source, &from->v6.sin6_addr, 16);
	}
	return place;
}

static void send_on(const struct clusterd *daemon, unsigned to, unsigned channel,
		    const union ip_address *address, const struct packet *packet)
{
	struct packet_place place = place_of(to, address, home_of(daemon, daemon->self, channel));
	struct traffic *traffic = &packets.traffic[channel];
	uint8_t data[PACKET_BYTES_MAX];
	size_t bytes = packet_seal(data, &clusterd_ring()->keys[0], &place, packet);

	if (address ? udp_send(channel, address, data, bytes) : serial_send(data, bytes)) {
		traffic->sent++;
		traffic->sent_bytes += (json_int_t)bytes;
	} else {
		traffic->unsent++;
	}
}

/* Fill in what a packet says of its sender. */
static void packet_sign(const struct clusterd *daemon, unsigned to, struct packet *packet)
{
	packet->from = (uint8_t)daemon->self;
	packet->session = packets.session;
	packet->counter = ++packets.peers[to].counter;
	if (packet->kind != PACKET_DISKS)
		packet->challenge = packets.peers[to].sessions.challenge;
	memcpy(packet->boot, packets.boot, sizeof packet->boot);
	machine_random(&packet->salt, sizeof packet->salt);
}

static void send_on_all(const struct clusterd *daemon, unsigned to, struct packet *packet)
{
	packet_sign(daemon, to, packet);
	for (unsigned c = 0; c < daemon->channels; c++)
		send_on(daemon, to, c, home_of(daemon, to, c), packet);
}

static void message_send(struct clusterd *daemon, unsigned to, const uint8_t *data, size_t bytes)
{
	struct peer *peer = &packets.peers[to];

	if (!is_peer(daemon, to))
		return;
	assert(bytes <= sizeof peer->last.message);
	peer->last.kind = PACKET_MESSAGE;
	peer->last.bytes = bytes;
	memcpy(peer->last.message, data, bytes);
	send_on_all(daemon, to, &peer->last);
}

void packet_disks_send(const struct clusterd *daemon, unsigned to, uint64_t token, uint64_t id)
{
	if (is_peer(daemon, to))
		send_on_all(
			daemon, to,
			&(struct packet){ .kind = PACKET_DISKS, .challenge = token, .echo = id });
}

static void alarm_raise(struct clusterd *daemon, unsigned node, enum packet_fate fate,
			const union ip_address *source, mono_t now)
{
	mono_t *quiet_until = &packets.peers[node].quiet_until[fate];
	char from[INET6_ADDRSTRLEN] = "the serial line";

	if (!alarms[fate].what || !mono_reached(now, *quiet_until))
		return;
	*quiet_until = mono_add_ms(now, ALARM_PAUSE_MS);
	if (source)
		uv_ip_name(&source->any, from, sizeof from);
	clusterd_event(
		daemon, "alarm", DAEMON_FAULT,
		json_pack("{ssss}", "what", alarms[fate].what, "node", clusterd_name(daemon, node)),
		"%s %s, from %s; %s", clusterd_name(daemon, node), alarms[fate].text, from,
		alarms[fate].next);
}

static int is_from_home(const struct clusterd *daemon, unsigned node, unsigned channel,
			const union ip_address *source)
{
	return !source || ip_address_same(source, home_of(daemon, node, channel));
}

/* A duplicate hears nobody. With a copy of the member's file it would go for the arbiter (S12). */
static void refusal_obey(struct clusterd *daemon, unsigned by)
{
	if (daemon->state != CLUSTERD_JOINING || daemon->memory->is_halted)
		return;
	clusterd_event(
		daemon, "alarm", DAEMON_FAULT,
		json_pack("{ssss}", "what", alarms[PACKET_DUPLICATE].what, "node",
			  clusterd_name(daemon, daemon->self)),
		"%s hears another machine with the name %s, so this one halts; if it is a "
		"copy, remove its /var/lib/holdfast, else switch the other off and run cmrunnode",
		clusterd_name(daemon, by), clusterd_name(daemon, daemon->self));
	daemon->memory->is_halted = 1;
	daemon->has_changed = 1;
}

/* A reply goes back the way it came. Once in a tick it goes on all channels: each may work one way only. */
static void reply(const struct clusterd *daemon, const struct session_event *event,
		  const union ip_address *source, const struct session_out *out)
{
	struct packet greeting = { .kind = out->reply, .echo = out->echo };
	unsigned to = event->packet->from;
	struct peer *peer = &packets.peers[to];

	if (event->is_from_home && !(peer->greeted & 1u << out->reply)) {
		peer->greeted |= 1u << out->reply;
		send_on_all(daemon, to, &greeting);
	} else {
		packet_sign(daemon, to, &greeting);
		send_on(daemon, to, event->channel, source, &greeting);
	}
}

/* S12: a second machine may have the session while the view still names the first. */
static void boot_note(struct clusterd *daemon, const struct packet *packet)
{
	const unsigned from = packet->from;
	const uint32_t boot = crc32c(packets.peers[from].sessions.boot, PACKET_BOOT_BYTES);
	struct message message;

	if (boot != daemon->boots[from] &&
	    peer_message_in(packet->message, packet->bytes, &message) == 0 &&
	    message.head.incarnation == daemon->view->incarnations[from])
		daemon->boots[from] = boot;
}

static enum packet_fate authentic_take(struct clusterd *daemon, unsigned channel,
				       const union ip_address *source, const struct packet *packet)
{
	unsigned from = packet->from;
	struct peer *peer = &packets.peers[from];
	struct session_event event = { clock_now(), channel,
				       is_from_home(daemon, from, channel, source), packet };
	struct session_out out;
	struct err err;

	/* S12: a copy that has halted must not win the session of the node that runs. */
	if (node_check(daemon, &err)) {
		session_core_ignore(&peer->sessions, event.now);
		return PACKET_STALE;
	}
	session_core_step(&peer->sessions, &event, &out);
	if (out.reply)
		reply(daemon, &event, source, &out);
	if (out.ask_home)
		send_on_all(daemon, from, &(struct packet){ .kind = PACKET_ASK });
	/* The peer has dropped what we sent before the greetings. It need not wait for the next beat. */
	if (out.is_new && peer->last.kind && daemon->state != CLUSTERD_HALTED)
		send_on_all(daemon, from, &peer->last);
	if (out.is_refused)
		refusal_obey(daemon, from);
	if (out.fate == PACKET_ACCEPTED && packet->kind == PACKET_MESSAGE) {
		int rc = node_receive(daemon, from, channel, packet->message, packet->bytes);

		if (rc)
			out.fate = rc == RC_UNSUPPORTED ? PACKET_OTHER_VERSION : PACKET_MALFORMED;
		boot_note(daemon, packet);
	}
	if (out.fate == PACKET_ACCEPTED && packet->kind == PACKET_DISKS &&
	    crc32c(packet->boot, sizeof packet->boot) == daemon->boots[from])
		same_disks_heard(daemon, from, packet->challenge, packet->echo);
	alarm_raise(daemon, from, out.fate, source, event.now);
	return out.fate;
}

/* Just after the start a healthy peer seems silent too. */
static int has_listened(const struct clusterd *daemon, mono_t now)
{
	return mono_diff_ms(packets.began_at, now) >= daemon->conf->member_ms;
}

/* Any device can send such a packet; a user cannot, from a privileged port. It counts only if it explains why a peer is silent. */
static void silence_explain(struct clusterd *daemon, unsigned channel,
			    const union ip_address *source, enum packet_fate fate)
{
	mono_t now = clock_now();

	/* Both families have the port in the same place. */
	if (source && ntohs(source->v4.sin_port) != daemon->conf->port)
		return;
	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++)
		if (is_peer(daemon, n) && is_from_home(daemon, n, channel, source) &&
		    !session_core_hears(&packets.peers[n].sessions, now)) {
			if (has_listened(daemon, now))
				alarm_raise(daemon, n, fate, source, now);
			packets.peers[n].garbled_until = mono_add_ms(now, daemon->conf->member_ms);
		}
}

/* S12: a new node may have the number of one that was removed. It has other addresses. */
static int is_stranger(const struct clusterd *daemon, unsigned node, unsigned channel,
		       const union ip_address *source)
{
	return !daemon->conf->nodes[node].name ||
	       (is_peer(daemon, node) && !is_from_home(daemon, node, channel, source) &&
		!session_core_hears(&packets.peers[node].sessions, clock_now()));
}

/* It may be a replay, for such a node has no session. But the seal covers its address, which a filter can drop. */
static void stranger_note(const struct clusterd *daemon, unsigned node,
			  const union ip_address *source)
{
	packets.stranger.node = node;
	/* It may beat more slowly than this node's old file says. */
	packets.stranger.until = mono_add_ms(clock_now(), (int64_t)daemon->conf->member_ms +
								  timing_listen_ms(UINT32_MAX));
	strcpy(packets.stranger.from, "the serial line");
	if (source)
		uv_ip_name(&source->any, packets.stranger.from, sizeof packets.stranger.from);
}

int packet_outrun_check(const struct clusterd *daemon, struct err *err)
{
	if (packets.later_epoch <= daemon->view->epoch)
		return 0;
	return err_set(
		err, RC_STATE,
		"see ADDED NODES in holdfast-cluster(8); if they are gone, restart clusterd",
		"the cluster has gone on with nodes that the configuration of %s lacks, as at %s",
		clusterd_name(daemon, daemon->self), packets.stranger.from);
}

/* S3: a backup from before nodes were added does not wait for them. A removed node has no later view, nor has its replay. */
static void outrun_note(struct clusterd *daemon, const struct packet *packet)
{
	const struct view *view = daemon->view;
	struct message message;

	if (packet->kind != PACKET_MESSAGE ||
	    peer_message_in(packet->message, packet->bytes, &message) || !view->epoch ||
	    message.report.epoch <= view->epoch || message.report.epoch < packets.later_epoch ||
	    view_is_foreign(view, message.report.epoch, message.report.creation))
		return;
	packets.later_epoch = message.report.epoch;
	daemon->node.is_outrun = 1;
}

/* They may beat more slowly than an old file says. Ticks are counted, for a process that stands still hears nothing (S6). */
int packet_strangers_had_time(const struct clusterd *daemon)
{
	return packets.ticks * timing_beat_ms(daemon->conf->member_ms) >
	       timing_listen_ms(UINT32_MAX);
}

static void outrun_tell(struct clusterd *daemon)
{
	daemon->node.is_outrun = packets.later_epoch > daemon->view->epoch ||
				 !packet_strangers_had_time(daemon);
}

/* Each incarnation begins without that fact, and with the view of its file. */
static void news(struct clusterd *daemon, const struct dispatch_news *it)
{
	if (it->kind == DISPATCH_VIEW)
		outrun_tell(daemon);
}

static void outrun_look(struct clusterd *daemon, mono_t now)
{
	struct err err;
	const int is_outrun = packet_outrun_check(daemon, &err) != 0;

	packets.ticks++;
	outrun_tell(daemon);
	/* A peer that is known may yet bring that view. */
	if (!is_outrun || daemon->state == CLUSTERD_HALTED ||
	    mono_reached(now, mono_add_ms(packets.stranger.until, ALARM_PAUSE_MS))) {
		packets.alarm_at = mono_add_ms(now, daemon->conf->member_ms);
	} else if (mono_reached(now, packets.alarm_at)) {
		packets.alarm_at = mono_add_ms(now, ALARM_PAUSE_MS);
		clusterd_alarm(daemon, "diverged", &err);
	}
}

int packet_strangers_check(const struct clusterd *daemon, struct err *err)
{
	if (mono_before(clock_now(), packets.stranger.until))
		return err_set(err, RC_STATE,
			       "work on that node, or switch it off; see ADDED NODES in "
			       "holdfast-cluster(8)",
			       "%s hears node %u from %s, which its configuration lacks: the "
			       "cluster may run there",
			       clusterd_name(daemon, daemon->self), packets.stranger.node,
			       packets.stranger.from);
	return has_listened(daemon, clock_now()) && packet_strangers_had_time(daemon)
		       ? 0
		       : CLUSTERD_NOT_YET;
}

int packet_receive(struct clusterd *daemon, unsigned channel, const union ip_address *source,
		   const uint8_t *data, size_t bytes)
{
	struct packet_place place = place_of(daemon->self, home_of(daemon, daemon->self, channel),
					     source);
	struct packet packet = { 0 };
	enum packet_fate fate = packet_open(data, bytes, clusterd_ring(), &place, &packet);

	if (fate == PACKET_ACCEPTED && is_stranger(daemon, packet.from, channel, source)) {
		stranger_note(daemon, packet.from, source);
		outrun_note(daemon, &packet);
	}
	if (fate == PACKET_ACCEPTED && !is_peer(daemon, packet.from))
		fate = PACKET_FOREIGN;
	if (fate == PACKET_ACCEPTED)
		fate = authentic_take(daemon, channel, source, &packet);
	else
		silence_explain(daemon, channel, source, fate);
	packets.traffic[channel].fates[fate]++;
	return fate == PACKET_ACCEPTED;
}

void packet_channel_fault(struct clusterd *daemon, unsigned channel, const struct err *why)
{
	struct err *fault = &packets.traffic[channel].fault;
	const char *name = clusterd_channel_name(daemon, channel);

	if (why && strcmp(why->text, fault->text) != 0)
		clusterd_event(daemon, "alarm", DAEMON_WARN,
			       json_pack("{ssss}", "what", "channel closed", "channel", name),
			       "%s: %s; %s", name, why->text, why->next);
	*fault = why ? *why : (struct err){ 0 };
}

static int begin(struct clusterd *daemon, struct err *err)
{
	uint8_t machine[MACHINE_BYTES];

	packets.began_at = clock_now();
	packets.cluster = crc32c(daemon->conf->name, strlen(daemon->conf->name));
	while (!packets.session)
		machine_random(&packets.session, sizeof packets.session);
	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++) {
		uint64_t challenge;

		machine_random(&challenge, sizeof challenge);
		session_core_init(&packets.peers[n].sessions, packets.session, challenge,
				  daemon->conf->member_ms);
	}
	return machine_identify(machine, packets.boot, err);
}

static void tick(struct clusterd *daemon, mono_t now)
{
	outrun_look(daemon, now);
	daemon->node.garbled = 0;
	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++) {
		packets.peers[n].greeted = 0;
		if (mono_before(now, packets.peers[n].garbled_until))
			daemon->node.garbled |= node_bit(n);
	}
}

static void status_add(struct clusterd *daemon, json_t *status)
{
	json_t *all = json_array();

	for (unsigned c = 0; c < daemon->channels; c++) {
		const struct traffic *traffic = &packets.traffic[c];
		json_t *received = json_object();

		for (unsigned f = 0; f < PACKET_FATES; f++)
			json_object_set_new(received, fate_words[f],
					    json_integer(traffic->fates[f]));
		json_array_append_new(
			all,
			json_pack("{sssIsIsIsoss?}", "channel", clusterd_channel_name(daemon, c),
				  "sent", traffic->sent, "sent_bytes", traffic->sent_bytes,
				  "unsent", traffic->unsent, "received", received, "why",
				  traffic->fault.rc ? traffic->fault.text : NULL));
	}
	json_object_set_new(status, "packets", all);
}

const struct clusterd_part packet_part = {
	.begin = begin,
	.tick = tick,
	.news = news,
	.status = status_add,
	.send = message_send,
};
