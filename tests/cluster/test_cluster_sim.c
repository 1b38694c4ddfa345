/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: sim cluster
 *
 * test_cluster_sim.c - whole clusters through ten faulty minutes for each seed; `make sim` runs it.
 *
 *	RUNS=N	so many seeds		FROM=N	 from this one on
 *	SEED=N	that one, with its trace	NODES=N	 so many nodes, two channels, the default heartbeat
 *	KEEP=DIR  a seed that fails is shrunk, and kept there as seed-N.traces
 */
#include <inttypes.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "tests/sim/cluster_world.h"

/* Each mutant that names this test is caught within so many seeds. */
enum { RUNS = 400 };

static struct cluster_script script;
static char last_words[64];

static unsigned number(const char *name, unsigned usual)
{
	const char *text = getenv(name);

	return text && text[0] ? (unsigned)strtoul(text, NULL, 10) : usual;
}

static void aborted(int)
{
	(void)!write(STDERR_FILENO, last_words, sizeof last_words);
}

static void keep(const char *folder)
{
	const struct cluster_world *world;
	char path[512];
	FILE *file;

	cluster_shrink(&script);
	world = cluster_play(&script, TOPIC_ALL);
	snprintf(path, sizeof path, "%s/seed-%u.traces", folder, script.seed);
	file = fopen(path, "w");
	assert_non_null(file);
	fprintf(file, "\n== seed_%u\n", script.seed);
	cluster_script_print(&script, file);
	fprintf(file, "--\n%s", world->sim.trace);
	assert_int_equal(fclose(file), 0);
	printf("shrunk to %u faults, and kept in %s\n", script.count, path);
}

static void counts_add(struct cluster_counts *sum, const struct cluster_counts *counts)
{
	sum->seconds += counts->seconds;
	sum->faults += counts->faults;
	sum->views += counts->views;
	sum->takeovers += counts->takeovers;
	sum->entries += counts->entries;
	sum->resets += counts->resets;
	sum->rollbacks += counts->rollbacks;
	sum->overrides += counts->overrides;
}

static void no_seed_breaks_a_rule(void **)
{
	unsigned alone = number("SEED", 0), first = alone ? alone : number("FROM", 1);
	unsigned runs = sim_runs(RUNS);
	struct cluster_counts sum = { 0 };
	const char *folder = getenv("KEEP");
	double took_s;

	signal(SIGABRT, aborted);
	for (unsigned seed = first; seed < first + runs; seed++) {
		const struct cluster_world *world;

		memset(last_words, ' ', sizeof last_words);
		last_words[sprintf(last_words, "SEED=%u repeats this", seed)] = '\n';
		cluster_script_draw(&script, seed, number("NODES", 0));
		world = cluster_play(&script, alone ? TOPIC_ALL : 0);
		if (alone)
			fputs(world->sim.trace, stdout);
		counts_add(&sum, &world->counts);
		if (!world->sim.violation[0])
			continue;
		printf("SEED=%u: %s\n", seed, world->sim.violation);
		if (folder)
			keep(folder);
		fail_msg("make sim SEED=%u repeats this with its trace", seed);
	}
	took_s = (double)clock() / CLOCKS_PER_SEC;
	printf("seeds %u to %u: no violation in %" PRIu64 " cluster-seconds\n"
	       "%" PRIu64 " faults, %" PRIu64 " views, %" PRIu64 " takeovers, %" PRIu64 " entries, "
	       "%" PRIu64 " resets, %" PRIu64 " rollbacks noticed, %" PRIu64 " overrides\n"
	       "%.1f s of one processor: %.0f cluster-seconds a minute\n",
	       first, first + runs - 1, sum.seconds, sum.faults, sum.views, sum.takeovers,
	       sum.entries, sum.resets, sum.rollbacks, sum.overrides, took_s,
	       (double)sum.seconds * 60 / took_s);
}

/* A lost quorum is a violation where the weather promises none. */
static void failure_is_shrunk_to_its_cause(void **)
{
	assert_null(cluster_script_read(&script, "weather harmless\n"
						 "10000 arbiter 1 is lost for 500 ms\n"
						 "15000 the second channel fails for 9000 ms\n"
						 "20000 n2 is cut off for 9000 ms\n"
						 "21000 3 entries come within 10 ms\n"
						 "40000 n1 leaves for 100 ms\n"));
	cluster_shrink(&script);
	assert_int_equal(script.count, 1);
	assert_int_equal(script.steps[0].at_ms, 20000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_seed_breaks_a_rule),
		cmocka_unit_test(failure_is_shrunk_to_its_cause),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
