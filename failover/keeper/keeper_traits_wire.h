/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keeper_traits_wire.h - what the keeper's core needs to know about a resource.
 *
 * The core decides by these properties alone. Only keeper_traits_wire.c maps the kinds of resources
 * to them. It is as pure as the core.
 */
#ifndef HOLDFAST_KEEPER_TRAITS_WIRE_H
#define HOLDFAST_KEEPER_TRAITS_WIRE_H

#include "base/timing.h"
#include "failover/package_wire.h"

/* An action on one resource. The numbers are saved in a file, so only append. */
enum keep_call {
	CALL_NONE,
	CALL_DEFER, /* prepare for later resources to start ahead of this one */
	CALL_START,
	CALL_CHECK, /* the monitor action */
	CALL_PROMOTE,
	CALL_DEMOTE,
	CALL_STOP,
	CALL_KILL,  /* kill its processes, then stop it */
	CALL_CLEAR, /* kill its processes, and no more */
	CALL_DETACH,
	CALL_ATTACH,
	CALL_DRAIN, /* wait for the processes that a stop has left */
	CALLS,
};

constexpr uint32_t KEEP_NO_LIMIT = UINT32_MAX;
constexpr uint32_t KEEP_KILL_MS = 10'000;	      /* for killed processes to end */
constexpr uint32_t KEEP_DEVICE_MS = TIMING_DEVICE_MS; /* for a disk, and for lockd's answer */
constexpr uint32_t KEEP_EXCUSE_MS = 120'000;	      /* enough to restart Holdfast's daemons */

struct keep_traits {
	uint32_t timeout_ms[CALLS]; /* of each action, or KEEP_NO_LIMIT */
	uint32_t check_every_ms;    /* or KEEP_NO_LIMIT */
	uint32_t unsure_ms;	    /* for so long, checks with OUTCOME_UNREACHED do not count */
	const char *unsure_text;    /* the status meanwhile */

	/* What it is. */
	bool is_program;    /* it runs the admin's code, which may use any resource before it */
	bool is_storage;    /* programs write to it */
	bool may_store;	    /* it may write to a disk or a file server */
	bool is_leased;	    /* it lasts only while clusterd renews it under the node's lease */
	bool is_supervised; /* another manager restarts it, and a check only asks that manager */
	bool has_roles;	    /* it is promoted and demoted */
	/* It exists apart from the keeper. So the admin can start it by hand, and it may be a mount
	 * or anything else that the resources after it rely on. */
	bool is_external;

	/* How it starts. */
	bool starts_on_request;	  /* only by cmrunserv */
	bool starts_in_parallel;  /* with its neighbours that have this trait too */
	bool may_defer;		  /* later resources may start while it waits for its proof */
	bool start_should_finish; /* a planned halt waits for the end of its start */
	bool starts_by_daemon;	  /* another daemon may finish its start after that has failed */

	/* How it stops. */
	bool stop_ends_start; /* its stop also ends whatever an interrupted start has begun */
	bool stop_flushes;    /* its stop has time for as long as its disk writes */
	bool may_be_broken;   /* its stop may fail on every node, so a reset would not help */
	/* It has no monitor. Only the result of its first stop tells whether it has stopped. */
	bool is_unmonitored;
};

/* With nullptr for the resource, the traits are those of the package's control group. */
struct keep_traits keep_traits_of(const struct package *package, const struct resource *resource);

const char *keep_kind_word(enum resource_kind kind);

#endif
