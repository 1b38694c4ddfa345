/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * invitation.h - hands key and configuration to a machine that knows a token.
 *
 * Callers: `holdfast cluster create`, `invite` and `join`, cmapplyconf. The command that invites listens at
 * CLUSTER_PORT + 1 until all have joined or its time is up. The token lives in that process alone. It has 120
 * random bits, and its hash is the key of a stream (host/stream/stream.h). The messages are JSON:
 *
 *  1. host:  {text, key_print, disks}: the file without secrets, and what key and lock disks are called
 *  2. guest: {node}, when it has found itself in the file, and the same disks
 *  3. host:  {text, key, ring}, once for each node; or {refused}
 *
 * So a guest that fails a check has not used the token up.
 */
#ifndef HOLDFAST_CLI_INVITATION_H
#define HOLDFAST_CLI_INVITATION_H

#include "cli/cluster/draft.h"
#include "host/stream/stream.h"

#define INVITATION_LABEL "invitation"

enum { INVITATION_VERSION = 1, INVITATION_RING_BYTES = 512 };

extern const struct option_row invitation_options[]; /* --token-file, of the host */

/* Invite these nodes of the applied file, and wait until their clusterds answer. */
int invitation_serve(struct admin *admin, nodes_t nodes);

/* The key of a token. Case, blanks and hyphens do not count. 0, or -1: it is no token. */
int invitation_key(const char *token, uint8_t key[STREAM_KEY_BYTES]);

/* What the lock disks of this node are called in their superblocks: a new array, or NULL with admin->err. */
json_t *invitation_disks(struct admin *admin, const struct cluster_conf *conf);

/* The fingerprint of this node's key: a new string, or NULL with admin->err. */
json_t *invitation_key_print(struct admin *admin);

#endif
