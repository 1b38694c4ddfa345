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
	/* Each as "\n0::/machine.slice/libpod-ID". A pod has a container of its own. */
	char lines[PATH_MAX];
	bool is_full;
};

static void member_look(pid_t pid, void *context)
{
	struct started *it = context;
	const size_t used = strlen(it->lines);
	char text[GROUPS_BYTES], own[GROUPS_BYTES];

	/* The first container of a machine starts it for all. It holds nothing of the package. */
	if (is_name_server(pid))
		group_release(it->group, pid);
	for (char *at = groups_read(pid, text); (at = strstr(at, PREFIX));) {
		char *line = memrchr(text, '\n', (size_t)(at - text));

		at += strlen(PREFIX);
		if (strspn(at, "0123456789abcdef") != ID_DIGITS)
			continue;
		line = strndupa(line, (size_t)(at + ID_DIGITS - line));
		/* This node may be a container itself. */
		if (strstr(groups_read(getpid(), own), line))
			continue;
		if (strstr(it->lines, line))
			return;
		if (used + strlen(line) < sizeof it->lines)
			memcpy(it->lines + used, line, strlen(line) + 1);
		else
			it->is_full = true;
		return;
	}
}

int podman_start_note(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	struct started it = {};

	if (!package_agent_setting(resource, "podman", "image"))
		return 0;
	group_derive(keeper->group, item_of(keeper, resource), 1, it.group);
	group_members_each(it.group, member_look, &it);
	if (it.lines[0] && storage_mark_as(keeper, resource, "container", it.lines, err))
		return err->rc;
	return it.is_full ? err_set(err, RC_CONFIG, "give each container an agent of its own",
				    "it has started more containers than can be watched")
			  : 0;
}

static int is_member(pid_t pid, const char *lines)
{
	char text[GROUPS_BYTES];

	groups_read(pid, text);
	for (size_t length; *lines; lines += length) {
		length = 1 + strcspn(lines + 1, "\n");
		if (memmem(text, strlen(text), lines, length))
			return 1;
	}
	return 0;
}

/* Returns whether one may be left. */
static int members_kill(const char *lines)
{
	glob_t all = {};
	int is_left = glob("/proc/[0-9]*", GLOB_NOSORT, NULL, &all) != 0;

	for (size_t i = 0; i < all.gl_pathc; i++) {
		const pid_t pid = (pid_t)strtol(basename(all.gl_pathv[i]), NULL, 10);
		struct process process;

		if (is_member(pid, lines) && kill(pid, SIGKILL) == 0)
			is_left |= process_look(pid, &process) == 0;
	}
	globfree(&all);
	return is_left;
}

void podman_container_end(const struct keeper *keeper, const struct resource *resource)
{
	char lines[PATH_MAX];

	if (!package_agent_setting(resource, "podman", "image") ||
	    !storage_marked_as(keeper, resource, "container", lines, sizeof lines))
		return;
	for (unsigned round = 0; members_kill(lines); round++) {
		if (round == 0)
			keeper_say(
				"%s: its container runs outside its control group, and is killed",
				resource->name);
		awake_sleep_until(awake_after(AGAIN_MS));
	}
	storage_unmark_as(keeper, resource, "container");
}
