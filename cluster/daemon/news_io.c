/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * news_io.c - says in words what the dispatcher has learned, and what has become of this node.
 */
#include <inttypes.h>

#include "cluster/daemon/clusterd.h"
#include "host/clock.h"

/* As told. */
static struct {
	struct view view;
	enum clusterd_state state;
	int is_quorate;
	enum channel_state channels[VIEW_SLOTS][CHANNELS_MAX];
	nodes_t held_back; /* of these, bad news of a channel was not told */
} told;

static void clause_add(const struct clusterd *daemon, char text[DAEMON_TEXT_BYTES],
		       const char *label, nodes_t nodes)
{
	size_t length = strlen(text);
	struct clusterd_list list;

	if (nodes)
		snprintf(text + length, DAEMON_TEXT_BYTES - length, "; %s: %s", label,
			 clusterd_list(daemon, nodes, &list));
}

static void view_tell(struct clusterd *daemon, const struct view *view)
{
	nodes_t before = told.view.epoch || view->epoch == 1 ? told.view.members : view->members;
	nodes_t joined = view->members & ~before,
		left = before & ~(view->members | view->lost | view->declared_off);
	char more[DAEMON_TEXT_BYTES] = "";
	struct clusterd_list list;

	told.view = *view;
	/* The view of the member's file is no news. */
	if (!daemon->node.serial && !view_core_is_coordinator(&daemon->node.views))
		return;
	clause_add(daemon, more, "joined", joined);
	clause_add(daemon, more, "left", left);
	clause_add(daemon, more, "lost", view->lost & ~view->members);
	clause_add(daemon, more, "back after it was lost", view->lost & view->members);
	clause_add(daemon, more, "declared off", view->declared_off);
	clause_add(daemon, more, "without a vote", view->members & ~view->replicas);
	clusterd_event(daemon, "view", view->lost || view->declared_off ? DAEMON_WARN : DAEMON_INFO,
		       json_pack("{s:s, s:o, s:o, s:o, s:o, s:o, s:o}", "coordinator",
				 clusterd_name(daemon, view->coordinator), "members",
				 clusterd_names(daemon, view->members), "replicas",
				 clusterd_names(daemon, view->replicas), "lost",
				 clusterd_names(daemon, view->lost), "joined",
				 clusterd_names(daemon, joined), "left",
				 clusterd_names(daemon, left), "declared_off",
				 clusterd_names(daemon, view->declared_off)),
		       "view %" PRIu64 " has %s%s", view->epoch,
		       clusterd_list(daemon, view->members, &list), more);
}

static void channel_tell(struct clusterd *daemon, unsigned node, unsigned number,
			 enum channel_state state)
{
	const char *name = clusterd_name(daemon, node),
		   *channel = clusterd_channel_name(daemon, number);
	mono_t answered_at = daemon->node.channels[node].channels[number].answered_at;
	int matters = state != CHANNEL_UP && nodes_have(daemon->view->members, node);
	json_t *fields;

	/* Every channel passes through "degraded" on its way up. */
	if (state == told.channels[node][number] ||
	    (state == CHANNEL_DEGRADED && told.channels[node][number] == CHANNEL_DOWN))
		return;
	/* The channels to a new incarnation begin as down. A restart is to alarm nobody. */
	if (state != CHANNEL_UP && mono_diff_ms(daemon->node.channels[node].first_heard_at,
						clock_now()) < daemon->conf->member_ms) {
		told.held_back |= node_bit(node);
		return;
	}
	told.channels[node][number] = state;
	fields = json_pack("{s:s, s:s, s:s}", "node", name, "channel", channel, "state",
			   clusterd_channel_word(state));
	if (state == CHANNEL_DOWN)
		json_object_set_new(fields, "silent_ms",
				    json_integer(mono_diff_ms(answered_at, clock_now())));
	clusterd_event(daemon, "channel", matters ? DAEMON_WARN : DAEMON_INFO, fields,
		       "%s to %s is %s", channel, name, clusterd_channel_word(state));
}

static void tick(struct clusterd *daemon, mono_t)
{
	const nodes_t nodes = daemon->state == CLUSTERD_HALTED ? 0 : told.held_back;

	told.held_back = 0;
	FOR_EACH_NODE (n, nodes)
		for (unsigned c = 0; daemon->node.channels[n].incarnation && c < daemon->channels;
		     c++)
			channel_tell(daemon, n, c, daemon->node.channels[n].channels[c].state);
}

static void arbiter_tell(struct clusterd *daemon, const struct arbiter_action *action)
{
	static const char *const words[][2] = {
		[ARBITER_WORKS] = { "up", "answers" },
		[ARBITER_FAILS] = { "down", "does not answer, so it cannot break a tie" },
		[ARBITER_RETIRED] = { "retired", "is retired, and may be removed" },
		[ARBITER_ABANDONED] = { "abandoned", "is no longer used, but could not be reached "
						     "to retire it" },
	};
	struct clusterd_arbiter *arbiter = clusterd_arbiter_of(daemon, action->identity);
	int fails = action->kind == ARBITER_FAILS;

	/* Until an arbiter has told its identity, its part alone knows how it is. */
	if (!arbiter)
		return;
	if (fails && action->has_other_history)
		err_set(&arbiter->why, RC_STATE,
			"make sure that no second cluster runs, then format it anew",
			"it has a higher epoch, from a diverged cluster history; see RETURNING in "
			"holdfast-cluster(8)");
	arbiter->health = fails ? ARBITER_BAD : ARBITER_GOOD;
	clusterd_event(
		daemon, "arbiter", fails ? DAEMON_FAULT : DAEMON_INFO,
		json_pack("{s:s, s:s}", "arbiter", arbiter->name, "state", words[action->kind][0]),
		"arbiter %s %s%s%s", arbiter->name, words[action->kind][1],
		fails && arbiter->why.rc ? ": " : "",
		fails && arbiter->why.rc ? arbiter->why.text : "");
}

static void store_tell(struct clusterd *daemon, const struct dispatch_news *it)
{
	char path[PATH_MAX];
	struct err err;

	cluster_file_path(path, CLUSTER_FILE_MEMBER);
	if (it->kind == DISPATCH_DIVERGED)
		err_set(&err, RC_STATE,
			"halt the node whose changes are to be discarded, and remove this file "
			"there",
			"%s: the cluster history of %s has diverged, after an override or a create",
			path, clusterd_name(daemon, it->peer));
	else if (it->kind == DISPATCH_UNSAVED)
		err_set(&err, RC_STATE,
			"free some space, then check whether the request took effect",
			"%s: the operator's request was not saved in time", path);
	else
		err_set(&err, RC_STATE, "this node joins with a new member file", "%s: is %s", path,
			it->kind == DISPATCH_TORN
				? "damaged"
				: "older than the version that other nodes have seen");
	clusterd_alarm(daemon, it->kind == DISPATCH_DIVERGED ? "diverged" : "store", &err);
}

static void news(struct clusterd *daemon, const struct dispatch_news *it)
{
	struct clusterd_list list;

	if (it->kind == DISPATCH_VIEW)
		view_tell(daemon, it->view);
	else if (it->kind == DISPATCH_CHANNEL)
		channel_tell(daemon, it->channel.node, it->channel.number, it->channel.state);
	else if (it->kind == DISPATCH_ARBITER)
		arbiter_tell(daemon, it->arbiter);
	else if (it->kind == DISPATCH_WAITING && it->awaited)
		clusterd_event(
			daemon, "waiting", DAEMON_INFO,
			json_pack("{s:o}", "waiting_for", clusterd_names(daemon, it->awaited)),
			"%s waits for %s", clusterd_name(daemon, daemon->self),
			clusterd_list(daemon, it->awaited, &list));
	else if (it->kind >= DISPATCH_TORN)
		store_tell(daemon, it);
}

static void changed(struct clusterd *daemon)
{
	static const char *const sentences[] = {
		[CLUSTERD_HALTED] = "is halted",
		[CLUSTERD_JOINING] = "looks for its cluster",
		[CLUSTERD_MEMBER] = "is a member",
		[CLUSTERD_STOPPING] = "is stopping all its packages and locks",
		[CLUSTERD_LEAVING] = "has stopped everything, and leaves the cluster",
	};
	const char *name = clusterd_name(daemon, daemon->self);
	int is_quorate = daemon->lease.is_held;

	if (told.state != daemon->state)
		clusterd_event(daemon, "node", DAEMON_INFO,
			       json_pack("{s:s}", "state", clusterd_state_word(daemon->state)),
			       "%s %s", name, sentences[daemon->state]);
	if (told.is_quorate != is_quorate) {
		int is_loss = !is_quorate &&
			      !(daemon->lease.stop && strcmp(daemon->lease.stop, "halt") == 0);

		clusterd_event(daemon, "quorum", is_loss ? DAEMON_FAULT : DAEMON_INFO,
			       json_pack("{s:b}", "quorate", is_quorate), "%s %s", name,
			       is_quorate ? "has quorum"
			       : is_loss  ? "has lost its quorum"
					  : "gives up its quorum, because it is halting");
	}
	told.state = daemon->state;
	told.is_quorate = is_quorate;
}

const struct clusterd_part news_part = { .tick = tick, .news = news, .changed = changed };
