/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: cluster
 *
 * test_log_core.c - what the simulator never or seldom meets, such as a full log. Node 1 is the
 * coordinator, and node 2 catches up.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/rc.h"
#include "cluster/log_core.h"

static const struct view view = { .epoch = 1, .members = 1, .replicas = 1, .coordinator = 1 };
static struct log_core one, two;
static unsigned keys;

static int set(uint32_t key, uint16_t bytes)
{
	static const uint8_t value[LOG_VALUE_MAX];
	int rc = log_core_append(&one, &(struct log_entry){ 0, key, bytes, value });
	struct log_out out;

	for (log_core_step(&one, (mono_t){ 0 }, &out); out.save;
	     log_core_step(&one, (mono_t){ 0 }, &out)) {
		log_core_saving(&one);
		log_core_saved(&one);
	}
	return rc;
}

/* Returns 0 when node 2 needs none. */
static int chunk_pass(void)
{
	struct report report = { .epoch = one.view.epoch,
				 .store.version.identity = 22,
				 .log = log_core_own_report(&two) };
	struct log_chunk chunk;

	log_core_report(&one, 2, &report);
	if (!log_core_next_chunk(&one, 2, &chunk))
		return 0;
	report.log = log_core_own_report(&one);
	log_core_chunk(&two, 1, &report, &chunk);
	return 1;
}

static int fill(void **)
{
	memset(&one, 0, sizeof one);
	memset(&two, 0, sizeof two);
	log_core_init(&one, 1, 2000);
	log_core_init(&two, 2, 2000);
	log_core_view(&one, &view, 1);
	log_core_view(&two, &view, 0);
	for (keys = 0; set(keys, LOG_VALUE_MAX) == 0;)
		keys++;
	return 0;
}

static void full_log_can_be_changed_and_emptied(void **)
{
	assert_int_equal(keys, LOG_BYTES_MAX / LOG_CHUNK_MAX - 1);
	assert_int_equal(set(keys, LOG_VALUE_MAX), RC_CONFIG);
	for (unsigned i = 0; i < 3 * keys; i++)
		assert_int_equal(set(i % keys, LOG_VALUE_MAX), 0);
	assert_int_equal(set(0, 0), 0);
	assert_int_equal(set(1, 0), 0);
	assert_int_equal(set(keys, LOG_VALUE_MAX), 0);
}

/* The copy holds long values that were emptied since, and does not learn so before it overflows. */
static void copy_that_overflows_begins_again(void **)
{
	for (unsigned i = 1; i < keys; i++)
		assert_true(chunk_pass());
	assert_int_equal(two.log.bytes, 0);
	for (unsigned key = 0; key < 20; key++)
		assert_int_equal(set(key, 0), 0);
	for (unsigned key = 0; key < 10; key++)
		assert_int_equal(set(keys + key, LOG_VALUE_MAX), 0);
	for (unsigned key = 0; key < 20; key++)
		assert_int_equal(set(key, 1), 0);
	for (unsigned i = 0; chunk_pass(); i++)
		assert_true(i < 2 * keys);
	assert_int_equal(two.log.bytes, one.log.bytes);
	assert_memory_equal(two.log.entries, one.log.entries, one.log.bytes);
}

/* The first chunks lack an entry that is superseded. The last one is older, and says that the entry
 * which supersedes it is not committed. A reader must still find the key. */
static void late_chunk_hides_no_key(void **)
{
	const struct report old = { .epoch = 1, .log = log_core_own_report(&one) };
	struct log_chunk late;

	assert_int_equal(set(0, LOG_VALUE_MAX), 0);
	while (two.incoming.position.length < keys)
		assert_true(chunk_pass());
	log_core_report(&one, 2, &(struct report){ .epoch = 1, .log = log_core_own_report(&two) });
	assert_true(log_core_next_chunk(&one, 2, &late));
	late.whole_at = old.log.committed;
	log_core_chunk(&two, 1, &old, &late);
	assert_int_equal(two.log.committed, keys + 1);
}

/* It has put a value forward for the next view. */
static void frozen_follower_takes_nothing(void **)
{
	two.is_frozen = 1;
	assert_true(chunk_pass());
	assert_int_equal(log_core_own_report(&two).received.epoch, 0);
}

static void heir_recalls_what_was_committed(void **)
{
	struct log_position committed = { 0 };

	log_core_note(&one, &committed);
	one.log.committed = 0;
	log_core_recall(&one, (struct log_position){ committed.epoch + 1, committed.length });
	assert_int_equal(one.log.committed, 0);
	log_core_recall(&one, committed);
	assert_int_equal(one.log.committed, keys);
}

/* Rule 3: a node that has restarted receives the log again, and may have more than was committed. */
static void shorter_copy_replaces_nothing(void **)
{
	two.log.position = (struct log_position){ 1, keys + 1 };
	while (chunk_pass())
		assert_int_equal(two.log.position.length, keys + 1);
}

/* Rule 4: the former incarnation may have decided the next view, and then have lost its file. */
static void only_the_named_incarnation_confirms(void **)
{
	const struct view both = {
		.epoch = 2, .members = 3, .replicas = 3, .coordinator = 1, .incarnations[2] = 7
	};
	struct report report = { .incarnation = 8, .epoch = 2, .log.saved = { 2, keys + 1 } };

	log_core_view(&one, &both, 1);
	assert_int_equal(set(0, 0), 0);
	log_core_report(&one, 2, &report);
	assert_int_equal(set(0, 0), 0);
	assert_int_equal(one.log.committed, keys);
	report.incarnation = 7;
	log_core_report(&one, 2, &report);
	assert_int_equal(set(0, 0), 0);
	assert_int_equal(one.log.committed, keys + 1);
}

/* An override has gone back in history, so an index is committed a second time. */
static void readers_hear_of_a_shorter_history(void **)
{
	struct view forced = view;
	struct log_out out;

	two.log.position = (struct log_position){ 1, keys + 5 };
	two.told = keys + 5;
	forced.epoch = VIEW_ERA_EPOCHS;
	log_core_view(&one, &forced, 1);
	log_core_view(&two, &forced, 0);
	assert_int_equal(set(0, 0), 0);
	while (chunk_pass())
		;
	log_core_step(&two, (mono_t){ 0 }, &out);
	assert_int_equal(out.committed, keys + 1);
}

/* ---- node 2 has restarted, and borrows from node 1, which is no coordinator any more ---- */

static const struct view orphaned = { .epoch = 1,
				      .members = 7,
				      .replicas = 7,
				      .coordinator = 3,
				      .incarnations = { 0, 11, 12, 13 },
				      .stores = { 0, 21, 22, 23 } };

static int lend(void **state)
{
	fill(state);
	log_core_view(&one, &orphaned, 0);
	log_core_view(&two, &orphaned, 0);
	log_core_borrow(&two, 1, 11);
	return 0;
}

static void borrowed_log_counts_only_when_whole(void **)
{
	one.log.committed = 0; /* a follower may not know of any commit */
	for (unsigned i = 1; i < keys; i++)
		assert_true(chunk_pass());
	assert_int_equal(two.log.position.length, 0);
	assert_true(chunk_pass());
	assert_int_equal(two.log.position.length, keys);
}

static void borrower_begins_again_with_another_lender(void **)
{
	assert_true(chunk_pass());
	log_core_borrow(&two, 1, 11);
	assert_int_equal(two.incoming.position.length, 1);
	log_core_borrow(&two, 3, 11);
	assert_true(chunk_pass());
	assert_int_equal(two.incoming.position.length, 0);
}

static void log_of_another_history_is_not_borrowed(void **)
{
	one.log.position.epoch = VIEW_ERA_EPOCHS;
	assert_true(chunk_pass());
	assert_int_equal(two.incoming.position.length, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(full_log_can_be_changed_and_emptied, fill),
		cmocka_unit_test_setup(copy_that_overflows_begins_again, fill),
		cmocka_unit_test_setup(late_chunk_hides_no_key, fill),
		cmocka_unit_test_setup(frozen_follower_takes_nothing, fill),
		cmocka_unit_test_setup(heir_recalls_what_was_committed, fill),
		cmocka_unit_test_setup(shorter_copy_replaces_nothing, fill),
		cmocka_unit_test_setup(only_the_named_incarnation_confirms, fill),
		cmocka_unit_test_setup(readers_hear_of_a_shorter_history, fill),
		cmocka_unit_test_setup(borrowed_log_counts_only_when_whole, lend),
		cmocka_unit_test_setup(borrower_begins_again_with_another_lender, lend),
		cmocka_unit_test_setup(log_of_another_history_is_not_borrowed, lend),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
