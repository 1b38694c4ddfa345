/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * story_outages.c - add a summary line for each outage of a package; see story.h.
 *
 * A package works while one of its instances serves clients: the instance runs (for a promotable
 * package: is promoted) and has no fault. An outage begins when the last instance stops serving,
 * which is often long before the cluster reacts:
 *
 *   lost node       at its last heartbeat
 *   lost disk       when the disk last answered
 *   lost subnet     when the node noticed the loss
 *   crash           at the first of a series of crashes
 *   stop, move      when the stop began
 */
#include "cli/explain/story.h"

/* A package that fails this soon after an outage has not really been back. */
constexpr json_int_t RELAPSE_MS = 10000;

/* The tracker's members, by package name:
 *   instances    by node: `state`, `boot`, `runs`, and the set of `faults`
 *   promotable   an instance has been promoted
 *   works        an instance serves
 *   changed_ms   when an instance last began or ceased to serve, while the package worked
 *   outage       the latest: `since_ms`, `node`, `cause`, `is_bound`, `relapses`, and once it is
 *                over `until_ms`, `back_on`, and the index of the `fact` that ended it */
struct tracker {
	struct story *story;
	json_t *packages;
	json_t *last_ms; /* by boot of a node: the time of its latest fact */
	size_t index;	 /* of the present fact */
};

/* Why an instance has stopped serving. */
struct cause {
	json_int_t at_ms;
	const char *node, *text;
	bool is_failure;
	bool is_bound; /* at_ms is only the last time at which it is known to have worked */
};

static void number_set(json_t *object, const char *key, json_int_t number)
{
	json_object_set_new(object, key, json_integer(number));
}

/* Write the summary line of the package's latest outage, and forget that outage. */
static void outage_report(struct tracker *t, const char *name, json_t *package)
{
	const json_t *outage = json_object_get(package, "outage");
	const json_int_t since_ms = member_number(outage, "since_ms"),
			 until_ms = member_number(outage, "until_ms"),
			 relapses = member_number(outage, "relapses");
	char took[STORY_DURATION_BYTES], again[64] = "";
	json_t *text, *line;

	if (!outage)
		return;
	if (relapses)
		snprintf(again, sizeof again, "; it came up and failed again %lld time%s", relapses,
			 relapses == 1 ? "" : "s");
	if (until_ms)
		text = json_sprintf("%s was down for %s%s, until it ran on %s (%s%s)", name,
				    member_is_true(outage, "is_bound") ? "at most " : "",
				    story_duration(until_ms - since_ms, took),
				    member_text(outage, "back_on"), member_text(outage, "cause"),
				    again);
	else
		text = json_sprintf("%s went down and has not come back (%s%s)", name,
				    member_text(outage, "cause"), again);
	line = story_summary_add(t->story, (size_t)member_number(outage, "fact"),
				 member_text(outage, until_ms ? "back_on" : "node"), since_ms,
				 text);
	member_add(line, "about", name);
	json_object_set_new(line, "down_ms",
			    until_ms ? json_integer(until_ms - since_ms) : json_null());
	json_object_del(package, "outage");
}

static bool instance_serves(const json_t *instance)
{
	return member_is_true(instance, "runs") &&
	       json_object_size(json_object_get(instance, "faults")) == 0;
}

static const char *serving_node(const json_t *package)
{
	const json_t *instance;
	const char *node;

	json_object_foreach (json_object_get(package, "instances"), node, instance) {
		if (instance_serves(instance))
			return node;
	}
	return nullptr;
}

static void cause_set(json_t *outage, const json_t *package, const struct cause *cause)
{
	number_set(outage, "since_ms", MAX(cause->at_ms, member_number(package, "changed_ms")));
	json_object_set_new(outage, "node", json_string(cause->node));
	json_object_set_new(outage, "cause", json_string(cause->text));
	json_object_set_new(outage, "is_bound", json_boolean(cause->is_bound));
}

static void outage_begin(struct tracker *t, const char *name, json_t *package,
			 const struct cause *cause)
{
	json_t *outage = json_object_get(package, "outage");

	if (outage && cause->is_failure && member_is_true(outage, "is_failure") &&
	    cause->at_ms - member_number(outage, "until_ms") < RELAPSE_MS) {
		json_object_del(outage, "until_ms");
		number_set(outage, "relapses", member_number(outage, "relapses") + 1);
	} else {
		outage_report(t, name, package);
		outage = member_made(package, "outage", json_object);
		cause_set(outage, package, cause);
		json_object_set_new(outage, "is_failure", json_boolean(cause->is_failure));
	}
	number_set(outage, "fact", (json_int_t)t->index);
}

/* The instance on cause->node has changed. `has_ceased`: it served before, and does not now. */
static void package_update(struct tracker *t, const char *name, json_t *package, bool has_ceased,
			   const struct cause *cause)
{
	const json_int_t now_ms = story_fact_ms(json_array_get(t->story->facts, t->index));
	json_t *outage = json_object_get(package, "outage");
	const bool is_open = outage && !member_number(outage, "until_ms");
	const char *server = serving_node(package);

	if (server && is_open) {
		number_set(outage, "until_ms", now_ms);
		number_set(outage, "fact", (json_int_t)t->index);
		json_object_set_new(outage, "back_on", json_string(server));
	}
	if (server && !member_is_true(package, "works"))
		number_set(package, "changed_ms", now_ms);
	else if (server && has_ceased)
		number_set(package, "changed_ms",
			   MAX(cause->at_ms, member_number(package, "changed_ms")));
	else if (!server && has_ceased && !is_open)
		outage_begin(t, name, package, cause);
	/* A lost node or disk is reported late, perhaps after the failure that it has caused. */
	else if (is_open && cause->is_failure && !cause->is_bound &&
		 member_is(outage, "node", cause->node) && !member_number(outage, "relapses") &&
		 cause->at_ms < member_number(outage, "since_ms"))
		cause_set(outage, package, cause);
	json_object_set_new(package, "works", json_boolean(server));
}

static void fault_set(json_t *instance, const char *fault, bool is_cleared)
{
	json_t *faults = member_made(instance, "faults", json_object);

	if (is_cleared)
		json_object_del(faults, fault);
	else
		json_object_set_new_nocheck(faults, fault, json_true());
}

/* Take over the state that an event reports. */
static void instance_update(json_t *package, json_t *instance, const json_t *fact)
{
	const bool is_attaching = member_is(fact, "state", "starting") &&
				  member_is(instance, "state", "detached");
	bool runs = member_is(fact, "state", "promoted");
	const char *node;
	json_t *other;

	if (runs && !member_is_true(package, "promotable")) {
		json_object_set_new(package, "promotable", json_true());
		json_object_foreach (json_object_get(package, "instances"), node, other) {
			json_object_del(other, "runs");
		}
	}
	if (is_attaching || member_is(fact, "state", "detached"))
		runs = member_is_true(instance, "runs") || !member_is_true(package, "promotable");
	else if (!member_is_true(package, "promotable"))
		runs = member_is(fact, "state", "running") || member_is(fact, "state", "promoting");
	if (member_is(fact, "state", "starting"))
		json_object_del(instance, "faults");
	else if (member_text(fact, "fault")[0])
		fault_set(instance, member_text(fact, "fault"), member_is_true(fact, "cleared"));
	json_object_set_new(instance, "runs",
			    json_boolean(runs && !member_text(fact, "failure")[0]));
	json_object_set(instance, "state", json_object_get(fact, "state"));
	json_object_set(instance, "boot", json_object_get(fact, "boot"));
}

static void package_event(struct tracker *t, const json_t *fact)
{
	const char *name = member_text(fact, "package"), *node = member_text(fact, "from");
	json_t *package = member_made(t->packages, name, json_object);
	/* The event of its start may be older than the history. */
	const bool is_first = json_object_size(package) == 0;
	json_t *instance = member_made(member_made(package, "instances", json_object), node,
				       json_object);
	const bool served = instance_serves(instance) ||
			    (is_first && !member_is(fact, "state", "starting"));
	const bool has_failed = member_text(fact, "failure")[0];
	const struct cause cause = {
		.at_ms = story_fact_ms(fact),
		.node = node,
		.text = member_text(fact, "text"),
		.is_failure = has_failed || !member_is(fact, "weight", "info"),
	};

	instance_update(package, instance, fact);
	package_update(t, name, package, (served || has_failed) && !instance_serves(instance),
		       &cause);
	if (member_is(fact, "state", "halted"))
		json_object_del(json_object_get(package, "instances"), node);
}

/* A package's lock has the name of the package. */
static void disk_event(struct tracker *t, const json_t *fact)
{
	const char *name = member_text(fact, "lock"), *node = member_text(fact, "from");
	json_t *package = json_object_get(t->packages, name);
	json_t *instance = json_object_get(json_object_get(package, "instances"), node);
	const bool served = instance_serves(instance);
	const struct cause cause = { .at_ms = story_fact_ms(fact) - story_silent_ms(fact),
				     .node = node,
				     .text = member_text(fact, "text"),
				     .is_failure = true };

	if (!instance)
		return;
	fault_set(instance, "disk", member_is(fact, "state", "up"));
	package_update(t, name, package, served && !instance_serves(instance), &cause);
}

static const char *boot_key(const char *node, const json_t *stamp, char key[STORY_TEXT_BYTES])
{
	snprintf(key, STORY_TEXT_BYTES, "%s %s", node, member_text(stamp, "boot"));
	return key;
}

/* End the instances of a node that was lost (`new_boot` is null) or has rebooted. `heard_ms` is
 * the time of its last heartbeat, or 0 if no other node has recorded that. */
static void node_end(struct tracker *t, const char *node, json_int_t heard_ms, const char *new_boot)
{
	char text[STORY_TEXT_BYTES], key[STORY_TEXT_BYTES];
	const char *name;
	json_t *package;

	snprintf(text, sizeof text, "node %.100s %s", node,
		 new_boot ? "went down and rebooted" : "stopped answering");
	json_object_foreach (t->packages, name, package) {
		json_t *instances = json_object_get(package, "instances");
		const json_t *instance = json_object_get(instances, node);
		const bool served = instance_serves(instance);
		struct cause cause = {
			.at_ms = heard_ms, .node = node, .text = text, .is_failure = true
		};
		json_int_t alive_ms;

		/* A detached instance runs on without the cluster, but not across a reboot. */
		if (!instance || (new_boot ? member_is(instance, "boot", new_boot)
					   : member_is(instance, "state", "detached")))
			continue;
		alive_ms = member_number(t->last_ms, boot_key(node, instance, key));
		/* If all nodes lost power at once, only an earlier loss of a channel is recorded. */
		cause.is_bound = !heard_ms || (new_boot && heard_ms < alive_ms);
		if (cause.is_bound)
			cause.at_ms = alive_ms;
		json_object_del(instances, node);
		package_update(t, name, package, served, &cause);
	}
}

void story_outages_add(struct story *story)
{
	struct tracker t = { story, json_object(), json_object(), 0 };
	const json_t *fact, *lost, *view = nullptr;
	char key[STORY_TEXT_BYTES];
	const char *name;
	json_t *package;
	size_t i;

	json_array_foreach (story->facts, t.index, fact) {
		const char *from = member_text(fact, "from");

		boot_key(from, fact, key);
		if (!json_object_get(fact, "source") && !json_object_get(t.last_ms, key))
			node_end(&t, from, story_heard_ms(story, t.index, from, nullptr),
				 member_text(fact, "boot"));
		if (!json_object_get(fact, "source") || json_object_get(t.last_ms, key))
			number_set(t.last_ms, key, story_fact_ms(fact));
		if (member_is(fact, "event", "package") && member_text(fact, "state")[0])
			package_event(&t, fact);
		else if (member_is(fact, "event", "disk"))
			disk_event(&t, fact);
		if (!story_is_new_view(fact, view))
			continue;
		json_array_foreach (json_object_get(fact, "lost"), i, lost) {
			name = json_string_value(lost);
			if (name && !member_has(view, "lost", name))
				node_end(&t, name, story_heard_ms(story, t.index, name, from),
					 nullptr);
		}
		view = fact;
	}
	json_object_foreach (t.packages, name, package) {
		outage_report(&t, name, package);
	}
	json_decref(t.packages);
	json_decref(t.last_ms);
}
