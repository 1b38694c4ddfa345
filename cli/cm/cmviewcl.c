/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmviewcl.c - show the state of the cluster, its nodes and its packages.
 *
 * The facts and their judgement are those of `holdfast status` (cli/status/survey.h), in Serviceguard's words. The
 * subjects that only root can query, or that may wait for a disk, are left out: lockd, watchdogd and fence devices.
 */
#include <fnmatch.h>
#include <sys/param.h>

#include "cli/cluster/draft.h"
#include "cli/cm/commands.h"
#include "cli/cm/view_packages.h"
#include "failover/package_wire.h"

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

/* ---- the facts, in Serviceguard's words ---- */

static const char *node_state(const struct survey *survey, const char *name, const char **status)
{
	const json_t *seen = member_named(survey->cluster, "nodes", name);
	const json_t *own = json_object_get(survey->reports, name);
	const bool is_quorate = member_is_true(survey->cluster, "quorate");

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

static void interface_add(json_t *node, const json_t *own, const struct cluster_address *address,
			  bool is_heartbeat)
{
	const json_t *reported = nullptr, *it;
	const char *name, *status, *subnet;
	size_t i;

	json_array_foreach (json_object_get(own, "interfaces"), i, it) {
		if (member_is(it, "address", address->ip))
			reported = it;
	}
	name = reported ? member_text(reported, "name") : address->interface;
	status = reported ? member_text(reported, "state") : "unknown";
	subnet = member_text(reported, "subnet");
	json_array_append_new(
		json_object_get(node, "interface"),
		json_pack("{s:o, s:s, s:s, s:s, s:b}", "name",
			  name ? json_string(name)
			       : json_sprintf("lan%zu", member_count(node, "interface") + 1),
			  "status", status, "type", "primary", "ip_address", address->ip,
			  "heartbeat", is_heartbeat));
	if (subnet[0] && !member_named(node, "subnet", subnet))
		json_array_append_new(json_object_get(node, "subnet"),
				      json_pack("{s:s, s:s}", "name", subnet, "status", status));
}

static void interfaces_add(json_t *node, const struct survey *survey,
			   const struct cluster_conf *conf, const struct cluster_node *it)
{
	const json_t *own = json_object_get(survey->reports, it->name);
	const json_t *serial = survey_row(survey, "channel", "serial");

	for (unsigned c = 0; c < conf->heartbeats_count; c++)
		interface_add(node, own, &it->heartbeats[c], true);
	for (unsigned s = 0; s < it->stationary_count; s++)
		interface_add(node, own, &it->stationary[s], false);
	if (it->serial)
		json_array_append_new(json_object_get(node, "interface"),
				      json_pack("{s:s, s:s, s:b}", "name", it->serial, "status",
						!serial || member_is(serial, "state", "idle")
							? "unknown"
							: member_text(serial, "state"),
						"heartbeat", true));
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

static json_t *node_json(const struct survey *survey, const struct cluster_conf *conf, unsigned n)
{
	const char *name = conf->nodes[n].name;
	const char *status, *state = node_state(survey, name, &status);
	const json_t *own = json_object_get(survey->reports, name);
	json_t *node = json_pack(
		"{s:s, s:s, s:s, s:i, s:b, s:o, s:o, s:[], s:[]}", "name", name, "status", status,
		"state", state, "id", (int)n, "replica",
		member_is_true(member_named(survey->cluster, "nodes", name), "replica"),
		"cluster_lock", arbiters_json(own, 1), "quorum_server", arbiters_json(own, 0),
		"interface", "subnet");
	bool is_well;

	interfaces_add(node, survey, conf, &conf->nodes[n]);
	is_well = is_all_up(node) &&
		  member_is(survey_row(survey, "node", name), "state", "member") &&
		  member_is_true(survey->cluster, "quorate") &&
		  !survey_row_has_fault(survey_row(survey, "node", name)) &&
		  !survey_row_has_fault(survey_row(survey, "packaged", name));
	object_put_text(survey->out, node, "summary",
			is_well				  ? "ok"
			: member_is(node, "status", "up") ? "degraded"
							  : "critical");
	return node;
}

static json_t *cluster_json(const struct survey *survey, const struct cluster_conf *conf,
			    nodes_t shown)
{
	const json_t *seen = survey->cluster;
	const bool is_up = member_is_true(seen, "quorate");
	bool is_well = survey->level == SURVEY_OK, is_starting = false, is_unknown = false;
	json_t *nodes = json_array();
	const char *status;

	FOR_EACH_NODE (n, conf->node_set) {
		json_auto_t *node = node_json(survey, conf, n);

		is_well &= member_is(node, "summary", "ok");
		is_starting |= member_is(node, "state", "reforming");
		is_unknown |= member_is(node, "state", "unknown");
		if (nodes_have(shown, n))
			json_array_append(nodes, node);
	}
	status = is_starting ? "starting" : is_unknown ? "unknown" : "down";
	/* Serviceguard gives times in microseconds. */
	return json_pack("{s:s, s:s, s:s, s:I, s:s*, s:I, s:I, s:I, s:o}", "name",
			 member_text(seen, "cluster"), "status", is_up ? "up" : status, "summary",
			 !is_up || survey->level == SURVEY_DOWN ? "critical"
			 : is_well				? "ok"
								: "degraded",
			 "incarnation", member_number(seen, "epoch"), "coordinator",
			 is_up ? member_text(seen, "coordinator") : NULL, "member_timeout",
			 conf->member_ms * 1000LL, "auto_start_timeout",
			 conf->auto_start_ms * 1000LL, "network_polling_interval",
			 conf->polling_ms * 1000LL, "node", nodes);
}

/* ---- -f line ---- */

/* Scripts take each "name=" of a node, but for those of its interfaces and subnets, as the name of a node. */
static const char *name_key(const char *list)
{
	if (strcmp(list, "cluster_lock") == 0)
		return "lun";
	return strcmp(list, "quorum_server") == 0 ? "host" : "name";
}

/* `list` is the member of which the object is an item. */
static void lines_show(struct output *out, const char *prefix, const char *list, json_t *object)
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
		else if (strcmp(key, "name") == 0)
			output_line(out, STYLE_PLAIN, "%s%s=%s", prefix, name_key(list),
				    json_string_value(value));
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
			lines_show(out, inner, key, item);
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

/* Adds those of the survey's packages to `chosen` that -p names, or all. */
static int packages_choose(struct admin *admin, const struct survey *survey, json_t *chosen)
{
	const bool are_needed = given.packages_count ||
				(given.parts & PART_PACKAGE && given.parts != PART_ALL);
	const bool may_exist = member_is_true(survey->cluster, "packages") ||
			       (given.packages_count && packages_may_exist(survey->cluster));
	struct err why = survey->packages_err;

	if (may_exist && !member_is_true(survey->cluster, "quorate") &&
	    !member_count(survey->packages, "packages") && !why.rc)
		err_set(&why, RC_STATE, "see holdfast status", "no node with quorum answers");
	else if (survey->packages)
		why.rc = 0;
	if (why.rc && are_needed) {
		admin->err = why;
		return why.rc;
	}
	if (why.rc)
		cli_warn(admin->cli, "the packages are not known: %s", why.text);
	if (!given.packages_count)
		json_array_extend(chosen, json_object_get(survey->packages, "packages"));
	for (unsigned i = 0; i < given.packages_count; i++)
		if (json_array_append(chosen, (json_t *)member_named(survey->packages, "packages",
								     given.packages[i])))
			return ADMIN_FAIL(admin, RC_CONFIG, "see holdfast package list",
					  "there is no package %s", given.packages[i]);
	return 0;
}

static void packages_add(const struct survey *survey, const json_t *packages, json_t *cluster)
{
	const json_t *package;
	size_t i;

	json_array_foreach (packages, i, package) {
		json_auto_t *it = view_package(survey, package,
					       cm_given.is_verbose || survey->cli->json);
		bool is_chosen = !given.names_count;

		for (unsigned n = 0; n < given.names_count; n++)
			is_chosen |= view_is_on(it, given.names[n]);
		if (given.format == FORMAT_LINE && !survey->cli->json)
			view_nest_by_resource(it);
		if (is_chosen)
			json_array_append(member_made(cluster, "package", json_array), it);
	}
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
		lines_show(&admin->out, "", "", only ?: shown);
	else
		table_show(admin, shown);
	json_decref(shown);
	output_object(&admin->out, json_incref(cluster));
}

static int survey_show(struct admin *admin, struct survey *survey, const struct cluster_conf *conf,
		       nodes_t nodes)
{
	json_auto_t *packages = json_array(), *cluster = nullptr;

	survey_cluster(survey);
	if (!survey->cluster)
		return ADMIN_FAIL(admin, RC_UNREACHABLE, "see holdfast status",
				  "clusterd has stopped answering");
	if (packages_choose(admin, survey, packages))
		return admin->err.rc;
	/* The table has no column that depends on the findings about packages. */
	if (given.format == FORMAT_LINE || admin->cli->json)
		survey_packages(survey, packages);
	survey_links(survey);
	cluster = cluster_json(survey, conf, nodes);
	if (given.parts & PART_PACKAGE)
		packages_add(survey, packages, cluster);
	cluster_show(admin, cluster);
	return 0;
}

static int view(struct admin *admin)
{
	static struct cluster_file applied;
	struct survey survey;
	nodes_t chosen;
	int rc;

	if (draft_fetch(admin, &applied, cm_given.cluster) || admin_look(admin) ||
	    admin_choose(admin, given.names, given.names_count,
			 given.parts & PART_NODE || given.parts == PART_PACKAGE ? admin->nodes : 0,
			 &chosen))
		return admin->err.rc;
	survey_begin(&survey, admin->cli, &admin->out);
	rc = survey_show(admin, &survey, &applied.conf, chosen);
	json_decref(survey_end(&survey));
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
