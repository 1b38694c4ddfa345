/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_lockd_lock_io.c - lockd's part for named locks, with the daemon and the slots faked: what comes out of
 * the daemon while the part is at work, what of it a new beginning ends, how often those who wait look.
 *
 * LINK: lockd
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "host/clock.h"
#include "lockd/daemon/lockd_cluster_io.h"
#include "lockd/daemon/lockd_disks_io.h"
#include "lockd/daemon/lockd_heartbeat_io.h"
#include "lockd/daemon/lockd_off_io.h"
#include "lockd/daemon/lockd_parts.h"
#include "lockd/locks/lock_io.h"

enum { SLOTS = 4, LEASE_MS = 60000, DRAIN_MS = 700, READS_MAX = 256, WAITERS = 60 };

struct read {
	uint64_t token;
	lock_slot_done *done;
	void *context;
};

static struct lockd lockd = {
	.super = { .nodes_max = 2, .locks_max = SLOTS },
	.config = { .node = 1, .lease_ms = LEASE_MS, .drain_ms = DRAIN_MS },
	.options = { .node = 1, .lease_ms = LEASE_MS, .run_dir = "/nonexistent" },
};
static void *data;
static struct read reads[READS_MAX];
static size_t reads_count;
static unsigned claims, rests, failed;
static int failed_rc, note_rc, is_file_new;
static size_t waived;
static const char *package_group;
static void (*at_rest)(void);
static mono_t lease_until;
static const struct lock_note *former; /* of a command that a former lockd has left */
static unsigned kills, stales, takeovers;

/* ---- the daemon ---- */

struct hb_io {
	struct hb_core core;
};

const struct hb_core *hb_io_core(const struct hb_io *io)
{
	return &io->core;
}

void hb_io_event(struct hb_io *, struct hb_event *)
{
}

void **lockd_data(struct lockd *, const struct lockd_part *)
{
	return &data;
}

struct off_memory lockd_off_memory(struct lockd *, uint16_t)
{
	return (struct off_memory){ 0 };
}

int lockd_disks_hang(const struct lockd *)
{
	return 0;
}

int lockd_disks_work(const struct lockd *)
{
	return 1;
}

mono_t lockd_lease_until(const struct lockd *)
{
	return lease_until;
}

int lockd_cluster_guards_check(const char *, struct err *)
{
	return 0;
}

void lockd_slot_yield(struct lockd *)
{
	fail();
}

int lockd_cluster_file_is_new(void)
{
	return is_file_new;
}

int lockd_cluster_super_keep(const struct lockd *, struct err *)
{
	return 0;
}

int lockd_rest_begin(struct lockd *, struct err *err)
{
	if (at_rest) {
		at_rest();
		return err_set(err, RC_STATE, NULL, "no lease");
	}
	rests++;
	return 0;
}

void lockd_rest_end(struct lockd *)
{
	rests--;
}

const char *lockd_node_name(const struct lockd *, uint16_t)
{
	return "x";
}

void lockd_event(struct lockd *, enum lockd_topic, json_t *fields)
{
	json_decref(fields);
}

void daemon_log(enum daemon_weight, const char *, ...)
{
}

void lockd_say(struct lockd *, enum daemon_weight, const char *, ...)
{
}

void rpc_call_ok(struct rpc_call *call, json_t *fields)
{
	assert_string_equal(call->op, "waive");
	waived = json_array_size(json_object_get(fields, "names"));
	json_decref(fields);
}

void rpc_call_fail(struct rpc_call *, const struct err *err)
{
	failed++;
	failed_rc = err->rc;
}

void rpc_call_progress(struct rpc_call *, const char *, json_t *fields)
{
	json_decref(fields);
}

int rpc_call_text(const struct rpc_call *call, const char *member, int, const char **value,
		  struct err *)
{
	const char *text = json_string_value(json_object_get(call->request, member));

	if (text)
		*value = text;
	return 0;
}

int rpc_call_number(const struct rpc_call *call, const char *member, int, int64_t, int64_t,
		    int64_t *value, struct err *)
{
	const json_t *number = json_object_get(call->request, member);

	if (number)
		*value = json_integer_value(number);
	return 0;
}

int lockd_call_node(const struct rpc_call *call, const char *member, uint16_t *node, struct err *)
{
	*node = (uint16_t)json_integer_value(json_object_get(call->request, member));
	return 0;
}

/* ---- slots, and what runs ---- */

struct lock_slots *lock_slots_open(struct lockd *)
{
	return NULL;
}

void lock_slots_join(struct lock_slots *, uint32_t, uint32_t)
{
	reads_count = 0;
}

void lock_slot_read(struct lock_slots *, uint32_t, uint64_t token, lock_slot_done *done,
		    void *context)
{
	assert_true(reads_count < READS_MAX);
	reads[reads_count++] = (struct read){ token, done, context };
}

void lock_slot_claim(struct lock_slots *, uint32_t, uint64_t, const struct lock_term *, uint64_t,
		     lock_slot_done *, void *)
{
	claims++;
}

void lock_slots_forget(struct lock_slots *, const void *context)
{
	for (size_t i = 0; i < reads_count; i++)
		if (reads[i].context == context)
			reads[i--] = reads[--reads_count];
}

void lock_slots_answered(struct lock_slots *, unsigned, const struct disk_answer *)
{
}

void lock_slots_path(struct lock_slots *, unsigned, int)
{
}

void lock_slots_close(struct lock_slots *)
{
}

int lock_runs_find(struct lockd *, lock_run_found *found, lock_run_over *, void *context,
		   struct err *)
{
	if (former)
		found(NULL, former, context);
	former = NULL;
	return 0;
}

int lock_run_note(struct lock_run *, const struct lock_note *, struct err *err)
{
	return note_rc ? err_set(err, note_rc, NULL, "no room") : 0;
}

const json_t *lock_run_devices(const struct lock_run *)
{
	return NULL;
}

int lock_run_is_unwritten(const struct lock_run *)
{
	return 0;
}

void lock_run_devices_renew(struct lock_run *)
{
}

int lock_run_is_alone(const struct lock_run *)
{
	return 0;
}

int lock_run_is_of(const struct lock_run *, pid_t, pid_t)
{
	return 0;
}

int lockd_heartbeat_event(struct lockd *, struct hb_event *event)
{
	takeovers += event->kind == HB_EVENT_TAKEOVER;
	return 0;
}

void lockd_give_up(struct lockd *, const char *)
{
}

int lock_run_open(struct lockd *, const struct lock_run_setup *, lock_run_over *, void *,
		  struct lock_run **opened, struct err *)
{
	*opened = NULL;
	return 0;
}

void lock_run_stopped_set(struct lock_run *)
{
}

void lock_run_stale_set(struct lock_run *)
{
	stales++;
}

bool lock_run_is_stale(const struct lock_run *)
{
	return stales > 0;
}

void lock_run_doubt_set(struct lock_run *, int)
{
}

void lock_run_end(struct lock_run *)
{
	kills++;
}

const char *lock_run_package(const struct lock_run *)
{
	return package_group;
}

void lock_run_disown(struct lock_run *)
{
}

void lock_run_free(struct lock_run *)
{
}

/* ---- the world ---- */

static void note(enum hb_note_kind kind)
{
	const struct hb_note said = { .kind = kind, .value = 1 };

	lockd_lock_part.noted(&lockd, &said);
}

static int begin(void **)
{
	struct err err;

	reads_count = 0;
	claims = rests = failed = kills = stales = takeovers = 0;
	at_rest = NULL;
	package_group = NULL;
	note_rc = is_file_new = lockd.options.cluster = lockd.is_active = lockd.is_stopping = 0;
	lease_until = mono_add_ms(clock_now(), LEASE_MS);
	lockd.loop = (uv_loop_t){ 0 };
	assert_int_equal(uv_loop_init(&lockd.loop), 0);
	assert_int_equal(lockd_lock_part.begin(&lockd, &err), 0);
	note(HB_NOTE_ACTIVE);
	return 0;
}

static int end(void **)
{
	lockd_lock_part.end(&lockd);
	uv_run(&lockd.loop, UV_RUN_DEFAULT);
	return uv_loop_close(&lockd.loop);
}

static void run(struct rpc_call *call, const char *op)
{
	const struct lockd_op *ops = lockd_lock_part.ops;

	call->owner = &lockd;
	call->op = op;
	call->pid = getpid();
	while (strcmp(ops->name, op) != 0)
		ops++;
	ops->run(call);
}

static void ask(struct rpc_call *call, unsigned number)
{
	char name[16];
	json_t *request;

	snprintf(name, sizeof name, "lock%u", number);
	request = json_pack("{s:s, s:i}", "name", name, "pid", 2);
	*call = (struct rpc_call){ .request = request };
	run(call, "lock");
	json_decref(request);
	call->request = NULL;
}

static void answer_with(const struct lock_slot_answer *answer)
{
	const struct read read = reads[0];

	assert_true(reads_count > 0);
	memmove(reads, reads + 1, --reads_count * sizeof reads[0]);
	read.done(read.token, answer, read.context);
}

static void answer_free(void)
{
	answer_with(&(struct lock_slot_answer){ .rc = 0 });
}

/* ---- tests ---- */

static void lose_lease(void)
{
	lease_until = (mono_t){ INT64_MIN };
	note(HB_NOTE_LEASE_LOST);
}

static void die(void)
{
	lease_until = (mono_t){ INT64_MIN };
	lockd_lock_part.dying(&lockd);
	note(HB_NOTE_PEER);
}

/* Whether it may rest on the lease is asked inside a step, and the answer can be that the lease has
 * just ended. */
static void the_lease_ends_while_a_lock_is_claimed(void **)
{
	struct rpc_call call;

	at_rest = lose_lease;
	ask(&call, 1);
	answer_free();
	assert_int_equal(claims, 0);
	assert_int_equal(rests, 0);
}

static void the_node_dies_while_a_lock_is_claimed(void **)
{
	struct rpc_call call;

	at_rest = die;
	ask(&call, 1);
	answer_free();
	assert_int_equal(claims, 0);
	assert_int_equal(rests, 0);
	assert_int_equal(failed, 1);
}

static void a_list_ends_when_the_node_begins_anew(void **)
{
	struct rpc_call calls[2] = { 0 };
	json_t *request = json_object();

	for (int i = 0; i < 2; i++) {
		calls[i].request = request;
		run(&calls[i], "locks");
	}
	assert_int_equal(reads_count, 2);
	lose_lease();
	assert_int_equal(failed, 0);
	lease_until = mono_add_ms(clock_now(), LEASE_MS);
	note(HB_NOTE_ACTIVE);
	assert_int_equal(failed, 2);
	assert_int_equal(failed_rc, RC_STATE);
	json_decref(request);
}

static void a_crowd_looks_less_often(void **)
{
	static struct rpc_call calls[WAITERS];

	for (unsigned i = 0; i < WAITERS; i++) {
		static struct lock_term other = { .kind = LOCK_HELD, .node = 2, .incarnation = 1 };
		const struct lock_slot_answer held = { .term = 1, .told = &other };
		struct read read;

		ask(&calls[i], i);
		assert_true(reads_count > 0);
		read = reads[--reads_count];
		snprintf(other.name, sizeof other.name, "lock%u", i);
		read.done(read.token, &held, read.context);
		assert_int_equal(((struct lockd_locks *)data)->core.config.poll_ms,
				 i + 1 < 16 ? 250 : 250 * ((i + 1) / 8));
	}
}

static void an_old_command_ends_before_its_own_lease(void **)
{
	static const struct lock_note noted = { .name = "x",
						.until = { 3000 * MONO_NS_PER_MS },
						.kill_left_ms = 500 };
	struct err err = { 0 };

	former = &noted;
	assert_int_equal(lock_old_find(data, &err), 0);
	lock_old_look(data, mono_add_ms(noted.until, -501));
	assert_int_equal(kills, 0);
	lock_old_look(data, mono_add_ms(noted.until, -500));
	assert_int_equal(kills, 1);
}

static const struct lock_term of_node_2 = {
	.kind = LOCK_HELD, .name = "x", .node = 2, .incarnation = 1
};

static void a_taken_lock_leaves_stale_caches(void **)
{
	const struct lock_note noted = {
		.name = "x", .term = 1, .incarnation = 1, .until = lease_until
	};
	struct err err = { 0 };

	former = &noted;
	assert_int_equal(lock_old_find(data, &err), 0);
	lock_old_join(data);
	assert_int_equal(stales, 0);
	answer_with(&(struct lock_slot_answer){ .term = 2, .told = &of_node_2 });
	assert_int_equal(kills, 1);
	assert_int_equal(stales, 1);
}

/* The heartbeat must know: if the holder writes again, it gets a pill (S12). */
static void a_break_counts_as_a_takeover(void **)
{
	struct lockd_locks *locks = data;
	json_t *request = json_pack("{s:s}", "name", "x");
	struct rpc_call call = { .request = request };

	locks->peers[1] = (struct lock_peer){ .state = LOCK_PEER_DEAD, .incarnation = 1 };
	run(&call, "break");
	json_decref(request);
	call.request = NULL;
	answer_with(&(struct lock_slot_answer){ .term = 1, .told = &of_node_2 });
	assert_int_equal(claims, 1);
	assert_int_equal(takeovers, 1);
}

static void an_ejected_node_waives_nothing(void **)
{
	static struct guard guard = { .lockd = &lockd, .lock = "x" };
	struct lockd_locks *locks = data;
	json_t *request = json_pack("{s:[s]}", "names", "x");

	locks->core.view = (struct lock_view){
		.epoch = 1, .since = 1, .members = 1, .is_attached = 1, .until = MONO_NEVER
	};
	locks->guards[0] = (struct lock_guard){ .locks = locks, .guard = &guard };
	guard.core.answer_by = MONO_NEVER;
	for (uint8_t is_ejected = 0; is_ejected <= 1; is_ejected++) {
		guard.core.memory.is_ejected = is_ejected;
		locks->guards_count = 1;
		run(&(struct rpc_call){ .request = request }, "waive");
		locks->guards_count = 0;
		assert_int_equal(waived, !is_ejected);
	}
	json_decref(request);
}

static void what_is_abandoned_or_detached_is_not_waived(void **)
{
	struct lockd_locks *locks = data;
	json_t *request = json_pack("{s:[s, s, s]}", "names", "x", "y", "z");

	locks->core.view = (struct lock_view){
		.epoch = 1, .since = 1, .members = 1, .is_attached = 1, .until = MONO_NEVER
	};
	json_decref(locks->abandoned);
	json_decref(locks->detached);
	locks->abandoned = json_pack("{s:b}", "x", 1);
	locks->detached = json_pack("{s:b}", "y", 1);
	run(&(struct rpc_call){ .request = request }, "waive");
	assert_int_equal(waived, 1);
	json_decref(request);
}

static void keeper_wishes(const char *wish)
{
	static struct rpc_call call;
	json_t *request = json_pack("{s:s, s:s, s:s}", "name", "x", "group", "g", "wish", wish);

	lockd.options.cluster = 1;
	call = (struct rpc_call){ .request = request };
	run(&call, "keep");
	json_decref(request);
	call.request = NULL;
}

/* The keeper asks again after RC_BUSY. A refusal would fail its package. */
static void a_stopping_lockd_puts_a_start_off(void **)
{
	lockd.is_active = lockd.is_stopping = 1;
	keeper_wishes("hold");
	assert_int_equal(failed, 1);
	assert_int_equal(failed_rc, RC_BUSY);
}

static void a_start_waits_until_the_cluster_file_is_read(void **)
{
	lockd.is_active = is_file_new = 1;
	keeper_wishes("hold");
	assert_int_equal(failed, 1);
	assert_int_equal(failed_rc, RC_BUSY);
}

static void a_detach_that_cannot_be_noted_keeps_the_lock(void **)
{
	const struct lock_note noted = {
		.name = "x", .term = 1, .incarnation = 1, .until = lease_until
	};
	struct lockd_locks *locks = data;
	struct err err = { 0 };

	former = &noted;
	package_group = "g";
	assert_int_equal(lock_old_find(locks, &err), 0);
	lock_old_join(locks);
	note_rc = RC_INTERNAL;
	keeper_wishes("detach");
	assert_int_equal(failed, 1);
	assert_int_equal(failed_rc, RC_INTERNAL);
	assert_int_equal(lock_core_stage(&locks->core, locks->asks->id), LOCK_STAGE_HELD);
}

/* A term that owes the ejection of our own key names the term of that key (S12). */
static void the_core_is_told_our_key(void **)
{
	static struct guard guard;
	struct lockd_locks *locks = data;

	guard.lockd = &lockd;
	guard.lock = "x";
	guard.core.memory.key = 0x900010002;
	locks->guards[0] = (struct lock_guard){ .locks = locks, .guard = &guard };
	locks->guards_count = 1;
	lock_guards_look(locks);
	locks->guards_count = 0;
	assert_int_equal(locks->guard_facts[0].key, guard.core.memory.key);
}

/* A dead holder that writes again may still run its commands (S12). */
static void the_core_is_told_of_the_undead(void **)
{
	static struct hb_io io;
	struct lockd_locks *locks = data;

	io.core.config.nodes_max = 2;
	io.core.peers[1] = (struct hb_peer){ .state = HB_PEER_DEAD, .undead = 1 };
	lockd.heartbeat = &io;
	lockd.is_active = 1;
	lock_peers_look(locks);
	lockd.heartbeat = NULL;
	lockd.is_active = 0;
	assert_true(locks->peers[1].undead);
}

/* A lock passes on by time only when the last write of its holder has landed (S7). */
static void the_core_is_told_the_drain(void **)
{
	assert_int_equal(((struct lockd_locks *)data)->core.config.drain_ms, DRAIN_MS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(the_lease_ends_while_a_lock_is_claimed, begin, end),
		cmocka_unit_test_setup_teardown(the_node_dies_while_a_lock_is_claimed, begin, end),
		cmocka_unit_test_setup_teardown(a_list_ends_when_the_node_begins_anew, begin, end),
		cmocka_unit_test_setup_teardown(a_crowd_looks_less_often, begin, end),
		cmocka_unit_test_setup_teardown(an_old_command_ends_before_its_own_lease, begin,
						end),
		cmocka_unit_test_setup_teardown(a_taken_lock_leaves_stale_caches, begin, end),
		cmocka_unit_test_setup_teardown(a_break_counts_as_a_takeover, begin, end),
		cmocka_unit_test_setup_teardown(an_ejected_node_waives_nothing, begin, end),
		cmocka_unit_test_setup_teardown(what_is_abandoned_or_detached_is_not_waived, begin,
						end),
		cmocka_unit_test_setup_teardown(a_stopping_lockd_puts_a_start_off, begin, end),
		cmocka_unit_test_setup_teardown(a_start_waits_until_the_cluster_file_is_read, begin,
						end),
		cmocka_unit_test_setup_teardown(a_detach_that_cannot_be_noted_keeps_the_lock, begin,
						end),
		cmocka_unit_test_setup_teardown(the_core_is_told_our_key, begin, end),
		cmocka_unit_test_setup_teardown(the_core_is_told_of_the_undead, begin, end),
		cmocka_unit_test_setup_teardown(the_core_is_told_the_drain, begin, end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
