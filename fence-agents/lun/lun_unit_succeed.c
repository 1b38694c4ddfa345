/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lun_unit_succeed.c - a new key in the place of the old one, and the key on every path; see lun_unit_io.h for why
 * an ejected node does not come back by that.
 */
#include "fence-agents/lun/lun_unit_parts.h"

/* The old key over the new one, by a path; until it is known, if that can be. */
static enum pr_meaning path_succeed(struct lun_unit *unit, struct lun_path *path)
{
	enum pr_meaning meaning = path_register(unit, path, unit->key, unit->next_key);

	if (unit->has_aptpl &&
	    (pr_meaning_is_unsupported(meaning) || meaning == PR_MEANS_INVALID_PARAMETER)) {
		unit->has_aptpl = 0;
		meaning = path_register(unit, path, unit->key, unit->next_key);
	}
	if (is_doubtful(meaning) && path_is_usable(path))
		meaning = path_register(unit, path, unit->key, unit->next_key);
	return meaning;
}

void lun_unit_succeed(struct lun_unit *unit)
{
	enum pr_meaning odd = PR_MEANS_GOOD;

	unit->outcome = LUN_OK;
	unit->was_sent = unit->has_succeeded = 0;
	unit->has_aptpl = unit->wants_aptpl && aptpl_is_offered(unit);
	for (size_t i = 0; i < unit->paths_count; i++) {
		enum pr_meaning meaning;

		if (!path_is_usable(unit->paths[i]))
			continue;
		meaning = path_succeed(unit, unit->paths[i]);
		unit->has_succeeded |= meaning == PR_MEANS_GOOD;
		if (meaning != PR_MEANS_GOOD && meaning != PR_MEANS_CONFLICT)
			odd = meaning;
	}
	lun_unit_read(unit);
	if (unit->outcome != LUN_OK)
		return;
	/* It can have come there in no other way. */
	unit->has_succeeded |= lun_unit_count(unit, unit->next_key) > 0;
	if (unit->has_succeeded)
		unit->outcome = lun_unit_count(unit, unit->next_key) > 0 ? LUN_OK : LUN_LOST;
	else if (odd != PR_MEANS_GOOD)
		unit_fail(unit, RC_PRIVILEGE, "run on again", pr_meaning_text(odd));
	else
		unit->outcome = lun_unit_count(unit, unit->key) > 0 ? LUN_OUTSIDE : LUN_LOST;
}

void lun_unit_enter(struct lun_unit *unit)
{
	struct pr_result result = { .outcome = PR_DONE };
	struct run run;
	int is_ours = 0, was_aborted = 0;

	unit->outcome = LUN_OK;
	unit->was_sent = unit->has_succeeded = 0;
	if (join_run(&run, unit) == 0)
		lun_unit_read(unit);
	if (unit->outcome == LUN_OK && lun_unit_count(unit, unit->key) > 0) {
		if (eject_run(&run, unit->key, &is_ours, &was_aborted, &result) != 0)
			own_key_fail(unit, unit->key, &result);
		unit->has_succeeded |= is_ours;
	}
	if (unit->has_succeeded)
		return;
	if (unit->outcome == LUN_OK)
		unit->outcome = LUN_LOST;
	key_withdraw(unit, unit->next_key);
}

/* Our key over our key: does a path of the set carry it still? */
static enum pr_meaning carriers_ask(struct lun_unit *unit, uint32_t carriers)
{
	enum pr_meaning meaning = PR_MEANS_NOT_SENT;

	for (size_t i = 0; i < unit->paths_count && meaning != PR_MEANS_GOOD; i++)
		if (carriers >> i & 1 && path_is_usable(unit->paths[i]))
			meaning = path_register(unit, unit->paths[i], unit->key, unit->key);
	return meaning;
}

/* One more path, of a node whose other paths said a moment ago that they are in, and say so again. */
static enum pr_meaning path_enter(struct lun_unit *unit, struct lun_path *path, uint32_t carriers)
{
	enum pr_meaning meaning = carriers_ask(unit, carriers);

	if (meaning != PR_MEANS_GOOD)
		return meaning;
	meaning = path_register(unit, path, 0, unit->key);
	/* It may share the registration of a path that has just entered. */
	if (meaning == PR_MEANS_CONFLICT)
		meaning = path_register(unit, path, unit->key, unit->key);
	/* An ejection may have removed the key before it was read back. */
	if (meaning == PR_MEANS_FAILED && carriers_ask(unit, carriers) == PR_MEANS_CONFLICT)
		return PR_MEANS_CONFLICT;
	if (meaning != PR_MEANS_GOOD && meaning != PR_MEANS_CONFLICT)
		return meaning == PR_MEANS_ATTENTION ? PR_MEANS_REFUSED : meaning;
	if (meaning == PR_MEANS_CONFLICT)
		return PR_MEANS_REFUSED; /* a key that is not ours is in the way */
	return carriers_ask(unit, carriers);
}

void lun_unit_spread(struct lun_unit *unit)
{
	uint32_t carriers = 0, late = 0;
	struct run run;

	unit->outcome = LUN_OK;
	unit->next_key = unit->key;
	for (size_t i = 0; i < unit->paths_count; i++) {
		enum pr_meaning meaning;

		if (!path_is_usable(unit->paths[i]))
			continue;
		meaning = path_register(unit, unit->paths[i], unit->key, unit->key);
		carriers |= (uint32_t)(meaning == PR_MEANS_GOOD) << i;
		late |= (uint32_t)(meaning == PR_MEANS_CONFLICT) << i;
	}
	if (!carriers) {
		outside_or_lost(unit);
		return;
	}
	run_begin(&run, unit, unit->key, 1);
	if (own_others_eject(&run, unit->key) != 0)
		return;
	for (size_t i = 0; i < unit->paths_count && unit->outcome == LUN_OK; i++) {
		struct lun_path *path = unit->paths[i];
		enum pr_meaning meaning;

		if (!(late >> i & 1) || !path_is_usable(path))
			continue;
		meaning = path_enter(unit, path, carriers);
		if (meaning == PR_MEANS_GOOD)
			continue;
		if (meaning == PR_MEANS_CONFLICT) {
			unit->outcome = LUN_LOST;
			key_withdraw(unit, unit->key);
			return;
		}
		unit_fail(unit, RC_PRIVILEGE, "run on again", pr_meaning_text(meaning));
		meaning = path_is_usable(path) ? path_leave(unit, path, unit->key)
					       : PR_MEANS_NO_ANSWER;
		if (meaning != PR_MEANS_GOOD && meaning != PR_MEANS_CONFLICT)
			left_fail(unit, unit->key, "may be registered by one more path");
	}
}
