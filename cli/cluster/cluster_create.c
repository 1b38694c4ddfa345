/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cluster_create.c - `holdfast cluster create`: a running cluster from the names of its nodes and a disk.
 */
#include <unistd.h>

#include "base/timing_cluster.h"
#include "cli/cluster/cmd_cluster.h"
#include "cli/cluster/invitation.h"
#include "cli/cluster/setup.h"

static struct draft_wish wish = { .port = CLUSTER_PORT };

const struct option_row cluster_create_options[] = {
	{ "lock", 'L', "DISK", "an empty shared disk that decides a tie", .list = wish.disks,
	  .count = &wish.disks_count, .most = CLUSTER_ARBITERS_MAX },
	{ "quorum-server", 'q', "HOST",
	  "an arbiterd that decides a tie; HOST:PORT for another port", .list = wish.servers,
	  .count = &wish.servers_count, .most = CLUSTER_ARBITERS_MAX },
	{ "guard", 0, "LOCK=DISK", "a data disk that only the holder of that lock can write",
	  .list = wish.guards, .count = &wish.guards_count, .most = CLUSTER_GUARDS_MAX },
	{ "name", 0, "CLUSTER", "its name; default: made of the nodes' names", .text = &wish.name },
	{ "fast", 0, NULL, "suspect a node after 0.4 s of silence, and not after 2 s",
	  .flag = &wish.is_fast },
	{ "member-timeout", 0, "SECONDS", "suspect a node after this many seconds of silence",
	  .seconds = &wish.member_ms, .least = TIMING_MEMBER_MIN_MS, .most = TIMING_MEMBER_MAX_MS },
	{ "drain", 0, "SECONDS", "how late a write of a lost node may land: IO_DRAIN_TIME",
	  .seconds = &wish.drain_ms, .least = 1, .most = 600000 },
	{ "watchdog", 0, "SECONDS",
	  "the longest timeout of a node's watchdog, or \"none\"; default: 10",
	  .text = &wish.watchdog },
	{ "virtual", 0, NULL,
	  "the nodes are virtual machines, which can pause and resume: never take over on a "
	  "timeout alone",
	  .flag = &wish.is_virtual },
	{ "watchdog-proof", 0, NULL, "a watchdog proves the end even of a virtual machine",
	  .flag = &wish.trusts_watchdog },
	{ "port", 0, "N", "port for heartbeats and commands; invitations use the next port",
	  .number = &wish.port, .least = 1, .most = 65534 },
	{ "config", 'c', "FILE",
	  "take the fence devices from this file; default: " CONF_PATH_DEFAULT,
	  .text = &cli_given.conf_option },
	{ .rows = setup_force_options },
	{ "yes", 'y', NULL, "with --force: confirm that nothing of the old cluster still runs",
	  .flag = &cli_given.yes },
	{ .rows = setup_node_options },
	{ .rows = invitation_options },
	{ .rows = options_timeout },
	{ .rows = options_output },
	{ 0 },
};

static int create(struct admin *admin)
{
	static struct cluster_file draft;

	if (draft_compose(admin, &draft, &wish) || draft_check(admin, &draft) ||
	    (wish.fence_path && draft_power_check(admin, &draft, wish.fence_path)))
		return admin->err.rc;
	for (unsigned g = 0; g < draft.conf.guards_count; g++)
		if (draft_guard_find(admin, draft.conf.guards[g].url))
			return admin->err.rc;
	if (setup_found(admin, &draft, false) || setup_form(admin))
		return admin->err.rc;
	admin_say(admin, "next", "See how well it is protected: holdfast status");
	return 0;
}

int cluster_create_run(struct cli *cli)
{
	if (cli->args_count < 1 || cli->args_count > CLUSTER_NODES_MAX)
		return cli_usage(cli, "name all nodes, this one too; %d at most",
				 CLUSTER_NODES_MAX);
	if (cli->args_count == 2 && wish.disks_count + wish.servers_count == 0)
		return cli_usage(cli,
				 "two nodes need an arbiter: --lock DISK, or --quorum-server HOST");
	if (wish.is_virtual && wish.trusts_watchdog)
		return cli_usage(cli, "--virtual contradicts --watchdog-proof; give one of them");
	for (size_t i = 0; i < cli->args_count; i++)
		wish.nodes[wish.nodes_count++] = cli->args[i];
	if (cli->conf_option || access(cli->conf_path, F_OK) == 0)
		wish.fence_path = cli->conf_path;
	return admin_run(cli, create);
}
