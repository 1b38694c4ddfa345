/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: quorum stream cluster/client/ring_wire.c
 *
 * late_request.c - opens a stream to node a of nodes.sh with the first network key, and asks only when stdin has ended.
 *
 * Caller: remote.bats. It prints "open", and then the answer or "ended".
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cluster/client/ring_wire.h"
#include "diskhb/key_io.h"
#include "host/rpc/rpc_request.h"
#include "host/stream/stream.h"

static void opened(struct stream *stream)
{
	static const char request[] = "{\"v\":1,\"id\":1,\"op\":\"status\"}";

	puts("open");
	fflush(stdout);
	while (getchar() != EOF)
		;
	stream_send(stream, request, strlen(request));
}

static void heard(struct stream *stream, const uint8_t *data, size_t bytes)
{
	printf("%.*s\n", (int)bytes, (const char *)data);
	stream_abort(stream);
}

static void ended(struct stream *, const struct err *)
{
	puts("ended");
}

int main(void)
{
	static const struct stream_service service = { .purpose = STREAM_COMMANDS,
						       .version = RPC_VERSION,
						       .message_max = STREAM_MESSAGE_MAX,
						       .opened = opened,
						       .message = heard,
						       .ended = ended };
	uint8_t derived[STREAM_KEY_BYTES];
	char label[9];
	const struct stream_target target = { .hosts = { "10.13.1.1" },
					      .port = 290,
					      .label = label,
					      .key = derived,
					      .timeout_ms = 60000 };
	struct cluster_key key;
	struct ring ring;
	struct err err;

	if (cluster_key_read(NULL, &key, &err))
		return 1;
	ring_first(&ring, key.bytes);
	snprintf(label, sizeof label, "%08" PRIx32, ring.keys[0].id);
	ring_derive(&ring.keys[0], "remote commands", "a", 1, derived);
	stream_connect(uv_default_loop(), &service, &target, NULL);
	return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
