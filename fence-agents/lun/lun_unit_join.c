/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lun_unit_join.c - register a unit that has no key of this node, and remove keys of earlier boots.
 */
#include <stdio.h>

#include "fence-agents/lun/lun_unit_parts.h"

/* What the target says that it can. Some say yes and refuse, some have no REPORT CAPABILITIES. */
int aptpl_is_offered(struct lun_unit *unit)
{
	struct pr_client_answer answer;
	struct pr_capabilities capabilities;
	struct err ignored;

	for (size_t i = 0; i < unit->paths_count; i++) {
		if (!path_is_usable(unit->paths[i]))
			continue;
		pr_client_set_timeout(unit->paths[i]->client, unit->io_timeout_ms);
		if (path_in(unit->paths[i], PR_REPORT_CAPABILITIES, &answer) == 0 &&
		    pr_capabilities_in(answer.data, answer.bytes, &capabilities, &ignored) == 0)
			return capabilities.persists;
		unit->paths[i]->rc = unit->paths[i]->is_silent ? unit->paths[i]->rc : 0;
	}
	return 0;
}

int join_run(struct run *run, struct lun_unit *unit)
{
	struct pr_result result;

	unit->has_aptpl = unit->wants_aptpl && aptpl_is_offered(unit);
	run_begin(run, unit, unit->next_key, 0);
	job_run(run, PR_JOB_JOIN, 0, unit->has_aptpl, &result);
	/* Not where some path is in: it may have been ejected since, and this would begin from nothing. */
	if (result.outcome == PR_UNSUPPORTED && unit->has_aptpl && result.registered == 0) {
		unit->has_aptpl = 0;
		run_begin(run, unit, unit->next_key, 0);
		job_run(run, PR_JOB_JOIN, 0, 0, &result);
	}
	unit->has_read_back |= run->core.has_read_back;
	if (result.outcome == PR_DONE)
		return 0;
	lun_unit_read(unit);
	unit->is_void = unit->outcome == LUN_OK && lun_unit_count(unit, unit->next_key) == 0 &&
			(!unit->was_sent || result.outcome == PR_CONFLICT ||
			 result.outcome == PR_UNSUPPORTED || result.outcome == PR_REFUSED);
	job_fail(unit, "registering our key", &result);
	return -1;
}

/* A key of this node other than the given one; 0: none. */
static uint64_t own_other(const struct lun_unit *unit, uint64_t key)
{
	for (uint32_t i = 0; i < unit->keys.count; i++)
		if (unit->keys.key[i] != key && pr_key_is_same_node(unit->keys.key[i], key))
			return unit->keys.key[i];
	return 0;
}

/* LIO lets the port that holds the reservation eject nobody once it has another session identifier than
 * when it took it; somebody else has to. */
void own_key_fail(struct lun_unit *unit, uint64_t key, const struct pr_result *result)
{
	char text[PR_KEY_TEXT_BYTES];

	job_fail(unit, "removing an older key of this node", result);
	snprintf(unit->err.next, sizeof unit->err.next,
		 "let another node remove it: \"holdfast pr preempt\" of %s",
		 pr_key_text(key, text));
}

/* Keys of earlier boots, registered by sessions that are gone, or by paths that are not here. */
int own_others_eject(struct run *run, uint64_t key)
{
	struct lun_unit *unit = run->unit;

	for (int i = 0; i < VICTIM_ROUNDS_MAX; i++) {
		struct pr_result result;
		int is_ours, was_aborted;
		uint64_t old;

		lun_unit_read(unit);
		if (unit->outcome != LUN_OK)
			return -1;
		old = own_other(unit, key);
		if (!old)
			return 0;
		if (eject_run(run, old, &is_ours, &was_aborted, &result) != 0) {
			own_key_fail(unit, old, &result);
			return -1;
		}
	}
	unit_fail(unit, RC_BUSY, NULL, "older keys of this node keep coming back");
	return -1;
}

/* Does the unit treat us as what it says that we are? RELEASE by a registrant that does not hold the
 * reservation does nothing, with the status GOOD; for who is not registered it is a conflict (SPC-4
 * 5.7.11.2). LIO keeps one note for all sessions of an initiator, and drops it with an old key. */
int is_let_in(struct lun_unit *unit, uint64_t key)
{
	const struct pr_out release = { .command = PR_RELEASE,
					.type = unit->held.type,
					.key = key };
	struct pr_client_answer answer;
	struct err ignored;

	if (!unit->held.is_held || unit->held.key == key || !pr_type_is_shared(unit->held.type) ||
	    pr_type_is_all_registrants(unit->held.type))
		return 1;
	for (size_t i = 0; i < unit->paths_count; i++) {
		struct lun_path *path = unit->paths[i];

		for (int n = 0; path_is_usable(path) && n <= ATTENTIONS_MAX; n++) {
			pr_client_set_timeout(path->client, unit->io_timeout_ms);
			if (pr_client_out(path->client, &release, &answer, &ignored) == 0 &&
			    answer.reply.meaning == PR_MEANS_CONFLICT)
				return 0;
			if (answer.reply.meaning != PR_MEANS_ATTENTION)
				break;
		}
	}
	return 1;
}

/* Leave, to join again. Only who is in can leave: every path must say that it was. */
static int leave_to_rejoin(struct lun_unit *unit, uint64_t key)
{
	const uint32_t generation = unit->keys.generation;

	for (size_t i = 0; i < unit->paths_count; i++) {
		enum pr_meaning meaning;

		if (!path_is_usable(unit->paths[i]))
			continue;
		meaning = path_register(unit, unit->paths[i], key, 0);
		if (meaning == PR_MEANS_GOOD)
			continue;
		if (meaning == PR_MEANS_CONFLICT)
			unit->outcome = LUN_LOST;
		else
			unit_fail(unit, RC_TIMEOUT, "run on again",
				  "leaving, to register anew, was not answered");
		key_withdraw(unit, key);
		return 0;
	}
	if (!unit->has_read_back)
		return 1;
	/* S10: reading back showed only that the key is gone. An ejection would have advanced the
	 * generation; on LIO, where alone this is needed, unregistering does not. */
	lun_unit_read(unit);
	if (unit->outcome == LUN_OK && unit->keys.generation != generation)
		unit->outcome = LUN_LOST;
	return unit->outcome == LUN_OK;
}

void lun_unit_join(struct lun_unit *unit)
{
	struct run run;

	unit->outcome = LUN_OK;
	unit->was_sent = unit->is_void = 0;
	if (join_run(&run, unit) != 0 || own_others_eject(&run, unit->next_key) != 0 ||
	    is_let_in(unit, unit->next_key))
		return;
	/* Refused like one that is not registered: by LIO's note, which a new registration sets again, or
	 * because we have been ejected. Leaving tells which. */
	if (leave_to_rejoin(unit, unit->next_key))
		join_run(&run, unit);
}
