/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_hb_core.c - golden traces of the heartbeat's core: plays every scenario of hb_core.traces and
 * compares the narrative; counts requests; refuses configurations. Run from the root of the
 * repository.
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

#include "diskhb/hb_core_parts.h"
#include "tests/sim/golden.h"
#include "tests/sim/hb_world.h"

enum { WORDS_MAX = 8, LATENCY_MS = 5 };

static const struct hb_config plain = {
	.interval_ms = 250,
	.io_timeout_ms = 500,
	.member_timeout_ms = 1500,
	.lease_ms = 3000,
	.watchdog_ms = 2000,
	.grain_ms = 1000,
	.drain_ms = 500,
	.drift_ppm = 1000,
	.claim_window_ms = 200,
	.accepts = UINT32_MAX,
};

/* ---- what the disks do, by machine and disk ---- */

struct mood {
	int read_rc, write_rc;
	int64_t latency_ms;
	struct mock_fault read_fault, write_fault;
};

static struct mood moods[MACHINES_MAX][DISKS_MAX];

static struct mock_fate fate_by_mood(struct world *world, struct machine *machine, unsigned disk,
				     int is_write)
{
	const struct mood *mood = &moods[machine - world->machines][disk];

	return (struct mock_fate){ .lands_ns = mood->latency_ms * MONO_NS_PER_MS,
				   .ends_ns = mood->latency_ms * MONO_NS_PER_MS,
				   .rc = is_write ? mood->write_rc : mood->read_rc,
				   .fault = is_write ? mood->write_fault : mood->read_fault };
}

static void mood_reset(struct mood *mood)
{
	*mood = (struct mood){ .latency_ms = LATENCY_MS,
			       .read_fault = MOCK_NO_FAULT,
			       .write_fault = MOCK_NO_FAULT };
}

/* ---- the language of the scenarios ---- */

static struct world world;
static int world_made;
static struct hb_config config;
static unsigned disks, nodes;
static uint32_t sector_bytes;

/* A word that must be there. */
static const char *word(const char *given)
{
	if (!given || !given[0]) {
		fprintf(stderr, "a word is missing\n");
		exit(1);
	}
	return given;
}

/* Of a word; 0 for none. */
static int number(const char *given)
{
	return given ? (int)strtol(given, NULL, 10) : 0;
}

static void world_make(void)
{
	if (world_made)
		return;
	hb_world_init(&world, disks, nodes, sector_bytes, &config);
	world.fate = fate_by_mood;
	world_made = 1;
}

/* "n2", or "n2b" for the second machine that is configured so. */
static struct machine *machine_named(const char *name)
{
	uint16_t node = (uint16_t)number(word(name) + 1);
	unsigned rank = strchr(word(name), 'b') ? 1 : 0;
	struct machine *machine = NULL;

	world_make();
	for (size_t i = 0; i < world.machines_count; i++)
		if (world.machines[i].node == node && rank-- == 0)
			return &world.machines[i];
	machine = machine_add(&world, node);
	for (unsigned d = 0; d < DISKS_MAX; d++)
		mood_reset(&moods[machine - world.machines][d]);
	return machine;
}

static void disk_mood(struct mood *mood, char **words)
{
	const char *what = word(words[0]);
	int value = number(words[1]);

	if (strcmp(what, "good") == 0)
		mood_reset(mood);
	else if (strcmp(what, "fails") == 0)
		mood->read_rc = mood->write_rc = RC_UNREACHABLE;
	else if (strcmp(what, "fails-reads") == 0)
		mood->read_rc = RC_UNREACHABLE;
	else if (strcmp(what, "fails-writes") == 0) {
		mood->write_rc = RC_UNREACHABLE;
		mood->write_fault.torn_sectors = 0;
	} else if (strcmp(what, "errs-after-writing") == 0)
		mood->write_rc = RC_UNREACHABLE;
	else if (strcmp(what, "slow") == 0)
		mood->latency_ms = value;
	else if (strcmp(what, "loses-writes") == 0)
		mood->write_fault.torn_sectors = 0;
	else if (strcmp(what, "tears-writes") == 0)
		mood->write_fault.torn_sectors = value;
	else if (strcmp(what, "misdirects-writes") == 0)
		mood->write_fault.misdirected_bytes = value;
	else if (strcmp(what, "misdirects-reads") == 0)
		mood->read_fault.misdirected_bytes = value;
	else if (strcmp(what, "stale") == 0)
		mood->read_fault.stale_ms = value;
	else {
		fprintf(stderr, "what is \"%s\"?\n", what);
		exit(1);
	}
}

/* disk D MACHINE|* WHAT [NUMBER] */
static void disk_does(char **words)
{
	unsigned d = (unsigned)number(words[0]) - 1;

	if (word(words[1])[0] != '*')
		machine_named(words[1]);
	for (size_t i = 0; i < world.machines_count; i++)
		if (word(words[1])[0] == '*' || machine_named(words[1]) == &world.machines[i])
			disk_mood(&moods[i][d], words + 2);
}

static void mail_send(char **words)
{
	static const char *const kinds[] = { "none", "test", "message", "crash", "reset", "off" };
	static uint64_t request;
	struct hb_event event = { .kind = HB_EVENT_SEND,
				  .request = request + 1,
				  .to = (uint16_t)number(words[1] + 1) };

	for (int i = 0; i < SLOT_PILL_KINDS; i++)
		if (strcmp(word(words[2]), kinds[i]) == 0)
			event.pill = (enum slot_pill_kind)i;
	event.text = words[3];
	event.text_bytes = words[3] ? strlen(words[3]) : 0;
	request++;
	machine_event(&world, machine_named(words[0]), &event);
}

/* As lockd does: withdraw MACHINE TO */
static void mail_withdraw(char **words)
{
	struct machine *machine = machine_named(words[0]);
	struct hb_event event = { .kind = HB_EVENT_WITHDRAW, .to = (uint16_t)number(words[1] + 1) };

	event.request = machine->core.letters[event.to - 1].request;
	machine_event(&world, machine, &event);
}

/* A heartbeat that no core has written: forge DISK MACHINE SEQUENCE NONCE [INCARNATION] */
static void forge(char **words)
{
	unsigned d = (unsigned)number(words[0]) - 1;
	struct machine *machine = machine_named(words[1]);
	struct hb_slot slot = machine->core.slot;

	slot.beat.state = SLOT_ACTIVE;
	slot.beat.head.sequence = (uint64_t)number(words[2]);
	slot.beat.head.nonce = (uint32_t)number(words[3]);
	if (slot.beat.head.nonce != machine->config.nonce)
		slot.beat.machine[0] ^= 0xff; /* of another machine */
	if (words[4])
		slot.beat.head.incarnation = (uint32_t)number(words[4]);
	hb_slot_out(&world.areas[d], &slot, machine->words.records, 0,
		    world.media[d].bytes + disk_layout_slot_at(machine->node));
}

/* Slot and claim of the first disk: save MACHINE [COPY], replay MACHINE [COPY] */
static void slot_copy(char **words, int is_replay)
{
	static uint8_t copies[3][SLOT_BYTES + RECORD_BYTES];
	uint8_t *saved = copies[number(words[1])];
	uint16_t node = machine_named(words[0])->node;
	uint8_t *slot = world.media[0].bytes + disk_layout_slot_at(node);
	uint8_t *claim = world.media[0].bytes + disk_layout_claim_at(&world.areas[0].layout, node);

	memcpy(is_replay ? slot : saved, is_replay ? saved : slot, SLOT_BYTES);
	saved += SLOT_BYTES;
	memcpy(is_replay ? claim : saved, is_replay ? saved : claim, RECORD_BYTES);
}

/* As with a run directory that is full: forget MACHINE */
static void forget(const char *name)
{
	struct machine *machine = machine_named(name);

	machine->former = (struct hb_former){ 0 };
	machine->handover = (struct hb_handover){ 0 };
	machine->remembered_since = sim_clock(&machine->hardware, world.sim.now_ns);
}

/* What happens at a moment. */
static void happens(char **words)
{
	const char *what = word(words[0]);
	struct hb_event leave = { .kind = HB_EVENT_LEAVE };
	struct machine *machine = words[1] && words[1][0] == 'n' ? machine_named(words[1]) : NULL;

	world_make();
	if (strcmp(what, "start") == 0)
		machine_start(&world, machine);
	else if (strcmp(what, "restart") == 0)
		machine_restart(&world, machine);
	else if (strcmp(what, "kill") == 0)
		machine_kill(&world, machine);
	else if (strcmp(what, "forget") == 0)
		forget(words[1]);
	else if (strcmp(what, "reset") == 0)
		machine_reset(&world, machine);
	else if (strcmp(what, "install") == 0)
		machine_install(&world, machine);
	else if (strcmp(what, "pause") == 0)
		machine_pause(&world, machine, number(words[2]));
	else if (strcmp(what, "freeze") == 0)
		machine_freeze(&world, machine, number(words[2]));
	else if (strcmp(what, "copy") == 0)
		machine_copy(&world, machine, machine_named(words[2]));
	else if (strcmp(what, "leave") == 0)
		machine_event(&world, machine, &leave);
	else if (strcmp(what, "hurry") == 0)
		machine_event(&world, machine, &(struct hb_event){ .kind = HB_EVENT_HURRY });
	else if (strcmp(what, "takeover") == 0)
		machine_event(&world, machine, &(struct hb_event){ .kind = HB_EVENT_TAKEOVER });
	else if (strcmp(what, "admitted") == 0)
		machine_event(&world, machine, &(struct hb_event){ .kind = HB_EVENT_ADMITTED });
	else if (strcmp(what, "send") == 0)
		mail_send(words + 1);
	else if (strcmp(what, "withdraw") == 0)
		mail_withdraw(words + 1);
	else if (strcmp(what, "disk") == 0)
		disk_does(words + 1);
	else if (strcmp(what, "damage") == 0) /* damage DISK BYTE */
		world.media[number(words[1]) - 1].bytes[number(words[2])] ^= 0x40;
	else if (strcmp(what, "forge") == 0)
		forge(words + 1);
	else if (strcmp(what, "save") == 0 || strcmp(what, "replay") == 0)
		slot_copy(words + 1, what[0] == 'r');
	else if (strcmp(what, "io") == 0)
		world.io_in_trace = 1;
	else if (strcmp(what, "end") != 0) {
		fprintf(stderr, "what is \"%s\"?\n", what);
		exit(1);
	}
}

static void setting(char **words)
{
	const char *what = word(words[0]);
	int value = number(words[1]);

	if (strcmp(what, "disks") == 0)
		disks = (unsigned)value;
	else if (strcmp(what, "nodes") == 0)
		nodes = (unsigned)value;
	else if (strcmp(what, "sector") == 0)
		sector_bytes = (uint32_t)value;
	else if (strcmp(what, "watchdog") == 0)
		config.watchdog_ms = (uint32_t)value;
	else if (strcmp(what, "accepts") == 0)
		config.accepts = (uint32_t)value;
	else if (strcmp(what, "survives") == 0)
		config.flags = value ? SLOT_FLAG_SURVIVES : 0;
	else if (strcmp(what, "keyed") == 0)
		config.is_keyed = value;
	else if (strcmp(what, "io-timeout") == 0)
		config.io_timeout_ms = (uint32_t)value;
	else {
		fprintf(stderr, "what is \"%s\"?\n", what);
		exit(1);
	}
}

static const char *scenario_play(const char *text)
{
	char *copy = strdup(text), *lines = copy, *line;

	if (world_made)
		hb_world_free(&world);
	world_made = 0;
	config = plain;
	disks = 1;
	nodes = 4;
	sector_bytes = 512;
	while ((line = strsep(&lines, "\n"))) {
		char *words[WORDS_MAX + 1] = { 0 };
		size_t count = 0;
		char *next;

		if (line[0] == '#' || line[0] == '\0')
			continue;
		while (count < WORDS_MAX && (next = strsep(&line, " ")))
			words[count++] = next;
		if (strcmp(word(words[0]), "at") == 0) {
			world_make();
			hb_world_run(&world, number(words[1]));
			happens(words + 2);
		} else {
			setting(words);
		}
	}
	free(copy);
	return world.sim.trace;
}

static void scenario_plays(void **state)
{
	const struct scenario *scenario = *state;

	golden_check(scenario, scenario_play(scenario->text));
}

/* ---- counts ---- */

/* One read and one write per disk and interval, for any number of nodes. */
static void requests_do_not_grow_with_the_nodes(void **)
{
	static const uint16_t counts[] = { 2, 3, 4, 8, 16, 33, NODES_MAX };

	for (size_t c = 0; c < sizeof counts / sizeof counts[0]; c++)
		for (unsigned n = 1; n <= DISKS_MAX; n++) {
			enum { FROM_MS = 2500, INTERVALS = 4 };
			uint16_t count = counts[c];
			uint64_t reads, writes;

			if (world_made)
				hb_world_free(&world);
			hb_world_init(&world, n, count, 512, &plain);
			world.fate = fate_by_mood;
			world_made = 1;
			for (uint16_t node = 1; node <= count; node++) {
				struct machine *machine = machine_add(&world, node);

				for (unsigned d = 0; d < DISKS_MAX; d++)
					mood_reset(&moods[machine - world.machines][d]);
				machine_start(&world, machine);
			}
			hb_world_run(&world, FROM_MS + 100);
			reads = world.machines[0].reads;
			writes = world.machines[0].writes;
			hb_world_run(&world, FROM_MS + 100 + INTERVALS * plain.interval_ms);
			assert_string_equal(world.sim.violation, "");
			assert_int_equal(world.machines[0].core.stage, HB_STAGE_ACTIVE);
			for (uint16_t node = 2; node <= count; node++)
				assert_int_equal(hb_core_peer(&world.machines[0].core, node)->state,
						 HB_PEER_ALIVE);
			assert_int_equal(world.machines[0].reads - reads, INTERVALS * n);
			assert_int_equal(world.machines[0].writes - writes, INTERVALS * n);
		}
}

static void requests_are_urgent_on_a_slow_disk_alone(void **)
{
	uint64_t urgents;

	scenario_play("at 0 start n1\nat 2000 start n2\n");
	urgents = world.machines[0].urgents;
	hb_world_run(&world, 4000);
	assert_int_equal(world.machines[0].urgents, urgents);
	moods[0][0].latency_ms = 300;
	hb_world_run(&world, 6000);
	assert_true(world.machines[0].urgents > urgents);
}

/* ---- slots that were set back ---- */

/* Copy 0 of n1's slot is empty, copy 1 is its goodbye. It is killed as incarnation 2, and then this happens. */
static const struct hb_core *restarted_after(const char *text)
{
	char all[512];

	snprintf(all, sizeof all,
		 "at 0 save n1 0\nat 0 start n1\nat 500 leave n1\nat 1400 save n1 1\n"
		 "at 1400 kill n1\nat 1401 restart n1\nat 2400 kill n1\n%s",
		 text);
	scenario_play(all);
	return &world.machines[0].core;
}

static void line_outlasts_a_slot_that_was_set_back(void **)
{
	static const char *const texts[] = {
		"at 2400 replay n1 0\nat 2401 restart n1\nat 3000 end",
		"at 2400 replay n1 1\nat 2401 restart n1\nat 3000 end",
		/* The process between is killed after its first heartbeat. */
		("at 2401 restart n1\nat 2624 kill n1\nat 2700 replay n1 1\nat 2701 restart n1\n"
		 "at 3300 end"),
	};
	const struct hb_core *core;

	for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
		core = restarted_after(texts[i]);
		assert_int_equal(core->stage, HB_STAGE_ACTIVE);
		assert_int_equal(core->slot.beat.first, core->config.former.first);
	}
	/* After the lease another machine may have had the slot. */
	core = restarted_after("at 2400 replay n1 1\nat 6000 restart n1\nat 6600 end");
	assert_int_equal(core->slot.beat.first, 3);
}

static void broken_line_waits_for_the_former_lease(void **)
{
	const struct hb_core *core = restarted_after("");
	struct hb_slot slot = core->slot;

	slot.beat.state = SLOT_LEFT;
	slot.beat.head.incarnation = 7;
	hb_slot_out(&world.areas[0], &slot, world.machines[0].words.records, 0,
		    world.media[0].bytes + disk_layout_slot_at(1));
	machine_restart(&world, &world.machines[0]);
	hb_world_run(&world, 4500);
	assert_int_equal(core->stage, HB_STAGE_WATCH);
	hb_world_run(&world, 6000);
	assert_int_equal(core->stage, HB_STAGE_ACTIVE);
	assert_int_equal(core->slot.beat.first, 8);
}

/* n2 has seen incarnation 2 of n1. Copy 0 of n1's slot is empty, copy 1 is of incarnation 1. Then this happens. */
static const struct hb_core *known_until(const char *text)
{
	char all[512];

	snprintf(all, sizeof all,
		 "at 0 save n1 0\nat 0 start n1\nat 0 start n2\nat 900 save n1 1\nat 900 kill n1\n"
		 "at 901 restart n1\n%s",
		 text);
	scenario_play(all);
	assert_string_equal(world.sim.violation, "");
	return &world.machines[0].core;
}

/* n1 has written on while n2 stood still. Zeros, or an old heartbeat, hide that. */
static void slot_that_is_set_back_begins_the_silence_anew(void **)
{
	const struct hb_peer *peer = &world.machines[1].core.peers[0];
	char text[128];

	for (int copy = 0; copy < 2; copy++) {
		snprintf(text, sizeof text,
			 "at 2000 pause n2 800\nat 2700 kill n1\nat 2750 replay n1 %d\nat 4000 end",
			 copy);
		known_until(text);
		assert_in_range(mono_diff_ms(peer->changed_at, world.machines[1].core.now), 700,
				1250);
	}
}

/* n2 would take the terms of a lower incarnation for over. */
static void new_installation_begins_above_what_peers_know(void **)
{
	const struct hb_core *core = known_until(
		"at 1500 leave n1\nat 2400 install n1\nat 2400 replay n1 0\nat 2400 start n1\n"
		"at 8000 end");

	assert_int_equal(core->stage, HB_STAGE_ACTIVE);
	assert_int_equal(hb_core_incarnation(core), 3);
	assert_int_equal(core->slot.beat.first, 3);
	assert_int_equal(hb_core_peer(&world.machines[1].core, 1)->state, HB_PEER_ALIVE);
}

static void new_installation_is_no_duplicate(void **)
{
	const struct hb_core *core = known_until(
		"at 2000 install n1\nat 9000 replay n1 1\nat 9000 start n1\nat 16000 end");

	assert_false(hb_core_peer(&world.machines[1].core, 1)->duplicate);
	assert_int_equal(world.machines[0].state, MACHINE_RUNNING);
	assert_int_equal(core->stage, HB_STAGE_ACTIVE);
}

/* The lease of the old incarnation may still run. */
static void erased_owner_is_waited_for(void **)
{
	const struct hb_core *core = known_until(
		"at 2000 pause n1 9000\nat 2100 replay n1 0\nat 2100 start n1b\nat 5000 end");

	assert_int_equal(core->stage, HB_STAGE_ACTIVE);
	assert_int_equal(world.machines[2].core.stage, HB_STAGE_WATCH);
}

/* n2's slot is erased too, and n2 is slow to write it again. */
static void node_that_began_too_low_gives_way(void **)
{
	static const struct {
		int pause_ms;
		enum hb_stage stage;
	} cases[] = { { 200, HB_STAGE_WATCH }, { 1500, HB_STAGE_ENDED } };

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		char text[256];

		snprintf(text, sizeof text,
			 "at 2000 install n1\nat 2100 pause n2 %d\nat 2100 replay n1 0\n"
			 "at 2100 replay n2 0\nat 2200 start n1",
			 cases[i].pause_ms);
		known_until(text);
		world.machines[0].excused_until_ns = SIM_NEVER;
		hb_world_run(&world, 4500);
		assert_int_equal(world.machines[0].core.stage, cases[i].stage);
	}
}

/* Incarnation 1 is put back with its memory. What incarnation 2 has held is not its own. */
static void restored_process_ends_and_is_not_followed(void **)
{
	const struct hb_core *core;

	scenario_play(
		"at 0 start n1\nat 0 start n2\nat 900 save n1\nat 900 copy n1 n1b\n"
		"at 900 freeze n1b 3000\nat 900 kill n1\nat 901 restart n1\nat 2000 reset n1\n"
		"at 3000 replay n1\nat 4500 end");
	core = &world.machines[2].core;
	assert_int_equal(core->stage, HB_STAGE_ENDED);
	machine_kill(&world, &world.machines[2]);
	machine_restart(&world, &world.machines[2]);
	hb_world_run(&world, 10000);
	assert_int_equal(core->stage, HB_STAGE_ACTIVE);
	assert_int_equal(core->slot.beat.first, 3);
}

/* The same with an empty slot, and a former lease that outlasts the wait for incarnation 2. */
static void hidden_process_is_not_followed_past_a_later_one(void **)
{
	struct hb_core *core = &world.machines[2].core;

	scenario_play(
		"at 0 save n1\nat 0 start n1\nat 0 start n2\nat 900 copy n1 n1b\n"
		"at 900 freeze n1b 3000\nat 900 kill n1\nat 901 restart n1\nat 2000 reset n1\n"
		"at 3000 kill n1b\nat 3000 replay n1\nat 4000 restart n1b");
	core->config.handover.lease_until = mono_add_ms(core->now, 6000);
	hb_world_run(&world, 9500);
	assert_int_equal(core->stage, HB_STAGE_WATCH);
	hb_world_run(&world, 12000);
	assert_int_equal(core->stage, HB_STAGE_ACTIVE);
	assert_int_equal(core->slot.beat.first, 3);
}

/* Heartbeat and claim are erased, and there is no peer. Terms of incarnation 1 must not pass for ours. */
static void rest_of_the_slot_tells_the_incarnation(void **)
{
	scenario_play("at 0 start n1\nat 900 install n1");
	memset(world.media[0].bytes + disk_layout_slot_at(1), 0, RECORD_BYTES);
	memset(world.media[0].bytes + disk_layout_claim_at(&world.areas[0].layout, 1), 0,
	       RECORD_BYTES);
	happens((char *[WORDS_MAX]){ "start", "n1" });
	hb_world_run(&world, 6000);
	assert_int_equal(hb_core_incarnation(&world.machines[0].core), 2);
}

/* A disk without our claim may not have been read since the peer began anew. */
static void only_disks_of_the_claim_keep_a_peer(void **)
{
	static struct hb_core core = { .config.disks = 3 };

	core.disks[0].mine = core.disks[1].mine = 1;
	core.disks[2].verdicts[1] = RECORD_OK;
	core.disks[2].nonces[1] = 7;
	for (int mine = 0; mine <= 1; mine++) {
		core.disks[2].mine = mine;
		core.peers[1] = (struct hb_peer){ .state = HB_PEER_SUSPECT, .last.head.nonce = 7 };
		hb_peers_forget(&core);
		assert_int_equal(core.peers[1].state, mine ? HB_PEER_SUSPECT : HB_PEER_NEVER);
	}
}

/* n2 sees incarnation 2 only while it cannot write, so n1 cannot know that. */
static void what_was_never_told_is_forgotten(void **)
{
	scenario_play("at 0 save n1\nat 0 start n1\nat 0 disk 1 n2 fails-writes\nat 0 start n2\n"
		      "at 900 kill n1\nat 901 restart n1\nat 2000 install n1\nat 2100 replay n1\n"
		      "at 2100 start n1\nat 4000 disk 1 n2 good\nat 7000 end");
	assert_int_equal(world.machines[0].core.stage, HB_STAGE_ACTIVE);
	assert_int_equal(world.machines[1].core.stage, HB_STAGE_ACTIVE);
	assert_int_equal(hb_core_peer(&world.machines[1].core, 1)->state, HB_PEER_ALIVE);
}

/* The same, but n2 holds incarnation 2 for dead, and n1 uses that very one again. */
static void what_was_never_told_brings_no_pill(void **)
{
	scenario_play("at 0 start n1\nat 0 disk 1 n2 fails-writes\nat 0 start n2\nat 900 save n1\n"
		      "at 900 kill n1\nat 901 restart n1\nat 2000 install n1\nat 9000 replay n1\n"
		      "at 9000 start n1\nat 15000 disk 1 n2 good\nat 18000 end");
	assert_int_equal(hb_core_incarnation(&world.machines[0].core), 2);
	assert_int_equal(world.machines[0].state, MACHINE_RUNNING);
	assert_int_equal(hb_core_peer(&world.machines[1].core, 1)->state, HB_PEER_ALIVE);
}

/* n1's slot shows this heartbeat for two rounds. */
static void beat_show(uint32_t incarnation, uint32_t nonce, uint64_t sequence)
{
	struct hb_slot slot = world.machines[0].core.slot;

	slot.beat.state = SLOT_ACTIVE;
	slot.beat.head.incarnation = slot.beat.first = incarnation;
	slot.beat.head.nonce = nonce;
	slot.beat.head.sequence = sequence;
	hb_slot_out(&world.areas[0], &slot, world.machines[0].words.records, 0,
		    world.media[0].bytes + disk_layout_slot_at(1));
	hb_world_run(&world, world.sim.now_ns / MONO_NS_PER_MS + 2 * (int64_t)plain.interval_ms);
}

static void duplicate_that_outlasts_a_goodbye_gets_a_pill(void **)
{
	scenario_play("at 0 start n1\nat 0 start n2\nat 900 kill n1\nat 901 restart n1\n"
		      "at 1500 pause n1 600\nat 1520 save n1\nat 1520 forge 1 n1 1 7\n"
		      "at 2000 replay n1\nat 2600 leave n1\nat 3500 end");
	assert_int_equal(hb_core_peer(&world.machines[1].core, 1)->state, HB_PEER_LEFT);
	beat_show(2, 7, 2);
	assert_true(world.machines[1].core.letters[0].in_use);
}

/* Only a key rules out that the stamp is forged. */
static void early_stamp_needs_a_key(void **)
{
	assert_non_null(
		strstr(scenario_play("at 0 save n1 0\nat 0 start n1\nat 223 save n1 1\n"
				     "at 223 kill n1\nat 300 replay n1 0\nat 301 forget n1\n"
				     "at 301 restart n1\nat 1400 replay n1 1\nat 2200 end"),
		       "it was copied"));
}

static void old_outbox_brings_no_pill_back(void **)
{
	scenario_play("keyed 1\nat 0 start n1\nat 0 start n2\nat 2000 pause n2 2000\n"
		      "at 2000 send n1 n2 reset\nat 2400 save n1\nat 2400 withdraw n1 n2\n"
		      "at 2800 kill n1\nat 2800 replay n1\nat 2801 restart n1\nat 4800 end");
	assert_int_equal(world.machines[0].core.stage, HB_STAGE_ACTIVE);
	assert_int_equal(world.machines[1].core.stage, HB_STAGE_ACTIVE);
}

/* Another machine has had the slot since, and has posted the pill. */
static void later_outbox_keeps_its_pill(void **)
{
	struct hb_slot slot;

	scenario_play("at 0 start n1\nat 900 kill n1");
	slot = world.machines[0].core.slot;
	slot.beat.state = SLOT_LEFT;
	slot.beat.head.incarnation = 7;
	slot.outbox.pills[1] = (struct slot_pill){ .incarnation = 1,
						   .id = 1,
						   .kind = SLOT_PILL_RESET };
	hb_slot_out(&world.areas[0], &slot, world.machines[0].words.records, 0,
		    world.media[0].bytes + disk_layout_slot_at(1));
	machine_restart(&world, &world.machines[0]);
	hb_world_run(&world, 6000);
	assert_int_equal(world.machines[0].core.slot.outbox.pills[1].kind, SLOT_PILL_RESET);
}

static void join_cuts_a_longer_former_lease(void **)
{
	static struct hb_core core = { .stage = HB_STAGE_JOIN, .config.lease_ms = 3000 };
	const struct hb_action action = { .kind = HB_ACTION_WRITE_SLOT, .slot = &core.slot };
	struct hb_handover handover = { .lease_until = mono_add_ms(core.now, 9000) };

	hb_handover_keep(&core, &action, &handover);
	assert_int_equal(mono_diff_ms(core.now, handover.lease_until), 3000);
}

/* ---- tokens ---- */

/* A completion counts once, and only the one that is waited for (S7). */
static void other_completions_are_passed_over(void **)
{
	static struct hb_core core;
	static struct hb_out out;
	static struct hb_view view = { .super_same = 1 };
	struct hb_config one = plain;
	struct hb_event event = { .kind = HB_EVENT_TICK };
	struct err err;
	uint64_t token;

	one.observer = 1;
	one.nodes_max = 2;
	one.disks = 1;
	assert_int_equal(hb_core_init(&core, &one, (mono_t){ 0 }, &err), 0);
	hb_core_step(&core, &event, &out);
	assert_int_equal(out.count, 1);
	assert_int_equal(out.actions[0].kind, HB_ACTION_READ);
	token = out.actions[0].token;
	view.slots[0].beat = (struct heartbeat_record){
		.head = { .verdict = RECORD_OK, .incarnation = 1, .nonce = 1, .sequence = 1 },
		.state = SLOT_ACTIVE,
		.lease_ms = 1,
		.io_timeout_ms = 1
	};
	event = (struct hb_event){ .kind = HB_EVENT_READ_DONE, .token = token + 1, .view = &view };
	hb_core_step(&core, &event, &out);
	assert_int_equal(out.count, 0);
	event.kind = HB_EVENT_WRITE_DONE;
	event.token = token;
	hb_core_step(&core, &event, &out);
	assert_int_equal(out.count, 0);
	event.kind = HB_EVENT_LATE;
	hb_core_step(&core, &event, &out);
	assert_int_equal(out.count, 0);
	assert_int_not_equal(core.disks[0].path, HB_PATH_IDLE);
	/* It times out; only its own late end frees the disk. */
	event = (struct hb_event){
		.kind = HB_EVENT_READ_DONE, .token = token, .rc = RC_TIMEOUT, .outstanding = 1
	};
	hb_core_step(&core, &event, &out);
	assert_int_equal(out.count, 1);
	assert_int_equal(out.actions[0].note.kind, HB_NOTE_DISK_FAILED);
	event = (struct hb_event){ .kind = HB_EVENT_LATE, .token = token + 1 };
	hb_core_step(&core, &event, &out);
	assert_int_not_equal(core.disks[0].path, HB_PATH_IDLE);
	event.token = token;
	event.view = &view;
	hb_core_step(&core, &event, &out);
	assert_int_equal(out.count, 1);
	assert_int_equal(out.actions[0].note.kind, HB_NOTE_DISK_FREED);
	assert_int_equal(core.disks[0].path, HB_PATH_IDLE);
	assert_int_equal(hb_core_peer(&core, 1)->state, HB_PEER_NEVER);
}

/* ---- configuration ---- */

static void bad_configurations_are_refused(void **state)
{
	static struct hb_core core;
	struct hb_config good = plain;
	struct err err;

	(void)state;
	good.node = 1;
	good.nodes_max = 4;
	good.disks = 1;
	good.nonce = 1;
	strcpy(good.name, "n1");
	assert_int_equal(hb_core_init(&core, &good, (mono_t){ 0 }, &err), 0);
#define REFUSED(change)                                                                            \
	do {                                                                                       \
		struct hb_config bad = good;                                                       \
		bad.change;                                                                        \
		assert_int_equal(hb_core_init(&core, &bad, (mono_t){ 0 }, &err), RC_CONFIG);       \
		assert_true(err.text[0] && err.next[0]);                                           \
	} while (0)
	REFUSED(disks = 0);
	REFUSED(disks = 4);
	REFUSED(node = 0);
	REFUSED(node = 5);
	REFUSED(nodes_max = 65);
	REFUSED(interval_ms = 0);
	REFUSED(io_timeout_ms = 0);
	REFUSED(io_timeout_ms = 86400001);
	REFUSED(member_timeout_ms = 250);
	REFUSED(lease_ms = 1999); /* 2 x 250 + 3 x 500 = 2000 */
	REFUSED(drift_ppm = 250001);
	REFUSED(claim_window_ms = 49);
	REFUSED(watchdog_ms = UINT32_MAX);
#undef REFUSED
	good.lease_ms = 2000;
	assert_int_equal(hb_core_init(&core, &good, (mono_t){ 0 }, &err), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(requests_do_not_grow_with_the_nodes),
		cmocka_unit_test(requests_are_urgent_on_a_slow_disk_alone),
		cmocka_unit_test(bad_configurations_are_refused),
		cmocka_unit_test(line_outlasts_a_slot_that_was_set_back),
		cmocka_unit_test(broken_line_waits_for_the_former_lease),
		cmocka_unit_test(new_installation_begins_above_what_peers_know),
		cmocka_unit_test(new_installation_is_no_duplicate),
		cmocka_unit_test(erased_owner_is_waited_for),
		cmocka_unit_test(slot_that_is_set_back_begins_the_silence_anew),
		cmocka_unit_test(node_that_began_too_low_gives_way),
		cmocka_unit_test(restored_process_ends_and_is_not_followed),
		cmocka_unit_test(hidden_process_is_not_followed_past_a_later_one),
		cmocka_unit_test(rest_of_the_slot_tells_the_incarnation),
		cmocka_unit_test(only_disks_of_the_claim_keep_a_peer),
		cmocka_unit_test(what_was_never_told_is_forgotten),
		cmocka_unit_test(what_was_never_told_brings_no_pill),
		cmocka_unit_test(duplicate_that_outlasts_a_goodbye_gets_a_pill),
		cmocka_unit_test(early_stamp_needs_a_key),
		cmocka_unit_test(old_outbox_brings_no_pill_back),
		cmocka_unit_test(later_outbox_keeps_its_pill),
		cmocka_unit_test(join_cuts_a_longer_former_lease),
		cmocka_unit_test(other_completions_are_passed_over),
	};
	int failed = golden_run("hb_core", "tests/diskhb/hb_core.traces", scenario_plays);

	failed |= cmocka_run_group_tests(tests, NULL, NULL);
	if (world_made)
		hb_world_free(&world);
	return failed;
}
