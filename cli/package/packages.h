/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * packages.h - asks packaged how things stand (docs/internals/packaged-protocol.md).
 *
 * Callers: every command that shows packages. Objects that are handed in are taken, those handed out are the caller's.
 */
#ifndef HOLDFAST_CLI_PACKAGE_PACKAGES_H
#define HOLDFAST_CLI_PACKAGE_PACKAGES_H

#include "cli/cluster/admin.h"
#include "cli/common/members.h"

/* The first page of an answer, with the array `list` of all pages; NULL with *err. `fields` may be NULL. */
json_t *packages_pages(const char *op, json_t *fields, const char *list, struct err *err);

/* By the status of a clusterd. One without quorum may not have heard of them. */
int packages_may_exist(const json_t *status);

/* The answer to "packages": of this node, or else of a member that has quorum, whose name then is `asked`. `status` is
 * clusterd's; `name` NULL: all. NULL with *err. */
json_t *packages_survey(const json_t *status, const char *name, struct err *err);

/* The same after admin_look(), for the packages of these names, or all. */
json_t *packages_named(struct admin *admin, const char *const *names, size_t count);

/* The plan, if these nodes were to "lose", "halt", "join" or "pause". `survey` tells whom to ask. */
json_t *packages_plan(const json_t *survey, const char *verb, json_t *nodes, struct err *err);

/* The names of those in a survey that have a copy on one of the nodes. */
json_t *packages_on(const struct admin *admin, const json_t *survey, nodes_t nodes);

/* Of a halted node: an answer whose `here` names what still runs there. NULL with *err. */
json_t *packages_left_on(const char *node, struct err *err);

/* A halted node knows the log as it was when it left. Those that left later tell what they still have. Only for display. */
void packages_update(const json_t *status, json_t *survey);

/* S1: without quorum, silent nodes may be a cluster. Then what is halted here becomes unknown. Only for display. */
void packages_doubt(const json_t *status, json_t *survey);

/* The answer to "package-here" of a node; NULL if it gives none. */
json_t *package_here(const char *package, const char *node, struct err *err);

/* The answers to "packages-here", by the names of the nodes that give one. `status` is clusterd's. */
json_t *packages_heres(const json_t *status);

/* By those: an address of the package whose interface has no link on that node; "": none is known. */
const char *package_unlinked(const json_t *heres, const char *package, const char *node);

/* The answer to "package-script" of a node, if it has found a flaw; else NULL. A probe that fails is a flaw without an
 * `effect`. A node that is silent by clusterd's `status` is not asked. */
json_t *package_script(const json_t *status, const char *package, const char *node);

/* Would this answer, or NULL, fail a start? */
int script_fails_start(const json_t *script);

/* Ask that for all legacy packages of a survey. Each of their `nodes` with a flaw gets it as `script`. */
void packages_scripts_add(const json_t *status, json_t *survey);

/* The file of a package: without secrets, and with a comment that says so, for all but root. NULL with admin->err. */
json_t *package_config(struct admin *admin, const char *name);

/* Of one of "packages": has it, on this node or with NULL on any, a copy in this state? */
int package_has_copy(const json_t *package, const char *node, const char *state);

/* The first node whose copy has that flag, such as "leftovers"; NULL: none. */
const char *package_flagged_node(const json_t *package, const char *flag);

/* Its nodes, as they read behind its state: "a, b", or "b, unpromoted on a". */
const char *package_where(const json_t *package, char text[ADMIN_NAMES_BYTES]);

/* The last failure of one of its "nodes", as a clause; "": none. */
const char *package_failure_words(const json_t *copy);

/* The words of its keepers that are busy, or also of those that have failed; else those of the planner. */
void package_reason(const json_t *package, int of_failures, char *text, size_t size);

/* The cluster file in force, without secrets. */
int packages_conf_fetch(struct admin *admin, struct cluster_conf *conf);

/* The proof that the start of this package waits for, in words. Returns `text`, or NULL if it waits for none. */
const char *package_proof_wait(struct admin *admin, const json_t *package, char *text, size_t size);

/* The `steps` of an answer, and its `stranded`. */
void steps_tell(struct admin *admin, const json_t *answer);

/* A part of that: the starts that lack a link. The planner sees only a monitored_subnet. */
void steps_links_warn(struct admin *admin, const json_t *answer);

/* For the preview of a command about nodes. It says nothing in a cluster without packages. */
void packages_foretell(struct admin *admin, const char *verb, nodes_t nodes);

void packages_complete(const struct cli *cli);

#endif
