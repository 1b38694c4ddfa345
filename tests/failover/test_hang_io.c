/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_hang_io.c - what packaged does, ping by ping, to a keeper that hangs.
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

struct packaged packaged;

static struct local db = { .has_keeper = 1, .report.is_alive = 1 };
static int pings, ends, reads_pings;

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

int keeper_ping(const char *)
{
	return reads_pings;
}

void keeper_end(const char *)
{
	ends++;
}

static void ping(int count, bool is_read)
{
	pings = count;
	reads_pings = is_read;
	hangs_settle();
}

static void each_third_unread_ping_in_a_row_kills_the_keeper(void **)
{
	static struct package package;

	packaged.world.packages[0] = &package;
	ping(2, false);
	ping(1, true);
	ping(2, false);
	assert_int_equal(ends, 0);
	ping(1, false);
	assert_int_equal(ends, 1);
	ping(3, false);
	assert_int_equal(ends, 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_third_unread_ping_in_a_row_kills_the_keeper),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
