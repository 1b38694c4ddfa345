/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * link_io.h - the way from a node to one arbiterd or etcd: one request at a time, and one answer for each.
 *
 * Caller: netstore_io.c. A link connects when it has something to ask, and repeats nothing.
 * Ownership: the caller's struct, which lives as long as the process.
 */
#ifndef HOLDFAST_LINK_IO_H
#define HOLDFAST_LINK_IO_H

#include "base/cluster_conf.h"
#include "host/stream/stream.h"
#include "quorum/netstore_wire.h"

struct store_link {
	/* The caller fills in these, and zeros the rest. */
	uv_loop_t *loop;
	const struct cluster_arbiter *conf; /* a server, or etcd */
	const char *cluster;
	const struct cluster_key *key;
	uint32_t timeout_ms; /* of silence; then another address is tried */
	/* From the loop. After a failure a write may have been carried out, or may still be. */
	void (*done)(struct store_link *link, const struct netstore_answer *answer);
	/* The link's own. */
	int is_busy;
	uint64_t identity; /* that was asked for */
	uint8_t request[NETSTORE_REQUEST_BYTES_MAX];
	size_t request_bytes;
	uv_timer_t timer;
	struct err why;
	struct stream *stream;
	char last_peer[INET6_ADDRSTRLEN]; /* of a server with two addresses */
	uint64_t sent_ms;		  /* by the loop's clock */
	int is_slow;			  /* its last request was, perhaps by the server's disk */
	uint64_t stay_until_ms;		  /* the other address was tried in vain */
	struct etcd_child *child;
	uint64_t child_again_ms; /* by the loop's clock */
};

/* Write the block of a node, or read all if it is NULL. The link must not be busy. */
void store_link_ask(struct store_link *link, uint64_t identity, unsigned node,
		    const struct paxos_block *block);

/* ---- between link_io.c and link_etcd_io.c ---- */

/* Hostile bytes have come; the connection has ended. */
void store_link_heard(struct store_link *link, const uint8_t *data, size_t bytes);
void store_link_fail(struct store_link *link, const struct err *err);

void etcd_child_send(struct store_link *link);
void etcd_child_end(struct store_link *link);

#endif
