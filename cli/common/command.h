/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * command.h - what a subcommand of `holdfast` is, and what it is handed.
 *
 * A subcommand is a row in a table: main.c holds the first level (fence, ...), each area brings a
 * table of its own. main.c walks the tables, parses the options, prints the help, and calls
 * run(); a new area needs one row. A command declares its options beside its own code, and they go
 * to variables there (base/option.h).
 * Ownership: everything in struct cli belongs to main.c and lives until run() has returned.
 */
#ifndef HOLDFAST_CLI_COMMAND_H
#define HOLDFAST_CLI_COMMAND_H

#include <stddef.h>
#include <stdint.h>
#include <sys/resource.h>

#include "base/err.h"
#include "base/option.h"

/* The result of a subcommand, and normally its exit status. The exception is a subcommand with
 * two_means_off. There CLI_EXIT_OFF becomes 2 and CLI_EXIT_USAGE becomes 1. So a mistyped name or a
 * broken file never reads as "off" (S1). */
enum {
	CLI_EXIT_OK = 0,	/* all done, all proven */
	CLI_EXIT_NOT = 1,	/* something was not, or its outcome is unknown */
	CLI_EXIT_USAGE = 2,	/* nothing was started: arguments or configuration are wrong */
	CLI_EXIT_OFF = 3,	/* the only target asked for is off */
	CLI_EXIT_COMMAND = 256, /* as cli->exit_status says: that of a command that was run */
};

enum cli_colour { COLOUR_ALWAYS, COLOUR_NEVER, COLOUR_AUTO };

struct command;

struct cli {
	const struct command *command;
	char name[64]; /* "holdfast fence off" */
	/* Options that several commands have; those of one alone are in its own file. */
	const char *conf_path, *conf_option; /* conf_option: NULL when --config was not given */
	uint32_t timeout_ms;		     /* 0: as configured */
	unsigned colour;		     /* enum cli_colour */
	int json, progress, for_real, yes, help, version;
	int takes_disks;	  /* see struct command */
	int exit_status;	  /* of CLI_EXIT_COMMAND */
	struct rlimit core_limit; /* as it was, for commands that are run */
	/* What is left of the command line; args[args_count] is NULL. */
	char *const *args;
	size_t args_count;
	const char *typed; /* for completion: what is there of the word */
};

struct command {
	const char *name;
	const char *args;    /* "TARGET..." for the usage line; "" for none */
	const char *summary; /* one line */
	const char *details; /* further lines of the help; NULL for none */
	const struct option_row
		*options;  /* end with { 0 }; --help and --version are always there */
	const char *exits; /* what the exit status says, for the help; NULL: the usual */
	int two_means_off; /* see above */
	int usage_exit;	   /* what CLI_EXIT_USAGE gives here; 0: 2 */
	int takes_disks;   /* of an area: arguments are disks, and may be relative paths */
	int takes_command; /* its second argument begins a command, whose options are not ours */
	void (*complete)(const struct cli *cli); /* arguments, for a shell: completion.h */
	int (*run)(struct cli *cli);		 /* NULL where there are subcommands */
	const struct command *subcommands;	 /* ends with .name == NULL */
};

/* "NAME: text" on stderr. */
void cli_warn(const struct cli *cli, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* An error with its next step on stderr. Returns the exit status for it: CLI_EXIT_USAGE for
 * RC_CONFIG, else CLI_EXIT_NOT. */
int cli_fail(const struct cli *cli, const struct err *err);

/* The same for a cluster file that could not be loaded: always CLI_EXIT_USAGE. */
int cli_fail_conf(const struct cli *cli, const struct err *err);

/* Wrong arguments: the text, and where help is. Returns CLI_EXIT_USAGE. */
int cli_usage(const struct cli *cli, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

#endif
