/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lease_core.h - decides what the dependants of a node may do, and whether the watchdog must stand behind them (S4).
 *
 * Caller: clusterd. No clock, no I/O, no allocation.
 *
 * A dependant is whatever runs something that must run on one node only. It attaches under a lease, and detaches
 * when all of that is over. Peers count on this: by stop_by of the last lease, every dependant has detached or the
 * watchdog is no longer petted.
 *  1. A lease counts only after the watchdog was renewed from it. That is the caller's part.
 *  2. The watchdog is let go only while there is neither a lease nor a dependant.
 *  3. Nobody attaches without a lease.
 *
 * Ownership: the struct is the caller's, and zeros are a fresh one. It holds no pointers, for it outlives the process.
 */
#ifndef HOLDFAST_LEASE_CORE_H
#define HOLDFAST_LEASE_CORE_H

#include "base/mono.h"

enum { LEASE_DEPENDANTS_MAX = 16, LEASE_NAME_BYTES = 32 };

/* Why dependants must stop. The last two are final. */
enum lease_stop { LEASE_GO_ON, LEASE_NO_QUORUM, LEASE_HALT, LEASE_EVICTED };

struct lease_core {
	mono_t until, stop_by; /* as in struct view_action; zeros: there was no lease */
	uint8_t is_fatal;      /* its end resets the machine, with dependants or without */
	uint8_t end;	       /* LEASE_GO_ON, or one of the final reasons */
	char names[LEASE_DEPENDANTS_MAX][LEASE_NAME_BYTES]; /* "": free */
};

struct lease_verdict {
	int is_held;
	enum lease_stop stop;
	int needs_watchdog;
	int is_over;	 /* it has ended for good, and all have stopped */
	mono_t deadline; /* when the verdict changes by itself */
};

/* A new lease. */
void lease_core_renew(struct lease_core *core, mono_t until, mono_t stop_by, int is_fatal);

/* Halt or eviction. A halting node still renews, so that its dependants may take their time. */
void lease_core_end(struct lease_core *core, enum lease_stop why);

/* Returns the index of the name; RC_CONFIG: it is no name; RC_STATE: no lease; RC_BUSY: no room. */
int lease_core_attach(struct lease_core *core, mono_t now, const char *name);

/* Returns the index of the name; RC_STATE: it is not attached. */
int lease_core_find(const struct lease_core *core, const char *name);

/* Returns the index that the name had; RC_STATE: it was not attached. */
int lease_core_detach(struct lease_core *core, const char *name);

struct lease_verdict lease_core_judge(const struct lease_core *core, mono_t now);

#endif
