/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * handover_wire.c - the codec of a restart of watchdogd; see handover_wire.h.
 */
#include "watchdog/handover_wire.h"

#include "base/bytes.h"
#include "base/rc.h"

enum { MAGIC = 0x48574648, VERSION = 1, HEAD_BYTES = 18, DEVICE_BYTES = 132, CLIENT_BYTES = 73 };

#define LENGTH(devices, clients, connections, steps)                                               \
	(HEAD_BYTES + (DEVICE_BYTES + 5U) * (devices) + (CLIENT_BYTES + 16U) * (clients) +         \
	 8U * (connections) + 16U * (steps))

static_assert(LENGTH(HANDOVER_DEVICES_MAX, HANDOVER_CLIENTS_MAX, HANDOVER_CONNECTIONS_MAX,
		     HANDOVER_STEPS_MAX) <= HANDOVER_BYTES_MAX,
	      "the longest fits");

static void packet_put(struct bytes_out *to, const struct watch_packet *packet)
{
	uint8_t bytes[WATCH_WIRE_BYTES_MAX];
	size_t length = watch_wire_out(packet, bytes);

	bytes_put_block(to, bytes, length);
}

size_t handover_out(const struct handover *handover, uint8_t out[HANDOVER_BYTES_MAX])
{
	struct bytes_out to = bytes_out(out, HANDOVER_BYTES_MAX);

	bytes_put32(&to, MAGIC);
	bytes_put8(&to, VERSION);
	bytes_put8(&to, handover->expiry);
	bytes_put8(&to, handover->devices_count);
	bytes_put8(&to, handover->clients_count);
	bytes_put8(&to, handover->connections_count);
	bytes_put8(&to, handover->steps_count);
	bytes_put64(&to, (uint64_t)handover->stood_ns);
	for (size_t i = 0; i < handover->devices_count; i++) {
		const struct handover_device *device = &handover->devices[i];

		packet_put(&to, &(struct watch_packet){ WATCH_DEVICE, .device = device->facts });
		bytes_put32(&to, (uint32_t)device->number);
		bytes_put8(&to, device->by_write);
	}
	for (size_t i = 0; i < handover->clients_count; i++) {
		const struct handover_client *client = &handover->clients[i];

		packet_put(&to, &(struct watch_packet){ WATCH_CLIENT, .client = client->facts });
		bytes_put64(&to, client->connection);
		bytes_put64(&to, (uint64_t)client->stamp_ns);
	}
	for (size_t i = 0; i < handover->connections_count; i++)
		bytes_put64(&to, handover->connections[i]);
	for (size_t i = 0; i < handover->steps_count; i++) {
		bytes_put64(&to, (uint64_t)handover->steps[i].until_ns);
		bytes_put64(&to, (uint64_t)handover->steps[i].before_ns);
	}
	return (size_t)(to.at - out);
}

static int packet_get(struct bytes_in *from, size_t length, enum watch_type type,
		      struct watch_packet *packet)
{
	int rc = watch_wire_in(from->at, length, packet);

	from->at += length;
	return rc || packet->type != type ? RC_PROTOCOL : 0;
}

static int head_get(struct bytes_in *from, struct handover *handover)
{
	size_t length = bytes_left(from);

	if (length < HEAD_BYTES || bytes_get32(from) != MAGIC || bytes_get8(from) != VERSION)
		return RC_PROTOCOL;
	handover->expiry = bytes_get8(from);
	handover->devices_count = bytes_get8(from);
	handover->clients_count = bytes_get8(from);
	handover->connections_count = bytes_get8(from);
	handover->steps_count = bytes_get8(from);
	handover->stood_ns = (int64_t)bytes_get64(from);
	if (handover->expiry > WATCH_EXPIRY_HARDWARE || handover->devices_count == 0 ||
	    handover->devices_count > HANDOVER_DEVICES_MAX ||
	    handover->clients_count > HANDOVER_CLIENTS_MAX ||
	    handover->connections_count > HANDOVER_CONNECTIONS_MAX ||
	    handover->steps_count > HANDOVER_STEPS_MAX ||
	    length != LENGTH(handover->devices_count, handover->clients_count,
			     handover->connections_count, handover->steps_count))
		return RC_PROTOCOL;
	return 0;
}

int handover_in(const uint8_t *bytes, size_t length, struct handover *handover)
{
	struct bytes_in from = bytes_in(bytes, length);
	struct watch_packet packet;

	memset(handover, 0, sizeof *handover);
	if (head_get(&from, handover))
		return RC_PROTOCOL;
	for (size_t i = 0; i < handover->devices_count; i++) {
		if (packet_get(&from, DEVICE_BYTES, WATCH_DEVICE, &packet))
			return RC_PROTOCOL;
		handover->devices[i].facts = packet.device;
		handover->devices[i].number = (int32_t)bytes_get32(&from);
		handover->devices[i].by_write = bytes_get8(&from);
	}
	for (size_t i = 0; i < handover->clients_count; i++) {
		if (packet_get(&from, CLIENT_BYTES, WATCH_CLIENT, &packet))
			return RC_PROTOCOL;
		handover->clients[i].facts = packet.client;
		handover->clients[i].connection = bytes_get64(&from);
		handover->clients[i].stamp_ns = (int64_t)bytes_get64(&from);
	}
	for (size_t i = 0; i < handover->connections_count; i++)
		handover->connections[i] = bytes_get64(&from);
	for (size_t i = 0; i < handover->steps_count; i++) {
		handover->steps[i].until_ns = (int64_t)bytes_get64(&from);
		handover->steps[i].before_ns = (int64_t)bytes_get64(&from);
	}
	return 0;
}
