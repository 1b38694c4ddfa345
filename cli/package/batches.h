/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * batches.h - divides the packages of files.h among requests, for one request has room for only some. Caller: files.c.
 *
 * The planner acts between two requests. So no package comes in a later request than one that needs it.
 * And two packages come in the same request if one excludes the other.
 */
#ifndef HOLDFAST_CLI_PACKAGE_BATCHES_H
#define HOLDFAST_CLI_PACKAGE_BATCHES_H

#include "cli/package/files.h"

/* Put the packages in that order. RC_CONFIG with admin->err: some must come together, and are too large for that. */
int batches_sort(struct admin *admin);

/* The texts for one request, as a new array. *next is the index of the first, and then of the one behind the last. */
json_t *batch_take(size_t *next);

/* The text of one package, as a new string. NULL: it is not UTF-8. */
json_t *batch_text(const struct package *package);

#endif
