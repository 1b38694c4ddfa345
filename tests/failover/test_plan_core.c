/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: sim failover
 *
 * test_plan_core.c - the stories of plan.traces, which also explains their statements.
 *
 * With a path as its argument it plays that file instead: so placement_oracle.py asks the planner.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "failover/plan_core.h"
#include "tests/sim/golden.h"

enum { STORY_PACKAGES_MAX = 16, WAVES_MAX = 100 };

static struct cluster_conf conf;
static struct package packages[STORY_PACKAGES_MAX];
static struct plan_world world;
static struct plan plan;
static FILE *narrative;
static char *rest; /* of the statement */

static const char *const actions[] = { "fence", "demote", "stop", "start", "promote" };

static const char *word(void)
{
	return strsep(&rest, " ") ?: "";
}

static int is(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

static unsigned index_of(const char *name, const char *const *names)
{
	for (unsigned i = 0; names[i]; i++)
		if (is(name, names[i]))
			return i;
	fail_msg("unknown word \"%s\"", name);
	return 0;
}

#define ONE_OF(name, ...) index_of(name, (const char *const[]){ __VA_ARGS__, NULL })

/* Its slot, or the first free one. */
static unsigned slot_of(const char *name)
{
	unsigned slot = 0;

	while (world.packages[slot] && !is(world.packages[slot]->name, name))
		slot++;
	assert_true(slot < STORY_PACKAGES_MAX);
	return slot;
}

/* ---- files ---- */

/* The clauses of a statement as the lines of a file. A clause "nodes a b" has a line for each. */
static void clauses_write(FILE *file, int is_cluster)
{
	char *clauses = rest;

	for (unsigned count = 1; (rest = strsep(&clauses, ",")); count++) {
		char other[40], condition[16], location[16] = "same_node";

		rest += strspn(rest, " ");
		if (sscanf(rest, "needs %39s %15s %15s", other, condition, location) >= 2) {
			fprintf(file,
				"dependency_name d%u\ndependency_condition %s = "
				"%s\ndependency_location %s\n",
				count, other, condition, location);
			continue;
		}
		if (strncmp(rest, "nodes ", 6) != 0) {
			fprintf(file, "%s\n", rest);
			continue;
		}
		for (word(); rest;) {
			const char *node = word();

			if (is_cluster)
				fprintf(file, "NODE_NAME %s\nHEARTBEAT_IP 10.0.0.%d\n", node,
					*node);
			else
				fprintf(file, "node_name %s\n", node);
		}
	}
}

static void cluster_define(void)
{
	char text[4096];
	FILE *file = fmemopen(text, sizeof text, "w");
	struct err err;

	fputs("CLUSTER_NAME story\nCLUSTER_LOCK_LUN /lock\nGUARDED_DISK guarded /data\n", file);
	clauses_write(file, 1);
	fclose(file);
	if (cluster_conf_read(&conf, "cluster", text, strlen(text), &err))
		fail_msg("%s", err.text);
	for (unsigned n = 1; n <= CLUSTER_NODES_MAX && conf.nodes[n].name; n++)
		world.nodes[n].state = NODE_UP;
}

static void package_define(void)
{
	const char *name = strsep(&rest, ",");
	unsigned slot = slot_of(name);
	char text[4096];
	FILE *file = fmemopen(text, sizeof text, "w");
	struct err err;

	fprintf(file, "package_name %s\n", name);
	if (!rest || (!strstr(rest, " nodes ") && !strstr(rest, "node_name")))
		fputs("node_name *\n", file);
	clauses_write(file, 0);
	fclose(file);
	if (package_read(&packages[slot], name, text, strlen(text), &err))
		fail_msg("%s", err.text);
	world.packages[slot] = &packages[slot];
	world.states[slot].is_enabled = (uint8_t)packages[slot].auto_run;
}

/* ---- events ---- */

static void node_set(void)
{
	unsigned n = cluster_conf_node(&conf, word());

	world.nodes[n].state = ONE_OF(word(), "down", "up", "paused", "detaching", "absent",
				      "leaving", "lost");
	for (world.nodes[n].proven = 0; rest;)
		world.nodes[n].proven |= 1U << ONE_OF(word(), "data", "addresses", "processes");
	for (unsigned i = 0; world.nodes[n].state == NODE_DOWN && world.packages[i]; i++)
		if (world.states[i].copies[n].state != COPY_DETACHED)
			world.states[i].copies[n].state = COPY_HALTED;
}

static void copy_set(void)
{
	struct package_state *state = &world.states[slot_of(word())];
	unsigned n = cluster_conf_node(&conf, word());

	for (unsigned s = 0; s < COPY_STATES; s++)
		if (is(rest, copy_state_word(s)))
			state->copies[n].state = (uint8_t)s;
	state->copies[n].failures += state->copies[n].state == COPY_FAILING;
	state->last_node = (uint8_t)n;
}

static void flag_set(void)
{
	struct package_state *state = &world.states[slot_of(word())];
	unsigned flag = ONE_OF(word(), "enabled", "halted", "maintained", "asked", "disabled",
			       "copy_halted", "unseen", "failures", "no_network", "no_value",
			       "promotion");
	struct copy *copy = &state->copies[flag > 2 ? cluster_conf_node(&conf, word()) : 0];
	uint8_t *const fields[] = { &state->is_enabled, &state->is_halted,  &state->is_maintained,
				    &copy->is_asked,	&copy->is_disabled, &copy->is_halted,
				    &copy->is_unseen,	&copy->failures,    &copy->lacks,
				    &copy->lacks,	&copy->can_promote };
	const uint8_t values[] = { 1, 1, 1, 1, 1, 1, 1, 1, FAILURE_NETWORK, FAILURE_VALUE, 1 };

	*fields[flag] = rest && is(rest, "off") ? 0 : values[flag];
	if (fields[flag] == &copy->can_promote)
		copy->promotion = (int32_t)strtol(word(), NULL, 10);
}

static void quorum_set(void)
{
	world.is_quorate = (int)ONE_OF(word(), "lost", "back");
}

/* ---- plans ---- */

static void step_tell(const struct plan_step *step)
{
	char text[PLAN_TEXT_BYTES];

	fprintf(narrative, "%s ", actions[step->action]);
	if (step->action != PLAN_FENCE)
		fprintf(narrative, "%s on ", packages[step->package].name);
	fprintf(narrative, "%s: %s", conf.nodes[step->node].name,
		plan_say(&world, step->package, step->reason, text));
	if (!step->is_ready)
		fprintf(narrative, " [%s]", plan_say(&world, step->package, step->waits, text));
	fputc('\n', narrative);
}

static void plan_tell(void)
{
	plan_make(&world, &plan);
	for (size_t i = 0; i < plan.steps_count; i++) {
		fputs(plan.steps[i].is_ready ? "now   " : "later ", narrative);
		step_tell(&plan.steps[i]);
	}
	fputs(plan.steps_count ? ".\n" : "no step\n", narrative);
}

static void why_tell(void)
{
	unsigned slot = slot_of(word());
	char text[PLAN_TEXT_BYTES];

	plan_make(&world, &plan);
	for (unsigned n = 1; n <= CLUSTER_NODES_MAX && conf.nodes[n].name; n++)
		fprintf(narrative, "%s %s %s: %s\n", packages[slot].name,
			plan.targets[slot] >> (n - 1) & 1 ? "on" : "not on", conf.nodes[n].name,
			plan_say(&world, slot, plan.why[slot][n], text));
}

static void step_take(const struct plan_step *step)
{
	static const uint8_t after[] = { [PLAN_DEMOTE] = COPY_RUNNING,
					 [PLAN_START] = COPY_RUNNING,
					 [PLAN_PROMOTE] = COPY_PROMOTED };
	struct package_state *state = &world.states[step->package];

	if (step->action == PLAN_FENCE) {
		world.nodes[step->node].proven = PROVEN_ALL;
		return;
	}
	state->copies[step->node].state = after[step->action];
	if (step->action == PLAN_START) {
		state->copies[step->node].is_asked = 0;
		state->last_node = step->node;
	}
}

static void copies_tell(void)
{
	fputc('=', narrative);
	for (unsigned i = 0; world.packages[i]; i++) {
		fprintf(narrative, " %s:", packages[i].name);
		for (unsigned n = 1; n <= CLUSTER_NODES_MAX && conf.nodes[n].name; n++) {
			enum copy_state state = world.states[i].copies[n].state;

			if (state == COPY_HALTED ||
			    (world.nodes[n].state == NODE_LOST && state != COPY_DETACHED))
				continue;
			fputs(conf.nodes[n].name, narrative);
			if (state != COPY_RUNNING)
				fprintf(narrative, "(%s)", copy_state_word(state));
		}
	}
	fputc('\n', narrative);
}

static void settle(void)
{
	const char *how = word();

	for (int wave = 1, is_busy = 1; is_busy; wave++) {
		assert_true(wave < WAVES_MAX);
		is_busy = 0;
		plan_make(&world, &plan);
		for (size_t i = 0; i < plan.steps_count; i++) {
			const struct plan_step *step = &plan.steps[i];

			if (!step->is_ready || (step->action == PLAN_FENCE && is(how, "unfenced")))
				continue;
			if (!is(how, "quietly")) {
				fprintf(narrative, "%d ", wave);
				step_tell(step);
			}
			step_take(step);
			is_busy = 1;
		}
	}
	copies_tell();
}

static void play(void **state)
{
	static void (*const statements[])(void) = { cluster_define, package_define, node_set,
						    copy_set,	    flag_set,	    quorum_set,
						    plan_tell,	    why_tell,	    settle };
	static char told[1 << 15], text[1 << 13];
	const struct scenario *scenario = *state;
	char *lines = text;

	snprintf(text, sizeof text, "%s", scenario->text);
	world = (struct plan_world){ .conf = &conf, .is_quorate = 1 };
	narrative = fmemopen(told, sizeof told, "w");
	while ((rest = strsep(&lines, "\n")))
		if (*rest && *rest != '#')
			statements[ONE_OF(word(), "cluster", "package", "node", "copy", "set",
					  "quorum", "plan", "why", "settle")]();
	fclose(narrative);
	golden_check(scenario, told);
}

int main(int argc, char **argv)
{
	return golden_run("plan", argc > 1 ? argv[1] : "tests/failover/plan.traces", play);
}
