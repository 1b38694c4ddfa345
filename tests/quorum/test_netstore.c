/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: quorum
 *
 * test_netstore.c - what a node makes of a store that forges or forgets.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "quorum/seen_wire.h"

static const struct cluster_key key = { 1, { 7 } };

/* Node 2 has written this, unless the epoch is 0. */
static struct netstore_area area_with(const struct cluster_key *sealer, uint64_t epoch,
				      uint64_t sequence)
{
	struct netstore_request request = { .identity = 5, .node = 2 };
	struct netstore_area area = { .identity = 5 };

	netstore_seal(&request, sealer,
		      &(struct paxos_block){ .head.sequence = sequence, .epoch = epoch });
	if (epoch)
		netstore_apply(&area, &request);
	return area;
}

static int is_refused(struct seen *seen, uint64_t revision, uint64_t epoch, uint64_t sequence)
{
	const struct netstore_answer answer = { .revision = revision,
						.area = area_with(&key, epoch, sequence) };
	struct paxos_block blocks[VIEW_NODES_MAX];
	uint8_t saved[SEEN_BYTES];

	netstore_unseal(&answer.area, &key, blocks);
	seen_note(seen, &answer, blocks);
	seen_out(saved, seen);
	memset(seen, 0, sizeof *seen);
	assert_int_equal(seen_in(saved, seen), 0);
	return seen->has_forgotten != 0;
}

static void a_store_that_goes_back_stays_refused(void **)
{
	static const unsigned rows[][4] = {
		/* after revision 10 and block 4.3: revision, epoch, sequence, refused */
		{ 10, 4, 3, 0 }, { 11, 5, 0, 0 }, { 9, 4, 3, 1 },
		{ 11, 4, 2, 1 }, { 11, 3, 9, 1 }, { 11, 0, 0, 1 },
	};

	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		struct seen seen = { .identity = 4, .has_forgotten = 1 };

		assert_false(is_refused(&seen, 10, 4, 3));
		assert_int_equal(is_refused(&seen, rows[i][0], rows[i][1], rows[i][2]), rows[i][3]);
		assert_int_equal(is_refused(&seen, 99, 9, 9), rows[i][3]);
	}
}

static void a_server_can_neither_forge_nor_move_a_block(void **)
{
	struct paxos_block blocks[VIEW_NODES_MAX];
	struct cluster_key access = { .is_set = 1 };
	struct netstore_area area;

	netstore_access_key(&key, "demo", access.bytes);
	area = area_with(&access, 4, 3);
	netstore_unseal(&area, &key, blocks);
	assert_int_equal(blocks[1].head.verdict, RECORD_FORGED);
	area = area_with(&key, 4, 3);
	area.used |= node_bit(1);
	memcpy(area.records[0], area.records[1], RECORD_BYTES);
	netstore_unseal(&area, &key, blocks);
	assert_int_equal(blocks[0].head.verdict, RECORD_MISPLACED);
	area.identity++;
	netstore_unseal(&area, &key, blocks);
	assert_int_equal(blocks[1].head.verdict, RECORD_FORGED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_store_that_goes_back_stays_refused),
		cmocka_unit_test(a_server_can_neither_forge_nor_move_a_block),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
