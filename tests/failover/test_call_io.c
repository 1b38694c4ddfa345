/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: keeperclient failover/keeper/call_io.c failover/keeper/call_stop_io.c
 * LINK: failover/keeper/keeper_traits_wire.c
 *
 * test_call_io.c - what the children of a keeper do, with drivers and control groups faked.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "failover/client/added_io.h"
#include "failover/keeper/agent.h"
#include "failover/keeper/call_io.h"
#include "failover/keeper/dependants_io.h"
#include "failover/keeper/orphans_io.h"
#include "failover/keeper/storage.h"
#include "failover/keeper/thaw_io.h"
#include "host/confine.h"

#define AGENT(type) "agent_name x\nagent_type ocf:heartbeat:" type "\nagent_parameter "

static struct package package;
static struct keeper keeper = { .package = &package, .group = "g", .folder = "f" };
static struct keeper_core core;

/* Shared with the children. */
static struct {
	int is_confined, awaits_lease, calls, waits, lacks_environment;
	int removes_first;
	char killed[64]; /* names of groups */
} *seen;

/* ---- the machine ---- */

int confine_late_writes(void)
{
	seen->is_confined = 1;
	return 0;
}

int group_begin(struct err *)
{
	return 0;
}

void group_derive(const char *base, unsigned number, int is_inside, char name[GROUP_NAME_BYTES])
{
	snprintf(name, GROUP_NAME_BYTES, "%s%c%u", base, is_inside ? '/' : '-', number);
}

int group_ensure(const char *, struct err *)
{
	return 0;
}

int group_enter(const char *, pid_t)
{
	return 0;
}

void group_signal(const char *, int)
{
}

int group_looks_empty(const char *)
{
	return 1;
}

void group_remove(const char *)
{
}

enum group_left group_kill(const char *name)
{
	const size_t used = strlen(seen->killed);

	snprintf(seen->killed + used, sizeof seen->killed - used, " %s", name);
	return GROUP_EXITING;
}

/* ---- the rest of the keeper ---- */

void agent_end_await(const struct keeper *, const struct resource *, mono_t)
{
}

int program_await_end(const char *group, int kills, mono_t)
{
	seen->waits += !kills;
	if (kills)
		group_kill(group);
	return 1;
}

unsigned program_needs(const struct keeper *, const struct resource *)
{
	return 0;
}

void environment_set(const char *, const char *, ...)
{
}

int program_environment(const struct keeper *, struct err *err)
{
	return err->rc = seen->lacks_environment ? RC_INTERNAL : 0;
}

unsigned storage_guards(const struct keeper *)
{
	return 0;
}

int storage_evict(const struct keeper *, struct err *)
{
	return 0;
}

int storage_refresh(const struct keeper *, struct err *)
{
	return 0;
}

void thaw_resource(const struct keeper *, const struct resource *)
{
}

void thaw_package_from(const struct keeper *, mono_t)
{
}

int dependants_end(const struct keeper *, struct err *)
{
	return 0;
}

const char *error_words(const struct err *, char *text, size_t size)
{
	memset(text, 0, size);
	return text;
}

void keeper_say(const char *, ...)
{
}

void orphans_record_groups(const struct keeper *, const struct resource *)
{
}

void orphans_reset(const struct keeper *, bool)
{
}

void crash_records_drop(const struct keeper_core *)
{
}

static int removal_rc;

int added_remove(const char *, struct err *err)
{
	seen->removes_first |= !seen->killed[0];
	return err->rc = removal_rc;
}

int agents_units_stop(const struct keeper *, struct err *)
{
	return 0;
}

int launch_was_unable(void)
{
	return 0;
}

void launch_under_lease(void)
{
	seen->awaits_lease = 1;
}

void launch_inside(const char *)
{
}

void unit_handover_start(void)
{
}

static int call_count(const struct keeper *, const struct resource *, struct err *)
{
	seen->calls++;
	return 0;
}

resource_call address_defer __attribute__((alias("call_count")));
resource_call address_detach __attribute__((alias("call_count")));

const struct resource_driver agent_driver = {
	.needs = program_needs, .start = call_count, .stop = call_count, .promote = call_count
};
const struct resource_driver unit_driver = { .kill = call_count };
const struct resource_driver address_driver, file_system_driver, script_driver, service_driver,
	volumes_driver;

/* ---- tests ---- */

static void begin(const char *lines)
{
	struct err err;
	char text[256];

	snprintf(text, sizeof text, "package_name p\n%s\n", lines);
	assert_int_equal(package_read(&package, "f", text, strlen(text), &err), 0);
	core = (struct keeper_core){ .package = &package, .count = package.resources_count };
	for (unsigned i = 1; i <= core.count; i++)
		core.traits[i] = keep_traits_of(&package, &package.resources[i - 1]);
	memset(seen, 0, sizeof *seen);
}

/* `is_saved`: the keeper could write down that it makes this call. */
static int outcome_of(unsigned item, enum keep_call call, bool is_saved)
{
	core.items[item].call = call;
	call_status_reset(item);
	assert_true(waitpid(call_spawn(&keeper, &core, item, is_saved), nullptr, 0) > 0);
	return (int)call_status(item)->outcome;
}

static int has_io_uring(const char *lines)
{
	begin(lines);
	assert_int_equal(outcome_of(1, CALL_START, 1), OUTCOME_DONE);
	return !seen->is_confined;
}

static void disks_that_an_agent_brings_turn_io_uring_off(void **)
{
	assert_true(has_io_uring(AGENT("Dummy") "state /run/x"));
	assert_false(has_io_uring(AGENT("Filesystem") "device /dev/sdx"));
	assert_false(has_io_uring(AGENT("LVM-activate") "vgname data"));
}

static void without_room_nothing_is_detached_or_promoted(void **)
{
	begin(AGENT("Dummy") "state /run/x");
	assert_int_equal(outcome_of(1, CALL_DETACH, 0), OUTCOME_FAILED);
	assert_int_equal(outcome_of(1, CALL_PROMOTE, 0), OUTCOME_FAILED);
	assert_int_equal(seen->calls, 0);
	assert_int_equal(outcome_of(1, CALL_DETACH, 1), OUTCOME_DONE);
	assert_int_equal(outcome_of(1, CALL_STOP, 0), OUTCOME_DONE);
	assert_int_equal(seen->calls, 1);
}

static int awaits_lease(enum keep_call call)
{
	begin(AGENT("Dummy") "state /run/x");
	assert_int_equal(outcome_of(1, call, 1), OUTCOME_DONE);
	return seen->awaits_lease;
}

/* S6 */
static void only_starts_and_promotions_wait_for_the_lease(void **)
{
	assert_true(awaits_lease(CALL_START));
	assert_true(awaits_lease(CALL_PROMOTE));
	assert_false(awaits_lease(CALL_DEMOTE));
	assert_false(awaits_lease(CALL_STOP));
}

static void a_package_is_not_cleared_while_an_added_address_stays(void **)
{
	begin("external_script /e");
	removal_rc = RC_STATE;
	assert_int_equal(outcome_of(0, CALL_CLEAR, 1), OUTCOME_FAILED);
	assert_true(seen->removes_first); /* the wait for its processes may never end */
	removal_rc = 0;
	assert_int_equal(outcome_of(0, CALL_CLEAR, 1), OUTCOME_DONE);
}

static void a_rough_halt_kills_the_group_and_the_started_units(void **)
{
	begin("systemd_unit one\nsystemd_unit two");
	core.items[1].needs_stop = 1;
	calls_kill_all(&keeper, &core);
	assert_true(wait(NULL) > 0);
	assert_int_equal(wait(NULL), -1);
	assert_string_equal(seen->killed, " g");
	assert_int_equal(seen->calls, 1);
}

static void the_last_call_kills_all_groups(void **)
{
	begin("systemd_unit one");
	assert_int_equal(outcome_of(0, CALL_CLEAR, 1), OUTCOME_DONE);
	assert_string_equal(seen->killed, " g/1 g-1 g");
}

static void daemons_get_their_time_though_their_agent_cannot_be_asked(void **)
{
	begin(AGENT("Dummy") "state /run/x");
	seen->lacks_environment = 1;
	outcome_of(1, CALL_DRAIN, 1);
	assert_int_equal(seen->waits, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(disks_that_an_agent_brings_turn_io_uring_off),
		cmocka_unit_test(without_room_nothing_is_detached_or_promoted),
		cmocka_unit_test(a_package_is_not_cleared_while_an_added_address_stays),
		cmocka_unit_test(only_starts_and_promotions_wait_for_the_lease),
		cmocka_unit_test(a_rough_halt_kills_the_group_and_the_started_units),
		cmocka_unit_test(the_last_call_kills_all_groups),
		cmocka_unit_test(daemons_get_their_time_though_their_agent_cannot_be_asked),
	};

	seen = mmap(NULL, sizeof *seen, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (seen == MAP_FAILED || calls_init(&(struct err){}) ||
	    setenv("HOLDFAST_PACKAGES_DIR", "/dev/null", 1))
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
