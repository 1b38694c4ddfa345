/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * look_io.c - the ops that leave the log as it is; see packaged.h and docs/internals/packaged-protocol.md.
 */
#include "base/text.h"
#include "failover/daemon/packaged.h"
#include "host/program.h"

enum { VALIDATE_MS = 300000, PROBE_MS = 10000 };

/* ---- what several ops share ---- */

const struct plan *look_plan(const struct plan_world *world)
{
	static struct plan plan;

	plan_make(world, &plan);
	return &plan;
}

int look_page_add(json_t *answer, const char *list, json_t *item, size_t index)
{
	static size_t bytes;
	json_t *items = json_object_get(answer, list);

	bytes = (json_array_size(items) ? bytes : 0) + json_dumpb(item, NULL, 0, JSON_COMPACT);
	if (bytes <= LIST_PAGE_BYTES) {
		json_array_append_new(items, item);
		return 1;
	}
	json_decref(item);
	json_object_set_new(answer, "next", json_integer((json_int_t)index));
	return 0;
}

int look_nodes(const json_t *request, const char *member, struct err *err)
{
	const json_t *given = json_object_get(request, member);
	const size_t count = json_is_array(given) ? json_array_size(given)
						  : given && !json_is_null(given);
	int nodes = 0;

	for (size_t i = 0; i < count; i++) {
		const char *name = json_string_value(json_array_get(given, i) ?: given) ?: "";
		const unsigned n = cluster_conf_node(packaged.world.conf, name);

		if (!*name)
			return err_set(err, RC_CONFIG, "give a name, or an array of names",
				       "request: \"%s\" names no node", member);
		if (!n)
			return err_set(err, RC_CONFIG, "cmviewcl lists the nodes",
				       "%.64s: is no node of this cluster", name);
		nodes |= 1 << (n - 1);
	}
	return nodes;
}

/* A reason that all share is said once. */
void look_why(const struct plan_world *world, const struct plan *plan, unsigned p, unsigned nodes,
	      char *text, size_t size)
{
	char first[PLAN_TEXT_BYTES] = "", why[PLAN_TEXT_BYTES], head[PLAN_TEXT_BYTES];
	size_t length = 0;
	int differ = 0, is_named;

	FOR_EACH_NAMED_NODE (n) {
		if (!(nodes >> (n - 1) & 1) || length >= size)
			continue;
		plan_say(world, p, plan->why[p][n], why);
		if (!length)
			memcpy(first, why, sizeof first);
		differ |= strcmp(first, why) != 0;
		snprintf(head, sizeof head, "%s is ", node_name(n));
		is_named = strncmp(why, head, strlen(head)) == 0;
		length += (size_t)snprintf(text + length, size - length, "%s%s%s%s",
					   length ? "; " : "", is_named ? "" : node_name(n),
					   is_named ? "" : ": ", why);
	}
	if (!differ)
		snprintf(text, size, "%s", first);
}

int look_is_guarded(const char *name)
{
	for (unsigned g = 0; g < packaged.world.conf->guards_count; g++)
		if (strcmp(packaged.world.conf->guards[g].lock, name) == 0)
			return 1;
	return 0;
}

json_t *look_legacy_flag(const struct package *package)
{
	return package_control_script(package) ? json_true() : NULL;
}

/* S5: a package with guarded disks starts at once, and its keeper then holds a resource back. NULL: it does not. */
static json_t *later_wait(const struct plan_world *world, const struct plan_step *step)
{
	const struct package *package = world->packages[step->package];
	unsigned lost = 0;

	if (step->action != PLAN_START || package->waits_for_all ||
	    !look_is_guarded(package->name) || plan_proven(world, step->package) & PROVEN_PROCESSES)
		return NULL;
	FOR_EACH_NAMED_NODE (n)
		if (world->nodes[n].state == NODE_LOST &&
		    world->states[step->package].copies[n].state)
			lost = n;
	for (unsigned r = 0; lost && r < package->resources_count; r++)
		if (resource_awaits_end(package, &package->resources[r], true))
			return json_pack(
				"{s:s, s:o}", "node", node_name(lost), "why",
				json_sprintf("%s of %s starts only when nothing runs on %s",
					     package->resources[r].name, package->name,
					     node_name(lost)));
	return NULL;
}

void look_steps(const struct plan_world *world, size_t from, json_t *answer)
{
	static const char *const actions[] = {
		[PLAN_FENCE] = "fence", [PLAN_DEMOTE] = "demote",   [PLAN_STOP] = "stop",
		[PLAN_START] = "start", [PLAN_PROMOTE] = "promote",
	};
	const struct plan *plan = look_plan(world);
	char why[PLAN_TEXT_BYTES], waits[PLAN_TEXT_BYTES];

	json_object_set_new(answer, "steps", json_array());
	for (size_t i = from; i < plan->steps_count; i++) {
		const struct plan_step *step = &plan->steps[i];
		const char *hindrance = step->action == PLAN_START || step->action == PLAN_PROMOTE
						? hands_wait()
						: NULL;

		if (!step->is_ready)
			hindrance = plan_say(world, step->package, step->waits, waits);
		if (!look_page_add(answer, "steps",
				   json_pack("{s:s, s:s, s:s, s:b, s:s, s:s*, s:o*, s:o*}",
					     "action", actions[step->action], "package",
					     world->packages[step->package]->name, "node",
					     node_name(step->node), "ready", !hindrance, "why",
					     plan_say(world, step->package, step->reason, why),
					     "waits", hindrance, "then_waits",
					     later_wait(world, step), "legacy",
					     look_legacy_flag(world->packages[step->package])),
				   i))
			break;
	}
}

/* ---- one package ---- */

static void config_run(struct rpc_call *call, unsigned p)
{
	char text[PACKAGE_TEXT_MAX];

	package_write(packaged.world.packages[p], strcmp(call->op, "package-config") == 0, text);
	rpc_call_ok(call, json_pack("{s:s}", "text", text));
}

static void reset_run(struct rpc_call *call, unsigned p)
{
	const struct package *package = packaged.world.packages[p];
	const char *service = member_text(call->request, "service");
	const char *by = member_text(call->request, "by");
	struct local *local = machine_local(package->name);
	struct keeper_order order = local->order;
	int is_known = !service[0];
	struct err err = { 0 };

	for (unsigned r = 0; r < package->resources_count; r++)
		is_known |= strcmp(package->resources[r].name, service) == 0;
	order.resets++;
	snprintf(order.reset_service, sizeof order.reset_service, "%s", service);
	if (!is_known)
		err_set(&err, RC_CONFIG, "see holdfast package show",
			"package %s: has no service %.64s", package->name, service);
	else if (!local->has_keeper)
		err_set(&err, RC_STATE, "name its node", "package %s: does not run on %s",
			package->name, node_name(packaged.self));
	else if (!member_is_true(call->request, "preview") &&
		 machine_order(local, &order, &err) == 0)
		packaged_tell(DAEMON_INFO, json_pack("{s:s, s:s}", "op", call->op, "by", by),
			      "%s resets the restarts of package %s on %s", by, package->name,
			      node_name(packaged.self));
	if (err.rc)
		rpc_call_fail(call, &err);
	else
		rpc_call_ok(call, NULL);
}

/* ---- previews ---- */

static void why_run(struct rpc_call *call, unsigned p)
{
	const struct plan *plan = look_plan(&packaged.world);
	json_t *nodes = json_array();
	char why[PLAN_TEXT_BYTES];

	FOR_EACH_NAMED_NODE (n) {
		const int is_chosen = plan->targets[p] >> (n - 1) & 1;
		const char *hindrance = is_chosen && !copy_state_of(p, n) ? hands_wait() : NULL;

		json_array_append_new(
			nodes,
			json_pack("{s:s, s:b, s:s}", "name", node_name(n), "chosen", is_chosen,
				  "why",
				  hindrance ?: plan_say(&packaged.world, p, plan->why[p][n], why)));
	}
	rpc_call_ok(call, json_pack("{s:o}", "nodes", nodes));
}

/* As after its first turn. The log may not have learnt that its copies have stopped. */
static void join_suppose(struct plan_world *world, unsigned n)
{
	FOR_EACH_PACKAGE (p, world)
		if (world->states[p].copies[n].state != COPY_DETACHED)
			world->states[p].copies[n].state = COPY_HALTED;
	plan_join(world, n);
}

static int world_suppose(struct plan_world *world, const json_t *request, struct err *err)
{
	static const char *const members[] = { [NODE_UP] = "join",
					       [NODE_PAUSED] = "pause",
					       [NODE_LEAVING] = "halt",
					       [NODE_LOST] = "lose" };

	for (unsigned state = 0; state < sizeof members / sizeof *members; state++) {
		const int nodes = members[state] ? look_nodes(request, members[state], err) : 0;

		if (nodes < 0)
			return nodes;
		world->is_quorate |= nodes && state == NODE_UP;
		FOR_EACH_NAMED_NODE (n) {
			if (!(nodes >> (n - 1) & 1))
				continue;
			if (state == NODE_UP || world->nodes[n].state != NODE_DOWN)
				world->nodes[n] = (struct plan_node){ .state = state };
			if (state == NODE_UP && (!packaged.since || !packaged.incarnations[n]))
				join_suppose(world, n);
		}
	}
	return 0;
}

/* The first page of steps and the names of all packages leave little room for reasons. */
static void stranded_add(const struct plan_world *world, const struct plan *plan, unsigned p,
			 json_t *answer)
{
	enum { REASONS_BYTES = 3000 };
	json_t *reasons = json_object_get(answer, "reasons");
	const char *name = world->packages[p]->name;
	char why[600];

	json_array_append_new(json_object_get(answer, "stranded"), json_string(name));
	if (json_dumpb(reasons, NULL, 0, JSON_COMPACT) > REASONS_BYTES)
		return;
	look_why(world, plan, p, ~0U, why, sizeof why);
	json_object_set_new(reasons, name, json_string(why));
}

static void plan_run(struct rpc_call *call)
{
	static struct plan_world world;
	const size_t from = (size_t)member_number(call->request, "from");
	const struct plan *plan;
	json_t *answer;
	struct err err;
	const int lost = look_nodes(call->request, "lose", &err);

	world = packaged.world;
	if (world_suppose(&world, call->request, &err)) {
		rpc_call_fail(call, &err);
		return;
	}
	answer = json_pack("{s:[], s:{}}", "stranded", "reasons");
	plan = look_plan(&world);
	FOR_EACH_PACKAGE (p, &world) {
		/* Nothing takes over a detached copy. */
		const int gone = mirror_detached(&world.states[p]) & lost;
		int runs = gone;

		FOR_EACH_NAMED_NODE (n)
			runs |= copy_state_of(p, n) >= COPY_STARTING &&
				copy_state_of(p, n) <= COPY_DEMOTING;
		if (!from && runs && !(plan->targets[p] & ~gone))
			stranded_add(&world, plan, p, answer);
	}
	look_steps(&world, from, answer);
	rpc_call_ok(call, answer);
}

/* S5: the next node would rely on a lock and on keys that the present copy does not have. */
static int cluster_change_check(const json_t *request, struct err *err)
{
	if (!packaged.is_current || !packaged.world.is_quorate)
		return err_set(err, RC_BUSY, "try again", "packaged: has not read the log yet");
	FOR_EACH_NAMED_NODE (n)
		if (json_object_get(json_object_get(request, "removed"), node_name(n)) &&
		    hands_doubt(n))
			return err_set(err, RC_STATE, NULL, "%s cannot be removed: %s",
				       node_name(n), hands_doubt(n));
	FOR_EACH_NAMED_NODE (n)
		if (member_is_true(request, "shortens") && hands_doubt(n))
			return err_set(err, RC_STATE, NULL,
				       "IO_DRAIN_TIME and CLOCK_DRIFT_PPM: cannot be lowered: %s",
				       hands_doubt(n));
	FOR_EACH_PACKAGE (p, &packaged.world)
		if (alias_guards_check(p, json_object_get(request, "disks"), err))
			return err->rc;
	FOR_EACH_PACKAGE (p, &packaged.world)
		FOR_EACH_NAMED_NODE (n) {
			const char *name = packaged.world.packages[p]->name;
			const enum copy_state state = copy_state_of(p, n);

			if (state && json_object_get(json_object_get(request, "guards"), name))
				return err_set(
					err, RC_STATE, "stop it, and apply again",
					"GUARDED_DISK: cannot change while package %s is %s on %s",
					name, copy_state_word(state), node_name(n));
			if (copy_may_have_left(&packaged.world.states[p].copies[n]) &&
			    json_object_get(json_object_get(request, "guards"), name))
				return err_set(
					err, RC_STATE,
					"clear up there, and say so: cmmodpkg -e -n NODE PACKAGE",
					"GUARDED_DISK: cannot change while package %s may have "
					"left something on %s",
					name, node_name(n));
			/* Its node may be dead, and is not missed. */
			if (state == COPY_DETACHED && member_is_true(request, "shortens"))
				return err_set(err, RC_STATE,
					       "attach it, or see holdfast package forget",
					       "IO_DRAIN_TIME and CLOCK_DRIFT_PPM: cannot be "
					       "lowered while "
					       "package %s is detached on %s",
					       name, node_name(n));
			/* No lockd tells of the lock of a detached copy. */
			if (state == COPY_DETACHED && member_is_true(request, "lock_disks") &&
			    package_has_lock(packaged.world.packages[p], packaged.world.conf))
				return err_set(err, RC_STATE, "attach it, stop it, and apply again",
					       "CLUSTER_LOCK_LUN: cannot change while package %s "
					       "is detached on %s",
					       name, node_name(n));
			if (state &&
			    json_object_get(json_object_get(request, "removed"), node_name(n)))
				return err_set(err, RC_STATE,
					       "move it away, or see holdfast package forget",
					       "%s cannot be removed: package %s is %s there",
					       node_name(n), name, copy_state_word(state));
			if (copy_may_have_left(&packaged.world.states[p].copies[n]) &&
			    json_object_get(json_object_get(request, "removed"), node_name(n)))
				return err_set(
					err, RC_STATE,
					"clear up there, and say so: cmmodpkg -e -n NODE PACKAGE",
					"%s cannot be removed: package %s may have left something "
					"there",
					node_name(n), name);
		}
	return 0;
}

/* What packages_check() would refuse at each later apply. */
static int nodes_change_check(const json_t *request, struct err *err)
{
	const char *ip;
	json_t *node;

	FOR_EACH_PACKAGE (p, &packaged.world) {
		const struct package *package = packaged.world.packages[p];

		for (unsigned i = 0; i < package->nodes_count; i++)
			if (json_object_get(json_object_get(request, "removed"),
					    package->nodes[i].name))
				return err_set(err, RC_STATE,
					       "take it out of node_name there, and apply that "
					       "package first",
					       "%s cannot be removed: package %s names it",
					       package->nodes[i].name, package->name);
		json_object_foreach (json_object_get(request, "addresses"), ip, node) {
			if (package_has_address(package, ip))
				return err_set(err, RC_STATE, "give the node an address of its own",
					       "node %.64s: %.64s is an address of package %s",
					       json_string_value(node) ?: "", ip, package->name);
		}
	}
	if (member_is_true(request, "adds") && removed_have_remains())
		return err_set(err, RC_BUSY, "try again",
			       "packaged: has not forgotten a removed node yet");
	return 0;
}

static void allow_run(struct rpc_call *call)
{
	struct err err;

	if (cluster_change_check(call->request, &err) || nodes_change_check(call->request, &err))
		rpc_call_fail(call, &err);
	else
		rpc_call_ok(call, json_pack("{s:I}", "version", packaged.version));
}

/* ---- what takes time ---- */

struct errand {
	struct rpc_call *call; /* NULL: the client has gone */
	char path[PATH_MAX];   /* of the keeper */
	struct errand *next;   /* in `scripts` */
	char package[PACKAGE_NAME_BYTES];
};

static void errand_gone(struct rpc_call *call)
{
	((struct errand *)call->data)->call = NULL;
}

static struct errand *errand_begin(struct rpc_call *call)
{
	struct errand *it = allocated(calloc(1, sizeof *it));

	it->call = call;
	call->data = it;
	call->gone = errand_gone;
	return it;
}

static void errand_end(struct errand *it, json_t *answer, const struct err *err)
{
	if (!it->call)
		json_decref(answer);
	else if (err->rc)
		rpc_call_fail_with(it->call, err, answer);
	else
		rpc_call_ok(it->call, answer);
	free(it);
}

static void validated(void *errand, const struct child_result *result)
{
	struct err err = { 0 };
	char why[sizeof err.text];

	text_clean(why, sizeof why, result->err, result->err_bytes);
	if (result->exit_status)
		err_set(&err, RC_CONFIG, NULL, "%s",
			result->timed_out ? "its scripts have not answered in time"
			: why[0]	  ? why
					  : "its validation was killed");
	errand_end(errand, NULL, &err);
}

/* Returns NULL if the call has failed already. */
static struct errand *keeper_ask(struct rpc_call *call, const char *option, const char *text,
				 int64_t ms, child_done done)
{
	struct errand *it = errand_begin(call);
	const struct child_spec spec = { .path = it->path,
					 .args = (const char *const[]){ option, NULL },
					 .input = text,
					 .input_bytes = strlen(text),
					 .output_max = 1024,
					 .deadline = mono_add_ms(clock_now(), ms) };
	struct err err;

	if (!program_find("holdfast-keeper", it->path, &err) &&
	    child_start(&packaged.children, &spec, done, it, &err))
		return it;
	errand_end(it, NULL, &err);
	return NULL;
}

static void validate_run(struct rpc_call *call)
{
	keeper_ask(call, "--validate", member_text(call->request, "text"), VALIDATE_MS, validated);
}

/* The keeper prints nothing, or a line for each of these members. */
static void probed(void *errand, const struct child_result *result)
{
	static const char *const members[] = { "found", "cure", "effect" };
	const char *line = result->out;
	json_t *answer = json_object();
	struct err err = { 0 };
	char text[sizeof err.text];

	for (size_t i = 0; i < sizeof members / sizeof *members; i++) {
		const size_t length = strcspn(line, "\n");

		text_clean(text, sizeof text, line, length);
		json_object_set_new(answer, members[i], json_string(text));
		line += length + (line[length] != '\0');
	}
	if (result->exit_status && member_text(answer, "found")[0])
		err_set(&err, RC_STATE, member_text(answer, "cure"), "%s",
			member_text(answer, "found"));
	else if (result->exit_status)
		err_set(&err, RC_STATE, NULL, "its probe has %s",
			result->timed_out ? "not ended in time" : "failed");
	errand_end(errand, answer, &err);
}

static void probe_text_run(struct rpc_call *call)
{
	keeper_ask(call, "--probe", member_text(call->request, "text"), PROBE_MS, probed);
}

static void probe_run(struct rpc_call *call, unsigned p)
{
	char text[PACKAGE_TEXT_MAX];

	package_write(packaged.world.packages[p], 1, text);
	if (package_is_probed(packaged.world.packages[p]))
		keeper_ask(call, "--probe", text, PROBE_MS, probed);
	else
		rpc_call_ok(call, NULL);
}

/* Who waits for "package-script". */
static struct errand *scripts;

static void script_probed(void *errand, const struct child_result *result)
{
	const struct errand *first = errand;

	for (struct errand **at = &scripts, *it; (it = *at);) {
		if (strcmp(it->package, first->package) != 0) {
			at = &it->next;
			continue;
		}
		*at = it->next;
		if (it != first)
			probed(it, result);
	}
	probed(errand, result);
}

/* Any MONITOR may ask. So a package has one keeper at a time for this, and all who wait get its answer. */
static void script_run(struct rpc_call *call, unsigned p)
{
	const struct package *package = packaged.world.packages[p];
	struct errand *it = scripts;
	char text[PACKAGE_TEXT_MAX];

	while (it && strcmp(it->package, package->name) != 0)
		it = it->next;
	package_write(package, 1, text);
	it = it ? errand_begin(call) : keeper_ask(call, "--script", text, PROBE_MS, script_probed);
	if (!it)
		return;
	snprintf(it->package, sizeof it->package, "%s", package->name);
	it->next = scripts;
	scripts = it;
}

const struct look_op look_ops[] = {
	{ "packages", list_packages_run, NULL },
	{ "packages-here", list_troubles_run, NULL },
	{ "packages-outdated", list_outdated_run, NULL },
	{ "packages-allow", allow_run, NULL },
	{ "package-leftovers", spares_leftovers_run, NULL },
	{ "package-here", NULL, list_here_run },
	{ "package-why", NULL, why_run },
	{ "package-plan", plan_run, NULL },
	{ "package-log", NULL, log_read_run },
	{ "package-config", NULL, config_run },
	{ "package-public-config", NULL, config_run },
	{ "package-reset", NULL, reset_run },
	{ "package-validate", validate_run, NULL },
	{ "device-ids", alias_ids_run, NULL },
	{ "package-probe", NULL, probe_run },
	{ "package-probe-text", probe_text_run, NULL },
	{ "package-script", NULL, script_run },
	{ "package-detach", detach_run, NULL },
	{ "package-attach", detach_undo_run, NULL },
	{ "values", values_run, NULL },
	{ 0 },
};
