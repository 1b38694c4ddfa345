/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * dependants_io.c - ends the dependants of a package on this node; see dependants_io.h.
 */
#include "failover/keeper/dependants_io.h"

#include <stdlib.h>
#include <string.h>

#include "failover/client/keeper_io.h"
#include "host/clock.h"

constexpr int POLL_MS = 50;

/* The keeper's own package, and then its dependants. keepers_each() passes no context. */
static char names[PACKAGES_MAX][CLUSTER_WORD_BYTES];
static bool has_unit[PACKAGES_MAX]; /* whose processes lie outside its control group */
static unsigned names_count;

static void dependant_add(const char *name)
{
	static struct package package;
	bool is_dependant = false;
	struct err ignored;
	char *text;

	for (unsigned i = 0; i < names_count; i++)
		if (strcmp(names[i], name) == 0)
			return;
	text = keeper_text(name);
	if (text && package_read(&package, "", text, strlen(text), &ignored) == 0)
		for (unsigned i = 0; i < names_count; i++)
			is_dependant |= package_runs_with(&package, names[i]) != 0;
	free(text);
	if (!is_dependant || names_count == PACKAGES_MAX)
		return;
	for (unsigned r = 0; r < package.resources_count; r++)
		has_unit[names_count] |= package.resources[r].kind == RESOURCE_UNIT;
	snprintf(names[names_count++], sizeof *names, "%s", name);
}

static void dependants_list(const char *base)
{
	snprintf(names[0], sizeof *names, "%s", base);
	names_count = 1;
	for (unsigned known = 0; known < names_count;) {
		known = names_count;
		keepers_each(dependant_add);
	}
}

static enum copy_state state_of(const char *name)
{
	struct keeper_report report;
	const int rc = keeper_read(name, &report, nullptr);

	if (rc)
		return rc == RC_STATE ? COPY_HALTED : COPY_RUNNING;
	return report.state;
}

/* A dependant that has failed may wait long for its own dependants on other nodes before it halts.
 * But it restarts nothing, so one more kill ends it. */
static bool dependant_await(unsigned index, bool may_kill, mono_t until)
{
	for (enum copy_state state; (state = state_of(names[index])) != COPY_HALTED;) {
		if (state == COPY_FAILING && may_kill && !has_unit[index]) {
			keeper_kill(names[index]);
			break;
		}
		if (mono_reached(clock_now(), until))
			return false;
		clock_sleep_until(mono_add_ms(clock_now(), POLL_MS));
	}
	return true;
}

int dependants_end(const struct keeper *keeper, struct err *err)
{
	/* A quarter of the call's time is left for the unmount. */
	const mono_t until = mono_add_ms(clock_now(), call_left_ms() / 4 * 3);
	const bool may_kill = mono_is_never(keeper->order.stop_by);

	if (!keeper->order.is_base)
		return 0;
	dependants_list(keeper->package->name);
	/* packaged starts a new keeper for each, which runs the stops while the mount is there. */
	for (unsigned i = 1; i < names_count && may_kill; i++) {
		if (state_of(names[i]) == COPY_HALTED)
			continue;
		keeper_say("its dependant %s still runs, and is killed", names[i]);
		keeper_kill(names[i]);
	}
	for (unsigned i = 1; i < names_count; i++)
		if (!dependant_await(i, may_kill, until))
			return err_set(err, RC_BUSY, "see the log of that package",
				       "its dependant %s has not halted, so nothing is unmounted",
				       names[i]);
	return 0;
}
