/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * stand_ins.c - see stand_ins.h.
 */
#include "tests/failover/packaged/stand_ins.h"

#include <sys/reboot.h>

#include "watchdog/client/watchdog.h"

struct packaged packaged;
struct asked asked;
struct question put, attach;
struct package_state written;
unsigned starts;
int has_left_lease, is_page_full, has_new_claim, take_over_result;
int64_t ahead_ms;

/* ---- the rest of packaged ---- */

int rpc_link_ask(struct rpc_link *, const char *op, json_t *members,
		 void (*answered)(void *context, const json_t *answer, const struct err *err),
		 void *context, struct err *err)
{
	(void)err;
	json_decref(members);
	asked.checks += strcmp(op, "table-check") == 0;
	if (strncmp(op, "table-", strlen("table-")) == 0) {
		put.answered = answered;
		put.context = context;
	}
	if (strcmp(op, "attach") == 0)
		attach.answered = answered;
	has_left_lease |= strcmp(op, "detach") == 0;
	return 0;
}

int is_due(mono_t when)
{
	return mono_reached(mono_add_ms(clock_now(), ahead_ms), when);
}

void packaged_tell(enum daemon_weight, json_t *fields, const char *, ...)
{
	json_decref(fields);
}

const char *node_name(unsigned node)
{
	return packaged.world.conf->nodes[node].name;
}

int drop_ins_delay(const struct package *)
{
	return 0;
}

void *allocated(void *memory)
{
	return memory;
}

int mirror_find(const char *, struct err *)
{
	return packaged.world.packages[0] ? 0 : RC_CONFIG;
}

void mirror_receipt_out(struct bytes_out *out, enum receipt which, uint64_t number)
{
	table_entry_out(out, which, &number, sizeof number);
	asked.receipt = number;
}

int mirror_has_receipt(enum receipt which, uint64_t number)
{
	return which < asked.landed && number == asked.receipt_in_log;
}

void rpc_call_ok(struct rpc_call *, json_t *fields)
{
	json_decref(fields);
	asked.rc = 0;
}

void rpc_call_fail(struct rpc_call *, const struct err *err)
{
	asked.rc = err->rc;
}

int mirror_states_out(struct bytes_out *out, const struct plan_world *next)
{
	written = next->states[0];
	if (is_page_full)
		table_entry_out(out, 0, "", 0);
	return !is_page_full;
}

enum copy_state copy_state_of(unsigned p, unsigned n)
{
	return packaged.world.states[p].copies[n].state;
}

bool hands_enter(struct plan_world *)
{
	return 1;
}

bool hands_are_current(void)
{
	return !has_new_claim;
}

bool hands_doubts_out(struct bytes_out *)
{
	return 1;
}

const char *hands_wait(void)
{
	return NULL;
}

int spares_take_over(void)
{
	return take_over_result;
}

const char *apply_misfit(const struct package *)
{
	return NULL;
}

/* It refuses, so that no keeper is started. */
int alias_start_check(unsigned, struct err *err)
{
	starts++;
	return err_set(err, RC_STATE, NULL, "not in a test");
}

void look_steps(const struct plan_world *, size_t, json_t *)
{
}

int value_defer(const json_t *)
{
	return 0;
}

int value_deferred_out(struct change *)
{
	return 0;
}

void value_deferred_committed(void)
{
}

void removed_forget(struct change *)
{
}

void values_tidy(struct bytes_out *)
{
}

int subnets_are_in_doubt(unsigned)
{
	return 0;
}

int subnets_settle(void)
{
	return 1;
}

int value_fact(const struct package *, struct turn_fact *)
{
	return 1;
}

/* ---- the machine, which no test may reset ---- */

int holdfast_watchdog_open(const char *, uint32_t, struct holdfast_watchdog **,
			   struct holdfast_watchdog_terms *)
{
	return 0;
}

int reboot(int)
{
	return -1;
}
