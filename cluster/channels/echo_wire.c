/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * echo_wire.c - ICMP echoes; see echo_wire.h.
 */
#include "cluster/channels/echo_wire.h"

#include "base/bytes.h"

enum { V4_REQUEST = 8, V4_REPLY = 0, V6_REQUEST = 128, V6_REPLY = 129 };

void echo_out(uint8_t data[ECHO_BYTES], int is_v6, uint64_t token)
{
	struct bytes_out out = bytes_out(data, ECHO_BYTES);
	uint32_t sum = V4_REQUEST;

	/* RFC 1071: the sum works in either byte order. For IPv6 the kernel makes it. */
	for (unsigned shift = 0; shift < 64; shift += 16)
		sum += (uint16_t)(token >> shift);
	while (sum >> 16)
		sum = (sum & 0xffff) + (sum >> 16);
	bytes_put16(&out, is_v6 ? V6_REQUEST : V4_REQUEST);
	bytes_put16(&out, is_v6 ? 0 : (uint16_t)~sum);
	bytes_put64(&out, token);
}

int echo_is_reply(const uint8_t *data, size_t bytes, int is_v6, uint64_t token)
{
	size_t header = is_v6 || !bytes ? 0 : (size_t)(data[0] & 15) * 4;
	struct bytes_in in;

	if (bytes < header + ECHO_BYTES || data[header] != (is_v6 ? V6_REPLY : V4_REPLY))
		return 0;
	in = bytes_in(data + header + ECHO_TOKEN_AT, 8);
	return bytes_get64(&in) == token;
}
