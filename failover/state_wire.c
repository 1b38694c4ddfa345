/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * state_wire.c - the state of a package in the log; see state_wire.h.
 *
 * Flags, the last node, the set of nodes whose copy is not all zeros, and nine bytes for each of those.
 * With the fourth flag, unrest and circumstances stand before the copies. With the fifth, left_stamp follows them.
 */
#include "failover/state_wire.h"

#include <string.h>

enum { HEAD_BYTES = 4, UNREST_BYTES = 4, COPY_BYTES = 9, STAMP_BYTES = 4 };

static int is_blank(const struct copy *copy)
{
	static const struct copy blank;

	return memcmp(copy, &blank, sizeof blank) == 0;
}

void state_out(struct bytes_out *out, const struct package_state *state)
{
	uint16_t nodes = 0;

	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++)
		nodes |= (uint16_t)(!is_blank(&state->copies[n]) << (n - 1));
	bytes_put8(out,
		   (uint8_t)(state->is_enabled | state->is_halted << 1 | state->is_maintained << 2 |
			     (state->unrest != 0) << 3 | (state->left_stamp != 0) << 4));
	bytes_put8(out, state->last_node);
	bytes_put16(out, nodes);
	if (state->unrest) {
		bytes_put16(out, state->unrest);
		bytes_put16(out, state->circumstances);
	}
	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++) {
		const struct copy *copy = &state->copies[n];

		if (is_blank(copy))
			continue;
		bytes_put8(out, (uint8_t)(copy->state | copy->is_revoked << 5 |
					  copy->is_cycling << 6 | copy->is_untold << 7));
		bytes_put8(out, copy->failure);
		bytes_put8(out, copy->failures);
		bytes_put8(out, copy->lacks);
		bytes_put8(out, (uint8_t)(copy->is_disabled | copy->is_halted << 1 |
					  copy->is_asked << 2 | copy->can_promote << 3 |
					  copy->is_unseen << 4 | copy->has_reset << 5 |
					  copy->has_leftovers << 6 | copy->is_role_unsure << 7));
		bytes_put32(out, (uint32_t)copy->promotion);
	}
	if (state->left_stamp)
		bytes_put32(out, state->left_stamp);
}

static int copy_in(struct bytes_in *in, struct copy *copy)
{
	uint8_t flags;

	if (bytes_left(in) < COPY_BYTES)
		return 0;
	flags = bytes_get8(in);
	copy->state = flags & 0x1f;
	copy->is_revoked = flags >> 5 & 1;
	copy->is_cycling = flags >> 6 & 1;
	copy->is_untold = flags >> 7;
	copy->failure = bytes_get8(in);
	copy->failures = bytes_get8(in);
	copy->lacks = bytes_get8(in);
	flags = bytes_get8(in);
	copy->is_disabled = flags & 1;
	copy->is_halted = flags >> 1 & 1;
	copy->is_asked = flags >> 2 & 1;
	copy->can_promote = flags >> 3 & 1;
	copy->is_unseen = flags >> 4 & 1;
	copy->has_reset = flags >> 5 & 1;
	copy->has_leftovers = flags >> 6 & 1;
	copy->is_role_unsure = flags >> 7 & 1;
	copy->promotion = (int32_t)bytes_get32(in);
	return copy->state < COPY_STATES && copy->failure < FAILURES && copy->lacks < FAILURES;
}

int state_in(struct bytes_in *in, struct package_state *state)
{
	uint8_t flags, last_node;
	uint16_t nodes;

	if (bytes_left(in) < HEAD_BYTES)
		return 0;
	flags = bytes_get8(in);
	last_node = bytes_get8(in);
	nodes = bytes_get16(in);
	*state = (struct package_state){ .is_enabled = flags & 1,
					 .is_halted = flags >> 1 & 1,
					 .is_maintained = flags >> 2 & 1,
					 .last_node = last_node };
	if (flags >> 3 & 1) {
		if (bytes_left(in) < UNREST_BYTES)
			return 0;
		state->unrest = bytes_get16(in);
		state->circumstances = bytes_get16(in);
	}
	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++)
		if (nodes >> (n - 1) & 1 && !copy_in(in, &state->copies[n]))
			return 0;
	if (flags >> 4 & 1) {
		if (bytes_left(in) < STAMP_BYTES)
			return 0;
		state->left_stamp = bytes_get32(in);
	}
	return last_node <= CLUSTER_NODES_MAX;
}

const char *copy_state_word(enum copy_state state)
{
	static const char *const words[COPY_STATES] = {
		"halted",  "starting", "running", "promoting", "promoted", "demoting",
		"failing", "halting",  "blocked", "detached",  "lost",
	};

	return words[state];
}

const char *failure_word(enum failure failure)
{
	static const char *const words[FAILURES] = {
		"none",		"service", "start",    "start here", "start timeout", "halt",
		"halt timeout", "network", "resource", "disk",	     "address",	      "lock",
	};

	return words[failure];
}
