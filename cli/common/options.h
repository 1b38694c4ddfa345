/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * options.h - the options that several commands have.
 *
 * Callers: a command's own rows (base/option.h) take these in with { .rows = options_output }. They go
 * to `cli_given`, which main.c hands to the command. A command that needs another help text
 * declares the option itself, and may use the same field.
 */
#ifndef HOLDFAST_CLI_OPTIONS_H
#define HOLDFAST_CLI_OPTIONS_H

#include "base/option.h"
#include "cli/common/command.h"

#define CONF_PATH_DEFAULT "/etc/holdfast/holdfast.conf"

enum { TIMEOUT_MAX_MS = 86400000 };

extern struct cli cli_given;

extern const struct option_row options_always[];  /* --help, --version: main.c adds them */
extern const struct option_row options_output[];  /* --json, --color, --no-color */
extern const struct option_row options_timeout[]; /* --timeout */
extern const struct option_row options_config[];  /* --config */
extern const struct option_row options_yes[];	  /* --yes */

#endif
