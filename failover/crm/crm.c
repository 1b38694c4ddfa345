/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * crm.c - holdfast-crm: as much of crm_attribute, crm_master, attrd_updater and crm_node as OCF agents ask for.
 *
 * Callers: agents that a keeper runs, by links of those names. Attributes are the values of packaged. Options are
 * read by getopt_long(3), as the originals do: agents abbreviate them, and count on optional arguments.
 */
#include <fcntl.h>
#include <getopt.h>
#include <stdlib.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "cluster/client/clusterd_client_io.h"
#include "host/clock.h"
#include "host/json.h"

/* Exit statuses of the originals. */
enum { EXIT_USAGE = 64, EXIT_DISCONNECTED = 102, EXIT_NO_SUCH = 105 };
enum { ASK_MS = 10000, AGAIN_MS = 100, NAME_BYTES = 256, SCORE_INFINITY = 1000000 };

static const char *tool;

static struct {
	const char *name, *node, *value, *otherwise, *type, *resource;
	int deletes, is_quiet, is_promotion, is_for_all, is_utilization;
} given;

[[noreturn]] static void fail(int status, const char *why)
{
	fprintf(stderr, "%s of Holdfast: %s\n", tool, why);
	exit(status);
}

[[noreturn]] static void refuse(void)
{
	fail(EXIT_USAGE, "it serves only what agents commonly ask; see docs/internals/keeper.md");
}

/* Tell the keeper, which then blames neither the agent nor the node. */
static void unreached_note(void)
{
	const char *path = getenv("HOLDFAST_UNREACHED");
	const int fd = path ? open(path, O_WRONLY | O_CLOEXEC) : -1;

	if (fd < 0)
		return;
	(void)!write(fd, "!", 1);
	close(fd);
}

/* The answer lasts until the next call. */
static const json_t *ask(const char *op, json_t *fields)
{
	static json_t *answer;
	const mono_t until = { strtoll(getenv("HOLDFAST_WAIT_UNTIL") ?: "0", NULL, 10) };
	struct err err;

	json_decref(answer);
	while (rpc_client_ask(&clusterd_daemon, op, json_copy(fields), ASK_MS, &answer, &err)) {
		/* Only these say that the agent has asked amiss. All else is the daemons' trouble. */
		if (err.rc == RC_CONFIG || err.rc == RC_PRIVILEGE || err.rc == RC_UNSUPPORTED)
			fail(1, err.text);
		if (mono_reached(clock_now(), until)) {
			unreached_note();
			fail(err.rc == RC_UNREACHABLE ? EXIT_DISCONNECTED : 1, err.text);
		}
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	}
	json_decref(fields);
	return answer;
}

static const char *variable(const char *name)
{
	const char *value = getenv(name);

	if (!value)
		fail(EXIT_USAGE, "it is for the agents of a package");
	return value;
}

/* ---- attributes ---- */

/* Without Pacemaker, ocf_local_nodename() gives `uname -n`, which need not be the node's name in
 * the cluster. Some agents turn that to lower case. */
static bool is_own_node(const char *node)
{
	struct utsname host;

	return strcmp(node, "localhost") == 0 || strcmp(node, "auto") == 0 ||
	       (uname(&host) == 0 && strcasecmp(node, host.nodename) == 0);
}

/* A package has one score for promotion, which Pacemaker would call master-RESOURCE. Returns the name of the value. */
static const char *name_settle(void)
{
	static char name[NAME_BYTES], score[NAME_BYTES];
	const char *own = getenv("OCF_RESOURCE_INSTANCE");

	if (given.name && strncmp(given.name, "master-", 7) == 0 && own &&
	    strcmp(given.name + 7, own) == 0)
		given.is_promotion = 1;
	if (given.resource && (!own || strcmp(given.resource, own) != 0))
		fail(EXIT_USAGE, "an agent may set only its own score");
	if (given.is_promotion)
		snprintf(name, sizeof name, "promotion:%s", variable("SG_PACKAGE_NAME"));
	else if (given.name)
		snprintf(name, sizeof name, "%s%s", given.is_utilization ? "utilization:" : "",
			 given.name);
	else
		refuse();
	if (!given.name) {
		snprintf(score, sizeof score, "master-%s", own ?: variable("SG_PACKAGE_NAME"));
		given.name = score;
	}
	if (!given.node || is_own_node(given.node))
		given.node = variable("SG_NODE");
	return name;
}

static const json_t *values_ask(const char *name, const char *node)
{
	return json_object_get(ask("values", json_pack("{ss,ss*}", "name", name, "node", node)),
			       "values");
}

static long score_bound(long score)
{
	return score > SCORE_INFINITY	 ? SCORE_INFINITY
	       : score < -SCORE_INFINITY ? -SCORE_INFINITY
					 : score;
}

/* What is no number counts as 0. */
static long score_read(const char *text)
{
	if (strcmp(text + (*text == '+' || *text == '-'), "INFINITY") == 0)
		return *text == '-' ? -SCORE_INFINITY : SCORE_INFINITY;
	return score_bound(strtol(text, NULL, 10));
}

/* "value++" and "value+=N" add to what is there. */
static const char *value_expand(const char *name, const char *value)
{
	static char sum[24];
	long score;

	if (strcmp(value, "value++") != 0 && strncmp(value, "value+=", 7) != 0)
		return value;
	score = score_read(member_text(json_array_get(values_ask(name, given.node), 0), "value"));
	score += value[6] == '+' ? 1 : score_read(value + 7);
	snprintf(sum, sizeof sum, "%ld", score_bound(score));
	return sum;
}

/* A stop must work without quorum. */
static int is_stopping(void)
{
	const char *action = getenv("OCF_RESKEY_CRM_meta_name") ?: "";

	return strcmp(action, "stop") == 0 || strcmp(action, "demote") == 0;
}

/* Of the options to set, delete and query, the last counts, as under Pacemaker. */
static void deed_choose(const char *value, int deletes)
{
	given.value = value;
	given.deletes = deletes;
}

/* Returns NULL after a change, else the values that were asked for. */
static const json_t *attribute_do(int is_forever)
{
	const char *name = name_settle(), *value;

	if (!given.value && !given.deletes)
		return values_ask(name, given.is_for_all ? NULL : given.node);
	value = given.deletes ? NULL : value_expand(name, given.value);
	ask("value-set", json_pack("{ss,ss,ss?,sb,sb}", "name", name, "node", given.node, "value",
				   value, "forever", is_forever, "may_defer", is_stopping()));
	return NULL;
}

static void attribute_options_read(int argc, char **argv)
{
	static const struct option options[] = {
		{ "name", 1, NULL, 'n' },	 { "attr-name", 1, NULL, 'n' },
		{ "node", 1, NULL, 'N' },	 { "node-uname", 1, NULL, 'N' },
		{ "update", 1, NULL, 'v' },	 { "attr-value", 1, NULL, 'v' },
		{ "delete", 0, NULL, 'D' },	 { "query", 0, NULL, 'G' },
		{ "get-value", 0, NULL, 'G' },	 { "quiet", 0, NULL, 'q' },
		{ "default", 1, NULL, 'd' },	 { "type", 1, NULL, 't' },
		{ "lifetime", 1, NULL, 't' },	 { "promotion", 2, NULL, 'p' },
		{ "resource", 1, NULL, 'r' },	 { "set-name", 1, NULL, 's' },
		{ "utilization", 0, NULL, 'z' }, { 0 },
	};
	int letter;

	while ((letter = getopt_long(argc, argv, "n:N:U:v:DGqQd:t:l:p::r:s:zV", options, NULL)) >
	       0) {
		if (letter == '?')
			refuse();
		else if (letter == 'n')
			given.name = optarg;
		else if (strchr("NU", letter))
			given.node = optarg;
		else if (letter == 'd')
			given.otherwise = optarg;
		else if (strchr("tl", letter))
			given.type = optarg;
		else if (strchr("pr", letter))
			given.resource = optarg;
		given.is_promotion |= letter == 'p';
		if (strchr("vDG", letter))
			deed_choose(letter == 'v' ? optarg : NULL, letter == 'D');
		given.is_quiet |= letter == 'q' || letter == 'Q';
		given.is_utilization |= letter == 'z';
	}
}

static int crm_attribute(int argc, char **argv)
{
	const json_t *values;
	const char *scope, *value;

	given.is_promotion = strcmp(tool, "crm_master") == 0;
	given.type = given.is_promotion ? "forever" : NULL;
	attribute_options_read(argc, argv);
	scope = given.is_promotion		     ? "status"
		: given.node || given.is_utilization ? "nodes"
						     : "crm_config";
	if (given.type)
		scope = strcmp(given.type, "reboot") == 0    ? "status"
			: strcmp(given.type, "forever") == 0 ? "nodes"
							     : given.type;
	if (strcmp(scope, "crm_config") == 0)
		given.node = "*";
	else if (strcmp(scope, "status") != 0 && strcmp(scope, "nodes") != 0)
		refuse();
	values = attribute_do(strcmp(scope, "status") != 0);
	if (!values)
		return 0;
	value = json_array_size(values) ? member_text(json_array_get(values, 0), "value")
					: given.otherwise;
	if (!given.is_quiet)
		printf("scope=%s  name=%s value=%s\n", scope, given.name, value ? value : "(null)");
	else if (value)
		puts(value);
	return value ? 0 : EXIT_NO_SUCH;
}

/* Each change is written at once: a delay has no effect. */
static int attrd_updater(int argc, char **argv)
{
	static const struct option options[] = {
		{ "name", 1, NULL, 'n' },    { "node", 1, NULL, 'N' },
		{ "update", 1, NULL, 'U' },  { "update-both", 1, NULL, 'B' },
		{ "delete", 0, NULL, 'D' },  { "query", 0, NULL, 'Q' },
		{ "all", 0, NULL, 'A' },     { "delay", 1, NULL, 'd' },
		{ "private", 0, NULL, 'p' }, { "lifetime", 1, NULL, 'l' },
		{ "section", 1, NULL, 'S' }, { "set", 1, NULL, 's' },
		{ "quiet", 0, NULL, 'q' },   { 0 },
	};
	const json_t *values;
	int letter;

	while ((letter = getopt_long(argc, argv, "n:N:U:B:v:DQAd:pl:S:s:qV", options, NULL)) > 0) {
		if (letter == '?')
			refuse();
		else if (letter == 'n')
			given.name = optarg;
		else if (letter == 'N')
			given.node = optarg;
		else if (strchr("UBvDQ", letter))
			deed_choose(strchr("UBv", letter) ? optarg : NULL, letter == 'D');
		given.is_for_all |= letter == 'A';
	}
	values = attribute_do(0);
	for (size_t i = 0; i < json_array_size(values); i++)
		printf("name=\"%s\" host=\"%s\" value=\"%s\"\n", given.name,
		       member_text(json_array_get(values, i), "node"),
		       member_text(json_array_get(values, i), "value"));
	return !values || json_array_size(values) ? 0 : EXIT_NO_SUCH;
}

/* ---- nodes ---- */

static void nodes_print(const json_t *status, int asked)
{
	const json_t *nodes = json_object_get(status, "nodes"),
		     *members = json_object_get(status, "members");

	for (size_t i = 0; i < json_array_size(nodes); i++) {
		const json_t *node = json_array_get(nodes, i);
		int is_member = 0;

		for (size_t m = 0; m < json_array_size(members); m++)
			is_member |= json_equal(json_array_get(members, m),
						json_object_get(node, "name"));
		if (asked == 'l')
			printf("%lld %s %s\n", member_number(node, "node"),
			       member_text(node, "name"), is_member ? "member" : "lost");
		else if (is_member)
			printf("%s ", member_text(node, "name"));
	}
	if (asked == 'p')
		putchar('\n');
}

static int crm_node(int argc, char **argv)
{
	static const struct option options[] = {
		{ "name", 0, NULL, 'n' },      { "cluster-id", 0, NULL, 'i' },
		{ "quorum", 0, NULL, 'q' },    { "list", 0, NULL, 'l' },
		{ "partition", 0, NULL, 'p' }, { 0 },
	};
	int letter, asked = 0;

	while (asked != '?' && (letter = getopt_long(argc, argv, "niqlp", options, NULL)) > 0)
		asked = letter;
	if (asked == 'n' || asked == 'i')
		puts(variable(asked == 'n' ? "SG_NODE" : "OCF_RESKEY_CRM_meta_on_node_uuid"));
	else if (asked == 'q')
		printf("%d\n", member_is_true(ask("status", NULL), "quorate"));
	else if (asked == 'l' || asked == 'p')
		nodes_print(ask("status", NULL), asked);
	else
		refuse();
	return 0;
}

int main(int argc, char **argv)
{
	tool = basename(argv[0]);
	if (strcmp(tool, "crm_node") == 0)
		return crm_node(argc, argv);
	return strcmp(tool, "attrd_updater") == 0 ? attrd_updater(argc, argv)
						  : crm_attribute(argc, argv);
}
