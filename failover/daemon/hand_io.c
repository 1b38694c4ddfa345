/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * hand_io.c - finds packages that were started by hand on other nodes. Caller: turn_io.c.
 *
 * The log knows nothing of them, and their node need not be a member. A start by hand needs all other nodes halted or
 * off. So a node asks the others once in each membership, before its first start (S5).
 */
#include "failover/daemon/packaged.h"

enum { ANSWER_MS = 10000 }; /* for a packaged that hangs; clusterd gives a silent node up sooner */

static struct {
	struct rpc_link link;
	json_int_t since;
	mono_t until;
	unsigned awaited;
	json_t *names[CLUSTER_NODES_MAX +
		      1]; /* its keys are packages that the log does not show there yet */
} survey;

static void answered(void *context, const json_t *answer, const struct err *err)
{
	json_t **names = context, *name;
	size_t i;

	(void)err;
	json_decref(*names);
	*names = json_object();
	json_array_foreach (json_object_get(answer, "names"), i, name) {
		json_object_set_new(*names, json_string_value(name), json_true());
	}
	survey.awaited--;
	packaged.has_changed = 1;
}

static void survey_begin(void)
{
	struct err err;

	survey.link.loop = &packaged.loop;
	survey.link.daemon = packaged.clusterd.daemon;
	survey.since = packaged.since;
	survey.until = mono_add_ms(clock_now(), ANSWER_MS);
	FOR_EACH_NAMED_NODE (n)
		if (n != packaged.self && rpc_link_ask(&survey.link, "packages-by-hand",
						       json_pack("{s:s}", "on", node_name(n)),
						       answered, &survey.names[n], &err) == 0)
			survey.awaited++;
}

int hands_enter(struct plan_world *world)
{
	if (survey.since != packaged.since)
		survey_begin();
	FOR_EACH_PACKAGE (p, world)
		FOR_EACH_NAMED_NODE (n) {
			struct copy *copy = &world->states[p].copies[n];

			if (!json_object_get(survey.names[n], world->packages[p]->name))
				continue;
			if (copy->state == COPY_DETACHED)
				json_object_del(survey.names[n], world->packages[p]->name);
			copy->state = COPY_DETACHED;
		}
	return !survey.awaited || turn_is_due(survey.until);
}
