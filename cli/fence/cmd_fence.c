/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_fence.c - the table of `holdfast fence`.
 */
#include "cli/fence/cmd_fence.h"

#include "cli/common/options.h"
#include "cli/fence/fence.h"

enum { PARALLEL_MOST = 1024 };

struct fence_given fence_given;

static const struct option_row options_list[] = {
	{ .rows = options_config },
	{ .rows = options_output },
	{ 0 },
};

static const struct option_row options_status[] = {
	{ .rows = options_config },
	{ "timeout", 't', "SECONDS", "time for each target, retries and further levels included",
	  .seconds = &cli_given.timeout_ms, .least = 1, .most = TIMEOUT_MAX_MS },
	{ "parallel", 'p', "N", "how many agents may run at the same time",
	  .number = &fence_given.parallel, .least = 1, .most = PARALLEL_MOST },
	{ "all", 'a', NULL, "every target of the cluster file", .flag = &fence_given.all },
	{ "dry-run", 'n', NULL, "show what would run, and run nothing",
	  .flag = &fence_given.dry_run },
	{ "progress", 0, NULL, "print progress even without a terminal, one line for each change",
	  .flag = &cli_given.progress },
	{ .rows = options_output },
	{ 0 },
};

static const struct option_row options_switch[] = {
	{ .rows = options_status },
	{ .rows = options_yes },
	{ 0 },
};

static const struct option_row options_test[] = {
	{ "for-real", 0, NULL, "cut the power and turn it on again, level by level",
	  .flag = &cli_given.for_real },
	{ .rows = options_switch },
	{ 0 },
};

#define TARGETS_HELP "TARGET is a node of the cluster file, or a host list: node[1-64],db7."

#define CONFIRM_HELP                                                                               \
	"\nIt asks for confirmation with --all, for this machine itself, and for an outlet that\n" \
	"also feeds another target. Scripts give --yes."

const struct command fence_commands[] = {
	{ .name = "agents",
	  .args = "",
	  .summary = "the fence agents installed here, and whether their metadata is valid",
	  .options = options_output,
	  .run = fence_agents_run },
	{ .name = "list",
	  .args = "",
	  .summary = "devices and targets of the cluster file",
	  .options = options_list,
	  .run = fence_list_run },
	{ .name = "status",
	  .args = "TARGET...",
	  .summary = "read the power state of targets",
	  .details = TARGETS_HELP,
	  .options = options_status,
	  .complete = fence_targets_complete,
	  .two_means_off = 1,
	  .run = fence_status_run },
	{ .name = "on",
	  .args = "TARGET...",
	  .summary = "turn targets on and prove it",
	  .details = TARGETS_HELP
	  "\nIt asks for no confirmation; --yes is accepted and has no effect.",
	  .options = options_switch,
	  .complete = fence_targets_complete,
	  .run = fence_on_run },
	{ .name = "off",
	  .args = "TARGET...",
	  .summary = "cut the power of targets and prove it",
	  .details = TARGETS_HELP CONFIRM_HELP,
	  .options = options_switch,
	  .complete = fence_targets_complete,
	  .run = fence_off_run },
	{ .name = "reboot",
	  .args = "TARGET...",
	  .summary = "cut the power of targets, prove it, and turn them on again",
	  .details = TARGETS_HELP CONFIRM_HELP,
	  .options = options_switch,
	  .complete = fence_targets_complete,
	  .run = fence_reboot_run },
	{ .name = "test",
	  .args = "TARGET...",
	  .summary = "find out whether targets can be fenced; changes nothing without --for-real",
	  .details = TARGETS_HELP "\nEvery device of every level is asked: login, plug, privilege, "
				  "power state.",
	  .options = options_test,
	  .complete = fence_targets_complete,
	  .run = fence_test_run },
	{ .name = "history",
	  .args = "[TARGET...]",
	  .summary = "what was fenced, when, by which device, with what proof",
	  .details =
		  "TARGET is a name or a host list; it need not be in the cluster file any more.",
	  .options = fence_history_options,
	  .complete = fence_targets_complete,
	  .run = fence_history_run },
	{ .name = "ack",
	  .args = "[TARGET]",
	  .summary = "answer a waiting fence_meatware; without TARGET list who waits",
	  .details = "TARGET is the exact name of the machine. The answer is given at a terminal.",
	  .options = fence_ack_options,
	  .run = fence_ack_run },
	{ .name = NULL },
};
