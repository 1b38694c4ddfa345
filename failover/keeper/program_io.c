/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * program_io.c - what the drivers of scripts, agents and services have in common; see keeper.h.
 */
#include <fnmatch.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/path.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/storage.h"
#include "failover/package_names_wire.h"
#include "host/clock.h"
#include "host/program.h"
#include "lockd/client/commands_io.h"

enum { LOOK_MAX_MS = 50 };

static const char *device_of(const struct resource *resource)
{
	for (unsigned i = 0; i < resource->settings_count; i++)
		if (strcmp(resource->settings[i].name, "device") == 0)
			return resource->settings[i].value ?: "";
	return "";
}

static int is_guarded(const struct keeper *keeper, const struct resource *resource)
{
	return storage_is_guarded(keeper, device_of(resource));
}

/* S5: an ejection from the guarded disks is enough only for what can harm nothing else. */
static bool awaits_end(const struct keeper *keeper, const struct resource *resource)
{
	if (!resource)
		return !storage_guards(keeper);
	if (resource_reach(resource) == REACH_OF_DEVICE)
		return !storage_is_guarded_in_time(keeper, resource, device_of(resource),
						   is_guarded);
	return resource_awaits_end(keeper->package, resource, storage_guards(keeper));
}

unsigned program_needs(const struct keeper *keeper, const struct resource *resource)
{
	return awaits_end(keeper, resource) ? PROVEN_PROCESSES : 0;
}

void environment_set(const char *name, const char *fmt, ...)
{
	char *value;
	va_list ap;

	va_start(ap, fmt);
	if (vasprintf(&value, fmt, ap) < 0 || setenv(name, value, 1))
		abort();
	va_end(ap);
	free(value);
}

static int folder_find(const char *file, char folder[PATH_MAX], struct err *err)
{
	if (program_find(file, folder, err))
		return err->rc;
	*strrchr(folder, '/') = '\0';
	return 0;
}

int program_environment(const struct keeper *keeper, struct err *err)
{
	const struct package *package = keeper->package;
	char compat[PATH_MAX], path[PATH_MAX];
	struct err ignored;

	if (folder_find("compat/cmcluster.conf", compat, err))
		return err->rc;
	if (folder_find("holdfast", path, &ignored))
		strcpy(path, "/usr/bin");
	environment_set("PATH", "%s:%s:%s", compat, getenv("PATH"), path);
	environment_set("SGSBIN", "%s", path);
	environment_set("SGLBIN", "%s", path);
	environment_set("SGRUN", "/run/holdfast");
	/* Any user can lock the usual table, and mount(8) would wait for him. */
	environment_set("LIBMOUNT_UTAB", "%s/utab", keeper->folder);
	environment_set("HA_SBIN_DIR", "%s", compat);
	environment_set("SGCONF", "%s", access(PACKAGE_SGCONF, F_OK) ? compat : PACKAGE_SGCONF);
	environment_set("SGCONFFILE", "%s/cmcluster.conf", compat);
	environment_set("SG_UTILS", "%s/scripts/mscripts/utils.sh", compat);
	environment_set("SG_PACKAGE", "%s", package->name);
	environment_set("SG_PACKAGE_NAME", "%s", package->name);
	environment_set("SG_NODE", "%s", keeper->conf->nodes[keeper->self].name);
	keeper_log_path(package->name, package->log_file, path, sizeof path);
	/* Root's scripts open it by this path, so no user may have a say in where that leads. */
	environment_set("SG_SCRIPT_LOG_FILE", "%s",
			keeper_log_check(path, &ignored) ? "/dev/null" : path);
	environment_set("HOLDFAST_EPOCH", "%" PRIu64, keeper->order.epoch);
	for (unsigned i = 0; i < package->environment_count; i++)
		environment_set(package->environment[i].name, "%s",
				package->environment[i].value ?: "");
	return 0;
}

int program_is_away(const struct keeper *keeper, const char *path)
{
	/* A keeper does not know where a base or an agent mounts. */
	int may_come = package_has_base(keeper->package);

	for (unsigned i = 0; i < keeper->package->resources_count; i++) {
		const struct resource *it = &keeper->package->resources[i];

		may_come |= it->kind == RESOURCE_FILE_SYSTEM
				    ? strcmp(path, it->fs.directory) == 0 ||
					      path_is_below(path, it->fs.directory)
				    : resource_use(it).source != NULL;
	}
	return may_come && path[0] == '/' && access(path, F_OK) != 0;
}

int program_await_end(const char *group, int kills, mono_t until)
{
	for (int64_t ms = 1; !group_close(group); ms += ms < LOOK_MAX_MS) {
		if (mono_reached(clock_now(), until))
			return 0;
		lockd_commands_tidy(group);
		if (kills)
			group_kill(group);
		clock_sleep_until(mono_add_ms(clock_now(), ms));
	}
	return 1;
}

static int is_among(const char *word, const char *const *words)
{
	while (*words && strcmp(word, *words) != 0)
		words++;
	return *words != NULL;
}

static const char between[] = " \t\"';&|()";

static int matches(const char *word, const char *pattern)
{
	return fnmatch(pattern, word, FNM_EXTMATCH) == 0;
}

const char *program_leaves_unit(const char *command)
{
	char *rest, *word = strtok_r(strdupa(command), between, &rest);
	int is_of_sudo = 0; /* until the path of its command */

	for (const char *before = ""; word; before = word, word = strtok_r(NULL, between, &rest)) {
		const char *name = basename(word);
		const int is_value = matches(before, "--+([!=])") && !strchr(word, '/');

		if (is_of_sudo && matches(word, "@(--login|-*([A-Za-z])i*)"))
			return "sudo -i";
		is_of_sudo = strcmp(name, "sudo") == 0 ||
			     (is_of_sudo &&
			      (!strchr(word, '/') || *word == '-' ||
			       matches(before, "@(-*([A-Za-z])[DR]|--ch@(dir|root))")));
		if (is_value)
			continue;
		if (strcmp(name, "su") == 0)
			return "su";
		if (strcmp(name, "systemd-run") == 0)
			return "systemd-run";
		if (strcmp(name, "runuser") == 0 &&
		    !matches(rest + strspn(rest, between), "@(-u|--user)*"))
			return "runuser without -u as its first option";
	}
	return NULL;
}

/* Of one command of the shell. */
static int starts_container(const char *command, int is_unit)
{
	static const char *const engines[] = { "docker", "docker-compose", "nerdctl",	    "ctr",
					       "podman", "podman-compose", "podman-remote", NULL };
	static const char *const verbs[] = { "run", "start", "restart", "up", "play", NULL };
	static const char *const owners[] = { "--user", "--group", NULL };
	char *rest, *word = strtok_r(strdupa(command), between, &rest);
	int has_engine = 0;

	for (const char *before = ""; word; before = word, word = strtok_r(NULL, between, &rest)) {
		const char *name = basename(word);

		if (is_unit &&
		    (strcmp(name, "lxc-start") == 0 ||
		     (strcmp(name, "systemd-nspawn") == 0 && !strstr(command, "--keep-unit"))))
			return 1;
		if (has_engine && is_among(word, verbs))
			return 1;
		has_engine |= *word != '-' && !is_among(before, owners) && is_among(name, engines);
	}
	return 0;
}

int program_starts_container(const char *command, int is_unit)
{
	for (char *rest = strdupa(command); rest;)
		if (starts_container(strsep(&rest, ";&|"), is_unit))
			return 1;
	return 0;
}
