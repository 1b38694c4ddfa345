/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_lock_core.c - golden traces of the named locks' core: plays every scenario of lock_core.traces and
 * compares the narrative; names, slots, and terms as bytes. Run from the root of the repository.
 *
 * A statement is "at MS nN VERB...": boot, kill, restart, reset, replace, clone, stop, disk-gone, disk-good,
 * no-watchdog (before boot), watchdog-fails, pause MS, freeze MS, run NAME RUN_MS [WAIT_MS [deaf|stuck]], vanish NAME,
 * break NAME [TERM]; "at MS lose-answers" and "at MS keep-answers" for the claims; "at MS end".
 * Under clusterd: member (in place of the first boot), cut, heal, halt, close, open, exclude; "at MS policy-freeze".
 *
 * LINK: sim lockd base
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/rc.h"
#include "lockd/locks/lock_term_wire.h"
#include "tests/sim/golden.h"
#include "tests/sim/lock_world.h"

static struct lw_world world;

/* ---- the scenarios ---- */

static long number(const char *word, long otherwise)
{
	return word ? strtol(word, NULL, 10) : otherwise;
}

static int member_does(unsigned node, const char *verb)
{
	struct lw_node *it = &world.nodes[node - 1];

	if (strcmp(verb, "member") == 0) {
		it->is_clustered = 1;
		it->has_watchdog = 0;
		lw_boot(&world, node);
	} else if (strcmp(verb, "cut") == 0 || strcmp(verb, "heal") == 0) {
		it->is_cut = strcmp(verb, "cut") == 0;
	} else if (strcmp(verb, "close") == 0 || strcmp(verb, "open") == 0) {
		it->is_paused = strcmp(verb, "close") == 0;
	} else if (strcmp(verb, "halt") == 0) {
		it->is_halted = 1;
	} else if (strcmp(verb, "exclude") == 0) {
		lw_exclude(&world, node);
	} else {
		return 0;
	}
	return 1;
}

static int node_does(unsigned node, const char *verb, char **words)
{
	static const struct {
		const char *verb;
		void (*run)(struct lw_world *world, unsigned node);
	} plain[] = {
		{ "boot", lw_boot },	   { "kill", lw_kill },
		{ "restart", lw_restart }, { "reset", lw_reset },
		{ "replace", lw_replace }, { "clone", lw_clone },
		{ "stop", lw_stop },	   { "watchdog-fails", lw_watchdog_fails },
	};

	for (size_t i = 0; i < sizeof plain / sizeof plain[0]; i++)
		if (strcmp(verb, plain[i].verb) == 0) {
			plain[i].run(&world, node);
			return 1;
		}
	if (strcmp(verb, "disk-gone") == 0 || strcmp(verb, "disk-good") == 0)
		lw_disk(&world, node, strcmp(verb, "disk-good") == 0);
	else if (strcmp(verb, "data-gone") == 0 || strcmp(verb, "data-good") == 0)
		world.nodes[node - 1].data_is_gone = strcmp(verb, "data-gone") == 0;
	else if (strcmp(verb, "packages") == 0)
		world.nodes[node - 1].runs_packages = true;
	else if (strcmp(verb, "no-guard") == 0)
		world.nodes[node - 1].has_no_guard = 1;
	else if (strcmp(verb, "member-timeout") == 0)
		world.nodes[node - 1].core.config.member_timeout_ms = (uint32_t)number(words[0], 0);
	else if (strcmp(verb, "no-watchdog") == 0)
		world.nodes[node - 1].has_watchdog = 0;
	else if (strcmp(verb, "pause") == 0)
		lw_pause(&world, node, number(words[0], 0));
	else if (strcmp(verb, "freeze") == 0)
		lw_freeze(&world, node, number(words[0], 0));
	else if (strcmp(verb, "run") == 0)
		lw_ask(&world, node, words[0], number(words[2], -1), number(words[1], 100),
		       words[3] && strcmp(words[3], "deaf") == 0,
		       words[3] && strcmp(words[3], "stuck") == 0);
	else if (strcmp(verb, "vanish") == 0)
		lw_vanish(&world, node, words[0]);
	else if (strcmp(verb, "break") == 0)
		lw_break(&world, node, words[0], (uint64_t)number(words[1], 0));
	else
		return member_does(node, verb);
	return 1;
}

static void statement(char *line)
{
	enum { WORDS = 8 };
	char *words[WORDS] = { NULL }, *rest = line, *word;
	size_t count = 0;

	while (count < WORDS && (word = strsep(&rest, " ")))
		if (*word)
			words[count++] = word;
	if (count == 0 || words[0][0] == '#')
		return;
	if (count < 3 || strcmp(words[0], "at") != 0) {
		fail_msg("not a statement: %s", words[0]);
		return;
	}
	lw_run(&world, strtol(words[1], NULL, 10));
	if (strcmp(words[2], "lose-answers") == 0)
		world.faults.claim_lost = 1000;
	else if (strcmp(words[2], "disks-abort") == 0)
		world.data[0].aborts = world.data[1].aborts = 1;
	else if (strcmp(words[2], "policy-freeze") == 0)
		world.freezes = 1;
	else if (strcmp(words[2], "keep-answers") == 0)
		world.faults.claim_lost = 0;
	else if (words[2][0] == 'n' && count >= 4)
		assert_true(
			node_does((unsigned)strtoul(words[2] + 1, NULL, 10), words[3], words + 4));
	else
		assert_string_equal(words[2], "end");
}

static void play(void **state)
{
	const struct scenario *scenario = *state;
	char *text = strdup(scenario->text), *rest = text, *line;

	assert_non_null(text);
	lw_init(&world, 3, 125); /* in stop_while_in_doubt this one decides the claim */
	while ((line = strsep(&rest, "\n")))
		statement(line);
	free(text);
	if (world.sim.violation[0])
		fail_msg("%s", world.sim.violation);
	golden_check(scenario, world.sim.trace);
}

/* ---- reads that fail ---- */

static struct lock_out out;

/* A node that holds term 1 of a lock. */
static struct lock_core *holder(void)
{
	lw_init(&world, 3, 125);
	lw_boot(&world, 1);
	lw_run(&world, 200);
	lw_ask(&world, 1, "a", -1, 5000, 0, 0);
	lw_run(&world, 300);
	return &world.nodes[0].core;
}

/* 100 ms later, with a good lease. */
static void step(struct lock_core *core, struct lock_event event)
{
	static const struct lock_peer peers[NODES_MAX];

	event.now = mono_add_ms(core->now, 100);
	event.lease_until = mono_add_ms(event.now, core->config.lease_ms);
	event.peers = peers;
	lock_core_step(core, &event, &out);
}

static void term_known_to_be_over(void **)
{
	struct lock_core *core = holder();
	const struct lock_job *job = &core->jobs[0];

	for (uint64_t over = 0; over <= 1; over++) {
		while (!job->is_looked_at)
			step(core, (struct lock_event){ .kind = LOCK_EVENT_TICK });
		step(core, (struct lock_event){ .kind = LOCK_EVENT_READ,
						.token = job->token,
						.rc = RC_PROTOCOL,
						.over = over });
		assert_int_equal(job->stage, over ? LOCK_STAGE_KILL : LOCK_STAGE_HELD);
	}
}

static void sweep_passes_a_damaged_slot(void **)
{
	struct lock_core *core = holder();

	for (uint32_t i = 0; i <= core->config.slots; i++) {
		assert_int_equal(core->sweep_slot, i % core->config.slots);
		while (!core->sweep_token)
			step(core, (struct lock_event){ .kind = LOCK_EVENT_TICK });
		step(core, (struct lock_event){ .kind = LOCK_EVENT_READ,
						.token = core->sweep_token,
						.rc = i ? 0 : RC_PROTOCOL });
	}
	assert_int_equal(core->sweep_slot, core->config.slots);
}

/* ---- packages ---- */

static struct lock_core member;

/* Node 1 of a cluster has this job, and reads that node 2 has detached the package. */
static const struct lock_job *after_detach(struct lock_event job, uint64_t lost)
{
	const struct lock_term detached = {
		.kind = LOCK_DETACHED, .node = 2, .incarnation = 1, .epoch = 1, .name = "a"
	};
	const struct lock_view view = { .epoch = 2,
					.since = 1,
					.members = 1,
					.lost = lost,
					.until = MONO_NEVER,
					.stop_by = MONO_NEVER,
					.is_attached = 1 };
	struct lock_config config = holder()->config;

	config.is_clustered = 1;
	lock_core_init(&member, &config, (mono_t){ 0 });
	step(&member, (struct lock_event){ .kind = LOCK_EVENT_JOINED, .incarnation = 1 });
	step(&member, (struct lock_event){ .kind = LOCK_EVENT_VIEW, .view = &view });
	job.kind = LOCK_EVENT_ACQUIRE;
	job.job = 1;
	job.name = "a";
	job.wait_until = MONO_NEVER;
	step(&member, job);
	step(&member, (struct lock_event){ .kind = LOCK_EVENT_READ,
					   .token = member.jobs[0].token,
					   .term = 2,
					   .told = &detached });
	return &member.jobs[0];
}

static void only_its_package_follows_a_detach(void **)
{
	const struct lock_event package = { .is_package = 1 };

	assert_int_equal(after_detach((struct lock_event){ 0 }, 0)->stage, LOCK_STAGE_SEEK);
	assert_int_equal(after_detach(package, 2)->stage, LOCK_STAGE_SEEK);
	assert_int_equal(after_detach(package, 0)->stage, LOCK_STAGE_CLAIM);
	assert_true(member.jobs[0].is_unsettled);
	after_detach((struct lock_event){ .victim = 3, .lost_in = 2 }, 4);
	assert_int_equal(out.actions[0].result, LOCK_DONE_APART);
	assert_false(lock_core_is_busy(&member));
}

/* The guard of node 1 has this event, and then sees a disk that `key` has reserved. */
static struct guard_core guard_sees(struct guard_memory memory, struct guard_event event,
				    uint64_t key)
{
	const struct guard_config config = { .disks = 1, .interval_ms = 100, .patience_ms = 1000 };
	const struct guard_sight sight = {
		.type = GUARD_TYPE, .holder = key, .keys = &key, .keys_count = 1
	};
	struct guard_core guard;
	struct guard_out actions;

	guard_core_init(&guard, &config, &memory);
	guard_core_step(&guard, &event, &actions);
	guard_core_step(&guard, &(struct guard_event){ .kind = GUARD_EVENT_DONE, .sight = &sight },
			&actions);
	return guard;
}

static void a_key_by_hand_is_spared(void **)
{
	static const struct {
		uint16_t term, is_package, holder, takes;
	} rows[] = { { 5, 0, 1, 0 }, { 5, 1, 1, 1 }, { 5, 1, 2, 0 }, { 0, 1, 2, 1 } };

	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		const struct guard_event take = { .kind = GUARD_EVENT_TAKE,
						  .key = pr_key_make(7, 1, rows[i].term),
						  .is_package = rows[i].is_package != 0 };
		const struct guard_core guard = guard_sees((struct guard_memory){ 0 }, take,
							   pr_key_make(7, rows[i].holder, 0));

		assert_int_equal(guard.stage == GUARD_TAKING, rows[i].takes);
	}
}

static void a_package_by_hand_notices_its_ejection(void **)
{
	const struct guard_event take = { .kind = GUARD_EVENT_TAKE,
					  .key = pr_key_make(7, 1, 5),
					  .is_package = 1,
					  .is_handed = 1 };
	const struct guard_memory clean = { 0 };

	assert_false(guard_sees(clean, take, pr_key_make(7, 1, 3)).memory.is_ejected);
	assert_true(guard_sees(clean, take, pr_key_make(7, 2, 3)).memory.is_ejected);
}

static void a_package_by_hand_is_detached_until_the_grant(void **)
{
	const struct guard_event take = { .kind = GUARD_EVENT_TAKE,
					  .key = pr_key_make(7, 1, 5),
					  .is_package = 1,
					  .is_handed = 1 };
	const struct guard_sight ours = { .type = GUARD_TYPE,
					  .holder = take.key,
					  .keys = &take.key,
					  .keys_count = 1,
					  .paths_in = 1 };
	struct guard_core guard = guard_sees((struct guard_memory){ 0 }, take,
					     pr_key_make(7, 1, 0));
	struct guard_event term = { .kind = GUARD_EVENT_TERM, .term = GUARD_TERM_OURS, .token = 1 };
	struct guard_out actions;

	guard_core_step(&guard, &term, &actions);
	guard_core_step(&guard, &(struct guard_event){ .kind = GUARD_EVENT_DONE, .sight = &ours },
			&actions);
	term.token++;
	guard_core_step(&guard, &term, &actions);
	assert_true(guard.memory.is_dirty && guard.memory.is_detached);
}

static void a_detached_machine_stays_dirty(void **)
{
	const struct guard_event release = { .kind = GUARD_EVENT_RELEASE };
	struct guard_memory memory = { .key = pr_key_make(7, 1, 5), .is_dirty = 1 };

	assert_false(guard_sees(memory, release, memory.key).memory.is_dirty);
	memory.is_detached = 1;
	assert_true(guard_sees(memory, release, memory.key).memory.is_dirty);
}

/* ---- names, slots, bytes ---- */

static void names(void **)
{
	char longest[LOCK_NAME_MAX + 2];

	memset(longest, 'x', sizeof longest);
	longest[LOCK_NAME_MAX] = '\0';
	assert_true(lock_name_ok(longest));
	longest[LOCK_NAME_MAX] = 'x';
	longest[LOCK_NAME_MAX + 1] = '\0';
	assert_false(lock_name_ok(longest));
	assert_true(lock_name_ok("vg0/data@site-1:a_b.c"));
	assert_false(lock_name_ok(""));
	assert_false(lock_name_ok("a b"));
	assert_false(lock_name_ok("a\n"));
	assert_false(lock_name_ok("\xc3\xa4"));
	/* crc32c("123456789") is 0xE3069283: format-disk.md. */
	assert_int_equal(lock_name_slot("123456789", 64), 0xE3069283u % 64);
	assert_int_equal(lock_name_slot("123456789", 1), 0);
}

/* By the table of docs/internals/format-disk.md. */
static const uint8_t golden[] = {
	0x02, 0x01, 0x02, 0x00, 0x07, 0x00, 0x00, 0x00,	      /* version, kind, node, incarnation */
	0x10, 0x27, 0x00, 0x00, 0xd0, 0x07, 0x00, 0x00,	      /* lease 10000, watchdog 2000 */
	0xe8, 0x03, 0x00, 0x00, 0xa1, 0xa2, 0xa3, 0xa4,	      /* grain 1000, guard */
	0x15, 0xcd, 0x5b, 0x07, 0x00, 0x00, 0x00, 0x00,	      /* wall clock 123456789 */
	0x02, 0x04, 0x03, 0x03, 0x01,			      /* lengths, proof, is_unsettled */
	0x88, 0x13, 0x00, 0x00,				      /* member timeout 5000 */
	0x05, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x01, /* owed, is_fence */
	'd',  'b',  'r',  'o',	'o',  't',  'p',  'g',	'1',
};

static struct lock_term term_golden(void)
{
	struct lock_term term = { .kind = LOCK_HELD,
				  .node = 2,
				  .incarnation = 7,
				  .lease_ms = 10000,
				  .watchdog_ms = 2000,
				  .grain_ms = 1000,
				  .guard = 0xa4a3a2a1,
				  .proof = LOCK_PROOF_POWER,
				  .is_unsettled = 1,
				  .owed = 5,
				  .is_fence = 1,
				  .member_timeout_ms = 5000,
				  .wall_s = 123456789,
				  .name = "db",
				  .by = "root",
				  .command = "pg1" };

	return term;
}

static void bytes(void **)
{
	struct lock_term term = term_golden(), back;
	uint8_t value[LOCK_VALUE_MAX];

	assert_int_equal(lock_value_out(value, &term), sizeof golden);
	assert_memory_equal(value, golden, sizeof golden);
	assert_int_equal(lock_value_in(golden, sizeof golden, &back), 0);
	assert_memory_equal(&back, &term, sizeof term);

	term.owed_from = 0x0102;
	assert_int_equal(lock_value_out(value, &term), sizeof golden + 10);
	assert_int_equal(value[0], 4);
	assert_memory_equal(value + 50, "\0\0\0\0\0\0\0\0\2\1db", 12);
	for (size_t length = 0; length < sizeof golden + 10; length++)
		assert_int_equal(lock_value_in(value, length, &back), -1);

	term.key_from = 0x0304;
	assert_int_equal(lock_value_out(value, &term), sizeof golden + 12);
	assert_int_equal(value[0], 5);
	assert_memory_equal(value + 58, "\2\1\4\3db", 6);
	for (size_t length = 0; length < sizeof golden + 12; length++)
		assert_int_equal(lock_value_in(value, length, &back), -1);

	term.epoch = 7;
	memset(term.name, 'n', LOCK_NAME_MAX);
	memset(term.by, 'b', LOCK_BY_MAX);
	memset(term.command, 'c', LOCK_COMMAND_MAX);
	assert_int_equal(lock_value_out(value, &term), LOCK_VALUE_MAX);
	assert_int_equal(lock_value_in(value, LOCK_VALUE_MAX, &back), 0);
	assert_memory_equal(&back, &term, sizeof term);
}

/* One byte changed, and what is then wrong. */
static void bad_bytes(void **)
{
	static const struct {
		size_t at;
		uint8_t byte;
	} bad[] = {
		{ 0, 3 },  { 1, 0 },   { 1, 5 },     { 2, 0 },	{ 2, 65 },    { 4, 0 },
		{ 32, 3 }, { 33, 25 }, { 34, 4 },    { 35, 5 }, { 36, 2 },    { 50, ' ' },
		{ 49, 3 }, { 50, 0 },  { 52, '\n' }, { 56, 0 }, { 56, 0xff }, { 32, 255 },
	};
	struct lock_term term;

	for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
		uint8_t value[sizeof golden];

		memcpy(value, golden, sizeof golden);
		value[bad[i].at] = bad[i].byte;
		if (lock_value_in(value, sizeof value, &term) == 0)
			fail_msg("byte %zu as %u is taken", bad[i].at, bad[i].byte);
		assert_int_equal(term.kind, 0);
	}
	for (size_t length = 0; length < sizeof golden; length++)
		assert_int_equal(lock_value_in(golden, length, &term), -1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(names),
		cmocka_unit_test(bytes),
		cmocka_unit_test(bad_bytes),
		cmocka_unit_test(term_known_to_be_over),
		cmocka_unit_test(sweep_passes_a_damaged_slot),
		cmocka_unit_test(only_its_package_follows_a_detach),
		cmocka_unit_test(a_key_by_hand_is_spared),
		cmocka_unit_test(a_detached_machine_stays_dirty),
		cmocka_unit_test(a_package_by_hand_notices_its_ejection),
		cmocka_unit_test(a_package_by_hand_is_detached_until_the_grant),
	};
	int failed = cmocka_run_group_tests_name("lock_term_wire", tests, NULL, NULL);

	failed |= golden_run("guard_core", "tests/lockd/guard_core.traces", play);
	failed |= golden_run("lock_core_view", "tests/lockd/lock_core_view.traces", play);
	return golden_run("lock_core", "tests/lockd/lock_core.traces", play) || failed;
}
