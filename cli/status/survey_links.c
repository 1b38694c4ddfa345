/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * survey_links.c - the channels, interfaces and arbiters of a cluster, from all its nodes; see survey.h.
 */
#include "cli/common/members.h"
#include "cli/status/survey.h"
#include "cluster/client/clusterd_client_io.h"

enum { TEXT_BYTES = 768, NAME_BYTES = 128 };

/* The report of the node at this index, unless it is halted or did not answer. */
static const json_t *report_at(const struct survey *survey, size_t index)
{
	const json_t *node = json_array_get(json_object_get(survey->cluster, "nodes"), index);
	const json_t *report = json_object_get(survey->reports, member_text(node, "name"));

	return member_is(report, "state", "halted") ? NULL : report;
}

/* Without quorum a dead node stays a member. */
static int is_gone(const struct survey *survey, const json_t *peer)
{
	const json_t *link;
	size_t i;

	json_array_foreach (json_object_get(peer, "channels"), i, link) {
		if (!member_is(link, "state", "down"))
			return 0;
	}
	return !member_is_true(survey->cluster, "quorate");
}

static const json_t *mtu_faults(const struct survey *survey, size_t index)
{
	return json_object_get(report_at(survey, index), "mtu_faults");
}

const char *survey_mtu_next(const struct survey *survey, const char *otherwise)
{
	for (size_t n = 0; n < member_count(survey->cluster, "nodes"); n++)
		if (json_array_size(mtu_faults(survey, n)))
			return "first fix the MTU of the network that drops large packets";
	return otherwise;
}

/* Adds the row of a channel whose heartbeats pass, if it drops large packets. The worst path speaks
 * for all. */
static bool mtu_fault_add(struct survey *survey, const char *channel)
{
	const json_t *worst = nullptr, *fault;
	const char *from = "";
	size_t i;

	for (size_t n = 0; n < member_count(survey->cluster, "nodes"); n++) {
		json_array_foreach (mtu_faults(survey, n), i, fault) {
			if (!member_is(fault, "channel", channel) ||
			    (worst && member_compare(fault, worst, "mtu") >= 0))
				continue;
			worst = fault;
			from = member_text(report_at(survey, n), "name");
		}
	}
	if (!worst)
		return false;
	object_put_integer(survey->out,
			   survey_part(survey, "channel", channel, "degraded",
				       "passes only packets of up to %lld bytes",
				       member_number(worst, "mtu")),
			   "mtu", member_number(worst, "mtu"));
	survey_find(survey, SURVEY_DEGRADED,
		    "heartbeats pass, but commands may hang and a node may lose its vote",
		    "set the same MTU on the interfaces, switches and tunnels of that network; "
		    "test it with ping -M do -s SIZE",
		    "it drops large packets between %s and %s: the path MTU is %lld bytes, but %s "
		    "uses %lld",
		    from, member_text(worst, "node"), member_number(worst, "mtu"), from,
		    member_number(worst, "expected"));
	return true;
}

/* Only links between members count. That a node is down is said once, and not for each channel. */
static void channel_look(struct survey *survey, const char *name)
{
	const int is_disk = strcmp(name, "disk") == 0;
	unsigned links = 0, bad = 0, down = 0;
	char text[TEXT_BYTES] = "";

	for (size_t n = 0; n < member_count(survey->cluster, "nodes"); n++) {
		const json_t *report = report_at(survey, n), *peer;
		size_t i;

		json_array_foreach (json_object_get(report, "nodes"), i, peer) {
			const json_t *link = member_named(peer, "channels", name);

			if (!link || is_gone(survey, peer) ||
			    !member_has(survey->cluster, "members", member_text(peer, "name")) ||
			    !member_has(survey->cluster, "members", member_text(report, "name")))
				continue;
			links++;
			if (member_is(link, "state", "degraded") &&
			    member_is_true(peer, "just_met"))
				continue;
			down += member_is(link, "state", "down");
			if (!member_is(link, "state", "up") && ++bad <= 4)
				survey_clause(text, sizeof text, ", ", "%s from %s to %s",
					      member_text(link, "state"),
					      member_text(report, "name"),
					      member_text(peer, "name"));
		}
	}
	if (!bad && mtu_fault_add(survey, name))
		return;
	if (!bad) {
		survey_part(survey, "channel", name, links ? "up" : "idle", "%s",
			    links ? "between all members" : "no other member is heard");
		return;
	}
	survey_part(survey, "channel", name, down == links ? "down" : "degraded",
		    "%u of %u directions work without loss", links - bad, links);
	survey_find(
		survey, SURVEY_DEGRADED,
		is_disk ? "a node that is cut off cannot be told from a dead one"
			: "a node is lost when its last channel fails",
		is_disk ? "holdfast lock status, on each node"
			: "check cables, switch and firewall; holdfast explain shows since when",
		"heartbeats are lost: %s%s", text, bad > 4 ? ", and more" : "");
}

/* Those of a node that are up share one row. */
static void interfaces_look(struct survey *survey, const json_t *report)
{
	char up[TEXT_BYTES] = "";
	const json_t *it;
	size_t i;

	json_array_foreach (json_object_get(report, "interfaces"), i, it) {
		char name[NAME_BYTES], next[TEXT_BYTES];

		if (member_is(it, "state", "up")) {
			survey_clause(up, sizeof up, ", ", "%s %s", member_text(it, "name"),
				      member_text(it, "address"));
			continue;
		}
		snprintf(name, sizeof name, "%s:%s", member_text(report, "name"),
			 member_text(it, "name"));
		snprintf(next, sizeof next, "on %s: ip address show %s",
			 member_text(report, "name"), member_text(it, "name"));
		survey_part(survey, "interface", name, member_text(it, "state"), "%s: %s",
			    member_text(it, "address"), member_text(it, "why"));
		if (member_is(it, "state", "down"))
			survey_find(survey, SURVEY_DEGRADED,
				    "the node is cut off from that network", next, "it is down: %s",
				    member_text(it, "why"));
	}
	if (up[0])
		survey_part(survey, "interface", member_text(report, "name"), "up", "%s", up);
}

/* Nodes may know a disk by different paths, so an arbiter goes by its number. */
static void arbiter_look(struct survey *survey, size_t index, const json_t *arbiter)
{
	char name[NAME_BYTES], without[TEXT_BYTES] = "", next[TEXT_BYTES];
	char others[TEXT_BYTES] = "";
	const char *why = "";
	unsigned reached = 0;
	int all_watch = 1;

	for (size_t n = 0; n < member_count(survey->cluster, "nodes"); n++) {
		const json_t *report = report_at(survey, n);
		const json_t *seen = json_array_get(json_object_get(report, "arbiters"), index);

		reached += member_is(seen, "state", "up");
		if (member_is(seen, "state", "up") && !member_is_true(seen, "in_view") &&
		    member_is_true(json_object_get(report, "config"), "in_force"))
			survey_clause(others, sizeof others, ", ", "%s",
				      member_text(report, "name"));
		/* A node that boots has not opened it yet. Its own row tells that it is not in. */
		if (!member_is(seen, "state", "down") ||
		    (member_is(report, "state", "joining") &&
		     member_is_true(survey->cluster, "quorate")))
			continue;
		survey_clause(without, sizeof without, ", ", "%s", member_text(report, "name"));
		why = why[0] ? why : member_text(seen, "why");
		all_watch &= clusterd_arbiter_is_coming(seen);
	}
	snprintf(name, sizeof name, "%zu", index + 1);
	survey_part(survey, "arbiter", name,
		    !without[0] ? reached ? "up" : "unknown"
		    : reached	? "degraded"
				: "down",
		    "%s %s", member_text(arbiter, "kind"), member_text(arbiter, "name"));
	if (all_watch)
		snprintf(next, sizeof next,
			 "wait: lockd has just started, and first checks that no other machine "
			 "uses its slot; if it stays so: holdfast lock status");
	else if (reached)
		snprintf(next, sizeof next, "other nodes reach it; on %.600s: %s", without,
			 member_is(arbiter, "kind", "disk") ? "holdfast lock status"
							    : "check the network");
	else
		snprintf(next, sizeof next, "bring %s back, or name another with cmapplyconf",
			 member_text(arbiter, "name"));
	if (without[0])
		survey_find(survey, SURVEY_DEGRADED,
			    "the cluster runs on while the nodes reach each other, but this "
			    "arbiter cannot break a tie",
			    next, "it cannot be reached from %s%s%s", without, why[0] ? ": " : "",
			    why);
	if (others[0])
		survey_find(survey, SURVEY_DEGRADED, "it cannot break a tie for those nodes",
			    "if it stays so: check that its path or address leads to the same "
			    "arbiter on all nodes",
			    "on %s it is not the same disk or server that the cluster uses",
			    others);
}

void survey_links(struct survey *survey)
{
	const json_t *nodes = json_object_get(survey->cluster, "nodes"), *item;
	/* A node has no channels to itself. */
	const json_t *peer = json_array_get(
		nodes, member_count(json_array_get(nodes, 0), "channels") == 0);
	size_t i;

	json_array_foreach (json_object_get(peer, "channels"), i, item) {
		channel_look(survey, member_text(item, "name"));
	}
	for (i = 0; i < json_array_size(nodes); i++)
		interfaces_look(survey, report_at(survey, i));
	json_array_foreach (json_object_get(survey->cluster, "arbiters"), i, item) {
		arbiter_look(survey, i, item);
	}
}
