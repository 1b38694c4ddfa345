/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: quorum
 *
 * test_store_guards.c - refusals of stores and arbiters that a whole cluster seldom brings about.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/rc.h"
#include "quorum/arbiter_core.h"
#include "quorum/store_core.h"

static const mono_t start = { 0 };
static const struct view pair = { .epoch = 5,
				  .settings.votes = { 0, 1, 1 },
				  .members = 3,
				  .replicas = 3,
				  .coordinator = 1,
				  .incarnations = { 0, 11, 12 },
				  .stores = { 0, 21, 22 },
				  .lost = 4 };

/* n2 may have decided the same view, and saved it. */
static void unsaved_decision_keeps_its_proposers(void **)
{
	const struct store_image image = { .version.identity = 21,
					   .view = pair,
					   .blocks[2].bal = 1 };
	struct store_core core;

	store_core_init(&core, start, 1, &image, 2000, 0);
	store_core_view(&core, &(struct view){ .epoch = pair.epoch + 1 });
	assert_int_equal(store_core_report(&core, pair.epoch).proposers, node_bit(2));
	assert_int_equal(store_core_report(&core, pair.epoch + 1).proposers, 0);
	store_core_view(&core, &(struct view){ .epoch = VIEW_ERA_EPOCHS });
	assert_true(nodes_have(store_core_report(&core, pair.epoch).proposers, 2));
}

/* n2 is reinstalled. The store that the view names may still come back from a backup. */
static void witness_of_a_named_store_is_kept(void **)
{
	const struct store_image image = { .version.identity = 21,
					   .view = pair,
					   .witnessed[2] = { 22, 5, 9 } };
	const struct store_version fresh = { .identity = 23 };
	struct store_core core;

	store_core_init(&core, start, 1, &image, 2000, 0);
	store_core_heard(&core, 2, &fresh, NULL);
	assert_int_equal(core.image.witnessed[2].identity, 22);
	store_core_view(&core, &(struct view){ .epoch = pair.epoch + 1 });
	store_core_heard(&core, 2, &fresh, NULL);
	assert_int_equal(core.image.witnessed[2].identity, 23);
}

static void witness_of_a_later_save_tells_a_backup(void **)
{
	const struct store_image image = { .version = { 21, 5, 9 }, .view = pair };
	const struct store_version its = { .identity = 22 }, later = { 21, 5, 10 };
	struct store_core core;

	store_core_init(&core, start, 1, &image, 2000, 0);
	store_core_heard(&core, 2, &its, &image.version);
	assert_false(core.is_rolled_back);
	store_core_heard(&core, 2, &its, &later);
	assert_true(core.is_rolled_back);
}

static void untrusted_store_answers_no_request(void **)
{
	const struct store_image image = { .version.identity = 21, .view = pair };
	const struct store_request read = { .token = 7 };
	struct store_answer answer;
	struct store_core core;

	store_core_init(&core, start, 1, &image, 2000, 0);
	store_core_request(&core, 2, pair.epoch, &read);
	assert_false(store_core_answer(&core, 2, &answer));
	store_core_resume(&core, &image.version);
	store_core_request(&core, 2, pair.epoch, &read);
	assert_true(store_core_answer(&core, 2, &answer));
}

/* Is an arbiter that shows this epoch a witness for n1, which is in the second era? */
/* Does the first of so many arbiters make a witness, if it shows this epoch? */
static int arbiter_vouches(unsigned count, uint64_t epoch)
{
	struct paxos_block blocks[VIEW_NODES_MAX] = { 0 };
	struct view view = pair, shown = pair;
	struct arbiter_core core;
	struct arbiter_news news;
	struct arbiter_out out;

	view.epoch += VIEW_ERA_EPOCHS;
	for (unsigned a = 0; a < count; a++)
		view.settings.arbiters[a] = 31 + a;
	shown.epoch = epoch;
	store_block_expand(&(struct store_block){ 0 }, &shown, &blocks[1]);
	arbiter_core_init(&core, 1, 2000);
	arbiter_core_step(&core, &(struct arbiter_facts){ .view = &view }, &out);
	arbiter_core_done(&core, start, &view, 31, 0, blocks, &news);
	return arbiter_core_vouches(&core, &view);
}

static void arbiter_of_another_era_is_no_witness(void **)
{
	assert_true(arbiter_vouches(1, VIEW_ERA_EPOCHS));
	assert_false(arbiter_vouches(1, pair.epoch));
}

static void only_most_arbiters_are_a_witness(void **)
{
	assert_false(arbiter_vouches(3, VIEW_ERA_EPOCHS));
}

/* Does n1 learn a view from its arbiter that was forced from this epoch? */
static int learns_forced(uint64_t forced_from, uint16_t creation)
{
	struct paxos_block blocks[VIEW_NODES_MAX] = { 0 };
	struct view view = pair, forced = pair;
	struct arbiter_core core;
	struct arbiter_news news;
	struct arbiter_out out;

	view.settings.arbiters[0] = 31;
	forced.epoch = VIEW_ERA_EPOCHS;
	forced.forced_from = forced_from;
	forced.creation = creation;
	store_block_expand(&(struct store_block){ 0 }, &forced, &blocks[1]);
	arbiter_core_init(&core, 1, 2000);
	arbiter_core_step(&core, &(struct arbiter_facts){ .view = &view }, &out);
	arbiter_core_done(&core, start, &view, 31, 0, blocks, &news);
	return news.view.epoch != 0;
}

static void arbiter_teaches_no_other_history(void **)
{
	assert_true(learns_forced(pair.epoch, pair.creation));
	assert_false(learns_forced(pair.epoch - 1, pair.creation));
	assert_false(learns_forced(pair.epoch, pair.creation + 1));
}

/* The sequence of its own block, as n1 learns it from a block of this epoch. A higher one than it knows means a rollback. */
static uint64_t own_sequence_read(uint16_t creation)
{
	struct paxos_block blocks[VIEW_NODES_MAX] = { 0 };
	struct store_block block = { .sequence = 9, .mbal = 1 };
	struct view view = pair, shown = pair;
	struct arbiter_core core;
	struct arbiter_news news;
	struct arbiter_out out;

	view.settings.arbiters[0] = 31;
	shown.creation = creation;
	while (store_block_owner(&block) != 1)
		block.mbal++;
	store_block_expand(&block, &shown, &blocks[0]);
	arbiter_core_init(&core, 1, 2000);
	arbiter_core_step(&core, &(struct arbiter_facts){ .view = &view }, &out);
	arbiter_core_done(&core, start, &view, 31, 0, blocks, &news);
	return news.answer.blocks[STORE_OWN].sequence;
}

static void block_of_a_former_cluster_proves_no_rollback(void **)
{
	assert_int_equal(own_sequence_read(pair.creation), 9);
	assert_int_equal(own_sequence_read(pair.creation + 1), 0);
}

/* S12: locks are refused only when that is told. */
static void other_history_is_told_of_an_arbiter_that_failed_before(void **)
{
	struct view view = pair;
	const struct arbiter_facts facts = { .view = &view };
	struct arbiter_core core;
	struct arbiter_out out;

	view.settings.arbiters[0] = 31;
	arbiter_core_init(&core, 1, 2000);
	arbiter_core_step(&core, &facts, &out);
	core.arbiters[0].health = ARBITER_BAD;
	arbiter_core_step(&core, &facts, &out);
	core.arbiters[0].other_epoch = VIEW_ERA_EPOCHS;
	arbiter_core_step(&core, &facts, &out);
	assert_int_equal(out.count, 1);
	assert_true(out.actions[0].kind == ARBITER_FAILS && out.actions[0].has_other_history);
	arbiter_core_step(&core, &facts, &out);
	assert_int_equal(out.count, 0);
}

/* A forced view also succeeds the one that it was forced from. It is not the decision of the next epoch. */
static void arbiter_teaches_no_view_under_another_epoch(void **)
{
	struct paxos_block blocks[VIEW_NODES_MAX] = { 0 };
	struct view view = pair, forced = pair;
	struct arbiter_core core;
	struct arbiter_news news;
	struct arbiter_out out;

	view.settings.arbiters[0] = 31;
	forced.epoch = VIEW_ERA_EPOCHS;
	forced.forced_from = pair.epoch;
	store_block_expand(&(struct store_block){ 0 }, &forced, &blocks[1]);
	blocks[1].decided_epoch = pair.epoch + 1;
	arbiter_core_init(&core, 1, 2000);
	arbiter_core_step(&core, &(struct arbiter_facts){ .view = &view }, &out);
	arbiter_core_done(&core, start, &view, 31, 0, blocks, &news);
	assert_int_equal(news.view.epoch, 0);
}

static void wanted_arbiter_teaches_no_view(void **)
{
	const struct view_settings wanted = { .arbiters = { 31 } };
	struct paxos_block blocks[VIEW_NODES_MAX] = { 0 };
	struct view foreign = pair;
	struct arbiter_core core;
	struct arbiter_news news;
	struct arbiter_out out;

	foreign.epoch++;
	store_block_expand(&(struct store_block){ 0 }, &foreign, &blocks[1]);
	arbiter_core_init(&core, 1, 2000);
	arbiter_core_step(&core, &(struct arbiter_facts){ .view = &pair, .wanted = &wanted }, &out);
	arbiter_core_done(&core, start, &pair, 31, 0, blocks, &news);
	assert_int_equal(news.view.epoch, 0);
	assert_int_equal(arbiter_core_working(&core, &wanted), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(unsaved_decision_keeps_its_proposers),
		cmocka_unit_test(witness_of_a_named_store_is_kept),
		cmocka_unit_test(witness_of_a_later_save_tells_a_backup),
		cmocka_unit_test(untrusted_store_answers_no_request),
		cmocka_unit_test(arbiter_of_another_era_is_no_witness),
		cmocka_unit_test(only_most_arbiters_are_a_witness),
		cmocka_unit_test(arbiter_teaches_no_other_history),
		cmocka_unit_test(block_of_a_former_cluster_proves_no_rollback),
		cmocka_unit_test(other_history_is_told_of_an_arbiter_that_failed_before),
		cmocka_unit_test(arbiter_teaches_no_view_under_another_epoch),
		cmocka_unit_test(wanted_arbiter_teaches_no_view),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
