/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * hints.c - subcommands that do not exist, and what does their job; see hints.h.
 */
#include "cli/common/hints.h"

#include <string.h>

static const struct {
	const char *commands, *words, *hint; /* in the first two, "|" parts the choices */
} hints[] = {
	{ "holdfast", "resource|resources|service",
	  "services are packages: holdfast package list|add|start|stop|move" },
	{ "holdfast", "constraint",
	  "a package has node_name and dependency_condition: man holdfast-package.conf" },
	{ "holdfast", "stonith", "see holdfast fence --help" },
	{ "holdfast", "property|config|configure",
	  "cmgetconf FILE, edit it, then cmapplyconf -C FILE" },
	{ "holdfast", "node",
	  "cmviewcl shows nodes, cmhaltnode -f takes one out, cmrunnode brings it back" },
	{ "holdfast|holdfast cluster", "standby",
	  "cmhaltnode -f moves all off a node, and halts it; cmmodnode -p only keeps new packages "
	  "away" },
	{ "holdfast|holdfast cluster", "unstandby|online",
	  "cmrunnode starts a halted node; cmmodnode -r ends a pause" },
	{ "holdfast|holdfast package", "maintenance|unmanage",
	  "use holdfast package maintain PACKAGE" },
	{ "holdfast|holdfast package", "cleanup|refresh|clear",
	  "holdfast package start PACKAGE forgets its failures; for one node: cmmodpkg -e -n NODE "
	  "PACKAGE" },
	{ "holdfast cluster", "status", "use holdfast status, or cmviewcl" },
	{ "holdfast cluster", "setup", "use holdfast cluster create" },
	{ "holdfast cluster", "start", "use cmruncl, or cmrunnode for one node" },
	{ "holdfast cluster", "stop", "use cmhaltcl, or cmhaltnode for one node" },
	{ "holdfast cluster", "destroy", "use cmdeleteconf" },
	{ "holdfast package", "restart",
	  "use holdfast package stop PACKAGE, then holdfast package start -n NODE PACKAGE; without "
	  "-n it may move" },
	{ "holdfast package", "status|failcount",
	  "use holdfast package list, or holdfast package show PACKAGE" },
	{ "holdfast package", "create", "use holdfast package add" },
	{ "holdfast package", "delete", "use holdfast package remove PACKAGE" },
	{ "holdfast package", "enable", "use holdfast package start PACKAGE" },
	{ "holdfast package", "disable", "use holdfast package stop PACKAGE" },
	{ "holdfast package", "manage", "use holdfast package maintain --off PACKAGE" },
	{ "holdfast package", "migrate|relocate|promote",
	  "use holdfast package move PACKAGE NODE" },
	{ "holdfast package", "ban",
	  "use cmmodpkg -d -n NODE PACKAGE, and holdfast package move if it runs there" },
	{ "holdfast package", "config|update|edit",
	  "holdfast package show --file PACKAGE >FILE, edit it, then holdfast package add "
	  "--replace FILE" },
};

static int is_among(const char *word, const char *choices)
{
	while (*choices) {
		const size_t length = strcspn(choices, "|");

		if (length == strlen(word) && strncmp(choices, word, length) == 0)
			return 1;
		choices += length + (choices[length] == '|');
	}
	return 0;
}

const char *hint_find(const char *command, const char *word)
{
	for (size_t i = 0; i < sizeof hints / sizeof *hints; i++)
		if (is_among(command, hints[i].commands) && is_among(word, hints[i].words))
			return hints[i].hint;
	return NULL;
}
