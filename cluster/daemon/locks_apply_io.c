/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * locks_apply_io.c - the part of clusterd that refuses a configuration which takes the disks from under a held lock.
 *
 * Caller: the list of parts. It asks every member what it holds. No safety rests on the answers: a lockd that has
 * taken a lock since then ends its command (lockd/daemon/lockd_cluster_io.h).
 */
#include "cluster/daemon/clusterd.h"
#include "host/clock.h"
#include "host/json.h"

enum { FRESH_MS = 5000 }; /* answers that no `apply` has taken are dropped after this */

static struct {
	struct clusterd *daemon;
	nodes_t asked, awaited;
	mono_t answered_at;
	json_t *held[VIEW_SLOTS]; /* names; anything but an array: not known */
} survey;

static void answered(void *context, const json_t *answer, const struct err *err)
{
	json_t **held = context;

	(void)err;
	json_decref(*held);
	*held = json_incref(json_object_get(answer, "locks"));
	survey.awaited &= ~node_bit((unsigned)(held - survey.held));
	survey.answered_at = clock_now();
	survey.daemon->has_changed = 1;
}

static void survey_begin(struct clusterd *daemon)
{
	struct err err;

	survey.daemon = daemon;
	survey.asked = survey.awaited = daemon->view->members;
	FOR_EACH_NODE (n, survey.asked)
		if (clusterd_ask(daemon, "status",
				 json_pack("{s:s}", "on", clusterd_name(daemon, n)), answered,
				 &survey.held[n], &err))
			answered(&survey.held[n], NULL, &err);
}

static int node_judge(const struct clusterd *daemon, const struct cluster_conf *next, unsigned node,
		      struct err *err)
{
	const int keeps_disks = cluster_disks_same(daemon->conf, next);
	const char *setting = keeps_disks ? "GUARDED_DISK" : "CLUSTER_LOCK_LUN";
	const char *name = clusterd_name(daemon, node);

	if (nodes_have(daemon->view->lost, node))
		return err_set(err, RC_STATE, "holdfast status tells how its end can be proven",
			       "%s: cannot change while %s is lost", setting, name);
	if (!json_is_array(survey.held[node]))
		return err_set(err, RC_STATE, "look at its lockd, or reboot it",
			       "%s: %s does not tell which locks it holds", setting, name);
	for (size_t i = 0; i < json_array_size(survey.held[node]); i++) {
		const char *lock = json_string_value(json_array_get(survey.held[node], i));

		if (lock && (!keeps_disks || !cluster_guards_same(daemon->conf, next, lock)))
			return err_set(err, RC_STATE,
				       "halt its package or end its \"holdfast lock run\" on all "
				       "nodes, and apply again",
				       "%s: cannot change while %s holds lock %.64s", setting, name,
				       lock);
	}
	return 0;
}

static int allows(struct clusterd *daemon, const struct cluster_conf *next, struct err *err)
{
	if (!daemon->conf->disks_count || (cluster_disks_same(daemon->conf, next) &&
					   cluster_guards_same(daemon->conf, next, NULL)))
		return 0;
	if (!survey.awaited &&
	    (survey.asked != daemon->view->members ||
	     mono_reached(clock_now(), mono_add_ms(survey.answered_at, FRESH_MS))))
		survey_begin(daemon);
	if (survey.awaited)
		return CLUSTERD_NOT_YET;
	survey.asked = 0;
	FOR_EACH_NODE (n, daemon->view->members | daemon->view->lost)
		if (node_judge(daemon, next, n, err))
			return err->rc;
	return 0;
}

const struct clusterd_part locks_apply_part = { .allows = allows };
