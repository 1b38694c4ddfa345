/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * disk_submit.c - take a request in, if it can be done at all; begin a session anew. See host/disk.h.
 */
#include <stdlib.h>
#include <string.h>

#include "host/clock.h"
#include "host/disk/disk_loop.h"

enum { BUFFER_ALIGN_BYTES = 4096 };

static int check_sectors(const struct disk *disk, const struct disk_request *request,
			 struct err *err)
{
	const struct disk_facts *facts = &disk->facts;
	const char *name = disk->path->name;
	uint64_t count = request->bytes / facts->sector_bytes;

	if (request->bytes == 0 || request->bytes > DISK_BYTES_MAX ||
	    request->bytes % facts->sector_bytes != 0)
		return err_set(err, RC_CONFIG, NULL, "%s: %u bytes are not whole sectors of %u",
			       name, request->bytes, facts->sector_bytes);
	if (request->sector >= facts->sectors || count > facts->sectors - request->sector)
		return err_set(err, RC_CONFIG, NULL,
			       "%s: sectors %llu to %llu lie behind its end (%llu sectors)", name,
			       (unsigned long long)request->sector,
			       (unsigned long long)(request->sector + count - 1),
			       (unsigned long long)facts->sectors);
	if (request->op == DISK_WRITE && (facts->is_read_only || disk->is_read_only_wanted))
		return err_set(err, RC_CONFIG, NULL, "%s: is read-only", name);
	return 0;
}

static int check_scsi(const struct disk *disk, const struct disk_request *request, struct err *err)
{
	const char *name = disk->path->name;

	if (!disk->facts.has_scsi)
		return err_set(err, RC_CONFIG, "use a SCSI disk or an iSCSI URL",
			       "%s: takes no SCSI commands", name);
	if (request->cdb_bytes < 6 || request->cdb_bytes > DISK_CDB_BYTES_MAX ||
	    request->bytes > DISK_BYTES_MAX ||
	    (request->bytes == 0) != (request->direction == DISK_NO_DATA))
		return err_set(err, RC_CONFIG, NULL,
			       "%s: a command of %u bytes with %u bytes of data is malformed", name,
			       request->cdb_bytes, request->bytes);
	if (request->direction == DISK_TO_DEVICE && disk->is_read_only_wanted)
		return err_set(err, RC_CONFIG, NULL, "%s: was opened read-only", name);
	return 0;
}

static int check_request(const struct disk *disk, const struct disk_request *request,
			 struct err *err)
{
	switch (request->op) {
	case DISK_READ:
	case DISK_WRITE:
		return check_sectors(disk, request, err);
	case DISK_FLUSH:
		if (request->bytes != 0)
			return err_set(err, RC_CONFIG, NULL, "%s: a flush has no data",
				       disk->path->name);
		return 0;
	case DISK_SCSI:
		return check_scsi(disk, request, err);
	}
	return err_set(err, RC_CONFIG, NULL, "%s: unknown operation", disk->path->name);
}

/* A free slot: the one whose buffer fits best, so that buffers need not grow for ever. */
static struct slot *slot_pick(struct path *path, uint32_t bytes)
{
	struct slot *best = NULL;

	for (size_t i = 0; i < PATH_SLOTS; i++) {
		struct slot *slot = &path->slots[i];

		if (slot->state != SLOT_FREE)
			continue;
		if (!best || (best->capacity < bytes
				      ? slot->capacity > best->capacity
				      : slot->capacity >= bytes && slot->capacity < best->capacity))
			best = slot;
	}
	return best;
}

static int slot_grow(struct slot *slot, uint32_t bytes)
{
	size_t capacity = BUFFER_ALIGN_BYTES;
	void *grown;

	if (slot->capacity >= bytes)
		return 0;
	while (capacity < bytes)
		capacity *= 2;
	if (posix_memalign(&grown, BUFFER_ALIGN_BYTES, capacity) != 0)
		return RC_INTERNAL;
	free(slot->job.data);
	slot->job.data = grown;
	slot->capacity = capacity;
	return 0;
}

static void slot_fill(struct slot *slot, const struct disk_request *request)
{
	struct disk_job *job = &slot->job;
	int is_out = request->op == DISK_WRITE ||
		     (request->op == DISK_SCSI && request->direction == DISK_TO_DEVICE);

	slot->is_answered = 0;
	slot->urgent_at = request->urgent_at.ns ? request->urgent_at : MONO_NEVER;
	slot->token = request->token;
	job->op = request->op;
	job->deadline = request->deadline;
	job->sector = request->sector;
	job->bytes = request->bytes;
	job->direction = request->direction;
	job->cdb_bytes = request->cdb_bytes;
	memcpy(job->cdb, request->cdb, sizeof job->cdb);
	if (is_out)
		memcpy(job->data, request->data, request->bytes);
	else if (request->bytes > 0) /* nobody gets to see what the last request left */
		memset(job->data, 0, request->bytes);
}

static unsigned count_unanswered(const struct path *path)
{
	unsigned count = 0;

	for (size_t i = 0; i < PATH_SLOTS; i++)
		if (path->slots[i].state != SLOT_FREE && !path->slots[i].is_answered)
			count++;
	return count;
}

int disk_submit(struct disk *disk, const struct disk_request *request, struct err *err)
{
	struct path *path = disk->path;
	struct slot *slot;
	int rc;

	if (disk->is_closed)
		return err_set(err, RC_CANCELLED, NULL, "%s: is closed", path->name);
	rc = check_request(disk, request, err);
	if (rc != 0)
		return rc;
	pthread_mutex_lock(&path->lock);
	slot = count_unanswered(path) < DISK_QUEUE_MAX ? slot_pick(path, request->bytes) : NULL;
	if (!slot) {
		rc = err_set(err, RC_BUSY, NULL, "%s: %d requests wait already", path->name,
			     DISK_QUEUE_MAX);
	} else if (slot_grow(slot, request->bytes) != 0) {
		rc = err_set(err, RC_INTERNAL, NULL, "%s: out of memory", path->name);
	} else {
		slot_fill(slot, request);
		slot->order = path->next_order++;
		slot->state = SLOT_QUEUED;
	}
	pthread_mutex_unlock(&path->lock);
	if (rc != 0)
		return rc;
	disk_arm(disk);
	/* Last: the worker finds the lock free. */
	path_wake(path);
	return 0;
}

int disk_reinstate(struct disk *disk, struct err *err)
{
	struct path *path = disk->path;
	int rc = 0;

	if (!path->ops->reinstate)
		return err_set(err, RC_UNSUPPORTED, NULL, "%s: has no session to start anew",
			       path->name);
	pthread_mutex_lock(&path->lock);
	if (path->is_reinstate_wanted || path->is_reinstating) {
		rc = err_set(err, RC_BUSY, NULL, "%s: a login is under way", path->name);
	} else {
		struct slot *slot;

		while ((slot = path_first(path, SLOT_QUEUED))) {
			disk_result_init(&slot->result);
			disk_result_fail(&slot->result, RC_UNREACHABLE, NULL,
					 "%s: the session was given up before its turn came",
					 path->name);
			slot->ended_at = clock_now();
			slot->state = SLOT_ENDED;
		}
		path->is_reinstate_wanted = 1;
		atomic_store(&path->wake.is_interrupted, 1);
		path_wake(path);
		path_notify(path);
	}
	pthread_mutex_unlock(&path->lock);
	return rc;
}
