/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cluster_world.h - a whole cluster in one process: the dispatcher of each node, and all around it.
 *
 * Callers: the tests of tests/cluster. They need the first two functions; the rest is shared by
 *	cluster_world.c		machines, their services and watchdogs, the operator, the loop
 *	cluster_devices.c	network, files, arbiters, fence devices
 *	cluster_faults.c	what a script can do
 *	cluster_oracle.c	what must never happen
 *	cluster_story.c		the words of the trace
 * All moments here are nanoseconds of true time.
 */
#ifndef HOLDFAST_TESTS_CLUSTER_WORLD_H
#define HOLDFAST_TESTS_CLUSTER_WORLD_H

#include "cluster/dispatch.h"
#include "tests/sim/cluster_script.h"
#include "tests/sim/net.h"

#define MS MONO_NS_PER_MS

enum {
	WORLD_CHANNELS = 2,
	WORLD_ARBITERS = 3 * SCRIPT_STEPS_MAX + 4,
	WORLD_INCARNATIONS = 4096,
	WORLD_VIEWS = 8192,
	WORLD_ENTRIES = 16384,
	WORLD_KEYS = 6,
	WORLD_DRIFT_PPM = 2000, /* of each clock, either way */
	WORLD_STOP_MS = 1000,
	WORLD_DRAIN_MS = 200,
	WORLD_BOOT_MS = 3000,
	WORLD_POWER_MS = 1000,
	WORLD_REQUEST_MS = 15000,
};

/* What the trace tells of. */
enum topic {
	TOPIC_FAULTS = 1,
	TOPIC_CHANNELS = 2,
	TOPIC_VIEWS = 4,
	TOPIC_MACHINES = 8,
	TOPIC_LOG = 16,
	TOPIC_TAKEOVER = 32,
	TOPIC_ARBITERS = 64,
	TOPIC_REQUESTS = 128, /* each write to an arbiter, each view that a member learns */
	TOPIC_ALL = 255,
};

/* One start of a daemon, and the services that it runs. Each acts until its moment. */
struct incarnation {
	unsigned node;
	uint32_t number, follows; /* an heir has all that the former one had */
	uint64_t member_since;	  /* as it was told */
	struct view_bounds named_bounds;
	mono_t lease_until; /* on its own clock */
	int64_t runs_until, writes_until, addresses_until;
	int64_t reset_at; /* by the watchdog */
	int is_ejected, is_followed;
	/* The oracle's. */
	uint64_t first_epoch, dropped_epoch; /* 0: not yet */
	int64_t dropped_at;
	uint64_t first_token;
	unsigned taken_over; /* resources */
};

static inline int incarnation_is(const struct incarnation *it, uint32_t number)
{
	return number && it->number - number <= it->follows;
}

struct entry {
	uint64_t index;
	uint32_t key, value;
};

/* A member's file, and what the oracle knows to be in it. */
struct file {
	uint32_t store;
	uint64_t epoch;
	int has_value;
	uint64_t sequences[VIEW_SLOTS];
	struct entry latest[WORLD_KEYS];
	size_t bytes;
	uint8_t data[MEMBER_BYTES_MAX];
};

struct node {
	struct cluster_world *world;
	unsigned number;
	struct sim_machine machine;
	struct incarnation *daemon; /* NULL: none runs */
	struct incarnation *former; /* the next daemon follows it; NULL: it follows none */
	int is_on, is_quorate, is_leaving;
	int64_t starts_at, tick_at, gives_up_at;
	int64_t away_ns;  /* after it has left */
	struct view view; /* as told */
	unsigned draws;	  /* for the operator's requests */
	/* Faults. */
	int64_t unfed_until, held_until, full_until, slow_until, slow_ns, blind_until;
	unsigned member_ms;	/* of its next daemon */
	unsigned fuse, fuse_ms; /* after so many effects it crashes, or is isolated */
	int fuse_crashes;
	int is_saving, is_restored;
	int64_t fence_slow_until, started_at;
	int is_unchecked;			 /* restored, and not trusted since */
	int has_heard;				 /* a peer or an arbiter, since it started */
	uint64_t void_epoch;			 /* saved, never told, and then overridden */
	const struct incarnation *ruined_before; /* its file was destroyed before this one began */
	struct file file, saving, backup;
	struct dispatch dispatch;
};

struct world_arbiter {
	uint64_t identity; /* 0: wiped */
	int64_t lost_until, stuck_until, stale_until, tears_until, full_until, restarted_at;
	int64_t busy_until[VIEW_SLOTS];
	struct paxos_block blocks[VIEW_NODES_MAX], stale[VIEW_NODES_MAX];
};

/* A view, and which of its stores have held what. Bit n is node n; arbiters follow. */
struct known_view {
	struct view view;
	uint32_t with_view, with_successor;
};

struct cluster_counts {
	uint64_t seconds, faults, views, takeovers, entries, resets, rollbacks, overrides;
};

struct cluster_world {
	struct sim sim;
	const struct cluster_script *script;
	unsigned topics;
	struct cluster_counts counts;
	struct net nets[WORLD_CHANNELS];
	uint64_t last_arbiter;
	nodes_t culprits; /* those that the last fault names */
	int64_t overridden_at;
	nodes_t diverged;  /* named in an alarm since the operator last looked */
	nodes_t outvoting; /* named in the refusal of an override since then */
	int64_t power_lies_until, reservations_fail_until;
	int is_ruined; /* a store was destroyed, and the cluster has not been whole since */
	uint32_t last_value;
	unsigned incarnations_count, views_count;
	uint64_t acknowledged; /* the index up to which `entries` are */
	uint32_t acknowledged_value;
	uint64_t history_epoch; /* an override has given up the logs before this view */
	/* Not zeroed for a run. */
	struct incarnation incarnations[WORLD_INCARNATIONS];
	struct world_arbiter arbiters[WORLD_ARBITERS];
	struct known_view views[WORLD_VIEWS];
	struct entry entries[WORLD_ENTRIES];
	struct node nodes[VIEW_SLOTS];
};

#define EACH_NODE(it, world)                                                                       \
	for (struct node *it = &(world)->nodes[1]; it <= &(world)->nodes[(world)->script->nodes];  \
	     it++)
#define EACH_INCARNATION(it, world)                                                                \
	for (struct incarnation *it = (world)->incarnations;                                       \
	     it < (world)->incarnations + (world)->incarnations_count; it++)                       \
		if (!it->is_followed)

/* Play a script. The world is valid until the next one: it has trace, violation and counts. */
const struct cluster_world *cluster_play(const struct cluster_script *script, unsigned topics);

/* Make a script that fails as short as it can be, and still fail in that way. */
void cluster_shrink(struct cluster_script *script);

/* ---- cluster_world.c ---- */

/* A length between two; the longer one where the script has no seed. */
int64_t world_vary(const struct cluster_world *world, int64_t least_ns, int64_t most_ns);
/* The end of a fault that begins now. */
int64_t world_after(const struct cluster_world *world, unsigned ms);
struct node *world_coordinator(struct cluster_world *world); /* NULL: none that is awake */
void world_append(struct cluster_world *world, unsigned key, unsigned bytes);
void world_arbiters_change(struct cluster_world *world, unsigned count);
void world_confirm(struct cluster_world *world, unsigned lost);

mono_t node_clock(const struct node *node);
int node_is_awake(const struct node *node);
void node_stepped(struct node *node); /* after each call of its dispatcher */
void node_kill(struct node *node, int64_t until);
void node_restart(struct node *node, int64_t until); /* killed, and an heir follows */
void node_off(struct node *node, int64_t until);
void node_leave(struct node *node, int64_t away_ns);
int node_request(struct node *node, const struct view_request *request);

/* ---- cluster_devices.c ---- */

void devices_begin(struct cluster_world *world);
void devices_send(void *context, unsigned to, const uint8_t *data, size_t bytes);
void devices_save(void *context, const uint8_t *data, size_t bytes);
void devices_arbiter(void *context, uint64_t identity, const struct paxos_block *block);
void devices_fence(void *context, const struct takeover_action *ask);

/* Links from `from` to `to` on the channels of a mask get the faults of `link`, for a time. */
void devices_links(struct cluster_world *world, unsigned channels, nodes_t from, nodes_t to,
		   struct net_link link, unsigned ms);
void devices_isolate(struct cluster_world *world, nodes_t side, unsigned ms);
struct world_arbiter *devices_arbiter_find(struct cluster_world *world, uint64_t identity);
void file_copy(struct file *to, const struct file *from);
void file_land(struct node *node);
void file_erase(struct node *node);
void file_disown(struct node *node);

/* ---- cluster_oracle.c ---- */

void oracle_news(struct node *node, const struct dispatch_news *news);
void oracle_saving(struct node *node);
void oracle_saved(struct node *node);
void oracle_arbiter_write(struct node *node, const struct world_arbiter *arbiter,
			  const struct paxos_block *block);
void oracle_fencing(struct node *node);
void oracle_ejected(struct cluster_world *world, const struct incarnation *it, int64_t asked_at);
void oracle_power_cut(struct node *victim, int64_t asked_at);
void oracle_harm(struct node *node, const char *what);
const struct view *oracle_newest(const struct cluster_world *world);
int oracle_knows(struct cluster_world *world, uint64_t epoch);
int oracle_is_whole(struct cluster_world *world);
int oracle_can_decide(struct cluster_world *world);
int oracle_can_catch_up(struct node *node);
unsigned oracle_best_left(struct cluster_world *world);
int oracle_has_ended(struct cluster_world *world, unsigned node, uint64_t epoch);

/* ---- cluster_story.c ---- */

#define SAY(world, topic, ...)                                                                     \
	do {                                                                                       \
		if ((world)->topics & (topic) &&                                                   \
		    sim_ms(&(world)->sim) >= (world)->script->from_ms)                             \
			sim_say(&(world)->sim, __VA_ARGS__);                                       \
	} while (0)

void story_news(const struct node *node, const struct dispatch_news *news);

#endif
