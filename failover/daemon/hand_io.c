/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * hand_io.c - finds packages that were started by hand on other nodes. Caller: turn_io.c.
 *
 * The log knows nothing of them, and their node need not be a member. A start by hand needs all other nodes halted or
 * off. So a node asks the others once in each membership, before its first start (S5). A member tells the log by itself,
 * unless it has no packaged. Then its clusterd is asked until it answers. No time proves anything here, so the admin is told.
 */
#include "failover/daemon/packaged.h"

enum {
	ANSWER_MS = 10000, /* for a node that hangs; clusterd gives a silent one up sooner */
	ASK_AGAIN_MS = 1000,
	TELL_MS = 3000, /* before a missing answer is worth an event */
};

struct peer {
	json_t *names; /* its keys are packages that the log does not show there yet */
	unsigned awaited;
	uint32_t asked, answered; /* its incarnation at that question */
	mono_t again_at;
	struct err err; /* of the last question */
	mono_t tell_at; /* 0: it holds nothing up */
	int is_told;
};

static struct {
	struct rpc_link link;
	json_int_t since;
	mono_t until;
	struct peer peers[CLUSTER_NODES_MAX + 1];
} survey;

static void answered(void *context, const json_t *answer, const struct err *err)
{
	struct peer *peer = context;
	json_t *name;
	size_t i;

	peer->awaited--;
	packaged.has_changed = 1;
	peer->err = err ? *err : (struct err){ 0 };
	if (err)
		return;
	peer->answered = peer->asked;
	json_decref(peer->names);
	peer->names = json_object();
	json_array_foreach (json_object_get(answer, "names"), i, name) {
		json_object_set_new(peer->names, json_string_value(name), json_true());
	}
}

static void peer_ask(unsigned n)
{
	struct peer *peer = &survey.peers[n];
	struct err err;

	peer->asked = peer->awaited ? 0 : packaged.incarnations[n];
	peer->again_at = mono_add_ms(clock_now(), ASK_AGAIN_MS);
	if (rpc_link_ask(&survey.link, "packages-by-hand", json_pack("{s:s}", "on", node_name(n)),
			 answered, peer, &err) == 0)
		peer->awaited++;
}

static void survey_begin(void)
{
	survey.link.loop = &packaged.loop;
	survey.link.daemon = packaged.clusterd.daemon;
	survey.since = packaged.since;
	survey.until = mono_add_ms(clock_now(), ANSWER_MS);
	FOR_EACH_NAMED_NODE (n) {
		json_object_clear(survey.peers[n].names);
		if (n != packaged.self)
			peer_ask(n);
	}
}

/* Returns 0 while its answer is missing. */
static int peer_settle(unsigned n)
{
	struct peer *peer = &survey.peers[n];
	const enum table_mode mode = packaged.modes[n];

	/* What it has told the log is newer. */
	if (packaged.incarnations[n] && (mode == TABLE_SERVING || mode == TABLE_LEAVING)) {
		json_object_clear(peer->names);
		peer->answered = packaged.incarnations[n];
		return 1;
	}
	if (!packaged.incarnations[n] || mode != TABLE_ABSENT ||
	    peer->answered == packaged.incarnations[n])
		return !peer->awaited || turn_is_due(survey.until);
	while (!peer->awaited && turn_is_due(peer->again_at))
		peer_ask(n);
	return 0;
}

static const char *peer_words(unsigned n)
{
	static char text[DAEMON_TEXT_BYTES];
	const struct err *err = &survey.peers[n].err;

	snprintf(text, sizeof text,
		 "%s has no packaged, and does not tell what runs there by hand (%s); "
		 "start packaged there, or see that nothing runs there and halt that node",
		 node_name(n), err->rc ? err->text : "no answer");
	return text;
}

static void peer_watch(unsigned n, int holds_up)
{
	struct peer *peer = &survey.peers[n];

	if (!holds_up) {
		peer->tell_at = (mono_t){ 0 };
		peer->is_told = 0;
		return;
	}
	if (!peer->tell_at.ns)
		peer->tell_at = mono_add_ms(clock_now(), TELL_MS);
	if (peer->is_told || !turn_is_due(peer->tell_at))
		return;
	peer->is_told = 1;
	packaged_tell(DAEMON_WARN, json_object(), "nothing starts on %s: %s",
		      node_name(packaged.self), peer_words(n));
}

const char *hands_wait(void)
{
	FOR_EACH_NAMED_NODE (n)
		if (survey.peers[n].is_told && packaged.world.is_quorate)
			return peer_words(n);
	return NULL;
}

int hands_enter(struct plan_world *world)
{
	int is_whole = 1;

	if (survey.since != packaged.since)
		survey_begin();
	FOR_EACH_NAMED_NODE (n) {
		json_t *names = survey.peers[n].names;
		const int is_settled = n == packaged.self || peer_settle(n);

		is_whole &= is_settled;
		peer_watch(n, !is_settled && packaged.incarnations[n] &&
				      packaged.modes[n] == TABLE_ABSENT);
		FOR_EACH_PACKAGE (p, world) {
			struct copy *copy = &world->states[p].copies[n];

			if (!json_object_get(names, world->packages[p]->name))
				continue;
			if (copy->state == COPY_DETACHED)
				json_object_del(names, world->packages[p]->name);
			copy->state = COPY_DETACHED;
		}
	}
	return is_whole;
}
