/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * errand_io.c - a queue of work and its thread; see errand_io.h.
 */
#include "cluster/events/errand_io.h"

#include <assert.h>
#include <errno.h>
#include <sched.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>

#include "host/clock.h"

enum { STACK_BYTES = 1 << 20 };

static void thread_run(void *arg)
{
	struct errands *errands = arg;

	/* Both concern this thread alone, and the programs that it starts. */
	if (!errands->keeps_priority)
		sched_setscheduler(0, SCHED_OTHER, &(struct sched_param){ 0 });
	prctl(PR_SET_IO_FLUSHER, 0, 0, 0, 0);
	for (;;) {
		struct errand *errand;

		uv_sem_wait(&errands->waiting);
		errand = errands->ring[errands->worked % ERRANDS_MAX];
		errand->work(errand);
		errands->worked++;
		eventfd_write(errands->news_fd, 1);
	}
}

static void news_take(uv_poll_t *news, int, int)
{
	struct errands *errands = news->data;
	eventfd_t count;

	eventfd_read(errands->news_fd, &count);
	while (errands->finished != errands->worked) {
		struct errand *errand = errands->ring[errands->finished++ % ERRANDS_MAX];

		errand->done(errand);
	}
}

int errands_begin(struct errands *errands, uv_loop_t *loop, struct err *err)
{
	const uv_thread_options_t options = { UV_THREAD_HAS_STACK_SIZE, STACK_BYTES };
	uv_thread_t thread;
	int rc = uv_sem_init(&errands->waiting, 0);

	errands->news.data = errands;
	errands->news_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (errands->news_fd < 0)
		rc = -errno;
	if (rc == 0)
		rc = uv_poll_init(loop, &errands->news, errands->news_fd);
	if (rc == 0)
		rc = uv_poll_start(&errands->news, UV_READABLE, news_take);
	if (rc == 0)
		rc = uv_thread_create_ex(&thread, &options, thread_run, errands);
	return rc ? err_set(err, RC_INTERNAL, "raise TasksMax= or LimitMEMLOCK=", "a thread: %s",
			    uv_strerror(rc))
		  : 0;
}

unsigned errands_open(const struct errands *errands)
{
	return errands->added - errands->finished;
}

void errand_add(struct errands *errands, struct errand *errand)
{
	assert(errands_open(errands) < ERRANDS_MAX);
	errands->ring[errands->added++ % ERRANDS_MAX] = errand;
	uv_sem_post(&errands->waiting);
}

void errands_await(struct errands *errands, mono_t deadline)
{
	while (errands->worked != errands->added && !mono_reached(clock_now(), deadline))
		clock_sleep_until(mono_add_ms(clock_now(), 1));
}
