/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * packet_wire.h - the sealed packet that every channel carries.
 *
 * Callers: packet_io.c, session_core.c. docs/internals/format-cluster.md has the bytes.
 *
 * The cipher is XChaCha20-Poly1305. Its key is derived from a key of the ring for one session, which is
 * one run of one clusterd. The seal covers cluster, sender, receiver, channel and the sender's address, so a
 * packet is good nowhere else, and from nowhere else. It does not prove that a packet is new: session_core.h does.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_PACKET_WIRE_H
#define HOLDFAST_PACKET_WIRE_H

#include "cluster/client/ring_wire.h"
#include "cluster/message_wire.h"

enum {
	PACKET_VERSION = 2,
	PACKET_HEAD_BYTES = 46,
	PACKET_EXTRA_BYTES = PACKET_HEAD_BYTES + 16,
	PACKET_BYTES_MAX = PACKET_EXTRA_BYTES + MESSAGE_BYTES_MAX,
	PACKET_BOOT_BYTES = 16,
};

/* Those from PACKET_ASK to PACKET_REFUSE are greetings. */
enum packet_kind {
	PACKET_NONE,
	PACKET_MESSAGE,
	PACKET_ASK,
	PACKET_ANSWER,
	PACKET_CONFIRM,
	PACKET_REFUSE,
	PACKET_DISKS, /* see same_disks_io.h; with the body of a greeting */
	PACKET_KINDS,
};

/* What became of a packet. docs/internals/channels.md explains each. */
enum packet_fate {
	PACKET_ACCEPTED,
	PACKET_MALFORMED,
	PACKET_OTHER_VERSION,
	PACKET_FOREIGN,
	PACKET_OLD_KEY,
	PACKET_WRONG_KEY,
	PACKET_FORGED,
	PACKET_REPLAYED,
	PACKET_STALE,
	PACKET_DUPLICATE,
	PACKET_FATES,
};

/* Where a packet is good. */
struct packet_place {
	uint32_t cluster,
		channel; /* checksums of the cluster's name and of the receiver's address */
	uint8_t to;
	uint8_t source[16]; /* the sender's address, filled up with zeros; sealed, but not sent */
};

struct packet {
	enum packet_kind kind;
	uint8_t from;
	uint64_t session; /* random, not 0 */
	uint64_t counter; /* grows with each packet to this receiver */
	uint64_t salt;	  /* random: a copy of a running machine must not repeat a nonce (S12) */
	/* Of a greeting. PACKET_DISKS has its token in `challenge`, and the id in `echo`. */
	uint64_t challenge;
	uint64_t echo; /* the receiver's challenge; in a refusal, its session */
	uint8_t boot[PACKET_BOOT_BYTES];
	/* Of a message. */
	size_t bytes;
	uint8_t message[MESSAGE_BYTES_MAX];
};

/* Returns the number of bytes. */
size_t packet_seal(uint8_t data[PACKET_BYTES_MAX], const struct ring_key *key,
		   const struct packet_place *place, const struct packet *packet);

/* Returns a fate up to PACKET_FORGED. Unless it is accepted, *packet means nothing. */
enum packet_fate packet_open(const uint8_t *data, size_t bytes, const struct ring *ring,
			     const struct packet_place *place, struct packet *packet);

#endif
