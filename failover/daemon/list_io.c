/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * list_io.c - the ops that tell where packages run, and how; see packaged.h and docs/internals/packaged-protocol.md.
 */
#include <glob.h>
#include <sys/param.h>

#include "base/text.h"
#include "cluster/client/keepers_io.h"
#include "failover/client/device_name_io.h"
#include "failover/client/folder_io.h"
#include "failover/client/permit_io.h"
#include "failover/daemon/packaged.h"
#include "host/address.h"
#include "host/mapping.h"
#include "host/mounted.h"

/* Of a package's copies, the one with the highest rank speaks for it. */
static const struct {
	int rank, is_steady;
	const char *status;
} shown[COPY_STATES] = {
	[COPY_HALTED] = { 0, 1, "down" },	[COPY_LOST] = { 1, 1, "unknown" },
	[COPY_HALTING] = { 2, 0, "halting" },	[COPY_FAILING] = { 3, 0, "halting" },
	[COPY_STARTING] = { 4, 0, "starting" }, [COPY_DETACHED] = { 5, 1, "up" },
	[COPY_DEMOTING] = { 6, 0, "up" },	[COPY_RUNNING] = { 7, 1, "up" },
	[COPY_PROMOTING] = { 8, 0, "up" },	[COPY_PROMOTED] = { 9, 1, "up" },
	[COPY_BLOCKED] = { 10, 1, "unknown" },
};

static int is_taken_back(unsigned p)
{
	const struct local *local = machine_local(packaged.world.packages[p]->name);

	return local->has_keeper && !local->order.is_by_hand &&
	       copy_is_steady(local->order.wanted) && !detach_is_wanted();
}

/* Without quorum the log cannot learn of it. */
static int runs_by_hand(unsigned p)
{
	const struct local *local = machine_local(packaged.world.packages[p]->name);

	return local->has_keeper && local->order.is_by_hand && local->report.state;
}

/* Without quorum the log cannot learn of that either. */
static int has_halted_unlogged(unsigned p)
{
	const enum copy_state state = packaged.world.states[p].copies[packaged.self].state;

	return !packaged.world.is_quorate && packaged.since && state != COPY_HALTED &&
	       state != COPY_DETACHED && state != COPY_BLOCKED &&
	       machine_has_halted(packaged.world.packages[p]->name);
}

/* The log follows the view, and the order to attach, a moment later. */
enum copy_state copy_state_of(unsigned p, unsigned n)
{
	const enum copy_state state = packaged.world.states[p].copies[n].state;
	const enum plan_node_state node = packaged.world.nodes[n].state;

	if (n == packaged.self && runs_by_hand(p))
		return COPY_DETACHED;
	if (state == COPY_DETACHED && n == packaged.self && is_taken_back(p))
		return COPY_STARTING;
	if (state == COPY_HALTED || state == COPY_DETACHED)
		return state;
	if (node == NODE_DOWN ||
	    (n == packaged.self && (!packaged.since || has_halted_unlogged(p))))
		return COPY_HALTED;
	/* A node stays lost while a request to cut its power may still land. */
	if (node == NODE_LOST && packaged.world.nodes[n].proven == PROVEN_ALL &&
	    !packaged.world.nodes[n].is_back && n != packaged.self)
		return COPY_HALTED;
	return node == NODE_LOST ? COPY_LOST : state;
}

static json_t *copy_make(unsigned p, unsigned n, int is_listed)
{
	const struct copy *copy = &packaged.world.states[p].copies[n];
	const uint32_t threshold = MIN(packaged.world.packages[p]->threshold, COPY_BARRED);

	return json_pack("{s:s, s:b, s:s, s:b, s:i, s:s*, s:s*, s:o*, s:o*, s:o*, s:o*, s:o*, "
			 "s:o*}",
			 "name", node_name(n), "up", packaged.incarnations[n] != 0, "state",
			 copy_state_word(copy_state_of(p, n)), "switching",
			 is_listed && !copy->is_disabled && copy->failures < threshold, "failures",
			 copy->failures == COPY_BARRED ? 1 : copy->failures, "failure",
			 copy->failure ? failure_word(copy->failure) : NULL, "lacks",
			 copy->lacks ? failure_word(copy->lacks) : NULL, "unseen",
			 copy->is_unseen ? json_true() : NULL, "leftovers",
			 copy->has_leftovers ? json_true() : NULL, "revoked",
			 copy->is_revoked ? json_true() : NULL, "untold",
			 copy->is_untold && copy->state != COPY_DETACHED ? json_true() : NULL,
			 "unlisted", is_listed ? NULL : json_true(), "halted",
			 copy->is_halted ? json_true() : NULL);
}

static json_t *copies_make(unsigned p, unsigned *listed)
{
	const struct package *package = packaged.world.packages[p];
	json_t *copies = json_array();

	*listed = 0;
	for (unsigned i = 0; i < package->nodes_count; i++)
		FOR_EACH_NAMED_NODE (n) {
			const char *name = package->nodes[i].name;

			if (*listed >> (n - 1) & 1 ||
			    (strcmp(name, "*") != 0 && strcmp(name, node_name(n)) != 0))
				continue;
			*listed |= 1U << (n - 1);
			json_array_append_new(copies, copy_make(p, n, 1));
		}
	/* S1: a node that has left the list may still have a copy, or what is left of one. */
	FOR_EACH_NAMED_NODE (n)
		if (!(*listed >> (n - 1) & 1) &&
		    (copy_state_of(p, n) ||
		     copy_may_have_left(&packaged.world.states[p].copies[n])))
			json_array_append_new(copies, copy_make(p, n, 0));
	return copies;
}

/* Replaces `why` if a start is planned and waits. Returns the lost node whose end it waits for, or NULL. */
static const char *wait_tell(const struct plan *plan, unsigned p, char *why, size_t size)
{
	const struct plan_step *step = plan->steps, *end = step + plan->steps_count;
	char text[PLAN_TEXT_BYTES];
	const char *waits;

	while (step < end && (step->package != p || step->action != PLAN_START))
		step++;
	if (step == end)
		return NULL;
	waits = step->is_ready ? turn_wait() : plan_say(&packaged.world, p, step->waits, text);
	if (!waits && turn_waiting() >> (step->node - 1) & 1)
		waits = "that node is still checking its disks, its subnets, and whether a package "
			"was started by hand; see holdfast status there";
	if (waits)
		snprintf(why, size, "its start on %s waits: %s", node_name(step->node), waits);
	return !step->is_ready && packaged.world.nodes[step->waits.node].state == NODE_LOST
		       ? node_name(step->waits.node)
		       : NULL;
}

static json_t *package_make(const struct plan *plan, unsigned p)
{
	static const char *const types[] = { "failover", "multi_node", "promotable" };
	const struct package *package = packaged.world.packages[p];
	const struct package_state *state = &packaged.world.states[p];
	enum copy_state foremost = COPY_HALTED;
	int is_settled = 1, has_failed = 0, is_seen = 0;
	unsigned listed;
	json_t *on = json_array(), *copies = copies_make(p, &listed);
	const char *word, *status, *awaited;
	char why[600];

	FOR_EACH_NAMED_NODE (n) {
		const enum copy_state copy = copy_state_of(p, n);

		if (shown[copy].rank > shown[foremost].rank)
			foremost = copy;
		if (copy != COPY_HALTED && copy != COPY_LOST)
			json_array_append_new(on, json_string(node_name(n)));
		is_seen |= copy == COPY_DETACHED && !state->copies[n].is_unseen;
		is_settled &= shown[copy].is_steady;
		/* A halted cluster forgets the other failures only when it runs again. */
		has_failed |= state->copies[n].failure &&
			      (listed >> (n - 1) & 1 || state->copies[n].has_leftovers) &&
			      ((!state->is_halted && packaged.since) ||
			       state->copies[n].failure == FAILURE_HALT ||
			       state->copies[n].failure == FAILURE_HALT_TIMEOUT);
	}
	for (size_t i = 0; i < plan->steps_count; i++)
		is_settled &= plan->steps[i].package != p;
	/* Others may have started what has halted here. */
	status = (foremost && !packaged.world.is_quorate) || has_halted_unlogged(p)
			 ? "unknown"
			 : shown[foremost].status;
	if (foremost == COPY_DETACHED && !is_seen)
		status = "unknown";
	if (runs_by_hand(p) && (!packaged.world.is_quorate || foremost == COPY_DETACHED)) {
		foremost = COPY_DETACHED;
		status = shown[machine_local(package->name)->report.state].status;
	}
	word = copy_state_word(foremost);
	if (foremost == COPY_HALTED && (plan->targets[p] || has_failed))
		word = plan->targets[p] ? "start_wait" : "failed";
	look_why(&packaged.world, plan, p, listed, why, sizeof why);
	awaited = wait_tell(plan, p, why, sizeof why);
	if (plan->targets[p] && hands_wait())
		snprintf(why, sizeof why, "%s", hands_wait());
	return json_pack("{s:s, s:s, s:s, s:s, s:s*, s:o, s:b, s:b, s:b, s:b, s:b, s:b, s:o, s:s*, "
			 "s:s*, s:o*, s:o*, s:b}",
			 "name", package->name, "type", types[package->type], "status", status,
			 "state", word, "why", json_array_size(on) ? NULL : why, "on", on,
			 "auto_run", state->is_enabled, "maintenance", state->is_maintained,
			 "guarded", look_is_guarded(package->name), "locked",
			 package_has_lock(package, packaged.world.conf), "halted", state->is_halted,
			 "settled", is_settled, "nodes", copies, "awaits", awaited, "by_hand",
			 runs_by_hand(p) ? node_name(packaged.self) : NULL, "legacy",
			 look_legacy_flag(package), "left_stamp",
			 mirror_leftovers(state) ? json_integer(state->left_stamp) : NULL,
			 "needs_end_proof",
			 package_awaits_end(package, look_is_guarded(package->name)));
}

void list_packages_run(struct rpc_call *call)
{
	const char *name = member_text(call->request, "name");
	const struct plan *plan = look_plan(&packaged.world);
	json_t *answer;
	struct err err;
	const int only = name[0] ? mirror_find(name, &err) : 0;

	if (only < 0) {
		rpc_call_fail(call, &err);
		return;
	}
	answer = json_pack("{s:b, s:[], s:[]}", "quorate", packaged.world.is_quorate, "absent",
			   "packages");
	if (hands_wait())
		json_object_set_new(answer, "held_up", json_string(hands_wait()));
	FOR_EACH_NAMED_NODE (n)
		if (packaged.is_doubted[n])
			json_object_set_new(answer, "doubt", json_string(hands_doubt(n)));
	if (!packaged.world.is_quorate)
		json_object_set_new(answer, "here", machine_names());
	FOR_EACH_NAMED_NODE (n)
		if (packaged.world.nodes[n].state == NODE_ABSENT)
			json_array_append_new(json_object_get(answer, "absent"),
					      json_string(node_name(n)));
	FOR_EACH_PACKAGE (p, &packaged.world)
		if ((name[0] ? p == (unsigned)only : p >= member_number(call->request, "from")) &&
		    !look_page_add(answer, "packages", package_make(plan, p), p))
			break;
	rpc_call_ok(call, answer);
}

static void agent_type_put(const struct package *package, json_t *told)
{
	for (unsigned r = 0; r < package->resources_count; r++) {
		const struct resource *it = &package->resources[r];

		if (it->kind == RESOURCE_AGENT && member_is(told, "name", it->name))
			json_object_set_new(told, "type", json_string(it->agent.type));
	}
}

void list_here_run(struct rpc_call *call, unsigned p)
{
	const struct package *package = packaged.world.packages[p];
	json_t *resources = NULL, *answer, *it;
	struct keeper_report report;
	size_t i;

	if (keeper_read(package->name, &report, &resources)) {
		report = machine_local(package->name)->report;
		report.state = COPY_HALTED;
	}
	json_array_foreach (resources, i, it) {
		if (member_is(it, "kind", "address") && member_is(it, "status", "up") &&
		    address_lacks_link(member_text(it, "name")))
			json_object_set_new(it, "status", json_string("no link"));
		if (member_is(it, "kind", "agent") && !machine_is_outdated(package))
			agent_type_put(package, it);
	}
	/* Without its disks lockd still names the holder that it has read last. */
	if (report.state == COPY_STARTING &&
	    packaged.world.states[p].copies[packaged.self].lacks == FAILURE_DISK)
		snprintf(report.text, sizeof report.text,
			 "lockd does not reach the lock disk, or a guarded disk; see holdfast "
			 "status");
	text_clean(report.text, sizeof report.text, report.text, strlen(report.text));
	answer = json_pack("{s:s, s:s, s:o, s:b, s:s*}", "state", copy_state_word(report.state),
			   "text", report.text, "resources", resources ?: json_array(), "outdated",
			   machine_is_outdated(package), "killed",
			   report.killed_service[0] ? report.killed_service : NULL);
	value_show(package, answer);
	rpc_call_ok(call, answer);
}

void list_outdated_run(struct rpc_call *call)
{
	json_t *names = json_array();

	FOR_EACH_PACKAGE (p, &packaged.world)
		if (copy_state_of(p, packaged.self) &&
		    machine_is_outdated(packaged.world.packages[p]))
			json_array_append_new(names, json_string(packaged.world.packages[p]->name));
	rpc_call_ok(call, json_pack("{s:o}", "names", names));
}

/* A service or a disk that is in use though the package has no copy here. It only looks at /run, /dev, /sys and /proc. */
static json_t *stray_find(const struct package *package)
{
	const struct cluster_conf *conf = packaged.world.conf;
	char number[DEVICE_NUMBER_BYTES], point[PATH_MAX];

	for (unsigned r = 0; r < package->resources_count; r++) {
		const struct resource_use use = resource_use(&package->resources[r]);

		/* The unit of a server is a guess, and another package may run it. */
		if (use.unit && unit_is_seen_active(use.unit) &&
		    !(use.is_server && permit_is_given(use.unit)))
			return json_sprintf("unit %.100s runs", use.unit);
		if (device_name_number(use.device, number) &&
		    mounted_find(number, point, sizeof point))
			return json_sprintf("disk %.100s is mounted", use.device);
	}
	for (unsigned g = 0; g < conf->guards_count; g++)
		if (strcmp(conf->guards[g].lock, package->name) == 0 &&
		    device_name_number(conf->guards[g].url, number) && device_has_holder(number))
			return json_sprintf("disk %.100s has an active volume or array",
					    conf->guards[g].url);
	return NULL;
}

/* What the admin has halted is his to use. */
static json_t *strays_make(size_t most)
{
	json_t *strays = json_object();

	FOR_EACH_PACKAGE (p, &packaged.world) {
		const struct package *package = packaged.world.packages[p];
		int runs = 0;

		FOR_EACH_NAMED_NODE (n)
			runs |= n != packaged.self && copy_state_of(p, n);
		if (runs && package->type == PACKAGE_FAILOVER &&
		    machine_has_halted(package->name) &&
		    package_may_run_on(package, node_name(packaged.self)) &&
		    json_object_size(strays) < most)
			json_object_set_new(strays, package->name, stray_find(package));
	}
	return strays;
}

/* An address that a copy has here, or that a start here would need. */
static json_t *unlinked_make(size_t most)
{
	json_t *unlinked = json_object();

	FOR_EACH_PACKAGE (p, &packaged.world) {
		const struct package *package = packaged.world.packages[p];

		for (unsigned r = 0; r < package->resources_count; r++) {
			const struct resource *it = &package->resources[r];

			if (it->kind == RESOURCE_ADDRESS && json_object_size(unlinked) < most &&
			    (copy_state_of(p, packaged.self)
				     ? address_lacks_link(it->name)
				     : !it->ip.standby &&
					       package_may_run_on(package,
								  node_name(packaged.self)) &&
					       address_subnet_lacks_link(it->name)))
				json_object_set_new(unlinked, package->name, json_string(it->name));
		}
	}
	return unlinked;
}

static void mirror_look(const char *number, void *is_broken)
{
	*(int *)is_broken |= mapping_has_dead_part(number);
}

static int has_broken_mirror(const char *group)
{
	char pattern[PATH_MAX], number[DEVICE_NUMBER_BYTES];
	glob_t volumes = { 0 };
	int is_broken = 0;

	snprintf(pattern, sizeof pattern, "/dev/%s/*", group);
	glob(pattern, 0, NULL, &volumes);
	for (size_t i = 0; i < volumes.gl_pathc; i++)
		if (device_name_number(volumes.gl_pathv[i], number))
			device_stack_each(number, mirror_look, &is_broken);
	globfree(&volumes);
	return is_broken;
}

static json_t *unmirrored_make(size_t most)
{
	json_t *groups = json_object();

	FOR_EACH_PACKAGE (p, &packaged.world) {
		const struct package *package = packaged.world.packages[p];

		for (unsigned r = 0;
		     copy_state_of(p, packaged.self) && r < package->resources_count; r++) {
			const struct resource_use use = resource_use(&package->resources[r]);

			if (use.group && json_object_size(groups) < most &&
			    has_broken_mirror(use.group))
				json_object_set_new(groups, package->name, json_string(use.group));
		}
	}
	return groups;
}

static json_t *misfits_make(size_t most)
{
	json_t *names = json_array();

	for (const struct local *local = machine_locals(); local; local = local->next)
		if (local->is_misfit && json_array_size(names) < most)
			json_array_append_new(names, json_string(local->name));
	return names;
}

static json_t *full_find(void)
{
	char state[PATH_MAX];

	if (keeper_lacks_room(keepers_folder()))
		return json_string(keepers_folder());
	return keeper_lacks_room(cluster_file_path(state, "")) ? json_string(state) : NULL;
}

/* The answer has no pages, so it names only the first few. A halt script may halt services too. */
void list_troubles_run(struct rpc_call *call)
{
	enum { NAMED_MAX = 32 };
	json_t *halted = json_object(), *restarts = json_object();
	json_t *restarting = json_object(), *unkept = json_array();

	for (const struct local *local = machine_locals(); local; local = local->next)
		if (local->report.restarts && machine_state_of(local) != COPY_HALTED &&
		    mono_before(clock_now(), local->restart_told_until) &&
		    json_object_size(restarts) < NAMED_MAX)
			json_object_set_new(restarts, local->name,
					    json_integer(local->report.restarts));
	for (const struct local *local = machine_locals(); local; local = local->next)
		if (local->report.is_restarting && copy_is_steady(machine_state_of(local)) &&
		    json_object_size(restarting) < NAMED_MAX) {
			char text[sizeof local->report.text];

			text_clean(text, sizeof text, local->report.text,
				   strlen(local->report.text));
			json_object_set_new(restarting, local->name, json_string(text));
		}
	for (const struct local *local = machine_locals(); local; local = local->next)
		if (local->report.halted_service[0] && json_object_size(halted) < NAMED_MAX &&
		    (machine_state_of(local) == COPY_RUNNING ||
		     machine_state_of(local) == COPY_PROMOTED))
			json_object_set_new(halted, local->name,
					    json_string(local->report.halted_service));
	for (const struct local *local = machine_locals(); local; local = local->next)
		if (machine_is_unkept(local) && json_array_size(unkept) < NAMED_MAX)
			json_array_append_new(unkept, json_string(local->name));
	rpc_call_ok(call,
		    json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:s*, s:o*, s:b}",
			      "outlasted", crashes_list(NAMED_MAX), "halted_services", halted,
			      "unlinked", unlinked_make(NAMED_MAX), "restarts", restarts,
			      "restarting", restarting, "unkept", unkept, "strays",
			      strays_make(NAMED_MAX), "misfits", misfits_make(NAMED_MAX),
			      "unmirrored", unmirrored_make(NAMED_MAX), "unwritten",
			      turn_unwritten(), "full", full_find(), "unreadable",
			      log_has_unreadable()));
}
