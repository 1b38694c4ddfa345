/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fuzz_netstore.c - all that arbiterd and its clients read: greetings, messages, files, and the answers of etcd.
 *
 * LINK: quorum host/stream/stream_wire.c quorum/etcd/reply.c pkg:jansson
 */
#include "host/stream/stream_wire.h"
#include "quorum/etcd/etcd.h"
#include "quorum/seen_wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void area_use(const struct netstore_area *area)
{
	static const struct cluster_key key = { .is_set = 1 };
	struct paxos_block blocks[VIEW_NODES_MAX];
	uint8_t data[NETSTORE_AREA_BYTES_MAX];
	struct netstore_area again;
	uint64_t epoch;

	netstore_survey(area, &epoch);
	netstore_unseal(area, &key, blocks);
	FOR_EACH_NODE (n, area->used)
		assert(blocks[n - 1].head.verdict > RECORD_OK);
	assert(netstore_area_in(data, netstore_area_out(data, area), &again) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	json_t *json = json_loadb((const char *)data, size, 0, NULL);
	uint8_t access[CLUSTER_KEY_BYTES];
	struct stream_greeting greeting;
	struct netstore_request request;
	struct netstore_answer answer;
	struct etcd_reply reply;
	struct seen seen;
	struct err err;

	if (size >= STREAM_GREETING_BYTES && stream_greeting_decode(data, &greeting) == 0)
		assert(strlen(greeting.label) < sizeof greeting.label);
	if (size >= SEEN_BYTES)
		seen_in(data, &seen);
	if (netstore_request_in(data, size, &request) == 0) {
		answer.area = (struct netstore_area){ .identity = request.identity ?: 1 };
		if (netstore_judge(&answer.area, &request, &err) == 0 && request.node)
			netstore_apply(&answer.area, &request);
		area_use(&answer.area);
	}
	if (netstore_answer_in(data, size, &answer) == 0 && !answer.err.rc)
		area_use(&answer.area);
	if (netstore_file_in(data, size, &answer.area, access) == 0)
		area_use(&answer.area);
	if (etcd_reply_read(json, &reply, &err) == 0 && reply.modified)
		area_use(&reply.area);
	json_decref(json);
	return 0;
}
