/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * by_hand_check.c - the checks before a start by hand; see by_hand_check.h.
 *
 * All nodes are asked, whatever the package's list of nodes says: this node's file may be old.
 */
#include "cli/package/by_hand_check.h"

#include <errno.h>

#include "cli/cluster/absent.h"
#include "cluster/client/keepers_io.h"
#include "failover/client/copy_text_io.h"
#include "failover/client/device_name_io.h"
#include "failover/package_names_wire.h"
#include "host/file.h"
#include "host/trust.h"
#include "lockd/client/commands_io.h"

#define STOP_THERE "stop it there: holdfast package give-back --stop"

struct check {
	struct admin *admin;
	const struct package *own; /* the package to start */
	const struct cluster_conf *conf;
	struct by_hand_risks *risks;
};

struct saved_file {
	struct package package;
	char text[PACKAGE_TEXT_MAX];
};

int by_hand_file_load(const char *name, char text[PACKAGE_TEXT_MAX], struct package *package,
		      struct err *err)
{
	char path[PATH_MAX];

	if (file_read(cluster_file_package_path(path, name, "conf"), text, PACKAGE_TEXT_MAX) < 0)
		return err_set(err, RC_CONFIG, "this node knows no such package", "%s: %s", path,
			       strerror(errno));
	if (trust_check(path, TRUST_FILE, err))
		return err->rc;
	return package_read(package, path, text, strlen(text), err);
}

/* Valid until the next call; nullptr with *err. */
static const struct package *other_load(const char *name, struct err *err)
{
	static struct saved_file file;

	return by_hand_file_load(name, file.text, &file.package, err) ? nullptr : &file.package;
}

/* ---- the package's own needs ---- */

/* S5: a package may use the guarded disks of a dependency, and only that package's start takes
 * them. `seen` has the dependencies that were followed already. */
static int dependencies_check(const struct check *check, const struct package *package,
			      json_t *seen)
{
	struct admin *admin = check->admin;
	struct saved_file *file = malloc(sizeof *file);
	int rc = 0;

	if (!file)
		return ADMIN_FAIL(admin, RC_INTERNAL, nullptr, "out of memory");
	for (unsigned d = 0; rc == 0 && d < package->dependencies_count; d++) {
		const char *name = package->dependencies[d].package;
		struct keeper_report report;

		if (!package_runs_with(package, name) || json_object_get(seen, name))
			continue;
		json_object_set_new(seen, name, json_true());
		if (by_hand_file_load(name, file->text, &file->package, &admin->err))
			rc = admin->err.rc;
		else if (package_guards(&file->package, check->conf) &&
			 (keeper_read(name, &report, nullptr) ||
			  (report.state != COPY_RUNNING && report.state != COPY_DETACHED)))
			rc = ADMIN_FAIL(admin, RC_STATE, "start that package by hand first",
					"package %s needs %s here, which has guarded disks",
					check->own->name, name);
		else
			rc = dependencies_check(check, &file->package, seen);
	}
	free(file);
	return rc;
}

/* S12: no other package has one of its disks under another name. `names` are all packages. */
static int aliases_check(const struct check *check, const json_t *names)
{
	struct admin *admin = check->admin;

	for (size_t i = 0; i < json_array_size(names); i++) {
		struct err ignored;
		/* An unreadable file starts nothing, and rival_check() refuses if it runs. */
		const struct package *other = other_load(
			json_string_value(json_array_get(names, i)), &ignored);

		if (other && package_may_run_on(other, admin->names[admin->self]) &&
		    device_names_check(check->own, other, check->conf, nullptr, &admin->err))
			return admin->err.rc;
	}
	return 0;
}

/* ---- what runs ---- */

static bool are_exclusive(const struct package *one, const struct package *other, bool on_same_node)
{
	const int least = on_same_node ? EXCLUDES_BESIDE : EXCLUDES_EVERYWHERE;

	return (int)package_excludes(one, other->name) >= least ||
	       (int)package_excludes(other, one->name) >= least;
}

/* Package `name` runs on node n, from a file with that checksum. S5: files from different times may
 * give one disk to both packages. */
static int rival_check(const struct check *check, const char *name, json_int_t sum, unsigned n)
{
	struct admin *admin = check->admin;
	const char *node = admin->names[n];
	struct err why;
	const struct package *rival = copy_text_is_known(name, sum) ? other_load(name, &why)
								    : nullptr;

	if (strcmp(name, check->own->name) == 0)
		return ADMIN_FAIL(admin, RC_STATE, STOP_THERE, "package %s still runs on %s", name,
				  node);
	if (!rival)
		return ADMIN_FAIL(admin, RC_STATE,
				  "start the cluster, break the glass on that node, or " STOP_THERE,
				  "package %s still runs on %s, with a file or guarded disks that "
				  "this node does not have",
				  name, node);
	if (are_exclusive(check->own, rival, n == admin->self))
		return ADMIN_FAIL(admin, RC_STATE, STOP_THERE,
				  "package %s still runs on %s, and excludes %s", name, node,
				  check->own->name);
	/* A node saves its files one by one. */
	if (packages_pair_check(check->own, rival, &why))
		return ADMIN_FAIL(admin, RC_STATE, STOP_THERE,
				  "package %s still runs on %s, and %s", name, node, why.text);
	return 0;
}

/* What the packaged of a node knows about a package; nullptr with admin->err. */
static json_t *marks_ask(struct admin *admin, const char *name, unsigned n)
{
	return packages_pages("package-leftovers",
			      json_pack("{s:s, s:s}", "name", name, "on", admin->names[n]), "",
			      &admin->err);
}

/* The checksum of the file that a node has for a package; -1: unknown. */
static json_int_t file_sum(struct admin *admin, const char *name, unsigned n)
{
	json_auto_t *marks = n == admin->self ? nullptr : marks_ask(admin, name, n);

	if (n == admin->self)
		return copy_text_sum_here(name);
	return json_object_get(marks, "checksum") ? member_number(marks, "checksum") : -1;
}

/* `answer` is that of node n to "packages-by-hand". */
static int instances_check(const struct check *check, const json_t *answer, unsigned n)
{
	struct admin *admin = check->admin;
	json_t *sums = json_object_get(answer, "checksums"), *item;
	const char *name;
	size_t i;

	json_array_foreach (json_object_get(answer, "here"), i, item) {
		name = json_string_value(item) ?: "";
		if (rival_check(check, name,
				json_object_get(sums, name) ? member_number(sums, name)
							    : file_sum(admin, name, n),
				n))
			return admin->err.rc;
	}
	/* These have crashed, or have not stopped cleanly. */
	json_object_foreach (sums, name, item) {
		if (strcmp(name, check->own->name) != 0 &&
		    !copy_text_is_known(name, json_integer_value(item)))
			return ADMIN_FAIL(
				admin, RC_STATE,
				"confirm its end there: holdfast package give-back --stop",
				"package %.64s was started by hand on %s, from a file that "
				"this node does not have",
				name, admin->names[n]);
	}
	return 0;
}

/* This node needs no daemon. */
static int own_node_check(const struct check *check)
{
	struct admin *admin = check->admin;
	json_auto_t *answer = keepers_by_hand(&admin->err);
	json_auto_t *records = keepers_records(&admin->err);

	if (!answer || !records)
		return admin->err.rc;
	json_object_update_missing(json_object_get(answer, "checksums"), records);
	if (instances_check(check, answer, admin->self))
		return admin->err.rc;
	/* Under the policy freeze a command keeps its lock without quorum, and without daemons. */
	if (member_has(admin->status, "locks", check->own->name) ||
	    lockd_command_runs(check->own->name))
		return ADMIN_FAIL(admin, RC_STATE,
				  "end that holdfast lock run; if none runs, restart lockd",
				  "lock %s: is still held on this node", check->own->name);
	return 0;
}

static int other_node_check(const struct check *check, unsigned n)
{
	struct admin *admin = check->admin;
	const char *name = check->own->name, *node = admin->names[n];
	json_auto_t *status = admin_status(admin, n);
	json_auto_t *answer = nullptr;

	if (!status) {
		check->risks->silent |= node_bit(n);
		return admin_is_silence(admin->err.rc) ? 0 : admin->err.rc;
	}
	if (member_is_true(status, "quorate"))
		return ADMIN_FAIL(admin, RC_STATE, "use holdfast package start there",
				  "%s may run %s: it has quorum", node, name);
	if (!member_is(status, "state", "halted"))
		return ADMIN_FAIL(admin, RC_STATE, "halt it first: cmhaltnode",
				  "%s may run %s: it is not halted", node, name);
	if (!member_is_true(status, "halted_clean"))
		check->risks->unclean |= node_bit(n);
	if (admin_ask(admin, n, "packages-by-hand", nullptr, &answer))
		return admin->err.rc;
	if (member_is_true(answer, "claimed"))
		return ADMIN_FAIL(admin, RC_STATE, "agree on one node, and try again",
				  "%s may run %s: somebody starts a package by hand there", node,
				  name);
	return instances_check(check, answer, n);
}

/* Without its own clusterd this node can only probe the others' ports. It makes up the status that
 * fencing needs. */
static int others_knock(const struct check *check)
{
	struct admin *admin = check->admin;

	check->risks->silent = admin->nodes & ~node_bit(admin->self);
	json_decref(admin->status);
	admin->status = json_pack("{s:[], s:i}", "nodes", "port", (int)check->conf->port);
	FOR_EACH_NODE (n, check->risks->silent) {
		const struct cluster_node *node = &check->conf->nodes[n];
		json_t *addresses = json_array();

		for (unsigned c = 0; c < check->conf->heartbeats_count; c++)
			json_array_append_new(addresses, json_string(node->heartbeats[c].ip));
		json_array_append_new(json_object_get(admin->status, "nodes"),
				      json_pack("{s:i, s:b, s:o}", "node", (int)n, "has_power",
						node->has_power, "addresses", addresses));
	}
	return absent_knock(admin, check->risks->silent);
}

static int other_nodes_check(const struct check *check)
{
	struct admin *admin = check->admin;
	const int rc = admin_look(admin);

	if (rc)
		return rc == RC_UNREACHABLE ? others_knock(check) : rc;
	if (member_is_true(admin->status, "quorate"))
		return ADMIN_FAIL(admin, RC_STATE, "use holdfast package start",
				  "this node has quorum");
	if (absent_strangers_check(admin, admin->status))
		return admin->err.rc;
	FOR_EACH_NODE (n, admin->nodes & ~node_bit(admin->self))
		if (other_node_check(check, n))
			return admin->err.rc;
	return admin_nodes_check(admin, admin->nodes & ~check->risks->silent);
}

/* ---- what the nodes' last logs knew ---- */

/* Note the unclean stops and the lost detached instances that a package has on the nodes `where`.
 * `unknown` gets the other packages with such marks whose file this node lacks. */
static int marks_note(const struct check *check, const char *name, nodes_t where, json_t *unknown)
{
	struct admin *admin = check->admin;
	struct by_hand_risks *risks = check->risks;
	const nodes_t answering = admin->nodes & ~risks->silent;
	nodes_t detached = (nodes_t)keeper_detached(name, admin->self), traced = 0;
	nodes_t doubted = (nodes_t)keeper_doubted();

	risks->left |= (nodes_t)keeper_leftovers(name, admin->self) & where;
	if (!keepers_lack(name))
		traced = node_bit(admin->self);
	FOR_EACH_NODE (n, answering) {
		json_auto_t *marks = marks_ask(admin, name, n);
		const char *other;
		json_t *sum;

		if (!marks && n != admin->self)
			return ADMIN_FAIL(admin, RC_STATE, "start its packaged, or switch it off",
					  "%s may run %s: its packaged does not answer",
					  admin->names[n], check->own->name);
		risks->left |= (nodes_t)member_number(marks, "nodes") & where;
		doubted |= (nodes_t)member_number(marks, "doubted");
		detached |= (nodes_t)member_number(marks, "detached");
		if (member_is_true(marks, "traced"))
			traced |= node_bit(n);
		json_object_foreach (json_object_get(marks, "marked"), other, sum) {
			if (cluster_conf_is_name(other) &&
			    !copy_text_is_known(other, json_integer_value(sum)))
				json_object_set_new(unknown, other, json_true());
		}
	}
	risks->unseen |= (doubted | (detached & where & ~traced)) & answering;
	return 0;
}

/* The nodes on which package `name` must not be. S1: a file that cannot be read may exclude all. */
static nodes_t nodes_barred(const struct check *check, const char *name)
{
	struct err ignored;
	const struct package *other = other_load(name, &ignored);

	if (!other || strcmp(name, check->own->name) == 0 ||
	    are_exclusive(check->own, other, false))
		return check->admin->nodes;
	return are_exclusive(check->own, other, true) ? node_bit(check->admin->self) : 0;
}

static int marks_check(const struct check *check, const json_t *names)
{
	json_auto_t *unknown = json_object();
	const char *name;
	json_t *item;
	size_t i;

	json_array_foreach (names, i, item) {
		const nodes_t where = nodes_barred(check, json_string_value(item));

		if (where && marks_note(check, json_string_value(item), where, unknown))
			return check->admin->err.rc;
	}
	json_object_foreach (unknown, name, item) {
		if (marks_note(check, name, check->admin->nodes, nullptr))
			return check->admin->err.rc;
	}
	return 0;
}

int by_hand_check(struct admin *admin, const struct by_hand_plan *start,
		  struct by_hand_risks *risks)
{
	const struct check check = { admin, &start->package, &start->applied.conf, risks };
	json_auto_t *names = keepers_files("conf", &admin->err);
	json_auto_t *seen = json_object();

	*risks = (struct by_hand_risks){};
	if (!names || dependencies_check(&check, check.own, seen) || aliases_check(&check, names) ||
	    other_nodes_check(&check) || own_node_check(&check) || marks_check(&check, names))
		return admin->err.rc;
	return 0;
}
