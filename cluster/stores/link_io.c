/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * link_io.c - requests to a network store, and the connection to arbiterd; see link_io.h.
 */
#include "cluster/stores/link_io.h"

/* In timeouts. A store that is alive gets so long to answer, and a link that is not used stays so long. */
enum { PATIENCE = 30 };

static void disconnect(struct store_link *link)
{
	if (link->stream)
		stream_abort(link->stream);
	link->stream = NULL;
	if (link->child)
		etcd_child_end(link);
}

static void failure_tell(uv_timer_t *timer)
{
	struct store_link *link = timer->data;

	link->is_busy = 0;
	link->done(link, &(struct netstore_answer){ .err = link->why });
}

/* The connection ends too, so that a late answer is never taken for the next one. */
void store_link_fail(struct store_link *link, const struct err *err)
{
	disconnect(link);
	if (!link->is_busy)
		return;
	link->why = *err;
	uv_timer_start(&link->timer, failure_tell, 1, 0);
}

static void patience_over(uv_timer_t *timer)
{
	struct store_link *link = timer->data;

	link->is_slow = link->is_busy;
	store_link_fail(link, &(struct err){ RC_TIMEOUT, "a request takes too long",
					     "look at the disk of the store" });
}

static void patience_set(struct store_link *link, unsigned timeouts)
{
	uv_timer_start(&link->timer, patience_over, (uint64_t)timeouts * link->timeout_ms, 0);
}

void store_link_heard(struct store_link *link, const uint8_t *data, size_t bytes)
{
	struct netstore_answer answer;

	if (!link->is_busy || netstore_answer_in(data, bytes, &answer) ||
	    (!answer.err.rc && link->identity && answer.area.identity != link->identity)) {
		store_link_fail(link,
				&(struct err){ RC_PROTOCOL, "its answer makes no sense", "" });
		return;
	}
	link->is_busy = 0;
	link->why = answer.err;
	/* The next child reads password and certificates anew. */
	if (answer.err.rc == RC_AUTH || answer.err.rc == RC_CONFIG)
		disconnect(link);
	link->done(link, &answer);
}

/* ---- arbiterd ---- */

static void server_send(struct stream *stream)
{
	struct store_link *link = stream_context(stream);

	/* Signs of life may pass where the request does not. */
	if (link->conf->alternate && !link->is_slow)
		patience_set(link, 1);
	link->sent_ms = uv_now(link->loop);
	stream_send(stream, link->request, link->request_bytes);
}

static void server_opened(struct stream *stream)
{
	struct store_link *link = stream_context(stream);

	if (strcmp(link->last_peer, stream_peer(stream)) == 0)
		link->stay_until_ms = uv_now(link->loop) + (uint64_t)PATIENCE * link->timeout_ms;
	if (link->conf->alternate)
		snprintf(link->last_peer, sizeof link->last_peer, "%s", stream_peer(stream));
	server_send(stream);
}

/* A path may pass the greetings, and then drop or delay all. So a slow answer ends the connection, and the next one prefers
 * the other address. */
static void server_heard(struct stream *stream, const uint8_t *data, size_t bytes)
{
	struct store_link *link = stream_context(stream);

	patience_set(link, PATIENCE);
	link->is_slow = uv_now(link->loop) - link->sent_ms > link->timeout_ms / 4;
	if (link->conf->alternate && link->is_slow && uv_now(link->loop) >= link->stay_until_ms) {
		stream_close(stream);
		link->stream = NULL;
	}
	store_link_heard(link, data, bytes);
}

static void server_ended(struct stream *stream, const struct err *why)
{
	struct err err = *why;

	if (err.rc == RC_AUTH)
		snprintf(err.next, sizeof err.next,
			 "holdfast arbiter key | ssh SERVER holdfast arbiter add");
	store_link_fail(stream_context(stream), &err);
}

static void server_connect(struct store_link *link)
{
	static const struct stream_service service = {
		.purpose = STREAM_ARBITER,
		.version = NETSTORE_VERSION,
		.message_max = NETSTORE_ANSWER_BYTES_MAX,
		.opened = server_opened,
		.message = server_heard,
		.ended = server_ended,
	};
	uint8_t access[CLUSTER_KEY_BYTES];
	const struct stream_target target = { .hosts = { link->conf->address,
							 link->conf->alternate },
					      .shunned = link->last_peer,
					      .port = link->conf->port,
					      .label = link->cluster,
					      .key = access,
					      .timeout_ms = link->timeout_ms };

	netstore_access_key(link->key, link->cluster, access);
	link->stream = stream_connect(link->loop, &service, &target, link);
	explicit_bzero(access, sizeof access);
}

void store_link_ask(struct store_link *link, uint64_t identity, unsigned node,
		    const struct paxos_block *block)
{
	struct netstore_request request = { .identity = identity, .node = block ? node : 0 };

	assert(!link->is_busy);
	if (!link->timer.data)
		uv_timer_init(link->loop, &link->timer);
	link->timer.data = link;
	if (block)
		netstore_seal(&request, link->key, block);
	link->request_bytes = netstore_request_out(link->request, &request);
	link->identity = identity;
	link->is_busy = 1;
	patience_set(link, PATIENCE);
	if (link->conf->kind == CLUSTER_ETCD)
		etcd_child_send(link);
	else if (link->stream)
		server_send(link->stream);
	else
		server_connect(link);
}
