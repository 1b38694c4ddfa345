/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * same_disks_io.c - questions for the id of the lock disks, and their answers; see same_disks_io.h.
 */
#include "cluster/daemon/same_disks_io.h"

#include "base/timing_cluster.h"
#include "cluster/daemon/memory_io.h"
#include "host/clock.h"

static struct {
	uint64_t token; /* random, for the questions of this stay; 0: lockd has not answered yet */
	int are_written;
	mono_t asked_at[VIEW_SLOTS];
} disks;

void same_disks_stay(struct clusterd *daemon, int64_t watch, int64_t id)
{
	struct memory *memory = daemon->memory;

	if (memory->confirmed_watch != watch || memory->confirmed_id != id) {
		disks.token = memory->confirmed = 0;
		/* In this order, for the process may be killed between the two. */
		atomic_signal_fence(memory_order_seq_cst);
		memory->confirmed_watch = watch;
		memory->confirmed_id = id;
	}
	while (!disks.token)
		machine_random(&disks.token, sizeof disks.token);
}

void same_disks_written(int are_written)
{
	disks.are_written = are_written;
}

void same_disks_ask(struct clusterd *daemon, nodes_t nodes)
{
	const mono_t now = clock_now();

	FOR_EACH_NODE (n, nodes & ~daemon->memory->confirmed) {
		if (mono_diff_ms(disks.asked_at[n], now) < timing_beat_ms(daemon->conf->member_ms))
			continue;
		disks.asked_at[n] = now;
		packet_disks_send(daemon, n, disks.token, 0);
	}
}

void same_disks_heard(struct clusterd *daemon, unsigned from, uint64_t token, uint64_t id)
{
	struct memory *memory = daemon->memory;

	if (!id && disks.are_written && memory->confirmed_id) {
		packet_disks_send(daemon, from, token, (uint64_t)memory->confirmed_id);
	} else if (id && token && token == disks.token && id == (uint64_t)memory->confirmed_id) {
		memory->confirmed |= node_bit(from);
		daemon->has_changed = 1;
	}
}
