/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_proofs.h - what the history says of each device of each target.
 *
 * Callers: `holdfast fence test` and `holdfast status`.
 * A real attempt is an off, a reboot or a test for real. The latest one decides, unless it was
 * cancelled or the power was already off. A proof belongs to one device (fence_identity.h) and its
 * plugs; it is void when either changes. The last try may also be a test that switched nothing.
 * Ownership: fence_proofs_begin() or _load() makes it, fence_proofs_free() frees it.
 */
#ifndef HOLDFAST_CLI_FENCE_PROOFS_H
#define HOLDFAST_CLI_FENCE_PROOFS_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "fence-agents/fencer/fence_conf.h"
#include "fence-agents/fencer/fence_history.h"

enum { FENCE_FAILURE_MAX = 256 };

/* Times are seconds since 1970, 0 for never. */
struct fence_past {
	int64_t success_s; /* when it last cut the power */
	int64_t failure_s; /* when it last failed to, if that was later */
	char failure[FENCE_FAILURE_MAX];
	int64_t replaced_s; /* when a device last did that was replaced or moved since */
	int64_t unnamed_s;  /* likewise, where the record does not tell which device it was */
	int64_t worked_s;   /* the last try if that one worked */
	int64_t tried_s;    /* the last try of this very device, whatever came of it */
	char fault[FENCE_FAILURE_MAX]; /* why that try failed; "" if it worked */
};

struct fence_proofs {
	const struct fence_conf *conf;
	struct fence_past **pasts; /* [target][leg] */
	size_t skipped;		   /* lines of the history that could not be read */
};

/* Without any record, or with those of this machine's history. */
int fence_proofs_begin(struct fence_proofs *proofs, const struct fence_conf *conf, struct err *err);
int fence_proofs_load(struct fence_proofs *proofs, const struct fence_conf *conf, struct err *err);
void fence_proofs_free(struct fence_proofs *proofs);

/* Take a record of another history as the latest. */
void fence_proofs_note(struct fence_proofs *proofs, const struct fence_history_record *record);

/* Whole days since then, not below 0; the history's clock is the wall's. */
long fence_proof_age_days(int64_t time_s, int64_t now_s);

#endif
