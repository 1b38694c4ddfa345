/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_watchdog.c - `holdfast watchdog`: the table of its subcommands.
 */
#include "cli/watchdog/cmd_watchdog.h"

#include "cli/common/options.h"
#include "cli/watchdog/watchdog.h"

struct watchdog_given watchdog_given;

static const struct option_row options_status[] = {
	{ "dir", 0, "DIR", "directory of the record of a test; default: /var/lib/holdfast",
	  .text = &watchdog_given.dir },
	{ .rows = options_output },
	{ 0 },
};

static const struct option_row options_test[] = {
	{ "for-real", 0, NULL, "do it: reset this machine", .flag = &cli_given.for_real },
	{ "by", 0, "WHO",
	  "who resets the machine: hardware (default; the devices alone) or self (watchdogd)",
	  .text = &watchdog_given.by, .words = "hardware|self" },
	{ "result", 0, NULL, "what came of the last --for-real; to be asked after the reset",
	  .flag = &watchdog_given.result },
	{ .rows = options_status },
	{ 0 },
};

const struct command watchdog_commands[] = {
	{ .name = "query",
	  .args = "",
	  .summary = "the watchdog devices of this machine, and what each is worth",
	  .details = "All of it is read from sysfs: no device is opened, for that starts many of "
		     "them.\nWho holds a device can be told by root alone.",
	  .options = options_output,
	  .exits = "0 a device can be used, 1 none can, 2 wrong use",
	  .run = watchdog_query_run },
	{ .name = "status",
	  .args = "",
	  .summary = "what watchdogd does: its devices, its clients, what it promises",
	  .options = options_status,
	  .exits = "0 it pets at least one device, 1 it cannot be told, 2 wrong use,\n"
		   "4 watchdogd does not run, 5 it pets, but no device works, 6 it pets no longer",
	  .run = watchdog_status_run },
	{ .name = "test",
	  .args = "",
	  .summary = "try watchdogd; with --for-real reset this machine, and prove it afterwards",
	  .details =
		  "Without options: registers as a client, renews, looks at the devices and says "
		  "goodbye.\nNothing is reset; that the machine resets is proven by --for-real "
		  "alone, which asks for\nits name to be typed. After the reset --result tells "
		  "what is proven.\n\nPROVEN: after the order this machine showed signs of life "
		  "until about when it was to\nbe reset, none beyond the bound, was not shut down "
		  "in order, and booted again soon;\nor the device says that it was its reset. "
		  "Whoever resets it by hand within the same\nseconds cannot be told apart.",
	  .options = options_test,
	  .exits = "0 passed, or proven (--result), 1 failed, not proven, or not done, 2 wrong "
		   "use,\n"
		   "4 watchdogd does not run",
	  .run = watchdog_test_run },
	{ .name = NULL },
};
