/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * setup.c - makes this machine a node; see setup.h.
 */
#include "cli/cluster/setup.h"

#include <errno.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/cluster/disk_checks.h"
#include "cli/cluster/invitation.h"
#include "cli/disk/disk_init.h"
#include "cluster/client/ring_wire.h"
#include "diskhb/key_io.h"
#include "host/address.h"
#include "host/file.h"
#include "host/machine.h"

static struct {
	const char *node, *force;
} given;

const struct option_row setup_node_options[] = {
	{ "node", 0, "NAME", "which node this is, if neither host name nor address identifies it",
	  .text = &given.node },
	{ 0 },
};

const struct option_row setup_force_options[] = {
	{ "force", 0, "NAME", "overwrite the lock disk if it holds this: \"ext4\", an old cluster",
	  .text = &given.force },
	{ 0 },
};

/* ---- which node this is ---- */

static unsigned self_guess(const struct cluster_conf *conf)
{
	nodes_t local = 0;
	char host[64];

	if (given.node)
		return cluster_conf_node(conf, given.node);
	/* The name goes first, so that swapped addresses are refused. */
	machine_name(host, sizeof host);
	if (cluster_conf_node(conf, host))
		return cluster_conf_node(conf, host);
	FOR_EACH_NODE (n, conf->node_set)
		if (address_is_local(conf->nodes[n].heartbeats[0].ip))
			local |= node_bit(n);
	return nodes_count(local) == 1 ? nodes_after(local, 0) : 0;
}

int setup_self(struct admin *admin, const struct cluster_conf *conf)
{
	const struct cluster_node *node;

	if (!admin->self)
		admin->self = self_guess(conf);
	node = &conf->nodes[admin->self];
	if (!node->name)
		return ADMIN_FAIL(admin, RC_CONFIG,
				  "run this on one of them, or say which it is: --node NAME",
				  "this machine is not known to be one of: %s",
				  ADMIN_NAMES(admin, conf->node_set));
	for (unsigned i = 0; i < conf->heartbeats_count; i++)
		if (!address_is_local(node->heartbeats[i].ip))
			return ADMIN_FAIL(admin, RC_CONFIG,
					  "`ip address` lists those that it has; if it is another "
					  "node, say --node NAME",
					  "this machine is to be %s, and lacks its address %s",
					  node->name, node->heartbeats[i].ip);
	return 0;
}

/* ---- key and disks ---- */

/* A former cluster may have had this cluster key. Its removed nodes can derive network key 0. */
static int ring_make(struct admin *admin)
{
	uint8_t data[RING_FILE_BYTES_MAX];
	struct ring ring = { .count = 1 };
	char path[PATH_MAX];
	int rc;

	machine_random(data, RING_KEY_BYTES);
	ring_key_set(&ring.keys[0], 1, data);
	folder_make_for(cluster_file_path(path, CLUSTER_FILE_KEYS), FOLDER_UNLISTED);
	rc = admin_write(admin, path, data, ring_out(data, &ring));
	explicit_bzero(data, sizeof data);
	explicit_bzero(&ring, sizeof ring);
	return rc;
}

static int key_make(struct admin *admin)
{
	struct cluster_key key = { 0 };
	int is_there = access(cluster_key_path(), F_OK) == 0;
	int rc;

	folder_make_for(cluster_key_path(), 0755);
	rc = (is_there ? cluster_key_read : cluster_key_create)(NULL, &key, &admin->err);
	cluster_key_wipe(&key);
	if (rc == 0 && !is_there)
		admin_say(admin, "key", "Made the cluster's key, %s.", cluster_key_path());
	return rc == 0 && is_there ? ring_make(admin) : rc;
}

int setup_disks(struct admin *admin, const struct cluster_conf *conf, int is_preview)
{
	const struct disk_wish wish = { .urls = conf->nodes[admin->self].disks,
					.count = conf->disks_count,
					.cluster = conf->name,
					.force = given.force,
					.is_vouched = admin->cli->yes,
					.may_have_views = draft_is_applied(),
					.is_preview = is_preview };
	int rc = wish.count ? disks_prepare(&wish, &admin->err) : 0;

	for (size_t i = 0; rc > 0 && i < wish.count; i++)
		admin_say(admin, "disk", "%s the lock disk %s.",
			  is_preview ? "Would prepare" : "Prepared", wish.urls[i]);
	return rc < 0 ? rc : 0;
}

/* ---- clusterd ---- */

/* The unit knows nothing of another state folder. */
static int has_systemd(void)
{
	return access("/run/systemd/system", F_OK) == 0 && !getenv("HOLDFAST_STATE_DIR");
}

static int systemctl(struct admin *admin, char *verb, char *unit)
{
	char *argv[] = { "systemctl", "--quiet", verb, unit, NULL };
	int status = -1;
	pid_t pid;

	if (posix_spawnp(&pid, argv[0], NULL, NULL, argv, environ) == 0)
		waitpid(pid, &status, 0);
	if (status == 0)
		return 0;
	return ADMIN_FAIL(admin, RC_STATE,
			  "see journalctl -u clusterd -u watchdogd; then give this command again",
			  "systemctl %s %s has failed", verb, unit);
}

int setup_start(struct admin *admin)
{
	static struct cluster_file applied;
	int rc = admin_look(admin);

	if (rc != RC_UNREACHABLE)
		return rc;
	if (draft_fetch(admin, &applied, NULL) || cluster_file_check_machine(&admin->err) ||
	    (has_systemd() && systemctl(admin, "start", "clusterd.service")))
		return admin->err.rc;
	if (!has_systemd())
		admin_say(admin, "start",
			  "Start these now, and at each boot: %s%spackaged, clusterd. Waiting ...",
			  applied.conf.watchdog_ms ? "watchdogd, " : "",
			  applied.conf.disks_count ? "lockd --cluster, " : "");
	return admin_await(admin, 0, "start clusterd", NULL, NULL) ?: admin_look(admin);
}

int setup_apply(struct admin *admin, const struct cluster_file *draft)
{
	char path[PATH_MAX], name[CLUSTER_WORD_BYTES + 1];

	snprintf(name, sizeof name, "%s\n", admin->names[admin->self]);
	folder_make_for(cluster_file_path(path, CLUSTER_FILE_NAME), FOLDER_UNLISTED);
	if (!draft_is_applied()) {
		if (admin_write(admin, path, name, strlen(name)) ||
		    draft_write(admin, draft, cluster_file_path(path, CLUSTER_FILE_APPLIED)))
			return admin->err.rc;
		admin_say(admin, "applied", "This is node %s of cluster %s.",
			  admin->names[admin->self], draft->conf.name);
	}
	if (has_systemd() && systemctl(admin, "enable", "clusterd.service"))
		return RC_STATE;
	/* These may run already, and know nothing of the cluster. */
	if (has_systemd() && admin_look(admin) == RC_UNREACHABLE &&
	    (systemctl(admin, "try-restart", "watchdogd.service") ||
	     systemctl(admin, "try-restart", "lockd.service")))
		return RC_STATE;
	return setup_start(admin);
}

/* ---- the cluster ---- */

static int resume_check(struct admin *admin, const struct cluster_file *draft)
{
	static struct cluster_file applied;

	if (draft_fetch(admin, &applied, NULL))
		return admin->err.rc;
	if (strcmp(applied.text, draft->text) == 0)
		return 0;
	return ADMIN_FAIL(admin, RC_STATE,
			  "cmapplyconf changes a cluster that runs; cmdeleteconf ends it, with "
			  "--local if the others have not joined",
			  "this node is in cluster %s already, with another configuration",
			  applied.conf.name);
}

static int first_node_prepare(struct admin *admin, const struct cluster_file *draft,
			      bool are_disks_checked)
{
	if (draft_new_check(admin, draft) || setup_self(admin, &draft->conf) ||
	    (!are_disks_checked && disk_checks_run(admin, admin->self, &draft->conf, nullptr)))
		return admin->err.rc;
	return key_make(admin) ?: setup_disks(admin, &draft->conf, 0);
}

int setup_found(struct admin *admin, struct cluster_file *draft, bool are_disks_checked)
{
	if (draft_networks_pair(admin, draft, nullptr) || draft_number(admin, draft, NULL))
		return admin->err.rc;
	if (draft_is_applied() ? resume_check(admin, draft)
			       : first_node_prepare(admin, draft, are_disks_checked))
		return admin->err.rc;
	for (const struct cluster_arbiter *it = draft->conf.arbiters;
	     it < draft->conf.arbiters + draft->conf.arbiters_count; it++)
		if (it->kind == CLUSTER_SERVER)
			admin_say(admin, "next",
				  "If the quorum server does not know this cluster yet, run here: "
				  "holdfast arbiter key %s | ssh %s holdfast arbiter add",
				  draft->conf.name, it->address);
	return setup_apply(admin, draft)
		       ?: invitation_serve(admin, admin_silent(admin, admin->nodes));
}

static int has_view(const json_t *status, const void *)
{
	return member_number(status, "epoch") != 0;
}

static int hears_all(const json_t *status, const void *context)
{
	const json_t *nodes = json_object_get(status, "nodes");
	size_t heard = 0;

	for (size_t i = 0; i < json_array_size(nodes); i++)
		heard += member_is(json_array_get(nodes, i), "state", "joining");
	return heard == json_array_size(nodes) || has_view(status, context);
}

static void arbiters_tell(struct admin *admin, unsigned creator)
{
	json_t *status = admin_status(admin, creator), *it;
	size_t i;

	json_array_foreach (json_object_get(status, "arbiters"), i, it) {
		if (!member_is(it, "kind", "disk") && member_text(it, "why")[0])
			admin_say(admin, "waiting",
				  "  waiting for arbiter %s: %s. If that takes too long, give this "
				  "command again.",
				  member_text(it, "name"), member_text(it, "why"));
	}
	json_decref(status);
}

/* The request of an interrupted command may be under way still. */
static int first_view_make(struct admin *admin, unsigned creator)
{
	int rc = admin_await(admin, creator, "hear all heartbeats (UDP)", hears_all, NULL);

	if (rc)
		return rc;
	arbiters_tell(admin, creator);
	rc = admin_ask_aloud(admin, creator, "create", NULL,
			     "the first view, which needs each node and arbiter");
	return rc == RC_BUSY ? admin_await(admin, creator, "make a view", has_view, NULL) : rc;
}

int setup_first_view(struct admin *admin)
{
	unsigned creator = 0;
	int is_formed = 0;

	FOR_EACH_NODE (n, admin->nodes) {
		json_t *status = admin_status(admin, n);

		if (!status)
			return admin->err.rc;
		is_formed |= has_view(status, NULL);
		json_decref(status);
		if (member_number(admin_node(admin, n), "votes") && (!creator || n == admin->self))
			creator = n;
	}
	return is_formed ? 0 : first_view_make(admin, creator);
}

int setup_form(struct admin *admin)
{
	nodes_t running;

	if (admin_ask_all(admin, admin->nodes, "run", &running) || setup_first_view(admin) ||
	    admin_await_members(admin, admin->nodes))
		return admin->err.rc;
	admin_say(admin, "formed", "Cluster %s is up, with %s.",
		  member_text(admin->status, "cluster"), ADMIN_NAMES(admin, admin->nodes));
	return 0;
}
