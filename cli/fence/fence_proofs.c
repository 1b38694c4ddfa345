/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_proofs.c - what the history says of each device of a target; see fence_proofs.h.
 */
#include "cli/fence/fence_proofs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fence-agents/fencer/fence_history.h"
#include "fence-agents/fencer/fencer.h"

/* Was the power to be cut? */
static int is_real(const struct fence_history_record *record)
{
	static const enum fencer_op real[] = { FENCER_OFF, FENCER_REBOOT, FENCER_TEST_REAL };

	for (size_t i = 0; i < sizeof real / sizeof *real; i++)
		if (strcmp(record->operation, fencer_op_word(real[i])) == 0)
			return 1;
	return 0;
}

/* Why it failed, without the device's name: that stands beside it. */
static void failure_text(char text[FENCE_FAILURE_MAX], const struct fence_history_record *record)
{
	size_t length = strlen(record->device);
	const char *message = record->message;

	if (strncmp(message, record->device, length) == 0 &&
	    strncmp(message + length, ": ", 2) == 0)
		message += length + 2;
	snprintf(text, FENCE_FAILURE_MAX, "%s", message[0] ? message : record->result);
}

/* A record of the device's name and, if `is_plug`, of its plugs. */
static void past_note(struct fence_past *past, const struct fence_device *device, int is_plug,
		      const struct fence_history_record *record)
{
	const int has_worked = strcmp(record->result, rc_word(RC_OK)) == 0 || record->was_off;
	char identity[FENCE_IDENTITY_MAX];
	int is_named = record->identity[0] != '\0', is_same;

	fence_device_identity(device, identity, sizeof identity);
	is_same = is_plug && strcmp(record->identity, identity) == 0;
	if (is_plug)
		past->worked_s = has_worked ? record->time_s : 0;
	if (is_same) {
		past->tried_s = record->time_s;
		past->fault[0] = '\0';
		if (!past->worked_s)
			failure_text(past->fault, record);
	}
	/* To leave off what was off is no proof, and no failure. */
	if (!is_real(record) || record->was_off)
		return;
	if (!record->off_proven) {
		/* Of an old record it is not known that it is another device's. */
		if (is_same || (is_plug && !is_named)) {
			past->failure_s = record->time_s;
			failure_text(past->failure, record);
		}
	} else if (is_same) {
		past->success_s = record->time_s;
		past->failure_s = 0;
	} else if (is_plug && !is_named) {
		past->unnamed_s = record->time_s;
		past->failure_s = 0;
	} else {
		past->replaced_s = record->time_s;
	}
}

static int proof_note(void *arg, const struct fence_history_record *record)
{
	struct fence_proofs *proofs = arg;
	const struct fence_conf *conf = proofs->conf;
	const struct fence_target *target;
	int known = 0;
	long index;

	if (record->kind != FENCE_HISTORY_DEVICE ||
	    strcmp(record->result, rc_word(RC_CANCELLED)) == 0)
		return 0;
	index = fence_conf_target(conf, record->target);
	if (index < 0)
		return 0;
	target = &conf->targets[index];
	/* First those with the record's plugs; if there are none, the target was moved to others. */
	for (int is_plug = 1; is_plug >= 0 && !known; is_plug--)
		for (size_t i = 0; i < target->legs_count; i++) {
			const struct fence_leg *leg = &target->legs[i];
			const struct fence_device *device = &conf->devices[leg->device];

			if (strcmp(device->name, record->device) != 0 ||
			    (is_plug && strcmp(leg->plugs ? leg->plugs : "", record->plugs) != 0))
				continue;
			past_note(&proofs->pasts[index][i], device, is_plug, record);
			known = 1;
		}
	return 0;
}

void fence_proofs_note(struct fence_proofs *proofs, const struct fence_history_record *record)
{
	proof_note(proofs, record);
}

int fence_proofs_begin(struct fence_proofs *proofs, const struct fence_conf *conf, struct err *err)
{
	/* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers, one for each target */
	struct fence_past **pasts = calloc(conf->targets_count + 1, sizeof(struct fence_past *));
	int lost;

	*proofs = (struct fence_proofs){ .conf = conf, .pasts = pasts };
	lost = !proofs->pasts;
	for (size_t i = 0; !lost && i < conf->targets_count; i++) {
		proofs->pasts[i] = calloc(conf->targets[i].legs_count, sizeof **proofs->pasts);
		lost = !proofs->pasts[i];
	}
	if (lost) {
		fence_proofs_free(proofs);
		return err_set(err, RC_INTERNAL, NULL, "out of memory");
	}
	return 0;
}

int fence_proofs_load(struct fence_proofs *proofs, const struct fence_conf *conf, struct err *err)
{
	if (fence_proofs_begin(proofs, conf, err))
		return err->rc;
	return fence_history_read(conf->history_path, proof_note, proofs, &proofs->skipped, err);
}

void fence_proofs_free(struct fence_proofs *proofs)
{
	for (size_t i = 0; proofs->pasts && i < proofs->conf->targets_count; i++)
		free(proofs->pasts[i]);
	free(proofs->pasts);
	proofs->pasts = NULL;
}

long fence_proof_age_days(int64_t time_s, int64_t now_s)
{
	return now_s > time_s ? (long)((now_s - time_s) / 86400) : 0;
}
