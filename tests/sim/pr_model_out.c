/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_model_out.c - what PERSISTENT RESERVE OUT does to the model; see pr_model.h.
 */
#include "tests/sim/pr_model_parts.h"

#include <assert.h>
#include <string.h>

/* ---- registering ---- */

static void registration_add(struct pr_model *model, const struct pr_initiator *initiator,
			     uint16_t port, uint64_t key)
{
	model->registrations[model->registrations_count++] = (struct pr_model_registration){
		.key = key,
		.initiator = *initiator,
		.port = model->limits.host_port_registers ? 0 : port,
	};
}

/* 5.7.11.3: what a registrant takes with it when it goes. */
static void unregister(struct pr_model *model, int nexus, int own)
{
	uint8_t type = model->type;
	int released = own == model->holder &&
		       (!pr_type_is_all_registrants(type) || model->registrations_count == 1);

	model_registration_remove(model, own);
	if (!released)
		return;
	if (model->limits.holder_unregister_counts_twice)
		model->generation++;
	if (model->limits.released_is_inverted)
		model_released_tell_inverted(model, NOBODY);
	else if (type == PR_TYPE_WRITE_EXCLUSIVE_RO || type == PR_TYPE_EXCLUSIVE_ACCESS_RO)
		model_registrants_tell(model, nexus, RELEASED_RESERVATIONS);
}

/* The initiator ports that a TransportID of SPEC_I_PT means: without ISID those of that name that are
 * known. */
static size_t initiators_meant(const struct pr_model *model, const struct pr_initiator *id,
			       struct pr_initiator found[PR_MODEL_NEXUSES_MAX])
{
	size_t count = 0;

	if (id->protocol != PR_PROTOCOL_ISCSI || id->has_isid) {
		found[0] = *id;
		return 1;
	}
	for (size_t n = 0; n < model->nexuses_count; n++) {
		const struct pr_initiator *port = &model->nexuses[n].initiator;
		size_t seen = 0;

		while (seen < count && !model_initiator_equal(&found[seen], port))
			seen++;
		if (seen == count && model_initiator_named(id, port))
			found[count++] = *port;
	}
	return count;
}

/* SPEC_I_PT: the other initiator ports too, all or none (5.7.7). A TransportID that stands for none
 * is an invalid parameter. It is no error to register a nexus that is registered: it gets the key.
 * Without `commit` it is only counted how many registrations there would be more. */
static int others_register(struct pr_model *model, const struct pr_out *out, uint16_t port,
			   int commit, size_t *added)
{
	struct pr_initiator found[PR_MODEL_NEXUSES_MAX];

	*added = 0;
	for (size_t i = 0; i < out->initiators_count; i++) {
		size_t count = initiators_meant(model, &out->initiators[i], found);

		if (count == 0)
			return -1;
		for (size_t f = 0; f < count; f++) {
			const struct pr_model_nexus asked = { .initiator = found[f], .port = port };
			size_t r = 0;

			while (r < model->registrations_count &&
			       !model_registration_belongs(&model->registrations[r], &asked))
				r++;
			*added += r == model->registrations_count;
			if (commit && r < model->registrations_count) {
				if (!model->limits.others_keep_key)
					model->registrations[r].key = out->service_key;
			} else if (commit)
				registration_add(model, &found[f], out->all_target_ports ? 0 : port,
						 out->service_key);
		}
	}
	return 0;
}

/* 5.7.7, tables 48 and 49. */
static int model_register(struct pr_model *model, int nexus, const struct pr_out *out,
			  struct pr_model_answer *answer)
{
	const struct pr_model_nexus *asker = &model->nexuses[nexus];
	int own = pr_model_registration_of(model, nexus);
	int ignores = out->command == PR_REGISTER_AND_IGNORE;
	size_t others;

	if (model->failures_due > 0) {
		model->failures_due--;
		model_fail(answer);
		return 0;
	}
	if ((model->limits.no_ports && (out->initiators_count || out->all_target_ports)) ||
	    (model->limits.no_aptpl && out->aptpl) || (ignores && out->initiators_count)) {
		model_refuse(model, answer, INVALID_PARAMETER);
		return 0;
	}
	if (!ignores && out->key != (own == NOBODY ? 0 : model->registrations[own].key)) {
		model_conflict(answer);
		return 0;
	}
	if (own != NOBODY && out->initiators_count) {
		model_refuse(model, answer, INVALID_PARAMETER);
		return 0;
	}
	if (own != NOBODY && model->registrations[own].port == 0 && !out->all_target_ports &&
	    model->limits.all_ports_stay) {
		model_refuse(model, answer, INVALID_FIELD);
		return 0;
	}
	if (own != NOBODY && out->service_key == 0) {
		unregister(model, nexus, own);
		if (model->limits.persistence_by_all)
			model->persists = out->aptpl;
	} else if (own != NOBODY) {
		model->registrations[own].key = out->service_key;
	} else if (out->service_key != 0) {
		if (others_register(model, out, asker->port, 0, &others) != 0) {
			model_refuse(model, answer, INVALID_PARAMETER);
			return 0;
		}
		if (model->registrations_count + 1 + others > model_registrations_max(model)) {
			model_refuse(model, answer, NO_ROOM);
			return 0;
		}
		registration_add(model, &asker->initiator, out->all_target_ports ? 0 : asker->port,
				 out->service_key);
		others_register(model, out, asker->port, 1, &others);
		if (model->limits.changes_count_oddly)
			model->generation += (uint32_t)others;
	}
	if (out->service_key != 0)
		model->persists = out->aptpl;
	if (model->limits.cannot_save && (own != NOBODY || out->service_key != 0)) {
		model->persists = 0;
		model_fail(answer);
	}
	return out->service_key != 0 || !model->limits.changes_count_oddly;
}

static int move_list_is_right(const struct pr_model *model, int nexus, const struct pr_out *out)
{
	return out->service_key != 0 && out->relative_port != 0 &&
	       out->relative_port <= model->ports &&
	       !model_initiator_named(&out->initiators[0], &model->nexuses[nexus].initiator);
}

/* 5.7.8, table 50. */
static int model_move(struct pr_model *model, int nexus, const struct pr_out *out,
		      struct pr_model_answer *answer)
{
	int own = pr_model_registration_of(model, nexus), to = NOBODY;
	struct pr_model_nexus asked = { .port = out->relative_port };

	if (model->limits.no_aptpl && out->aptpl) {
		model_refuse(model, answer, INVALID_PARAMETER);
		return 0;
	}
	if (own != NOBODY && model->limits.move_is_broken && !pr_model_holds(model, nexus))
		return 0;
	if (model->limits.move_list_goes_first &&
	    (own == NOBODY || model->registrations[own].key != out->key)) {
		model_stranger(model, own, answer);
		return 0;
	}
	if (model->limits.move_list_goes_first && !move_list_is_right(model, nexus, out)) {
		model_refuse(model, answer, INVALID_PARAMETER);
		return 0;
	}
	if (model->holder == NOBODY) {
		model_refuse(model, answer, INVALID_FIELD);
		return 0;
	}
	if (own != model->holder || pr_type_is_all_registrants(model->type) ||
	    model->registrations[own].key != out->key) {
		model_conflict(answer);
		return 0;
	}
	if (!move_list_is_right(model, nexus, out)) {
		model_refuse(model, answer, INVALID_PARAMETER);
		return 0;
	}
	for (size_t i = 0; i < model->nexuses_count && !asked.initiator.name[0]; i++)
		if (model_initiator_named(&out->initiators[0], &model->nexuses[i].initiator))
			asked.initiator = model->nexuses[i].initiator;
	if (!asked.initiator.name[0])
		asked.initiator = out->initiators[0];
	for (size_t i = 0; i < model->registrations_count; i++)
		if (model_registration_belongs(&model->registrations[i], &asked))
			to = (int)i;
	if (to == NOBODY &&
	    model->registrations_count - !!out->unregister + 1 > model_registrations_max(model)) {
		model_refuse(model, answer, NO_ROOM);
		return 0;
	}
	if (to == NOBODY) {
		to = (int)model->registrations_count;
		registration_add(model, &asked.initiator, asked.port, out->service_key);
	} else {
		model->registrations[to].key = out->service_key;
	}
	model->holder = to;
	model->persists = out->aptpl;
	if (out->unregister)
		model_registration_remove(model, own);
	return 1;
}

/* ---- reserving, releasing ---- */

static int model_reserve(struct pr_model *model, int nexus, const struct pr_out *out,
			 struct pr_model_answer *answer)
{
	int own = pr_model_registration_of(model, nexus);

	if (!pr_type_is_known(out->type) || (out->scope != 0 && !model->limits.type_goes_first)) {
		model_refuse(model, answer, INVALID_FIELD);
	} else if (own == NOBODY || (!model->limits.reserve_ignores_key &&
				     model->registrations[own].key != out->key)) {
		model_stranger(model, own, answer); /* 5.7.9 */
	} else if (out->scope != 0) {
		model_refuse(model, answer, INVALID_PARAMETER);
	} else if (model->holder != NOBODY &&
		   (!pr_model_holds(model, nexus) || model->type != out->type)) {
		model_conflict(answer);
	} else if (model->holder == NOBODY) {
		model->holder = own;
		model->type = out->type;
	}
	return 0; /* PRGENERATION stays (6.14.2) */
}

/* 5.7.11.2 */
static int model_release(struct pr_model *model, int nexus, const struct pr_out *out,
			 struct pr_model_answer *answer)
{
	int own = pr_model_registration_of(model, nexus);
	uint8_t type = model->type;

	if (own == NOBODY ||
	    (!model->limits.release_ignores_key && model->registrations[own].key != out->key)) {
		model_stranger(model, own, answer);
		return 0;
	}
	if (!pr_model_holds(model, nexus))
		return 0;
	if (model->registrations[own].key != out->key) {
		model_conflict(answer);
		return 0;
	}
	if (out->scope != 0 || out->type != type) {
		if (model->limits.release_type_conflicts)
			model_conflict(answer);
		else
			model_refuse(model, answer, INVALID_RELEASE);
		return 0;
	}
	model->holder = NOBODY;
	model->type = PR_TYPE_NONE;
	if (model->limits.released_is_inverted) {
		if (!pr_type_is_shared(type))
			model_released_tell_inverted(model, own);
	} else if (pr_type_is_shared(type)) {
		model_registrants_tell(model, nexus, RELEASED_RESERVATIONS);
	}
	return 0;
}

/* 5.7.11.6 */
static int model_clear(struct pr_model *model, int nexus, const struct pr_out *out,
		       struct pr_model_answer *answer)
{
	int own = pr_model_registration_of(model, nexus);

	if (own == NOBODY || model->registrations[own].key != out->key) {
		model_stranger(model, own, answer);
		return 0;
	}
	model_registrants_tell(model, nexus, PREEMPTED_RESERVATIONS);
	if (model->limits.persistence_by_all)
		model->persists = 0;
	model->registrations_count = 0;
	model->holder = NOBODY;
	model->type = PR_TYPE_NONE;
	return 1;
}

/* ---- preempting (5.7.11.4, 5.7.11.5) ---- */

/* Remove the registrations with this key (all: any key). The nexus that does it is not told; it
 * stays registered with keep_self. Its commands, and those of nobody else, go on. */
static void registrations_preempt(struct pr_model *model, int nexus, uint64_t key, int all,
				  int keep_self, struct pr_model_answer *answer)
{
	uint16_t code = model->limits.preempted_tells_cleared ? PREEMPTED_RESERVATIONS
							      : PREEMPTED_REGISTRATIONS;

	for (int i = (int)model->registrations_count - 1; i >= 0; i--) {
		const struct pr_model_registration *r = &model->registrations[i];

		if (!all && r->key != key)
			continue;
		if (keep_self && model_registration_belongs(r, &model->nexuses[nexus]))
			continue;
		for (size_t n = 0; n < model->nexuses_count; n++)
			if ((int)n != nexus && model_registration_belongs(r, &model->nexuses[n]))
				answer->aborted |= UINT32_C(1) << n;
		model_registration_tell(model, i, nexus, code);
		model_registration_remove(model, i);
	}
}

static void commands_abort(struct pr_model *model, struct pr_model_answer *answer)
{
	for (size_t n = 0; n < model->nexuses_count; n++) {
		if (!(answer->aborted & UINT32_C(1) << n))
			continue;
		if (model->nexuses[n].outstanding > 0)
			model_attention_add(model, &model->nexuses[n], COMMANDS_CLEARED);
		model->nexuses[n].outstanding = 0;
	}
}

static int key_is_registered(const struct pr_model *model, uint64_t key)
{
	for (size_t i = 0; i < model->registrations_count; i++)
		if (model->registrations[i].key == key)
			return 1;
	return 0;
}

/* The reservation becomes that of the nexus, which is registered. */
static void reservation_preempt(struct pr_model *model, int nexus, uint64_t key, int all,
				uint8_t type, struct pr_model_answer *answer)
{
	uint8_t before = model->type;

	registrations_preempt(model, nexus, key, all, 1, answer);
	model->holder = pr_model_registration_of(model, nexus);
	model->type = type;
	if (before != type)
		model_registrants_tell(model, nexus, RELEASED_RESERVATIONS);
}

static int model_preempt(struct pr_model *model, int nexus, const struct pr_out *out,
			 struct pr_model_answer *answer)
{
	int own = pr_model_registration_of(model, nexus);
	int all = model->holder != NOBODY && pr_type_is_all_registrants(model->type);
	int of_holder;

	if (model->limits.type_goes_first && !pr_type_is_known(out->type)) {
		model_refuse(model, answer, INVALID_FIELD);
		return 0;
	}
	if (own == NOBODY || model->registrations[own].key != out->key) {
		model_conflict(answer);
		return 0;
	}
	if (out->scope != 0 && model->limits.type_goes_first) {
		model_refuse(model, answer, INVALID_PARAMETER);
		return 0;
	}
	if (out->service_key == 0 && !all) {
		if (!model->limits.preempt_zero_passes || model->holder != NOBODY) {
			model_refuse(model, answer, INVALID_PARAMETER);
			return 0;
		}
		return 1;
	}
	if (out->service_key != 0 && !key_is_registered(model, out->service_key)) {
		model_conflict(answer);
		return 0;
	}
	of_holder = all && !model->limits.first_holder_is_special ? out->service_key == 0
		    : all && out->service_key == 0
			    ? 1
			    : model->holder != NOBODY &&
				      model->registrations[model->holder].key == out->service_key;
	if (of_holder && (out->scope != 0 || !pr_type_is_known(out->type))) {
		model_refuse(model, answer, INVALID_FIELD);
		return 0;
	}
	if (of_holder)
		reservation_preempt(model, nexus, out->service_key, all && out->service_key == 0,
				    out->type, answer);
	else
		registrations_preempt(model, nexus, out->service_key, 0,
				      model->limits.preempt_keeps_self ||
					      (all && model->limits.first_holder_is_special),
				      answer);
	if (out->command == PR_PREEMPT_AND_ABORT)
		commands_abort(model, answer);
	else
		answer->aborted = 0;
	return 1;
}

/* 5.7.11.7: only where the information was lost. */
static int model_replace(struct pr_model *model, int nexus, const struct pr_out *out,
			 struct pr_model_answer *answer)
{
	if (!model->is_lost || out->scope != 0 || !pr_type_is_known(out->type)) {
		model_refuse(model, answer, INVALID_FIELD);
		return 0;
	}
	if (out->key != 0 || out->service_key == 0) {
		model_refuse(model, answer, INVALID_PARAMETER);
		return 0;
	}
	model->is_lost = 0;
	registration_add(model, &model->nexuses[nexus].initiator, model->nexuses[nexus].port,
			 out->service_key);
	model->holder = 0;
	model->type = out->type;
	return 1;
}

/* ---- PERSISTENT RESERVE OUT ---- */

static const struct out_row {
	int (*run)(struct pr_model *model, int nexus, const struct pr_out *out,
		   struct pr_model_answer *answer);
} outs[PR_COMMANDS] = {
	[PR_REGISTER] = { model_register },
	[PR_RESERVE] = { model_reserve },
	[PR_RELEASE] = { model_release },
	[PR_CLEAR] = { model_clear },
	[PR_PREEMPT] = { model_preempt },
	[PR_PREEMPT_AND_ABORT] = { model_preempt },
	[PR_REGISTER_AND_IGNORE] = { model_register },
	[PR_REGISTER_AND_MOVE] = { model_move },
	[PR_REPLACE_LOST] = { model_replace },
};

void model_out(struct pr_model *model, int nexus, const uint8_t *cdb, const uint8_t *data,
	       size_t bytes, struct pr_model_answer *answer)
{
	struct pr_initiator initiators[PR_INITIATORS_MAX];
	struct pr_out out;
	enum pr_meaning meaning;

	if (pr_cdb_bytes(cdb) != bytes)
		meaning = PR_MEANS_INVALID_LENGTH;
	else
		meaning = pr_out_decode(cdb, data, bytes, &out, initiators);
	/* SPEC_I_PT that is not understood is refused before what comes with it is read. */
	if (meaning != PR_MEANS_GOOD)
		model_refuse(model, answer,
			     meaning == PR_MEANS_INVALID_LENGTH ? INVALID_LENGTH
			     : meaning == PR_MEANS_NO_ROOM	? NO_ROOM
								: INVALID_PARAMETER);
	else if (outs[out.command].run(model, nexus, &out, answer))
		model->generation++;
}
