/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cluster_script.h - what a simulated cluster is made of, and what happens to it when.
 *
 * A script is drawn from a seed, or read from text. Golden traces and shrunk failures are such text:
 *
 *	nodes 2					settings; cluster_script.c has them and their defaults
 *	10000 n1 crashes for 30000 ms		at a millisecond; cluster_faults.c has all sentences
 */
#ifndef HOLDFAST_TESTS_CLUSTER_SCRIPT_H
#define HOLDFAST_TESTS_CLUSTER_SCRIPT_H

#include <stdio.h>

enum { SCRIPT_STEPS_MAX = 1024, STEP_NUMBERS = 3 };

/* How hard a run is, and so what must hold beyond safety. Each has the faults of those before. */
enum weather {
	WEATHER_HARMLESS, /* no node loses its quorum or is reset (S8) */
	WEATHER_SINGLE, /* one fault at a time: some node has quorum, and no bystander is harmed */
	WEATHER_STORM,	/* many at once */
	WEATHER_RUIN,	/* stores are destroyed too */
	WEATHER_SCRIPTED, /* nothing but the script happens, and no progress is demanded */
};

struct cluster_world;

struct fault {
	const char *sentence; /* with a %u for each number */
	/* How each number is drawn: n a node, a an arbiter, k how many arbiters, v votes, p percent,
	 * c a small count, s a short time, t any time. */
	const char *numbers;
	enum weather weather;
	void (*happen)(struct cluster_world *world, const unsigned *numbers);
};

extern const struct fault cluster_faults[]; /* up to one without a sentence */

struct script_step {
	unsigned at_ms;
	const struct fault *fault;
	unsigned numbers[STEP_NUMBERS];
};

struct cluster_script {
	unsigned seed; /* of delays and clocks; 0: all are fixed */
	unsigned weather, nodes, channels, arbiters;
	unsigned member_ms, auto_start_ms, policy, watchdog_ms;
	unsigned odd_node, odd_policy, odd_watchdog_ms; /* one node differs; 0: none */
	unsigned reservations, power, same_feed;
	unsigned creates;   /* the cluster is created at the start */
	unsigned append_ms; /* the mean time between two entries; 0: none */
	unsigned from_ms;   /* the trace begins here */
	unsigned until_ms;  /* all faults end here */
	unsigned count;
	struct script_step steps[SCRIPT_STEPS_MAX];
};

/* Ten faulty minutes. nodes 0: any number, channels and heartbeat; else so many, and the defaults. */
void cluster_script_draw(struct cluster_script *script, unsigned seed, unsigned nodes);

/* Returns NULL, or the line that makes no sense. */
const char *cluster_script_read(struct cluster_script *script, const char *text);
void cluster_script_print(const struct cluster_script *script, FILE *file);

#endif
