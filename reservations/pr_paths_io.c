/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_paths_io.c - the paths to one disk; see pr_paths_io.h.
 */
#include "reservations/pr_paths_io.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/text.h"
#include "host/boot_timer.h"
#include "host/clock.h"
#include "host/device.h"
#include "host/disk/iscsi_url.h"
#include "reservations/pr_cdb_wire.h"
#include "reservations/pr_core.h"
#include "reservations/pr_flaws_io.h"
#include "reservations/pr_sense_wire.h"

enum {
	PROBE_TOKEN = 0,
	PROBE_EVERY_MS = 1000,
	OPEN_TIMEOUT_MS = 5000,
	/* An open that timed out leaves a thread in the kernel, so it is not repeated soon. */
	OPEN_HUNG_PAUSE_MS = 10000,
};

struct path {
	struct pr_paths *paths;
	const char *url;		   /* NULL: this number is free */
	char member[MULTIPATH_PATH_BYTES]; /* the url, where a map has told it */
	struct disk_opening *opening;
	struct disk *disk;
	mono_t open_at, probed_at;
	unsigned pending; /* requests that have not ended */
	unsigned attentions;
	unsigned long errors; /* device_errors() at the last probe */
	unsigned
		own_errors; /* our commands since then that were answered with another status than GOOD */
	int is_up, is_probing;
	int is_broken; /* a request got no answer from the disk */
	struct err err;
};

struct pr_paths {
	struct pr_address address;
	const struct pr_paths_hooks *hooks;
	void *context;
	struct boot_timer timer;
	struct pr_facts facts;
	dev_t named;	 /* the device that the URL led to when its paths were chosen; 0: none */
	unsigned beyond; /* paths of the map for which there is no number */
	struct path list[PR_PATHS_MAX];
};

static dev_t named_now(const struct pr_paths *paths)
{
	struct stat st;

	return !paths->facts.is_session && stat(paths->address.url, &st) == 0 ? st.st_rdev : 0;
}

/* ---- one path ---- */

static unsigned path_number(const struct path *path)
{
	return (unsigned)(path - path->paths->list);
}

static void path_becomes(struct path *path, int is_up)
{
	if (path->is_up == is_up)
		return;
	path->is_up = is_up;
	path->paths->hooks->changed(path->paths->context, path_number(path), is_up);
}

static void path_close(struct path *path)
{
	struct disk *disk = path->disk;

	if (path->opening)
		disk_open_cancel(path->opening);
	path->opening = NULL;
	path->disk = NULL;
	if (disk)
		disk_close(disk);
}

static int path_submit(struct path *path, const struct disk_request *request)
{
	int rc = path->disk ? disk_submit(path->disk, request, &path->err) : RC_UNREACHABLE;

	path->pending += rc == 0;
	return rc;
}

static void path_probe(struct path *path)
{
	struct disk_request request = {
		.token = PROBE_TOKEN,
		.op = DISK_SCSI,
		.deadline = mono_add_ms(clock_now(), path->is_up
							     ? path->paths->address.io_timeout_ms
							     : OPEN_TIMEOUT_MS),
		.cdb_bytes = PR_CDB_BYTES,
		.direction = DISK_FROM_DEVICE,
	};

	request.bytes = pr_in_encode(PR_READ_KEYS, request.cdb);
	path->probed_at = clock_now();
	path->is_probing = path_submit(path, &request) == 0;
}

/* The disk has said on this path whether it reserves. Its first word holds. */
static void path_heard(struct path *path, int reserves)
{
	struct pr_facts *facts = &path->paths->facts;

	if (facts->reserves < 0)
		facts->reserves = reserves;
	if (facts->reserves && !reserves)
		err_set(&path->err, RC_UNSUPPORTED, "check the target",
			"%s: has no reservations any more", disk_name(path->disk));
	path_becomes(path, reserves || !facts->reserves);
}

static void keys_note(const struct path *path, const struct disk_answer *answer)
{
	struct pr_facts *facts = &path->paths->facts;
	struct pr_keys keys;
	struct err ignored;

	if (pr_keys_in(answer->data, answer->bytes, &keys, &ignored))
		keys.count = 0;
	facts->keys_count = keys.count < PR_FACTS_KEYS_MAX ? keys.count : PR_FACTS_KEYS_MAX;
	memcpy(facts->keys, keys.key, facts->keys_count * sizeof keys.key[0]);
	facts->keys_at = path->probed_at;
}

static void probe_answered(struct path *path, const struct disk_answer *answer)
{
	struct pr_reply reply;
	char text[128];

	pr_reply_in(answer->status, answer->sense, answer->sense_bytes, &reply);
	if (reply.meaning == PR_MEANS_GOOD)
		keys_note(path, answer);
	if (reply.meaning == PR_MEANS_GOOD || pr_meaning_is_unsupported(reply.meaning)) {
		path_heard(path, reply.meaning == PR_MEANS_GOOD);
	} else if (reply.meaning == PR_MEANS_ATTENTION && path->attentions++ < PR_REPEATS_MAX) {
		path->paths->hooks->attention(path->paths->context, path_number(path),
					      reply.attention);
		path_probe(path);
	} else {
		err_set(&path->err, RC_UNREACHABLE, "check the target", "%s: READ KEYS: %s",
			disk_name(path->disk), pr_reply_text(&reply, text, sizeof text));
		/* S12: another unit may come in its place. An open tells. */
		path->is_broken = !path->paths->facts.is_session;
		path_becomes(path, 0);
	}
}

static void path_answered(struct disk *disk, const struct disk_answer *answer, void *context)
{
	struct path *path = context;

	if (disk != path->disk)
		return;
	path->pending -= answer->kind == DISK_LATE || !answer->is_outstanding;
	if (answer->kind == DISK_LATE)
		return;
	path->own_errors += answer->rc == 0 && answer->status != PR_STATUS_GOOD;
	if (answer->token == PROBE_TOKEN)
		path->is_probing = 0;
	else
		path->paths->hooks->answered(path->paths->context, answer);
	path->is_broken = answer->rc != 0;
	if (answer->rc) {
		path->err = *answer->err;
		path_becomes(path, 0);
	} else if (answer->token == PROBE_TOKEN) {
		probe_answered(path, answer);
	}
}

static int may_reserve(const struct disk *disk)
{
	return disk_facts(disk)->has_scsi && !pr_disk_is_unfit(disk_facts(disk));
}

static void path_opened(struct disk *disk, const struct err *err, void *context)
{
	struct path *path = context;
	struct pr_facts *facts = &path->paths->facts;

	path->opening = NULL;
	path->disk = disk;
	path->is_broken = 0;
	if (!disk) {
		path->err = *err;
		if (err->rc == RC_TIMEOUT && !facts->is_session)
			path->open_at = mono_add_ms(clock_now(), OPEN_HUNG_PAUSE_MS);
		return;
	}
	facts->is_leaky |= pr_disk_is_leaky(disk_facts(disk));
	if (!facts->id[0])
		memcpy(facts->id, disk_facts(disk)->id, sizeof facts->id);
	if (strcmp(facts->id, disk_facts(disk)->id) != 0) { /* S12 */
		err_set(&path->err, RC_CONFIG, "if the disk was replaced, restart lockd",
			"%s: was disk %s, and is %s now", disk_name(disk), facts->id,
			disk_facts(disk)->id);
		path_close(path);
	} else if (!may_reserve(disk)) {
		path_heard(path, 0);
	} else if (pr_disk_prepare(path->url, disk_facts(disk), &path->err) == 0) {
		path_probe(path);
	} else {
		path_close(path);
	}
}

static void path_open(struct path *path)
{
	const struct pr_address *address = &path->paths->address;
	const struct disk_options options = { .open_timeout_ms = OPEN_TIMEOUT_MS,
					      .nexus = address->nexus,
					      .commands_only = 1 };

	if (!mono_reached(clock_now(), path->open_at))
		return;
	if (path->url == address->url)
		path->paths->named = named_now(path->paths);
	(void)disk_open_start(address->loop, path->url, &options, path_opened, path_answered, path,
			      &path->opening, &path->err);
}

/* A path can become another I_T nexus unseen: a hypervisor logs in anew, and the kernel takes the unit attention.
 * READ KEYS then still shows our key, while every write is refused. So any failed command counts as a reset.
 * Our own do not: their answers are known, and on a target that fails each REGISTER the asking would never end. */
static void path_errors_heed(struct path *path)
{
	const unsigned long before = path->errors, own = path->own_errors;

	if (!path->is_up || path->pending > 0 || path->paths->facts.is_session ||
	    path->paths->facts.reserves != 1)
		return;
	path->errors = device_errors(path->url);
	path->own_errors = 0;
	if (path->errors - before > own)
		path->paths->hooks->attention(path->paths->context, path_number(path),
					      PR_ATTENTION_RESET);
}

static void path_tend(struct path *path)
{
	struct err ignored;

	if (!path->url || path->opening || path->is_probing)
		return;
	path_errors_heed(path);
	/* The kernel may have made the device anew. The probe tells what came of a login. */
	if (path->disk && path->is_broken && path->paths->facts.is_session)
		(void)disk_reinstate(path->disk, &ignored);
	else if (path->is_broken && path->pending == 0)
		path_close(path);
	path->attentions = 0;
	if (!path->disk)
		path_open(path);
	else if (may_reserve(path->disk))
		path_probe(path);
}

/* ---- which paths there are ---- */

/* url NULL: a free number. */
static struct path *path_find(struct pr_paths *paths, const char *url)
{
	for (struct path *path = paths->list; path < paths->list + PR_PATHS_MAX; path++)
		if (url && path->url ? strcmp(path->url, url) == 0 : url == path->url)
			return path;
	return NULL;
}

static int map_has(const struct multipath *map, const char *url)
{
	for (unsigned i = 0; i < map->count; i++)
		if (strcmp(map->paths[i], url) == 0)
			return 1;
	return 0;
}

static void map_follow(struct pr_paths *paths, const struct multipath *map)
{
	/* A map that appeared while it was being opened was taken for a plain device. */
	if (!paths->facts.map[0] && paths->facts.reserves == 0) {
		paths->facts.reserves = -1;
		paths->facts.id[0] = '\0';
	}
	paths->named = named_now(paths);
	memcpy(paths->facts.map, map->name, sizeof map->name);
	for (struct path *path = paths->list; path < paths->list + PR_PATHS_MAX; path++) {
		if (!path->url || path->pending > 0 || map_has(map, path->url))
			continue;
		path_becomes(path, 0);
		path_close(path);
		*path = (struct path){ .paths = paths };
	}
	paths->beyond = map->unlisted;
	for (unsigned i = 0; i < map->count; i++) {
		struct path *path = path_find(paths, NULL);

		if (path_find(paths, map->paths[i]))
			continue;
		if (path)
			path->url = memcpy(path->member, map->paths[i], sizeof path->member);
		else
			paths->beyond++;
	}
}

static void timer_fired(struct boot_timer *timer)
{
	struct pr_paths *paths = timer->data;
	struct multipath map;

	if (multipath_read(paths->address.url, &map))
		map_follow(paths, &map);
	for (unsigned i = 0; i < PR_PATHS_MAX; i++)
		path_tend(&paths->list[i]);
	paths->facts.stays_renamed = pr_paths_is_renamed(paths);
	boot_timer_set(timer,
		       mono_add_ms(clock_now(), paths->address.probe_ms ? paths->address.probe_ms
									: PROBE_EVERY_MS));
}

/* ---- from outside ---- */

int pr_paths_open(const struct pr_address *address, const struct pr_paths_hooks *hooks,
		  void *context, struct pr_paths **paths, struct err *err)
{
	struct pr_paths *made = calloc(1, sizeof *made);

	if (!made || boot_timer_init(&made->timer, address->loop, timer_fired, made)) {
		free(made);
		return err_set(err, RC_INTERNAL, "check the limit of open files", "no timer");
	}
	made->address = *address;
	made->hooks = hooks;
	made->context = context;
	made->facts.reserves = -1;
	made->facts.is_session = iscsi_url_is(address->url);
	if (made->facts.is_session)
		iscsi_url_show(address->url, made->facts.name, sizeof made->facts.name);
	else
		text_clean(made->facts.name, sizeof made->facts.name, address->url,
			   strlen(address->url));
	for (unsigned i = 0; i < PR_PATHS_MAX; i++)
		made->list[i].paths = made;
	made->list[0].url = address->url;
	boot_timer_set(&made->timer, clock_now());
	*paths = made;
	return 0;
}

int pr_paths_submit(struct pr_paths *paths, unsigned path, const struct disk_request *request)
{
	int rc = path_submit(&paths->list[path], request);

	if (rc)
		paths->list[path].is_up = 0;
	return rc;
}

int pr_paths_is_renamed(const struct pr_paths *paths)
{
	const dev_t now = named_now(paths);

	return now && now != paths->named;
}

const struct pr_facts *pr_paths_facts(struct pr_paths *paths)
{
	struct pr_facts *facts = &paths->facts;

	facts->paths = paths->beyond;
	facts->paths_up = 0;
	facts->problem.rc = 0;
	facts->awaits_by = NULL;
	for (const struct path *path = paths->list; path < paths->list + PR_PATHS_MAX; path++) {
		facts->paths += path->url != NULL;
		facts->paths_up += (unsigned)path->is_up;
		if (path->url && !path->is_up && path->err.rc)
			facts->problem = path->err;
		if (path->disk && disk_facts(path->disk)->can_await &&
		    (path->is_up || !facts->awaits_by))
			facts->awaits_by = path->url;
	}
	if (facts->paths == 0 || paths->beyond > 0)
		err_set(&facts->problem, RC_CONFIG,
			paths->beyond ? "present the disk on fewer ports; see multipath -ll"
				      : "see multipath -ll",
			"%s: has %u paths, and 1 to %d can be registered", facts->name,
			facts->paths, PR_PATHS_MAX);
	return facts;
}

static void timer_closed(struct boot_timer *timer)
{
	free(timer->data);
}

void pr_paths_close(struct pr_paths *paths)
{
	if (!paths)
		return;
	for (unsigned i = 0; i < PR_PATHS_MAX; i++)
		path_close(&paths->list[i]);
	boot_timer_close(&paths->timer, timer_closed);
}
