/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * admin_io.c - the ops of arbiterd's local socket: add, remove, list (docs/internals/format-arbiter.md).
 */
#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>

#include "host/json.h"
#include "host/machine.h"
#include "quorum/server/arbiterd.h"

enum { PAGE = 100 }; /* clusters in one answer */

struct change {
	struct job job;
	struct served *cluster;
	struct rpc_call *call; /* NULL: the admin has gone */
	int adds;
};

static int change_work(struct job *job)
{
	const struct change *change = (struct change *)job;

	return change->adds ? served_file_create(change->cluster)
			    : served_file_remove(change->cluster);
}

static void change_done(struct job *job, int error)
{
	const struct change *change = (struct change *)job;
	const char *what = change->adds ? "added" : "removed";
	struct served *cluster = change->cluster;
	struct err err;

	if (error) {
		err_set(&err, RC_INTERNAL, "look at the disk of arbiterd's folder",
			"cluster %s: cannot be %s: %s", cluster->name, what, strerror(error));
		daemon_log(DAEMON_FAULT, "%s", err.text);
		if (change->call)
			rpc_call_fail(change->call, &err);
	} else {
		daemon_log(DAEMON_INFO, "cluster %s: %s", cluster->name, what);
		if (change->call)
			rpc_call_ok(change->call, json_pack("{s:b}", "changed", 1));
	}
	if (change->adds && !error) {
		cluster->state = SERVED_UP;
	} else if (!change->adds && error) {
		cluster->state = SERVED_DOWN;
		snprintf(cluster->why, sizeof cluster->why, "its file could not be removed");
	} else {
		served_free(cluster);
	}
}

static void admin_gone(struct rpc_call *call)
{
	((struct change *)call->data)->call = NULL;
}

static void change_start(struct served *cluster, struct rpc_call *call, int adds)
{
	struct change *change = malloc(sizeof *change);

	if (!change)
		abort();
	*change = (struct change){
		{ .work = change_work, .done = change_done }, cluster, call, adds
	};
	cluster->state = SERVED_CHANGING;
	call->data = change;
	call->gone = admin_gone;
	job_start(&change->job);
}

static int op_add(struct rpc_call *call, struct err *err)
{
	const char *name = member_text(call->request, "cluster"),
		   *hex = member_text(call->request, "key");
	struct served *cluster = served_find(name);
	uint8_t access[CLUSTER_KEY_BYTES];

	if (strlen(hex) != 2 * sizeof access ||
	    sodium_hex2bin(access, sizeof access, hex, strlen(hex), NULL, NULL, NULL))
		return err_set(err, RC_CONFIG, "give what `holdfast arbiter key` prints on a node",
			       "the key is not %zu hexadecimal digits", 2 * sizeof access);
	if (cluster &&
	    (cluster->state != SERVED_UP || sodium_memcmp(access, cluster->access, sizeof access)))
		return err_set(err, RC_STATE, "see `holdfast arbiter list`, and remove it first",
			       "cluster %s: is there already, %s", name,
			       cluster->state == SERVED_UP ? "with another key" : "and not served");
	if (cluster) {
		rpc_call_ok(call, json_pack("{s:b}", "changed", 0));
		return 0;
	}
	cluster = served_new(name, err);
	if (!cluster)
		return err->rc;
	memcpy(cluster->access, access, sizeof access);
	while (!cluster->area.identity)
		machine_random(&cluster->area.identity, sizeof cluster->area.identity);
	change_start(cluster, call, 1);
	return 0;
}

static int has_job(const struct served *cluster)
{
	for (unsigned n = 1; n <= VIEW_NODES_MAX; n++)
		if (cluster->writes[n])
			return 1;
	return cluster->state == SERVED_CHANGING;
}

static int op_remove(struct rpc_call *call, struct err *err)
{
	struct served *cluster = served_find(member_text(call->request, "cluster"));

	if (!cluster)
		return err_set(err, RC_STATE, "see `holdfast arbiter list`",
			       "arbiterd: has no such cluster");
	if (cluster->clients_count && !member_is_true(call->request, "force"))
		return err_set(err, RC_STATE, "give it another arbiter first, or say --force",
			       "cluster %s: is in use by %s", cluster->name,
			       stream_peer(cluster->clients[0]));
	clients_drop(cluster);
	if (has_job(cluster)) {
		/* Else a cluster that keeps writing could never be removed. */
		if (cluster->state == SERVED_UP)
			cluster->state = SERVED_DOWN;
		return err_set(err, RC_BUSY, "say it again",
			       "cluster %s: is not served any more, but its file is being written",
			       cluster->name);
	}
	change_start(cluster, call, 0);
	return 0;
}

static json_t *cluster_json(const struct served *cluster)
{
	static const char *const states[] = { "up", "changing", "down" };
	const char *state = states[cluster->state], *why = cluster->why[0] ? cluster->why : NULL;
	json_t *clients = json_array();
	char identity[17];
	uint64_t epoch;

	if (netstore_survey(&cluster->area, &epoch) && !why)
		why = "a block is damaged";
	if (why && cluster->state == SERVED_UP)
		state = "degraded";
	for (unsigned i = 0; i < cluster->clients_count; i++)
		json_array_append_new(clients, json_string(stream_peer(cluster->clients[i])));
	snprintf(identity, sizeof identity, "%016" PRIx64, cluster->area.identity);
	return json_pack("{s:s, s:s, s:s, s:I, s:o, s:s?}", "cluster", cluster->name, "state",
			 state, "identity", identity, "epoch", (json_int_t)epoch, "clients",
			 clients, "why", why);
}

static void op_list(struct rpc_call *call)
{
	const char *after = member_text(call->request, "after");
	json_t *clusters = json_array();

	for (const struct served *cluster = served_all; cluster; cluster = cluster->next)
		if (strcmp(cluster->name, after) > 0 && json_array_size(clusters) < PAGE)
			json_array_append_new(clusters, cluster_json(cluster));
	rpc_call_ok(call, json_pack("{s:o}", "clusters", clusters));
}

void admin_run(struct rpc_call *call)
{
	struct err err = { 0 };

	if (strcmp(call->op, "list") == 0)
		op_list(call);
	else if (strcmp(call->op, "add") == 0)
		op_add(call, &err);
	else if (strcmp(call->op, "remove") == 0)
		op_remove(call, &err);
	else
		err_set(&err, RC_UNSUPPORTED, "ask list, add or remove", "request: unknown op");
	if (err.rc)
		rpc_call_fail(call, &err);
}
