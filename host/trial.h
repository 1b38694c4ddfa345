/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * trial.h - does the installed program start? It may be of another version, or lack a library.
 *
 * Callers: daemons, before they end for their next process. The program runs in a child, with the caller's environment.
 */
#ifndef HOLDFAST_TRIAL_H
#define HOLDFAST_TRIAL_H

#include "host/child.h"

/* The caller sets the first four members, and keeps the struct. The others begin as zeros. */
struct trial {
	uv_loop_t *loop;
	const char *program;
	const char *option;   /* with which it ends at once, and changes nothing */
	void (*passed)(void); /* may be NULL */
	struct child_host host;
	mono_t next_at; /* never, while one runs */
	struct err why; /* the last one has failed */
};

/* Has a trial just passed? If not, one begins when it is due, and *err is the last failure; its rc is 0 if there is none. */
int trial_has_passed(struct trial *trial, struct err *err);

#endif
