/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * draft_networks.c - pairs the heartbeat addresses of a new configuration by subnet; see draft.h.
 *
 * The daemons pair addresses by their position in the file, and two nodes that pair them differently
 * do not hear each other. So the text is put in order before it is stored, and a stored text means
 * the same to every release.
 *
 * The file has no prefix lengths. Two addresses count as one subnet if they share a longer prefix with
 * each other than either shares with any other address of the two nodes. Routed networks usually
 * have no such pairs, and keep their written order.
 */
#include <strings.h>

#include "cli/cluster/draft.h"

/* Length of the common prefix; -1 for different families. Before the last byte only whole bytes
 * count, because 10.0.2.x is no nearer to a routed 10.0.3.x than 10.0.1.x is. */
static int common_bits(const struct cluster_address *a, const struct cluster_address *b)
{
	uint8_t x[CLUSTER_IP_BYTES], y[CLUSTER_IP_BYTES];
	const size_t bytes = cluster_conf_ip(a->ip, x);
	size_t same = 0;

	if (cluster_conf_ip(b->ip, y) != bytes)
		return -1;
	while (same < bytes - 1 && x[same] == y[same])
		same++;
	if (same < bytes - 1)
		return 8 * (int)same;
	return 8 * (int)same + __builtin_clzg((uint8_t)(x[same] ^ y[same]), 8);
}

static bool is_one_subnet(const struct cluster_address *a, unsigned i,
			  const struct cluster_address *b, unsigned k, unsigned count)
{
	const int bits = common_bits(&a[i], &b[k]);

	for (unsigned c = 0; c < count; c++)
		if ((c != i &&
		     (common_bits(&a[c], &a[i]) >= bits || common_bits(&a[c], &b[k]) >= bits)) ||
		    (c != k &&
		     (common_bits(&b[c], &a[i]) >= bits || common_bits(&b[c], &b[k]) >= bits)))
			return false;
	return true;
}

/* Find a node among `models` that shares a subnet with node n, and return its number if n lists its
 * addresses in another order; else 0. order[c] is then the position of n's address for channel c. */
static unsigned order_find(const struct cluster_conf *conf, nodes_t models, unsigned n,
			   unsigned order[CLUSTER_HEARTBEATS_MAX])
{
	const unsigned count = conf->heartbeats_count;

	FOR_EACH_NODE (m, models) {
		bool has_pair = false, has_moved = false;
		unsigned used = 0;

		for (unsigned c = 0; c < count; c++) {
			order[c] = c;
			for (unsigned k = 0; k < count; k++)
				if (is_one_subnet(conf->nodes[m].heartbeats, c,
						  conf->nodes[n].heartbeats, k, count)) {
					order[c] = k;
					has_pair = true;
				}
			has_moved |= order[c] != c;
			used |= 1U << order[c];
		}
		if (has_pair && used == (1U << count) - 1)
			return has_moved ? m : 0;
	}
	return 0;
}

static bool is_address_line(const char *line)
{
	static const char *const names[] = { "NETWORK_INTERFACE", "HEARTBEAT_IP", "STATIONARY_IP" };

	line += strspn(line, " \t");
	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
		if (strncasecmp(line, names[i], strlen(names[i])) == 0)
			return true;
	return false;
}

static void address_add(struct cluster_file *draft, const char *name,
			const struct cluster_address *address, const char **interface)
{
	if (address->interface != *interface)
		draft_set(draft, "  NETWORK_INTERFACE", address->interface, nullptr);
	*interface = address->interface;
	draft_set(draft, name, address->ip, nullptr);
}

/* Addresses without a NETWORK_INTERFACE must come before the first such line. */
static void addresses_add(struct cluster_file *draft, const struct cluster_node *node,
			  const unsigned *order)
{
	const char *interface = nullptr;
	unsigned s = 0;

	for (; s < node->stationary_count && !node->stationary[s].interface; s++)
		address_add(draft, "    STATIONARY_IP", &node->stationary[s], &interface);
	for (unsigned c = 0; c < draft->conf.heartbeats_count; c++)
		address_add(draft, "    HEARTBEAT_IP", &node->heartbeats[order[c]], &interface);
	for (; s < node->stationary_count; s++)
		address_add(draft, "    STATIONARY_IP", &node->stationary[s], &interface);
}

static int node_rewrite(struct admin *admin, struct cluster_file *draft, unsigned n,
			const unsigned *order)
{
	struct cluster_conf *conf = &draft->conf;
	const struct cluster_node *node = &conf->nodes[n];
	char text[sizeof draft->text], *rest = text;
	nodes_t with_power = 0;
	bool is_in_node = false;

	for (unsigned c = 1; c < conf->heartbeats_count; c++)
		if (node->heartbeats[order[c - 1]].interface &&
		    !node->heartbeats[order[c]].interface)
			return ADMIN_FAIL(admin, RC_CONFIG,
					  "give each HEARTBEAT_IP a NETWORK_INTERFACE",
					  "%s:%u: %s lists its subnets in another order than the "
					  "other nodes, and only some have an interface",
					  draft->path, node->line, node->name);
	memcpy(text, draft->text, sizeof text);
	draft->bytes = 0;
	for (unsigned line = 1; rest && *rest; line++) {
		const char *content = strsep(&rest, "\n");

		FOR_EACH_NODE (m, conf->node_set)
			if (conf->nodes[m].line == line)
				is_in_node = m == n;
		if (line == node->heartbeats[0].line)
			addresses_add(draft, node, order);
		else if (!is_in_node || !is_address_line(content))
			draft_add(draft, "%s\n", content);
	}
	/* Reading the text again loses what draft_power_check() has found. */
	FOR_EACH_NODE (m, conf->node_set)
		with_power |= conf->nodes[m].has_power ? node_bit(m) : 0;
	if (draft_check(admin, draft))
		return admin->err.rc;
	FOR_EACH_NODE (m, conf->node_set & ~with_power)
		conf->nodes[m].has_power = 0;
	return 0;
}

/* The nodes whose heartbeat addresses are those in force, in the same order. */
static nodes_t nodes_unchanged(const struct cluster_conf *conf, const struct cluster_conf *former)
{
	nodes_t unchanged = 0;

	FOR_EACH_NODE (n, conf->node_set) {
		const unsigned was = former ? cluster_conf_node(former, conf->nodes[n].name) : 0;
		bool is_same = was && former->heartbeats_count == conf->heartbeats_count;

		for (unsigned c = 0; is_same && c < conf->heartbeats_count; c++)
			is_same = strcmp(former->nodes[was].heartbeats[c].ip,
					 conf->nodes[n].heartbeats[c].ip) == 0;
		unchanged |= is_same ? node_bit(n) : 0;
	}
	return unchanged;
}

int draft_networks_pair(struct admin *admin, struct cluster_file *draft,
			const struct cluster_conf *former)
{
	const struct cluster_conf *conf = &draft->conf;
	const nodes_t unchanged = nodes_unchanged(conf, former);
	unsigned order[CLUSTER_HEARTBEATS_MAX];
	nodes_t models = 0;

	/* A running cluster cannot change all its channels at once, so its pairs stay. */
	FOR_EACH_NODE (n, unchanged) {
		const unsigned model = order_find(conf, models, n, order);

		if (model)
			admin_say(
				admin, "warning",
				"%s:%u: warning: the configuration in force pairs heartbeat "
				"addresses of %s and %s across subnets, so one failed network can "
				"end all heartbeats; halt %s, and list its networks in the "
				"other node's order",
				draft->path, conf->nodes[n].line, conf->nodes[n].name,
				conf->nodes[model].name, conf->nodes[n].name);
		models |= node_bit(n);
	}
	FOR_EACH_NODE (n, conf->node_set & ~unchanged) {
		const unsigned model = order_find(conf, models, n, order);

		if (model && node_rewrite(admin, draft, n, order))
			return admin->err.rc;
		if (model)
			admin_say(admin, "note",
				  "%s: note: %s lists its networks in another order than %s; "
				  "paired by subnet, its first is %s",
				  draft->path, conf->nodes[n].name, conf->nodes[model].name,
				  conf->nodes[n].heartbeats[0].ip);
		models |= node_bit(n);
	}
	return 0;
}
