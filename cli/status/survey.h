/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * survey.h - what `holdfast status` has found: a row for each part, and findings about the parts.
 *
 * Caller: status.c. Each survey_SUBJECT.c looks at one subject and adds to the survey. The worst
 * finding is the headline. What cannot be looked at is a finding too (S1).
 * Ownership: survey_begin() makes the JSON members, survey_end() gives them up. Texts are copied.
 */
#ifndef HOLDFAST_CLI_SURVEY_H
#define HOLDFAST_CLI_SURVEY_H

#include "cli/common/output.h"

/* From the best to the worst. */
enum survey_level {
	SURVEY_OK,
	SURVEY_ADVICE,	    /* could be better; the headline stays OK */
	SURVEY_DEGRADED,    /* something has failed, or was never tested */
	SURVEY_UNKNOWN,	    /* this user may not ask a daemon */
	SURVEY_UNPROTECTED, /* the failure of a node could not be handled */
};

struct survey {
	const struct cli *cli;
	struct output *out; /* notes a lack of memory */
	enum survey_level level;
	json_t *parts, *findings; /* arrays, as in holdfast-status(8) */
	json_t *lockd;		  /* its answer to "status"; NULL without one */
	json_t *targets;	  /* by name of fence target: true if a level can stop it */
	int is_guarded;	     /* there are guards, and reservations enforce each lock that is held */
	json_t *holders;     /* by name of node: true if it holds a lock */
	int can_eject;	     /* there are guards, and all their disks reserve */
	int is_unprivileged; /* the user may not ask lockd, and so knows no guards or fence devices */
	int is_clustered;    /* this machine is a node of clusterd, whether that answers or not */
	json_t *reports,
		*fences;  /* by name of node: its clusterd's answers to "status" and "fences" */
	json_t *packages; /* packaged's answer to "packages"; NULL without one */
	struct err packages_err; /* why there is none */
	const json_t *cluster;	 /* the report that knows best; NULL without any */
};

void survey_begin(struct survey *survey, const struct cli *cli, struct output *out);

/* The whole answer as one object, worst findings first; a new reference. */
json_t *survey_end(struct survey *survey);

/* Add a row. The format gives its detail. */
void survey_part(struct survey *survey, const char *part, const char *name, const char *state,
		 const char *fmt, ...) __attribute__((format(printf, 5, 6)));

/* Add a finding about the latest row. The format gives its cause. Equal findings about several
 * machines become one. In `next`, "NAMES" stands for the names of the rows, and "FIRST_NAME" at its end for one. */
void survey_find(struct survey *survey, enum survey_level level, const char *effect,
		 const char *next, const char *fmt, ...) __attribute__((format(printf, 5, 6)));

/* Add to a text; `between` comes first unless the text is empty. */
void survey_clause(char *text, size_t size, const char *between, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));

/* Put the finding with that cause behind the others of its level. */
void survey_demote(struct survey *survey, const char *cause);

/* "OK", "ADVICE", "DEGRADED", "UNKNOWN", "UNPROTECTED" */
const char *survey_level_word(enum survey_level level);

/* The subjects, in the order in which they must be called. */
void survey_cluster(struct survey *survey); /* sets the members from is_clustered on */
void survey_packages(struct survey *survey);
void survey_links(struct survey *survey);
void survey_lockd(struct survey *survey); /* sets lockd, is_guarded, can_eject and holders */
void survey_watchdog(struct survey *survey);
void survey_fence(struct survey *survey); /* sets targets */
void survey_nodes(struct survey *survey); /* of a lockd without clusterd */
void survey_losses(struct survey *survey);

/* Where there are guards: does a lost node's data need an ejection, or will its watchdog do? It may ask lockd. */
int survey_must_eject(const struct survey *survey);

/* Is the machine a node? Then one of the last two weighs all means to stop it. */
int survey_is_node(const struct survey *survey, const char *name);

/* Is this node of a report a member that cannot use its votes? */
int survey_is_slow(const json_t *node);

/* A package on this node whose takeover needs the node's fence device or watchdog; or nullptr. */
const char *survey_package_needing_proof(const struct survey *survey, const char *node);

/* Add to the latest row what the packages would do without this node. */
void survey_packages_lose(struct survey *survey, const char *node);

#endif
