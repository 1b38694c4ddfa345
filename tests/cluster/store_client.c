/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: quorum stream cluster/stores/link_io.c cluster/stores/link_etcd_io.c
 *
 * store_client.c - nodes that use arbiterd or etcd as clusterd does, for tests/cluster and tests/bench.
 *
 * Each node reads the store, and then writes and reads --writes times, with sequences from --sequence on.
 * Without --summary each answer is a line: "IDENTITY NODE:EPOCH.SEQUENCE...". The first failure ends all.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/option.h"
#include "cluster/stores/link_io.h"
#include "diskhb/key_io.h"

struct client {
	struct store_link link;
	char cluster[CLUSTER_NAME_BYTES];
	unsigned node, step;
	uint64_t identity, began_ns;
};

static struct cluster_arbiter conf = { .address = "127.0.0.1" };
static const char *cluster = "demo", *identity;
static unsigned first = 1, nodes = 1, clusters = 1, writes, epoch = 2, sequence = 1;
static uint32_t timeout_ms = 60000;
static int summary, is_patient;

static const struct option_row rows[] = {
	{ "address", 0, "HOST", "or the URLs of etcd", .text = &conf.address },
	{ "port", 0, "N", "of arbiterd", .number = &conf.port, .most = 65535 },
	{ "user", 0, "NAME", "", .text = &conf.user },
	{ "password", 0, "FILE", "", .text = &conf.password_file },
	{ "ca", 0, "FILE", "", .text = &conf.ca_file },
	{ "cert", 0, "FILE", "", .text = &conf.cert_file },
	{ "key", 0, "FILE", "", .text = &conf.key_file },
	{ "cluster", 0, "NAME", "several get a number behind it", .text = &cluster },
	{ "clusters", 0, "N", "", .number = &clusters, .least = 1, .most = 1000 },
	{ "node", 0, "N", "the first", .number = &first, .least = 1, .most = 16 },
	{ "nodes", 0, "N", "of each cluster", .number = &nodes, .least = 1, .most = 16 },
	{ "identity", 0, "HEX", "to write to, whatever the store says", .text = &identity },
	{ "writes", 0, "N", "", .number = &writes, .most = 1000000 },
	{ "epoch", 0, "N", "", .number = &epoch, .most = PAXOS_STEP_MAX },
	{ "sequence", 0, "N", "", .number = &sequence, .most = INT32_MAX },
	{ "timeout", 0, "SECONDS", "", .seconds = &timeout_ms, .most = 600000 },
	{ "patient", 0, NULL, "read again after a timeout or a broken connection",
	  .flag = &is_patient },
	{ "summary", 0, NULL, "print rounds a second, and their median and most ms",
	  .flag = &summary },
	{ 0 },
};

static struct cluster_key key;
static struct client *clients;
static double *rounds_ms;
static size_t count, connected, rounds;
static uint64_t began_ns;

static void area_print(const struct netstore_area *area)
{
	struct paxos_block blocks[VIEW_NODES_MAX];

	netstore_unseal(area, &key, blocks);
	printf("%016" PRIx64, area->identity);
	for (unsigned i = 0; i < VIEW_NODES_MAX; i++)
		if (blocks[i].head.verdict == RECORD_OK)
			printf(" %u:%" PRIu64 ".%" PRIu64, i + 1, blocks[i].epoch,
			       blocks[i].head.sequence);
		else if (blocks[i].head.verdict != RECORD_EMPTY)
			printf(" %u:damaged", i + 1);
	putchar('\n');
}

static int ms_compare(const void *a, const void *b)
{
	return (*(const double *)a > *(const double *)b) -
	       (*(const double *)a < *(const double *)b);
}

[[noreturn]] static void finish(int status)
{
	qsort(rounds_ms, rounds, sizeof *rounds_ms, ms_compare);
	if (summary && rounds && !status)
		printf("%.0f %.2f %.2f\n", (double)rounds * 1e9 / (double)(uv_hrtime() - began_ns),
		       rounds_ms[rounds / 2], rounds_ms[rounds - 1]);
	for (size_t i = 0; i < count; i++)
		if (clients[i].link.child)
			etcd_child_end(&clients[i].link);
	while (wait(NULL) > 0)
		;
	_exit(status);
}

static void round_begin(struct client *client)
{
	const struct paxos_block block = { .head.sequence = sequence + client->step / 2,
					   .epoch = epoch };

	client->began_ns = uv_hrtime();
	if (client->step / 2 < writes)
		store_link_ask(&client->link, client->identity, client->node, &block);
}

static void done(struct store_link *link, const struct netstore_answer *answer)
{
	struct client *client = (struct client *)link;

	if (is_patient && (answer->err.rc == RC_TIMEOUT || answer->err.rc == RC_UNREACHABLE)) {
		store_link_ask(link, client->identity, 0, NULL);
		return;
	}
	if (answer->err.rc) {
		fprintf(stderr, "%s: %s; %s\n", rc_word(answer->err.rc), answer->err.text,
			answer->err.next);
		finish(1);
	}
	if (!summary)
		area_print(&answer->area);
	if (!client->identity) {
		client->identity = identity ? strtoull(identity, NULL, 16) : answer->area.identity;
		began_ns = uv_hrtime();
		if (++connected < count)
			return;
		for (size_t i = 0; i < count; i++)
			round_begin(&clients[i]);
	} else if (++client->step % 2) {
		store_link_ask(link, client->identity, 0, NULL);
	} else {
		rounds_ms[rounds++] = (double)(uv_hrtime() - client->began_ns) / 1e6;
		round_begin(client);
	}
	if (rounds == count * writes)
		finish(0);
}

int main(int argc, char **argv)
{
	struct err err = { 0 };

	if (options_read(rows, NULL, argc - 1, argv + 1, &err) ||
	    cluster_key_read(cluster_key_path(), &key, &err)) {
		fprintf(stderr, "store_client: %s\n", err.text);
		return 2;
	}
	setlinebuf(stdout);
	conf.kind = conf.port ? CLUSTER_SERVER : CLUSTER_ETCD;
	count = (size_t)clusters * nodes;
	clients = calloc(count, sizeof *clients);
	rounds_ms = calloc(count * writes + 1, sizeof *rounds_ms);
	if (!clients || !rounds_ms)
		abort();
	for (unsigned i = 0; i < count; i++) {
		struct client *client = &clients[i];

		snprintf(client->cluster, sizeof client->cluster, "%s%.0u", cluster,
			 clusters > 1 ? i / nodes + 1 : 0);
		client->node = first + i % nodes;
		client->link = (struct store_link){ .loop = uv_default_loop(),
						    .conf = &conf,
						    .cluster = client->cluster,
						    .key = &key,
						    .timeout_ms = timeout_ms,
						    .done = done };
		store_link_ask(&client->link, 0, 0, NULL);
	}
	uv_run(uv_default_loop(), UV_RUN_DEFAULT);
	return 1;
}
