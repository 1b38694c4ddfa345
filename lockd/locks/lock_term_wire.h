/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_term_wire.h - a term of a named lock: the value that Disk Paxos decides (docs/internals/format-disk.md).
 *
 * Callers: lock_core, which decides what a term says, and lock_slot_io.c, which reads and writes it.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_LOCK_TERM_WIRE_H
#define HOLDFAST_LOCK_TERM_WIRE_H

#include <stddef.h>
#include <stdint.h>

#include "diskhb/record_wire.h"

enum {
	LOCK_NAME_MAX = 63,
	LOCK_BY_MAX = 24,
	LOCK_COMMAND_MAX = 49,
	LOCK_VALUE_VERSION = 2,
	LOCK_VALUE_VERSION_VIEW = 3, /* an epoch follows the head */
	LOCK_VALUE_VERSION_OWED = 4, /* and owed_from follows the epoch */
	LOCK_VALUE_VERSION_KEY = 5,  /* and key_from follows that */
	LOCK_VALUE_HEAD_BYTES = 50,
	LOCK_VALUE_EPOCH_BYTES = 8,
	LOCK_VALUE_OWED_BYTES = 2,
	LOCK_VALUE_KEY_BYTES = 2,
	LOCK_VALUE_MAX = LOCK_VALUE_HEAD_BYTES + LOCK_VALUE_EPOCH_BYTES + LOCK_VALUE_OWED_BYTES +
			 LOCK_VALUE_KEY_BYTES + LOCK_NAME_MAX + LOCK_BY_MAX + LOCK_COMMAND_MAX,
};

enum lock_kind { LOCK_HELD = 1, LOCK_RELEASED, LOCK_BROKEN, LOCK_DETACHED, LOCK_KINDS };

/* What proves that the holder before has ended (S5). */
enum lock_proof {
	LOCK_PROOF_RELEASE,	/* it released the lock or said goodbye, or there was none */
	LOCK_PROOF_RESERVATION, /* it is ejected from the data disks before anything starts */
	LOCK_PROOF_WATCHDOG,	/* the deadline of its watchdog has passed */
	LOCK_PROOF_POWER,	/* its power was read as off */
	LOCK_PROOF_OPERATOR,	/* an operator gave his word */
	LOCK_PROOF_VIEW,	/* a view says that it has left or ended, and not how */
	LOCK_PROOFS,
};

/* What a term says. The node is the one that holds, released or broke the lock. */
struct lock_term {
	uint8_t kind;
	uint8_t proof;	      /* LOCK_HELD, LOCK_BROKEN */
	uint8_t is_unsettled; /* LOCK_RELEASED: writes to the data disks may still be under way */
	uint8_t is_fence;     /* a fence agent asked for it: the holder before counts as ejected */
	uint8_t is_unused; /* with is_fence: nothing has run on these disks, so the lock does not remember them */
	uint64_t owed; /* bit n-1: node n held the lock before, and may not have been ejected yet */
	uint16_t owed_from; /* the term of their oldest key, as a key has it; 0: not known */
	uint16_t node;
	uint32_t incarnation;
	uint32_t lease_ms, watchdog_ms, grain_ms; /* L, W, g of that incarnation */
	uint32_t member_timeout_ms;		  /* it is not ejected for a shorter silence */
	/* Digests of the data disks; 0: none. A term has one of the two at most. */
	uint32_t guard; /* an ejection from them is a proof */
	uint32_t known; /* it is not, but the lock remembers those that reserve (S12) */
	uint16_t
		key_from; /* each of those shows a key of this term or a later one, as a key has it; 0: not known */
	uint64_t epoch;	 /* of the view that the node knew; 0: it serves no clusterd */
	uint64_t wall_s; /* when it was claimed; for humans */
	char name[LOCK_NAME_MAX + 1];
	char by[LOCK_BY_MAX + 1];	    /* the user */
	char command[LOCK_COMMAND_MAX + 1]; /* LOCK_HELD: the program's name, for humans */
};

/* The digest of data disks, from the sums of the CRC-32C of their identifiers and of their URLs. It is never 0. */
uint32_t lock_digest(uint32_t ids, uint32_t urls);

/* Are two digests those of the same disks? Of the same URLs? 0 is the same as nothing. */
int lock_disks_same(uint32_t a, uint32_t b);
int lock_urls_same(uint32_t a, uint32_t b);

/* The digest of the disks that the lock remembers in this term; 0: none. */
uint32_t lock_term_disks(const struct lock_term *term);

/* Returns the length. */
uint16_t lock_value_out(uint8_t value[LOCK_VALUE_MAX], const struct lock_term *term);

/* 0, or -1 when it is none, or of another version; then *term is zeroed. */
int lock_value_in(const uint8_t *value, size_t bytes, struct lock_term *term);

/* Is it a lock's name: 1 to 63 of letters, digits and any of . - _ : / @ ? */
int lock_name_ok(const char *name);

/* "release", "reservation" ...; static text. */
const char *lock_proof_word(enum lock_proof proof);

#endif
