/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_lock.c - `holdfast lock`: the table of its subcommands.
 */
#include "cli/lock/cmd_lock.h"

#include <stdio.h>

#include "cli/common/options.h"

static const struct option_row options_record[] = {
	{ .rows = options_timeout },
	{ .rows = options_output },
	{ 0 },
};

static const struct option_row options_break[] = {
	{ .rows = options_config },
	{ .rows = options_output },
	{ 0 },
};

/* The lock, and then the command and its arguments. */
static void run_complete(const struct cli *cli)
{
	if (cli->args_count == 0)
		lock_names_complete(cli);
	else
		puts(":commands");
}

const struct command lock_commands[] = {
	{ .name = "status",
	  .args = "",
	  .summary = "show the state of this node's lockd: lease, watchdog, disks, other nodes",
	  .options = options_record,
	  .exits = "0 this node is active on all its disks, 1 it is not, or it was ejected,\nor "
		   "lockd does not answer, 2 wrong use",
	  .run = lock_status_command },
	{ .name = "claim",
	  .args = "--epoch N [VALUE]",
	  .summary = "claim the cluster lock, which decides which nodes continue after a split",
	  .details =
		  "For each epoch one claim is granted, ever, to one node; the same claim may be "
		  "repeated.\nVALUE is stored with it, up to 200 bytes.",
	  .options = lock_claim_options,
	  .exits = "0 granted, 1 lost or unknown, 2 wrong use",
	  .run = lock_claim_command },
	{ .name = "record",
	  .args = "",
	  .summary = "read the cluster lock's latest decision from the disks",
	  .options = options_record,
	  .exits = "0 read, 1 it cannot be read or is unknown, 2 wrong use",
	  .run = lock_record_command },
	{ .name = "run",
	  .args = "NAME -- COMMAND [ARGUMENT]...",
	  .summary = "run a command while this node holds a lock that no other node holds",
	  .details =
		  "The lock is held until no process of COMMAND is left; what it leaves behind "
		  "when it ends\nis ended too. When the lease of this node is being lost, COMMAND "
		  "gets SIGTERM, then\nSIGKILL, before others may have the lock. COMMAND finds "
		  "HOLDFAST_LOCK_NAME,\nHOLDFAST_LOCK_NODE and HOLDFAST_LOCK_TERM in its "
		  "environment; the term grows with each\nholder and serves as a fencing token.",
	  .options = lock_run_options,
	  .takes_command = 1,
	  .complete = run_complete,
	  .exits = "that of COMMAND, 128 and the number of the signal that ended it, or\n"
		   "120 the lock was not acquired, 121 it was lost and COMMAND ended, 122 lockd "
		   "does not "
		   "run,\nor was gone and COMMAND ended, 125 wrong use or a fault of this program, "
		   "126 COMMAND\ncannot be run, 127 it is not there",
	  .usage_exit = LOCK_EXIT_FAILED,
	  .run = lock_run_command },
	{ .name = "list",
	  .args = "[NAME]...",
	  .summary = "the named locks: who holds them, since when, and what becomes of the holder",
	  .options = options_output,
	  .complete = lock_names_complete,
	  .exits = "0 listed, 1 failed, or a NAME does not exist, 2 wrong use",
	  .run = lock_list_command },
	{ .name = "show",
	  .args = "NAME...",
	  .summary = "all that is known of a named lock",
	  .options = options_output,
	  .complete = lock_names_complete,
	  .exits = "0 shown, 1 failed, or a NAME does not exist, 2 wrong use",
	  .run = lock_show_command },
	{ .name = "break",
	  .args = "NAME",
	  .summary = "free a lock whose holder is dead",
	  .details = "Refused while the holder is alive, or not yet proven stopped. If nothing can "
		     "prove that\n"
		     "(a holder without a watchdog), the command offers to fence the holder. "
		     "Failing that, you\n"
		     "confirm that the holder has stopped by typing the name.",
	  .options = options_break,
	  .complete = lock_names_complete,
	  .exits = "0 it is free, 1 it is not, or that is not known, 2 wrong use",
	  .run = lock_break_command },
	{ .name = NULL },
};
