/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_cluster_conf.c - the cluster file: values, defaults, numbers of nodes, each rule; and the forecast.
 *
 * LINK: quorum base
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/forecast.h"
#include "quorum/view_wire.h"

#define NAME "CLUSTER_NAME c\n"
#define A "NODE_NAME a\nHEARTBEAT_IP 10.0.0.1\n"
#define B "NODE_NAME b\nHEARTBEAT_IP 10.0.0.2\n"
#define C "NODE_NAME c\nHEARTBEAT_IP 10.0.0.3\n"
#define TWO NAME "CLUSTER_LOCK_LUN /lock\n" A B /* six lines */

static struct cluster_conf conf;

static void good(const char *text)
{
	struct err err;

	if (cluster_conf_read(&conf, "f", text, strlen(text), &err))
		fail_msg("%s", err.text);
}

static void bad(const char *text, const char *beginning)
{
	struct err err = { 0 };

	if (cluster_conf_read(&conf, "f", text, strlen(text), &err) != RC_CONFIG ||
	    strncmp(err.text, beginning, strlen(beginning)) != 0 || !err.next[0])
		fail_msg("\"%s; %s\", and not \"%s\"", err.text, err.next, beginning);
}

static void times_have_units_and_profiles(void **)
{
	good(TWO
	     "STOP_TIMEOUT 1.5s\nIO_DRAIN_TIME 0\nAUTO_START_TIMEOUT 10min\nTIMING_PROFILE fast\n"
	     "NETWORK_POLLING_INTERVAL 3000000\nFENCE_TIMEOUT 7\nPOWER_ON_AFTER_FENCE NO\n");
	assert_int_equal(conf.member_ms, 400);
	assert_int_equal(conf.stop_ms, 1500);
	assert_int_equal(conf.drain_ms, 0);
	assert_int_equal(conf.auto_start_ms, 600000);
	assert_int_equal(conf.polling_ms, 3000);
	assert_int_equal(conf.fence_ms, 7000);
	assert_false(conf.powers_on);
	bad(TWO "IO_DRAIN_TIME 2\n", "f:7: IO_DRAIN_TIME: not a time");
	bad(TWO "WATCHDOG_TIMEOUT 0\n", "f:7: WATCHDOG_TIMEOUT: not a time");
	bad(TWO "STOP_TIMEOUT 99999999999min\n", "f:7: STOP_TIMEOUT: not a time");
}

static void nodes_get_numbers_and_disks(void **)
{
	good(TWO "NODE_ID 1\nCLUSTER_LOCK_LUN /own\n" C "NODE_ID 16\n");
	assert_int_equal(conf.node_set, 0x8003);
	assert_int_equal(cluster_conf_node(&conf, "a"), 2);
	assert_string_equal(conf.nodes[1].disks[0], "/own");
	assert_string_equal(conf.nodes[16].disks[0], "/lock");
	assert_int_equal(conf.arbiters_count, 1);
}

static void capacities_are_shared_by_name(void **)
{
	good(TWO
	     "CAPACITY_NAME memory\nCAPACITY_VALUE 1.5\n" C
	     "CAPACITY_NAME package_limit\nCAPACITY_VALUE 0\n"
	     "CAPACITY_NAME memory\nCAPACITY_VALUE 8\nWEIGHT_NAME memory\nWEIGHT_DEFAULT 0.25\n");
	assert_int_equal(conf.capacities_count, 2);
	assert_int_equal(conf.capacities[0].weight, 250);
	assert_int_equal(conf.capacities[1].weight, 1000);
	assert_false(conf.nodes[1].limits[0].is_set);
	assert_int_equal(conf.nodes[2].limits[0].value, 1500);
	assert_int_equal(conf.nodes[3].limits[0].value, 8000);
	assert_true(conf.nodes[3].limits[1].is_set);
	bad(TWO "CAPACITY_NAME m\n", "f:7: the capacity m has no value");
	bad(TWO "CAPACITY_NAME m\nCAPACITY_NAME m\n", "f:8: CAPACITY_NAME m is in line 7");
	bad(TWO "CAPACITY_NAME m\nCAPACITY_VALUE 0.0001\n", "f:8: CAPACITY_VALUE: not a number");
	bad(TWO "CAPACITY_NAME m\n" C "CAPACITY_VALUE 1\n", "f:10: CAPACITY_VALUE belongs to a");
	bad(TWO "WEIGHT_NAME m\n", "f:7: no node has a capacity m");
	bad(TWO "WEIGHT_NAME a\nWEIGHT_NAME b\nWEIGHT_NAME c\nWEIGHT_NAME d\nWEIGHT_NAME e\n",
	    "f:11: more than 4");
}

static void each_rule_names_line_and_remedy(void **)
{
	static const char *const cases[][2] = {
		{ A, "f:1: the cluster has no name" },
		{ NAME, "f:1: the cluster has no node" },
		{ NAME A B, "f:4: two nodes need an arbiter" },
		{ NAME A B C "NODE_VOTES 0\n", "f:6: two nodes need an arbiter" },
		{ NAME A "NODE_VOTES 0\n", "f:2: no node has a vote" },
		{ NAME "NODE_VOTES 1\n", "f:2: NODE_VOTES belongs to a NODE_NAME" },
		{ NAME A "CLUSTER_LOCK_LUN /x\n" B, "f:5: b lacks a lock disk" },
		{ TWO NAME, "f:7: CLUSTER_NAME is in line 1" },
		{ TWO A, "f:7: NODE_NAME a is in line 3" },
		{ TWO "MEMBER_TIMOUT 1s\n", "f:7: MEMBER_TIMOUT: unknown name" },
		{ TWO "MEMBER_TIMEOUT 1 s\n", "f:7: MEMBER_TIMEOUT takes one value" },
		{ TWO "NODE_NAME c\n", "f:7: c has no HEARTBEAT_IP" },
		{ TWO "HEARTBEAT_IP 10.1.0.2\n", "f:5: b has 2 HEARTBEAT_IP" },
		{ TWO "HEARTBEAT_IP b.example\n", "f:7: HEARTBEAT_IP: not an address" },
		{ TWO "NODE_NAME c\nHEARTBEAT_IP 10.0.0.1\n",
		  "f:8: HEARTBEAT_IP 10.0.0.1 is in line 4" },
		{ TWO "NODE_NAME c\nHEARTBEAT_IP ::3\n", "f:8: ::3 cannot talk to 10.0.0.1" },
		{ TWO "NODE_ID 3\n" C "NODE_ID 3\n", "f:8: c has the NODE_ID of b" },
		{ TWO "SERIAL_DEVICE_FILE /dev/ttyS0\n", "f:5: b: a serial line" },
		{ TWO "QS_HOST q\n", "f:7: two arbiters" },
		{ TWO "QS_HOST q\nQS_HOST q\n", "f:8: this arbiter is in line 7" },
		{ TWO "QS_HOST p\nQS_HOST q\nQS_HOST r\n", "f:9: more than 3 arbiters" },
		{ TWO "ETCD_URL http://h/?p=secret\n", "f:7: ETCD_URL: not a URL" },
		{ TWO "ETCD_URL http://u:secret@h\n", "f:7: ETCD_URL: not a URL" },
		{ TWO "GUARDED_DISK db iscsi://u%secret@h/t/1\n",
		  "f:7: GUARDED_DISK: has a password" },
		{ TWO "GUARDED_DISK db iscsi://u:secret@h/t/1\n",
		  "f:7: GUARDED_DISK: has a password" },
		{ TWO "GUARDED_DISK db /lock\n", "f:7: all nodes write the lock disk" },
		{ TWO "GUARDED_DISK x /d\nGUARDED_DISK y /d\n",
		  "f:8: this disk is guarded in line 7" },
		{ TWO "SUBNET 10.0.0.0\nPOLLING_TARGET 10.0.0.9\n",
		  "f:8: POLLING_TARGET: its subnet" },
		{ TWO "USER_NAME u\n", "f:7: this user has no role" },
	};

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
		bad(cases[i][0], cases[i][1]);
}

static const char *flaw_of_etcd(const char *urls)
{
	char text[512];

	snprintf(text, sizeof text, NAME "ETCD_URL %s\n" A B, urls);
	good(text);
	return conf.flaw.text;
}

static void later_rules_leave_a_file_readable(void **)
{
	static const char *const exposed[] = {
		"http://10.0.0.9:2379",	     "http://localhost",	"http://127.0.0.1.evil",
		"http://127.0.0.1.",	     "http://127.0.0.1:1.evil", "http://0127.0.0.1",
		"http://127.100.100.1001",   "http://[::1].evil",	"http://[::11]",
		"https://h,http://h",	     "https://h,HTTP://h",	"https://h,h:2379",
		"http://127.0.0.1,http://h",
	};

	for (size_t i = 0; i < sizeof exposed / sizeof *exposed; i++)
		if (!strstr(flaw_of_etcd(exposed[i]), "f:2: ETCD_URL: "))
			fail_msg("%s passes", exposed[i]);
	assert_string_equal(flaw_of_etcd("https://h:1,http://127.9.0.1:2/,http://[::1]:3"), "");
	bad(NAME "ETCD_URL http://127.0.0.1:1@evil\n" A B, "f:2: ETCD_URL: not a URL");
	good(NAME "QS_HOST q\nGUARDED_DISK db /d\n" A B);
	assert_non_null(strstr(conf.flaw.text, "f:3: a guarded disk needs a lock disk"));
}

static void names_of_serviceguard_are_noted_or_refused(void **)
{
	good(TWO "FAILOVER_OPTIMIZATION NONE\nSITE x\nSITE y\nNETWORK_INTERFACE lan2\n"
		 "SUBNET 10.0.0.0\nIP_MONITOR ON\n");
	assert_int_equal(conf.ignored_count, 4);
	assert_string_equal(conf.ignored[0].name, "FAILOVER_OPTIMIZATION");
	assert_int_equal(conf.ignored[1].line, 8);
	assert_int_equal(conf.ignored[2].line, 10);
	assert_int_equal(conf.ignored[3].line, 11);
	good(TWO "NETWORK_INTERFACE lan2\nSTATIONARY_IP 10.1.0.2\n"
		 "SUBNET 10.0.0.0\nIP_MONITOR ON\nPOLLING_TARGET 10.0.0.9\n");
	assert_int_equal(conf.ignored_count, 0);
	bad(TWO "OPS_VOLUME_GROUP /dev/vg\n", "f:7: OPS_VOLUME_GROUP: a volume group is never");
	bad(TWO "GENERIC_RESOURCE_CMD /m\n", "f:7: GENERIC_RESOURCE_CMD: Holdfast runs no");
}

static void one_policy_names_several_users(void **)
{
	char text[512] = TWO "USER_NAME";

	good(TWO "USER_NAME ann bo cy\nUSER_HOST a\nUSER_ROLE package_admin\n"
		 "USER_NAME di\nUSER_ROLE MONITOR\n");
	assert_int_equal(conf.users_count, 4);
	assert_string_equal(conf.users[2].name, "cy");
	assert_string_equal(conf.users[2].host, "a");
	assert_int_equal(conf.users[2].role, ROLE_PACKAGE_ADMIN);
	assert_null(conf.users[3].host);
	assert_int_equal(conf.users[3].role, ROLE_MONITOR);
	for (int i = 0; i <= CLUSTER_USERS_MAX; i++)
		strcat(text, " u");
	bad(text, "f:7: more than 32 users");
}

static void a_raised_timeout_is_not_shortened(void **)
{
	static const char *const cases[][2] = {
		{ TWO "NODE_TIMEOUT 8000000\n", "add the line \"MEMBER_TIMEOUT 8s\"" },
		{ TWO "QS_TIMEOUT_EXTENSION 2500001\n", "add the line \"MEMBER_TIMEOUT 2501ms\"" },
		{ TWO "CONFIGURED_IO_TIMEOUT_EXTENSION 10000000\n",
		  "add the line \"IO_DRAIN_TIME 10s\"" },
		{ TWO "NODE_TIMEOUT long\n", "write a number of microseconds" },
		{ TWO "NODE_TIMEOUT 2000000\nCONFIGURED_IO_TIMEOUT_EXTENSION 0\n", "" },
		{ TWO "NODE_TIMEOUT 8000000\nMEMBER_TIMEOUT 2S\n", "" },
	};

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		/* A file in force stays readable, and keeps its meaning. */
		good(cases[i][0]);
		assert_int_equal(conf.member_ms, 2000);
		assert_string_equal(conf.flaw.next, cases[i][1]);
	}
}

static void no_fencing_no_start(void **)
{
	bad(TWO "WATCHDOG_TIMEOUT none\nFENCE_LEVEL 1 d\n", "f:3: nothing can fence a:");
	bad(TWO "NO_QUORUM_POLICY freeze\n", "f:3: nothing can fence a:");
	bad(TWO "WATCHDOG_PROOF no\n", "f:3: nothing can fence a:");
	good(TWO "WATCHDOG_TIMEOUT none\nGUARDED_DISK db /data\n");
	good(NAME "WATCHDOG_TIMEOUT none\n" A "FENCE_LEVEL 1 d\n");
}

static void sides_compare(const struct view *view)
{
	struct forecast_failure failure = { .members = view->replicas };
	struct forecast forecast;

	for (failure.side = 1; failure.side <= view->replicas; failure.side++) {
		for (failure.arbiters = 0; failure.arbiters <= conf.arbiters_count;
		     failure.arbiters++) {
			forecast_make(&forecast, &conf, &failure);
			assert_int_equal(forecast.goes_on,
					 view_is_quorum(view, failure.side, failure.arbiters));
		}
	}
}

/* Four nodes with 0 to 3 votes each. */
static void the_forecast_agrees_with_the_weights_of_a_view(void **)
{
	good(TWO);
	for (unsigned votes = 1; votes < 256; votes++) {
		struct view view = { .members = 15, .replicas = 15 };

		FOR_EACH_NODE (n, view.members)
			conf.nodes[n].votes = view.settings.votes[n] = votes >> 2 * (n - 1) & 3;
		for (unsigned count = 0; count <= 3; count = 2 * count + 1) {
			conf.arbiters_count = count;
			for (unsigned a = 0; a < count; a++)
				view.settings.arbiters[a] = a + 1;
			sides_compare(&view);
		}
	}
}

static void the_chain_adds_up(void **)
{
	struct forecast_failure failure = {
		.members = 3, .side = 1, .arbiters = 1, .coordinator = 2, .watchdog_ms = 3000
	};
	struct forecast it;

	good(TWO "FENCE_LEVEL 1 d\nCLOCK_DRIFT_PPM 0\n");
	forecast_make(&it, &conf, &failure);
	assert_false(it.proofs[FORECAST_RESERVATION].is_possible);
	assert_int_equal(it.proofs[FORECAST_RESERVATION].prove.most_ms, 500);
	assert_true(it.proofs[FORECAST_POWER].is_possible);
	assert_int_equal(it.proofs[FORECAST_POWER].total.least_ms, 2000 + 500);
	assert_int_equal(it.proofs[FORECAST_POWER].total.most_ms, 2000 + 2500 + 500 + 2000);
	assert_int_equal(it.proofs[FORECAST_WATCHDOG].prove.least_ms,
			 5000 + 5000 + 3000 + 1000 + 500);
	failure.side = 2;
	forecast_make(&it, &conf, &failure);
	assert_false(it.proofs[FORECAST_POWER].is_possible);
	assert_int_equal(it.decide.most_ms, 2000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(times_have_units_and_profiles),
		cmocka_unit_test(nodes_get_numbers_and_disks),
		cmocka_unit_test(capacities_are_shared_by_name),
		cmocka_unit_test(each_rule_names_line_and_remedy),
		cmocka_unit_test(later_rules_leave_a_file_readable),
		cmocka_unit_test(names_of_serviceguard_are_noted_or_refused),
		cmocka_unit_test(one_policy_names_several_users),
		cmocka_unit_test(a_raised_timeout_is_not_shortened),
		cmocka_unit_test(no_fencing_no_start),
		cmocka_unit_test(the_forecast_agrees_with_the_weights_of_a_view),
		cmocka_unit_test(the_chain_adds_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
