/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * disk_store_io.c - a lock disk as an arbiter; see disk_store_io.h.
 */
#include "cluster/disk_store_io.h"

#include <inttypes.h>

#include "base/rc.h"

int disk_store_post(struct rpc_client *client, uint64_t identity, unsigned node,
		    const struct paxos_block *block, json_int_t *id, struct err *err)
{
	json_t *fields = json_pack("{s:o}", "store", json_sprintf("%016" PRIx64, identity));
	char text[STORE_TEXT_BYTES];

	if (block) {
		store_text_out(text, block);
		json_object_set_new(fields, "node", json_integer(node));
		json_object_set_new(fields, "block", json_string(text));
	}
	return rpc_client_post(client, block ? "store-write" : "store-read", fields, id, err);
}

int disk_store_answer(const json_t *answer, struct paxos_block blocks[VIEW_NODES_MAX],
		      struct err *err)
{
	const json_t *texts = json_object_get(answer, "blocks");
	const char *cause = json_string_value(json_object_get(answer, "cause"));
	const char *error = json_string_value(json_object_get(answer, "error"));
	int rc = cause ? rc_from_word(cause) : 0;

	if (!json_is_true(json_object_get(answer, "ok")))
		return err_set(err, rc < 0 ? rc : RC_PROTOCOL, NULL, "%s",
			       error ? error : "lockd: its answer makes no sense");
	for (size_t i = 0; i < VIEW_NODES_MAX; i++)
		store_text_in(json_string_value(json_array_get(texts, i)), &blocks[i]);
	return 0;
}
