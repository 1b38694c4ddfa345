/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * claims.c - compares the disks of all packages and guards, across all nodes; see claims.h.
 */
#include "cli/package/claims.h"

#include <stdlib.h>
#include <unistd.h>

#include "cli/package/files.h"
#include "failover/client/device_name_io.h"
#include "host/disk/iscsi_url.h"
#include "host/nexus.h"
#include "reservations/pr_client_io.h"

enum { OPEN_MS = 5000 };

/* A package or a lock names a device. */
struct claim {
	struct claim *next;
	char owner[PACKAGE_NAME_BYTES];
	nodes_t nodes; /* where the name counts */
	int is_guard, is_new;
	uint8_t may_use[CLUSTER_GUARDS_MAX]; /* by the number of a guard */
	unsigned guard;
	json_t *ids[VIEW_SLOTS]; /* by node; NULL: it leads nowhere there */
	char name[];
};

static struct claim *claims;

static struct claim *claim_add(const char *owner, const char *name, int is_new)
{
	struct claim *claim = calloc(1, sizeof *claim + strlen(name) + 1);

	if (!claim)
		abort();
	snprintf(claim->owner, sizeof claim->owner, "%s", owner);
	memcpy(claim->name, name, strlen(name));
	claim->is_new = is_new;
	claim->next = claims;
	claims = claim;
	return claim;
}

static void claims_free(void)
{
	while (claims) {
		struct claim *claim = claims;

		claims = claim->next;
		for (unsigned n = 0; n < VIEW_SLOTS; n++)
			json_decref(claim->ids[n]);
		free(claim);
	}
}

/* ---- who names what ---- */

static void package_enter(const struct admin *admin, const struct package *package,
			  const struct cluster_conf *conf, int is_new)
{
	for (unsigned r = 0; r < package->resources_count; r++) {
		const char *name = device_name_of(package, r, conf);
		struct claim *claim = name ? claim_add(package->name, name, is_new) : NULL;

		if (!claim)
			continue;
		FOR_EACH_NODE (n, admin->nodes)
			claim->nodes |= package_may_run_on(package, admin->names[n]) ? node_bit(n)
										     : 0;
		for (unsigned g = 0; g < conf->guards_count; g++)
			claim->may_use[g] = (uint8_t)package_runs_with(package,
								       conf->guards[g].lock);
	}
}

static void guards_enter(const struct admin *admin, const struct cluster_conf *conf,
			 const struct cluster_conf *in_force)
{
	for (unsigned g = 0; g < conf->guards_count; g++) {
		const char *lock = conf->guards[g].lock;
		struct claim *claim = claim_add(lock, conf->guards[g].url,
						!cluster_guards_same(conf, in_force, lock));

		claim->is_guard = 1;
		claim->guard = g;
		claim->nodes = iscsi_url_is(claim->name) ? 0 : admin->nodes;
	}
}

/* Without quorum this is only a check, and the apply will look again. */
static int applied_enter(struct admin *admin, const struct cluster_conf *conf)
{
	static struct package package;
	json_t *survey, *it;
	size_t i;
	int rc = 0;

	if (!member_is_true(admin->status, "quorate") || !packages_may_exist(admin->status))
		return 0;
	survey = packages_survey(admin->status, NULL, &admin->err);
	if (!survey)
		return admin->err.rc;
	json_array_foreach (json_object_get(survey, "packages"), i, it) {
		json_t *text = package_config(admin, member_text(it, "name"));

		rc = text ? package_read(&package, member_text(it, "name"), json_string_value(text),
					 json_string_length(text), &admin->err)
			  : admin->err.rc;
		json_decref(text);
		if (rc)
			break;
		package_enter(admin, &package, conf, 0);
	}
	json_decref(survey);
	return rc;
}

/* ---- what the names lead to ---- */

static int node_ask(struct admin *admin, unsigned node)
{
	for (struct claim *claim = claims; claim; claim = claim->next) {
		json_t *answer = NULL;
		struct err why;

		if (!nodes_have(claim->nodes, node))
			continue;
		if (admin_ask(admin, node, "device-ids",
			      json_pack("{s:s}", claim->is_guard ? "disk" : "name", claim->name),
			      &answer) == 0) {
			claim->ids[node] = json_incref(json_object_get(answer, "ids"));
			json_decref(answer);
			continue;
		}
		why = admin->err;
		if (nodes_have(admin_listed(admin, "members"), node))
			return ADMIN_FAIL(admin, why.rc, why.next,
					  "%s does not tell which disk %s is: %s",
					  admin->names[node], claim->name, why.text);
		admin_say(admin, "warning", "warning: the disks of %s were not compared: %s",
			  admin->names[node], why.text);
		break;
	}
	return 0;
}

/* A URL is the same disk for all nodes. So this one asks the target. */
static void target_ask(struct admin *admin, struct claim *claim)
{
	const struct pr_client_options options = {
		.disk = { .nexus = (uint8_t)(NEXUS_DISK + getpid() % NEXUS_DISK_COUNT),
			  .open_timeout_ms = OPEN_MS,
			  .read_only = 1 }
	};
	struct pr_client *client;
	struct err why;

	if (pr_client_open(claim->name, &options, &client, &why)) {
		admin_say(admin, "warning", "warning: a guarded disk of %s was not compared: %s",
			  claim->owner, why.text);
		return;
	}
	if (pr_client_facts(client)->lasting[0])
		claim->ids[admin->self] = json_pack("[s]", pr_client_facts(client)->lasting);
	pr_client_close(client);
}

/* ---- the comparison ---- */

static int may_share(const struct claim *a, const struct claim *b)
{
	return strcmp(a->owner, b->owner) == 0 || (a->is_guard && b->may_use[a->guard]) ||
	       (b->is_guard && a->may_use[b->guard]);
}

/* Only then is a target worth a login. */
static int has_rival(const struct claim *url)
{
	for (const struct claim *other = claims; other; other = other->next)
		for (unsigned n = 0; n < VIEW_SLOTS; n++)
			if ((url->is_new || other->is_new) && other->nodes &&
			    !may_share(url, other) && device_ids_are_worldwide(other->ids[n]))
				return 1;
	return 0;
}

/* `fresh` on node `at`, and `other` on node `there`. */
static int clash_refuse(struct admin *admin, const struct claim *fresh, unsigned at,
			const struct claim *other, unsigned there)
{
	char where[CLUSTER_WORD_BYTES + DISK_ID_BYTES + 16] = "";
	const char *name = other->name;

	if (at != there)
		snprintf(where, sizeof where, " on %s (%s)", admin->names[there],
			 json_string_value(json_array_get(other->ids[there], 0)));
	if (fresh->is_guard)
		return ADMIN_FAIL(admin, RC_CONFIG, "a disk belongs to one package",
				  "GUARDED_DISK %s: %s %s uses that disk, as %s%s", fresh->owner,
				  other->is_guard ? "lock" : "package", other->owner, name, where);
	if (other->is_guard)
		return ADMIN_FAIL(admin, RC_CONFIG,
				  "give the package that name, or change that GUARDED_DISK",
				  "package %s: on %s, %s is guarded for %s, as %s%s", fresh->owner,
				  admin->names[at], fresh->name, other->owner, name, where);
	return ADMIN_FAIL(admin, RC_CONFIG,
			  "a resource belongs to one package; let the other depend on that, or "
			  "first apply that it gives it up",
			  "package %s: on %s, %s is the same device as %s of package %s%s",
			  fresh->owner, admin->names[at], fresh->name, name, other->owner, where);
}

static int pair_check(struct admin *admin, const struct claim *fresh, const struct claim *other)
{
	FOR_EACH_NODE (n, admin->nodes)
		if (device_ids_overlap(fresh->ids[n], other->ids[n], 1))
			return clash_refuse(admin, fresh, n, other, n);
	FOR_EACH_NODE (n, admin->nodes)
		FOR_EACH_NODE (m, fresh->ids[n] ? admin->nodes : 0)
			if (device_ids_overlap(fresh->ids[n], other->ids[m], 0))
				return clash_refuse(admin, fresh, n, other, m);
	return 0;
}

static int claims_compare(struct admin *admin)
{
	FOR_EACH_NODE (n, admin->nodes)
		if (node_ask(admin, n))
			return admin->err.rc;
	for (struct claim *claim = claims; claim; claim = claim->next)
		if (claim->is_guard && !claim->nodes && has_rival(claim))
			target_ask(admin, claim);
	for (const struct claim *fresh = claims; fresh; fresh = fresh->next)
		for (const struct claim *other = claims; fresh->is_new && other;
		     other = other->next)
			if (!may_share(fresh, other) && pair_check(admin, fresh, other))
				return admin->err.rc;
	return 0;
}

int claims_check_packages(struct admin *admin, const struct package *const *packages, size_t count)
{
	static struct cluster_conf conf;
	int rc;

	if (packages_conf_fetch(admin, &conf))
		return admin->err.rc;
	guards_enter(admin, &conf, &conf);
	for (size_t i = 0; i < count; i++)
		package_enter(admin, packages[i], &conf, 1);
	rc = applied_enter(admin, &conf) ?: claims_compare(admin);
	claims_free();
	return rc;
}

int claims_check_guards(struct admin *admin, const struct cluster_conf *next)
{
	static struct cluster_conf in_force;
	int rc = 0, has_new = 0;

	if (!next->guards_count)
		return 0;
	/* The first package may have come during a question. */
	if (admin_look(admin) || packages_conf_fetch(admin, &in_force))
		return admin->err.rc;
	if (!member_is_true(admin->status, "packages"))
		return 0;
	guards_enter(admin, next, &in_force);
	for (const struct claim *claim = claims; claim; claim = claim->next)
		has_new |= claim->is_new;
	if (has_new)
		rc = files_await_packaged(admin) ?: applied_enter(admin, next) ?: claims_compare(admin);
	claims_free();
	return rc;
}
