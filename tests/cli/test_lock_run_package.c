/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: keeperclient failover host pkg:jansson cli/lock/lock_run_package.c cli/common/members.c
 *
 * test_lock_run_package.c - by which answers a command may begin under the lock of a package. a is a member, and b is none.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <string.h>
#include <cmocka.h>

#include "cli/lock/lock_run.h"
#include "cluster/client/clusterd_client_io.h"
#include "failover/state_wire.h"

const struct rpc_daemon clusterd_daemon;

static const char *by_hand;
static enum copy_state copy;
static int packaged_rc, has_leftovers, is_locked;

json_t *clusterd_ask_each(const json_t *, const char *, int64_t, json_t *)
{
	return json_loads(by_hand, 0, NULL);
}

int rpc_client_ask(const struct rpc_daemon *, const char *op, json_t *fields, int64_t,
		   json_t **answer, struct err *err)
{
	json_decref(fields);
	if (strcmp(op, "status") == 0)
		*answer = json_pack("{s:[s], s:[{s:s}, {s:s}]}", "members", "a", "nodes", "name",
				    "a", "name", "b");
	else if (packaged_rc)
		return err_set(err, packaged_rc, NULL, "no");
	else
		*answer = json_pack("{s:[{s:s, s:b, s:[{s:s, s:b}]}]}", "packages", "name", "db",
				    "locked", is_locked, "nodes", "state", copy_state_word(copy),
				    "leftovers", has_leftovers);
	return 0;
}

static int check(void)
{
	struct err err;

	return lock_run_package_check("db", 1, &err);
}

static int begin(void **)
{
	by_hand = "{\"a\":{}}";
	copy = COPY_HALTED;
	packaged_rc = has_leftovers = 0;
	is_locked = 1;
	return check();
}

static void each_member_must_answer_and_any_node_may_object(void **)
{
	by_hand = "{\"b\":{}}";
	assert_int_equal(check(), RC_UNREACHABLE);
	by_hand = "{\"a\":{\"claimed\":true}}";
	assert_int_equal(check(), RC_BUSY);
	by_hand = "{\"a\":{},\"b\":{\"names\":[\"db\"]}}";
	assert_int_equal(check(), RC_BUSY);
	by_hand = "{\"a\":{\"names\":[\"web\"]}}";
	assert_int_equal(check(), 0);
}

static void packaged_must_answer(void **)
{
	packaged_rc = RC_UNREACHABLE;
	assert_int_equal(check(), RC_UNREACHABLE);
	packaged_rc = RC_CONFIG;
	assert_int_equal(check(), 0);
}

static void a_copy_counts_if_it_should_have_the_lock(void **)
{
	copy = COPY_LOST;
	assert_int_equal(check(), RC_BUSY);
	copy = COPY_DETACHED;
	assert_int_equal(check(), RC_BUSY);
	copy = COPY_HALTED;
	has_leftovers = 1;
	assert_int_equal(check(), RC_BUSY);
	is_locked = 0;
	assert_int_equal(check(), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(each_member_must_answer_and_any_node_may_object, begin),
		cmocka_unit_test_setup(packaged_must_answer, begin),
		cmocka_unit_test_setup(a_copy_counts_if_it_should_have_the_lock, begin),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
