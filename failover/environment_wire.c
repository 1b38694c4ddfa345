/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * environment_wire.c - a package as shell variables; see environment_wire.h.
 */
#include "failover/environment_wire.h"

#include <stdio.h>
#include <string.h>

struct lines {
	char *text;
	size_t length;
	int index; /* in the array; -1: a plain variable */
};

static void put(struct lines *lines, const char *name, const char *value)
{
	char *at = lines->text + lines->length;

	value = value ? value : "";
	if (lines->length + strlen(name) + 4 * strlen(value) + 32 > ENVIRONMENT_BYTES)
		return;
	at = stpcpy(at, name);
	if (lines->index >= 0)
		at += snprintf(at, 16, "[%d]", lines->index);
	at = stpcpy(at, "='");
	for (; *value; value++) {
		if (*value == '\'')
			at = stpcpy(at, "'\\'");
		*at++ = *value;
	}
	lines->length = (size_t)(stpcpy(at, "'\n") - lines->text);
}

/* A word stands for the number, unless it is NULL. */
static void number_put(struct lines *lines, const char *name, uint32_t number, const char *word)
{
	char digits[16];

	snprintf(digits, sizeof digits, "%u", number);
	put(lines, name, word ? word : digits);
}

static void seconds_put(struct lines *lines, const char *name, uint32_t ms)
{
	number_put(lines, name, ms / 1000 + (ms % 1000 != 0),
		   ms == UINT32_MAX ? "no_timeout" : NULL);
}

static void resource_put(struct lines *lines, const struct resource *resource)
{
	static const char *const names[RESOURCE_KINDS] = {
		"SG_EXTERNAL_PRE_SCRIPT", "SG_VG",	   "SG_FS_NAME",      "SG_IP_ADDRESS",
		"SG_EXTERNAL_SCRIPT",	  "SG_AGENT_NAME", "SG_SYSTEMD_UNIT", "SG_SERVICE_NAME",
	};

	put(lines, names[resource->kind], resource->name);
	if (resource->kind == RESOURCE_FILE_SYSTEM) {
		put(lines, "SG_FS_DIRECTORY", resource->fs.directory);
		put(lines, "SG_FS_TYPE", resource->fs.type);
		put(lines, "SG_FS_MOUNT_OPT", resource->fs.mount_options);
		put(lines, "SG_FS_UMOUNT_OPT", resource->fs.umount_options);
		put(lines, "SG_FS_FSCK_OPT", resource->fs.fsck_options);
	} else if (resource->kind == RESOURCE_ADDRESS) {
		put(lines, "SG_IP_SUBNET", resource->ip.subnet);
	} else if (resource->kind == RESOURCE_SERVICE) {
		const char *word = resource->restarts == PACKAGE_INFINITY ? "unlimited" : NULL;

		put(lines, "SG_SERVICE_CMD", resource->service.command);
		number_put(lines, "SG_SERVICE_RESTART", resource->restarts,
			   resource->restarts ? word : "none");
		put(lines, "SG_SERVICE_FAIL_FAST_ENABLED", resource->fails_fast ? "yes" : "no");
		seconds_put(lines, "SG_SERVICE_HALT_TIMEOUT", resource->halt_ms);
	}
}

void environment_write(const struct package *package, const char *log_path,
		       char text[ENVIRONMENT_BYTES])
{
	static const char *const types[] = { "failover", "multi_node", "promotable" };
	struct lines lines = { text, 0, -1 };
	int counts[RESOURCE_KINDS] = { 0 };

	text[0] = '\0';
	put(&lines, "SG_PACKAGE_NAME", package->name);
	put(&lines, "SG_PACKAGE_DESCRIPTION", package->description);
	put(&lines, "SG_PACKAGE_TYPE", types[package->type]);
	put(&lines, "SG_AUTO_RUN", package->auto_run ? "yes" : "no");
	put(&lines, "SG_NODE_FAIL_FAST_ENABLED", package->node_fails_fast ? "yes" : "no");
	seconds_put(&lines, "SG_RUN_SCRIPT_TIMEOUT", package->run_ms);
	seconds_put(&lines, "SG_HALT_SCRIPT_TIMEOUT", package->halt_ms);
	put(&lines, "SG_SCRIPT_LOG_FILE", log_path);
	for (unsigned i = 0; i < package->environment_count; i++)
		put(&lines, package->environment[i].name, package->environment[i].value);
	for (lines.index = 0; lines.index < (int)package->nodes_count; lines.index++)
		put(&lines, "SG_NODE_NAME", package->nodes[lines.index].name);
	for (lines.index = 0; lines.index < (int)package->subnets_count; lines.index++)
		put(&lines, "SG_MONITORED_SUBNET", package->subnets[lines.index]);
	for (lines.index = 0; lines.index < (int)package->criteria_count; lines.index++)
		put(&lines, "SG_GENERIC_RESOURCE_NAME", package->criteria[lines.index].name);
	for (unsigned i = 0; i < package->resources_count; i++) {
		lines.index = counts[package->resources[i].kind]++;
		resource_put(&lines, &package->resources[i]);
	}
}
