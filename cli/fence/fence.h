/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence.h - what the subcommands of `holdfast fence` share.
 *
 * Callers: the fence*.c files of this folder.
 * Ownership: a struct fence_run is opened by fence_run_open() and closed by fence_run_close();
 * the views below own nothing.
 */
#ifndef HOLDFAST_CLI_FENCE_H
#define HOLDFAST_CLI_FENCE_H

#include <stddef.h>
#include <stdint.h>

#include "base/hostlist.h"
#include "cli/common/command.h"
#include "cli/common/output.h"
#include "fence-agents/fencer/fence_identity.h"
#include "fence-agents/fencer/fencer.h"

/* One operation on the targets of the command line. */
struct fence_run {
	const struct cli *cli;
	struct fence_conf *conf;
	size_t *targets; /* indices into conf->targets, each once, in the order asked for */
	size_t targets_count;
	struct output out;
};

/* ---- fence_targets.c ---- */

/* Load the cluster file and find the targets. 0, or the exit status after a message. */
int fence_run_open(struct fence_run *run, const struct cli *cli);
void fence_run_close(struct fence_run *run);

/* Expand the arguments of the command line as host lists. 0, or the exit status after a message.
 * The list lives in *memory, which is the caller's to free in any case. */
int fence_names_expand(const struct cli *cli, struct hostlist *names, void **memory);

/* ---- subcommands; each returns the exit status ---- */

int fence_agents_run(struct cli *cli);
int fence_list_run(struct cli *cli);
int fence_status_run(struct cli *cli);
int fence_on_run(struct cli *cli);
int fence_off_run(struct cli *cli);
int fence_reboot_run(struct cli *cli);
int fence_test_run(struct cli *cli);
int fence_history_run(struct cli *cli);
int fence_ack_run(struct cli *cli);

/* ---- fence_operate.c; each returns 0, or the exit status after a message ---- */

/* Find the targets of the command line and call `act`. With --dry-run show the plan instead. */
int fence_operate(const struct cli *cli, enum fencer_op op,
		  int (*act)(struct fence_run *run, enum fencer_op op));

/* An `act` that runs the fencer and shows its results. */
int fence_act(struct fence_run *run, enum fencer_op op);

/* An `act` for off and reboot. It asks first where a mistake is likely, and tells lockd after. */
int fence_act_cut(struct fence_run *run, enum fencer_op op);

/* Run the fencer, and show its progress. `unrecorded`: leave no history. */
int fence_report_make(struct fence_run *run, enum fencer_op op, int unrecorded,
		      struct fencer_report **report);

/* Print the warnings of a report and free it. Returns `status` unless the run was cancelled. */
int fence_report_end(const struct fence_run *run, struct fencer_report *report, int status);

/* What would run, and nothing does; fence_plan.c. */
int fence_plan_show(struct fence_run *run, enum fencer_op op);

/* ---- fence_installed.c ---- */

/* Look up the agents of the devices that are asked for (NULL: all). Their paths go to `paths`, by device
 * and the caller's to free; each one that is missing is told on stderr, and counted. */
size_t fence_agents_find(const struct cli *cli, const struct fence_conf *conf,
			 const unsigned char *asked, char **paths);

/* Tell each option that the agents found do not have, by their metadata. Returns how many. */
size_t fence_options_check(const struct cli *cli, const struct fence_conf *conf,
			   char *const *paths);

/* Names of targets for the shell, the last one of a host list; fence_targets.c. */
void fence_targets_complete(const struct cli *cli);

/* Options of the subcommands that act on targets; cmd_fence.c. */
extern struct fence_given {
	int all, dry_run;
	unsigned parallel; /* 0: as configured */
} fence_given;

extern const struct option_row fence_history_options[]; /* fence_history.c */
extern const struct option_row fence_ack_options[];	/* fence_ack.c */

/* What neither --yes nor --dry-run gets past. Returns 0, or the exit status after a message. */
int fence_refuse(const struct fence_run *run, enum fencer_op op);

/* Ask before a power cut that may be a mistake; fence_confirm.c. Each returns 0 to go on, or the
 * exit status after a message. _shared asks if the file gives an outlet to another target too.
 * _outlets asks if a test has shown that an outlet may feed another machine. */
int fence_confirm(const struct fence_run *run, enum fencer_op op);
int fence_confirm_shared(const struct fence_run *run);
int fence_confirm_outlets(const struct fence_run *run, const struct fencer_report *report);

/* Results of status, on, off, reboot; fence_result.c. Returns the exit status. */
int fence_result_show(struct fence_run *run, const struct fencer_report *report);

/* Results of a test with verdict and past successes; fence_verdict.c. Returns the exit status. */
int fence_verdict_show(struct fence_run *run, const struct fencer_report *report);

/* ---- views; fence_view.c ---- */

enum {
	FENCE_LABEL_MAX = 600,
	FENCE_REASON_MAX = 1024,
	FENCE_LIST_MAX = 4096, /* of folded names */
	/* With more targets those of which the same is to be said share a row. */
	FENCE_ROWS_MAX = 16,
};

/* "bmc1" or "pdu-a:3,4". */
void fence_leg_label(const struct fence_conf *conf, const struct fence_leg *leg, char *out,
		     size_t size);

/* "level 2 pdu-a:3 + pdu-b:3": the devices that decided; "" when none did. */
void fence_level_label(const struct fence_conf *conf, const struct fencer_target_report *report,
		       char *out, size_t size);

/* "cause: message; next", as far as they are known. */
void fence_reason(int rc, const char *message, const char *next, char *out, size_t size);

/* The message of a leg beside which its device stands anyway: without the device's name in front,
 * and without the word "probe", which is what a test does. */
const char *fence_leg_message(const struct fence_device *device,
			      const struct fencer_leg_report *report);

/* "0.21 s" */
void fence_elapsed(int64_t elapsed_ms, char *out, size_t size);

/* Is the operation proven for the target? Proof is looked at once more, apart from the result
 * code: success without proof is none (rule S1). */
int fence_is_proven(enum fencer_op op, const struct fencer_target_report *report);

/* Members that every report object has. */
json_t *fence_target_object(struct output *out, const struct fence_conf *conf, enum fencer_op op,
			    const struct fencer_target_report *report);
json_t *fence_leg_object(struct output *out, const struct fence_conf *conf,
			 const struct fence_leg *leg, const struct fencer_leg_report *report);

/* Options of a device with secrets as "(set)": as text "ip=10.0.0.7 password=(set)" (the caller
 * frees it; NULL without memory) and as an object. */
char *fence_options_text(const struct fence_device *device);
json_t *fence_options_object(struct output *out, const struct fence_device *device);

/* Does the device ask a human? */
int fence_device_is_human(const struct fence_device *device);

#endif
