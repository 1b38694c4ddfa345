/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lun_unit_parts.h - what the files of lun_unit_io.h share.
 *
 * Callers: lun_unit_io.c, lun_unit_job.c, lun_unit_register.c, lun_unit_join.c, lun_unit_succeed.c,
 * lun_unit_eject.c.
 */
#ifndef HOLDFAST_LUN_UNIT_PARTS_H
#define HOLDFAST_LUN_UNIT_PARTS_H

#include "fence-agents/lun/lun_unit_io.h"

enum {
	EVENTS_MAX = 64,
	ATTENTIONS_MAX = 16, /* of one look */
	VICTIM_ROUNDS_MAX = 16,
};

/* One job at hand. */
struct run {
	struct lun_unit *unit;
	struct pr_core core;
	struct pr_event events[EVENTS_MAX];
	size_t first, count;
	struct pr_client_answer answer;
	struct pr_keys keys;
};

/* ---- lun_unit_io.c ---- */

void unit_fail(struct lun_unit *unit, int rc, const char *next, const char *what);
int path_is_usable(const struct lun_path *path);

/* Send nothing more there: a command had no answer. */
void path_silence(struct lun_path *path, const struct pr_client_answer *answer);

/* Repeat PERSISTENT RESERVE IN until the answer is final, and not a unit attention or the like. */
int path_in(struct lun_path *path, enum pr_command command, struct pr_client_answer *answer);

/* ---- lun_unit_job.c ---- */

/* Begin with a key that is ours already, or with one that is yet to be registered. */
void run_begin(struct run *run, struct lun_unit *unit, uint64_t key, int is_registered);
void job_run(struct run *run, enum pr_job_kind kind, uint64_t victim, int aptpl,
	     struct pr_result *result);

/* Eject a key that is there. Returns 0 when it is gone; *is_ours: by this command, for sure. */
int eject_run(struct run *run, uint64_t victim, int *is_ours, int *was_aborted,
	      struct pr_result *result);

/* The outcome of a job that was not done. */
void job_fail(struct lun_unit *unit, const char *what, const struct pr_result *result);

/* The unit says that we are not registered. Is the key gone, or only the session? */
void outside_or_lost(struct lun_unit *unit);

/* ---- lun_unit_register.c ---- */

/* Repeat REGISTER on one path until the answer is final. If an answer is lost, the command may still act. The
 * path is then usable only after a new session has ended that command. */
enum pr_meaning path_register(struct lun_unit *unit, struct lun_path *path, uint64_t key,
			      uint64_t service_key);

/* Is the outcome of a command unknown? */
int is_doubtful(enum pr_meaning meaning);

enum pr_meaning path_leave(struct lun_unit *unit, struct lun_path *path, uint64_t key);

/* A key of this node is left where none may be. */
void left_fail(struct lun_unit *unit, uint64_t key, const char *how);

/* Unregister a key and read back. The outcome changes only if the key is still there. */
void key_withdraw(struct lun_unit *unit, uint64_t key);

/* ---- lun_unit_join.c ---- */

/* Does the target say that it keeps registrations through a loss of power? */
int aptpl_is_offered(struct lun_unit *unit);

/* Register next_key by every path. Returns 0 when that is done and seen. */
int join_run(struct run *run, struct lun_unit *unit);

/* An older key of this node cannot be removed. */
void own_key_fail(struct lun_unit *unit, uint64_t key, const struct pr_result *result);

/* Eject all keys of this node but the given one. */
int own_others_eject(struct run *run, uint64_t key);

/* Does the unit treat us as registered? */
int is_let_in(struct lun_unit *unit, uint64_t key);

#endif
