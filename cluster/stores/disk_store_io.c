/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * disk_store_io.c - the part of clusterd that makes each lock disk an arbiter, through lockd
 * (docs/internals/lockd-protocol.md, "Stores").
 *
 * Caller: the list of parts. lockd keeps the contract of quorum/arbiter_core.h. It serves only the disks of the file
 * that is in force, so a former lock disk is abandoned.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "cluster/daemon/clusterd.h"
#include "cluster/daemon/memory_io.h"
#include "host/json.h"
#include "lockd/client/lockd_client_io.h"

struct request {
	struct clusterd_arbiter *arbiter;
	uint64_t identity;
	uv_timer_t refused; /* carries the answer if lockd cannot be asked */
};

static struct {
	struct clusterd *daemon;
	struct rpc_link link;
	int is_asking, are_known; /* the identities, on this connection */
} disks;

/* ---- identities ---- */

static void identities_told(void *context, const json_t *answer, const struct err *err)
{
	struct clusterd *daemon = context;

	disks.is_asking = 0;
	disks.are_known = !err;
	for (unsigned i = 0; i < daemon->arbiters_count; i++) {
		struct clusterd_arbiter *arbiter = &daemon->arbiters[i];
		const char *identity;

		if (arbiter->conf->kind != CLUSTER_DISK || arbiter->is_former)
			continue;
		identity = member_text(
			json_object_get(answer, "stores"),
			daemon->conf->nodes[daemon->self].disks[arbiter->conf->disk]);
		if (err) {
			arbiter->why = *err;
		} else if (identity[0]) {
			arbiter->identity = strtoull(identity, NULL, 16);
			arbiter->why = (struct err){ 0 };
			daemon->has_changed |= arbiter->is_in_doubt;
			arbiter->is_in_doubt = 0;
		} else {
			disks.are_known = 0;
			err_set(&arbiter->why, RC_UNREACHABLE, "see holdfast lock status",
				"%s: lockd has not opened it", arbiter->name);
		}
	}
}

static void identities_ask(struct clusterd *daemon, mono_t)
{
	struct err err;

	if (!daemon->conf->disks_count || disks.is_asking || disks.are_known)
		return;
	disks.is_asking = 1;
	if (rpc_link_ask(&disks.link, "stores", NULL, identities_told, daemon, &err))
		identities_told(daemon, NULL, &err);
}

static void link_ended(void *, const struct err *)
{
	disks.are_known = 0;
	for (unsigned i = 0; i < disks.daemon->arbiters_count; i++)
		disks.daemon->arbiters[i].is_in_doubt = 1;
}

/* ---- blocks ---- */

static void request_closed(uv_handle_t *timer)
{
	free(timer->data);
}

/* Blocks that the answer does not show count as damaged. */
static void request_done(void *context, const json_t *answer, const struct err *err)
{
	const json_t *texts = json_object_get(answer, "blocks");
	struct paxos_block blocks[VIEW_NODES_MAX];
	struct request *request = context;

	for (size_t i = 0; i < VIEW_NODES_MAX; i++) {
		const json_t *text = json_array_get(texts, i);

		if (i > 0 && json_is_true(text))
			blocks[i] = blocks[i - 1];
		else
			store_text_in(json_string_value(text), &blocks[i]);
	}
	if (err)
		request->arbiter->why = *err;
	node_arbiter_done(disks.daemon, request->identity, err ? err->rc : 0, blocks);
	uv_close((uv_handle_t *)&request->refused, request_closed);
}

static void request_refused(uv_timer_t *timer)
{
	const struct request *request = timer->data;
	struct err err = request->arbiter->why;

	err.rc = RC_UNREACHABLE;
	request_done(timer->data, NULL, &err);
}

/* S2: one that is new to the view may be the remedy. */
static int twin_check(const struct clusterd *daemon, uint64_t identity, struct err *err)
{
	const struct view_settings *settings = &daemon->view->settings;
	const nodes_t writers = daemon->memory->unseen_writers;
	struct clusterd_list list;

	for (unsigned a = 0; writers && a < view_arbiters(settings); a++)
		if (settings->arbiters[a] == identity)
			return err_set(err, RC_STATE,
				       "let its name lead to one disk from all nodes",
				       "%.100s writes to a twin of it, with the same identifier",
				       clusterd_list(daemon, writers, &list));
	return 0;
}

static int request_begin(struct clusterd *daemon, struct clusterd_arbiter *arbiter,
			 uint64_t identity, const struct paxos_block *block)
{
	char text[STORE_TEXT_BYTES];
	struct request *request;
	json_t *fields;

	if (arbiter->conf->kind != CLUSTER_DISK)
		return 0;
	request = malloc(sizeof *request);
	if (!request)
		abort();
	*request = (struct request){ .arbiter = arbiter, .identity = identity };
	uv_timer_init(&daemon->loop, &request->refused);
	request->refused.data = request;
	if (twin_check(daemon, identity, &arbiter->why)) {
		uv_timer_start(&request->refused, request_refused, 0, 0);
		return 1;
	}
	fields = json_pack("{s:o}", "store", json_sprintf("%016" PRIx64, identity));
	if (block) {
		store_text_out(text, block);
		json_object_set_new(fields, "node", json_integer(daemon->self));
		json_object_set_new(fields, "block", json_string(text));
	}
	if (rpc_link_ask(&disks.link, block ? "store-write" : "store-read", fields, request_done,
			 request, &arbiter->why))
		uv_timer_start(&request->refused, request_refused, 0, 0);
	return 1;
}

static int begin(struct clusterd *daemon, struct err *)
{
	disks.daemon = daemon;
	disks.link = (struct rpc_link){ .loop = &daemon->loop,
					.daemon = &lockd_daemon,
					.ended = link_ended };
	identities_ask(daemon, MONO_NEVER);
	return 0;
}

const struct clusterd_part disk_store_part = {
	.begin = begin,
	.tick = identities_ask,
	.arbiter = request_begin,
};
