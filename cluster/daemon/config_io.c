/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * config_io.c - carries the configuration through the log to every node.
 *
 *  1. The coordinator puts the text into the bank of entries that is not in use, and then the head that names it.
 *     So a change that is cut short changes nothing.
 *  2. A node whose file differs from the committed text writes that text, and executes itself anew.
 *  3. The coordinator then has a view decided with the new votes, arbiters and hash.
 * A node that was away does step 2 when it returns, and so does one whose file somebody has replaced.
 * Until it has, a node gives no proof and takes no lock.
 */
#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <unistd.h>

#include "base/conf.h"
#include "cluster/daemon/memory_io.h"
#include "cluster/daemon/node_io.h"
#include "diskhb/key_io.h"
#include "host/clock.h"
#include "host/file.h"
#include "host/json.h"

enum { BANK_ENTRIES = 32, HEAD_BYTES = 1 + 4 + 8, AGAIN_MS = 5000 };

static_assert(CLUSTER_CONF_BYTES_MAX <= BANK_ENTRIES * LOG_VALUE_MAX, "a bank holds a file");

struct head {
	unsigned bank;
	uint32_t bytes;
	uint64_t hash;	/* 0: the log has no configuration */
	uint64_t index; /* of its entry */
};

static struct {
	struct rpc_call *call;
	int is_put;
	uint64_t hash;
} applying;

/* Step 2. */
static struct {
	uv_work_t work;
	int is_busy, is_queued, keeps_former;
	mono_t again_at;
	struct err err;
	uint64_t alarmed; /* of this hash */
	struct head head;
	char text[CLUSTER_CONF_BYTES_MAX];
} writing;

static struct cluster_conf next; /* one that is being judged */
static int is_replaced;		 /* the file, by another text than this process has */
static uint32_t logged_drain_ms; /* of the last text in the log that differed from the file */
static mono_t view_at;		 /* when the present view was learned */

/* The hash is shown to all, and must not help to guess a password in the text. */
static uint8_t hash_key[crypto_generichash_KEYBYTES];

static uint64_t hash_of(const char *text, size_t bytes)
{
	uint8_t hash[crypto_generichash_BYTES_MIN];
	struct bytes_in in = bytes_in(hash, sizeof hash);

	crypto_generichash(hash, sizeof hash, (const uint8_t *)text, bytes, hash_key,
			   sizeof hash_key);
	return bytes_get64(&in) | 1;
}

static json_t *hash_json(uint64_t hash)
{
	return json_sprintf("%016" PRIx64, hash);
}

/* ---- the log ---- */

static struct head head_until(const struct clusterd *daemon, uint64_t index)
{
	struct head head = { 0 };
	struct log_entry entry;
	struct bytes_in in;

	if (!log_get_until(daemon, KEY_CONFIG, index, &entry) || entry.bytes < HEAD_BYTES)
		return head;
	in = bytes_in(entry.value, entry.bytes);
	head.bank = bytes_get8(&in) & 1;
	head.bytes = bytes_get32(&in);
	head.hash = bytes_get64(&in);
	head.index = entry.index;
	return head;
}

static uint32_t bank_key(unsigned bank, size_t offset)
{
	return KEY_CONFIG_BANKS + bank * BANK_ENTRIES + (uint32_t)(offset / LOG_VALUE_MAX);
}

static int text_put(struct clusterd *daemon, const char *text, size_t bytes,
		    void (*done)(void *context, int rc))
{
	unsigned bank = !head_until(daemon, UINT64_MAX).bank;
	uint8_t head[HEAD_BYTES];
	struct bytes_out out = bytes_out(head, sizeof head);

	for (size_t at = 0; at < bytes; at += LOG_VALUE_MAX) {
		int rc = log_put(daemon, bank_key(bank, at), text + at,
				 bytes - at < LOG_VALUE_MAX ? bytes - at : LOG_VALUE_MAX, NULL,
				 NULL);

		if (rc)
			return rc;
	}
	bytes_put8(&out, (uint8_t)bank);
	bytes_put32(&out, (uint32_t)bytes);
	bytes_put64(&out, hash_of(text, bytes));
	return log_put(daemon, KEY_CONFIG, head, sizeof head, done, daemon);
}

static int text_get(const struct clusterd *daemon, const struct head *head,
		    char text[CLUSTER_CONF_BYTES_MAX], struct err *err)
{
	struct log_entry entry;
	size_t at = 0;

	while (at < head->bytes &&
	       log_get_until(daemon, bank_key(head->bank, at), head->index, &entry) &&
	       entry.bytes && at + entry.bytes <= CLUSTER_CONF_BYTES_MAX) {
		memcpy(text + at, entry.value, entry.bytes);
		at += entry.bytes;
	}
	if (at != head->bytes)
		return err_set(err, RC_PROTOCOL, "apply it again",
			       "the configuration in the log is not whole");
	/* The entries have checksums, so it is the key that differs. */
	if (hash_of(text, at) != head->hash)
		return err_set(
			err, RC_STATE,
			"put the former key back, or make the cluster anew: \"Another key\" in "
			"man holdfast-key",
			"%s: the cluster was made with another key, so this node takes no lock "
			"and fences nobody",
			cluster_key_path());
	return 0;
}

/* An old log must not undo a new file. */
int log_is_current(const struct clusterd *daemon)
{
	const struct view *view = daemon->view;
	const struct report *coordinator = &daemon->node.views.reports[view->coordinator];
	const struct log *log = &daemon->node.log.log;

	return view->epoch && coordinator->is_quorate && coordinator->epoch == view->epoch &&
	       log->position.epoch == view->epoch && log->committed >= coordinator->log.committed;
}

/* ---- step 2 ---- */

/* They must not be admitted any more: after the change nobody could hear them, or fence them. Any other node may
 * join meanwhile. It may be the one that can take the configuration when this one cannot. */
static nodes_t removed_by(const struct clusterd *daemon, const struct head *head)
{
	static char text[CLUSTER_CONF_BYTES_MAX];
	static uint64_t judged;
	static nodes_t removed;
	struct err ignored;

	if (judged == head->hash)
		return removed;
	judged = head->hash;
	removed = 0;
	if (text_get(daemon, head, text, &ignored) ||
	    cluster_conf_read(&next, "the new configuration", text, head->bytes, &ignored))
		return removed;
	logged_drain_ms = next.drain_ms;
	removed = daemon->conf->node_set & ~next.node_set;
	return removed;
}

/* S5. The hash in the view comes too late: other nodes use a text as soon as it is committed. And a replica
 * may not know yet that it is, so any text in the log counts. And lockd follows a written file, even if the log has taken it back. */
static void file_compare(struct clusterd *daemon)
{
	static mono_t patient_until;
	const struct head head = head_until(daemon, UINT64_MAX);
	const int is_old = head.hash &&
			   (head.hash != daemon->config_hash || is_replaced || writing.is_busy);

	if (is_old != daemon->node.has_old_config) {
		patient_until = mono_add_ms(clock_now(), daemon->conf->member_ms);
		daemon->has_changed = 1;
	}
	node_has_old_config(daemon, is_old, is_old && mono_reached(clock_now(), patient_until),
			    is_old ? removed_by(daemon, &head) : 0);
}

static uint64_t former_hash(const struct clusterd *daemon)
{
	return daemon->former ? hash_of(daemon->former->text, daemon->former->bytes) : 0;
}

int config_former_is_of_view(const struct clusterd *daemon)
{
	return daemon->former &&
	       (former_hash(daemon) & VIEW_HASH_MASK) == daemon->view->settings.config_hash;
}

/* The view may be of a file that this node has missed. */
static int former_serves_view(struct clusterd *daemon)
{
	const struct view_settings *settings = &daemon->view->settings;

	for (unsigned a = 0; a < view_arbiters(settings); a++) {
		const struct clusterd_arbiter *it = clusterd_arbiter_of(daemon,
									settings->arbiters[a]);

		if (it && it->is_former)
			return 1;
	}
	return config_former_is_of_view(daemon);
}

static void write_run(uv_work_t *work)
{
	const struct cluster_file *file = &((struct clusterd *)work->data)->file;
	char former[PATH_MAX];

	if ((!writing.keeps_former && file_replace(cluster_file_path(former, CLUSTER_FILE_FORMER),
						   file->text, file->bytes)) ||
	    file_replace(file->path, writing.text, writing.head.bytes))
		err_set(&writing.err, RC_INTERNAL,
			"until that is mended this node keeps its old configuration, takes no lock "
			"and fences nobody",
			"%s: cannot be written: %s", file->path, strerror(errno));
}

static void write_done(uv_work_t *work, int)
{
	struct clusterd *daemon = work->data;

	writing.is_queued = 0;
	if (!writing.err.rc) {
		memory_text_set(daemon->memory, writing.text, writing.head.bytes);
		clusterd_event(daemon, "config", DAEMON_INFO,
			       json_pack("{s:o}", "hash", hash_json(writing.head.hash)),
			       "%s has the new configuration", clusterd_name(daemon, daemon->self));
		daemon->is_outdated = 1;
		return;
	}
	if (writing.alarmed != writing.head.hash)
		clusterd_alarm(daemon, "config", &writing.err);
	writing.alarmed = writing.head.hash;
	writing.again_at = mono_add_ms(clock_now(), AGAIN_MS);
	writing.is_busy = 0;
}

static void write_begin(struct clusterd *daemon, const struct head *head)
{
	const char *name = clusterd_name(daemon, daemon->self);
	struct err *err = &writing.err;

	writing.is_busy = 1;
	writing.head = *head;
	/* No view has followed the present file, so the arbiters of the former one are still needed. */
	writing.keeps_former = head->hash == daemon->config_hash ||
			       (former_serves_view(daemon) && former_hash(daemon) != head->hash);
	writing.work.data = daemon;
	err->rc = 0;
	/* A newer version may have applied what this one cannot start with. */
	if (!text_get(daemon, head, writing.text, err) &&
	    !cluster_conf_read(&next, "the new configuration", writing.text, head->bytes, err) &&
	    cluster_conf_node(&next, name) != daemon->self)
		err_set(err, RC_CONFIG, "halt it, and run cmdeleteconf there",
			"the new configuration has no node %s", name);
	writing.is_queued = !err->rc;
	if (writing.is_queued)
		uv_queue_work(&daemon->loop, &writing.work, write_run, write_done);
	else
		write_done(&writing.work, 0);
}

static int is_writing(void)
{
	return writing.is_queued;
}

/* ---- step 3 ---- */

/* S8: an arbiter that is away tells no identity. The view has it, if that is of the former file with the same arbiters. */
static int arbiters_recall(const struct clusterd *daemon, struct view_settings *settings)
{
	if (!config_former_is_of_view(daemon) ||
	    daemon->arbiters_count != daemon->conf->arbiters_count ||
	    daemon->arbiters_count != daemon->former->conf.arbiters_count)
		return 0;
	memcpy(settings->arbiters, daemon->view->settings.arbiters, sizeof settings->arbiters);
	return 1;
}

static void settings_follow(struct clusterd *daemon)
{
	struct view_request request = { .kind = VIEW_CONFIGURE };

	if ((!node_settings(daemon, &request.settings) ||
	     arbiters_recall(daemon, &request.settings)) &&
	    daemon->node.views.request.kind == VIEW_NO_REQUEST &&
	    !view_settings_same(&request.settings, &daemon->view->settings))
		node_request(daemon, &request);
}

/* ---- step 1 ---- */

static int address_stays(const struct cluster_address *now, const struct cluster_address *then)
{
	return strcmp(now->ip, then->ip) == 0 &&
	       (!then->interface ||
		(now->interface && strcmp(now->interface, then->interface) == 0));
}

unsigned config_channels_kept(const struct clusterd *daemon, const struct cluster_conf *then)
{
	const struct cluster_conf *now = daemon->conf;
	unsigned kept = now->port == then->port ? (1U << daemon->channels) - 1 : 0;

	FOR_EACH_NODE (n, daemon->view->members & now->node_set) {
		const struct cluster_node *was = &now->nodes[n], *will = &then->nodes[n];

		for (unsigned c = 0; c < now->heartbeats_count; c++)
			if (c >= then->heartbeats_count ||
			    !address_stays(&was->heartbeats[c], &will->heartbeats[c]))
				kept &= ~(1U << c);
		if (now->heartbeats_count != then->heartbeats_count ||
		    strcmp(was->serial ?: "", will->serial ?: "") != 0)
			kept &= ~(1U << now->heartbeats_count);
	}
	return kept;
}

/* Nodes change one after the other, and must hear each other meanwhile. The subnet that stays is one of our
 * file, so all members must have that file. One that lacks it says so only after M. */
static int channels_check(const struct clusterd *daemon, int is_preview, struct err *err)
{
	const struct cluster_conf *now = daemon->conf;
	const nodes_t members = daemon->view->members & now->node_set;
	const unsigned subnets = (1U << now->heartbeats_count) - 1;
	const unsigned kept = config_channels_kept(daemon, &next) & subnets;

	if (nodes_count(members) == 1 || kept == subnets)
		return 0;
	if (!kept)
		return err_set(
			err, RC_STATE,
			"change one subnet at a time and keep the port, or halt the nodes that "
			"change",
			"HEARTBEAT_IP, NETWORK_INTERFACE: no heartbeat subnet would stay as it is");
	FOR_EACH_NODE (n, members)
		if (daemon->node.views.reports[n].keeps_old_config)
			return err_set(
				err, RC_STATE, "see holdfast status there; mend that, or halt it",
				"heartbeats cannot change: %s has not taken the last configuration",
				clusterd_name(daemon, n));
	if (!is_preview && mono_diff_ms(view_at, clock_now()) < 2 * (int64_t)now->member_ms)
		return CLUSTERD_NOT_YET;
	return 0;
}

static int rests_on_power(const struct cluster_conf *conf, const struct view *view, unsigned node)
{
	return conf->nodes[node].has_power &&
	       (cluster_conf_against_time(conf) || view->bounds.reset_ms == VIEW_UNBOUNDED);
}

/* The last vote is not fenced, so another vote may cost a node its power. */
static int votes_differ(const struct cluster_conf *a, const struct cluster_conf *b)
{
	FOR_EACH_NODE (n, a->node_set | b->node_set)
		if (a->nodes[n].votes != b->nodes[n].votes)
			return 1;
	return 0;
}

const char *config_weakening(const struct cluster_conf *now, const struct cluster_conf *then,
			     unsigned node)
{
	/* The next daemon would not wait out a request to cut its power. */
	if (now->nodes[node].has_power && !then->nodes[node].has_power)
		return "FENCE_LEVEL: a node cannot lose its last one";
	/* Such a request was made with the present times, and has to be waited out by them. */
	if (then->fence_ms < now->fence_ms)
		return "FENCE_TIMEOUT: cannot be lowered";
	if (then->member_ms < now->member_ms)
		return "MEMBER_TIMEOUT: cannot be lowered";
	/* S5: it has written under the present ones. */
	if (then->drain_ms < now->drain_ms)
		return "IO_DRAIN_TIME: cannot be lowered";
	return then->drift_ppm < now->drift_ppm ? "CLOCK_DRIFT_PPM: cannot be lowered" : NULL;
}

/* What must stay as it is while this node is lost. */
static int loss_check(const struct clusterd *daemon, unsigned node, struct err *err)
{
	static const char wait[] = "wait until its end is proven, or see holdfast cluster confirm";
	const struct cluster_conf *now = daemon->conf;
	const struct view *view = daemon->view;
	const char *name = now->nodes[node].name;
	const char *weakening = config_weakening(now, &next, node);

	if (weakening)
		return err_set(err, RC_STATE, wait, "%s while %s is lost", weakening, name);
	if (nodes_have(view->members, node) && rests_on_power(&next, view, node) &&
	    (!rests_on_power(now, view, node) || votes_differ(now, &next)))
		return err_set(err, RC_STATE, wait,
			       "%s is back after a crash, and this change would have it fenced for "
			       "its earlier boot",
			       name);
	return 0;
}

static int change_check(struct clusterd *daemon, struct err *err)
{
	const struct cluster_conf *now = daemon->conf;
	const struct view *view = daemon->view;
	unsigned votes = 0;

	if (strcmp(now->name, next.name) != 0)
		return err_set(err, RC_CONFIG, "another name needs cmdeleteconf first",
			       "CLUSTER_NAME: this is cluster %s", now->name);
	FOR_EACH_NODE (n, now->node_set) {
		const char *name = now->nodes[n].name;
		unsigned number = cluster_conf_node(&next, name);

		if (number != n && (number || next.nodes[n].name))
			return err_set(err, RC_CONFIG, "begin with the file of cmgetconf",
				       "NODE_ID %u is that of %s, and of no other", n, name);
		if (!number && nodes_have(view->members | view->lost, n))
			return err_set(
				err, RC_STATE, "halt it first",
				"%s cannot be removed: it is a member, or not proven to have ended",
				name);
		if (nodes_have(view->lost, n) && loss_check(daemon, n, err))
			return err->rc;
		votes += number && nodes_have(view->replicas, n) ? next.nodes[n].votes : 0;
	}
	if (!votes)
		return err_set(err, RC_STATE, "start a node with votes first",
			       "NODE_VOTES: no running node would have a vote");
	FOR_EACH_PART (part, allows) {
		int rc = part->allows(daemon, &next, err);

		if (rc)
			return rc;
	}
	return 0;
}

static int apply_check(struct clusterd *daemon, const json_t *request, struct err *err)
{
	const json_t *replaces = json_object_get(request, "replaces");
	const char *text = member_text(request, "text");
	const uint64_t logged = head_until(daemon, UINT64_MAX).hash;
	json_t *hash = hash_json(daemon->config_hash);
	int is_stale = replaces && !json_equal(replaces, hash);

	json_decref(hash);
	if (!clusterd_coordinates(daemon))
		return log_failed(RC_STATE, err);
	/* No node would install it; see log_is_current(). */
	if (daemon->node.views.is_refused)
		return err_set(err, RC_BUSY,
			       "see holdfast status; mend that watchdog, or halt its node",
			       "the watchdog of the coordinator takes no lease");
	if (is_stale)
		return err_set(err, RC_STATE, "look at it with cmgetconf",
			       "the configuration has changed meanwhile");
	if (!writing.is_busy && writing.err.rc && writing.head.hash == logged) {
		*err = writing.err;
		return err->rc;
	}
	if (writing.is_busy || logged != daemon->config_hash)
		return err_set(err, RC_BUSY, "try again", "another change is under way");
	if (strlen(text) > CLUSTER_CONF_BYTES_MAX)
		return err_set(err, RC_CONFIG, "leave out its comments",
			       "the configuration is longer than %d bytes", CLUSTER_CONF_BYTES_MAX);
	if (cluster_conf_read(&next, "the configuration", text, strlen(text), err))
		return err->rc;
	if (next.flaw.rc) {
		*err = next.flaw;
		return err->rc;
	}
	return change_check(daemon, err)
		       ?: channels_check(daemon, member_is_true(request, "preview"), err);
}

static void apply_done(void *daemon, int rc)
{
	struct err err = { 0 };

	(void)daemon;
	if (rc)
		log_failed(rc, &err);
	applying.is_put = 0;
	clusterd_call_end(&applying.call, json_pack("{s:o}", "hash", hash_json(applying.hash)),
			  &err);
}

static void apply_try(struct clusterd *daemon)
{
	const char *text = member_text(applying.call->request, "text"),
		   *by = clusterd_asker(applying.call);
	struct err err;
	int rc = apply_check(daemon, applying.call->request, &err);

	if (!rc && member_is_true(applying.call->request, "preview")) {
		clusterd_call_end(&applying.call, NULL, NULL);
		return;
	}
	if (rc == CLUSTERD_NOT_YET)
		return;
	/* The dispatcher takes a step with each entry, and could admit a node in that of the head. */
	if (!rc)
		node_has_old_config(daemon, 0, 0, daemon->conf->node_set & ~next.node_set);
	if (!rc && (rc = text_put(daemon, text, strlen(text), apply_done)))
		log_failed(rc, &err);
	if (rc) {
		clusterd_call_end(&applying.call, NULL, &err);
		return;
	}
	applying.is_put = 1;
	applying.hash = hash_of(text, strlen(text));
	clusterd_event(daemon, "command", DAEMON_INFO,
		       json_pack("{s:s, s:s}", "op", "apply", "by", by),
		       "%s applies a configuration", by);
}

static void apply_run(struct clusterd *daemon, struct rpc_call *call)
{
	struct err err;

	if (applying.call || applying.is_put) {
		err_set(&err, RC_BUSY, "try again", "another change is under way");
		rpc_call_fail(call, &err);
		return;
	}
	clusterd_call_keep(&applying.call, call);
	daemon->has_changed = 1;
}

/* ---- the part ---- */

static void changed(struct clusterd *daemon)
{
	struct head head = head_until(daemon, UINT64_MAX);
	int coordinates = clusterd_coordinates(daemon);

	file_compare(daemon);
	if (coordinates && daemon->node.log.is_frozen)
		return; /* until the next view */
	if (coordinates && !head.hash)
		text_put(daemon, daemon->file.text, daemon->file.bytes, NULL);
	if (applying.call && !applying.is_put)
		apply_try(daemon);
	if (!head.hash || writing.is_busy || daemon->state == CLUSTERD_HALTED ||
	    !log_is_current(daemon) ||
	    head.hash != head_until(daemon, daemon->node.log.log.committed).hash)
		return;
	if (head.hash == daemon->config_hash && coordinates)
		settings_follow(daemon);
	if ((head.hash != daemon->config_hash || (is_replaced && daemon->node.views.is_quorate)) &&
	    mono_reached(clock_now(), writing.again_at))
		write_begin(daemon, &head);
}

/* A new coordinator begins its proofs in the very step in which it learns its view. */
static void news(struct clusterd *daemon, const struct dispatch_news *it)
{
	if (it->kind == DISPATCH_VIEW)
		view_at = clock_now();
	if (it->kind == DISPATCH_VIEW || it->kind == DISPATCH_COMMITTED)
		file_compare(daemon);
}

/* S12: lockd and the commands go by the file. */
static void file_look(struct clusterd *daemon)
{
	static struct stat seen = { .st_size = -1 }; /* unlike a missing file too */
	const struct cluster_file *file = &daemon->file;
	struct err err;

	if (writing.is_busy || !cluster_file_has_changed(&seen))
		return;
	is_replaced = cluster_file_differs(file);
	/* cmdeleteconf removes that of a halted node. */
	if (!is_replaced || (!seen.st_ino && daemon->state == CLUSTERD_HALTED))
		return;
	err_set(&err, RC_STATE,
		"a node with quorum puts the configuration of the log back; use cmapplyconf",
		"%s: somebody has changed it", file->path);
	clusterd_alarm(daemon, "config", &err);
}

static void tick(struct clusterd *daemon, mono_t now)
{
	(void)now;
	file_look(daemon);
	changed(daemon);
}

/* The settings alone, without the options of fence devices. A comment may hold a secret too. */
static json_t *public_text(const struct cluster_file *file)
{
	static struct conf_reader reader;
	static char text[2 * CLUSTER_CONF_BYTES_MAX + 2];
	struct conf_fault fault;
	size_t at = 0;

	conf_reader_init(&reader, file->text, file->bytes);
	while (conf_next(&reader, &fault) == 1) {
		if (strcmp(conf_word(&reader, 0), "FENCE_OPTION") == 0)
			continue;
		for (size_t i = 0; i < reader.words_count; i++) {
			long length = conf_quote(conf_word(&reader, i), text + at,
						 sizeof text - at);

			if (length < 0 || at + (size_t)length + 1 >= sizeof text)
				break;
			at += (size_t)length;
			text[at++] = i + 1 < reader.words_count ? '\t' : '\n';
		}
	}
	conf_reader_wipe(&reader);
	return json_stringn(text, at);
}

static void config_run(struct clusterd *daemon, struct rpc_call *call)
{
	const struct cluster_file *file = &daemon->file;

	rpc_call_ok(call, json_pack("{s:o?, s:o}", "text",
				    strcmp(call->op, "config") == 0
					    ? json_stringn(file->text, file->bytes)
					    : public_text(file),
				    "hash", hash_json(daemon->config_hash)));
}

static void delete_run(struct clusterd *daemon, struct rpc_call *call)
{
	struct err err = { 0 };

	if (daemon->state != CLUSTERD_HALTED || writing.is_busy)
		err_set(&err, RC_STATE, "halt it first", "%s is running",
			clusterd_name(daemon, daemon->self));
	else
		cluster_file_void(&err);
	/* It ends also if the rest fails: the log would fill the file again, and the keys may be gone. */
	if (!err.rc) {
		cluster_file_remove(&err);
		daemon->memory->is_halted = 0;
		daemon->is_ending = 1;
	}
	clusterd_call_end(&call, NULL, &err);
}

static int hash_key_read(uint8_t derived[sizeof hash_key], struct err *err)
{
	static const char purpose[] = "holdfast configuration hash";
	struct cluster_key key = { 0 };

	if (cluster_key_read(NULL, &key, err))
		return err->rc;
	crypto_generichash(derived, sizeof hash_key, (const uint8_t *)purpose, sizeof purpose,
			   key.bytes, sizeof key.bytes);
	cluster_key_wipe(&key);
	return 0;
}

/* A view with our hash shows that the key in use is the cluster's. */
static int would_begin(struct clusterd *daemon, struct err *err)
{
	uint8_t found[sizeof hash_key];

	if (hash_key_read(found, err))
		return err->rc;
	if (!daemon->memory->member_since || memcmp(found, hash_key, sizeof found) == 0 ||
	    daemon->view->settings.config_hash != (daemon->config_hash & VIEW_HASH_MASK))
		return 0;
	return err_set(err, RC_CONFIG, "put the former key back",
		       "%s: is not the key of this cluster any more", cluster_key_path());
}

static int begin(struct clusterd *daemon, struct err *err)
{
	const struct err *flaw = &daemon->conf->flaw;

	if (hash_key_read(hash_key, err))
		return err->rc;
	daemon->config_hash = hash_of(daemon->file.text, daemon->file.bytes);
	if (flaw->rc)
		daemon_log(DAEMON_WARN, "%s; %s", flaw->text, flaw->next);
	return 0;
}

static void status(struct clusterd *daemon, json_t *answer)
{
	json_object_set_new(answer, "config",
			    json_pack("{s:o, s:b, s:i, s:i, s:o?, s:b}", "hash",
				      hash_json(daemon->config_hash), "log_differs",
				      daemon->node.has_old_config, "log_drain_ms",
				      daemon->node.has_old_config ? (int)logged_drain_ms : 0,
				      "view_arbiters", (int)view_arbiters(&daemon->view->settings),
				      "flaw", clusterd_why(&daemon->conf->flaw), "in_force",
				      daemon->view->settings.config_hash ==
					      (daemon->config_hash & VIEW_HASH_MASK)));
}

static const struct clusterd_op ops[] = {
	{ "config", config_run, ROLE_ROOT, 0 },
	{ "public-config", config_run, ROLE_MONITOR, 0 },
	{ "apply", apply_run, ROLE_ROOT, 1 },
	{ "delete", delete_run, ROLE_ROOT, 0 },
	{ 0 },
};

const struct clusterd_part config_part = {
	.ops = ops,
	.begin = begin,
	.would_begin = would_begin,
	.tick = tick,
	.news = news,
	.changed = changed,
	.is_writing = is_writing,
	.status = status,
};
