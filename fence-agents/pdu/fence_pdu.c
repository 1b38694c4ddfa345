/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_pdu.c - fence agent for everything that switches by SNMP.
 *
 * One program under four names, which differ in the class of devices they choose from: fence_pdu,
 * fence_ups, fence_blade, fence_switch. What a make of device needs is in its profile
 * (fence-agents/devices, holdfast-device(5)); device.c of the snmp library works by it,
 * session_io.c holds the session. The SDK decides, verifies and retries.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/format.h"
#include "fence-agents/pdu/list_lock.h"
#include "fence-agents/pdu/outlet_owner.h"
#include "fence-agents/pdu/pdu_options.h"
#include "fence-agents/pdu/session_io.h"
#include "fence-agents/sdk/agent.h"
#include "fence-agents/snmp/device.h"
#include "fence-agents/snmp/profile_io.h"
#include "host/clock.h"
#include "host/confine.h"

enum {
	FOLDER_BYTES = 4096,
	FOUND_MAX = 16, /* plugs whose number is kept */
};

/* Names of this program. */
static const struct {
	const char *name;
	enum profile_class device_class;
} classes[] = {
	{ "fence_pdu", PROFILE_PDU },
	{ "fence_ups", PROFILE_UPS },
	{ "fence_blade", PROFILE_BLADE },
	{ "fence_switch", PROFILE_FABRIC },
};

enum { CLASSES = sizeof classes / sizeof classes[0] };

/* The author's pointer of the SDK: one a session. */
struct pdu_agent {
	struct session_login login;
	struct transport *transport;
	struct profile profile;
	struct device device;
	/* Numbers of plugs that were given by name. */
	struct {
		char *text;
		struct oid_index index;
	} found[FOUND_MAX];
	size_t found_count;
	mono_t commanded; /* when the last command was accepted */
};

static int fail(struct fence_ctx *ctx, const struct err *err)
{
	return fence_fail(ctx, err->rc, *err->next ? err->next : NULL, "%s", err->text);
}

static size_t class_index(const struct fence_ctx *ctx)
{
	for (size_t i = 0; i < CLASSES; i++)
		if (strcmp(classes[i].name, fence_name(ctx)) == 0)
			return i;
	return 0;
}

/* ---- profile ---- */

static void profile_warned(void *arg, const char *text)
{
	fence_warn(arg, "device profile passed over: %s", text);
}

static int check_class(struct fence_ctx *ctx, const struct profile *profile)
{
	size_t i = class_index(ctx);

	if (profile->device_class == classes[i].device_class)
		return 0;
	for (size_t k = 0; k < CLASSES; k++)
		if (profile->device_class == classes[k].device_class)
			return fence_fail(ctx, RC_CONFIG, "use the agent for that class",
					  "device profile %s is of class %s, which is %s's",
					  profile->name, profile_class_word(profile->device_class),
					  classes[k].name);
	return fence_fail(ctx, RC_CONFIG, "choose another profile",
			  "device profile %s is of class %s, which no SNMP agent has",
			  profile->name, profile_class_word(profile->device_class));
}

/* Of the profiles. Found while the agent still has its privileges: later it may not even see it. */
static char folder[FOLDER_BYTES];

/* The profile that device= names; *known tells whether it does. */
static int profile_named(struct fence_ctx *ctx, struct pdu_agent *agent, int *known)
{
	const char *name = pdu_option_text(ctx, "device");
	struct err err = { 0 };

	*known = *name && strcmp(name, "auto") != 0;
	if (!*known)
		return 0;
	if (profile_load_named(folder, name, &agent->profile, &err))
		return fail(ctx, &err);
	return check_class(ctx, &agent->profile);
}

static int profile_found(struct fence_ctx *ctx, struct pdu_agent *agent,
			 const struct device_identity *identity)
{
	struct err err = { 0 };

	if (profile_choose(folder, classes[class_index(ctx)].device_class, identity,
			   &agent->profile, profile_warned, ctx, &err))
		return fail(ctx, &err);
	fence_debug(ctx, "device profile %s", agent->profile.name);
	return 0;
}

static int unit_set(struct fence_ctx *ctx, struct pdu_agent *agent)
{
	if (!fence_opt_given(ctx, "switch"))
		return 0;
	/* The usual agents take switch=1 for every device. */
	if (agent->profile.index.count < 2 && fence_opt_int(ctx, "switch") == 1)
		return 0;
	if (agent->profile.index.count < 2)
		return fence_fail(ctx, RC_CONFIG,
				  "drop switch=", "devices of profile %s have no units",
				  agent->profile.name);
	agent->device.unit = fence_opt_int(ctx, "switch");
	return 0;
}

/* ---- open and close ---- */

/* Open a session and hear the device, which proves the login. */
static int session_try(struct fence_ctx *ctx, struct pdu_agent *agent,
		       const struct login_attempt *attempt, const struct profile *known,
		       struct device_identity *identity, int64_t limit_ms, struct err *err)
{
	int rc;

	session_close(agent->transport);
	agent->login.auth_prot = attempt->auth_prot;
	agent->login.priv_prot = attempt->priv_prot;
	rc = session_open(ctx, &agent->login, attempt->version, &agent->transport, err);
	if (rc)
		return rc;
	session_limit(agent->transport, limit_ms);
	rc = device_identify(agent->transport, known, identity, err);
	session_limit(agent->transport, 0);
	return rc;
}

/* Time for the first answer. A device that is silent for this long is not there. An early failure
 * leaves the caller time for a retry or another device. The limit also holds under Pacemaker, where
 * the SDK lifts those of single steps. */
static int64_t reach_ms(const struct fence_ctx *ctx)
{
	int64_t left_ms = fence_left_ms(ctx), login_ms = fence_opt_ms(ctx, "login_timeout");

	return login_ms > 0 && login_ms < left_ms ? login_ms : left_ms;
}

/* Try the logins in turn. Each SNMP version has an equal share of the time. */
static int session_start(struct fence_ctx *ctx, struct pdu_agent *agent,
			 const struct profile *known, struct device_identity *identity)
{
	struct login_attempt attempts[LOGIN_ATTEMPTS_MAX];
	const size_t count = pdu_login_attempts(ctx, known, attempts);
	int64_t limit_ms, versions = 1;
	struct err first = { 0 };

	for (size_t i = 1; i < count; i++)
		versions += attempts[i].version != attempts[i - 1].version;
	limit_ms = reach_ms(ctx) / versions;
	for (size_t i = 0; i < count && (i == 0 || fence_left_ms(ctx) > 0); i++) {
		struct err err = { 0 };
		int rc;

		/* Other protocols do not help with a device that is silent to version 3. */
		if (attempts[i].version == PROFILE_V3 && first.rc == RC_UNREACHABLE)
			continue;
		rc = session_try(ctx, agent, &attempts[i], known, identity, limit_ms, &err);
		if (rc == 0)
			return 0;
		/* A refused login says more than the silence that follows it. */
		if (first.rc != RC_AUTH)
			first = err;
		if (rc != RC_UNREACHABLE && rc != RC_AUTH)
			break;
	}
	if (!fence_opt(ctx, "snmp_version") && attempts[count - 1].version == PROFILE_V3)
		text_join(first.next, sizeof first.next, "; ",
			  "if the login is not for SNMP 3, set snmp_version=1");
	return fail(ctx, &first);
}

/* All that takes files; from then on the agent needs the network alone. */
static void files_take(struct fence_ctx *ctx)
{
	static int is_done;
	const char *name = pdu_option_text(ctx, "device");
	int error;

	if (is_done)
		return;
	is_done = 1;
	list_lock_open();
	profile_folder(folder, sizeof folder);
	profile_files_keep(folder, *name && strcmp(name, "auto") != 0 ? name : NULL);
	error = confine_network();
	if (error)
		fence_debug(ctx, "not all privileges were given up: %s", strerror(error));
}

static int op_open(struct fence_ctx *ctx)
{
	struct pdu_agent *agent = fence_alloc(ctx, sizeof *agent);
	struct device_identity identity;
	struct err err = { 0 };
	int known, rc;

	fence_set_data(ctx, agent);
	agent->commanded = MONO_NEVER;
	files_take(ctx);
	rc = pdu_options_check(ctx);
	if (rc == 0)
		rc = profile_named(ctx, agent, &known);
	if (rc)
		return rc;
	pdu_login_fill(ctx, &agent->profile, &agent->login);
	if (pdu_options_want_v3(ctx))
		rc = pdu_login_check(ctx, &agent->login);
	if (rc == 0)
		rc = session_start(ctx, agent, known ? &agent->profile : NULL, &identity);
	if (rc == 0 && !known)
		rc = profile_found(ctx, agent, &identity);
	if (rc)
		return rc;
	if (!fence_opt(ctx, "snmp_version") && agent->profile.version == PROFILE_V2C)
		session_offer_bulk(agent->transport);
	if (device_open(&agent->device, &agent->profile, agent->transport, &identity, &err))
		return fail(ctx, &err);
	return unit_set(ctx, agent);
}

static void op_close(struct fence_ctx *ctx)
{
	struct pdu_agent *agent = fence_data(ctx);

	if (!agent)
		return;
	fence_set_data(ctx, NULL);
	session_close(agent->transport);
	for (size_t i = 0; i < agent->found_count; i++)
		free(agent->found[i].text);
	free(agent);
}

/* ---- operations ---- */

static int plug_find(struct fence_ctx *ctx, const char *plug, struct oid_index *index)
{
	struct pdu_agent *agent = fence_data(ctx);
	struct err err = { 0 };

	for (size_t i = 0; i < agent->found_count; i++)
		if (strcmp(agent->found[i].text, plug) == 0) {
			*index = agent->found[i].index;
			return 0;
		}
	if (device_find(&agent->device, plug, index, &err))
		return fail(ctx, &err);
	if (agent->found_count < FOUND_MAX) {
		char *text = strdup(plug);

		if (text) {
			agent->found[agent->found_count].text = text;
			agent->found[agent->found_count++].index = *index;
		}
	}
	return 0;
}

/* Devices that tell the new state before they have switched are given the time that their profile
 * allows. */
static int is_settling(const struct pdu_agent *agent)
{
	return !mono_is_never(agent->commanded) &&
	       !mono_reached(clock_now(), mono_add_ms(agent->commanded, agent->profile.settle_ms));
}

static int op_power_get(struct fence_ctx *ctx, const char *plug, enum power_state *state)
{
	struct pdu_agent *agent = fence_data(ctx);
	struct oid_index index;
	struct err err = { 0 };
	int rc = plug_find(ctx, plug, &index);

	if (rc)
		return rc;
	if (device_read(&agent->device, &index, state, &err))
		return fail(ctx, &err);
	if (is_settling(agent))
		*state = POWER_PENDING;
	return 0;
}

/* Once for all plugs of the action, before the first of them is switched: of a refused action none is. */
static int owner_check(struct fence_ctx *ctx)
{
	static int is_done;
	struct pdu_agent *agent = fence_data(ctx);
	int rc = is_done ? 0 : outlet_owner_check(ctx, &agent->device);

	is_done = rc == 0;
	return rc;
}

static int command(struct fence_ctx *ctx, const char *plug, enum profile_verb verb)
{
	struct pdu_agent *agent = fence_data(ctx);
	const char *ip = fence_opt(ctx, "ip"), *port = fence_opt(ctx, "ipport");
	int is_list = agent->profile.status_field >= 0;
	struct oid_index index;
	struct err err = { 0 };
	int rc = plug_find(ctx, plug, &index);

	if (rc == 0 && verb != PROFILE_ON)
		rc = owner_check(ctx);
	if (rc == 0 && is_list)
		rc = list_lock_take(ctx, ip, port);
	if (rc)
		return rc;
	rc = device_command(&agent->device, &index, verb, &err);
	if (is_list)
		list_lock_drop(ip, port);
	if (rc)
		return fail(ctx, &err);
	agent->commanded = clock_now();
	agent->device.ignore_pending = verb == PROFILE_CYCLE;
	return 0;
}

/* The names are told first: they are worth knowing of a plug that may not be switched too. */
static int op_privilege(struct fence_ctx *ctx, const char *plug)
{
	struct pdu_agent *agent = fence_data(ctx);
	struct device_probe probe;
	struct oid_index index;
	struct err err = { 0 };
	char number[DEVICE_PLUG_MAX];
	int rc = plug_find(ctx, plug, &index);

	if (rc)
		return rc;
	/* Of a plug that is given by name the number tells which other one it is. */
	profile_plug_write(agent->device.profile, &index, number, sizeof number);
	if ((plug[0] == '0' || plug[strspn(plug, "0123456789")] != '\0') &&
	    strcmp(plug, number) != 0)
		fence_plug_name(ctx, plug, number);
	rc = device_probe(&agent->device, &index, &probe, &err);
	for (size_t i = 0; i < PROFILE_NAMES_MAX; i++)
		fence_plug_name(ctx, plug, probe.names[i]);
	if (rc)
		return fail(ctx, &err);
	rc = owner_check(ctx);
	if (rc)
		return rc;
	if (probe.may_write)
		return 0;
	return fence_fail(ctx, RC_UNSUPPORTED, NULL, "%s",
			  agent->profile.writable.is_set
				  ? "the device takes no harmless write"
				  : "the profile has no harmless write to try (WRITABLE)");
}

static int op_power_set(struct fence_ctx *ctx, const char *plug, enum power_state state)
{
	return command(ctx, plug, state == POWER_ON ? PROFILE_ON : PROFILE_OFF);
}

static int op_cycle(struct fence_ctx *ctx, const char *plug)
{
	enum power_state state;
	int rc = op_power_get(ctx, plug, &state);

	if (rc)
		return rc;
	/* Devices differ in what a cycle does to an outlet that is off. */
	if (state == POWER_OFF)
		return fence_fail(ctx, RC_STATE, NULL, "the outlet is off");
	return command(ctx, plug, PROFILE_CYCLE);
}

static int row_list(const struct device *device, const struct device_row *row, fence_list_cb cb,
		    void *arg)
{
	char plug[DEVICE_PLUG_MAX];

	if (row->rc == RC_NO_SUCH_PLUG || row->rc == RC_UNSUPPORTED)
		return 0;
	profile_plug_write(device->profile, &row->index, plug, sizeof plug);
	return cb(arg, plug, device_row_name(row), row->state);
}

static int op_list(struct fence_ctx *ctx, fence_list_cb cb, void *arg)
{
	struct pdu_agent *agent = fence_data(ctx);
	struct device_rows rows;
	struct err err = { 0 };
	int rc = device_rows_read(&agent->device, &rows, &err);

	if (rc)
		fail(ctx, &err);
	else if (rows.announced > (int64_t)rows.count)
		fence_warn(ctx, "the device says that it has %lld outlets, but lists %zu",
			   (long long)rows.announced, rows.count);
	for (size_t i = 0; rc == 0 && i < rows.count; i++)
		rc = row_list(&agent->device, &rows.rows[i], cb, arg);
	device_rows_free(&rows);
	return rc;
}

/* ---- the four names ---- */

#define COMMON_TEXT                                                                                \
	"What it takes to switch a make of device stands in a device profile, a file of the "      \
	"format "                                                                                  \
	"holdfast-device(5). The profile is chosen by the device's sysObjectID, or by device=. A " \
	"plug is given by its number as the device counts it (2.3 is outlet 3 of unit 2), or by "  \
	"the "                                                                                     \
	"name it has at the device; what can be a number is never looked up as a name.\n"          \
	"\n"                                                                                       \
	"Pacemaker and Holdfast also tell the name of the node. Where the plug is a number, and "  \
	"the device calls another outlet exactly as the node and this one otherwise, off, reboot " \
	"and probe fail, and nothing is switched: one of the two would be another machine's. "     \
	"Correct the number (pcmk_host_map), or rename the outlets at the device.\n"               \
	"\n"                                                                                       \
	"SNMP versions 1, 2c and 3 are spoken. Versions 1 and 2c send the community in clear "     \
	"text, "                                                                                   \
	"and a device drops requests with a wrong one: that looks like no answer at all.\n"        \
	"\n"                                                                                       \
	"A passphrase of version 3 proves only that a device knows it. Whoever is on the path "    \
	"can lead the "                                                                            \
	"agent to another device with the same one, whose outlet is then switched and proven "     \
	"off. So give "                                                                            \
	"each device its own passphrase, or set snmp_engine_id=; verbose=1 shows the ID.\n"        \
	"\n"                                                                                       \
	"The action probe switches nothing. Reading does not tell whether the community or the "   \
	"user may write, so where the profile knows an object for it, such as the name of the "    \
	"outlet, probe sets that to the value it has. Where there is none probe says so; test it " \
	"with reboot of a plug that may lose power.\n"                                             \
	"\n"                                                                                       \
	"An answer that the object does not exist is a failure, never a power state: a plug that " \
	"the device does not have is not off."

#define AGENT(agent_name, agent_class, short_text, long_text)                                      \
	{                                                                                          \
		.abi = FENCE_AGENT_ABI,                                                            \
		.name = (agent_name),                                                              \
		.device_class = (agent_class),                                                     \
		.flags = FENCE_AGENT_PLUGS,                                                        \
		.shortdesc = (short_text),                                                         \
		.longdesc = long_text "\n\n" COMMON_TEXT,                                          \
		.vendor_url = "",                                                                  \
		.options = pdu_options,                                                            \
		.validate = pdu_options_check,                                                     \
		.open = op_open,                                                                   \
		.list = op_list,                                                                   \
		.power_get = op_power_get,                                                         \
		.power_set = op_power_set,                                                         \
		.cycle = op_cycle,                                                                 \
		.privilege = op_privilege,                                                         \
		.close = op_close,                                                                 \
	}

/* In the order of `classes`. */
static const struct fence_agent agents[CLASSES] = {
	AGENT("fence_pdu", FENCE_CLASS_PDU, "Fence agent for switched power strips (SNMP)",
	      "fence_pdu switches outlets of rack power distribution units over SNMP and reads "
	      "them "
	      "back until they are in the wanted state or time is up. A machine with several power "
	      "supplies needs all its outlets in plug=, or, on several strips, all devices in one "
	      "level. In Pacemaker: pcmk_host_map=\"node1:1,2\", or pcs stonith level add 1 node1 "
	      "strip-a strip-b. Without a level Pacemaker cuts one strip, the machine runs on, and "
	      "is "
	      "reported as fenced."),
	AGENT("fence_ups", FENCE_CLASS_UPS, "Fence agent for UPSs (SNMP)",
	      "fence_ups switches the output, or the outlet groups, of an uninterruptible power "
	      "supply over SNMP. A UPS without outlet groups (profile ups-mib, RFC 1628) has one "
	      "plug, number 1: everything that it feeds."),
	AGENT("fence_blade", FENCE_CLASS_BLADE, "Fence agent for blade chassis (SNMP)",
	      "fence_blade switches the power of blades over SNMP, at the management module of "
	      "their "
	      "chassis. A plug is the number of a bay, or the name of a blade."),
	AGENT("fence_switch", FENCE_CLASS_FABRIC,
	      "Fence agent for network interfaces of switches (SNMP)",
	      "fence_switch shuts down a port of a switch over SNMP (IF-MIB), and so cuts a "
	      "machine "
	      "from its network or its storage. The machine keeps running: off means that the port "
	      "is "
	      "administratively down, and does not prove that writes of the machine to other "
	      "storage "
	      "have ended. A plug is an ifIndex, or the description or alias of an interface. "
	      "The port stays down until on opens it, and reboot means off. Pacemaker opens it "
	      "when the node joins again (unfencing), so where a node has levels, one of them "
	      "must name this device."),
};

int main(int argc, char **argv)
{
	const char *slash = argv[0] ? strrchr(argv[0], '/') : NULL;
	const char *called = slash ? slash + 1 : argv[0] ? argv[0] : "";
	size_t chosen = 0;

	/* A copy under some other name is what it was. */
	for (size_t i = 0; i < CLASSES; i++)
		if (strcmp(agents[i].name, called) == 0)
			chosen = i;
	return fence_agent_main(&agents[chosen], argc, argv);
}
