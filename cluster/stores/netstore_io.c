/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * netstore_io.c - the part of clusterd that makes quorum servers and etcd arbiters.
 *
 * Caller: the list of parts. It asks each store for its identity, carries the node's requests there, and refuses
 * a store that has forgotten something (quorum/seen_wire.h). What it has seen is saved in the background. To lose
 * that file loses a warning, and no promise of Disk Paxos.
 */
#include <errno.h>
#include <sys/param.h>

#include "base/crc32c.h"
#include "cluster/daemon/node_io.h"
#include "cluster/stores/link_io.h"
#include "diskhb/key_io.h"
#include "host/clock.h"
#include "host/file.h"
#include "quorum/seen_wire.h"

enum { STORES_MAX = 2 * CLUSTER_ARBITERS_MAX, SILENCE_LEAST_MS = 1000 };

struct netstore {
	struct store_link link; /* first */
	struct clusterd_arbiter *arbiter;
	struct seen seen;
	/* What was known when its request was sent. Another link to the same store may have seen more since. */
	struct seen known[STORES_MAX];
	/* A request of the node that waits while the identity is asked for. */
	uint64_t next_identity;
	int next_writes;
	struct paxos_block next_block;
	mono_t renews_at; /* no other store is taken up before this */
	uint32_t pause_ms;
};

static struct {
	struct clusterd *daemon;
	struct cluster_key key;
	struct netstore all[STORES_MAX]; /* as the daemon's arbiters */
} stores;

static struct {
	char path[PATH_MAX];
	struct seen newest[STORES_MAX]; /* the last that has changed is first */
	uint8_t data[STORES_MAX * SEEN_BYTES + 1];
	uv_work_t work;
	int is_due, is_saving, error;
} file;

/* ---- what was seen ---- */

static void file_load(void)
{
	struct err err;

	cluster_file_path(file.path, CLUSTER_FILE_SEEN);
	if (cluster_file_check_owner(CLUSTER_FILE_SEEN, &err)) {
		daemon_log(DAEMON_WARN, "%s; an arbiter that was restored meanwhile goes unnoticed",
			   err.text);
		return;
	}
	if (file_read(file.path, (char *)file.data, sizeof file.data) < 0 && errno == ENOENT)
		return;
	for (size_t i = 0; i < STORES_MAX; i++)
		if (seen_in(file.data + i * SEEN_BYTES, &file.newest[i])) {
			daemon_log(DAEMON_WARN,
				   "%s: is damaged; an arbiter that was restored meanwhile goes "
				   "unnoticed",
				   file.path);
			break;
		}
}

static void save_run(uv_work_t *)
{
	file.error = file_replace(file.path, (const char *)file.data, sizeof file.data - 1);
}

static void save_done(uv_work_t *, int)
{
	file.is_saving = 0;
	file.is_due |= file.error != 0;
}

static void file_save(void)
{
	for (size_t i = 0; i < STORES_MAX; i++)
		seen_out(file.data + i * SEEN_BYTES, &file.newest[i]);
	file.is_due = 0;
	file.is_saving = 1;
	uv_queue_work(&stores.daemon->loop, &file.work, save_run, save_done);
}

static uint32_t source_of(const struct clusterd_arbiter *arbiter)
{
	return ((crc32c(arbiter->name, strlen(arbiter->name)) ^ arbiter->conf->port) & 0xffffff)
		       ?: 1;
}

static int was_told_by(const struct clusterd_arbiter *arbiter, uint64_t identity)
{
	for (size_t i = 0; i < STORES_MAX; i++)
		if (file.newest[i].identity == identity)
			return file.newest[i].source == source_of(arbiter);
	return 0;
}

/* The entry that this one replaces. A server with ever new stores must not push out those of others. */
static size_t entry_choose(const struct seen *seen)
{
	size_t oldest = STORES_MAX - 1;

	for (size_t i = 0; i < STORES_MAX; i++) {
		if (!file.newest[i].identity || file.newest[i].identity == seen->identity)
			return i;
		if (file.newest[i].source == seen->source)
			oldest = i;
	}
	return oldest;
}

static int has_forgotten(struct netstore *store, const struct netstore_answer *answer,
			 const struct paxos_block *blocks)
{
	const uint64_t identity = answer->area.identity;
	const uint32_t source = source_of(store->arbiter);

	for (size_t i = 0; i < STORES_MAX && store->seen.identity != identity; i++)
		if (store->known[i].identity == identity)
			store->seen = store->known[i];
	if (seen_note(&store->seen, answer, blocks) || store->seen.source != source) {
		store->seen.source = source;
		memmove(file.newest + 1, file.newest,
			entry_choose(&store->seen) * sizeof *file.newest);
		file.newest[0] = store->seen;
		file.is_due = 1;
	}
	return store->seen.has_forgotten != 0;
}

/* ---- requests ---- */

static void ask(struct netstore *store, uint64_t identity, const struct paxos_block *block)
{
	memcpy(store->known, file.newest, sizeof store->known);
	store_link_ask(&store->link, identity, stores.daemon->self, block);
}

static void request_next(struct netstore *store)
{
	if (!store->next_identity || store->link.is_busy)
		return;
	ask(store, store->next_identity, store->next_writes ? &store->next_block : NULL);
	store->next_identity = 0;
}

/* The view may also be of a file that this node has missed. Then the arbiter must be known to have one of its stores. */
static int former_is_needed(const struct clusterd_arbiter *arbiter)
{
	const struct view_settings *settings = &stores.daemon->view->settings;

	if (settings->config_hash != (stores.daemon->config_hash & VIEW_HASH_MASK))
		for (unsigned a = 0; a < view_arbiters(settings); a++)
			if (was_told_by(arbiter, settings->arbiters[a]))
				return 1;
	return config_former_is_of_view(stores.daemon);
}

/* Once no view needs it, it is only told that it is retired. */
static int former_may_have(const struct clusterd_arbiter *arbiter, uint64_t identity)
{
	if (former_is_needed(arbiter))
		return view_has_arbiter(&stores.daemon->view->settings, identity);
	return identity == arbiter->identity &&
	       !view_has_arbiter(&stores.daemon->view->settings, identity);
}

/* S12: requests go by identity, so a store that told another's would get them. An identity stays with the arbiter of the
 * present file that told it first, also over a restart. */
static int identity_check(const struct clusterd_arbiter *arbiter, uint64_t identity,
			  struct err *err)
{
	const struct clusterd *daemon = stores.daemon;

	if (!identity)
		return 0;
	if (arbiter->is_former && !former_may_have(arbiter, identity))
		return err_set(err, RC_STATE, NULL, "it is no arbiter of this view");
	for (unsigned a = 0; a < daemon->conf->arbiters_count; a++) {
		const struct clusterd_arbiter *other = &daemon->arbiters[a];

		if (other != arbiter &&
		    (other->identity == identity ||
		     (was_told_by(other, identity) && !was_told_by(arbiter, identity))))
			return err_set(err, RC_CONFIG, "give each arbiter a store of its own",
				       "it tells the identity of arbiter %s", other->name);
	}
	return 0;
}

/* Each new store costs a view, and no package moves while views change. So a server that is made anew again and again must wait. */
static int renewal_check(struct netstore *store, uint64_t identity, struct err *err)
{
	enum { PAUSE_LEAST_MS = 10000, PAUSE_MOST_MS = 600000 };
	const mono_t now = clock_now();

	if (!identity || !store->arbiter->identity || identity == store->arbiter->identity)
		return 0;
	if (mono_before(now, store->renews_at))
		return err_set(err, RC_STATE, "if nobody has made it anew, replace that server",
			       "its store has changed again, and is taken up after a pause");
	store->pause_ms = MIN(2 * store->pause_ms ?: PAUSE_LEAST_MS, PAUSE_MOST_MS);
	store->renews_at = mono_add_ms(now, store->pause_ms);
	return 0;
}

static void answered(struct store_link *link, const struct netstore_answer *answer)
{
	struct netstore *store = (struct netstore *)link;
	struct clusterd_arbiter *arbiter = store->arbiter;
	struct paxos_block blocks[VIEW_NODES_MAX] = { 0 };
	struct err err = answer->err;
	const int is_refused = identity_check(arbiter, answer->area.identity, &err) ||
			       renewal_check(store, answer->area.identity, &err);

	if (!err.rc) {
		netstore_unseal(&answer->area, &stores.key, blocks);
		if (has_forgotten(store, answer, blocks))
			err_set(&err, RC_STATE, "make the store anew: see DAMAGE in arbiterd(8)",
				"it has forgotten a write, as if restored from a backup");
	}
	/* The node cannot tell of an arbiter whose identity it does not know. */
	if (err.rc && !link->identity && !arbiter->why.rc && !arbiter->is_former)
		clusterd_event(stores.daemon, "arbiter", DAEMON_FAULT,
			       json_pack("{s:s, s:s}", "arbiter", arbiter->name, "state", "down"),
			       "arbiter %s cannot break a tie: %s", arbiter->name, err.text);
	if (err.rc || !link->identity || arbiter->health == ARBITER_GOOD)
		arbiter->why = err;
	/* The node may have counted it as failed before it had a name, and tells that only once. */
	if (err.rc && answer->area.identity)
		arbiter->health = ARBITER_BAD;
	if (link->identity)
		node_arbiter_done(stores.daemon, link->identity, err.rc, blocks);
	if (!is_refused && answer->area.identity && answer->area.identity != arbiter->identity) {
		arbiter->identity = answer->area.identity;
		stores.daemon->has_changed = 1;
	}
	request_next(store);
}

static int request_begin(struct clusterd *daemon, struct clusterd_arbiter *arbiter,
			 uint64_t identity, const struct paxos_block *block)
{
	struct netstore *store = &stores.all[arbiter - daemon->arbiters];

	if (!store->arbiter)
		return 0;
	store->next_identity = identity;
	store->next_writes = block != NULL;
	if (block)
		store->next_block = *block;
	request_next(store);
	return 1;
}

static int view_has_unknown(struct clusterd *daemon)
{
	const struct view_settings *settings = &daemon->view->settings;

	for (unsigned a = 0; a < view_arbiters(settings); a++)
		if (!clusterd_arbiter_of(daemon, settings->arbiters[a]))
			return 1;
	return 0;
}

/* An unknown arbiter of the view may be a former one, or one of ours that was made anew.
 * A retired one is not even asked: whoever has its address by now would get the password. */
static int identity_is_due(struct clusterd *daemon, const struct clusterd_arbiter *arbiter)
{
	if (arbiter->is_former)
		return !arbiter->identity && former_is_needed(arbiter) && view_has_unknown(daemon);
	return !arbiter->identity || view_has_unknown(daemon);
}

static void tick(struct clusterd *daemon, mono_t)
{
	for (struct netstore *store = stores.all; store < stores.all + STORES_MAX; store++) {
		struct clusterd_arbiter *arbiter = store->arbiter;

		if (!arbiter)
			continue;
		/* A lock disk may have told its identity later. */
		if (identity_check(arbiter, arbiter->identity, &arbiter->why))
			arbiter->identity = 0;
		if (!store->link.is_busy && identity_is_due(daemon, arbiter))
			ask(store, 0, NULL);
	}
	if (file.is_due && !file.is_saving && !daemon->is_ending && !daemon->is_restarting)
		file_save();
}

static int is_writing(void)
{
	return file.is_saving;
}

static int begin(struct clusterd *daemon, struct err *err)
{
	stores.daemon = daemon;
	for (unsigned a = 0; a < daemon->arbiters_count; a++) {
		if (daemon->arbiters[a].conf->kind == CLUSTER_DISK)
			continue;
		if (!stores.key.is_set && cluster_key_read(cluster_key_path(), &stores.key, err))
			return err->rc;
		stores.all[a].arbiter = &daemon->arbiters[a];
		stores.all[a].link = (struct store_link){
			.loop = &daemon->loop,
			.conf = daemon->arbiters[a].conf,
			.cluster = daemon->conf->name,
			.key = &stores.key,
			.timeout_ms = MAX(daemon->conf->member_ms, SILENCE_LEAST_MS),
			.done = answered,
		};
	}
	if (stores.key.is_set)
		file_load();
	return 0;
}

const struct clusterd_part netstore_part = {
	.begin = begin, .is_writing = is_writing, .tick = tick, .arbiter = request_begin
};
