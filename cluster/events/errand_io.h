/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * errand_io.h - work that may wait, done in order by a thread of ordinary priority.
 *
 * Callers: the files of this folder and of cluster/addresses.
 * The thread is not one of libuv's, so what hangs here holds up no store.
 * Ownership: a queue lives as long as the process. An errand is the queue's from errand_add() until its `done`.
 */
#ifndef HOLDFAST_ERRAND_IO_H
#define HOLDFAST_ERRAND_IO_H

#include <stdatomic.h>
#include <uv.h>

#include "base/err.h"
#include "base/mono.h"

enum { ERRANDS_MAX = 128 };

struct errand {
	void (*work)(struct errand *errand); /* in the thread */
	void (*done)(struct errand *errand); /* then on the loop */
};

/* A ring without a lock: the loop never waits for a thread of lower priority. */
struct errands {
	int keeps_priority; /* the thread has that of the loop instead */
	struct errand *ring[ERRANDS_MAX];
	unsigned added, finished;
	atomic_uint worked;
	uv_sem_t waiting;
	/* An eventfd. With a uv_async_t the loop would spin until the thread has finished sending. */
	int news_fd;
	uv_poll_t news;
};

/* Start the thread of a zeroed queue. 0 or RC_INTERNAL. */
int errands_begin(struct errands *errands, uv_loop_t *loop, struct err *err);

/* How many are not done yet. */
unsigned errands_open(const struct errands *errands);

/* Fewer than ERRANDS_MAX must be open. */
void errand_add(struct errands *errands, struct errand *errand);

/* Before the process ends: wait until the thread has nothing left, or until the deadline. */
void errands_await(struct errands *errands, mono_t deadline);

#endif
