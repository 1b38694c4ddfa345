/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * survey_io.c - the part of clusterd that asks every member before a configuration is applied.
 *
 * Caller: the list of parts. It refuses a change that takes the disks from under a held lock, or the last working
 * channel from two members. No safety rests on those answers: a lockd that has taken a lock since then ends its command
 * (lockd/daemon/lockd_cluster_io.h), and a split is decided like any other.
 *
 * It also refuses a weaker proof beside a member that has died and is not missed yet (S5).
 */
#include "cluster/daemon/clusterd.h"
#include "host/clock.h"
#include "host/json.h"

enum { FRESH_MS = 5000 }; /* answers that no `apply` has taken are dropped after this */

static struct {
	struct clusterd *daemon;
	nodes_t asked, awaited;
	mono_t answered_at;
	json_t *answers[VIEW_SLOTS]; /* to "status"; NULL: none */
} survey;

static void answered(void *context, const json_t *answer, const struct err *)
{
	json_t **kept = context;

	json_decref(*kept);
	*kept = json_deep_copy(answer);
	survey.awaited &= ~node_bit((unsigned)(kept - survey.answers));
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
				 &survey.answers[n], &err))
			answered(&survey.answers[n], NULL, &err);
}

static int locks_judge(const struct clusterd *daemon, const struct cluster_conf *next,
		       unsigned node, struct err *err)
{
	const int keeps_disks = cluster_disks_same(daemon->conf, next);
	const char *setting = keeps_disks ? "GUARDED_DISK" : "CLUSTER_LOCK_LUN";
	const char *name = clusterd_name(daemon, node);
	const json_t *held = json_object_get(survey.answers[node], "locks");

	if (nodes_have(daemon->view->lost, node))
		return err_set(err, RC_STATE, "holdfast status tells how its end can be proven",
			       "%s: cannot change while %s is lost", setting, name);
	if (!json_is_array(held))
		return err_set(err, RC_STATE, "look at its lockd, or reboot it",
			       "%s: %s does not tell which locks it holds", setting, name);
	/* Its lockd could not restart, and so exclude nobody from the new data disks. */
	if (keeps_disks && member_is_true(survey.answers[node], "lock_disk_hangs"))
		return err_set(err, RC_STATE, "see holdfast status there; mend or replace it first",
			       "%s: cannot change while a lock disk hangs on %s", setting, name);
	for (size_t i = 0; i < json_array_size(held); i++) {
		const char *lock = json_string_value(json_array_get(held, i));

		if (lock && (!keeps_disks || !cluster_guards_same(daemon->conf, next, lock)))
			return err_set(err, RC_STATE,
				       "halt its package or end its \"holdfast lock run\" on all "
				       "nodes, and apply again",
				       "%s: cannot change while %s holds lock %.64s", setting, name,
				       lock);
	}
	return 0;
}

/* By its answer, does `node` hear `peer` on one of the channels that stay? */
static int hears(const struct clusterd *daemon, unsigned kept, unsigned node, unsigned peer)
{
	const json_t *it;
	size_t i;

	json_array_foreach (json_object_get(survey.answers[node], "nodes"), i, it) {
		for (unsigned c = 0; member_number(it, "node") == peer && c < daemon->channels;
		     c++) {
			const json_t *channel = json_array_get(json_object_get(it, "channels"), c);

			if ((kept >> c & 1) &&
			    member_is(channel, "name", clusterd_channel_name(daemon, c)) &&
			    (member_is(channel, "state", "up") ||
			     (member_is(channel, "state", "degraded") &&
			      member_is_true(it, "just_met"))))
				return 1;
		}
	}
	return 0;
}

static int channels_judge(const struct clusterd *daemon, unsigned kept, unsigned node,
			  struct err *err)
{
	FOR_EACH_NODE (n, daemon->view->members & ~node_bit(node)) {
		if (!hears(daemon, kept, node, n))
			return err_set(err, RC_STATE,
				       "see holdfast status there, and mend that network first",
				       "heartbeats cannot change: %s is not known to hear %s on a "
				       "channel that would stay",
				       clusterd_name(daemon, node), clusterd_name(daemon, n));
	}
	return 0;
}

static int life_judge(const struct clusterd *daemon, const struct cluster_conf *next, unsigned node,
		      struct err *err)
{
	const char *weakening = config_weakening(daemon->conf, next, node);

	if (!weakening || member_is_true(survey.answers[node], "quorate"))
		return 0;
	return err_set(err, RC_STATE, "see holdfast status, and try again",
		       "%s while %s does not answer as a member", weakening,
		       clusterd_name(daemon, node));
}

static int allows(struct clusterd *daemon, const struct cluster_conf *next, struct err *err)
{
	const int changes_disks = daemon->conf->disks_count &&
				  !(cluster_disks_same(daemon->conf, next) &&
				    cluster_guards_same(daemon->conf, next, NULL));
	const unsigned kept = config_channels_kept(daemon, next);
	/* config_io.c has the words for a change that keeps none. */
	const int changes_channels = kept && kept != (1U << daemon->channels) - 1;
	int weakens = 0;

	FOR_EACH_NODE (n, daemon->view->members)
		weakens |= config_weakening(daemon->conf, next, n) != NULL;
	if (!changes_disks && !changes_channels && !weakens)
		return 0;
	if (!survey.awaited &&
	    (survey.asked != daemon->view->members ||
	     mono_reached(clock_now(), mono_add_ms(survey.answered_at, FRESH_MS))))
		survey_begin(daemon);
	if (survey.awaited)
		return CLUSTERD_NOT_YET;
	survey.asked = 0;
	FOR_EACH_NODE (n, daemon->view->members | daemon->view->lost)
		if (changes_disks && locks_judge(daemon, next, n, err))
			return err->rc;
	FOR_EACH_NODE (n, daemon->view->members)
		if ((changes_channels && channels_judge(daemon, kept, n, err)) ||
		    life_judge(daemon, next, n, err))
			return err->rc;
	return 0;
}

const struct clusterd_part survey_part = { .allows = allows };
