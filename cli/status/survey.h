/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * survey.h - what `holdfast status` has found: a row for each part, and findings about the parts.
 *
 * Callers: status.c, cmviewcl. Each survey_SUBJECT.c queries one subject and adds to the survey. The
 * worst finding is the verdict. A subject that cannot be queried is a finding too (S1).
 * Ownership: survey_begin() makes the JSON members, survey_end() gives them up. Texts are copied.
 */
#ifndef HOLDFAST_CLI_SURVEY_H
#define HOLDFAST_CLI_SURVEY_H

#include "cli/common/output.h"

struct package;

/* From the best to the worst. */
enum survey_level {
	SURVEY_OK,
	SURVEY_ADVICE,	    /* could be better; the headline stays OK */
	SURVEY_DEGRADED,    /* something has failed, or was never tested */
	SURVEY_UNKNOWN,	    /* this user may not ask a daemon */
	SURVEY_UNPROTECTED, /* the failure of a node could not be handled */
	SURVEY_DOWN,	    /* a package that should run does not */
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
	json_t *unfit;	     /* by name of node: true if no package could start there */
	int is_clustered;    /* this machine is a node of clusterd, whether that answers or not */
	json_t *reports;     /* by name of node: its clusterd's answer to "status" */
	json_t *packages;    /* packaged's answer to "packages"; NULL without one */
	struct err packages_err; /* why there is none */
	const json_t *cluster;	 /* the report that knows best; NULL without any */
};

void survey_begin(struct survey *survey, const struct cli *cli, struct output *out);

/* The whole answer as one object, worst findings first; a new reference. */
json_t *survey_end(struct survey *survey);

/* Add a row, and return it. The format gives its detail. */
json_t *survey_part(struct survey *survey, const char *part, const char *name, const char *state,
		    const char *fmt, ...) __attribute__((format(printf, 5, 6)));

/* The first row with that part and name, or nullptr. */
json_t *survey_row(const struct survey *survey, const char *part, const char *name);

/* Has the row, which may be nullptr, a finding that is DEGRADED or worse? */
bool survey_row_has_fault(const json_t *row);

/* Add a finding about the latest row. The format gives its cause; it is one string literal, so that
 * the causes can be listed from the source. Equal findings about several machines become one. In
 * `next`, "NAMES" stands for the names of the rows, and "FIRST_NAME" at its end for one. */
void survey_find(struct survey *survey, enum survey_level level, const char *effect,
		 const char *next, const char *fmt, ...) __attribute__((format(printf, 5, 6)));

/* Add to a text; `between` comes first unless the text is empty. */
void survey_clause(char *text, size_t size, const char *between, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));

/* Put the finding with that cause behind the others of its level. */
void survey_demote(struct survey *survey, const char *cause);

/* "OK", "ADVICE", "DEGRADED", "UNKNOWN", "UNPROTECTED", "DOWN" */
const char *survey_level_word(enum survey_level level);

/* The subjects, in the order in which they must be called. */
void survey_cluster(struct survey *survey); /* sets the members from is_clustered on */
void survey_packages(struct survey *survey, json_t *packages); /* items of survey->packages */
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

/* The next step for a symptom that the loss of large packets would explain: `otherwise`, unless a
 * node reports such a network. */
const char *survey_mtu_next(const struct survey *survey, const char *otherwise);

/* Without quorum, the nodes that do not answer may be a cluster, and run any package (S1). */
bool survey_may_miss_packages(const struct survey *survey);

/* After survey_packages(): would a start of the package fail on that node? */
bool survey_start_would_fail(const struct survey *survey, const json_t *package, const char *node);

/* The settings of a package, without secrets. Returns 0 or err->rc. */
int survey_package_read(const struct survey *survey, const char *name, struct package *package,
			struct err *err);

constexpr int64_t SURVEY_NEVER = INT64_MAX;

/* How long after the death of a node each step of the takeover would be done; or SURVEY_NEVER. */
struct survey_takeover {
	int64_t view_ms;      /* the other nodes have a view without it */
	int64_t node_ms;      /* the whole node is fenced */
	int64_t disks_ms;     /* it cannot write the guarded disks */
	int64_t addresses_ms; /* its floating addresses are gone */
};

/* Give each package of the node its `failover`, and add to the latest row, which is that of the
 * node's loss. Without `takeover` the row's state tells why nothing would be taken over. */
void survey_failovers(struct survey *survey, const char *node,
		      const struct survey_takeover *takeover);

/* A package on this node whose takeover needs the node's fence device or watchdog; or nullptr. */
const char *survey_package_needing_proof(const struct survey *survey, const char *node);

#endif
