/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * node_io.c - the dispatcher on this machine; see node_io.h.
 */
#include "cluster/daemon/node_io.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/timing_cluster.h"
#include "base/timing_peer.h"
#include "cluster/daemon/lease_io.h"
#include "cluster/daemon/memory_io.h"
#include "cluster/daemon/proof_io.h"
#include "cluster/member_io.h"
#include "host/boot_timer.h"
#include "host/clock.h"
#include "host/file.h"
#include "host/trust.h"

static_assert((int)CLUSTER_FREEZE == VIEW_FREEZE && (int)CLUSTER_SUICIDE == VIEW_SUICIDE,
	      "one order");

static struct {
	struct boot_timer timer;
	int is_running;
	struct err why;	 /* no incarnation can begin, */
	mono_t again_at; /* and when it is tried again */
	int has_stopped; /* it halts, and nothing rests on the lease any more */
	int is_leaving, has_left, has_left_alone;
	mono_t leave_by;
	int leaves_anyway;
	nodes_t holders; /* the last halt has failed for their sake, and this node is no member again yet */
	mono_t leased_until[VIEW_SLOTS]; /* at most, by the last report that showed a lease */
	mono_t view_at;			 /* when the present view was learned */
	/* The member's file. */
	char path[PATH_MAX];
	struct member_io file;
	uint8_t loaded[MEMBER_BYTES_MAX + 1];
	int is_saving, save_failed, is_rolled_back;
	void (*after_save)(void);
	/* Requests to arbiters: those under way, and those that fail when the loop turns. */
	struct {
		uint64_t identity;
		uint32_t incarnation;
	} asked[2 * CLUSTER_ARBITERS_MAX];
	uint64_t refused[ARBITER_SLOTS];
	unsigned refused_count;
} node;

/* ---- what the dispatcher asks for ---- */

static void op_send(void *daemon, unsigned to, const uint8_t *data, size_t bytes)
{
	FOR_EACH_PART (part, send)
		part->send(daemon, to, data, bytes);
}

static void saved(void *context, int rc, const struct err *err)
{
	struct clusterd *daemon = context;
	void (*after_save)(void) = node.after_save;

	node.is_saving = 0;
	node.after_save = NULL;
	if (after_save)
		after_save();
	if (rc && !node.save_failed)
		clusterd_alarm(daemon, "store", err);
	node.save_failed = rc != 0;
	if (node.is_running)
		dispatch_saved(&daemon->node, clock_now(), rc);
}

static void op_save(void *context, const uint8_t *data, size_t bytes)
{
	struct clusterd *daemon = context;

	node.is_saving = 1;
	member_io_save(&node.file, &daemon->loop, data, bytes);
}

static void op_arbiter(void *context, uint64_t identity, const struct paxos_block *block)
{
	struct clusterd *daemon = context;
	struct clusterd_arbiter *arbiter = clusterd_arbiter_of(daemon, identity);

	/* Rule 6: what a former incarnation has asked must end first. */
	if (arbiter && !node.asked[arbiter - daemon->arbiters].identity) {
		FOR_EACH_PART (part, arbiter) {
			if (!part->arbiter(daemon, arbiter, identity, block))
				continue;
			node.asked[arbiter - daemon->arbiters].identity = identity;
			node.asked[arbiter - daemon->arbiters].incarnation =
				daemon->memory->incarnation;
			return;
		}
	}
	assert(node.refused_count < ARBITER_SLOTS);
	node.refused[node.refused_count++] = identity;
}

/* Each incarnation counts its tokens from 1, and an answer may outlive it. */
static uint64_t token_mask(const struct clusterd *daemon)
{
	return (uint64_t)daemon->memory->incarnation << 32;
}

static void op_fence(void *daemon, const struct takeover_action *action)
{
	struct takeover_action ask = *action;

	ask.token ^= token_mask(daemon);
	proof_asked(daemon, &ask);
	FOR_EACH_PART (part, fence)
		if (part->fence(daemon, &ask))
			return;
}

static void op_tell(void *context, const struct dispatch_news *news)
{
	struct clusterd *daemon = context;
	struct memory *memory = daemon->memory;

	if (news->kind == DISPATCH_VIEW) {
		node.view_at = clock_now();
		if (news->view->incarnations[daemon->self] == memory->incarnation) {
			memory->named_bounds = daemon->node.views.bounds;
			memory->member_since = memory->member_since ?: news->view->epoch;
			memory->has_halted_clean = 0;
		}
	} else if (news->kind == DISPATCH_MEMBERSHIP) {
		if (news->membership->kind == VIEW_LEASE &&
		    !lease_renew(daemon, news->membership, node.has_stopped))
			view_core_lease_refused(&daemon->node.views);
		if (news->membership->kind == VIEW_EVICTED)
			lease_core_end(&memory->lease, LEASE_EVICTED);
		node.has_left |= news->membership->kind == VIEW_LEFT;
	} else if (news->kind == DISPATCH_ROLLED_BACK || news->kind == DISPATCH_UNSAVED) {
		node.is_rolled_back = news->kind == DISPATCH_ROLLED_BACK;
		memory->trusted = (struct store_version){ 0 };
		lease_core_end(&memory->lease, LEASE_EVICTED);
	}
	FOR_EACH_PART (part, news)
		part->news(daemon, news);
	daemon->has_changed = 1;
}

/* ---- the beginning and the end of an incarnation ---- */

static int identity_compare(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(uint64_t));
}

const struct clusterd_arbiter *node_settings(const struct clusterd *daemon,
					     struct view_settings *settings)
{
	const struct cluster_conf *conf = daemon->conf;

	*settings = (struct view_settings){ .config_hash = daemon->config_hash & VIEW_HASH_MASK };
	FOR_EACH_NODE (n, conf->node_set)
		settings->votes[n] = (uint8_t)conf->nodes[n].votes;
	for (unsigned a = 0; a < conf->arbiters_count; a++) {
		if (!daemon->arbiters[a].identity)
			return &daemon->arbiters[a];
		settings->arbiters[a] = daemon->arbiters[a].identity;
	}
	qsort(settings->arbiters, conf->arbiters_count, sizeof settings->arbiters[0],
	      identity_compare);
	return NULL;
}

/* Not 0, and far from wrapping when heirs count on from it. */
static uint32_t number_draw(void)
{
	uint32_t number;

	machine_random(&number, sizeof number);
	return number / 2 + 1;
}

static void config_make(struct clusterd *daemon, uint32_t watchdog_ms,
			struct dispatch_config *config)
{
	const struct cluster_conf *conf = daemon->conf;
	struct memory *memory = daemon->memory;

	if (memory->first) {
		memory->incarnation++;
	} else {
		memory->member_since = 0;
		memory->shown = (struct memory_shown){ 0 };
		/* After a halt that was taken back, the store has served without a break. */
		if (!node.holders) {
			memory->trusted = (struct store_version){ 0 };
			memory->committed = (struct log_position){ 0 };
		}
		memory->incarnation = number_draw();
		memory->first = memory->incarnation;
	}
	*config = (struct dispatch_config){
		.view = { .self = daemon->self,
			  .nodes = conf->node_set,
			  .incarnation = memory->incarnation,
			  .follows = memory->incarnation - memory->first,
			  .member_since = memory->member_since,
			  .inherited_until = memory->lease.until,
			  .named_bounds = memory->named_bounds,
			  .member_ms = conf->member_ms,
			  .auto_start_ms = conf->auto_start_ms,
			  .policy = (enum view_policy)conf->policy,
			  .stop_ms = conf->stop_ms,
			  .watchdog_ms = watchdog_ms },
		.takeover = { .can_reserve = conf->guards_count > 0,
			      .drain_ms = conf->drain_ms,
			      .request_ms = timing_view_claim_ms(conf->member_ms) + conf->drain_ms,
			      .drift_ppm = conf->drift_ppm },
		.channels = daemon->channels,
		.new_store = number_draw(),
		.trusted = memory->trusted,
		.committed = memory->committed,
	};
	FOR_EACH_NODE (n, conf->node_set)
		if (conf->nodes[n].has_power)
			config->takeover.has_power |= node_bit(n);
	if (config->takeover.has_power)
		config->takeover.request_ms = conf->fence_ms;
}

/* The log has commands that root runs, and passwords. A backup may have lost owner and mode. */
static int store_load(uint8_t *file, size_t *bytes, struct err *err)
{
	struct err ignored;

	if (cluster_file_check_owner(CLUSTER_FILE_MEMBER, err))
		return RC_CONFIG;
	if (trust_check(node.path, TRUST_SECRET, &ignored) == RC_CONFIG &&
	    chmod(node.path, 0600) == 0)
		daemon_log(DAEMON_WARN,
			   "%s: others could read it, with its passwords; change those", node.path);
	return member_io_load(&node.file, file, bytes, err);
}

/* The file may have the only log that is left. So it is not removed, even if it cannot be replaced. */
static int store_give_up(struct clusterd *daemon, uint8_t *file, struct err *err)
{
	size_t bytes;

	if (store_load(file, &bytes, err))
		return err->rc;
	bytes = member_disown(file, bytes, daemon->self, number_draw(), &daemon->node.log.log);
	if (bytes && file_replace(node.path, (const char *)file, bytes))
		return err_set(err, RC_INTERNAL, "mend that, or remove it", "%s: %s", node.path,
			       strerror(errno));
	node.is_rolled_back = 0;
	return 0;
}

static int incarnation_begin(struct clusterd *daemon, struct err *err)
{
	static const struct dispatch_ops ops = { op_send, op_save, op_arbiter, op_fence, op_tell };
	uint8_t *file = node.loaded;
	struct dispatch_config config;
	uint32_t watchdog_ms;
	size_t bytes;
	int rc;

	if (daemon->memory->is_ejected && !daemon->memory->member_since)
		return err_set(
			err, RC_STATE,
			lease_reset_machine(daemon) ? "its watchdog reboots it now" : "reboot it",
			"%s was ejected from its data disks, and may hold old data in memory",
			clusterd_name(daemon, daemon->self));
	if ((node.is_rolled_back && store_give_up(daemon, file, err)) ||
	    lease_prepare(daemon, &watchdog_ms, err) || store_load(file, &bytes, err))
		return err->rc;
	config_make(daemon, watchdog_ms, &config);
	node.refused_count = 0;
	node.has_left = 0;
	/* Nobody has read them since the last incarnation. */
	for (unsigned a = 0; a < daemon->arbiters_count; a++)
		if (daemon->arbiters[a].health == ARBITER_GOOD)
			daemon->arbiters[a].health = ARBITER_UNTRIED;
	rc = dispatch_start(&daemon->node, clock_now(), &config, &ops, daemon, file, bytes);
	if (rc)
		return err_set(err, rc, "remove it to join with a new store",
			       "%s: is of another %s", node.path,
			       rc == RC_CONFIG ? "node" : "version");
	node.is_running = 1;
	return 0;
}

static void incarnation_try(struct clusterd *daemon, mono_t now)
{
	struct err err = { 0 };

	if (node.is_saving || mono_before(now, node.again_at))
		return;
	node.again_at = mono_add_ms(now, timing_resend_ms(daemon->conf->member_ms));
	if (incarnation_begin(daemon, &err) && strcmp(err.text, node.why.text) != 0)
		clusterd_alarm(daemon, "start", &err);
	node.why = err;
}

/* After a crash the former incarnation is lost, and only our membership keeps the others from cutting our power for
 * its proof. So a halt waits as long as time needs for that proof. Each coordinator begins it anew. */
static int awaits_own_proof(const struct clusterd *daemon, mono_t now)
{
	const struct cluster_conf *conf = daemon->conf;
	const struct view *view = daemon->view;
	const int64_t proof_ms = (int64_t)view->bounds.reset_ms + conf->drain_ms + conf->fence_ms +
				 timing_view_claim_ms(conf->member_ms);

	return nodes_have(view->lost & view->members, daemon->self) &&
	       conf->nodes[daemon->self].has_power && !daemon->memory->is_ejected &&
	       view->bounds.reset_ms != VIEW_UNBOUNDED &&
	       mono_before(now, daemon->memory->lease.until) &&
	       mono_before(now,
			   mono_add_ms(node.view_at, timing_stretch_ms(proof_ms, conf->drift_ppm)));
}

static void memory_store_note(struct clusterd *daemon)
{
	struct memory *memory = daemon->memory;
	struct log_position committed = memory->committed;

	if (daemon->node.has_ended)
		return;
	memory->trusted = dispatch_trusted(&daemon->node);
	log_core_note(&daemon->node.log, &committed);
	memory_committed_set(memory, committed);
}

/* A member that restarts its clusterd is silent, and then reports no lease, while its dependants still have one. */
static void leases_note(const struct clusterd *daemon, mono_t now)
{
	FOR_EACH_NODE (n, daemon->node.peers)
		if (daemon->node.channels[n].best != CHANNEL_DOWN &&
		    daemon->node.views.reports[n].is_quorate)
			node.leased_until[n] = mono_add_ms(
				now, timing_lease_ms(daemon->conf->member_ms));
}

/* The members whose leases still rest on a view with this node. They may lack the votes, or the disks, to make another. */
static nodes_t holders_find(const struct clusterd *daemon, mono_t now)
{
	const struct view *view = daemon->view;
	nodes_t holders = 0;

	if (node.has_left || node.leaves_anyway || daemon->is_ending ||
	    daemon->memory->is_ejected || !nodes_have(view->members, daemon->self))
		return 0;
	FOR_EACH_NODE (n, view->members & daemon->node.peers) {
		const struct report *report = &daemon->node.views.reports[n];

		if (mono_before(now, node.leased_until[n]) && report->state < NODE_LEAVING &&
		    report->epoch <= view->epoch)
			holders |= node_bit(n);
	}
	return holders;
}

/* The loop waits for a watchdogd that hangs, and serves nobody meanwhile. So the longer that takes, the rarer it is asked. */
static int watchdog_is_ready(struct clusterd *daemon, mono_t now)
{
	enum { REST_FACTOR = 30 };
	static mono_t again_at;

	if (mono_before(now, again_at))
		return 0;
	if (lease_watchdog_fits(daemon))
		return 1;
	again_at = mono_add_ms(clock_now(), timing_resend_ms(daemon->conf->member_ms) +
						    REST_FACTOR * mono_diff_ms(now, clock_now()));
	return 0;
}

/* No view has dropped this node in time. A plain halt must not cost a healthy member its quorum. So it fails, and the next
 * incarnation joins at once. Returns whether this one must serve on, for the next could not begin, or not save its file. */
static int halt_take_back(struct clusterd *daemon, mono_t now)
{
	struct err err;

	node.holders = holders_find(daemon, now);
	if (!node.holders)
		return 0;
	if (daemon->memory->is_halted && node_halt_check(daemon, &err)) {
		clusterd_alarm(daemon, "halt", &err);
		daemon->memory->is_halted = 0;
		daemon->has_changed = 1;
	}
	memory_store_note(daemon);
	return node.save_failed || daemon->node.views.reports[daemon->self].store.is_slow ||
	       !watchdog_is_ready(daemon, now);
}

int node_halt_check(const struct clusterd *daemon, struct err *err)
{
	struct clusterd_list list;

	if (!node.holders)
		return 0;
	return err_set(
		err, RC_STATE,
		"see NODE_VOTES and df /var/lib/holdfast, or halt all; cmhaltnode -f now forces it",
		"%s stays in the cluster: without it %s would lose quorum",
		clusterd_name(daemon, daemon->self), clusterd_list(daemon, node.holders, &list));
}

void node_halt(struct clusterd *daemon, int leaves_anyway)
{
	daemon->memory->is_halted = 1;
	daemon->has_changed = 1;
	node.leaves_anyway = leaves_anyway;
	node.holders = 0;
}

/* All dependants have stopped. After a halt the others are told, so that nobody is fenced. */
static void incarnation_end(struct clusterd *daemon, mono_t now, enum lease_stop why)
{
	struct memory *memory = daemon->memory;

	if (node.is_running && why == LEASE_HALT && !node.is_leaving) {
		node.has_stopped = 1;
		memory->lease.is_fatal = 0;
		if (awaits_own_proof(daemon, now))
			return;
		node.is_leaving = 1;
		node.leave_by = mono_add_ms(now, timing_view_claim_ms(daemon->conf->member_ms));
		dispatch_leave(&daemon->node, now);
	}
	if (node.is_leaving && daemon->node.views.is_unheeded && !holders_find(daemon, now))
		node.has_left = 1;
	if (node.is_leaving && (!node.has_left || node.is_saving) &&
	    mono_before(now, node.leave_by))
		return;
	if (node.is_leaving && halt_take_back(daemon, now))
		return;
	if (node.is_running)
		node.has_left_alone = node.is_leaving && !node.holders &&
				      (!node.has_left || node.save_failed);
	if (node.is_leaving && memory->member_since)
		memory->has_halted_clean = !node.holders &&
					   !nodes_have(daemon->view->lost, daemon->self) &&
					   !daemon->memory->is_ejected;
	node.is_running = node.has_stopped = node.is_leaving = node.leaves_anyway = 0;
	memory->first = 0;
	memory->member_since = 0;
	memory->lease = (struct lease_core){ 0 };
	daemon->has_changed = 1;
}

static enum clusterd_state state_of(const struct clusterd *daemon, int wants_halt)
{
	if (node.is_leaving)
		return CLUSTERD_LEAVING;
	if (daemon->memory->lease.end)
		return CLUSTERD_STOPPING;
	if (wants_halt)
		return CLUSTERD_HALTED;
	return daemon->memory->member_since ? CLUSTERD_MEMBER : CLUSTERD_JOINING;
}

/* The last votes do not leave a view. Nor can a node take over that has no lease itself. */
static int another_vote_stays(const struct clusterd *daemon)
{
	FOR_EACH_NODE (n, daemon->view->replicas & ~node_bit(daemon->self)) {
		const struct report *report = &daemon->node.views.reports[n];

		if (daemon->view->settings.votes[n] && report->is_quorate &&
		    report->state < NODE_LEAVING && !report->store.is_slow)
			return 1;
	}
	return 0;
}

/* Its watchdog takes no lease, and all dependants have stopped for that. As a member it would keep the others from taking
 * over. So it leaves in order, and joins again when its watchdog fits. */
static int is_unfit(const struct clusterd *daemon, mono_t now)
{
	const struct lease_verdict verdict = lease_core_judge(&daemon->memory->lease, now);

	return node.is_running && daemon->node.views.is_quorate && daemon->node.views.is_refused &&
	       !daemon->is_outdated && verdict.stop == LEASE_NO_QUORUM && !verdict.needs_watchdog &&
	       another_vote_stays(daemon);
}

void node_settle(struct clusterd *daemon)
{
	struct memory *memory = daemon->memory;
	const struct clusterd_lease before = daemon->lease;
	int wants_halt = memory->is_halted || daemon->is_ending;
	mono_t now = clock_now();
	struct lease_verdict verdict;

	if (node.is_running && mono_reached(now, dispatch_deadline(&daemon->node)))
		dispatch_tick(&daemon->node, now);
	while (node.is_running && node.refused_count)
		dispatch_arbiter_done(&daemon->node, now, node.refused[--node.refused_count],
				      RC_UNREACHABLE, NULL);
	/* An heir runs also to halt: its dependants need the lease until they have stopped. */
	if (!node.is_running && (!wants_halt || memory->first) &&
	    memory->lease.end != LEASE_EVICTED)
		incarnation_try(daemon, now);
	if (memory->first && (wants_halt || daemon->memory->is_ejected || is_unfit(daemon, now)))
		lease_core_end(&memory->lease, LEASE_HALT);
	if (node.is_running)
		leases_note(daemon, now);
	if (memory->member_since && !node.is_leaving)
		node.holders = 0;
	daemon->node.is_halting = memory->lease.end == LEASE_HALT;
	daemon->node.addresses_kept_until = memory->addresses_kept_until;
	verdict = lease_look(daemon);
	if (verdict.is_over)
		incarnation_end(daemon, clock_now(), verdict.stop);
	if (node.is_running)
		memory_store_note(daemon);
	wants_halt = memory->is_halted || daemon->is_ending; /* a halt may have failed */
	daemon->has_changed |= daemon->state != state_of(daemon, wants_halt) ||
			       before.is_held != daemon->lease.is_held ||
			       before.stop != daemon->lease.stop;
	daemon->state = state_of(daemon, wants_halt);
	if (node.is_running)
		verdict.deadline = mono_min(verdict.deadline,
					    node.refused_count ? now
							       : dispatch_deadline(&daemon->node));
	boot_timer_set(&node.timer, verdict.deadline);
}

int node_check(const struct clusterd *daemon, struct err *err)
{
	if (node.is_running)
		return 0;
	if (node.why.rc && daemon->state != CLUSTERD_HALTED) {
		*err = node.why;
		return err->rc;
	}
	return err_set(err, RC_STATE, "cmrunnode starts it", "%s is halted",
		       clusterd_name(daemon, daemon->self));
}

void node_between_saves(void (*run)(void))
{
	if (node.is_saving)
		node.after_save = run;
	else
		run();
}

/* The file is written only with a view. */
int node_has_formed(const struct clusterd *daemon)
{
	return daemon->view->epoch || access(node.path, F_OK) == 0;
}

int node_left_alone(void)
{
	return node.has_left_alone && !node.is_running;
}

int node_cannot_save(void)
{
	return node.save_failed;
}

/* ---- events for the dispatcher ---- */

int node_receive(struct clusterd *daemon, unsigned from, unsigned channel, const uint8_t *data,
		 size_t bytes)
{
	if (!node.is_running)
		return 0;
	return dispatch_receive(&daemon->node, clock_now(), from, channel, data, bytes);
}

void node_stalled(struct clusterd *daemon, nodes_t stalled, int is_unplugged)
{
	daemon->node.is_unplugged = is_unplugged;
	if (node.is_running && stalled != daemon->node.stalled)
		dispatch_stalled(&daemon->node, clock_now(), stalled);
}

void node_rival(struct clusterd *daemon, unsigned rival, int is_certain)
{
	if (node.is_running)
		dispatch_rival(&daemon->node, clock_now(), rival, is_certain);
}

void node_has_addresses(struct clusterd *daemon, int has_addresses)
{
	daemon->node.has_addresses = has_addresses;
}

void node_runs_by_hand(struct clusterd *daemon, int runs_by_hand)
{
	daemon->node.runs_by_hand = runs_by_hand;
}

void node_has_old_config(struct clusterd *daemon, int has, int keeps, nodes_t removed)
{
	daemon->node.has_old_config = has;
	daemon->node.keeps_old_config = keeps;
	daemon->node.removed = removed;
}

void node_arbiter_done(struct clusterd *daemon, uint64_t identity, int rc,
		       const struct paxos_block *blocks)
{
	for (unsigned a = 0; a < daemon->arbiters_count; a++) {
		if (node.asked[a].identity != identity)
			continue;
		node.asked[a].identity = 0;
		if (!node.is_running || node.asked[a].incarnation != daemon->memory->incarnation)
			break;
		/* It may have failed before it had told its identity. */
		if (daemon->arbiters[a].health == ARBITER_UNTRIED)
			arbiter_core_untry(&daemon->node.arbiters, identity);
		dispatch_arbiter_done(&daemon->node, clock_now(), identity, rc, blocks);
		break;
	}
}

void node_fence_done(struct clusterd *daemon, const struct takeover_action *ask,
		     enum power_proof proof, const char *why)
{
	proof_answered(daemon, ask, proof, why);
	if (node.is_running)
		dispatch_fence_done(&daemon->node, clock_now(), ask->token ^ token_mask(daemon),
				    proof);
}

void node_fence_unreserved(struct clusterd *daemon, const struct takeover_action *ask,
			   const char *why)
{
	proof_answered(daemon, ask, PROOF_NONE, why);
	if (node.is_running)
		dispatch_fence_unreserved(&daemon->node, clock_now(),
					  ask->token ^ token_mask(daemon));
}

int node_append(struct clusterd *daemon, struct log_entry *entry)
{
	return node.is_running ? dispatch_append(&daemon->node, clock_now(), entry) : RC_STATE;
}

int node_request(struct clusterd *daemon, const struct view_request *request)
{
	if (!node.is_running)
		return RC_STATE;
	if (request->kind == VIEW_CREATE && view_settings_ok(&request->settings))
		dispatch_first_settings(&daemon->node, &request->settings);
	return dispatch_request(&daemon->node, clock_now(), request);
}

int node_confirm(struct clusterd *daemon, uint64_t epoch, unsigned lost)
{
	return node.is_running ? dispatch_confirm(&daemon->node, clock_now(), epoch, lost)
			       : RC_STATE;
}

/* ---- the part ---- */

static void timer_fired(struct boot_timer *timer)
{
	(void)timer; /* the loop has woken, and settles before it sleeps */
}

static int begin(struct clusterd *daemon, struct err *err)
{
	int error = boot_timer_init(&node.timer, &daemon->loop, timer_fired, daemon);

	node.file = (struct member_io){ .path = cluster_file_path(node.path, CLUSTER_FILE_MEMBER),
					.saved = saved,
					.context = daemon,
					.flushed = &daemon->memory->flushed };
	return error ? err_set(err, RC_INTERNAL, NULL, "no timer: %s", strerror(-error)) : 0;
}

/* With a foreign file the next clusterd would stay silent, and be fenced. Without one it would lack vote and log (S3).
 * A save that has failed may have landed. */
static int would_begin(struct clusterd *daemon, struct err *err)
{
	if (!node.is_running || !daemon->memory->member_since || node.is_saving ||
	    (node.save_failed && access(node.path, F_OK) == 0) ||
	    member_io_check(&node.file, node.loaded, err) == 0)
		return 0;
	store_core_touch(&daemon->node.store);
	return err->rc;
}

const struct clusterd_part node_part = { .begin = begin, .would_begin = would_begin };
