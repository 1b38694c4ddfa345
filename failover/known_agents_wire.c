/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * known_agents_wire.c - the table of known resource agents; see known_agents_wire.h.
 *
 * The facts are those of resource-agents 4.12 and of Debian 12. No other file names an agent.
 */
#include "failover/known_agents_wire.h"

#include <string.h>

#define SERVER(unit_name, parameter, instance)                                                     \
	.parameters[AGENT_INSTANCE] = (parameter), .unit = (unit_name), .unit_instance = (instance)

#define NO_RESTART_POLICY                                                                          \
	{ "run_opts", "*--restart[= ]@([!n]|n[!o])*",                                              \
	  "with --restart its engine could start the container without the cluster",               \
	  "use agent_restart instead" }

static const struct known_agent agents[] = {
	/* Addresses */
	{ "IPaddr", .parameters = { [AGENT_ADDRESS] = "ip", [AGENT_INTERFACE] = "nic" },
	  .arguments = { "ip" } },
	{ "IPaddr2", .parameters = { [AGENT_ADDRESS] = "ip", [AGENT_INTERFACE] = "nic" },
	  .arguments = { "ip" } },
	{ "IPv6addr", .parameters = { [AGENT_ADDRESS] = "ipv6addr", [AGENT_INTERFACE] = "nic" },
	  .arguments = { "ipv6addr" } },
	{ "IPsrcaddr", .needs_single_address = true },
	{ "aws-vpc-route53", .is_stop_trusted = true },

	/* Storage */
	{ "Filesystem",
	  .parameters = { [AGENT_SOURCE] = "device",
			  [AGENT_DIRECTORY] = "directory",
			  [AGENT_FS_TYPE] = "fstype",
			  [AGENT_MOUNT_OPTIONS] = "options",
			  [AGENT_FSCK] = "run_fsck" },
	  .arguments = { "device", "directory", "fstype", "options" } },
	{ "LVM", .parameters = { [AGENT_GROUP] = "volgrpname" }, .arguments = { "volgrpname" } },
	{ "LVM-activate", .parameters = { [AGENT_GROUP] = "vgname",
					  [AGENT_VOLUME] = "lvname",
					  [AGENT_ACTIVATION] = "activation_mode" } },

	/* Databases */
	{ "galera", .replicates_by_notify = true },
	{ "mariadb", .pid_file = "/run/mysqld/mysqld.pid", .replicates_by_notify = true },
	{ "mysql", SERVER("mariadb", "datadir", "/var/lib/mysql"), .unit_is_default = true,
	  .pid_file = "/run/mysqld/mysqld.pid", .uses_only_disks = true,
	  .replicates_by_notify = true },
	{ "oracle", .uses_only_disks = true },
	{ "oralsnr", .uses_only_disks = true },
	{ "pgsql", SERVER("postgresql@15-main", "pgdata", "/var/lib/postgresql/15/main"),
	  .uses_only_disks = true,
	  .refusals = { { "rep_mode", "?(a)sync",
			  "this rep_mode needs Pacemaker's notify, which Holdfast lacks",
			  "keep the database on a shared disk, or on DRBD" } } },
	{ "redis", SERVER("redis-server", "config", "/etc/redis/redis.conf"),
	  .unit_is_default = true, .replicates_by_notify = true },

	/* Other servers */
	{ "apache", SERVER("apache2", "configfile", "/etc/apache2/apache2.conf"),
	  .unit_is_default = true, .uses_only_disks = true },
	{ "dhcpd", SERVER("isc-dhcp-server", "config", "/etc/dhcp/dhcpd.conf") },
	{ "dovecot", SERVER("dovecot", "config_file", "/etc/dovecot/dovecot.conf"),
	  .unit_is_default = true },
	{ "named", SERVER("named", "named_config", "/etc/bind/named.conf") },
	{ "nginx", SERVER("nginx", "configfile", "/etc/nginx/nginx.conf"), .unit_is_default = true,
	  .uses_only_disks = true },
	{ "postfix", SERVER("postfix@-", "config_dir", "/etc/postfix"), .unit_is_default = true },
	{ "proftpd", SERVER("proftpd", "conffile", "/etc/proftpd/proftpd.conf") },
	{ "slapd", SERVER("slapd", "config", "/etc/ldap/slapd.d"), .unit_is_default = true },
	{ "Squid", SERVER("squid", "squid_conf", "/etc/squid/squid.conf") },
	{ "vsftpd", SERVER("vsftpd", "conffile", "/etc/vsftpd.conf") },

	/* Containers and guests */
	{ "docker", .parameters = { [AGENT_FORCE] = "force_kill" }, .asks_a_daemon = true,
	  .refusals = { NO_RESTART_POLICY } },
	{ "docker-compose", .asks_a_daemon = true },
	{ "podman", .parameters = { [AGENT_FORCE] = "force_kill" },
	  .shared_helper = "/usr/lib/podman/aardvark-dns",
	  .refusals = { NO_RESTART_POLICY,
			{ "reuse", "@(yes|true|1|YES|TRUE|True|ja|on|ON)",
			  "with reuse a `podman restart` under way would outlast the stop",
			  "remove reuse, and keep the container's data in a volume" } } },
	{ "VirtualDomain", .asks_a_daemon = true },

	/* The rest */
	{ "Delay", .uses_only_disks = true },
	{ "Dummy", .uses_only_disks = true },
	{ "ping", .parameters = { [AGENT_INEFFECTIVE] = "dampen" },
	  .ineffective_advice = "raise attempts instead" },
	{ "symlink", .parameters = { [AGENT_LOCAL_FILE] = "link" }, .uses_only_disks = true },
	{ "Xinetd", .parameters = { [AGENT_LOCAL_NAME] = "service" } },
};

const char *agent_file_name(const char *type)
{
	return (strrchr(type, '/') ?: strrchr(type, ':')) + 1;
}

const struct known_agent *known_agent(const struct resource *resource)
{
	static const struct known_agent unknown = { .name = "" };
	const char *type = resource->kind == RESOURCE_AGENT ? resource->agent.type : nullptr;

	if (!type || *type == 'l')
		return &unknown;
	const char *name = agent_file_name(type);

	/* A script of Heartbeat 1 is known only if it wraps the OCF agent. */
	for (const struct known_agent *it = agents; it < agents + sizeof agents / sizeof *it; it++)
		if (strcmp(it->name, name) == 0 && (*type == 'o' || it->arguments[0]))
			return it;
	return &unknown;
}

const char *agent_parameter(const struct resource *resource, const char *name)
{
	for (unsigned i = 0; name && i < resource->settings_count; i++) {
		const struct package_setting *setting = &resource->settings[i];
		const char *given = setting->name;

		if (*resource->agent.type != 'o')
			given = i < AGENT_ARGUMENTS_MAX ? known_agent(resource)->arguments[i]
							: nullptr;
		if (given && strcmp(given, name) == 0)
			return setting->value && *setting->value ? setting->value : nullptr;
	}
	return nullptr;
}

const char *agent_value(const struct resource *resource, enum agent_role role)
{
	return agent_parameter(resource, known_agent(resource)->parameters[role]);
}
