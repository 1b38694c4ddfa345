/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * plan_core_say.c - the planner's reasons in words; see plan_core.h.
 */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "failover/plan_core_parts.h"

/* NOLINTBEGIN(bugprone-suspicious-missing-comma): long texts span two lines */
/* $S is the package itself, $N the reason's node. Its `other` is a package ($P), a capacity ($C) or a dependency ($D).
 * $G lists its generic resources, $W its subnets. $R says that $P runs or is to run, $X why it does not. */
static const char *const clauses[WHYS] = {
	[WHY_NONE] = "",
	[WHY_NOT_LISTED] = "its node list does not allow $N",
	[WHY_NODE_DOWN] = "$N is down",
	[WHY_NODE_PAUSED] = "$N is paused, and starts no package; to resume it: cmmodnode -r $N",
	[WHY_NODE_DETACHING] =
		"$N is detaching, and starts no package until you run holdfast package attach",
	[WHY_NODE_ABSENT] = "packaged does not run on $N, so nothing starts or stops there",
	[WHY_NODE_LEAVING] = "$N is leaving the cluster",
	[WHY_NODE_LOST] = "$N is lost",
	[WHY_NODE_BACK] = "$N is back, and waits for proof that its previous boot has ended",
	[WHY_NO_QUORUM] = "the cluster has no quorum",
	[WHY_HALTED] = "the admin has halted it",
	[WHY_COPY_HALTED] = "the admin has halted it on $N",
	[WHY_NOT_ENABLED] = "auto_run is off, so only the admin starts or moves it",
	[WHY_DISABLED] = "its switching to $N is disabled",
	[WHY_THRESHOLD] = "it has failed on $N$T; to try it there now: holdfast package start $S",
	[WHY_RESET] = "it has reset $N, and may do so again; fix the cause: holdfast package log "
		      "-n $N $S",
	[WHY_REFUSED] = "it could not acquire its lock on $N; see holdfast package log -n $N $S",
	[WHY_NO_DISK] =
		"lockd on $N does not reach the lock disk or a guarded disk, or has just started",
	[WHY_NO_NETWORK] = "a network that it needs is down, or only just back, on $N$W",
	[WHY_NO_VALUE] = "a generic resource that it needs is not up on $N$G",
	[WHY_NEEDS_UNKNOWN] = "it needs $D, and there is no such package",
	[WHY_NEEDS] = "it needs $P, which $X",
	[WHY_NEEDS_HERE] = "it needs $P, which $R on $N",
	[WHY_NEEDS_PROMOTED] = "it needs $P promoted, and no instance of it can be promoted",
	[WHY_NEEDS_PROMOTED_HERE] = "it follows the promoted instance of $P, on $N",
	[WHY_APART] = "it must not share a node with $P, which $R on $N",
	[WHY_EXCLUSIVE] = "it must not run at the same time as $P, which $R on $N",
	[WHY_FULL] = "$N has too little $C left for it",
	[WHY_MAINTAINED] = "it is in maintenance, so only the admin starts or stops it",
	[WHY_FROZEN] = "the cluster has no quorum, and NO_QUORUM_POLICY is freeze",
	[WHY_RESTLESS] = "$P has gone down repeatedly, so moves are suspended for now",
	[WHY_BLOCKED] = "it could not be stopped on $N, and may still run there",
	[WHY_UNDER_BLOCKED] = "$P needs it, and could not be stopped on $N",
	[WHY_LEFTOVERS] =
		"$P may have left something on $N after an unclean stop (processes, mounts, "
		"addresses); clean up, then: cmmodpkg -e -n $N $P",
	[WHY_DETACHED] = "it runs detached on $N",
	[WHY_UNSEEN] = "it ran on $N outside the cluster, and $N has rebooted; to confirm its end: "
		       "holdfast package forget $S $N",
	[WHY_ASKED] = "the admin has asked for it on $N",
	[WHY_PARTNERS] = "more of the packages that must be with it can run on $N",
	[WHY_NETWORK] = "a network or disk that it needs is down on its last node, and up on $N",
	[WHY_ARRIVING] = "a start on $N is under way",
	[WHY_ANCHORED] =
		"it stays on $N, because a package that needs it could not start elsewhere",
	[WHY_ROOM] = "on $N it disturbs other packages least",
	[WHY_SCORE] = "$N has the best score",
	[WHY_FEWEST] = "$N has the fewest packages",
	[WHY_FAILBACK] = "it fails back to $N, its primary node",
	[WHY_STAYS] = "it runs on $N, and has no cause to move",
	[WHY_LIST] = "$N is the first node of the list that can take it",
	[WHY_DRAGGED] = "it must be with $P, which the admin has asked for on $N",
	[WHY_RAN_LAST] = "it ran on $N last",
	[WHY_ONLY] = "$N is the only node that can run it",
	[WHY_EVERYWHERE] = "it runs one instance on every eligible node",
	[WHY_ENOUGH] = "all its instances run on other nodes",
	[WHY_FAILED] = "it has failed on $N",
	[WHY_NEED_STOPS] = "it needs $P, which must stop first",
	[WHY_NEED_DEMOTED] = "it needs the promoted instance of $P, which is being demoted",
	[WHY_PROMOTION] = "the instance on $N has the best promotion score",
	[WHY_NO_PROMOTION] = "its agent no longer lets the instance on $N be promoted",
	[WHY_UNPROVEN] = "$N is lost, and $P may still run there",
	[WHY_REVOKED] =
		"$P may still run on $N; reboot that node, or if it is off: cmmodpkg -e -n $N $P",
	[WHY_AWAITS_STOP] = "$P must first stop on $N",
	[WHY_AWAITS_START] = "$P must first start on $N",
	[WHY_AWAITS_DEMOTE] = "$P must first be demoted on $N",
	[WHY_AWAITS_PROMOTE] = "$P must first be promoted on $N",
	[WHY_AWAITS_ROLE] = "the role of $P must first be checked on $N",
	[WHY_AWAITS_ROOM] = "other packages must first free some $C on $N",
};
/* NOLINTEND(bugprone-suspicious-missing-comma) */

enum { WORD_BYTES = 65 };

/* The log does not say which of several it is. */
static void choice_add(char text[WORD_BYTES], const char *name)
{
	const size_t used = strlen(text);

	snprintf(text + used, WORD_BYTES - used, "%s%s", used ? " or " : ": ", name);
}

static const char *criteria_list(const struct package *package, char text[WORD_BYTES])
{
	text[0] = '\0';
	for (unsigned c = 0; c < package->criteria_count; c++)
		choice_add(text, package->criteria[c].name);
	return text;
}

static const char *subnets_list(const struct package *package, char text[WORD_BYTES])
{
	text[0] = '\0';
	for (unsigned s = 0; s < package->links_count; s++)
		choice_add(text, package->links[s].subnet);
	return text;
}

static const char *word_of(const struct plan_world *world, unsigned package,
			   struct plan_reason reason, char letter, char text[WORD_BYTES])
{
	switch (letter) {
	case 'N':
		return world->conf->nodes[reason.node].name ?: "a removed node";
	case 'S':
		return world->packages[package]->name;
	case 'P':
		return world->packages[reason.other]->name;
	case 'C':
		return world->conf->capacities[reason.other].name;
	case 'G':
		return criteria_list(world->packages[package], text);
	case 'W':
		return subnets_list(world->packages[package], text);
	case 'T':
		return world->packages[package]->failure_window_ms
			       ? ", and will be retried there automatically"
			       : "";
	case 'X':
		return world->states[reason.other].is_halted ? "the admin has halted"
							     : "can run nowhere";
	case 'D':
		return world->packages[package]->dependencies[reason.other].package;
	default:
		return world->states[reason.other].copies[reason.node].state == COPY_HALTED
			       ? "is to run"
			       : "runs";
	}
}

const char *plan_say(const struct plan_world *world, unsigned package, struct plan_reason reason,
		     char text[PLAN_TEXT_BYTES])
{
	char word[WORD_BYTES];
	size_t used = 0;

	assert(reason.kind < WHYS);
	/* A clause has four names at most, and few words, so it fits. */
	for (const char *c = clauses[reason.kind]; *c; c++)
		if (*c == '$')
			used += (size_t)snprintf(text + used, PLAN_TEXT_BYTES - used, "%.64s",
						 word_of(world, package, reason, *++c, word));
		else
			text[used++] = *c;
	text[used] = '\0';
	return text;
}
