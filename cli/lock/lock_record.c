/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_record.c - `holdfast lock record`: what the cluster lock has decided last.
 */
#include "cli/lock/cmd_lock.h"
#include "cli/lock/decision.h"

int lock_record_command(struct cli *cli)
{
	if (cli->args_count)
		return cli_usage(cli, "%s: no argument is expected", cli->args[0]);
	return decision_ask(cli, "record", json_object(), "decided");
}
