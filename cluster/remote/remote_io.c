/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * remote_io.c - requests that are carried out on another node; see remote.h.
 *
 * Each has a secure stream of its own, opened over all heartbeat subnets at once. The request goes one way, and
 * progress and the answer come back. Nothing is ever sent twice. When either side goes, the other hears of it.
 * Both ends keep to the device of the heartbeats, so that no route leads a stream away.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "cluster/channels/channels.h"
#include "cluster/daemon/node_io.h"
#include "cluster/remote/remote.h"
#include "host/clock.h"
#include "host/json.h"
#include "host/rpc/rpc_request.h"
#include "host/stream/stream.h"

enum {
	HOPS_MAX = 2, /* to the node that "on" names, and from there to the coordinator */
	SILENCE_LEAST_MS = 3000,
	SLOW_MS = 1000,	       /* for the way there and back */
	SLOW_REFUSAL_MS = 100, /* of a write of the table */
	/* At a time, each way. Unprivileged users get a part of the room only. */
	OPEN_MAX = 96,
	USERS_OPEN_MAX = 48,
	LOOKS_OPEN_MAX = 32, /* of those who may only look */
};

/* A request of ours on another node. */
struct outgoing {
	struct rpc_call *call;
	struct stream *stream;
	unsigned node;
	mono_t began_at;
	int is_sent, has_skipped; /* some subnet */
};

/* One of another node, here. */
struct incoming {
	struct rpc_peer *peer;
	mono_t began_at;
};

/* A stream of another node whose request is still to come. */
struct idle {
	struct stream *stream;
	struct idle *next;
};

static struct {
	struct idle *idle;
	struct clusterd *daemon;
	struct stream_listener *listeners[CLUSTER_HEARTBEATS_MAX];
	int has_alarmed;
	unsigned outgoing, incoming;
	/* Bits, for each node: subnets on which an open stream has failed. One with too small an MTU passes all greetings. */
	unsigned failed[CLUSTER_NODES_MAX + 1];
} remote;

/* It is for one node, so a request that reaches another is refused. */
static void key_derive(const struct ring_key *key, unsigned node, uint8_t derived[STREAM_KEY_BYTES])
{
	const char *name = clusterd_name(remote.daemon, node);

	ring_derive(key, "remote commands", name, strlen(name), derived);
}

/* Returns 0 if it is too long. It may hold secrets. */
static int object_send(struct stream *stream, const json_t *object)
{
	char *text = json_dumps(object, JSON_COMPACT);
	size_t bytes;

	if (!text)
		abort();
	bytes = strlen(text);
	if (bytes <= STREAM_MESSAGE_MAX)
		stream_send(stream, text, bytes);
	explicit_bzero(text, bytes);
	free(text);
	return bytes <= STREAM_MESSAGE_MAX;
}

static int has_room(unsigned open, struct rpc_call *call)
{
	const unsigned users_max = role_of(remote.daemon->conf, call->request) > ROLE_MONITOR
					   ? USERS_OPEN_MAX
					   : LOOKS_OPEN_MAX;
	struct err err;

	if (open < (role_is_root(call->request) ? OPEN_MAX : users_max))
		return 1;
	err_set(&err, RC_BUSY, "try again", "%s: has %u remote commands under way",
		clusterd_name(remote.daemon, remote.daemon->self), open);
	rpc_call_fail(call, &err);
	return 0;
}

/* ---- asking ---- */

static void outgoing_end(struct rpc_call *call)
{
	struct outgoing *outgoing = call->data;

	stream_abort(outgoing->stream);
	free(outgoing);
	remote.outgoing--;
}

static void outgoing_begin(struct clusterd *daemon, struct rpc_call *call, unsigned node);

static void failure_note(unsigned node, const struct stream *stream)
{
	const union ip_address peer = ip_address_of(stream_peer(stream), 0);

	for (unsigned c = 0; c < remote.daemon->conf->heartbeats_count; c++)
		if (ip_address_same(&peer, udp_address(node, c)))
			remote.failed[node] |= 1u << c;
}

/* A device on a subnet can pass the greetings at once, and then hold up every request. A write of the table even loses against
 * each that is quicker. `answer` is NULL if the client has given up. */
static void delay_note(const struct outgoing *outgoing, const json_t *answer)
{
	const int has_lost = answer && !member_is_true(answer, "ok") &&
			     strcmp(outgoing->call->op, "table-put") == 0;
	const int64_t way_ms = mono_diff_ms(outgoing->began_at, clock_now()) -
			       member_number(answer, "took_ms");

	if (outgoing->is_sent && way_ms > (has_lost ? SLOW_REFUSAL_MS : SLOW_MS))
		failure_note(outgoing->node, outgoing->stream);
}

static void outgoing_gone(struct rpc_call *call)
{
	delay_note(call->data, NULL);
	outgoing_end(call);
}

/* Those that have failed, as long as the node is heard on another. */
static unsigned subnets_to_skip(const struct clusterd *daemon, unsigned node)
{
	for (unsigned c = 0; c < daemon->conf->heartbeats_count; c++)
		if (!(remote.failed[node] >> c & 1) &&
		    daemon->node.channels[node].channels[c].state != CHANNEL_DOWN)
			return remote.failed[node];
	return remote.failed[node] = 0;
}

static void outgoing_failed(struct stream *stream, const struct err *why)
{
	const struct outgoing *outgoing = stream_context(stream);
	struct rpc_call *call = outgoing->call;
	const unsigned node = outgoing->node;
	const char *name = clusterd_name(remote.daemon, node);
	int is_sent = outgoing->is_sent;
	struct err err;

	if (!is_sent && outgoing->has_skipped) {
		remote.failed[node] = 0;
		outgoing_end(call);
		outgoing_begin(remote.daemon, call, node);
		return;
	}
	if (is_sent)
		failure_note(node, stream);
	if (is_sent)
		err_set(&err, why->rc, "it may have been carried out: see holdfast status",
			"node %s: gave no answer to \"%s\": %s", name, call->op, why->text);
	else
		err_set(&err, why->rc, why->next, "node %s: cannot be asked: %s", name, why->text);
	outgoing_end(call);
	rpc_call_fail_with(call, &err, json_pack("{s:b}", "sent", is_sent));
}

static void outgoing_opened(struct stream *stream)
{
	struct outgoing *outgoing = stream_context(stream);
	json_t *request = json_copy((json_t *)outgoing->call->request);

	json_object_del(request, "on");
	json_object_set_new(request, "hops",
			    json_integer(MAX(member_number(request, "hops"), 0) + 1));
	outgoing->is_sent = object_send(stream, request);
	json_decref(request);
	if (!outgoing->is_sent) {
		struct err err;

		err_set(&err, RC_PROTOCOL, NULL, "the request is too long: at most %d bytes",
			STREAM_MESSAGE_MAX);
		outgoing_failed(stream, &err);
	}
}

/* The members of the other node's line replace ours, so it reaches the client as it came. */
static void outgoing_heard(struct stream *stream, const uint8_t *data, size_t bytes)
{
	struct rpc_call *call = ((struct outgoing *)stream_context(stream))->call;
	json_t *object = json_loadb((const char *)data, bytes, 0, NULL);

	json_object_del(object, "id");
	if (json_is_boolean(json_object_get(object, "ok"))) {
		delay_note(call->data, object);
		json_object_del(object, "took_ms");
		outgoing_end(call);
		rpc_call_ok(call, object);
	} else if (member_text(object, "progress")[0]) {
		rpc_call_progress(call, "", object);
	} else {
		json_decref(object);
		outgoing_failed(stream,
				&(struct err){ RC_PROTOCOL, "it said what makes no sense", "" });
	}
}

static void outgoing_begin(struct clusterd *daemon, struct rpc_call *call, unsigned node)
{
	static const struct stream_service service = {
		.purpose = STREAM_COMMANDS,
		.version = RPC_VERSION,
		.message_max = STREAM_MESSAGE_MAX,
		.opened = outgoing_opened,
		.message = outgoing_heard,
		.ended = outgoing_failed,
	};
	const struct cluster_conf *conf = daemon->conf;
	struct stream_target target = { .port = conf->port,
					.timeout_ms = MAX(conf->member_ms, SILENCE_LEAST_MS) };
	struct outgoing *outgoing = malloc(sizeof *outgoing);
	const unsigned skipped = subnets_to_skip(daemon, node);
	uint8_t key[STREAM_KEY_BYTES];
	char label[9];

	if (!outgoing)
		abort();
	for (unsigned i = 0; i < conf->heartbeats_count; i++) {
		target.hosts[i] = skipped >> i & 1 ? NULL : conf->nodes[node].heartbeats[i].ip;
		target.devices[i] = udp_device(daemon, i);
	}
	snprintf(label, sizeof label, "%08" PRIx32, clusterd_ring()->keys[0].id);
	key_derive(&clusterd_ring()->keys[0], node, key);
	target.label = label;
	target.key = key;
	*outgoing = (struct outgoing){ .call = call, .node = node, .has_skipped = skipped != 0 };
	outgoing->began_at = clock_now();
	outgoing->stream = stream_connect(&daemon->loop, &service, &target, outgoing);
	explicit_bzero(key, sizeof key);
	call->data = outgoing;
	call->gone = outgoing_gone;
	remote.outgoing++;
}

/* The node that is to get a request, or an rc. Where no coordinator is known, the op itself says so. */
static int destination(const struct clusterd *daemon, const struct clusterd_op *op,
		       const struct rpc_call *call, struct err *err)
{
	unsigned node = daemon->self, coordinator = daemon->view->coordinator;
	const char *on = NULL;

	if (rpc_call_text(call, "on", 0, &on, err))
		return err->rc;
	if (on)
		node = cluster_conf_node(daemon->conf, on);
	if (!node)
		return err_set(err, RC_CONFIG, "cmviewcl lists the nodes",
			       "%.64s: is no node of this cluster", on);
	if (node == daemon->self && op->on_coordinator && daemon->state != CLUSTERD_HALTED &&
	    daemon->conf->nodes[coordinator].name)
		node = coordinator;
	if (node == daemon->self)
		return (int)node;
	/* These are about the client's own connection, and its machine's clock. */
	if (strcmp(op->name, "subscribe") == 0 || strcmp(op->name, "attach") == 0)
		return err_set(err, RC_UNSUPPORTED, "ask there",
			       "request: \"%s\" cannot be passed to another node", op->name);
	if (member_number(call->request, "hops") >= HOPS_MAX)
		return err_set(err, RC_BUSY, "try again",
			       "the nodes do not agree yet who is the coordinator");
	return (int)node;
}

void remote_route(struct clusterd *daemon, const struct clusterd_op *op, struct rpc_call *call)
{
	struct err err;
	int node;

	if (member_number(call->request, "hops") && !has_room(remote.incoming, call))
		return;
	node = destination(daemon, op, call, &err);
	if (node < 0)
		rpc_call_fail(call, &err);
	else if ((unsigned)node == daemon->self)
		op->run(daemon, call);
	else if (has_room(remote.outgoing, call))
		outgoing_begin(daemon, call, (unsigned)node);
}

/* ---- being asked ---- */

static void idle_add(struct stream *stream)
{
	struct idle *it = malloc(sizeof *it);

	if (!it)
		abort();
	*it = (struct idle){ stream, remote.idle };
	remote.idle = it;
}

static void idle_remove(const struct stream *stream)
{
	for (struct idle **link = &remote.idle, *it; (it = *link); link = &it->next)
		if (it->stream == stream) {
			*link = it->next;
			free(it);
			return;
		}
}

static void incoming_end(struct stream *stream, const struct err *)
{
	struct incoming *incoming = stream_context(stream);

	idle_remove(stream);
	if (incoming) {
		rpc_relay_end(incoming->peer);
		free(incoming);
		remote.incoming--;
	}
	stream_close(stream);
}

static void incoming_answer(void *stream, const json_t *object)
{
	const struct incoming *incoming = stream_context(stream);
	const int is_last = json_object_get(object, "ok") != NULL;
	json_t *line = json_copy((json_t *)object);
	int is_sent;

	if (is_last)
		json_object_set_new(line, "took_ms",
				    json_integer(mono_diff_ms(incoming->began_at, clock_now())));
	is_sent = object_send(stream, line);
	json_decref(line);
	if (!is_sent || is_last)
		incoming_end(stream, NULL);
}

static const struct ring_key *key_of(const char *label)
{
	return ring_find(clusterd_ring(), (uint32_t)strtoul(label, NULL, 16));
}

/* Its key may have been retired since the last tick. */
static void incoming_heard(struct stream *stream, const uint8_t *data, size_t bytes)
{
	struct incoming *incoming;

	if (stream_context(stream) || !key_of(stream_label(stream))) {
		incoming_end(stream, NULL);
		return;
	}
	idle_remove(stream);
	incoming = malloc(sizeof *incoming);
	if (!incoming)
		abort();
	incoming->began_at = clock_now();
	stream_context_set(stream, incoming);
	remote.incoming++;
	rpc_relay_begin(&incoming->peer, remote.daemon->server, (const char *)data, bytes,
			incoming_answer, stream);
}

static int key_find(void *, const char *label, uint8_t key[STREAM_KEY_BYTES])
{
	const struct ring_key *found = key_of(label);

	if (!found)
		return -1;
	key_derive(found, remote.daemon->self, key);
	return 0;
}

/* Anybody can hold the port, so that is no reason not to be a node. */
static void tick(struct clusterd *daemon, mono_t)
{
	static const struct stream_service service = {
		.purpose = STREAM_COMMANDS,
		.version = RPC_VERSION,
		.message_max = STREAM_MESSAGE_MAX,
		.opened = idle_add,
		.message = incoming_heard,
		.ended = incoming_end,
		.key = key_find,
	};
	const struct cluster_conf *conf = daemon->conf;
	unsigned port = conf->port;
	struct err err = { 0 };

	for (struct idle *it = remote.idle, *next; it; it = next) {
		struct stream *stream = it->stream;

		next = it->next;
		if (key_of(stream_label(stream)))
			continue;
		idle_remove(stream);
		stream_abort(stream);
	}
	for (unsigned i = 0; i < conf->heartbeats_count; i++) {
		if (!remote.listeners[i])
			stream_listen(&remote.listeners[i], &daemon->loop, &service,
				      conf->nodes[daemon->self].heartbeats[i].ip, &port, NULL,
				      &err);
		if (remote.listeners[i])
			socket_follow(stream_listener_fd(remote.listeners[i]),
				      udp_device(daemon, i) ?: "");
	}
	if (err.rc && !remote.has_alarmed)
		clusterd_alarm(daemon, "remote commands", &err);
	remote.has_alarmed = err.rc != 0;
}

static int begin(struct clusterd *daemon, struct err *)
{
	remote.daemon = daemon;
	return 0;
}

const struct clusterd_part remote_part = { .begin = begin, .tick = tick };
