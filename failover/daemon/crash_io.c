/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * crash_io.c - has the keeper look for what agents of an earlier boot have left; see keeper/crash_io.c.
 *
 * Caller: the loop. That needs neither the log nor quorum. An agent is asked again, ever more rarely, until it is clear.
 */
#include <sys/param.h>

#include "base/text.h"
#include "cluster/client/keepers_io.h"
#include "failover/daemon/packaged.h"
#include "host/program.h"

enum {
	AT_ONCE = 8,
	PAUSE_LEAST_MS = 1000,
	PAUSE_MOST_MS = 60000,
	CLEAR_MS = 3600000,
	UNKNOWN_MS = 60000, /* its daemon may start later in the boot */
};

static struct crash {
	char record[KEEPER_RECORD_BYTES];
	char package[PACKAGE_NAME_BYTES],
		agent[CLUSTER_WORD_BYTES]; /* "": the record has not been read */
	enum crash_finding told;
	mono_t asked_at, ask_at; /* the latter MONO_NEVER: it is clear, or being asked */
} *crashes;
static size_t count, asked;
static mono_t began;

static void ask_later(struct crash *it)
{
	const int64_t ms = mono_diff_ms(began, clock_now()) / 4;

	it->ask_at = mono_add_ms(clock_now(), MIN(PAUSE_LEAST_MS + ms, PAUSE_MOST_MS));
}

static void tell(const struct crash *it, enum daemon_weight weight, const char *what)
{
	packaged_tell(weight, json_pack("{s:s}", "package", it->package),
		      "agent %s of package %s %s after a crash of %s",
		      it->agent[0] ? it->agent : it->record,
		      it->package[0] ? it->package : "(unknown)", what, node_name(packaged.self));
}

static void answered(void *context, const struct child_result *result)
{
	const char *second = strchr(result->out, '\n');
	const int finding = result->exit_status;
	struct crash *it = context;
	const enum crash_finding before = it->told;

	asked--;
	if (second) {
		text_clean(it->package, sizeof it->package, result->out,
			   (size_t)(second - result->out));
		text_clean(it->agent, sizeof it->agent, second + 1, strcspn(second + 1, "\n"));
	}
	if (finding == CRASH_CLEAR || finding == CRASH_STOPPED || finding == CRASH_RESTARTED ||
	    finding == CRASH_RUNS)
		it->told = finding;
	else if (before != CRASH_RUNS && mono_diff_ms(began, clock_now()) > UNKNOWN_MS)
		it->told = CRASH_UNKNOWN;
	if (it->told == CRASH_STOPPED)
		tell(it, DAEMON_WARN, "has been stopped");
	else if (it->told != before && it->told == CRASH_RUNS)
		tell(it, DAEMON_FAULT, "still runs");
	else if (it->told != before && it->told == CRASH_UNKNOWN)
		tell(it, DAEMON_WARN, "cannot report whether it runs");
	if (finding != CRASH_CLEAR && finding != CRASH_STOPPED)
		ask_later(it);
}

static int ask(struct crash *it)
{
	char program[PATH_MAX], path[PATH_MAX];
	const struct child_spec spec = { .path = program,
					 .args = (const char *const[]){ "--after-crash", path,
									NULL },
					 .output_max = 1024,
					 .deadline = mono_add_ms(clock_now(), CLEAR_MS) };
	struct err ignored;

	cluster_file_package_path(path, it->record, KEEPER_STARTED);
	return !program_find("holdfast-keeper", program, &ignored) &&
	       child_start(&packaged.children, &spec, answered, it, &ignored);
}

void crashes_begin(void)
{
	struct err err;
	json_t *names = keepers_files(KEEPER_STARTED, &err), *name;
	size_t i;

	/* A packaged that does not start would cost the node. */
	if (!names)
		daemon_log(DAEMON_FAULT, "agents of an earlier boot are not looked for: %s",
			   err.text);
	began = clock_now();
	crashes = allocated(calloc(json_array_size(names) + 1, sizeof *crashes));
	json_array_foreach (names, i, name) {
		if (!strstr(json_string_value(name), packaged.boot))
			snprintf(crashes[count++].record, KEEPER_RECORD_BYTES, "%s",
				 json_string_value(name));
	}
	json_decref(names);
}

/* A start or a stop of its package may change the answer. */
static int is_to_ask(const struct crash *it)
{
	if (mono_is_never(it->ask_at))
		return 0;
	return is_due(it->ask_at) ||
	       (it->package[0] &&
		mono_before(it->asked_at, machine_local(it->package)->changed_at));
}

void crashes_settle(void)
{
	for (struct crash *it = crashes; it < crashes + count && asked < AT_ONCE; it++)
		while (is_to_ask(it)) {
			it->asked_at = clock_now();
			it->ask_at = MONO_NEVER;
			if (ask(it))
				asked++;
			else
				ask_later(it);
		}
}

json_t *crashes_list(size_t most)
{
	json_t *list = json_array();

	for (const struct crash *it = crashes; it < crashes + count; it++)
		if (it->told >= CRASH_UNKNOWN && json_array_size(list) < most)
			json_array_append_new(list,
					      json_pack("{s:s, s:s, s:s+, s:b}", "package",
							it->package, "agent", it->agent, "record",
							it->record, "." KEEPER_STARTED, "runs",
							it->told == CRASH_RUNS));
	return list;
}
