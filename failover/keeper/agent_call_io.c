/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * agent_call_io.c - runs one action of an agent, and reads the answer of its monitor; see agent.h.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/text.h"
#include "failover/keeper/agent.h"
#include "host/file.h"

constexpr int LSB_NOT_RUNNING = 3; /* LSB Core 5.0, 22.2; 1 and 2 say that the daemon has died */
constexpr int SHELL_CANNOT_RUN = 126;
constexpr mode_t OCF_UMASK = 026; /* as under Pacemaker */

#define META(name, ...) environment_set("OCF_RESKEY_CRM_meta_" name, __VA_ARGS__)

static void clone_environment_set(const struct keeper *keeper)
{
	const unsigned nodes = keeper->conf->node_set;

	META("clone", "%d", __builtin_popcount(nodes & ((1U << (keeper->self - 1)) - 1)));
	META("clone_max", "%u", MIN(keeper->package->copies, (unsigned)__builtin_popcount(nodes)));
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

/* `name` is the part of agent_type behind the last colon: a file name or a path. */
static void ocf_prepare(struct agent *agent, const struct keeper *keeper, const char *name)
{
	const struct resource *resource = agent->resource;
	const char *provider = strchr(resource->agent.type, ':') + 1;
	const int provider_length = *name == '/' ? 0 : (int)(name - 1 - provider);

	setenv("OCF_ROOT", "/usr/lib/ocf", 0);
	setenv("LC_ALL", "C", 0); /* agents match the English words of their tools */
	if (*name == '/')
		snprintf(agent->path, sizeof agent->path, "%s", name);
	else
		snprintf(agent->path, sizeof agent->path, "%s/resource.d/%.*s/%s",
			 getenv("OCF_ROOT"), provider_length, provider, name);
	environment_set("OCF_RA_VERSION_MAJOR", "1");
	environment_set("OCF_RA_VERSION_MINOR", "1");
	environment_set("OCF_RESOURCE_INSTANCE", "%s", resource->name);
	environment_set("OCF_RESOURCE_PROVIDER", "%.*s", provider_length, provider);
	environment_set("OCF_RESOURCE_TYPE", "%s", basename(name));
	environment_set("OCF_EXIT_REASON_PREFIX", "ocf-exit-reason:");
	/* Agents choose the options of crm_attribute by it. */
	environment_set("OCF_RESKEY_crm_feature_set", "3.16.1");
	environment_set("HA_debug", "0");
	META("on_node", "%s", keeper->conf->nodes[keeper->self].name);
	META("on_node_uuid", "%u", keeper->self);
	if (keeper->package->type != PACKAGE_FAILOVER)
		clone_environment_set(keeper);
	for (unsigned i = 0; i < resource->settings_count; i++) {
		const struct package_setting *setting = &resource->settings[i];
		const char *prefix = strcmp(setting->name, "OCF_CHECK_LEVEL") ? "OCF_RESKEY_" : "";
		char variable[256];

		snprintf(variable, sizeof variable, "%s%s", prefix, setting->name);
		environment_set(variable, "%s", setting->value ?: "");
	}
}

void agent_prepare(struct agent *agent, const struct keeper *keeper,
		   const struct resource *resource)
{
	const char *type = resource->agent.type, *name = strrchr(type, ':') + 1;

	*agent = (struct agent){ .resource = resource };
	agent->class = *type == 'o' ? CLASS_OCF : *type == 'l' ? CLASS_LSB : CLASS_HEARTBEAT;
	if (agent->class == CLASS_OCF) {
		ocf_prepare(agent, keeper, name);
	} else {
		snprintf(agent->path, sizeof agent->path, "/etc/ha.d/resource.d/%s", name);
		agent->is_init_script = agent->class == CLASS_LSB || access(agent->path, F_OK);
	}
	if (agent->is_init_script)
		snprintf(agent->path, sizeof agent->path, "/etc/init.d/%s", name);
	/* S11: else an init script lets systemd start its daemon, outside the control group. */
	environment_set("SYSTEMCTL_SKIP_REDIRECT", "1");
	environment_set("_SYSTEMCTL_SKIP_REDIRECT", "1"); /* for pg_ctlcluster */
	folder_make("/run/resource-agents", 01755);
}

const char *agent_unit(const struct agent *agent)
{
	return agent->is_init_script ? basename(agent->path) : resource_use(agent->resource).unit;
}

bool agent_is_stop_trusted(const struct resource *resource)
{
	return resource->agent.is_stop_trusted || known_agent(resource)->is_stop_trusted;
}

static int action_run(struct agent *agent, const char *action, uint32_t limit_ms, struct err *err)
{
	const struct resource *resource = agent->resource;
	const char *argv[PACKAGE_SETTINGS_MAX + 3] = { agent->path };
	char name[NAME_MAX + 16];
	const struct launch launch = {
		.argv = argv,
		.name = name,
		.trusted = agent->path,
		.is_quoted = true,
		.mask = agent->class == CLASS_OCF ? OCF_UMASK : 0,
		.limit_ms = limit_ms,
		.out = strcmp(action, "status") == 0 ? agent->output : nullptr,
		.out_bytes = sizeof agent->output,
	};
	unsigned count = 1;

	for (unsigned i = 0; agent->class == CLASS_HEARTBEAT && i < resource->settings_count; i++)
		argv[count++] = resource->settings[i].value ?: "";
	/* The device must be the one that file_system_agent_take() has checked. */
	if (count > 1 && agent_value(resource, AGENT_SOURCE))
		argv[1] = getenv("OCF_RESKEY_device") ?: argv[1];
	argv[count] = action;
	snprintf(name, sizeof name, "%.*s %s", NAME_MAX, basename(agent->path), action);
	META("name", "%s", action);
	return launch_run(&launch, err);
}

int agent_run(struct agent *agent, const char *action, uint32_t timeout_ms, struct err *err)
{
	META("timeout", "%u", timeout_ms);
	META("interval", "0");
	return action_run(agent, action, agent->action_limit_ms, err);
}

static enum agent_state ocf_state(int status)
{
	switch (status) {
	case OCF_SUCCESS:
	case OCF_DEGRADED:
		return STATE_RUNNING;
	case OCF_PROMOTED:
	case OCF_DEGRADED_PROMOTED:
		return STATE_PROMOTED;
	case OCF_FAILED_PROMOTED:
		return STATE_FAILED_PROMOTED;
	case OCF_NOT_RUNNING:
		return STATE_STOPPED;
	case OCF_ERROR:
		return STATE_FAILED;
	default:
		return ocf_is_unfit(status) ? STATE_UNFIT : STATE_INVALID;
	}
}

static enum agent_state lsb_state(int status)
{
	if (status == 0)
		return STATE_RUNNING;
	if (status == LSB_NOT_RUNNING)
		return STATE_STOPPED;
	return status < LSB_NOT_RUNNING ? STATE_DEAD : STATE_FAILED;
}

/* Heartbeat 1 went by the words that the script prints. */
static enum agent_state heartbeat_state(int status, const char *output)
{
	if (status >= SHELL_CANNOT_RUN)
		return STATE_FAILED;
	if (strcasestr(output, "not running") || strcasestr(output, "stopped"))
		return STATE_STOPPED;
	if (strcasestr(output, "running") || strstr(output, "OK"))
		return STATE_RUNNING;
	return status == LSB_NOT_RUNNING || status == OCF_NOT_RUNNING ? STATE_STOPPED
								      : STATE_UNCLEAR;
}

/* For the other states launch_run() has set the error. */
static void state_describe(const struct agent *agent, enum agent_state state, struct err *err)
{
	char words[64];

	if (state == STATE_UNCLEAR && *agent->output) {
		text_clean(words, sizeof words, agent->output, strcspn(agent->output, "\n"));
		err_set(err, RC_STATE, SEE_LOG,
			"its status says \"%s\", and neither \"running\" nor \"OK\"", words);
		if (agent->is_init_script)
			snprintf(err->next, sizeof err->next,
				 "write lsb:%.60s to go by its exit status", basename(agent->path));
	} else if (state == STATE_DEAD) {
		err_set(err, RC_STATE, "see its log, and whether its script knows \"status\"",
			"it does not run");
	} else if (agent_state_is_down(state)) {
		err_set(err, RC_STATE, SEE_LOG, "it does not run");
	} else if (state == STATE_RUNNING || state == STATE_PROMOTED) {
		err_set(err, RC_STATE, SEE_LOG, "it runs, and is %spromoted",
			state == STATE_PROMOTED ? "" : "not ");
	}
}

enum agent_state agent_monitor(struct agent *agent, uint32_t interval_ms, struct err *err)
{
	META("timeout", "%u", agent->resource->monitor_ms);
	META("interval", "%u", interval_ms);
	const int status = action_run(agent, agent->class == CLASS_OCF ? "monitor" : "status",
				      agent->monitor_limit_ms, err);

	if (status < 0)
		return status == RC_TIMEOUT ? STATE_SILENT : STATE_MISSING;
	const enum agent_state state = agent->class == CLASS_OCF ? ocf_state(status)
				       : agent->class == CLASS_LSB
					       ? lsb_state(status)
					       : heartbeat_state(status, agent->output);

	state_describe(agent, state, err);
	return state;
}
