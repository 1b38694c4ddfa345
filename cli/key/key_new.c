/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * key_new.c - `holdfast key new`: make the key of a new cluster.
 */
#include "cli/key/cmd_key.h"
#include "cli/key/fingerprint.h"
#include "diskhb/key_io.h"

int key_new_command(struct cli *cli)
{
	return fingerprint_print(cli, cluster_key_create, 1);
}
