/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * netstore_wire.c - stores behind a network; see netstore_wire.h.
 */
#include "quorum/netstore_wire.h"

#include <sodium/crypto_generichash.h>
#include <stdio.h>

#include "base/crc32c.h"
#include "base/text.h"

#define AREA_MAGIC RECORD_MAGIC('H', 'F', 'q', 'a')
#define FILE_MAGIC RECORD_MAGIC('H', 'F', 'q', 's')

enum {
	CRC_BYTES = 4,
	AREA_BYTES_LEAST = NETSTORE_AREA_BYTES_MAX - VIEW_NODES_MAX * RECORD_BYTES,
	REQUEST_HEAD_BYTES = NETSTORE_REQUEST_BYTES_MAX - RECORD_BYTES,
	ANSWER_HEAD_BYTES = NETSTORE_ANSWER_BYTES_MAX - NETSTORE_AREA_BYTES_MAX,
	SEAL_INDEX = 255, /* no lock disk has it */
};

/* ---- records ---- */

static struct record_want want_of(uint64_t identity, unsigned node, const struct record_seal *seal)
{
	return (struct record_want){ RECORD_PAXOS, (uint16_t)node, identity,
				     (uint64_t)node * RECORD_BYTES, seal };
}

/* Returns 0 if the record is not whole and in its place. Without the key, a sealed one looks forged. */
static int mark_read(const uint8_t *record, uint64_t identity, unsigned node,
		     struct netstore_mark *mark)
{
	struct bytes_in body = bytes_in(record + RECORD_BODY_AT, RECORD_BODY_BYTES);
	const struct record_want want = want_of(identity, node, NULL);
	struct record_head head;

	if (record_in(record, &want, &head) != RECORD_FORGED)
		return 0;
	*mark = (struct netstore_mark){ bytes_get64(&body), head.sequence };
	return 1;
}

int netstore_judge(const struct netstore_area *area, const struct netstore_request *request,
		   struct err *err)
{
	struct netstore_mark asked, held;
	const uint8_t *record;

	if (request->identity != area->identity && (request->identity || request->node))
		return err_set(err, RC_STATE, "it counts once a view names it",
			       "the store was made anew");
	if (!request->node)
		return 0;
	if (!mark_read(request->record, area->identity, request->node, &asked))
		return err_set(err, RC_PROTOCOL, "run the same version of Holdfast on both sides",
			       "the store cannot read the block of node %u", request->node);
	record = area->records[request->node - 1];
	if (!nodes_have(area->used, request->node) ||
	    !mark_read(record, area->identity, request->node, &held))
		return 0;
	if (netstore_mark_before(held, asked) || memcmp(record, request->record, RECORD_BYTES) == 0)
		return 0;
	return err_set(err, RC_STATE,
		       "if that stays, it is of a former cluster: make the store anew",
		       "the store has a later block of node %u", request->node);
}

void netstore_apply(struct netstore_area *area, const struct netstore_request *request)
{
	area->used |= node_bit(request->node);
	memcpy(area->records[request->node - 1], request->record, RECORD_BYTES);
}

nodes_t netstore_survey(const struct netstore_area *area, uint64_t *epoch)
{
	struct netstore_mark mark;
	nodes_t damaged = 0;

	*epoch = 0;
	FOR_EACH_NODE (n, area->used)
		if (!mark_read(area->records[n - 1], area->identity, n, &mark))
			damaged |= node_bit(n);
		else if (mark.epoch > *epoch)
			*epoch = mark.epoch - 1; /* a block is about the successor */
	return damaged;
}

void netstore_seal(struct netstore_request *request, const struct cluster_key *key,
		   const struct paxos_block *block)
{
	struct record_seal seal;
	struct record_want want;

	record_seal_set(&seal, key, request->identity, SEAL_INDEX);
	want = want_of(request->identity, request->node, &seal);
	paxos_block_out(request->record, block, &want);
	explicit_bzero(&seal, sizeof seal);
}

void netstore_unseal(const struct netstore_area *area, const struct cluster_key *key,
		     struct paxos_block blocks[VIEW_NODES_MAX])
{
	struct record_seal seal;

	record_seal_set(&seal, key, area->identity, SEAL_INDEX);
	memset(blocks, 0, VIEW_NODES_MAX * sizeof *blocks);
	FOR_EACH_NODE (n, area->used) {
		const struct record_want want = want_of(area->identity, n, &seal);

		/* An erased block is not an unused one. */
		if (paxos_block_in(area->records[n - 1], &want, &blocks[n - 1]) == RECORD_EMPTY)
			blocks[n - 1].head.verdict = RECORD_FOREIGN;
	}
	explicit_bzero(&seal, sizeof seal);
}

void netstore_access_key(const struct cluster_key *key, const char *cluster,
			 uint8_t access[CLUSTER_KEY_BYTES])
{
	char about[2 * CLUSTER_NAME_BYTES];

	assert(key->is_set);
	snprintf(about, sizeof about, "holdfast arbiterd %s", cluster);
	crypto_generichash(access, CLUSTER_KEY_BYTES, (const uint8_t *)about, strlen(about),
			   key->bytes, sizeof key->bytes);
}

/* ---- messages ---- */

int netstore_area_in(const uint8_t *data, size_t bytes, struct netstore_area *area)
{
	struct bytes_in in = bytes_in(data, bytes);

	if (bytes < AREA_BYTES_LEAST || bytes_get32(&in) != AREA_MAGIC ||
	    bytes_get16(&in) != NETSTORE_VERSION)
		return RC_PROTOCOL;
	area->used = bytes_get16(&in);
	area->identity = bytes_get64(&in);
	area->origin = bytes_get64(&in);
	if (bytes_get32(&in) != crc32c(data, AREA_BYTES_LEAST - CRC_BYTES) || !area->identity ||
	    bytes_left(&in) != (size_t)nodes_count(area->used) * RECORD_BYTES)
		return RC_PROTOCOL;
	FOR_EACH_NODE (n, area->used)
		bytes_get_block(&in, area->records[n - 1], RECORD_BYTES);
	return 0;
}

size_t netstore_area_out(uint8_t data[NETSTORE_AREA_BYTES_MAX], const struct netstore_area *area)
{
	struct bytes_out out = bytes_out(data, NETSTORE_AREA_BYTES_MAX);

	bytes_put32(&out, AREA_MAGIC);
	bytes_put16(&out, NETSTORE_VERSION);
	bytes_put16(&out, area->used);
	bytes_put64(&out, area->identity);
	bytes_put64(&out, area->origin);
	bytes_put32(&out, crc32c(data, AREA_BYTES_LEAST - CRC_BYTES));
	FOR_EACH_NODE (n, area->used)
		bytes_put_block(&out, area->records[n - 1], RECORD_BYTES);
	return (size_t)(out.at - data);
}

int netstore_request_in(const uint8_t *data, size_t bytes, struct netstore_request *request)
{
	struct bytes_in in = bytes_in(data, bytes);

	if (bytes < REQUEST_HEAD_BYTES)
		return RC_PROTOCOL;
	request->node = bytes_get8(&in);
	request->identity = bytes_get64(&in);
	if (request->node > VIEW_NODES_MAX || bytes_left(&in) != (request->node ? RECORD_BYTES : 0))
		return RC_PROTOCOL;
	bytes_get_block(&in, request->record, bytes_left(&in));
	return 0;
}

size_t netstore_request_out(uint8_t data[NETSTORE_REQUEST_BYTES_MAX],
			    const struct netstore_request *request)
{
	struct bytes_out out = bytes_out(data, NETSTORE_REQUEST_BYTES_MAX);

	bytes_put8(&out, (uint8_t)request->node);
	bytes_put64(&out, request->identity);
	bytes_put_block(&out, request->record, request->node ? RECORD_BYTES : 0);
	return (size_t)(out.at - data);
}

/* Up to its NUL, or to the end. */
static void text_in(struct bytes_in *in, char *text, size_t size)
{
	size_t length = strnlen((const char *)in->at, bytes_left(in));

	text_clean(text, size, (const char *)in->at, length);
	in->at += length + (length < bytes_left(in));
}

int netstore_answer_in(const uint8_t *data, size_t bytes, struct netstore_answer *answer)
{
	struct bytes_in in = bytes_in(data, bytes);

	if (bytes < ANSWER_HEAD_BYTES)
		return RC_PROTOCOL;
	answer->err = (struct err){ .rc = -(int)bytes_get8(&in) };
	answer->area.identity = bytes_get64(&in);
	answer->revision = bytes_get64(&in);
	if (!answer->err.rc)
		return netstore_area_in(in.at, bytes_left(&in), &answer->area);
	text_in(&in, answer->err.text, sizeof answer->err.text);
	text_in(&in, answer->err.next, sizeof answer->err.next);
	return 0;
}

size_t netstore_answer_out(uint8_t data[NETSTORE_ANSWER_BYTES_MAX],
			   const struct netstore_answer *answer)
{
	struct bytes_out out = bytes_out(data, NETSTORE_ANSWER_BYTES_MAX);

	bytes_put8(&out, (uint8_t)-answer->err.rc);
	bytes_put64(&out, answer->area.identity);
	bytes_put64(&out, answer->revision);
	if (!answer->err.rc)
		return ANSWER_HEAD_BYTES + netstore_area_out(out.at, &answer->area);
	bytes_put_block(&out, answer->err.text, strlen(answer->err.text) + 1);
	bytes_put_block(&out, answer->err.next, strlen(answer->err.next));
	return (size_t)(out.at - data);
}

/* ---- the file of arbiterd ---- */

void netstore_blank_out(uint8_t data[RECORD_BYTES], uint64_t identity, unsigned node)
{
	const struct record_want want = want_of(identity, node, NULL);

	paxos_block_out(data, &(struct paxos_block){ 0 }, &want);
}

void netstore_header_out(uint8_t data[RECORD_BYTES], const struct netstore_area *area,
			 const uint8_t access[CLUSTER_KEY_BYTES])
{
	struct bytes_out out = bytes_out(data, RECORD_CRC_AT);

	bytes_put32(&out, FILE_MAGIC);
	bytes_put32(&out, NETSTORE_VERSION);
	bytes_put64(&out, area->identity);
	bytes_put_block(&out, access, CLUSTER_KEY_BYTES);
	bytes_put64(&out, area->origin);
	bytes_put_zeros(&out);
	out = bytes_out(data + RECORD_CRC_AT, CRC_BYTES);
	bytes_put32(&out, crc32c(data, RECORD_CRC_AT));
}

int netstore_file_in(const uint8_t *data, size_t bytes, struct netstore_area *area,
		     uint8_t access[CLUSTER_KEY_BYTES])
{
	struct bytes_in in = bytes_in(data, bytes), crc;
	uint8_t blank[RECORD_BYTES];

	if (bytes < RECORD_BYTES || bytes_get32(&in) != FILE_MAGIC)
		return RC_PROTOCOL;
	crc = bytes_in(data + RECORD_CRC_AT, CRC_BYTES);
	if (bytes_get32(&crc) != crc32c(data, RECORD_CRC_AT))
		return RC_PROTOCOL;
	if (bytes_get32(&in) != NETSTORE_VERSION)
		return RC_UNSUPPORTED;
	*area = (struct netstore_area){ .identity = bytes_get64(&in) };
	if (bytes != NETSTORE_FILE_BYTES || !area->identity)
		return RC_PROTOCOL;
	bytes_get_block(&in, access, CLUSTER_KEY_BYTES);
	area->origin = bytes_get64(&in);
	memcpy(area->records, data + RECORD_BYTES, sizeof area->records);
	for (unsigned n = 1; n <= VIEW_NODES_MAX; n++) {
		netstore_blank_out(blank, area->identity, n);
		if (memcmp(blank, area->records[n - 1], RECORD_BYTES) != 0)
			area->used |= node_bit(n);
	}
	return 0;
}
