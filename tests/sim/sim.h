/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * sim.h - what every simulator is made of: true time, events, machines with clocks and watchdogs of their
 * own, chance, and a trace.
 *
 * A world begins with a struct sim. It owns the cores under test and the oracles that judge them. Its loop asks
 * for the earliest moment at which anything is due, lets time go on to it, and does what is due:
 *
 *	while ((next = the earlier of sim_next(&world->sim) and the cores' deadlines) <= until) {
 *		sim_go(&world->sim, next);	// the events of that moment happen
 *		step the cores whose deadline has come;
 *	}
 *
 * Disks are in mock_disk.h, a network is in net.h. sim_play() runs a world from seeds: SEED=17 plays
 * that one alone and prints its trace, RUNS=1000 plays so many, RUNS=25% that share of the usual number.
 */
#ifndef HOLDFAST_TESTS_SIM_H
#define HOLDFAST_TESTS_SIM_H

#include <stddef.h>
#include <stdint.h>

#include "base/mono.h"
#include "tests/sim/random.h"

#define SIM_NEVER INT64_MAX

enum { SIM_TRACE_BYTES = 1 << 18 };

struct sim;

/* Something that will happen. The first member of what it needs to know. */
struct sim_event {
	int64_t at_ns;
	void (*happen)(struct sim *sim, struct sim_event *event);
	struct sim_event *next;
};

struct sim {
	int64_t now_ns;		  /* true time */
	struct sim_event *events; /* the earliest first */
	char trace[SIM_TRACE_BYTES];
	size_t trace_bytes;
	char violation[512]; /* the first one; empty: none */
};

void sim_begin(struct sim *sim);
void sim_end(struct sim *sim);

static inline int64_t sim_ms(const struct sim *sim)
{
	return sim->now_ns / MONO_NS_PER_MS;
}

static inline int64_t sim_earlier(int64_t a_ns, int64_t b_ns)
{
	return a_ns < b_ns ? a_ns : b_ns;
}

/* ---- events ---- */

/* `bytes` of zeroed memory that begin with the event, valid until it has happened. Events of one moment
 * happen in the order in which they were added. */
void *sim_at(struct sim *sim, int64_t at_ns, void (*happen)(struct sim *, struct sim_event *),
	     size_t bytes);

/* For an event that has not begun to happen: it happens at another moment; it is freed and never happens. */
void sim_move(struct sim *sim, struct sim_event *event, int64_t at_ns);
void sim_cancel(struct sim *sim, struct sim_event *event);

/* When the next one is due; SIM_NEVER: there is none. */
int64_t sim_next(const struct sim *sim);

/* Let time go on to the next event, and that one alone happen. There must be one. */
void sim_step(struct sim *sim);

/* Let time go on to a moment, and all happen that is due by then. It never goes back. */
void sim_go(struct sim *sim, int64_t to_ns);

/* ---- machines ---- */

struct sim_machine {
	int64_t zero_ns; /* what its clock shows at true time 0 */
	int32_t ppm;	 /* by which its clock is fast */
	int64_t paused_until_ns;
	int64_t frozen_until_ns;
	int64_t reset_at_ns; /* by its watchdog, unless it is petted; SIM_NEVER: it is not armed */
};

/* What its clock shows at a moment of true time; the first such moment at which it shows `local`. */
mono_t sim_clock(const struct sim_machine *machine, int64_t true_ns);
int64_t sim_clock_reaches(const struct sim_machine *machine, mono_t local);

/* Its processes stand still; time and the watchdog go on. */
void sim_pause(const struct sim *sim, struct sim_machine *machine, int64_t ns);

/* All of it stands still, also its clock and its watchdog, as a virtual machine can. */
void sim_freeze(const struct sim *sim, struct sim_machine *machine, int64_t ns);

static inline int sim_is_awake(const struct sim *sim, const struct sim_machine *machine)
{
	return sim->now_ns >= machine->paused_until_ns;
}

/* ---- the trace, and the end ---- */

/* A line: "12.300 n2: claims epoch 7". When there is no more room the oldest half is forgotten. */
void sim_say(struct sim *sim, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* An oracle objects. The world stops as soon as it can; the first objection counts. */
void sim_violated(struct sim *sim, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Play seeds from 1 on; random.h has been given the seed. The test fails with the first violation, and says
 * how to see it again. */
void sim_play(struct sim *sim, unsigned runs, void (*play)(uint64_t seed));

/* How many sim_play() plays; fewer than `runs` prove nothing about what they have met. */
unsigned sim_runs(unsigned runs);

/* For a play() that cannot go on: what sim_play() does with a violation, at once. */
void sim_fail(struct sim *sim, const char *format, ...)
	__attribute__((format(printf, 2, 3), noreturn));

#endif
