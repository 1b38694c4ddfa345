/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * arbiter_add.c - `holdfast arbiter add`: make the quorum server serve a cluster.
 */
#include <string.h>
#include <unistd.h>

#include "base/lines.h"
#include "cli/arbiter/cmd_arbiter.h"

int arbiter_add_run(struct cli *cli)
{
	char line[256] = "", name[128], key[128];
	struct err err;

	if (cli->args_count)
		return cli_usage(cli, "the line is a secret: give it on standard input");
	if (isatty(STDIN_FILENO))
		fputs("The line of `holdfast arbiter key`: ", stderr);
	size_t bytes = fgets(line, sizeof line, stdin) ? strlen(line) : 0;

	if (lines_clean("standard input", line, &bytes, LINES_SETTINGS, &err))
		return cli_usage(cli, "%s; %s", err.text, err.next);
	if (sscanf(line, "%127s %127s", name, key) != 2)
		return cli_usage(cli, "standard input lacks the line that `holdfast arbiter key` "
				      "prints on a node");
	return arbiterd_change(cli, "add", name, json_pack("{s:s}", "key", key), "added");
}
