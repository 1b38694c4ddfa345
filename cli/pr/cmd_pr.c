/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_pr.c - `holdfast pr`: the table of its subcommands, and their options.
 */
#include "cli/pr/cmd_pr.h"

#include "cli/common/options.h"
#include "cli/pr/session.h"
#include "host/nexus.h"

struct pr_given pr_given = { .nexus = NEXUS_PR };

static const struct option_row options_look[] = {
	{ "initiator", 0, "IQN", "iSCSI initiator name; default: that of this host",
	  .text = &pr_given.initiator },
	{ "nexus", 0, "N", "number of the session, 1 to 255; 0 to 31 are those of lockd",
	  .number = &pr_given.nexus, .least = 1, .most = UINT8_MAX },
	{ .rows = options_timeout },
	{ .rows = options_output },
	{ 0 },
};

static const struct option_row options_change[] = {
	{ "key", 0, "KEY",
	  "reservation key of this side: 0x and hexadecimal digits, or CLUSTER:NODE:INCARNATION",
	  .text = &pr_given.key },
	{ .rows = options_look },
	{ 0 },
};

static const struct option_row options_all_ports[] = {
	{ "all-target-ports", 0, NULL, "register for every port of the target (ALL_TG_PT)",
	  .flag = &pr_given.all_ports },
	{ 0 },
};

static const struct option_row options_type[] = {
	{ "type", 0, "TYPE", "we, ea, we-ro (default), ea-ro, we-ar or ea-ar",
	  .text = &pr_given.type, .words = "we|ea|we-ro|ea-ro|we-ar|ea-ar|1|3|5|6|7|8" },
	{ 0 },
};

static const struct option_row options_first[] = {
	{ "register", 0, NULL, "register the key first, in the same session",
	  .flag = &pr_given.registers },
	{ 0 },
};

static const struct option_row options_register[] = {
	{ "old-key", 0, "KEY", "the key that this initiator port is registered with now",
	  .text = &pr_given.old_key },
	{ "ignore-existing", 0, NULL,
	  "REGISTER AND IGNORE EXISTING KEY: whatever this port is registered with",
	  .flag = &pr_given.ignore_existing },
	{ "aptpl", 0, NULL,
	  "registrations and reservation are to survive a loss of power of the target",
	  .flag = &pr_given.aptpl },
	{ .rows = options_all_ports },
	{ .rows = options_change },
	{ 0 },
};

static const struct option_row options_unregister[] = {
	{ .rows = options_all_ports },
	{ .rows = options_change },
	{ 0 },
};

static const struct option_row options_reserve[] = {
	{ .rows = options_type },
	{ .rows = options_first },
	{ .rows = options_change },
	{ 0 },
};

static const struct option_row options_release[] = {
	{ .rows = options_type },
	{ .rows = options_change },
	{ 0 },
};

static const struct option_row options_clear[] = {
	{ "for-real", 0, NULL, "do it: eject the keys of others", .flag = &cli_given.for_real },
	{ .rows = options_yes },
	{ .rows = options_first },
	{ .rows = options_change },
	{ 0 },
};

static const struct option_row options_preempt[] = {
	{ .rows = options_type },
	{ "abort", 0, NULL,
	  "PREEMPT AND ABORT: also abort the commands that the ejected node has in flight",
	  .flag = &pr_given.aborts },
	{ .rows = options_clear },
	{ 0 },
};

const struct command pr_commands[] = {
	{ .name = "keys",
	  .args = "DISK",
	  .summary = "keys that are registered",
	  .details = "DISK is /dev/sdX, /dev/sgN, or iscsi://[user@]host[:port]/iqn/lun.",
	  .options = options_look,
	  .run = pr_keys_command },
	{ .name = "reservation",
	  .args = "DISK",
	  .summary = "who holds the reservation, and of which type",
	  .options = options_look,
	  .run = pr_reservation_command },
	{ .name = "capabilities",
	  .args = "DISK",
	  .summary = "what the target says that it can do",
	  .options = options_look,
	  .run = pr_capabilities_command },
	{ .name = "full-status",
	  .args = "DISK",
	  .summary = "every registration with its initiator port",
	  .options = options_look,
	  .run = pr_full_status_command },
	{ .name = "register",
	  .args = "--key KEY DISK",
	  .summary = "register a key, or put it in place of the one of this initiator port",
	  .options = options_register,
	  .run = pr_register_command },
	{ .name = "unregister",
	  .args = "--key KEY DISK",
	  .summary = "take the registration of this initiator port away",
	  .options = options_unregister,
	  .run = pr_unregister_command },
	{ .name = "reserve",
	  .args = "--key KEY DISK",
	  .summary = "take the reservation",
	  .options = options_reserve,
	  .run = pr_reserve_command },
	{ .name = "release",
	  .args = "--key KEY DISK",
	  .summary = "give the reservation up; registrations stay",
	  .options = options_release,
	  .run = pr_release_command },
	{ .name = "preempt",
	  .args = "--key KEY DISK VICTIM",
	  .summary = "eject another key, and take its reservation if it holds it",
	  .details =
		  "Without --for-real it shows which keys would be removed, and changes nothing.",
	  .options = options_preempt,
	  .run = pr_preempt_command },
	{ .name = "clear",
	  .args = "--key KEY DISK",
	  .summary = "remove all keys and the reservation",
	  .details =
		  "Without --for-real it shows which keys would be removed, and changes nothing.",
	  .options = options_clear,
	  .run = pr_clear_command },
	{ .name = NULL },
};
