/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_cluster.c - `holdfast cluster`: the table of its subcommands.
 */
#include "cli/cluster/cmd_cluster.h"

#include "cli/common/options.h"

const struct command cluster_commands[] = {
	{ .name = "create",
	  .args = "NODE...",
	  .summary = "make a cluster of these nodes, and show the command for the others",
	  .details = "A NODE is a host's name, or NAME=IP with one address for each network: "
		     "a=10.0.0.1,10.1.0.1\n"
		     "Only --force overwrites data on a disk. If the command is interrupted, run "
		     "it again.",
	  .options = cluster_create_options,
	  .run = cluster_create_run },
	{ .name = "join",
	  .args = "ADDRESS",
	  .summary = "fetch the key and configuration from the inviting node, and start",
	  .options = cluster_join_options,
	  .run = cluster_join_run },
	{ .name = "invite",
	  .args = "NODE...",
	  .summary = "let nodes join that were added with cmapplyconf, or reinstalled",
	  .options = cluster_invite_options,
	  .run = cluster_invite_run },
	{ .name = "override",
	  .args = "[NODE]...",
	  .summary = "continue without the missing nodes, once they are proven to be off",
	  .details = "A node with a fence device is switched off. For any other node, confirm that "
		     "it is off\n"
		     "by typing its name.",
	  .options = cluster_override_options,
	  .run = cluster_override_run },
	{ .name = "confirm",
	  .args = "NODE",
	  .summary = "confirm that a lost node is off, when no fence device can prove it",
	  .options = options_output,
	  .run = cluster_confirm_run },
	{ .name = "events",
	  .args = "",
	  .summary = "print the membership, and then each event, as lines of JSON",
	  .options = cluster_events_options,
	  .run = cluster_events_run },
	{ .name = "metrics",
	  .args = "",
	  .summary = "the state of this node as OpenMetrics text",
	  .run = cluster_metrics_run },
	{ .name = NULL },
};
