/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * clusterd_client_io.c - where clusterd listens; see clusterd_client_io.h.
 */
#include "cluster/client/clusterd_client_io.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "base/cluster_conf.h"
#include "host/clock.h"
#include "host/file.h"
#include "host/json.h"

/* A halted node sends no heartbeats, but it answers. */
enum { UNHEARD_MS = 500 };

const struct rpc_daemon clusterd_daemon = {
	.name = "clusterd",
	.socket = CLUSTERD_SOCKET,
	.variable = CLUSTERD_SOCKET_VARIABLE,
	.start = "start it: systemctl start clusterd (without a cluster: holdfast cluster create)",
	.look = "see journalctl -u clusterd",
};

const struct rpc_daemon packaged_daemon = {
	.name = "packaged",
	.socket = "/run/holdfast/packaged.sock",
	.variable = "HOLDFAST_PACKAGED_SOCKET",
	.start = "start it: systemctl start packaged",
	.look = "see journalctl -u packaged",
};

static int is_heard(const json_t *status, const json_t *node)
{
	const json_t *channel;
	size_t i;

	json_array_foreach (json_object_get(node, "channels"), i, channel) {
		if (strncmp(member_text(channel, "name"), "lan", 3) == 0 &&
		    !member_is(channel, "state", "down"))
			return 1;
	}
	return member_is(status, "name", member_text(node, "name"));
}

int clusterd_is_silent(const json_t *status, const char *name)
{
	const json_t *node;
	size_t i;

	json_array_foreach (json_object_get(status, "nodes"), i, node) {
		if (member_is(node, "name", name))
			return !member_is(status, "state", "halted") && !is_heard(status, node);
	}
	return 0;
}

json_t *clusterd_ask_all(const json_t *status, const char *op, int64_t timeout_ms)
{
	return clusterd_ask_each(status, op, timeout_ms, NULL);
}

json_t *clusterd_ask_each(const json_t *status, const char *op, int64_t timeout_ms,
			  json_t *failures)
{
	const mono_t late = mono_add_ms(clock_now(), timeout_ms);
	const mono_t soon = mono_add_ms(clock_now(), UNHEARD_MS);
	const json_t *nodes = json_object_get(status, "nodes");
	json_t *answers = json_object(), *answer;
	json_int_t ids[CLUSTER_NODES_MAX] = { 0 };
	unsigned open = 0, heard = 0; /* a bit for each index of nodes */
	struct rpc_client *client;
	struct err err;

	if (rpc_client_open(&client, &clusterd_daemon, NULL, late, &err) != 0)
		return answers;
	for (unsigned i = 0; i < CLUSTER_NODES_MAX && i < json_array_size(nodes); i++) {
		const json_t *node = json_array_get(nodes, i);

		if (rpc_client_post(client, op, json_pack("{s:s}", "on", member_text(node, "name")),
				    &ids[i], &err) == 0)
			open |= 1U << i;
		heard |= (unsigned)is_heard(status, node) << i;
	}
	while (open && rpc_client_next(client, (open & heard) ? late : soon, &answer, &err) == 0) {
		for (unsigned i = 0; i < CLUSTER_NODES_MAX; i++) {
			const char *name = member_text(json_array_get(nodes, i), "name");

			if (!(open >> i & 1) || ids[i] != member_number(answer, "id"))
				continue;
			open &= ~(1U << i);
			if (rpc_answer_judge(answer, &err) == 0)
				json_object_set(answers, name, answer);
			else if (failures)
				json_object_set_new(failures, name, json_integer(err.rc));
		}
		json_decref(answer);
	}
	rpc_client_close(client);
	return answers;
}

/* The words are those of lockd/daemon/lockd_server_io.c. */
int clusterd_arbiter_is_coming(const json_t *arbiter)
{
	const char *why = member_text(arbiter, "why");

	return strstr(why, "on its disks (watching)") || strstr(why, "on its disks (claiming)");
}

static const char *deletion_path(const char *socket, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s.deleted", socket);
	return path;
}

int clusterd_deletion_tell(const char *socket, struct err *err)
{
	char path[PATH_MAX];

	/* Without that folder no clusterd has run in this boot. */
	if (file_replace(deletion_path(socket, path), "", 0) == 0 || errno == ENOENT)
		return 0;
	return err_set(err, RC_INTERNAL, "reboot before this machine joins a cluster", "%s: %s",
		       path, strerror(errno));
}

int clusterd_deletion_take(const char *socket)
{
	char path[PATH_MAX];

	return unlink(deletion_path(socket, path)) == 0;
}
