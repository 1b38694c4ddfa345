/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: host base
 *
 * test_group.c - a closed control group proves that nothing runs in it, and that nothing will (S11).
 */
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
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

static int end(void **)
{
	if (child > 0) {
		kill(child, SIGKILL);
		waitpid(child, NULL, 0);
		group_remove(name);
	}
	child = 0;
	return 0;
}

static void a_group_with_a_process_does_not_close(void **)
{
	begin();
	assert_int_equal(group_enter(name, child), 0);
	assert_false(group_close(name));
}

/* The group as a container sees it, which mounts the hierarchy itself. */
static int folder_open(void)
{
	const int context = fsopen("cgroup", 0);
	char path[GROUP_NAME_BYTES + 8];

	fsconfig(context, FSCONFIG_SET_FLAG, "none", NULL, 0);
	fsconfig(context, FSCONFIG_SET_STRING, "name", "holdfast", 0);
	fsconfig(context, FSCONFIG_CMD_CREATE, NULL, NULL, 0);
	snprintf(path, sizeof path, "%s/all", name);
	return openat(fsmount(context, 0, 0), path, O_RDONLY | O_DIRECTORY);
}

static void the_groups_of_a_container_are_part_of_it(void **)
{
	static const char *const folders[] = { "empty", "a", "a/.b" };
	int all, status, is_seen, is_closed;
	pid_t inner;

	begin();
	all = folder_open();
	for (int i = 0; i < 3; i++)
		assert_int_equal(mkdirat(all, folders[i], 0700), 0);
	inner = fork();
	if (inner == 0)
		_exit(pause());
	dprintf(openat(all, "a/.b/cgroup.procs", O_WRONLY), "%d", (int)inner);
	is_seen = !group_looks_empty(name) && !group_close(name);
	group_signal(name, SIGUSR1);
	kill(inner, SIGTERM);
	waitpid(inner, &status, 0);
	is_closed = group_close(name);
	for (int i = 3; i-- > 0;)
		unlinkat(all, folders[i], AT_REMOVEDIR);
	assert_true(is_seen && is_closed);
	assert_int_equal(WTERMSIG(status), SIGUSR1);
}

/* A look at its list of processes would miss one that is just arriving. */
static void nothing_enters_a_closed_group(void **)
{
	begin();
	assert_true(group_close(name));
	assert_int_not_equal(group_enter(name, child), 0);
}

/* It would keep the group of version 2, which nothing names after the removal. */
static void who_was_refused_is_in_no_new_group(void **)
{
	char path[32], groups[8192];

	begin();
	assert_true(group_close(name));
	assert_int_not_equal(group_enter(name, child), 0);
	snprintf(path, sizeof path, "/proc/%d/cgroup", (int)child);
	assert_true(file_read(path, groups, sizeof groups) > 0);
	assert_null(strstr(groups, name));
}

/* S1 */
static void a_group_that_cannot_be_read_does_not_look_empty(void **)
{
	struct rlimit limit;
	enum group_left left;
	int looks_empty;

	begin();
	assert_true(group_looks_empty(name));
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
	setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 0, limit.rlim_max });
	looks_empty = group_looks_empty(name);
	left = group_kill(name);
	setrlimit(RLIMIT_NOFILE, &limit);
	assert_false(looks_empty);
	assert_int_equal(left, GROUP_RUNNING);
	assert_true(group_close(name));
	assert_true(group_looks_empty(name));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(a_group_with_a_process_does_not_close, end),
		cmocka_unit_test_teardown(the_groups_of_a_container_are_part_of_it, end),
		cmocka_unit_test_teardown(nothing_enters_a_closed_group, end),
		cmocka_unit_test_teardown(who_was_refused_is_in_no_new_group, end),
		cmocka_unit_test_teardown(a_group_that_cannot_be_read_does_not_look_empty, end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
