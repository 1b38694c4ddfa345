/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * status_io.c - the op "status", and the words for nodes and channels; see clusterd.h.
 */
#include <inttypes.h>
#include <sys/statvfs.h>

#include "base/timing_cluster.h"
#include "cluster/channels/disk_channel_io.h"
#include "cluster/daemon/memory_io.h"
#include "cluster/daemon/node_io.h"
#include "cluster/daemon/proof_io.h"
#include "host/clock.h"

/* ---- words ---- */

const char *clusterd_name(const struct clusterd *daemon, unsigned node)
{
	const char *name = node <= CLUSTER_NODES_MAX ? daemon->conf->nodes[node].name : NULL;

	return name ? name : "?";
}

json_t *clusterd_names(const struct clusterd *daemon, nodes_t nodes)
{
	json_t *names = json_array();

	FOR_EACH_NODE (n, nodes)
		json_array_append_new(names, json_string(clusterd_name(daemon, n)));
	return names;
}

const char *clusterd_list(const struct clusterd *daemon, nodes_t nodes, struct clusterd_list *list)
{
	list->text[0] = '\0';
	FOR_EACH_NODE (n, nodes) {
		size_t length = strlen(list->text);
		const char *between = nodes_after(nodes, n) ? ", " : " and ";

		snprintf(list->text + length, sizeof list->text - length, "%s%s",
			 length ? between : "", clusterd_name(daemon, n));
	}
	return list->text;
}

const char *clusterd_channel_name(const struct clusterd *daemon, unsigned channel)
{
	static const char *const lans[CLUSTER_HEARTBEATS_MAX] = { "lan1", "lan2", "lan3", "lan4",
								  "lan5", "lan6", "lan7" };

	return channel < daemon->conf->heartbeats_count ? lans[channel] : "serial";
}

const char *clusterd_channel_word(enum channel_state state)
{
	static const char *const words[] = { "down", "degraded", "up" };

	return words[state];
}

const char *clusterd_state_word(enum clusterd_state state)
{
	static const char *const words[] = { "halted", "joining", "member", "stopping", "leaving" };

	return words[state];
}

/* ---- facts ---- */

struct clusterd_arbiter *clusterd_arbiter_of(struct clusterd *daemon, uint64_t identity)
{
	for (unsigned a = 0; a < daemon->arbiters_count; a++)
		if (daemon->arbiters[a].identity == identity)
			return &daemon->arbiters[a];
	return NULL;
}

int clusterd_coordinates(const struct clusterd *daemon)
{
	return daemon->node.views.is_quorate && !daemon->node.has_ended &&
	       view_core_is_coordinator(&daemon->node.views);
}

int clusterd_view_check(const struct clusterd *daemon, struct err *err)
{
	const nodes_t unknown = (daemon->view->members | daemon->view->lost) &
				~daemon->conf->node_set;

	if (!unknown)
		return 0;
	return err_set(err, RC_STATE,
		       "if it does not join, copy the newer file: ADDED NODES in "
		       "holdfast-cluster(8)",
		       "the cluster has gone on with node %u, which the configuration of %s lacks",
		       nodes_after(unknown, 0), clusterd_name(daemon, daemon->self));
}

static int was_paused_at(const struct clusterd *daemon, unsigned node, uint64_t index)
{
	const char *name = clusterd_name(daemon, node);
	struct log_entry entry;

	if (!log_get_until(daemon, KEY_PAUSED + node, index, &entry) || !entry.bytes ||
	    !entry.value[0])
		return 0;
	/* The number may have been a removed node's. An earlier version wrote no name. */
	return entry.bytes == 1 || (entry.bytes == 1 + strlen(name) &&
				    memcmp(entry.value + 1, name, strlen(name)) == 0);
}

/* The coordinator may have acknowledged a pause, and died before it told this node of the commit. */
int clusterd_is_paused(const struct clusterd *daemon, unsigned node)
{
	return daemon->memory->is_idle ||
	       was_paused_at(daemon, node, daemon->node.log.log.committed) ||
	       was_paused_at(daemon, node, UINT64_MAX);
}

/* This node, and those that answer; none while no incarnation runs. */
static nodes_t heard(const struct clusterd *daemon)
{
	nodes_t nodes = node_bit(daemon->self);
	struct err err;

	if (node_check(daemon, &err))
		return 0;
	FOR_EACH_NODE (n, daemon->node.peers)
		if (daemon->node.channels[n].best != CHANNEL_DOWN)
			nodes |= node_bit(n);
	return nodes;
}

nodes_t clusterd_newcomers(const struct clusterd *daemon)
{
	nodes_t nodes = 0;

	FOR_EACH_NODE (n, heard(daemon) & ~daemon->view->members)
		if (daemon->node.views.reports[n].state == NODE_JOINING)
			nodes |= node_bit(n);
	return nodes;
}

/* ---- the answer ---- */

static const char *peer_state(const struct clusterd *daemon, unsigned node, int is_heard)
{
	const struct report *report = &daemon->node.views.reports[node];
	const struct view *view = daemon->view;
	int is_member = nodes_have(view->members, node);

	if (is_heard && report->state == NODE_LEAVING)
		return is_member ? "leaving" : "down";
	if (!is_heard && !daemon->lease.is_held)
		return node == daemon->self ? "down" : "unknown";
	if (is_member && (!is_heard || report_answers_for(report, view->incarnations[node])))
		return "member";
	if (nodes_have(view->lost, node))
		return "lost";
	return is_heard ? "joining" : "down";
}

/* Does a new incarnation of this lost node, which has taken on no service, ask to be admitted? */
static bool is_rejoining(const struct clusterd *daemon, unsigned node, bool is_heard)
{
	const struct report *report = &daemon->node.views.reports[node];

	return is_heard && nodes_have(daemon->view->lost & ~daemon->view->members, node) &&
	       report->state == NODE_JOINING && !report->follows;
}

static json_t *node_json(const struct clusterd *daemon, unsigned node, int is_heard)
{
	const struct cluster_node *conf = &daemon->conf->nodes[node];
	uint32_t reset_ms = daemon->view->bounds.reset_ms;
	json_t *channels = json_array(), *status;

	for (unsigned c = 0; node != daemon->self && c < daemon->channels; c++)
		json_array_append_new(
			channels,
			json_pack("{s:s, s:s}", "name", clusterd_channel_name(daemon, c), "state",
				  clusterd_channel_word(
					  is_heard ? daemon->node.channels[node].channels[c].state
						   : CHANNEL_DOWN)));
	status = json_pack(
		"{s:i, s:s, s:i, s:b, s:b, s:s, s:b, s:b, s:o, s:o}", "node", (int)node, "name",
		conf->name, "votes", (int)conf->votes, "has_power", conf->has_power, "paused",
		clusterd_is_paused(daemon, node), "state", peer_state(daemon, node, is_heard),
		"replica", nodes_have(daemon->view->replicas, node), "slow",
		is_heard && daemon->node.views.reports[node].store.is_slow, "reset_ms",
		reset_ms && reset_ms != VIEW_UNBOUNDED ? json_integer(reset_ms) : json_null(),
		"channels", channels);
	json_object_set_new(status, "addresses", json_array());
	for (unsigned c = 0; c < daemon->conf->heartbeats_count; c++)
		json_array_append_new(json_object_get(status, "addresses"),
				      json_string(conf->heartbeats[c].ip));
	/* Every channel passes through "degraded" on its way up. */
	if (node != daemon->self && is_heard &&
	    mono_diff_ms(daemon->node.channels[node].first_heard_at, clock_now()) <
		    daemon->conf->member_ms)
		json_object_set_new(status, "just_met", json_true());
	if (is_rejoining(daemon, node, is_heard))
		json_object_set_new(status, "rejoining", json_true());
	proof_status(daemon, node, status);
	return status;
}

static json_t *arbiter_json(const struct clusterd *daemon, const struct clusterd_arbiter *arbiter)
{
	static const char *const kinds[] = { "disk", "server", "etcd" }, *const states[] = {
		"unknown", "up", "down"
	};
	enum arbiter_health health = arbiter->health;
	const int in_view = view_has_arbiter(&daemon->view->settings, arbiter->identity);

	if (!arbiter->identity && arbiter->why.rc)
		health = ARBITER_BAD;
	return json_pack("{s:s, s:s, s:s, s:b, s:o*}", "kind", kinds[arbiter->conf->kind], "name",
			 arbiter->name, "state", states[health], "in_view", in_view, "why",
			 health == ARBITER_BAD ? clusterd_why(&arbiter->why) : NULL);
}

/* All replicas answer. Are those that still have their stores too few, even with all arbiters? */
static int has_lost_stores(const struct clusterd *daemon)
{
	const struct view *view = daemon->view;
	nodes_t kept = 0;

	FOR_EACH_NODE (n, view->replicas)
		if (view_names_store(view, n, daemon->node.views.reports[n].store.version.identity))
			kept |= node_bit(n);
	return !view_is_quorum(view, kept, view_arbiters(&view->settings));
}

/* True if this node is still a member, and could form a view without the silent nodes. Then it
 * needs no override. */
static bool may_go_on(const struct clusterd *daemon, nodes_t silent)
{
	const struct view *view = daemon->view;
	unsigned arbiters = 0;

	for (unsigned a = 0; a < daemon->arbiters_count; a++)
		arbiters += daemon->arbiters[a].health != ARBITER_BAD &&
			    view_has_arbiter(&view->settings, daemon->arbiters[a].identity);
	return daemon->memory->member_since &&
	       view_is_quorum(view, view->replicas & ~silent, arbiters);
}

/* Why is there no quorum? Returns the nodes that are waited for. */
static nodes_t wait_explain(const struct clusterd *daemon, struct err *why)
{
	const char *name = clusterd_name(daemon, daemon->self);
	const struct view *view = daemon->view;
	nodes_t silent = daemon->conf->node_set & ~heard(daemon);
	nodes_t awaited = view->epoch ? daemon->node.awaited | (view->replicas & silent) : silent;
	const nodes_t lenders = view_core_better_logs(&daemon->node.views, daemon->self) & silent;
	struct clusterd_list list;

	if (node_check(daemon, why))
		return 0;
	if (daemon->state > CLUSTERD_MEMBER) {
		err_set(why, RC_STATE, NULL, "%s is %s", name, clusterd_state_word(daemon->state));
		return 0;
	}
	if (!daemon->node.views.is_quorate &&
	    (clusterd_view_check(daemon, why) || packet_outrun_check(daemon, why) ||
	     (!view->epoch && packet_strangers_check(daemon, why) < 0)))
		return awaited | lenders;
	if (daemon->node.views.is_quorate)
		err_set(why, RC_STATE, "see holdfast watchdog status",
			"%s cannot renew its watchdog", name);
	else if (!view->epoch)
		err_set(why, RC_STATE,
			"start the other nodes, or let them join; cmruncl forms a new cluster",
			"%s knows no view yet", name);
	else if (lenders)
		err_set(why, RC_STATE,
			"start or reconnect it; holdfast cluster override gives those entries up",
			"%s waits for %s, whose log has entries that its own lacks", name,
			clusterd_list(daemon, lenders, &list));
	else if (awaited & daemon->node.garbled)
		err_set(why, RC_STATE,
			"compare keys and versions; if that node is off: holdfast cluster override",
			"%s waits for %s, and cannot read the packets that come from there", name,
			clusterd_list(daemon, awaited & daemon->node.garbled, &list));
	else if (awaited & silent & disk_channel_writers(daemon))
		err_set(why, RC_STATE,
			"if it is halted, run cmrunnode there; else fix the network between them",
			"%s waits for %s, which writes to the lock disk and does not answer", name,
			clusterd_list(daemon, awaited & silent & disk_channel_writers(daemon),
				      &list));
	else if (awaited & silent && (awaited & daemon->node.on_disk || may_go_on(daemon, silent)))
		err_set(why, RC_STATE, "check whether that machine is still up",
			"%s waits for %s, which does not answer and may have died", name,
			clusterd_list(daemon, awaited & silent, &list));
	else if (awaited)
		err_set(why, RC_STATE,
			"start or reconnect them; if they are off: holdfast cluster override",
			"%s waits for %s, which may have gone on without it", name,
			clusterd_list(daemon, awaited, &list));
	else if (has_lost_stores(daemon))
		err_set(why, RC_STATE,
			"holdfast cluster override goes on with the best log that is left",
			"too many members of the last view have lost their files, or have old "
			"ones");
	else if (nodes_have(view->lost, daemon->self))
		err_set(why, RC_STATE, "see holdfast status on the coordinator",
			"%s was lost, and can rejoin only after it has been fenced", name);
	else if (node_cannot_save())
		err_set(why, RC_STATE, "free space in /var/lib/holdfast",
			"%s cannot save the log, and joins only when it has", name);
	else
		err_set(why, RC_STATE, NULL, "%s waits for a view that admits it", name);
	return awaited | lenders;
}

/* Why this node cannot save the log; nullptr: nothing is known against it. A save writes a whole
 * new file. A file system without a limit reports a total of 0. */
static json_t *unsaved_json(const struct clusterd *daemon)
{
	char directory[PATH_MAX];
	struct statvfs room;

	if (statvfs(cluster_file_path(directory, ""), &room) == 0 &&
	    ((room.f_blocks && room.f_bfree * room.f_frsize <= daemon->node.log.log.bytes) ||
	     (room.f_files && !room.f_ffree)))
		return json_sprintf("the file system of %s is full", directory);
	return node_cannot_save() ? json_sprintf("%s cannot be written, and may be full", directory)
				  : nullptr;
}

static json_t *timing_json(const struct cluster_conf *conf)
{
	static const char *const policies[] = { "stop", "freeze", "suicide" };

	return json_pack("{s:i, s:i, s:i, s:i, s:i, s:i, s:s}", "member_ms", (int)conf->member_ms,
			 "beat_ms", (int)timing_beat_ms(conf->member_ms), "lease_ms",
			 (int)timing_lease_ms(conf->member_ms), "stop_ms", (int)conf->stop_ms,
			 "drain_ms", (int)conf->drain_ms, "fence_ms", (int)conf->fence_ms, "policy",
			 policies[conf->policy]);
}

json_t *clusterd_status(struct clusterd *daemon)
{
	const struct cluster_conf *conf = daemon->conf;
	const struct view *view = daemon->view;
	json_t *nodes = json_array(), *arbiters = json_array(), *status;
	struct err why = { 0 }, outdated = { 0 }, stranger = { 0 }, held;
	nodes_t awaited = daemon->lease.is_held ? 0 : wait_explain(daemon, &why);

	FOR_EACH_NODE (n, conf->node_set)
		json_array_append_new(nodes, node_json(daemon, n, nodes_have(heard(daemon), n)));
	for (unsigned a = 0; a < conf->arbiters_count; a++)
		json_array_append_new(arbiters, arbiter_json(daemon, &daemon->arbiters[a]));
	status = json_pack("{s:s, s:s, s:i, s:s, s:s, s:b, s:o, s:o*}", "cluster", conf->name,
			   "name", clusterd_name(daemon, daemon->self), "node", (int)daemon->self,
			   "version", HOLDFAST_VERSION, "state", clusterd_state_word(daemon->state),
			   "quorate", daemon->lease.is_held, "waiting_for",
			   clusterd_names(daemon, awaited), "why", clusterd_why(&why));
	json_object_update_new(status, json_pack("{s:I, s:s?, s:o, s:o, s:o}", "epoch",
						 (json_int_t)view->epoch, "coordinator",
						 conf->nodes[view->coordinator].name, "members",
						 clusterd_names(daemon, view->members), "replicas",
						 clusterd_names(daemon, view->replicas), "lost",
						 clusterd_names(daemon, view->lost)));
	json_object_update_new(status,
			       json_pack("{s:o, s:i, s:b, s:o, s:o}", "timing", timing_json(conf),
					 "guards", (int)conf->guards_count, "ejected",
					 daemon->memory->is_ejected, "nodes", nodes, "arbiters",
					 arbiters));
	if (!view->epoch && node_has_formed(daemon))
		json_object_set_new(status, "formed", json_true());
	if (node_halt_check(daemon, &held))
		json_object_set_new(status, "held_back", json_true());
	if (node_left_alone())
		json_object_set_new(status, "left_alone", json_true());
	if (daemon->memory->has_halted_clean)
		json_object_set_new(status, "halted_clean", json_true());
	clusterd_view_check(daemon, &outdated);
	packet_strangers_check(daemon, &stranger);
	json_object_update_new(status,
			       json_pack("{s:o*, s:o*, s:o*}", "outdated", clusterd_why(&outdated),
					 "stranger", clusterd_why(&stranger), "unsaved",
					 unsaved_json(daemon)));
	FOR_EACH_PART (part, status)
		part->status(daemon, status);
	return status;
}

static void status_run(struct clusterd *daemon, struct rpc_call *call)
{
	rpc_call_ok(call, clusterd_status(daemon));
}

static const struct clusterd_op ops[] = {
	{ "status", status_run, ROLE_MONITOR, 0 },
	{ 0 },
};

const struct clusterd_part status_part = { .ops = ops };
