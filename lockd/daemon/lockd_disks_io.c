/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd_disks_io.c - the disks of lockd; see lockd_disks_io.h.
 */
#include "lockd/daemon/lockd_disks_io.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "diskhb/area.h"
#include "diskhb/write_order.h"
#include "host/clock.h"
#include "host/disk_identity.h"
#include "lockd/daemon/lockd_heartbeat_io.h"
#include "lockd/daemon/lockd_state_io.h"

/* The superblock of a disk that is being opened. */
#define TOKEN_OPEN (UINT64_C(1) << 59)
#define TOKEN_PARTS (LOCKD_TOKEN_ARBITER | LOCKD_TOKEN_LOCKS | LOCKD_TOKEN_STORE)
static_assert((HB_IO_TOKEN_MASK & (TOKEN_OPEN | TOKEN_PARTS)) == 0 && !(TOKEN_OPEN & TOKEN_PARTS),
	      "whose answer it is, is told by these bits");

enum {
	OPEN_TIMEOUT_MS = 5000,
	RETRY_MS = 5000,
	GRACE_LEAST_MS = 250,
	REINSTATE_EVERY_MS = 1000,
	/* A request of an iSCSI session that has not come back after so many of its timeouts: a new login
	 * makes the target forget it. */
	REINSTATE_AFTER_TIMEOUTS = 2,
	/* Limits for open requests. Named locks send one for each job, and must leave room for the
	 * one of the cluster lock. All parts must leave room for the heartbeat, whose round would
	 * fail otherwise. */
	LOCKS_AT_ONCE = 8,
	PARTS_AT_ONCE = 12,
};
static_assert((int)PARTS_AT_ONCE < (int)DISK_QUEUE_MAX, "room for the heartbeat");

enum path_state { PATH_SHUT, PATH_OPENING, PATH_READING, PATH_OPEN };

/* One --disk, whichever disk of the cluster is behind it. */
struct path {
	struct lockd *lockd;
	const char *url;
	enum path_state state;
	struct disk_opening *opening;
	struct disk *disk;
	uint32_t sector_bytes; /* 0: not known */
	struct lockd_disk *slot;
	mono_t next_try;
	struct err err, told;
	int is_missing; /* it could not be opened: whether it is what it should be is not known */
	int contradicts; /* its superblock is good, and does not fit its device, the other disks or the options */
	mono_t reinstate_next;
	unsigned parts;	      /* their requests that are not answered */
	unsigned outstanding; /* requests that were answered, and may still land */
	mono_t outstanding_since;
	int64_t took_ns, took_most_ns; /* the heartbeat's requests: the last one, the longest */
	uint64_t answers, faults;
};

struct lockd_paths {
	struct path paths[DISKS_MAX];
	int is_starting;
};

/* ---- judging ---- */

static int cluster_judge(struct path *path, const struct hb_area *area, struct err *err)
{
	const struct lockd *lockd = path->lockd;
	const struct hb_area *areas[DISKS_MAX + 1] = { area };
	const char *names[DISKS_MAX + 1] = { disk_name(path->disk) };
	struct disk_known known[DISKS_MAX + 1] = { { names[0], disk_facts(path->disk) } };
	size_t count = 1;
	int rc;

	/* S12: two clusters may have one key, and names of devices change. */
	if (lockd->options.cluster_name &&
	    strcmp(area->super.cluster_name, lockd->options.cluster_name) != 0)
		return err_set(err, RC_CONFIG,
			       "see where that path leads; use one of /dev/disk/by-id",
			       "%s: is the lock disk of cluster \"%s\", not of \"%s\"", names[0],
			       area->super.cluster_name, lockd->options.cluster_name);
	for (unsigned d = 0; d < DISKS_MAX; d++) {
		const struct lockd_disk *other = &lockd->disks[d];

		if (!other->disk)
			continue;
		areas[count] = &other->area;
		names[count] = disk_name(other->disk);
		known[count] = (struct disk_known){ names[count], disk_facts(other->disk) };
		count++;
	}
	rc = disk_identities_check(known, count, err);
	if (rc == 0)
		rc = area_set_check(areas, names, count, 1, err);
	if (rc)
		return rc;
	if (area->super.disks_count != lockd->options.disks_count)
		return err_set(err, RC_CONFIG, "name all of them, each by a --disk of its own",
			       "%s: cluster \"%s\" has %u disk(s), %u given", names[0],
			       area->super.cluster_name, area->super.disks_count,
			       lockd->options.disks_count);
	if (lockd->options.node > area->super.nodes_max)
		return err_set(err, RC_CONFIG, "give a number that the disk has a slot for",
			       "%s: node %u, but it has slots 1 to %u", names[0],
			       lockd->options.node, area->super.nodes_max);
	return 0;
}

/* lockd may have started without any disk (lockd_cluster_io.h). Other disks than it expects need a new process. */
static int expected_judge(const struct path *path, const struct hb_area *area, struct err *err)
{
	struct lockd *lockd = path->lockd;
	struct hb_area expected = { .super = lockd->super };
	const struct hb_area *areas[] = { area, &expected };
	const char *names[] = { disk_name(path->disk), "the former lock disk" };
	struct err old;

	expected.super.disk_index = 0;
	if (!lockd->disks_count || area_set_check(areas, names, 2, 1, err) == 0)
		return 0;
	if (!lockd->state)
		return err->rc; /* it comes here again when the parts have begun */
	/* The next process would refuse it. */
	if (lockd_state_image_check(lockd, path->disk, &area->super, &old)) {
		*err = old;
		return err->rc;
	}
	/* S8: it may be an image that a stranger has put back. */
	if (lockd->resting)
		return err_set(err, RC_CONFIG,
			       "if it was made anew, stop the packages and commands of this node; "
			       "lockd follows then",
			       "%s: is not the lock disk on which this node holds its locks",
			       names[0]);
	lockd->is_restarting |= !lockd->is_stopping;
	lockd->has_new_disks = 1;
	lockd_stop(lockd, "its lock disks were made anew");
	return err->rc;
}

static int facts_judge(const struct path *path, struct err *err)
{
	const struct disk_facts *facts = disk_facts(path->disk);

	if (facts->is_read_only)
		return err_set(err, RC_CONFIG, "make it writable", "%s: is read-only",
			       disk_name(path->disk));
	if (facts->sectors * facts->sector_bytes < SUPER_BYTES)
		return err_set(err, RC_CONFIG, "check the name; holdfast disk init prepares a disk",
			       "%s: has only %" PRIu64 " bytes, not a disk of Holdfast",
			       disk_name(path->disk), facts->sectors * facts->sector_bytes);
	return 0;
}

/* ---- opening ---- */

static void path_shut(struct path *path, const struct err *err)
{
	struct disk *disk = path->disk;
	int is_new = strcmp(path->told.text, err->text) != 0;

	path->disk = NULL;
	path->state = PATH_SHUT;
	path->err = *err;
	path->next_try = mono_add_ms(
		clock_now(), path->contradicts && path->lockd->paths->is_starting ? 0 : RETRY_MS);
	/* At the start the caller says it. The name is in the error. */
	if (!path->lockd->paths->is_starting && is_new) {
		path->told = *err;
		lockd_say(path->lockd, DAEMON_WARN, "%s; %s", err->text,
			  err->next[0] ? err->next : "it is tried again");
	}
	if (disk)
		disk_close(disk);
}

static void path_accept(struct path *path, const struct hb_area *area)
{
	struct lockd *lockd = path->lockd;
	unsigned d = area->super.disk_index - 1U;
	struct lockd_disk *slot = &lockd->disks[d];
	const struct hb_io_disk heartbeat_disk = { .disk = path->disk, .area = &slot->area };
	struct err unsafe;

	assert(d < DISKS_MAX && !slot->disk);
	slot->disk = path->disk;
	slot->area = *area;
	slot->is_known = 1;
	path->slot = slot;
	path->state = PATH_OPEN;
	path->told = (struct err){ 0 };
	if (lockd->disks_count == 0) {
		lockd->disks_count = area->super.disks_count;
		lockd->super = area->super;
		lockd->layout = area->layout;
	}
	if (write_order_check(disk_facts(path->disk), &unsafe))
		daemon_log(DAEMON_WARN, "%s: %s; %s", disk_name(path->disk), unsafe.text,
			   unsafe.next);
	if (!lockd->state)
		return; /* the parts have not begun */
	lockd_say(lockd, DAEMON_INFO, "disk %u is there: %s", d + 1, disk_name(path->disk));
	if (lockd->heartbeat)
		hb_io_disk_set(lockd->heartbeat, d, &heartbeat_disk);
	lockd_path(lockd, d, LOCKD_PATH_OPENED);
}

static void path_open(struct path *path);

static void super_read(struct path *path, const struct disk_answer *answer)
{
	const struct disk_facts *facts = disk_facts(path->disk);
	struct super_record super;
	struct disk_layout layout;
	struct hb_area area;
	struct err err;

	if (answer->rc) {
		err = *answer->err;
		path_shut(path, &err);
		return;
	}
	/* A plain file has sectors of the size that its superblock says. */
	if (facts->kind == DISK_FILE && strncmp(facts->id, "file.", 5) == 0 &&
	    super_in(answer->data, &super, &layout) == RECORD_OK &&
	    layout.sector_bytes != facts->sector_bytes) {
		struct disk *disk = path->disk;

		path->sector_bytes = layout.sector_bytes;
		path->disk = NULL;
		path_open(path);
		disk_close(disk);
		return;
	}
	if (area_read(&area, answer->data, disk_name(path->disk), facts->sector_bytes,
		      facts->sectors, &err) ||
	    area_key_take(&area, disk_name(path->disk), &path->lockd->key, &err)) {
		path_shut(path, &err);
		return;
	}
	path->contradicts = area_device_check(&area, disk_name(path->disk), facts->lasting, &err) ||
			    cluster_judge(path, &area, &err) || expected_judge(path, &area, &err);
	if (path->contradicts)
		path_shut(path, &err);
	else
		path_accept(path, &area);
}

static void path_opened(struct disk *disk, const struct err *failed, void *context)
{
	struct path *path = context;
	struct disk_request request = { .token = TOKEN_OPEN,
					.op = DISK_READ,
					.bytes = SUPER_BYTES };
	struct err err;

	path->opening = NULL;
	path->disk = disk;
	path->is_missing = !disk;
	if (!disk) {
		path_shut(path, failed);
		return;
	}
	request.deadline = mono_add_ms(clock_now(), OPEN_TIMEOUT_MS);
	path->state = PATH_READING;
	if (facts_judge(path, &err) || disk_submit(disk, &request, &err))
		path_shut(path, &err);
}

/* ---- answers ---- */

static void reinstate(struct path *path, mono_t now)
{
	struct err err;

	if (disk_facts(path->disk)->kind != DISK_ISCSI || mono_before(now, path->reinstate_next))
		return;
	path->reinstate_next = mono_add_ms(now, REINSTATE_EVERY_MS);
	/* What comes of it is told by the requests that follow. */
	(void)disk_reinstate(path->disk, &err);
}

static void session_look(struct path *path, const struct disk_answer *answer)
{
	struct lockd_disk *slot = path->slot;

	/* A target that is just starting refuses the login in many ways. */
	if (answer->kind == DISK_DONE &&
	    (answer->rc == RC_UNREACHABLE || (answer->rc && slot->is_lost))) {
		if (!slot->is_lost && disk_facts(path->disk)->kind == DISK_ISCSI) {
			slot->is_lost = 1;
			lockd_say(path->lockd, DAEMON_WARN, "disk %u: %s; logging in again",
				  slot->index + 1, answer->err->text);
			lockd_path(path->lockd, slot->index, LOCKD_PATH_LOST);
		}
		reinstate(path, answer->ended_at);
	} else if (answer->kind == DISK_DONE && answer->rc == 0 && slot->is_lost) {
		slot->is_lost = 0;
		lockd_say(path->lockd, DAEMON_INFO, "disk %u: logged in again", slot->index + 1);
		lockd_path(path->lockd, slot->index, LOCKD_PATH_BACK);
	}
}

/* The heartbeat tells only that a disk fails. What needs the admin is told in full, once. */
static void fault_tell(struct path *path, const struct disk_answer *answer)
{
	const struct disk_facts *facts = disk_facts(path->disk);
	const int is_misfit = answer->kind == DISK_DONE && answer->rc == RC_CONFIG &&
			      !path->told.rc;
	/* The wait for a write that tgtd still has may outlast the request. */
	const int is_awaiting = facts->kind == DISK_SG && facts->can_await &&
				answer->rc == RC_UNREACHABLE &&
				strcmp(path->told.text, answer->err->text) != 0;

	if ((!is_misfit && !is_awaiting) || path->slot->is_lost)
		return;
	path->told = *answer->err;
	lockd_say(path->lockd, DAEMON_WARN, "%s; %s", path->told.text,
		  path->told.next[0] ? path->told.next : "it is tried again");
}

static void answer_count(struct path *path, const struct disk_answer *answer)
{
	if (answer->kind == DISK_LATE) {
		path->outstanding -= path->outstanding > 0;
		return;
	}
	path->answers++;
	path->faults += answer->rc != 0;
	if (answer->is_outstanding && path->outstanding++ == 0)
		path->outstanding_since = answer->ended_at;
	if (answer->rc || mono_is_never(answer->submitted_at))
		return;
	path->took_ns = answer->ended_at.ns - answer->submitted_at.ns;
	if (path->took_most_ns < path->took_ns)
		path->took_most_ns = path->took_ns;
}

static void answered(struct disk *disk, const struct disk_answer *answer, void *context)
{
	struct path *path = context;

	/* Of a disk that was let go: a file that is opened anew, a part's request at the end. */
	if (disk != path->disk)
		return;
	if (answer->token & TOKEN_OPEN) {
		if (answer->kind == DISK_DONE)
			super_read(path, answer);
		return;
	}
	if (!path->slot)
		return;
	if (answer->kind == DISK_DONE && (answer->token & TOKEN_PARTS))
		path->parts--;
	/* Each read of the heartbeat begins with the superblock. */
	if ((answer->token & HB_IO_TOKEN_BIT) && answer->kind == DISK_DONE &&
	    answer->op == DISK_READ && answer->rc == 0)
		path->slot->is_changed = memcmp(answer->data, path->slot->area.block,
						RECORD_BYTES) != 0;
	answer_count(path, answer);
	session_look(path, answer);
	fault_tell(path, answer);
	lockd_answered(path->lockd, path->slot->index, answer);
}

/* ---- from outside ---- */

static void path_open(struct path *path)
{
	const struct lockd_options *options = &path->lockd->options;
	const struct disk_options disk = { .open_timeout_ms = OPEN_TIMEOUT_MS,
					   .sector_bytes = path->sector_bytes,
					   .follows_former = 1,
					   .nexus = options->nexus };
	struct err err;

	path->state = PATH_OPENING;
	if (disk_open_start(&path->lockd->loop, path->url, &disk, path_opened, answered, path,
			    &path->opening, &err))
		path_shut(path, &err);
}

static struct path *path_of(struct lockd *lockd, unsigned d)
{
	struct path *path = lockd->paths->paths;

	while (path->slot != &lockd->disks[d])
		path++;
	return path;
}

int lockd_submit(struct lockd *lockd, unsigned d, const struct disk_request *request,
		 struct err *err)
{
	struct path *path;
	unsigned most = request->token & LOCKD_TOKEN_LOCKS ? LOCKS_AT_ONCE : PARTS_AT_ONCE;
	int rc;

	assert(d < lockd->disks_count && (request->token & TOKEN_PARTS) &&
	       !(request->token & HB_IO_TOKEN_BIT));
	if (!lockd->disks[d].disk)
		return err_set(err, RC_UNREACHABLE, NULL, "disk %u is missing", d + 1);
	if (request->op == DISK_WRITE && lockd->disks[d].is_changed)
		return err_set(err, RC_STATE, "see holdfast disk show",
			       "disk %u has another superblock; it is not written", d + 1);
	path = path_of(lockd, d);
	if (path->parts >= most)
		return err_set(err, RC_BUSY, NULL, "disk %u: %u requests wait already", d + 1,
			       path->parts);
	rc = disk_submit(path->disk, request, err);
	if (rc == 0)
		path->parts++;
	return rc;
}

static int paths_settled(const struct lockd_paths *paths, unsigned count)
{
	for (unsigned i = 0; i < count; i++)
		if (paths->paths[i].state == PATH_OPENING || paths->paths[i].state == PATH_READING)
			return 0;
	return 1;
}

/* The reason not to start; NULL when there is none. A majority does without a disk that is missing or damaged.
 * Without a majority, damage is told first. */
static const struct err *paths_judge(const struct lockd_paths *paths, unsigned count)
{
	const struct err *missing = NULL;
	unsigned open = 0;

	for (unsigned i = 0; i < count; i++) {
		const struct path *path = &paths->paths[i];

		if (path->state == PATH_OPEN)
			open++;
		else if (path->contradicts)
			return &path->err;
		else if (!missing || (path->err.rc == RC_CONFIG && !path->is_missing))
			missing = &path->err;
	}
	return open > count / 2 ? NULL : missing;
}

static void grace_ends(uv_timer_t *timer)
{
	*(int *)timer->data = 1;
	uv_stop(timer->loop);
}

/* The commands of a former lockd wait for this one. So a disk that hangs must not hold it up. */
static void paths_await(struct lockd *lockd, int are_optional)
{
	static uv_timer_t grace;
	const unsigned count = lockd->options.disks_count;
	int is_over = 0;

	while (!are_optional && !paths_settled(lockd->paths, count) &&
	       paths_judge(lockd->paths, count))
		uv_run(&lockd->loop, UV_RUN_ONCE);
	uv_timer_init(&lockd->loop, &grace);
	grace.data = &is_over;
	uv_update_time(&lockd->loop);
	uv_timer_start(&grace, grace_ends, MAX(lockd->options.interval_ms, GRACE_LEAST_MS), 0);
	while (!is_over && !paths_settled(lockd->paths, count))
		uv_run(&lockd->loop, UV_RUN_ONCE);
	uv_close((uv_handle_t *)&grace, NULL);
}

int lockd_disks_open(struct lockd *lockd, int are_optional, struct err *err)
{
	unsigned count = lockd->options.disks_count;
	const struct err *why;

	lockd->paths = calloc(1, sizeof *lockd->paths);
	if (!lockd->paths)
		abort();
	lockd->paths->is_starting = 1;
	for (unsigned d = 0; d < DISKS_MAX; d++)
		lockd->disks[d] = (struct lockd_disk){ .lockd = lockd, .index = d };
	for (unsigned i = 0; i < count; i++) {
		struct path *path = &lockd->paths->paths[i];

		path->lockd = lockd;
		path->url = lockd->options.disks[i];
		path->reinstate_next = (mono_t){ 0 };
		err_set(&path->err, RC_TIMEOUT, "it is waited for",
			"disk number %u has not answered yet", i + 1);
		path_open(path);
	}
	paths_await(lockd, are_optional);
	lockd->paths->is_starting = 0;
	why = paths_judge(lockd->paths, count);
	if (why) {
		*err = *why;
		return why->rc;
	}
	for (unsigned i = 0; i < count; i++)
		if (lockd->paths->paths[i].state == PATH_SHUT)
			path_shut(&lockd->paths->paths[i], &lockd->paths->paths[i].err);
	return 0;
}

int lockd_disks_suffice(const struct lockd *lockd)
{
	return !paths_judge(lockd->paths, lockd->options.disks_count);
}

const struct lockd_disk *lockd_disk_given(const struct lockd *lockd, unsigned i)
{
	return lockd->paths->paths[i].slot;
}

void lockd_disks_look(struct lockd *lockd, mono_t now)
{
	for (unsigned i = 0; i < lockd->options.disks_count; i++) {
		struct path *path = &lockd->paths->paths[i];

		if (path->state == PATH_SHUT && mono_reached(now, path->next_try))
			path_open(path);
		else if (path->state == PATH_OPEN && path->outstanding > 0 &&
			 mono_reached(now,
				      mono_add_ms(path->outstanding_since,
						  REINSTATE_AFTER_TIMEOUTS *
							  (int64_t)lockd->options.io_timeout_ms)))
			reinstate(path, now);
	}
}

static const char *path_word(const struct path *path)
{
	return path->state != PATH_OPEN ? "missing"
	       : path->slot->is_lost	? "lost"
	       : path->outstanding > 0	? "hangs"
	       : path->slot->is_failed	? "failed"
					: "good";
}

int lockd_disks_hang(const struct lockd *lockd)
{
	for (unsigned i = 0; i < lockd->options.disks_count; i++)
		if (lockd->paths->paths[i].outstanding > 0)
			return disk_any_waits();
	return 0;
}

int lockd_disks_work(const struct lockd *lockd)
{
	unsigned good = 0;

	for (unsigned i = 0; lockd->paths && i < lockd->options.disks_count; i++)
		good += strcmp(path_word(&lockd->paths->paths[i]), "good") == 0;
	return 2 * good > lockd->options.disks_count;
}

static json_t *path_json(const struct path *path)
{
	json_t *object = json_object();
	const struct lockd_disk *slot = path->slot;
	struct err unsafe;

	if (path->state != PATH_OPEN) {
		json_object_set_new(object, "state", json_string(path_word(path)));
		json_object_set_new(object, "why", json_string(path->err.text));
		return object;
	}
	json_object_set_new(object, "disk", json_integer(slot->index + 1));
	json_object_set_new(object, "url", json_string(disk_name(path->disk)));
	json_object_set_new(object, "state", json_string(path_word(path)));
	json_object_set_new(object, "forged",
			    json_boolean(mono_before(clock_now(), slot->forged_until)));
	json_object_set_new(object, "id", json_string(disk_facts(path->disk)->id));
	if (write_order_check(disk_facts(path->disk), &unsafe))
		json_object_set_new(
			object, "unsafe",
			json_pack("{s:s, s:s}", "text", unsafe.text, "next", unsafe.next));
	json_object_set_new(object, "requests", json_integer((json_int_t)path->answers));
	json_object_set_new(object, "failed", json_integer((json_int_t)path->faults));
	json_object_set_new(object, "last_us", json_integer(path->took_ns / 1000));
	json_object_set_new(object, "longest_us", json_integer(path->took_most_ns / 1000));
	return object;
}

json_t *lockd_disks_json(const struct lockd *lockd)
{
	json_t *array = json_array();

	for (unsigned i = 0; i < lockd->options.disks_count; i++)
		json_array_append_new(array, path_json(&lockd->paths->paths[i]));
	return array;
}

void lockd_disks_close(struct lockd *lockd)
{
	for (unsigned i = 0; lockd->paths && i < lockd->options.disks_count; i++) {
		struct path *path = &lockd->paths->paths[i];
		struct disk *disk = path->disk;

		if (path->opening)
			disk_open_cancel(path->opening);
		path->opening = NULL;
		if (path->slot)
			path->slot->disk = NULL;
		path->disk = NULL;
		if (disk)
			disk_close(disk);
	}
}
