/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * survey_loss.c - "what if this node died now?", for each member of a cluster; see survey.h.
 *
 * base/forecast.h answers for a configuration. Here it gets only what works at present: the votes that count, the
 * arbiters that answer, the fence devices that are not known to be broken, the watchdogs that the view relies on.
 */
#include <sys/param.h>

#include "base/forecast.h"
#include "cli/common/members.h"
#include "cli/package/takeover.h"
#include "cli/status/survey.h"
#include "cluster/client/clusterd_client_io.h"
#include "quorum/view_wire.h"

enum { ANSWER_MS = 5000, TEXT_BYTES = 900 };

static unsigned arbiters_reached(const json_t *report)
{
	const json_t *arbiter;
	unsigned count = 0;
	size_t i;

	json_array_foreach (json_object_get(report, "arbiters"), i, arbiter) {
		count += member_is(arbiter, "state", "up") && member_is_true(arbiter, "in_view");
	}
	return count;
}

/* Also takes from `conf` what does not work. */
static struct forecast_failure failure_of(const struct survey *survey, struct cluster_conf *conf,
					  const json_t *dead, char others[TEXT_BYTES])
{
	const json_t *status = survey->cluster, *node;
	struct forecast_failure failure = { .coordinator = cluster_conf_node(
						    conf, member_text(status, "coordinator")) };
	size_t i;

	/* New arbiters count only when a view has them. */
	conf->arbiters_count = (unsigned)member_number(json_object_get(status, "config"),
						       "view_arbiters")
				       ?: conf->arbiters_count;
	json_array_foreach (json_object_get(status, "nodes"), i, node) {
		const char *name = member_text(node, "name");
		const json_t *report = json_object_get(survey->reports, name);
		const json_int_t watchdog_ms = member_number(json_object_get(report, "watchdog"),
							     "timeout_ms");
		const unsigned n = cluster_conf_node(conf, name);

		if (!n || !member_has(status, "members", name))
			continue;
		failure.members |= node_bit(n);
		if (!member_is_true(node, "replica"))
			conf->nodes[n].votes = 0;
		conf->nodes[n].has_power = member_is_true(survey->targets, name);
		if (watchdog_ms > failure.watchdog_ms && watchdog_ms <= conf->watchdog_ms)
			failure.watchdog_ms = (uint32_t)watchdog_ms;
		if (node == dead)
			continue;
		survey_clause(others, TEXT_BYTES, ", ", "%s", name);
		/* A vote that cannot be saved counts against every decision. */
		if (!member_is_true(node, "slow") || !conf->nodes[n].votes)
			failure.side |= node_bit(n);
		if (arbiters_reached(report) > failure.arbiters)
			failure.arbiters = arbiters_reached(report);
	}
	return failure;
}

/* The proofs that are possible, as a new array. */
static json_t *proofs_json(const struct forecast *forecast)
{
	json_t *proofs = json_array();

	for (size_t m = 0; m < FORECAST_METHODS; m++) {
		const struct forecast_proof *it = &forecast->proofs[m];

		if (it->is_possible)
			json_array_append_new(proofs,
					      json_pack("{s:s, s:s, s:I, s:I}", "means", it->method,
							"proves", it->proves, "least_ms",
							(json_int_t)it->total.least_ms, "most_ms",
							(json_int_t)it->total.most_ms));
	}
	return proofs;
}

static int64_t proof_ms(const struct forecast *forecast, enum forecast_method method)
{
	return forecast->proofs[method].is_possible ? forecast->proofs[method].total.least_ms
						    : SURVEY_NEVER;
}

/* Each step takes the quickest means. Stores are assumed to answer at once. */
static struct survey_takeover takeover_of(const struct forecast *forecast, bool must_eject)
{
	const int64_t power_ms = proof_ms(forecast, FORECAST_POWER);
	const int64_t watchdog_ms = proof_ms(forecast, FORECAST_WATCHDOG);
	const int64_t node_ms = MIN(power_ms, watchdog_ms);

	return (struct survey_takeover){
		.view_ms = forecast->detect.least_ms + forecast->decide.least_ms,
		.node_ms = node_ms,
		.disks_ms = must_eject ? MIN(power_ms, proof_ms(forecast, FORECAST_RESERVATION))
				       : node_ms,
		.addresses_ms = MIN(node_ms, proof_ms(forecast, FORECAST_LIFETIME)),
	};
}

static void fencing_describe(const struct forecast *forecast, const char *name,
			     char text[TEXT_BYTES])
{
	static const char *const means[FORECAST_METHODS] = {
		[FORECAST_RESERVATION] = "disk reservations",
		[FORECAST_POWER] = "its fence device",
		[FORECAST_WATCHDOG] = "its watchdog",
	};
	char list[TEXT_BYTES] = "";

	for (size_t m = 0; m < FORECAST_METHODS; m++)
		if (means[m] && forecast->proofs[m].is_possible)
			survey_clause(list, sizeof list, ", ", "%s", means[m]);
	if (list[0])
		survey_clause(text, TEXT_BYTES, "; ", "%s would be fenced by %s", name, list);
	else
		survey_clause(text, TEXT_BYTES, "; ", "nothing could fence %s", name);
}

/* Neither a fence device nor the watchdog would prove that the node has ended. */
static void unproven_tell(struct survey *survey, const struct cluster_conf *conf, const char *name,
			  bool proves_data)
{
	const char *package = survey_package_needing_proof(survey, name);
	const bool has_only_packages = member_count(survey->packages, "packages") &&
				       !conf->guards_count &&
				       !member_is_true(survey->holders, name);
	char doubt[TAKEOVER_DOUBT_BYTES], because[TEXT_BYTES] = "";

	if (takeover_time_doubt(conf, survey->reports, doubt))
		snprintf(because, sizeof because, "; a timeout is no proof, because %s", doubt);
	if (package)
		survey_find(survey, SURVEY_UNPROTECTED, "the takeover would wait for an operator",
			    TAKEOVER_WAYS_OUT,
			    "nothing could prove that package %s has stopped there%s", package,
			    because);
	else if (proves_data)
		survey_find(survey, SURVEY_DEGRADED,
			    "anything that is not on guarded disks would wait for an operator, and "
			    "so would the node's return",
			    "give it a fence device that works, or a watchdog that counts as "
			    "proof; see man holdfast.conf",
			    "it could be fenced only from the guarded disks%s", because);
	else if (has_only_packages)
		survey_find(survey, SURVEY_DEGRADED,
			    "it could rejoin only after holdfast cluster confirm",
			    "give it a fence device that works", "nothing could fence it%s",
			    because);
	else
		survey_find(survey, SURVEY_UNPROTECTED, "the takeover would wait for an operator",
			    because[0] ? TAKEOVER_WAYS_OUT
				       : "repair its fence device, its watchdog or the data disks",
			    "nothing could fence it%s", because);
}

static void takeover_look(struct survey *survey, const struct cluster_conf *conf, const char *name,
			  struct forecast *forecast, char text[TEXT_BYTES])
{
	const bool must_eject = conf->guards_count && survey_must_eject(survey);
	const struct survey_takeover takeover = takeover_of(forecast, must_eject);
	const bool has_power = forecast->proofs[FORECAST_POWER].is_possible;
	const bool proves_data = takeover.disks_ms != SURVEY_NEVER;
	const bool proves_rest = takeover.node_ms != SURVEY_NEVER;
	const char *doubt = member_text(
		json_object_get(json_object_get(survey->reports, name), "watchdog"), "doubt");
	json_t *row;

	if (survey->is_unprivileged) {
		survey_part(survey, "loss", name, "unknown",
			    "only root can see how it would be fenced");
		return;
	}
	if (!must_eject)
		forecast->proofs[FORECAST_WATCHDOG].proves = "all";
	fencing_describe(forecast, name, text);
	row = survey_part(survey, "loss", name,
			  !proves_data	? "waits"
			  : proves_rest ? "takeover"
					: "data only",
			  "%s", text);
	object_put(survey->out, row, "proofs", proofs_json(forecast));
	if (!proves_rest)
		unproven_tell(survey, conf, name, proves_data);
	else if (!proves_data)
		survey_find(survey, SURVEY_UNPROTECTED, "the takeover would wait for an operator",
			    "repair its fence device, its watchdog or the data disks",
			    "nothing could fence it from the guarded disks");
	else if (!has_power && doubt[0])
		survey_find(survey, SURVEY_ADVICE,
			    "a node that was only paused, or whose kernel hung, may resume after "
			    "another node has taken over",
			    "give it a fence device that works; see man holdfast.conf",
			    "WATCHDOG_PROOF yes allows a takeover on a timeout alone, but it %s",
			    doubt);
	survey_failovers(survey, name, &takeover);
}

/* S5: a node with an old configuration gives no proof, and takes no lock. */
static int others_have_old_config(const struct survey *survey, const char *dead)
{
	const json_t *member;
	size_t i;

	json_array_foreach (json_object_get(survey->cluster, "members"), i, member) {
		const char *name = json_string_value(member) ?: dead;
		const json_t *config = json_object_get(json_object_get(survey->reports, name),
						       "config");

		if (strcmp(name, dead) != 0 && !member_is_true(config, "log_differs"))
			return 0;
	}
	return 1;
}

/* Is one missing, and only because its node has just booted? */
static int has_coming_arbiter(const struct survey *survey)
{
	const json_t *arbiter;
	const char *name;
	json_t *report;
	int has_one = 0;
	size_t i;

	json_object_foreach (survey->reports, name, report) {
		json_array_foreach (json_object_get(report, "arbiters"), i, arbiter) {
			if (clusterd_arbiter_is_coming(arbiter))
				has_one = 1;
			else if (member_is(arbiter, "state", "down"))
				return 0;
		}
	}
	return has_one;
}

static const char *outage_next(const struct survey *survey, char text[TEXT_BYTES])
{
	const json_t *node;
	size_t i;

	if (has_coming_arbiter(survey))
		return "wait: lockd has just started, and does not use the lock disk yet";
	json_array_foreach (json_object_get(survey->cluster, "nodes"), i, node) {
		if (!member_is(node, "state", "member") || !member_is_true(node, "slow"))
			continue;
		snprintf(text, TEXT_BYTES,
			 "on %s: free space in /var/lib/holdfast, or repair its disk",
			 member_text(node, "name"));
		return text;
	}
	return survey_mtu_next(
		survey,
		"bring back the arbiter or node that is missing; see holdfast quorum explain");
}

static void loss_look(struct survey *survey, struct cluster_conf *conf, const json_t *node)
{
	const size_t members = member_count(survey->cluster, "members");
	const char *name = member_text(node, "name");
	char text[TEXT_BYTES] = "";
	const struct forecast_failure failure = failure_of(survey, conf, node, text);
	struct forecast forecast;

	if (members == 1) {
		survey_part(survey, "loss", name, "outage", "no node is left");
		survey_find(survey, SURVEY_UNPROTECTED, "no node would take over",
			    "bring another node back", "it is the only member");
		survey_failovers(survey, name, nullptr);
		return;
	}
	forecast_make(&forecast, conf, &failure);
	forecast.proofs[FORECAST_RESERVATION].is_possible &= survey->can_eject;
	forecast.proofs[FORECAST_WATCHDOG].is_possible &= member_number(node, "reset_ms") > 0;
	if (members > 4)
		snprintf(text, sizeof text, "the other %zu", members - 1);
	survey_clause(text, sizeof text, " ", "would %s (%s)",
		      forecast.goes_on ? "keep quorum" : "lose quorum", forecast.why);
	if (!forecast.goes_on) {
		survey_part(survey, "loss", name, "outage", "%s", text);
		survey_find(survey, SURVEY_UNPROTECTED, "the whole cluster would stop",
			    outage_next(survey, text), "the other nodes would lose quorum (%s)",
			    forecast.why);
		survey_failovers(survey, name, nullptr);
	} else if (others_have_old_config(survey, name)) {
		survey_part(survey, "loss", name, "waits", "%s", text);
		survey_find(survey, SURVEY_UNPROTECTED,
			    "the takeover would wait until another node has loaded it",
			    "holdfast status --watch; if it stays so: holdfast explain",
			    "no other node has the newest configuration");
		survey_failovers(survey, name, nullptr);
	} else {
		takeover_look(survey, conf, name, &forecast, text);
	}
}

void survey_losses(struct survey *survey)
{
	static struct cluster_conf conf;
	struct err err = { 0 };
	json_t *answer = NULL, *node;
	size_t i;

	if (!member_is_true(survey->cluster, "quorate"))
		return;
	if (rpc_client_ask(&clusterd_daemon, "public-config", NULL, ANSWER_MS, &answer, &err) ||
	    cluster_conf_read(&conf, "the configuration in force", member_text(answer, "text"),
			      strlen(member_text(answer, "text")), &err)) {
		survey_part(survey, "loss", "", "unknown", "the configuration could not be read");
		survey_find(survey, SURVEY_DEGRADED, "it is not known what a failure would do",
			    "cmgetconf", "the configuration cannot be read: %s", err.text);
	} else {
		json_array_foreach (json_object_get(survey->cluster, "nodes"), i, node) {
			if (member_has(survey->cluster, "members", member_text(node, "name")))
				loss_look(survey, &conf, node);
		}
	}
	json_decref(answer);
}
