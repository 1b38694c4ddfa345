/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * message_wire.h - the one message that nodes send each other.
 *
 * Callers: the dispatcher and the cores of cluster/. The bytes are in docs/internals/format-cluster.md. The
 * channel authenticates a message and names its sender; nothing here does.
 *
 * Every message is a heartbeat: it carries the sender's whole report. It also carries whatever the
 * receiver still lacks. So any message may be lost, doubled or overtaken, and the next one mends it.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_MESSAGE_WIRE_H
#define HOLDFAST_MESSAGE_WIRE_H

#include "base/mono.h"
#include "cluster/log_wire.h"
#include "quorum/store_wire.h"

enum {
	MESSAGE_VERSION = 2,
	MESSAGE_HEARTBEAT_BYTES = 152, /* a message without parts */
	/* With a view, a request and an answer. A chunk takes the place of the last two. */
	MESSAGE_BYTES_MAX = MESSAGE_HEARTBEAT_BYTES + VIEW_BYTES + 2 * 8 +
			    (1 + STORE_SHOWN) * STORE_BLOCK_BYTES_MAX,
};

/* For channel_core. */
struct message_head {
	uint32_t incarnation; /* of the sender: random, not 0 */
	uint64_t serial;      /* counts its messages, from 1 */
	uint32_t beat;	      /* counts its heartbeat intervals */
	mono_t stamp;	      /* its clock */
	uint32_t echo_incarnation;
	mono_t echo; /* the newest stamp that it has of that incarnation of the receiver */
	uint8_t knows_receiver; /* it listens to that incarnation, and to no former one */
	uint8_t wants_reply;
};

/* An incarnation goes through these in order. It may skip some, and never goes back. */
enum node_state {
	NODE_JOINING,
	NODE_MEMBER,
	NODE_LEAVING, /* it has stopped everything, and takes no lease any more */
	NODE_EVICTED, /* it has learned of a view without it */
};

/* What a node says of itself. */
struct report {
	uint32_t incarnation; /* that of the head */
	uint32_t
		follows; /* it has taken on what so many incarnations before it ran; see view_core.h */
	enum node_state state;
	uint64_t epoch;	      /* of the newest view that it knows; parts are about this view */
	uint16_t creation;    /* of that view */
	nodes_t suspects;     /* silent on all channels for M */
	nodes_t shaky;	      /* of late, there was a moment with no channel up */
	nodes_t declared_off; /* by an operator on this node, just now */
	uint8_t needs_era;    /* it has heard such a word in this era; see view_core.h */
	uint8_t is_quorate;   /* it has a lease */
	uint8_t is_proposing; /* it claims the next view, or is about to make one without a quorum */
	uint8_t keeps_old_config; /* it fails to take the configuration of the log */
	uint8_t runs_by_hand;	  /* a package; said only while that spares it a fence */
	struct view_bounds bounds;
	struct store_report store;
	struct log_report log;
};

/* Is this the incarnation that reports, or one that it follows? Their numbers count up. */
static inline int report_answers_for(const struct report *report, uint32_t incarnation)
{
	return incarnation && report->incarnation - incarnation <= report->follows;
}

/* Does `view` name the store of that node, and an incarnation that it does not follow? Its file may be a backup. */
static inline int report_is_of_restarted_replica(const struct report *report,
						 const struct view *view, unsigned node)
{
	return report->epoch == view->epoch &&
	       view_names_store(view, node, report->store.version.identity) &&
	       !report_answers_for(report, view->incarnations[node]);
}

enum message_part {
	MESSAGE_VIEW = 1,
	MESSAGE_REQUEST = 2,
	MESSAGE_ANSWER = 4,
	MESSAGE_CHUNK = 8, /* never with a request or an answer */
};

struct message {
	struct message_head head;
	struct report report;
	struct store_version witnessed; /* of the receiver's store */
	unsigned parts;			/* which of the following are there */
	struct view view;
	struct store_request request;
	struct store_answer answer;
	struct log_chunk chunk;
};

/* Returns 0, RC_UNSUPPORTED for another version, or RC_PROTOCOL. A chunk points into `data`. */
int peer_message_in(const uint8_t *data, size_t bytes, struct message *message);

/* Returns the number of bytes. */
size_t peer_message_out(uint8_t data[MESSAGE_BYTES_MAX], const struct message *message);

#endif
