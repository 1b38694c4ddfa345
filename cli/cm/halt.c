/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * halt.c - takes nodes out of the cluster in order; see halt.h.
 */
#include "cli/cm/halt.h"

#include "cli/cm/commands.h"

static int is_forced;

const struct option_row halt_options[] = {
	{ "force", 'f', NULL, "also stop what runs there", .flag = &is_forced },
	{ .rows = cm_change_options },
	{ 0 },
};

static int dependants_check(struct admin *admin, const json_t *status)
{
	const char *node = member_text(status, "name");
	json_t *name;
	size_t i;

	json_array_foreach (json_object_get(json_object_get(status, "lease"), "dependants"), i,
			    name) {
		if (!is_forced)
			return ADMIN_FAIL(admin, RC_STATE, "stop that first, or say -f",
					  "%s still runs %s", node, json_string_value(name));
		if (cm_given.is_preview || cm_given.is_verbose)
			admin_say(admin, "stop", "%s %s on %s.",
				  cm_given.is_preview ? "Would stop" : "Stopping",
				  json_string_value(name), node);
	}
	return 0;
}

int halt_nodes(struct admin *admin, nodes_t nodes)
{
	nodes_t halted;
	int rc;

	FOR_EACH_NODE (n, nodes) {
		json_t *status = admin_status(admin, n);

		rc = status ? dependants_check(admin, status) : admin->err.rc;
		json_decref(status);
		if (rc)
			return rc;
	}
	if (cm_given.is_preview) {
		admin_say(admin, "preview", "Would halt %s, and leave %s in the cluster.",
			  ADMIN_NAMES(admin, nodes),
			  ADMIN_NAMES(admin, admin_listed(admin, "members") & ~nodes));
		return 0;
	}
	rc = admin_ask_all(admin, nodes, "halt", &halted);
	FOR_EACH_NODE (n, halted)
		admin_say(admin, "halted", "Node %s is halted.", admin->names[n]);
	return rc;
}
