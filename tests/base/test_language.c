/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_language.c - what the code expects of its compiler beyond the standard; see LANGUAGE in the Makefile.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

struct record {
	char kind;
	union {
		char first;
		uint64_t longer[4];
	};
};

[[gnu::noinline]] static void stack_soil(void)
{
	volatile uint8_t bytes[1024];

	for (size_t i = 0; i < sizeof bytes; i++)
		bytes[i] = 0xff;
}

[[gnu::noinline]] static void record_check(void)
{
	static const uint8_t zeros[sizeof(struct record)];
	const struct record record = { .kind = 0, .first = 0 };

	assert_memory_equal(&record, zeros, sizeof zeros);
}

/* Else two equal addresses would differ, and a message would carry bytes of the stack. */
static void an_initializer_clears_unions_and_padding(void **)
{
	stack_soil();
	record_check();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_initializer_clears_unions_and_padding),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
