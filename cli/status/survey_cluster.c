/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * survey_cluster.c - the cluster and its nodes, as all clusterds that answer see them; see survey.h.
 *
 * The view is taken from the coordinator, and each node tells of itself. So every node gives the same answer.
 */
#include <stdlib.h>
#include <unistd.h>

#include "cli/common/members.h"
#include "cli/package/packages.h"
#include "cli/status/survey.h"
#include "cluster/client/clusterd_client_io.h"
#include "host/cluster_file.h"

enum { ANSWER_MS = 5000, TEXT_BYTES = 1024 };

/* The pauses between attempts double. So many failures take 31 heartbeats, and lockd has joined by then. */
enum { EARLY_FAILURES = 6 };

#define NOTHING_STARTS "it starts nothing, and cannot take over"
#define CANNOT_VOTE "its packages keep running, but it cannot vote until it has caught up"

static void silence_explain(struct survey *survey, const struct err *err)
{
	const int is_stopped = err->rc == RC_UNREACHABLE;
	char path[PATH_MAX];
	struct err copy;

	if (is_stopped && access(cluster_file_path(path, CLUSTER_FILE_APPLIED), F_OK) != 0)
		return;
	survey->is_clustered = 1;
	survey_part(survey, "cluster", "", "unknown", "clusterd %s",
		    is_stopped ? "does not run" : "could not be asked");
	if (is_stopped && cluster_file_check_machine(&copy) == RC_CONFIG) {
		survey_find(survey, SURVEY_UNPROTECTED, "this node is not in the cluster",
			    copy.next, "clusterd cannot start: %s", copy.text);
		return;
	}
	survey_find(survey, err->rc == RC_PRIVILEGE ? SURVEY_UNKNOWN : SURVEY_UNPROTECTED,
		    is_stopped ? "this node is not in the cluster; its packages stop, unless they "
				 "are detached or run by hand"
			       : "nothing is known about the cluster",
		    is_stopped		      ? "systemctl start clusterd"
		    : err->rc == RC_PRIVILEGE ? "sudo holdfast status"
					      : "journalctl -u clusterd",
		    "cannot query %s", err->text);
}

/* Of those with quorum the newest view, and of that its coordinator. */
static int report_is_better(const json_t *one, const json_t *best)
{
	const int order = member_compare(one, best, "epoch");

	return member_is_true(one, "quorate") &&
	       (!member_is_true(best, "quorate") || order > 0 ||
		(order == 0 && member_is(one, "coordinator", member_text(one, "name"))));
}

static int all_are_halted(const struct survey *survey)
{
	const json_t *node;
	size_t i;

	json_array_foreach (json_object_get(survey->cluster, "nodes"), i, node) {
		if (!member_is(json_object_get(survey->reports, member_text(node, "name")), "state",
			       "halted"))
			return 0;
	}
	return 1;
}

/* ---- a node that is lost ---- */

/* The resources with a proof, or those without. */
static const char *resources_text(const json_t *node, int is_proven, char text[TEXT_BYTES])
{
	static const char *const resources[] = { "data", "addresses", "processes" };
	const json_t *proof = json_object_get(node, "proof");

	snprintf(text, TEXT_BYTES, "%s", member_text(proof, "data"));
	if (is_proven && member_is(proof, "addresses", text) && member_is(proof, "processes", text))
		return text;
	text[0] = '\0';
	for (size_t i = 0; i < sizeof resources / sizeof *resources; i++) {
		const char *means = member_text(proof, resources[i]);

		if (is_proven == (means[0] != '\0'))
			survey_clause(text, TEXT_BYTES, ", ", "%s%s%s", resources[i],
				      is_proven ? " by " : "", means);
	}
	return text;
}

static void lost_look(struct survey *survey, const json_t *node)
{
	const int needs_device = member_number(survey->cluster, "guards") > 0 &&
				 !member_text(json_object_get(node, "proof"), "data")[0] &&
				 survey_must_eject(survey);
	int ends_by_itself = member_number(node, "reset_ms") > 0 && !needs_device;
	char open[TEXT_BYTES], why[TEXT_BYTES] = "";
	const int is_back = member_has(survey->cluster, "members", member_text(node, "name"));
	int keeps_failing = 0;
	const json_t *attempt;
	size_t i;

	if (!resources_text(node, 0, open)[0]) {
		survey_find(survey, SURVEY_DEGRADED,
			    "it can rejoin within FENCE_TIMEOUT; until then a pending fence "
			    "request may cut its power again",
			    "holdfast explain", "it was lost, and has been fenced");
		return;
	}
	if (member_count(node, "fencing") == 0 && member_is_true(node, "has_power"))
		ends_by_itself = 1; /* the drain */
	json_array_foreach (json_object_get(node, "fencing"), i, attempt) {
		keeps_failing |= member_number(attempt, "failures") >= EARLY_FAILURES;
		ends_by_itself |= member_number(attempt, "failures") == 0;
		if (member_number(attempt, "failures") == 0)
			survey_clause(why, sizeof why, "", "; fencing by %s is under way",
				      member_text(attempt, "means"));
		else
			survey_clause(
				why, sizeof why, "", "; fencing by %s has failed %lld time(s): %s",
				member_text(attempt, "means"), member_number(attempt, "failures"),
				member_text(attempt, "why"));
	}
	if (!needs_device && member_number(node, "reset_in_ms") > 0)
		survey_clause(why, sizeof why, "", "; its watchdog will have reset it in %lld s",
			      (member_number(node, "reset_in_ms") + 999) / 1000);
	if (is_back && member_number(node, "reset_ms") <= 0) {
		survey_find(survey, SURVEY_UNPROTECTED,
			    "its packages stay down until it is fenced, or you confirm that it has "
			    "rebooted",
			    "if its earlier boot has ended: holdfast cluster confirm FIRST_NAME",
			    "it is back after a crash, but no watchdog proves that it has really "
			    "rebooted%s",
			    why);
		return;
	}
	/* Its ejection fails at first, while lockd is still joining. */
	if (is_back) {
		const int is_stuck = keeps_failing && !ends_by_itself;

		survey_find(
			survey, is_stuck ? SURVEY_UNPROTECTED : SURVEY_DEGRADED,
			is_stuck ? "its packages stay down until its old key is ejected from the "
				   "data disks"
				 : "its packages start again when its earlier boot has been fenced",
			is_stuck ? "on the coordinator: repair lockd or its data disks, or halt "
				   "that node; see holdfast lock status"
				 : "holdfast status --watch",
			"it is back after a crash%s", why);
		return;
	}
	if (member_is_true(node, "rejoining") && !ends_by_itself) {
		survey_find(survey, SURVEY_UNPROTECTED, "it cannot join, and so cannot take over",
			    "if its earlier boot has ended: holdfast cluster confirm FIRST_NAME",
			    "it asks to rejoin, but nothing proves that it has really rebooted%s",
			    why);
		return;
	}
	survey_find(survey, ends_by_itself ? SURVEY_DEGRADED : SURVEY_UNPROTECTED,
		    ends_by_itself ? "whatever it still had is taken over when it has been fenced"
				   : "its packages are not taken over until fencing works, or you "
				     "confirm that it is off",
		    ends_by_itself
			    ? "holdfast status --watch"
			    : "switch it off yourself, then: holdfast cluster confirm FIRST_NAME",
		    "it was lost, and is not yet proven to have given up its %s%s", open, why);
}

/* ---- any node ---- */

/* What only the node itself knows. */
static void report_look(struct survey *survey, const json_t *report)
{
	const json_t *watchdog = json_object_get(report, "watchdog");
	const json_t *events = json_object_get(report, "events");
	const char *flaw = member_text(json_object_get(report, "config"), "flaw");

	if (member_is(watchdog, "state", "refused"))
		survey_find(survey, SURVEY_UNPROTECTED, "it gets no lease, and may be reset",
			    "on NAMES: holdfast watchdog status", "its watchdog is not renewed: %s",
			    member_text(watchdog, "why"));
	if (member_is_true(report, "quorate") &&
	    member_is_true(json_object_get(report, "config"), "log_differs"))
		survey_find(survey, SURVEY_DEGRADED, "it cannot take a lock or fence another node",
			    "holdfast status --watch; if it stays so: holdfast explain",
			    "it has not loaded the newest configuration yet");
	else if (member_is_true(report, "quorate") &&
		 !member_is_true(json_object_get(report, "config"), "in_force"))
		survey_find(survey, SURVEY_DEGRADED,
			    "quorum is still decided by the previous votes and arbiters, except "
			    "for a replaced lock disk",
			    "holdfast status --watch; if it stays so: holdfast explain",
			    "its configuration is not in force yet");
	if (flaw[0])
		survey_find(survey, SURVEY_DEGRADED,
			    "the next cmapplyconf is refused unless it fixes this",
			    "cmgetconf FILE; fix it; cmapplyconf -C FILE",
			    "its configuration has an error: %s", flaw);
	if (member_text(report, "restart_why")[0])
		survey_find(survey, SURVEY_DEGRADED, "a crash of clusterd could reset it",
			    "on NAMES: fix the cause; clusterd then restarts by itself",
			    "clusterd postpones its restart: %s",
			    member_text(report, "restart_why"));
	if (member_text(report, "users_why")[0])
		survey_find(survey, SURVEY_DEGRADED, "only root can give commands there",
			    "on NAMES: journalctl -u clusterd",
			    "its socket for other users is closed: %s",
			    member_text(report, "users_why"));
	if (member_text(events, "program_why")[0])
		survey_find(survey, SURVEY_DEGRADED, "you may not be told of a failure",
			    "on NAMES: fix the program; it is run again at the next event",
			    "EVENT_PROGRAM %s", member_text(events, "program_why"));
	if (member_text(events, "file_why")[0])
		survey_find(survey, SURVEY_ADVICE, "holdfast explain will have gaps",
			    "on NAMES: df", "events are not being saved: %s",
			    member_text(events, "file_why"));
}

int survey_is_slow(const json_t *node)
{
	return member_is(node, "state", "member") &&
	       (member_is_true(node, "slow") ||
		(!member_is_true(node, "replica") && member_number(node, "votes") > 0));
}

/* The rows of lockd tell that of this node. */
static void guards_look(struct survey *survey, const json_t *report)
{
	const char *lock;
	json_t *how;

	if (member_is(survey->lockd, "name", member_text(report, "name")))
		return;
	json_object_foreach (json_object_get(report, "unreached"), lock, how) {
		if (strcmp(lock, "*") == 0)
			continue;
		if (json_is_string(how))
			survey_find(survey, SURVEY_DEGRADED,
				    "it cannot take that lock, or run its package",
				    "on NAMES: holdfast status",
				    "its guarded disk of %s is not the disk that the lock's holder "
				    "uses, or has lost the holder's key",
				    lock);
		else
			survey_find(survey, SURVEY_DEGRADED,
				    "the package cannot start there; if it runs there, it moves "
				    "after disk_timeout, which may reboot the node",
				    "on NAMES: holdfast status",
				    "it does not reach a guarded disk of %s", lock);
	}
}

/* cluster/view_core_plan.c gives no second half of the votes while the arbiter is away. */
static int waits_for_arbiter(const json_t *status, const json_t *node)
{
	json_int_t votes = 0, balance = 0;
	const json_t *it;
	size_t i;

	json_array_foreach (json_object_get(status, "arbiters"), i, it) {
		balance += member_is(it, "state", "up") ? 1 : -1;
	}
	json_array_foreach (json_object_get(status, "nodes"), i, it) {
		if (member_is(it, "state", "member"))
			votes += member_number(it, "votes") *
				 (member_is_true(it, "replica") ? 1 : -1);
	}
	return balance < 0 && votes == 0 && !member_is_true(node, "slow");
}

static void member_look(struct survey *survey, const json_t *node, const json_t *report)
{
	if (survey_is_slow(node) && waits_for_arbiter(survey->cluster, node))
		survey_find(survey, SURVEY_DEGRADED,
			    "it may run packages, but cannot take over after a failure",
			    "repair the arbiter", "it gets its vote when the arbiter is back");
	else if (survey_is_slow(node) && member_is_true(node, "slow"))
		survey_find(survey, SURVEY_DEGRADED, CANNOT_VOTE,
			    "on NAMES: df /var/lib/holdfast; journalctl -u clusterd",
			    "its own disk is slow or full");
	else if (survey_is_slow(node))
		survey_find(
			survey, SURVEY_DEGRADED, CANNOT_VOTE,
			survey_mtu_next(survey,
					"on NAMES: df /var/lib/holdfast; journalctl -u clusterd"),
			"it lags behind the log");
	if (!report)
		survey_find(survey, SURVEY_DEGRADED, "its channels and its watchdog are not known",
			    survey_mtu_next(survey, "holdfast status --watch; if it stays so, open "
						    "CLUSTER_PORT for TCP in the firewall"),
			    "it does not answer commands");
	else if (!member_is_true(report, "quorate") && member_is_true(survey->cluster, "quorate"))
		survey_find(survey, SURVEY_DEGRADED, "it starts nothing", "holdfast explain",
			    "it is a member, but has no quorum: %s", member_text(report, "why"));
	guards_look(survey, report);
	if (member_is_true(node, "paused"))
		survey_find(survey, SURVEY_ADVICE,
			    "its packages keep running, but no other package starts there",
			    "on NAMES: cmmodnode -r", "it is paused");
}

/* S1: what is detached, or runs by hand, ends only with its machine. */
static void unproven_tell(const struct survey *survey, const json_t *node, char text[TEXT_BYTES])
{
	const json_t *proof = json_object_get(node, "proof"), *package;
	const char *between = "; no proof for the detached ";
	size_t i;

	if (member_is(proof, "processes", "power") || member_is(proof, "processes", "operator"))
		return;
	json_array_foreach (json_object_get(survey->packages, "packages"), i, package) {
		if (!package_has_copy(package, member_text(node, "name"), "detached"))
			continue;
		survey_clause(text, TEXT_BYTES, between, "%s", member_text(package, "name"));
		between = ", ";
	}
}

static void node_row(struct survey *survey, const json_t *node, const char *state)
{
	const char *name = member_text(node, "name");
	const json_t *watchdog = json_object_get(json_object_get(survey->reports, name),
						 "watchdog");
	char text[TEXT_BYTES] = "", proven[TEXT_BYTES];

	if (strcmp(state, "member") == 0) {
		const json_int_t votes = member_is_true(node, "replica")
						 ? member_number(node, "votes")
						 : 0;

		snprintf(text, sizeof text, "%lld vote%s%s", votes, votes == 1 ? "" : "s",
			 member_is(survey->cluster, "coordinator", name) ? ", coordinator" : "");
	}
	if (member_number(watchdog, "timeout_ms") > 0)
		survey_clause(text, sizeof text, ", ", "%s watchdog of %g s",
			      member_text(watchdog, "proof"),
			      (double)member_number(watchdog, "timeout_ms") / 1e3);
	if (member_is_true(node, "paused"))
		survey_clause(text, sizeof text, "; ", "paused");
	if (member_is_true(node, "cut_off"))
		survey_clause(text, sizeof text, "; ",
			      "still writes to the lock disk, but cannot be reached");
	if ((strcmp(state, "down") == 0 || member_has(survey->cluster, "lost", name)) &&
	    resources_text(node, 1, proven)[0]) {
		survey_clause(text, sizeof text, "; ", "last proof: %s", proven);
		unproven_tell(survey, node, text);
	}
	survey_part(survey, "node", name, state, "%s", text);
}

static void node_look(struct survey *survey, const json_t *node)
{
	const char *name = member_text(node, "name"), *state = member_text(node, "state");
	const json_t *report = json_object_get(survey->reports, name);
	const int is_lost = member_is_true(survey->cluster, "quorate") &&
			    member_has(survey->cluster, "lost", name);

	if (member_is(report, "state", "halted") && !is_lost)
		state = "halted";
	node_row(survey, node, state);
	if (member_is_true(node, "rival"))
		survey_find(
			survey, SURVEY_UNPROTECTED,
			"both sides may run the same packages, and no takeover relies on a timeout "
			"any more",
			"switch one side off; on the other: holdfast cluster confirm NODE",
			"the lock disk has shown it in a cluster without this node (split brain)");
	else if (is_lost)
		lost_look(survey, node);
	if (member_is_true(report, "ejected"))
		survey_find(survey, SURVEY_DEGRADED,
			    "it may have stale data in memory, so it cannot rejoin until it has "
			    "rebooted",
			    "on NAMES: systemctl reboot", "it was ejected from the data disks");
	else if (strcmp(state, "member") == 0)
		member_look(survey, node, report);
	else if (strcmp(state, "halted") == 0 && !all_are_halted(survey))
		survey_find(survey, SURVEY_DEGRADED, NOTHING_STARTS, "on NAMES: cmrunnode",
			    "it is halted");
	else if (member_is_true(survey->cluster, "quorate") && !is_lost)
		survey_find(survey, SURVEY_DEGRADED, NOTHING_STARTS, "holdfast explain",
			    "it is %s, and not a member", state);
	report_look(survey, report);
}

static void view_look(struct survey *survey)
{
	const json_t *status = survey->cluster;
	const char *why = all_are_halted(survey) ? "all nodes are halted; cmruncl"
						 : member_text(status, "why");
	const size_t length = strcspn(why, ";");

	if (member_is_true(status, "quorate")) {
		survey_part(survey, "cluster", member_text(status, "cluster"), "quorate",
			    "view %lld, with %zu of %zu nodes", member_number(status, "epoch"),
			    member_count(status, "members"), member_count(status, "nodes"));
		return;
	}
	survey_part(survey, "cluster", member_text(status, "cluster"), "no quorum",
		    "the last view that %s knows is %lld", member_text(status, "name"),
		    member_number(status, "epoch"));
	survey_find(survey, SURVEY_UNPROTECTED,
		    "no node that can be reached from here may run anything",
		    why[length] ? why + length + strspn(why + length, "; ") : "holdfast explain",
		    "no quorum: %.*s", (int)length, why);
}

/* A member that has just died keeps the question open for seconds. Its successor view may stand by then. */
static json_t *reports_ask(json_t **own)
{
	json_t *reports = clusterd_ask_all(*own, "status", ANSWER_MS), *now = NULL;
	struct err ignored;

	if (json_object_size(reports) >= member_count(*own, "nodes") ||
	    rpc_client_ask(&clusterd_daemon, "status", NULL, ANSWER_MS, &now, &ignored) ||
	    member_compare(now, *own, "epoch") == 0) {
		json_decref(now);
		return reports;
	}
	json_decref(reports);
	json_decref(*own);
	*own = now;
	return clusterd_ask_all(now, "status", ANSWER_MS);
}

void survey_cluster(struct survey *survey)
{
	struct err err = { 0 };
	json_t *own = NULL, *item;
	const char *name;
	size_t i;

	if (rpc_client_ask(&clusterd_daemon, "status", NULL, ANSWER_MS, &own, &err)) {
		silence_explain(survey, &err);
		return;
	}
	survey->is_clustered = 1;
	survey->reports = reports_ask(&own);
	if (json_object_set_new(survey->reports, member_text(own, "name"), own) != 0) {
		survey->out->lost = 1;
		return;
	}
	survey->cluster = own;
	json_object_foreach (survey->reports, name, item) {
		if (report_is_better(item, survey->cluster))
			survey->cluster = item;
	}
	if (member_is_true(survey->cluster, "packages")) {
		survey->packages = packages_survey(survey->cluster, NULL, &survey->packages_err);
		packages_update(survey->cluster, survey->packages);
	}
	view_look(survey);
	json_array_foreach (json_object_get(survey->cluster, "nodes"), i, item) {
		node_look(survey, item);
	}
}
