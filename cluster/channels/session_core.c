/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * session_core.c - the sessions of one peer; see session_core.h.
 */
#include "cluster/channels/session_core.h"

#include <assert.h>
#include <string.h>

static const enum packet_kind replies[PACKET_KINDS] = {
	[PACKET_ASK] = PACKET_ANSWER,
	[PACKET_ANSWER] = PACKET_CONFIRM,
};

void session_core_init(struct session_core *core, uint64_t own, uint64_t challenge,
		       uint32_t member_ms)
{
	*core = (struct session_core){ .own = own, .challenge = challenge, .member_ms = member_ms };
}

int session_core_hears(const struct session_core *core, mono_t now)
{
	return core->present && !mono_reached(now, mono_add_ms(core->heard_at, core->member_ms));
}

void session_core_ignore(struct session_core *core, mono_t now)
{
	if (core->present && !session_core_hears(core, now))
		session_core_init(core, core->own, core->challenge + 1, core->member_ms);
}

/* Returns 0, and changes nothing, for a counter that was seen or is too old to tell. */
static int window_take(struct session_window *window, uint64_t counter)
{
	uint64_t age;

	if (counter > window->newest) {
		uint64_t ahead = counter - window->newest;

		window->seen = ahead < SESSION_WINDOW ? window->seen << ahead : 0;
		window->newest = counter;
	}
	age = window->newest - counter;
	if (age >= SESSION_WINDOW || window->seen >> age & 1)
		return 0;
	window->seen |= UINT64_C(1) << age;
	return 1;
}

static int is_proof(const struct session_core *core, const struct packet *packet)
{
	return (packet->kind == PACKET_ANSWER || packet->kind == PACKET_CONFIRM) &&
	       packet->echo == core->challenge;
}

static void from_present(struct session_core *core, const struct session_event *event,
			 struct session_out *out)
{
	const struct packet *packet = event->packet;

	if (packet->counter <= core->proof_counter)
		return;
	if (!window_take(&core->windows[event->channel], packet->counter)) {
		out->fate = PACKET_REPLAYED;
		return;
	}
	/* What one channel has held back must not keep an ended session alive. Only messages always go on all. */
	if (packet->kind == PACKET_MESSAGE && packet->counter > core->newest) {
		core->newest = packet->counter;
		core->heard_at = event->now;
	}
	out->fate = PACKET_ACCEPTED;
	out->reply = replies[packet->kind];
	out->is_refused = packet->kind == PACKET_REFUSE && packet->echo == core->own;
	if (!core->rival || core->rival_is_duplicate)
		return;
	core->rival_is_duplicate = is_proof(core, packet);
	if (packet->kind == PACKET_MESSAGE)
		out->reply = PACKET_ASK;
}

static void from_rival(struct session_core *core, const struct session_event *event,
		       struct session_out *out)
{
	if (event->packet->session != core->rival) {
		core->rival = event->packet->session;
		core->rival_is_duplicate = 0;
		out->ask_home = 1;
	} else if (core->rival_is_duplicate && session_core_hears(core, event->now)) {
		out->fate = PACKET_DUPLICATE;
		out->reply = PACKET_REFUSE;
		out->echo = core->rival;
	}
}

static int is_rival(const struct session_core *core, const struct session_event *event)
{
	const struct packet *packet = event->packet;

	if (!event->is_from_home)
		return 1;
	return session_core_hears(core, event->now) &&
	       (packet->session == core->rival ||
		memcmp(packet->boot, core->boot, PACKET_BOOT_BYTES) != 0);
}

static void session_take(struct session_core *core, const struct session_event *event,
			 struct session_out *out)
{
	const struct packet *packet = event->packet;

	/* If the former session still lives, what looked like its restart is a copy of its machine. */
	core->rival = packet->session == core->former ? core->present : 0;
	core->rival_is_duplicate = 0;
	core->former = core->present;
	core->present = packet->session;
	core->proof_counter = core->newest = packet->counter;
	core->heard_at = event->now;
	memcpy(core->boot, packet->boot, PACKET_BOOT_BYTES);
	memset(core->windows, 0, sizeof core->windows);
	out->fate = PACKET_ACCEPTED;
	out->is_new = 1;
}

void session_core_step(struct session_core *core, const struct session_event *event,
		       struct session_out *out)
{
	const struct packet *packet = event->packet;

	assert(event->channel < SESSION_CHANNELS && packet->session);
	*out = (struct session_out){ .fate = PACKET_STALE, .echo = packet->challenge };
	if (packet->session == core->present) {
		from_present(core, event, out);
		return;
	}
	out->reply = packet->kind == PACKET_MESSAGE ? PACKET_ASK : replies[packet->kind];
	if (!is_proof(core, packet))
		return;
	core->challenge++;
	if (is_rival(core, event))
		from_rival(core, event, out);
	else
		session_take(core, event, out);
}
