/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: cluster rpc cluster/daemon/node_io.c cluster/daemon/lease_io.c cluster/daemon/log_io.c
 * LINK: cluster/daemon/proof_io.c cluster/daemon/power_io.c cluster/daemon/reservation_io.c
 * LINK: cluster/daemon/locks_io.c cluster/daemon/config_io.c
 *
 * test_clusterd_parts.c - the parts of clusterd that turn answers into proofs and leases (S1, S4, S5).
 *
 * They run with the real dispatcher. Clock, disk, lockd, fencer and watchdogd are this file's.
 * n1 has most votes, and n2 never answers.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <stdlib.h>
#include <cmocka.h>

#include "base/timing_cluster.h"
#include "cluster/daemon/lease_io.h"
#include "cluster/daemon/memory_io.h"
#include "cluster/daemon/node_io.h"
#include "cluster/daemon/proof_io.h"
#include "cluster/member_io.h"
#include "diskhb/key_io.h"
#include "host/boot_timer.h"
#include "host/clock.h"
#include "host/json.h"
#include "host/program.h"
#include "watchdog/client/watch_since_io.h"

enum { MEMBER_MS = 2000, DRAIN_MS = 3000, STEP_MS = 50, QUESTIONS_MAX = 64 };

static struct clusterd it;
static struct cluster_conf conf;
static struct memory memory;
static mono_t now;

static struct {
	struct store_image image; /* of the file */
	struct member_io *saving;
	int disk_hangs, watchdog_refuses, was_rolled_back;
	uint32_t watchdog_late_ms;
	mono_t watchdog_since;	    /* as it was last renewed */
	mono_t watchdog_due;	    /* as it was last opened */
	struct takeover_action ask; /* the last */
	rpc_done *answer;	    /* of lockd */
	rpc_done *view_answer;
	void *questions[QUESTIONS_MAX];
	unsigned questions_count;
	child_done fencer_ends;
	void *fencer;
	int fencer_is_killed, watchdog_is_harmless, arbiter_is_asked, writes;
	char closed[128]; /* why lockd may start no command */
	struct err applied;
} world;

/* ---- the machine ---- */

mono_t clock_now(void)
{
	return now;
}

int boot_timer_init(struct boot_timer *timer, uv_loop_t *loop,
		    void (*fired)(struct boot_timer *timer), void *data)
{
	(void)timer, (void)loop, (void)fired, (void)data;
	return 0;
}

void boot_timer_set(struct boot_timer *timer, mono_t when)
{
	(void)timer, (void)when;
}

int member_io_load(struct member_io *io, uint8_t data[MEMBER_BYTES_MAX + 1], size_t *bytes,
		   struct err *err)
{
	static struct log empty;

	(void)io, (void)err;
	*bytes = world.image.version.identity ? member_out(data, 1, &world.image, &empty) : 0;
	return 0;
}

void member_io_save(struct member_io *io, uv_loop_t *loop, const uint8_t *data, size_t bytes)
{
	(void)loop, (void)data, (void)bytes;
	world.saving = io;
}

int rpc_link_ask(struct rpc_link *link, const char *op, json_t *fields, rpc_done *done,
		 void *context, struct err *err)
{
	(void)link;
	if (strcmp(op, "view") == 0) {
		snprintf(world.closed, sizeof world.closed, "%s", member_text(fields, "closed"));
		json_decref(fields);
		world.view_answer = done;
		return err_set(err, RC_UNREACHABLE, NULL, "no answer follows");
	}
	json_decref(fields);
	if (strcmp(op, "subscribe") == 0) {
		link->client = (void *)&world;
		return 0;
	}
	assert_true(world.questions_count < QUESTIONS_MAX);
	world.answer = done;
	world.questions[world.questions_count++] = context;
	return 0;
}

int cluster_key_read(const char *path, struct cluster_key *key, struct err *err)
{
	(void)path, (void)key, (void)err;
	return 0;
}

void cluster_key_wipe(struct cluster_key *key)
{
	(void)key;
}

const char *cluster_key_path(void)
{
	return "key";
}

/* The write of a configuration, which fails. */
int uv_queue_work(uv_loop_t *loop, uv_work_t *work, uv_work_cb run, uv_after_work_cb done)
{
	(void)loop;
	world.writes++;
	run(work);
	done(work, 0);
	return 0;
}

int program_find(const char *name, char path[PATH_MAX], struct err *err)
{
	(void)err;
	snprintf(path, PATH_MAX, "%s", name);
	return 0;
}

struct child *child_start(struct child_host *host, const struct child_spec *spec, child_done done,
			  void *arg, struct err *err)
{
	(void)host, (void)spec, (void)err;
	world.fencer_ends = done;
	world.fencer = arg;
	return arg;
}

void child_kill(struct child *child, int hard)
{
	(void)child, (void)hard;
	world.fencer_is_killed = 1;
}

int holdfast_watchdog_renew(struct holdfast_watchdog *watchdog, int64_t since_ns,
			    struct holdfast_watchdog_terms *terms)
{
	(void)watchdog;
	world.watchdog_since.ns = since_ns;
	*terms = (struct holdfast_watchdog_terms){ .device_ms = conf.watchdog_ms +
								world.watchdog_late_ms,
						   .proof = HOLDFAST_WATCHDOG_PROOF_HARDWARE };
	if (world.watchdog_is_harmless)
		terms->proof = HOLDFAST_WATCHDOG_PROOF_NONE;
	return world.watchdog_refuses ? -1 : 0;
}

int watch_open_since(const char *name, uint32_t deadline_ms, int64_t since_ns,
		     struct holdfast_watchdog **watchdog, struct holdfast_watchdog_terms *terms)
{
	(void)name;
	world.watchdog_due = mono_add_ms((mono_t){ since_ns }, deadline_ms);
	*watchdog = (void *)&world;
	return holdfast_watchdog_renew(*watchdog, since_ns, terms);
}

int holdfast_watchdog_open(const char *name, uint32_t deadline_ms,
			   struct holdfast_watchdog **watchdog,
			   struct holdfast_watchdog_terms *terms)
{
	return watch_open_since(name, deadline_ms, now.ns, watchdog, terms);
}

int holdfast_watchdog_close(struct holdfast_watchdog *watchdog)
{
	(void)watchdog;
	return 0;
}

/* ---- the rest of clusterd ---- */

const char *clusterd_name(const struct clusterd *daemon, unsigned node)
{
	(void)daemon;
	return node == 1 ? "n1" : "n2";
}

int clusterd_coordinates(const struct clusterd *daemon)
{
	return daemon->lease.is_held && view_core_is_coordinator(&daemon->node.views);
}

struct clusterd_arbiter *clusterd_arbiter_of(struct clusterd *daemon, uint64_t identity)
{
	return identity == daemon->arbiters[0].identity ? daemon->arbiters : NULL;
}

int clusterd_is_paused(const struct clusterd *daemon, unsigned node)
{
	(void)daemon, (void)node;
	return 0;
}

const char *clusterd_list(const struct clusterd *daemon, nodes_t nodes, struct clusterd_list *list)
{
	(void)daemon, (void)nodes, (void)list;
	return "some";
}

const char *clusterd_asker(const struct rpc_call *call)
{
	(void)call;
	return "root";
}

void clusterd_event(struct clusterd *daemon, const char *kind, enum daemon_weight weight,
		    json_t *fields, const char *fmt, ...)
{
	(void)daemon, (void)kind, (void)weight, (void)fmt;
	json_decref(fields);
}

void clusterd_alarm(struct clusterd *daemon, const char *what, const struct err *err)
{
	(void)daemon, (void)what, (void)err;
}

json_t *clusterd_why(const struct err *err)
{
	(void)err;
	abort();
}

void clusterd_call_keep(struct rpc_call **slot, struct rpc_call *call)
{
	*slot = call;
}

void clusterd_call_end(struct rpc_call **slot, json_t *fields, const struct err *err)
{
	*slot = NULL;
	json_decref(fields);
	world.applied = err ? *err : (struct err){ 0 };
}

void clusterd_call_pass(struct rpc_call *call, struct rpc_link *link, json_t *fields)
{
	(void)call, (void)link, (void)fields;
	fail();
}

int clusterd_ask(struct clusterd *daemon, const char *op, json_t *fields, rpc_done *done,
		 void *context, struct err *err)
{
	(void)daemon;
	return rpc_link_ask(NULL, op, fields, done, context, err);
}

static int ask_note(struct clusterd *daemon, const struct takeover_action *ask)
{
	(void)daemon;
	world.ask = *ask;
	return 0;
}

static void news_note(struct clusterd *daemon, const struct dispatch_news *news)
{
	(void)daemon;
	world.was_rolled_back |= news->kind == DISPATCH_ROLLED_BACK;
}

static int arbiter_note(struct clusterd *daemon, struct clusterd_arbiter *arbiter,
			uint64_t identity, const struct paxos_block *block)
{
	(void)daemon, (void)arbiter, (void)identity, (void)block;
	return world.arbiter_is_asked = 1;
}

static const struct clusterd_part note_part = { .news = news_note,
						.arbiter = arbiter_note,
						.fence = ask_note };
extern const struct clusterd_part node_part, log_part, proof_part, power_part, reservation_part,
	locks_part, config_part;
const struct clusterd_part *const clusterd_parts[] = { &note_part,   &node_part,  &log_part,
						       &proof_part,  &power_part, &reservation_part,
						       &config_part, NULL };

static void settle(void)
{
	it.has_changed = 1;
	for (node_settle(&it); it.has_changed; node_settle(&it)) {
		it.has_changed = 0;
		FOR_EACH_PART (part, changed)
			part->changed(&it);
	}
}

static void save_end(void)
{
	struct member_io *io = world.saving;

	world.saving = NULL;
	if (io)
		io->saved(io->context, 0, NULL);
}

static void time_passes(unsigned ms)
{
	for (unsigned passed = 0; passed < ms; passed += STEP_MS) {
		now = mono_add_ms(now, STEP_MS);
		if (!world.disk_hangs)
			save_end();
		settle();
	}
}

/* ---- what a test can do ---- */

/* To all that it was asked. NULL: the connection ends. */
static void lockd_answers(const char *state)
{
	const struct err err = { .rc = RC_UNREACHABLE };
	json_t *answer = state ? json_pack("{s:s}", "state", state) : NULL;

	while (world.questions_count)
		world.answer(world.questions[--world.questions_count], answer, state ? NULL : &err);
	json_decref(answer);
}

static void fencer_exits(int status)
{
	void *fencer = world.fencer;

	assert_non_null(fencer);
	world.fencer = NULL;
	world.fencer_ends(fencer,
			  &(struct child_result){ .exit_status = status,
						  .term_signal = status < 0 ? SIGKILL : 0 });
}

static void until_asked(void)
{
	world.ask.token = 0;
	for (unsigned steps = 0; !world.ask.token; steps++) {
		assert_true(steps < 1000);
		time_passes(STEP_MS);
	}
}

static unsigned proven(void)
{
	return proof_of(&it, 2).resources;
}

static const char *why_closed(void)
{
	conf.disks_count = conf.arbiters_count;
	locks_part.tick(&it, now);
	locks_part.changed(&it);
	return world.closed;
}

#define HEAD "CLUSTER_NAME c\nMEMBER_TIMEOUT 2s\nQS_HOST 10.0.0.9\n"
#define N1 "NODE_NAME n1\nHEARTBEAT_IP 10.0.0.1\n"
#define N2 "NODE_NAME n2\nHEARTBEAT_IP 10.0.0.2\n"

/* Both nodes, from a text. It returns when n2 is lost. */
static void configured(void)
{
	static const char text[] = HEAD "FENCE_TIMEOUT 60\n" N1 N2;
	struct err err;

	if (cluster_conf_read(&conf, "text", text, strlen(text), &err))
		fail_msg("%s", err.text);
	time_passes(3 * MEMBER_MS);
	assert_int_equal(it.view->lost, node_bit(2));
}

/* Returns the refusal, or "". */
static const char *apply(const char *text)
{
	static struct rpc_call call;
	const struct clusterd_op *op = config_part.ops;
	json_t *request = json_pack("{s:s}", "text", text);

	while (strcmp(op->name, "apply") != 0)
		op++;
	call.request = request;
	op->run(&it, &call);
	settle();
	json_decref(request);
	return world.applied.text;
}

/* The next step begins an heir, whose file has a view of both nodes. */
static int begin(void **state)
{
	static uint32_t incarnation;
	struct err err;

	(void)state;
	incarnation += 100;
	now = mono_add_ms(now, 60000);
	memset(&world, 0, sizeof world);
	world.image = (struct store_image){ .version = { 21, 5, 9 },
					    .view = { .epoch = 5,
						      .settings.votes = { 0, 2, 1 },
						      .bounds = { VIEW_UNBOUNDED, VIEW_UNBOUNDED },
						      .members = 3,
						      .replicas = 3,
						      .coordinator = 1,
						      .incarnations = { 0, incarnation, 12 },
						      .stores = { 0, 21, 22 } } };
	memory = (struct memory){ .first = incarnation,
				  .incarnation = incarnation,
				  .member_since = 5,
				  .trusted = world.image.version };
	conf = (struct cluster_conf){ .member_ms = MEMBER_MS,
				      .drain_ms = DRAIN_MS,
				      .fence_ms = 60000,
				      .watchdog_proves = 1,
				      .node_set = 3,
				      .guards[0].lock = "db" };
	it.conf = &conf;
	it.memory = &memory;
	it.view = &it.node.views.view;
	it.self = it.channels = 1;
	it.arbiters_count = 0;
	it.is_outdated = 0;
	assert_int_equal(config_part.begin(&it, &err), 0);
	return node_part.begin(&it, &err);
}

/* The parts keep their state from test to test, so nothing may stay under way. */
static int end(void **state)
{
	(void)state;
	memory.is_halted = 1;
	lease_core_end(&memory.lease, LEASE_EVICTED);
	settle();
	save_end();
	lockd_answers(NULL);
	if (world.fencer)
		fencer_exits(1);
	settle();
	return 0;
}

/* ---- the tests ---- */

static void silence_of_lockd_proves_nothing(void **state)
{
	(void)state;
	conf.guards_count = 1;
	until_asked();
	time_passes(timing_view_claim_ms(MEMBER_MS) + MEMBER_MS);
	assert_int_equal(world.ask.failures, 1);
	assert_int_equal(proven(), 0);
}

static void error_of_lockd_proves_nothing(void **state)
{
	(void)state;
	conf.guards_count = 1;
	until_asked();
	lockd_answers(NULL);
	time_passes(MEMBER_MS);
	assert_int_equal(proven(), 0);
	lockd_answers("excluded");
	time_passes(MEMBER_MS);
	assert_int_equal(proven(), TAKEOVER_DATA);
}

static void holder_that_does_not_vouch_proves_nothing(void **state)
{
	(void)state;
	conf.guards_count = 1;
	until_asked();
	lockd_answers("held");
	time_passes(MEMBER_MS);
	assert_int_equal(proven(), 0);
}

static void cut_ends_when_it_is_no_longer_wanted(void **state)
{
	(void)state;
	conf.nodes[2].has_power = 1;
	until_asked();
	assert_false(world.fencer_is_killed);
	memory.is_halted = 1;
	time_passes(2 * MEMBER_MS);
	assert_true(world.fencer_is_killed);
}

static void killed_fencer_proves_nothing(void **state)
{
	(void)state;
	conf.nodes[2].has_power = 1;
	until_asked();
	fencer_exits(-1);
	time_passes(2 * DRAIN_MS);
	assert_int_equal(proven(), 0);
	/* Its agent may still cut the node, so that stays out. */
	fencer_exits(0);
	time_passes(conf.fence_ms / 2);
	assert_int_equal(proven(), TAKEOVER_ALL);
	assert_int_equal(it.view->lost, node_bit(2));
	time_passes(conf.fence_ms);
	assert_int_equal(it.view->lost, 0);
}

static void cut_of_an_earlier_loss_spares_none(void **state)
{
	(void)state;
	conf.nodes[2].has_power = 1;
	until_asked();
	world.ask.epoch -= 2;
	proof_answered(&it, &world.ask, PROOF_PROVEN, NULL);
	assert_false(proof_was_cut(&it, 2));
}

static void cut_does_not_count_beyond_a_missed_view(void **state)
{
	struct view view;

	(void)state;
	conf.nodes[2].has_power = 1;
	until_asked();
	proof_answered(&it, &world.ask, PROOF_PROVEN, NULL);
	view = *it.view;
	it.view = &view;
	for (unsigned step = 1; step <= 2; step++) {
		view.epoch += step;
		proof_part.news(&it,
				&(struct dispatch_news){ .kind = DISPATCH_VIEW, .view = &view });
		assert_int_equal(proof_was_cut(&it, 2), step == 1);
	}
}

static void power_stays_off_while_another_cut_waits(void **state)
{
	child_done off_ends;

	(void)state;
	conf.nodes[2].has_power = conf.powers_on = 1;
	until_asked();
	off_ends = world.fencer_ends;
	power_part.fence(&it, &world.ask);
	fencer_exits(0);
	assert_true(!world.fencer_ends || world.fencer_ends == off_ends);
}

static void ejected_member_has_not_halted_clean(void **state)
{
	(void)state;
	time_passes(3 * MEMBER_MS);
	assert_true(memory.member_since);
	memory.is_ejected = 1;
	conf.watchdog_ms = 0;
	time_passes(6 * MEMBER_MS);
	assert_false(memory.member_since);
	assert_false(memory.has_halted_clean);
}

static void heir_knows_the_bounds_that_were_named(void **state)
{
	(void)state;
	memory.first = memory.incarnation = 7;
	memory.named_bounds.reset_ms = 1234;
	time_passes(STEP_MS);
	assert_int_equal(it.node.views.config.named_bounds.reset_ms, 1234);
}

static void ejection_is_no_cut(void **state)
{
	(void)state;
	conf.nodes[2].has_power = 1;
	until_asked();
	world.ask.means = TAKEOVER_RESERVATION;
	proof_answered(&it, &world.ask, PROOF_PROVEN, NULL);
	assert_false(proof_was_cut(&it, 2));
	world.ask.means = TAKEOVER_POWER;
	proof_answered(&it, &world.ask, PROOF_PROVEN, NULL);
	assert_true(proof_was_cut(&it, 2));
}

static void watchdog_counts_from_the_start_of_the_lease(void **state)
{
	struct view_action lease;

	(void)state;
	conf.watchdog_ms = 1000;
	time_passes(3 * MEMBER_MS);
	lease = (struct view_action){ .until = it.lease.until, .stop_by = it.lease.stop_by };
	now = mono_add_ms(now, STEP_MS);
	assert_true(lease_renew(&it, &lease, 0));
	assert_int_equal(mono_add_ms(world.watchdog_since, memory.armed_ms).ns, lease.stop_by.ns);
}

static void idle_node_takes_no_dependant(void **state)
{
	(void)state;
	time_passes(3 * MEMBER_MS);
	assert_int_equal(lease_attach(&it, "db", &world.applied), 0);
	lease_detach(&it, "db");
	memory.is_idle = 1;
	assert_int_equal(lease_attach(&it, "db", &world.applied), RC_STATE);
}

static void each_guarded_lock_is_asked_for(void **state)
{
	(void)state;
	conf.guards[1].lock = conf.guards[2].lock = "web";
	conf.guards_count = 3;
	until_asked();
	assert_int_equal(world.questions_count, 2);
}

static void member_has_not_halted_clean(void **state)
{
	(void)state;
	memory.has_halted_clean = 1;
	time_passes(3 * MEMBER_MS);
	assert_false(memory.has_halted_clean);
}

static void heir_keeps_the_deadline_of_the_watchdog(void **state)
{
	uint32_t watchdog_ms;

	(void)state;
	conf.watchdog_ms = memory.armed_ms = 9000;
	memory.lease.stop_by = mono_add_ms(now, 1000);
	assert_int_equal(lease_prepare(&it, &watchdog_ms, &world.applied), 0);
	assert_int_equal(world.watchdog_due.ns, memory.lease.stop_by.ns);
}

static void heir_waits_for_a_deadline_that_it_cannot_take_over(void **state)
{
	uint32_t watchdog_ms;

	(void)state;
	conf.watchdog_ms = memory.armed_ms = 9000;
	memory.member_since = 1;
	world.watchdog_refuses = 1;
	assert_int_equal(lease_prepare(&it, &watchdog_ms, &world.applied), RC_STATE);
}

static void slower_watchdog_that_still_fits_is_left_to_an_heir(void **state)
{
	(void)state;
	conf.watchdog_ms = 1000;
	time_passes(3 * MEMBER_MS);
	assert_false(it.is_outdated);
	conf.watchdog_ms++; /* and so the device */
	time_passes(MEMBER_MS);
	assert_true(it.is_outdated);
}

static void power_proves_after_the_drain(void **state)
{
	(void)state;
	conf.nodes[2].has_power = 1;
	until_asked();
	fencer_exits(0);
	time_passes(DRAIN_MS - STEP_MS);
	assert_int_equal(proven(), 0);
	time_passes(MEMBER_MS);
	assert_int_equal(proven(), TAKEOVER_ALL);
}

/* The node may have returned in between, in views that we have missed. */
static void proof_counts_in_its_view_only(void **state)
{
	static struct view later;

	(void)state;
	conf.guards_count = 1;
	until_asked();
	lockd_answers("excluded");
	time_passes(MEMBER_MS);
	assert_int_equal(proven(), TAKEOVER_DATA);
	later = *it.view;
	later.epoch += 3;
	it.view = &later;
	assert_int_equal(proven(), 0);
	/* Nor does it count for a later loss, when that is over. */
	proof_part.news(&it, &(struct dispatch_news){ .kind = DISPATCH_VIEW, .view = &later });
	later.lost = 0;
	assert_int_equal(proven(), 0);
}

static void answer_to_a_former_incarnation_proves_nothing(void **state)
{
	struct takeover_action former;

	conf.guards_count = 1;
	until_asked();
	former = world.ask;
	end(state);
	begin(state);
	conf.guards_count = 1;
	until_asked();
	node_fence_done(&it, &former, PROOF_PROVEN, NULL);
	time_passes(MEMBER_MS);
	assert_int_equal(proven(), 0);
	node_fence_done(&it, &world.ask, PROOF_PROVEN, NULL);
	time_passes(MEMBER_MS);
	assert_int_equal(proven(), TAKEOVER_DATA);
}

static void arbiter_answers_no_later_incarnation(void **state)
{
	mono_t stepped_at;

	it.arbiters_count = 1;
	it.arbiters[0].identity = world.image.view.settings.arbiters[0] = 77;
	time_passes(MEMBER_MS);
	assert_true(world.arbiter_is_asked);
	end(state);
	begin(state);
	it.arbiters_count = 1;
	world.image.view.settings.arbiters[0] = 77;
	time_passes(MEMBER_MS);
	stepped_at = it.node.now;
	now = mono_add_ms(now, 1);
	node_arbiter_done(&it, 77, RC_TIMEOUT, NULL);
	assert_int_equal(it.node.now.ns, stepped_at.ns);
}

static void lease_ends_if_the_watchdog_resets_nothing(void **state)
{
	(void)state;
	conf.watchdog_ms = 1000;
	time_passes(3 * MEMBER_MS);
	world.watchdog_is_harmless = 1;
	time_passes(timing_lease_ms(MEMBER_MS));
	assert_false(it.lease.is_held);
}

static void lease_ends_if_the_watchdog_refuses(void **state)
{
	(void)state;
	conf.watchdog_ms = 1000;
	time_passes(3 * MEMBER_MS);
	assert_true(it.lease.is_held);
	world.watchdog_refuses = 1;
	time_passes(timing_lease_ms(MEMBER_MS));
	assert_true(it.node.views.is_quorate);
	assert_false(it.lease.is_held);
}

static void lease_ends_if_the_watchdog_is_slower_than_published(void **state)
{
	(void)state;
	conf.watchdog_ms = 1000;
	time_passes(3 * MEMBER_MS);
	world.watchdog_late_ms = 1;
	time_passes(timing_lease_ms(MEMBER_MS));
	assert_false(it.lease.is_held);
}

static void cores_get_the_times_of_the_configuration(void **state)
{
	(void)state;
	conf.watchdog_ms = 7000;
	conf.stop_ms = 1500;
	conf.drift_ppm = 300;
	conf.nodes[2].has_power = 1;
	conf.fence_ms = 77000;
	time_passes(STEP_MS);
	assert_int_equal(it.node.takeover.config.request_ms, 77000);
	assert_int_equal(it.node.views.config.watchdog_ms, 7000);
	assert_int_equal(it.node.views.config.stop_ms, 1500);
	assert_int_equal(it.node.takeover.config.drift_ppm, 300);
	assert_int_equal(it.node.takeover.config.drain_ms, DRAIN_MS);
}

static void policy_suicide_makes_the_lease_fatal(void **state)
{
	(void)state;
	conf.watchdog_ms = 1000;
	conf.policy = CLUSTER_SUICIDE;
	time_passes(3 * MEMBER_MS);
	assert_true(memory.lease.is_fatal);
	memory.lease.is_fatal = 0; /* or the incarnation would not end */
}

static void store_needs_its_witnesses_after_a_halt(void **state)
{
	(void)state;
	memory.first = 0;
	time_passes(3 * MEMBER_MS);
	assert_false(it.node.store.is_trusted);
}

static void frozen_lease_ends_though_the_watchdog_refuses(void **state)
{
	(void)state;
	conf.watchdog_ms = 1000;
	time_passes(3 * MEMBER_MS);
	memory.lease.stop_by = MONO_NEVER;
	world.watchdog_refuses = 1;
	time_passes(timing_lease_ms(MEMBER_MS));
	assert_non_null(it.lease.stop);
}

static void put_done(void *context, int rc)
{
	*(int *)context = rc;
}

static void entry_is_acknowledged_when_it_is_saved(void **state)
{
	static int rc = 1;

	(void)state;
	time_passes(3 * MEMBER_MS);
	world.disk_hangs = 1;
	assert_int_equal(log_put(&it, KEY_PAUSED, "", 1, put_done, &rc), 0);
	time_passes(MEMBER_MS / 2);
	assert_int_equal(rc, 1);
	world.disk_hangs = 0;
	time_passes(MEMBER_MS / 2);
	assert_int_equal(rc, 0);
}

static void entry_of_a_former_coordinator_is_not_acknowledged(void **state)
{
	static int rc = 1;

	(void)state;
	time_passes(3 * MEMBER_MS);
	world.disk_hangs = 1;
	assert_int_equal(log_put(&it, KEY_PAUSED, "", 1, put_done, &rc), 0);
	it.node.views.view.coordinator = 2;
	log_part.news(&it, &(struct dispatch_news){ .kind = DISPATCH_VIEW });
	it.node.log.log.committed += 2; /* entries of the new one */
	log_part.changed(&it);
	assert_int_equal(rc, RC_TIMEOUT);
}

static void file_that_is_older_than_in_this_boot_is_given_up(void **state)
{
	(void)state;
	world.image.version.generation--;
	time_passes(STEP_MS);
	assert_true(world.was_rolled_back);
	/* It cannot be replaced here. So nothing begins, until the admin has removed it. */
	time_passes(MEMBER_MS);
	assert_int_equal(node_check(&it, &world.applied), RC_INTERNAL);
	world.image.version.identity = 0;
	time_passes(MEMBER_MS);
	assert_int_equal(node_check(&it, &world.applied), 0);
}

static void locks_need_the_disk_of_the_view_and_a_proven_past(void **state)
{
	static const struct cluster_arbiter disk = { .kind = CLUSTER_DISK };
	static struct view view;

	(void)state;
	time_passes(3 * MEMBER_MS);
	view = *it.view;
	it.view = &view;
	conf.arbiters_count = 1;
	it.arbiters[0] = (struct clusterd_arbiter){ .conf = &disk, .identity = 77 };
	view.settings.arbiters[0] = 77;
	assert_non_null(strstr(why_closed(), "not known to be that of the cluster"));
	it.arbiters[0].health = ARBITER_BAD;
	assert_non_null(strstr(why_closed(), "not known to be that of the cluster"));
	it.arbiters[0].health = ARBITER_GOOD;
	assert_non_null(strstr(why_closed(), "shows no lockd")); /* the last of the checks */
	it.arbiters[0].is_in_doubt = 1;
	assert_non_null(strstr(why_closed(), "not known to be that of the cluster"));
	it.arbiters[0].is_in_doubt = 0;
	/* Another history may have the two other disks. */
	conf.arbiters_count = 3;
	for (unsigned a = 1; a < 3; a++) {
		view.settings.arbiters[a] = 80 + a;
		it.arbiters[a] = (struct clusterd_arbiter){ .conf = &disk, .identity = 80 + a };
	}
	assert_non_null(strstr(why_closed(), "not known to be that of the cluster"));
	it.arbiters[2].health = ARBITER_GOOD;
	assert_non_null(strstr(why_closed(), "shows no lockd"));
	view.settings.arbiters[0] = 78;
	assert_non_null(strstr(why_closed(), "not known to be that of the cluster"));
	view.lost |= node_bit(1);
	assert_non_null(strstr(why_closed(), "former boot"));
}

static void lost_node_stays_and_keeps_its_times(void **state)
{
	(void)state;
	configured();
	assert_non_null(strstr(apply(HEAD "FENCE_TIMEOUT 60\n" N1), "n2 cannot be removed"));
	assert_non_null(strstr(apply(HEAD "FENCE_TIMEOUT 50\n" N1 N2), "cannot be lowered"));
	assert_non_null(strstr(apply(HEAD "FENCE_TIMEOUT 60\n" N2 N1), "NODE_ID 1 is that of n1"));
}

static void configuration_is_written_when_it_is_committed(void **state)
{
	(void)state;
	configured();
	assert_int_equal(node_confirm(&it, it.view->epoch, 2), 0);
	time_passes(10 * MEMBER_MS);
	world.disk_hangs = 1;
	assert_string_equal(apply(HEAD N1), "");
	time_passes(MEMBER_MS / 4);
	assert_int_equal(it.node.removed, node_bit(2));
	assert_int_equal(world.writes, 0);
	world.disk_hangs = 0;
	time_passes(MEMBER_MS / 4);
	assert_int_equal(world.writes, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

static void lockd_reports(int is_resting)
{
	json_t *answer = json_pack("{s:b}", "resting", is_resting);

	why_closed();
	world.view_answer(&it, answer, NULL);
	json_decref(answer);
}

/* S4: a lockd that stops wants no lease, but its command may still run. */
static void lockd_stays_attached_while_a_command_is_left(void **state)
{
	struct err err;

	(void)state;
	configured();
	assert_int_equal(lease_attach(&it, "lockd", &err), 0);
	lockd_reports(1);
	assert_true(lease_is_attached(&it, "lockd"));
	lockd_reports(0);
	assert_false(lease_is_attached(&it, "lockd"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(silence_of_lockd_proves_nothing),
		TEST(error_of_lockd_proves_nothing),
		TEST(holder_that_does_not_vouch_proves_nothing),
		TEST(cut_ends_when_it_is_no_longer_wanted),
		TEST(killed_fencer_proves_nothing),
		TEST(cut_of_an_earlier_loss_spares_none),
		TEST(cut_does_not_count_beyond_a_missed_view),
		TEST(power_stays_off_while_another_cut_waits),
		TEST(ejected_member_has_not_halted_clean),
		TEST(heir_knows_the_bounds_that_were_named),
		TEST(ejection_is_no_cut),
		TEST(watchdog_counts_from_the_start_of_the_lease),
		TEST(idle_node_takes_no_dependant),
		TEST(each_guarded_lock_is_asked_for),
		TEST(member_has_not_halted_clean),
		TEST(heir_keeps_the_deadline_of_the_watchdog),
		TEST(heir_waits_for_a_deadline_that_it_cannot_take_over),
		TEST(slower_watchdog_that_still_fits_is_left_to_an_heir),
		TEST(power_proves_after_the_drain),
		TEST(proof_counts_in_its_view_only),
		TEST(answer_to_a_former_incarnation_proves_nothing),
		TEST(arbiter_answers_no_later_incarnation),
		TEST(lease_ends_if_the_watchdog_resets_nothing),
		TEST(lease_ends_if_the_watchdog_refuses),
		TEST(lease_ends_if_the_watchdog_is_slower_than_published),
		TEST(cores_get_the_times_of_the_configuration),
		TEST(policy_suicide_makes_the_lease_fatal),
		TEST(store_needs_its_witnesses_after_a_halt),
		TEST(frozen_lease_ends_though_the_watchdog_refuses),
		TEST(entry_is_acknowledged_when_it_is_saved),
		TEST(entry_of_a_former_coordinator_is_not_acknowledged),
		TEST(locks_need_the_disk_of_the_view_and_a_proven_past),
		TEST(lost_node_stays_and_keeps_its_times),
		TEST(configuration_is_written_when_it_is_committed),
		TEST(file_that_is_older_than_in_this_boot_is_given_up),
		TEST(lockd_stays_attached_while_a_command_is_left),
	};

	/* A file that is given up would be replaced. */
	setenv("HOLDFAST_STATE_DIR", "/nonexistent", 1);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
