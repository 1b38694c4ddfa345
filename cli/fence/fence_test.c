/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_test.c - `holdfast fence test`: find out whether targets can be fenced.
 */
#include <stdlib.h>
#include <unistd.h>

#include "cli/fence/fence.h"
#include "cli/fence/fence_change.h"
#include "host/cluster_file.h"

/* Targets that a test for real found switched off. */
struct found_off {
	size_t *targets;
	size_t count;
};

/* Does one whole level read off? That is what proves a target off. */
static int is_off(const struct fence_conf *conf, const struct fencer_target_report *report)
{
	const struct fence_leg *legs = conf->targets[report->target].legs;

	for (size_t i = 0, end; i < report->legs_count; i = end) {
		int off = 1;

		for (end = i; end < report->legs_count && legs[end].level == legs[i].level; end++)
			off &= report->legs[end].ran && report->legs[end].rc == 0 &&
			       report->legs[end].state == POWER_OFF;
		if (off)
			return 1;
	}
	return 0;
}

/* Before power is cut for a test: whose is it, as the devices see it, and which target is off? */
static int outlets_check(struct fence_run *run, struct found_off *found)
{
	struct fencer_report *report = NULL;
	int status = fence_report_make(run, FENCER_TEST, 1, &report);

	if (status)
		return status;
	if (report->cancelled) {
		cli_warn(run->cli, "cancelled");
		status = CLI_EXIT_NOT;
	} else {
		status = fence_confirm_outlets(run, report);
	}
	found->targets = calloc(report->targets_count, sizeof *found->targets);
	if (!found->targets) {
		cli_warn(run->cli, "out of memory");
		status = CLI_EXIT_NOT;
	}
	for (size_t i = 0; found->targets && i < report->targets_count; i++)
		if (is_off(run->conf, &report->targets[i]))
			found->targets[found->count++] = report->targets[i].target;
	fencer_report_free(report);
	return status;
}

/* A test for real ends with power on. Switch off again what was off before: somebody may have fenced it.
 * The state goes into the report of the test. */
static int off_restore(const struct fence_run *run, const struct found_off *found,
		       struct fencer_report *tested)
{
	struct fence_run again = *run;
	struct fencer_report *report = NULL;
	int status;

	again.targets = found->targets;
	again.targets_count = found->count;
	status = fence_report_make(&again, FENCER_OFF, 0, &report);
	if (status)
		return status;
	for (size_t i = 0; i < report->targets_count; i++) {
		const struct fencer_target_report *target = &report->targets[i];
		const char *name = run->conf->targets[target->target].name;

		for (size_t k = 0; k < tested->targets_count; k++)
			if (tested->targets[k].target == target->target)
				tested->targets[k].state = target->state;
		if (fence_is_proven(FENCER_OFF, target)) {
			cli_warn(run->cli, "%s was off before the test, and is off again", name);
			continue;
		}
		cli_warn(run->cli, "%s was off before the test, and is NOT PROVEN off again: %s",
			 name, target->message);
		status = CLI_EXIT_NOT;
	}
	fencer_report_free(report);
	return status;
}

static int targets_test(struct fence_run *run, enum fencer_op op, const struct found_off *found)
{
	struct fencer_report *report = NULL;
	struct fence_proofs before = { 0 };
	struct err err = { 0 };
	char path[PATH_MAX];
	int status, restored = 0;

	/* Where the history cannot be read, the verdict says so. */
	if (fence_proofs_load(&before, run->conf, &err) != 0)
		fence_proofs_free(&before);
	status = fence_report_make(run, op, 0, &report);
	if (status) {
		fence_proofs_free(&before);
		return status;
	}
	if (found->count > 0 && !report->cancelled)
		restored = off_restore(run, found, report);
	status = fence_verdict_show(run, report);
	if (op == FENCER_TEST && access(cluster_file_path(path, CLUSTER_FILE_APPLIED), F_OK) == 0)
		output_line(&run->out, STYLE_PLAIN,
			    "That is as seen from this node; test on each node.");
	if (before.pasts)
		fence_change_warn(run, &before, report);
	fence_proofs_free(&before);
	status = fence_report_end(run, report, status);
	return restored ? restored : status;
}

static int test_act(struct fence_run *run, enum fencer_op op)
{
	struct found_off found = { 0 };
	int status = fence_confirm(run, op);

	if (status == 0 && op == FENCER_TEST_REAL)
		status = outlets_check(run, &found);
	if (status == 0)
		status = targets_test(run, op, &found);
	free(found.targets);
	return status;
}

int fence_test_run(struct cli *cli)
{
	if (cli->yes && !cli->for_real)
		return cli_usage(cli, "--yes has no meaning without --for-real");
	return fence_operate(cli, cli->for_real ? FENCER_TEST_REAL : FENCER_TEST, test_act);
}
