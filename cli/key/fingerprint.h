/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fingerprint.h - print the fingerprint of a cluster key. The key itself never leaves its file.
 *
 * Callers: `holdfast key new` and `show`.
 */
#ifndef HOLDFAST_CLI_FINGERPRINT_H
#define HOLDFAST_CLI_FINGERPRINT_H

#include "cli/common/command.h"
#include "diskhb/key_io.h"

/* Call `get` for the file that the arguments name, and print the result. Returns the exit status. */
int fingerprint_print(struct cli *cli, int (*get)(const char *, struct cluster_key *, struct err *),
		      int is_new);

#endif
