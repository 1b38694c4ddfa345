/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keepers_io.h - what runs by hand on this machine, as the keepers' folders tell it (failover/client/folder_io.h).
 *
 * Callers: clusterd, which must answer that even when packaged does not run; and those who own the folders.
 */
#ifndef HOLDFAST_KEEPERS_IO_H
#define HOLDFAST_KEEPERS_IO_H

#include <jansson.h>

#include "base/err.h"

enum { KEEPERS_DETACHED = 9 }; /* the state in a keeper's report */

/* $HOLDFAST_PACKAGES_DIR, or /run/holdfast/packages. */
const char *keepers_folder(void);

/* Show other nodes that a start by hand is about to happen here, until the descriptor is closed. Or a negative code.
 * It waits for another claim on this machine, so that the later start sees the earlier one. */
int keepers_claim(struct err *err);

/* An array of each NAME that has a file packages/NAME.ENDING in the state folder. NULL with *err. */
json_t *keepers_files(const char *ending, struct err *err);

/* A keeper's folder does not outlive the machine, and the log may know nothing of a start by hand. So the file
 * packages/NAME.by-hand in the state folder records it, until the copy has stopped in order or the log has it (S5, S12).
 * It holds the CRC-32C of the copy's text, in decimal. */
#define KEEPERS_BY_HAND "by-hand"

/* Those checksums by name, but for copies that the cluster has taken over. This may wait for the disk. NULL with *err. */
json_t *keepers_records(struct err *err);

/* Is there no trace of that package in this boot? */
int keepers_lack(const char *name);

/* A number that each claim changes; -1 if there was none in this boot. */
long keepers_claims(void);

/* The answer to `packages-by-hand`; NULL with *err. */
json_t *keepers_by_hand(struct err *err);

/* S1: does this failure of that op come from a node that can be reached? Then anything may run there. */
static inline int keepers_are_unknown(int rc)
{
	return rc == RC_STATE || rc == RC_BUSY;
}

#endif
