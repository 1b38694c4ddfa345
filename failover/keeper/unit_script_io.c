/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * unit_script_io.c - refuses a unit whose start script moves its daemon out of the unit; see unit.h.
 *
 * Vendors' start scripts and SysV scripts often call `su -` or `docker run`. The daemon then lives
 * in a login session or below the container engine, where killing the unit does not reach it (S11).
 */
#include <fnmatch.h>
#include <string.h>

#include "failover/keeper/keeper.h"
#include "failover/keeper/unit.h"
#include "host/file.h"

static bool matches(const char *text, const char *pattern)
{
	return fnmatch(pattern, text, FNM_EXTMATCH) == 0;
}

/* Files that are no shell scripts pass. */
static int script_check(const char *unit, const char *path, struct err *err)
{
	static char text[256 * 1024];
	char *rest = text;
	unsigned number = 1;

	if (!matches(path, "/!(@(dev|proc|run|sys)/*)") || file_read(path, text, sizeof text) < 0 ||
	    !matches(strsep(&rest, "\n"), "#!*[/ ]?(ba|da|k|z)sh?([[:space:]]*)"))
		return 0;
	for (const char *line; (line = strsep(&rest, "\n"));) {
		const char *program;

		number++;
		if (matches(line, "*([[:space:]])@(#|echo |printf |logger |log_)*"))
			continue;
		program = program_starts_container(line, 1) ? "a container"
							    : program_leaves_unit(line);
		if (program)
			return err_set(err, RC_CONFIG,
				       "use User= or runuser -u, or run the program as a service "
				       "of the package",
				       "%.100s:%u: %.60s runs %s, whose processes would outlast a "
				       "kill of the unit and could then run twice",
				       path, number, unit, program);
	}
	return 0;
}

int unit_scripts_check(const struct keeper *keeper, const char *name, struct err *err)
{
	char shown[SHOWN_BYTES], *rest = shown;

	/* Unmounting a file system ends its users, wherever they are. */
	for (const struct resource *it = keeper->package->resources; it < resources_end(keeper);
	     it++)
		if (it->kind == RESOURCE_FILE_SYSTEM)
			return 0;
	if (unit_properties_show(name, "--property=ExecStart", shown, err))
		return err->rc;
	for (const char *word; (word = strsep(&rest, " =\n\"';"));)
		if (script_check(name, word, err))
			return err->rc;
	return 0;
}
