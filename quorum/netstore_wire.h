/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * netstore_wire.h - a store that is reached over a network: its blocks, requests and answers, and its rules.
 *
 * Callers: arbiterd, holdfast-etcd, and their client in cluster/stores. docs/internals/format-arbiter.md has the bytes.
 *
 * A block is the record that a lock disk would hold, sealed with a key that the store does not have. So a
 * store can order the blocks of a node, and cannot make up a view.
 *
 * Decoders take hostile input, and return 0 or RC_PROTOCOL. Encoders return the number of bytes.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_NETSTORE_WIRE_H
#define HOLDFAST_NETSTORE_WIRE_H

#include "base/err.h"
#include "quorum/store_wire.h"

enum {
	NETSTORE_VERSION = 1,
	NETSTORE_AREA_BYTES_MAX = 28 + VIEW_NODES_MAX * RECORD_BYTES,
	NETSTORE_REQUEST_BYTES_MAX = 9 + RECORD_BYTES,
	NETSTORE_ANSWER_BYTES_MAX = 17 + NETSTORE_AREA_BYTES_MAX,
	NETSTORE_FILE_BYTES = (1 + VIEW_NODES_MAX) * RECORD_BYTES,
};

/* What a store holds for one cluster. */
struct netstore_area {
	uint64_t identity; /* random, made with the area; not 0 (rule 5) */
	uint64_t
		origin; /* S12: the etcd cluster, or the folder of arbiterd, in which it was made */
	nodes_t used;	/* all other blocks are known never to have been written */
	uint8_t records[VIEW_NODES_MAX][RECORD_BYTES]; /* node n at [n - 1]; any may be damaged */
};

struct netstore_request {
	uint64_t identity; /* a read may say 0: whichever it is */
	unsigned node;	   /* whose record to write; 0: it is a read */
	uint8_t record[RECORD_BYTES];
};

struct netstore_answer {
	struct err err;		   /* rc 0: it is done */
	uint64_t revision;	   /* of etcd; else 0 */
	struct netstore_area area; /* after a failure its identity alone, which may be 0 */
};

/* Orders the writes of one node (rule 6). */
struct netstore_mark {
	uint64_t epoch, sequence;
};

static inline int netstore_mark_before(struct netstore_mark a, struct netstore_mark b)
{
	return a.epoch != b.epoch ? a.epoch < b.epoch : a.sequence < b.sequence;
}

/* May the store carry this out? 0; RC_STATE: it is for another store, or is a late write; RC_PROTOCOL. */
int netstore_judge(const struct netstore_area *area, const struct netstore_request *request,
		   struct err *err);

/* Put in the record of a write that was judged. */
void netstore_apply(struct netstore_area *area, const struct netstore_request *request);

/* The nodes whose records are damaged, and the newest view that the others tell of. It needs no key. */
nodes_t netstore_survey(const struct netstore_area *area, uint64_t *epoch);

/* For nodes: seal a block into a request that has its identity and node; read all blocks. */
void netstore_seal(struct netstore_request *request, const struct cluster_key *key,
		   const struct paxos_block *block);
void netstore_unseal(const struct netstore_area *area, const struct cluster_key *key,
		     struct paxos_block blocks[VIEW_NODES_MAX]);

/* The key by which arbiterd knows a cluster. The cluster's key cannot be told from it. */
void netstore_access_key(const struct cluster_key *key, const char *cluster,
			 uint8_t access[CLUSTER_KEY_BYTES]);

int netstore_area_in(const uint8_t *data, size_t bytes, struct netstore_area *area);
size_t netstore_area_out(uint8_t data[NETSTORE_AREA_BYTES_MAX], const struct netstore_area *area);
int netstore_request_in(const uint8_t *data, size_t bytes, struct netstore_request *request);
size_t netstore_request_out(uint8_t data[NETSTORE_REQUEST_BYTES_MAX],
			    const struct netstore_request *request);
int netstore_answer_in(const uint8_t *data, size_t bytes, struct netstore_answer *answer);
size_t netstore_answer_out(uint8_t data[NETSTORE_ANSWER_BYTES_MAX],
			   const struct netstore_answer *answer);

/* A file of arbiterd: a header, and the record of node n at n * RECORD_BYTES. RC_UNSUPPORTED: another version. */
int netstore_file_in(const uint8_t *data, size_t bytes, struct netstore_area *area,
		     uint8_t access[CLUSTER_KEY_BYTES]);
void netstore_header_out(uint8_t data[RECORD_BYTES], const struct netstore_area *area,
			 const uint8_t access[CLUSTER_KEY_BYTES]);
void netstore_blank_out(uint8_t data[RECORD_BYTES], uint64_t identity, unsigned node);

#endif
