/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cluster_devices.c - network, files, arbiters and fence devices; see cluster_world.h.
 */
#include "base/rc.h"
#include "tests/sim/cluster_world.h"

/* ---- answers ---- */

/* Something for a daemon. It waits while the daemon is paused, and is lost if that has ended. */
struct job {
	struct sim_event event;
	struct node *node;
	const struct incarnation *daemon;
	int64_t begun_at;
	int rc;
	unsigned from, channel;
	uint64_t identity;
	struct takeover_action ask;
	size_t bytes;
	uint64_t data[];
};

typedef void job_handler(struct sim *sim, struct sim_event *event);

static void job_post(const struct job *job, int64_t at, job_handler *handler, const void *data,
		     size_t bytes)
{
	struct job *copy = sim_at(&job->node->world->sim, at, handler, sizeof *job + bytes);
	struct sim_event event = copy->event;

	*copy = *job;
	copy->event = event;
	copy->bytes = bytes;
	if (bytes)
		memcpy(copy->data, data, bytes);
}

static struct job job_of(struct node *node)
{
	return (struct job){ .node = node,
			     .daemon = node->daemon,
			     .begun_at = node->world->sim.now_ns };
}

static int job_is_due(const struct sim *sim, const struct job *job)
{
	const struct node *node = job->node;

	if (node->daemon != job->daemon)
		return 0;
	if (sim_is_awake(sim, &node->machine))
		return 1;
	job_post(job, node->machine.paused_until_ns + world_vary(node->world, 0, MS / 10),
		 job->event.happen, job->data, job->bytes);
	return 0;
}

/* A node has saved, written, or sent more than a heartbeat. */
static void effect_count(struct node *node)
{
	struct cluster_world *world = node->world;

	if (!node->fuse || --node->fuse || sim_ms(&world->sim) >= world->script->until_ms)
		return;
	SAY(world, TOPIC_FAULTS, "n%u %s now", node->number,
	    node->fuse_crashes ? "crashes" : "is cut off");
	if (node->fuse_crashes)
		node_off(node, world_after(world, node->fuse_ms));
	else
		devices_isolate(world, node_bit(node->number), node->fuse_ms);
}

/* ---- the network ---- */

static struct net_link good_link(const struct cluster_world *world)
{
	if (world->script->seed)
		return (struct net_link){ .least_ns = MS / 20, .most_ns = MS };
	return (struct net_link){ .least_ns = MS, .most_ns = MS };
}

static void receive(struct node *node, unsigned from, unsigned channel, const void *data,
		    size_t bytes)
{
	node->has_heard = 1;
	if (dispatch_receive(&node->dispatch, node_clock(node), from, channel, data, bytes))
		sim_violated(&node->world->sim, "n%u refuses a message of n%u", node->number, from);
	node_stepped(node);
}

static void datagram_waited(struct sim *sim, struct sim_event *event)
{
	const struct job *job = (struct job *)event;

	if (job_is_due(sim, job))
		receive(job->node, job->from, job->channel, job->data, job->bytes);
}

static void datagram_arrives(struct net *net, unsigned to, unsigned from, const void *data,
			     size_t bytes)
{
	struct cluster_world *world = (struct cluster_world *)net->sim;
	struct node *node = &world->nodes[to + 1];
	int64_t held_until = world->nodes[from + 1].held_until;
	unsigned channel = (unsigned)(net - world->nets);

	if (node_is_awake(node) && held_until <= world->sim.now_ns) {
		receive(node, from + 1, channel, data, bytes);
	} else if (node->daemon) {
		struct job job = job_of(node);

		job.from = from + 1;
		job.channel = channel;
		job_post(&job, held_until + world_vary(world, 0, 50 * MS), datagram_waited, data,
			 bytes);
	}
}

void devices_begin(struct cluster_world *world)
{
	struct net_link link = good_link(world);

	for (unsigned c = 0; c < WORLD_CHANNELS; c++)
		net_begin(&world->nets[c], &world->sim, &link, datagram_arrives);
}

void devices_send(void *context, unsigned to, const uint8_t *data, size_t bytes)
{
	struct node *node = context;

	if (!node->daemon)
		return;
	for (unsigned c = 0; c < node->world->script->channels; c++)
		net_send(&node->world->nets[c], node->number - 1, to - 1, data, bytes);
	if (bytes > MESSAGE_HEARTBEAT_BYTES)
		effect_count(node);
}

struct link_fault {
	struct sim_event event;
	unsigned channels;
	nodes_t from, to;
	struct net_link link;
};

/* Faults add up, so that each can end by itself. */
static void links_add(struct cluster_world *world, const struct link_fault *fault, int sign)
{
	FOR_EACH_NODE (c, (nodes_t)fault->channels)
		FOR_EACH_NODE (from, fault->from)
			FOR_EACH_NODE (to, fault->to) {
				struct net_link *link = &world->nets[c - 1].links[from - 1][to - 1];

				link->is_cut += sign * fault->link.is_cut;
				link->lost += sign * (int)fault->link.lost;
				link->doubled += sign * (int)fault->link.doubled;
				link->most_ns += sign * fault->link.most_ns;
			}
}

static void links_heal(struct sim *sim, struct sim_event *event)
{
	links_add((struct cluster_world *)sim, (struct link_fault *)event, -1);
}

void devices_links(struct cluster_world *world, unsigned channels, nodes_t from, nodes_t to,
		   struct net_link link, unsigned ms)
{
	struct link_fault *fault = sim_at(&world->sim, world_after(world, ms), links_heal,
					  sizeof *fault);

	*fault = (struct link_fault){ fault->event, channels, from, to, link };
	links_add(world, fault, 1);
}

void devices_isolate(struct cluster_world *world, nodes_t side, unsigned ms)
{
	devices_links(world, 3, side, ~side, (struct net_link){ .is_cut = 1 }, ms);
	devices_links(world, 3, ~side, side, (struct net_link){ .is_cut = 1 }, ms);
}

/* ---- files ---- */

void file_copy(struct file *to, const struct file *from)
{
	memcpy(to, from, offsetof(struct file, data) + from->bytes);
}

void file_erase(struct node *node)
{
	memset(&node->file, 0, offsetof(struct file, data));
	node->is_restored = node->is_unchecked = 0;
}

void file_disown(struct node *node)
{
	static struct log scratch;
	struct file *file = &node->file;

	file->store = UINT32_MAX - (uint32_t)node->world->counts.rollbacks;
	file->has_value = node->is_restored = node->is_unchecked = 0;
	memset(file->sequences, 0, sizeof file->sequences);
	file->bytes = member_disown(file->data, file->bytes, node->number, file->store, &scratch);
	if (!file->bytes)
		file_erase(node);
}

void file_land(struct node *node)
{
	oracle_saved(node);
	file_copy(&node->file, &node->saving);
}

static void save_ends(struct sim *sim, struct sim_event *event)
{
	const struct job *job = (struct job *)event;
	struct node *node = job->node;

	if (!job_is_due(sim, job))
		return;
	node->is_saving = 0;
	/* A save can fail in its last step, when the file is in place. */
	if (job->rc == 0 || !world_vary(node->world, 0, 9))
		file_land(node);
	dispatch_saved(&node->dispatch, node_clock(node), job->rc);
	node_stepped(node);
}

void devices_save(void *context, const uint8_t *data, size_t bytes)
{
	struct node *node = context;
	struct job job = job_of(node);
	int64_t takes = job.begun_at < node->slow_until ? node->slow_ns : 5 * MS;

	if (!node->daemon)
		return;
	assert(!node->is_saving);
	node->is_saving = 1;
	node->saving.bytes = bytes;
	memcpy(node->saving.data, data, bytes);
	oracle_saving(node);
	job.rc = job.begun_at < node->full_until ? RC_INTERNAL : 0;
	job_post(&job, job.begun_at + world_vary(node->world, takes / 8, takes), save_ends, NULL,
		 0);
	effect_count(node);
}

/* ---- arbiters ---- */

struct world_arbiter *devices_arbiter_find(struct cluster_world *world, uint64_t identity)
{
	return identity && world->arbiters[identity].identity ? &world->arbiters[identity] : NULL;
}

static void arbiter_answers(struct sim *sim, struct sim_event *event)
{
	const struct job *job = (struct job *)event;
	struct paxos_block blocks[VIEW_NODES_MAX] = { 0 };
	struct node *node = job->node;

	if (!job_is_due(sim, job))
		return;
	memcpy(blocks, job->data, job->bytes);
	node->has_heard |= job->rc == 0;
	dispatch_arbiter_done(&node->dispatch, node_clock(node), job->identity, job->rc, blocks);
	node_stepped(node);
}

static int arbiter_write(struct node *node, struct world_arbiter *arbiter,
			 const struct paxos_block *block)
{
	struct paxos_block *slot = &arbiter->blocks[node->number - 1];
	int64_t now = node->world->sim.now_ns;

	if (now < arbiter->full_until)
		return RC_INTERNAL;
	if (now < arbiter->tears_until) {
		*slot = (struct paxos_block){ .head.verdict = RECORD_TORN };
		return RC_INTERNAL;
	}
	SAY(node->world, TOPIC_REQUESTS, "n%u writes to X%u: view %llu%s", node->number,
	    (unsigned)arbiter->identity, (unsigned long long)block->decided_epoch,
	    block->bal	  ? ", and a value for the next"
	    : block->mbal ? ", and a ballot"
			  : "");
	oracle_arbiter_write(node, arbiter, block);
	*slot = *block;
	return 0;
}

/* A request takes effect also when its node has crashed since. */
static void arbiter_lands(struct sim *sim, struct sim_event *event)
{
	struct job *job = (struct job *)event;
	struct cluster_world *world = job->node->world;
	struct world_arbiter *arbiter = devices_arbiter_find(world, job->identity);
	const struct paxos_block *blocks = NULL;

	if (!arbiter || sim->now_ns < arbiter->lost_until || sim->now_ns < job->node->blind_until)
		job->rc = RC_UNREACHABLE;
	else if (job->bytes)
		job->rc = arbiter_write(job->node, arbiter, (const void *)job->data);
	else
		blocks = sim->now_ns < arbiter->stale_until ? arbiter->stale : arbiter->blocks;
	if (arbiter && job->begun_at < arbiter->restarted_at)
		job->rc = RC_TIMEOUT; /* done, and not answered */
	job_post(job, sim->now_ns + world_vary(world, 0, MS), arbiter_answers, blocks,
		 blocks ? world->script->nodes * sizeof *blocks : 0);
}

void devices_arbiter(void *context, uint64_t identity, const struct paxos_block *block)
{
	struct node *node = context;
	struct world_arbiter *arbiter = &node->world->arbiters[identity];
	int64_t *lands = &arbiter->busy_until[node->number];
	struct job job = job_of(node);

	if (!node->daemon)
		return;
	/* After the node's earlier requests, as the contract of arbiters says. */
	if (*lands < job.begun_at)
		*lands = job.begun_at;
	if (*lands < arbiter->stuck_until)
		*lands = arbiter->stuck_until;
	*lands += world_vary(node->world, MS / 10, 2 * MS);
	job.identity = identity;
	job_post(&job, *lands, arbiter_lands, block, block ? sizeof *block : 0);
	if (block)
		effect_count(node);
}

/* ---- fence devices ---- */

static void fence_answers(struct sim *sim, struct sim_event *event)
{
	const struct job *job = (struct job *)event;
	struct node *node = job->node;

	if (!job_is_due(sim, job))
		return;
	dispatch_fence_done(&node->dispatch, node_clock(node), job->ask.token, job->rc);
	node_stepped(node);
}

static enum power_proof eject(struct cluster_world *world, const struct takeover_action *ask,
			      int64_t asked_at)
{
	if (world->sim.now_ns < world->reservations_fail_until)
		return PROOF_NONE;
	EACH_INCARNATION (it, world)
		if (it->node == ask->node && it->first_epoch && it->first_epoch <= ask->epoch &&
		    !incarnation_is(it, ask->spare)) {
			oracle_ejected(world, it, asked_at);
			it->is_ejected = 1;
			it->writes_until = sim_earlier(it->writes_until, world->sim.now_ns);
		}
	return PROOF_PROVEN;
}

static enum power_proof power_cut(struct cluster_world *world, struct node *victim,
				  int64_t asked_at)
{
	int64_t now = world->sim.now_ns;

	if (world->script->same_feed && now < victim->unfed_until)
		return PROOF_NONE;
	if (now < world->power_lies_until)
		return PROOF_ACCEPTED;
	SAY(world, TOPIC_MACHINES | TOPIC_TAKEOVER, "the power of n%u is cut", victim->number);
	oracle_power_cut(victim, asked_at);
	node_off(victim, now + WORLD_BOOT_MS * MS);
	oracle_harm(victim, "is powered off");
	return PROOF_PROVEN;
}

static void fence_lands(struct sim *sim, struct sim_event *event)
{
	struct job *job = (struct job *)event;
	struct cluster_world *world = job->node->world;

	job->rc = job->ask.means == TAKEOVER_POWER
			  ? power_cut(world, &world->nodes[job->ask.node], job->begun_at)
			  : eject(world, &job->ask, job->begun_at);
	job_post(job, sim->now_ns + MS, fence_answers, NULL, 0);
}

void devices_fence(void *context, const struct takeover_action *ask)
{
	struct node *node = context;
	struct cluster_world *world = node->world;
	struct job job = job_of(node);
	int64_t expires = sim_clock_reaches(&node->machine, ask->expires);
	int is_power = ask->means == TAKEOVER_POWER;
	int64_t at = job.begun_at + world_vary(world, MS, (is_power ? WORLD_POWER_MS : 10) * MS);

	if (!node->daemon)
		return;
	SAY(world, TOPIC_TAKEOVER, "n%u asks%s to %s n%u%s", node->number,
	    ask->failures ? " again" : "", is_power ? "cut the power of" : "eject", ask->node,
	    ask->spare ? ", but for its new key" : "");
	oracle_fencing(node);
	if (at < node->fence_slow_until)
		at = world_vary(world, at, node->fence_slow_until);
	job.ask = *ask;
	job.rc = PROOF_NONE;
	job_post(&job, sim_earlier(at, expires), at < expires ? fence_lands : fence_answers, NULL,
		 0);
}
