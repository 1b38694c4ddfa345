/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * takeover_core.h - decides when what a lost node had may start elsewhere (rule S5).
 *
 * Caller: the dispatcher. No clock, no I/O, no allocation. Only the coordinator proves. The view
 * names the lost nodes until all is proven, so a new coordinator begins again and forgets nobody.
 *
 * All means are tried at once. For each resource the first that suffices wins:
 *
 *	means		proves			when
 *	reservation	data			the keys are ejected, and that was read back
 *	lifetime	addresses		bounds.address_ms after its last lease can have begun
 *	watchdog	all; not data on disks	bounds.reset_ms and the drain after it was learned
 *			that can reserve
 *	power		all			the drain after "off" was read back (S1)
 *	operator	all			the drain after his word
 *
 * Time counts from when this node learned the view. No lease of the lost incarnation counts from a
 * later moment; view_core.h proves that. What fails is asked again for ever, after pauses that double.
 *
 * Addresses count from an earlier moment if no quorum of the former view e can do without us, as with two nodes:
 * from when we last heard the lost node, or learned e, whichever is later.
 *  1. A lease in e counts from a moment that we have echoed. So we have heard a message that was sent at that moment.
 *  2. What a former incarnation of ours has heard, it heard before we learned e.
 *  3. A lease in an earlier view counts from before anybody learned e.
 *
 * All of that rests on S2, which fails if a block of the lock disk is put back during a split. The lost node then has a lease
 * in a rival view, and its heartbeat on the disk says so. Time counts anew from each sight of such a heartbeat, and
 * proves nothing any more once the rival is certain.
 *
 * A proof says that the old owner has ended, not who the new one is. A coordinator may have been deposed
 * and not know it yet. So whoever acts on a proof commits that to the log first.
 *
 * A node can be lost and a member at once: it has restarted, and its new incarnation took the place
 * of the old one. That proves nothing (S12). Its power is left alone, and its new key is spared.
 * So is the key of a further restart: a key must tell the view that admitted its incarnation.
 * Where only power can prove it, view_core drops that member.
 *
 * A request must not hit a node that has returned. Our own are answered first. Those of an earlier
 * coordinator were made within its lease and expire, so a loss that was inherited waits for both.
 */
#ifndef HOLDFAST_TAKEOVER_CORE_H
#define HOLDFAST_TAKEOVER_CORE_H

#include <stddef.h>

#include "base/mono.h"
#include "base/power.h"
#include "quorum/view_wire.h"

enum takeover_resource {
	TAKEOVER_DATA = 1,
	TAKEOVER_ADDRESSES = 2,
	TAKEOVER_PROCESSES = 4,
	TAKEOVER_ALL = 7,
};

enum takeover_means {
	TAKEOVER_RESERVATION, /* the first two are devices, which are asked */
	TAKEOVER_POWER,
	TAKEOVER_LIFETIME,
	TAKEOVER_WATCHDOG,
	TAKEOVER_OPERATOR,
	TAKEOVER_MEANS,
};

enum { TAKEOVER_DEVICES = TAKEOVER_POWER + 1 };

struct takeover_config {
	int can_reserve;     /* the data disks take reservations */
	nodes_t has_power;   /* nodes with a fence device */
	uint32_t drain_ms;   /* so long a write may still land after its machine has ended */
	uint32_t request_ms; /* the lifetime of a request to a device */
	uint32_t drift_ppm;  /* between any two clocks */
};

enum takeover_action_kind {
	TAKEOVER_ASK,	 /* eject, or power off; takeover_core_answer() must follow, once */
	TAKEOVER_PROVEN, /* `resources` of `node` may start elsewhere */
};

struct takeover_action {
	enum takeover_action_kind kind;
	unsigned node;
	enum takeover_means means;
	uint64_t token;	    /* ASK */
	mono_t expires;	    /* ASK: it must take effect before this, or never */
	uint32_t spare;	    /* ASK: the incarnation of `node` whose key stays; 0: none */
	uint64_t epoch;	    /* ASK: the keys of incarnations that a later view admits stay too */
	unsigned failures;  /* ASK: so often it was asked in vain */
	unsigned resources; /* PROVEN: those that were not proven before */
};

struct takeover_out {
	struct takeover_action actions[VIEW_NODES_MAX * TAKEOVER_MEANS];
	size_t count;
};

struct takeover_device {
	uint64_t token; /* of the request under way; 0: none */
	mono_t ask_at;
	unsigned failures;
};

struct takeover_case {
	uint32_t spare;
	unsigned proven;
	int is_unreserved; /* some data disk has no reservations */
	int is_rival;	   /* it has had a lease in another view since its loss */
	int is_inherited;  /* requests that we do not know may be under way, */
	mono_t quiet_at;   /* until then */
	mono_t proves_at[TAKEOVER_MEANS];
	struct takeover_device devices[TAKEOVER_DEVICES];
};

struct takeover_core {
	struct takeover_config config;
	uint32_t member_ms;
	uint64_t epoch, last_token;
	int is_quorate;
	nodes_t lost;
	nodes_t targets; /* the coordinator of the view, whoever it is, may ask devices about these */
	nodes_t ended; /* all is proven, and no request is under way that could hit it on its return */
	nodes_t needed;		     /* in the view nobody gets a lease without each of these */
	mono_t heard_at[VIEW_SLOTS]; /* or when the view was learned, if that is later */
	struct takeover_case cases[VIEW_SLOTS];
};

void takeover_core_init(struct takeover_core *core, const struct takeover_config *config,
			uint32_t member_ms);

/* A view was learned. */
void takeover_core_view(struct takeover_core *core, mono_t now, const struct view *view,
			int is_coordinator);

/* A message has come that may be echoed, whether or not it counts as an answer. */
void takeover_core_heard(struct takeover_core *core, mono_t now, unsigned node);

/* A new heartbeat of the node tells of a lease in a view without us. `view` is the one that was learned last.
 * Unless it `is_certain`, that view may just be one from before we were added. */
void takeover_core_rival(struct takeover_core *core, mono_t now, const struct view *view,
			 unsigned node, int is_certain);

/* A device has answered. Only PROOF_PROVEN counts. */
void takeover_core_answer(struct takeover_core *core, mono_t now, uint64_t token,
			  enum power_proof proof);

/* Before an answer: that request may still take effect until it expires. So long the node stays lost. */
void takeover_core_unended(struct takeover_core *core, unsigned node, mono_t expires);

/* The answer to an ejection if some data disk has no reservations, and all others are taken. Then the
 * watchdog proves the data too. */
void takeover_core_unreserved(struct takeover_core *core, uint64_t token);

/* An operator who looked at view `epoch` says that the lost node has ended. RC_STATE: this node does
 * not wait for that, or the view has changed since. */
int takeover_core_operator(struct takeover_core *core, mono_t now, uint64_t epoch, unsigned node);

/* What follows from all of that. A node without quorum neither asks nor proves. */
void takeover_core_step(struct takeover_core *core, mono_t now, int is_quorate,
			struct takeover_out *out);
mono_t takeover_core_deadline(const struct takeover_core *core);

#endif
