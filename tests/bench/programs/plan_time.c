/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: failover
 *
 * plan_time.c - the processor time of one plan for 300 packages, after a node is lost. Caller: plan.sh.
 */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "failover/plan_core.h"

enum { TIMES = 21 };

static const struct shape {
	const char *name;
	unsigned group; /* each member needs the one before */
	int is_tight, is_multi;
} shapes[] = {
	{ "independent", 1, 0, 0 },
	{ "groups of 5", 5, 0, 0 },
	{ "one group", PACKAGES_MAX, 0, 0 },
	{ "priorities, full nodes", 1, 1, 0 },
	{ "the same in groups of 3", 3, 1, 0 },
	{ "copies on half the nodes", 1, 0, 1 },
};

static char names[PACKAGES_MAX][16];
static struct cluster_conf conf;
static struct package packages[PACKAGES_MAX];
static struct plan_world world;
static struct plan plan;

static void world_make(const struct shape *shape, unsigned nodes)
{
	conf = (struct cluster_conf){ .node_set = (uint16_t)((1U << nodes) - 1),
				      .capacities = { { .name = "package_limit", .weight = 1 } },
				      .capacities_count = 1 };
	world = (struct plan_world){ .conf = &conf, .is_quorate = 1 };
	for (unsigned p = 0; p < PACKAGES_MAX; p++) {
		struct package *it = &packages[p];
		unsigned home = 1 + p / shape->group % nodes;

		snprintf(names[p], sizeof names[p], "name%u", p);
		*it = (struct package){ .name = names[p],
					.stickiness = PACKAGE_INFINITY,
					.threshold = 1 };
		it->type = shape->is_multi ? PACKAGE_MULTI_NODE : PACKAGE_FAILOVER;
		it->copies = shape->is_multi ? nodes / 2 : 1;
		it->priority = shape->is_tight ? PACKAGES_MAX - p : 0;
		for (unsigned n = 1; n <= nodes; n++)
			it->nodes[it->nodes_count++].name = names[n];
		if (p % shape->group)
			it->dependencies[it->dependencies_count++].package = names[p - 1];
		world.packages[p] = it;
		world.states[p].is_enabled = 1;
		world.states[p].copies[home].state = COPY_RUNNING;
		world.nodes[1 + p % nodes].state = p % nodes ? NODE_UP : NODE_LOST;
		conf.nodes[1 + p % nodes].name = names[1 + p % nodes];
		conf.nodes[home].limits[0].value++;
		conf.nodes[home].limits[0].is_set = shape->is_tight;
	}
}

static int times_compare(const void *a, const void *b)
{
	return (*(const double *)a > *(const double *)b) -
	       (*(const double *)a < *(const double *)b);
}

static void measure(const struct shape *shape, unsigned nodes)
{
	double ms[TIMES];

	world_make(shape, nodes);
	for (int i = 0; i < TIMES; i++) {
		clock_t before = clock();

		plan_make(&world, &plan);
		ms[i] = (double)(clock() - before) * 1000 / CLOCKS_PER_SEC;
	}
	qsort(ms, TIMES, sizeof *ms, times_compare);
	printf("%-26s %5u %6zu %7.2f %7.2f %7.2f\n", shape->name, nodes, plan.steps_count, ms[0],
	       ms[TIMES / 2], ms[TIMES - 1]);
}

int main(void)
{
	puts("300 packages               nodes  steps   least  median    most (ms)");
	for (size_t i = 0; i < sizeof shapes / sizeof *shapes; i++) {
		measure(&shapes[i], 2);
		measure(&shapes[i], CLUSTER_NODES_MAX);
	}
	return 0;
}
