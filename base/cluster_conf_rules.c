/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * cluster_conf_rules.c - the rules of the cluster file that span several lines; see cluster_conf.h.
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/cluster_conf_parts.h"

#define FAIL cluster_parse_fail
#define EACH_NODE(node, p)                                                                         \
	for (struct cluster_node * (node) = &(p)->conf->nodes[1]; (node) <= (p)->node; (node)++)

int cluster_parse_fail(const struct cluster_parse *p, unsigned line, const char *remedy,
		       const char *format, ...)
{
	char problem[sizeof p->err->text];
	va_list args;

	va_start(args, format);
	vsnprintf(problem, sizeof problem, format, args);
	va_end(args);
	return err_set(p->err, RC_CONFIG, remedy, "%s:%u: %s", p->path, line, problem);
}

static int rule_whole(struct cluster_parse *p)
{
	if (!p->conf->name)
		return FAIL(p, 1, "add CLUSTER_NAME", "the cluster has no name");
	if (!p->node)
		return FAIL(p, 1, "add NODE_NAME for each node", "the cluster has no node");
	return 0;
}

static unsigned heartbeats_count(const struct cluster_node *node)
{
	unsigned count = 0;

	while (count < CLUSTER_HEARTBEATS_MAX && node->heartbeats[count].ip)
		count++;
	return count;
}

static int heartbeat_check(struct cluster_parse *p, const struct cluster_address *it,
			   unsigned index)
{
	uint8_t own[CLUSTER_IP_BYTES], other[CLUSTER_IP_BYTES];
	size_t bytes = cluster_conf_ip(it->ip, own);

	EACH_NODE (node, p) {
		for (unsigned i = 0; i < p->conf->heartbeats_count; i++) {
			const struct cluster_address *before = &node->heartbeats[i];
			int is_like = cluster_conf_ip(before->ip, other) == bytes;

			if (before == it)
				return 0;
			if (is_like && memcmp(own, other, bytes) == 0)
				return FAIL(p, it->line, "give each node its own addresses",
					    "HEARTBEAT_IP %s is in line %u already", it->ip,
					    before->line);
			if (!is_like && i == index)
				return FAIL(p, it->line,
					    "list the subnets in the same order for all nodes",
					    "%s cannot talk to %s in line %u", it->ip, before->ip,
					    before->line);
		}
	}
	return 0;
}

static int rule_heartbeats(struct cluster_parse *p)
{
	static const char remedy[] = "give each node one HEARTBEAT_IP in each subnet";
	struct cluster_conf *conf = p->conf;

	conf->heartbeats_count = heartbeats_count(&conf->nodes[1]);
	EACH_NODE (node, p) {
		unsigned count = heartbeats_count(node);

		if (count == 0)
			return FAIL(p, node->line, remedy, "%s has no HEARTBEAT_IP", node->name);
		if (count != conf->heartbeats_count)
			return FAIL(p, node->line, remedy, "%s has %u HEARTBEAT_IP, and %s has %u",
				    node->name, count, conf->nodes[1].name, conf->heartbeats_count);
		for (unsigned i = 0; i < count; i++)
			if (heartbeat_check(p, &node->heartbeats[i], i))
				return RC_CONFIG;
	}
	return 0;
}

static int rule_serial(struct cluster_parse *p)
{
	const struct cluster_node *nodes = p->conf->nodes;

	EACH_NODE (node, p)
		if (node->serial && (p->nodes_count != 2 || !nodes[1].serial || !nodes[2].serial))
			return FAIL(p, node->line,
				    "give SERIAL_DEVICE_FILE to both of two nodes, or to none",
				    "%s: a serial line joins exactly two nodes", node->name);
	return 0;
}

static int rule_disks(struct cluster_parse *p)
{
	const struct cluster_conf *conf = p->conf;

	EACH_NODE (node, p) {
		if (!node->disks[0])
			memcpy(node->disks, conf->nodes[0].disks, sizeof node->disks);
		if (conf->disks_count && !node->disks[conf->disks_count - 1])
			return FAIL(
				p, node->line,
				"write CLUSTER_LOCK_LUN for each node, or before the first for all",
				"%s lacks a lock disk that another node has", node->name);
	}
	return 0;
}

static int rule_guards(struct cluster_parse *p)
{
	const struct cluster_conf *conf = p->conf;

	for (unsigned g = 0; g < conf->guards_count; g++) {
		const struct cluster_guard *guard = &conf->guards[g];

		for (unsigned i = 0; i < g; i++)
			if (strcmp(guard->url, conf->guards[i].url) == 0)
				return FAIL(p, guard->line,
					    "give a disk to one lock only, and the package the "
					    "name of that lock",
					    "this disk is guarded in line %u already, for %s",
					    conf->guards[i].line, conf->guards[i].lock);
		EACH_NODE (node, p)
			for (unsigned i = 0; i < conf->disks_count; i++)
				if (strcmp(guard->url, node->disks[i]) == 0)
					return FAIL(p, guard->line,
						    "keep data on a disk of its own",
						    "all nodes write the lock disk: it cannot be "
						    "guarded");
	}
	return 0;
}

static int rule_arbiters(struct cluster_parse *p)
{
	const struct cluster_conf *conf = p->conf;

	if (conf->arbiters_count == 2)
		return FAIL(p, conf->arbiters[1].line, "remove one, or add a third",
			    "two arbiters are worse than one: a tie would need both");
	for (unsigned a = 0; a < conf->arbiters_count; a++) {
		const struct cluster_arbiter *it = &conf->arbiters[a];

		if (!it->user != !it->password_file)
			return FAIL(p, it->line, "give both or none",
				    "ETCD_USER and ETCD_PASSWORD_FILE go together");
		if (!it->cert_file != !it->key_file)
			return FAIL(p, it->line, "give both or none",
				    "ETCD_CERT_FILE and ETCD_KEY_FILE go together");
		for (const struct cluster_arbiter *other = conf->arbiters; other < it; other++)
			if (it->address && other->address && it->port == other->port &&
			    strcmp(it->address, other->address) == 0)
				return FAIL(p, it->line, "name three different arbiters",
					    "this arbiter is in line %u already", other->line);
	}
	return 0;
}

static int rule_votes(struct cluster_parse *p)
{
	unsigned voters = 0;

	EACH_NODE (node, p)
		voters += node->votes > 0;
	if (voters == 0)
		return FAIL(p, p->node->line, "raise NODE_VOTES", "no node has a vote");
	if (voters == 2 && p->conf->arbiters_count == 0)
		return FAIL(p, p->node->line, "add CLUSTER_LOCK_LUN, QS_HOST or ETCD_URL",
			    "two nodes need an arbiter: without one, a failure of one stops both");
	return 0;
}

/* A node that freezes is not reset. */
const char *cluster_conf_against_time(const struct cluster_conf *conf)
{
	if (!conf->watchdog_ms)
		return "WATCHDOG_TIMEOUT none";
	if (conf->policy == CLUSTER_FREEZE)
		return "NO_QUORUM_POLICY freeze";
	return conf->watchdog_proves ? NULL : "WATCHDOG_PROOF no";
}

/* S9 */
int cluster_conf_needs_power(const struct cluster_conf *conf)
{
	return !conf->guards_count && cluster_conf_against_time(conf);
}

static int rule_fencing(struct cluster_parse *p)
{
	const struct cluster_conf *conf = p->conf;

	if (!cluster_conf_needs_power(conf))
		return 0;
	EACH_NODE (node, p)
		if (!node->has_power)
			return FAIL(p, node->line,
				    "give it a FENCE_LEVEL, add a GUARDED_DISK, or let a watchdog "
				    "prove its end",
				    "nothing can fence %s: no fence device, no guarded disk, "
				    "and %s",
				    node->name, cluster_conf_against_time(conf));
	return 0;
}

static int rule_users(struct cluster_parse *p)
{
	struct cluster_user *users = p->conf->users;

	for (unsigned i = 0; i < p->conf->users_count; i++) {
		if (i > 0 && users[i].line == users[i - 1].line) {
			users[i].host = users[i - 1].host;
			users[i].role = users[i - 1].role;
		}
		if (users[i].role == ROLE_NONE)
			return FAIL(p, users[i].line, "add USER_ROLE below it",
				    "this user has no role");
	}
	return 0;
}

static int rule_capacities(struct cluster_parse *p)
{
	for (unsigned c = 0; c < p->conf->capacities_count; c++) {
		const struct cluster_capacity *capacity = &p->conf->capacities[c];
		int is_had = 0;

		EACH_NODE (node, p) {
			if (node->limits[c].line && !node->limits[c].is_set)
				return FAIL(p, node->limits[c].line, "add CAPACITY_VALUE below it",
					    "the capacity %s has no value", capacity->name);
			is_had |= node->limits[c].is_set;
		}
		if (!is_had)
			return FAIL(p, capacity->weight_line, "give a node this CAPACITY_NAME",
				    "no node has a capacity %s", capacity->name);
	}
	return 0;
}

/* Is this http://ADDRESS[:PORT][/], with a loopback address in numbers? A name could lead anywhere. */
static int url_is_loopback(const char *url)
{
	char ip[16];
	uint8_t bytes[CLUSTER_IP_BYTES];
	int at = 0;

	if (strncmp(url, "http://[::1]", 12) == 0)
		at = 12;
	else if (sscanf(url, "http://%15[0-9.]%n", ip, &at) != 1 || !cluster_conf_ip(ip, bytes) ||
		 bytes[0] != 127)
		return 0;
	url += at;
	if (*url == ':')
		url += 1 + strspn(url + 1, "0123456789");
	url += *url == '/';
	return !*url || *url == ',';
}

/* S2: a proxy that gives each half its own copy of the key lets both win. libcurl takes no scheme for http. */
static int rule_tls(struct cluster_parse *p)
{
	for (unsigned a = 0; a < p->conf->arbiters_count; a++) {
		const struct cluster_arbiter *it = &p->conf->arbiters[a];

		for (const char *url = it->address; it->kind == CLUSTER_ETCD && *url;) {
			const int length = (int)strcspn(url, ",");

			if (strncmp(url, "https://", 8) != 0 && !url_is_loopback(url))
				return FAIL(p, it->line,
					    "write https://HOST:PORT; http:// is only for "
					    "127.0.0.1 and [::1]",
					    "ETCD_URL: \"%.*s\" is without TLS, so whoever is on "
					    "the path can split the cluster",
					    length, url);
			url += length + (url[length] == ',');
		}
	}
	return 0;
}

static int rule_guards_lock(struct cluster_parse *p)
{
	const struct cluster_conf *conf = p->conf;

	if (conf->guards_count && !conf->disks_count)
		return FAIL(p, conf->guards[0].line, "add a CLUSTER_LOCK_LUN of its own",
			    "a guarded disk needs a lock disk, which decides who may write it");
	return 0;
}

/* A rule that is added belongs here, if a configuration in force may break it. */
static void flaw_find(const struct cluster_parse *p)
{
	struct cluster_parse noting = *p;

	noting.err = &p->conf->flaw;
	if (rule_tls(&noting) == 0 && rule_guards_lock(&noting) == 0)
		cluster_vendor_timeouts_check(&noting);
}

/* A node without NODE_ID gets the lowest number that is free. */
static int nodes_number(struct cluster_parse *p)
{
	struct cluster_node numbered[CLUSTER_NODES_MAX + 1] = { 0 };

	EACH_NODE (node, p) {
		if (!node->given_id)
			continue;
		if (numbered[node->given_id].name)
			return FAIL(p, node->line, "give each node its own number",
				    "%s has the NODE_ID of %s", node->name,
				    numbered[node->given_id].name);
		numbered[node->given_id] = *node;
	}
	EACH_NODE (node, p) {
		unsigned n = node->given_id ?: 1;

		while (!node->given_id && numbered[n].name)
			n++;
		numbered[n] = *node;
		p->conf->node_set |= (uint16_t)(1u << (n - 1));
	}
	memcpy(p->conf->nodes, numbered, sizeof numbered);
	return 0;
}

int cluster_rules_check(struct cluster_parse *p)
{
	static int (*const rules[])(struct cluster_parse *) = {
		rule_whole,  rule_heartbeats, rule_serial,  rule_disks,
		rule_guards, rule_arbiters,   rule_votes,   rule_fencing,
		rule_users,  rule_capacities, nodes_number,
	};

	for (size_t i = 0; i < sizeof rules / sizeof *rules; i++)
		if (rules[i](p))
			return RC_CONFIG;
	flaw_find(p);
	return 0;
}
