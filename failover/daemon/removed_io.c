/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * removed_io.c - forgets the nodes that were removed from the cluster; see packaged.h.
 *
 * S12: the log knows nodes by number, and a new node gets a free one. It must not inherit a score, a flag or a failure.
 *  1. A number is free for at least one cluster file: clusterd refuses to pass it on at once.
 *  2. Each turn under that file erases what the log has of it.
 *  3. No node is added before that is done (look_io.c).
 */
#include "failover/daemon/packaged.h"

/* An old file lacks the nodes that were added since. */
static int is_removed(json_int_t node)
{
	return node >= 1 && node <= CLUSTER_NODES_MAX && !packaged.has_old_config &&
	       !packaged.world.conf->nodes[node].name;
}

/* Returns whether there was anything. S5: a node with a copy cannot be removed, so such an entry is never touched. */
static int state_forget(struct package_state *state)
{
	const struct package_state before = *state;

	for (unsigned n = 1; n <= CLUSTER_NODES_MAX; n++)
		if (is_removed(n) && !state->copies[n].state && !state->copies[n].has_leftovers)
			state->copies[n] = (struct copy){ 0 };
	if (is_removed(state->last_node))
		state->last_node = 0;
	return memcmp(&before, state, sizeof before) != 0;
}

void removed_forget(struct change *change)
{
	FOR_EACH_PACKAGE (p, &change->world)
		state_forget(&change->world.states[p]);
	for (unsigned v = 0; v < VALUES_MAX; v++)
		if (is_removed(member_number(packaged.values[v], "node")))
			mirror_value_out(&change->out, v, NULL);
}

int removed_have_remains(void)
{
	int has_any = packaged.has_old_config;

	FOR_EACH_PACKAGE (p, &packaged.world) {
		struct package_state state = packaged.world.states[p];

		has_any |= state_forget(&state);
	}
	for (unsigned v = 0; v < VALUES_MAX; v++)
		has_any |= is_removed(member_number(packaged.values[v], "node"));
	return has_any;
}
