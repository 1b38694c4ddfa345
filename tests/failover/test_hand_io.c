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

static uint32_t logged_sum;

uint32_t mirror_sum(unsigned)
{
	return logged_sum;
}

int mirror_doubt_out(struct bytes_out *, unsigned node, bool is_doubted)
{
	packaged.is_doubted[node] = is_doubted;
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

static void b_answers(const char *text)
{
	reply(B, json_loads(text, 0, nullptr), nullptr);
}

static void b_is_silent(void)
{
	reply(B, json_object(), &(struct err){ .rc = RC_UNREACHABLE });
}

#define CLAIMS "{\"claimed\": true}"
#define RUNS_DB "{\"names\": [\"db\"], \"here\": [\"db\"], \"checksums\": {\"db\": 7}}"

static struct copy *const db_on_b = &packaged.world.states[0].copies[B];

/* A turn whose write is refused. Returns whether it might have started a package. */
static bool turn_unwritten_take(void)
{
	const bool may_start = hands_enter(&packaged.world);

	if (asked[A].done)
		reply(A, json_object(), nullptr);
	return may_start;
}

static bool turn_take(void)
{
	const bool may_start = turn_unwritten_take();

	hands_doubts_out(nullptr);
	return may_start;
}

/* Each test begins a membership, in which the question to b is open. */
static int membership_begin(void **)
{
	if (asked[B].done) {
		b_answers("{}");
		turn_take();
	}
	logged_sum = 7;
	packaged = (struct packaged){ .self = A,
				      .since = packaged.since + 1,
				      .incarnations[A] = 1,
				      .modes[A] = TABLE_SERVING,
				      .world = { .conf = &conf, .packages[0] = &db } };
	assert_false(turn_take());
	return 0;
}

static void b_joins(enum table_mode mode)
{
	b_answers("{}");
	packaged.incarnations[B] = 1;
	packaged.modes[B] = mode;
	assert_false(turn_take());
}

/* ---- tests ---- */

static void each_answer_has_its_outcome(void **state)
{
	static const struct {
		const char *answer;
		bool is_doubted, is_detached, is_unseen;
	} rows[] = {
		{ .answer = "{}", .is_doubted = false },
		{ .answer = RUNS_DB, .is_detached = true },
		{ .answer = "{\"detached\": [\"db\"]}", .is_detached = true },
		{ .answer = "{\"unseen\": [\"db\"]}", .is_detached = true, .is_unseen = true },
		{ .answer = CLAIMS, .is_doubted = true },
		{ .answer = "{\"leftovers\": [\"db\"]}", .is_doubted = true },
		{ .answer = "{\"checksums\": {\"db\": 8}}", .is_doubted = true },
		{ .answer = "{\"checksums\": {\"old\": 7}}", .is_doubted = true },
		{ .answer = "{\"detached\": [\"old\"]}", .is_doubted = true },
	};

	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		membership_begin(state);
		b_answers(rows[i].answer);
		assert_int_equal(turn_take(), !rows[i].is_doubted);
		assert_int_equal(packaged.is_doubted[B], rows[i].is_doubted);
		assert_int_equal(db_on_b->state == COPY_DETACHED, rows[i].is_detached);
		assert_int_equal(db_on_b->is_unseen, rows[i].is_unseen);
	}
}

static void silence_holds_up_starts_only_for_a_member(void **)
{
	b_is_silent();
	assert_true(turn_take());
	b_joins(TABLE_SERVING);
	b_is_silent();
	assert_false(turn_take());
	b_answers("{}");
	assert_true(turn_take());
}

static void a_lost_question_is_no_silence(void **)
{
	reply(B, nullptr, &(struct err){ .rc = RC_UNREACHABLE });
	assert_false(turn_take());
	reply(B, json_object(), &(struct err){ .rc = RC_STATE });
	assert_false(turn_take());
	assert_true(packaged.is_doubted[B]);
}

static void s5_a_doubt_outlasts_silence_and_ends_with_a_clean_answer(void **)
{
	b_answers(CLAIMS);
	assert_false(turn_unwritten_take());
	b_is_silent();
	assert_false(turn_take());
	assert_true(packaged.is_doubted[B]);
	b_is_silent();
	assert_false(turn_take());
	b_answers(RUNS_DB);
	assert_true(turn_take());
	assert_false(packaged.is_doubted[B]);
	assert_int_equal(db_on_b->state, COPY_DETACHED);
}

static void the_operator_ends_the_doubt_of_a_silent_node(void **)
{
	b_answers(CLAIMS);
	turn_take();
	b_is_silent();
	assert_false(turn_take());
	packaged.is_doubted[B] = false;
	assert_true(turn_take());
}

static void s5_an_older_answer_ends_no_doubt_of_another_node(void **)
{
	packaged.is_doubted[B] = true;
	assert_false(turn_take());
	b_answers("{}");
	assert_false(turn_take());
	assert_true(packaged.is_doubted[B]);
	b_answers("{}");
	assert_true(turn_take());
}

static void s5_a_claim_on_this_machine_brings_new_questions(void **)
{
	b_answers("{}");
	assert_true(turn_take());
	claims++;
	assert_false(hands_are_logged());
	assert_false(turn_take());
	b_answers("{}");
	assert_true(turn_take());
}

static void s5_a_member_logs_its_own_instance_unless_it_goes(void **)
{
	b_joins(TABLE_SERVING);
	b_answers(RUNS_DB);
	assert_false(turn_take());
	assert_int_equal(db_on_b->state, COPY_HALTED);
	packaged.incarnations[B] = 0;
	b_is_silent();
	assert_true(turn_take());
	assert_int_equal(db_on_b->state, COPY_DETACHED);
}

static void an_old_record_stops_no_instance_that_runs_elsewhere(void **)
{
	packaged.world.states[0].copies[A].state = COPY_RUNNING;
	b_answers("{\"unseen\": [\"db\"], \"detached\": [\"db\"]}");
	assert_true(turn_take());
	assert_int_equal(db_on_b->state, COPY_HALTED);
}

/* The instance may have been given back long ago, and its node may be off. */
static void a_later_apply_makes_no_doubt_of_an_old_answer(void **)
{
	b_answers(RUNS_DB);
	assert_true(turn_take());
	logged_sum++;
	assert_true(turn_take());
}

#define TEST(name) cmocka_unit_test_setup(name, membership_begin)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(each_answer_has_its_outcome),
		TEST(silence_holds_up_starts_only_for_a_member),
		TEST(a_lost_question_is_no_silence),
		TEST(s5_a_doubt_outlasts_silence_and_ends_with_a_clean_answer),
		TEST(the_operator_ends_the_doubt_of_a_silent_node),
		TEST(s5_an_older_answer_ends_no_doubt_of_another_node),
		TEST(s5_a_claim_on_this_machine_brings_new_questions),
		TEST(s5_a_member_logs_its_own_instance_unless_it_goes),
		TEST(an_old_record_stops_no_instance_that_runs_elsewhere),
		TEST(a_later_apply_makes_no_doubt_of_an_old_answer),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
