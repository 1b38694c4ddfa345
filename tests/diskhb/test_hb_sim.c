/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_hb_sim.c - many machines, bad disks, bad luck: the heartbeat's core under the oracles of
 * tests/sim/hb_world.h, from seeds. After the bad time all is healed, and then all must work.
 *
 * LINK: sim diskhb base
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "tests/sim/hb_world.h"

enum {
	CHAOS_MS = 60000,
	STEP_MS = 150,
	HEAL_MS = 25000,
	SEEDS = 120,
	INSTALL_SEEDS = 30,
	RACES = 2000,
	DRIFT_PPM = 2000
};

static struct world world;

/* ---- disks ---- */

enum path_mood { PATH_GOOD, PATH_FLAKY, PATH_SLOW, PATH_WRITES_FAIL, PATH_DEAD };

/* How a seed likes its disks; per mille of the requests. */
static struct {
	unsigned errors, slow, stuck, lost, torn, misdirected, stale;
	int bad_paths;
	int healed;
} weather;

static enum path_mood moods[MACHINES_MAX][DISKS_MAX];

static int64_t latency_ns(enum path_mood mood)
{
	int64_t ms = chance(weather.stuck)			 ? between(500, 9000)
		     : mood == PATH_SLOW || chance(weather.slow) ? between(50, 700)
								 : between(1, 25);

	return ms * MONO_NS_PER_MS + between(0, MONO_NS_PER_MS);
}

static struct mock_fate fate_by_weather(struct world *w, struct machine *machine, unsigned disk,
					int is_write)
{
	enum path_mood mood = moods[machine - w->machines][disk];
	const struct mock_disk *medium = &w->media[disk];
	int64_t sectors = (int64_t)(medium->size / medium->sector_bytes);
	struct mock_fate fate = { .fault = MOCK_NO_FAULT };

	fate.lands_ns = fate.ends_ns = weather.healed ? between(1, 20) * MONO_NS_PER_MS
						      : latency_ns(mood);
	if (weather.healed)
		return fate;
	if (mood == PATH_DEAD || (mood == PATH_FLAKY && chance(400)) || chance(weather.errors) ||
	    (mood == PATH_WRITES_FAIL && is_write)) {
		/* An error may come after nothing, a part, or all of it. */
		fate.rc = RC_UNREACHABLE;
		fate.fault.torn_sectors = chance(500) ? (int)between(-8, 8) : MOCK_WHOLE;
	}
	/* Written, says the disk. */
	if (is_write && chance(weather.lost))
		fate.fault.torn_sectors = 0;
	if (is_write && chance(weather.torn))
		fate.fault.torn_sectors = (int)between(-7, 7);
	if (chance(weather.misdirected))
		fate.fault.misdirected_bytes = between(-sectors, sectors) *
					       (int64_t)medium->sector_bytes;
	/* Before it has written, no one can know its read to be stale; see hb_core.h. */
	if (!is_write && machine->core.stage >= HB_STAGE_JOIN && chance(weather.stale))
		fate.fault.stale_ms = between(50, 2500);
	return fate;
}

static void weather_choose(void)
{
	memset(&weather, 0, sizeof weather);
	if (chance(700))
		weather.errors = (unsigned)between(0, 60);
	if (chance(600))
		weather.slow = (unsigned)between(0, 150);
	if (chance(500))
		weather.stuck = (unsigned)between(0, 30);
	if (chance(300))
		weather.torn = (unsigned)between(0, 60);
	if (chance(300))
		weather.lost = (unsigned)between(0, 60);
	if (chance(250))
		weather.misdirected = (unsigned)between(0, 30);
	if (chance(300))
		weather.stale = (unsigned)between(0, 100);
	weather.bad_paths = chance(600);
}

/* ---- what happens to machines ---- */

static void send_something(struct machine *machine)
{
	static uint64_t request;
	static const enum slot_pill_kind kinds[] = { SLOT_PILL_TEST,	SLOT_PILL_TEST,
						     SLOT_PILL_MESSAGE, SLOT_PILL_RESET,
						     SLOT_PILL_CRASH,	SLOT_PILL_OFF };
	struct hb_event event = { .kind = HB_EVENT_SEND,
				  .request = request + 1,
				  .to = (uint16_t)between(1, world.nodes_max),
				  .pill = kinds[between(0, 5)],
				  .text = "a word",
				  .text_bytes = 6 };

	request++;
	machine_event(&world, machine, &event);
}

static void something_happens(void)
{
	struct machine *machine = &world.machines[between(0, (int64_t)world.machines_count - 1)];
	size_t index = (size_t)(machine - world.machines);
	struct hb_event leave = { .kind = HB_EVENT_LEAVE };

	if (machine->state == MACHINE_OFF) {
		if (chance(200))
			machine_start(&world, machine);
		return;
	}
	if (machine->state == MACHINE_KILLED) {
		if (chance(300))
			machine_restart(&world, machine);
		return;
	}
	/* A process whose core has ended is begun anew, as lockd would. */
	if (machine->core.stage == HB_STAGE_ENDED && chance(200)) {
		if (chance(500))
			machine_reset(&world, machine);
		else
			machine_kill(&world, machine);
		return;
	}
	if (chance(60))
		machine_pause(&world, machine, between(50, chance(300) ? 9000 : 1500));
	else if (chance(20))
		machine_freeze(&world, machine, between(50, 9000));
	else if (chance(25))
		machine_kill(&world, machine);
	else if (chance(25))
		machine_reset(&world, machine);
	else if (chance(15))
		machine_event(&world, machine, &leave);
	else if (chance(60))
		send_something(machine);
	else if (weather.bad_paths && chance(100))
		moods[index][between(0, world.disks - 1)] = chance(500)
								    ? PATH_GOOD
								    : (enum path_mood)between(1, 4);
}

/* Slot and claim of each node, as they once were. */
static uint8_t backups[NODES_MAX][DISKS_MAX][SLOT_BYTES + RECORD_BYTES];

static void backup_copy(uint16_t node, int is_put_back)
{
	for (unsigned d = 0; d < world.disks; d++) {
		uint8_t *saved = backups[node - 1][d];
		uint8_t *slot = world.media[d].bytes + disk_layout_slot_at(node);
		uint8_t *claim = world.media[d].bytes +
				 disk_layout_claim_at(&world.areas[d].layout, node);

		memcpy(is_put_back ? slot : saved, is_put_back ? saved : slot, SLOT_BYTES);
		saved += SLOT_BYTES;
		memcpy(is_put_back ? claim : saved, is_put_back ? saved : claim, RECORD_BYTES);
	}
}

/* A node is installed anew or restored: it loses its state, and its slot is erased or put back. */
static void something_is_installed(void)
{
	const uint16_t node = (uint16_t)between(1, world.nodes_max);

	if (chance(5))
		backup_copy(node, 0);
	if (!chance(15))
		return;
	for (size_t i = 0; i < world.machines_count; i++)
		if (world.machines[i].node == node)
			machine_install(&world, &world.machines[i]);
	backup_copy(node, 1);
}

static void world_choose(uint64_t seed)
{
	struct hb_config config = { .interval_ms = 250,
				    .io_timeout_ms = 500,
				    .member_timeout_ms = 1500,
				    .lease_ms = 3000,
				    .watchdog_ms = 2000,
				    .grain_ms = 1000,
				    .drain_ms = 500,
				    .drift_ppm = DRIFT_PPM,
				    .claim_window_ms = 200,
				    .accepts = UINT32_MAX };
	unsigned disks, nodes;

	disks = (unsigned)between(1, 3);
	nodes = (unsigned)between(2, 5);
	if (chance(300))
		config.interval_ms = 100;
	if (chance(300))
		config.watchdog_ms = 300;
	if (chance(200))
		config.lease_ms = 2000;
	if (chance(300)) {
		config.grain_ms = 0;
		config.drain_ms = 0;
	}
	hb_world_init(&world, disks, nodes, chance(300) ? 4096 : 512, &config);
	world.fate = fate_by_weather;
	weather_choose();
	world.misdirects = weather.misdirected > 0;
	memset(moods, 0, sizeof moods);
	for (uint16_t node = 1; node <= world.config.nodes_max; node++)
		for (int twins = chance(250) ? (int)between(2, 3) : 1; twins > 0; twins--) {
			struct machine *machine = machine_add(&world, node);

			machine->hardware.ppm = (int32_t)between(-DRIFT_PPM / 2 + 1,
								 DRIFT_PPM / 2 - 1);
			machine->hardware.zero_ns += between(0, 1000000) * MONO_NS_PER_MS;
			/* Some lose their lease and live on. */
			if ((seed + node) % 4 == 0)
				machine->config.flags = SLOT_FLAG_SURVIVES;
			if (chance(800))
				machine_start(&world, machine);
		}
}

/* Everything is good again; of each node one machine is left. */
static void world_heal(void)
{
	weather.healed = 1;
	for (size_t i = 0; i < world.machines_count; i++)
		machine_reset(&world, &world.machines[i]);
	hb_world_run(&world, CHAOS_MS + 10000);
	for (size_t i = 0; i < world.machines_count; i++)
		if (i == 0 || world.machines[i - 1].node != world.machines[i].node)
			machine_start(&world, &world.machines[i]);
	hb_world_run(&world, CHAOS_MS + 10000 + HEAL_MS);
}

static void healed_check(void)
{
	for (size_t i = 0; i < world.machines_count; i++) {
		const struct machine *machine = &world.machines[i];

		if (machine->state != MACHINE_RUNNING)
			continue;
		if (machine->core.stage != HB_STAGE_ACTIVE)
			sim_violated(&world.sim, "node %u is not active, but in stage %d",
				     machine->node, (int)machine->core.stage);
		for (uint16_t node = 1; node <= world.config.nodes_max; node++)
			if (node != machine->node &&
			    hb_core_peer(&machine->core, node)->state != HB_PEER_ALIVE)
				sim_violated(&world.sim, "node %u holds node %u for %s",
					     machine->node, node,
					     hb_peer_state_word(
						     hb_core_peer(&machine->core, node)->state));
	}
}

/* ---- what all seeds together must have shown, or they test nothing ---- */

static struct {
	unsigned active, dead, left, refused, taken, lost, delivered, accepted, expired, gone,
		stale, undead, watching, void_claims, bad_records;
} shown;

static void note_count(struct world *, struct machine *, const struct hb_note *note)
{
	shown.active += note->kind == HB_NOTE_ACTIVE;
	shown.dead += note->kind == HB_NOTE_PEER && note->state == HB_PEER_DEAD;
	shown.left += note->kind == HB_NOTE_LEFT;
	shown.refused += note->kind == HB_NOTE_REFUSED;
	shown.taken += note->kind == HB_NOTE_SLOT_TAKEN;
	shown.lost += note->kind == HB_NOTE_LEASE_LOST;
	shown.stale += note->kind == HB_NOTE_DISK_STALE;
	shown.undead += note->kind == HB_NOTE_PEER_UNDEAD;
	shown.watching += note->kind == HB_NOTE_WATCHING;
	shown.void_claims += note->kind == HB_NOTE_CLAIM_VOID;
	shown.bad_records += note->kind == HB_NOTE_RECORD_BAD;
	if (note->kind != HB_NOTE_MAIL)
		return;
	shown.delivered += note->mail == HB_MAIL_DELIVERED;
	shown.accepted += note->mail == HB_MAIL_ACCEPTED;
	shown.expired += note->mail == HB_MAIL_EXPIRED;
	shown.gone += note->mail == HB_MAIL_GONE;
}

static void chaos_play(uint64_t seed, int has_installs)
{
	world_choose(seed);
	world.noted = note_count;
	for (int64_t ms = STEP_MS; ms <= CHAOS_MS && !world.sim.violation[0]; ms += STEP_MS) {
		hb_world_run(&world, ms);
		something_happens();
		if (has_installs)
			something_is_installed();
	}
	if (!world.sim.violation[0])
		world_heal();
	if (!world.sim.violation[0])
		healed_check();
	hb_world_free(&world);
}

static void seed_play(uint64_t seed)
{
	chaos_play(seed, 0);
}

static void installs_play(uint64_t seed)
{
	memset(backups, 0, sizeof backups);
	chaos_play(seed, 1);
}

static void no_installation_begins_too_low(void **)
{
	sim_play(&world.sim, INSTALL_SEEDS, installs_play);
}

static void no_seed_violates_anything(void **)
{
	sim_play(&world.sim, SEEDS, seed_play);
}

/* ---- races for one slot ---- */

/* Fast, slow for a claim, too slow for one; so that every order of events comes up. */
static struct mock_fate fate_by_race(struct world *, struct machine *, unsigned, int is_write)
{
	struct mock_fate fate = { .fault = MOCK_NO_FAULT };
	int64_t ms = chance(600)   ? between(1, 20)
		     : chance(600) ? between(50, 199)
				   : between(200, 480);

	fate.lands_ns = fate.ends_ns = ms * MONO_NS_PER_MS + between(0, MONO_NS_PER_MS);
	if (is_write && chance(30))
		fate.rc = RC_UNREACHABLE;
	return fate;
}

static void race_run(uint64_t)
{
	struct hb_config config = { .interval_ms = 100,
				    .io_timeout_ms = 500,
				    .member_timeout_ms = 1500,
				    .lease_ms = 2000,
				    .watchdog_ms = 2000,
				    .drift_ppm = DRIFT_PPM,
				    .claim_window_ms = 200 };
	int64_t ms = 0;

	hb_world_init(&world, (unsigned)between(1, 3), 2, 512, &config);
	world.fate = fate_by_race;
	world.noted = note_count;
	for (int64_t twins = between(2, 3); twins > 0; twins--) {
		machine_start(&world, machine_add(&world, 1));
		ms += between(0, 700);
		hb_world_run(&world, ms);
		if (chance(100))
			machine_pause(&world, &world.machines[0], between(100, 1500));
	}
	hb_world_run(&world, ms + 2500);
	hb_world_free(&world);
}

/* Two or three machines want one slot at nearly the same time. */
static void no_race_has_two_winners(void **)
{
	unsigned won = shown.active;

	sim_play(&world.sim, RACES, race_run);
	/* Or they would prove nothing. */
	assert_true(sim_runs(RACES) < RACES || shown.active - won > RACES / 2);
}

static void the_seeds_met_everything(void **)
{
	print_message(
		"active %u, dead %u, left %u, refused %u, taken %u, lost %u, delivered %u, "
		"accepted %u, expired %u, gone %u, stale %u, undead %u, watching %u, void %u, "
		"bad %u\n",
		shown.active, shown.dead, shown.left, shown.refused, shown.taken, shown.lost,
		shown.delivered, shown.accepted, shown.expired, shown.gone, shown.stale,
		shown.undead, shown.watching, shown.void_claims, shown.bad_records);
	if (sim_runs(SEEDS) < SEEDS)
		skip();
	assert_true(shown.active > 100 && shown.dead > 10 && shown.left > 5 && shown.refused > 5);
	assert_true(shown.lost > 10 && shown.delivered > 20 && shown.accepted > 20);
	assert_true(shown.expired > 1 && shown.gone > 1 && shown.stale > 5);
	assert_true(shown.watching > 20 && shown.void_claims > 5 && shown.bad_records > 5);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_race_has_two_winners),
		cmocka_unit_test(no_seed_violates_anything),
		cmocka_unit_test(the_seeds_met_everything),
		cmocka_unit_test(no_installation_begins_too_low),
	};

	return cmocka_run_group_tests_name("hb_sim", tests, NULL, NULL);
}
