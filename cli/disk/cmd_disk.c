/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_disk.c - `holdfast disk`: the table of its subcommands.
 */
#include "cli/disk/cmd_disk.h"

#include "cli/common/options.h"

static const struct option_row options_read_only[] = {
	{ .rows = options_timeout },
	{ .rows = options_output },
	{ 0 },
};

static const struct option_row options_rebind[] = {
	{ .rows = options_yes },
	{ .rows = options_read_only },
	{ 0 },
};

const struct command disk_commands[] = {
	{ .name = "init",
	  .args = "--name CLUSTER URL [URL [URL]]",
	  .summary = "prepare the disks of a cluster",
	  .details = "What is on a disk is overwritten only when --force names it.",
	  .options = disk_init_options,
	  .run = disk_init_command },
	{ .name = "show",
	  .args = "URL...",
	  .summary = "whose disk it is, and what the nodes have written last",
	  .options = options_read_only,
	  .run = disk_show_command },
	{ .name = "watch",
	  .args = "URL...",
	  .summary = "heartbeats as they come, until interrupted",
	  .details = "With --timeout it ends by itself.",
	  .options = options_read_only,
	  .run = disk_watch_command },
	{ .name = "test",
	  .args = "--rx|--tx URL",
	  .summary = "test that two nodes see each other's writes",
	  .details =
		  "Run it with --rx on one node and with --tx on the other. Each uses a slot that "
		  "no node\nowns: the last one (--rx) and the last but one (--tx), or that of "
		  "--node.",
	  .options = disk_test_options,
	  .run = disk_test_command },
	{ .name = "doctor",
	  .args = "URL...",
	  .summary = "check that disks suit a cluster: identity, speed, reservations, all nodes",
	  .details = "A running cluster is not disturbed: writes are measured in a block that is "
		     "set aside for\n"
		     "this node. Give --node if neither lockd nor the disk's slots identify this "
		     "node.",
	  .options = disk_doctor_options,
	  .exits = "0 fit (or doubtful), 1 something is unfit, 2 wrong use",
	  .run = disk_doctor_command },
	{ .name = "rebind",
	  .args = "URL [URL [URL]]",
	  .summary = "accept a lock disk whose contents were copied to another device",
	  .details = "Holdfast refuses a disk whose contents were copied from another device, "
		     "because somebody may\nstill use that one. Give several URLs if one disk "
		     "reports a different identity on each path.",
	  .options = options_rebind,
	  .run = disk_rebind_command },
	{ .name = "upgrade",
	  .args = "URL [URL [URL]]",
	  .summary = "convert lock disks of format 1, keeping their locks and epochs",
	  .details = "Stop lockd on all nodes first. If the command is interrupted, run it again.",
	  .options = options_read_only,
	  .run = disk_upgrade_command },
	{ .name = "lastwords",
	  .args = "URL...",
	  .summary = "show the last messages that each node wrote to the disk, to see why it died",
	  .options = disk_lastwords_options,
	  .run = disk_lastwords_command },
	{ .name = NULL },
};
