/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * proof_io.c - proofs, from the coordinator through the log to every node; see proof_io.h.
 */
#include "cluster/daemon/proof_io.h"

#include "base/text.h"
#include "cluster/daemon/memory_io.h"
#include "host/clock.h"

enum { RESOURCES = 3, ENTRY_BYTES = 8 + 1 + RESOURCES };

static const char *const resource_words[RESOURCES] = { "data", "addresses", "processes" };

static const struct {
	const char *word, *because, *attempt;
} means_words[TAKEOVER_MEANS] = {
	[TAKEOVER_RESERVATION] = { "reservation", "its guarded disks refuse its writes",
				   "taking the data disks from" },
	[TAKEOVER_POWER] = { "power", "its fence device confirms that the power is off",
			     "cutting the power of" },
	[TAKEOVER_LIFETIME] = { "lifetime", "its floating addresses have expired", NULL },
	[TAKEOVER_WATCHDOG] = { "watchdog",
				"its lease has expired, so it has stopped its work or its watchdog "
				"has reset it",
				NULL },
	[TAKEOVER_OPERATOR] = { "operator",
				"an operator has fenced it, or has confirmed that it is off",
				NULL },
};

static struct loss {
	uint64_t out_since; /* each view from this one on has it lost and no member */
	uint64_t epoch;	    /* the last view that we saw name it as lost */
	int is_open;	    /* that is the present one */
	unsigned told;	    /* resources */
	uint32_t spare;	    /* the incarnation that is a member meanwhile; 0: none */
	/* The coordinator's. */
	int is_unlogged;
	struct clusterd_proof own;
	char why[TAKEOVER_DEVICES][400];
} losses[VIEW_SLOTS];

const char *proof_means_word(enum takeover_means means)
{
	return means_words[means].word;
}

/* ---- one cut for each loss ---- */

static int is_out(const struct view *view, unsigned node)
{
	return nodes_have(view->lost & ~view->members, node);
}

static void cut_note(const struct clusterd *daemon, unsigned node, uint64_t epoch)
{
	if (epoch == daemon->view->epoch && is_out(daemon->view, node))
		daemon->memory->cut_until[node] = epoch;
}

/* S1: in a view that this node has missed, the other may have been a member. */
static void cut_follow(const struct clusterd *daemon, const struct view *view, unsigned node)
{
	uint64_t *until = &daemon->memory->cut_until[node];

	*until = *until && is_out(view, node) && view->epoch - *until <= 1 ? view->epoch : 0;
}

int proof_was_cut(const struct clusterd *daemon, unsigned node)
{
	return daemon->memory->cut_until[node] == daemon->view->epoch;
}

/* ---- the log ---- */

static struct clusterd_proof logged(const struct clusterd *daemon, unsigned node)
{
	const char *name = clusterd_name(daemon, node);
	struct clusterd_proof proof = { 0 };
	struct log_entry entry;
	struct bytes_in in;

	if (!log_get(daemon, KEY_PROOFS + node, &entry) || entry.bytes < ENTRY_BYTES)
		return proof;
	/* S12: the number may have been a removed node's. An earlier version wrote no name. */
	if (entry.bytes > ENTRY_BYTES &&
	    (entry.bytes != ENTRY_BYTES + strlen(name) ||
	     memcmp(entry.value + ENTRY_BYTES, name, strlen(name)) != 0))
		return proof;
	in = bytes_in(entry.value, entry.bytes);
	proof.epoch = bytes_get64(&in);
	proof.resources = bytes_get8(&in) & TAKEOVER_ALL;
	for (unsigned r = 0; r < RESOURCES; r++) {
		proof.means[r] = bytes_get8(&in);
		if (proof.means[r] >= TAKEOVER_MEANS)
			return (struct clusterd_proof){ 0 };
	}
	return proof;
}

static int own_log(struct clusterd *daemon, unsigned node)
{
	const struct clusterd_proof *proof = &losses[node].own;
	const char *name = clusterd_name(daemon, node);
	uint8_t value[ENTRY_BYTES + CLUSTER_WORD_BYTES];
	struct bytes_out out = bytes_out(value, sizeof value);

	bytes_put64(&out, daemon->view->epoch);
	bytes_put8(&out, (uint8_t)proof->resources);
	for (unsigned r = 0; r < RESOURCES; r++)
		bytes_put8(&out, (uint8_t)proof->means[r]);
	bytes_put_block(&out, name, strlen(name));
	return log_put(daemon, KEY_PROOFS + node, value, (size_t)(out.at - value), NULL, NULL);
}

struct clusterd_proof proof_of(const struct clusterd *daemon, unsigned node)
{
	const struct loss *loss = &losses[node];
	struct clusterd_proof proof = logged(daemon, node), none = { 0 };

	if (nodes_have(daemon->view->lost, node))
		return proof.epoch == daemon->view->epoch ? proof : none;
	/* The view itself says that all is proven. */
	if (loss->own.resources == TAKEOVER_ALL)
		return loss->own;
	return proof.epoch >= loss->epoch ? proof : none;
}

static void own_add(struct loss *loss, uint64_t epoch, enum takeover_means means,
		    unsigned resources)
{
	for (unsigned r = 0; r < RESOURCES; r++)
		if (resources >> r & 1)
			loss->own.means[r] = means;
	loss->own.epoch = epoch;
	loss->own.resources |= resources;
	loss->is_unlogged = 1;
}

static void view_learned(const struct clusterd *daemon, const struct view *view, unsigned node)
{
	int is_lost = nodes_have(view->lost, node),
	    is_declared = nodes_have(view->declared_off, node);
	struct loss *loss = &losses[node];

	cut_follow(daemon, view, node);
	if ((is_lost || is_declared) && !loss->is_open)
		*loss = (struct loss){ 0 };
	/* S5: that one may have run things too. So the proofs begin anew, and what was told is of another loss. */
	if (is_lost && loss->spare != view->incarnations[node])
		loss->told = 0;
	loss->spare = view->incarnations[node];
	if (!is_out(view, node))
		loss->out_since = view->epoch + 1;
	else if (view->epoch != loss->epoch + 1)
		loss->out_since = view->epoch;
	if (is_lost || is_declared)
		loss->epoch = view->epoch;
	loss->is_open = is_lost;
	if (!view_core_is_coordinator(&daemon->node.views)) {
		loss->own.resources = 0;
		loss->is_unlogged = 0;
	} else if (is_lost) {
		loss->own.resources = daemon->node.takeover.cases[node].proven;
		loss->is_unlogged = loss->own.resources != 0;
	} else if (is_declared) {
		own_add(loss, view->epoch, TAKEOVER_OPERATOR, TAKEOVER_ALL);
	}
}

static void news(struct clusterd *daemon, const struct dispatch_news *it)
{
	if (it->kind == DISPATCH_PROVEN)
		own_add(&losses[it->proof->node], daemon->view->epoch, it->proof->means,
			it->proof->resources);
	if (it->kind == DISPATCH_VIEW)
		FOR_EACH_NODE (n, daemon->conf->node_set)
			view_learned(daemon, it->view, n);
}

/* ---- telling ---- */

/* S1: a package that is detached, or runs by hand, rests on no lease and no lock. It ends only with its machine. */
static const char *scope_words(const struct loss *loss, enum takeover_means means)
{
	if (loss->told != TAKEOVER_ALL)
		return means == TAKEOVER_RESERVATION ? "the disks"
		       : means == TAKEOVER_LIFETIME  ? "the addresses"
						     : "some of its resources";
	return means == TAKEOVER_POWER || means == TAKEOVER_OPERATOR
		       ? "everything that ran there"
		       : "everything but detached packages and those started by hand";
}

static void proof_tell(struct clusterd *daemon, unsigned node)
{
	struct clusterd_proof proof = proof_of(daemon, node);
	const char *name = clusterd_name(daemon, node);
	struct loss *loss = &losses[node];

	/* This node may be the next coordinator. */
	if (proof.resources & TAKEOVER_PROCESSES &&
	    proof.means[__builtin_ctz(TAKEOVER_PROCESSES)] == TAKEOVER_POWER)
		cut_note(daemon, node, proof.epoch);
	for (unsigned means = 0; means < TAKEOVER_MEANS && proof.resources & ~loss->told; means++) {
		json_t *resources = json_array();

		for (unsigned r = 0; r < RESOURCES; r++)
			if ((proof.resources & ~loss->told) >> r & 1 && proof.means[r] == means) {
				json_array_append_new(resources, json_string(resource_words[r]));
				loss->told |= 1u << r;
			}
		if (json_array_size(resources))
			clusterd_event(daemon, "proof", DAEMON_INFO,
				       json_pack("{s:s, s:s, s:O, s:b}", "node", name, "means",
						 means_words[means].word, "resources", resources,
						 "complete", loss->told == TAKEOVER_ALL),
				       "proof for %s: %s; %s may be taken over", name,
				       means_words[means].because, scope_words(loss, means));
		json_decref(resources);
	}
}

static void changed(struct clusterd *daemon)
{
	FOR_EACH_NODE (n, daemon->conf->node_set) {
		struct loss *loss = &losses[n];

		/* An append steps the cores, and they may prove more. */
		if (loss->is_unlogged) {
			loss->is_unlogged = 0;
			if (own_log(daemon, n))
				loss->is_unlogged = 1;
		}
		if (loss->epoch && loss->told != TAKEOVER_ALL && daemon->lease.is_held &&
		    loss->epoch >= daemon->lease.since)
			proof_tell(daemon, n);
	}
}

static json_t *attempt_fields(const struct clusterd *daemon, const struct takeover_action *ask,
			      const char *state, unsigned failures)
{
	return json_pack("{s:s, s:s, s:s, s:i}", "node", clusterd_name(daemon, ask->node), "means",
			 means_words[ask->means].word, "state", state, "failures", (int)failures);
}

void proof_asked(struct clusterd *daemon, const struct takeover_action *ask)
{
	if (ask->failures == 0)
		clusterd_event(daemon, "fence", DAEMON_INFO,
			       attempt_fields(daemon, ask, "asked", 0), "%s %s",
			       means_words[ask->means].attempt, clusterd_name(daemon, ask->node));
}

void proof_answered(struct clusterd *daemon, const struct takeover_action *ask,
		    enum power_proof proof, const char *why)
{
	const char *attempt = means_words[ask->means].attempt,
		   *name = clusterd_name(daemon, ask->node);
	char *text = losses[ask->node].why[ask->means];
	unsigned failures = ask->failures + 1;

	if (proof == PROOF_PROVEN && ask->means == TAKEOVER_POWER &&
	    ask->epoch >= losses[ask->node].out_since)
		cut_note(daemon, ask->node, daemon->view->epoch);
	if (!why)
		why = proof == PROOF_PROVEN ? "done" : "no proof";
	text_clean(text, sizeof losses[0].why[0], why, strlen(why));
	if (proof == PROOF_PROVEN)
		clusterd_event(daemon, "fence", DAEMON_INFO,
			       attempt_fields(daemon, ask, "done", ask->failures), "%s %s: %s",
			       attempt, name, text);
	else if ((failures & (failures - 1)) == 0) /* 1, 2, 4 ...: it goes on for ever */
		clusterd_event(daemon, "fence", DAEMON_FAULT,
			       attempt_fields(daemon, ask, "failed", failures),
			       "%s %s has failed (attempt %u): %s", attempt, name, failures, text);
}

static json_t *fencing_json(const struct clusterd *daemon, unsigned node)
{
	json_t *all = json_array();

	for (unsigned means = 0; means < TAKEOVER_DEVICES; means++) {
		const struct takeover_device *device =
			&daemon->node.takeover.cases[node].devices[means];

		if (device->token || (device->failures && !mono_is_never(device->ask_at)))
			json_array_append_new(all, json_pack("{s:s, s:b, s:i, s:s}", "means",
							     means_words[means].word, "running",
							     device->token != 0, "failures",
							     (int)device->failures, "why",
							     losses[node].why[means]));
	}
	return all;
}

void proof_status(const struct clusterd *daemon, unsigned node, json_t *status)
{
	struct clusterd_proof proof = proof_of(daemon, node);
	const mono_t reset_at = daemon->node.takeover.cases[node].proves_at[TAKEOVER_WATCHDOG];
	int is_lost = nodes_have(daemon->view->lost, node);
	json_t *object;

	if (!is_lost && !proof.resources)
		return;
	object = json_object();
	for (unsigned r = 0; r < RESOURCES; r++)
		json_object_set_new(object, resource_words[r],
				    proof.resources >> r & 1
					    ? json_string(means_words[proof.means[r]].word)
					    : json_null());
	json_object_set_new(status, "proof", object);
	if (!is_lost || !clusterd_coordinates(daemon))
		return;
	json_object_set_new(status, "fencing", fencing_json(daemon, node));
	if (!mono_is_never(reset_at) && mono_before(clock_now(), reset_at))
		json_object_set_new(status, "reset_in_ms",
				    json_integer(mono_diff_ms(clock_now(), reset_at)));
}

const struct clusterd_part proof_part = { .news = news, .changed = changed };
