/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * survey_fence.c - the fence targets of the cluster file; see survey.h.
 *
 * No device is contacted: a login can take many seconds, and --watch would repeat it for ever. The
 * history tells how each device did when it was last tried.
 *
 * In a cluster any node may have to fence any other, with its own network and its own files. So a failure stands until
 * the same node has had a success. What a node has tried on itself does not count.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/cluster_conf.h"
#include "cli/common/date.h"
#include "cli/common/members.h"
#include "cli/common/options.h"
#include "cli/fence/fence.h"
#include "cli/fence/fence_outlets.h"
#include "cli/fence/fence_proofs.h"
#include "cli/status/survey.h"
#include "cluster/client/clusterd_client_io.h"
#include "fence-agents/fencer/agent_catalog.h"
#include "fence-agents/fencer/fence_effect.h"

constexpr int ANSWER_MS = 5000;

static const struct advice {
	const char *test, *test_for_real, *repair;
} alone = { "holdfast fence test NAMES", "holdfast fence test --for-real NAMES (cuts the power)",
	    "repair the device, then: holdfast fence test --for-real NAMES (cuts the power)" },
  clustered = { "on each node: holdfast fence test NAMES",
		"one NODE at a time: cmhaltnode -f NODE, then on another: holdfast fence test "
		"--for-real NODE (cuts the power)",
		"repair the device, then on another node: holdfast fence test --for-real NAMES "
		"(cuts the power)" };

/* From the worst to the best. A level is as good as its worst device, a target as its best level. */
enum grade { GRADE_BROKEN, GRADE_UNTESTED, GRADE_ANSWERS, GRADE_PROVEN };

struct evidence {
	const struct fence_conf *conf;
	const struct advice *advice;
	struct fence_proofs proofs; /* of all nodes together */
	struct tester {
		const char *node;
		struct fence_proofs proofs;
	} testers[CLUSTER_NODES_MAX];
	size_t testers_count;
	struct fence_doubts doubts;
	json_t *histories; /* by name of node: its clusterd's answer to "fences" */
};

/* What speaks against a device. */
struct fault {
	enum { NEVER_TESTED, TEST_TOO_OLD, NO_TESTER } gap; /* if it is GRADE_UNTESTED */
	char text[FENCE_REASON_MAX]; /* why it is broken, or the node that never tested it */
	const char *next;
};

static int is_recent(const struct fence_conf *conf, int64_t time_s)
{
	return time_s && fence_proof_age_days(time_s, time(NULL)) <= (long)conf->test_age_days;
}

/* Does the file give this outlet to another target too, or twice to one level? */
static int leg_is_doubted(const struct evidence *e, size_t t, size_t leg, struct fault *fault)
{
	const struct fence_leg *legs = e->conf->targets[t].legs;

	for (size_t i = 0; i < e->doubts.count; i++) {
		const struct fence_doubt *doubt = &e->doubts.items[i];

		if (!doubt->plug[0] || !((doubt->target == t && doubt->leg == leg) ||
					 (doubt->other == t && doubt->other_leg == leg)))
			continue;
		if (doubt->target == doubt->other &&
		    legs[doubt->leg].level != legs[doubt->other_leg].level)
			continue;
		fence_doubt_text(e->conf, doubt, fault->text, sizeof fault->text);
		fault->next = "holdfast fence list";
		return 1;
	}
	return 0;
}

/* Whose tests of this target count; NULL: those of this machine. */
static const char *testers_word(const struct evidence *e, size_t t)
{
	const char *word = NULL;

	for (size_t i = 0; i < e->testers_count; i++)
		if (strcmp(e->testers[i].node, e->conf->targets[t].name) != 0)
			word = word ? "any other node" : e->testers[i].node;
	return word;
}

/* A node that may have to use this device, and has never tried; NULL: none. A new node may lack its password file. */
static const char *tester_missing(const struct evidence *e, size_t t, size_t leg)
{
	for (const struct tester *it = e->testers; it < e->testers + e->testers_count; it++)
		if (strcmp(it->node, e->conf->targets[t].name) != 0 &&
		    !it->proofs.pasts[t][leg].tried_s)
			return it->node;
	return NULL;
}

/* Fills *fault for a grade below GRADE_ANSWERS. */
static enum grade leg_grade(const struct evidence *e, size_t t, size_t leg, struct fault *fault)
{
	const struct fence_device *device = &e->conf->devices[e->conf->targets[t].legs[leg].device];
	const struct fence_past *past = &e->proofs.pasts[t][leg];
	const char *tester = testers_word(e, t);
	struct err err = { 0 };
	char *path = agent_find(device->agent, &err);

	fault->next = e->advice->test;
	if (!path) {
		snprintf(fault->text, sizeof fault->text, "%s: %s", device->name, err.text);
		fault->next = "holdfast fence agents";
		return GRADE_BROKEN;
	}
	free(path);
	if (past->failure_s) {
		snprintf(fault->text, sizeof fault->text,
			 "%s failed when it last had to switch: %s", device->name, past->failure);
		fault->next = e->advice->repair;
		return GRADE_BROKEN;
	}
	for (const struct tester *it = e->testers; it < e->testers + e->testers_count; it++) {
		if (!it->proofs.pasts[t][leg].fault[0])
			continue;
		snprintf(fault->text, sizeof fault->text, "%s failed when %s last tried it: %s",
			 device->name, it->node, it->proofs.pasts[t][leg].fault);
		return GRADE_BROKEN;
	}
	if (past->fault[0]) {
		snprintf(fault->text, sizeof fault->text, "%s failed when it was last tried: %s",
			 device->name, past->fault);
		return GRADE_BROKEN;
	}
	if (leg_is_doubted(e, t, leg, fault))
		return GRADE_BROKEN;
	if (past->tried_s && tester_missing(e, t, leg)) {
		fault->gap = NEVER_TESTED;
		snprintf(fault->text, sizeof fault->text, "%s", tester_missing(e, t, leg));
		return GRADE_UNTESTED;
	}
	if (is_recent(e->conf, past->tried_s))
		return is_recent(e->conf, past->success_s) ? GRADE_PROVEN : GRADE_ANSWERS;
	if (e->testers_count && !tester) {
		fault->gap = NO_TESTER;
		fault->next = "bring another node back";
		return GRADE_UNTESTED;
	}
	fault->gap = past->tried_s ? TEST_TOO_OLD : NEVER_TESTED;
	snprintf(fault->text, sizeof fault->text, "%s", tester ?: "");
	return GRADE_UNTESTED;
}

static void age_add(char *text, size_t size, int64_t proven_s)
{
	const long days = fence_proof_age_days(proven_s, time(NULL));

	if (days == 0)
		survey_clause(text, size, " ", "(proven within a day)");
	else
		survey_clause(text, size, " ", "(proven %ld day%s ago)", days,
			      days == 1 ? "" : "s");
}

static void target_row(struct survey *survey, const struct evidence *e, size_t t, enum grade grade)
{
	static const char *const words[] = { "broken", "untested", "answers", "proven" };
	const struct fence_target *target = &e->conf->targets[t];
	char text[FENCE_REASON_MAX] = "", label[FENCE_LABEL_MAX], date[32] = "";
	struct fault ignored;
	int64_t tried_s = 0;

	for (size_t i = 0; i < target->legs_count; i++) {
		const struct fence_leg *leg = &target->legs[i];
		size_t used = strlen(text);

		fence_leg_label(e->conf, leg, label, sizeof label);
		snprintf(text + used, sizeof text - used, "%s%s",
			 i == 0			       ? ""
			 : leg->level == leg[-1].level ? " + "
						       : ", then ",
			 label);
		if (grade != GRADE_BROKEN && leg_grade(e, t, i, &ignored) == GRADE_BROKEN)
			survey_clause(text, sizeof text, " ", "(BROKEN)");
		else if (survey->cluster && e->proofs.pasts[t][i].success_s > 0)
			age_add(text, sizeof text, e->proofs.pasts[t][i].success_s);
		if (e->proofs.pasts[t][i].tried_s > tried_s)
			tried_s = e->proofs.pasts[t][i].tried_s;
	}
	if (tried_s)
		date_time(tried_s, date, sizeof date);
	survey_part(survey, "fence", target->name, words[grade], "%s%s%s", text,
		    tried_s ? "; last tried " : "", date);
}

/* Would it stay unproven if it were off already? Only foreign agents need FENCE_CUTS_POWER. */
static int rests_on_hearsay(const struct survey *survey, const struct fence_conf *conf,
			    const struct fence_target *target)
{
	const json_t *node = member_named(survey->cluster, "nodes", target->name);
	unsigned levels = 0, doubted = 0;

	for (size_t i = 0; i < target->legs_count; i++) {
		const struct fence_device *device = &conf->devices[target->legs[i].device];

		levels |= 1U << target->legs[i].level;
		if (device->cuts_power && !device->trusts_off)
			doubted |= 1U << target->legs[i].level;
	}
	return node && !member_number(node, "reset_ms") && doubted == levels;
}

static void untested_report(struct survey *survey, const struct fault *fault)
{
	static const char effect[] = "it is not known whether fencing works";

	if (fault->gap == NO_TESTER)
		survey_find(survey, SURVEY_DEGRADED, effect, fault->next,
			    "no node answers that could have tested it");
	else if (fault->gap == TEST_TOO_OLD)
		survey_find(survey, SURVEY_DEGRADED, effect, fault->next,
			    "a device was last tested longer ago than FENCE_TEST_AGE");
	else
		survey_find(survey, SURVEY_DEGRADED, effect, fault->next,
			    "a device was never tested%s%s", fault->text[0] ? " from " : "",
			    fault->text);
}

static void target_look(struct survey *survey, const struct evidence *e, size_t t)
{
	const struct fence_target *target = &e->conf->targets[t];
	enum grade best = GRADE_BROKEN, worst = GRADE_PROVEN, level = GRADE_PROVEN;
	struct fault fault = { 0 }, worst_fault = { 0 };
	int works = 0;

	for (size_t i = 0; i < target->legs_count; i++) {
		enum grade grade = leg_grade(e, t, i, &fault);

		if (grade < worst) {
			worst = grade;
			worst_fault = fault;
		}
		level = grade < level ? grade : level;
		if (i + 1 < target->legs_count &&
		    target->legs[i + 1].level == target->legs[i].level)
			continue;
		best = level > best ? level : best;
		/* Only a cut of power ends a node for clusterd without a human. */
		works = works || (level != GRADE_BROKEN &&
				  (!survey->cluster ||
				   fence_level_effect(e->conf, target, target->legs[i].level) ==
					   FENCE_CUTS_POWER));
		level = GRADE_PROVEN;
	}
	target_row(survey, e, t, best);
	object_put_boolean(survey->out, survey->targets, target->name, works);
	if (best == GRADE_BROKEN)
		survey_find(survey,
			    survey_is_node(survey, target->name) ? SURVEY_DEGRADED
								 : SURVEY_UNPROTECTED,
			    "the machine cannot be fenced", worst_fault.next,
			    "no fence level works: %s", worst_fault.text);
	else if (worst == GRADE_BROKEN)
		survey_find(survey, SURVEY_DEGRADED, "fencing depends on another level",
			    worst_fault.next, "one fence level does not work: %s",
			    worst_fault.text);
	else if (worst == GRADE_UNTESTED)
		untested_report(survey, &worst_fault);
	else if (rests_on_hearsay(survey, e->conf, target))
		survey_find(survey, SURVEY_ADVICE,
			    "after a power failure of the machine, the takeover would wait for an "
			    "operator",
			    "see FENCE_TRUST_OFF in man holdfast.conf",
			    "its third-party fence agent is not trusted when it reports that the "
			    "machine is already off");
	else if (best == GRADE_ANSWERS)
		survey_find(survey, SURVEY_ADVICE,
			    "a device that answers queries may still fail to cut the power",
			    e->advice->test_for_real, "not fenced for real in the last %u days",
			    e->conf->test_age_days);
}

static int record_compare(const json_t *a, const json_t *b)
{
	const int order = member_compare(a, b, "time");

	return order ? order : strcmp(member_text(a, "node"), member_text(b, "node"));
}

/* Notes the records of one node, and adds them to `all`. */
static int tester_add(struct evidence *e, const char *node, const json_t *answer, json_t *all,
		      struct err *err)
{
	struct tester *tester = &e->testers[e->testers_count++];
	struct fence_history_record record;
	json_t *object;
	size_t i;

	tester->node = node;
	if (fence_proofs_begin(&tester->proofs, e->conf, err))
		return err->rc;
	json_array_foreach (json_object_get(answer, "records"), i, object) {
		if (!fence_history_parse(object, &record) || strcmp(record.target, node) == 0)
			continue;
		fence_proofs_note(&tester->proofs, &record);
		json_object_set_new(object, "node", json_string(node));
		json_array_append(all, object);
	}
	return 0;
}

static int evidence_load(const struct survey *survey, struct evidence *e,
			 const struct fence_conf *conf, struct err *err)
{
	json_t *records, *answer, *object;
	struct fence_history_record record;
	const char *node;
	size_t i;

	e->conf = conf;
	e->advice = survey->is_clustered ? &clustered : &alone;
	json_array_foreach (json_object_get(survey->cluster, "nodes"), i, object) {
		if (member_is_true(object, "has_power") && !e->histories)
			e->histories = clusterd_ask_all(survey->cluster, "fences", ANSWER_MS);
	}
	if (json_object_size(e->histories) == 0)
		return fence_proofs_load(&e->proofs, conf, err);
	if (fence_proofs_begin(&e->proofs, conf, err))
		return err->rc;
	records = json_array();
	json_object_foreach (e->histories, node, answer) {
		if (e->testers_count < CLUSTER_NODES_MAX &&
		    tester_add(e, node, answer, records, err))
			break;
	}
	array_sort(records, record_compare);
	json_array_foreach (records, i, object) {
		if (fence_history_parse(object, &record))
			fence_proofs_note(&e->proofs, &record);
	}
	json_decref(records);
	return err->rc;
}

/* A node reads only the cluster's file. An admin who has followed the tour may believe in devices of the other one. */
static void stray_look(struct survey *survey, const struct fence_conf *conf)
{
	struct fence_conf *stray = NULL;
	struct err ignored = { 0 };

	if (!survey->is_clustered || fence_conf_load(CONF_PATH_DEFAULT, &stray, &ignored))
		return;
	for (size_t t = 0; t < stray->targets_count; t++) {
		const char *name = stray->targets[t].name;

		if (!survey_is_node(survey, name) || fence_conf_target(conf, name) >= 0)
			continue;
		survey_part(survey, "fence", name, "ignored", "only in " CONF_PATH_DEFAULT);
		survey_find(survey, SURVEY_ADVICE, "the cluster does not use them",
			    "cmgetconf FILE, add them, cmapplyconf -C FILE",
			    "its fence devices are not in the cluster's file");
	}
	fence_conf_free(stray);
}

void survey_fence(struct survey *survey)
{
	const char *path = survey->cli->conf_path;
	struct fence_conf *conf = NULL;
	struct evidence e = { 0 };
	struct err err = { 0 };

	if (strcmp(path, CONF_PATH_DEFAULT) == 0 && access(path, F_OK) != 0 && errno == ENOENT) {
		survey_part(survey, "fence", "", "not used", "there is no %s", path);
		return;
	}
	if (fence_conf_load(path, &conf, &err) || evidence_load(survey, &e, conf, &err)) {
		survey_part(survey, "fence", "", "unknown", "%s", path);
		survey_find(survey,
			    survey->lockd || survey->cluster		   ? SURVEY_DEGRADED
			    : geteuid() && survey->level == SURVEY_UNKNOWN ? SURVEY_UNKNOWN
									   : SURVEY_UNPROTECTED,
			    conf || geteuid() ? "it is not known whether the fence devices work"
					      : "no machine can be fenced from here",
			    err.next[0] ? err.next : "holdfast fence list",
			    "the fence devices or their history cannot be read: %s", err.text);
	} else if (conf->targets_count == 0) {
		survey_part(survey, "fence", "", "not used", "%s has no target", path);
	} else {
		fence_doubts_of_file(&e.doubts, conf);
		survey->out->lost |= e.doubts.lost;
		for (size_t t = 0; t < conf->targets_count; t++)
			target_look(survey, &e, t);
		fence_doubts_free(&e.doubts);
	}
	if (conf)
		stray_look(survey, conf);
	for (size_t i = 0; i < e.testers_count; i++)
		fence_proofs_free(&e.testers[i].proofs);
	fence_proofs_free(&e.proofs);
	json_decref(e.histories);
	fence_conf_free(conf);
}
