/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_device.c - `holdfast device`: the table of its subcommands.
 */
#include "cli/device/cmd_device.h"

#include "cli/common/completion.h"

const struct command device_commands[] = {
	{ .name = "check",
	  .args = "FILE",
	  .summary = "check a device profile for mistakes, and try it on a recorded walk",
	  .details = "FILE is a profile as holdfast-device(5) describes it; WALK holds lines "
		     "OID|TYPE|VALUE\n(.snmprec).",
	  .options = device_check_options,
	  .complete = completion_files,
	  .run = device_check_command },
	{ .name = "list",
	  .args = "",
	  .summary = "installed device profiles, and what each was tested on",
	  .options = device_list_options,
	  .run = device_list_command },
	{ .name = NULL },
};
