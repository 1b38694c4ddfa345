/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * hints.h - subcommands that people try and that do not exist, most of them words of pcs and crm. Caller: main.c.
 */
#ifndef HOLDFAST_CLI_HINTS_H
#define HOLDFAST_CLI_HINTS_H

/* What does the job of `word` behind `command`, such as "holdfast package"; NULL: nothing is known. */
const char *hint_find(const char *command, const char *word);

#endif
