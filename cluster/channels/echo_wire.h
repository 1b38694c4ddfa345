/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * echo_wire.h - ICMP echoes (RFC 792, RFC 4443), as raw sockets take and give them.
 *
 * Callers: interface_io.c, mtu_io.c. A random token tells their echoes from those of other programs.
 * An echo may be padded with zeros.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_ECHO_WIRE_H
#define HOLDFAST_ECHO_WIRE_H

#include <stddef.h>
#include <stdint.h>

enum { ECHO_TOKEN_AT = 4, ECHO_BYTES = 12, ECHO_REPLY_BYTES_MAX = 60 + ECHO_BYTES };

void echo_out(uint8_t data[ECHO_BYTES], int is_v6, uint64_t token);

/* Is it the reply to that? In IPv4 the header of IP comes first. */
int echo_is_reply(const uint8_t *data, size_t bytes, int is_v6, uint64_t token);

#endif
