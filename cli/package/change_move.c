/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * change_move.c - a move that the admin asks for. Nothing is stopped that is known not to start again; see change.h.
 */
#include <limits.h>
#include <unistd.h>

#include "base/path.h"
#include "cli/package/change.h"
#include "cli/package/probe.h"
#include "cluster/client/clusterd_client_io.h"
#include "failover/package_names_wire.h"

enum { LINK_MS = 2000 };

/* Its file without secrets, until the next call. NULL: it cannot be had. */
static const struct package *public_read(const json_t *survey, const char *name)
{
	static struct package package;
	struct err ignored;
	json_t *answer = packages_pages(
		"package-public-config",
		json_pack("{s:s, s:O*}", "name", name, "on", json_object_get(survey, "asked")), "",
		&ignored);
	const int rc = package_read(&package, "", member_text(answer, "text"),
				    strlen(member_text(answer, "text")), &ignored);

	json_decref(answer);
	return rc ? NULL : &package;
}

static int mounts_folder(const struct package *package, const char *folder)
{
	for (unsigned r = 0; package && r < package->resources_count; r++) {
		const char *point = package_mount_point(&package->resources[r]);

		if (point && (paths_equal(folder, point) || path_is_below(folder, point)))
			return 1;
	}
	return 0;
}

void change_folder_warn(struct admin *admin, const json_t *survey, const char *name)
{
	char folder[PATH_MAX];
	const json_t *it;
	size_t i;

	if (!admin->self || !getcwd(folder, sizeof folder))
		return;
	json_array_foreach (json_object_get(survey, "packages"), i, it) {
		if ((name && !member_is(it, "name", name)) || !member_is_true(it, "locked") ||
		    !member_has(it, "on", admin->names[admin->self]) ||
		    !mounts_folder(public_read(survey, member_text(it, "name")), folder))
			continue;
		cli_warn(admin->cli,
			 "the working directory is on a file system of %s, whose stop here ends "
			 "this command and your shell",
			 member_text(it, "name"));
	}
}

/* Does this one of a survey run, and must it be where the promoted copy of `name` is? */
static int is_follower(const json_t *survey, const json_t *it, const char *name)
{
	const struct package *package;

	if (!member_is(it, "type", "failover") || !member_is(it, "state", "running"))
		return 0;
	package = public_read(survey, member_text(it, "name"));
	for (unsigned d = 0; package && d < package->dependencies_count; d++)
		if (package->dependencies[d].condition == NEEDS_PROMOTED &&
		    package->dependencies[d].location == ON_SAME_NODE &&
		    strcmp(package->dependencies[d].package, name) == 0)
			return 1;
	return 0;
}

/* The planner takes no request for a promotion. But it promotes the copy on the node to which a follower is moved.
 * The name is the survey's; NULL with admin->err. */
static const char *follower_find(struct admin *admin, const json_t *survey, const char *name)
{
	const json_t *it;
	size_t i;

	json_array_foreach (json_object_get(survey, "packages"), i, it) {
		if (!is_follower(survey, it, name))
			continue;
		admin_say(admin, "note", "The promotion of %s moves with %s, which follows it.",
			  name, member_text(it, "name"));
		return member_text(it, "name");
	}
	ADMIN_FAIL(
		admin, RC_STATE,
		"let one follow it (dependency_condition PACKAGE = promoted), or stop that copy: "
		"holdfast package stop -n NODE",
		"package %s: its promotion moves only with a package that follows it, and none "
		"runs",
		name);
	return NULL;
}

/* By the status of a clusterd. */
static int misses_lock_disk(const json_t *status)
{
	int misses = member_is(json_object_get(status, "unreached"), "*", "cut off");
	const json_t *it;
	size_t i;

	json_array_foreach (json_object_get(status, "arbiters"), i, it) {
		misses |= member_is(it, "kind", "disk") && member_is(it, "state", "down");
	}
	return misses;
}

/* The lock is released on the lock disk, and taken there and on the guarded disks. */
static int step_check(struct admin *admin, const json_t *step)
{
	const char *name = member_text(step, "package"), *node = member_text(step, "node");
	const char *missed = NULL;

	FOR_EACH_NODE (n, admin_listed(admin, "members")) {
		json_t *status, *how;

		if (strcmp(admin->names[n], node) != 0)
			continue;
		status = admin_status_with_disk(admin, n);
		how = json_object_get(json_object_get(status, "unreached"), name);
		if (misses_lock_disk(status))
			missed = "the lock disk";
		else if (member_is(step, "action", "start") && how)
			missed = json_is_string(how) ? "the guarded disks that the holder has"
						     : "a guarded disk";
		json_decref(status);
	}
	if (!missed)
		return 0;
	return ADMIN_FAIL(admin, RC_STATE, "mend the disk first; see holdfast status",
			  "package %s: cannot move now (lockd on %s does not reach %s)", name, node,
			  missed);
}

int change_has_link(const char *node, const char *ip)
{
	json_t *answer = NULL;
	struct err ignored;
	int is_up = -1;

	if (rpc_client_ask(&clusterd_daemon, "subnets",
			   json_pack("{s:s, s:[s]}", "on", node, "subnets", ip), LINK_MS, &answer,
			   &ignored) == 0 &&
	    json_is_boolean(json_array_get(json_object_get(answer, "up"), 0)))
		is_up = json_is_true(json_array_get(json_object_get(answer, "up"), 0));
	json_decref(answer);
	return is_up;
}

/* The planner learns of a lost link only after a moment, or never with ip_link_failover no. */
static int links_check(struct admin *admin, const json_t *survey, const json_t *step)
{
	const char *name = member_text(step, "package"), *to = member_text(step, "node");
	const char *from = json_string_value(
		json_array_get(json_object_get(member_named(survey, "packages", name), "on"), 0));
	const struct package *package = from && member_is(step, "action", "start")
						? public_read(survey, name)
						: NULL;

	for (unsigned r = 0; package && r < package->resources_count; r++) {
		const struct resource *it = &package->resources[r];

		if (it->kind == RESOURCE_ADDRESS && !it->ip.standby &&
		    change_has_link(to, it->name) == 0 && change_has_link(from, it->name) == 1)
			return ADMIN_FAIL(
				admin, RC_STATE, "mend the link first; see holdfast status",
				"package %s: cannot move now (the network of %s is down on %s)",
				name, it->name, to);
	}
	return 0;
}

/* A script or an agent may write in its validation, and take long. */
static int is_quiet_to_validate(const struct package *package)
{
	for (unsigned r = 0; package && r < package->resources_count; r++)
		if (package->resources[r].kind == RESOURCE_PRE_SCRIPT ||
		    package->resources[r].kind == RESOURCE_SCRIPT ||
		    package->resources[r].kind == RESOURCE_AGENT)
			return 0;
	return package != NULL;
}

/* A standby may have lost a program or a user since the package was added. Only a clear answer refuses the move. */
static int target_check(struct admin *admin, const json_t *survey, const json_t *step)
{
	const char *name = member_text(step, "package"), *node = member_text(step, "node");
	json_auto_t *config = NULL;
	struct err why;
	nodes_t target;

	if (!member_is(step, "action", "start") ||
	    !is_quiet_to_validate(public_read(survey, name)) ||
	    admin_choose(admin, &node, 1, 0, &target) ||
	    admin_ask(admin, 0, "package-config", json_pack("{s:s}", "name", name), &config) ||
	    probe_validate(admin, nodes_after(target, 0), name,
			   json_string(member_text(config, "text"))) == 0)
		return 0;
	why = admin->err;
	if (why.rc != RC_CONFIG) {
		admin_say(admin, "warning", "warning: package %s was not checked on %s: %s", name,
			  node, why.text);
		return 0;
	}
	return ADMIN_FAIL(admin, RC_STATE, "mend that first",
			  "package %s: cannot move now (on %s, %s)", name, node, why.text);
}

/* The planner ignores a short absence of disks. But a move that is asked for would stop what cannot start again. */
static int move_check(struct admin *admin, const json_t *survey, const char *name)
{
	json_t *step, *answer = NULL;
	size_t i;
	int rc;

	rc = admin_ask(admin, 0, "package-move",
		       json_pack("{s:s, s:s*, s:b, s:O*}", "name", name, "node",
				 change_given.nodes[0], "preview", 1, "on",
				 json_object_get(survey, "asked")),
		       &answer);
	change_was_refused = rc == RC_STATE || rc == RC_CONFIG;
	json_array_foreach (json_object_get(answer, "steps"), i, step) {
		const char *other = member_text(step, "package");
		const json_t *package = member_named(survey, "packages", other);

		if (rc || (strcmp(other, name) != 0 && !member_is_true(package, "settled")))
			continue;
		rc = probe_step(admin, step) ?: links_check(admin, survey, step);
		if (rc == 0 && member_is_true(package, "locked"))
			rc = step_check(admin, step);
		rc = rc ?: target_check(admin, survey, step);
	}
	json_decref(answer);
	return rc;
}

int change_move(struct admin *admin, const char *name)
{
	json_t *survey = packages_survey(admin->status, NULL, &admin->err);
	const json_t *package = member_named(survey, "packages", name);
	int rc;

	if (member_is_true(package, "maintenance"))
		admin_say(admin, "warning",
			  "warning: %s is in maintenance, so somebody may be working on it", name);
	if (member_count(package, "on") > 1 && package_has_copy(package, NULL, "promoted"))
		name = follower_find(admin, survey, name);
	rc = name && move_check(admin, survey, name) == 0
		     ? change_one(admin, name, "package-move",
				  json_pack("{s:s*}", "node", change_given.nodes[0]),
				  GOAL_ELSEWHERE)
		     : admin->err.rc;
	json_decref(survey);
	return rc;
}
