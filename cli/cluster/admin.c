/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * admin.c - one run of a command that administers the cluster; see admin.h.
 */
#include "cli/cluster/admin.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/format.h"
#include "cli/cluster/admin_wait.h"
#include "cli/common/ask.h"
#include "cli/common/members.h"
#include "cluster/client/clusterd_client_io.h"
#include "host/clock.h"
#include "host/file.h"
#include "host/trust.h"

enum { ANSWER_MS = 30000 };

struct admin *admin_running;

int admin_run(struct cli *cli, int (*work)(struct admin *admin))
{
	struct admin admin = { .cli = cli };
	int rc;

	if (cli->args_count && !cli->command->args[0])
		return cli_usage(cli, "unexpected argument \"%s\"", cli->args[0]);
	output_init(&admin.out, cli);
	admin_running = &admin;
	rc = work(&admin);
	admin_running = nullptr;
	json_decref(admin.status);
	fflush(stdout);
	return output_finish(&admin.out, cli, rc ? cli_fail(cli, &admin.err) : CLI_EXIT_OK);
}

void admin_say(struct admin *admin, const char *kind, const char *format, ...)
{
	json_t *object = json_object();
	char text[2048];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);
	output_line(&admin->out, strcmp(kind, "warning") == 0 ? STYLE_WARN : STYLE_PLAIN, "%s",
		    text);
	object_put_text(&admin->out, object, "kind", kind);
	object_put_text(&admin->out, object, "text", text + strspn(text, " "));
	output_object(&admin->out, object);
	fflush(stdout);
}

static const char *consent_hint(const struct command *command)
{
	const struct option_row *row;

	for (size_t i = 0; (row = option_at(command->options, i)); i++)
		if (row->letter == 'f' && strcmp(row->name, "yes") == 0)
			return "say -f or --yes";
	return "say --yes";
}

int admin_consent(struct admin *admin, const char *question)
{
	char prompt[256], line[16];

	if (admin->cli->yes)
		return 0;
	if (!ask_is_possible())
		return ADMIN_FAIL(admin, RC_CANCELLED, consent_hint(admin->cli->command),
				  "no terminal to ask: \"%s\"", question);
	snprintf(prompt, sizeof prompt, "%s (y/n) ", question);
	if (ask_line(prompt, line, sizeof line) &&
	    (strcmp(line, "y") == 0 || strcmp(line, "yes") == 0))
		return 0;
	return ADMIN_FAIL(admin, RC_CANCELLED, NULL, "nothing was changed");
}

/* No link of another user may lead root to a folder of that user's choice. */
static int parent_open(struct admin *admin, const char *path, const char **name)
{
	const int folder = trust_parent_open(path, 0, NULL, name, &admin->err);

	if (folder < 0 && admin->err.rc == RC_INTERNAL)
		ADMIN_FAIL(admin, RC_INTERNAL, NULL, "%s: cannot be written: %s", path,
			   strerror(errno));
	return folder;
}

int admin_write(struct admin *admin, const char *path, const void *data, size_t bytes)
{
	char held[PATH_MAX];
	const char *name;
	struct stat st;
	const int folder = parent_open(admin, path, &name);
	int rc = 0;

	if (folder < 0)
		return admin->err.rc;
	snprintf(held, sizeof held, "/proc/self/fd/%d/%s", folder, name);
	/* Root must not replace /dev/stdout. */
	if (lstat(held, &st) == 0 && !S_ISREG(st.st_mode))
		rc = ADMIN_FAIL(admin, RC_CONFIG, "name another", "%s: is no plain file", path);
	else if (file_replace(held, data, bytes))
		rc = ADMIN_FAIL(admin, RC_INTERNAL, errno == EACCES ? "become root" : NULL,
				"%s: cannot be written: %s", path, strerror(errno));
	close(folder);
	return rc;
}

int admin_create(struct admin *admin, const char *path, int replaces, mode_t mode)
{
	const char *name;
	struct stat st;
	const int folder = parent_open(admin, path, &name);
	int fd;

	if (folder < 0)
		return -1;
	/* A file that a user has placed there would stay his. */
	if (replaces && fstatat(folder, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(st.st_mode))
		unlinkat(folder, name, 0);
	fd = openat(folder, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
	if (fd < 0)
		ADMIN_FAIL(admin, RC_CONFIG, "name another file", "%s: %s", path, strerror(errno));
	close(folder);
	return fd;
}

void admin_remove(const char *path)
{
	const char *name;
	struct err ignored;
	const int folder = trust_parent_open(path, 0, NULL, &name, &ignored);

	if (folder < 0)
		return;
	unlinkat(folder, name, 0);
	close(folder);
}

int admin_cluster_check(struct admin *admin, const char *own, const char *asked)
{
	if (!asked || strcmp(own, asked) == 0)
		return 0;
	return ADMIN_FAIL(admin, RC_CONFIG, "run this on a node of that one",
			  "this node is in cluster %s, and not in %s", own, asked);
}

/* ---- the status of nodes ---- */

mono_t admin_deadline(const struct admin *admin)
{
	return mono_add_ms(clock_now(), admin->cli->timeout_ms ?: ADMIN_WAIT_MS);
}

static int awaits_disk(const json_t *status)
{
	const json_t *arbiter;
	size_t i;

	json_array_foreach (json_object_get(status, "arbiters"), i, arbiter) {
		if (clusterd_arbiter_is_coming(arbiter))
			return 1;
	}
	return 0;
}

/* lockd watches its slot for about seven timeouts; on a disk that takes no writes it never ends. */
json_t *admin_status_with_disk(struct admin *admin, unsigned node)
{
	enum { TIMEOUTS = 10, TIMEOUT_LEAST_MS = 2000, LOOK_MS = 200 };
	json_t *status = admin_status(admin, node);
	const int64_t member_ms = member_number(json_object_get(status, "timing"), "member_ms");
	const int64_t wait_ms = TIMEOUTS *
				(member_ms > TIMEOUT_LEAST_MS ? member_ms : TIMEOUT_LEAST_MS);
	const mono_t until = mono_min(admin_deadline(admin), mono_add_ms(clock_now(), wait_ms));

	if (awaits_disk(status))
		cli_warn(admin->cli,
			 "waiting up to %d s for lockd to read the lock disk: %s has just started",
			 (int)(mono_left_ms(clock_now(), until) + 500) / 1000,
			 member_text(status, "name"));
	while (awaits_disk(status) && mono_before(clock_now(), until)) {
		json_decref(status);
		clock_sleep_until(mono_add_ms(clock_now(), LOOK_MS));
		status = admin_status(admin, node);
	}
	if (awaits_disk(status))
		cli_warn(admin->cli, "lockd has still not read it; see holdfast lock status");
	return status;
}

int admin_is_silence(int rc)
{
	return rc && rc != RC_BUSY && rc != RC_PRIVILEGE;
}

int admin_look(struct admin *admin)
{
	json_decref(admin->status);
	admin->status = admin_status(admin, 0);
	if (!admin->status)
		return admin->err.rc;
	admin->nodes = 0;
	FOR_EACH_NODE (n, UINT16_MAX) {
		const json_t *node = admin_node(admin, n);

		admin->nodes |= node ? node_bit(n) : 0;
		snprintf(admin->names[n], sizeof admin->names[n], "%s", member_text(node, "name"));
		if (member_number(admin->status, "node") == n)
			admin->self = n;
	}
	return 0;
}

void admin_know(struct admin *admin, const struct cluster_conf *conf)
{
	admin->nodes = conf->node_set;
	FOR_EACH_NODE (n, admin->nodes)
		snprintf(admin->names[n], sizeof admin->names[n], "%s", conf->nodes[n].name);
}

/* ---- names ---- */

static nodes_t named(const struct admin *admin, const char *name)
{
	FOR_EACH_NODE (n, admin->nodes)
		if (name && strcmp(admin->names[n], name) == 0)
			return node_bit(n);
	return 0;
}

/* Is our file proven to be no older than theirs? A node that has not run since its start tells no epoch. */
static int is_current(const json_t *ours, const json_t *theirs)
{
	const int in_force = member_is_true(json_object_get(ours, "config"), "in_force");
	const json_int_t own = member_number(ours, "epoch"), other = member_number(theirs, "epoch");

	if (member_is_true(ours, "quorate"))
		return in_force || own > other;
	return in_force && other && own >= other;
}

/* Of a node in the status of `peer`. S12: a machine that has replaced another may have its name, its number, and some of
 * its addresses. Then either may answer a request. */
static int node_check(struct admin *admin, unsigned peer, const json_t *node, int by_address)
{
	const unsigned number = (unsigned)member_number(node, "node");
	const json_t *theirs = json_object_get(node, "addresses");
	const char *name = member_text(node, "name");

	if (named(admin, name) != node_bit(number))
		return ADMIN_FAIL(
			admin, RC_STATE,
			"run this command there, or see ADDED NODES in holdfast-cluster(8)",
			"%s knows a node %s, which the configuration of this node lacks",
			admin->names[peer], name);
	if (by_address && theirs &&
	    !json_equal(theirs, json_object_get(admin_node(admin, number), "addresses")))
		return ADMIN_FAIL(admin, RC_STATE,
				  "let the nodes meet first: cmrunnode on each; see ADDED NODES in "
				  "holdfast-cluster(8)",
				  "%s knows a node %s with other addresses than this node does",
				  admin->names[peer], name);
	return 0;
}

static int nodes_check(struct admin *admin, nodes_t asked, int by_address)
{
	FOR_EACH_NODE (n, asked & ~node_bit(admin->self)) {
		json_t *status = admin_status(admin, n), *node;
		int rc = status ? 0 : admin->err.rc;
		size_t i;

		json_array_foreach (json_object_get(status, "nodes"), i, node) {
			if (rc == 0 && !is_current(admin->status, status))
				rc = node_check(admin, n, node, by_address);
		}
		json_decref(status);
		if (rc)
			return rc;
	}
	return 0;
}

int admin_nodes_check(struct admin *admin, nodes_t asked)
{
	return nodes_check(admin, asked, 1);
}

int admin_names_check(struct admin *admin, nodes_t asked)
{
	return nodes_check(admin, asked, 0);
}

nodes_t admin_saying(const struct admin *admin, const char *member)
{
	json_t *failures = json_object();
	json_t *answers = clusterd_ask_each(admin->status, "status", ANSWER_MS, failures);
	nodes_t nodes = json_object_get(answers, admin->names[admin->self]) ? 0 : admin->nodes;

	FOR_EACH_NODE (n, admin->nodes) {
		const int rc = (int)member_number(failures, admin->names[n]);

		if (member_is_true(json_object_get(answers, admin->names[n]), member) ||
		    (rc && !admin_is_silence(rc)))
			nodes |= node_bit(n);
	}
	json_decref(answers);
	json_decref(failures);
	return nodes;
}

int admin_removals_check(struct admin *admin, nodes_t asked)
{
	FOR_EACH_NODE (n, asked) {
		json_t *status = admin_status(admin, n);
		int rc = status ? 0 : admin->err.rc;

		if (member_is_true(json_object_get(status, "config"), "log_differs"))
			rc = ADMIN_FAIL(
				admin, RC_STATE,
				"see holdfast status there: it may be halted, or its disk full",
				"%s has not taken the configuration of its log yet",
				admin->names[n]);
		else if (status && !is_current(admin->status, status) &&
			 !member_is(json_object_get(status, "config"), "hash",
				    member_text(json_object_get(admin->status, "config"), "hash")))
			rc = ADMIN_FAIL(admin, RC_STATE,
					"run this command there, or start this node first",
					"%s has another configuration, from which a node may have "
					"been removed",
					admin->names[n]);
		json_decref(status);
		if (rc)
			return rc;
	}
	return 0;
}

int admin_choose(struct admin *admin, const char *const *names, size_t count, nodes_t otherwise,
		 nodes_t *nodes)
{
	*nodes = count ? 0 : otherwise;
	for (size_t i = 0; i < count; i++) {
		if (!named(admin, names[i]))
			return ADMIN_FAIL(admin, RC_CONFIG, NULL,
					  "%s is no node of the cluster; it has %s", names[i],
					  ADMIN_NAMES(admin, admin->nodes));
		*nodes |= named(admin, names[i]);
	}
	return 0;
}

int admin_choose_args(struct admin *admin, nodes_t otherwise, nodes_t *nodes)
{
	return admin_choose(admin, (const char *const *)admin->cli->args, admin->cli->args_count,
			    otherwise, nodes);
}

nodes_t admin_listed(const struct admin *admin, const char *list)
{
	nodes_t nodes = 0;
	json_t *name;
	size_t i;

	json_array_foreach (json_object_get(admin->status, list), i, name) {
		nodes |= named(admin, json_string_value(name));
	}
	return nodes;
}

nodes_t admin_heard(const struct admin *admin)
{
	nodes_t nodes = node_bit(admin->self);
	json_t *channel;
	size_t i;

	FOR_EACH_NODE (n, admin->nodes)
		json_array_foreach (json_object_get(admin_node(admin, n), "channels"), i, channel) {
			if (!member_is(channel, "name", "disk") &&
			    !member_is(channel, "state", "down"))
				nodes |= node_bit(n);
		}
	return nodes;
}

json_t *admin_node(const struct admin *admin, unsigned node)
{
	json_t *it;
	size_t i;

	json_array_foreach (json_object_get(admin->status, "nodes"), i, it) {
		if (member_number(it, "node") == node)
			return it;
	}
	return NULL;
}

const char *admin_names(const struct admin *admin, nodes_t nodes, char text[ADMIN_NAMES_BYTES])
{
	snprintf(text, ADMIN_NAMES_BYTES, "%s", nodes ? "" : "nobody");
	FOR_EACH_NODE (n, nodes)
		text_join(text, ADMIN_NAMES_BYTES, ", ", "%s", admin->names[n]);
	return text;
}

json_t *admin_array(const struct admin *admin, nodes_t nodes)
{
	json_t *array = json_array();

	FOR_EACH_NODE (n, nodes)
		json_array_append_new(array, json_string(admin->names[n]));
	return array;
}
