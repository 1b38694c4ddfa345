/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * heir_io.c - tries what the next clusterd needs; see heir_io.h.
 */
#include "cluster/daemon/heir_io.h"

#include <string.h>
#include <unistd.h>

#include "cluster/daemon/memory_io.h"
#include "host/clock.h"

enum { TRIAL_MS = 30000, AGAIN_MS = 2000, OUTPUT_BYTES = 512 };

static struct {
	struct child_host host; /* with the whole environment, as the heir gets it */
	const char *program;
	void (*ask_again)(void);
	mono_t next_at; /* never, while one runs */
	int has_passed;
	struct err why; /* the last one has failed */
} trial;

static void trial_ended(void *arg, const struct child_result *result)
{
	(void)arg;
	trial.has_passed = result->exit_status == 0;
	trial.next_at = mono_add_ms(clock_now(), trial.has_passed ? 0 : AGAIN_MS);
	trial.why = (struct err){ 0 };
	if (trial.has_passed)
		trial.ask_again();
	else
		err_set(&trial.why, RC_STATE, "mend the installation",
			"%.100s: would not start%s%.*s", trial.program, *result->err ? ": " : "",
			(int)strcspn(result->err, "\n"), result->err);
}

/* With this option each version reads the cluster file, and changes nothing. */
static void trial_begin(struct clusterd *daemon)
{
	const struct child_spec spec = { .path = trial.program,
					 .args = (const char *[]){ "--watchdog-timeout", NULL },
					 .output_max = OUTPUT_BYTES,
					 .deadline = mono_add_ms(clock_now(), TRIAL_MS) };

	trial.host.loop = &daemon->loop;
	trial.host.env = environ;
	trial.next_at = child_start(&trial.host, &spec, trial_ended, NULL, &trial.why)
				? MONO_NEVER
				: mono_add_ms(clock_now(), AGAIN_MS);
}

static int files_check(const struct clusterd *daemon, struct err *err)
{
	static struct cluster_file file;

	if (cluster_file_load(&file, CLUSTER_FILE_APPLIED, err) ||
	    cluster_file_check_owner(CLUSTER_FILE_MEMBER, err) ||
	    cluster_file_check_owner(CLUSTER_FILE_MACHINE, err) ||
	    memory_check(daemon->socket, err))
		return err->rc;
	FOR_EACH_PART (part, would_begin)
		if (part->would_begin(daemon, err))
			return err->rc;
	return 0;
}

int heir_would_start(struct clusterd *daemon, const char *program, void (*ask_again)(void))
{
	static struct err told;
	const int has_passed = trial.has_passed;
	struct err err = { 0 };

	trial.program = program;
	trial.ask_again = ask_again;
	trial.has_passed = 0;
	if (files_check(daemon, &err) == 0) {
		if (!has_passed && mono_reached(clock_now(), trial.next_at))
			trial_begin(daemon);
		err = trial.why;
	}
	if (err.rc && strcmp(err.text, told.text) != 0)
		clusterd_alarm(daemon, "restart", &err);
	told = err;
	return has_passed && !err.rc;
}
