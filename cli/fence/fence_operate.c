/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_operate.c - the steps that status, on, off, reboot and test share; see fence.h.
 */
#include "cli/fence/fence.h"
#include "cli/fence/fence_lockd.h"
#include "cli/fence/progress.h"

int fence_report_make(struct fence_run *run, enum fencer_op op, int unrecorded,
		      struct fencer_report **report)
{
	struct progress progress;
	struct err err = { 0 };
	struct fencer_request request = {
		.conf = run->conf,
		.op = op,
		.targets = run->targets,
		.targets_count = run->targets_count,
		.timeout_ms = run->cli->timeout_ms,
		.parallel = fence_given.parallel,
		.unrecorded = unrecorded,
	};
	int shown = progress_init(&progress, run->cli, run->conf);
	int rc;

	if (shown) {
		request.progress = progress_update;
		request.progress_arg = &progress;
	}
	rc = fencer_run(&request, report, &err);
	if (shown)
		progress_end(&progress);
	return rc ? cli_fail(run->cli, &err) : 0;
}

int fence_report_end(const struct fence_run *run, struct fencer_report *report, int status)
{
	for (size_t i = 0; i < report->warnings_count; i++)
		cli_warn(run->cli, "warning: %s", report->warnings[i]);
	if (report->history_error)
		cli_warn(run->cli, "%s", report->history_error);
	if (report->cancelled) {
		cli_warn(run->cli, "cancelled");
		status = CLI_EXIT_NOT;
	}
	fencer_report_free(report);
	return status;
}

int fence_act(struct fence_run *run, enum fencer_op op)
{
	struct fencer_report *report = NULL;
	int status = fence_report_make(run, op, 0, &report);

	return status ? status : fence_report_end(run, report, fence_result_show(run, report));
}

int fence_act_cut(struct fence_run *run, enum fencer_op op)
{
	struct fencer_report *report = NULL;
	int status = fence_confirm(run, op);
	json_t *peers;

	if (status == 0)
		status = fence_confirm_shared(run);
	if (status)
		return status;
	peers = fence_lockd_peers(run);
	status = fence_report_make(run, op, 0, &report);
	if (status == 0) {
		status = fence_result_show(run, report);
		fence_lockd_tell(run, peers, report);
		status = fence_report_end(run, report, status);
	}
	json_decref(peers);
	return status;
}

int fence_operate(const struct cli *cli, enum fencer_op op,
		  int (*act)(struct fence_run *run, enum fencer_op op))
{
	struct fence_run run;
	int status = fence_run_open(&run, cli);

	if (status)
		return status;
	status = fence_refuse(&run, op);
	if (status == 0)
		status = fence_given.dry_run ? fence_plan_show(&run, op) : act(&run, op);
	status = output_finish(&run.out, cli, status);
	fence_run_close(&run);
	return status;
}

int fence_status_run(struct cli *cli)
{
	return fence_operate(cli, FENCER_STATUS, fence_act);
}

int fence_on_run(struct cli *cli)
{
	return fence_operate(cli, FENCER_ON, fence_act);
}

int fence_off_run(struct cli *cli)
{
	return fence_operate(cli, FENCER_OFF, fence_act_cut);
}

int fence_reboot_run(struct cli *cli)
{
	return fence_operate(cli, FENCER_REBOOT, fence_act_cut);
}
