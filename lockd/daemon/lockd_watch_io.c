/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd_watch_io.c - renewing at watchdogd; see lockd_watch_io.h.
 */
#include "lockd/daemon/lockd_watch_io.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/timing.h"
#include "host/clock.h"
#include "host/machine.h"
#include "lockd/daemon/lockd_state_io.h"
#include "watchdog/client/watch_link_io.h"
#include "watchdog/client/watch_since_io.h"
#include "watchdog/client/watchdog.h"

enum { QUERY_MS = HOLDFAST_WATCHDOG_ANSWER_MS };

struct lockd_watch {
	struct holdfast_watchdog *client; /* NULL: --watchdog off */
	struct holdfast_watchdog_terms terms;
	unsigned expiry; /* enum watch_expiry of watchdogd */
	mono_t renewed;	 /* the youngest moment that was renewed from */
	int is_refused;	 /* told: it takes no renewals any more */
	int is_owed;	 /* node: a heartbeat went out, perhaps a former lockd's; peers may rely
			    on the reset */
	struct holdfast_watchdog *pill; /* never renewed */
};

/* By number and cluster: what several lockds of one machine promise are several promises, and only the next
 * one of the same node may take this one's over. */
static void client_name(const struct lockd *lockd, const char *end, char name[WATCH_NAME_BYTES])
{
	snprintf(name, WATCH_NAME_BYTES, "lockd-%u-%08x%s", lockd->options.node,
		 (unsigned)lockd->super.head.cluster, end);
}

/* ---- opening ---- */

/* The deadline of a former lockd of this name; unchanged when there is none. */
static int former_receive(struct watch_link *link, const struct watch_status *status,
			  const char *name, int64_t until, mono_t *former)
{
	const mono_t asked = clock_now();
	struct watch_packet packet;
	int error = 0;

	for (int i = 0; i < status->devices + status->clients && !error; i++) {
		error = watch_link_receive(link, &packet, until);
		if (!error && packet.type == WATCH_CLIENT && strcmp(packet.client.name, name) == 0)
			*former = mono_add_ms(asked, packet.client.left_ms);
	}
	return error;
}

/* What watchdogd does at a deadline decides which pills can be acted on. */
static int watchdogd_query(const char *name, unsigned *expiry, mono_t *former, struct err *err)
{
	const struct watch_packet query = { .type = WATCH_QUERY };
	int64_t until = watch_until_ns(QUERY_MS);
	struct watch_packet packet;
	struct watch_link link;
	int error = watch_link_open(&link, until);

	if (!error)
		error = watch_link_send(&link, &query, until);
	if (!error)
		error = watch_link_receive(&link, &packet, until);
	if (!error && packet.type != WATCH_STATUS)
		error = watch_link_refused(&link, &packet);
	if (!error) {
		*expiry = packet.status.expiry;
		error = former_receive(&link, &packet.status, name, until, former);
	}
	if (error)
		err_set(err, RC_STATE, "start watchdogd, or give --watchdog off", "%s", link.why);
	watch_link_close(&link);
	return error ? RC_STATE : 0;
}

/* With --watchdog off nobody would renew the deadline that a former lockd has left. */
static int former_check(struct lockd *lockd, const char *name, struct err *err)
{
	mono_t former = MONO_NEVER;
	struct err ignored;
	unsigned expiry;

	if (lockd_state_is_dying(lockd) || watchdogd_query(name, &expiry, &former, &ignored) ||
	    mono_is_never(former))
		return 0;
	return err_set(err, RC_CONFIG,
		       "start lockd with its watchdog at once, and stop it in order before you "
		       "change that",
		       "--watchdog off: the former lockd said no goodbye to watchdogd, which "
		       "resets this machine in %lld ms",
		       (long long)mono_left_ms(clock_now(), former));
}

/* Why other nodes may not count on this node's watchdog (S5); nullptr if they may. */
static const char *time_doubt(const struct lockd *lockd)
{
	const bool is_software = lockd->watch->terms.proof == HOLDFAST_WATCHDOG_PROOF_SOFTWARE;

	return lockd->options.trusts_watchdog ? nullptr : machine_time_doubt(is_software);
}

int lockd_watch_open(struct lockd *lockd, struct err *err)
{
	struct lockd_watch *watch = calloc(1, sizeof *watch);
	mono_t former = MONO_NEVER, since;
	char name[WATCH_NAME_BYTES];
	int rc;

	if (!watch)
		abort();
	lockd->watch = watch;
	if (lockd->options.cluster)
		return 0;
	client_name(lockd, "", name);
	if (!lockd->options.watchdog)
		return former_check(lockd, name, err);
	rc = watchdogd_query(name, &watch->expiry, &former, err);
	if (rc)
		return rc;
	watch->renewed = since = clock_now();
	if (lockd->options.expiry == LOCKD_EXPIRY_NODE)
		rc = lockd_state_survives_clear(lockd, err);
	else if (mono_is_never(former))
		lockd_state_survives_set(lockd);
	if (rc)
		return rc;
	/* Others rely on the reset at the end of the former's lease, until this one has its own (S5). */
	if ((!lockd_state_survives(lockd) || lockd->resting > 0 || lockd_state_is_dying(lockd)) &&
	    !mono_is_never(former)) {
		watch->is_owed = 1;
		since = mono_min(since, mono_add_ms(former, -(int64_t)lockd->options.lease_ms));
	}
	if (watch_open_since(name, lockd->options.lease_ms, since.ns, &watch->client,
			     &watch->terms))
		return err_set(err, RC_STATE, "start watchdogd, or give --watchdog off", "%s",
			       watch->terms.why);
	if (watch->terms.proof == HOLDFAST_WATCHDOG_PROOF_NONE)
		return err_set(err, RC_STATE,
			       "give watchdogd a device (holdfast watchdog query), or give "
			       "--watchdog off",
			       "watchdogd: none of its devices would reset this machine");
	if (time_doubt(lockd))
		daemon_log(
			DAEMON_WARN,
			"this node %s, so other nodes take none of its locks on a timeout alone; "
			"guard their disks, or give --watchdog-proof if it is never paused",
			time_doubt(lockd));
	else if (watch->terms.proof == HOLDFAST_WATCHDOG_PROOF_SOFTWARE)
		daemon_log(DAEMON_WARN, "the watchdog is a timer of this kernel, and dies with it");
	return 0;
}

uint32_t lockd_watch_device_ms(const struct lockd *lockd)
{
	const struct lockd_watch *watch = lockd->watch;

	return watch->client && watch->terms.proof != HOLDFAST_WATCHDOG_PROOF_NONE &&
			       !time_doubt(lockd)
		       ? watch->terms.device_ms
		       : 0;
}

/* A machine that is switched off, or crashes, was reset as far as anybody relies on it. */
uint32_t lockd_watch_accepts(const struct lockd *lockd)
{
	uint32_t accepts = 1U << SLOT_PILL_TEST | 1U << SLOT_PILL_MESSAGE;

	if (!lockd->watch->client)
		return accepts;
	accepts |= 1U << SLOT_PILL_RESET;
	if (lockd->watch->expiry == WATCH_EXPIRY_OFF)
		accepts |= 1U << SLOT_PILL_OFF;
	if (lockd->watch->expiry == WATCH_EXPIRY_CRASH)
		accepts |= 1U << SLOT_PILL_CRASH;
	return accepts;
}

/* ---- renewing ---- */

static mono_t stamp_of(const struct lockd *lockd)
{
	mono_t until = lockd_lease_until(lockd);

	return until.ns == INT64_MIN ? until
				     : mono_add_ms(until, -(int64_t)lockd->options.lease_ms);
}

/* What to renew from; a moment before all others: not at all. */
static mono_t renewal_from(const struct lockd *lockd, mono_t now)
{
	const struct lockd_options *options = &lockd->options;
	const mono_t none = { INT64_MIN };
	mono_t stamp = stamp_of(lockd);
	enum hb_stage stage = lockd->heartbeat ? hb_io_core(lockd->heartbeat)->stage
					       : HB_STAGE_WATCH;
	int64_t fresh_ms = 2 * ((int64_t)options->interval_ms + options->io_timeout_ms);

	if (lockd->is_dying)
		return none;
	if (stamp.ns != none.ns && mono_reached(now, mono_add_ms(stamp, options->lease_ms)))
		stamp = none; /* S6: it has ended, whoever has noticed */
	if (!lockd_state_survives(lockd))
		return lockd->watch->is_owed || stage >= HB_STAGE_JOIN ? stamp : now;
	if (lockd->resting > 0)
		return stamp;
	if (stamp.ns == none.ns || mono_reached(now, mono_add_ms(stamp, fresh_ms)))
		return now;
	return stamp;
}

static void terms_look(struct lockd *lockd, uint32_t before_ms)
{
	uint32_t now_ms = lockd_watch_device_ms(lockd);

	if (now_ms == before_ms)
		return;
	lockd_say(lockd, DAEMON_FAULT, "the watchdog's timeout was %u ms and is %u ms now%s",
		  before_ms, now_ms, now_ms ? "" : ": nothing stands behind the lease");
	lockd->config.watchdog_ms = now_ms;
	lockd->config.grain_ms = now_ms ? timing_grain_ms(now_ms) : 0;
	if (lockd->heartbeat)
		hb_io_watchdog_set(lockd->heartbeat, now_ms, lockd->config.grain_ms);
	lockd_event(lockd, LOCKD_TOPIC_WATCHDOG,
		    json_pack("{s:s, s:i}", "state", "changed", "timeout_ms", (int)now_ms));
}

static int has_begun_to_write(const struct lockd *lockd)
{
	return lockd->heartbeat && hb_io_core(lockd->heartbeat)->stage >= HB_STAGE_JOIN &&
	       hb_io_core(lockd->heartbeat)->stage < HB_STAGE_ENDED;
}

void lockd_watch_look(struct lockd *lockd, mono_t now)
{
	struct lockd_watch *watch = lockd->watch;
	mono_t from;
	uint32_t before_ms;

	if (!watch->client)
		return;
	if (has_begun_to_write(lockd))
		watch->is_owed = 1;
	/* Our own heartbeat has replaced the former's promise on a majority. */
	if (lockd->is_active && lockd->options.expiry == LOCKD_EXPIRY_LOCKS)
		lockd_state_survives_set(lockd);
	from = renewal_from(lockd, now);
	if (from.ns == INT64_MIN)
		return;
	before_ms = lockd_watch_device_ms(lockd);
	if (holdfast_watchdog_renew(watch->client, from.ns, &watch->terms) == 0) {
		if (mono_before(watch->renewed, from))
			watch->renewed = from;
		watch->is_refused = 0;
	} else if (!watch->is_refused) {
		watch->is_refused = 1;
		lockd_say(lockd, DAEMON_FAULT, "%s", watch->terms.why);
		lockd_event(lockd, LOCKD_TOPIC_WATCHDOG,
			    json_pack("{s:s, s:s}", "state", "refused", "why", watch->terms.why));
	}
	terms_look(lockd, before_ms);
}

int lockd_watch_may_rest(const struct lockd *lockd, mono_t stamp)
{
	return !lockd->watch->client ||
	       (!lockd->watch->is_refused && !mono_before(stamp, lockd->watch->renewed));
}

int lockd_watch_is_owed(const struct lockd *lockd)
{
	return lockd->watch->client && !lockd_state_survives(lockd) &&
	       (lockd->watch->is_owed || has_begun_to_write(lockd));
}

/* ---- the end ---- */

void lockd_watch_die(struct lockd *lockd)
{
	struct lockd_watch *watch = lockd->watch;
	struct holdfast_watchdog_terms terms;
	char name[WATCH_NAME_BYTES];

	if (!lockd->options.watchdog || watch->pill)
		return;
	client_name(lockd, "-pill", name);
	/* If this fails, the deadline of the lease is what is left, and it is enough. */
	if (holdfast_watchdog_open(name, HOLDFAST_WATCHDOG_DEADLINE_MIN_MS, &watch->pill, &terms))
		lockd_say(lockd, DAEMON_FAULT, "%s; the reset comes with the end of the lease",
			  terms.why);
}

static const char *proof_word(enum holdfast_watchdog_proof proof)
{
	return watch_proof_word((unsigned)proof);
}

json_t *lockd_watch_json(const struct lockd *lockd)
{
	const struct lockd_watch *watch = lockd->watch;

	if (!watch->client)
		return json_pack("{s:s}", "state", lockd->options.watchdog ? "clusterd" : "off");
	return json_pack("{s:s, s:s, s:i, s:i, s:s, s:s*}", "state",
			 watch->is_refused ? "refused" : "renewed", "proof",
			 proof_word(watch->terms.proof), "timeout_ms", (int)watch->terms.device_ms,
			 "bound_ms", (int)watch->terms.bound_ms, "at_deadline",
			 watch_expiry_word(watch->expiry), "doubt", time_doubt(lockd));
}

static int is_relied_on(const struct lockd *lockd)
{
	return lockd->is_dying || lockd->resting > 0 ||
	       (lockd_watch_is_owed(lockd) && !lockd->has_left);
}

void lockd_watch_hand_over(struct lockd *lockd)
{
	if (lockd->watch && !is_relied_on(lockd))
		lockd_watch_close(lockd);
}

void lockd_watch_close(struct lockd *lockd)
{
	struct lockd_watch *watch = lockd->watch;

	if (!watch)
		return;
	if (watch->client && is_relied_on(lockd)) {
		/* The process ends with the connection open, which is no goodbye. */
		daemon_log(DAEMON_FAULT, "ends without goodbye to watchdogd: others rely on this "
					 "machine's reset, and it comes");
		return;
	}
	if (holdfast_watchdog_close(watch->client) != 0)
		daemon_log(DAEMON_FAULT, "watchdogd did not take the goodbye: %s", strerror(errno));
	lockd->watch = NULL;
	free(watch);
}
