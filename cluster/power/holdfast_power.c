/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * holdfast_power.c - the fencer for clusterd: holdfast-power off|on FILE NODE EXPIRES_NS.
 *
 * Caller: cluster/daemon/power_io.c. The exit status is in holdfast_power.h, and one line on stdout says how or why not.
 * The text of FILE comes on stdin, for the file itself may have been replaced (S12).
 *
 * It uses only the levels whose devices all cut power, for the proof is to cover all that the node ran. Levels that
 * need a human come last. It keeps to the expiry by itself, a moment of CLOCK_BOOTTIME, also if clusterd has gone.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cluster_conf.h"
#include "cluster/power/holdfast_power.h"
#include "cluster/power/reaper_io.h"
#include "fence-agents/fencer/fence_effect.h"
#include "fence-agents/fencer/fencer.h"
#include "host/child.h"
#include "host/clock.h"
#include "host/confine.h"

static int fail(const char *text, const char *next)
{
	printf("%s%s%s\n", text, *next ? "; " : "", next);
	return POWER_EXIT_UNPROVEN;
}

/* Leave the target those levels, in the order in which they are tried. Returns the longest off time. */
static uint32_t levels_choose(const struct fence_conf *conf, struct fence_target *target,
			      struct fence_leg *legs, enum fence_effect weakest)
{
	enum fence_effect effects[FENCE_LEVEL_MAX + 1];
	uint32_t off_ms = 0;
	size_t count = 0;

	for (unsigned level = 1; level <= FENCE_LEVEL_MAX; level++)
		effects[level] = fence_level_effect(conf, target, level);
	for (enum fence_effect effect = FENCE_CUTS_POWER; effect <= weakest; effect++)
		for (size_t i = 0; i < target->legs_count; i++) {
			const struct fence_leg *leg = &target->legs[i];

			if (effects[leg->level] != effect)
				continue;
			legs[count++] = *leg;
			if (off_ms < conf->devices[leg->device].off_ms)
				off_ms = conf->devices[leg->device].off_ms;
		}
	target->legs = legs;
	target->legs_count = count;
	return off_ms;
}

static int outcome_say(const struct fence_conf *conf, const struct fencer_target_report *report,
		       int is_off)
{
	const struct fence_target *target = &conf->targets[report->target];

	if (report->rc || !(is_off ? report->off_proven : report->on_proven))
		return fail(report->message, report->next);
	printf("\"%s\" was read back from", is_off ? "off" : "on");
	for (size_t i = 0; i < target->legs_count; i++)
		if (target->legs[i].level == report->level)
			printf(" %s", conf->devices[target->legs[i].device].name);
	putchar('\n');
	return 0;
}

/* Also beside a later level that has proven it. The question to a human has ended with its agent. */
static int may_yet_cut(const struct fence_conf *conf, const struct fencer_target_report *report)
{
	for (size_t i = 0; i < report->legs_count; i++) {
		struct fence_leg *leg = &conf->targets[report->target].legs[i];
		const struct fence_target alone = { .legs = leg, .legs_count = 1 };

		if (report->legs[i].may_yet_cut &&
		    fence_level_effect(conf, &alone, leg->level) != FENCE_ASKS_HUMAN)
			return 1;
	}
	return 0;
}

/* Did our command turn the machine off? The first level that knows decides: an outlet is still on
 * after an admin has switched the server off, and a later level may have cut that outlet. */
static bool was_turned_off(const struct fence_target *target,
			   const struct fencer_target_report *report)
{
	bool level_was_off = true;

	for (size_t i = 0; i < report->legs_count; i++) {
		if (report->legs[i].turned_off)
			return true;
		level_was_off &= report->legs[i].was_off;
		if (i + 1 < report->legs_count &&
		    target->legs[i + 1].level == target->legs[i].level)
			continue;
		if (level_was_off)
			return false;
		level_was_off = true;
	}
	return false;
}

static int power_switch(struct fence_conf *conf, size_t target, struct fence_leg *legs, int is_off,
			mono_t expires)
{
	struct fencer_request request = { .conf = conf,
					  .op = is_off ? FENCER_OFF : FENCER_ON,
					  .targets = &target,
					  .targets_count = 1,
					  .asker = "clusterd" };
	uint32_t off_ms = levels_choose(conf, &conf->targets[target], legs,
					is_off ? FENCE_ASKS_HUMAN : FENCE_CUTS_POWER);
	struct fencer_report *report;
	struct err err;
	int status;

	if (!conf->targets[target].legs_count)
		return fail("no level is known to switch its power",
			    is_off ? "see FENCE_CUTS_POWER in holdfast.conf(5)" : "");
	if (is_off)
		request.timeout_ms = mono_left_ms(clock_now(), expires) - CHILD_GRACE_MS;
	else
		clock_sleep_until(mono_add_ms(clock_now(), off_ms));
	if (is_off && request.timeout_ms <= 0)
		return fail("the request has expired", "raise FENCE_TIMEOUT");
	if (is_off && reaper_begin(expires))
		return fail("no process can be made", strerror(errno));
	status = fencer_run(&request, &report, &err);
	if (is_off)
		reaper_clear();
	if (status)
		return fail(err.text, err.next);
	status = outcome_say(conf, &report->targets[0], is_off);
	if (status == 0 && is_off && was_turned_off(&conf->targets[target], &report->targets[0]))
		status = POWER_EXIT_TURNED_OFF;
	if (may_yet_cut(conf, &report->targets[0]))
		status |= POWER_EXIT_MAY_YET_CUT;
	fencer_report_free(report);
	return status;
}

int main(int argc, char **argv)
{
	static char text[CLUSTER_CONF_BYTES_MAX + 1];
	struct fence_target whole;
	struct fence_conf *conf;
	struct fence_leg *legs;
	struct err err;
	long target;
	int status;

	if (argc != 5 || (strcmp(argv[1], "off") != 0 && strcmp(argv[1], "on") != 0))
		return fail("holdfast-power is for clusterd alone", "use holdfast fence");
	confine_secrets();
	if (fence_conf_take(argv[2], text, fread(text, 1, sizeof text - 1, stdin), &conf, &err))
		return fail(err.text, err.next);
	target = fence_conf_target(conf, argv[3]);
	if (target < 0) {
		fence_conf_free(conf);
		return fail("it has no FENCE_LEVEL", "see holdfast.conf(5)");
	}
	whole = conf->targets[target];
	legs = calloc(whole.legs_count, sizeof *legs);
	if (!legs)
		abort();
	status = power_switch(conf, (size_t)target, legs, strcmp(argv[1], "off") == 0,
			      (mono_t){ strtoll(argv[4], NULL, 10) });
	conf->targets[target] = whole;
	free(legs);
	fence_conf_free(conf);
	return status;
}
