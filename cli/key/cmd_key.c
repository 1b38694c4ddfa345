/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_key.c - `holdfast key`: the table of its subcommands.
 */
#include "cli/key/cmd_key.h"

#include "cli/common/completion.h"
#include "cli/common/options.h"
#include "diskhb/key_io.h"

const struct command key_commands[] = {
	{ .name = "new",
	  .args = "[FILE]",
	  .summary = "make a key for a new cluster; an existing file is never replaced",
	  .details = "Without FILE: $HOLDFAST_KEY_FILE, or " CLUSTER_KEY_PATH ".",
	  .options = options_output,
	  .complete = completion_files,
	  .exits = "0 made, 1 there is one already or it cannot be written, 2 wrong use",
	  .run = key_new_command },
	{ .name = "show",
	  .args = "[FILE]",
	  .summary = "the fingerprint of this node's key, to compare it with other nodes and disks",
	  .details = "Without FILE: $HOLDFAST_KEY_FILE, or " CLUSTER_KEY_PATH ".",
	  .options = options_output,
	  .complete = completion_files,
	  .exits = "0 there is a good one, 2 there is none, or its file is not to be trusted",
	  .run = key_show_command },
	{ .name = NULL },
};
