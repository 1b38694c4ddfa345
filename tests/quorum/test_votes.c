/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: quorum
 *
 * test_votes.c - the truth table of quorum: 1 to 5 nodes with 0 to 3 votes each, every partition, and
 * no, one or three arbiters, each on any side or on none.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "quorum/paxos_core.h"
#include "quorum/view_wire.h"

enum { NODES = 5, VOTES = 4 };

static struct view view;
static unsigned nodes, arbiters;
static unsigned long rows;

/* Most votes win. Most arbiters break a tie. */
static int should_win(nodes_t side, unsigned its_arbiters)
{
	int lead = 0;

	for (unsigned n = 1; n <= nodes; n++)
		lead += side >> (n - 1) & 1 ? view.settings.votes[n] : -view.settings.votes[n];
	return lead > 0 || (lead == 0 && its_arbiters > arbiters - its_arbiters);
}

/* Give each side from `side` on some of the arbiters that are left. */
static void arbiters_place(const nodes_t *side, unsigned left, unsigned winners)
{
	assert_in_range(winners, 0, 1);
	rows += *side == 0;
	for (unsigned its = 0; *side && its <= left; its++) {
		int wins = view_is_quorum(&view, *side, its);

		assert_int_equal(wins, should_win(*side, its));
		arbiters_place(side + 1, left - its, winners + (unsigned)wins);
	}
}

/* Put each node from `node` on into one of the sides, or into a new one. */
static void nodes_place(nodes_t *sides, unsigned node)
{
	if (node > nodes) {
		arbiters_place(sides, arbiters, 0);
		return;
	}
	for (unsigned s = 0; s == 0 || sides[s - 1]; s++) {
		sides[s] ^= node_bit(node);
		nodes_place(sides, node + 1);
		sides[s] ^= node_bit(node);
	}
}

static void each_view(unsigned most_nodes, void (*check)(void))
{
	for (nodes = 1; nodes <= most_nodes; nodes++)
		for (unsigned votes = 1; votes < 1u << 2 * nodes; votes++)
			for (arbiters = 0; arbiters <= 3; arbiters = 2 * arbiters + 1) {
				view = (struct view){ .replicas = (nodes_t)((1u << nodes) - 1) };
				for (unsigned n = 0; n < nodes; n++)
					view.settings.votes[n + 1] = (votes >> 2 * n) % VOTES;
				for (unsigned a = 0; a < arbiters; a++)
					view.settings.arbiters[a] = a + 1;
				check();
			}
}

static void partitions_check(void)
{
	nodes_t sides[NODES + 1] = { 0 };

	nodes_place(sides, 1);
}

static void one_side_at_most_and_the_expected_one(void **)
{
	each_view(NODES, partitions_check);
	printf("%lu rows\n", rows);
}

/* Does a claim of node 1 win, if only the stores of the mask answer? */
static int claim_wins(unsigned answering)
{
	static struct paxos_block media[NODES + VIEW_ARBITERS_MAX];
	struct paxos_disk disks[NODES + VIEW_ARBITERS_MAX];
	unsigned weights[NODES + VIEW_ARBITERS_MAX], first = 0, last = 0;
	const struct paxos_config config = { .node = 1,
					     .nodes_max = 1,
					     .disks = nodes + arbiters,
					     .weights = weights,
					     .retry_ms = 1 };
	static struct paxos_event queue[64];
	struct paxos_core core;
	struct paxos_out out;

	for (unsigned d = 0; d < config.disks; d++)
		weights[d] = view_weight(&view, node_bit(d + 1), d >= nodes);
	paxos_core_init(&core, &config, disks);
	paxos_core_resume(&core, 0, &(struct paxos_block){ .head.verdict = RECORD_OK });
	queue[last++] = (struct paxos_event){ .kind = PAXOS_EVENT_CLAIM,
					      .epoch = 1,
					      .data = (const uint8_t *)"v",
					      .bytes = 1,
					      .deadline = { 1 } };
	while (first < last) {
		paxos_core_step(&core, &queue[first++], &out);
		for (const struct paxos_action *it = out.actions; it < out.actions + out.count;
		     it++) {
			if (it->kind == PAXOS_ACTION_DONE)
				return it->answer->outcome == PAXOS_GRANTED;
			if (!(answering >> it->disk & 1))
				continue;
			if (it->block)
				media[it->disk] = *it->block;
			queue[last++] = (struct paxos_event){
				.kind = it->block ? PAXOS_EVENT_WRITE_DONE : PAXOS_EVENT_READ_DONE,
				.disk = it->disk,
				.token = it->token,
				.blocks = &media[it->disk],
			};
		}
	}
	return 0;
}

static void claims_check(void)
{
	for (unsigned stores = 0; stores < 1u << (nodes + arbiters); stores++)
		assert_int_equal(claim_wins(stores),
				 stores & 1 && should_win(stores & view.replicas,
							  nodes_count(stores >> nodes)));
}

static void disk_paxos_decides_by_the_same_table(void **)
{
	each_view(NODES, claims_check);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_side_at_most_and_the_expected_one),
		cmocka_unit_test(disk_paxos_decides_by_the_same_table),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
