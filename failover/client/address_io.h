/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * address_io.h - start, check and stop a floating address on this machine; see docs/internals/takeover.md.
 *
 * Callers: the keeper's address driver, and cmmodnet. Each call may wait, and may be repeated.
 * To wait for the proof that the former owner has ended is the caller's part (S5).
 */
#ifndef HOLDFAST_ADDRESS_IO_H
#define HOLDFAST_ADDRESS_IO_H

#include "base/mono.h"
#include "failover/package_wire.h"

enum address_life {
	ADDRESS_LEASED,	 /* clusterd renews it for as long as the node has its lease */
	ADDRESS_LASTING, /* it needs no daemon, and time proves nothing about it */
};

/* Does it fit this machine? */
int address_validate(const struct resource *resource, struct err *err);

/* Keep other callers of this function off the address until this process ends. So it and its note (added_io.h) change together.
 * RC_BUSY once its holder should have given up on clusterd; RC_INTERNAL if there is no such lock. */
int address_lock(const struct resource *resource, struct err *err);

/* One that is here already only changes its life. RC_BUSY: another machine has it. */
int address_start(const struct resource *resource, enum address_life life, struct err *err);

/* RC_BUSY: it is here with the other life. */
int address_life_check(const struct resource *resource, enum address_life life, struct err *err);

/* Ask another node. RC_BUSY: it has the address. RC_STATE: no answer. A clusterd of an earlier version cannot tell: 0. */
int address_member_check(const char *member, const char *ip, int64_t timeout_ms, struct err *err);

/* An address that only waits for the next lease is well. RC_STATE: it is not here. */
int address_check(const struct resource *resource, struct err *err);

/* The addresses of this machine at one moment. Zeros are a fresh one. */
struct address_watch {
	struct netlink_address *all;
	size_t count;
};

/* Look anew. Returns how many are missing that this package may use. free() watch->all. */
unsigned address_watch_begin(struct address_watch *watch, const struct package *package);

/* Has one of those that were there lapsed since? It may be back. */
int address_watch_has_lapse(const struct address_watch *watch, const struct package *package);

/* Its connections are reset first. */
int address_stop(const struct resource *resource, struct err *err);

/* Let an interface count as failed until the next boot, or no more. */
int address_interface_disable(const char *interface, int is_disabled, struct err *err);

/* Fill *it with its subnet on this machine, and with its ip_route lines. 0, RC_CONFIG or RC_INTERNAL. */
struct floating;
int address_describe(const struct resource *resource, struct floating *it, struct err *err);

/* Until when to wait for clusterd or for a renewal: `least_ms`, or to the end of the present lease.
 * What is away for less than that is no failure, which might cost the node. */
mono_t address_patience_end(int64_t least_ms);

#endif
