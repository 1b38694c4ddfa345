/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmdeleteconf.c - make the nodes of a halted cluster forget it.
 */
#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "cli/cluster/admin_wait.h"
#include "cli/cluster/draft.h"
#include "cli/cm/commands.h"
#include "cli/package/files.h"
#include "cluster/client/clusterd_client_io.h"
#include "cluster/client/keepers_io.h"
#include "diskhb/key_io.h"
#include "host/clock.h"
#include "lockd/client/lockd_client_io.h"

enum { LOOK_EVERY_MS = 50, LOCKD_END_MS = 3000 };

static int is_local;
static const char *packages[PACKAGES_MAX];
static unsigned packages_count;

static const struct option_row options[] = {
	{ .rows = cm_yes_options },
	{ .rows = cm_cluster_options },
	{ "package", 'p', "PACKAGE", "only these packages, which must be halted", .list = packages,
	  .count = &packages_count, .most = PACKAGES_MAX },
	{ "local", 0, NULL, "only this node; also if its clusterd does not run",
	  .flag = &is_local },
	{ .rows = cm_change_options },
	{ 0 },
};

/* A node that has never known a view runs nothing, and is halted on the way. */
static int halted_check(struct admin *admin, unsigned node)
{
	json_t *status = admin_status(admin, node);
	int is_idle = member_is(status, "state", "halted") || !member_number(status, "epoch");

	if (!status)
		return ADMIN_FAIL(admin, admin->err.rc, "run cmdeleteconf --local on each node",
				  "%s does not answer", admin->names[node]);
	json_decref(status);
	if (is_idle)
		return 0;
	return ADMIN_FAIL(admin, RC_STATE, "halt it first: cmhaltcl, or cmhaltnode",
			  "%s is running", admin->names[node]);
}

/* No command could stop a detached package afterwards. The keepers' files tell, for packaged may not run.
 * Node 0 is this one, without its clusterd. */
static int detached_check(struct admin *admin, unsigned node)
{
	json_t *left = NULL;
	char names[256];

	if (node ? admin_ask(admin, node, "packages-by-hand", NULL, &left)
		 : !(left = keepers_by_hand(&admin->err))) {
		json_decref(left);
		return admin->err.rc;
	}
	member_list(left, "here", names, sizeof names);
	json_decref(left);
	if (!names[0])
		return 0;
	return ADMIN_FAIL(admin, RC_STATE, "there: holdfast package give-back --stop PACKAGE",
			  "%s still runs package %s", node ? admin->names[node] : "this node",
			  names);
}

/* Before the question and after it. No nodes: this one, without its clusterd. */
static int idle_check(struct admin *admin, nodes_t nodes)
{
	FOR_EACH_NODE (n, nodes)
		if (halted_check(admin, n) || detached_check(admin, n))
			return admin->err.rc;
	return nodes ? admin_nodes_check(admin, nodes) : detached_check(admin, 0);
}

/* This node comes last, because it carries the requests. Its clusterd must be gone before a new one can start. */
static int nodes_forget(struct admin *admin, nodes_t nodes)
{
	struct admin_wait wait = admin_wait_begin(admin);
	nodes_t done;

	if (admin_ask_all(admin, nodes, "halt", &done) ||
	    admin_ask_all(admin, nodes & ~node_bit(admin->self), "delete", &done) ||
	    admin_ask(admin, 0, "delete", NULL, NULL))
		return admin->err.rc;
	while (!admin_silent(admin, node_bit(admin->self)) &&
	       admin_wait_check(admin, &wait, "", "clusterd to exit") == 0)
		clock_sleep_until(mono_add_ms(clock_now(), LOOK_EVERY_MS));
	return 0;
}

/* It ends when it misses the file. Until then it writes to the lock disk. */
static void lockd_await(struct admin *admin)
{
	const mono_t until = mono_add_ms(clock_now(), LOCKD_END_MS);
	struct err ignored;

	while (rpc_client_ask(&lockd_daemon, "peers", NULL, LOCKD_END_MS, NULL, &ignored) !=
	       RC_UNREACHABLE) {
		if (mono_reached(clock_now(), until)) {
			admin_say(admin, "warning",
				  "warning: lockd still runs here; stop it before you use the lock "
				  "disk again");
			return;
		}
		clock_sleep_until(mono_add_ms(clock_now(), LOOK_EVERY_MS));
	}
}

/* clusterd removes its socket only when its node is halted and owes no deadline. A restart or a crash leaves it. */
static int end_check(struct admin *admin)
{
	if (access(rpc_daemon_socket(&clusterd_daemon), F_OK) && errno == ENOENT)
		return 0;
	return ADMIN_FAIL(admin, RC_STATE, "start it, halt this node and try again; or reboot",
			  "clusterd has not ended in order, so this node may still be a member");
}

/* The lock keeps clusterd from starting meanwhile. */
static int files_forget(struct admin *admin)
{
	char path[PATH_MAX];
	const int fd = open(cluster_file_path(path, CLUSTER_FILE_LOCK), O_RDONLY | O_CLOEXEC);
	const char *socket = rpc_daemon_socket(&clusterd_daemon);
	int rc = 0;

	if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB))
		rc = ADMIN_FAIL(admin, RC_STATE, "try again, or stop it",
				"clusterd runs, and has not answered");
	else if (end_check(admin) || cluster_file_void(&admin->err) ||
		 clusterd_deletion_tell(socket, &admin->err) || cluster_file_remove(&admin->err))
		rc = admin->err.rc;
	if (fd >= 0)
		close(fd);
	return rc;
}

static int forget(struct admin *admin)
{
	static struct cluster_file applied;
	char names[ADMIN_NAMES_BYTES] = "this node";
	nodes_t nodes = 0;
	int rc;

	/* A file that is damaged can be deleted too. */
	if (draft_fetch(admin, &applied, cm_given.cluster)) {
		if (cm_given.cluster || !draft_is_applied())
			return admin->err.rc;
		applied.conf.guards_count = 0;
	}
	rc = admin_look(admin);
	if (rc == RC_UNREACHABLE && !is_local)
		return ADMIN_FAIL(admin, rc, "start it, or say --local on each node",
				  "clusterd does not run");
	if (rc && rc != RC_UNREACHABLE)
		return rc;
	if (rc == 0) {
		nodes = is_local ? node_bit(admin->self) : admin->nodes;
		admin_names(admin, nodes, names);
	}
	if (idle_check(admin, nodes) || (!nodes && end_check(admin)))
		return admin->err.rc;
	if (cm_given.is_preview) {
		admin_say(admin, "preview", "Would delete the configuration on %s.", names);
		return 0;
	}
	if (admin_consent(admin, "Delete the cluster configuration?") || idle_check(admin, nodes) ||
	    (nodes ? nodes_forget(admin, nodes) : files_forget(admin)))
		return admin->err.rc;
	lockd_await(admin);
	admin_say(admin, "done", "Deleted the configuration on %s. Disks and %s stay as they are.",
		  names, cluster_key_path());
	/* After --local the others may go on, and need their keys. */
	for (unsigned g = 0; !is_local && g < applied.conf.guards_count; g++)
		admin_say(admin, "warning",
			  "warning: %s may stay reserved, so that only its last holder can write; "
			  "free it: holdfast pr clear --for-real --register --key KEY %s "
			  "(holdfast pr keys tells KEY)",
			  applied.conf.guards[g].url, applied.conf.guards[g].url);
	return 0;
}

static int packages_forget(struct admin *admin)
{
	if (admin_look(admin) ||
	    admin_cluster_check(admin, member_text(admin->status, "cluster"), cm_given.cluster))
		return admin->err.rc;
	admin->cli->args = (char *const *)packages;
	admin->cli->args_count = packages_count;
	return change_each(admin, change_delete);
}

static int run(struct cli *cli)
{
	if (packages_count && is_local)
		return cli_usage(cli, "a package is deleted on all nodes or on none");
	return admin_run(cli, packages_count ? packages_forget : forget);
}

const struct command cmdeleteconf = {
	.name = "cmdeleteconf",
	.args = "",
	.summary = "make the nodes of a halted cluster forget it",
	.options = options,
	.run = run,
	CM_EXITS,
};
