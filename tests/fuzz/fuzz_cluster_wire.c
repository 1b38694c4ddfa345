/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fuzz_cluster_wire.c - a message or a member's file that is accepted encodes to the same bytes.
 *
 * LINK: cluster
 */
#include "base/crc32c.h"
#include "cluster/member_wire.h"
#include "cluster/message_wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static uint8_t file[MEMBER_BYTES_MAX], again[MEMBER_BYTES_MAX];
	static struct store_image image;
	static struct log log;
	struct bytes_out out = bytes_out(file, sizeof file);
	struct message message;

	if (peer_message_in(data, size, &message) == 0)
		assert(peer_message_out(again, &message) == size && memcmp(again, data, size) == 0);
	if (size == 0 || size + 4 > sizeof file)
		return 0;
	/* No fuzzer finds a checksum. */
	bytes_put_block(&out, data, size);
	bytes_put32(&out, crc32c(data, size));
	if (member_in(file, size + 4, 1, &image, &log) == 0)
		assert(member_out(again, 1, &image, &log) == size + 4 &&
		       memcmp(again, file, size + 4) == 0);
	return 0;
}
