/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fencer_setup_io.c - before the first agent runs: where each one is, what it can do, and the
 * configuration of the core; see fencer_parts.h.
 */
#include "fence-agents/fencer/fencer_parts.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "fence-agents/fencer/agent_catalog.h"
#include "fence-agents/fencer/agent_options.h"
#include "fence-agents/fencer/fencer_report.h"

int fencer_out_of_memory(struct err *err)
{
	return err_set(err, RC_INTERNAL, NULL, "out of memory");
}

/* A device by the same agent that was looked up before; -1 when there is none. */
static long same_agent(const struct run *run, size_t device)
{
	for (size_t i = 0; i < run->conf->devices_count; i++)
		if (i != device && run->agent_paths[i] &&
		    strcmp(run->conf->devices[i].agent, run->conf->devices[device].agent) == 0)
			return (long)i;
	return -1;
}

static void warning_keep(void *arg, const char *text)
{
	struct fencer_report *report = arg;
	char **grown = reallocarray(report->warnings, report->warnings_count + 1, sizeof *grown);

	if (!grown)
		return;
	report->warnings = grown;
	grown[report->warnings_count] = strdup(text);
	report->warnings_count += grown[report->warnings_count] != NULL;
}

/* What is found out about agents before a test. */
struct surveys {
	struct agent_info *infos; /* by device; of the first one for each agent */
	size_t *first;		  /* by device: which one that was */
	unsigned char *probes;	  /* by device */
	unsigned char *foreign;	  /* by device */
	unsigned char *fabrics;	  /* by device: it is known to cut no power */
	int has_several_plugs;	  /* some leg */
};

static int info_has(const struct agent_info *info, const char *parameter)
{
	for (size_t i = 0; i < info->parameters_count; i++)
		if (strcmp(info->parameters[i], parameter) == 0)
			return 1;
	return 0;
}

static uint32_t plugs_count(const struct fence_conf *conf, const struct fence_leg *leg)
{
	uint32_t count = 0;

	for (const char *rest = leg->plugs; rest; count++)
		fence_plug_next(&rest, fence_device_separator(&conf->devices[leg->device]));
	return count;
}

static int names_several_plugs(const struct run *run)
{
	for (size_t n = 0; n < run->request->targets_count; n++) {
		const struct fence_target *target = &run->conf->targets[run->request->targets[n]];

		for (size_t i = 0; i < target->legs_count; i++)
			if (plugs_count(run->conf, &target->legs[i]) > 1)
				return 1;
	}
	return 0;
}

/* A test reads metadata: has the agent `probe`, does it owe us results, has it these options? And so
 * does a reboot: does the agent cut the power, so that it has to stay off? And an off of several
 * plugs: is the agent foreign? */
static void agent_survey(struct run *run, struct surveys *surveys, size_t device, long same)
{
	const enum fencer_op op = run->request->op;
	const int is_test = op == FENCER_TEST || op == FENCER_TEST_REAL;
	size_t first = same >= 0 ? surveys->first[same] : device;
	struct agent_info *info = &surveys->infos[first];
	struct err err = { 0 };

	surveys->first[device] = first;
	if (!is_test && op != FENCER_REBOOT && !(op == FENCER_OFF && surveys->has_several_plugs))
		return;
	if (device == first)
		agent_info_load(run->agent_paths[device], info, &err);
	surveys->probes[device] = info->valid && info->has_probe;
	run->native[device] = info->valid && info->native;
	surveys->fabrics[device] = run->native[device] && !info_has(info, "off_time");
	surveys->foreign[device] = info->valid && !info->native;
	if (is_test)
		agent_options_check(run->conf, device, info, warning_keep, run->report);
}

/* Find the program of every device that is needed, once for each program. */
static int run_find_agents(struct run *run, struct surveys *surveys, struct err *err)
{
	for (size_t n = 0; n < run->request->targets_count; n++) {
		const struct fence_target *target = &run->conf->targets[run->request->targets[n]];

		for (size_t i = 0; i < target->legs_count; i++) {
			size_t device = target->legs[i].device;
			long same;

			if (run->agent_paths[device])
				continue;
			same = same_agent(run, device);
			run->agent_paths[device] =
				same >= 0 ? strdup(run->agent_paths[same])
					  : agent_find(run->conf->devices[device].agent, err);
			if (!run->agent_paths[device])
				return same >= 0 ? fencer_out_of_memory(err) : err->rc;
			agent_survey(run, surveys, device, same);
		}
	}
	return 0;
}

static int run_alloc(struct run *run)
{
	size_t targets = run->request->targets_count, devices = run->conf->devices_count;

	assert(targets > 0);
	for (size_t n = 0; n < targets; n++)
		run->legs_count += run->conf->targets[run->request->targets[n]].legs_count;
	run->targets = calloc(targets, sizeof *run->targets);
	run->first_leg = calloc(targets, sizeof *run->first_leg);
	run->seen = calloc(targets, sizeof *run->seen);
	run->decided = calloc(targets, sizeof *run->decided);
	run->core_legs = calloc(run->legs_count, sizeof *run->core_legs);
	run->legs = calloc(run->legs_count, sizeof *run->legs);
	run->words = calloc(run->legs_count, sizeof *run->words);
	run->unstarted = calloc(run->legs_count, sizeof *run->unstarted);
	run->device_parallel = calloc(devices, sizeof *run->device_parallel);
	run->agent_paths = calloc(devices, sizeof *run->agent_paths);
	run->native = calloc(devices, 1);
	run->report = fencer_report_new(run->request);
	run->operator_name = run->request->asker ? strdup(run->request->asker)
						 : fencer_operator_name();
	return run->targets && run->first_leg && run->seen && run->decided && run->core_legs &&
	       run->legs && run->words && run->unstarted && run->device_parallel &&
	       run->agent_paths && run->native && run->report && run->operator_name;
}

static void run_configure(struct run *run, const struct surveys *surveys)
{
	const struct fencer_request *request = run->request;
	size_t at = 0;

	for (size_t n = 0; n < request->targets_count; n++) {
		const struct fence_target *target = &run->conf->targets[request->targets[n]];

		run->first_leg[n] = at;
		run->targets[n].legs = &run->core_legs[at];
		run->targets[n].legs_count = target->legs_count;
		for (size_t i = 0; i < target->legs_count; i++, at++) {
			const struct fence_leg *leg = &target->legs[i];

			run->core_legs[at] = (struct fencer_core_leg){
				.device = (uint32_t)leg->device,
				.level = (uint8_t)leg->level,
				.has_plugs = leg->plugs != NULL,
				.plugs_count = plugs_count(run->conf, leg),
				.has_probe = surveys->probes[leg->device],
				.unlisted = run->conf->devices[leg->device].unlisted != 0,
				.trusts_off = run->conf->devices[leg->device].trusts_off != 0,
				.is_foreign = surveys->foreign[leg->device],
				.off_ms = surveys->fabrics[leg->device]
						  ? 0
						  : run->conf->devices[leg->device].off_ms,
			};
			run->legs[at].run = run;
			run->legs[at].position = n;
			run->legs[at].leg = i;
		}
	}
	for (size_t i = 0; i < run->conf->devices_count; i++)
		run->device_parallel[i] = run->conf->devices[i].parallel;
	run->config = (struct fencer_core_config){
		.op = request->op,
		.timeout_ms = request->timeout_ms ? request->timeout_ms : run->conf->timeout_ms,
		.retries = run->conf->retries,
		.parallel = request->parallel ? request->parallel : run->conf->parallel,
		.device_parallel = run->device_parallel,
		.devices_count = run->conf->devices_count,
		.targets = run->targets,
		.targets_count = request->targets_count,
	};
}

int fencer_run_prepare(struct run *run, struct err *err)
{
	struct surveys surveys;
	int rc;

	if (!run_alloc(run))
		return fencer_out_of_memory(err);
	surveys.infos = calloc(run->conf->devices_count, sizeof *surveys.infos);
	surveys.first = calloc(run->conf->devices_count, sizeof *surveys.first);
	surveys.probes = calloc(run->conf->devices_count, 1);
	surveys.fabrics = calloc(run->conf->devices_count, 1);
	surveys.foreign = calloc(run->conf->devices_count, 1);
	surveys.has_several_plugs = names_several_plugs(run);
	if (surveys.infos && surveys.first && surveys.probes && surveys.fabrics && surveys.foreign)
		rc = run_find_agents(run, &surveys, err);
	else
		rc = fencer_out_of_memory(err);
	if (rc == 0)
		run_configure(run, &surveys);
	for (size_t i = 0; surveys.infos && i < run->conf->devices_count; i++)
		agent_info_clear(&surveys.infos[i]);
	free(surveys.infos);
	free(surveys.first);
	free(surveys.probes);
	free(surveys.fabrics);
	free(surveys.foreign);
	return rc;
}

void fencer_run_free(struct run *run)
{
	for (size_t i = 0; run->words && i < run->legs_count; i++) {
		free(run->words[i].message);
		free(run->words[i].next);
		free(run->words[i].found);
	}
	for (size_t i = 0; run->agent_paths && i < run->conf->devices_count; i++)
		free(run->agent_paths[i]);
	free(run->targets);
	free(run->first_leg);
	free(run->seen);
	free(run->decided);
	free(run->core_legs);
	free(run->legs);
	free(run->words);
	free(run->unstarted);
	free(run->device_parallel);
	free(run->agent_paths);
	free(run->native);
	free(run->operator_name);
	fencer_report_free(run->report);
	free(run);
}
