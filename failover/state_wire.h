/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * state_wire.h - what the cluster's log says of a package: the admin's flags, and its copy on each node.
 *
 * Callers: the planner, packaged, the keeper. Zeros are a package that is halted, and not to be started.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_STATE_WIRE_H
#define HOLDFAST_STATE_WIRE_H

#include "base/bytes.h"
#include "base/cluster_conf.h"

/* In every state but the first, something of the package may be on that node. */
enum copy_state {
	COPY_HALTED,
	COPY_STARTING,
	COPY_RUNNING,
	COPY_PROMOTING,
	COPY_PROMOTED,
	COPY_DEMOTING,
	COPY_FAILING, /* it has failed, and waits for its dependants to stop */
	COPY_HALTING,
	COPY_BLOCKED,  /* it could not be stopped */
	COPY_DETACHED, /* it runs without the cluster, whatever becomes of its node */
	COPY_LOST,     /* with its node */
	COPY_STATES,
};

/* It runs, and its role is not changing. Only such a copy can be detached. */
static inline int copy_is_steady(enum copy_state state)
{
	return state == COPY_RUNNING || state == COPY_PROMOTED;
}

/* The rows of the failure matrix (docs/guide/serviceguard.md). */
enum failure {
	FAILURE_NONE,
	FAILURE_SERVICE,    /* a resource that had started, after its restarts */
	FAILURE_START,	    /* no other node would do better: a script's exit 1 */
	FAILURE_START_HERE, /* another node may: a script's exit 2, and other programs and disks */
	FAILURE_START_TIMEOUT,
	FAILURE_HALT,
	FAILURE_HALT_TIMEOUT,
	FAILURE_NETWORK,
	FAILURE_VALUE,
	FAILURE_DISK,	 /* a guarded disk is out of reach; before the start also the lock disk */
	FAILURE_ADDRESS, /* it does not start: another machine answers for it, or the link is down */
	FAILURE_LOCK,	 /* it is refused before anything has started */
	FAILURES,
};

/* What is proven to have ended on a lost node (S5). */
enum proven { PROVEN_DATA = 1, PROVEN_ADDRESSES = 2, PROVEN_PROCESSES = 4, PROVEN_ALL = 7 };

enum { COPY_BARRED = 255 }; /* so many failures reach any threshold */

struct copy {
	uint8_t state;	     /* enum copy_state */
	uint8_t failure;     /* the last one here */
	uint8_t failures;    /* at the package's threshold the node is barred */
	uint8_t lacks;	     /* FAILURE_NETWORK, _VALUE or _DISK: it cannot run here at present */
	uint8_t is_disabled; /* by the admin: it does not start here, and stays if it runs */
	uint8_t is_halted;   /* by the admin: this one of many copies stops */
	uint8_t is_asked;    /* by the admin: it is to start here, or to move here, once */
	uint8_t can_promote; /* its agent has given a score */
	uint8_t is_unseen; /* it is detached, and the machine that is its node now has no trace of it */
	uint8_t has_reset;     /* its node; it has not halted there in order since */
	uint8_t has_leftovers; /* perhaps, though it has halted. Only the admin clears this (S11). */
	uint8_t is_role_unsure; /* from maintenance, a detach or a restart until its role is checked */
	uint8_t is_untold;  /* maintenance has begun, and its keeper has not confirmed that yet */
	uint8_t is_cycling; /* it restarts an agent or a unit, which may be a mount; or waits to */
	uint8_t is_revoked; /* it has given up its disks, and may run until its machine has rebooted */
	uint8_t spare;
	int32_t promotion; /* no padding before it: copies are compared as bytes */
};

/* Only the admin lifts this bar: neither a reboot nor failure_window does. */
static inline int copy_is_barred_by_reset(const struct copy *copy)
{
	return copy->has_reset && copy->failures == COPY_BARRED;
}

/* S11: it has halted, and something of it may still use what its file names. */
static inline int copy_may_have_left(const struct copy *copy)
{
	return copy->has_leftovers || copy->is_revoked;
}

struct package_state {
	uint8_t is_enabled;    /* AUTO_RUN: it starts and moves without being asked */
	uint8_t is_halted;     /* by the admin: all copies stop */
	uint8_t is_maintained; /* only the admin starts or stops it, and nothing counts as a failure */
	uint8_t last_node;     /* where it started last */
	uint16_t unrest,
		circumstances; /* so often it went down healthy, while those stayed the same */
	uint32_t left_stamp;   /* changes whenever a copy may have left something anew; 0: never */
	struct copy copies[CLUSTER_NODES_MAX + 1]; /* by node, from 1 */
};

void state_out(struct bytes_out *out, const struct package_state *state);

/* Returns 0 for bytes that are no state. */
int state_in(struct bytes_in *in, struct package_state *state);

/* The words of the protocol. */
const char *copy_state_word(enum copy_state state);
const char *failure_word(enum failure failure);

#endif
