/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * draft.c - a cluster file in memory; see draft.h.
 */
#include "cli/cluster/draft.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/conf.h"
#include "cli/cluster/disk_checks.h"
#include "cli/fence/fence.h"
#include "cli/fence/fence_outlets.h"
#include "failover/client/device_name_io.h"
#include "fence-agents/fencer/agent_catalog.h"
#include "fence-agents/fencer/fence_effect.h"
#include "host/disk/iscsi_url.h"
#include "host/machine.h"
#include "host/text_file.h"
#include "host/trust.h"

enum { NUMBERS_BYTES = 512 }; /* what draft_number() may add */

int draft_is_applied(void)
{
	char path[PATH_MAX];

	return access(cluster_file_path(path, CLUSTER_FILE_APPLIED), F_OK) == 0 || errno != ENOENT;
}

void draft_add(struct cluster_file *draft, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(draft->text + draft->bytes, sizeof draft->text - draft->bytes, format, args);
	va_end(args);
	draft->bytes += strlen(draft->text + draft->bytes);
}

void draft_set(struct cluster_file *draft, const char *name, const char *value, const char *second)
{
	const char *const values[] = { value, second, NULL };
	char quoted[CONF_LINE_MAX];

	draft_add(draft, "%-23s", name);
	for (const char *const *it = values; *it; it++)
		draft_add(draft, " %s",
			  conf_quote(*it, quoted, sizeof quoted) < 0 ? "\"\"" : quoted);
	draft_add(draft, "\n");
}

int draft_check(struct admin *admin, struct cluster_file *draft)
{
	json_t *text;

	if (cluster_conf_read(&draft->conf, draft->path, draft->text, draft->bytes, &admin->err))
		return RC_CONFIG;
	text = json_string(draft->text);
	if (!text)
		return ADMIN_FAIL(admin, RC_CONFIG, "convert it with iconv", "%s: is not UTF-8",
				  draft->path);
	json_decref(text);
	admin_know(admin, &draft->conf);
	return 0;
}

int draft_guard_find(struct admin *admin, const char *url)
{
	if (iscsi_url_is(url) || access(url, F_OK) == 0 || errno != ENOENT)
		return 0;
	return ADMIN_FAIL(admin, RC_CONFIG, "check the path, or ask on a node that has the disk",
			  "guarded disk %s: is missing on this node", url);
}

void draft_time_resolve(struct cluster_conf *conf)
{
	if (conf->watchdog_proves == TIME_PROOF_AUTO && machine_time_doubt(false))
		conf->watchdog_proves = TIME_PROOF_NO;
}

int draft_guard_examine(struct admin *admin, const char *url)
{
	if (draft_guard_find(admin, url))
		return admin->err.rc;
	disk_checks_advise(admin, admin->self, url);
	FOR_EACH_NODE (n, admin_listed(admin, "members"))
		if (n != admin->self)
			disk_checks_advise(admin, n, url);
	return 0;
}

/* As far as that can be told here, without asking a device. */
static int is_same_disk(const char *a, const char *b)
{
	json_t *of_a = device_disk_ids(a), *of_b = device_disk_ids(b);
	const int overlaps = device_ids_overlap(of_a, of_b, 1);
	struct iscsi_lun one, other;
	struct stat first, second;
	struct err ignored;

	json_decref(of_a);
	json_decref(of_b);
	if (iscsi_url_is(a) && iscsi_url_is(b))
		return iscsi_url_parse(a, "", &one, &ignored) == 0 &&
		       iscsi_url_parse(b, "", &other, &ignored) == 0 && one.lun == other.lun &&
		       strcmp(one.portal, other.portal) == 0 &&
		       strcmp(one.target, other.target) == 0;
	return overlaps || (stat(a, &first) == 0 && stat(b, &second) == 0 &&
			    first.st_dev == second.st_dev && first.st_ino == second.st_ino);
}

/* lockd would refuse both locks. Returns the other name, or NULL. */
static const char *guard_alias(const struct admin *admin, const struct cluster_conf *conf,
			       unsigned g)
{
	const char *const *disks = conf->nodes[admin->self].disks;

	for (unsigned i = 0; i < g; i++)
		if (is_same_disk(conf->guards[g].url, conf->guards[i].url))
			return conf->guards[i].url;
	for (unsigned i = 0; i < conf->disks_count && disks[i]; i++)
		if (is_same_disk(conf->guards[g].url, disks[i]))
			return disks[i];
	return NULL;
}

int draft_new_check(struct admin *admin, const struct cluster_file *draft)
{
	for (unsigned g = 0; g < draft->conf.guards_count; g++) {
		const struct cluster_guard *guard = &draft->conf.guards[g];
		const char *alias = guard_alias(admin, &draft->conf, g);
		char where[PATH_MAX + 32];
		struct iscsi_lun lun;

		snprintf(where, sizeof where, "%s:%u: GUARDED_DISK", draft->path, guard->line);
		/* No node could ever be ejected from such a disk. */
		if (iscsi_url_is(guard->url) &&
		    iscsi_url_parse(guard->url, where, &lun, &admin->err))
			return admin->err.rc;
		if (alias)
			return ADMIN_FAIL(admin, RC_CONFIG,
					  "a disk serves one lock, or is the lock disk",
					  "%s: is the same disk as %s", where, alias);
	}
	if (draft->conf.flaw.rc)
		admin->err = draft->conf.flaw;
	return draft->conf.flaw.rc;
}

/* Serviceguard's templates are mostly comments. If those do not fit, they are left out. */
static int text_read(struct admin *admin, struct cluster_file *draft)
{
	static char text[TEXT_FILE_BYTES_MAX + 1];

	if (text_file_load(draft->path, TRUST_FILE, LINES_SETTINGS, text, sizeof text, &admin->err))
		return admin->err.rc = RC_CONFIG;
	struct lines lines = { .data = text, .size = strlen(text) };
	const bool is_long = lines.size > CLUSTER_CONF_BYTES_MAX - NUMBERS_BYTES;

	draft->bytes = 0;
	for (struct line line; lines_next(&lines, &line);)
		draft_add(draft, "%.*s\n",
			  (int)(is_long ? line_comment_offset(&line, LINES_SETTINGS) : line.size),
			  line.data);
	explicit_bzero(text, lines.size);
	return 0;
}

/* S1: only the agent's word for the state comes through its API. */
static void foreign_advise(struct admin *admin, const struct cluster_file *draft,
			   const struct fence_device *device, const char *path)
{
	struct agent_info info;
	struct err ignored;

	agent_info_load(path, &info, &ignored);
	if (!info.valid || !info.native)
		admin_say(admin, "warning",
			  "%s:%u: warning: the foreign agent of %s may take an unknown state for "
			  "off, "
			  "and cannot prove a machine that is off already; prefer fence_pdu or "
			  "fence_ipmi, or see FENCE_TRUST_OFF in holdfast.conf(5)",
			  draft->path, device->line, device->name);
	agent_info_clear(&info);
}

static int power_judge(struct admin *admin, struct cluster_file *draft, struct fence_conf *fence)
{
	/* S9: an agent that cannot be run cuts nothing, whatever the file says of it. */
	for (size_t i = 0; i < fence->devices_count; i++) {
		struct err ignored;
		char *path = agent_find(fence->devices[i].agent, &ignored);

		fence->devices[i].cuts_power = fence->devices[i].cuts_power && path;
		if (fence->devices[i].cuts_power && !fence->devices[i].trusts_off)
			foreign_advise(admin, draft, &fence->devices[i], path);
		free(path);
	}
	FOR_EACH_NODE (n, draft->conf.node_set) {
		struct cluster_node *node = &draft->conf.nodes[n];
		long target = fence_conf_target(fence, node->name);

		if (target < 0 || fence_target_keep_power(fence, &fence->targets[target]))
			continue;
		node->has_power = 0;
		ADMIN_FAIL(admin, RC_CONFIG,
			   "install its agent; if it does cut power, add FENCE_CUTS_POWER yes",
			   "%s:%u: no FENCE_LEVEL of %s is known to cut its power", draft->path,
			   node->line, node->name);
		if (cluster_conf_needs_power(&draft->conf))
			return RC_CONFIG;
		admin_say(admin, "warning", "%s; %s", admin->err.text, admin->err.next);
	}
	return 0;
}

/* S5: to fence one node would switch another off, and pass for the proof. */
static int outlets_judge(struct admin *admin, const struct cluster_file *draft,
			 const struct fence_conf *fence)
{
	struct fence_doubts doubts;
	char text[300];
	int rc = 0;

	fence_doubts_of_file(&doubts, fence);
	if (doubts.lost)
		rc = ADMIN_FAIL(admin, RC_INTERNAL, NULL, "%s: no memory to compare its outlets",
				draft->path);
	for (size_t i = 0; !rc && i < doubts.count; i++) {
		const struct fence_doubt *it = &doubts.items[i];

		if (it->other == it->target || !fence_doubt_is_sure(fence, it))
			continue;
		fence_doubt_text(fence, it, text, sizeof text);
		rc = ADMIN_FAIL(admin, RC_CONFIG, "give each node its own device or plug",
				"%s:%u: %s", draft->path,
				fence->targets[it->other].legs[it->other_leg].line, text);
	}
	fence_doubts_free(&doubts);
	return rc;
}

/* An agent ignores an option that is misspelt. */
static void options_advise(const struct admin *admin, const struct fence_conf *fence)
{
	char **paths = calloc(fence->devices_count + 1, sizeof *paths);

	if (!paths)
		return;
	fence_agents_find(admin->cli, fence, NULL, paths);
	fence_options_check(admin->cli, fence, paths);
	for (size_t i = 0; i < fence->devices_count; i++)
		free(paths[i]);
	free(paths);
}

/* Only the cluster file reaches the other nodes, and not the files that it names. */
static void secrets_advise(struct admin *admin, const struct fence_conf *fence)
{
	for (const struct fence_device *device = fence->devices;
	     device < fence->devices + fence->devices_count; device++)
		for (size_t i = 0; i < device->options_count; i++) {
			const struct fence_kv *it = &device->options[i];
			const char *end = strrchr(it->key, '_');
			char secret[64];

			if (!end || strcmp(end, "_file") != 0)
				continue;
			snprintf(secret, sizeof secret, "%.*s", (int)(end - it->key), it->key);
			if (fence_kv_is_secret(secret) && access(it->value, F_OK) &&
			    errno == ENOENT)
				admin_say(admin, "warning",
					  "warning: device %s: its %s is missing on this machine; "
					  "copy it here, then: holdfast fence test --all",
					  device->name, it->key);
		}
}

void draft_secrets_advise(struct admin *admin)
{
	struct fence_conf *fence = NULL;
	char path[PATH_MAX];
	struct err ignored;

	if (fence_conf_load(cluster_file_path(path, CLUSTER_FILE_APPLIED), &fence, &ignored))
		return;
	secrets_advise(admin, fence);
	fence_conf_free(fence);
}

int draft_power_check(struct admin *admin, struct cluster_file *draft, const char *path)
{
	struct fence_conf *fence = NULL;
	int rc;

	if (fence_conf_load(path, &fence, &admin->err))
		return admin->err.rc;
	options_advise(admin, fence);
	secrets_advise(admin, fence);
	rc = power_judge(admin, draft, fence) ?: outlets_judge(admin, draft, fence);
	fence_conf_free(fence);
	return rc;
}

int draft_read(struct admin *admin, struct cluster_file *draft, const char *path)
{
	snprintf(draft->path, sizeof draft->path, "%s", path);
	if (text_read(admin, draft) || draft_check(admin, draft))
		return RC_CONFIG;
	return draft_power_check(admin, draft, path);
}

int draft_fetch(struct admin *admin, struct cluster_file *draft, const char *cluster)
{
	int rc = cluster_file_load(draft, CLUSTER_FILE_APPLIED, &admin->err);
	json_t *answer = NULL;

	if (rc && access(draft->path, R_OK) != 0 && errno == EACCES) {
		rc = admin_ask(admin, 0, "public-config", NULL, &answer);
		draft->bytes = 0;
		draft_add(draft, "%s", member_text(answer, "text"));
		json_decref(answer);
	}
	if (rc || draft_check(admin, draft))
		return admin->err.rc;
	admin->self = draft->self;
	return admin_cluster_check(admin, draft->conf.name, cluster);
}

static int numbers_choose(struct admin *admin, const struct cluster_file *draft,
			  const struct cluster_conf *former, unsigned numbers[VIEW_SLOTS])
{
	const struct cluster_conf *conf = &draft->conf;
	nodes_t taken = former ? former->node_set : 0;

	FOR_EACH_NODE (n, conf->node_set)
		taken |= node_bit(conf->nodes[n].given_id);
	FOR_EACH_NODE (n, conf->node_set) {
		const struct cluster_node *node = &conf->nodes[n];
		unsigned had = former ? cluster_conf_node(former, node->name) : 0;

		if (former && node->given_id && had != n && (had || former->nodes[n].name))
			return ADMIN_FAIL(
				admin, RC_CONFIG, "remove its NODE_ID",
				"%s:%u: %s cannot become node %u: nodes keep their numbers",
				draft->path, node->line, node->name, n);
		if (node->given_id)
			continue;
		numbers[n] = had ?: nodes_after((nodes_t)~taken, 0);
		if (!numbers[n])
			return ADMIN_FAIL(admin, RC_CONFIG,
					  "remove the old node first, and then add the new one",
					  "%s:%u: no number is free for %s", draft->path,
					  node->line, node->name);
		taken |= node_bit(numbers[n]);
	}
	return 0;
}

int draft_number(struct admin *admin, struct cluster_file *draft, const struct cluster_conf *former)
{
	unsigned numbers[VIEW_SLOTS] = { 0 };
	char text[sizeof draft->text], *rest = text;
	nodes_t with_power = 0;

	if (numbers_choose(admin, draft, former, numbers))
		return RC_CONFIG;
	/* The text does not tell what draft_power_check() has found. */
	FOR_EACH_NODE (n, draft->conf.node_set)
		with_power |= draft->conf.nodes[n].has_power ? node_bit(numbers[n] ?: n) : 0;
	memcpy(text, draft->text, sizeof text);
	draft->bytes = 0;
	for (unsigned line = 1; rest && *rest; line++) {
		draft_add(draft, "%s\n", strsep(&rest, "\n"));
		FOR_EACH_NODE (n, draft->conf.node_set)
			if (numbers[n] && draft->conf.nodes[n].line == line)
				draft_add(draft, "%-23s %u\n", "  NODE_ID", numbers[n]);
	}
	if (draft_check(admin, draft))
		return admin->err.rc;
	FOR_EACH_NODE (n, draft->conf.node_set & ~with_power)
		draft->conf.nodes[n].has_power = 0;
	return 0;
}

int draft_write(struct admin *admin, const struct cluster_file *draft, const char *path)
{
	if (path)
		return admin_write(admin, path, draft->text, draft->bytes);
	fputs(draft->text, stdout);
	return 0;
}
