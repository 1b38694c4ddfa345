/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_model_parts.h - what the two files of the model ask of each other. Tests use pr_model.h.
 */
#ifndef HOLDFAST_TESTS_PR_MODEL_PARTS_H
#define HOLDFAST_TESTS_PR_MODEL_PARTS_H

#include "tests/sim/pr_model.h"

enum {
	KEY_NOT_READY = 0x2,
	KEY_HARDWARE = 0x4,
	KEY_ILLEGAL_REQUEST = 0x5,
	KEY_UNIT_ATTENTION = 0x6,

	NO_COMMUNICATION = 0x0800,
	INVALID_LENGTH = 0x1a00,
	INVALID_COMMAND = 0x2000,
	INVALID_FIELD = 0x2400,
	INVALID_PARAMETER = 0x2600,
	INVALID_RELEASE = 0x2604,
	INFORMATION_LOST = 0x4401,
	NO_ROOM = 0x5504,

	PREEMPTED_RESERVATIONS = 0x2a03,
	RELEASED_RESERVATIONS = 0x2a04,
	PREEMPTED_REGISTRATIONS = 0x2a05,
	POWER_ON_RESET = 0x2900,
	UNIT_RESET = 0x2903,
	COMMANDS_CLEARED = 0x2f00,

	OP_INQUIRY = 0x12,
	OP_REPORT_LUNS = 0xa0,
	OP_REQUEST_SENSE = 0x03,

	NOBODY = -1,
};

int model_initiator_equal(const struct pr_initiator *a, const struct pr_initiator *b);

/* Does a TransportID name this initiator port? One without ISID names every port of its name. */
int model_initiator_named(const struct pr_initiator *id, const struct pr_initiator *port);

int model_registration_belongs(const struct pr_model_registration *registration,
			       const struct pr_model_nexus *nexus);

/* LOGICAL UNIT COMMUNICATION FAILURE */
void model_fail(struct pr_model_answer *answer);

void model_attention_add(struct pr_model *model, struct pr_model_nexus *nexus, uint16_t code);

/* Tell the nexuses of a registration, but not the one whose command does it. */
void model_registration_tell(struct pr_model *model, int registration, int except, uint16_t code);

void model_registrants_tell(struct pr_model *model, int except, uint16_t code);

/* As tgt does it: for each registrant but `except_registration`, each nexus but that registrant's. */
void model_released_tell_inverted(struct pr_model *model, int except_registration);

/* Take a registration out of the list; the reservation is the caller's business, but the holder's
 * number is kept right. */
void model_registration_remove(struct pr_model *model, int registration);

unsigned model_registrations_max(const struct pr_model *model);

/* Refuse. tgt knows one reason. */
void model_refuse(const struct pr_model *model, struct pr_model_answer *answer, uint16_t code);

void model_conflict(struct pr_model_answer *answer);

/* A nexus that is not registered, or not with this key, asks for what only registrants may. */
void model_stranger(const struct pr_model *model, int own, struct pr_model_answer *answer);

/* Carry out a PERSISTENT RESERVE OUT (pr_model_out.c). */
void model_out(struct pr_model *model, int nexus, const uint8_t *cdb, const uint8_t *data,
	       size_t bytes, struct pr_model_answer *answer);

#endif
