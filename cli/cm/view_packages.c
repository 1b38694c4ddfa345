/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * view_packages.c - packages as cmviewcl shows them; see view_packages.h.
 */
#include "cli/cm/view_packages.h"

#include <sys/param.h>

#include "cli/cm/commands.h"
#include "failover/package_wire.h"

#define LINE(...) output_line(out, STYLE_PLAIN, __VA_ARGS__)

/* ---- the facts ---- */

static const char *switch_word(const json_t *object, const char *key)
{
	return member_is_true(object, key) ? "enabled" : "disabled";
}

static json_t *item_add(json_t *node, const char *list, const char *name, const json_t *told,
			const char *otherwise)
{
	json_t *item = json_pack("{s:s, s:s}", "name", name, "status",
				 told ? member_text(told, "status") : otherwise);

	json_array_append_new(member_made(node, list, json_array), item);
	return item;
}

/* The keeper's counts: it may have an earlier file. */
static json_t *restart_limit(const struct resource *it, const json_t *told)
{
	const json_t *most = json_object_get(told, "restarts_max");

	if (most ? json_is_null(most) : it->restarts == PACKAGE_INFINITY)
		return json_string("unlimited");
	return json_sprintf("%lld", most ? json_integer_value(most) : it->restarts);
}

static void items_add(json_t *node, const struct package *package, const json_t *here)
{
	static const char *const lists[RESOURCE_KINDS] = {
		"external_pre_script", "vg",	  "fs",	     "ip_address",
		"external_script",     "service", "service", "service"
	};

	for (unsigned i = 0; i < package->resources_count; i++) {
		const struct resource *it = &package->resources[i];
		const json_t *told = json_array_get(json_object_get(here, "resources"), i);
		json_t *item;

		/* Resources of different kinds may share a name, and the keeper may have an earlier file. */
		if (!member_is(told, "name", it->name))
			told = member_named(here, "resources", it->name);
		item = item_add(node, lists[it->kind], it->name, told, here ? "down" : "unknown");
		if (it->kind >= RESOURCE_AGENT)
			json_object_update_new(item,
					       json_pack("{s:o, s:I}", "restart_limit",
							 restart_limit(it, told), "restart_count",
							 member_number(told, "restarts")));
	}
	for (unsigned i = 0; i < package->subnets_count; i++)
		item_add(node, "subnet", package->subnets[i],
			 member_named(here, "subnets", package->subnets[i]), "unknown");
	for (unsigned i = 0; i < package->criteria_count; i++)
		item_add(node, "generic_resource", package->criteria[i].name,
			 member_named(here, "values", package->criteria[i].name), "unknown");
}

static int is_satisfied(const struct package_dependency *it, const json_t *other, const char *node)
{
	const json_t *copy;
	int is_met = 0;
	size_t i;

	json_array_foreach (json_object_get(other, "nodes"), i, copy) {
		if (it->location ==
		    (member_is(copy, "name", node) ? ON_DIFFERENT_NODE : ON_SAME_NODE))
			continue;
		if (it->condition == NEEDS_DOWN)
			is_met |= !member_is(copy, "state", "halted");
		else
			is_met |= member_is(copy, "state", "promoted") ||
				  (it->condition == NEEDS_UP &&
				   (member_is(copy, "state", "running") ||
				    member_is(copy, "state", "detached")));
	}
	return is_met != (it->condition == NEEDS_DOWN);
}

static void style_add(json_t *view, const struct package *package)
{
	json_object_set_new(view, "style", json_string("modular"));
	for (unsigned i = 0; i < package->resources_count; i++) {
		const struct resource *it = &package->resources[i];

		if (it->kind == RESOURCE_SCRIPT && (it->script.is_legacy || it->script.is_customer))
			json_object_update_new(view,
					       json_pack("{s:s, s:s, s:s}", "style", "legacy",
							 "run_script", it->name, "halt_script",
							 it->script.halt ?: it->name));
	}
}

static void details_add(const struct survey *survey, json_t *view)
{
	static struct package package;
	const char *name = member_text(view, "name");
	struct err err;
	json_t *node;
	size_t i;

	if (survey_package_read(survey, name, &package, &err)) {
		cli_warn(survey->cli, "no details of package %s: %s", name, err.text);
		return;
	}
	style_add(view, &package);
	json_object_update_new(
		view, json_pack("{s:s*, s:s, s:s, s:o}", "description", package.description,
				"failover_policy",
				package.failover == FAILOVER_CONFIGURED_NODE ? "configured_node"
									     : "min_package_node",
				"failback_policy", package.fails_back ? "automatic" : "manual",
				"priority",
				package.priority ? json_sprintf("%u", package.priority)
						 : json_string("no_priority")));
	json_array_foreach (json_object_get(view, "node"), i, node) {
		json_t *here = member_is(node, "available", "yes")
				       ? package_here(name, member_text(node, "name"), &err)
				       : NULL;

		items_add(node, &package, here);
		json_decref(here);
		for (unsigned d = 0; d < package.dependencies_count; d++) {
			const struct package_dependency *it = &package.dependencies[d];

			json_array_append_new(
				member_made(node, "dependency", json_array),
				json_pack("{s:s, s:s}", "name", it->name, "satisfied",
					  is_satisfied(it,
						       member_named(survey->packages, "packages",
								    it->package),
						       member_text(node, "name"))
						  ? "yes"
						  : "no"));
		}
	}
}

/* As in Serviceguard, `status` is that of the package there, and `available` that of the node. */
static json_t *copy_json(const json_t *package, const json_t *copy, int is_first)
{
	const char *name = member_text(copy, "name");

	return json_pack("{s:s, s:s, s:s, s:s, s:s, s:s, s:s}", "name", name, "status",
			 member_has(package, "on", name) ? member_text(package, "status") : "down",
			 "available", member_is_true(copy, "up") ? "yes" : "no", "state",
			 member_text(copy, "state"), "switching", switch_word(copy, "switching"),
			 "last_halt_failed",
			 strstr(member_text(copy, "failure"), "halt") ? "yes" : "no", "type",
			 is_first			    ? "Primary"
			 : member_is_true(copy, "unlisted") ? "Unlisted"
							    : "Alternate");
}

/* Parsers count the columns, so a list has no blank. */
static const char *owners(const json_t *package, char text[ADMIN_NAMES_BYTES])
{
	member_list(package, "on", text, ADMIN_NAMES_BYTES);
	for (char *blank; (blank = strchr(text, ' '));)
		memmove(blank, blank + 1, strlen(blank));
	return text[0] ? text : "unowned";
}

static json_t *package_json(const struct survey *survey, const json_t *it)
{
	const json_t *row = survey_row(survey, "package", member_text(it, "name"));
	int is_up = member_is(it, "status", "up"),
	    may_switch = member_is_true(it, "auto_run") && !member_is_true(it, "maintenance");
	int is_well = !survey_row_has_fault(row), usable = 0;
	json_t *nodes = json_array(), *copy;
	char on[ADMIN_NAMES_BYTES];
	size_t i;

	json_array_foreach (json_object_get(it, "nodes"), i, copy) {
		is_well &= member_is_true(copy, "up") && member_is_true(copy, "switching") &&
			   !member_is_true(survey->unfit, member_text(copy, "name"));
		usable += member_is_true(copy, "up") &&
			  (member_has(it, "on", member_text(copy, "name")) ||
			   (member_is_true(copy, "switching") && !member_text(copy, "lacks")[0] &&
			    !survey_start_would_fail(survey, it, member_text(copy, "name"))));
		json_array_append_new(nodes, copy_json(it, copy, i == 0));
	}
	return json_pack(
		"{s:s, s:s, s:s, s:s, s:s, s:s, s:s, s:s, s:o}", "name", member_text(it, "name"),
		"type", member_text(it, "type"), "status", member_text(it, "status"), "state",
		member_is_true(it, "maintenance") ? "maintenance" : member_text(it, "state"),
		"summary",
		!is_up || member_is(row, "level", survey_level_word(SURVEY_DOWN)) ? "critical"
		: is_well							  ? "ok"
										  : "degraded",
		"highly_available", is_up && may_switch && usable > 1 ? "yes" : "no", "autorun",
		switch_word(it, "auto_run"), "owner", owners(it, on), "node", nodes);
}

json_t *view_package(const struct survey *survey, const json_t *package, bool with_details)
{
	json_t *view = package_json(survey, package);

	if (member_is(view, "state", "halted") && survey_may_miss_packages(survey))
		json_object_update_new(
			view, json_pack("{s:s, s:s}", "status", "unknown", "state", "unknown"));
	if (with_details)
		details_add(survey, view);
	return view;
}

static void item_nest(json_t *package, const char *list, json_t *item, json_t *node)
{
	json_t *whole = (json_t *)member_named(package, list, member_text(item, "name"));

	if (!whole) {
		whole = json_pack("{s:s}", "name", member_text(item, "name"));
		json_array_append_new(member_made(package, list, json_array), whole);
	}
	json_object_set(item, "name", json_object_get(node, "name"));
	json_array_append(member_made(whole, "node", json_array), item);
}

void view_nest_by_resource(json_t *package)
{
	json_t *node, *list;
	const char *key;
	size_t i;

	json_array_foreach (json_object_get(package, "node"), i, node) {
		json_object_foreach (node, key, list) {
			for (; json_array_size(list); json_array_remove(list, 0))
				item_nest(package, key, json_array_get(list, 0), node);
		}
	}
}

int view_is_on(const json_t *package, const char *node)
{
	const json_t *copy = member_named(package, "node", node);

	return member_is(package, "owner", node) ||
	       (copy && !member_is(copy, "state", "halted") && !member_is(copy, "state", "lost"));
}

/* ---- the table; its columns are Serviceguard's, and wider only for a name that does not fit ---- */

static struct {
	int package, node, dependency, item;
} widths = { 12, 12, 20, 10 };

static const char generic_resource[] = "Generic Resource";

int view_names_width(const json_t *array, int least)
{
	const json_t *it;
	size_t i;

	json_array_foreach (array, i, it) {
		least = MAX(least, (int)strlen(member_text(it, "name")));
	}
	return least;
}

void view_widths_fit(const json_t *packages)
{
	const json_t *it;
	size_t i;

	widths.package = view_names_width(packages, widths.package);
	json_array_foreach (packages, i, it) {
		const json_t *nodes = json_object_get(it, "node");

		widths.node = view_names_width(nodes, widths.node);
		widths.dependency = view_names_width(
			json_object_get(json_array_get(nodes, 0), "dependency"), widths.dependency);
		if (member_count(json_array_get(nodes, 0), "generic_resource"))
			widths.item = (int)strlen(generic_resource);
	}
}

static void section_show(struct output *out, const char *title)
{
	LINE("%s", "");
	LINE("      %s:", title);
}

static void items_heading_show(struct output *out, int is_owner)
{
	section_show(out, "Script_Parameters");
	if (is_owner)
		LINE("      %-*s STATUS   MAX_RESTARTS  RESTARTS   NAME", widths.item, "ITEM");
	else
		LINE("      %-*s STATUS   %-*s NAME", widths.item, "ITEM", widths.node,
		     "NODE_NAME");
}

static void items_show(struct output *out, const json_t *node, int is_owner, int *has_begun)
{
	static const char *const kinds[][2] = { { "service", "Service" },
						{ "subnet", "Subnet" },
						{ "generic_resource", generic_resource } };
	json_t *it;
	size_t i;

	for (size_t k = 0; k < sizeof kinds / sizeof *kinds; k++) {
		json_array_foreach (json_object_get(node, kinds[k][0]), i, it) {
			if (!(*has_begun)++)
				items_heading_show(out, is_owner);
			if (is_owner)
				LINE("      %-*s %-8s %12s %9lld   %s", widths.item, kinds[k][1],
				     member_text(it, "status"),
				     k ? "0" : member_text(it, "restart_limit"),
				     member_number(it, "restart_count"), member_text(it, "name"));
			else
				LINE("      %-*s %-8s %-*s %s", widths.item, kinds[k][1],
				     member_text(it, "status"), widths.node,
				     member_text(node, "name"), member_text(it, "name"));
		}
	}
}

static void details_show(struct output *out, const json_t *package)
{
	const json_t *nodes = json_object_get(package, "node"),
		     *owner = member_named(package, "node", member_text(package, "owner")), *node,
		     *it;
	int has_begun = 0;
	size_t i, k;

	section_show(out, "Policy_Parameters");
	LINE("      POLICY_NAME     CONFIGURED_VALUE");
	LINE("      Failover        %s", member_text(package, "failover_policy"));
	LINE("      Failback        %s", member_text(package, "failback_policy"));
	json_array_foreach (nodes, i, node) {
		if (!owner || node == owner)
			items_show(out, node, node == owner, &has_begun);
	}
	section_show(out, "Node_Switching_Parameters");
	LINE("      NODE_TYPE    STATUS       SWITCHING    NAME");
	json_array_foreach (nodes, i, node) {
		LINE("      %-12s %-12s %-12s %-*s %s", member_text(node, "type"),
		     member_is(node, "available", "yes") ? "up" : "down",
		     member_text(node, "switching"), widths.node, member_text(node, "name"),
		     member_is(node, "state", "promoted")	      ? "(promoted)"
		     : view_is_on(package, member_text(node, "name")) ? "(current)"
								      : "");
	}
	json_array_foreach (nodes, i, node) {
		json_array_foreach (json_object_get(node, "dependency"), k, it) {
			if (i + k == 0) {
				section_show(out, "Dependency_Parameters");
				LINE("      %-*s %-*s SATISFIED", widths.dependency,
				     "DEPENDENCY_NAME", widths.node, "NODE_NAME");
			}
			LINE("      %-*s %-*s %s", widths.dependency, member_text(it, "name"),
			     widths.node, member_text(node, "name"), member_text(it, "satisfied"));
		}
	}
}

/* Its owners with a mark on the promoted one, and still without a blank. */
static const char *owners_marked(const json_t *package, char *text, size_t size)
{
	char names[ADMIN_NAMES_BYTES], *rest = names;
	size_t used = 0;

	snprintf(names, sizeof names, "%s", member_text(package, "owner"));
	for (const char *name; used < size && (name = strsep(&rest, ","));)
		used += (size_t)snprintf(
			text + used, size - used, "%s%s%s", used ? "," : "", name,
			member_is(member_named(package, "node", name), "state", "promoted")
				? "(promoted)"
				: "");
	return text;
}

static void package_show(struct output *out, const json_t *it, const char *title, int is_first)
{
	char on[ADMIN_NAMES_BYTES + 32];

	if (is_first && title) {
		LINE("%s", "");
		LINE("%s", title);
	}
	if (is_first || cm_given.is_verbose) {
		LINE("%s", "");
		LINE("    %-*s STATUS       STATE        AUTO_RUN     NODE", widths.package,
		     "PACKAGE");
	}
	LINE("    %-*s %-12s %-12s %-12s %s", widths.package, member_text(it, "name"),
	     member_text(it, "status"), member_text(it, "state"), member_text(it, "autorun"),
	     owners_marked(it, on, sizeof on));
	if (cm_given.is_verbose)
		details_show(out, it);
}

int view_owned_show(struct output *out, const json_t *packages, const char *node, int count)
{
	json_t *it;
	size_t i;

	json_array_foreach (packages, i, it) {
		if (member_is(it, "type", "failover") && view_is_on(it, node))
			package_show(out, it, NULL, count++ == 0);
	}
	return count;
}

void view_others_show(struct output *out, const json_t *packages)
{
	int many = 0, unowned = 0;
	json_t *it;
	size_t i;

	json_array_foreach (packages, i, it) {
		if (!member_is(it, "type", "failover"))
			package_show(out, it, "MULTI_NODE_PACKAGES", many++ == 0);
	}
	json_array_foreach (packages, i, it) {
		if (member_is(it, "type", "failover") && member_is(it, "owner", "unowned"))
			package_show(out, it, "UNOWNED_PACKAGES", unowned++ == 0);
	}
}
