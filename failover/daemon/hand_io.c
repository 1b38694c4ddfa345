/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * hand_io.c - finds instances that run outside the cluster's control, and that the log lacks.
 *
 * Caller: turn_io.c.
 *
 * break-glass starts a package while no log can be written, and its node need not join the next
 * cluster. So packaged asks all nodes before its first start in a membership, asks each node that
 * joins, and asks again after a break-glass on its own machine (S5).
 *
 *  - An instance that was started from the log's configuration is entered as detached. Its package
 *    then starts nowhere else.
 *  - Anything else makes the node *doubted*, and no package starts. The doubt goes into the log, so
 *    it outlasts the node's silence. A clean answer ends it, or `holdfast package forget NODE`.
 *
 * A member must answer. A silent node that is neither a member nor doubted holds up nothing.
 */
#include "cluster/client/keepers_io.h"
#include "failover/daemon/packaged.h"

constexpr int ANSWER_MS = 10'000; /* for a node that hangs; clusterd detects silence sooner */
constexpr int ASK_AGAIN_MS = 1'000;
constexpr int WARN_MS = 3'000; /* before a wait is worth an event */

struct peer {
	json_t *answer;	   /* the last one, without the instances that the log has by now */
	struct err err;	   /* of the last question */
	bool has_reply;	   /* an answer or silence, and still valid */
	bool is_awaited;   /* a question is open */
	bool is_too_early; /* the open question is older than the reason to ask again */
	bool owes_doubt;   /* the log has yet to take it */
	bool was_doubted;  /* by the log, at the last turn */
	bool has_warned;
	char unknown[PACKAGE_NAME_BYTES]; /* unknown_instance() when the answer came; "": none */
	uint32_t incarnation;
	mono_t ask_at, give_up_at;
	mono_t warn_at; /* 0: the node holds up nothing */
};

static struct {
	struct rpc_link link;
	json_int_t since; /* the membership */
	long claims;	  /* keepers_claims() before the questions */
	bool is_logged;	  /* all that was started by hand on this node */
	struct peer peers[CLUSTER_NODES_MAX + 1];
} survey;

static bool list_has(const json_t *answer, const char *list, const char *name)
{
	const json_t *item;
	size_t i;

	json_array_foreach (json_object_get(answer, list), i, item) {
		if (json_is_string(item) && strcmp(json_string_value(item), name) == 0)
			return true;
	}
	return false;
}

/* An instance whose configuration the log lacks may use what any package uses. nullptr: none. */
static const char *unknown_instance(const json_t *answer)
{
	const char *name;
	struct err ignored;
	json_t *item;
	size_t i;

	json_object_foreach (json_object_get(answer, "checksums"), name, item) {
		const int p = mirror_find(name, &ignored);

		if (p < 0 || json_integer_value(item) != mirror_sum((unsigned)p))
			return name;
	}
	json_array_foreach (json_object_get(answer, "detached"), i, item) {
		if (json_is_string(item) && mirror_find(json_string_value(item), &ignored) < 0)
			return json_string_value(item);
	}
	return nullptr;
}

/* ---- asking ---- */

static void reply_expire(struct peer *peer)
{
	peer->has_reply = false;
	peer->is_too_early = peer->is_awaited;
	peer->ask_at = clock_now();
	peer->give_up_at = mono_add_ms(clock_now(), ANSWER_MS);
}

static void replied(void *context, const json_t *answer, const struct err *err)
{
	struct peer *peer = context;

	packaged.has_changed = 1;
	peer->is_awaited = false;
	if (peer->is_too_early)
		return;
	peer->err = err ? *err : (struct err){};
	/* S1: a question that was lost on this node, or put off, does not show silence. */
	peer->has_reply = !err || (answer && err->rc != RC_BUSY);
	peer->give_up_at = mono_add_ms(clock_now(), ANSWER_MS);
	if (!err) {
		json_decref(peer->answer);
		peer->answer = json_deep_copy(answer);
		snprintf(peer->unknown, sizeof peer->unknown, "%s", unknown_instance(answer) ?: "");
	}
}

static void peer_ask(unsigned n)
{
	struct peer *peer = &survey.peers[n];
	struct err err;

	while (!peer->is_awaited && turn_is_due(peer->ask_at)) {
		peer->is_awaited = true;
		peer->is_too_early = false;
		peer->ask_at = mono_add_ms(clock_now(), ASK_AGAIN_MS);
		if (rpc_link_ask(&survey.link, "packages-by-hand",
				 json_pack("{s:s}", "on", node_name(n)), replied, peer, &err))
			replied(peer, nullptr, &err);
	}
}

static void survey_begin(void)
{
	survey.link.loop = &packaged.loop;
	survey.link.daemon = packaged.clusterd.daemon;
	survey.since = packaged.since;
	survey.claims = keepers_claims();
	FOR_EACH_NAMED_NODE (n) {
		json_object_clear(survey.peers[n].answer);
		survey.peers[n].unknown[0] = '\0';
		survey.peers[n].incarnation = packaged.incarnations[n];
		reply_expire(&survey.peers[n]);
	}
}

/* A member that has not written its status to the log yet holds up starts by that alone. */
static bool must_answer(unsigned n)
{
	return packaged.incarnations[n] && packaged.modes[n] != TABLE_UNTOLD;
}

/* Does a packaged on that node keep the log up to date? */
static bool logs_itself(unsigned n)
{
	return n == packaged.self || (must_answer(n) && packaged.modes[n] != TABLE_ABSENT);
}

/* ---- doubts ---- */

[[gnu::format(printf, 1, 2)]] static const char *text_of(const char *format, ...)
{
	static char text[DAEMON_TEXT_BYTES];
	va_list ap;

	va_start(ap, format);
	daemon_format(text, format, ap);
	va_end(ap);
	return text;
}

/* Why the last reply of a node makes it doubted, and what to do. nullptr: it does not. */
static const char *reply_doubt(unsigned n)
{
	const struct peer *peer = &survey.peers[n];
	const char *unknown = peer->unknown, *node = node_name(n);
	const json_t *unclean = json_array_get(json_object_get(peer->answer, "leftovers"), 0);

	if (peer->err.rc == RC_STATE)
		return text_of("%s cannot list the packages that were started there by hand (%s); "
			       "fix that",
			       node, peer->err.text);
	if (peer->err.rc)
		return nullptr;
	if (unknown[0])
		return text_of(
			"package %s %s on %s, from a file that the cluster does not have; there: "
			"holdfast package give-back --stop %s",
			unknown,
			list_has(peer->answer, "detached", unknown) ? "runs detached"
								    : "was started by hand",
			node, unknown);
	if (json_is_string(unclean))
		return text_of("package %s did not stop cleanly on %s; clean up there, then: "
			       "holdfast package give-back --stop %s",
			       json_string_value(unclean), node, json_string_value(unclean));
	if (member_is_true(peer->answer, "claimed"))
		return text_of("somebody is starting a package by hand on %s; let that break-glass "
			       "finish, or end it",
			       node);
	return nullptr;
}

static bool has_clean_answer(unsigned n)
{
	return survey.peers[n].has_reply && !survey.peers[n].err.rc && !reply_doubt(n);
}

static bool is_doubted(unsigned n)
{
	return (survey.peers[n].owes_doubt || packaged.is_doubted[n]) && !has_clean_answer(n);
}

static void doubt_follow(unsigned n)
{
	struct peer *peer = &survey.peers[n];
	const bool is_logged = packaged.is_doubted[n];

	/* Another node may have had a newer answer than this one. */
	if (is_logged && !peer->was_doubted && !peer->owes_doubt)
		reply_expire(peer);
	peer->was_doubted = is_logged;
	peer->owes_doubt = !is_logged && !has_clean_answer(n) &&
			   (peer->owes_doubt || (peer->has_reply && reply_doubt(n)));
}

static const char *wait_text(unsigned n)
{
	const struct peer *peer = &survey.peers[n];
	const char *node = node_name(n), *doubt = reply_doubt(n);

	if (doubt)
		return doubt;
	if (is_doubted(n))
		return text_of(
			"%s may have started a package by hand, and no longer answers; start "
			"its clusterd, or switch it off and confirm that: holdfast package forget "
			"%s",
			node, node);
	return text_of("%s does not list the packages started there by hand (%s); see holdfast "
		       "status there",
		       node, peer->err.rc ? peer->err.text : "no answer");
}

const char *hands_doubt(unsigned node)
{
	return is_doubted(node) || packaged.is_doubted[node] ? wait_text(node) : nullptr;
}

bool hands_doubts_out(struct bytes_out *out)
{
	FOR_EACH_NAMED_NODE (n)
		if (is_doubted(n) != packaged.is_doubted[n] &&
		    !mirror_doubt_out(out, n, is_doubted(n)))
			return false;
	return true;
}

/* ---- instances for the log ---- */

/* Once the log has an instance, an old answer must not bring it back after its end. */
static void name_drop(struct peer *peer, const char *list, const char *name)
{
	json_t *names = json_object_get(peer->answer, list);

	for (size_t i = json_array_size(names); i-- > 0;)
		if (strcmp(json_string_value(json_array_get(names, i)) ?: "", name) == 0)
			json_array_remove(names, i);
}

/* Enter what runs by hand on a node. Returns false while that node has yet to do so itself. */
static bool running_enter(struct plan_world *world, unsigned n)
{
	bool is_done = true;

	FOR_EACH_PACKAGE (p, world) {
		struct copy *copy = &world->states[p].copies[n];

		if (!list_has(survey.peers[n].answer, "names", world->packages[p]->name))
			continue;
		if (copy->state == COPY_DETACHED && !copy->is_unseen) {
			name_drop(&survey.peers[n], "names", world->packages[p]->name);
		} else if (logs_itself(n)) {
			is_done = false; /* the instance may have stopped since the answer */
		} else {
			copy->state = COPY_DETACHED;
			copy->is_unseen = 0;
		}
	}
	return is_done;
}

/* Whoever has started the package elsewhere had a proof for this node, or took the risk. */
static bool runs_elsewhere(unsigned p, unsigned node)
{
	const struct package *package = packaged.world.packages[p];
	unsigned count = 0;

	FOR_EACH_NAMED_NODE (n) {
		const struct copy *copy = &packaged.world.states[p].copies[n];
		const bool is_current = must_answer(n) && logs_itself(n) &&
					packaged.world.nodes[n].state != NODE_LOST;

		count += n != node && ((is_current && copy->state && !copy->is_unseen) ||
				       list_has(survey.peers[n].answer, "here", package->name));
	}
	return count >= package->copies;
}

/* Enter the instances of one list of an answer as detached. Returns whether the log had them all.
 * "detached": a log from a backup may lack those. "unseen": an earlier boot of the node has started
 * those by hand, so only an operator can tell that they have ended (S12). */
static bool former_enter(struct plan_world *world, unsigned n, const char *list)
{
	const bool is_unseen = strcmp(list, "unseen") == 0;
	bool was_logged = true;

	static_assert((int)KEEPERS_DETACHED == COPY_DETACHED, "clusterd reads the reports");
	FOR_EACH_PACKAGE (p, world) {
		struct copy *copy = &world->states[p].copies[n];

		if (!list_has(survey.peers[n].answer, list, world->packages[p]->name))
			continue;
		if ((copy->state == COPY_DETACHED && copy->is_unseen >= is_unseen) ||
		    runs_elsewhere(p, n)) {
			name_drop(&survey.peers[n], list, world->packages[p]->name);
			continue;
		}
		copy->state = COPY_DETACHED;
		copy->is_unseen = is_unseen;
		was_logged = false;
	}
	return was_logged;
}

/* ---- the survey ---- */

static void wait_warn(unsigned n, bool holds_up)
{
	struct peer *peer = &survey.peers[n];

	if (!holds_up) {
		peer->warn_at = (mono_t){};
		peer->has_warned = false;
		return;
	}
	if (!peer->warn_at.ns)
		peer->warn_at = mono_add_ms(clock_now(), WARN_MS);
	if (peer->has_warned || !turn_is_due(peer->warn_at))
		return;
	peer->has_warned = true;
	packaged_tell(DAEMON_WARN, json_object(), "nothing starts on %s: %s",
		      node_name(packaged.self), wait_text(n));
}

const char *hands_wait(void)
{
	FOR_EACH_NAMED_NODE (n)
		if (survey.peers[n].has_warned && packaged.world.is_quorate)
			return wait_text(n);
	return nullptr;
}

/* Returns whether packages may start, as far as this node goes. */
static bool peer_settle(struct plan_world *world, unsigned n)
{
	struct peer *peer = &survey.peers[n];
	bool is_clean, is_needed;

	if (must_answer(n) && peer->incarnation != packaged.incarnations[n]) {
		peer->incarnation = packaged.incarnations[n];
		reply_expire(peer);
	}
	doubt_follow(n);
	is_clean = running_enter(world, n) && has_clean_answer(n);
	is_needed = peer->err.rc == RC_BUSY || must_answer(n) || n == packaged.self ||
		    is_doubted(n);
	/* A silent node is asked too: its clusterd may return without joining. */
	if (!is_clean)
		peer_ask(n);
	wait_warn(n, !is_clean && is_needed);
	return is_clean || (!is_needed && (peer->has_reply ||
					   (peer->is_awaited && turn_is_due(peer->give_up_at))));
}

bool hands_are_current(void)
{
	return survey.since == packaged.since && survey.claims == keepers_claims();
}

bool hands_are_logged(void)
{
	return survey.is_logged && hands_are_current();
}

bool hands_enter(struct plan_world *world)
{
	const bool was_logged = hands_are_logged();
	bool is_complete = true;

	if (!hands_are_current())
		survey_begin();
	FOR_EACH_NAMED_NODE (n)
		is_complete &= peer_settle(world, n);
	survey.is_logged = is_complete;
	if (!is_complete)
		return false;
	FOR_EACH_NAMED_NODE (n) {
		/* A member stops a detached instance that the log lacks. */
		if (logs_itself(n))
			json_object_del(survey.peers[n].answer, "detached");
		else if (must_answer(n) || !packaged.incarnations[n])
			former_enter(world, n, "detached");
		if (!former_enter(world, n, "unseen") && n == packaged.self)
			survey.is_logged = false;
	}
	if (survey.is_logged && !was_logged)
		spares_outdate();
	return true;
}
