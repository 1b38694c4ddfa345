/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * arbiterd.h - the quorum server: a block area for each of many clusters. It decides nothing itself.
 *
 * Callers: the files of arbiterd. It keeps the contract of quorum/arbiter_core.h.
 *
 * The loop answers reads from memory, and memory holds only what is durable. Whatever waits for the disk
 * is a job with a thread of its own, so one slow file delays no other. Files lie in the working directory.
 */
#ifndef HOLDFAST_ARBITERD_H
#define HOLDFAST_ARBITERD_H

#include <pthread.h>

#include "host/daemon.h"
#include "host/rpc/rpc_server.h"
#include "host/stream/stream.h"
#include "quorum/netstore_wire.h"

enum {
	SERVED_MAX = 1000,
	/* Of one cluster. A node may come again before its last connection is found dead. */
	CLIENTS_MAX = 2 * VIEW_NODES_MAX,
};

enum served_state { SERVED_UP, SERVED_CHANGING, SERVED_DOWN };

/* A cluster. It is not freed while it has a client or a job. */
struct served {
	char name[CLUSTER_NAME_BYTES];
	enum served_state state;
	uint8_t access[CLUSTER_KEY_BYTES];
	struct netstore_area area;
	char why[128];			     /* it is damaged, or its last write has failed */
	struct stream *clients[CLIENTS_MAX]; /* the oldest first */
	unsigned clients_count;
	struct write *writes[VIEW_SLOTS]; /* by node: on the way to the disk */
	struct served *next;		  /* by name */
};

/* ---- served_io.c ---- */

extern struct served *served_all;

/* Read all files. A damaged one is no error: it is listed, and serves nobody. So is one of another `origin`, unless it `adopts` those. */
int served_load(uint64_t origin, int adopts, struct err *err);

struct served *served_find(const char *name);

/* A new entry of the list, SERVED_CHANGING. NULL and *err: the name is none, or the list is full. */
struct served *served_new(const char *name, struct err *err);
void served_free(struct served *cluster);

/* For jobs. They return 0 when it is durable, or an errno. */
int served_file_create(const struct served *cluster);
int served_file_write(const struct served *cluster, const struct netstore_request *request);
int served_file_remove(const struct served *cluster);

/* ---- job_io.c ---- */

/* The first member of a struct from malloc(), which is freed after `done`. */
struct job {
	int (*work)(struct job *job);		  /* on its thread; returns 0 or an errno */
	void (*done)(struct job *job, int error); /* from the loop */
	uv_async_t ended;
	pthread_t thread;
	int has_thread, error;
};

void job_start(struct job *job);

/* ---- clients_io.c, admin_io.c ---- */

extern const struct stream_service clients_service;

void clients_drop(struct served *cluster);

void admin_run(struct rpc_call *call);

#endif
