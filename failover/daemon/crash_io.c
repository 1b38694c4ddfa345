/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * crash_io.c - has the keeper look for what agents of an earlier boot have left; see keeper/crash_io.c.
 *
 * Caller: the loop. That needs neither the log nor quorum. A package is asked again, ever more rarely, until it is clear.
 */
#include <sys/param.h>

#include "base/text.h"
#include "cluster/client/keepers_io.h"
#include "failover/daemon/packaged.h"
#include "host/program.h"

enum { AT_ONCE = 8, PAUSE_LEAST_MS = 1000, PAUSE_MOST_MS = 60000, CLEAR_MS = 3600000 };

struct crash {
	char package[PACKAGE_NAME_BYTES];
	char agent[CLUSTER_WORD_BYTES]; /* one that still runs */
	mono_t ask_at;			/* MONO_NEVER: it is clear, or being asked */
};

static struct crash *crashes;
static size_t count, asked;
static mono_t began;

static void ask_later(struct crash *it)
{
	const int64_t ms = mono_diff_ms(began, clock_now()) / 4;

	it->ask_at = mono_add_ms(clock_now(), MIN(PAUSE_LEAST_MS + ms, PAUSE_MOST_MS));
}

static void answered(void *context, const struct child_result *result)
{
	const int finding = result->exit_status;
	struct crash *it = context;
	char agent[sizeof it->agent];

	asked--;
	text_clean(agent, sizeof agent, result->out, strcspn(result->out, "\n"));
	if (finding == CRASH_STOPPED || (finding == CRASH_RUNS && !it->agent[0]))
		packaged_tell(finding == CRASH_RUNS ? DAEMON_FAULT : DAEMON_WARN,
			      json_pack("{s:s}", "package", it->package),
			      "agent %s of package %s has outlasted a crash of %s, and %s", agent,
			      it->package, node_name(packaged.self),
			      finding == CRASH_RUNS ? "still runs there" : "is stopped now");
	if (finding == CRASH_RUNS)
		memcpy(it->agent, agent, sizeof agent);
	if (finding == CRASH_CLEAR || finding == CRASH_STOPPED)
		it->agent[0] = '\0';
	else
		ask_later(it);
}

static int ask(struct crash *it)
{
	char program[PATH_MAX];
	const struct child_spec spec = { .path = program,
					 .args = (const char *const[]){ "--after-crash",
									it->package, NULL },
					 .output_max = 1024,
					 .deadline = mono_add_ms(clock_now(), CLEAR_MS) };
	struct err ignored;

	return !program_find("holdfast-keeper", program, &ignored) &&
	       child_start(&packaged.children, &spec, answered, it, &ignored);
}

void crashes_begin(void)
{
	struct err err;
	json_t *names = keepers_files(KEEPER_STARTED, &err);

	/* A packaged that does not start would cost the node. */
	if (!names)
		daemon_log(DAEMON_FAULT, "agents of an earlier boot are not looked for: %s",
			   err.text);
	began = clock_now();
	count = json_array_size(names);
	crashes = allocated(calloc(count + 1, sizeof *crashes));
	for (size_t i = 0; i < count; i++)
		snprintf(crashes[i].package, sizeof crashes[i].package, "%s",
			 json_string_value(json_array_get(names, i)));
	json_decref(names);
}

void crashes_settle(void)
{
	for (struct crash *it = crashes; it < crashes + count && asked < AT_ONCE; it++)
		while (!mono_is_never(it->ask_at) && machine_has_halted(it->package) &&
		       is_due(it->ask_at)) {
			it->ask_at = MONO_NEVER;
			if (ask(it))
				asked++;
			else
				ask_later(it);
		}
}

json_t *crashes_list(size_t most)
{
	json_t *agents = json_object();

	for (const struct crash *it = crashes; it < crashes + count; it++)
		if (it->agent[0] && machine_has_halted(it->package) &&
		    json_object_size(agents) < most)
			json_object_set_new(agents, it->package, json_string(it->agent));
	return agents;
}
