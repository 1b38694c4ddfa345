/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: sim cluster
 *
 * two_nodes.c - two dispatchers on real stores, for tests/lockd/store.bats:
 *
 *	two_nodes ARBITER [create | append | split | wait]...
 *
 * Node 1 has the file a.member and the lockd at a.sock, node 2 those of b. Time and the network are
 * simulated. Ten seconds pass after each word.
 */
#include <stdlib.h>

#include "cluster/disk_store_io.h"
#include "cluster/dispatch.h"
#include "cluster/member_io.h"
#include "host/clock.h"
#include "host/machine.h"
#include "tests/sim/net.h"

static struct sim sim;
static struct net net;
static uint64_t arbiter;

static struct node {
	unsigned index;
	struct member_io file;
	struct rpc_client *lockd;
	int is_asking;
	struct dispatch dispatch;
} nodes[2];

static mono_t now(void)
{
	return (mono_t){ sim.now_ns };
}

static void must(int rc, const struct err *err)
{
	if (rc == 0)
		return;
	fprintf(stderr, "%s\n", err->text);
	exit(1);
}

static void deliver(struct net *by, unsigned to, unsigned from, const void *data, size_t bytes)
{
	(void)by;
	dispatch_receive(&nodes[to].dispatch, now(), from + 1, 0, data, bytes);
}

static void post(void *context, unsigned to, const uint8_t *data, size_t bytes)
{
	net_send(&net, ((struct node *)context)->index, to - 1, data, bytes);
}

static void save(void *context, const uint8_t *data, size_t bytes)
{
	member_io_save(&((struct node *)context)->file, uv_default_loop(), data, bytes);
}

static void saved(void *context, int rc, const struct err *err)
{
	must(rc, err);
	dispatch_saved(&((struct node *)context)->dispatch, now(), rc);
}

static void ask(void *context, uint64_t identity, const struct paxos_block *block)
{
	struct node *node = context;
	struct err err = { 0 };
	json_int_t id;

	must(disk_store_post(node->lockd, identity, node->index + 1, block, &id, &err), &err);
	node->is_asking = 1;
}

static void answer_take(struct node *node)
{
	struct paxos_block blocks[VIEW_NODES_MAX];
	struct err err = { 0 };
	json_t *answer;
	int rc;

	must(rpc_client_next(node->lockd, mono_add_ms(clock_now(), 60000), &answer, &err), &err);
	rc = disk_store_answer(answer, blocks, &err);
	json_decref(answer);
	if (rc)
		printf("n%u: %s\n", node->index + 1, err.text);
	node->is_asking = 0;
	dispatch_arbiter_done(&node->dispatch, now(), arbiter, rc, blocks);
}

static void tell(void *context, const struct dispatch_news *news)
{
	unsigned n = ((struct node *)context)->index + 1;

	if (news->kind == DISPATCH_VIEW)
		printf("n%u: view %u of %u\n", n, (unsigned)news->view->epoch,
		       nodes_count(news->view->replicas));
	else if (news->kind == DISPATCH_COMMITTED)
		printf("n%u: committed %u\n", n, (unsigned)news->log->committed);
	else if (news->kind == DISPATCH_ROLLED_BACK)
		printf("n%u: rolled back\n", n);
	else if (news->kind == DISPATCH_MEMBERSHIP && news->membership->kind == VIEW_EVICTED)
		printf("n%u: evicted\n", n);
}

static void start(unsigned index, const char *path, const char *socket)
{
	static const struct dispatch_ops ops = { post, save, ask, NULL, tell };
	static uint8_t file[MEMBER_BYTES_MAX + 1];
	struct node *node = &nodes[index];
	struct dispatch_config config = {
		.view = { .self = index + 1,
			  .nodes = 3,
			  .member_ms = 2000,
			  .watchdog_ms = 1000,
			  .settings = { .arbiters = { arbiter }, .votes = { 0, 1, 1 } } },
		.channels = 1,
	};
	struct err err = { 0 };
	size_t bytes;

	machine_random(&config.new_store, sizeof config.new_store);
	config.view.incarnation = config.new_store |= 1;
	node->index = index;
	node->file = (struct member_io){ .path = path, .saved = saved, .context = node };
	must(rpc_client_open(&node->lockd, &lockd_daemon, socket, mono_add_ms(clock_now(), 60000),
			     &err),
	     &err);
	must(member_io_load(path, file, &bytes, &err), &err);
	must(dispatch_start(&node->dispatch, now(), &config, &ops, node, file, bytes), &err);
}

int main(int argc, char **argv)
{
	if (argc < 2)
		return 2;
	arbiter = strtoull(argv[1], NULL, 16);
	sim_begin(&sim);
	net_begin(&net, &sim, &(struct net_link){ .least_ns = 1000, .most_ns = 1000 }, deliver);
	start(0, "a.member", "a.sock");
	start(1, "b.member", "b.sock");
	for (int i = 2; i < argc; i++) {
		if (strcmp(argv[i], "create") == 0)
			dispatch_request(&nodes[0].dispatch, now(),
					 &(struct view_request){ .kind = VIEW_CREATE });
		else if (strcmp(argv[i], "append") == 0)
			dispatch_append(&nodes[0].dispatch, now(), &(struct log_entry){ 0 });
		else if (strcmp(argv[i], "split") == 0)
			net_part(&net, 1);
		for (unsigned ms = 0; ms < 10000; ms++) {
			struct node *node = &nodes[ms % 2];

			sim_go(&sim, sim.now_ns + MONO_NS_PER_MS);
			dispatch_tick(&node->dispatch, now());
			if (node->is_asking)
				answer_take(node);
			uv_run(uv_default_loop(), UV_RUN_DEFAULT);
		}
	}
	sim_end(&sim);
	return 0;
}
