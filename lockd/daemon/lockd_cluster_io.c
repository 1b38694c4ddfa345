/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd_cluster_io.c - lockd's options from the cluster file; see lockd_cluster_io.h.
 */
#include "lockd/daemon/lockd_cluster_io.h"

#include <errno.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "base/timing_cluster.h"
#include "diskhb/key_io.h"
#include "host/clock.h"
#include "host/cluster_memory.h"
#include "host/file.h"
#include "host/json.h"
#include "host/trial.h"
#include "host/trust.h"
#include "lockd/daemon/lockd_disks_io.h"
#include "lockd/daemon/lockd_heartbeat_io.h"
#include "lockd/daemon/lockd_parts.h"
#include "lockd/locks/lock_io.h"
#include "watchdog/client/notify_io.h"

static_assert((int)CLUSTER_GUARDS_MAX <= (int)LOCKD_GUARDS_MAX &&
		      (int)CLUSTER_ARBITERS_MAX <= (int)DISKS_MAX,
	      "the options have room for what the file says");

static struct cluster_file *applied; /* NULL without --cluster */
static struct cluster_file *wanted;  /* a later one that awaits the restart; or NULL */
static struct stat seen;
static int is_disputed; /* the file on disk is not clusterd's: one of the two is about to change */
static uv_timer_t again;

/* The caller frees *file, also after an error. */
static int file_load(struct cluster_file **file, struct err *err)
{
	int rc;

	*file = calloc(1, sizeof **file);
	if (!*file)
		abort();
	rc = clusterd_file_load(*file, err);
	is_disputed = rc == 0 && cluster_file_differs(*file);
	/* lockd needs none of its secrets. */
	explicit_bzero((*file)->text, sizeof(*file)->text);
	if (rc == 0 && (*file)->conf.disks_count == 0)
		return err_set(err, RC_STATE, NULL, "cluster \"%s\" has no lock disk",
			       (*file)->conf.name);
	return rc;
}

enum { INTERVAL_MOST_MS = 500 }; /* a lock that is handed over waits for about one interval */

static void times_take(struct lockd_options *options, const struct cluster_conf *conf)
{
	const uint32_t io_ms = timing_disk_io_ms(conf->member_ms);

	options->interval_ms = MIN(timing_beat_ms(conf->member_ms), INTERVAL_MOST_MS);
	options->io_timeout_ms = io_ms;
	options->member_timeout_ms = io_ms * LOCKD_MEMBER_TIMEOUT_MS / LOCKD_IO_TIMEOUT_MS;
	options->lease_ms = io_ms * TIMING_DISK_LEASE_TIMEOUTS;
	options->drain_ms = conf->drain_ms;
	options->has_drain = conf->has_drain;
	options->drift_ppm = conf->drift_ppm;
	options->watchdog = conf->watchdog_ms != 0;
}

int lockd_cluster_read(struct lockd_options *options, struct err *err)
{
	static char state_dir[PATH_MAX], run_dir[PATH_MAX];
	const struct cluster_conf *conf;

	cluster_file_has_changed(&seen);
	if (file_load(&applied, err) || cluster_file_check_machine(err))
		return err->rc;
	conf = &applied->conf;
	options->cluster_name = conf->name;
	options->node = applied->self;
	options->name = conf->nodes[applied->self].name;
	options->disks_count = conf->disks_count;
	for (unsigned d = 0; d < conf->disks_count; d++)
		options->disks[d] = conf->nodes[applied->self].disks[d];
	options->guards_count = conf->guards_count;
	for (unsigned g = 0; g < conf->guards_count; g++) {
		snprintf(options->guards[g].lock, sizeof options->guards[g].lock, "%s",
			 conf->guards[g].lock);
		options->guards[g].url = conf->guards[g].url;
	}
	options->trusts_ids |= conf->trusts_ids;
	times_take(options, conf);
	cluster_file_path(state_dir, CLUSTER_FILE_APPLIED);
	snprintf(run_dir, sizeof run_dir, "%s", options->socket);
	if (strcmp(options->state_dir, LOCKD_STATE_DIR) == 0)
		options->state_dir = dirname(state_dir);
	if (strcmp(options->run_dir, LOCKD_RUN_DIR) == 0)
		options->run_dir = dirname(run_dir);
	return 0;
}

/* ---- following the file ---- */

static int is_same(const struct cluster_conf *a, const struct cluster_conf *b)
{
	return a->member_ms == b->member_ms && a->drain_ms == b->drain_ms &&
	       a->drift_ppm == b->drift_ppm && !a->watchdog_ms == !b->watchdog_ms &&
	       a->trusts_ids == b->trusts_ids && cluster_guards_same(a, b, NULL);
}

static int may_commands_stay(struct lockd *lockd, const struct cluster_file *next)
{
	for (const struct lock_ask *ask = lockd_locks_of(lockd)->asks; ask; ask = ask->next)
		if (ask->is_resting && !cluster_guards_same(&applied->conf, &next->conf, ask->name))
			return 0;
	return 1;
}

static const char *super_path(const struct lockd *lockd, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/lockd-%u.super", lockd->options.run_dir, lockd->options.node);
	return path;
}

static int key_check(const struct lockd *lockd, const struct cluster_key *key, struct err *err)
{
	if (!lockd_disks_work(lockd) ||
	    memcmp(key->bytes, lockd->key.bytes, sizeof key->bytes) == 0)
		return 0;
	return err_set(err, RC_CONFIG, "put the former key back",
		       "the key file no longer has the key of the lock disks");
}

/* Without its key, on a copy's state, or with a file that is open to others, the next lockd would end at once. */
static int heir_files_check(const struct lockd *lockd, struct err *err)
{
	struct cluster_key key = { 0 };
	char path[PATH_MAX];
	const int has_failed = cluster_key_read(lockd->options.key_file, &key, err) ||
			       key_check(lockd, &key, err) || cluster_file_check_machine(err) ||
			       cluster_file_check_owner(CLUSTER_FILE_APPLIED, err) ||
			       cluster_file_check_name(applied, err) ||
			       trust_check(super_path(lockd, path), TRUST_FILE, err) == RC_CONFIG;

	cluster_key_wipe(&key);
	return has_failed ? err->rc : 0;
}

static void restart_try(uv_timer_t *timer);

static void trial_passed(void)
{
	if (again.data)
		restart_try(&again);
}

int lockd_cluster_heir_would_start(struct lockd *lockd)
{
	static struct trial trial = { .option = "--version", .passed = trial_passed };
	static struct err told;
	struct err err = { 0 };
	int has_passed;

	if (!applied)
		return 1;
	trial.loop = &lockd->loop;
	trial.program = lockd->program;
	has_passed = heir_files_check(lockd, &err) == 0 && trial_has_passed(&trial, &err);
	if (err.rc && strcmp(err.text, told.text) != 0)
		daemon_log(DAEMON_FAULT, "%s; %s; lockd keeps the options that it has until then",
			   err.text, err.next);
	told = err;
	return has_passed;
}

/* The next lockd could not have this slot beside a thread that waits for a disk (S7). So this one serves until none does. */
static void restart_try(uv_timer_t *timer)
{
	enum { AGAIN_MS = 10, TRIES_A_SECOND = 1000 / AGAIN_MS };
	static unsigned tries;
	struct lockd *lockd = timer->data;

	/* The next one needs a file that it can read. */
	if (!wanted || seen.st_size < 0 || lockd->is_stopping || lockd->is_dying || lockd->is_ended)
		return;
	if (disk_any_waits()) {
		if (++tries == TRIES_A_SECOND)
			daemon_log(DAEMON_WARN,
				   "the new cluster file waits for a disk; see holdfast status");
		uv_timer_start(timer, restart_try, AGAIN_MS, 0);
		return;
	}
	tries = 0;
	if (!may_commands_stay(lockd, wanted)) {
		lockd->is_restarting = 1;
		lockd_stop(lockd, "the cluster file names other disks");
	} else if (lockd_cluster_heir_would_start(lockd)) {
		daemon_log(DAEMON_INFO, "restarting: the cluster file has changed");
		lockd->is_restarting = lockd->is_ended = 1;
	}
}

static void file_take(struct lockd *lockd)
{
	static int was_unread;
	struct cluster_file *next;
	struct err err;
	const int rc = file_load(&next, &err) ?: cluster_file_check_name(applied, &err);
	const int is_unread = rc && rc != RC_STATE;

	if (is_unread) {
		if (!was_unread)
			daemon_log(DAEMON_FAULT, "%s; lockd keeps the options that it has",
				   err.text);
		seen.st_size = -1; /* look again */
	} else if (rc || next->self != applied->self ||
		   !cluster_disks_same(&applied->conf, &next->conf)) {
		lockd->is_restarting = 1;
		lockd->has_new_disks |= rc || !cluster_disks_same(&applied->conf, &next->conf);
		lockd_stop(lockd, rc ? err.text : "the cluster file names other disks");
	} else {
		free(wanted);
		wanted = NULL;
		/* S5: a longer drain does not wait for the restart. */
		lockd->options.drain_ms = MAX(applied->conf.drain_ms, next->conf.drain_ms);
		lockd->options.has_drain = next->conf.has_drain;
		if (!is_same(&applied->conf, &next->conf))
			wanted = next;
	}
	was_unread = is_unread;
	if (next != wanted)
		free(next);
}

static void file_look(struct lockd *lockd, mono_t now, mono_t)
{
	if (!applied || lockd->is_stopping || lockd->is_dying)
		return;
	if (cluster_file_has_changed(&seen) || is_disputed) {
		const struct lock_view *view = &lockd_locks_of(lockd)->core.view;

		/* cmdeleteconf halts the node first. A member's clusterd puts the file back. */
		if (!seen.st_ino && !view->must_stop && mono_before(now, view->until)) {
			seen.st_size = -1; /* look again */
			return;
		}
		file_take(lockd);
	}
	restart_try(&again);
}

int lockd_cluster_guards_check(const char *lock, struct err *err)
{
	if (!wanted || cluster_guards_same(&applied->conf, &wanted->conf, lock))
		return 0;
	return err_set(err, RC_BUSY, "see holdfast status",
		       "lock %s has other data disks now, and lockd could not restart for them yet",
		       lock);
}

int lockd_cluster_file_is_new(void)
{
	struct stat now = seen;

	return applied && seen.st_size >= 0 && (is_disputed || cluster_file_has_changed(&now));
}

int lockd_cluster_is_deleted(void)
{
	char path[PATH_MAX];

	return applied && access(cluster_file_path(path, CLUSTER_FILE_APPLIED), F_OK) &&
	       errno == ENOENT;
}

/* The last words of a dead node then tell clusterd's side too. */
static void say_run(struct rpc_call *call)
{
	char line[WORDS_LINE_MAX], clean[WORDS_LINE_MAX];

	snprintf(line, sizeof line, "cluster: %s", member_text(call->request, "text"));
	text_clean(clean, sizeof clean, line, strlen(line));
	hb_io_say(&lockd_of(call)->words, clean);
	rpc_call_ok(call, NULL);
}

/* ---- the superblock, for the next lockd of this boot ---- */

/* Returns 1 if there is one. */
static int super_find(const struct lockd *lockd, struct super_record *super,
		      struct disk_layout *layout)
{
	char path[PATH_MAX], block[RECORD_BYTES + 1];
	struct err ignored;

	return !trust_check(super_path(lockd, path), TRUST_FILE, &ignored) &&
	       file_read(path, block, sizeof block) == RECORD_BYTES &&
	       super_in((const uint8_t *)block, super, layout) == RECORD_OK &&
	       super->disks_count == lockd->options.disks_count;
}

static int super_is_kept(const struct lockd *lockd)
{
	struct super_record super;
	struct disk_layout layout;

	return super_find(lockd, &super, &layout) &&
	       super.head.cluster == lockd->super.head.cluster;
}

int lockd_cluster_super_keep(const struct lockd *lockd, struct err *err)
{
	char path[PATH_MAX];
	const char *block;
	unsigned d = 0;

	while (d < lockd->disks_count && !lockd->disks[d].is_known)
		d++;
	if (!applied || d == lockd->disks_count)
		return 0;
	block = (const char *)lockd->disks[d].area.block;
	/* The folder may be full by now. */
	if (super_is_kept(lockd) || file_replace(super_path(lockd, path), block, RECORD_BYTES) == 0)
		return 0;
	return err_set(err, RC_INTERNAL, "make room there", "%s: %s", path, strerror(errno));
}

static int begin(struct lockd *lockd, struct err *err)
{
	struct err why;

	(void)err;
	uv_timer_init(&lockd->loop, &again);
	again.data = lockd;
	if (lockd_cluster_super_keep(lockd, &why))
		daemon_log(DAEMON_WARN, "%s; no lock is taken until that is mended", why.text);
	return 0;
}

static void end(struct lockd *lockd)
{
	char path[PATH_MAX];

	if (again.data)
		uv_close((uv_handle_t *)&again, NULL);
	/* Else the next lockd would start by it again. It must, if a command is left. */
	if (lockd->has_new_disks && !lockd->resting)
		unlink(super_path(lockd, path));
}

static const struct lockd_op ops[] = { { .name = "say", .run = say_run }, { .name = NULL } };

const struct lockd_part lockd_cluster_part = {
	.name = "cluster",
	.ops = ops,
	.begin = begin,
	.lease = file_look,
	.end = end,
};

/* ---- waiting for the disks ---- */

static void wait_tick(uv_timer_t *timer)
{
	struct lockd *lockd = timer->data;

	lockd_disks_look(lockd, clock_now());
	lockd->is_restarting |= cluster_file_has_changed(&seen);
	notify_alive(clock_now());
}

int lockd_cluster_disks_open(struct lockd *lockd, struct err *err)
{
	static uv_timer_t timer;
	struct super_record super;
	struct disk_layout layout;
	const int is_known = super_find(lockd, &super, &layout);

	lockd->has_predecessor = is_known;
	/* S11: the commands of the former lockd are known by its superblock. On other disks they must end first. */
	if (is_known) {
		lockd->disks_count = super.disks_count;
		lockd->super = super;
		lockd->layout = layout;
	}
	/* clusterd starts after us, and may go on without the disks (S8). */
	notify_send("READY=1\nSTATUS=opening the lock disks");
	if (lockd_disks_open(lockd, is_known, err) == 0)
		return 0;
	daemon_log(DAEMON_FAULT, "waiting for the lock disks: %s; %s", err->text, err->next);
	if (is_known)
		return 0;
	uv_timer_init(&lockd->loop, &timer);
	timer.data = lockd;
	uv_timer_start(&timer, wait_tick, LOCKD_INTERVAL_MS, LOCKD_INTERVAL_MS);
	while (!lockd_disks_suffice(lockd) && !lockd->is_stopping && !lockd->is_restarting)
		uv_run(&lockd->loop, UV_RUN_ONCE);
	uv_close((uv_handle_t *)&timer, NULL);
	if (lockd->is_stopping || lockd->is_restarting)
		return err_set(err, RC_CANCELLED, NULL, "the lock disks are waited for no longer");
	return 0;
}
