/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmviewconf.c - show the configuration in force, with its defaults and without secrets.
 */
#include <unistd.h>

#include "base/timing_cluster.h"
#include "cli/cluster/draft.h"
#include "cli/cm/commands.h"
#include "cli/package/packages.h"

static const char *path;

static const struct option_row options[] = {
	{ "output", 'o', "FILE", "write it there; default: stdout", .text = &path },
	{ .rows = options_output },
	{ 0 },
};

static json_t *node_json(const struct cluster_conf *conf, unsigned n)
{
	const struct cluster_node *node = &conf->nodes[n];
	json_t *heartbeats = json_array(), *stationary = json_array(), *disks = json_array();

	for (unsigned i = 0; i < conf->heartbeats_count; i++)
		json_array_append_new(heartbeats, json_string(node->heartbeats[i].ip));
	for (unsigned i = 0; i < node->stationary_count; i++)
		json_array_append_new(stationary, json_string(node->stationary[i].ip));
	for (unsigned i = 0; i < conf->disks_count; i++)
		json_array_append_new(disks, json_string(node->disks[i]));
	return json_pack("{s:s, s:i, s:i, s:o, s:o, s:s*, s:o, s:b}", "name", node->name, "id",
			 (int)n, "votes", (int)node->votes, "heartbeat_ip", heartbeats,
			 "stationary_ip", stationary, "serial_device", node->serial, "lock_lun",
			 disks, "has_fence_level", node->has_power);
}

static void list_add(json_t *object, const char *key, json_t *item)
{
	if (!json_object_get(object, key))
		json_object_set_new(object, key, json_array());
	json_array_append_new(json_object_get(object, key), item);
}

static void lists_add(json_t *all, const struct cluster_conf *conf)
{
	static const char *const roles[] = { "", "MONITOR", "PACKAGE_ADMIN", "FULL_ADMIN" };

	FOR_EACH_NODE (n, conf->node_set)
		list_add(all, "node", node_json(conf, n));
	for (const struct cluster_arbiter *it = conf->arbiters;
	     it < conf->arbiters + conf->arbiters_count; it++) {
		if (it->kind == CLUSTER_SERVER)
			list_add(all, "quorum_server",
				 json_pack("{s:s, s:s*, s:i}", "host", it->address, "alternate",
					   it->alternate, "port", (int)it->port));
		if (it->kind == CLUSTER_ETCD)
			list_add(all, "etcd",
				 json_pack("{s:s, s:s*}", "url", it->address, "user", it->user));
	}
	for (unsigned i = 0; i < conf->guards_count; i++)
		list_add(all, "guarded_disk",
			 json_pack("{s:s, s:s}", "lock", conf->guards[i].lock, "disk",
				   conf->guards[i].url));
	for (unsigned i = 0; i < conf->targets_count; i++)
		list_add(all, "polling_target",
			 json_pack("{s:s, s:s}", "subnet", conf->targets[i].subnet, "ip",
				   conf->targets[i].ip));
	for (const struct cluster_user *it = conf->users; it < conf->users + conf->users_count;
	     it++)
		list_add(all, "user",
			 json_pack("{s:s, s:s, s:s}", "name", it->name ?: "ANY_USER", "host",
				   it->host ?: "CLUSTER_MEMBER_NODE", "role", roles[it->role]));
}

static json_t *conf_json(const struct cluster_conf *conf)
{
	static const char *const policies[] = { "stop", "freeze", "suicide" };
	const struct {
		const char *key;
		uint32_t value;
	} numbers[] = {
		{ "port", conf->port },
		{ "member_timeout_ms", conf->member_ms },
		{ "heartbeat_interval_ms", timing_beat_ms(conf->member_ms) },
		{ "lease_ms", timing_lease_ms(conf->member_ms) },
		{ "auto_start_timeout_ms", conf->auto_start_ms },
		{ "stop_timeout_ms", conf->stop_ms },
		{ "io_drain_time_ms", conf->drain_ms },
		{ "watchdog_timeout_ms", conf->watchdog_ms },
		{ "network_polling_interval_ms", conf->polling_ms },
		{ "fence_timeout_ms", conf->fence_ms },
		{ "clock_drift_ppm", conf->drift_ppm },
	};
	json_t *all = json_pack(
		"{s:s, s:s, s:b, s:o, s:b, s:s*}", "name", conf->name, "no_quorum_policy",
		policies[conf->policy], "power_on_after_fence", conf->powers_on, "watchdog_proof",
		conf->watchdog_proves == TIME_PROOF_AUTO ? json_string("auto")
							 : json_boolean(conf->watchdog_proves),
		"guarded_disk_trust_id", conf->trusts_ids, "event_program", conf->event_program);

	for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
		json_object_set_new(all, numbers[i].key, json_integer(numbers[i].value));
	lists_add(all, conf);
	return all;
}

static void value_show(struct output *out, int indent, const char *key, json_t *value)
{
	const char *inner_key;
	json_t *inner;
	size_t i;

	if (json_is_array(value)) {
		json_array_foreach (value, i, inner) {
			value_show(out, indent, key, inner);
		}
	} else if (json_is_object(value)) {
		output_line(out, STYLE_HEADING, "%*s%s:", indent, "", key);
		json_object_foreach (value, inner_key, inner) {
			value_show(out, indent + 3, inner_key, inner);
		}
	} else if (json_is_integer(value)) {
		output_line(out, STYLE_PLAIN, "%*s%-*s %lld", indent, "", 32 - indent, key,
			    json_integer_value(value));
	} else {
		output_line(out, STYLE_PLAIN, "%*s%-*s %s", indent, "", 32 - indent, key,
			    json_string_value(value)
				    ?: json_is_true(value) ? "yes"
							   : "no");
	}
}

/* Packages are in the cluster's log, which only the daemons read. Scripts look for "package name:". */
static void packages_show(struct admin *admin, json_t *all)
{
	json_auto_t *survey = nullptr;
	json_t *it, *node;
	size_t i, k;

	if (admin_look(admin) == 0 && !packages_may_exist(admin->status))
		return;
	if (admin->status)
		survey = packages_survey(admin->status, nullptr, &admin->err);
	if (!survey)
		cli_warn(admin->cli, "the packages are not known: %s", admin->err.text);
	json_array_foreach (json_object_get(survey, "packages"), i, it) {
		json_t *nodes = json_array();
		json_auto_t *shown = json_pack(
			"{s:s, s:s, s:o}", "package name:", member_text(it, "name"),
			"package type:", member_text(it, "type"), "package node:", nodes);

		json_array_foreach (json_object_get(it, "nodes"), k, node) {
			if (!member_is_true(node, "unlisted"))
				json_array_append(nodes, json_object_get(node, "name"));
		}
		value_show(&admin->out, 3, "package", shown);
		list_add(all, "package",
			 json_pack("{s:s, s:s, s:O}", "name", member_text(it, "name"), "type",
				   member_text(it, "type"), "node", nodes));
	}
}

static int output_redirect(struct admin *admin)
{
	int fd = admin_create(admin, path, 1, 0644);

	if (fd < 0)
		return admin->err.rc;
	dup2(fd, STDOUT_FILENO);
	close(fd);
	output_init(&admin->out, admin->cli);
	return 0;
}

static int view(struct admin *admin)
{
	static struct cluster_file applied;
	json_t *all;

	if (draft_fetch(admin, &applied, NULL))
		return admin->err.rc;
	if (path && output_redirect(admin))
		return admin->err.rc;
	all = conf_json(&applied.conf);
	value_show(&admin->out, 0, "Cluster information", all);
	packages_show(admin, all);
	output_object(&admin->out, all);
	return 0;
}

static int run(struct cli *cli)
{
	return admin_run(cli, view);
}

const struct command cmviewconf = {
	.name = "cmviewconf",
	.args = "",
	.summary = "show the configuration in force, with its defaults and without secrets",
	.options = options,
	.run = run,
	CM_EXITS,
};
