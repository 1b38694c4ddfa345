/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * store_io.c - the part of lockd that lends each disk to a cluster as an arbiter: ops `stores`,
 * `store-read` and `store-write`.
 *
 * Callers: the list of parts. lockd decides nothing here. It keeps the contract of
 * quorum/arbiter_core.h, on blocks of their own: the cluster lock completes any ballot that it finds,
 * and knows nothing of a view's other stores.
 *
 * A disk takes one request at a time, until that has really ended, whatever has become of its client
 * (S7). A former lockd's writes have ended before this one is active. So writes land in order.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "host/clock.h"
#include "lockd/daemon/lockd.h"
#include "lockd/daemon/lockd_disks_io.h"
#include "lockd/daemon/lockd_parts.h"
#include "quorum/store_wire.h"

enum { IDENTITY_BYTES = 17, SECTOR_MAX_BYTES = 4096 };

struct store {
	int is_busy;
	mono_t foreign_at;     /* see witness_may_write() */
	struct rpc_call *call; /* NULL: answered, or its client is gone */
};

static struct store *store_of(struct lockd *lockd, unsigned d)
{
	return (struct store *)*lockd_data(lockd, &lockd_store_part) + d;
}

/* `holdfast disk init` draws the uuid anew. An identity is never 0. */
static void identity_text(const struct hb_area *area, char text[IDENTITY_BYTES])
{
	struct bytes_in in = bytes_in(area->super.disk_uuid, DISK_UUID_BYTES);

	snprintf(text, IDENTITY_BYTES, "%016" PRIx64, bytes_get64(&in) | 1);
}

static struct record_want block_of(const struct hb_area *area, uint16_t node)
{
	return (struct record_want){ .node = node,
				     .cluster = area->super.head.cluster,
				     .seal = &area->seal,
				     .offset = disk_layout_views_at(&area->layout, node) };
}

static uint16_t nodes_of(const struct hb_area *area)
{
	return area->layout.nodes_max < VIEW_NODES_MAX ? area->layout.nodes_max : VIEW_NODES_MAX;
}

/* ---- requests ---- */

static int disk_choose(const struct rpc_call *call, unsigned *d, struct err *err)
{
	struct lockd *lockd = lockd_of(call);
	char identity[IDENTITY_BYTES];
	const char *wanted = "";
	int rc = rpc_call_text(call, "store", 1, &wanted, err);

	if (rc)
		return rc;
	for (*d = 0; *d < lockd->disks_count; ++*d) {
		identity_text(&lockd->disks[*d].area, identity);
		if (!lockd->disks[*d].is_known || strcmp(identity, wanted) != 0)
			continue;
		if (store_of(lockd, *d)->is_busy)
			return err_set(err, RC_BUSY, "try again",
				       "store %s: an earlier request has not ended", identity);
		if (lockd->disks[*d].is_failed)
			return err_set(err, RC_UNREACHABLE, "see holdfast status",
				       "store %s: its disk has failed", identity);
		return 0;
	}
	return err_set(err, RC_CONFIG, "if it was prepared anew, change the cluster's arbiter",
		       "store: no disk of this lockd has that identity");
}

static int block_read(const struct rpc_call *call, struct paxos_block *block, struct err *err)
{
	const char *hex = "";
	int64_t node = 0;
	int rc = rpc_call_text(call, "block", 1, &hex, err);

	if (rc == 0)
		rc = rpc_call_number(call, "node", 1, 1, VIEW_NODES_MAX, &node, err);
	if (rc)
		return rc;
	if (node != lockd_of(call)->config.node)
		return err_set(err, RC_CONFIG, "give it one number in the cluster and on the disks",
			       "store: this is node %u, not node %d", lockd_of(call)->config.node,
			       (int)node);
	if (store_text_in(hex, block) != RECORD_OK)
		return err_set(err, RC_CONFIG, NULL,
			       "block: expected a record in hexadecimal digits");
	return 0;
}

static void call_gone(struct rpc_call *call)
{
	((struct store *)call->data)->call = NULL;
}

/* Write the block, or read all if it is NULL. */
static int submit(struct rpc_call *call, const struct paxos_block *block, struct err *err)
{
	struct lockd *lockd = lockd_of(call);
	uint8_t sector[SECTOR_MAX_BYTES] = { 0 };
	struct disk_request request = {
		.token = LOCKD_TOKEN_STORE,
		.op = block ? DISK_WRITE : DISK_READ,
		.deadline = mono_add_ms(clock_now(), lockd->config.io_timeout_ms),
		.data = block ? sector : NULL,
	};
	const struct hb_area *area;
	struct record_want first;
	unsigned d = 0;
	int rc = disk_choose(call, &d, err);

	if (rc)
		return rc;
	if (block && !witness_may_write(&lockd->witness, d, store_of(lockd, d)->foreign_at))
		return err_set(err, RC_BUSY, "try again",
			       "store: its disk showed no block of this cluster");
	area = &lockd->disks[d].area;
	first = block_of(area, block ? lockd->config.node : 1);
	if (block)
		paxos_block_out(sector, block, &first);
	request.sector = first.offset / area->layout.sector_bytes;
	request.bytes = (block ? 1 : nodes_of(area)) * area->layout.arbiter_bytes;
	rc = lockd_submit(lockd, d, &request, err);
	if (rc)
		return rc;
	*store_of(lockd, d) = (struct store){ .is_busy = 1, .call = call };
	call->data = store_of(lockd, d);
	call->gone = call_gone;
	return 0;
}

static void read_run(struct rpc_call *call)
{
	struct err err = { 0 };

	if (submit(call, NULL, &err))
		rpc_call_fail(call, &err);
}

static void write_run(struct rpc_call *call)
{
	struct paxos_block block;
	struct err err = { 0 };

	if (block_read(call, &block, &err) || submit(call, &block, &err))
		rpc_call_fail(call, &err);
}

static void stores_run(struct rpc_call *call)
{
	const struct lockd *lockd = lockd_of(call);
	json_t *stores = json_object();
	char identity[IDENTITY_BYTES];

	for (unsigned i = 0; i < lockd->options.disks_count; i++) {
		const struct lockd_disk *disk = lockd_disk_given(lockd, i);

		if (!disk)
			continue;
		identity_text(&disk->area, identity);
		json_object_set_new(stores, lockd->options.disks[i], json_string(identity));
	}
	rpc_call_ok(call, json_pack("{s:o}", "stores", stores));
}

/* ---- answers ---- */

/* `disk init` writes every block, so zeros are damage too. */
static void blocks_answer(struct rpc_call *call, unsigned d, const uint8_t *data)
{
	const struct hb_area *area = &lockd_of(call)->disks[d].area;
	json_t *blocks = json_array();
	char before[STORE_TEXT_BYTES] = "";
	int is_ours = 0;

	for (uint16_t n = 1; n <= nodes_of(area); n++, data += area->layout.arbiter_bytes) {
		const struct record_want want = block_of(area, n);
		struct paxos_block block;
		enum record_verdict verdict = paxos_block_in(data, &want, &block);
		char text[STORE_TEXT_BYTES];
		struct err err = { 0 };

		/* The client would take these for damage, and write over its own. */
		if (verdict == RECORD_ALIEN || verdict == RECORD_NEWER) {
			err_set(&err, RC_PROTOCOL, "see holdfast disk show",
				"store: the block of node %u is %s", n,
				record_verdict_text(verdict));
			json_decref(blocks);
			rpc_call_fail(call, &err);
			return;
		}
		is_ours |= verdict == RECORD_OK;
		store_text_out(text, &block);
		if (verdict != RECORD_OK) {
			json_array_append_new(blocks, json_null());
			before[0] = '\0';
		} else if (strcmp(text, before) == 0) {
			json_array_append_new(blocks, json_true());
		} else {
			json_array_append_new(blocks, json_string(text));
			memcpy(before, text, sizeof before);
		}
	}
	if (!is_ours)
		store_of(lockd_of(call), d)->foreign_at = clock_now();
	rpc_call_ok(call, json_pack("{s:o}", "blocks", blocks));
}

static void store_answered(struct lockd *lockd, unsigned d, const struct disk_answer *answer)
{
	struct store *store = store_of(lockd, d);
	struct rpc_call *call = store->call;

	store->is_busy = answer->kind == DISK_DONE && answer->is_outstanding;
	store->call = NULL;
	if (!call)
		return;
	if (answer->rc)
		rpc_call_fail(call, answer->err);
	else if (answer->op == DISK_READ)
		blocks_answer(call, d, answer->data);
	else
		rpc_call_ok(call, NULL);
}

/* ---- the part ---- */

static int store_begin(struct lockd *lockd, struct err *err)
{
	struct store *stores = calloc(DISKS_MAX, sizeof *stores);

	*lockd_data(lockd, &lockd_store_part) = stores;
	return stores ? 0 : err_set(err, RC_INTERNAL, NULL, "no memory");
}

static void store_status(struct lockd *lockd, json_t *status)
{
	json_t *stores = json_array();
	char identity[IDENTITY_BYTES];

	for (unsigned d = 0; d < lockd->disks_count; d++) {
		identity_text(&lockd->disks[d].area, identity);
		json_array_append_new(stores, lockd->disks[d].is_known ? json_string(identity)
								       : json_null());
	}
	json_object_set_new(status, "stores", stores);
}

static void store_end(struct lockd *lockd)
{
	free(*lockd_data(lockd, &lockd_store_part));
	*lockd_data(lockd, &lockd_store_part) = NULL;
}

static const struct lockd_op ops[] = {
	{ .name = "stores", .run = stores_run, .needs_active = 1 },
	{ .name = "store-read", .run = read_run, .needs_active = 1 },
	{ .name = "store-write", .run = write_run, .needs_active = 1 },
	{ .name = NULL },
};

const struct lockd_part lockd_store_part = {
	.name = "store",
	.token_bit = LOCKD_TOKEN_STORE,
	.ops = ops,
	.begin = store_begin,
	.answered = store_answered,
	.status = store_status,
	.end = store_end,
};
