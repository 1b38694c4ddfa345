/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * hand_io.c - finds packages that were started by hand on other nodes. Caller: turn_io.c.
 *
 * The log knows nothing of them, and their node need not be a member. A start by hand needs all other nodes halted or
 * off. So a node asks all nodes, itself too, in each membership before its first start (S5). The node of that
 * start needs only to lack quorum, and may stay a member. So a node asks again after each claim on its own machine.
 *
 *  1. A start by hand makes its claim before it looks at the others for the last time, and keeps it until the package is there.
 *  2. If that look comes after this node became a member, the start is refused, or its claim has made this node ask again.
 *  3. Otherwise the answer shows the claim or the package. A node with a claim is asked again. A claim ends with its process.
 *  4. A member with packaged tells the log by itself, and is asked again until it has. For other nodes this one does that.
 *  5. A copy from a file that the log lacks, or with other guarded disks, may use what any package uses. Its node is asked again until that copy is gone,
 *     and until an operator has vouched for its leftovers, or for its end with an earlier boot.
 *  6. What a failed stop by hand has left is told by whoever hears of it (S11). Its own node may be halted, or count as lost.
 *  7. A copy that an earlier boot has started is entered as detached and unseen, so it needs an operator's word (S12).
 *     But not if the package has run elsewhere during this membership: whoever started it there had a proof, or took the risk.
 *  8. A claim, such a copy of step 5, and "I cannot tell" are doubts. Whoever hears of one puts it into the log, with the boot
 *     that has answered. So it outlasts that node's silence, and every restart here.
 *  9. A later answer of that boot ends it. Another boot may be a clone (S12), so that needs an operator's word, as silence does.
 *     If a second boot raises a doubt too, no answer ends it.
 * 10. The log also names the boot that has a node's detached copies. What another boot has stopped is none of them.
 * 11. A log from a backup may lack a detached copy. It is entered, with the exception of step 7.
 * 12. A detached copy may have another file than the log, after an apply or a restore. Step 5 holds for it until its text has
 *     shown that the log names all that it uses.
 *
 * A member is asked until it answers, and so is any node that is in doubt. So is a silent one, but nothing waits for that.
 * No time proves anything here, so the admin is told.
 */
#include "base/crc32c.h"
#include "cluster/client/keepers_io.h"
#include "failover/daemon/packaged.h"

enum {
	ANSWER_MS = 10000, /* for a node that hangs; clusterd gives a silent one up sooner */
	ASK_AGAIN_MS = 1000,
	SILENT_MS = 2000, /* more, before a silent node that is no member is asked again */
	TELL_MS = 3000,	  /* before a missing answer is worth an event */
};

#define ANY_BOOT "?" /* an answer that has not named one */

struct peer {
	json_t *names;		    /* its keys are packages that the log does not show there yet */
	json_t *left;		    /* the same, for leftovers */
	json_t *here;		    /* the same, for all copies that are there now */
	json_t *unseen;		    /* the same, for copies of an earlier boot */
	json_t *detached;	    /* the same, for step 11 */
	json_t *texts;		    /* by name, for step 12 */
	int is_starting;	    /* it has a package that it has yet to tell the log */
	int has_claim, cannot_tell; /* by its last word; silence changes neither (S1) */
	char boot[MACHINE_BOOT_TEXT_BYTES];   /* of its last answer */
	char logged[MACHINE_BOOT_TEXT_BYTES]; /* the doubt, as last seen in the log */
	int is_hearsay;			      /* this node has had no answer since */
	int is_unasked; /* the last question was lost with this node's own clusterd */
	char stranger
		[PACKAGE_NAME_BYTES]; /* it was started there from a file that the log lacks; "": none */
	int stranger_runs, stranger_is_detached;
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
	long claims; /* of this machine, before the questions */
	mono_t until;
	unsigned ran_on[PACKAGES_MAX]; /* step 7; node n is bit n - 1 */
	int is_logged;		       /* all of this node */
	int is_whole;		       /* no answer is missing */
	struct peer peers[CLUSTER_NODES_MAX + 1];
} survey;

/* One that has not told the log anything yet holds up starts by that alone. */
static int must_answer(unsigned n)
{
	return packaged.incarnations[n] && packaged.modes[n] != TABLE_UNTOLD;
}

static int tells_by_itself(unsigned n)
{
	return n == packaged.self || (must_answer(n) && packaged.modes[n] != TABLE_ABSENT);
}

static int is_logged_file(int p, const json_t *sum)
{
	return p >= 0 && json_integer_value(sum) == mirror_sum((unsigned)p);
}

/* Step 5. NULL: there is none. */
static const char *stranger_by_hand(json_t *checksums)
{
	const char *name;
	struct err ignored;
	json_t *sum;

	json_object_foreach (checksums, name, sum) {
		if (!is_logged_file(mirror_find(name, &ignored), sum))
			return name;
	}
	return NULL;
}

/* Step 12. NULL: there is none. */
static const char *stranger_detached(const struct peer *peer, json_t *checksums)
{
	const char *name;
	struct err ignored;
	json_t *sum;

	json_object_foreach (checksums, name, sum) {
		const int p = mirror_find(name, &ignored);
		const char *text = member_text(peer->texts, name);

		if (!is_logged_file(p, sum) &&
		    (p < 0 || crc32c(text, strlen(text)) != json_integer_value(sum) ||
		     apply_text_misfit(text, packaged.world.packages[p])))
			return name;
	}
	return NULL;
}

static void stranger_find(struct peer *peer, const json_t *answer)
{
	const char *by_hand = stranger_by_hand(json_object_get(answer, "checksums")), *detached;

	peer->texts = peer->texts ?: json_object();
	json_object_update(peer->texts, json_object_get(answer, "texts"));
	detached = stranger_detached(peer, json_object_get(answer, "detached_checksums"));
	peer->stranger_is_detached = detached && !by_hand;
	/* The next question asks for its text. */
	if (peer->stranger_is_detached && strcmp(detached, peer->stranger) != 0)
		peer->again_at = clock_now();
	snprintf(peer->stranger, sizeof peer->stranger, "%s", by_hand ?: detached ?: "");
	peer->stranger_runs = json_object_get(peer->names, peer->stranger) != NULL;
}

static void keys_set(json_t **keys, const json_t *names)
{
	json_t *name;
	size_t i;

	json_decref(*keys);
	*keys = json_object();
	json_array_foreach (names, i, name) {
		json_object_set_new(*keys, json_string_value(name), json_true());
	}
}

static int doubt_is_unlogged(const struct peer *peer);

static void answered(void *context, const json_t *answer, const struct err *err)
{
	struct peer *peer = context;
	const char *boot = member_text(answer, "boot")[0] ? member_text(answer, "boot") : ANY_BOOT;
	const int has_spoken = !err || err->rc == RC_STATE;

	peer->awaited--;
	packaged.has_changed = 1;
	/* Step 9 needs the first boot in the log. This one is asked again. */
	if (has_spoken && strcmp(boot, peer->boot) != 0 && doubt_is_unlogged(peer))
		return;
	peer->err = err ? *err : (struct err){ 0 };
	peer->is_unasked = err && !answer;
	peer->cannot_tell = err && (peer->cannot_tell || err->rc == RC_STATE);
	if (has_spoken) {
		peer->is_hearsay = 0;
		snprintf(peer->boot, sizeof peer->boot, "%s", boot);
	}
	if (err)
		return;
	peer->answered = peer->asked;
	peer->is_starting = 0;
	peer->has_claim = member_is_true(answer, "claimed");
	keys_set(&peer->names, json_object_get(answer, "names"));
	keys_set(&peer->here, json_object_get(answer, "here"));
	keys_set(&peer->left, json_object_get(answer, "leftovers"));
	keys_set(&peer->unseen, json_object_get(answer, "unseen"));
	keys_set(&peer->detached, json_object_get(answer, "detached"));
	stranger_find(peer, answer);
}

static void peer_ask(unsigned n)
{
	struct peer *peer = &survey.peers[n];
	struct err err;

	peer->asked = peer->awaited ? 0 : packaged.incarnations[n];
	peer->again_at = mono_add_ms(clock_now(), ASK_AGAIN_MS);
	if (peer->is_unasked)
		survey.until = mono_add_ms(clock_now(), ANSWER_MS);
	peer->is_unasked = rpc_link_ask(&survey.link, "packages-by-hand",
					json_pack("{s:s, s:s}", "on", node_name(n), "text_of",
						  peer->stranger),
					answered, peer, &err) != 0;
	peer->awaited += !peer->is_unasked;
}

static void survey_begin(void)
{
	survey.link.loop = &packaged.loop;
	survey.link.daemon = packaged.clusterd.daemon;
	survey.since = packaged.since;
	survey.claims = keepers_claims();
	survey.until = mono_add_ms(clock_now(), ANSWER_MS);
	memset(survey.ran_on, 0, sizeof survey.ran_on);
	FOR_EACH_NAMED_NODE (n) {
		json_object_clear(survey.peers[n].names);
		json_object_clear(survey.peers[n].unseen);
		json_object_clear(survey.peers[n].here);
		json_object_clear(survey.peers[n].left);
		json_object_clear(survey.peers[n].detached);
		survey.peers[n].answered = 0;
		peer_ask(n);
	}
}

/* Any other state is that of a former copy, which has stopped without quorum. */
static int log_lacks(const json_t *names, unsigned n)
{
	FOR_EACH_PACKAGE (p, &packaged.world)
		if (json_object_get(names, packaged.world.packages[p]->name) &&
		    packaged.world.states[p].copies[n].state != COPY_DETACHED)
			return 1;
	return 0;
}

static int has_told_a_doubt(const struct peer *peer)
{
	return peer->stranger[0] || peer->has_claim || peer->cannot_tell;
}

static int is_another_boot(const struct peer *peer)
{
	return peer->logged[0] && strcmp(peer->logged, ANY_BOOT) != 0 &&
	       strcmp(peer->logged, peer->boot) != 0;
}

static int has_lasting_doubt(const struct peer *peer)
{
	return has_told_a_doubt(peer) || peer->is_hearsay || is_another_boot(peer);
}

static int is_in_doubt(const struct peer *peer)
{
	return peer->is_starting || has_lasting_doubt(peer) || keepers_are_unknown(peer->err.rc);
}

static int is_silent(const struct peer *peer)
{
	return peer->err.rc && !keepers_are_unknown(peer->err.rc);
}

static int is_back_without_it(const struct peer *peer)
{
	return is_another_boot(peer) && !has_told_a_doubt(peer) && !peer->is_hearsay &&
	       !peer->err.rc;
}

static void doubt_follow(unsigned n)
{
	struct peer *peer = &survey.peers[n];

	if (strcmp(peer->logged, packaged.doubts[n]) == 0)
		return;
	memcpy(peer->logged, packaged.doubts[n], sizeof peer->logged);
	peer->is_hearsay = peer->logged[0] != '\0';
	if (!peer->logged[0] && is_silent(peer))
		peer->stranger[0] = peer->has_claim = peer->cannot_tell = 0;
}

/* What the log should have. */
static const char *doubt_of(const struct peer *peer)
{
	static char several[MACHINE_BOOT_TEXT_BYTES];

	/* Only a whole survey has entered all that an answer tells. */
	if (!has_lasting_doubt(peer))
		return survey.is_whole ? "" : peer->logged;
	if (peer->is_hearsay || !has_told_a_doubt(peer))
		return peer->logged;
	if (!is_another_boot(peer))
		return peer->boot;
	/* This is no boot's name. It changes with each further one, so that an older word does not fit. */
	snprintf(several, sizeof several, "+%.35s", peer->boot);
	return several;
}

static int doubt_is_unlogged(const struct peer *peer)
{
	return has_told_a_doubt(peer) &&
	       strcmp(doubt_of(peer), packaged.doubts[peer - survey.peers]) != 0;
}

/* What the log should have by step 10. The first boot stays until all its copies are gone. */
static const char *detacher_of(const struct plan_world *world, unsigned n)
{
	const struct peer *peer = &survey.peers[n];

	FOR_EACH_PACKAGE (p, world) {
		if (world->states[p].copies[n].state != COPY_DETACHED)
			continue;
		if (packaged.detachers[n][0])
			return packaged.detachers[n];
		if (n == packaged.self)
			return packaged.boot;
		if (json_object_get(peer->here, world->packages[p]->name) &&
		    strcmp(peer->boot, ANY_BOOT) != 0)
			return peer->boot;
	}
	return "";
}

int hands_boots_out(struct bytes_out *out, const struct plan_world *world)
{
	FOR_EACH_NAMED_NODE (n) {
		const char *doubt = doubt_of(&survey.peers[n]), *detacher = detacher_of(world, n);

		if ((strcmp(detacher, packaged.detachers[n]) != 0 &&
		     !mirror_detacher_out(out, n, detacher)) ||
		    (strcmp(doubt, packaged.doubts[n]) != 0 && !mirror_doubt_out(out, n, doubt)))
			return 0;
	}
	return 1;
}

void hands_fact(unsigned p, struct turn_fact *fact)
{
	const char *detacher = packaged.detachers[packaged.self];

	if (packaged.world.states[p].copies[packaged.self].state == COPY_DETACHED &&
	    fact->state == COPY_HALTED && detacher[0] && strcmp(detacher, packaged.boot) != 0)
		fact->is_of_later_boot = 1;
}

int hands_doubt_has_rebooted(unsigned node)
{
	return is_back_without_it(&survey.peers[node]);
}

/* Returns 0 while its answer is missing, or is not its last word. */
static int peer_settle(unsigned n)
{
	struct peer *peer = &survey.peers[n];
	const uint32_t incarnation = packaged.incarnations[n];

	/* The names may be older than what it has told the log. They count only if it goes before it has told. */
	if (tells_by_itself(n) && log_lacks(peer->names, n))
		peer->is_starting = 1;
	else if (tells_by_itself(n))
		json_object_clear(peer->names);
	if (!incarnation && peer->err.rc)
		peer->is_starting = 0;
	if (!is_in_doubt(peer) && !peer->is_unasked &&
	    (!must_answer(n) || peer->answered == incarnation)) {
		/* Its clusterd may return without joining, beside a copy by hand. */
		if (is_silent(peer) && !incarnation && !peer->awaited &&
		    turn_is_due(survey.until) &&
		    turn_is_due(mono_add_ms(peer->again_at, SILENT_MS)))
			peer_ask(n);
		return !peer->awaited || turn_is_due(survey.until);
	}
	while (!peer->awaited && (peer->asked != incarnation || turn_is_due(peer->again_at)))
		peer_ask(n);
	return 0;
}

static const char *peer_words(unsigned n)
{
	static char text[DAEMON_TEXT_BYTES];
	const struct peer *peer = &survey.peers[n];
	const char *why = peer->err.rc ? peer->err.text : "no answer";

	if (has_lasting_doubt(peer) && is_silent(peer))
		snprintf(text, sizeof text,
			 "%s may have started a package by hand, and no longer answers; start its "
			 "clusterd, or switch it off and confirm that: holdfast package forget %s",
			 node_name(n), node_name(n));
	else if (is_back_without_it(peer))
		snprintf(text, sizeof text,
			 "an earlier boot of %s may have started a package by hand; if that has "
			 "ended, confirm it: holdfast package forget %s",
			 node_name(n), node_name(n));
	else if (peer->stranger[0] && peer->stranger_is_detached)
		snprintf(text, sizeof text,
			 "package %s runs detached on %s, from a file that the cluster does not "
			 "have; there: holdfast package give-back --stop %s",
			 peer->stranger, node_name(n), peer->stranger);
	else if (peer->stranger[0])
		snprintf(text, sizeof text,
			 "package %s %s by hand on %s, from a file that the cluster does not have; "
			 "%s",
			 peer->stranger, peer->stranger_runs ? "runs" : "was started", node_name(n),
			 !peer->stranger_runs
				 ? "confirm there that it has ended: holdfast package give-back "
				   "--stop"
				 : "there: holdfast package give-back, if need be with --stop");
	else if (peer->is_starting || peer->has_claim)
		snprintf(text, sizeof text,
			 "somebody is starting a package by hand on %s; let that break-glass "
			 "finish, or "
			 "end it",
			 node_name(n));
	else if (keepers_are_unknown(peer->err.rc))
		snprintf(text, sizeof text,
			 "%s cannot list the packages that were started there by hand (%s); fix "
			 "that",
			 node_name(n), why);
	else if (packaged.modes[n] == TABLE_ABSENT)
		snprintf(text, sizeof text,
			 "%s has no packaged, and does not list the packages started there by hand "
			 "(%s); "
			 "start packaged there, or see that nothing runs there and halt that node",
			 node_name(n), why);
	else
		snprintf(text, sizeof text,
			 "%s does not list the packages started there by hand (%s); see holdfast "
			 "status",
			 node_name(n), why);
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

const char *hands_doubt(unsigned node)
{
	return is_in_doubt(&survey.peers[node]) || packaged.doubts[node][0] ? peer_words(node)
									    : NULL;
}

const char *hands_wait(void)
{
	FOR_EACH_NAMED_NODE (n)
		if (survey.peers[n].is_told && packaged.world.is_quorate)
			return peer_words(n);
	return NULL;
}

/* What the log says of a node counts only once its packaged has told it. */
static int has_told(const struct plan_world *world, unsigned n)
{
	return must_answer(n) && packaged.modes[n] != TABLE_ABSENT &&
	       world->nodes[n].state != NODE_LOST;
}

/* If all its copies run, the admin has cleared that away, and its node has not heard so yet. */
static void leftovers_enter(struct plan_world *world, unsigned p, unsigned node)
{
	struct copy *copies = world->states[p].copies;
	unsigned running = 0;

	FOR_EACH_NAMED_NODE (n)
		running += copies[n].state >= COPY_STARTING && copies[n].state <= COPY_DEMOTING &&
			   has_told(world, n);
	if (copies[node].has_leftovers || running >= world->packages[p]->copies) {
		json_object_del(survey.peers[node].left, world->packages[p]->name);
		return;
	}
	copies[node].has_leftovers = 1;
	copies[node].failure = FAILURE_HALT;
}

/* A node's answer counts also without packaged. */
static void runs_note(const struct plan_world *world, unsigned n)
{
	FOR_EACH_PACKAGE (p, world) {
		const struct copy *copy = &world->states[p].copies[n];

		if ((has_told(world, n) && copy->state && copy->state != COPY_LOST &&
		     !copy->is_unseen) ||
		    json_object_get(survey.peers[n].here, world->packages[p]->name))
			survey.ran_on[p] |= 1U << (n - 1);
	}
}

static int has_run_elsewhere(unsigned p, unsigned n)
{
	return (unsigned)__builtin_popcount(survey.ran_on[p] & ~(1U << (n - 1))) >=
	       packaged.world.packages[p]->copies;
}

/* Returns 0 while the log lacks one of them. */
static int unseen_enter(struct plan_world *world, unsigned n)
{
	int is_logged = 1;

	FOR_EACH_PACKAGE (p, world) {
		const struct package *package = world->packages[p];
		struct copy *copy = &world->states[p].copies[n];

		if (!json_object_get(survey.peers[n].unseen, package->name))
			continue;
		if ((copy->state == COPY_DETACHED && copy->is_unseen) ||
		    survey.ran_on[p] >> (n - 1) & 1 || has_run_elsewhere(p, n)) {
			json_object_del(survey.peers[n].unseen, package->name);
			continue;
		}
		is_logged = 0;
		copy->state = COPY_DETACHED;
		copy->is_unseen = 1;
	}
	return is_logged;
}

/* A member that has yet to tell holds up starts, and then stops such a copy itself. */
static void detached_enter(struct plan_world *world, unsigned n)
{
	static_assert((int)KEEPERS_DETACHED == COPY_DETACHED, "clusterd reads the reports");

	FOR_EACH_PACKAGE (p, world) {
		const char *name = world->packages[p]->name;

		if (!json_object_get(survey.peers[n].detached, name))
			continue;
		if (packaged.world.states[p].copies[n].state == COPY_DETACHED ||
		    tells_by_itself(n) || has_run_elsewhere(p, n))
			json_object_del(survey.peers[n].detached, name);
		else if (survey.is_whole && (!packaged.incarnations[n] || must_answer(n)))
			world->states[p].copies[n].state = COPY_DETACHED;
	}
}

int hands_are_current(void)
{
	return survey.since == packaged.since && survey.claims == keepers_claims();
}

int hands_are_logged(void)
{
	return survey.is_logged && hands_are_current();
}

int hands_enter(struct plan_world *world)
{
	const struct peer *own = &survey.peers[packaged.self];
	const int was_logged = hands_are_logged();
	int is_whole = 1;

	if (!hands_are_current())
		survey_begin();
	for (unsigned p = 0; p < PACKAGES_MAX; p++)
		survey.ran_on[p] = world->packages[p] ? survey.ran_on[p] : 0;
	FOR_EACH_NAMED_NODE (n) {
		runs_note(world, n);
		doubt_follow(n);
	}
	FOR_EACH_NAMED_NODE (n) {
		json_t *names = tells_by_itself(n) ? NULL : survey.peers[n].names;
		const int is_settled = peer_settle(n);

		is_whole &= is_settled;
		peer_watch(n, !is_settled && (must_answer(n) || is_in_doubt(&survey.peers[n])));
		FOR_EACH_PACKAGE (p, world) {
			struct copy *copy = &world->states[p].copies[n];

			if (json_object_get(survey.peers[n].left, world->packages[p]->name))
				leftovers_enter(world, p, n);
			if (!json_object_get(names, world->packages[p]->name))
				continue;
			if (copy->state == COPY_DETACHED && !copy->is_unseen)
				json_object_del(names, world->packages[p]->name);
			copy->state = COPY_DETACHED;
			copy->is_unseen = 0;
		}
	}
	survey.is_whole = is_whole;
	FOR_EACH_NAMED_NODE (n)
		detached_enter(world, n);
	survey.is_logged = is_whole && own->answered && !json_object_size(own->left);
	FOR_EACH_NAMED_NODE (n)
		if (is_whole && !unseen_enter(world, n) && n == packaged.self)
			survey.is_logged = 0;
	if (survey.is_logged && !was_logged)
		spares_outdate();
	return is_whole;
}
