/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * disk.c - the loop side of a disk: answers, deadlines, the end; see host/disk.h.
 *
 * Nothing here waits for the device. The worker (disk_worker.c) is told of work by an eventfd and tells of
 * results by another. Handlers are called by disk_turn() and by disk_close(), without the lock. A
 * handler may change anything, and may close the disk.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "host/clock.h"
#include "host/disk/disk_loop.h"

enum {
	/* How long the loop looks after a worker that is to end, for the sake of its logout. */
	CLOSE_GRACE_MS = 1000,
};

/* ---- telling ---- */

/* What is to be told next, oldest request first; the lock is held. */
static struct slot *next_news(struct path *path, mono_t now)
{
	struct slot *news = NULL;

	for (size_t i = 0; i < PATH_SLOTS; i++) {
		struct slot *slot = &path->slots[i];
		int is_due = !slot->is_answered && mono_reached(now, slot->job.deadline);

		if ((slot->state == SLOT_ENDED ||
		     (slot->state == SLOT_LIMBO && !slot->is_answered) ||
		     (slot->state == SLOT_QUEUED && is_due) ||
		     (slot->state == SLOT_RUNNING && is_due)) &&
		    (!news || slot->order < news->order))
			news = slot;
	}
	return news;
}

/* Did the deadline pass first, whatever has come of it since? However late the loop is, it says the
 * same. */
static int is_overdue(const struct slot *slot)
{
	if (slot->is_answered)
		return 0;
	if (slot->state == SLOT_QUEUED || slot->state == SLOT_RUNNING)
		return 1;
	return !mono_is_never(slot->result.submitted_at) &&
	       mono_before(slot->job.deadline, slot->ended_at);
}

static void answer_timeout(const struct path *path, const struct slot *slot,
			   struct disk_answer *answer, struct err *err)
{
	answer->ended_at = clock_now();
	answer->submitted_at = MONO_NEVER;
	answer->is_outstanding = slot->state != SLOT_QUEUED;
	answer->err = err;
	if (slot->state == SLOT_QUEUED) {
		answer->rc = err_set(err, RC_TIMEOUT, NULL,
				     "%s: the request did not get its turn in time", path->name);
		return;
	}
	/* A worker that still runs owns the result and the stamp in it. The moment when it took the
	 * request is not later, which is the safe side (S7). */
	answer->submitted_at = slot->taken_at;
	answer->rc = err_set(err, RC_TIMEOUT, NULL, "%s: no answer within %lld ms", path->name,
			     (long long)mono_diff_ms(slot->taken_at, slot->job.deadline));
}

static void answer_result(const struct slot *slot, struct disk_answer *answer, struct err *err)
{
	const struct disk_result *result = &slot->result;

	answer->kind = slot->is_answered ? DISK_LATE : DISK_DONE;
	answer->rc = result->rc;
	answer->is_outstanding = result->is_outstanding;
	answer->submitted_at = result->submitted_at;
	answer->ended_at = slot->ended_at;
	answer->bytes = result->bytes;
	answer->data = result->bytes > 0 ? slot->job.data : NULL;
	answer->status = result->status;
	answer->sense_bytes = result->sense_bytes;
	memcpy(answer->sense, result->sense, sizeof answer->sense);
	*err = result->err;
	answer->err = result->rc != 0 ? err : NULL;
}

static void answer_cancelled(const struct path *path, const struct slot *slot,
			     struct disk_answer *answer, struct err *err)
{
	answer->rc = err_set(err, RC_CANCELLED, NULL, "%s: closed before there was an answer",
			     path->name);
	answer->err = err;
	answer->is_outstanding = slot->state != SLOT_QUEUED;
	answer->submitted_at = slot->state == SLOT_QUEUED ? MONO_NEVER : slot->taken_at;
	answer->ended_at = clock_now();
}

/* Tell about a slot. The lock is held, and again on return. */
static void tell(struct disk *disk, struct slot *slot, const struct disk_answer *answer)
{
	int is_over = slot->state == SLOT_QUEUED ||
		      (slot->state == SLOT_ENDED && !answer->is_outstanding);

	slot->is_answered = 1;
	/* The data of the answer lies in the slot: no other request gets it while it is told. */
	if (is_over)
		slot->state = SLOT_TELLING;
	pthread_mutex_unlock(&disk->path->lock);
	disk->handler(disk, answer, disk->context);
	pthread_mutex_lock(&disk->path->lock);
	if (!is_over)
		return;
	slot->state = SLOT_FREE;
	if (!mono_is_never(slot->urgent_at) && path_first(disk->path, SLOT_QUEUED))
		path_wake(disk->path);
}

void disk_arm(struct disk *disk)
{
	mono_t next = MONO_NEVER;

	pthread_mutex_lock(&disk->path->lock);
	for (size_t i = 0; i < PATH_SLOTS; i++) {
		const struct slot *slot = &disk->path->slots[i];

		if ((slot->state == SLOT_QUEUED || slot->state == SLOT_RUNNING) &&
		    !slot->is_answered)
			next = mono_min(next, slot->job.deadline);
	}
	pthread_mutex_unlock(&disk->path->lock);
	boot_timer_set(&disk->timer, next);
}

/* Tell all there is to tell. A handler may close the disk: the path stays until the loop turns. */
static void disk_turn(struct disk *disk)
{
	struct path *path = disk->path;
	struct slot *slot;

	pthread_mutex_lock(&path->lock);
	while (!disk->is_closed && (slot = next_news(path, clock_now()))) {
		struct disk_answer answer = { .kind = DISK_DONE,
					      .token = slot->token,
					      .op = slot->job.op };
		struct err err = { 0 };

		if (is_overdue(slot))
			answer_timeout(path, slot, &answer, &err);
		else
			answer_result(slot, &answer, &err);
		tell(disk, slot, &answer);
	}
	pthread_mutex_unlock(&path->lock);
	if (!disk->is_closed)
		disk_arm(disk);
}

/* ---- closing ---- */

static void handle_closed(struct disk *disk)
{
	if (--disk->open_handles == 0)
		free(disk);
}

static void news_closed(uv_handle_t *handle)
{
	handle_closed(handle->data);
}

static void timer_closed(struct boot_timer *timer)
{
	handle_closed(timer->data);
}

/* Leave the path to the worker, or free it when that has ended. */
static void disk_detach(struct disk *disk)
{
	struct path *path = disk->path;

	uv_close((uv_handle_t *)&disk->news, news_closed);
	path_release(path);
	disk->path = NULL;
	boot_timer_close(&disk->timer, timer_closed);
}

static int is_worker_over(struct path *path)
{
	int is_over;

	pthread_mutex_lock(&path->lock);
	is_over = path->is_worker_over;
	pthread_mutex_unlock(&path->lock);
	return is_over;
}

static void news_polled(uv_poll_t *news, int, int)
{
	struct disk *disk = news->data;
	eventfd_t count;

	eventfd_read(disk->path->news_fd, &count);
	if (!disk->is_closed)
		disk_turn(disk);
	else if (is_worker_over(disk->path))
		disk_detach(disk);
}

static void timer_fired(struct boot_timer *timer)
{
	struct disk *disk = timer->data;

	if (!disk->path)
		return;
	if (!disk->is_closed)
		disk_turn(disk);
	else
		disk_detach(disk);
}

static struct slot *first_unanswered(struct path *path)
{
	struct slot *first = NULL;

	for (size_t i = 0; i < PATH_SLOTS; i++) {
		struct slot *slot = &path->slots[i];

		if (slot->state != SLOT_FREE && !slot->is_answered &&
		    (!first || slot->order < first->order))
			first = slot;
	}
	return first;
}

void disk_close(struct disk *disk)
{
	struct path *path = disk->path;
	struct slot *slot;

	assert(!disk->is_closed);
	disk->is_closed = 1;
	pthread_mutex_lock(&path->lock);
	path->is_closing = 1;
	atomic_store(&path->wake.is_interrupted, 1);
	path_wake(path);
	while ((slot = first_unanswered(path))) {
		struct disk_answer answer = { .kind = DISK_DONE,
					      .token = slot->token,
					      .op = slot->job.op };
		struct err err = { 0 };

		if (slot->state == SLOT_ENDED && !is_overdue(slot))
			answer_result(slot, &answer, &err);
		else
			answer_cancelled(path, slot, &answer, &err);
		tell(disk, slot, &answer);
	}
	pthread_mutex_unlock(&path->lock);
	boot_timer_set(&disk->timer, mono_add_ms(clock_now(), CLOSE_GRACE_MS));
}

/* ---- beginning ---- */

int disk_join_loop(struct disk *disk, uv_loop_t *loop, struct err *err)
{
	int rc = boot_timer_init(&disk->timer, loop, timer_fired, disk);

	if (rc != 0) {
		free(disk);
		return err_set(err, RC_INTERNAL, NULL, "no timer: %s", strerror(-rc));
	}
	disk->open_handles = 1;
	rc = uv_poll_init(loop, &disk->news, disk->path->news_fd);
	if (rc != 0) {
		boot_timer_close(&disk->timer, timer_closed);
		return err_set(err, RC_INTERNAL, NULL, "the loop takes no handle: %s",
			       uv_strerror(rc));
	}
	disk->news.data = disk;
	uv_poll_start(&disk->news, UV_READABLE, news_polled);
	disk->open_handles = 2;
	return 0;
}

const struct disk_facts *disk_facts(const struct disk *disk)
{
	return &disk->facts;
}

const char *disk_name(const struct disk *disk)
{
	return disk->path->name;
}
