/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: failover
 *
 * test_package_defaults.c - what a package gets without settings, and that explicit settings hold.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "failover/control_script_wire.h"

#define SERVICE "service_name s\nservice_cmd /s\n"
#define DISK "fs_name /dev/x\nfs_directory /x\n"
#define ADDRESS "ip_address 192.0.2.1\n"
#define AGENT(name) "agent_name a\nagent_type ocf:heartbeat:" name "\n"
#define SET(name, value) "agent_parameter " name " " value "\n"
#define DISKS_ONLY "disks_only yes\n"

static struct package package;
static struct err err;

static int read_lines(const char *lines)
{
	char text[1024];

	snprintf(text, sizeof text, "package_name p\n%s", lines);
	return package_read(&package, "f", text, strlen(text), &err);
}

static const struct package *package_of(const char *lines)
{
	if (read_lines(lines))
		fail_msg("%s: %s", lines, err.text);
	return &package;
}

static void a_takeover_awaits_the_end_of_every_program_unless_the_file_says_otherwise(void **)
{
	static const struct {
		const char *lines;
		bool with_guards, without_guards;
	} rows[] = {
		{ SERVICE, true, true },
		{ "systemd_unit u\n", true, true },
		{ "external_script /e\n", true, true },
		{ AGENT("pgsql"), true, true },
		{ ADDRESS, false, false },
		{ DISK ADDRESS, false, true },
		{ "takeover_proof each\n" SERVICE, false, true },
		{ "takeover_proof each\n" AGENT("pgsql"), false, true },
		{ "takeover_proof each\n" AGENT("Route"), true, true },
		{ "takeover_proof all\n" ADDRESS, true, true },
		{ AGENT("Route") "agent_disks_only yes\n", false, true },
		{ AGENT("Route") "agent_disks_only yes\n" SERVICE, true, true },
		{ DISKS_ONLY ADDRESS SERVICE AGENT("Route"), false, false },
		{ DISKS_ONLY DISK SERVICE, false, true },
		{ DISKS_ONLY AGENT("LVM-activate") SET("vgname", "v"), false, true },
		{ DISKS_ONLY AGENT("Filesystem") SET("device", "/dev/x"), false, true },
		{ DISKS_ONLY AGENT("IPaddr2") SET("ip", "192.0.2.1"), true, true },
		{ DISKS_ONLY "fs_name server:/x\nfs_directory /x\n", true, true },
		{ DISKS_ONLY "run_script /control\n", true, true },
		{ DISKS_ONLY "package_type promotable\n" AGENT("Stateful"), true, true },
	};

	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
		if (package_awaits_end(package_of(rows[i].lines), true) != rows[i].with_guards ||
		    package_awaits_end(&package, false) != rows[i].without_guards)
			fail_msg("%s", rows[i].lines);
	assert_int_equal(read_lines(DISKS_ONLY "takeover_proof all\n"), RC_CONFIG);
}

static void agents_that_take_what_one_node_may_have_are_refused_on_many(void **)
{
	static const struct {
		const char *lines;
		bool is_refused;
	} rows[] = {
		{ AGENT("IPaddr2") SET("ip", "192.0.2.1"), true },
		{ AGENT("IPv6addr") SET("ipv6addr", "fd00::1"), true },
		{ AGENT("LVM") SET("volgrpname", "v"), true },
		{ AGENT("LVM-activate") SET("vgname", "v"), true },
		{ AGENT("Filesystem") SET("device", "/dev/x") SET("fstype", "ext4"), true },
		{ AGENT("Filesystem") SET("device", "UUID=1"), true },
		{ AGENT("IPaddr2") SET("ip", "192.0.2.1") SET("nic", "lo"), false },
		{ AGENT("LVM-activate") SET("vgname", "v") SET("activation_mode", "shared"),
		  false },
		{ AGENT("Filesystem") SET("device", "/dev/x") SET("fstype", "gfs2"), false },
		{ AGENT("Filesystem") SET("device", "server:/x") SET("fstype", "nfs"), false },
		{ AGENT("nginx"), false },
	};

	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		assert_int_equal(package_instances_check(package_of(rows[i].lines), &err), 0);
		package.type = i % 2 ? PACKAGE_PROMOTABLE : PACKAGE_MULTI_NODE;
		if ((package_instances_check(&package, &err) != 0) != rows[i].is_refused)
			fail_msg("%s", rows[i].lines);
	}
}

static void restarts_are_three_in_ten_minutes_and_a_given_number_counts_for_ever(void **)
{
	const struct resource *it = package.resources;

	package_of(SERVICE
		   "service_restart 2\n"
		   "service_name t\nservice_cmd /t\n"
		   "systemd_unit u\nunit_restart 1\nunit_restart_window 9\n" AGENT("Dummy"));
	assert_true(it[0].restarts == 2 && it[0].restart_window_ms == 0);
	assert_true(it[1].restarts == 3 && it[1].restart_window_ms == 600'000);
	assert_true(it[2].restarts == 1 && it[2].restart_window_ms == 9'000);
	assert_true(it[3].restarts == 3 && it[3].restart_window_ms == 600'000);
}

static void failures_expire_and_only_the_default_retries_sooner(void **)
{
	assert_true(package_of("")->retries && package.failure_window_ms == 600'000);
	assert_true(!package_of("failure_window 600")->retries);
	assert_true(!package_of("failure_window forever")->retries && !package.failure_window_ms);
}

static uint32_t restarts_by_script(const char *lines, const char *assignment)
{
	char script[256], text[PACKAGE_TEXT_MAX];

	snprintf(script, sizeof script,
		 "SERVICE_NAME[0]=s\nSERVICE_CMD[0]=/s\n%s\ncustomer_defined_run_cmds() { :; }\n",
		 assignment);
	assert_int_equal(control_script_merge(package_of(lines), "/control", script, text, &err),
			 1);
	assert_int_equal(package_read(&package, "f", text, strlen(text), &err), 0);
	return package.resources[package.resources_count - 1].restarts;
}

static void a_control_script_that_turns_restarts_off_is_obeyed(void **)
{
#define LEGACY "run_script /control\nservice_name s\n"
	assert_int_equal(restarts_by_script(LEGACY, "SERVICE_RESTART[0]=\"\""), 0);
	assert_int_equal(restarts_by_script(LEGACY "service_restart 2", "SERVICE_RESTART[0]=\"\""),
			 2);
	assert_int_equal(restarts_by_script(LEGACY, ""), 3);
}

static void programs_wait_for_addresses_and_packages_follow_their_links(void **)
{
	package_of("monitored_subnet 198.51.100.0\n" ADDRESS "ip_standby_interface eth2\n" AGENT(
		"IPaddr2") SET("ip", "192.0.2.2") SET("nic", "eth3"));
	assert_int_equal(package.ip_wait, IP_WAIT_YES);
	assert_int_equal(package.links_count, 3);
	assert_string_equal(package.links[0].subnet, "198.51.100.0");
	assert_string_equal(package.links[1].interface, "eth2");
	assert_string_equal(package.links[2].subnet, "192.0.2.2");
	assert_string_equal(package.links[2].interface, "eth3");
	assert_int_equal(package_of("ip_link_failover no\n" ADDRESS)->links_count, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			a_takeover_awaits_the_end_of_every_program_unless_the_file_says_otherwise),
		cmocka_unit_test(agents_that_take_what_one_node_may_have_are_refused_on_many),
		cmocka_unit_test(
			restarts_are_three_in_ten_minutes_and_a_given_number_counts_for_ever),
		cmocka_unit_test(failures_expire_and_only_the_default_retries_sooner),
		cmocka_unit_test(a_control_script_that_turns_restarts_off_is_obeyed),
		cmocka_unit_test(programs_wait_for_addresses_and_packages_follow_their_links),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
