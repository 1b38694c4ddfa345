/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: keeperclient failover/keeper/memory_io.c failover/keeper/keeper_core.c failover/keeper/keeper_core_run.c failover/keeper/keeper_core_halt.c failover/keeper/keeper_core_time.c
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

#include "failover/keeper/keeper.h"

const struct field known_fields[] = { { 0 } };

void keeper_say(const char *fmt, ...)
{
	fail_msg("%s", fmt);
}

static void every_flag_of_an_item_is_handed_on(void **)
{
	static const struct package package = { .name = "db" };
	static struct memory former, next;
	const size_t from = offsetof(struct keep_item, is_cancelled);
	const size_t bytes = offsetof(struct keep_item, restarts) - from;
	char folder[] = "/tmp/holdfast-test-XXXXXX", path[PATH_MAX];
	struct err err;
	int is_known;

	assert_non_null(mkdtemp(folder));
	setenv("HOLDFAST_PACKAGES_DIR", folder, 1);
	mkdir(keeper_path(path, "db", ""), 0700);
	former.core.package = next.core.package = &package;
	assert_int_equal(group_name_new(former.group, &err), 0);
	memset((char *)former.core.items + from, 1, bytes);
	/* All of it, but for any padding at its end. */
	static_assert(sizeof former.core.run - offsetof(struct keep_run, is_halt_spared) <= 8,
		      "its last member");
	memset(&former.core.run, 'x', offsetof(struct keep_run, is_halt_spared) + sizeof(int));
	former.core.run.why[KEEP_TEXT_BYTES - 1] = former.core.run.halt_why[KEEP_TEXT_BYTES - 1] =
		'\0';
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
	const struct CMUnitTest tests[] = { cmocka_unit_test(every_flag_of_an_item_is_handed_on) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
