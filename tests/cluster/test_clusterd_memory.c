/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: clusterclient cluster/daemon/memory_io.c
 *
 * test_clusterd_memory.c - what clusterd remembers when its cluster is deleted.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "cluster/daemon/memory_io.h"

static void an_ejection_outlasts_the_cluster(void **state)
{
	(void)state;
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

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(an_ejection_outlasts_the_cluster) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
