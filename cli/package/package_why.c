/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_why.c - `holdfast package why`: why here, and why not there.
 */
#include "cli/package/cmd_package.h"

/* Give each node that is up the score that its agent has set. */
static int scores_add(struct admin *admin, const json_t *survey, const json_t *package,
		      json_t *nodes)
{
	json_t *answer = packages_pages(
		"values",
		json_pack("{s:o, s:O*}", "name",
			  json_sprintf("promotion:%s", member_text(package, "name")), "on",
			  json_object_get(survey, "asked")),
		"values", &admin->err);
	json_t *node, *value;
	size_t i, k;

	if (!answer)
		return admin->err.rc;
	json_array_foreach (nodes, i, node) {
		const char *name = member_text(node, "name");

		object_put_boolean(&admin->out, node, "promoted",
				   package_has_copy(package, name, "promoted"));
		json_array_foreach (json_object_get(answer, "values"), k, value) {
			if (member_is(value, "node", name) &&
			    member_is_true(member_named(package, "nodes", name), "up"))
				json_object_set(node, "promotion_score",
						json_object_get(value, "value"));
		}
	}
	json_decref(answer);
	return 0;
}

/* The planner gives a node that has lost a comparison the merit of the winner. */
static const char *why_word(const json_t *nodes, const json_t *node, char *text, size_t size)
{
	const char *why = member_text(node, "why");
	const json_t *it;
	size_t i;

	json_array_foreach (nodes, i, it) {
		if (member_is_true(node, "chosen") || !member_is_true(it, "chosen") ||
		    !member_is(it, "why", why))
			continue;
		snprintf(text, size, "could run it, but %s is chosen instead",
			 member_text(it, "name"));
		return text;
	}
	return why;
}

static void nodes_show(struct output *out, json_t *nodes, int is_promotable)
{
	static const char *const headings[][4] = { { "NODE", "CHOSEN", "WHY" },
						   { "NODE", "CHOSEN", "PROMOTION SCORE", "WHY" } };
	const size_t columns = is_promotable ? 4 : 3;
	json_t *it;
	size_t i;

	output_begin(out, headings[is_promotable], columns);
	json_array_foreach (nodes, i, it) {
		const int is_chosen = member_is_true(it, "chosen");
		char score[64], why[128];
		struct output_cell cells[4] = {
			{ member_text(it, "name"), STYLE_PLAIN },
			{ is_chosen ? "yes" : "no", is_chosen ? STYLE_GOOD : STYLE_PLAIN },
			{ score, STYLE_PLAIN },
		};

		snprintf(score, sizeof score, "%.32s%s",
			 json_string_value(json_object_get(it, "promotion_score")) ?: "none",
			 member_is_true(it, "promoted") ? " (promoted)" : "");
		cells[columns - 1].text = why_word(nodes, it, why, sizeof why);
		output_row(out, cells, columns);
		object_put_text(out, it, "kind", "why");
		output_object(out, json_incref(it));
	}
	output_end(out);
}

/* The planner knows that a copy has failed. Only its node knows how. */
static void failures_show(struct admin *admin, const json_t *package)
{
	char text[600];

	package_reason(package, 1, text, sizeof text);
	if (!member_is(package, "why", text) && text[0])
		admin_say(admin, "note", "%s %s; see holdfast package log %s",
			  member_text(package, "name"), text, member_text(package, "name"));
}

/* The planner sees only a monitored_subnet. */
static void links_show(struct admin *admin, const char *name, const json_t *nodes)
{
	json_auto_t *heres = packages_heres(admin->status);
	const json_t *it;
	size_t i;

	json_array_foreach (nodes, i, it) {
		const char *node = member_text(it, "name");
		const char *ip = package_unlinked(heres, name, node);

		if (ip[0])
			admin_say(admin, "warning",
				  "warning: the address %s has no link on %s, so no client can "
				  "reach %s there",
				  ip, node, name);
	}
}

static int why(struct admin *admin)
{
	const char *name = admin->cli->args[0];
	json_t *survey = packages_named(admin, &name, 1), *answer = NULL;
	const json_t *package = member_named(survey, "packages", name);
	const int is_promotable = member_is(package, "type", "promotable");
	char wait[256];
	int rc;

	if (survey)
		answer = packages_pages("package-why",
					json_pack("{s:s, s:O*}", "name", name, "on",
						  json_object_get(survey, "asked")),
					"nodes", &admin->err);
	rc = answer ? 0 : admin->err.rc;
	if (rc == 0 && is_promotable)
		rc = scores_add(admin, survey, package, json_object_get(answer, "nodes"));
	if (rc == 0) {
		nodes_show(&admin->out, json_object_get(answer, "nodes"), is_promotable);
		failures_show(admin, package);
		links_show(admin, name, json_object_get(answer, "nodes"));
	}
	if (rc == 0 && member_is(package, "state", "halted") &&
	    !member_is_true(package, "auto_run"))
		output_line(&admin->out, STYLE_PLAIN, "To start it: holdfast package start %s",
			    name);
	if (rc == 0 && package_proof_wait(admin, package, wait, sizeof wait))
		output_line(&admin->out, STYLE_WARN, "%s: %s.", name, wait);
	else if (rc == 0 && member_is(package, "state", "start_wait"))
		output_line(&admin->out, STYLE_WARN, "%s: %s.", name, member_text(package, "why"));
	json_decref(answer);
	json_decref(survey);
	return rc;
}

int package_why_run(struct cli *cli)
{
	return change_run(cli, why);
}
