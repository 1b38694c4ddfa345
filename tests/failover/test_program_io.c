/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_program_io.c - which proof a program waits for, in a package whose guarded disk is /guarded.
 *
 * LINK: keeperclient lockdclient failover/keeper/program_io.c failover/keeper/needs_io.c
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "failover/keeper/keeper.h"
#include "failover/keeper/storage.h"

#define AGENT "agent_name x\nagent_type "

void keeper_say(const char *, ...)
{
}

unsigned storage_guards(const struct keeper *)
{
	return 1;
}

int storage_is_guarded(const struct keeper *, const char *path)
{
	return strcmp(path, "/guarded") == 0;
}

static unsigned needs(const char *lines)
{
	static struct package package;
	struct err err;
	char text[256];

	snprintf(text, sizeof text, "package_name p\n%s\n", lines);
	assert_int_equal(package_read(&package, "f", text, strlen(text), &err), 0);
	return program_needs(&(struct keeper){ .package = &package, .order.stop_by = MONO_NEVER },
			     package.resources);
}

static void an_ejection_ends_no_address_and_no_other_mount(void **)
{
	assert_int_equal(needs(AGENT "ocf:heartbeat:pgsql"), PROVEN_PROCESSES);
	assert_int_equal(needs("takeover_proof each\n" AGENT "ocf:heartbeat:pgsql"), 0);
	assert_int_equal(needs(AGENT "ocf:heartbeat:Filesystem\nagent_parameter device /guarded"),
			 0);
	assert_int_equal(needs("customer_script /control"), PROVEN_PROCESSES);
	assert_int_equal(needs("disks_only yes\ncustomer_script /control"), 0);
	assert_int_equal(needs("disks_only yes\n" AGENT
			       "ocf:heartbeat:Filesystem\nagent_parameter device /other"),
			 PROVEN_PROCESSES);
	assert_int_equal(needs(AGENT "ocf:heartbeat:Filesystem\nagent_parameter device /other"),
			 PROVEN_PROCESSES);
	assert_int_equal(needs(AGENT "ocf:heartbeat:IPaddr2"), PROVEN_PROCESSES);
	assert_int_equal(needs(AGENT "ocf:/opt/agents/IPaddr2"), PROVEN_PROCESSES);
	assert_int_equal(needs(AGENT "ocf:linbit:drbd"), PROVEN_PROCESSES);
	assert_int_equal(needs(AGENT "heartbeat:Raid1"), PROVEN_PROCESSES);
	assert_int_equal(needs("run_script /control"), PROVEN_PROCESSES);
}

static void an_unknown_agent_waits_unless_the_file_vouches(void **)
{
	assert_int_equal(needs(AGENT "ocf:heartbeat:Route"), PROVEN_PROCESSES);
	assert_int_equal(needs(AGENT "ocf:heartbeat:VirtualDomain"), PROVEN_PROCESSES);
	assert_int_equal(needs(AGENT "ocf:heartbeat:docker"), PROVEN_PROCESSES);
	assert_int_equal(needs(AGENT "ocf:heartbeat:LVM-activate"), PROVEN_PROCESSES);
	assert_int_equal(needs(AGENT "ocf:acme:pgsql"), PROVEN_PROCESSES);
	assert_int_equal(needs(AGENT "ocf:/opt/agent"), PROVEN_PROCESSES);
	assert_int_equal(needs(AGENT "lsb:billing"), PROVEN_PROCESSES);
	assert_int_equal(needs(AGENT "ocf:/opt/agent\nagent_disks_only yes"), 0);
	assert_int_equal(needs(AGENT "ocf:heartbeat:IPaddr2\nagent_parameter ip 10.0.0.1\n"
				     "agent_disks_only yes"),
			 PROVEN_PROCESSES);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_ejection_ends_no_address_and_no_other_mount),
		cmocka_unit_test(an_unknown_agent_waits_unless_the_file_vouches),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
