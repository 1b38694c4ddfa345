/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: failover/daemon/mirror_io.c keeperclient failover clusterclient host base pkg:jansson pkg:libsodium
 *
 * test_mirror_io.c - packaged plans only with a table that it has read whole. The test is its clusterd.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/client/clusterd_client_io.h"
#include "failover/daemon/packaged.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"

struct packaged packaged;

static rpc_done *page_comes;

int rpc_link_ask(struct rpc_link *link, const char *op, json_t *fields, rpc_done *done,
		 void *context, struct err *err)
{
	json_decref(fields);
	page_comes = done;
	return 0;
}

int clusterd_file_load(struct cluster_file *file, struct err *err)
{
	file->self = 1;
	return 0;
}

void *allocated(void *memory)
{
	return memory;
}
int is_due(mono_t when)
{
	return 1;
}
void drop_ins_outdate(void)
{
}
void spares_outdate(void)
{
}
struct local *machine_local(const char *name)
{
	return NULL;
}
const char *node_name(unsigned node)
{
	return "a";
}
void packaged_tell(enum daemon_weight weight, json_t *fields, const char *fmt, ...)
{
	fail();
}

static void page_tell(int after, int last, int version)
{
	json_t *answer = json_pack("{s:{s:i, s:b}, s:i, s:i, s:s}", "facts", "version", version,
				   "quorate", 1, "after", after, "last", last, "entries", "");

	mirror_settle();
	page_comes(NULL, answer, NULL);
	json_decref(answer);
}

/* S5: the rest may say that a package runs elsewhere. */
static void a_part_of_the_table_is_not_current(void **state)
{
	page_tell(0, 3, 3);
	assert_true(packaged.is_current);
	page_tell(3, 5, 9);
	assert_true(!packaged.is_current && packaged.version == 3);
	page_tell(5, 9, 9);
	assert_true(packaged.is_current && packaged.version == 9);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(a_part_of_the_table_is_not_current) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
