/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * channel_core.c - one peer on all channels; see channel_core.h.
 */
#include "cluster/channel_core.h"

#include "base/timing_cluster.h"

void channel_core_init(struct channel_core *core, uint32_t own_incarnation, unsigned channels,
		       uint32_t member_ms)
{
	assert(own_incarnation && channels >= 1 && channels <= CHANNELS_MAX);
	*core = (struct channel_core){ .own_incarnation = own_incarnation,
				       .count = channels,
				       .member_ms = member_ms };
}

/* When silence takes the channel one state down. */
static mono_t falls_at(const struct channel_core *core, const struct channel *channel)
{
	if (channel->state == CHANNEL_DOWN)
		return MONO_NEVER;
	if (channel->state == CHANNEL_DEGRADED)
		return mono_add_ms(channel->answered_at, core->member_ms);
	return mono_add_ms(channel->answered_at, timing_beat_ms(core->member_ms) * 3 / 2);
}

static void state_set(struct channel_core *core, unsigned c, enum channel_state state,
		      struct channel_out *out)
{
	if (core->channels[c].state != state)
		out->changed |= 1u << c;
	core->channels[c].state = state;
}

static int is_answer(const struct channel_core *core, const struct message_head *head, mono_t now)
{
	if (head->echo_incarnation != core->own_incarnation || mono_before(now, head->echo) ||
	    mono_reached(now, mono_add_ms(head->echo, core->member_ms)))
		return 0;
	return head->incarnation == core->incarnation || !core->incarnation ||
	       mono_before(core->first_heard_at, head->echo);
}

static void beat_count(struct channel_core *core, const struct channel_event *event,
		       struct channel_out *out)
{
	struct channel *channel = &core->channels[event->channel];
	int32_t ahead = (int32_t)(event->head->beat - channel->beat);

	channel->answered_at = event->now;
	if (channel->good_beats && ahead <= 0)
		return;
	channel->beat = event->head->beat;
	if (ahead != 1)
		channel->good_beats = 0;
	if (channel->good_beats < CHANNEL_GOOD_BEATS)
		channel->good_beats++;
	state_set(core, event->channel,
		  channel->good_beats == CHANNEL_GOOD_BEATS ? CHANNEL_UP : CHANNEL_DEGRADED, out);
}

static void receive(struct channel_core *core, const struct channel_event *event,
		    struct channel_out *out)
{
	const struct message_head *head = event->head;

	assert(event->channel < core->count);
	out->reply = head->incarnation != core->echo_incarnation;
	if (out->reply || mono_before(core->echo, head->stamp)) {
		core->echo_incarnation = head->incarnation;
		core->echo = head->stamp;
	}
	if (!is_answer(core, head, event->now))
		return;
	if (head->incarnation != core->incarnation) {
		core->incarnation = head->incarnation;
		core->first_heard_at = event->now;
		core->serial = 0;
		for (unsigned c = 0; c < core->count; c++) {
			core->channels[c].good_beats = 0;
			state_set(core, c, CHANNEL_DOWN, out);
		}
		out->reply = 1;
	}
	beat_count(core, event, out);
	if (head->serial < core->serial) {
		out->verdict = CHANNEL_OVERTAKEN;
	} else if (head->serial > core->serial) {
		core->serial = head->serial;
		out->verdict = CHANNEL_NEWEST;
		out->reply |= head->wants_reply || core->best == CHANNEL_DOWN;
	}
}

void channel_core_step(struct channel_core *core, const struct channel_event *event,
		       struct channel_out *out)
{
	*out = (struct channel_out){ .verdict = CHANNEL_IGNORE };
	if (event->head)
		receive(core, event, out);
	core->best = CHANNEL_DOWN;
	for (unsigned c = 0; c < core->count; c++) {
		struct channel *channel = &core->channels[c];

		while (mono_reached(event->now, falls_at(core, channel))) {
			channel->good_beats = 0;
			state_set(core, c, channel->state - 1, out);
		}
		if (channel->state > core->best)
			core->best = channel->state;
	}
}

mono_t channel_core_deadline(const struct channel_core *core)
{
	mono_t next = MONO_NEVER;

	for (unsigned c = 0; c < core->count; c++)
		next = mono_min(next, falls_at(core, &core->channels[c]));
	return next;
}

void channel_core_echo(const struct channel_core *core, struct message_head *head)
{
	head->echo_incarnation = core->echo_incarnation;
	head->echo = core->echo;
	head->knows_receiver = core->incarnation && core->incarnation == core->echo_incarnation;
}
