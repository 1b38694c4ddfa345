/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_lockd_watch.c - what lockd renews at watchdogd, and when a lock may rest on that (S4, S8).
 *
 * The test owns the clock and the lease, and stands in for the client of watchdogd.
 *
 * LINK: diskhb watch lockd/daemon/lockd_watch_io.c pkg:jansson
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "host/clock.h"
#include "lockd/daemon/lockd_state_io.h"
#include "lockd/daemon/lockd_watch_io.h"
#include "watchdog/client/watch_link_io.h"
#include "watchdog/client/watch_since_io.h"

enum { LEASE_MS = 10000, OLD_MS = 5000 /* a heartbeat is overdue, and the lease still lasts */ };

struct holdfast_watchdog {
	int64_t since_ns; /* of the last renewal */
	int refuses, has_left;
};

static struct holdfast_watchdog client;
static struct lockd lockd;
static int has_former, is_former_next, was_dying, survives;
static mono_t stamp; /* of the last heartbeat */

/* ---- the rest of lockd ---- */

mono_t lockd_lease_until(const struct lockd *of)
{
	return mono_add_ms(stamp, of->options.lease_ms);
}

int lockd_state_survives(const struct lockd *)
{
	return survives;
}

void lockd_state_survives_set(const struct lockd *)
{
	survives = 1;
}

int lockd_state_survives_clear(const struct lockd *, struct err *)
{
	survives = 0;
	return 0;
}

int lockd_state_is_dying(const struct lockd *)
{
	return was_dying;
}

void daemon_log(enum daemon_weight, const char *, ...)
{
}

void lockd_say(struct lockd *, enum daemon_weight, const char *, ...)
{
}

void lockd_event(struct lockd *, enum lockd_topic, json_t *fields)
{
	json_decref(fields);
}

/* ---- a watchdogd that has no other client than a former lockd ---- */

int64_t watch_until_ns(uint32_t ms)
{
	return ms;
}

int watch_link_open(struct watch_link *, int64_t)
{
	return 0;
}

int watch_link_send(struct watch_link *, const struct watch_packet *, int64_t)
{
	return 0;
}

int watch_link_receive(struct watch_link *, struct watch_packet *packet, int64_t)
{
	*packet = (struct watch_packet){ .type = WATCH_STATUS,
					 .status = { .clients = has_former != 0 } };
	if (is_former_next)
		*packet = (struct watch_packet){ .type = WATCH_CLIENT,
						 .client = { .name = "lockd-0-00000000",
							     .left_ms = LEASE_MS - OLD_MS } };
	is_former_next = has_former && !is_former_next;
	return 0;
}

int watch_link_refused(struct watch_link *, const struct watch_packet *)
{
	return -1;
}

void watch_link_close(struct watch_link *)
{
}

int watch_open_since(const char *, uint32_t, int64_t since_ns, struct holdfast_watchdog **watchdog,
		     struct holdfast_watchdog_terms *terms)
{
	client = (struct holdfast_watchdog){ .since_ns = since_ns };
	*watchdog = &client;
	terms->proof = HOLDFAST_WATCHDOG_PROOF_HARDWARE;
	return 0;
}

int holdfast_watchdog_open(const char *name, uint32_t deadline_ms,
			   struct holdfast_watchdog **watchdog,
			   struct holdfast_watchdog_terms *terms)
{
	return watch_open_since(name, deadline_ms, 0, watchdog, terms);
}

int holdfast_watchdog_renew(struct holdfast_watchdog *watchdog, int64_t since_ns,
			    struct holdfast_watchdog_terms *)
{
	if (watchdog->refuses)
		return -1;
	watchdog->since_ns = since_ns;
	return 0;
}

int holdfast_watchdog_close(struct holdfast_watchdog *watchdog)
{
	if (watchdog)
		watchdog->has_left = 1;
	return 0;
}

/* ---- tests ---- */

static int begin(void **)
{
	struct err err = { 0 };

	lockd.options = (struct lockd_options){ .watchdog = 1,
						.expiry = LOCKD_EXPIRY_LOCKS,
						.interval_ms = 100,
						.io_timeout_ms = 500,
						.lease_ms = LEASE_MS };
	assert_int_equal(lockd_watch_open(&lockd, &err), 0);
	stamp = clock_now();
	lockd_watch_look(&lockd, stamp);
	assert_true(lockd_watch_may_rest(&lockd, stamp));
	return 0;
}

static int end(void **)
{
	lockd.resting = 0;
	lockd.is_active = 0;
	has_former = was_dying = 0;
	lockd_watch_close(&lockd);
	return 0;
}

/* Peers count from the heartbeat. The reset would come later than they believe. */
static void no_lock_after_a_renewal_beyond_the_lease(void **)
{
	const mono_t later = mono_add_ms(stamp, OLD_MS);

	lockd_watch_look(&lockd, later);
	assert_true(client.since_ns == later.ns);
	assert_false(lockd_watch_may_rest(&lockd, stamp));
	assert_true(lockd_watch_may_rest(&lockd, later));
}

static void a_holder_renews_from_its_heartbeat(void **)
{
	lockd.resting = 1;
	lockd_watch_look(&lockd, mono_add_ms(stamp, OLD_MS));
	lockd_watch_look(&lockd, mono_add_ms(stamp, LEASE_MS));
	assert_true(client.since_ns == stamp.ns);
}

static void no_lock_while_renewals_are_refused(void **)
{
	client.refuses = 1;
	lockd_watch_look(&lockd, stamp);
	assert_false(lockd_watch_may_rest(&lockd, stamp));
	client.refuses = 0;
	lockd_watch_look(&lockd, stamp);
	assert_true(lockd_watch_may_rest(&lockd, stamp));
}

/* Peers count from the last heartbeat of the former lockd. */
static void a_restart_under_a_lock_keeps_the_deadline(void **)
{
	struct err err = { 0 };

	lockd_watch_close(&lockd);
	has_former = 1;
	lockd.resting = 1;
	assert_int_equal(lockd_watch_open(&lockd, &err), 0);
	assert_true(client.since_ns <= mono_add_ms(clock_now(), -OLD_MS).ns);
}

/* The sender of the pill counts from the acknowledgement. */
static void a_restart_after_a_pill_keeps_the_deadline(void **)
{
	struct err err = { 0 };

	lockd_watch_close(&lockd);
	has_former = was_dying = 1;
	assert_int_equal(lockd_watch_open(&lockd, &err), 0);
	assert_true(client.since_ns <= mono_add_ms(clock_now(), -OLD_MS).ns);
}

/* A lockd follows one that said no goodbye, and has no lease yet. */
static void follow(enum lockd_expiry expiry)
{
	struct err err = { 0 };

	lockd.has_left = 1; /* only to free it */
	lockd_watch_close(&lockd);
	lockd.has_left = 0;
	has_former = 1;
	lockd.options.expiry = expiry;
	assert_int_equal(lockd_watch_open(&lockd, &err), 0);
	stamp = mono_add_ms(clock_now(), -2 * (int64_t)LEASE_MS);
	lockd_watch_look(&lockd, clock_now());
}

/* The disks still say that the end of the lease resets this machine, and a fencer believes them. */
static void a_promised_reset_outlasts_the_option(void **)
{
	follow(LOCKD_EXPIRY_NODE);
	for (int i = 0; i < 2; i++) {
		follow(LOCKD_EXPIRY_LOCKS);
		assert_true(client.since_ns <= mono_add_ms(clock_now(), -OLD_MS).ns);
		assert_true(lockd_watch_is_owed(&lockd));
	}
	lockd.is_active = 1;
	stamp = clock_now();
	lockd_watch_look(&lockd, stamp);
	assert_false(lockd_watch_is_owed(&lockd));
}

static void an_idle_restart_owes_nothing(void **)
{
	const mono_t before = clock_now();

	follow(LOCKD_EXPIRY_LOCKS);
	assert_true(client.since_ns >= before.ns);
	assert_false(lockd_watch_is_owed(&lockd));
}

static void no_goodbye_under_a_lock(void **)
{
	lockd.resting = 1;
	lockd_watch_hand_over(&lockd);
	lockd_watch_close(&lockd);
	assert_false(client.has_left);
	lockd.resting = 0;
	lockd_watch_hand_over(&lockd);
	assert_true(client.has_left);
}

static void watchdog_off_is_refused_while_a_deadline_runs(void **)
{
	struct err err = { 0 };

	lockd_watch_close(&lockd);
	lockd.options.watchdog = 0;
	assert_int_equal(lockd_watch_open(&lockd, &err), 0);
	lockd_watch_close(&lockd);
	has_former = 1;
	assert_int_equal(lockd_watch_open(&lockd, &err), RC_CONFIG);
	assert_non_null(strstr(err.text, "resets this machine in"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(no_lock_after_a_renewal_beyond_the_lease, begin,
						end),
		cmocka_unit_test_setup_teardown(a_holder_renews_from_its_heartbeat, begin, end),
		cmocka_unit_test_setup_teardown(no_lock_while_renewals_are_refused, begin, end),
		cmocka_unit_test_setup_teardown(a_restart_under_a_lock_keeps_the_deadline, begin,
						end),
		cmocka_unit_test_setup_teardown(a_restart_after_a_pill_keeps_the_deadline, begin,
						end),
		cmocka_unit_test_setup_teardown(a_promised_reset_outlasts_the_option, begin, end),
		cmocka_unit_test_setup_teardown(an_idle_restart_owes_nothing, begin, end),
		cmocka_unit_test_setup_teardown(no_goodbye_under_a_lock, begin, end),
		cmocka_unit_test_setup_teardown(watchdog_off_is_refused_while_a_deadline_runs,
						begin, end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
