/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * clusterd.h - the daemon that makes this machine a node of a cluster: its state, and what a part of it is.
 *
 * Callers: the files of clusterd alone. clusterd.c holds main; clusterd_parts.c lists the parts. node_io.c runs the
 * dispatcher (cluster/dispatch.h), and the parts carry out what it asks for.
 *
 * Everything runs on the thread of one loop and may not wait. A hook must not call back into the node: its answer
 * comes later, from the loop.
 *
 * One process has one configuration. For another one clusterd executes itself anew, which the cluster takes as it
 * takes any restart. So a part never reconfigures and never cleans up: it keeps its state in a static struct, and
 * opens its descriptors with O_CLOEXEC.
 */
#ifndef HOLDFAST_CLUSTERD_H
#define HOLDFAST_CLUSTERD_H

#include "cluster/dispatch.h"
#include "host/child.h"
#include "host/cluster_file.h"
#include "host/daemon.h"
#include "host/rpc/rpc_link.h"
#include "host/rpc/rpc_server.h"

struct clusterd;

/* ---- parts ---- */

/* One op of docs/internals/clusterd-protocol.md. */
struct clusterd_op {
	const char *name; /* NULL ends a table */
	void (*run)(struct clusterd *daemon, struct rpc_call *call);
	enum cluster_role role; /* the least that may ask */
	int on_coordinator;	/* another node passes it on */
};

/* An arbiter of the configuration, or of the one before. */
struct clusterd_arbiter {
	const struct cluster_arbiter *conf;
	const char *name; /* for humans */
	int is_former;
	uint64_t identity; /* what it last said; 0: it has never answered. Its part sets it. */
	int is_in_doubt;   /* a disk: lockd has gone since, and the next may have another */
	struct err why;	   /* its last failure. Its part sets it. */
	enum arbiter_health health;
};

enum { CLUSTERD_NOT_YET = 1 };

/* Every member may be NULL. */
struct clusterd_part {
	const struct clusterd_op *ops;
	/* 0, or the daemon does not start. What is merely away is no error. */
	int (*begin)(struct clusterd *daemon, struct err *err);
	/* Before a restart: would `begin` work in the next clusterd? It may begin to mend what would not. */
	int (*would_begin)(struct clusterd *daemon, struct err *err);
	/* Once in each heartbeat interval, also while the node is halted. */
	void (*tick)(struct clusterd *daemon, mono_t now);
	/* What the dispatcher tells, during its step. */
	void (*news)(struct clusterd *daemon, const struct dispatch_news *news);
	/* On the coordinator: may this configuration be applied now? 0, or the reason. After
	 * CLUSTERD_NOT_YET it is asked again with each change. */
	int (*allows)(struct clusterd *daemon, const struct cluster_conf *next, struct err *err);
	/* The state, the view, the lease, a proof or the log has changed. It may call into the node. */
	void (*changed)(struct clusterd *daemon);
	/* An event of this node, as subscribers get it. */
	void (*event)(struct clusterd *daemon, const json_t *event);
	/* Has it work for a thread on the disk of the state? A restart waits for that. */
	int (*is_writing)(void);
	/* The process is about to end. This hook alone may wait, until the deadline. */
	void (*end)(struct clusterd *daemon, mono_t deadline);
	/* Add to the answer of `status`. */
	void (*status)(struct clusterd *daemon, json_t *status);
	/* As in struct dispatch_ops. The last two return 1 if the request is theirs; then one answer follows. */
	void (*send)(struct clusterd *daemon, unsigned to, const uint8_t *data, size_t bytes);
	int (*arbiter)(struct clusterd *daemon, struct clusterd_arbiter *arbiter, uint64_t identity,
		       const struct paxos_block *block);
	int (*fence)(struct clusterd *daemon, const struct takeover_action *ask);
};

/* clusterd_parts.c; ends with NULL. */
extern const struct clusterd_part *const clusterd_parts[];

#define FOR_EACH_PART(part, hook)                                                                  \
	for (const struct clusterd_part *const *at_ = clusterd_parts, *part; (part = *at_); at_++) \
		if (part->hook)

/* ---- the daemon ---- */

enum clusterd_state {
	CLUSTERD_HALTED,   /* it takes no part, and only answers commands */
	CLUSTERD_JOINING,  /* no view has admitted it */
	CLUSTERD_MEMBER,   /* with a lease or without */
	CLUSTERD_STOPPING, /* it waits until its dependants have stopped */
	CLUSTERD_LEAVING,  /* they have; it waits for the view without it */
};

/* What the dependants of this node must obey (S4). */
struct clusterd_lease {
	int is_held; /* they may start things, until `until` */
	mono_t until;
	mono_t stop_by;	  /* without a renewal all must be over by then, or the machine is reset */
	const char *stop; /* NULL; or why they must stop now: "no quorum", "evicted", "halt" */
	uint64_t
		since; /* the view from which this node has been a member without a break; 0: it is none */
};

/* What the log says is proven of a node that is or was lost (S5). */
struct clusterd_proof {
	uint64_t epoch;		      /* the view in which it was proven; 0: nothing ever was */
	unsigned resources;	      /* enum takeover_resource */
	enum takeover_means means[3]; /* for data, addresses and processes */
};

struct clusterd {
	uv_loop_t loop;
	struct child_host children;
	const char *socket;
	struct rpc_server *server;
	struct cluster_file file;
	const struct cluster_file *former; /* the file before; NULL: none */
	const struct cluster_conf *conf;   /* that of the file */
	unsigned self;
	/* Channels of the dispatcher: the heartbeat subnets in order, and then the serial line. */
	unsigned channels;
	struct clusterd_arbiter arbiters[2 * CLUSTER_ARBITERS_MAX];
	unsigned arbiters_count;
	uint64_t config_hash;  /* of the file */
	struct memory *memory; /* memory_io.h */
	int has_changed;       /* set it to have `changed` called before the loop sleeps */
	int is_ending;	       /* halt, and then exit */
	int is_outdated;       /* the file or the watchdog has changed: execute anew */
	int is_restarting; /* as soon as no part writes: begin no work that can be done without */
	enum clusterd_state state;
	struct clusterd_lease lease;
	/* CRC-32C of the boot id of each peer, as last heard from a member; 0: it was not. */
	uint32_t boots[VIEW_SLOTS];
	nodes_t rivals; /* no members; their heartbeats on the lock disk tell of a lease in a view without us */
	const struct view *view; /* the newest that is known; epoch 0: none */
	struct dispatch node;	 /* only node_io.c changes it; stale while halted */
};

/* The name of a node; "?" for a number that the configuration lacks. */
const char *clusterd_name(const struct clusterd *daemon, unsigned node);

/* A new array with the names of these. */
json_t *clusterd_names(const struct clusterd *daemon, nodes_t nodes);

/* "lan1", "lan2" ..., "serial". */
const char *clusterd_channel_name(const struct clusterd *daemon, unsigned channel);

/* "a, b and c". Returns list->text. */
struct clusterd_list {
	char text[512];
};
const char *clusterd_list(const struct clusterd *daemon, nodes_t nodes, struct clusterd_list *list);

/* The words of the protocol. */
const char *clusterd_channel_word(enum channel_state state);
const char *clusterd_state_word(enum clusterd_state state);

/* NULL: none has told this identity. */
struct clusterd_arbiter *clusterd_arbiter_of(struct clusterd *daemon, uint64_t identity);

/* A restart would lose that proof, and a foreign agent gives no second one for a machine that is off. */
int power_is_being_cut(void);

/* Is the view still that of the former file? */
int config_former_is_of_view(const struct clusterd *daemon);

/* The nodes that answer, and wait to be admitted. */
nodes_t clusterd_newcomers(const struct clusterd *daemon);

/* Signs of a node that the configuration lacks; each returns 0, or RC_STATE with *err. The first: the view
 * names one. The second (packet_io.c): one was heard lately. It returns CLUSTERD_NOT_YET if none was, and this
 * process has not listened that long. */
int clusterd_view_check(const struct clusterd *daemon, struct err *err);
int packet_strangers_check(const struct clusterd *daemon, struct err *err);

/* Has this process listened for two of the slowest heartbeats? */
int packet_strangers_had_time(const struct clusterd *daemon);

/* Likewise: this process has heard one that has a later view than ours. */
int packet_outrun_check(const struct clusterd *daemon, struct err *err);

/* A question or an answer of same_disks_io.h, on all channels. It may be lost. */
void packet_disks_send(const struct clusterd *daemon, unsigned to, uint64_t token, uint64_t id);

/* Is this node the coordinator, and has quorum? */
int clusterd_coordinates(const struct clusterd *daemon);

/* Does the log say that the node takes nothing new? */
int clusterd_is_paused(const struct clusterd *daemon, unsigned node);

/* ---- into the node (node_io.c): as the calls of dispatch.h, and harmless while it is halted ---- */

int node_receive(struct clusterd *daemon, unsigned from, unsigned channel, const uint8_t *data,
		 size_t bytes);
void node_arbiter_done(struct clusterd *daemon, uint64_t identity, int rc,
		       const struct paxos_block *blocks);
/* `why` tells of a failure, or of the proof; it may be NULL. */
void node_fence_done(struct clusterd *daemon, const struct takeover_action *ask,
		     enum power_proof proof, const char *why);
void node_fence_unreserved(struct clusterd *daemon, const struct takeover_action *ask,
			   const char *why);

/* These peers seem not to write to the lock disk any more. See view_facts for both. */
void node_stalled(struct clusterd *daemon, nodes_t stalled, int is_unplugged);

/* See takeover_core_rival(). */
void node_rival(struct clusterd *daemon, unsigned rival, int is_certain);

/* See dispatch.has_addresses. */
void node_has_addresses(struct clusterd *daemon, int has_addresses);

/* See struct report. */
void node_runs_by_hand(struct clusterd *daemon, int runs_by_hand);

/* Has our log all that a coordinator with quorum has committed? */
int log_is_current(const struct clusterd *daemon);

/* See dispatch.has_old_config. A hook may call this. */
void node_has_old_config(struct clusterd *daemon, int has, int keeps, nodes_t removed);

/* ---- dependants (lease_io.c) ---- */

/* Something under this name is about to rest on the lease, until lease_detach(). That outlives the process: whoever
 * was attached in this boot must detach, or the end of the lease resets the machine. Both may be repeated.
 * RC_STATE: there is no lease. */
int lease_attach(struct clusterd *daemon, const char *name, struct err *err);
void lease_detach(struct clusterd *daemon, const char *name);
int lease_is_attached(const struct clusterd *daemon, const char *name);

/* ---- the log (log_io.c) ---- */

/* Its keys. Each range has a budget, so that the log never fills. */
enum clusterd_key {
	KEY_CONFIG = 1,	       /* which bank is in force */
	KEY_CONFIG_BANKS = 64, /* two of 32 entries: 50 KiB */
	KEY_PROOFS = 128,      /* + node */
	KEY_PAUSED = 160,      /* + node: 0 or 1, then its name */
	KEY_DISKS =
		192, /* for each node the id of the lock disks on which it was last seen; 0: none */
	KEY_EVENTS = 1024, /* up to 1024 keys: 24 KiB */
	KEY_TABLE =
		8192, /* packaged's: 256 KiB of files, 48 of values, and the states; 520 KiB in all */
};

/* The newest committed entry of a key. Returns 0 if there is none. It is valid until the loop turns. */
int log_get(const struct clusterd *daemon, uint32_t key, struct log_entry *entry);

/* The same among the entries up to `index`, committed or not. */
int log_get_until(const struct clusterd *daemon, uint32_t key, uint64_t index,
		  struct log_entry *entry);

/* On the coordinator: add an entry of at most LOG_VALUE_MAX bytes. Returns as dispatch_append(). After 0, `done`
 * follows once, unless it is NULL: with 0 when all replicas have the entry, or with RC_TIMEOUT when that is unknown. */
int log_put(struct clusterd *daemon, uint32_t key, const void *value, size_t bytes,
	    void (*done)(void *context, int rc), void *context);

/* Put a failure of log_put() into words. Returns rc. */
int log_failed(int rc, struct err *err);

/* What is proven of a lost node of the present view. It is committed, so anybody may act on it. A node that the view
 * names neither as a member nor as lost has ended altogether; this then tells how, if it was ever lost. */
struct clusterd_proof proof_of(const struct clusterd *daemon, unsigned node);

/* Was its power cut for this very loss? No view has admitted it since, so it has run nothing. */
int proof_was_cut(const struct clusterd *daemon, unsigned node);

const char *proof_means_word(enum takeover_means means);

/* ---- the configuration (config_io.c) ---- */

/* Bit c: channel c would stay as it is, for all members. */
unsigned config_channels_kept(const struct clusterd *daemon, const struct cluster_conf *then);

/* What would weaken the proof of this node's end, as the start of a refusal; NULL: nothing. */
const char *config_weakening(const struct cluster_conf *now, const struct cluster_conf *then,
			     unsigned node);

/* ---- clients (server_io.c) ---- */

/* Tell of an event: the journal, subscribers, and the parts. `kind` and `fields` (taken; may be NULL) are those of
 * docs/internals/clusterd-protocol.md. The text is a sentence for a human. A hook may call this. */
void clusterd_event(struct clusterd *daemon, const char *kind, enum daemon_weight weight,
		    json_t *fields, const char *fmt, ...) __attribute__((format(printf, 5, 6)));

/* An event of the kind "alarm". */
void clusterd_alarm(struct clusterd *daemon, const char *what, const struct err *err);

/* An error as a new JSON text; NULL if err->rc is 0. */
json_t *clusterd_why(const struct err *err);

/* Keep a call in *slot, to answer it later. The slot is emptied if the client goes. */
void clusterd_call_keep(struct rpc_call **slot, struct rpc_call *call);

/* Answer the call in *slot, if there is one, and empty the slot. It has failed if there is an err with an rc. */
void clusterd_call_end(struct rpc_call **slot, json_t *fields, const struct err *err);

/* Let another daemon answer a call, by its op of the same name. `fields` are taken. */
void clusterd_call_pass(struct rpc_call *call, struct rpc_link *link, json_t *fields);

/* Ask an op as root would at our own socket, so that "on" reaches other nodes. As rpc_link_ask(). */
int clusterd_ask(struct clusterd *daemon, const char *op, json_t *fields, rpc_done *done,
		 void *context, struct err *err);

/* Its keys are the locks whose disks lockd has not reached for a while; "*": all. Borrowed; may be NULL. */
json_t *clusterd_unreached(void);

/* The same at this moment. The caller owns it; it may be NULL. */
json_t *clusterd_missed(const struct clusterd *daemon);

/* For each lock that lockd waits for: its holder's number, if that is silent on the lock disks. Borrowed; may be NULL. */
json_t *clusterd_awaited(void);

/* The index of packaged's newest entry in the log, committed or not; 0: no package was ever configured. */
uint64_t clusterd_table_version(const struct clusterd *daemon);

/* Who has asked: "user@node". */
const char *clusterd_asker(const struct rpc_call *call);

/* The answer of `status`: a new object. */
json_t *clusterd_status(struct clusterd *daemon);

#endif
