/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: quorum pkg:jansson cluster/stores/disk_store_io.c lockd/client/lockd_client_io.c
 *
 * test_disk_store_io.c - what one lockd has told of a lock disk does not hold for the next (S12).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/daemon/clusterd.h"

extern const struct clusterd_part disk_store_part;

static struct {
	struct rpc_link *link;
	rpc_done *done; /* NULL: no question is open */
	void *context;
} asked;

int rpc_link_ask(struct rpc_link *link, const char *op, json_t *, rpc_done *done, void *context,
		 struct err *)
{
	assert_string_equal(op, "stores");
	asked.link = link;
	asked.done = done;
	asked.context = context;
	return 0;
}

void node_arbiter_done(struct clusterd *, uint64_t, int, const struct paxos_block *)
{
	fail();
}

const char *clusterd_list(const struct clusterd *, nodes_t, struct clusterd_list *)
{
	return "b";
}

/* NULL: it has not opened the disk. */
static void lockd_tells(const char *identity)
{
	json_t *answer = json_pack("{s:{s:s*}}", "stores", "/disk", identity);

	assert_non_null(asked.done);
	asked.done(asked.context, answer, NULL);
	asked.done = NULL;
	json_decref(answer);
}

static void disk_is_in_doubt_until_the_next_lockd_names_it(void **)
{
	static const struct cluster_arbiter disk = { .kind = CLUSTER_DISK };
	static struct cluster_conf conf = { .disks_count = 1, .nodes[1].disks[0] = "/disk" };
	static struct clusterd daemon = { .conf = &conf, .self = 1, .arbiters_count = 1 };
	struct clusterd_arbiter *arbiter = &daemon.arbiters[0];
	struct err err = { 0 };

	arbiter->conf = &disk;
	assert_int_equal(disk_store_part.begin(&daemon, &err), 0);
	lockd_tells("77");
	assert_false(arbiter->is_in_doubt);
	asked.link->ended(NULL, &err);
	assert_true(arbiter->is_in_doubt);
	disk_store_part.tick(&daemon, MONO_NEVER);
	lockd_tells(NULL);
	assert_true(arbiter->is_in_doubt);
	disk_store_part.tick(&daemon, MONO_NEVER);
	lockd_tells("78");
	assert_false(arbiter->is_in_doubt);
	assert_int_equal(arbiter->identity, 0x78);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(disk_is_in_doubt_until_the_next_lockd_names_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
