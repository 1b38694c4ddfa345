/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * unit_command_io.c - refuses a unit whose start moves its daemon out of the unit; see unit.h.
 *
 * Vendors' units and start scripts often call `su -` or `docker run`. The daemon then lives in a
 * login session or below the container engine, where killing the unit does not reach it (S11).
 */
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include "failover/keeper/keeper.h"
#include "failover/keeper/unit.h"
#include "host/file.h"

constexpr size_t COMMAND_BYTES = 32768;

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

/* The program's path and its arguments. argv[0] is left out, because a unit can set it freely. */
static void command_format(const json_t *command, char line[COMMAND_BYTES])
{
	const json_t *argv = json_array_get(command, EXEC_ARGV);

	snprintf(line, COMMAND_BYTES, "%s", json_string_value(json_array_get(command, EXEC_PATH)));
	for (size_t i = 1; i < json_array_size(argv); i++) {
		const size_t used = strlen(line);

		snprintf(line + used, COMMAND_BYTES - used, " %s",
			 json_string_value(json_array_get(argv, i)));
	}
}

static bool has_file_system(const struct package *package)
{
	for (unsigned r = 0; r < package->resources_count; r++)
		if (package->resources[r].kind == RESOURCE_FILE_SYSTEM)
			return true;
	return false;
}

int unit_scripts_check(const struct package *package, const json_t *properties, struct err *err)
{
	char line[COMMAND_BYTES];
	const json_t *command;
	size_t i;

	/* Unmounting a file system ends its users, in whatever control group they are. */
	if (has_file_system(package))
		return 0;
	json_array_foreach (json_object_get(properties, "ExecStart"), i, command) {
		char *rest = line;

		command_format(command, line);
		for (const char *word; (word = strsep(&rest, " =\n\"';"));)
			if (script_check(property_text(properties, "Id"), word, err))
				return err->rc;
	}
	return 0;
}

static int command_check(const char *unit, const json_t *command, bool is_main, struct err *err)
{
	char line[COMMAND_BYTES];
	const char *program;

	command_format(command, line);
	if (program_starts_container(line, 1))
		return err_set(err, RC_CONFIG,
			       "see \"Containers and guests\" in the guide's services.md",
			       "the container of %.100s would outlast a kill, and could then run "
			       "twice",
			       unit);
	program = is_main ? program_leaves_unit(line) : nullptr;
	if (program)
		return err_set(err, RC_CONFIG, "use User=, or run that command as a service",
			       "%.100s runs %s, so its processes would leave it and outlast a kill",
			       unit, program);
	return 0;
}

int unit_commands_check(const json_t *properties, struct err *err)
{
	static const char *const settings[] = { "ExecStartPre", "ExecStart", "ExecStartPost" };
	const json_t *command;
	size_t i;

	for (size_t s = 0; s < sizeof settings / sizeof *settings; s++) {
		json_array_foreach (json_object_get(properties, settings[s]), i, command) {
			if (command_check(property_text(properties, "Id"), command,
					  strcmp(settings[s], "ExecStart") == 0, err))
				return err->rc;
		}
	}
	return 0;
}
