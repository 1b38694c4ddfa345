/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * named.h - the named locks as lockd knows them: read them, choose some, put them in words.
 *
 * Callers: `holdfast lock list`, `show`, `break`, and `holdfast status`. A lock is an object of lockd's
 * answer to "locks" (docs/internals/lockd-protocol.md).
 */
#ifndef HOLDFAST_CLI_NAMED_H
#define HOLDFAST_CLI_NAMED_H

#include "cli/common/output.h"
#include "lockd/client/lockd_client_io.h"

enum { NAMED_ANSWER_MS = 30000, NAMED_TEXT_BYTES = 160 };

/* Append all locks to the array; add to *unread those that the disks did not give. 0 or an rc. */
int named_read(int64_t timeout_ms, json_t *all, long long *unread, struct err *err);

/* "alpha (1)", or "node 1" where the name is not known. */
void named_node_text(const json_t *lock, char *text, size_t size);

/* Why a holder does not count as alive: "is silent" or "has restarted". */
const char *named_absence_text(const json_t *lock);

/* "held", "free (released)", ...; returns how it is to be shown. */
enum output_style named_state_text(const json_t *lock, char *text, size_t size);

/* How a command prints locks. */
struct named_view {
	const char *const *headings; /* NULL: it prints no table */
	size_t headings_count;
	void (*print)(struct output *out, const json_t *lock);
};

/* Print the locks that the arguments name, or all, sorted by name. Returns the exit status. */
int named_print(const struct cli *cli, const struct named_view *view);

#endif
