/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * trial.c - runs a program once; see trial.h.
 */
#include "host/trial.h"

#include <string.h>
#include <unistd.h>

#include "host/clock.h"

enum { TRIAL_MS = 30000, AGAIN_MS = 2000, OUTPUT_BYTES = 512 };

static void trial_ended(void *context, const struct child_result *result)
{
	struct trial *trial = context;

	trial->next_at = mono_add_ms(clock_now(), AGAIN_MS);
	trial->why = (struct err){ 0 };
	if (result->exit_status != 0)
		err_set(&trial->why, RC_STATE, "mend the installation",
			"%.100s: would not start%s%.*s", trial->program, *result->err ? ": " : "",
			(int)strcspn(result->err, "\n"), result->err);
	else if (trial->passed)
		trial->passed();
}

static void trial_begin(struct trial *trial)
{
	const struct child_spec spec = { .path = trial->program,
					 .args = (const char *[]){ trial->option, NULL },
					 .output_max = OUTPUT_BYTES,
					 .deadline = mono_add_ms(clock_now(), TRIAL_MS) };

	trial->host.loop = trial->loop;
	trial->host.env = environ;
	trial->next_at = child_start(&trial->host, &spec, trial_ended, trial, &trial->why)
				 ? MONO_NEVER
				 : mono_add_ms(clock_now(), AGAIN_MS);
}

int trial_has_passed(struct trial *trial, struct err *err)
{
	if (mono_reached(clock_now(), trial->next_at))
		trial_begin(trial);
	*err = trial->why;
	return !err->rc && !mono_is_never(trial->next_at);
}
