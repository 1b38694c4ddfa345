/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * sim.c - time, events, machines and the trace of simulators; see sim.h.
 */
#include "tests/sim/sim.h"

#include <assert.h>
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum { LINE_MAX = 1024, TOLD_BYTES = 3000 };

/* The seed that sim_play() is at. */
static uint64_t seed_now;

void sim_begin(struct sim *sim)
{
	sim->now_ns = 0;
	sim->events = NULL;
	sim->trace_bytes = 0;
	sim->trace[0] = sim->violation[0] = '\0';
}

void sim_end(struct sim *sim)
{
	while (sim->events) {
		struct sim_event *event = sim->events;

		sim->events = event->next;
		free(event);
	}
}

/* ---- events ---- */

static void event_link(struct sim *sim, struct sim_event *event)
{
	struct sim_event **link = &sim->events;

	while (*link && (*link)->at_ns <= event->at_ns)
		link = &(*link)->next;
	event->next = *link;
	*link = event;
}

static void event_unlink(struct sim *sim, const struct sim_event *event)
{
	struct sim_event **link = &sim->events;

	while (*link != event) {
		assert(*link);
		link = &(*link)->next;
	}
	*link = event->next;
}

void *sim_at(struct sim *sim, int64_t at_ns, void (*happen)(struct sim *, struct sim_event *),
	     size_t bytes)
{
	struct sim_event *event = calloc(1, bytes);

	assert(event && bytes >= sizeof *event);
	*event = (struct sim_event){ .at_ns = at_ns, .happen = happen };
	event_link(sim, event);
	return event;
}

void sim_move(struct sim *sim, struct sim_event *event, int64_t at_ns)
{
	event_unlink(sim, event);
	event->at_ns = at_ns;
	event_link(sim, event);
}

void sim_cancel(struct sim *sim, struct sim_event *event)
{
	event_unlink(sim, event);
	free(event);
}

int64_t sim_next(const struct sim *sim)
{
	return sim->events ? sim->events->at_ns : SIM_NEVER;
}

void sim_step(struct sim *sim)
{
	struct sim_event *event = sim->events;

	assert(event);
	sim->events = event->next;
	if (sim->now_ns < event->at_ns)
		sim->now_ns = event->at_ns;
	event->happen(sim, event);
	free(event);
}

void sim_go(struct sim *sim, int64_t to_ns)
{
	while (sim->events && sim->events->at_ns <= to_ns)
		sim_step(sim);
	if (sim->now_ns < to_ns)
		sim->now_ns = to_ns;
}

/* ---- machines ---- */

mono_t sim_clock(const struct sim_machine *machine, int64_t true_ns)
{
	return (mono_t){ machine->zero_ns + true_ns + true_ns / 1000000 * machine->ppm };
}

int64_t sim_clock_reaches(const struct sim_machine *machine, mono_t local)
{
	int64_t ns;

	if (mono_is_never(local))
		return SIM_NEVER;
	ns = (int64_t)((double)(local.ns - machine->zero_ns) / (1.0 + machine->ppm / 1e6));
	while (sim_clock(machine, ns).ns < local.ns)
		ns += 1000;
	return ns;
}

void sim_pause(const struct sim *sim, struct sim_machine *machine, int64_t ns)
{
	if (machine->paused_until_ns < sim->now_ns + ns)
		machine->paused_until_ns = sim->now_ns + ns;
}

void sim_freeze(const struct sim *sim, struct sim_machine *machine, int64_t ns)
{
	sim_pause(sim, machine, ns);
	machine->frozen_until_ns = sim->now_ns + ns;
	machine->zero_ns -= ns + ns / 1000000 * machine->ppm;
	if (machine->reset_at_ns != SIM_NEVER)
		machine->reset_at_ns += ns;
}

/* ---- the trace, and the end ---- */

static void line_add(struct sim *sim, const char *format, va_list ap)
{
	char line[LINE_MAX];
	int64_t ms = sim_ms(sim);
	int head = snprintf(line, sizeof line, "%" PRId64 ".%03d ", ms / 1000, (int)(ms % 1000));
	size_t bytes;

	vsnprintf(line + head, sizeof line - (size_t)head, format, ap);
	bytes = strlen(line);
	if (sim->trace_bytes + bytes + 2 > sizeof sim->trace) {
		const char *kept = strchr(sim->trace + sim->trace_bytes / 2, '\n') + 1;

		sim->trace_bytes -= (size_t)(kept - sim->trace);
		memmove(sim->trace, kept, sim->trace_bytes);
	}
	memcpy(sim->trace + sim->trace_bytes, line, bytes);
	sim->trace_bytes += bytes;
	memcpy(sim->trace + sim->trace_bytes++, "\n", 2);
}

void sim_say(struct sim *sim, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	line_add(sim, format, ap);
	va_end(ap);
}

void sim_violated(struct sim *sim, const char *format, ...)
{
	va_list ap;

	if (sim->violation[0])
		return;
	va_start(ap, format);
	vsnprintf(sim->violation, sizeof sim->violation, format, ap);
	va_end(ap);
	sim_say(sim, "VIOLATION: %s", sim->violation);
}

static const char *seed_wanted(void)
{
	const char *seed = getenv("SEED");

	return seed && seed[0] ? seed : NULL;
}

unsigned sim_runs(unsigned runs)
{
	const char *number = getenv("RUNS");
	unsigned count;
	char *unit;

	if (seed_wanted())
		return 1;
	if (!number || !number[0])
		return runs;
	count = (unsigned)strtoul(number, &unit, 10);
	return *unit == '%' ? (runs * count + 99) / 100 : count;
}

[[noreturn]] static void give_up(const struct sim *sim)
{
	size_t from = 0;

	if (!seed_wanted() && sim->trace_bytes > TOLD_BYTES)
		from = sim->trace_bytes - TOLD_BYTES;
	fprintf(stderr, "%s%s", from ? "... " : "", sim->trace + from);
	fail_msg("SEED=%" PRIu64 " repeats this with all of its trace: %s", seed_now,
		 sim->violation);
	abort();
}

void sim_fail(struct sim *sim, const char *format, ...)
{
	char text[sizeof sim->violation];
	va_list ap;

	va_start(ap, format);
	vsnprintf(text, sizeof text, format, ap);
	va_end(ap);
	sim_violated(sim, "%s", text);
	give_up(sim);
}

void sim_play(struct sim *sim, unsigned runs, void (*play)(uint64_t seed))
{
	const char *alone = seed_wanted();
	uint64_t first = alone ? strtoull(alone, NULL, 10) : 1;

	runs = sim_runs(runs);
	for (seed_now = first; seed_now < first + runs; seed_now++) {
		random_seed(seed_now);
		play(seed_now);
		if (sim->violation[0])
			give_up(sim);
		if (alone)
			fputs(sim->trace, stdout);
	}
}
