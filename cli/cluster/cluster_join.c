/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cluster_join.c - `holdfast cluster join`: the guest's side of an invitation (invitation.h).
 */
#include <errno.h>
#include <sodium.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "cli/cluster/cmd_cluster.h"
#include "cli/cluster/disk_checks.h"
#include "cli/cluster/invitation.h"
#include "cli/cluster/setup.h"
#include "cli/common/ask.h"
#include "diskhb/key_io.h"
#include "host/file.h"
#include "host/text_file.h"
#include "host/trust.h"

enum { STREAM_PATIENCE_MS = 60000 }; /* the disks are read while the stream is open */

static struct {
	const char *token_path;
	unsigned port;
} given = { .port = CLUSTER_PORT };

const struct option_row cluster_join_options[] = {
	{ "token-file", 0, "FILE",
	  "read the join token from this file; default: ask, or read stdin",
	  .text = &given.token_path },
	{ "port", 0, "N", "CLUSTER_PORT of the cluster", .number = &given.port, .least = 1,
	  .most = 65534 },
	{ .rows = setup_node_options },
	{ .rows = options_timeout },
	{ .rows = options_output },
	{ 0 },
};

struct guest {
	struct admin *admin;
	struct cluster_file draft;
	int has_claimed, rc;
};

static int token_read(struct admin *admin, uint8_t key[STREAM_KEY_BYTES])
{
	char token[128] = "";

	if (!given.token_path)
		ask_secret("Token (not shown): ", token, sizeof token);
	else if (text_file_load(given.token_path, TRUST_SECRET, LINES_SETTINGS, token, sizeof token,
				&admin->err))
		return admin->err.rc;
	if (invitation_key(token, key))
		return ADMIN_FAIL(
			admin, RC_CONFIG,
			given.token_path
				? "copy it from the node that invites"
				: "copy it from the node that invites, or say --token-file",
			"that is no token: one has six groups of four letters and digits");
	return 0;
}

static int text_take(struct guest *guest, const json_t *message)
{
	guest->draft.bytes = 0;
	draft_add(&guest->draft, "%s", member_text(message, "text"));
	return draft_check(guest->admin, &guest->draft);
}

/* Takes `own`. */
static int is_offered(const json_t *offer, const char *member, json_t *own)
{
	int is_same = json_equal(own, json_object_get(offer, member));

	json_decref(own);
	return is_same;
}

/* S12: two nodes that each have a lock disk of their own would both win. */
static int disks_check(struct admin *admin, const struct cluster_conf *conf, const json_t *offer)
{
	json_t *own = invitation_disks(admin, conf);
	struct err why = admin->err;

	if (own)
		err_set(&why, RC_STATE, NULL, "%s: is another disk here",
			conf->nodes[admin->self].disks[0] ?: "");
	if (is_offered(offer, "disks", own))
		return 0;
	return ADMIN_FAIL(
		admin, RC_STATE,
		"attach it and join again; a name in /dev/disk/by-id is the same on all nodes",
		"this machine does not see the cluster's lock disk: %s", why.text);
}

static int offer_check(struct guest *guest, const json_t *offer)
{
	struct admin *admin = guest->admin;
	struct statvfs room;
	char path[PATH_MAX];

	if (text_take(guest, offer) || setup_self(admin, &guest->draft.conf))
		return admin->err.rc;
	if (access(cluster_key_path(), F_OK) == 0 &&
	    !is_offered(offer, "key_print", invitation_key_print(admin)))
		return ADMIN_FAIL(admin, RC_STATE,
				  "if nothing needs it, move it away and join again",
				  "%s: is not the key of cluster %s", cluster_key_path(),
				  guest->draft.conf.name);
	if (folder_make(cluster_file_path(path, "."), FOLDER_UNLISTED) || access(path, W_OK))
		return ADMIN_FAIL(admin, RC_PRIVILEGE, "become root", "%s: %s", path,
				  strerror(errno));
	if (statvfs(path, &room) == 0 && room.f_blocks && !room.f_bfree)
		return ADMIN_FAIL(admin, RC_STATE, "make room there, and join again", "%s: %s",
				  path, strerror(ENOSPC));
	return disks_check(admin, &guest->draft.conf, offer)
		       ?: disk_checks_run(admin, admin->self, &guest->draft.conf, nullptr);
}

static int secrets_take(struct guest *guest, const json_t *secrets)
{
	const char *key = member_text(secrets, "key"), *hex = member_text(secrets, "ring");
	char line[2 * CLUSTER_KEY_BYTES + 2], path[PATH_MAX];
	struct admin *admin = guest->admin;
	uint8_t ring[INVITATION_RING_BYTES];
	size_t bytes;

	if (member_is_true(secrets, "refused"))
		return ADMIN_FAIL(admin, RC_AUTH, "get a new one: holdfast cluster invite",
				  "the token is not for %s, or was used for it already",
				  admin->names[admin->self]);
	if (snprintf(line, sizeof line, "%s\n", key) != sizeof line - 1 ||
	    sodium_hex2bin(ring, sizeof ring, hex, strlen(hex), NULL, &bytes, NULL) != 0)
		return ADMIN_FAIL(admin, RC_PROTOCOL, NULL, "the invitation holds no key");
	folder_make_for(cluster_key_path(), 0755);
	if (text_take(guest, secrets) ||
	    (access(cluster_key_path(), F_OK) != 0 &&
	     admin_write(admin, cluster_key_path(), line, strlen(line))))
		return admin->err.rc;
	unlink(cluster_file_path(path, CLUSTER_FILE_KEYS_MARK));
	cluster_file_path(path, CLUSTER_FILE_KEYS);
	if (bytes)
		return admin_write(admin, path, ring, bytes);
	/* A create that has failed here may have left one. */
	admin_remove(path);
	return 0;
}

static void host_message(struct stream *stream, const uint8_t *data, size_t bytes)
{
	json_t *message = json_loadb((const char *)data, bytes, 0, NULL);
	struct guest *guest = stream_context(stream);
	char claim[CLUSTER_WORD_BYTES + 16];

	guest->rc = (guest->has_claimed ? secrets_take : offer_check)(guest, message);
	json_decref(message);
	if (guest->rc || guest->has_claimed) {
		stream_close(stream);
		return;
	}
	snprintf(claim, sizeof claim, "{\"node\":\"%s\"}", guest->admin->names[guest->admin->self]);
	stream_send(stream, claim, strlen(claim));
	guest->has_claimed = 1;
}

static void host_ended(struct stream *stream, const struct err *err)
{
	struct guest *guest = stream_context(stream);
	struct admin *admin = guest->admin;

	if (err->rc == RC_AUTH)
		guest->rc = ADMIN_FAIL(admin, RC_AUTH, "compare it, and join again",
				       "%s has shown another token", admin->cli->args[0]);
	else
		guest->rc = ADMIN_FAIL(admin, err->rc,
				       "holdfast cluster create or invite must be waiting there; "
				       "check the firewall",
				       "no invitation: %s", err->text);
}

static const struct stream_service service = {
	.purpose = STREAM_INVITATION,
	.version = INVITATION_VERSION,
	.message_max = STREAM_MESSAGE_MAX,
	.message = host_message,
	.ended = host_ended,
};

static int invitation_take(struct guest *guest)
{
	uint8_t key[STREAM_KEY_BYTES];
	const struct stream_target target = { .hosts = { guest->admin->cli->args[0] },
					      .port = given.port + 1,
					      .label = INVITATION_LABEL,
					      .key = key,
					      .timeout_ms = STREAM_PATIENCE_MS };

	if (token_read(guest->admin, key))
		return RC_CONFIG;
	stream_connect(uv_default_loop(), &service, &target, guest);
	uv_run(uv_default_loop(), UV_RUN_DEFAULT);
	return guest->rc;
}

/* An earlier run has written the files, and only clusterd may be missing. */
static int resume(struct guest *guest)
{
	const struct cluster_conf *conf = &guest->draft.conf;
	struct admin *admin = guest->admin;
	const char *host = admin->cli->args[0];

	if (draft_fetch(admin, &guest->draft, NULL))
		return admin->err.rc;
	FOR_EACH_NODE (n, conf->node_set) {
		if (strcmp(host, conf->nodes[n].heartbeats[0].ip) != 0 &&
		    strcmp(host, conf->nodes[n].name) != 0)
			continue;
		admin_say(admin, "warning",
			  "This node has joined %s before, and keeps that configuration. "
			  "To join anew: cmdeleteconf --local.",
			  conf->name);
		return 0;
	}
	return ADMIN_FAIL(admin, RC_STATE, "to leave it: cmdeleteconf --local",
			  "this node is in cluster %s already", conf->name);
}

static int join(struct admin *admin)
{
	struct guest guest = { .admin = admin, .draft.path = "the invitation" };

	if ((draft_is_applied() ? resume : invitation_take)(&guest) ||
	    setup_apply(admin, &guest.draft))
		return admin->err.rc;
	draft_secrets_advise(admin);
	admin_say(admin, "joined",
		  "clusterd runs. The command on the other node tells when all is done.");
	return 0;
}

int cluster_join_run(struct cli *cli)
{
	if (cli->args_count != 1)
		return cli_usage(cli, "name the node that invites; the token is no argument");
	return admin_run(cli, join);
}
