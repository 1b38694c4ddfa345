/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fuzz_failover_wire.c - states of packages and entries of the table read back the same; ARP and neighbour
 * advertisements are read within their bounds, and claim one address.
 *
 * LINK: base failover/state_wire.c cluster/client/table_wire.c host/net/ip_wire.c
 */
#include "cluster/client/table_wire.h"
#include "failover/state_wire.h"
#include "host/net/ip_wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void state_try(struct bytes_in in)
{
	uint8_t value[TABLE_VALUE_MAX];
	struct bytes_out out = bytes_out(value, sizeof value);
	struct package_state state, again;

	if (!state_in(&in, &state))
		return;
	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++)
		assert(copy_state_word(state.copies[n].state) &&
		       failure_word(state.copies[n].failure) &&
		       failure_word(state.copies[n].lacks));
	state_out(&out, &state);
	in = bytes_in(value, (size_t)(out.at - value));
	if (!state_in(&in, &again) || bytes_left(&in))
		__builtin_trap();
	assert(memcmp(state.copies, again.copies, sizeof state.copies) == 0);
	assert(state.last_node == again.last_node && state.unrest == again.unrest);
}

static void table_try(struct bytes_in in)
{
	uint8_t again[TABLE_ENTRY_HEAD_BYTES + TABLE_VALUE_MAX];
	struct table_entry entry;

	for (const uint8_t *from = in.at; table_entry_in(&in, &entry); from = in.at) {
		const enum table_mode mode = table_mode_in(entry.value, entry.bytes, 0);
		struct bytes_out out = bytes_out(again, sizeof again);

		table_entry_out(&out, entry.key, entry.value, entry.bytes);
		assert(out.at - again == in.at - from);
		assert(memcmp(again, from, (size_t)(in.at - from)) == 0);
		assert(mode <= TABLE_ABSENT || mode == TABLE_DETACHING || mode == TABLE_WAITING);
	}
}

/* The address is the packet's own, so that the rest of it is looked at. */
static void claim_try(const uint8_t *data, size_t size, uint8_t family)
{
	struct ip ip = { .size = family };
	const size_t at = ip_claim_offset(&ip);

	if (size >= at + family)
		memcpy(ip.bytes, data + at, family);
	if (!ip_is_claimed(data, size, &ip))
		return;
	ip.bytes[family - 1] ^= 1;
	assert(!ip_is_claimed(data, size, &ip));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	state_try(bytes_in(data, size));
	table_try(bytes_in(data, size));
	claim_try(data, size, IP_V4);
	claim_try(data, size, IP_V6);
	return 0;
}
