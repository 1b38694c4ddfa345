/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_give_back.c - `holdfast package give-back`: stop a package that runs outside the cluster,
 * and let the cluster start it.
 */
#include <unistd.h>

#include "cli/package/by_hand.h"
#include "failover/client/folder_io.h"
#include "host/clock.h"
#include "host/cluster_file.h"

constexpr int POLL_MS = 100;

static int only_stops;

const struct option_row package_give_back_options[] = {
	{ "stop", 0, NULL,
	  "only stop the package, even if it is detached, or confirm that it has stopped; needs "
	  "no cluster",
	  .flag = &only_stops },
	{ .rows = change_options },
	{ 0 },
};

/* This node's entry in the answer to "packages". */
static const json_t *own_instance(const struct admin *admin, const json_t *survey)
{
	return member_named(member_named(survey, "packages", admin->cli->args[0]), "nodes",
			    admin->names[admin->self]);
}

/* With quorum packaged removes the keeper's last report once the log has it. Then the log tells. */
static int stop_judge(struct admin *admin, const char *name)
{
	struct keeper_report report;
	bool is_clean;

	if (keeper_read(name, &report, nullptr) == 0) {
		is_clean = !report.halt_failure && !report.has_leftovers;
	} else {
		json_auto_t *survey = packages_survey(nullptr, name, &admin->err);

		if (!survey && admin->err.rc != RC_CONFIG)
			return admin->err.rc;
		is_clean = !member_is_true(own_instance(admin, survey), "leftovers") &&
			   !member_is_true(own_instance(admin, survey), "revoked");
		snprintf(report.text, sizeof report.text, "see holdfast package log");
	}
	if (!is_clean)
		return ADMIN_FAIL(admin, RC_STATE,
				  "clear away what it has left, before it starts anywhere",
				  "package %s did not stop in order: %s", name, report.text);
	by_hand_record_tidy(admin);
	return 0;
}

/* Fails unless this command may act on the instance. */
static int order_read(struct admin *admin, const char *name, struct keeper_order *order)
{
	struct keeper_report report;

	if (keeper_order_read(name, order) || keeper_read(name, &report, nullptr) ||
	    report.state == COPY_HALTED ||
	    !(order->is_by_hand || (only_stops && order->wanted == COPY_DETACHED)))
		return ADMIN_FAIL(admin, RC_STATE, "see holdfast package list",
				  "package %s does not run by hand on this node", name);
	return 0;
}

/* S4: this order takes an instance off the lease. packaged may attach a detached instance at any
 * moment, and does so under the same lock. */
static int stop_order(struct admin *admin, const char *name)
{
	const int lock = keeper_folder_lock(name, KEEPER_LOCK_MS);
	struct keeper_order order;
	int rc;

	if (lock < 0)
		return ADMIN_FAIL(admin, RC_STATE, "see holdfast package log, and try again",
				  "package %s: is gone, or still waits for its disks", name);
	rc = order_read(admin, name, &order);
	if (rc == 0) {
		order.wanted = COPY_HALTED;
		order.is_by_hand = true;
		rc = keeper_tell(name, &order, &admin->err);
	}
	/* A detached instance has no keeper. */
	if (rc == 0)
		rc = keeper_start(name, nullptr, &order, &admin->err);
	close(lock);
	return rc == RC_BUSY ? 0 : rc;
}

static int stop(struct admin *admin, const char *name)
{
	by_hand_record(admin, "stops", "");
	if (stop_order(admin, name)) {
		by_hand_record(admin, "gives up stopping", "");
		return admin->err.rc;
	}
	if (by_hand_await(admin, COPY_HALTED) || stop_judge(admin, name))
		return admin->err.rc;
	admin_say(admin, "done", "Package %s has stopped on this node.", name);
	return 0;
}

/* The service is not stopped while the cluster is known to be unable to start it. */
static int cluster_check(struct admin *admin, const char *name)
{
	const char *node = admin->names[admin->self];
	json_auto_t *survey = nullptr;
	const json_t *package;

	if (!member_is_true(admin->status, "quorate"))
		return ADMIN_FAIL(admin, RC_STATE,
				  "start the cluster with this node, or say --stop",
				  "this node has no quorum");
	if (member_has(admin->status, "lost", node))
		return ADMIN_FAIL(admin, RC_STATE, "see holdfast status, and try again",
				  "node %s: the end of its former boot is not proven yet", node);
	survey = packages_survey(nullptr, name, &admin->err);
	if (!survey)
		return admin->err.rc;
	package = member_named(survey, "packages", name);
	if (member_is(package, "type", "failover") && json_object_get(package, "left_stamp"))
		return ADMIN_FAIL(
			admin, RC_STATE,
			"see holdfast status; clean up, then: cmmodpkg -e -n NODE PACKAGE",
			"package %s: may have left something on a node, so it still runs "
			"by hand",
			name);
	return 0;
}

static bool is_logged_as_detached(const struct admin *admin, const char *name)
{
	struct err ignored;
	json_auto_t *survey = packages_survey(nullptr, name, &ignored);

	return member_is(own_instance(admin, survey), "state", copy_state_word(COPY_DETACHED));
}

static int cluster_start(struct admin *admin, const char *name)
{
	const mono_t deadline = admin_deadline(admin);

	while (is_logged_as_detached(admin, name) && mono_before(clock_now(), deadline))
		clock_sleep_until(mono_add_ms(clock_now(), POLL_MS));
	/* S11: no unclean stop has the stamp 0, so this start confirms no cleanup. */
	return change_one(admin, name, "package-start", json_pack("{s:i}", "left_stamp", 0),
			  GOAL_UP);
}

static int end_confirm(struct admin *admin, const char *name, const struct cluster_conf *conf)
{
	if (cm_given.is_preview) {
		admin_say(admin, "preview",
			  "Would ask you to confirm that package %s has ended on this node.", name);
		return 0;
	}
	if (by_hand_trace_clear(admin, conf))
		return admin->err.rc;
	admin_say(admin, "done", "Package %s counts as stopped on this node.", name);
	return 0;
}

static int give_back(struct admin *admin)
{
	static struct cluster_file applied;
	const char *name = admin->cli->args[0];
	struct keeper_order order;

	if (by_hand_begin(admin, &applied))
		return admin->err.rc;
	if (only_stops && by_hand_has_trace(name))
		return end_confirm(admin, name, &applied.conf);
	if (order_read(admin, name, &order))
		return admin->err.rc;
	admin_look(admin);
	if (!only_stops && cluster_check(admin, name))
		return admin->err.rc;
	if (!only_stops && order.trusts_ids)
		admin_say(
			admin, "warning",
			"warning: --trust-disks does not bind the cluster; if the lock refuses the "
			"disks: holdfast lock break %s",
			name);
	if (cm_given.is_preview) {
		admin_say(admin, "preview", "Would stop package %s on this node%s.", name,
			  only_stops ? "" : ", and let the cluster start it");
		return 0;
	}
	if (stop(admin, name))
		return admin->err.rc;
	return only_stops ? 0 : cluster_start(admin, name);
}

int package_give_back_run(struct cli *cli)
{
	return admin_run(cli, give_back);
}
