/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: cluster rpc cluster/daemon/node_io.c cluster/daemon/lease_io.c cluster/daemon/log_io.c
 * LINK: cluster/daemon/proof_io.c cluster/daemon/power_io.c cluster/daemon/reservation_io.c
 * LINK: cluster/daemon/same_disks_io.c cluster/daemon/packages_io.c clusterclient
 * LINK: cluster/daemon/locks_io.c cluster/daemon/config_io.c tests/cluster/parts/world.c
 *
 * test_clusterd_parts.c - the parts of clusterd that turn answers into proofs and leases (S1, S4, S5).
 */
#include "cluster/daemon/same_disks_io.h"
#include "cluster/power/holdfast_power.h"
#include "tests/cluster/parts/world.h"

static void silence_of_lockd_proves_nothing(void **)
{
	conf.guards_count = 1;
	until_asked();
	time_passes(timing_view_claim_ms(MEMBER_MS) + MEMBER_MS);
	assert_int_equal(world.ask.failures, 0); /* lockd answers only after the drain */
	time_passes(DRAIN_MS);
	assert_int_equal(world.ask.failures, 1);
	assert_int_equal(proven(), 0);
}

static void error_of_lockd_proves_nothing(void **)
{
	conf.guards_count = 1;
	until_asked();
	lockd_answers(NULL);
	time_passes(MEMBER_MS);
	assert_int_equal(proven(), 0);
	lockd_answers("excluded");
	time_passes(MEMBER_MS);
	assert_int_equal(proven(), TAKEOVER_DATA);
}

static void holder_that_does_not_vouch_proves_nothing(void **)
{
	conf.guards_count = 1;
	until_asked();
	lockd_answers("held");
	time_passes(MEMBER_MS);
	assert_int_equal(proven(), 0);
}

static void cut_ends_when_it_is_no_longer_wanted(void **)
{
	conf.nodes[2].has_power = 1;
	until_asked();
	assert_false(world.fencer_is_killed);
	memory.is_halted = 1;
	time_passes(2 * MEMBER_MS);
	assert_true(world.fencer_is_killed);
}

static void killed_fencer_proves_nothing(void **)
{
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

static void cut_of_an_earlier_loss_spares_none(void **)
{
	conf.nodes[2].has_power = 1;
	until_asked();
	world.ask.epoch -= 2;
	proof_answered(&it, &world.ask, PROOF_PROVEN, NULL);
	assert_false(proof_was_cut(&it, 2));
}

static void cut_does_not_count_beyond_a_missed_view(void **)
{
	static struct view view;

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

static void power_stays_off_while_another_cut_waits(void **)
{
	child_done off_ends;

	conf.nodes[2].has_power = conf.powers_on = 1;
	until_asked();
	off_ends = world.fencer_ends;
	power_part.fence(&it, &world.ask);
	fencer_exits(POWER_EXIT_TURNED_OFF);
	assert_true(!world.fencer_ends || world.fencer_ends == off_ends);
	/* That request finds the cut done, and the power returns after it. */
	settle();
	assert_non_null(world.fencer);
	assert_true(world.fencer_ends != off_ends);
}

/* Returns whether the node is switched on after an "off" that has ended with this status. */
static bool power_returns_after(int status)
{
	conf.nodes[2].has_power = conf.powers_on = 1;
	until_asked();
	fencer_exits(status);
	const bool is_switching = world.fencer != nullptr;

	time_passes(DRAIN_MS + MEMBER_MS);
	assert_int_equal(proven(), TAKEOVER_ALL);
	return is_switching;
}

static void power_returns_if_our_command_turned_it_off(void **)
{
	assert_true(power_returns_after(POWER_EXIT_TURNED_OFF));
}

static void node_that_was_found_off_stays_off(void **)
{
	assert_false(power_returns_after(0));
}

static void ejected_member_has_not_halted_clean(void **)
{
	time_passes(3 * MEMBER_MS);
	assert_true(memory.member_since);
	memory.is_ejected = 1;
	conf.watchdog_ms = 0;
	time_passes(6 * MEMBER_MS);
	assert_false(memory.member_since);
	assert_false(memory.has_halted_clean);
}

/* n2 shows a lease once, at this time of a halt that no view can confirm. Then it restarts its clusterd. */
static int halt_fails_for_a_lease_at(unsigned ms)
{
	struct err err;

	world.disk_hangs = 1;
	time_passes(STEP_MS);
	node_halt(&it, 0);
	time_passes(ms);
	assert_int_equal(it.state, CLUSTERD_LEAVING);
	it.node.channels[2].best = CHANNEL_UP;
	it.node.views.reports[2].is_quorate = 1;
	settle();
	it.node.channels[2].best = CHANNEL_DOWN;
	it.node.views.reports[2].is_quorate = 0;
	time_passes(timing_view_claim_ms(MEMBER_MS) - ms + STEP_MS);
	return node_halt_check(&it, &err) != 0;
}

static void halt_fails_while_a_silent_member_may_have_a_lease(void **)
{
	assert_true(halt_fails_for_a_lease_at(timing_view_claim_ms(MEMBER_MS) -
					      timing_lease_ms(MEMBER_MS) + 2 * STEP_MS));
	node_halt(&it, 1);
}

static void lease_that_has_run_out_holds_up_no_halt(void **)
{
	assert_false(halt_fails_for_a_lease_at(STEP_MS));
}

static void heir_knows_the_bounds_that_were_named(void **)
{
	memory.first = memory.incarnation = 7;
	memory.named_bounds.reset_ms = 1234;
	time_passes(STEP_MS);
	assert_int_equal(it.node.views.config.named_bounds.reset_ms, 1234);
}

static void heir_knows_what_rests_on_the_former_lease(void **)
{
	const mono_t until = mono_add_ms(now, MEMBER_MS);

	memory.first = memory.incarnation = 7;
	memory.lease.until = until;
	memory.addresses_kept_until = MONO_NEVER;
	time_passes(STEP_MS);
	assert_int_equal(it.node.views.config.inherited_until.ns, until.ns);
	assert_true(mono_is_never(it.node.addresses_kept_until));
}

static void ejection_is_no_cut(void **)
{
	conf.nodes[2].has_power = 1;
	until_asked();
	world.ask.means = TAKEOVER_RESERVATION;
	proof_answered(&it, &world.ask, PROOF_PROVEN, NULL);
	assert_false(proof_was_cut(&it, 2));
	world.ask.means = TAKEOVER_POWER;
	proof_answered(&it, &world.ask, PROOF_PROVEN, NULL);
	assert_true(proof_was_cut(&it, 2));
}

static void watchdog_counts_from_the_start_of_the_lease(void **)
{
	struct view_action lease;

	conf.watchdog_ms = 1000;
	time_passes(3 * MEMBER_MS);
	lease = (struct view_action){ .since = mono_add_ms(it.lease.until,
							   -(int64_t)timing_lease_ms(MEMBER_MS)),
				      .until = it.lease.until,
				      .stop_by = it.lease.stop_by };
	now = mono_add_ms(now, STEP_MS);
	assert_true(lease_renew(&it, &lease, 0));
	assert_int_equal(mono_add_ms(world.watchdog_since, memory.armed_ms).ns, lease.stop_by.ns);
}

/* The heir registers stop_by anew, and watchdogd takes none that is more than a deadline ahead. */
static void shorter_deadline_is_one_that_an_heir_can_take_over(void **)
{
	struct view_action lease;

	conf.watchdog_ms = 1000;
	conf.stop_ms = 60000;
	time_passes(3 * MEMBER_MS);
	lease = (struct view_action){ .since = mono_add_ms(it.lease.until,
							   -(int64_t)timing_lease_ms(MEMBER_MS)),
				      .until = it.lease.until,
				      .stop_by = mono_add_ms(it.lease.until, 5000) };
	now = mono_add_ms(now, STEP_MS);
	assert_true(lease_renew(&it, &lease, 0));
	assert_int_equal(world.watchdog_due.ns, lease.stop_by.ns);
	assert_int_equal(world.at_goodbye.stop_by.ns, lease.stop_by.ns);
}

static void idle_node_takes_no_dependant(void **)
{
	time_passes(3 * MEMBER_MS);
	assert_int_equal(lease_attach(&it, "db", &world.applied), 0);
	lease_detach(&it, "db");
	memory.is_idle = 1;
	assert_int_equal(lease_attach(&it, "db", &world.applied), RC_STATE);
}

static void each_guarded_lock_is_asked_for(void **)
{
	conf.guards[1].lock = conf.guards[2].lock = "web";
	conf.guards_count = 3;
	until_asked();
	assert_int_equal(world.questions_count, 2);
	assert_true(world.ask.epoch > 1);
	assert_int_equal(world.asked_epoch, world.ask.epoch);
}

static void member_has_not_halted_clean(void **)
{
	memory.has_halted_clean = 1;
	time_passes(3 * MEMBER_MS);
	assert_false(memory.has_halted_clean);
}

static void heir_keeps_the_deadline_of_the_watchdog(void **)
{
	uint32_t watchdog_ms;

	conf.watchdog_ms = memory.armed_ms = 9000;
	memory.lease.stop_by = mono_add_ms(now, 1000);
	assert_int_equal(lease_prepare(&it, &watchdog_ms, &world.applied), 0);
	assert_int_equal(world.watchdog_due.ns, memory.lease.stop_by.ns);
}

static void heir_waits_for_a_deadline_that_it_cannot_take_over(void **)
{
	uint32_t watchdog_ms;

	conf.watchdog_ms = memory.armed_ms = 9000;
	memory.member_since = 1;
	world.watchdog_refuses = 1;
	assert_int_equal(lease_prepare(&it, &watchdog_ms, &world.applied), RC_STATE);
}

static void slower_watchdog_that_still_fits_is_left_to_an_heir(void **)
{
	conf.watchdog_ms = 1000;
	time_passes(3 * MEMBER_MS);
	assert_false(it.is_outdated);
	conf.watchdog_ms++; /* and so the device */
	time_passes(MEMBER_MS);
	assert_true(it.is_outdated);
}

static void power_proves_after_the_drain(void **)
{
	conf.nodes[2].has_power = 1;
	until_asked();
	fencer_exits(0);
	time_passes(DRAIN_MS - STEP_MS);
	assert_int_equal(proven(), 0);
	time_passes(MEMBER_MS);
	assert_int_equal(proven(), TAKEOVER_ALL);
}

/* The node may have returned in between, in views that we have missed. */
static void proof_counts_in_its_view_only(void **)
{
	static struct view later;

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
	world_end(state);
	world_begin(state);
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
	world_end(state);
	world_begin(state);
	it.arbiters_count = 1;
	world.image.view.settings.arbiters[0] = 77;
	time_passes(MEMBER_MS);
	stepped_at = it.node.now;
	now = mono_add_ms(now, 1);
	node_arbiter_done(&it, 77, RC_TIMEOUT, NULL);
	assert_int_equal(it.node.now.ns, stepped_at.ns);
}

static void lease_ends_if_the_watchdog_resets_nothing(void **)
{
	conf.watchdog_ms = 1000;
	time_passes(3 * MEMBER_MS);
	world.watchdog_is_harmless = 1;
	time_passes(timing_lease_ms(MEMBER_MS));
	assert_false(it.lease.is_held);
}

/* A kill may come at any moment. A deadline that nobody knows of resets a healthy node. */
static void heir_would_know_each_client_of_the_watchdog(void **)
{
	conf.watchdog_ms = 1000;
	time_passes(3 * MEMBER_MS);
	assert_true(memory.armed_ms);
	assert_int_equal(world.unknown_clients, 0);
	for (size_t i = 0; i < MEMORY_OWED_MAX; i++)
		assert_string_equal(memory.owed[i], "");
}

static void heir_without_its_deadline_says_no_goodbye(void **)
{
	memory.armed_ms = 9000;
	strcpy(memory.owed[0], "clusterd-1-11000.1");
	lease_part.tick(&it, now);
	assert_int_equal(world.goodbyes, 0);
	memory.armed_ms = 0;
	lease_part.tick(&it, now);
	assert_int_equal(world.goodbyes, 1);
}

static void lease_ends_if_the_watchdog_refuses(void **)
{
	conf.watchdog_ms = 1000;
	time_passes(3 * MEMBER_MS);
	assert_true(it.lease.is_held);
	world.watchdog_refuses = 1;
	time_passes(timing_lease_ms(MEMBER_MS));
	assert_true(it.node.views.is_quorate);
	assert_false(it.lease.is_held);
}

static void lease_ends_if_the_watchdog_is_slower_than_published(void **)
{
	conf.watchdog_ms = 1000;
	time_passes(3 * MEMBER_MS);
	world.watchdog_late_ms = 1;
	time_passes(timing_lease_ms(MEMBER_MS));
	assert_false(it.lease.is_held);
}

static void cores_get_the_times_of_the_configuration(void **)
{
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

static void policy_suicide_makes_the_lease_fatal(void **)
{
	conf.watchdog_ms = 1000;
	conf.policy = CLUSTER_SUICIDE;
	time_passes(3 * MEMBER_MS);
	assert_true(memory.lease.is_fatal);
	memory.lease.is_fatal = 0; /* or the incarnation would not end */
}

static void store_needs_its_witnesses_after_a_halt(void **)
{
	memory.first = 0;
	time_passes(3 * MEMBER_MS);
	assert_false(it.node.store.is_trusted);
}

static void frozen_lease_ends_though_the_watchdog_refuses(void **)
{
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

static void entry_is_acknowledged_when_it_is_saved(void **)
{
	static int rc = 1;

	time_passes(3 * MEMBER_MS);
	world.disk_hangs = 1;
	assert_int_equal(log_put(&it, KEY_PAUSED, "", 1, put_done, &rc), 0);
	time_passes(MEMBER_MS / 2);
	assert_int_equal(rc, 1);
	world.disk_hangs = 0;
	time_passes(MEMBER_MS / 2);
	assert_int_equal(rc, 0);
}

static void entry_of_a_former_coordinator_is_not_acknowledged(void **)
{
	static int rc = 1;

	time_passes(3 * MEMBER_MS);
	world.disk_hangs = 1;
	assert_int_equal(log_put(&it, KEY_PAUSED, "", 1, put_done, &rc), 0);
	it.node.views.view.coordinator = 2;
	log_part.news(&it, &(struct dispatch_news){ .kind = DISPATCH_VIEW });
	it.node.log.log.committed += 2; /* entries of the new one */
	log_part.changed(&it);
	assert_int_equal(rc, RC_TIMEOUT);
}

static void file_that_is_older_than_in_this_boot_is_given_up(void **)
{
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

static void locks_need_the_disk_of_the_view_and_a_proven_past(void **)
{
	static const struct cluster_arbiter disk = { .kind = CLUSTER_DISK };
	static struct view view;

	time_passes(3 * MEMBER_MS);
	view = *it.view;
	it.view = &view;
	conf.arbiters_count = 1;
	it.arbiters[0] = (struct clusterd_arbiter){ .conf = &disk, .identity = 77 };
	view.settings.arbiters[0] = 77;
	assert_non_null(strstr(why_closed(), "not known yet to be that of the cluster"));
	it.arbiters[0].health = ARBITER_BAD;
	assert_non_null(strstr(why_closed(), "not known yet to be that of the cluster"));
	it.arbiters[0].health = ARBITER_GOOD;
	assert_non_null(strstr(why_closed(), "shows no lockd")); /* the last of the checks */
	it.arbiters[0].is_in_doubt = 1;
	assert_non_null(strstr(why_closed(), "not known yet to be that of the cluster"));
	it.arbiters[0].is_in_doubt = 0;
	/* Another history may have the two other disks. */
	conf.arbiters_count = 3;
	for (unsigned a = 1; a < 3; a++) {
		view.settings.arbiters[a] = 80 + a;
		it.arbiters[a] = (struct clusterd_arbiter){ .conf = &disk, .identity = 80 + a };
	}
	assert_non_null(strstr(why_closed(), "not known yet to be that of the cluster"));
	it.arbiters[2].health = ARBITER_GOOD;
	assert_non_null(strstr(why_closed(), "shows no lockd"));
	view.settings.arbiters[0] = 78;
	assert_non_null(strstr(why_closed(), "not known yet to be that of the cluster"));
	view.lost |= node_bit(1);
	assert_non_null(strstr(why_closed(), "former boot"));
}

static void lost_node_stays_and_keeps_its_times(void **)
{
	configured();
	assert_non_null(strstr(apply(HEAD "FENCE_TIMEOUT 60\n" N1), "n2 cannot be removed"));
	assert_non_null(strstr(apply(HEAD "FENCE_TIMEOUT 50\n" N1 N2), "cannot be lowered"));
	assert_non_null(strstr(apply(HEAD "FENCE_TIMEOUT 60\n" N2 N1), "NODE_ID 1 is that of n1"));
}

static void packaged_allows(void)
{
	json_t *answer = json_pack("{s:I}", "version", (json_int_t)world.table_version);

	assert_int_equal(world.questions_count, 1);
	world.answer(world.questions[--world.questions_count], answer, NULL);
	json_decref(answer);
}

static void verdict_on_guards_counts_for_its_version_only(void **)
{
	static struct cluster_conf next;
	struct err err;

	next = conf;
	next.guards_count = 1;
	next.guards[0].url = "/dev/sdx";
	world.table_version = 1;
	assert_int_equal(packages_part.allows(&it, &next, &err), CLUSTERD_NOT_YET);
	packaged_allows();
	world.table_version++;
	assert_int_equal(packages_part.allows(&it, &next, &err), CLUSTERD_NOT_YET);
	packaged_allows();
	assert_int_equal(packages_part.allows(&it, &next, &err), 0);
}

static void configuration_is_written_when_it_is_committed(void **)
{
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

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_begin, world_end)

static void lockd_finds(nodes_t found)
{
	json_t *answer = json_pack("{s:i, s:i}", "seen", node_bit(1), "found", found);

	why_closed();
	world.view_answer(&it, answer, NULL);
	json_decref(answer);
}

/* S12: without one, that node may hold its locks on another disk. */
static void locks_need_a_record_of_each_lost_node(void **)
{
	static const struct cluster_arbiter disk = { .kind = CLUSTER_DISK };
	static struct view view;

	time_passes(3 * MEMBER_MS);
	view = *it.view;
	it.view = &view;
	conf.arbiters_count = 1;
	it.arbiters[0] = (struct clusterd_arbiter){ .conf = &disk, .health = ARBITER_GOOD };
	it.arbiters[0].identity = view.settings.arbiters[0] = 77;
	lockd_finds(node_bit(1) | node_bit(2));
	assert_string_equal(why_closed(), "");
	lockd_finds(node_bit(1));
	assert_non_null(strstr(why_closed(), "shows no lockd"));
	settle();
	save_end(); /* of the entry that names the disk */
}

static void lockd_reports(int is_resting, int is_wanted)
{
	json_t *answer = json_pack("{s:b, s:b}", "resting", is_resting, "wanted", is_wanted);

	why_closed();
	world.view_answer(&it, answer, NULL);
	json_decref(answer);
}

/* S4: a lockd that stops wants no lease, but its command may still run. */
static void lockd_stays_attached_while_a_command_is_left(void **)
{
	struct err err;

	configured();
	assert_int_equal(lease_attach(&it, "lockd", &err), 0);
	lockd_reports(1, 0);
	assert_true(lease_is_attached(&it, "lockd"));
	/* Once it was told that it is attached, it may start one after its answer. */
	lockd_reports(1, 1);
	lockd_reports(0, 0);
	assert_true(lease_is_attached(&it, "lockd"));
	lockd_reports(0, 0);
	assert_false(lease_is_attached(&it, "lockd"));
}

/* S12 */
static void lock_disks_are_confirmed_by_an_answer_of_this_stay(void **)
{
	uint64_t former;

	configured();
	time_passes(5000);
	same_disks_written(0);
	same_disks_stay(&it, 1, 7);
	same_disks_ask(&it, node_bit(2));
	former = world.disks_token;
	same_disks_stay(&it, 2, 7);
	time_passes(5000);
	same_disks_ask(&it, node_bit(2));
	same_disks_heard(&it, 2, former, 7);
	same_disks_heard(&it, 2, world.disks_token, 8);
	assert_int_equal(it.memory->confirmed, 0);
	same_disks_heard(&it, 2, world.disks_token, 7);
	assert_int_equal(it.memory->confirmed, node_bit(2));
	/* It answers only while it writes there. */
	same_disks_heard(&it, 2, 99, 0);
	assert_int_equal(world.disks_id, 0);
	same_disks_written(1);
	same_disks_heard(&it, 2, 99, 0);
	assert_true(world.disks_token == 99 && world.disks_id == 7);
}

/* n2 answers each question for so long. Returns whether that shows a twin of the lock disk. */
static int shows_twin(unsigned ms, int we_write, int64_t id)
{
	for (unsigned passed = 0; passed < ms; passed += STEP_MS) {
		now = mono_add_ms(now, STEP_MS);
		same_disks_written(we_write);
		world.disks_token = 0;
		same_disks_look(&it);
		same_disks_heard(&it, 2, world.disks_token, (uint64_t)id);
	}
	return nodes_have(memory.unseen_writers, 2);
}

/* S12 */
static void member_that_writes_unseen_shows_a_twin(void **)
{
	enum { ID = 7, LOCKD_LEASE_MS = 5 * MEMBER_MS, LONG_MS = 10 * MEMBER_MS };
	const struct view *own;
	struct view view;

	configured();
	own = it.view;
	view = *own;
	view.members |= node_bit(2);
	it.view = &view;
	same_disks_stay(&it, 1, ID);
	assert_false(shows_twin(LONG_MS, 0, ID));
	assert_false(shows_twin(LONG_MS, 1, ID + 1));
	/* It loses its disk twice, and says so each time when its lease ends. */
	for (int i = 0; i < 2; i++) {
		assert_false(shows_twin(LOCKD_LEASE_MS, 1, ID));
		assert_false(shows_twin(2 * MEMBER_MS, 1, ID + 1));
	}
	assert_true(shows_twin(LONG_MS, 1, ID));
	assert_true(shows_twin(LONG_MS, 0, ID + 1));
	it.node.on_disk = node_bit(2);
	assert_false(shows_twin(LONG_MS, 1, ID));
	it.node.on_disk = 0;
	assert_true(shows_twin(LONG_MS, 1, ID));
	it.view = own;
	assert_false(shows_twin(STEP_MS, 1, ID));
}

static void lockd_is_told_the_lease_as_it_is(void **)
{
	configured();
	lockd_reports(1, 1);
	assert_int_equal(world.told_until.ns, it.lease.until.ns);
	assert_int_equal(world.told_stop_by.ns, it.lease.stop_by.ns);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(silence_of_lockd_proves_nothing),
		TEST(lockd_is_told_the_lease_as_it_is),
		TEST(lock_disks_are_confirmed_by_an_answer_of_this_stay),
		TEST(member_that_writes_unseen_shows_a_twin),
		TEST(error_of_lockd_proves_nothing),
		TEST(holder_that_does_not_vouch_proves_nothing),
		TEST(cut_ends_when_it_is_no_longer_wanted),
		TEST(killed_fencer_proves_nothing),
		TEST(cut_of_an_earlier_loss_spares_none),
		TEST(cut_does_not_count_beyond_a_missed_view),
		TEST(power_stays_off_while_another_cut_waits),
		TEST(power_returns_if_our_command_turned_it_off),
		TEST(node_that_was_found_off_stays_off),
		TEST(ejected_member_has_not_halted_clean),
		TEST(halt_fails_while_a_silent_member_may_have_a_lease),
		TEST(lease_that_has_run_out_holds_up_no_halt),
		TEST(heir_knows_the_bounds_that_were_named),
		TEST(heir_knows_what_rests_on_the_former_lease),
		TEST(ejection_is_no_cut),
		TEST(watchdog_counts_from_the_start_of_the_lease),
		TEST(shorter_deadline_is_one_that_an_heir_can_take_over),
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
		TEST(heir_would_know_each_client_of_the_watchdog),
		TEST(heir_without_its_deadline_says_no_goodbye),
		TEST(lease_ends_if_the_watchdog_refuses),
		TEST(lease_ends_if_the_watchdog_is_slower_than_published),
		TEST(cores_get_the_times_of_the_configuration),
		TEST(policy_suicide_makes_the_lease_fatal),
		TEST(store_needs_its_witnesses_after_a_halt),
		TEST(frozen_lease_ends_though_the_watchdog_refuses),
		TEST(entry_is_acknowledged_when_it_is_saved),
		TEST(entry_of_a_former_coordinator_is_not_acknowledged),
		TEST(locks_need_the_disk_of_the_view_and_a_proven_past),
		TEST(locks_need_a_record_of_each_lost_node),
		TEST(lost_node_stays_and_keeps_its_times),
		TEST(verdict_on_guards_counts_for_its_version_only),
		TEST(configuration_is_written_when_it_is_committed),
		TEST(file_that_is_older_than_in_this_boot_is_given_up),
		TEST(lockd_stays_attached_while_a_command_is_left),
	};

	/* A file that is given up would be replaced. */
	setenv("HOLDFAST_STATE_DIR", "/nonexistent", 1);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
