/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_lockd_lock_slot.c - the slots of the lock area over sequences that are faked here: how long a slot is
 * kept, while its answers make those who get them ask for more.
 *
 * LINK: host base diskhb/witness_core.c lockd/locks/lock_slot_io.c lockd/locks/lock_term_wire.c lockd/locks/lock_core.c lockd/locks/lock_core_disks.c lockd/locks/lock_core_job.c lockd/locks/lock_core_fate.c lockd/locks/lock_core_view.c
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "lockd/locks/lock_slot_io.h"
#include "quorum/paxos_io.h"

enum { SEQUENCES_MAX = 512, SLOTS = 97 }; /* one more than are kept */

struct paxos_io {
	int number, is_freed, is_asked, is_in_done;
	paxos_io_done *done;
	void *context;
};

static struct paxos_io sequences[SEQUENCES_MAX];
static size_t sequences_count;
static struct lockd lockd = { .disks_count = 1 };
static struct lock_slots *slots;
static unsigned answers, asked_in_done;

void daemon_log(enum daemon_weight, const char *, ...)
{
}

int lockd_submit(struct lockd *, unsigned, const struct disk_request *, struct err *)
{
	fail();
	return -1;
}

int paxos_io_create(const struct paxos_io_setup *setup, struct paxos_io **sequence, struct err *)
{
	assert_true(sequences_count < SEQUENCES_MAX);
	*sequence = &sequences[sequences_count++];
	**sequence = (struct paxos_io){ .number = setup->lock };
	return 0;
}

int paxos_io_look(struct paxos_io *sequence, mono_t, paxos_io_done *done, void *context,
		  struct err *)
{
	assert_false(sequence->is_freed || sequence->is_asked);
	sequence->is_asked = 1;
	sequence->done = done;
	sequence->context = context;
	return 0;
}

int paxos_io_claim(struct paxos_io *sequence, uint64_t, const void *, size_t, mono_t deadline,
		   paxos_io_done *done, void *context, struct err *err)
{
	return paxos_io_look(sequence, deadline, done, context, err);
}

int paxos_io_is_idle(const struct paxos_io *sequence)
{
	return !sequence->is_asked;
}

void paxos_io_free(struct paxos_io *sequence)
{
	if (!sequence)
		return;
	assert_false(sequence->is_in_done);
	sequence->is_freed = 1;
}

void paxos_io_answered(struct paxos_io *, unsigned, const struct disk_answer *)
{
}

void paxos_io_area(struct paxos_io *, unsigned, const struct hb_area *)
{
}

int paxos_io_error(const struct paxos_answer *, const char *, struct err *err)
{
	return err_set(err, RC_TIMEOUT, NULL, "late");
}

static struct paxos_io *sequence_of(int number)
{
	for (size_t i = 0; i < sequences_count; i++)
		if (sequences[i].number == number && !sequences[i].is_freed)
			return &sequences[i];
	return NULL;
}

static void answer(int number)
{
	const struct paxos_answer nothing = { .outcome = PAXOS_NOTHING };
	const struct paxos_io_cost cost = { 0 };
	struct paxos_io *sequence = sequence_of(number);

	assert_true(sequence && sequence->is_asked);
	sequence->is_asked = 0;
	sequence->is_in_done = 1;
	sequence->done(&nothing, &cost, sequence->context);
	sequence->is_in_done = 0;
}

static void plain(uint64_t, const struct lock_slot_answer *said, void *)
{
	assert_int_equal(said->rc, 0);
	answers++;
}

static void asking(uint64_t token, const struct lock_slot_answer *said, void *context)
{
	plain(token, said, context);
	for (unsigned i = 0; i < asked_in_done; i++)
		lock_slot_read(slots, (uint32_t)token + i, 0, plain, NULL);
}

static int begin(void **)
{
	sequences_count = answers = 0;
	lockd.loop = (uv_loop_t){ 0 };
	assert_int_equal(uv_loop_init(&lockd.loop), 0);
	slots = lock_slots_open(&lockd);
	lock_slots_join(slots, 1, 1);
	return 0;
}

static int end(void **)
{
	lock_slots_close(slots);
	uv_run(&lockd.loop, UV_RUN_DEFAULT);
	return uv_loop_close(&lockd.loop);
}

/* It is the one that was asked longest ago, there are too many, and whoever gets its answer asks
 * another one. */
static void a_slot_stays_until_its_answer_is_given(void **)
{
	asked_in_done = 1;
	lock_slot_read(slots, 0, SLOTS, asking, NULL);
	for (uint32_t number = 1; number < SLOTS; number++)
		lock_slot_read(slots, number, 0, plain, NULL);
	answer(0);
	assert_int_equal(answers, 1);
	assert_non_null(sequence_of(0));
	for (int number = 1; number <= SLOTS; number++)
		answer(number);
	assert_int_equal(answers, SLOTS + 1);
	/* And goes with the next look. */
	lock_slot_read(slots, SLOTS, 0, plain, NULL);
	assert_null(sequence_of(0));
	answer(SLOTS);
}

static void a_slot_without_a_lock_is_soon_forgotten(void **)
{
	const struct lock_term term = { .name = "db" };

	lock_slot_claim(slots, 0, 1, &term, 0, plain, NULL);
	answer(0);
	for (int number = 1; number < LOCKS_DEFAULT; number++) {
		lock_slot_read(slots, (uint32_t)number, 0, plain, NULL);
		answer(number);
	}
	assert_non_null(sequence_of(0));
	assert_null(sequence_of(1));
}

/* The same slot, asked twice out of its answer: one after the other. */
static void a_slot_asked_out_of_its_answer_goes_on(void **)
{
	asked_in_done = 2;
	lock_slot_read(slots, 7, 7, asking, NULL);
	answer(7); /* asks 7 and 8 */
	answer(8);
	answer(7);
	assert_int_equal(answers, 3);
	assert_false(sequence_of(7)->is_asked);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_slot_stays_until_its_answer_is_given, begin, end),
		cmocka_unit_test_setup_teardown(a_slot_without_a_lock_is_soon_forgotten, begin,
						end),
		cmocka_unit_test_setup_teardown(a_slot_asked_out_of_its_answer_goes_on, begin, end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
