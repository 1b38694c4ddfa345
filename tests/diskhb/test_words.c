/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_words.c - last words that were said without a disk join those that the slot holds.
 *
 * LINK: diskhb base
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "diskhb/words.h"

/* A line for each letter, with the letter for its stamps. */
static void say(struct words *words, const char *letters)
{
	for (; *letters; letters++)
		words_add(words, (uint64_t)*letters, (uint64_t)*letters, (char[]){ *letters, 0 });
}

static void expect(const struct words *words, const char *letters)
{
	struct words_line line = { 0 };

	for (; words_next(words, line.number, &line); letters++) {
		assert_int_equal(line.bytes, 1);
		assert_int_equal(line.text[0], *letters);
		assert_int_equal(line.wall_s, *letters);
		assert_int_equal(line.boot_ms, *letters);
	}
	assert_string_equal(letters, "");
}

static void lines_said_before_the_first_read_follow_the_slot(void **)
{
	struct words ours, slot;

	words_init(&ours);
	words_init(&slot);
	say(&ours, "xyz");
	say(&slot, "ab");
	words_follow(&ours, &slot);
	words_follow(&ours, &slot);
	expect(&ours, "abxyz");
	say(&slot, "c"); /* another disk has more */
	words_follow(&ours, &slot);
	expect(&ours, "abcxyz");
}

static void own_lines_in_the_slot_are_not_repeated(void **)
{
	struct words ours, slot;

	words_init(&ours);
	say(&ours, "ab");
	slot = ours;
	say(&ours, "c"); /* its write never landed */
	ours.unwritten = ours.next_line;
	say(&ours, "d");
	words_follow(&ours, &slot);
	expect(&ours, "abcd");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(lines_said_before_the_first_read_follow_the_slot),
		cmocka_unit_test(own_lines_in_the_slot_are_not_repeated),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
