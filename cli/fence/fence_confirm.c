/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_confirm.c - ask before a power cut that may be a mistake.
 *
 * It asks for --all, for this machine itself, for an outlet that may feed another machine, and for
 * every real test. A real test of this machine itself is refused.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/hostlist.h"
#include "cli/common/ask.h"
#include "cli/common/members.h"
#include "cli/fence/fence.h"
#include "cli/fence/fence_outlets.h"
#include "cluster/client/clusterd_client_io.h"

enum { NAMES_MAX = 1024, ANSWER_MAX = 300, STATUS_MS = 2000 };

/* The target that is this machine; NULL when it is not among them. */
static const char *self_find(const struct fence_run *run)
{
	for (size_t i = 0; i < run->targets_count; i++) {
		const struct fence_target *target = &run->conf->targets[run->targets[i]];

		assert(target->name);
		if (fence_target_is_self(target))
			return target->name;
	}
	return NULL;
}

/* The targets as a host list; "" without memory. */
static void names_fold(const struct fence_run *run, char *out, size_t size)
{
	const char **names = calloc(run->targets_count, sizeof *names);

	out[0] = '\0';
	for (size_t i = 0; names && i < run->targets_count; i++)
		names[i] = run->conf->targets[run->targets[i]].name;
	if (names)
		hostlist_fold(names, run->targets_count, out, size);
	free(names);
}

static int answer_is(const struct fence_run *run, const char *prompt, const char *wanted)
{
	char answer[ANSWER_MAX];

	if (ask_line(prompt, answer, sizeof answer) && strcmp(answer, wanted) == 0)
		return 0;
	cli_warn(run->cli, "not confirmed; nothing was done");
	return CLI_EXIT_NOT;
}

static int is_listed(json_t *statuses, const char *list, const char *name)
{
	const char *node;
	json_t *status;

	json_object_foreach (statuses, node, status) {
		if (member_is_true(status, "quorate") && member_has(status, list, name))
			return 1;
	}
	return 0;
}

/* Without a clusterd there is nothing to say. This node may be halted, so all are asked.
 * Returns 0 if the cluster itself switches a target: the test would blame the device for that. */
static int cluster_allows_test(const struct fence_run *run)
{
	json_t *status = NULL, *statuses;
	struct err err;
	int allows = 1;

	if (rpc_client_ask(&clusterd_daemon, "status", NULL, STATUS_MS, &status, &err) != 0)
		return 1;
	statuses = clusterd_ask_all(status, "status", STATUS_MS);
	for (size_t i = 0; i < run->targets_count; i++) {
		const char *name = run->conf->targets[run->targets[i]].name;

		if (is_listed(statuses, "switching", name)) {
			cli_warn(run->cli,
				 "the cluster is switching the power of %s; nothing was done; test "
				 "it when it is back",
				 name);
			allows = 0;
		}
		if (is_listed(statuses, "members", name))
			cli_warn(run->cli,
				 "warning: %s is in use, as a member of the cluster; "
				 "cmhaltnode -f %s moves its packages first",
				 name, name);
	}
	json_decref(statuses);
	json_decref(status);
	return allows;
}

int fence_refuse(const struct fence_run *run, enum fencer_op op)
{
	const char *self = self_find(run);

	if (op != FENCER_TEST_REAL)
		return 0;
	if (self)
		return cli_usage(run->cli,
				 "%s is this machine, and nobody would switch it on again; "
				 "test it for real from another one",
				 self);
	return cluster_allows_test(run) ? 0 : CLI_EXIT_NOT;
}

int fence_confirm(const struct fence_run *run, enum fencer_op op)
{
	const char *self = self_find(run);
	int is_test = op == FENCER_TEST_REAL, is_cut = op == FENCER_OFF || op == FENCER_REBOOT;
	char names[NAMES_MAX], wanted[ANSWER_MAX];

	if (run->cli->yes || !(is_test || (is_cut && (fence_given.all || self))))
		return 0;
	if (!ask_is_possible())
		return cli_usage(
			run->cli,
			"%s, and there is no terminal to ask on; give --yes if it is meant",
			is_test		  ? "--for-real cuts power"
			: fence_given.all ? "--all cuts the power of every target"
					  : "this cuts the power of this machine itself");
	names_fold(run, names, sizeof names);
	fprintf(stderr, "This cuts the power of %s%s%s%s.\n", names,
		op == FENCER_OFF ? "" : " and turns it on again",
		is_test ? ", once for each level" : "",
		!self			 ? ""
		: run->targets_count > 1 ? "; this machine itself is among them"
					 : "; it is this machine itself");
	if (self && op == FENCER_REBOOT)
		fputs("What is off when this machine goes off may stay so.\n", stderr);
	if (run->targets_count == 1 || !(is_test || fence_given.all)) {
		const char *name = self ? self : run->conf->targets[run->targets[0]].name;

		return answer_is(run,
				 self ? "Type the name of this machine to go on: "
				      : "Type the name of the target to go on: ",
				 name);
	}
	snprintf(wanted, sizeof wanted, "%zu", run->targets_count);
	return answer_is(run, "Type the number of targets to go on: ", wanted);
}

/* Say each doubt, and have the name of each target typed that may lose its power beside those that are
 * meant. */
static int others_confirm(const struct fence_run *run, const struct fence_doubts *doubts)
{
	char text[NAMES_MAX], prompt[NAMES_MAX];
	int status = 0;

	for (size_t i = 0; i < doubts->count; i++) {
		fence_doubt_text(run->conf, &doubts->items[i], text, sizeof text);
		cli_warn(run->cli, "warning: %s", text);
	}
	for (size_t i = 0; status == 0 && !run->cli->yes && i < doubts->count; i++) {
		const struct fence_doubt *doubt = &doubts->items[i];
		const char *other = run->conf->targets[doubt->other].name;
		size_t k = 0;

		while (k < i && doubts->items[k].other != doubt->other)
			k++;
		if (k < i || doubt->other == doubt->target)
			continue; /* asked already, or meant */
		if (!ask_is_possible())
			return cli_usage(
				run->cli,
				"this cuts the power of %s too, and there is no terminal to "
				"ask on; give --yes if it is meant",
				other);
		snprintf(prompt, sizeof prompt,
			 "%s may lose its power. Type its name if that is meant: ", other);
		status = answer_is(run, prompt, other);
	}
	return status;
}

int fence_confirm_outlets(const struct fence_run *run, const struct fencer_report *report)
{
	struct fence_doubts doubts;
	int status;

	fence_doubts_find(&doubts, run->conf, report);
	status = others_confirm(run, &doubts);
	fence_doubts_free(&doubts);
	return status;
}

static int run_has(const struct fence_run *run, size_t target)
{
	for (size_t i = 0; i < run->targets_count; i++)
		if (run->targets[i] == target)
			return 1;
	return 0;
}

int fence_confirm_shared(const struct fence_run *run)
{
	struct fence_doubts doubts;
	size_t kept = 0;
	int status;

	fence_doubts_of_file(&doubts, run->conf);
	for (size_t i = 0; i < doubts.count; i++) {
		struct fence_doubt doubt = doubts.items[i];

		if (run_has(run, doubt.target) == run_has(run, doubt.other) ||
		    !fence_doubt_is_sure(run->conf, &doubt))
			continue;
		if (run_has(run, doubt.other)) {
			doubt.target = doubts.items[i].other;
			doubt.leg = doubts.items[i].other_leg;
			doubt.other = doubts.items[i].target;
			doubt.other_leg = doubts.items[i].leg;
		}
		doubts.items[kept++] = doubt;
	}
	doubts.count = kept;
	status = others_confirm(run, &doubts);
	fence_doubts_free(&doubts);
	return status;
}
