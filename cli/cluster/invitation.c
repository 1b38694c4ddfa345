/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * invitation.c - the host's side of an invitation, and what both sides share; see invitation.h.
 */
#include "cli/cluster/invitation.h"

#include <ctype.h>
#include <errno.h>
#include <sodium.h>
#include <unistd.h>

#include "cli/disk/disk_session.h"
#include "diskhb/key_io.h"
#include "host/clock.h"
#include "host/file.h"
#include "host/machine.h"

enum {
	TOKEN_LETTERS = 24,
	TOKEN_GROUP = 4,
	TOKEN_BYTES = 32,
	GUESTS_MAX = 2 * CLUSTER_NODES_MAX,
	LOOK_MS = 500
};

/* Without those that are mistaken for each other. */
static const char alphabet[32 + 1] = "0123456789abcdefghjkmnpqrstvwxyz";

static const char *token_path;

const struct option_row invitation_options[] = {
	{ "token-file", 0, "FILE", "write the join token to this file instead of showing it",
	  .text = &token_path },
	{ 0 },
};

struct host {
	struct admin *admin;
	struct cluster_file file;
	uint8_t key[STREAM_KEY_BYTES];
	json_t *offer, *secrets;
	nodes_t invited; /* and not yet served */
	mono_t expires;
	struct stream *guests[GUESTS_MAX];
};

/* ---- both sides ---- */

int invitation_key(const char *token, uint8_t key[STREAM_KEY_BYTES])
{
	uint8_t letters[TOKEN_LETTERS];
	size_t count = 0;

	for (; *token; token++) {
		int c = tolower((unsigned char)*token);

		if (c == '-' || isspace(c))
			continue;
		if (count == TOKEN_LETTERS || !strchr(alphabet, c))
			return -1;
		letters[count++] = (uint8_t)c;
	}
	if (count < TOKEN_LETTERS)
		return -1;
	return crypto_generichash(key, STREAM_KEY_BYTES, letters, count, NULL, 0);
}

static json_t *hex_json(const void *data, size_t bytes)
{
	char text[2 * INVITATION_RING_BYTES + 1];

	return json_string(sodium_bin2hex(text, sizeof text, data, bytes));
}

json_t *invitation_disks(struct admin *admin, const struct cluster_conf *conf)
{
	const struct cli disks = { .args = (char *const *)conf->nodes[admin->self].disks,
				   .args_count = conf->disks_count };
	json_t *names = json_array();
	struct disk_session session;
	int rc = session_open(&session, &disks, 1, 0, &admin->err);

	session.needs_no_key = 1;
	for (size_t d = 0; rc == 0 && d < session.count; d++) {
		rc = session_area(&session, d, disks.args[d], 1, &admin->err);
		json_array_append_new(
			names, hex_json(session.disks[d].area.super.disk_uuid, DISK_UUID_BYTES));
	}
	session_close(&session);
	if (rc == 0)
		return names;
	json_decref(names);
	return NULL;
}

json_t *invitation_key_print(struct admin *admin)
{
	uint8_t print[CLUSTER_KEY_PRINT_BYTES];
	struct cluster_key key;

	if (cluster_key_read(cluster_key_path(), &key, &admin->err))
		return NULL;
	cluster_key_print(&key, print);
	cluster_key_wipe(&key);
	return hex_json(print, sizeof print);
}

/* ---- guests ---- */

static void object_send(struct stream *stream, const json_t *object)
{
	char *text = json_dumps(object, JSON_COMPACT);

	if (text)
		stream_send(stream, text, strlen(text));
	free(text);
}

static int guest_key(void *context, const char *label, uint8_t key[STREAM_KEY_BYTES])
{
	const struct host *host = context;

	memcpy(key, host->key, STREAM_KEY_BYTES);
	return strcmp(label, INVITATION_LABEL) == 0 ? 0 : -1;
}

static void guest_opened(struct stream *stream)
{
	struct host *host = stream_context(stream);

	for (size_t i = 0; i < GUESTS_MAX; i++) {
		if (host->guests[i])
			continue;
		host->guests[i] = stream;
		object_send(stream, host->offer);
		return;
	}
	stream_close(stream);
}

static void guest_ended(struct stream *stream, const struct err *)
{
	struct host *host = stream_context(stream);

	for (size_t i = 0; i < GUESTS_MAX; i++)
		if (host->guests[i] == stream)
			host->guests[i] = NULL;
	stream_close(stream);
}

/* Anew for each guest, for the network key may have been rotated. */
static int secrets_make(struct host *host)
{
	struct admin *admin = host->admin;
	char path[PATH_MAX], ring[INVITATION_RING_BYTES];
	ssize_t bytes = file_read(cluster_file_path(path, CLUSTER_FILE_KEYS), ring, sizeof ring);
	struct cluster_key key;

	if (bytes < 0 && errno != ENOENT)
		return ADMIN_FAIL(admin, RC_INTERNAL, NULL, "%s: %s", path, strerror(errno));
	if (cluster_key_read(NULL, &key, &admin->err))
		return admin->err.rc;
	json_decref(host->secrets);
	host->secrets = json_pack("{s:s, s:o, s:o}", "text", host->file.text, "key",
				  hex_json(key.bytes, sizeof key.bytes), "ring",
				  hex_json(ring, bytes < 0 ? 0 : (size_t)bytes));
	cluster_key_wipe(&key);
	explicit_bzero(ring, sizeof ring);
	return 0;
}

/* A token is good for the configuration under which it was shown: its node may be removed or replaced meanwhile.
 * This node's file may lag behind its log, and without quorum it may have missed the change. */
static int is_still_configured(struct host *host, unsigned node)
{
	struct admin *admin = host->admin;
	nodes_t asked = node_bit(admin->self);
	int rc = admin_look(admin);

	if (rc == 0 && !member_is_true(admin->status, "quorate"))
		asked |= admin_saying(admin, "ok");
	rc = rc ?: admin_removals_check(admin, asked);
	if (rc == 0 && !member_is(json_object_get(admin->status, "config"), "hash",
				  member_text(host->offer, "hash")))
		rc = ADMIN_FAIL(admin, RC_STATE, NULL,
				"the configuration has changed; invite it again");
	rc = rc ?: secrets_make(host);
	admin_know(admin, &host->file.conf);
	if (rc)
		cli_warn(admin->cli, "%s is not let in: %s", admin->names[node], admin->err.text);
	return rc == 0;
}

static void guest_message(struct stream *stream, const uint8_t *data, size_t bytes)
{
	static const char refusal[] = "{\"refused\":true}";
	struct host *host = stream_context(stream);
	json_t *claim = json_loadb((const char *)data, bytes, 0, NULL);
	unsigned node = cluster_conf_node(&host->file.conf, member_text(claim, "node"));

	json_decref(claim);
	if (nodes_have(host->invited, node) && mono_before(clock_now(), host->expires) &&
	    is_still_configured(host, node)) {
		host->invited &= ~node_bit(node);
		object_send(stream, host->secrets);
		admin_say(host->admin, "joined", "%s has taken key and configuration, from %s.",
			  host->admin->names[node], stream_peer(stream));
	} else {
		stream_send(stream, refusal, sizeof refusal - 1);
	}
	guest_ended(stream, NULL);
}

static const struct stream_service service = {
	.purpose = STREAM_INVITATION,
	.version = INVITATION_VERSION,
	.message_max = STREAM_MESSAGE_MAX,
	.opened = guest_opened,
	.message = guest_message,
	.ended = guest_ended,
	.key = guest_key,
};

/* ---- the host ---- */

static int messages_make(struct host *host)
{
	struct admin *admin = host->admin;

	if (admin_ask(admin, 0, "public-config", NULL, &host->offer) ||
	    json_object_set_new(host->offer, "key_print", invitation_key_print(admin)) ||
	    json_object_set_new(host->offer, "disks", invitation_disks(admin, &host->file.conf)))
		return admin->err.rc;
	return secrets_make(host);
}

static int token_tell(struct host *host, const char *ip)
{
	struct admin *admin = host->admin;
	char token[TOKEN_BYTES] = "", port[32] = "";
	uint8_t random[TOKEN_LETTERS];
	size_t used = 0;

	machine_random(random, sizeof random);
	for (size_t i = 0; i < TOKEN_LETTERS; i++) {
		if (i && i % TOKEN_GROUP == 0)
			token[used++] = '-';
		token[used++] = alphabet[random[i] % 32];
	}
	token[used++] = '\n';
	invitation_key(token, host->key);
	if (token_path && admin_write(admin, token_path, token, used))
		return admin->err.rc;
	if (host->file.conf.port != CLUSTER_PORT)
		snprintf(port, sizeof port, " --port %u", host->file.conf.port);
	admin_say(admin, "invited", "Now run on %s:", ADMIN_NAMES(admin, host->invited));
	admin_say(admin, "command", "    holdfast cluster join %s%s", ip, port);
	admin_say(admin, "token", "It asks for %s%s, which is good once for each node, for %u s%s",
		  token_path ? "the token in " : "this token", token_path ?: "",
		  (admin->cli->timeout_ms ?: ADMIN_WAIT_MS) / 1000, token_path ? "." : ":");
	if (!token_path)
		admin_say(admin, "token", "    %s", token);
	return 0;
}

/* A node that has its files from an earlier invitation only starts its clusterd. */
static void guests_look(uv_timer_t *timer)
{
	struct host *host = timer->data;
	nodes_t joined = 0;

	/* One that has just gone is still heard for a moment. */
	if (admin_look(host->admin) == 0)
		admin_ask_all(host->admin, host->invited & admin_heard(host->admin), "status",
			      &joined);
	host->invited &= ~joined;
	admin_know(host->admin, &host->file.conf);
	uv_stop(timer->loop);
}

static int guests_await(struct host *host, uv_loop_t *loop)
{
	const char *ip = host->file.conf.nodes[host->admin->self].heartbeats[0].ip;
	unsigned port = host->file.conf.port + 1;
	struct stream_listener *listener;
	uv_timer_t timer;
	int rc = stream_listen(&listener, loop, &service, ip, &port, host, &host->admin->err);

	if (rc)
		return rc;
	host->expires = admin_deadline(host->admin);
	rc = token_tell(host, ip);
	uv_timer_init(loop, &timer);
	timer.data = host;
	uv_timer_start(&timer, guests_look, LOOK_MS, LOOK_MS);
	while (rc == 0 && host->invited && mono_before(clock_now(), host->expires))
		uv_run(loop, UV_RUN_ONCE);
	if (rc == 0 && token_path)
		admin_remove(token_path);
	stream_listener_close(listener);
	for (size_t i = 0; i < GUESTS_MAX; i++)
		if (host->guests[i])
			stream_close(host->guests[i]);
	uv_close((uv_handle_t *)&timer, NULL);
	uv_run(loop, UV_RUN_DEFAULT);
	return rc;
}

int invitation_serve(struct admin *admin, nodes_t nodes)
{
	struct host host = { .admin = admin, .invited = nodes };
	uv_loop_t *loop = uv_default_loop();
	int rc;

	if (!nodes)
		return 0;
	if (admin->cli->json && !token_path)
		return ADMIN_FAIL(admin, RC_CONFIG, "give the command again, with --token-file",
				  "a token is a secret, and is not shown in JSON");
	rc = draft_fetch(admin, &host.file, NULL) ?: messages_make(&host);
	if (rc == 0)
		rc = guests_await(&host, loop);
	json_decref(host.offer);
	json_decref(host.secrets);
	if (rc)
		return rc;
	if (host.invited)
		return ADMIN_FAIL(admin, RC_TIMEOUT, "give this command again, for a new token",
				  "the token has expired; not joined: %s",
				  ADMIN_NAMES(admin, host.invited));
	FOR_EACH_NODE (n, nodes)
		if (admin_await(admin, n, "start clusterd", NULL, NULL))
			return admin->err.rc;
	return 0;
}
