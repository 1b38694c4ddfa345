/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * resource.h - what a kind of resource does for the keeper, and what the keeper does for it.
 *
 * Callers: the files of holdfast-keeper.
 *
 * A driver keeps nothing in memory: it looks at the machine. So each call may be repeated, also by another keeper. A
 * call may wait. The keeper makes those that may hang in a child, which it kills at the deadline.
 */
#ifndef HOLDFAST_RESOURCE_H
#define HOLDFAST_RESOURCE_H

#include "failover/client/keeper_io.h"
#include "failover/package_wire.h"

struct keeper {
	const struct package *package;
	const struct cluster_conf *conf;
	unsigned self;
	int is_successor;	   /* of a former keeper of this copy */
	int may_wait;		   /* in a call: it is a stop that has begun without haste */
	bool is_forced;		   /* in a stop: the processes of the resource have been killed */
	bool is_promoted;	   /* in a monitor: the resource must be promoted */
	struct keeper_order order; /* the newest */
	const char *folder;	   /* of the package, under /run */
	/* Its control group. Services and scripts have theirs inside it, and the keeper is outside. */
	const char *group;
};

typedef int resource_call(const struct keeper *keeper, const struct resource *resource,
			  struct err *err);

struct resource_driver {
	/* What must be proven of the previous instance before the start: enum proven. */
	unsigned (*needs)(const struct keeper *keeper, const struct resource *resource);
	/* Optional: the same for what a stop has left, if that can be more. It must not wait. */
	unsigned (*needs_now)(const struct keeper *keeper, const struct resource *resource);
	resource_call *validate; /* could it start on this machine? It changes nothing. */
	resource_call *start;
	resource_call *check; /* 0: it runs, and is well. A script has no monitor. */
	resource_call *stop;  /* 0: it is gone, or never was there */
	/* Optional, for a promotable package. */
	resource_call *promote, *demote;
	/* Optional: SIGKILL for what runs outside the package's control group. It does not wait. */
	resource_call *kill;
};

extern const struct resource_driver volumes_driver, file_system_driver, address_driver;

/* Only an address depends on the daemons, because its lifetime is renewed with the lease. */
resource_call address_defer; /* later resources are about to start ahead of the address */
resource_call
	address_detach; /* from now on the address lasts without any daemon; a start undoes it */

/* The next step of an error. The log itself leaves it out. */
#define SEE_LOG "see the package's log"

/* A line for the package's log. */
void keeper_say(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* Run a tool of PATH to its end. Its stdout goes to `out`, or with NULL to the log. Returns its exit status or a negative
 * rc; *err tells of either. */
int keeper_run(const char *const *argv, char *out, size_t size, struct err *err);

/* The path without links. Nothing on it has to exist. */
int keeper_path_resolve(const char *path, char real[PATH_MAX], struct err *err);

/* Where script_log_file leads, also if nothing is there yet; "": there is none. 0, or RC_UNSUPPORTED. */
int keeper_log_resolve(const struct keeper *keeper, char real[PATH_MAX], struct err *err);

/* ---- the package's lock at lockd, with its guarded disks (hold_io.c). No call waits. ---- */

enum hold_state { HOLD_NONE, HOLD_WAITING, HOLD_HELD, HOLD_LOST, HOLD_RELEASING };

/* Ask for the lock, or take up one that is held or detached. A package that needs none holds it at once. */
int hold_begin(const struct keeper *keeper, struct err *err);

/* Readable when hold_look() has news; -1: there will be none. */
int hold_descriptor(void);

/* `why` says what it waits for, or how it was lost. */
enum hold_state hold_look(struct err *why);

/* Does lockd stop? The lock is still good, and lockd waits for it. */
int hold_is_recalled(void);

/* Has lockd sent something that hold_look() has not read? Ask before a death counts as a failure. */
int hold_has_news(void);

/* Is there a guarded disk that cannot reserve? That is known once the lock is held. */
int hold_is_unreserved(void);

/* Has its former holder released it, so that no proof has waited for his writes? Likewise known. */
int hold_is_undrained(void);

/* Has lockd answered hold_revoke() so that this node counts as ejected? */
int hold_is_ejected(void);

/* Each leads to HOLD_NONE, after which another node may take the guarded disks. The first frees the devices. The second
 * is for when that fails: it takes the disks from whatever is left (S11); RC_UNSUPPORTED: they are not all guarded.
 * A release without lockd may end in HOLD_LOST: the key stays on the disks. */
void hold_release(const struct keeper *keeper);
int hold_revoke(const struct keeper *keeper, struct err *err);

/* Leads to HOLD_NONE too, but processes, mounts and the reservation stay. */
int hold_detach(const struct keeper *keeper, struct err *err);

#endif
