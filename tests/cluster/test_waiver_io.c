/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: base pkg:jansson pkg:libuv cluster/daemon/waiver_io.c lockd/client/lockd_client_io.c
 *
 * test_waiver_io.c - what clusterd tells its lockd of another member's waiver (S5).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/daemon/clusterd.h"
#include "host/clock.h"
#include "host/json.h"

extern const struct clusterd_part waiver_part;

static mono_t now;
static json_t *awaited, *told;
static rpc_done *peer_answers;
static void *question;

mono_t clock_now(void)
{
	return now;
}

json_t *clusterd_awaited(void)
{
	return awaited;
}

const char *clusterd_name(const struct clusterd *, unsigned)
{
	return "b";
}

void clusterd_call_pass(struct rpc_call *, struct rpc_link *, json_t *)
{
	fail();
}

int clusterd_ask(struct clusterd *, const char *, json_t *fields, rpc_done *done, void *context,
		 struct err *)
{
	json_decref(fields);
	peer_answers = done;
	question = context;
	return 0;
}

int rpc_link_ask(struct rpc_link *, const char *op, json_t *fields, rpc_done *, void *,
		 struct err *)
{
	assert_string_equal(op, "waived");
	told = fields;
	return 0;
}

/* The member may have claimed the lock anew while its answer was on the way. */
static void waiver_is_as_old_as_its_question(void **)
{
	static struct view view;
	static struct clusterd daemon = { .view = &view };
	const mono_t asked_at = mono_add_ms(now, 5000);
	json_t *answer = json_pack("{s:[s]}", "names", "db");

	view.members = node_bit(2);
	awaited = json_pack("{s:i}", "db", 2);
	now = asked_at;
	waiver_part.tick(&daemon, now);
	now = mono_add_ms(now, 9000);
	peer_answers(question, answer, NULL);
	assert_int_equal(member_number(told, "asked_ns"), asked_at.ns);
	json_decref(answer);
	json_decref(awaited);
	json_decref(told);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(waiver_is_as_old_as_its_question) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
