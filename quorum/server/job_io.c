/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * job_io.c - work that may wait for a disk; see arbiterd.h.
 *
 * Not libuv's pool: a few hung files would take all of its threads.
 */
#include <stdlib.h>

#include "quorum/server/arbiterd.h"

enum { STACK_BYTES = 256 * 1024 };

static void *job_run(void *context)
{
	struct job *job = context;

	job->error = job->work(job);
	uv_async_send(&job->ended);
	return NULL;
}

static void job_free(uv_handle_t *ended)
{
	free(ended->data);
}

static void job_ended(uv_async_t *ended)
{
	struct job *job = ended->data;

	if (job->has_thread)
		pthread_join(job->thread, NULL);
	job->done(job, job->error);
	uv_close((uv_handle_t *)ended, job_free);
}

void job_start(struct job *job)
{
	pthread_attr_t attributes;
	int error;

	if (uv_async_init(uv_default_loop(), &job->ended, job_ended) ||
	    pthread_attr_init(&attributes))
		abort();
	job->ended.data = job;
	pthread_attr_setstacksize(&attributes, STACK_BYTES);
	error = pthread_create(&job->thread, &attributes, job_run, job);
	pthread_attr_destroy(&attributes);
	job->has_thread = !error;
	if (error) {
		job->error = error;
		uv_async_send(&job->ended);
	}
}
