/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lun_lockd.c - fence_lun on disks that lockd guards; see lun_lockd.h.
 */
#include "fence-agents/lun/lun_lockd.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>

#include "base/timing_peer.h"
#include "host/clock.h"
#include "host/json.h"
#include "lockd/client/lockd_client_io.h"

static int lockd_ask(struct fence_ctx *ctx, const char *op, json_t *fields, int64_t timeout_ms,
		     json_t **answer, struct err *err)
{
	const mono_t until = mono_add_ms(clock_now(), timeout_ms);
	struct rpc_client *client = NULL;
	int rc = rpc_client_open(&client, &lockd_daemon, fence_opt(ctx, "socket"), until, err);

	if (rc == 0)
		rc = rpc_client_call(client, op, fields, until, NULL, NULL, answer, err);
	else
		json_decref(fields);
	rpc_client_close(client);
	return rc;
}

/* The units that are among the "disks" of an object. */
static uint64_t units_among(const struct lun *lun, const json_t *object)
{
	const json_t *disks = json_object_get(object, "disks");
	uint64_t found = 0;

	for (size_t d = 0; d < json_array_size(disks); d++)
		for (size_t i = 0; i < lun->units_count; i++)
			if (lun->units[i].id[0] &&
			    strcmp(lun->units[i].id, member_text(json_array_get(disks, d), "id")) ==
				    0)
				found |= UINT64_C(1) << i;
	return found;
}

/* The same for a guard, whose keys they get. */
static uint64_t units_mark(struct lun *lun, const json_t *guard)
{
	const uint64_t found = units_among(lun, guard);

	for (size_t i = 0; i < lun->units_count; i++)
		if (found >> i & 1)
			lun->units[i].guard_cluster = (uint32_t)member_number(guard, "key_cluster");
	return found;
}

/* Keys carry lockd's numbers. With other numbers in nodes= the wrong node would be read as off. */
static int number_check(struct fence_ctx *ctx, const json_t *known)
{
	const struct lun *lun = fence_data(ctx);
	const struct lun_node *node = lun_conf_node(&lun->conf, member_text(known, "name"));

	if (node && node->id == member_number(known, "node"))
		return 0;
	return fence_fail(ctx, RC_CONFIG, "use lockd's names and numbers in nodes=",
			  "lockd guards the disks and knows the node %s:%lld, which nodes= lacks",
			  member_text(known, "name"), member_number(known, "node"));
}

static int status_take(struct fence_ctx *ctx, json_t *status)
{
	struct lun *lun = fence_data(ctx);
	const json_t *guards = json_object_get(status, "guards");
	const json_t *peers = json_object_get(status, "peers");
	uint64_t guarded = 0;
	int rc;

	if (units_among(lun, status))
		return fence_fail(ctx, RC_CONFIG, "name only data disks in devices=",
				  "%s: is a lock disk of lockd, which every node must write",
				  lun_unit_first(lun, units_among(lun, status))->name);
	for (size_t g = 0; g < json_array_size(guards); g++)
		guarded |= units_mark(lun, json_array_get(guards, g));
	if (!guarded)
		return 0;
	for (size_t i = 0; i < lun->units_count; i++)
		if (lun->units[i].id[0] && !(guarded >> i & 1))
			return fence_fail(ctx, RC_CONFIG, "make a fence device for each kind",
					  "lockd guards %s, but not %s",
					  lun_unit_first(lun, guarded)->name, lun->units[i].name);
	rc = number_check(ctx, status);
	for (size_t p = 0; rc == 0 && p < json_array_size(peers); p++)
		if (strcmp(member_text(json_array_get(peers, p), "state"), "left") != 0)
			rc = number_check(ctx, json_array_get(peers, p));
	lun->lockd = json_incref(status);
	return rc;
}

/* Is it named, or has it left the file of a guard in this boot? */
static int lockd_is_expected(struct fence_ctx *ctx)
{
	char pattern[PATH_MAX];
	glob_t found;

	if (fence_opt(ctx, "socket"))
		return 1;
	snprintf(pattern, sizeof pattern, "%s/lockd-*.guard", fence_opt(ctx, "state_dir"));
	if (glob(pattern, GLOB_NOSORT, NULL, &found) != 0)
		return 0;
	globfree(&found);
	return 1;
}

int lun_lockd_open(struct fence_ctx *ctx)
{
	json_t *status = NULL;
	struct err err = { 0 };
	int rc = lockd_ask(ctx, "status", NULL, lun_step_left_ms(ctx), &status, &err);

	if (rc == RC_UNREACHABLE && !lockd_is_expected(ctx))
		return 0;
	/* S1: without its word the keys on the disks may be misread. */
	if (rc)
		return fence_fail(ctx, rc, err.next, "does lockd guard the disks? %s", err.text);
	rc = status_take(ctx, status);
	json_decref(status);
	return rc;
}

int lun_lockd_may_take(struct fence_ctx *ctx)
{
	const struct lun *lun = fence_data(ctx);
	const json_t *guards = json_object_get(lun->lockd, "guards");

	for (size_t g = 0; g < json_array_size(guards); g++) {
		const json_t *guard = json_array_get(guards, g);

		if (units_among(lun, guard) && strcmp(member_text(guard, "state"), "ejected") == 0)
			return fence_fail(ctx, RC_PRIVILEGE, "restart this machine",
					  "this node was ejected from the data disks of lock %s",
					  member_text(guard, "lock"));
	}
	return 0;
}

static int lock_eject(struct fence_ctx *ctx, const char *lock, const struct lun_node *node)
{
	struct lun *lun = fence_data(ctx);
	const int64_t left_ms = lun_step_left_ms(ctx);
	json_t *fields = json_pack("{s:s, s:i, s:I, s:s}", "name", lock, "node", (int)node->id,
				   "wait_ms", (json_int_t)left_ms / 2, "by", "fence_lun");
	json_t *answer = NULL;
	struct err err = { 0 };
	int rc = lockd_ask(ctx, "eject", fields, left_ms, &answer, &err);

	/* To the SDK, RC_STATE says "it is so already". */
	if (rc)
		return fence_fail(ctx, rc == RC_STATE ? RC_PRIVILEGE : rc, err.next, "%s",
				  err.text);
	/* Another holder may have ejected the node only a moment ago. */
	if (strcmp(member_text(answer, "state"), "ejected") != 0)
		lun->drained_at[node - lun->conf.nodes] = mono_add_ms(
			clock_now(),
			timing_stretch_ms(fence_opt_ms(ctx, "drain"), TIMING_SLEW_PPM));
	json_decref(answer);
	return 0;
}

int lun_lockd_off(struct fence_ctx *ctx, const struct lun_node *node)
{
	const struct lun *lun = fence_data(ctx);
	const json_t *guards = json_object_get(lun->lockd, "guards");
	int rc = lun_lockd_may_take(ctx);

	for (size_t g = 0; rc == 0 && g < json_array_size(guards); g++)
		if (units_among(lun, json_array_get(guards, g)))
			rc = lock_eject(ctx, member_text(json_array_get(guards, g), "lock"), node);
	return rc;
}
