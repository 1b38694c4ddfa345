/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: clusterclient cluster/daemon/memory_io.c
 *
 * test_clusterd_memory.c - what clusterd remembers when its cluster is deleted, and what others read of it.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "cluster/daemon/memory_io.h"
#include "host/clock.h"
#include "host/cluster_memory.h"
#include "host/file.h"

static void an_ejection_outlasts_the_cluster(void **)
{
	for (int is_ejected = 0; is_ejected <= 1; is_ejected++) {
		static struct memory memory;
		char path[] = "/tmp/holdfast-test-XXXXXX.memory", socket[sizeof path] = "";
		const int fd = mkstemps(path, sizeof ".memory" - 1);

		assert_true(fd >= 0);
		close(fd);
		memcpy(socket, path, sizeof path - sizeof ".memory");
		memory = (struct memory){ .member_since = 5, .is_ejected = is_ejected };
		memory_remove(&memory, socket);
		assert_int_equal(unlink(path) == 0, is_ejected);
		assert_int_equal(memory.is_ejected, is_ejected);
		assert_int_equal(memory.member_since, 0);
	}
}

/* Returns the first letter of the name of the cluster. */
static char cluster_in_force(void)
{
	static struct cluster_file file;
	struct err err;

	return clusterd_file_load(&file, &err) ? '-' : file.conf.name[0];
}

/* S5, S12 */
static void its_cluster_file_counts_in_this_boot_while_anything_may_rest_on_the_lease(void **state)
{
#define NODES                                                                                      \
	"\nNODE_NAME a\nHEARTBEAT_IP 10.0.0.1\nNODE_NAME b\nHEARTBEAT_IP 10.0.0.2\nNODE_NAME "     \
	"c\nHEARTBEAT_IP 10.0.0.3\n"
	static const char kept[] = "CLUSTER_NAME kept" NODES, other[] = "CLUSTER_NAME disk" NODES;
	static const char *const files[] = { CLUSTER_FILE_NAME, CLUSTER_FILE_LOCK,
					     "socket.memory" };
	char folder[] = "/tmp/holdfast-test-XXXXXX", socket[PATH_MAX], path[PATH_MAX];
	struct memory *memory;
	struct err err;

	(void)state;
	assert_non_null(mkdtemp(folder));
	setenv("HOLDFAST_STATE_DIR", folder, 1);
	setenv(CLUSTERD_SOCKET_VARIABLE, cluster_file_path(socket, "socket"), 1);
	file_replace(cluster_file_path(path, CLUSTER_FILE_NAME), "a\n", 2);
	file_replace(cluster_file_path(path, CLUSTER_FILE_APPLIED), other, sizeof other - 1);
	assert_int_equal(memory_open(&memory, socket, &err), 0);
	memory_text_set(memory, kept, sizeof kept - 1);
	assert_int_equal(cluster_in_force(), 'd');
	memory->lease.stop_by = MONO_NEVER;
	assert_int_equal(cluster_in_force(), 'k');
	unlink(path);
	assert_int_equal(cluster_in_force(), '-');
	memory->lease.until = mono_add_ms(clock_now(), 3600000);
	assert_int_equal(cluster_in_force(), 'k');
	memory->boot[0] ^= 1;
	assert_int_equal(cluster_in_force(), '-');
	for (size_t i = 0; i < sizeof files / sizeof *files; i++)
		unlink(cluster_file_path(path, files[i]));
	assert_int_equal(rmdir(folder), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_ejection_outlasts_the_cluster),
		cmocka_unit_test(
			its_cluster_file_counts_in_this_boot_while_anything_may_rest_on_the_lease)
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
