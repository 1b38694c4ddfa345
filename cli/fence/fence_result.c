/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_result.c - results of status, on, off and reboot; see fence.h.
 */
#include <stdlib.h>
#include <string.h>

#include "base/hostlist.h"
#include "cli/fence/fence.h"

/* What to write in the second column. */
static struct output_cell result_cell(enum fencer_op op, const struct fencer_target_report *report,
				      int proven, char *text, size_t size)
{
	char reason[FENCE_REASON_MAX];

	if (report->rc)
		fence_reason(report->rc, report->message, report->next, reason, sizeof reason);
	else
		snprintf(reason, sizeof reason, "not proven, power is %s",
			 power_word(report->state));
	if (op == FENCER_STATUS && proven) {
		snprintf(text, size, "%s", power_word(report->state));
		return (struct output_cell){ text,
					     report->state == POWER_ON ? STYLE_GOOD : STYLE_WARN };
	}
	if (proven) {
		snprintf(text, size, "%s",
			 op == FENCER_OFF  ? "off, proven"
			 : op == FENCER_ON ? "on, proven"
					   : "rebooted, off and on proven");
		return (struct output_cell){ text, STYLE_GOOD };
	}
	if (op == FENCER_REBOOT && report->off_proven) {
		/* The node is fenced, whatever became of the `on`. */
		snprintf(text, size, "FENCED (off proven), but not back on: %s", reason);
		return (struct output_cell){ text, STYLE_WARN };
	}
	if (report->rc == 0)
		snprintf(text, size, "FAILED: %s", reason);
	else if (op == FENCER_STATUS)
		snprintf(text, size, "unknown, %s", reason);
	else
		snprintf(text, size, "FAILED %s (power is %s)", reason, power_word(report->state));
	return (struct output_cell){ text, STYLE_BAD };
}

/* Devices that failed on the way, unless the target's own line has said the same. */
static void result_legs_show(struct fence_run *run, const struct fencer_target_report *report)
{
	const struct fence_target *target = &run->conf->targets[report->target];

	for (size_t i = 0; i < report->legs_count; i++) {
		const struct fencer_leg_report *leg = &report->legs[i];
		char label[FENCE_LABEL_MAX], reason[FENCE_REASON_MAX];

		if (!leg->ran || leg->rc == 0)
			continue;
		if (report->legs_count == 1 && report->message && leg->message &&
		    strcmp(report->message, leg->message) == 0)
			continue;
		fence_leg_label(run->conf, &target->legs[leg->leg], label, sizeof label);
		fence_reason(
			leg->rc,
			fence_leg_message(&run->conf->devices[target->legs[leg->leg].device], leg),
			leg->next, reason, sizeof reason);
		output_line(&run->out, STYLE_WARN, "    level %u %s: %s",
			    target->legs[leg->leg].level, label, reason);
	}
}

static void result_object_show(struct fence_run *run, enum fencer_op op,
			       const struct fencer_target_report *report)
{
	const struct fence_target *target = &run->conf->targets[report->target];
	json_t *object = fence_target_object(&run->out, run->conf, op, report);
	json_t *legs = json_array();

	for (size_t i = 0; i < report->legs_count; i++)
		if (json_array_append_new(legs, fence_leg_object(&run->out, run->conf,
								 &target->legs[report->legs[i].leg],
								 &report->legs[i])) != 0)
			run->out.lost = 1;
	object_put(&run->out, object, "legs", legs);
	output_object(&run->out, object);
}

static void result_target_show(struct fence_run *run, enum fencer_op op,
			       const struct fencer_target_report *report, int proven)
{
	char text[FENCE_REASON_MAX + 64], level[FENCE_LABEL_MAX + 32], elapsed[32];
	const struct output_cell cells[] = {
		{ run->conf->targets[report->target].name, STYLE_PLAIN },
		result_cell(op, report, proven, text, sizeof text),
		{ level, STYLE_PLAIN },
		{ elapsed, STYLE_FAINT },
	};

	fence_level_label(run->conf, report, level, sizeof level);
	fence_elapsed(report->elapsed_ms, elapsed, sizeof elapsed);
	/* A long reason would push the columns of all the others aside. */
	output_row(&run->out, cells, proven ? 4 : 2);
	result_legs_show(run, report);
	result_object_show(run, op, report);
}

/* ---- many targets ---- */

/* Went all as it should, by the first device asked? Then there is nothing to say of this target alone. */
static int result_is_plain(enum fencer_op op, const struct fencer_target_report *report)
{
	if (!fence_is_proven(op, report))
		return 0;
	for (size_t i = 0; i < report->legs_count; i++)
		if (report->legs[i].ran && report->legs[i].rc)
			return 0;
	return 1;
}

/* targets[i], and all behind it of which the same is to be said, in one row. */
static void result_group_show(struct fence_run *run, const struct fencer_report *report, size_t i,
			      unsigned char *shown, const char **names)
{
	const struct fencer_target_report *first = &report->targets[i];
	char text[FENCE_REASON_MAX + 64], list[FENCE_LIST_MAX], level[24] = "", elapsed[48];
	int64_t longest_ms = 0;
	size_t count = 0;
	const struct output_cell cells[] = {
		{ list, STYLE_PLAIN },
		result_cell(report->op, first, 1, text, sizeof text),
		{ level, STYLE_PLAIN },
		{ elapsed, STYLE_FAINT },
	};

	for (size_t k = i; k < report->targets_count; k++) {
		const struct fencer_target_report *target = &report->targets[k];

		if (shown[k] || !result_is_plain(report->op, target) ||
		    target->level != first->level || target->state != first->state)
			continue;
		shown[k] = 1;
		names[count++] = run->conf->targets[target->target].name;
		if (target->elapsed_ms > longest_ms)
			longest_ms = target->elapsed_ms;
	}
	hostlist_fold(names, count, list, sizeof list);
	if (first->level > 0)
		snprintf(level, sizeof level, "level %u", first->level);
	snprintf(elapsed, sizeof elapsed, "%s%.2f s", count > 1 ? "up to " : "",
		 (double)longest_ms / 1000.0);
	output_row(&run->out, cells, 4);
}

static void results_show(struct fence_run *run, const struct fencer_report *report)
{
	int folds = report->targets_count > FENCE_ROWS_MAX;
	unsigned char *shown = calloc(report->targets_count + 1, 1);
	const char **names = calloc(report->targets_count + 1, sizeof *names);

	for (size_t i = 0; i < report->targets_count; i++) {
		const struct fencer_target_report *target = &report->targets[i];

		if (!folds || !shown || !names || !result_is_plain(report->op, target)) {
			result_target_show(run, report->op, target,
					   fence_is_proven(report->op, target));
			continue;
		}
		if (!shown[i])
			result_group_show(run, report, i, shown, names);
		result_object_show(run, report->op, target);
	}
	free(shown);
	free(names);
}

/* "38 of 40 proven, not node[3,7]" */
static void result_sum_show(struct fence_run *run, const struct fencer_report *report,
			    size_t failed)
{
	const char **names = calloc(report->targets_count + 1, sizeof *names);
	char list[FENCE_LIST_MAX] = "";
	size_t count = 0;

	for (size_t i = 0; names && i < report->targets_count; i++)
		if (!fence_is_proven(report->op, &report->targets[i]))
			names[count++] = run->conf->targets[report->targets[i].target].name;
	if (names && report->targets_count > FENCE_ROWS_MAX)
		hostlist_fold(names, count, list, sizeof list);
	free(names);
	output_line(&run->out, failed ? STYLE_BAD : STYLE_GOOD, "%zu of %zu %s%s%s",
		    report->targets_count - failed, report->targets_count,
		    report->op == FENCER_STATUS ? "read" : "proven", list[0] ? ", not " : "", list);
}

int fence_result_show(struct fence_run *run, const struct fencer_report *report)
{
	size_t failed = 0;

	for (size_t i = 0; i < report->targets_count; i++)
		failed += !fence_is_proven(report->op, &report->targets[i]);
	output_begin(&run->out, NULL, 0);
	results_show(run, report);
	output_end(&run->out);
	if (report->targets_count > 1)
		result_sum_show(run, report, failed);
	if (failed)
		return CLI_EXIT_NOT;
	if (report->op == FENCER_STATUS && report->targets_count == 1)
		return report->targets[0].state == POWER_ON    ? CLI_EXIT_OK
		       : report->targets[0].state == POWER_OFF ? CLI_EXIT_OFF
							       : CLI_EXIT_NOT;
	return CLI_EXIT_OK;
}
