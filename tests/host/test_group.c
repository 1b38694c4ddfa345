/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: host base
 *
 * test_group.c - a closed control group proves that nothing runs in it, and that nothing will (S11).
 */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "host/file.h"
#include "host/group.h"

static char name[GROUP_NAME_BYTES];
static pid_t child;

/* A group, and a process that is not in it yet. */
static void begin(void)
{
	struct err err = { 0 };

	if (group_begin(&err))
		skip();
	assert_int_equal(group_make(name, &err), 0);
	child = fork();
	assert_true(child >= 0);
	if (child == 0) {
		pause();
		_exit(0);
	}
}

static int end(void **state)
{
	(void)state;
	if (child > 0) {
		kill(child, SIGKILL);
		waitpid(child, NULL, 0);
		group_remove(name);
	}
	child = 0;
	return 0;
}

static void a_group_with_a_process_does_not_close(void **state)
{
	(void)state;
	begin();
	assert_int_equal(group_enter(name, child), 0);
	assert_false(group_close(name));
}

/* A look at its list of processes would miss one that is just arriving. */
static void nothing_enters_a_closed_group(void **state)
{
	(void)state;
	begin();
	assert_true(group_close(name));
	assert_int_not_equal(group_enter(name, child), 0);
}

/* It would keep the group of version 2, which nothing names after the removal. */
static void who_was_refused_is_in_no_new_group(void **state)
{
	char path[32], groups[8192];

	(void)state;
	begin();
	assert_true(group_close(name));
	assert_int_not_equal(group_enter(name, child), 0);
	snprintf(path, sizeof path, "/proc/%d/cgroup", (int)child);
	assert_true(file_read(path, groups, sizeof groups) > 0);
	assert_null(strstr(groups, name));
}

/* S1 */
static void a_group_that_cannot_be_read_does_not_look_empty(void **state)
{
	struct rlimit limit;
	int looks_empty;

	(void)state;
	begin();
	assert_true(group_looks_empty(name));
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
	setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 0, limit.rlim_max });
	looks_empty = group_looks_empty(name);
	setrlimit(RLIMIT_NOFILE, &limit);
	assert_false(looks_empty);
	assert_true(group_close(name));
	assert_true(group_looks_empty(name));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(a_group_with_a_process_does_not_close, end),
		cmocka_unit_test_teardown(nothing_enters_a_closed_group, end),
		cmocka_unit_test_teardown(who_was_refused_is_in_no_new_group, end),
		cmocka_unit_test_teardown(a_group_that_cannot_be_read_does_not_look_empty, end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
