/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_quorum.c - `holdfast quorum`: the table of its subcommands.
 */
#include "cli/quorum/cmd_quorum.h"

#include "cli/common/completion.h"

const struct command quorum_commands[] = {
	{ .name = "explain",
	  .args = "[FILE]",
	  .summary =
		  "for each single or double failure and each split: who survives, why, how soon",
	  .details = "Without FILE: the configuration in force. Nothing is changed, and no node is "
		     "asked.",
	  .options = quorum_explain_options,
	  .complete = completion_files,
	  .run = quorum_explain_run },
	{ .name = NULL },
};
