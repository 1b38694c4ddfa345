/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: sim cluster
 *
 * test_cluster_stories.c - the golden traces of the cores of a cluster.
 *
 * A core tells its story best among the others. So each scenario is a script for the simulator
 * (tests/sim/cluster_script.h), all oracles watch, and each file shows what concerns one core.
 * A view reads "n1* n2:2 (n3) | X1": the coordinator, two votes, a member that is no replica, an arbiter.
 *
 * With a file as its argument it plays that one, such as a seed that `make sim` has kept.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/sim/cluster_world.h"
#include "tests/sim/golden.h"

static unsigned topics = TOPIC_ALL;

static void play(void **state)
{
	static struct cluster_script script;
	const struct scenario *scenario = *state;
	const char *wrong = cluster_script_read(&script, scenario->text);
	const struct cluster_world *world;

	if (wrong)
		fail_msg("no such sentence: %s", wrong);
	world = cluster_play(&script, topics);
	golden_check(scenario, world->sim.trace);
	assert_string_equal(world->sim.violation, "");
}

int main(int argc, char **argv)
{
	static const struct {
		const char *path;
		unsigned topics;
	} files[] = {
		{ "tests/cluster/channel_core.traces", TOPIC_CHANNELS },
		{ "tests/cluster/view_core.traces", TOPIC_MACHINES },
		{ "tests/cluster/log_core.traces", TOPIC_LOG },
		{ "tests/cluster/takeover_core.traces", TOPIC_TAKEOVER },
		{ "tests/quorum/store_core.traces", TOPIC_MACHINES },
		{ "tests/quorum/arbiter_core.traces", TOPIC_ARBITERS | TOPIC_REQUESTS },
	};
	int failed = 0;

	if (argc > 1)
		return golden_run(argv[1], argv[1], play);
	for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
		topics = TOPIC_FAULTS | TOPIC_VIEWS | files[i].topics;
		failed |= golden_run(files[i].path, files[i].path, play);
	}
	return failed;
}
