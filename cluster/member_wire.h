/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * member_wire.h - a member's file: its store and its log, under one checksum.
 *
 * Caller: the dispatcher. The bytes are in docs/internals/format-cluster.md. The file is replaced whole. So
 * store and log are old together, new together, or lost together.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_MEMBER_WIRE_H
#define HOLDFAST_MEMBER_WIRE_H

#include "cluster/log_wire.h"
#include "quorum/store_wire.h"

enum {
	MEMBER_HEAD_BYTES = 36 + STORE_VERSION_BYTES * (1 + VIEW_NODES_MAX),
	MEMBER_BYTES_MAX = MEMBER_HEAD_BYTES + VIEW_BYTES + VIEW_NODES_MAX * STORE_BLOCK_BYTES_MAX +
			   LOG_BYTES_MAX + 4,
};

/* Returns 0; RC_PROTOCOL: damaged; RC_UNSUPPORTED: whole, and of another version; RC_CONFIG: whole,
 * and of another node. After an error `image` and `log` hold nothing of use. */
int member_in(const uint8_t *data, size_t bytes, unsigned node, struct store_image *image,
	      struct log *log);

/* The image must have a view. Returns the number of bytes. */
size_t member_out(uint8_t data[MEMBER_BYTES_MAX], unsigned node, const struct store_image *image,
		  const struct log *log);

/* Give up the store in a file: it gets an identity that no view names, and so decides nothing. View and log stay, as on a
 * node that was dropped, for an override may find no better ones. `scratch` is overwritten.
 * Returns the new number of bytes; 0: the file is of no use. */
size_t member_disown(uint8_t data[MEMBER_BYTES_MAX], size_t bytes, unsigned node, uint32_t identity,
		     struct log *scratch);

#endif
