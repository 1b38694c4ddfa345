/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_secret.c - secrets are found by their form, and nothing else is masked.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/secret.h"

static void secrets_are_masked_by_their_form(void **)
{
	static const struct {
		const char *source, *text, *masked; /* source nullptr: the text itself */
	} cases[] = {
		{ "user=bob,password=abc,ro", "bob: abc refused", "bob: *** refused" },
		{ "pass=abc,secret=bcd", "abcd", "****" },
		{ "--api-key='a b' -v", "key a b", "key ***" },
		{ "password=\"a,b", "a,b", "***" },
		{ nullptr, "pg://bob:a:b@c@db/x failed", "pg://bob:*****@db/x failed" },
		{ nullptr, "PGPASSWORD=abc psql", "PGPASSWORD=*** psql" },
		{ nullptr, "http://db:80/a@b ssh://bob@db", "http://db:80/a@b ssh://bob@db" },
		{ nullptr, "password_file=/a port=5 password= x",
		  "password_file=/a port=5 password= x" },
		{ nullptr, "=a ://", "=a ://" },
	};

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		const char *text = cases[i].text;
		char copy[64] = "";

		memcpy(copy, text, strlen(text) + 1);
		secret_mask_from(copy, text, strlen(text), cases[i].source ?: text);
		assert_string_equal(copy, cases[i].masked);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(secrets_are_masked_by_their_form) };

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
