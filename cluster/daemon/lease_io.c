/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lease_io.c - watchdog and dependants; see lease_io.h.
 */
#include "cluster/daemon/lease_io.h"

#include <errno.h>

#include "base/timing_cluster.h"
#include "cluster/daemon/memory_io.h"
#include "host/clock.h"
#include "host/json.h"
#include "host/machine.h"
#include "watchdog/client/watch_since_io.h"

#define PROBE_NAME "clusterd-probe"

enum {
	NAME_BYTES = MEMORY_NAME_BYTES,
	PROBE_DEADLINE_MS = 60000,
	PROBE_EVERY_MS = 5000,
	RESET_DEADLINE_MS = 2000, /* time for the last words */
};

static struct {
	struct holdfast_watchdog *client;
	char name[NAME_BYTES]; /* of the client */
	struct holdfast_watchdog_terms terms;
	struct err why;	 /* it was refused */
	bool is_proof;	 /* as published by this incarnation: others may count on its time */
	mono_t probe_at; /* watchdogd logs each probe, so terms that do not fit stand until then */
} watchdog;

/* Clients, by the index of their names. */
static struct dependant {
	struct rpc_call *call;
	mono_t until; /* as told */
	const char *stop;
} dependants[LEASE_DEPENDANTS_MAX];

/* ---- the watchdog ---- */

static const char *time_doubt(void)
{
	return machine_time_doubt(watchdog.terms.proof == HOLDFAST_WATCHDOG_PROOF_SOFTWARE);
}

static bool time_is_proof(const struct cluster_conf *conf)
{
	return conf->watchdog_proves == TIME_PROOF_YES ||
	       (conf->watchdog_proves == TIME_PROOF_AUTO && !time_doubt());
}

static int watchdog_refused(const struct holdfast_watchdog_terms *terms)
{
	return err_set(&watchdog.why, RC_STATE, NULL, "%s", terms->why);
}

static void owed_replace(struct clusterd *daemon, const char *before, const char *after)
{
	for (size_t i = 0; i < MEMORY_OWED_MAX; i++)
		if (strcmp(daemon->memory->owed[i], before) == 0) {
			snprintf(daemon->memory->owed[i], NAME_BYTES, "%s", after);
			return;
		}
}

/* The debt outlasts this process. So it is noted before a client is registered. Returns whether it is new. */
static int goodbye_owe(struct clusterd *daemon, const char *name)
{
	for (size_t i = 0; i < MEMORY_OWED_MAX; i++)
		if (strcmp(daemon->memory->owed[i], name) == 0)
			return 0;
	owed_replace(daemon, "", name);
	return 1;
}

/* Without a goodbye the deadline runs on, and would reset a node that has done no wrong. */
static void goodbye_say(struct clusterd *daemon, struct holdfast_watchdog *client, const char *name)
{
	struct err err;

	if (!client)
		return;
	if (holdfast_watchdog_close(client) == 0) {
		owed_replace(daemon, name, "");
		return;
	}
	err_set(&err, RC_STATE, "clusterd tries again; see holdfast watchdog status",
		"watchdogd: has not taken the goodbye of %s, and may reset this machine: %s", name,
		strerror(errno));
	goodbye_owe(daemon, name);
	clusterd_alarm(daemon, "watchdog", &err);
}

static void goodbye_repeat(struct clusterd *daemon)
{
	struct holdfast_watchdog *client;

	/* S4: until this heir has the deadline of its dependants, a name that is owed may be the one that stands for them. */
	if (daemon->memory->armed_ms && !watchdog.client)
		return;
	for (size_t i = 0; i < MEMORY_OWED_MAX; i++) {
		char *name = daemon->memory->owed[i];

		if (!*name)
			continue;
		if (holdfast_watchdog_open(name, PROBE_DEADLINE_MS, &client, NULL) ||
		    holdfast_watchdog_close(client))
			return;
		daemon_log(DAEMON_INFO, "watchdogd has now taken the goodbye of %s", name);
		*name = '\0';
	}
}

/* The name tells the deadline. So a new deadline is registered before the old one goes.
 * It also tells the first incarnation. Only an heir knows the dependants, so nobody else may renew for them (S4). */
static const char *name_make(const struct clusterd *daemon, uint32_t deadline_ms,
			     char name[NAME_BYTES])
{
	snprintf(name, NAME_BYTES, "clusterd-%u-%u.%x", daemon->self, deadline_ms,
		 daemon->memory->first);
	return name;
}

static int watchdog_open(struct clusterd *daemon, uint32_t deadline_ms, mono_t due)
{
	struct holdfast_watchdog_terms terms;
	struct holdfast_watchdog *client;
	char name[NAME_BYTES];
	int is_new_debt;

	name_make(daemon, deadline_ms, name);
	/* S4: the deadline that a lease rests on is never owed a goodbye. */
	is_new_debt = daemon->memory->armed_ms != deadline_ms && goodbye_owe(daemon, name);
	if (watch_open_since(name, deadline_ms, mono_add_ms(due, -(int64_t)deadline_ms).ns, &client,
			     &terms)) {
		if (is_new_debt)
			owed_replace(daemon, name, "");
		return watchdog_refused(&terms);
	}
	watchdog.terms = terms;
	/* S4: whenever this process is killed, armed_ms names a deadline that runs. */
	if (watchdog.client)
		goodbye_owe(daemon, watchdog.name);
	/* An heir registers stop_by anew, and watchdogd takes none that is more than armed_ms ahead. */
	daemon->memory->lease.stop_by = mono_min(daemon->memory->lease.stop_by, due);
	atomic_signal_fence(memory_order_seq_cst);
	daemon->memory->armed_ms = deadline_ms;
	owed_replace(daemon, name, "");
	goodbye_say(daemon, watchdog.client, watchdog.name);
	watchdog.client = client;
	memcpy(watchdog.name, name, sizeof name);
	return 0;
}

static void watchdog_release(struct clusterd *daemon)
{
	char name[NAME_BYTES];

	/* The former clusterd has registered it, and watchdogd did not answer when this one began. */
	if (daemon->memory->armed_ms && !watchdog.client)
		goodbye_owe(daemon, name_make(daemon, daemon->memory->armed_ms, name));
	goodbye_say(daemon, watchdog.client, watchdog.name);
	watchdog.client = NULL;
	daemon->memory->armed_ms = 0;
}

static int terms_judge(const struct holdfast_watchdog_terms *terms, uint32_t most_ms,
		       struct err *err)
{
	if (terms->proof == HOLDFAST_WATCHDOG_PROOF_NONE)
		return err_set(err, RC_STATE, "see holdfast watchdog query",
			       "watchdogd: none of its devices would reset this machine");
	if (terms->device_ms > most_ms)
		return err_set(err, RC_STATE,
			       "lower the --timeout of watchdogd, or raise WATCHDOG_TIMEOUT: see "
			       "cmapplyconf(8)",
			       "watchdogd: its device takes %u ms, and the cluster counts on %u",
			       terms->device_ms, most_ms);
	return 0;
}

static int terms_check(uint32_t most_ms)
{
	return watchdog.why.rc = terms_judge(&watchdog.terms, most_ms, &watchdog.why);
}

/* Learn the terms, and leave no deadline behind. */
static int terms_probe(struct clusterd *daemon, struct holdfast_watchdog_terms *terms)
{
	const int is_new_debt = goodbye_owe(daemon, PROBE_NAME);
	struct holdfast_watchdog *probe;

	if (holdfast_watchdog_open(PROBE_NAME, PROBE_DEADLINE_MS, &probe, terms)) {
		if (is_new_debt)
			owed_replace(daemon, PROBE_NAME, "");
		return RC_STATE;
	}
	goodbye_say(daemon, probe, PROBE_NAME);
	return 0;
}

/* Could a lease rest on it? */
static int watchdog_try(struct clusterd *daemon, uint32_t most_ms, struct err *err)
{
	struct holdfast_watchdog_terms terms;

	if (terms_probe(daemon, &terms))
		return err_set(err, RC_STATE, NULL, "%s", terms.why);
	return terms_judge(&terms, most_ms, err);
}

static int watchdog_renew(struct clusterd *daemon, const struct view_action *lease)
{
	uint32_t deadline_ms = (uint32_t)mono_diff_ms(lease->since, lease->stop_by);

	/* S4: on such terms the lease runs out, so the deadline of its dependants must run out too. */
	if (watchdog.client && terms_check(daemon->memory->published_ms))
		return RC_STATE;
	if (watchdog.client && daemon->memory->armed_ms == deadline_ms) {
		if (holdfast_watchdog_renew(watchdog.client, lease->since.ns, &watchdog.terms))
			return watchdog_refused(&watchdog.terms);
	} else if (watchdog_open(daemon, deadline_ms, lease->stop_by)) {
		return RC_STATE;
	}
	/* Only an heir can publish a longer time. */
	if (watchdog.terms.device_ms > daemon->memory->published_ms &&
	    terms_check(daemon->conf->watchdog_ms) == 0)
		daemon->is_outdated = 1;
	/* The hardware watchdog has failed, or is back. */
	if (watchdog.terms.proof != HOLDFAST_WATCHDOG_PROOF_NONE &&
	    watchdog.is_proof != time_is_proof(daemon->conf))
		daemon->is_outdated = 1;
	return terms_check(daemon->memory->published_ms);
}

/* Learn the terms. What a former clusterd has registered is taken over, with its deadline as it stands. */
static int watchdog_meet(struct clusterd *daemon)
{
	const struct memory *memory = daemon->memory;

	if (watchdog.client)
		return 0;
	if (memory->armed_ms)
		return watchdog_open(daemon, memory->armed_ms, memory->lease.stop_by);
	if (watchdog.why.rc && mono_before(clock_now(), watchdog.probe_at))
		return watchdog.why.rc;
	if (terms_probe(daemon, &watchdog.terms))
		return watchdog_refused(&watchdog.terms);
	watchdog.probe_at = mono_add_ms(clock_now(), PROBE_EVERY_MS);
	return 0;
}

int lease_watchdog_fits(struct clusterd *daemon)
{
	const uint32_t most_ms = daemon->conf->watchdog_ms;

	return !most_ms || (watchdog_meet(daemon) == 0 && terms_check(most_ms) == 0);
}

/* A new configuration reaches all members at once, and a member that fell silent would be fenced. So an heir whose watchdog
 * does not fit goes on, and publishes what it did before. That is safe, for lease_renew() holds each lease against it.
 * It waits only to take over a deadline that runs. */
int lease_prepare(struct clusterd *daemon, uint32_t *watchdog_ms, struct err *err)
{
	struct memory *memory = daemon->memory;
	const uint32_t most_ms = daemon->conf->watchdog_ms;

	if (!most_ms) {
		memory->published_ms = 0;
	} else if (lease_watchdog_fits(daemon)) {
		memory->published_ms = watchdog.terms.device_ms;
	} else if (!memory->member_since || (memory->armed_ms && !watchdog.client)) {
		*err = watchdog.why;
		return err->rc;
	} else {
		clusterd_alarm(daemon, "watchdog", &watchdog.why);
		if (daemon->conf->policy == CLUSTER_FREEZE)
			watchdog.why.rc = 0; /* no lease needs it */
	}
	watchdog.is_proof = time_is_proof(daemon->conf);
	*watchdog_ms = watchdog.is_proof ? memory->published_ms : 0;
	return 0;
}

int lease_reset_machine(const struct clusterd *daemon)
{
	static struct holdfast_watchdog *never_renewed;

	if (daemon->conf->watchdog_ms && !never_renewed)
		holdfast_watchdog_open("clusterd-ejected", RESET_DEADLINE_MS, &never_renewed, NULL);
	return never_renewed != NULL;
}

/* ---- the lease ---- */

int lease_renew(struct clusterd *daemon, const struct view_action *action, int has_stopped)
{
	int is_watched = !has_stopped && daemon->memory->published_ms &&
			 !mono_is_never(action->stop_by);
	int was_refused = watchdog.why.rc != 0;
	struct lease_core *lease = &daemon->memory->lease;

	if (!is_watched) {
		watchdog_release(daemon);
	} else if (watchdog_renew(daemon, action)) {
		if (!was_refused)
			clusterd_alarm(daemon, "watchdog", &watchdog.why);
		/* A lease from under the policy freeze must get an end all the same: peers count on one now. */
		if (mono_is_never(lease->stop_by))
			lease_core_renew(lease, lease->until, action->stop_by, 0);
		return 0;
	}
	lease_core_renew(lease, action->until, action->stop_by,
			 is_watched && daemon->conf->policy == CLUSTER_SUICIDE &&
				 !daemon->memory->is_idle);
	return 1;
}

static void dependant_tell(const struct clusterd *daemon, struct dependant *it)
{
	const struct clusterd_lease *lease = &daemon->lease;

	if (lease->stop && lease->stop != it->stop)
		rpc_call_progress(it->call, "stop", json_pack("{s:s}", "why", lease->stop));
	if (lease->until.ns != it->until.ns)
		rpc_call_progress(
			it->call, "lease",
			json_pack("{s:I, s:I, s:o}", "epoch", (json_int_t)daemon->view->epoch,
				  "until_ns", (json_int_t)lease->until.ns, "stop_by_ns",
				  mono_is_never(lease->stop_by) ? json_null()
								: json_integer(lease->stop_by.ns)));
	it->stop = lease->stop;
	it->until = lease->until;
}

struct lease_verdict lease_look(struct clusterd *daemon)
{
	static const char *const stops[] = { [LEASE_NO_QUORUM] = "no quorum",
					     [LEASE_HALT] = "halt",
					     [LEASE_EVICTED] = "evicted" };
	const struct memory *memory = daemon->memory;
	struct lease_verdict verdict = lease_core_judge(&memory->lease, clock_now());

	if (!verdict.needs_watchdog)
		watchdog_release(daemon);
	daemon->lease = (struct clusterd_lease){ .is_held = verdict.is_held,
						 .until = memory->lease.until,
						 .stop_by = memory->lease.stop_by,
						 .stop = stops[verdict.stop],
						 .since = verdict.stop == LEASE_EVICTED
								  ? 0
								  : memory->member_since };
	for (size_t i = 0; i < LEASE_DEPENDANTS_MAX; i++)
		if (dependants[i].call)
			dependant_tell(daemon, &dependants[i]);
	return verdict;
}

/* ---- dependants ---- */

static int name_attach(struct clusterd *daemon, const char *name, struct err *err)
{
	int index = daemon->memory->is_idle
			    ? RC_STATE
			    : lease_core_attach(&daemon->memory->lease, clock_now(), name);

	if (index == RC_CONFIG)
		return err_set(err, index, "use 1 to 31 letters, digits, '.', '_' and '-'",
			       "request: \"name\" is no name");
	if (index == RC_BUSY)
		return err_set(err, index, "detach one", "the lease has %d dependants",
			       LEASE_DEPENDANTS_MAX);
	if (index < 0)
		return err_set(err, index, "see holdfast status", "node %s: has no lease",
			       clusterd_name(daemon, daemon->self));
	return index;
}

int lease_attach(struct clusterd *daemon, const char *name, struct err *err)
{
	return name_attach(daemon, name, err) < 0 ? err->rc : 0;
}

void lease_detach(struct clusterd *daemon, const char *name)
{
	int index = lease_core_detach(&daemon->memory->lease, name);

	if (index < 0)
		return;
	if (dependants[index].call)
		rpc_call_ok(dependants[index].call, NULL);
	dependants[index].call = NULL;
}

int lease_is_attached(const struct clusterd *daemon, const char *name)
{
	return lease_core_find(&daemon->memory->lease, name) >= 0;
}

static void attach_run(struct clusterd *daemon, struct rpc_call *call)
{
	const char *name = member_text(call->request, "name");
	struct err err;
	int index = name_attach(daemon, name, &err);

	if (index >= 0 && dependants[index].call)
		index = err_set(&err, RC_BUSY, "take another name",
				"%s: process %d is attached under this name", name,
				dependants[index].call->pid);
	if (index < 0) {
		rpc_call_fail(call, &err);
		return;
	}
	dependants[index] = (struct dependant){ 0 };
	clusterd_call_keep(&dependants[index].call, call);
	dependant_tell(daemon, &dependants[index]);
}

static void detach_run(struct clusterd *daemon, struct rpc_call *call)
{
	lease_detach(daemon, member_text(call->request, "name"));
	rpc_call_ok(call, NULL);
}

/* ---- the part ---- */

static int begin(struct clusterd *daemon, struct err *)
{
	if (daemon->memory->armed_ms)
		watchdog_meet(daemon); /* lease_prepare() tries again, and tells */
	lease_look(daemon);
	return 0;
}

/* S4: a member that has gone on without the configured watchdog takes it as soon as it is there. */
static void tick(struct clusterd *daemon, mono_t now)
{
	struct err ignored;

	goodbye_repeat(daemon);
	if (!daemon->conf->watchdog_ms || daemon->memory->published_ms ||
	    !daemon->memory->member_since || mono_before(now, watchdog.probe_at))
		return;
	watchdog.probe_at = mono_add_ms(now, PROBE_EVERY_MS);
	daemon->is_outdated |= watchdog_try(daemon, daemon->conf->watchdog_ms, &ignored) == 0;
}

static void check_run(struct clusterd *daemon, struct rpc_call *call)
{
	struct err err;

	if (watchdog_try(daemon, (uint32_t)member_number(call->request, "timeout_ms"), &err))
		rpc_call_fail(call, &err);
	else
		rpc_call_ok(call, NULL);
}

static const char *watchdog_state(const struct clusterd *daemon)
{
	if (!daemon->conf->watchdog_ms)
		return "off";
	if (watchdog.why.rc)
		return "refused";
	return watchdog.client ? "renewed" : "idle";
}

static void status(struct clusterd *daemon, json_t *answer)
{
	static const char *const proofs[] = { "none", "software", "hardware" };
	json_t *names = json_array();

	for (size_t i = 0; i < LEASE_DEPENDANTS_MAX; i++)
		if (daemon->memory->lease.names[i][0])
			json_array_append_new(names, json_string(daemon->memory->lease.names[i]));
	json_object_set_new(answer, "lease",
			    json_pack("{s:I, s:s?, s:o}", "left_ms",
				      (json_int_t)mono_left_ms(clock_now(), daemon->lease.until),
				      "stop", daemon->lease.stop, "dependants", names));
	json_object_set_new(answer, "watchdog",
			    json_pack("{s:s, s:i, s:s, s:s*, s:o*}", "state",
				      watchdog_state(daemon), "timeout_ms",
				      (int)watchdog.terms.device_ms, "proof",
				      proofs[watchdog.terms.proof], "doubt", time_doubt(), "why",
				      clusterd_why(&watchdog.why)));
}

static const struct clusterd_op ops[] = {
	{ "attach", attach_run, ROLE_ROOT, 0 },
	{ "detach", detach_run, ROLE_ROOT, 0 },
	{ "watchdog-check", check_run, ROLE_ROOT, 0 },
	{ 0 },
};

const struct clusterd_part lease_part = {
	.ops = ops, .begin = begin, .tick = tick, .status = status
};
