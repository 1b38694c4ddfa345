/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_hand_io.c - what packaged on a makes of the answers of a halted node b, with the test in the place of the log.
 *
 * LINK: failover/daemon/hand_io.c host pkg:jansson
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/crc32c.h"
#include "cluster/client/keepers_io.h"
#include "failover/daemon/packaged.h"

enum { A = 1, B };

struct packaged packaged;

static struct cluster_conf conf = { .nodes[A].name = "a", .nodes[B].name = "b" };
static struct package db = { .name = "db", .copies = 1 };

static struct {
	rpc_done *done; /* NULL: no question is open */
	void *context;
} asked[B + 1];

/* ---- the rest of packaged ---- */

int rpc_link_ask(struct rpc_link *, const char *, json_t *fields, rpc_done *done, void *context,
		 struct err *)
{
	const unsigned n = member_is(fields, "on", "a") ? A : B;

	json_decref(fields);
	assert_null(asked[n].done);
	asked[n].done = done;
	asked[n].context = context;
	return 0;
}

static long claims;

long keepers_claims(void)
{
	return claims;
}

/* Pauses are over at once, but nobody is given up. */
int turn_is_due(mono_t when)
{
	return mono_diff_ms(clock_now(), when) < 2000;
}

void packaged_tell(enum daemon_weight, json_t *fields, const char *, ...)
{
	json_decref(fields);
}

const char *node_name(unsigned node)
{
	return conf.nodes[node].name;
}

int mirror_find(const char *name, struct err *)
{
	return strcmp(name, db.name) == 0 ? 0 : RC_CONFIG;
}

uint32_t mirror_sum(unsigned)
{
	return 7;
}

const char *apply_text_misfit(const char *text, const struct package *)
{
	return strcmp(text, "less") == 0 ? NULL : "more";
}

int mirror_doubt_out(struct bytes_out *, unsigned node, const char *boot)
{
	memmove(packaged.doubts[node], boot, strlen(boot) + 1);
	return 1;
}

int mirror_detacher_out(struct bytes_out *, unsigned node, const char *boot)
{
	memmove(packaged.detachers[node], boot, strlen(boot) + 1);
	return 1;
}

void spares_outdate(void)
{
}

/* ---- steps ---- */

static void reply(unsigned n, json_t *answer, const struct err *err)
{
	rpc_done *done = asked[n].done;

	assert_non_null(done);
	asked[n].done = NULL;
	done(asked[n].context, answer, err);
	json_decref(answer);
}

static void b_claims(const char *boot)
{
	reply(B, json_pack("{s:s, s:b}", "boot", boot, "claimed", 1), NULL);
}

static void b_shows_nothing(const char *boot)
{
	reply(B, json_pack("{s:s}", "boot", boot), NULL);
}

static void b_runs_db(const char *boot)
{
	reply(B,
	      json_pack("{s:s, s:[s], s:[s], s:{s:i}}", "boot", boot, "names", "db", "here", "db",
			"checksums", "db", 7),
	      NULL);
}

static void b_is_silent(void)
{
	reply(B, json_object(), &(struct err){ .rc = RC_UNREACHABLE });
}

/* A turn whose write is refused. Returns whether it might have started something. */
static int turn_unwritten_take(void)
{
	const int is_whole = hands_enter(&packaged.world);

	if (asked[A].done)
		reply(A, json_pack("{s:s}", "boot", packaged.boot), NULL);
	return is_whole;
}

static int turn_take(void)
{
	const int is_whole = turn_unwritten_take();

	hands_boots_out(NULL, &packaged.world);
	return is_whole;
}

/* Each test begins a membership, after the operator's word on all that the last has left. */
static int membership_begin(void **)
{
	if (asked[B].done) {
		snprintf(packaged.doubts[B], sizeof packaged.doubts[B], "former");
		b_is_silent();
		turn_unwritten_take();
		b_is_silent();
	}
	packaged = (struct packaged){ .self = A,
				      .boot = "own",
				      .since = packaged.since + 1,
				      .incarnations[A] = 1,
				      .modes[A] = TABLE_SERVING,
				      .world = { .conf = &conf, .packages[0] = &db } };
	assert_false(turn_take());
	return 0;
}

/* ---- tests ---- */

static void a_claim_ends_with_a_later_answer_of_its_boot(void **)
{
	b_claims("first");
	assert_false(turn_take());
	assert_string_equal(packaged.doubts[B], "first");
	b_is_silent();
	assert_false(turn_take());
	b_shows_nothing("first");
	assert_true(turn_take());
	assert_string_equal(packaged.doubts[B], "");
}

static void s5_a_doubt_stays_in_the_log_until_all_have_answered(void **)
{
	b_claims("first");
	assert_false(turn_take());
	b_is_silent();
	packaged.since++;
	assert_false(hands_enter(&packaged.world));
	b_runs_db("first");
	assert_false(hands_enter(&packaged.world));
	hands_boots_out(NULL, &packaged.world);
	assert_string_equal(packaged.doubts[B], "first");
	assert_false(turn_take());
	turn_take();
	assert_int_equal(packaged.world.states[0].copies[B].state, COPY_DETACHED);
	assert_string_equal(packaged.doubts[B], "");
}

static void s5_a_claim_on_this_machine_brings_new_questions(void **)
{
	b_shows_nothing("first");
	assert_true(turn_take());
	claims++;
	assert_false(hands_are_logged());
	assert_false(turn_take());
	b_shows_nothing("first");
	assert_true(turn_take());
}

static void s12_a_clone_ends_no_doubt_that_the_log_still_lacks(void **)
{
	b_claims("first");
	assert_false(turn_unwritten_take());
	b_shows_nothing("clone");
	assert_false(turn_take());
	assert_string_equal(packaged.doubts[B], "first");
	b_shows_nothing("clone");
	assert_false(turn_take());
	b_shows_nothing("clone");
	assert_false(turn_take());
	assert_true(hands_doubt_has_rebooted(B));
}

static void s12_no_answer_ends_the_doubts_of_two_boots(void **)
{
	static const char *const boots[] = { "first", "second", "first" };

	for (unsigned i = 0; i < 4; i++) {
		b_claims(boots[i / 2]);
		assert_false(turn_take());
	}
	for (unsigned i = 0; i < 6; i++) {
		b_shows_nothing(boots[i / 2]);
		assert_false(turn_take());
	}
	assert_true(hands_doubt_has_rebooted(B));
}

static void s12_the_first_boot_with_a_detached_copy_stays_in_the_log(void **)
{
	b_runs_db("first");
	assert_true(turn_take());
	assert_int_equal(packaged.world.states[0].copies[B].state, COPY_DETACHED);
	assert_string_equal(packaged.detachers[B], "first");
	packaged.since++;
	turn_take();
	b_runs_db("clone");
	turn_take();
	assert_string_equal(packaged.detachers[B], "first");
	packaged.world.states[0].copies[B].state = COPY_HALTED;
	hands_boots_out(NULL, &packaged.world);
	assert_string_equal(packaged.detachers[B], "");
}

/* What the log has of b's copy once b has called it detached. */
static enum copy_state detached_tell(void)
{
	for (int turns = 0; turns < 2 && asked[B].done; turns++) {
		reply(B, json_pack("{s:s, s:[s]}", "boot", "first", "detached", "db"), NULL);
		turn_take();
	}
	return packaged.world.states[0].copies[B].state;
}

static void s5_a_detached_copy_is_entered_unless_it_has_run_elsewhere(void **state)
{
	assert_int_equal(detached_tell(), COPY_DETACHED);
	membership_begin(state);
	packaged.incarnations[B] = 1;
	packaged.modes[B] = TABLE_ABSENT;
	assert_int_equal(detached_tell(), COPY_DETACHED);
	membership_begin(state);
	packaged.world.states[0].copies[A].state = COPY_RUNNING;
	assert_int_equal(detached_tell(), COPY_HALTED);
}

static void b_has_detached(const char *text, int sends_it)
{
	reply(B,
	      json_pack("{s:s, s:{s:I}, s:{s:s*}}", "boot", "first", "detached_checksums", "db",
			(json_int_t)crc32c(text, strlen(text)), "texts", "db",
			sends_it ? text : NULL),
	      NULL);
}

static void s5_a_detached_copy_with_another_file_is_judged_by_its_text(void **state)
{
	packaged.world.states[0].copies[B].state = COPY_DETACHED;
	b_has_detached("more", 1);
	assert_false(turn_take());
	b_has_detached("less", 0);
	assert_false(turn_take());
	b_has_detached("less", 1);
	assert_true(turn_take());
	membership_begin(state);
	b_has_detached("more", 0);
	assert_false(turn_take());
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_claim_ends_with_a_later_answer_of_its_boot,
				       membership_begin),
		cmocka_unit_test_setup(s5_a_doubt_stays_in_the_log_until_all_have_answered,
				       membership_begin),
		cmocka_unit_test_setup(s5_a_claim_on_this_machine_brings_new_questions,
				       membership_begin),
		cmocka_unit_test_setup(s12_a_clone_ends_no_doubt_that_the_log_still_lacks,
				       membership_begin),
		cmocka_unit_test_setup(s12_no_answer_ends_the_doubts_of_two_boots,
				       membership_begin),
		cmocka_unit_test_setup(s12_the_first_boot_with_a_detached_copy_stays_in_the_log,
				       membership_begin),
		cmocka_unit_test_setup(s5_a_detached_copy_is_entered_unless_it_has_run_elsewhere,
				       membership_begin),
		cmocka_unit_test_setup(s5_a_detached_copy_with_another_file_is_judged_by_its_text,
				       membership_begin),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
