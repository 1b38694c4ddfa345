/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * story.c - events for the core, and its actions as text; see story.h.
 */
#include "tests/failover/keeper_core/story.h"

struct package package;
struct keeper_core core;
struct keep_order order;
struct keep_out out;
mono_t now;
bool has_processes, is_frozen;

const char *step(struct keep_event event)
{
	static const char *const acts[] = { "",	    "",	       "cancel", "kill-all", "stray",
					    "lock", "release", "revoke", "unlock" };
	static char told[512];
	const enum copy_state before = keep_state(&core);
	char *at = told;

	event.now = now;
	event.is_frozen = is_frozen;
	event.text = "why";
	event.has_processes[1] = has_processes;
	keep_step(&core, &event, &out);
	told[1] = '\0';
	for (unsigned i = 0; i < out.count; i++) {
		const struct keep_action *it = &out.actions[i];

		at += sprintf(at, it->act <= ACT_CANCEL ? " %s%u" : " %s",
			      it->act == ACT_CALL ? keep_call_word(core.items[it->item].call)
						  : acts[it->act],
			      it->item);
	}
	if (keep_state(&core) != before)
		sprintf(at, " [%s]", copy_state_word(keep_state(&core)));
	return told + 1;
}

const char *tell(enum copy_state wanted, unsigned proven)
{
	order.wanted = wanted;
	order.proven = proven;
	return step((struct keep_event){ .kind = KEEP_ORDER, .order = order });
}

const char *ends(unsigned item, enum keep_outcome outcome)
{
	assert_true(core.items[item].call);
	return step((struct keep_event){ .kind = KEEP_DONE, .item = item, .outcome = outcome });
}

const char *after(int64_t ms)
{
	now = mono_add_ms(now, ms);
	return mono_reached(now, keep_deadline(&core)) ? step((struct keep_event){ 0 }) : "";
}

void core_make(int is_guarded)
{
	keep_init(&core, &package);
	core.is_guarded = is_guarded;
	for (unsigned i = 0; i <= core.count; i++)
		core.needs[i] = i && package.resources[i - 1].kind == RESOURCE_ADDRESS
					? PROVEN_ADDRESSES
				: is_guarded ? 0
					     : PROVEN_PROCESSES;
}

const char *keeper_restart(void)
{
	static struct keeper_core former;

	former = core;
	core_make(former.is_guarded);
	core.run = former.run;
	for (unsigned i = 0; i <= core.count; i++)
		memcpy(&core.items[i], &former.items[i], offsetof(struct keep_item, until));
	return tell(order.wanted, order.proven);
}

constexpr uint32_t USUAL_WINDOW_MS = 600'000;

void begin(const char *lines, int is_guarded, unsigned proven)
{
	char text[1024];
	struct err err;

	snprintf(text, sizeof text, "package_name p\nnode_name *\n%s", lines);
	if (package_read(&package, "p", text, strlen(text), &err))
		fail_msg("%s", err.text);
	for (unsigned r = 0; r < package.resources_count; r++)
		if (package.resources[r].restart_window_ms == USUAL_WINDOW_MS &&
		    !strstr(lines, USUAL_RESTARTS))
			package.resources[r].restarts = 0;
	now = (mono_t){ 1 };
	order = (struct keep_order){ .stop_by = MONO_NEVER, .reset_service = "" };
	core_make(is_guarded);
	THEN(tell(COPY_RUNNING, proven), "lock");
	THEN(LOCK(LOCK_PENDING), "");
}

void running(const char *lines, int is_guarded)
{
	begin(lines, is_guarded, PROVEN_ALL);
	LOCK(LOCK_HELD);
	for (unsigned i = 1; i <= core.count; i++)
		DONE(i);
	assert_int_equal(keep_state(&core), COPY_RUNNING);
}

const char *maintain(int is_on)
{
	order.is_maintained = is_on;
	return tell(order.wanted, order.proven);
}

const char *wish(unsigned item, int is_to_run)
{
	return step((struct keep_event){
		.kind = KEEP_WISH, .item = item, .is_to_run = is_to_run, .restarts = -1 });
}
