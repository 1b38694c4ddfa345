/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * dispatch.h - one node of a cluster: joins the cores to each other and to the machine.
 *
 * Callers: a daemon, and the simulator. They differ in their dispatch_ops alone. The dispatcher has no
 * clock, does no I/O and allocates nothing.
 *
 *	message --> channel_core --> view_core --claim--> paxos_core --> store_core, here and on peers
 *	                |               |                      `-------> arbiter_core
 *	                v               v
 *	             log_core      takeover_core
 *
 * Each call hands one event to the cores that it concerns. Then all cores are stepped with each other's
 * facts until nothing follows any more, and each peer that has something to hear is sent a message.
 *
 * Ownership: the struct is the caller's, about 450 KiB, and must not move. An op must not call back:
 * its answer comes later. What an op is handed is valid during that op, except for the bytes of a save.
 */
#ifndef HOLDFAST_DISPATCH_H
#define HOLDFAST_DISPATCH_H

#include "cluster/channel_core.h"
#include "cluster/log_core.h"
#include "cluster/member_wire.h"
#include "cluster/takeover_core.h"
#include "cluster/view_core.h"
#include "quorum/arbiter_core.h"
#include "quorum/paxos_core.h"
#include "quorum/store_core.h"

struct dispatch_config {
	struct view_config view;
	struct takeover_config takeover;
	unsigned channels;  /* 1..CHANNELS_MAX */
	uint32_t new_store; /* random, not 0: the identity of the store, if one has to be made */
	struct store_version trusted;  /* of an heir, for store_core_resume(); else zeros */
	struct log_position committed; /* likewise, for log_core_recall() */
};

enum dispatch_news_kind {
	DISPATCH_CHANNEL,    /* `channel` has changed its state */
	DISPATCH_VIEW,	     /* `view` was learned; views in between may be missing */
	DISPATCH_MEMBERSHIP, /* `membership`, from VIEW_LEASE on: the machine must obey it */
	DISPATCH_COMMITTED,  /* `log` has more entries that are committed */
	DISPATCH_PROVEN,     /* `proof` */
	DISPATCH_ARBITER,    /* `arbiter`, from ARBITER_WORKS on */
	DISPATCH_WAITING,    /* this node starts when the `awaited` have answered */
	DISPATCH_TORN,	     /* the member's file was damaged, and a new store takes its place */
	DISPATCH_DIVERGED, /* an alarm: `peer` has another history, and one of the two files must go */
	/* Final. Stop all, and once no save is under way, start again after member_disown(). */
	DISPATCH_ROLLED_BACK,
	/* Final. A create or an override was not saved in time, and may still land (S7). Stop all, and
	 * start again once no save is under way: only then its outcome is known. */
	DISPATCH_UNSAVED,
};

struct dispatch_news {
	enum dispatch_news_kind kind;
	union {
		struct {
			unsigned node, number;
			enum channel_state state;
		} channel;
		const struct view *view;
		const struct view_action *membership;
		const struct log *log;
		const struct takeover_action *proof;
		const struct arbiter_action *arbiter;
		nodes_t awaited;
		unsigned peer;
	};
};

struct dispatch_ops {
	/* Send a datagram on every channel. */
	void (*send)(void *context, unsigned to, const uint8_t *data, size_t bytes);
	/* Replace the member's file, atomically and durably. `data` is valid until dispatch_saved(). */
	void (*save)(void *context, const uint8_t *data, size_t bytes);
	/* Write our block to an arbiter, or read all if it is NULL. arbiter_core.h has the contract. */
	void (*arbiter)(void *context, uint64_t identity, const struct paxos_block *block);
	/* Eject a node's keys, or cut its power. */
	void (*fence)(void *context, const struct takeover_action *ask);
	void (*tell)(void *context, const struct dispatch_news *news);
};

/* The instance of Disk Paxos for the successor of the view. Its disks are the replicas, in order, and
 * then the arbiters. */
struct dispatch_paxos {
	int is_running;
	struct paxos_core core;
	struct paxos_disk disks[PAXOS_DISKS_MAX];
	struct store_request requests[PAXOS_DISKS_MAX]; /* under way */
};

struct dispatch {
	const struct dispatch_ops *ops;
	void *context;
	unsigned self;
	nodes_t peers;
	mono_t now, deadline;
	int is_unsettled; /* a core has learned something since the others were stepped */
	int woke_late, has_ended;
	/* The first generation of our store after each newcomer was heard. */
	uint64_t heard_in[VIEW_SLOTS];
	nodes_t awaited, diverged; /* as told */
	mono_t foreign_until;	   /* so long a node of another creation counts as heard */
	nodes_t stalled;
	int has_addresses; /* the caller sets it; see timing_address_needs_replies() */
	int is_unplugged, is_halting, runs_by_hand; /* likewise; see view_facts */
	/* Likewise. Signs of life that are no messages: writes to the lock disk, and packets that cannot be read. */
	nodes_t on_disk, garbled;
	int is_outrun; /* likewise; see store_facts */
	/* Likewise. With another configuration than that of its log a node neither fences nor proves (S5):
	 * it may not know all disks and devices. If that lasts, it lets another replica coordinate. */
	int has_old_config, keeps_old_config;
	nodes_t removed;	     /* likewise; see view_facts */
	mono_t addresses_kept_until; /* likewise */
	/* Messages. */
	uint64_t serial;
	uint32_t beat;
	mono_t beat_at;
	nodes_t send, ask;
	struct report sent; /* to all, last time */
	/* The cores. */
	struct channel_core channels[VIEW_SLOTS];
	struct view_core views;
	struct store_core store;
	struct arbiter_core arbiters;
	struct dispatch_paxos paxos;
	struct takeover_core takeover;
	struct log_core log;
	uint8_t file[MEMBER_BYTES_MAX];
};

/* Begin an incarnation. `file` is the member's file; 0 bytes: there is none. Returns 0; RC_UNSUPPORTED
 * or RC_CONFIG for a file of another version or node, which is left alone. */
int dispatch_start(struct dispatch *node, mono_t now, const struct dispatch_config *config,
		   const struct dispatch_ops *ops, void *context, const uint8_t *file,
		   size_t bytes);

/* When dispatch_tick() is due. Every call may change that. */
mono_t dispatch_deadline(const struct dispatch *node);
void dispatch_tick(struct dispatch *node, mono_t now);

/* What the next daemon of this boot is given as `trusted`; zeros: it asks the witnesses again. Every call may change that. */
struct store_version dispatch_trusted(const struct dispatch *node);

/* An authenticated datagram. An error is that of peer_message_in(), or RC_CONFIG for a sender that is no
 * peer; such a datagram leaves no trace. */
int dispatch_receive(struct dispatch *node, mono_t now, unsigned from, unsigned channel,
		     const uint8_t *data, size_t bytes);

/* The answers to save, arbiter and fence: one for each. blocks: as for arbiter_core_done(). */
void dispatch_saved(struct dispatch *node, mono_t now, int rc);
void dispatch_arbiter_done(struct dispatch *node, mono_t now, uint64_t identity, int rc,
			   const struct paxos_block *blocks);
void dispatch_fence_done(struct dispatch *node, mono_t now, uint64_t token, enum power_proof proof);
/* In its place; see takeover_core_unreserved(). */
void dispatch_fence_unreserved(struct dispatch *node, mono_t now, uint64_t token);

/* See log_core_append(); RC_STATE also without quorum. The entry is acknowledged when
 * DISPATCH_COMMITTED reaches its index while this node has stayed coordinator in every view. */
int dispatch_append(struct dispatch *node, mono_t now, struct log_entry *entry);

/* See takeover_core_rival(). */
void dispatch_rival(struct dispatch *node, mono_t now, unsigned rival, int is_certain);

/* See view_facts.stalled. It holds until the next call. */
void dispatch_stalled(struct dispatch *node, mono_t now, nodes_t stalled);

/* Other settings for a first view: the identity of an arbiter is known only when it has answered. */
void dispatch_first_settings(struct dispatch *node, const struct view_settings *settings);

/* See view_core_request(), takeover_core_operator() and view_core_leave(). */
int dispatch_request(struct dispatch *node, mono_t now, const struct view_request *request);
int dispatch_confirm(struct dispatch *node, mono_t now, uint64_t epoch, unsigned lost);
void dispatch_leave(struct dispatch *node, mono_t now);

#endif
