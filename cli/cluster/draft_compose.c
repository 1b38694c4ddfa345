/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * draft_compose.c - the text of a cluster file from a command line; see draft.h.
 */
#include "base/conf.h"
#include "cli/cluster/draft.h"
#include "fence-agents/fencer/fence_conf.h"
#include "host/address.h"
#include "host/machine.h"
#include "host/text_file.h"

struct named {
	char name[64];
	char ips[CLUSTER_HEARTBEATS_MAX * ADDRESS_TEXT_BYTES]; /* with commas between */
};

/* Many systems give their own name a loopback address. The route to a peer tells the real one. */
static int own_find(struct named *own, const struct named *nodes, unsigned count)
{
	char host[64], peer[ADDRESS_TEXT_BYTES];

	machine_name(host, sizeof host);
	for (unsigned i = 0; i < count && strcmp(host, own->name) == 0; i++) {
		snprintf(peer, sizeof peer, "%.*s", (int)strcspn(nodes[i].ips, ","), nodes[i].ips);
		if (peer[0])
			return address_towards(peer, own->ips);
	}
	return -1;
}

static int nodes_find(struct admin *admin, const struct cluster_conf *known,
		      const struct draft_wish *wish, struct named *nodes)
{
	for (unsigned i = 0; i < wish->nodes_count; i++) {
		const char *word = wish->nodes[i], *ips = strchr(word, '=');
		struct named *it = &nodes[i];

		snprintf(it->name, sizeof it->name, "%.*s", (int)strcspn(word, "="), word);
		if (!cluster_conf_is_name(it->name))
			return ADMIN_FAIL(admin, RC_CONFIG, "write NAME, or NAME=IP",
					  "\"%s\" is no node", word);
		if (ips)
			snprintf(it->ips, sizeof it->ips, "%s", ips + 1);
		else if (cluster_conf_node(known, it->name) || address_of_host(it->name, it->ips))
			it->ips[0] = '\0';
	}
	for (struct named *it = nodes; it < nodes + wish->nodes_count; it++)
		if (!it->ips[0] && !cluster_conf_node(known, it->name) &&
		    own_find(it, nodes, wish->nodes_count))
			return ADMIN_FAIL(admin, RC_CONFIG, "write it as NAME=IP",
					  "%s has no address that other nodes could reach",
					  it->name);
	return 0;
}

/* The levels of one node; NULL: all other fence settings. */
static void fence_copy(struct cluster_file *draft, const char *text, const char *node)
{
	char quoted[2 * CONF_LINE_MAX];
	struct conf_reader reader;
	struct conf_fault fault;
	int is_in_node = 0;

	conf_reader_init(&reader, text, strlen(text));
	while (conf_next(&reader, &fault) > 0) {
		const char *name = conf_word(&reader, 0);
		int is_level = strcmp(name, "FENCE_LEVEL") == 0;

		if (node && strcmp(name, "NODE_NAME") == 0)
			is_in_node = strcmp(conf_word(&reader, 1), node) == 0;
		if (is_level ? !is_in_node : node || strncmp(name, "FENCE_", 6) != 0)
			continue;
		draft_add(draft, strcmp(name, "FENCE_DEVICE") == 0 ? "\n%-23s" : "  %-21s", name);
		for (size_t i = 1; i < reader.words_count; i++) {
			conf_quote(conf_word(&reader, i), quoted, sizeof quoted);
			draft_add(draft, " %s", quoted);
		}
		draft_add(draft, "\n");
	}
	conf_reader_wipe(&reader);
}

static void server_add(struct cluster_file *draft, const char *server)
{
	const char *colon = strrchr(server, ':');
	int has_port = colon && (colon == strchr(server, ':') || colon[-1] == ']');
	char host[256];

	snprintf(host, sizeof host, "%.*s", has_port ? (int)(colon - server) : (int)strlen(server),
		 server);
	host[strcspn(host, "]")] = '\0';
	draft_set(draft, "QS_HOST", host + (host[0] == '['), NULL);
	if (has_port)
		draft_set(draft, "  QS_PORT", colon + 1, NULL);
}

static void guard_add(struct cluster_file *draft, const char *guard)
{
	const char *disk = strchr(guard, '=');
	char lock[128];

	snprintf(lock, sizeof lock, "%.*s", (int)strcspn(guard, "="), guard);
	draft_set(draft, "GUARDED_DISK", lock, disk ? disk + 1 : NULL);
}

static void whole_add(struct cluster_file *draft, const struct draft_wish *wish,
		      const struct named *nodes)
{
	char name[CLUSTER_WORD_BYTES];

	snprintf(name, sizeof name, "%.19s-%.19s", nodes[0].name,
		 wish->nodes_count == 2 ? nodes[1].name : "cluster");
	draft_add(draft, "# See holdfast.conf(5). Check a change with cmcheckconf, and apply it "
			 "with cmapplyconf.\n");
	draft_set(draft, "CLUSTER_NAME", wish->name ?: name, NULL);
	if (wish->port && wish->port != CLUSTER_PORT)
		draft_add(draft, "%-23s %u\n", "CLUSTER_PORT", wish->port);
	draft_set(draft, "TIMING_PROFILE", wish->is_fast ? "fast" : "default", NULL);
	if (wish->member_ms)
		draft_add(draft, "%-23s %ums\n", "MEMBER_TIMEOUT", wish->member_ms);
	if (wish->drain_ms)
		draft_add(draft, "%-23s %ums\n", "IO_DRAIN_TIME", wish->drain_ms);
	if (wish->watchdog) {
		int is_bare = !wish->watchdog[strspn(wish->watchdog, "0123456789")];
		char time[32];

		snprintf(time, sizeof time, "%s%s", wish->watchdog, is_bare ? "s" : "");
		draft_set(draft, "WATCHDOG_TIMEOUT", time, NULL);
	}
	if (wish->is_virtual || wish->trusts_watchdog)
		draft_set(draft, "WATCHDOG_PROOF", wish->is_virtual ? "no" : "yes", NULL);
	for (unsigned i = 0; i < wish->disks_count && !wish->has_disk_each; i++)
		draft_set(draft, "CLUSTER_LOCK_LUN", wish->disks[i], NULL);
	for (unsigned i = 0; i < wish->servers_count; i++)
		server_add(draft, wish->servers[i]);
	if (wish->alternate)
		draft_set(draft, "  QS_ADDR", wish->alternate, NULL);
	for (unsigned i = 0; i < wish->guards_count; i++)
		guard_add(draft, wish->guards[i]);
}

static int fence_read(struct admin *admin, const char *path, char *text, size_t size)
{
	struct fence_conf *fence;

	if (fence_conf_load(path, &fence, &admin->err))
		return admin->err.rc;
	fence_conf_free(fence);
	return text_file_load(path, TRUST_FILE, LINES_SETTINGS, text, size, &admin->err);
}

int draft_compose(struct admin *admin, struct cluster_file *draft, const struct draft_wish *wish)
{
	struct named nodes[CLUSTER_NODES_MAX] = { 0 };
	char fence[2 * CLUSTER_CONF_BYTES_MAX] = "";

	snprintf(draft->path, sizeof draft->path, "the new configuration");
	if (nodes_find(admin, &draft->conf, wish, nodes) ||
	    (wish->fence_path && fence_read(admin, wish->fence_path, fence, sizeof fence)))
		return admin->err.rc;
	if (wish->is_virtual && !wish->guards_count && !*fence)
		return ADMIN_FAIL(
			admin, RC_CONFIG,
			"say --guard, or write fence devices into /etc/holdfast/holdfast.conf",
			"--virtual: no watchdog counts, so nothing can fence a node");
	if (!draft->conf.name)
		whole_add(draft, wish, nodes);
	fence_copy(draft, fence, NULL);
	for (unsigned i = 0; i < wish->nodes_count; i++) {
		if (cluster_conf_node(&draft->conf, nodes[i].name))
			continue;
		draft_add(draft, "\n");
		draft_set(draft, "NODE_NAME", nodes[i].name, NULL);
		for (char *rest = nodes[i].ips; rest;)
			draft_set(draft, "  HEARTBEAT_IP", strsep(&rest, ","), NULL);
		if (wish->has_disk_each)
			draft_set(draft, "  CLUSTER_LOCK_LUN", wish->disks[i], NULL);
		fence_copy(draft, fence, nodes[i].name);
	}
	return 0;
}
