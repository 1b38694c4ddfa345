/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * turn_io.c - writes the log, for this node's turn or for an admin's request, and acts when that is committed.
 *
 * Caller: the loop. One write is under way at a time. It is over when the mirror shows it, so that neither the next turn nor
 * the admin sees what was before. failover/plan_core_turn.h has the proof.
 *
 * A request takes effect once, also if the answer to its write is lost. Else it could undo what has come after it.
 *  1. Its write begins and ends with a receipt, and names the version of the table from which it was worked out.
 *  2. So if that version lacks the first receipt, no earlier write of it has landed, or can land beside this one.
 *  3. With the last receipt the write is whole.
 *  4. With the first alone the rest may still be committed. The request fails once another write has followed that version.
 */
#include "base/crc32c.h"
#include "failover/daemon/packaged.h"
#include "host/machine.h"

enum { REQUEST_MS = 20000, FORMING_MS = 30000, REFUSED_MS = 10000 };

struct request {
	struct request *next;
	struct rpc_call *call; /* NULL: the client has gone */
	const struct change_op *op;
	mono_t deadline;
	json_t *answer;	  /* of the first part that was written */
	uint64_t receipt; /* of the part that is being written */
	int is_partial;	  /* another follows that one */
	int has_part;	  /* an earlier one is in the log */
	int was_checked;  /* by "table-check", which is tried once */
};

static struct request *requests;
static struct change change;
static struct turn turn;
static mono_t turn_at;
static uint8_t page[TABLE_PAGE_BYTES];

enum purpose { FOR_TURN, FOR_REQUEST, FOR_CHECK };

static struct {
	enum { IDLE, SENT, COMMITTED, REFUSED } stage;
	uintptr_t token;
	int is_request; /* the first of `requests` */
	int is_check;	/* it only asks clusterd whether the mirror is current */
	int has_landed; /* the last real write was committed: so no older one of this node can still land */
	json_int_t epoch, version;
	mono_t sent_at, again_at;
	char *whys[PACKAGES_MAX];
	uint32_t files[PACKAGES_MAX]; /* file_sum() of each package with an action */
} writing;

/* Writes in a row that have failed. */
static struct {
	mono_t since, until; /* 0: none */
	struct err last;
	int is_told;
} refusals;

int turn_is_writing(void)
{
	return writing.stage == SENT || writing.stage == COMMITTED;
}

int turn_is_detaching(void)
{
	return turn_is_writing() && !writing.is_request && turn.is_detaching &&
	       packaged.world.is_quorate;
}

int turn_is_stuck(void)
{
	const int64_t limit_ms = REFUSED_MS + 2 * (int64_t)packaged.world.conf->member_ms;

	return refusals.is_told ||
	       (writing.stage == SENT && is_due(mono_add_ms(writing.sent_at, limit_ms)));
}

const char *turn_unwritten(void)
{
	if (refusals.is_told)
		return refusals.last.text;
	return packaged.world.is_quorate && turn_is_stuck() ? "the log confirms nothing" : NULL;
}

int turn_is_due(mono_t when)
{
	if (is_due(when))
		return 1;
	turn_at = mono_min(turn_at, when);
	return 0;
}

/* ---- writing ---- */

/* Nothing else would show that the log is out of date about this node. NULL: it is not. */
static void refusal_note(const struct err *err)
{
	if (!err) {
		memset(&refusals, 0, sizeof refusals);
		return;
	}
	refusals.last = *err;
	/* Without quorum nothing is tried. */
	if (mono_diff_ms(refusals.until, writing.sent_at) > REFUSED_MS / 4)
		refusals.since = writing.sent_at;
	refusals.until = clock_now();
	if (refusals.is_told || mono_diff_ms(refusals.since, clock_now()) < REFUSED_MS)
		return;
	refusals.is_told = 1;
	packaged_tell(DAEMON_FAULT, json_object(),
		      "%s cannot write the state of its packages to the cluster's log: %s",
		      node_name(packaged.self), err->text);
}

static void written(void *token, const json_t *answer, const struct err *err)
{
	if (writing.stage != SENT || (uintptr_t)token != writing.token)
		return;
	if (!writing.is_check) {
		refusal_note(err);
		writing.has_landed = !err;
	}
	writing.stage = err ? REFUSED : COMMITTED;
	writing.again_at = mono_add_ms(clock_now(), AGAIN_MS);
	if (!err)
		writing.version = member_number(answer, "version");
}

static void write_begin(enum purpose purpose)
{
	void *token = (void *)++writing.token; /* NOLINT(performance-no-int-to-ptr) */
	struct err err;

	writing.stage = SENT;
	writing.sent_at = clock_now();
	writing.is_request = purpose != FOR_TURN;
	writing.is_check = purpose == FOR_CHECK;
	writing.has_landed &= writing.is_check;
	writing.epoch = packaged.epoch;
	writing.version = packaged.version;
	if (rpc_link_ask(&packaged.clusterd, writing.is_check ? "table-check" : "table-put",
			 json_pack("{s:I, s:I, s:o*}", "epoch", packaged.epoch, "version",
				   packaged.version, "entries",
				   writing.is_check ? NULL : table_page_out(page, &change.out)),
			 written, token, &err))
		written(token, NULL, &err);
}

static void change_begin(void)
{
	json_decref(change.answer);
	memset(&change, 0, sizeof change);
	change.world = packaged.world;
	change.out = bytes_out(page, sizeof page);
	change.answer = json_object();
}

/* ---- this node's turn ---- */

/* A member that has not told yet may run a package that was started by hand. */
static int all_have_told(void)
{
	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++)
		if (n != packaged.self && packaged.incarnations[n] &&
		    packaged.modes[n] == TABLE_UNTOLD)
			return 0;
	return 1;
}

/* What the log says of a node that has halted may be out of date, until that node has told again. */
static int is_at_work(unsigned p, unsigned n)
{
	const enum copy_state state = copy_state_of(p, n);

	return state == COPY_LOST || state == COPY_DETACHED ||
	       (state && state != COPY_HALTING && packaged.modes[n] != TABLE_UNTOLD);
}

/* When a cluster starts, one node is often in before the others. It must not take their packages. */
static int is_forming(void)
{
	static json_int_t since;
	static mono_t until;

	if (since != packaged.since)
		until = mono_add_ms(clock_now(), FORMING_MS);
	since = packaged.since;
	FOR_EACH_PACKAGE (p, &packaged.world)
		FOR_EACH_NAMED_NODE (n)
			if (is_at_work(p, n))
				until = (mono_t){ 0 };
	return packaged.has_newcomers && !turn_is_due(until);
}

const char *turn_wait(void)
{
	if (hands_wait() || !packaged.world.is_quorate)
		return hands_wait();
	if (!all_have_told())
		return "a member has not yet reported which packages run on it";
	if (packaged.has_old_config)
		return "this node has not loaded the new cluster configuration yet";
	if (turn.may_start)
		return NULL;
	return packaged.has_newcomers ? "more nodes are joining"
				      : "the other nodes have not yet confirmed that no package "
					"was started by hand";
}

/* Has it guarded disks, or a package that it needs on this node, however indirectly? */
static int rests_on_guard(unsigned p, uint8_t seen[PACKAGES_MAX])
{
	const struct package *package = packaged.world.packages[p];

	seen[p] = 1;
	FOR_EACH_PACKAGE (base, &packaged.world)
		if (!seen[base] &&
		    package_runs_with(package, packaged.world.packages[base]->name) &&
		    rests_on_guard(base, seen))
			return 1;
	return package_guards(package, packaged.world.conf) != 0;
}

static void overdue_watch(const struct plan *plan)
{
	uint8_t waits[PACKAGES_MAX] = { 0 };

	for (size_t i = 0; i < plan->steps_count; i++)
		if (plan->steps[i].node == turn.self && plan->steps[i].action == PLAN_STOP)
			waits[plan->steps[i].package] = 1;
	FOR_EACH_PACKAGE (p, &packaged.world) {
		const struct package *package = packaged.world.packages[p];
		struct local *local = machine_local(package->name);

		/* S11: a dependant may use the guarded disks, so it ends before their release. */
		if (!waits[p] || package->successor_halt_ms == UINT32_MAX ||
		    rests_on_guard(p, (uint8_t[PACKAGES_MAX]){})) {
			local->overdue_at = MONO_NEVER;
			continue;
		}
		if (mono_is_never(local->overdue_at))
			local->overdue_at = mono_add_ms(clock_now(), package->successor_halt_ms);
		/* The facts of this turn are older, so even a timeout of 0 needs another turn. */
		if (!turn.facts[p].is_overdue)
			turn_at = mono_min(turn_at, local->overdue_at);
	}
}

/* Never 0. */
static uint32_t file_sum(unsigned p)
{
	return crc32c(packaged.texts[p], strlen(packaged.texts[p])) | 1;
}

/* Returns whether any action waits for the write. */
static int actions_prepare(void)
{
	char text[PLAN_TEXT_BYTES];
	int waits = 0;

	FOR_EACH_PACKAGE (p, &packaged.world) {
		if (!turn.actions[p])
			continue;
		writing.files[p] = file_sum(p);
		free(writing.whys[p]);
		writing.whys[p] = allocated(strdup(
			turn.is_step[p] ? plan_say(&change.world, p, turn.reasons[p], text) : ""));
		/* A node must be able to halt while the log takes nothing. */
		if (turn.actions[p] == TURN_STOP && packaged.is_halting)
			machine_act(p, TURN_STOP, writing.whys[p]);
		if (turn.actions[p] != TURN_FORGET)
			machine_lease_want();
		waits = 1;
	}
	return waits;
}

/* Only a loss that this daemon has seen happen may cost the node. */
static void lack_judge(unsigned p, int is_sound, struct turn_fact *fact)
{
	struct local *local = machine_local(packaged.world.packages[p]->name);

	if (!fact->state || fact->is_unleased || packaged.world.states[p].is_maintained)
		local->was_sound = 0;
	else if (is_sound)
		local->was_sound = 1;
	fact->is_lack_old = !local->was_sound;
}

/* S1: that the log shows no lack here is no promise yet. A node whose former boot is lost tells of none. */
static int may_lack_untold(void)
{
	FOR_EACH_PACKAGE (p, &packaged.world)
		if (packaged.world.nodes[packaged.self].state == NODE_LOST ||
		    disk_loss_is_in_doubt(p) || subnets_are_in_doubt(p))
			return 1;
	return 0;
}

static enum table_mode own_mode(int has_answers, int is_unsure)
{
	if (packaged.is_halting)
		return TABLE_LEAVING;
	if (detach_is_wanted() && !packaged.is_idle)
		return TABLE_DETACHING;
	if (is_unsure)
		return TABLE_WAITING;
	/* Each node that joins is asked. That is worth no write unless it takes long. */
	if (has_answers || (packaged.modes[packaged.self] == TABLE_SERVING && !hands_wait()))
		return TABLE_SERVING;
	return TABLE_WAITING;
}

uint16_t turn_waiting(void)
{
	uint16_t nodes = 0;

	FOR_EACH_NAMED_NODE (n)
		if (n != packaged.self && packaged.world.nodes[n].state == NODE_UP &&
		    (packaged.modes[n] == TABLE_WAITING || packaged.modes[n] == TABLE_UNTOLD))
			nodes |= 1U << (n - 1);
	return nodes;
}

/* S11: the admin's word names the stamp that he has seen. So it covers nothing that was left later, not on the same node either. */
static void left_stamp_renew(unsigned p)
{
	const struct package_state *before = &packaged.world.states[p];
	struct package_state *state = &change.world.states[p];
	/* A copy by hand may add to what its node had left before. */
	int is_new = turn.actions[p] == TURN_FORGET && turn.facts[p].has_leftovers &&
		     turn.facts[p].is_by_hand;

	FOR_EACH_NAMED_NODE (n)
		is_new |= state->copies[n].has_leftovers > before->copies[n].has_leftovers ||
			  state->copies[n].is_revoked > before->copies[n].is_revoked;
	if (is_new)
		state->left_stamp = (uint32_t)packaged.version;
}

static void turn_take(void)
{
	static struct plan plan;
	const unsigned self = packaged.self;
	enum table_mode mode;
	int has_answers, is_unsure, must_write;

	packaged.has_changed = 0;
	turn_at = MONO_NEVER;
	if (!packaged.version || machine_gives_up())
		return;
	change_begin();
	removed_forget(&change);
	turn.self = self;
	has_answers = hands_enter(&change.world);
	is_unsure = may_lack_untold();
	mode = own_mode(has_answers, is_unsure);
	turn.may_start = !is_forming() && all_have_told() && has_answers &&
			 !packaged.has_old_config;
	turn.waiting = turn_waiting() | (turn.may_start && !is_unsure ? 0 : 1U << (self - 1));
	turn.is_first = packaged.modes[self] == TABLE_UNTOLD ||
			packaged.modes[self] == TABLE_ABSENT;
	turn.is_detaching = detach_is_wanted();
	FOR_EACH_PACKAGE (p, &packaged.world) {
		int is_sound;

		machine_fact(p, &turn.facts[p]);
		detach_fact(p, &turn.facts[p]);
		disk_loss_fact(p, &turn.facts[p]);
		is_sound = value_fact(packaged.world.packages[p], &turn.facts[p]);
		if (packaged.world.packages[p]->node_fails_fast)
			lack_judge(p, is_sound, &turn.facts[p]);
		base_loss_fact(p, &turn.facts[p]);
	}
	plan_turn(&change.world, &turn, &plan);
	FOR_EACH_PACKAGE (p, &packaged.world)
		left_stamp_renew(p);
	overdue_watch(&plan);
	/* An action needs a write of its own even if the log seems to say so already: the mirror may be stale. */
	must_write = actions_prepare() || packaged.modes[self] != mode;
	values_tidy(&change.out);
	must_write |= value_deferred_out(&change);
	change.is_partial = !mirror_states_out(&change.out, &change.world) ||
			    !hands_doubts_out(&change.out) ||
			    (must_write &&
			     !table_mode_out(&change.out, self, packaged.incarnations[self], mode));
	if (change.out.at != page)
		write_begin(FOR_TURN);
	else
		refusal_note(NULL);
}

/* A write may wait long for a member that stands still. What is dropped here, the next turn decides anew. */
static enum turn_action action_now(unsigned p)
{
	enum { STALE_MS = 2000 };
	const struct turn_fact *fact = &turn.facts[p];

	/* S5: other writes may have followed. An action goes by the newest file, and the planner has not seen that. */
	if (!turn.actions[p] || writing.files[p] != file_sum(p) ||
	    packaged.world.states[p].copies[turn.self].state !=
		    change.world.states[p].copies[turn.self].state)
		return TURN_NOTHING;
	if (turn.actions[p] != TURN_GIVE_UP)
		return turn.actions[p];
	/* The stop has gone on meanwhile. */
	if (fact->state == COPY_BLOCKED &&
	    machine_state_of(machine_local(packaged.world.packages[p]->name)) != COPY_BLOCKED)
		return TURN_NOTHING;
	/* That member may have lost the subnet too, and then a reset gains nothing. */
	if (turn.is_step[p] && fact->lacks == FAILURE_NETWORK &&
	    mono_diff_ms(writing.sent_at, clock_now()) > STALE_MS)
		return TURN_STOP;
	return TURN_GIVE_UP;
}

static void turn_act(void)
{
	value_deferred_committed();
	FOR_EACH_PACKAGE (p, &packaged.world) {
		const enum turn_action action = action_now(p);

		if (action)
			machine_act(p, action, writing.whys[p]);
	}
}

/* ---- requests ---- */

static void request_gone(struct rpc_call *call)
{
	((struct request *)call->data)->call = NULL;
}

void turn_request(struct rpc_call *call, const struct change_op *op)
{
	struct request **last = &requests;

	while (*last)
		last = &(*last)->next;
	*last = allocated(malloc(sizeof **last));
	**last = (struct request){ .call = call,
				   .op = op,
				   .deadline = mono_add_ms(clock_now(), REQUEST_MS) };
	machine_random(&(*last)->receipt, sizeof(*last)->receipt);
	call->data = *last;
	call->gone = request_gone;
}

static void request_end(const struct err *err)
{
	struct request *request = requests;

	requests = request->next;
	if (request->call && err->rc)
		rpc_call_fail(request->call, err);
	else if (request->call)
		rpc_call_ok(request->call, json_incref(request->answer ?: change.answer));
	json_decref(request->answer);
	free(request);
}

/* Returns 1 if an earlier write settles the request. */
static int request_has_landed(void)
{
	if (!mirror_has_receipt(RECEIPT_FIRST, requests->receipt))
		return 0;
	if (!mirror_has_receipt(RECEIPT_LAST, requests->receipt)) {
		err_set(&change.err, RC_TIMEOUT, "it may still take effect; see holdfast status",
			"the log has taken only a part of the change");
		mirror_receipt_out(&change.out, RECEIPT_FIRST, requests->receipt);
		write_begin(FOR_REQUEST); /* step 4 */
	} else if (requests->is_partial) {
		requests->receipt++;
		requests->has_part = 1;
		return 0;
	} else {
		request_end(&change.err);
	}
	return 1;
}

static int changes_log(void)
{
	return change.out.at > page + RECEIPT_BYTES && !member_is_true(change.request, "preview");
}

static void request_take(void)
{
	const struct change_op *op = requests->op;
	int p = 0;

	change_begin();
	if (request_has_landed())
		return;
	change.request = requests->call ? requests->call->request : NULL;
	change.is_repeated = requests->has_part;
	mirror_receipt_out(&change.out, RECEIPT_FIRST, requests->receipt);
	change.out.end -= RECEIPT_BYTES;
	if (op->names_package)
		p = mirror_find(member_text(change.request, "name"), &change.err);
	change.p = (unsigned)p;
	if (!change.request || p < 0 || op->work_out(&change)) {
		request_end(&change.err);
		return;
	}
	look_steps(&change.world, 0, change.answer);
	change.is_partial |= !mirror_states_out(&change.out, &change.world);
	if (!requests->answer && change.deed[0] && changes_log())
		packaged_tell(DAEMON_INFO,
			      json_pack("{s:s, s:s}", "op", op->name, "by",
					member_text(change.request, "by")),
			      "%s %s", member_text(change.request, "by"), change.deed);
	if (!requests->has_part) {
		json_decref(requests->answer);
		requests->answer = json_incref(change.answer);
	}
	if (member_is_true(change.request, "preview")) {
		request_end(&change.err);
		return;
	}
	/* S1: the mirror may be stale. So a request that changes nothing writes its receipts, or at least asks clusterd. */
	if (!changes_log() && change.is_routine && writing.has_landed && !requests->was_checked) {
		requests->was_checked = 1;
		write_begin(FOR_CHECK);
		return;
	}
	requests->is_partial = change.is_partial;
	change.out.end += RECEIPT_BYTES;
	mirror_receipt_out(&change.out, RECEIPT_LAST, requests->receipt);
	write_begin(FOR_REQUEST);
}

/* Answer what need not wait for the log. Those requests then end as if their clients had gone. */
static void requests_defer(int is_hopeless)
{
	enum { TRY_MS = 2000 };

	for (struct request *it = requests; it; it = it->next) {
		if (!is_hopeless && !is_due(mono_add_ms(it->deadline, TRY_MS - REQUEST_MS)))
			break;
		if (!it->call || !value_defer(it->call->request))
			continue;
		rpc_call_ok(it->call, json_pack("{s:b}", "deferred", 1));
		it->call = NULL;
	}
}

/* A node that has a membership and no quorum may be restarting its clusterd, or changing its view.
 * But an agent that sets a value in its stop must not wait until the watchdog resets the machine. */
static void requests_expire(void)
{
	const int is_out = packaged.is_current && !packaged.since;
	struct err err;

	requests_defer(is_out || machine_is_ending() || !packaged.world.is_quorate);
	while (requests && (is_out || machine_is_ending() || is_due(requests->deadline))) {
		if (requests->answer)
			err_set(&err, RC_TIMEOUT, "it may still take effect; see holdfast status",
				"the log has not taken the change in time");
		else
			err_set(&err, RC_STATE, "ask on another node, or see holdfast status",
				"node %s: %s", node_name(packaged.self),
				is_out ? "is no member of a running cluster"
				: packaged.world.is_quorate && !machine_is_ending()
					? "cannot write to the log in time"
					: "has no quorum");
		if (writing.is_request)
			writing.stage = IDLE;
		request_end(&err);
	}
}

/* ---- the loop ---- */

/* Returns 0 while the write is not over. One of a former view counts as lost: its coordinator may never answer. */
static int write_settle(void)
{
	const int is_same_view = writing.epoch == packaged.epoch;

	if (writing.stage == IDLE)
		return 1;
	if (is_same_view && writing.stage == SENT)
		return 0;
	if (is_same_view && writing.stage == COMMITTED && packaged.version < writing.version)
		return 0;
	if (is_same_view && writing.stage == REFUSED && packaged.version == writing.version &&
	    !is_due(writing.again_at))
		return 0;
	if (is_same_view && writing.stage == COMMITTED && !change.is_partial) {
		if (writing.is_request)
			request_end(&change.err);
		else
			turn_act();
	}
	writing.stage = IDLE;
	packaged.has_changed = 1;
	return 1;
}

void turn_settle(void)
{
	requests_expire();
	if (!packaged.is_current || !packaged.world.is_quorate || machine_is_unsure() ||
	    !subnets_settle() || !write_settle() || !is_due(packaged.rest_until))
		return;
	/* Turns and requests alternate, so that neither starves. */
	if ((packaged.has_changed || is_due(turn_at)) && (writing.is_request || !requests))
		turn_take();
	while (requests && writing.stage == IDLE)
		request_take();
	while (writing.stage == IDLE && (packaged.has_changed || is_due(turn_at)))
		turn_take();
}
