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
	uint64_t look_token; /* for the questions to members that are not seen */
	struct unseen {
		mono_t first, last; /* its answers in a row; 0: none */
	} unseen[VIEW_SLOTS];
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
	} else if (id && token && token == disks.look_token &&
		   id == (uint64_t)memory->confirmed_id) {
		disks.unseen[from].last = clock_now();
		disks.unseen[from].first.ns = disks.unseen[from].first.ns
						      ?: disks.unseen[from].last.ns;
	}
}

void same_disks_look(struct clusterd *daemon)
{
	const uint32_t member_ms = daemon->conf->member_ms;
	const nodes_t unseen = daemon->view->members & ~daemon->node.on_disk &
			       ~node_bit(daemon->self);
	const nodes_t before = daemon->memory->unseen_writers;
	nodes_t writers = before & ~daemon->node.on_disk;

	/* Without a lease the view may be an old one, or not be read yet. */
	if (daemon->node.views.is_quorate)
		writers &= daemon->view->members;
	while (!disks.look_token)
		machine_random(&disks.look_token, sizeof disks.look_token);
	FOR_EACH_NODE (n, daemon->conf->node_set) {
		struct unseen *it = &disks.unseen[n];
		const int asks = disks.are_written && daemon->lease.since &&
				 nodes_have(unseen & ~writers, n);

		if (!asks || mono_diff_ms(it->last, clock_now()) > timing_disk_io_ms(member_ms))
			*it = (struct unseen){ 0 };
		if (mono_diff_ms(it->first, it->last) >= timing_twin_ms(member_ms))
			writers |= node_bit(n);
		else if (asks)
			packet_disks_send(daemon, n, disks.look_token, 0);
	}
	daemon->memory->unseen_writers = writers;
	daemon->has_changed |= writers != before;
}
