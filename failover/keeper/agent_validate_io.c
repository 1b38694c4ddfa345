/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * agent_validate_io.c - could an agent start on this machine? See agent.h.
 */
#include <fnmatch.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "failover/client/permit_io.h"
#include "failover/keeper/agent.h"
#include "failover/keeper/mount_secret_io.h"
#include "failover/keeper/storage.h"
#include "failover/keeper/unit.h"
#include "failover/package_names_wire.h"
#include "host/executable.h"
#include "host/trust.h"

/* Debian's init scripts do nothing while their unit is masked, and exit with 0. */
static int mask_check(const char *script, struct err *err)
{
	static const char *const roots[] = { "/etc", "/run", "/lib" };
	char path[PATH_MAX], real[PATH_MAX], id[UNIT_NAME_BYTES];

	for (size_t i = 0; i < sizeof roots / sizeof *roots; i++) {
		snprintf(path, sizeof path, "%s/systemd/system/%s", roots[i], unit_id(script, id));
		if (!realpath(path, real))
			continue;
		if (strcmp(real, "/dev/null") != 0)
			return 0;
		return err_set(err, RC_CONFIG,
			       "run systemctl unmask, and leave it disabled; if its vendor has "
			       "masked it, name the vendor's units",
			       "its unit is masked, so the script would do nothing");
	}
	return 0;
}

static int refusals_check(const struct package *package, const struct resource *resource,
			  struct err *err)
{
	const struct known_agent *known = known_agent(resource);

	for (size_t i = 0; i < AGENT_REFUSALS_MAX; i++) {
		const struct agent_refusal *refusal = &known->refusals[i];
		const char *value = agent_parameter(resource, refusal->parameter);

		if (value && fnmatch(refusal->pattern, value, FNM_EXTMATCH) == 0)
			return err_set(err, RC_CONFIG, refusal->next, "%s", refusal->cause);
	}
	if (known->replicates_by_notify && package->type == PACKAGE_PROMOTABLE)
		return err_set(err, RC_CONFIG, "keep the database on a shared disk, or on DRBD",
			       "its replication needs Pacemaker, so no copy would get the data");
	return 0;
}

int agent_settings_check(const struct keeper *keeper, const struct agent *agent, struct err *err)
{
	const struct resource *resource = agent->resource;
	const char *source = agent_value(resource, AGENT_SOURCE);

	if (refusals_check(keeper->package, resource, err) ||
	    (agent->is_init_script && mask_check(basename(agent->path), err)))
		return err->rc;
	if (!source)
		return 0;
	if (*source == '-')
		return err_set(err, RC_CONFIG, "name it as /dev/disk/by-uuid or by-label has it",
			       "device %.100s: only mount knows which device that is", source);
	return file_system_validate(keeper, resource, err);
}

/* Debian enables an init script when it installs it. */
static int boot_links_check(const char *script, struct err *err)
{
	char pattern[PATH_MAX];
	glob_t links;

	snprintf(pattern, sizeof pattern, "/etc/rc[2-5S].d/S[0-9][0-9]%s", script);
	if (glob(pattern, 0, nullptr, &links))
		return 0;
	err_set(err, RC_CONFIG, "run systemctl disable --now on each node",
		"it is enabled by %s, so a boot would start it without the cluster",
		links.gl_pathv[0]);
	globfree(&links);
	return err->rc;
}

/* A missing device does not count: an agent that refuses its device is believed. */
static bool names_missing_file(const struct resource *resource)
{
	for (unsigned i = 0; i < resource->settings_count; i++) {
		const char *value = resource->settings[i].value ?: "";

		if (*value == '/' && strncmp(value, "/dev/", 5) != 0 && access(value, F_OK))
			return true;
	}
	return false;
}

static bool names_address(const struct resource *resource, const char *address)
{
	for (unsigned i = 0; i < resource->settings_count; i++)
		if (package_addresses_same(address, resource->settings[i].value ?: ""))
			return true;
	return false;
}

/* validate-all runs while the package is down. Could a resource that starts earlier, or a
 * dependency, bring what the agent has missed? An address brings no file and no program. */
static bool may_be_provided(const struct keeper *keeper, const struct resource *resource,
			    int status)
{
	const bool wants_file = status == OCF_NOT_INSTALLED || status == OCF_NOT_CONFIGURED;

	for (unsigned i = 0; i < resource->settings_count; i++)
		if (program_is_away(keeper, resource->settings[i].value ?: ""))
			return true;
	if (status == OCF_NOT_CONFIGURED && !names_missing_file(resource))
		return false;
	for (const struct resource *it = keeper->package->resources; it < resource; it++)
		if (it->kind != RESOURCE_ADDRESS || !wants_file ||
		    names_address(resource, it->name))
			return true;
	return keeper->package->dependencies_count > 0;
}

static int ocf_validate(const struct keeper *keeper, struct agent *agent, struct err *err)
{
	const struct resource *resource = agent->resource;
	const int status = agent_run(agent, "validate-all", resource->monitor_ms, err);

	if (status == OCF_SUCCESS || status == OCF_UNIMPLEMENTED)
		return 0;
	/* Pacemaker never calls validate-all, so some agents refuse their own defaults there. */
	if (status == OCF_ARGUMENTS ||
	    (status == OCF_NOT_CONFIGURED && !resource->settings_count)) {
		const enum agent_state state = agent_monitor(agent, 0, &(struct err){});

		if (state == STATE_STOPPED || state == STATE_RUNNING || state == STATE_PROMOTED)
			return 0;
	}
	return status > 0 && may_be_provided(keeper, resource, status) ? 0 : err->rc;
}

int agent_validate(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	struct agent agent;

	agent_prepare(&agent, keeper, resource);
	if (agent_settings_check(keeper, &agent, err) || mount_secret_validate(resource, err))
		return err->rc;
	if (agent.class != CLASS_OCF &&
	    (trust_check(agent.path, TRUST_PROGRAM, err) || executable_check(agent.path, err) ||
	     boot_links_check(basename(agent.path), err)))
		return err->rc;
	if (agent_unit(&agent) && unit_boot_check(agent_unit(&agent), err))
		return err->rc;
	return agent.class == CLASS_OCF ? ocf_validate(keeper, &agent, err) : 0;
}
