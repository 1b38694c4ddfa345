/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * reply.c - read what etcd answers; see etcd.h.
 */
#include <sodium/utils.h>
#include <stdlib.h>

#include "host/json.h"
#include "quorum/etcd/etcd.h"

/* The gateway writes 64-bit numbers as texts. */
static uint64_t number_of(const json_t *object, const char *member)
{
	return strtoull(member_text(object, member), NULL, 10);
}

int etcd_reply_read(const json_t *answer, struct etcd_reply *reply, struct err *err)
{
	static const char anew[] = "make the store anew: see DAMAGE in arbiterd(8)";
	const json_t *header = json_object_get(answer, "header");
	const json_t *pair = json_array_get(json_object_get(answer, "kvs"), 0);
	const char *value = member_text(pair, "value");
	uint8_t data[NETSTORE_AREA_BYTES_MAX];
	size_t bytes;

	*reply = (struct etcd_reply){ .cluster = number_of(header, "cluster_id"),
				      .revision = number_of(header, "revision"),
				      .modified = number_of(pair, "mod_revision") };
	if (!reply->cluster || !reply->revision || (pair && !reply->modified))
		return err_set(err, RC_PROTOCOL, "check ETCD_URL", "the answer is not etcd's");
	if (!pair)
		return 0;
	if (sodium_base642bin(data, sizeof data, value, strlen(value), NULL, &bytes, NULL,
			      sodium_base64_VARIANT_ORIGINAL) ||
	    netstore_area_in(data, bytes, &reply->area))
		return err_set(err, RC_STATE, anew,
			       "its value in etcd is damaged, or of another version");
	if (reply->area.origin != reply->cluster)
		return err_set(err, RC_STATE, anew,
			       "it was made in another etcd cluster, and restored from a backup");
	return 0;
}
