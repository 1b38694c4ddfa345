/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: lockd base
 *
 * test_lock_core_disks.c - node 1 of a cluster knows the data disks of a lock by their keys (S12).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/rc.h"
#include "lockd/locks/lock_core_parts.h"
#include "reservations/pr_wire.h"

enum { TERM = 20, FROM = 17, DIGEST = 0x1007, KEY_CLUSTER = 9 };

static const struct lock_peer peers[2];
static struct lock_core core;
static struct lock_out out;
static struct lock_job *const job = &core.jobs[0];
static struct lock_guard_facts guard;
static struct lock_term said;
static struct lock_keys disks[3];
static uint64_t keys[2];

static uint64_t key_of(uint16_t term)
{
	return pr_key_make(KEY_CLUSTER, 2, term);
}

/* Node 2 has released the lock. Two disks show a key of these terms; the third cannot reserve. */
static void begin(uint16_t first, uint16_t second)
{
	const struct lock_config config = {
		.node = 1, .nodes_max = 2, .slots = 1, .is_clustered = 1, .poll_ms = 50
	};

	keys[0] = key_of(first);
	keys[1] = key_of(second);
	for (unsigned d = 0; d < 2; d++)
		disks[d] = (struct lock_keys){ &keys[d], 1 };
	guard = (struct lock_guard_facts){ .is_ready = 1,
					   .disks = 3,
					   .keyed = 3,
					   .needs_keys = 1,
					   .seen = DIGEST,
					   .reserving = DIGEST,
					   .key_cluster = KEY_CLUSTER,
					   .keys = disks };
	said = (struct lock_term){ .kind = LOCK_RELEASED,
				   .name = "db",
				   .node = 2,
				   .incarnation = 1,
				   .epoch = 1,
				   .known = DIGEST,
				   .key_from = FROM };
	lock_core_init(&core, &config, (mono_t){ 0 });
	core.incarnation = 1;
	core.lease_until = MONO_NEVER;
	core.guards = &guard;
	core.view = (struct lock_view){
		.epoch = 2, .since = 1, .members = 3, .is_attached = 1, .until = MONO_NEVER
	};
	*job = (struct lock_job){ .stage = LOCK_STAGE_READ,
				  .guard = 1,
				  .named_guard = 1,
				  .value = { .kind = LOCK_HELD, .name = "db" } };
}

/* The job's result; 0: it has none yet. */
static enum lock_result judged(void)
{
	out.count = 0;
	lock_job_judge(&core, job, &out, peers, TERM, &said);
	return out.count && out.actions[0].kind == LOCK_ACTION_DONE ? out.actions[0].result : 0;
}

static uint16_t claimed_from(void)
{
	assert_int_equal(judged(), 0);
	assert_int_equal(job->stage, LOCK_STAGE_CLAIM);
	return job->value.key_from;
}

static void each_disk_must_show_a_recent_key_of_the_lock(void **)
{
	begin(FROM + 2, FROM + 1);
	assert_int_equal(claimed_from(), FROM + 1);
	begin(FROM, FROM - 1);
	assert_int_equal(judged(), LOCK_DONE_KEYLESS);
	begin(FROM, FROM);
	disks[0].count = 0;
	assert_int_equal(judged(), LOCK_DONE_KEYLESS);
	begin(FROM, FROM);
	keys[1] = pr_key_make(KEY_CLUSTER + 1, 2, FROM);
	assert_int_equal(judged(), LOCK_DONE_KEYLESS);
}

static void terms_of_keys_wrap(void **)
{
	begin(3, UINT16_MAX - 1);
	said.key_from = UINT16_MAX - 2;
	assert_int_equal(claimed_from(), UINT16_MAX - 1);
	begin(3, UINT16_MAX - 1);
	said.key_from = 2;
	assert_int_equal(judged(), LOCK_DONE_KEYLESS);
}

static void keys_by_hand_count_and_raise_nothing(void **)
{
	begin(0, UINT16_MAX);
	assert_int_equal(claimed_from(), FROM);
}

static void keys_are_read_again_before_a_refusal(void **)
{
	begin(FROM, 1);
	core.now = mono_add_ms(core.now, 1000);
	assert_int_equal(judged(), 0);
	assert_int_equal(job->stage, LOCK_STAGE_SEEK);
	guard.keys_at = core.now;
	assert_int_equal(judged(), LOCK_DONE_KEYLESS);
}

static void exclusion_on_a_copy_proves_nothing(void **)
{
	begin(FROM, 1);
	job->victim = 2;
	job->lost_in = core.view.epoch;
	assert_int_equal(judged(), LOCK_DONE_REFUSED);
}

static void first_command_is_believed_and_no_exclusion(void **)
{
	enum { NO_KEY_YET, OTHER_URLS, HANDED, CASES };

	for (int it = 0; it < 2 * CASES; it++) {
		begin(1, 1);
		said.key_from = it / 2 == NO_KEY_YET ? 0 : FROM;
		said.known += it / 2 == OTHER_URLS ? 2 : 0;
		guard.is_handed = it / 2 == HANDED;
		job->victim = it % 2 ? 2 : 0;
		assert_int_equal(claimed_from(), !job->victim	   ? TERM + 1
						 : guard.is_handed ? FROM
								   : 0);
	}
}

static void detached_package_is_known_by_the_key_that_it_keeps(void **)
{
	begin(5, 5);
	said.key_from = 0;
	guard.keeps_key = 1;
	guard.key = keys[0];
	assert_int_equal(claimed_from(), 5);
}

static void only_a_first_take_that_fails_forgets_the_key(void **)
{
	enum { FIRST, HANDED, LATER, CASES };
	const uint16_t after[CASES] = { 0, TERM + 1, FROM };

	for (int it = FIRST; it < CASES; it++) {
		begin(FROM, FROM);
		said.key_from = it == LATER ? FROM : 0;
		guard.is_handed = it == HANDED;
		claimed_from();
		lock_job_granted(&core, job, &out);
		lock_job_guarded(&core, job, &out, RC_STATE);
		assert_int_equal(job->stage, LOCK_STAGE_UNGUARD);
		assert_int_equal(job->value.key_from, after[it]);
	}
}

static void break_forgets_only_a_key_that_is_missing(void **)
{
	for (int is_missing = 0; is_missing <= 1; is_missing++) {
		begin(FROM, is_missing ? 1 : FROM);
		said.kind = LOCK_HELD;
		core.view.members = 1;
		job->is_break = 1;
		job->guard = 0;
		job->confirmed = TERM;
		assert_int_equal(claimed_from(), is_missing ? 0 : FROM);
		assert_int_equal(job->value.known, DIGEST);
	}
}

static void trusted_identifiers_need_no_key_and_forget_none(void **)
{
	for (int is_first = 0; is_first <= 1; is_first++) {
		begin(1, 1);
		guard.needs_keys = 0;
		said.key_from = is_first ? 0 : FROM;
		assert_int_equal(claimed_from(), is_first ? TERM + 1 : FROM);
	}
}

static void copy_that_cannot_reserve_is_refused(void **)
{
	for (unsigned keyed = 0; keyed <= 1; keyed++) {
		begin(FROM, FROM);
		guard.keyed = keyed;
		guard.reserving = keyed ? DIGEST + 0x1000 : 0;
		assert_int_equal(judged(), LOCK_DONE_KEYLESS);
	}
}

static void old_key_by_hand_proves_nothing_of_a_holder(void **)
{
	enum { FREE, OF_MEMBER, HANDED, HELD, OF_OTHER_LOST, DETACHED, OWES, CASES };

	for (int it = FREE; it < CASES; it++) {
		begin(0, 0);
		guard.is_by_hand = 1;
		guard.is_handed = it == HANDED;
		said.kind = it > FREE && it <= OF_OTHER_LOST ? LOCK_HELD
			    : it == DETACHED		     ? LOCK_DETACHED
							     : LOCK_RELEASED;
		said.node = it == OF_MEMBER ? 1 : it == OF_OTHER_LOST ? 3 : 2;
		core.view.lost = it == OF_OTHER_LOST ? 6 : 0;
		said.owed = it == OWES ? 2 : 0;
		job->victim = 2;
		job->lost_in = core.view.epoch;
		assert_int_equal(judged(), it <= HANDED ? LOCK_DONE_APART : LOCK_DONE_REFUSED);
	}
}

static void other_urls_are_told_also_if_one_side_has_none(void **)
{
	begin(FROM, FROM);
	assert_false(lock_urls_differ(&guard, &said));
	assert_true(lock_urls_differ(&(struct lock_guard_facts){ 0 }, &said));
	said.is_fence = said.is_unused = 1;
	assert_false(lock_urls_differ(&guard, &said));
	assert_true(lock_urls_differ(&(struct lock_guard_facts){ 0 }, &said));
	said.is_fence = said.is_unused = 0;
	said.known = 0;
	assert_true(lock_urls_differ(&guard, &said));
	assert_false(lock_urls_differ(&(struct lock_guard_facts){ .seen = DIGEST }, &said));
	said.is_fence = 1;
	assert_false(lock_urls_differ(&guard, &said));
	said = (struct lock_term){ .kind = LOCK_BROKEN };
	assert_false(lock_urls_differ(&guard, &said));
}

static void break_of_a_dead_holder_on_a_copy_needs_a_word(void **)
{
	begin(FROM, 1);
	said.kind = LOCK_HELD;
	core.view.members = 1;
	job->is_break = 1;
	job->guard = 0;
	assert_int_equal(judged(), LOCK_DONE_CONFIRM);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_disk_must_show_a_recent_key_of_the_lock),
		cmocka_unit_test(terms_of_keys_wrap),
		cmocka_unit_test(keys_by_hand_count_and_raise_nothing),
		cmocka_unit_test(keys_are_read_again_before_a_refusal),
		cmocka_unit_test(exclusion_on_a_copy_proves_nothing),
		cmocka_unit_test(first_command_is_believed_and_no_exclusion),
		cmocka_unit_test(detached_package_is_known_by_the_key_that_it_keeps),
		cmocka_unit_test(only_a_first_take_that_fails_forgets_the_key),
		cmocka_unit_test(break_forgets_only_a_key_that_is_missing),
		cmocka_unit_test(trusted_identifiers_need_no_key_and_forget_none),
		cmocka_unit_test(copy_that_cannot_reserve_is_refused),
		cmocka_unit_test(old_key_by_hand_proves_nothing_of_a_holder),
		cmocka_unit_test(other_urls_are_told_also_if_one_side_has_none),
		cmocka_unit_test(break_of_a_dead_holder_on_a_copy_needs_a_word),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
