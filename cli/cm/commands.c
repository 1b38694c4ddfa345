/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * commands.c - the table of the cm commands, and their common options; see commands.h.
 */
#include "cli/cm/commands.h"

#include <string.h>

#include "cli/common/options.h"

struct cm_given cm_given;

static const char *probe;

const struct option_row cm_verbose_options[] = {
	{ "verbose", 'v', NULL, "show more detail", .flag = &cm_given.is_verbose },
	{ 0 },
};

const struct option_row cm_change_options[] = {
	{ .rows = cm_verbose_options },
	{ "preview", 't', NULL, "show what would happen, and change nothing",
	  .flag = &cm_given.is_preview },
	{ "timeout", 0, "SECONDS", "the limit of each wait; default: 900",
	  .seconds = &cli_given.timeout_ms, .least = 1, .most = TIMEOUT_MAX_MS },
	{ .rows = options_output },
	{ 0 },
};

const struct option_row cm_cluster_options[] = {
	{ "cluster", 'c', "CLUSTER", "fail unless this node is in that cluster",
	  .text = &cm_given.cluster },
	{ 0 },
};

const struct option_row cm_yes_options[] = {
	{ "yes", 'f', NULL, "do not ask first", .flag = &cli_given.yes },
	{ 0 },
};

const struct option_row cm_probe_options[] = {
	{ "probe", 'w', "HOW", "has no effect: heartbeats probe the networks all the time",
	  .text = &probe, .words = "none|local|full" },
	{ 0 },
};

const struct command *cm_command(const char *name)
{
	static const struct command *const commands[] = {
		&cmapplyconf,	&cmcheckconf, &cmdeleteconf, &cmgetconf, &cmgetpkgenv,
		&cmgetresource, &cmhaltcl,    &cmhaltnode,   &cmhaltpkg, &cmhaltserv,
		&cmmakepkg,	&cmmodnet,    &cmmodnode,    &cmmodpkg,	 &cmmovepkg,
		&cmquerycl,	&cmruncl,     &cmrunnode,    &cmrunpkg,	 &cmrunserv,
		&cmsetresource, &cmviewcl,    &cmviewconf,   NULL,
	};
	const struct command *const *it = commands;

	while (*it && strcmp((*it)->name, name) != 0)
		it++;
	return *it;
}
