/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: lockd base
 *
 * test_lock_core_job.c - single steps of one job, for moments that the simulated world does not hit.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/rc.h"
#include "lockd/locks/lock_core_parts.h"
#include "reservations/pr_wire.h"

enum { TERM = 5 };

static const uint64_t key = UINT64_C(0x900030002); /* of node 3, in term 2 */
static const struct lock_keys keys = { &key, 1 };
static const struct lock_guard_facts guard = {
	.is_ready = 1, .disks = 1, .digest = 7, .seen = 7, .key_cluster = 9, .keys = &keys
};
static const struct lock_peer peers[3];
static const struct lock_term released = {
	.kind = LOCK_RELEASED, .name = "db", .node = 2, .incarnation = 1
};

static struct lock_core core;
static struct lock_out out;
static struct lock_job *const job = &core.jobs[0];

/* Node 1 has a good lease, and a job for the guarded lock db. */
static void begin(enum lock_stage stage)
{
	const struct lock_config config = {
		.node = 1, .nodes_max = 3, .slots = 1, .lease_ms = 900, .term_left_ms = 300
	};

	lock_core_init(&core, &config, (mono_t){ 0 });
	core.incarnation = 1;
	core.lease_until = mono_add_ms(core.now, config.lease_ms);
	core.guards = &guard;
	*job = (struct lock_job){
		.stage = stage, .guard = 1, .term = TERM, .drain_from = MONO_NEVER
	};
	job->value = (struct lock_term){
		.kind = LOCK_HELD, .name = "db", .node = 1, .incarnation = 1
	};
	out.count = 0;
}

static void start_needs_lease_and_incarnation(void **)
{
	begin(LOCK_STAGE_GUARD);
	lock_job_guarded(&core, job, &out, 0);
	assert_int_equal(job->stage, LOCK_STAGE_HELD);
	begin(LOCK_STAGE_GUARD);
	core.now = core.lease_until;
	lock_job_guarded(&core, job, &out, 0);
	assert_int_equal(job->stage, LOCK_STAGE_UNGUARD);
	assert_true(job->is_unsettled);
	begin(LOCK_STAGE_CLAIM);
	core.incarnation = core.first = 2;
	lock_job_granted(&core, job, &out);
	assert_int_equal(job->stage, LOCK_STAGE_RELEASING);
}

static void ejection_counts_while_the_command_ends(void **)
{
	begin(LOCK_STAGE_ENDING);
	lock_job_guarded(&core, job, &out, RC_STATE);
	assert_int_equal(job->stage, LOCK_STAGE_KILL);
	begin(LOCK_STAGE_UNGUARD);
	lock_job_guarded(&core, job, &out, RC_STATE);
	assert_int_equal(job->why, LOCK_WHY_GUARD);
}

static void owed_ejection_is_passed_on(void **)
{
	struct lock_term said = released;

	said.guard = guard.digest;
	said.owed = 4;
	begin(LOCK_STAGE_READ);
	lock_job_judge(&core, job, &out, peers, TERM, &said);
	assert_int_equal(job->stage, LOCK_STAGE_CLAIM);
	assert_true(job->value.owed & said.owed);
}

/* The disk may be an old copy, which the holder has left (S12). */
static void key_of_an_old_term_proves_nothing(void **)
{
	const struct lock_term said = { .kind = LOCK_HELD, .node = 3, .guard = guard.digest };

	begin(LOCK_STAGE_READ);
	assert_true(lock_can_eject(&core, &guard, 2, &said));
	assert_false(lock_can_eject(&core, &guard, TERM, &said));
}

/* Does a disk with only this key prove an ejection, after `said` was decided as `term`? */
static int key_counts(uint16_t node, uint64_t key_term, uint64_t term, const struct lock_term *said)
{
	const uint64_t shown = pr_key_make(9, node, key_term ? lock_key_term(key_term) : 0);
	struct lock_guard_facts disk = guard;

	disk.keys = &(struct lock_keys){ &shown, 1 };
	begin(LOCK_STAGE_READ);
	core.config.node = 4;
	return lock_can_eject(&core, &disk, term, said);
}

/* The term that `node` claims to eject the holder of `said`, when the disk shows this key. */
static struct lock_term takeover(uint16_t node, uint64_t shown, uint64_t term,
				 struct lock_term said)
{
	struct lock_guard_facts disk = guard;

	disk.keys = &(struct lock_keys){ &shown, 1 };
	begin(LOCK_STAGE_READ);
	core.config.node = node;
	core.guards = &disk;
	job->victim = said.node;
	lock_job_judge(&core, job, &out, peers, term, &said);
	core.guards = &guard;
	assert_int_equal(job->stage, LOCK_STAGE_CLAIM);
	return job->value;
}

static void old_key_of_an_ejected_node_proves_nothing(void **)
{
	const struct lock_term held = {
		.kind = LOCK_HELD, .name = "db", .node = 3, .incarnation = 1, .guard = guard.digest
	};
	const uint64_t terms[] = { TERM, UINT16_MAX - 1, UINT16_MAX + 2, 3 * UINT16_MAX + 2 };

	for (size_t i = 0; i < sizeof terms / sizeof *terms; i++) {
		const uint64_t t = terms[i], first = pr_key_make(9, 3, lock_key_term(t));
		struct lock_term won = takeover(1, first, t, held), next;

		assert_true(key_counts(3, t, t + 1, &won));
		assert_true(key_counts(1, t + 1, t + 1, &won));
		assert_false(key_counts(3, t - 2, t + 1, &won));
		assert_false(key_counts(3, 0, t + 1, &won));
		/* The winner has not reached the disk. */
		next = takeover(2, first, t + 1, won);
		assert_true(key_counts(3, t, t + 2, &next));
		assert_true(key_counts(2, t + 2, t + 2, &next));
		/* It has, so a row of takeovers does not keep old keys valid. */
		next = takeover(2, pr_key_make(9, 1, lock_key_term(t + 1)), t + 1, won);
		assert_true(key_counts(1, t + 1, t + 2, &next));
		assert_true(!key_counts(3, t, t + 2, &next) ||
			    lock_key_term(t) == lock_key_term(t + 1));
		/* It has given up. */
		won.kind = LOCK_RELEASED;
		assert_true(key_counts(1, t + 1, t + 2, &won));
		assert_false(key_counts(1, t - 2, t + 2, &won));
	}
}

static void key_of_another_lock_proves_nothing(void **)
{
	const struct lock_term said = { .kind = LOCK_HELD, .node = 3, .guard = guard.digest };
	struct lock_guard_facts other = guard;

	begin(LOCK_STAGE_READ);
	other.key_cluster++;
	assert_false(lock_can_eject(&core, &other, 2, &said));
}

static void key_of_a_detached_package_counts(void **)
{
	struct lock_guard_facts detached = guard;
	struct lock_term said;

	begin(LOCK_STAGE_READ);
	detached.keeps_key = 1;
	detached.key = key;
	core.guards = &detached;
	core.config.node = 3;
	lock_job_judge(&core, job, &out, peers, TERM, &released);
	said = job->value;
	begin(LOCK_STAGE_READ);
	assert_true(lock_can_eject(&core, &guard, TERM + 1, &said));
	assert_false(key_counts(3, 1, TERM + 1, &said));
}

static void adopted_term_has_the_longer_lease(void **)
{
	const struct lock_term said = {
		.kind = LOCK_HELD, .node = 2, .incarnation = 1, .lease_ms = 900, .watchdog_ms = 100
	};
	const struct lock_peer undead[3] = { [1] = { .state = LOCK_PEER_DEAD,
						     .undead = 1,
						     .incarnation = 2,
						     .first = 1,
						     .lease_ms = 60000,
						     .watchdog_ms = 100 } };

	begin(LOCK_STAGE_READ);
	core.now = mono_add_ms(core.now, undead[1].lease_ms);
	assert_int_equal(lock_core_verdict(&core, undead, &guard, 0, TERM, &said).fate,
			 LOCK_FATE_PENDING);
}

static void adopted_term_has_the_slower_heartbeat(void **)
{
	const struct lock_term said = { .kind = LOCK_HELD,
					.node = 3,
					.incarnation = 1,
					.guard = guard.digest,
					.member_timeout_ms = 1000 };
	const struct lock_peer slow[3] = { [2] = { .state = LOCK_PEER_SUSPECT,
						   .incarnation = 2,
						   .first = 1,
						   .interval_ms = 3000,
						   .io_timeout_ms = 500 } };

	begin(LOCK_STAGE_READ);
	core.now = mono_add_ms(core.now, 3999);
	assert_int_equal(lock_core_verdict(&core, slow, &guard, 0, 2, &said).fate,
			 LOCK_FATE_PENDING);
	core.now = mono_add_ms(core.now, 1);
	assert_int_equal(lock_core_verdict(&core, slow, &guard, 0, 2, &said).fate, LOCK_FATE_OVER);
}

static void leftovers_have_the_longer_lease(void **)
{
	struct lock_term said = { .kind = LOCK_HELD, .node = 1, .lease_ms = 5000 };

	begin(LOCK_STAGE_READ);
	assert_int_equal(mono_diff_ms(core.began_at, lock_leftovers_over_at(&core, &said)), 5000);
	said.lease_ms = 100;
	assert_int_equal(mono_diff_ms(core.began_at, lock_leftovers_over_at(&core, &said)), 900);
}

static void taking_the_disks_rests_on_the_lease(void **)
{
	begin(LOCK_STAGE_GUARD);
	assert_true(lock_core_job_rests(&core, job->id));
}

static void taking_the_disks_ends_before_the_lease(void **)
{
	struct lock_event tick = { .kind = LOCK_EVENT_TICK, .peers = peers, .guards = &guard };

	begin(LOCK_STAGE_GUARD);
	job->order = core.next_order++;
	tick.lease_until = core.lease_until;
	tick.now = mono_add_ms(core.now, core.config.lease_ms - core.config.term_left_ms - 1);
	lock_core_step(&core, &tick, &out);
	assert_int_equal(job->stage, LOCK_STAGE_GUARD);
	tick.now = mono_add_ms(tick.now, 1);
	assert_int_equal(lock_core_deadline(&core).ns, tick.now.ns);
	lock_core_step(&core, &tick, &out);
	assert_int_equal(job->stage, LOCK_STAGE_UNGUARD);
	assert_int_equal(job->why, LOCK_WHY_LEASE);
}

/* As begin(), with a device that has no guard, and a drain of 100 ms. */
static void begin_unguarded(void)
{
	begin(LOCK_STAGE_CLAIM);
	core.config.drain_ms = 100;
	job->order = core.next_order++;
	job->guard = 0;
	job->has_devices = 1;
	job->term = 1; /* as with a new lock disk */
}

static void unguarded_device_waits_for_the_drain(void **)
{
	struct lock_event tick = { .kind = LOCK_EVENT_TICK, .peers = peers, .guards = &guard };

	begin_unguarded();
	lock_job_granted(&core, job, &out);
	assert_int_equal(out.actions[0].told, LOCK_TOLD_DRAIN);
	core.config.drain_ms = 200; /* raised meanwhile */
	tick.lease_until = core.lease_until;
	tick.now = mono_add_ms(core.now, 199);
	lock_core_step(&core, &tick, &out);
	assert_int_equal(job->stage, LOCK_STAGE_GUARD);
	tick.now = mono_add_ms(tick.now, 1);
	assert_int_equal(lock_core_deadline(&core).ns, tick.now.ns);
	lock_core_step(&core, &tick, &out);
	assert_int_equal(job->stage, LOCK_STAGE_HELD);
}

static void disk_that_cannot_reserve_waits_for_the_drain(void **)
{
	const struct lock_guard_facts partial = { .is_ready = 1, .disks = 1, .seen = 7 };

	for (int reserves = 0; reserves < 2; reserves++) {
		begin(LOCK_STAGE_GUARD);
		core.config.drain_ms = 100;
		core.guards = reserves ? &guard : &partial;
		job->has_devices = 1;
		lock_job_guarded(&core, job, &out, 0);
		assert_int_equal(job->stage, reserves ? LOCK_STAGE_HELD : LOCK_STAGE_GUARD);
	}
}

static void only_watchdog_and_power_include_the_drain(void **)
{
	for (int proof = 0; proof < LOCK_PROOFS; proof++) {
		const int includes = proof == LOCK_PROOF_WATCHDOG || proof == LOCK_PROOF_POWER;

		/* A release may carry the proof by which its own term began. */
		for (int was_held = 0; was_held < 2; was_held++) {
			begin_unguarded();
			job->value.proof = (uint8_t)proof;
			job->holder.kind = was_held ? LOCK_HELD : 0;
			lock_job_granted(&core, job, &out);
			assert_int_equal(job->stage,
					 was_held && includes ? LOCK_STAGE_HELD : LOCK_STAGE_GUARD);
		}
	}
}

/* A step at `ms`. Our last credited round of heartbeats has begun at `round_ms`. */
static void tick_at(int64_t ms, int64_t round_ms, const struct lock_peer *shown)
{
	const struct lock_event tick = { .kind = LOCK_EVENT_TICK,
					 .now = mono_add_ms((mono_t){ 0 }, ms),
					 .lease_until = mono_add_ms(
						 (mono_t){ 0 }, round_ms + core.config.lease_ms),
					 .peers = shown,
					 .guards = &guard };

	lock_core_step(&core, &tick, &out);
}

/* A new job reads `said` as term 2 at that moment, and finds this fate. */
static enum lock_fate fate_at(int64_t ms, int64_t round_ms, const struct lock_peer *shown,
			      const struct lock_term *said)
{
	job->stage = LOCK_STAGE_NONE;
	tick_at(ms, round_ms, shown);
	*job = (struct lock_job){ .stage = LOCK_STAGE_READ,
				  .guard = said->guard != 0,
				  .wait_until = MONO_NEVER,
				  .value = { .kind = LOCK_HELD, .name = "db" } };
	lock_job_judge(&core, job, &out, shown, 2, said);
	return job->fate;
}

static void waiter_begin(void)
{
	begin(LOCK_STAGE_NONE);
	core.config.steady_ms = core.config.lease_ms;
}

/* Node 3 has said goodbye as incarnation 1. We have read no heartbeat of the holder of its term. */
static const struct lock_peer left[3] = { [2] = { .state = LOCK_PEER_LEFT, .incarnation = 1 } };
static const struct lock_term unseen = {
	.kind = LOCK_HELD, .name = "db", .node = 3, .incarnation = 2, .lease_ms = 500
};

static void unseen_holder_is_waited_for(void **)
{
	waiter_begin();
	assert_int_equal(fate_at(9000, 9000, left, &unseen), LOCK_FATE_ALIVE);
	assert_int_equal(fate_at(9499, 9400, left, &unseen), LOCK_FATE_ALIVE);
	assert_int_equal(fate_at(9500, 9400, left, &unseen), LOCK_FATE_UNPROVABLE);
}

static void unseen_holder_needs_a_later_round(void **)
{
	waiter_begin();
	assert_int_equal(fate_at(9000, 8990, left, &unseen), LOCK_FATE_ALIVE);
	assert_int_equal(fate_at(9500, 8990, left, &unseen), LOCK_FATE_ALIVE);
}

static void unseen_holder_has_its_member_timeout(void **)
{
	struct lock_term said = unseen;

	said.guard = guard.digest;
	said.member_timeout_ms = 700;
	waiter_begin();
	tick_at(8000, 8000, left);
	tick_at(8500, 8500, left);
	assert_int_equal(fate_at(9000, 9000, left, &said), LOCK_FATE_ALIVE);
	assert_int_equal(fate_at(9699, 9600, left, &said), LOCK_FATE_PENDING);
	assert_int_equal(fate_at(9700, 9600, left, &said), LOCK_FATE_OVER);
}

/* This machine stood still with its clock, and another has its slot. Our next round will show that. */
static void later_incarnation_of_this_node_lives(void **)
{
	struct lock_term said = unseen;

	said.node = 1;
	said.watchdog_ms = 100;
	waiter_begin();
	assert_int_equal(fate_at(9000, 8990, peers, &said), LOCK_FATE_ALIVE);
	/* The slot is ours after all. */
	assert_int_equal(fate_at(9200, 9100, peers, &said), LOCK_FATE_OVER);
}

static void unseen_member_lives_without_clusterd(void **)
{
	struct lock_term said = unseen;

	said.epoch = 4;
	waiter_begin();
	assert_int_equal(fate_at(9000, 8990, left, &said), LOCK_FATE_ALIVE);
	assert_int_equal(fate_at(9200, 9100, left, &said), LOCK_FATE_UNPROVABLE);
}

/* Node 3 took its term with a watchdog of 100 ms, and has published this one since. Others replace it at 1000. */
static enum lock_fate replaced_fate_at(int64_t ms, uint32_t watchdog_ms, uint32_t reboots)
{
	struct lock_peer shown[3] = { [2] = { .state = LOCK_PEER_ALIVE,
					      .incarnation = 3,
					      .first = 2,
					      .watchdog_ms = watchdog_ms } };
	struct lock_term said = unseen;

	said.watchdog_ms = 100;
	said.lease_ms = 0;
	waiter_begin();
	tick_at(0, 0, shown);
	shown[2].watchdog_ms = 100;
	while (reboots--) {
		shown[2].first = ++shown[2].incarnation;
		tick_at(1000, 1000, shown);
	}
	return fate_at(ms, ms, shown, &said);
}

static void replaced_holder_has_its_last_watchdog(void **)
{
	assert_int_equal(replaced_fate_at(1499, 500, 1), LOCK_FATE_PENDING);
	assert_int_equal(replaced_fate_at(1500, 500, 1), LOCK_FATE_OVER);
	assert_int_equal(replaced_fate_at(1099, 50, 1), LOCK_FATE_PENDING);
	assert_int_equal(replaced_fate_at(9000, 0, 1), LOCK_FATE_UNPROVABLE);
	assert_int_equal(replaced_fate_at(9000, 0, 20), LOCK_FATE_UNPROVABLE);
}

static void undead_holder_has_its_last_watchdog(void **)
{
	const struct lock_peer undead[3] = { [2] = { .state = LOCK_PEER_DEAD,
						     .undead = 1,
						     .incarnation = 2,
						     .watchdog_ms = 60000 } };

	waiter_begin();
	assert_int_equal(fate_at(60000, 60000, undead, &unseen), LOCK_FATE_PENDING);
}

/* We have started after the holder was replaced, and never saw its heartbeat. */
static void term_without_watchdog_proves_nothing(void **)
{
	const struct lock_peer rebooted[3] = {
		[2] = { .state = LOCK_PEER_ALIVE, .incarnation = 3, .first = 3, .watchdog_ms = 100 }
	};

	waiter_begin();
	assert_int_equal(fate_at(9000, 9000, rebooted, &unseen), LOCK_FATE_UNPROVABLE);
}

/* Node 3 was last seen as `former`, and is replaced at 1000. Its term names a watchdog of 100 ms. */
static enum lock_fate fate_after(struct lock_peer former, int64_t ms)
{
	struct lock_peer shown[3] = { [2] = former };
	struct lock_term said = unseen;

	said.watchdog_ms = 100;
	shown[2].incarnation = said.incarnation;
	waiter_begin();
	tick_at(0, 0, shown);
	shown[2] = (struct lock_peer){ .state = LOCK_PEER_ALIVE, .incarnation = 3, .first = 3 };
	tick_at(1000, 1000, shown);
	return fate_at(ms, ms, shown, &said);
}

static void replaced_holder_has_its_last_grain(void **)
{
	const struct lock_peer former = { .state = LOCK_PEER_DEAD,
					  .watchdog_ms = 100,
					  .grain_ms = 400 };

	assert_int_equal(fate_after(former, 1499), LOCK_FATE_PENDING);
	assert_int_equal(fate_after(former, 1500), LOCK_FATE_OVER);
}

static void goodbye_of_an_undead_holder_is_void(void **)
{
	struct lock_peer former = { .state = LOCK_PEER_LEFT };

	assert_int_equal(fate_after(former, 9000), LOCK_FATE_OVER);
	former.undead = 1;
	assert_int_equal(fate_after(former, 9000), LOCK_FATE_UNPROVABLE);
}

static void goodbye_does_not_outweigh_the_view(void **)
{
	const struct lock_term said = {
		.kind = LOCK_HELD, .name = "db", .node = 3, .incarnation = 1, .epoch = 4
	};

	waiter_begin();
	assert_int_equal(lock_view_fate(&core, left, &said).fate, LOCK_FATE_OVER);
	core.config.is_clustered = 1;
	core.view = (struct lock_view){ .epoch = 5, .since = 1, .members = 5 };
	assert_int_equal(lock_view_fate(&core, left, &said).fate, LOCK_FATE_ALIVE);
	core.view.members = 1;
	core.view.lost = 4;
	assert_int_equal(lock_view_fate(&core, left, &said).fate, LOCK_FATE_PENDING);
	core.view.lost = 0;
	assert_int_equal(lock_view_fate(&core, left, &said).fate, LOCK_FATE_OVER);
}

/* The holder's slot may have been erased. Then the newcomer has not waited for its lease of 500 ms (S5). */
static void replaced_holder_keeps_its_lease(void **state)
{
	static const struct {
		enum lock_peer_state state;
		int undead;
		uint32_t lease_ms;
		int64_t changed_ms, round_ms, over_ms;
	} rows[] = {
		{ LOCK_PEER_NEVER, 0, 500, 0, 500, 1600 },
		{ LOCK_PEER_ALIVE, 0, 500, 0, 500, 1600 },
		{ LOCK_PEER_SUSPECT, 0, 500, 0, 500, 1100 }, /* an ordinary reboot */
		{ LOCK_PEER_SUSPECT, 0, 500, 700, 500, 1300 },
		{ LOCK_PEER_SUSPECT, 0, 3000, 0, 500, 3100 }, /* adopted, with a longer lease */
		{ LOCK_PEER_SUSPECT, 0, 500, 0, 0, 1600 },    /* our own rounds had a gap */
		{ LOCK_PEER_DEAD, 0, 500, 0, 0, 1100 },
		{ LOCK_PEER_DEAD, 1, 500, 700, 500, 1600 },
		{ LOCK_PEER_LEFT, 0, 500, 700, 0, 1100 },
	};
	struct lock_term said = unseen;

	(void)state;
	said.watchdog_ms = 100;
	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		struct lock_peer shown[3] = {
			[2] = { .state = rows[i].state,
				.undead = rows[i].undead,
				.incarnation = said.incarnation,
				.lease_ms = rows[i].lease_ms,
				.watchdog_ms = 100,
				.changed_at = mono_add_ms((mono_t){ 0 }, rows[i].changed_ms) }
		};

		waiter_begin();
		tick_at(700, rows[i].round_ms, shown);
		shown[2] = (struct lock_peer){ .state = LOCK_PEER_ALIVE,
					       .incarnation = 3,
					       .first = 3 };
		tick_at(1000, 1000, shown);
		assert_int_equal(fate_at(1000, 1000, shown, &said), LOCK_FATE_PENDING);
		assert_int_equal(job->at.ns / MONO_NS_PER_MS, rows[i].over_ms);
	}
}

/* The heartbeat waits only for the owner that it finds in our slot. */
static void erased_holder_of_our_slot_keeps_its_lease(void **)
{
	struct lock_term said = unseen;

	said.node = 1;
	said.watchdog_ms = 100;
	for (uint32_t found = 0; found <= 3; found++) {
		const struct lock_peer former = { .state = found ? LOCK_PEER_SUSPECT
								 : LOCK_PEER_NEVER,
						  .incarnation = found,
						  .first = found,
						  .watchdog_ms = 100 };
		const struct lock_event joined = { .kind = LOCK_EVENT_JOINED,
						   .incarnation = 4,
						   .first = 4,
						   .former = &former,
						   .peers = peers };

		waiter_begin();
		lock_core_step(&core, &joined, &out);
		assert_int_equal(fate_at(0, 0, peers, &said), LOCK_FATE_PENDING);
		assert_int_equal(job->at.ns / MONO_NS_PER_MS,
				 found == said.incarnation ? 100 : 600);
	}
}

/* Incarnation 2, whose line begins at `first`, adopts a command of incarnation 1. */
static struct lock_event adopt(uint32_t first, int is_unsettled)
{
	static const struct lock_term told = {
		.kind = LOCK_HELD, .name = "db", .node = 1, .incarnation = 1
	};
	struct lock_event event = { .kind = LOCK_EVENT_ADOPT,
				    .job = 1,
				    .term = TERM,
				    .told = &told,
				    .is_unsettled = is_unsettled,
				    .peers = peers };

	waiter_begin();
	core.incarnation = 2;
	core.first = first;
	event.lease_until = core.lease_until;
	lock_core_step(&core, &event, &out);
	return event;
}

static void command_of_a_broken_line_is_killed(void **)
{
	adopt(1, 0);
	assert_int_equal(job->stage, LOCK_STAGE_HELD);
	adopt(2, 0);
	assert_int_equal(job->stage, LOCK_STAGE_KILL);
}

static void release_without_the_former_guard_is_unsettled(void **)
{
	for (int is_unsettled = 0; is_unsettled <= 1; is_unsettled++) {
		struct lock_event event = adopt(1, is_unsettled);

		event.kind = LOCK_EVENT_GONE;
		lock_core_step(&core, &event, &out);
		event.kind = LOCK_EVENT_EMPTY;
		lock_core_step(&core, &event, &out);
		assert_int_equal(job->value.kind, LOCK_RELEASED);
		assert_int_equal(job->value.is_unsettled, is_unsettled);
	}
}

/* Node 3 is lost, and its processes are proven to have ended. */
static struct lock_term *lost_with_other_disks(void)
{
	static struct lock_term said = { .name = "db", .node = 3, .incarnation = 1, .epoch = 1 };

	begin(LOCK_STAGE_READ);
	job->named_guard = 1;
	said.kind = LOCK_HELD;
	said.guard = lock_digest(0x1000, guard.digest);
	core.config.is_clustered = 1;
	core.view = (struct lock_view){ .epoch = 2,
					.since = 1,
					.members = 1,
					.lost = 4,
					.proven_in[2] = 2,
					.is_attached = 1,
					.until = MONO_NEVER };
	return &said;
}

/* Node 2 was to eject node 3, and has given up. The disk shows no key of either. */
static void ejection_that_is_still_owed_needs_another_proof(void **)
{
	enum { NONE, UNPROVEN, OLD_VIEW, OTHER_DISKS, NO_CLUSTERD, NO_VIEWS, FLAWS };

	for (int flaw = NONE; flaw < FLAWS; flaw++) {
		const struct lock_peer gone[3] = {
			[1] = { .state = LOCK_PEER_LEFT, .incarnation = 1, .first = 1 }
		};
		const struct lock_term *other = lost_with_other_disks();
		struct lock_term said = released;

		said.owed = 4;
		said.owed_from = TERM;
		said.guard = flaw == OTHER_DISKS ? other->guard : guard.digest;
		said.epoch = flaw == NO_VIEWS ? 0 : core.view.epoch + (flaw == OLD_VIEW);
		core.view.proven_in[2] -= flaw == UNPROVEN;
		core.config.is_clustered = flaw < NO_CLUSTERD;
		assert_int_equal(lock_core_verdict(&core, gone, &guard, 0, TERM, &said).fate,
				 flaw >= OTHER_DISKS ? LOCK_FATE_UNPROVABLE
				 : flaw		     ? LOCK_FATE_PENDING
						     : LOCK_FATE_OVER);
	}
}

static void revoked_term_owes_its_own_ejection(void **)
{
	struct lock_event event = {
		.kind = LOCK_EVENT_REVOKE, .job = 1, .peers = peers, .guards = &guard
	};

	begin(LOCK_STAGE_HELD);
	job->id = event.job;
	event.lease_until = core.lease_until;
	lock_core_step(&core, &event, &out);
	assert_int_equal(job->value.owed, 1);
	assert_int_equal(job->value.guard, guard.digest);
}

static void other_disks_prove_nothing_of_a_detached_copy(void **)
{
	struct lock_term *said = lost_with_other_disks();

	said->kind = LOCK_DETACHED;
	job->lost_in = core.view.epoch;
	lock_job_judge(&core, job, &out, peers, TERM, said);
	assert_int_equal(out.actions[0].result, LOCK_DONE_REFUSED);
}

static void break_forgets_only_disks_that_are_in_the_way(void **)
{
	for (int are_same = 0; are_same <= 1; are_same++) {
		struct lock_term *said = lost_with_other_disks();

		if (are_same)
			said->guard = guard.digest;
		job->is_break = 1;
		job->guard = 0;
		job->confirmed = TERM;
		lock_job_judge(&core, job, &out, peers, TERM, said);
		assert_int_equal(job->stage, LOCK_STAGE_CLAIM);
		assert_int_equal(job->value.known, are_same ? guard.digest : 0);
	}
}

static void detach_succeeds_only_when_it_is_written(void **)
{
	for (int is_written = 0; is_written <= 1; is_written++) {
		begin(is_written ? LOCK_STAGE_RELEASING : LOCK_STAGE_SEEK);
		job->is_release = 1;
		job->order = 1;
		job->value.kind = LOCK_DETACHED;
		lock_core_step(&core,
			       &(struct lock_event){ .kind = is_written ? LOCK_EVENT_CLAIMED
									: LOCK_EVENT_STOP,
						     .outcome = PAXOS_GRANTED,
						     .peers = peers,
						     .guards = &guard },
			       &out);
		assert_int_equal(out.actions[0].result,
				 is_written ? LOCK_DONE_RELEASED : LOCK_DONE_DROPPED);
		assert_int_equal(out.actions[0].why, is_written ? LOCK_WHY_NONE : LOCK_WHY_LEASE);
	}
}

static const char *const detached[] = { "web", "db", NULL };

static void failed_attach_leaves_the_lock_detached(void **)
{
	enum { NONE, STOPPED, COMMAND, OWES_OTHER, FLAWS };

	for (int flaw = NONE; flaw < FLAWS; flaw++) {
		begin(LOCK_STAGE_CLAIM);
		core.detached = flaw == STOPPED ? NULL : detached;
		job->is_package = flaw != COMMAND;
		job->value.owed = flaw == OWES_OTHER ? 3 : 1;
		lock_job_abandon(&core, job, &out, LOCK_WHY_LEASE);
		assert_int_equal(job->value.kind, flaw ? LOCK_RELEASED : LOCK_DETACHED);
	}
}

static void leftover_term_of_a_running_package_is_not_free(void **)
{
	const struct lock_term said = {
		.kind = LOCK_HELD, .name = "db", .node = 1, .incarnation = 1
	};

	for (int runs = 0; runs <= 1; runs++) {
		begin(LOCK_STAGE_READ);
		core.detached = runs ? detached : NULL;
		job->wait_until = MONO_NEVER;
		lock_job_judge(&core, job, &out, peers, TERM, &said);
		assert_int_equal(job->stage, runs ? LOCK_STAGE_SEEK : LOCK_STAGE_CLAIM);
	}
}

/* Each flaw but the first keeps the job waiting. */
static void waiver_ends_only_the_term_that_was_asked_about(void **)
{
	enum { NONE, EARLY, OTHER_NODE, OTHER_LOCK, OLD_VIEW, NEXT_TERM, FLAWS };

	for (int flaw = NONE; flaw < FLAWS; flaw++) {
		struct lock_term *said = lost_with_other_disks();
		const struct lock_waiver waiver = { .node = flaw == OTHER_NODE ? 2 : 3,
						    .epoch = flaw != OLD_VIEW,
						    .asked_at = { flaw != EARLY } };

		said->guard = guard.digest;
		core.view.members = 7;
		core.view.lost = 0;
		job->wait_until = MONO_NEVER;
		lock_job_judge(&core, job, &out, peers, TERM, said);
		assert_int_equal(lock_core_silent_holder(&core, peers, job->id), 3);
		lock_waiver_take(&core, flaw == OTHER_LOCK ? "web" : "db", &waiver);
		lock_job_judge(&core, job, &out, peers, TERM + (flaw == NEXT_TERM), said);
		assert_int_equal(job->stage, flaw ? LOCK_STAGE_SEEK : LOCK_STAGE_CLAIM);
		assert_true(job->is_unsettled);
	}
}

static void nothing_is_waived_that_runs_or_may_start(void **)
{
	enum { NONE, IN_DOUBT, NO_LEASE, LOST, DYING, FLAWS };

	lost_with_other_disks();
	for (job->stage = LOCK_STAGE_CLAIM; job->stage <= LOCK_STAGE_UNGUARD; job->stage++) {
		assert_false(lock_core_may_waive(&core, "db"));
		assert_true(lock_core_may_waive(&core, "web"));
	}
	for (int flaw = NONE; flaw < FLAWS; flaw++) {
		lost_with_other_disks();
		job->in_doubt = flaw == IN_DOUBT;
		job->is_release = !job->in_doubt;
		core.view.until.ns = flaw != NO_LEASE;
		core.view.lost = flaw == LOST;
		core.dropping = flaw == DYING;
		assert_int_equal(lock_core_may_waive(&core, "db"), !flaw);
	}
}

static void other_disks_than_the_holders_exclude_nobody(void **)
{
	const struct lock_term *said = lost_with_other_disks();

	job->victim = 3;
	job->lost_in = 2;
	lock_job_judge(&core, job, &out, peers, TERM, said);
	assert_int_equal(out.actions[0].result, LOCK_DONE_REFUSED);
}

static void same_urls_must_lead_to_the_same_disks(void **)
{
	struct lock_term *said;

	for (unsigned kind = LOCK_HELD; kind < LOCK_KINDS; kind++) {
		said = lost_with_other_disks();
		said->kind = (uint8_t)kind;
		job->is_package = 1;
		lock_job_judge(&core, job, &out, peers, TERM, said);
		assert_int_equal(out.actions[0].result, LOCK_DONE_ELSEWHERE);
	}

	said = lost_with_other_disks();
	said->kind = LOCK_RELEASED;
	said->guard = lock_digest(0x1000, guard.digest + 2);
	lock_job_judge(&core, job, &out, peers, TERM, said);
	assert_int_equal(out.actions[0].kind, LOCK_ACTION_CLAIM);
}

static void break_makes_the_lock_forget_its_disks(void **)
{
	struct lock_term *said = lost_with_other_disks();

	job->is_break = 1;
	job->guard = 0;
	lock_job_judge(&core, job, &out, peers, TERM, said);
	assert_int_equal(out.actions[0].result, LOCK_DONE_CONFIRM);

	said = lost_with_other_disks();
	said->kind = LOCK_RELEASED;
	job->is_break = 1;
	job->guard = 0;
	lock_job_judge(&core, job, &out, peers, TERM, said);
	assert_int_equal(out.actions[0].kind, LOCK_ACTION_CLAIM);
	assert_int_equal(out.actions[0].value->guard, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(start_needs_lease_and_incarnation),
		cmocka_unit_test(ejection_counts_while_the_command_ends),
		cmocka_unit_test(owed_ejection_is_passed_on),
		cmocka_unit_test(key_of_an_old_term_proves_nothing),
		cmocka_unit_test(old_key_of_an_ejected_node_proves_nothing),
		cmocka_unit_test(key_of_another_lock_proves_nothing),
		cmocka_unit_test(key_of_a_detached_package_counts),
		cmocka_unit_test(adopted_term_has_the_longer_lease),
		cmocka_unit_test(adopted_term_has_the_slower_heartbeat),
		cmocka_unit_test(leftovers_have_the_longer_lease),
		cmocka_unit_test(taking_the_disks_rests_on_the_lease),
		cmocka_unit_test(taking_the_disks_ends_before_the_lease),
		cmocka_unit_test(unseen_holder_is_waited_for),
		cmocka_unit_test(unguarded_device_waits_for_the_drain),
		cmocka_unit_test(disk_that_cannot_reserve_waits_for_the_drain),
		cmocka_unit_test(only_watchdog_and_power_include_the_drain),
		cmocka_unit_test(unseen_holder_needs_a_later_round),
		cmocka_unit_test(unseen_holder_has_its_member_timeout),
		cmocka_unit_test(later_incarnation_of_this_node_lives),
		cmocka_unit_test(unseen_member_lives_without_clusterd),
		cmocka_unit_test(replaced_holder_has_its_last_watchdog),
		cmocka_unit_test(undead_holder_has_its_last_watchdog),
		cmocka_unit_test(term_without_watchdog_proves_nothing),
		cmocka_unit_test(replaced_holder_has_its_last_grain),
		cmocka_unit_test(goodbye_of_an_undead_holder_is_void),
		cmocka_unit_test(goodbye_does_not_outweigh_the_view),
		cmocka_unit_test(replaced_holder_keeps_its_lease),
		cmocka_unit_test(erased_holder_of_our_slot_keeps_its_lease),
		cmocka_unit_test(command_of_a_broken_line_is_killed),
		cmocka_unit_test(release_without_the_former_guard_is_unsettled),
		cmocka_unit_test(ejection_that_is_still_owed_needs_another_proof),
		cmocka_unit_test(revoked_term_owes_its_own_ejection),
		cmocka_unit_test(other_disks_prove_nothing_of_a_detached_copy),
		cmocka_unit_test(break_forgets_only_disks_that_are_in_the_way),
		cmocka_unit_test(detach_succeeds_only_when_it_is_written),
		cmocka_unit_test(failed_attach_leaves_the_lock_detached),
		cmocka_unit_test(leftover_term_of_a_running_package_is_not_free),
		cmocka_unit_test(waiver_ends_only_the_term_that_was_asked_about),
		cmocka_unit_test(nothing_is_waived_that_runs_or_may_start),
		cmocka_unit_test(other_disks_than_the_holders_exclude_nobody),
		cmocka_unit_test(same_urls_must_lead_to_the_same_disks),
		cmocka_unit_test(break_makes_the_lock_forget_its_disks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
