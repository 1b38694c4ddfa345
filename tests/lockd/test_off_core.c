/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: base lockd/daemon/off_core.c
 *
 * test_off_core.c - what a proof of power off is worth, on both sides of each limit.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lockd/daemon/off_core.h"

static mono_t at(int64_t ms)
{
	return mono_add_ms((mono_t){ 0 }, ms);
}

/* Told at 100 s. The grace is 3 s, the drain 2 s, and a lease is over after 12 s of silence. */
static void the_disks_must_agree(void **)
{
	static const struct {
		const char *story;
		uint32_t proven, newest;
		int changed_ms, read_ms, has_copy;
		enum off_verdict verdict;
	} rows[] = {
		{ "no proof, no node", 0, 0, 0, 200000, 0, OFF_NONE },
		{ "switched on again, then silent", 7, 8, 99000, 200000, 0, OFF_NONE },
		{ "long silent, writes may land", 7, 7, 50000, 104999, 0, OFF_CHECKING },
		{ "long silent, drained", 7, 7, 50000, 105000, 0, OFF_CONFIRMED },
		{ "it may have a lease", 7, 7, 99000, 110999, 0, OFF_CHECKING },
		{ "its lease is over", 7, 7, 99000, 111000, 0, OFF_CONFIRMED },
		{ "a heartbeat was on its way", 7, 7, 103000, 200000, 0, OFF_CONFIRMED },
		{ "the wrong outlet, silent later", 7, 7, 103001, 200000, 0, OFF_VOID },
		{ "one of two copies", 7, 7, 50000, 200000, 1, OFF_VOID },
	};

	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		const struct off_proof proof = { rows[i].proven, at(100000) };
		const struct off_facts facts = { .incarnation = rows[i].newest,
						 .lease_ms = 10000,
						 .io_timeout_ms = 1000,
						 .changed_at = at(rows[i].changed_ms),
						 .has_copy = rows[i].has_copy,
						 .read_at = at(rows[i].read_ms),
						 .round_ms = 2000,
						 .drain_ms = 2000 };

		if (off_judge(&proof, &facts) != rows[i].verdict)
			fail_msg("%s", rows[i].story);
	}
}

/* One story; each row follows the one before. */
static void only_confirmed_boots_are_remembered(void **)
{
	static const struct {
		const char *story;
		uint32_t first, incarnation;
		enum off_verdict verdict;
		struct off_range ended;
	} rows[] = {
		{ "cut", 1, 1, OFF_CONFIRMED, { 0, 0 } },
		{ "the same boot goes on", 1, 2, OFF_NONE, { 0, 0 } },
		{ "booted, cut", 3, 4, OFF_CONFIRMED, { 0, 0 } },
		{ "booted, cut again", 5, 5, OFF_CONFIRMED, { 3, 4 } },
		{ "and again", 6, 6, OFF_CONFIRMED, { 3, 5 } },
		{ "it writes after all", 6, 6, OFF_VOID, { 3, 5 } },
		{ "booted after a void proof", 7, 7, OFF_CONFIRMED, { 3, 5 } },
		{ "the gap is not covered", 8, 8, OFF_CHECKING, { 7, 7 } },
		{ "booted before the confirmation", 9, 9, OFF_NONE, { 7, 7 } },
	};
	struct off_memory memory = { 0 };

	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		const struct off_facts facts = { .incarnation = rows[i].incarnation,
						 .first = rows[i].first };

		off_remember(&memory, rows[i].verdict, &facts);
		if (memory.ended.first != rows[i].ended.first ||
		    memory.ended.last != rows[i].ended.last)
			fail_msg("%s", rows[i].story);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_disks_must_agree),
		cmocka_unit_test(only_confirmed_boots_are_remembered),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
