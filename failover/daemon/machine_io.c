/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * machine_io.c - what this machine does with its packages, and the lease on which they rest (S4); see packaged.h.
 *
 * packaged is attached to the lease from before the first start until the last package has halted or is detached. When the
 * lease ends it stops them all at once, without the log. If it fails to, the watchdog resets the machine.
 * A script that has not cleared up is such a failure, until the log knows of it.
 */
#include <errno.h>
#include <sys/reboot.h>
#include <unistd.h>

#include "base/timing_cluster.h"
#include "cluster/client/clusterd_client_io.h"
#include "failover/client/copy_text_io.h"
#include "failover/client/folder_io.h"
#include "failover/daemon/packaged.h"
#include "host/file.h"
#include "watchdog/client/watchdog.h"

enum {
	REST_MS = 1000, /* between a failure and the next start here, and between two keepers */
	LAST_WORDS_MS = 500, /* before a reset */
	STOP_OWED_MS = 10000,
};

static struct {
	unsigned asked;	 /* `attach`, without a final answer */
	int is_attached; /* on this connection, unless the answer says otherwise */
	int may_be_attached;
	int is_evicted;
	int is_ending; /* it is over, and packages are still stopping */
	mono_t until, stop_by, again_at;
	mono_t doubted_at; /* since then it seems to be over */
} lease;

static mono_t reboot_at;

/* ---- facts ---- */

int log_has_unreadable(void)
{
	for (unsigned p = 0; p < PACKAGES_MAX; p++)
		if (packaged.texts[p] && !packaged.world.packages[p])
			return 1;
	return 0;
}

static void local_forget(struct local *local)
{
	if (keeper_forget(local->name, &local->report)) {
		local->has_keeper = 0;
		return;
	}
	machine_read(local->name);
	packaged.rest_until = mono_add_ms(clock_now(), AGAIN_MS);
}

/* The package was removed before its last report was forgotten. That is the admin's word that nothing is left. */
static void removed_local_forget(struct local *local)
{
	struct err ignored;

	if (!local->has_keeper || local->order.is_by_hand ||
	    machine_state_of(local) != COPY_HALTED || mirror_find(local->name, &ignored) >= 0 ||
	    log_has_unreadable())
		return;
	local_forget(local);
}

/* The end of this node says nothing of a copy that the log shows detached, nor of a stop that has failed.
 * But a halt does not wait long for the log. */
static int owes_stop(const struct local *local)
{
	struct err err;
	int p;

	if (!local->has_keeper || machine_state_of(local) != COPY_HALTED ||
	    !packaged.world.is_quorate)
		return 0;
	p = mirror_find(local->name, &err);
	return p >= 0 &&
	       (local->report.halt_failure ||
		packaged.world.states[p].copies[packaged.self].state == COPY_DETACHED) &&
	       !is_due(mono_add_ms(local->changed_at, STOP_OWED_MS));
}

int machine_lock_check(const struct package *package, struct err *err)
{
	if ((!json_object_get(packaged.unreached, "*") &&
	     !json_object_get(packaged.unreached, package->name)) ||
	    !package_has_lock(package, packaged.world.conf))
		return 0;
	return err_set(err, RC_STATE, "mend that first; see holdfast status",
		       "package %s: %s lacks lockd, the lock disk or a guarded disk", package->name,
		       node_name(packaged.self));
}

/* S8: what has started runs on without the lock disk. */
static int lacks_disk(const struct package *package, const struct local *local)
{
	struct err ignored;

	return (!local->has_keeper || local->report.state == COPY_HALTED ||
		local->report.state == COPY_STARTING || local->order.wanted == COPY_HALTED) &&
	       machine_lock_check(package, &ignored);
}

/* S5: a slow keeper may yet carry out a detach that has been withdrawn. */
static int is_unleased(const struct local *local)
{
	return local->report.is_unleased || local->report.state == COPY_DETACHED ||
	       local->report.detaches != local->order.detaches;
}

/* The pause counts from when the last instance stopped, on any node. So between two tries the
 * package is seen to have failed, also by a command that waits for its start. */
static bool retry_is_due(unsigned p, struct local *local)
{
	bool is_down = packaged.world.states[p].copies[packaged.self].failures &&
		       packaged.world.packages[p]->retries;

	FOR_EACH_NAMED_NODE (n)
		is_down = is_down &&
			  (copy_state_of(p, n) == COPY_HALTED || copy_state_of(p, n) == COPY_LOST);
	if (!is_down)
		local->down_since = (mono_t){};
	else if (!local->down_since.ns)
		local->down_since = clock_now();
	return is_down && turn_is_due(mono_add_ms(local->down_since,
						  plan_retry_pause_ms(local->failures_in_row)));
}

void machine_fact(unsigned p, struct turn_fact *fact)
{
	const struct package *package = packaged.world.packages[p];
	struct local *local = machine_local(package->name);
	const int has_failed = packaged.world.states[p].copies[packaged.self].failures;

	local->has_news = 0;
	if (has_failed && !local->failed_at.ns)
		local->failed_at = clock_now();
	*fact = (struct turn_fact){
		.has_keeper = (uint8_t)local->has_keeper,
		.state = (uint8_t)machine_state_of(local),
		.is_by_hand = local->has_keeper && local->order.is_by_hand,
		.is_maintained = local->order.is_maintained && local->report.is_maintained,
		.is_unleased = (uint8_t)is_unleased(local),
		.is_role_unsure = local->has_keeper && local->report.is_role_unsure,
		.is_cycling = (uint8_t)machine_is_cycling(local),
		.wants_cycle = machine_is_cycling(local) &&
			       local->report.cycle != local->order.cycle,
		.is_forgiven = has_failed && package->failure_window_ms &&
			       turn_is_due(
				       mono_add_ms(local->failed_at, package->failure_window_ms)),
		.may_retry = retry_is_due(p, local),
		.lacks = lacks_disk(package, local) ? FAILURE_DISK : FAILURE_NONE,
		.is_overdue = (uint8_t)mono_reached(clock_now(), local->overdue_at),
		.must_rest = !turn_is_due(mono_add_ms(local->failed_at, REST_MS)),
	};
	if (fact->state == COPY_DETACHED)
		fact->must_rest = !turn_is_due(mono_add_ms(lease.again_at, REST_MS));
	/* A kill goes by the package's name, and would hit the next copy. */
	else if (fact->state == COPY_HALTED && (local->killing.data || drop_ins_delay(package)))
		fact->must_rest = 1;
	fact->is_left = (uint8_t)local->report.is_left;
	fact->is_revoked = local->has_keeper && local->report.is_revoked &&
			   mono_is_never(local->order.stop_by);
	/* S5: a keeper revokes by the file of its start, which may have taken an agent for harmless. */
	fact->has_leftovers = local->has_keeper &&
			      (local->report.has_leftovers ||
			       (fact->is_left && package_has_agent_beyond_disks(package) &&
				machine_is_outdated(package)));
	/* What goes wrong by hand, or when the lease ends, says nothing of the package, unless something is left. */
	if (!local->has_keeper ||
	    ((fact->is_by_hand || !mono_is_never(local->order.stop_by)) && !fact->has_leftovers))
		return;
	fact->failure = (uint8_t)local->report.failure;
	fact->halt_failure = (uint8_t)local->report.halt_failure;
	fact->is_spared = (uint8_t)local->report.is_spared;
	fact->is_halt_spared = (uint8_t)local->report.is_halt_spared;
	fact->fails_fast = (uint8_t)local->report.fails_fast;
}

/* ---- the lease ---- */

static void attach_answered(void *, const json_t *answer, const struct err *err)
{
	if (--lease.asked)
		return;
	lease.is_attached = 0;
	if (err)
		lease.again_at = mono_add_ms(clock_now(), AGAIN_MS);
	/* clusterd knows nothing of what runs here. */
	if (answer && err && err->rc == RC_STATE)
		lease.is_evicted = 1;
}

void machine_lease_want(void)
{
	struct err err;

	if (lease.is_attached)
		return;
	lease.may_be_attached = 1;
	if (rpc_link_ask(&packaged.clusterd, "attach", json_pack("{s:s}", "name", "packaged"),
			 attach_answered, NULL, &err))
		return;
	lease.asked++;
	lease.is_attached = 1;
	lease.is_evicted = 0;
}

void machine_lease_heard(const json_t *progress)
{
	const json_t *stop_by = json_object_get(progress, "stop_by_ns");

	if (member_is(progress, "why", "evicted"))
		lease.is_evicted = 1;
	if (!member_is(progress, "progress", "lease"))
		return;
	lease.until.ns = member_number(progress, "until_ns");
	lease.stop_by = MONO_NEVER;
	if (json_is_integer(stop_by))
		lease.stop_by.ns = json_integer_value(stop_by);
}

static void detach_answered(void *, const json_t *answer, const struct err *err)
{
	(void)answer;
	lease.may_be_attached |= err != NULL;
}

static void lease_leave(void)
{
	struct err err;

	if (lease.may_be_attached &&
	    rpc_link_ask(&packaged.clusterd, "detach", json_pack("{s:s}", "name", "packaged"),
			 detach_answered, NULL, &err) == 0)
		lease.may_be_attached = lease.is_attached = 0;
}

static int lease_is_held(void)
{
	return lease.is_attached && !lease.is_evicted && mono_before(clock_now(), lease.until);
}

/* If this process has stood still, renewals may wait in the socket. So it looks there once more.
 * Those of a clusterd that has restarted meanwhile are only in its memory. They keep what runs, and start nothing. */
static int lease_is_over(void)
{
	struct clusterd_lease_times newest;

	if (lease.is_evicted)
		return 1;
	/* What is frozen goes on without quorum, unless its node is to halt. */
	if ((mono_is_never(lease.stop_by) && !packaged.is_halting) || !is_due(lease.until))
		return 0;
	if (clusterd_lease_read(&newest) && mono_before(lease.until, newest.until)) {
		lease.stop_by = newest.stop_by;
		if (!is_due(newest.until))
			return 0;
	}
	if (mono_before(lease.doubted_at, lease.until))
		lease.doubted_at = clock_now();
	return is_due(mono_add_ms(lease.doubted_at, AGAIN_MS / 5));
}

/* ---- steps ---- */

/* S5: a keeper learns of a maintenance even if that is over. Then it checks what the admin has left. */
static int is_maintained_here(unsigned p)
{
	return packaged.world.states[p].is_maintained ||
	       packaged.world.states[p].copies[packaged.self].is_untold;
}

static int is_base(unsigned base)
{
	FOR_EACH_PACKAGE (p, &packaged.world)
		if (p != base && packaged.world.packages[p]->dependencies_count &&
		    package_runs_with(packaged.world.packages[p],
				      packaged.world.packages[base]->name))
			return 1;
	return 0;
}

static void start(struct local *local, unsigned p, const char *why)
{
	const struct keeper_order order = {
		.wanted = COPY_RUNNING,
		.proven = plan_proven(&packaged.world, p),
		.epoch = (uint64_t)packaged.epoch,
		.stop_by = MONO_NEVER,
		.is_maintained = packaged.world.states[p].is_maintained,
		.is_base = is_base(p),
		.drain_ms = packaged.world.conf->drain_ms,
	};
	char *text = copy_text_make(local->name, packaged.texts[p], packaged.world.conf);
	struct err err;
	int rc;

	local->has_keeper = 1;
	local->lacks_order = 0;
	local->order = order;
	local->report = local->told = (struct keeper_report){ .state = COPY_STARTING,
							      .is_alive = 1 };
	machine_tell(local, DAEMON_INFO, "starts", why);
	rc = alias_start_check(p, &err) ?: keeper_start(local->name, text, &order, &err);
	free(text);
	if (rc == 0)
		return;
	if (rc == RC_BUSY) {
		machine_read(local->name);
		return;
	}
	/* Nothing has run, so nothing is worth a reset. */
	local->report = (struct keeper_report){ .failure = FAILURE_START_HERE, .is_spared = 1 };
	snprintf(local->report.text, sizeof local->report.text, "%.255s", err.text);
	machine_report_tell(local);
}

static void give_up(const struct local *local, const char *why)
{
	static struct holdfast_watchdog *never_renewed;

	if (reboot_at.ns)
		return;
	packaged_tell(DAEMON_FAULT,
		      json_pack("{s:s, s:s}", "package", local->name, "state", "blocked"),
		      "%s resets itself, so that package %s can move: %s", node_name(packaged.self),
		      local->name, why[0] ? why : local->report.text);
	/* A reboot may hang in a driver, and a watchdog does not. */
	reboot_at = mono_add_ms(clock_now(), LAST_WORDS_MS);
	if (holdfast_watchdog_open("packaged-gives-up", LAST_WORDS_MS, &never_renewed, NULL) == 0)
		reboot_at = mono_add_ms(reboot_at, 2 * (int64_t)packaged.world.conf->watchdog_ms);
}

static enum halt_reason halt_reason_of(const struct local *local, const struct package_state *state)
{
	const struct copy *copy = &state->copies[packaged.self];
	int is_asked = packaged.is_halting || state->is_halted || copy->is_halted;

	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++)
		is_asked |= state->copies[n].is_asked;
	if (local->report.failure || (copy->lacks && !is_asked))
		return HALT_BY_FAILURE;
	return is_asked ? HALT_BY_ADMIN : HALT_BY_PLAN;
}

/* That of a revoked copy tells the next packaged that this machine has not rebooted.
 * S11: that of leftovers which the log does not name holds up all starts (hand_io.c). */
static int report_must_stay(const struct local *local, unsigned p)
{
	return local->report.is_left || (local->report.has_leftovers && local->order.is_by_hand &&
					 apply_misfit(packaged.world.packages[p]));
}

static void report_drop(struct local *local, unsigned p)
{
	/* S11: the log has taken an older report. This one may be of a start by hand. */
	if (local->has_news)
		return;
	if (local->report.has_leftovers && spares_take_over())
		packaged.rest_until = mono_add_ms(clock_now(), REST_MS);
	else if (report_must_stay(local, p))
		local->has_keeper = 0;
	else
		local_forget(local);
}

static void local_revive(struct local *local);

void machine_act(unsigned p, enum turn_action action, const char *why)
{
	static const struct {
		enum copy_state wanted;
		const char *verb;
	} orders[] = {
		[TURN_STOP] = { COPY_HALTED, "stops" },
		[TURN_PROMOTE] = { COPY_PROMOTED, "is being promoted" },
		[TURN_DEMOTE] = { COPY_RUNNING, "is being demoted" },
		[TURN_DETACH] = { COPY_DETACHED, "is being detached" },
		[TURN_ATTACH] = { COPY_RUNNING, "is being attached again" },
	};
	struct local *local = machine_local(packaged.world.packages[p]->name);
	struct keeper_order order = local->order;
	struct err err;

	packaged.has_changed = 1;
	if ((action == TURN_START || action == TURN_PROMOTE || action == TURN_ATTACH) &&
	    (!lease_is_held() || reboot_at.ns))
		return;
	/* The log may have taken a new cluster file just before this turn's write. */
	if (action == TURN_START && packaged.has_old_config)
		return;
	/* S5: the write may have outlasted a time without quorum, and a start by hand in it. */
	if ((action == TURN_START || action == TURN_PROMOTE) && !hands_are_current())
		return;
	if (action == TURN_START) {
		start(local, p, why);
	} else if (action == TURN_GIVE_UP) {
		give_up(local, why);
	} else if (action == TURN_CYCLE) {
		order.cycle = local->report.cycle;
		machine_order(local, &order, &err);
	} else if (action == TURN_FORGET) {
		report_drop(local, p);
	} else if (order.wanted != COPY_HALTED) {
		/* S5, S11: the log cannot guard what it does not name. A stop by hand holds up all starts (hand_io.c). */
		if (action == TURN_STOP && order.wanted == COPY_DETACHED &&
		    apply_misfit(packaged.world.packages[p]))
			order.is_by_hand = 1;
		if (action == TURN_PROMOTE)
			order.epoch = (uint64_t)packaged.epoch;
		if (action == TURN_DETACH) {
			order.was_promoted = order.wanted == COPY_PROMOTED;
			order.detaches++;
		}
		order.wanted = action == TURN_ATTACH && order.was_promoted ? COPY_PROMOTED
									   : orders[action].wanted;
		order.halt_reason = halt_reason_of(local, &packaged.world.states[p]);
		order.is_maintained = is_maintained_here(p);
		order.drain_ms = packaged.world.conf->drain_ms;
		if (machine_order(local, &order, &err) == 0)
			machine_tell(local, DAEMON_INFO, orders[action].verb, why);
		if (local->order.is_by_hand && local->order.wanted == COPY_HALTED)
			local_revive(local);
	}
}

/* ---- all the time ---- */

static void kill_work(uv_work_t *work)
{
	keeper_kill(((const struct local *)work->data)->name);
}

static void kill_done(uv_work_t *work, int)
{
	work->data = NULL;
	packaged.has_changed = 1;
}

void machine_kill(struct local *local)
{
	if (local->killing.data)
		return;
	local->killing.data = local;
	uv_queue_work(&packaged.loop, &local->killing, kill_work, kill_done);
}

/* The keeper gets three quarters of the time. Then it is killed with all that it runs, and its successor clears up. */
static void local_end(struct local *local)
{
	int64_t stop_ms = packaged.world.conf->stop_ms;
	struct keeper_order order = local->order;
	struct err err;

	/* The lease may be from before STOP_TIMEOUT was raised. */
	if (mono_before(lease.until, lease.stop_by) &&
	    mono_before(lease.stop_by, mono_add_ms(lease.until, stop_ms)))
		stop_ms = mono_diff_ms(lease.until, lease.stop_by);
	if (mono_is_never(order.stop_by)) {
		order.wanted = COPY_HALTED;
		order.stop_by = mono_add_ms(
			mono_min(lease.stop_by, mono_add_ms(clock_now(), stop_ms)), -stop_ms / 4);
		local->owes_order = machine_order(local, &order, &err) != 0;
		local->order = order;
		local->is_killed = 0;
		machine_tell(local, DAEMON_WARN, "stops",
			     lease.is_evicted ? "the others have gone on without this node"
					      : "this node has no quorum");
	}
	if (local->is_killed || local->killing.data || !is_due(order.stop_by))
		return;
	local->is_killed = 1;
	machine_kill(local);
}

static int was_just_revived(const struct local *local)
{
	return mono_diff_ms(local->revive_at, clock_now()) < 2L * REST_MS;
}

int machine_is_unkept(const struct local *local)
{
	return machine_stays_unread(local) || (local->revivals >= 3 && was_just_revived(local));
}

static void local_revive(struct local *local)
{
	struct err err;

	while (!local->report.is_alive && !local->killing.data &&
	       (local->is_killed || !machine_is_unsure()) && is_due(local->revive_at)) {
		local->revivals = was_just_revived(local) ? local->revivals + 1 : 1;
		local->revive_at = mono_add_ms(clock_now(), REST_MS);
		if (keeper_start(local->name, NULL, &local->order, &err) == 0)
			local->report.is_alive = 1;
		else
			daemon_log(DAEMON_FAULT, "package %s: has no keeper: %s", local->name,
				   err.text);
	}
}

static int is_needed(const char *base)
{
	FOR_EACH_PACKAGE (p, &packaged.world)
		for (unsigned d = 0; d < packaged.world.packages[p]->dependencies_count; d++) {
			const struct package_dependency *it =
				&packaged.world.packages[p]->dependencies[d];

			if (it->condition == NEEDS_DOWN || strcmp(it->package, base) != 0)
				continue;
			FOR_EACH_NAMED_NODE (n)
				if (copy_state_of(p, n))
					return 1;
		}
	return 0;
}

/* Proofs only grow: one for a former copy stays true when another view asks for it again. */
static void orders_update(void)
{
	struct err err;

	FOR_EACH_PACKAGE (p, &packaged.world) {
		struct local *local = machine_local(packaged.world.packages[p]->name);
		struct keeper_order order = local->order;

		if (!machine_rests_on_lease(local) ||
		    !packaged.world.states[p].copies[packaged.self].state)
			continue;
		order.proven |= plan_proven(&packaged.world, p);
		order.is_maintained = is_maintained_here(p);
		order.is_base = is_base(p);
		order.is_needed = is_needed(local->name);
		order.drain_ms = packaged.world.conf->drain_ms;
		if (order.proven != local->order.proven || order.is_base != local->order.is_base ||
		    order.is_needed != local->order.is_needed ||
		    order.drain_ms != local->order.drain_ms ||
		    order.is_maintained != local->order.is_maintained)
			machine_order(local, &order, &err);
	}
}

static int has_dependant_here(unsigned base)
{
	FOR_EACH_PACKAGE (p, &packaged.world)
		if (p != base &&
		    package_runs_with(packaged.world.packages[p],
				      packaged.world.packages[base]->name) &&
		    machine_rests_on_lease(machine_local(packaged.world.packages[p]->name)))
			return 1;
	return 0;
}

/* No turn follows a write that hangs. Other nodes could not act either, so only the order on this one counts. */
static void halt_without_log(void)
{
	FOR_EACH_PACKAGE (p, &packaged.world) {
		const struct local *local = machine_local(packaged.world.packages[p]->name);

		if (machine_rests_on_lease(local) && local->order.wanted != COPY_HALTED &&
		    local->order.wanted != COPY_DETACHED && !has_dependant_here(p) &&
		    is_due(packaged.rest_until))
			machine_act(p, TURN_STOP, "its node halts, and the log takes nothing");
	}
}

void machine_settle(void)
{
	const int is_over = lease_is_over();
	const struct local *resting = NULL;
	int must_stay = reboot_at.ns || (turn_is_writing() && packaged.world.is_quorate &&
					 !(packaged.is_halting && turn_is_stuck()));

	if (reboot_at.ns && is_due(reboot_at)) {
		reboot(RB_AUTOBOOT);
		daemon_log(DAEMON_FAULT, "this machine cannot be reset: %s; fence it",
			   strerror(errno));
		reboot_at = MONO_NEVER;
	}
	if (packaged.has_changed && packaged.is_current && packaged.world.is_quorate &&
	    !machine_is_unsure()) {
		orders_update();
		for (struct local *local = machine_locals(); local; local = local->next)
			removed_local_forget(local);
	}
	if (packaged.is_halting && turn_is_stuck())
		halt_without_log();
	for (struct local *local = machine_locals(); local; local = local->next) {
		while (local->unread_since.ns && is_due(local->read_at))
			machine_read(local->name);
		must_stay |= local->unread_since.ns &&
			     (local->lacks_order || local->report.is_unread);
		must_stay |= machine_owes_failure(local) || (!is_over && owes_stop(local));
		if (!machine_rests_on_lease(local))
			continue;
		resting = local;
		if (is_over)
			local_end(local);
		while (local->owes_order && is_due(packaged.rest_until))
			machine_order(local, &local->order, &(struct err){ 0 });
		local_revive(local);
	}
	lease.is_ending = is_over && resting;
	detach_settle(resting);
	if (!packaged.clusterd.client)
		return;
	if (resting && is_due(lease.again_at))
		machine_lease_want();
	else if (!resting && !must_stay)
		lease_leave();
}

int machine_begin(struct err *err)
{
	const struct cluster_conf *conf = packaged.world.conf;
	struct clusterd_lease_times known;

	/* Until clusterd tells, the lease is as long as it can be. */
	lease.may_be_attached = 1;
	lease.until = mono_add_ms(clock_now(), timing_lease_ms(conf->member_ms));
	lease.stop_by = conf->policy == CLUSTER_FREEZE ? MONO_NEVER
						       : mono_add_ms(lease.until, conf->stop_ms);
	/* S6: but no restart of packaged prolongs it. */
	if (clusterd_lease_read(&known) && known.until.ns) {
		lease.until = known.until;
		lease.stop_by = known.stop_by;
	}
	detach_begin();
	return keepers_watch(&packaged.loop, machine_read, err);
}

int machine_is_ending(void)
{
	return lease.is_ending;
}

int machine_gives_up(void)
{
	return reboot_at.ns != 0;
}
