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
	if (is_dependant && names_count < PACKAGES_MAX)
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

static bool has_halted(const char *name)
{
	struct keeper_report report;
	const int rc = keeper_read(name, &report, nullptr);

	return rc == RC_STATE || (rc == 0 && report.state == COPY_HALTED);
}

int dependants_end(const struct keeper *keeper, struct err *err)
{
	/* A quarter of the call's time is left for the unmount. */
	const mono_t until = mono_add_ms(clock_now(), call_left_ms() / 4 * 3);

	if (!keeper->order.is_base)
		return 0;
	dependants_list(keeper->package->name);
	/* packaged starts a new keeper for each, which runs the stops while the mount is there. */
	for (unsigned i = 1; i < names_count && mono_is_never(keeper->order.stop_by); i++) {
		if (has_halted(names[i]))
			continue;
		keeper_say("its dependant %s still runs, and is killed", names[i]);
		keeper_kill(names[i]);
	}
	for (unsigned i = 1; i < names_count; i++)
		while (!has_halted(names[i])) {
			if (mono_reached(clock_now(), until))
				return err_set(
					err, RC_BUSY, "see the log of that package",
					"its dependant %s has not halted, so its file systems "
					"stay mounted",
					names[i]);
			clock_sleep_until(mono_add_ms(clock_now(), POLL_MS));
		}
	return 0;
}
