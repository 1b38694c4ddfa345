/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * channel_core.h - decides whether one peer answers, on which channels, and as which incarnation.
 *
 * Caller: the dispatcher, with one core for each peer. No clock, no I/O, no allocation.
 *
 * Every message carries its sender's clock, and echoes the newest clock that it has of the receiver.
 * A message is an answer if it echoes this incarnation and a moment of the last M. So an answer
 * proves both directions, and it was written after the moment that it echoes. Leases rest on that.
 * Other messages only start the echo.
 *
 *	down	  no answer for M
 *	degraded  answers come, but a heartbeat is missing among the last CHANNEL_GOOD_BEATS
 *	up	  so many heartbeats in a row were answers
 *
 * Incarnations are random and have no order. Another one replaces the present one only if it echoes
 * a moment after the present one was first heard. A former incarnation was dead by then.
 */
#ifndef HOLDFAST_CHANNEL_CORE_H
#define HOLDFAST_CHANNEL_CORE_H

#include "cluster/message_wire.h"

enum { CHANNELS_MAX = 8, CHANNEL_GOOD_BEATS = 3 };

enum channel_state { CHANNEL_DOWN, CHANNEL_DEGRADED, CHANNEL_UP };

/* What a message is worth. */
enum channel_verdict {
	CHANNEL_IGNORE,	   /* no answer, or the copy from another channel */
	CHANNEL_OVERTAKEN, /* an answer, but a later one has come already */
	CHANNEL_NEWEST,
};

struct channel_event {
	mono_t now;
	const struct message_head *head; /* what has come; NULL: only time has passed */
	unsigned channel;
};

struct channel_out {
	enum channel_verdict verdict;
	int reply;	  /* the peer waits for an echo: send it a message now */
	unsigned changed; /* bit c: the state of channel c has changed */
};

struct channel {
	enum channel_state state;
	mono_t answered_at;
	uint32_t beat;
	unsigned good_beats;
};

struct channel_core {
	uint32_t own_incarnation, member_ms;
	unsigned count;
	struct channel channels[CHANNELS_MAX];
	enum channel_state best; /* of all channels */
	uint32_t incarnation;	 /* of the peer; 0: it has never answered */
	mono_t first_heard_at;
	uint64_t serial;	   /* of its newest answer */
	uint32_t echo_incarnation; /* what we echo */
	mono_t echo;
};

void channel_core_init(struct channel_core *core, uint32_t own_incarnation, unsigned channels,
		       uint32_t member_ms);
void channel_core_step(struct channel_core *core, const struct channel_event *event,
		       struct channel_out *out);
mono_t channel_core_deadline(const struct channel_core *core);

/* Fill in the echo of a message to this peer. */
void channel_core_echo(const struct channel_core *core, struct message_head *head);

#endif
