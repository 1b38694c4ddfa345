/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_model.c - a logical unit with persistent reservations; see pr_model.h.
 */
#include "tests/sim/pr_model_parts.h"

#include <assert.h>
#include <string.h>

#include "base/bigendian.h"

void pr_model_limits_tgt(struct pr_model_limits *limits)
{
	*limits = (struct pr_model_limits){
		.no_abort = 1,
		.no_full_status = 1,
		.no_aptpl = 1,
		.no_ports = 1,
		.no_replace = 1,
		.attention_first = 1,
		.attentions_repeat = 1,
		.session_registers = 1,
		.list_faults_are_field_faults = 1,
		.preempted_tells_cleared = 1,
		.holder_unregister_counts_twice = 1,
		.reserve_ignores_key = 1,
		.release_ignores_key = 1,
		.preempt_keeps_self = 1,
		.preempt_zero_passes = 1,
		.released_is_inverted = 1,
		.move_is_broken = 1,
		.access_is_loose = 1,
	};
}

void pr_model_limits_lio(struct pr_model_limits *limits)
{
	*limits = (struct pr_model_limits){
		.no_replace = 1,
		.attention_first = 1,
		.attentions_forgotten = 1,
		.strangers_find_no_unit = 1,
		.actions_are_reserved = 1,
		.type_goes_first = 1,
		.release_ignores_key = 1,
		.release_type_conflicts = 1,
		.changes_count_oddly = 1,
		.others_keep_key = 1,
		.all_ports_stay = 1,
		.move_list_goes_first = 1,
		.first_holder_is_special = 1,
		.persistence_by_all = 1,
		.access_by_direction = 1,
		.says_compatible = 1,
	};
}

void pr_model_init(struct pr_model *model, const struct pr_model_limits *limits, uint16_t ports)
{
	memset(model, 0, sizeof *model);
	if (limits)
		model->limits = *limits;
	model->ports = ports;
	model->holder = NOBODY;
}

/* ---- nexuses and registrations ---- */

int model_initiator_equal(const struct pr_initiator *a, const struct pr_initiator *b)
{
	if (a->protocol != b->protocol)
		return 0;
	if (a->protocol != PR_PROTOCOL_ISCSI)
		return memcmp(a->port, b->port, sizeof a->port) == 0;
	return strcmp(a->name, b->name) == 0 && a->has_isid == b->has_isid &&
	       (!a->has_isid || memcmp(a->isid, b->isid, sizeof a->isid) == 0);
}

int model_initiator_named(const struct pr_initiator *id, const struct pr_initiator *port)
{
	if (id->protocol == PR_PROTOCOL_ISCSI && !id->has_isid)
		return port->protocol == PR_PROTOCOL_ISCSI && strcmp(id->name, port->name) == 0;
	return model_initiator_equal(id, port);
}

int pr_model_nexus(struct pr_model *model, const struct pr_initiator *initiator, uint16_t port)
{
	struct pr_model_nexus *nexus;

	assert(port >= 1 && port <= model->ports);
	for (size_t i = 0; i < model->nexuses_count; i++)
		if (model->nexuses[i].port == port &&
		    model_initiator_equal(&model->nexuses[i].initiator, initiator))
			return (int)i;
	assert(model->nexuses_count < PR_MODEL_NEXUSES_MAX);
	nexus = &model->nexuses[model->nexuses_count];
	*nexus = (struct pr_model_nexus){ .initiator = *initiator, .port = port };
	return (int)model->nexuses_count++;
}

int model_registration_belongs(const struct pr_model_registration *registration,
			       const struct pr_model_nexus *nexus)
{
	return !registration->is_stale &&
	       (registration->port == 0 || registration->port == nexus->port) &&
	       model_initiator_equal(&registration->initiator, &nexus->initiator);
}

int pr_model_registration_of(const struct pr_model *model, int nexus)
{
	for (size_t i = 0; i < model->registrations_count; i++)
		if (model_registration_belongs(&model->registrations[i], &model->nexuses[nexus]))
			return (int)i;
	return NOBODY;
}

int pr_model_holds(const struct pr_model *model, int nexus)
{
	int own = pr_model_registration_of(model, nexus);

	return model->holder != NOBODY && own != NOBODY &&
	       (own == model->holder || pr_type_is_all_registrants(model->type));
}

void model_attention_add(struct pr_model *model, struct pr_model_nexus *nexus, uint16_t code)
{
	if (!model->limits.attentions_repeat)
		for (size_t i = 0; i < nexus->attentions_count; i++)
			if (nexus->attentions[i] == code)
				return;
	if (nexus->attentions_count < PR_MODEL_ATTENTIONS_MAX)
		nexus->attentions[nexus->attentions_count++] = code;
}

static uint16_t attention_take(const struct pr_model *model, struct pr_model_nexus *nexus)
{
	uint16_t code = nexus->attentions[0];

	nexus->attentions_count--;
	memmove(nexus->attentions, nexus->attentions + 1,
		nexus->attentions_count * sizeof nexus->attentions[0]);
	if (model->limits.attentions_forgotten)
		nexus->attentions_count = 0;
	return code;
}

void model_registration_tell(struct pr_model *model, int registration, int except, uint16_t code)
{
	for (size_t i = 0; i < model->nexuses_count; i++)
		if ((int)i != except &&
		    model_registration_belongs(&model->registrations[registration],
					       &model->nexuses[i]))
			model_attention_add(model, &model->nexuses[i], code);
}

void model_registrants_tell(struct pr_model *model, int except, uint16_t code)
{
	for (size_t i = 0; i < model->registrations_count; i++)
		model_registration_tell(model, (int)i, except, code);
}

void model_released_tell_inverted(struct pr_model *model, int except_registration)
{
	for (int i = 0; i < (int)model->registrations_count; i++) {
		if (i == except_registration)
			continue;
		for (size_t n = 0; n < model->nexuses_count; n++)
			if (!model_registration_belongs(&model->registrations[i],
							&model->nexuses[n]))
				model_attention_add(model, &model->nexuses[n],
						    RELEASED_RESERVATIONS);
	}
}

void model_registration_remove(struct pr_model *model, int registration)
{
	struct pr_model_registration *at = &model->registrations[registration];

	model->registrations_count--;
	memmove(at, at + 1, (model->registrations_count - (size_t)registration) * sizeof *at);
	if (model->holder == registration)
		/* All registrants: any other holds it as well. */
		model->holder = pr_type_is_all_registrants(model->type) &&
						model->registrations_count > 0
					? 0
					: NOBODY;
	else if (model->holder > registration)
		model->holder--;
	if (model->holder == NOBODY)
		model->type = PR_TYPE_NONE;
}

unsigned model_registrations_max(const struct pr_model *model)
{
	return model->limits.registrations_max ? model->limits.registrations_max
					       : PR_MODEL_REGISTRATIONS_MAX;
}

/* ---- events ---- */

void pr_model_login(struct pr_model *model, int nexus)
{
	int own = pr_model_registration_of(model, nexus);

	if (own != NOBODY && model->limits.session_registers)
		model->registrations[own].is_stale = 1;
	model->nexuses[nexus].attentions_count = 0;
	model->nexuses[nexus].outstanding = 0;
	model_attention_add(model, &model->nexuses[nexus], POWER_ON_RESET);
}

static void everyone_told(struct pr_model *model, uint16_t code)
{
	for (size_t i = 0; i < model->nexuses_count; i++) {
		model->nexuses[i].attentions_count = 0;
		model->nexuses[i].outstanding = 0;
		model_attention_add(model, &model->nexuses[i], code);
	}
}

void pr_model_power_cycle(struct pr_model *model)
{
	model->generation = 0; /* 6.13.2 */
	if (!model->persists) {
		model->registrations_count = 0;
		model->holder = NOBODY;
		model->type = PR_TYPE_NONE;
	}
	everyone_told(model, POWER_ON_RESET);
}

void pr_model_reset(struct pr_model *model)
{
	everyone_told(model, UNIT_RESET);
}

void pr_model_lose(struct pr_model *model)
{
	pr_model_power_cycle(model);
	model->registrations_count = 0;
	model->holder = NOBODY;
	model->type = PR_TYPE_NONE;
	model->is_lost = 1;
}

/* ---- answering ---- */

static void answer_sense(struct pr_model_answer *answer, uint8_t key, uint16_t code)
{
	answer->status = PR_STATUS_CHECK_CONDITION;
	answer->sense_bytes = pr_sense_out(key, (uint8_t)(code >> 8), (uint8_t)code, 0,
					   answer->sense);
	answer->bytes = 0;
}

void model_refuse(const struct pr_model *model, struct pr_model_answer *answer, uint16_t code)
{
	if (model->limits.list_faults_are_field_faults &&
	    (code == INVALID_LENGTH || code == INVALID_PARAMETER))
		code = INVALID_FIELD;
	answer_sense(answer, KEY_ILLEGAL_REQUEST, code);
}

void model_conflict(struct pr_model_answer *answer)
{
	answer->status = PR_STATUS_RESERVATION_CONFLICT;
}

void model_fail(struct pr_model_answer *answer)
{
	answer_sense(answer, KEY_NOT_READY, NO_COMMUNICATION);
}

void model_stranger(const struct pr_model *model, int own, struct pr_model_answer *answer)
{
	if (own == NOBODY && model->limits.strangers_find_no_unit && model->holder == NOBODY)
		model_fail(answer);
	else
		model_conflict(answer);
}

/* ---- PERSISTENT RESERVE IN ---- */

static size_t full_status(const struct pr_model *model, uint8_t *data, size_t room)
{
	struct pr_registration list[PR_MODEL_REGISTRATIONS_MAX] = { 0 };
	int all = pr_type_is_all_registrants(model->type);

	for (size_t i = 0; i < model->registrations_count; i++) {
		const struct pr_model_registration *r = &model->registrations[i];

		list[i].key = r->key;
		list[i].all_target_ports = r->port == 0;
		list[i].relative_port = r->port;
		list[i].is_holder = model->holder != NOBODY && (all || (int)i == model->holder);
		list[i].type = model->type;
		list[i].has_initiator = 1;
		list[i].initiator = r->initiator;
	}
	return pr_full_status_out(model->generation, list, model->registrations_count, data, room);
}

static size_t capabilities(const struct pr_model *model, uint8_t *data, size_t room)
{
	const struct pr_capabilities all = {
		.replaces_lost = !model->limits.no_replace,
		.specifies_ports = !model->limits.no_ports,
		.all_target_ports = !model->limits.no_ports,
		.persists = !model->limits.no_aptpl,
		.persistence_active = model->persists,
		.handles_reserve = model->limits.says_compatible,
		.allow_commands = model->limits.says_compatible,
		.has_types = 1,
		.types = 1 << PR_TYPE_WRITE_EXCLUSIVE | 1 << PR_TYPE_EXCLUSIVE_ACCESS |
			 1 << PR_TYPE_WRITE_EXCLUSIVE_RO | 1 << PR_TYPE_EXCLUSIVE_ACCESS_RO |
			 1 << PR_TYPE_WRITE_EXCLUSIVE_AR | 1 << PR_TYPE_EXCLUSIVE_ACCESS_AR,
	};

	return pr_capabilities_out(&all, data, room);
}

static void model_in(const struct pr_model *model, enum pr_command command, size_t room,
		     struct pr_model_answer *answer)
{
	struct pr_keys keys = { .generation = model->generation };
	struct pr_reservation reservation = { .generation = model->generation };
	size_t bytes = 0;

	room = room < sizeof answer->data ? room : sizeof answer->data;
	switch (command) {
	case PR_READ_KEYS:
		for (size_t i = 0; i < model->registrations_count; i++)
			keys.key[keys.count++] = model->registrations[i].key;
		bytes = pr_keys_out(&keys, answer->data, room);
		break;
	case PR_READ_RESERVATION:
		reservation.is_held = model->holder != NOBODY;
		reservation.type = model->type;
		if (reservation.is_held && !pr_type_is_all_registrants(model->type))
			reservation.key = model->registrations[model->holder].key;
		bytes = pr_reservation_out(&reservation, answer->data, room);
		break;
	case PR_REPORT_CAPABILITIES:
		bytes = capabilities(model, answer->data, room);
		break;
	default:
		bytes = full_status(model, answer->data, room);
		break;
	}
	answer->bytes = bytes < room ? bytes : room;
}

/* ---- commands ---- */

static int command_is_missing(const struct pr_model_limits *limits, enum pr_command command)
{
	return command == PR_COMMANDS || (command == PR_PREEMPT_AND_ABORT && limits->no_abort) ||
	       (command == PR_READ_FULL_STATUS && limits->no_full_status) ||
	       (command == PR_REGISTER_AND_MOVE && limits->no_move) ||
	       (command == PR_REPLACE_LOST && limits->no_replace);
}

static void model_reservations(struct pr_model *model, int nexus, const uint8_t *cdb,
			       const uint8_t *data, size_t bytes, struct pr_model_answer *answer)
{
	enum pr_command command = pr_cdb_command(cdb);

	if (command_is_missing(&model->limits, command))
		model_refuse(model, answer, INVALID_FIELD);
	else if (model->is_lost && command != PR_REPLACE_LOST && command != PR_REPORT_CAPABILITIES)
		answer_sense(answer, KEY_HARDWARE, INFORMATION_LOST);
	else if (!pr_command_is_out(command))
		model_in(model, command, pr_cdb_bytes(cdb), answer);
	else
		model_out(model, nexus, cdb, data, bytes, answer);
}

/* Is a unit attention told now? REQUEST SENSE tells it as data, the other two leave it. */
static int attention_due(struct pr_model_nexus *nexus, const uint8_t *cdb)
{
	return nexus->attentions_count > 0 && cdb[0] != OP_INQUIRY && cdb[0] != OP_REPORT_LUNS &&
	       cdb[0] != OP_REQUEST_SENSE;
}

void pr_model_command(struct pr_model *model, int nexus, const uint8_t *cdb, const uint8_t *data,
		      size_t bytes, struct pr_model_answer *answer)
{
	struct pr_model_nexus *asker = &model->nexuses[nexus];
	int allowed = pr_model_access(model, nexus, cdb);

	answer->status = PR_STATUS_GOOD;
	answer->sense_bytes = answer->bytes = 0;
	answer->aborted = 0;
	if (attention_due(asker, cdb) && (allowed || model->limits.attention_first)) {
		answer_sense(answer, KEY_UNIT_ATTENTION, attention_take(model, asker));
	} else if (!allowed) {
		model_conflict(answer);
	} else if (cdb[0] == PR_IN_OPCODE || cdb[0] == PR_OUT_OPCODE) {
		model_reservations(model, nexus, cdb, data, bytes, answer);
	} else if (model->is_lost && pr_model_class(cdb) != PR_CLASS_ALWAYS) {
		answer_sense(answer, KEY_HARDWARE, INFORMATION_LOST);
	} else if (cdb[0] == OP_REQUEST_SENSE && asker->attentions_count > 0) {
		uint16_t code = attention_take(model, asker);

		answer->bytes = pr_sense_out(KEY_UNIT_ATTENTION, (uint8_t)(code >> 8),
					     (uint8_t)code, 0, answer->data);
	}
}
