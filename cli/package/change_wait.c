/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * change_wait.c - follows packages after a change, until they have settled; see change_wait.h.
 */
#include "cli/package/change_wait.h"

#include "cli/package/change.h"
#include "cluster/client/clusterd_client_io.h"
#include "host/clock.h"

constexpr int POLL_FIRST_MS = 20;
constexpr int POLL_MOST_MS = 300;
constexpr int ALIVE_MS = 1000; /* for a node to show that it is alive */
constexpr int LINGER_MS = 1000;
constexpr int LINGERS_MOST = 5;	 /* a service may have restarts without end */
constexpr int OUTAGE_MS = 60000; /* for so long daemons may restart, and views change */

bool package_is_up(const json_t *package, const char *node)
{
	return package_has_copy(package, node, "running") ||
	       package_has_copy(package, node, "promoted");
}

/* ---- progress ---- */

static int is_among(const json_t *names, const char *name)
{
	const json_t *it;
	size_t i;

	json_array_foreach (names, i, it) {
		if (strcmp(json_string_value(it), name) == 0)
			return 1;
	}
	return 0;
}

/* Two looks do not show the order of what has happened between them. This is the likely one. */
enum rank { RANK_WAS_HALTING, RANK_HALTED, RANK_OTHER, RANKS };

static enum rank rank_of(const json_t *copy, const json_t *former)
{
	if (!member_is(copy, "state", "halted"))
		return RANK_OTHER;
	return package_has_copy(former, member_text(copy, "name"), "halting") ? RANK_WAS_HALTING
									      : RANK_HALTED;
}

unsigned change_tell(struct admin *admin, const json_t *names, const json_t *before,
		     const json_t *now)
{
	unsigned count = 0;
	json_t *package, *copy;
	size_t i, k;

	for (enum rank rank = 0; rank < RANKS; rank++) {
		json_array_foreach (json_object_get(now, "packages"), i, package) {
			const char *name = member_text(package, "name");
			const json_t *former = member_named(before, "packages", name);

			if (names && !is_among(names, name))
				continue;
			json_array_foreach (json_object_get(package, "nodes"), k, copy) {
				const char *node = member_text(copy, "name"),
					   *state = member_text(copy, "state");

				if (rank_of(copy, former) != rank ||
				    (member_named(former, "nodes", node)
					     ? package_has_copy(former, node, state)
					     : rank != RANK_OTHER))
					continue;
				count++;
				output_line(&admin->out, STYLE_FAINT, "  %s on %s: %s", name, node,
					    state);
				output_object(&admin->out, json_pack("{s:s, s:s, s:s, s:s}", "kind",
								     "progress", "package", name,
								     "node", node, "state", state));
			}
		}
	}
	fflush(stdout);
	return count;
}

/* ---- waiting ---- */

static int has_ended_revoked(const json_t *package)
{
	return member_is_true(package, "settled") && !member_count(package, "on") &&
	       package_flagged_node(package, "revoked");
}

/* The first of the packages that is not settled. One that is blocked or revoked may stay so and
 * hold up all the others, so it ends the wait. */
static const json_t *busy_find(const json_t *survey, const json_t *names)
{
	const json_t *busy = NULL, *name;
	size_t i;

	json_array_foreach (names, i, name) {
		const json_t *package = member_named(survey, "packages", json_string_value(name));

		if (package_has_copy(package, NULL, "blocked") || has_ended_revoked(package))
			return NULL;
		if (!busy && !member_is_true(package, "settled"))
			busy = package;
	}
	return busy;
}

json_t *change_survey(struct admin *admin, struct admin_wait *wait)
{
	struct admin_wait outage = admin_wait_begin(admin);

	outage.deadline = mono_min(wait->deadline, mono_add_ms(outage.began, OUTAGE_MS));
	for (;; clock_sleep_until(mono_add_ms(clock_now(), POLL_MOST_MS))) {
		json_auto_t *survey = packages_survey(admin->status, nullptr, &admin->err);

		if (member_is_true(survey, "quorate"))
			return json_incref(survey);
		if (admin_wait_check(admin, &outage,
				     survey ? "this node has lost its quorum" : admin->err.text,
				     "the outcome to be known"))
			return nullptr;
	}
}

/* Of all copies of these packages that have begun to run since `before`. */
static long long restarts_count(const json_t *survey, const json_t *names, const json_t *before)
{
	const json_t *name, *node, *it;
	long long count = 0;
	size_t i, n, r;

	json_array_foreach (names, i, name) {
		const char *package = json_string_value(name);

		json_array_foreach (
			json_object_get(member_named(survey, "packages", package), "on"), n, node) {
			if (package_is_up(member_named(before, "packages", package),
					  json_string_value(node)))
				continue;
			json_auto_t *here = package_here(package, json_string_value(node),
							 &(struct err){});

			json_array_foreach (json_object_get(here, "resources"), r, it) {
				count += member_number(it, "restarts");
			}
		}
	}
	return count;
}

static json_t *status_query(const char *node, struct err *err)
{
	json_t *status = nullptr;

	rpc_client_ask(&clusterd_daemon, "status", json_pack("{s:s*}", "on", node), ALIVE_MS,
		       &status, err);
	return status;
}

/* A node may be out of reach for queries alone. Heartbeats that still arrive long after `since`,
 * when it first failed to answer, show that it is alive too. */
static bool is_alive(const char *node, mono_t since)
{
	struct err err = {};
	json_auto_t *status = status_query(node, &err), *own = nullptr;

	if (status || !admin_is_silence(err.rc))
		return true;
	own = status_query(nullptr, &err);
	return own && !mono_is_never(since) && !clusterd_is_silent(own, node) &&
	       mono_diff_ms(since, clock_now()) >
		       2 * member_number(json_object_get(own, "timing"), "member_ms");
}

/* The log shows a package as running until the cluster has missed its node, which takes seconds.
 * Returns the first of the packages whose node shows no sign of life, and that node in *node. */
static const json_t *unconfirmed_find(const struct admin *admin, const json_t *survey,
				      const json_t *names, mono_t since, const char **node)
{
	FOR_EACH_NODE (n, admin->nodes & ~node_bit(admin->self)) {
		const json_t *name;
		size_t i;

		json_array_foreach (names, i, name) {
			const json_t *package = member_named(survey, "packages",
							     json_string_value(name));

			if (!package_is_up(package, admin->names[n]))
				continue;
			if (is_alive(admin->names[n], since))
				break;
			*node = admin->names[n];
			return package;
		}
	}
	return nullptr;
}

/* `silent`: the node of the package that does not answer, or nullptr. */
static int wait_check(struct admin *admin, struct admin_wait *wait, const json_t *package,
		      const char *silent)
{
	const char *name = member_text(package, "name");
	char why[300];

	if (silent)
		return admin_wait_check(admin, wait, "", "%s to confirm that package %s runs there",
					silent, name);
	if (!admin_wait_is_due(wait))
		return 0;
	if (!package_proof_wait(admin, package, why, sizeof why))
		package_reason(package, 0, why, sizeof why);
	return admin_wait_check(admin, wait, why, "package %s, which is %s", name,
				member_is(package, "state", "start_wait")
					? "about to start"
					: member_text(package, "state"));
}

json_t *change_settle(struct admin *admin, const json_t *names, const json_t *before, bool lingers)
{
	struct admin_wait wait = admin_wait_begin(admin);
	mono_t calm_at = MONO_NEVER, silent_since = MONO_NEVER;
	json_auto_t *last = json_incref((json_t *)before);
	int lingers_left = lingers ? LINGERS_MOST : 0;
	long long restarts = 0;

	wait.needs_log = true;
	for (int pause_ms = POLL_FIRST_MS;;
	     pause_ms += pause_ms < POLL_MOST_MS ? pause_ms / 4 : 0) {
		json_t *now = change_survey(admin, &wait);
		const json_t *busy = busy_find(now, names);
		const char *silent = nullptr;

		if (!now)
			return nullptr;
		/* It may have moved between two polls. */
		if (change_tell(admin, names, last ?: now, now)) {
			calm_at = MONO_NEVER;
			lingers_left = lingers ? LINGERS_MOST : 0;
			restarts = 0;
		}
		json_decref(last);
		last = now;
		busy = busy ?: unconfirmed_find(admin, now, names, silent_since, &silent);
		if (busy)
			silent_since = silent ? mono_min(silent_since, clock_now()) : MONO_NEVER;
		calm_at = busy ? MONO_NEVER
			       : mono_min(calm_at,
					  mono_add_ms(clock_now(), lingers ? LINGER_MS : 0));
		/* One that is being restarted may yet use up its restarts. */
		if (lingers_left && mono_reached(clock_now(), calm_at)) {
			const long long former = restarts;

			lingers_left--;
			restarts = restarts_count(now, names, before);
			if (restarts != former)
				calm_at = mono_add_ms(clock_now(), LINGER_MS);
		}
		if (!busy && mono_reached(clock_now(), mono_min(calm_at, wait.deadline)))
			return json_incref(now);
		if (busy && wait_check(admin, &wait, busy, silent))
			return nullptr;
		clock_sleep_until(mono_add_ms(clock_now(), pause_ms));
	}
}
