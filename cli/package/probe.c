/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * probe.c - ask the nodes for what is in use outside its package; see probe.h.
 */
#include "cli/package/probe.h"

#include "cli/cm/commands.h"

/* Without quorum nobody knows, and nothing starts. */
static int runs_nowhere(const struct admin *admin, const char *name)
{
	struct err ignored;
	json_t *survey = packages_survey(admin->status, NULL, &ignored);
	const int is_so = member_is_true(survey, "quorate") &&
			  !member_count(member_named(survey, "packages", name), "on");

	json_decref(survey);
	return is_so;
}

/* After a request that has failed. A node that is down is no news. */
static void unprobed_warn(struct admin *admin, const char *name, unsigned node)
{
	if (nodes_have(admin_listed(admin, "members"), node))
		admin_say(admin, "warning", "warning: package %s was not probed on %s: %s", name,
			  admin->names[node], admin->err.text);
}

/* Takes the fields. */
static int nodes_probe(struct admin *admin, nodes_t nodes, const char *name, const char *op,
		       json_t *fields)
{
	int rc = 0;

	if (!runs_nowhere(admin, name))
		nodes = 0;
	FOR_EACH_NODE (n, nodes) {
		json_t *answer = NULL;

		if (admin_ask(admin, n, op, json_deep_copy(fields), &answer)) {
			unprobed_warn(admin, name, n);
		} else if (member_text(answer, "found")[0] && runs_nowhere(admin, name)) {
			/* The second look is for a package that the cluster has started meanwhile. */
			rc = ADMIN_FAIL(admin, RC_STATE, member_text(answer, "cure"),
					"package %s: on %s, outside the cluster, %s", name,
					admin->names[n], member_text(answer, "found"));
		}
		json_decref(answer);
		if (rc)
			break;
	}
	json_decref(fields);
	return rc;
}

int probe_file(struct admin *admin, const struct package *package)
{
	char text[PACKAGE_TEXT_MAX];

	if (!package_is_probed(package))
		return 0;
	/* An agent may make files, even in its monitor. */
	for (unsigned r = 0; cm_given.is_preview && r < package->resources_count; r++)
		if (resource_use(&package->resources[r]).is_server) {
			admin_say(admin, "note",
				  "note: the nodes are probed for %s only when it is applied",
				  package->name);
			return 0;
		}
	package_write(package, 1, text);
	return nodes_probe(admin, admin->nodes, package->name, "package-probe-text",
			   json_pack("{s:s}", "text", text));
}

int probe_applied(struct admin *admin, const char *name)
{
	return nodes_probe(admin, admin_listed(admin, "members"), name, "package-probe",
			   json_pack("{s:s}", "name", name));
}

int probe_validate(struct admin *admin, unsigned node, const char *name, json_t *text)
{
	char what[ADMIN_NAMES_BYTES];
	int rc;

	snprintf(what, sizeof what, "%s to validate package %s", admin->names[node], name);
	rc = admin_ask_aloud(admin, node, "package-validate", json_pack("{s:o}", "text", text),
			     what);
	if (rc != RC_TIMEOUT)
		return rc;
	return ADMIN_FAIL(admin, rc,
			  "see what its scripts, disks or units wait for there, or give "
			  "--timeout more",
			  "its validation has not finished in time");
}

int probe_step(struct admin *admin, const json_t *step)
{
	const char *name = member_text(step, "package"), *node = member_text(step, "node");
	json_t *script = member_is_true(step, "legacy") && !member_is(step, "action", "fence")
				 ? package_script(admin->status, name, node)
				 : NULL;
	int rc = 0;

	if (member_is(step, "action", "start") ? script_fails_start(script)
					       : member_is(script, "effect", "broken"))
		rc = ADMIN_FAIL(admin, RC_STATE, member_text(script, "cure"),
				"package %s: cannot move now (on %s, %s)", name, node,
				member_text(script, "found"));
	json_decref(script);
	return rc;
}
