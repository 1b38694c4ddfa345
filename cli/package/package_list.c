/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_list.c - `holdfast package list`: which packages there are, and where they run.
 */
#include "base/format.h"
#include "cli/package/cmd_package.h"
#include "cluster/client/clusterd_client_io.h"

enum { REMARK_MS = 2000 }; /* a remark is not worth a long wait */

/* NULL: no answer. */
static json_t *node_ask(const char *op, const char *node)
{
	json_t *answer = NULL;
	struct err ignored;

	rpc_client_ask(&clusterd_daemon, op, json_pack("{s:s}", "on", node), REMARK_MS, &answer,
		       &ignored);
	return answer;
}

/* In maintenance a package stays up, whatever ends. */
static void down_mark(json_t *package, const char *node)
{
	json_auto_t *here = package_here(member_text(package, "name"), node, &(struct err){ 0 });
	const json_t *it;
	size_t i;

	json_array_foreach (json_object_get(here, "resources"), i, it) {
		if (member_is(it, "status", "down")) {
			json_object_set(package, "down", json_object_get(it, "name"));
			return;
		}
	}
}

/* Only the node of a copy knows with which file that has started, and whether its addresses have a link. */
static void copies_mark(struct admin *admin, json_t *survey)
{
	FOR_EACH_NODE (n, admin_listed(admin, "members")) {
		json_auto_t *outdated = node_ask("packages-outdated", admin->names[n]);
		json_auto_t *here = outdated ? node_ask("packages-here", admin->names[n]) : NULL;
		json_t *it;
		size_t i;

		json_array_foreach (json_object_get(survey, "packages"), i, it) {
			const char *name = member_text(it, "name");
			json_t *address = json_object_get(json_object_get(here, "unlinked"), name);

			if (member_has(outdated, "names", name))
				json_object_set_new(it, "outdated", json_true());
			if (address && member_has(it, "on", admin->names[n]))
				json_object_set(it, "unlinked", address);
			if (here && member_is_true(it, "maintenance") &&
			    member_has(it, "on", admin->names[n]))
				down_mark(it, admin->names[n]);
		}
	}
}

/* The failures on nodes where it may still start. Status tells of the other nodes. */
static void failures_append(const json_t *package, char *text, size_t size)
{
	const json_t *copy;
	size_t i;

	json_array_foreach (json_object_get(package, "nodes"), i, copy) {
		const long long count = member_number(copy, "failures");

		if (count && member_is_true(copy, "switching"))
			text_join(text, size, "; ", "%lld failure%s on %s", count,
				  count == 1 ? "" : "s", member_text(copy, "name"));
	}
}

/* Has it other nodes, and is it barred from all of them? */
static int has_lost_its_standbys(const json_t *package)
{
	const json_t *copy;
	size_t i;

	json_array_foreach (json_object_get(package, "nodes"), i, copy) {
		if (member_is(copy, "state", "halted") && member_is_true(copy, "switching"))
			return 0;
	}
	return member_is(package, "type", "failover") && member_is(package, "state", "running") &&
	       package_has_copy(package, NULL, "halted");
}

static int has_failed_everywhere(const json_t *package)
{
	const json_t *copy;
	size_t i;

	json_array_foreach (json_object_get(package, "nodes"), i, copy) {
		if (!member_number(copy, "failures") || member_is_true(copy, "switching"))
			return 0;
	}
	return member_is(package, "state", "failed");
}

static const char *remark(struct admin *admin, const json_t *package, char *text, size_t size)
{
	const char *left = package_flagged_node(package, "leftovers");
	const char *revoked = package_flagged_node(package, "revoked");
	const char *unseen = package_flagged_node(package, "unseen");
	const char *words = member_text(package, "why");

	if (left) {
		snprintf(text, size,
			 "may have left something on %s after an unclean stop (processes, mounts, "
			 "addresses); clean up, then: cmmodpkg -e -n %s %s",
			 left, left, member_text(package, "name"));
		return text;
	}
	if (revoked) {
		snprintf(text, size, "may still run on %s, until that node has rebooted", revoked);
		return text;
	}
	if (unseen) {
		snprintf(text, size,
			 "ran outside the cluster before %s rebooted; to confirm its end: holdfast "
			 "package forget %s %s",
			 unseen, member_text(package, "name"), unseen);
		return text;
	}
	if (member_text(package, "by_hand")[0]) {
		const int is_ending = member_is(package, "status", "halting") ||
				      member_is(package, "status", "unknown");

		snprintf(text, size, "%s by hand on %s; see holdfast package give-back%s%s",
			 is_ending ? "has failed or is stopping, and was started" : "runs",
			 member_text(package, "by_hand"), is_ending ? " --stop" : "",
			 !member_is_true(admin->status, "quorate") &&
					 member_count(package, "on") > 1
				 ? "; its state on other nodes may be out of date"
				 : "");
		return text;
	}
	if (package_proof_wait(admin, package, text, size))
		return text;
	if (member_is(package, "state", "starting")) {
		package_reason(package, 0, text, size);
		if (text[0])
			return text;
	}
	if (has_failed_everywhere(package)) {
		char causes[600];

		package_reason(package, 1, causes, sizeof causes);
		snprintf(text, size, "%s; fix that, then: holdfast package start %s", causes,
			 member_text(package, "name"));
		if (!member_is(package, "why", causes))
			return text;
	}
	if (member_is_true(package, "maintenance"))
		words = "in maintenance";
	else if (member_count(package, "on") && !member_is_true(package, "auto_run"))
		words = "will not fail over: auto_run is disabled";
	else if (has_lost_its_standbys(package))
		words = "will not fail over: no other node is allowed; see holdfast status";
	else if (member_is(package, "status", "up") &&
		 package_has_copy(package, NULL, "detached") &&
		 !member_is(package, "state", "detached"))
		words = "an instance is detached";
	else if (member_is(package, "state", "detached"))
		words = "last known state; the cluster does not monitor a detached package";
	snprintf(text, size, "%s", words);
	if (member_text(package, "down")[0])
		text_join(text, size, "; ", "its resource %s is down",
			  member_text(package, "down"));
	if (member_text(package, "unlinked")[0])
		text_join(text, size, "; ", "its address %s has no link",
			  member_text(package, "unlinked"));
	if (member_is_true(package, "outdated"))
		text_join(text, size, "; ",
			  "runs with its previous configuration until its next start");
	failures_append(package, text, size);
	return text;
}

static int list(struct admin *admin)
{
	static const char *const headings[] = { "PACKAGE", "STATUS", "STATE", "NODE", "REMARK" };
	json_t *survey, *it;
	size_t i;

	if (admin_look(admin))
		return admin->err.rc;
	survey = packages_named(admin, (const char *const *)admin->cli->args,
				admin->cli->args_count);
	if (!survey)
		return admin->err.rc;
	packages_update(admin->status, survey);
	packages_doubt(admin->status, survey);
	if (member_is_true(survey, "quorate"))
		copies_mark(admin, survey);
	output_begin(&admin->out, headings, 5);
	json_array_foreach (json_object_get(survey, "packages"), i, it) {
		char on[ADMIN_NAMES_BYTES], why[1024];
		const struct output_cell cells[] = {
			{ member_text(it, "name"), STYLE_PLAIN },
			{ member_text(it, "status"),
			  member_is(it, "status", "up") ? STYLE_GOOD : STYLE_WARN },
			{ member_text(it, "state"), STYLE_PLAIN },
			{ member_count(it, "on") ? package_where(it, on) : "-", STYLE_PLAIN },
			{ remark(admin, it, why, sizeof why), STYLE_PLAIN },
		};

		output_row(&admin->out, cells, 5);
		object_put_text(&admin->out, it, "kind", "package");
		json_object_set(it, "quorate", json_boolean(member_is_true(survey, "quorate")));
		output_object(&admin->out, json_incref(it));
	}
	output_end(&admin->out);
	if (!member_is_true(survey, "quorate"))
		cli_warn(admin->cli, "no node with quorum answers, so this may be out of date");
	json_decref(survey);
	return 0;
}

int package_list_run(struct cli *cli)
{
	return admin_run(cli, list);
}
