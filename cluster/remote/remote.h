/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * remote.h - who may ask an op of clusterd, and on which node it runs (docs/internals/clusterd-protocol.md).
 *
 * Callers: server_io.c, and the files of this folder.
 *
 *	request --> role_io.c --> remote_io.c --> the op
 *	   ^                           |
 *	   `---- on another node ------'
 *
 * Nodes believe each other who has asked: whoever has a key of the ring is root of the cluster.
 */
#ifndef HOLDFAST_REMOTE_H
#define HOLDFAST_REMOTE_H

#include "cluster/daemon/clusterd.h"

/* Refuse a call, or hand it to remote_route(); now, or when its user's name is known. */
void role_admit(struct clusterd *daemon, const struct clusterd_op *op, struct rpc_call *call);

/* Run a call here, or pass it on. Its member "as" says who has asked. */
void remote_route(struct clusterd *daemon, const struct clusterd_op *op, struct rpc_call *call);

/* The role of a user on this node, by the last lookup of names; for rpc_service.rank. */
unsigned role_rank(void *daemon, uid_t uid);

/* The role of whom the member "as" names: the highest of all lines that apply. */
enum cluster_role role_of(const struct cluster_conf *conf, const json_t *request);

/* Does the member "as" of this request name root? */
int role_is_root(const json_t *request);

#endif
