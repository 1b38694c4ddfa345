/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * reservation_io.c - the part of clusterd that has a lost node excluded from all guarded disks (S5).
 *
 * Caller: the list of parts. It asks lockd about each guarded lock, all at once. Where another member holds the lock,
 * only that member knows whether it has the disks yet, so the question goes there.
 *
 * lockd/locks/lock_core_view.h proves that the answer lasts, and that no member is hit, however late a request runs.
 * So lockd needs neither the incarnation to spare nor the moment of expiry.
 */
#include <stdlib.h>

#include "base/timing_cluster.h"
#include "cluster/daemon/clusterd.h"
#include "host/clock.h"
#include "host/json.h"
#include "lockd/client/lockd_client_io.h"

struct question {
	struct exclusion *exclusion;
	const char *lock;
	int is_passed_on;
};

/* One ask of the dispatcher. It is freed when it is answered and no question is open. */
struct exclusion {
	struct exclusion *next;
	struct clusterd *daemon;
	struct takeover_action ask;
	struct question questions[CLUSTER_GUARDS_MAX];
	unsigned open;
	int is_answered;
	const char *unreserved; /* a lock with a disk that has no reservations */
	int has_kept;		/* it keeps the disks of a package that runs without its lock */
	struct err err;
};

static struct rpc_link lockd;
static struct exclusion *exclusions;

static json_t *fields_make(const struct clusterd *daemon, const char *lock, unsigned node,
			   uint64_t epoch)
{
	return json_pack("{s:s, s:i, s:I, s:s, s:i}", "name", lock, "node", (int)node, "epoch",
			 (json_int_t)epoch, "by", "clusterd", "wait_ms",
			 (int)timing_view_claim_ms(daemon->conf->member_ms));
}

/* ---- on the coordinator ---- */

static rpc_done question_answered;

static void question_pass_on(struct question *question, unsigned holder)
{
	struct exclusion *it = question->exclusion;
	json_t *fields = json_pack("{s:s, s:s, s:s, s:I}", "on", clusterd_name(it->daemon, holder),
				   "name", question->lock, "node",
				   clusterd_name(it->daemon, it->ask.node), "epoch",
				   (json_int_t)it->ask.epoch);
	struct err err;

	question->is_passed_on = 1;
	if (clusterd_ask(it->daemon, "exclude", fields, question_answered, question, &err))
		it->err = err;
	else
		it->open++;
}

/* S1: no proof covers such a copy, and nothing takes it over without an operator's word. */
static void kept_tell(const struct question *question)
{
	struct exclusion *it = question->exclusion;
	const char *node = clusterd_name(it->daemon, it->ask.node);

	it->has_kept = 1;
	clusterd_event(it->daemon, "fence", DAEMON_WARN,
		       json_pack("{s:s, s:s, s:s, s:s}", "node", node, "means", "reservation",
				 "state", "kept", "lock", question->lock),
		       "%s may still write the data disks of %s, which runs detached or by hand",
		       node, question->lock);
}

static void question_answered(void *context, const json_t *answer, const struct err *err)
{
	const json_int_t holder = member_number(answer, "holder_node");
	struct question *question = context;
	struct exclusion *it = question->exclusion;

	it->open--;
	it->daemon->has_changed = 1;
	if (member_is_true(answer, "kept"))
		kept_tell(question);
	if (err)
		it->err = *err;
	else if (member_is(answer, "state", "unreserved"))
		it->unreserved = question->lock;
	else if (holder >= 1 && holder <= VIEW_NODES_MAX && !question->is_passed_on &&
		 nodes_have(it->daemon->view->members, (unsigned)holder))
		question_pass_on(question, (unsigned)holder);
	else if (!member_is(answer, "state", "excluded"))
		err_set(&it->err, RC_BUSY, NULL,
			"lock %s: is held by node %d, which has not vouched for its disks",
			question->lock, (int)holder);
}

static int is_first_of_lock(const struct cluster_conf *conf, unsigned g)
{
	for (unsigned i = 0; i < g; i++)
		if (strcmp(conf->guards[i].lock, conf->guards[g].lock) == 0)
			return 0;
	return 1;
}

static int exclusion_begin(struct clusterd *daemon, const struct takeover_action *ask)
{
	const struct cluster_conf *conf = daemon->conf;
	struct exclusion *it;
	struct err err;

	if (ask->means != TAKEOVER_RESERVATION)
		return 0;
	it = malloc(sizeof *it);
	if (!it)
		abort();
	*it = (struct exclusion){ .next = exclusions, .daemon = daemon, .ask = *ask };
	exclusions = it;
	for (unsigned g = 0; g < conf->guards_count; g++) {
		if (!is_first_of_lock(conf, g))
			continue;
		it->questions[g] = (struct question){ .exclusion = it,
						      .lock = conf->guards[g].lock };
		if (rpc_link_ask(&lockd, "exclude",
				 fields_make(daemon, conf->guards[g].lock, ask->node, ask->epoch),
				 question_answered, &it->questions[g], &err))
			it->err = err;
		else
			it->open++;
	}
	daemon->has_changed = 1;
	return 1;
}

static void exclusion_answer(struct exclusion *it)
{
	it->is_answered = 1;
	if (it->open || it->err.rc) {
		node_fence_done(it->daemon, &it->ask, PROOF_NONE,
				it->err.rc ? it->err.text : "lockd has not answered in time");
	} else if (it->unreserved) {
		err_set(&it->err, RC_UNSUPPORTED, NULL,
			"lock %s: a data disk has no reservations, or is not its holder's, so "
			"another proof is needed",
			it->unreserved);
		node_fence_unreserved(it->daemon, &it->ask, it->err.text);
	} else {
		node_fence_done(it->daemon, &it->ask, PROOF_PROVEN,
				it->has_kept
					? "done, except for what runs detached or by hand"
					: "its key is removed, and its last writes have drained");
	}
}

/* An answer may bring a new ask, so each search begins at the head. */
static void exclusions_settle(struct clusterd *)
{
	struct exclusion **link = &exclusions;

	while (*link) {
		struct exclusion *it = *link;

		if (!it->is_answered && (!it->open || mono_reached(clock_now(), it->ask.expires))) {
			exclusion_answer(it);
			link = &exclusions;
		} else if (!it->open) {
			*link = it->next;
			free(it);
		} else {
			link = &it->next;
		}
	}
}

/* ---- on the member that holds the lock ---- */

static void exclude_run(struct clusterd *daemon, struct rpc_call *call)
{
	const json_t *request = call->request;
	json_t *fields = fields_make(daemon, member_text(request, "name"),
				     cluster_conf_node(daemon->conf, member_text(request, "node")),
				     (uint64_t)member_number(request, "epoch"));

	clusterd_call_pass(call, &lockd, fields);
}

/* ---- the part ---- */

static int begin(struct clusterd *daemon, struct err *err)
{
	(void)err;
	lockd = (struct rpc_link){ .loop = &daemon->loop, .daemon = &lockd_daemon };
	return 0;
}

static const struct clusterd_op ops[] = {
	{ "exclude", exclude_run, ROLE_ROOT, 0 },
	{ 0 },
};

const struct clusterd_part reservation_part = {
	.ops = ops,
	.begin = begin,
	.changed = exclusions_settle,
	.fence = exclusion_begin,
};
