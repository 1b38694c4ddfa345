/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * same_disks_io.c - questions for the id of the lock disks; see same_disks_io.h.
 */
#include "cluster/daemon/same_disks_io.h"

#include "base/timing_cluster.h"
#include "cluster/daemon/memory_io.h"
#include "host/clock.h"
#include "host/json.h"

static unsigned stays;

/* For each node. */
static struct question {
	struct clusterd *daemon; /* NULL: none is open */
	unsigned stay;
	mono_t asked_at;
} questions[VIEW_SLOTS];

void same_disks_stay(struct clusterd *daemon, json_int_t watch, json_int_t id)
{
	struct memory *memory = daemon->memory;

	if (memory->confirmed_watch == watch && memory->confirmed_id == id)
		return;
	stays++;
	memory->confirmed = 0;
	/* In this order, for the process may be killed between the two. */
	atomic_signal_fence(memory_order_seq_cst);
	memory->confirmed_watch = watch;
	memory->confirmed_id = id;
}

static void answered(void *context, const json_t *answer, const struct err *err)
{
	struct question *question = context;
	struct clusterd *daemon = question->daemon;
	const json_t *id = json_object_get(answer, SAME_DISKS_FIELD);

	question->daemon = NULL;
	/* A copy of the member that has taken its address has no quorum. */
	if (err || question->stay != stays || !member_is_true(answer, "quorate"))
		return;
	/* An older clusterd tells none. */
	if (id && json_integer_value(id) != daemon->memory->confirmed_id)
		return;
	daemon->memory->confirmed |= node_bit((unsigned)(question - questions));
	daemon->has_changed = 1;
}

void same_disks_ask(struct clusterd *daemon, nodes_t nodes)
{
	FOR_EACH_NODE (n, nodes & ~daemon->memory->confirmed) {
		struct question *question = &questions[n];
		const mono_t now = clock_now();
		struct err ignored;

		if (question->daemon ||
		    mono_diff_ms(question->asked_at, now) < timing_beat_ms(daemon->conf->member_ms))
			continue;
		*question = (struct question){ daemon, stays, now };
		if (clusterd_ask(daemon, "status",
				 json_pack("{s:s}", "on", clusterd_name(daemon, n)), answered,
				 question, &ignored))
			question->daemon = NULL;
	}
}
