/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * guard_say_io.c - the state of a guard in words; see guard_say_io.h.
 */
#include "lockd/guard/guard_say_io.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "host/device.h"

#define REBOOT_TEXT "reboot this machine: it may hold old data in memory, and stays out until then"

/* NULL: none. */
static const struct err *unit_problem(const struct guard_unit *unit)
{
	const struct pr_facts *facts = pr_io_facts(unit->io);

	if (unit->clash.rc)
		return &unit->clash;
	if (facts->problem.rc)
		return &facts->problem;
	return unit->failure.rc && unit->guard->core.stage != GUARD_STANDBY ? &unit->failure : NULL;
}

static const struct err *foreign_explain(const char *disk, uint64_t key, struct err *err)
{
	char text[PR_KEY_TEXT_BYTES], next[sizeof err->next];

	/* That key works on any node, also on the one that has registered it. The disk comes first, so that a
	 * line which was cut short names no other. */
	snprintf(next, sizeof next,
		 "check --guard; if nobody else uses it: holdfast pr clear %.100s --key %s "
		 "--register "
		 "--for-real",
		 strlen(disk) <= 100 ? disk : "DISK", pr_key_text(key, text));
	err_set(err, RC_CONFIG, next,
		"%s: another lock, cluster or program uses it, with the key %s", disk, text);
	return err;
}

static json_t *unit_json(const struct guard_unit *unit)
{
	const struct guard_config *config = &unit->guard->core.config;
	const struct err *problem = unit_problem(unit);
	const struct pr_facts *facts = pr_io_facts(unit->io);
	json_t *object = json_pack("{s:s, s:s, s:i, s:i}", "disk", facts->name, "id", facts->id,
				   "paths", (int)facts->paths, "paths_ok", (int)facts->paths_up);
	struct err foreign;

	for (unsigned i = 0; !problem && i < facts->keys_count; i++)
		if (pr_key_cluster(facts->keys[i]) != guard_key_cluster(unit->guard))
			problem = foreign_explain(facts->name, facts->keys[i], &foreign);
	if (facts->reserves >= 0)
		json_object_set_new(object, "reserves",
				    json_boolean(facts->reserves && !facts->is_leaky));
	if (facts->is_leaky)
		json_object_set_new(object, "leaky", json_true());
	if (!config->has_drain && unit->drain_ms > config->drain_ms)
		json_object_set_new(object, "drain_ms", json_integer(unit->drain_ms));
	if (!problem)
		problem = guard_multipathd_problem(unit->multipathd);
	if (problem)
		json_object_set_new(object, "problem",
				    json_sprintf("%s%s%s", problem->text,
						 problem->next[0] ? "; " : "", problem->next));
	return object;
}

json_t *guard_devices_json(const struct guard *guard)
{
	json_t *devices = json_array();
	struct stat found;

	for (unsigned d = 0; d < guard->units_count; d++) {
		const char *url = guard->units[d].url;
		char node[DEVICE_NODE_BYTES];

		if (url[0] == '/' && device_of_generic(url, node) == 0)
			json_array_append_new(devices, json_string(node));
		else if (url[0] == '/' && (stat(url, &found) != 0 || S_ISBLK(found.st_mode)))
			json_array_append_new(devices, json_string(url));
	}
	return devices;
}

json_t *guard_status_json(const struct guard *guard)
{
	static const char *const stages[] = { "standby", "taking", "held", "releasing" };
	json_t *disks = json_array();

	for (unsigned d = 0; d < guard->units_count; d++)
		json_array_append_new(disks, unit_json(&guard->units[d]));
	return json_pack("{s:s, s:s, s:I, s:o, s:o}", "lock", guard->lock, "state",
			 guard->core.memory.is_ejected ? "ejected" : stages[guard->core.stage],
			 "key_cluster", (json_int_t)guard_key_cluster(guard), "disks", disks,
			 "devices", guard_devices_json(guard));
}

json_t *guard_proofs_json(const struct guard *guard)
{
	static const char *const proofs[] = { "none", "reserved", "aborted", "drained" };
	json_t *disks = json_array();

	for (unsigned d = 0; d < guard->units_count; d++)
		json_array_append_new(disks,
				      json_pack("{s:s, s:s}", "disk",
						pr_io_facts(guard->units[d].io)->name, "proof",
						proofs[guard->core.disks[d].proof]));
	return disks;
}

void guard_absence_explain(const struct guard *guard, unsigned d, struct err *err)
{
	const struct pr_facts *facts = pr_io_facts(guard->units[d].io);

	if (facts->problem.rc)
		*err = facts->problem;
	else
		err_set(err, RC_BUSY, "try again", "%s: is not open yet", facts->name);
}

void guard_ejection_explain(struct err *err)
{
	err_set(err, RC_STATE, REBOOT_TEXT, "this node was ejected from its data disks");
}

int guard_former_explain(const char *disk, int is_ejected, struct err *err)
{
	return err_set(err, RC_CONFIG, "reboot this machine: it may hold old data in memory",
		       "%s: this machine %s ejected from it, under another lock or lock disk", disk,
		       is_ejected ? "was" : "may have been");
}

static void loss_explain(const struct guard *guard, const char *disk, uint64_t holder,
			 struct err *err)
{
	char key[PR_KEY_TEXT_BYTES];

	if (holder == 0 || holder == guard->core.memory.key)
		err_set(err, RC_STATE, REBOOT_TEXT,
			"%s: this node's registration was cleared, or lost by the target", disk);
	else if (pr_key_cluster(holder) == guard_key_cluster(guard))
		err_set(err, RC_STATE, REBOOT_TEXT, "%s: this node was ejected by node %u", disk,
			pr_key_node(holder));
	else
		err_set(err, RC_STATE, REBOOT_TEXT,
			"%s: this node was ejected by the foreign key %s", disk,
			pr_key_text(holder, key));
}

void guard_action_explain(const struct guard *guard, const struct guard_action *action,
			  struct err *err)
{
	const struct guard_unit *unit =
		&guard->units[action->disk < guard->units_count ? action->disk : 0];
	const struct err *problem = unit_problem(unit);
	const char *disk = pr_io_facts(unit->io)->name;

	if (action->disk == GUARD_ALL_DISKS)
		guard_ejection_explain(err);
	else if (action->kind == GUARD_ACTION_EJECTED)
		loss_explain(guard, disk, action->key, err);
	else if (action->failure == GUARD_FAILED_NEWER)
		err_set(err, RC_TIMEOUT, NULL,
			"another node took it over before this one had the data disks");
	else if (action->failure == GUARD_FAILED_FOREIGN && guard_key_is_by_hand(action->key) &&
		 pr_key_cluster(action->key) == guard_key_cluster(guard))
		err_set(err, RC_STATE,
			"give the package back there; if that machine is off, start it by hand "
			"here",
			"%s: was taken by hand on node %u", disk, pr_key_node(action->key));
	else if (action->failure == GUARD_FAILED_FOREIGN)
		foreign_explain(disk, action->key, err);
	else if (action->failure == GUARD_FAILED_TERM)
		err_set(err, RC_TIMEOUT, "see holdfast status",
			"the lock disks did not answer while the data disks were taken");
	else if (problem)
		err_set(err, RC_UNREACHABLE, problem->next, "%s", problem->text);
	else
		err_set(err, RC_TIMEOUT, "see holdfast pr keys",
			"%s: did not become this node's alone in time", disk);
}

void guard_paths_log(struct guard *guard, void (*tell)(void *context, const char *text),
		     void *context)
{
	char text[1024];

	for (unsigned d = 0; d < guard->units_count; d++) {
		struct guard_unit *unit = &guard->units[d];
		const struct pr_facts *facts = pr_io_facts(unit->io);

		if (facts->problem.rc &&
		    (!unit->is_degraded || facts->paths_up != unit->paths_logged)) {
			snprintf(text, sizeof text, "data disk %s is %s, %u of %u paths work: %s",
				 facts->name, facts->paths_up ? "degraded" : "lost",
				 facts->paths_up, facts->paths, facts->problem.text);
			lockd_say(guard->lockd, facts->paths_up ? DAEMON_WARN : DAEMON_FAULT,
				  "lock %s: %s", guard->lock, text);
			tell(context, text);
			unit->is_degraded = 1;
		} else if (unit->is_degraded && !facts->problem.rc &&
			   facts->paths_up == facts->paths) {
			snprintf(text, sizeof text, "data disk %s is back, with %u path(s)",
				 facts->name, facts->paths);
			lockd_say(guard->lockd, DAEMON_INFO, "lock %s: %s", guard->lock, text);
			tell(context, text);
			unit->is_degraded = 0;
		}
		unit->paths_logged = facts->paths_up;
	}
}
