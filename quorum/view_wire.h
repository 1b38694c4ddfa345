/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * view_wire.h - a view: who is in, and which stores decide its successor (rules S2, S3).
 *
 * Callers: the cores of cluster/ and quorum/. A view is the value that Disk Paxos decides. It fits
 * into a block whole, so whoever reads a decision has all of it.
 *
 * A member runs services. A replica is a member that also holds the log and a store. Only a
 * replica's votes count.
 *
 * ---- Weights ----
 *
 * With k arbiters (0, 1 or 3) a vote weighs k + 1 and an arbiter 1. Stores of more than half of the
 * total weight are a quorum. With V votes the total is V(k + 1) + k. So:
 *  - more than half of the votes are a quorum without any arbiter;
 *  - exactly half of them are one with a majority of the arbiters;
 *  - fewer never are.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_VIEW_WIRE_H
#define HOLDFAST_VIEW_WIRE_H

#include "base/bytes.h"

enum {
	VIEW_NODES_MAX = 16,
	/* Nodes count from 1. An array of this length has node n at [n]; [0] is unused. */
	VIEW_SLOTS = VIEW_NODES_MAX + 1,
	VIEW_ARBITERS_MAX = 3,
	VIEW_BYTES = 200,
};

/* An era is so many epochs. An override begins one that is drawn by chance. So
 * an epoch tells its history wherever it is kept: in stores, logs, reports and locks. */
#define VIEW_ERA_EPOCHS UINT64_C(1000000)
/* A forced view is at most so far ahead. The bytes of a view hold that distance and an era more. */
#define VIEW_JUMP_EPOCHS_MAX (1050000 * VIEW_ERA_EPOCHS)
#define VIEW_EPOCH_MAX ((UINT64_C(1) << 48) - 1)

/* So much of the hash of a configuration fits into a view. */
#define VIEW_HASH_MASK ((UINT64_C(1) << 48) - 1)

/* In view_bounds: time proves nothing. */
#define VIEW_UNBOUNDED UINT32_MAX

/* A set of nodes: node n is bit n - 1. */
typedef uint16_t nodes_t;

static inline nodes_t node_bit(unsigned node)
{
	return (nodes_t)((1u << node) >> 1);
}

static inline int nodes_have(nodes_t nodes, unsigned node)
{
	return (nodes & node_bit(node)) != 0;
}

/* The lowest node above `node`; 0: none. */
static inline unsigned nodes_after(nodes_t nodes, unsigned node)
{
	return (unsigned)__builtin_ffs(nodes >> node << node);
}

static inline unsigned nodes_count(nodes_t nodes)
{
	return (unsigned)__builtin_popcount(nodes);
}

#define FOR_EACH_NODE(n, nodes) for (unsigned n = 0; (n = nodes_after(nodes, n)) != 0;)

/* What the admin chooses. */
struct view_settings {
	uint64_t config_hash;		      /* within VIEW_HASH_MASK */
	uint64_t arbiters[VIEW_ARBITERS_MAX]; /* identities, the first 0, 1 or 3; 0: none */
	uint8_t votes[VIEW_SLOTS];
};

/* From the moment that a node's last lease counts from, on its own clock, at most. */
struct view_bounds {
	uint32_t reset_ms;   /* until it has stopped everything, or its watchdog has reset it */
	uint32_t address_ms; /* until its kernel has dropped the addresses of its services */
};

struct view {
	uint64_t epoch;	      /* from 1; 0: no view, and all else is zero */
	uint64_t forced_from; /* the last epoch before this era; 0 in the first */
	uint16_t creation; /* drawn for a first view, and kept by all that follow from it (S12) */
	struct view_settings settings;
	struct view_bounds bounds; /* the largest of all members and lost nodes */
	nodes_t members;
	nodes_t replicas;     /* those with a store */
	nodes_t lost;	      /* a former incarnation of these is not proven to have ended (S5) */
	nodes_t declared_off; /* an operator's word on these was needed to make this view */
	uint8_t coordinator;  /* a replica: the one that proposed this view */
	uint32_t incarnations[VIEW_SLOTS]; /* of members, else 0 */
	uint32_t stores[VIEW_SLOTS];	   /* identities; of replicas, else 0 */
};

/* Rule 5: a store that was made anew never counts as the old one. */
static inline int view_names_store(const struct view *view, unsigned node, uint32_t identity)
{
	return identity && view->stores[node] == identity;
}

/* Is a view of this epoch and creation that of another cluster? Each create counts its epochs anew. */
static inline int view_is_foreign(const struct view *own, uint64_t epoch, uint16_t creation)
{
	return own->epoch && epoch && creation != own->creation;
}

static inline int view_same_era(uint64_t a, uint64_t b)
{
	return a / VIEW_ERA_EPOCHS == b / VIEW_ERA_EPOCHS;
}

/* May `next` be the successor of view `epoch`? It has the next number, or begins an era. */
static inline int view_succeeds(const struct view *next, uint64_t epoch)
{
	return next->epoch == epoch + 1 ||
	       (next->forced_from == epoch && next->epoch % VIEW_ERA_EPOCHS == 0);
}

/* Is view `epoch` known to be in the past of `later`? A higher number alone does not say so. */
static inline int view_descends(const struct view *later, uint64_t epoch)
{
	return !epoch || view_same_era(later->epoch, epoch) ||
	       (view_same_era(later->forced_from, epoch) && epoch <= later->forced_from);
}

unsigned view_arbiters(const struct view_settings *settings);

/* `settings` may be NULL. */
int view_has_arbiter(const struct view_settings *settings, uint64_t identity);

/* The votes of the replicas among `nodes`. */
unsigned view_votes(const struct view *view, nodes_t nodes);

/* The weight of the stores of `nodes` together with so many arbiters. */
unsigned view_weight(const struct view *view, nodes_t nodes, unsigned arbiters);

/* Is that more than half of the view's weight? */
int view_is_quorum(const struct view *view, nodes_t nodes, unsigned arbiters);

/* Are there 0, 1 or 3 arbiters, all different? */
int view_settings_ok(const struct view_settings *settings);

int view_settings_same(const struct view_settings *a, const struct view_settings *b);

/* The layout is in docs/internals/format-cluster.md. view_in() returns 0, or RC_PROTOCOL for bytes that are no
 * view; view_out() takes only what view_in() would accept. */
int view_in(struct bytes_in *in, struct view *view);
void view_out(struct bytes_out *out, const struct view *view);

#endif
