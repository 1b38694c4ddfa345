/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: host base
 *
 * test_group_named.c - a kernel that was booted with cgroup_no_v1=named.
 *
 * The model is cgroup1_parse_param() of kernel/cgroup/cgroup-v1.c: only the option "name" fails.
 */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/mount.h>

#include <cmocka.h>

#include "host/group.h"

int fsopen(const char *, unsigned)
{
	return open("/dev/null", O_RDONLY | O_CLOEXEC);
}

int fsconfig(int, unsigned, const char *key, const void *, int)
{
	errno = ENOENT;
	return key && strcmp(key, "name") == 0 ? -1 : 0;
}

static void the_error_names_the_boot_option(void **)
{
	struct err err;

	assert_int_equal(group_begin(&err), RC_UNSUPPORTED);
	assert_non_null(strstr(err.text, "cgroup_no_v1=named"));
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(the_error_names_the_boot_option) };

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
