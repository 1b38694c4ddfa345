/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_attach.c - `holdfast package attach`: let such nodes join again, and check what has run there meanwhile.
 */
#include "cli/cluster/setup.h"
#include "cli/package/cmd_package.h"
#include "host/clock.h"

static int is_attached(struct admin *admin, nodes_t nodes)
{
	json_t *survey = packages_survey(admin->status, NULL, &admin->err), *package;
	int is_done = member_is_true(survey, "quorate");
	size_t i;

	json_array_foreach (json_object_get(survey, "packages"), i, package) {
		FOR_EACH_NODE (n, nodes)
			is_done &= !package_has_copy(package, admin->names[n], "detached");
	}
	json_decref(survey);
	return is_done;
}

static int nodes_attach(struct admin *admin, nodes_t nodes)
{
	mono_t deadline = admin_deadline(admin);
	nodes_t done;

	if (admin_ask_all(admin, nodes, "run", &done) || admin_await_members(admin, nodes))
		return admin->err.rc;
	while (admin_ask_all(admin, nodes, "package-attach", &done) || !is_attached(admin, nodes)) {
		if (mono_reached(clock_now(), deadline))
			return ADMIN_FAIL(admin, RC_TIMEOUT, "see holdfast status",
					  "waited in vain for %s to attach",
					  ADMIN_NAMES(admin, nodes));
		clock_sleep_until(mono_add_ms(clock_now(), 100));
	}
	return 0;
}

static int attach(struct admin *admin)
{
	json_t *before, *names;
	nodes_t nodes;
	int rc;

	if ((cm_given.is_preview ? admin_look : setup_start)(admin) ||
	    admin_choose_args(admin, node_bit(admin->self), &nodes))
		return admin->err.rc;
	if (cm_given.is_preview) {
		admin_say(admin, "preview", "Would start %s, and attach what runs there.",
			  ADMIN_NAMES(admin, nodes));
		packages_foretell(admin, "join", nodes);
		return 0;
	}
	before = packages_survey(admin->status, NULL, &admin->err);
	names = packages_on(admin, before, nodes);
	rc = nodes_attach(admin, nodes) ?: change_await(admin, names, before, GOAL_UP);
	json_decref(names);
	json_decref(before);
	return rc;
}

int package_attach_run(struct cli *cli)
{
	return admin_run(cli, attach);
}
