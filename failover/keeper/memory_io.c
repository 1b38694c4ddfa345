/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * memory_io.c - what a keeper writes down: its memory for the next one, and its report. Caller: loop_io.c.
 */
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "failover/keeper/keeper.h"
#include "host/json.h"

#define RUN(member) FIELD(struct keep_run, member)
#define ITEM(member) FIELD(struct keep_item, member)

static const struct field run_fields[] = {
	RUN(phase),
	RUN(failure),
	RUN(halt_failure),
	RUN(fails_fast),
	RUN(is_rough),
	RUN(is_blocked),
	RUN(is_attaching),
	RUN(is_by_hand),
	RUN(start_spent_ns),
	RUN(halt_until),
	RUN(resets),
	RUN(restarts),
	RUN(why),
	RUN(halt_why),
	RUN(has_leftovers),
	RUN(is_unreserved),
	RUN(is_revoked),
	RUN(cycles),
	RUN(is_cycling),
	RUN(is_spared),
	RUN(is_left),
	RUN(has_inner_lock),
	RUN(is_halt_spared),
	{ 0 },
};

static const struct field item_fields[] = {
	ITEM(state),
	ITEM(call),
	ITEM(rung),
	ITEM(until),
	ITEM(is_cancelled),
	ITEM(is_late),

	ITEM(is_touched),
	ITEM(is_refused),
	ITEM(has_started),
	ITEM(is_deferred),
	ITEM(cannot_defer),
	ITEM(is_promoted),
	ITEM(is_detached),
	ITEM(is_half_detached),
	ITEM(is_ill),
	ITEM(has_hung),
	ITEM(restarts),
	ITEM(restarts_max),
	ITEM(window_ends),
	ITEM(start_at),
	ITEM(wish),
	ITEM(wish_done),
	ITEM(is_off),
	ITEM(excused_until),
	ITEM(is_role_unsure),
	ITEM(is_midway),
	ITEM(is_given_up),
	ITEM(is_unchecked),
	ITEM(is_unconfirmed),
	ITEM(has_daemon),
	ITEM(must_drain),
	ITEM(has_drained),
	ITEM(has_stopped),
	ITEM(vanished),
	{ 0 },
};

/* A mode needs neither room nor an inode, and the next file that is saved lacks it. */
void memory_outdate(const struct memory *memory)
{
	char path[PATH_MAX];

	if (chmod(keeper_path(path, memory->core.package->name, "memory"), S_IRWXU))
		keeper_say("%s: %s; another keeper would not know of this stop", path,
			   strerror(errno));
}

/* S11: that stop may have failed, and a second one may find nothing to do. */
static void outdated_look(struct keeper_core *core)
{
	struct keep_run *run = &core->run;
	char path[PATH_MAX];
	struct stat file;

	if (stat(keeper_path(path, core->package->name, "memory"), &file) ||
	    !(file.st_mode & S_IXUSR))
		return;
	if (run->phase == COPY_STARTING || run->phase == COPY_RUNNING) {
		run->phase = COPY_FAILING;
		run->failure = FAILURE_SERVICE;
	}
	run->has_leftovers = 1;
	run->halt_failure = run->halt_failure ?: FAILURE_HALT;
	snprintf(run->halt_why, sizeof run->halt_why,
		 "a script was told to stop, and its result could not be written");
}

int memory_load(struct memory *memory, struct err *err)
{
	struct keeper_core *core = &memory->core;
	json_t *record = keeper_record(core->package->name, "memory");
	char path[PATH_MAX];

	if (!record && keeper_lacks(core->package->name, "memory"))
		return 0;
	/* S11: it alone names the control group of what runs. */
	if (!group_name_ok(member_text(record, "group")) ||
	    json_array_size(json_object_get(record, "items")) <= core->count) {
		json_decref(record);
		return err_set(err, RC_INTERNAL, "if that lasts, reboot this node",
			       "%s: cannot be read, or is damaged",
			       keeper_path(path, core->package->name, "memory"));
	}
	snprintf(memory->group, sizeof memory->group, "%s", member_text(record, "group"));
	fields_unpack(run_fields, &core->run, record);
	for (unsigned i = 0; i <= core->count; i++) {
		const json_t *item = json_array_get(json_object_get(record, "items"), i);

		fields_unpack(item_fields, &core->items[i], item);
		/* A stop may kill its keeper each time. Other calls that end with their keepers add up to nothing. */
		if (core->items[i].call != CALL_STOP && core->items[i].call != CALL_KILL)
			core->items[i].vanished = 0;
		fields_unpack(known_fields, &memory->callers[i], json_object_get(item, "caller"));
	}
	json_decref(record);
	outdated_look(core);
	return 1;
}

/* Takes the record. *written is what the file has. */
static int change_put(const struct keeper_core *core, const char *file, json_t *record,
		      char **written)
{
	char *text = json_dumps(record, JSON_COMPACT);

	json_decref(record);
	if (!text || ((!*written || strcmp(text, *written) != 0) &&
		      keeper_file_put(core->package->name, file, text))) {
		free(text);
		return -1;
	}
	free(*written);
	*written = text;
	return 0;
}

int memory_save(const struct memory *memory)
{
	static char *written;
	const struct keeper_core *core = &memory->core;
	json_t *record = fields_pack(run_fields, &core->run), *items = json_array();

	for (unsigned i = 0; i <= core->count; i++) {
		json_t *item = fields_pack(item_fields, &core->items[i]);

		json_object_set_new(item, "caller", fields_pack(known_fields, &memory->callers[i]));
		json_array_append_new(items, item);
	}
	json_object_set_new(record, "group", json_string(memory->group));
	json_object_set_new(record, "items", items);
	return change_put(core, "memory", record, &written);
}

static json_t *resource_pack(const struct keeper_core *core, unsigned item)
{
	const struct resource *resource = &core->package->resources[item - 1];
	const struct keep_item *it = &core->items[item];
	const char *status = "down";

	if (it->state == ITEM_UP && !it->is_ill)
		status = it->is_detached || core->run.is_rough ? "unknown" : "up";
	else if (it->state == ITEM_UNKNOWN && (it->call || it->rung))
		status = "unknown";
	return json_pack("{ss,so?,ss,si,so,so*}", "kind", keep_kind_word(resource->kind), "name",
			 json_string(resource->name), "status", status, "restarts", it->restarts,
			 "restarts_max",
			 it->restarts_max < PACKAGE_INFINITY ? json_integer(it->restarts_max)
							     : json_null(),
			 "wish", it->wish_done ? json_integer(it->wish_done) : NULL);
}

static int is_restarting(const struct keeper_core *core)
{
	for (unsigned i = 1; i <= core->count; i++)
		if (core->items[i].has_started && !core->items[i].is_off &&
		    core->items[i].state != ITEM_UP)
			return core->run.phase == COPY_RUNNING;
	return core->run.is_cycling;
}

static int was_killed(const struct package *package, unsigned item)
{
	char path[PATH_MAX];
	struct stat record;

	return package->resources[item - 1].kind == RESOURCE_SERVICE &&
	       stat(keeper_path(path, package->name, keeper_numbered("process", item)), &record) ==
		       0 &&
	       record.st_mode & PROCESS_GOT_KILL;
}

int report_save(const struct keeper_core *core)
{
	static char *written;
	struct keeper_report report = { .state = keep_state(core),
					.failure = core->run.failure,
					.halt_failure = core->run.halt_failure,
					.fails_fast = core->run.fails_fast,
					.is_spared = core->run.is_spared,
					.is_halt_spared = core->run.is_halt_spared,
					.has_inner_lock = core->run.has_inner_lock,
					.has_leftovers = core->run.has_leftovers,
					.is_revoked = core->run.is_revoked,
					.is_left = core->run.is_left,
					.is_unleased = keep_is_unleased(core),
					.is_role_unsure = keep_is_role_unsure(core),
					.is_maintained = core->order.is_maintained,
					.is_baseless = core->order.is_baseless,
					.detaches = core->order.detaches -
						    (core->order.wanted == COPY_DETACHED),
					.cycle = core->run.is_cycling ? core->run.cycles : 0,
					.is_restarting = is_restarting(core),
					.restarts = core->run.restarts };
	json_t *record, *resources = json_array();

	keep_text(core, report.text);
	snprintf(report.restart_why, sizeof report.restart_why, "%s", core->restart_why);
	for (unsigned i = core->count; i > 0; i--) {
		const char *name = core->package->resources[i - 1].name;

		if (core->items[i].is_off && core->items[i].wish)
			snprintf(report.halted_service, sizeof report.halted_service, "%s", name);
		if (was_killed(core->package, i))
			snprintf(report.killed_service, sizeof report.killed_service, "%s", name);
	}
	for (unsigned i = 1; i <= core->count; i++)
		json_array_append_new(resources, resource_pack(core, i));
	record = fields_pack(keeper_report_fields, &report);
	json_object_set_new(record, "resources", resources);
	/* S1: packaged takes the last report away, perhaps before `give-back --stop` has read it. */
	if (report.state == COPY_HALTED && report.halt_failure)
		(void)!pwrite(KEEPER_ALIVE_FD, report.text, sizeof report.text, 0);
	return change_put(core, "report", record, &written);
}
