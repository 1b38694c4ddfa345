/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_add.c - `holdfast package add`: make a package of a file or of one line, check it on all nodes, and start it.
 */
#include <arpa/inet.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/conf.h"
#include "cli/cm/check.h"
#include "cli/package/differences.h"
#include "cli/package/files.h"
#include "failover/package_names_wire.h"

#include "cli/package/cmd_package.h"

static struct list {
	const char *items[PACKAGE_LIST_MAX];
	unsigned count;
} disks, groups, mounts, addresses, agents, units, nodes, settings;
static const char *user;
static int replaces, is_disks_only;

#define LIST(it) .list = (it).items, .count = &(it).count, .most = PACKAGE_LIST_MAX

const struct option_row package_add_options[] = {
	{ "disk", 0, "DISK", "a shared disk that only its node may write", LIST(disks) },
	{ "disks-only", 0, NULL, "it can harm nothing but those disks, or has no state",
	  .flag = &is_disks_only },
	{ "vg", 0, "NAME", "a volume group", LIST(groups) },
	{ "fs", 0, "MOUNT", "a file system: DEVICE:DIRECTORY[:TYPE[:OPTIONS]]", LIST(mounts) },
	{ "address", 0, "IP", "an address that moves with it; IP/24 gives its subnet",
	  LIST(addresses) },
	{ "agent", 0, "AGENT",
	  "a resource agent with its parameters, such as ocf:heartbeat:pgsql,pgdata=/srv/db",
	  LIST(agents) },
	{ "unit", 0, "UNIT", "a unit of systemd", LIST(units) },
	{ "user", 0, "USER", "the user who runs COMMAND", .text = &user },
	{ "node", 'n', "NODE", "where it may run, the best first; default: all", LIST(nodes) },
	{ "set", 0, "SETTING", "add a setting to the package file, such as service_restart=5",
	  LIST(settings) },
	{ "replace", 0, NULL, "replace the package if it exists", .flag = &replaces },
	{ .rows = change_options },
	{ 0 },
};

/* ---- one line becomes a file; its reader finds the faults ---- */

enum { WORD_BYTES = 2 * CONF_LINE_MAX }; /* what is cut here is still too long for the reader */

static void line_put(FILE *out, const char *name, const char *value)
{
	char quoted[WORD_BYTES];

	if (value)
		fprintf(out, "%s %s\n", name,
			conf_quote(value, quoted, sizeof quoted) < 0 ? "\001" : quoted);
}

static void lines_put(FILE *out, const char *name, const struct list *list)
{
	for (unsigned i = 0; i < list->count; i++)
		line_put(out, name, list->items[i]);
}

/* The name of a device may have colons. */
static void mount_put(FILE *out, const char *given)
{
	char device[WORD_BYTES], options[WORD_BYTES], *rest;

	snprintf(device, sizeof device, "%s", given);
	rest = strstr(device, ":/");
	if (rest)
		*rest++ = '\0';
	line_put(out, "fs_name", device);
	line_put(out, "fs_directory", strsep(&rest, ":"));
	line_put(out, "fs_type", strsep(&rest, ":"));
	/* Whoever can write a shared disk chooses the owners and modes on it. */
	snprintf(options, sizeof options, "-o %s", rest ?: "nosuid,nodev");
	line_put(out, "fs_mount_opt", options);
}

static void subnet_address_put(FILE *out, const char *given)
{
	const char *slash = given + strcspn(given, "/");
	char ip[INET6_ADDRSTRLEN + 1], subnet[WORD_BYTES];
	uint8_t bytes[CLUSTER_IP_BYTES] = { 0 };
	size_t size;

	snprintf(ip, sizeof ip, "%.*s", (int)(slash - given), given);
	size = cluster_conf_ip(ip, bytes);
	for (unsigned long bit = strtoul(slash + 1, NULL, 10); bit < size * 8; bit++)
		bytes[bit / 8] &= (uint8_t)~(0x80 >> bit % 8);
	inet_ntop(size == 4 ? AF_INET : AF_INET6, bytes, subnet, sizeof subnet);
	strncat(subnet, slash, 16);
	line_put(out, "ip_subnet", subnet);
	line_put(out, "ip_address", ip);
}

/* As strsep() with a comma. A comma behind a backslash stays in the word. */
static char *word_take(char **rest)
{
	char *word = *rest, *from = word, *to = word;

	for (; *from && *from != ','; *to++ = *from++)
		from += from[0] == '\\' && from[1] == ',';
	*rest = *from ? from + 1 : NULL;
	*to = '\0';
	return word;
}

static void agent_put(FILE *out, const char *package, const char *given, unsigned index)
{
	char words[WORD_BYTES], name[CLUSTER_WORD_BYTES + 8], *rest = words;
	const char *type;

	snprintf(words, sizeof words, "%s", given);
	type = strsep(&rest, ",");
	/* No other package may have this instance. */
	snprintf(name, sizeof name, "%.30s-agent%.0u", package, index ? index + 1 : 0);
	line_put(out, "agent_name", name);
	line_put(out, "agent_type", type);
	while (rest) {
		char *value = word_take(&rest);
		const char *key = strsep(&value, "=");

		fputs("agent_parameter ", out);
		line_put(out, key, value ?: "");
	}
}

/* service_cmd is a line for a shell. */
static void command_put(FILE *out, char *const *argv)
{
	static const char plain[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+=/.,:@%";
	char line[WORD_BYTES], *at = line;

	for (; *argv && at < line + CONF_LINE_MAX; argv++) {
		const char *quote = **argv && !(*argv)[strspn(*argv, plain)] ? "" : "'";

		at = stpcpy(stpcpy(at, at > line ? " " : ""), quote);
		for (const char *c = *argv; *c && at < line + CONF_LINE_MAX; c++)
			at = *c == '\'' ? stpcpy(at, "'\\''") : mempcpy(at, c, 1);
		at = stpcpy(at, quote);
	}
	line_put(out, "service_cmd", line);
}

/* A comment before each part names its option, for option_cite(). */
static void package_put(FILE *out, const struct cli *cli)
{
	line_put(out, "package_name", cli->args[0]);
	fputs("#--disks-only\n", out);
	line_put(out, "disks_only", is_disks_only ? "yes" : nullptr);
	fputs("#--node\n", out);
	lines_put(out, "node_name", &nodes);
	fputs("#--vg\n", out);
	lines_put(out, "vg", &groups);
	fputs("#--fs\n", out);
	for (unsigned i = 0; i < mounts.count; i++)
		mount_put(out, mounts.items[i]);
	fputs("#--address\n", out);
	/* An ip_subnet holds for all addresses that follow. */
	for (unsigned i = 0; i < addresses.count; i++)
		if (!strchr(addresses.items[i], '/'))
			line_put(out, "ip_address", addresses.items[i]);
	for (unsigned i = 0; i < addresses.count; i++)
		if (strchr(addresses.items[i], '/'))
			subnet_address_put(out, addresses.items[i]);
	fputs("#--agent\n", out);
	for (unsigned i = 0; i < agents.count; i++)
		agent_put(out, cli->args[0], agents.items[i], i);
	fputs("#--unit\n", out);
	lines_put(out, "systemd_unit", &units);
	fputs("#COMMAND\n", out);
	if (cli->args[1]) {
		line_put(out, "service_name", cli->args[0]);
		command_put(out, cli->args + 1);
	}
	fputs("#--user\n", out);
	line_put(out, "service_user", user);
	fputs("#--set\n", out);
	for (unsigned i = 0; i < settings.count; i++) {
		const char *it = settings.items[i];
		size_t length = strcspn(it, "= ");

		fprintf(out, "%.*s %s\n", (int)length, it, it + length + (it[length] != '\0'));
	}
}

#define MADE_FILE "the options"

/* The reader names a line of the text, which the admin has never seen. */
static void option_cite(struct err *err, const char *text)
{
	const struct err said = *err;
	const char *option = MADE_FILE;
	unsigned long line;
	char *rest;

	if (strncmp(said.text, MADE_FILE ":", sizeof MADE_FILE) != 0)
		return;
	for (line = strtoul(said.text + sizeof MADE_FILE, &rest, 10); line > 0 && *text; line--) {
		if (*text == '#')
			option = text + 1;
		text += strcspn(text, "\n");
		text += *text == '\n';
	}
	if (*rest == ':')
		err_set(err, said.rc,
			strstr(rest, " before it") ? "give the whole package, or edit what "
						     "holdfast package show --file prints"
						   : said.next,
			"%.*s%s", (int)strcspn(option, "\n"), option, rest);
}

/* S5: a --set reaches the last agent, wherever it stands. On the wrong one these would waive a proof. */
static int settings_check(struct admin *admin)
{
	static const char *const names[] = { "agent_disks_only", "agent_trust_stop",
					     "agent_after_crash" };

	for (unsigned i = 0; agents.count > 1 && i < settings.count; i++)
		for (size_t n = 0; n < sizeof names / sizeof *names; n++)
			if (strncasecmp(settings.items[i], names[n], strlen(names[n])) == 0)
				return ADMIN_FAIL(
					admin, RC_CONFIG,
					"leave it out, then put it into the file: holdfast package "
					"show --file",
					"--set %s: cannot tell which of the agents is meant",
					names[n]);
	return 0;
}

/* In options=noatime,ro the mount would lose "ro". */
static int agents_check(struct admin *admin)
{
	for (unsigned i = 0; i < agents.count; i++) {
		char words[WORD_BYTES], *rest = words;

		snprintf(words, sizeof words, "%s", agents.items[i]);
		for (strsep(&rest, ","); rest;) {
			const char *word = word_take(&rest);

			if (!strchr(word, '='))
				return ADMIN_FAIL(
					admin, RC_CONFIG,
					"write NAME=VALUE; a comma in a value needs a backslash: "
					"--agent 'TYPE,options=one\\,two'",
					"--agent %s: \"%s\" has no value", words, word);
		}
	}
	return 0;
}

static int line_read(struct admin *admin)
{
	char *text = NULL;
	size_t size;
	FILE *out;
	int rc;

	if (settings_check(admin) || agents_check(admin))
		return admin->err.rc;
	out = open_memstream(&text, &size);
	if (out)
		package_put(out, admin->cli);
	if (out && fclose(out) == 0)
		rc = files_add(admin, MADE_FILE, text);
	else
		rc = ADMIN_FAIL(admin, RC_INTERNAL, NULL, "out of memory");
	if (rc && text)
		option_cite(&admin->err, text);
	free(text);
	return rc;
}

/* ---- disks stand in the cluster file ---- */

static int is_guarded(const struct cluster_conf *conf, const char *name, const char *disk)
{
	for (unsigned i = 0; i < conf->guards_count; i++)
		if (strcmp(conf->guards[i].lock, name) == 0 &&
		    strcmp(conf->guards[i].url, disk) == 0)
			return 1;
	return 0;
}

static int disks_guard(struct admin *admin, const struct package *package)
{
	static struct check check;
	json_t *answer = NULL;
	size_t bytes;
	int rc;

	if (package->type != PACKAGE_FAILOVER)
		return ADMIN_FAIL(admin, RC_CONFIG, NULL,
				  "--disk is for a package that runs on one node");
	if (check_look(admin, &check) || draft_fetch(admin, &check.draft, NULL))
		return admin->err.rc;
	if (check.draft.text[check.draft.bytes - 1] != '\n')
		draft_add(&check.draft, "\n");
	bytes = check.draft.bytes;
	for (unsigned i = 0; i < disks.count; i++) {
		if (is_guarded(&check.draft.conf, package->name, disks.items[i]))
			continue;
		if (draft_guard_examine(admin, disks.items[i]))
			return admin->err.rc;
		draft_set(&check.draft, "GUARDED_DISK", package->name, disks.items[i]);
	}
	if (check.draft.bytes == bytes)
		return 0;
	if (draft_check(admin, &check.draft) || draft_new_check(admin, &check.draft) ||
	    check_submit(admin, &check, cm_given.is_preview, &answer))
		return admin->err.rc;
	for (unsigned i = 0; i < disks.count; i++)
		admin_say(admin, cm_given.is_preview ? "preview" : "change", "%s %s for %s.",
			  cm_given.is_preview ? "Would guard" : "Guarding", disks.items[i],
			  package->name);
	rc = cm_given.is_preview ? 0 : check_await(admin, member_text(answer, "hash"), &(nodes_t){ admin_listed(admin, "members") }) ?: files_await_packaged(admin) ?: files_check_disks(admin);
	json_decref(answer);
	return rc;
}

/* Options describe a whole package. But who gives a few of them with --replace may mean to change just those. */
static int losses_refuse(struct admin *admin, const struct package *package)
{
	char next[sizeof admin->err.next];
	json_t *survey = packages_survey(admin->status, NULL, &admin->err);
	const int exists = member_named(survey, "packages", package->name) != NULL;
	const char *lost = NULL;

	if (!survey)
		return admin->err.rc;
	json_decref(survey);
	if (exists && differences_lost(admin, package, &lost))
		return admin->err.rc;
	snprintf(next, sizeof next, PACKAGE_EDIT_HINT, package->name);
	return lost ? ADMIN_FAIL(admin, RC_CONFIG, next,
				 "package %s would lose %s: these options replace all of it",
				 package->name, lost)
		    : 0;
}

static int add(struct admin *admin)
{
	const int is_line = !files.paths_count;

	files.only_new = !replaces;
	/* A preview does not guard the disks that are given. */
	files.is_advised = cm_given.is_preview && disks.count;
	files.gets_guards = disks.count > 0;
	change_given.lingers = 1;
	if ((is_line ? line_read(admin) : files_read(admin)) || files_await_packaged(admin) ||
	    (is_line && replaces && losses_refuse(admin, files.packages[0])) ||
	    files_check(admin) || (disks.count && disks_guard(admin, files.packages[0])))
		return admin->err.rc;
	return files_apply(admin);
}

/* Pacemaker's names have hyphens. */
static int hyphens_refuse(struct cli *cli, const char *setting)
{
	static const char *const ours[][2] = { { "resource_stickiness", "stickiness" },
					       { "failure_timeout", "failure_window" },
					       { "clone_max", "copies" } };
	char given[64];
	const char *name = given;

	snprintf(given, sizeof given, "%.*s", (int)strcspn(setting, "= "), setting);
	for (char *c = given; (c = strchr(c, '-'));)
		*c = '_';
	for (size_t i = 0; i < sizeof ours / sizeof *ours; i++)
		if (strcmp(given, ours[i][0]) == 0)
			name = ours[i][1];
	for (const struct package_row *row = package_rows; row->name; row++)
		if (strcmp(row->name, name) == 0)
			return cli_usage(
				cli, "the name of a setting has no hyphen; did you mean %s?", name);
	return cli_usage(cli,
			 "the name of a setting has no hyphen; holdfast-package.conf(5) has all");
}

/* The stop of nginx and apache kills each process that has their parameters in its command line. */
static void agents_hide(void)
{
	for (unsigned i = 0; i < agents.count; i++) {
		char *given = (char *)agents.items[i];
		const char *copy = strdup(given);

		if (copy) {
			agents.items[i] = copy;
			memset(given, 0, strlen(given));
		}
	}
}

int package_add_run(struct cli *cli)
{
	if (!cli->args_count)
		return cli_usage(cli, "name the package, or its file");
	for (unsigned i = 0; i < mounts.count; i++)
		if (!strstr(mounts.items[i], ":/"))
			return cli_usage(cli, "--fs takes DEVICE:/DIRECTORY");
	for (unsigned i = 0; i < settings.count; i++)
		if (settings.items[i][strcspn(settings.items[i], "-= ")] == '-')
			return hyphens_refuse(cli, settings.items[i]);
	if (agents.count && cli->args[1] && cli->args[1][strcspn(cli->args[1], "=/")] == '=')
		return cli_usage(cli,
				 "a parameter follows its agent after a comma: --agent TYPE,%s",
				 cli->args[1]);
	if (cli->args_count == 1 && !user &&
	    !(groups.count + mounts.count + addresses.count + agents.count + units.count +
	      nodes.count + settings.count))
		files.paths[files.paths_count++] = cli->args[0];
	else if (strstr(cli->args[0], ".conf") || strchr(cli->args[0], '/'))
		return cli_usage(cli, "name one file, and write all resources into it");
	if (files.paths_count && is_disks_only)
		return cli_usage(cli,
				 "--disks-only does not change a file; write \"disks_only yes\" "
				 "into it");
	if (files.paths_count && access(cli->args[0], F_OK) != 0)
		return cli_usage(
			cli, "%s is no file; a package of that name needs a resource or a command",
			cli->args[0]);
	agents_hide();
	return admin_run(cli, add);
}
