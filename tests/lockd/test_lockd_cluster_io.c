/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: lockd
 *
 * test_lockd_cluster_io.c - what lockd takes from a new cluster file while it cannot restart (S5).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "host/cluster_file.h"
#include "host/file.h"
#include "lockd/daemon/lockd_cluster_io.h"
#include "lockd/daemon/lockd_parts.h"
#include "lockd/locks/lock_io.h"

#define WITH(line)                                                                                 \
	"CLUSTER_NAME c\nCLUSTER_LOCK_LUN /dev/lock\n" line "\n"                                   \
	"NODE_NAME a\nHEARTBEAT_IP 127.0.0.1\nNODE_NAME b\nHEARTBEAT_IP 127.0.0.2\n"
#define WITH_DRAIN(time) WITH("IO_DRAIN_TIME " time)

static char folder[] = "/tmp/holdfast-test-XXXXXX";

/* Without its key it does not restart. */
static struct lockd lockd = {
	.options = { .key_file = "/nonexistent", .socket = "", .state_dir = "", .run_dir = "" },
};

static void file_put(const char *name, const char *text)
{
	char path[PATH_MAX];

	assert_int_equal(file_replace(cluster_file_path(path, name), text, strlen(text)), 0);
}

static uint32_t drain_ms_after(const char *text)
{
	file_put(CLUSTER_FILE_APPLIED, text);
	assert_true(lockd_cluster_file_is_new());
	lockd_cluster_part.lease(&lockd, (mono_t){ 0 }, MONO_NEVER);
	assert_false(lockd_cluster_file_is_new());
	assert_false(lockd.is_restarting);
	return lockd.options.drain_ms;
}

static void only_a_longer_drain_counts_before_the_restart(void **)
{
	struct err err;

	file_put(CLUSTER_FILE_NAME, "a");
	file_put(CLUSTER_FILE_APPLIED, WITH_DRAIN("5s"));
	if (lockd_cluster_read(&lockd.options, &err))
		fail_msg("%s", err.text);
	assert_int_equal(drain_ms_after(WITH_DRAIN("3s")), 5000);
	assert_int_equal(drain_ms_after(WITH_DRAIN("20s")), 20000);
	assert_true(lockd.options.has_drain);
	drain_ms_after(WITH(""));
	assert_false(lockd.options.has_drain);
	drain_ms_after(WITH_DRAIN("500ms"));
	assert_true(lockd.options.has_drain);
}

static void a_drain_that_equals_the_default_still_counts_as_set(void **)
{
	char *argv[] = {
		"lockd", "--disk", "/dev/lock", "--node", "1", "--drain", "2000", nullptr
	};
	char *without[] = { "lockd", "--disk", "/dev/lock", "--node", "1", nullptr };
	struct lockd_options options;
	struct err err;

	assert_int_equal(lockd_options_parse(&options, 7, argv, &err), 0);
	assert_true(options.has_drain);
	assert_int_equal(lockd_options_parse(&options, 5, without, &err), 0);
	assert_false(options.has_drain);
	assert_int_equal(options.drain_ms, 2000);
}

static int begin(void **)
{
	static struct lockd_locks locks;
	struct err err;

	if (!mkdtemp(folder) || setenv("HOLDFAST_STATE_DIR", folder, 1) ||
	    uv_loop_init(&lockd.loop))
		return -1;
	*lockd_data(&lockd, &lockd_lock_part) = &locks;
	return lockd_cluster_part.begin(&lockd, &err);
}

/* cmocka calls it after a failed begin too, so it must not fall back on the real folder. */
static int end(void **)
{
	struct err err;

	if (setenv("HOLDFAST_STATE_DIR", folder, 1))
		return -1;
	lockd_cluster_part.end(&lockd);
	uv_run(&lockd.loop, UV_RUN_DEFAULT);
	return cluster_file_remove(&err) || rmdir(folder) || uv_loop_close(&lockd.loop);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_longer_drain_counts_before_the_restart),
		cmocka_unit_test(a_drain_that_equals_the_default_still_counts_as_set),
	};

	return cmocka_run_group_tests(tests, begin, end);
}
