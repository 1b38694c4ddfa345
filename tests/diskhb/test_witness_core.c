/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: sim base diskhb/witness_core.c
 *
 * test_witness_core.c - marks of decisions among three nodes, on a disk that lets anybody decide anything.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "diskhb/witness_core.h"
#include "tests/sim/sim.h"

enum { NODES = 3, STEPS = 300 };

static struct witness nodes[NODES];
static struct witness_memory memories[NODES];
static struct hb_view disk;
static struct sim sim;
static unsigned grants;

static void node_start(unsigned n, uint16_t locks_max)
{
	nodes[n] = (struct witness){ .memory = &memories[n],
				     .disks = 1,
				     .nodes_max = NODES,
				     .locks_max = locks_max,
				     .awaited = 7u & ~(1u << n) };
}

static void begin(uint16_t locks_max)
{
	memset(memories, 0, sizeof memories);
	memset(&disk, 0, sizeof disk);
	for (unsigned n = 0; n < NODES; n++)
		node_start(n, locks_max);
}

static void beat(unsigned n)
{
	witness_read(&nodes[n], 0, &disk, (mono_t){ 1 });
	disk.slots[n].beat.head.verdict = RECORD_OK;
	disk.slots[n].beat.head.sequence++;
	witness_tell(&nodes[n], &disk.slots[n].beat);
}

static uint64_t mark_of(uint64_t epoch, unsigned n)
{
	return witness_mark(epoch, (uint16_t)(n + 1), (const uint8_t *)"v", 1);
}

static void play(uint64_t)
{
	struct heartbeat_record old[NODES] = { 0 };
	unsigned winners[STEPS + 1] = { 0 };
	uint64_t claimed[NODES] = { 0 };

	sim_begin(&sim);
	begin(0);
	for (unsigned step = 0; step < STEPS; step++) {
		const unsigned n = (unsigned)between(0, NODES - 1), what = (unsigned)between(0, 19);
		struct witness *node = &nodes[n];

		if (what < 3) {
			claimed[n] = witness_epoch(node, 0) + (what > 0);
			witness_learn(node, 0, mark_of(claimed[n], n));
		} else if (what == 3) {
			old[n] = disk.slots[n].beat;
		} else if (what == 4) {
			disk.slots[n].beat = old[n];
		} else if (what == 5) {
			node_start(n, 0);
			claimed[n] = 0;
		} else {
			beat(n);
		}
		if (!claimed[n] || claimed[n] != witness_epoch(node, 0) ||
		    node->sequences[0].has_conflict || witness_grant(node, 0))
			continue;
		if (winners[claimed[n]] && winners[claimed[n]] != n + 1)
			sim_violated(&sim, "epoch %d is granted twice", (int)claimed[n]);
		grants += !winners[claimed[n]];
		winners[claimed[n]] = n + 1;
	}
	sim_end(&sim);
}

static void no_epoch_is_granted_twice(void **)
{
	sim_play(&sim, 1000, play);
	assert_true(grants > 0);
}

static void more_marks_than_a_heartbeat_holds(void **)
{
	begin(LOCKS_MAX);
	for (unsigned i = 0; i <= LOCKS_MAX; i++)
		witness_learn(&nodes[0], i, mark_of(i + 1, 0));
	beat(0);
	beat(1);
	assert_int_equal(witness_epoch(&nodes[1], LOCKS_MAX), LOCKS_MAX + 1);
	for (unsigned round = 0; round < 2000; round++) {
		beat(0);
		beat(0);
		beat(1);
	}
	assert_memory_equal(memories[0].marks, memories[1].marks, sizeof memories[0].marks);
}

static void unused_needs_a_later_read_of_a_majority(void **)
{
	begin(0);
	nodes[0].disks = 3;
	witness_read(&nodes[0], 0, &disk, (mono_t){ 20 });
	witness_read(&nodes[0], 1, &disk, (mono_t){ 10 });
	assert_true(witness_is_unused(&nodes[0], 2, (mono_t){ 9 }));
	assert_false(witness_is_unused(&nodes[0], 2, (mono_t){ 10 }));
	/* A heartbeat that is erased was still seen. */
	beat(1);
	witness_read(&nodes[0], 0, &disk, (mono_t){ 30 });
	memset(&disk, 0, sizeof disk);
	witness_read(&nodes[0], 0, &disk, (mono_t){ 40 });
	assert_false(witness_is_unused(&nodes[0], 2, (mono_t){ 9 }));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_epoch_is_granted_twice),
		cmocka_unit_test(more_marks_than_a_heartbeat_holds),
		cmocka_unit_test(unused_needs_a_later_read_of_a_majority),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
