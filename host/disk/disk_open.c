/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * disk_open.c - open a disk: start its worker, and wait for it or not; see host/disk.h.
 */
#include <assert.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "host/clock.h"
#include "host/disk/disk_loop.h"
#include "host/disk/iscsi_url.h"

/* ---- the path ---- */

static struct path *path_create(const char *url, const char *name,
				const struct disk_options *options,
				const struct disk_backend_ops *ops)
{
	struct path *path = calloc(1, sizeof *path);

	if (!path)
		return NULL;
	pthread_mutex_init(&path->lock, NULL);
	path->references = 1;
	path->ops = ops;
	path->open_timeout_ms = options->open_timeout_ms;
	snprintf(path->name, sizeof path->name, "%s", name);
	path->spec.name = path->name;
	path->spec.options = *options;
	snprintf(path->spec.initiator, sizeof path->spec.initiator, "%s",
		 options->initiator ? options->initiator : "");
	path->spec.options.initiator = path->spec.initiator;
	path->spec.wake = &path->wake;
	path->wake.fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	path->opened_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	path->news_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	path->url = strdup(url);
	if (path->wake.fd < 0 || path->opened_fd < 0 || path->news_fd < 0 || !path->url) {
		path_release(path);
		return NULL;
	}
	return path;
}

/* Let the worker go, wherever it is. */
static void path_abandon(struct path *path)
{
	pthread_mutex_lock(&path->lock);
	path->is_closing = 1;
	atomic_store(&path->wake.is_interrupted, 1);
	path_wake(path);
	pthread_mutex_unlock(&path->lock);
	path_release(path);
}

/* Wait until the worker has opened the disk or the time is over. */
static int path_await_open(struct path *path, struct disk_facts *facts, struct err *err)
{
	mono_t deadline = mono_add_ms(clock_now(), path->open_timeout_ms);
	int is_over = 0;

	while (!is_over) {
		struct pollfd fd = { .fd = path->opened_fd, .events = POLLIN };
		int64_t left_ms = mono_left_ms(clock_now(), deadline);

		if (left_ms == 0)
			return err_set(err, RC_TIMEOUT, "look at the disk and its path",
				       "%s: not open after %lld ms", path->name,
				       (long long)path->open_timeout_ms);
		poll(&fd, 1, left_ms < INT_MAX ? (int)left_ms : INT_MAX);
		pthread_mutex_lock(&path->lock);
		is_over = path->is_open_over;
		pthread_mutex_unlock(&path->lock);
	}
	if (path->open_rc != 0) {
		*err = path->open_err;
		return path->open_rc;
	}
	*facts = path->facts;
	return 0;
}

/* The worker has opened the path: make it a disk of the loop, or let it go. */
static int path_opened(struct path *path, struct disk *opened, uv_loop_t *loop, struct err *err)
{
	int rc = disk_join_loop(opened, loop, err);

	if (rc != 0)
		path_abandon(path);
	return rc;
}

/* A disk whose worker opens it, or NULL and the reason. */
static struct disk *path_begin(const char *url, const char *name,
			       const struct disk_options *options,
			       const struct disk_backend_ops *ops, disk_handler *handler,
			       void *context, struct err *err)
{
	struct path *path = path_create(url, name, options, ops);
	struct disk *opened = calloc(1, sizeof *opened);
	int rc;

	assert(options->open_timeout_ms > 0);
	if (!path || !opened) {
		err_set(err, RC_INTERNAL, NULL, "%s: out of memory or descriptors", name);
		goto no_worker;
	}
	rc = path_start_worker(path);
	if (rc != 0) {
		err_set(err, RC_INTERNAL, NULL, "%s: no thread: %s", name, strerror(rc));
		goto no_worker;
	}
	opened->handler = handler;
	opened->context = context;
	opened->is_read_only_wanted = options->read_only;
	opened->path = path;
	return opened;
no_worker:
	if (path)
		path_release(path);
	free(opened);
	return NULL;
}

int disk_open_backend(uv_loop_t *loop, const char *url, const char *name,
		      const struct disk_options *options, const struct disk_backend_ops *ops,
		      disk_handler *handler, void *context, struct disk **disk, struct err *err)
{
	struct disk *opened = path_begin(url, name, options, ops, handler, context, err);
	int rc;

	if (!opened)
		return err->rc;
	rc = path_await_open(opened->path, &opened->facts, err);
	if (rc != 0) {
		path_abandon(opened->path);
		free(opened);
		return rc;
	}
	rc = path_opened(opened->path, opened, loop, err);
	if (rc == 0)
		*disk = opened;
	return rc;
}

static const struct disk_backend_ops *backend_find(const char *url,
						   const struct disk_options *options, char *name,
						   size_t size, struct err *err)
{
	if (url[0] == '/') {
		snprintf(name, size, "%s", url);
		return &disk_file_ops;
	}
	if (!iscsi_url_is(url)) {
		err_set(err, RC_CONFIG, "name a path from the root (/...) or iscsi://host/iqn/lun",
			"\"%.*s\" is not a disk", (int)strcspn(url, "%"), url);
		return NULL;
	}
	iscsi_url_show(url, name, size);
	if (options->initiator && strlen(options->initiator) >= ISCSI_NAME_BYTES) {
		err_set(err, RC_CONFIG, NULL, "%s: an initiator name has at most %d bytes", name,
			ISCSI_NAME_BYTES - 1);
		return NULL;
	}
	return &disk_iscsi_ops;
}

int disk_open(uv_loop_t *loop, const char *url, const struct disk_options *options,
	      disk_handler *handler, void *context, struct disk **disk, struct err *err)
{
	char name[DISK_NAME_BYTES];
	const struct disk_backend_ops *ops = backend_find(url, options, name, sizeof name, err);

	return ops ? disk_open_backend(loop, url, name, options, ops, handler, context, disk, err)
		   : RC_CONFIG;
}

/* ---- opening without waiting ---- */

struct disk_opening {
	uv_poll_t poll;
	struct boot_timer timer;
	int open_handles;
	uv_loop_t *loop;
	struct path *path;
	struct disk *disk; /* as far as it is known; of the opening until it is handed out */
	disk_opened *opened;
};

static void opening_handle_closed(struct disk_opening *opening)
{
	if (--opening->open_handles == 0)
		free(opening);
}

static void opening_poll_closed(uv_handle_t *handle)
{
	opening_handle_closed(handle->data);
}

static void opening_timer_closed(struct boot_timer *timer)
{
	opening_handle_closed(timer->data);
}

static void opening_end(struct disk_opening *opening)
{
	uv_close((uv_handle_t *)&opening->poll, opening_poll_closed);
	boot_timer_close(&opening->timer, opening_timer_closed);
}

static void opening_fail(struct disk_opening *opening, const struct err *err)
{
	disk_opened *opened = opening->opened;
	void *context = opening->disk->context;

	disk_open_cancel(opening);
	opened(NULL, err, context);
}

static void opening_polled(uv_poll_t *poll, int, int)
{
	struct disk_opening *opening = poll->data;
	struct path *path = opening->path;
	struct disk *disk = opening->disk;
	disk_opened *opened = opening->opened;
	void *context = disk->context;
	struct err err;

	pthread_mutex_lock(&path->lock);
	err = path->open_err;
	err.rc = path->open_rc;
	disk->facts = path->facts;
	pthread_mutex_unlock(&path->lock);
	if (err.rc != 0) {
		opening_fail(opening, &err);
		return;
	}
	opening_end(opening);
	if (path_opened(path, disk, opening->loop, &err) != 0)
		opened(NULL, &err, context);
	else
		opened(disk, NULL, context);
}

static void opening_late(struct boot_timer *timer)
{
	struct disk_opening *opening = timer->data;
	struct err err;

	err_set(&err, RC_TIMEOUT, "look at the disk and its path", "%s: not open after %lld ms",
		opening->path->name, (long long)opening->path->open_timeout_ms);
	opening_fail(opening, &err);
}

void disk_open_cancel(struct disk_opening *opening)
{
	opening_end(opening);
	path_abandon(opening->path);
	free(opening->disk);
}

int disk_open_start(uv_loop_t *loop, const char *url, const struct disk_options *options,
		    disk_opened *opened, disk_handler *handler, void *context,
		    struct disk_opening **opening, struct err *err)
{
	char name[DISK_NAME_BYTES];
	const struct disk_backend_ops *ops = backend_find(url, options, name, sizeof name, err);
	struct disk_opening *made;
	int rc;

	if (!ops)
		return RC_CONFIG;
	made = calloc(1, sizeof *made);
	if (!made)
		return err_set(err, RC_INTERNAL, NULL, "%s: out of memory", name);
	made->disk = path_begin(url, name, options, ops, handler, context, err);
	if (!made->disk) {
		free(made);
		return err->rc;
	}
	made->path = made->disk->path;
	made->loop = loop;
	made->opened = opened;
	made->poll.data = made;
	made->open_handles = 2;
	if (boot_timer_init(&made->timer, loop, opening_late, made) != 0) {
		path_abandon(made->path);
		free(made->disk);
		free(made);
		return err_set(err, RC_INTERNAL, NULL, "%s: no timer", name);
	}
	boot_timer_set(&made->timer, mono_add_ms(clock_now(), made->path->open_timeout_ms));
	rc = uv_poll_init(loop, &made->poll, made->path->opened_fd);
	/* An eventfd can be polled. */
	assert(rc == 0);
	made->poll.data = made;
	uv_poll_start(&made->poll, UV_READABLE, opening_polled);
	*opening = made;
	return 0;
}
