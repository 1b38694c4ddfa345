/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * survey_lockd.c - lockd, its lock disks, the data disks that it guards, and the locks; see survey.h.
 */
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cli/common/date.h"
#include "cli/common/members.h"
#include "cli/lock/health.h"
#include "cli/lock/named.h"
#include "cli/package/packages.h"
#include "cli/status/survey.h"
#include "host/cluster_file.h"
#include "host/json.h"
#include "lockd/daemon/lockd_options.h"

enum { ANSWER_MS = 3000, RECORD_MS = 1000, TEXT_BYTES = 512 };

#define DAMAGE_NEXT "see DAMAGE in man 8 holdfast-disk"
#define NO_LOCKS "this node can neither hold a lock nor take one over"

static int cluster_has_disks(const json_t *status)
{
	const json_t *arbiter;
	size_t i;

	json_array_foreach (json_object_get(status, "arbiters"), i, arbiter) {
		if (member_is(arbiter, "kind", "disk"))
			return 1;
	}
	return member_number(status, "guards") > 0;
}

/* Should lockd run here? Without a cluster it should if its socket is named, or if it has run before. */
static int lockd_is_expected(const struct survey *survey)
{
	const char *socket = getenv("HOLDFAST_LOCKD_SOCKET");
	glob_t found;

	if (survey->cluster)
		return cluster_has_disks(survey->cluster);
	if (socket && socket[0])
		return strcmp(socket, "none") != 0;
	if (glob(LOCKD_STATE_DIR "/lockd-*.incarnation", 0, NULL, &found) != 0)
		return access(LOCKD_SOCKET_PATH, F_OK) == 0;
	globfree(&found);
	return 1;
}

/* Then lockd has no options any more. */
static int cluster_was_deleted(void)
{
	char path[PATH_MAX];

	return access(cluster_file_path(path, CLUSTER_FILE_LOCK), F_OK) == 0 &&
	       access(cluster_file_path(path, CLUSTER_FILE_APPLIED), F_OK) != 0;
}

static void silence_explain(struct survey *survey, const struct err *err)
{
	if (err->rc != RC_UNREACHABLE) {
		survey_part(survey, "lockd", "", "unknown", "it could not be asked");
		survey_find(survey, err->rc == RC_PRIVILEGE ? SURVEY_UNKNOWN : SURVEY_UNPROTECTED,
			    "nothing is known about disks, locks and other nodes",
			    err->rc == RC_PRIVILEGE ? "sudo holdfast status"
						    : "journalctl -u lockd",
			    "cannot query %s", err->text);
	} else if (lockd_is_expected(survey)) {
		survey_part(survey, "lockd", "", "stopped", "it does not run");
		survey_find(survey, SURVEY_UNPROTECTED, NO_LOCKS,
			    cluster_was_deleted() ? "holdfast cluster create; or give lockd its "
						    "options in /etc/default/lockd, and start it"
						  : "systemctl start lockd; if it is active, it "
						    "waits for a lock disk: journalctl -u lockd",
			    "cannot query %s", err->text);
	} else {
		survey_part(survey, "lockd", "", "not used", "it is not set up here");
	}
}

static void daemon_look(struct survey *survey)
{
	const json_t *status = survey->lockd;
	const char *state = member_is_true(status, "stopping") ? "stopping"
							       : member_text(status, "state");

	if (!health_has_majority(status))
		state = "cut off";
	survey_part(survey, "lockd", "", state, "cluster \"%s\"", member_text(status, "cluster"));
	/* Without a majority the disks are the cause, and have their own findings. */
	if (health_has_majority(status) && strcmp(state, "active") != 0)
		survey_find(survey, SURVEY_UNPROTECTED, NO_LOCKS,
			    "holdfast status --watch; if it stays so: journalctl -u lockd",
			    "lockd is not active (%s)", state);
	if (json_is_null(json_object_get(status, "key")))
		survey_find(survey, SURVEY_ADVICE,
			    "whoever can write a lock disk can act as a node", "man holdfast-key",
			    "the cluster has no key");
}

/* What is wrong with the records on a disk that works; NULL: nothing. */
static const char *disk_damage(const struct survey *survey, const json_t *disk)
{
	const json_t *damaged = json_object_get(json_object_get(survey->lockd, "arbiter"),
						"damaged");

	if (!member_is(disk, "state", "good"))
		return NULL;
	if (member_is_true(disk, "forged"))
		return "somebody without the cluster's key has written records";
	if (json_is_true(json_array_get(damaged, (size_t)member_number(disk, "disk") - 1)))
		return "a block of the cluster lock is damaged";
	return NULL;
}

/* create and apply refuse such a lock disk, but a cluster may have it already. */
static void unsafe_disk_report(struct survey *survey, const char *url, const json_t *unsafe)
{
	char next[TEXT_BYTES];

	snprintf(next, sizeof next, "%s: %s",
		 survey->is_clustered ? "cmgetconf, change CLUSTER_LOCK_LUN, cmapplyconf"
				      : "change --disk of lockd",
		 member_text(unsafe, "next"));
	survey_find(survey, SURVEY_UNPROTECTED, "two nodes could both win a lock", next,
		    "%s is not safe as a lock disk: %s", url, member_text(unsafe, "text"));
}

static void disk_look(struct survey *survey, const json_t *disk)
{
	const char *url = member_text(disk, "url"), *state = member_text(disk, "state");
	const char *damage = disk_damage(survey, disk);
	int has_majority = health_has_majority(survey->lockd);
	char name[24] = "", next[TEXT_BYTES] = "bring the disk back; lockd keeps trying to open it";

	if (url[0]) {
		snprintf(name, sizeof name, "%lld", member_number(disk, "disk"));
		snprintf(next, sizeof next, "holdfast disk doctor %s", url);
	}
	survey_part(survey, "disk", name, damage ? "damaged" : state, "%s",
		    url[0] ? url : member_text(disk, "why"));
	if (damage)
		survey_find(survey, SURVEY_DEGRADED,
			    "lockd ignores such records, but they can delay a takeover",
			    DAMAGE_NEXT, "it has bad records: %s", damage);
	if (json_object_get(disk, "unsafe"))
		unsafe_disk_report(survey, url, json_object_get(disk, "unsafe"));
	if (strcmp(state, "good") == 0)
		return;
	/* S8: under clusterd, locks rest on the lease of the view. */
	if (survey->is_clustered) {
		survey_find(survey, SURVEY_DEGRADED,
			    has_majority ? "locks depend on the other disks"
					 : "running packages and commands continue, but this node "
					   "cannot take a lock",
			    next, "it does not work on this node (%s)",
			    url[0] ? state : member_text(disk, "why"));
		return;
	}
	survey_find(survey, has_majority ? SURVEY_DEGRADED : SURVEY_UNPROTECTED,
		    has_majority ? "locks still work, but may not survive the loss of one more disk"
		    : member_is(json_object_get(survey->lockd, "lease"), "expiry", "node")
			    ? "too few disks are left: this machine is reset when its lease ends"
			    : "too few disks are left: " NO_LOCKS,
		    next, "it has failed: %s",
		    !url[0]			  ? member_text(disk, "why")
		    : strcmp(state, "hangs") == 0 ? "requests get no answer"
		    : strcmp(state, "lost") == 0  ? "the connection is lost"
						  : "requests fail");
}

/* Returns 1 if the disk can enforce its lock. */
static int guard_disk_look(struct survey *survey, const json_t *guard, const json_t *disk)
{
	const char *url = member_text(disk, "disk"), *problem = member_text(disk, "problem");
	json_int_t paths = member_number(disk, "paths"), good = member_number(disk, "paths_ok");
	const json_t *reserves = json_object_get(disk, "reserves");
	char text[TEXT_BYTES], next[TEXT_BYTES];

	health_guard_disk_text(disk, text, sizeof text);
	snprintf(next, sizeof next, "holdfast pr %s %s%s",
		 json_is_true(reserves) ? "keys" : "capabilities", url,
		 json_is_false(reserves) && survey->cluster
			 ? "; to do without, remove its GUARDED_DISK line"
			 : "");
	survey_part(survey, "guard", member_text(guard, "lock"), member_text(guard, "state"),
		    "%s: %s", url, text);
	if (member_is(guard, "state", "ejected"))
		return json_is_true(reserves);
	if (member_number(disk, "drain_ms"))
		survey_find(
			survey, SURVEY_ADVICE, "a takeover or a move takes that much longer",
			"if no write can last that long, set IO_DRAIN_TIME, or --drain of lockd",
			"%s can neither abort writes nor be reset, so a takeover waits %lld s for "
			"pending writes",
			url, member_number(disk, "drain_ms") / 1000);
	if (member_is_true(disk, "leaky"))
		survey_find(survey, SURVEY_DEGRADED,
			    "a takeover needs a fence device or a watchdog",
			    "stop its users, turn thin_provisioning off in tgtd, and restart each "
			    "lockd",
			    "%s lets an ejected node discard data", url);
	else if (json_is_false(reserves))
		survey_find(survey, SURVEY_DEGRADED,
			    "the disk cannot lock out a failed node, so a takeover needs a fence "
			    "device or a watchdog",
			    next, "%s cannot reserve (no SCSI-3 persistent reservations)", url);
	else if (good == 0)
		survey_find(survey, SURVEY_UNPROTECTED,
			    "this node can neither use the data nor eject another node from it",
			    next, "no path to %s works%s%s", url, problem[0] ? ": " : "", problem);
	else if (good < paths)
		survey_find(survey, SURVEY_DEGRADED, "the data depends on the remaining paths",
			    "multipath -ll", "only %lld of %lld paths to %s work", good, paths,
			    url);
	else if (problem[0] || !reserves)
		survey_find(survey, SURVEY_DEGRADED, "this node may be unable to take the lock",
			    next, "a data disk is not ready: %s",
			    problem[0] ? problem : "it was not examined yet");
	return json_is_true(reserves) && good > 0;
}

static void guard_look(struct survey *survey, const json_t *guard)
{
	const json_t *disk;
	size_t i;

	json_array_foreach (json_object_get(guard, "disks"), i, disk) {
		if (!guard_disk_look(survey, guard, disk))
			survey->is_guarded = 0;
	}
	if (json_array_size(json_object_get(guard, "disks")) == 0) {
		survey->is_guarded = 0;
		survey_part(survey, "guard", member_text(guard, "lock"),
			    member_text(guard, "state"), "lockd runs without its --guard");
	}
	if (member_is(guard, "state", "abandoned"))
		survey_find(survey, SURVEY_DEGRADED,
			    "this node may have been ejected, so it cannot take this lock",
			    "start lockd with its former --guard and --node, or reboot",
			    "this node has not released the data disks");
	if (member_is(guard, "state", "ejected"))
		survey_find(survey, SURVEY_DEGRADED,
			    "it may have stale data in memory, so it cannot take this lock until "
			    "it has rebooted",
			    "systemctl reboot", "this node was ejected from the data disks");
}

/* packaged takes the lock of a package. A `lock run` would compete with it. Returns NULL for any other lock. */
static const char *package_next(const struct survey *survey, const json_t *lock,
				char next[TEXT_BYTES])
{
	const char *name = member_text(lock, "name");

	if (!member_is(lock, "command", "(package)") &&
	    !member_is_true(member_named(survey->packages, "packages", name), "locked"))
		return NULL;
	snprintf(next, TEXT_BYTES, "holdfast package why %s", name);
	return next;
}

/* The holder is neither this node nor alive. */
static void absence_look(struct survey *survey, const json_t *lock, const char *node)
{
	const char *absence = named_absence_text(lock);
	const char *next = "holdfast lock run NAMES -- COMMAND";
	char text[TEXT_BYTES];

	if (package_next(survey, lock, text))
		next = text;
	else if (member_is_true(lock, "barred"))
		next = "on a node that can have the data disks: holdfast lock run NAMES -- COMMAND";
	else if (member_number(lock, "waiters") > 0)
		next = "holdfast lock show NAMES";
	if (member_is(lock, "fate", "unprovable"))
		survey_find(survey, SURVEY_UNPROTECTED,
			    "this node does not take the lock over until you break it",
			    "holdfast lock break NAMES",
			    "its holder %s %s, and nothing proves that it has stopped", node,
			    absence);
	else if (member_is_true(lock, "by_ejection"))
		survey_find(survey, SURVEY_DEGRADED,
			    "a node that waits for the lock ejects the holder, and takes over",
			    next, "its holder %s %s", node, absence);
	else if (member_is(lock, "fate", "pending"))
		survey_find(survey, SURVEY_DEGRADED,
			    "another node can take the lock when the holder has been fenced", next,
			    "its holder %s %s", node, absence);
	else
		survey_find(survey, SURVEY_DEGRADED,
			    "its command has not been started anywhere else", next,
			    "its holder %s %s, and no node has taken over", node,
			    member_is_true(lock, "restarted") ? absence : "is gone");
}

/* A standby reads the keys of the data disks once a second. The time is of the holder's wall clock: if that
 * differs from ours, the alarm is only raised too early. */
static int is_just_taken(const json_t *lock)
{
	enum { KEYS_READ_S = 3 };

	return llabs(time(NULL) - member_number(lock, "since_s")) <= KEYS_READ_S;
}

/* Do reservations enforce the lock against its holder? */
static void enforcement_look(struct survey *survey, const json_t *lock, const char *node)
{
	const char *effect = "this node cannot take the lock over by ejection";
	const int has_disks = member_is_true(lock, "guarded");
	const int lacks_key = has_disks && member_is(lock, "fate", "alive") &&
			      !member_is_true(lock, "by_ejection") &&
			      !member_is_true(lock, "barred");

	if (!member_is_true(lock, member_is(lock, "fate", "ours") ? "guarded" : "by_ejection"))
		survey->is_guarded = 0;
	if (member_is_true(lock, "guards_differ"))
		survey_find(survey, SURVEY_DEGRADED, effect,
			    survey->cluster ? "let GUARDED_DISK lead to the same disks on all nodes"
					    : "give every lockd the same --guard",
			    "its holder %s guards %s", node,
			    has_disks ? "other data disks than this node, or they have lost its key"
				      : "no data disks that reserve");
	else if (lacks_key && is_just_taken(lock))
		survey_find(survey, SURVEY_ADVICE,
			    "it is not known yet whether the disks enforce it",
			    "holdfast status --watch",
			    "its holder %s is new, and its key has not been read yet", node);
	else if (lacks_key && !member_is_true(lock, "keyless"))
		survey_find(survey, SURVEY_DEGRADED, effect,
			    "if it stays so while that node runs, check that --guard names no copy "
			    "of the disks",
			    "the data disks show no key of its holder %s", node);
}

static void lock_look(struct survey *survey, const json_t *lock)
{
	const int is_ours = member_is(lock, "fate", "ours");
	const char *waiter = is_ours ? "" : "; no command waits for it on this node";
	char node[NAMED_TEXT_BYTES], since[32];

	if (member_number(lock, "waiters") > 0)
		waiter = "; this node waits";
	named_node_text(lock, node, sizeof node);
	date_time(member_number(lock, "since_s"), since, sizeof since);
	survey_part(survey, "lock", member_text(lock, "name"), "held", "by %s since %s: %s%s", node,
		    since, member_text(lock, "command"), waiter);
	object_put_boolean(survey->out, survey->holders, member_text(lock, "node_name"), 1);
	if (!is_ours && !member_is(lock, "fate", "alive"))
		absence_look(survey, lock, node);
	enforcement_look(survey, lock, node);
}

static void given_up_look(struct survey *survey, const json_t *lock)
{
	const json_t *package = member_named(survey->packages, "packages",
					     member_text(lock, "name"));
	char text[TEXT_BYTES];
	const char *next = package_next(survey, lock, text) ?: "holdfast lock run NAMES -- COMMAND";

	survey_part(survey, "lock", member_text(lock, "name"), "released", "by %s",
		    member_text(lock, "node_name"));
	/* A package may have the disks by hand. To break its lock is then no cure. */
	survey_find(survey, SURVEY_DEGRADED, "the previous holder may still write",
		    member_is_true(lock, "by_ejection") ||
				    package_has_copy(package, NULL, "detached")
			    ? next
			    : "holdfast lock break NAMES",
		    "a takeover of this lock was interrupted");
}

static void keyless_look(struct survey *survey, const json_t *lock)
{
	const int is_held = member_is(lock, "state", "held");

	if (!is_held)
		survey_part(survey, "lock", member_text(lock, "name"), member_text(lock, "state"),
			    "by %s", member_text(lock, "node_name"));
	survey_find(survey, SURVEY_DEGRADED, "this node cannot take the lock",
		    is_held ? "let GUARDED_DISK lead to the same disks on all nodes"
			    : "if GUARDED_DISK leads to the right disks on every node: holdfast "
			      "lock break NAMES",
		    "a data disk lacks its key: the disk is a clone with the same identifier, or "
		    "the storage has lost its reservation keys");
}

/* lockd knows its own commands also when the lock disks cannot be read. */
static void own_locks_look(struct survey *survey)
{
	const json_t *name;
	size_t i;

	json_array_foreach (json_object_get(survey->lockd, "held_here"), i, name) {
		if (json_is_string(name) && !survey_row(survey, "lock", json_string_value(name)))
			survey_part(survey, "lock", json_string_value(name), "held",
				    "by this node, while its lease lasts");
	}
}

static void locks_look(struct survey *survey)
{
	json_t *locks = json_array(), *lock;
	const json_t *stuck = json_object_get(survey->lockd, "stuck");
	struct err err = { 0 };
	long long unread = 0;
	size_t i;

	if (named_read(ANSWER_MS, locks, &unread, &err) || unread) {
		survey_part(survey, "lock", "", "unknown", "not all could be read");
		survey_find(survey, SURVEY_DEGRADED, "their holders are not known",
			    "holdfast lock list", "some locks could not be read%s%s",
			    err.rc ? ": " : "", err.text);
	}
	json_array_foreach (locks, i, lock) {
		const char *why = member_text(stuck, member_text(lock, "name"));

		if (member_is_true(lock, "given_up"))
			given_up_look(survey, lock);
		if (member_is_true(lock, "keyless") && !is_just_taken(lock))
			keyless_look(survey, lock);
		if (!member_is(lock, "state", "held"))
			continue;
		lock_look(survey, lock);
		if (why[0])
			survey_find(survey, SURVEY_DEGRADED,
				    "no node can take the lock until it is freed",
				    "journalctl -u lockd", "its command has exited, but %s", why);
	}
	json_decref(locks);
}

/* lockd reads the cluster lock only when asked. Its status then tells on which disks it is damaged. */
static void cluster_lock_look(struct survey *survey)
{
	struct err err = { 0 };
	json_t *answer = NULL;

	if (rpc_client_ask(&lockd_daemon, "record", json_pack("{s:i}", "timeout_ms", RECORD_MS),
			   ANSWER_MS, &answer, &err))
		return;
	if (member_is(answer, "cause", rc_word(RC_PROTOCOL)))
		survey_find(survey, SURVEY_UNPROTECTED, "this node cannot win the cluster lock",
			    DAMAGE_NEXT, "the cluster lock cannot be read: %s",
			    member_text(answer, "why"));
	json_decref(answer);
	if (rpc_client_ask(&lockd_daemon, "status", NULL, ANSWER_MS, &answer, &err))
		return;
	json_decref(survey->lockd);
	survey->lockd = answer;
}

int survey_must_eject(const struct survey *survey)
{
	json_t *answer = json_incref(survey->lockd), *guard, *disk;
	int has_plain = 0, has_dead = 0;
	struct err ignored;
	size_t g, d;

	if (!answer)
		rpc_client_ask(&lockd_daemon, "status", NULL, ANSWER_MS, &answer, &ignored);
	json_array_foreach (json_object_get(answer, "guards"), g, guard) {
		json_array_foreach (json_object_get(guard, "disks"), d, disk) {
			const int is_plain = json_is_false(json_object_get(disk, "reserves"));

			has_plain |= is_plain;
			has_dead |= !is_plain && member_number(disk, "paths_ok") == 0;
		}
	}
	json_decref(answer);
	return !has_plain || has_dead;
}

void survey_lockd(struct survey *survey)
{
	struct err err = { 0 };
	const json_t *guards, *item;
	size_t i;

	if (rpc_client_ask(&lockd_daemon, "status", NULL, ANSWER_MS, &survey->lockd, &err)) {
		survey->is_unprivileged = err.rc == RC_PRIVILEGE;
		silence_explain(survey, &err);
		return;
	}
	daemon_look(survey);
	if (health_has_majority(survey->lockd))
		cluster_lock_look(survey);
	json_array_foreach (json_object_get(survey->lockd, "disks"), i, item) {
		disk_look(survey, item);
	}
	guards = json_object_get(survey->lockd, "guards");
	survey->is_guarded = json_array_size(guards) > 0;
	json_array_foreach (guards, i, item) {
		guard_look(survey, item);
	}
	survey->can_eject = survey->is_guarded;
	if (health_has_majority(survey->lockd) && member_is(survey->lockd, "state", "active"))
		locks_look(survey);
	own_locks_look(survey);
}
