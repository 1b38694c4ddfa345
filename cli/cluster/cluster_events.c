/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cluster_events.c - `holdfast cluster events`: the present state as events, and then each change.
 *
 * It subscribes first and asks for the status on the same connection. So the status covers all that came before
 * its answer, and nothing after it is missed.
 */
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/cluster/cmd_cluster.h"
#include "cli/common/members.h"
#include "cluster/client/clusterd_client_io.h"
#include "cluster/client/event.h"
#include "host/clock.h"

enum { ANSWER_MS = 10000, RETRY_MS = 100 };

static int is_once;

const struct option_row cluster_events_options[] = {
	{ "once", 0, NULL, "only the present state", .flag = &is_once },
	{ 0 },
};

/* Takes the event. */
static void event_print(json_t *event)
{
	json_object_del(event, "v");
	json_dumpf(event, stdout, JSON_COMPACT);
	putchar('\n');
	fflush(stdout);
	json_decref(event);
}

/* Takes text and fields. */
static void present_print(const json_t *status, const char *kind, json_t *text, json_t *fields)
{
	json_t *event = json_pack("{s:s, s:b, s:s, s:I, s:s, s:o}", "event", kind, "present", 1,
				  "from", member_text(status, "name"), "epoch",
				  member_number(status, "epoch"), "weight", "info", "text", text);

	json_object_update_new(event, fields);
	event_print(event_stamp(event));
}

/* One event for each means. Only the last can be complete. */
static void proofs_print(const json_t *status, const json_t *node)
{
	static const char *const resources[] = { "data", "addresses", "processes" };
	const size_t all = sizeof resources / sizeof *resources;
	const char *name = member_text(node, "name"), *means;
	json_t *by_means = json_object(), *proven;
	size_t count = 0;

	for (size_t i = 0; i < all; i++) {
		means = member_text(json_object_get(node, "proof"), resources[i]);
		if (means[0])
			json_array_append_new(member_made(by_means, means, json_array),
					      json_string(resources[i]));
	}
	json_object_foreach (by_means, means, proven) {
		count += json_array_size(proven);
		present_print(status, "proof", json_sprintf("%s has a proof by %s", name, means),
			      json_pack("{s:s, s:s, s:O, s:b}", "node", name, "means", means,
					"resources", proven, "complete", count == all));
	}
	json_decref(by_means);
}

static void status_print(const json_t *status)
{
	const int is_quorate = member_is_true(status, "quorate");
	const json_t *node;
	char names[1024];
	size_t i;

	present_print(status, "view",
		      json_sprintf("view %lld: %s", member_number(status, "epoch"),
				   member_list(status, "members", names, sizeof names)),
		      json_pack("{s:O?, s:O?, s:O?, s:O?, s:[], s:[], s:[]}", "coordinator",
				json_object_get(status, "coordinator"), "members",
				json_object_get(status, "members"), "replicas",
				json_object_get(status, "replicas"), "lost",
				json_object_get(status, "lost"), "joined", "left", "declared_off"));
	json_array_foreach (json_object_get(status, "nodes"), i, node) {
		const char *name = member_text(node, "name");

		/* S5: the proof of a node that has returned allows nothing any more. */
		if (member_has(status, "lost", name) || !member_has(status, "members", name))
			proofs_print(status, node);
	}
	present_print(status, "node", json_sprintf("state: %s", member_text(status, "state")),
		      json_pack("{s:s}", "state", member_text(status, "state")));
	present_print(status, "quorum", json_string(is_quorate ? "has quorum" : "has no quorum"),
		      json_pack("{s:b}", "quorate", is_quorate));
}

/* Wait for the descriptor (-1: none). Returns 0 when nobody reads our output any more. */
static int reader_stays(int fd, int timeout_ms)
{
	struct pollfd fds[] = { { .fd = STDOUT_FILENO }, { .fd = fd, .events = POLLIN } };

	return !ferror(stdout) && (poll(fds, 2, timeout_ms) <= 0 || !fds[0].revents);
}

/* Returns 0 when the reader has gone, or why the connection has ended. */
static int changes_print(struct rpc_client *client, struct err *err)
{
	json_t *event;
	int rc;

	do {
		while ((rc = rpc_client_next(client, clock_now(), &event, err)) == 0)
			event_print(event);
	} while (rc == RC_TIMEOUT && reader_stays(rpc_client_fd(client), -1));
	return rc == RC_TIMEOUT ? 0 : rc;
}

/* One connection. Returns 0, or why it could not begin. */
static int connection_follow(struct err *err)
{
	const mono_t deadline = mono_add_ms(clock_now(), ANSWER_MS);
	struct rpc_client *client;
	json_t *status = NULL, *fields;
	int rc = rpc_client_open(&client, &clusterd_daemon, NULL, deadline, err);

	if (rc)
		return rc;
	fields = json_object();
	for (const char *const *kind = event_kinds; *kind; kind++)
		member_add(fields, "events", *kind);
	rc = rpc_client_call(client, "subscribe", fields, deadline, NULL, NULL, NULL, err);
	if (rc == 0)
		rc = rpc_client_call(client, "status", NULL, deadline, NULL, NULL, &status, err);
	if (rc == 0)
		status_print(status);
	if (rc == 0 && !is_once && changes_print(client, err) != 0)
		event_print(event_stamp(
			json_pack("{s:s, s:s, s:s, s:s}", "event", "away", "from",
				  member_text(status, "name"), "weight", "warning", "text",
				  "clusterd is away; nothing is known until it is back")));
	json_decref(status);
	rpc_client_close(client);
	return rc;
}

int cluster_events_run(struct cli *cli)
{
	struct err err = { 0 };

	if (cli->args_count)
		return cli_usage(cli, "unexpected argument \"%s\"", cli->args[0]);
	if (connection_follow(&err) != 0)
		return cli_fail(cli, &err);
	while (!is_once && reader_stays(-1, RETRY_MS))
		if (connection_follow(&err) == RC_PRIVILEGE)
			return cli_fail(cli, &err);
	return CLI_EXIT_OK;
}
