/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_break_glass.c - `holdfast package break-glass`: start a package on this node when no
 * cluster can be formed.
 *
 * The command checks (by_hand_check.h), asks the operator about what it cannot check, fences, and
 * waits for the drain. Then it claims the start, checks once more, and starts the keeper. Of two
 * nodes that do this at once, at least one sees the other's claim. A cluster that forms meanwhile
 * waits for the claim to end (failover/daemon/hand_io.c).
 */
#include <unistd.h>

#include "cli/cluster/absent.h"
#include "cli/package/by_hand_check.h"
#include "cli/package/by_hand_disks.h"
#include "cluster/client/keepers_io.h"
#include "failover/client/copy_text_io.h"

static int trusts_disks;

const struct option_row package_break_glass_options[] = {
	{ "yes", 'y', NULL,
	  "accept the risk and cut power without asking; nodes without a fence device still need "
	  "your confirmation",
	  .flag = &cli_given.yes },
	{ "trust-disks", 0, NULL,
	  "confirm that the guarded disks are the right ones, even if the lock would refuse them",
	  .flag = &trusts_disks },
	{ .rows = change_options },
	{ 0 },
};

static struct by_hand_plan start;

/* What the operator has answered for. */
static struct by_hand_risks accepted;
static bool are_disks_confirmed;

/* S12. Returns 0, RC_STATE, or RC_BUSY: only the operator can tell. */
static int disks_check(struct admin *admin)
{
	if (trusts_disks)
		return 0;
	if (package_guards(&start.package, &start.applied.conf))
		return by_hand_disks_check(start.package.name, &admin->err);
	return by_hand_unguarded_check(start.package.name, &admin->err);
}

static void risks_warn(struct admin *admin)
{
	const struct package *package = &start.package;

	for (unsigned i = 0; i < package->dependencies_count; i++)
		admin_say(admin, "warning", "warning: nothing looks after its dependency on %s",
			  package->dependencies[i].package);
	if (package->type == PACKAGE_PROMOTABLE)
		admin_say(admin, "warning", "warning: its instance starts, and is not promoted");
	admin_say(admin, "warning", "Package %s will run here without lease, watchdog or failover.",
		  package->name);
	admin_say(admin, "warning",
		  "If other nodes form a cluster and cannot reach this one, they start it too. Two "
		  "writers destroy data.");
	admin_say(admin, "warning",
		  "Its file is the last that this node has seen. The cluster may have had a newer "
		  "one. If that names other disks, stop here: it would run on old data.");
	if (!package_may_run_on(package, admin->names[admin->self]))
		admin_say(admin, "warning",
			  "This is not one of its nodes. Its names for disks and programs may mean "
			  "something else here.");
	if (start.applied.conf.nodes[admin->self].has_power)
		admin_say(admin, "warning",
			  "A node that has seen this one fail cuts this one's power when it comes "
			  "back. Before you start such a node, run give-back --stop here.");
	if (accepted.left)
		admin_say(admin, "warning",
			  "A stop has failed, and may have left something on %s. Go and look. Your "
			  "confirmation is recorded.",
			  ADMIN_NAMES(admin, accepted.left));
}

static int risks_confirm(struct admin *admin)
{
	FOR_EACH_NODE (n, accepted.left)
		if (!by_hand_is_cleared(admin->names[n]))
			return ADMIN_FAIL(
				admin, RC_CANCELLED,
				"clear it away, and then type that node's name and \"is clear\"",
				"package %s, or one that may clash with it, may have left "
				"something on %s",
				start.package.name, admin->names[n]);
	/* S12: such a node has rebooted, or is a clone whose original runs on. */
	FOR_EACH_NODE (n, accepted.unseen | accepted.unclean) {
		if (nodes_have(accepted.unseen, n))
			admin_say(admin, "warning",
				  "Package %s, or one that may clash with it, was detached or "
				  "started by hand on %s, which is back without it.",
				  start.package.name, admin->names[n]);
		else
			admin_say(admin, "warning",
				  "%s answers, but has not left the cluster in order since it "
				  "booted. Its earlier boot may have run the package.",
				  admin->names[n]);
		if (absent_vouch_reboot(admin, admin->names[n]))
			return admin->err.rc;
	}
	return 0;
}

/* The operator may have taken long, so everything is checked again. */
static int check_again(struct admin *admin)
{
	const char *name = start.package.name;
	const int disks = disks_check(admin);
	struct by_hand_risks now;
	nodes_t changed;

	if (disks && !(disks == RC_BUSY && are_disks_confirmed))
		return disks;
	if (by_hand_check(admin, &start, &now))
		return admin->err.rc;
	changed = (now.silent & ~accepted.silent) | (now.left & ~accepted.left) |
		  ((now.unseen | (now.unclean & ~accepted.silent)) &
		   ~(accepted.unseen | accepted.unclean));
	if (changed)
		return ADMIN_FAIL(admin, RC_STATE, "try again",
				  "%s has fallen silent, rebooted or failed a stop meanwhile",
				  ADMIN_NAMES(admin, changed));
	/* A node may have booted during the drain, and show only on the lock disk. */
	FOR_EACH_NODE (n, now.silent)
		if (absent_silence_check(admin, n))
			return admin->err.rc;
	if (!copy_text_is_known(name, copy_text_sum(name, start.text, &start.applied.conf)))
		return ADMIN_FAIL(admin, RC_STATE, "try again",
				  "the files of package %s have changed meanwhile", name);
	return 0;
}

static int claimed_start(struct admin *admin)
{
	const struct keeper_order order = {
		.wanted = COPY_RUNNING,
		.proven = PROVEN_ALL,
		.epoch = (uint64_t)member_number(admin->status, "epoch"),
		.stop_by = MONO_NEVER,
		.is_by_hand = true,
		.trusts_ids = trusts_disks,
	};
	const int claim = keepers_claim(&admin->err);
	int rc;

	if (claim < 0)
		return claim;
	rc = check_again(admin);
	if (rc == 0)
		rc = by_hand_start(admin, start.text, &start.applied.conf, &order);
	close(claim);
	return rc;
}

/* The event may wait for a slow disk, so it is recorded before the last check. */
static int recorded_start(struct admin *admin, nodes_t vouched)
{
	char more[4 * ADMIN_NAMES_BYTES];

	snprintf(more, sizeof more, "; fenced: %s; vouched for: %s%s%s%s",
		 ADMIN_NAMES(admin, accepted.silent & ~vouched), ADMIN_NAMES(admin, vouched),
		 accepted.left ? "; leftovers cleared away on: " : "",
		 accepted.left ? ADMIN_NAMES(admin, accepted.left) : "",
		 trusts_disks || are_disks_confirmed ? "; vouched for its disks" : "");
	by_hand_record(admin, "starts", more);
	if (claimed_start(admin) == 0)
		return 0;
	snprintf(more, sizeof more, ": %.400s", admin->err.text);
	by_hand_record(admin, "gives up starting", more);
	return admin->err.rc;
}

static int glass_break(struct admin *admin)
{
	const char *name = admin->cli->args[0];
	nodes_t vouched;
	int disks;

	/* S12: on a clone of a node, no proof would be asked for the original. */
	if (by_hand_begin(admin, &start.applied) || cluster_file_check_machine(&admin->err) ||
	    by_hand_file_load(name, start.text, &start.package, &admin->err) ||
	    by_hand_check(admin, &start, &accepted))
		return admin->err.rc;
	disks = disks_check(admin);
	if (disks && disks != RC_BUSY)
		return disks;
	if (disks)
		admin_say(admin, "warning", "%s.", admin->err.text);
	risks_warn(admin);
	if (cm_given.is_preview) {
		admin_say(admin, "preview", "Would start it%s%s.",
			  accepted.silent ? ", after proof that nothing runs on " : "",
			  accepted.silent ? ADMIN_NAMES(admin, accepted.silent) : "");
		return 0;
	}
	if (admin_consent(admin, "Take this risk?") || risks_confirm(admin) ||
	    (disks && by_hand_disks_vouch(name, &admin->err)) ||
	    absent_prove(admin, accepted.silent, &vouched))
		return admin->err.rc;
	are_disks_confirmed = disks != 0;
	/* Always drain: the last writer may be an earlier boot of this node. */
	if (absent_drain(admin, &start.applied.conf, admin->nodes & ~accepted.silent) ||
	    recorded_start(admin, vouched | accepted.unseen | accepted.unclean) ||
	    by_hand_await(admin, COPY_RUNNING))
		return admin->err.rc;
	admin_say(
		admin, "done",
		"Package %s runs by hand. Once this node has quorum: holdfast package give-back %s",
		name, name);
	return 0;
}

int package_break_glass_run(struct cli *cli)
{
	return admin_run(cli, glass_break);
}
