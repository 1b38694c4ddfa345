/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_attach.c - `holdfast package attach`: let such nodes join again, and check what has run there meanwhile.
 */
#include "cli/cluster/admin_wait.h"
#include "cli/cluster/setup.h"
#include "cli/package/cmd_package.h"
#include "host/clock.h"

enum { BEGIN_MS = 60000 }; /* until a member has begun to attach all */

/* Also adds what is on the nodes to the `names` of `seen`. A packaged that has just started may not tell at first. */
static int is_attached(struct admin *admin, nodes_t nodes, json_t *seen)
{
	json_t *survey = packages_survey(admin->status, NULL, &admin->err), *package;
	int is_done = member_is_true(survey, "quorate");
	size_t i;

	json_array_foreach (json_object_get(survey, "packages"), i, package) {
		FOR_EACH_NODE (n, nodes) {
			is_done &= !package_has_copy(package, admin->names[n], "detached");
			if (member_has(package, "on", admin->names[n]))
				member_add(seen, "names", member_text(package, "name"));
		}
	}
	json_decref(survey);
	return is_done;
}

/* No wait helps a copy that an earlier boot has run. */
static int unseen_check(struct admin *admin, nodes_t nodes)
{
	struct err ignored;
	json_auto_t *survey = packages_survey(admin->status, NULL, &ignored);
	char next[sizeof admin->err.next];
	json_t *package;
	size_t i;

	json_array_foreach (json_object_get(survey, "packages"), i, package) {
		FOR_EACH_NODE (n, nodes) {
			const char *name = member_text(package, "name"), *node = admin->names[n];

			if (!member_is_true(member_named(package, "nodes", node), "unseen"))
				continue;
			snprintf(next, sizeof next, "see holdfast package forget %s %s", name,
				 node);
			return ADMIN_FAIL(admin, RC_STATE, next,
					  "package %s: %s has come back without it", name, node);
		}
	}
	return 0;
}

static int nodes_attach(struct admin *admin, nodes_t nodes, json_t *seen)
{
	struct admin_wait wait;
	nodes_t done;

	is_attached(admin, nodes, seen);
	if (admin_ask_all(admin, nodes, "run", &done) || admin_await_members(admin, nodes) ||
	    admin_look(admin))
		return admin->err.rc;
	wait = admin_wait_begin(admin);
	wait.deadline = mono_min(wait.deadline, mono_add_ms(wait.began, BEGIN_MS));
	while (admin_ask_all(admin, nodes, "package-attach", &done) ||
	       !is_attached(admin, nodes, seen)) {
		if (unseen_check(admin, nodes) ||
		    admin_wait_check(admin, &wait,
				     "a package that was started by hand needs holdfast package "
				     "give-back",
				     "%s to attach", ADMIN_NAMES(admin, nodes)))
			return admin->err.rc;
		clock_sleep_until(mono_add_ms(clock_now(), 100));
	}
	return 0;
}

static int attach(struct admin *admin)
{
	json_t *seen;
	nodes_t nodes;
	int rc;

	if ((cm_given.is_preview ? admin_look : setup_start)(admin) ||
	    admin_choose_args(admin, node_bit(admin->self), &nodes))
		return admin->err.rc;
	if (cm_given.is_preview) {
		if (admin_preview_all(admin, nodes, "run") || unseen_check(admin, nodes))
			return admin->err.rc;
		admin_say(admin, "preview", "Would start %s, and attach what runs there.",
			  ADMIN_NAMES(admin, nodes));
		packages_foretell(admin, "join", nodes);
		return 0;
	}
	seen = json_object();
	rc = nodes_attach(admin, nodes, seen)
		     ?: change_await(admin, json_object_get(seen, "names"), NULL, GOAL_UP);
	if (rc == 0 && !member_count(seen, "names"))
		admin_say(admin, "done", "Joined: %s. No package runs there.",
			  ADMIN_NAMES(admin, nodes));
	json_decref(seen);
	return rc;
}

int package_attach_run(struct cli *cli)
{
	return admin_run(cli, attach);
}
