/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_packaged_io.c - packaged's turns and keepers, with the test in the place of clusterd and of the keeper.
 *
 * LINK: failover/daemon/turn_io.c failover/daemon/machine_io.c failover/daemon/machine_keepers_io.c failover/daemon/detach_io.c failover/daemon/disk_loss_io.c failover/daemon/base_loss_io.c keeperclient watch rpc pkg:libsodium
 * LINK: tests/failover/packaged/stand_ins.c
 */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/timing_cluster.h"
#include "cluster/client/clusterd_client_io.h"
#include "cluster/client/keepers_io.h"
#include "failover/client/folder_io.h"
#include "tests/failover/packaged/stand_ins.h"

static char folder[] = "/tmp/holdfast-test-XXXXXX";
static struct cluster_conf conf = { .member_ms = 600000, .stop_ms = 3600000, .nodes[1].name = "a" };
static struct package package;
static struct local *db;

static enum copy_state state_told(void)
{
	struct turn_fact fact;

	machine_fact(0, &fact);
	return fact.state;
}

static void report_put(enum copy_state state)
{
	const struct keeper_report report = { .state = state };

	assert_int_equal(
		keeper_record_put("db", "report", fields_pack(keeper_report_fields, &report)), 0);
	uv_run(&packaged.loop, UV_RUN_NOWAIT);
}

static void order_put(enum copy_state wanted)
{
	/* By hand, so that no keeper is started for it. */
	const struct keeper_order order = { .wanted = wanted,
					    .stop_by = MONO_NEVER,
					    .is_by_hand = 1 };
	struct err err;

	assert_int_equal(keeper_tell("db", &order, &err), 0);
}

static void put_answer(const struct err *err)
{
	json_t *answer = json_pack("{s:I}", "version", ++packaged.version);

	put.answered(put.context, answer, err);
	json_decref(answer);
}

static void copy_runs(void)
{
	char path[PATH_MAX];

	mkdir(keeper_path(path, "db", ""), 0700);
	db->has_keeper = 1;
	db->order = (struct keeper_order){ .wanted = COPY_RUNNING, .stop_by = MONO_NEVER };
	db->report = (struct keeper_report){ .state = COPY_RUNNING, .is_alive = 1 };
}

/* The first test, for no lease must have been heard of. */
static void a_copy_stops_though_clusterd_has_never_answered(void **)
{
	copy_runs();
	machine_settle();
	assert_int_equal(db->order.wanted, COPY_RUNNING);
	ahead_ms = timing_lease_ms(conf.member_ms);
	machine_settle();
	ahead_ms = 0;
	assert_int_equal(db->order.wanted, COPY_HALTED);
}

static void an_order_that_cannot_be_read_is_no_halt(void **)
{
	struct err err;
	json_t *by_hand;

	order_put(COPY_RUNNING);
	report_put(COPY_RUNNING);
	assert_int_equal(keeper_file_put("db", "order", "{"), 0);
	report_put(COPY_RUNNING);
	assert_int_equal(state_told(), COPY_RUNNING);
	by_hand = keepers_by_hand(&err);
	assert_true(json_array_size(json_object_get(by_hand, "names")));
	json_decref(by_hand);
	order_put(COPY_PROMOTED);
	db->read_at = clock_now();
	machine_settle();
	assert_int_equal(state_told(), COPY_PROMOTING);
	assert_false(machine_is_unsure());
}

static void a_report_that_was_removed_is_no_halt(void **)
{
	char path[PATH_MAX];

	order_put(COPY_RUNNING);
	report_put(COPY_RUNNING);
	assert_int_equal(unlink(keeper_path(path, "db", "report")), 0);
	machine_read("db");
	assert_int_equal(state_told(), COPY_RUNNING);
	assert_true(machine_is_unsure());
	report_put(COPY_RUNNING);
	assert_false(machine_is_unsure());
}

static void the_claim_of_a_start_by_hand_is_no_package(void **)
{
	char path[PATH_MAX];
	struct err err;

	close(keepers_claim(&err));
	uv_run(&packaged.loop, UV_RUN_NOWAIT);
	assert_int_equal(unlink(keeper_path(path, ".claim", "")), 0);
	assert_false(machine_local(".claim")->has_keeper);
}

static void claims_on_one_machine_exclude_each_other(void **)
{
	char path[PATH_MAX];
	struct err err;
	const int claim = keepers_claim(&err),
		  other = open(keeper_path(path, ".claim", ""), O_RDONLY);

	assert_int_equal(flock(other, LOCK_SH | LOCK_NB), -1);
	close(claim);
	assert_int_equal(flock(other, LOCK_SH | LOCK_NB), 0);
	close(other);
	assert_int_equal(unlink(path), 0);
}

static void a_copy_is_demoting_until_its_keeper_says_otherwise(void **)
{
	order_put(COPY_RUNNING);
	report_put(COPY_PROMOTED);
	assert_int_equal(state_told(), COPY_DEMOTING);
	report_put(COPY_DEMOTING);
	assert_int_equal(state_told(), COPY_DEMOTING);
	report_put(COPY_RUNNING);
	assert_int_equal(state_told(), COPY_RUNNING);
}

static void a_copy_is_halting_while_its_keeper_lives(void **)
{
	struct local local = { .has_keeper = 1, .report = { .state = COPY_HALTED, .is_alive = 1 } };

	assert_int_equal(machine_state_of(&local), COPY_HALTING);
	local.report.is_alive = 0;
	assert_int_equal(machine_state_of(&local), COPY_HALTED);
}

/* The action is to forget a halted copy. */
static void only_a_write_committed_in_this_view_is_acted_on(void **)
{
	order_put(COPY_HALTED);
	report_put(COPY_HALTED);
	turn_settle();
	assert_non_null(put.answered);
	put_answer(&(struct err){ .rc = RC_STATE });
	turn_settle();
	assert_true(db->has_keeper);
	put_answer(NULL);
	packaged.epoch++;
	turn_settle();
	assert_true(db->has_keeper);
	put_answer(NULL);
	/* Nor before the mirror shows it. */
	packaged.version--;
	turn_settle();
	assert_true(db->has_keeper);
	packaged.version++;
	turn_settle();
	assert_false(db->has_keeper);
}

static void a_write_that_another_has_overtaken_is_not_acted_on(void **)
{
	struct copy *copy = &packaged.world.states[0].copies[1];

	db->has_keeper = packaged.has_changed = 1;
	turn_settle();
	put_answer(NULL);
	copy->state = COPY_LOST;
	turn_settle();
	copy->state = COPY_HALTED;
	assert_true(db->has_keeper);
	for (int round = 0; round < 2; round++) {
		put_answer(NULL);
		turn_settle();
	}
	assert_false(db->has_keeper);
}

static void halted_copy_put(void)
{
	const mono_t until = mono_add_ms(clock_now(), 90000);

	copy_runs();
	order_put(COPY_HALTED);
	/* An earlier test may have started a real keeper, which soon ends. */
	do {
		assert_true(mono_before(clock_now(), until));
		report_put(COPY_HALTED);
		machine_read("db");
	} while (state_told() != COPY_HALTED);
}

/* S11: break-glass may start a copy while the write about the former one is under way. */
static void only_the_report_that_the_log_has_taken_is_forgotten(void **)
{
	static const struct keeper_report newer[] = {
		{ .state = COPY_RUNNING }, { .state = COPY_HALTED, .has_leftovers = 1 }
	};
	struct keeper_report found;

	for (unsigned i = 0; i < 4; i++) {
		halted_copy_put();
		keeper_record_put("db", "report", fields_pack(keeper_report_fields, &newer[i % 2]));
		/* Whether or not packaged has heard of it. */
		if (i / 2)
			machine_read("db");
		machine_act(0, TURN_FORGET, "");
		assert_true(db->has_keeper);
		assert_int_equal(keeper_read("db", &found, NULL), 0);
	}
	halted_copy_put();
	machine_act(0, TURN_FORGET, "");
	assert_false(db->has_keeper);
	packaged.rest_until = (mono_t){ 0 };
}

static void settle_with(int is_current, int is_quorate)
{
	packaged.is_current = is_current;
	packaged.world.is_quorate = is_quorate;
	packaged.has_changed = 1;
	machine_settle();
}

/* S5: an old log may lack the lost copy, and so seem to prove all. */
static void proofs_come_only_from_a_log_with_quorum_that_has_the_copy(void **)
{
	struct copy *copy = &packaged.world.states[0].copies[1];

	copy_runs();
	settle_with(1, 1);
	copy->state = COPY_STARTING;
	settle_with(0, 1);
	settle_with(1, 0);
	assert_int_equal(db->order.proven, 0);
	settle_with(1, 1);
	assert_int_equal(db->order.proven, PROVEN_ALL);
	copy->state = COPY_HALTED;
}

/* S5: it has begun and ended between two orders. */
static void a_keeper_hears_of_a_maintenance_that_is_over(void **)
{
	struct copy *copy = &packaged.world.states[0].copies[1];

	copy_runs();
	*copy = (struct copy){ .state = COPY_RUNNING, .is_untold = 1 };
	settle_with(1, 1);
	*copy = (struct copy){ 0 };
	assert_true(db->order.is_maintained);
}

/* S11 */
static void a_package_that_cannot_be_read_has_not_been_removed(void **)
{
	char *text = packaged.texts[0];

	halted_copy_put();
	db->order.is_by_hand = 0;
	packaged.world.packages[0] = NULL;
	settle_with(1, 1);
	assert_true(db->has_keeper);
	packaged.texts[0] = NULL;
	settle_with(1, 1);
	assert_false(db->has_keeper);
	packaged.texts[0] = text;
	packaged.world.packages[0] = &package;
}

/* S11: its keeper may be dead, and its processes alive. */
static void no_start_takes_the_files_of_a_copy_that_has_not_halted(void **)
{
	struct err err;

	halted_copy_put();
	report_put(COPY_RUNNING);
	assert_int_equal(keeper_start("db", "package_name db\n", &db->order, &err), RC_STATE);
	halted_copy_put();
	machine_act(0, TURN_FORGET, "");
}

/* It has the lock before it writes its first report. */
static void the_files_of_a_start_that_has_begun_are_not_forgotten(void **)
{
	const struct keeper_report halted = { 0 };
	char path[PATH_MAX];
	int alive;

	halted_copy_put();
	alive = open(keeper_path(path, "db", "alive"), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	assert_int_equal(fcntl(alive, F_OFD_SETLK, &(struct flock){ .l_type = F_WRLCK }), 0);
	assert_false(keeper_forget("db", &halted));
	close(alive);
	assert_true(keeper_forget("db", &halted));
	assert_true(keeper_lacks("db", "report"));
	machine_read("db");
}

static int work_out(struct change *change)
{
	change->is_partial = ++asked.workings < asked.parts;
	asked.was_repeated |= change->is_repeated;
	bytes_put8(&change->out, 0);
	return 0;
}

static const struct change_op plain_op = { "package-start", work_out, 1 };

/* The view changes while each part of a request is written. The log then shows `landed` receipts of the first part. */
static void request_is_cut_off(const struct change_op *op, int parts, unsigned landed)
{
	json_t *request = json_object();
	struct rpc_call call = { .request = request };

	memset(&asked, 0, sizeof asked);
	asked.parts = parts;
	asked.landed = landed;
	packaged.since = 1;
	turn_request(&call, op);
	for (int round = 0, cut = 0; round < 12; round++) {
		turn_settle();
		if (cut == asked.workings || cut == parts) {
			put_answer(NULL);
			continue;
		}
		if (cut++ == 0)
			asked.receipt_in_log = asked.receipt;
		packaged.epoch++;
	}
	json_decref(request);
}

static void a_request_takes_effect_once(void **)
{
	request_is_cut_off(&plain_op, 1, 0);
	assert_true(asked.workings == 2 && !asked.was_repeated && asked.rc == 0);
	request_is_cut_off(&plain_op, 1, 1);
	assert_true(asked.workings == 1 && asked.rc == RC_TIMEOUT);
	request_is_cut_off(&plain_op, 1, 2);
	assert_true(asked.workings == 1 && asked.rc == 0);
}

static void the_rest_of_a_write_may_be_committed_in_the_next_view(void **)
{
	json_t *request = json_object();
	struct rpc_call call = { .request = request };

	memset(&asked, 0, sizeof asked);
	asked.rc = RC_BUSY;
	packaged.since = 1;
	turn_request(&call, &plain_op);
	for (turn_settle(); !asked.workings; turn_settle())
		put_answer(NULL);
	asked.receipt_in_log = asked.receipt;
	packaged.epoch++;
	/* The coordinator has more than the mirror shows, so it refuses each write. */
	for (int round = 0; round < 8; round++) {
		asked.landed = round < 4 ? 1 : 2;
		turn_settle();
		put_answer(&(struct err){ .rc = RC_BUSY });
	}
	assert_true(asked.workings == 1 && asked.rc == 0);
	json_decref(request);
}

static void the_receipt_of_one_part_ends_no_request(void **)
{
	request_is_cut_off(&plain_op, 2, 2);
	assert_true(asked.workings == 3 && asked.was_repeated && asked.rc == 0);
}

/* The first `parts` workings change a value. The others find it in the mirror. */
static int routine_work_out(struct change *change)
{
	change->is_routine = 1;
	if (asked.workings++ < asked.parts)
		bytes_put8(&change->out, 0);
	return 0;
}

/* Did it end by a question to clusterd, and not by a write? */
static int routine_is_checked(int failed_writes)
{
	static const struct change_op op = { "value-set", routine_work_out, 0 };
	static const struct err late = { .rc = RC_TIMEOUT };
	json_t *request = json_object();
	struct rpc_call call = { .request = request };

	asked = (struct asked){ .rc = RC_BUSY, .parts = failed_writes };
	packaged.since = 1;
	turn_request(&call, &op);
	for (turn_settle(); asked.rc; turn_settle())
		put_answer(asked.workings && asked.workings <= failed_writes ? &late : NULL);
	json_decref(request);
	return asked.checks;
}

/* S1: a write that has failed may still land, behind the value that is acknowledged. */
static void a_repeat_is_written_after_a_write_that_has_failed(void **)
{
	routine_is_checked(0);
	assert_true(routine_is_checked(0));
	assert_false(routine_is_checked(1));
}

static void lease_renew(int64_t for_ms)
{
	json_t *progress = json_pack("{s:s, s:I}", "progress", "lease", "until_ns",
				     (json_int_t)mono_add_ms(clock_now(), for_ms).ns);

	machine_lease_want();
	machine_lease_heard(progress);
	json_decref(progress);
}

enum { START = 1, PROMOTE = 2, ATTACH = 4 };

/* Try each, and return those that were carried out. */
static unsigned ways_up(void)
{
	unsigned ways;

	starts = 0;
	machine_act(0, TURN_START, "");
	ways = starts ? START : 0;
	copy_runs();
	machine_act(0, TURN_PROMOTE, "");
	ways |= db->order.wanted == COPY_PROMOTED ? PROMOTE : 0;
	db->order.wanted = COPY_DETACHED;
	machine_act(0, TURN_ATTACH, "");
	ways |= db->order.wanted == COPY_RUNNING ? ATTACH : 0;
	return ways;
}

static void nothing_goes_up_on_a_lease_that_has_run_out(void **)
{
	lease_renew(3600000);
	assert_int_equal(ways_up(), START | PROMOTE | ATTACH);
	lease_renew(-1);
	assert_int_equal(ways_up(), 0);
}

static void the_first_order_tells_that_the_package_is_a_base(void **)
{
	static const char text[] = "package_name web\nnode_name a\ndependency_name d\n"
				   "dependency_condition db = up\n";
	static struct package web;
	struct err err;

	assert_int_equal(package_read(&web, "web", text, strlen(text), &err), 0);
	packaged.world.packages[1] = &web;
	lease_renew(3600000);
	machine_act(0, TURN_START, "");
	packaged.world.packages[1] = NULL;
	assert_true(db->order.is_base);
}

static void the_lease_stays_until_the_log_knows_of_a_revoked_copy(void **state)
{
	struct turn_fact fact;

	packaged.clusterd.client = (void *)state;
	lease_renew(3600000);
	copy_runs();
	db->order.wanted = COPY_HALTED;
	db->report = (struct keeper_report){ .halt_failure = FAILURE_HALT };
	db->changed_at = mono_add_ms(clock_now(), 3600000);
	machine_settle();
	assert_false(has_left_lease);
	db->report.is_revoked = db->report.is_left = 1;
	packaged.world.is_quorate = 0;
	machine_settle();
	assert_false(has_left_lease);
	/* A packaged that has just started has not read the log. */
	packaged.world.packages[0] = NULL;
	machine_settle();
	packaged.world.packages[0] = &package;
	assert_false(has_left_lease);
	packaged.world.is_quorate = 1;
	machine_fact(0, &fact);
	assert_true(fact.is_revoked);
	machine_act(0, TURN_FORGET, "");
	machine_settle();
	assert_true(has_left_lease);
	machine_fact(0, &fact);
	assert_true(fact.is_left);
	assert_false(keeper_lacks("db", ""));
	db->report = (struct keeper_report){ 0 };
	packaged.clusterd.client = NULL;
	attach.answered(NULL, NULL, &(struct err){ .rc = RC_UNREACHABLE });
}

static void the_lease_stays_for_a_copy_whose_order_was_never_read(void **state)
{
	packaged.clusterd.client = (void *)state;
	lease_renew(3600000);
	has_left_lease = db->has_keeper = 0;
	assert_int_equal(keeper_file_put("db", "order", "{"), 0);
	report_put(COPY_RUNNING);
	machine_settle();
	assert_false(has_left_lease);
	order_put(COPY_RUNNING);
	assert_int_equal(keeper_file_put("db", "report", ""), 0);
	machine_read("db");
	machine_settle();
	assert_false(has_left_lease);
	report_put(COPY_RUNNING);
	machine_settle();
	assert_true(has_left_lease);
	packaged.clusterd.client = NULL;
	attach.answered(NULL, NULL, &(struct err){ .rc = RC_UNREACHABLE });
}

static void nothing_goes_up_on_an_evicted_node(void **)
{
	json_t *progress = json_pack("{s:s}", "why", "evicted");

	lease_renew(3600000);
	machine_lease_heard(progress);
	json_decref(progress);
	assert_int_equal(ways_up(), 0);
	attach.answered(NULL, NULL, &(struct err){ .rc = RC_UNREACHABLE });
}

static void a_copy_stops_when_clusterd_refuses_the_lease(void **)
{
	json_t *answer = json_object();

	for (int is_refused = 0; is_refused <= 1; is_refused++) {
		lease_renew(3600000);
		copy_runs();
		attach.answered(NULL, answer,
				&(struct err){ .rc = is_refused ? RC_STATE : RC_BUSY });
		machine_settle();
		assert_int_equal(db->order.wanted, is_refused ? COPY_HALTED : COPY_RUNNING);
	}
	json_decref(answer);
}

static void the_order_at_the_end_of_the_lease_is_repeated_until_it_is_written(void **)
{
	json_t *evicted = json_pack("{s:s}", "why", "evicted");
	struct keeper_order order;
	char path[PATH_MAX];

	lease_renew(3600000);
	copy_runs();
	unlink(keeper_path(path, "db", "order"));
	assert_int_equal(mkdir(path, 0700), 0);
	machine_lease_heard(evicted);
	json_decref(evicted);
	machine_settle();
	rmdir(path);
	attach.answered(NULL, NULL, &(struct err){ .rc = RC_UNREACHABLE });
	lease_renew(3600000);
	packaged.rest_until = (mono_t){ 0 };
	machine_settle();
	assert_int_equal(keeper_order_read("db", &order), 0);
	assert_int_equal(order.wanted, COPY_HALTED);
}

static void a_newer_lease_in_the_memory_of_clusterd_ends_too(void **)
{
	json_t *progress = json_pack("{s:s, s:i, s:i}", "progress", "lease", "until_ns", 1,
				     "stop_by_ns", 2);
	char path[PATH_MAX];
	int fd;

	setenv("HOLDFAST_CLUSTERD_SOCKET", keeper_path(path, "db", "clusterd"), 1);
	fd = creat(keeper_path(path, "db", "clusterd.memory"), 0600);
	for (int is_over = 0; is_over <= 1; is_over++) {
		const mono_t later = mono_add_ms(clock_now(), 3600000);
		const struct clusterd_lease_times newest = { is_over ? clock_now() : later, later };

		assert_true(pwrite(fd, &newest, sizeof newest, CLUSTERD_LEASE_AT) > 0);
		copy_runs();
		machine_lease_heard(progress);
		machine_settle();
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS)); /* its second look */
		machine_settle();
		assert_int_equal(db->order.wanted, is_over ? COPY_HALTED : COPY_RUNNING);
	}
	close(fd);
	unlink(path);
	json_decref(progress);
}

/* A copy runs under a lease with these times, and `until` has passed. */
static void lease_ends(mono_t until, mono_t stop_by)
{
	json_t *progress = json_pack("{s:s, s:I, s:I}", "progress", "lease", "until_ns",
				     (json_int_t)until.ns, "stop_by_ns", (json_int_t)stop_by.ns);

	copy_runs();
	machine_lease_heard(progress);
	json_decref(progress);
	ahead_ms = AGAIN_MS;
	machine_settle();
	ahead_ms = 0;
}

static void a_late_stop_has_only_the_time_that_the_lease_leaves(void **)
{
	const mono_t stop_by = mono_add_ms(clock_now(), conf.stop_ms / 2);

	lease_ends((mono_t){ 0 }, stop_by);
	assert_true(mono_before(db->order.stop_by, stop_by));
}

static void a_longer_stop_timeout_does_not_shorten_the_stop_under_an_old_lease(void **)
{
	const mono_t until = clock_now();

	lease_ends(until, mono_add_ms(until, conf.stop_ms / 8));
	assert_in_range(mono_diff_ms(until, db->order.stop_by), conf.stop_ms / 16,
			conf.stop_ms / 9);
}

static void nothing_starts_with_an_old_cluster_file(void **)
{
	lease_renew(3600000);
	packaged.has_old_config = 1;
	assert_int_equal(ways_up() & (START), 0);
	packaged.has_old_config = 0;
	assert_int_equal(ways_up(), START | PROMOTE | ATTACH);
}

static int claims_a_start(void)
{
	packaged.world.states[0] = written = (struct package_state){ .is_enabled = 1 };
	db->report = (struct keeper_report){ 0 };
	db->has_keeper = 0;
	packaged.epoch++;
	packaged.has_changed = 1;
	turn_settle();
	return written.copies[1].state == COPY_STARTING;
}

static void nothing_starts_until_each_member_has_told(void **)
{
	lease_renew(3600000);
	conf.node_set = 1;
	packaged.rest_until = db->failed_at = (mono_t){ 0 };
	for (unsigned n = 2; n <= CLUSTER_NODES_MAX; n++) {
		const enum table_mode mode = packaged.modes[n];
		int claims;

		packaged.incarnations[n] = n;
		packaged.modes[n] = TABLE_UNTOLD;
		claims = claims_a_start();
		packaged.incarnations[n] = 0;
		packaged.modes[n] = mode;
		assert_false(claims);
	}
	assert_true(claims_a_start());
}

/* The log has taken the claim of a start, and then this file. */
static unsigned starts_after(char *text)
{
	char *const former = packaged.texts[0];

	starts = 0;
	assert_true(claims_a_start());
	put_answer(NULL);
	packaged.world.states[0] = written;
	packaged.texts[0] = text;
	turn_settle();
	packaged.texts[0] = former;
	packaged.world.states[0] = (struct package_state){ 0 };
	return starts;
}

/* S5: the planner has not seen the rivals, the dependencies or the `copies` of a later file. */
static void nothing_starts_by_a_turn_from_before_its_file(void **)
{
	lease_renew(3600000);
	conf.node_set = 1;
	packaged.rest_until = db->failed_at = (mono_t){ 0 };
	assert_int_equal(starts_after((char[]){ "package_name db\nnode_name a\n" }), 0);
	assert_int_equal(starts_after(packaged.texts[0]), 1);
}

static void nothing_starts_by_a_turn_from_before_a_claim(void **)
{
	lease_renew(3600000);
	has_new_claim = 1;
	assert_int_equal(ways_up() & (START | PROMOTE), 0);
	has_new_claim = 0;
}

static void a_withdrawn_detach_counts_until_the_keeper_has_read_that(void **)
{
	char path[PATH_MAX];
	struct turn_fact fact;

	mkdir(keeper_path(path, "db", ""), 0700);
	lease_renew(3600000);
	db->order.wanted = db->report.state = COPY_RUNNING;
	machine_act(0, TURN_DETACH, "");
	machine_act(0, TURN_ATTACH, "");
	machine_fact(0, &fact);
	assert_true(fact.is_unleased);
	db->report.detaches = db->order.detaches;
	machine_fact(0, &fact);
	assert_false(fact.is_unleased);
}

static void no_order_overwrites_a_stop_by_hand(void **)
{
	lease_renew(3600000);
	order_put(COPY_HALTED);
	report_put(COPY_DETACHED);
	db->order = (struct keeper_order){ .wanted = COPY_DETACHED };
	machine_act(0, TURN_ATTACH, "");
	assert_int_equal(db->order.wanted, COPY_HALTED);
	db->order.is_by_hand = 0;
}

/* Else the command would see nothing detached, and then take the detach for a failed attach. */
static void an_attach_is_answered_when_the_log_shows_the_detach(void **)
{
	struct rpc_call call = { 0 };

	copy_runs();
	packaged.epoch++;
	packaged.has_changed = packaged.is_idle = asked.rc = 1;
	turn_settle();
	packaged.is_idle = 0;
	detach_undo_run(&call);
	machine_settle();
	assert_int_equal(asked.rc, 1);
	put_answer(NULL);
	turn_settle();
	machine_settle();
	assert_int_equal(asked.rc, 0);
}

/* S5: the claim of a start may be in the part that has found no room. */
static void a_write_that_is_only_a_part_is_not_acted_on(void **)
{
	lease_renew(3600000);
	db->failed_at = (mono_t){ 0 };
	is_page_full = 1;
	assert_int_equal(starts_after(packaged.texts[0]), 0);
	is_page_full = 0;
}

/* A write may wait long for a member. */
static void no_reset_follows_a_stop_that_has_ended_during_the_write(void **)
{
	struct copy *copy = &packaged.world.states[0].copies[1];

	copy_runs();
	db->order.wanted = COPY_HALTED;
	db->report.state = copy->state = COPY_BLOCKED;
	packaged.epoch++;
	turn_settle();
	assert_true(written.copies[1].state == COPY_BLOCKED);
	db->report.state = COPY_HALTED;
	put_answer(NULL);
	turn_settle();
	assert_false(machine_gives_up());
	*copy = (struct copy){ 0 };
}

/* No turn can follow, so packaged itself keeps the order. */
static void a_halt_without_the_log_stops_dependants_first(void **)
{
	static const char text[] = "package_name web\nnode_name a\ndependency_name d\n"
				   "dependency_condition db = up\n";
	static struct package web;
	struct local *user = machine_local("web");
	char path[PATH_MAX];
	struct err err;

	assert_int_equal(package_read(&web, "web", text, strlen(text), &err), 0);
	lease_renew(3600000);
	copy_runs();
	packaged.epoch++;
	packaged.has_changed = 1;
	packaged.modes[1] = TABLE_WAITING;
	turn_settle();
	assert_true(turn_is_writing());
	packaged.world.packages[1] = &web;
	mkdir(keeper_path(path, "web", ""), 0700);
	user->has_keeper = packaged.is_halting = 1;
	user->order = db->order;
	user->report = db->report;
	ahead_ms = 3 * conf.member_ms;
	machine_settle();
	assert_int_equal(user->order.wanted, COPY_HALTED);
	assert_int_equal(db->order.wanted, COPY_RUNNING);
	user->has_keeper = 0;
	machine_settle();
	assert_int_equal(db->order.wanted, COPY_HALTED);
	ahead_ms = packaged.is_halting = 0;
	packaged.modes[1] = TABLE_SERVING;
	packaged.world.packages[1] = NULL;
	unlink(keeper_path(path, "web", "order"));
	assert_int_equal(rmdir(keeper_path(path, "web", "")), 0);
}

/* One turn may have both. The last test, for there is no way back. */
static void nothing_goes_up_once_the_node_has_given_up(void **)
{
	char path[PATH_MAX];

	mkdir(keeper_path(path, "db", ""), 0700);
	lease_renew(3600000);
	db->order.wanted = COPY_RUNNING;
	machine_act(0, TURN_PROMOTE, "");
	assert_int_equal(db->order.wanted, COPY_PROMOTED);
	machine_act(0, TURN_GIVE_UP, "");
	machine_act(0, TURN_DEMOTE, "");
	machine_act(0, TURN_PROMOTE, "");
	assert_int_equal(db->order.wanted, COPY_RUNNING);
}

static void the_lease_stays_once_the_node_has_given_up(void **state)
{
	packaged.clusterd.client = (void *)state;
	lease_renew(3600000);
	db->has_keeper = has_left_lease = packaged.world.is_quorate = 0;
	machine_settle();
	assert_false(has_left_lease);
	packaged.world.is_quorate = 1;
	packaged.clusterd.client = NULL;
}

/* So much later: "" as long as the copy stays. */
static const char *disk_loss_after(uint32_t ms, enum copy_state state)
{
	struct turn_fact fact = { .state = state };

	if (db->missed_since.ns)
		db->missed_since = mono_add_ms(db->missed_since, -(int64_t)ms);
	if (db->halting_since.ns)
		db->halting_since = mono_add_ms(db->halting_since, -(int64_t)ms);
	disk_loss_fact(0, &fact);
	return db->order.is_diskless ? "diskless" : fact.lacks ? "lacks" : "";
}

static void a_lost_disk_counts_while_another_node_has_it(void **)
{
	struct copy *other = &packaged.world.states[0].copies[2];
	const uint32_t ms = package.disk_ms = 1000;

	conf.nodes[2].name = "b";
	conf.node_set = 3;
	packaged.world.nodes[2].state = NODE_UP;
	packaged.unreached = json_pack("{s:b}", "db", 1);
	assert_string_equal(disk_loss_after(0, COPY_RUNNING), "");
	other->lacks = FAILURE_DISK;
	assert_string_equal(disk_loss_after(ms, COPY_RUNNING), "");
	other->lacks = FAILURE_NONE;
	assert_string_equal(disk_loss_after(ms, COPY_RUNNING), "");
	/* Half of the time is left. */
	assert_string_equal(disk_loss_after(ms / 2, COPY_RUNNING), "");
	assert_string_equal(disk_loss_after(ms, COPY_RUNNING), "lacks");
	assert_string_equal(disk_loss_after(ms, COPY_HALTING), "lacks");
	assert_string_equal(disk_loss_after(ms, COPY_HALTING), "diskless");
	json_object_clear(packaged.unreached);
	assert_string_equal(disk_loss_after(0, COPY_HALTING), "");
}

static void a_report_of_leftovers_stays_until_they_are_noted(void **)
{
	halted_copy_put();
	keeper_record_put("db", "report", json_pack("{s:i}", "has_leftovers", 1));
	machine_read("db");
	state_told();
	take_over_result = -1;
	machine_act(0, TURN_FORGET, "");
	assert_true(db->has_keeper);
	take_over_result = 0;
	machine_act(0, TURN_FORGET, "");
	assert_false(db->has_keeper);
}

/* S11: the log shows leftovers on this node before and after. */
static void a_failed_stop_by_hand_needs_a_new_word(void **)
{
	halted_copy_put();
	keeper_record_put("db", "report", json_pack("{s:i}", "has_leftovers", 1));
	machine_read("db");
	packaged.world.states[0] = (struct package_state){ .copies[1].has_leftovers = 1 };
	packaged.epoch++;
	packaged.rest_until = (mono_t){ 0 };
	packaged.has_changed = 1;
	turn_settle();
	assert_int_equal(written.left_stamp, packaged.version);
	packaged.world.states[0] = (struct package_state){ 0 };
	machine_act(0, TURN_FORGET, "");
	packaged.rest_until = (mono_t){ 0 };
}

/* S1 */
static void a_file_that_cannot_be_read_may_be_another(void **)
{
	char path[PATH_MAX];

	copy_runs();
	assert_false(machine_is_outdated(&package));
	assert_int_equal(mkdir(keeper_path(path, "db", "text"), 0700), 0);
	assert_true(machine_is_outdated(&package));
	rmdir(path);
}

/* S5: its keeper has taken the disks away by a file in which the agent was harmless. */
static void a_revoked_copy_of_another_file_may_have_left_something(void **)
{
	static const char text[] =
		"package_name db\nnode_name a\nagent_name x\nagent_type ocf:p:x\n";
	static struct package newer;
	struct turn_fact fact;
	struct err err;

	assert_int_equal(package_read(&newer, "db", text, strlen(text), &err), 0);
	packaged.world.packages[0] = &newer;
	assert_int_equal(keeper_file_put("db", "text", packaged.texts[0]), 0);
	copy_runs();
	machine_fact(0, &fact);
	assert_false(fact.has_leftovers);
	db->report = (struct keeper_report){ .is_left = 1 };
	machine_fact(0, &fact);
	assert_true(fact.has_leftovers);
	packaged.world.packages[0] = &package;
}

static void a_revoked_copy_counts_before_the_log_knows_of_it(void **)
{
	const struct keeper_report report = { .is_left = 1 };

	assert_int_equal(keeper_leftovers("db", 2), 0);
	keeper_record_put("db", "report", fields_pack(keeper_report_fields, &report));
	assert_int_equal(keeper_leftovers("db", 2), 2);
}

/* S1 */
static void a_mark_that_cannot_be_read_may_name_any_node(void **)
{
	char path[PATH_MAX];
	unsigned nodes;

	setenv("HOLDFAST_STATE_DIR", folder, 1);
	assert_int_equal(mkdir(cluster_file_path(path, "packages"), 0700), 0);
	assert_int_equal(mkdir(cluster_file_package_path(path, "web", "left"), 0700), 0);
	nodes = keeper_leftovers("web", 1);
	rmdir(path);
	rmdir(cluster_file_path(path, "packages"));
	assert_int_equal(nodes, UINT16_MAX);
}

/* Members have no names here, so that the compiler asks for each new one. */
static void no_member_of_an_order_or_a_report_is_lost(void **)
{
	static const struct keeper_order order = { 1, 1, 1, { 1 }, 1, 1, 1, 1, 1,
						   1, 1, 1, 1,	   1, 1, 1, 1, "a" };
	static const struct keeper_report report = { 1, 1, 1, 1, 1, 1, 1, 1,   1,   1,	 1,  1,
						     1, 1, 0, 0, 1, 1, 1, "a", "b", "c", "d" };
	static struct keeper_order order_read;
	static struct keeper_report report_read;
	struct err err;

	assert_int_equal(keeper_tell("db", &order, &err), 0);
	assert_int_equal(keeper_order_read("db", &order_read), 0);
	assert_memory_equal(&order, &order_read, sizeof order);
	keeper_record_put("db", "report", fields_pack(keeper_report_fields, &report));
	assert_int_equal(keeper_read("db", &report_read, NULL), 0);
	assert_memory_equal(&report, &report_read, sizeof report);
}

static int begin(void **)
{
	static char text[] = "package_name db\nnode_name a\nnode_name b\n";
	char path[PATH_MAX];
	struct err err;

	if (!mkdtemp(folder) || setenv("HOLDFAST_PACKAGES_DIR", folder, 1) ||
	    mkdir(keeper_path(path, "db", ""), 0700) || uv_loop_init(&packaged.loop) ||
	    package_read(&package, "db", text, strlen(text), &err))
		return -1;
	packaged.socket = folder;
	packaged.world.conf = &conf;
	packaged.world.packages[0] = &package;
	packaged.texts[0] = text;
	packaged.world.nodes[1].state = NODE_UP;
	packaged.modes[1] = TABLE_SERVING;
	packaged.self = packaged.incarnations[1] = 1;
	packaged.version = packaged.is_current = packaged.world.is_quorate = 1;
	db = machine_local("db");
	return machine_begin(&err);
}

static int end(void **)
{
	char path[PATH_MAX];

	unlink(keeper_path(path, "db", "report"));
	keeper_forget("db", &(struct keeper_report){ 0 });
	return rmdir(folder);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_copy_stops_though_clusterd_has_never_answered),
		cmocka_unit_test(an_order_that_cannot_be_read_is_no_halt),
		cmocka_unit_test(a_report_that_was_removed_is_no_halt),
		cmocka_unit_test(the_claim_of_a_start_by_hand_is_no_package),
		cmocka_unit_test(claims_on_one_machine_exclude_each_other),
		cmocka_unit_test(a_copy_is_halting_while_its_keeper_lives),
		cmocka_unit_test(a_copy_is_demoting_until_its_keeper_says_otherwise),
		cmocka_unit_test(only_a_write_committed_in_this_view_is_acted_on),
		cmocka_unit_test(a_write_that_another_has_overtaken_is_not_acted_on),
		cmocka_unit_test(only_the_report_that_the_log_has_taken_is_forgotten),
		cmocka_unit_test(proofs_come_only_from_a_log_with_quorum_that_has_the_copy),
		cmocka_unit_test(a_keeper_hears_of_a_maintenance_that_is_over),
		cmocka_unit_test(a_package_that_cannot_be_read_has_not_been_removed),
		cmocka_unit_test(no_start_takes_the_files_of_a_copy_that_has_not_halted),
		cmocka_unit_test(the_files_of_a_start_that_has_begun_are_not_forgotten),
		cmocka_unit_test(a_request_takes_effect_once),
		cmocka_unit_test(a_repeat_is_written_after_a_write_that_has_failed),
		cmocka_unit_test(the_rest_of_a_write_may_be_committed_in_the_next_view),
		cmocka_unit_test(the_receipt_of_one_part_ends_no_request),
		cmocka_unit_test(nothing_goes_up_on_a_lease_that_has_run_out),
		cmocka_unit_test(the_first_order_tells_that_the_package_is_a_base),
		cmocka_unit_test(the_lease_stays_until_the_log_knows_of_a_revoked_copy),
		cmocka_unit_test(the_lease_stays_for_a_copy_whose_order_was_never_read),
		cmocka_unit_test(nothing_goes_up_on_an_evicted_node),
		cmocka_unit_test(a_copy_stops_when_clusterd_refuses_the_lease),
		cmocka_unit_test(the_order_at_the_end_of_the_lease_is_repeated_until_it_is_written),
		cmocka_unit_test(a_newer_lease_in_the_memory_of_clusterd_ends_too),
		cmocka_unit_test(a_late_stop_has_only_the_time_that_the_lease_leaves),
		cmocka_unit_test(
			a_longer_stop_timeout_does_not_shorten_the_stop_under_an_old_lease),
		cmocka_unit_test(nothing_starts_with_an_old_cluster_file),
		cmocka_unit_test(nothing_starts_until_each_member_has_told),
		cmocka_unit_test(nothing_starts_by_a_turn_from_before_its_file),
		cmocka_unit_test(nothing_starts_by_a_turn_from_before_a_claim),
		cmocka_unit_test(a_withdrawn_detach_counts_until_the_keeper_has_read_that),
		cmocka_unit_test(no_order_overwrites_a_stop_by_hand),
		cmocka_unit_test(a_failed_stop_by_hand_needs_a_new_word),
		cmocka_unit_test(an_attach_is_answered_when_the_log_shows_the_detach),
		cmocka_unit_test(a_write_that_is_only_a_part_is_not_acted_on),
		cmocka_unit_test(no_reset_follows_a_stop_that_has_ended_during_the_write),
		cmocka_unit_test(a_halt_without_the_log_stops_dependants_first),
		cmocka_unit_test(nothing_goes_up_once_the_node_has_given_up),
		cmocka_unit_test(the_lease_stays_once_the_node_has_given_up),
		cmocka_unit_test(a_lost_disk_counts_while_another_node_has_it),
		cmocka_unit_test(a_report_of_leftovers_stays_until_they_are_noted),
		cmocka_unit_test(a_file_that_cannot_be_read_may_be_another),
		cmocka_unit_test(a_revoked_copy_of_another_file_may_have_left_something),
		cmocka_unit_test(a_revoked_copy_counts_before_the_log_knows_of_it),
		cmocka_unit_test(a_mark_that_cannot_be_read_may_name_any_node),
		cmocka_unit_test(no_member_of_an_order_or_a_report_is_lost),
	};

	return cmocka_run_group_tests(tests, begin, end);
}
