/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmviewcl.c - show the state of the cluster, its nodes and its packages.
 */
#include <fnmatch.h>
#include <sys/param.h>

#include "cli/cluster/draft.h"
#include "cli/cm/commands.h"
#include "cli/cm/view_packages.h"
#include "cluster/client/clusterd_client_io.h"
#include "failover/package_wire.h"

enum { ANSWER_MS = 20000 };
enum { FORMAT_TABLE, FORMAT_LINE, FORMAT_JSON };
enum { PART_CLUSTER = 1, PART_NODE = 2, PART_PACKAGE = 4, PART_ALL = 7, LIMITS_MAX = 8 };

static struct {
	unsigned format, parts, only_config, limits_count, names_count, packages_count;
	const char *limits[LIMITS_MAX], *names[CLUSTER_NODES_MAX], *packages[PACKAGES_MAX];
} given;

static const struct option_row options[] = {
	{ .rows = cm_verbose_options },
	{ "format", 'f', "FORMAT", "table, line or json", .choice = &given.format,
	  .words = "table|line|json" },
	{ "limit", 'l', "PART", "all, cluster, node, package or group; it may be repeated",
	  .list = given.limits, .count = &given.limits_count, .most = LIMITS_MAX,
	  .words = "all|cluster|node|package|group" },
	{ "select", 's', "KIND", "all, or config: lines without status",
	  .choice = &given.only_config, .words = "all|config" },
	{ "node", 'n', "NODE", "only these", .list = given.names, .count = &given.names_count,
	  .most = CLUSTER_NODES_MAX },
	{ "package", 'p', "PACKAGE", "only these", .list = given.packages,
	  .count = &given.packages_count, .most = PACKAGES_MAX },
	{ .rows = cm_cluster_options },
	{ .rows = options_output },
	{ 0 },
};

struct survey {
	struct admin *admin; /* its status is that of a node with quorum, if there is one */
	struct cluster_file applied;
	json_t *own[VIEW_SLOTS]; /* what each node says of itself; NULL: it is silent */
};

/* ---- the facts, in Serviceguard's words ---- */

static void nodes_ask(struct survey *survey)
{
	struct admin *admin = survey->admin;
	json_t *answers = clusterd_ask_all(admin->status, "status", ANSWER_MS);

	FOR_EACH_NODE (n, admin->nodes) {
		survey->own[n] = json_incref(json_object_get(answers, admin->names[n]));
		if (member_is_true(admin->status, "quorate") ||
		    !member_is_true(survey->own[n], "quorate"))
			continue;
		json_decref(admin->status);
		admin->status = json_incref(survey->own[n]);
	}
	json_decref(answers);
}

static const char *node_state(const struct survey *survey, unsigned n, const char **status)
{
	const json_t *seen = admin_node(survey->admin, n), *own = survey->own[n];
	int is_quorate = member_is_true(survey->admin->status, "quorate");

	*status = "up";
	if (is_quorate && member_is(seen, "state", "member"))
		return member_is_true(seen, "paused") ? "paused" : "running";
	if (member_is(own, "state", "leaving") || member_is(own, "state", "stopping"))
		return "halting";
	if (own && !member_is(own, "state", "halted"))
		return "reforming";
	*status = own || is_quorate ? "down" : "unknown";
	if (!is_quorate)
		return own ? "halted" : "unknown";
	return member_is(seen, "state", "lost") ||
			       (!own && json_is_object(json_object_get(seen, "proof")))
		       ? "failed"
		       : "halted";
}

/* The best that the node hears of any peer on a channel. Alone it cannot tell. */
static const char *channel_status(const json_t *own, unsigned channel)
{
	const char *status = json_array_size(json_object_get(own, "members")) > 1 &&
					     member_is_true(own, "quorate")
				     ? "down"
				     : "unknown";
	json_t *peer;
	size_t i;

	json_array_foreach (json_object_get(own, "nodes"), i, peer) {
		const json_t *it = json_array_get(json_object_get(peer, "channels"), channel);

		if (member_is(it, "state", "up") ||
		    (member_is(it, "state", "degraded") && member_is_true(peer, "just_met")))
			return "up";
		if (member_is(it, "state", "degraded"))
			status = "degraded";
	}
	return status;
}

static json_t *interface_json(const json_t *own, const struct cluster_address *address,
			      unsigned channel)
{
	const char *name = address->interface, *status = channel_status(own, channel);
	json_t *it;
	size_t i;

	json_array_foreach (json_object_get(own, "interfaces"), i, it) {
		if (!member_is(it, "address", address->ip ?: ""))
			continue;
		if (!name && member_text(it, "name")[0])
			name = member_text(it, "name");
		if (strcmp(status, "unknown") == 0)
			status = member_text(it, "state");
	}
	return json_pack("{s:o, s:s, s:s*, s:b}", "name",
			 name ? json_string(name) : json_sprintf("lan%u", channel + 1), "status",
			 status, "ip_address", address->ip, "heartbeat", 1);
}

static json_t *interfaces_json(const struct survey *survey, unsigned n)
{
	const struct cluster_conf *conf = &survey->applied.conf;
	const struct cluster_node *node = &conf->nodes[n];
	json_t *all = json_array();

	for (unsigned c = 0; c < conf->heartbeats_count; c++)
		json_array_append_new(all, interface_json(survey->own[n], &node->heartbeats[c], c));
	if (node->serial)
		json_array_append_new(
			all, json_pack("{s:s, s:s, s:b}", "name", node->serial, "status",
				       channel_status(survey->own[n], conf->heartbeats_count),
				       "heartbeat", 1));
	return all;
}

static json_t *arbiters_json(const json_t *own, int of_disks)
{
	json_t *all = json_array(), *it;
	size_t i;

	json_array_foreach (json_object_get(own, "arbiters"), i, it) {
		if (member_is(it, "kind", "disk") == of_disks)
			json_array_append_new(all, json_pack("{s:s, s:s}", "name",
							     member_text(it, "name"), "status",
							     member_text(it, "state")));
	}
	return all;
}

static json_t *node_json(const struct survey *survey, unsigned n)
{
	const char *status, *state = node_state(survey, n, &status);

	return json_pack("{s:s, s:s, s:s, s:i, s:b, s:o, s:o, s:o}", "name",
			 survey->admin->names[n], "status", status, "state", state, "id", (int)n,
			 "replica", member_is_true(admin_node(survey->admin, n), "replica"),
			 "cluster_lock", arbiters_json(survey->own[n], 1), "quorum_server",
			 arbiters_json(survey->own[n], 0), "interface", interfaces_json(survey, n));
}

static int is_all_up(json_t *object)
{
	int is_up = member_is(object, "status", "up");
	const char *key;
	json_t *list;

	json_object_foreach (object, key, list) {
		for (size_t i = 0; i < json_array_size(list); i++)
			is_up &= is_all_up(json_array_get(list, i));
	}
	return is_up;
}

/* *is_unsure: there is no quorum, and some node is unknown. */
static json_t *cluster_json(const struct survey *survey, nodes_t shown, int *is_unsure)
{
	const json_t *seen = survey->admin->status;
	int is_up = member_is_true(seen, "quorate"), is_well = 1, is_starting = 0, is_unknown = 0;
	json_t *nodes = json_array();
	const char *status;

	FOR_EACH_NODE (n, survey->admin->nodes) {
		json_t *node = node_json(survey, n);
		const int is_whole = is_all_up(node) && member_is_true(node, "replica");

		json_object_set_new(node, "summary",
				    json_string(is_whole			  ? "ok"
						: member_is(node, "status", "up") ? "degraded"
										  : "critical"));
		is_well &= is_whole;
		is_starting |= member_is(node, "state", "reforming");
		is_unknown |= member_is(node, "state", "unknown");
		if (nodes_have(shown, n))
			json_array_append(nodes, node);
		json_decref(node);
	}
	*is_unsure = !is_up && is_unknown;
	status = is_starting ? "starting" : is_unknown ? "unknown" : "down";
	return json_pack("{s:s, s:s, s:s, s:I, s:s*, s:o}", "name", member_text(seen, "cluster"),
			 "status", is_up ? "up" : status, "summary",
			 !is_up	   ? "critical"
			 : is_well ? "ok"
				   : "degraded",
			 "incarnation", member_number(seen, "epoch"), "coordinator",
			 is_up ? member_text(seen, "coordinator") : NULL, "node", nodes);
}

/* ---- -f line ---- */

static void lines_show(struct output *out, const char *prefix, json_t *object)
{
	static const char of_status[] =
		"@(status|state|summary|incarnation|coordinator|replica|owner|autorun|"
		"available|switching|restart_count|satisfied|highly_available|last_halt_failed)";
	json_t *value, *item;
	const char *key;
	char inner[1024];
	size_t i;

	json_object_foreach (object, key, value) {
		if (given.only_config && fnmatch(of_status, key, FNM_EXTMATCH) == 0)
			continue;
		if (strcmp(key, "ip_address") == 0 && json_is_string(value))
			output_line(out, STYLE_PLAIN, "%s%s:%s|name=%s", prefix, key,
				    json_string_value(value), json_string_value(value));
		else if (json_is_integer(value))
			output_line(out, STYLE_PLAIN, "%s%s=%lld", prefix, key,
				    json_integer_value(value));
		else if (!json_is_array(value))
			output_line(out, STYLE_PLAIN, "%s%s=%s", prefix, key,
				    json_string_value(value)
					    ?: json_is_true(value) ? "true"
								   : "false");
		if (!cm_given.is_verbose && strcmp(key, "package") != 0 &&
		    (strcmp(key, "node") != 0 || json_object_get(object, "owner")))
			continue;
		json_array_foreach (value, i, item) {
			snprintf(inner, sizeof inner, "%s%s:%s|", prefix, key,
				 member_text(item, "name"));
			lines_show(out, inner, item);
		}
	}
}

/* ---- -f table; its columns are Serviceguard's, and wider only for a name that does not fit ---- */

static int name_width = 14; /* of the cluster and its nodes */

static void row_show(struct output *out, int indent, const char *a, const char *b, const char *c)
{
	output_line(out, STYLE_PLAIN, "%*s%-*s %-12s %s", indent, "", indent > 2 ? 12 : name_width,
		    a, b, c);
}

static void heading_show(struct output *out, const char *title, const char *first, const char *last)
{
	output_line(out, STYLE_PLAIN, "%s", "");
	if (title)
		output_line(out, STYLE_PLAIN, "    %s:", title);
	row_show(out, title ? 4 : 2, first, "STATUS", last);
}

static void details_show(struct output *out, const json_t *node)
{
	json_t *it;
	size_t i;

	json_array_foreach (json_object_get(node, "cluster_lock"), i, it) {
		if (i == 0)
			heading_show(out, "Cluster_Lock_LUN", "DEVICE", "");
		row_show(out, 4, member_text(it, "name"), member_text(it, "status"), "");
	}
	json_array_foreach (json_object_get(node, "quorum_server"), i, it) {
		if (i == 0)
			heading_show(out, "Quorum_Server_Status", "NAME", "STATE");
		row_show(out, 4, member_text(it, "name"), member_text(it, "status"),
			 member_is(it, "status", "up") ? "running" : "unknown");
	}
	heading_show(out, "Network_Parameters", "INTERFACE", "NAME");
	json_array_foreach (json_object_get(node, "interface"), i, it) {
		row_show(out, 4, json_object_get(it, "ip_address") ? "PRIMARY" : "SERIAL",
			 member_text(it, "status"), member_text(it, "name"));
	}
}

static void table_show(struct admin *admin, const json_t *cluster)
{
	const json_t *packages = json_object_get(cluster, "package");
	struct output *out = &admin->out;
	int needs_heading = 1, rows = 0;
	json_t *node;
	size_t i;

	name_width = view_names_width(json_object_get(cluster, "node"),
				      MAX(name_width, (int)strlen(member_text(cluster, "name"))));
	view_widths_fit(packages);
	if (json_object_get(cluster, "name")) {
		output_line(out, STYLE_PLAIN, "%s", "");
		row_show(out, 0, "CLUSTER", "STATUS", "");
		row_show(out, 0, member_text(cluster, "name"), member_text(cluster, "status"), "");
	}
	json_array_foreach (json_object_get(cluster, "node"), i, node) {
		if (needs_heading || cm_given.is_verbose)
			heading_show(out, NULL, "NODE", "STATE");
		row_show(out, 2, member_text(node, "name"), member_text(node, "status"),
			 member_text(node, "state"));
		if (cm_given.is_verbose)
			details_show(out, node);
		needs_heading = view_owned_show(out, packages, member_text(node, "name"), 0);
	}
	if (!member_count(cluster, "node"))
		FOR_EACH_NODE (n, admin->nodes)
			rows = view_owned_show(out, packages, admin->names[n], rows);
	view_others_show(out, packages);
}

/* ---- what was asked for ---- */

static int packages_add(struct admin *admin, json_t *cluster, int is_unsure)
{
	const int are_shown = (given.parts & PART_PACKAGE) != 0;
	json_t *survey = packages_named(admin, given.packages, given.packages_count), *all, *it;
	int is_well = survey && !member_count(survey, "absent");
	size_t i;

	if (!survey && (given.packages_count || (are_shown && given.parts != PART_ALL)))
		return admin->err.rc;
	if (!survey)
		cli_warn(admin->cli, "the packages are not known: %s", admin->err.text);
	packages_update(admin->status, survey);
	/* The table has no column that depends on them. */
	if (given.format == FORMAT_LINE || admin->cli->json)
		packages_scripts_add(admin->status, survey);
	all = view_packages(admin, survey, are_shown && (cm_given.is_verbose || admin->cli->json));
	json_array_foreach (all, i, it) {
		int is_chosen = !given.names_count;

		/* S1: the silent nodes may be a cluster, and run it. */
		if (is_unsure && member_is(it, "state", "halted"))
			json_object_update_new(it, json_pack("{s:s, s:s}", "status", "unknown",
							     "state", "unknown"));
		is_well &= !member_is(it, "state", "failed") && !member_is(it, "state", "blocked");
		for (unsigned n = 0; n < given.names_count; n++)
			is_chosen |= view_is_on(it, given.names[n]);
		if (given.format == FORMAT_LINE && !admin->cli->json)
			view_nest_by_resource(it);
		if (is_chosen && are_shown)
			json_array_append(member_made(cluster, "package", json_array), it);
	}
	if (!is_well && member_is(cluster, "summary", "ok"))
		object_put_text(&admin->out, cluster, "summary", "degraded");
	json_decref(all);
	json_decref(survey);
	return 0;
}

static void cluster_show(struct admin *admin, json_t *cluster)
{
	json_t *nodes = json_object_get(cluster, "node"),
	       *packages = json_object_get(cluster, "package");
	json_t *shown, *only = NULL;

	if (given.packages_count || given.parts == PART_PACKAGE) {
		shown = json_pack("{s:O*}", "package", packages);
		only = given.packages_count == 1 ? json_array_get(packages, 0) : NULL;
	} else if (given.names_count || !(given.parts & PART_CLUSTER)) {
		shown = json_pack("{s:O, s:O*}", "node", nodes, "package", packages);
		only = given.names_count == 1 ? json_array_get(nodes, 0) : NULL;
	} else {
		shown = json_incref(cluster);
	}
	if (given.format == FORMAT_LINE)
		lines_show(&admin->out, "", only ?: shown);
	else
		table_show(admin, shown);
	json_decref(shown);
	output_object(&admin->out, json_incref(cluster));
}

static int view(struct admin *admin)
{
	struct survey survey = { .admin = admin };
	json_t *cluster;
	int rc = 0, is_unsure;
	nodes_t chosen;

	if (draft_fetch(admin, &survey.applied, cm_given.cluster) || admin_look(admin) ||
	    admin_choose(admin, given.names, given.names_count,
			 given.parts & PART_NODE || given.parts == PART_PACKAGE ? admin->nodes : 0,
			 &chosen))
		return admin->err.rc;
	nodes_ask(&survey);
	cluster = cluster_json(&survey, chosen, &is_unsure);
	if (given.packages_count || member_is_true(admin->status, "packages"))
		rc = packages_add(admin, cluster, is_unsure);
	if (rc == 0)
		cluster_show(admin, cluster);
	json_decref(cluster);
	FOR_EACH_NODE (n, admin->nodes)
		json_decref(survey.own[n]);
	return rc;
}

/* The parts that a word of -l stands for, or -1. */
static int parts_of(const char *word)
{
	static const struct {
		const char *word;
		int parts;
	} limits[] = {
		{ "all", PART_ALL },   { "cluster", PART_CLUSTER },
		{ "node", PART_NODE }, { "package", PART_PACKAGE },
		{ "group", 0 }, /* Holdfast has none of Serviceguard's groups */
	};

	for (size_t i = 0; i < sizeof limits / sizeof *limits; i++)
		if (strcmp(word, limits[i].word) == 0)
			return limits[i].parts;
	return -1;
}

static int run(struct cli *cli)
{
	given.parts = given.limits_count ? 0 : PART_ALL;
	for (unsigned i = 0; i < given.limits_count; i++) {
		const int parts = parts_of(given.limits[i]);

		if (parts < 0)
			return cli_usage(
				cli, "--limit %s: expected all, cluster, node, package or group",
				given.limits[i]);
		given.parts |= (unsigned)parts;
	}
	if (given.only_config && given.format != FORMAT_LINE)
		return cli_usage(cli, "-s config needs -f line");
	cli->json |= given.format == FORMAT_JSON;
	return admin_run(cli, view);
}

const struct command cmviewcl = {
	.name = "cmviewcl",
	.args = "",
	.summary = "show the state of the cluster, its nodes and its packages",
	.options = options,
	.run = run,
	CM_EXITS,
};
