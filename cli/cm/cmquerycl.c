/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmquerycl.c - write a cluster file for some nodes, to edit and apply.
 */
#include "cli/cluster/draft.h"
#include "cli/cm/commands.h"

static struct draft_wish wish;
static const char *path;
static int ignored;

static const struct option_row options[] = {
	{ "node", 'n', "NODE", "a host's name, or NAME=IP with one address for each network",
	  .list = wish.nodes, .count = &wish.nodes_count, .most = CLUSTER_NODES_MAX },
	{ "lock", 'L', "DISK", "the lock disk: once, or once for each node", .list = wish.disks,
	  .count = &wish.disks_count, .most = CLUSTER_NODES_MAX },
	{ "quorum-server", 'q', "HOST", "a quorum server (arbiterd); ADDRESS is its second address",
	  .list = wish.servers, .count = &wish.servers_count, .most = CLUSTER_ARBITERS_MAX },
	{ "cluster", 'c', "CLUSTER",
	  "the cluster's name; on one of its nodes, add the given nodes to its file",
	  .text = &wish.name },
	{ "file", 'C', "FILE", "write it there; default: stdout", .text = &path },
	{ "quick", 'k', NULL, "has no effect: no disk is read", .flag = &ignored },
	{ .rows = cm_probe_options },
	{ .rows = cm_verbose_options },
	{ 0 },
};

static const char hints[] =
	"\n"
	"# More that you may want:\n"
	"# CLUSTER_LOCK_LUN      /dev/disk/by-id/...     before the first node; two nodes need an "
	"arbiter\n"
	"# GUARDED_DISK          db /dev/disk/by-id/...  only the holder of the lock db can write "
	"it\n"
	"# FENCE_LEVEL           1 bmc1                  below a node: what cuts its power\n"
	"# FENCE_DEVICE          bmc1\n"
	"#   FENCE_AGENT         fence_ipmi\n"
	"#   FENCE_OPTION        ip 192.0.2.101\n";

static int query(struct admin *admin)
{
	static struct cluster_file draft;
	int extends = wish.name && (draft_is_applied() || !wish.nodes_count);

	if (extends && wish.servers_count)
		return ADMIN_FAIL(admin, RC_CONFIG, "edit QS_HOST in the file",
				  "-q: the cluster keeps its arbiters");
	wish.has_disk_each |= extends && wish.disks_count;
	for (unsigned i = 1; wish.disks_count == 1 && i < wish.nodes_count; i++)
		wish.disks[i] = wish.disks[0];
	if ((extends && draft_fetch(admin, &draft, wish.name)) ||
	    draft_compose(admin, &draft, &wish))
		return admin->err.rc;
	if (!extends)
		draft_add(&draft, "%s", hints);
	if (draft_write(admin, &draft, path))
		return admin->err.rc;
	snprintf(draft.path, sizeof draft.path, "%s", path ?: "stdout");
	if (draft_check(admin, &draft))
		cli_warn(admin->cli, "still to do: %s; %s", admin->err.text, admin->err.next);
	if (path && cm_given.is_verbose)
		draft_write(admin, &draft, NULL);
	if (path)
		admin_say(admin, "done", "Wrote %s. Edit it, and then: cmcheckconf -C %s", path,
			  path);
	return 0;
}

static int run(struct cli *cli)
{
	if (!wish.nodes_count && !wish.name)
		return cli_usage(cli, "name the nodes: -n NODE -n NODE");
	if (wish.disks_count > 1 && wish.disks_count != wish.nodes_count)
		return cli_usage(cli, "give -L once, or once for each node");
	if (cli->args_count > (wish.servers_count == 1))
		return cli_usage(cli, "an argument is the second address of one quorum server");
	wish.alternate = cli->args_count ? cli->args[0] : NULL;
	wish.has_disk_each = wish.disks_count > 1;
	return admin_run(cli, query);
}

const struct command cmquerycl = {
	.name = "cmquerycl",
	.args = "[ADDRESS]",
	.summary = "write a cluster file for some nodes, to edit and apply",
	.options = options,
	.run = run,
	CM_EXITS,
};
