/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_lines.c - text as editors save it: what changes nothing, and what is refused by name.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/lines.h"
#include "base/secret.h"

#define BYTES(literal) literal, sizeof literal - 1

struct sample {
	enum line_syntax syntax;
	const char *data;
	size_t size;
	const char *wanted;
};

static char text[256];
static struct err err;

static int clean(const struct sample *sample)
{
	size_t bytes = sample->size;

	memcpy(text, sample->data, bytes);
	const int rc = lines_clean("f", text, &bytes, sample->syntax, &err);

	assert_int_equal(text[bytes], '\0');
	return rc;
}

static void harmless_forms_change_nothing(void **)
{
	static const struct sample samples[] = {
		{ LINES_SETTINGS, BYTES(""), "" },
		{ LINES_SETTINGS, BYTES("\ufeffA b\r\n\r\n\ufeffC d\r"), "A b\n\nC d" },
		{ LINES_SETTINGS, BYTES("# M\xfcller\0\x1b\nA b #\xff\n"), "# M?ller??\nA b #?\n" },
		{ LINES_SETTINGS, BYTES("A b # \u201cx\u00a0\u201d"), "A b # \u201cx\u00a0\u201d" },
		{ LINES_SETTINGS, BYTES("A \"\\\" #\xfc \u201cx\u201d\" it\u2019s"),
		  "A \"\\\" #\xfc \u201cx\u201d\" it\u2019s" },
		{ LINES_SHELL, BYTES("echo '\u201c #\xfc' \xfc $# # \xfc"),
		  "echo '\u201c #\xfc' \xfc $# # ?" },
		{ LINES_VERBATIM, BYTES("\ufeff\u201c #\xfc\u00a0 \r\n"), "\u201c #\xfc\u00a0 \n" },
	};

	for (size_t i = 0; i < sizeof samples / sizeof *samples; i++) {
		assert_int_equal(clean(&samples[i]), 0);
		assert_string_equal(text, samples[i].wanted);
	}
}

static void damage_is_named_with_its_place(void **)
{
	static const struct sample samples[] = {
		{ LINES_VERBATIM, BYTES("\xff\xfep\0w\0"), "f:1: the file is UTF-16" },
		{ LINES_SETTINGS, BYTES("\xfe\xff\0#"), "f:1: the file is UTF-16" },
		{ LINES_SETTINGS, BYTES("#\0 \0x\0"), "f:1: the file is UTF-16" },
		{ LINES_SHELL, BYTES("\0#\0!"), "f:1: the file is UTF-16" },
		{ LINES_SETTINGS, BYTES("# x\rA b\r"),
		  "f:1: the lines end in a carriage return (CR) alone" },
		{ LINES_VERBATIM, BYTES("\npass\0word"), "f:2:5: a NUL byte" },
		{ LINES_SETTINGS, BYTES("\nA\u00a0b"), "f:2:2: a no-break space (U+00A0)" },
		{ LINES_SETTINGS, BYTES("A \"b\u202fc\""), "f:1:5: a no-break space (U+202F)" },
		{ LINES_SETTINGS, BYTES("A \u201cb c\u201d"), "f:1:3: a curly quote (U+201C)" },
		{ LINES_SETTINGS, BYTES("A \"b\u201d"), "f:1:5: a curly quote (U+201D)" },
		{ LINES_SETTINGS, BYTES("A\xa0z"), "f:1:2: a byte that is not UTF-8" },
		{ LINES_SHELL, BYTES("A=\u2018b\u2019"), "f:1:3: a curly quote (U+2018)" },
	};

	for (size_t i = 0; i < sizeof samples / sizeof *samples; i++) {
		assert_int_equal(clean(&samples[i]), RC_CONFIG);
		assert_string_equal(err.text, samples[i].wanted);
	}
}

static void stray_characters_of_a_secret_are_named(void **)
{
	assert_null(secret_stray_character(""));
	assert_null(secret_stray_character("two w\u00f6rds"));
	assert_string_equal(secret_stray_character(" x"), "begins with a blank");
	assert_string_equal(secret_stray_character("x\t"), "ends in a blank");
	assert_non_null(secret_stray_character("x\u00a0"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(harmless_forms_change_nothing),
		cmocka_unit_test(damage_is_named_with_its_place),
		cmocka_unit_test(stray_characters_of_a_secret_are_named),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
