/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * change_io.c - what an admin's request makes of a package's flags; see packaged.h and docs/internals/packaged-protocol.md.
 *
 * A request only sets flags. It is tried on the planner first, and refused with the planner's reason if it would come to
 * nothing. Each may be worked out again after a write whose outcome is not known.
 */
#include "base/timing_peer.h"
#include "failover/daemon/packaged.h"

enum { ALL_NODES = (1 << CLUSTER_NODES_MAX) - 1 };

#define FOR_EACH_NODE_OF(n, nodes)                                                                 \
	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++)                                          \
		if ((nodes) >> (n - 1) & 1)

static const char *name_of(const struct change *change)
{
	return change->world.packages[change->p]->name;
}

static const char *first_of(int nodes)
{
	return node_name((unsigned)__builtin_ffs(nodes));
}

/* The nodes whose copy is in a state from `first` to `last`. */
static int nodes_in(const struct package_state *state, enum copy_state first, enum copy_state last)
{
	int nodes = 0;

	FOR_EACH_NODE_OF (n, ALL_NODES)
		nodes |= (state->copies[n].state >= first && state->copies[n].state <= last)
			 << (n - 1);
	return nodes;
}

static int running_on(const struct package_state *state)
{
	return nodes_in(state, COPY_STARTING, COPY_DEMOTING);
}

static int done(struct change *change, const char *verb, const char *preposition, int nodes)
{
	/* One request may do two things. */
	const size_t used = strlen(change->deed);

	snprintf(change->deed + used, sizeof change->deed - used, "%s%s package %s%s%s%s",
		 used ? ", and " : "", verb, name_of(change), nodes ? preposition : "",
		 nodes ? first_of(nodes) : "", nodes & (nodes - 1) ? " and more" : "");
	return 0;
}

static int refused(struct change *change, const struct plan *plan, const char *what, int nodes)
{
	char why[sizeof change->err.text], next[96];

	look_why(&change->world, plan, change->p, (unsigned)nodes, why, sizeof why);
	snprintf(next, sizeof next, "see holdfast package why %s", name_of(change));
	return err_set(&change->err, RC_STATE, next, "package %s: %s (%s)", name_of(change), what,
		       why);
}

static int detached_refuse(struct change *change)
{
	const int nodes = nodes_in(&change->world.states[change->p], COPY_DETACHED, COPY_DETACHED);

	if (!nodes || change->world.packages[change->p]->copies > 1)
		return 0;
	return err_set(&change->err, RC_STATE,
		       "attach it, or give it back, first; if that machine is off, see holdfast "
		       "package forget",
		       "package %s: runs on %s without the cluster", name_of(change),
		       first_of(nodes));
}

/* To pass over the member of another op would let this one act on other nodes. */
static int slip_refuse(struct change *change, const char *wrong, const char *right)
{
	if (!json_object_get(change->request, wrong))
		return 0;
	return err_set(&change->err, RC_CONFIG, NULL, "request: this op takes \"%s\", not \"%s\"",
		       right, wrong);
}

/* Where the planner would put it, if it were free to; never on `shunned`. */
static int nodes_choose(struct change *change, int shunned, const char *what)
{
	struct package_state *state = &change->world.states[change->p];
	const struct package_state kept = *state;
	const struct plan *plan;
	int nodes;

	state->is_enabled = 1;
	state->is_maintained = 0;
	FOR_EACH_NODE_OF (n, shunned)
		state->copies[n].failures = COPY_BARRED;
	plan = look_plan(&change->world);
	nodes = plan->targets[change->p] & ~shunned
			?: refused(change, plan, what, ALL_NODES & ~shunned);
	*state = kept;
	return nodes;
}

static int nodes_ask(struct change *change, int nodes, const char *what)
{
	struct package_state *state = &change->world.states[change->p];
	const int asked = nodes & ~running_on(state);
	uint16_t before[PACKAGES_MAX];
	const struct plan *plan;

	memcpy(before, look_plan(&change->world)->targets, sizeof before);
	FOR_EACH_NODE_OF (n, ALL_NODES)
		if (change->world.packages[change->p]->copies == 1 || nodes >> (n - 1) & 1)
			state->copies[n].is_asked = asked >> (n - 1) & 1;
	plan = look_plan(&change->world);
	nodes &= ~plan->targets[change->p];
	if (nodes)
		return refused(change, plan, what, nodes);
	FOR_EACH_PACKAGE (p, &change->world)
		if (p != change->p && change->world.states[p].is_maintained &&
		    running_on(&change->world.states[p]) & before[p] & ~plan->targets[p])
			return err_set(&change->err, RC_STATE,
				       "stop that package first, or end its maintenance",
				       "package %s: would take %s along, which is in maintenance",
				       name_of(change), change->world.packages[p]->name);
	return 0;
}

int leftovers_forget(struct change *change, int nodes, int with_revoked)
{
	const json_t *seen = json_object_get(change->request, "left_stamp");
	int cleared = 0;

	FOR_EACH_NODE_OF (n, nodes) {
		struct copy *copy = &change->world.states[change->p].copies[n];

		if (!copy->has_leftovers && !(with_revoked && copy->is_revoked))
			continue;
		if (seen && json_integer_value(seen) != change->world.states[change->p].left_stamp)
			return err_set(&change->err, RC_STATE, "clear that away, and try again",
				       "package %s: may have left something on %s meanwhile",
				       name_of(change), node_name(n));
		copy->has_leftovers = 0;
		copy->is_revoked &= !with_revoked;
		cleared |= 1 << (n - 1);
		if (!json_object_get(change->answer, "cleared"))
			json_object_set_new(change->answer, "cleared", json_array());
		json_array_append_new(json_object_get(change->answer, "cleared"),
				      json_string(node_name(n)));
	}
	return cleared ? done(change, "confirms that nothing is left of", " on ", cleared) : 0;
}

static int is_failover(const struct change *change)
{
	return change->world.packages[change->p]->type == PACKAGE_FAILOVER;
}

static int start(struct change *change)
{
	struct package_state *state = &change->world.states[change->p];
	const int enables = member_is_true(change->request, "enable"), running = running_on(state);
	const int named = look_nodes(change->request, "nodes", &change->err);
	int nodes = named;

	if (nodes < 0 || slip_refuse(change, "node", "nodes") || detached_refuse(change))
		return change->err.rc;
	if (change->world.packages[change->p]->copies == 1 && running && nodes & ~running)
		return err_set(&change->err, RC_STATE, "holdfast package move moves it",
			       "package %s: runs on %s already", name_of(change),
			       first_of(running));
	/* The copies that were not named stay down, as after a stop of each. */
	if ((state->is_halted || !state->is_enabled) && enables &&
	    change->world.packages[change->p]->copies > 1)
		FOR_EACH_NODE_OF (n, ALL_NODES & ~running)
			state->copies[n].is_halted = change->world.conf->nodes[n].name != NULL;
	state->is_halted = 0;
	state->is_enabled |= enables;
	FOR_EACH_NODE_OF (n, nodes ?: ALL_NODES)
		state->copies[n].is_halted = 0;
	FOR_EACH_NODE_OF (n, (nodes && !is_failover(change) ? nodes : ALL_NODES))
		if (enables)
			state->copies[n].failures = 0;
	if ((is_failover(change) || enables) &&
	    leftovers_forget(change, nodes && !is_failover(change) ? nodes : ALL_NODES, 0))
		return change->err.rc;
	nodes = nodes ?: nodes_choose(change, 0, "can start nowhere");
	if (nodes < 0 || nodes_ask(change, nodes, "cannot start there"))
		return change->err.rc;
	return done(change, "starts", " on ", named);
}

/* S11: the planner stops no dependant that is in maintenance or detached. Its disks would go from under it.
 * `before`: the targets without this change. */
static int stranded_refuse(struct change *change, const uint16_t before[PACKAGES_MAX])
{
	const struct plan *plan = look_plan(&change->world);

	FOR_EACH_PACKAGE (p, &change->world) {
		const struct package_state *state = &change->world.states[p];
		const int stays = nodes_in(state, COPY_DETACHED, COPY_DETACHED) |
				  (state->is_maintained ? running_on(state) : 0);

		FOR_EACH_PACKAGE (needed, &change->world) {
			const char *name = change->world.packages[needed]->name;
			const int left = stays & running_on(&change->world.states[needed]) &
					 ~plan->targets[needed];

			if (left && needed != p && p != change->p &&
			    package_runs_with(change->world.packages[p], name) &&
			    (needed == change->p || before[needed] & left))
				return err_set(
					&change->err, RC_STATE,
					"stop that package first, or end its maintenance or detach",
					"package %s: is needed on %s by %s, which would stay there",
					name, first_of(left), change->world.packages[p]->name);
		}
	}
	return 0;
}

static int stop(struct change *change)
{
	struct package_state *state = &change->world.states[change->p];
	int nodes = look_nodes(change->request, "nodes", &change->err);
	uint16_t before[PACKAGES_MAX];
	const struct plan *plan;

	if (nodes < 0 || slip_refuse(change, "node", "nodes") || detached_refuse(change))
		return change->err.rc;
	if (nodes & ~nodes_in(state, COPY_STARTING, COPY_BLOCKED) && !change->is_repeated)
		return err_set(&change->err, RC_STATE, "see holdfast package list",
			       "package %s: does not run on %s", name_of(change),
			       first_of(nodes & ~running_on(state)));
	memcpy(before, look_plan(&change->world)->targets, sizeof before);
	if (is_failover(change))
		nodes = 0;
	FOR_EACH_NODE_OF (n, nodes ?: ALL_NODES) {
		state->copies[n].is_asked = 0;
		state->copies[n].is_halted = nodes != 0;
	}
	if (!nodes) {
		state->is_halted = 1;
		state->is_enabled = state->last_node = 0;
	}
	plan = look_plan(&change->world);
	FOR_EACH_PACKAGE (p, &change->world)
		if (p != change->p && running_on(&change->world.states[p]) &&
		    ((before[p] && !plan->targets[p]) ||
		     (package_runs_with(change->world.packages[p], name_of(change)) &&
		      running_on(&change->world.states[p]) & running_on(state) &
			      ~plan->targets[change->p])) &&
		    !member_is_true(change->request, "with_dependants"))
			return err_set(
				&change->err, RC_STATE,
				"stop that first, or: holdfast package stop --with-dependants",
				"package %s: is needed by %s", name_of(change),
				change->world.packages[p]->name);
	return stranded_refuse(change, before) ?: done(change, "stops", " on ", nodes);
}

/* Once all has arrived, would the planner leave it there? */
static int stay_check(struct change *change, int node)
{
	static struct package_state kept[PACKAGES_MAX];
	const struct plan *plan = look_plan(&change->world);
	int rc = 0;

	memcpy(kept, change->world.states, sizeof kept);
	FOR_EACH_PACKAGE (p, &change->world)
		FOR_EACH_NODE_OF (n, ALL_NODES) {
			struct copy *copy = &change->world.states[p].copies[n];

			copy->is_asked = 0;
			copy->state = plan->targets[p] >> (n - 1) & 1 ? copy->state ?: COPY_RUNNING
								      : COPY_HALTED;
		}
	for (size_t i = 0; i < plan->steps_count; i++) {
		const struct plan_step *step = &plan->steps[i];
		struct copy *copy = &change->world.states[step->package].copies[step->node];

		if (step->action == PLAN_PROMOTE)
			copy->state = COPY_PROMOTED;
		else if (step->action == PLAN_DEMOTE && copy->state)
			copy->state = COPY_RUNNING;
	}
	plan = look_plan(&change->world);
	if (!(plan->targets[change->p] & node)) {
		rc = refused(change, plan, "would move back at once",
			     plan->targets[change->p] ?: node);
		snprintf(change->err.next, sizeof change->err.next,
			 "pause that node first: cmmodnode -p");
	}
	memcpy(change->world.states, kept, sizeof kept);
	return rc;
}

static int move(struct change *change)
{
	const struct package_state *state = &change->world.states[change->p];
	int node = look_nodes(change->request, "node", &change->err);
	uint16_t before[PACKAGES_MAX];

	if (node < 0 || slip_refuse(change, "nodes", "node") || detached_refuse(change))
		return change->err.rc;
	if (change->world.packages[change->p]->copies > 1)
		return err_set(&change->err, RC_UNSUPPORTED,
			       "stop and start them node by node; to promote another, move a "
			       "package that needs the promoted one",
			       "package %s: has many copies", name_of(change));
	if (state->is_halted || (!running_on(state) && !change->is_repeated))
		return err_set(&change->err, RC_STATE,
			       "holdfast package why tells the reason, and how to start it",
			       "package %s: does not run", name_of(change));
	if (hands_wait() && !change->is_repeated)
		return err_set(&change->err, RC_STATE, NULL,
			       "package %s: could not start again: %s", name_of(change),
			       hands_wait());
	memcpy(before, look_plan(&change->world)->targets, sizeof before);
	node = node ?: nodes_choose(change, running_on(state), "has nowhere to go");
	if (node < 0 || nodes_ask(change, node, "cannot move there") || stay_check(change, node) ||
	    stranded_refuse(change, before))
		return change->err.rc;
	return done(change, "moves", " to ", node);
}

/* A keeper hears of it from the packaged of its node, which may end at any moment. So each copy has to confirm it. */
static int maintenance_begin(struct change *change)
{
	struct package_state *state = &change->world.states[change->p];
	const unsigned dragged_to = look_plan(&change->world)->dragged_to[change->p];
	const int down = nodes_in(state, COPY_HALTED, COPY_HALTED) |
			 nodes_in(state, COPY_FAILING, COPY_HALTING);

	/* S5: a wish holds in maintenance too. It would start a copy beside the one that the admin works on. */
	FOR_EACH_NODE_OF (n, down)
		if (state->copies[n].is_asked || n == dragged_to)
			return err_set(&change->err, RC_STATE,
				       "wait for that, or run holdfast package stop",
				       "package %s: is still to start on %s", name_of(change),
				       node_name(n));
	FOR_EACH_NODE_OF (n, nodes_in(state, COPY_STARTING, COPY_BLOCKED))
		if (change->world.nodes[n].state == NODE_ABSENT)
			return err_set(&change->err, RC_STATE, "start packaged there",
				       "package %s: is on %s, whose packaged does not answer",
				       name_of(change), node_name(n));
	/* No promotion begins in maintenance, and each stop would wait for it. */
	FOR_EACH_NODE_OF (n, nodes_in(state, COPY_PROMOTING, COPY_PROMOTING))
		return err_set(&change->err, RC_STATE, "wait for that",
			       "package %s: is being promoted on %s", name_of(change),
			       node_name(n));
	/* A keeper that was started by hand takes no orders. */
	FOR_EACH_NODE_OF (n, nodes_in(state, COPY_DETACHED, COPY_DETACHED))
		if (packaged.incarnations[n] && !state->copies[n].is_unseen)
			return err_set(&change->err, RC_STATE,
				       "if it runs by hand, first run holdfast package give-back",
				       "package %s: is not attached on %s", name_of(change),
				       node_name(n));
	FOR_EACH_NODE_OF (n, nodes_in(state, COPY_STARTING, COPY_DETACHED))
		state->copies[n].is_untold = 1;
	return 0;
}

static int set(struct change *change)
{
	const json_t *enabled = json_object_get(change->request, "enabled");
	const json_t *maintenance = json_object_get(change->request, "maintenance");
	const int nodes = look_nodes(change->request, "nodes", &change->err);
	struct package_state *state = &change->world.states[change->p];

	if (nodes < 0)
		return nodes;
	if (json_is_true(maintenance) && !state->is_maintained && maintenance_begin(change))
		return change->err.rc;
	if (maintenance) {
		state->is_maintained = json_is_true(maintenance);
		done(change, state->is_maintained ? "begins maintenance of" : "ends maintenance of",
		     "", 0);
	}
	if (!enabled)
		return 0;
	FOR_EACH_NODE_OF (n, nodes) {
		state->copies[n].is_disabled = !json_is_true(enabled);
		if (json_is_true(enabled))
			state->copies[n].failures = state->copies[n].is_halted = 0;
	}
	if (json_is_true(enabled) &&
	    leftovers_forget(change, !nodes && is_failover(change) ? ALL_NODES : nodes, nodes != 0))
		return change->err.rc;
	if (!nodes) {
		state->is_enabled = json_is_true(enabled);
		state->is_halted &= !state->is_enabled;
	}
	return done(change, json_is_true(enabled) ? "enables" : "disables", " on ", nodes);
}

/* S5: the log frees the package at once, so the drain comes before. Another copy there would have changed the view. */
static int drain_check(struct change *change, int n)
{
	static struct drain {
		json_int_t epoch;
		mono_t until;
	} drains[PACKAGES_MAX][CLUSTER_NODES_MAX + 1];
	const struct cluster_conf *conf = change->world.conf;
	struct drain *drain = &drains[change->p][n];

	/* An earlier word may have been withdrawn. */
	if (member_is_true(change->request, "anew"))
		drain->epoch = 0;
	if (drain->epoch == packaged.epoch && mono_reached(clock_now(), drain->until))
		return 0;
	if (drain->epoch != packaged.epoch)
		drain->until = mono_add_ms(clock_now(),
					   timing_stretch_ms(conf->drain_ms, conf->drift_ppm));
	drain->epoch = packaged.epoch;
	return err_set(&change->err, RC_BUSY, "try again after IO_DRAIN_TIME",
		       "package %s: its last writes on %s may still land", name_of(change),
		       node_name((unsigned)n));
}

static int forget(struct change *change)
{
	const int node = look_nodes(change->request, "node", &change->err);
	const int n = __builtin_ffs(node);
	struct copy *copy;

	if (node < 0)
		return node;
	copy = &change->world.states[change->p].copies[n];
	if (copy->state == COPY_DETACHED ? packaged.incarnations[n] && !copy->is_unseen
					 : !change->is_repeated)
		return err_set(
			&change->err, RC_STATE, "see holdfast package list",
			"package %s: is not detached on a node %s that is down, or has rebooted",
			name_of(change), first_of(node));
	if (copy->state == COPY_DETACHED && !member_is_true(change->request, "preview") &&
	    drain_check(change, n))
		return change->err.rc;
	json_object_set_new(change->answer, "unseen", json_boolean(copy->is_unseen));
	if (copy->state == COPY_DETACHED)
		copy->state = COPY_HALTED;
	copy->is_unseen = 0;
	return done(change, "confirms the stop of", " on ", node);
}

/* The operator confirms that a doubted node is off. The client has waited for the drain, because no
 * view shows when a halted node has ended. */
static int doubt_forget(struct change *change)
{
	const int node = look_nodes(change->request, "node", &change->err);
	const unsigned n = (unsigned)__builtin_ffs(node);

	if (node < 0)
		return node;
	if (!packaged.is_doubted[n] || packaged.incarnations[n])
		return err_set(&change->err, RC_STATE,
			       "for a detached package, name that first; see holdfast package list",
			       "node %s: is no silent node that may have started a package by hand",
			       first_of(node));
	mirror_doubt_out(&change->out, n, false);
	snprintf(change->deed, sizeof change->deed, "vouches that nothing runs by hand on %s",
		 first_of(node));
	return 0;
}

const struct change_op change_ops[] = {
	{ "package-start", start, 1 },
	{ "package-stop", stop, 1 },
	{ "package-move", move, 1 },
	{ "package-set", set, 1 },
	{ "package-forget", forget, 1 },
	{ "package-forget-node", doubt_forget, 0 },
	{ "package-apply", apply_work_out, 0 },
	{ "package-delete", delete_work_out, 1 },
	{ "value-set", value_work_out, 0 },
	{ 0 },
};
