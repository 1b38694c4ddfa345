/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * agent_io.c - the driver of OCF agents, LSB init scripts, and resource scripts of Heartbeat 1. Caller: call_io.c.
 *
 * S1: a start counts only when the agent's monitor or the kernel confirms it. A stop counts only when the monitor answers, and does not
 * contradict it; the caller then empties the control group.
 */
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "failover/client/awake_io.h"
#include "failover/client/permit_io.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/mount_secret_io.h"
#include "failover/keeper/mount_tools_io.h"
#include "failover/keeper/storage.h"
#include "failover/keeper/unit.h"
#include "failover/package_names_wire.h"
#include "host/clock.h"
#include "host/executable.h"
#include "host/file.h"
#include "host/net/ip_wire.h"
#include "host/trust.h"

/* OCF Resource Agent API 1.1, "Exit Status Codes". */
enum {
	OCF_SUCCESS,
	OCF_ERROR,
	OCF_ARGUMENTS,
	OCF_UNIMPLEMENTED,
	OCF_PERMISSION,
	OCF_NOT_INSTALLED,
	OCF_NOT_CONFIGURED,
	OCF_NOT_RUNNING,
	OCF_PROMOTED,
	OCF_FAILED_PROMOTED,
	OCF_DEGRADED = 190,
	OCF_DEGRADED_PROMOTED,
};

enum { LSB_NOT_RUNNING = 3 }; /* LSB Core 5.0, 22.2; 1 and 2 say that it has died */

enum { SETTLE_FIRST_MS = 50, SETTLE_MAX_MS = 1600 };

struct agent {
	enum { AGENT_OCF, AGENT_LSB, AGENT_HEARTBEAT } form;
	const struct resource *resource;
	int is_unsure;	   /* the last look took an answer for "not running" that may be an error */
	int may_be_broken; /* its status says "dead", as does a script that fails */
	uint32_t limit_ms; /* for each look; 0: only that of the whole call */
	uint32_t change_ms; /* likewise, for any other action */
	char path[PATH_MAX], said[1024];
};

#define META(name, ...) environment_set("OCF_RESKEY_CRM_meta_" name, __VA_ARGS__)

static void copies_tell(const struct keeper *keeper)
{
	const unsigned nodes = (unsigned)__builtin_popcount(keeper->conf->node_set);

	META("clone", "%d",
	     __builtin_popcount(keeper->conf->node_set & ((1U << (keeper->self - 1)) - 1)));
	META("clone_max", "%u", keeper->package->copies < nodes ? keeper->package->copies : nodes);
	META("clone_node_max", "1");
	META("globally_unique", "false");
	META("notify", "false");
	if (keeper->package->type != PACKAGE_PROMOTABLE)
		return;
	META("promotable", "true");
	META("promoted_max", "1");
	META("promoted_node_max", "1");
	META("master_max", "1");
	META("master_node_max", "1");
}

static void ocf_prepare(struct agent *agent, const struct keeper *keeper, const char *provider,
			const char *name)
{
	const struct resource *resource = agent->resource;
	const int is_path = *name == '/', length = is_path ? 0 : (int)(name - 1 - provider);
	char variable[256];

	setenv("OCF_ROOT", "/usr/lib/ocf", 0);
	setenv("LC_ALL", "C", 0); /* agents match the English words of their tools */
	if (is_path)
		snprintf(agent->path, sizeof agent->path, "%s", name);
	else
		snprintf(agent->path, sizeof agent->path, "%s/resource.d/%.*s/%s",
			 getenv("OCF_ROOT"), length, provider, name);
	environment_set("OCF_RA_VERSION_MAJOR", "1");
	environment_set("OCF_RA_VERSION_MINOR", "1");
	environment_set("OCF_RESOURCE_INSTANCE", "%s", resource->name);
	environment_set("OCF_RESOURCE_PROVIDER", "%.*s", length, provider);
	environment_set("OCF_RESOURCE_TYPE", "%s", basename(name));
	environment_set("OCF_EXIT_REASON_PREFIX", "ocf-exit-reason:");
	/* Agents choose the options of crm_attribute by it. */
	environment_set("OCF_RESKEY_crm_feature_set", "3.16.1");
	environment_set("HA_debug", "0");
	META("on_node", "%s", keeper->conf->nodes[keeper->self].name);
	META("on_node_uuid", "%u", keeper->self);
	if (keeper->package->type != PACKAGE_FAILOVER)
		copies_tell(keeper);
	for (unsigned i = 0; i < resource->settings_count; i++) {
		const struct package_setting *setting = &resource->settings[i];

		snprintf(variable, sizeof variable, "%s%s",
			 strcmp(setting->name, "OCF_CHECK_LEVEL") == 0 ? "" : "OCF_RESKEY_",
			 setting->name);
		environment_set(variable, "%s", setting->value ?: "");
	}
}

static void agent_prepare(struct agent *agent, const struct keeper *keeper,
			  const struct resource *resource)
{
	const char *type = resource->agent.type, *name = strrchr(type, ':') + 1;

	agent->resource = resource;
	agent->limit_ms = agent->change_ms = 0;
	agent->form = *type == 'o' ? AGENT_OCF : *type == 'l' ? AGENT_LSB : AGENT_HEARTBEAT;
	snprintf(agent->path, sizeof agent->path, "/etc/ha.d/resource.d/%s", name);
	if (agent->form == AGENT_OCF)
		ocf_prepare(agent, keeper, strchr(type, ':') + 1, name);
	else if (agent->form == AGENT_LSB || access(agent->path, F_OK))
		snprintf(agent->path, sizeof agent->path, "/etc/init.d/%s", name);
	/* S11: else an init script hands over to systemd, and its daemon is outside the control group. */
	environment_set("SYSTEMCTL_SKIP_REDIRECT", "1");
	environment_set("_SYSTEMCTL_SKIP_REDIRECT", "1"); /* for pg_ctlcluster */
	folder_make("/run/resource-agents", 01755);
}

/* Returns as launch_run(). A monitor with the interval 0 is a probe: the resource may well be stopped. */
static int agent_run(struct agent *agent, const char *action, uint32_t ms, uint32_t every_ms,
		     struct err *err)
{
	const char *argv[PACKAGE_SETTINGS_MAX + 3] = { agent->path };
	char name[NAME_MAX + 16];
	struct launch launch = { .argv = argv,
				 .name = name,
				 .trusted = agent->path,
				 .is_quoted = 1,
				 .mask = agent->form == AGENT_OCF ? 026
								  : 0, /* as under Pacemaker */
				 .limit_ms = agent->change_ms,
				 .out_bytes = sizeof agent->said };
	unsigned count = 1;

	if (strcmp(action, "monitor") == 0 || strcmp(action, "status") == 0)
		launch.limit_ms = agent->limit_ms;
	for (unsigned i = 0; agent->form == AGENT_HEARTBEAT && i < agent->resource->settings_count;
	     i++)
		argv[count++] = agent->resource->settings[i].value ?: "";
	/* file_system_agent_take() has put the node there that it has checked. */
	if (count > 1 && package_agent_setting(agent->resource, "Filesystem", "device"))
		argv[1] = getenv("OCF_RESKEY_device") ?: argv[1];
	argv[count] = action;
	snprintf(name, sizeof name, "%.*s %s", NAME_MAX, basename(agent->path), action);
	if (strcmp(action, "status") == 0)
		launch.out = agent->said;
	META("name", "%s", action);
	META("timeout", "%u", ms);
	META("interval", "%u", every_ms);
	return launch_run(&launch, err);
}

static int is_init_script(const struct agent *agent)
{
	return agent->form != AGENT_OCF && strncmp(agent->path, "/etc/init.d/", 12) == 0;
}

static void answer_quote(const struct agent *agent, struct err *err)
{
	char words[64];

	text_clean(words, sizeof words, agent->said, strcspn(agent->said, "\n"));
	err_set(err, RC_STATE, SEE_LOG,
		"its status says \"%s\", and neither \"running\" nor \"OK\"", words);
	if (is_init_script(agent))
		snprintf(err->next, sizeof err->next, "write lsb:%.60s to go by its exit status",
			 basename(agent->path));
}

/* The state, as OCF numbers it. */
static int agent_look(struct agent *agent, uint32_t every_ms, struct err *err)
{
	int status = agent_run(agent, agent->form == AGENT_OCF ? "monitor" : "status",
			       agent->resource->monitor_ms, every_ms, err);

	agent->is_unsure = 0;
	agent->may_be_broken = agent->form == AGENT_LSB && status > 0 && status < LSB_NOT_RUNNING;
	/* Heartbeat 1 went by the words alone. */
	if (agent->form == AGENT_HEARTBEAT && status >= 0 && status < 126) {
		const int denies = strcasestr(agent->said, "not running") ||
				   strcasestr(agent->said, "stopped");

		agent->is_unsure = !denies && status != LSB_NOT_RUNNING &&
				   status != OCF_NOT_RUNNING;
		status = !denies && (strcasestr(agent->said, "running") ||
				     strstr(agent->said, "OK"))
				 ? OCF_SUCCESS
				 : OCF_NOT_RUNNING;
	} else if (agent->form != AGENT_OCF && status > 0) {
		status = status <= LSB_NOT_RUNNING ? OCF_NOT_RUNNING : OCF_ERROR;
	} else if (status == OCF_DEGRADED || status == OCF_DEGRADED_PROMOTED) {
		status = status == OCF_DEGRADED ? OCF_SUCCESS : OCF_PROMOTED;
	}
	if (status == OCF_NOT_RUNNING && agent->is_unsure && *agent->said)
		answer_quote(agent, err);
	else if (status == OCF_NOT_RUNNING)
		err_set(err, RC_STATE,
			agent->may_be_broken
				? "see its log, and whether its script knows \"status\""
				: SEE_LOG,
			"it does not run");
	else if (status == OCF_SUCCESS || status == OCF_PROMOTED)
		err_set(err, RC_STATE, SEE_LOG, "it runs, and is %spromoted", status ? "" : "not ");
	return status;
}

/* Many a start returns a moment before its daemon is there, and many a stop before it is gone.
 * The call has the time of two monitors for this, so none begins after that of the first. */
static int agent_settle(struct agent *agent, int former, uint32_t every_ms, struct err *err)
{
	const mono_t until = awake_after(MAX(agent->resource->monitor_ms, 2 * SETTLE_MAX_MS));
	int status = agent_look(agent, every_ms, err);

	for (int ms = SETTLE_FIRST_MS; (status == former || status == OCF_ERROR) &&
				       ms <= SETTLE_MAX_MS && mono_before(awake_now(), until);
	     ms *= 2) {
		awake_sleep_until(mono_min(until, awake_after(ms)));
		status = agent_look(agent, every_ms, err);
	}
	return status;
}

/* Of a start, promotion or demotion that has not exited with 0. */
static int change_failed(int status)
{
	return status > 128 && status < 128 + NSIG ? CHANGE_KILLED : RC_STATE;
}

static int is_unfit(int status)
{
	return status >= OCF_ARGUMENTS && status <= OCF_NOT_CONFIGURED;
}

/* Debian enables an init script when it installs it. */
static int boot_check(const struct agent *agent, struct err *err)
{
	char pattern[PATH_MAX];
	glob_t links;

	snprintf(pattern, sizeof pattern, "/etc/rc[2-5S].d/S[0-9][0-9]%s", basename(agent->path));
	if (glob(pattern, 0, NULL, &links))
		return is_init_script(agent) ? unit_boot_check(basename(agent->path), err) : 0;
	err_set(err, RC_CONFIG, "run systemctl disable --now on each node",
		"it is enabled by %s, so a boot would start it without the cluster",
		links.gl_pathv[0]);
	globfree(&links);
	return err->rc;
}

/* Debian's init scripts do nothing while their unit is masked, and exit with 0. */
static int mask_check(const struct agent *agent, struct err *err)
{
	static const char *const roots[] = { "/etc", "/run", "/lib" };
	char path[PATH_MAX], real[PATH_MAX], id[UNIT_NAME_BYTES];

	for (size_t i = 0; is_init_script(agent) && i < sizeof roots / sizeof *roots; i++) {
		snprintf(path, sizeof path, "%s/systemd/system/%s", roots[i],
			 unit_id(basename(agent->path), id));
		if (strcmp(realpath(path, real) ?: "", "/dev/null") == 0)
			return err_set(err, RC_CONFIG,
				       "run systemctl unmask, and leave it disabled; if its vendor "
				       "has masked it, name his units",
				       "its unit is masked, so the script would do nothing");
		if (access(path, F_OK) == 0)
			break;
	}
	return 0;
}

static int probe_is_clear(struct agent *agent)
{
	struct err ignored;
	const int status = agent_look(agent, 0, &ignored);

	return status == OCF_NOT_RUNNING || status == OCF_SUCCESS || status == OCF_PROMOTED;
}

/* An agent that refuses a device is believed. */
static int names_missing_file(const struct resource *resource)
{
	for (unsigned i = 0; i < resource->settings_count; i++) {
		const char *value = resource->settings[i].value;

		if (value && *value == '/' && strncmp(value, "/dev/", 5) != 0 &&
		    access(value, F_OK))
			return 1;
	}
	return 0;
}

/* Without notify and crm_mon their copies run and look well, but replicate nothing. */
static int replicates_through_pacemaker(const char *type)
{
	static const char *const agents[] = { "galera", "mariadb", "mysql", "redis" };
	const char *name = basename(strrchr(type, ':') + 1);

	for (size_t i = 0; *type == 'o' && i < sizeof agents / sizeof *agents; i++)
		if (strcmp(name, agents[i]) == 0)
			return 1;
	return 0;
}

/* What an agent must not be called with at all. The validation of pgsql, for one, edits the database's files. */
static int settings_check(const struct keeper *keeper, const struct resource *resource,
			  struct err *err)
{
	const char *device = package_agent_setting(resource, "Filesystem", "device");
	const char *mode = package_agent_setting(resource, "pgsql", "rep_mode");
	const char *options = package_agent_setting(resource, "docker", "run_opts")
				      ?: package_agent_setting(resource, "podman", "run_opts");

	if (options && program_has_restart_policy(options))
		return err_set(
			err, RC_CONFIG, "use agent_restart instead",
			"with --restart its engine could start the container without the cluster");
	if (program_is_true(package_agent_setting(resource, "podman", "reuse")))
		return err_set(err, RC_CONFIG,
			       "remove reuse, and keep the container's data in a volume",
			       "with reuse a `podman restart` under way would outlast the stop");
	if (mode && (strcmp(mode, "sync") == 0 || strcmp(mode, "async") == 0))
		return err_set(err, RC_CONFIG, "keep the database on a shared disk, or on DRBD",
			       "rep_mode %s needs Pacemaker's notify, which Holdfast lacks", mode);
	if (keeper->package->type == PACKAGE_PROMOTABLE &&
	    replicates_through_pacemaker(resource->agent.type))
		return err_set(err, RC_CONFIG, "keep the database on a shared disk, or on DRBD",
			       "its replication needs Pacemaker, so no copy would get the data");
	if (!device)
		return pid_files_validate(keeper, resource, err);
	if (*device == '-')
		return err_set(err, RC_CONFIG, "name it as /dev/disk/by-uuid or by-label has it",
			       "device %.100s: only mount knows which device that is", device);
	return file_system_validate(keeper, resource, err);
}

static int is_same_address(const char *a, const char *b)
{
	struct ip one, other;

	return ip_read(&one, a) == 0 && ip_read(&other, b) == 0 && ip_same(&one, &other);
}

/* Could what starts before it bring what validate-all has missed? An address brings no file and no program, but Route
 * misses its source in the same way. */
static int may_be_cured(const struct keeper *keeper, const struct resource *resource, int status)
{
	const char *source = package_agent_setting(resource, "Route", "source") ?: "";
	const int wants_file = status == OCF_NOT_INSTALLED || status == OCF_NOT_CONFIGURED;

	if (status == OCF_NOT_CONFIGURED && !names_missing_file(resource))
		return 0;
	for (const struct resource *it = keeper->package->resources; it < resource; it++)
		if (it->kind != RESOURCE_ADDRESS || !wants_file ||
		    is_same_address(source, it->name))
			return 1;
	return keeper->package->dependencies_count > 0;
}

static int agent_validate(const struct keeper *keeper, const struct resource *resource,
			  struct err *err)
{
	const char *unit = resource_use(resource).unit;
	struct agent agent;
	int status;

	agent_prepare(&agent, keeper, resource);
	if (settings_check(keeper, resource, err) || mask_check(&agent, err) ||
	    mount_secret_validate(resource, err))
		return err->rc;
	if (agent.form != AGENT_OCF)
		return trust_check(agent.path, TRUST_PROGRAM, err) ?: executable_check(agent.path, err) ?: boot_check(&agent, err);
	if (unit && unit_boot_check(unit, err))
		return err->rc;
	status = agent_run(&agent, "validate-all", resource->monitor_ms, 0, err);
	if (status == OCF_SUCCESS || status == OCF_UNIMPLEMENTED)
		return 0;
	/* Pacemaker never asks for it, so faults last there: nginx and SysInfo refuse their own defaults. */
	if ((status == OCF_ARGUMENTS ||
	     (status == OCF_NOT_CONFIGURED && !resource->settings_count)) &&
	    probe_is_clear(&agent))
		return 0;
	if (status > 0 && may_be_cured(keeper, resource, status))
		return 0;
	for (unsigned i = 0; status > 0 && i < resource->settings_count; i++)
		if (program_is_away(keeper, resource->settings[i].value ?: ""))
			return 0;
	return err->rc;
}

enum agent_sight agent_probe(const struct keeper *keeper, const struct resource *resource,
			     uint32_t limit_ms)
{
	struct agent agent;
	struct err ignored;
	int status;

	if (settings_check(keeper, resource, &ignored))
		return AGENT_AILS;
	agent_prepare(&agent, keeper, resource);
	agent.limit_ms = limit_ms;
	status = agent_look(&agent, 0, &ignored);
	if (status == OCF_SUCCESS || status == OCF_PROMOTED)
		return AGENT_RUNS;
	if (status == OCF_NOT_RUNNING || status == RC_UNSUPPORTED || is_unfit(status))
		return AGENT_ABSENT;
	return status == RC_TIMEOUT ? AGENT_SILENT : AGENT_AILS;
}

int agent_is_stop_trusted(const struct resource *resource)
{
	return resource->agent.is_stop_trusted ||
	       strcmp(basename(strrchr(resource->agent.type, ':') + 1), "aws-vpc-route53") == 0;
}

enum agent_sight agent_after_crash(const struct keeper *keeper, const struct resource *resource,
				   int stops)
{
	struct agent agent;
	struct err ignored;
	int status;

	agent_prepare(&agent, keeper, resource);
	agent.limit_ms = resource->monitor_ms;
	agent.change_ms = resource->halt_ms;
	if (stops && agent_run(&agent, "stop", resource->halt_ms, 0, &ignored) == 0 &&
	    agent_is_stop_trusted(resource))
		return AGENT_ABSENT;
	status = agent_look(&agent, 0, &ignored);
	if (status == OCF_SUCCESS || status == OCF_PROMOTED)
		return AGENT_RUNS;
	/* S1: it was started here, so "not installed" only says that its disk is missing. */
	return status == OCF_NOT_RUNNING && !agent.is_unsure ? AGENT_ABSENT : AGENT_AILS;
}

/* A probe costs as much as a start, and a takeover waits for it. An address has no process, and a
 * mount point that has passed its checks has no mount. */
static int start_prepare(const struct keeper *keeper, const struct resource *resource,
			 struct err *err)
{
	if (package_mount_point(resource))
		return file_system_agent_take(keeper, resource, err);
	return resource_use(resource).address ? 0 : stray_stop(keeper, resource, err);
}

/* A takeover would wait for the monitor too, and that of these two agents only asks the kernel. */
static int kernel_confirms_start(const struct keeper *keeper, const struct resource *resource)
{
	const char *type = resource->agent.type;

	if (strcmp(type, "ocf:heartbeat:IPaddr2") == 0)
		return agent_address_is_up(resource);
	return strcmp(type, "ocf:heartbeat:Filesystem") == 0 &&
	       !package_agent_setting(resource, "Filesystem", "OCF_CHECK_LEVEL") &&
	       file_system_agent_is_mounted(keeper, resource);
}

static int has_active_unit(const struct agent *agent)
{
	return strncmp(agent->path, "/etc/init.d/", 12) == 0 &&
	       unit_is_seen_active(basename(agent->path));
}

/* S11: its daemon is outside the control group, and systemd may restart it after the stop. */
static int handover_undo(const struct agent *agent, struct err *err)
{
	if (unit_stray_stop(basename(agent->path), err))
		return NOT_UNDONE;
	return err_set(err, RC_STATE, "name it as a systemd_unit, or by --unit",
		       "it has had systemd start %.100s", basename(agent->path));
}

static int start_run(struct agent *agent, struct err *err)
{
	const struct resource *resource = agent->resource;
	struct mount_bind bind;

	if (bind_begin(&bind, package_mount_options(resource), package_mount_point(resource), err))
		return err->rc;
	call_try_begins();
	return bind_finish(&bind, agent_run(agent, "start", resource->start_ms, 0, err), err);
}

static int agent_start(const struct keeper *keeper, const struct resource *resource,
		       struct err *err)
{
	struct agent agent;
	struct err later;
	int status;

	if (settings_check(keeper, resource, err))
		return RC_UNSUPPORTED;
	agent_prepare(&agent, keeper, resource);
	status = mask_check(&agent, err) ? RC_UNSUPPORTED : start_prepare(keeper, resource, err);
	if (status)
		return status == RC_UNSUPPORTED || status == NOT_UNDONE ? status : RC_STATE;
	if (has_active_unit(&agent) && handover_undo(&agent, err) == NOT_UNDONE)
		return NOT_UNDONE;
	status = start_run(&agent, err);
	if (podman_start_note(keeper, resource, &later) && !status) {
		*err = later;
		return RC_STATE;
	}
	if (has_active_unit(&agent))
		return handover_undo(&agent, err);
	if (status < 0)
		return status;
	/* It says that it cannot work here, so it cannot confirm a stop either. Another node may try. */
	if (agent.form == AGENT_OCF && is_unfit(status) &&
	    is_unfit(agent_look(&agent, 0, &later))) {
		agent_run(&agent, "stop", resource->halt_ms, 0, &later);
		return RC_UNSUPPORTED;
	}
	if (status)
		return change_failed(status);
	if (kernel_confirms_start(keeper, resource))
		return 0;
	if (agent_settle(&agent, OCF_NOT_RUNNING, resource->monitor_every_ms, err))
		return RC_STATE;
	return file_system_agent_check(keeper, resource, err);
}

/* holdfast-crm writes to this file when it reaches no daemon. It lasts as long as the process of the call. */
static int unreached = -1;

static void unreached_watch(void)
{
	unreached = memfd_create("unreached", MFD_CLOEXEC);
	if (unreached >= 0)
		environment_set("HOLDFAST_UNREACHED", "/proc/%d/fd/%d", (int)getpid(), unreached);
}

static int was_unreached(void)
{
	return unreached >= 0 && lseek(unreached, 0, SEEK_END) > 0;
}

static int role_look(const struct keeper *keeper, const struct resource *resource, int wanted,
		     struct err *err)
{
	struct agent agent;

	agent_prepare(&agent, keeper, resource);
	if (keeper->package->type == PACKAGE_PROMOTABLE)
		META("role", "%s", wanted == OCF_PROMOTED ? "Promoted" : "Unpromoted");
	return agent_look(&agent, resource->monitor_every_ms, err) == wanted ? 0 : RC_STATE;
}

/* Many agents fail when they cannot set an attribute. A restart of our daemons must not cost their packages. */
static int role_check(const struct keeper *keeper, const struct resource *resource, int wanted,
		      struct err *err)
{
	int rc;

	unreached_watch();
	rc = role_look(keeper, resource, wanted, err);
	if (rc && was_unreached()) {
		snprintf(err->next, sizeof err->next,
			 "it could not reach packaged; that does not count for the first %d s",
			 KEEP_EXCUSE_MS / 1000);
		rc = CHECK_UNREACHED;
	}
	return rc;
}

static int agent_check(const struct keeper *keeper, const struct resource *resource,
		       struct err *err)
{
	return file_system_agent_check(keeper, resource, err)
		       ?: role_check(keeper, resource, OCF_SUCCESS, err);
}

int agent_check_promoted(const struct keeper *keeper, const struct resource *resource,
			 struct err *err)
{
	return role_check(keeper, resource, OCF_PROMOTED, err);
}

int agent_promote(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	struct agent agent;
	int status;

	agent_prepare(&agent, keeper, resource);
	status = agent_run(&agent, "promote", resource->start_ms, 0, err);
	if (status)
		return change_failed(status);
	return role_look(keeper, resource, OCF_PROMOTED, err);
}

int agent_demote(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	struct agent agent;
	int status;

	agent_prepare(&agent, keeper, resource);
	status = agent_run(&agent, "demote", resource->halt_ms, 0, err);
	if (status)
		return change_failed(status);
	/* Some can only demote by stopping. */
	if (agent_look(&agent, 0, err) != OCF_NOT_RUNNING)
		return role_look(keeper, resource, OCF_SUCCESS, err);
	if (!keeper->order.is_by_hand)
		launch_under_lease();
	return agent_start(keeper, resource, err);
}

/* S1: without a stop that has succeeded, only a clear answer counts. */
static int is_surely_stopped(struct agent *agent)
{
	struct err ignored;

	return agent_look(agent, 0, &ignored) == OCF_NOT_RUNNING && !agent->is_unsure;
}

static int is_running(int status)
{
	return status == OCF_SUCCESS || status == OCF_PROMOTED || status == OCF_FAILED_PROMOTED;
}

/* Many an init script takes any process of a name for its daemon, and every user can start one. */
static int agent_stop(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	struct agent agent;
	struct err ignored;
	int status;

	if (file_system_stop(keeper, resource, err))
		return RC_STATE;
	agent_prepare(&agent, keeper, resource);
	agent.limit_ms = resource->monitor_ms;
	unreached_watch();
	if (keeper->package->type == PACKAGE_PROMOTABLE) {
		status = agent_look(&agent, 0, err);
		if (status == OCF_PROMOTED || status == OCF_FAILED_PROMOTED || status == RC_TIMEOUT)
			agent_run(&agent, "demote", resource->halt_ms, 0, err);
	}
	status = agent_run(&agent, "stop", resource->halt_ms, 0, err);
	/* It may have been killed midway, so it gets another try. */
	if (status && change_failed(status) == CHANGE_KILLED)
		status = agent_run(&agent, "stop", resource->halt_ms, 0, err);
	if (status) {
		status = agent_look(&agent, 0, &ignored);
		if (status == OCF_SUCCESS && is_init_script(&agent))
			return STOP_STILL_SEEN;
		if (agent.may_be_broken)
			return err_set(err, STOP_UNCONFIRMED,
				       "see its log, and clear up before you start it again",
				       "its stop has failed, and its status does not say \"not "
				       "running\" (3)");
		if (status == OCF_NOT_RUNNING && !agent.is_unsure)
			return 0;
		return was_unreached() ? STOP_UNCONFIRMED : RC_STATE;
	}
	if (agent_is_stop_trusted(resource))
		return 0;
	status = agent_settle(&agent, OCF_SUCCESS, 0, err);
	if (is_running(status)) {
		/* If systemd has brought it back, the next try succeeds. */
		unit_stray_stop(resource_use(resource).unit, &ignored);
		err_set(err, RC_STATE,
			"see whether it hangs; if its stop means to leave it so, set "
			"agent_trust_stop",
			"it still runs");
		return STOP_STILL_SEEN;
	}
	/* The pid file of a dead daemon is an error to the monitor of rsyncd or vsftpd, and their stop leaves it. */
	if (status == OCF_NOT_RUNNING || status == OCF_ERROR || is_unfit(status))
		return 0;
	/* S1: that confirms nothing. But a probe may wait for a remote service, which must not cost the node. */
	err_set(err, RC_STATE, "mend that, raise agent_monitor_timeout, or set agent_trust_stop",
		"its stop has succeeded, but its monitor %s",
		status == RC_TIMEOUT ? "does not answer in time" : "ends with no status of OCF");
	return STOP_UNCONFIRMED;
}

void agent_end_await(const struct keeper *keeper, const struct resource *resource, mono_t until)
{
	enum { AGAIN_MS = 500 };
	struct agent agent;
	struct err ignored;

	agent_prepare(&agent, keeper, resource);
	agent.limit_ms = resource->monitor_ms;
	while (mono_before(awake_now(), until) && is_running(agent_look(&agent, 0, &ignored)))
		awake_sleep_until(mono_min(until, awake_after(AGAIN_MS)));
}

/* A stop that hangs is no longer in the way once the processes are killed. S11: but the monitor may see only those, so an agent
 * that may have done more must finish a stop. */
static int agent_stop_killed(const struct keeper *keeper, const struct resource *resource,
			     struct err *err)
{
	struct agent agent;

	agent_prepare(&agent, keeper, resource);
	agent.limit_ms = resource->monitor_ms;
	return resource_reach(resource) != REACH_BEYOND_DISKS && is_surely_stopped(&agent)
		       ? 0
		       : agent_stop(keeper, resource, err);
}

/* IPaddr2 finds its interface by the routes. While that is down, both its stop and its probe take the address for gone.
 * S11: another unit may have pulled in that of its server. */
static int remains_end(const struct keeper *keeper, const struct resource *resource,
		       struct err *err)
{
	if (crash_stop_finish(resource, err))
		return STOP_UNCONFIRMED;
	return agent_address_end(resource, err) ?: file_system_stop(keeper, resource, err) ?: unit_stray_stop(resource_use(resource).unit, err);
}

static int remains_force(const struct keeper *keeper, const struct resource *resource,
			 struct err *err)
{
	/* No kill has reached its container, and a lease does not wait for a gentle stop. */
	if (package_agent_setting(resource, "docker", "image"))
		environment_set("OCF_RESKEY_force_kill", "true");
	unit_stray_kill(resource_use(resource).unit);
	return file_system_stop(keeper, resource, err);
}

const struct resource_driver agent_driver = {
	.needs = program_needs,
	.needs_now = file_system_needs_now,
	.validate = agent_validate,
	.start_begin = crash_record,
	.start = agent_start,
	.check = agent_check,
	.stop = agent_stop,
	.stop_force = remains_force,
	.stop_hung = agent_stop_killed,
	.stop_end = remains_end,
	.strays_end = strays_stop_early,
};
