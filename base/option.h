/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * option.h - the options of a command line, declared as rows.
 *
 * Callers: holdfast, where each command declares rows of its own, and the daemons. Parsing, --help,
 * completion and the manuals all come from the same rows:
 *
 *	static struct { int all; unsigned last, format; } given = { .last = 10 };
 *
 *	static const struct option_row rows[] = {
 *		{ "all", 'a', NULL, "every target", .flag = &given.all },
 *		{ "last", 'l', "N", "only the last N", .number = &given.last, .least = 1, .most = 99 },
 *		{ "format", 0, "FORMAT", "how", .choice = &given.format, .words = "text|markdown" },
 *		{ .rows = options_output },
 *		{ 0 },
 *	};
 *
 * An option that was not given leaves its field as it was: the default stands there.
 *
 * Pure: no I/O, no clock, no allocation. Text that is stored points into argv.
 */
#ifndef HOLDFAST_OPTION_H
#define HOLDFAST_OPTION_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

struct option_row {
	const char *name;  /* "timeout" */
	char letter;	   /* 't' for -t; 0: none */
	const char *value; /* what --help calls its value; NULL: it takes none */
	const char *help;
	/* Where it goes. One of these, which also says what is accepted. */
	int *flag;	   /* becomes 1 */
	unsigned *number;  /* a whole number, least to most */
	uint32_t *seconds; /* a time in ms, least to most: 1.5 and 1.5s are 1500, 250ms is 250 */
	uint32_t *ms;	   /* the same, but a number without a unit is in ms */
	unsigned *choice;  /* which of the words; without a value: least */
	const char **text; /* any text; with words one of these */
	const char **list; /* each time one more, at most `most`; how many is in *count */
	unsigned *count;
	const char *words; /* "always|never|auto" */
	int64_t least, most;
	const struct option_row *rows; /* no option: all of these rows stand here */
};

/* Read argv[0] to argv[argc - 1]. Arguments that are not options, and all after "--", move to the
 * front of argv in their order. A NULL follows them if there is room. Returns their number, or
 * RC_CONFIG. `others` (may be NULL) are the options of other commands; they only improve the error
 * message. */
int options_read(const struct option_row *rows, const struct option_row *others, int argc,
		 char **argv, struct err *err);

/* How many words the option at argv[0] takes with its value: 1 or 2. */
int options_span(const struct option_row *rows, int argc, char **argv);

/* The option whose value would stand behind the last argument; NULL: none. */
const struct option_row *options_open(const struct option_row *rows, int argc, char **argv);

/* The row with that index, those of .rows counted in their place; NULL behind the last. */
const struct option_row *option_at(const struct option_row *rows, size_t index);

/* What --help says of them: a line or more for each, with the default where there is one. */
void options_help(const struct option_row *rows, char *out, size_t size);

#endif
