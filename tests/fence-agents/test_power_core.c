/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_power_core.c - rule S1 in one agent: golden traces of power_core, and a seeded device that
 * misbehaves at random, watched by an oracle that knows the true state of its plugs.
 *
 * LINK: sim base fence-agents/sdk/power_core.c
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "fence-agents/sdk/power_core.h"
#include "tests/sim/random.h"

enum { PLUGS = 3, SCRIPT_MAX = 32, TRACE_BYTES = 4096, STEPS_MAX = 2000 };

/* A device: what each plug is, and what it will be later. */
struct device {
	enum power_state plugs[PLUGS];
	enum power_state next[PLUGS];
	int64_t next_at_ms[PLUGS];
	int lag_ms;		  /* a command takes effect after this */
	int lies;		  /* accepts, does nothing */
	int stuck_plug;		  /* accepts, this one does nothing; -1 none */
	int cycle_off_ms;	  /* length of the off phase of a cycle */
	int op_ms;		  /* time an operation takes */
	int meddled_ms;		  /* somebody switches plug 0 on at that time; 0 never */
	int meddles;		  /* ... so often, each time as long after the last one */
	int64_t off_at_ms[PLUGS]; /* since when a plug is off */
	/* Results of the operations in order; 0 = do it. Those after the end are 0. */
	int script[SCRIPT_MAX];
	int ops;
};

struct run {
	struct device device;
	struct power_core core;
	int64_t now_ms;
	char trace[TRACE_BYTES];
};

static mono_t at_ms(int64_t ms)
{
	return (mono_t){ ms * MONO_NS_PER_MS };
}

static void note(struct run *run, const char *fmt, ...)
{
	size_t used = strlen(run->trace);
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(run->trace + used, sizeof run->trace - used, fmt, ap);
	va_end(ap);
}

static void plug_become(struct device *d, size_t plug, enum power_state state, int64_t at_ms)
{
	if (state == POWER_OFF && d->plugs[plug] != POWER_OFF)
		d->off_at_ms[plug] = at_ms;
	d->plugs[plug] = state;
}

static enum power_state plug_now(struct run *run, size_t plug)
{
	struct device *d = &run->device;

	if (d->next[plug] != POWER_UNKNOWN && run->now_ms >= d->next_at_ms[plug]) {
		plug_become(d, plug, d->next[plug], d->next_at_ms[plug]);
		d->next[plug] = POWER_UNKNOWN;
	}
	if (plug == 0 && d->meddles > 0 && run->now_ms >= d->meddled_ms) {
		plug_become(d, plug, POWER_ON, d->meddled_ms);
		d->meddled_ms += d->meddled_ms;
		d->meddles--;
	}
	return d->plugs[plug];
}

static void plug_command(struct run *run, size_t plug, enum power_state state)
{
	struct device *d = &run->device;

	plug_now(run, plug);
	if (d->lies || d->stuck_plug == (int)plug)
		return;
	if (d->lag_ms == 0)
		plug_become(d, plug, state, run->now_ms);
	d->next[plug] = d->lag_ms ? state : POWER_UNKNOWN;
	d->next_at_ms[plug] = run->now_ms + d->lag_ms;
}

/* No reboot sends "on" before all its plugs have been off for the shortest time. */
static void dark_check(struct run *run, size_t first)
{
	const struct power_core_config *config = &run->core.config;

	if (config->op == POWER_OP_ON || config->off_ms == 0 || run->core.on_sent > 1)
		return;
	for (size_t i = first; i < config->plugs_count; i++) {
		assert_int_equal(plug_now(run, i), POWER_OFF);
		assert_true(run->now_ms - run->device.off_at_ms[i] >= config->off_ms);
	}
}

static struct power_event act_do(struct run *run, const struct power_act *act)
{
	struct device *d = &run->device;
	struct power_event ev = { 0 };
	int rc = d->ops < SCRIPT_MAX ? d->script[d->ops] : 0;
	size_t plug = act->plug;

	if (act->kind == POWER_ACT_WAIT) {
		run->now_ms = act->until.ns / MONO_NS_PER_MS;
		return (struct power_event){ .kind = POWER_EV_WAKE, .now = act->until };
	}
	d->ops++;
	run->now_ms += d->op_ms;
	ev.rc = rc;
	switch (act->kind) {
	case POWER_ACT_READ:
		ev.kind = POWER_EV_READ;
		ev.state = rc ? POWER_UNKNOWN : plug_now(run, plug);
		note(run, "%lld read %zu %s\n", (long long)run->now_ms, plug,
		     rc ? rc_word(rc) : power_word(ev.state));
		break;
	case POWER_ACT_SET:
		ev.kind = POWER_EV_SET;
		if (act->state == POWER_ON)
			dark_check(run, plug);
		if (rc == 0)
			plug_command(run, plug, act->state);
		note(run, "%lld set %zu %s %s\n", (long long)run->now_ms, plug,
		     power_word(act->state), rc_word(rc));
		break;
	default:
		ev.kind = POWER_EV_CYCLE;
		if (rc == 0 && plug_now(run, plug) == POWER_OFF)
			ev.rc = rc = RC_STATE;
		if (rc == 0 && !d->lies) {
			plug_become(d, plug, POWER_OFF, run->now_ms);
			d->next[plug] = POWER_ON;
			d->next_at_ms[plug] = run->now_ms + d->cycle_off_ms;
		}
		note(run, "%lld cycle %zu %s\n", (long long)run->now_ms, plug, rc_word(rc));
		break;
	}
	ev.now = at_ms(run->now_ms);
	return ev;
}

static void run_op(struct run *run, const struct power_core_config *config)
{
	struct power_event ev = { .kind = POWER_EV_START, .now = at_ms(run->now_ms) };
	struct power_act act;
	int steps = 0;

	power_core_init(&run->core, config);
	for (;;) {
		assert_true(steps++ < STEPS_MAX);
		power_core_step(&run->core, &ev, &act);
		if (act.kind == POWER_ACT_DONE)
			break;
		ev = act_do(run, &act);
	}
	note(run, "%lld %s %s %s%s%s\n", (long long)run->now_ms, rc_word(run->core.rc),
	     power_word(power_core_state(&run->core)), proof_word(run->core.proof),
	     run->core.off_proven ? " off-proven" : "", run->core.on_proven ? " on-proven" : "");
}

static struct power_core_config config_for(enum power_op op, size_t plugs)
{
	return (struct power_core_config){
		.op = op,
		.plugs_count = plugs,
		.power_timeout_ms = 300,
		.poll_max_ms = 1000,
		.reach_ms = 200,
		.on_tries = 1,
		.deadline = at_ms(10000),
	};
}

static struct run run_new(enum power_state a, enum power_state b)
{
	return (struct run){
		.device = { .plugs = { a, b, POWER_ON }, .stuck_plug = -1, .cycle_off_ms = 400 }
	};
}

static void expect(struct run *run, enum power_op op, size_t plugs, const char *trace)
{
	struct power_core_config config = config_for(op, plugs);

	run_op(run, &config);
	assert_string_equal(run->trace, trace);
}

static void test_words_of_devices_are_states(void **)
{
	assert_int_equal(power_from_word("on"), POWER_ON);
	assert_int_equal(power_from_word("ON"), POWER_ON);
	assert_int_equal(power_from_word("Off"), POWER_OFF);
	/* A part of a word, or more than one, is no state (rule S1). */
	assert_int_equal(power_from_word("of"), POWER_UNKNOWN);
	assert_int_equal(power_from_word("off "), POWER_UNKNOWN);
	assert_int_equal(power_from_word("offline"), POWER_UNKNOWN);
	assert_int_equal(power_from_word(""), POWER_UNKNOWN);
}

/* ---- golden traces ---- */

static void test_status_reads_once(void **)
{
	struct run run = run_new(POWER_OFF, POWER_ON);

	expect(&run, POWER_OP_STATUS, 1, "0 read 0 off\n0 ok off proven\n");
}

static void test_status_of_two_is_partial(void **)
{
	struct run run = run_new(POWER_OFF, POWER_ON);

	expect(&run, POWER_OP_STATUS, 2, "0 read 0 off\n0 read 1 on\n0 ok partial proven\n");
}

static void test_status_unknown_proves_nothing(void **)
{
	struct run run = run_new(POWER_UNKNOWN, POWER_ON);

	expect(&run, POWER_OP_STATUS, 1, "0 read 0 unknown\n0 ok unknown none\n");
}

static void test_off_reads_back(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);

	run.device.lag_ms = 100;
	expect(&run, POWER_OP_OFF, 1,
	       "0 read 0 on\n0 set 0 off ok\n0 read 0 on\n50 read 0 on\n125 read 0 off\n"
	       "125 ok off proven off-proven\n");
}

static void test_off_is_seen_soon(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);
	struct power_core_config config = config_for(POWER_OP_OFF, 1);

	config.power_timeout_ms = 5000;
	run.device.lag_ms = 1050;
	run_op(&run, &config);
	assert_non_null(strstr(run.trace, "\n1103 ok off"));
}

static void test_off_commands_a_plug_that_is_off(void **)
{
	struct run run = run_new(POWER_OFF, POWER_ON);

	expect(&run, POWER_OP_OFF, 1,
	       "0 read 0 off\n0 set 0 off ok\n0 read 0 off\n0 ok off proven off-proven\n");
}

static void test_lying_device_is_never_off(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);

	run.device.lies = 1;
	expect(&run, POWER_OP_OFF, 1,
	       "0 read 0 on\n0 set 0 off ok\n0 read 0 on\n50 read 0 on\n125 read 0 on\n"
	       "201 read 0 on\n"
	       "278 read 0 on\n300 read 0 on\n300 state on none\n");
}

static void test_one_of_two_off_is_partial(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);

	run.device.stuck_plug = 1;
	run.device.op_ms = 100;
	expect(&run, POWER_OP_OFF, 2,
	       "100 read 0 on\n200 read 1 on\n300 set 0 off ok\n400 set 1 off ok\n"
	       "500 read 0 off\n600 read 1 on\n750 read 0 off\n850 read 1 on\n"
	       "850 state partial none\n");
	assert_int_equal(run.core.failed_plug, 1);
}

static void test_all_off_before_any_on(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);

	run.device.lag_ms = 40;
	expect(&run, POWER_OP_REBOOT, 2,
	       "0 read 0 on\n0 read 1 on\n0 set 0 off ok\n0 set 1 off ok\n"
	       "0 read 0 on\n0 read 1 on\n50 read 0 off\n50 read 1 off\n"
	       "50 set 0 on ok\n50 set 1 on ok\n50 read 0 off\n50 read 1 off\n"
	       "100 read 0 on\n100 read 1 on\n100 ok on proven off-proven on-proven\n");
}

/* A reboot with the default of off_time. */
static void reboot(struct run *run, enum power_op op, size_t plugs, const char *trace)
{
	struct power_core_config config = config_for(op, plugs);

	config.off_ms = 4000;
	run_op(run, &config);
	assert_string_equal(run->trace, trace);
}

static void test_reboot_keeps_the_power_off(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);

	reboot(&run, POWER_OP_REBOOT, 1,
	       "0 read 0 on\n0 set 0 off ok\n0 read 0 off\n4000 read 0 off\n4000 set 0 on ok\n"
	       "4000 read 0 on\n4000 ok on proven off-proven on-proven\n");
}

/* Off is as fast as ever, and on waits for nothing. */
static void test_only_a_reboot_waits(void **)
{
	struct run off = run_new(POWER_ON, POWER_ON), on = run_new(POWER_OFF, POWER_ON);

	reboot(&off, POWER_OP_OFF, 1,
	       "0 read 0 on\n0 set 0 off ok\n0 read 0 off\n0 ok off proven off-proven\n");
	reboot(&on, POWER_OP_ON, 1,
	       "0 read 0 off\n0 set 0 on ok\n0 read 0 on\n0 ok on proven on-proven\n");
}

static void test_time_off_begins_when_all_are_off(void **)
{
	struct run run = run_new(POWER_OFF, POWER_ON);

	run.device.op_ms = 50;
	reboot(&run, POWER_OP_REBOOT, 2,
	       "50 read 0 off\n100 read 1 on\n150 set 0 off ok\n200 set 1 off ok\n"
	       "250 read 0 off\n300 read 1 off\n4350 read 0 off\n4400 read 1 off\n"
	       "4450 set 0 on ok\n4500 set 1 on ok\n4550 read 0 on\n4600 read 1 on\n"
	       "4600 ok on proven off-proven on-proven\n");
}

static void test_switched_on_meanwhile_is_switched_off_again(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);

	run.device.meddled_ms = 1500;
	run.device.meddles = 1;
	reboot(&run, POWER_OP_REBOOT, 1,
	       "0 read 0 on\n0 set 0 off ok\n0 read 0 off\n4000 read 0 on\n4000 set 0 off ok\n"
	       "4000 read 0 off\n8000 read 0 off\n8000 set 0 on ok\n8000 read 0 on\n"
	       "8000 ok on proven off-proven on-proven\n");
}

static void test_switched_on_again_and_again_is_no_proof(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);

	run.device.meddled_ms = 3000;
	run.device.meddles = 2;
	reboot(&run, POWER_OP_REBOOT, 1,
	       "0 read 0 on\n0 set 0 off ok\n0 read 0 off\n4000 read 0 on\n4000 set 0 off ok\n"
	       "4000 read 0 off\n8000 read 0 on\n8000 state on none\n");
	assert_int_equal(run.core.failed_phase, POWER_PHASE_HOLD);
}

static void test_lost_answer_at_the_end_of_the_time_off_is_asked_again(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);

	run.device.script[3] = RC_TIMEOUT;
	reboot(&run, POWER_OP_REBOOT, 1,
	       "0 read 0 on\n0 set 0 off ok\n0 read 0 off\n4000 read 0 timeout\n4050 read 0 off\n"
	       "4050 set 0 on ok\n4050 read 0 on\n4050 ok on proven off-proven on-proven\n");
}

/* What does not fit is not begun: it stays off, and that is known at once. */
static void test_no_time_for_the_time_off(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);
	struct power_core_config config = config_for(POWER_OP_REBOOT, 1);

	config.off_ms = 10000;
	run_op(&run, &config);
	assert_string_equal(run.trace, "0 read 0 on\n0 set 0 off ok\n0 read 0 off\n"
				       "0 timeout off none off-proven\n");
}

static void test_missing_plug_switches_nothing(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);

	run.device.script[1] = RC_NO_SUCH_PLUG;
	expect(&run, POWER_OP_OFF, 2,
	       "0 read 0 on\n0 read 1 no-such-plug\n0 no-such-plug unknown none\n");
}

static void test_refused_login_is_not_repeated(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);

	run.device.script[0] = RC_AUTH;
	expect(&run, POWER_OP_OFF, 1, "0 read 0 auth\n0 auth unknown none\n");
}

static void test_busy_is_repeated(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);

	run.device.script[0] = RC_BUSY;
	run.device.script[2] = RC_BUSY;
	expect(&run, POWER_OP_OFF, 1,
	       "0 read 0 busy\n50 read 0 on\n50 set 0 off busy\n100 set 0 off ok\n"
	       "100 read 0 off\n100 ok off proven off-proven\n");
}

static void test_unreachable_ends_after_its_time(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);

	run.device.op_ms = 90;
	for (int i = 0; i < SCRIPT_MAX; i++)
		run.device.script[i] = RC_UNREACHABLE;
	expect(&run, POWER_OP_OFF, 1,
	       "90 read 0 unreachable\n230 read 0 unreachable\n230 unreachable unknown none\n");
}

static void test_errors_end_after_their_time_for_each_plug(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);

	run.device.op_ms = 120;
	for (int i = 1; i < SCRIPT_MAX; i++)
		run.device.script[i] = RC_PROTOCOL;
	expect(&run, POWER_OP_OFF, 2,
	       "120 read 0 on\n240 read 1 protocol\n410 read 1 protocol\n"
	       "410 protocol unknown none\n");
}

static void test_refused_command_is_read_once_more(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);

	run.device.script[3] = RC_PRIVILEGE;
	expect(&run, POWER_OP_OFF, 2,
	       "0 read 0 on\n0 read 1 on\n0 set 0 off ok\n0 set 1 off privilege\n"
	       "0 read 0 off\n0 read 1 on\n0 privilege partial none\n");
	assert_int_equal(run.core.failed_plug, 1);
}

static void test_refused_command_is_no_proof_even_if_off(void **)
{
	struct run run = run_new(POWER_OFF, POWER_ON);

	run.device.script[1] = RC_PRIVILEGE;
	expect(&run, POWER_OP_OFF, 1,
	       "0 read 0 off\n0 set 0 off privilege\n0 read 0 off\n0 privilege off none\n");
}

static void test_state_code_counts_with_read_back(void **)
{
	struct run run = run_new(POWER_OFF, POWER_ON);

	run.device.script[1] = RC_STATE;
	expect(&run, POWER_OP_OFF, 1,
	       "0 read 0 off\n0 set 0 off state\n0 read 0 off\n0 ok off proven off-proven\n");
}

static void test_silence_after_the_command_is_unknown(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);

	for (int i = 2; i < SCRIPT_MAX; i++)
		run.device.script[i] = RC_TIMEOUT;
	run.device.op_ms = 120;
	expect(&run, POWER_OP_OFF, 1,
	       "120 read 0 on\n240 set 0 off ok\n360 read 0 timeout\n530 read 0 timeout\n"
	       "660 read 0 timeout\n660 timeout unknown none\n");
}

static void test_on_failure_keeps_the_off(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);

	run.device.script[3] = RC_UNSUPPORTED;
	expect(&run, POWER_OP_REBOOT, 1,
	       "0 read 0 on\n0 set 0 off ok\n0 read 0 off\n0 set 0 on unsupported\n0 read 0 off\n"
	       "0 unsupported off none off-proven\n");
}

static void test_retry_on_sends_again(void **)
{
	struct run run = run_new(POWER_OFF, POWER_ON);
	struct power_core_config config = config_for(POWER_OP_ON, 1);

	run.device.lies = 1;
	run.device.op_ms = 200;
	config.on_tries = 2;
	run_op(&run, &config);
	assert_string_equal(run.trace,
			    "200 read 0 off\n400 set 0 on ok\n600 read 0 off\n850 read 0 off\n"
			    "1050 set 0 on ok\n1250 read 0 off\n1500 read 0 off\n"
			    "1500 state off none\n");
}

static void test_power_wait_comes_before_the_read(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);
	struct power_core_config config = config_for(POWER_OP_OFF, 1);

	config.power_wait_ms = 2000;
	run_op(&run, &config);
	assert_string_equal(run.trace, "0 read 0 on\n0 set 0 off ok\n2000 read 0 off\n"
				       "2000 ok off proven off-proven\n");
}

static void test_cycle_seen_off_is_proven(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);

	run.device.cycle_off_ms = 100;
	expect(&run, POWER_OP_CYCLE, 1,
	       "0 read 0 on\n0 cycle 0 ok\n0 read 0 off\n50 read 0 off\n125 read 0 on\n"
	       "125 ok on proven off-proven on-proven\n");
}

/* A supply bridges it: that it was off for a moment proves nothing of the machine. */
static void test_cycle_that_is_short_is_accepted_only(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);

	run.device.cycle_off_ms = 100;
	reboot(&run, POWER_OP_CYCLE, 1,
	       "0 read 0 on\n0 cycle 0 ok\n0 read 0 off\n50 read 0 off\n125 read 0 on\n"
	       "125 ok on accepted\n");
	assert_int_equal(run.core.off_seen_ms, 50);
}

static void test_cycle_that_does_not_end_is_ended(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);

	run.device.cycle_off_ms = 30000;
	run.device.op_ms = 100;
	reboot(&run, POWER_OP_CYCLE, 1,
	       "100 read 0 on\n200 cycle 0 ok\n300 read 0 off\n450 read 0 off\n600 read 0 off\n"
	       "4400 read 0 off\n4500 set 0 on ok\n4600 read 0 on\n"
	       "4600 ok on proven off-proven on-proven\n");
}

static void test_cycle_not_seen_fails(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);

	run.device.lies = 1;
	run.device.op_ms = 200;
	expect(&run, POWER_OP_CYCLE, 1,
	       "200 read 0 on\n400 cycle 0 ok\n600 read 0 on\n850 read 0 on\n"
	       "850 state on none\n");
}

static void test_cycle_of_an_off_plug_turns_it_on(void **)
{
	struct run run = run_new(POWER_OFF, POWER_ON);

	expect(&run, POWER_OP_CYCLE, 1,
	       "0 read 0 off\n0 set 0 off ok\n0 read 0 off\n0 set 0 on ok\n0 read 0 on\n"
	       "0 ok on proven off-proven on-proven\n");
}

static void test_cycle_refused_for_its_state_turns_on(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);

	run.device.script[1] = RC_STATE;
	expect(&run, POWER_OP_CYCLE, 1,
	       "0 read 0 on\n0 cycle 0 state\n0 set 0 off ok\n0 read 0 off\n0 set 0 on ok\n"
	       "0 read 0 on\n0 ok on proven off-proven on-proven\n");
}

static void test_cycle_lost_answer_is_not_repeated(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);

	run.device.script[1] = RC_TIMEOUT;
	run.device.op_ms = 200;
	expect(&run, POWER_OP_CYCLE, 1,
	       "200 read 0 on\n400 cycle 0 timeout\n600 read 0 on\n850 read 0 on\n"
	       "850 timeout on none\n");
}

static void test_deadline_ends_it(void **)
{
	struct run run = run_new(POWER_ON, POWER_ON);
	struct power_core_config config = config_for(POWER_OP_OFF, 1);

	run.device.lies = 1;
	config.power_timeout_ms = INT64_MAX;
	config.deadline = at_ms(100);
	run_op(&run, &config);
	assert_string_equal(run.trace, "0 read 0 on\n0 set 0 off ok\n0 read 0 on\n50 read 0 on\n"
				       "100 state on none\n");
}

/* ---- seeded device ---- */

static void device_randomise(struct run *run)
{
	static const int codes[] = { RC_AUTH,  RC_UNREACHABLE, RC_TIMEOUT,  RC_NO_SUCH_PLUG,
				     RC_STATE, RC_BUSY,	       RC_PROTOCOL, RC_PRIVILEGE };
	struct device *d = &run->device;

	d->lag_ms = (int)(dice(3) * 90);
	d->lies = dice(6) == 0;
	d->stuck_plug = (int)(dice(6)) - 3;
	d->op_ms = (int)(dice(4) * 30);
	d->cycle_off_ms = (int)(dice(4) * 60);
	for (size_t i = 0; i < PLUGS; i++)
		d->plugs[i] = dice(2) ? POWER_ON : POWER_OFF;
	for (size_t i = 0; i < SCRIPT_MAX; i++)
		if (dice(7) == 0)
			d->script[i] = codes[dice(8)];
}

/* The oracle looks at the device, not at the core: whatever was claimed must be so. Nothing
 * changes a plug but our commands, so the state at the end is the state at the last read. */
static void oracle_check(struct run *run, const struct power_core_config *config)
{
	const struct power_core *core = &run->core;
	enum power_state truth[PLUGS];
	enum power_state all;

	for (size_t i = 0; i < config->plugs_count; i++)
		truth[i] = plug_now(run, i);
	all = power_combine(truth, config->plugs_count);
	if (core->rc == 0 && config->op == POWER_OP_OFF)
		assert_int_equal(all, POWER_OFF);
	if (core->rc == 0 && core->proof == PROOF_PROVEN && config->op != POWER_OP_OFF &&
	    config->op != POWER_OP_STATUS)
		assert_int_equal(all, POWER_ON);
	if (core->off_proven && run->device.lies && config->op != POWER_OP_CYCLE)
		for (size_t i = 0; i < config->plugs_count; i++)
			assert_int_equal(core->before[i], POWER_OFF);
	if (core->rc == 0 && (config->op == POWER_OP_OFF || config->op == POWER_OP_REBOOT))
		assert_true(core->off_proven);
	if (core->rc != 0)
		assert_int_equal(core->proof, PROOF_NONE);
	if (core->off_proven)
		assert_true(config->op != POWER_OP_ON && config->op != POWER_OP_STATUS);
	assert_true(run->now_ms <= 2000 + run->device.op_ms);
}

static void test_random_devices_never_fool_it(void **)
{
	unsigned proven = 0;

	random_seed(1);
	for (uint32_t n = 1; n <= 20000; n++) {
		struct run run = run_new(POWER_ON, POWER_ON);
		enum power_op op = (enum power_op)(dice(5));
		struct power_core_config config = config_for(
			op, op == POWER_OP_CYCLE ? 1 : 1 + dice(PLUGS));

		device_randomise(&run);
		config.on_tries = 1 + dice(2);
		config.power_wait_ms = dice(3) * 40;
		config.off_ms = dice(3) * 150;
		config.deadline = at_ms(2000);
		run_op(&run, &config);
		oracle_check(&run, &config);
		proven += run.core.rc == 0;
	}
	assert_true(proven > 4000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_words_of_devices_are_states),
		cmocka_unit_test(test_status_reads_once),
		cmocka_unit_test(test_status_of_two_is_partial),
		cmocka_unit_test(test_status_unknown_proves_nothing),
		cmocka_unit_test(test_off_reads_back),
		cmocka_unit_test(test_off_is_seen_soon),
		cmocka_unit_test(test_off_commands_a_plug_that_is_off),
		cmocka_unit_test(test_lying_device_is_never_off),
		cmocka_unit_test(test_one_of_two_off_is_partial),
		cmocka_unit_test(test_all_off_before_any_on),
		cmocka_unit_test(test_reboot_keeps_the_power_off),
		cmocka_unit_test(test_only_a_reboot_waits),
		cmocka_unit_test(test_time_off_begins_when_all_are_off),
		cmocka_unit_test(test_switched_on_meanwhile_is_switched_off_again),
		cmocka_unit_test(test_switched_on_again_and_again_is_no_proof),
		cmocka_unit_test(test_lost_answer_at_the_end_of_the_time_off_is_asked_again),
		cmocka_unit_test(test_no_time_for_the_time_off),
		cmocka_unit_test(test_missing_plug_switches_nothing),
		cmocka_unit_test(test_refused_login_is_not_repeated),
		cmocka_unit_test(test_busy_is_repeated),
		cmocka_unit_test(test_errors_end_after_their_time_for_each_plug),
		cmocka_unit_test(test_unreachable_ends_after_its_time),
		cmocka_unit_test(test_refused_command_is_read_once_more),
		cmocka_unit_test(test_refused_command_is_no_proof_even_if_off),
		cmocka_unit_test(test_state_code_counts_with_read_back),
		cmocka_unit_test(test_silence_after_the_command_is_unknown),
		cmocka_unit_test(test_on_failure_keeps_the_off),
		cmocka_unit_test(test_retry_on_sends_again),
		cmocka_unit_test(test_power_wait_comes_before_the_read),
		cmocka_unit_test(test_cycle_seen_off_is_proven),
		cmocka_unit_test(test_cycle_that_is_short_is_accepted_only),
		cmocka_unit_test(test_cycle_that_does_not_end_is_ended),
		cmocka_unit_test(test_cycle_not_seen_fails),
		cmocka_unit_test(test_cycle_of_an_off_plug_turns_it_on),
		cmocka_unit_test(test_cycle_refused_for_its_state_turns_on),
		cmocka_unit_test(test_cycle_lost_answer_is_not_repeated),
		cmocka_unit_test(test_deadline_ends_it),
		cmocka_unit_test(test_random_devices_never_fool_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
