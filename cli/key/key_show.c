/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * key_show.c - `holdfast key show`: tell which key this node has.
 */
#include "cli/key/cmd_key.h"
#include "cli/key/fingerprint.h"
#include "diskhb/key_io.h"

int key_show_command(struct cli *cli)
{
	return fingerprint_print(cli, cluster_key_read, 0);
}
