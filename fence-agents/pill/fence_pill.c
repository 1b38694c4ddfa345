/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_pill.c - fences a node through the shared disks: it is asked to reset itself, and its own
 * watchdog resets it if it does not obey. lockd of this node delivers the message, the reset pill
 * (docs/internals/lockd-protocol.md).
 *
 * What counts as off (S1, S5). A delivered pill was read back from a majority of the disks; that proves
 * nothing yet. Each of these is a proof. Times count from a moment of this machine:
 *
 *	acknowledged, and gone_ms since	The node renews nothing after its acknowledgement. So it is reset
 *					within L + W + g, and its last writes have landed D later.
 *	expired, and gone_ms since	The node has read the pill, or its lease has ended. Counts only if
 *		delivery		the end of its lease resets it (base/timing_peer.h, `pill`).
 *	replaced, and gone_ms since	Another machine or another boot took the slot after the pill was
 *		its successor was seen	delivered, so the lease before it was over. Counts only if the
 *					end of the node's lease resets it.
 *	dead by lease			Counts only if the end of the node's lease resets it.
 *
 * These are no proof:
 *  - the silence of a node that publishes no watchdog, or that the end of its lease does not reset;
 *  - a goodbye;
 *  - another incarnation of the same boot: the daemon was restarted, and the pill is sent to the new one,
 *    even if it was acknowledged or has expired;
 *  - another boot of the same machine, by itself: a clone looks the same;
 *  - a write that failed, or that only one disk of three shows.
 */
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "fence-agents/pill/pill_letter.h"
#include "fence-agents/sdk/agent.h"
#include "host/clock.h"
#include "host/json.h"
#include "lockd/client/lockd_client_io.h"

enum {
	NAME_BYTES = 64,
	ASK_MS = 500,		  /* for timeouts that are only advice */
	POST_EVERY_MS = 10,	  /* how often to look whether it is posted */
	POWER_TIMEOUT_MS = 60000, /* where lockd cannot be asked */
	HOUR_MS = 3600000,
	REASON_MS = 200, /* before time is up */
};

static const char *const off_pills[] = { "auto", "off", "reset", NULL };

static char power_timeout_text[16];

/* Not const: the time that a node needs is the cluster's own. */
static struct fence_option options[] = {
	FENCE_STD("plug", .desc = "Node to fence, by its name or its number on the shared disks"),
	{ .name = "socket",
	  .type = FENCE_OPT_STRING,
	  .desc = "Socket of lockd; default $HOLDFAST_LOCKD_SOCKET, else "
		  "/run/holdfast/lockd.sock" },
	{ .name = "off_pill",
	  .type = FENCE_OPT_SELECT,
	  .choices = off_pills,
	  .def = "auto",
	  .desc = "What off sends: off, for nodes whose watchdogd switches the machine off; reset; "
		  "or "
		  "auto, which is off, and reset where the node declines that" },
	{ .name = "power_timeout",
	  .type = FENCE_OPT_SECONDS,
	  .def = power_timeout_text,
	  .max = 86400,
	  .desc = "Seconds until the proof must be there. The default is what the slowest node on "
		  "the "
		  "shared disks may need, as this node's lockd knows it, asked by "
		  "$HOLDFAST_LOCKD_SOCKET or the usual socket whatever socket= says; 60 where it "
		  "cannot be asked" },
	{ 0 },
};

/* What lockd knows of a node at this moment. */
struct node {
	uint16_t id;
	char name[NAME_BYTES];
	int64_t incarnation, first; /* first: see diskhb/hb_core.h, Copies */
	int is_alive, is_dead, is_left;
	int is_odd; /* undead, or written by two machines */
	int survives;
	int64_t gone_ms; /* 0: nothing resets it */
};

/* One fencing of this process; kept over close and open. */
struct fencing {
	struct fencing *next;
	char *plug;
	struct node victim; /* when the pill was posted */
	int64_t gone_ms;    /* the longest that was published since */
	struct pill_letter *letter;
	mono_t reason_at; /* from then on the reason is told, so that the last look has it */
	int is_told;	  /* that it resets only */
	int is_over;	  /* `on` has begun */
};

static struct fencing *fencings;

struct session {
	struct rpc_client *client;
	char own_name[NAME_BYTES];
	uint16_t own_id;
};

/* ---- lockd ---- */

static int ask(struct fence_ctx *ctx, const char *op, json_t **answer)
{
	struct session *session = fence_data(ctx);
	struct err err = { 0 };
	int rc = rpc_client_call(session->client, op, NULL,
				 mono_add_ms(clock_now(), fence_left_ms(ctx)), NULL, NULL, answer,
				 &err);

	return rc ? fence_fail(ctx, rc, err.next, "%s", err.text) : 0;
}

static void node_in(const json_t *peer, struct node *node)
{
	const char *state = member_text(peer, "state");

	*node = (struct node){ .id = (uint16_t)member_number(peer, "node"),
			       .incarnation = member_number(peer, "incarnation"),
			       .first = member_number(peer, "first"),
			       .is_alive = strcmp(state, "alive") == 0,
			       .is_dead = strcmp(state, "dead by lease") == 0,
			       .is_left = strcmp(state, "left") == 0,
			       .is_odd = member_is_true(peer, "undead") ||
					 member_is_true(peer, "duplicate"),
			       .survives = member_is_true(peer, "survives"),
			       .gone_ms = member_number(peer, "gone_ms") };
	snprintf(node->name, sizeof node->name, "%s", member_text(peer, "name"));
}

/* Is `plug` this node: its name, or else its number? */
static int is_named(const char *plug, const char *name, uint16_t id, int by_number)
{
	char number[8];

	snprintf(number, sizeof number, "%u", id);
	return strcmp(plug, by_number ? number : name) == 0;
}

static int node_find(struct fence_ctx *ctx, const char *plug, struct node *node)
{
	struct session *session = fence_data(ctx);
	json_t *answer = NULL, *peer;
	int found = 0, rc = ask(ctx, "peers", &answer);
	size_t i;

	for (int by_number = 0; rc == 0 && !found && by_number < 2; by_number++) {
		if (is_named(plug, session->own_name, session->own_id, by_number)) {
			rc = fence_fail(ctx, RC_CONFIG, "fence it from another node",
					"%s is this node itself", plug);
			break;
		}
		json_array_foreach (json_object_get(answer, "peers"), i, peer) {
			node_in(peer, node);
			found = is_named(plug, node->name, node->id, by_number) &&
				!member_is_true(peer, "link_test");
			if (found)
				break;
		}
	}
	json_decref(answer);
	if (rc == 0 && !found)
		rc = fence_fail(ctx, RC_NO_SUCH_PLUG, "see \"holdfast disk show\", or -o list",
				"no node %s was ever on the shared disks", plug);
	return rc;
}

static int pill_open(struct fence_ctx *ctx)
{
	struct session *session = fence_alloc(ctx, sizeof *session);
	mono_t deadline = mono_add_ms(clock_now(), fence_left_ms(ctx));
	const char *socket = fence_opt(ctx, "socket");
	struct err err = { 0 };
	json_t *answer = NULL;
	int rc, is_good;

	fence_set_data(ctx, session);
	fence_object(ctx, "lockd");
	rc = rpc_client_open(&session->client, &lockd_daemon, socket && *socket ? socket : NULL,
			     deadline, &err);
	if (rc)
		return fence_fail(ctx, rc, err.next, "%s", err.text);
	rc = ask(ctx, "status", &answer);
	if (rc)
		return rc;
	snprintf(session->own_name, sizeof session->own_name, "%s", member_text(answer, "name"));
	session->own_id = (uint16_t)member_number(answer, "node");
	is_good = member_is_true(json_object_get(answer, "lease"), "valid");
	if (!is_good)
		rc = fence_fail(ctx, RC_UNREACHABLE, "see \"holdfast lock status\"",
				"this node has no lease on the shared disks (%s), so it carries no "
				"pills",
				member_text(answer, "state"));
	json_decref(answer);
	return rc;
}

static void pill_close(struct fence_ctx *ctx)
{
	struct session *session = fence_data(ctx);

	fence_set_data(ctx, NULL);
	if (!session)
		return;
	if (session->client)
		rpc_client_close(session->client);
	free(session);
}

/* ---- what is known of a node ---- */

static enum power_state state_as_seen(const struct node *node)
{
	if (node->is_odd)
		return POWER_UNKNOWN;
	if (node->is_alive)
		return POWER_ON;
	/* Of a node that its lease does not reset, lockd never concludes more than that it holds nothing. */
	return node->is_dead && !node->survives && node->gone_ms > 0 ? POWER_OFF : POWER_UNKNOWN;
}

static struct fencing *fencing_find(const char *plug)
{
	struct fencing *fencing = fencings;

	while (fencing && strcmp(fencing->plug, plug) != 0)
		fencing = fencing->next;
	return fencing;
}

static int fencing_post(struct fence_ctx *ctx, struct fencing *fencing, const struct node *node)
{
	const char *off_pill = fence_opt(ctx, "off_pill"), *socket = fence_opt(ctx, "socket");
	const char *action = fence_opt(ctx, "action");
	int64_t power_ms = fence_opt_ms(ctx, "power_timeout");
	int wants_off = strcasecmp(action, "off") == 0 && strcmp(off_pill, "reset") != 0;
	mono_t deadline = mono_add_ms(clock_now(),
				      power_ms > 0 && power_ms < HOUR_MS ? power_ms : HOUR_MS);

	/* The same for a pill that is sent again. */
	if (mono_is_never(fencing->reason_at))
		fencing->reason_at = mono_add_ms(deadline, -REASON_MS);
	if (fencing->letter)
		pill_letter_free(fencing->letter);
	fencing->victim = *node;
	fencing->gone_ms = node->gone_ms;
	fencing->is_over = 0;
	fencing->letter = pill_letter_post(socket && *socket ? socket : NULL, node->id,
					   wants_off ? "off" : "reset",
					   strcmp(off_pill, "auto") == 0, deadline);
	if (!fencing->letter)
		return fence_fail(ctx, RC_INTERNAL, NULL, "no thread to follow the pill with");
	return 0;
}

/* Has another incarnation taken the victim's slot that is no daemon that was restarted on the same boot? It
 * says nothing of the machine that was there before, whatever ids it shows: that may be its clone. */
static int is_replaced(const struct fencing *fencing, const struct node *node)
{
	return node->incarnation > fencing->victim.incarnation &&
	       (node->first == 0 || fencing->victim.incarnation < node->first);
}

/* By a machine that begins there after the pill was delivered, and not before the request. */
static int is_replaced_since(const struct fencing *fencing, const struct pill_news *news,
			     const struct node *node)
{
	return is_replaced(fencing, node) && !mono_is_never(news->delivered_at) &&
	       news->incarnation == fencing->victim.incarnation;
}

static int is_gone_since(const struct fencing *fencing, mono_t since)
{
	return fencing->gone_ms > 0 &&
	       mono_reached(clock_now(), mono_add_ms(since, fencing->gone_ms));
}

/* Time is up: what is known, and why it is not enough. */
static int time_is_up(struct fence_ctx *ctx, const struct fencing *fencing,
		      const struct pill_news *news)
{
	const struct node *victim = &fencing->victim;
	const char *why = ", and its deadline has not passed";

	if (news->stage == PILL_ACCEPTED)
		return fence_fail(ctx, RC_TIMEOUT, "raise power_timeout",
				  "%s has acknowledged the pill, but %s", victim->name,
				  fencing->gone_ms > 0 ? "its watchdog may need longer than this"
						       : "no watchdog stands behind that");
	if (mono_is_never(news->delivered_at))
		return fence_fail(ctx, RC_TIMEOUT, "see \"holdfast disk doctor\"",
				  "the pill was not delivered: no majority of the disks shows it");
	if (victim->survives)
		why = ", and the end of its lease does not reset it (lockd --expiry locks): "
		      "nothing is known of it";
	else if (victim->gone_ms == 0)
		why = ", and no watchdog stands behind it: nothing is known of it";
	return fence_fail(ctx, RC_TIMEOUT, "raise power_timeout, or fence it by other means",
			  "the pill was delivered, but %s has not acknowledged it%s", victim->name,
			  why);
}

/* lockd tells why. */
static int letter_failed(struct fence_ctx *ctx, const struct fencing *fencing,
			 const struct pill_news *news)
{
	if (news->err.rc == RC_TIMEOUT)
		return time_is_up(ctx, fencing, news);
	/* RC_STATE: one that did not pass in time. */
	return fence_fail(ctx, news->err.rc == RC_STATE ? RC_TIMEOUT : news->err.rc, news->err.next,
			  "%s", news->err.text);
}

static int fencing_look(struct fence_ctx *ctx, struct fencing *fencing, const struct node *node,
			enum power_state *state)
{
	struct pill_news news;

	pill_letter_news(fencing->letter, &news);
	if (fencing->gone_ms < node->gone_ms)
		fencing->gone_ms = node->gone_ms;
	if (news.resets_only && !fencing->is_told) {
		fence_warn(ctx,
			   "%s declines to switch itself off and is asked to reset itself; it "
			   "will start again",
			   fencing->victim.name);
		fencing->is_told = 1;
	}
	*state = POWER_PENDING;
	/* It had begun anew before the pill was posted, and that was not known then. */
	if (news.incarnation != fencing->victim.incarnation &&
	    news.incarnation == node->incarnation)
		fencing->victim = *node;
	/* The same boot goes on with another lockd, whatever became of the pill. */
	if ((news.stage == PILL_ACCEPTED || news.stage == PILL_EXPIRED) &&
	    node->incarnation > fencing->victim.incarnation && !is_replaced(fencing, node))
		news.stage = PILL_GONE;
	switch (news.stage) {
	case PILL_POSTING:
	case PILL_POSTED:
	case PILL_DELIVERED:
		*state = state_as_seen(node);
		break;
	case PILL_ACCEPTED:
		if (is_gone_since(fencing, news.ended_at))
			*state = POWER_OFF;
		break;
	case PILL_EXPIRED:
		if (is_gone_since(fencing, news.delivered_at))
			*state = POWER_OFF;
		break;
	case PILL_GONE:
		if (is_replaced_since(fencing, &news, node) && fencing->gone_ms > 0 &&
		    !fencing->victim.survives) {
			if (is_gone_since(fencing, news.ended_at))
				*state = POWER_OFF;
			break;
		}
		if (!node->is_left)
			return fencing_post(ctx, fencing, node);
		return fence_fail(ctx, RC_UNSUPPORTED, "fence it by other means",
				  "%s has said goodbye and reads no pills: nothing is known of it",
				  node->name);
	case PILL_FAILED:
		return letter_failed(ctx, fencing, &news);
	}
	if (*state != POWER_OFF && mono_reached(clock_now(), fencing->reason_at))
		return time_is_up(ctx, fencing, &news);
	return 0;
}

/* ---- operations ---- */

static int pill_power_get(struct fence_ctx *ctx, const char *plug, enum power_state *state)
{
	struct fencing *fencing = fencing_find(plug);
	struct node node;
	int rc = node_find(ctx, plug, &node);

	if (rc)
		return rc;
	if (fencing && !fencing->is_over)
		return fencing_look(ctx, fencing, &node, state);
	*state = state_as_seen(&node);
	return 0;
}

/* Wait until lockd has it; what becomes of it is read later. */
static int posted_wait(struct fence_ctx *ctx, struct fencing *fencing)
{
	struct pill_news news;

	for (;;) {
		pill_letter_news(fencing->letter, &news);
		if (news.stage == PILL_FAILED)
			return letter_failed(ctx, fencing, &news);
		if (news.stage > PILL_POSTING)
			return 0;
		if (fence_left_ms(ctx) <= 0)
			return fence_fail(ctx, RC_TIMEOUT, NULL,
					  "lockd has not taken the pill in time");
		clock_sleep_until(mono_add_ms(clock_now(), POST_EVERY_MS));
	}
}

static int power_off(struct fence_ctx *ctx, const char *plug, const struct node *node)
{
	struct fencing *fencing = fencing_find(plug);
	struct pill_news news;
	int rc;

	if (state_as_seen(node) == POWER_OFF)
		return fence_fail(ctx, RC_STATE, NULL, "%s is dead by its lease", node->name);
	if (node->is_left)
		return fence_fail(ctx, RC_UNSUPPORTED, "fence it by other means",
				  "%s has said goodbye and reads no pills: nothing is known of it",
				  node->name);
	if (!fencing) {
		fencing = fence_alloc(ctx, sizeof *fencing);
		fencing->plug = strdup(plug);
		fencing->reason_at = MONO_NEVER;
		fencing->next = fencings;
		fencings = fencing;
	} else if (fencing->letter) {
		pill_letter_news(fencing->letter, &news);
		if (news.stage < PILL_GONE && !fencing->is_over)
			return posted_wait(ctx, fencing); /* it is on its way */
	}
	rc = fencing_post(ctx, fencing, node);
	return rc ? rc : posted_wait(ctx, fencing);
}

static int pill_power_set(struct fence_ctx *ctx, const char *plug, enum power_state state)
{
	struct fencing *fencing = fencing_find(plug);
	struct node node;
	int rc = node_find(ctx, plug, &node);

	if (rc)
		return rc;
	if (state == POWER_OFF)
		return power_off(ctx, plug, &node);
	if (fencing)
		fencing->is_over = 1;
	if (state_as_seen(&node) == POWER_ON && (!fencing || is_replaced(fencing, &node)))
		return fence_fail(ctx, RC_STATE, NULL, "%s is alive", node.name);
	return fence_fail(ctx, RC_UNSUPPORTED, "it starts by itself after a reset, or by hand",
			  "a pill cannot switch %s on", node.name);
}

static int pill_list(struct fence_ctx *ctx, fence_list_cb cb, void *arg)
{
	json_t *answer = NULL, *peer;
	int rc = ask(ctx, "peers", &answer);
	size_t i;

	if (rc)
		return rc;
	json_array_foreach (json_object_get(answer, "peers"), i, peer) {
		struct node node;
		char number[8];

		node_in(peer, &node);
		snprintf(number, sizeof number, "%u", node.id);
		if (rc == 0 && !member_is_true(peer, "link_test"))
			rc = cb(arg, node.name, number, state_as_seen(&node));
	}
	json_decref(answer);
	return rc;
}

/* ---- how long it may take ---- */

/* The time until a node that does not obey is known to be reset. The pill is posted with the next
 * write and read back with the read after it; from then on the node has gone_ms. A node that obeys
 * acknowledges within as many rounds of its own, and has gone_ms from there. */
static int64_t longest_ms(const json_t *status)
{
	int64_t round_ms = member_number(status, "interval_ms") +
			   2 * member_number(status, "io_timeout_ms");
	int64_t gone_ms = member_number(status, "dead_ms");
	const json_t *peer;
	size_t i;

	json_array_foreach (json_object_get(status, "peers"), i, peer) {
		if (member_number(peer, "gone_ms") > gone_ms)
			gone_ms = member_number(peer, "gone_ms");
	}
	return gone_ms > 0 ? gone_ms + 4 * round_ms : 0;
}

static void timeouts_fill(void)
{
	mono_t deadline = mono_add_ms(clock_now(), ASK_MS);
	int64_t power_ms = 0;
	struct rpc_client *client;
	json_t *status = NULL;
	struct err err;

	if (rpc_client_open(&client, &lockd_daemon, NULL, deadline, &err) == 0) {
		if (rpc_client_call(client, "status", NULL, deadline, NULL, NULL, &status, &err) ==
		    0)
			power_ms = longest_ms(status);
		json_decref(status);
		rpc_client_close(client);
	}
	if (power_ms <= 0 || power_ms > HOUR_MS)
		power_ms = POWER_TIMEOUT_MS;
	snprintf(power_timeout_text, sizeof power_timeout_text, "%" PRId64,
		 (power_ms + 999) / 1000);
}

static const struct fence_agent agent = {
	.abi = FENCE_AGENT_ABI,
	.name = "fence_pill",
	.device_class = FENCE_CLASS_PILL,
	.flags = FENCE_AGENT_PLUGS,
	.shortdesc = "Fence agent for poison pills on shared disks",
	.longdesc =
		"fence_pill asks a node to reset itself, through the mailbox on the shared disks "
		"of "
		"the cluster. lockd of this node posts the pill, lockd of the victim acts on it "
		"through its watchdogd. No fence device and no network is needed; what is needed "
		"is a watchdog on every node.\n\n"
		"reboot sends a pill to reset, off one to switch off (see off_pill). The action "
		"succeeds only when the victim is known to be gone. First, the pill must be "
		"read back from more than half of the disks; a write that failed is never a "
		"delivered "
		"pill. Then one of these must be seen: the victim has acknowledged, and the time "
		"has "
		"passed in which its watchdog fires at the latest, its last writes included; or it "
		"has "
		"not, but it lets itself be reset when it loses its lease (lockd --expiry node), "
		"and "
		"its own published deadline has passed, counted from the delivery, or from when "
		"another "
		"machine was seen in its place. That its machine seems to have been started anew "
		"proves nothing, for a clone looks the same. Until then the "
		"state is pending or unknown, and when the time is up the action fails with the "
		"reason. "
		"The pill stays posted then, and may still be acted on.\n\n"
		"Of a victim that publishes no watchdog, or that the end of its lease does not "
		"reset it "
		"(lockd --expiry locks), silence proves nothing: it must acknowledge.\n\n"
		"status is on for a node that is alive on the disks, off for one that is dead by "
		"its "
		"lease where that means that it was reset, and unknown, exit status 1, for all "
		"others: "
		"one that has said goodbye may still run. A node that was reset starts by itself, "
		"so "
		"that it may be on again as soon as off was proven.\n\n"
		"on cannot be done by a pill: it succeeds for a node that is alive and fails for "
		"all "
		"others. A reboot whose off is proven succeeds without waiting for the node to "
		"come "
		"back. monitor checks that lockd answers and has its lease. list prints the other "
		"nodes "
		"of the disks, with their numbers.\n\n"
		"What calls the agent must give it the time of power_timeout, whose default is "
		"computed from what the nodes publish; in Pacemaker set pcmk_off_timeout and "
		"pcmk_reboot_timeout of the device above it.",
	.vendor_url = "",
	.options = options,
	.open = pill_open,
	.list = pill_list,
	.power_get = pill_power_get,
	.power_set = pill_power_set,
	.close = pill_close,
};

int main(int argc, char **argv)
{
	int status;

	timeouts_fill();
	status = fence_agent_main(&agent, argc, argv);
	while (fencings) {
		struct fencing *fencing = fencings;

		fencings = fencing->next;
		if (fencing->letter)
			pill_letter_free(fencing->letter);
		free(fencing->plug);
		free(fencing);
	}
	return status;
}
