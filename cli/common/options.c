/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * options.c - the options that several commands have; see options.h.
 */
#include "cli/common/options.h"

struct cli cli_given;

const struct option_row options_always[] = {
	{ "help", 'h', NULL, "this help", .flag = &cli_given.help },
	{ "version", 'V', NULL, "version of holdfast", .flag = &cli_given.version },
	{ 0 },
};

const struct option_row options_output[] = {
	{ "json", 'j', NULL, "print one JSON object per line instead of text",
	  .flag = &cli_given.json },
	{ "color", 0, "WHEN", "always, never, or auto: on a terminal, unless NO_COLOR is set",
	  .choice = &cli_given.colour, .words = "always|never|auto" },
	{ "no-color", 0, NULL, "the same as --color=never", .choice = &cli_given.colour,
	  .least = COLOUR_NEVER },
	{ 0 },
};

const struct option_row options_timeout[] = {
	{ "timeout", 't', "SECONDS", "give up after this many seconds",
	  .seconds = &cli_given.timeout_ms, .least = 1, .most = TIMEOUT_MAX_MS },
	{ 0 },
};

const struct option_row options_config[] = {
	{ "config", 'c', "FILE",
	  "cluster file; default: $HOLDFAST_CONF, the applied one, or " CONF_PATH_DEFAULT,
	  .text = &cli_given.conf_option },
	{ 0 },
};

const struct option_row options_yes[] = {
	{ "yes", 'y', NULL, "do not ask first; for scripts", .flag = &cli_given.yes },
	{ 0 },
};
