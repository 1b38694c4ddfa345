/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cluster_faults.c - what a script can do to a cluster; the table at the end has the sentences.
 */
#include "tests/sim/cluster_world.h"

#define FAULT(name) static void name(struct cluster_world *world, const unsigned *n)

enum { BOTH_CHANNELS = 3, EVERYBODY = UINT16_MAX };

static const struct net_link cut = { .is_cut = 1 };

/* ---- the network ---- */

static void links_of(struct cluster_world *world, unsigned node, struct net_link link, unsigned ms)
{
	devices_links(world, BOTH_CHANNELS, node_bit(node), EVERYBODY, link, ms);
	devices_links(world, BOTH_CHANNELS, EVERYBODY, node_bit(node), link, ms);
}

FAULT(channel_fails)
{
	devices_links(world, 2, EVERYBODY, EVERYBODY, cut, n[0]);
}

FAULT(isolate)
{
	devices_isolate(world, node_bit(n[0]), n[1]);
}

FAULT(unplugged)
{
	world->nodes[n[0]].dispatch.is_unplugged = 1;
	devices_isolate(world, node_bit(n[0]), world->script->until_ms);
}

FAULT(split)
{
	devices_isolate(world, node_bit(n[0]) | node_bit(n[1]), n[2]);
}

FAULT(one_way)
{
	devices_links(world, BOTH_CHANNELS, node_bit(n[1]), node_bit(n[0]), cut, n[2]);
}

FAULT(lossy)
{
	links_of(world, n[0], (struct net_link){ .lost = 10 * n[1], .doubled = 50 }, n[2]);
}

FAULT(slow)
{
	links_of(world, n[0], (struct net_link){ .most_ns = n[1] * MS, .doubled = 200 }, n[2]);
}

FAULT(channel_slow)
{
	devices_links(world, 2, EVERYBODY, EVERYBODY, (struct net_link){ .most_ns = n[0] * MS },
		      n[1]);
}

FAULT(held)
{
	world->nodes[n[0]].held_until = world_after(world, n[1]);
}

/* ---- machines ---- */

FAULT(crash)
{
	world->nodes[n[0]].unfed_until = world_after(world, n[1]);
	node_off(&world->nodes[n[0]], world_after(world, n[1]));
}

FAULT(blackout)
{
	EACH_NODE (node, world)
		crash(world, (unsigned[]){ node->number, (unsigned)world_vary(world, 1, n[0]) });
}

FAULT(killed)
{
	node_kill(&world->nodes[n[0]], world_after(world, n[1]));
}

FAULT(restarts)
{
	node_restart(&world->nodes[n[0]], world_after(world, n[1]));
}

/* As for a new configuration. */
FAULT(all_restart)
{
	EACH_NODE (node, world)
		node_restart(node, world_after(world, (unsigned)world_vary(world, 0, n[0])));
}

FAULT(retimed)
{
	node_restart(&world->nodes[n[0]], world_after(world, 50));
	world->nodes[n[0]].member_ms = n[1];
}

FAULT(paused)
{
	if (world->nodes[n[0]].daemon)
		sim_pause(&world->sim, &world->nodes[n[0]].machine,
			  world_after(world, n[1]) - world->sim.now_ns);
}

FAULT(isolate_later)
{
	world->nodes[n[0]].fuse = n[1];
	world->nodes[n[0]].fuse_ms = n[2];
	world->nodes[n[0]].fuse_crashes = 0;
}

FAULT(crash_later)
{
	isolate_later(world, n);
	world->nodes[n[0]].fuse_crashes = 1;
}

FAULT(leave)
{
	struct node *node = &world->nodes[n[0]];

	if (node_is_awake(node))
		node_leave(node, world_after(world, n[1]) - world->sim.now_ns);
}

FAULT(halt)
{
	EACH_NODE (node, world)
		leave(world, (unsigned[]){ node->number, n[0] });
}

/* ---- files ---- */

FAULT(disk_slow)
{
	world->nodes[n[0]].slow_ns = n[1] * MS;
	world->nodes[n[0]].slow_until = world_after(world, n[2]);
}

FAULT(disk_full)
{
	world->nodes[n[0]].full_until = world_after(world, n[1]);
}

/* Seeds destroy one store at a time, and never the only copy of the log: nothing survives that. */
static int may_ruin(struct cluster_world *world)
{
	if (world->script->weather != WEATHER_SCRIPTED &&
	    (world->is_ruined || nodes_count(oracle_newest(world)->replicas) < 2)) {
		SAY(world, TOPIC_FAULTS, "(that does not happen: too little would be left)");
		return 0;
	}
	return world->is_ruined = 1;
}

static struct node *ruin(struct cluster_world *world, unsigned number, unsigned ms)
{
	struct node *node = &world->nodes[number];

	node_off(node, world_after(world, ms));
	node->ruined_before = &world->incarnations[world->incarnations_count];
	return node;
}

FAULT(file_lost)
{
	if (may_ruin(world))
		file_erase(ruin(world, n[0], n[1]));
}

FAULT(file_torn)
{
	struct node *node;
	size_t bytes;

	if (!world->nodes[n[0]].file.bytes || !may_ruin(world))
		return;
	node = ruin(world, n[0], n[1]);
	bytes = node->file.bytes;
	file_erase(node);
	node->file.bytes = bytes;
	node->file.data[dice((unsigned)bytes)]++;
}

FAULT(backed_up)
{
	file_copy(&world->nodes[n[0]].backup, &world->nodes[n[0]].file);
}

FAULT(restored)
{
	struct node *node;

	/* With a stale arbiter two stores would go back at once, and no witness might be left. */
	for (unsigned a = 1; a <= world->last_arbiter; a++)
		if (world->sim.now_ns < world->arbiters[a].stale_until)
			return;
	if (!may_ruin(world))
		return;
	node = ruin(world, n[0], n[1]);
	file_copy(&node->file, &node->backup);
	node->is_restored = 1;
	node->is_unchecked = node->file.store != 0;
}

FAULT(restored_under_heir)
{
	struct node *node = &world->nodes[n[0]];

	node_restart(node, world_after(world, n[1]));
	node->ruined_before = &world->incarnations[world->incarnations_count];
	file_copy(&node->file, &node->backup);
	node->is_restored = 1;
}

/* ---- arbiters ---- */

/* The first, second or third of the newest view. */
static struct world_arbiter *arbiter(struct cluster_world *world, unsigned number)
{
	const uint64_t *identities = oracle_newest(world)->settings.arbiters;

	if (!world->views_count)
		return &world->arbiters[number];
	return &world->arbiters[identities[identities[1] ? number - 1 : 0]];
}

FAULT(arbiter_lost)
{
	arbiter(world, n[0])->lost_until = world_after(world, n[1]);
}

FAULT(arbiter_stuck)
{
	arbiter(world, n[0])->stuck_until = world_after(world, n[1]);
}

FAULT(arbiter_full)
{
	arbiter(world, n[0])->full_until = world_after(world, n[1]);
}

FAULT(arbiter_tears)
{
	arbiter(world, n[0])->tears_until = world_after(world, n[1]);
}

FAULT(arbiter_stale)
{
	struct world_arbiter *it = arbiter(world, n[0]);

	memcpy(it->stale, it->blocks, sizeof it->stale);
	it->stale_until = world_after(world, n[1]);
}

FAULT(arbiter_restarts)
{
	arbiter_stuck(world, n);
	arbiter(world, n[0])->restarted_at = world_after(world, n[1]);
}

FAULT(arbiter_wiped)
{
	arbiter(world, n[0])->identity = 0;
}

FAULT(blind)
{
	world->nodes[n[0]].blind_until = world_after(world, n[1]);
}

/* ---- fence devices ---- */

FAULT(power_slow)
{
	EACH_NODE (node, world)
		node->fence_slow_until = world_after(world, n[0]);
}

FAULT(power_slow_for)
{
	world->nodes[n[0]].fence_slow_until = world_after(world, n[1]);
}

FAULT(power_lies)
{
	world->power_lies_until = world_after(world, n[0]);
}

FAULT(reservations_fail)
{
	world->reservations_fail_until = world_after(world, n[0]);
}

/* ---- clients and the operator ---- */

static void entry_comes(struct sim *sim, struct sim_event *)
{
	world_append((struct cluster_world *)sim, dice(WORLD_KEYS), 4);
}

FAULT(burst)
{
	for (unsigned i = 0; i < n[0]; i++)
		sim_at(&world->sim, world->sim.now_ns + between(0, n[1] * MS), entry_comes,
		       sizeof(struct sim_event));
}

FAULT(append)
{
	world_append(world, n[0], n[1]);
}

FAULT(arbiters_change)
{
	world_arbiters_change(world, n[0]);
}

/* A former cluster with the same nodes stopped using it at the same epoch, after it had proposed a view. */
FAULT(arbiter_reused)
{
	const struct view *view = oracle_newest(world);
	const unsigned slot = view->coordinator - 1u;
	struct store_block left = { 2, NODES_MAX + slot, NODES_MAX + slot, *view };

	(void)n;
	left.value.epoch++;
	world_arbiters_change(world, 1);
	store_block_expand(&left, view, &world->arbiters[world->last_arbiter].blocks[slot]);
}

FAULT(votes_change)
{
	struct view_request request = { .kind = VIEW_CONFIGURE,
					.settings = oracle_newest(world)->settings };

	request.settings.votes[n[0]] = (uint8_t)n[1];
	node_request(world_coordinator(world), &request);
}

FAULT(create)
{
	node_request(&world->nodes[n[0]], &(struct view_request){ .kind = VIEW_CREATE });
}

FAULT(create_without)
{
	node_request(&world->nodes[n[0]],
		     &(struct view_request){ .kind = VIEW_CREATE, .declared_off = node_bit(n[1]) });
}

FAULT(override)
{
	node_request(&world->nodes[n[0]], &(struct view_request){ .kind = VIEW_OVERRIDE,
								  .declared_off = node_bit(n[1]) });
}

FAULT(override_two)
{
	node_request(&world->nodes[n[0]],
		     &(struct view_request){ .kind = VIEW_OVERRIDE,
					     .declared_off = node_bit(n[1]) | node_bit(n[2]) });
}

FAULT(confirm)
{
	world_confirm(world, n[0]);
}

/* clang-format off */
const struct fault cluster_faults[] = {
	{ "the second channel fails for %u ms", "t", WEATHER_HARMLESS, channel_fails },
	{ "the second channel takes up to %u ms for %u ms", "st", WEATHER_HARMLESS, channel_slow },
	{ "saves of n%u take up to %u ms for %u ms", "nst", WEATHER_HARMLESS, disk_slow },
	{ "the disk of n%u is full for %u ms", "nt", WEATHER_HARMLESS, disk_full },
	{ "arbiter %u is lost for %u ms", "at", WEATHER_HARMLESS, arbiter_lost },
	{ "arbiter %u is stuck for %u ms", "at", WEATHER_HARMLESS, arbiter_stuck },
	{ "arbiter %u is full for %u ms", "at", WEATHER_HARMLESS, arbiter_full },
	{ "arbiter %u tears writes for %u ms", "at", WEATHER_HARMLESS, arbiter_tears },
	{ "arbiter %u gives stale reads for %u ms", "at", WEATHER_HARMLESS, arbiter_stale },
	{ "arbiter %u restarts in %u ms", "as", WEATHER_HARMLESS, arbiter_restarts },
	{ "n%u reaches no arbiter for %u ms", "nt", WEATHER_HARMLESS, blind },
	{ "the operator changes to %u new arbiters", "k", WEATHER_HARMLESS, arbiters_change },
	{ "%u entries come within %u ms", "cs", WEATHER_HARMLESS, burst },

	{ "n%u is cut off for %u ms", "nt", WEATHER_SINGLE, isolate },
	{ "n%u and n%u are cut off together for %u ms", "nnt", WEATHER_SINGLE, split },
	{ "n%u does not hear n%u for %u ms", "nnt", WEATHER_SINGLE, one_way },
	{ "messages of n%u are held back for %u ms", "nt", WEATHER_SINGLE, held },
	{ "n%u crashes for %u ms", "nt", WEATHER_SINGLE, crash },
	{ "n%u is paused for %u ms", "nt", WEATHER_SINGLE, paused },
	{ "n%u leaves for %u ms", "nt", WEATHER_SINGLE, leave },
	{ "links of n%u lose %u percent for %u ms", "npt", WEATHER_SINGLE, lossy },
	{ "links of n%u take up to %u ms for %u ms", "nst", WEATHER_SINGLE, slow },

	{ "the daemon of n%u is killed for %u ms", "ns", WEATHER_STORM, killed },
	{ "the daemon of n%u restarts in %u ms", "ns", WEATHER_STORM, restarts },
	{ "all daemons restart within %u ms", "s", WEATHER_STORM, all_restart },
	{ "n%u will crash after %u effects for %u ms", "nct", WEATHER_STORM, crash_later },
	{ "n%u will be cut off after %u effects for %u ms", "nct", WEATHER_STORM, isolate_later },
	{ "all crash for up to %u ms", "t", WEATHER_STORM, blackout },
	{ "fence devices hang for %u ms", "t", WEATHER_STORM, power_slow },
	{ "power requests of n%u hang for %u ms", "nt", WEATHER_STORM, power_slow_for },
	{ "all leave for %u ms", "t", WEATHER_STORM, halt },
	{ "power devices accept and do nothing for %u ms", "t", WEATHER_STORM, power_lies },
	{ "reservations fail for %u ms", "t", WEATHER_STORM, reservations_fail },
	{ "the operator gives n%u %u votes", "nv", WEATHER_STORM, votes_change },
	{ "the operator says create on n%u", "n", WEATHER_STORM, create },

	{ "n%u is reinstalled in %u ms", "nt", WEATHER_RUIN, file_lost },
	{ "n%u tears its file and crashes for %u ms", "ns", WEATHER_RUIN, file_torn },
	{ "n%u is restored from its backup in %u ms", "ns", WEATHER_RUIN, restored },
	{ "arbiter %u is formatted anew", "a", WEATHER_RUIN, arbiter_wiped },

	{ "the cables of n%u are pulled", "n", WEATHER_SCRIPTED, unplugged },
	{ "n%u is backed up", "n", WEATHER_SCRIPTED, backed_up },
	{ "the daemon of n%u restarts on its backup in %u ms", "", WEATHER_SCRIPTED, restored_under_heir },
	{ "the daemon of n%u restarts with a timeout of %u ms", "", WEATHER_SCRIPTED, retimed },
	{ "the operator changes to an arbiter of a former cluster", "", WEATHER_SCRIPTED, arbiter_reused },
	{ "a client sets k%u to %u bytes", "", WEATHER_SCRIPTED, append },
	{ "the operator says create on n%u, and that n%u is off", "", WEATHER_SCRIPTED, create_without },
	{ "the operator overrides on n%u, and says that n%u is off", "", WEATHER_SCRIPTED, override },
	{ "the operator overrides on n%u, and says that n%u and n%u are off", "", WEATHER_SCRIPTED, override_two },
	{ "the operator confirms the end of n%u", "", WEATHER_SCRIPTED, confirm },
	{ 0 },
};
/* clang-format on */
