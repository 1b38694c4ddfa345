/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cluster_world.c - machines, the operator, and the loop; see cluster_world.h.
 *
 * Services are as bad as the rules allow. They start with any lease and write all the time. They go on
 * when their daemon is paused or killed, and now and then they hang when they should stop.
 */
#include "tests/sim/cluster_world.h"

#include "base/rc.h"
#include "base/timing.h"
#include "base/timing_cluster.h"

int64_t world_vary(const struct cluster_world *world, int64_t least_ns, int64_t most_ns)
{
	return world->script->seed ? between(least_ns, most_ns) : most_ns;
}

int64_t world_after(const struct cluster_world *world, unsigned ms)
{
	return sim_earlier(world->sim.now_ns + ms * MS, world->script->until_ms * MS);
}

/* ---- machines ---- */

mono_t node_clock(const struct node *node)
{
	return sim_clock(&node->machine, node->world->sim.now_ns);
}

int node_is_awake(const struct node *node)
{
	return node->daemon && sim_is_awake(&node->world->sim, &node->machine);
}

void node_stepped(struct node *node)
{
	mono_t deadline = dispatch_deadline(&node->dispatch);

	if (!node->daemon)
		return;
	if (mono_reached(node_clock(node), deadline))
		sim_violated(&node->world->sim, "n%u spins: its deadline has passed", node->number);
	node->tick_at = sim_clock_reaches(&node->machine, deadline);
}

static void services_end(struct incarnation *it, int64_t at, int64_t drain_ns)
{
	it->runs_until = sim_earlier(it->runs_until, at);
	it->addresses_until = sim_earlier(it->addresses_until, at);
	it->writes_until = sim_earlier(it->writes_until, at + drain_ns);
	if (at < it->reset_at)
		it->reset_at = SIM_NEVER;
}

void node_kill(struct node *node, int64_t until)
{
	if (node->is_saving && world_vary(node->world, 0, 1))
		file_land(node); /* between the write and its answer */
	if (node->daemon)
		node->machine.reset_at_ns = sim_earlier(node->machine.reset_at_ns,
							node->daemon->reset_at);
	if (node->daemon || node->starts_at < until)
		node->starts_at = until;
	node->daemon = NULL;
	node->is_quorate = node->is_leaving = node->is_saving = 0;
	node->tick_at = node->gives_up_at = SIM_NEVER;
	node->machine.paused_until_ns = 0;
}

void node_restart(struct node *node, int64_t until)
{
	int64_t reset_at = node->machine.reset_at_ns;

	if (!node->daemon || node->is_leaving)
		return;
	node->former = node->daemon;
	node_kill(node, until);
	node->machine.reset_at_ns = reset_at;
}

void node_off(struct node *node, int64_t until)
{
	node->former = NULL;
	node_kill(node, until);
	node->is_on = 0;
	node->machine.reset_at_ns = SIM_NEVER;
	EACH_INCARNATION (it, node->world)
		if (it->node == node->number)
			services_end(it, node->world->sim.now_ns, WORLD_DRAIN_MS * MS);
}

static void node_reboot(struct node *node)
{
	node_off(node, node->world->sim.now_ns + world_vary(node->world, MS, WORLD_BOOT_MS * MS));
}

void node_leave(struct node *node, int64_t away_ns)
{
	struct cluster_world *world = node->world;

	services_end(node->daemon, world->sim.now_ns, 0);
	node->is_leaving = 1;
	node->is_quorate = 0;
	node->away_ns = away_ns;
	node->gives_up_at = world->sim.now_ns + 3 * world->script->member_ms * MS;
	dispatch_leave(&node->dispatch, node_clock(node));
	node_stepped(node);
}

int node_request(struct node *node, const struct view_request *request)
{
	struct view_request asked = *request;
	unsigned seed;
	int rc;

	if (!node || !node_is_awake(node))
		return RC_UNREACHABLE;
	seed = node->world->script->seed;
	/* The draws of a node differ by an odd step, so that none repeats. Without a seed they count up. */
	if (asked.declared_off || asked.kind == VIEW_OVERRIDE)
		asked.drawn = (uint16_t)(25173 * seed * node->number +
					 (40502 * seed + 1) * node->draws++);
	rc = dispatch_request(&node->dispatch, node_clock(node), &asked);
	if (rc)
		SAY(node->world, TOPIC_MACHINES, "n%u refuses: %s", node->number, rc_word(rc));
	node_stepped(node);
	return rc;
}

static unsigned policy_of(const struct node *node)
{
	const struct cluster_script *script = node->world->script;

	return node->number == script->odd_node ? script->odd_policy : script->policy;
}

static unsigned watchdog_of(const struct node *node)
{
	const struct cluster_script *script = node->world->script;

	return node->number == script->odd_node ? script->odd_watchdog_ms : script->watchdog_ms;
}

static void lease_take(struct node *node, mono_t stop_by, mono_t addresses_until)
{
	struct incarnation *it = node->daemon;
	uint32_t watchdog_ms = watchdog_of(node);

	node->is_quorate = 1;
	it->runs_until = SIM_NEVER;
	if (!it->is_ejected)
		it->writes_until = SIM_NEVER;
	it->addresses_until = sim_clock_reaches(
		&node->machine, mono_add_ms(addresses_until, TIMING_ADDRESS_LATE_MS));
	/* Half of the watchdogs are as late as they may be, the others as early. */
	if (it->number & 1 || !node->world->script->seed)
		stop_by = mono_add_ms(stop_by, watchdog_ms + TIMING_GRAIN_MIN_MS);
	if (watchdog_ms)
		it->reset_at = sim_clock_reaches(&node->machine, stop_by);
}

static void membership_obey(struct node *node, const struct view_action *action)
{
	struct cluster_world *world = node->world;
	int64_t now = world->sim.now_ns;

	if (action->kind == VIEW_LEASE) {
		node->daemon->lease_until = action->until;
		lease_take(node, action->stop_by, action->addresses_until);
	} else if (action->kind == VIEW_NO_QUORUM) {
		node->is_quorate = 0;
		oracle_harm(node, "loses its quorum");
		if (policy_of(node) == VIEW_STOP && world_vary(world, 0, 3))
			services_end(node->daemon, now + WORLD_STOP_MS * MS / 2, 0);
	} else if (action->kind == VIEW_EVICTED) {
		node->is_quorate = 0;
		oracle_harm(node, "is evicted");
		node->away_ns = world_vary(world, MS, WORLD_BOOT_MS * MS);
		node->gives_up_at = now + world_vary(world, 0, WORLD_STOP_MS * MS);
	} else if (action->kind == VIEW_LEFT) {
		node->gives_up_at = now;
	} else if (action->kind == VIEW_OUTCOME && action->outcome == VIEW_OUTVOTED) {
		world->outvoting |= action->nodes;
	}
}

/* After the timeout a restored store may be trusted on the word of a witness that knows too little.
 * Unless it can catch up, nothing is promised then (docs/internals/views.md), so a seed takes the file away. */
static void wait_ends(struct node *node)
{
	int64_t timeout_ns = node->world->script->auto_start_ms * MS * 99 / 100;

	if (node->is_unchecked && timeout_ns && node->world->script->weather != WEATHER_SCRIPTED &&
	    !oracle_can_catch_up(node) &&
	    node->world->sim.now_ns >= node->started_at + timeout_ns) {
		SAY(node->world, TOPIC_FAULTS, "(the restored file of n%u is removed)",
		    node->number);
		node_reboot(node);
		file_erase(node);
	}
	node->is_unchecked = 0;
}

static void tell(void *context, const struct dispatch_news *news)
{
	struct node *node = context;

	if (!node->daemon)
		return; /* it has crashed in the middle of this step */
	if (node->world->topics)
		story_news(node, news);
	oracle_news(node, news);
	if (news->kind == DISPATCH_VIEW) {
		node->view = *news->view;
		if (news->view->incarnations[node->number] == node->daemon->number) {
			node->daemon->named_bounds = node->dispatch.views.bounds;
			node->daemon->member_since = node->daemon->member_since
							     ?: news->view->epoch;
		}
	} else if (news->kind == DISPATCH_MEMBERSHIP) {
		membership_obey(node, news->membership);
	} else if (news->kind == DISPATCH_WAITING && !news->awaited) {
		wait_ends(node);
	} else if (news->kind == DISPATCH_DIVERGED) {
		node->world->diverged |= node_bit(node->number) | node_bit(news->peer);
	} else if (news->kind == DISPATCH_UNSAVED) {
		node_reboot(node);
	} else if (news->kind == DISPATCH_ROLLED_BACK) {
		node->world->counts.rollbacks++;
		node_reboot(node);
		file_disown(node);
	}
}

static void heir_make(struct node *node, struct dispatch_config *config)
{
	struct incarnation *heir = node->daemon;

	*heir = *node->former;
	heir->first_token = 0;
	config->view.incarnation = ++heir->number;
	config->view.follows = ++heir->follows;
	config->view.member_since = heir->member_since;
	config->view.inherited_until = heir->lease_until;
	config->view.named_bounds = heir->named_bounds;
	config->trusted = dispatch_trusted(&node->dispatch);
	log_core_note(&node->dispatch.log, &config->committed);
	node->former->is_followed = 1;
	node->former = NULL;
}

static void node_start(struct node *node)
{
	static const struct dispatch_ops ops = { devices_send, devices_save, devices_arbiter,
						 devices_fence, tell };
	struct cluster_world *world = node->world;
	const struct cluster_script *script = world->script;
	/* All differ, and they have no order. */
	uint32_t number = (world->incarnations_count + 1) * 2654435761u;
	struct dispatch_config config = {
		.view = { .self = node->number,
			  .nodes = (nodes_t)((1u << script->nodes) - 1),
			  .incarnation = number,
			  .member_ms = node->member_ms,
			  .auto_start_ms = script->auto_start_ms,
			  .policy = policy_of(node),
			  .stop_ms = WORLD_STOP_MS,
			  .watchdog_ms = watchdog_of(node) },
		.takeover = { .can_reserve = (int)script->reservations,
			      .has_power = script->power ? UINT16_MAX : 0,
			      .drain_ms = WORLD_DRAIN_MS,
			      .request_ms = WORLD_REQUEST_MS,
			      .drift_ppm = 2 * WORLD_DRIFT_PPM + 100 },
		.channels = script->channels,
		.new_store = number,
	};

	memset(config.view.settings.votes + 1, 1, script->nodes);
	for (unsigned a = 0; a < script->arbiters; a++)
		config.view.settings.arbiters[a] = a + 1;
	if (!node->is_on && script->seed) {
		node->machine.ppm = (int32_t)between(-1, 1) * WORLD_DRIFT_PPM;
		node->machine.zero_ns = between(10000, 99000) * MS - world->sim.now_ns;
	}
	assert(world->incarnations_count < WORLD_INCARNATIONS);
	node->daemon = &world->incarnations[world->incarnations_count++];
	*node->daemon = (struct incarnation){ .node = node->number,
					      .number = number,
					      .reset_at = SIM_NEVER };
	if (node->former)
		heir_make(node, &config);
	node->is_on = 1;
	node->started_at = world->sim.now_ns;
	node->has_heard = 0;
	node->starts_at = SIM_NEVER;
	node->view = (struct view){ 0 };
	SAY(world, TOPIC_MACHINES, "n%u starts", node->number);
	if (dispatch_start(&node->dispatch, node_clock(node), &config, &ops, node, node->file.data,
			   node->file.bytes))
		sim_violated(&world->sim, "n%u refuses its own file", node->number);
	node_stepped(node);
}

static int64_t node_reset_at(const struct node *node)
{
	const struct incarnation *it = node->daemon ? node->daemon : node->former;

	return sim_earlier(node->machine.reset_at_ns, it ? it->reset_at : SIM_NEVER);
}

static int64_t node_next(const struct node *node)
{
	int64_t next = sim_earlier(node->tick_at, node->gives_up_at);

	if (next < node->machine.paused_until_ns)
		next = node->machine.paused_until_ns;
	return sim_earlier(sim_earlier(next, node->starts_at), node_reset_at(node));
}

static void node_go(struct node *node)
{
	struct cluster_world *world = node->world;
	int64_t now = world->sim.now_ns;

	if (node_reset_at(node) <= now) {
		SAY(world, TOPIC_MACHINES | TOPIC_TAKEOVER, "n%u is reset by its watchdog",
		    node->number);
		world->counts.resets++;
		node_reboot(node);
		oracle_harm(node, "is reset");
	} else if (node->starts_at <= now) {
		node_start(node);
	} else if (node->gives_up_at <= now) {
		node_off(node, now + node->away_ns);
	} else {
		dispatch_tick(&node->dispatch, node_clock(node));
		node_stepped(node);
	}
}

/* ---- clients and the operator ---- */

static int thinks_it_coordinates(const struct node *node)
{
	return node_is_awake(node) && node->is_quorate && node->view.coordinator == node->number;
}

struct node *world_coordinator(struct cluster_world *world)
{
	struct node *node = &world->nodes[oracle_newest(world)->coordinator];

	return thinks_it_coordinates(node) ? node : NULL;
}

/* A deposed coordinator has clients too. */
void world_append(struct cluster_world *world, unsigned key, unsigned bytes)
{
	uint8_t value[LOG_VALUE_MAX] = { 0 };

	EACH_NODE (node, world) {
		struct log_entry entry = { .key = key % WORLD_KEYS,
					   .bytes = (uint16_t)bytes,
					   .value = value };
		int rc;

		if (!thinks_it_coordinates(node))
			continue;
		world->last_value++;
		memcpy(value, &world->last_value, sizeof world->last_value);
		rc = dispatch_append(&node->dispatch, node_clock(node), &entry);
		if (rc)
			SAY(world, TOPIC_LOG, "n%u refuses the entry: %s", node->number,
			    rc_word(rc));
		else
			SAY(world, TOPIC_LOG, "n%u appends entry %u: k%u=%u", node->number,
			    (unsigned)entry.index, entry.key, world->last_value);
		node_stepped(node);
	}
}

static void client_goes(struct sim *sim, struct sim_event *event)
{
	struct cluster_world *world = (struct cluster_world *)sim;

	(void)event;
	world_append(world, dice(WORLD_KEYS), chance(150) ? LOG_VALUE_MAX : 4);
	sim_at(sim, sim->now_ns + between(1, 2 * MS * world->script->append_ms), client_goes,
	       sizeof *event);
}

static void arbiters_make(struct cluster_world *world, unsigned count, struct view_settings *into)
{
	memset(into->arbiters, 0, sizeof into->arbiters);
	for (unsigned a = 0; a < count; a++) {
		into->arbiters[a] = ++world->last_arbiter;
		assert(world->last_arbiter < WORLD_ARBITERS);
		world->arbiters[world->last_arbiter] = (struct world_arbiter){
			.identity = world->last_arbiter
		};
	}
}

void world_arbiters_change(struct cluster_world *world, unsigned count)
{
	struct view_request request = { .kind = VIEW_CONFIGURE,
					.settings = oracle_newest(world)->settings };

	arbiters_make(world, count, &request.settings);
	node_request(world_coordinator(world), &request);
}

/* The operator looks at the machine first, and resets it if something still runs there. */
void world_confirm(struct cluster_world *world, unsigned lost)
{
	struct node *node = world_coordinator(world);

	if (!node)
		return;
	if (!oracle_has_ended(world, lost, node->view.epoch)) {
		SAY(world, TOPIC_FAULTS, "the operator resets n%u", lost);
		node_reboot(&world->nodes[lost]);
		return;
	}
	dispatch_confirm(&node->dispatch, node_clock(node), node->view.epoch, lost);
	node_stepped(node);
}

/* The machines of which the operator can give his word. He cannot see their writes. */
static nodes_t switched_off(struct cluster_world *world)
{
	nodes_t nodes = 0;

	EACH_NODE (node, world)
		if (!node->is_on)
			nodes |= node_bit(node->number);
	return nodes;
}

/* Is there a device, and another node with a vote to use it? */
static int can_be_fenced(struct cluster_world *world, unsigned lost)
{
	EACH_NODE (node, world)
		if (node->number != lost && oracle_newest(world)->settings.votes[node->number])
			return (int)world->script->power;
	return 0;
}

/* Does the operator override rather than wait for machines that are off? They then stay off for a while.
 * They keep their files, so they must not be able to make a second cluster (docs/internals/views.md). */
static int is_impatient(struct cluster_world *world)
{
	const struct cluster_script *script = world->script;
	const struct view *view = oracle_newest(world);
	nodes_t off = switched_off(world);

	if (script->weather != WEATHER_RUIN || !view->epoch || !off ||
	    world->sim.now_ns >= MS * script->until_ms)
		return 0;
	if (script->auto_start_ms &&
	    view_is_quorum(view, off & view->replicas, view_arbiters(&view->settings)))
		return 0;
	EACH_NODE (node, world)
		if (node->is_quorate ||
		    (node->file.epoch && !oracle_knows(world, node->file.epoch)))
			return 0;
	if (!chance(500))
		return 0;
	FOR_EACH_NODE (n, off)
		node_off(&world->nodes[n],
			 world->sim.now_ns + MS * (3 * script->member_ms + 2 * WORLD_DRAIN_MS));
	return 1;
}

/* But for that, the operator does only what the cluster cannot do by itself. */
static void operator_goes(struct sim *sim, struct sim_event *event)
{
	struct cluster_world *world = (struct cluster_world *)sim;
	const struct cluster_script *script = world->script;
	const struct view *view = oracle_newest(world);
	struct node *best;

	FOR_EACH_NODE (n, view->lost)
		if (view->bounds.reset_ms == VIEW_UNBOUNDED && !can_be_fenced(world, n))
			world_confirm(world, n);
	EACH_NODE (node, world)
		if (nodes_have(world->diverged, node->number) &&
		    node->view.epoch / VIEW_ERA_EPOCHS != view->epoch / VIEW_ERA_EPOCHS) {
			SAY(world, TOPIC_FAULTS, "the operator removes the file of n%u",
			    node->number);
			node_reboot(node);
			file_erase(node);
		}
	world->diverged = 0;
	FOR_EACH_NODE (n, world->outvoting) {
		SAY(world, TOPIC_FAULTS, "the operator switches n%u off", n);
		node_off(&world->nodes[n],
			 sim->now_ns + MS * (8 * script->member_ms + 2 * WORLD_DRAIN_MS));
	}
	world->outvoting = 0;
	if (world->is_ruined && oracle_is_whole(world))
		world->is_ruined = 0;
	if (script->weather == WEATHER_RUIN && chance(300)) {
		struct node *node = &world->nodes[1 + dice(script->nodes)];

		file_copy(&node->backup, &node->file);
	}
	for (unsigned a = 0; a < view_arbiters(&view->settings); a++)
		if (!devices_arbiter_find(world, view->settings.arbiters[a]) &&
		    world_coordinator(world)) {
			world_arbiters_change(world, 1);
			break;
		}
	best = &world->nodes[oracle_best_left(world)];
	/* An override that does not know of an earlier one makes two histories (docs/internals/views.md). */
	if ((!switched_off(world) ||
	     best->view.epoch / VIEW_ERA_EPOCHS == view->epoch / VIEW_ERA_EPOCHS) &&
	    (!oracle_can_decide(world) || is_impatient(world)))
		node_request(best, &(struct view_request){ .kind = VIEW_OVERRIDE,
							   .declared_off = switched_off(world) });
	sim_at(sim, sim->now_ns + 2 * MS * script->member_ms, operator_goes, sizeof *event);
}

/* ---- the loop ---- */

static void run_until(struct cluster_world *world, int64_t until)
{
	struct sim *sim = &world->sim;

	while (!sim->violation[0]) {
		int64_t next = sim_next(sim);
		struct node *due = NULL;

		EACH_NODE (node, world)
			if (node_next(node) < next) {
				next = node_next(node);
				due = node;
			}
		if (next >= until) {
			sim->now_ns = until > sim->now_ns ? until : sim->now_ns;
			return;
		}
		if (due) {
			sim->now_ns = next > sim->now_ns ? next : sim->now_ns;
			node_go(due);
		} else {
			sim_step(sim);
		}
	}
}

/* One round is: notice, finish a claim that was stuck, prove, boot, be admitted. What the faults have
 * begun, such as a watchdog that runs out, may cost a second round. The lengths are those that
 * the documents promise, and are not taken from the code. */
static int64_t healing_ms(const struct cluster_script *script)
{
	int64_t member_ms = script->member_ms, beat_ms = sim_earlier(member_ms / 4, 1000);
	int64_t lease_ms = 2 * member_ms + 2 * beat_ms;
	/* No watchdog here takes as long as a request may. */
	int64_t by_time = lease_ms + WORLD_REQUEST_MS;
	int64_t by_device = 32 * beat_ms + WORLD_POWER_MS;

	return 2 * (6 * member_ms + (by_time > by_device ? by_time : by_device) + WORLD_DRAIN_MS +
		    WORLD_BOOT_MS + 5 * beat_ms);
}

static void progress_demand(struct cluster_world *world)
{
	struct sim *sim = &world->sim;
	int64_t bound_ms = healing_ms(world->script), until = sim->now_ns + bound_ms * MS;

	SAY(world, TOPIC_FAULTS, "all faults have ended");
	while (sim->now_ns < until && !sim->violation[0]) {
		uint32_t value = world->last_value;
		int was_whole = oracle_is_whole(world);

		if (was_whole)
			world_append(world, 0, 4);
		run_until(world, sim->now_ns + world->script->member_ms * MS / 2);
		if (was_whole && world->acknowledged_value > value)
			return;
	}
	sim_violated(sim, "no progress: the cluster is not whole %d ms after the last fault",
		     (int)bound_ms);
}

static void world_begin(struct cluster_world *world)
{
	const struct cluster_script *script = world->script;
	struct view_settings first;

	random_seed(script->seed);
	sim_begin(&world->sim);
	devices_begin(world);
	arbiters_make(world, script->arbiters, &first);
	EACH_NODE (node, world) {
		memset(node, 0, offsetof(struct node, file));
		node->world = world;
		node->member_ms = script->member_ms;
		node->number = (unsigned)(node - world->nodes);
		node->machine.reset_at_ns = node->tick_at = node->gives_up_at = SIM_NEVER;
		node->starts_at = world_vary(world, 0,
					     (node->number - 1) * MS * script->member_ms / 20);
		file_erase(node);
		file_copy(&node->backup, &node->file);
	}
	run_until(world, 1);
	if (script->creates)
		node_request(&world->nodes[1], &(struct view_request){ .kind = VIEW_CREATE });
	if (script->append_ms)
		sim_at(&world->sim, 0, client_goes, sizeof(struct sim_event));
	if (script->weather != WEATHER_SCRIPTED)
		sim_at(&world->sim, 0, operator_goes, sizeof(struct sim_event));
}

const struct cluster_world *cluster_play(const struct cluster_script *script, unsigned topics)
{
	static struct cluster_world the_world;
	struct cluster_world *world = &the_world;

	memset((char *)world + sizeof world->sim, 0,
	       offsetof(struct cluster_world, incarnations) - sizeof world->sim);
	world->script = script;
	world->topics = topics;
	world_begin(world);
	for (const struct script_step *it = script->steps; it < script->steps + script->count;
	     it++) {
		run_until(world, it->at_ms * MS);
		if (world->sim.violation[0])
			break;
		/* So that a step that is shrunk away changes little of what follows. */
		random_seed((uint64_t)script->seed << 32 | it->at_ms);
		SAY(world, TOPIC_FAULTS, it->fault->sentence, it->numbers[0], it->numbers[1],
		    it->numbers[2]);
		world->culprits = 0;
		for (unsigned i = 0; it->fault->numbers[i] == 'n'; i++)
			world->culprits |= node_bit(it->numbers[i]);
		it->fault->happen(world, it->numbers);
		world->counts.faults++;
	}
	run_until(world, script->until_ms * MS);
	if (script->weather != WEATHER_SCRIPTED && !world->sim.violation[0])
		progress_demand(world);
	world->counts.seconds = (uint64_t)sim_ms(&world->sim) / 1000;
	sim_end(&world->sim);
	return world;
}

/* Delta debugging: leave out ever smaller stretches of steps while the same oracle objects. */
void cluster_shrink(struct cluster_script *script)
{
	static struct cluster_script trial;
	const struct sim *sim = &cluster_play(script, 0)->sim;
	char oracle[sizeof sim->violation];
	size_t length = strcspn(sim->violation, ":");

	memcpy(oracle, sim->violation, sizeof oracle);
	for (unsigned width = script->count; width > 0;) {
		unsigned before = script->count;

		for (unsigned end = script->count; end >= width; end -= width) {
			trial = *script;
			trial.count -= width;
			memcpy(trial.steps + end - width, script->steps + end,
			       (script->count - end) * sizeof *trial.steps);
			if (strncmp(cluster_play(&trial, 0)->sim.violation, oracle, length) == 0)
				*script = trial;
		}
		if (width > 1 || script->count == before)
			width /= 2;
	}
	if (script->count)
		script->from_ms = script->steps[0].at_ms;
}
