/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * waiver_io.c - the part of clusterd that frees the locks of a member which has lost the lock disks (S8).
 *
 * Caller: the list of parts. lockd tells for which silent members it waits. Their lockd is asked whether it waives
 * those locks, and ours gets the answer. lockd/locks/lock_core_view.h proves that it holds, however late it comes.
 * So a failure on the way needs nothing but the next question.
 */
#include "cluster/daemon/clusterd.h"
#include "host/clock.h"
#include "host/json.h"
#include "lockd/client/lockd_client_io.h"

enum { AGAIN_MS = 1000 };

static struct rpc_link lockd = { .daemon = &lockd_daemon };

/* For each node. */
static struct question {
	int is_open;
	mono_t asked_at;
} questions[VIEW_SLOTS];

static void question_answered(void *context, const json_t *answer, const struct err *err)
{
	struct question *question = context;
	json_t *names = json_object_get(answer, "names");
	struct err ignored;

	question->is_open = 0;
	if (!err && json_array_size(names))
		rpc_link_ask(&lockd, "waived",
			     json_pack("{s:O, s:I, s:i, s:I, s:I}", "names", names, "cluster",
				       member_number(answer, "cluster"), "node",
				       (int)(question - questions), "epoch",
				       member_number(answer, "epoch"), "asked_ns",
				       (json_int_t)question->asked_at.ns),
			     NULL, NULL, &ignored);
}

static void question_ask(struct clusterd *daemon, unsigned node)
{
	struct question *question = &questions[node];
	json_t *names = json_array(), *holder;
	struct err ignored;
	const char *name;

	json_object_foreach (clusterd_awaited(), name, holder) {
		if (json_integer_value(holder) == node)
			json_array_append_new(names, json_string(name));
	}
	question->asked_at = clock_now();
	if (json_array_size(names))
		question->is_open = clusterd_ask(daemon, "waive",
						 json_pack("{s:s, s:O}", "on",
							   clusterd_name(daemon, node), "names",
							   names),
						 question_answered, question, &ignored) == 0;
	json_decref(names);
}

static void tick(struct clusterd *daemon, mono_t now)
{
	if (!json_object_size(clusterd_awaited()))
		return;
	FOR_EACH_NODE (n, daemon->view->members)
		if (!questions[n].is_open && mono_diff_ms(questions[n].asked_at, now) >= AGAIN_MS)
			question_ask(daemon, n);
}

static void waive_run(struct clusterd *, struct rpc_call *call)
{
	clusterd_call_pass(call, &lockd,
			   json_pack("{s:O*}", "names", json_object_get(call->request, "names")));
}

static int begin(struct clusterd *daemon, struct err *)
{
	lockd.loop = &daemon->loop;
	return 0;
}

static const struct clusterd_op ops[] = {
	{ "waive", waive_run, ROLE_ROOT, 0 },
	{ 0 },
};

const struct clusterd_part waiver_part = { .ops = ops, .begin = begin, .tick = tick };
