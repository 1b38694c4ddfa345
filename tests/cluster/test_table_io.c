/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: cluster clusterclient quorum host base pkg:jansson pkg:libsodium cluster/daemon/table_io.c
 *
 * test_table_io.c - when clusterd vouches that a reader of the table has missed nothing (S1).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/daemon/clusterd.h"
#include "cluster/daemon/memory_io.h"
#include "host/clock.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"

enum { NODES = 5, EPOCH = 7 };

extern const struct clusterd_part table_part;

static struct memory memory;
static struct view view;
static struct clusterd it = { .memory = &memory, .view = &view, .self = 1 };
static int is_ok;

/* ---- stand-ins ---- */

void rpc_call_ok(struct rpc_call *call, json_t *fields)
{
	is_ok = 1;
	json_decref(fields);
}

void rpc_call_fail(struct rpc_call *call, const struct err *err)
{
	is_ok = 0;
}
void clusterd_alarm(struct clusterd *daemon, const char *what, const struct err *err)
{
}
int clusterd_ask(struct clusterd *daemon, const char *op, json_t *fields, rpc_done *done,
		 void *context, struct err *err)
{
	return RC_STATE;
}
void clusterd_call_keep(struct rpc_call **slot, struct rpc_call *call)
{
}
void clusterd_call_end(struct rpc_call **slot, json_t *fields, const struct err *err)
{
}
int clusterd_coordinates(const struct clusterd *daemon)
{
	return 0;
}
int clusterd_is_paused(const struct clusterd *daemon, unsigned node)
{
	return 0;
}
json_t *clusterd_missed(const struct clusterd *daemon)
{
	return NULL;
}
nodes_t clusterd_newcomers(const struct clusterd *daemon)
{
	return 0;
}
json_t *clusterd_unreached(void)
{
	return NULL;
}
int log_failed(int rc, struct err *err)
{
	return rc;
}
int log_get(const struct clusterd *daemon, uint32_t key, struct log_entry *entry)
{
	return 0;
}
int log_put(struct clusterd *daemon, uint32_t key, const void *value, size_t bytes,
	    void (*done)(void *context, int rc), void *context)
{
	return RC_STATE;
}
struct clusterd_proof proof_of(const struct clusterd *daemon, unsigned node)
{
	return (struct clusterd_proof){ 0 };
}

/* ---- tests ---- */

static int vouches(void)
{
	json_t *request = json_pack("{s:i, s:i}", "epoch", EPOCH, "version", 0);
	struct rpc_call call = { .request = request };
	const struct clusterd_op *op = table_part.ops;

	while (strcmp(op->name, "table-check") != 0)
		op++;
	op->run(&it, &call);
	json_decref(request);
	return is_ok;
}

/* Five members, of which this one hears two others. */
static int setup(void **state)
{
	view = (struct view){ .epoch = EPOCH,
			      .members = (1 << NODES) - 1,
			      .replicas = (1 << NODES) - 1 };
	for (unsigned n = 1; n <= NODES; n++) {
		view.settings.votes[n] = 1;
		it.node.channels[n].best = n <= 3 ? CHANNEL_UP : CHANNEL_DOWN;
	}
	it.lease = (struct clusterd_lease){ .since = 1, .until = MONO_NEVER };
	return !vouches();
}

static void a_minority_may_have_been_dropped(void **state)
{
	it.node.channels[3].best = CHANNEL_DOWN;
	assert_false(vouches());
}

static void a_channel_that_misses_heartbeats_does_not_count(void **state)
{
	it.node.channels[3].best = CHANNEL_DEGRADED;
	assert_false(vouches());
}

static void it_takes_a_lease(void **state)
{
	it.lease.until = clock_now();
	assert_false(vouches());
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_minority_may_have_been_dropped, setup),
		cmocka_unit_test_setup(a_channel_that_misses_heartbeats_does_not_count, setup),
		cmocka_unit_test_setup(it_takes_a_lease, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
