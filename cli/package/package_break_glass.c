/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_break_glass.c - `holdfast package break-glass`: start a package by hand, when no cluster can be formed.
 *
 * Each other node must be halted and say that the package is not there, or be fenced, or be vouched for (S5). The
 * package's list of nodes is not relied on: this machine's file may be old. What a failed stop may have left, on any
 * node, needs the operator's word that it is cleared away (S11). That holds also of a package that excludes this one.
 *
 * A node claims the start before it looks at the others for the last time, and keeps the claim until the package is there.
 * So of two that start at once, one at least sees the other. A cluster that forms meanwhile waits for the claim to end
 * (failover/daemon/hand_io.c).
 */
#include <errno.h>
#include <unistd.h>

#include "cli/cluster/absent.h"
#include "cli/cluster/draft.h"
#include "cli/package/by_hand.h"
#include "cli/package/by_hand_disks.h"
#include "cluster/client/keepers_io.h"
#include "failover/client/copy_text_io.h"
#include "failover/client/device_name_io.h"
#include "failover/client/folder_io.h"
#include "failover/package_names_wire.h"
#include "host/file.h"
#include "host/trust.h"
#include "lockd/client/commands_io.h"

static int trusts_ids;

const struct option_row package_break_glass_options[] = {
	{ "yes", 'y', NULL,
	  "accept the risk and cut power without asking; nodes without a fence device still need "
	  "your confirmation",
	  .flag = &cli_given.yes },
	{ "trust-disks", 0, NULL,
	  "confirm that the guarded disks are the right ones, even if the lock would refuse them",
	  .flag = &trusts_ids },
	{ .rows = change_options },
	{ 0 },
};

static struct cluster_file applied;
static struct package own; /* the one to start */

/* Where the package may have left something, by all looks so far; and where the operator has cleared that away. */
static nodes_t left, cleared;

/* Those that answer, and have no trace of a copy that a log shows as detached there. Or a log doubts them. */
static nodes_t unseen;

/* S12: after a start by hand in this boot, a keeper's files may be of another copy than the detached one. */
static int was_claimed;

/* Those that answer, but have not halted in order in their present boot. */
static nodes_t unclean;

/* The operator has vouched for guarded disks of which lockd cannot tell. */
static int are_disks_vouched;

static int file_load(const char *name, char text[PACKAGE_TEXT_MAX], struct package *package,
		     struct err *err)
{
	char path[PATH_MAX];

	if (file_read(cluster_file_package_path(path, name, "conf"), text, PACKAGE_TEXT_MAX) < 0)
		return err_set(err, RC_CONFIG, "this node knows no such package", "%s: %s", path,
			       strerror(errno));
	return trust_check(path, TRUST_FILE, err)
		       ?: package_read(package, path, text, strlen(text), err);
}

/* Does it need `base` on its node, however indirectly? `seen` has the packages that were followed.
 * Returns 1, 0, or a negative rc where the file of one of them cannot be read (S1). */
static int rests_on(const struct package *package, const char *base, json_t *seen, struct err *err)
{
	int does = package_runs_with(package, base);

	for (unsigned d = 0; !does && d < package->dependencies_count; d++) {
		const char *name = package->dependencies[d].package;
		struct {
			struct package package;
			char text[PACKAGE_TEXT_MAX];
		} *next;

		if (!package_runs_with(package, name) || json_object_get(seen, name))
			continue;
		json_object_set_new(seen, name, json_true());
		next = malloc(sizeof *next);
		if (!next)
			return err_set(err, RC_INTERNAL, NULL, "out of memory");
		does = file_load(name, next->text, &next->package, err)
			       ?: rests_on(&next->package, base, seen, err);
		free(next);
	}
	return does;
}

/* S5: it may use the guarded disks of what it runs with, and only a start of that package takes them. */
static int disks_check(struct admin *admin, const struct package *package)
{
	for (unsigned g = 0; g < applied.conf.guards_count; g++) {
		const char *lock = applied.conf.guards[g].lock;
		json_auto_t *seen = json_object();
		struct keeper_report report;
		const int needs = strcmp(lock, package->name)
					  ? rests_on(package, lock, seen, &admin->err)
					  : 0;

		if (needs < 0)
			return needs;
		if (!needs)
			continue;
		if (keeper_read(lock, &report, NULL) ||
		    (report.state != COPY_RUNNING && report.state != COPY_DETACHED))
			return ADMIN_FAIL(admin, RC_STATE, "start that package by hand first",
					  "package %s needs %s here, which has guarded disks",
					  package->name, lock);
	}
	return 0;
}

/* S12: as each start in the cluster does. */
static int aliases_check(struct admin *admin)
{
	static struct package other;
	static char text[PACKAGE_TEXT_MAX];
	json_t *names = keepers_files("conf", &admin->err);
	int rc = names ? 0 : admin->err.rc;

	for (size_t i = 0; rc == 0 && i < json_array_size(names); i++) {
		const char *name = json_string_value(json_array_get(names, i));
		struct err why;

		/* Such a file starts nothing here, and rival_check() refuses if it runs. */
		if (file_load(name, text, &other, &why))
			admin_say(admin, "warning",
				  "warning: the disks of package %s were not compared: %s", name,
				  why.text);
		else if (package_may_run_on(&other, applied.conf.nodes[admin->self].name))
			rc = device_names_check(&own, &other, &applied.conf, NULL, &admin->err);
	}
	json_decref(names);
	return rc;
}

static int text_load(struct admin *admin, const char *name, char text[PACKAGE_TEXT_MAX],
		     struct keeper_order *order)
{
	if (file_load(name, text, &own, &admin->err) || disks_check(admin, &own) ||
	    aliases_check(admin))
		return admin->err.rc;
	order->lock_sum = package_lock_sum(&own, &applied.conf);
	for (unsigned i = 0; i < own.dependencies_count; i++)
		admin_say(admin, "warning", "warning: nothing looks after its dependency on %s",
			  own.dependencies[i].package);
	if (own.type == PACKAGE_PROMOTABLE)
		admin_say(admin, "warning", "warning: its copy starts, and is not promoted");
	return 0;
}

static int text_excludes(const struct package *package, const char *other, int is_same_node)
{
	return package_excludes(package, other) >=
	       (is_same_node ? EXCLUDES_BESIDE : EXCLUDES_EVERYWHERE);
}

/* By the file that this node has, if any: must `other` be down while `name` runs? -1: that file cannot be read. */
static int excludes(const char *name, const char *other, int is_same_node, struct err *err)
{
	static struct package package;
	static char text[PACKAGE_TEXT_MAX];
	char path[PATH_MAX];

	if (access(cluster_file_package_path(path, name, "conf"), F_OK) && errno == ENOENT)
		return 0;
	return file_load(name, text, &package, err) ? -1
						    : text_excludes(&package, other, is_same_node);
}

/* `other` runs on `node`, where its files have that checksum. S5: files of two times may give one disk to both packages. */
static int rival_check(struct admin *admin, const char *other, json_int_t sum, const char *node)
{
	static struct package rival;
	static char text[PACKAGE_TEXT_MAX];
	static const char stop[] = "stop it there: holdfast package give-back --stop";
	const int is_here = strcmp(node, admin->names[admin->self]) == 0;
	struct err why;

	if (strcmp(other, own.name) == 0)
		return 0;
	if (!copy_text_is_known(other, sum) || file_load(other, text, &rival, &why))
		return ADMIN_FAIL(admin, RC_STATE,
				  "start the cluster, break the glass on that node, or stop it "
				  "there: holdfast package give-back --stop",
				  "package %s still runs on %s, with a file or guarded disks that "
				  "this node does not have",
				  other, node);
	if (text_excludes(&own, other, is_here) || text_excludes(&rival, own.name, is_here))
		return ADMIN_FAIL(admin, RC_STATE, stop,
				  "package %s still runs on %s, and excludes %s", other, node,
				  own.name);
	/* A node writes its files one by one. */
	if (packages_pair_check(&own, &rival, &why))
		return ADMIN_FAIL(admin, RC_STATE, stop, "package %s still runs on %s, and %s",
				  other, node, why.text);
	return 0;
}

/* S11, S12: a copy from another file may have used what this one uses. `answer` has `checksums`, and `names` of those that run. */
static int traces_check(struct admin *admin, const json_t *answer, const char *node)
{
	char next[160];
	const char *name;
	json_t *sum;

	json_object_foreach (json_object_get(answer, "checksums"), name, sum) {
		if (member_has(answer, "names", name) &&
		    rival_check(admin, name, json_integer_value(sum), node))
			return admin->err.rc;
		if (strcmp(name, own.name) == 0 ||
		    copy_text_is_known(name, json_integer_value(sum)))
			continue;
		snprintf(next, sizeof next,
			 "vouch for its end there: holdfast package give-back --stop %.64s", name);
		return ADMIN_FAIL(admin, RC_STATE, next,
				  "package %.64s was started by hand on %s, from a file that this "
				  "node does not have",
				  name, node);
	}
	return 0;
}

/* This node needs no clusterd. */
static int local_traces_check(struct admin *admin)
{
	json_t *answer = keepers_by_hand(&admin->err), *records = keepers_records(&admin->err);
	int rc = admin->err.rc;

	if (answer && records) {
		json_object_update_missing(json_object_get(answer, "checksums"), records);
		rc = traces_check(admin, answer, admin->names[admin->self]);
	}
	json_decref(answer);
	json_decref(records);
	return rc;
}

static struct {
	struct admin *admin;
	int rc;
} rivals;

static void keeper_found(const char *name)
{
	struct keeper_report report;

	if (!rivals.rc && keeper_read(name, &report, NULL) == 0 && report.state != COPY_HALTED)
		rivals.rc = rival_check(rivals.admin, name, copy_text_sum_here(name),
					rivals.admin->names[rivals.admin->self]);
}

static int local_rivals_check(struct admin *admin)
{
	rivals.admin = admin;
	if (keepers_each(keeper_found) && errno != ENOENT)
		return ADMIN_FAIL(admin, RC_STATE, "mend that folder",
				  "%s: %s, so another package may run here", keepers_folder(),
				  strerror(errno));
	return rivals.rc ?: local_traces_check(admin);
}

/* Without a clusterd of its own, this node can only knock at the others. It makes up the status that fencing needs. */
static int others_knock(struct admin *admin, nodes_t others)
{
	admin->status = json_pack("{s:[], s:i}", "nodes", "port", (int)applied.conf.port);
	FOR_EACH_NODE (n, others) {
		const struct cluster_node *node = &applied.conf.nodes[n];
		json_t *addresses = json_array();

		for (unsigned c = 0; c < applied.conf.heartbeats_count; c++)
			json_array_append_new(addresses, json_string(node->heartbeats[c].ip));
		json_array_append_new(json_object_get(admin->status, "nodes"),
				      json_pack("{s:i, s:b, s:o}", "node", (int)n, "has_power",
						node->has_power, "addresses", addresses));
	}
	return absent_knock(admin, others);
}

static json_t *copy_ask(const char *name, const char *node, struct err *err)
{
	return packages_pages("package-leftovers",
			      json_pack("{s:s, s:s}", "name", name, "on", node), "", err);
}

static int remote_rivals_check(struct admin *admin, const json_t *names, const char *node)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < json_array_size(names); i++) {
		const char *other = json_string_value(json_array_get(names, i)) ?: "";
		struct err ignored;
		json_t *copy = copy_ask(other, node, &ignored);

		rc = rival_check(admin, other,
				 json_object_get(copy, "checksum") ? member_number(copy, "checksum")
								   : -1,
				 node);
		json_decref(copy);
	}
	return rc;
}

/* Of a node that answers. */
static int answer_judge(struct admin *admin, const json_t *status)
{
	const char *name = admin->cli->args[0], *node = member_text(status, "name");
	struct err why = { 0 };
	json_t *here;
	int rc = 0;

	if (!member_is(status, "state", "halted"))
		return ADMIN_FAIL(
			admin, RC_STATE,
			member_is_true(status, "quorate") ? "use holdfast package start there"
							  : "halt it first: cmhaltnode",
			"%s may run %s: it %s", node, name,
			member_is_true(status, "quorate") ? "has quorum" : "is not halted");
	here = packages_left_on(node, &why);
	if (!here)
		rc = ADMIN_FAIL(admin, RC_STATE, "start its packaged, or switch it off",
				"%s may run %s: %s", node, name, why.text);
	else if (member_has(here, "here", name))
		rc = ADMIN_FAIL(admin, RC_STATE, "stop it there: holdfast package give-back --stop",
				"package %s still runs on %s", name, node);
	else
		rc = remote_rivals_check(admin, json_object_get(here, "here"), node);
	json_decref(here);
	return rc;
}

/* clusterd answers this from the files. packaged may not have noticed them yet. */
static int claim_judge(struct admin *admin, unsigned node)
{
	const char *name = admin->cli->args[0];
	json_t *answer = NULL;
	int rc = admin_ask(admin, node, "packages-by-hand", NULL, &answer);

	if (rc == 0 && (member_is_true(answer, "claimed") || member_has(answer, "names", name)))
		rc = ADMIN_FAIL(admin, RC_STATE, "agree on one node, and try again",
				"%s may run %s: somebody starts a package by hand there",
				admin->names[node], name);
	if (rc == 0)
		rc = traces_check(admin, answer, admin->names[node]);
	json_decref(answer);
	return rc;
}

static void strangers_note(json_t *names, json_t *sums)
{
	const char *name;
	json_t *sum;

	json_object_foreach (sums, name, sum) {
		if (cluster_conf_is_name(name) &&
		    !copy_text_is_known(name, json_integer_value(sum)))
			json_object_set_new(names, name, json_true());
	}
}

/* Note the leftovers and the unseen copies that a package has on the nodes `where`.
 * `marked` may be NULL; else it gets the names of other packages that have some, from a file that this node lacks. */
static int marks_ask(struct admin *admin, const char *name, nodes_t where, nodes_t answering,
		     json_t *marked)
{
	nodes_t detached = (nodes_t)keeper_detached(name, admin->self), traced = 0;
	struct keeper_report report;

	left |= (nodes_t)keeper_leftovers(name, admin->self) & where;
	unseen |= (nodes_t)keeper_doubted() & answering;
	if (keeper_read(name, &report, NULL) == 0 && !was_claimed)
		traced = node_bit(admin->self);
	FOR_EACH_NODE (n, answering) {
		json_t *answer = copy_ask(name, admin->names[n], &admin->err);

		/* This node needs no packaged. */
		if (!answer && n != admin->self)
			return admin->err.rc;
		left |= (nodes_t)member_number(answer, "nodes") & where;
		strangers_note(marked, json_object_get(answer, "marked"));
		unseen |= (nodes_t)member_number(answer, "doubted") & answering;
		detached |= (nodes_t)member_number(answer, "detached");
		if (member_is_true(answer, "traced"))
			traced |= node_bit(n);
		json_decref(answer);
	}
	unseen |= detached & where & answering & ~traced;
	return 0;
}

/* The nodes on which `other` must not be. S1: a file that cannot be read may exclude all. */
static nodes_t nodes_barred(const struct admin *admin, const char *other)
{
	const char *name = admin->cli->args[0];
	struct err ignored;

	for (int is_here = 0; is_here < 2; is_here++)
		if (strcmp(name, other) == 0 || excludes(name, other, is_here, &ignored) ||
		    excludes(other, name, is_here, &ignored))
			return is_here ? node_bit(admin->self) : admin->nodes;
	return 0;
}

static int marks_look(struct admin *admin, nodes_t answering)
{
	json_t *names = keepers_files("conf", &admin->err), *strangers = json_object();
	int rc = names ? 0 : admin->err.rc;

	for (size_t i = 0; rc == 0 && i < json_array_size(names); i++) {
		const char *name = json_string_value(json_array_get(names, i));
		const nodes_t where = nodes_barred(admin, name);

		rc = where ? marks_ask(admin, name, where, answering, strangers) : 0;
	}
	json_decref(names);
	/* S11, S12: those may use what this one uses. */
	for (void *it = json_object_iter(strangers); rc == 0 && it;
	     it = json_object_iter_next(strangers, it))
		rc = marks_ask(admin, json_object_iter_key(it), admin->nodes, answering, NULL);
	json_decref(strangers);
	return rc;
}

static int leftovers_vouch(struct admin *admin)
{
	FOR_EACH_NODE (n, left) {
		if (!by_hand_is_cleared(admin->names[n]))
			return ADMIN_FAIL(
				admin, RC_CANCELLED,
				"clear it away, and then type that node's name and \"is clear\"",
				"package %s, or one that may clash with it, may have left "
				"something on %s",
				admin->cli->args[0], admin->names[n]);
		cleared |= node_bit(n);
	}
	return 0;
}

/* S12: a node that has no trace of its detached copy, or of its halt, has rebooted, or is a clone. */
static int reboots_vouch(struct admin *admin)
{
	FOR_EACH_NODE (n, unseen) {
		admin_say(admin, "warning",
			  "Package %s, or one that may clash with it, was detached or started by "
			  "hand on %s, which is back without it.",
			  admin->cli->args[0], admin->names[n]);
		if (absent_vouch_reboot(admin, admin->names[n]))
			return admin->err.rc;
	}
	FOR_EACH_NODE (n, unclean & ~unseen) {
		admin_say(admin, "warning",
			  "%s answers, but has not left the cluster in order since it booted. Its "
			  "earlier boot may have run the package.",
			  admin->names[n]);
		if (absent_vouch_reboot(admin, admin->names[n]))
			return admin->err.rc;
	}
	return 0;
}

/* Refuse if a node that can be heard may run it. *silent are those that cannot be asked. */
static int nodes_look(struct admin *admin, nodes_t *silent)
{
	int rc = admin_look(admin);

	*silent = admin->nodes & ~node_bit(admin->self);
	if (rc)
		return rc == RC_UNREACHABLE ? others_knock(admin, *silent)
						      ?: marks_look(admin, node_bit(admin->self))
					    : rc;
	if (member_is_true(admin->status, "quorate"))
		return ADMIN_FAIL(admin, RC_STATE, "use holdfast package start",
				  "this node has quorum");
	if (absent_strangers_check(admin, admin->status))
		return admin->err.rc;
	FOR_EACH_NODE (n, admin->nodes & ~node_bit(admin->self)) {
		json_t *status = admin_status(admin, n);

		if (!status && !admin_is_silence(admin->err.rc))
			return admin->err.rc;
		rc = status ? answer_judge(admin, status) ?: claim_judge(admin, n) : 0;
		unclean |= status && !member_is_true(status, "halted_clean") ? node_bit(n) : 0;
		*silent &= status ? ~node_bit(n) : UINT16_MAX;
		json_decref(status);
		if (rc)
			return rc;
	}
	return marks_look(admin, admin->nodes & ~*silent)
		       ?: admin_nodes_check(admin, admin->nodes & ~*silent);
}

/* Under the policy freeze a command keeps its lock without quorum, and without daemons. */
static int command_check(struct admin *admin)
{
	if (!member_has(admin->status, "locks", admin->cli->args[0]) &&
	    !lockd_command_runs(admin->cli->args[0]))
		return 0;
	return ADMIN_FAIL(admin, RC_STATE,
			  "end that holdfast lock run; if none runs, restart lockd",
			  "lock %s: is still held on this node", admin->cli->args[0]);
}

/* S12: also of a package that has no lock by this node's files. Returns 0, RC_STATE, or RC_BUSY: only the operator can tell. */
static int identity_check(struct admin *admin)
{
	if (trusts_ids)
		return 0;
	return package_guards(&own, &applied.conf) ? by_hand_disks_check(own.name, &admin->err)
						   : by_hand_unguarded_check(own.name, &admin->err);
}

static int claimed_start(struct admin *admin, nodes_t silent, const char *text,
			 const struct keeper_order *order)
{
	const nodes_t vouched = unseen | unclean;
	const int identity = identity_check(admin);
	nodes_t silent_now;

	/* A human may take long, so all is looked at again. */
	if (identity && !(identity == RC_BUSY && are_disks_vouched))
		return identity;
	if (nodes_look(admin, &silent_now) || local_rivals_check(admin) || command_check(admin) ||
	    disks_check(admin, &own) || aliases_check(admin))
		return admin->err.rc;
	if (silent_now & ~silent)
		return ADMIN_FAIL(admin, RC_STATE, "try again", "%s has fallen silent meanwhile",
				  ADMIN_NAMES(admin, silent_now & ~silent));
	if (unseen & ~vouched)
		return ADMIN_FAIL(admin, RC_STATE, "try again",
				  "%s is back without a detached copy meanwhile",
				  ADMIN_NAMES(admin, unseen & ~vouched));
	if (unclean & ~vouched & ~silent)
		return ADMIN_FAIL(admin, RC_STATE, "try again", "%s has rebooted meanwhile",
				  ADMIN_NAMES(admin, unclean & ~vouched & ~silent));
	/* One of them may have booted during the drain, and show only on the lock disk. */
	FOR_EACH_NODE (n, silent_now)
		if (absent_silence_check(admin, n))
			return admin->err.rc;
	if (left & ~cleared)
		return ADMIN_FAIL(admin, RC_STATE, "try again", "a stop has failed on %s meanwhile",
				  ADMIN_NAMES(admin, left & ~cleared));
	if (!copy_text_is_known(own.name, copy_text_sum(own.name, text, &applied.conf)))
		return ADMIN_FAIL(admin, RC_STATE, "try again",
				  "the files of package %s have changed meanwhile", own.name);
	return by_hand_start(admin, text, &applied.conf, order);
}

/* The record may wait for a slow disk. So it comes before the claim and the last look. */
static int recorded_start(struct admin *admin, nodes_t silent, nodes_t vouched, const char *text,
			  const struct keeper_order *order)
{
	char more[4 * ADMIN_NAMES_BYTES];
	int claim, rc;

	snprintf(more, sizeof more, "; fenced: %s; vouched for: %s%s%s%s",
		 ADMIN_NAMES(admin, silent & ~vouched), ADMIN_NAMES(admin, vouched),
		 cleared ? "; leftovers cleared away on: " : "",
		 cleared ? ADMIN_NAMES(admin, cleared) : "",
		 trusts_ids || are_disks_vouched ? "; vouched for its disks" : "");
	by_hand_record(admin, "starts", more);
	claim = keepers_claim(&admin->err);
	rc = claim < 0 ? claim : claimed_start(admin, silent, text, order);
	if (claim >= 0)
		close(claim);
	if (rc) {
		snprintf(more, sizeof more, ": %.400s", admin->err.text);
		by_hand_record(admin, "gives up starting", more);
	}
	return rc;
}

static int glass_break(struct admin *admin)
{
	struct keeper_order order = { .wanted = COPY_RUNNING,
				      .proven = PROVEN_ALL,
				      .stop_by = MONO_NEVER,
				      .is_by_hand = 1,
				      .trusts_ids = trusts_ids };
	const char *name = admin->cli->args[0];
	struct keeper_report report;
	char text[PACKAGE_TEXT_MAX];
	nodes_t silent, vouched;
	int identity;

	was_claimed = keepers_claims() >= 0;
	/* S12: on a copy, no proof would be asked for the original. */
	if (by_hand_begin(admin, &applied) || cluster_file_check_machine(&admin->err) ||
	    text_load(admin, name, text, &order) || nodes_look(admin, &silent) ||
	    local_rivals_check(admin))
		return admin->err.rc;
	if (keeper_read(name, &report, NULL) == 0 && report.state != COPY_HALTED)
		return ADMIN_FAIL(admin, RC_STATE, "see holdfast package give-back",
				  "package %s is %s on this node", name,
				  copy_state_word(report.state));
	if (command_check(admin))
		return admin->err.rc;
	identity = identity_check(admin);
	if (identity && identity != RC_BUSY)
		return identity;
	if (identity)
		admin_say(admin, "warning", "%s.", admin->err.text);
	admin_say(admin, "warning", "Package %s will run here without lease, watchdog or failover.",
		  name);
	admin_say(admin, "warning",
		  "If other nodes form a cluster without this one, they start it too. Two writers "
		  "destroy data.");
	admin_say(admin, "warning",
		  "Its file is the last that this node has seen. The cluster may have had a newer "
		  "one. If that names other disks, stop here: it would run on old data.");
	if (!package_may_run_on(&own, applied.conf.nodes[admin->self].name))
		admin_say(admin, "warning",
			  "This is not one of its nodes. Its names for disks and programs may mean "
			  "something else here.");
	if (applied.conf.nodes[admin->self].has_power)
		admin_say(admin, "warning",
			  "A node that has seen this one fail cuts this one's power when it comes "
			  "back. Before you start such a node, run give-back --stop here.");
	if (left)
		admin_say(admin, "warning",
			  "A stop has failed, and may have left something on %s. Go and look. Your "
			  "word is recorded.",
			  ADMIN_NAMES(admin, left));
	if (cm_given.is_preview) {
		admin_say(admin, "preview", "Would start it%s%s.",
			  silent ? ", after proof that nothing runs on " : "",
			  silent ? ADMIN_NAMES(admin, silent) : "");
		return 0;
	}
	order.epoch = (uint64_t)member_number(admin->status, "epoch");
	if (admin_consent(admin, "Take this risk?") || leftovers_vouch(admin) ||
	    reboots_vouch(admin) || (identity && by_hand_disks_vouch(name, &admin->err)) ||
	    absent_prove(admin, silent, &vouched))
		return admin->err.rc;
	are_disks_vouched = identity != 0;
	/* Always: the last writer may be an earlier boot of this node. */
	if (absent_drain(admin, &applied.conf, admin->nodes & ~silent) ||
	    recorded_start(admin, silent, vouched | unseen | unclean, text, &order) ||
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
