/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * memory_io.c - the two files that a keeper writes: its saved state (`memory`) for the next keeper,
 * and its status (`report`) for packaged. Caller: loop_io.c.
 */
#include <stdlib.h>

#include "failover/keeper/memory_io.h"
#include "failover/keeper/service_io.h"
#include "host/json.h"

#define RUN(member) FIELD(struct keep_run, member)
#define ITEM(member) FIELD(struct keep_item, member)

static const struct field run_fields[] = {
	RUN(phase),	    RUN(failure),
	RUN(halt_failure),  RUN(resets),
	RUN(restarts),	    RUN(cycles),
	RUN(is_cycling),    RUN(fails_fast),
	RUN(is_spared),	    RUN(is_halt_spared),
	RUN(has_leftovers), RUN(is_forced),
	RUN(is_blocked),    RUN(is_attaching),
	RUN(is_unreserved), RUN(is_revoked),
	RUN(is_left),	    RUN(why),
	RUN(halt_why),	    {},
};

static const struct field item_fields[] = {
	ITEM(state),	    ITEM(call),		  ITEM(level),
	ITEM(is_cancelled), ITEM(is_late),	  ITEM(has_started),
	ITEM(is_deferred),  ITEM(cannot_defer),	  ITEM(is_disabled),
	ITEM(is_promoted),  ITEM(is_detached),	  ITEM(is_half_detached),
	ITEM(needs_stop),   ITEM(skips_stop),	  ITEM(must_kill_first),
	ITEM(must_drain),   ITEM(has_drained),	  ITEM(has_stopped),
	ITEM(was_retried),  ITEM(is_given_up),	  ITEM(is_faulty),
	ITEM(is_excused),   ITEM(is_unconfirmed), ITEM(is_role_unsure),
	ITEM(has_daemon),   ITEM(restarts),	  ITEM(restarts_max),
	ITEM(repeats),	    ITEM(wish),		  ITEM(wish_done),
	ITEM(window_ends),  ITEM(unsure_until),	  {},
};

/* Write the record, whose reference is taken, unless the file has it already. *written is the text
 * of the last successful write. Returns 0, or -1 with errno. */
static int change_put(const struct keeper_core *core, const char *file, json_t *record,
		      char **written)
{
	char *text = json_dumps(record, JSON_COMPACT);
	const bool is_new = text && (!*written || strcmp(text, *written) != 0);

	json_decref(record);
	if (!text || (is_new && keeper_file_put(core->package->name, file, text))) {
		free(text);
		return -1;
	}
	free(*written);
	*written = text;
	return 0;
}

/* ---- the saved state ---- */

int memory_load(struct memory *memory, struct err *err)
{
	struct keeper_core *core = &memory->core;
	json_t *record = keeper_record(core->package->name, "memory");
	const json_t *items = json_object_get(record, "resources");
	char path[PATH_MAX];

	if (!record && keeper_lacks(core->package->name, "memory"))
		return 0;
	/* S11: only this file names the control group of what runs. */
	if (!group_name_ok(member_text(record, "group")) || json_array_size(items) <= core->count) {
		json_decref(record);
		return err_set(err, RC_INTERNAL, "if that lasts, reboot this node",
			       "%s: cannot be read, or is damaged",
			       keeper_path(path, core->package->name, "memory"));
	}
	snprintf(memory->group, sizeof memory->group, "%s", member_text(record, "group"));
	fields_unpack(run_fields, &core->run, record);
	for (unsigned i = 0; i <= core->count; i++)
		fields_unpack(item_fields, &core->items[i], json_array_get(items, i));
	json_decref(record);
	return 1;
}

int memory_save(const struct memory *memory)
{
	static char *written;
	const struct keeper_core *core = &memory->core;
	json_t *record = fields_pack(run_fields, &core->run), *items = json_array();

	for (unsigned i = 0; i <= core->count; i++)
		json_array_append_new(items, fields_pack(item_fields, &core->items[i]));
	json_object_set_new(record, "group", json_string(memory->group));
	json_object_set_new(record, "resources", items);
	return change_put(core, "memory", record, &written);
}

/* ---- the report ---- */

static json_t *resource_pack(const struct keeper_core *core, unsigned item)
{
	const struct resource *resource = &core->package->resources[item - 1];
	const struct keep_item *it = &core->items[item];
	const char *status = "down";

	if (it->state == ITEM_UP && !it->is_faulty)
		status = it->is_detached || core->run.is_forced ? "unknown" : "up";
	else if (it->state == ITEM_UNKNOWN && (it->call || it->level))
		status = "unknown";
	return json_pack("{ss,so?,ss,si,so,so*}", "kind", keep_kind_word(resource->kind), "name",
			 json_string(resource->name), "status", status, "restarts", it->restarts,
			 "restarts_max",
			 it->restarts_max < PACKAGE_INFINITY ? json_integer(it->restarts_max)
							     : json_null(),
			 "wish", it->wish_done ? json_integer(it->wish_done) : nullptr);
}

static bool is_restarting(const struct keeper_core *core)
{
	for (unsigned i = 1; i <= core->count; i++)
		if (core->items[i].has_started && !core->items[i].is_disabled &&
		    core->items[i].state != ITEM_UP)
			return core->run.phase == COPY_RUNNING;
	return core->run.is_cycling;
}

/* Name the first service that cmhaltserv has halted, and the first that needed SIGKILL. */
static void services_name(const struct keeper_core *core, struct keeper_report *report)
{
	for (unsigned i = core->count; i > 0; i--) {
		const struct resource *resource = &core->package->resources[i - 1];
		struct service_state state;

		if (resource->kind != RESOURCE_SERVICE)
			continue;
		if (core->items[i].is_disabled && core->items[i].wish)
			snprintf(report->halted_service, sizeof report->halted_service, "%s",
				 resource->name);
		if (service_state_read(core->package, i, &state) == 0 && state.got_sigkill)
			snprintf(report->killed_service, sizeof report->killed_service, "%s",
				 resource->name);
	}
}

int report_save(const struct keeper_core *core)
{
	static char *written;
	struct keeper_report report = {
		.state = keep_state(core),
		.failure = core->run.failure,
		.halt_failure = core->run.halt_failure,
		.fails_fast = core->run.fails_fast,
		.is_spared = core->run.is_spared,
		.is_halt_spared = core->run.is_halt_spared,
		.has_leftovers = core->run.has_leftovers,
		.is_revoked = core->run.is_revoked,
		.is_left = core->run.is_left,
		.is_unleased = keep_is_unleased(core),
		.is_role_unsure = keep_is_role_unsure(core),
		.is_maintained = core->order.is_maintained,
		.is_baseless = core->order.is_baseless,
		.detaches = core->order.detaches - (core->order.wanted == COPY_DETACHED),
		.cycle = core->run.is_cycling ? core->run.cycles : 0,
		.is_restarting = is_restarting(core),
		.restarts = core->run.restarts,
	};
	json_t *record, *resources = json_array();

	keep_text(core, report.text);
	snprintf(report.restart_why, sizeof report.restart_why, "%s", core->restart_why);
	services_name(core, &report);
	for (unsigned i = 1; i <= core->count; i++)
		json_array_append_new(resources, resource_pack(core, i));
	record = fields_pack(keeper_report_fields, &report);
	json_object_set_new(record, "resources", resources);
	return change_put(core, "report", record, &written);
}
