/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * probe_io.c - is the device, volume group, address or unit of a package in use on this machine? Caller: keeper.c.
 *
 * The kernel is asked, and only the agents of known servers: many a monitor says "running" on every node.
 * A second probe looks whether a control script has changed since it was applied.
 */
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "failover/client/device_name_io.h"
#include "failover/client/permit_io.h"
#include "failover/keeper/agent.h"
#include "failover/keeper/storage.h"
#include "failover/keeper/systemd_io.h"
#include "failover/keeper/unit.h"
#include "host/device.h"
#include "host/loop_device.h"
#include "host/trust.h"

static int begins_with(const char *text, const char *head)
{
	return strncmp(text, head, strlen(head)) == 0;
}

/* Any other name may mean a disk of its own on a node that is not the package's. */
static int is_unique(const char *device)
{
	return begins_with(device, "UUID=") || begins_with(device, "/dev/disk/by-uuid/") ||
	       begins_with(device, "/dev/disk/by-id/");
}

/* An exclusive open sees the mounts of all namespaces. A device that is missing is not in use.
 * A path that a user could lead to another device is not opened. */
static int device_probe(const struct keeper *keeper, const char *device, struct err *err)
{
	char tag[PATH_MAX];
	struct err ignored;
	int rc = 0;

	if (device[0] != '/')
		rc = storage_tag_is_free(keeper, device, &ignored);
	else if (file_system_is_exposed(device) || trust_mount_check(device, &ignored))
		return 0;
	else if (device_may_be_used(device, &ignored) ||
		 device_loop_check(device, LOOPS_WRITABLE, &ignored))
		rc = ignored.rc;
	else if (device_link_tag(device, tag, sizeof tag))
		rc = storage_tag_is_free(keeper, tag, &ignored);
	if (rc == 0)
		return 0;
	if (rc != RC_BUSY)
		return err_set(err, RC_STATE, "see blkid there, and that it is not mounted",
			       "cannot tell whether %s is in use", device);
	return err_set(err, RC_BUSY, "unmount it there, and take it out of /etc/fstab",
		       "%s is mounted or in use", device);
}

static int group_probe(const struct resource_use *use, struct err *err)
{
	if (!volumes_are_active(use->group, use->volume))
		return 0;
	if (use->volume)
		return err_set(err, RC_BUSY,
			       "there: lvchange -an, and lvchange --setautoactivation n",
			       "volume %s/%s is active", use->group, use->volume);
	return err_set(err, RC_BUSY, "there: vgchange -an, and vgchange --setautoactivation n",
		       "volume group %s is active", use->group);
}

/* Returns the enum agent_state. It changes the environment. */
static int server_monitor(const struct keeper *keeper, const struct resource *resource)
{
	constexpr uint32_t MONITOR_LIMIT_MS = 4000;
	struct agent agent;
	struct err ignored;

	if (program_environment(keeper, &ignored))
		return STATE_FAILED;
	agent_prepare(&agent, keeper, resource);
	agent.monitor_limit_ms = MONITOR_LIMIT_MS;
	if (agent_settings_check(keeper, &agent, &ignored))
		return STATE_FAILED;
	return agent_monitor(&agent, 0, &ignored);
}

/* In a child, so that no agent gets the parameters of another. */
static int server_probe(const struct keeper *keeper, const struct resource *agent, struct err *err)
{
	const pid_t pid = fork();
	int status = SIGKILL;

	if (pid == 0)
		_exit(server_monitor(keeper, agent));
	if (pid > 0)
		waitpid(pid, &status, 0);
	const enum agent_state state = WIFEXITED(status) ? WEXITSTATUS(status) : STATE_FAILED;

	if (agent_state_is_absent(state))
		return 0;
	if (agent_state_is_running(state))
		return err_set(err, RC_BUSY,
			       "stop it there, and its unit with systemctl disable --now; if it is "
			       "another package's, give each its own pid file",
			       "the server of agent %s runs", agent->name);
	return err_set(err, RC_STATE, "see that it does not run there",
		       "agent %s does not tell whether its server runs", agent->name);
}

/* The parts of a unit that the package names are stopped at its start. */
static int unit_probe(const struct resource *resource, struct err *err)
{
	if (resource->kind == RESOURCE_UNIT)
		return !systemd_is_present() ? 0 : unit_name_probe(resource->name, err);
	return unit_stray_probe(resource_use(resource).unit, err);
}

/* The probe has a deadline, and a silent systemd outlasts it. One that cannot tell must not hide one that runs. */
static int programs_probe(const struct keeper *keeper, struct err *err)
{
	const struct resource *first = keeper->package->resources, *end = resources_end(keeper);
	struct err why;
	int rc = 0;

	for (const struct resource *it = first; it < end && rc != RC_BUSY; it++)
		if (resource_use(it).is_server && server_probe(keeper, it, &why))
			rc = (*err = why).rc;
	for (const struct resource *it = first; it < end && rc != RC_BUSY; it++)
		if (unit_probe(it, &why))
			rc = (*err = why).rc;
	return rc;
}

int probe_package(const struct keeper *keeper, struct err *err)
{
	const struct package *package = keeper->package;
	const int is_its_node = package_may_run_on(package, keeper->conf->nodes[keeper->self].name);
	int rc = 0;

	/* From the last on, for that is the order in which the admin must end them. */
	for (unsigned r = package_is_probed(package) ? package->resources_count : 0; r--;) {
		const struct resource_use use = resource_use(&package->resources[r]);

		if (use.device && (is_its_node || is_unique(use.device)) &&
		    device_probe(keeper, use.device, err))
			rc = err->rc;
		if (rc == RC_BUSY || (use.address && agent_address_probe(use.address, err)) ||
		    (use.group && is_its_node && group_probe(&use, err)))
			return err->rc;
		if (use.unit && is_its_node && unit_is_seen_active(use.unit) &&
		    !(use.is_server && permit_is_given(use.unit)) && unit_name_probe(use.unit, err))
			return err->rc;
	}
	return package_is_probed(package) && is_its_node ? programs_probe(keeper, err) ?: rc : rc;
}

enum script_flaw probe_script(const struct keeper *keeper, struct err *err)
{
	const struct resource *script = package_control_script(keeper->package);

	if (!script)
		return SCRIPT_FITS;
	if (program_environment(keeper, err) || driver_of(script)->validate(keeper, script, err))
		return SCRIPT_BROKEN;
	/* What is valid and cannot be read lies on a file system of the package. A user may have put a link there since. */
	const char *text = script->script.is_customer ? script_text(script->name) : nullptr;

	return text ? control_script_compare(keeper->package, script->name, text, err)
		    : SCRIPT_FITS;
}
