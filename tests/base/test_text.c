/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_text.c - text of strangers, made fit to be shown.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/text.h"

static void expect(const char *text, const char *clean)
{
	char out[64], same[64];

	assert_int_equal(text_clean(out, sizeof out, text, strlen(text)), strlen(clean));
	assert_string_equal(out, clean);
	/* It may be cleaned where it stands. */
	strcpy(same, text); /* NOLINT(clang-analyzer-security.insecureAPI.strcpy): short */
	text_clean(same, sizeof same, same, strlen(same));
	assert_string_equal(same, clean);
}

static void what_is_seen_stays(void **)
{
	expect("node-1", "node-1");
	expect("\xc3\xa4\xe2\x82\xac\xf0\x9f\x94\x92", "\xc3\xa4\xe2\x82\xac\xf0\x9f\x94\x92");
	expect(" a\tb\n", "a b");
	expect("a\xff\xc3", "a??");
}

static void what_is_not_seen_shows(void **)
{
	expect("a\xe2\x80\xae"
	       "b",
	       "a?b"); /* U+202E: the rest reads from right to left */
	expect("\xe2\x80\xaa\xe2\x81\xa6\xe2\x81\xa9", "???");
	expect("a\xe2\x80\x8e\xe2\x80\x8f\xd8\x9c", "a???");
	expect("no\xe2\x80\x8b"
	       "de1",
	       "no?de1"); /* U+200B: of no width */
	expect("\xef\xbb\xbf"
	       "a\xc2\xad",
	       "?a?");
	expect("a\xf3\xa0\x81\x81", "a?"); /* a tag */
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_seen_stays),
		cmocka_unit_test(what_is_not_seen_shows),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
