/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: keeperclient failover/keeper/memory_io.c
 * LINK: failover/keeper/keeper_core.c failover/keeper/keeper_core_call.c
 * LINK: failover/keeper/keeper_core_start.c failover/keeper/keeper_core_run.c
 * LINK: failover/keeper/keeper_core_halt.c failover/keeper/keeper_core_time.c
 * LINK: failover/keeper/keeper_core_status.c failover/keeper/keeper_traits_wire.c
 *
 * test_memory_io.c - what one keeper hands to the next.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "failover/keeper/memory_io.h"
#include "failover/keeper/service_io.h"

int service_state_read(const struct package *, unsigned, struct service_state *)
{
	return RC_STATE;
}

/* Set all bytes between two members, which are flags. */
#define FLAGS_SET(object, first, last)                                                             \
	memset((char *)&(object) + offsetof(typeof(object), first), true,                          \
	       offsetof(typeof(object), last) - offsetof(typeof(object), first) + 1)

static void every_flag_is_handed_on(void **)
{
	static const struct package package = { .name = "db" };
	static struct memory former, next;
	char folder[] = "/tmp/holdfast-test-XXXXXX", path[PATH_MAX];
	struct err err;
	int is_known;

	assert_non_null(mkdtemp(folder));
	setenv("HOLDFAST_PACKAGES_DIR", folder, 1);
	mkdir(keeper_path(path, "db", ""), 0700);
	former.core.package = next.core.package = &package;
	assert_int_equal(group_name_new(former.group, &err), 0);
	FLAGS_SET(former.core.items[0], is_cancelled, has_daemon);
	FLAGS_SET(former.core.run, is_cycling, is_left);
	former.core.items[0].restarts = 7;
	former.core.items[0].window_ends = MONO_NEVER;
	strcpy(former.core.run.halt_why, "why");
	memory_save(&former);
	is_known = memory_load(&next, &err);
	keeper_forget("db", &(struct keeper_report){ 0 });
	rmdir(folder);
	assert_int_equal(is_known, 1);
	assert_memory_equal(&former.core.run, &next.core.run, sizeof next.core.run);
	assert_memory_equal(former.core.items, next.core.items, sizeof *next.core.items);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(every_flag_is_handed_on) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
