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
	{ "result", 0, NULL, "show the result of the last --for-real, after the reboot",
	  .flag = &watchdog_given.result },
	{ .rows = options_status },
	{ 0 },
};

const struct command watchdog_commands[] = {
	{ .name = "query",
	  .args = "",
	  .summary = "the watchdog devices of this machine, and how far each can be relied on",
	  .details = "All of it is read from sysfs: no device is opened, because opening arms many "
		     "watchdogs.\n"
		     "Only root can see which process holds a device.",
	  .options = options_output,
	  .exits = "0 a device can be used, 1 none can, 2 wrong use",
	  .run = watchdog_query_run },
	{ .name = "status",
	  .args = "",
	  .summary = "show watchdogd's devices, its clients, and how soon it guarantees a reset",
	  .options = options_status,
	  .exits = "0 it pets at least one device, 1 its state is unknown, 2 wrong use,\n"
		   "4 watchdogd does not run, 5 it pets, but no device works, 6 it pets no longer",
	  .run = watchdog_status_run },
	{ .name = "test",
	  .args = "",
	  .summary = "try watchdogd; with --for-real reset this machine, and prove it afterwards",
	  .details =
		  "Without options: registers as a client, renews, checks the devices and "
		  "unregisters.\n"
		  "Only --for-real resets the machine, after you have typed its name. After the "
		  "reboot,\n"
		  "--result reports whether the reset is proven.\n\nPROVEN means that the device "
		  "reports having caused the reset, or that the machine ran\n"
		  "until about the expected time and no longer than the limit, was not shut down "
		  "cleanly,\n"
		  "and booted again soon. A reset by hand within the same seconds looks the same.",
	  .options = options_test,
	  .exits = "0 passed, or proven (--result), 1 failed, not proven, or not done, 2 wrong "
		   "use,\n"
		   "4 watchdogd does not run",
	  .run = watchdog_test_run },
	{ .name = NULL },
};
