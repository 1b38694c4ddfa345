/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * disk_lastwords.h - read the last words of the nodes from their lock disks.
 *
 * Callers: `holdfast disk lastwords` and `holdfast explain`.
 */
#ifndef HOLDFAST_CLI_DISK_LASTWORDS_H
#define HOLDFAST_CLI_DISK_LASTWORDS_H

#include "cli/common/command.h"
#include "diskhb/words.h"

typedef void lastwords_take(void *context, uint16_t node, const char *name,
			    const struct words_line *line);

/* Hand over the `last` lines of node `only`, oldest first; 0 means all. The disks are cli->args, one to three.
 * No line comes before an error. */
int disk_lastwords_read(const struct cli *cli, unsigned only, unsigned last, lastwords_take *take,
			void *context, struct err *err);

#endif
