/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * main.c - the program `holdfast`: one table of subcommands, help, and the care around them.
 *
 * The cluster file holds passwords, so nothing of this process may end in a core dump or be
 * read by a debugger of another user. Results count only once they are written: a stdout that
 * is closed or full makes the exit status 1, whatever was done.
 */
#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/format.h"
#include "base/nearest.h"
#include "cli/agent/cmd_agent.h"
#include "cli/arbiter/cmd_arbiter.h"
#include "cli/cluster/cmd_cluster.h"
#include "cli/cm/commands.h"
#include "cli/common/command.h"
#include "cli/common/completion.h"
#include "cli/common/hints.h"
#include "cli/common/options.h"
#include "cli/device/cmd_device.h"
#include "cli/disk/cmd_disk.h"
#include "cli/explain/explain.h"
#include "cli/fence/cmd_fence.h"
#include "cli/key/cmd_key.h"
#include "cli/lock/cmd_lock.h"
#include "cli/package/cmd_package.h"
#include "cli/pr/cmd_pr.h"
#include "cli/quorum/cmd_quorum.h"
#include "cli/status/status.h"
#include "cli/watchdog/cmd_watchdog.h"
#include "host/cluster_file.h"
#include "host/confine.h"
#include "host/program.h"

enum {
	COMMANDS_MAX = 32, /* in one table */
	ROWS_MAX = 128,	   /* commands that have options */
	HELP_BYTES = 8192,
};

static int help_run(struct cli *cli);
static int version_run(struct cli *cli);
static int completion_run(struct cli *cli);

static const struct command root_commands[] = {
	{ .name = "status",
	  .args = "",
	  .summary = "check the health of the cluster, fence devices, watchdog, disks and locks",
	  .details = "Each finding has its cause, its effect, and the next command. Nothing is "
		     "switched.\n"
		     "Fence devices are judged by their last test.",
	  .options = status_options,
	  .exits = "0 OK, 1 DEGRADED, 4 DOWN, UNPROTECTED or UNKNOWN, 2 wrong use",
	  .run = status_command },
	{ .name = "explain",
	  .args = "",
	  .summary = "summarize outages, and show the events of all nodes as one timeline",
	  .options = explain_options,
	  .exits = "0 success, even with gaps, 1 no cluster is known here, 2 wrong use",
	  .run = explain_command },
	{ .name = "cluster",
	  .args = "SUBCOMMAND",
	  .summary = "create or join a cluster, follow its events, and recover from lost quorum",
	  .subcommands = cluster_commands },
	{ .name = "package",
	  .args = "SUBCOMMAND",
	  .summary = "services that move between nodes: add, start, stop, move, and ask why",
	  .subcommands = package_commands },
	{ .name = "quorum",
	  .args = "SUBCOMMAND",
	  .summary = "predict which nodes survive each failure, and how long takeover needs",
	  .subcommands = quorum_commands },
	{ .name = "fence",
	  .args = "SUBCOMMAND",
	  .summary = "switch nodes off and on through their fence devices, and test those devices",
	  .subcommands = fence_commands },
	{ .name = "agent",
	  .args = "SUBCOMMAND",
	  .summary = "write a fence agent, and test that it follows the agent interface",
	  .subcommands = agent_commands },
	{ .name = "device",
	  .args = "SUBCOMMAND",
	  .summary = "list and check the profiles of SNMP fence devices",
	  .subcommands = device_commands },
	{ .name = "disk",
	  .args = "SUBCOMMAND",
	  .summary = "shared disks: prepare them, see who is alive on them, and why a node died",
	  .takes_disks = 1,
	  .subcommands = disk_commands },
	{ .name = "key",
	  .args = "SUBCOMMAND",
	  .summary = "create, show and rotate the key that authenticates the cluster's messages",
	  .subcommands = key_commands },
	{ .name = "lock",
	  .args = "SUBCOMMAND",
	  .summary = "the cluster lock, and named locks under which commands run",
	  .subcommands = lock_commands },
	{ .name = "arbiter",
	  .args = "SUBCOMMAND",
	  .summary = "manage the clusters that a quorum server (arbiterd) serves",
	  .subcommands = arbiter_commands },
	{ .name = "pr",
	  .args = "SUBCOMMAND",
	  .summary = "SCSI-3 persistent reservations of a shared disk: show, reserve, preempt",
	  .takes_disks = 1,
	  .subcommands = pr_commands },
	{ .name = "watchdog",
	  .args = "SUBCOMMAND",
	  .summary = "show and test this machine's watchdog devices and watchdogd",
	  .subcommands = watchdog_commands },
	{ .name = "help",
	  .args = "[SUBCOMMAND]...",
	  .summary = "show the help of a subcommand",
	  .run = help_run },
	{ .name = "version", .args = "", .summary = "the version of holdfast", .run = version_run },
	{ .name = "completion",
	  .args = "-- [WORD]...",
	  .summary = "list the completions of the last WORD; used by shell completion",
	  .run = completion_run },
	{ .name = NULL },
};

static const struct command root = {
	.name = "holdfast",
	.args = "SUBCOMMAND",
	.summary = "failover clusters, with fencing and shared-storage arbitration",
	.subcommands = root_commands,
};

/* Does stderr go to the journal? The variable alone is inherited by terminals as well. */
static int stderr_is_journal(void)
{
	const char *stream = getenv("JOURNAL_STREAM");
	char own[64];
	struct stat st;

	if (!stream || fstat(STDERR_FILENO, &st) != 0)
		return 0;
	snprintf(own, sizeof own, "%ju:%ju", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino);
	return strcmp(stream, own) == 0;
}

void cli_warn(const struct cli *cli, const char *fmt, ...)
{
	va_list ap;

	/* The journal takes the priority of a line from its beginning: a warning. */
	fprintf(stderr, "%s%s: ", stderr_is_journal() ? "<4>" : "", cli->name);
	va_start(ap, fmt);
	vfprintf(stderr, fmt, ap);
	va_end(ap);
	fputc('\n', stderr);
}

int cli_fail(const struct cli *cli, const struct err *err)
{
	cli_warn(cli, "%s%s%s", err->text, err->next[0] ? "; " : "", err->next);
	return err->rc == RC_CONFIG ? CLI_EXIT_USAGE : CLI_EXIT_NOT;
}

int cli_fail_conf(const struct cli *cli, const struct err *err)
{
	cli_fail(cli, err);
	return CLI_EXIT_USAGE;
}

int cli_usage(const struct cli *cli, const char *fmt, ...)
{
	va_list ap;

	fprintf(stderr, "%s: ", cli->name);
	va_start(ap, fmt);
	vfprintf(stderr, fmt, ap);
	va_end(ap);
	fprintf(stderr, "\nTry \"%s --help\".\n", cli->name);
	return CLI_EXIT_USAGE;
}

/* ---- help ---- */

enum { OWN_ROWS = 3 };

/* What the command takes: its own options, and those that every command has. */
static void rows_own(const struct command *command, struct option_row own[OWN_ROWS])
{
	size_t count = 0;

	memset(own, 0, OWN_ROWS * sizeof *own);
	if (command->options)
		own[count++].rows = command->options;
	own[count].rows = options_always;
}

/* Each area has a manual of its own: "holdfast fence off" is in holdfast-fence. */
static void manual_print(const struct cli *cli)
{
	const char *area = strchr(cli->name, ' ');

	if (area && (cli->command->subcommands || cli->command->options || strchr(area + 1, ' ')))
		printf("Manual: man holdfast-%.*s\n", (int)strcspn(area + 1, " "), area + 1);
	else
		printf("Manual: man %.*s\n", (int)strcspn(cli->name, " "), cli->name);
}

static void help_print(const struct cli *cli)
{
	const struct command *command = cli->command;
	struct option_row own[OWN_ROWS];
	char help[HELP_BYTES];
	const char *options = command->subcommands ? "" : " [OPTION]...";

	printf("Usage: %s%s%s%s\n", cli->name, options, command->args[0] ? " " : "", command->args);
	printf("\n%c%s.\n", toupper((unsigned char)command->summary[0]), command->summary + 1);
	if (command->details)
		printf("\n%s\n", command->details);
	if (command->subcommands) {
		puts("\nSubcommands:");
		for (const struct command *c = command->subcommands; c->name; c++)
			printf("  %-12s %s\n", c->name, c->summary);
		printf("\n\"%s SUBCOMMAND --help\" shows the details.\n", cli->name);
	}
	rows_own(command, own);
	options_help(own, help, sizeof help);
	printf("\nOptions:\n%s", help);
	printf("\nExit status: %s.\n",
	       command->exits ? command->exits
	       : command->two_means_off
		       ? "0 read (one target: on), 2 one target is off, 1 anything else"
		       : "0 success, 1 something failed or could not be verified, 2 wrong use or "
			 "configuration");
	manual_print(cli);
}

/* ---- finding the subcommand ---- */

static int command_unknown(const struct cli *cli, const char *word)
{
	const char *names[COMMANDS_MAX], *hint = hint_find(cli->name, word);
	size_t count = 0;
	long near;

	if (hint)
		return cli_usage(cli, "unknown subcommand \"%s\"; %s", word, hint);
	for (const struct command *c = cli->command->subcommands; c->name && count < COMMANDS_MAX;
	     c++)
		names[count++] = c->name;
	near = nearest_find(word, names, count);
	if (near >= 0)
		return cli_usage(cli, "unknown subcommand \"%s\"; did you mean \"%s\"?", word,
				 names[near]);
	return cli_usage(cli, "unknown subcommand \"%s\"", word);
}

static int command_missing(const struct cli *cli)
{
	char names[HELP_BYTES] = "";

	for (const struct command *c = cli->command->subcommands; c->name; c++)
		text_join(names, sizeof names, ", ", "%s", c->name);
	return cli_usage(cli, "which subcommand? There are: %s", names);
}

/* Go down to the subcommand of that name. 0, or the exit status after a message. */
static int command_enter(struct cli *cli, const char *name)
{
	const struct command *next = cli->command->subcommands;

	while (next && next->name && strcmp(next->name, name) != 0)
		next++;
	if (!next)
		return cli_usage(cli, "there is no subcommand \"%s\" of it", name);
	if (!next->name)
		return command_unknown(cli, name);
	cli->command = next;
	cli->takes_disks |= next->takes_disks;
	text_append(cli->name, sizeof cli->name, " %s", name);
	return 0;
}

static void command_root(struct cli *cli)
{
	cli->command = cm_command(program_invocation_short_name) ?: &root;
	snprintf(cli->name, sizeof cli->name, "%s", cli->command->name);
}

static int help_run(struct cli *cli)
{
	command_root(cli);
	for (size_t i = 0; i < cli->args_count; i++) {
		int status = command_enter(cli, cli->args[i]);

		if (status)
			return status;
	}
	help_print(cli);
	return CLI_EXIT_OK;
}

static int version_print(void)
{
	puts("holdfast " HOLDFAST_VERSION);
	return CLI_EXIT_OK;
}

static int version_run(struct cli *cli)
{
	if (cli->args_count > 0)
		return cli_usage(cli, "unexpected argument \"%s\"", cli->args[0]);
	return version_print();
}

/* A disk in the folder at hand is known by its path from the root: others hear of it. What is no file
 * stays as it is, and is complained of by whoever opens it. */
static void disks_resolve(char **args, int count)
{
	for (int i = 0; i < count; i++) {
		const char *name = strncmp(args[i], "./", 2) == 0 ? args[i] + 2 : args[i];
		char *folder, *path;

		if (args[i][0] == '/' || access(args[i], F_OK) != 0)
			continue;
		folder = get_current_dir_name();
		if (folder &&
		    asprintf(&path, "%s/%s", strcmp(folder, "/") == 0 ? "" : folder, name) >= 0)
			args[i] = path;
		free(folder);
	}
}

/* The options of a command and of all its subcommands. */
static void rows_collect(const struct command *command, struct option_row *all, size_t *count)
{
	if (command->options) {
		assert(*count + 1 < ROWS_MAX);
		all[(*count)++].rows = command->options;
	}
	for (const struct command *c = command->subcommands; c && c->name; c++)
		rows_collect(c, all, count);
}

/* Walk down the tables to the subcommand that the words name, and take these out of argv. Options may
 * stand before and between them. Returns how many arguments are left, or -1 after a message. */
static int command_find(struct cli *cli, const struct option_row *all, int argc, char **argv)
{
	int at = 0, left = 0;

	while (cli->command->subcommands && at < argc) {
		int span = 0;

		if (argv[at][0] == '-' && argv[at][1])
			span = options_span(all, argc - at, argv + at);
		else if (command_enter(cli, argv[at++]))
			return -1;
		while (span-- > 0)
			argv[left++] = argv[at++];
	}
	while (at < argc)
		argv[left++] = argv[at++];
	argv[left] = NULL;
	return left;
}

static int completion_run(struct cli *cli)
{
	struct option_row all[ROWS_MAX] = { { .rows = options_always } };
	struct option_row own[OWN_ROWS];
	size_t count = 1;
	char **words = (char **)cli->args; /* main()'s own argv */
	int left = (int)cli->args_count - 1;

	if (left < 0)
		return cli_usage(cli, "which words? the last one is being typed");
	cli->typed = words[left];
	rows_collect(&root, all, &count);
	/* Help on a subcommand is completed as the subcommand is. */
	do {
		command_root(cli);
		left = command_find(cli, all, left, words);
	} while (left >= 0 && cli->command->run == help_run);
	if (left < 0)
		return CLI_EXIT_USAGE;
	rows_own(cli->command, own);
	completion_print(cli, own, left, words);
	return CLI_EXIT_OK;
}

/* Where the second argument stands; argc if there is none before "--". */
static int second_find(const struct option_row *rows, int argc, char **argv)
{
	for (int at = 0, seen = 0; at < argc && strcmp(argv[at], "--") != 0;) {
		if (argv[at][0] == '-' && argv[at][1])
			at += options_span(rows, argc - at, argv + at);
		else if (seen++)
			return at;
		else
			at++;
	}
	return argc;
}

static int command_dispatch(struct cli *cli, int argc, char **argv)
{
	struct option_row all[ROWS_MAX] = { { .rows = options_always } };
	struct option_row own[OWN_ROWS];
	struct err err = { 0 };
	size_t count = 1;
	int words, ours;

	command_root(cli);
	rows_collect(cli->command, all, &count);
	argc = command_find(cli, all, argc, argv);
	if (argc < 0)
		return CLI_EXIT_USAGE;
	rows_own(cli->command, own);
	ours = cli->command->takes_command ? second_find(own, argc, argv) : argc;
	words = options_read(cli->command->subcommands ? all : own, all, ours, argv, &err);
	if (cli->help) {
		help_print(cli);
		return CLI_EXIT_OK;
	}
	if (words < 0)
		return cli_usage(cli, "%s%s%s", err.text, err.next[0] ? "; " : "", err.next);
	if (cli->version)
		return version_print();
	if (cli->command->subcommands)
		return command_missing(cli);
	while (ours < argc)
		argv[words++] = argv[ours++];
	argv[words] = NULL;
	if (cli->takes_disks)
		disks_resolve(argv, words);
	if (cli->conf_option)
		cli->conf_path = cli->conf_option;
	cli->args = argv;
	cli->args_count = (size_t)words;
	return cli->command->run(cli);
}

/* ---- the process ---- */

/* Everything printed has to have arrived somewhere. */
static int stdout_close(const struct cli *cli, int status, int stdout_there)
{
	/* A write that failed earlier has left its mark, but its reason is gone. */
	int failed = ferror(stdout) || !stdout_there;
	const char *reason = stdout_there ? "" : strerror(EBADF);

	if (fflush(stdout) != 0) {
		failed = 1;
		reason = strerror(errno);
	}
	if (fclose(stdout) != 0 && !failed) {
		failed = 1;
		reason = strerror(errno);
	}
	if (!failed)
		return status;
	cli_warn(cli, "the output could not be written%s%s", reason[0] ? ": " : "", reason);
	return CLI_EXIT_NOT;
}

/* On a node of a cluster, what counts is the file that is in force. */
static const char *conf_path_default(void)
{
	static char applied[PATH_MAX];
	const char *named = getenv("HOLDFAST_CONF");

	if (named && named[0])
		return named;
	cluster_file_path(applied, CLUSTER_FILE_APPLIED);
	return access(applied, F_OK) == 0 ? applied : CONF_PATH_DEFAULT;
}

int main(int argc, char **argv)
{
	struct cli *cli = &cli_given;
	int stdout_there = program_descriptors_fill();
	int status;

	cli->colour = COLOUR_AUTO;
	cli->conf_path = conf_path_default();
	getrlimit(RLIMIT_CORE, &cli->core_limit);
	confine_secrets();
	/* A reader that goes away is an error of write(), found by stdout_close(). Children get
	 * the default back from whoever starts them. */
	signal(SIGPIPE, SIG_IGN);
	status = command_dispatch(cli, argc - 1, argv + 1);
	if (status == CLI_EXIT_OFF)
		status = 2;
	else if (status == CLI_EXIT_USAGE && cli->command->two_means_off)
		status = 1;
	else if (status == CLI_EXIT_USAGE && cli->command->usage_exit)
		status = cli->command->usage_exit;
	/* What a command did with stdout is its own affair. */
	if (status == CLI_EXIT_COMMAND)
		return cli->exit_status;
	return stdout_close(cli, status, stdout_there);
}
