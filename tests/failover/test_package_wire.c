/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_package_wire.c - files of packages, the rules across them, and legacy control scripts.
 *
 * LINK: failover
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "failover/control_script_wire.h"
#include "failover/mount_options_wire.h"

#define COUNT(array) (sizeof(array) / sizeof *(array))
#define CUSTOMER "\ncustomer_defined_run_cmds() { :; }\n"

static struct package p, q;
static struct err err;
static char text[PACKAGE_TEXT_MAX];

static int read_as(struct package *package, const char *name, const char *lines)
{
	static char whole[4 * PACKAGE_TEXT_MAX];

	err = (struct err){ 0 };
	snprintf(whole, sizeof whole, "package_name %s\n%s", name, lines);
	return package_read(package, "f", whole, strlen(whole), &err);
}

static void refused(int rc, const char *part)
{
	if (rc != RC_CONFIG || !strstr(err.text, part) || strstr(err.text, "hush"))
		fail_msg("wanted \"%s\", got %d \"%s\"", part, rc, err.text);
}

static void defaults_are_filled_in(void **)
{
	assert_int_equal(read_as(&p, "p", "service_name s\nservice_cmd x"), 0);
	assert_true(p.auto_run && p.copies == 1 && p.threshold == 1 && p.run_ms == UINT32_MAX);
	assert_true(p.stickiness == PACKAGE_INFINITY && p.resources[0].halt_ms == 30000);
	assert_string_equal(p.nodes[0].name, "*");
	assert_int_equal(
		read_as(&p, "p", "FAILBACK_POLICY AUTOMATIC\nPACKAGE_TYPE SYSTEM_MULTI_NODE"), 0);
	assert_true(p.stickiness == 0 && p.type == PACKAGE_MULTI_NODE &&
		    p.copies == CLUSTER_NODES_MAX);
}

static void values_reach_their_fields(void **)
{
	assert_int_equal(read_as(&p, "p",
				 "node_name a -infinity\r\nrun_script_timeout 1.5\npev_x \"\"\n"
				 "dependency_name d\ndependency_condition q=DOWN\n"
				 "generic_resource_name g\ngeneric_resource_up_criteria <= 7\n"
				 "service_name s\nservice_cmd sh -c \"a \\$b\" # no part\n"
				 "systemd_unit u\nip_subnet fd00::/64\nip_address fd00::1\nvg v\n"),
			 0);
	assert_true(p.nodes[0].score == -PACKAGE_INFINITY && p.run_ms == 1500);
	assert_string_equal(p.environment[0].name, "PEV_X");
	assert_true(p.dependencies[0].condition == NEEDS_DOWN && p.criteria[0].test == IS_AT_MOST);
	assert_string_equal(p.resources[0].name, "v");
	assert_string_equal(p.resources[1].ip.subnet, "fd00::/64");
	assert_string_equal(p.resources[2].service.command, "sh -c \"a \\$b\"");
	assert_string_equal(p.resources[3].name, "u");
}

static void spellings_of_pacemaker_are_read(void **)
{
	assert_int_equal(read_as(&p, "p",
				 "failure_window 1h\nagent_name x\nagent_type ocf::heartbeat:X\n"
				 "agent_monitor_interval 30s\nagent_monitor_timeout 1050ms\n"
				 "agent_start_timeout 2min\nagent_halt_timeout 1.5s"),
			 0);
	assert_int_equal(read_as(&q, "p",
				 "failure_window 3600\nagent_name x\nagent_type ocf:heartbeat:X\n"
				 "agent_monitor_interval 30\nagent_monitor_timeout 1.050\n"
				 "agent_start_timeout 120\nagent_halt_timeout 1.5"),
			 0);
	assert_true(package_runs_same(&p, &q) && p.failure_window_ms == 3600000);
	refused(read_as(&p, "p", "run_script_timeout 1.5m"), "f:2: run_script_timeout");
	refused(read_as(&p, "p", "run_script_timeout s"), "f:2: run_script_timeout");
	refused(read_as(&p, "p", "weight_name w\nweight_value 1s"), "f:3: weight_value");
}

static void faults_name_their_line(void **)
{
	static const char *const cases[][2] = {
		{ "servce_name hush", "f:2: unknown name servce_name" },
		{ "hush", "f:2: unknown name" },
		{ "auto_run hush", "f:2: auto_run: not a value" },
		{ "priority 3001", "f:2: priority" },
		{ "priority 1\npriority 2", "f:3: priority stands in line 2" },
		{ "service_cmd hush", "f:2: service_cmd needs a service_name" },
		{ "service_name s", "f:2: service_cmd is missing" },
		{ "fs_name /a\nfs_name /b", "f:2: fs_directory is missing" },
		{ "node_name a b", "f:2: node_name: not a score" },
		{ "ip_subnet 10.0.0.0/33", "f:2: ip_subnet" },
		{ "vg -ay", "f:2: vg" },
		{ "vg v\nvg /dev/v", "f:3: this resource stands in line 2" },
		{ "agent_name a\nagent_type ocf:..:x", "f:3: agent_type" },
		{ "module_name ecmt/oracle/oracle", "f:2: module_name: a toolkit" },
		{ "package_type multi_node\nfs_name /dev/sdb\nfs_directory /a", "f:3: a disk" },
		{ "package_type multi_node\nfs_name /dev/sdb\nfs_directory /a\nfs_mount_opt \"-o "
		  "subvol=bind9\"",
		  "f:3: a disk" },
		{ "package_type multi_node\nfs_name UUID=1\nfs_directory /a", "f:3: a disk" },
		{ "fs_name --source=/dev/sdb\nfs_directory /a", "f:2: fs_name: not a name" },
		{ "fs_name /dev/sdb\nfs_directory /a\nfs_mount_opt \"-O bind\"",
		  "f:2: its fs_mount_opt" },
		{ "package_type multi_node\ncopies 1\nfs_name /dev/sdb\nfs_directory /a",
		  "f:4: a disk" },
		{ "vxvm_dg d", "f:2: vxvm_dg" },
		{ "package_type multi_node\nip_address ::2", "f:3: an address" },
		{ "package_type promotable\nip_address ::2", "f:3: an address" },
		{ "pev_a \"hush", "f:2: quote" },
	};
	char many[2 * PACKAGE_TEXT_MAX] = "";

	for (size_t i = 0; i < COUNT(cases); i++)
		refused(read_as(&p, "p", cases[i][0]), cases[i][1]);
	refused(read_as(&p, "../p", ""), "f:1: package_name");
	for (int i = 0, used = 0; i <= PACKAGE_RESOURCES_MAX; i++)
		used += snprintf(many + used, 16, "vg v%d\n", i);
	refused(read_as(&p, "p", many), "too many");
	snprintf(many, sizeof many, "pev_a %04000d\npev_b %04000d", 0, 0);
	refused(read_as(&p, "p", many), "too long");
}

static void secrets_are_left_out(void **)
{
	assert_int_equal(
		read_as(&p, "p",
			"pev_a hush\nservice_name s\nservice_cmd /x hush\n"
			"service_ready_cmd A=hush x\nagent_name a\nagent_type lsb:x\n"
			"agent_parameter k hush\nfs_name x\nfs_directory /x\nfs_mount_opt hush"),
		0);
	assert_int_equal(package_read(&q, "f", text, package_write(&p, 0, text), &err), 0);
	assert_null(strstr(text, "hush"));
	assert_false(package_runs_same(&p, &q));
	assert_int_equal(package_read(&q, "f", text, package_write(&p, 1, text), &err), 0);
	assert_true(package_runs_same(&p, &q));
}

static void withheld_values_do_not_clash(void **)
{
	assert_int_equal(read_as(&p, "p",
				 "agent_name a\nagent_type ocf:heartbeat:Filesystem\n"
				 "agent_parameter directory /a\n"
				 "agent_name b\nagent_type ocf:heartbeat:Filesystem\n"
				 "agent_parameter directory /b"),
			 0);
	assert_int_equal(package_read(&q, "f", text, package_write(&p, 0, text), &err), 0);
}

static void placement_is_nothing_to_a_keeper(void **)
{
	assert_int_equal(
		read_as(&p, "p", "vg v") || read_as(&q, "p", "priority 3\nvg v\nip_wait YES"), 0);
	assert_true(package_runs_same(&p, &q));
	assert_int_equal(
		read_as(&q, "p", "node_fail_fast_enabled yes\nhalt_failure_policy block\nvg v"), 0);
	assert_true(package_runs_same(&p, &q));
}

#define AGENT(name) "agent_name x\nagent_type ocf:heartbeat:" name "\nagent_parameter "
#define MOUNT(source) "fs_name " source "\nfs_directory /a/b\n"
#define BIND(source, options) "fs_name " source "\nfs_directory /v\nfs_mount_opt " options "\n"
#define NEEDS_P "dependency_name d\ndependency_condition p = up"
#define MYSQL_Y "agent_name y\nagent_type ocf:heartbeat:mysql\nagent_parameter "
#define SCRIPT(name) "agent_name x\nagent_type heartbeat:" name "\nagent_parameter "

static void whatever_stores_takes_a_lock(void **)
{
	static const struct cluster_conf conf = { .disks_count = 1 };
	static const char *const cases[] = {
		"vg data",
		"fs_name nfs:/x\nfs_directory /a",
		AGENT("LVM") "volgrpname data",
		AGENT("LVM-activate") "vgname data",
		AGENT("Filesystem") "device /dev/sdb",
		AGENT("Filesystem") "device nfs:/x",
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		assert_int_equal(read_as(&p, "p", cases[i]), 0);
		assert_true(package_has_lock(&p, &conf));
	}
	assert_int_equal(read_as(&p, "p", AGENT("IPaddr2") "ip 10.0.0.5"), 0);
	assert_false(package_has_lock(&p, &conf));
}

/* S12: attach and give-back go by it. */
static void another_guarded_disk_gives_another_lock_sum(void **)
{
	static const struct cluster_conf one = { .guards = { { "p", "/dev/a", 0 } },
						 .guards_count = 1 };
	static const struct cluster_conf other = { .guards = { { "p", "/dev/b", 0 } },
						   .guards_count = 1 };

	assert_int_equal(read_as(&p, "p", "vg data"), 0);
	assert_int_not_equal(package_lock_sum(&p, &one), package_lock_sum(&p, &other));
}

static void rules_across_packages(void **)
{
	static const struct cluster_conf conf = { .node_set = 1,
						  .heartbeats_count = 1,
						  .nodes[1] = { .name = "a",
								.heartbeats[0].ip = "10.0.0.1" } };
	static const char *const cases[][3] = {
		{ "ip_address fd00::1", "ip_address fd00:0::1", "in package p too" },
		{ "ip_address 10.0.0.5", AGENT("IPaddr2") "ip \" 10.0.0.5 \"", "is in package" },
		{ "ip_address fd00::1", AGENT("IPaddr2") "ip fd00:0::1",
		  "::1 is in package p too" },
		{ "vg data", AGENT("LVM-activate") "vgname data", "data is in package p too" },
		{ "fs_name /dev/sdb\nfs_directory /a", AGENT("Filesystem") "device /dev/sdb",
		  "/dev/sdb is in package p too" },
		{ "fs_name /dev/sdb\nfs_directory /a", AGENT("Filesystem") "directory /a",
		  "/a is in package p too" },
		{ "fs_name /a\nfs_directory /x", "fs_name /a\nfs_directory /y",
		  "in package p too" },
		{ "agent_name x\nagent_type ocf:heartbeat:Dummy",
		  "agent_name x\nagent_type ocf:/opt/Dummy", "in package p too" },
		{ "agent_name x\nagent_type ocf:heartbeat:Dummy",
		  "agent_name y\nagent_type ocf:heartbeat:Dummy", NULL },
		{ "agent_name x\nagent_type lsb:nginx", "agent_name y\nagent_type lsb:nginx",
		  "in package p too" },
		{ "systemd_unit nginx", "systemd_unit nginx.service", "in package p too" },
		{ "systemd_unit nginx.service", "agent_name y\nagent_type lsb:nginx",
		  "in package p too" },
		{ AGENT("mysql") "datadir /a", MYSQL_Y "datadir /b", "pid file of package p too" },
		{ AGENT("mysql") "datadir /a", MYSQL_Y "pid /run/mysqld/mysqld.pid",
		  "pid file of package p too" },
		{ AGENT("mysql") "datadir /a", MYSQL_Y "pid /run/mysqld/b.pid", NULL },
		{ AGENT("mariadb") "datadir /a", MYSQL_Y "datadir /b",
		  "pid file of package p too" },
		{ AGENT("own") "pidfile /run/b\nagent_parameter worker_pid /run/a",
		  MYSQL_Y "pid /run/a", "pid file of package p too" },
		{ AGENT("anything") "pidfile /run/a", MYSQL_Y "pid /run/a",
		  "pid file of package p too" },
		{ "systemd_unit nginx.socket", "systemd_unit nginx", NULL },
		{ "vg data", AGENT("LVM-activate") "vgname data\nagent_parameter lvname a",
		  "data is in package p too" },
		{ "fs_name x\nfs_directory /a/in", "fs_name x\nfs_directory /a",
		  "/a/in lies in /a of package q" },
		{ "fs_name x\nfs_directory /a", AGENT("Filesystem") "directory /a/in",
		  "/a/in lies in /a of package p" },
		{ "fs_name x\nfs_directory /a", "fs_name x\nfs_directory /ab", NULL },
		{ "fs_name x\nfs_directory /a/b", "fs_name x\nfs_directory /a/.b", NULL },
		{ "fs_name x\nfs_directory /a/b", "fs_name x\nfs_directory /a//b",
		  "is in package p too" },
		{ "fs_name x\nfs_directory /a/b", AGENT("Filesystem") "directory /a/./b/",
		  "is in package p too" },
		{ "fs_name x\nfs_directory /a//b", "fs_name x\nfs_directory /a/b/c",
		  "lies in /a//b of package p" },
		{ "fs_name x\nfs_directory /a",
		  "fs_name x\nfs_directory /a/in\ndependency_name d\ndependency_condition p = up",
		  NULL },
		{ MOUNT("/dev/sdb"), BIND("/a/b/in", "bind"), "shows /a/b of package p" },
		{ BIND("/a/b", "bind"), MOUNT("/dev/sdb"), "shows /a/b of package q" },
		{ MOUNT("/dev/sdb"), BIND("/a/b", "bind") NEEDS_P, NULL },
		{ MOUNT("/dev/sdb"), BIND("/a", "rbind"), "shows /a/b of package p" },
		{ MOUNT("pool") "fs_type zfs", BIND("/a/b", "bind") NEEDS_P, "would outlast it" },
		{ MOUNT("/dev/shm/x") "fs_mount_opt bind", BIND("/a/b", "bind") NEEDS_P,
		  "would outlast it" },
		{ MOUNT("/x") "fs_mount_opt bind\nfs_type tmpfs", BIND("/a/b", "bind") NEEDS_P,
		  "would outlast it" },
		{ "", BIND("/a/../b", "bind"), "is no plain path" },
		{ "", BIND("a", "rbind"), "is no plain path" },
		{ "", "fs_name /dev/sdb\nfs_directory /a/b/..", "is no plain path" },
		{ "vg data", AGENT("LVM") "volgrpname \"data \"", "with a blank" },
		{ "", AGENT("LVM-activate") "lvname \" a\"", "with a blank" },
		{ "", AGENT("Filesystem") "device \" /dev/sdb\"", "with a blank" },
		{ "", AGENT("Filesystem") "directory \"/a \"", "with a blank" },
		{ "", AGENT("Filesystem") "directory \"/a b\"", NULL },
		{ "", BIND("/a", "move"), "no stop could undo" },
		{ "", AGENT("Filesystem") "options rw --move", "no stop could undo" },
		{ MOUNT("nfs:/x"), BIND("/a", "bind"), NULL },
		{ MOUNT("nfs:/x"), BIND("/a", "rbind") NEEDS_P, "would outlast it" },
		{ MOUNT("nfs:/x"), BIND("/", "bind,slave"), "would outlast it" },
		{ MOUNT("nfs:/x"), BIND("/a/b", "bind") NEEDS_P, "would outlast it" },
		{ MOUNT("nfs:/x"),
		  AGENT("Filesystem") "device /a/b/in\nagent_parameter options bind",
		  "would outlast it" },
		{ "package_type multi_node\n" MOUNT("nfs:/x"), BIND("/a/b", "bind") NEEDS_P, NULL },
		{ MOUNT("tmpfs") "fs_type tmpfs", BIND("/a", "rbind") NEEDS_P, NULL },
		{ "script_log_file /a/log\nfs_name x\nfs_directory /a", "",
		  "which package p must unmount" },
		{ "script_log_file /a/log", "fs_name x\nfs_directory /a",
		  "which package q must unmount" },
		{ "fs_name x\nfs_directory /a", "script_log_file /a/log",
		  "which package p must unmount" },
		{ "fs_name x\nfs_directory /a\n" AGENT("mysql") "pid /a/pid", "",
		  "another process" },
		{ "fs_name x\nfs_directory /a", AGENT("named") "named_pidfile /a/p",
		  "another process" },
		{ "fs_name x\nfs_directory /a", AGENT("mysql") "pid /run/pid", NULL },
		{ "fs_name x\nfs_directory /a", AGENT("mysql") "datadir /a/pid", NULL },
		{ "fs_name x\nfs_directory /var/lib", "", "would hide files" },
		{ "fs_name x\nfs_directory /etc/holdfast", "", "would hide files" },
		{ "fs_name x\nfs_directory /run/holdfast/packages", "", "would hide files" },
		{ "fs_name x\nfs_directory /var/lib/holdfast-data", "", NULL },
		{ "ip_address 10.0.0.1", "", "an address of node a" },
		{ "ip_address 10.0.0.5", AGENT("IPsrcaddr") "ipaddress 10.0.0.6",
		  "could not stop" },
		{ "ip_address fd00::5", AGENT("IPsrcaddr") "ipaddress 10.0.0.6", NULL },
		{ AGENT("IPaddr2") "ip 10.0.0.1", "", "an address of node a" },
		{ "ip_address 10.0.0.5", AGENT("IPaddr2") "ip 10.0.0.5\nagent_parameter nic lo",
		  NULL },
		{ "ip_address 10.0.0.5", SCRIPT("IPaddr") "a 10.0.0.5", "in package p too" },
		{ SCRIPT("IPaddr") "a 10.0.0.5/8", SCRIPT("IPaddr2") "b 10.0.0.5/24/eth0",
		  "in package p too" },
		{ SCRIPT("IPaddr2") "a 10.0.0.5/24", SCRIPT("IPaddr2") "a 10.0.0.6/24", NULL },
		{ "ip_address 10.0.0.5", SCRIPT("IPaddr2") "a 10.0.0.5/32/lo:0", NULL },
		{ "ip_address fd00::1", SCRIPT("IPv6addr") "a fd00::1/64", "in package p too" },
		{ SCRIPT("IPaddr2") "a 10.0.0.1/24", "", "an address of node a" },
		{ "vg data", SCRIPT("LVM") "a data", "data is in package p too" },
		{ "fs_name /dev/sdb\nfs_directory /a", SCRIPT("Filesystem") "a /dev/sdb",
		  "/dev/sdb is in package p too" },
		{ "fs_name x\nfs_directory /a", SCRIPT("Filesystem") "a y\nagent_parameter b /a",
		  "/a is in package p too" },
		{ "node_name z", "", "no node z" },
		{ "dependency_name d\ndependency_condition z = up", "", "would not exist" },
		{ "dependency_name d\ndependency_condition q = up",
		  "dependency_name d\ndependency_condition p = up", "circle" },
		{ "dependency_name d\ndependency_condition q = down",
		  "dependency_name d\ndependency_condition p = down", NULL },
	};
	const struct package *const both[] = { &p, NULL, &q };

	for (size_t i = 0; i < COUNT(cases); i++) {
		assert_int_equal(read_as(&p, "p", cases[i][0]) || read_as(&q, "q", cases[i][1]), 0);
		if (cases[i][2])
			refused(packages_check(both, 3, &conf, &err), cases[i][2]);
		else
			assert_int_equal(packages_check(both, 3, &conf, &err), 0);
	}
}

static int merge(const char *script)
{
	assert_int_equal(
		read_as(&p, "p",
			"HALT_SCRIPT /s\nRUN_SCRIPT /s\nSERVICE_NAME b\nSERVICE_HALT_TIMEOUT 9"),
		0);
	return control_script_merge(&p, "/s", script, text, &err);
}

static void arrays_become_resources(void **)
{
	assert_int_equal(
		merge(". /etc/cmcluster.conf\nexport D='/o' # it's\n#VG[1]=no\nMD[0]=\"\"\n"
		      "VG[0]=v\nLV[0]=/dev/${VG[0]}/l; FS[0]=$D; FS_MOUNT_OPT[0]=\"-o rw\"\n"
		      "if x; then y; fi\nIP[0]=10.0.0.9\nSUBNET[0]=10.0.0.0\n"
		      "SERVICE_NAME[0]=a SERVICE_CMD[0]=\"$D/a \\\n1\" SERVICE_RESTART[0]='-R '\n"
		      "SERVICE_NAME[1]=b SERVICE_CMD[1]=b SERVICE_RESTART[1]='-r 2 '" CUSTOMER),
		1);
	assert_string_equal(
		text, "package_name p\ncustomer_script /s\nvg v\n"
		      "fs_name /dev/v/l\nfs_directory /o\nfs_mount_opt \"-o rw\"\n"
		      "ip_subnet 10.0.0.0\nip_address 10.0.0.9\n"
		      "service_name a\nservice_cmd \"/o/a 1\"\nservice_restart unlimited\n"
		      "service_name b\nservice_cmd b\nservice_restart 2\nservice_halt_timeout 9\n");
	assert_int_equal(merge(CUSTOMER "\n# END OF CUSTOMER DEFINED FUNCTIONS\n"), 1);
	assert_int_equal(merge("set -A OWN a\nVG=v; VG[1]=${VG}2\nIP[0]=\"10.0.0.9 \"" CUSTOMER),
			 1);
	assert_non_null(strstr(text, "vg v\nvg v2\nip_address 10.0.0.9\n"));
}

static void sgconf_is_written_out(void **)
{
	assert_int_equal(read_as(&p, "p",
				 "run_script $SGCONF/r\nhalt_script ${SGCONF}/h\n"
				 "service_name s\nservice_cmd \"$SGCONF/s $X\"\npev_a $SGCONF/a"),
			 0);
	assert_string_equal(p.resources[0].name, "/etc/cmcluster/r");
	assert_string_equal(p.resources[0].script.halt, "/etc/cmcluster/h");
	assert_string_equal(p.resources[1].service.command, "/etc/cmcluster/s $X");
	assert_string_equal(p.environment[0].value, "$SGCONF/a");
	assert_int_equal(read_as(&p, "p", "script_log_file /run/$SG_PACKAGE.log"), 0);
	assert_null(p.log_file);
	assert_int_equal(p.ignored_count, 1);
	refused(read_as(&p, "p", "external_script $SGCONFIG/x"), "absolute");
	assert_int_equal(merge("SERVICE_NAME[0]=b SERVICE_CMD[0]=$SGCONF/b" CUSTOMER), 1);
	assert_non_null(strstr(text, "service_cmd /etc/cmcluster/b\n"));
}

static void other_scripts_are_simply_run(void **)
{
	assert_int_equal(merge("cmrunserv b /b" CUSTOMER "customer_defined_run_cmds"), 0);
	assert_int_equal(merge("IP[0]=10.0.0.9\n. /opt/common.sh"), 0);
	assert_int_equal(merge("IP=10.0.0.9 /opt/start"), 0);
	assert_int_equal(merge("IP[0]=10.0.0.9\ncmmodnet -a -i ${IP[0]} 10.0.0.0"), 0);
}

static void no_array_is_guessed_or_dropped(void **)
{
	static const char *const cases[] = {
		"\nVG[0]=$(x)" CUSTOMER,
		"\nVG[0]=$UNSET" CUSTOMER,
		"\nVG[$i]=v" CUSTOMER,
		"\nVG=(a b)" CUSTOMER,
		"\nset -A VG a b" CUSTOMER,
		"VG[0]=v\nset  +A\tIP 10.0.0.9" CUSTOMER,
		"\nVG=$(x)" CUSTOMER,
		"if x; then\nVG[0]=v; fi" CUSTOMER,
		"A=1; x && A=2\nVG[0]=$A" CUSTOMER,
		"VG[0]=v\nMD[0]=/dev/md0" CUSTOMER,
		"VG[0]=v; f() { :; }\nVG[1]=late" CUSTOMER,
		"VG[0]=v; f() { :; }\nFS_MOUNT_OPT[0]='-o ro'" CUSTOMER,
		"VG[0]=v; f() { :; }\nA=\"#\"; SERVICE_CMD[0]+=x" CUSTOMER,
		"VG[0]=v; f() { :; }\ntypeset IP[0]=10.0.0.9" CUSTOMER,
		"VG[0]=v\nf() { :; };MD[0]=/dev/md0" CUSTOMER,
		"x && {\nVG[0]=v\n}" CUSTOMER,
	};

	for (size_t i = 0; i < COUNT(cases); i++)
		refused(merge(cases[i]), "/s:2: ");
	assert_int_equal(merge("VG[0]=v" CUSTOMER "\n# it's IP[0]=x\nFS_MOUNT_OPT[$F]=x; RLV[0]=x\n"
			       "echo \"set IP[0]=x\" ${IP[0]} # LV[0]=x\n[ x = FS[0] ]; IP=$(x)"),
			 1);
}

static void mistakes_in_a_script_are_named(void **)
{
	static const char *const cases[][2] = {
		{ "\nIP[0]= 10.0.0.9" CUSTOMER, "/s:2: IP[0]: a blank outside quotes" },
		{ "\nexport IP[0]= 10.0.0.9" CUSTOMER, "/s:2: IP[0]: a blank outside quotes" },
		{ "\nIP[0]= 10.0.0.9\ncmmodnet ${IP[0]}", "/s:2: IP[0]: a blank outside quotes" },
		{ "SERVICE_NAME=b\nSERVICE_CMD[0]=/b -x" CUSTOMER,
		  "/s:2: SERVICE_CMD[0]: a blank" },
		{ "VG=v\nFS_UMOUNT_COUNT= 3" CUSTOMER, "/s:2: FS_UMOUNT_COUNT: a blank" },
		{ "D= /o\nVG[0]=$D" CUSTOMER, "/s:2: VG[0]: cannot be known" },
		{ "\nIP[1] = 10.0.0.9" CUSTOMER, "/s:2: IP[1]: a blank before =" },
		{ "\nIP [1]=10.0.0.9" CUSTOMER, "/s:2: IP[1]: a blank before =" },
		{ "\nIP[ 1 ]=10.0.0.9" CUSTOMER, "/s:2: IP[1]: a blank before =" },
		{ "\nIP[0]=\"10.0.0.9" CUSTOMER, "/s:2: IP[0]: a quote is never closed" },
		{ "\nIP[256]=10.0.0.9" CUSTOMER, "/s:2: IP[256]: the highest index is 255" },
		{ "VG=v\nVG[0]+=2" CUSTOMER, "/s:2: VG[0]: cannot be known" },
		{ "VG[0]=v\nVG[0]=w" CUSTOMER, "/s:2: VG[0]: replaces the value of line 1" },
		{ "LV[0]=/dev/a; FS[0]=/a\nFS[1]=/b" CUSTOMER, "/s:2: FS[1]: there is no LV[1]" },
		{ "VG=v\nSERVICE_CMD[1]=b" CUSTOMER, "there is no SERVICE_NAME[1]" },
		{ "\nip[0]=10.0.0.9" CUSTOMER, "/s:2: ip[0]: nothing uses this array" },
		{ "VG=v\nSERVICE_NAMES[0]=b" CUSTOMER, "/s:2: SERVICE_NAMES[0]: nothing uses" },
		{ ". /etc/cmcluster.conf\nIP[0]=10.0.0.9", "/s:2: IP[0]: nothing uses this array" },
		{ "", "/s: is empty" },
		{ "#!/bin/sh\n# to do\nA=1\n", "/s: is empty" },
	};
	struct cluster_ignored ignored[CONTROL_SCRIPT_IGNORED_MAX];

	for (size_t i = 0; i < COUNT(cases); i++)
		refused(merge(cases[i][0]), cases[i][1]);
	assert_int_equal(merge("VG[0]=; VG[0]=v; export A=1 B; fs[0]=x; y ${fs[0]}" CUSTOMER), 1);
	/* Run whole, it would only define the function. */
	assert_int_equal(merge(CUSTOMER), 1);
	assert_int_equal(control_script_ignored("VG=v\nSUBNET[1]=10.0.0.0", ignored), 1);
	assert_string_equal(ignored[0].name, "SUBNET");
	assert_int_equal(ignored[0].line, 2);
}

static void edits_are_judged(void **)
{
	static const struct {
		const char *edit;
		enum script_flaw flaw;
	} cases[] = {
		{ "", SCRIPT_FITS },
		{ "VG[0]=/dev/v; FS[0]='/o/ '; LV[1]=/dev/raw; IP[1]=' '", SCRIPT_FITS },
		{ "VG[1]=w; VG[1]=", SCRIPT_FITS },
		{ "IP[1]=10.0.0.8", SCRIPT_DIFFERS },
		{ "SERVICE_NAME[1]=v", SCRIPT_DIFFERS },
		{ "FS[1]=$(x)", SCRIPT_DIFFERS },
		{ "IP[1]=10.0.0.8; VG[1]=w; IP[2]=10.0.0.7", SCRIPT_NO_START },
		{ "LV[0]=/dev/v/l2", SCRIPT_NO_START },
		{ "FS=/p", SCRIPT_NO_START },
		{ "MD[0]=/dev/md0", SCRIPT_NO_START },
	};
	static const char head[] = "VG[0]=v; LV[0]=/dev/v/l; FS[0]=/o; IP[0]=10.0.0.9\n"
				   "SUBNET[0]=10.0.0.0; SERVICE_NAME[0]=b; SERVICE_CMD[0]=b\n";
	char script[512];

	snprintf(script, sizeof script, "%s" CUSTOMER, head);
	assert_int_equal(merge(script), 1);
	assert_int_equal(package_read(&p, "p", text, strlen(text), &err), 0);
	for (size_t i = 0; i < COUNT(cases); i++) {
		snprintf(script, sizeof script, "%s%s" CUSTOMER, head, cases[i].edit);
		assert_int_equal(control_script_compare(&p, "/s", script, &err), cases[i].flaw);
		assert_true(!cases[i].flaw || strstr(err.text, "/s:3: "));
	}
}

static void options_of_a_mount_are_whole_words(void **)
{
	assert_true(options_bind("-o ro,bind") && options_bind("-orbind") &&
		    options_bind("--bind"));
	assert_false(options_bind("-o comment=bind") || options_bind(NULL));
	assert_true(options_are_read_only("-oro") && options_are_read_only("-o rw,ro"));
	assert_true(options_are_read_only("--options=ro") && options_are_read_only("-rv") &&
		    options_are_read_only("-voro"));
	assert_false(options_are_read_only("-o ro -vw") || options_are_read_only("-tbtrfs -"));
	assert_false(options_are_read_only("-o ro,rw") ||
		     options_are_read_only("-o errors=remount-ro"));
	assert_false(options_bind("-o context=\"a,bind,b\""));
	assert_true(options_bind("-o context=\"a,b\",bind"));
	assert_true(options_copy_inner_mounts("-vR") && !options_copy_inner_mounts("-o bind,x-R"));
	assert_false(options_follow_source("-o bind,x-shared,comment=slave"));
	assert_true(options_follow_source("--rbind --make-rslave") &&
		    options_follow_source("-o bind,rshared"));
}

static void no_other_word_reaches_mount(void **)
{
	static const char *const plain[] = {
		"",    "ro,x",	      "ro -v",	     "-o a -o b",  "-vro a",
		"-oa", "--options a", "--options=a", "-r  --bind", "--make-private"
	};
	static const char *const others[] = {
		"-O bind", "-t ext4", "-vtext4",	   "-o a /dev/sdb", "a b", "-o", "-o -r",
		"-",	   "--",      "--source=/dev/sdb", "-L bind",	    "-f",  " -r"
	};

	assert_true(options_are_plain(NULL));
	for (size_t i = 0; i < sizeof plain / sizeof *plain; i++)
		assert_true(options_are_plain(plain[i]));
	for (size_t i = 0; i < sizeof others / sizeof *others; i++)
		assert_false(options_are_plain(others[i]));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(options_of_a_mount_are_whole_words),
		cmocka_unit_test(no_other_word_reaches_mount),
		cmocka_unit_test(defaults_are_filled_in),
		cmocka_unit_test(values_reach_their_fields),
		cmocka_unit_test(spellings_of_pacemaker_are_read),
		cmocka_unit_test(faults_name_their_line),
		cmocka_unit_test(secrets_are_left_out),
		cmocka_unit_test(withheld_values_do_not_clash),
		cmocka_unit_test(placement_is_nothing_to_a_keeper),
		cmocka_unit_test(whatever_stores_takes_a_lock),
		cmocka_unit_test(another_guarded_disk_gives_another_lock_sum),
		cmocka_unit_test(rules_across_packages),
		cmocka_unit_test(arrays_become_resources),
		cmocka_unit_test(sgconf_is_written_out),
		cmocka_unit_test(other_scripts_are_simply_run),
		cmocka_unit_test(no_array_is_guessed_or_dropped),
		cmocka_unit_test(mistakes_in_a_script_are_named),
		cmocka_unit_test(edits_are_judged),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
