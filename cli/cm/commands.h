/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * commands.h - the commands of Serviceguard: links to `holdfast`, which looks at the name that it was called by.
 *
 * Caller: main.c. Each is in the file of its name, and the Makefile makes a link for each such file.
 * As in Serviceguard, the exit status is 0 or 1.
 */
#ifndef HOLDFAST_CLI_CM_COMMANDS_H
#define HOLDFAST_CLI_CM_COMMANDS_H

#include "cli/common/command.h"

/* NULL: there is none of that name. */
const struct command *cm_command(const char *name);

extern const struct command cmapplyconf, cmcheckconf, cmdeleteconf, cmgetconf, cmgetpkgenv,
	cmhaltcl, cmhaltnode, cmhaltserv, cmmodnet, cmmodnode, cmquerycl, cmruncl, cmrunnode,
	cmrunserv, cmviewcl, cmviewconf;

extern const struct command cmgetresource, cmhaltpkg, cmmakepkg, cmmodpkg, cmmovepkg, cmrunpkg,
	cmsetresource;

#define CM_EXITS .exits = "0 done, 1 not", .usage_exit = 1

/* Options that several of them have. */
extern struct cm_given {
	int is_verbose, is_preview;
	const char *cluster;
} cm_given;

extern const struct option_row cm_verbose_options[]; /* -v */
extern const struct option_row cm_change_options[];  /* -v, -t, --timeout, and those of output */
extern const struct option_row cm_cluster_options[]; /* -c */
extern const struct option_row cm_yes_options[];     /* -f */
extern const struct option_row cm_probe_options[];   /* -w */

#endif
