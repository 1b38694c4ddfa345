/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * agent_quirks.h - what is known about fence agents of other projects.
 *
 * Callers: the parser of the configuration, the check of options, and the fencer's reports.
 */
#ifndef HOLDFAST_AGENT_QUIRKS_H
#define HOLDFAST_AGENT_QUIRKS_H

#include "fence-agents/fencer/fence_conf.h"

struct agent_quirks {
	const char *agent;
	/* It reports a suspended or hibernated guest as off, and then sends no command. That guest
	 * can resume with its memory, so "Already OFF" is never proof (S1). */
	bool calls_suspended_off;
	/* It cannot work without one of these options, though its metadata does not say so. */
	const char *needs_one_of[2];
	const char *option_advice;
	/* What to do if its list lacks the plug; nullptr: the plug is simply wrong. */
	const char *plug_advice;
};

/* Never nullptr: an agent that is not in the table has no quirks. */
const struct agent_quirks *agent_quirks_of(const struct fence_device *device);

/* The advice if the device lacks an option that its agent needs; else nullptr. */
const char *agent_quirks_missing_option(const struct fence_device *device);

#endif
