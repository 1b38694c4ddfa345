/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_key.c - `holdfast key`: the table of its subcommands.
 */
#include "cli/key/cmd_key.h"

#include "cli/common/completion.h"
#include "cli/common/options.h"
#include "diskhb/key_io.h"

static const struct option_row rotate_options[] = {
	{ .rows = options_timeout },
	{ .rows = options_output },
	{ 0 },
};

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
	  .exits = "0 the key is valid, 2 there is none, or its file has an unsafe owner or mode",
	  .run = key_show_command },
	{ .name = "rotate",
	  .args = "",
	  .summary = "give all nodes a new network key, while the cluster runs",
	  .details = "It may be interrupted at any time; running it again finishes the rotation.",
	  .options = rotate_options,
	  .exits = "0 all nodes accept only the new key, 1 not yet, 2 wrong use",
	  .run = key_rotate_command },
	{ .name = NULL },
};
