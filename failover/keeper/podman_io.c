/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * podman_io.c - what the agent podman starts and its control group does not hold, and the reverse.
 *
 * Callers: agent_io.c, call_io.c.
 *
 * S11: `podman restart` starts the container again outside that group, and no monitor sees it. The agent's stop takes a
 * container that is paused, or is stopping, for one that has ended. But podman gives it the same control group of its own
 * each time. So a mark names that one, and its processes are killed with those of the agent.
 */
#include <glob.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "failover/client/awake_io.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/storage.h"
#include "failover/package_names_wire.h"
#include "host/file.h"
#include "host/process.h"

#define NAME_SERVER "/usr/lib/podman/aardvark-dns"
#define PREFIX "/libpod-"

enum { ID_DIGITS = 64, GROUPS_BYTES = 8192, AGAIN_MS = 20 };

/* /proc/PID/cgroup, with a line feed before each line; "\n" if it has ended. */
static char *groups_read(pid_t pid, char text[GROUPS_BYTES])
{
	char path[32];

	snprintf(path, sizeof path, "/proc/%d/cgroup", (int)pid);
	text[0] = '\n';
	if (file_read(path, text + 1, GROUPS_BYTES - 1) < 0)
		text[1] = '\0';
	return text;
}

static int is_name_server(pid_t pid)
{
	struct stat found, program;
	char path[32];

	snprintf(path, sizeof path, "/proc/%d/exe", (int)pid);
	return stat(NAME_SERVER, &program) == 0 && stat(path, &found) == 0 &&
	       found.st_dev == program.st_dev && found.st_ino == program.st_ino;
}

struct started {
	char group[GROUP_NAME_BYTES];
	char line[GROUPS_BYTES]; /* as "\n0::/machine.slice/libpod-ID"; "": none was found */
};

static void member_look(pid_t pid, void *context)
{
	struct started *it = context;
	char text[GROUPS_BYTES], own[GROUPS_BYTES];

	/* The first container of a machine starts it for all. It holds nothing of the package. */
	if (is_name_server(pid))
		group_release(it->group, pid);
	for (char *at = groups_read(pid, text); !it->line[0] && (at = strstr(at, PREFIX));) {
		const char *line = memrchr(text, '\n', (size_t)(at - text));

		at += strlen(PREFIX);
		if (strspn(at, "0123456789abcdef") != ID_DIGITS)
			continue;
		snprintf(it->line, sizeof it->line, "%.*s", (int)(at + ID_DIGITS - line), line);
		/* This node may be a container itself. */
		if (strstr(groups_read(getpid(), own), it->line))
			it->line[0] = '\0';
	}
}

int podman_start_note(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	struct started it = {};

	if (!package_agent_setting(resource, "podman", "image"))
		return 0;
	group_derive(keeper->group, item_of(keeper, resource), 1, it.group);
	group_members_each(it.group, member_look, &it);
	return it.line[0] ? storage_mark_as(keeper, resource, "container", it.line, err) : 0;
}

/* Returns whether one may be left. */
static int members_kill(const char *line)
{
	char text[GROUPS_BYTES];
	glob_t all = {};
	int is_left = glob("/proc/[0-9]*", GLOB_NOSORT, NULL, &all) != 0;

	for (size_t i = 0; i < all.gl_pathc; i++) {
		const pid_t pid = (pid_t)strtol(basename(all.gl_pathv[i]), NULL, 10);
		struct process process;

		if (strstr(groups_read(pid, text), line) && kill(pid, SIGKILL) == 0)
			is_left |= process_look(pid, &process) == 0;
	}
	globfree(&all);
	return is_left;
}

void podman_container_end(const struct keeper *keeper, const struct resource *resource)
{
	char line[GROUPS_BYTES];

	if (!package_agent_setting(resource, "podman", "image") ||
	    !storage_marked_as(keeper, resource, "container", line, sizeof line))
		return;
	for (unsigned round = 0; members_kill(line); round++) {
		if (round == 0)
			keeper_say(
				"%s: its container runs outside its control group, and is killed",
				resource->name);
		awake_sleep_until(awake_after(AGAIN_MS));
	}
	storage_unmark_as(keeper, resource, "container");
}
