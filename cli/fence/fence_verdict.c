/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_verdict.c - results of `holdfast fence test`: every device of every level, when it last
 * worked for real, and a verdict for a human at three in the morning.
 *
 * What is proven and what is not: fence_verdict.h. A target whose other levels are broken can be
 * fenced, but the test has not passed.
 */
#include "cli/fence/fence_verdict.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/format.h"
#include "base/hostlist.h"
#include "cli/common/date.h"

enum { WARNED_MAX = 6, DOUBTS_MAX = 12 };

/* Devices to warn of at the end. */
struct warned {
	struct {
		const char *target;
		char label[FENCE_LABEL_MAX];
	} first[WARNED_MAX];
	const char **targets; /* all, each once */
	size_t count, targets_count;
};

/* ---- one device ---- */

static struct output_cell leg_result_cell(const struct verdict *v,
					  const struct fencer_target_report *report,
					  const struct fence_device *device,
					  const struct fencer_leg_report *leg, char *text,
					  size_t size)
{
	/* S1: a foreign agent sends no command to what it takes for off. */
	const char *cycled = leg->was_off && !leg->native
				     ? "on proven, off only by its agent's word"
				     : "off and on proven";
	char reason[FENCE_REASON_MAX];
	struct objection objection;

	if (!leg->ran) {
		snprintf(text, size, "NOT TESTED");
		return (struct output_cell){ text, STYLE_BAD };
	}
	fence_reason(leg->rc, fence_leg_message(device, leg), leg->next, reason, sizeof reason);
	if (!leg_answers(v->report->op, leg)) {
		snprintf(text, size, "%s%s",
			 v->report->op != FENCER_TEST_REAL ? "FAILED "
			 : leg->off_proven		   ? "off proven, NOT BACK ON: "
							   : "FAILED, off not proven: ",
			 reason);
		return (struct output_cell){ text, STYLE_BAD };
	}
	if (leg_objection(v, report, leg, &objection)) {
		snprintf(text, size, "%s%s, but %s",
			 v->report->op == FENCER_TEST_REAL ? cycled : "power is ",
			 v->report->op == FENCER_TEST_REAL ? "" : power_word(leg->state),
			 objection.text);
		return (struct output_cell){ text, STYLE_BAD };
	}
	if (v->report->op == FENCER_TEST_REAL)
		snprintf(text, size, "ok, %s", cycled);
	else if (leg->state == POWER_UNKNOWN)
		snprintf(text, size, "asks a human, who cannot be tested");
	else if (leg_ability(v, report, leg) == ABILITY_PROVEN)
		snprintf(text, size, "ok, power is %s", power_word(leg->state));
	else
		snprintf(text, size, "reads, power is %s; may it switch? not proven%s",
			 power_word(leg->state), leg->native ? "" : " (status only)");
	return (struct output_cell){ text, leg_ability(v, report, leg) == ABILITY_PROVEN
						   ? STYLE_GOOD
						   : STYLE_WARN };
}

static struct output_cell leg_past_cell(const struct verdict *v,
					const struct fencer_target_report *report,
					const struct fencer_leg_report *leg, char *text,
					size_t size)
{
	static const char *const words[STANDINGS_COUNT] = {
		[STANDING_UNKNOWN] = "history unreadable",
		[STANDING_NEVER] = "never fenced for real",
		[STANDING_CHANGED] = "changed since it was proven",
		[STANDING_UNNAMED] = "not proven for this device",
		[STANDING_FAILED] = "no real success yet",
	};
	enum standing standing = leg_standing(v, report, leg);
	int64_t last_s = leg_last_success(v, report, leg);
	char date[32];
	long days;

	if (last_s == 0)
		return (struct output_cell){ words[standing], STYLE_WARN };
	days = fence_proof_age_days(last_s, v->now_s);
	date_day(last_s, date, sizeof date);
	if (days == 0)
		snprintf(text, size, "last real success %s (today)", date);
	else
		snprintf(text, size, "last real success %s (%ld day%s ago)", date, days,
			 days == 1 ? "" : "s");
	return (struct output_cell){ text, standing == STANDING_RECENT ? STYLE_PLAIN : STYLE_WARN };
}

/* The device with its plugs, and what it calls them: pdu-a:9 "node4 left". */
static void leg_label_named(const struct fence_conf *conf, const struct fence_leg *leg,
			    const struct fencer_leg_report *report, char *out, size_t size)
{
	fence_leg_label(conf, leg, out, size);
	for (size_t i = 0; report->found && i < report->found->names_count; i++)
		text_append(out, size, " \"%s\"", report->found->names[i].name);
}

static void warned_add(struct warned *warned, const char *target, const char *label)
{
	if (warned->count < WARNED_MAX) {
		warned->first[warned->count].target = target;
		snprintf(warned->first[warned->count].label, FENCE_LABEL_MAX, "%s", label);
	}
	warned->count++;
	if (warned->targets_count == 0 || warned->targets[warned->targets_count - 1] != target)
		warned->targets[warned->targets_count++] = target;
}

static void leg_show(struct verdict *v, const struct fencer_target_report *report, size_t i)
{
	const struct fence_conf *conf = v->run->conf;
	const struct fence_target *target = &conf->targets[report->target];
	const struct fencer_leg_report *leg = &report->legs[i];
	const struct fence_leg *own = &target->legs[leg->leg];
	const struct fence_device *device = &conf->devices[own->device];
	const char *address = fence_device_address(device);
	char level[24], label[FENCE_LABEL_MAX], where[FENCE_LABEL_MAX];
	char result[FENCE_REASON_MAX + 64], past[80], both[FENCE_REASON_MAX + 160];
	int passes = leg_passes(v, report, leg);
	struct output_cell cells[] = {
		{ i ? "" : target->name, STYLE_PLAIN },
		{ level, STYLE_PLAIN },
		{ label, STYLE_PLAIN },
		{ where, STYLE_FAINT },
		leg_result_cell(v, report, device, leg, result, sizeof result),
		leg_past_cell(v, report, leg, past, sizeof past),
	};

	if (!passes) {
		/* One cell: a long reason must not push the column of all others aside. */
		snprintf(both, sizeof both, "%s  %s", cells[4].text, cells[5].text);
		cells[4].text = both;
	}
	snprintf(level, sizeof level, "level %u", own->level);
	leg_label_named(conf, own, leg, label, sizeof label);
	snprintf(where, sizeof where, "(%s%s%s)", device->agent, address[0] ? " " : "", address);
	output_row(&v->run->out, cells, passes ? 6 : 5);
}

/* Remember a device that is to be warned of at the end. Of one that failed the verdict tells. */
static void leg_warn(const struct verdict *v, const struct fencer_target_report *report, size_t i,
		     struct warned *warned)
{
	const struct fence_conf *conf = v->run->conf;
	const struct fence_target *target = &conf->targets[report->target];
	char label[FENCE_LABEL_MAX];

	fence_leg_label(conf, &target->legs[report->legs[i].leg], label, sizeof label);
	warned_add(&warned[leg_standing(v, report, &report->legs[i])], target->name, label);
}

static void leg_found_put(struct output *out, json_t *object, const struct fencer_leg_report *leg)
{
	enum power_permission may = leg->found ? leg->found->may_switch : PERMISSION_UNKNOWN;
	json_t *names = json_array();

	object_put(out, object, "may_switch",
		   may == PERMISSION_UNKNOWN ? json_null() : json_boolean(may == PERMISSION_GIVEN));
	for (size_t i = 0; leg->found && i < leg->found->names_count; i++)
		if (json_array_append_new(names, json_string(leg->found->names[i].name)) != 0)
			out->lost = 1;
	object_put(out, object, "names", names);
}

static void date_put(struct output *out, json_t *object, const char *key, int64_t time_s)
{
	char date[32];

	date_iso(time_s, date, sizeof date);
	object_put_text(out, object, key, time_s ? date : NULL);
}

static void leg_past_put(const struct verdict *v, json_t *object,
			 const struct fencer_target_report *report,
			 const struct fencer_leg_report *leg)
{
	static const struct fence_past none;
	const struct fence_past *past = v->history_known
						? &v->proofs.pasts[report->target][leg->leg]
						: &none;
	enum standing standing = leg_standing(v, report, leg);
	struct output *out = &v->run->out;

	date_put(out, object, "last_success", past->success_s);
	object_put(out, object, "last_success_days",
		   past->success_s ? json_integer(fence_proof_age_days(past->success_s, v->now_s))
				   : json_null());
	object_put_boolean(out, object, "overdue",
			   standing != STANDING_RECENT && standing != STANDING_UNKNOWN);
	object_put_boolean(out, object, "changed",
			   standing == STANDING_CHANGED || standing == STANDING_UNNAMED);
	date_put(out, object, "last_failure", past->failure_s);
	object_put_text(out, object, "last_failure_reason", past->failure_s ? past->failure : NULL);
}

static json_t *leg_object(const struct verdict *v, const struct fencer_target_report *report,
			  const struct fencer_leg_report *leg)
{
	const struct fence_conf *conf = v->run->conf;
	struct output *out = &v->run->out;
	json_t *object = fence_leg_object(out, conf, &conf->targets[report->target].legs[leg->leg],
					  leg);
	object_put_boolean(out, object, "ok", leg_passes(v, report, leg));
	leg_found_put(out, object, leg);
	leg_past_put(v, object, report, leg);
	return object;
}

/* ---- one target ---- */

static json_t *target_doubts(const struct verdict *v, size_t target)
{
	struct output *out = &v->run->out;
	json_t *doubts = json_array();
	char text[FENCE_SENTENCE_MAX];

	for (size_t i = 0; i < v->doubts.count; i++) {
		const struct fence_doubt *doubt = &v->doubts.items[i];
		json_t *object;

		if (doubt->target != target)
			continue;
		object = json_object();
		fence_doubt_text(v->run->conf, doubt, text, sizeof text);
		object_put_text(out, object, "other", v->run->conf->targets[doubt->other].name);
		object_put_text(out, object, "plug", doubt->plug);
		object_put_text(out, object, "name", doubt->name[0] ? doubt->name : NULL);
		object_put_text(out, object, "message", text);
		if (json_array_append_new(doubts, object) != 0)
			out->lost = 1;
	}
	return doubts;
}

static void target_object_show(struct verdict *v, const struct fencer_target_report *report,
			       const struct target_verdict *judged)
{
	struct output *out = &v->run->out;
	json_t *object = fence_target_object(out, v->run->conf, v->report->op, report);
	json_t *legs = json_array();
	char sentence[FENCE_SENTENCE_MAX];

	target_sentence(v, report, sentence, sizeof sentence);
	object_put_boolean(out, object, "ok", judged->broken_count == 0);
	object_put(out, object, "can_be_fenced",
		   judged->ability == ABILITY_PROVEN || judged->ability == ABILITY_NONE
			   ? json_boolean(judged->ability == ABILITY_PROVEN)
			   : json_null());
	object_put_text(out, object, "verdict", sentence);
	object_put(out, object, "doubts", target_doubts(v, report->target));
	for (size_t i = 0; i < report->legs_count; i++)
		if (json_array_append_new(legs, leg_object(v, report, &report->legs[i])) != 0)
			out->lost = 1;
	object_put(out, object, "legs", legs);
	output_object(out, object);
}

/* ---- many targets ---- */

/* Is everything well with the target, so that there is nothing to say of it alone? */
static int target_is_plain(const struct verdict *v, const struct fencer_target_report *report)
{
	for (size_t i = 0; i < report->legs_count; i++)
		if (!leg_passes(v, report, &report->legs[i]) ||
		    leg_ability(v, report, &report->legs[i]) != ABILITY_PROVEN)
			return 0;
	for (size_t i = 0; i < v->doubts.count; i++)
		if (v->doubts.items[i].target == report->target)
			return 0;
	return 1;
}

static const struct fence_device *device_of(const struct verdict *v,
					    const struct fencer_target_report *report, size_t i)
{
	const struct fence_conf *conf = v->run->conf;

	return &conf->devices[conf->targets[report->target].legs[report->legs[i].leg].device];
}

/* Is the same to be said of the past of both? */
static int pasts_match(const struct verdict *v, const struct fencer_target_report *a,
		       const struct fencer_target_report *b, size_t i)
{
	char x[80], y[80];

	return strcmp(leg_past_cell(v, a, &a->legs[i], x, sizeof x).text,
		      leg_past_cell(v, b, &b->legs[i], y, sizeof y).text) == 0;
}

/* Would the rows of two plain targets differ in the names only? */
static int targets_match(const struct verdict *v, const struct fencer_target_report *a,
			 const struct fencer_target_report *b)
{
	const struct fence_target *targets = v->run->conf->targets;

	if (a->legs_count != b->legs_count)
		return 0;
	for (size_t i = 0; i < a->legs_count; i++) {
		const struct fencer_leg_report *x = &a->legs[i], *y = &b->legs[i];

		if (targets[a->target].legs[x->leg].level !=
			    targets[b->target].legs[y->leg].level ||
		    x->state != y->state ||
		    strcmp(device_of(v, a, i)->agent, device_of(v, b, i)->agent) != 0 ||
		    !pasts_match(v, a, b, i))
			return 0;
	}
	return 1;
}

/* One row for a device of each of the `count` targets, which match. */
static void group_leg_show(struct verdict *v, const size_t *group, size_t count, size_t i,
			   const char **names)
{
	const struct fence_conf *conf = v->run->conf;
	const struct fencer_target_report *first = &v->report->targets[group[0]];
	const struct fencer_leg_report *leg = &first->legs[i];
	const struct fence_device *device = device_of(v, first, i);
	char targets[FENCE_LIST_MAX], devices[FENCE_LIST_MAX], level[24], where[FENCE_LABEL_MAX];
	char result[FENCE_REASON_MAX], past[80];
	const struct output_cell cells[] = {
		{ i ? "" : targets, STYLE_PLAIN },
		{ level, STYLE_PLAIN },
		{ devices, STYLE_PLAIN },
		{ where, STYLE_FAINT },
		leg_result_cell(v, first, device, leg, result, sizeof result),
		leg_past_cell(v, first, leg, past, sizeof past),
	};

	for (size_t k = 0; k < count; k++)
		names[k] = conf->targets[v->report->targets[group[k]].target].name;
	hostlist_fold(names, count, targets, sizeof targets);
	for (size_t k = 0; k < count; k++)
		names[k] = device_of(v, &v->report->targets[group[k]], i)->name;
	hostlist_fold(names, count, devices, sizeof devices);
	snprintf(level, sizeof level, "level %u",
		 conf->targets[first->target].legs[leg->leg].level);
	snprintf(where, sizeof where, "(%s)", device->agent);
	output_row(&v->run->out, cells, 6);
}

/* Rows for targets[i] and all behind it that match it. */
static void group_show(struct verdict *v, size_t i, unsigned char *shown)
{
	const struct fencer_report *report = v->report;
	size_t *group = calloc(report->targets_count, sizeof *group);
	const char **names = calloc(report->targets_count, sizeof *names);
	size_t count = 0;

	v->run->out.lost |= !group || !names;
	for (size_t k = i; group && names && k < report->targets_count; k++) {
		if (shown[k] || !target_is_plain(v, &report->targets[k]) ||
		    !targets_match(v, &report->targets[i], &report->targets[k]))
			continue;
		shown[k] = 1;
		group[count++] = k;
	}
	for (size_t j = 0; count > 0 && j < report->targets[i].legs_count; j++)
		group_leg_show(v, group, count, j, names);
	free(group);
	free(names);
}

/* The rows of one target, or, where there are many, of all of which the same is to be said. */
static void target_show(struct verdict *v, size_t i, unsigned char *shown)
{
	const struct fencer_target_report *target = &v->report->targets[i];

	if (shown[i])
		return;
	if (v->report->targets_count > FENCE_ROWS_MAX && target_is_plain(v, target)) {
		group_show(v, i, shown);
		return;
	}
	for (size_t j = 0; j < target->legs_count; j++)
		leg_show(v, target, j);
}

/* ---- the whole ---- */

struct verdict_lines {
	struct output *out;
	enum output_style style;
	const char *lead;
};

static void verdict_line(void *arg, const char *text)
{
	struct verdict_lines *lines = arg;

	output_line(lines->out, lines->style, "%s %s", lines->lead, text);
}

/* One target: its sentence. Several: numbers first, then a line for each thing to know. What to
 * do about it stands with its device, above. */
static void verdict_lines_show(struct verdict *v, size_t passed, size_t proven, size_t doubtful)
{
	size_t count = v->report->targets_count;
	struct verdict_lines lines = {
		.out = &v->run->out,
		.style = passed < count	  ? STYLE_BAD
			 : proven < count ? STYLE_WARN
					  : STYLE_GOOD,
		.lead = count > 1 ? "        " : "VERDICT:",
	};
	char text[FENCE_SENTENCE_MAX], more[48] = "";

	if (count == 1) {
		target_sentence(v, &v->report->targets[0], text, sizeof text);
		verdict_line(&lines, text);
		return;
	}
	if (doubtful > 0)
		snprintf(more, sizeof more, ", of %zu it is not proven", doubtful);
	output_line(lines.out, lines.style, "VERDICT: %zu of %zu targets can be fenced%s%s", proven,
		    count, more, passed == count && proven == count ? "." : ":");
	targets_sentences(v, verdict_line, &lines);
}

static void warned_show(struct verdict *v, const struct warned *warned, const char *what)
{
	char list[FENCE_LIST_MAX] = "";

	if (warned->count == 0)
		return;
	for (size_t i = 0; warned->count <= WARNED_MAX && i < warned->count; i++)
		text_join(list, sizeof list, ", ", "%s by %s", warned->first[i].target,
			  warned->first[i].label);
	if (warned->count > WARNED_MAX)
		hostlist_fold(warned->targets, warned->targets_count, list, sizeof list);
	output_line(&v->run->out, STYLE_WARN,
		    "WARNING: %s: %s; test with --for-real while the node is out of use", what,
		    list);
}

static void doubts_show(struct verdict *v)
{
	char text[FENCE_SENTENCE_MAX];
	size_t shown = 0;

	for (size_t i = 0; i < v->doubts.count; i++) {
		const struct fence_doubt *doubt = &v->doubts.items[i];
		int told = 0;

		/* Two targets of this test that share a plug have a doubt each. */
		for (size_t k = 0; k < i && !doubt->name[0]; k++)
			told |= !v->doubts.items[k].name[0] &&
				v->doubts.items[k].target == doubt->other &&
				v->doubts.items[k].other == doubt->target;
		if (told || ++shown > DOUBTS_MAX)
			continue;
		fence_doubt_text(v->run->conf, doubt, text, sizeof text);
		output_line(&v->run->out, STYLE_WARN, "WARNING: %s", text);
	}
	if (shown > DOUBTS_MAX)
		output_line(&v->run->out, STYLE_WARN, "WARNING: %zu more plugs of this kind",
			    shown - DOUBTS_MAX);
}

static void verdict_load(struct verdict *v)
{
	struct err err = { 0 };

	v->now_s = (int64_t)time(NULL);
	v->history_known = fence_proofs_load(&v->proofs, v->run->conf, &err) == 0;
	if (!v->history_known)
		cli_warn(v->run->cli, "%s%s%s", err.text, err.next[0] ? "; " : "", err.next);
	else if (v->proofs.skipped > 0)
		cli_warn(v->run->cli, "%s: %zu damaged lines were left out",
			 v->run->conf->history_path, v->proofs.skipped);
	fence_doubts_find(&v->doubts, v->run->conf, v->report);
	v->run->out.lost |= v->doubts.lost;
}

/* Which devices should be tested for real, and why. */
static void warnings_show(struct verdict *v, const struct warned *warned)
{
	char aged[64];

	snprintf(aged, sizeof aged, "last real success more than %u days ago",
		 v->run->conf->test_age_days);
	warned_show(v, &warned[STANDING_NEVER], "never fenced for real");
	warned_show(v, &warned[STANDING_CHANGED], "changed since it was proven");
	warned_show(v, &warned[STANDING_UNNAMED], "not proven for this device");
	warned_show(v, &warned[STANDING_OLD], aged);
}

int fence_verdict_show(struct fence_run *run, const struct fencer_report *report)
{
	struct verdict v = { .run = run, .report = report };
	struct warned warned[STANDINGS_COUNT] = { 0 };
	unsigned char *shown = calloc(report->targets_count, 1);
	const char **names = calloc(STANDINGS_COUNT * (report->targets_count + 1), sizeof *names);
	size_t passed = 0, proven = 0, doubtful = 0;

	if (!names || !shown) {
		free(names);
		free(shown);
		cli_warn(run->cli, "out of memory");
		return CLI_EXIT_NOT;
	}
	for (size_t i = 0; i < STANDINGS_COUNT; i++)
		warned[i].targets = names + i * (report->targets_count + 1);
	verdict_load(&v);
	output_begin(&run->out, NULL, 0);
	for (size_t i = 0; i < report->targets_count; i++) {
		const struct fencer_target_report *target = &report->targets[i];
		struct target_verdict judged = target_judge(&v, target);

		passed += judged.broken_count == 0 && target->rc == 0;
		proven += judged.ability == ABILITY_PROVEN;
		doubtful += judged.ability == ABILITY_PERHAPS || judged.ability == ABILITY_ONCE;
		for (size_t j = 0; j < target->legs_count; j++)
			leg_warn(&v, target, j, warned);
		target_show(&v, i, shown);
		target_object_show(&v, target, &judged);
	}
	output_end(&run->out);
	verdict_lines_show(&v, passed, proven, doubtful);
	doubts_show(&v);
	warnings_show(&v, warned);
	fence_proofs_free(&v.proofs);
	fence_doubts_free(&v.doubts);
	free(names);
	free(shown);
	return passed == report->targets_count ? CLI_EXIT_OK : CLI_EXIT_NOT;
}
