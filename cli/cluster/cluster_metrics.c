/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cluster_metrics.c - `holdfast cluster metrics`: the status of this node's clusterd as OpenMetrics text.
 *
 * Each family is a row of a table, with the path to its values in the status.
 */
#include <stdio.h>

#include "cli/cluster/cmd_cluster.h"
#include "cli/package/packages.h"
#include "cluster/client/clusterd_client_io.h"
#include "host/json.h"

enum { ANSWER_MS = 5000, LABELS_MAX = 4, WORD_BYTES = 32 };

struct family {
	const char *
		name; /* with "_total" a counter, else a gauge; "_seconds" come from milliseconds */
	/* Members, with "/" between. "*LABEL" is each item of an array or an object, whose name becomes that label. */
	const char *path;
	const char *help;
	const char *states; /* of a text, with "/" between: each gets a sample, which is 1 or 0 */
};

static const struct family families[] = {
	{ "state", "state", "The state of this node.", "halted/joining/member/stopping/leaving" },
	{ "quorate", "quorate", "This node has a lease, and may start things.", NULL },
	{ "epoch", "epoch", "The number of the newest view.", NULL },
	{ "members", "members", "Nodes in the view.", NULL },
	{ "lost_nodes", "lost", "Nodes whose end is not proven, or that a request may still fence.",
	  NULL },
	{ "ejected", "ejected", "This node stays out until it has rebooted.", NULL },
	{ "config_in_force", "config/in_force", "The view has this node's configuration.", NULL },
	{ "lease_left_seconds", "lease/left_ms", "Until the lease ends.", NULL },
	{ "lease_dependants", "lease/dependants", "Programs that rest on the lease.", NULL },
	{ "watchdog_state", "watchdog/state", "What clusterd does with the watchdog.",
	  "off/idle/renewed/refused" },
	{ "node_state", "nodes/*node/state", "Each node, as this one sees it.",
	  "member/joining/leaving/lost/down/unknown" },
	{ "node_votes", "nodes/*node/votes", "Its votes, as configured.", NULL },
	{ "node_replica", "nodes/*node/replica", "Its votes count.", NULL },
	{ "node_slow", "nodes/*node/slow", "Its own disk is slow or full.", NULL },
	{ "node_paused", "nodes/*node/paused", "It takes nothing new.", NULL },
	{ "fence_failures", "nodes/*node/fencing/*means/failures",
	  "Failed attempts against a lost node; on the coordinator.", NULL },
	{ "channel_state", "nodes/*node/channels/*channel/state", "From here to that node.",
	  "up/degraded/down" },
	{ "interface_state", "interfaces/*address/state", "Each address of this node.",
	  "up/down/unknown" },
	{ "arbiter_state", "arbiters/*arbiter/state", "From here to that arbiter.",
	  "up/down/unknown" },
	{ "arbiter_in_view", "arbiters/*arbiter/in_view", "Its store is that of the view.", NULL },
	{ "sent_packets_total", "packets/*channel/sent", "Packets sent.", NULL },
	{ "sent_bytes_total", "packets/*channel/sent_bytes", "Their bytes.", NULL },
	{ "unsent_packets_total", "packets/*channel/unsent", "Packets that could not be sent.",
	  NULL },
	{ "received_packets_total", "packets/*channel/received/*fate",
	  "Packets that came, by what became of them.", NULL },
	{ "events_total", "events/counts/*kind", "Events of this node.", NULL },
	{ "events_unsent", "events/unsent", "Events that are not in the log yet.", NULL },
	{ "event_log_dropped_total", "events/log_dropped", "Events that the log has missed.",
	  NULL },
	{ "event_file_dropped_total", "events/file_dropped", "Lines that the file has missed.",
	  NULL },
	{ "event_program_dropped_total", "events/program_dropped",
	  "Events that EVENT_PROGRAM has missed.", NULL },
	{ "event_program_failures_total", "events/program_failures", "Its runs that have failed.",
	  NULL },
};

/* Their paths begin in the answer to "packages". */
static const struct family package_families[] = {
	{ "packaged_absent", "absent", "Members whose packaged does not run.", NULL },
	{ "package_status", "packages/*package/status", "Each package.",
	  "up/down/starting/halting/unknown" },
	{ "package_trouble", "packages/*package/state", "It needs an operator, or a proof.",
	  "failed/blocked/detached/lost" },
	{ "package_copies", "packages/*package/on", "Nodes that have it.", NULL },
	{ "package_auto_run", "packages/*package/auto_run", "It starts and moves by itself.",
	  NULL },
	{ "package_maintenance", "packages/*package/maintenance", "It is in maintenance.", NULL },
	{ "package_node_state", "packages/*package/nodes/*node/state", "Where it runs.",
	  "running/promoted" },
	{ "package_node_switching", "packages/*package/nodes/*node/switching",
	  "It may start there.", NULL },
	{ "package_node_failures", "packages/*package/nodes/*node/failures",
	  "Its failures that count there.", NULL },
};

struct labels {
	size_t count;
	const char *names[LABELS_MAX], *values[LABELS_MAX];
};

static struct labels labels_with(const struct labels *labels, const char *name, const char *value)
{
	struct labels more = *labels;

	more.names[more.count] = name;
	more.values[more.count++] = value;
	return more;
}

/* Take the first word of a path. Returns the rest. */
static const char *word_take(const char *path, char word[WORD_BYTES])
{
	const size_t length = strcspn(path, "/");

	snprintf(word, WORD_BYTES, "%.*s", (int)length, path);
	return path + length + (path[length] == '/');
}

static void sample_print(const char *name, const struct labels *labels, json_int_t value)
{
	printf("holdfast_%s", name);
	for (size_t i = 0; i < labels->count; i++) {
		printf("%c%s=\"", i ? ',' : '{', labels->names[i]);
		for (const char *at = labels->values[i]; *at; at++)
			printf("%s%c", strchr("\\\"\n", *at) ? "\\" : "", *at == '\n' ? 'n' : *at);
		fputs(i + 1 == labels->count ? "\"}" : "\"", stdout);
	}
	if (strstr(name, "_seconds"))
		printf(" %.3f\n", (double)value / 1e3);
	else
		printf(" %lld\n", value);
}

static void value_print(const struct family *family, const struct labels *labels,
			const json_t *value)
{
	char word[WORD_BYTES];
	const struct labels more = labels_with(labels, "state", word);

	if (json_is_array(value))
		sample_print(family->name, labels, (json_int_t)json_array_size(value));
	else if (json_is_integer(value) || json_is_boolean(value))
		sample_print(family->name, labels,
			     json_is_true(value) ? 1 : json_integer_value(value));
	for (const char *rest = family->states; json_is_string(value) && rest && rest[0];) {
		rest = word_take(rest, word);
		sample_print(family->name, &more, strcmp(json_string_value(value), word) == 0);
	}
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as a path of the table */
static void path_walk(const struct family *family, const char *path, const struct labels *labels,
		      json_t *at)
{
	char word[WORD_BYTES];
	const char *rest = word_take(path, word), *key;
	struct labels more;
	json_t *item;
	size_t i;

	if (!word[0]) {
		value_print(family, labels, at);
		return;
	}
	if (word[0] != '*') {
		path_walk(family, rest, labels, json_object_get(at, word));
		return;
	}
	json_array_foreach (at, i, item) {
		key = member_text(item, word + 1);
		more = labels_with(labels, word + 1, key[0] ? key : member_text(item, "name"));
		path_walk(family, rest, &more, item);
	}
	json_object_foreach (at, key, item) {
		more = labels_with(labels, word + 1, key);
		path_walk(family, rest, &more, item);
	}
}

static void head_print(const char *name, const char *help)
{
	const char *total = strstr(name, "_total");
	const int length = total ? (int)(total - name) : (int)strlen(name);

	printf("# TYPE holdfast_%.*s %s\n", length, name, total ? "counter" : "gauge");
	printf("# HELP holdfast_%.*s %s\n", length, name, help);
}

static void packages_print(void)
{
	const struct labels none = { 0 };
	struct err err;
	json_t *survey = packages_survey(NULL, NULL, &err);

	head_print("packaged_up", "packaged has answered.");
	sample_print("packaged_up", &none, survey != NULL);
	for (size_t i = 0; survey && i < sizeof package_families / sizeof *package_families; i++) {
		head_print(package_families[i].name, package_families[i].help);
		path_walk(&package_families[i], package_families[i].path, &none, survey);
	}
	json_decref(survey);
}

int cluster_metrics_run(struct cli *cli)
{
	const struct labels none = { 0 };
	struct err err = { 0 };
	json_t *status = NULL;
	int rc;

	if (cli->args_count)
		return cli_usage(cli, "unexpected argument \"%s\"", cli->args[0]);
	rc = rpc_client_ask(&clusterd_daemon, "status", NULL, ANSWER_MS, &status, &err);
	head_print("up", "clusterd has answered.");
	sample_print("up", &none, rc == 0);
	if (rc == 0) {
		head_print("identity", "Which node this is.");
		sample_print("identity",
			     &(struct labels){ 3,
					       { "cluster", "node", "version" },
					       { member_text(status, "cluster"),
						 member_text(status, "name"),
						 member_text(status, "version") } },
			     1);
	}
	for (size_t i = 0; rc == 0 && i < sizeof families / sizeof *families; i++) {
		head_print(families[i].name, families[i].help);
		path_walk(&families[i], families[i].path, &none, status);
	}
	if (member_is_true(status, "packages"))
		packages_print();
	puts("# EOF");
	json_decref(status);
	return rc ? cli_fail(cli, &err) : CLI_EXIT_OK;
}
