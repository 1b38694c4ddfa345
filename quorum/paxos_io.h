/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * paxos_io.h - one sequence of decisions on real disks: runs a paxos_core and carries out its
 * reads and writes.
 *
 * Callers: claim_io.c (the cluster lock), lock_slot_io.c (each slot of the named locks). The
 * disks are the caller's: requests go out by `submit`, every answer whose token has the bits of
 * `token` comes in by paxos_io_answered(). One operation at a time; its answer comes by `done`, never
 * out of the call that asked. Everything runs on the thread of the loop.
 *
 * A sequence lies in the same area of each disk: the cluster lock's, or a named lock's. Disks may
 * differ in the size of their sectors.
 *
 * Ownership: paxos_io_create() allocates, paxos_io_free() frees. After that, answers that still come
 * must not be handed in.
 */
#ifndef HOLDFAST_PAXOS_IO_H
#define HOLDFAST_PAXOS_IO_H

#include <uv.h>

#include "base/err.h"
#include "diskhb/area_wire.h"
#include "diskhb/witness_core.h"
#include "host/disk.h"
#include "quorum/paxos_core.h"

enum { PAXOS_IO_CLUSTER = -1 }; /* `lock` of the cluster lock's own sequence */

struct paxos_io;

struct paxos_io_cost {
	unsigned reads, writes; /* of the operation, of all disks together */
	int64_t took_ns;
};

/* answer->value.data is the decided value. The operation is over: another may be asked for. */
typedef void paxos_io_done(const struct paxos_answer *answer, const struct paxos_io_cost *cost,
			   void *context);

struct paxos_io_setup {
	uv_loop_t *loop;
	struct witness *witness; /* outlives it; every answer is held against it */
	int lock;		 /* 0..locks_max-1, or PAXOS_IO_CLUSTER */
	uint16_t node;
	uint32_t incarnation, nonce;
	unsigned disks;
	const struct hb_area *areas[DISKS_MAX]; /* NULL: not known yet; at least one is */
	uint32_t io_timeout_ms;
	uint64_t seed; /* random */
	int owns_next; /* make the epoch after a granted one cheap */
	/* Bits that are set in every token; the lowest 24 are this file's own. Two sequences that
	 * share disks must differ in them. */
	uint64_t token;
	/* 0, or an error: then no answer comes. */
	int (*submit)(unsigned disk, const struct disk_request *request, void *context,
		      struct err *err);
	void *context;
};

enum { PAXOS_IO_TOKEN_BITS = 24 };

int paxos_io_create(const struct paxos_io_setup *setup, struct paxos_io **io, struct err *err);

/* RC_BUSY: an operation is under way. RC_CONFIG: epoch 0, or a length that cannot be. */
int paxos_io_claim(struct paxos_io *io, uint64_t epoch, const void *value, size_t bytes,
		   mono_t deadline, paxos_io_done *done, void *context, struct err *err);
int paxos_io_look(struct paxos_io *io, mono_t deadline, paxos_io_done *done, void *context,
		  struct err *err);

/* A hint that this node's next claim is of `epoch`. */
void paxos_io_prepare(struct paxos_io *io, uint64_t epoch);

/* Is no operation under way, and no request with a disk? Only then may it be freed and begun anew by the
 * same incarnation. */
int paxos_io_is_idle(const struct paxos_io *io);

/* Did the last read of that disk show a block that cannot be used? */
int paxos_io_is_damaged(const struct paxos_io *io, unsigned disk);

/* A DISK_DONE or DISK_LATE of one of its tokens. */
void paxos_io_answered(struct paxos_io *io, unsigned disk, const struct disk_answer *answer);

/* A disk that was missing has been opened. */
void paxos_io_area(struct paxos_io *io, unsigned disk, const struct hb_area *area);

/* Why it is unknown, in a sentence about `what` ("cluster lock", "lock NAME"), with the next step. */
int paxos_io_error(const struct paxos_answer *answer, const char *what, struct err *err);

void paxos_io_free(struct paxos_io *io);

#endif
