/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * known_agents_wire.h - what Holdfast knows about particular resource agents.
 *
 * Callers: the rules of package files, the keeper, the commands.
 *
 * An agent is a black box that follows the OCF standard. Whatever else must be known about an agent
 * is a row of the table in known_agents_wire.c. An agent without a row works too: Holdfast then
 * assumes that it may do anything (S5).
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_KNOWN_AGENTS_WIRE_H
#define HOLDFAST_KNOWN_AGENTS_WIRE_H

#include "failover/package_wire.h"

/* What a parameter of an agent can mean. */
enum agent_role : unsigned char {
	/* The agent adds an address. */
	AGENT_ADDRESS,
	AGENT_INTERFACE,
	/* It mounts a file system. */
	AGENT_SOURCE,
	AGENT_DIRECTORY,
	AGENT_FS_TYPE,
	AGENT_MOUNT_OPTIONS,
	AGENT_FSCK,
	/* It activates volumes of LVM. */
	AGENT_GROUP,
	AGENT_VOLUME,
	AGENT_ACTIVATION,
	/* It changes the node's own disk, so the next boot stops it after a crash. */
	AGENT_LOCAL_FILE,
	AGENT_LOCAL_NAME,
	/* It runs a server, and this parameter tells one instance from another. */
	AGENT_INSTANCE,
	/* With the value "true", its stop kills at once. */
	AGENT_FORCE,
	/* Holdfast cannot honour this parameter; see `ineffective_advice`. */
	AGENT_INEFFECTIVE,
	AGENT_ROLES,
};

/* A setting with which the agent must not be called at all. */
struct agent_refusal {
	const char *parameter;
	const char *pattern; /* of the value, for fnmatch(3) with FNM_EXTMATCH */
	const char *cause, *next;
};

constexpr size_t AGENT_ARGUMENTS_MAX = 4;
constexpr size_t AGENT_REFUSALS_MAX = 2;

struct known_agent {
	const char *name;		     /* of its file */
	const char *parameters[AGENT_ROLES]; /* the name of the parameter for each role */
	/* The script of Heartbeat 1 with this name passes its arguments on as these parameters. */
	const char *arguments[AGENT_ARGUMENTS_MAX];
	/* Of a server: Debian's unit, and the AGENT_INSTANCE that this unit runs. */
	const char *unit, *unit_instance;
	bool unit_is_default; /* without that parameter the agent runs the same instance */
	const char *pid_file; /* the default, if all instances have the same */
	/* A program that its start may launch for the whole machine. No stop may kill it. */
	const char *shared_helper;
	const char *ineffective_advice;
	struct agent_refusal refusals[AGENT_REFUSALS_MAX];
	bool uses_only_disks; /* S5: it leaves nothing on a lost node that outlasts the ejection */
	bool asks_a_daemon;   /* another daemon runs its guest, outside the control group */
	bool is_stop_trusted; /* as with agent_trust_stop */
	bool replicates_by_notify; /* as a promotable it needs Pacemaker's notify and crm_mon */
	bool needs_single_address; /* it cannot stop on an interface with two primary addresses */
};

/* The file name of an agent_type. */
const char *agent_file_name(const char *type);

/* The row of the resource's agent. For any other resource it is an empty row, never nullptr. */
const struct known_agent *known_agent(const struct resource *resource);

/* The value of a known agent's parameter; nullptr if it is missing, empty or withheld. */
const char *agent_parameter(const struct resource *resource, const char *name);
const char *agent_value(const struct resource *resource, enum agent_role role);

#endif
