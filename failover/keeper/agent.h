/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * agent.h - OCF agents, LSB init scripts and resource scripts of Heartbeat 1, inside the keeper.
 *
 * agent_call_io.c runs one action. agent_io.c and agent_validate_io.c are the driver.
 */
#ifndef HOLDFAST_KEEPER_AGENT_H
#define HOLDFAST_KEEPER_AGENT_H

#include "failover/keeper/keeper.h"
#include "failover/known_agents_wire.h"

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

/* What a monitor has answered, for all three kinds of agents. */
enum agent_state : unsigned char {
	STATE_STOPPED,
	STATE_DEAD,    /* LSB: the daemon has died; a script that is broken answers the same */
	STATE_UNCLEAR, /* Heartbeat 1: the status says neither "running" nor "stopped" */
	STATE_UNFIT,   /* the agent cannot work on this node, or with these parameters */
	STATE_MISSING, /* the agent could not be run */
	STATE_FAILED,
	STATE_SILENT,  /* the monitor has timed out */
	STATE_INVALID, /* an exit status that OCF does not define */
	STATE_RUNNING,
	STATE_PROMOTED,
	STATE_FAILED_PROMOTED,
};

static inline bool agent_state_is_running(enum agent_state state)
{
	return state == STATE_RUNNING || state == STATE_PROMOTED || state == STATE_FAILED_PROMOTED;
}

/* Not running, as far as the agent can tell. Only STATE_STOPPED proves it (S1). */
static inline bool agent_state_is_down(enum agent_state state)
{
	return state == STATE_STOPPED || state == STATE_DEAD || state == STATE_UNCLEAR;
}

/* For a probe: an agent that cannot work on this node has started nothing here. */
static inline bool agent_state_is_absent(enum agent_state state)
{
	return agent_state_is_down(state) || state == STATE_UNFIT || state == STATE_MISSING;
}

static inline bool ocf_is_unfit(int status)
{
	return status >= OCF_ARGUMENTS && status <= OCF_NOT_CONFIGURED;
}

struct agent {
	enum { CLASS_OCF, CLASS_LSB, CLASS_HEARTBEAT } class;
	const struct resource *resource;
	bool is_init_script;
	/* Limits for each monitor and for each other action. 0: only the call's deadline. */
	uint32_t monitor_limit_ms, action_limit_ms;
	char path[PATH_MAX];
	char output[1024]; /* of the last status action */
};

/* ---- agent_call_io.c ---- */

/* Find the agent, and put its parameters into the environment of this process. */
void agent_prepare(struct agent *agent, const struct keeper *keeper,
		   const struct resource *resource);

/* Returns as launch_run(). The agent is told `timeout_ms`. */
int agent_run(struct agent *agent, const char *action, uint32_t timeout_ms, struct err *err);

/* *err describes each state. With `interval_ms` 0 it is a probe: the resource may be stopped. */
enum agent_state agent_monitor(struct agent *agent, uint32_t interval_ms, struct err *err);

/* The unit of systemd that would run the same daemon; nullptr if none is known. */
const char *agent_unit(const struct agent *agent);

/* Does a stop count without a monitor that confirms it? */
bool agent_is_stop_trusted(const struct resource *resource);

/* ---- agent_validate_io.c ---- */

/* RC_CONFIG: the agent must not be called with these settings, not even for a probe. */
int agent_settings_check(const struct keeper *keeper, const struct agent *agent, struct err *err);

resource_call agent_validate;

/* ---- agent_io.c ---- */

/* Before a package mounts anything: stop its units, and those of its agents' servers, if they run
 * outside the cluster. A mount would hide their files. NOT_UNDONE: a unit has not stopped. */
int agents_units_stop(const struct keeper *keeper, struct err *err);

/* Wait while the monitor says that the resource runs. */
void agent_end_await(const struct keeper *keeper, const struct resource *resource, mono_t until);

/* ---- agent_address_io.c ---- */

/* RC_BUSY: this machine has the address, on another interface than lo. */
int agent_address_probe(const char *given, struct err *err);

/* S11: remove the address of an agent if its stop has left it. 0: it is gone, or there is none. */
int agent_address_end(const struct resource *resource, struct err *err);

/* ---- crash_io.c ---- */

resource_call crash_record;				 /* before an agent starts */
void crash_records_drop(const struct keeper_core *core); /* at the end of a halt */

/* Lock a record until this process ends, and put its package's text on stdin. Returns the item of
 * its agent, 0 if the record is gone, or -1. */
int crash_record_open(const char *path);

/* Monitor that agent, and perhaps stop it. Prints two lines: the names of package and agent. */
enum crash_finding crash_clear(const struct keeper *keeper, unsigned item, const char *path);

#endif
