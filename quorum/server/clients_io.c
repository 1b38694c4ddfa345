/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * clients_io.c - the nodes that are connected to arbiterd, and their reads and writes; see arbiterd.h.
 */
#include <stdlib.h>

#include "quorum/server/arbiterd.h"

struct write {
	struct job job;
	struct served *cluster;
	struct stream *client; /* NULL: it has gone */
	struct netstore_request request;
};

static void client_drop(struct stream *client)
{
	struct served *cluster = stream_context(client);
	unsigned kept = 0;

	for (unsigned i = 0; i < cluster->clients_count; i++)
		if (cluster->clients[i] != client)
			cluster->clients[kept++] = cluster->clients[i];
	cluster->clients_count = kept;
	for (unsigned n = 1; n <= VIEW_NODES_MAX; n++)
		if (cluster->writes[n] && cluster->writes[n]->client == client)
			cluster->writes[n]->client = NULL;
	stream_abort(client);
}

void clients_drop(struct served *cluster)
{
	while (cluster->clients_count)
		client_drop(cluster->clients[0]);
}

static void answer_send(struct stream *client, const struct err *err)
{
	const struct served *cluster = stream_context(client);
	const struct netstore_answer answer = { .err = *err, .area = cluster->area };
	uint8_t data[NETSTORE_ANSWER_BYTES_MAX];

	stream_send(client, data, netstore_answer_out(data, &answer));
}

static int write_work(struct job *job)
{
	const struct write *write = (struct write *)job;

	return served_file_write(write->cluster, &write->request);
}

static void write_done(struct job *job, int error)
{
	const struct write *write = (struct write *)job;
	struct served *cluster = write->cluster;
	struct err err = { 0 };

	cluster->writes[write->request.node] = NULL;
	if (error)
		err_set(&err, RC_INTERNAL, "look at the disk of the quorum server",
			"its file cannot be written: %s", strerror(error));
	else
		netstore_apply(&cluster->area, &write->request);
	if (strcmp(cluster->why, err.text) != 0)
		daemon_log(error ? DAEMON_FAULT : DAEMON_INFO, "cluster %s: %s", cluster->name,
			   error ? err.text : "its file can be written again");
	snprintf(cluster->why, sizeof cluster->why, "%.127s", err.text);
	if (write->client)
		answer_send(write->client, &err);
}

static void request_came(struct stream *client, const uint8_t *data, size_t bytes)
{
	struct served *cluster = stream_context(client);
	struct netstore_request request;
	struct err err = { 0 };
	struct write *write;

	if (netstore_request_in(data, bytes, &request)) {
		client_drop(client);
		return;
	}
	/* Rule 6: two writes of a node must not race for its sector. */
	if (cluster->writes[request.node])
		err_set(&err, RC_BUSY, "look at the disk of the quorum server",
			"an earlier write of node %u is still under way", request.node);
	if (err.rc || netstore_judge(&cluster->area, &request, &err) || !request.node) {
		answer_send(client, &err);
		return;
	}
	write = malloc(sizeof *write);
	if (!write)
		abort();
	*write = (struct write){
		{ .work = write_work, .done = write_done }, cluster, client, request
	};
	cluster->writes[request.node] = write;
	job_start(&write->job);
}

static void client_opened(struct stream *client)
{
	struct served *cluster = served_find(stream_label(client));

	if (cluster->clients_count == CLIENTS_MAX)
		client_drop(cluster->clients[0]);
	cluster->clients[cluster->clients_count++] = client;
	stream_context_set(client, cluster);
}

static void client_ended(struct stream *client, const struct err *)
{
	client_drop(client);
}

static int key_find(void *, const char *label, uint8_t key[STREAM_KEY_BYTES])
{
	const struct served *cluster = served_find(label);

	if (!cluster || cluster->state != SERVED_UP)
		return -1;
	memcpy(key, cluster->access, STREAM_KEY_BYTES);
	return 0;
}

const struct stream_service clients_service = {
	.purpose = STREAM_ARBITER,
	.version = NETSTORE_VERSION,
	.message_max = NETSTORE_ANSWER_BYTES_MAX,
	.opened = client_opened,
	.message = request_came,
	.ended = client_ended,
	.key = key_find,
};
