/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * report.h - findings about disks, each with a level. The worst finding is the verdict, for each
 * disk and for all together.
 *
 * Callers: `holdfast disk doctor`, which begins it, and the parts of the examination, which add to it.
 */
#ifndef HOLDFAST_CLI_REPORT_H
#define HOLDFAST_CLI_REPORT_H

#include <jansson.h>

#include "cli/common/command.h"
#include "cli/common/output.h"

enum report_level {
	REPORT_GOOD,
	REPORT_NOTE,  /* to be known, no fault */
	REPORT_DOUBT, /* works, but not as it should */
	REPORT_UNFIT, /* not to be used so */
	REPORT_LEVELS,
};

struct report {
	struct output out;
	enum report_level level;
	const char *disk; /* that findings are about; NULL: all of them together */
	enum report_level *disk_level;
	json_t *findings;   /* if set, findings are appended to this array instead of printed */
	int is_terminal;    /* progress is shown on stderr */
	int shows_progress; /* something stands on the line */
};

void report_begin(struct report *report, const struct cli *cli);

/* What follows is about this disk, and raises its level. Both NULL: about all of them together. */
void report_about(struct report *report, const char *disk, enum report_level *level);

/* `members` (taken, may be NULL) go into the finding's JSON object. */
void report_find(struct report *report, const char *check, enum report_level level, json_t *members,
		 const char *next, const char *fmt, ...) __attribute__((format(printf, 6, 7)));

/* The same out of an error: its text and next step. */
void report_err(struct report *report, const char *check, enum report_level level,
		const struct err *err);

/* What is being done, on a terminal. */
void report_progress(struct report *report, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));

/* Of one disk, or of all: NULL. */
void report_verdict(struct report *report, const char *disk, enum report_level level);

#endif
