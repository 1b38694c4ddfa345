/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_hang_io.c - what packaged does, ping by ping, to a keeper that outlives SIGKILL.
 *
 * LINK: failover/daemon/hang_io.c host pkg:jansson
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "failover/client/folder_io.h"
#include "failover/daemon/packaged.h"
#include "host/fuse.h"

struct packaged packaged;

static struct local db = { .has_keeper = 1, .report.is_alive = 1 };
static int pings, stalled, ends, kills;

int is_due(mono_t)
{
	return pings-- > 0;
}

void packaged_tell(enum daemon_weight, json_t *fields, const char *, ...)
{
	json_decref(fields);
}

const char *node_name(unsigned)
{
	return "a";
}

struct local *machine_local(const char *)
{
	return &db;
}

void machine_files_look(const struct local *)
{
}

void machine_kill(struct local *local)
{
	kills += local == &db;
}

int keeper_ping(const char *)
{
	return 0;
}

void keeper_end(const char *)
{
	ends++;
}

int fuse_abort_waiting(void)
{
	const int count = stalled;

	stalled = 0;
	return count;
}

static void ping(int count, enum copy_state wanted, int stalls)
{
	pings = count;
	db.order.wanted = wanted;
	stalled = stalls;
	hangs_settle();
}

static void only_a_stop_that_a_second_hang_holds_up_kills_the_package(void **)
{
	static struct package package;

	packaged.world.packages[0] = &package;
	ping(3, COPY_HALTED, 1);
	assert_true(ends == 1 && stalled && !kills);
	ping(1, COPY_RUNNING, 1);
	assert_true(!stalled && !kills);
	ping(1, COPY_HALTED, 0);
	assert_int_equal(kills, 1);
	/* Each keeper dies in the end, and the next one hangs. */
	db.report.is_alive = 0;
	ping(1, COPY_HALTED, 0);
	db.report.is_alive = 1;
	ping(3, COPY_HALTED, 0);
	assert_int_equal(kills, 2);
	db.has_keeper = 0;
	ping(1, COPY_HALTED, 0);
	db.has_keeper = 1;
	ping(3, COPY_HALTED, 0);
	assert_int_equal(kills, 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_stop_that_a_second_hang_holds_up_kills_the_package),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
