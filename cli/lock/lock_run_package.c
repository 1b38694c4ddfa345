/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_run_package.c - does the package of a lock's name run without that lock? See lock_run.h.
 *
 * A package that was started by hand has no term until it is given back. Nor has one that has started before the cluster had
 * a lock disk. A key keeps others off a disk that reserves. Elsewhere only these questions do.
 */
#include <limits.h>
#include <unistd.h>

#include "cli/common/members.h"
#include "cli/lock/lock_run.h"
#include "cluster/client/clusterd_client_io.h"
#include "cluster/client/keepers_io.h"
#include "failover/client/copy_text_io.h"
#include "failover/state_wire.h"
#include "host/cluster_file.h"

enum { ANSWER_MS = 5000 };

/* A copy by hand from another file than the cluster's may use what any package uses. NULL: there is none. */
static const char *stranger_of(const json_t *answer)
{
	const char *name;
	json_t *sum;

	json_object_foreach (json_object_get(answer, "checksums"), name, sum) {
		if (!copy_text_is_known(name, json_integer_value(sum)))
			return name;
	}
	return NULL;
}

/* The log may not know of it yet. A halted node answers too, and each member must. */
static int nodes_check(const char *name, const json_t *status, struct err *err)
{
	json_t *failures = json_object(), *it;
	json_t *answers = clusterd_ask_each(status, "packages-by-hand", ANSWER_MS, failures);
	size_t i;
	int rc = 0;

	json_array_foreach (json_object_get(status, "nodes"), i, it) {
		const char *node = member_text(it, "name");
		const json_t *answer = json_object_get(answers, node);

		if (keepers_are_unknown((int)member_number(failures, node)))
			rc = err_set(err, RC_BUSY, "see holdfast status there",
				     "%s cannot tell what runs there by hand", node);
		else if (!answer && member_has(status, "members", node))
			rc = err_set(err, RC_UNREACHABLE, "see holdfast status",
				     "%s does not answer", node);
		else if (member_has(answer, "names", name) || member_is_true(answer, "claimed"))
			rc = err_set(err, RC_BUSY,
				     "stop it there: holdfast package give-back --stop",
				     "it was started by hand on %s", node);
		else if (stranger_of(answer))
			rc = err_set(err, RC_BUSY, "there: holdfast package give-back --stop",
				     "%.64s was started by hand on %s, from a file that the "
				     "cluster does not have",
				     stranger_of(answer), node);
		else if (member_has(answer, "unseen", name) && member_has(status, "members", node))
			rc = err_set(err, RC_BUSY, "see holdfast package forget",
				     "an earlier boot of %s has started it by hand", node);
	}
	json_decref(answers);
	json_decref(failures);
	return rc;
}

static int package_ask(const char *name, json_t **answer, struct err *err)
{
	return rpc_client_ask(&clusterd_daemon, "packages", json_pack("{s:s}", "name", name),
			      ANSWER_MS, answer, err);
}

/* S5: the lock's own proof may not cover all that a lost copy does. */
static int copy_check(const json_t *copy, struct err *err)
{
	const char *node = member_text(copy, "name");

	if (member_is(copy, "state", copy_state_word(COPY_LOST)))
		return err_set(err, RC_BUSY, "wait for that, or see holdfast cluster confirm",
			       "its end on %s is not proven", node);
	if (!member_is(copy, "state", copy_state_word(COPY_HALTED)))
		return err_set(err, RC_BUSY, "stop it first: holdfast package stop",
			       "it is %s on %s", member_text(copy, "state"), node);
	if (member_is_true(copy, "revoked"))
		return err_set(err, RC_BUSY, "reboot that node; see holdfast status",
			       "it may still run on %s", node);
	if (member_is_true(copy, "leftovers"))
		return err_set(err, RC_BUSY,
			       "clear up there, and say so: cmmodpkg -e -n NODE PACKAGE",
			       "it may have left something on %s", node);
	return 0;
}

static int log_check(const char *name, struct err *err)
{
	json_t *answer = NULL, *copy;
	int rc = package_ask(name, &answer, err);
	const json_t *package = member_named(answer, "packages", name);
	size_t i;

	if (rc == 0 && member_text(answer, "doubt")[0])
		rc = err_set(err, RC_BUSY, NULL, "%s", member_text(answer, "doubt"));
	json_array_foreach (json_object_get(package, "nodes"), i, copy) {
		if (rc == 0 && member_is_true(package, "locked"))
			rc = copy_check(copy, err);
	}
	json_decref(answer);
	return rc == RC_CONFIG ? 0 : rc; /* it has just been removed */
}

int lock_run_package_is_logged(const char *name)
{
	json_t *answer = NULL;
	struct err ignored;
	const int rc = package_ask(name, &answer, &ignored);

	json_decref(answer);
	return rc == 0;
}

int lock_run_package_check(const char *name, int is_logged, struct err *err)
{
	char path[PATH_MAX];
	json_t *status = NULL;
	struct err why;
	int rc;

	/* Other locks must not wait for packaged, or for a member. A full disk may have kept the file away. */
	if (!is_logged && access(cluster_file_package_path(path, name, "conf"), F_OK))
		return 0;
	rc = rpc_client_ask(&clusterd_daemon, "status", NULL, ANSWER_MS, &status, &why);
	rc = rc ?: nodes_check(name, status, &why);
	json_decref(status);
	rc = rc ?: log_check(name, &why);
	return rc ? err_set(err, rc, why.next, "lock %s: its package may run: %s", name, why.text)
		  : 0;
}
