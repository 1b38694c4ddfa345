/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cluster_oracle.c - what must never happen in a cluster; see cluster_world.h.
 *
 * The oracles know true time and every disk. They read the structs of the code under test, and call
 * none of its functions: they count votes and read the log in their own way.
 */
#include "tests/sim/cluster_world.h"

#define VIOLATED(...) sim_violated(&world->sim, __VA_ARGS__)

typedef unsigned long long ull;

/* ---- views and their stores ---- */

const struct view *oracle_newest(const struct cluster_world *world)
{
	static const struct view none;

	return world->views_count ? &world->views[world->views_count - 1].view : &none;
}

static struct known_view *known(struct cluster_world *world, uint64_t epoch)
{
	for (unsigned i = world->views_count; i-- > 0;)
		if (world->views[i].view.epoch == epoch)
			return &world->views[i];
	return NULL;
}

int oracle_knows(struct cluster_world *world, uint64_t epoch)
{
	return known(world, epoch) != NULL;
}

static uint32_t arbiter_bit(const struct view *view, uint64_t identity)
{
	for (unsigned a = 0; a < VIEW_ARBITERS_MAX; a++)
		if (identity && view->settings.arbiters[a] == identity)
			return 1u << (VIEW_SLOTS + a);
	return 0;
}

/* The rule as an admin knows it: most votes win, and most arbiters break a tie. */
static int wins(const struct view *view, uint32_t stores)
{
	int votes = 0, arbiters = 0;

	for (unsigned n = 1; n <= VIEW_NODES_MAX; n++)
		if (view->stores[n])
			votes += view->settings.votes[n] * (stores >> n & 1 ? 1 : -1);
	for (unsigned a = 0; a < VIEW_ARBITERS_MAX; a++)
		if (view->settings.arbiters[a])
			arbiters += stores >> (VIEW_SLOTS + a) & 1 ? 1 : -1;
	return votes > 0 || (votes == 0 && arbiters > 0);
}

static int has_its_store(const struct node *node, const struct view *view)
{
	return node->file.store && node->file.store == view->stores[node->number];
}

/* The newest view may have gone with the only file that had it. */
static const struct view *newest_remembered(struct cluster_world *world)
{
	uint64_t epoch = 0;

	EACH_NODE (node, world)
		if (epoch < node->file.epoch)
			epoch = node->file.epoch;
	return known(world, epoch) ? &known(world, epoch)->view : oracle_newest(world);
}

int oracle_can_decide(struct cluster_world *world)
{
	const struct view *view = newest_remembered(world);
	uint32_t stores = 0, damaged = 0;

	EACH_NODE (node, world)
		if (has_its_store(node, view))
			stores |= 1u << node->number;
	for (unsigned a = 0; a < VIEW_ARBITERS_MAX; a++) {
		const struct world_arbiter *arbiter = &world->arbiters[view->settings.arbiters[a]];

		stores |= arbiter_bit(view, arbiter->identity);
		/* A torn block is mended from its owner's store. */
		EACH_NODE (node, world)
			if (view->stores[node->number] && !has_its_store(node, view) &&
			    arbiter->blocks[node->number - 1].head.verdict == RECORD_TORN)
				damaged |= arbiter_bit(view, arbiter->identity);
	}
	return !view->epoch || wins(view, stores & ~damaged);
}

unsigned oracle_best_left(struct cluster_world *world)
{
	const struct view *view = newest_remembered(world);
	unsigned best = 1;
	uint64_t most = 0;

	EACH_NODE (node, world) {
		const struct log_position *log = &node->dispatch.log.saved;
		uint64_t rank = 3 * (log->epoch * WORLD_ENTRIES + log->length) + 1;

		if (has_its_store(node, view))
			rank += view->settings.votes[node->number] ? 2 : 1;
		if (node->is_on && rank > most) {
			most = rank;
			best = node->number;
		}
	}
	return best;
}

/* Has a restored node forgotten nothing but entries, which a peer has shown it since? */
int oracle_can_catch_up(struct node *node)
{
	struct cluster_world *world = node->world;
	const struct known_view *it = known(world, node->file.epoch);

	if (!it || &it->view != oracle_newest(world) || it->with_successor)
		return 0;
	EACH_NODE (peer, world) {
		const struct report *report = &node->dispatch.views.reports[peer->number];

		if (peer != node && report->epoch == it->view.epoch &&
		    report->log.saved.epoch == it->view.epoch &&
		    report->log.saved.length >= world->acknowledged)
			return 1;
	}
	return 0;
}

int oracle_is_whole(struct cluster_world *world)
{
	const struct view *view = oracle_newest(world);

	EACH_NODE (node, world)
		if (!node->is_quorate || node->view.epoch != view->epoch ||
		    !has_its_store(node, view))
			return 0;
	return !view->lost;
}

void oracle_saved(struct node *node)
{
	struct cluster_world *world = node->world;
	const struct file *old = &node->file, *file = &node->saving;
	struct known_view *it = known(world, file->epoch);

	for (unsigned n = 1; n <= VIEW_NODES_MAX; n++) {
		if (file->epoch == old->epoch && file->sequences[n] < old->sequences[n])
			VIOLATED("store goes back: n%u takes an older block of n%u", node->number,
				 n);
		if (it && file->sequences[n] && it->view.stores[node->number] != file->store)
			VIOLATED("foreign store: n%u holds a block for view %llu, which does not "
				 "name it",
				 node->number, (ull)file->epoch);
	}
	if (!it || it->view.stores[node->number] != file->store)
		return;
	it->with_view |= 1u << node->number;
	if (file->has_value)
		it->with_successor |= 1u << node->number;
}

void oracle_arbiter_write(struct node *node, const struct world_arbiter *arbiter,
			  const struct paxos_block *block)
{
	struct cluster_world *world = node->world;
	const struct paxos_block *old = &arbiter->blocks[node->number - 1];
	struct known_view *it = known(world, block->decided_epoch);

	if (block->epoch < old->epoch ||
	    (block->epoch == old->epoch && (block->mbal < old->mbal || block->bal < old->bal)))
		VIOLATED("store goes back: n%u writes an older block to an arbiter", node->number);
	if (!it)
		return;
	it->with_view |= arbiter_bit(&it->view, arbiter->identity);
	if (block->bal)
		it->with_successor |= arbiter_bit(&it->view, arbiter->identity);
}

/* Rule 9 */
static void release_check(struct node *node)
{
	struct cluster_world *world = node->world;
	const struct known_view *it = known(world, node->view.epoch);

	if (it && &it->view == oracle_newest(world) && !wins(&it->view, it->with_view))
		VIOLATED("early release: n%u lets a store go before view %llu is on a quorum",
			 node->number, (ull)it->view.epoch);
}

/* ---- the log ---- */

/* The entry at *at; 0 at the end. */
static int entry_next(const struct log *log, size_t *at, struct entry *entry)
{
	const uint8_t *bytes = log->entries + *at;

	if (*at >= log->bytes)
		return 0;
	entry->index = bytes[0] | bytes[1] << 8 | bytes[2] << 16;
	entry->key = bytes[8];
	memcpy(&entry->value, bytes + 14, sizeof entry->value);
	*at += 14u + (bytes[12] | bytes[13] << 8);
	return 1;
}

static void latest_of(const struct log *log, uint64_t index, struct entry latest[WORLD_KEYS])
{
	struct entry entry;

	memset(latest, 0, WORLD_KEYS * sizeof *latest);
	for (size_t at = 0; entry_next(log, &at, &entry) && entry.index <= index;)
		latest[entry.key] = entry;
}

/* A store may still owe an answer to a former incarnation, and it must not fit. */
static void token_check(struct node *node)
{
	struct cluster_world *world = node->world;
	uint64_t token = node->dispatch.store.tokens[node->number];

	if (!token || node->daemon->first_token)
		return;
	EACH_INCARNATION (it, world)
		if (it->node == node->number && it->first_token == token)
			VIOLATED("token reused: by two incarnations of n%u", node->number);
	node->daemon->first_token = token;
}

void oracle_saving(struct node *node)
{
	const struct store_image *image = &node->dispatch.store.image;
	struct file *file = &node->saving;

	token_check(node);
	file->store = image->version.identity;
	file->epoch = image->view.epoch;
	file->has_value = 0;
	for (unsigned n = 1; n <= VIEW_NODES_MAX; n++) {
		file->sequences[n] = image->blocks[n].sequence;
		file->has_value |= image->blocks[n].bal != 0;
	}
	latest_of(&node->dispatch.log.log, UINT64_MAX, file->latest);
}

/* An acknowledged entry up to `index` that `latest` neither has nor supersedes; 0: none. */
static uint64_t missing(const struct cluster_world *world, const struct entry latest[WORLD_KEYS],
			uint64_t index)
{
	for (unsigned keys = 0; index > 0 && keys != (1u << WORLD_KEYS) - 1; index--) {
		const struct entry *entry = &world->entries[index], *has = &latest[entry->key];

		if (!entry->index)
			continue;
		if (has->index < index || (has->index == index && has->value != entry->value))
			return index;
		keys |= 1u << entry->key;
	}
	return 0;
}

/* Was the node's file destroyed after the incarnation that the view names had begun? */
static int is_excused(const struct node *node, const struct view *view)
{
	for (const struct incarnation *it = node->world->incarnations;
	     node->ruined_before && it < node->ruined_before; it++)
		if (it->number == view->incarnations[node->number])
			return 1;
	return 0;
}

/* Any single replica may be all that survives. */
static void replicas_check(struct cluster_world *world)
{
	const struct view *view = oracle_newest(world);

	EACH_NODE (node, world) {
		uint64_t index = missing(world, node->file.latest, world->acknowledged);

		if (view->stores[node->number] && index && !is_excused(node, view))
			VIOLATED("entry lost: %llu is acknowledged, and replica n%u of view %llu "
				 "lacks it",
				 (ull)index, node->number, (ull)view->epoch);
	}
}

static void committed(struct node *node, const struct log *log)
{
	struct cluster_world *world = node->world;
	struct entry entry, latest[WORLD_KEYS];
	uint64_t before = world->acknowledged;

	if (log->position.epoch < world->history_epoch ||
	    log->position.epoch > oracle_newest(world)->epoch)
		return;
	assert(log->committed < WORLD_ENTRIES);
	while (world->acknowledged < log->committed)
		world->entries[++world->acknowledged] = (struct entry){ 0 };
	for (size_t at = 0; entry_next(log, &at, &entry) && entry.index <= log->committed;) {
		struct entry *told = &world->entries[entry.index];

		if (told->index && told->value != entry.value)
			VIOLATED("entry lost: n%u commits another entry %llu", node->number,
				 (ull)entry.index);
		*told = entry;
		if (world->acknowledged_value < entry.value)
			world->acknowledged_value = entry.value;
	}
	latest_of(log, log->committed, latest);
	if (missing(world, latest, log->committed))
		VIOLATED("entry lost: n%u shows its readers a log with a hole", node->number);
	world->counts.entries += world->acknowledged - before;
	if (world->acknowledged > before)
		replicas_check(world);
}

/* ---- takeover ---- */

static unsigned in_use(const struct incarnation *it, int64_t now)
{
	return (it->writes_until > now ? TAKEOVER_DATA : 0) |
	       (it->addresses_until > now ? TAKEOVER_ADDRESSES : 0) |
	       (it->runs_until > now ? TAKEOVER_PROCESSES : 0);
}

static int was_dropped(const struct incarnation *it, unsigned node, uint64_t epoch)
{
	return it->node == node && it->dropped_epoch && it->dropped_epoch <= epoch;
}

int oracle_has_ended(struct cluster_world *world, unsigned node, uint64_t epoch)
{
	EACH_INCARNATION (it, world)
		if (was_dropped(it, node, epoch) &&
		    (in_use(it, world->sim.now_ns) & ~(unsigned)TAKEOVER_DATA ||
		     it == world->nodes[node].daemon || it == world->nodes[node].former))
			return 0;
	return 1;
}

static void take_over(struct cluster_world *world, struct incarnation *it, unsigned resources)
{
	unsigned both = in_use(it, world->sim.now_ns) & resources;

	if (both)
		VIOLATED("early takeover: n%u still %s", it->node,
			 both & TAKEOVER_DATA	     ? "writes"
			 : both & TAKEOVER_ADDRESSES ? "has its addresses"
						     : "runs");
	it->taken_over |= resources;
}

void oracle_fencing(struct node *node)
{
	struct cluster_world *world = node->world;

	if (!node->is_quorate)
		VIOLATED("two sides: n%u fences without quorum", node->number);
}

/* An override waits for no request. */
void oracle_power_cut(struct node *victim, int64_t asked_at)
{
	struct cluster_world *world = victim->world;

	if (oracle_newest(world)->incarnations[victim->number] && asked_at > world->overridden_at)
		VIOLATED("late fence: n%u is a member again", victim->number);
}

void oracle_ejected(struct cluster_world *world, const struct incarnation *it, int64_t asked_at)
{
	if (incarnation_is(it, oracle_newest(world)->incarnations[it->node]) &&
	    asked_at > world->overridden_at)
		VIOLATED("late fence: n%u is a member, and loses its key", it->node);
}

static void proven(struct node *node, const struct takeover_action *proof)
{
	struct cluster_world *world = node->world;

	EACH_INCARNATION (it, world)
		if (was_dropped(it, proof->node, node->view.epoch))
			take_over(world, it, proof->resources);
	world->counts.takeovers += proof->resources & TAKEOVER_DATA;
}

/* One side at most: the loser only uses up a lease that it had earned before it lost. */
static void leased(struct node *node, const struct view_action *lease)
{
	struct cluster_world *world = node->world;
	const struct incarnation *it = node->daemon;
	int64_t member_ms = node->member_ms;
	int64_t lease_ms = 2 * member_ms + sim_earlier(member_ms / 2, 2000);
	unsigned allowed = TAKEOVER_PROCESSES | (it->is_ejected ? 0 : TAKEOVER_DATA);

	if (!it->first_epoch)
		VIOLATED("two sides: n%u has a lease, and is in no view", node->number);
	if (!it->dropped_epoch)
		return;
	if (lease->until.ns - lease_ms * MS > sim_clock(&node->machine, it->dropped_at).ns)
		VIOLATED("two sides: n%u renews its lease after view %llu has dropped it",
			 node->number, (ull)it->dropped_epoch);
	/* A lease lasts longer than its addresses. One that comes late allows none. */
	if (lease->addresses_until.ns > node_clock(node).ns)
		allowed |= TAKEOVER_ADDRESSES;
	if (it->taken_over & allowed)
		VIOLATED("two sides: n%u starts what was taken over", node->number);
}

void oracle_harm(struct node *node, const char *what)
{
	struct cluster_world *world = node->world;

	if (world->script->weather == WEATHER_HARMLESS)
		VIOLATED("needless harm: n%u %s, though all nodes talk", node->number, what);
	if (world->script->weather != WEATHER_SINGLE || world->script->nodes == 1)
		return;
	if (!nodes_have(world->culprits, node->number) &&
	    2 * nodes_count(world->culprits) < world->script->nodes)
		VIOLATED("bystander: n%u %s for the fault of another", node->number, what);
	EACH_NODE (other, world)
		if (other->is_quorate)
			return;
	VIOLATED("no survivor: n%u %s after a single fault", node->number, what);
}

/* ---- decisions ---- */

static int views_agree(const struct view *a, const struct view *b)
{
	return a->coordinator == b->coordinator && a->lost == b->lost &&
	       !memcmp(a->incarnations, b->incarnations, sizeof a->incarnations) &&
	       !memcmp(a->stores, b->stores, sizeof a->stores) &&
	       !memcmp(a->settings.votes, b->settings.votes, sizeof a->settings.votes) &&
	       !memcmp(a->settings.arbiters, b->settings.arbiters, sizeof a->settings.arbiters);
}

static void members_check(struct cluster_world *world, const struct view *view)
{
	EACH_INCARNATION (it, world) {
		int is_member = incarnation_is(it, view->incarnations[it->node]);

		if (is_member && !it->first_epoch)
			it->first_epoch = view->epoch;
		/* One that never heard of its admission may be admitted again. An override may not
		 * know of a drop, which is harmless while nothing was taken over. */
		if (is_member && it->dropped_epoch && it->runs_until &&
		    (view->epoch % VIEW_ERA_EPOCHS || it->taken_over))
			VIOLATED("two sides: an incarnation of n%u comes back", it->node);
		if (is_member) {
			it->dropped_epoch = 0;
			it->taken_over = 0;
		} else if (it->first_epoch && !it->dropped_epoch) {
			it->dropped_epoch = view->epoch;
			it->dropped_at = world->sim.now_ns;
		}
		if (it->dropped_epoch && !(view->lost >> (it->node - 1) & 1))
			take_over(world, it, TAKEOVER_ALL);
	}
}

/* An override may lose only those entries that no present node has. */
static void forced(struct node *node, const struct view *view)
{
	struct cluster_world *world = node->world;
	uint64_t kept = 0;

	world->counts.overrides++;
	FOR_EACH_NODE (n, view->declared_off)
		if (!known(world, world->nodes[n].file.epoch))
			world->nodes[n].void_epoch = world->nodes[n].file.epoch;
	if (has_its_store(node, oracle_newest(world)) && !node->is_restored)
		return;
	world->history_epoch = view->epoch;
	EACH_NODE (it, world)
		for (unsigned key = 0; key < WORLD_KEYS; key++) {
			const struct entry *has = &it->file.latest[key];

			if (!nodes_have(view->declared_off, it->number) && has->index > kept &&
			    has->index <= world->acknowledged &&
			    world->entries[has->index].value == has->value)
				kept = has->index;
		}
	world->acknowledged = kept;
}

/* Whoever saved such an override may pass it on to others that were declared off. */
static int is_void(struct cluster_world *world, uint64_t epoch)
{
	EACH_NODE (node, world)
		if (node->void_epoch == epoch)
			return 1;
	return 0;
}

static void decided(struct node *node, const struct view *view)
{
	struct cluster_world *world = node->world;
	const struct known_view *same = known(world, view->epoch);
	const struct known_view *before = known(
		world, view->epoch % VIEW_ERA_EPOCHS ? view->epoch - 1 : view->forced_from);

	if (same && !views_agree(&same->view, view))
		VIOLATED("two successors: n%u has another view %llu", node->number,
			 (ull)view->epoch);
	if (same && node->is_quorate && same < known(world, node->view.epoch))
		VIOLATED("two sides: n%u adopts a view that was overridden", node->number);
	if (same || (is_void(world, view->epoch) && !node->is_quorate))
		return;
	if (view->declared_off || view->epoch % VIEW_ERA_EPOCHS == 0)
		world->overridden_at = world->sim.now_ns;
	if (view->epoch % VIEW_ERA_EPOCHS == 0)
		forced(node, view);
	else if (view->epoch != oracle_newest(world)->epoch + 1)
		VIOLATED("two successors: view %llu follows an override", (ull)view->epoch);
	/* A decree has one replica. */
	if ((view->epoch % VIEW_ERA_EPOCHS ? view->epoch > 1 : nodes_count(view->replicas) > 1) &&
	    (!before || !wins(&before->view, before->with_successor)))
		VIOLATED("no quorum: view %llu was decided by too few stores", (ull)view->epoch);
	assert(world->views_count < WORLD_VIEWS);
	world->views[world->views_count] = (struct known_view){ .view = *view };
	EACH_NODE (it, world)
		if (it->file.epoch == view->epoch)
			world->views[world->views_count].with_view |= 1u << it->number;
	world->views_count++;
	world->counts.views++;
	if (node->file.epoch != view->epoch)
		VIOLATED("unsaved decision: n%u tells of view %llu", node->number,
			 (ull)view->epoch);
	members_check(world, view);
	replicas_check(world);
}

void oracle_news(struct node *node, const struct dispatch_news *news)
{
	struct cluster_world *world = node->world;

	switch (news->kind) {
	case DISPATCH_VIEW:
		decided(node, news->view);
		break;
	case DISPATCH_COMMITTED:
		committed(node, news->log);
		break;
	case DISPATCH_PROVEN:
		proven(node, news->proof);
		break;
	case DISPATCH_MEMBERSHIP:
		if (news->membership->kind == VIEW_LEASE)
			leased(node, news->membership);
		if (news->membership->kind == VIEW_LEFT && !node->view.incarnations[node->number])
			release_check(node);
		break;
	case DISPATCH_ARBITER:
		if (news->arbiter->kind >= ARBITER_RETIRED)
			release_check(node);
		break;
	case DISPATCH_WAITING:
		if (!news->awaited && node->is_unchecked && !node->has_heard &&
		    !node->dispatch.views.declared_off)
			VIOLATED("no witness: n%u trusts a restored store", node->number);
		break;
	case DISPATCH_ROLLED_BACK:
		if (!node->is_restored)
			VIOLATED("needless harm: n%u gives up a good store", node->number);
		break;
	default:
		break;
	}
}
