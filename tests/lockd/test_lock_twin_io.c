/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_lock_twin_io.c - the search for twins on node 1, with the test in the place of clock, disks and core.
 *
 * LINK: base lockd/locks/lock_twin_io.c lockd/locks/lock_term_wire.c pkg:libuv
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "host/clock.h"
#include "lockd/locks/lock_io.h"

enum { DIGEST = 0x5001, PATIENCE_S = 10, OWN_KEY = 1, HOLDERS_KEY = 2 };

static struct lockd lockd = { .options = { .cluster = 1, .node = 1, .state_dir = "/nonexistent" } };
static struct lockd_locks locks;
static struct lock_guard db;
static struct pr_facts disks[2];
static enum lock_peer_state holder;
static mono_t now;

mono_t clock_now(void)
{
	return now;
}

void daemon_log(enum daemon_weight weight, const char *fmt, ...)
{
	(void)weight, (void)fmt;
}

const struct pr_facts *pr_io_facts(const struct pr_io *io)
{
	return (const void *)io;
}

const char *guard_twin_path(const struct lockd *of, const char *id, char path[PATH_MAX])
{
	(void)id;
	snprintf(path, PATH_MAX, "%s/twin", of->options.state_dir);
	return path;
}

int guard_twin_explain(const char *disk, const char *path, struct err *err)
{
	return err_set(err, RC_CONFIG, path, "%s", disk);
}

uint64_t lock_guard_registered(const struct guard *guard, const struct pr_facts *facts)
{
	(void)guard;
	return facts->keys[0];
}

uint32_t lock_name_slot(const char *name, uint32_t slots)
{
	(void)name;
	return slots - 1;
}

/* Another lock has the slot of that name. */
void lock_slot_read(struct lock_slots *slots, uint32_t slot, uint64_t token, lock_slot_done *done,
		    void *context)
{
	static const struct lock_term terms[2] = {
		{ .kind = LOCK_HELD, .name = "db", .guard = DIGEST }, { .name = "web" }
	};

	(void)slots;
	done(token, &(struct lock_slot_answer){ .term = 1, .told = &terms[slot] }, context);
}

struct lock_verdict lock_core_verdict(const struct lock_core *core, const struct lock_peer *peers,
				      const struct lock_guard_facts *guard, uint32_t slot,
				      uint64_t term, const struct lock_term *said)
{
	(void)core, (void)peers, (void)guard, (void)slot, (void)term, (void)said;
	return (struct lock_verdict){ .fate = LOCK_FATE_ALIVE };
}

enum lock_peer_state lock_holder_state(const struct lock_core *core, const struct lock_term *said,
				       const struct lock_peer *peers)
{
	(void)core, (void)said, (void)peers;
	return holder;
}

/* The second disk shows only this node's key. */
static int begin(void **state)
{
	(void)state;
	db = (struct lock_guard){ .locks = &locks,
				  .guard = test_calloc(1, sizeof(struct guard) +
								  2 * sizeof(struct guard_unit)) };
	db.guard->lock = "db";
	db.guard->units_count = 2;
	db.guard->core.config.patience_ms = PATIENCE_S * 1000;
	for (unsigned d = 0; d < 2; d++) {
		disks[d] = (struct pr_facts){ .reserves = 1, .keys[0] = d ? OWN_KEY : HOLDERS_KEY };
		db.guard->units[d].io = (void *)&disks[d];
	}
	locks.lockd = &lockd;
	locks.guards = &db;
	locks.guard_facts[0] = (struct lock_guard_facts){ .is_ready = 1, .reserving = DIGEST };
	locks.core.incarnation = 1;
	locks.core.config.slots = 2;
	holder = LOCK_PEER_ALIVE;
	return 0;
}

static int end(void **state)
{
	(void)state;
	test_free(db.guard);
	return 0;
}

static int is_twin_after(int seconds)
{
	struct err err;

	while (seconds-- > 0) {
		now = mono_add_ms(now, 1000);
		lock_twins_look(&db);
	}
	assert_int_equal(lock_twin_check(&db, 0, &err), 0);
	return lock_twin_check(&db, 1, &err) != 0;
}

static void a_twin_is_found_when_the_take_is_over(void **state)
{
	(void)state;
	assert_false(is_twin_after(PATIENCE_S));
	assert_true(lock_twin_is_suspected(&db));
	assert_true(is_twin_after(PATIENCE_S));
	disks[1].keys[0] = HOLDERS_KEY;
	assert_false(is_twin_after(1));
	assert_false(lock_twin_is_suspected(&db));
}

static void a_silent_holder_shows_nothing(void **state)
{
	(void)state;
	holder = LOCK_PEER_SUSPECT;
	assert_false(is_twin_after(3 * PATIENCE_S));
}

static void only_a_take_by_hand_of_this_boot_vouches(void **state)
{
	(void)state;
	locks.guard_facts[0].is_by_hand = 1;
	assert_true(is_twin_after(2 * PATIENCE_S));
	locks.guard_facts[0].is_handed = 1;
	assert_false(is_twin_after(1));
}

static void a_disk_that_comes_back_is_examined_again(void **state)
{
	(void)state;
	disks[1].keys[0] = HOLDERS_KEY;
	assert_false(is_twin_after(1));
	locks.guard_facts[0].is_ready = 0;
	assert_false(is_twin_after(1));
	locks.guard_facts[0].is_ready = 1;
	disks[1].keys[0] = 0;
	assert_true(lock_twin_is_suspected(&db));
}

static void the_mark_is_made_when_it_can_be_and_goes_with_the_doubt(void **state)
{
	static char folder[] = "/tmp/holdfast-test-XXXXXX";

	(void)state;
	assert_true(is_twin_after(2 * PATIENCE_S));
	lockd.options.state_dir = mkdtemp(folder);
	assert_true(is_twin_after(1));
	assert_int_equal(rmdir(folder), -1);
	disks[1].keys[0] = HOLDERS_KEY;
	assert_false(is_twin_after(1));
	assert_int_equal(rmdir(folder), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_disk_that_comes_back_is_examined_again, begin,
						end),
		cmocka_unit_test_setup_teardown(
			the_mark_is_made_when_it_can_be_and_goes_with_the_doubt, begin, end),
		cmocka_unit_test_setup_teardown(a_twin_is_found_when_the_take_is_over, begin, end),
		cmocka_unit_test_setup_teardown(a_silent_holder_shows_nothing, begin, end),
		cmocka_unit_test_setup_teardown(only_a_take_by_hand_of_this_boot_vouches, begin,
						end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
