/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_option.c - command lines read by rows: forms, bounds, what is left, complaints, help.
 *
 * LINK: base
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/option.h"

enum { WORDS_MAX = 16 };

enum { AUTO = 2, NEVER = 1 };

struct given {
	int json, all;
	unsigned last, colour;
	uint32_t timeout_ms, interval_ms;
	const char *devices[3];
	unsigned devices_count;
	const char *name, *type;
};

static const struct given defaults = { .last = 7, .interval_ms = 250, .colour = AUTO };
static struct given given;
static struct err err;
static char *words[WORDS_MAX + 1];

static const struct option_row common[] = {
	{ "json", 'j', NULL, "JSON", .flag = &given.json },
	{ "color", 0, "WHEN", "colours", .choice = &given.colour, .words = "always|never|auto" },
	{ "no-color", 0, NULL, "none", .choice = &given.colour, .least = NEVER },
	{ 0 },
};

static const struct option_row rows[] = {
	{ "all", 'a', NULL, "every one", .flag = &given.all },
	{ "last", 'l', "N", "the last", .number = &given.last, .least = 1, .most = 99 },
	{ .rows = common },
	{ "timeout", 't', "SECONDS", "time", .seconds = &given.timeout_ms, .least = 1,
	  .most = 9000 },
	{ "interval", 0, "MS", "often", .ms = &given.interval_ms, .least = 20, .most = 5000 },
	{ "device", 'd', "PATH", "again and again", .list = given.devices,
	  .count = &given.devices_count, .most = 3 },
	{ "type", 0, "TYPE", "one of two", .text = &given.type, .words = "we|ea" },
	{ "name", 0, "NAME", "any text", .text = &given.name },
	{ 0 },
};

static const struct option_row others[] = {
	{ "for-real", 'r', NULL, "elsewhere", .flag = &given.all },
	{ .rows = rows },
	{ 0 },
};

/* Words are separated by one blank; two make an empty one. */
static int parse(const char *line)
{
	static char copy[512];
	char *rest = copy;
	int argc = 0;

	snprintf(copy, sizeof copy, "%s", line);
	given = defaults;
	memset(&err, 0, sizeof err);
	memset(words, 0, sizeof words);
	while (*line && rest) {
		assert_true(argc < WORDS_MAX);
		words[argc++] = strsep(&rest, " ");
	}
	return options_read(rows, others, argc, words, &err);
}

static void refused(const char *line, const char *text)
{
	char whole[600];

	assert_int_equal(parse(line), RC_CONFIG);
	snprintf(whole, sizeof whole, "%s; %s", err.text, err.next);
	if (!strstr(whole, text))
		fail_msg("\"%s\": \"%s\" does not hold \"%s\"", line, whole, text);
}

static void test_forms(void **)
{
	assert_int_equal(parse(""), 0);
	assert_memory_equal(&given, &defaults, sizeof given);
	assert_int_equal(
		parse("-jal5 --timeout=1.5 -d a -db --device c --name= --no-color --type ea"), 0);
	assert_string_equal(given.type, "ea");
	assert_true(given.json && given.all);
	assert_int_equal(given.last, 5);
	assert_int_equal(given.timeout_ms, 1500);
	assert_int_equal(given.devices_count, 3);
	assert_string_equal(given.devices[1], "b");
	assert_string_equal(given.name, "");
	assert_int_equal(given.colour, NEVER);
	/* The last one counts; a value may look like an option; a beginning is enough. */
	assert_int_equal(parse("--no-color --colo always --name --json -t 250ms --int 1s"), 0);
	assert_int_equal(given.colour, 0);
	assert_string_equal(given.name, "--json");
	assert_false(given.json);
	assert_int_equal(given.timeout_ms, 250);
	assert_int_equal(given.interval_ms, 1000);
	assert_int_equal(parse("--interval 300"), 0);
	assert_int_equal(given.interval_ms, 300);
}

static void test_words_left(void **)
{
	assert_int_equal(parse("one -j - two --last 3 -- -a -- x"), 6);
	assert_string_equal(words[0], "one");
	assert_string_equal(words[1], "-");
	assert_string_equal(words[2], "two");
	assert_string_equal(words[3], "-a");
	assert_string_equal(words[4], "--");
	assert_string_equal(words[5], "x");
	assert_null(words[6]);
	assert_true(given.json && !given.all && given.last == 3);
}

static void test_refused(void **)
{
	refused("--jsn", "unknown option --jsn; did you mean --json?");
	refused("--secret=hunter2", "unknown option --secret; ");
	assert_null(strstr(err.text, "hunter2"));
	refused("-x", "unknown option -x");
	refused("-jx", "unknown option -x");
	refused("-xj", "unknown option -x");
}

static void test_values_refused(void **)
{
	refused("--all=yes", "--all takes no value");
	refused("-jl", "option -l needs a value");
	refused("--last", "option --last needs a value");
	refused("--last=", "option --last needs a value");
	refused("-l 0", "--last 0: expected a whole number from 1 to 99");
	refused("-l 100", "from 1 to 99");
	refused("-l +5", "from 1 to 99");
	refused("-l 5x", "from 1 to 99");
	refused("-l 99999999999999999999", "from 1 to 99");
	refused("-t 0", "--timeout 0: expected seconds, above 0 and up to 9");
	refused("-t 1h", "expected seconds");
	refused("-t 1e3", "expected seconds");
	refused("-t 9.001", "expected seconds");
	refused("-t 0.5ms", "expected seconds");
	refused("-t 99999999999999999999s", "expected seconds");
	refused("--interval 19", "expected a time from 20 ms to 5000 ms");
	refused("--interval 1.5", "expected a time");
	refused("--color blue", "--color blue: expected always, never or auto");
	refused("--color alway", "expected always");
	refused("--color always|never", "expected always");
	refused("--type w", "--type w: expected we or ea");
	refused("--type=", "expected we or ea");
	refused("-da -db -dc -dd", "--device: more than 3");
	refused("--for-real", "--for-real has no meaning here");
	refused("-r", "--for-real has no meaning here");
}

static void test_span(void **)
{
	char *with[] = { "-jt", "5" }, *without[] = { "-t5", "x" }, *name[] = { "--name", "x" };
	char *unknown[] = { "-xt", "5" }, *equals[] = { "--name=x", "y" };

	assert_int_equal(options_span(rows, 2, with), 2);
	assert_int_equal(options_span(rows, 1, with), 1);
	assert_int_equal(options_span(rows, 2, without), 1);
	assert_int_equal(options_span(rows, 2, name), 2);
	assert_int_equal(options_span(rows, 2, equals), 1);
	assert_int_equal(options_span(rows, 2, unknown), 1);
}

static void test_open(void **)
{
	char *open[] = { "word", "-xjt" }, *name[] = { "-a", "--name" }, *ended[] = { "--", "-t" };
	char *given_already[] = { "-t", "5" }, *no_value[] = { "-a", "--all=x" };

	assert_string_equal(options_open(rows, 2, open)->name, "timeout");
	assert_string_equal(options_open(rows, 2, name)->name, "name");
	assert_null(options_open(rows, 2, ended));
	assert_null(options_open(rows, 2, given_already));
	assert_null(options_open(rows, 2, no_value));
}

static void test_help(void **)
{
	static const struct option_row one[] = {
		{ "interval", 0, "MS",
		  "aaaaaaaaa bbbbbbbbb ccccccccc ddddddddd eeeeeeeee fffffffff "
		  "ggggggggg hhhhhhhhh",
		  .ms = &given.interval_ms, .most = 999 },
		{ 0 },
	};
	char help[2048], small[40];

	given = defaults;
	options_help(rows, help, sizeof help);
	assert_non_null(strstr(help, "  -a, --all                every one\n"));
	assert_non_null(strstr(help, "  -l, --last N             the last (7)\n"));
	assert_non_null(strstr(help, "      --color WHEN         colours (auto)\n"));
	options_help(one, help, sizeof help);
	assert_string_equal(help,
			    "  --interval MS            aaaaaaaaa bbbbbbbbb ccccccccc ddddddddd "
			    "eeeeeeeee fffffffff ggggggggg\n"
			    "                           hhhhhhhhh (250 ms)\n");
	options_help(rows, small, sizeof small);
	assert_true(strlen(small) < sizeof small);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_forms),	cmocka_unit_test(test_words_left),
		cmocka_unit_test(test_refused), cmocka_unit_test(test_values_refused),
		cmocka_unit_test(test_span),	cmocka_unit_test(test_open),
		cmocka_unit_test(test_help),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
