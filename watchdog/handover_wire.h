/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * handover_wire.h - what a watchdogd tells its successor at a restart: devices, clients, deadlines.
 *
 * Callers: watch_restart_io.c sends and receives it; watch_core.h fills and takes its own share.
 * The successor may be of a later release, which must still read this version. Little-endian:
 *	u32 magic "HFWH"   u8 version   u8 expiry   u8 counts: devices, clients, connections, steps
 *	u64 stood_ns   then the records in the order of their counts
 * A device and a client each begin with their packet of watch_wire.h.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_HANDOVER_WIRE_H
#define HOLDFAST_HANDOVER_WIRE_H

#include "watchdog/client/watch_wire.h"

enum {
	HANDOVER_DEVICES_MAX = 4,
	HANDOVER_CLIENTS_MAX = 32,
	HANDOVER_CONNECTIONS_MAX = HANDOVER_CLIENTS_MAX + 8,
	HANDOVER_STEPS_MAX = 8,
	HANDOVER_BYTES_MAX = 4608,
};

struct handover_device {
	struct watch_device facts;
	int32_t number; /* as in struct device */
	uint8_t by_write;
};

struct handover_client {
	struct watch_client facts;
	uint64_t connection; /* 0: gone without goodbye */
	int64_t stamp_ns;    /* effective time (watch_core.h) */
};

struct handover {
	uint8_t expiry; /* enum watch_expiry */
	uint8_t devices_count, clients_count, connections_count, steps_count;
	int64_t stood_ns;
	struct handover_device devices[HANDOVER_DEVICES_MAX];
	struct handover_client clients[HANDOVER_CLIENTS_MAX];
	uint64_t connections[HANDOVER_CONNECTIONS_MAX]; /* their numbers for the core */
	struct {
		int64_t until_ns, before_ns;
	} steps[HANDOVER_STEPS_MAX]; /* standstills */
};

/* Returns the length in bytes. */
size_t handover_out(const struct handover *handover, uint8_t out[HANDOVER_BYTES_MAX]);

/* 0, or RC_PROTOCOL. */
int handover_in(const uint8_t *bytes, size_t length, struct handover *handover);

#endif
