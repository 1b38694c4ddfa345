/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * survey_failover.c - what would become of each package if its node died, and how soon; see survey.h.
 *
 * packaged's planner chooses the node. The time runs from the death until the package may start there. What the
 * fence device, the disks and the package's own start take is not known here, and comes on top.
 */
#include <inttypes.h>
#include <sys/param.h>

#include "cli/package/packages.h"
#include "cli/status/survey.h"
#include "failover/package_wire.h"

constexpr size_t TEXT_BYTES = 1024;

const char *survey_package_needing_proof(const struct survey *survey, const char *node)
{
	const json_t *it;
	size_t i;

	json_array_foreach (json_object_get(survey->packages, "packages"), i, it) {
		if (!member_is(it, "type", "multi_node") && member_has(it, "on", node) &&
		    member_count(it, "nodes") > 1 &&
		    (member_is_true(it, "needs_end_proof") ||
		     (member_is_true(it, "guarded") && !survey->can_eject)))
			return member_text(it, "name");
	}
	return nullptr;
}

/* How long a new holder of the package's lock waits for writes that a disk cannot abort. */
static int64_t drain_ms(const struct survey *survey, const char *name)
{
	const json_t *guard, *disk;
	int64_t ms = 0;
	size_t g, d;

	json_array_foreach (json_object_get(survey->lockd, "guards"), g, guard) {
		json_array_foreach (json_object_get(guard, "disks"), d, disk) {
			if (member_is(guard, "lock", name))
				ms = MAX(ms, member_number(disk, "drain_ms"));
		}
	}
	return ms;
}

/* `earlier` has, by name, the times of the packages whose starts precede this one in the plan. */
static int64_t start_ms(const struct survey *survey, const json_t *it,
			const struct survey_takeover *takeover, const json_t *earlier)
{
	static struct package package;
	const char *name = member_text(it, "name");
	int64_t ms = takeover->view_ms + drain_ms(survey, name);
	struct err ignored;

	if (member_is(it, "type", "multi_node"))
		return ms;
	if (member_is_true(it, "guarded"))
		ms = MAX(ms, takeover->disks_ms);
	if (member_is_true(it, "needs_end_proof") ||
	    survey_package_read(survey, name, &package, &ignored))
		return MAX(ms, takeover->node_ms);
	for (unsigned r = 0; r < package.resources_count; r++)
		if (package.resources[r].kind == RESOURCE_ADDRESS)
			ms = MAX(ms, takeover->addresses_ms);
	for (unsigned d = 0; d < package.dependencies_count; d++)
		if (package.dependencies[d].condition != NEEDS_DOWN)
			ms = MAX(ms, member_number(earlier, package.dependencies[d].package));
	return ms;
}

/* A package with several instances is forecast for its promoted instance, or else for its first. */
static bool is_main_node(const json_t *package, const char *node)
{
	const char *first = json_string_value(json_array_get(json_object_get(package, "on"), 0));

	if (package_has_copy(package, nullptr, "promoted"))
		return package_has_copy(package, node, "promoted");
	return first && strcmp(first, node) == 0;
}

/* Returns the package's new `failover`, or nullptr if its forecast is about another node. */
static json_t *failover_set(struct survey *survey, const json_t *package, const char *node,
			    const char *result, const char *outcome)
{
	const char *name = member_text(package, "name");
	json_t *row = survey_row(survey, "package", name);

	if (!is_main_node(package, node))
		return nullptr;
	object_put(survey->out, row, "failover",
		   json_pack("{s:s, s:s, s:o}", "from", node, "result", result, "text",
			     json_sprintf("If %s died now, %s would %s.", node, name, outcome)));
	return json_object_get(row, "failover");
}

/* A start or a promotion of the plan. */
static void step_add(struct survey *survey, json_t *loss, const json_t *step,
		     const struct survey_takeover *takeover, json_t *times)
{
	const char *name = member_text(step, "package"), *to = member_text(step, "node");
	const char *node = member_text(loss, "name");
	const json_t *package = member_named(survey->packages, "packages", name);
	const int64_t ms = start_ms(survey, package, takeover, times);
	char text[TEXT_BYTES];
	json_t *failover;

	object_put_integer(survey->out, times, name, ms);
	if (survey_start_would_fail(survey, package, to)) {
		snprintf(text, sizeof text, "fail to start on %s", to);
		failover = failover_set(survey, package, node, "fails", text);
		if (member_has(package, "on", node))
			member_add(loss, "failing", name);
	} else if (ms == SURVEY_NEVER) {
		failover = failover_set(survey, package, node, "waits", "wait for an operator");
	} else {
		snprintf(text, sizeof text, "be %s on %s in %" PRId64 " s",
			 member_is(step, "action", "promote") ? "promoted" : "back", to,
			 (ms + 999) / 1000);
		failover = failover_set(survey, package, node, "takeover", text);
		if (failover)
			object_put_integer(survey->out, failover, "back_ms", ms);
		member_add(json_object_get(loss, "starts"), to, name);
	}
	if (failover)
		object_put_text(survey->out, failover, "to", to);
}

/* A package that has one node, or that the admin has pinned, is meant to stay down. */
static void stranded_report(struct survey *survey, json_t *loss)
{
	json_auto_t *unplanned = json_object();
	char names[TEXT_BYTES], next[TEXT_BYTES];
	const json_t *it;
	size_t i;

	json_array_foreach (json_object_get(survey->packages, "packages"), i, it) {
		const char *name = member_text(it, "name");

		if (!member_has(loss, "failing", name) &&
		    !(member_has(loss, "stranded", name) && member_count(it, "nodes") > 1 &&
		      member_is_true(it, "auto_run") && !member_is_true(it, "maintenance")))
			continue;
		member_add(unplanned, "names", name);
		if (member_count(unplanned, "names") == 1)
			snprintf(next, sizeof next,
				 "fix the causes below, or see holdfast package why %s", name);
	}
	if (!member_count(unplanned, "names"))
		return;
	if (member_is(loss, "state", "takeover"))
		object_put_text(survey->out, loss, "state", "partial");
	survey_find(survey, SURVEY_UNPROTECTED, "the service would stay down", next,
		    "no other node could run %s",
		    member_list(unplanned, "names", names, sizeof names));
}

void survey_failovers(struct survey *survey, const char *node,
		      const struct survey_takeover *takeover)
{
	json_t *loss = survey_row(survey, "loss", node), *it;
	json_auto_t *plan = nullptr, *times = json_object();
	struct err err;
	size_t i;

	if (!member_count(survey->packages, "packages"))
		return;
	if (takeover)
		plan = packages_plan(survey->packages, "lose", json_pack("[s]", node), &err);
	if (takeover && !plan) {
		survey_find(survey, SURVEY_DEGRADED, "it is not known what its packages would do",
			    "holdfast package plan --lose NAMES",
			    "packaged cannot plan the failover: %s", err.text);
		return;
	}
	/* This holds for the packages that the plan does not start elsewhere. */
	json_array_foreach (json_object_get(survey->packages, "packages"), i, it) {
		if (!plan && member_is(loss, "state", "waits"))
			failover_set(survey, it, node, "waits", "wait for an operator");
		else if (!plan || member_count(it, "on") == 1 ||
			 member_has(plan, "stranded", member_text(it, "name")))
			failover_set(survey, it, node, "down", "stay down");
		else if (member_is(it, "state", "promoted"))
			failover_set(survey, it, node, "down", "have no promoted instance");
		else
			failover_set(survey, it, node, "continues",
				     "keep running on its other nodes");
	}
	if (!plan)
		return;
	member_made(loss, "starts", json_object);
	json_object_set(loss, "stranded", json_object_get(plan, "stranded"));
	json_array_foreach (json_object_get(plan, "steps"), i, it) {
		const json_t *package = member_named(survey->packages, "packages",
						     member_text(it, "package"));

		if (member_is(it, "action", "promote") ||
		    (member_is(it, "action", "start") && !member_is(package, "state", "promoted")))
			step_add(survey, loss, it, takeover, times);
	}
	stranded_report(survey, loss);
}
