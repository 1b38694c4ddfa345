/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_give_back.c - `holdfast package give-back`: hand a package that runs by hand over to the cluster, or stop it.
 */
#include <fcntl.h>
#include <unistd.h>

#include "cli/package/by_hand.h"
#include "failover/client/folder_io.h"
#include "host/cluster_file.h"

static int stops;

const struct option_row package_give_back_options[] = {
	{ "stop", 0, NULL,
	  "stop the package instead, even if it is detached, or confirm that it has stopped; needs "
	  "no cluster",
	  .flag = &stops },
	{ .rows = change_options },
	{ 0 },
};

/* With quorum packaged takes the keeper's last report away, once the log has it. `alive` is that file of the copy, or -1. */
static int stop_judge(struct admin *admin, const char *name, int alive)
{
	const char *node = admin->names[admin->self];
	struct keeper_report report = { 0 };
	struct err ignored;

	if (pread(alive, report.text, sizeof report.text - 1, 0) > 0) {
		report.halt_failure = FAILURE_HALT;
	} else if (keeper_read(name, &report, NULL)) {
		json_t *survey = packages_survey(NULL, name, &ignored),
		       *here = package_here(name, node, &ignored);
		const json_t *copy = member_named(member_named(survey, "packages", name), "nodes",
						  node);
		const int is_told = survey != NULL;

		report = (struct keeper_report){ .has_leftovers = member_is_true(copy,
										 "leftovers") };
		report.has_leftovers |= member_is_true(copy, "revoked");
		snprintf(report.text, sizeof report.text, "%s", member_text(here, "text"));
		json_decref(here);
		json_decref(survey);
		if (!is_told)
			return ADMIN_FAIL(admin, RC_STATE, "see holdfast package list",
					  "package %s has ended, but packaged does not tell how",
					  name);
	}
	if (!report.halt_failure && !report.has_leftovers) {
		by_hand_record_tidy(admin);
		return 0;
	}
	return ADMIN_FAIL(admin, RC_STATE, "clear away what it has left, before it starts anywhere",
			  "package %s did not stop in order: %s", name, report.text);
}

/* It fails unless the copy is one that this command may act on. */
static int order_read(struct admin *admin, const char *name, struct keeper_order *order)
{
	struct keeper_report report;

	if (keeper_order_read(name, order) || keeper_read(name, &report, NULL) ||
	    report.state == COPY_HALTED ||
	    !(order->is_by_hand || (stops && order->wanted == COPY_DETACHED)))
		return ADMIN_FAIL(admin, RC_STATE, "see holdfast package list",
				  "package %s does not run by hand on this node", name);
	return 0;
}

/* S4: this order takes the copy off the lease. packaged may have attached it by now, and does that under the same lock. */
static int stop_order(struct admin *admin, const char *name)
{
	int rc, lock = keeper_folder_lock(name, 0);
	struct keeper_order order;

	if (lock < 0) {
		admin_say(admin, "waiting", "Waiting for another program that acts on package %s.",
			  name);
		lock = keeper_folder_lock(name, KEEPER_LOCK_MS);
	}
	if (lock < 0)
		return ADMIN_FAIL(admin, RC_STATE, "see holdfast package log, and try again",
				  "package %s: is gone, or still waits for its disks", name);
	rc = order_read(admin, name, &order);
	if (rc == 0) {
		order.wanted = COPY_HALTED;
		order.is_by_hand = 1;
		/* Its keeper may have ended. */
		rc = keeper_tell(name, &order, &admin->err)
			     ?: keeper_start(name, NULL, &order, &admin->err);
	}
	close(lock);
	return rc == RC_BUSY ? 0 : rc;
}

static int stop(struct admin *admin, const char *name)
{
	char path[PATH_MAX];
	int alive, rc;

	if (cm_given.is_preview) {
		admin_say(admin, "preview", "Would stop package %s on this node.", name);
		return 0;
	}
	by_hand_record(admin, "stops", "");
	alive = open(keeper_path(path, name, "alive"), O_RDONLY | O_CLOEXEC);
	rc = stop_order(admin, name);
	if (rc)
		by_hand_record(admin, "gives up stopping", "");
	else
		rc = by_hand_await(admin, COPY_HALTED) ?: stop_judge(admin, name, alive);
	if (alive >= 0)
		close(alive);
	if (rc)
		return admin->err.rc;
	admin_say(admin, "done", "Package %s has stopped on this node.", name);
	return 0;
}

static int trace_clear(struct admin *admin, const char *name, const struct cluster_conf *conf)
{
	if (cm_given.is_preview) {
		admin_say(admin, "preview",
			  "Would ask for your word that package %s has ended on this node.", name);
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
	if (stops && by_hand_has_trace(name))
		return trace_clear(admin, name, &applied.conf);
	if (order_read(admin, name, &order))
		return admin->err.rc;
	admin_look(admin);
	if (stops)
		return stop(admin, name);
	if (!member_is_true(admin->status, "quorate"))
		return ADMIN_FAIL(admin, RC_STATE,
				  "start the cluster with this node, or say --stop",
				  "this node has no quorum");
	if (change_one(admin, name, "package-adopt",
		       json_pack("{s:s}", "on", admin->names[admin->self]), GOAL_UP))
		return admin->err.rc;
	/* packaged does that only once all nodes have answered. By then the package may have another file. */
	if (!cm_given.is_preview && keeper_order_read(name, &order) == 0 && !order.is_by_hand)
		by_hand_record_drop(admin);
	return 0;
}

int package_give_back_run(struct cli *cli)
{
	return admin_run(cli, give_back);
}
