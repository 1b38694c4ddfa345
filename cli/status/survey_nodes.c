/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * survey_nodes.c - the nodes that lockd knows: is each alive, and what would stop it? See survey.h.
 */
#include <stdio.h>
#include <string.h>

#include "cli/common/members.h"
#include "cli/lock/health.h"
#include "cli/status/survey.h"
#include "host/json.h"

#define WATCHDOG_NEXT                                                                              \
	"run watchdogd there, and lockd without --watchdog off; softdog and the watchdog of a "    \
	"virtual machine count only with lockd --watchdog-proof"

int survey_is_node(const struct survey *survey, const char *name)
{
	const json_t *peer;
	size_t i;

	if (member_named(survey->cluster, "nodes", name))
		return 1;
	json_array_foreach (json_object_get(survey->lockd, "peers"), i, peer) {
		if (member_is(peer, "name", name) && !member_is(peer, "state", "left"))
			return 1;
	}
	return member_is(survey->lockd, "name", name);
}

/* Add the row of a node, and judge the means that stop it when it fails (S9). */
static void node_look(struct survey *survey, const json_t *node, const char *state,
		      int has_watchdog)
{
	const char *name = member_text(node, "name");
	int has_fence = member_is_true(survey->targets, name);
	/* Only a term shows which disks another node guards. */
	int has_guard = survey->is_guarded &&
			(node == survey->lockd || member_is_true(survey->holders, name));
	json_int_t number = member_number(node, "node");
	char means[64];

	if (strcmp(state, "left") == 0) {
		survey_part(survey, "node", name, state, "number %lld", number);
		return;
	}
	snprintf(means, sizeof means, "%s%s%s", has_guard ? ", reservations" : "",
		 has_watchdog ? ", watchdog" : "", has_fence ? ", fence device" : "");
	if (!means[0] && survey->is_guarded)
		survey_part(survey, "node", name, state,
			    "number %lld; its --guard is not known here", number);
	else
		survey_part(survey, "node", name, state, "number %lld; protected by %s", number,
			    means[0] ? means + 2 : "nothing");
	if (!means[0] && !survey->is_guarded)
		survey_find(survey, SURVEY_UNPROTECTED,
			    "if it hangs, nothing stops it, and no other node can take its locks",
			    WATCHDOG_NEXT, "no watchdog, no working fence device, no reservations");
	else if (!has_watchdog)
		survey_find(survey, SURVEY_DEGRADED,
			    survey->is_guarded
				    ? "if it hangs, its processes may run on; only a node with the "
				      "same --guard can eject it"
				    : "if it fails, its locks wait until somebody fences it",
			    WATCHDOG_NEXT, "no watchdog");
	if (json_object_size(survey->targets) > 0 && !json_object_get(survey->targets, name))
		survey_find(survey, SURVEY_ADVICE, "its power cannot be cut",
			    "add NODE_NAME and FENCE_LEVEL; see man holdfast.conf",
			    "no fence target has this name");
}

/* The next step for a node that is silent. */
static void lastwords_text(const json_t *status, char *text, size_t size)
{
	const json_t *disk;
	size_t i;

	json_array_foreach (json_object_get(status, "disks"), i, disk) {
		if (member_is(disk, "state", "good"))
			snprintf(text, size, "holdfast disk lastwords %s",
				 member_text(disk, "url"));
	}
}

static void peer_look(struct survey *survey, const json_t *peer)
{
	const char *state = health_peer_word(survey->lockd, peer);
	char next[512] = "";

	node_look(survey, peer, state, member_number(peer, "watchdog_ms") > 0);
	if (member_is_true(peer, "duplicate"))
		survey_find(survey, SURVEY_UNPROTECTED, "a command may run twice",
			    "find the copied machine, and switch it off",
			    "two machines write its heartbeat");
	else if (member_is_true(peer, "undead"))
		survey_find(survey, SURVEY_UNPROTECTED, "a command may run twice",
			    "find the resumed machine, and switch it off",
			    "it writes heartbeats again after it was declared dead");
	else if (member_is(peer, "power_off", "void"))
		survey_find(survey, SURVEY_UNPROTECTED,
			    "its fence device may switch another machine",
			    "compare the cables with: holdfast fence list",
			    "a heartbeat appeared after its power was proven off");
	if (strcmp(state, "alive") == 0 && member_is_true(peer, "ejected"))
		survey_find(survey, SURVEY_DEGRADED,
			    "it cannot take that lock over until it has rebooted",
			    "on NAMES: systemctl reboot",
			    "it was ejected from the data disks of a lock");
	if (!health_has_majority(survey->lockd) || member_is(peer, "state", "alive") ||
	    member_is(peer, "state", "left"))
		return;
	lastwords_text(survey->lockd, next, sizeof next);
	if (strcmp(state, "off") == 0)
		survey_find(survey, SURVEY_DEGRADED, "it cannot take over",
			    "holdfast fence on NAMES", "it was fenced, and is not back");
	else if (member_is_true(peer, "was_alive"))
		survey_find(survey, SURVEY_DEGRADED, "it cannot take over", next,
			    "its heartbeat has stopped");
	else
		survey_find(survey, SURVEY_DEGRADED, "it cannot take over", next,
			    "no heartbeat since this node joined");
}

void survey_nodes(struct survey *survey)
{
	const json_t *status = survey->lockd, *peers = json_object_get(status, "peers"), *peer;
	size_t i, others = 0;

	if (!status || survey->is_clustered)
		return;
	node_look(survey, status, "this node", member_number(status, "dead_ms") > 0);
	if (member_is(json_object_get(status, "watchdog"), "state", "refused"))
		survey_find(survey, SURVEY_UNPROTECTED, "this machine is about to be reset",
			    "holdfast watchdog status", "lockd cannot renew its watchdog");
	json_array_foreach (peers, i, peer) {
		others += member_is(peer, "state", "alive");
	}
	if (others == 0 && member_is(status, "state", "active") && health_has_majority(status))
		survey_find(survey, SURVEY_UNPROTECTED, "no node would take over if it failed",
			    "start lockd on another node", "it is the only node that is alive");
	json_array_foreach (peers, i, peer) {
		peer_look(survey, peer);
	}
	/* A failure is more urgent than a gap in the setup. */
	survey_demote(survey, "no watchdog");
}
