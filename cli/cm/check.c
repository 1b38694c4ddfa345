/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * check.c - all that can be known of a cluster file before it is applied; see check.h.
 */
#include "cli/cm/check.h"

#include "base/timing_cluster.h"
#include "cli/cluster/admin_wait.h"
#include "cli/cluster/disk_checks.h"
#include "cli/cluster/setup.h"
#include "cli/cluster/span.h"
#include "cli/cm/commands.h"
#include "cli/common/members.h"
#include "cli/package/claims.h"
#include "host/address.h"
#include "host/clock.h"
#include "host/trust.h"

enum { AGAIN_MS = 200, KNOCK_MS = 1500, COLUMNS = 7 };

/* ---- the file alone ---- */

static void node_advise(struct admin *admin, const struct cluster_file *draft, unsigned n)
{
	const struct cluster_conf *conf = &draft->conf;
	const struct cluster_node *node = &conf->nodes[n];
	const struct forecast_failure failure = { .members = conf->node_set,
						  .side = conf->node_set & ~node_bit(n),
						  .arbiters = conf->arbiters_count };
	struct forecast forecast;
	const char *advice = NULL;

	forecast_make(&forecast, conf, &failure);
	if (!forecast.goes_on)
		advice = "the cluster stops; add an arbiter or a node, or even out NODE_VOTES";
	else if (!node->has_power && !forecast.reset_ms)
		advice = "only an operator can prove the end of its processes; add a FENCE_LEVEL, "
			 "or let a watchdog prove it";
	else if (!node->has_power && conf->watchdog_proves == TIME_PROOF_YES)
		advice = "only time proves its end, which fails for a paused machine; add a "
			 "FENCE_LEVEL";
	if (advice)
		admin_say(admin, "warning", "%s:%u: warning: if %s fails, %s", draft->path,
			  node->line, node->name, advice);
}

static void advise(struct admin *admin, const struct cluster_file *draft)
{
	const struct cluster_conf *conf = &draft->conf;
	const struct cluster_node *first = &conf->nodes[nodes_after(conf->node_set, 0)];
	struct err why;

	if (conf->event_program && trust_check(conf->event_program, TRUST_PROGRAM, &why))
		admin_say(admin, "warning", "%s: warning: EVENT_PROGRAM would not run here: %s; %s",
			  draft->path, why.text,
			  why.next[0] ? why.next : "install it on each node");
	for (unsigned i = 0; i < conf->ignored_count; i++)
		admin_say(admin, "note", "%s:%u: note: %s has no effect: %s", draft->path,
			  conf->ignored[i].line, conf->ignored[i].name, conf->ignored[i].why);
	if (conf->stop_ms == 0 && conf->policy == CLUSTER_STOP && conf->watchdog_ms)
		admin_say(admin, "warning",
			  "%s: warning: with STOP_TIMEOUT 0 each loss of quorum resets a node, "
			  "even an idle one; raise it",
			  draft->path);
	if (conf->heartbeats_count == 1 && !first->serial)
		admin_say(admin, "warning",
			  "%s:%u: warning: one network carries all heartbeats; "
			  "use a bond, or add a second HEARTBEAT_IP",
			  draft->path, first->heartbeats[0].line);
	FOR_EACH_NODE (n, conf->node_set)
		node_advise(admin, draft, n);
}

/* The slowest loss of one node that the method can prove. Returns whether there is one. */
static int slowest_find(const struct cluster_conf *conf, unsigned method, struct forecast *slowest)
{
	struct forecast_failure failure = { .members = conf->node_set,
					    .arbiters = conf->arbiters_count };
	int64_t most_ms = 0;

	FOR_EACH_NODE (n, conf->node_set) {
		struct forecast it;

		failure.side = conf->node_set & ~node_bit(n);
		forecast_make(&it, conf, &failure);
		if (!it.proofs[method].is_possible || it.proofs[method].total.most_ms <= most_ms)
			continue;
		most_ms = it.proofs[method].total.most_ms;
		*slowest = it;
	}
	return most_ms > 0;
}

static void chain_row(struct output *out, const struct forecast *it,
		      const struct forecast_proof *proof)
{
	const struct forecast_span spans[] = { it->detect, it->decide, proof->prove, it->start,
					       proof->total };
	struct output_cell cells[COLUMNS] = { [0].text = proof->method,
					      [COLUMNS - 1].text = proof->proves };
	char texts[COLUMNS][SPAN_TEXT_BYTES];

	for (size_t i = 0; i < sizeof spans / sizeof *spans; i++)
		cells[i + 1].text = span_text(spans[i], texts[i]);
	output_row(out, cells, COLUMNS);
	output_object(out, span_chain_json(it, proof));
}

static void chain_show(struct output *out, const struct cluster_conf *conf)
{
	static const char *const headings[COLUMNS] = { "PROOF BY", "DETECT", "DECIDE", "PROVE",
						       "START",	   "IN ALL", "PROVES" };
	struct forecast it = { 0 };

	output_line(out, STYLE_PLAIN,
		    "Seconds from a node's last sign of life until it is safe to start:");
	output_begin(out, headings, COLUMNS);
	for (unsigned m = 0; m < FORECAST_METHODS; m++)
		if (slowest_find(conf, m, &it))
			chain_row(out, &it, &it.proofs[m]);
	output_end(out);
	output_line(
		out, STYLE_PLAIN,
		"The least is for quick disks. A fence device adds its own time, up to %u s a try.",
		conf->fence_ms / 1000);
	output_line(
		out, STYLE_PLAIN,
		"A heartbeat goes out every %g s. The lease of %g s leaves %g s for a decision.",
		timing_beat_ms(conf->member_ms) / 1e3, timing_lease_ms(conf->member_ms) / 1e3,
		conf->member_ms / 1e3);
	if (it.reset_ms)
		output_line(out, STYLE_PLAIN,
			    "The loser is reset within %g s of the decision. Nobody relies on that "
			    "before %g s.",
			    (double)it.reset_ms / 1e3,
			    (double)it.proofs[FORECAST_WATCHDOG].prove.most_ms / 1e3);
}

/* ---- beside the applied file ---- */

static void changes_tell(struct admin *admin, const struct cluster_conf *now,
			 const struct cluster_conf *next)
{
	FOR_EACH_NODE (n, next->node_set & ~now->node_set)
		admin_say(admin, "change", "Adding node %s to cluster %s.", next->nodes[n].name,
			  next->name);
	FOR_EACH_NODE (n, now->node_set & ~next->node_set)
		admin_say(admin, "change", "Deleting node %s from cluster %s.", now->nodes[n].name,
			  next->name);
}

/* A reservation outlasts its lock, and nobody takes over one of a disk that is not guarded. */
static void unguarded_advise(struct admin *admin, const struct cluster_conf *now,
			     const struct cluster_conf *next)
{
	for (unsigned g = 0; g < now->guards_count; g++) {
		const char *url = now->guards[g].url, *lock = NULL;

		for (unsigned k = 0; k < next->guards_count; k++)
			if (strcmp(next->guards[k].url, url) == 0)
				lock = next->guards[k].lock;
		if (lock && strcmp(lock, now->guards[g].lock) != 0)
			admin_say(admin, "warning",
				  "warning: %s passes from %s to %s, which cannot start while the "
				  "old key is there; free it after the change: holdfast pr clear "
				  "--for-real --register --key KEY %s (holdfast pr keys tells KEY)",
				  url, now->guards[g].lock, lock, url);
		if (!lock)
			admin_say(admin, "warning",
				  "warning: %s loses its GUARDED_DISK but may stay reserved, which "
				  "keeps other nodes from writing; unless it is guarded under "
				  "another path, free it after the change: holdfast pr clear "
				  "--for-real --register --key KEY %s (holdfast pr keys tells KEY)",
				  url, url);
	}
}

/* Keys carry the identifier of the lock disks, and a key outlasts its lock. */
static void foreign_advise(struct admin *admin, const struct cluster_conf *now,
			   const struct cluster_conf *next)
{
	if (!now->disks_count || cluster_disks_same(now, next))
		return;
	for (unsigned g = 0; g < next->guards_count; g++)
		admin_say(
			admin, "warning",
			"warning: with a new lock disk, an old key on a guarded disk keeps "
			"%s from starting on any node; after the change, and while it is "
			"halted, free the disk: holdfast pr clear --for-real --register --key KEY "
			"%s (holdfast pr keys tells KEY)",
			next->guards[g].lock, next->guards[g].url);
}

int check_look(struct admin *admin, struct check *check)
{
	if (admin_look(admin))
		return admin->err.rc;
	snprintf(check->replaces, sizeof check->replaces, "%s",
		 member_text(json_object_get(admin->status, "config"), "hash"));
	return 0;
}

static int relies_on_watchdogs(const struct cluster_conf *conf)
{
	return conf->watchdog_ms && conf->policy != CLUSTER_FREEZE;
}

/* S9. Until now nothing has kept a member from stopping its watchdogd, or slowing it down. */
static int watchdogs_check(struct admin *admin, const struct check *check)
{
	const struct cluster_conf *next = &check->draft.conf;

	if (!relies_on_watchdogs(next) || relies_on_watchdogs(&check->applied.conf))
		return 0;
	FOR_EACH_NODE (n, admin_listed(admin, "members")) {
		const int rc = admin_ask(admin, n, "watchdog-check",
					 json_pack("{s:i}", "timeout_ms", (int)next->watchdog_ms),
					 NULL);
		const struct err why = admin->err;

		if (rc == RC_UNSUPPORTED)
			admin_say(admin, "warning",
				  "warning: clusterd on %s is too old to check its watchdog; run "
				  "there: holdfast watchdog status",
				  admin->names[n]);
		else if (rc)
			return ADMIN_FAIL(admin, rc,
					  rc == RC_STATE
						  ? "there: see holdfast watchdog status; give its "
						    "--timeout in "
						    "/etc/default/watchdogd, and restart watchdogd"
						  : why.next,
					  "WATCHDOG_TIMEOUT: %s could not keep it: %s",
					  admin->names[n], why.text);
	}
	return 0;
}

int check_submit(struct admin *admin, const struct check *check, int is_preview, json_t **answer)
{
	struct admin_wait wait = admin_wait_begin(admin);

	if (watchdogs_check(admin, check) || claims_check_guards(admin, &check->draft.conf))
		return admin->err.rc;
	for (;;) {
		int rc = admin_ask(admin, 0, "apply",
				   json_pack("{s:s, s:s, s:b}", "text", check->draft.text,
					     "replaces", check->replaces, "preview", is_preview),
				   answer);

		if (rc != RC_BUSY)
			return rc;
		if (admin_wait_check(admin, &wait, admin->err.text,
				     "the cluster to accept a change"))
			return admin->err.rc;
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	}
}

int check_all_halted(struct admin *admin)
{
	int is_halted = member_is(admin->status, "state", "halted");

	FOR_EACH_NODE (n, admin->nodes) {
		json_t *status = is_halted ? admin_status(admin, n) : NULL;

		is_halted = member_is(status, "state", "halted");
		json_decref(status);
	}
	return is_halted;
}

static int change_check(struct admin *admin, struct check *check)
{
	struct err why;

	if (check_look(admin, check))
		return admin->err.rc;
	check->is_halted = check_all_halted(admin);
	if (check->is_halted) {
		admin_say(admin, "note",
			  "The cluster is halted. It judges the change only when that is applied.");
		return 0;
	}
	if (!member_is_true(admin->status, "quorate"))
		return ADMIN_FAIL(
			admin, RC_STATE,
			member_number(admin->status, "epoch")
				? "ask on a member, or see holdfast status; cmrunnode starts a "
				  "halted node"
				: "start it with cmruncl or cmrunnode, or begin anew with "
				  "cmdeleteconf",
			"only a node with quorum can change cluster %s, unless all are halted",
			check->applied.conf.name);
	if (check_submit(admin, check, 1, NULL) == 0)
		return 0;
	why = admin->err;
	return ADMIN_FAIL(admin, why.rc, why.next, "%s: %s", check->draft.path, why.text);
}

/* lockd leaves a lock disk at once, and does not wait until the arbiters that replace it have answered. */
static int servers_check(struct admin *admin, const struct cluster_conf *next)
{
	for (unsigned a = 0; a < next->arbiters_count; a++) {
		const struct cluster_arbiter *it = &next->arbiters[a];

		if (it->kind == CLUSTER_SERVER &&
		    !address_listens(it->address, it->port, KNOCK_MS) &&
		    !(it->alternate && address_listens(it->alternate, it->port, KNOCK_MS)))
			return ADMIN_FAIL(admin, RC_UNREACHABLE,
					  "check the address, and start arbiterd there",
					  "QS_HOST %s: nothing answers on port %u, and the lock "
					  "disk would go",
					  it->address, it->port);
	}
	return 0;
}

static int keeps_a_disk(const struct cluster_conf *next, const struct cluster_conf *now,
			unsigned node)
{
	for (unsigned d = 0; d < next->disks_count; d++)
		for (unsigned old = 0; old < now->disks_count; old++)
			if (strcmp(next->nodes[node].disks[d], now->nodes[node].disks[old] ?: "") ==
			    0)
				return 1;
	return 0;
}

/* A node that is added checks its disks when it joins. */
static int nodes_disks_check(struct admin *admin, const struct check *check)
{
	const struct cluster_conf *next = &check->draft.conf, *now = &check->applied.conf;

	if (disk_checks_run(admin, admin->self, next, now))
		return admin->err.rc;
	FOR_EACH_NODE (n, next->node_set & now->node_set & ~node_bit(admin->self))
		if (disk_checks_run(admin, n, next, now))
			return admin->err.rc;
	return 0;
}

/* A lock disk that stays is not touched, so that its failure hinders no change (S8). */
static int machine_check(struct admin *admin, struct check *check)
{
	const struct cluster_conf *next = &check->draft.conf, *now = &check->applied.conf;

	if (setup_self(admin, next))
		return admin->err.rc;
	if (now->disks_count && !next->disks_count && servers_check(admin, next))
		return admin->err.rc;
	for (unsigned g = 0; g < next->guards_count; g++)
		if (draft_guard_find(admin, next->guards[g].url))
			admin_say(admin, "warning", "%s:%u: warning: %s; check the path",
				  check->draft.path, next->guards[g].line, admin->err.text);
	if (nodes_disks_check(admin, check))
		return admin->err.rc;
	check->has_new_disks = next->disks_count != now->disks_count;
	for (unsigned d = 0; d < next->disks_count && !check->has_new_disks; d++)
		check->has_new_disks = strcmp(next->nodes[admin->self].disks[d],
					      now->nodes[admin->self].disks[d]) != 0;
	if (!check->has_new_disks || setup_disks(admin, next, 1) == 0)
		return 0;
	if (strstr(admin->err.next, "--force") && keeps_a_disk(next, now, admin->self))
		snprintf(admin->err.next, sizeof admin->err.next,
			 "lock disks are replaced together: name none that is in use");
	return admin->err.rc;
}

/* The draft as it would work on this machine. The quick check is of the file alone. */
static const struct cluster_file *as_forecast(const struct check *check)
{
	static struct cluster_file resolved;

	resolved = check->draft;
	if (!check->is_quick)
		draft_time_resolve(&resolved.conf);
	return &resolved;
}

int check_run(struct admin *admin, struct check *check)
{
	struct cluster_file *draft = &check->draft, *applied = &check->applied;
	int has_applied = !check->path || (!check->is_quick && draft_is_applied());
	const struct cluster_conf *former;

	if ((has_applied && draft_fetch(admin, applied, NULL)) ||
	    draft_read(admin, draft, check->path ?: applied->path))
		return admin->err.rc;
	advise(admin, as_forecast(check));
	check->is_same = strcmp(draft->text, applied->text) == 0;
	former = has_applied ? &applied->conf : nullptr;
	if (draft_networks_pair(admin, draft, former) || draft_number(admin, draft, former))
		return admin->err.rc;
	check->is_same |= strcmp(draft->text, applied->text) == 0;
	if (!check->is_same && draft_new_check(admin, draft))
		return admin->err.rc;
	if (draft->conf.flaw.rc)
		admin_say(admin, "warning", "warning: %s; %s", draft->conf.flaw.text,
			  draft->conf.flaw.next);
	if (check->shows_chain)
		chain_show(&admin->out, &as_forecast(check)->conf);
	if (check->is_quick)
		return 0;
	if ((has_applied && !check->is_same && change_check(admin, check)) ||
	    machine_check(admin, check))
		return admin->err.rc;
	if (has_applied || cm_given.is_verbose)
		changes_tell(admin, &applied->conf, &draft->conf);
	if (has_applied) {
		unguarded_advise(admin, &applied->conf, &draft->conf);
		foreign_advise(admin, &applied->conf, &draft->conf);
	}
	return 0;
}

static struct {
	const char *hash;
	char former[32];
	int is_overtaken;
	struct admin *admin;
	nodes_t members; /* that have not left since */
} awaited;

/* The change may have been committed by dropping a member. Or one halts meanwhile. */
static void members_look(void)
{
	json_t *status = admin_status(awaited.admin, 0);

	FOR_EACH_NODE (n, member_is_true(status, "quorate") ? awaited.members : 0)
		if (!member_has(status, "members", awaited.admin->names[n]))
			awaited.members &= (nodes_t)~node_bit(n);
	json_decref(status);
}

static int is_in_force(const json_t *status, const void *context)
{
	const json_t *config = json_object_get(status, "config");
	const unsigned node = *(const unsigned *)context;

	if (node != awaited.admin->self && member_is(status, "state", "halted")) {
		members_look();
		return !nodes_have(awaited.members, node);
	}
	if (!member_is_true(config, "in_force") || member_is_true(config, "log_differs") ||
	    !member_is_true(status, "quorate"))
		return 0;
	awaited.is_overtaken = !member_is(config, "hash", awaited.hash) &&
			       !member_is(config, "hash", awaited.former);
	return awaited.is_overtaken || member_is(config, "hash", awaited.hash);
}

/* A clusterd that has taken a new file asks its arbiters anew. Until then status would call the cluster unprotected. */
static void arbiters_await(struct admin *admin, unsigned node)
{
	enum { MOST_MS = 3000, LOOK_MS = 50 };
	const mono_t until = mono_add_ms(clock_now(), MOST_MS);

	for (;; clock_sleep_until(mono_add_ms(clock_now(), LOOK_MS))) {
		json_t *status = admin_status(admin, node), *it;
		int is_known = 1;
		size_t i;

		json_array_foreach (json_object_get(status, "arbiters"), i, it) {
			is_known &= !member_is(it, "state", "unknown");
		}
		json_decref(status);
		if (is_known || mono_reached(clock_now(), until))
			return;
	}
}

static int node_await(struct admin *admin, unsigned node)
{
	if (admin_await_unless_gone(admin, node, "put the configuration in force", is_in_force,
				    &node))
		return admin->err.rc;
	if (awaited.is_overtaken)
		return ADMIN_FAIL(admin, RC_STATE, "see cmgetconf",
				  "another change has replaced this one on %s", admin->names[node]);
	arbiters_await(admin, node);
	return 0;
}

int check_await(struct admin *admin, const char *hash, nodes_t *members)
{
	awaited.admin = admin;
	awaited.members = *members;
	awaited.hash = hash;
	snprintf(awaited.former, sizeof awaited.former, "%s",
		 member_text(json_object_get(admin->status, "config"), "hash"));
	if (node_await(admin, admin->self))
		return admin->err.rc;
	members_look();
	FOR_EACH_NODE (n, awaited.members & ~node_bit(admin->self))
		if (node_await(admin, n))
			return admin->err.rc;
	members_look();
	*members = awaited.members;
	return 0;
}
