/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keeper_core_status.c - the state of a package and its explanation, for the report and the log.
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "failover/keeper/keeper_core_parts.h"

void keep_print(char text[KEEP_TEXT_BYTES], const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, KEEP_TEXT_BYTES, fmt, ap);
	va_end(ap);
}

const char *keep_call_word(enum keep_call call)
{
	static const char *const words[CALLS] = { "",	     "defer",  "start",	 "check",
						  "promote", "demote", "stop",	 "kill",
						  "clear",   "detach", "attach", "drain" };

	return words[call];
}

const char *keep_name(const struct keeper_core *core, unsigned item, char text[KEEP_TEXT_BYTES])
{
	if (item)
		keep_print(text, "%s %s", keep_kind_word(keep_resource(core, item)->kind),
			   keep_resource(core, item)->name);
	else
		keep_print(text, "control group");
	return text;
}

/* It names the whole timeout, so that the text stays the same while the call lasts. */
static void call_describe(const struct keeper_core *core, unsigned item, char text[KEEP_TEXT_BYTES])
{
	const struct keep_traits *traits = &core->traits[item];
	const enum keep_call call = core->items[item].call;
	const bool may_be_prolonged = traits->is_leased ||
				      (call == CALL_STOP && traits->stop_flushes);
	mono_t until = keep_call_deadline(core, item, call);
	char limit[48] = "";

	if (call == CALL_START && core->run.phase == COPY_STARTING)
		until = mono_min(until, keep_after(core, core->package->run_ms));
	if (!may_be_prolonged && !mono_is_never(until))
		snprintf(limit, sizeof limit, ", for %lld s at most",
			 ((long long)mono_diff_ms(core->now, until) + 999) / 1000);
	keep_print(text, "%s: %s is under way%s", KEEP_NAME(core, item), keep_call_word(call),
		   limit);
}

/* The first of these: the failures, a wait, a call in flight, a check that cannot tell. */
void keep_text(const struct keeper_core *core, char text[KEEP_TEXT_BYTES])
{
	const struct keep_run *run = &core->run;
	const char *why = strcmp(run->why, run->halt_why) != 0 ? run->why : "";

	keep_print(text, "%s%s%s", run->halt_why, *run->halt_why && *why ? "; before that, " : "",
		   why);
	if (!*text)
		keep_print(text, "%s", core->doing);
	for (unsigned i = 0; !*text && i <= core->count; i++)
		if (core->items[i].call && core->items[i].call != CALL_CHECK)
			call_describe(core, i, text);
	for (unsigned i = 1; !*text && i <= core->count; i++)
		if (core->items[i].state == ITEM_UP && core->items[i].unsure_until.ns)
			keep_print(text, "%s: %s", KEEP_NAME(core, i), core->traits[i].unsure_text);
}

bool keep_is_unleased(const struct keeper_core *core)
{
	for (unsigned i = 1; i <= core->count; i++)
		if (core->items[i].is_detached || core->items[i].is_half_detached ||
		    core->items[i].call == CALL_DETACH)
			return true;
	return core->order.is_by_hand || core->run.is_attaching || core->run.phase == COPY_DETACHED;
}

bool keep_is_role_unsure(const struct keeper_core *core)
{
	for (unsigned i = 1; i <= core->count; i++)
		if (core->items[i].is_role_unsure)
			return true;
	return false;
}

enum copy_state keep_state(const struct keeper_core *core)
{
	if (core->run.phase == COPY_HALTING && core->run.is_blocked &&
	    (mono_reached(core->now, core->blocked_at) || keep_has_stop_by(core)))
		return COPY_BLOCKED;
	if (core->run.phase != COPY_RUNNING)
		return core->run.phase;
	if (core->run.is_attaching)
		return COPY_DETACHED;
	if (core->order.wanted == COPY_PROMOTED)
		return keep_role_next(core, true) ? COPY_PROMOTING : COPY_PROMOTED;
	if (!keep_role_next(core, false))
		return COPY_RUNNING;
	return core->order.wanted == COPY_DETACHED ? COPY_PROMOTED : COPY_DEMOTING;
}
