/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * session_core.h - decides which run of a peer's clusterd is listened to, and which of its packets are new.
 *
 * Caller: packet_io.c, with one core for each peer, and with authentic packets alone.
 *
 * A session proves that it lives by repeating our challenge: ASK, ANSWER, CONFIRM prove both sides.
 *
 * Claim: no message is accepted twice, and none that was sent before its session was proven.
 *  1. The challenge starts at random, and changes whenever a new session repeats it.
 *  2. So a session that ended before the present one was proven has never seen it.
 *  3. Packets from before the proof have lower counters than the proof.
 *  4. Later ones pass the window of their channel once, and the seal ties them to that channel.
 *
 * A new session of the same boot is a restart, and is listened to at once. One of another boot is a rival
 * until the present session has been silent for M. If the present one proves itself after the rival has, two
 * machines have one name (S12), and the rival is refused.
 *
 * Ownership: the struct is the caller's. Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_SESSION_CORE_H
#define HOLDFAST_SESSION_CORE_H

#include "base/cluster_conf.h"
#include "cluster/channels/packet_wire.h"

enum {
	SESSION_CHANNELS = CLUSTER_HEARTBEATS_MAX + 1,
	SESSION_WINDOW = 64,
};

struct session_window {
	uint64_t newest;
	uint64_t seen; /* bit n: the counter newest - n */
};

struct session_core {
	uint64_t own; /* our session */
	uint32_t member_ms;
	uint64_t challenge;		 /* goes into each of our greetings */
	uint64_t present, former, rival; /* the peer's sessions; 0: none */
	int rival_is_duplicate;
	/* Of the present session. */
	uint8_t boot[PACKET_BOOT_BYTES];
	uint64_t proof_counter, newest; /* counters, on any channel */
	mono_t heard_at;
	struct session_window windows[SESSION_CHANNELS];
};

struct session_event {
	mono_t now;
	unsigned channel;
	int is_from_home; /* it came from the address that the peer should have */
	const struct packet *packet;
};

struct session_out {
	enum packet_fate fate;
	enum packet_kind reply; /* a greeting for the sender */
	uint64_t echo;		/* of that greeting */
	int ask_home;		/* send ASK to the peer's own addresses */
	int is_new;		/* another session is listened to from now on */
	int is_refused;		/* the peer says that this machine is a duplicate */
};

/* `challenge` is random. */
void session_core_init(struct session_core *core, uint64_t own, uint64_t challenge,
		       uint32_t member_ms);

void session_core_step(struct session_core *core, const struct session_event *event,
		       struct session_out *out);

/* Instead of a step, while this node is halted. Its replay would be new later, so after M the peer must prove itself again. */
void session_core_ignore(struct session_core *core, mono_t now);

/* Has the present session sent a new message, or its proof, within M? */
int session_core_hears(const struct session_core *core, mono_t now);

#endif
